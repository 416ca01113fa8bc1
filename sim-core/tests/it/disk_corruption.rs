//! Damaged disks: flipped bits, misdirected appends, and replacements that remove the damage.

use crate::common::{at, inject};
use crate::disk_writer::{
    LOG, META, Op, P0, Sim, append, durable_text, reboot, replace, request, survivors, text, writer,
};
use sim_core::{CrashKeeps, Fault, FaultError};

#[test]
fn flipped_bits_are_visible_after_a_restart() {
    let mut sim = writer();
    request(&mut sim, &[append("abc"), Op::Sync]);
    let flip = |file, offset, bits| Fault::FlipBits { process: P0, file, offset, bits };
    assert_eq!(
        sim.inject(&flip(Some(LOG), Some(0), None)),
        Err(FaultError::NothingThere(P0)),
        "the data is not durable yet"
    );
    sim.run_until(at(5));
    inject(&mut sim, flip(Some(LOG), Some(1), Some(0x20)));
    assert_eq!(sim.inject(&flip(Some(LOG), Some(3), None)), Err(FaultError::NothingThere(P0)));
    assert_eq!(sim.inject(&flip(Some(META), None, None)), Err(FaultError::NothingThere(P0)));
    assert_eq!(sim.inject(&flip(None, None, Some(0))), Err(FaultError::NoBits));
    assert_eq!(text(&sim, LOG), "abc", "the process still reads the correct data");
    assert_eq!(durable_text(&sim, LOG), "aBc");
    request(&mut sim, &[append("d"), Op::Sync]);
    sim.run_until(at(10));
    assert_eq!(survivors(&mut sim, CrashKeeps::Nothing, false)[0], b"aBcd");
    // A random bit of a random byte, on the disk of a process that is down.
    inject(&mut sim, Fault::Crash { process: P0 });
    inject(&mut sim, flip(None, None, None));
    let found = reboot(&mut sim)[0].clone();
    let turned: u32 = found.iter().zip(b"aBcd").map(|(one, other)| (one ^ other).count_ones()).sum();
    assert_eq!(found.len(), 4);
    assert_eq!(turned, 1);
}

#[test]
fn a_replacement_removes_damage() {
    for (is_synced, expected) in [(true, b"new".to_vec()), (false, b"Old".to_vec())] {
        let mut sim = writer();
        request(&mut sim, &[replace("old"), Op::Sync]);
        sim.run_until(at(5));
        request(&mut sim, &[replace("new"), Op::Sync]);
        inject(
            &mut sim,
            Fault::FlipBits { process: P0, file: Some(META), offset: Some(0), bits: Some(0x20) },
        );
        if is_synced {
            sim.run_until(at(10));
        }
        assert_eq!(survivors(&mut sim, CrashKeeps::Nothing, false)[1], expected);
    }
}

#[test]
fn a_misdirected_append_overwrites_older_bytes() {
    for (offset, expected) in [(Some(1), "aXYd\0\0f"), (Some(4), "abcdXYf"), (Some(6), "abcd\0\0X")] {
        let mut sim = writer();
        request(&mut sim, &[append("abcd"), Op::Sync]);
        inject(&mut sim, Fault::Misdirect { process: P0, file: LOG, offset });
        request(&mut sim, &[replace("z"), append("XY"), append("f"), Op::Sync]);
        sim.run_until(at(10));
        assert_eq!(text(&sim, LOG), "abcdXYf", "the process still reads the correct data");
        assert_eq!(
            String::from_utf8(survivors(&mut sim, CrashKeeps::Nothing, false)[0].clone()).unwrap(),
            expected
        );
    }
    let mut sim = writer();
    request(&mut sim, &[append("abcd")]);
    inject(&mut sim, Fault::Misdirect { process: P0, file: LOG, offset: None });
    request(&mut sim, &[append("X"), Op::Sync]);
    sim.run_until(at(10));
    let found = survivors(&mut sim, CrashKeeps::Nothing, false)[0].clone();
    assert_eq!(found.len(), 5);
    assert_eq!(found[4], 0);
    assert_eq!(found.iter().filter(|byte| **byte == b'X').count(), 1);
}

#[test]
fn a_misdirected_append_counts_once_its_bytes_are_on_disk() {
    let mut sim = writer();
    inject(&mut sim, Fault::Misdirect { process: P0, file: LOG, offset: Some(0) });
    request(&mut sim, &[append("abc")]);
    assert_eq!(sim.misdirected_appends(P0, LOG), 0, "it is not on disk yet");
    let mut lost = sim.clone();
    let mut kept = sim.clone();
    survivors(&mut lost, CrashKeeps::Nothing, false);
    assert_eq!(lost.misdirected_appends(P0, LOG), 0, "the crash removed it");
    request(&mut kept, &[Op::Sync]);
    kept.run_until(at(10));
    assert_eq!(kept.misdirected_appends(P0, LOG), 1);
    survivors(&mut kept, CrashKeeps::Nothing, false);
    assert_eq!(kept.misdirected_appends(P0, LOG), 1, "once");
    let counts: Vec<u64> = (0..20)
        .map(|number| {
            let mut sim = sim.clone();
            request(&mut sim, &(0..number).map(|_| append("d")).collect::<Vec<_>>());
            survivors(&mut sim, CrashKeeps::Any, false);
            sim.misdirected_appends(P0, LOG)
        })
        .collect();
    assert!(counts.iter().all(|count| *count <= 1) && counts.contains(&1), "{counts:?}");
}

#[test]
fn a_durable_replacement_starts_a_new_generation_of_a_file() {
    let mut sim = writer();
    request(&mut sim, &[append("a"), Op::Sync]);
    sim.run_until(at(10));
    assert_eq!(sim.last_replacement(P0, LOG), 0, "it grew");
    request(&mut sim, &[replace("b")]);
    assert_eq!(sim.last_replacement(P0, META), 0, "it is not durable yet");
    request(&mut sim, &[Op::Sync]);
    sim.run_until(at(20));
    let first = sim.last_replacement(P0, META);
    request(&mut sim, &[replace("c"), Op::Sync]);
    sim.run_until(at(30));
    let second = sim.last_replacement(P0, META);
    assert!(0 < first && first < second);
    // A replacement either survives a crash or is lost.
    for_crashes(&sim, &[replace("d")], |crashed, survivors| {
        assert_eq!(crashed.last_replacement(P0, META) > second, survivors[1] == b"d");
        survivors[1] == b"d"
    });
}

#[test]
fn a_misdirected_append_belongs_to_the_generation_that_it_was_made_in() {
    let onto = |text: &str| Op::Append(META, text.into());
    let mut sim = writer();
    request(&mut sim, &[onto("ab"), Op::Sync]);
    sim.run_until(at(10));
    inject(&mut sim, Fault::Misdirect { process: P0, file: META, offset: Some(0) });
    let is_gone = |sim: &Sim| sim.last_misdirected(P0, META) < sim.last_replacement(P0, META);
    for (ops, expected) in [(vec![onto("X"), replace("z")], true), (vec![replace("z"), onto("X")], false)] {
        let mut synced = sim.clone();
        request(&mut synced, &ops);
        request(&mut synced, &[Op::Sync]);
        synced.run_until(at(20));
        assert_eq!(synced.misdirected_appends(P0, META), 1, "{ops:?}");
        assert_eq!(is_gone(&synced), expected, "{ops:?}");
    }
    for_crashes(&sim, &[onto("X"), replace("z")], |crashed, survivors| {
        let is_there = crashed.misdirected_appends(P0, META) == 1 && !is_gone(crashed);
        assert_eq!(is_there, survivors[1] == b"Xb\0", "{:?}", survivors[1]);
        survivors[1] == b"z"
    });
}

/// Checks the result of crashes that can keep any operation. The check must return true for some of them and
/// false for others.
fn for_crashes(sim: &Sim, ops: &[Op], look: impl Fn(&Sim, &[Vec<u8>]) -> bool) {
    let looked: Vec<bool> = (0..20)
        .map(|number| {
            let mut sim = sim.clone();
            request(&mut sim, &(0..number).map(|_| append("d")).collect::<Vec<_>>());
            request(&mut sim, ops);
            let survivors = survivors(&mut sim, CrashKeeps::Any, false);
            look(&sim, &survivors)
        })
        .collect();
    assert!(looked.contains(&true) && looked.contains(&false));
}
