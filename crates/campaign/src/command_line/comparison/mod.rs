//! Compares a campaign with the same campaign of an earlier build, its *baseline*, seed by seed.
//!
//! That shows what no check can: worse service, and a new bug that fails as an accepted one does. It finds
//! differences and not faults, because it does not know what a change was meant to do.

mod chance;
#[cfg(test)]
mod tests;
mod text;

use crate::results::{Campaign, CampaignResults, FailedRun, Figure, RunFigures};
use chance::Trend;
use seaworthy_record::violation::Signature;
use seaworthy_scenario::Seed;
use serde::Serialize;
use sim_core::order::map_of;
use sim_core::small_map::SmallMap;

/// How a campaign differs from its baseline.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Comparison {
    /// The number of runs that both have made.
    pub runs: u64,
    /// How many of those passed in both, and have figures in both.
    pub measured_runs: u64,
    /// The kinds of failure, accepted or not, with seeds that have them in only one of the two.
    pub failures: Vec<ChangedFailure>,
    /// The figures that differ by more than chance.
    pub figures: Vec<ChangedFigure>,
}

/// A kind of failure that has other seeds than in the baseline.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct ChangedFailure {
    /// Its signature; none if a demanded violation does not occur.
    pub signature: Option<Signature>,
    /// The seeds that fail with this signature, and did not in the baseline.
    pub only_now: Vec<Seed>,
    /// The seeds that failed with this signature only in the baseline.
    pub only_before: Vec<Seed>,
    /// Whether it has become more frequent than chance explains.
    pub is_more_frequent: bool,
}

/// A figure that differs by more than chance.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct ChangedFigure {
    /// What was measured.
    pub figure: Figure,
    /// The number of runs in which it is higher now.
    pub higher_in: u64,
    /// The number of runs in which it is lower now.
    pub lower_in: u64,
    /// Its sum over all runs that have it in both.
    pub total: Change,
    /// The seed with the largest change in the direction of the trend.
    pub seed: Seed,
    /// Its values in that run.
    pub in_seed: Change,
}

/// A value in both campaigns.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Change {
    /// The value in the baseline.
    pub before: u64,
    /// The value now.
    pub now: u64,
}

impl Change {
    fn rise(self) -> i128 {
        i128::from(self.now) - i128::from(self.before)
    }

    const fn plus(self, other: Self) -> Self {
        Self { before: self.before.saturating_add(other.before), now: self.now.saturating_add(other.now) }
    }
}

impl Comparison {
    /// Lists what keeps a campaign from being compared with a baseline. Their nodes and bugs may differ.
    #[must_use]
    pub fn obstacles(campaign: &Campaign, baseline: &Campaign) -> Vec<String> {
        let without_build = |campaign: &Campaign| {
            let mut rest = campaign.clone();
            rest.tool_version.clear();
            rest.implementation = None;
            rest.mutation = None;
            rest.has_trials = false;
            if let Some(scenario) = &mut rest.scenario {
                scenario.implementation = None;
            }
            rest
        };
        without_build(campaign).differences(&without_build(baseline))
    }

    /// Compares the runs that both have made. Their campaigns must have no [obstacles](Self::obstacles).
    #[must_use]
    pub fn of(results: &CampaignResults, baseline: &CampaignResults) -> Self {
        let earlier = map_of(figures(baseline).map(|run| (run.0.0, run)));
        let pairs = Vec::from_iter(figures(results).filter_map(|now| Some((*earlier.get(&now.0.0)?, now))));

        Self {
            runs: results.chunks().map(|chunk| chunk.runs.min(baseline.made(chunk.number).0)).sum(),
            measured_runs: pairs.len() as u64,
            failures: changed_failures(results, baseline),
            figures: Figure::ALL.into_iter().filter_map(|figure| ChangedFigure::of(figure, &pairs)).collect(),
        }
    }

    /// Returns whether so few runs have figures that chance explains any change of them.
    #[must_use]
    pub fn has_too_few_runs(&self) -> bool {
        u128::from(self.measured_runs) < chance::RUNS_MIN
    }

    /// Returns the number of figures and kinds of failure whose change chance does not explain.
    #[must_use]
    pub fn differences(&self) -> usize {
        self.figures.len() + self.failures.iter().filter(|kind| kind.is_more_frequent).count()
    }
}

fn figures(results: &CampaignResults) -> impl Iterator<Item = &RunFigures> {
    results.chunks().flat_map(|chunk| &chunk.figures)
}

fn changed_failures(results: &CampaignResults, baseline: &CampaignResults) -> Vec<ChangedFailure> {
    let mut kinds: SmallMap<&Option<Signature>, ChangedFailure> = SmallMap::new();
    for failed in
        results.failed_without_trials().filter(|failed| lacks(baseline, failed, |old| is_alike(old, failed)))
    {
        kinds.get_or_default(&failed.signature).only_now.push(failed.seed);
    }
    for failed in
        baseline.failed_without_trials().filter(|failed| lacks(results, failed, |new| is_alike(failed, new)))
    {
        kinds.get_or_default(&failed.signature).only_before.push(failed.seed);
    }

    for (signature, kind) in &mut kinds {
        kind.signature.clone_from(signature);
        kind.is_more_frequent =
            chance::is_clearly_more(kind.only_now.len() as u64, kind.only_before.len() as u64);
    }
    kinds.into_values().collect()
}

/// Returns whether a run fails `now` as it did `before`, when its signature may have said less.
fn is_alike(before: &FailedRun, now: &FailedRun) -> bool {
    match (&before.signature, &now.signature) {
        (Some(stored), Some(found)) => stored.covers(found),
        (stored, found) => stored == found,
    }
}

/// Returns whether these results have made a run that failed elsewhere, without that failure.
fn lacks(results: &CampaignResults, failed: &FailedRun, is_same: impl Fn(&FailedRun) -> bool) -> bool {
    let size = results.campaign().runs_per_chunk();
    results.chunk(failed.run / size).is_some_and(|chunk| {
        failed.run % size < chunk.runs
            && chunk.failed.iter().all(|other| other.run != failed.run || !is_same(other))
    })
}

impl ChangedFigure {
    /// Compares a figure in pairs of runs, the baseline's first.
    fn of(figure: Figure, pairs: &[(&RunFigures, &RunFigures)]) -> Option<Self> {
        let runs = Vec::from_iter(pairs.iter().filter_map(|(before, now)| {
            Some((now.0, Change { before: before.get(figure)?, now: now.get(figure)? }))
        }));
        let changes = || runs.iter().map(|(_, change)| *change);

        let (seed, in_seed) = *match chance::trend(changes().map(Change::rise).collect())? {
            Trend::Up => runs.iter().max_by_key(|(_, change)| change.rise())?,
            Trend::Down => runs.iter().min_by_key(|(_, change)| change.rise())?,
        };
        Some(Self {
            figure,
            higher_in: changes().filter(|change| change.rise() > 0).count() as u64,
            lower_in: changes().filter(|change| change.rise() < 0).count() as u64,
            total: changes().fold(Change::default(), Change::plus),
            seed,
            in_seed,
        })
    }
}
