//! The result of a run, and its limits.

use crate::{IdleStep, RunStats};
use core::fmt;
use seaworthy_checker::oracles::LostEntry;
use seaworthy_checker::record::{Cause, Recognition};
use seaworthy_checker::violation::{Property, Violation};
use seaworthy_scenario::{Scenario, Seed};
use sim_core::{Checkpoint, ProcessId, Stamp, Stats, VirtualTime};

/// Limits on a run. They count events and not wall time, so that a run ends at the same point on every
/// machine.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Limits {
    /// The number of events, at least 1, after which a run is stopped and counts as a livelock. A scenario
    /// may lower it, but not raise it: use [`Limits::of`] to let the scenario decide.
    pub events_max: u64,
}

impl Limits {
    /// Returns the limits that the scenario sets ([`Scenario::events_max`]), or the defaults.
    #[must_use]
    pub fn of(scenario: &Scenario) -> Self {
        scenario.events_max.map_or_else(Self::default, |events_max| Self { events_max })
    }

    /// Returns these limits, or those of the scenario if they are lower.
    #[must_use]
    pub fn within(self, scenario: &Scenario) -> Self {
        let own = scenario.events_max.unwrap_or(u64::MAX);
        Self { events_max: self.events_max.min(own) }
    }
}

impl Default for Limits {
    /// 50 million events: more than a day of an idle cluster of five.
    fn default() -> Self {
        Self { events_max: 50_000_000 }
    }
}

/// The result of a run compared with what its scenario expects.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// No violation, as expected.
    Passed,
    /// The expected violation was found.
    FailedAsExpected(Property),
    /// A violation of this property was expected, but none was found.
    FailedToFail(Property),
    /// An unexpected violation was found.
    Failed,
}

impl Verdict {
    /// Whether the run met the expectation of its scenario.
    #[must_use]
    pub const fn as_expected(self) -> bool {
        matches!(self, Self::Passed | Self::FailedAsExpected(_))
    }

    /// Returns `PASS` or `FAIL`.
    #[must_use]
    pub const fn word(self) -> &'static str {
        if self.as_expected() { "PASS" } else { "FAIL" }
    }
}

/// The result of a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Outcome {
    /// The seed.
    pub seed: u64,
    /// The verdict.
    pub verdict: Verdict,
    /// The violations, at most one for each property, in the order of the records.
    pub violations: Vec<Violation>,
    /// The first harmless breach of each rule that a correct Raft need not keep. With [`Scenario::strict`],
    /// and on the built-in node, these are violations.
    pub notes: Vec<Violation>,
    /// The waived properties, each with the fault outside Raft's model that is the reason. They were checked
    /// until that fault.
    pub voided: Vec<(Property, String)>,
    /// The faults that waived them, in order, each with its sentence in `voided`.
    pub causes: Vec<(Cause, String)>,
    /// For whole programs: what was recognised in them, and which properties are not checked. Those do not
    /// count as waived.
    pub recognition: Option<Recognition>,
    /// The first violation of each waived property after its waiver. None of them changes the verdict.
    pub tolerated: Vec<Violation>,
    /// The first committed entry that was lost after a fault outside the model.
    pub lost_entry: Option<LostEntry>,
    /// The nodes that refused to start from their disks and never started again, each with its error.
    pub refusals: Vec<(ProcessId, String)>,
    /// Why the liveness check was skipped: the disks no longer hold what the cluster would need. `None` if
    /// the check ran, or if the scenario does not ask for it.
    pub excused: Option<String>,
    /// What was healed at the end instead of the requested core, and why. `None` if it was healed as
    /// requested.
    pub healed_instead: Option<String>,
    /// The drills that were not run, each in a sentence with the reason.
    pub skipped_drills: Vec<String>,
    /// For whole programs: the stalls that no thread reached and the checks that saw nothing, each as a
    /// sentence.
    pub program_caveats: Vec<String>,
    /// The steps that did not do what they say. A drawn scenario has none.
    pub idle_steps: Vec<IdleStep>,
    /// The path of the `stop` step that has ended the run.
    pub stopped_at: Option<String>,
    /// How often each property of [`Property::SERVICE`] was checked.
    pub service_checks: [u64; Property::SERVICE.len()],
    /// How often each property of [`Property::OUTSIDE`] was checked.
    pub outside_checks: [u64; Property::OUTSIDE.len()],
    /// Statistics of what happened.
    pub happened: RunStats,
    /// When the steps were done and the liveness check began. `None` if the run did not get there.
    pub ending: Option<Stamp>,
    /// When the run ended.
    pub at: VirtualTime,
    /// The number of records.
    pub records: u64,
    /// The digest of the whole run.
    pub digest: u64,
    /// The digest at earlier points of the run.
    pub checkpoints: Vec<Checkpoint>,
    /// Counts of events and traffic.
    pub stats: Stats,
}

impl Outcome {
    /// Adds what was recognised in a program. The checks take what they cannot know of it as waived, but no
    /// fault is to blame.
    pub(crate) fn with_recognition(mut self, recognition: Option<Recognition>) -> Self {
        for (properties, because) in recognition.iter().flat_map(|it| &it.unchecked) {
            self.voided.retain(|(property, _)| !properties.contains(property));
            self.causes.retain(|(_, other)| other != because);
        }
        self.recognition = recognition;
        self
    }

    /// Returns the first violation.
    #[must_use]
    pub fn violation(&self) -> Option<&Violation> {
        self.violations.first()
    }

    /// Returns whether a property is among [`Self::voided`].
    #[must_use]
    pub fn is_waived(&self, property: Property) -> bool {
        self.voided.iter().any(|(waived, _)| *waived == property)
    }

    /// Returns what a pass of this run does not show, one sentence for each reason.
    #[must_use]
    pub fn caveats(&self, scenario: &Scenario) -> Vec<String> {
        let RunStats { calls, answers, operations_judged, .. } = self.happened;
        let has_clients = scenario.workload.is_some() || !scenario.callers().is_empty();
        let unserved = if !has_clients && calls == 0 {
            Some("linearizability was not checked: no client made a call")
        } else if answers == 0 {
            Some("no client call was served")
        } else if operations_judged == 0 && !self.is_waived(Property::Linearizability) {
            Some("linearizability was not checked: no call counts for it")
        } else {
            None
        };

        let reads_locally = scenario.workload.as_ref().is_some_and(|it| it.mix.get > 0 && it.reads.local > 0);
        let local = reads_locally.then_some("local reads were not checked: they may be stale");
        let stop = |path| format!("the `stop` at {path} ended the run: no later step or liveness check ran");
        unserved
            .or(local)
            .map(str::to_string)
            .into_iter()
            .chain(self.stopped_at.as_ref().map(stop))
            .chain(self.healed_instead.clone())
            .chain(self.skipped_drills.clone())
            .chain(self.program_caveats.clone())
            .chain(scenario.unused())
            .collect()
    }
}

impl fmt::Display for Outcome {
    /// Writes the verdict and the seed, and below them each violation.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let end = seaworthy_text::time(self.at.nanos());
        write!(f, "{}  seed {}  ended at {end}", self.verdict.word(), Seed(self.seed))?;
        if let Verdict::FailedToFail(property) = self.verdict {
            write!(f, "\n  the scenario demands a violation of {property}, but there was none")?;
        }
        self.violations.iter().try_for_each(|violation| write!(f, "\n  {violation}"))
    }
}
