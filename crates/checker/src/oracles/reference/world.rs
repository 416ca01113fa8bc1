//! The cluster between two records. It is copied for every record.

use super::log::{Entry, Log};
use seaworthy_record::record::{Hash64, Members, Note, Record, Role, SnapshotFacts};
use sim_core::{ProcessId, WriteId};
use std::collections::BTreeMap;

#[derive(Clone, Default)]
pub(super) struct Disk {
    pub(super) term: u64,
    pub(super) vote: Option<ProcessId>,
    pub(super) log: Log,
    pub(super) snapshot: Option<SnapshotFacts>,
}

#[derive(Clone)]
struct Write {
    name: WriteId,
    hard: Option<(u64, Option<ProcessId>)>,
    /// The first index that the write replaces, and the new entries.
    log: Option<(u64, Vec<Entry>)>,
    /// A snapshot, and whether it came from the leader.
    snapshot: Option<(SnapshotFacts, bool)>,
    base: Option<u64>,
}

impl Disk {
    fn store(&mut self, write: &Write) {
        if let Some((term, vote)) = write.hard {
            self.term = term;
            self.vote = vote;
        }
        if let Some((facts, installed)) = &write.snapshot {
            if *installed {
                self.log.install(facts);
            }
            self.snapshot = Some(facts.clone());
        }

        if let Some((first, entries)) = &write.log
            && *first <= self.log.length() + 1
        {
            self.log.truncate_after(first - 1);
            let above = (*first..).zip(entries).filter(|(index, _)| *index > self.log.base.0);
            let above: Vec<Entry> = above.map(|(_, entry)| *entry).collect();
            self.log.entries.extend(above);
        }

        if let Some(base) = write.base {
            self.log.compact(base);
        }
    }

    /// Returns whether a node that reports this has found this disk.
    fn is(&self, note: &Note) -> bool {
        let Note::Recovered { term, vote, last_index, last_hash, snapshot } = note else { return false };
        (*term, *vote, *last_index) == (self.term, self.vote, self.log.length())
            && Some(*last_hash) == self.log.hash_at(*last_index)
            && snapshot.as_deref() == self.snapshot.as_ref()
    }
}

#[derive(Clone, Default)]
pub(super) struct Node {
    pub(super) life: u32,
    pub(super) term: u64,
    pub(super) leader_of: Option<u64>,
    pub(super) log: Log,
    pub(super) commit: u64,
    pub(super) applied: u64,
    /// The last snapshot in memory, and whether it came from the leader.
    pub(super) snapshot: Option<(SnapshotFacts, bool)>,
    /// The configuration that the node reported last, even before a restart.
    pub(super) reported: Option<(u64, Members)>,
    /// Whether the node has reported a configuration since it started.
    pub(super) has_reported: bool,
    /// The last index that a snapshot covers, and the snapshot's configuration.
    pub(super) snapshot_members: Option<(u64, Members)>,
    /// The configuration that the node first began with.
    pub(super) initial: Option<Members>,
    pub(super) disk: Disk,
    /// Whether the disk can have held what the node reported at its start.
    pub(super) found_its_disk: bool,
    writes: Vec<Write>,
    /// Whether a write has failed since the node started. Later writes follow a gap.
    failed: bool,
    /// The write that repairs what the node is about to report.
    repairing_write: Option<WriteId>,
    /// The base of the log that the node is about to report.
    recovered_base: u64,
    /// That write, and the part of the found state that becomes durable with it.
    repair: Option<(WriteId, Vec<Write>)>,
}

impl Node {
    pub(super) fn leads(&self) -> bool {
        self.leader_of == Some(self.term)
    }

    /// Returns what a crash leaves of the node.
    fn after_crash(&self, life: u32) -> Self {
        let reported = self.reported.clone();
        let initial = self.initial.clone();
        let snapshot_members = self.snapshot_members.clone();
        let disk = self.disk.clone();
        let has_reported = self.has_reported;
        let failed = self.failed;
        let found = self.repair.iter().flat_map(|(_, found)| found);
        let writes = found.chain(&self.writes).cloned().collect();

        Self {
            life,
            reported,
            initial,
            snapshot_members,
            has_reported,
            disk,
            writes,
            failed,
            ..Self::default()
        }
    }

    fn recover(&mut self, note: &Note) {
        let Note::Recovered { term, last_index, last_hash, snapshot, .. } = note else { return };
        self.failed = false;

        let mut disks = vec![self.disk.clone()];
        for write in &self.writes {
            let mut disk = disks[disks.len() - 1].clone();
            disk.store(write);
            disks.push(disk);
        }

        let mut writes = core::mem::take(&mut self.writes);
        let base = core::mem::take(&mut self.recovered_base);
        let exact = disks.iter().position(|disk| disk.is(note) && disk.log.base.0 >= base);
        let kept = exact.or_else(|| disks.iter().position(|disk| disk.is(note)));
        self.found_its_disk = kept.is_some();
        let found = &disks[kept.unwrap_or(0)];
        self.log = found.log.clone();
        match self.repairing_write.take() {
            None => self.disk = found.clone(),
            Some(write) => {
                writes.truncate(kept.unwrap_or(0));
                self.repair = Some((write, writes));
            }
        }

        self.term = *term;
        self.log.truncate_after(*last_index);
        if self.log.length() > *last_index {
            self.log = Log { base: (*last_index, 0, *last_hash), entries: Vec::new() };
        }

        self.has_reported = false;
        self.snapshot_members = snapshot.as_ref().map(|facts| (facts.index, facts.members.clone()));
        if let Some(facts) = snapshot {
            if self.log.length() < facts.index {
                self.log.install(facts);
            }
            self.commit = facts.index;
            self.applied = facts.index;
            self.snapshot = Some((*facts.clone(), false));
        }
    }

    /// Returns the last index that is covered by a snapshot or the log's base. Below it, the entries that
    /// hold configurations are unknown.
    fn covered(&self) -> u64 {
        self.snapshot.as_ref().map_or(0, |(facts, _)| facts.index).max(self.log.base.0)
    }

    fn write(&mut self, name: WriteId) -> Option<&mut Write> {
        self.writes.iter_mut().rfind(|write| write.name == name)
    }

    fn note(&mut self, note: &Note) {
        match *note {
            Note::Recovered { .. } => self.recover(note),
            Note::Role { role, term } => {
                self.term = self.term.max(term);
                self.leader_of = if role == Role::Leader { Some(term) } else { None };
            }
            Note::Term { term } => self.term = term,
            Note::Vote { term, .. } => self.term = self.term.max(term),
            Note::Append { index, term, command } => {
                if index > self.log.base.0 && index <= self.log.length() + 1 {
                    self.log.truncate_after(index - 1);
                    self.log.entries.push((term, command));
                }
            }
            Note::Truncate { from } => self.log.truncate_after(from.saturating_sub(1)),
            Note::Persist { write: name, hard, log } => {
                let log = log.map(|(first, count)| (first.max(1), self.log.part(first.max(1), count)));
                self.writes.push(Write { name, hard, log, snapshot: None, base: None });
            }
            Note::Commit { index } => self.commit = index,
            Note::Apply { index, .. } => self.applied = index,

            Note::Members { index, ref members } => {
                self.reported = Some((index, (**members).clone()));
                self.has_reported = true;
                if index == 0 && self.snapshot_members.is_none() && self.initial.is_none() {
                    self.initial = Some((**members).clone());
                }
            }
            Note::Snapshot(ref facts) => {
                self.snapshot = Some(((**facts).clone(), false));
                self.snapshot_members = Some((facts.index, facts.members.clone()));
            }
            Note::Installed(ref facts) => {
                self.snapshot_members = Some((facts.index, facts.members.clone()));
                self.log.install(facts);
                self.commit = self.commit.max(facts.index);
                self.applied = facts.index;
                self.snapshot = Some(((**facts).clone(), true));
            }
            Note::PersistSnapshot { write, index } => {
                let snapshot = self.snapshot.clone().filter(|(facts, _)| facts.index == index);
                if let (Some(snapshot), Some(write)) = (snapshot, self.write(write)) {
                    write.snapshot = Some(snapshot);
                }
            }
            Note::Compacted { base } => self.log.compact(base),
            Note::PersistCompacted { write, base } => {
                if let Some(write) = self.write(write) {
                    write.base = Some(base);
                }
            }

            Note::Mending { write, .. } => self.repairing_write = Some(write),
            Note::RecoveredBase { base } => self.recovered_base = base,
            Note::Proposed { .. }
            | Note::Accepted { .. }
            | Note::Refused { .. }
            | Note::Forwarded { .. }
            | Note::ReadAsked { .. }
            | Note::ReadReady { .. }
            | Note::ReadRefused { .. }
            | Note::StorageFailed { .. }
            | Note::InvalidSnapshot { .. }
            | Note::DiffersFromModel { .. }
            | Note::MachineFailed(_)
            | Note::Directive(_)
            | Note::Program(_)
            | Note::StorageCorrupt { .. }
            | Note::AwaitsSession { .. }
            | Note::Submitted { .. }
            | Note::Call(_)
            | Note::Return(_) => {}
        }
    }

    fn finish(&mut self, name: WriteId) {
        if self.failed {
            return;
        }
        if let Some((_, found)) = self.repair.take_if(|(repair, _)| *repair == name) {
            for write in &found {
                self.disk.store(write);
            }
        }
        let Some(position) = self.writes.iter().position(|write| write.name == name) else { return };
        let write = self.writes.remove(position);
        self.disk.store(&write);
    }
}

/// The cluster between two records.
#[derive(Clone)]
pub(super) struct World {
    pub(super) nodes: BTreeMap<ProcessId, Node>,
    /// The committed log, from its beginning.
    pub(super) committed: Log,
    /// By entry: the term of the node that committed it first.
    pub(super) committed_in: Vec<u64>,
    /// The configuration under which its last entry was committed.
    pub(super) committed_under: Members,
    /// Nothing below this index is checked.
    pub(super) floor: u64,
    /// Every reported configuration: the index of its entry, the hash of the log up to it, and its members.
    pub(super) configurations: Vec<(u64, Hash64, Members)>,
    /// The initial configuration, if a node has reported it.
    pub(super) initial: Option<Members>,
}

impl World {
    pub(super) fn new(nodes: u16) -> Self {
        Self {
            nodes: ProcessId::all(nodes).map(|process| (process, Node::default())).collect(),
            committed: Log::default(),
            committed_in: Vec::new(),
            committed_under: Members::voters(nodes),
            floor: 0,
            configurations: Vec::new(),
            initial: None,
        }
    }

    pub(super) fn after(&self, record: &Record) -> Self {
        let mut after = self.clone();
        let Some(node) = record.process().and_then(|process| after.nodes.get_mut(&process)) else {
            return after;
        };

        match record {
            Record::Booted { life, .. } => *node = node.after_crash(*life),
            Record::Crashed { .. } | Record::Panicked { .. } => *node = node.after_crash(node.life),
            Record::WriteFailed { .. } => node.failed = true,
            Record::WriteDurable { write, .. } => {
                let base = node.disk.log.base.0;
                node.finish(*write);
                if node.disk.log.base.0 != base {
                    after.raise_floor();
                }
            }
            Record::Noted { note, .. } => {
                node.note(note);
                let node = node.clone();
                match note {
                    Note::Commit { index } => after.commit(&node, *index),
                    Note::Members { index, members } => after.add_configuration(&node, *index, members),
                    Note::Snapshot(_)
                    | Note::Installed(_)
                    | Note::Compacted { .. }
                    | Note::Recovered { .. } => after.raise_floor(),
                    _ => {}
                }
            }
            _ => {}
        }
        after
    }

    fn commit(&mut self, node: &Node, index: u64) {
        let done = self.committed.length();
        if index > done && self.agrees(&node.log, done) {
            let fresh = node.log.part(done + 1, index - done);
            self.committed_in.extend(fresh.iter().map(|_| node.term));
            self.committed.entries.extend(fresh);
            self.committed_under = self.members(node);
        }
    }

    fn add_configuration(&mut self, node: &Node, index: u64, members: &Members) {
        if index == 0 {
            if self.initial.is_none() && !members.voters.is_empty() {
                self.initial = Some(members.clone());
                if self.committed.length() == 0 {
                    self.committed_under = members.clone();
                }
            }
        } else if index > node.covered()
            && let Some(hash) = node.log.hash_at(index)
            && self.configuration(index, hash).is_none()
        {
            self.configurations.push((index, hash, members.clone()));
        }
    }

    fn raise_floor(&mut self) {
        let logs = self.nodes.values().flat_map(|node| [&node.log, &node.disk.log]);
        let bases = logs.filter(|log| log.length() > 0).map(|log| log.base.0);
        self.floor = self.floor.max(bases.min().unwrap_or(0).min(self.committed.length()));
    }

    /// Returns the configuration that a node reported last.
    pub(super) fn members(&self, node: &Node) -> Members {
        let all = || Members { voters: self.nodes.keys().copied().collect(), ..Members::default() };
        node.reported.clone().map_or_else(all, |(_, members)| members)
    }

    pub(super) fn configuration(&self, index: u64, hash: Hash64) -> Option<&Members> {
        self.configurations.iter().find(|(i, h, _)| (*i, *h) == (index, hash)).map(|(.., members)| members)
    }

    /// Returns the hash of the committed log up to `index`, unless it is forgotten.
    pub(super) fn hash_at(&self, index: u64) -> Option<Hash64> {
        if index >= self.floor { self.committed.hash_at(index) } else { None }
    }

    /// Returns whether a log equals the committed log up to `index`, as far as both are known.
    pub(super) fn agrees(&self, log: &Log, index: u64) -> bool {
        let index = if index < log.base.0 { log.base.0 } else { index };
        if index > log.length() {
            return false;
        }
        self.hash_at(index).is_none_or(|hash| log.hash_at(index) == Some(hash))
    }

    /// Returns the configuration at a committed index, if any node has reported one.
    pub(super) fn members_at(&self, index: u64) -> Option<Members> {
        if index < self.floor || index > self.committed.length() {
            return None;
        }
        let committed = self
            .configurations
            .iter()
            .filter(|(i, hash, _)| *i <= index && self.committed.hash_at(*i) == Some(*hash));
        let last = committed.max_by_key(|(i, ..)| *i).map(|(.., members)| members.clone());
        let all = || Members { voters: self.nodes.keys().copied().collect(), ..Members::default() };
        let initial = || self.initial.clone().or_else(|| (!self.configurations.is_empty()).then(all));
        last.or_else(initial)
    }

    /// Returns the command of the last committed entry up to `index` that holds a configuration.
    pub(super) fn change_at(&self, index: u64) -> Option<Hash64> {
        self.members_at(index)?;
        let is_change =
            |i: &u64| self.committed.hash_at(*i).is_some_and(|hash| self.configuration(*i, hash).is_some());
        self.committed.entry_at((1..=index).rev().find(is_change)?).map(|(_, command)| command)
    }

    /// Returns whether the nodes are a majority of each list of voters.
    pub(super) fn is_quorum(&self, members: &Members, holds: impl Fn(&Node) -> bool) -> bool {
        let majority = |list: &Vec<ProcessId>| {
            let holders = list.iter().filter(|id| self.nodes.get(id).is_some_and(&holds));
            holders.count() > list.len() / 2
        };
        majority(&members.voters) && (members.outgoing.is_empty() || majority(&members.outgoing))
    }
}
