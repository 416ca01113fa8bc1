//! `seaworthy replay`: replays a seed or a capsule exactly.

use crate::args::{Format, NearbyOptions, Replay as Args, SeedOrCapsule};
use crate::conclusion;
use crate::context::Context;
use crate::failures::nearby;
use crate::failures::seeds::FurtherSeedsResult;
use crate::input::file_kind::FileKind;
use crate::input::{files, subject};
use crate::nodes::{Nodes, stored_files_advice};
use crate::reports::output_paths::write_scenario;
use crate::reports::play::{Play, next_command};
use crate::reports::{capsules, seeds};
use crate::terminal::output::{Output, print_result};
use crate::{Exit, Failure};
use seaworthy_campaign::failed_run;
use seaworthy_failure::SIM_VERSION;
use seaworthy_failure::capsule::{
    Answer, Capsule, NearbySearch, RegressError, Regression, Replayed, Standing,
};
use seaworthy_failure::recordings::Recordings;
use seaworthy_failure::replay::{ReplayError, Subject};
use seaworthy_failure::report;
use seaworthy_failure::words::{full_seed_of, shown};
use seaworthy_outcome::{IdleReason, IdleStep, Outcome};
use seaworthy_record::text::{escaped, time};
use seaworthy_runner::build::abilities;
use seaworthy_scenario::{Expect, Origin, Scenario, Seed};
use serde_json::json;
use std::path::Path;

/// The number of records to draw before and after a violation.
const AROUND: u64 = 60;

/// Why a seed that passes says little about a native server.
const NO_FIX: &str = "after a binary or one of the host's libraries changes, a seed may give another \
    run: its pass does not show a fix";

/// Why the seed of a server's failure may pass by itself.
const NO_TRIAL: &str = "if the failure was in a trial, add the --trial of its `replay:` line";

pub(crate) fn replay(args: &Args, context: &Context, output: &mut Output) -> Result<Exit, Failure> {
    let usage = |message: &str| Err(Failure::new(Exit::Usage, message));

    match &args.what {
        SeedOrCapsule::Seed(_) if args.approximate => {
            usage("--approximate needs a capsule: a seed has no recorded schedule")
        }
        SeedOrCapsule::Seed(seed) => replay_seed(seed.0, args, context, output),
        SeedOrCapsule::Capsule(path) if path.is_dir() => {
            usage(&format!("{} is a directory: `regress` checks all capsules in it", shown(path)))
        }
        SeedOrCapsule::Capsule(path)
            if args.overrides.is_used() && FileKind::of(path) == Some(FileKind::Scenario) =>
        {
            usage(&format!("{} is a scenario: use `run`, with the same options", shown(path)))
        }
        _ if args.trial.is_some() => usage("--trial needs a seed: a capsule has its own scenario"),
        _ if args.scenario.is_some()
            || args.strategy.is_some()
            || args.digest.is_some()
            || args.overrides.is_used() =>
        {
            usage(
                "--scenario, --strategy, --digest, --faults, --beyond-model, --check-steps, --mutation, \
                 --check-anyway and --strict need a seed: a capsule has its own",
            )
        }
        SeedOrCapsule::Capsule(path) => replay_capsule(path, args, context, output),
    }
}

/// Returns how to write and draw a run, and writes its scenario if that is asked for.
fn prepare<'a>(
    subject: &'a Subject,
    recordings: &'a Recordings,
    args: &'a Args,
    output: &mut Output,
) -> Result<Play<'a>, Failure> {
    if let Some(path) = &args.output {
        // Keeps the limit, so that a livelock is one in the saved scenario too. On a server, the limit for
        // floods must stay in force instead.
        let events_max = if abilities(&subject.scenario).is_opaque {
            seaworthy_runner::Limits::chosen_by(&subject.scenario)
        } else {
            Some(subject.limits.events_max)
        };

        let saved = Scenario { events_max, ..subject.scenario.clone() };
        write_scenario(path, &saved.to_json())?;
        output.info(&format!("scenario written to {}", shown(path)));
    }

    let trace = args.trace.as_deref();
    let html = args.html.as_deref();
    let expected = args.digest.as_ref();
    Ok(Play {
        subject,
        recordings,
        trace,
        strace: args.strace.as_deref(),
        html,
        view: args.view,
        format: args.format,
        around: Some(AROUND),
        expected,
    })
}

fn replay_seed(seed: u64, args: &Args, context: &Context, output: &mut Output) -> Result<Exit, Failure> {
    let nodes = Nodes::new(&args.node, context, output)?.with_digest(args.digest.is_some());
    let subject = subject::of_line(args.digest.as_ref(), &args.overrides, |overrides| {
        subject::of_seed(
            seed,
            args.scenario.as_deref(),
            args.strategy,
            args.trial.as_ref(),
            overrides,
            &nodes,
            output,
        )
    })?;
    let recordings = &Recordings::default();
    let play = prepare(&subject, recordings, args, output)?;
    let played = play.play(context, output)?;
    let outcome = &played.outcome;

    let is_same = args.digest.as_ref().map(|fingerprint| fingerprint.check(outcome).is_ok());
    let may_hide_failure = abilities(&subject.scenario).may_diverge && outcome.verdict.as_expected();
    let (note, next) = match is_same {
        Some(true) if outcome.lacks_verdict() => {
            let note = "reproduced: the run has no verdict, for the same reason";
            (Some(note.to_string()), next_command(&subject, outcome))
        }
        Some(true) => {
            (Some("reproduced: the digest is the same".to_string()), next_command(&subject, outcome))
        }
        Some(false) => (None, None),
        // Nothing tells the seed of a campaign from that of a run.
        None if outcome.verdict.as_expected()
            && args.trial.is_none()
            && outcome.violation().is_none()
            && outcome.tolerated().is_empty() =>
        {
            let note = format!(
                "this was one run; if {} is a campaign seed, the next command repeats that campaign",
                Seed(seed)
            );
            (Some(note), Some(format!("{} --seed {}", subject.replay.command("fuzz", None), Seed(seed))))
        }
        None => (None, next_command(&subject, outcome)),
    };

    let mut notes = Vec::from_iter(note);
    let unfired = unfired_faults(&subject, outcome)?;
    notes.extend(
        unfired.iter().map(|idle| format!("the trial missed its injection point: {idle} ({})", idle.step)),
    );
    if may_hide_failure && is_same != Some(true) {
        notes.push(NO_FIX.to_string());
        let may_lack_trial = args.trial.is_none() && args.scenario.is_none() && is_same.is_none();
        notes.extend(may_lack_trial.then(|| NO_TRIAL.to_string()));
    }
    play.print(&played, &notes, next, context, output)?;

    let compared = match &args.digest {
        Some(expected) if !outcome.lacks_verdict() => subject.compare(outcome, expected, recordings),
        _ => Ok(()),
    };
    let further = match &compared {
        Err(ReplayError::OtherDigest { .. }) if may_hide_failure => {
            Some(FurtherSeedsResult::of(&subject, context, output)?)
        }
        _ => None,
    };

    let result = match further.as_ref().and_then(FurtherSeedsResult::worst_verdict) {
        Some(verdict) => Ok(Exit::of(verdict)),
        None => compared.map(|()| Exit::of(outcome.verdict)).map_err(Failure::from),
    };

    if args.format == Format::Json {
        let run = report::run_json(&subject.scenario, outcome, &subject.replay_line(outcome));
        let exit = result.as_ref().map_or_else(|failure| failure.exit, |exit| *exit);
        let verdict = conclusion::Verdict::worst(&[exit]);
        let mut extra = json!({ "verdict": verdict.word(), "digest_matches": is_same });
        if !unfired.is_empty() {
            extra["unfired_faults"] = json!(unfired);
        }
        if let Some(further) = &further {
            extra["further_seeds"] = seeds::json(further);
        }
        context.print_json(report::document(vec![run], extra), output)?;
    } else if let Some(further) = &further {
        seeds::print(further, &subject, context, output)?;
    }
    result
}

/// Returns the faults of a passed trial that never fired. This takes another run, because only a written
/// scenario tracks its steps.
fn unfired_faults(subject: &Subject, outcome: &Outcome) -> Result<Vec<IdleStep>, Failure> {
    let Some(trial) = &subject.replay.trial else { return Ok(Vec::new()) };
    let paths = Vec::from_iter(trial.arming_steps().iter().map(|index| format!("steps[{index}]")));
    if paths.is_empty() || !outcome.verdict.as_expected() {
        return Ok(Vec::new());
    }

    let scenario = Scenario { origin: Origin::Written.into(), ..subject.scenario.clone() };
    let written = Subject { scenario, replay: subject.replay.clone(), capsule: None, ..*subject };
    let mut idle = written.run()?.idle_steps();
    idle.retain(|it| it.reason == IdleReason::NeverFired && paths.contains(&it.step));
    Ok(idle)
}

/// What has become of the failure in a capsule.
struct FailureStatus {
    replayed: Replayed,
    /// The result in words.
    what: String,
    search: Option<NearbySearch>,
}

/// Replays a capsule. One with binaries is checked as by `regress`, because any build changes its run.
fn look_for_failure(
    capsule: &Capsule,
    recordings: &Recordings,
    args: &Args,
    nodes: &Nodes<'_>,
    output: &mut Output,
) -> Result<FailureStatus, RegressError> {
    if capsule.files.is_empty() {
        let replayed = if args.approximate {
            capsule.replay_approximately()
        } else {
            capsule.replay_recorded(recordings)
        }?;
        // Another simulator may have drawn other values for the steps.
        let may_be_unlucky = replayed.answer == Answer::Fixed && capsule.sim_version != SIM_VERSION;
        if !may_be_unlucky {
            return Ok(FailureStatus { what: replayed.answer.describe(capsule), replayed, search: None });
        }
    }

    let options = &NearbyOptions::default();
    let search = &mut |runs| nearby::search_in_parallel(capsule, runs, options, output);
    let accepted = &nearby::accepted(capsule, nodes);
    let checked = nearby::regression_check(options).check(capsule, accepted, recordings, search)?;
    let Regression { reason, replayed, mut search, .. } = checked.regression;
    nearby::save_others(capsule, search.as_mut(), options, nodes.context, output);
    let what = if replayed.answer == Answer::Reproduced { replayed.answer.describe(capsule) } else { reason };
    Ok(FailureStatus { replayed, what, search })
}

/// Replays a capsule. If it is reproduced, the drawing and the verdict are those of its minimal reproduction.
fn replay_capsule(path: &Path, args: &Args, context: &Context, output: &mut Output) -> Result<Exit, Failure> {
    let nodes = Nodes::new(&args.node, context, output)?;
    let capsule = files::read_capsule(path, &nodes)?;
    let recordings = &Recordings::default();
    let status = look_for_failure(&capsule, recordings, args, &nodes, output)
        .map_err(|error| Failure::file(path, error))?;
    let FailureStatus { replayed, what, search } = status;
    let standing = Standing::of(&replayed, search.as_ref(), false);
    let exit = Exit::of_replay(standing);

    // Without the entries that exist, so that the proposal can replace a wide one.
    let has_bug = capsule.scenario.mutation.is_some() && capsule.scenario.origin.is_drawn();
    let accepted = nearby::accepted(&capsule, &nodes).without_entries();
    let entry = if replayed.answer == Answer::Reproduced && !has_bug && accepted.is_in_use() {
        let run = failed_run(0, &capsule.scenario, capsule.limits(), &replayed.outcome, false, recordings)?;
        accepted.entry_for(&run, accepted.minimal_run(&capsule, recordings)?.as_ref(), None)
    } else {
        None
    };

    let mut subject = Subject::of_capsule(capsule.clone(), context.replay_of(path), false);
    subject.scenario.expect = Expect::Pass;
    let play = prepare(&subject, recordings, args, output)?;
    let is_drawn = replayed.answer == Answer::Reproduced && args.format == Format::Text;
    let needs_run = is_drawn || args.trace.is_some() || args.strace.is_some() || args.html.is_some();
    let played = if needs_run { Some(play.play(context, output)?) } else { None };

    let next = match exit {
        // `regress` refuses stored files.
        _ if args.node.use_files.is_some() => None,
        // That shrinks the run that still fails.
        Exit::Violation if search.is_some() => Some("regress"),
        Exit::Violation => None,
        _ if search.is_some() || replayed.answer == Answer::Reproduced => None,
        // The program may have been edited.
        _ => abilities(&capsule.scenario).is_sensitive_to_edits.then_some("regress"),
    };
    let next = next.map(|command| subject.replay.command(command, None));

    if args.format == Format::Json {
        let mut document = json!({
            "schema_version": 1,
            "capsule": capsules::about(Some(path), &capsule),
            "answer": capsules::word(&replayed.answer, standing),
            "verdict": standing.verdict().word(),
            "told": what,
            "entry": entry,
            "violations": replayed.outcome.violations,
        });
        capsules::add_search(&mut document, &capsule, &replayed.outcome, search.as_ref(), &subject.replay);
        report::add_warnings(&mut document, None, &replayed.outcome);
        context.print_json(document, output)?;
    } else if is_drawn && let Some(played) = played {
        play.print(&played, &[what], None, context, output)?;
        capsules::print_entry(entry, capsule.lacks_verdict(), &accepted, output)?;
        next.map_or(Ok(()), |command| output.next(&command))?;
    } else {
        let violation = &capsule.violation;
        let title = escaped(&report::on_node(violation.label(), capsule.scenario.implementation.as_deref()));
        let seed = match *capsule.scenario.origin {
            // Only its capsule replays such a run.
            Origin::Shrunk | Origin::Derived { .. } => String::new(),
            _ => format!("  seed {}", full_seed_of(&capsule.scenario, capsule.seed.0)),
        };
        output.line(&format!("recorded: {title}{seed}  at {}", time(violation.at.nanos())))?;
        output.line(&report::finding(violation).join("\n"))?;

        let mut notes = Vec::from_iter(capsule.version_note().map(|note| escaped(&note)));
        if capsule.binary_note(&replayed.outcome).is_some() && !capsule.has_run(&replayed.outcome) {
            notes.push("this is not the recorded run; -v lists all files that differ".to_string());
            notes.extend(subject::changed_files(&capsule, &replayed.outcome, output));
        }
        notes.extend(stored_files_advice(path, &subject.replay.node));
        notes.extend(context.loss_warning());
        if matches!(exit, Exit::Clean | Exit::Undecided) {
            let warnings = replayed.outcome.warning_lines(None);
            notes.extend(warnings.iter().map(|line| report::clipped(&line.to_string())));
        }
        let word = standing.verdict().word();
        let text = notes.iter().fold(format!("{word} {what}"), |text, note| format!("{text}\n  {note}"));
        print_result(&text, exit != Exit::Clean, output)?;
        capsules::print_others(search.as_ref(), &subject.replay, output)?;

        let folder = NearbyOptions::default().capsules;
        let offers =
            nearby::inspection_lines(&capsule, &replayed, search.as_ref(), &subject.replay, &folder, output);
        output.offer(&offers.unwrap_or_else(nearby::without_lines))?;
        if let Some(command) = &next {
            output.next(command)?;
        }
    }
    Ok(exit)
}
