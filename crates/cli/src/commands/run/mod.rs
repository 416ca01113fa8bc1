//! `seaworthy run`: draws the run of one scenario, or prints a line for each of many.

mod scenario;
mod shown;
mod sweep;
mod totals;

use crate::args::{Format, Run, View};
use crate::conclusion::{Conclusion, Verdict};
use crate::context::{Context, replay_by_seed};
use crate::input::file_kind::FileKind;
use crate::input::files;
use crate::input::subject::{self, seed_in};
use crate::nodes::Nodes;
use crate::reports::junit::{self, Package, Properties};
use crate::reports::warnings::print_reason;
use crate::terminal::interrupt;
use crate::terminal::output::Output;
use crate::{Exit, Failure};
use core::time::Duration;
use scenario::ScenarioJob;
use seaworthy_campaign::Accepted;
use seaworthy_failure::replay::Subject;
use seaworthy_record::text::escaped;
use std::path::Path;
use totals::Totals;

pub(crate) fn run(args: &Run, context: &Context, output: &mut Output) -> Result<Exit, Failure> {
    junit::reporting(args.junit.as_deref(), Package::Run, context, output, |junit, output| {
        run_files(args, junit, context, output)
    })
}

fn run_files(
    args: &Run,
    junit: &mut junit::Report,
    context: &Context,
    output: &mut Output,
) -> Result<Conclusion, Failure> {
    let paths = files::find(&args.files)?;
    let is_list = paths.len() > 1;
    if (is_list || args.seeds.is_some()) && (args.trace.is_some() || args.html.is_some()) {
        return Err(Failure::new(Exit::Usage, "--trace and --html need a single scenario and a single seed"));
    }
    if (is_list || args.seeds.is_some()) && args.strace.is_some() {
        return Err(Failure::new(Exit::Usage, "--strace needs a single scenario and a single seed"));
    }
    if args.seeds.is_some() && args.view.is_some_and(|view| view != View::None) {
        return Err(Failure::new(
            Exit::Usage,
            "--view needs a single seed; use `replay` to look at one of a range",
        ));
    }

    let nodes = Nodes::new(&args.node, context, output)?;
    // Read all files first, so that an error in the last one is reported at once.
    let subjects: Vec<_> =
        paths.iter().map(|path| open(path, args, &nodes, output)).collect::<Result<_, _>>()?;

    let mut totals = Totals::default();
    let mut sole = None;
    let mut finished = 0;
    let _watching = interrupt::stop_flag().watch_all();
    for (subject, reason) in &subjects {
        if interrupt::is_requested() {
            break;
        }
        let scenario = &subject.scenario;
        let file = subject.replay.scenario.as_deref();
        // A capsule or a seed is there to show its failure.
        let accepted = if args.no_accept || file.is_none() {
            Accepted::default()
        } else {
            let has_bug = args.overrides.mutation.is_some();
            nodes.accepted(scenario.implementation.as_deref(), Some(&scenario.name), has_bug)
        };

        if let Some(reason) = reason {
            totals.skip(&scenario.name, reason, &accepted);
            junit.add(&scenario.name, file, Properties::all_skipped(reason), Duration::ZERO);
            if args.format == Format::Text && !output.quiet {
                output.line(&format!("SKIP {}  {reason}", escaped(&scenario.name)))?;
            }
            finished += 1;
            continue;
        }

        let _replay = file.is_some().then(|| replay_by_seed(subject.replay.clone()));
        let job = ScenarioJob { args, subject, is_list, context };
        let conclusion = match job.run(&accepted, &mut totals, junit, output) {
            Err(_) if is_list && interrupt::is_requested() => None,
            result => result?,
        };
        finished += usize::from(conclusion.as_ref().is_some_and(Conclusion::has_done_all_work));
        if !is_list {
            sole = conclusion;
        }
    }

    // A single scenario has printed its own conclusion.
    let is_printed = sole.is_some();
    let mut conclusion = sole.unwrap_or_else(|| totals.list.conclude(context.loss_warning()));
    if is_list && finished < subjects.len() {
        conclusion.interrupt(&format!("in scenario {} of {}", finished + 1, subjects.len()));
    }
    match args.format {
        Format::Json => context.print_json(totals.document(&conclusion), output)?,
        Format::Text if is_printed => {}
        Format::Text => totals.print(&conclusion, output)?,
    }

    print_reason(&conclusion, output);
    // Without --quiet, each scenario has its line.
    if output.quiet
        && conclusion.verdict == Verdict::NothingRun
        && let Some((subject, Some(reason))) = subjects.first()
    {
        output.warn(&context.edition.with_name(&format!("{}: {reason}", escaped(&subject.scenario.name))));
    }
    Ok(conclusion)
}

/// Returns the run of a file, with the reason if it must be skipped. A single argument may also be a capsule
/// or a seed.
fn open(
    path: &Path,
    args: &Run,
    nodes: &Nodes<'_>,
    output: &Output,
) -> Result<(Subject, Option<String>), Failure> {
    let is_alone = args.files == [path];
    let overrides = &args.overrides;
    let seed = if is_alone { seed_in(path) } else { None };
    let is_capsule = is_alone && FileKind::of(path) == Some(FileKind::Capsule);
    if (is_capsule || seed.is_some()) && (args.seed.is_some() || args.seeds.is_some()) {
        return Err(Failure::new(Exit::Usage, "--seed and --seeds need a scenario, not a capsule or a seed"));
    }

    if let Some(seed) = seed {
        return Ok((subject::of_seed(seed, None, None, None, overrides, nodes, output)?, None));
    }

    if let Some(why) = overrides.misuse(false) {
        return Err(Failure::new(Exit::Usage, why));
    }
    if is_capsule && overrides.is_used() {
        let message =
            "--mutation, --check-anyway and --strict need a scenario or a seed: a capsule has its own";
        return Err(Failure::new(Exit::Usage, message));
    }
    if is_capsule {
        let capsule = files::read_capsule(path, nodes)?;
        let subject = Subject::of_capsule(capsule, nodes.context.replay_of(path), false);
        return Ok((subject::failing(subject)?, None));
    }

    let mut scenario = files::read(path, output)?;
    let skipped = nodes.fit_or_skip(path, &mut scenario, overrides.mutation.as_ref())?;
    let subject = subject::of_scenario(Some(path), scenario, overrides, nodes);
    Ok((Subject { seed: args.seed.map_or(subject.seed, |seed| seed.0), ..subject }, skipped))
}
