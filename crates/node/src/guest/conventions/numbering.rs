//! Converts ids and indexes between the host and a node whose ids start at 1, or whose log begins with a
//! founding entry.
//!
//! The messages themselves keep the node's numbers: only nodes read them.

use crate::guest::contract::invalid;
use crate::{
    Action, Change, Configuration, Convention, Declaration, Entries, Entry, EntryKind, Envelope, Event,
    LogIndex, LogWrite, MessageFacts, NodeId, Refusal, Report, Snapshot, Start, Term, Write,
};
use std::borrow::Cow;
use std::sync::Arc;

/// The numbering of a node.
#[derive(Clone, Copy, Debug)]
pub(super) struct Numbering {
    to_node: Shift,
    to_host: Shift,
}

/// Adds to ids and indexes.
#[derive(Clone, Copy, Debug)]
struct Shift {
    ids: i16,
    indexes: i64,
    nodes: u16,
}

impl Numbering {
    pub(super) fn new(node: &Declaration, nodes: u16) -> Self {
        let ids = node.follows(Convention::IdsFromOne).into();
        let indexes = node.follows(Convention::FoundingEntry).into();
        Self {
            to_node: Shift { ids, indexes, nodes },
            to_host: Shift { ids: -ids, indexes: -indexes, nodes },
        }
    }

    const fn is_same(self) -> bool {
        self.to_node.ids == 0 && self.to_node.indexes == 0
    }

    pub(super) fn id_of_host(self, id: NodeId) -> NodeId {
        self.to_host.id(id)
    }

    /// Returns a start in the node's numbers.
    pub(super) fn start(self, start: &Start) -> Cow<'_, Start> {
        if self.is_same() {
            return Cow::Borrowed(start);
        }

        let shift = self.to_node;
        let mut own = start.clone();
        let initial_members = shift.configuration(&Arc::new(own.configuration));
        own.id = shift.id(own.id);
        own.configuration = (*initial_members).clone();
        own.entry_fields =
            own.entry_fields.into_iter().map(|(index, bytes)| (shift.index(index), bytes)).collect();

        let durable = &mut own.durable;
        durable.hard.vote = durable.hard.vote.map(|vote| shift.id(vote));
        durable.snapshot = durable.snapshot.as_ref().map(|snapshot| shift.snapshot(snapshot));
        durable.log = durable.log.iter().map(|entry| shift.entry(entry)).collect();
        if durable.base.0 > LogIndex::ZERO {
            durable.base.0 = shift.index(durable.base.0);
        } else if shift.indexes != 0 {
            durable.log.insert(0, Entry { term: Term(0), kind: EntryKind::Change(initial_members) });
        }
        Cow::Owned(own)
    }

    /// Returns an event in the node's numbers.
    pub(super) fn event(self, mut event: Event<Envelope>) -> Event<Envelope> {
        let shift = self.to_node;
        match &mut event {
            Event::Message { from: node, .. }
            | Event::Transfer { to: node }
            | Event::SendSnapshot { to: node }
            | Event::Unreachable(node)
            | Event::Reconnected(node) => *node = shift.id(*node),
            Event::HandOver { among } => {
                for node in among {
                    *node = shift.id(*node);
                }
            }
            Event::Applied(index) | Event::SnapshotTaken { index, .. } => *index = shift.index(*index),
            Event::Change(request) => {
                for Change::AddVoter(node) | Change::AddLearner(node) | Change::Remove(node) in
                    &mut request.changes
                {
                    *node = shift.id(*node);
                }
            }
            Event::Timer(_)
            | Event::Durable(_)
            | Event::Propose(_)
            | Event::Campaign
            | Event::Read { .. }
            | Event::Compact { .. }
            | Event::ForgetLeader
            | Event::Administer(_)
            | Event::Tick => {}
        }

        event
    }

    /// Returns an action in the host's numbers, unless it is only about the founding entry.
    pub(super) fn action(self, mut action: Action<Envelope>) -> Option<Action<Envelope>> {
        let shift = self.to_host;
        match &mut action {
            _ if self.is_same() => {}
            Action::Apply(LogIndex(1), _) | Action::SetEntryFields(LogIndex(1), _) if shift.indexes != 0 => {
                return None;
            }
            Action::Send(to, message) => {
                *to = shift.id(*to);
                shift.facts(&mut message.facts);
            }
            Action::Persist(write) => shift.write(write),
            Action::Apply(index, entry) => {
                *index = shift.index(*index);
                *entry = shift.entry(entry);
            }
            Action::Install(snapshot) => *snapshot = shift.snapshot(snapshot),
            Action::Accept(index, _) | Action::ServeRead(_, index) | Action::SetEntryFields(index, _) => {
                *index = shift.index(*index);
            }
            Action::Refuse(reason) | Action::RefuseProposal(_, reason) => {
                if let Refusal::NotLeader { leader: Some(node) }
                | Refusal::NotAVoter(node)
                | Refusal::NotAMember(node) = reason
                {
                    *node = shift.id(*node);
                }
            }
            Action::Forward(to) => *to = shift.id(*to),
            Action::Report(report) => shift.report(report),
            Action::SetMetadata(_)
            | Action::SetTimer(..)
            | Action::RearmTimer(_)
            | Action::CancelTimer(_)
            | Action::RequestSnapshot
            | Action::RefuseRead(_) => {}
        }

        Some(action)
    }
}

impl Shift {
    fn id(self, id: NodeId) -> NodeId {
        if self.ids < 0 && !(1..=self.nodes).contains(&id.0) {
            invalid(&format!(
                "names node {id}, but with `ids_from_one` the nodes are numbered 1 to {}",
                self.nodes
            ));
        }
        NodeId(id.0.saturating_add_signed(self.ids))
    }

    const fn index(self, index: LogIndex) -> LogIndex {
        LogIndex(index.0.saturating_add_signed(self.indexes))
    }

    fn configuration(self, all: &Arc<Configuration>) -> Arc<Configuration> {
        if self.ids == 0 {
            return Arc::clone(all);
        }
        let [voters, outgoing, learners, next] =
            [all.voters(), all.outgoing(), all.learners(), all.learners_next()]
                .map(|set| set.iter().map(|id| self.id(*id)).collect::<Vec<_>>());
        let shifted = Configuration::new(&voters, &outgoing, &learners, &next, all.auto_leave());
        Arc::new(shifted.expect("other numbers leave a configuration valid"))
    }

    fn entry(self, entry: &Entry) -> Entry {
        match &entry.kind {
            EntryKind::Change(all) => {
                Entry { term: entry.term, kind: EntryKind::Change(self.configuration(all)) }
            }
            EntryKind::Noop | EntryKind::Command(_) => entry.clone(),
        }
    }

    fn snapshot(self, snapshot: &Snapshot) -> Arc<Snapshot> {
        let membership = self.configuration(&snapshot.membership);
        Arc::new(Snapshot { index: self.index(snapshot.index), membership, ..snapshot.clone() })
    }

    /// Converts entries of a node, without its founding entry.
    fn entries(self, first: &mut LogIndex, entries: &mut Entries) {
        let skipped = usize::from(self.indexes != 0 && first.0 == 1);
        if skipped > 0
            && let Some(Entry { term: Term(term @ 1..), .. }) = entries.as_slice().first()
        {
            invalid(&format!(
                "writes an entry of term {term} at index 1, but with `founding_entry` its own entries begin \
                 at index 2"
            ));
        }
        *first = self.index(first.advanced_by(skipped));
        *entries =
            entries.as_slice().iter().skip(skipped).map(|entry| self.entry(entry)).collect::<Vec<_>>().into();
    }

    fn write(self, Write { hard, snapshot, log, compact }: &mut Write) {
        if let Some(hard) = hard {
            hard.vote = hard.vote.map(|vote| self.id(vote));
        }
        *snapshot = snapshot.as_deref().map(|snapshot| self.snapshot(snapshot));
        if let Some(LogWrite { first, entries }) = log {
            self.entries(first, entries);
        }
        *compact = self.index(*compact);
    }

    fn report(self, report: &mut Report) {
        match report {
            Report::Vote { candidate, .. } => *candidate = self.id(*candidate),
            Report::Appended { first, entries } => self.entries(first, entries),
            Report::Truncated { from } => self.entries(from, &mut Entries::default()),
            Report::Committed(index) => *index = self.index(*index),
            Report::Membership { index, membership } => {
                *index = self.index(*index);
                *membership = self.configuration(membership);
            }
            // The host takes the last three from the writes.
            Report::Role { .. }
            | Report::Term(_)
            | Report::SnapshotTaken { .. }
            | Report::SnapshotInstalled { .. }
            | Report::Compacted { .. } => {}
        }
    }

    fn facts(self, facts: &mut MessageFacts) {
        let indexes = match facts {
            MessageFacts::AppendEntries { prev_index, entries, commit, .. } => {
                *entries = entries.saturating_sub((self.indexes != 0 && *prev_index == 0).into());
                [Some(prev_index), Some(commit)]
            }
            MessageFacts::AppendEntriesRefused { prev_index, conflict_index, .. } => {
                [Some(prev_index), Some(conflict_index)]
            }
            MessageFacts::RequestVote { last_index: index, .. }
            | MessageFacts::PreVote { last_index: index, .. }
            | MessageFacts::AppendEntriesAccepted { match_index: index, .. }
            | MessageFacts::InstallSnapshot { index, .. }
            | MessageFacts::InstallSnapshotResponse { index, .. }
            | MessageFacts::ReadIndexResponse { index: Some(index), .. } => [Some(index), None],
            _ => return,
        };

        for index in indexes.into_iter().flatten() {
            *index = self.index(LogIndex(*index)).0;
        }
    }
}
