//! `seaworthy fuzz`: runs random scenarios, or one scenario with many seeds, until a run fails.

use crate::campaign_results::{CHUNK, CHUNKS_MAX, Campaign, CampaignResults, Chunk, FailedRun};
use crate::cli::args::Fuzz;
use crate::cli::campaign::{self, Context, Extent, scenario_of};
use crate::cli::nodes::{self, Nodes};
use crate::cli::output::{Output, counted, shown};
use crate::cli::progress::{Progress, Watch, rate};
use crate::cli::project::{Accepted, failed_run};
use crate::cli::results::{self, ResultsFile};
use crate::cli::{Exit, Failure, files, interrupt, junit};
use crate::execute::{self, Unavailable, build};
use crate::fingerprint::Fingerprint;
use crate::fuzz::{CANARY, CANARY_RUNS, Coverage, States, Strategy, Tally, canary, has_canary, run_seed};
use crate::parallel::{Flow, in_order};
use crate::scenario::{End, Seed};
use core::time::Duration;
use sim_core::Span;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, OnceLock};

/// The duration of a campaign without `--time`, `--runs` or `--seeds`.
const TIME_DEFAULT: Span = Span::from_secs(30);

/// The number of runs that are made twice, to see that another node is deterministic.
const RUNS_TWICE: u64 = 4;

/// Searches for an injected bug that every search must find, and returns the run that found it. Skipped with `--mutation`.
pub(crate) fn find_canary(
    strategy: Strategy,
    campaign: &Campaign,
    output: &mut Output,
) -> Result<Option<u64>, Failure> {
    if campaign.mutation.is_some() {
        return Ok(None);
    }
    if !has_canary() {
        output.detail("the search is not tested first: this build has no injected bugs");
        return Ok(None);
    }
    let Some(run) = canary(strategy) else {
        let what = format!("{CANARY_RUNS} runs did not find the injected bug {CANARY}");
        return Err(Failure::new(Exit::Internal, format!("the search does not work: {what}")));
    };
    let of_node = if campaign.implementation.is_some() { " of the built-in node" } else { "" };
    output.detail(&format!("test of the search: it finds the injected bug {CANARY}{of_node} in run {run}"));
    Ok(Some(run))
}

/// The runs of a campaign.
struct Plan<'a> {
    args: &'a Fuzz,
    campaign: Campaign,
    accepted: Accepted,
    /// The seed of the campaign.
    seed: u64,
    /// The number of runs; none if the campaign has a time limit instead.
    bound: Option<u64>,
}

/// What a chunk needs of one run.
struct Ran {
    outcome: execute::Outcome,
    ends_live: bool,
    failed: Option<FailedRun>,
    /// The states that it reached, with `--coverage`.
    states: Option<States>,
}

impl Plan<'_> {
    fn seed_of(&self, run: u64) -> u64 {
        match &self.args.seeds {
            Some(seeds) => seeds.0.start + run,
            None => run_seed(self.seed, run),
        }
    }

    /// Returns how many of these failures are not accepted.
    fn count_new<'a>(&self, failed: impl IntoIterator<Item = &'a FailedRun>) -> u64 {
        failed.into_iter().filter(|run| !self.accepted.accepts(run)).count() as u64
    }

    /// Returns the ledger with the planned number of runs of this command, and the chunks that are missing there.
    fn todo(&self, results: &CampaignResults) -> (CampaignResults, Todo) {
        // An earlier command may have had another bound.
        let wanted = results.with_bound(self.bound);
        let todo = Todo::of(&wanted, self.args.shard_index, self.args.shard_count);
        (wanted, todo)
    }

    /// Returns how far the campaign came with a command that ran `chunks` chunks.
    fn extent(&self, results: &CampaignResults, chunks: u64) -> Extent {
        let left = self.todo(results).1.count;
        if left > 0 && interrupt::is_requested() {
            return Extent::Interrupted;
        }
        // A campaign with failures has its verdict, even if an earlier command found them.
        let failed = self.count_new(results.failed());
        if chunks > 0 || failed >= self.args.max_fail || (failed > 0 && left == 0) {
            return Extent::Complete;
        }
        if left > 0 {
            return Extent::Nothing(
                "nothing was run: the time limit was reached before the first run".to_string(),
            );
        }
        if self.bound.is_some_and(|bound| bound.div_ceil(CHUNK) <= self.args.shard_index) {
            let what = "nothing to run: the campaign has fewer chunks than shards, and none for this one";
            return Extent::Nothing(what.to_string());
        }
        let file = self.args.results.as_deref().map(shown).unwrap_or_default();
        Extent::Nothing(format!(
            "nothing to run: {file} already has every planned run; for new ones, use another --seed and another --results file"
        ))
    }

    /// Makes the first runs on another node twice. If they differ, no failure could be replayed or shrunk.
    fn check_determinism(&self) -> Result<(), Failure> {
        let Some(node) = &self.campaign.implementation else { return Ok(()) };
        for seed in (0..self.bound.unwrap_or(u64::MAX).min(RUNS_TWICE)).map(|run| self.seed_of(run)) {
            let (scenario, limits) = scenario_of(&self.campaign, self.args.strategy, seed);
            let run = || {
                interrupt::unless_abandoned(
                    execute::Run::unchecked(&scenario).seed(seed).limits(limits).run(),
                )
            };
            let Some(first) = run()? else { break };
            // A new failure is replayed anyway, before it is reported.
            let is_new = !first.verdict.as_expected()
                && !self.accepted.accepts(&failed_run(0, &scenario, limits, &first, false)?);
            if is_new || interrupt::is_requested() {
                break;
            }
            let Some(second) = run()? else { break };
            if let Err(divergence) = Fingerprint::of(&first).check(&second) {
                let what =
                    format!("{node} is not deterministic: seed {} gives two different runs", Seed(seed));
                return Err(Failure::new(
                    Exit::NotReproduced,
                    format!("{what}: {divergence}\n  {}", campaign::DETERMINISM),
                ));
            }
        }
        Ok(())
    }

    /// Runs a chunk, until it has `--max-fail` new failures or `clock` ends it.
    fn chunk(&self, number: u64, length: u64, clock: &Clock<'_>) -> Result<(Chunk, States), Unavailable> {
        let mut chunk = Chunk { number, runs: 0, tally: Tally::default(), failed: Vec::new() };
        let mut states = States::default();
        let mut new = 0;
        let mut error = None;
        let run = |offset| {
            let ran = (offset == 0 || !clock.is_urgent()).then(|| self.run(number * CHUNK + offset))?;
            interrupt::unless_abandoned(ran).transpose()
        };
        nodes::run_in_order(length, run, |ran| {
            let Ok(ran) = ran.map_err(|unavailable| error = Some(unavailable)) else { return Flow::Stop };
            ran.states.iter().for_each(|reached| states.add(reached));
            match ran.failed {
                None => chunk.tally.add(&ran.outcome, ran.ends_live),
                Some(found) => {
                    new += self.count_new([&found]);
                    chunk.failed.push(found);
                }
            }
            chunk.runs += 1;
            if new < self.args.max_fail { Flow::Continue } else { Flow::Stop }
        });
        error.map_or(Ok((chunk, states)), Err)
    }

    fn run(&self, run: u64) -> Result<Ran, Unavailable> {
        let seed = self.seed_of(run);
        let (scenario, limits) = scenario_of(&self.campaign, self.args.strategy, seed);
        let plain = execute::Run::unchecked(&scenario).seed(seed).limits(limits);
        let (outcome, states) = if self.args.coverage {
            let mut coverage = Coverage::new(scenario.nodes);
            (plain.observer(&mut coverage).run()?, Some(coverage.states()))
        } else {
            (plain.run()?, None)
        };
        let failed = (!outcome.verdict.as_expected())
            .then(|| failed_run(run, &scenario, limits, &outcome, self.campaign.mutation.is_some()))
            .transpose()?;
        Ok(Ran { outcome, ends_live: matches!(scenario.end, End::Live(_)), failed, states })
    }
}

/// How long the chunks in progress may take after a signal or the time limit. Service managers wait for ten seconds or more
/// before they kill.
const GRACE: Duration = Duration::from_secs(5);

/// Says when to end a campaign.
struct Clock<'a> {
    watch: &'a Watch,
    /// The value of `--time`.
    bound: Option<Duration>,
    /// When a signal was first noticed.
    signal: OnceLock<Duration>,
    /// Set once the results of further runs would be dropped.
    is_done: AtomicBool,
    /// The number of positions in [`Todo`] up to the last one that has begun.
    begun: Mutex<u64>,
}

impl Clock<'_> {
    /// Returns whether the chunk at `position` may begin. It must if a later one has: results after a gap are never read.
    fn may_begin(&self, position: u64) -> bool {
        let mut begun = self.begun.lock().expect("no thread panics with this lock");
        if !interrupt::is_requested() && self.bound.is_none_or(|bound| self.watch.elapsed() < bound) {
            *begun = (position + 1).max(*begun);
        }
        position < *begun
    }

    /// Returns whether the chunks in progress must end now.
    fn is_urgent(&self) -> bool {
        // A chunk of a slow node takes minutes.
        let is_overdue = self.bound.is_some_and(|bound| self.watch.elapsed() >= bound + GRACE);
        if is_overdue || self.is_done.load(Ordering::Relaxed) {
            return true;
        }
        interrupt::is_requested() && {
            let now = self.watch.elapsed();
            now >= *self.signal.get_or_init(|| now) + GRACE
        }
    }
}

/// The chunks of this shard that are not in the ledger, in order.
struct Todo {
    /// Chunks that are missing before the last one in the ledger.
    missing: Vec<u64>,
    next: u64,
    every: u64,
    count: u64,
}

impl Todo {
    fn of(results: &CampaignResults, shard: u64, shards: u64) -> Self {
        let begun = results.chunks().next_back().map_or(0, |chunk| chunk.number + 1);
        let next = begun + (shards + shard - begun % shards) % shards;
        let own = (0..begun).filter(|chunk| chunk % shards == shard);
        let missing: Vec<u64> = own.filter(|chunk| !results.has(*chunk)).collect();
        let end = results.bound().map(|bound| bound.div_ceil(CHUNK));
        let later = end.unwrap_or(CHUNKS_MAX).saturating_sub(next).div_ceil(shards);
        let count = missing.len() as u64 + later;
        Self { missing, next, every: shards, count }
    }

    fn chunk(&self, position: u64) -> u64 {
        let missing = self.missing.len() as u64;
        match usize::try_from(position).ok().and_then(|position| self.missing.get(position)) {
            Some(chunk) => *chunk,
            None => self.next + (position - missing) * self.every,
        }
    }
}

pub(crate) fn fuzz(args: &Fuzz, output: &mut Output) -> Result<Exit, Failure> {
    run_campaign(args, output)
        .inspect_err(|failure| junit::abort(args.report.junit.as_deref(), failure, output))
}

fn run_campaign(args: &Fuzz, output: &mut Output) -> Result<Exit, Failure> {
    if args.shard_index >= args.shard_count {
        let index = args.shard_index;
        let count = args.shard_count;
        let what = format!("--shard-index {index}: expected less than --shard-count, which is {count}");
        return Err(Failure::new(Exit::Usage, what));
    }
    let (bound, time) = match (&args.seeds, args.runs) {
        (Some(seeds), _) => (Some(seeds.0.end - seeds.0.start), None),
        (None, Some(runs)) => (Some(runs), None),
        (None, None) => (None, Some(args.time.unwrap_or(TIME_DEFAULT))),
    };
    if bound.is_some_and(|bound| bound > CHUNKS_MAX * CHUNK) {
        let what = format!("a campaign has at most {} runs", CHUNKS_MAX * CHUNK);
        return Err(Failure::new(Exit::Usage, what));
    }
    let nodes = Nodes::new(&args.node, output)?;
    let (scenario, implementation) = match &args.scenario {
        Some(path) => {
            let mut scenario = files::read(path, output)?;
            // The campaign holds the bug of the command line separately.
            let own = scenario.mutation.clone();
            nodes.fit(path, &mut scenario, args.overrides.mutation.as_ref())?;
            scenario.mutation = own;
            let implementation = scenario.implementation.clone();
            (Some(scenario), implementation)
        }
        None => (None, nodes.declaration().label_in_files()),
    };
    let (mut file, begun) =
        args.results.as_deref().map(|path| ResultsFile::open(path, output)).transpose()?.unzip();
    let begun = begun.flatten();
    // Without --seed, a resumed campaign keeps its own.
    let of_file = begun.as_ref().and_then(|begun| begun.campaign().seeds.parse::<Seed>().ok());
    let seed = args.seed.or(of_file).map_or_else(Watch::new_seed, |seed| seed.0);
    let seeds = match &args.seeds {
        Some(seeds) => format!("{}..{}", Seed(seeds.0.start), Seed(seeds.0.end)),
        None => Seed(seed).to_string(),
    };
    let mut campaign =
        Campaign::new(seeds, args.strategy.to_string(), scenario, args.overrides.mutation.clone());
    (campaign.implementation, campaign.check_anyway) = (implementation, args.overrides.check_anyway);
    campaign.strict = args.overrides.strict;
    let first = scenario_of(&campaign, args.strategy, seed).0;
    build::mutation(&first)?;
    if args.strategy == Strategy::Explore && build::is_program(&first) {
        let message = "--strategy explore cannot hold the timers of a whole program: leave the option out";
        return Err(Failure::new(Exit::Usage, message));
    }
    let mut results = match &mut file {
        Some(file) => {
            campaign.build = results::build();
            file.begin(begun, campaign.clone(), bound, output)?
        }
        None => CampaignResults::new(campaign.clone(), bound),
    };
    let accepted = campaign::accepted(&campaign, &nodes, &args.report);
    let plan = Plan { args, campaign, accepted, seed, bound };
    let which = if args.seeds.is_some() { "seeds" } else { "campaign seed" };
    output.info(&format!("{which} {}", plan.campaign.seeds));
    let first = results.runs();
    if first > 0 {
        output.info(&format!("resuming after {}", counted(first, "run")));
    }
    if cfg!(debug_assertions) {
        output.info("this is a debug build; a release build is many times faster");
    }
    interrupt::listen();
    let canary = find_canary(args.strategy, &plan.campaign, output)?;
    plan.check_determinism()?;
    let watch = Watch::start();
    let bound = time.map(|time| Duration::from_nanos(time.nanos()));
    let clock = Clock {
        watch: &watch,
        bound,
        signal: OnceLock::new(),
        is_done: AtomicBool::new(false),
        begun: Mutex::new(0),
    };
    let mut states = States::default();
    let done = run_chunks(&plan, &mut results, &mut file, &clock, &mut states, output)?;
    let written = done.written.and_then(|()| file.map_or(Ok(()), |file| file.finish(&results)));
    let extent = match &written {
        Err(_) => {
            Extent::Incomplete("the results could not be written, so the campaign ended early".to_string())
        }
        Ok(()) => plan.extent(&results, done.chunks),
    };
    if let Err(failure) = written {
        output.not_written(failure);
    }
    let states = args.coverage.then_some(&states);
    let context = Context {
        strategy: args.strategy,
        scenario: args.scenario.as_deref(),
        canary,
        states,
        extent: &extent,
        nodes: &nodes,
        accepted: &plan.accepted,
    };
    // Before the report: a failure is the last thing on the screen.
    if done.chunks > 0 {
        output.detail(&rate(results.runs() - first, watch.elapsed()));
    }
    let result = campaign::print_report(&results, &context, &args.report, output);
    if matches!(extent, Extent::Interrupted) && args.results.is_some() {
        output.info("interrupted; run the same command again to resume");
    }
    result
}

/// What a command did of a campaign.
struct Done {
    /// The number of chunks that it ran.
    chunks: u64,
    /// Whether their results were written.
    written: Result<(), Failure>,
}

/// Runs the remaining chunks. Fails if this build does not have the injected bug.
fn run_chunks(
    plan: &Plan<'_>,
    results: &mut CampaignResults,
    file: &mut Option<ResultsFile>,
    clock: &Clock<'_>,
    states: &mut States,
    output: &mut Output,
) -> Result<Done, Unavailable> {
    let args = plan.args;
    let mut done = Done { chunks: 0, written: Ok(()) };
    let mut failed = plan.count_new(results.failed());
    if failed >= args.max_fail {
        return Ok(done);
    }
    let (wanted, todo) = plan.todo(results);
    let work = |position: u64| {
        let chunk = todo.chunk(position);
        clock.may_begin(position).then(|| plan.chunk(chunk, wanted.length(chunk), clock))
    };
    let mut progress = Progress::new(plan.bound.map(|bound| bound / args.shard_count), output);
    let mut runs = results.runs();
    let mut unknown = None;
    let mut was_cut = false;
    in_order(todo.count, args.jobs.count(), work, |_, result| {
        let (chunk, reached) = match result {
            Ok(done) => done,
            Err(error) => {
                unknown = Some(error);
                return Flow::Stop;
            }
        };
        // Its first run was abandoned.
        if chunk.runs == 0 {
            return Flow::Stop;
        }
        // A chunk after one that was cut leaves a gap in the results. Only a new failure is worth that.
        if was_cut && plan.count_new(&chunk.failed) == 0 {
            return Flow::Continue;
        }
        states.add(&reached);
        done.chunks += 1;
        // This may replace a chunk that an earlier command did not finish.
        let before = results.chunk(chunk.number);
        let (runs_before, failed_before) = before.map_or((0, 0), |it| (it.runs, plan.count_new(&it.failed)));
        runs = runs - runs_before + chunk.runs.max(runs_before);
        failed = failed - failed_before + plan.count_new(&chunk.failed).max(failed_before);
        progress.at(runs, failed, clock.watch);
        was_cut |= chunk.runs < wanted.length(chunk.number);
        // Cannot fail: the ledger does not have this chunk, or another part of it.
        let _ = results.add(chunk.clone());
        if let Some(file) = file {
            done.written = file.add(&chunk, results);
        }
        // An interrupted campaign is no pass, and a failure after the gap would end it too early when it is resumed.
        let is_interrupted = was_cut && interrupt::is_requested();
        let is_done = failed >= args.max_fail || is_interrupted || done.written.is_err();
        clock.is_done.store(is_done, Ordering::Relaxed);
        if is_done { Flow::Stop } else { Flow::Continue }
    });
    progress.finish();
    unknown.map_or(Ok(done), Err)
}
