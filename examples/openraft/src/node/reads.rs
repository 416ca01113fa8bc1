//! Reads at the leader and at followers, through each of openraft's calls.

use crate::network::{Peer, durable_term};
use crate::node::OpenRaft;
use crate::server::{Handle, Raft};
use openraft::ReadPolicy;
use openraft::raft::linearizable_read::{Linearizer, LinearizerOption, ReadLogId};
use seaworthy::node::{Host, LogIndex, Node, NodeId, ReadId, ReadMode, Role};
use std::time::Duration;

/// How long `try_await_ready` waits for the state machine. After that, the host does.
const APPLY_TIMEOUT: Duration = Duration::from_millis(1);

#[derive(Clone, Copy)]
enum ReadCall {
    Linearizer,
    LogId,
    Ensure,
    /// `ReadPolicy::LeaseRead`, which never waits, and after an error the usual call.
    LeasePolicy,
    AskLeader(NodeId),
}

impl OpenRaft {
    pub(super) fn read(&self, id: ReadId, mode: ReadMode) {
        let uses_lease =
            mode == ReadMode::Lease && self.options.lease_reads && self.server.lock().trusts_lease();
        let lease = self.server.lock().shortest_lease;
        let drift = self.options.clock_drift_max_ppm;
        let option = if uses_lease {
            // The leader's clock may be slow, and a follower's fast.
            LinearizerOption::new(Some(lease * (1_000_000 - drift) / (1_000_000 + drift)), true)
        } else {
            ReadPolicy::ReadIndex.into()
        };

        let leads = self.server.lock().role == Role::Leader;
        let call = match self.leader() {
            Some(leader) if !leads && leader.0 != *self.raft.node_id() => ReadCall::AskLeader(leader),
            _ if !self.choices.varies_reads => ReadCall::Linearizer,
            _ if uses_lease && drift == 0 && lease == self.server.lock().lease() => ReadCall::LeasePolicy,
            _ => self.pick(&[ReadCall::LogId, ReadCall::Ensure]),
        };
        let server = self.server.clone();
        self.spawn(|raft| async move {
            match call.make(&raft, &server, id, option).await {
                Some(index) => server.lock().host.serve_read(id, LogIndex(index)),
                None => server.lock().host.refuse_read(id),
            }
        });
    }
}

impl ReadCall {
    /// Returns the index that the read must see.
    async fn make(self, raft: &Raft, server: &Handle, id: ReadId, option: LinearizerOption) -> Option<u64> {
        server.recover(raft).await?;
        if matches!(self, Self::LeasePolicy)
            && let Ok(linearizer) = raft.get_read_linearizer(ReadPolicy::LeaseRead).await
        {
            return Some(linearizer.read_log_id().index());
        }

        let (index, is_ready) = match self {
            Self::Linearizer | Self::LeasePolicy => {
                (raft.get_read_linearizer(option).await.ok()?.read_log_id().index(), false)
            }
            Self::LogId => {
                let (read, applied) = raft.get_read_log_id(option).await.ok()?;
                (read.index(), applied.is_some_and(|applied| applied.index >= read.index()))
            }
            Self::Ensure => (raft.ensure_linearizable(option).await.ok()?.index(), true),
            Self::AskLeader(leader) => {
                let entry = Peer::new(server, leader).ask_for_read(durable_term(raft), id.0).await?;
                let linearizer = Linearizer::new(leader.0, ReadLogId::from_log_id(entry), None);
                (entry.index, linearizer.try_await_ready(raft, Some(APPLY_TIMEOUT)).await.ok()?.is_ok())
            }
        };

        // The host waits for the index anyway, so its checks would miss this.
        assert!(
            !is_ready || server.lock().machine.finished().0 >= index,
            "a read is ready only after its entry"
        );
        Some(index)
    }
}
