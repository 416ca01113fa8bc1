//! Tests another protocol: a server lends a lock to clients for 100 ms at a time.

use crate::strategy::fixed;
use proptest::prelude::*;
use proptest::test_runner::TestRunner;
use seaworthy::strategy::{Disturbance, HORIZON, fault_plan, play};
use sim_core::{
    Digest, DiskView, Effects, Encode, Fault, Interest, Label, Latency, LinkQuality, LocalTime, Observer,
    Process, ProcessId, Record, RecordKind, Settings, Simulation, Span, Stamp, TimerId, WriteId,
};
use std::collections::BTreeSet;

const SERVER: ProcessId = ProcessId(0);
const LEASE: Span = Span::from_millis(100);
/// On the server, the lock is free again. On a client, the lease is over.
const OVER: TimerId = TimerId(0);
/// A client requests the lock.
const WANT: TimerId = TimerId(1);

#[derive(Clone, Copy, Debug)]
enum Message {
    Ask { round: u64 },
    Granted { round: u64 },
}

/// Whether a client believes that it holds the lock.
#[derive(Clone, Copy, Debug)]
struct Holds(bool);

#[derive(Clone, Debug)]
struct Locker {
    /// Whether the client counts its lease from the answer instead of from its request, which is a bug.
    counts_from_answer: bool,
    lent: bool,
    round: u64,
    asked: LocalTime,
}

impl Process for Locker {
    type Config = bool;
    type Message = Message;
    type Facts = Message;
    type Note = Holds;
    type Request = ();
    const TIMERS: &'static [&'static str] = &["over", "want"];
    const FILES: &'static [&'static str] = &[];
    const KINDS: &'static [&'static str] = &["Ask", "Granted"];

    fn label(message: &Message) -> Label {
        let (kind, epoch) = match *message {
            Message::Ask { round } => (0, round),
            Message::Granted { round } => (1, round),
        };
        Label { kind, epoch, bytes: 8 }
    }

    fn facts(message: &Message) -> Message {
        *message
    }

    fn boot(id: ProcessId, life: u32, has_bug: &bool, _: &DiskView<'_>, fx: &mut Effects<'_, Self>) -> Self {
        // After a restart, the server does not know whether a client has the lock.
        let lent = id == SERVER && life > 1;
        match (id == SERVER, lent) {
            (false, _) => fx.set_timer(WANT, Span::from_millis(1)),
            (true, true) => fx.set_timer(OVER, LEASE),
            (true, false) => {}
        }
        // Answers to requests from before a restart have another round.
        let round = u64::from(life) << 32;
        Self { counts_from_answer: *has_bug, lent, round, asked: fx.clock() }
    }

    fn on_message(&mut self, from: ProcessId, message: Message, fx: &mut Effects<'_, Self>) {
        match message {
            Message::Ask { round } if !self.lent => {
                self.lent = true;
                fx.set_timer(OVER, LEASE);
                fx.send(from, Message::Granted { round });
            }
            Message::Granted { round } if round == self.round => {
                let passed = if self.counts_from_answer { 0 } else { fx.clock().0 - self.asked.0 };
                if let Some(left) = LEASE.nanos().checked_sub(passed).filter(|left| *left > 0) {
                    fx.note(Holds(true));
                    fx.set_timer(OVER, Span::from_nanos(left));
                    fx.cancel_timer(WANT);
                }
            }
            Message::Ask { .. } | Message::Granted { .. } => {}
        }
    }

    fn on_timer(&mut self, timer: TimerId, fx: &mut Effects<'_, Self>) {
        match timer {
            WANT => {
                self.round += 1;
                self.asked = fx.clock();
                fx.send(SERVER, Message::Ask { round: self.round });
                fx.set_timer(WANT, Span::from_millis(30));
            }
            _ if fx.id() == SERVER => self.lent = false,
            _ => {
                fx.note(Holds(false));
                fx.set_timer(WANT, Span::from_millis(10));
            }
        }
    }

    fn on_durable(&mut self, _: WriteId, _: &mut Effects<'_, Self>) {}
    fn on_request(&mut self, (): (), _: &mut Effects<'_, Self>) {}
}

impl Encode for Message {
    fn encode(&self, digest: &mut Digest) {
        match *self {
            Self::Ask { round } => digest.pair(0, round),
            Self::Granted { round } => digest.pair(1, round),
        }
    }
}

impl Encode for Holds {
    fn encode(&self, digest: &mut Digest) {
        digest.word(self.0.into());
    }
}

/// Tracks the holders of the lock and records when there are two.
#[derive(Clone, Debug, Default)]
struct Holders {
    current: BTreeSet<ProcessId>,
    grants: u32,
    violation: Option<String>,
}

impl Observer<Message, Holds> for Holders {
    fn interest(&self) -> Interest {
        Interest::of(&[RecordKind::Noted, RecordKind::Crashed])
    }

    fn observe(&mut self, stamp: Stamp, record: &Record<Message, Holds>) {
        match record {
            Record::Noted { process, note: Holds(true) } => {
                self.current.insert(*process);
                self.grants += 1;
                if self.current.len() > 1 && self.violation.is_none() {
                    self.violation = Some(format!("at {} {:?} have the lock", stamp.at, self.current));
                }
            }
            Record::Noted { process, .. } | Record::Crashed { process, .. } => {
                self.current.remove(process);
            }
            _ => {}
        }
    }
}

/// Runs a server and two clients with these faults.
fn run_lock(plan: &[Disturbance], seed: u64, has_bug: bool) -> Simulation<Locker, Holders> {
    let latency = Latency::Uniform(Span::from_millis(1), Span::from_millis(20));
    let settings =
        Settings { link: LinkQuality { latency, ..LinkQuality::default() }, ..Settings::default() };
    let mut simulation = Simulation::new(&settings, vec![has_bug; 3], seed, Holders::default());
    simulation.boot_all();
    play(&mut simulation, plan, HORIZON);
    simulation
}

/// Fault plans without pauses. A paused client cannot release its lease in time; only a fencing token helps
/// against that.
fn without_pauses() -> impl Strategy<Value = Vec<Disturbance>> {
    let is_pause = |disturbance: &Disturbance| matches!(disturbance.fault, Fault::Pause { .. });
    fault_plan(3, HORIZON).prop_map(move |mut plan| {
        plan.retain(|disturbance| !is_pause(disturbance));
        plan
    })
}

proptest! {
    #![proptest_config(fixed(256))]
    #[test]
    fn my_lock_has_one_holder(plan in without_pauses(), seed: u64) {
        let simulation = run_lock(&plan, seed, false);
        prop_assert_eq!(&simulation.observer().violation, &None);
    }
}

#[test]
fn a_bug_in_the_lock_is_found_and_shrunk() {
    let mut runner = TestRunner::new(fixed(300));
    let result = runner.run(&(without_pauses(), any::<u64>()), |(plan, seed)| {
        let simulation = run_lock(&plan, seed, true);
        prop_assert_eq!(&simulation.observer().violation, &None);
        Ok(())
    });
    let error = result.expect_err("clients that count from the answer keep the lock too long").to_string();
    assert!(error.contains("have the lock"), "{error}");
    // No fault is needed.
    assert!(error.contains("minimal failing input: (\n    [],"), "{error}");
}

#[test]
fn clients_get_the_lock_and_runs_are_reproducible() {
    let runs = [(); 2].map(|()| run_lock(&[], 3, false));
    assert!(runs[0].observer().grants > 10, "{:?}", runs[0].observer());
    assert_eq!(runs[0].digest(), runs[1].digest());
}
