//! Orders the runs of the impact search, keeps their budget, and decides which of them count.
//!
//! A run that breaks the rule is continued in several ways. If one of them breaks more properties, it is
//! closer to an impact, and the search continues from there. The run of the capsule shows its impact soon or
//! never, so the search ends early if no drawn run breaks the rule.
//!
//! Entries that differ only in their terms, such as the empty entries of two leaders, have no impact. A run
//! reports only the first violation of each property, so those entries can hide a later difference between
//! commands.

use super::candidates::Candidates;
use super::{ImpactKind, is_about_safety};
use crate::capsule::Capsule;
use crate::cost::{Meter, SET_UP};
use crate::shrink::{LeadUp, up_to};
use seaworthy_outcome::Outcome;
use seaworthy_record::violation::{Property, Violation};
use seaworthy_runner::{Limits, Manner, Nearest, Run, Unavailable};
use seaworthy_scenario::Scenario;

/// The limits of each run. A longer one would take too much of the budget.
const LIMITS: Limits = Limits { events_max: 50_000 };

/// How often the run of the capsule, and its minimal reproduction, are continued. They get the most tries,
/// because they are known to break the rule.
const TRIES_OF_CAPSULE: u32 = 24;

/// How often a drawn run is continued. Most breaches have no impact, so each gets only a few tries.
const TRIES_OF_DRAWN: u32 = 3;

/// How often a continuation that has broken more properties is continued. It is more promising than a drawn
/// run, so it gets more tries.
const TRIES_OF_NEARER: u32 = 10;

/// Once an impact is found, this part of the budget may still go to a run with a better [`Rank`]. That trades
/// a more convincing report against a longer wait.
const IMPROVING_DIVISOR: u64 = 2;

/// Drawn runs get only this part of the budget, until one of them has broken the rule.
const HOPELESS_DIVISOR: u64 = 4;

/// A run with more records before its impact is too long to be shrunk within the budget.
const RECORDS_SHORT: u64 = 1_000;

/// How convincing the impact of a run is. The lowest is the best.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Rank {
    is_long: bool,
    /// Whether no client has seen the impact yet.
    is_hidden: bool,
    records: u64,
}

impl Rank {
    fn of(impact: &Violation) -> Self {
        let is_hidden = impact.property != Property::Linearizability;
        Self { is_long: impact.record > RECORDS_SHORT, is_hidden, records: impact.record }
    }
}

/// A search in progress.
pub(super) struct Search<'a> {
    capsule: &'a Capsule,
    candidates: Candidates<'a>,
    /// What must come before the impact.
    lead_up: LeadUp,
    meter: Meter,
    budget: u64,
    /// The events that may still be spent.
    left: u64,
    /// The events that are held back until a drawn run has broken the rule.
    reserve: u64,
    runs: u32,
    found: Option<(Rank, Capsule)>,
    stop: &'a dyn Fn() -> bool,
}

/// Returns the safety properties that a run broke without failing, in order.
fn breaches(outcome: &Outcome) -> Vec<&Violation> {
    outcome.tolerated().into_iter().filter(|found| is_about_safety(found.property)).collect()
}

impl<'a> Search<'a> {
    pub(super) fn new(capsule: &'a Capsule, meter: Meter, budget: u64, stop: &'a dyn Fn() -> bool) -> Self {
        let rule = Some(capsule.violation.signature());
        let lead_up = LeadUp { rule, has_fault: false, has_equal_commands: false };
        let candidates = Candidates::new(capsule);
        Self {
            capsule,
            candidates,
            lead_up,
            meter,
            budget,
            left: budget,
            reserve: 0,
            runs: 0,
            found: None,
            stop,
        }
    }

    /// Returns the number of runs, and the capsule of the most convincing impact, which is not shrunk.
    pub(super) fn run(mut self) -> Result<(u32, Option<Capsule>), Unavailable> {
        for scenario in self.candidates.of_capsule() {
            if let Some(outcome) = self.attempt(&scenario)? {
                self.follow(scenario, outcome, TRIES_OF_CAPSULE)?;
            }
        }

        if self.found.is_none() {
            self.reserve = self.left.saturating_sub(self.budget.div_ceil(HOPELESS_DIVISOR));
            self.left -= self.reserve;
        }
        while self.left > 0 {
            let scenario = self.candidates.drawn();
            if let Some(outcome) = self.attempt(&scenario)? {
                self.left += core::mem::take(&mut self.reserve);
                self.follow(scenario, outcome, TRIES_OF_DRAWN)?;
            }
        }
        Ok((self.runs, self.found.map(|(_, capsule)| capsule)))
    }

    /// Continues a run that breaks the rule from its last breach.
    fn follow(&mut self, scenario: Scenario, outcome: Outcome, mut tries: u32) -> Result<(), Unavailable> {
        let mut nearest = Some((scenario, outcome));
        while self.left > 0
            && let Some((scenario, outcome)) = nearest.take()
        {
            let broken = breaches(&outcome);
            let Some(last) = broken.last() else { break };
            let (start, again) = up_to(last, &scenario, LIMITS)?;
            self.pay(&scenario, &again);
            for _ in 0..tries {
                let next = self.candidates.continued(&start, last.node);
                if let Some(outcome) = self.attempt(&next)?.filter(|it| breaches(it).len() > broken.len()) {
                    nearest = Some((next, outcome));
                    break;
                }
            }
            tries = TRIES_OF_NEARER;
        }
        Ok(())
    }

    /// Runs a scenario as closely as possible, and keeps its impact. Returns the outcome if the run begins by
    /// breaking the rule.
    fn attempt(&mut self, scenario: &Scenario) -> Result<Option<Outcome>, Unavailable> {
        if (self.stop)() {
            self.left = 0;
        }
        if self.left == 0 {
            return Ok(None);
        }
        if scenario.check().is_err() {
            self.left = self.left.saturating_sub(SET_UP);
            return Ok(None);
        }

        let outcome = self.play(scenario, Manner::AsNear(Nearest::Oldest))?;
        if outcome
            .tolerated()
            .first()
            .is_none_or(|first| LeadUp::of(&outcome, first).rule != self.lead_up.rule)
        {
            return Ok(None);
        }

        for violation in outcome.violation().into_iter().chain(outcome.tolerated()) {
            let rank = Rank::of(violation);
            if self.counts(violation, &outcome) && self.found.as_ref().is_none_or(|(best, _)| rank < *best) {
                self.keep(rank, violation, scenario)?;
            }
        }
        let is_within_model = outcome.causes().iter().all(|(cause, _)| !cause.is_fault());
        Ok(is_within_model.then_some(outcome))
    }

    /// Returns whether a violation is an impact that follows the broken rule.
    fn counts(&self, violation: &Violation, outcome: &Outcome) -> bool {
        ImpactKind::of(violation, outcome).is_some() && LeadUp::of(outcome, violation) == self.lead_up
    }

    /// Keeps the capsule of a run, if its impact recurs when the steps run exactly as written.
    fn keep(&mut self, rank: Rank, impact: &Violation, scenario: &Scenario) -> Result<(), Unavailable> {
        let (ran, again) = up_to(impact, scenario, LIMITS)?;
        self.pay(scenario, &again);
        for scenario in [&ran, scenario].into_iter().filter(|scenario| scenario.check().is_ok()) {
            let name = format!("harm_of_{}", self.capsule.violation.property);
            let check_only = vec![impact.property];
            let scenario =
                Scenario { name, check_only, shows: String::new(), schema: None, ..scenario.clone() };
            let outcome = self.play(&scenario, Manner::Strict)?;
            if outcome.violation().is_some_and(|found| self.counts(found, &outcome)) {
                self.found = Capsule::of(&scenario, &outcome, LIMITS)?.map(|capsule| (rank, capsule));
                let is_enough = !rank.is_long && !rank.is_hidden;
                let left = self.left + core::mem::take(&mut self.reserve);
                self.left = if is_enough { 0 } else { left.min(self.budget / IMPROVING_DIVISOR) };
                break;
            }
        }
        Ok(())
    }

    fn play(&mut self, scenario: &Scenario, manner: Manner) -> Result<Outcome, Unavailable> {
        let outcome = Run::unchecked(scenario).limits(LIMITS).manner(manner).run()?;
        self.pay(scenario, &outcome);
        Ok(outcome)
    }

    fn pay(&mut self, scenario: &Scenario, outcome: &Outcome) {
        self.runs += 1;
        self.left = self.left.saturating_sub(SET_UP + self.meter.cost(scenario, outcome));
    }
}
