//! Chooses the trials that follow some random runs, until they have cost as much as those.
//!
//! Each choice depends only on the [`TrialContext`] and on the [`TrialPlanner`], which results store. So an
//! interrupted campaign goes on with the same trials.
//!
//! Each shard learns alone and prefers its own share of the injection points, so `merge` rejects two versions
//! of a chunk whose trials differ. Random runs still hit known failures, because each depends only on its
//! seed.
//!
//! The planner takes one result after the other. Idle threads make the trials of its forecast meanwhile.

mod forecast;
mod ranking;
mod starts;

use super::Trial;
use super::discovery::{Discovery, Phase};
use super::points::{InjectionPoints, Kind, add};
use super::survey::{ObservedRun, PROCESS_COST, join_random_names, survey};
use crate::servers::victims::Victims;
use crate::{Scope, limits_for, stream_for, within_model};
use seaworthy_node::Declaration;
use seaworthy_runner::Verdict;
use seaworthy_scenario::{Scenario, Seed};
use serde::{Deserialize, Serialize};
use sim_core::RandomStream;

/// Discovery runs get one part of the budget, and trials with a fault get this many. The ratio trades finding
/// new injection points against trying the known ones.
const TARGETED_PARTS: u64 = 4;

/// One in this many trials ends with bare quorums, as many as of the random runs.
const QUORUM_END_ONE_IN: u64 = 4;

/// A trial without a verdict counts as one of this many parts of the budget. Its real cost is not stable. The
/// charge is high, so that a chunk makes only a few of these trials.
const NO_VERDICT_PARTS: u64 = 4;

/// The same for a trial outside the scope, so that a narrow scope soon leads back to random runs.
const OUT_OF_SCOPE_PARTS: u64 = 100;

/// A trial may have this many times the events of the longest random run. Nodes that flood each other after a
/// fault would otherwise use up the campaign's time.
const EVENTS_FACTOR: u64 = 10;

/// The lowest such limit. It lets the liveness check wait minutes for a cluster whose random runs are short.
const EVENTS_MIN: u64 = 200_000;

/// One of several searches that run side by side, and cannot see each other.
#[derive(Clone, Copy, Debug)]
pub struct Share {
    /// Its number, from 0.
    pub index: u64,
    /// The number of all of them.
    pub count: u64,
}

/// All that is fixed before the trials of a chunk begin.
#[derive(Clone, Copy)]
pub struct TrialContext<'a> {
    /// The server.
    pub node: &'a Declaration,
    /// Returns the random scenario of a seed.
    pub draw: &'a dyn Fn(u64) -> Scenario,
    /// The faults and the duration that a trial may have.
    pub scope: &'a Scope,
    /// The seed of the campaign.
    pub seed: u64,
    /// The number of the chunk.
    pub chunk: u64,
    /// What earlier chunks have learned.
    pub known: &'a InjectionPoints,
    /// Its place among the chunks that begin with the same knowledge.
    pub lane: Share,
    /// Its shard.
    pub shard: Share,
}

/// What the runs and trials of one chunk have learned, and what comes next.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct TrialPlanner {
    learned: InjectionPoints,
    /// The rest of the current group, whose trials have one parent. The next one is the last.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    planned: Vec<Planned>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Planned {
    seed: Seed,
    trial: Trial,
    /// The targeted injection point, or `None` for a discovery run. Results files store this field's name.
    moment: Option<(String, Kind)>,
    /// The cost of the steps that it shares with the trial before it.
    shared_cost: u64,
}

/// The trial to make next.
#[derive(PartialEq)]
pub struct NextTrial {
    /// What a replay needs besides the seed.
    pub trial: Trial,
    /// Its scenario, with its seed.
    pub scenario: Scenario,
}

impl TrialPlanner {
    /// Returns what it adds to the knowledge of earlier chunks.
    #[must_use]
    pub const fn learned(&self) -> &InjectionPoints {
        &self.learned
    }

    /// Returns whether the trials have cost as much as the random runs.
    #[must_use]
    pub const fn is_done(&self) -> bool {
        self.learned.trial_cost() >= self.learned.random_cost
    }

    /// Returns the injection points of a random run of a server, for [`Self::add_random_run`].
    #[must_use]
    pub fn points_of(run: ObservedRun<'_>) -> InjectionPoints {
        let may_be_parent = within_model(run.scenario.clone()) == *run.scenario;
        let (points, cost) = observe(run, &Trial::default(), &[], may_be_parent);
        let longest_run = if cost.is_some() { run.outcome.stats.events } else { 0 };
        InjectionPoints { random_cost: cost.unwrap_or(0), longest_run, ..points }
    }

    /// Learns from a random run. All of those come before the first trial.
    pub fn add_random_run(&mut self, points: &InjectionPoints) {
        self.learned.merge(points);
        join_random_names(&mut self.learned, &InjectionPoints::default());
    }

    /// Returns the next trial, unless all are done. It stays the next until [`Self::add_trial`].
    pub fn next(&mut self, context: &TrialContext<'_>) -> Option<NextTrial> {
        if self.learned.trial_cost() == 0 {
            join_random_names(&mut self.learned, context.known);
            self.learned.retain_news(context.known);
        }

        let longest_run = context.known.longest_run.max(self.learned.longest_run);
        let events = longest_run.saturating_mul(EVENTS_FACTOR).max(EVENTS_MIN);
        let events_max = (events < limits_for(context.node).events_max).then_some(events);
        while !self.is_done() {
            if self.planned.is_empty() {
                self.planned = self.plan(context);
            }

            let Planned { seed, trial, .. } =
                self.planned.last().expect("a plan has at least a discovery run");
            let drawn = (context.draw)(seed.0);
            let has_quorum_end = draws_quorum_end(trial, &drawn, context);
            let trial = Trial { has_quorum_end, events_max, ..trial.clone() };
            match trial.scenario(drawn, context.node) {
                Ok(scenario) if context.scope.admits(&scenario) => {
                    return Some(NextTrial { trial, scenario });
                }
                Ok(_) => self.skip(self.learned.random_cost / OUT_OF_SCOPE_PARTS),
                Err(_) => self.skip(0),
            }
        }
        None
    }

    /// Returns the name of the injection point that the next trial targets, if it has a fault.
    #[must_use]
    pub fn next_point(&self) -> Option<String> {
        self.planned.last()?.moment.as_ref().map(|(name, _)| name.clone())
    }

    /// Learns from the run of the next trial.
    pub fn add_trial(&mut self, run: ObservedRun<'_>, context: &TrialContext<'_>) {
        let Some(Planned { trial, shared_cost, .. }) = self.planned.last().cloned() else { return };
        let (mut news, cost) = observe(run, &trial, &trial.phases(run.scenario, context.node), true);
        let cost =
            cost.map_or(self.learned.random_cost / NO_VERDICT_PARTS, |it| it.saturating_sub(shared_cost));

        let has_failed = !news.signatures.is_empty();
        let is_known = |it| context.known.signatures.contains(it) || self.learned.signatures.contains(it);
        let is_repetition = has_failed && news.signatures.iter().all(is_known);
        for earlier in [context.known, &self.learned] {
            join_random_names(&mut news, earlier);
            news.retain_news(earlier);
        }
        self.learned.merge(&news);
        self.count(cost, has_failed);

        // The later trials of this group with the same action would probably fail in the same way.
        if is_repetition && let Some(injection) = trial.injections.last() {
            add(self.learned.wasted.entry(injection.action.to_string()).or_default(), cost);
            self.planned
                .retain(|it| it.trial.injections.last().is_none_or(|other| other.action != injection.action));
        }
    }

    /// Passes over the next trial. It counts as a try, so that it is not chosen again at once.
    fn skip(&mut self, cost: u64) {
        let target = self.planned.last().and_then(|it| it.moment.clone());
        self.count(cost, false);
        if let Some(point) = target.and_then(|(name, _)| self.learned.all.get_mut(&name)) {
            add(&mut point.skips, 1);
        }
    }

    /// Counts the next trial as made. Each costs something, so that a budget ends.
    fn count(&mut self, cost: u64, has_failed: bool) {
        let Some(Planned { trial, moment: target, .. }) = self.planned.pop() else { return };
        let cost = cost.max(PROCESS_COST);

        if let Some(((name, kind), injection)) = target.zip(trial.injections.last()) {
            let point = self.learned.entry(name, kind);
            add(point.tries.entry(injection.action.to_string()).or_default(), 1);
            add(&mut point.failures, has_failed.into());
            add(&mut self.learned.aimed_cost, cost);
        } else {
            add(&mut self.learned.tour_cost, cost);
        }

        if self.is_done() {
            self.planned.clear();
        }
    }

    /// Returns the next group of trials, or a discovery run.
    fn plan(&mut self, context: &TrialContext<'_>) -> Vec<Planned> {
        let mut all = context.known.clone();
        all.merge(&self.learned);

        // Each lane makes up for only its part of the discovery runs that are overdue.
        let weighed = |known: u64, own: u64| (known / context.lane.count).saturating_add(own);
        let tour_cost = weighed(context.known.tour_cost, self.learned.tour_cost);
        let aimed_cost = weighed(context.known.aimed_cost, self.learned.aimed_cost);
        if tour_cost.saturating_mul(TARGETED_PARTS) > aimed_cost {
            let group = ranking::group(&all, context, &mut self.stream(context));
            if !group.is_empty() {
                return group;
            }
        }
        vec![self.discovery(context)]
    }

    fn stream(&self, context: &TrialContext<'_>) -> RandomStream {
        stream_for(
            context.seed,
            &format!("trials of chunk {} after {}", context.chunk, self.learned.trial_cost()),
        )
    }

    /// Takes the next discovery run of this lane. The runs of one round share a cluster checkpoint.
    fn discovery(&mut self, context: &TrialContext<'_>) -> Planned {
        let mut number = context.lane.index;
        while context.known.tours.contains(&number) || !self.learned.tours.insert(number) {
            number += context.lane.count;
        }

        let kinds = Discovery::ALL.len() as u64;
        let discovery = Discovery::ALL[usize::try_from(number % kinds).expect("there are few kinds")];

        let round = (number / kinds).saturating_mul(context.shard.count).saturating_add(context.shard.index);
        let mut seed = starts::seed_of_round(round, context);
        if discovery == Discovery::Operations {
            seed = starts::with_deletions(seed, context);
        }

        let trial = Trial { discovery: Some(discovery), ..Trial::default() };
        Planned { seed, trial, moment: None, shared_cost: 0 }
    }
}

/// Returns the injection points and the failures of a run, and its cost. A run without a verdict need not
/// repeat to its last record, so only its reason is kept.
fn observe(
    run: ObservedRun<'_>,
    trial: &Trial,
    phases: &[Phase],
    may_be_parent: bool,
) -> (InjectionPoints, Option<u64>) {
    let signatures = run.outcome.violations.iter().map(|it| it.signature().as_str().to_string()).collect();
    if run.outcome.lacks_verdict() {
        return (InjectionPoints { signatures, ..InjectionPoints::default() }, None);
    }

    // A failed run may already be doomed at any of its injection points.
    let has_passed = run.outcome.verdict == Verdict::Passed;
    let (points, cost) = survey(run, trial, phases, may_be_parent && has_passed);
    (InjectionPoints { signatures, ..points }, Some(cost))
}

/// Returns whether a trial of the `drawn` scenario ends with bare quorums. Each trial draws that by itself,
/// so that the trials of one parent differ.
fn draws_quorum_end(trial: &Trial, drawn: &Scenario, context: &TrialContext<'_>) -> bool {
    let may_lose_voter =
        context.node.server().is_some_and(|server| Victims::of(drawn, server).may_lose_voter);
    let mut stream = stream_for(drawn.seed.0, &format!("the end of {trial}"));
    may_lose_voter && context.scope.allows_quorum_end() && stream.one_in(QUORUM_END_ONE_IN)
}
