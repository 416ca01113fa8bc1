//! What a sync makes durable in a tree, and what a crash keeps of the rest.
//!
//! It follows POSIX, with three promises that every common file system makes:
//!
//! - A rename is atomic, also between directories, and the changes of one name reach the disk in order.
//! - A write within a file tears only between two sectors, and a sector has all writes to it up to some time.
//! - The sync of a file or a directory also stores its new names, unless the sync [is
//!   strict](Scope::is_strict).

use super::contents::{position, split, within};
use super::{Change, Entry, Inode, PendingChange, Tree};
use crate::VirtualTime;
use crate::disk::crash::{Crash, Losses, SurvivingPart};
use crate::disk::{CrashMode, Durability, FsyncMode, Operation, SyncOutcome, Unsynced, WriteKind};
use core::ops::Range;
use std::collections::BTreeSet;

/// The bytes that a disk overwrites at once.
const SECTOR: u64 = 512;

/// The bytes that the operating system copies at once.
const PAGE: u64 = 4_096;

/// What a sync is for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Scope {
    /// The file whose bytes, or the directory whose entries, become durable.
    pub inode: Inode,
    /// Whether a new name of the file needs a sync of its directory too.
    pub is_strict: bool,
}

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
}

impl Tree {
    /// Returns for each pending change whether it is `chosen`, or a chosen one needs it.
    fn with_earlier(&self, mut chosen: Vec<bool>) -> Vec<bool> {
        let mut names: BTreeSet<&Entry> = BTreeSet::new();
        // A directory is emptied before its removal, and has its name before a file moves into it.
        let mut removed = BTreeSet::new();
        let mut homes = BTreeSet::new();

        for (one, is_chosen) in self.pending.iter().zip(&mut chosen).rev() {
            let [from, to] = one.change.entries();
            let is_home = to.is_some() && homes.contains(&one.inode);
            let is_needed = |entry: &Entry| names.contains(entry) || removed.contains(&entry.directory);
            *is_chosen |= is_home || from.into_iter().chain(to).any(is_needed);
            if !*is_chosen {
                continue;
            }

            names.extend(from.into_iter().chain(to));
            match (from, to) {
                (Some(_), None) => _ = removed.insert(one.inode),
                (_, Some(to)) if is_home || from.is_some_and(|from| from.directory != to.directory) => {
                    homes.insert(to.directory);
                }
                _ => {}
            }
        }
        chosen
    }

    /// Returns for each pending change whether the sync of the operation `number` covers it.
    fn covered(&self, number: u64, Scope { inode, is_strict }: Scope) -> Vec<bool> {
        // The inode, and the new directories that lead to it.
        let mut new = BTreeSet::from_iter((!is_strict).then_some(inode));
        let mut covers = |one: &PendingChange| match &one.change {
            _ if inode == Inode::ALL => true,
            Change::Write { .. } | Change::Resize(_) | Change::Allocate { .. } => one.inode == inode,
            Change::Move { to: Some(entry), .. } if one.inode == inode && !is_strict => {
                new.insert(entry.directory);
                true
            }
            Change::Create { entry, .. } if new.contains(&one.inode) => {
                new.insert(entry.directory);
                true
            }
            change => change.entries().into_iter().flatten().any(|entry| entry.directory == inode),
        };

        let mut covered: Vec<bool> =
            self.pending.iter().rev().map(|one| one.number < number && covers(one)).collect();
        covered.reverse();
        self.with_earlier(covered)
    }

    /// Makes a change durable.
    pub(super) fn store(&mut self, PendingChange { inode, change, landed, .. }: &PendingChange) {
        self.cache.follow(*inode, change);
        let (Change::Write { offset, bytes }, Some(landed)) = (change, *landed) else {
            return self.durable.apply(*inode, change);
        };
        let file = self.durable.file(*inode);
        file.resize(file.size().max(offset + bytes.len() as u64));
        let fitting = usize::try_from(file.size().saturating_sub(landed)).unwrap_or(usize::MAX);
        file.write(landed, &bytes[..bytes.len().min(fitting)]);
        self.misdirected += 1;
        self.is_damaged = true;
    }

    pub(crate) fn write_back(&mut self) {
        for one in core::mem::take(&mut self.pending) {
            self.store(&one);
        }
    }

    /// Sets the time, and makes the changes durable that are old enough.
    pub(crate) fn advance(&mut self, now: VirtualTime) {
        self.next_due = self.age_max.map(|age| now.after(age));
        while self.pending.first().and_then(|oldest| oldest.due).is_some_and(|due| due <= now) {
            let oldest = self.pending.remove(0);
            self.store(&oldest);
        }
    }

    /// Ends the sync of the operation `number`. Returns false if that is no sync of this tree.
    pub(in crate::disk) fn end_sync(&mut self, number: u64, outcome: SyncOutcome) -> bool {
        let Some(scope) = self.syncs.remove(&number) else { return false };
        let covered = self.covered(number, scope);
        for (mut one, is_covered) in core::mem::take(&mut self.pending).into_iter().zip(covered) {
            let is_data = one.change.entries() == [None, None];
            match outcome {
                SyncOutcome::Honest if is_covered => self.store(&one),
                SyncOutcome::Failure(fate @ (Unsynced::Gone | Unsynced::Cached))
                    if is_covered && is_data && !one.is_claimed =>
                {
                    self.cache.keep(one.inode, &one.change, fate, &self.durable);
                }
                _ => {
                    one.is_claimed |= is_covered && outcome == SyncOutcome::Lie;
                    self.pending.push(one);
                }
            }
        }

        if !matches!(outcome, SyncOutcome::Failure(_)) {
            self.cache.note_sync(scope.inode, &self.durable);
        }
        true
    }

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
        if let Some((number, scope)) = self.bound_sync.take()
            && (last < number || self.syncs.contains_key(&number))
            && self.pending.last().is_some_and(|write| write.number + 1 == number)
        {
            self.syncs.insert(number, scope);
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
    fn tear(&mut self, write: &PendingChange, bytes: usize, pads: bool) -> Survival {
        let Change::Write { offset, bytes: all } = &write.change else { unreachable!("only writes tear") };
        let file = self.durable.file(write.inode);
        let size = file.size();
        let whole = offset + all.len() as u64;
        let mut end = offset + bytes as u64;
        if end < size {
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
        let kept = self.with_earlier(drawn.iter().map(|survives| *survives == SurvivingPart::All).collect());
        let carried = self.carried_parts(&drawn, mode.torn);

        let syncs = core::mem::take(&mut self.syncs);
        let covered: Vec<Vec<bool>> =
            syncs.iter().map(|(number, scope)| self.covered(*number, *scope)).collect();

        let mut losses = Losses::default();
        self.last_crash.clear();
        for (index, one) in core::mem::take(&mut self.pending).iter().enumerate() {
            let survival = match drawn[index] {
                _ if kept[index] => {
                    self.store(one);
                    Survival::Kept
                }
                SurvivingPart::Prefix(bytes) => self.tear(one, bytes, crash.pads(one.number)),
                SurvivingPart::All | SurvivingPart::Nothing => self.store_parts(one, &carried[index]),
            };

            let count = if one.is_claimed { &mut losses.synced } else { &mut losses.unsynced };
            *count += u32::from(survival != Survival::Kept);
            let had_sync = one.is_claimed || covered.iter().any(|covered| covered[index]);
            self.last_crash.push(Fate { operation: one.number, survival, had_sync });
        }

        losses.synced += u32::from(self.cache.crash(&self.durable));
        self.is_damaged |= losses.synced > 0;
        losses
    }
}
