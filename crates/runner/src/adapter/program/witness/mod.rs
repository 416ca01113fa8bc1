//! Infers the records of programs from what they do: their calls, replies, writes and applied entries.
//!
//! The witness keeps the same [`ClusterState`] as the checks, and adds the notes that bring it in line with the evidence.
//! That evidence comes late and out of order, because threads stall. So a note must be true of some moment, or give the node the
//! benefit of the doubt; `connect.rs` switches off the checks for which that is not enough.
//!
//! A node has one log here, which outlasts its crashes: the stored one if the program says what its writes mean (`writes.rs`), or
//! else the one that its calls have shown (`messages.rs`, `entries.rs`).

mod applying;
mod entries;
mod messages;
#[cfg(test)]
mod tests;
mod writes;

use super::connect::Shows;
use entries::SentEntries;
use seaworthy_checker::cluster_state::{ClusterState, LogState, NodeState};
use seaworthy_checker::record::{Hash64, Members, MessageFacts, Note, ProgramNote, Record, Role};
use sim_core::{ProcessId, Stamp, VirtualTime};
use std::collections::BTreeMap;

/// The number of terms whose leaders are remembered.
const TERMS_MAX: usize = 256;

/// What is known about all nodes.
#[derive(Clone, Debug)]
pub(super) struct Witness {
    cluster: ClusterState,
    others: Vec<Other>,
    sent: SentEntries,
    /// The entries that were committed first.
    committed: LogState,
    /// The first state after each of them.
    states: BTreeMap<u64, Hash64>,
    /// The configurations in any log, by index and term.
    configurations: BTreeMap<(u64, u64), Members>,
    founders: Members,
}

/// What is known about a node besides its [`NodeState`].
#[derive(Clone, Debug, Default)]
struct Other {
    /// The number of its last write that was reported. It outlasts crashes.
    written: u64,
    /// Whether it has shown a term since it started.
    has_term: bool,
    /// Whether its state machine has applied or restored anything since then.
    has_state: bool,
    /// Whether its status says that it is a candidate.
    campaigns: bool,
    /// The terms that it has led.
    led: Vec<u64>,
    /// The terms in which it has granted its vote since it started.
    granted: Vec<u64>,
    /// The last term in which it asked for votes.
    asked_in: u64,
    /// The last term in which it did so with a log that is known.
    exact_in: u64,
    /// The term in which its status began to say that it leads.
    won: Option<u64>,
    /// The leader that it has heard from last, with its term.
    leader: Option<(u64, ProcessId)>,
}

fn remember(terms: &mut Vec<u64>, term: u64) {
    terms.drain(..terms.len().saturating_sub(TERMS_MAX));
    terms.push(term);
}

impl Default for Witness {
    fn default() -> Self {
        let (others, sent, committed, states, configurations, founders) = Default::default();
        Self { cluster: ClusterState::new(0), others, sent, committed, states, configurations, founders }
    }
}

/// Takes the evidence of one node, and collects the notes that follow from it.
pub(super) struct Hearing<'a> {
    all: &'a mut Witness,
    id: ProcessId,
    shows: Shows,
    notes: Vec<Note>,
}

impl Witness {
    /// Begins a run, unless another node has done so.
    pub(super) fn begin(&mut self, nodes: u16, founders: impl FnOnce() -> Members) {
        if self.others.is_empty() {
            let others = vec![Other::default(); nodes.into()];
            *self =
                Self { cluster: ClusterState::new(nodes), others, founders: founders(), ..Self::default() };
        }
    }

    pub(super) const fn hear(&mut self, id: ProcessId, shows: Shows) -> Hearing<'_> {
        Hearing { all: self, id, shows, notes: Vec::new() }
    }

    pub(super) fn node(&self, id: ProcessId) -> &NodeState {
        &self.cluster.nodes[id.index()]
    }

    pub(super) const fn has_opaque_entries(&self) -> bool {
        self.sent.are_opaque()
    }

    /// Returns whether a call asks for votes in a term in which the node has just voted for another. Such a request, which a
    /// thread makes with a term that it has read too late, shows no vote of the node for itself.
    pub(super) fn is_stray(&self, id: ProcessId, call: MessageFacts) -> bool {
        matches!(call, MessageFacts::RequestVote { term, .. } if self.others[id.index()].granted.contains(&term))
    }

    /// Returns the leader of the node's term, if the node has heard from it.
    pub(super) fn leader_of(&self, id: ProcessId) -> Option<ProcessId> {
        self.others[id.index()]
            .leader
            .filter(|(term, _)| *term == self.node(id).term)
            .map(|(_, leader)| leader)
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

impl Hearing<'_> {
    /// Returns the notes, in order.
    pub(super) fn finish(mut self) -> Vec<Note> {
        self.keep();
        self.notes
    }

    fn node(&self) -> &NodeState {
        self.all.node(self.id)
    }

    fn other(&mut self) -> &mut Other {
        &mut self.all.others[self.id.index()]
    }

    fn note(&mut self, note: impl Into<Note>) {
        let note = note.into();
        self.all.cluster.noted(self.id, &note);
        self.notes.push(note);
    }

    /// Notes that the node's state outlasts a crash, if it has changed.
    fn keep(&mut self) {
        let NodeState { term, vote, log, snapshot, durable, .. } = self.node();
        let ends = |log: &LogState| (log.base(), log.last_index(), log.last_prefix());
        if (*term, *vote, ends(log), snapshot)
            != (durable.term, durable.vote, ends(&durable.log), &durable.snapshot)
        {
            self.note(ProgramNote::Kept);
        }
    }

    /// The node starts. `written` is the number of the last write on its disk.
    pub(super) fn boot(&mut self, life: u32, is_wiped: bool, written: u64) {
        if is_wiped {
            self.all.cluster.nodes[self.id.index()] = ClusterState::new(1).nodes.remove(0);
        }
        let stamp = Stamp { number: 0, at: VirtualTime::ZERO };
        self.all.cluster.apply(stamp, &Record::Booted { process: self.id, life });
        *self.other() = Other { written: self.other().written.min(written), ..Other::default() };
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

    fn configuration(&self) -> (u64, Members) {
        let log = &self.node().log;
        match self.all.configuration(log, log.last_index()) {
            Some((index, members)) => (index, members.clone()),
            None if self.all.founders.contains(self.id) => (0, self.all.founders.clone()),
            None => (0, Members::default()),
        }
    }

    /// Notes the configuration in the log, if it has changed.
    fn follow_configuration(&mut self) {
        let (index, members) = self.configuration();
        if (index, &members) != (self.node().members_index, &*self.node().members) {
            self.note(Note::Members { index, members: Box::new(members) });
        }
    }

    fn set_role(&mut self, role: Role) {
        if self.node().role != role {
            self.note(Note::Role { role, term: self.node().term });
        }
    }

    /// The node is in this term, or was. The first term after a start may be lower than before: the node need not have stored it.
    fn uses_term(&mut self, term: u64) {
        if self.shows.stores || term == 0 {
            return;
        }
        let is_first = !core::mem::replace(&mut self.other().has_term, true);
        if term > self.node().term || (is_first && term < self.node().term) {
            self.note(Note::Term { term });
            self.set_role(Role::Follower);
        }
    }

    fn votes(&mut self, term: u64, candidate: ProcessId) {
        if (self.node().term, self.node().vote) != (term, Some(candidate)) {
            self.note(Note::Vote { term, candidate });
        }
    }

    /// The node leads `term`, or did. With `is_now`, it still does, unless it is known to be in a later term.
    fn leads(&mut self, term: u64, is_now: bool) {
        self.uses_term(term);
        let before = self.node().role;
        let is_now = is_now && term >= self.node().term;
        let is_new = !self.other().led.contains(&term);
        if self.node().leader_of == Some(term) || !(is_new || is_now) {
            return;
        }
        if is_new {
            remember(&mut self.other().led, term);
        }
        // Unless it has shown where its log ends, it may have stored entries that no reply has shown.
        if !self.shows.stores && self.other().exact_in != term {
            let committed = &self.all.committed;
            let earlier = (committed.base()..=committed.last_index())
                .rfind(|index| committed.term_at(*index) < Some(term));
            self.adopt_committed(earlier.unwrap_or(0));
        }
        let led = self.node().leader_of;
        self.note(Note::Role { role: Role::Leader, term });
        if !is_now {
            self.note(Note::Role { role: before, term: led.unwrap_or_else(|| self.node().term) });
        }
    }

    /// Puts an entry into the log, in place of another one.
    fn put(&mut self, index: u64, term: u64, command: Hash64) {
        let log = &self.node().log;
        if index <= log.base()
            || log.get(index).is_some_and(|cell| (cell.term, cell.command) == (term, command))
        {
            return;
        }
        if index <= log.last_index() {
            self.note(Note::Truncate { from: index });
        }
        self.note(Note::Append { index, term, command });
    }

    /// Makes the log equal to the committed one up to `index`. Returns false if that lacks entries for it.
    fn adopt_committed(&mut self, index: u64) -> bool {
        let own = &self.node().log;
        let committed = &self.all.committed;
        if index <= own.base() {
            return true;
        }
        let shared = (own.base().max(committed.base())..=index.min(own.last_index()))
            .rfind(|index| own.prefix_at(*index) == committed.prefix_at(*index));
        let Some(shared) = shared.filter(|_| index <= committed.last_index()) else { return false };
        let cells: Vec<_> = committed.run(shared + 1, index - shared).copied().collect();
        (shared + 1..).zip(cells).for_each(|(index, cell)| self.put(index, cell.term, cell.command));
        true
    }
}
