//! The state of one node: its memory, its disk, and its pending writes.
//!
//! A note changes the memory at once. It reaches the disk in two steps: `Persist` copies a part of the memory
//! into a pending write, and `WriteDurable` applies that write to the disk. A crash clears the memory. A
//! pending write may still have reached the disk, so it stays until the node reports what it found at its
//! next start.

use super::disk::{Finding, FoundState, PendingWrites, Survival};
use super::{Differences, DiskState, LogState};
use seaworthy_record::inference::Known;
use seaworthy_record::record::{Hash64, Members, Note, ProgramNote, Role, SnapshotFacts};
use sim_core::{ProcessId, WriteId};
use std::sync::Arc;

/// The state of a node.
#[derive(Clone, Debug, Hash)]
pub struct NodeState {
    /// Whether the node runs.
    pub up: bool,
    /// Whether the node is paused.
    pub paused: bool,
    /// How often the node has started; 0 before the first start.
    pub life: u32,
    /// The role.
    pub role: Role,
    /// The term, in memory.
    pub term: u64,
    /// The vote in that term, in memory.
    pub vote: Option<ProcessId>,
    /// The log, in memory.
    pub log: LogState,
    /// The commit index. A crash resets it.
    pub commit: u64,
    /// The last applied index. A crash resets it.
    pub applied: u64,
    /// The hash of the state machine after the last applied entry; 0 if there is none since the start.
    pub state: Hash64,
    /// The term that the node became leader of, while it has that role. See [`NodeState::leads`].
    pub leader_of: Option<u64>,
    /// The configuration that the node reported last: all nodes as voters, if it never reported one.
    pub members: Arc<Members>,
    /// The index of the entry that holds that configuration; 0 for the initial configuration.
    pub members_index: u64,
    /// The last snapshot that the node took, installed or recovered since it started.
    pub snapshot: Option<Arc<SnapshotFacts>>,
    /// The state on the disk that survives a crash. What a node must repair after a crash is not included
    /// until the repair is done.
    pub durable: DiskState,
    /// How the state that the node found at its last start compares with what was durable.
    pub found: Finding,
    /// Whether the node has reported that state since its last start.
    pub has_recovered: bool,
    /// The legal state of the disk that is nearest to that state, if none equals it.
    pub(crate) nearest_disk: Option<Box<DiskState>>,
    /// Whether the snapshot came from the leader.
    installed: bool,
    /// The write that repairs the state which the node is about to report.
    repairing_write: Option<WriteId>,
    /// The base of the log which the node is about to report.
    recovered_base: u64,
    pending: PendingWrites,
    /// How the node may differ from the Raft paper.
    pub(crate) differences: Differences,
}

impl From<&NodeState> for Known {
    fn from(node: &NodeState) -> Self {
        Self {
            term: node.term,
            vote: node.vote,
            base: node.log.base(),
            last_index: node.log.last_index(),
            commit: node.commit,
            snapshot: node.snapshot.as_ref().map(|snapshot| snapshot.index),
        }
    }
}

impl NodeState {
    pub(super) fn new(members: Arc<Members>) -> Self {
        Self {
            up: false,
            paused: false,
            life: 0,
            role: Role::Follower,
            term: 0,
            vote: None,
            log: LogState::default(),
            commit: 0,
            applied: 0,
            state: Hash64::default(),
            leader_of: None,
            members,
            members_index: 0,
            snapshot: None,
            durable: DiskState::default(),
            found: Finding::Expected,
            has_recovered: false,
            nearest_disk: None,
            installed: false,
            repairing_write: None,
            recovered_base: 0,
            pending: PendingWrites::default(),
            differences: Differences::default(),
        }
    }

    /// Returns whether the node is leader of its current term.
    ///
    /// A leader that has noted a higher term no longer leads, even if it has not noted its new role yet: the
    /// notes of one step have no fixed order.
    #[inline]
    #[must_use]
    pub fn leads(&self) -> bool {
        self.leader_of == Some(self.term)
    }

    pub(super) fn boot(&mut self, life: u32) {
        self.forget();
        self.up = true;
        self.life = life;
        self.has_recovered = false;
    }

    /// Removes everything that a crash takes. Pending writes may still reach the disk, which the next
    /// recovery shows. The configuration stays until the node reports another.
    pub(super) fn forget(&mut self) {
        self.up = false;
        self.paused = false;
        self.set_role(Role::Follower, 0);
        self.term = 0;
        self.vote = None;
        self.log.clear();
        self.commit = 0;
        self.applied = 0;
        self.state = Hash64::default();
        self.snapshot = None;
        self.repairing_write = None;
        self.recovered_base = 0;
    }

    /// Applies a note. Returns whether any readable state changed.
    #[inline(always)]
    pub(super) fn note(&mut self, note: &Note) -> bool {
        match *note {
            Note::Append { index, term, command } => self.append(index, term, command),
            Note::Persist { write, hard, log } => {
                self.pending.issue(write, hard, log, &self.log);
                false
            }
            Note::Commit { index } => {
                self.commit = index;
                true
            }
            Note::Apply { index, state, .. } => {
                self.applied = index;
                self.state = state;
                true
            }

            Note::Role { role, term } => {
                self.raise_term(term);
                self.set_role(role, term);
                true
            }
            Note::Term { term } => {
                self.term = term;
                self.vote = None;
                true
            }
            Note::Vote { term, candidate } => {
                self.raise_term(term);
                if term == self.term {
                    self.vote = Some(candidate);
                }
                true
            }
            Note::Truncate { from } => {
                self.log.truncate_from(from);
                true
            }

            Note::Recovered { term, vote, last_index, last_hash, ref snapshot } => {
                let snapshot = snapshot.as_deref();
                let base = core::mem::take(&mut self.recovered_base);
                self.recover(&FoundState { term, vote, base, last_index, last_hash, snapshot });
                true
            }
            Note::RecoveredBase { base } => {
                self.recovered_base = base;
                false
            }
            Note::Mending { write, .. } => {
                self.repairing_write = Some(write);
                false
            }

            Note::Members { index, ref members } => {
                if *self.members != **members {
                    self.members = Arc::new((**members).clone());
                }
                self.members_index = index;
                true
            }
            Note::Snapshot(ref facts) => {
                self.snapshot = Some(Arc::new((**facts).clone()));
                self.installed = false;
                true
            }
            Note::Installed(ref facts) => {
                self.log.install(facts);
                self.start_from(facts);
                self.installed = true;
                true
            }
            Note::PersistSnapshot { write, index } => {
                if let Some(snapshot) = self.snapshot.as_ref().filter(|snapshot| snapshot.index == index) {
                    self.pending.add_snapshot(write, snapshot.clone(), self.installed);
                }
                false
            }
            Note::Compacted { base } => {
                self.log.compact(base);
                true
            }
            Note::PersistCompacted { write, base } => {
                self.pending.add_compaction(write, base);
                false
            }

            Note::Program(ref note) => self.note_of_program(note),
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
            | Note::StorageCorrupt { .. }
            | Note::AwaitsSession { .. }
            | Note::Submitted { .. }
            | Note::Call(_)
            | Note::Return(_) => false,
        }
    }

    #[cold]
    fn note_of_program(&mut self, note: &ProgramNote) -> bool {
        match *note {
            ProgramNote::Kept => {
                self.durable.term = self.term;
                self.durable.vote = self.vote;
                self.durable.log.copy_from(&self.log);
                self.durable.snapshot.clone_from(&self.snapshot);
            }
            ProgramNote::Rewound { index, state } => {
                self.applied = index;
                self.state = state;
            }
            _ => return false,
        }
        true
    }

    /// Marks a write as durable. Returns whether any readable state changed.
    #[inline]
    pub(super) fn complete(&mut self, write: WriteId) -> bool {
        let full = self.durable.log.full();
        let changed = self.pending.complete(write, &mut self.durable);
        if self.durable.log.full() > full {
            self.durable.log.share(&self.log);
        }
        changed
    }

    /// Returns the number of the node's writes, counted from the oldest one that is not durable yet.
    #[must_use]
    pub fn pending_writes(&self) -> usize {
        self.pending.count()
    }

    /// Marks a write as failed.
    pub(super) fn fail(&mut self) {
        self.pending.fail();
    }

    /// Returns the disk as it would be if the oldest `count` pending writes had reached it.
    #[inline]
    #[cfg(test)]
    pub(crate) fn disk_after(&self, count: usize) -> DiskState {
        self.pending.stored(count, &self.durable)
    }

    fn recover(&mut self, found: &FoundState<'_>) {
        let repairing_write = self.repairing_write.take();
        let Survival { disk, finding, nearest_disk } =
            self.pending.survive(&self.durable, found, repairing_write);
        self.found = finding;
        self.nearest_disk = nearest_disk;
        self.has_recovered = true;

        self.term = found.term;
        self.vote = found.vote;
        self.log.copy_from(&disk.log);
        if repairing_write.is_none() {
            self.durable = disk;
        }

        // The node uses the log that it reports, even if its disk must have held more.
        if let Some(beyond) = found.last_index.checked_add(1) {
            self.log.truncate_from(beyond);
        }
        if self.log.last_index() > found.last_index {
            self.log.end_at(found.last_index, found.last_hash);
        }

        if let Some(facts) = found.snapshot {
            if self.log.last_index() < facts.index {
                self.log.install(facts);
            }
            self.commit = facts.index;
            self.start_from(facts);
            self.installed = false;
        }
    }

    /// Takes the state that the node has just found for that of its disk, which has lost data. Returns
    /// whether the entries of its log are known: they are if it is the log in `contents`, or a prefix of the
    /// one that was durable.
    pub(crate) fn accept_found(
        &mut self,
        last_index: u64,
        last_hash: Hash64,
        contents: Option<LogState>,
    ) -> bool {
        let covered = self.snapshot.as_ref().map_or(0, |facts| facts.index);
        let is_found = |log: &LogState| log.last_index() == last_index && log.last_prefix() == last_hash;
        match contents.filter(is_found) {
            Some(log) => self.log = log,
            None if is_found(&self.log) => {}
            None => self.log.end_at(last_index, last_hash),
        }
        let log = self.log.clone();
        let snapshot = self.snapshot.clone();
        self.durable = DiskState { term: self.term, vote: self.vote, log, snapshot };
        self.found = Finding::Expected;
        self.log.base() <= covered
    }

    /// Starts the state machine from a snapshot.
    fn start_from(&mut self, facts: &SnapshotFacts) {
        self.commit = self.commit.max(facts.index);
        self.applied = facts.index;
        self.state = facts.state;
        self.snapshot = Some(Arc::new(facts.clone()));
    }

    #[inline]
    fn append(&mut self, index: u64, term: u64, command: Hash64) -> bool {
        let last = self.log.last_index();
        // An entry after a gap, or one that a snapshot covers, has no place in the log.
        // Log matching reports it.
        if index > last.saturating_add(1) || index <= self.log.base() {
            return false;
        }
        if index <= last {
            // Appending in the middle removes the old entries there.
            self.log.truncate_from(index);
        }
        self.log.push(term, command);
        true
    }

    fn raise_term(&mut self, term: u64) {
        if term > self.term {
            self.term = term;
            self.vote = None;
        }
    }

    fn set_role(&mut self, role: Role, term: u64) {
        self.role = role;
        self.leader_of = (role == Role::Leader).then_some(term);
    }
}
