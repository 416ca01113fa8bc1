//! Replays capsules.
//!
//! In the build that wrote a capsule, its seed gives the same run, and the digests must be equal. In another
//! build the seed may mean something else, so the capsule is replayed *by nearest match*: each recorded
//! delivery takes the most similar message in flight. The failure counts as fixed only if every event could
//! be repeated and nothing fails.

use super::Capsule;
use super::basis::Basis;
use super::schedule::Rerun;
use crate::SIM_VERSION;
use crate::determinism;
use crate::fingerprint::Divergence;
use crate::recordings::Recordings;
use crate::shrink::run_reproduction;
use seaworthy_fuzz::trials::LastOperations;
use seaworthy_outcome::{Outcome, Verdict, WarningKind};
use seaworthy_record::record::{MessageFacts, Note, ProgramNote, Record};
use seaworthy_record::violation::{Facts, Hindrance, Property, RuleId, Violation};
use seaworthy_runner::build::abilities;
use seaworthy_runner::{How, Manner, Nearest, Run, Unavailable};
use seaworthy_scenario::{Expect, FileSite, Origin, Scenario, Step, Target};
use sim_core::{Interest, Observer, RecordKind, Span, Stamp};

/// Before this [`SIM_VERSION`], a server without `fault_tolerance` lost only one voter, and many of its
/// failures were warnings.
const FIRST_WITH_STRICT_SERVERS: u32 = 55;

/// The result of a replay.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Replayed {
    /// What became of the failure.
    pub answer: Answer,
    /// The run that shows it. If the digest was compared, this is the original scenario. Otherwise it is the
    /// schedule, the minimal reproduction or the original scenario.
    pub outcome: Outcome,
}

/// What became of the failure in a capsule.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Answer {
    /// The run was reproduced exactly.
    Reproduced,
    /// The run differs, although this build has the same [`SIM_VERSION`].
    Differs {
        /// Where the digests differ.
        divergence: Divergence,
        /// The first different event: its number, the event in the capsule, and the event in this run. `None`
        /// if all events up to the violation are equal, or if the run was too long to keep its schedule.
        event: Option<(usize, String, String)>,
    },
    /// The run was reproduced, but its minimal reproduction gives a different run.
    ReproductionDiffers {
        /// Where the digests differ.
        divergence: Divergence,
    },
    /// The run was reproduced, but it or its minimal reproduction has another violation than the capsule.
    OtherViolation,
    /// The run was reproduced, but another field of the capsule does not match it.
    Edited {
        /// The field that does not match.
        field: &'static str,
    },
    /// By nearest match: the same failure occurs.
    StillFails,
    /// By nearest match: another violation occurs.
    FailsOtherwise {
        /// The new violation.
        violation: Box<Violation>,
    },
    /// By nearest match: all events were possible, and no property is violated. Expectations of the file do
    /// not count, because they depend on the original run.
    Fixed,
    /// By nearest match: the schedule is no longer possible from this event on, counted from 1.
    NotPossible {
        /// The number of the event.
        event: usize,
        /// The event.
        what: String,
    },
}

/// What a run has reached of the stalls and file sites that its steps name.
#[derive(Default)]
struct Reached {
    /// The node and the length of each stall.
    stalls: Vec<(Target, Span)>,
    /// The sites at which no fault has hit an operation.
    missed_sites: Vec<FileSite>,
    last_operations: LastOperations,
}

impl Observer<MessageFacts, Note> for Reached {
    fn interest(&self) -> Interest {
        Interest::of(&[RecordKind::Noted, RecordKind::Crashed])
    }

    fn observe(&mut self, _: Stamp, record: &Record) {
        if let Some((_, last)) = self.last_operations.crash_in(record) {
            self.missed_sites.retain(|site| !site.matches(&last));
        }

        let Some((process, note)) = ProgramNote::of(record) else { return };
        match note {
            ProgramNote::Stalled(stall) => self.stalls.push((Target::Node(process.0), stall.span)),
            ProgramNote::FileFailed(operation) => self.missed_sites.retain(|site| !site.matches(operation)),
            _ => {}
        }
    }
}

impl Reached {
    /// Returns whether the run has missed the stall or site of a step, perhaps because its line has moved.
    fn lacks(&self, step: &Step) -> bool {
        match step {
            Step::Stall(stall) => !self.stalls.iter().any(|(node, span)| {
                // Only the run knows which node a name or a role stands for.
                *span == stall.span && (*node == stall.nodes || stall.nodes.literal().is_none())
            }),
            _ => step.site().is_some_and(|site| self.missed_sites.contains(site)),
        }
    }
}

impl Capsule {
    /// Replays the failure. If this build has the capsule's [`SIM_VERSION`] and version of the node, compares
    /// digests. Otherwise replays by nearest match, as [`Capsule::replay_approximately`] does.
    ///
    /// # Errors
    ///
    /// When the scenario names a node or an injected bug that this build does not have.
    pub fn replay(&self) -> Result<Replayed, Unavailable> {
        self.replay_recorded(&Recordings::default())
    }

    /// Does the same as [`Capsule::replay`], and leaves its runs in `recordings`.
    pub fn replay_recorded(&self, recordings: &Recordings) -> Result<Replayed, Unavailable> {
        if self.version_note().is_some() || self.lacks_verdict() {
            return self.replay_by_nearest_match(recordings);
        }

        let rerun = Rerun::of(&self.scenario, self.seed.0, self.limits(), recordings)?;
        let answer = match self.digest.check(&rerun.outcome) {
            // The violation in the file was edited.
            Ok(()) if !self.breaks(&rerun.outcome) => Answer::OtherViolation,
            Ok(()) => match self.edited_field(&rerun) {
                Some(field) => Answer::Edited { field },
                None => self.replay_reproduction(recordings)?,
            },
            Err(divergence) => {
                recordings.confirm_always(&self.scenario, self.limits(), &rerun.outcome)?;
                let has_one = !self.has_no_schedule();
                let event = has_one.then(|| self.schedule.first_difference(&rerun.schedule)).flatten();
                Answer::Differs { divergence, event }
            }
        };
        Ok(Replayed { answer, outcome: rerun.outcome })
    }

    /// Returns a field that does not match the run, although the digest does.
    fn edited_field(&self, rerun: &Rerun) -> Option<&'static str> {
        let fields = [
            ("violation", self.has_violation(&rerun.outcome, &self.violation)),
            ("size", rerun.size == self.size),
            ("schedule", rerun.schedule == self.schedule),
        ];
        fields.into_iter().find_map(|(field, is_own)| (!is_own).then_some(field))
    }

    /// Replays the minimal reproduction after the run itself was reproduced.
    fn replay_reproduction(&self, recordings: &Recordings) -> Result<Answer, Unavailable> {
        let Some(reproduction) = &self.reproduction else { return Ok(Answer::Reproduced) };
        let (outcome, size) = run_reproduction(&reproduction.scenario, self.limits(), recordings)?;
        let has_violation = self.has_violation(&outcome, &reproduction.violation);
        Ok(match reproduction.digest.check(&outcome) {
            Ok(()) if !self.breaks(&outcome) => Answer::OtherViolation,
            Ok(()) if !has_violation => Answer::Edited { field: "story.violation" },
            Ok(()) if size != reproduction.size => Answer::Edited { field: "story.size" },
            Ok(()) => Answer::Reproduced,
            Err(divergence) => {
                recordings.confirm_always(&reproduction.scenario, self.limits(), &outcome)?;
                Answer::ReproductionDiffers { divergence }
            }
        })
    }

    /// Replays by nearest match: runs the schedule, the minimal reproduction and the original scenario as
    /// closely as possible, and returns the first that still fails.
    ///
    /// # Errors
    ///
    /// When the scenario names a node or an injected bug that this build does not have.
    pub fn replay_approximately(&self) -> Result<Replayed, Unavailable> {
        self.replay_by_nearest_match(&Recordings::default())
    }

    pub(super) fn replay_by_nearest_match(&self, recordings: &Recordings) -> Result<Replayed, Unavailable> {
        if self.lacks_verdict() {
            return self.replay_without_verdict(&self.scenario.clone().seeded(self.seed), recordings);
        }

        let scheduled = self.schedule.scenario(&self.scenario, &self.violation);
        let (first, impossible) = self.follow(&scheduled)?;
        if self.breaks(&first) {
            return Ok(Replayed { answer: Answer::StillFails, outcome: first });
        }

        // Keep the limit of each run: the result of a run that exceeds it is unknown.
        let bound = |scenario: &Scenario| self.limits().within(scenario).events_max;
        let first_max = bound(&scheduled);
        let mut others = Vec::new();
        if let Some(reproduction) = self.reproduction_with_full_limit() {
            let (outcome, _) = self.follow(&reproduction)?;
            if self.breaks(&outcome) {
                return Ok(Replayed { answer: Answer::StillFails, outcome });
            }
            others.push((outcome, bound(&reproduction)));
        }

        // Liveness violations and failed expectations may depend on more than the schedule.
        let scenario = Scenario { seed: self.seed, ..self.expecting_nothing(&self.scenario) };
        let whole = recordings.run(&scenario, self.limits())?;
        recordings.confirm(&scenario, self.limits(), &whole)?;
        if self.breaks(&whole) {
            return Ok(Replayed { answer: Answer::StillFails, outcome: whole });
        }
        let events = whole.stats.events;
        let events_max = bound(&self.scenario);
        others.push((whole, events_max));

        // Expectations of a file depend on the run that it was written for, so they count only if one of them
        // was the failure.
        let demands = self.violation.is_failed_step();
        let other_failure = |outcome: &Outcome, events_max: u64| {
            let found = outcome.violation()?;
            let counts = outcome.stats.events < events_max && (demands || !found.is_failed_step());
            counts.then(|| Answer::FailsOtherwise { violation: Box::new(found.clone()) })
        };
        if let Some(answer) = other_failure(&first, first_max) {
            return Ok(Replayed { answer, outcome: first });
        }
        let mut shown = first;
        for (outcome, events_max) in others {
            if let Some(answer) = other_failure(&outcome, events_max) {
                return Ok(Replayed { answer, outcome });
            }
            if outcome.verdict == Verdict::Undecided {
                shown = outcome;
            }
        }

        let answer = match impossible {
            _ if Basis::of(&self.scenario) == Basis::Scenario && events < events_max => Answer::Fixed,
            Some(event) => {
                Answer::NotPossible { event, what: self.schedule.event(event).unwrap_or_default() }
            }
            None if self.has_no_schedule() => {
                let what = "the run was too long to keep its schedule".to_string();
                Answer::NotPossible { event: 1, what }
            }
            // The run was stopped, so its result is unknown.
            None if events >= events_max => {
                let what = format!("the run exceeds the {events_max} events of the capsule");
                Answer::NotPossible { event: self.schedule.len(), what }
            }
            None => Answer::Fixed,
        };
        Ok(Replayed { answer, outcome: shown })
    }

    /// Runs a scenario, to see whether it lacks a verdict for the same reason as the run of the capsule.
    pub(super) fn replay_without_verdict(
        &self,
        scenario: &Scenario,
        recordings: &Recordings,
    ) -> Result<Replayed, Unavailable> {
        let scenario = self.expecting_nothing(scenario);
        let mut outcome = recordings.outcome(&scenario, scenario.seed.0, self.limits())?;
        if self.violation.hindrance() == Some(Hindrance::Replay)
            || determinism::needs_replay(&scenario, &outcome)
        {
            recordings.confirm_verdict(&scenario, self.limits(), &mut outcome)?;
        }

        let answer = match outcome.violation() {
            None => Answer::Fixed,
            Some(found) if self.is_same_failure(found) => Answer::Reproduced,
            Some(found) => Answer::FailsOtherwise { violation: Box::new(found.clone()) },
        };
        Ok(Replayed { answer, outcome })
    }

    /// Runs a scenario as closely as possible. Also returns the number of the first impossible event.
    fn follow(&self, scenario: &Scenario) -> Result<(Outcome, Option<usize>), Unavailable> {
        // Its steps are those of a failed run, and need not have an effect after a fix.
        let scenario = Scenario { origin: Origin::Shrunk.into(), ..self.expecting_nothing(scenario) };
        let manner = Manner::AsNear(Nearest::Oldest);
        let mut done = Vec::new();
        let missed_sites = scenario.steps.iter().filter_map(Step::site).cloned().collect();
        let mut reached = Reached { missed_sites, ..Reached::default() };
        let run = || Run::unchecked(&scenario).limits(self.limits()).manner(manner);
        let outcome = run().log(&mut done).observer(&mut reached).run()?;
        determinism::confirm_by(run(), &scenario, &outcome)?;

        let events = done.iter().filter(|done| !crate::shrink::is_set_up(&done.step));
        let impossible =
            events.enumerate().find(|(_, done)| done.how == How::Skipped || reached.lacks(&done.step));
        Ok((outcome, impossible.map(|(index, _)| index + 1)))
    }

    /// Returns whether a violation is the failure of this capsule: its signature covers it. Another
    /// [`SIM_VERSION`] may have other rules. Then the same property is enough, and for expectations the same
    /// step.
    #[must_use]
    pub fn is_same_failure(&self, found: &Violation) -> bool {
        if self.signature.covers(&found.signature()) || self.is_same_panic(found) {
            return true;
        }
        if self.has_become_rule(found) {
            return true;
        }
        let is_older = self.sim_version != SIM_VERSION && found.label() == self.violation.label();
        is_older
            && !self.lacks_verdict()
            && (found.property != Property::Expectation || found.has_same_step(&self.violation))
    }

    /// Returns whether the capsule has failed for a warning in `fail_on`, whose symptom now breaks this rule.
    fn has_become_rule(&self, found: &Violation) -> bool {
        use RuleId::*;
        let Some(Facts::ServerWarning { warning, .. }) = self.violation.facts.as_deref() else {
            return false;
        };
        let rules: &[RuleId] = match warning.parse() {
            _ if self.sim_version >= FIRST_WITH_STRICT_SERVERS => &[],
            Ok(WarningKind::SeveralLeaders) => &[NoProgress],
            Ok(WarningKind::RefusingNode) => &[NoService, Stuck],
            Ok(WarningKind::PartialService) => &[PartialQuorumService],
            Ok(WarningKind::UnservedOperation) => &[OperationFails],
            Ok(WarningKind::AfterDiskFault) => &[ServerAssertion],
            Ok(WarningKind::SuspiciousAnswer) => {
                &[ValueInvented, LeaseEndedEarly, LeaseNeverEnds, OperationFails, NoService]
            }
            _ => &[],
        };
        found.rule_id().is_some_and(|rule| rules.contains(&rule))
    }

    /// Returns whether a test with a state machine panics at the place of this capsule. The message may quote
    /// a value that shrinking has changed.
    pub(super) fn is_same_panic(&self, found: &Violation) -> bool {
        self.scenario.test_code.machine && self.violation.is_panic_at_same_place(found)
    }

    /// Returns why the capsule is replayed by nearest match, if it has another [`SIM_VERSION`] or version of
    /// the node.
    #[must_use]
    pub fn version_note(&self) -> Option<String> {
        let own = self.sim_version;
        if own != SIM_VERSION {
            return Some(format!("the capsule has sim_version {own}, this program has {SIM_VERSION}"));
        }
        let recorded = self.scenario.implementation.as_deref().filter(|label| label.contains('@'))?;
        let running = self.running_label()?;
        (running != recorded).then(|| format!("the capsule has {recorded}, this program has {running}"))
    }

    /// Returns the name and the version that the capsule's node has in this program.
    pub(super) fn running_label(&self) -> Option<String> {
        Some(seaworthy_runner::build::node_of(&self.scenario)?.declaration().label())
    }

    /// Returns whether the run was too long to keep its schedule.
    #[must_use]
    pub fn has_no_schedule(&self) -> bool {
        self.schedule.is_empty() && self.size.events() > 0
    }

    fn expecting_nothing(&self, scenario: &Scenario) -> Scenario {
        let mut scenario = Scenario { expect: Expect::Pass, ..scenario.clone() };
        // A server's livelock may be from a version in which no flood ended a run before its event limit.
        if self.violation.rule_id() == Some(RuleId::EventLimit) && abilities(&scenario).is_opaque {
            scenario.events_max = Some(self.limits().within(&scenario).events_max);
            scenario.origin = Origin::Shrunk.into();
        }
        self.keep_fault_tolerance(&mut scenario);
        scenario
    }

    /// Keeps as many voters of a server down as the capsule's version did. A second missing voter would give
    /// another run, which may not reach the failure.
    pub(super) fn keep_fault_tolerance(&self, scenario: &mut Scenario) {
        if self.sim_version < FIRST_WITH_STRICT_SERVERS && abilities(scenario).is_opaque {
            scenario.program.fault_tolerance = Some(1);
        }
    }

    pub(super) fn breaks(&self, outcome: &Outcome) -> bool {
        outcome.violation().is_some_and(|found| self.is_same_failure(found))
    }
}
