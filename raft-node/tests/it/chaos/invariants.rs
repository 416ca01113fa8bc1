//! The invariants of Raft, checked after every step.

use std::sync::Arc;

use super::{Chaos, Host, holds, index, position};
use raft_node::{
    Configuration, Entry, EntryKind, Event, LogIndex, Message, NodeId, Output, Outputs, RoleKind, Term,
};

/// The state of a node before a step.
pub(super) struct StateBefore {
    role: RoleKind,
    term: Term,
    commit: LogIndex,
    configuration: Arc<Configuration>,
}

impl StateBefore {
    pub(super) fn of(host: &Host) -> Self {
        let view = host.view();
        let configuration = Arc::clone(view.membership);
        Self { role: view.role, term: view.term, commit: view.commit_index, configuration }
    }
}

impl Chaos {
    pub(super) fn check_step(&mut self, node: usize, before: &StateBefore, by_clock: bool, out: &Outputs) {
        let id = self.hosts[node].config.id;
        let view = self.hosts[node].view();
        let term = view.term;
        let commit = view.commit_index;
        if term < before.term {
            self.violate(format!("monotonic_durable_term: {id} goes from term {} to {term}", before.term));
        }
        if commit < before.commit {
            self.violate(format!("commit_monotonic: {id} goes from {} to {commit}", before.commit));
        }

        // Within a step, each commit uses the configuration in force at that moment.
        let mut configuration = Arc::clone(&before.configuration);
        for output in out {
            match output {
                Output::Send { to, message } => {
                    self.counts.handed_over += u32::from(matches!(message, Message::TimeoutNow { .. }));
                    if let Some(broken) = self.hosts[node].broken_promise(*to, message) {
                        self.violate(broken);
                    }
                }
                Output::Event(Event::Role { role: RoleKind::Leader, term }) => {
                    let first = *self.leaders.entry(term.0).or_insert(id);
                    if first != id {
                        self.violate(format!("election_safety: {first} and {id} lead term {term}"));
                    }
                    self.check_leader_completeness(node);
                }
                Output::Event(Event::Truncated { from }) => {
                    // This includes a node that has just become the leader.
                    if self.hosts[node].view().role == RoleKind::Leader {
                        self.violate(format!("leader_append_only: {id} removes {from}"));
                    }
                    if *from <= before.commit {
                        let commit = before.commit;
                        self.violate(format!("no_truncation_below_commit: {id} removes {from} of {commit}"));
                    }
                }
                Output::Apply { index, entry } => self.check_applied(id, *index, entry),
                Output::Event(Event::Committed(index)) => {
                    self.check_commit(node, before, &configuration, *index)
                }
                Output::Event(Event::Membership { membership, .. }) => configuration = Arc::clone(membership),
                Output::Event(Event::SnapshotTaken { .. }) => self.counts.taken += 1,
                Output::Event(Event::SnapshotInstalled { .. }) => self.counts.installed += 1,
                Output::ReadReady { id: read, index } => {
                    let began = self.reads.remove(read).expect("a read is answered once");
                    self.counts.reads += 1;
                    self.counts.lease_reads += u32::from(by_clock);
                    if index.0 < began {
                        let how = if by_clock { " by its lease" } else { "" };
                        self.violate(format!(
                            "linearizable: {id} reads at {index}{how}, {began} was committed"
                        ));
                    }
                }
                Output::ReadRefused { id: read, .. } => {
                    self.reads.remove(read).expect("a read is answered once");
                }
                _ => {}
            }
        }
    }

    /// Checks that a leader commits an entry of its own term that a quorum has stored. Earlier entries may
    /// have been committed under an earlier configuration.
    fn check_commit(
        &mut self,
        node: usize,
        before: &StateBefore,
        configuration: &Configuration,
        at: LogIndex,
    ) {
        self.committed = self.committed.max(at.0);
        let view = self.hosts[node].view();
        if before.role != RoleKind::Leader || before.term != view.term {
            return;
        }
        let id = view.id;
        let term = view.term;
        let entry = match at.0.checked_sub(view.base.0.0 + 1) {
            Some(offset) => view.log[usize::try_from(offset).expect("an index fits")].clone(),
            None => return,
        };
        if entry.term != term {
            return self.violate(format!("commit_legality: {id} commits {at} of an earlier term in {term}"));
        }
        let stored = |id: NodeId| holds(&self.hosts[usize::from(id.0)].disk, at, &entry);
        if !configuration.is_quorum(stored) {
            self.violate(format!(
                "commit_legality: {id} commits {at} in {term} without a quorum of {configuration}"
            ));
        }
    }

    fn check_applied(&mut self, id: NodeId, at: LogIndex, entry: &Entry) {
        let slot = position(at).expect("an applied entry has an index");
        match self.applied.get(slot) {
            Some(first) if first == entry => {}
            Some(first) => {
                let ours = entry.term;
                let theirs = first.term;
                self.violate(format!("state_machine_safety: {id} applies {at}/{ours}, not {at}/{theirs}"));
            }
            None => self.first_applied(at, entry),
        }
    }

    /// Notes an entry that no other node has applied yet.
    fn first_applied(&mut self, at: LogIndex, entry: &Entry) {
        assert_eq!(index(self.applied.len()).next(), at, "no node skips an entry");
        // If the configuration changes, `check_commit` checks the quorum.
        let stored = self.hosts.iter().filter(|host| holds(&host.disk, at, entry)).count();
        if stored == 0 || (self.is_configuration_fixed && stored <= self.hosts.len() / 2) {
            self.violate(format!("commit_legality: {at}/{} is on {stored} disks", entry.term));
        }
        if let EntryKind::Change(next) = &entry.kind {
            self.counts.changes += 1;
            self.counts.joint += u32::from(next.is_joint());
            if !may_follow(&self.configuration, next) {
                let before = &self.configuration;
                self.violate(format!("config_safety: {next} follows {before}"));
            }
            self.configuration = Arc::clone(next);
        }
        let machine = self.machine_after.last().copied().unwrap_or_default().after(at, entry);
        self.machine_after.push(machine);
        self.applied.push(entry.clone());
    }

    /// Checks that the state machine equals those of the other nodes at the same index.
    pub(super) fn check_machine(&mut self, node: usize) {
        let machine = self.machines[node];
        if let Some(slot) = position(machine.index)
            && self.machine_after.get(slot) != Some(&machine)
        {
            self.violate(format!("state_machine_safety: the machine of {node} differs at {}", machine.index));
        }
    }

    /// Checks that the latest configuration in the log, compacted or not, is in force (thesis §4.1).
    pub(super) fn check_configuration(&mut self, node: usize) {
        let view = self.hosts[node].view();
        let base = usize::try_from(view.base.0.0).expect("an index fits");
        let latest =
            self.applied.iter().take(base).chain(view.log).rev().find_map(|entry| match &entry.kind {
                EntryKind::Change(configuration) => Some(configuration),
                _ => None,
            });
        if let Some(latest) = latest
            && latest != view.membership
        {
            self.violate(format!("config_safety: {node} uses {}, not {latest}", view.membership));
        }
    }

    fn check_leader_completeness(&mut self, node: usize) {
        let view = self.hosts[node].view();
        let id = view.id;
        let term = view.term;
        let base = usize::try_from(view.base.0.0).expect("an index fits");
        let earlier = self.applied.iter().take_while(|entry| entry.term < term);
        let missing = earlier.skip(base).zip(view.log).filter(|(applied, ours)| applied != ours).count();
        let known = self.applied.iter().filter(|entry| entry.term < term).count();
        if missing > 0 || known > base + view.log.len() {
            self.violate(format!("leader_completeness: {id} leads term {term} without what is committed"));
        }
    }

    /// Checks that a restarted node has its durable term and vote.
    pub(super) fn check_restart(&mut self, node: usize) {
        let host = &self.hosts[node];
        let id = host.config.id;
        let term = host.term();
        if host.disk.hard != (raft_node::HardState { term: host.view().term, vote: host.view().vote }) {
            self.violate(format!("monotonic_durable_term: {id} restarts in term {term}"));
        }
    }
}

/// Returns whether one configuration may follow another: their quorums must overlap (thesis §4.1, §4.3).
fn may_follow(before: &Configuration, next: &Configuration) -> bool {
    if before.is_joint() {
        return !next.is_joint() && next.voters() == before.voters();
    }
    if next.is_joint() {
        return next.outgoing() == before.voters();
    }
    let differ = |one: &Configuration, other: &Configuration| {
        one.voters().iter().filter(|id| !other.voters().contains(id)).count()
    };
    differ(before, next) + differ(next, before) <= 1
}
