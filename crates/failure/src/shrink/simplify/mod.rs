//! The ways to make a plan simpler, and their order for a node whose timers the simulator runs.
//!
//! Each way proposes simpler candidates, and keeps those that the reducer still finds failing. For example,
//! `nodes::fewer` tries the plan without each of its nodes. [`COARSE`] is tried once, and [`FINE`] until
//! nothing changes.

pub(super) mod clients;
pub(super) mod disks;
pub(super) mod groups;
pub(super) mod header;
pub(super) mod members;
pub(super) mod network;
pub(super) mod nodes;
pub(super) mod numbers;
pub(super) mod stalls;
pub(super) mod times;
pub(super) mod values;

use super::plan::Plan;
use super::reducer::{End, Reducer, SEEDS};
use seaworthy_runner::Nearest;
use sim_core::Span;

/// A way to make a plan simpler. Returns whether it changed the plan.
pub(super) type Simplify = fn(&mut Reducer, &mut Plan) -> bool;

/// What is tried once, to remove large parts.
const COARSE: &[Simplify] =
    &[header::coarse, clients::as_steps, groups::fewer, nodes::fewer, members::fewer, Reducer::minimise];

/// What is repeated until nothing changes. With fewer calls, replacing clients with steps works more often.
const FINE: &[Simplify] = &[
    header::fine,
    disks::simpler,
    clients::as_steps,
    nodes::fewer,
    members::fewer,
    Reducer::minimise,
    values::together,
    values::simpler,
    numbers::lower_counts,
    times::shorter,
];

impl Reducer {
    /// Removes events: many at once, then fewer, then single ones until none can go. The result is 1-minimal.
    pub(super) fn minimise(&mut self, plan: &mut Plan) -> bool {
        let before = plan.events.len();
        let mut chunk = plan.events.len().div_ceil(2).max(1);
        loop {
            let mut tried = 0;
            let mut went = false;
            while tried < plan.events.len() && !self.budget.is_spent() {
                let length = plan.events.len();
                let (begin, end) = match self.from {
                    End::Last => ((length - tried).saturating_sub(chunk), length - tried),
                    End::First => (tried, (tried + chunk).min(length)),
                };

                let mut candidate = plan.clone();
                candidate.events.drain(begin..end);
                match self.fails(&candidate) {
                    Some(done) if done.events.len() < length => {
                        // When removing from the front, the next events have moved here.
                        tried = if self.from == End::Last { length - begin - (end - begin) } else { begin };
                        *plan = done;
                        went = true;
                    }
                    _ => tried += end - begin,
                }
            }

            if chunk > 1 {
                chunk = chunk.div_ceil(2).min(plan.events.len().max(1));
            } else if !went || self.budget.is_spent() {
                return plan.events.len() < before;
            }
        }
    }

    /// Simplifies a plan until nothing changes any more.
    pub(super) fn shrink(&mut self, plan: &mut Plan) {
        self.try_each(COARSE, plan);
        self.repeat(FINE, plan);
        // Times come last, because `times::shorter` would round them up again.
        self.try_each(&[values::simpler_calls, numbers::lower_times, times::shortest], plan);
        self.finish(plan);
    }

    /// Simplifies a plan in these ways until nothing changes any more.
    pub(super) fn repeat(&mut self, ways: &[Simplify], plan: &mut Plan) {
        while self.try_each(ways, plan) && !self.budget.is_spent() {}
    }

    /// Removes the last single events, and rounds the end.
    pub(super) fn finish(&mut self, plan: &mut Plan) {
        self.fewest(plan);
        let over = Span::from_millis(plan.over.nanos().div_ceil(1_000_000));
        let round = Plan { over, ..plan.clone() };
        // With a rounded time, a cluster without progress may fail for another reason.
        if self.fails(&round).is_some() {
            *plan = round;
        }
    }

    pub(super) fn try_each(&mut self, ways: &[Simplify], plan: &mut Plan) -> bool {
        ways.iter().fold(false, |changed, simplify| simplify(self, plan) | changed)
    }

    /// Shortens the names of messages, which are logged in full. A short name can match another message, so
    /// that one event more can go.
    fn fewest(&mut self, plan: &mut Plan) {
        loop {
            values::shorter_names(self, plan);
            if !self.without_one(plan) {
                break;
            }
        }
    }

    /// Removes one event if possible, with either choice of replacement messages.
    fn without_one(&mut self, plan: &mut Plan) -> bool {
        let own = self.nearest;
        let found = [Nearest::Oldest, Nearest::Newest].into_iter().find_map(|nearest| {
            self.nearest = nearest;
            (0..plan.events.len()).rev().find_map(|index| {
                let mut candidate = plan.clone();
                candidate.events.remove(index);
                self.fails(&candidate)
            })
        });
        self.nearest = own;
        // A shutdown is logged as a pause and a crash: the result must not get longer.
        let shorter = found.filter(|done| done.events.len() < plan.events.len());
        shorter.map(|done| *plan = done).is_some()
    }

    /// Checks that the cluster makes no progress for the full time either, and that no event can go then.
    /// Tries other seeds if needed, because the reason for the missing progress changes over time.
    pub(super) fn with_full_check(&mut self, plan: Plan) -> Option<Plan> {
        let Some(liveness_limit) = self.liveness_limit.take() else { return Some(plan) };
        if self.budget.is_stopped() {
            return Some(plan);
        }

        let limits = self.limits;
        let found = self.fails_with_some_seed(&plan, limits, SEEDS).map(|done| {
            let mut plan = Plan { header: done.header, ..plan };
            if self.without_one(&mut plan) {
                self.fewest(&mut plan);
            }
            plan
        });
        self.liveness_limit = Some(liveness_limit);
        found
    }
}
