//! Infers the records of a library node from its calls, replies, writes, status and applied entries.
//!
//! It keeps the same [`ClusterState`] as the checks, and adds the notes that bring that state in line with
//! each observation. For example, a node in term 2 calls `RequestVote` for term 3. The notes say that it has
//! advanced to term 3, voted for itself and become a candidate.
//!
//! Observations come late and out of order, because threads stall. So a note must have been true at some
//! moment, or give the node the benefit of the doubt. `library/connect.rs` switches off the checks for which
//! that is not enough.
//!
//! This module decides what an observation is [`Evidence`] of; the [`Rules`] turn that into terms, votes,
//! entries and commits. It must not know how a node runs or how it encodes anything. Its assertions hold for
//! any observations, also those of a wrong Raft.
//!
//! A node has one log here, which outlasts its crashes: the stored one if the node says what its writes mean
//! (`writes.rs`), or else the one that its calls have shown (`messages.rs`, `entries.rs`).
//!
//! Each method of [`NodeInference`] that takes an observation is named and described as that observation:
//! `calls`, `replies`, `wrote`, `applies`.

mod applying;
mod entries;
mod messages;
mod observations;
#[cfg(test)]
mod tests;
mod voters;
mod writes;

pub(crate) use observations::{ObservedApply, ObservedCall, ObservedWrite, Status, Visibility};

use entries::SentEntries;
use seaworthy_checker::cluster_state::{ClusterState, LogState, NodeState};
use seaworthy_record::inference::{Evidence, Inferred, Known, LogSource, Rules};
use seaworthy_record::record::{Hash64, Members, MessageFacts, Note, ProgramNote, Record, Role};
use sim_core::{ProcessId, Stamp, VirtualTime};
use std::collections::BTreeMap;

/// The number of terms whose leaders are remembered.
const TERMS_MAX: usize = 256;

/// The rules for a node that reports nothing. Its own votes and its snapshots are observed.
const RULES: Rules =
    Rules { terms: true, own_votes: false, log: LogSource::Store, commits: true, snapshots: false };

/// What is known about all nodes.
#[derive(Clone, Debug)]
pub(crate) struct ClusterInference {
    cluster: ClusterState,
    histories: Vec<NodeHistory>,
    sent: SentEntries,
    /// The committed entries. If nodes disagree about an index, the first commit counts.
    committed: LogState,
    /// The hash of the state machine after each index, from the first node that applied it.
    states: BTreeMap<u64, Hash64>,
    /// The configurations in any log, by index and term.
    configurations: BTreeMap<(u64, u64), Members>,
    initial_members: Members,
}

/// What is known about a node besides its [`NodeState`].
#[derive(Clone, Debug, Default)]
struct NodeHistory {
    /// The number of its last write that was reported. It outlasts crashes.
    written: u64,
    /// Whether it has shown a term since it started.
    has_term: bool,
    /// Whether its state machine has applied or restored anything since it started.
    has_state: bool,
    /// The indexes of the snapshots that it has stored before its state machine got that far.
    received: Vec<u64>,
    /// Whether its status says that it is a candidate.
    campaigns: bool,
    /// The terms that it has led.
    led: Vec<u64>,
    /// The terms in which it has granted its vote since it started.
    granted: Vec<u64>,
    /// The nodes that have granted it their votes, each with the last term in which it did.
    supporters: BTreeMap<ProcessId, u64>,
    /// The last term in which it asked for votes.
    asked_in: u64,
    /// The last term in which such a request showed where its log ends.
    log_shown_in: u64,
    /// The term in which its status began to say that it leads.
    won: Option<u64>,
    /// The membership changes requested since its start that it has neither stored nor refused.
    unstored_changes: u32,
    /// The leader that it has heard from last, with its term.
    leader: Option<(u64, ProcessId)>,
}

/// Adds a term or an index to a list, and forgets all but the last [`TERMS_MAX`] before it.
fn remember(recent: &mut Vec<u64>, number: u64) {
    recent.drain(..recent.len().saturating_sub(TERMS_MAX));
    recent.push(number);
}

impl Default for ClusterInference {
    fn default() -> Self {
        Self {
            cluster: ClusterState::new(0),
            histories: Vec::new(),
            sent: SentEntries::default(),
            committed: LogState::default(),
            states: BTreeMap::new(),
            configurations: BTreeMap::new(),
            initial_members: Members::default(),
        }
    }
}

/// Takes the observations of one node, and collects the notes that follow from them.
pub(crate) struct NodeInference<'a> {
    all: &'a mut ClusterInference,
    id: ProcessId,
    shows: Visibility,
    notes: Vec<Note>,
}

impl ClusterInference {
    /// Begins a run, unless another node has done so.
    pub(crate) fn begin(&mut self, nodes: u16, initial_members: impl FnOnce() -> Members) {
        if self.histories.is_empty() {
            let histories = vec![NodeHistory::default(); nodes.into()];
            *self = Self {
                cluster: ClusterState::new(nodes),
                histories,
                initial_members: initial_members(),
                ..Self::default()
            };
        }
    }

    /// Returns the inference for one node.
    pub(crate) fn observe(&mut self, id: ProcessId, shows: Visibility) -> NodeInference<'_> {
        assert!(id.index() < self.histories.len(), "a run begins before its nodes are observed");
        NodeInference { all: self, id, shows, notes: Vec::new() }
    }

    /// Returns the state of a node after all notes so far.
    pub(crate) fn node(&self, id: ProcessId) -> &NodeState {
        &self.cluster.nodes[id.index()]
    }

    /// Returns whether the nodes may encode their commands, so that calls say nothing about their logs.
    pub(crate) const fn has_opaque_entries(&self) -> bool {
        self.sent.are_opaque()
    }

    /// Returns whether a call asks for votes in a term in which the node has just voted for another. Such a
    /// request, which a thread makes with a term that it has read too late, shows no vote of the node for
    /// itself.
    pub(crate) fn is_stray(&self, id: ProcessId, call: MessageFacts) -> bool {
        let MessageFacts::RequestVote { term, .. } = call else { return false };
        self.histories[id.index()].granted.contains(&term)
    }

    /// Returns the leader of the node's term, if the node has heard from it.
    pub(crate) fn leader_of(&self, id: ProcessId) -> Option<ProcessId> {
        let (term, leader) = self.histories[id.index()].leader?;
        (term == self.node(id).term).then_some(leader)
    }

    /// Returns the last configuration in a log up to `index`, with its index.
    fn configuration(&self, log: &LogState, index: u64) -> Option<(u64, &Members)> {
        let is_in_log = |index: u64, term: u64| {
            let log = if index < log.base() { &self.committed } else { log };
            log.term_at(index).map_or_else(|| index < log.base(), |its| its == term)
        };
        let mut earlier = self.configurations.range(..=(index, u64::MAX)).rev();
        earlier
            .find(|((index, term), _)| is_in_log(*index, *term))
            .map(|((index, _), members)| (*index, members))
    }
}

impl NodeInference<'_> {
    /// Returns the notes, in order.
    pub(crate) fn finish(mut self) -> Vec<Note> {
        assert!(self.node().up, "the first observation of a node is its start");
        self.note_kept();
        self.notes
    }

    fn node(&self) -> &NodeState {
        self.all.node(self.id)
    }

    fn history(&mut self) -> &mut NodeHistory {
        &mut self.all.histories[self.id.index()]
    }

    fn note(&mut self, note: impl Into<Note>) {
        let note = note.into();
        self.all.cluster.noted(self.id, &note);
        self.notes.push(note);
    }

    /// Notes what follows from evidence without an entry. Returns whether anything does.
    fn infer(&mut self, evidence: Evidence) -> bool {
        let before = self.notes.len();
        self.infer_with(evidence, None);
        self.notes.len() > before
    }

    /// Notes what follows from evidence. `entry` is the term and the command of the entry that it stores.
    fn infer_with(&mut self, evidence: Evidence, entry: Option<(u64, Hash64)>) {
        for inferred in RULES.infer(Known::from(self.node()), evidence) {
            let note = match inferred {
                Inferred::Term(term) => Note::Term { term },
                Inferred::Vote { term, candidate } => Note::Vote { term, candidate },
                Inferred::Truncate { from } => Note::Truncate { from },
                Inferred::Append { from } => {
                    let (term, command) = entry.expect("evidence of a stored entry comes with that entry");
                    Note::Append { index: from, term, command }
                }
                Inferred::Commit { index } => Note::Commit { index },
                Inferred::Compact { base } => {
                    assert!(base <= self.covered(), "only what a snapshot covers counts as compacted");
                    Note::Compacted { base }
                }
            };
            self.note(note);
        }
    }

    /// Notes that the node's state outlasts a crash, if it has changed.
    fn note_kept(&mut self) {
        let NodeState { term, vote, log, snapshot, durable, .. } = self.node();
        let ends = |log: &LogState| (log.base(), log.last_index(), log.last_prefix());
        let has_changed = *term != durable.term
            || *vote != durable.vote
            || ends(log) != ends(&durable.log)
            || *snapshot != durable.snapshot;
        if has_changed {
            self.note(ProgramNote::Kept);
        }
    }

    /// The node starts. `written` is the number of the last write on its disk.
    pub(crate) fn boot(&mut self, life: u32, is_wiped: bool, written: u64) {
        if is_wiped {
            self.all.cluster.nodes[self.id.index()] =
                ClusterState::new(1).nodes.pop().expect("the cluster has one node");
        }
        let stamp = Stamp { number: 0, at: VirtualTime::ZERO };
        self.all.cluster.apply(stamp, &Record::Booted { process: self.id, life });
        *self.history() =
            NodeHistory { written: self.history().written.min(written), ..NodeHistory::default() };

        let disk = self.node().durable.clone();
        if disk.log.base() > 0 {
            self.note(Note::RecoveredBase { base: disk.log.base() });
        }
        let last_index = disk.log.last_index();
        let last_hash = disk.log.last_prefix();
        let snapshot = disk.snapshot.map(|facts| Box::new((*facts).clone()));
        self.note(Note::Recovered { term: disk.term, vote: disk.vote, last_index, last_hash, snapshot });

        let (index, members) = self.configuration();
        self.note(Note::Members { index, members: Box::new(members) });
    }

    /// Returns the last configuration in the node's log, with its index.
    fn configuration(&self) -> (u64, Members) {
        let log = &self.node().log;
        match self.all.configuration(log, log.last_index()) {
            Some((index, members)) => (index, members.clone()),
            None if self.all.initial_members.contains(self.id) => (0, self.all.initial_members.clone()),
            None => (0, Members::default()),
        }
    }

    /// Notes the configuration in the log, if it has changed.
    fn follow_configuration(&mut self) {
        let (index, members) = self.configuration();
        if index != self.node().members_index || members != *self.node().members {
            self.note(Note::Members { index, members: Box::new(members) });
        }
    }

    fn set_role(&mut self, role: Role) {
        if self.node().role != role {
            self.note(Note::Role { role, term: self.node().term });
        }
    }

    /// The node is in this term, or was. The first term after a start may be lower than before: the node need
    /// not have stored it.
    fn uses_term(&mut self, term: u64) {
        if self.shows.stores || term == 0 {
            return;
        }
        let is_first = !core::mem::replace(&mut self.history().has_term, true);
        let evidence = if is_first { Evidence::CurrentTerm(term) } else { Evidence::Term(term) };
        let has_new_term = self.infer(evidence);
        if has_new_term {
            self.set_role(Role::Follower);
        }
    }

    fn votes(&mut self, term: u64, candidate: ProcessId) {
        self.infer(Evidence::Voted { term, candidate });
    }

    /// The node leads `term`, or did. With `is_now`, it still does, unless it is known to be in a later term.
    fn leads(&mut self, term: u64, is_now: bool) {
        self.uses_term(term);
        self.all.sent.note_election(term);
        let before = self.node().role;
        let is_now = is_now && term >= self.node().term;
        let is_new = !self.history().led.contains(&term);
        if self.node().leader_of == Some(term) || !(is_new || is_now) {
            return;
        }
        if is_new {
            remember(&mut self.history().led, term);
            self.check_own_vote(term);
        }

        // Unless it has shown where its log ends, it may have stored entries that no reply has shown.
        if !self.shows.stores && self.history().log_shown_in != term {
            let committed = &self.all.committed;
            let earlier = (committed.base()..=committed.last_index())
                .rfind(|index| committed.term_at(*index) < Some(term));
            self.adopt_committed(earlier.unwrap_or(0));
        }

        let led = self.node().leader_of;
        self.note(Note::Role { role: Role::Leader, term });
        if is_now {
            self.check_leader_is_voter(term);
        } else {
            self.note(Note::Role { role: before, term: led.unwrap_or_else(|| self.node().term) });
        }
    }

    /// Puts an entry into the log, in place of another one.
    fn put(&mut self, index: u64, term: u64, command: Hash64) {
        let log = &self.node().log;
        if index <= log.base()
            || log.get(index).is_some_and(|cell| cell.term == term && cell.command == command)
        {
            return;
        }
        self.infer_with(Evidence::Stored { from: index, count: 1 }, Some((term, command)));
    }

    /// Removes the entries from `from` on. Returns whether the log had any.
    fn truncate(&mut self, from: u64) -> bool {
        self.infer(Evidence::Stored { from, count: 0 })
    }

    /// Makes the log equal to the committed one up to `index`. Returns false if entries are unknown.
    fn adopt_committed(&mut self, index: u64) -> bool {
        assert!(!self.shows.stores, "a log that writes show is never guessed");
        let own = &self.node().log;
        let committed = &self.all.committed;
        if index <= own.base() {
            return true;
        }
        if index > committed.last_index() {
            return false;
        }

        let shared = (own.base().max(committed.base())..=index.min(own.last_index()))
            .rfind(|index| own.prefix_at(*index) == committed.prefix_at(*index));
        let Some(shared) = shared else { return false };

        let cells: Vec<_> = committed.run(shared + 1, index - shared).copied().collect();
        for (index, cell) in (shared + 1..).zip(cells) {
            self.put(index, cell.term, cell.command);
        }
        assert_eq!(
            self.node().log.prefix_at(index),
            self.all.committed.prefix_at(index),
            "the log has adopted the committed entries"
        );
        true
    }
}
