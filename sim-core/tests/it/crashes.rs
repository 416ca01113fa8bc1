//! What survives a crash, and crashes at exact storage operations.

use crate::common::{at, inject};
use crate::disk_writer::{
    LOG, Note, Op, P0, Sim, append, crashed, durable, notes, reboot, replace, request, survivors, writer,
    writers,
};
use sim_core::{CrashKeeps, CrashPoint, Fault, FsyncMode, ProcessId, Record};
use std::collections::BTreeSet;

/// The ten storage operations of the process in these tests, in order.
const HISTORY: [DiskStep; 10] = [
    DiskStep::Append("abc"),
    DiskStep::Replace("first"),
    DiskStep::Sync,
    DiskStep::Append("de"),
    DiskStep::Replace("second"),
    DiskStep::Sync,
    DiskStep::Completion { of: 3 },
    DiskStep::Completion { of: 6 },
    DiskStep::Append("fgh"),
    DiskStep::Sync,
];

#[derive(Clone, Copy, Debug)]
enum DiskStep {
    Append(&'static str),
    Replace(&'static str),
    Sync,
    /// The completion of the sync with this number.
    Completion {
        of: u64,
    },
}

fn did(number: u64) -> DiskStep {
    let mut numbered = (1..).zip(HISTORY);
    numbered.find(|(k, _)| *k == number).expect("there are ten operations").1
}

fn play(sim: &mut Sim) {
    request(sim, &[append("abc"), replace("first"), Op::Sync]);
    sim.run_until(at(1));
    if sim.is_up(P0) {
        request(sim, &[append("de"), replace("second"), Op::Sync]);
    }
    sim.run_until(at(9));
    if sim.is_up(P0) {
        request(sim, &[append("fgh"), Op::Sync]);
    }
    sim.run_until(at(12));
}

type Files = [Vec<u8>; 2];

/// Returns the files after all operations below `number`.
fn after(number: u64) -> Files {
    let mut files: Files = Default::default();
    for (did, _) in HISTORY.iter().zip(1..number) {
        match did {
            DiskStep::Append(text) => files[0].extend(text.as_bytes()),
            DiskStep::Replace(text) => files[1] = text.as_bytes().to_vec(),
            DiskStep::Sync | DiskStep::Completion { .. } => {}
        }
    }
    files
}

/// Returns the files after all operations below `number`, with each proper prefix of the append that follows,
/// if there is one.
fn torn(number: u64) -> Vec<Files> {
    let DiskStep::Append(text) = did(number) else { return vec![after(number)] };
    let with = |length: usize| {
        let mut files = after(number);
        files[0].extend(&text.as_bytes()[..length]);
        files
    };
    (0..text.len()).map(with).collect()
}

/// Returns the possible contents of the files after a crash, if the disk's crash mode keeps nothing.
fn possible(number: u64, when: CrashPoint) -> Vec<Files> {
    let is_complete = |k: u64| k < number || (k == number && when == CrashPoint::After);
    let complete = (1..).zip(&HISTORY).filter_map(|(k, did)| match did {
        DiskStep::Completion { of } if is_complete(k) => Some(*of),
        _ => None,
    });
    let durable = complete.max().unwrap_or(1);
    match (when, did(number)) {
        (CrashPoint::Torn, DiskStep::Append(_) | DiskStep::Replace(_)) => torn(number),
        (CrashPoint::Torn, DiskStep::Sync | DiskStep::Completion { .. }) => {
            (durable..=number).flat_map(torn).collect()
        }
        (CrashPoint::Before | CrashPoint::After, _) => vec![after(durable)],
    }
}

#[test]
fn a_process_can_crash_at_every_one_of_its_operations() {
    let mut found = BTreeSet::new();
    for seed in 0..60 {
        for operation in 1..=10 {
            for when in [CrashPoint::Before, CrashPoint::Torn, CrashPoint::After] {
                let mut sim = writers(2, seed);
                inject(&mut sim, Fault::CrashAt { process: P0, operation, when });
                play(&mut sim);

                let what = format!("seed {seed}, {when:?} {operation}");
                assert!(!sim.is_up(P0), "{what}");
                assert_eq!(sim.storage_operations(P0), operation, "{what}");
                assert_eq!(crashed(&sim).map(|(_, _, operation)| operation), Some(Some(operation)), "{what}");
                let lines = sim.observer();
                let crash = lines.iter().position(|(_, record)| matches!(record, Record::Crashed { .. }));
                let rest = &lines[crash.unwrap() + 1..];
                let is_his = |record: &Record<_, _>| record.process() == Some(P0);
                assert!(!rest.iter().any(|(_, record)| is_his(record)), "{what}: {rest:?}");

                let files = reboot(&mut sim);
                assert!(possible(operation, when).contains(&files), "{what}: {files:?}");
                found.insert((operation, files));
            }
        }
    }

    for operation in 1..=10 {
        let all: BTreeSet<_> = [CrashPoint::Before, CrashPoint::Torn, CrashPoint::After]
            .into_iter()
            .flat_map(|when| possible(operation, when))
            .map(|files| (operation, files))
            .collect();
        let missing: Vec<_> = all.difference(&found).collect();
        assert!(missing.is_empty(), "these possible outcomes never happened: {missing:?}");
    }
}

#[test]
fn nothing_after_a_crash_point_has_an_effect() {
    let mut sim = writers(2, 1);
    inject(&mut sim, Fault::CrashAt { process: P0, operation: 2, when: CrashPoint::After });
    request(&mut sim, &[append("a"), append("b"), append("c"), Op::Sync, Op::Panic]);
    assert_eq!(notes(&sim).len(), 1, "only the note of its boot");
    assert_eq!(crashed(&sim), Some((0, 0, Some(2))));
    assert_eq!(sim.stats().traffic(None, None).messages, 0);
    assert!(!sim.observer().iter().any(|(_, record)| matches!(record, Record::Panicked { .. })));
    sim.run_until(at(20));
    assert!(durable(&sim).is_empty());
    // The same holds for a process that stops itself.
    inject(&mut sim, Fault::Restart { process: P0 });
    request(&mut sim, &[Op::Stop, append("d"), Op::Sync, Op::Panic]);
    assert_eq!(crashed(&sim), Some((0, 0, None)));
    assert_eq!(sim.storage_operations(P0), 2);
    assert!(!sim.is_up(P0));
}

#[test]
fn a_process_can_stop_while_it_boots() {
    let mut sim = writer();
    request(&mut sim, &[replace("stop"), Op::Sync]);
    sim.run_until(at(5));
    inject(&mut sim, Fault::Crash { process: P0 });
    inject(&mut sim, Fault::Restart { process: P0 });
    assert!(!sim.is_up(P0));
    assert!(sim.process(P0).is_none());
    assert_eq!(sim.observer().iter().filter(|(_, r)| matches!(r, Record::Crashed { .. })).count(), 2);
}

#[test]
fn a_crash_point_can_be_relative_can_be_disarmed_and_ends_with_any_crash() {
    let mut sim = writer();
    request(&mut sim, &[append("a"), append("b")]);
    let coming = Fault::CrashAtComing { process: P0, coming: 2, when: CrashPoint::Before };
    inject(&mut sim, coming.clone());
    request(&mut sim, &[append("c")]);
    inject(&mut sim, Fault::DisarmCrash { process: P0 });
    request(&mut sim, &[append("d")]);
    assert!(sim.is_up(P0));
    inject(&mut sim, coming.clone());
    inject(&mut sim, Fault::Crash { process: P0 });
    inject(&mut sim, Fault::Restart { process: P0 });
    request(&mut sim, &[append("e"), append("f"), append("g")]);
    assert!(sim.is_up(P0));
    inject(&mut sim, coming);
    request(&mut sim, &[append("h"), append("i")]);
    assert_eq!(crashed(&sim), Some((0, 0, Some(9))));
}

/// Returns what can be left of three appends without a sync, from many seeds.
fn outcomes(kept: CrashKeeps, is_torn: bool) -> BTreeSet<String> {
    let outcome = |seed| {
        let mut sim = writers(2, seed);
        request(&mut sim, &[append("ab"), append("cd"), append("ef")]);
        String::from_utf8(survivors(&mut sim, kept, is_torn)[0].clone()).expect("the file is text")
    };
    (0..400).map(outcome).collect()
}

#[test]
fn a_crash_keeps_what_the_crash_mode_says() {
    let set = |texts: &[&str]| texts.iter().map(ToString::to_string).collect::<BTreeSet<_>>();
    assert_eq!(outcomes(CrashKeeps::Nothing, true), set(&[""]));
    assert_eq!(outcomes(CrashKeeps::Prefix, false), set(&["", "ab", "abcd", "abcdef"]));
    assert_eq!(outcomes(CrashKeeps::Prefix, true), set(&["", "a", "ab", "abc", "abcd", "abcde", "abcdef"]));
    let any = ["", "ab", "\0\0cd", "abcd", "\0\0\0\0ef", "ab\0\0ef", "\0\0cdef", "abcdef"];
    assert_eq!(outcomes(CrashKeeps::Any, false), set(&any));
    let torn =
        ["a", "\0\0", "\0\0c", "abc", "\0\0\0\0", "\0\0\0\0e", "ab\0\0", "ab\0\0e", "\0\0cde", "abcde"];
    assert_eq!(outcomes(CrashKeeps::Any, true), &set(&any) | &(&set(&torn) | &set(&["\0\0cd"])));
}

#[test]
fn appends_to_a_replacement_are_lost_with_it() {
    let to_meta = |text: &str| Op::Append(sim_core::FileId(1), text.into());
    let outcome = |seed| {
        let mut sim = writers(2, seed);
        request(&mut sim, &[replace("old"), Op::Sync]);
        sim.run_until(at(5));
        request(&mut sim, &[replace("new"), to_meta("er")]);
        String::from_utf8(survivors(&mut sim, CrashKeeps::Any, false)[1].clone()).unwrap()
    };
    let found: BTreeSet<String> = (0..100).map(outcome).collect();
    assert_eq!(found, ["old", "new", "newer"].map(ToString::to_string).into());
}

#[test]
fn what_survives_a_crash_is_durable() {
    let mut seen = 0;
    for seed in 0..50 {
        let mut sim = writers(2, seed);
        inject(&mut sim, Fault::SetHonesty { process: P0, honesty: FsyncMode::LiesAtOnce });
        request(&mut sim, &[append("ab"), Op::Sync]);
        sim.run_until(at(1));
        let found = survivors(&mut sim, CrashKeeps::Any, false)[0].clone();
        let lost = u32::from(found.is_empty());
        assert_eq!(crashed(&sim), Some((0, lost, None)), "data that survives is not counted as lost");
        assert_eq!(sim.durable_file(P0, LOG), found);
        assert_eq!(survivors(&mut sim, CrashKeeps::Nothing, false)[0], found);
        seen += lost;
    }
    assert!((10..40).contains(&seen), "{seen}");
}

#[test]
fn what_survives_a_crash_does_not_depend_on_other_events() {
    let outcome = |extra: bool| {
        let mut sim = writers(2, 7);
        if extra {
            assert!(sim.request(ProcessId(1), vec![append("x"), Op::Sync]));
            inject(&mut sim, Fault::Crash { process: ProcessId(1) });
        }
        request(&mut sim, &[append("ab"), append("cd"), append("ef"), append("gh")]);
        survivors(&mut sim, CrashKeeps::Any, true)
    };
    assert_eq!(outcome(false), outcome(true));
}

#[test]
fn a_crash_point_also_applies_to_a_paused_process() {
    let mut sim = writer();
    request(&mut sim, &[append("a"), Op::Sync]);
    inject(&mut sim, Fault::CrashAtComing { process: P0, coming: 1, when: CrashPoint::After });
    inject(&mut sim, Fault::Pause { process: P0 });
    sim.run_until(at(5));
    assert_eq!(crashed(&sim), Some((0, 0, Some(3))));
    assert_eq!(notes(&sim).last(), Some(&(0, Note::Done)));
    assert_eq!(reboot(&mut sim)[0], b"a");
}
