//! Old names of public items, kept so that existing programs compile. New code uses the current names.

use crate::{Evaluator, How, Manner, Run};
use seaworthy_scenario::Predicate;

/// Old names at the root of the crate.
pub(crate) mod root {
    use crate::{Done, Inspector, Limits, Manner, Outcome, Reseed, Run, Unavailable};
    use seaworthy_checker::record::{MessageFacts, Note};
    use seaworthy_scenario::Scenario;
    use sim_core::Observer;

    pub use crate::{
        Inspection as Sight, Inspector as Looking, Reseed as Turn, RunStats as Happened,
        Unavailable as UnknownMutation, unknown_name as unknown_mutation,
    };

    /// Has no effect: all runs of a process share their starts.
    #[derive(Default)]
    pub struct KeptStart(());

    /// Use [`Run`].
    ///
    /// # Errors
    ///
    /// If the scenario names a node or an injected bug that this build does not have.
    pub fn run<T: Observer<MessageFacts, Note>>(
        scenario: &Scenario,
        seed: u64,
        limits: Limits,
        mut watcher: T,
    ) -> Result<(Outcome, T), Unavailable> {
        let outcome = Run::unchecked(scenario).seed(seed).limits(limits).observer(&mut watcher).run()?;
        Ok((outcome, watcher))
    }

    /// Use [`Run::reseed`].
    ///
    /// # Errors
    ///
    /// If the scenario names a node or an injected bug that this build does not have.
    pub fn run_redrawn(
        scenario: &Scenario,
        seed: u64,
        limits: Limits,
        turn: Reseed,
    ) -> Result<Outcome, Unavailable> {
        Run::unchecked(scenario).seed(seed).limits(limits).reseed(turn).run()
    }

    /// Use [`Run::log`] and [`Run::manner`].
    ///
    /// # Errors
    ///
    /// If the scenario names a node or an injected bug that this build does not have.
    pub fn run_logged<T: Observer<MessageFacts, Note>>(
        scenario: &Scenario,
        seed: u64,
        limits: Limits,
        mut watcher: T,
        manner: Manner,
    ) -> Result<(Outcome, T, Vec<Done>), Unavailable> {
        let mut steps = Vec::new();
        let run = Run::unchecked(scenario).seed(seed).limits(limits).manner(manner);
        let outcome = run.log(&mut steps).observer(&mut watcher).run()?;
        Ok((outcome, watcher, steps))
    }

    /// Use [`Run::inspector`].
    ///
    /// # Errors
    ///
    /// If the scenario names a node or an injected bug that this build does not have.
    pub fn run_looked_at<'w>(
        scenario: &'w Scenario,
        seed: u64,
        limits: Limits,
        watcher: impl Observer<MessageFacts, Note> + 'w,
        looking: Inspector<'w>,
    ) -> Result<Outcome, Unavailable> {
        Run::unchecked(scenario).seed(seed).limits(limits).observer(watcher).inspector(looking).run()
    }
}

/// Old names in [`crate::adapter`].
pub(crate) mod adapter {
    pub use crate::adapter::{
        AnyProcess as Member, Configuration as Membership, ProcessConfig as MemberConfig,
        RecoveredState as Found, recover_state as found,
    };
}

/// Old names in [`crate::build`].
pub(crate) mod build {
    pub use crate::resolved;

    /// Use [`abilities`](crate::build::abilities).
    #[must_use]
    pub fn is_program(scenario: &seaworthy_scenario::Scenario) -> bool {
        crate::build::node_of(scenario).is_some_and(|node| node.declaration().program().is_some())
    }

    pub use crate::build::{
        Unavailable as UnknownMutation, injected_bug as planted, unknown_name as unknown_mutation,
    };
}

#[doc(hidden)]
impl<'a> Run<'a> {
    /// Has no effect: all runs of a process share their starts.
    pub const fn sharing(self, _: &'a root::KeptStart) -> Self {
        self
    }
}

#[doc(hidden)]
impl Evaluator<'_> {
    /// Use [`Evaluator::evaluate`]. A predicate with an error does not hold, and neither does its negation.
    pub fn holds(&self, predicate: &Predicate) -> bool {
        self.evaluate(predicate) == Ok(true)
    }
}

#[doc(hidden)]
#[expect(non_upper_case_globals, reason = "this was a variant")]
impl Manner {
    pub const ToTheLetter: Self = Self::Strict;
}

#[doc(hidden)]
#[expect(non_upper_case_globals, reason = "these were variants")]
impl How {
    pub const Nearly: Self = Self::Approximately;
    pub const Not: Self = Self::Skipped;
}

#[cfg(feature = "mutations")]
#[doc(hidden)]
#[expect(non_upper_case_globals, reason = "this was a variant")]
impl crate::adapter::HostMutation {
    pub const VouchesBeforeMended: Self = Self::AcksBeforeRepair;
}
