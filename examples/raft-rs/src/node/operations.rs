//! The calls that an application may make at any time, and what must hold after each. Their arguments come
//! from the node's seed.
//!
//! Commit groups, a closed window and the options of elections can stop a cluster, so the node undoes them.

use crate::messages::is_transfer;
use crate::node::RaftRs;
use raft::SnapshotStatus;
use raft::eraftpb::{EntryType, Message, MessageType};
use seaworthy::node::{Event, LocalTime, Timer, ensure};
use seaworthy::sim_core::RandomStream;
use std::collections::BTreeMap;

/// The names of the operations.
pub const OPERATIONS: [&str; 14] = [
    "request_snapshot",
    "report_snapshot",
    "group_commit",
    "adjust_inflight",
    "free_inflight_buffers",
    "set_priority",
    "set_check_quorum",
    "set_options",
    "broadcast",
    "transfer_leader",
    "abort_transfer",
    "step_local",
    "propose_malformed",
    "status",
];

/// How many of the shortest election timeouts a drawn priority or `check_quorum` lasts.
const OPTION_TIMEOUTS: u64 = 4;

/// An id that no node has.
const STRANGER: u64 = u64::MAX;

pub struct Operations {
    draws: RandomStream,
    /// Whether commit groups or changed windows are in force.
    limits_replication: bool,
    /// The window that the leader last gave each node.
    windows: BTreeMap<u64, usize>,
    /// When the node last drew its priority or `check_quorum`.
    options_since: Option<LocalTime>,
}

impl Operations {
    pub fn new(seed: u64) -> Self {
        Self {
            draws: RandomStream::new(seed, "operations", 0),
            limits_replication: false,
            windows: BTreeMap::new(),
            options_since: None,
        }
    }
}

impl RaftRs {
    pub fn administer(&mut self, operation: &str, now: LocalTime) {
        match operation {
            "request_snapshot" => self.request_snapshot(),
            "report_snapshot" => self.report_any_snapshots(),
            "group_commit" => self.draw_commit_groups(),
            "adjust_inflight" => self.draw_windows(),
            "free_inflight_buffers" => self.raw.raft.maybe_free_inflight_buffers(),

            "set_priority" => {
                let priority = *self.operations.draws.pick(&[-1, 0, 1, 5]);
                self.raw.set_priority(priority);
                ensure("set_priority", "change the priority", self.raw.raft.priority == priority);
                self.operations.options_since = Some(now);
            }
            // Leases rely on this option.
            "set_check_quorum" if self.options.lease_reads => {}
            "set_check_quorum" => {
                let is_on = !self.raw.raft.check_quorum;
                self.raw.raft.set_check_quorum(is_on);
                ensure("set_check_quorum", "change the option", self.raw.raft.check_quorum == is_on);
                self.operations.options_since = Some(now);
            }
            "set_options" => self.draw_options(),

            "broadcast" => self.broadcast(),
            "transfer_leader" => self.transfer_to_any(),
            "abort_transfer" => {
                self.raw.raft.abort_leader_transfer();
                ensure("abort_leader_transfer", "end the transfer", self.raw.raft.lead_transferee.is_none());
            }
            "step_local" => self.step_local(),
            "propose_malformed" => self.propose_malformed(),
            "status" => self.check_status(),
            _ => unreachable!("the operation `{operation}` is not declared"),
        }
    }

    /// Ends the limits on replication at the next heartbeat. Restores the options of elections when they
    /// expire, or when a transfer begins.
    pub fn undo_operations(&mut self, event: &Event<Message>, now: LocalTime) {
        if self.operations.limits_replication
            && (!self.leads() || matches!(event, Event::Timer(Timer::Heartbeat)))
        {
            self.operations.limits_replication = false;
            let usual = self.raw.raft.max_inflight;
            for id in self.targets() {
                self.set_window(id, usual);
            }
            self.end_group_commit();
        }

        let Some(since) = self.operations.options_since else { return };
        let transfers = matches!(event, Event::Message { message, .. }
            if is_transfer(message) || message.msg_type() == MessageType::MsgTimeoutNow);
        if transfers || now.0.abs_diff(since.0) / OPTION_TIMEOUTS > self.options.election_timeout_ns.0 {
            self.operations.options_since = None;
            self.raw.set_priority(self.options.priority);
            self.raw.raft.set_check_quorum(self.options.check_quorum);
        }
    }

    /// Follows a configuration change, which gives each new member the usual window and no group.
    pub fn renew_limits(&mut self) {
        self.operations.windows.clear();
        if self.choices.regroups && self.leads() {
            self.draw_commit_groups();
        }
    }

    /// Returns the ids of all members, and one that the crate must ignore.
    fn targets(&self) -> Vec<u64> {
        self.raw.raft.prs().iter().map(|(id, _)| *id).chain([STRANGER]).collect()
    }

    /// Reports a result for every node, as a transport may do for an earlier snapshot.
    fn report_any_snapshots(&mut self) {
        for id in self.targets() {
            let status = *self.operations.draws.pick(&[SnapshotStatus::Finish, SnapshotStatus::Failure]);
            self.report_snapshot(id, status);
        }
    }

    /// Puts each member in one of two groups, or in none.
    fn draw_commit_groups(&mut self) {
        let drawn = self.targets().into_iter().map(|id| (id, self.operations.draws.between(0, 2)));
        let groups: Vec<_> = drawn.filter(|(_, group)| *group > 0).collect();
        self.operations.limits_replication = true;
        self.assign_commit_groups(&groups);
    }

    fn draw_windows(&mut self) {
        self.operations.limits_replication = true;
        for id in self.targets() {
            let size = *self.operations.draws.pick(&[0, 1, 2, 3, 8]);
            self.set_window(id, size);
        }
    }

    fn set_window(&mut self, id: u64, size: usize) {
        self.raw.raft.adjust_max_inflight_msgs(id, size);
        self.operations.windows.insert(id, size);
    }

    /// Checks that each adjusted window is full exactly at its size.
    pub fn check_windows(&mut self) {
        // A snapshot gives a follower new windows.
        if !self.leads() {
            self.operations.windows.clear();
        }
        for (id, size) in &self.operations.windows {
            let window = self.raw.raft.prs().get(*id).map(|peer| &peer.ins);
            let has_size = window.is_none_or(|window| window.full() == (window.count() >= *size));
            ensure("adjust_max_inflight_msgs", "set the size of the window", has_size);
        }
    }

    fn draw_options(&mut self) {
        let draws = &mut self.operations.draws;
        // It stays off without its setting, which is the evidence for an accepted failure.
        self.batches_appends = self.choices.batch_append && draws.coin();
        self.raw.set_batch_append(self.batches_appends);

        let skips = draws.coin();
        self.raw.skip_bcast_commit(skips);
        let broadcasts = !skips || self.raw.raft.has_pending_conf();
        ensure("skip_bcast_commit", "change the option", self.raw.raft.should_bcast_commit() == broadcasts);

        self.committed_bytes_max = *draws.pick(&[0, 100, raft::NO_LIMIT]);
        self.raw.raft.set_max_committed_size_per_ready(self.committed_bytes_max);
    }

    fn broadcast(&mut self) {
        self.raw.ping();
        for (id, _) in self.raw.raft.prs().iter() {
            let is_due = self.leads() && *id != self.raw.raft.id;
            ensure(
                "ping",
                "send only a leader's heartbeats",
                self.sends(MessageType::MsgHeartbeat, *id) == is_due,
            );
        }
        if self.leads() {
            self.raw.raft.bcast_append();
        }
    }

    /// Asks for a transfer in any role. A follower forwards the request.
    fn transfer_to_any(&mut self) {
        let targets = self.targets();
        self.give_up_lease();
        let to = *self.operations.draws.pick(&targets);
        self.transfer_leader(to);
    }

    fn propose_malformed(&mut self) {
        if self.leads() {
            for kind in [EntryType::EntryConfChange, EntryType::EntryConfChangeV2] {
                let result = self.propose_second(kind, vec![u8::MAX]);
                ensure("step", "drop a malformed change", result == Err(raft::Error::ProposalDropped));
            }
        }
    }

    fn check_status(&self) {
        let status = self.raw.status();
        ensure("status", "give the role of `Ready`", (status.ss.raft_state, status.hs.term) == self.role);
        ensure("status", "give the commit index of `Ready`", status.hs.commit == self.commit);
        ensure("status", "give only a leader's progress", status.progress.is_some() == self.leads());

        let raft = &self.raw.raft;
        ensure(
            "status",
            "name the node and its leader",
            (status.id, status.ss.leader_id) == (raft.id, raft.leader_id),
        );
        ensure("status", "give the applied index", status.applied == raft.raft_log.applied);
        let own = status.progress.and_then(|progress| progress.get(raft.id));
        ensure(
            "status",
            "give the leader's commit index",
            own.is_none_or(|it| it.committed_index == self.commit),
        );
        ensure(
            "in_lease",
            "mean a leader with CheckQuorum",
            raft.in_lease() == (self.leads() && raft.check_quorum),
        );
    }

    /// Delivers the kinds of message that must not come from the network.
    fn step_local(&mut self) {
        use MessageType::{MsgBeat, MsgCheckQuorum, MsgHup, MsgSnapStatus, MsgUnreachable};

        for kind in [MsgHup, MsgBeat, MsgUnreachable, MsgSnapStatus, MsgCheckQuorum] {
            let result = self.raw.step(Message { msg_type: kind.into(), ..Message::default() });
            ensure("step", "refuse a local message", result == Err(raft::Error::StepLocalMsg));
        }
    }
}
