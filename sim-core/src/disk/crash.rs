//! What a crash leaves on a disk.
//!
//! All operations that are not durable are undone, newest first. The survivors are redone, oldest first. Then
//! damage such as flipped bits becomes visible.

use super::{CrashKeeps, Damage, DamageKind, Disk, DiskFaults, Durability, Operation, WriteKind};
use crate::bits::{multiply_high, upper};
use crate::chance::Chance;
use crate::{CrashMode, FileId, FsyncMode, ProcessId, VirtualTime};
use std::collections::VecDeque;

/// The number of things that a crash lost.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub(crate) struct Losses {
    /// Syncs in progress.
    pub(crate) writes: u32,
    /// Operations that the disk had reported as durable.
    pub(crate) synced: u32,
    /// Operations that it had not, lost in whole or in part.
    pub(crate) unsynced: u32,
}

/// The crash of a process.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Crash<'a> {
    pub(crate) chance: &'a Chance,
    pub(crate) process: ProcessId,
    pub(crate) life: u32,
    /// The operation that the crash interrupts, for a crash in the middle of one.
    pub(crate) torn: Option<u64>,
    /// Which operations survive, if that is not drawn: the oldest in the lowest bit.
    pub(crate) kept: Option<u64>,
}

/// How much of an operation survives.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum SurvivingPart {
    Nothing,
    All,
    /// The first bytes.
    Prefix(usize),
}

const HALF: u64 = 1 << 63;

impl Crash<'_> {
    /// Decides at random how much of each operation survives.
    pub(super) fn survivors(&self, mode: CrashMode, operations: &VecDeque<Operation>) -> Vec<SurvivingPart> {
        let at_stake = |operation: &Operation| match operation.durability {
            Durability::Volatile | Durability::Claimed => true,
            Durability::Gone | Durability::Durable => false,
        };
        let mut survivors: Vec<SurvivingPart> = operations
            .iter()
            .map(|operation| match operation.durability {
                Durability::Volatile | Durability::Claimed | Durability::Gone => SurvivingPart::Nothing,
                Durability::Durable => SurvivingPart::All,
            })
            .collect();
        let stakes: Vec<usize> = (0..operations.len()).filter(|k| at_stake(&operations[*k])).collect();

        if let Some(kept) = self.kept {
            for (k, _) in stakes.iter().zip(0..u64::BITS).filter(|(_, bit)| kept >> bit & 1 == 1) {
                survivors[*k] = SurvivingPart::All;
            }
            return survivors;
        }

        if let Some(torn) = stakes.iter().rposition(|k| Some(operations[*k].number) == self.torn) {
            for k in &stakes[..torn] {
                survivors[*k] = SurvivingPart::All;
            }
            let operation = &operations[stakes[torn]];
            if operation.kind == WriteKind::Append {
                survivors[stakes[torn]] = self.prefix(operation);
            }
            return survivors;
        }

        let mode = match self.torn {
            // The crash interrupts a sync.
            Some(_) => CrashMode { kept: CrashKeeps::Prefix, torn: true, ..mode },
            None => mode,
        };
        match mode.kept {
            CrashKeeps::Nothing => return survivors,
            CrashKeeps::Prefix => {
                let draw = self.chance.crash(self.process, self.life, 0).0;
                let count = multiply_high(draw, stakes.len() as u64 + 1);
                for (k, _) in stakes.iter().zip(0..count) {
                    survivors[*k] = SurvivingPart::All;
                }
            }
            CrashKeeps::Any => {
                for k in &stakes {
                    if self.chance.crash(self.process, self.life, operations[*k].number).0 & HALF != 0 {
                        survivors[*k] = SurvivingPart::All;
                    }
                }
            }
        }

        let last = stakes.iter().rfind(|k| survivors[**k] == SurvivingPart::All);
        if let Some(last) = last.filter(|k| mode.torn && operations[**k].kind == WriteKind::Append) {
            let operation = &operations[*last];
            if self.chance.crash(self.process, self.life, operation.number).1 & HALF != 0 {
                survivors[*last] = self.prefix(operation);
            }
        }
        survivors
    }

    /// Returns whether a file has the size that a torn write would have given it.
    pub(super) fn pads(&self, operation: u64) -> bool {
        self.chance.crash(self.process, self.life, operation).0 & 1 != 0
    }

    /// Returns a random proper prefix of an append. An empty append survives as a whole.
    fn prefix(&self, operation: &Operation) -> SurvivingPart {
        if operation.length == 0 {
            return SurvivingPart::All;
        }
        SurvivingPart::Prefix(self.part_of(operation.number, operation.length))
    }

    /// Returns how many of its bytes an operation has written when it is interrupted.
    pub(super) fn part_of(&self, operation: u64, length: usize) -> usize {
        let draw = self.chance.crash(self.process, self.life, operation).1 << 1;
        usize::try_from(multiply_high(draw, length as u64)).expect("it is less than a length")
    }
}

impl Disk {
    /// Applies a crash to the disk. Syncs in progress and the crash point are removed. Other faults stay.
    pub(crate) fn crash(&mut self, crash: &Crash<'_>) -> Losses {
        let writes = u32::try_from(self.syncs.len()).unwrap_or(u32::MAX);
        self.forget_process();
        self.is_owner_killed = false;

        let losses = if self.volatile.is_empty() {
            Losses::default()
        } else {
            self.undo_and_redo(crash.survivors(self.mode, &self.volatile))
        };
        let more = self.tree.as_mut().map(|tree| tree.crash(crash, self.mode)).unwrap_or_default();
        self.apply_damage();
        Losses { writes, synced: losses.synced + more.synced, unsynced: losses.unsynced + more.unsynced }
    }

    /// Applies a [kill](crate::Fault::Kill) to the disk.
    pub(crate) fn kill(&mut self, kill: &Crash<'_>) -> Losses {
        if let Some(tree) = &mut self.tree {
            // Linux does not interrupt a sync.
            for sync in &self.syncs {
                tree.end_sync(sync.number, sync.outcome);
            }
            tree.kill(kill, self.operations, self.fsync);
        }
        self.forget_process();
        self.is_owner_killed = true;

        let survivors = self.volatile.iter().map(|operation| match operation.kind {
            _ if operation.durability == Durability::Gone => SurvivingPart::Nothing,
            _ if kill.torn != Some(operation.number) => SurvivingPart::All,
            WriteKind::Append => kill.prefix(operation),
            WriteKind::Replace => SurvivingPart::Nothing,
        });
        let losses = self.undo_and_redo(survivors.collect());
        self.apply_damage();
        losses
    }

    fn forget_process(&mut self) {
        self.syncs.clear();
        self.released = 0;
        self.last_due = VirtualTime::ZERO;
        self.new_bytes = 0;
        self.set_faults(|faults| {
            faults.crash = None;
            faults.kept = None;
            faults.is_kill = false;
        });
    }

    /// Undoes the operations that are not durable and redoes the survivors. Returns how many were lost.
    fn undo_and_redo(&mut self, survivors: Vec<SurvivingPart>) -> Losses {
        let mut operations = core::mem::take(&mut self.volatile);

        // The data needed to redo each operation, newest first.
        let mut redo = Vec::new();
        for operation in operations.iter_mut().rev() {
            let file = &mut self.files[operation.file.index()];
            redo.push(match operation.kind {
                WriteKind::Append => file.split_off(operation.offset),
                WriteKind::Replace => {
                    let extra = operation.extra.take().expect("a replacement stores what it replaced");
                    core::mem::replace(file, extra.bytes)
                }
            });
        }

        let mut losses = Losses::default();
        // If a replacement is lost, so is everything that was appended to it.
        let mut orphaned = vec![false; self.files.len()];
        for ((operation, survives), bytes) in
            operations.into_iter().zip(survivors).zip(redo.into_iter().rev())
        {
            let index = operation.file.index();
            let survives = match operation.kind {
                WriteKind::Append if orphaned[index] => SurvivingPart::Nothing,
                WriteKind::Append => survives,
                WriteKind::Replace => {
                    orphaned[index] = survives == SurvivingPart::Nothing;
                    survives
                }
            };
            if survives != SurvivingPart::All {
                losses.synced += u32::from(operation.durability == Durability::Claimed);
                losses.unsynced += u32::from(operation.durability == Durability::Volatile);
            }

            let length = match survives {
                SurvivingPart::Nothing => continue,
                SurvivingPart::All => operation.length,
                SurvivingPart::Prefix(length) => length,
            };
            if operation.durability != Durability::Durable {
                let generation = self.generations[index];
                if operation.record_misdirection(generation, &bytes[..length], &mut self.damage) {
                    self.misdirected[index].count(generation);
                }
            }

            let file = &mut self.files[index];
            match operation.kind {
                WriteKind::Append => {
                    file.resize(operation.offset, 0);
                    file.extend_from_slice(&bytes[..length]);
                }
                WriteKind::Replace => {
                    self.generations[index] = operation.number;
                    *file = bytes;
                }
            }
        }
        losses
    }

    /// Applies the damage to the files. Nothing is volatile now, and the process has not read them yet.
    pub(crate) fn apply_damage(&mut self) {
        for Damage { file, offset, what, generation } in core::mem::take(&mut self.damage) {
            if generation != self.generations[file.index()] {
                continue;
            }

            let Some(file) = self.files[file.index()].get_mut(offset..) else { continue };
            match what {
                DamageKind::Flip(bits) => {
                    if let Some(byte) = file.first_mut() {
                        *byte ^= bits;
                    }
                }
                DamageKind::Bytes(bytes) => {
                    let length = bytes.len().min(file.len());
                    file[..length].copy_from_slice(&bytes[..length]);
                }
            }
        }

        if let Some(tree) = &mut self.tree {
            tree.reload();
        }
        self.has_anomalies = false;
    }

    /// Returns the files as they would be after a crash that keeps only durable data.
    pub(crate) fn durable(&self, crash: &Crash<'_>) -> Vec<Vec<u8>> {
        let mut copy = self.clone();
        copy.mode = CrashMode { journal: self.mode.journal, ..CrashMode::default() };
        copy.crash(crash);
        if let Some(tree) = copy.tree {
            copy.files[tree.file.index()] = tree.durable_bytes();
        }
        copy.files
    }

    /// Flips bits of one durable byte. The place and the bits are drawn at random unless they are given.
    /// `durable` is the durable contents of the files, which must have such a byte.
    pub(crate) fn flip(
        &mut self,
        durable: &[Vec<u8>],
        location: (Option<FileId>, Option<u64>),
        bits: Option<u8>,
        draws: (u64, u64),
    ) {
        let lengths: Vec<u64> = durable.iter().map(|file| file.len() as u64).collect();
        let (file, offset) = match location {
            (Some(file), Some(offset)) => (file, offset),
            (Some(file), None) => (file, multiply_high(draws.0, lengths[file.index()])),
            (None, _) => {
                let mut offset = multiply_high(draws.0, lengths.iter().sum());
                let mut file = 0;
                while offset >= lengths[usize::from(file)] {
                    offset -= lengths[usize::from(file)];
                    file += 1;
                }
                (FileId(file), offset)
            }
        };

        let bits = bits.unwrap_or_else(|| 1 << (upper(draws.1) & 7));
        let offset = usize::try_from(offset).expect("it is less than a length");
        if let Some(tree) = self.tree.as_mut().filter(|tree| tree.file == file) {
            return tree.flip(offset, bits);
        }
        let generation = self.generations[file.index()];
        self.damage.push(Damage { file, offset, what: DamageKind::Flip(bits), generation });
        self.has_anomalies = true;
    }

    /// Empties a file, or damages one file of the tree that it stands for. The process must be down.
    /// `which` and `how` are random.
    pub(crate) fn lose_file(&mut self, file: FileId, which: u64, how: u64) {
        match self.tree.as_mut().filter(|tree| tree.file == file) {
            Some(tree) => tree.lose_file(which, how),
            None => self.set_initial(file, Vec::new()),
        }
    }

    /// Empties every file. The process must be down.
    pub(crate) fn wipe(&mut self) {
        for file in &mut self.files {
            file.clear();
        }
        self.tree = None;
        self.damage.clear();
        self.has_anomalies = false;
    }

    /// Ends all faults that [`Fault::HealDisk`](crate::Fault::HealDisk) ends, except a stall.
    pub(crate) fn heal(&mut self) {
        self.set_faults(|faults| *faults = DiskFaults::default());
        self.fsync = FsyncMode::Honest;
    }
}
