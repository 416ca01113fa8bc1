//! Disks and their faults.

use crate::common::{at, inject};
use crate::disk_writer::{
    LOG, META, Note, Op, P0, Sim, append, crashed, durable, durable_text, notes, reboot, replace, request,
    survivors, text, unbooted, writer,
};
use sim_core::{
    CrashKeeps, CrashMode, CrashPoint, DiskError, DiskQuality, Fault, FaultError, FileId, FsyncMode, Latency,
    ProcessId, Record, Span, Unsynced,
};

const MS: fn(u64) -> Span = Span::from_millis;

fn constant(write: u64, sync: u64, notice: u64) -> Box<DiskQuality> {
    let [write, sync, notice] = [write, sync, notice].map(MS).map(Latency::Constant);
    Box::new(DiskQuality { write, sync, notice, bandwidth: sim_core::Bandwidth::UNLIMITED })
}

#[test]
fn writes_can_be_read_at_once_and_are_durable_after_a_sync() {
    let mut sim = writer();
    request(&mut sim, &[append("one "), replace("first"), Op::Sync, append("two")]);
    assert_eq!((text(&sim, LOG), text(&sim, META)), ("one two".into(), "first".into()));
    sim.run_until(at(3));
    assert_eq!((durable_text(&sim, LOG), durable_text(&sim, META)), (String::new(), String::new()));
    sim.run_until(at(4));
    assert_eq!((durable_text(&sim, LOG), durable_text(&sim, META)), ("one ".into(), "first".into()));
    assert_eq!(notes(&sim)[1..], [(0, Note::Done), (4, Note::Durable(1))]);
    assert_eq!(survivors(&mut sim, CrashKeeps::Nothing, true), [b"one ".to_vec(), b"first".to_vec()]);
    assert_eq!(crashed(&sim), Some((0, 0, None)));
    assert_eq!(text(&sim, LOG), "one ", "the process cannot read the lost data either");
}

#[test]
fn overlapping_syncs_complete_in_order() {
    let mut sim = writer();
    request(&mut sim, &[append("a"), Op::Sync]);
    sim.run_until(at(1));
    inject(&mut sim, Fault::SetDisk { process: P0, quality: constant(0, 1, 0) });
    request(&mut sim, &[append("b"), Op::Sync]);
    assert_eq!(sim.syncs_under_way(P0), 2);
    sim.run_until(at(9));
    assert_eq!(durable(&sim), [(4, 1), (4, 2)], "the second sync waits for the first");
    request(&mut sim, &[append("c"), Op::Sync]);
    sim.run_until(at(20));
    assert_eq!(durable(&sim)[2..], [(10, 3)], "a disk can be made faster and slower");
}

#[test]
fn notifications_of_syncs_can_be_delayed_and_reordered() {
    let mut sim = writer();
    inject(&mut sim, Fault::SetDisk { process: P0, quality: constant(1, 1, 10) });
    request(&mut sim, &[append("a"), Op::Sync]);
    inject(&mut sim, Fault::SetDisk { process: P0, quality: constant(1, 1, 3) });
    request(&mut sim, &[append("b"), Op::Sync]);
    sim.run_until(at(3));
    assert_eq!(durable(&sim), [(2, 1), (2, 2)]);
    assert_eq!(durable_text(&sim, LOG), "ab");
    sim.run_until(at(20));
    assert_eq!(notes(&sim)[3..], [(5, Note::Durable(2)), (12, Note::Durable(1))]);
    // A process is not notified of syncs that it issued before a crash.
    request(&mut sim, &[append("c"), Op::Sync]);
    sim.run_until(at(23));
    assert_eq!(durable(&sim)[2..], [(22, 3)]);
    assert_eq!(survivors(&mut sim, CrashKeeps::Nothing, false)[0], b"abc");
    let before = notes(&sim).len();
    sim.run_until(at(60));
    assert_eq!(notes(&sim).len(), before);
}

#[test]
fn notifications_of_syncs_wait_while_the_process_is_paused() {
    let mut sim = writer();
    inject(&mut sim, Fault::SetDisk { process: P0, quality: constant(1, 1, 2) });
    request(&mut sim, &[append("a"), Op::Sync]);
    inject(&mut sim, Fault::Pause { process: P0 });
    sim.run_until(at(9));
    assert_eq!(durable(&sim), [(2, 1)]);
    inject(&mut sim, Fault::Resume { process: P0 });
    sim.run_until(at(9));
    assert_eq!(notes(&sim).last(), Some(&(9, Note::Durable(1))));
}

#[test]
fn no_sync_completes_on_a_stalled_disk() {
    let mut sim = writer();
    request(&mut sim, &[append("a"), Op::Sync]);
    inject(&mut sim, Fault::StallDisk { process: P0 });
    sim.run_until(at(8));
    request(&mut sim, &[append("b"), Op::Sync]);
    sim.run_until(at(10));
    request(&mut sim, &[append("c"), Op::Sync]);
    assert!(durable(&sim).is_empty());
    sim.run_until(at(13));
    inject(&mut sim, Fault::UnstallDisk { process: P0 });
    sim.run_until(at(20));
    assert_eq!(durable(&sim), [(13, 1), (13, 2), (14, 3)]);
    inject(&mut sim, Fault::UnstallDisk { process: P0 });
}

#[test]
fn the_state_of_a_disk_can_be_inspected() {
    let mut sim = writer();
    let process = P0;
    let state = |sim: &Sim| (sim.is_stalled(P0), sim.syncs_under_way(P0), sim.syncs_stalled(P0));
    request(&mut sim, &[append("a"), Op::Sync, replace("bc"), Op::Sync]);
    assert_eq!(state(&sim), (false, 2, 0));
    inject(&mut sim, Fault::StallDisk { process });
    assert_eq!(state(&sim), (true, 2, 2));
    inject(&mut sim, Fault::CompleteSync { process });
    assert_eq!(state(&sim), (true, 2, 1), "one sync is released and will complete");
    sim.run_until(at(1));
    assert_eq!(state(&sim), (true, 1, 1));
    assert_eq!(sim.disk_bytes(P0), 3);
    assert_eq!(sim.disk_capacity(P0), None);
    inject(&mut sim, Fault::LimitDisk { process, bytes: Some(9) });
    let when = CrashPoint::Torn;
    inject(&mut sim, Fault::CrashAtComing { process, coming: 2, when });
    let operations = sim.storage_operations(P0);
    assert_eq!(sim.disk_capacity(P0), Some(9));
    assert_eq!(sim.crash_point(P0), Some((operations + 2, when)));
    inject(&mut sim, Fault::Crash { process });
    assert_eq!(sim.crash_point(P0), None);
    assert_eq!(sim.disk_bytes(P0), 1, "lost data takes no space");
    assert_eq!(state(&sim), (true, 0, 0));
    inject(&mut sim, Fault::HealDisk { process });
    assert_eq!(state(&sim), (false, 0, 0));
    assert_eq!(sim.disk_capacity(P0), None);
}

#[test]
fn a_stalled_disk_can_complete_single_syncs() {
    let mut sim = writer();
    let complete = Fault::CompleteSync { process: P0 };
    request(&mut sim, &[append("a"), Op::Sync, append("b"), Op::Sync, append("c"), Op::Sync]);
    assert_eq!(sim.inject(&complete), Err(FaultError::NothingStalled(P0)), "the disk is not stalled");
    inject(&mut sim, Fault::StallDisk { process: P0 });
    sim.run_until(at(2));
    inject(&mut sim, complete.clone());
    sim.run_until(at(9));
    assert_eq!(durable(&sim), [(2, 1)], "before it was due");
    inject(&mut sim, complete.clone());
    inject(&mut sim, complete.clone());
    assert_eq!(sim.inject(&complete), Err(FaultError::NothingStalled(P0)));
    sim.run_until(at(9));
    assert_eq!(durable(&sim)[1..], [(9, 2), (9, 3)]);
    request(&mut sim, &[append("d"), Op::Sync]);
    inject(&mut sim, complete);
    inject(&mut sim, Fault::Crash { process: P0 });
    assert_eq!(crashed(&sim), Some((1, 0, None)), "the crash comes before other events of the same time");
    inject(&mut sim, Fault::Restart { process: P0 });
    request(&mut sim, &[append("e"), Op::Sync]);
    sim.run_until(at(30));
    assert_eq!(durable(&sim).len(), 3, "a crash does not end the stall, and the released sync is lost");
    inject(&mut sim, Fault::HealDisk { process: P0 });
    sim.run_until(at(30));
    assert_eq!(durable(&sim)[3..], [(30, 5)]);
}

#[test]
fn a_failed_operation_leaves_its_file_unchanged() {
    let mut sim = writer();
    inject(&mut sim, Fault::FailOperation { process: P0, nth: 2 });
    request(&mut sim, &[append("a"), replace("b"), append("c"), Op::Sync]);
    assert_eq!((text(&sim, LOG), text(&sim, META)), ("ac".into(), String::new()));
    assert_eq!(notes(&sim)[1..], [(0, Note::Refused(DiskError::Device)), (0, Note::Done)]);
    let failed = Record::OperationFailed { process: P0, file: META, operation: 2, error: DiskError::Device };
    assert_eq!(sim.observer().iter().filter(|(_, record)| *record == failed).count(), 1);
    inject(&mut sim, Fault::FailOperation { process: P0, nth: 1 });
    inject(&mut sim, Fault::FailOperation { process: P0, nth: 0 });
    request(&mut sim, &[append("d")]);
    assert_eq!(text(&sim, LOG), "acd", "the fault was cancelled");
}

#[test]
fn data_of_a_failed_sync_is_lost_even_if_later_syncs_succeed() {
    for (unsynced, expected) in [(Unsynced::Gone, b"a\0c".to_vec()), (Unsynced::Kept, b"abc".to_vec())] {
        let mut sim = writer();
        request(&mut sim, &[append("a"), Op::Sync]);
        sim.run_until(at(5));
        inject(&mut sim, Fault::FailSync { process: P0, nth: 1, unsynced });
        request(&mut sim, &[append("b"), Op::Sync, append("c"), Op::Sync]);
        sim.run_until(at(10));
        assert_eq!(notes(&sim)[4..], [(9, Note::Failed(2, DiskError::Device)), (9, Note::Durable(3))]);
        assert_eq!(durable(&sim), [(4, 1), (9, 3)]);
        assert_eq!(text(&sim, LOG), "abc", "the data can be read until the crash");
        assert_eq!(survivors(&mut sim, CrashKeeps::Any, false)[0], expected);
        assert_eq!(crashed(&sim), Some((0, 0, None)), "the disk had not reported it as durable");
    }
}

#[test]
fn the_nth_sync_from_now_can_be_made_to_fail() {
    let failed = |nths: &[u32]| {
        let mut sim = writer();
        for nth in nths {
            inject(&mut sim, Fault::FailSync { process: P0, nth: *nth, unsynced: Unsynced::Kept });
        }
        request(&mut sim, &[append("a"), Op::Sync, append("b"), Op::Sync, append("c"), Op::Sync]);
        sim.run_until(at(30));
        let lines = sim.observer().iter();
        let writes = lines.filter_map(|(_, record)| match record {
            Record::WriteFailed { write, .. } => Some(write.0),
            _ => None,
        });
        writes.collect::<Vec<u64>>()
    };
    assert_eq!(failed(&[1]), [1]);
    assert_eq!(failed(&[2]), [2]);
    assert_eq!(failed(&[2, 3]), [3], "a new fault replaces the old one");
    assert_eq!(failed(&[2, 0]), [0; 0], "0 cancels it");
}

#[test]
fn by_default_a_process_stops_when_a_sync_fails() {
    let mut sim = crate::disk_writer::writers(2, 1);
    inject(&mut sim, Fault::FailSync { process: P0, nth: 1, unsynced: Unsynced::Gone });
    request(&mut sim, &[append("b"), Op::Sync]);
    sim.run_until(at(10));
    assert!(!sim.is_up(P0));
    assert_eq!(crashed(&sim), Some((0, 0, None)));
    assert!(!sim.observer().iter().any(|(_, record)| matches!(record, Record::Panicked { .. })));
}

#[test]
fn a_full_disk_rejects_operations_that_do_not_fit() {
    let mut sim = writer();
    request(&mut sim, &[append("abcd"), replace("ef")]);
    inject(&mut sim, Fault::LimitDisk { process: P0, bytes: Some(8) });
    request(&mut sim, &[append("g"), append("hi"), append("j"), append("k"), replace("")]);
    assert_eq!((text(&sim, LOG), text(&sim, META)), ("abcdgj".into(), String::new()));
    let refused = || (0, Note::Refused(DiskError::NoSpace));
    assert_eq!(notes(&sim)[2..], [refused(), refused(), (0, Note::Done)]);
    // The disk needs room for the old and the new contents at the same time.
    request(&mut sim, &[replace("lm"), replace("n")]);
    assert_eq!(text(&sim, META), "lm");
    inject(&mut sim, Fault::LimitDisk { process: P0, bytes: Some(1) });
    request(&mut sim, &[append("o")]);
    inject(&mut sim, Fault::LimitDisk { process: P0, bytes: None });
    request(&mut sim, &[append("p")]);
    assert_eq!(text(&sim, LOG), "abcdgjp");
}

#[test]
fn a_lying_disk_loses_data_that_it_reported_as_durable() {
    for (honesty, told_at) in [(FsyncMode::LiesWhenDue, 4), (FsyncMode::LiesAtOnce, 0)] {
        let mut sim = writer();
        inject(&mut sim, Fault::SetHonesty { process: P0, honesty });
        request(&mut sim, &[append("a"), append("b"), Op::Sync]);
        sim.run_until(at(5));
        assert_eq!(durable(&sim), [(told_at, 1)]);
        request(&mut sim, &[append("c")]);
        assert_eq!(durable_text(&sim, LOG), "");
        let mut honest = sim.clone();
        assert_eq!(survivors(&mut sim, CrashKeeps::Nothing, false)[0], b"");
        assert_eq!(crashed(&sim), Some((0, 2, None)));
        // The next honest sync also makes the earlier data durable.
        inject(&mut honest, Fault::SetHonesty { process: P0, honesty: FsyncMode::Honest });
        request(&mut honest, &[Op::Sync]);
        honest.run_until(at(10));
        assert_eq!(survivors(&mut honest, CrashKeeps::Nothing, false)[0], b"abc");
        assert_eq!(crashed(&honest), Some((0, 0, None)));
    }
}

#[test]
fn a_panic_reports_lost_syncs_like_a_crash() {
    let mut sim = writer();
    inject(&mut sim, Fault::SetHonesty { process: P0, honesty: FsyncMode::LiesAtOnce });
    request(&mut sim, &[append("a"), Op::Sync]);
    sim.run_until(at(1));
    request(&mut sim, &[Op::Panic]);
    let lost = sim.observer().iter().find_map(|(_, record)| match record {
        Record::Panicked { synced_lost, .. } => Some(*synced_lost),
        _ => None,
    });
    assert_eq!(lost, Some(1));
}

#[test]
fn a_process_can_boot_from_prepared_files() {
    let mut sim = unbooted(1, 1);
    sim.put_file(P0, LOG, "lost");
    sim.put_file(P0, LOG, "old ");
    assert_eq!(durable_text(&sim, LOG), "old ");
    sim.boot_all();
    assert_eq!(notes(&sim), [(0, Note::Booted([b"old ".to_vec(), Vec::new()]))]);
    assert_eq!(sim.storage_operations(P0), 0);
    request(&mut sim, &[append("new "), Op::Sync, append("newer"), replace("meta")]);
    sim.run_until(at(5));
    assert_eq!(survivors(&mut sim, CrashKeeps::Nothing, false), [b"old new ".to_vec(), Vec::new()]);
    // Prepared files can be damaged like others.
    let mut sim = unbooted(1, 1);
    sim.put_file(P0, META, "abc");
    let file = Some(META);
    let offset = Some(1);
    let bits = Some(0x20);
    inject(&mut sim, Fault::FlipBits { process: P0, file, offset, bits });
    assert_eq!(reboot(&mut sim)[1], b"aBc");
}

#[test]
#[should_panic(expected = "process 0 is up")]
fn the_files_of_a_running_process_cannot_be_set() {
    let mut sim = writer();
    sim.put_file(P0, LOG, "too late");
}

#[test]
fn the_disk_of_a_crashed_process_can_be_wiped() {
    let mut sim = writer();
    request(&mut sim, &[append("a"), replace("b"), Op::Sync]);
    sim.run_until(at(5));
    let wipe = Fault::WipeDisk { process: P0 };
    assert_eq!(sim.inject(&wipe), Err(FaultError::StillUp(P0)));
    inject(&mut sim, Fault::Crash { process: P0 });
    inject(&mut sim, wipe);
    assert_eq!(reboot(&mut sim), [b"".to_vec(), b"".to_vec()]);
    request(&mut sim, &[append("c"), Op::Sync]);
    sim.run_until(at(10));
    assert_eq!(survivors(&mut sim, CrashKeeps::Nothing, false)[0], b"c");
}

#[test]
fn invalid_disk_faults_are_rejected_and_change_nothing() {
    let mut sim = writer();
    request(&mut sim, &[append("a"), Op::Sync]);
    let digest = sim.digest();

    let unknown = ProcessId(1);
    let when = CrashPoint::Before;
    for (fault, error) in [
        (Fault::StallDisk { process: unknown }, FaultError::UnknownProcess(unknown)),
        (
            Fault::SetDisk { process: unknown, quality: constant(1, 1, 1) },
            FaultError::UnknownProcess(unknown),
        ),
        (
            Fault::SetCrashMode { process: unknown, mode: CrashMode::default() },
            FaultError::UnknownProcess(unknown),
        ),
        (Fault::Misdirect { process: P0, file: FileId(2), offset: None }, FaultError::UnknownFile(FileId(2))),
        (
            Fault::FlipBits { process: P0, file: Some(FileId(9)), offset: None, bits: None },
            FaultError::UnknownFile(FileId(9)),
        ),
        (Fault::CompleteSync { process: P0 }, FaultError::NothingStalled(P0)),
        (
            Fault::CrashAt { process: P0, operation: 2, when },
            FaultError::OperationPast { process: P0, operations: 2 },
        ),
        (
            Fault::CrashAtComing { process: P0, coming: 0, when },
            FaultError::OperationPast { process: P0, operations: 2 },
        ),
    ] {
        assert_eq!(sim.inject(&fault), Err(error), "{fault:?}");
    }
    assert_eq!(sim.digest(), digest);
}
