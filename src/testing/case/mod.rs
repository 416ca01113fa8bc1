//! What a Rust test brings to a run besides its scenario.
//!
//! proptest passes only a `Scenario` to `check`, so a [`TestCase`] is attached to each scenario of a test.
//! The function through which a scenario enters unpacks it, and passes it on as a parameter. The runner and
//! the shrinker see only its [`AttachedTest`] methods.

mod call_types;
#[cfg(feature = "strategy")]
mod repeats;
#[cfg(feature = "strategy")]
mod summary;
#[cfg(all(test, feature = "strategy"))]
mod tests;

pub(crate) use call_types::CallTypes;
#[cfg(feature = "strategy")]
pub(crate) use {repeats::Repeats, summary::Summary};

use super::command::TestCommand;
use super::environment;
use super::replicas::ClockCheck;
use core::any::Any;
use seaworthy_fuzz::Scope;
use seaworthy_fuzz::trials::Trial;
use seaworthy_runner::UserCode;
use seaworthy_scenario::{AttachedTest, Attachments, Scenario, Seed, SimplerCalls};
use std::sync::Arc;

/// The code and the settings of a test, and how it has drawn one scenario.
///
/// The default describes a test that passes its own scenario to `check`, without a builder.
#[derive(Clone, Default)]
pub(crate) struct TestCase {
    /// The test's Raft or server, state machine, model and invariants.
    pub(crate) code: UserCode,
    /// The command that runs the test again.
    pub(crate) command: TestCommand,
    /// The command and query types of its state machine or server.
    pub(crate) call_types: Option<CallTypes>,
    /// The check that its state machine does not read the wall clock.
    pub(crate) clock_check: Option<ClockCheck>,
    /// Whether a failure is reported without shrinking.
    pub(crate) skips_shrinking: bool,
    /// Whether the run of a native server is replayed whatever its verdict. A campaign replays other passes
    /// than `check` does, so the line of one whose replay differed needs this.
    pub(crate) replays_every_run: bool,

    /// The seed from which the scenario, and all arguments after it, were drawn.
    #[cfg(feature = "strategy")]
    pub(crate) drawn_from: Option<u64>,
    /// The scope of the search that has drawn the scenario.
    pub(crate) search_scope: Option<Scope>,
    /// The replayed scenarios of that search that have passed.
    #[cfg(feature = "strategy")]
    pub(crate) repeats: Option<Repeats>,
    /// The summary of that search, until it is printed.
    #[cfg(feature = "strategy")]
    pub(crate) summary: std::sync::Weak<Summary>,
    /// The trial that has changed the drawn scenario.
    pub(crate) trial: Option<Trial>,
    /// Simplifies the calls that proptest has drawn.
    pub(crate) simpler_calls: Option<SimplerCalls>,
    /// Whether proptest prints only one line for the scenario, because its failure leaves a capsule.
    pub(crate) abbreviates_scenario: bool,
}

impl TestCase {
    /// Returns a copy of the case that is attached to a scenario, or the default if no builder or strategy
    /// has made the scenario.
    #[cfg(feature = "strategy")]
    pub(crate) fn of(scenario: &Scenario) -> Self {
        let Some(test) = scenario.attachments.test() else { return Self::default() };
        let test: &dyn Any = test;
        test.downcast_ref::<Self>().expect("an attached test is a `TestCase`").clone()
    }

    /// Attaches the case to a scenario, in place of an earlier one.
    pub(crate) fn attach_to(self, scenario: &mut Scenario) {
        scenario.attachments = Attachments::of(Arc::new(self));
    }

    /// Names a run by its seed, and by its trial if it has one.
    pub(crate) fn run_name(&self, seed: Seed) -> String {
        match &self.trial {
            Some(trial) => format!("seed {seed} ({}={trial})", environment::TRIAL),
            None => format!("seed {seed}"),
        }
    }
}

impl AttachedTest for TestCase {
    fn code(&self) -> &dyn Any {
        &self.code
    }

    fn simpler_calls(&self) -> Option<SimplerCalls> {
        self.simpler_calls
    }

    fn abbreviates_scenario(&self) -> bool {
        self.abbreviates_scenario
    }
}
