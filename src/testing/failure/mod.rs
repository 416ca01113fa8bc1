//! The message of a failed test: the finding, the decisive events, the files that were written, and the lines
//! that explain, debug and replay it.

mod lines;
mod regression;
mod shrinking;

use super::case::TestCase;
use super::environment::NamedRun;
use super::explanation::{ExplainedRun, conditions};
use super::files::stored_files_line;
use super::replay::{self, RunNumber, Source};
use super::{RunningTest, determinism, environment, inspection};
use core::cell::OnceCell;
use core::fmt::Display;
use core::panic::Location;
pub(super) use lines::command_for;
use lines::program;
use seaworthy_failure::capsule::{self, Capsule};
use seaworthy_failure::determinism::needs_replay;
use seaworthy_failure::fingerprint::Fingerprint;
use seaworthy_failure::recordings::Recordings;
use seaworthy_failure::report::page::{self, Heading};
use seaworthy_failure::report::{self, Replay, Tool};
use seaworthy_failure::save::{Destination, Saved, save};
use seaworthy_outcome::{Outcome, Verdict};
use seaworthy_record::text::escaped;
use seaworthy_record::violation::{Facts, Property, RuleId, Violation};
use seaworthy_runner::{Limits, Run, Unavailable};
use seaworthy_scenario::{Scenario, Seed};
use shrinking::Findings;
use std::path::{Path, PathBuf};

#[doc(inline)]
pub use seaworthy_failure::stored::FOLDER;

/// The number of server runs between two lines of progress.
pub(super) const PROGRESS_EVERY: u32 = 10;

/// A run that has failed a test.
pub(crate) struct Failure<'a> {
    pub(crate) scenario: &'a Scenario,
    pub(crate) case: &'a TestCase,
    pub(crate) limits: Limits,
    /// The runs of a native server that need not be made again.
    pub(crate) recordings: Recordings,
    pub(crate) source: Source,
    pub(crate) number: RunNumber,
    pub(crate) folder: &'a Path,
    /// The line of the test that has started the run.
    pub(crate) caller: &'static Location<'static>,
}

/// What stays the same while proptest tries simpler inputs for one failure.
#[derive(PartialEq, Eq)]
struct Identity {
    caller: &'static Location<'static>,
    source: Source,
    folder: PathBuf,
    title: String,
    bug: Option<String>,
    property: Property,
}

/// The capsule of a failure, and the parts of its message.
pub(super) struct WrittenFailure {
    capsule: PathBuf,
    /// The finding, its events and its files.
    pub(super) lines: Vec<String>,
    /// The lines that explain and debug it.
    pub(super) offers: Vec<String>,
    replay: String,
}

/// A failure that the running test has reported.
pub(super) struct ReportedFailure {
    identity: Identity,
    digest: u64,
    capsule: PathBuf,
    message: String,
}

impl Failure<'_> {
    /// Replays the run of a native server if its verdict needs that. First prints its violation.
    ///
    /// # Errors
    ///
    /// If the replay differs. The run then has no verdict.
    pub(crate) fn confirm(&self, outcome: &Outcome) -> Result<(), Unavailable> {
        if outcome.verdict.is_failure() && needs_replay(self.scenario, outcome) {
            warn_of_provisional_verdict(outcome);
        }
        if self.case.replays_every_run {
            return self.recordings.confirm_always(self.scenario, self.limits, outcome);
        }
        self.recordings.confirm(self.scenario, self.limits, outcome)
    }

    /// Runs some of a test's passing cases again.
    ///
    /// # Errors
    ///
    /// The message, if the test's Raft or state machine is not deterministic.
    pub(crate) fn check_determinism(&self, outcome: &Outcome) -> Result<(), String> {
        match determinism::finding(self.scenario, self.case, self.limits, outcome) {
            Some(lines) => Err(format!("{}\nreplay: {}", lines.join("\n"), self.line_without_file())),
            None => Ok(()),
        }
    }

    /// Looks near a run that has passed, if it takes the place of the failed run of a replay line.
    ///
    /// # Errors
    ///
    /// The message, if its scenario fails with a further seed.
    pub(crate) fn check_nearby(&self, outcome: &Outcome, expected: Option<NamedRun>) -> Result<(), String> {
        let found = replay::after_pass(self.scenario, outcome, expected.map(|run| run.digest));
        let Some((found, expected)) = found.zip(expected) else { return Ok(()) };

        // The further seed would draw another case, but the same line leads to it again.
        replay::first_failure(self.source, expected);
        let failure = Failure { scenario: &found.scenario, recordings: found.recordings.clone(), ..*self };
        Err(format!("{}\n{}", replay::heading_of(&found), failure.of_outcome(&found.outcome)))
    }

    /// Shrinks a run that has not met its expectation, writes capsule and report, and returns the message.
    pub(crate) fn of_outcome(&self, outcome: &Outcome) -> String {
        inspection::open_failure(self.scenario, self.case, self.limits, &self.recordings);
        let without_file = |finding: String| {
            let offers = self.offers_for_test(Tool::all_for(outcome), None).join("\n");
            format!("{finding}\n{offers}\nreplay: {}", self.line_with_digest(outcome.digest))
        };
        if outcome.verdict == Verdict::Undecided {
            return without_file(report::verdict_lines(self.scenario, outcome).join("\n"));
        }

        let Some(violation) = outcome.violation() else { return self.of_missing_violation(outcome) };
        if let Some(Facts::TestFailed { message }) = violation.facts.as_deref() {
            return without_file(message.lines().map(report::clipped).collect::<Vec<_>>().join("\n  "));
        }

        let identity = Identity {
            caller: self.caller,
            source: self.source,
            folder: self.folder.to_path_buf(),
            title: report::title(self.scenario),
            bug: self.scenario.mutation.clone(),
            property: violation.property,
        };

        let mut reported = RunningTest::with(|test| test.reported_failures.take());
        let message =
            match reported.iter().find(|earlier| earlier.identity == identity && earlier.capsule.exists()) {
                Some(earlier) if earlier.digest == outcome.digest => earlier.message.clone(),
                Some(earlier) => format!(
                    "this case breaks {}, as an earlier one did:\n{}",
                    violation.property, earlier.message
                ),
                None => match self.shrink_and_write(outcome) {
                    Ok(WrittenFailure { capsule, lines, offers, replay }) => {
                        let message = format!("{}\nreplay: {replay}", [lines, offers].concat().join("\n"));
                        reported.push(ReportedFailure {
                            identity,
                            digest: outcome.digest,
                            capsule,
                            message: message.clone(),
                        });
                        message
                    }
                    Err(error) => format!("FAIL {violation}\n{error}"),
                },
            };
        RunningTest::with(|test| test.reported_failures.set(reported));
        message
    }

    /// Returns the message about a run that has no verdict.
    pub(crate) fn of_no_verdict(&self, why: &Unavailable) -> String {
        inspection::open_failure(self.scenario, self.case, self.limits, &self.recordings);
        let offer = self.offers_for_test(&[Tool::Explain], None).concat();
        format!("{why}\n{offer}\nreplay: {}", self.line_without_file())
    }

    /// Shrinks a run that has a violation, and writes its capsule and its report.
    pub(super) fn shrink_and_write(&self, outcome: &Outcome) -> Result<WrittenFailure, Unavailable> {
        let findings = OnceCell::new();
        let shrink = |capsule: &mut Capsule| {
            capsule.test = self.test();
            self.investigate(capsule, outcome).map(|found| drop(findings.set(found)))
        };
        // The usual report makes its own run, which lacks the commands, and may pass if runs differ.
        let has_usual_page = |found: &Findings| {
            found.is_steady && !found.run.as_ref().is_some_and(ExplainedRun::shows_commands)
        };
        let heading = &|capsule: &Capsule, _: Option<&Path>| {
            has_usual_page(findings.get()?).then(|| Heading::new(self.replay_of(capsule)))
        };
        let destination = Destination { folder: self.folder, name: None, heading };
        let saved = save(self.scenario, outcome, self.limits, &self.recordings, destination, shrink)?;
        let Saved { capsule, path, files, mut page } = saved.expect("the run has a violation");

        let findings = findings.get().expect("`save` has shrunk the capsule");
        let file = self.folder.join(capsule.file_name());
        let replay = self.replay_of(&capsule);
        if let Some(run) = &findings.run
            && !has_usual_page(findings)
        {
            page = run
                .write_page(file.with_extension("html"), &page::shown_run(&capsule), replay.clone())
                .map(Some);
        }

        let offers = match &path {
            Ok(path) => self.offers_for_file(path, outcome),
            Err(_) => self.offers_for_test(Tool::all_for(outcome), None),
        };
        let regression =
            (findings.is_steady && path.is_ok()).then(|| self.write_regression(&capsule)).flatten();

        let mut lines = self.explain(&capsule, findings);
        lines.push(file_line("capsule", path));
        lines.extend(stored_files_line(&file, files));
        lines.extend(regression.map(|written| file_line("file to commit", written)));
        lines.extend(page.transpose().map(|written| file_line("report", written)));
        Ok(WrittenFailure { capsule: file, lines, offers, replay })
    }

    /// Returns the finding in the shortest run of a capsule, and what has led to it.
    fn explain(&self, capsule: &Capsule, findings: &Findings) -> Vec<String> {
        let name = if capsule.reproduction.is_some() { "the minimal reproduction" } else { "the run" };
        let mut lines = vec![self.heading(&capsule.violation)];
        match &findings.run {
            Some(run) => {
                lines.extend(run.lines(run.outcome.violation().map(finding).unwrap_or_default(), name));
                lines.extend(conditions(&page::shown_run(capsule), &run.outcome, capsule.milder_disk()));
            }
            None => lines.extend(finding(&capsule.violation)),
        }

        if !findings.is_steady && !findings.run.as_ref().is_some_and(ExplainedRun::shows_nondeterminism) {
            let is_machine = self.scenario.test_code.machine
                && self.scenario.implementation.is_none()
                && capsule.violation.rule_id() != Some(RuleId::InvariantBroken);
            let subject = if is_machine { "state machine" } else { "code" };
            lines.push(format!(
                "warning: your {subject} is not deterministic: a second run with this seed differs, so the \
                 replay may differ too; {}",
                determinism::ADVICE
            ));
        }
        lines
    }

    /// Writes the scenario and report of a run after which the test itself failed, and returns the message.
    ///
    /// Nothing is shrunk: only the test knows whether a shorter run fails too.
    /// The next report of the test replaces the files.
    pub(crate) fn of_test(&self, message: &str) -> String {
        match self.run_of_test(message) {
            Ok(run) if run.outcome.violation().is_some() => self.write_whole_run(&run),
            Ok(_) => message.to_string(),
            Err(error) => format!("{message}\n{error}"),
        }
    }

    /// Repeats the steps of a test, and ends them with its message.
    pub(super) fn run_of_test(&self, message: &str) -> Result<ExplainedRun, Unavailable> {
        ExplainedRun::record(self.scenario, || {
            let mut keeper = page::keeper(self.scenario);
            let run = Run::unchecked(self.scenario).limits(self.limits).observer(&mut keeper);
            let outcome = run.failing_with(Facts::TestFailed { message: message.to_string() }).run()?;
            Ok((outcome, keeper.finish()))
        })
    }

    /// Writes the scenario and the report of a failed run that is not shrunk, and returns the message.
    pub(crate) fn write_whole_run(&self, run: &ExplainedRun) -> String {
        let ExplainedRun { outcome, kept, .. } = run;
        let violation = outcome.violation().expect("the run has a violation");
        inspection::open_failed_assertion(self.scenario, self.case, self.limits, outcome, kept);

        let name = match self.source {
            Source::WholeTest(seed) => format!("{}-{}.json", environment::scenario_name(), Seed(seed)),
            Source::Seed(_) | Source::File => format!("{}.json", environment::scenario_name()),
        };
        let path = self.folder.join(&name);
        let replay = self.test_line(&path, outcome.digest);
        let page = run.write_page(path.with_extension("html"), self.scenario, replay.clone());

        let shows = "The steps of a failed test, without the condition that failed: only the test has that."
            .to_string();
        let steps_only = Scenario { shows, ..self.scenario.clone() };

        let mut lines = vec![self.heading(violation)];
        lines.extend(run.lines(finding(violation), "the run"));
        lines.extend(conditions(self.scenario, outcome, None));
        lines.push(file_line("scenario", capsule::write(self.folder, &name, &steps_only.to_text())));
        lines.extend(stored_files_line(&path, capsule::store_files(self.scenario, &path)));
        lines.push(file_line("report", page));
        lines.extend(self.offers_for_test(Tool::ALL, Some(&path)));
        lines.push(format!("replay: {replay}"));
        lines.join("\n")
    }

    /// Writes a scenario whose expected violation did not occur, and returns the message.
    fn of_missing_violation(&self, outcome: &Outcome) -> String {
        let name = format!("{}-{:016x}.json", environment::scenario_name(), outcome.digest);
        let replay = self.replay(&self.folder.join(&name), outcome.digest, |path| {
            Replay { scenario: Some(path), ..program() }.line(outcome.seed, &Fingerprint::of(outcome))
        });

        let mut lines = report::verdict_lines(self.scenario, outcome);
        lines.push(file_line("scenario", capsule::write(self.folder, &name, &self.scenario.to_json())));
        lines.extend(self.offers_for_file(&self.folder.join(&name), outcome));
        lines.push(format!("replay: {replay}"));
        lines.join("\n")
    }

    fn heading(&self, violation: &Violation) -> String {
        let property = report::on_node(violation.property.name(), self.scenario.implementation.as_deref());
        let seed = match self.source {
            Source::Seed(seed) | Source::WholeTest(seed) => Seed(seed),
            Source::File => self.scenario.seed,
        };

        format!("FAIL {}  {}", escaped(&property), self.case.run_name(seed))
    }
}

/// Prints the violation of a run before the replay that confirms it, which can take minutes.
pub(crate) fn warn_of_provisional_verdict(outcome: &Outcome) {
    if let Some(Violation { property, .. }) = outcome.violation() {
        environment::warn(&format!(
            "provisional verdict: the run violates {property}; replaying it to confirm that"
        ));
    }
}

fn finding(violation: &Violation) -> Vec<String> {
    let mut lines = report::finding(violation);
    lines.extend(violation.cause.iter().map(|cause| format!("  cause: {}", report::clipped(cause))));
    lines
}

/// Returns whether a scenario runs code that the program `seaworthy` does not have.
pub(crate) const fn needs_test(scenario: &Scenario) -> bool {
    scenario.implementation.is_some() || !scenario.test_code.is_empty()
}

/// Returns the line that names a file, or says why it is missing.
pub(super) fn file_line(label: &str, written: Result<PathBuf, impl Display>) -> String {
    escaped(&match written {
        Ok(path) => format!("{label}: {}", absolute(&path).display()),
        Err(error) => format!("could not write the {label}: {error}"),
    })
}

/// A test runs in the directory of its package, and the user may be in another one.
fn absolute(path: &Path) -> PathBuf {
    std::path::absolute(path).unwrap_or_else(|_| path.to_path_buf())
}
