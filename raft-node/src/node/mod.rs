//! The node: its state, the order of things within a step, and every change of term, vote, role, log and
//! commit index.
//!
//! The rules of Raft are in the other files of this module.

pub(crate) mod append;
mod append_response;
mod chunk_sizes;
mod compaction;
mod election;
mod health;
mod membership;
mod pre_vote;
mod propose;
mod read;
pub(crate) mod replicate;
mod rounds;
pub(crate) mod snapshot;
mod start;
mod succession;
mod transfer;
mod view;

use append::AppendRequest;
use chunk_sizes::ChunkSizes;
use health::Health;
pub use view::{NodeView, PeerProgress};

use std::collections::VecDeque;
use std::sync::Arc;

use crate::config::Options;
use crate::durability::Durability;
use crate::entry::{Entries, EntryKind};
use crate::log::Log;
use crate::membership::{ConfigurationHistory, MemberIndex};
use crate::message::{FlaggedRound, Message};
use crate::role::{Follower, Role};
use crate::step::{Event, Input, Output, Outputs, ReadRefusal, TimeoutRange, Timer, make_room};
use crate::storage::{HardState, Snapshot};
use crate::types::{LocalTime, LogIndex, NodeId, PersistId, ReadId, RoleKind, Term};
use snapshot::{Chunk, IncomingSnapshot, Receipt};

/// One node of a Raft cluster. The [crate documentation](crate) describes the contract of a step.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct RaftNode {
    pub(crate) id: NodeId,
    pub(crate) options: Options,
    pub(crate) configurations: ConfigurationHistory,
    /// The members of the configuration in force.
    pub(crate) members: MemberIndex,
    /// This node's position among the members, if it is one.
    pub(crate) position: Option<usize>,
    pub(crate) hard_state: HardState,
    pub(crate) log: Log,
    pub(crate) role: Role,
    pub(crate) commit_index: LogIndex,
    /// The last index that was handed to the state machine.
    pub(crate) applied_index: LogIndex,
    /// The last index that the host reported as applied; used only if the options need these reports.
    host_applied_index: LogIndex,
    pub(crate) snapshot: Option<Arc<Snapshot>>,
    /// Compactions that wait for a write, oldest first: the write, and the new base of the log.
    pending_compactions: VecDeque<(PersistId, LogIndex)>,
    pub(crate) incoming_snapshot: Option<IncomingSnapshot>,
    chunk_sizes: ChunkSizes,
    pub(crate) durability: Durability,
    timers: TimerChanges,
    health: Health,
    /// The time at which the current step began.
    pub(crate) now: LocalTime,
    /// When the node last heard from a leader, of any term. With leases also the time of the start, because
    /// the node may have heard from a leader before it.
    pub(crate) leader_heard_at: Option<LocalTime>,
    /// The host's reads that were forwarded to the leader, oldest first, and when each was last sent.
    pub(crate) forwarded_reads: Vec<(ReadId, LocalTime)>,
}

/// What the current step has changed that affects timers. Reported at the end of the step, so that it sets
/// each timer once.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct TimerChanges {
    role_changed: bool,
    /// The term has changed since the last delay was drawn, so the next rearm draws a new one.
    term_changed: bool,
    /// The node was a leader and no longer is.
    stepped_down: bool,
    /// The node was batching proposals and no longer is.
    batch_ended: bool,
    /// The node heard from a leader, or from a candidate that it votes for, so the election timer starts
    /// again.
    rearm_election: bool,
}

impl RaftNode {
    /// Processes one input and appends to `out` what the host must do. Invalid input never panics.
    ///
    /// `now` is the host's monotonic clock. The [crate documentation](crate#the-contract-of-a-step) lists
    /// what depends on it.
    pub fn step(&mut self, now: LocalTime, input: Input, out: &mut Outputs) {
        self.begin_step(now);
        // The frequent inputs first, as `if`s: they predict better than a jump table.
        if let Input::Message { from, mut message } = input {
            self.on_message(from, &mut message, out);
        } else if let Input::Persisted(id) = input {
            self.on_persisted(id, out);
        } else {
            self.on_rare_input(input, out);
        }
        self.finish_step(out);
    }

    /// Does the same as [`RaftNode::step`] with an [`Input::Message`], without copying the message into an
    /// input.
    ///
    /// Leaves the message in an unspecified state.
    #[inline]
    pub fn step_message(&mut self, now: LocalTime, from: NodeId, message: &mut Message, out: &mut Outputs) {
        self.begin_step(now);
        self.on_message(from, message, out);
        self.finish_step(out);
    }

    #[inline]
    fn begin_step(&mut self, now: LocalTime) {
        if now < self.now {
            self.clock_went_back(now);
        }
        self.now = now;
    }

    /// Handles the inputs that do not come with every message, outside the hot path.
    #[inline(never)]
    fn on_rare_input(&mut self, input: Input, out: &mut Outputs) {
        bug_hook!(self.on_rare_input(&input, out));
        match input {
            Input::TimerFired(Timer::Election) => self.on_election_timeout(out),
            Input::TimerFired(Timer::Heartbeat) => self.on_heartbeat_timeout(out),
            Input::TimerFired(Timer::Batch) => self.on_batch_timeout(out),
            Input::Propose(payload) => self.on_propose(payload, out),
            Input::Change(request) => self.on_change(&request, out),
            Input::Campaign => self.campaign(out),
            Input::Transfer { to } => self.on_transfer(to, out),
            Input::HandOver { among } => self.on_hand_over(among, out),
            Input::ForgetLeader => self.on_forget_leader(),
            Input::Read { id, mode } => self.on_read(id, mode, out),
            Input::Snapshot { index, data } => self.on_snapshot(index, data, out),
            Input::Applied(index) => self.on_applied(index, out),
            Input::Unreachable(id) => self.on_unreachable(id),
            Input::Compact { keep } => self.on_compact(keep, out),
            Input::SendSnapshot { to } => self.on_send_snapshot(to, out),
            Input::Message { .. } | Input::Persisted(_) => {}
        }
    }

    #[inline]
    fn on_message(&mut self, from: NodeId, message: &mut Message, out: &mut Outputs) {
        if from == self.id || (self.options.check_quorum && self.ignores(message)) {
            return;
        }

        if let Message::AppendEntries { term, prev_log_index, prev_log_term, entries, leader_commit, round } =
            message
        {
            let mut request = AppendRequest {
                from,
                round: FlaggedRound::from_bits(*round),
                prev: (*prev_log_index, *prev_log_term),
                entries: core::mem::take(entries),
                leader_commit: *leader_commit,
            };
            let term = *term;
            if term > self.hard_state.term {
                self.adopt_term(term, out);
            }
            self.on_append_entries(term, &mut request, out);
        } else if let Message::AppendEntriesResponse { term, round, holds, result } = *message {
            if term > self.hard_state.term {
                self.adopt_term(term, out);
            }
            self.on_append_response(from, term, round, holds, result, out);
        } else {
            let message = core::mem::replace(message, Message::TimeoutNow { term: Term::ZERO });
            self.on_rare_message(from, message, out);
        }
    }

    #[cold]
    fn on_rare_message(&mut self, from: NodeId, message: Message, out: &mut Outputs) {
        bug_hook!(self.on_rare_message(from, &message, out));
        if message.term() > self.hard_state.term && message.is_of_its_term() {
            self.adopt_term(message.term(), out);
        }

        match message {
            Message::RequestVote { term, last_log_index, last_log_term, priority, .. } => {
                self.on_request_vote(from, term, (last_log_term, last_log_index), priority, out);
            }
            Message::RequestVoteResponse { term, granted } => {
                self.on_vote_response(from, term, granted, out);
            }
            Message::PreVote { term, last_log_index, last_log_term, priority } => {
                self.on_pre_vote(from, term, (last_log_term, last_log_index), priority, out);
            }
            Message::PreVoteResponse { term, granted } => {
                self.on_pre_vote_response(from, term, granted, out);
            }
            Message::InstallSnapshot { term, round, meta, offset, total, chunk } => {
                let round = FlaggedRound::from_bits(round);
                self.on_install_snapshot(from, term, round, Chunk { meta, offset, total, bytes: chunk }, out);
            }
            Message::InstallSnapshotResponse { term, round, index, received, done } => {
                self.on_install_snapshot_response(from, term, round, Receipt { index, received, done }, out);
            }
            Message::TimeoutNow { term } => self.on_timeout_now(from, term, out),
            Message::ReadIndex { term, id } => self.on_read_index(from, term, id, out),
            Message::ReadIndexResponse { term, id, index } => {
                self.on_read_index_response(term, id, index, out);
            }
            Message::Forward { term, payload } => self.on_forward(term, payload, out),
            Message::AppendEntries { .. } | Message::AppendEntriesResponse { .. } => {}
        }
    }

    fn on_persisted(&mut self, id: PersistId, out: &mut Outputs) {
        if !self.durability.on_persisted(id, self.hard_state.term, out) {
            return;
        }

        match &self.role {
            Role::Follower(_) | Role::PreCandidate(_) => self.offer_if_ready(out),
            Role::Candidate(_) => self.count_own_vote(out),
            Role::Leader(_) => self.count_own_log(self.durability.durable_index(), out),
        }

        let mut covered = None;
        while let Some((write, base)) = self.pending_compactions.front().copied()
            && self.durability.is_durable(write)
        {
            self.pending_compactions.pop_front();
            covered = Some(base);
        }
        if let Some(base) = covered {
            self.compact(base, out);
        }
    }

    /// Sets the timers, then asks for the write that the messages of this step wait for.
    #[inline]
    pub(crate) fn finish_step(&mut self, out: &mut Outputs) {
        if self.timers.role_changed {
            self.set_timers(out);
        } else if core::mem::take(&mut self.timers.rearm_election) {
            if self.timers.term_changed {
                self.set_timers(out);
            } else {
                make_room(out);
                out.push(Output::RearmTimer(Timer::Election));
            }
        }
        self.durability.flush(self.hard_state, &self.log, out);
        bug_hook!(self.finish_step(out));
    }

    #[cold]
    fn set_timers(&mut self, out: &mut Outputs) {
        let TimerChanges { stepped_down, batch_ended, .. } = core::mem::take(&mut self.timers);
        if stepped_down {
            out.push(Output::CancelTimer(Timer::Heartbeat));
        }
        if batch_ended {
            out.push(Output::CancelTimer(Timer::Batch));
        }
        let (timer, (min_ns, max_ns)) = match self.role {
            Role::Leader(_) => {
                out.push(Output::CancelTimer(Timer::Election));
                (Timer::Heartbeat, (self.options.heartbeat_ns, self.options.heartbeat_ns))
            }
            _ => (Timer::Election, self.options.election_timeout_ns),
        };
        out.push(Output::SetTimer { timer, range: TimeoutRange { min_ns, max_ns } });
    }

    /// Enters the later term of a message, as a follower (Raft §5.1).
    #[cold]
    pub(crate) fn adopt_term(&mut self, term: Term, out: &mut Outputs) {
        bug_hook!(self.adopt_term(term, out));
        self.enter_term(term, out);
        self.durability.hard_state_changed();
        self.become_follower(None, out);
    }

    /// The only place where the term changes. The caller must make the change durable.
    ///
    /// A follower's election timer keeps running: a candidate that cannot win must not keep others from
    /// campaigning (Raft §5.2).
    pub(crate) fn enter_term(&mut self, term: Term, out: &mut Outputs) {
        self.hard_state = HardState { term, vote: None };
        self.timers.term_changed = true;
        self.incoming_snapshot = None;
        self.health.offer = None;
        out.push(Output::Event(Event::Term(term)));
        self.refuse_forwarded_reads(ReadRefusal::LeaderLost, out);
    }

    /// The only place where a vote is given (Raft §5.2).
    fn vote_for(&mut self, candidate: NodeId, out: &mut Outputs) {
        bug_hook!(self.vote_for(candidate, out));
        self.hard_state.vote = Some(candidate);
        self.durability.hard_state_changed();
        out.push(Output::Event(Event::Vote { term: self.hard_state.term, candidate }));
    }

    /// Follows `leader`. Keeps the vote of this term, because a node that forgot it could vote twice.
    #[inline]
    pub(crate) fn become_follower(&mut self, leader: Option<NodeId>, out: &mut Outputs) {
        if let Role::Follower(follower) = &mut self.role {
            follower.leader = leader;
        } else {
            self.set_role(Role::Follower(Follower { leader }), out);
        }
    }

    /// The only place where the role changes.
    fn set_role(&mut self, role: Role, out: &mut Outputs) {
        bug_hook!(self.set_role(&role));
        self.timers.role_changed = true;
        self.timers.stepped_down |= self.role.kind() == RoleKind::Leader;
        let before = core::mem::replace(&mut self.role, role);
        out.push(Output::Event(Event::Role { role: self.role.kind(), term: self.hard_state.term }));
        if let Role::Leader(leader) = before {
            self.timers.batch_ended |= leader.batch.is_some();
            self.chunk_sizes.end_term(self.members.ids(), &leader.progress);
            self.refuse_waiting_reads(leader.reads, out);
        }
    }

    /// The only place where the log grows.
    pub(crate) fn append(&mut self, entries: Entries, out: &mut Outputs) {
        let first = self.log.last_index().next();
        self.log.append(entries.as_slice());
        make_room(out);
        out.push(Output::Event(Event::Appended { first, entries: entries.clone() }));
        let changes = entries.as_slice().iter().any(|entry| matches!(entry.kind, EntryKind::Change(_)));
        let appended = if changes { entries.clone() } else { Entries::None };
        self.durability.log_appended(first, entries);
        if changes {
            self.add_configurations(first, &appended, out);
        }
    }

    /// The only place where entries are removed from the end of the log, except that a snapshot can replace
    /// the whole log.
    pub(crate) fn truncate(&mut self, from: LogIndex, out: &mut Outputs) {
        if from > self.log.last_index() {
            return;
        }
        self.log.truncate(from);
        out.push(Output::Event(Event::Truncated { from }));
        self.durability.log_truncated(from);
        self.roll_back_configuration(from, out);
    }

    /// The only place where the commit index advances, except that a snapshot can advance it. `index` is in
    /// the log.
    #[inline]
    pub(crate) fn commit_to(&mut self, index: LogIndex, out: &mut Outputs) {
        bug_hook!(self.commit_to(index, out));
        if index > self.commit_index {
            self.set_commit_index(index, out);
        }
    }

    #[inline]
    pub(crate) fn set_commit_index(&mut self, index: LogIndex, out: &mut Outputs) {
        self.commit_index = index;
        make_room(out);
        out.push(Output::Event(Event::Committed(index)));
        self.apply_committed(out);
    }

    /// Hands committed entries to the state machine, as far as the apply window allows.
    #[inline]
    fn apply_committed(&mut self, out: &mut Outputs) {
        let last = match self.options.apply_window {
            0 => self.commit_index,
            window => {
                let window_end = self.host_applied_index.0.saturating_add(u64::from(window));
                self.commit_index.min(LogIndex(window_end))
            }
        };
        while self.applied_index < last {
            // A committed entry is missing only after an injected bug or a forged message.
            let Some(entry) = self.log.get(self.applied_index.next()) else { return };
            self.applied_index = self.applied_index.next();
            make_room(out);
            out.push(Output::Apply { index: self.applied_index, entry: entry.clone() });
        }
    }

    pub(crate) fn on_applied(&mut self, index: LogIndex, out: &mut Outputs) {
        self.host_applied_index = self.host_applied_index.max(index.min(self.applied_index));
        self.apply_committed(out);
        self.offer_if_ready(out);
    }

    /// Sends a message when everything that it rests on is durable.
    #[inline]
    fn send_when_durable(&mut self, to: NodeId, message: Message, out: &mut Outputs) {
        bug_hook!(self.send_when_durable(to, &message, out));
        self.durability.send_when_durable(to, message, out);
    }

    /// Sends a message that rests only on the term, without waiting for writes of the log.
    #[inline]
    pub(crate) fn send_in_term(&mut self, to: NodeId, message: Message, out: &mut Outputs) {
        if self.is_term_durable() {
            out.push(Output::Send { to, message });
        } else {
            self.send_when_durable(to, message, out);
        }
    }

    #[inline]
    fn is_term_durable(&self) -> bool {
        bug_hook!(self.is_term_durable());
        self.durability.is_hard_state_durable()
    }

    /// Returns whether the state machine lags so far behind that the node takes no more entries.
    ///
    /// Only committed entries count: the others may need later entries to become committed.
    #[inline]
    pub(crate) fn is_backlogged(&self) -> bool {
        let max = self.options.unapplied_entries_max;
        if max == 0 {
            return false;
        }
        bug_hook!(self.is_backlogged());
        self.commit_index.0.saturating_sub(self.host_applied_index.0) >= max
    }

    /// Returns whether this node's vote counts in a majority.
    #[inline]
    pub(crate) fn is_voter(&self) -> bool {
        self.position.is_some_and(|position| self.members.is_voter(position))
    }
}
