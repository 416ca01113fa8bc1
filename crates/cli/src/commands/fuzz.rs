//! `seaworthy fuzz`: runs random scenarios, or one scenario with many seeds, until a run fails.

use crate::args::{Fuzz, SeedRange};
use crate::code_coverage::{CodeCoverage, Profile};
use crate::conclusion::Warning;
use crate::conclusion::campaign::{self, CampaignConclusion, Extent, Measured, Searched, find_canary};
use crate::context::{Context, replay_by_repeating, replay_by_seed};
use crate::failures::kind::Examination;
use crate::failures::provisional::{Announcer, Saving};
use crate::input::results::{self, Baseline};
use crate::input::{files, subject};
use crate::nodes::Nodes;
use crate::reports::campaign::report;
use crate::reports::junit;
use crate::terminal::interrupt;
use crate::terminal::output::Output;
use crate::terminal::progress::{Progress, rate};
use crate::{Exit, Failure};
use core::ops::Range;
use core::time::Duration;
use seaworthy_campaign::results::file::build_digest;
use seaworthy_campaign::results::{CHUNK, CHUNKS_MAX, Campaign, CampaignResults};
use seaworthy_campaign::{
    AbandonedRun, CANNOT_START, Count, Ending, FirstRuns, NewFailure, Overtime, Plan, SavedSummary, Seeds,
    Shard, Threaded, TimeLimit, Watch, scenario_of, shape_chunks,
};
use seaworthy_failure::report::Replay;
use seaworthy_failure::words::shown;
use seaworthy_fuzz::Strategy;
use seaworthy_node::Implementation;
use seaworthy_runner::{IS_OPTIMISED, build};
use seaworthy_scenario::{Scenario, Seed};
use sim_core::Span;
use std::path::Path;

/// The duration of a campaign without `--time`, `--runs` or `--seeds`.
const TIME_DEFAULT: Span = Span::from_secs(30);

/// The same for a server, whose runs take about a second.
const SERVER_TIME_DEFAULT: Span = Span::from_secs(120);

/// The kinds of failure after which a search for any bug of such a node ends, unless it has `--time`.
const SERVER_KINDS_DEFAULT: u64 = 5;

pub(crate) fn fuzz(args: &Fuzz, context: &Context, output: &mut Output) -> Result<Exit, Failure> {
    run_campaign(args, context, output)
        .inspect_err(|failure| junit::abort(args.report.junit.as_deref(), failure, context, output))
}

fn run_campaign(args: &Fuzz, context: &Context, output: &mut Output) -> Result<Exit, Failure> {
    if let Some(why) = args.overrides.misuse(args.scenario.is_none()) {
        return Err(Failure::new(Exit::Usage, why));
    }
    let shard = shard(args)?;
    check_bound(args, CHUNK)?;
    let baseline = Baseline::read(args.report.baseline.as_deref(), output)?;
    let earlier = baseline.as_ref().map(|baseline| &baseline.results);
    let bound = match bound(args) {
        None if args.time.is_none() => earlier.map(planned_runs),
        own => own,
    };
    let range = seed_range(args, earlier);
    let bound = range.as_ref().map_or(bound, |range| bound.min(Some(range.end - range.start)));
    let code_coverage = args.cover_profile.is_some().then(|| context.count_code());
    let nodes = Nodes::new(&args.node, context, output)?;
    let scenario = scenario(args, &nodes, output)?;

    let opened = args.results.as_deref().map(|path| results::open(path, output)).transpose()?;
    let (mut file, begun) = opened.unzip();
    let begun = begun.flatten();
    // Without --seed, a resumed campaign keeps its own, and a new one takes that of its baseline.
    let of_file =
        begun.as_ref().or(earlier).and_then(|results| results.campaign().seeds.parse::<Seed>().ok());
    let seed = args.seed.or(of_file).map_or_else(Watch::new_seed, |seed| seed.0);

    let mut campaign = define(args, seed, range.as_ref(), scenario, &nodes)?;
    let seeds = range.map_or(Seeds::DerivedFrom(seed), |range| Seeds::CountedFrom(range.start));
    let usual_time = set_pace(&mut campaign, seeds, args)?;
    let replay = campaign::replay_of(&campaign, args.strategy, args.scenario.as_deref(), &nodes);
    let searching = replay_by_seed(replay.clone());
    check_first_run(&campaign, args.strategy, seed)?;
    if let Some(baseline) = &baseline {
        baseline.check(&campaign)?;
    }
    if code_coverage.is_some_and(|coverage| !coverage.is_declared()) {
        return Err(Failure::new(Exit::Usage, "--cover-profile needs a Go package or a server"));
    }
    if file.is_some() {
        campaign.build = build_digest(&context.code_digests());
    }
    announce(args, &campaign, output);

    let counts_kinds = goes_on(args, &campaign);
    // Other nodes are shrunk within seconds.
    let limits_shrinking = args.time.is_some() && campaign.is_of_opaque_node();
    let time = Duration::from_nanos(args.time.unwrap_or(usual_time).nanos());
    let node = campaign.implementation.as_deref().and_then(seaworthy_node::find);
    let plan = Plan {
        campaign: &campaign,
        node: node.as_ref().map(Implementation::declaration),
        scope: &campaign.overrides().scope(args.strategy),
        seeds,
        shard,
        bound,
        time_limit: bound.is_none().then_some(TimeLimit { time, overtime: Overtime::Grace }),
        shrinks_in_time: limits_shrinking && !args.report.no_shrink && !args.report.no_capsule,
        failures_max: args.max_fail.unwrap_or_else(|| default_failures_max(counts_kinds, args.time)),
        counts_kinds,
        accepted: &campaign::accepted(&campaign, &nodes, &args.report),
        stop: &interrupt::listen(),
    };
    let canary = find_canary(args.strategy, &campaign, output)?;
    let threaded = Threaded {
        plan: &plan,
        strategy: args.strategy,
        threads: args.jobs.count(),
        program: context.sole_program(),
    };
    let FirstRuns { digests, failure: stray } = threaded.check_determinism()?;
    let mut results = match &mut file {
        Some(file) => results::begin(
            file,
            begun,
            Campaign { first_digests: digests, ..campaign.clone() },
            bound,
            output,
        )?,
        None => CampaignResults::new(campaign.clone(), bound),
    };
    let earlier_runs = results.runs();
    let earlier_work = results.runs_and_trials();

    let watch = Watch::start();
    let progress = Progress::of_search(bound.map(|bound| bound / shard.count), output);
    let line = progress.line();
    let mut on_progress =
        |Count { runs, trials, failed }| line.at(runs, campaign.has_trials.then_some(trials), failed);
    on_progress(Count { runs: earlier_runs, trials: results.trials(), failed: 0 });
    let saving = Saving { args: &args.report, replay: replay.clone() };
    let announcer = Announcer::new(progress.line(), Some(saving), output);
    let announce = &|failure: NewFailure<'_>| announcer.announce(failure);
    let ended = sim_core::catch_panic(|| {
        Ok(threaded.run(&mut results, file, stray, watch, &mut on_progress, announce)?)
    });
    drop(progress);
    drop(searching);
    // No seed gives the runs that examine a failure.
    let lacks_seed = args.seed.is_none() && !matches!(plan.seeds, Seeds::CountedFrom(_));
    let further = if lacks_seed { vec!["--seed".to_string(), Seed(seed).to_string()] } else { Vec::new() };
    let _examining = replay_by_repeating(further);

    // No error drops the failures before it, not even a bug of ours.
    let has_failed = || results.failed().any(|run| !plan.accepted.accepts(run));
    let (SavedSummary { summary, write_error, set_aside }, error) =
        match ended.unwrap_or_else(|panic| Err(Failure::from(panic))) {
            Ok(summary) => (summary, None),
            Err(error) if has_failed() => (SavedSummary::default(), Some(error)),
            Err(error) => return Err(error),
        };

    let extent = match (args.results.as_deref().zip(write_error), &error) {
        (_, Some(error)) => ended_by(error),
        (Some((path, error)), None) => {
            output.not_written(Failure::file(path, error));
            Extent::Incomplete("the results could not be written, so the campaign ended early".to_string())
        }
        (None, None) if summary.cannot_start => Extent::Incomplete(CANNOT_START.to_string()),
        (None, None) => match summary.conflict.as_ref().zip(set_aside) {
            Some((conflict, kept)) => Extent::Incomplete(format!(
                "{conflict}. The earlier results do not count, and are kept as {}; run the same command \
                 again for the missing runs",
                shown(&kept)
            )),
            None => extent(plan.ending(&results, summary.chunks), &campaign, args),
        },
    };
    // Before the report: a failure is the last thing on the screen.
    if summary.chunks > 0 {
        output.detail(&rate(results.runs_and_trials().saturating_sub(earlier_work), watch.elapsed()));
    }
    // Shrinking makes more runs, which do not count.
    let profile = code_coverage.map(CodeCoverage::profile);
    if let Some((path, profile)) = args.cover_profile.as_deref().zip(profile.as_ref()) {
        write_profile(path, profile, output);
    }

    let is_resumable = extent == Extent::Interrupted && args.results.is_some();
    let flaws = baseline.iter().flat_map(|baseline| baseline.flaws.clone());
    let mut warnings = Vec::from_iter(flaws.map(Warning::OfResults));
    warnings.extend(announcer.finish(&results).into_iter().map(Warning::Dropped));
    warnings.extend(abandoned(&summary.overlong, &replay));
    let measured = Measured { canary, profile: profile.as_ref() };
    let is_shard = args.shard_count > 1;
    let searched = Searched { results: &results, extent, is_shard, warnings, baseline: earlier, measured };

    let examination = Examination {
        args: &args.report,
        context,
        replay: &replay,
        written: campaign.scenario.as_deref(),
        accepted: &plan.accepted.within_rates(&results),
        examples: &summary.examples,
        stop: plan.stop,
        deadline: if limits_shrinking { plan.time_limit.map(|limit| (watch, limit.time)) } else { None },
    };
    // A bug of ours may also break the examination, and is then the error to report.
    let bug = error.filter(|error| error.exit == Exit::Internal);
    let reported = CampaignConclusion::of(searched, &examination, output).and_then(|mut concluded| {
        report(&mut concluded, &examination, output)?;
        Ok(concluded.conclusion.exit)
    });
    let exit = match reported {
        Ok(exit) => exit,
        Err(failure) => return Err(bug.unwrap_or(failure)),
    };

    if is_resumable {
        output.info("interrupted; run the same command again to resume");
    }
    if let Some(bug) = bug {
        output.error(&bug.message);
    }
    Ok(exit)
}

/// Counts the long runs that were abandoned, and names the longest: it may be a livelock that the results
/// would hide. A slow server leaves one such run for each job, so the commands of the others would only
/// mislead.
fn abandoned(runs: &[AbandonedRun], replay: &Replay) -> Option<Warning> {
    let AbandonedRun { seed, trial, took } = runs.iter().max_by_key(|run| run.took)?;
    let verb = if replay.scenario.is_some() { "run" } else { "replay" };
    let command = Replay { trial: trial.clone(), ..replay.clone() }.command(verb, Some(*seed));
    Some(Warning::Abandoned { runs: runs.len(), seconds: took.as_secs(), command })
}

/// Returns whether a campaign goes on after its first failure, although no option says so. One with a
/// scenario file or an injected bug looks for a single failure.
fn goes_on(args: &Fuzz, campaign: &Campaign) -> bool {
    let seeks_any_bug = campaign.scenario.is_none() && campaign.mutation.is_none();
    args.max_fail.is_none() && campaign.is_of_opaque_node() && seeks_any_bug
}

/// Returns how many failures, or kinds of failure, end a campaign without `--max-fail`.
const fn default_failures_max(counts_kinds: bool, time: Option<Span>) -> u64 {
    match time {
        _ if !counts_kinds => 1,
        Some(_) => u64::MAX,
        None => SERVER_KINDS_DEFAULT,
    }
}

fn write_profile(path: &Path, profile: &Profile<'_>, output: &mut Output) {
    match std::fs::write(path, profile.text()) {
        Ok(()) => output.info(&format!("{}; the profile is in {}", profile.summary(), shown(path))),
        Err(error) => output.not_written(Failure::file(path, error)),
    }
    for line in profile.overview() {
        output.info(&line);
    }
}

fn shard(args: &Fuzz) -> Result<Shard, Failure> {
    let index = args.shard_index;
    let count = args.shard_count;
    if index >= count {
        let what = format!("--shard-index {index}: expected less than --shard-count, which is {count}");
        return Err(Failure::new(Exit::Usage, what));
    }
    Ok(Shard { index, count })
}

/// Returns the number of runs; none if the campaign has a time limit instead.
fn bound(args: &Fuzz) -> Option<u64> {
    args.seeds.as_ref().map(|seeds| seeds.0.end - seeds.0.start).or(args.runs)
}

/// Returns the range of `--seeds`. A campaign without seeds or a time limit takes that of its baseline.
fn seed_range(args: &Fuzz, baseline: Option<&CampaignResults>) -> Option<Range<u64>> {
    match &args.seeds {
        Some(seeds) => Some(seeds.0.clone()),
        None if args.seed.is_some() || args.time.is_some() => None,
        None => Some(baseline?.campaign().seeds.parse::<SeedRange>().ok()?.0),
    }
}

/// Returns the number of runs that a baseline has planned, or has reached in its time.
fn planned_runs(baseline: &CampaignResults) -> u64 {
    let most = CHUNKS_MAX * baseline.campaign().runs_per_chunk();
    baseline.bound().unwrap_or(0).clamp(baseline.end(), most)
}

fn check_bound(args: &Fuzz, runs_per_chunk: u64) -> Result<(), Failure> {
    if bound(args).is_some_and(|bound| bound > CHUNKS_MAX * runs_per_chunk) {
        let what = format!("a campaign has at most {} runs", CHUNKS_MAX * runs_per_chunk);
        return Err(Failure::new(Exit::Usage, what));
    }
    Ok(())
}

/// Reads the scenario of the command line, and fits it to its node.
fn scenario(args: &Fuzz, nodes: &Nodes<'_>, output: &Output) -> Result<Option<Scenario>, Failure> {
    let Some(path) = &args.scenario else { return Ok(None) };
    let mut scenario = files::read(path, output)?;
    // The campaign holds the bug of the command line separately.
    let own = scenario.mutation.clone();
    nodes.fit(path, &mut scenario, args.overrides.mutation.as_ref())?;
    scenario.mutation = own;
    Ok(Some(scenario))
}

/// Returns the campaign that the options describe. Fails if the node cannot run it.
fn define(
    args: &Fuzz,
    seed: u64,
    range: Option<&Range<u64>>,
    scenario: Option<Scenario>,
    nodes: &Nodes<'_>,
) -> Result<Campaign, Failure> {
    let seeds = match range {
        Some(range) => format!("{}..{}", Seed(range.start), Seed(range.end)),
        None => Seed(seed).to_string(),
    };
    let implementation = match &scenario {
        Some(scenario) => scenario.implementation.clone(),
        None => nodes.declaration()?.label_in_files(),
    };
    Ok(Campaign {
        implementation,
        within_model: scenario.is_none() && !args.overrides.beyond_model,
        faults: if scenario.is_none() { nodes.faults(&args.overrides) } else { None },
        check_anyway: args.overrides.check_anyway,
        check_steps: args.overrides.check_steps,
        strict: args.overrides.strict,
        ..Campaign::new(seeds, args.strategy.to_string(), scenario, args.overrides.mutation.clone())
    })
}

/// Shapes the chunks of a campaign for its kind of cluster, and returns its usual duration. Fails if an
/// option does not apply to that kind.
fn set_pace(campaign: &mut Campaign, seeds: Seeds, args: &Fuzz) -> Result<Span, Failure> {
    if !campaign.is_of_opaque_node() {
        return Ok(TIME_DEFAULT);
    }

    shape_chunks(campaign, seeds, campaign.abilities(), !args.no_trials);
    check_bound(args, campaign.runs_per_chunk())?;
    if args.strategy != Strategy::Portfolio {
        let message = "--strategy needs a node that shows its Raft: leave it out for a server";
        return Err(Failure::new(Exit::Usage, message));
    }
    Ok(SERVER_TIME_DEFAULT)
}

/// Checks that the node has the injected bug, and that the node and the faults allow the strategy.
fn check_first_run(campaign: &Campaign, strategy: Strategy, seed: u64) -> Result<(), Failure> {
    subject::check_faults(&campaign.overrides(), strategy)?;
    let (first, _) = scenario_of(campaign, strategy, seed);
    build::mutation(&first)?;
    if strategy == Strategy::Explore && !build::abilities(&first).can_be_explored() {
        let message = "--strategy explore cannot hold the timers of a Go program: leave the option out";
        return Err(Failure::new(Exit::Usage, message));
    }
    Ok(())
}

fn announce(args: &Fuzz, campaign: &Campaign, output: &mut Output) {
    let which = if campaign.seeds.parse::<SeedRange>().is_ok() { "seeds" } else { "campaign seed" };
    output.info(&format!("{which} {}", campaign.seeds));

    if goes_on(args, campaign) && args.time.is_some() {
        output.info("looking for failures until the time is up; --max-fail 1 stops at the first");
    } else if goes_on(args, campaign) {
        output.info(&format!(
            "looking for up to {SERVER_KINDS_DEFAULT} kinds of failure; --max-fail 1 stops at the first"
        ));
    }
    if !IS_OPTIMISED {
        output.info("this is a debug build; `cargo run --release` is many times faster");
    }
}

/// Returns the extent of a campaign that an error has ended.
fn ended_by(error: &Failure) -> Extent {
    let reason = format!("the campaign ended early: {}", error.message);
    if error.exit == Exit::Internal { Extent::Crashed(reason) } else { Extent::Incomplete(reason) }
}

/// Puts the ending of a campaign into words.
fn extent(ending: Ending, campaign: &Campaign, args: &Fuzz) -> Extent {
    let file = args.results.as_deref().map(shown).unwrap_or_default();
    let reason = match ending {
        Ending::Complete => return Extent::Complete,
        Ending::Interrupted => return Extent::Interrupted,
        Ending::NoTime if campaign.is_of_opaque_node() => {
            "no run has a verdict within the time limit: raise --time, or use --runs, which has no limit"
                .to_string()
        }
        Ending::NoTime => "nothing was run: the time limit was reached before the first run".to_string(),
        Ending::EmptyShard => {
            "nothing to run: the campaign has fewer chunks than shards, and none for this one".to_string()
        }
        Ending::DoneEarlier if args.shard_count > 1 => {
            format!("nothing to run: {file} already has every run of this shard, and is ready for `merge`")
        }
        Ending::DoneEarlier => format!(
            "nothing to run: {file} already has every planned run; for new ones, use another --seed and \
             another --results file"
        ),
    };
    Extent::Nothing(reason)
}

#[cfg(test)]
mod tests {
    use super::{Span, default_failures_max};

    #[test]
    fn a_time_lifts_the_limit_of_failures_only_for_a_search_that_counts_kinds() {
        let times = [None, Some(Span::from_secs(3))];
        assert_eq!(times.map(|time| default_failures_max(true, time)), [5, u64::MAX]);
        assert_eq!(times.map(|time| default_failures_max(false, time)), [1, 1]);
    }
}
