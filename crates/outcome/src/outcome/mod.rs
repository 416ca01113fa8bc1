//! The result of a run.

mod lines;

use crate::audit::{CallLog, LoadedFiles};
use crate::caveat::{Caveat, CaveatFacts, CaveatKind};
use crate::idle::IdleStep;
use crate::stats::RunStats;
use core::fmt;
use seaworthy_checker::oracles::LostEntry;
use seaworthy_record::record::{Cause, Recognition};
use seaworthy_record::violation::{Property, Signature, Violation};
use seaworthy_scenario::{Scenario, Seed};
use sim_core::{Checkpoint, ProcessId, Stamp, Stats, VirtualTime};
use std::collections::BTreeSet;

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
    /// No violation was found, but a check has given up.
    Undecided,
    /// The run has no verdict, and its only "violation" says why. Only reports have such an outcome:
    /// `Run::run` returns an error instead.
    NoVerdict,
}

impl Verdict {
    /// Whether the run met the expectation of its scenario.
    #[must_use]
    pub const fn as_expected(self) -> bool {
        matches!(self, Self::Passed | Self::FailedAsExpected(_))
    }

    /// Returns whether the run contradicts the expectation of its scenario.
    #[must_use]
    pub const fn is_failure(self) -> bool {
        matches!(self, Self::Failed | Self::FailedToFail(_))
    }

    /// Returns `PASS`, `FAIL`, `UNDECIDED` or `NO VERDICT`.
    #[must_use]
    pub const fn word(self) -> &'static str {
        match self {
            Self::Passed | Self::FailedAsExpected(_) => "PASS",
            Self::Failed | Self::FailedToFail(_) => "FAIL",
            Self::Undecided => "UNDECIDED",
            Self::NoVerdict => "NO VERDICT",
        }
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
    /// Everything that qualifies the verdict. The fields from `notes` to `idle_steps` repeat parts of it.
    pub caveats: Vec<Caveat>,
    /// The first harmless breach of each rule that a correct Raft need not keep. With [`Scenario::strict`],
    /// and on the built-in node, these are violations.
    pub notes: Vec<Violation>,
    /// The waived properties, each with the fault outside Raft's model that is the reason. They were checked
    /// until that fault.
    pub waived: Vec<(Property, String)>,
    /// The faults that waived them, in order, each with its sentence in `waived`.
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
    /// The steps that did not do what they say. Only a written scenario has any.
    pub idle_steps: Vec<IdleStep>,
    /// The paths of the steps that did something, at least in part. Only a written scenario has any.
    #[doc(hidden)]
    pub effective_steps: BTreeSet<String>,
    /// The path of the `stop` step that has ended the run.
    pub stopped_at: Option<String>,
    /// How often each property of [`Property::SERVICE`] was checked.
    pub service_checks: [u64; Property::SERVICE.len()],
    /// How often each property of [`Property::OUTSIDE`] was checked.
    pub outside_checks: [u64; Property::OUTSIDE.len()],
    /// Statistics of what happened.
    pub run_stats: RunStats,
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
    /// For native programs: their system calls, to show where another run differs. They take megabytes.
    pub system_calls: CallLog,
    /// For native programs: the binaries that have run.
    pub files: LoadedFiles,
}

impl Outcome {
    /// Sets the warnings, and fills the fields that repeat them.
    #[doc(hidden)]
    #[must_use]
    pub fn with_caveats(mut self, caveats: Vec<Caveat>) -> Self {
        for caveat in &caveats {
            match &caveat.facts {
                CaveatFacts::LostWrite { index } | CaveatFacts::LostEntry { index } => {
                    let was_acknowledged = caveat.kind() == CaveatKind::LostWrite;
                    self.lost_entry = Some(LostEntry { index: *index, was_acknowledged });
                }
                CaveatFacts::Waiver { cause, because } | CaveatFacts::ChecksRestarted { cause, because } => {
                    self.causes.push((*cause, because.clone()));
                    self.waived.extend(caveat.properties.iter().map(|property| (*property, because.clone())));
                }
                CaveatFacts::Breach { violation } => self.tolerated.push(Violation::clone(violation)),
                CaveatFacts::NodeStayedDown { node, error } => self.refusals.push((*node, error.clone())),
                CaveatFacts::IdleStep { .. } => self.idle_steps.extend(caveat.idle_step()),
                CaveatFacts::LivenessSkipped { why } => self.excused = Some(why.clone()),
                CaveatFacts::Note { violation } => self.notes.push(Violation::clone(violation)),
                CaveatFacts::HealedInstead { what } => self.healed_instead = Some(what.clone()),
                CaveatFacts::SkippedDrill { .. } => self.skipped_drills.push(caveat.to_string()),
                CaveatFacts::MissedStall { .. }
                | CaveatFacts::OpaqueEntries
                | CaveatFacts::ServerProblem { .. }
                | CaveatFacts::OpenCall { .. } => self.program_caveats.push(caveat.to_string()),
                _ => {}
            }
        }

        self.caveats = caveats;
        self
    }

    /// Returns whether the run has [no verdict](Verdict::NoVerdict).
    #[must_use]
    pub fn lacks_verdict(&self) -> bool {
        self.verdict == Verdict::NoVerdict
    }

    /// Returns the first violation.
    #[must_use]
    pub fn violation(&self) -> Option<&Violation> {
        self.violations.first()
    }

    /// Returns the signatures of all violations.
    #[doc(hidden)]
    #[must_use]
    pub fn signatures(&self) -> Vec<Signature> {
        self.violations.iter().map(Violation::signature).collect()
    }

    /// Returns whether a property is among [`Self::waived`].
    #[must_use]
    pub fn is_waived(&self, property: Property) -> bool {
        self.waived.iter().any(|(waived, _)| *waived == property)
    }

    /// Returns the sentences of the minor warnings, except notes and warnings about the node. A warning is
    /// minor unless [`CaveatKind::is_warning`] holds. [`Self::caveat_lines`] has all of them.
    #[must_use]
    pub fn caveats(&self, scenario: &Scenario) -> Vec<String> {
        let is_left_out = |kind: CaveatKind| {
            kind.is_warning()
                || kind.is_about_node()
                || matches!(kind, CaveatKind::Note | CaveatKind::LivenessSkipped)
        };
        let lines = self.caveat_lines(Some(scenario)).into_iter();
        lines.filter(|line| !is_left_out(line.kind)).map(|line| line.sentence).collect()
    }
}

impl fmt::Display for Outcome {
    /// Writes the verdict and the seed, and below them each violation.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let end = seaworthy_record::text::time(self.at.nanos());
        write!(f, "{}  seed {}  ended at {end}", self.verdict.word(), Seed(self.seed))?;
        if let Verdict::FailedToFail(property) = self.verdict {
            write!(f, "\n  the scenario demands a violation of {property}, but there was none")?;
        }
        self.violations.iter().try_for_each(|violation| write!(f, "\n  {violation}"))
    }
}
