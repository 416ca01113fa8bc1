//! Refuses actions that no host could carry out. Whether they are correct Raft is for the oracles to say.

use super::writes::Writes;
use crate::{
    Action, Configuration, EntryKind, Envelope, LogIndex, MessageFacts, NodeId, Refusal, Report, Snapshot,
    Timer, Write,
};

/// What the checks must remember.
#[derive(Clone, Debug)]
pub(super) struct Contract {
    id: NodeId,
    nodes: u16,
    /// Whether each timer has been set since the start.
    was_set: [bool; Timer::ALL.len()],
    /// The last index that the state machine was given.
    applied: LogIndex,
    /// The index of an installed snapshot that the node has yet to persist.
    pub(super) installed: Option<LogIndex>,
}

impl Contract {
    pub(super) const fn new(id: NodeId, nodes: u16, applied: LogIndex) -> Self {
        Self { id, nodes, was_set: [false; Timer::ALL.len()], applied, installed: None }
    }

    /// Checks the next action. An error continues the sentence "the node …".
    #[inline]
    pub(super) fn check(&mut self, action: &Action<Envelope>, writes: &Writes) -> Result<(), String> {
        match action {
            Action::Send(to, _) if *to == self.id => Err("sends a message to itself".into()),
            Action::Send(
                _,
                Envelope {
                    facts: MessageFacts::ClientRequest { .. } | MessageFacts::ClientReply { .. }, ..
                },
            ) => Err("describes a message between nodes as one of a client".into()),
            Action::Send(node, _)
            | Action::Forward(node)
            | Action::Refuse(Refusal::NotLeader { leader: Some(node) })
            | Action::Report(Report::Vote { candidate: node, .. }) => self.check_node(*node),
            Action::Report(Report::Membership { membership, .. }) => self.check_members(membership),
            Action::Persist(write) => self.check_write(write, writes),
            Action::SetTimer(timer, range) if range.min_ns == 0 || range.min_ns > range.max_ns => {
                Err(format!(
                    "sets its {} timer to {}..{} ns: expected at least 1 ns, and the shorter delay first",
                    timer.name(),
                    range.min_ns,
                    range.max_ns
                ))
            }
            Action::SetTimer(timer, _) => {
                self.was_set[*timer as usize] = true;
                Ok(())
            }
            Action::RearmTimer(timer) if !self.was_set[*timer as usize] => {
                Err(format!("rearms its {} timer, which it has never set", timer.name()))
            }
            Action::Apply(index, _) => {
                self.applied = *index;
                Ok(())
            }
            Action::Install(snapshot) => {
                (self.applied, self.installed) = (snapshot.index, Some(snapshot.index));
                self.check_members(&snapshot.membership)
            }
            _ => Ok(()),
        }
    }

    fn check_node(&self, node: NodeId) -> Result<(), String> {
        if node.0 < self.nodes {
            return Ok(());
        }
        Err(format!("names node {node}, but the nodes are numbered 0 to {}", self.nodes - 1))
    }

    fn check_members(&self, configuration: &Configuration) -> Result<(), String> {
        configuration.members().try_for_each(|member| self.check_node(member))
    }

    fn check_write(&self, write: &Write, writes: &Writes) -> Result<(), String> {
        write.hard.and_then(|hard| hard.vote).map_or(Ok(()), |vote| self.check_node(vote))?;
        let (mut base, mut last) = (writes.state.base.0, writes.state.last_index());
        if let Some(snapshot) = &write.snapshot {
            self.check_snapshot(snapshot, writes)?;
            if !writes.holds(snapshot.index, snapshot.term) {
                (base, last) = (snapshot.index, snapshot.index);
            }
        }
        if let Some(log) = &write.log {
            if log.first <= base || log.first > last.next() {
                let (first, lowest, highest) = (log.first, base.next(), last.next());
                return Err(format!("writes its log from index {first}: expected {lowest} to {highest}"));
            }
            last = log.first.prev().advanced_by(log.entries.len());
            for entry in log.entries.as_slice() {
                if let EntryKind::Change(configuration) = &entry.kind {
                    self.check_members(configuration)?;
                }
            }
        }
        if write.compact > last {
            return Err(format!(
                "compacts its log up to {}, but has written it only up to {last}",
                write.compact
            ));
        }
        Ok(())
    }

    fn check_snapshot(&self, snapshot: &Snapshot, writes: &Writes) -> Result<(), String> {
        let Snapshot { index, term, .. } = *snapshot;
        let is_same = writes.state.snapshot.as_deref() == Some(snapshot);
        if index <= writes.snapshot_index() && !is_same {
            return Err(format!(
                "persists a snapshot up to {index} after one up to {}",
                writes.snapshot_index()
            ));
        }
        if index > self.applied {
            return Err(format!(
                "persists a snapshot up to {index} that it has not installed: install it first"
            ));
        }
        if self.installed != Some(index) && !writes.holds(index, term) {
            return Err(format!(
                "persists its snapshot up to {index}, but has written no entry of term {term} there"
            ));
        }
        self.check_members(&snapshot.membership)
    }
}
