//! Reports the failure of a driven cluster once, although proptest runs a failing test many times.
//!
//! proptest has no hook for the end of its shrinking, but it then drops the value tree of `seeds()`, which
//! owns an `OpenCase`. Until then, each failure only replaces the one before it, and its panic is not
//! printed. The last one has the smallest input with which a cluster has failed.
//!
//! Without `seeds()`, no failure is known to be the last. So the first gets a report, and the others a line.

#![expect(clippy::print_stderr, reason = "the harness shows this only if the test fails")]

use crate::testing::case::TestCase;
use crate::testing::failure::{FOLDER, Failure};
use crate::testing::replay::{RunNumber, Source};
use crate::testing::{RunningTest, environment};
use core::panic::Location;
use seaworthy_failure::recordings::Recordings;
use seaworthy_failure::report::clipped;
use seaworthy_outcome::Outcome;
use seaworthy_record::violation::Property;
use seaworthy_runner::Limits;
use seaworthy_scenario::Scenario;
use std::path::Path;

/// The run of a driven cluster that is over.
pub(super) struct DrivenRun {
    pub(super) scenario: Scenario,
    pub(super) case: TestCase,
    pub(super) recordings: Recordings,
    pub(super) source: Source,
    pub(super) number: RunNumber,
    pub(super) started_at: &'static Location<'static>,
}

/// Why a driven run has failed.
pub(super) enum Cause {
    /// A check has failed. The heading says when.
    Check { heading: String, outcome: Box<Outcome> },
    /// A condition that only the test can evaluate is false.
    Condition(String),
    /// The test has panicked.
    Panic(String),
}

/// The failures of proptest's current case.
#[derive(Default)]
pub(in crate::testing) struct CaseFailures {
    /// The replay line of the first failure, which a replay meets too.
    first: Option<String>,
    #[cfg_attr(not(feature = "strategy"), expect(dead_code, reason = "only proptest has cases"))]
    last: Option<(DrivenRun, Cause)>,
    /// Whether a cluster has failed in the current run of the test. Its panic then drops the other clusters.
    has_run_failed: bool,
}

impl CaseFailures {
    /// Takes the failures out of the running test. Returns `None` if no case is open.
    fn take() -> Option<Self> {
        RunningTest::with(|test| test.case_failures.take())
    }

    fn put_back(self) {
        RunningTest::with(|test| test.case_failures.set(Some(self)));
    }
}

impl Cause {
    /// Returns one line that begins as the report does, so that `should_panic` can match either.
    fn summary(&self) -> String {
        let (property, sentence) = match self {
            Self::Check { outcome, .. } => match outcome.violation() {
                Some(violation) => (violation.property, violation.first_line()),
                None => (Property::Expectation, "the run does not have the expected result".to_string()),
            },
            Self::Condition(reason) | Self::Panic(reason) => {
                (Property::Expectation, reason.lines().next().unwrap_or_default().to_string())
            }
        };
        clipped(&format!("FAIL {property}: {}", sentence.trim_end_matches(':')))
    }
}

impl DrivenRun {
    pub(super) fn failure(&self) -> Failure<'_> {
        Failure {
            scenario: &self.scenario,
            case: &self.case,
            limits: Limits::of(&self.scenario),
            recordings: self.recordings.clone(),
            source: self.source,
            number: self.number,
            folder: Path::new(FOLDER),
            caller: self.started_at,
        }
    }

    /// Ends the test with the report, or with a summary and the replay line if the report comes later.
    #[track_caller]
    pub(super) fn fail(self, cause: Cause) -> ! {
        if let Some(case) = CaseFailures::take() {
            let summary = cause.summary();
            let replay = self.defer(case, cause);
            // proptest appends a full stop, which must not end up in the command to paste.
            panic!("{summary}\nthe report above may show a shorter run\nreplay: {replay}\n");
        }

        let message = self.report(&cause);
        let _muted = self.has_failed_before().then(|| {
            self.print_repetition(&cause);
            MutedPanics::new()
        });
        panic!("{message}");
    }

    /// Reports a panic of the test, now or at the end of its case.
    pub(super) fn report_panic(self, reason: String) {
        let cause = Cause::Panic(reason);
        match CaseFailures::take() {
            Some(case) if case.has_run_failed => case.put_back(),
            Some(case) => drop(self.defer(case, cause)),
            None if self.has_failed_before() => {}
            None => eprintln!("{}", self.report_without_panic(&cause)),
        }
    }

    /// Prints a further failure outside a case. proptest may be shrinking, or the test may now end.
    fn print_repetition(&self, cause: &Cause) {
        eprintln!("again: {}\nreplay: {}", cause.summary(), self.replay_line(cause));
        if !RunningTest::with(|test| test.has_advised_seeds.replace(true)) {
            eprintln!("to get only one report from a property test, make `seeds()` its first argument");
        }
    }

    fn has_failed_before(&self) -> bool {
        RunningTest::with(|test| test.failed_cluster.replace(Some(self.started_at))) == Some(self.started_at)
    }

    /// Makes this the failure that its case reports, and prints it at once if it is the first. Returns the
    /// replay line.
    fn defer(self, case: CaseFailures, cause: Cause) -> String {
        sim_core::mute_panics(true);
        let replay = case.first.unwrap_or_else(|| {
            let replay = self.replay_line(&cause);
            let lines = [cause.summary(), format!("replay: {replay}")];
            environment::warn_with_lines("proptest has found a failure, and shrinks its input", &lines);
            replay
        });

        let first = Some(replay.clone());
        CaseFailures { first, last: Some((self, cause)), has_run_failed: true }.put_back();
        replay
    }

    fn replay_line(&self, cause: &Cause) -> String {
        let failure = self.failure();
        let digest = match cause {
            Cause::Check { outcome, .. } => Some(outcome.digest),
            Cause::Condition(reason) | Cause::Panic(reason) => {
                let run = sim_core::catch_panic(|| failure.run_of_test(reason));
                run.ok().and_then(Result::ok).map(|run| run.outcome.digest)
            }
        };
        digest.map_or_else(|| failure.line_without_file(), |digest| failure.line_with_digest(digest))
    }

    fn report(&self, cause: &Cause) -> String {
        match cause {
            Cause::Check { heading, outcome } => format!("{heading}{}", self.failure().of_outcome(outcome)),
            Cause::Condition(reason) | Cause::Panic(reason) => self.failure().of_test(reason),
        }
    }

    /// Does the same in a destructor, where a second panic would abort all tests.
    fn report_without_panic(&self, cause: &Cause) -> String {
        sim_core::catch_panic(|| self.report(cause)).unwrap_or_else(|panic| {
            format!("{}\nreplay: {}", panic.message, self.failure().line_without_file())
        })
    }
}

/// Ends the test with a message that is complete. Within a case, proptest prints only the last one.
#[track_caller]
pub(super) fn fail_with(message: &str) -> ! {
    let Some(case) = CaseFailures::take() else { panic!("{message}") };
    CaseFailures { last: None, has_run_failed: true, ..case }.put_back();
    sim_core::mute_panics(true);
    panic!("at {}: {message}\n", Location::caller());
}

/// Keeps the panics of this thread from being printed.
struct MutedPanics;

impl MutedPanics {
    fn new() -> Self {
        sim_core::mute_panics(true);
        Self
    }
}

impl Drop for MutedPanics {
    fn drop(&mut self) {
        sim_core::mute_panics(false);
    }
}

/// A case that proptest is running or shrinking. Dropping it prints the report of its last failure.
#[cfg(feature = "strategy")]
pub(crate) struct OpenCase(());

#[cfg(feature = "strategy")]
impl OpenCase {
    /// Opens a case, unless one is open.
    pub(crate) fn new() -> Option<Self> {
        let open = CaseFailures::take();
        let new = open.is_none().then(|| Self(()));
        open.unwrap_or_default().put_back();
        new
    }

    /// Notes that the test runs again.
    pub(crate) fn begin_run(&self) {
        let Some(case) = CaseFailures::take() else { return };
        CaseFailures { has_run_failed: false, ..case }.put_back();
    }
}

#[cfg(feature = "strategy")]
impl Drop for OpenCase {
    fn drop(&mut self) {
        // Without proptest's runner, nothing has caught the panic, and nothing else prints it.
        let was_muted = sim_core::mute_panics(false);
        let uncaught = (was_muted && std::thread::panicking()).then(sim_core::take_last_panic).flatten();

        if let Some(CaseFailures { last: Some((run, cause)), .. }) = CaseFailures::take() {
            let report = run.report_without_panic(&cause);
            // The message of our own panic has the replay line.
            match report.rsplit_once("\nreplay: ") {
                Some((start, _)) if !matches!(cause, Cause::Panic(_)) => eprintln!("{start}"),
                _ => eprintln!("{report}"),
            }
        }
        if let Some(panic) = uncaught {
            eprintln!("{}", panic.message);
        }
    }
}
