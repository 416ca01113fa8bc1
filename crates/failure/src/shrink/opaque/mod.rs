//! Shrinks the run of a node that only its clients see, in at most about [`RUNS_MAX`] runs.
//!
//! Its steps begin after a first write, and some of them wait, so they keep their written form. Any change
//! draws the rest of the run again. The end is therefore cut off first, which leaves the rest as it was. Then
//! large parts go. A candidate that passes may only have been unlucky, so each round tries again with all
//! steps a little later. The seed stays, and with it the first leader. `disks` looks for the failure on a
//! milder disk, before and after all that.

mod disks;
mod roles;
mod stalls;
mod windows;

use super::budget::EVENTS_MAX;
use super::plan::{Plan, TimedStep};
use super::reducer::Reducer;
use super::simplify::header;
use crate::cost::OPAQUE_RUN;
use core::cmp::Reverse;
use seaworthy_kv::ServerWork;
use seaworthy_node::NodeRole;
use seaworthy_outcome::Outcome;
use seaworthy_runner::build::node_of;
use seaworthy_scenario::{Journal, Sleep, Step};
use sim_core::order::sort_by_key;
use sim_core::small_map::SmallMap;
use sim_core::{ProcessId, Span};

/// The number of rounds in a row that remove nothing, after which the search ends. One round is not enough,
/// because a candidate can pass by luck.
const IDLE_ROUNDS: u32 = 3;

/// The most parts into which a round divides the steps. Each part costs a run, so a finer division would
/// spend the budget on small gains.
const PARTS_MAX: usize = 8;

/// The number of runs in a row without progress, after which removing or polishing ends. That gives up a late
/// improvement to spare the user a long wait.
const IDLE_RUNS: u32 = 24;

/// The most candidates. Long runs count as several. At about a second for each run, a shrink then takes about
/// two minutes.
const CANDIDATES_MAX: u64 = 120;

/// The budget for them.
pub(super) const EVENTS: u64 = CANDIDATES_MAX * OPAQUE_RUN;

/// The most runs of a shrink, with the trial of a milder disk and the checks of the result.
pub const RUNS_MAX: u64 = CANDIDATES_MAX + 2 * disks::SEEDS as u64 + 8;

/// Simplifies a plan with the budget that is allowed now. `original` is the outcome of its run.
pub(super) fn shrink(reducer: &mut Reducer, plan: &mut Plan, original: &Outcome) {
    let all = reducer.budget.left();
    let end = reducer.budget.events + all;
    let own_journal = plan.header.storage.journal;
    let is_harsh = disks::power_losses(original).without_journal > 0;
    let mut search = Search { reducer, plan, delay: Span::ZERO };

    search.reducer.budget.idle_max = Some(IDLE_RUNS);
    search.reducer.budget.allow(all / 5 * 4);
    if is_harsh {
        search.attempt(disks::add_journal);
    }
    search.remove_in_rounds(original.violation().and_then(|violation| violation.node));

    search.reducer.budget.allow(end.saturating_sub(search.reducer.budget.events));
    search.delay = Span::ZERO;
    search.polish();
    search.reducer.is_cut_short = search.reducer.budget.is_spent();

    // The report needs this even if the budget is spent.
    search.reducer.budget.idle_max = None;
    search.reducer.budget.allow(EVENTS_MAX);
    if is_harsh {
        search.choose_disk(own_journal);
    }
    search.name_roles();
}

struct Search<'a> {
    reducer: &'a mut Reducer,
    /// The shortest plan that fails.
    plan: &'a mut Plan,
    /// What each candidate adds to its first sleep.
    delay: Span,
}

impl Search<'_> {
    /// Keeps a change if the plan still fails with it.
    fn attempt(&mut self, change: impl FnOnce(&mut Plan)) -> bool {
        let mut candidate = self.plan.clone();
        change(&mut candidate);
        if candidate == *self.plan {
            return false;
        }

        merge_sleeps(&mut candidate.events);
        if let Some(first) = sleeps(&mut candidate).next() {
            *first = first.plus(self.delay);
        }
        self.reducer.fails(&candidate).map(|done| *self.plan = done).is_some()
    }

    fn remove_in_rounds(&mut self, blamed: Option<ProcessId>) {
        self.cut_end();

        let mut idle = 0;
        for round in 0.. {
            let before = self.plan.actions();
            self.delay = Span::from_millis(round);
            self.remove_kinds();
            if round == 0 {
                self.find_window(blamed);
            }
            if stalls::write_out(self.reducer, self.plan) {
                self.remove_kinds();
            }
            self.remove_parts(|step| !stalls::is_stall(step));
            self.remove_parts(stalls::is_stall);
            if round == 0 {
                self.attempt(|plan| plan.header.program.while_forming = false);
                self.attempt(|plan| plan.header.program.poll_interval = None);
                self.attempt(|plan| plan.header.program.one_core = false);
                self.remove_server_work();
                self.remove_nodes();
            }

            idle = if self.plan.actions() == before { idle + 1 } else { 0 };
            if idle == IDLE_ROUNDS || self.reducer.budget.is_spent() {
                return;
            }
        }
    }

    /// Tries one stall in place of all steps. Most sites show nothing, so only the budget ends that.
    fn find_window(&mut self, blamed: Option<ProcessId>) {
        let idle_max = self.reducer.budget.idle_max.take();
        let runs = self.reducer.budget.runs;
        windows::find(self.reducer, self.plan, blamed);

        self.reducer.budget.idle_max = idle_max;
        if self.reducer.budget.runs > runs {
            self.reducer.budget.note_progress();
        }
    }

    /// Tries a milder disk if the plan still loses power on a harsh one. If it loses none, the scenario gets
    /// its `own` journal back.
    fn choose_disk(&mut self, own: Journal) {
        if self.reducer.budget.is_stopped() {
            return;
        }
        let Some(outcome) = self.reducer.outcome(&self.plan.scenario()) else { return };

        let losses = disks::power_losses(&outcome);
        if losses.count == 0 {
            self.attempt(|plan| plan.header.storage.journal = own);
        } else if losses.without_journal > 0 {
            self.reducer.disk_trial = disks::try_journal(self.reducer, self.plan);
        }
    }

    /// Names the nodes by role. An attempt would keep the steps as they ran, which have numbers again.
    fn name_roles(&mut self) {
        let mut named = self.plan.clone();
        roles::name_nodes(&mut named);
        if named != *self.plan && self.reducer.fails(&named).is_some() {
            *self.plan = named;
        }
    }

    /// Keeps the fewest first steps after which the run fails, by bisection.
    fn cut_end(&mut self) {
        let mut least = 0;
        while least < self.plan.events.len() {
            let middle = least.midpoint(self.plan.events.len());
            if !self.attempt(|plan| plan.events.truncate(middle)) {
                least = middle + 1;
            }
        }
    }

    /// Removes all steps of one kind at once, the most frequent first.
    fn remove_kinds(&mut self) {
        let mut counts: SmallMap<String, usize> = SmallMap::new();
        for event in self.plan.events.iter().filter(|event| event.is_action()) {
            *counts.get_or_default(kind_of(&event.step)) += 1;
        }
        let mut kinds = Vec::from_iter(counts);
        sort_by_key(&mut kinds, |(_, count)| Reverse(*count));

        for (kind, _) in kinds {
            self.attempt(|plan| plan.events.retain(|event| kind_of(&event.step) != kind));
        }
    }

    /// Removes halves of the chosen steps, then quarters, then eighths. The other steps keep their times.
    fn remove_parts(&mut self, is_chosen: fn(&Step) -> bool) {
        let mut size = self.count(is_chosen).div_ceil(2);
        while size > 0 && self.count(is_chosen) <= size * PARTS_MAX {
            self.remove_each(size, is_chosen);
            size = if size == 1 { 0 } else { size.div_ceil(2) };
        }
    }

    fn count(&self, is_chosen: fn(&Step) -> bool) -> usize {
        self.plan.events.iter().filter(|event| event.is_action() && is_chosen(&event.step)).count()
    }

    /// Tries to remove `size` of the chosen steps at a time, the earliest first. Returns whether any went.
    fn remove_each(&mut self, size: usize, is_chosen: fn(&Step) -> bool) -> bool {
        let before = self.plan.actions();
        let mut kept = 0;
        while kept < self.count(is_chosen) && !self.reducer.budget.is_spent() {
            let mut stays = (0..).map(|index| !(kept..kept + size).contains(&index));
            let keep = |event: &TimedStep| {
                !event.is_action() || !is_chosen(&event.step) || stays.next() == Some(true)
            };
            if !self.attempt(|plan| plan.events.retain(keep)) {
                kept += size;
            }
        }
        self.plan.actions() < before
    }

    /// Removes all further work of the clients, or else each kind of it.
    fn remove_server_work(&mut self) {
        let mut try_removal = |remove: &dyn Fn(&mut ServerWork)| {
            self.attempt(|plan| {
                plan.header.workload.iter_mut().for_each(|workload| remove(&mut workload.server))
            });
        };

        try_removal(&|work| *work = ServerWork::default());
        for kind in (0..ServerWork::default().weights_mut().len()).rev() {
            try_removal(&|work| *work.weights_mut()[kind].1 = 0);
        }
        try_removal(&|work| work.value_size = 0);
        try_removal(&|work| work.retries = 0);
        try_removal(&|work| work.hold = Span::ZERO);
        try_removal(&|work| work.purge = Span::ZERO);
        try_removal(&|work| work.watch_pause = Span::ZERO);
        try_removal(&|work| work.watches = 0);
    }

    /// Tries the smaller clusters that the server forms. Another size might fail for its configuration.
    fn remove_nodes(&mut self) {
        let node = node_of(&self.plan.header);
        let Some(server) = node.as_ref().and_then(|node| node.declaration().server()) else { return };
        let plain = [NodeRole { counts: server.sizes.clone(), ..NodeRole::default() }];

        for role in if server.roles.is_empty() { &plain[..] } else { &server.roles } {
            for count in role.counts.iter().copied().map(usize::from) {
                for gone in [count, 0] {
                    self.attempt(|plan| roles::reduce(plan, &role.name, count, gone));
                }
            }
        }
    }

    /// Shortens the run, resets its settings, and removes the last single steps.
    fn polish(&mut self) {
        self.attempt(disks::remove_tears);
        self.cut_end();
        self.shorten_sleeps();
        self.attempt(|plan| {
            for span in sleeps(plan) {
                *span = Span::from_millis(span.nanos().div_ceil(1_000_000));
            }
        });

        self.attempt(|plan| {
            if let Some(workload) = &mut plan.header.workload {
                workload.clients = 1;
            }
        });
        header::coarse(self.reducer, self.plan);
        header::reset(self.reducer, self.plan);

        while self.remove_each(1, |_| true) {}
    }

    /// Shortens the sleeps that last longer than a heartbeat.
    fn shorten_sleeps(&mut self) {
        let heartbeat = self.plan.header.raft.heartbeat;
        for index in 0..sleeps(self.plan).count() {
            for divisor in [4, 2] {
                self.attempt(|plan| {
                    if let Some(span) = sleeps(plan).nth(index).filter(|span| **span > heartbeat) {
                        *span = Span::from_millis(span.nanos().div_ceil(divisor * 1_000_000));
                    }
                });
            }
        }
    }
}

fn kind_of(step: &Step) -> String {
    match step {
        Step::Stall(stall) if stall.kill => "stall and kill".to_string(),
        Step::Administer(administer) => format!("administer {}", administer.operation),
        _ => step.verb().to_string(),
    }
}

fn sleeps(plan: &mut Plan) -> impl Iterator<Item = &mut Span> {
    plan.events.iter_mut().filter_map(|event| match &mut event.step {
        Step::Sleep(Sleep::For(span)) => Some(span),
        _ => None,
    })
}

fn merge_sleeps(events: &mut Vec<TimedStep>) {
    events.dedup_by(|next, first| match (&mut first.step, &next.step) {
        (Step::Sleep(Sleep::For(first)), Step::Sleep(Sleep::For(next))) => {
            *first = first.plus(*next);
            true
        }
        _ => false,
    });
}
