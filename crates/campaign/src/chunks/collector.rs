//! Takes the finished chunks in order, and adds them to the results.

use super::decision::{Decision, Facts, Fate, decide};
use super::{ChunkWork, Count, Search, Summary, UNPOISONED};
use crate::parallel::Flow;
use crate::results::{CampaignResults, Chunk};
use seaworthy_runner::Unavailable;

/// Stores a chunk, which is in the results already. A campaign that cannot store its chunks stops.
type Save<'a> = &'a mut dyn FnMut(&Chunk, &CampaignResults) -> Flow;

/// The results of a campaign while they grow.
pub(crate) struct Collector<'c, 'a> {
    search: &'c Search<'a>,
    results: &'c mut CampaignResults,
    save: Save<'c>,
    /// The counts of the results.
    total: Count,
    /// Whether a chunk of this command lacks runs or trials.
    has_gap: bool,
    /// The numbers of the chunks that this command has added.
    own: Vec<u64>,
    summary: Summary,
    error: Option<Unavailable>,
}

impl<'c, 'a> Collector<'c, 'a> {
    pub(crate) fn new(search: &'c Search<'a>, results: &'c mut CampaignResults, save: Save<'c>) -> Self {
        let total = Count::of(results, search.plan);
        let summary = Summary::default();
        Self { search, results, save, total, has_gap: false, own: Vec::new(), summary, error: None }
    }

    /// Takes the next chunk, and returns whether the campaign goes on.
    pub(crate) fn add(&mut self, mut work: ChunkWork) -> Flow {
        self.search.waves.add(&work.chunk);
        let total = self.total_with(&work);
        let facts = self.facts(&work, total);
        let Decision { fate, mut is_last } = decide(facts);
        self.has_gap |= facts.is_cut;
        self.error = work.error.take();

        match fate {
            Fate::Dropped => {}
            Fate::Marked => is_last |= self.mark(&work.chunk) == Flow::Stop,
            Fate::Reported => drop(self.keep(work, total)),
            Fate::Saved => {
                let chunk = self.keep(work, total);
                // The file has the runs that this chunk contradicts.
                is_last |= self.summary.conflict.is_some() || (self.save)(&chunk, self.results) == Flow::Stop;
                self.summary.cannot_start = !is_last && self.search.cannot_start(&chunk);
            }
        }

        if is_last || self.summary.cannot_start {
            self.search.clock.finish();
            return Flow::Stop;
        }
        Flow::Continue
    }

    /// Adds what the campaign has seen outside its chunks. Returns what it has done, or why it could not make
    /// a run.
    pub(crate) fn finish(mut self) -> Result<Summary, Unavailable> {
        self.summary.overlong = core::mem::take(&mut self.search.overlong.lock().expect(UNPOISONED));
        for (run, took) in self.search.unfinished.lock().expect(UNPOISONED).drain(..) {
            if self.search.clock.is_overlong(took) {
                self.results.add_overlong(run);
            }
        }

        let strays = self.search.add_strays(self.results, &mut self.summary.examples);
        self.error.map_or(strays, Err).map(|()| self.summary)
    }

    /// Returns the counts that the results would have with a chunk.
    fn total_with(&self, ChunkWork { chunk, added, .. }: &ChunkWork) -> Count {
        // An earlier command may have stored a part of this chunk, and the results keep the longer version.
        let stored = self.results.chunk(chunk.number);
        let stored_runs = stored.map_or(0, |stored| stored.runs);
        let stored_failures = stored.map_or(0, |stored| self.search.plan.count_new(stored.all_failed()));
        let failures = self.search.plan.count_new(chunk.all_failed());

        Count {
            runs: self.total.runs + chunk.runs.saturating_sub(stored_runs),
            trials: self.total.trials + added.trials,
            failed: self.total.failed + failures.saturating_sub(stored_failures),
        }
    }

    fn facts(&self, work: &ChunkWork, total: Count) -> Facts {
        let Search { plan, abilities, earlier, .. } = self.search;
        let chunk = &work.chunk;
        let stored = self.results.chunk(chunk.number);
        let all_failed = self.results.failed().chain(chunk.all_failed());

        Facts {
            is_slow: abilities.is_opaque,
            has_bound: plan.bound.is_some(),
            is_interrupted: plan.stop.is_set(),
            follows_gap: self.has_gap,
            is_unchanged: work.added.runs == 0 && stored.is_none_or(|it| it.progress() == chunk.progress()),
            is_cut: !earlier.is_complete(chunk),
            has_finding: chunk.failed.iter().any(|run| !plan.accepted.accepts(run)),
            adds_failure: total.failed > self.total.failed,
            is_enough: work.is_rejected || plan.is_enough(total.failed, all_failed),
            has_error: work.error.is_some(),
        }
    }

    /// Adds a chunk to the results, which then have the counts `total`. Returns the chunk.
    fn keep(&mut self, ChunkWork { chunk, added, examples, .. }: ChunkWork, total: Count) -> Chunk {
        self.summary.chunks += 1;
        self.summary.examples.merge(examples, self.search.plan.accepted);
        self.total = total;
        self.search.counter.add_chunk(added, total);

        if let Err(conflict) = self.results.add(chunk.clone()) {
            self.summary.conflict = Some(conflict);
            self.forget_earlier_commands(&chunk);
        }
        self.own.push(chunk.number);
        chunk
    }

    /// Keeps only the chunks of this command, with a `last` one that contradicts its stored part. The node
    /// has changed or is not deterministic, so no earlier run counts for it.
    fn forget_earlier_commands(&mut self, last: &Chunk) {
        let mut own = CampaignResults::new(self.results.campaign().clone(), self.results.bound());
        for chunk in self.own.iter().filter_map(|number| self.results.chunk(*number)).chain([last]) {
            own.add(chunk.clone()).expect("a command makes each chunk once");
        }
        *self.results = own;
    }

    /// Stores a chunk that has got no run, unless the results have a part of it.
    fn mark(&mut self, chunk: &Chunk) -> Flow {
        if self.results.chunk(chunk.number).is_some() {
            return Flow::Continue;
        }
        self.results.add(chunk.clone()).expect("a new chunk contradicts no other");
        (self.save)(chunk, self.results)
    }
}
