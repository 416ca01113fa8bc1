//! The calls of normal operation, with what the crate's documentation says must hold after each.

use crate::node::RaftRs;
use crate::node::groups;
use crate::store::Store;
use prost::Message as _;
use raft::eraftpb::{Entry, Message, MessageType};
use raft::{Config, Error, INVALID_ID, INVALID_INDEX, ProgressState, RawNode, SnapshotStatus, StateRole};
use seaworthy::node::ensure;

pub fn new_node(config: &Config, store: Store) -> RawNode<Store> {
    let logger = slog::Logger::root(slog::Discard, slog::o!());
    let raw = RawNode::new(config, store, &logger).expect("the options are valid");

    let raft = &raw.raft;
    let timeouts = config.min_election_tick..config.max_election_tick;
    ensure("new", "draw an election timeout", timeouts.contains(&raft.randomized_election_timeout()));
    ensure("new", "begin at `Config::applied`", raft.raft_log.applied >= config.applied);
    raw
}

impl RaftRs {
    /// Returns whether the next `Ready` has a message of this kind for a node.
    pub fn sends(&self, kind: MessageType, to: u64) -> bool {
        self.raw.raft.msgs.iter().any(|message| message.msg_type() == kind && message.to == to)
    }

    pub fn step(&mut self, message: Message) {
        use MessageType::{MsgAppendResponse, MsgHeartbeatResponse, MsgSnapshot};

        let raft = &self.raw.raft;
        let Message { from, index, commit, request_snapshot, .. } = message;
        let kind = message.msg_type();
        let is_answer = matches!(kind, MsgAppendResponse | MsgHeartbeatResponse) && message.term == raft.term;
        let requested = raft.pending_request_snapshot;
        let committed = raft.raft_log.committed;
        let matched = raft.prs().get(from).map_or(0, |peer| peer.matched);

        // The crate returns an error if it drops a proposal, or a response from a removed node.
        _ = self.raw.step(message);

        let raft = &self.raw.raft;
        if raft.state == StateRole::Follower && kind != MsgSnapshot {
            ensure(
                "request_snapshot",
                "last until a snapshot comes",
                raft.pending_request_snapshot == requested,
            );
        }
        if self.leads()
            && is_answer
            && let Some(peer) = raft.prs().get(from)
        {
            ensure("step", "record a follower's commit index", peer.committed_index >= commit);
            ensure("step", "keep what a follower has acknowledged", peer.matched >= matched);
            if request_snapshot != INVALID_INDEX && index >= peer.matched {
                ensure(
                    "step",
                    "record a request for a snapshot",
                    peer.pending_request_snapshot != INVALID_INDEX,
                );
            }
            if raft.group_commit() && raft.raft_log.committed > committed {
                ensure(
                    "enable_group_commit",
                    "commit only what two groups store",
                    groups::allow_commit(raft),
                );
            }
        }
    }

    /// Gives the last tick of an election timeout.
    pub fn time_out(&mut self) {
        let is_due = !self.leads() && self.raw.raft.promotable();
        let acts = self.raw.tick();
        ensure("tick", "tell a voter that its timeout has passed", acts || !is_due);
    }

    /// Proposes a command, and returns whether the crate takes it.
    pub fn propose_command(&mut self, context: Vec<u8>, command: &[u8]) -> bool {
        let result = self.raw.propose(context.clone(), command.to_vec());
        if result.is_err() {
            return false;
        }

        ensure("propose", "fail without a leader", self.raw.raft.leader_id != INVALID_ID);
        let is_kept =
            self.last_proposal().is_some_and(|entry| entry.context == context && entry.data == command);
        ensure("propose", "append or forward the data and the context", is_kept);
        true
    }

    /// Returns the entry that a leader has just appended, or a follower forwarded.
    pub fn last_proposal(&self) -> Option<&Entry> {
        let raft = &self.raw.raft;
        if self.leads() { raft.raft_log.unstable_entries().last() } else { raft.msgs.last()?.entries.last() }
    }

    pub fn report_unreachable(&mut self, id: u64) {
        self.raw.report_unreachable(id);
        ensure(
            "report_unreachable",
            "end optimistic replication",
            !self.is_in_state(id, ProgressState::Replicate),
        );
    }

    pub fn report_snapshot(&mut self, id: u64, status: SnapshotStatus) {
        self.raw.report_snapshot(id, status);
        ensure(
            "report_snapshot",
            "end the wait for the snapshot",
            !self.is_in_state(id, ProgressState::Snapshot),
        );
    }

    fn is_in_state(&self, id: u64, state: ProgressState) -> bool {
        self.leads() && self.raw.raft.prs().get(id).is_some_and(|peer| peer.state == state)
    }

    pub fn request_snapshot(&mut self) {
        let raft = &self.raw.raft;
        let last = raft.raft_log.last_index();
        let is_pending = raft.snap().is_some() || raft.pending_request_snapshot != INVALID_INDEX;
        let follows = !self.leads() && raft.leader_id != INVALID_ID;
        let is_possible = follows && !is_pending && raft.raft_log.last_term() == raft.term;

        let result = self.raw.request_snapshot();
        if is_possible {
            let is_noted = result.is_ok() && self.raw.raft.pending_request_snapshot == last;
            ensure("request_snapshot", "ask for a snapshot of the whole log", is_noted);
        } else {
            ensure(
                "request_snapshot",
                "drop an impossible request",
                result == Err(Error::RequestSnapshotDropped),
            );
        }
    }

    pub fn transfer_leader(&mut self, to: u64) {
        let raft = &self.raw.raft;
        let leader = raft.leader_id;
        let has_led = self.leads();
        let is_other_voter = to != raft.id && raft.prs().conf().voters().contains(to);
        let is_due = (has_led && is_other_voter) || raft.lead_transferee == Some(to);
        let timeout = raft.election_timeout() as u64;

        self.raw.transfer_leader(to);
        let has_begun = self.raw.raft.lead_transferee == Some(to);
        ensure("transfer_leader", "begin only at a leader, and for a voter", has_begun == is_due);
        if !has_led && leader != INVALID_ID {
            ensure("transfer_leader", "tell the leader", self.sends(MessageType::MsgTransferLeader, leader));
        }
        self.deadlines.ensure_within(timeout, "transfer_leader", "finish or give up", move |raw| {
            raw.raft.lead_transferee != Some(to)
        });
    }

    /// Checks the messages that the next `Ready` takes.
    pub fn check_messages(&self) {
        let raft = &self.raw.raft;
        for message in &raft.msgs {
            if matches!(message.msg_type(), MessageType::MsgRequestVote | MessageType::MsgRequestPreVote) {
                ensure("set_priority", "apply to each vote request", message.priority == raft.priority);
            }
        }
    }

    /// Checks the invariants that the crate documents for its log.
    pub fn check_log(&self) {
        let log = &self.raw.raft.raft_log;
        let unstable = &log.unstable;
        ensure("term", "know no entry after the last", log.term(log.last_index() + 1) == Ok(0));

        let size: usize = unstable.entries.iter().map(raft::util::entry_approximate_size).sum();
        ensure("unstable", "know the size of its entries", unstable.entries_size == size);
        if let Some(snapshot) = &unstable.snapshot {
            ensure(
                "first_index",
                "follow the snapshot",
                log.first_index() == snapshot.get_metadata().index + 1,
            );
        }
    }

    pub fn check_committed_size(&self, entries: &[Entry]) {
        let bytes: u64 = entries.iter().map(|entry| entry.encoded_len() as u64).sum();
        let fits = entries.len() <= 1 || bytes <= self.committed_bytes_max;
        ensure("set_max_committed_size_per_ready", "limit each `Ready`", fits);
    }
}
