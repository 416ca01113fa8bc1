//! `seaworthy explain`: one failing run in words, with the finding last.

use crate::args::{Explain, Format};
use crate::context::Context;
use crate::failures::impact;
use crate::failures::shrinking::shrink_with_spinner;
use crate::input::files;
use crate::input::subject::{compare_with_capsule, no_violation, seed_in};
use crate::reports::impact::broken_rule;
use crate::reports::play::announce_failure;
use crate::terminal::output::{Output, print_result};
use crate::{Exit, Failure};
use seaworthy_failure::capsule::{Capsule, MinimalReproduction};
use seaworthy_failure::determinism::needs_replay;
use seaworthy_failure::point_of_no_return::{
    PointOfNoReturn, is_by_hand, point_of_no_return, point_of_no_return_by_hand, quick_point_of_no_return,
};
use seaworthy_failure::recordings::Recordings;
use seaworthy_failure::replay::Subject;
use seaworthy_failure::report::page;
use seaworthy_failure::report::{self, Conditions, Replay, title};
use seaworthy_failure::shrink::DiskTrial;
use seaworthy_failure::words::{counted, full_seed_of, shown};
use seaworthy_outcome::{Outcome, Verdict, some_names};
use seaworthy_record::text::escaped;
use seaworthy_record::text::json::value_of;
use seaworthy_record::violation::Violation;
use seaworthy_runner::Unavailable;
use seaworthy_scenario::{Scenario, Seed};
use seaworthy_view::{ExplainOptions, ExplainedEvent, Explanation};
use serde_json::{Value, json};
use sim_core::order::sort;
use std::path::{Path, PathBuf};

pub(crate) fn explain(args: &Explain, context: &Context, output: &mut Output) -> Result<Exit, Failure> {
    let is_folder = args.file.is_dir() || args.file == Path::new(Explain::FOLDER);
    let path = &if is_folder { newest(&args.file)? } else { args.file.clone() };
    let unknown = |error: Unavailable| Failure::file(path, error);
    let subject = args.run.open(path, context, output)?;
    if let Some(capsule) = &subject.capsule {
        files::check_unedited(path, capsule)?;
    }

    let recordings = &Recordings::default();
    let shrunk = if seed_in(path).is_some() && !args.run.whole {
        shrunk(&subject, recordings, output).map_err(unknown)?
    } else {
        None
    };
    let stored = subject.capsule.as_ref().and_then(|capsule| capsule.reproduction.as_ref());
    let has_reproduction = stored.is_some();
    let minimal = if args.run.whole { None } else { shrunk.as_ref().or(stored) };
    let is_minimal = minimal.is_some();
    let milder_disk = minimal.and_then(|minimal| minimal.milder_disk);
    let whole = || Scenario { seed: Seed(subject.seed), ..subject.scenario.clone() };
    let scenario = shrunk.map_or_else(whole, |shrunk| shrunk.scenario);

    let (mut outcome, kept) =
        page::read(&scenario, scenario.seed.0, subject.limits, recordings).map_err(unknown)?;
    // What there is to explain may be that the run does not repeat.
    let is_unconfirmed = |capsule: &Capsule| capsule.lacks_verdict() || !capsule.has_run(&outcome);
    if subject.capsule.as_ref().map_or(!is_minimal, is_unconfirmed) {
        recordings.confirm_verdict(&scenario, subject.limits, &mut outcome).map_err(unknown)?;
    }

    compare_with_capsule(&subject, &outcome, output)?;
    let violation = match (outcome.violation(), &subject.capsule) {
        (found, Some(capsule)) if found.is_none_or(|found| !capsule.is_same_failure(found)) => {
            return Err(other_failure(path, capsule, &subject));
        }
        (None, _) if outcome.verdict == Verdict::Undecided => {
            let why =
                format!("nothing to explain: {}", report::verdict_lines(&scenario, &outcome).join("\n"));
            return Err(Failure { exit: Exit::Undecided, ..Failure::file(path, why) });
        }
        (None, _) if !outcome.tolerated().is_empty() => {
            let strict = Replay { check_anyway: true, ..subject.replay.clone() }
                .command("explain", Some(subject.seed));
            let broken = some_names(outcome.tolerated().iter().map(|found| found.property));
            return Err(Failure::file(
                path,
                format!("the run passes, and breaks only what is waived: {broken}\ntry: {strict}"),
            ));
        }
        (None, _) => {
            let mut lines = vec![format!("nothing to explain: {}", no_violation(path, subject.seed))];
            let warnings = outcome.warning_lines(Some(&scenario));
            lines.extend(warnings.iter().map(|line| report::clipped(&line.to_string())));
            return Err(Failure::file(path, lines.join("\n")));
        }
        (Some(violation), _) => violation,
    };

    let point = if args.quick || outcome.lacks_verdict() {
        None
    } else {
        point(&scenario, &outcome, &subject, output).map_err(unknown)?
    };
    let options = ExplainOptions { is_minimal, is_verbose: output.verbose, point: point.as_ref() };
    let explanation = kept.records().explanation(Some(violation), options);

    let conditions = Conditions::of(&scenario, &outcome);
    let remarks = report::remarks(&scenario, &outcome, violation).into_iter();
    let remarks = remarks.chain(broken_rule(&scenario, &outcome));
    let remarks = remarks.chain(subject.capsule.as_ref().and_then(|capsule| impact::saved(path, capsule)));

    let is_own_seed = subject.replay.scenario.is_some() && subject.seed == subject.scenario.seed.0;
    let command = |verb| subject.replay.command(verb, (!is_own_seed).then_some(subject.seed));
    // The debugger must show the run that was explained, and the reproduction of a seed has no file yet.
    let next = match &subject.capsule {
        _ if outcome.lacks_verdict() => command("show") + " --view full",
        None if is_minimal => command("shrink") + " --output reproduction.json",
        Some(_) if !has_reproduction => command("shrink"),
        Some(_) if args.run.whole => command("debug") + " --whole",
        _ => command("debug"),
    };

    let can_export = conditions.is_some() && (has_reproduction || !is_minimal);
    let which = if has_reproduction && args.run.whole { " --whole" } else { "" };
    let export = can_export.then(|| {
        [
            "For a report to send, the whole logs, the files and the traffic:".to_string(),
            format!("  try: {}{which} --export exported", command("show")),
        ]
    });

    let capsule = subject.capsule.is_some().then_some(path.as_path());
    let remarks = remarks.chain(export.into_iter().flatten()).collect();
    let explained = Explained {
        capsule,
        scenario: &scenario,
        is_minimal,
        conditions,
        milder_disk,
        violation,
        explanation,
        remarks,
        next,
    };
    match args.format {
        Format::Json => context.print_json(explained.json(), output)?,
        Format::Text => explained.print(is_folder, output)?,
    }
    Ok(Exit::Clean)
}

/// All that the command says about a failure.
struct Explained<'a> {
    capsule: Option<&'a Path>,
    scenario: &'a Scenario,
    is_minimal: bool,
    /// For a server: its version, settings and disk.
    conditions: Option<Conditions<'a>>,
    milder_disk: Option<DiskTrial>,
    violation: &'a Violation,
    explanation: Explanation,
    /// The lines after the finding.
    remarks: Vec<String>,
    next: String,
}

impl Explained<'_> {
    fn print(&self, is_newest: bool, output: &mut Output) -> std::io::Result<()> {
        if is_newest && let Some(path) = self.capsule {
            output.line(&format!("capsule: {} (the newest)", shown(path)))?;
        }

        let scenario = self.scenario;
        let nodes = counted(scenario.nodes, "node");
        output.line(&if self.is_minimal {
            let node = scenario.implementation.as_ref().map(|node| format!(" of {}", escaped(node)));
            let node = node.unwrap_or_default();
            format!("The minimal reproduction, on {nodes}{node} (--whole shows the original run):")
        } else {
            format!(
                "The run of {} with seed {}, on {nodes}:",
                escaped(&title(scenario)),
                full_seed_of(scenario, scenario.seed.0)
            )
        })?;
        output.line(&self.explanation.events)?;
        print_result(&self.explanation.finding, true, output)?;

        let conditions = self.conditions.iter().flat_map(Conditions::lines_without_steps);
        for line in conditions.chain(self.milder_disk.map(report::milder_disk)) {
            output.line(&format!("  {line}"))?;
        }
        for line in &self.remarks {
            output.line(line)?;
        }
        output.next(&self.next)
    }

    fn json(&self) -> Value {
        let event = |event: &ExplainedEvent| {
            json!({
                "number": event.number,
                "record": event.record,
                "at_ns": event.at,
                "text": event.text,
                "messages": event.messages,
                "is_decisive": event.is_decisive,
            })
        };
        let mut document = json!({
            "schema_version": report::SCHEMA_VERSION,
            "capsule": self.capsule.map(Path::to_string_lossy),
            "is_minimal": self.is_minimal,
            "scenario": value_of(self.scenario),
            "violation": self.violation,
            "events": self.explanation.listed.iter().map(event).collect::<Vec<_>>(),
            "details": self.explanation.details,
            "finding": self.explanation.finding.lines().collect::<Vec<_>>(),
            "remarks": self.remarks,
            "next": self.next,
        });

        if let Some(conditions) = &self.conditions {
            document["server"] = conditions.json();
            document["milder_disk"] = json!(self.milder_disk);
        }
        document
    }
}

/// Returns the capsule of a folder that was written last.
fn newest(folder: &Path) -> Result<PathBuf, Failure> {
    let entries = match std::fs::read_dir(folder) {
        Ok(entries) => entries.flatten().map(|entry| entry.path()).collect(),
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => Vec::new(),
        Err(error) => return Err(Failure::file(folder, error)),
    };

    let dated = |path: PathBuf| {
        let file = path
            .metadata()
            .ok()
            .filter(|file| file.is_file() && path.extension().is_some_and(|it| it == "json"))?;
        Some((file.modified().ok()?, path))
    };
    let mut files: Vec<_> = entries.into_iter().filter_map(dated).collect();
    sort(&mut files);

    let is_capsule = |path: &PathBuf| files::read_text(path).is_ok_and(|text| Capsule::is_meant_by(&text));
    let none = "there is no capsule in this folder\n`fuzz` writes capsules; `explain` also takes a scenario \
                or a seed";
    files.into_iter().rev().map(|(_, path)| path).find(is_capsule).ok_or_else(|| Failure::file(folder, none))
}

/// Returns the minimal reproduction of a run, if it fails and can be shrunk.
fn shrunk(
    subject: &Subject,
    recordings: &Recordings,
    output: &mut Output,
) -> Result<Option<MinimalReproduction>, Unavailable> {
    let Subject { scenario, seed, limits, .. } = subject;
    let outcome = recordings.outcome(scenario, *seed, *limits)?;
    let Some(mut capsule) = Capsule::of_recorded(scenario, &outcome, *limits, recordings)? else {
        return Ok(None);
    };
    if outcome.verdict.is_failure() && !needs_replay(scenario, &outcome) {
        announce_failure(subject, &outcome, output);
    }
    if capsule.shrinking_runs_max().is_some() && !capsule.lacks_verdict() {
        output.info("--whole explains the run at once, without shrinking it");
    }
    shrink_with_spinner(&mut capsule, recordings, output)?;
    Ok(capsule.reproduction)
}

fn other_failure(path: &Path, capsule: &Capsule, subject: &Subject) -> Failure {
    let why = capsule.version_note().map(|note| format!(": {note}")).unwrap_or_default();
    let is_sensitive_to_edits = seaworthy_runner::build::abilities(&capsule.scenario).is_sensitive_to_edits;
    let why = match why.as_str() {
        "" if !capsule.files.is_empty() => ": the server, its client or the host's libraries have changed",
        "" if is_sensitive_to_edits => ": the code has changed",
        why => why,
    };
    let replay = subject.replay.command(if is_sensitive_to_edits { "regress" } else { "replay" }, None);
    let message = format!("this is no longer the failure of the capsule{why}\n  try: {replay}");
    Failure { exit: Exit::NotReproduced, ..Failure::file(path, message) }
}

/// Finds the point of no return of the run that is explained. Only `--verbose` waits for a long search.
fn point(
    scenario: &Scenario,
    outcome: &Outcome,
    Subject { limits, .. }: &Subject,
    output: &mut Output,
) -> Result<Option<PointOfNoReturn>, Unavailable> {
    if let Some(found) = point_of_no_return_by_hand(scenario, *limits)? {
        return Ok(Some(found));
    }

    if !output.verbose {
        // For a cluster that is stuck, the obstacles say more.
        let is_stuck = outcome.violation().is_some_and(|violation| violation.property.needs_live_end());
        return if is_stuck || is_by_hand(scenario) {
            Ok(None)
        } else {
            quick_point_of_no_return(scenario, outcome, *limits)
        };
    }

    output.info("searching for the point of no return; this may take some seconds");
    let found = point_of_no_return(scenario, scenario.seed.0, *limits)?;
    if found.is_none() {
        output.info("no point of no return: the run is too long to search");
    }
    Ok(found)
}
