//! Chooses the trials that follow some random runs, until they have used up their budget.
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
mod pairs;
mod planned;
mod ranking;
mod starts;

use super::Trial;
use super::actions::Action;
use super::discovery::{Discovery, Phase};
use super::points::{InjectionPoints, Pieces, add};
use super::survey::{ObservedRun, PROCESS_COST, join_random_names, survey};
use crate::servers::victims::Victims;
use crate::{Scope, limits_for, stream_for, within_model};
use planned::{Planned, in_order};
use seaworthy_node::Declaration;
use seaworthy_outcome::Verdict;
use seaworthy_scenario::Scenario;
use serde::{Deserialize, Serialize};
use sim_core::RandomStream;
use sim_core::order::sort_by_key;

/// The trials of a chunk may cost this many times as much as its random runs.
const BUDGET_FACTOR: u64 = 2;

/// The kinds of trial, each with its parts of the budget. After a change, run `cargo xtask known-bugs`.
const PARTS: [(TrialKind, u64); 3] =
    [(TrialKind::Discovery, 1), (TrialKind::Fault, 3), (TrialKind::Overlap, 4)];

/// One in this many trials ends with bare quorums, as many as of the random runs.
const QUORUM_END_ONE_IN: u64 = 4;

/// One in this many trials gets the full liveness check, which costs more than all the steps after a fault.
const FULL_END_ONE_IN: u64 = 8;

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

#[derive(Clone, Copy)]
enum TrialKind {
    Discovery,
    /// A fault at an injection point.
    Fault,
    Overlap,
}

impl TrialKind {
    const fn cost_in(self, points: &InjectionPoints) -> u64 {
        match self {
            Self::Discovery => points.discovery_cost,
            Self::Fault => points.targeted_cost,
            Self::Overlap => points.overlap_cost,
        }
    }
}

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

/// What has become of a planned trial.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Ending {
    Passed,
    Failed,
    /// It was not made. That counts as a try, so that it is not chosen again at once.
    Skipped,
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

    /// Returns whether the trials have used up their budget.
    #[must_use]
    pub const fn is_done(&self) -> bool {
        self.learned.trial_cost() >= self.budget()
    }

    const fn budget(&self) -> u64 {
        self.learned.random_cost.saturating_mul(BUDGET_FACTOR)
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
            // The report then knows the pairs that were not tried.
            if let Some(server) = context.node.server() {
                self.learned.pieces.merge(&Pieces::of(server));
            }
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
            let has_brief_end =
                !stream_for(seed.0, &format!("the last check of {trial}")).one_in(FULL_END_ONE_IN);
            let trial = Trial { has_quorum_end, has_brief_end, events_max, ..trial.clone() };
            match trial.scenario(drawn, context.node) {
                Ok(scenario) if context.scope.admits(&scenario) => {
                    return Some(NextTrial { trial, scenario });
                }
                Ok(_) => self.count(self.budget() / OUT_OF_SCOPE_PARTS, Ending::Skipped),
                Err(_) => self.count(0, Ending::Skipped),
            }
        }
        None
    }

    /// Returns the name of the injection point that the next trial targets, if it has a fault.
    #[must_use]
    pub fn next_point(&self) -> Option<String> {
        let Planned { trial, point, held, .. } = self.planned.last()?;
        let Some(held) = held else { return point.as_ref().map(|(name, _)| name.clone()) };
        Some(match &trial.injections.last()?.place.visit {
            Some((site, _)) => format!("{site}, within {}", held.in_words()),
            None => format!("the start of {}", held.in_words()),
        })
    }

    /// Learns from the run of the next trial.
    pub fn add_trial(&mut self, run: ObservedRun<'_>, context: &TrialContext<'_>) {
        let Some(Planned { trial, point, shared_cost, .. }) = self.planned.last().cloned() else { return };
        let (mut news, cost) = observe(run, &trial, &trial.phases(run.scenario, context.node), true);
        let cost = cost.map_or_else(|| self.budget() / NO_VERDICT_PARTS, |it| it.saturating_sub(shared_cost));

        let has_failed = !news.signatures.is_empty();
        let is_known = |it| context.known.signatures.contains(it) || self.learned.signatures.contains(it);
        let is_repetition = has_failed && news.signatures.iter().all(is_known);
        for earlier in [context.known, &self.learned] {
            join_random_names(&mut news, earlier);
            news.retain_news(earlier);
        }
        self.learned.merge(&news);
        self.count(cost, if has_failed { Ending::Failed } else { Ending::Passed });

        // The later trials of this group with the same fault would probably fail in the same way.
        if is_repetition
            && point.is_some()
            && let Some(injection) = trial.injections.last()
        {
            add(self.learned.wasted.entry(injection.action.to_string()).or_default(), cost);
            self.planned
                .retain(|it| it.trial.injections.last().is_none_or(|other| other.action != injection.action));
        }
    }

    /// Counts the next trial. Each costs something, so that a budget ends.
    fn count(&mut self, cost: u64, ending: Ending) {
        let Some(Planned { trial, point: target, held, .. }) = self.planned.pop() else { return };
        let cost = cost.max(PROCESS_COST);

        match (trial.injections.last().map(|injection| &injection.action), target, held) {
            (Some(Action::Overlap(_, other)), _, Some(held)) => {
                self.learned.pieces.count(held, other, ending != Ending::Skipped);
                add(&mut self.learned.overlap_cost, cost);
            }
            (Some(action), Some((name, kind)), _) => {
                let point = self.learned.entry(name, kind);
                add(point.tries.entry(action.to_string()).or_default(), 1);
                add(&mut point.failures, (ending == Ending::Failed).into());
                add(&mut point.skips, (ending == Ending::Skipped).into());
                add(&mut self.learned.targeted_cost, cost);
            }
            _ => add(&mut self.learned.discovery_cost, cost),
        }

        if self.is_done() {
            self.planned.clear();
        }
    }

    /// Returns the next group of trials, or a discovery run.
    fn plan(&mut self, context: &TrialContext<'_>) -> Vec<Planned> {
        let mut all = context.known.clone();
        all.merge(&self.learned);

        // The kind that is furthest behind comes first. Each lane makes up for only its part of that.
        let mut kinds = PARTS;
        sort_by_key(&mut kinds, |(kind, parts)| {
            let known = kind.cost_in(context.known) / context.lane.count;
            known.saturating_add(kind.cost_in(&self.learned)) / parts
        });

        for (kind, _) in kinds {
            let group = match kind {
                TrialKind::Discovery => break,
                TrialKind::Fault => ranking::group(&all, context, &mut self.stream(context)),
                TrialKind::Overlap => pairs::group(&all, context),
            };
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
        while context.known.discovery_runs.contains(&number) || !self.learned.discovery_runs.insert(number) {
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
        Planned { seed, trial, point: None, held: None, shared_cost: 0 }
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
