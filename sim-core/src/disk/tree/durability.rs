//! What a crash keeps of the changes in a tree that are not durable.
//!
//! It follows POSIX, with three promises that every common file system makes:
//!
//! - A rename is atomic, also between directories, and the changes of one name reach the disk in order.
//! - A write within a file tears only between two sectors, and a sector has all writes to it up to some time.
//! - The truncations of a file reach the disk in order, and before any later write to the part that they cut
//!   off or add.
//!
//! With an ordered journal, the promises of `journal.rs` hold too, and an append tears like any other write.

use super::contents::{PAGE, position, split, within};
use super::errors::SyncErrors;
use super::journal::Commit;
use super::{Change, Inode, PendingChange, Tree};
use crate::Span;
use crate::disk::crash::{Crash, Losses, SurvivingPart};
use crate::disk::{CrashMode, Durability, FsyncMode, Journal, Operation, SyncOutcome, WriteKind};
use core::ops::Range;
use std::collections::{BTreeMap, BTreeSet};

/// The bytes that a disk overwrites at once.
const SECTOR: u64 = 512;

/// What a crash left of a change.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
pub enum Survival {
    /// Nothing.
    Lost,
    /// All of it.
    Kept,
    /// The first bytes of a write.
    Torn {
        /// How many.
        bytes: u64,
        /// Whether the file has grown by the whole write, with zeros for the rest.
        is_padded: bool,
    },
    /// The bytes of a write that share their sectors with later writes, which have survived.
    Sectors {
        /// How many.
        bytes: u64,
    },
}

/// A change that was not durable at a crash.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Fate {
    /// The number of its storage operation.
    pub operation: u64,
    /// What is left of it.
    pub survival: Survival,
    /// Whether the process had asked for a sync that covers it.
    pub had_sync: bool,
    /// How long before the crash it was made. Only a tree that writes old changes back knows that.
    pub age: Option<Span>,
}

impl Tree {
    /// Ends the system call in which the process is killed. `last` is the number of its last operation.
    pub(in crate::disk) fn kill(&mut self, kill: &Crash<'_>, last: u64, fsync: FsyncMode) {
        if let Some(PendingChange { number, change: Change::Write { offset, bytes }, .. }) =
            self.pending.last_mut()
            && kill.torn == Some(*number)
        {
            let end = *offset + kill.part_of(*number, bytes.len()) as u64;
            bytes.truncate(position((end - end % PAGE).saturating_sub(*offset)));
            if bytes.is_empty() {
                self.pending.pop();
            }
        }

        // A synchronous write gets its sync, if the kill has come between the two.
        if let Some((number, coverage)) = self.bound_sync.take()
            && (last < number || self.syncs.contains_key(&number))
            && self.pending.last().is_some_and(|write| write.number + 1 == number)
        {
            self.syncs.insert(number, coverage);
            self.end_sync(
                number,
                if fsync == FsyncMode::Honest { SyncOutcome::Honest } else { SyncOutcome::Lie },
            );
        }
        self.cache.note_kill();
        self.syncs.clear();
        self.last_crash.clear();
    }

    /// Stores what a crash leaves of a write whose first `bytes` survive.
    fn tear(&mut self, write: &PendingChange, bytes: usize, pads: bool, journal: Journal) -> Survival {
        let Change::Write { offset, bytes: all } = &write.change else { unreachable!("only writes tear") };
        let file = self.durable.file(write.inode);
        let size = file.size();
        let whole = offset + all.len() as u64;
        let mut end = offset + bytes as u64;
        if end < size || journal == Journal::Ordered {
            end = (end - end % SECTOR).max(*offset);
        }
        let bytes = end - offset;
        file.write(*offset, &all[..usize::try_from(bytes).expect("it is less than a length")]);
        let is_padded = pads && size <= end;
        if is_padded {
            file.resize(whole);
        }
        if bytes == 0 && !is_padded { Survival::Lost } else { Survival::Torn { bytes, is_padded } }
    }

    /// Returns for each pending write its parts in the sectors that later survivors take to the disk.
    /// Unless writes may tear, one such part takes all others with it.
    fn carried_parts(&self, drawn: &[SurvivingPart], may_tear: bool) -> Vec<Vec<Range<u64>>> {
        let mut stored: BTreeSet<(Inode, u64)> = BTreeSet::new();
        let mut carried = vec![Vec::new(); drawn.len()];

        for (index, one) in self.pending.iter().enumerate().rev() {
            match &one.change {
                Change::Resize(size) => stored.retain(|(inode, sector)| *inode != one.inode || sector < size),
                Change::Write { offset, bytes } if one.landed.is_none() => {
                    let sectors = |count: usize| split(*offset, count as u64, SECTOR);
                    let shared =
                        sectors(bytes.len()).filter(|(sector, _)| stored.contains(&(one.inode, *sector)));
                    carried[index].extend(shared.map(|(_, part)| part));
                    let is_whole = !may_tear && !carried[index].is_empty();
                    if is_whole {
                        carried[index] = sectors(bytes.len()).map(|(_, part)| part).collect();
                    }

                    let surviving = match drawn[index] {
                        _ if is_whole => bytes.len(),
                        SurvivingPart::Nothing => 0,
                        SurvivingPart::All => bytes.len(),
                        SurvivingPart::Prefix(count) => count,
                    };
                    stored.extend(sectors(surviving).map(|(sector, _)| (one.inode, sector)));
                }
                _ => {}
            }
        }
        carried
    }

    /// Returns for each pending write of which a part survives the offset up to which it may reach.
    fn surviving_ends(&self, drawn: &[SurvivingPart], carried: &[Vec<Range<u64>>]) -> Vec<Option<u64>> {
        let end = |(index, one): (usize, &PendingChange)| match drawn[index] {
            SurvivingPart::Nothing => carried[index].last().map(|part| part.end),
            SurvivingPart::All | SurvivingPart::Prefix(_) => one.change.written().map(|range| range.end),
        };
        self.pending.iter().enumerate().map(end).collect()
    }

    /// Adds to the `kept` changes the earlier size changes that they, or the writes with `ends`, rest on.
    fn keep_sizes(&self, kept: &mut [bool], ends: &[Option<u64>]) {
        // For each file, how far its later survivors reach.
        let mut reach: BTreeMap<Inode, u64> = BTreeMap::new();

        for (index, one) in self.pending.iter().enumerate().rev() {
            let reach = reach.entry(one.inode).or_default();
            let untouched = match one.change {
                // The rest of the last sector is zeroed in memory, and reaches the disk with any write to it.
                Change::Resize(size) if size < one.size_before => size - size % SECTOR,
                Change::Resize(_) | Change::Allocate { keeps_size: false, .. } => one.size_before,
                _ => {
                    *reach = ends[index].unwrap_or(0).max(*reach);
                    continue;
                }
            };

            kept[index] |= *reach > untouched;
            if kept[index] {
                *reach = u64::MAX;
            }
        }
    }

    /// Stores these parts of a change that is otherwise lost.
    fn store_parts(&mut self, one: &PendingChange, parts: &[Range<u64>]) -> Survival {
        let Change::Write { offset, bytes: all } = &one.change else { return Survival::Lost };
        for part in parts {
            self.durable.file(one.inode).write(part.start, &all[within(part, *offset)]);
        }

        match parts.iter().map(|part| part.end - part.start).sum() {
            0 => Survival::Lost,
            bytes if position(bytes) == all.len() => Survival::Kept,
            bytes => Survival::Sectors { bytes },
        }
    }

    /// Decides what a crash keeps of the pending changes, as it does for appends and replacements.
    pub(in crate::disk) fn crash(&mut self, crash: &Crash<'_>, mode: CrashMode) -> Losses {
        let operation = |one: &PendingChange| Operation {
            number: one.number,
            file: self.file,
            kind: if one.change.bytes().is_empty() { WriteKind::Replace } else { WriteKind::Append },
            durability: Durability::Volatile,
            offset: 0,
            length: one.change.bytes().len(),
            extra: None,
        };
        let drawn = crash.survivors(mode, &self.pending.iter().map(operation).collect());
        let carried = self.carried_parts(&drawn, mode.torn);
        let ends = self.surviving_ends(&drawn, &carried);

        let is_ordered = mode.journal == Journal::Ordered;
        let mut kept: Vec<bool> = drawn.iter().map(|survives| *survives == SurvivingPart::All).collect();
        self.keep_sizes(&mut kept, &ends);
        if is_ordered {
            self.keep_journal(&mut kept, &ends);
        }
        let kept = self.with_earlier(kept);

        let syncs = core::mem::take(&mut self.syncs);
        let covered: Vec<Vec<bool>> =
            syncs.iter().map(|(number, coverage)| self.covered(*number, *coverage)).collect();

        let mut losses = Losses::default();
        self.last_crash.clear();
        for (index, one) in core::mem::take(&mut self.pending).iter().enumerate() {
            let survival = match drawn[index] {
                _ if kept[index] => {
                    self.store(one);
                    Survival::Kept
                }
                SurvivingPart::Prefix(bytes) => self.tear(one, bytes, crash.pads(one.number), mode.journal),
                SurvivingPart::All | SurvivingPart::Nothing => self.store_parts(one, &carried[index]),
            };

            let is_claimed = one.is_claimed || (is_ordered && one.commit == Commit::Claimed);
            let count = if is_claimed { &mut losses.synced } else { &mut losses.unsynced };
            *count += u32::from(survival != Survival::Kept);
            let had_sync = is_claimed || covered.iter().any(|covered| covered[index]);
            let age = self.next_due.zip(one.due).map(|(of_crash, own)| of_crash.since(own));
            self.last_crash.push(Fate { operation: one.number, survival, had_sync, age });
        }

        for (directory, _) in self.attributes.iter().filter(|(_, attributes)| attributes.is_in_memory) {
            self.durable.directory(*directory).clear();
        }

        self.errors = SyncErrors::default();
        losses.synced += u32::from(self.cache.crash(&self.durable));
        self.is_damaged |= losses.synced > 0;
        losses
    }
}
