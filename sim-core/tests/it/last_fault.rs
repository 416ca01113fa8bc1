//! The time of the last fault.

use crate::common::{BEAT_KIND, P, Sim, at, broadcaster, inject, ms, steady};
use sim_core::{ClockChange, Fate, Fault, InFlight, MessagePin};

const ISOLATE: Fault = Fault::Isolate { process: sim_core::ProcessId(1), in_flight: InFlight::Drop };

/// Returns a run that has injected each fault at its millisecond, and has reached 100 ms.
fn run(faults: &[(u64, Fault)]) -> Sim {
    let mut sim = broadcaster(&steady(2), 1, 1);
    for (millis, fault) in faults {
        sim.run_until(at(*millis));
        inject(&mut sim, fault.clone());
    }
    sim.run_until(at(100));
    sim
}

#[test]
fn a_fault_counts_when_it_begins_and_when_it_ends() {
    assert_eq!(run(&[]).last_fault(), None);
    assert_eq!(run(&[(5, ISOLATE)]).last_fault(), Some(at(5)));
    assert_eq!(run(&[(5, ISOLATE), (30, Fault::Heal), (50, Fault::Heal)]).last_fault(), Some(at(30)));

    let heal = Fault::HealDisk { process: P(0) };
    let stalled = [(5, Fault::StallDisk { process: P(0) }), (30, heal.clone()), (50, heal)];
    assert_eq!(run(&stalled).last_fault(), Some(at(30)));
}

#[test]
fn clocks_and_the_setup_of_a_run_do_not_count() {
    let drift = Fault::SetClock { process: P(0), clock: ClockChange::Drift { ppm: 0 } };
    assert_eq!(run(&[(0, ISOLATE), (5, drift)]).last_fault(), None);
    assert_eq!(run(&[(0, ISOLATE), (5, Fault::Heal)]).last_fault(), Some(at(5)));
}

#[test]
fn a_clog_counts_when_it_ends_by_itself_or_is_healed() {
    let clog = |millis| (5, Fault::Clog { from: P(0), to: P(1), span: ms(millis) });
    assert_eq!(run(&[clog(40), (60, Fault::Heal)]).last_fault(), Some(at(45)));
    assert_eq!(run(&[clog(40), (20, Fault::Heal)]).last_fault(), Some(at(20)));
    assert_eq!(run(&[clog(500)]).last_fault(), Some(at(5)));
}

#[test]
fn a_pin_counts_if_it_drops_a_message_or_is_slower_than_the_link() {
    let with = |fate| {
        let mut sim = broadcaster(&steady(2), 1, 1);
        let (epoch, ordinal) = (None, Some(2));
        sim.pin_message(MessagePin {
            from: P(0),
            to: P(1),
            kind: BEAT_KIND,
            epoch,
            ordinal,
            only_data: false,
            fate,
        });
        sim.run_until(at(100));
        sim.last_fault()
    };
    assert_eq!([Fate::Drop, Fate::Latency(ms(3))].map(with), [Some(at(30)); 2]);
    assert_eq!(with(Fate::Latency(ms(2))), None);
}
