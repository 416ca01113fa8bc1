//! Runs candidates, and verifies the result as its reader will run it.
//!
//! A candidate counts if it is a valid file, suits the node, fits into the budget, and fails in the same way.
//! The reducer then returns the steps that really ran, which are often fewer than those of the candidate.

mod cause;
mod passed;

pub(super) use cause::Cause;

use super::budget::Budget;
use super::floor::Floor;
use super::lead_up::LeadUp;
use super::plan::{self, Form, Plan, since_begin};
use super::{DiskTrial, Progress, Recorded, Size};
use crate::determinism;
use crate::recordings::Recordings;
use passed::{Candidate, Passed, PassedRun};
use seaworthy_node::{Abilities, Declaration};
use seaworthy_outcome::Outcome;
use seaworthy_record::record::{MessageFacts, Note};
use seaworthy_record::violation::{Property, RuleId, Signature, Violation};
use seaworthy_runner::build::{abilities, node_of};
use seaworthy_runner::{Done, Limits, Manner, Nearest, Run, Unavailable, adapt_written};
use seaworthy_scenario::{self as scenario, Expect, InitialMembers, RaftOptions, Scenario, Seed};
use sim_core::{Observer, RandomStream, Span};

/// Where removing events begins.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum End {
    First,
    Last,
}

/// The number of other seeds for a candidate whose failure is random. More would keep rarer failures, but a
/// candidate that cannot fail pays for all of them.
pub(super) const SEEDS: u64 = 12;

/// The most steps of a candidate that is remembered, unless its node is costly. Longer ones would fill the
/// memory, and are rarely proposed twice.
const REMEMBERED_STEPS_MAX: usize = 64;

/// The nodes, the first configuration and the options of a cluster.
#[derive(PartialEq, Eq)]
struct Shape(u16, Option<InitialMembers>, RaftOptions);

impl Shape {
    fn of(scenario: &Scenario) -> Self {
        Self(scenario.nodes, scenario.members.clone(), scenario.raft.clone())
    }
}

/// Runs candidates within a budget.
pub(super) struct Reducer {
    /// The limits of each run.
    pub(super) limits: Limits,
    pub(super) property: Property,
    pub(super) signature: Signature,
    /// For a test's state machine: the violation. Its panic may quote a value that is being simplified.
    of_machine: Option<Violation>,
    /// For a failed step: why it fails.
    pub(super) cause: Option<Cause>,
    /// With `check_only`: what came before the violation.
    pub(super) lead_up: Option<LeadUp>,
    /// For a livelock: whether its steps never end.
    pub(super) is_endless: Option<bool>,
    /// Whether the run passes without its injected bug. The reproduction must then pass too.
    pub(super) needs_bug: bool,
    /// The time for the liveness check of a candidate, if it is shorter than that of the run.
    pub(super) liveness_limit: Option<Span>,
    /// The node that every candidate must fit: see [`Reducer::may_run`].
    node: Option<Declaration>,
    /// For a broken invariant: the cluster that it was written for. It may well be false in another one.
    cluster: Option<Shape>,
    pub(super) abilities: Abilities,
    floor: Floor,
    /// For a node that owns its timers: how long a timed candidate runs after its end, because the violation
    /// may come later.
    slack: Span,
    passed: Passed,
    /// Whether each candidate gets a new seed.
    pub(super) tries_luck: bool,
    /// Whether the search for a last event to remove has run out of its own part of the budget.
    pub(super) is_cut_short: bool,
    pub(super) nearest: Nearest,
    pub(super) from: End,
    pub(super) budget: Budget,
    /// Gets the runs of the reproductions, for their reports.
    pub(super) recordings: Recordings,
    /// Learns the progress after each candidate.
    pub(super) observer: Box<dyn FnMut(Progress)>,
    progress: Progress,
    /// Why the failure has no verdict, if two runs of a reproduction have diverged.
    pub(super) divergence: Option<Unavailable>,
    /// For a server: the runs of its reproduction on a milder disk, if none had the failure.
    pub(super) disk_trial: Option<DiskTrial>,
}

impl Reducer {
    /// Returns a reducer with a full budget that looks for this violation.
    pub(super) fn new(scenario: &Scenario, violation: &Violation, limits: Limits) -> Self {
        let node = node_of(scenario);
        let abilities = abilities(scenario);
        Self {
            limits,
            property: violation.property,
            signature: violation.signature(),
            of_machine: scenario.test_code.machine.then(|| violation.clone()),
            cause: None,
            lead_up: None,
            is_endless: None,
            needs_bug: false,
            liveness_limit: None,
            // If the caller has not fitted the original run to its node, no candidate would fit either.
            node: node.map(|node| node.declaration().clone()).filter(|node| fits(scenario, node)),
            cluster: (violation.rule_id() == Some(RuleId::InvariantBroken)).then(|| Shape::of(scenario)),
            abilities,
            floor: Floor::of(scenario, abilities),
            slack: if abilities.owns_timers { scenario.raft.election_timeout.1 } else { Span::ZERO },
            passed: Passed::default(),
            tries_luck: false,
            is_cut_short: false,
            nearest: Nearest::Oldest,
            from: End::Last,
            budget: Budget::of(scenario),
            recordings: Recordings::default(),
            observer: Box::new(|_| {}),
            progress: Progress::default(),
            divergence: None,
            disk_trial: None,
        }
    }

    /// Returns whether a candidate is a valid file, and uses only features that its node declares.
    pub(super) fn may_run(&self, scenario: &Scenario) -> bool {
        self.floor.is_kept_by(scenario)
            && self.cluster.as_ref().is_none_or(|shape| *shape == Shape::of(scenario))
            && scenario.check().is_ok()
            && self.node.as_ref().is_none_or(|node| fits(scenario, node))
    }

    /// Runs a candidate. If it fails in the same way, returns the steps that really ran.
    pub(super) fn fails(&mut self, plan: &Plan) -> Option<Plan> {
        if !self.tries_luck {
            return self.fails_within(plan, self.left());
        }
        let mut other = plan.clone();
        other.header.seed =
            Seed(RandomStream::new(plan.header.seed.0, "luck", self.budget.runs.into()).bits());
        self.fails_within(&other, self.left())
    }

    /// Runs a candidate with its own seed and then with others; the result has the seed that failed. `limits`
    /// bound each run. If the file sets a time for the liveness check, only its own seed counts: with other
    /// seeds a correct cluster may take longer.
    pub(super) fn fails_with_some_seed(&mut self, plan: &Plan, limits: Limits, seeds: u64) -> Option<Plan> {
        let mut other = plan.clone();
        let is_bounded = matches!(&plan.header.end, scenario::End::Live(live) if live.within.is_some());
        let others = if is_bounded { 0 } else { seeds };
        (0..=others).find_map(|number| {
            if number > 0 {
                other.header.seed = Seed(RandomStream::new(plan.header.seed.0, "luck", number).bits());
            }
            let events_max = self.left().events_max.min(limits.events_max);
            let within = Limits { events_max };
            self.fails_within(&other, within)
        })
    }

    /// Runs a candidate within other limits than the rest of the budget.
    pub(super) fn fails_within(&mut self, plan: &Plan, limits: Limits) -> Option<Plan> {
        if self.budget.is_spent() {
            return None;
        }
        let has_slack = self.slack > Span::ZERO
            && plan.form == Form::Timed
            && matches!(plan.header.end, scenario::End::Stop(_));
        let longer = has_slack.then(|| Plan { over: plan.over.plus(self.slack), ..plan.clone() });
        let scenario = longer.as_ref().unwrap_or(plan).scenario();
        let nearest = (plan.form == Form::ByHand).then_some(self.nearest);
        let candidate = Candidate { form: plan.form, nearest, liveness_limit: self.liveness_limit, scenario };
        if self.has_passed(&candidate, limits) || !self.may_run(&candidate.scenario) {
            return None;
        }

        let spent = self.budget.events;
        let (outcome, done) = self.run_scenario(candidate.scenario.clone(), plan.form, limits, &mut ())?;
        let Some(violation) = self.found(&outcome) else {
            let run = PassedRun { events: outcome.stats.events, cost: self.budget.events - spent };
            if run.events < limits.events_max && self.remembers(&candidate.scenario) {
                self.passed.insert(candidate, run);
            }
            return None;
        };

        // A violation that is noticed only at the end would come later with each candidate.
        if longer.is_some_and(|longer| since_begin(violation.at) >= longer.over) {
            self.slack = Span::ZERO;
            return self.fails_within(plan, limits);
        }
        // The budget stopped this run. With more events it might have ended well.
        if outcome.stats.events >= limits.events_max && limits.events_max < self.limits.events_max {
            return None;
        }
        if let Some(cause) = self.cause
            && Cause::of(self, &plan.scenario(), violation) != Some(cause)
        {
            return None;
        }

        let broke = plan::cut_after(violation);
        let done = plan.as_done(done, broke, outcome.ending);
        self.budget.note_progress();
        self.progress.steps = self.progress.steps.into_iter().chain([done.actions()]).min();
        Some(done)
    }

    /// Returns whether a candidate need not run twice. The code of a test may not be deterministic.
    fn remembers(&self, scenario: &Scenario) -> bool {
        self.abilities.is_costly
            || (scenario.steps.len() <= REMEMBERED_STEPS_MAX && scenario.test_code.is_empty())
    }

    /// Returns whether a candidate is known to pass. Only a costly node gets that for free. Any other would
    /// spend what it has saved on further candidates, and the user would wait as long.
    fn has_passed(&mut self, candidate: &Candidate, limits: Limits) -> bool {
        match self.passed.get(candidate) {
            Some(_) if self.abilities.is_costly => true,
            Some(run) if run.events < limits.events_max => {
                self.budget.pay_cost(run.cost);
                self.note_candidate();
                true
            }
            _ => false,
        }
    }

    fn note_candidate(&mut self) {
        self.progress.candidates += 1;
        (self.observer)(self.progress);
    }

    /// Returns the limits of the next run: its own, or the rest of the budget.
    pub(super) fn left(&self) -> Limits {
        Limits { events_max: self.limits.events_max.min(self.budget.left()) }
    }

    /// Runs a candidate with an observer.
    pub(super) fn run_observed(
        &mut self,
        plan: &Plan,
        limits: Limits,
        observer: &mut dyn Observer<MessageFacts, Note>,
    ) -> Option<(Outcome, Vec<Done>)> {
        self.run_scenario(plan.scenario(), plan.form, limits, observer)
    }

    fn run_scenario(
        &mut self,
        mut scenario: Scenario,
        form: Form,
        limits: Limits,
        observer: &mut dyn Observer<MessageFacts, Note>,
    ) -> Option<(Outcome, Vec<Done>)> {
        let _watching = self.budget.watch();
        let manner = match form {
            Form::ByHand | Form::Timed => Manner::AsNear(self.nearest),
            Form::Written => Manner::Strict,
        };
        if let scenario::End::Live(live) = &mut scenario.end {
            live.within = live.within.or(self.liveness_limit);
        }

        let mut done = Vec::new();
        let outcome = Run::unchecked(&scenario)
            .limits(limits)
            .manner(manner)
            .log(&mut done)
            .observer(observer)
            .run()
            .ok()?;

        self.budget.pay(&scenario, &outcome);
        self.note_candidate();
        Some((outcome, done))
    }

    /// Runs a scenario as it is.
    pub(super) fn outcome(&mut self, scenario: &Scenario) -> Option<Outcome> {
        self.run_scenario(scenario.clone(), Form::Written, self.limits, &mut ()).map(|(outcome, _)| outcome)
    }

    /// Runs a scenario as it is, with an observer.
    pub(super) fn observe_run<W: Observer<MessageFacts, Note>>(
        &mut self,
        scenario: &Scenario,
        mut observer: W,
    ) -> Option<W> {
        let _watching = self.budget.watch();
        let outcome = Run::unchecked(scenario).limits(self.limits).observer(&mut observer).run().ok()?;
        self.budget.pay(scenario, &outcome);
        Some(observer)
    }

    /// Runs a scenario as it is and records it. Returns `None` if the run might exceed the budget.
    pub(super) fn record(&mut self, scenario: &Scenario, limits: Limits) -> Option<Recorded> {
        if self.budget.is_spent() || limits.events_max > self.budget.left() {
            return None;
        }
        let _watching = self.budget.watch();
        let run = Recorded::run(scenario, scenario.seed.0, limits).ok()?;
        self.budget.pay(scenario, &run.outcome);
        Some(run)
    }

    /// Returns the first violation if it is the one that is being shrunk. A livelock must also occur in the
    /// same phase: either during the steps or during the liveness check.
    pub(super) fn found<'a>(&self, outcome: &'a Outcome) -> Option<&'a Violation> {
        let is_there = self.is_endless.is_none_or(|endless| endless == outcome.ending.is_none());
        let is_same = |found: &Violation| {
            found.signature() == self.signature
                || self.of_machine.as_ref().is_some_and(|own| own.is_panic_at_same_place(found))
        };
        let found = outcome.violation().filter(|found| is_there && is_same(found));
        found.filter(|found| self.lead_up.as_ref().is_none_or(|own| *own == LeadUp::of(outcome, found)))
    }

    /// Returns whether the failure is a cluster that finishes its steps but makes no progress afterwards.
    pub(super) fn makes_no_progress(&self) -> bool {
        self.property == Property::Convergence && self.is_endless.is_none()
    }

    /// Returns the plan as a scenario that expects the violation.
    pub(super) fn reproduction(&self, plan: &Plan) -> Scenario {
        let mut scenario = plan.scenario();
        scenario.name = format!("shrunk_{}", self.property);
        scenario.shows = String::new();
        // The path of the schema is relative to the original file.
        scenario.schema = None;
        scenario.expect = Expect::Violation(self.property);
        scenario
    }

    /// Checks the reproduction as its reader will run it: parsed from its file, strictly, twice with the same
    /// outcome. Returns the outcome and the size.
    pub(super) fn verified(&mut self, plan: &Plan) -> Option<(Outcome, Size)> {
        let reproduction = self.reproduction(plan);
        let read = Scenario::parse("the minimal reproduction", &reproduction.to_json())
            .ok()
            .filter(|read| *read == reproduction)?;
        let read = read.with_unsaved_of(&reproduction);

        let once = Recorded::read(&read, read.seed.0, self.limits, &self.recordings).ok()?;
        let again = determinism::replay(&read, self.limits, &once.outcome).run().ok()?;
        self.budget.runs += 2;
        if let Err(divergence) = determinism::compare(&read, &once.outcome, &again) {
            self.divergence = Some(divergence);
            return None;
        }

        // The bug in the state machine of a test is often that it is not deterministic.
        let is_repeated =
            once.outcome == again || (!read.test_code.is_empty() && self.found(&once.outcome).is_some());
        let same = is_repeated && self.found(&again).is_some();

        if same && self.needs_bug {
            self.budget.runs += 1;
            if fails_without_bug(&read, self.limits, |outcome| self.found(outcome).is_some())? {
                return None;
            }
        }
        same.then(|| (again, once.size_as_reproduction()))
    }
}

/// Returns whether fitting a scenario to a node would leave it as it is.
fn fits(scenario: &Scenario, node: &Declaration) -> bool {
    let mut fitted = scenario.clone();
    adapt_written(&mut fitted, node);
    fitted.implementation.clone_from(&scenario.implementation);
    // A node without the option ignores it, so a reproduction need not name it.
    fitted.raft.noop_on_election = scenario.raft.noop_on_election;
    fitted == *scenario
}

/// Returns whether a scenario also fails without its injected bug, or `None` if this build lacks the bug.
pub(super) fn fails_without_bug(
    scenario: &Scenario,
    limits: Limits,
    fails: impl FnOnce(&Outcome) -> bool,
) -> Option<bool> {
    let correct = Scenario { mutation: None, expect: Expect::Pass, ..scenario.clone() };
    let outcome = Run::unchecked(&correct).limits(limits).run().ok()?;
    Some(fails(&outcome))
}

#[cfg(test)]
mod tests;
