//! The simulator without Raft, and the async runtime.

use super::search;
use proptest::prelude::*;
use seaworthy::strategy::{HORIZON, fault_plan, play};
use seaworthy_runtime::{Runtime, now, random, sleep, spawn, timeout};
use sim_core::{DiskView, Effects, Fault, InFlight, Label, Process, ProcessId, Settings, Simulation, Span, TimerId};
use std::time::Duration;

/// One of three processes in a ring. Each tells the next the highest id that it knows.
#[derive(Clone, Debug)]
struct Gossip(u64);

impl Process for Gossip {
    type Config = ();
    type Message = u64;
    type Facts = u64;
    type Note = ();
    type Request = ();
    const TIMERS: &'static [&'static str] = &["tell"];
    const KINDS: &'static [&'static str] = &["Highest"];

    fn label(_: &u64) -> Label {
        Label { kind: 0, epoch: 0, bytes: 8 }
    }

    fn facts(highest: &u64) -> u64 {
        *highest
    }

    fn boot(id: ProcessId, _: u32, _: &(), _: &DiskView<'_>, fx: &mut Effects<'_, Self>) -> Self {
        fx.set_timer(TimerId(0), Span::from_millis(50));
        Self(id.0.into())
    }

    fn on_message(&mut self, _: ProcessId, highest: u64, _: &mut Effects<'_, Self>) {
        self.0 = self.0.max(highest);
    }

    fn on_timer(&mut self, timer: TimerId, fx: &mut Effects<'_, Self>) {
        fx.send(ProcessId((fx.id().0 + 1) % 3), self.0);
        fx.set_timer(timer, Span::from_millis(50));
    }
}

fn ring(seed: u64) -> Simulation<Gossip> {
    let mut ring = Simulation::new(&Settings::default(), vec![(); 3], seed, ());
    ring.boot_all();
    ring
}

fn agrees_soon(ring: &mut Simulation<Gossip>) -> bool {
    ring.run_until(ring.now().after(Span::from_secs(1)));
    ProcessId::all(3).all(|id| ring.process(id).is_some_and(|gossip| gossip.0 == 2))
}

#[test]
fn gossip_agrees_after_any_faults() {
    search(32, (fault_plan(3, HORIZON), any::<u64>()), |(plan, seed)| {
        let mut ring = ring(seed);
        play(&mut ring, &plan, HORIZON);
        prop_assert!(agrees_soon(&mut ring));
        Ok(())
    })
    .unwrap();
}

#[test]
fn gossip_waits_for_a_link() {
    let mut ring = ring(1);
    ring.inject(&Fault::Isolate { process: ProcessId(2), in_flight: InFlight::Drop }).unwrap();
    assert!(!agrees_soon(&mut ring));
    ring.inject(&Fault::Heal).unwrap();
    assert!(agrees_soon(&mut ring));
}

#[test]
fn async_code_has_virtual_time_and_seeded_randomness() {
    async fn impatient() -> (Duration, u64) {
        assert!(timeout(Duration::from_secs(60), spawn(sleep(Duration::from_secs(3_600)))).await.is_err());
        (now(), random())
    }
    let first = Runtime::new(3).block_on(impatient());
    assert_eq!(first.0, Duration::from_secs(60));
    assert_eq!(first, Runtime::new(3).block_on(impatient()));
}
