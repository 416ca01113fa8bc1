//! The passes of a shrink, in order. Each finds other runs that fail in the same way, or shrinks them.
//!
//! Each pass may spend a part of the budget, and adds reproductions to one list. The shortest wins. Runs of
//! the built-in node are cheap, so its passes first look for a shorter failure with another seed. A costly
//! node shrinks only the run that it has, and a server only the steps as they are written.

use super::budget::{EVENTS_MAX, SHARE};
use super::plan::{self, Form, Plan};
use super::reducer::{End, Reducer, SEEDS};
use super::simplify::disks;
use super::{LIVELOCK_EVENTS_MIN, Recorded, Size, opaque, phases, resample, sequential, small_clusters};
use seaworthy_node::Abilities;
use seaworthy_outcome::Outcome;
use seaworthy_record::violation::{Property, Violation};
use seaworthy_runner::{Limits, Nearest};
use seaworthy_scenario::Scenario;
use sim_core::Span;
use sim_core::order::sort_by_key;

type Pass = fn(&mut Search<'_>);

/// The passes, each with the most events that it may take from the budget. The passes that only look for a
/// better starting point get a fraction, because they may find nothing.
const PASSES: [(Pass, u64); 8] = [
    (remove_steps_of_impact, SHARE / 2),
    (check_liveness_earlier, EVENTS_MAX / 4),
    (start_from_final_disks, EVENTS_MAX / 4),
    (find_other_runs, SHARE),
    (shrink_found, EVENTS_MAX),
    (shrink_original, EVENTS_MAX),
    (find_small_cluster, SHARE),
    (shrink_found, EVENTS_MAX),
];

/// The passes for a costly node. Its failures are too rare, for the cost of its runs, to look for others.
/// Removing steps gets most of the budget, because deliveries can be written out only once the run is short.
const FRUGAL_PASSES: [(Pass, u64); 3] = [
    (check_liveness_earlier, EVENTS_MAX / 16),
    (shrink_steps, EVENTS_MAX / 8 * 7),
    (shrink_messages, EVENTS_MAX / 4),
];

/// The pass for an opaque node, whose messages cannot become steps.
const OPAQUE_PASSES: [(Pass, u64); 1] = [(shrink_as_written, opaque::EVENTS)];

/// How the failures of a node are shrunk. The passes ask this, and not for the kind of the cluster.
#[derive(Clone, Copy)]
pub(super) struct Method {
    passes: &'static [(Pass, u64)],
    /// Simplifies one plan that fails.
    simplify: fn(&mut Search<'_>, &mut Plan),
    /// Whether candidates get less time to make progress than the run had.
    pub(super) shortens_liveness_check: bool,
}

impl Method {
    pub(super) fn of(abilities: Abilities) -> Self {
        if abilities.is_opaque {
            return Self {
                passes: &OPAQUE_PASSES,
                simplify: simplify_as_written,
                shortens_liveness_check: false,
            };
        }

        Self {
            passes: if abilities.is_costly { &FRUGAL_PASSES } else { &PASSES },
            simplify: if abilities.owns_timers { simplify_in_phases } else { simplify_events },
            shortens_liveness_check: true,
        }
    }
}

fn simplify_as_written(search: &mut Search<'_>, plan: &mut Plan) {
    opaque::shrink(search.reducer, plan, &search.run.outcome);
}

fn simplify_in_phases(search: &mut Search<'_>, plan: &mut Plan) {
    phases::shrink(search.reducer, plan, search.run.stalls());
}

fn simplify_events(search: &mut Search<'_>, plan: &mut Plan) {
    search.reducer.shrink(plan);
}

/// The most deliveries that [`shrink_messages`] writes out. With more, the remaining budget is unlikely to
/// give a result that is short enough to keep.
const DELIVERIES_MAX: u64 = 100;

/// The most events of an impact that are written out. An impact has a small budget, which more would use up.
const IMPACT_EVENTS_MAX: u64 = 300;

/// The result depends on what is removed first, so several orders may be tried.
const ORDERS: [(Nearest, End); 3] =
    [(Nearest::Oldest, End::Last), (Nearest::Newest, End::Last), (Nearest::Oldest, End::First)];

/// A result with this many events is not improved further. A shorter one would hardly be easier to read.
const GOOD_ENOUGH: u64 = 2;

/// Returns reproductions of a scenario's run or of similar ones, the shortest first, and minimal ones first
/// among equals.
pub(super) fn reproductions(
    method: Method,
    reducer: &mut Reducer,
    scenario: Scenario,
    run: Recorded,
) -> Vec<Reproduction> {
    let mut search = Search { method, reducer, scenario, run, found: Vec::new(), results: Vec::new() };
    if search.scenario.test_code.machine {
        search.reducer.budget.allow(EVENTS_MAX / 2);
        shrink_sequence_of_calls(&mut search);
        if !search.results.is_empty() {
            return search.results;
        }
        search.reducer.budget.allow(SHARE);
        remove_written_steps(&mut search);
    }

    for (pass, events) in method.passes {
        search.reducer.budget.allow(*events);
        pass(&mut search);
        sort_by_key(&mut search.results, |one| (one.size.events(), !one.is_minimal));
    }
    search.results
}

/// A reproduction and the outcome of its run.
pub(super) struct Reproduction {
    pub(super) plan: Plan,
    pub(super) outcome: Outcome,
    pub(super) size: Size,
    pub(super) is_minimal: bool,
}

/// What the passes share.
struct Search<'a> {
    method: Method,
    reducer: &'a mut Reducer,
    scenario: Scenario,
    /// The run of `scenario`.
    run: Recorded,
    /// Failing runs that wait to be shrunk, the shortest first, each in all its forms.
    found: Vec<Vec<Plan>>,
    results: Vec<Reproduction>,
}

/// Shrinks a failure of a test's state machine to a sequence of calls, retries, restarts and snapshots.
fn shrink_sequence_of_calls(search: &mut Search<'_>) {
    if let Some(violation) = search.run.outcome.violation()
        && violation.may_come_from_test_machine()
        && let Some((plan, outcome, size)) = sequential::shrunk(search.reducer, &search.scenario, violation)
    {
        let is_minimal = !search.reducer.budget.is_spent();
        search.results.push(Reproduction { plan, outcome, size, is_minimal });
    }
}

/// Shortens the run of an impact, for which no other runs are sought.
fn remove_steps_of_impact(search: &mut Search<'_>) {
    if search.reducer.lead_up.is_some() {
        remove_written_steps(search);
    }
}

/// Removes steps as they are written, before hundreds of messages become steps too.
fn remove_written_steps(search: &mut Search<'_>) {
    let mut plan = plan::written(&search.scenario);
    search.reducer.minimise(&mut plan);

    let scenario = plan.scenario();
    if let Ok(run) = Recorded::run(&scenario, scenario.seed.0, search.reducer.limits)
        && search.reducer.found(&run.outcome).is_some()
    {
        search.scenario = scenario;
        search.run = run;
    }
}

/// Moves the liveness check to an earlier time at which the cluster is already stuck.
fn check_liveness_earlier(search: &mut Search<'_>) {
    if let Some(shorter) = resample::with_earlier_check(search.reducer, &search.scenario, &search.run) {
        (search.scenario, search.run) = shorter;
    }
}

/// Replaces all steps of a run without progress by the disks that they leave.
fn start_from_final_disks(search: &mut Search<'_>) {
    let (Property::Convergence, Some(ending)) = (search.reducer.property, search.run.outcome.ending) else {
        return;
    };
    let limits = search.no_longer();
    let Some(plan) = disks::as_initial_state(search.reducer, &search.scenario, ending, limits) else {
        return;
    };
    // Without steps, a livelock needs little time.
    let mut soon = plan.clone();
    soon.header.events_max = plan.header.events_max.map(|events_max| events_max.min(LIVELOCK_EVENTS_MIN));
    let is_enough = soon.header != plan.header && search.reducer.fails(&soon).is_some();
    search.shrink(vec![if is_enough { soon } else { plan }], &ORDERS[..1]);
}

/// Looks for shorter runs with other seeds, fewer nodes and fewer steps, unless a few entries on the disks
/// cause the failure.
fn find_other_runs(search: &mut Search<'_>) {
    // An expectation of the file, a livelock, or the impact of a broken rule depends on the whole run.
    let needs_whole_run = search.run.outcome.violation().is_some_and(Violation::is_failed_step)
        || search.scenario.events_max.is_some()
        || search.reducer.lead_up.is_some();
    if !needs_whole_run && !search.has_at_most(8) {
        let limits = search.no_longer();
        let others = resample::runs(search.reducer, &search.scenario, limits, search.run.size());
        search.found = others.into_iter().map(|other| forms(&other.scenario, &other.run)).collect();
    }
}

/// Shrinks the first run that was found, and the others if that was cheap.
fn shrink_found(search: &mut Search<'_>) {
    for (index, forms) in core::mem::take(&mut search.found).into_iter().enumerate() {
        if search.has_at_most(GOOD_ENOUGH) || index > 0 && !search.reducer.budget.was_cheap() {
            return;
        }
        if index > 0 && search.has_minimal() {
            search.reducer.budget.allow(SHARE);
        }
        search.shrink(forms, &ORDERS[..1]);
    }
}

/// Shrinks the run itself, unless it is ten times as long as a result: it is then unlikely to shrink to less.
fn shrink_original(search: &mut Search<'_>) {
    if search.reducer.lead_up.is_some() && search.run.size().events() > IMPACT_EVENTS_MAX {
        shrink_steps(search);
    } else if !(search.has_minimal() && search.has_at_most(search.run.size().events() / 10)) {
        // If another run gave a result, other orders do not help.
        let orders = if search.results.is_empty() { &ORDERS[..] } else { &ORDERS[..1] };
        search.shrink(forms(&search.scenario, &search.run), orders);
    }
}

/// Looks for a smaller cluster that makes no progress for the same reason.
fn find_small_cluster(search: &mut Search<'_>) {
    let limits = search.no_longer();
    if let Some(Reproduction { plan, size, .. }) = search.results.first()
        && search.reducer.makes_no_progress()
        && size.events() > GOOD_ENOUGH
        && plan.form != Form::Written
    {
        search.found.extend(small_clusters::cluster(search.reducer, plan, limits).map(|plan| vec![plan]));
    }
}

/// Shrinks the steps, while the seed decides its messages.
fn shrink_steps(search: &mut Search<'_>) {
    let mut forms = forms(&search.scenario, &search.run);
    // The form by hand is the last resort.
    sort_by_key(&mut forms, |plan| plan.form == Form::ByHand);
    search.shrink(forms, &ORDERS[..1]);
}

fn shrink_as_written(search: &mut Search<'_>) {
    search.shrink_in_each_order(&plan::written(&search.scenario), &ORDERS[..1]);
}

/// Writes out the messages of a short result, and shrinks them too. This counts only if few remain.
fn shrink_messages(search: &mut Search<'_>) {
    let Some(Reproduction { plan, size, .. }) = search.results.first() else { return };
    if plan.form == Form::ByHand || size.deliveries > DELIVERIES_MAX {
        return;
    }
    let scenario = plan.scenario();
    let limits = search.no_longer();
    let Some(run) = search.reducer.record(&scenario, limits) else { return };
    let by_hand = forms(&scenario, &run).into_iter().filter(|plan| plan.form == Form::ByHand).collect();
    search.run = run;
    search.shrink(by_hand, &ORDERS[..1]);
    search.results.retain(|one| one.plan.form != Form::ByHand || one.size.events() <= phases::BY_HAND_MAX);
}

impl Search<'_> {
    /// Returns limits for a candidate that need not run much longer than the original.
    fn no_longer(&self) -> Limits {
        Limits { events_max: self.reducer.limits.events_max.min(2 * self.run.outcome.stats.events + 1_000) }
    }

    fn has_at_most(&self, events: u64) -> bool {
        self.results.iter().any(|one| one.size.events() <= events)
    }

    fn has_minimal(&self) -> bool {
        self.results.iter().any(|one| one.is_minimal)
    }

    /// Shrinks the first of the forms that fails.
    fn shrink(&mut self, forms: Vec<Plan>, orders: &[(Nearest, End)]) {
        let before = self.results.len();
        let liveness_limit = self.reducer.liveness_limit.take();
        for form in forms {
            if self.results.len() > before {
                break;
            }

            let reducer = &mut *self.reducer;
            (reducer.nearest, reducer.from) = ORDERS[0];
            // Use the full limit: even a run that cannot be shrunk is a reproduction.
            let limits = reducer.limits;
            let mut first = reducer.fails_within(&form, limits);
            // A run that failed the short liveness check may wait for something else at the end.
            if first.is_none() && liveness_limit.is_some() {
                first = reducer.fails_with_some_seed(&form, limits, SEEDS);
            }
            let Some(first) = first else { continue };

            // The reason why such a cluster makes no progress changes over time. Find a time limit with the
            // same reason, or use the full one.
            if let Some(liveness_limit) = liveness_limit {
                for sixteenths in 16..32 {
                    reducer.liveness_limit = Some(Span::from_nanos(liveness_limit.nanos() / 16 * sixteenths));
                    if reducer.fails(&first).is_some() {
                        break;
                    }
                    reducer.liveness_limit = None;
                }
            }

            self.shrink_in_each_order(&first, orders);
            self.reducer.liveness_limit = None;
        }
        self.reducer.liveness_limit = liveness_limit;
    }

    /// Shrinks in one order after the other, until there is a result and the shrink is no longer cheap.
    fn shrink_in_each_order(&mut self, first: &Plan, orders: &[(Nearest, End)]) {
        let before = self.results.len();
        for order in orders {
            if self.results.len() > before && !self.reducer.budget.was_cheap() {
                return;
            }

            (self.reducer.nearest, self.reducer.from) = *order;
            let mut plan = first.clone();
            (self.method.simplify)(self, &mut plan);

            let Some(plan) = self.reducer.with_full_check(plan) else { continue };
            let is_cut_short = self.reducer.budget.is_spent() || self.reducer.is_cut_short;
            if is_cut_short && self.has_minimal() {
                return;
            }
            let Some((outcome, size)) = self.reducer.verified(&plan) else { continue };
            let is_minimal = !is_cut_short && !plan.has_blocks();
            self.results.push(Reproduction { plan, outcome, size, is_minimal });
        }
    }
}

/// Returns the forms in which a failing run can be shrunk. The first one that fails in the same way is used.
fn forms(scenario: &Scenario, run: &Recorded) -> Vec<Plan> {
    let Some(violation) = run.outcome.violation() else { return Vec::new() };
    let failed = run.failed_run(violation);
    if violation.is_failed_step() {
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
