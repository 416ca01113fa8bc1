//! What a careful application does to avoid the findings, so that they do not hide others.
//!
//! The node `raft-rs-unguarded` does none of it. Each guard names its scenarios in `findings/`.

use crate::context::Context;
use crate::messages::is_transfer;
use crate::node::RaftRs;
use raft::eraftpb::{Message, MessageType};
use seaworthy::node::{Event, LocalTime};
use std::collections::VecDeque;

const MILLION: u128 = 1_000_000;

pub struct Guards {
    /// When the node started, or last received from a leader. That leader's lease relies on it.
    promised_at: LocalTime,
    /// The last number that made a read context unique.
    serial: u64,
    /// The unconfirmed rounds that renew the lease: their numbers, and when they began.
    rounds: VecDeque<(u64, LocalTime)>,
    /// The term and the beginning of the last confirmed round.
    lease: Option<(u64, LocalTime)>,
    /// The last term in which the node began a transfer.
    transferred_in: Option<u64>,
}

impl Guards {
    pub const fn new(now: LocalTime) -> Self {
        Self { promised_at: now, serial: 0, rounds: VecDeque::new(), lease: None, transferred_in: None }
    }
}

impl RaftRs {
    fn is_sole_voter(&self) -> bool {
        let configuration = self.raw.store().configuration_at(self.applied);
        configuration.is_quorum(|node| crate::convert::raft_id(node) == self.raw.raft.id)
    }

    /// Whether a read must skip the round of heartbeats, which no node may answer (`joint_sole_voter_reads`).
    pub fn reads_alone(&self) -> bool {
        let is_joint = self.raw.store().configuration_at(self.applied).is_joint();
        self.guards.is_some() && is_joint && self.is_sole_voter()
    }

    /// Whether an election would panic because of a write in progress.
    fn write_blocks_election(&self) -> bool {
        let log = &self.raw.raft.raft_log;
        // `campaign_during_snapshot_write`
        let writes_snapshot = log.applied + 1 < log.first_index();
        // `sole_voter_campaigns_during_write`
        let wins_early = !self.unsynced.is_empty() && self.is_sole_voter();
        writes_snapshot || wins_early
    }

    /// Whether the node may start an election that no leader asked for.
    pub fn may_time_out(&self, now: LocalTime) -> bool {
        self.guards.is_none() || !(self.write_blocks_election() || self.honours_lease(now))
    }

    /// Whether the node may call `campaign`, which needs a voter (`campaign_outside_configuration`).
    pub fn may_campaign(&self, now: LocalTime) -> bool {
        self.may_time_out(now) && (self.guards.is_none() || self.raw.raft.promotable())
    }

    /// Returns whether the crate gets a message, and may change it first.
    pub fn admit(&mut self, message: &mut Message, now: LocalTime) -> bool {
        let Some(guards) = &mut self.guards else { return true };
        // `snapshot_request_blocks_commit`: the leader may need this node to commit the requested index.
        if message.msg_type() == MessageType::MsgHeartbeat
            && message.commit < self.raw.raft.pending_request_snapshot
        {
            self.raw.raft.pending_request_snapshot = raft::INVALID_INDEX;
        }
        let raft = &self.raw.raft;

        match message.msg_type() {
            MessageType::MsgAppend | MessageType::MsgHeartbeat if message.term >= raft.term => {
                guards.promised_at = now
            }
            // `mixed_check_quorum`: the response that the crate sends if it has one of these options.
            MessageType::MsgAppend | MessageType::MsgHeartbeat if !raft.check_quorum && !raft.pre_vote => {
                let mut response =
                    Message { from: raft.id, to: message.from, term: raft.term, ..Message::default() };
                response.set_msg_type(MessageType::MsgAppendResponse);
                self.raw.raft.msgs.push(response);
            }
            MessageType::MsgPropose => return !self.must_wait_for_term(),
            MessageType::MsgTransferLeader => self.give_up_lease(),
            MessageType::MsgTimeoutNow => return !self.write_blocks_election(),
            // `snapshot_request_blocks_commit`: the leader would keep the request after it is withdrawn.
            MessageType::MsgAppendResponse => return message.request_snapshot <= raft.raft_log.committed,
            // `snapshot_request_takes_old_snapshot`
            MessageType::MsgSnapshot => {
                return message.get_snapshot().get_metadata().index >= raft.pending_request_snapshot;
            }
            // `duplicated_read_request`: the crate recognises a copy only while the original is queued.
            MessageType::MsgReadIndex => {
                let context = &mut message.entries[0].data;
                if let Some(original) =
                    raft.read_only.read_index_queue.iter().find(|queued| queued.starts_with(context))
                {
                    context.clone_from(original);
                } else {
                    guards.serial += 1;
                    context.extend(guards.serial.to_le_bytes());
                }
            }
            kind @ (MessageType::MsgRequestVote | MessageType::MsgRequestPreVote) => {
                // `priority_blocks_election`
                if message.log_term > raft.raft_log.last_term() {
                    message.priority = i64::MAX;
                }
                // `priority_in_term_zero`
                let refuses_without_term = kind == MessageType::MsgRequestPreVote
                    && (raft.term, message.index) == (0, 0)
                    && message.priority < raft.priority;
                return !refuses_without_term && (is_transfer(message) || !self.honours_lease(now));
            }
            _ => {}
        }
        true
    }

    /// Suspends `batch_append` if entries could join an empty append that they do not follow
    /// (`batch_joins_empty_append`).
    pub fn guard_batching(&mut self, event: &Event<Message>) {
        if self.guards.is_none() || !self.batches_appends {
            return;
        }

        let raft = &self.raw.raft;
        // Other events can move a follower's next index before they send.
        let is_proposal = matches!(event, Event::Propose(_));
        let next_index = |to| raft.prs().get(to).map(|progress| progress.next_idx);
        let is_safe = raft
            .msgs
            .iter()
            .filter(|message| message.msg_type() == MessageType::MsgAppend && message.entries.is_empty())
            .all(|empty| is_proposal && next_index(empty.to) == Some(empty.index + 1));
        self.raw.set_batch_append(is_safe);
    }

    /// Whether a leader must neither send nor append, because its term is not durable
    /// (`sole_voter_sends_before_write`).
    pub fn must_wait_for_term(&self) -> bool {
        self.guards.is_some() && self.leads() && self.unsynced.iter().any(|write| write.has_hard_state)
    }

    /// Ends the lease, which another quorum confirmed. Makes a leader without a vote step down
    /// (`removed_leader_commits`, `removed_leader_reads`).
    pub fn guard_new_configuration(&mut self) {
        let Some(guards) = &mut self.guards else { return };
        guards.lease = None;
        if self.leads() && !self.raw.raft.promotable() {
            let term = self.raw.raft.term;
            self.raw.raft.become_follower(term, raft::INVALID_ID);
        }
    }

    /// Whether a leader may rely on this node not to vote.
    fn honours_lease(&self, now: LocalTime) -> bool {
        let promised =
            |guards: &Guards| now.0.abs_diff(guards.promised_at.0) < self.options.election_timeout_ns.0;
        self.options.lease_reads && self.guards.as_ref().is_some_and(promised)
    }

    /// Sends the heartbeats as a ReadIndex round that renews the lease (`lease_read_after_partition`).
    /// Returns whether it did.
    pub fn renew_lease(&mut self, now: LocalTime) -> bool {
        let raft = &self.raw.raft;
        let is_possible = self.options.lease_reads && raft.commit_to_current_term() && !self.is_sole_voter();
        if !is_possible {
            return false;
        }

        let Some(guards) = self.guards.as_mut() else { return false };
        guards.serial += 1;
        guards.rounds.push_back((guards.serial, now));
        self.raw.read_index(Context { node: raft::INVALID_ID, number: guards.serial }.encode());
        true
    }

    pub fn confirm_lease(&mut self, round: u64) {
        let Some(guards) = &mut self.guards else { return };
        guards.rounds.retain(|(number, _)| *number >= round);
        guards.lease = guards.rounds.pop_front().map(|(_, began)| (self.raw.raft.term, began));
    }

    /// Ends the lease for the rest of the term: `TimeoutNow` may arrive at any later time
    /// (`lease_read_after_transfer`).
    pub fn give_up_lease(&mut self) {
        if let Some(guards) = &mut self.guards {
            guards.transferred_in = Some(self.raw.raft.term);
        }
    }

    /// Whether no other leader can exist, if clocks drift as much as the options allow (thesis §6.4.1).
    pub fn holds_lease(&self, now: LocalTime) -> bool {
        let Some(Guards { lease: Some((term, began)), transferred_in, .. }) = self.guards else {
            return false;
        };
        let drift = u128::from(self.options.clock_drift_max_ppm);
        let length = u128::from(self.options.election_timeout_ns.0) * (MILLION - drift) / (MILLION + drift);
        let is_fresh = now.0.checked_sub(began.0).is_some_and(|age| u128::from(age) < length);
        is_fresh && term == self.raw.raft.term && transferred_in != Some(term)
    }
}
