//! The state of the cluster, derived from the records so far.
//!
//! Oracles, scenario predicates and views read it. It accepts every record: checking is the job of the
//! oracles, so it must stay meaningful and never panic, even on records that no correct Raft produces. It
//! does not know the simulation, so records from anywhere will do.
//!
//! It is on the hot path. Nodes are indexed by id, a record that changes nothing costs one branch, and only
//! growing logs allocate.

mod disk;
mod node;
#[cfg(test)]
mod tests;

pub use disk::Finding;
pub use node::NodeState;
pub use seaworthy_record::raft::{Difference, Differences, DiskState, LogCell, LogState};

use core::hash::{Hash, Hasher};
use seaworthy_record::record::{Directive, Members, Note, Recognition, Record, Role};
use sim_core::small_map::SmallMap;
use sim_core::{Interest, ProcessId, RecordKind, Stamp};
use std::sync::Arc;

/// The state of a cluster, derived from its records.
#[derive(Clone, Debug)]
pub struct ClusterState {
    /// The nodes, in the order of their ids. Other processes, such as clients, are ignored.
    pub nodes: Vec<NodeState>,
    /// The first leader of each of the highest terms that had one.
    winners: SmallMap<u64, ProcessId>,
    /// The state at the last [`Directive::Backup`].
    backup: Option<Arc<Self>>,
    version: u64,
    kind: ClusterKind,
}

/// How a cluster is seen. The rules of a run decide that, in its first record.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum ClusterKind {
    /// The nodes report their roles, terms and logs, or these are inferred.
    #[default]
    Inside,
    /// Only clients see the nodes.
    Outside,
}

impl ClusterKind {
    /// Returns the kind that a [`Directive::Rules`] describes.
    pub(crate) fn of(rules: &Directive) -> Self {
        if rules.recognition().is_some_and(Recognition::is_opaque) { Self::Outside } else { Self::Inside }
    }
}

/// Leaves out the version, which only counts changes.
impl Hash for ClusterState {
    fn hash<H: Hasher>(&self, state: &mut H) {
        let Self { nodes, winners, backup, version: _, kind: _ } = self;
        (nodes, winners, backup).hash(state);
    }
}

impl ClusterState {
    /// The kinds of record that can change the state.
    pub const INTEREST: Interest = Interest::of(&[
        RecordKind::Booted,
        RecordKind::Crashed,
        RecordKind::Paused,
        RecordKind::Resumed,
        RecordKind::Panicked,
        RecordKind::WriteDurable,
        RecordKind::WriteFailed,
        RecordKind::Noted,
        RecordKind::Declared,
    ]);

    /// The number of terms whose leader is remembered.
    pub(crate) const WINNERS_MAX: usize = 4_096;

    /// Creates a cluster of `count` nodes that have not started.
    #[must_use]
    pub fn new(count: u16) -> Self {
        let members = Arc::new(Members::voters(count));
        Self {
            nodes: vec![NodeState::new(members); usize::from(count)],
            winners: SmallMap::default(),
            backup: None,
            version: 0,
            kind: ClusterKind::Inside,
        }
    }

    /// Sets the disk that a node has when the run begins.
    ///
    /// # Panics
    ///
    /// If the node does not exist.
    pub fn begin_with(&mut self, node: ProcessId, disk: DiskState) {
        self.nodes[node.index()].durable = disk;
    }

    /// Forgets all disks and terms, because a new cluster begins with one voter. All nodes are down.
    pub(crate) fn begin_anew(&mut self, voter: ProcessId) {
        let members = Arc::new(Members { voters: vec![voter], ..Members::default() });
        for node in &mut self.nodes {
            let before = core::mem::replace(node, NodeState::new(Arc::clone(&members)));
            node.life = before.life;
            node.differences = before.differences;
        }
        self.winners.clear();
        self.version += 1;
    }

    /// Replaces a node by one that has never run, and returns the old one.
    pub(crate) fn replace(&mut self, node: ProcessId) -> NodeState {
        let count = u16::try_from(self.nodes.len()).expect("a cluster is created with such a number");
        let mut new = NodeState::new(Arc::new(Members::voters(count)));
        new.differences = self.nodes[node.index()].differences;
        self.version += 1;
        core::mem::replace(&mut self.nodes[node.index()], new)
    }

    /// Remembers the state for [`Self::restore`].
    pub(crate) fn back_up(&mut self) {
        self.backup = None;
        self.backup = Some(Arc::new(self.clone()));
    }

    /// Puts the nodes that are down into the state after a crash at the last backup.
    pub(crate) fn restore(&mut self) {
        let Some(backup) = &self.backup else { return };
        for (node, saved) in self.nodes.iter_mut().zip(&backup.nodes).filter(|(node, _)| !node.up) {
            let before = core::mem::replace(node, saved.clone());
            node.forget();
            node.life = before.life;
            node.differences = before.differences;
        }
        self.winners.clone_from(&backup.winners);
        self.version += 1;
    }

    /// Returns the node with this id, or `None` if the process is no node.
    #[inline]
    #[must_use]
    pub fn node(&self, process: ProcessId) -> Option<&NodeState> {
        self.nodes.get(process.index())
    }

    /// Iterates over the ids of the nodes for which `holds` returns true.
    pub fn those(&self, holds: impl Fn(&NodeState) -> bool) -> impl Iterator<Item = ProcessId> {
        (0..=u16::MAX).zip(&self.nodes).filter(move |(_, node)| holds(node)).map(|(id, _)| ProcessId(id))
    }

    /// Returns the node that first became leader of `term`, whether it still leads or not.
    /// Very old terms are forgotten.
    pub(crate) fn winner(&self, term: u64) -> Option<ProcessId> {
        self.winners.get(&term).copied()
    }

    /// Iterates over the terms above `term` that had a leader, each with its [winner](Self::winner).
    pub(crate) fn winners_after(&self, term: u64) -> impl Iterator<Item = (u64, ProcessId)> {
        self.winners.after(&term).map(|(term, node)| (*term, *node))
    }

    /// Returns whether the entry of `term` at `index` is a founding entry of a node that
    /// [bootstraps](Difference::Bootstraps). Such a cluster has at most one for each node, and no leader in
    /// their term.
    pub(crate) fn is_founding_entry(&self, node: &NodeState, index: u64, term: Option<u64>) -> bool {
        node.differences.bootstraps
            && term == Some(1)
            && index <= self.nodes.len() as u64
            && self.winner(1).is_none()
    }

    /// Counts the entries of a node up to `index` as applied, although its state machine did not see them.
    pub(crate) fn skip_to(&mut self, process: ProcessId, index: u64) {
        self.nodes[process.index()].applied = index;
        self.version += 1;
    }

    /// Returns the lowest base of all logs, in memory and on disk, that have or had an entry. No log can
    /// return to entries below it.
    #[must_use]
    pub fn floor(&self) -> u64 {
        let logs = self.nodes.iter().flat_map(|node| [&node.log, &node.durable.log]);
        logs.filter(|log| log.last_index() > 0).map(LogState::base).min().unwrap_or(0)
    }

    /// Returns whether only clients see the nodes. Their roles, terms and logs here then mean nothing.
    #[must_use]
    pub const fn is_opaque(&self) -> bool {
        matches!(self.kind, ClusterKind::Outside)
    }

    #[cold]
    pub(crate) fn learn_rules(&mut self, rules: &Directive) {
        self.kind = ClusterKind::of(rules);
    }

    /// Returns a number that grows whenever the state changes. While it stays the same, so does every answer.
    #[inline]
    #[must_use]
    pub const fn version(&self) -> u64 {
        self.version
    }

    /// Applies a record.
    #[inline]
    pub fn apply(&mut self, _stamp: Stamp, record: &Record) {
        let changed = match record {
            Record::Noted { process, note } => return self.noted(*process, note),
            Record::WriteDurable { process, write } => self.change(*process, |node| node.complete(*write)),
            Record::WriteFailed { process, .. } => self.change(*process, |node| {
                node.fail();
                false
            }),
            Record::Booted { process, life } => self.change(*process, |node| {
                node.boot(*life);
                true
            }),
            Record::Crashed { process, .. } | Record::Panicked { process, .. } => {
                self.change(*process, |node| {
                    node.forget();
                    true
                })
            }
            Record::Paused { process } => self.change(*process, |node| {
                node.paused = true;
                true
            }),
            Record::Resumed { process } => self.change(*process, |node| {
                node.paused = false;
                true
            }),
            Record::Declared { note: Note::Directive(directive) } => match &**directive {
                Directive::NewCluster { node, disk, .. } if self.node(*node).is_some() => {
                    self.begin_anew(*node);
                    self.begin_with(*node, disk.into());
                    true
                }
                Directive::Rules(_) => {
                    self.learn_rules(directive);
                    false
                }
                Directive::Backup => {
                    self.back_up();
                    false
                }
                Directive::Restored => {
                    self.restore();
                    true
                }
                _ => false,
            },
            Record::Sent { .. }
            | Record::Delivered { .. }
            | Record::Dropped { .. }
            | Record::Duplicated { .. }
            | Record::Held { .. }
            | Record::Released { .. }
            | Record::TimerSet { .. }
            | Record::TimerFired { .. }
            | Record::WriteIssued { .. }
            | Record::Injected { .. }
            | Record::OperationFailed { .. }
            | Record::Declared { .. }
            | Record::Marked { .. }
            | Record::Captioned { .. } => false,
        };

        self.version += u64::from(changed);
    }

    /// Applies a note, like [`Self::apply`]. For callers that have matched the record already.
    #[inline(always)]
    pub fn noted(&mut self, process: ProcessId, note: &Note) {
        let Some(node) = self.nodes.get_mut(process.index()) else { return };
        let full = node.log.full();
        self.version += u64::from(node.note(note));
        if node.log.full() > full {
            self.share(process);
        }
        if let Note::Role { role: Role::Leader, term } = *note {
            self.add_winner(term, process);
        }
    }

    #[cold]
    fn add_winner(&mut self, term: u64, process: ProcessId) {
        self.winners.get_or_insert(term, process);
        if self.winners.len() > Self::WINNERS_MAX {
            self.winners.pop_first();
        }
    }

    /// Shares new log entries with another node, which usually has them already.
    #[cold]
    fn share(&mut self, process: ProcessId) {
        let (before, rest) = self.nodes.split_at_mut(process.index());
        let Some((node, after)) = rest.split_first_mut() else { return };
        for other in before.iter().chain(&*after) {
            if node.log.share(&other.log) {
                return;
            }
        }
    }

    #[inline(always)]
    fn change(&mut self, process: ProcessId, change: impl FnOnce(&mut NodeState) -> bool) -> bool {
        self.nodes.get_mut(process.index()).is_some_and(change)
    }
}
