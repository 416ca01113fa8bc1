//! Collects the crashes that have lost file operations, and what their nodes did with those files later.

use crate::program::observed_in;
use seaworthy_record::record::{
    FileAction, FileOperation, Lookup, Observation, ProgramNote, Record, UnsyncedOperation, WantedFile,
};
use sim_core::disk::tree::Survival;
use sim_core::{ProcessId, Stamp};

/// What the records say about a crash that has lost or torn file operations.
pub(super) struct RecordedCrash<'a> {
    pub(super) node: ProcessId,
    /// The record of the restart, which shows the loss.
    pub(super) restart: Stamp,
    pub(super) unsynced: &'a [UnsyncedOperation],
    /// The files that its node has wanted since, in order.
    pub(super) wanted: Vec<(Stamp, &'a WantedFile)>,
    /// The lost removals and renames, until its node changes their paths again.
    leftovers: Vec<&'a UnsyncedOperation>,
    /// Those whose paths the node has cleared again.
    cleared: Vec<&'a UnsyncedOperation>,
    /// The lost removals whose files the node has gone on to write.
    pub(super) reused: Vec<(Stamp, &'a UnsyncedOperation)>,
}

impl<'a> RecordedCrash<'a> {
    pub(super) fn all(lines: &'a [(Stamp, Record)]) -> Vec<Self> {
        let mut crashes: Vec<Self> = Vec::new();
        for (stamp, record) in lines {
            let Some((node, note)) = ProgramNote::of(record) else { continue };
            if let ProgramNote::Unsynced(unsynced) = note {
                crashes.push(Self::new(node, *stamp, unsynced));
            }
            if let ProgramNote::File(operation) = note
                && let Some(crash) = crashes.iter_mut().rfind(|it| it.node == node)
            {
                crash.note_change(*stamp, operation);
            }

            for observation in observed_in(record) {
                if let Observation::Wants(file) = observation
                    && let Some(crash) =
                        crashes.iter_mut().rfind(|it| it.node == node && it.may_have_lost(file))
                {
                    crash.wanted.push((*stamp, file));
                }
            }
        }
        crashes
    }

    fn new(node: ProcessId, restart: Stamp, unsynced: &'a [UnsyncedOperation]) -> Self {
        let is_leftover =
            |one: &&UnsyncedOperation| one.survival == Survival::Lost && one.operation.takes_name_away();
        Self {
            node,
            restart,
            unsynced,
            wanted: Vec::new(),
            leftovers: unsynced.iter().filter(is_leftover).collect(),
            cleared: Vec::new(),
            reused: Vec::new(),
        }
    }

    fn note_change(&mut self, stamp: Stamp, FileOperation { action, path, .. }: &FileOperation) {
        let Some(index) = self.leftovers.iter().position(|one| one.operation.path == *path) else { return };
        let loss = self.leftovers.remove(index);
        match action {
            // These changes keep some of the old contents.
            FileAction::Write { offset: 1.., .. } | FileAction::Resize(1..) => {
                if self.removes_older_file(loss) {
                    self.reused.push((stamp, loss));
                }
            }
            FileAction::Sync | FileAction::Allocate(_) | FileAction::Link(_) => {}
            _ => self.cleared.push(loss),
        }
    }

    /// The record of a crash has only its first operations, so it may lack the one that has damaged a file.
    fn may_have_lost(&self, file: &WantedFile) -> bool {
        self.unsynced.first().is_some_and(|first| first.operation.number <= file.loss.operation.number)
    }

    /// Returns whether the node has removed or replaced the path that a loss has brought back.
    pub(super) fn has_cleared(&self, loss: &UnsyncedOperation) -> bool {
        self.cleared.iter().any(|one| one.operation.number == loss.operation.number)
    }

    /// Returns whether the node has only noticed a leftover, and has then cleared it.
    pub(super) fn is_cleared_leftover(&self, file: &WantedFile) -> bool {
        file.lookup == Lookup::Leftover && self.has_cleared(&file.loss)
    }

    /// Returns the unsynced operations on a path.
    pub(super) fn on(&self, path: &'a str) -> impl Iterator<Item = &'a UnsyncedOperation> + Clone + use<'a> {
        self.unsynced.iter().filter(move |one| one.operation.path == path)
    }

    /// Returns whether an operation does more than make a directory, to a file that was not removed again and
    /// is more than reserved space.
    pub(super) fn is_lasting(&self, one: &'a UnsyncedOperation) -> bool {
        let actions = self.on(&one.operation.path).map(|other| &other.operation.action);
        let has = |is_meant: fn(&FileAction) -> bool| actions.clone().any(is_meant);

        let is_reserve = has(|it| matches!(it, FileAction::Allocate(_)))
            && !has(|it| !matches!(it, FileAction::Create | FileAction::Allocate(_)));
        one.operation.action != FileAction::MakeDirectory
            && !has(|it| *it == FileAction::Remove)
            && !is_reserve
    }

    /// Returns whether an operation removes a file that no unsynced operation has created.
    pub(super) fn removes_older_file(&self, one: &'a UnsyncedOperation) -> bool {
        let creates = |other: &UnsyncedOperation| {
            matches!(other.operation.action, FileAction::Create | FileAction::MakeDirectory)
        };
        one.operation.action == FileAction::Remove && !self.on(&one.operation.path).any(creates)
    }
}
