//! A single run: makes it again, compares it with a digest, and records it.
//!
//! Must not know the command line. [`crate::capsule`] replays the schedule of a capsule.

mod error;
mod record;

pub use error::ReplayError;
pub use record::RecordedRun;

use crate::capsule::Capsule;
use crate::determinism::Nondeterminism;
use crate::fingerprint::Fingerprint;
use crate::recordings::Recordings;
use crate::report::Replay;
use seaworthy_fuzz::{FaultKind, FaultKinds, Scope, Strategy};
use seaworthy_node::Declaration;
use seaworthy_outcome::Outcome;
use seaworthy_record::violation::Property;
use seaworthy_runner as execute;
use seaworthy_runner::build::abilities;
use seaworthy_runner::{Limits, Unavailable};
use seaworthy_scenario::Scenario;

/// Changes to a scenario, which its replay line repeats.
pub struct Overrides {
    /// The bug to inject.
    pub mutation: Option<String>,
    /// Whether faults outside Raft's model are drawn.
    pub beyond_model: bool,
    /// The only kinds of fault that are drawn.
    pub faults: Option<FaultKinds>,
    /// Whether waived properties are checked too.
    pub check_anyway: bool,
    /// Whether to turn on the scenario's `check_steps`.
    pub check_steps: bool,
    /// Whether to turn on the scenario's `strict`.
    pub strict: bool,
}

impl Overrides {
    /// Changes a scenario as the options ask.
    pub fn apply(&self, scenario: &mut Scenario) {
        if self.mutation.is_some() {
            scenario.mutation.clone_from(&self.mutation);
        }
        if self.check_anyway {
            scenario.check_anyway = Property::ALL.to_vec();
        }
        scenario.strict |= self.strict;
        scenario.check_steps |= self.check_steps;
    }

    /// Returns what a search with these options draws.
    pub fn scope(&self, strategy: Strategy) -> Scope {
        let faults = if self.beyond_model {
            Some(FaultKind::ALL.to_vec())
        } else {
            self.faults.map(FaultKinds::to_vec)
        };
        Scope { strategy, faults, ..Scope::default() }
    }

    /// Returns the changed scenario that a search draws from a seed, for the built-in node or for `node`.
    ///
    /// # Panics
    ///
    /// Unless [`Scope::check`] accepts the scope.
    pub fn draw(&self, strategy: Strategy, seed: u64, node: Option<&Declaration>) -> Scenario {
        let scope = self.scope(strategy);
        let mut drawn = scope.draw(seed, node).expect("the faults suit the strategy");
        // To leave out one kind must not bring in the corruption of disks.
        if !self.beyond_model && self.faults.is_some_and(|kinds| !kinds.contains(FaultKind::DataLoss)) {
            drawn = seaworthy_fuzz::within_model(drawn);
        }
        // First, so that a strategy that explores the scenario meets the injected bug.
        self.apply(&mut drawn);
        scope.explored(seed, drawn)
    }
}

/// A run that has not been made yet.
pub struct Subject {
    /// The scenario, with all overrides.
    pub scenario: Scenario,
    /// The seed of the run.
    pub seed: u64,
    /// The limits of the run.
    pub limits: Limits,
    /// What the replay line needs.
    pub replay: Replay,
    /// The capsule that holds the run, if any.
    pub capsule: Option<Capsule>,
}

impl Subject {
    /// Returns the minimal reproduction of a capsule; its original run if it has none, or if `whole` is set.
    pub fn of_capsule(capsule: Capsule, replay: Replay, whole: bool) -> Self {
        let scenario = match &capsule.reproduction {
            Some(reproduction) if !whole => reproduction.scenario.clone(),
            _ => Scenario { seed: capsule.seed, ..capsule.scenario.clone() },
        };

        Self { seed: scenario.seed.0, limits: capsule.limits(), scenario, replay, capsule: Some(capsule) }
    }

    /// Makes the run, which may have no verdict.
    pub fn run(&self) -> Result<Outcome, Unavailable> {
        execute::Run::unchecked(&self.scenario).seed(self.seed).limits(self.limits).run_for_report()
    }

    /// Returns the command that replays the run.
    pub fn replay_line(&self, outcome: &Outcome) -> String {
        self.replay.line(outcome.seed, &Fingerprint::of(outcome))
    }

    /// Fails if the run does not have the expected digest. A second run shows whether the node is to blame.
    pub fn compare(
        &self,
        outcome: &Outcome,
        expected: &Fingerprint,
        recordings: &Recordings,
    ) -> Result<(), ReplayError> {
        let Err(divergence) = expected.check(outcome) else { return Ok(()) };

        let cause = if abilities(&self.scenario).may_diverge {
            recordings.confirm_always(&self.scenario, self.limits, outcome)?;
            None
        } else {
            Nondeterminism::between(&self.scenario, outcome, &self.run()?).map(Box::new)
        };
        Err(ReplayError::OtherDigest { found: outcome.digest, expected: expected.digest, divergence, cause })
    }
}
