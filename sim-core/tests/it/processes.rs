//! Crashes, restarts, pauses, timers and panics of processes.

use crate::common::{ALARM, BEAT, Config, Note, P, at, durable, ms, notes, received, start};
use sim_core::{DiskQuality, Fault, Latency, Record, Settings, Simulation, Span, Step};

fn settings(write: u64) -> Settings {
    Settings { disk: disk(Latency::Constant(ms(write))), ..Settings::default() }
}

fn disk(write: Latency) -> DiskQuality {
    DiskQuality { write, ..DiskQuality::default() }
}

fn writer() -> Vec<Config> {
    vec![Config { writes: true, ..Config::default() }]
}

#[test]
fn a_crash_loses_data_that_is_not_durable() {
    let mut sim = start(&settings(4), &writer(), 1);
    sim.run_until(at(33));
    assert_eq!(durable(&sim), 2, "the write of 30 ms is durable at 34 ms");
    sim.inject(&Fault::Crash { process: P(0) }).unwrap();
    sim.run_until(at(40));
    assert_eq!(durable(&sim), 2);
    assert!(sim.observer().iter().any(|(_, r)| matches!(r, Record::Crashed { writes_lost: 1, .. })));
    assert!(sim.process(P(0)).is_none());
    sim.inject(&Fault::Restart { process: P(0) }).unwrap();
    sim.run_until(at(65));
    let began: Vec<_> =
        notes(&sim, 0).into_iter().filter(|(_, n)| matches!(n, Note::Booted { .. })).collect();
    assert_eq!(began, [(0, Note::Booted { from_disk: 0 }), (40, Note::Booted { from_disk: 2 })]);
    assert_eq!(durable(&sim), 4, "beats 3 and 4 again, at 50 and 60 ms");
}

#[test]
fn syncs_complete_in_order_even_with_random_latencies() {
    let disk = disk(Latency::Uniform(Span::ZERO, ms(60)));
    let mut sim = start(&Settings { disk, ..Settings::default() }, &writer(), 2);
    sim.run_until(at(3_000));
    let ids: Vec<u64> = sim
        .observer()
        .iter()
        .filter_map(|(_, r)| match r {
            Record::WriteDurable { write, .. } => Some(write.0),
            _ => None,
        })
        .collect();
    assert!(ids.len() > 250);
    assert!(ids.is_sorted());
    let notified = notes(&sim, 0).into_iter().filter(|(_, n)| matches!(n, Note::Durable { .. })).count();
    assert_eq!(notified, ids.len());
}

#[test]
fn messages_to_a_crashed_process_are_lost() {
    let mut sim = crate::common::broadcaster(&settings(1), 1, 1);
    sim.run_until(at(15));
    sim.inject(&Fault::Crash { process: P(1) }).unwrap();
    sim.run_until(at(35));
    sim.inject(&Fault::Restart { process: P(1) }).unwrap();
    sim.run_until(at(45));
    assert_eq!(received(&sim, 1), [(11, 1), (41, 4)]);
}

#[test]
fn a_paused_process_handles_everything_late_and_in_order() {
    let mut sim = crate::common::broadcaster(&settings(1), 1, 1);
    sim.run_until(at(15));
    sim.inject(&Fault::Pause { process: P(1) }).unwrap();
    assert!(sim.request(P(1), 5), "the process is up and will handle the request later");
    sim.run_until(at(35));
    assert_eq!(received(&sim, 1).len(), 1);
    sim.inject(&Fault::Resume { process: P(1) }).unwrap();
    sim.run_until(at(35));
    let expected = [
        (11, Note::Received { from: 0, beat: 1 }),
        (35, Note::Request(5)),
        (35, Note::Received { from: 0, beat: 2 }),
        (35, Note::Received { from: 0, beat: 3 }),
    ];
    assert_eq!(notes(&sim, 1)[1..], expected);
}

#[test]
fn a_pause_delays_timers_but_not_the_disk() {
    let mut sim = start(&settings(4), &writer(), 1);
    sim.run_until(at(11));
    sim.inject(&Fault::Pause { process: P(0) }).unwrap();
    sim.run_until(at(28));
    assert_eq!(durable(&sim), 1, "the disk continues during the pause");
    sim.inject(&Fault::Resume { process: P(0) }).unwrap();
    sim.run_until(at(28));
    assert_eq!(notes(&sim, 0).last(), Some(&(28, Note::Durable { beat: 1 })));
    assert_eq!(sim.process(P(0)).unwrap().beat, 2, "the beat of 20 ms came at 28 ms");
    sim.run_until(at(38));
    assert_eq!(sim.process(P(0)).unwrap().beat, 3, "the next beat comes 10 ms after that");
}

#[test]
fn a_crash_during_a_pause_loses_everything_that_waited() {
    let mut sim = crate::common::broadcaster(&settings(1), 1, 1);
    sim.inject(&Fault::Pause { process: P(1) }).unwrap();
    sim.run_until(at(25));
    sim.inject(&Fault::Crash { process: P(1) }).unwrap();
    sim.inject(&Fault::Restart { process: P(1) }).unwrap();
    assert!(!sim.is_paused(P(1)));
    sim.run_until(at(35));
    assert_eq!(received(&sim, 1), [(31, 3)]);
}

#[test]
fn a_restarted_timer_fires_only_once() {
    let config = [
        Config { answers: false, ..Config::default() },
        Config { beat: Span::ZERO, alarm: ms(25), answers: false, ..Config::default() },
    ];
    let mut sim = start(&settings(1), &config, 1);
    sim.run_until(at(105));
    sim.inject(&Fault::Crash { process: P(0) }).unwrap();
    sim.run_until(at(1_000));
    let alarms: Vec<_> = notes(&sim, 1).into_iter().filter(|(_, n)| *n == Note::Alarm).collect();
    assert_eq!(alarms, [(126, Note::Alarm)], "25 ms after the last beat, which arrived at 101 ms");
}

#[test]
fn pinned_delays_are_used_before_random_ones() {
    let config = vec![Config { beat: Span::ZERO, alarm: ms(25), ..Config::default() }; 1];
    let mut sim: Simulation<crate::common::Beater, Vec<crate::common::Line>> =
        Simulation::new(&settings(1), config, 1, Vec::new());
    sim.timer(P(0), ALARM).pin([ms(3)]);
    sim.timer(P(0), BEAT).pin([]);
    sim.boot_all();
    sim.run_until(at(100));
    assert_eq!(notes(&sim, 0)[1..], [(3, Note::Alarm)]);
}

#[test]
fn an_armed_timer_can_be_fired_early() {
    let mut sim = start(&settings(1), &[Config::default()], 1);
    assert_eq!(sim.timer_deadline(P(0), BEAT), Some(at(10)));
    assert_eq!(sim.timer_deadline(P(0), ALARM), None);
    let digest = sim.digest();
    assert!(!sim.timer(P(0), ALARM).fire(), "the timer is not armed");
    assert_eq!(sim.digest(), digest);
    sim.run_until(at(4));
    assert!(sim.timer(P(0), BEAT).fire());
    assert_eq!(sim.process(P(0)).unwrap().beat, 1, "at once");
    assert_eq!(sim.timer_deadline(P(0), BEAT), Some(at(14)), "the timer was set again");
    sim.run_until(at(30));
    let fired: Vec<_> = sim
        .observer()
        .iter()
        .filter(|(_, record)| matches!(record, Record::TimerFired { timer: BEAT, .. }))
        .map(|(stamp, _)| stamp.at)
        .collect();
    assert_eq!(fired, [at(4), at(14), at(24)], "it does not fire again at its original time");
    sim.inject(&Fault::Crash { process: P(0) }).unwrap();
    assert!(!sim.timer(P(0), BEAT).fire(), "a crashed process has no armed timers");
}

#[test]
fn a_held_timer_does_not_fire_by_itself_until_it_is_released() {
    let mut sim = start(&settings(1), &[Config::default()], 1);
    let beats = |sim: &crate::common::Sim| sim.process(P(0)).unwrap().beat;
    sim.timer(P(0), BEAT).hold();
    sim.run_until(at(25));
    assert_eq!(beats(&sim), 0);
    assert!(sim.timer(P(0), BEAT).fire());
    assert_eq!(beats(&sim), 1);
    sim.run_until(at(31));
    sim.timer(P(0), BEAT).release();
    sim.run_until(at(36));
    assert_eq!(beats(&sim), 2, "it was set at 25 ms and is due at 35 ms");
    sim.timer(P(0), BEAT).hold();
    sim.run_until(at(60));
    sim.timer(P(0), BEAT).release();
    sim.run_until(at(60));
    assert_eq!(beats(&sim), 3, "it would have fired at 45 ms and is due now");
    sim.timer(P(0), BEAT).release();
    sim.run_until(at(75));
    assert_eq!(beats(&sim), 4, "releasing a timer that is not held changes nothing");
}

#[test]
fn a_timer_stays_held_after_a_restart() {
    let mut sim = start(&settings(1), &[Config::default()], 1);
    sim.timer(P(0), BEAT).hold();
    sim.inject(&Fault::Crash { process: P(0) }).unwrap();
    sim.inject(&Fault::Restart { process: P(0) }).unwrap();
    sim.run_until(at(50));
    assert_eq!(sim.process(P(0)).unwrap().beat, 0);
    sim.timer(P(0), BEAT).release();
    sim.run_until(at(51));
    assert_eq!(sim.process(P(0)).unwrap().beat, 1);
}

#[test]
fn a_timer_that_is_fired_during_a_pause_waits() {
    let mut sim = start(&settings(1), &[Config::default()], 1);
    sim.run_until(at(4));
    sim.inject(&Fault::Pause { process: P(0) }).unwrap();
    assert!(sim.timer(P(0), BEAT).fire());
    assert!(!sim.timer(P(0), BEAT).fire(), "it is waiting already");
    sim.run_until(at(17));
    assert_eq!(sim.process(P(0)).unwrap().beat, 0);
    sim.inject(&Fault::Resume { process: P(0) }).unwrap();
    sim.run_until(at(26));
    assert_eq!(sim.process(P(0)).unwrap().beat, 1, "once, at 17 ms");
    assert_eq!(sim.timer_deadline(P(0), BEAT), Some(at(27)));
}

#[test]
fn a_panic_in_a_timer_that_is_fired_early_is_caught() {
    let mut sim = start(&settings(1), &[Config { panics_at: Some(1), ..Config::default() }], 1);
    assert!(sim.timer(P(0), BEAT).fire());
    assert!(!sim.is_up(P(0)));
    assert!(matches!(sim.observer().last(), Some((_, Record::Panicked { .. }))));
}

#[test]
fn a_panic_is_recorded_with_its_message_and_location() {
    let config = [Config { panics_at: Some(3), ..Config::default() }, Config::default()];
    let mut sim = start(&settings(1), &config, 1);
    sim.run_until(at(100));
    let reports: Vec<_> = sim
        .observer()
        .iter()
        .filter_map(|(stamp, record)| match record {
            Record::Panicked { process, report, .. } => Some((stamp.at, *process, report.clone())),
            _ => None,
        })
        .collect();
    assert_eq!(reports.len(), 1);
    let (when, process, report) = &reports[0];
    assert_eq!(*when, at(30));
    assert_eq!(*process, P(0));
    assert_eq!(report.message.as_str(), "beat 3 is too much");
    assert!(report.place.contains("it/common.rs:"), "{}", report.place);
    assert!(!sim.is_up(P(0)));
    assert_eq!(sim.process(P(1)).unwrap().beat, 10, "the others continue");
    sim.inject(&Fault::Restart { process: P(0) }).unwrap();
    assert!(sim.is_up(P(0)), "it can be restarted");
}

#[test]
fn panics_in_requests_and_single_steps_are_caught() {
    let mut sim = start(&settings(1), &[Config::default(), Config::default()], 1);
    assert!(sim.request(P(1), 7));
    assert!(!sim.is_up(P(1)));
    assert!(!sim.request(P(1), 1), "the process is down");
    sim.request_at(at(5), P(0), 7);
    while sim.is_up(P(0)) {
        assert_eq!(sim.step(), Step::Ran);
    }
    assert_eq!(sim.now(), at(5));
}

#[test]
fn a_simulation_without_events_is_idle() {
    let mut sim = start(&settings(1), &[Config { beat: Span::ZERO, ..Config::default() }], 1);
    assert_eq!(sim.step(), Step::Idle);
    sim.run_until(at(7));
    assert_eq!(sim.now(), at(7));
}

#[test]
fn a_restarted_process_does_not_wait_for_syncs_of_its_previous_life() {
    let mut sim = start(&settings(1), &writer(), 1);
    sim.set_disk_quality(P(0), disk(Latency::Constant(ms(10_000))));
    sim.run_until(at(11));
    sim.set_disk_quality(P(0), disk(Latency::Constant(ms(1))));
    sim.inject(&Fault::Crash { process: P(0) }).unwrap();
    sim.inject(&Fault::Restart { process: P(0) }).unwrap();
    sim.run_until(at(23));
    assert_eq!(durable(&sim), 1, "the write of 21 ms is durable at 22 ms");
}

#[test]
fn simultaneous_requests_keep_their_order_whatever_else_happens() {
    let order = |isolate: bool| {
        let mut sim = start(&settings(1), &[Config::default(), Config::default()], 1);
        if isolate {
            sim.run_until(at(11));
            sim.inject(&Fault::Isolate { process: P(1), in_flight: sim_core::InFlight::Drop }).unwrap();
        }
        for asked in [1, 2, 3] {
            sim.request_at(at(15), P(0), asked);
        }
        sim.run_until(at(15));
        let notes = notes(&sim, 0);
        notes.into_iter().filter(|(_, note)| matches!(note, Note::Request(_))).collect::<Vec<_>>()
    };
    assert_eq!(order(false), order(true));
    assert_eq!(order(false).len(), 3);
}

#[test]
fn a_panic_of_the_observer_is_not_attributed_to_a_process() {
    #[derive(Clone)]
    struct PanickingObserver;
    impl sim_core::Observer<crate::common::Beat, Note> for PanickingObserver {
        fn observe(&mut self, stamp: sim_core::Stamp, _: &Record<crate::common::Beat, Note>) {
            assert!(stamp.number < 20, "too many records");
        }
    }
    let result = std::panic::catch_unwind(|| {
        let mut sim: Simulation<crate::common::Beater, PanickingObserver> =
            Simulation::new(&settings(1), vec![Config::default(); 2], 1, PanickingObserver);
        sim.boot_all();
        sim.run_until(at(100));
    });
    assert!(result.is_err(), "the panic must not be caught");
}

/// A process that notes the spans that it is asked to sample.
mod gambler {
    use sim_core::{DiskView, Effects, Label, Latency, Process, ProcessId, Span};

    #[derive(Clone, Debug)]
    pub(super) struct Gambler;

    impl Process for Gambler {
        type Config = ();
        type Message = ();
        type Facts = super::Note;
        type Note = super::Note;
        type Request = (u32, u64, Latency);
        const KINDS: &'static [&'static str] = &[];

        fn label((): &()) -> Label {
            unreachable!("it sends no messages")
        }

        fn facts((): &()) -> super::Note {
            unreachable!("it sends no messages")
        }

        fn boot(_: ProcessId, _: u32, (): &(), _: &DiskView<'_>, _: &mut Effects<'_, Self>) -> Self {
            Self
        }

        fn on_message(&mut self, _: ProcessId, (): (), _: &mut Effects<'_, Self>) {}

        fn on_request(&mut self, request: Self::Request, fx: &mut Effects<'_, Self>) {
            let (purpose, which, latency) = request;
            let span: Span = fx.sample(purpose, which, latency);
            fx.note(super::Note::Clock(span.nanos()));
        }
    }
}

#[test]
fn random_numbers_of_a_process_depend_only_on_their_arguments() {
    type Sim = Simulation<gambler::Gambler, Vec<(sim_core::Stamp, Record<Note, Note>)>>;
    let sampled = |seed, asked: &[(u16, u32, u64, Latency)]| {
        let mut sim = Sim::new(&Settings::default(), vec![(), ()], seed, Vec::new());
        sim.boot_all();
        for (process, purpose, which, latency) in asked {
            assert!(sim.request(P(*process), (*purpose, *which, *latency)));
        }
        let spans = sim.observer().iter().filter_map(|(_, record)| match record {
            Record::Noted { note: Note::Clock(nanos), .. } => Some(*nanos),
            _ => None,
        });
        spans.collect::<Vec<u64>>()
    };
    let latency = Latency::Uniform(ms(1), ms(5));
    let all = sampled(1, &[(0, 0, 0, latency), (0, 0, 1, latency), (0, 1, 0, latency), (1, 0, 0, latency)]);
    assert!(all.iter().all(|nanos| (1_000_000..=5_000_000).contains(nanos)), "{all:?}");
    let different: std::collections::BTreeSet<_> =
        all.iter().chain(&sampled(2, &[(0, 0, 0, latency)])).copied().collect();
    assert_eq!(different.len(), 5, "seed, process, purpose and number all matter");
    assert_eq!(sampled(1, &[(0, 1, 0, latency)]), all[2..3], "earlier draws do not matter");
    assert_eq!(sampled(1, &[(0, 0, 0, Latency::Constant(ms(7)))]), [7_000_000]);
}

/// A process whose `facts` panics at the second call, when the message arrives.
mod forgetful {
    use sim_core::{DiskView, Effects, Label, Process, ProcessId};
    use std::sync::atomic::{AtomicU32, Ordering};

    static ASKED: AtomicU32 = AtomicU32::new(0);

    #[derive(Clone, Debug)]
    pub(super) struct Forgetful;

    impl Process for Forgetful {
        type Config = ();
        type Message = ();
        type Facts = super::Note;
        type Note = super::Note;
        type Request = ();
        const KINDS: &'static [&'static str] = &["Nothing"];

        fn label((): &()) -> Label {
            Label { kind: 0, epoch: 0, bytes: 0 }
        }

        fn facts((): &()) -> super::Note {
            assert!(ASKED.fetch_add(1, Ordering::Relaxed) == 0, "facts called twice");
            super::Note::Alarm
        }

        fn boot(_: ProcessId, _: u32, (): &(), _: &DiskView<'_>, _: &mut Effects<'_, Self>) -> Self {
            Self
        }

        fn on_message(&mut self, _: ProcessId, (): (), _: &mut Effects<'_, Self>) {}

        fn on_request(&mut self, (): (), fx: &mut Effects<'_, Self>) {
            fx.broadcast(&());
        }
    }
}

#[test]
fn a_panic_in_facts_is_attributed_to_the_receiver() {
    type Sim = Simulation<forgetful::Forgetful, Vec<(sim_core::Stamp, Record<Note, Note>)>>;
    let mut sim = Sim::new(&Settings::default(), vec![(), ()], 1, Vec::new());
    sim.boot_all();
    assert!(sim.request(P(0), ()));
    sim.run_until(at(10));
    let reports: Vec<_> = sim
        .observer()
        .iter()
        .filter_map(|(_, record)| match record {
            Record::Panicked { process, report, .. } => Some((*process, report.message.as_str())),
            _ => None,
        })
        .collect();
    assert_eq!(reports, [(P(1), "facts called twice")]);
    assert!(sim.is_up(P(0)) && !sim.is_up(P(1)));
}
