//! Recognizes a state machine that reads the wall clock.
//!
//! A run takes milliseconds, so its replicas nearly always read the same second. When a second is about to
//! end, the commands of a case are therefore applied before and after that moment.

#![expect(clippy::disallowed_types, clippy::disallowed_methods, reason = "this waits between two runs")]

use super::texts::contrasted;
use crate::testing::RunningTest;
use crate::testing::machine::{ApplyContext, Machine, from_json};
use core::time::Duration;
use seaworthy_scenario::{Call, Operation, Scenario, Step};
use std::time::{SystemTime, UNIX_EPOCH};

/// The longest wait for the next second.
const WAIT_MAX: Duration = Duration::from_millis(100);

/// The most cases of a test that are checked.
const CHECKS_MAX: u32 = 2;

/// The check for the machine of a test. It gets a scenario, and the wait for the next second.
#[derive(Clone, Copy)]
pub(crate) struct ClockCheck(fn(&Scenario, Duration) -> Option<[String; 2]>);

impl ClockCheck {
    pub(in crate::testing) fn of<M: Machine>() -> Self {
        Self(difference::<M>)
    }

    /// Returns what the machine gives in this second and in the next, if a check is due and the two differ.
    pub(in crate::testing) fn run_if_due(self, scenario: &Scenario) -> Option<[String; 2]> {
        let now = SystemTime::now().duration_since(UNIX_EPOCH).ok()?;
        let wait = Duration::from_secs(now.as_secs() + 1) - now;
        let has_calls = || scenario.steps.iter().any(|step| matches!(step, Step::Call(_)));
        let checks = RunningTest::with(|test| test.clock_checks.get());
        if wait > WAIT_MAX || checks == CHECKS_MAX || !has_calls() {
            return None;
        }

        RunningTest::with(|test| test.clock_checks.set(checks + 1));
        // The cluster may have applied the commands in another order, and only its panics can be replayed.
        sim_core::catch_panic(|| self.0(scenario, wait)).ok()?
    }
}

fn difference<M: Machine>(scenario: &Scenario, wait: Duration) -> Option<[String; 2]> {
    let before = result::<M>(scenario);
    // A NaN is equal to nothing, at any time.
    if before != result::<M>(scenario) {
        return None;
    }

    std::thread::sleep(wait);
    let after = result::<M>(scenario);
    if before.0 != after.0 {
        return Some(contrasted(&before.0, &after.0));
    }
    let (one, other) = before.1.iter().zip(&after.1).find(|(one, other)| one != other)?;
    Some(contrasted(one, other))
}

/// Gives the calls of a scenario to a new machine. Returns the machine and its answers.
fn result<M: Machine>(scenario: &Scenario) -> (M, Vec<M::Answer>) {
    let mut machine = M::default();
    let answers = (1..).zip(&scenario.steps).filter_map(|(index, step)| match step {
        Step::Call(Call { op: Operation::Execute(json), .. }) => {
            Some(machine.apply_entry(ApplyContext::new(index, 1, index), &from_json(json.as_bytes())))
        }
        Step::Call(Call { op: Operation::Query(json), .. }) => {
            Some(machine.query(&from_json(json.as_bytes())))
        }
        _ => None,
    });
    let answers = answers.collect();
    (machine, answers)
}
