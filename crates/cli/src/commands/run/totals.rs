//! Collects what the report of all scenarios shows, and formats it as text and JSON.

use super::shown::Shown;
use super::sweep;
use crate::Exit;
use crate::conclusion::Conclusion;
use crate::conclusion::scenarios::ScenarioList;
use crate::reports::play::{announce_failure, next_command};
use crate::reports::warnings;
use crate::terminal::output::{Output, print_result};
use seaworthy_campaign::results::FailedRun;
use seaworthy_campaign::{Accepted, AcceptedRuns, Sweep};
use seaworthy_failure::replay::Subject;
use seaworthy_failure::report;
use seaworthy_failure::words::counted;
use seaworthy_outcome::Outcome;
use seaworthy_record::record::Recognition;
use serde_json::{Value, json};
use std::io;

/// The results of all scenarios so far.
#[derive(Default)]
pub(super) struct Totals {
    pub(super) list: ScenarioList,
    /// The runs and the sums of the scenarios, as JSON.
    pub(super) documents: Vec<Value>,
    /// What the project file accepts for the scenarios, as JSON.
    accepted: Vec<Value>,
    skipped: Vec<Value>,
    /// Whether a scenario ran on another node than the built-in one. Its row names that node.
    has_other_node: bool,
    /// What was recognised in the nodes, if they are programs.
    recognition: Option<Recognition>,
    /// The verdicts of some failed runs. They come after the list of scenarios.
    verdicts: Shown,
    /// The same for each kind of run without a verdict.
    no_verdict: Vec<NoVerdictReport>,
    next: Option<String>,
    has_announced: bool,
}

/// What is printed about the first run of a kind that has no verdict.
struct NoVerdictReport {
    text: String,
    finding: FailedRun,
    /// The entries for its scenario.
    accepted: Accepted,
}

impl Totals {
    /// Adds a scenario that has run.
    pub(super) fn add(&mut self, sweep: &Sweep<'_>, conclusion: &Conclusion) {
        self.list.add(sweep, conclusion);
        self.accepted.extend(sweep.known.json());
        self.has_other_node |= sweep.subject.scenario.implementation.is_some();
        if self.next.is_none() {
            self.next = sweep.examples().next().and_then(|outcome| next_command(sweep.subject, outcome));
        }

        match (&mut self.recognition, &sweep.recognition) {
            // Scenarios can choose different parts.
            (Some(all), Some(one)) => all.recognised.retain(|what| one.recognised.contains(what)),
            (Some(_), None) => {}
            (all @ None, one) => all.clone_from(one),
        }
    }

    /// Announces a failure that the report shows only at its end, unless it has announced one already.
    pub(super) fn announce_first(&mut self, subject: &Subject, outcome: &Outcome, output: &mut Output) {
        if !core::mem::replace(&mut self.has_announced, true) {
            announce_failure(subject, outcome, output);
        }
    }

    /// Adds a scenario that the node cannot run.
    pub(super) fn skip(&mut self, name: &str, reason: &str, accepted: &Accepted) {
        let known = AcceptedRuns::new(accepted);
        self.list.skip(name, &known);
        self.accepted.extend(known.json());
        self.skipped.push(json!({ "name": name, "reason": reason }));
    }

    /// Keeps the runs of a scenario that are shown in full after the list.
    pub(super) fn keep_examples(&mut self, sweep: &Sweep<'_>, output: &Output) {
        let text = |outcome| sweep::example(sweep, outcome, output);
        if let Some(outcome) = sweep.failures.first().or(sweep.first_undecided.as_ref()) {
            self.verdicts.add(outcome, || text(outcome));
        }

        for kind in &sweep.without_verdict {
            if self.no_verdict.iter().all(|other| other.finding.signature != kind.finding.signature) {
                let finding = kind.finding.clone();
                let accepted = sweep.known.accepted.clone();
                self.no_verdict.push(NoVerdictReport { text: text(&kind.first), finding, accepted });
            }
        }
    }

    /// Returns the JSON document of the command.
    pub(super) fn document(self, conclusion: &Conclusion) -> Value {
        let extra = json!({ "skipped": self.skipped, "accepted": self.accepted });
        let extra = warnings::with_conclusion(extra, conclusion);
        report::document(self.documents, report::with_recognition(extra, self.recognition.as_ref()))
    }

    /// Prints the first failures of a list of scenarios, and its summary.
    pub(super) fn print(&self, conclusion: &Conclusion, output: &mut Output) -> io::Result<()> {
        let mut notes =
            warnings::lines(conclusion.warnings.iter().filter(|it| it.is_urgent() || !output.quiet));
        if self.list.ran() == 0 {
            for note in notes {
                output.warn(&note);
            }
            return Ok(());
        }
        if output.quiet && !conclusion.needs_attention() {
            return Ok(());
        }

        for NoVerdictReport { text, finding, accepted } in &self.no_verdict {
            output.line("")?;
            print_result(text, true, output)?;
            sweep::propose_entry(accepted, finding, output)?;
        }
        for verdict in self.verdicts.reports() {
            output.line("")?;
            print_result(verdict, true, output)?;
        }
        if self.verdicts.left_out > 0 {
            let left_out = counted(self.verdicts.left_out, "more failure");
            output.line(&format!("\n--verbose shows {left_out} in full"))?;
        }

        output.line("")?;
        print_result(&self.summary(), !conclusion.has_passed(), output)?;
        if !output.quiet {
            notes.extend(report::recognition(self.recognition.as_ref()));
        }
        for note in notes {
            output.line(&format!("  {note}"))?;
        }
        self.next.as_ref().map_or(Ok(()), |command| output.next(command))
    }

    /// Returns the line that counts the scenarios with each result.
    fn summary(&self) -> String {
        let list = &self.list;
        let verdict = match list.count(Exit::Violation) {
            0 => format!("{} passed", counted(list.count(Exit::Clean) - list.known, "scenario")),
            failed => format!("{failed} of {} failed", counted(list.ran(), "scenario")),
        };
        let verdict = report::on_node(&verdict, (!self.has_other_node).then_some(seaworthy_node::BUILTIN));

        let notes = [
            (list.count(Exit::BadInput), "without a verdict"),
            (list.count(Exit::Undecided), "undecided"),
            (list.demanding, "with the violation that they demand"),
            (list.with_warning, "with a waiver or a warning"),
            (list.with_idle_step, "with a step that did nothing"),
            (list.known, "failed in an accepted way"),
            (self.skipped.len(), "skipped"),
        ];
        let notes =
            notes.iter().filter(|(count, _)| *count > 0).map(|(count, what)| format!("{count} {what}"));
        [verdict].into_iter().chain(notes).collect::<Vec<_>>().join("; ")
    }
}
