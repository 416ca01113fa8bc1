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

use seaworthy_program::{FileAction, FileOperation, Unsynced, UnsyncedOperation};
use sim_core::disk::tree::{Fate, Inode, Survival};
use std::collections::BTreeMap;

#[derive(Clone, Debug)]
struct Pending {
    operation: FileOperation,
    inode: Inode,
    /// Whether the program sent a message before its next sync of any file.
    has_sent: bool,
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
}

impl PendingOperations {
    /// Adds an operation, and forgets those before `oldest`, which are durable.
    pub(crate) fn add(&mut self, operation: &FileOperation, inode: Inode, oldest: u64) {
        self.by_number = self.by_number.split_off(&oldest);
        if operation.action == FileAction::Sync {
            self.synced = operation.number;
        } else {
            let pending = Pending { operation: operation.clone(), inode, has_sent: false };
            self.by_number.insert(operation.number, pending);
        }
    }

    /// Notes that the program sends a message.
    pub(crate) fn note_message(&mut self) {
        let first = self.synced.max(self.sent + 1);
        for (_, pending) in self.by_number.range_mut(first..) {
            pending.has_sent = true;
        }
        self.sent = self.last_number().unwrap_or(self.sent);
    }

    /// Notes that the program starts after a kill, with operations that are still not durable.
    pub(crate) fn note_kill(&mut self) {
        self.killed = self.last_number().unwrap_or(self.killed);
    }

    fn last_number(&self) -> Option<u64> {
        self.by_number.last_key_value().map(|(number, _)| *number)
    }

    /// Returns the operations from the first that a crash has lost or torn, each with its file.
    pub(crate) fn after_crash(mut self, fates: &[Fate]) -> Vec<(Inode, UnsyncedOperation)> {
        let unsynced = fates.iter().skip_while(|fate| fate.survival == Survival::Kept).filter_map(|fate| {
            let Pending { operation, inode, has_sent } = self.by_number.remove(&fate.operation)?;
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
            Some((inode, UnsyncedOperation { operation, survival: fate.survival, why }))
        });
        unsynced.collect()
    }
}
