//! Compares the disk with a simple model that stores every operation and computes each image from scratch.

use super::{Crash, CrashKeeps, CrashMode, Disk, DiskQuality, FsyncMode, Sync, SyncOutcome, Unsynced};
use crate::bits::multiply_high;
use crate::chance::Chance;
use crate::queue::Key;
use crate::{FileId, ProcessId, RandomStream, Span, VirtualTime};

const FILES: usize = 2;
const P: ProcessId = ProcessId(3);

#[derive(Clone, Debug)]
struct ModelWrite {
    number: u64,
    file: usize,
    is_append: bool,
    bytes: Vec<u8>,
    /// Where it lands if it is misdirected.
    landed: Option<usize>,
    claimed: bool,
    gone: bool,
    /// When it became durable.
    durable: Option<u64>,
}

/// Damage to a file.
#[derive(Clone, Debug)]
struct FileDamage {
    when: u64,
    number: u64,
    file: usize,
    /// The generation of the file that is damaged.
    of: u64,
    offset: usize,
    bytes: Vec<u8>,
    /// Whether `bytes` is xored into the file, rather than overwriting it.
    turns: bool,
}

impl FileDamage {
    fn show(&self, file: &mut [u8]) {
        for (old, byte) in file.iter_mut().skip(self.offset).zip(&self.bytes) {
            *old = if self.turns { *old ^ *byte } else { *byte };
        }
    }
}

#[derive(Clone, Debug)]
struct ModelSync {
    key: Key,
    number: u64,
    outcome: SyncOutcome,
}

/// Everything since the last crash.
#[derive(Clone, Debug, Default)]
struct Model {
    time: u64,
    begin: Vec<Vec<u8>>,
    done: Vec<ModelWrite>,
    flips: Vec<FileDamage>,
    syncs: Vec<ModelSync>,
}

impl Model {
    /// Returns the files after the given number of bytes of each operation, with all damage, and which
    /// operations have an effect.
    fn image(&self, kept: &[Option<usize>]) -> (Vec<Vec<u8>>, Vec<bool>) {
        let mut files = self.begin.clone();
        let mut seen = self.begin.clone();
        let mut counts = vec![false; self.done.len()];
        let mut content = [0; FILES];
        let mut lost = [false; FILES];
        let mut damages = self.flips.clone();

        for (k, done) in self.done.iter().enumerate() {
            let offset = seen[done.file].len();
            if done.is_append {
                seen[done.file].extend(&done.bytes);
            } else {
                seen[done.file] = done.bytes.clone();
                lost[done.file] = kept[k].is_none();
            }

            if lost[done.file] {
                continue;
            }
            let Some(length) = kept[k] else { continue };
            counts[k] = true;
            if done.is_append {
                while files[done.file].len() < offset {
                    files[done.file].push(0);
                }
                files[done.file].extend(&done.bytes[..length]);
                if let Some(landed) = done.landed {
                    let when = done.durable.unwrap_or(u64::MAX);
                    let number = done.number;
                    let file = done.file;
                    let of = content[file];
                    let damage =
                        |offset, bytes| FileDamage { when, number, file, of, offset, bytes, turns: false };
                    damages.push(damage(offset, vec![0; length]));
                    damages.push(damage(landed, done.bytes[..length].to_vec()));
                }
            } else {
                files[done.file] = done.bytes.clone();
                content[done.file] = done.number;
            }
        }

        // The sort is stable: the zeros at the original place come before the bytes that land elsewhere.
        damages.sort_by_key(|damage| (damage.when, damage.number));
        for damage in damages.iter().filter(|damage| damage.of == content[damage.file]) {
            damage.show(&mut files[damage.file]);
        }
        (files, counts)
    }

    /// Returns what the process reads. No damage is visible.
    fn read(&self) -> Vec<Vec<u8>> {
        let mut files = self.begin.clone();
        for done in &self.done {
            if !done.is_append {
                files[done.file].clear();
            }
            files[done.file].extend(&done.bytes);
        }
        files
    }

    fn kept(&self, crash: &Crash<'_>, mode: CrashMode) -> Vec<Option<usize>> {
        let draw = |number| crash.chance.crash(P, crash.life, number);
        let mut kept: Vec<Option<usize>> =
            self.done.iter().map(|done| done.durable.map(|_| done.bytes.len())).collect();
        let stakes: Vec<usize> =
            (0..kept.len()).filter(|k| kept[*k].is_none() && !self.done[*k].gone).collect();
        let prefix = |k: usize| {
            let done = &self.done[k];
            let length = multiply_high(draw(done.number).1 << 1, done.bytes.len() as u64);
            usize::try_from(length).unwrap()
        };
        let whole = |k: usize| Some(self.done[k].bytes.len());

        let torn_here = stakes.iter().position(|k| Some(self.done[*k].number) == crash.torn);
        let mode = match crash.torn {
            Some(_) => CrashMode { kept: CrashKeeps::Prefix, torn: true, ..CrashMode::default() },
            None => mode,
        };
        if let Some(index) = torn_here {
            for k in &stakes[..index] {
                kept[*k] = whole(*k);
            }
            if self.done[stakes[index]].is_append {
                kept[stakes[index]] = Some(prefix(stakes[index]));
            }
            return kept;
        }

        let count = multiply_high(draw(0).0, stakes.len() as u64 + 1);
        let survivors: Vec<usize> = match mode.kept {
            CrashKeeps::Nothing => Vec::new(),
            CrashKeeps::Prefix => stakes.iter().copied().zip(0..count).map(|(k, _)| k).collect(),
            CrashKeeps::Any => {
                stakes.into_iter().filter(|k| draw(self.done[*k].number).0 >> 63 == 1).collect()
            }
        };
        for k in &survivors {
            kept[*k] = whole(*k);
        }

        if let Some(last) = survivors.last().filter(|k| mode.torn && self.done[**k].is_append)
            && draw(self.done[*last].number).1 >> 63 == 1
        {
            kept[*last] = Some(prefix(*last));
        }
        kept
    }

    fn crash(&mut self, crash: &Crash<'_>, mode: CrashMode) -> u32 {
        let kept = self.kept(crash, mode);
        let (files, counts) = self.image(&kept);
        let is_lost = |k: usize| {
            let done = &self.done[k];
            let is_whole = counts[k] && kept[k] == Some(done.bytes.len());
            done.claimed && done.durable.is_none() && !is_whole
        };
        let synced = (0..kept.len()).filter(|k| is_lost(*k)).count();
        *self = Self { time: self.time, begin: files, ..Self::default() };
        u32::try_from(synced).unwrap()
    }

    fn complete(&mut self) {
        let sync = self.syncs.remove(0);
        let time = self.time;
        for done in self.done.iter_mut().filter(|done| done.number < sync.number) {
            let is_at_stake = done.durable.is_none() && !done.gone;
            match sync.outcome {
                SyncOutcome::Honest if is_at_stake => done.durable = Some(time),
                SyncOutcome::Lie if is_at_stake => done.claimed = true,
                SyncOutcome::Failure(Unsynced::Gone) if is_at_stake && !done.claimed => done.gone = true,
                SyncOutcome::Honest | SyncOutcome::Lie | SyncOutcome::Failure(_) => {}
            }
        }
    }

    fn last_durable_replacement(&self, file: usize) -> u64 {
        let is_it = |done: &&ModelWrite| done.file == file && !done.is_append && done.durable.is_some();
        self.done.iter().rfind(is_it).map_or(0, |done| done.number)
    }
}

/// Applies random operations and faults, and compares what is readable and what is durable after each step.
#[test]
#[ignore = "slow"]
fn the_disk_agrees_with_a_simple_model() {
    let mut crashes = 0;
    let mut synced = 0;
    let mut gone = 0;
    for seed in 0..2_000 {
        let mut stream = RandomStream::new(seed, "disk", 0);
        let chance = Chance::new(seed);
        let mut disk = Disk::new(FILES, DiskQuality::default(), CrashMode::default());
        let mut model = Model { begin: vec![Vec::new(); FILES], ..Model::default() };
        let mut life = 1;
        let trouble = stream.coin();

        for step in 0..120u32 {
            model.time += 1;
            let file = stream.index(FILES);
            let id = FileId(u8::try_from(file).unwrap());
            match stream.weighted(&[6, 2, 4, 4, 1, 1, 1]) {
                sort @ 0..=1 => {
                    disk.operations += 1;
                    let length = stream.below(9);
                    let bytes: Vec<u8> =
                        (0..length).map(|_| u8::try_from(1 + stream.below(255)).unwrap()).collect();
                    let is_append = sort == 0;
                    if is_append {
                        disk.append(id, &bytes)
                    } else {
                        disk.replace(id, &bytes)
                    }
                    let mut landed = None;
                    if is_append && trouble && stream.one_in(6) {
                        disk.misdirect(|older| *landed.insert(stream.index(older + 3)));
                    }
                    let number = disk.operations;
                    let claimed = false;
                    let gone = false;
                    let durable = None;
                    model.done.push(ModelWrite {
                        number,
                        file,
                        is_append,
                        bytes,
                        landed,
                        claimed,
                        gone,
                        durable,
                    });
                }
                2 => {
                    disk.operations += 1;
                    let verdicts = [
                        SyncOutcome::Honest,
                        SyncOutcome::Lie,
                        SyncOutcome::Failure(Unsynced::Gone),
                        SyncOutcome::Failure(Unsynced::Kept),
                    ];
                    let outcome = if trouble { *stream.pick(&verdicts) } else { SyncOutcome::Honest };
                    let key = Key::new(VirtualTime::ZERO, step, 0);
                    let number = disk.operations;
                    let id = disk.take_id();
                    disk.syncs.push_back(Sync { id, key, number, outcome, notice: Span::ZERO });
                    model.syncs.push(ModelSync { key, number, outcome });
                }
                3 if !model.syncs.is_empty() => {
                    let sync = disk.complete(model.syncs[0].key).expect("it is the oldest");
                    disk.operations += 1;
                    disk.end_sync(sync.number, sync.outcome);
                    model.complete();
                    gone += u32::from(sync.outcome == SyncOutcome::Failure(Unsynced::Gone));
                }
                4 => {
                    let kept = *stream.pick(&[CrashKeeps::Nothing, CrashKeeps::Prefix, CrashKeeps::Any]);
                    disk.mode = CrashMode { kept, torn: stream.coin(), ..CrashMode::default() };
                    let torn = stream.one_in(4).then_some(disk.operations);
                    let crash = Crash { chance: &chance, process: P, life, torn, kept: None };
                    let mode = disk.mode;
                    let losses = disk.crash(&crash);
                    assert_eq!(losses.writes as usize, model.syncs.len());
                    assert_eq!(losses.synced, model.crash(&crash, mode), "seed {seed} step {step}");
                    life += 1;
                    crashes += 1;
                    synced += losses.synced;
                }
                5 if trouble => {
                    let crash = Crash { chance: &chance, process: P, life, torn: None, kept: None };
                    let durable = disk.durable(&crash);
                    if !durable[file].is_empty() {
                        let offset = stream.index(durable[file].len());
                        let at = (Some(id), Some(offset as u64));
                        disk.flip(&durable, at, Some(5), (0, 0));
                        let of = model.last_durable_replacement(file);
                        let when = model.time;
                        let bytes = vec![5];
                        model.flips.push(FileDamage {
                            when,
                            number: 0,
                            file,
                            of,
                            offset,
                            bytes,
                            turns: true,
                        });
                    }
                }
                _ => {}
            }

            assert_eq!(disk.files(), model.read(), "seed {seed} step {step}");
            let crash = Crash { chance: &chance, process: P, life, torn: None, kept: None };
            let durable = model.image(&model.kept(&crash, CrashMode::default())).0;
            assert_eq!(disk.durable(&crash), durable, "seed {seed} step {step}");
        }
    }

    assert!(crashes > 1_000 && synced > 100 && gone > 500, "{crashes} {synced} {gone}");
}

#[test]
fn durable_operations_take_no_memory() {
    let mut disk = Disk::new(1, DiskQuality::default(), CrashMode::default());
    for _ in 0..1_000 {
        disk.operations += 3;
        disk.append(FileId(0), b"a");
        disk.replace(FileId(0), b"bc");
        disk.make_durable(disk.operations + 1);
        assert!(disk.volatile.is_empty());
    }
    // The same holds if an earlier operation is gone, as soon as its file is replaced.
    disk.append(FileId(0), b"a");
    disk.end_sync(disk.operations + 1, SyncOutcome::Failure(Unsynced::Gone));
    for _ in 0..1_000 {
        disk.operations += 2;
        disk.append(FileId(0), b"a");
        disk.replace(FileId(0), b"bc");
        disk.make_durable(disk.operations + 1);
        assert!(disk.volatile.is_empty());
    }
}

#[test]
fn healing_removes_all_pending_faults() {
    let mut disk = Disk::new(1, DiskQuality::default(), CrashMode::default());
    disk.set_faults(|faults| faults.capacity = Some(3));
    disk.set_faults(|faults| faults.fail_in = 2);
    disk.fsync = FsyncMode::LiesAtOnce;
    assert!(disk.has_faults);
    disk.heal();
    assert!(!disk.has_faults && disk.faults.is_empty());
    assert_eq!(disk.fsync, FsyncMode::Honest);
}
