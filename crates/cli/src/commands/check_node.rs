//! `seaworthy check-node`: prints the steps that a node passes, the first mistake in its adapter, and the
//! differences that it should declare.

use crate::args::{CheckNode, Format};
use crate::conclusion;
use crate::context::Context;
use crate::edition::program;
use crate::node_check::{Check, Design, Report, Step, Verdict};
use crate::nodes::Nodes;
use crate::terminal::output::{Output, print_result};
use crate::{Exit, Failure};
use seaworthy_failure::report::{self, Replay};
use seaworthy_failure::words::counted;
use seaworthy_node::BUILTIN;
use seaworthy_record::text::escaped;
use seaworthy_runner::build::named_implementation;
use serde_json::{Value, json};
use sim_core::small_map::SmallSet;

impl Verdict {
    const fn word(&self) -> &'static str {
        match self {
            Self::Passed(_) => "PASS",
            Self::Skipped(_) => "SKIP",
            Self::Failed(_) => "FAIL",
            Self::Undecided(_) => "UNDECIDED",
        }
    }

    fn json(&self, step: &Step) -> Value {
        let mut row = json!({ "name": step.name, "shows": step.shows, "verdict": self.word() });
        match self {
            Self::Passed(notes) => row["notes"] = json!(notes),
            Self::Skipped(reason) | Self::Undecided(reason) => row["reason"] = json!(reason),
            Self::Failed(Report { mistake, what, log, advice, command }) => {
                row["mistake"] =
                    json!({ "id": mistake.id(), "what": what, "advice": advice, "command": command });
                if !log.is_empty() {
                    row["mistake"]["log"] = json!(log);
                }
            }
        }
        row
    }

    fn print(&self, step: &Step, width: usize, output: &mut Output) -> std::io::Result<()> {
        let line = |text: &str| format!("{} {:<width$}  {text}", self.word(), step.name);

        match self {
            Self::Failed(Report { mistake, what, log, advice, command }) => {
                let advice: String = advice.iter().map(|text| format!("  {text}\n")).collect();
                // With a server's log comes the whole violation, which may have several lines.
                let what = if log.is_empty() {
                    escaped(what)
                } else {
                    what.lines().map(escaped).collect::<Vec<_>>().join("\n  ")
                };
                let log: String =
                    log.iter().map(|line| format!("  {}\n", escaped(&line.replace('\t', "  ")))).collect();
                let text =
                    format!("{}\n  {what}\n{log}mistake: {}\n{advice}", line(step.shows), mistake.id());
                print_result(&text, true, output)?;
                command.as_ref().map_or(Ok(()), |command| output.line(&format!("see the run: {command}")))
            }
            Self::Undecided(reason) => print_result(&line(reason), true, output),
            _ if output.quiet => Ok(()),
            Self::Passed(notes) => {
                output.line(&line(step.shows))?;
                for note in notes {
                    output.line(&format!("  note: {}", escaped(&note.first_line())))?;
                }
                Ok(())
            }
            Self::Skipped(reason) => output.line(&line(reason)),
        }
    }
}

impl Design {
    /// Adds `advice`, and `declare` if the node should declare other differences.
    fn add_json(&self, fields: &mut Value) {
        let rows =
            self.observations.iter().map(|it| json!({ "id": it.id, "what": it.what, "advice": it.advice }));
        fields["advice"] = rows.collect();
        if let Some((differences, line)) = &self.declaration {
            let names: Vec<&str> = differences.iter().map(|difference| difference.name()).collect();
            fields["declare"] = json!({ "differences": names, "line": line });
        }
    }

    fn print(&self, output: &mut Output) -> std::io::Result<()> {
        if self.observations.is_empty() {
            return Ok(());
        }

        output.line("\nadvice: without these changes, some scenarios fail even if your Raft is correct")?;
        for it in &self.observations {
            output.line(&format!("  {}: {}\n    {}", it.id, it.what, it.advice))?;
        }
        let Some((_, line)) = &self.declaration else { return Ok(()) };
        output.line("declare exactly these differences, and check the node again:")?;
        // The line is for copying, so it is never wrapped.
        output.raw(format!("  {line}\n").as_bytes())
    }
}

/// Returns the command to try after a check that has passed.
fn next_command(design: &Design, skipped: &[String], replay: &Replay) -> String {
    if design.observations.is_empty() {
        return replay.command("fuzz", None);
    }
    let again = replay.command("check-node", None);
    if skipped.is_empty() { again } else { format!("{again} --skip {}", skipped.join(",")) }
}

pub(crate) fn check_node(args: &CheckNode, context: &Context, output: &mut Output) -> Result<Exit, Failure> {
    let nodes = Nodes::new(&args.node, context, output)?;
    let node = nodes.declaration()?;
    let implementation = named_implementation(&node.label())?;
    let arguments = nodes.arguments(node.label_in_files().as_deref());
    let replay = Replay { program: program(), node: arguments, ..Replay::default() };

    let Some(check) = Check::of(&implementation) else {
        let message = format!(
            "check-node checks what an adapter reports, and {} is a Go program, which reports nothing\n\
             see what is recognised in it: {}\nthen search for failures: {}",
            node.label(),
            replay.command("nodes", None),
            replay.command("fuzz", None)
        );
        return Err(Failure::new(Exit::NothingSelected, message));
    };

    let steps = check.steps();
    let width = steps.iter().map(|step| step.name.len()).max().unwrap_or(0);
    let last = steps.last().copied();
    let programs: Vec<_> = context.programs().collect();
    let mut rows = Vec::new();
    let mut passed = 0;
    let mut ending = None;
    let mut noted = SmallSet::new();

    for step in steps {
        let is_skipped = args.skip.iter().any(|name| name == step.name);
        let mut verdict = if is_skipped {
            Verdict::Skipped("left out by --skip".into())
        } else if let Some(kind) = nodes.project.faults.and_then(|faults| check.missing_fault(step, faults)) {
            Verdict::Skipped(format!(
                "{} leaves out the faults of the kind `{}`",
                nodes.project.name(),
                kind.name()
            ))
        } else {
            check.take(step, &replay, &programs)?
        };
        if let Verdict::Passed(notes) = &mut verdict {
            notes.retain(|note| noted.insert(note.rule_id()));
        }

        if args.format == Format::Text {
            verdict.print(step, width, output)?;
        }
        rows.push(verdict.json(step));
        passed += usize::from(matches!(verdict, Verdict::Passed(_)));
        if matches!(verdict, Verdict::Failed(_) | Verdict::Undecided(_)) {
            ending = Some(verdict);
            break;
        }
    }

    // A probe may end a process, which its advice explains.
    let loss_warning = context.loss_warning();
    let mut design = if passed > 0 { check.design(ending.as_ref(), &programs) } else { Design::default() };
    if ending.is_none()
        && let Some((verdict, step)) = Check::late_death(&programs).zip(last)
    {
        if args.format == Format::Text {
            verdict.print(step, width, output)?;
        }
        rows.push(verdict.json(step));
        ending = Some(verdict);
        design = Design::default();
    }

    let (verdict, exit) = match (&ending, passed) {
        (Some(undecided @ Verdict::Undecided(_)), _) => (undecided.word(), Exit::Undecided),
        (Some(failed), _) => (failed.word(), Exit::Violation),
        (None, 0) => (conclusion::Verdict::NothingRun.word(), Exit::NothingSelected),
        (None, _) => (conclusion::Verdict::Pass.word(), Exit::Clean),
    };

    if args.format == Format::Json {
        let mut fields = json!({ "implementation": node.label(), "verdict": verdict, "steps": rows });
        design.add_json(&mut fields);
        context.print_json(report::document(Vec::new(), fields), output)?;
    } else if exit == Exit::NothingSelected {
        output.error("nothing was run: every step was skipped");
    } else if ending.is_none() {
        if let Some(warning) = loss_warning {
            output.warn(&warning);
        }
        if !output.quiet {
            let skipped = rows.len() - passed;
            let skipped = if skipped > 0 { format!("; {skipped} skipped") } else { String::new() };
            output.line(&format!("\n{} passed {}{skipped}", node.label(), counted(passed, "step")))?;
        }
        if node.name() == BUILTIN && !args.node.is_used() {
            output.warn("warning: this is Seaworthy's own node; choose yours with --node or --node-command");
        }
        design.print(output)?;
        output.next(&next_command(&design, &args.skip, &replay))?;
    } else {
        design.print(output)?;
    }

    Ok(exit)
}
