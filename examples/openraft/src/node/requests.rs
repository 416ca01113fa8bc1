//! Proposals, elections, transfers and compactions, as calls of openraft's API.

use crate::node::OpenRaft;
use crate::server::Raft;
use crate::types::{Content, NO_NODE, Types, Vote};
use futures_util::StreamExt;
use openraft::errors::{ChangeMembershipError, ClientWriteError, ForwardReason};
use openraft::impls::ProgressResponder;
use openraft::raft::{VoteRequest, WriteResult};
use seaworthy::node::{BadChange, EntryKind, Host, LogIndex, Node, NodeId, Payload, Refusal, Role};

#[derive(Clone, Copy)]
enum WriteCall {
    ClientWrite,
    Many,
    FireAndForget,
    Builder,
    WithLeader,
}

impl WriteCall {
    const ALL: [Self; 5] =
        [Self::ClientWrite, Self::Many, Self::FireAndForget, Self::Builder, Self::WithLeader];

    /// Returns the result, unless openraft has stopped.
    async fn make(self, raft: &Raft, content: Content, term: u64) -> Option<WriteResult<Types>> {
        let (responder, committed, completed) = ProgressResponder::new();
        let submitted = match self {
            Self::ClientWrite => {
                return match raft.client_write(content).await {
                    Ok(response) => Some(Ok(response.into())),
                    Err(error) => error.into_api_error().map(Err),
                };
            }
            Self::Many => return raft.client_write_many([content]).await.ok()?.next().await?.ok(),
            Self::FireAndForget => raft.client_write_ff(content, Some(responder)).await,
            Self::Builder => raft.write(content).responder(responder).await,
            Self::WithLeader => raft.write(content).with_leader(term).responder(responder).await,
        };
        submitted.ok()?;

        let result = completed.await.ok()?;
        if let Ok(response) = &result {
            assert_eq!(
                committed.await.ok(),
                Some(response.log_id),
                "openraft announces the commit of a write"
            );
        }
        Some(result.map(Into::into))
    }
}

impl OpenRaft {
    pub(super) fn campaign(&self, pre_vote: bool) {
        let server = self.server.lock();
        if !server.has_forgotten_lease() {
            let pre_vote = pre_vote || server.has_granted_lease();
            self.spawn(|raft| async move { raft.trigger().elect(pre_vote).await });
        }
    }

    /// Proposes a command. The host takes it as accepted when it is in the log.
    pub(super) fn propose(&self, command: Payload) {
        let call =
            if self.choices.varies_writes { self.pick(&WriteCall::ALL) } else { WriteCall::ClientWrite };
        let server = self.server.clone();
        let term = server.lock().disk.hard.term.0;
        self.spawn(|raft| async move {
            let kind = EntryKind::Command(command.clone());
            match call.make(&raft, Content(kind.clone()), term).await {
                Some(Ok(written)) => {
                    assert!(written.response.0 == kind, "a write gets the result of its entry")
                }
                Some(Err(error)) => {
                    if let Some(reason) = refusal(&error) {
                        server.lock().host.refuse_proposal(&command, reason);
                    }
                }
                None => {}
            }
        });
    }

    /// Starts a transfer. openraft neither checks nor answers the request, so refusals are the adapter's.
    pub(super) fn transfer(&mut self, to: NodeId) {
        let is_idle = self.is_idle();
        let mut server = self.server.lock();
        let is_valid = to != server.id && server.configuration.1.is_voter(to);
        // Without its guard, an invalid transfer would never end.
        let passes_invalid = self.choices.passes_invalid_calls && server.settings.is_guarded;

        if server.role != Role::Leader {
            server.host.refuse(Refusal::NotLeader { leader: self.leader() });
            // A request that waits could take effect after an election.
            if !is_idle {
                return;
            }
        } else if is_valid || passes_invalid {
            server.on_transfer();
        } else {
            return server.host.refuse(Refusal::NotAVoter(to));
        }

        self.spawn(|raft| async move { raft.trigger().transfer_leader(to.0).await });
    }

    /// Deposes this leader if its transfer has failed. The only call for that is a request for a vote.
    pub(super) fn end_failed_transfer(&mut self) {
        if !self.server.lock().has_failed_transfer() || !self.is_idle() {
            return;
        }

        let mut server = self.server.lock();
        server.guards.transfer = None;
        let request = VoteRequest {
            vote: Vote::new(server.disk.hard.term.0 + 1, NO_NODE),
            last_log_id: Some(server.last_log_id()),
            leadership_transfer: true,
        };
        self.spawn(|raft| async move { raft.vote(request).await });
    }

    /// Purges the last partial batch after one lease, because the scenario limits what an idle node keeps.
    pub(super) fn purge_remainder(&self, snapshot: LogIndex) {
        if self.raft.config().purge_batch_size > 1
            && let Some(last) = snapshot.0.checked_sub(self.options.snapshot_keep)
        {
            let delay = self.server.lock().lease();
            self.spawn(|raft| async move {
                seaworthy_runtime::sleep(delay).await;
                raft.trigger().purge_log(last).await
            });
        }
    }

    pub(super) fn compact(&self, keep: u64) {
        let last = self.server.lock().snapshot_index().0.saturating_sub(keep);
        self.spawn(|raft| async move { raft.trigger().purge_log(last).await });
    }
}

/// Returns the refusal, or `None` if the request may still take effect.
pub(super) fn refusal(error: &ClientWriteError<Types>) -> Option<Refusal> {
    Some(match error {
        ClientWriteError::ForwardToLeader(forward) if forward.reason == ForwardReason::LeadershipTransfer => {
            Refusal::Transferring
        }
        ClientWriteError::ForwardToLeader(forward) => {
            Refusal::NotLeader { leader: forward.leader_id.map(NodeId) }
        }
        ClientWriteError::LogEntryDiscarded(_) => return None,
        ClientWriteError::PreconditionFailed(_) => Refusal::Busy,

        ClientWriteError::ChangeMembershipError(error) => match error {
            ChangeMembershipError::InProgress(_) => Refusal::ChangePending,
            ChangeMembershipError::UncommittedLeaderLog(_) => Refusal::NoCommitInTerm,
            ChangeMembershipError::EmptyMembership(_) => Refusal::BadChange(BadChange::NoVoters),
            _ => panic!("openraft refuses a valid request: {error}"),
        },
    })
}
