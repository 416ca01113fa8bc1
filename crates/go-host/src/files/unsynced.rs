//! Remembers the file operations of a node that are not durable, to say after a crash what became of each.

use seaworthy_checker::record::{FileAction, FileOperation, Unsynced, UnsyncedOperation};
use sim_core::disk::tree::{Fate, Survival};
use std::collections::BTreeMap;

/// The most operations in the record of a crash.
const REPORTED_MAX: usize = 32;

#[derive(Clone, Debug, Default)]
pub(crate) struct Operations {
    /// The operations by number, each with whether the node sent a message before its next sync of any file.
    pending: BTreeMap<u64, (FileOperation, bool)>,
    /// The number of the last sync.
    synced: u64,
    /// The number of the last operation before the last message.
    sent: u64,
    /// The number of the last operation before the last kill.
    killed: u64,
}

impl Operations {
    /// Adds an operation, and forgets those before `oldest`, which are durable.
    pub(super) fn add(&mut self, operation: &FileOperation, oldest: u64) {
        self.pending = self.pending.split_off(&oldest);
        if operation.action == FileAction::Sync {
            self.synced = operation.number;
        } else {
            self.pending.insert(operation.number, (operation.clone(), false));
        }
    }

    /// Notes that the node sends a message.
    pub(crate) fn note_message(&mut self) {
        let first = self.synced.max(self.sent + 1);
        for (_, (_, has_sent)) in self.pending.range_mut(first..) {
            *has_sent = true;
        }
        self.sent = self.pending.last_key_value().map_or(self.sent, |(last, _)| *last);
    }

    /// Notes that the node starts after a kill, with operations that are still not durable.
    pub(super) fn note_kill(&mut self) {
        self.killed = self.pending.last_key_value().map_or(self.killed, |(last, _)| *last);
    }

    /// Returns the operations from the first that a crash has lost or torn.
    pub(super) fn after_crash(mut self, fates: &[Fate]) -> Vec<UnsyncedOperation> {
        let unsynced = fates.iter().skip_while(|fate| fate.survival == Survival::Kept).filter_map(|fate| {
            let (operation, has_sent) = self.pending.remove(&fate.operation)?;
            let why = match fate.had_sync {
                _ if operation.number <= self.killed => Unsynced::AfterKill,
                true if !has_sent => Unsynced::DuringSync,
                false if operation.number > self.sent => Unsynced::BeforeSync,
                _ => Unsynced::NoSync,
            };
            Some(UnsyncedOperation { operation, survival: fate.survival, why })
        });
        unsynced.take(REPORTED_MAX).collect()
    }
}
