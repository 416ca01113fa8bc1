//! A single run with its trace, HTML report, table and verdict.

use crate::cli::args::{Format, View};
use crate::cli::output::Output;
use crate::cli::{Failure, pages};
use crate::execute::build::disks::beginnings;
use crate::execute::{self, Limits, Outcome, Unavailable};
use crate::fingerprint::Fingerprint;
use crate::record::{MessageFacts, Note, Record};
use crate::report::{self, Likelihood, Replay};
use crate::scenario::{Scenario, Seed};
use crate::view::{Heading, Keeper, Kept, Records, TableOptions};
use core::ops::RangeInclusive;
use serde_json::json;
use sim_core::trace::{End, Header, TraceWriter};
use sim_core::{Interest, Observer, Stamp};
use std::fs::File;
use std::io::BufWriter;
use std::path::Path;

/// A single run, and what to write and draw of it.
pub(crate) struct Play<'a> {
    pub(crate) scenario: &'a Scenario,
    pub(crate) seed: u64,
    pub(crate) limits: Limits,
    pub(crate) trace: Option<&'a Path>,
    pub(crate) html: Option<&'a Path>,
    pub(crate) view: View,
    pub(crate) format: Format,
    /// The number of records to draw before and after the violation; none for all.
    pub(crate) around: Option<u64>,
    pub(crate) replay: Replay,
}

/// At most this many records are kept for drawing, to bound memory: the last ones, which lead up to a failure.
pub(crate) const KEPT_MAX: usize = 1_000_000;

/// A failed run with more records than this is drawn only around its violation.
const DRAWN_MAX: u64 = 20_000;

/// The number of records to draw before and after the violation of a long run.
const AROUND: u64 = 100;

/// The most lines of the overview. With the verdict below it, the output fits a screen of 60 lines.
const OVERVIEW_LINES: usize = 40;

/// Keeps the records for drawing, and writes them to a trace.
struct Recorder {
    keeper: Option<Keeper>,
    trace: Option<TraceWriter<BufWriter<File>>>,
}

/// Returns an observer that keeps the records of a scenario.
pub(crate) fn keeper(scenario: &Scenario) -> Keeper {
    Keeper::new(scenario.nodes, &beginnings(scenario).collect::<Vec<_>>(), KEPT_MAX)
}

/// Runs a scenario and keeps its records.
pub(crate) fn record(scenario: &Scenario, seed: u64, limits: Limits) -> Result<(Outcome, Kept), Unavailable> {
    let mut keeper = keeper(scenario);
    let outcome = execute::Run::new(scenario).seed(seed).limits(limits).observer(&mut keeper).run()?;
    Ok((outcome, keeper.finish()))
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

/// Prints the result of a run. Its first line is red if something is wrong.
pub(crate) fn print_result(text: &str, is_wrong: bool, output: &mut Output) -> std::io::Result<()> {
    match text.trim_end().split_once('\n') {
        Some((first, rest)) if is_wrong && output.color => {
            output.line(&format!("\x1b[1;31m{first}\x1b[0m\n{rest}"))
        }
        _ => output.line(text.trim_end()),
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
    let (first, last) = (window.start(), window.end());
    output.info(&format!("records {first} to {last} of {records} are drawn; --view full draws more"));
    Some(window)
}

/// Prints the overview of a run, or its table and summary.
pub(crate) fn print_table(
    records: Records<'_>,
    heading: &Heading,
    view: View,
    options: TableOptions,
    output: &mut Output,
) -> std::io::Result<()> {
    if view == View::Auto && options.window.is_none() {
        return output.raw(records.overview(&options, OVERVIEW_LINES).as_bytes());
    }
    output.raw(records.table(heading, &options).as_bytes())?;
    // With a window, the records after it may not have been kept.
    if options.window.is_none_or(|window| options.violation.is_some_and(|at| window.contains(&at))) {
        output.lines(&format!("\n{}", records.summary()))?;
    }
    Ok(())
}

impl Play<'_> {
    /// Runs the scenario, writes its files and draws its table.
    pub(crate) fn play(&self, output: &mut Output) -> Result<Outcome, Failure> {
        let file = |error: std::io::Error| {
            Failure::file(self.trace.unwrap_or_else(|| Path::new("the trace")), error)
        };
        let trace = match self.trace {
            Some(path) => {
                let about = json!({ "scenario": self.scenario, "seed": Seed(self.seed).to_string() });
                let header = Header::of::<crate::adapter::AnyProcess>(self.scenario.nodes, about);
                Some(TraceWriter::new(BufWriter::new(File::create(path).map_err(file)?), &header))
            }
            None => None,
        };
        let draws = self.view != View::None && self.format == Format::Text;
        let keeps = draws || self.html.is_some();
        let mut recorder = Recorder { keeper: keeps.then(|| keeper(self.scenario)), trace };
        let outcome = execute::Run::new(self.scenario)
            .seed(self.seed)
            .limits(self.limits)
            .observer(&mut recorder)
            .run()?;
        let kept = recorder.keeper.unwrap_or_else(|| keeper(self.scenario)).finish();
        let likelihood = match self.html.or(self.trace) {
            Some(_) => Likelihood::of(self.scenario, &outcome, self.limits)?,
            None => Likelihood::default(),
        };
        if let Some(trace) = recorder.trace.take() {
            let mut about = json!({
                "verdict": outcome.verdict.word(),
                "violations": outcome.violations,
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
            let about = likelihood.about(self.scenario, &outcome, self.line(&outcome));
            if let Err(error) = pages::write(path, kept.records(), &about) {
                output.not_written(Failure::file(path, error));
            }
        }
        if draws && !output.quiet {
            self.draw(&outcome, kept.records(), output)?;
        }
        Ok(outcome)
    }

    /// Returns the command that replays the run.
    pub(crate) fn line(&self, outcome: &Outcome) -> String {
        self.replay.line(outcome.seed, &Fingerprint::of(outcome))
    }

    fn draw(&self, outcome: &Outcome, records: Records<'_>, output: &mut Output) -> Result<(), Failure> {
        let violation = outcome.violation().map(|violation| violation.record);
        let around = self.around.zip(violation).filter(|_| self.view != View::Auto);
        let window = match around {
            Some((around, at)) => Some(at.saturating_sub(around)..=at + around),
            None => focus(self.view, outcome.records, violation, output),
        };
        let heading = Heading {
            name: report::title(self.scenario),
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
        Ok(print_table(records, &heading, self.view, options, output)?)
    }

    /// Prints the verdict.
    pub(crate) fn print_verdict(&self, outcome: &Outcome, output: &mut Output) -> Result<(), Failure> {
        if self.format == Format::Text && !(output.quiet && outcome.verdict.as_expected()) {
            let text = report::text(self.scenario, outcome, &self.line(outcome));
            let is_wrong = !outcome.verdict.as_expected() || outcome.violation().is_some();
            print_result(&text, is_wrong, output)?;
        }
        Ok(())
    }
}
