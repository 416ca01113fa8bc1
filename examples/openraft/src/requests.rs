//! The requests of clients and operators, as calls of openraft's API.

use crate::message::Message;
use crate::node::OpenRaft;
use crate::server::Raft;
use crate::types::{Content, Types, membership};
use openraft::ReadPolicy;
use openraft::errors::{ChangeMembershipError, ClientWriteError, ForwardReason, RaftError};
use openraft::raft::ClientWriteResponse;
use openraft::raft::linearizable_read::LinearizerOption;
use seaworthy::node::{
    Action, ChangeRequest, Configuration, EntryKind, Host, LogIndex, Node, NodeId, Payload, ReadId, ReadMode,
    Refusal, Role,
};
use std::sync::Arc;
use std::time::Duration;

type WriteResult = Result<ClientWriteResponse<Types>, RaftError<Types, ClientWriteError<Types>>>;

impl OpenRaft {
    pub(crate) fn campaign(&self) {
        let pre_vote = self.options.pre_vote;
        self.spawn(|raft| async move { raft.trigger().elect(pre_vote).await });
    }

    pub(crate) fn propose(&mut self, command: Payload) {
        let answer =
            self.append(|raft| async move { raft.client_write(Content(EntryKind::Command(command))).await });
        self.server.lock().host.list.extend(answer);
    }

    pub(crate) fn change(&mut self, request: &ChangeRequest) {
        let changed = self.server.lock().configuration.1.changed(request);
        let answer = match self.require_leader().and(changed.map_err(Refusal::BadChange)) {
            Ok(configuration) => self.append_configuration(configuration),
            Err(refusal) => Some(Action::Refuse(refusal)),
        };
        self.server.lock().host.list.extend(answer);
    }

    /// Leaves a committed joint configuration. openraft leaves that to the application. After a refusal, the
    /// next event retries.
    pub(crate) fn leave_joint(&mut self) {
        let server = self.server.lock();
        let (index, configuration) = &server.configuration;
        if configuration.auto_leave() && server.role == Role::Leader && *index <= server.commit {
            let left = configuration.left();
            drop(server);
            self.append_configuration(left);
        }
    }

    fn append_configuration(&mut self, configuration: Configuration) -> Option<Action<Message>> {
        let members = membership(&configuration);
        let content = Content(EntryKind::Change(Arc::new(configuration)));
        self.append(|raft| async move { raft.append_membership(members, content, []).await })
    }

    /// Runs a call that appends one entry. Returns the answer, unless openraft has postponed the write.
    ///
    /// The call returns only when the entry is applied, but the host needs its answer now. So a longer log
    /// counts as acceptance.
    fn append<F: Future<Output = WriteResult> + Send + 'static>(
        &mut self,
        call: impl FnOnce(Arc<Raft>) -> F,
    ) -> Option<Action<Message>> {
        if self.server.lock().is_blocked {
            return Some(Action::Refuse(Refusal::NotLeader { leader: None }));
        }
        let index = self.server.lock().disk.last_index().next();
        let mut task = self.spawn(call);
        self.runtime.run_until_idle();
        match task.try_join() {
            Some(Err(RaftError::APIError(error))) => Some(Action::Refuse(refusal(&error))),
            _ => self.server.lock().entry(index.0).map(|entry| Action::Accept(index, entry.term)),
        }
    }

    pub(crate) fn read(&self, id: ReadId, mode: ReadMode) {
        let option = if mode == ReadMode::Lease && self.options.lease_reads {
            // The leader's clock may be slow, and a follower's fast.
            let drift = self.options.clock_drift_max_ppm;
            let lease = Duration::from_millis(self.raft.config().election_timeout_max);
            LinearizerOption::new(Some(lease * (1_000_000 - drift) / (1_000_000 + drift)), true)
        } else {
            ReadPolicy::ReadIndex.into()
        };
        let server = self.server.clone();
        self.spawn(|raft| async move {
            match raft.get_read_linearizer(option).await {
                Ok(read) => server.lock().host.serve_read(id, LogIndex(read.read_log_id().index())),
                Err(_) => server.lock().host.refuse_read(id),
            }
        });
    }

    /// Checks the request, which openraft does not, and starts the transfer.
    pub(crate) fn transfer(&self, to: NodeId) {
        let leads = self.require_leader();
        let mut server = self.server.lock();
        match leads {
            Err(refusal) => server.host.refuse(refusal),
            Ok(()) if to == server.id || !server.configuration.1.is_voter(to) => {
                server.host.refuse(Refusal::NotAVoter(to))
            }
            Ok(()) => _ = self.spawn(|raft| async move { raft.trigger().transfer_leader(to.0).await }),
        }
    }

    pub(crate) fn compact(&self, keep: u64) {
        let last = self.server.lock().snapshot_index().0.saturating_sub(keep);
        self.spawn(|raft| async move { raft.trigger().purge_log(last).await });
    }

    fn require_leader(&self) -> Result<(), Refusal> {
        (self.server.lock().role == Role::Leader)
            .then_some(())
            .ok_or(Refusal::NotLeader { leader: self.leader() })
    }
}

fn refusal(error: &ClientWriteError<Types>) -> Refusal {
    match error {
        ClientWriteError::ForwardToLeader(forward) if forward.reason == ForwardReason::LeadershipTransfer => {
            Refusal::Transferring
        }
        ClientWriteError::ForwardToLeader(forward) => {
            Refusal::NotLeader { leader: forward.leader_id.map(NodeId) }
        }
        ClientWriteError::ChangeMembershipError(ChangeMembershipError::InProgress(_)) => {
            Refusal::ChangePending
        }
        ClientWriteError::ChangeMembershipError(ChangeMembershipError::UncommittedLeaderLog(_)) => {
            Refusal::NoCommitInTerm
        }
        _ => panic!("openraft refuses a valid request: {error}"),
    }
}
