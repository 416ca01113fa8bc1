//! Recovery of the write-ahead log after crashes and corruption.

mod damage;
mod disk;
mod frames;
mod header;
mod history;
mod metadata;
mod snapshots;

use std::cell::Cell;

use proptest::prelude::*;
use proptest::test_runner::{Config, RngAlgorithm, TestRng, TestRunner};

use super::{Corrupt, File, Recovered, Repair, Sink, Wal};
use crate::storage::Durable;
use crate::types::{LogIndex, PersistId, Term};
use disk::{Files, recover};
use history::{History, Rng};

/// The maximum number of writes in a history, so that every crash can be tried.
const WRITES: usize = 7;

/// Seeds and lengths of histories. Failures shrink to fewer writes.
fn histories() -> impl Strategy<Value = (u64, usize)> {
    (any::<u64>().no_shrink(), 1..=WRITES)
}

/// The same cases in every run.
fn runner(cases: u32) -> TestRunner {
    let config = Config { cases, failure_persistence: None, ..Config::default() };
    TestRunner::new_with_rng(config, TestRng::deterministic_rng(RngAlgorithm::ChaCha))
}

fn check_recovery(history: &History, moment: usize, files: &Files) -> Result<(), TestCaseError> {
    let recovered = recover(files).map_err(|corrupt| TestCaseError::fail(corrupt.to_string()))?;
    let allowed = history.allowed(moment);
    prop_assert!(allowed.contains(&recovered.durable), "{:?} is not in {allowed:?}", recovered.durable);
    Ok(())
}

#[test]
#[ignore = "slow"]
fn recovery_after_a_crash_loses_no_durable_write_and_splits_none() {
    let crashes = Cell::new(0_u32);
    let check = |(seed, writes): (u64, usize)| {
        let history = History::draw(seed, writes);
        let mut rng = Rng(seed);
        for moment in 0..=history.events.len() {
            for files in history.crashes(moment, &mut rng) {
                check_recovery(&history, moment, &files)?;
                crashes.set(crashes.get() + 1);
            }
        }
        Ok(())
    };
    if let Err(broken) = runner(250).run(&histories(), check) {
        panic!("{broken}");
    }
    assert!(crashes.get() > 20_000, "{crashes:?}");
}

#[test]
#[ignore = "slow"]
fn a_repaired_log_can_be_continued_and_recovered_again() {
    let check = |((seed, writes), more): ((u64, usize), usize)| {
        let history = History::draw(seed, writes);
        let mut rng = Rng(seed ^ 77);
        for moment in 0..=history.events.len() {
            let crashes = history.crashes(moment, &mut rng);
            let files = &crashes[rng.index(crashes.len())];
            let before = recover(files).map_err(|corrupt| TestCaseError::fail(corrupt.to_string()))?;
            let more = History::resume(seed ^ 5, more, files.clone(), before.wal, before.durable);
            for later in 0..=more.events.len() {
                for files in more.crashes(later, &mut rng) {
                    check_recovery(&more, later, &files)?;
                }
            }
        }
        Ok(())
    };
    if let Err(broken) = runner(100).run(&(histories(), 1..=3_usize), check) {
        panic!("{broken}");
    }
}

/// Flips each bit, after a clean stop and after a crash.
#[test]
#[ignore = "slow"]
fn a_flipped_bit_is_repaired_or_reported() {
    let mut repaired = 0_u32;
    let mut reported = 0_u32;
    for seed in 0..24 {
        let history = History::draw(seed, WRITES);
        let mut rng = Rng(seed ^ 99);
        for moment in [history.events.len(), rng.index(history.events.len() + 1)] {
            let crashes = history.crashes(moment, &mut rng);
            let files = &crashes[rng.index(crashes.len())];
            for file in File::ALL {
                for at in 0..files.read(file).len() * 8 {
                    let mut files = files.clone();
                    files.flip(file, at);

                    match recover(&files) {
                        Err(Corrupt { .. }) => reported += 1,
                        Ok(recovered) => {
                            let allowed = history.allowed(moment);
                            assert!(
                                allowed.contains(&recovered.durable),
                                "seed {seed} moment {moment} {file:?} bit {at}: {:?} is not in {allowed:?}",
                                recovered.durable
                            );
                            repaired += 1;
                        }
                    }
                }
            }
        }
    }

    assert!(repaired > 10_000 && reported > 10_000, "{repaired} {reported}");
}

#[test]
fn only_a_torn_log_needs_repair() {
    for seed in 0..100 {
        let history = History::draw(seed, WRITES);
        let files = history.clean();
        let recovered = recover(&files).unwrap();
        assert!(!recovered.repair.rewrites, "seed {seed}");
        assert_eq!(recovered.repair.cut_bytes, 0);
        assert_eq!(recovered.repair.repaired_frames, 0);
        assert!(recovered.wal.is_idle());
        let mut torn = files;
        torn.append(File::Log, &[1, 2, 3]);
        let recovered = recover(&torn).unwrap();
        assert_eq!(recovered.repair.cut_bytes, 3, "seed {seed}");
        assert!(recovered.repair.rewrites, "seed {seed}");
        assert!(!recovered.wal.is_idle());
    }
}

/// Writes the commands `ids` of `bytes` bytes, each durable before the next.
fn write_commands(
    files: &mut Files,
    wal: &mut Wal,
    durable: &mut Durable,
    ids: core::ops::RangeInclusive<u64>,
    bytes: usize,
) {
    for id in ids {
        let write = history::command(durable.last_index().next().0, bytes);
        durable.apply(write.clone());
        wal.persist_with_log(PersistId(id), &write, (durable.base, &durable.log), files);
        files.settle(wal);
    }
}

/// Returns new files after `count` commands of 20 bytes.
fn written(count: u64) -> (Files, Durable) {
    let mut files = Files::default();
    let Recovered { mut wal, mut durable, repair } = recover(&files).unwrap();
    assert_eq!(repair, Repair { rewrites: true, ..Repair::default() }, "a new log is written first");
    wal.start(&mut files);
    files.settle(&mut wal);
    write_commands(&mut files, &mut wal, &mut durable, 1..=count, 20);
    (files, durable)
}

#[test]
fn a_recovered_tail_is_replaced_later_without_loss() {
    let (mut files, _) = written(3);
    let Recovered { mut wal, mut durable, .. } = recover(&files).unwrap();
    let before = files.read(File::Tail).len();
    wal.start(&mut files);
    write_commands(&mut files, &mut wal, &mut durable, 1..=200, 1000);
    assert!(files.read(File::Tail).len() < before + 200 * 1000, "the tail was replaced");
    let recovered = recover(&files).unwrap();
    assert_eq!(recovered.durable, durable);
    assert_eq!(recovered.repair, Repair::default());
    // The tail still works as a second copy.
    files.flip(File::Log, files.read(File::Log).len() * 8 - 1);
    let recovered = recover(&files).unwrap();
    assert_eq!(recovered.durable, durable);
    assert_eq!(recovered.repair.repaired_frames, 1);
}

/// The old files may be empty, have a torn end, or have a tail whose last frame has the same number as the
/// new state.
#[test]
fn adopting_a_state_replaces_the_old_files() {
    let adopted = History::draw(3, 20);
    let adopted = adopted.allowed(adopted.events.len()).pop().unwrap();
    assert!(adopted.snapshot.is_some() && !adopted.log.is_empty());
    let mut torn = written(3).0;
    torn.append(File::Log, &[1, 2, 3]);
    for (mut files, before) in [(Files::default(), "none"), (written(3).0, "clean"), (torn, "torn")] {
        let mut wal = recover(&files).unwrap().wal;
        wal.adopt(&adopted, &mut files);
        assert_eq!(files.settle(&mut wal), [], "{before}: the node requested no write");
        let recovered = recover(&files).unwrap();
        assert_eq!(recovered.durable, adopted, "{before}");
        assert_eq!(recovered.repair, Repair::default(), "{before}");
        let mut durable = adopted.clone();
        write_commands(&mut files, &mut wal, &mut durable, 1..=3, 20);
        let recovered = recover(&files).unwrap();
        assert_eq!(recovered.durable, durable, "{before}");
        assert_eq!(recovered.repair, Repair::default(), "{before}");
    }
}

#[test]
fn waiting_syncs_are_counted_until_they_are_issued() {
    let mut files = Files::default();
    let mut wal = recover(&files).unwrap().wal;
    assert_eq!(wal.waiting(), 1, "the new log must be written");
    wal.start(&mut files);
    assert_eq!(wal.waiting(), 0, "it is in progress");
    for id in 1..=3 {
        let write = history::command(id, 20);
        wal.persist_with_log(PersistId(id), &write, ((LogIndex::ZERO, Term::ZERO), &[]), &mut files);
        assert_eq!(wal.waiting() as u64, id, "nothing is issued while a file is replaced");
    }
    files.settle(&mut wal);
    assert_eq!(wal.waiting(), 0);
    assert!(wal.is_idle());
}

#[test]
fn a_frame_that_is_damaged_in_the_log_is_read_from_the_tail() {
    let mut files = Files::default();
    let mut wal = recover(&files).unwrap().wal;
    wal.start(&mut files);
    files.settle(&mut wal);
    let mut durable = Durable::default();
    let mut states = Vec::new();
    for id in 1..=2 {
        let write = history::append(id, &[3]);
        durable.apply(write.clone());
        wal.persist_with_log(PersistId(id), &write, (durable.base, &durable.log), &mut files);
        files.settle(&mut wal);
        states.push(durable.clone());
    }
    let last = files.read(File::Log).len() * 8 - 1;
    files.flip(File::Log, last);
    let recovered = recover(&files).unwrap();
    assert_eq!(recovered.durable, states[1]);
    assert_eq!(recovered.repair.repaired_frames, 1);
    files.flip(File::Tail, files.read(File::Tail).len() * 8 - 1);
    let recovered = recover(&files).unwrap();
    assert_eq!(recovered.durable, states[0], "damaged in both copies: it was torn");
}

#[test]
#[ignore = "slow"]
fn a_long_tail_is_replaced_without_loss() {
    let mut files = Files::default();
    let mut wal = recover(&files).unwrap().wal;
    wal.start(&mut files);
    files.settle(&mut wal);
    let mut durable = Durable::default();
    let mut longest = 0;
    for id in 1..=400 {
        let write = history::command(id, 1000);
        durable.apply(write.clone());
        wal.persist_with_log(PersistId(id), &write, (durable.base, &durable.log), &mut files);
        // Usually several syncs are in progress.
        if id % 3 == 0 {
            files.settle(&mut wal);
        }
        longest = longest.max(files.read(File::Tail).len());
    }
    files.settle(&mut wal);
    assert!(longest < 2 * super::TAIL_MAX, "{longest}");
    assert_eq!(recover(&files).unwrap().durable, durable);
    for at in (0..files.read(File::Log).len()).step_by(997) {
        let mut files = files.clone();
        files.flip(File::Log, at * 8);
        if let Ok(recovered) = recover(&files) {
            assert_eq!(recovered.durable, durable, "byte {at}");
        }
    }
}

/// Files that count the bytes written to the tail.
#[derive(Default)]
struct CountingFiles {
    files: Files,
    tail_bytes: usize,
}

impl Sink for CountingFiles {
    fn append(&mut self, file: File, bytes: &[u8]) {
        self.tail_bytes += if file == File::Tail { bytes.len() } else { 0 };
        self.files.append(file, bytes);
    }

    fn replace(&mut self, file: File, bytes: &[u8]) {
        self.tail_bytes += if file == File::Tail { bytes.len() } else { 0 };
        self.files.replace(file, bytes);
    }

    fn sync(&mut self) {
        self.files.sync();
    }
}

/// If more is in progress than the tail should hold, replacing it would free nothing and block all later
/// writes.
#[test]
fn the_tail_is_replaced_only_if_that_frees_space() {
    for in_progress in [10, 100, 300] {
        let mut files = CountingFiles::default();
        let mut wal = recover(&files.files).unwrap().wal;
        wal.start(&mut files);
        files.files.settle(&mut wal);

        let mut requested = 0;
        let mut bytes = 0;
        let mut rounds = 0;
        while requested < 3000 || !wal.is_idle() {
            rounds += 1;
            // Keep that many writes in progress, and finish one sync at a time.
            while requested < 3000 && requested - persisted(&wal) < in_progress {
                requested += 1;
                let write = history::command(requested, 1000);
                bytes += 1000;
                wal.persist_with_log(
                    PersistId(requested),
                    &write,
                    ((LogIndex::ZERO, Term::ZERO), &[]),
                    &mut files,
                );
            }
            let _ = wal.synced(&mut files);
        }

        assert!(files.tail_bytes < 3 * bytes, "{in_progress} in progress: {} of {bytes}", files.tail_bytes);
        assert!(rounds < 4000, "{in_progress} in progress: {rounds} syncs");
        assert_eq!(recover(&files.files).unwrap().durable.log.len(), 3000);
    }
}

/// Returns how many writes since the start are durable.
fn persisted(wal: &Wal) -> u64 {
    wal.durable.max(wal.origin) - wal.origin
}

#[test]
fn steady_writes_do_not_allocate() {
    let mut files = Files::default();
    let mut wal = recover(&files).unwrap().wal;
    wal.start(&mut files);
    files.settle(&mut wal);
    let mut capacities = Vec::new();
    for id in 1..=2000 {
        let write = history::command(id, 100);
        wal.persist_with_log(PersistId(id), &write, ((LogIndex::ZERO, Term::ZERO), &[]), &mut files);
        files.settle(&mut wal);
        capacities.push((wal.scratch.capacity(), wal.tail.capacity(), wal.tail_frames.capacity()));
    }
    assert_eq!(capacities[1000], capacities[1999], "the buffers no longer grow");
}

#[test]
fn a_large_write_leaves_no_large_buffer() {
    const SIZE: usize = 4 << 20;
    let mut files = Files::default();
    let mut wal = recover(&files).unwrap().wal;
    wal.start(&mut files);
    files.settle(&mut wal);
    let mut held = Vec::new();
    for (id, size) in [(1, SIZE), (2, 100)] {
        let write = history::command(id, size);
        wal.persist_with_log(PersistId(id), &write, ((LogIndex::ZERO, Term::ZERO), &[]), &mut files);
        files.settle(&mut wal);
        held.push(wal.scratch.capacity() + wal.tail.capacity());
    }
    assert!(held[0] < SIZE + SIZE / 4, "one copy, until a later frame records it as durable: {held:?}");
    assert!(held[1] < SIZE / 2, "{held:?}");
}

#[test]
fn each_write_is_reported_as_durable_once_and_in_order() {
    for seed in 0..100 {
        let history = History::draw(seed, 20);
        let persisted: Vec<u64> = history.persisted.iter().map(|id| id.0).collect();
        assert_eq!(persisted, (1..=20).collect::<Vec<_>>(), "seed {seed}");
    }
}

#[test]
#[should_panic = "write 2 is out of order"]
fn a_missing_write_panics() {
    let mut files = Files::default();
    let mut wal = recover(&files).unwrap().wal;
    let write = history::append(1, &[3]);
    wal.persist_with_log(PersistId(2), &write, ((LogIndex::ZERO, Term::ZERO), &[]), &mut files);
}

#[test]
#[ignore = "slow"]
fn recovery_of_arbitrary_bytes_never_panics() {
    let mut rng = Rng(1);
    let mut refused = 0_u32;
    for seed in 0..150 {
        let clean = History::draw(seed, WRITES).clean();
        for _ in 0..20 {
            let mut files = clean.clone();
            files.scramble(&mut rng);
            refused += u32::from(recover(&files).is_err());
        }
    }
    assert!(refused > 1000, "{refused}");
    // Valid checksums around invalid content need forged files.
    for round in 0..20_000 {
        let mut files = Files::default();
        files.forge(&mut Rng(round));
        drop(recover(&files));
    }
}
