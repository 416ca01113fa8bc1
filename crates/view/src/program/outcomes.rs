//! Finds the storage operations that did not take place as their records suggest.
//!
//! An operation is recorded before the disk sees it, so a crash or a disk error can still prevent it.

use super::files::{in_words, to_do};
use seaworthy_record::record::{FileAction, FileOperation, Note, ProgramNote, Record};
use sim_core::small_map::{SmallMap, SmallSet};
use sim_core::{CrashPoint, ProcessId, Stamp, WriteId};

/// What became of an operation, unless it simply took place.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Outcome {
    /// The process went down before it.
    Prevented,
    /// The process went down in the middle of it.
    Interrupted,
    /// The disk returned an error.
    Failed,
    /// It is a sync that still waits for the disk when the records end.
    InProgress,
}

impl Outcome {
    /// Returns what the crash point in the record of an operation means for it.
    const fn at_crash(operation: &FileOperation) -> Option<Self> {
        match (operation.crash, &operation.action) {
            (Some(CrashPoint::Before), _) => Some(Self::Prevented),
            // The other changes are atomic, so the process sees all of them.
            (Some(CrashPoint::Torn), FileAction::Write { .. } | FileAction::Sync) => Some(Self::Interrupted),
            _ => None,
        }
    }

    fn in_words(self, operation: &FileOperation) -> String {
        let action = to_do(operation);
        match self {
            Self::Prevented => format!("was about to {action}, but went down first"),
            Self::Interrupted => format!("begins to {action}, but does not finish"),
            Self::Failed => format!("tries to {action}, but fails"),
            Self::InProgress => format!("begins to {action}"),
        }
    }
}

/// The outcomes of the storage operations of a run.
#[derive(Default)]
pub(crate) struct Outcomes {
    /// By the number of an operation's record.
    by_record: SmallMap<u64, Outcome>,
    /// The operations that a crash has prevented or interrupted, by the number of that crash's record.
    at_crash: SmallMap<u64, FileOperation>,
    /// The records in which a Raft node hands over a write, if it goes down before it syncs that write.
    unissued: SmallSet<u64>,
}

/// What a process has begun to store.
#[derive(Default)]
struct Begun<'a> {
    /// Its last file operation, with the number of the record.
    last: Option<(u64, &'a FileOperation)>,
    /// The records of its syncs in progress.
    syncs: SmallMap<WriteId, u64>,
    /// The records of the writes of a Raft node that have no sync yet.
    writes: Vec<(WriteId, u64)>,
}

impl Outcomes {
    pub(crate) fn among(lines: &[(Stamp, Record)]) -> Self {
        let mut outcomes = Self::default();
        let mut begun: SmallMap<ProcessId, Begun<'_>> = SmallMap::new();
        for (stamp, record) in lines {
            if let Some(process) = record.process() {
                outcomes.learn(*stamp, record, begun.get_or_default(process));
            }
        }

        for record in begun.values().flat_map(|it| it.syncs.values()) {
            outcomes.by_record.insert(*record, Outcome::InProgress);
        }
        outcomes
    }

    fn learn<'a>(&mut self, stamp: Stamp, record: &'a Record, begun: &mut Begun<'a>) {
        if let Some((_, ProgramNote::File(operation))) = ProgramNote::of(record) {
            self.by_record.extend(Outcome::at_crash(operation).map(|outcome| (stamp.number, outcome)));
            begun.last = Some((stamp.number, operation));
        }

        match record {
            Record::Noted {
                note:
                    Note::Persist { write, .. }
                    | Note::PersistSnapshot { write, .. }
                    | Note::PersistCompacted { write, .. },
                ..
            } => begun.writes.push((*write, stamp.number)),
            Record::OperationFailed { operation, .. } => {
                let failed = begun.last.take_if(|(_, last)| last.number == *operation);
                self.by_record.extend(failed.map(|(record, _)| (record, Outcome::Failed)));
            }

            Record::WriteIssued { write, .. } => {
                begun.writes.retain(|(earlier, _)| earlier > write);
                let sync = begun.last.take_if(|(_, last)| last.action == FileAction::Sync);
                begun.syncs.extend(sync.map(|(record, _)| (*write, record)));
            }
            Record::WriteDurable { write, .. } => {
                begun.syncs.remove(write);
            }
            Record::WriteFailed { write, .. } => {
                self.by_record.extend(begun.syncs.remove(write).map(|record| (record, Outcome::Failed)));
            }

            Record::Crashed { writes_lost, operation, .. } => {
                let Begun { last, syncs, writes } = core::mem::take(begun);
                // A kill lets the syncs in progress complete.
                if *writes_lost > 0 {
                    self.by_record.extend(syncs.into_values().map(|record| (record, Outcome::Interrupted)));
                }
                if operation.is_some() {
                    self.unissued.extend(writes.into_iter().map(|(_, record)| record));
                }
                let hit = last.filter(|(_, last)| Some(last.number) == *operation);
                self.at_crash.extend(hit.map(|(_, last)| (stamp.number, last.clone())));
            }
            Record::Panicked { .. } => *begun = Begun::default(),
            _ => {}
        }
    }

    /// Returns the operation of a record as what its node does, or fails to do.
    pub(crate) fn in_words(&self, stamp: Stamp, operation: &FileOperation) -> String {
        self.by_record.get(&stamp.number).map_or_else(|| in_words(operation), |it| it.in_words(operation))
    }

    /// Returns whether the write in a record of a Raft node never got its sync.
    pub(crate) fn is_unissued(&self, stamp: Stamp) -> bool {
        self.unissued.contains(&stamp.number)
    }

    /// Returns whether the crash in a record comes before the operation that it names.
    pub(crate) fn prevents_operation(&self, crash: Stamp) -> bool {
        self.at_crash.get(&crash.number).and_then(Outcome::at_crash) == Some(Outcome::Prevented)
    }

    /// Describes the operation that the crash in a record has prevented or interrupted, if any.
    pub(crate) fn stopped_by(&self, crash: Stamp) -> Option<String> {
        let operation = self.at_crash.get(&crash.number)?;
        let verb = match Outcome::at_crash(operation)? {
            Outcome::Prevented => "was about to",
            _ => "had only begun to",
        };
        Some(format!("it {verb} {}", to_do(operation)))
    }
}
