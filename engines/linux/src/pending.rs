//! Remembers the file operations of a machine that are not durable, to say after a crash why each was not.
//!
//! Most losses are harmless: the crash came before the sync, or during it. A loss is suspect if the program
//! went on without a sync and sent a message, which may have promised the data.
//!
//! | the program did | a lost write is |
//! |---|---|
//! | write | [`Unsynced::BeforeSync`] |
//! | write, begin a sync | [`Unsynced::DuringSync`] |
//! | write, send, begin a sync | [`Unsynced::LateSync`] |
//! | write, send | [`Unsynced::NoSync`] |
//! | write, get killed, start again | [`Unsynced::AfterKill`] |
//!
//! It also finds the losses that a [`Safeguard`] of ext4 would have prevented. Nothing here changes a run.

use sim_core::Span;
use sim_core::disk::tree::{Change, Contents, Fate, Inode, Survival, Tree};
use sim_core::order::{sorted_map, sorted_set};
use sim_core::program::{FileAction, FileOperation, Safeguard, Unsynced, UnsyncedOperation};
use sim_core::small_map::{SmallMap, SmallSet};
use std::collections::BTreeMap;

/// The age by which ext4 has committed a change to its journal: the interval of 5 s, and time for the commit.
const COMMIT_AGE: Span = Span::from_secs(6);

/// What a change does to its file, as far as the safeguards depend on it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Effect {
    /// It writes beyond the end.
    Appends,
    /// It truncates the file to zero.
    Empties,
    /// It renames the file over another one.
    Replaces,
    Other,
}

impl Effect {
    /// Returns the effect of a change that is about to be made.
    pub(crate) fn of(tree: &Tree, inode: Inode, change: &Change) -> Self {
        match change {
            Change::Write { offset, bytes } => match tree.contents(inode) {
                Contents::File(file) if offset + bytes.len() as u64 > file.size() => Self::Appends,
                _ => Self::Other,
            },
            Change::Resize(0) => Self::Empties,
            Change::Move { from: Some(_), to: Some(to) } => match tree.contents(to.directory) {
                Contents::Directory(names) if names.contains_key(&to.name) => Self::Replaces,
                _ => Self::Other,
            },
            _ => Self::Other,
        }
    }
}

/// A write-back that ext4 starts by itself.
#[derive(Clone, Copy, Debug)]
struct Flush {
    safeguard: Safeguard,
    /// The number of the rename or the truncation that causes it.
    cause: u64,
}

/// What the next changes of a program store, as far as its Raft events show.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Purpose {
    #[default]
    Unknown,
    /// An event other than `commit`, such as a new entry. No change has followed that event yet.
    RaftState,
    /// A `commit`. No message has followed that event yet.
    Commit,
    /// The same, and the program has begun to store it in this file.
    CommitIn(Inode),
}

#[derive(Clone, Debug)]
struct Pending {
    operation: FileOperation,
    inode: Inode,
    /// Whether the program sent a message before its next sync of any file.
    has_sent: bool,
    is_optional: bool,
    is_append: bool,
    /// The first write-back that covers it.
    flush: Option<Flush>,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct PendingOperations {
    by_number: BTreeMap<u64, Pending>,
    /// The number of the last sync.
    synced: u64,
    /// The number of the last operation before the last message.
    sent: u64,
    /// The number of the last operation before the last kill.
    killed: u64,
    /// The open files that were truncated to zero, each with the number of that operation.
    emptied: SmallMap<Inode, u64>,
    purpose: Purpose,
}

impl PendingOperations {
    /// Adds an operation, and forgets those before `oldest`, which are durable.
    pub(crate) fn add(&mut self, operation: &FileOperation, inode: Inode, oldest: u64) {
        self.by_number = self.by_number.split_off(&oldest);
        if operation.action == FileAction::Sync {
            self.synced = operation.number;
            return;
        }

        // Further files, renames and removals are rather the work of a snapshot.
        let moves_name =
            matches!(operation.action, FileAction::Rename(_) | FileAction::Link(_) | FileAction::Remove);
        let is_optional = !moves_name && [Purpose::Commit, Purpose::CommitIn(inode)].contains(&self.purpose);
        self.purpose = if is_optional { Purpose::CommitIn(inode) } else { Purpose::Unknown };

        let pending = Pending {
            operation: operation.clone(),
            inode,
            has_sent: false,
            is_optional,
            is_append: false,
            flush: None,
        };
        self.by_number.insert(operation.number, pending);
    }

    /// Notes that the change with this number has taken place.
    pub(crate) fn note_effect(&mut self, number: u64, inode: Inode, effect: Effect) {
        match effect {
            Effect::Appends => {
                if let Some(pending) = self.by_number.get_mut(&number) {
                    pending.is_append = true;
                }
            }
            Effect::Empties => {
                self.emptied.insert(inode, number);
            }
            Effect::Replaces => {
                self.flush(inode, 0, Flush { safeguard: Safeguard::FlushOnRename, cause: number })
            }
            Effect::Other => {}
        }
    }

    /// Notes that the program closes a file that it may have written.
    pub(crate) fn note_close(&mut self, inode: Inode) {
        if let Some(cause) = self.emptied.remove(&inode) {
            self.flush(inode, cause, Flush { safeguard: Safeguard::FlushOnClose, cause });
        }
    }

    /// Marks the changes to a file from the operation `first` on, if the file has grown since. It then has
    /// delayed allocations, for which ext4 writes back all its pages.
    fn flush(&mut self, inode: Inode, first: u64, flush: Flush) {
        let grows = |pending: &Pending| {
            pending.is_append || matches!(pending.operation.action, FileAction::Resize(1..))
        };
        if !self.by_number.range(first..).any(|(_, pending)| pending.inode == inode && grows(pending)) {
            return;
        }

        for (_, pending) in self.by_number.range_mut(first..) {
            if pending.inode == inode {
                pending.flush.get_or_insert(flush);
            }
        }
    }

    /// Notes that the program prints a Raft event.
    pub(crate) fn note_event(&mut self, is_commit: bool) {
        // One write may store a new entry together with the commit index.
        let is_only_commit = is_commit && self.purpose != Purpose::RaftState;
        self.purpose = if is_only_commit { Purpose::Commit } else { Purpose::RaftState };
    }

    /// Notes that the program sends a message.
    pub(crate) fn note_message(&mut self) {
        let first = self.synced.max(self.sent + 1);
        for (_, pending) in self.by_number.range_mut(first..) {
            pending.has_sent = true;
        }
        self.sent = self.last_number().unwrap_or(self.sent);

        if matches!(self.purpose, Purpose::Commit | Purpose::CommitIn(_)) {
            self.purpose = Purpose::Unknown;
        }
    }

    /// Notes that the program starts after a kill, with operations that are still not durable.
    pub(crate) fn note_kill(&mut self) {
        self.killed = self.last_number().unwrap_or(self.killed);
        self.purpose = Purpose::Unknown;

        // The kill has closed all files.
        for inode in Vec::from_iter(self.emptied.keys().copied()) {
            self.note_close(inode);
        }
    }

    fn last_number(&self) -> Option<u64> {
        self.by_number.last_key_value().map(|(number, _)| *number)
    }

    /// Returns the operations from the first that a crash has lost or torn, each with its file.
    pub(crate) fn after_crash(mut self, fates: &[Fate]) -> Vec<(Inode, UnsyncedOperation)> {
        let safeguards = self.safeguards(fates);
        let unsynced = fates.iter().skip_while(|fate| fate.survival == Survival::Kept).filter_map(|fate| {
            let Pending { operation, inode, has_sent, is_optional, .. } =
                self.by_number.remove(&fate.operation)?;
            let why = if operation.number <= self.killed {
                Unsynced::AfterKill
            } else if fate.had_sync && has_sent {
                Unsynced::LateSync
            } else if fate.had_sync {
                Unsynced::DuringSync
            } else if operation.number > self.sent {
                Unsynced::BeforeSync
            } else {
                Unsynced::NoSync
            };
            let safeguard = safeguards.get(&fate.operation).copied();
            Some((
                inode,
                UnsyncedOperation { operation, survival: fate.survival, why, safeguard, is_optional },
            ))
        });
        unsynced.collect()
    }

    /// Returns the safeguards that would have prevented the losses of a crash, by operation number.
    fn safeguards(&self, fates: &[Fate]) -> SmallMap<u64, Safeguard> {
        let damaged = fates.iter().filter(|fate| fate.survival != Survival::Kept);
        let damaged = sorted_set(damaged.map(|fate| fate.operation));
        // For each file, the highest offset at which a later write has survived.
        let mut survivors: BTreeMap<Inode, u64> = BTreeMap::new();
        let mut found = Vec::new();

        for fate in fates.iter().rev() {
            let Some(pending) = self.by_number.get(&fate.operation) else { continue };
            let survivor = survivors.entry(pending.inode).or_default();
            let is_padded = matches!(fate.survival, Survival::Torn { is_padded: true, .. });
            // A crash that undoes the rename or the truncation leaves the old file, as it can on ext4.
            let flush = pending.flush.filter(|flush| !damaged.contains(&flush.cause));

            let safeguard = match pending.operation.action {
                _ if fate.survival == Survival::Kept => None,
                FileAction::Write { offset, .. } => {
                    let leaves_zeros = is_padded || (pending.is_append && *survivor > offset);
                    flush.map(|it| it.safeguard).or_else(|| leaves_zeros.then_some(Safeguard::DataBeforeSize))
                }
                FileAction::Allocate(_) => None,
                _ if pending.operation.is_on_process_file() => None,
                _ => fate.age.is_some_and(|age| age > COMMIT_AGE).then_some(Safeguard::PeriodicCommit),
            };
            found.extend(safeguard.map(|safeguard| (fate.operation, safeguard)));

            match pending.operation.action {
                _ if fate.survival == Survival::Lost => {}
                FileAction::Write { offset, .. } => *survivor = offset.max(*survivor),
                FileAction::Resize(0) => *survivor = 0,
                _ => {}
            }
        }
        sorted_map(found)
    }
}

/// Returns the operations for the record of a crash. See [`UnsyncedOperation::LISTED_MAX`].
pub(crate) fn listed(all: impl Iterator<Item = UnsyncedOperation>) -> Vec<UnsyncedOperation> {
    let mut listed = Vec::new();
    let mut safeguards = SmallSet::new();
    for one in all {
        let has_new_safeguard = one.safeguard.is_some_and(|safeguard| safeguards.insert(safeguard));
        if listed.len() < UnsyncedOperation::LISTED_MAX || has_new_safeguard {
            listed.push(one);
        }
    }
    listed
}
