//! A single run with its trace, HTML report, table and verdict.

use crate::cli::args::{Format, View};
use crate::cli::output::Output;
use crate::cli::subject::Subject;
use crate::cli::{Failure, files, nodes, pages};
use crate::execute::{self, Outcome, resolved};
use crate::fingerprint::Fingerprint;
use crate::fuzz::Warnings;
use crate::record::{MessageFacts, Note, Record};
use crate::report::page::keeper;
use crate::report::{self, Likelihood};
use crate::scenario::{Scenario, Seed};
use crate::text::escaped;
use crate::view::{About, Heading, Keeper, Kept, Records, TableOptions};
use core::ops::RangeInclusive;
use serde_json::json;
use sim_core::trace::{End, Header, TraceWriter};
use sim_core::{Interest, Observer, Stamp};
use std::fs::File;
use std::io::BufWriter;
use std::path::Path;

/// A single run, and what to write and draw of it.
pub(crate) struct Play<'a> {
    pub(crate) subject: &'a Subject,
    pub(crate) trace: Option<&'a Path>,
    pub(crate) html: Option<&'a Path>,
    pub(crate) view: View,
    pub(crate) format: Format,
    /// The number of records to draw before and after the violation; none for all.
    pub(crate) around: Option<u64>,
}

/// A run that was made, with the records that are needed to draw it.
pub(crate) struct Played {
    pub(crate) outcome: Outcome,
    kept: Kept,
}

/// A failed run with more records than this is drawn only around its violation.
const DRAWN_MAX: u64 = 20_000;

/// The number of records to draw before and after the violation of a long run.
const AROUND: u64 = 100;

/// The overview of a run and its verdict fit a screen of this many rows, with the command above and a prompt below.
const SCREEN_ROWS: usize = 58;

/// The least and the most lines of an overview.
const OVERVIEW_LINES: RangeInclusive<usize> = 12..=44;

/// Keeps the records for drawing, and writes them to a trace.
struct Recorder {
    keeper: Option<Keeper>,
    trace: Option<TraceWriter<BufWriter<File>>>,
}

impl Observer<MessageFacts, Note> for Recorder {
    fn interest(&self) -> Interest {
        if self.keeper.is_some() || self.trace.is_some() { Interest::ALL } else { Interest::NONE }
    }

    fn observe(&mut self, stamp: Stamp, record: &Record) {
        if let Some(trace) = &mut self.trace {
            trace.observe(stamp, record);
        }
        if let Some(keeper) = &mut self.keeper {
            keeper.observe(stamp, record);
        }
    }
}

/// Prints the options of a scenario if `--verbose` is set.
pub(crate) fn announce(scenario: &Scenario, seeds: &str, output: &mut Output) {
    if output.verbose {
        output.warn(&format!("{}  {seeds}", escaped(&scenario.name)));
        resolved(scenario).iter().for_each(|line| output.warn(&format!("  {}", escaped(line))));
    }
}

/// Returns the warnings about a run and about the processes of its node.
pub(crate) fn warnings(outcome: &Outcome) -> Vec<String> {
    Warnings::of_run(outcome).into_iter().chain(nodes::warning()).collect()
}

/// Returns the verdict of a run, with `notes` below it, and its replay line.
pub(crate) fn verdict(
    scenario: &Scenario,
    replay: &report::Replay,
    outcome: &Outcome,
    notes: &[String],
    output: &Output,
) -> String {
    let step = replay.scenario.as_ref().zip(outcome.violation());
    let location = step.and_then(|(path, violation)| files::location(path, scenario, violation));
    let mut lines = report::verdict_lines(scenario, outcome, location.as_deref());
    lines.extend(notes.iter().map(|note| format!("  {note}")));
    if output.verbose {
        let waived: Vec<&str> = outcome.voided.iter().map(|(property, _)| property.name()).collect();
        lines.extend((!waived.is_empty()).then(|| format!("  all waived properties: {}", waived.join(", "))));
        let tolerated = outcome.tolerated.iter();
        lines.extend(
            tolerated.map(|found| format!("  broke {}: {}", found.property, escaped(&found.first_line()))),
        );
        lines.push(format!("  {} records, digest {:016x}", outcome.records, outcome.digest));
    }
    lines.push(format!("replay: {}", replay.line(outcome.seed, &output.digest(&Fingerprint::of(outcome)))));
    lines.join("\n")
}

/// Returns the command to try after a run.
pub(crate) fn next_command(subject: &Subject, outcome: &Outcome) -> Option<String> {
    let replay = &subject.replay;
    let seed = (replay.scenario.is_none() || outcome.seed != subject.scenario.seed.0).then_some(outcome.seed);
    if outcome.violation().is_some() {
        Some(replay.command("explain", seed))
    } else if !outcome.tolerated.is_empty() && replay.capsule.is_none() {
        Some(report::Replay { check_anyway: true, ..replay.clone() }.command("explain", seed))
    } else {
        replay.scenario.as_ref().map(|_| format!("{} --runs 1000", replay.command("fuzz", None)))
    }
}

/// Prints the result of a run. Its first line is red if something is wrong.
pub(crate) fn print_result(text: &str, is_wrong: bool, output: &mut Output) -> std::io::Result<()> {
    let text = text.trim_end();
    let (first, rest) = text.split_at(text.find('\n').unwrap_or(text.len()));
    if is_wrong && output.color {
        output.line(&format!("\x1b[1;31m{first}\x1b[0m{rest}"))
    } else {
        output.line(text)
    }
}

/// Returns the records to draw in the table of a long failed run: those around the violation.
pub(crate) fn focus(
    view: View,
    records: u64,
    violation: Option<u64>,
    output: &mut Output,
) -> Option<RangeInclusive<u64>> {
    let at = violation.filter(|_| records > DRAWN_MAX && view == View::Table)?;
    let window = at.saturating_sub(AROUND).max(1)..=records.min(at + AROUND);
    let first = window.start();
    let last = window.end();
    output.info(&format!("records {first} to {last} of {records} are drawn; --view full draws more"));
    Some(window)
}

/// Prints the overview of a run, or its table and summary. `rows_below` more rows will follow on the screen.
pub(crate) fn print_table(
    records: Records<'_>,
    heading: &Heading,
    view: View,
    options: TableOptions,
    rows_below: usize,
    output: &mut Output,
) -> std::io::Result<()> {
    if view == View::Auto && options.window.is_none() {
        let lines =
            SCREEN_ROWS.saturating_sub(rows_below).clamp(*OVERVIEW_LINES.start(), *OVERVIEW_LINES.end());
        return output.raw(records.overview(&options, lines).as_bytes());
    }
    output.raw(records.table(heading, &options).as_bytes())?;
    // With a window, the records after it may not have been kept.
    if options.window.is_none_or(|window| options.violation.is_some_and(|at| window.contains(&at))) {
        output.lines(&format!("\n{}", records.summary()))?;
    }
    Ok(())
}

impl Play<'_> {
    /// Runs the scenario, and writes its files.
    pub(crate) fn play(&self, output: &mut Output) -> Result<Played, Failure> {
        let Subject { scenario, seed, limits, .. } = self.subject;
        announce(scenario, &format!("seed {}", Seed(*seed)), output);
        let file = |error: std::io::Error| {
            Failure::file(self.trace.unwrap_or_else(|| Path::new("the trace")), error)
        };
        let trace = match self.trace {
            Some(path) => {
                let about = json!({ "scenario": scenario, "seed": Seed(*seed).to_string() });
                let header = Header::of::<crate::adapter::AnyProcess>(scenario.nodes, about);
                Some(TraceWriter::new(BufWriter::new(File::create(path).map_err(file)?), &header))
            }
            None => None,
        };
        let keeps = self.draws(output) || self.html.is_some();
        let mut recorder = Recorder { keeper: keeps.then(|| keeper(scenario)), trace };
        let outcome =
            execute::Run::unchecked(scenario).seed(*seed).limits(*limits).observer(&mut recorder).run()?;
        let kept = recorder.keeper.unwrap_or_else(|| keeper(scenario)).finish();
        let likelihood = match self.html.or(self.trace) {
            Some(_) => Likelihood::of(scenario, &outcome, *limits)?,
            None => Likelihood::default(),
        };
        if let Some(trace) = recorder.trace.take() {
            let mut about = json!({
                "verdict": outcome.verdict.word(),
                "violations": outcome.violations,
                "warnings": warnings(&outcome),
                "replay": self.line(&outcome),
            });
            if let Some(point) = &likelihood.point_of_no_return {
                about["inevitable"] = json!(point);
            }
            if !likelihood.curve.is_empty() {
                about["likelihood"] = json!(likelihood.curve);
            }
            let digest = format!("{:016x}", outcome.digest);
            if let Err(failure) = trace.finish(End { records: outcome.records, digest, about }).map_err(file)
            {
                output.not_written(failure);
            }
        }
        if let Some(left_out) = kept.left_out() {
            output.info(&format!("{left_out}; --trace FILE writes all of them"));
        }
        if let Some(path) = self.html {
            let about = About {
                warnings: warnings(&outcome),
                ..likelihood.about(scenario, &outcome, self.line(&outcome))
            };
            if let Err(error) = pages::write(path, kept.records(), &about) {
                output.not_written(Failure::file(path, error));
            }
        }
        Ok(Played { outcome, kept })
    }

    fn draws(&self, output: &Output) -> bool {
        self.view != View::None && self.format == Format::Text && !output.quiet
    }

    /// Returns the command that replays the run.
    pub(crate) fn line(&self, outcome: &Outcome) -> String {
        self.subject.replay.line(outcome.seed, &Fingerprint::of(outcome))
    }

    fn draw(
        &self,
        outcome: &Outcome,
        records: Records<'_>,
        rows_below: usize,
        output: &mut Output,
    ) -> Result<(), Failure> {
        let violation = outcome.violation().map(crate::view::record_to_mark);
        let around = self.around.zip(violation).filter(|_| self.view != View::Auto);
        let window = match around {
            Some((around, at)) => Some(at.saturating_sub(around)..=at + around),
            None => focus(self.view, outcome.records, violation, output),
        };
        let heading = Heading {
            name: report::title(&self.subject.scenario),
            verdict: report::verdict(
                outcome.verdict.word(),
                outcome.violation().map(|violation| violation.property),
            ),
            failed: !outcome.verdict.as_expected() || violation.is_some(),
            seed: Seed(outcome.seed).to_string(),
            digest: format!("{:016x}", outcome.digest),
            ended: outcome.at,
        };
        let options = output.table_options(self.view, window, violation);
        Ok(print_table(records, &heading, self.view, options, rows_below, output)?)
    }

    /// Draws the run, and prints its verdict with `notes` below it, its replay line and the command to try `next`.
    pub(crate) fn print(
        &self,
        played: &Played,
        notes: &[String],
        next: Option<String>,
        output: &mut Output,
    ) -> Result<(), Failure> {
        let Played { outcome, kept } = played;
        let is_wrong = !outcome.verdict.as_expected();
        let lost = nodes::warning();
        let has_warning = lost.is_some() || Warnings::of(outcome).is_urgent();
        if self.format != Format::Text || (output.quiet && !is_wrong && !has_warning) {
            return Ok(());
        }
        let Subject { scenario, replay, .. } = self.subject;
        let text = verdict(scenario, replay, outcome, &[lost.as_slice(), notes].concat(), output);
        if self.draws(output) {
            let rows = output.rows(&text)
                + next.as_ref().map_or(0, |command| output.rows(&format!("next: {command}")));
            self.draw(outcome, kept.records(), rows, output)?;
        }
        print_result(&text, is_wrong, output)?;
        Ok(next.map_or(Ok(()), |command| output.next(&command))?)
    }
}
