//! Searches for an injected bug in campaigns. The results are the same on every machine, so tests compare
//! them with `known_bugs.txt`.

use seaworthy_fuzz::{Coverage, LIMITS, States, Strategy, draw_by, explored, run_seed, splice};
use seaworthy_runner::Run;
use seaworthy_runner::adapter::Mutation;
use seaworthy_scenario::{Scenario, Seed};
use sim_core::RandomStream;

/// What a campaign searches.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Field {
    /// The most runs of a campaign.
    pub(crate) runs: u64,
    /// Only clusters of this size; by default all sizes.
    pub(crate) nodes: Option<u16>,
    pub(crate) strategy: Strategy,
    /// Whether half of the runs are derived from those that reached new states.
    pub(crate) is_guided: bool,
}

/// The state of a guided campaign.
struct Guide {
    stream: RandomStream,
    reached: States,
    /// Scenarios that reached new states, the latest last.
    corpus: Vec<Scenario>,
}

/// The number of scenarios to keep.
const CORPUS_MAX: usize = 500;

impl Guide {
    fn new(number: u64) -> Self {
        Self { stream: RandomStream::new(number, "guide", 0), reached: States::default(), corpus: Vec::new() }
    }

    /// Returns the drawn scenario, or in half of the cases one that is spliced with an earlier one.
    fn vary(&mut self, seed: u64, drawn: Scenario) -> Scenario {
        if self.corpus.is_empty() || self.stream.coin() {
            return drawn;
        }
        let one = self.stream.pick(&self.corpus);
        splice(seed, one, &drawn).seeded(Seed(seed))
    }

    /// Keeps a scenario that reached something new.
    fn learn(&mut self, scenario: &Scenario, states: &States) {
        let all = |states: &States| states.reached.len() + states.dangerous.len();
        let before = all(&self.reached);
        self.reached.add(states);
        if all(&self.reached) == before {
            return;
        }
        if self.corpus.len() == CORPUS_MAX {
            let position = self.stream.index(CORPUS_MAX);
            self.corpus.swap_remove(position);
        }
        self.corpus.push(scenario.clone());
    }
}

/// The result of a campaign.
pub(crate) struct Found {
    /// The run that found the bug, from 1.
    pub(crate) run: u64,
    /// Its scenario, with seed and bug.
    pub(crate) scenario: Scenario,
}

impl Field {
    /// Runs a campaign until it finds the bug, with the faults of `fuzz --beyond-model`.
    pub(crate) fn search(&self, mutation: Mutation, number: u64) -> Option<Found> {
        let mut done = 0;
        let mut index = 0;
        let mut guide = self.is_guided.then(|| Guide::new(number));

        while done < self.runs {
            let seed = run_seed(number, index);
            index += 1;
            let mut scenario = draw_by(self.strategy, seed).seeded(Seed(seed));
            // Stop if no cluster of this size is ever drawn.
            assert!(index < 1_000 || done > 0, "no cluster of this size is drawn");
            if self.nodes.is_some_and(|nodes| nodes != scenario.nodes) {
                continue;
            }

            done += 1;
            if let Some(guide) = &mut guide {
                scenario = guide.vary(seed, scenario);
            }
            scenario.mutation = Some(mutation.name().to_string());
            scenario = explored(self.strategy, seed, scenario);

            let outcome = if let Some(guide) = &mut guide {
                let mut coverage = Coverage::new(scenario.nodes);
                let outcome = Run::unchecked(&scenario)
                    .seed(seed)
                    .limits(LIMITS)
                    .observer(&mut coverage)
                    .run()
                    .expect("the build has the bug");
                guide.learn(&scenario, &coverage.states());
                outcome
            } else {
                Run::unchecked(&scenario).seed(seed).limits(LIMITS).run().expect("the build has the bug")
            };

            if !outcome.verdict.as_expected() {
                return Some(Found { run: done, scenario });
            }
        }
        None
    }
}

/// Returns a percentile of sorted values, if there are any.
pub(crate) fn percentile<T: Copy>(sorted: &[T], hundredths: usize) -> Option<T> {
    let position = (sorted.len() * hundredths).div_ceil(100).max(1) - 1;
    sorted.get(position).copied()
}

/// Returns the value as text, or a dash if there is none.
pub(crate) fn shown<T: ToString>(value: Option<T>) -> String {
    value.map_or_else(|| "-".to_string(), |value| value.to_string())
}

/// Writes how many campaigns found the bug, and in which runs: median, 90th percentile and maximum. Campaigns
/// without a result count as the slowest.
pub(crate) fn row(found: &[Option<u64>]) -> String {
    let mut runs: Vec<u64> = found.iter().map(|run| run.unwrap_or(u64::MAX)).collect();
    runs.sort_unstable();
    let known = |run: Option<u64>| shown(run.filter(|run| *run < u64::MAX));
    format!(
        "{}/{} | {} | {} | {}",
        found.iter().flatten().count(),
        found.len(),
        known(percentile(&runs, 50)),
        known(percentile(&runs, 90)),
        known(runs.last().copied())
    )
}
