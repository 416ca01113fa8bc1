//! `seaworthy run`: draws the run of one scenario, or prints a line for each of many.

mod sweep;

use crate::args::{Format, Run, View};
use crate::context::Context;
use crate::input::file_kind::FileKind;
use crate::input::files;
use crate::input::subject::{self, seed_in};
use crate::nodes::Nodes;
use crate::reports::junit::{self, Package, Properties};
use crate::reports::overview::WarningOverview;
use crate::reports::play::{Play, announce, next_command, verdict_with_tools};
use crate::reports::seeds;
use crate::terminal::output::{Output, print_result};
use crate::{Exit, Failure};
use core::time::Duration;
use seaworthy_checker::record::Recognition;
use seaworthy_failure::campaign_results::FailedRun;
use seaworthy_failure::recordings::Recordings;
use seaworthy_failure::replay::Subject;
use seaworthy_failure::report;
use seaworthy_failure::search::{Accepted, AcceptedRuns, SHOWN_MAX, Sweep, Watch};
use seaworthy_failure::words::counted;
use seaworthy_runner::{CaveatKind, Outcome};
use seaworthy_scenario::Expect;
use seaworthy_text::escaped;
use serde_json::{Value, json};
use std::path::Path;

pub(crate) fn run(args: &Run, context: &Context, output: &mut Output) -> Result<Exit, Failure> {
    junit::reporting(args.junit.as_deref(), Package::Run, context, output, |junit, output| {
        run_files(args, junit, context, output)
    })
}

/// The results of all scenarios so far.
#[derive(Default)]
struct Totals {
    ran: usize,
    /// The result of each scenario that has run.
    exits: Vec<Exit>,
    /// The scenarios that passed with the violation that they demand.
    demanding: usize,
    with_warning: usize,
    with_idle_step: usize,
    caveats: WarningOverview,
    /// The scenarios that have accepted failures, and no others.
    known: usize,
    /// What the project file accepts for the scenarios, as JSON.
    accepted: Vec<Value>,
    /// A line for each accepted failure that did not occur.
    not_occurred: Vec<String>,
    /// The warnings about entries of the project file.
    entry_warnings: indexmap::IndexSet<String>,
    /// Whether a scenario ran on another node than the built-in one. Its row names that node.
    has_other_node: bool,
    skipped: Vec<Value>,
    /// What was recognised in the nodes, if they are programs.
    recognition: Option<Recognition>,
    documents: Vec<Value>,
    /// The verdicts of the first failed runs. They come after the list of scenarios.
    verdicts: Vec<String>,
    /// The same for each kind of run without a verdict.
    no_verdict: Vec<NoVerdictReport>,
    next: Option<String>,
}

/// What is printed about the first run of a kind that has no verdict.
struct NoVerdictReport {
    text: String,
    finding: FailedRun,
    /// The entries for its scenario.
    accepted: Accepted,
}

fn run_files(
    args: &Run,
    junit: &mut junit::Report,
    context: &Context,
    output: &mut Output,
) -> Result<Exit, Failure> {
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
    for (subject, reason) in &subjects {
        let scenario = &subject.scenario;
        let file = subject.replay.scenario.as_deref();
        let watch = Watch::start();
        // A capsule or a seed is there to show its failure.
        let accepted = if args.no_accept || file.is_none() {
            Accepted::default()
        } else {
            nodes.accepted(
                scenario.implementation.as_deref(),
                Some(&scenario.name),
                args.overrides.mutation.is_some(),
            )
        };

        if let Some(reason) = reason {
            totals.add_known(&AcceptedRuns::new(&accepted), 0);
            junit.add(&scenario.name, file, Properties::all_skipped(reason), Duration::ZERO);
            if args.format == Format::Text && !output.quiet {
                output.line(&format!("SKIP {}  {reason}", escaped(&scenario.name)))?;
            }
            totals.skipped.push(json!({ "name": scenario.name, "reason": reason }));
            continue;
        }

        let mut sweep = Sweep::new(subject, &accepted);
        let mut properties = args.junit.is_some().then(|| Properties::new(Some(scenario)));
        let observe = |outcome: &Outcome| {
            if let Some(properties) = &mut properties {
                properties.add_run(outcome, &subject.replay);
            }
        };
        run_one(args, is_list, &mut sweep, observe, &mut totals, context, output)?;

        totals.ran += 1;
        totals.has_other_node |= scenario.implementation.is_some();
        totals.exits.push(Exit::of(sweep.verdict()));
        totals.known += usize::from(sweep.has_passed() && sweep.known.runs > 0);
        totals.demanding +=
            usize::from(sweep.has_passed() && sweep.known.runs == 0 && scenario.expect != Expect::Pass);
        totals.with_warning += usize::from(sweep.caveats.brief().is_some());
        totals.with_idle_step += usize::from(sweep.caveats.runs(CaveatKind::IdleStep) > 0);
        totals.caveats.add(&scenario.name, &sweep.caveats);
        if let Some((all, one)) = totals.recognition.as_mut().zip(sweep.recognition.as_ref()) {
            // Scenarios can choose different parts.
            all.recognised.retain(|what| one.recognised.contains(what));
        }
        totals.recognition = totals.recognition.or_else(|| sweep.recognition.take());

        let runs = sweep.runs();
        totals.add_known(&sweep.known, runs);
        if let Some(mut properties) = properties {
            properties.add_known(&sweep.known, runs);
            // The name of a drawn scenario depends on its seed.
            let name = if file.is_none() && subject.capsule.is_none() { "seed" } else { &scenario.name };
            let suite = junit.add_properties(name, file, properties, watch.elapsed());
            suite.add_property(("implementation", junit::plain(report::node(scenario)).as_str()));
        }
    }

    if args.format == Format::Json {
        let extra = json!({ "skipped": totals.skipped, "accepted": totals.accepted });
        let extra = report::with_recognition(extra, totals.recognition.as_ref());
        context.print_json(report::document(core::mem::take(&mut totals.documents), extra), output)?;
    } else if is_list && totals.ran > 0 {
        totals.print(context, output)?;
    } else {
        for line in &totals.entry_warnings {
            output.line(line)?;
        }
        for line in &totals.not_occurred {
            output.info(line);
        }
    }

    if totals.ran == 0 {
        // Without --quiet, each scenario has its line.
        let first =
            subjects.iter().find_map(|(subject, reason)| Some((&subject.scenario.name, reason.as_ref()?)));
        let mut message = "nothing was run: every scenario was skipped".to_string();
        if output.quiet
            && let Some((name, reason)) = first
        {
            message += &format!("\n{}: {reason}", escaped(name));
        }
        return Err(Failure::new(Exit::NothingSelected, message));
    }
    Ok(Exit::worst(&totals.exits))
}

/// Runs a scenario with its seeds, and prints the result: in one line if it is one of a list.
fn run_one(
    args: &Run,
    is_list: bool,
    sweep: &mut Sweep<'_>,
    observe: impl FnMut(&Outcome),
    totals: &mut Totals,
    context: &Context,
    output: &mut Output,
) -> Result<(), Failure> {
    let subject = sweep.subject;
    let view = args.view.unwrap_or(if is_list { View::None } else { View::Auto });
    let is_brief = is_list && view == View::None && !output.verbose;

    if let Some(seeds) = &args.seeds {
        announce(&subject.scenario, &format!("seeds {}..{}", seeds.0.start, seeds.0.end), output);
        seeds::run(sweep, seeds.0.clone(), args.jobs.count(), observe, output)?;
        totals.documents.extend(sweep::json(sweep, &seeds.0));
        if args.format == Format::Text && !is_brief {
            sweep::print(sweep, !is_list, context, output)?;
        }
    } else {
        let trace = args.trace.as_deref();
        let html = args.html.as_deref();
        let recordings = &Recordings::default();
        let play = Play {
            subject,
            recordings,
            trace,
            strace: args.strace.as_deref(),
            html,
            view,
            format: args.format,
            around: None,
            expected: None,
        };
        let mut played = play.play(context, output)?;
        sweep.add(played.outcome.clone(), recordings, observe)?;
        // The replay for the evidence of a failure may have differed.
        if let Some(kind) = sweep.withheld.first() {
            played.outcome.clone_from(&kind.first);
        }

        let is_known = sweep.known.runs > 0;
        if !(is_brief || (is_known && output.quiet)) {
            let next = if is_list || is_known { None } else { next_command(subject, &played.outcome) };
            let is_wanted = !is_list && !output.quiet && args.format == Format::Text;
            let mut notes =
                if is_wanted { report::recognition(sweep.recognition.as_ref()) } else { Vec::new() };
            if played.outcome.violation().is_some() {
                // A failure is the last thing on the screen.
                for line in notes.drain(..) {
                    output.line(&line)?;
                }
            }
            play.print(&played, &notes, next, context, output)?;
            if args.format == Format::Text
                && let Some(kind) = sweep.withheld.first()
            {
                sweep::propose_entry(sweep.known.accepted, &kind.finding, output)?;
            }
            if is_known && args.format == Format::Text {
                output.line(&sweep::row(sweep))?;
            }
        }

        if args.format == Format::Json {
            let mut run =
                report::run_json(&subject.scenario, &played.outcome, &subject.replay_line(&played.outcome));
            run["accepted"] = json!(is_known);
            totals.documents.push(run);
        }
    }

    if args.format == Format::Text && is_brief {
        if !output.quiet || sweep.needs_attention() {
            print_result(&sweep::row(sweep), !sweep.has_passed(), output)?;
            for line in sweep.caveat_lines().iter().filter(|line| line.kind == CaveatKind::IdleStep) {
                output.line(&format!("  {}", report::clipped(&line.to_string())))?;
            }
        }
        totals.keep_examples(sweep, output);
    }

    if totals.next.is_none() {
        totals.next = sweep.examples().next().and_then(|outcome| next_command(subject, outcome));
    }
    Ok(())
}

impl Totals {
    fn add_known(&mut self, known: &AcceptedRuns<'_>, runs: u64) {
        self.accepted.extend(known.json());
        self.not_occurred.extend(known.not_occurred(runs));
        self.entry_warnings.extend(known.warnings());
    }

    /// Keeps the runs of a scenario that are shown in full after the list.
    fn keep_examples(&mut self, sweep: &Sweep<'_>, output: &Output) {
        let text = |outcome| verdict_with_tools(sweep.subject, outcome, &[], output);
        if self.verdicts.len() < SHOWN_MAX {
            self.verdicts.extend(sweep.failures.first().or(sweep.first_undecided.as_ref()).map(text));
        }

        for kind in &sweep.withheld {
            if self.no_verdict.iter().all(|other| other.finding.signature != kind.finding.signature) {
                let finding = kind.finding.clone();
                let accepted = sweep.known.accepted.clone();
                self.no_verdict.push(NoVerdictReport { text: text(&kind.first), finding, accepted });
            }
        }
    }

    fn count(&self, exit: Exit) -> usize {
        self.exits.iter().filter(|other| **other == exit).count()
    }

    /// Prints the first failures of a list of scenarios, and its summary.
    fn print(&self, context: &Context, output: &mut Output) -> std::io::Result<()> {
        for NoVerdictReport { text, finding, accepted } in &self.no_verdict {
            output.line("")?;
            print_result(text, true, output)?;
            sweep::propose_entry(accepted, finding, output)?;
        }
        for verdict in &self.verdicts {
            output.line("")?;
            print_result(verdict, true, output)?;
        }

        let all = counted(self.ran, "scenario");
        let lost = context.loss_warning();
        let failed = self.count(Exit::Violation);
        let has_passed = Exit::worst(&self.exits) == Exit::Clean;
        let caveats = self.caveats.lines("scenario", output.quiet);
        if output.quiet
            && has_passed
            && caveats.is_empty()
            && lost.is_none()
            && self.entry_warnings.is_empty()
        {
            return Ok(());
        }

        let verdict = if failed == 0 {
            format!("{} passed", counted(self.count(Exit::Clean) - self.known, "scenario"))
        } else {
            format!("{failed} of {all} failed")
        };
        let verdict = report::on_node(&verdict, (!self.has_other_node).then_some(seaworthy_node::BUILTIN));
        let notes = [
            (self.count(Exit::BadInput), "without a verdict"),
            (self.count(Exit::Undecided), "undecided"),
            (self.demanding, "with the violation that they demand"),
            (self.with_warning, "with a waiver or a warning"),
            (self.with_idle_step, "with a step that did nothing"),
            (self.known, "failed in an accepted way"),
            (self.skipped.len(), "skipped"),
        ];
        let notes =
            notes.iter().filter(|(count, _)| *count > 0).map(|(count, what)| format!("{count} {what}"));

        output.line("")?;
        print_result(
            &[verdict].into_iter().chain(notes).collect::<Vec<_>>().join("; "),
            !has_passed,
            output,
        )?;

        let recognition =
            if output.quiet { Vec::new() } else { report::recognition(self.recognition.as_ref()) };
        let notes = self.not_occurred.iter().chain(&self.entry_warnings).chain(&lost);
        for note in notes.chain(&caveats).chain(&recognition) {
            output.line(&format!("  {note}"))?;
        }
        if let Some(command) = &self.next {
            output.next(command)?;
        }
        Ok(())
    }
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
