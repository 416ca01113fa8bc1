//! Clocks that drift and jump, and the timers that run by them.

use crate::common::{BEAT, Config, Note, P, Sim, at, ms, notes, start};
use sim_core::{ClockChange, Fault, FaultError, LocalTime, Settings, Span, VirtualTime};

/// Starts one process that beats every 10 ms by its own clock.
fn beater() -> Sim {
    start(&Settings::default(), &[Config::default()], 1)
}

fn set(sim: &mut Sim, clock: ClockChange) {
    sim.inject(&Fault::SetClock { process: P(0), clock }).expect("a possible clock");
}

/// Returns when the timer of process 0 fired, in nanoseconds.
fn beats(sim: &Sim) -> Vec<u64> {
    let is_beat = |record: &_| matches!(record, sim_core::Record::TimerFired { .. });
    sim.observer().iter().filter(|(_, record)| is_beat(record)).map(|(stamp, _)| stamp.at.nanos()).collect()
}

#[test]
fn an_unchanged_clock_is_right() {
    let mut sim = beater();
    sim.run_until(at(25));
    assert_eq!(sim.clock(P(0)), LocalTime(25_000_000));
    assert_eq!(beats(&sim), [10_000_000, 20_000_000]);
}

#[test]
fn timers_of_a_fast_clock_fire_early_and_those_of_a_slow_clock_late() {
    for (ppm, expected) in [
        (500_000, [6_666_667, 13_333_334, 20_000_001]),
        (-500_000, [20_000_000, 40_000_000, 60_000_000]),
        (1, [9_999_991, 19_999_982, 29_999_973]),
    ] {
        let mut sim = beater();
        set(&mut sim, ClockChange::Drift { ppm });
        sim.run_until(at(75));
        assert_eq!(beats(&sim)[..3], expected);
    }
}

#[test]
fn an_armed_timer_fires_when_its_clock_has_counted_the_rest_of_the_delay() {
    let mut sim = beater();
    sim.run_until(at(4));
    set(&mut sim, ClockChange::Drift { ppm: -500_000 });
    sim.run_until(at(8));
    assert_eq!(sim.clock(P(0)), LocalTime(6_000_000));
    set(&mut sim, ClockChange::Drift { ppm: 250_000 });
    sim.run_until(at(12));
    // 4 ms, then 2 ms in 4 ms, then 4 ms in 3.2 ms.
    assert_eq!(beats(&sim), [11_200_000]);
    set(&mut sim, ClockChange::Drift { ppm: 0 });
    sim.run_until(at(22));
    // 1 ms in 0.8 ms, then 9 ms.
    assert_eq!(beats(&sim)[1..], [21_000_000]);
    assert_eq!(sim.clock(P(0)), LocalTime(21_000_000), "the error stays");
}

#[test]
fn a_jump_changes_the_clock_but_no_timer() {
    let mut sim = beater();
    sim.run_until(at(4));
    set(&mut sim, ClockChange::Ahead { by: ms(1_000) });
    assert_eq!(sim.clock(P(0)), LocalTime(1_004_000_000));
    sim.run_until(at(14));
    set(&mut sim, ClockChange::Back { by: ms(5_000) });
    assert_eq!(sim.clock(P(0)), LocalTime(0), "never below zero");
    sim.run_until(at(24));
    assert_eq!(sim.clock(P(0)), LocalTime(10_000_000), "it continues from there");
    set(&mut sim, ClockChange::Right);
    assert_eq!(sim.clock(P(0)), LocalTime(24_000_000));
    sim.run_until(at(35));
    assert_eq!(beats(&sim), [10_000_000, 20_000_000, 30_000_000]);
}

#[test]
fn jumps_add_up_and_opposite_jumps_cancel() {
    let mut sim = beater();
    set(&mut sim, ClockChange::Drift { ppm: 100_000 });
    sim.run_until(at(10));
    for (change, shown) in [
        (ClockChange::Ahead { by: ms(7) }, 18_000_000),
        (ClockChange::Ahead { by: ms(5) }, 23_000_000),
        (ClockChange::Back { by: ms(5) }, 18_000_000),
        (ClockChange::Back { by: ms(9) }, 9_000_000),
        (ClockChange::Drift { ppm: -500_000 }, 9_000_000),
        (ClockChange::Right, 10_000_000),
        (ClockChange::Ahead { by: ms(1) }, 11_000_000),
    ] {
        set(&mut sim, change);
        assert_eq!(sim.clock(P(0)), LocalTime(shown), "after {change:?}");
    }
    sim.run_until(at(30));
    assert_eq!(sim.clock(P(0)), LocalTime(31_000_000), "the jump stays");
    sim.inject(&Fault::Crash { process: P(0) }).unwrap();
    sim.inject(&Fault::Restart { process: P(0) }).unwrap();
    assert_eq!(
        sim.clock(P(0)),
        LocalTime(31_000_000),
        "the clock belongs to the machine, not to the process"
    );
}

#[test]
fn a_wandering_clock_is_right_after_each_period() {
    let mut sim = beater();
    set(&mut sim, ClockChange::Wander { ppm: 500_000, period: ms(20) });
    sim.run_until(at(40));
    // 15 ms in the first half of a period, 5 ms in the second. Each beat starts when the last one was
    // handled.
    assert_eq!(beats(&sim), [6_666_667, 20_000_001, 26_666_668]);
    assert_eq!(sim.clock(P(0)), LocalTime(40_000_000));
}

#[test]
fn changing_one_clock_leaves_the_others_alone() {
    let mut sim = start(&Settings::default(), &[Config::default(), Config::default()], 1);
    sim.run_until(at(13));
    set(&mut sim, ClockChange::Drift { ppm: 300_000 });
    sim.run_until(at(43));
    assert_eq!(sim.clock(P(0)), LocalTime(52_000_000));
    assert_eq!(sim.clock(P(1)), LocalTime(43_000_000));
    assert_eq!(sim.process(P(0)).unwrap().beat, 5);
    assert_eq!(sim.process(P(1)).unwrap().beat, 4);
}

#[test]
fn the_timers_of_a_paused_process_fire_late_whatever_its_clock_does() {
    let mut sim = beater();
    sim.inject(&Fault::Pause { process: P(0) }).unwrap();
    sim.run_until(at(30));
    set(&mut sim, ClockChange::Drift { ppm: -500_000 });
    sim.inject(&Fault::Resume { process: P(0) }).unwrap();
    set(&mut sim, ClockChange::Drift { ppm: -400_000 });
    sim.run_until(at(47));
    assert_eq!(beats(&sim), [30_000_000, 46_666_667]);
}

#[test]
fn a_timer_fired_early_during_a_pause_is_handled_at_the_resume_whatever_the_clock_does() {
    for before in [None, Some(ClockChange::Drift { ppm: 100_000 })] {
        let mut sim = beater();
        if let Some(change) = before {
            set(&mut sim, change);
        }
        sim.run_until(at(2));
        sim.inject(&Fault::Pause { process: P(0) }).unwrap();
        assert!(sim.timer(P(0), BEAT).fire());
        sim.run_until(at(4));
        sim.inject(&Fault::Resume { process: P(0) }).unwrap();
        set(&mut sim, ClockChange::Drift { ppm: -500_000 });
        sim.run_until(at(25));
        assert_eq!(beats(&sim), [4_000_000, 24_000_000], "{before:?}");
    }
}

#[test]
fn a_clock_keeps_running_while_its_process_is_down() {
    let mut sim = beater();
    set(&mut sim, ClockChange::Drift { ppm: 100_000 });
    sim.inject(&Fault::Crash { process: P(0) }).unwrap();
    sim.run_until(at(20));
    assert!(beats(&sim).is_empty());
    sim.inject(&Fault::Restart { process: P(0) }).unwrap();
    assert_eq!(sim.clock(P(0)), LocalTime(22_000_000));
    sim.run_until(at(30));
    assert_eq!(beats(&sim), [29_090_910]);
}

#[test]
fn a_process_sees_only_its_own_clock() {
    let config = [Config { notes_clock: true, ..Config::default() }];
    let mut sim = start(&Settings::default(), &config, 1);
    set(&mut sim, ClockChange::Ahead { by: Span::from_secs(3) });
    sim.run_until(at(12));
    assert_eq!(notes(&sim, 0)[1..], [(10, Note::Clock(3_010_000_000))]);
    assert_eq!(sim.now(), VirtualTime::ZERO.after(ms(12)));
}

#[test]
fn invalid_clock_changes_are_rejected() {
    let mut sim = beater();
    let clock = ClockChange::Drift { ppm: 600_000 };
    let before = sim.digest();
    let refused = sim.inject(&Fault::SetClock { process: P(0), clock });
    assert_eq!(refused, Err(FaultError::ImpossibleClock(clock)));
    assert_eq!(refused.unwrap_err().to_string(), "the rate of a clock can be off by at most 500000 ppm");
    assert_eq!(sim.digest(), before);
}
