//! Finds the point of no return in a scenario whose steps deliver every message and fire every timer. Nothing
//! in it is random, so each branch releases all messages and timers after one of the steps.

use super::{BRANCHES, BRANCHES_PROOF, Budget, Moment, PointOfNoReturn, Stop};
use seaworthy_outcome::Outcome;
use seaworthy_record::record::{BEGINNINGS, Directive, MessageFacts, Note, Record};
use seaworthy_record::violation::{Property, Violation};
use seaworthy_runner::build::abilities;
use seaworthy_runner::{Limits, Reseed, Run, Unavailable};
use seaworthy_scenario::{End, Expect, Held, Hold, Scenario, Sleep, Step, Target, document};
use sim_core::{Observer, RandomStream, Span, Stamp};

/// Releases all messages and timers, and heals the network.
const RELEASE_ALL: &str = r#"[{ "release": "all" }, { "release_timers": "all" }, "heal"]"#;

/// The length of a branch, in longest election timeouts. That allows several elections, in which the failure
/// can appear. Every passing branch pays for the whole length.
const TIMEOUTS: u64 = 10;

/// The events of a branch beyond those of the scenario. The limit keeps a livelocked branch cheap.
const EVENTS_MAX: u64 = 5_000;

/// What the branches may cost beyond their events, such as those of a costly node or of a long initial log.
/// Every HTML report waits for them.
const EXTRA_MAX: u64 = 2_000_000;

/// Longer scenarios are skipped, because the cost grows with the square of the number of steps.
const STEPS_MAX: usize = 100;

/// Finds the first event after a number of records, or else the first record.
#[derive(Debug)]
struct FirstAfter {
    records: u64,
    event: Option<Stamp>,
    any: Option<Stamp>,
}

impl Observer<MessageFacts, Note> for FirstAfter {
    fn observe(&mut self, stamp: Stamp, record: &Record) {
        // Such a record comes before what its step causes.
        let announces = matches!(Directive::of(record), Some(Directive::Intervention { .. }));
        if stamp.number > self.records && !announces {
            self.any.get_or_insert(stamp);
            if BEGINNINGS.contains(&record.kind()) {
                self.event.get_or_insert(stamp);
            }
        }
    }
}

/// Returns whether a scenario begins by holding all messages, and all timers unless the node owns them.
#[must_use]
pub fn is_by_hand(scenario: &Scenario) -> bool {
    match scenario.steps.as_slice() {
        [Step::Hold(_), Step::HoldTimers(_), ..] => true,
        [Step::Hold(Hold { links: Held::Of(Target::All), .. }), ..] => abilities(scenario).owns_timers,
        _ => false,
    }
}

/// Finds the step after which the failure of a scenario always occurs. Returns `None` if the scenario does
/// not begin by holding messages and timers, does not fail, has more than 100 steps, fails a liveness check
/// or an expectation, or if its node or its state is so costly that the search would take too long.
///
/// Branches begin after a step. Equal scenarios give equal results. The result is a sample: it can miss
/// branches that occur less than once in a hundred.
///
/// # Errors
///
/// When the scenario names a node or an injected bug that this build does not have.
pub fn point_of_no_return_by_hand(
    scenario: &Scenario,
    limits: Limits,
) -> Result<Option<PointOfNoReturn>, Unavailable> {
    by_hand_until(&|| false, scenario, limits)
}

/// Searches as [`point_of_no_return_by_hand`] does, but returns `None` once `stop` holds.
pub(crate) fn by_hand_until(
    stop: &dyn Fn() -> bool,
    scenario: &Scenario,
    limits: Limits,
) -> Result<Option<PointOfNoReturn>, Unavailable> {
    search(stop, scenario, limits).or_else(Stop::result)
}

fn search(
    stop: &dyn Fn() -> bool,
    scenario: &Scenario,
    limits: Limits,
) -> Result<Option<PointOfNoReturn>, Stop> {
    if !is_by_hand(scenario) || scenario.steps.len() > STEPS_MAX {
        return Ok(None);
    }
    let whole = Run::unchecked(scenario).limits(limits).run()?;
    let Some(violation) = whole.violation().filter(|found| counts(found)) else { return Ok(None) };
    let mut stream = RandomStream::new(scenario.seed.0, "futures", 0);
    let seeds = (0..BRANCHES_PROOF).map(|_| stream.bits()).collect();
    let events_max = limits.within(scenario).events_max.min(whole.stats.events + EVENTS_MAX);
    let budget = Budget::new(scenario, EXTRA_MAX);
    let mut branches = Branches { scenario, seeds, budget, limits: Limits { events_max }, stop };
    let mut course: Vec<Moment> = Vec::new();
    let mut places = Vec::new();
    let mut records = 0;

    let abilities = abilities(scenario);
    // Timers may run during a sleep too, but costly branches are not tried on both sides of each.
    let is_tried = |step: &usize| !abilities.is_costly || !matches!(scenario.steps[step - 1], Step::Sleep(_));
    let holding_steps = if abilities.owns_timers { 1 } else { 2 };
    let steps: Vec<usize> = (holding_steps..=scenario.steps.len()).filter(is_tried).collect();
    let moments_in_all = steps.len() as u64 + u64::from(2 * BRANCHES_PROOF / BRANCHES);
    for step in steps {
        let (stopped, after) = branches.up_to(step, records)?;
        let Some(after) = after.filter(|after| after.number < violation.record) else { continue };
        records = stopped.records;
        let place = BranchPoint { step, records };
        course.push(branches.extended(Moment { after, failed: 0, of: 0 }, place, BRANCHES)?);
        places.push(place);
        if abilities.is_costly && branches.budget.spent / places.len() as u64 * moments_in_all > EXTRA_MAX {
            return Ok(None);
        }
    }
    // Start after the last moment with a branch that passes.
    let mut first_all_fail =
        course.iter().rposition(|moment| moment.failed < moment.of).map_or(0, |passing| passing + 1);
    while let Some(place) = places.get(first_all_fail) {
        let proof = branches.extended(course[first_all_fail], *place, BRANCHES_PROOF)?;
        if proof.failed == proof.of {
            let before = first_all_fail
                .checked_sub(1)
                .map(|passing| branches.extended(course[passing], places[passing], BRANCHES_PROOF));
            return Ok(Some(PointOfNoReturn { course, since: Some(proof), before: before.transpose()? }));
        }
        first_all_fail += 1;
    }
    Ok(Some(PointOfNoReturn { course, since: None, before: None }))
}

/// Returns whether a violation is one that branches can be tested for.
fn counts(violation: &Violation) -> bool {
    !violation.property.needs_live_end() && violation.property != Property::Expectation
}

/// The branches of a scenario.
struct Branches<'a> {
    scenario: &'a Scenario,
    seeds: Vec<u64>,
    limits: Limits,
    budget: Budget,
    stop: &'a dyn Fn() -> bool,
}

impl Branches<'_> {
    /// Returns the scenario up to a step, followed by other steps.
    fn cut(&self, step: usize, more: Vec<Step>) -> Scenario {
        let mut steps = self.scenario.steps[..step].to_vec();
        steps.extend(more);
        let end = End::Stop("the branch ends here".to_string());
        Scenario { steps, end, expect: Expect::Pass, events_max: None, ..self.scenario.clone() }
    }

    /// Runs the scenario up to a step. Also returns the first event after `records` records, or else the
    /// first record.
    fn up_to(&self, step: usize, records: u64) -> Result<(Outcome, Option<Stamp>), Unavailable> {
        let cut = self.cut(step, Vec::new());
        let mut first = FirstAfter { records, event: None, any: None };
        let outcome = Run::unchecked(&cut).limits(self.limits).observer(&mut first).run()?;
        Ok((outcome, first.event.or(first.any)))
    }

    /// Runs the branches that a sample lacks, until it has `of`.
    fn extended(&mut self, sample: Moment, place: BranchPoint, of: u32) -> Result<Moment, Stop> {
        let mut more: Vec<Step> = document(RELEASE_ALL).expect("these are steps");
        let longest = self.scenario.raft.election_timeout.1;
        more.push(Step::Sleep(Sleep::For(Span::from_nanos(longest.nanos().saturating_mul(TIMEOUTS)))));
        let cut = self.cut(place.step, more);
        let mut failed = sample.failed;
        for next in &self.seeds[sample.of as usize..of as usize] {
            if (self.stop)() {
                return Err(Stop::OverBudget);
            }
            let reseed = Reseed { after: place.records, next: *next };
            let outcome = Run::unchecked(&cut).limits(self.limits).reseed(reseed).run()?;
            self.budget.pay(&cut, &outcome)?;
            failed += u32::from(outcome.violations.iter().any(counts));
        }
        Ok(Moment { failed, of, ..sample })
    }
}

/// A moment after a step.
#[derive(Clone, Copy)]
struct BranchPoint {
    step: usize,
    records: u64,
}
