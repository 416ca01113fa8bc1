//! Shrinks a failing run to a minimal reproduction: the shortest scenario that fails in the same way.
//!
//! First looks for shorter failures of the same scenario with other random draws. Then writes a short one out in full: every
//! delivery, timer, fault and command becomes a step at its time, about nodes by number. Then removes all that is not needed. A
//! candidate runs as closely as possible: a delivery whose message is no longer sent is skipped, or delivers another message of
//! the same kind on the same link (the wildcards of DEMi, Scott et al., NSDI 2016). What really happened becomes the next
//! candidate. Random draws are keyed by what they decide, so the rest of the run stays the same.
//!
//! Owns the order of the passes and the definition of "the same failure". Must not know its callers, or capsules.

mod clients;
mod disks;
mod groups;
mod header;
mod members;
mod nodes;
mod plan;
mod recorded;
mod reducer;
mod rerandomize;
mod resample;
mod small_clusters;
mod times;
mod values;

pub use recorded::Size;
pub(crate) use recorded::{ByHand, by_hand, is_set_up, run_reproduction};

use crate::cost::Meter;
use crate::execute::{self, Limits, Nearest, Outcome, Unavailable};
use crate::scenario::{self, Expect, Scenario, Seed};
use crate::violation::{Property, Violation};
use plan::{Form, Plan};
use recorded::Recorded;
use reducer::{End, Reducer};
use sim_core::{Span, VirtualTime};
use std::collections::BTreeSet;

/// The most runs of a shrink, not counting the search for shorter failures (at most 2,000 runs or 400,000 events). A livelock
/// may take twice as many, and four more to check the result against the original limit.
pub const REPLAYS_MAX: u32 = 5_000;

/// The most events of all candidates after the first: some seconds. Setting up a run counts as 300 events.
pub const EVENTS_MAX: u64 = 8_000_000;

/// The result of shrinking a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Shrunk {
    /// The minimal reproduction: an ordinary scenario, with its seed, that expects the violation.
    pub scenario: Scenario,
    /// The outcome of its run.
    pub outcome: Outcome,
    /// Its size.
    pub size: Size,
    /// The size of the original run.
    pub before: Size,
    /// The number of runs that shrinking took.
    pub replays: u32,
    /// Whether removing any single event was tried and made the violation disappear.
    pub is_minimal: bool,
}

/// Returns the `shows` text of a minimal reproduction: the violation in one line.
fn shows(violation: &Violation) -> String {
    violation.first_line().trim().chars().take(SHOWS_MAX).collect()
}

/// The longest `shows` text, in characters.
const SHOWS_MAX: usize = 200;

/// The result depends on what is removed first, so several orders are tried and the shortest result is kept.
const ORDERS: [(Nearest, End); 3] =
    [(Nearest::Oldest, End::Last), (Nearest::Newest, End::Last), (Nearest::Oldest, End::First)];

/// No further order is tried after this many runs or events.
const ORDERS_BUDGET: (u32, u64) = (1_500, 2_000_000);

/// If the initial disks that cause the failure have at most this many entries and snapshots, no other run is tried.
const SHORT_DISKS: u64 = 8;

/// After this many runs or events in total, only the first of the other runs is shrunk.
const RUNS_BUDGET: (u32, u64) = (4_000, 900_000);

/// Once there is a result, each further run may take this many events.
const EXTRA_RUN_EVENTS: u64 = 400_000;

/// A result this short is not improved further.
const GOOD_ENOUGH: u64 = 2;

/// The faults and commands of a longer result are tried again with random deliveries.
const RERANDOMIZE_MIN: u64 = 20;

/// A run this many times longer than another result is unlikely to shrink to less.
const MUCH_LONGER: u64 = 10;

/// Shrinks a failing run. Returns `None` if it does not fail, or if no reproduction was found.
///
/// The result violates the same property, with the same message except for numbers and names. It may have another seed, with
/// which the failure comes sooner. Equal runs give equal results, byte for byte, unless a node in a child process is so
/// slow that time runs out.
///
/// The reproduction of a livelock contains its own limit of events ([`Scenario::events_max`]), which may be lower than that of
/// the run. It then also exceeds the run's limit, in at most twice the time.
///
/// # Errors
///
/// When the scenario names a node or an injected bug that this build does not have.
pub fn shrink(scenario: &Scenario, seed: u64, limits: Limits) -> Result<Option<Shrunk>, Unavailable> {
    let mut scenario = scenario.clone();
    (scenario.seed, scenario.expect) = (Seed(seed), Expect::Pass);
    let run = Recorded::run(&scenario, seed, limits)?;
    let Some(violation) = run.outcome.violation() else { return Ok(None) };
    let events_max = limits.within(&scenario).events_max.max(1);
    let (limits, before) = (Limits { events_max }, run.size());
    if violation.property == Property::Convergence && matches!(scenario.end, scenario::End::Stop(_)) {
        // A scenario without a liveness check can livelock too, but it may not expect a liveness violation.
        scenario.end = scenario::End::default();
    }
    let is_livelock =
        violation.property == Property::Convergence && run.outcome.stats.events >= limits.events_max;
    let is_it = |outcome: &Outcome| {
        outcome.violation().is_some_and(|found| found.signature() == violation.signature())
    };
    let needs_bug =
        scenario.mutation.is_some() && reducer::fails_without_bug(&scenario, limits, is_it) == Some(false);
    let mut reducer = Reducer {
        limits,
        property: violation.property,
        signature: violation.signature(),
        is_endless: is_livelock.then(|| run.is_endless()),
        needs_bug,
        patience: None,
        nearest: Nearest::Oldest,
        from: End::Last,
        replays: 0,
        events: 0,
        enough: EVENTS_MAX,
        meter: Meter::of(&scenario),
    };
    if let Some(ending) = run.outcome.ending.filter(|_| reducer.makes_no_progress()) {
        let asked = run.outcome.at.nanos().saturating_sub(ending.at.nanos());
        reducer.patience = Some(Span::from_nanos(asked / CHECK_DIVISOR));
    }
    let mut search = Search { limits, before, at: run.outcome.at, reducer, replays: 0, events: 0 };
    if violation.property != Property::Convergence {
        // A violation that comes much later is no improvement.
        scenario.events_max = None;
        let events_max = limits.events_max.min(4 * run.outcome.stats.events + 10_000);
        return search.best(&scenario, &run, Limits { events_max });
    }
    if !is_livelock {
        scenario.events_max = None;
        return search.best(&scenario, &run, limits);
    }
    let soon = limits.events_max.min((limits.events_max / 10).clamp(LIVELOCK_EVENTS.0, LIVELOCK_EVENTS.1));
    // Do not try the whole limit if a few candidates would use up the budget.
    let whole = Some(limits.events_max).filter(|whole| *whole <= EVENTS_MAX / 4);
    for events_max in BTreeSet::from_iter([soon].into_iter().chain(whole)) {
        scenario.events_max = Some(events_max);
        let run = Recorded::run(&scenario, seed, limits)?;
        search.replays += 1;
        if let Some(found) = search.best(&scenario, &run, Limits { events_max })? {
            return Ok(Some(found));
        }
    }
    Ok(None)
}

/// The lowest and highest number of events after which a candidate first counts as a livelock.
const LIVELOCK_EVENTS: (u64, u64) = (20_000, 200_000);

/// The most reproductions of a livelock that are checked against the original limit. Each takes as long as the run.
const LIVELOCKS_MAX: usize = 2;

/// Candidates get this fraction of the time to make progress: still some fifty elections. Most of the time of a shrink went
/// into clusters that make no progress.
const CHECK_DIVISOR: u64 = 8;

/// The search for a minimal reproduction.
struct Search {
    /// The limits of the original run.
    limits: Limits,
    before: Size,
    /// When the original run ended.
    at: VirtualTime,
    reducer: Reducer,
    /// The number of runs outside the current budget.
    replays: u32,
    /// The number of events before the current budget.
    events: u64,
}

impl Search {
    /// Starts again with a full budget.
    fn begin(&mut self) {
        self.events += self.reducer.events;
        self.replays += self.reducer.begin();
    }

    /// Returns whether optional searches should stop.
    const fn is_enough(&self) -> bool {
        self.replays + self.reducer.replays >= RUNS_BUDGET.0
            || self.events + self.reducer.events >= RUNS_BUDGET.1
    }

    /// Returns the shortest reproduction of a scenario or of similar ones. `run` is the scenario's own run, and `limits` bound
    /// the candidates.
    fn best(
        &mut self,
        scenario: &Scenario,
        run: &Recorded,
        limits: Limits,
    ) -> Result<Option<Shrunk>, Unavailable> {
        self.reducer.limits = limits;
        let with_earlier_check = resample::with_earlier_check(&mut self.reducer, scenario, run, limits);
        self.begin();
        let (scenario, run) =
            with_earlier_check.as_ref().map_or((scenario, run), |(scenario, run)| (scenario, run));
        let (size, mut reproductions) = (run.size(), Vec::new());
        // No candidate needs to run much longer than the original.
        let no_longer = Limits { events_max: limits.events_max.min(2 * run.outcome.stats.events + 1_000) };
        if self.reducer.property == Property::Convergence
            && let Some(ending) = run.outcome.ending
        {
            if let Some(plan) = disks::as_initial_state(&mut self.reducer, scenario, ending, no_longer) {
                let plan = self.reducer.with_lowest_limit(plan);
                self.reducer.reduce(vec![plan], &ORDERS[..1], &mut reproductions);
            }
            self.begin();
        }
        let shortest = reproductions.iter().map(|one: &Reproduction| one.size.events()).min();
        // An expectation of the file, or a livelock, depends on the whole run.
        let may_be_shorter = shortest.is_none_or(|shortest| shortest > SHORT_DISKS);
        if self.reducer.property != Property::Expectation && scenario.events_max.is_none() && may_be_shorter {
            let others = resample::runs(&mut self.reducer, scenario, no_longer, size);
            // Finding shorter runs and shrinking them have separate budgets.
            self.begin();
            for (index, other) in others.into_iter().enumerate() {
                let is_short = reproductions.iter().any(|one| one.size.events() <= GOOD_ENOUGH);
                if is_short || index > 0 && self.is_enough() {
                    break;
                }
                if index > 0 && reproductions.iter().any(|one| one.is_minimal) {
                    self.reducer.enough = EVENTS_MAX.min(self.reducer.events + EXTRA_RUN_EVENTS);
                }
                self.reducer.reduce(forms(&other.scenario, &other.run), &ORDERS[..1], &mut reproductions);
                self.reducer.enough = EVENTS_MAX;
            }
        }
        let shortest = reproductions.iter().map(|one| one.size.events()).min();
        let is_far = shortest.is_some_and(|shortest| size.events() >= MUCH_LONGER * shortest);
        if !is_far || !reproductions.iter().any(|one| one.is_minimal) {
            // If another run gave a result, further orders bring nothing.
            let ways = if reproductions.is_empty() { &ORDERS[..] } else { &ORDERS[..1] };
            self.reducer.reduce(forms(scenario, run), ways, &mut reproductions);
        }
        reproductions.sort_by_key(Reproduction::rank);
        if let Some(plan) =
            reproductions.first().and_then(|shortest| self.in_smaller_cluster(no_longer, shortest))
        {
            let mut shorter = Vec::new();
            self.reducer.reduce(vec![plan], &ORDERS[..1], &mut shorter);
            reproductions.extend(shorter);
            reproductions.sort_by_key(Reproduction::rank);
        }
        self.rerandomized(&mut reproductions);
        // Only a livelock needs this check.
        for Reproduction { plan, outcome, size, is_minimal } in reproductions.into_iter().take(LIVELOCKS_MAX)
        {
            if !self.exceeds_original_limit(&plan)? {
                continue;
            }
            let mut scenario = self.reducer.reproduction(&plan);
            scenario.shows = outcome.violation().map_or_else(String::new, shows);
            let (before, replays) = (self.before, self.replays + self.reducer.replays);
            return Ok(Some(Shrunk { scenario, outcome, size, before, replays, is_minimal }));
        }
        Ok(None)
    }

    /// Looks for a smaller cluster that makes no progress for the same reason.
    fn in_smaller_cluster(&mut self, limits: Limits, shortest: &Reproduction) -> Option<Plan> {
        if !self.reducer.makes_no_progress()
            || shortest.size.events() <= GOOD_ENOUGH
            || shortest.plan.form == Form::Written
        {
            return None;
        }
        self.begin();
        small_clusters::cluster(&mut self.reducer, &shortest.plan, limits)
    }

    /// Shrinks again after making the deliveries of a long reproduction random.
    fn rerandomized(&mut self, reproductions: &mut Vec<Reproduction>) {
        let is_long =
            |one: &&Reproduction| one.plan.form == Form::ByHand && one.size.events() > RERANDOMIZE_MIN;
        let Some(plan) = reproductions.first().filter(is_long).map(|one| one.plan.clone()) else {
            return;
        };
        if self.reducer.property.needs_live_end() {
            return;
        }
        self.begin();
        for other in rerandomize::runs(&mut self.reducer, &plan) {
            self.reducer.reduce(forms(&other.scenario, &other.run), &ORDERS[..1], reproductions);
        }
        reproductions.sort_by_key(Reproduction::rank);
    }

    /// Returns whether the reproduction of a livelock also exceeds the original limit, in at most twice the time of the run.
    /// With its lower limit alone it could be just a long run.
    fn exceeds_original_limit(&mut self, plan: &Plan) -> Result<bool, Unavailable> {
        if plan.header.events_max.is_none_or(|events_max| events_max >= self.limits.events_max) {
            return Ok(true);
        }
        let mut whole = plan.clone();
        whole.header.events_max = None;
        // During the liveness check, the check's own time limit applies.
        if self.reducer.is_endless == Some(true) {
            whole.over = whole.over.max(plan::twice(self.at));
        }
        let outcome =
            execute::Run::new(&whole.scenario()).seed(whole.header.seed.0).limits(self.limits).run()?;
        self.replays += 1;
        Ok(self.reducer.found(&outcome).is_some())
    }
}

/// Returns the forms in which a failing run can be shrunk. The first one that fails in the same way is used.
fn forms(scenario: &Scenario, run: &Recorded) -> Vec<Plan> {
    let Some(violation) = run.outcome.violation() else { return Vec::new() };
    let failed = run.failed_run(violation);
    if violation.property == Property::Expectation {
        return vec![plan::written(scenario)];
    }
    let is_endless = run.is_endless();
    let mut timed = plan::timed(scenario, &failed);
    if scenario.events_max.is_some() && is_endless {
        // It is not known when the run would have ended. A much calmer run would be something else.
        timed.over = plan::twice(violation.at);
    }
    // An endless run cannot be written out.
    if is_endless || failed.is_cut() {
        return vec![timed, plan::written(scenario)];
    }
    vec![plan::by_hand(scenario, &failed), timed, plan::written(scenario)]
}

/// A reproduction and the outcome of its run.
struct Reproduction {
    plan: Plan,
    outcome: Outcome,
    size: Size,
    is_minimal: bool,
}

impl Reproduction {
    /// Sorts the shortest first, and minimal ones first among equals.
    const fn rank(&self) -> (u64, bool) {
        (self.size.events(), !self.is_minimal)
    }
}

impl Reducer {
    /// Returns the plan with the lowest limit that still shows a livelock. A plan that consists of disks only needs little
    /// time.
    fn with_lowest_limit(&mut self, plan: Plan) -> Plan {
        let mut soon = plan.clone();
        soon.header.events_max = plan.header.events_max.map(|events_max| events_max.min(LIVELOCK_EVENTS.0));
        if soon.header != plan.header && self.fails(&soon).is_some() { soon } else { plan }
    }

    /// Shrinks the first of the plans that fails.
    fn reduce(&mut self, forms: Vec<Plan>, ways: &[(Nearest, End)], reproductions: &mut Vec<Reproduction>) {
        let before = reproductions.len();
        let patience = self.patience.take();
        for form in forms {
            if reproductions.len() > before {
                break;
            }
            (self.nearest, self.from) = ORDERS[0];
            // Use the full limit: even a run that cannot be shrunk is a reproduction.
            let limits = self.limits;
            let first = self.fails_within(&form, limits);
            // A run that failed the short liveness check may wait for something else at the end.
            let others = || patience.and_then(|_| self.fails_with_some_seed(&form, limits, reducer::SEEDS));
            let Some(first) = first.or_else(others) else { continue };
            // The reason why such a cluster makes no progress changes over time. Find a time limit with the same reason, or use
            // the full one.
            for parts in patience.map_or(0..0, |_| 16..32) {
                self.patience = patience.map(|patience| Span::from_nanos(patience.nanos() / 16 * parts));
                if self.fails(&first).is_some() {
                    break;
                }
                self.patience = None;
            }
            self.reduce_each_way(&first, ways, reproductions);
            self.patience = None;
        }
        self.patience = patience;
    }

    /// Shrinks in each order while there is budget, and in at least one if there is no minimal result yet.
    fn reduce_each_way(
        &mut self,
        first: &Plan,
        ways: &[(Nearest, End)],
        reproductions: &mut Vec<Reproduction>,
    ) {
        let before = reproductions.len();
        for (nearest, from) in ways {
            let has_result = reproductions.len() > before || reproductions.iter().any(|one| one.is_minimal);
            if has_result && (self.replays >= ORDERS_BUDGET.0 || self.events >= ORDERS_BUDGET.1) {
                return;
            }
            (self.nearest, self.from) = (*nearest, *from);
            let mut plan = first.clone();
            self.shrink(&mut plan);
            let Some(plan) = self.with_full_check(plan) else { continue };
            let is_minimal = !self.is_spent() && !plan.has_blocks();
            // If there is a result already, one that is not minimal is not needed.
            if !is_minimal && self.enough < EVENTS_MAX {
                return;
            }
            let Some((outcome, size)) = self.verified(&plan) else { continue };
            reproductions.push(Reproduction { plan, outcome, size, is_minimal });
        }
    }
}
