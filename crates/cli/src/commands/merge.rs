//! `seaworthy merge`: merges the results of a sharded campaign.

use crate::args::Merge;
use crate::conclusion::Warning;
use crate::conclusion::campaign::{self, CampaignConclusion, Extent, Measured, Searched, find_canary};
use crate::context::Context;
use crate::failures::idle::IdleFailure;
use crate::failures::kind::Examination;
use crate::input::file_kind::FileKind;
use crate::input::files;
use crate::input::results::{self, Baseline, Flaw, FlawKind};
use crate::nodes::Nodes;
use crate::reports::campaign::report;
use crate::reports::{junit, output_paths};
use crate::terminal::interrupt;
use crate::terminal::output::Output;
use crate::{Exit, Failure};
use seaworthy_campaign::results::CampaignResults;
use seaworthy_campaign::{Accepted, Examples, StopFlag};
use seaworthy_failure::capsule;
use seaworthy_failure::file_kind::guard::Protected;
use seaworthy_failure::words::shown;
use seaworthy_fuzz::Strategy;
use seaworthy_runner::{adapt_written, build};
use seaworthy_scenario::Scenario;
use std::path::{Path, PathBuf};

/// Whether a campaign's scenario is that of a file, as it stands or fitted to the campaign's node.
fn is_source(mut file: Scenario, own: &Scenario) -> Result<bool, Failure> {
    file.implementation.clone_from(&own.implementation);
    if file != *own
        && let Some(node) = build::implementation(own)?
    {
        adapt_written(&mut file, node.declaration());
    }
    Ok(file == *own)
}

pub(crate) fn merge(args: &Merge, context: &Context, output: &mut Output) -> Result<Exit, Failure> {
    merge_files(args, context, output)
        .inspect_err(|failure| junit::abort(args.report.junit.as_deref(), failure, context, output))
}

fn merge_files(args: &Merge, context: &Context, output: &mut Output) -> Result<Exit, Failure> {
    let mut flaws = Vec::new();
    let (merged, first_file) = read_all(&args.files, &mut flaws, output)?;
    if let Some(path) = &args.output {
        check_nothing_is_lost(path, &merged, output)?;
    }
    let extent = extent(&merged, &flaws);

    let campaign = merged.campaign();
    let baseline = Baseline::read(args.report.baseline.as_deref(), output)?;
    if let Some(baseline) = &baseline {
        baseline.check(campaign)?;
    }

    let strategy: Strategy =
        campaign.strategy.parse().map_err(|why: String| Failure::new(Exit::BadInput, why))?;
    crate::input::subject::check_faults(&campaign.overrides(), strategy)?;
    let nodes = Nodes::new(&args.node, context, output)?;
    nodes.check_recorded(first_file, campaign.implementation.as_deref())?;
    let accepted = || campaign::accepted(campaign, &nodes, &args.report).within_rates(&merged);
    let has_failed = |accepted: &Accepted| merged.failed().any(|run| !accepted.accepts(run));
    let replays_failures = has_failed(&accepted()) && campaign.sim_version == seaworthy_failure::SIM_VERSION;
    if replays_failures || IdleFailure::needs_runs(&merged) {
        nodes.check_started(first_file, campaign.implementation.as_deref())?;
    }
    // A node that has started also has the entries for its name in the project file.
    let accepted = accepted();

    let mut written = campaign.scenario.clone();
    match (&mut written, &args.scenario) {
        (Some(own), Some(path)) => {
            let file = files::read(path, output)?;
            own.source.clone_from(&file.source);
            if !is_source(file, own)? {
                return Err(Failure::file(path, "the campaign ran another scenario"));
            }
        }
        // A replay line without the file would draw a scenario from the seed.
        (Some(_), None) if has_failed(&accepted) => {
            let what = "the campaign ran a scenario file; name it with --scenario, for the replay lines";
            return Err(Failure::new(Exit::Usage, what));
        }
        (None, Some(path)) => {
            return Err(Failure::file(path, "the campaign ran random scenarios, not a file"));
        }
        _ => {}
    }

    if let Some(path) = &args.output
        && let Err(error) = capsule::replace(path, &merged.merged_text())
    {
        output.not_written(Failure::file(path, error));
    }

    flaws.extend(baseline.iter().flat_map(|baseline| baseline.flaws.clone()));
    let searched = Searched {
        is_shard: false,
        results: &merged,
        extent,
        warnings: flaws.into_iter().map(Warning::OfResults).collect(),
        baseline: baseline.as_ref().map(|baseline| &baseline.results),
        measured: Measured { canary: find_canary(strategy, campaign, output)?, ..Measured::default() },
    };
    let examination = Examination {
        args: &args.report,
        context,
        replay: &campaign::replay_of(campaign, strategy, args.scenario.as_deref(), &nodes),
        written: written.as_deref(),
        accepted: &accepted,
        examples: &Examples::default(),
        // A signal ends the shrinking, and leaves the reports.
        stop: &if replays_failures { interrupt::listen() } else { StopFlag::default() },
        deadline: None,
    };
    let mut concluded = CampaignConclusion::of(searched, &examination, output)?;
    report(&mut concluded, &examination, output)?;
    Ok(concluded.conclusion.exit)
}

/// Fails if the file of `--output` holds results that the merged ones lack, unless it is the output of an
/// earlier merge of another campaign or build.
fn check_nothing_is_lost(path: &Path, merged: &CampaignResults, output: &mut Output) -> Result<(), Failure> {
    if FileKind::of(path) != Some(FileKind::Results) {
        return Ok(());
    }

    let mut both = merged.clone();
    let may_replace = match results::read(path, &mut Vec::new(), output) {
        Ok(Ok(old)) => match both.merge(old) {
            Ok(()) => {
                both.chunks().eq(merged.chunks())
                    && both.failed().eq(merged.failed())
                    && both.overlong().eq(merged.overlong())
                    && both.stray_exit() == merged.stray_exit()
            }
            Err(_) => results::is_merged(path),
        },
        Ok(Err(_)) | Err(_) => false,
    };
    if may_replace {
        return Ok(());
    }
    Err(output_paths::refusal("--output", Protected(FileKind::Results), path))
}

/// Merges the results of all files, and returns the first file that has any. An empty one is only a flaw,
/// unless all are empty.
fn read_all<'a>(
    files: &'a [PathBuf],
    flaws: &mut Vec<Flaw>,
    output: &mut Output,
) -> Result<(CampaignResults, &'a Path), Failure> {
    let mut merged: Option<(CampaignResults, &Path)> = None;
    let mut nothing = Failure::new(Exit::NothingSelected, "no results to merge");
    for path in files {
        match (results::read(path, flaws, output)?, &mut merged) {
            (Ok(results), None) => merged = Some((results, path)),
            (Ok(results), Some((merged, _))) => {
                // The results of a user's node are refused instead.
                let is_builtin = results.campaign().implementation.is_none();
                if is_builtin && merged.campaign().is_of_another_build(results.campaign()) {
                    flaws.push(Flaw::announced(path, FlawKind::OtherBuild, output));
                }
                merged.merge(results).map_err(|error| Failure::file(path, error))?;
            }
            (Err(empty), _) => {
                if files.len() > 1 {
                    flaws.push(Flaw::announced(path, FlawKind::Empty, output));
                }
                nothing = empty;
            }
        }
    }
    merged.ok_or(nothing)
}

/// Returns how much of its campaign the merged results hold.
fn extent(merged: &CampaignResults, flaws: &[Flaw]) -> Extent {
    let holes = merged.holes();
    // With a planned number of runs, the holes show whether another file has what this one lost.
    let damaged = flaws.iter().find(|flaw| flaw.has_lost_runs() && merged.bound().is_none());

    if merged.runs() == 0 {
        Extent::Nothing("nothing was run: these results have no runs".to_string())
    } else if !holes.is_empty() {
        Extent::Incomplete(Warning::MissingRuns(holes).to_string())
    } else if let Some(run) = merged.first_missing_trials() {
        Extent::Incomplete(format!("missing trials, the first ones after run {run}"))
    } else if let Some(flaw) = damaged {
        Extent::Incomplete(format!("missing runs: those that {} has lost", shown(&flaw.path)))
    } else {
        Extent::Complete
    }
}
