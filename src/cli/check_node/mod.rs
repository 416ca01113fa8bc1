//! `seaworthy check-node`: takes a node through small steps, stops at the first mistake in its adapter, and says what to change.

mod advice;
mod declared;
mod determinism;
mod diagnosis;
mod evidence;
mod inspections;
mod remedy;
mod steps;
#[cfg(test)]
mod tests;

use crate::cli::args::Format;
use crate::cli::nodes::{self, NodeArgs, Nodes};
use crate::cli::output::{Output, counted};
use crate::cli::play::print_result;
use crate::cli::run::program;
use crate::cli::{Exit, Failure};
use crate::execute::build::named_implementation;
use crate::execute::skip_reason;
use crate::node::{BUILTIN, Implementation};
use crate::report::{self, Replay};
use crate::text::diagnostics::did_you_mean;
use crate::text::escaped;
use crate::violation::{RuleId, Violation};
use advice::{Interface, Mistake};
use clap::Args;
use evidence::{Evidence, Finding};
use remedy::Remedy;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use steps::{DETERMINISM, Step};

#[derive(Args, Debug)]
pub(crate) struct CheckNode {
    /// Leave out these steps, such as one that a known bug of your Raft fails
    #[arg(long, value_name = "STEP", value_delimiter = ',', value_parser = step_name)]
    skip: Vec<String>,
    /// Output format
    #[arg(long, value_enum, default_value_t = Format::Text, env = "SEAWORTHY_FORMAT", hide_env = true)]
    format: Format,
    #[command(flatten)]
    node: NodeArgs,
}

fn step_name(name: &str) -> Result<String, String> {
    let names = || steps::all().map(|step| step.name);
    let known = names().find(|known| *known == name).map(String::from);
    known.ok_or_else(|| format!("there is no such step{}", did_you_mean(name, names())))
}

/// The group of examples that holds the scenarios of the steps. `example:all` leaves it out.
const GROUP: &str = "check-node/";

/// A run with more records is shown without its heartbeats, timers and writes.
const RECORDS_IN_FULL: u64 = 300;

/// Returns the scenario of the step that the name of an example stands for.
pub(crate) fn example(name: &str) -> Option<String> {
    let name = name.strip_prefix(GROUP)?;
    steps::all().find(|step| step.name == name).map(Step::text)
}

/// The result of a step.
enum Verdict {
    /// With the harmless breaches of rules in its run.
    Passed(Vec<Violation>),
    Skipped(String),
    Failed(Report),
}

/// What is wrong, and what to do.
struct Report {
    mistake: Mistake,
    what: String,
    advice: Vec<String>,
    /// The command that shows the run.
    command: String,
}

impl Verdict {
    const fn word(&self) -> &'static str {
        match self {
            Self::Passed(_) => "PASS",
            Self::Skipped(_) => "SKIP",
            Self::Failed(_) => "FAIL",
        }
    }

    fn json(&self, step: &Step) -> Value {
        let mut row = json!({ "name": step.name, "shows": step.shows, "verdict": self.word() });
        match self {
            Self::Passed(notes) => row["notes"] = json!(notes),
            Self::Skipped(reason) => row["reason"] = json!(reason),
            Self::Failed(Report { mistake, what, advice, command }) => {
                row["mistake"] =
                    json!({ "id": mistake.id(), "what": what, "advice": advice, "command": command });
            }
        }
        row
    }

    fn print(&self, step: &Step, width: usize, output: &mut Output) -> std::io::Result<()> {
        let line = |text: &str| format!("{} {:<width$}  {text}", self.word(), step.name);
        match self {
            Self::Failed(Report { mistake, what, advice, command }) => {
                let advice: String = advice.iter().map(|text| format!("  {text}\n")).collect();
                let text =
                    format!("{}\n  {}\nmistake: {}\n{advice}", line(step.shows), escaped(what), mistake.id());
                print_result(&text, true, output)?;
                output.line(&format!("see the run: {command}"))
            }
            _ if output.quiet => Ok(()),
            Self::Passed(notes) => {
                output.line(&line(step.shows))?;
                notes
                    .iter()
                    .try_for_each(|note| output.line(&format!("  note: {}", escaped(&note.first_line()))))
            }
            Self::Skipped(reason) => output.line(&line(reason)),
        }
    }
}

pub(crate) fn check_node(args: &CheckNode, output: &mut Output) -> Result<Exit, Failure> {
    let nodes = Nodes::new(&args.node, output)?;
    let node = nodes.declaration();
    let implementation = named_implementation(&node.label())?;
    let arguments = nodes.arguments(node.label_in_files().as_deref());
    let replay = Replay { program: program(), node: arguments, ..Replay::default() };
    if node.program().is_some() {
        let message = format!(
            "check-node checks what an adapter reports, and {} is a whole program, which reports nothing\n\
             see what is recognised in it: {}\nthen search for failures: {}",
            node.label(),
            replay.command("nodes", None),
            replay.command("fuzz", None)
        );
        return Err(Failure::new(Exit::NothingSelected, message));
    }
    let steps: Vec<&Step> = steps::all().filter(|step| step.applies_to(node)).collect();
    let width = steps.iter().map(|step| step.name.len()).max().unwrap_or(0);
    let mut rows = Vec::new();
    let mut passed = 0;
    let mut has_failed = false;
    let mut noted = BTreeSet::new();
    for step in steps {
        let is_skipped = args.skip.iter().any(|name| name == step.name);
        let mut verdict = if is_skipped {
            Verdict::Skipped("left out by --skip".into())
        } else {
            take(step, &implementation, &replay)?
        };
        if let Verdict::Passed(notes) = &mut verdict {
            notes.retain(|note| noted.insert(note.rule_id()));
        }
        if args.format == Format::Text {
            verdict.print(step, width, output)?;
        }
        rows.push(verdict.json(step));
        passed += usize::from(matches!(verdict, Verdict::Passed(_)));
        has_failed = matches!(verdict, Verdict::Failed(_));
        if has_failed {
            break;
        }
    }
    if args.format == Format::Json {
        let verdict = if has_failed { "FAIL" } else { "PASS" };
        let fields = json!({ "implementation": node.label(), "verdict": verdict, "steps": rows });
        nodes::print_json(report::document(Vec::new(), fields), output)?;
    } else if !has_failed {
        nodes::warning().into_iter().for_each(|warning| output.warn(&warning));
        if !output.quiet {
            let skipped = Some(rows.len() - passed).filter(|count| *count > 0);
            let skipped = skipped.map(|count| format!("; {count} skipped")).unwrap_or_default();
            output.line(&format!("\n{} passed {}{skipped}", node.label(), counted(passed, "step")))?;
        }
        if node.name() == BUILTIN && !args.node.is_used() {
            output.warn("warning: this is Seaworthy's own node; choose yours with --node or --node-command");
        }
        output.next(&replay.command("fuzz", None))?;
    }
    Ok(match (has_failed, passed) {
        (true, _) => Exit::Violation,
        (false, 0) => Exit::NothingSelected,
        (false, _) => Exit::Clean,
    })
}

/// Takes a node through one step.
fn take(step: &Step, implementation: &Implementation, replay: &Replay) -> Result<Verdict, Failure> {
    let node = implementation.declaration();
    // A feature may be of no use without another one.
    if let Some(reason) = skip_reason(&step.scenario(), node) {
        return Ok(Verdict::Skipped(reason));
    }
    let evidence = Evidence::gather(&step.fitted(node), implementation)?;
    let finding = diagnosis::diagnose(step, &evidence);
    if finding.is_none() && step.name != DETERMINISM {
        return Ok(Verdict::Passed(evidence.outcome.notes));
    }
    // Further runs would each wait for the same hang, or the same livelock.
    let rule = evidence.outcome.violation().and_then(|violation| violation.rule_id());
    let is_slow = rule == Some(RuleId::EventLimit) || (finding.is_some() && nodes::warning().is_some());
    // A node that is not deterministic can fail any step in any way, so that mistake comes first.
    let unsteady = nodes::muted(|| if is_slow { None } else { determinism::check(&evidence) });
    let may_have_remedy = unsteady.is_none() && !is_slow;
    let Some(Finding { mistake, what }) = unsteady.or(finding) else {
        return Ok(Verdict::Passed(evidence.outcome.notes));
    };
    let remedy = nodes::muted(|| may_have_remedy.then(|| Remedy::find(step, implementation))).flatten();
    let mistakes = remedy.as_ref().map_or_else(|| vec![mistake], |remedy| remedy.mistakes(mistake));
    let interface = if implementation.is_in_child_process() { Interface::Protocol } else { Interface::Trait };
    let advice = mistakes.iter().map(|mistake| mistake.advice(interface));
    let advice = remedy.map(|remedy| remedy.sentence(interface)).into_iter().chain(advice).collect();
    let run = Replay { scenario: Some(format!("example:{GROUP}{}", step.name).into()), ..replay.clone() };
    let view = if evidence.outcome.records <= RECORDS_IN_FULL { "full" } else { "table" };
    let command = format!("{} --view {view}", run.command("run", None));
    Ok(Verdict::Failed(Report { mistake: mistakes[0], what, advice, command }))
}
