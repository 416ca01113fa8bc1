//! Reseeding: one past with several continuations.

use crate::common::{
    Config, Line, P, Sim, at, broadcaster, fates, inject, ms, notes, received, start, steady,
};
use sim_core::{
    ClockChange, DiskView, Effects, Fate, Fault, Label, Latency, LinkQuality, MessagePin, Process, ProcessId,
    Ratio, Record, Settings, Simulation, Span, TimerId,
};

fn uneven() -> Settings {
    let link = LinkQuality {
        latency: Latency::Uniform(ms(1), ms(40)),
        loss: Ratio::from_percent(10),
        duplicate: Ratio::from_percent(10),
        ..LinkQuality::default()
    };
    Settings { link, ..Settings::default() }
}

/// Runs a simulation that is reseeded at 100 ms.
fn turned(next: u64) -> Sim {
    let mut sim = start(&uneven(), &[Config { writes: true, ..Config::default() }, Config::default()], 1);
    sim.run_until(at(100));
    sim.reseed(next);
    sim.run_until(at(300));
    sim
}

fn until(sim: &Sim, millis: u64) -> Vec<Line> {
    sim.observer().iter().filter(|(stamp, _)| stamp.at <= at(millis)).cloned().collect()
}

#[test]
fn reseeding_keeps_the_past_and_changes_what_follows() {
    let one = turned(5);
    let again = turned(5);
    let other = turned(6);
    assert_eq!(one.digest(), again.digest());
    assert_ne!(one.digest(), other.digest());
    assert_eq!(until(&one, 100), until(&other, 100));
    assert_ne!(until(&one, 150), until(&other, 150));
}

#[test]
fn messages_in_flight_arrive_once_and_at_another_time() {
    let send = |next: Option<u64>| {
        let mut sim = broadcaster(&uneven(), 6, 3);
        sim.run_until(at(25));
        if let Some(next) = next {
            sim.reseed(next);
        }
        // No new messages are sent.
        inject(&mut sim, Fault::Crash { process: P(0) });
        sim.run_until(at(200));
        fates(sim.observer())
    };
    let as_drawn = send(None);
    let one = send(Some(8));
    let other = send(Some(9));
    assert_eq!(as_drawn.len(), one.len());
    let kept = |fates: &std::collections::BTreeMap<_, Option<Span>>| {
        fates.values().map(Option::is_some).collect::<Vec<_>>()
    };
    let before = kept(&as_drawn);
    let after = [kept(&one), kept(&other)];
    assert_eq!(after, [before.clone(), before], "only messages that were already lost are lost");
    assert!(as_drawn != one && one != other, "the latencies did not change");
}

#[test]
fn a_fifo_link_keeps_its_order_after_a_reseed() {
    let link = LinkQuality { latency: Latency::Uniform(ms(1), ms(90)), fifo: true, ..LinkQuality::default() };
    for next in 0..20 {
        let mut sim = broadcaster(&Settings { link, ..Settings::default() }, 1, 4);
        sim.run_until(at(85));
        sim.reseed(next);
        sim.run_until(at(400));
        let beats: Vec<u64> = received(&sim, 1).into_iter().map(|(_, beat)| beat).collect();
        assert!(beats.is_sorted() && beats.len() > 20, "{beats:?}");
    }
}

#[test]
fn pinned_messages_and_duplicates_keep_their_places_on_a_fifo_link() {
    let kind = crate::common::BEAT_KIND;
    let fate = Fate::Latency(ms(70));
    let pin =
        MessagePin { from: P(0), to: P(1), kind, epoch: None, ordinal: Some(4), fate, only_data: false };
    for (pin, percent) in [(Some(pin), 0), (None, 100)] {
        let latency = Latency::Uniform(ms(60), ms(90));
        let duplicate = Ratio::from_percent(percent);
        let link = LinkQuality { latency, duplicate, fifo: true, ..LinkQuality::default() };
        let mut sim = broadcaster(&Settings { link, ..Settings::default() }, 1, 4);
        if let Some(pin) = pin {
            sim.pin_messages(vec![pin], None);
        }
        sim.run_until(at(85));
        let mut branch = sim.clone();
        branch.reseed(2);
        let [original, redrawn] = [sim, branch].map(|mut sim| {
            sim.run_until(at(400));
            let delivered = sim.observer().iter().filter_map(|(_, record)| match record {
                Record::Delivered { id, .. } if id.to == P(1) => Some(*id),
                _ => None,
            });
            delivered.take(20).collect::<Vec<_>>()
        });
        assert_eq!(original, redrawn);
    }
}

#[test]
fn fixed_delays_and_latencies_stay_fixed() {
    // The delays of the timers are fixed, and so is the latency of later messages.
    let mut sim = broadcaster(&steady(5), 1, 1);
    sim.run_until(at(52));
    sim.reseed(2);
    sim.run_until(at(100));
    assert_eq!(notes(&sim, 0), notes(&broadcaster(&steady(5), 1, 1), 0));
    let late = received(&sim, 1);
    // The beat of 50 ms was scheduled again at 52 ms.
    assert_eq!(late[3..7], [(45, 4), (57, 5), (65, 6), (75, 7)]);
}

/// A process that sets one random timer when it boots.
#[derive(Clone, Debug)]
struct Sleeper;

impl Process for Sleeper {
    type Config = ();
    type Message = ();
    type Facts = crate::common::Beat;
    type Note = crate::common::Note;
    type Request = ();
    const TIMERS: &'static [&'static str] = &["alarm"];
    const KINDS: &'static [&'static str] = &["Nothing"];

    fn label((): &()) -> Label {
        Label { kind: 0, epoch: 0, bytes: 0 }
    }

    fn facts((): &()) -> Self::Facts {
        crate::common::Beat { answer: false, beat: 0 }
    }

    fn boot(_: ProcessId, _: u32, (): &(), _: &DiskView<'_>, fx: &mut Effects<'_, Self>) -> Self {
        fx.set_random_timer(TimerId(0), ms(100), ms(200), 1);
        Self
    }

    fn on_message(&mut self, _: ProcessId, (): (), _: &mut Effects<'_, Self>) {}
    fn on_timer(&mut self, _: TimerId, fx: &mut Effects<'_, Self>) {
        fx.note(crate::common::Note::Alarm);
    }
}

type SleeperSimulation =
    Simulation<Sleeper, Vec<(sim_core::Stamp, Record<crate::common::Beat, crate::common::Note>)>>;

/// Returns when the sleeper's timer fires if the simulation is reseeded at these times.
fn wakes(turns: &[u64], next: u64, prepare: impl Fn(&mut SleeperSimulation)) -> u64 {
    let mut sim = SleeperSimulation::new(&Settings::default(), vec![()], 1, Vec::new());
    prepare(&mut sim);
    sim.boot_all();
    for millis in turns {
        sim.run_until(at(*millis));
        sim.reseed(next ^ millis << 32);
    }
    sim.run_until(at(1_000));
    let fired = sim.observer().iter().filter(|(_, record)| matches!(record, Record::TimerFired { .. }));
    let fired: Vec<u64> = fired.map(|(stamp, _)| stamp.at.nanos() / 1_000_000).collect();
    assert_eq!(fired.len(), 1, "the timer fires once: {fired:?}");
    fired[0]
}

#[test]
fn an_armed_timer_gets_a_new_delay_that_has_not_passed_yet() {
    let plain = wakes(&[], 0, |_| {});
    for turns in [&[50][..], &[10, 60], &[90, 95, 99]] {
        let times: Vec<u64> = (0..60).map(|next| wakes(turns, next, |_| {})).collect();
        let least = times.iter().min().copied().unwrap_or(0);
        let most = times.iter().max().copied().unwrap_or(0);
        assert!((100..110).contains(&least) && (190..=200).contains(&most), "{turns:?}: {times:?}");
    }
    // The time that has already passed still counts.
    assert!(plain > 120, "with this seed, the timer fires at {plain} ms");
    let late: Vec<u64> = (0..60).map(|next| wakes(&[120], next, |_| {})).collect();
    assert!(
        late.iter().all(|time| (120..=200).contains(time)) && late.iter().any(|time| *time < 130),
        "{late:?}"
    );
}

#[test]
fn a_pinned_delay_survives_a_reseed() {
    for millis in [321, 150] {
        let pinned = |bed: &mut SleeperSimulation| bed.timer(P(0), TimerId(0)).pin([ms(millis)]);
        assert_eq!((0..9).map(|next| wakes(&[50, 90], next, pinned)).collect::<Vec<_>>(), [millis; 9]);
    }
}

#[test]
fn a_new_delay_is_measured_by_the_clock_of_the_process() {
    // With a clock that is 50% too fast, 100 to 200 ms are 67 to 134 ms. With one that is 50% too slow, they
    // are 200 to 400 ms.
    for (ppm, range) in [(500_000, 66..=134), (-500_000, 200..=400)] {
        let drifts = |bed: &mut SleeperSimulation| {
            inject(bed, Fault::SetClock { process: P(0), clock: ClockChange::Drift { ppm } });
        };
        let times: Vec<u64> = (0..60).map(|next| wakes(&[1, 20, 60], next, drifts)).collect();
        assert!(times.iter().all(|time| range.contains(time)), "{ppm}: {times:?}");
        let least = times.iter().min().copied();
        let most = times.iter().max().copied();
        assert!(most > least.map(|least| least + 40), "{ppm}: {times:?}");
    }
}

#[test]
fn an_overdue_timer_still_fires_at_once_after_a_reseed() {
    let mut sim = SleeperSimulation::new(&Settings::default(), vec![()], 1, Vec::new());
    sim.timer(P(0), TimerId(0)).hold();
    sim.boot_all();
    sim.run_until(at(300));
    sim.reseed(2);
    sim.timer(P(0), TimerId(0)).release();
    sim.run_until(at(301));
    assert!(sim.observer().iter().any(|(_, record)| matches!(record, Record::TimerFired { .. })));
}

#[test]
fn a_pinned_latency_survives_a_reseed() {
    let pin = MessagePin {
        from: P(0),
        to: P(1),
        kind: crate::common::BEAT_KIND,
        epoch: None,
        ordinal: None,
        fate: Fate::Latency(ms(33)),
        only_data: false,
    };
    for next in 0..9 {
        let mut sim = broadcaster(&uneven(), 1, 3);
        sim.pin_messages(vec![pin], None);
        sim.run_until(at(41));
        sim.reseed(next);
        sim.run_until(at(90));
        assert_eq!(received(&sim, 1), [(43, 1), (53, 2), (63, 3), (73, 4), (83, 5)]);
    }
}

#[test]
fn messages_keep_their_age_after_a_reseed() {
    let link =
        LinkQuality { latency: Latency::Uniform(ms(30), ms(90)), fifo: true, ..LinkQuality::default() };
    for next in 0..9 {
        let mut sim = broadcaster(&Settings { link, ..Settings::default() }, 1, 4);
        // Beat 16 starts the second epoch.
        sim.run_until(at(175));
        sim.reseed(next);
        inject(&mut sim, Fault::Hold { from: P(0), to: P(1), capture: true });
        let held: Vec<(u64, u32)> = sim.held_on(P(0), P(1)).map(|id| (id.epoch, id.ordinal)).collect();
        assert!(held.len() >= 3 && held.is_sorted(), "{held:?}");
    }
}
