//! The lines that replay, explain and debug the failure of a test.

use super::{Failure, absolute, needs_test};
use crate::testing::case::TestCase;
use crate::testing::command::{TestCommand, arguments_for};
use crate::testing::environment::{self, FILE, NamedRun, TRIAL};
use crate::testing::replay::Source;
use crate::testing::used_seeds;
use seaworthy_failure::capsule::{Capsule, RustTest};
use seaworthy_failure::report::{Replay, Tool, argument};
use seaworthy_outcome::Outcome;
use seaworthy_scenario::Seed;
use std::path::{Path, PathBuf};

impl Failure<'_> {
    /// Returns the line that replays a capsule.
    pub(super) fn replay_of(&self, capsule: &Capsule) -> String {
        let path = self.folder.join(capsule.file_name());
        self.replay(&path, capsule.digest.digest, |path| {
            Replay { capsule: Some(path), ..program() }.command("replay", None)
        })
    }

    /// Returns the line that replays the failure in a file.
    /// Without a seed and code of the user, that is the program's `command`.
    pub(super) fn replay(&self, file: &Path, digest: u64, command: impl FnOnce(PathBuf) -> String) -> String {
        if self.source == Source::File && !needs_test(self.scenario) {
            command(absolute(file))
        } else {
            self.test_line(file, digest)
        }
    }

    /// Returns the line that runs the test again. `file` holds the run.
    pub(super) fn test_line(&self, file: &Path, digest: u64) -> String {
        match self.source {
            Source::File => self.command().expecting(NamedRun::only(digest)).with_file(file),
            Source::Seed(_) | Source::WholeTest(_) => self.line_with_digest(digest),
        }
    }

    pub(in crate::testing) fn line_with_digest(&self, digest: u64) -> String {
        let run = self.number.note_failure(self.source, digest);
        self.line_of(&self.command().expecting(run))
    }

    /// Returns the line for a failure that has no digest, such as a mistake in the test.
    pub(crate) fn line_without_file(&self) -> String {
        self.line_of(&self.command())
    }

    fn line_of(&self, command: &TestCommand) -> String {
        match self.source {
            Source::Seed(seed) => command.with_seed(seed),
            Source::WholeTest(_) | Source::File => command.line(),
        }
    }

    fn command(&self) -> TestCommand {
        command_for(self.case, self.source)
    }

    /// Returns the lines that explain and debug the run in a file.
    ///
    /// They lead the test only as far as the code of this run, which may depend on its seed and its position.
    pub(super) fn offers_for_file(&self, file: &Path, outcome: &Outcome) -> Vec<String> {
        let mut command = self.case.command.clone();
        if self.source != Source::File {
            let run = self.number.note_failure(self.source, outcome.digest);
            if run.number > 1 {
                command = command.expecting(run).seeded(self.seed());
            } else if used_seeds::is_drawn() {
                command = command.seeded(self.seed_outside_search());
            }
        }
        command.inspection_lines(Tool::all_for(outcome), Some(file))
    }

    /// Returns the same for a failure that no file holds, so that the test must run up to it.
    /// `file` has its scenario, if one was written.
    pub(super) fn offers_for_test(&self, tools: &[Tool], file: Option<&Path>) -> Vec<String> {
        let mut command = self.command().seeded(self.seed().or_else(environment::seed));
        if self.source == Source::File
            && let Some(file) = file.map(Path::to_path_buf).or_else(environment::file)
        {
            command.set(FILE, &argument(&file));
        }
        command.inspection_lines(tools, None)
    }

    /// Describes the test for its capsule, unless the program `seaworthy` can run that alone.
    pub(super) fn test(&self) -> Option<RustTest> {
        let seed = self.seed_outside_search().map(Seed);
        needs_test(self.scenario).then(|| RustTest::new(arguments_for(Tool::Debug), seed))
    }

    const fn seed(&self) -> Option<u64> {
        match self.source {
            Source::Seed(seed) => Some(seed),
            Source::WholeTest(_) | Source::File => None,
        }
    }

    /// Returns the seed of the test, unless it has a search, whose cases all have the same code.
    const fn seed_outside_search(&self) -> Option<u64> {
        if self.case.search_scope.is_some() { None } else { self.seed() }
    }
}

/// Returns the command for a run of a case, without its seed or its file.
pub(in crate::testing) fn command_for(case: &TestCase, source: Source) -> TestCommand {
    let mut command = case.command.clone();
    if let Some(trial) = &case.trial {
        command.set(TRIAL, &trial.to_string());
    }
    // A search skips the copies of a replayed case. Only proptest can skip those of other tests.
    if matches!(source, Source::Seed(_)) && case.search_scope.is_none() && used_seeds::is_drawn() {
        command.set("PROPTEST_CASES", "1");
        // By default, proptest takes four steps of shrinking for each case, and runs 256 cases.
        command.set("PROPTEST_MAX_SHRINK_ITERS", "1024");
    }
    command
}

pub(super) fn program() -> Replay {
    Replay { program: "seaworthy".to_string(), ..Replay::default() }
}
