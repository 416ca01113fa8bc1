//! `seaworthy run`: runs scenario files with one seed or many.

use crate::cli::args::{Format, Run, View};
use crate::cli::file_kind::FileKind;
use crate::cli::junit::{self, Package, Properties};
use crate::cli::nodes::Nodes;
use crate::cli::output::{Output, counted};
use crate::cli::play::{Play, print_result};
use crate::cli::progress::Watch;
use crate::cli::subject::{Subject, seed_in};
use crate::cli::{Exit, Failure, capsules, files};
use crate::execute::{self, Outcome, Verdict, resolved};
use crate::fingerprint::Fingerprint;
use crate::parallel::{Flow, in_order};
use crate::report::{self, Replay};
use crate::scenario::{Expect, Scenario, Seed};
use crate::text::escaped;
use core::ops::Range;
use core::time::Duration;
use indexmap::IndexMap;
use serde_json::{Value, json};
use sim_core::Digest;
use std::path::Path;

/// Returns the name of this program for a replay line.
pub(crate) fn program() -> String {
    std::env::args().next().filter(|name| !name.is_empty()).unwrap_or_else(|| "seaworthy".to_string())
}

pub(crate) fn run(args: &Run, output: &mut Output) -> Result<Exit, Failure> {
    junit::reporting(args.junit.as_deref(), Package::Run, output, |junit, output| {
        run_files(args, junit, output)
    })
}

/// Collects the runs of one scenario for the reports.
struct Results<'a> {
    documents: &'a mut Vec<Value>,
    /// None without `--junit`.
    properties: Option<Properties<'a>>,
}

impl Results<'_> {
    fn count(&mut self, outcome: &Outcome, replay: &Replay) {
        if let Some(properties) = &mut self.properties {
            properties.add_run(outcome, replay);
        }
    }
}

fn run_files(args: &Run, junit: &mut junit::Report, output: &mut Output) -> Result<Exit, Failure> {
    let paths = files::find(&args.files)?;
    let several = paths.len() > 1 || args.seeds.is_some();
    if several && (args.trace.is_some() || args.html.is_some()) {
        return Err(Failure::new(Exit::Usage, "--trace and --html need a single scenario and a single seed"));
    }
    if args.seeds.is_some() && args.view.is_some_and(|view| view != View::None) {
        return Err(Failure::new(
            Exit::Usage,
            "--view needs a single seed; use `replay` to look at one of a range",
        ));
    }
    let nodes = Nodes::new(&args.node, output)?;
    // Read all files first, so that an error in the last one is reported at once.
    let mut scenarios = Vec::new();
    for path in paths {
        scenarios.push(open(&path, args, &nodes, output)?);
    }
    let mut documents = Vec::new();
    let (mut failed, mut skipped) = (0, Vec::new());
    let count = scenarios.len();
    for (subject, reason) in &scenarios {
        let Subject { scenario, replay, .. } = subject;
        let (file, watch) = (replay.scenario.clone(), Watch::start());
        if let Some(reason) = reason {
            junit.add(&scenario.name, file.as_deref(), Properties::all_skipped(reason), Duration::ZERO);
            if args.format == Format::Text && !output.quiet {
                output.line(&format!("SKIP {}  {reason}", escaped(&scenario.name)))?;
            }
            skipped.push(json!({ "name": scenario.name, "reason": reason }));
            continue;
        }
        let properties = args.junit.is_some().then(|| Properties::new(Some(scenario)));
        let mut results = Results { documents: &mut documents, properties };
        let as_expected = match &args.seeds {
            Some(seeds) => sweep(args, scenario, replay, seeds.0.clone(), output, &mut results)?,
            None => {
                let view = args.view.unwrap_or(if several { View::None } else { View::Auto });
                single(args, subject, view, output, &mut results)?
            }
        };
        if let Some(properties) = results.properties {
            // The name of a drawn scenario depends on its seed.
            let name = if file.is_none() && subject.capsule.is_none() { "seed" } else { &scenario.name };
            junit.add(name, file.as_deref(), properties.tests(), watch.elapsed());
        }
        failed += usize::from(!as_expected);
    }
    if args.format == Format::Json {
        output.json(&report::document(documents, json!({ "skipped": skipped })))?;
    } else if count > 1 && skipped.len() < count {
        let result =
            if failed == 0 { "all as expected".to_string() } else { format!("{failed} not as expected") };
        let rest = if skipped.is_empty() { String::new() } else { format!("; {} skipped", skipped.len()) };
        output.info(&format!("{}, {result}{rest}", counted(count - skipped.len(), "scenario")));
    }
    if skipped.len() == count {
        return Err(Failure::new(Exit::NothingSelected, "nothing was run: every scenario was skipped"));
    }
    Ok(if failed == 0 { Exit::Clean } else { Exit::Violation })
}

/// Returns the run of a file, with the reason if it must be skipped. A single argument may also be a capsule or a seed.
fn open(
    path: &Path,
    args: &Run,
    nodes: &Nodes,
    output: &Output,
) -> Result<(Subject, Option<String>), Failure> {
    let (is_alone, mutation) = (args.files == [path], args.mutation.as_ref());
    let seed = seed_in(path).filter(|_| is_alone);
    let is_capsule = is_alone && FileKind::of(path) == Some(FileKind::Capsule);
    if (is_capsule || seed.is_some()) && (args.seed.is_some() || args.seeds.is_some()) {
        return Err(Failure::new(Exit::Usage, "--seed and --seeds need a scenario, not a capsule or a seed"));
    }
    if let Some(seed) = seed {
        return Ok((Subject::of_seed(seed, None, None, mutation, nodes, output)?, None));
    }
    if is_capsule && mutation.is_some() {
        return Err(Failure::new(
            Exit::Usage,
            "--mutation needs a scenario or a seed: a capsule has its own injected bug",
        ));
    }
    if is_capsule {
        return Ok((Subject::of_capsule(path, capsules::read(path, nodes)?, false).failing()?, None));
    }
    let mut scenario = files::read(path, output)?;
    let skipped = nodes.fit_or_skip(path, &mut scenario, mutation)?;
    Ok((Subject::of_scenario(Some(path), scenario, mutation, nodes), skipped))
}

/// Prints the seed and every option before the run, so that a crash of the program does not lose them.
pub(crate) fn announce(scenario: &Scenario, seeds: &str, output: &mut Output) {
    output.info(&format!("{}  seed {seeds}", escaped(&scenario.name)));
    for line in resolved(scenario).into_iter().filter(|_| output.verbose).collect::<Vec<_>>() {
        output.info(&format!("  {}", escaped(&line)));
    }
}

fn single(
    args: &Run,
    subject: &Subject,
    view: View,
    output: &mut Output,
    results: &mut Results<'_>,
) -> Result<bool, Failure> {
    let (scenario, seed) = (&subject.scenario, args.seed.map_or(subject.seed, |seed| seed.0));
    announce(scenario, &Seed(seed).to_string(), output);
    let play = Play {
        scenario,
        seed,
        limits: subject.limits,
        trace: args.trace.as_deref(),
        html: args.html.as_deref(),
        view,
        format: args.format,
        around: None,
        replay: subject.replay.clone(),
    };
    let outcome = play.play(output)?;
    play.print_verdict(&outcome, output)?;
    results.count(&outcome, &play.replay);
    let line = play.line(&outcome);
    results.documents.push(report::run_json(scenario, &outcome, &line));
    Ok(outcome.verdict.as_expected())
}

/// Returns the result of several runs that all were as expected.
pub(crate) fn all_as(expect: Expect) -> String {
    match expect {
        Expect::Pass => "no violation".to_string(),
        Expect::Violation(property) => format!("{property} violated in every run, as expected"),
    }
}

/// What a failed run without a violation violated, in JSON.
const NOTHING: &str = "nothing";

/// At most this many failing seeds of a scenario are reported in full.
const SHOWN_MAX: u64 = 5;

fn sweep(
    args: &Run,
    scenario: &Scenario,
    replay: &Replay,
    seeds: Range<u64>,
    output: &mut Output,
    results: &mut Results<'_>,
) -> Result<bool, Failure> {
    announce(scenario, &format!("{}..{}", seeds.start, seeds.end), output);
    let count = seeds.end - seeds.start;
    let work = |index: u64| {
        let seed = seeds.start + index;
        Some(execute::Run::new(scenario).seed(seed).run())
    };
    let (mut failed, mut digest, mut problem) = (0u64, Digest::new(), None);
    // Violations by property, in order of appearance.
    let mut broken: IndexMap<&str, u64> = IndexMap::new();
    // What the passes do not show, with the number of runs.
    let mut caveats: IndexMap<String, u64> = IndexMap::new();
    in_order(count, args.jobs.count(), work, |_, result: Result<Outcome, _>| {
        let printed = match result {
            Ok(outcome) => {
                digest.word(outcome.digest);
                results.count(&outcome, replay);
                if outcome.verdict == Verdict::Passed {
                    outcome
                        .caveats(scenario)
                        .into_iter()
                        .for_each(|one| *caveats.entry(one).or_default() += 1);
                }
                if outcome.verdict.as_expected() {
                    return Flow::Continue;
                }
                failed += 1;
                let property = outcome.violation().map_or(NOTHING, |violation| violation.property.name());
                *broken.entry(property).or_default() += 1;
                if failed > SHOWN_MAX {
                    return Flow::Continue;
                }
                let line = replay.line(outcome.seed, &Fingerprint::of(&outcome));
                if args.format == Format::Json {
                    results.documents.push(report::run_json(scenario, &outcome, &line));
                    Ok(())
                } else {
                    print_result(&report::text(scenario, &outcome, &line), true, output)
                        .map_err(Failure::from)
                }
            }
            Err(unknown) => Err(unknown.into()),
        };
        match printed {
            Ok(()) => Flow::Continue,
            Err(failure) => {
                problem = Some(failure);
                Flow::Stop
            }
        }
    });
    if let Some(failure) = problem {
        return Err(failure);
    }
    let (name, digest) = (&scenario.name, digest.value());
    if args.format == Format::Json {
        results.documents.push(json!({
            "name": name,
            "implementation": scenario.implementation,
            "seeds": [Seed(seeds.start).to_string(), Seed(seeds.end).to_string()],
            "as_expected": count - failed,
            "failed": failed,
            "broken": broken,
            "caveats": caveats,
            "digest": format!("{digest:016x}"),
        }));
    } else if failed > 0 || !output.quiet {
        let (word, result) = if failed == 0 {
            ("PASS", all_as(scenario.expect))
        } else {
            let count = |(property, count): (&&str, &u64)| match *property {
                NOTHING => format!("{count} without the expected violation"),
                property => format!("{count} {property}"),
            };
            ("FAIL", format!("{failed} failed: {}", broken.iter().map(count).collect::<Vec<_>>().join(", ")))
        };
        let seeds = counted(count, "seed");
        let name = escaped(&report::title(scenario));
        output.line(&format!("{word} {name}  {seeds}, {result}  digest {digest:016x}"))?;
        for (caveat, runs) in &caveats {
            output.line(&format!("  {caveat} ({runs} of {count} runs)"))?;
        }
    }
    Ok(failed == 0)
}
