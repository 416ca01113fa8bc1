//! Finds the point of no return of a failure: the moment after which it always occurs.
//!
//! Runs many branches from several moments of a failed run. A branch keeps the steps of the scenario and
//! redraws all randomness after its moment. The share of branches that fail is the likelihood of the failure
//! at that moment (Antithesis calls this bug likelihood over time). Debugging best begins at the point of no
//! return.
//!
//! A branch replays the past instead of cloning the state, because steps run as nested function calls. A late
//! branch therefore costs about as much as an early one. In a Go program, later stalls are redrawn at the
//! same sites, and timers that are already set do not change.

mod by_hand;

pub(crate) use by_hand::by_hand_until;
pub use by_hand::{is_by_hand, point_of_no_return_by_hand};
pub use seaworthy_view::{Moment, PointOfNoReturn};

use crate::cost::Meter;
use seaworthy_outcome::Outcome;
use seaworthy_record::record::{BEGINNINGS, MessageFacts, Note, Record};
use seaworthy_record::violation::{Property, Violation};
use seaworthy_runner::build::abilities;
use seaworthy_runner::{Limits, Reseed, Run, Unavailable};
use seaworthy_scenario::Scenario;
use sim_core::{Interest, Observer, RandomStream, Stamp, VirtualTime};

/// The number of moments at which the likelihood is measured. A coarse curve is enough, because bisection
/// then finds the exact point.
pub const MOMENTS: u32 = 12;

/// The number of branches for each moment. Halving the sampling error would take four times as many.
pub const BRANCHES: u32 = 24;

/// How many branches must all fail after the point of no return. If 3% of all branches pass, this many
/// include one of them with a probability of 95%.
pub const BRANCHES_PROOF: u32 = 100;

/// The most events of all branches together. Longer runs are skipped. A higher limit would explain more runs,
/// but keep the user waiting longer.
const EVENTS_MAX: u64 = 16_000_000;

/// The same for a costly node, as its runs are weighed: about a minute.
const COSTLY_EVENTS_MAX: u64 = 8_000_000;

/// The same for a search that a report waits for. It is the lowest, because the user did not ask for this
/// search.
const QUICK_EVENTS_MAX: u64 = 2_000_000;

/// The approximate total number of branches, in multiples of [`BRANCHES`]. It includes the bisection, and
/// predicts whether a search fits its budget.
const MOMENTS_IN_ALL: u64 = 42;

/// Collects the beginnings of events.
#[derive(Debug, Default)]
struct Beginnings(Vec<Stamp>);

impl Observer<MessageFacts, Note> for Beginnings {
    fn interest(&self) -> Interest {
        Interest::of(&BEGINNINGS)
    }

    fn observe(&mut self, stamp: Stamp, _: &Record) {
        self.0.push(stamp);
    }
}

/// Why a search ends without a result.
enum Stop {
    Unavailable(Unavailable),
    OverBudget,
}

impl From<Unavailable> for Stop {
    fn from(error: Unavailable) -> Self {
        Self::Unavailable(error)
    }
}

impl Stop {
    fn result(self) -> Result<Option<PointOfNoReturn>, Unavailable> {
        match self {
            Self::Unavailable(error) => Err(error),
            Self::OverBudget => Ok(None),
        }
    }
}

/// The cost of the branches so far.
struct Budget {
    meter: Meter,
    spent: u64,
    /// How much the branches may still cost beyond their events.
    extra: u64,
}

impl Budget {
    fn new(scenario: &Scenario, extra: u64) -> Self {
        Self { meter: Meter::of(scenario), spent: 0, extra }
    }

    fn pay(&mut self, scenario: &Scenario, outcome: &Outcome) -> Result<(), Stop> {
        let cost = self.meter.cost(scenario, outcome);
        self.spent += cost;
        self.extra = self.extra.checked_sub(cost - outcome.stats.events).ok_or(Stop::OverBudget)?;
        Ok(())
    }
}

/// The branches of a run.
struct Branches<'a> {
    scenario: &'a Scenario,
    seed: u64,
    limits: Limits,
    property: Property,
    seeds: Vec<u64>,
    budget: Budget,
    /// The cost at which the search stops at once.
    cost_max: u64,
}

impl Branches<'_> {
    /// Returns whether a branch fails. Any violated property counts, because the first one to be noticed is
    /// random. Only expectations of the file are kept apart from properties of the cluster.
    fn fails(&mut self, after: Stamp, which: usize) -> Result<bool, Stop> {
        let next = self.seeds[which];
        let outcome = if after.number == 0 {
            Run::unchecked(self.scenario).seed(next).limits(self.limits).run()?
        } else {
            Run::unchecked(self.scenario)
                .seed(self.seed)
                .limits(self.limits)
                .reseed(Reseed { after: after.number, next })
                .run()?
        };
        self.budget.pay(self.scenario, &outcome)?;
        if self.budget.spent >= self.cost_max {
            return Err(Stop::OverBudget);
        }
        let is_own = |property: Property| property == Property::Expectation;
        let counts = |found: &Violation| is_own(found.property) == is_own(self.property);
        Ok(outcome.violations.iter().any(counts))
    }

    fn moment(&mut self, after: Stamp, of: u32) -> Result<Moment, Stop> {
        let mut failed = 0;
        for which in 0..of as usize {
            failed += u32::from(self.fails(after, which)?);
        }
        Ok(Moment { after, failed, of })
    }

    /// Returns whether all branches from a moment fail. Stops at the first that passes.
    fn all_fail(&mut self, after: Stamp) -> Result<bool, Stop> {
        for which in 0..self.seeds.len() {
            if !self.fails(after, which)? {
                return Ok(false);
            }
        }
        Ok(true)
    }
}

/// Finds the point of no return of a failing run. Returns `None` if the run passes, or if its branches would
/// take minutes.
///
/// Equal runs give equal results. The result is a sample: it can miss branches that occur less than once in a
/// hundred.
///
/// # Errors
///
/// When the scenario names a node or an injected bug that this build does not have.
pub fn point_of_no_return(
    scenario: &Scenario,
    seed: u64,
    limits: Limits,
) -> Result<Option<PointOfNoReturn>, Unavailable> {
    search(scenario, seed, limits, u64::MAX).or_else(Stop::result)
}

/// Finds the point of no return of a finished run, if that takes about a second at most. Skips costly nodes
/// and child processes.
pub fn quick_point_of_no_return(
    scenario: &Scenario,
    outcome: &Outcome,
    limits: Limits,
) -> Result<Option<PointOfNoReturn>, Unavailable> {
    let mut meter = Meter::of(scenario);
    let is_short = meter.cost(scenario, outcome) <= QUICK_EVENTS_MAX / (u64::from(BRANCHES) * MOMENTS_IN_ALL);
    if !is_short || !matches!(meter, Meter::Cheap) {
        return Ok(None);
    }
    // A branch that passes can be far longer than the run. One that reaches this limit ends the search.
    let limits = Limits { events_max: limits.within(scenario).events_max.min(QUICK_EVENTS_MAX) };
    search(scenario, outcome.seed, limits, QUICK_EVENTS_MAX).or_else(Stop::result)
}

fn search(
    scenario: &Scenario,
    seed: u64,
    limits: Limits,
    cost_max: u64,
) -> Result<Option<PointOfNoReturn>, Stop> {
    let mut beginnings = Beginnings::default();
    let outcome = Run::unchecked(scenario).seed(seed).limits(limits).observer(&mut beginnings).run()?;
    let Some((violation, moments)) = moments(&outcome, beginnings.0) else { return Ok(None) };

    let in_all = u64::from(BRANCHES) * MOMENTS_IN_ALL;
    let events_max = if abilities(scenario).is_costly { COSTLY_EVENTS_MAX } else { EVENTS_MAX };
    if Meter::of(scenario).cost(scenario, &outcome).saturating_mul(in_all) > events_max {
        return Ok(None);
    }

    let mut stream = RandomStream::new(seed, "futures", 0);
    let mut branches = Branches {
        scenario,
        seed,
        limits,
        property: violation.property,
        seeds: (0..BRANCHES_PROOF).map(|_| stream.bits()).collect(),
        budget: Budget::new(scenario, events_max),
        cost_max,
    };

    let last = moments.len() - 1;
    let mut course = Vec::new();
    let mut indexes = Vec::new();
    for number in 0..=MOMENTS as usize {
        let index = last * number / MOMENTS as usize;
        if indexes.last() == Some(&index) {
            continue;
        }
        course.push(branches.moment(moments[index], BRANCHES)?);
        indexes.push(index);

        // Branches can be longer than the run was.
        let left = MOMENTS_IN_ALL.saturating_sub(number as u64);
        let spent = branches.budget.spent;
        if spent / (number as u64 + 1) * left > events_max.saturating_sub(spent) {
            return Ok(None);
        }
    }

    // Start after the last moment with a branch that passes.
    let mut first_all_fail =
        course.iter().rposition(|moment| moment.failed < moment.of).map_or(0, |passing| passing + 1);
    while first_all_fail < indexes.len() && !branches.all_fail(moments[indexes[first_all_fail]])? {
        first_all_fail += 1;
    }
    let Some(mut high) = indexes.get(first_all_fail).copied() else {
        return Ok(Some(PointOfNoReturn { course, since: None, before: None }));
    };

    let mut low = first_all_fail.checked_sub(1).map(|passing| indexes[passing]);
    while let Some(passing) = low.filter(|passing| high - passing > 1) {
        let middle = passing.midpoint(high);
        if branches.all_fail(moments[middle])? {
            high = middle;
        } else {
            low = Some(middle);
        }
    }

    let since = Some(Moment { after: moments[high], failed: BRANCHES_PROOF, of: BRANCHES_PROOF });
    let before = low.map(|passing| branches.moment(moments[passing], BRANCHES_PROOF)).transpose()?;
    Ok(Some(PointOfNoReturn { course, since, before }))
}

/// Returns the first violation and the moments at which randomness can be redrawn: the beginning, and each
/// event up to the violation.
fn moments(outcome: &Outcome, beginnings: Vec<Stamp>) -> Option<(&Violation, Vec<Stamp>)> {
    let violation = outcome.violation()?;
    let mut moments = vec![Stamp { number: 0, at: VirtualTime::ZERO }];
    moments.extend(beginnings.into_iter().filter(|began| began.number <= violation.record));
    // Most violations occur in the last event, after which nothing random can prevent them. Liveness
    // violations and failed expectations are noticed after some time instead.
    let breaks_in_event = !violation.property.needs_live_end() && violation.property != Property::Expectation;
    if breaks_in_event && moments.len() > 1 {
        moments.pop();
    }
    Some((violation, moments))
}
