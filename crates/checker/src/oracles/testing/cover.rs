//! Configurations, snapshots and compaction in test runs.

use super::{Run, run, voters};
use seaworthy_record::record::{Hash64, Members, Note, SnapshotFacts};
use sim_core::WriteId;

impl Run {
    /// Makes the cluster report its configurations, and begin with these voters.
    pub(crate) fn begin(mut self, ids: &[u16]) -> Self {
        self.initial = Some(voters(ids));
        (0..self.nodes()).fold(self, Self::tell_members)
    }

    /// Returns the configuration that the node's log implies up to an index, and the index of its entry;
    /// `None` if the cluster reports none.
    pub(crate) fn members_in(&self, node: u16, upto: u64) -> Option<(u64, Members)> {
        let initial = self.initial.clone()?;
        let node = self.node(node);
        let is_in_log = |(index, prefix, _): &&(u64, Hash64, Members)| {
            *index <= upto && *index > node.log.base() && node.log.prefix_at(*index) == Some(*prefix)
        };
        let latest = self.configurations.iter().filter(is_in_log).max_by_key(|(index, ..)| *index);
        let covered = node.snapshot.as_ref().map(|facts| (facts.index, facts.members.clone()));
        let latest = latest.map(|(index, _, members)| (*index, members.clone()));
        let base = covered.unwrap_or((0, initial));
        Some(latest.filter(|(index, _)| *index > base.0).unwrap_or(base))
    }

    /// Makes the node report its configuration, if the cluster reports them.
    pub(crate) fn tell_members(self, node: u16) -> Self {
        match self.members_in(node, u64::MAX) {
            Some((index, members)) => self.note(node, Note::Members { index, members: Box::new(members) }),
            None => self,
        }
    }

    /// Makes a leader append a configuration, durably.
    pub(crate) fn configure(self, node: u16, members: Members) -> Self {
        let run = self.configure_note(node, members);
        let last = run.node(node).log.last_index();
        run.persist_log(node, last).durable(node)
    }

    /// Makes a leader append a configuration, in memory only.
    pub(crate) fn configure_note(self, node: u16, members: Members) -> Self {
        let term = self.node(node).term;
        let name = format!("{members:?}");
        let mut run = self.append(node, term, &name);
        let index = run.node(node).log.last_index();
        let prefix = run.node(node).log.last_prefix();
        run.configurations.push((index, prefix, members.clone()));
        run.note(node, Note::Members { index, members: Box::new(members) })
    }

    /// Takes a snapshot of what the node has applied.
    pub(crate) fn snapshot(self, node: u16) -> Self {
        let of = self.node(node);
        let index = of.applied;
        let state = of.state;
        let term = of.log.term_at(index).unwrap_or(0);
        let log = of.log.prefix_at(index).unwrap_or_default();
        let members =
            self.members_in(node, index).map_or_else(|| (*of.members).clone(), |(_, members)| members);
        self.takes(node, SnapshotFacts { index, term, log, state, members, joint_entry: None })
    }

    pub(crate) fn takes(self, node: u16, facts: SnapshotFacts) -> Self {
        self.note(node, Note::Snapshot(Box::new(facts)))
    }

    /// Applies all committed entries and covers them by a durable snapshot.
    pub(crate) fn cover(self, node: u16) -> Self {
        let count = self.node(node).commit - self.node(node).applied;
        (0..count).fold(self, |run, _| run.apply(node)).snapshot(node).save_snapshot(node).settle(node)
    }

    /// Returns the snapshot in a node's memory.
    pub(crate) fn facts(&self, node: u16) -> SnapshotFacts {
        self.node(node).snapshot.as_deref().unwrap().clone()
    }

    /// Issues a write of the snapshot in memory.
    pub(crate) fn save_snapshot(self, node: u16) -> Self {
        let index = self.facts(node).index;
        let run = self.persist(node, None, None);
        let write = WriteId(run.writes_issued);
        run.note(node, Note::PersistSnapshot { write, index })
    }

    /// Installs a snapshot, in memory only.
    pub(crate) fn installs(self, node: u16, facts: SnapshotFacts) -> Self {
        self.note(node, Note::Installed(Box::new(facts)))
    }

    /// Installs a snapshot in memory, and issues its write.
    pub(crate) fn install(self, node: u16, facts: SnapshotFacts) -> Self {
        self.installs(node, facts).tell_members(node).save_snapshot(node)
    }

    /// Drops the beginning of the log, in memory only.
    pub(crate) fn compacts(self, node: u16, base: u64) -> Self {
        self.note(node, Note::Compacted { base })
    }

    /// Issues a write that drops the beginning of the log on the disk.
    pub(crate) fn save_compaction(self, node: u16, base: u64) -> Self {
        let run = self.persist(node, None, None);
        let write = WriteId(run.writes_issued);
        run.note(node, Note::PersistCompacted { write, base })
    }

    /// Drops the beginning of the log in memory and on disk, and completes all pending writes.
    pub(crate) fn compact(self, node: u16, base: u64) -> Self {
        self.compacts(node, base).save_compaction(node, base).settle(node)
    }
}

/// Returns a run of three nodes. 0, which leads term 2, and 1 have committed and applied two entries, covered
/// them by snapshots, and compacted them up to `upto`. 2 has nothing.
pub(crate) fn compacted(upto: u64) -> Run {
    let run = run(3).boot_all().elect(0, 2, &[1]).lead(0, "a").lead(0, "b").replicate(0, 1, 2);
    let run = run.commit(0, 2).receive(0, 1, 2).commit(1, 2);
    [0, 1].into_iter().fold(run, |run, node| run.cover(node).compact(node, upto)).holds()
}
