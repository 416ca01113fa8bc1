//! A single run with its trace, HTML report, table and verdict.

use crate::Failure;
use crate::args::{Explain, Format, View};
use crate::context::Context;
use crate::failures::provisional;
use crate::input::subject::compare_with_capsule;
use crate::reports::{pages, strace};
use crate::terminal::output::{Output, print_result};
use core::ops::RangeInclusive;
use seaworthy_failure::determinism;
use seaworthy_failure::fingerprint::Fingerprint;
use seaworthy_failure::recordings::Recordings;
use seaworthy_failure::replay::{RecordedRun, Subject};
use seaworthy_failure::report::{self, Likelihood, Replay, Sentences, Tool};
use seaworthy_failure::words::{full_seed_of, shown};
use seaworthy_fuzz::trials::Trial;
use seaworthy_outcome::{Outcome, RunWarningKind, Verdict, WarningSum};
use seaworthy_record::text::escaped;
use seaworthy_runner::build::abilities;
use seaworthy_scenario::{Expect, Scenario, resolved};
use seaworthy_view::{Heading, Records, TableOptions};
use std::fs::File;
use std::path::Path;

/// A single run, and what to write and draw of it.
pub(crate) struct Play<'a> {
    pub(crate) subject: &'a Subject,
    /// Gets the run, unless it has that already.
    pub(crate) recordings: &'a Recordings,
    pub(crate) trace: Option<&'a Path>,
    pub(crate) strace: Option<&'a Path>,
    pub(crate) html: Option<&'a Path>,
    pub(crate) view: View,
    pub(crate) format: Format,
    /// The number of records to draw before and after the violation; none for all.
    pub(crate) around: Option<u64>,
    /// The digest of an earlier run, if this one replays it.
    pub(crate) expected: Option<&'a Fingerprint>,
}

/// A failed run with more records than this is drawn only around its violation.
const DRAWN_MAX: u64 = 20_000;

/// The number of records to draw before and after the violation of a long run.
const AROUND: u64 = 100;

/// The overview of a run and its verdict fit a screen of this many rows, with the command above and a prompt
/// below.
const SCREEN_ROWS: usize = 58;

/// The least and the most lines of an overview.
const OVERVIEW_LINES: RangeInclusive<usize> = 12..=44;

/// Prints the options of a scenario if `--verbose` is set.
pub(crate) fn announce(scenario: &Scenario, seeds: &str, output: &mut Output) {
    if output.verbose {
        output.warn(&format!("{}  {seeds}", escaped(&scenario.name)));
        for line in &resolved(scenario) {
            output.warn(&format!("  {}", escaped(line)));
        }
    }
}

/// Returns the verdict of a run, with `notes` below it, and its replay line.
pub(crate) fn verdict(
    scenario: &Scenario,
    replay: &Replay,
    outcome: &Outcome,
    notes: &[String],
    output: &Output,
) -> String {
    let mut lines = report::verdict_lines(scenario, outcome);
    lines.extend(notes.iter().map(|note| format!("  {note}")));

    if output.verbose {
        let waived: Vec<&str> = outcome.waived().iter().map(|(property, _)| property.name()).collect();
        lines.extend((!waived.is_empty()).then(|| format!("  all waived properties: {}", waived.join(", "))));
        let tolerated = outcome.tolerated().into_iter();
        lines.extend(
            tolerated.map(|found| format!("  broke {}: {}", found.property, escaped(&found.first_line()))),
        );
        lines.push(format!("  {} records, digest {:016x}", outcome.records, outcome.digest));
    }

    let digest = output.digest(&Fingerprint::of(outcome));
    lines.push(format!("replay: {}", line_for_verdict(replay, outcome, &digest)));
    lines.join("\n")
}

/// Prints the first line of a verdict and its replay line to standard error, because the report comes later.
pub(crate) fn announce_failure(subject: &Subject, outcome: &Outcome, output: &mut Output) {
    let verdict = report::verdict_lines(&subject.scenario, outcome).swap_remove(0);
    let replay = line_for_verdict(&subject.replay, outcome, &output.digest(&Fingerprint::of(outcome)));
    output.info(&format!("{verdict}\nreplay: {replay}"));
}

/// Returns the command that shows the verdict of a run again. A failure without a violation comes from steps
/// that do nothing with any seed, which `run` checks and `replay` does not.
pub(crate) fn line_for_verdict(replay: &Replay, outcome: &Outcome, digest: &Fingerprint) -> String {
    if outcome.verdict == Verdict::Failed && outcome.violation().is_none() {
        return replay.command("run", Some(outcome.seed));
    }
    replay.line(outcome.seed, digest)
}

/// Returns the same, followed by the lines that explain and debug a failure.
pub(crate) fn verdict_with_tools(
    subject: &Subject,
    outcome: &Outcome,
    notes: &[String],
    output: &Output,
) -> String {
    let mut lines = vec![verdict(&subject.scenario, &subject.replay, outcome, notes, output)];
    if !output.quiet {
        lines.extend(subject.replay.inspection_lines(Tool::all_for(outcome), seed_to_name(subject, outcome)));
    }
    lines.join("\n")
}

/// Returns the seed of a run, unless its file has that seed.
fn seed_to_name(subject: &Subject, outcome: &Outcome) -> Option<u64> {
    (subject.replay.scenario.is_none() || outcome.seed != subject.scenario.seed.0).then_some(outcome.seed)
}

/// Returns the command to try after a run, unless its verdict has offered an explanation.
pub(crate) fn next_command(subject: &Subject, outcome: &Outcome) -> Option<String> {
    let replay = &subject.replay;
    let seed = seed_to_name(subject, outcome);
    if Tool::all_for(outcome).contains(&Tool::Explain) {
        None
    } else if outcome.violation().is_some() {
        Some(replay.command("explain", seed))
    } else if !outcome.tolerated().is_empty() && replay.capsule.is_none() {
        Some(Replay { check_anyway: true, ..replay.clone() }.command("explain", seed))
    } else if replay.scenario.is_some() {
        Some(format!("{} --runs 1000", replay.command("fuzz", None)))
    } else {
        None
    }
}

/// Returns the records to draw in the table of a long failed run: those around the violation.
pub(crate) fn focus(
    view: View,
    records: u64,
    violation: Option<u64>,
    output: &mut Output,
) -> Option<RangeInclusive<u64>> {
    if records <= DRAWN_MAX || view != View::Table {
        return None;
    }

    let at = violation?;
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
    pub(crate) fn play(&self, context: &Context, output: &mut Output) -> Result<RecordedRun, Failure> {
        let (run, likelihood) = self.record(context, output)?;
        self.write_page(&run, likelihood, Vec::new(), context, output);
        Ok(run)
    }

    /// Does the same, but leaves the HTML report to [`Self::write_page`].
    pub(crate) fn record(
        &self,
        context: &Context,
        output: &mut Output,
    ) -> Result<(RecordedRun, Likelihood), Failure> {
        let Subject { scenario, seed, limits, .. } = self.subject;
        strace::check(self.strace, scenario)?;
        announce(scenario, &format!("seed {}", full_seed_of(scenario, *seed)), output);
        let file = |error: std::io::Error| {
            Failure::file(self.trace.unwrap_or_else(|| Path::new("the trace")), error)
        };
        let trace = self.trace.map(File::create).transpose().map_err(file)?;
        let keeps_records = self.draws(output) || self.html.is_some();
        // A recording has no system calls.
        let recordings = if self.strace.is_some() { Recordings::default() } else { self.recordings.clone() };
        let record = |_: &mut Output| RecordedRun::of(self.subject, &recordings, keeps_records, trace);
        let mut run = strace::record(self.strace, output, record)??;
        self.confirm(&mut run.outcome, output)?;
        compare_with_capsule(self.subject, &run.outcome, output)?;

        let likelihood = match self.html.or(self.trace) {
            Some(_) => Likelihood::of(scenario, &run.outcome, *limits)?,
            None => Likelihood::default(),
        };
        let mut sentences = Sentences::of(&report::below_verdict(scenario, &run.outcome));
        sentences.serious.extend(context.loss_warning());
        let replay_line = self.subject.replay_line(&run.outcome);

        if let Err(error) = run.finish_trace(&likelihood, &sentences, &replay_line) {
            output.not_written(file(error));
        }
        if let Some(left_out) = run.kept.left_out() {
            output.info(&format!("{left_out}; --trace FILE writes all of them"));
        }
        Ok((run, likelihood))
    }

    /// Writes the HTML report if the user wants one. It shows `further` after the warnings of the run.
    pub(crate) fn write_page(
        &self,
        run: &RecordedRun,
        likelihood: Likelihood,
        further: Vec<String>,
        context: &Context,
        output: &mut Output,
    ) {
        let Some(path) = self.html else { return };
        let line = line_for_verdict(&self.subject.replay, &run.outcome, &Fingerprint::of(&run.outcome));
        let mut about = likelihood.about(&self.subject.scenario, &run.outcome, line);
        about.warnings.extend(context.loss_warning());
        about.warnings.extend(further);

        if let Err(error) = pages::write(path, run.kept.records(), &about) {
            output.not_written(Failure::file(path, error));
        }
    }

    /// Replays the run if its verdict needs that, and no earlier run confirms it.
    fn confirm(&self, outcome: &mut Outcome, output: &mut Output) -> Result<(), Failure> {
        let Subject { scenario, limits, capsule, .. } = self.subject;
        let mut earlier = Vec::from_iter(self.expected);
        if let Some(capsule) = capsule {
            earlier.push(&capsule.digest);
            earlier.extend(capsule.reproduction.as_ref().map(|reproduction| &reproduction.digest));
        }

        let is_replay = earlier.iter().any(|digest| digest.check(outcome).is_ok());
        // If an earlier run was another one, the node may never repeat itself.
        let may_differ = !earlier.is_empty() && abilities(scenario).may_diverge && !outcome.lacks_verdict();
        if is_replay || !(may_differ || determinism::needs_replay(scenario, outcome)) {
            return Ok(());
        }

        provisional::print(scenario, outcome, output);
        Ok(self.recordings.confirm_verdict(scenario, *limits, outcome)?)
    }

    /// Writes the whole logs of a run without a verdict, if its records were kept. Returns a line about them.
    fn write_logs(&self, RecordedRun { outcome, kept, .. }: &RecordedRun) -> Option<String> {
        let finding = outcome.violation().filter(|finding| finding.hindrance().is_some())?;
        let name = format!("{}-{}", finding.label(), Fingerprint::of(outcome));
        let folder = report::logs_of(&Path::new(Explain::FOLDER).join(name));

        match report::write_logs(&folder, self.subject.scenario.nodes, kept) {
            Ok(has_logs) => has_logs.then(|| format!("whole logs: {}", shown(&folder))),
            Err(error) => Some(escaped(&format!("the whole logs were not written: {error}"))),
        }
    }

    fn draws(&self, output: &Output) -> bool {
        self.view != View::None && self.format == Format::Text && !output.quiet
    }

    fn draw(
        &self,
        outcome: &Outcome,
        records: Records<'_>,
        rows_below: usize,
        output: &mut Output,
    ) -> Result<(), Failure> {
        let violation = outcome.violation().map(seaworthy_view::record_to_mark);
        let window = match self.around.zip(violation) {
            Some((around, at)) if self.view != View::Auto => Some(at.saturating_sub(around)..=at + around),
            _ => focus(self.view, outcome.records, violation, output),
        };

        let heading = Heading {
            name: report::title(&self.subject.scenario),
            verdict: report::verdict(
                outcome.verdict.word(),
                outcome.violation().map(|violation| violation.property),
            ),
            failed: !outcome.verdict.as_expected() || violation.is_some(),
            seed: full_seed_of(&self.subject.scenario, outcome.seed),
            digest: format!("{:016x}", outcome.digest),
            ended: outcome.at,
        };
        let options = output.table_options(self.view, window, violation);
        Ok(print_table(records, &heading, self.view, options, rows_below, output)?)
    }

    /// Draws the run, and prints its verdict with `notes` below it, its replay line and the command to try
    /// `next`.
    pub(crate) fn print(
        &self,
        played: &RecordedRun,
        notes: &[String],
        next: Option<String>,
        context: &Context,
        output: &mut Output,
    ) -> Result<(), Failure> {
        let RecordedRun { outcome, kept, .. } = played;
        let is_wrong = !outcome.verdict.as_expected();
        let lost = context.loss_warning();
        let has_warning = lost.is_some() || WarningSum::of(outcome).is_urgent();
        if self.format != Format::Text || (output.quiet && !is_wrong && !has_warning) {
            return Ok(());
        }

        let logs = self.write_logs(played);
        let trial = Trial::of_scenario(&self.subject.scenario);
        let trial = trial.map(|trial| format!("trial: {}", escaped(&trial.in_words(None))));
        let notes = [trial.as_slice(), lost.as_slice(), logs.as_slice(), notes].concat();
        let text = verdict_with_tools(self.subject, outcome, &notes, output);
        if self.draws(output) {
            let rows = output.rows(&text)
                + next.as_ref().map_or(0, |command| output.rows(&format!("next: {command}")));
            self.draw(outcome, kept.records(), rows, output)?;
        }
        print_result(&text, is_wrong, output)?;
        Ok(next.map_or(Ok(()), |command| output.next(&command))?)
    }
}

/// Returns the result of runs that all passed.
pub(crate) fn all_as(expect: Expect, warnings: &WarningSum) -> String {
    match expect {
        Expect::Pass if warnings.runs(RunWarningKind::Breach) > 0 => "none failed".to_string(),
        Expect::Pass => "no violation".to_string(),
        Expect::Violation(property) => format!("each with the demanded violation of {property}"),
    }
}

/// Returns the command that explains a run with the worst warning.
pub(crate) fn look_at_warning(warnings: &WarningSum, replay: &Replay) -> Option<String> {
    let kind = warnings.worst()?;
    let example = warnings.example(kind)?;
    let mut strict = Replay { check_anyway: true, ..replay.clone() };
    if let Some(word) = example.trial {
        strict.trial = Some(word.parse().ok()?);
    }
    Some(strict.command("explain", Some(example.seed.0)))
}
