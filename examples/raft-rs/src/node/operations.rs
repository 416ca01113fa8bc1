//! The calls that an application may make at any time. Their arguments come from the node's seed.
//!
//! Commit groups, a closed window and the options of elections can stop a cluster, so the node undoes them.

use crate::messages::is_transfer;
use crate::node::RaftRs;
use raft::SnapshotStatus;
use raft::eraftpb::{EntryType, Message, MessageType};
use seaworthy::node::{Event, LocalTime, Timer};
use seaworthy::sim_core::RandomStream;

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
    /// When the node last drew its priority or `check_quorum`.
    options_since: Option<LocalTime>,
}

impl Operations {
    pub fn new(seed: u64) -> Self {
        Self {
            draws: RandomStream::new(seed, "operations", 0),
            limits_replication: false,
            options_since: None,
        }
    }
}

impl RaftRs {
    pub fn administer(&mut self, operation: &str, now: LocalTime) {
        match operation {
            // The crate drops the request of a leader, and of a node without one.
            "request_snapshot" => _ = self.raw.request_snapshot(),
            "report_snapshot" => self.report_any_snapshots(),
            "group_commit" => self.draw_commit_groups(),
            "adjust_inflight" => self.draw_windows(),
            "free_inflight_buffers" => self.raw.raft.maybe_free_inflight_buffers(),
            "set_priority" => {
                self.raw.set_priority(*self.operations.draws.pick(&[-1, 0, 1, 5]));
                self.operations.options_since = Some(now);
            }
            // Leases rely on this option.
            "set_check_quorum" if self.options.lease_reads => {}
            "set_check_quorum" => {
                self.raw.raft.set_check_quorum(!self.raw.raft.check_quorum);
                self.operations.options_since = Some(now);
            }
            "set_options" => self.draw_options(),
            "broadcast" => self.broadcast(),
            "transfer_leader" => self.transfer_to_any(),
            "abort_transfer" => self.raw.raft.abort_leader_transfer(),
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
                self.raw.raft.adjust_max_inflight_msgs(id, usual);
            }
            self.raw.raft.clear_commit_group();
            self.raw.raft.enable_group_commit(false);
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

    /// Returns the ids of all members, and one that the crate must ignore.
    fn targets(&self) -> Vec<u64> {
        self.raw.raft.prs().iter().map(|(id, _)| *id).chain([STRANGER]).collect()
    }

    /// Reports a result for every node, as a transport may do for an earlier snapshot.
    fn report_any_snapshots(&mut self) {
        for id in self.targets() {
            let status = *self.operations.draws.pick(&[SnapshotStatus::Finish, SnapshotStatus::Failure]);
            self.raw.report_snapshot(id, status);
        }
    }

    /// Puts each member in one of two groups, or in none.
    fn draw_commit_groups(&mut self) {
        let drawn = self.targets().into_iter().map(|id| (id, self.operations.draws.between(0, 2)));
        let groups: Vec<_> = drawn.filter(|(_, group)| *group > 0).collect();
        self.operations.limits_replication = true;
        self.raw.raft.enable_group_commit(true);
        self.raw.raft.assign_commit_groups(&groups);
        self.raw.raft.check_group_commit_consistent();
    }

    fn draw_windows(&mut self) {
        self.operations.limits_replication = true;
        for id in self.targets() {
            self.raw.raft.adjust_max_inflight_msgs(id, *self.operations.draws.pick(&[0, 1, 2, 3, 8]));
        }
    }

    fn draw_options(&mut self) {
        let draws = &mut self.operations.draws;
        // It stays off without its setting, which is the evidence for an accepted failure.
        self.batches_appends = self.choices.batch_append && draws.coin();
        self.raw.set_batch_append(self.batches_appends);
        self.raw.skip_bcast_commit(draws.coin());
        self.raw.raft.set_max_committed_size_per_ready(*draws.pick(&[0, 100, raft::NO_LIMIT]));
    }

    fn broadcast(&mut self) {
        self.raw.ping();
        if self.leads() {
            self.raw.raft.bcast_append();
        }
    }

    /// Asks for a transfer in any role. A follower forwards the request.
    fn transfer_to_any(&mut self) {
        let targets = self.targets();
        self.give_up_lease();
        self.raw.transfer_leader(*self.operations.draws.pick(&targets));
    }

    fn propose_malformed(&mut self) {
        if self.leads() {
            for kind in [EntryType::EntryConfChange, EntryType::EntryConfChangeV2] {
                let result = self.propose_second(kind, vec![u8::MAX]);
                assert_eq!(result, Err(raft::Error::ProposalDropped), "the crate drops a malformed change");
            }
        }
    }

    fn check_status(&self) {
        let status = self.raw.status();
        assert_eq!((status.ss.raft_state, status.hs.term), self.role, "`Ready` has reported the role");
        assert_eq!(status.hs.commit, self.commit, "`Ready` has reported the commit index");
        assert_eq!(status.progress.is_some(), self.leads(), "only a leader reports progress");
    }

    /// Delivers the kinds of message that must not come from the network.
    fn step_local(&mut self) {
        use MessageType::{MsgBeat, MsgCheckQuorum, MsgHup, MsgSnapStatus, MsgUnreachable};

        for kind in [MsgHup, MsgBeat, MsgUnreachable, MsgSnapStatus, MsgCheckQuorum] {
            let result = self.raw.step(Message { msg_type: kind.into(), ..Message::default() });
            assert_eq!(result, Err(raft::Error::StepLocalMsg), "the crate refuses a local message");
        }
    }
}
