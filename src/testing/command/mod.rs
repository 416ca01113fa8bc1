//! The shell command that runs the current test again.
//!
//! Pasted in the folder where the tests were started, it builds the same test program and runs the same test.
//! A replay succeeds only if a test has run and passed, except on Windows, whose shells cannot check that.

mod build;
mod harness;
mod manifest;
mod usual_features;

pub(super) use harness::{TestThread, is_only_test};

use super::RunningTest;
use super::environment::{self, DIGEST, FILE, FIRST_FAILURE, NamedRun, SEED, variable};
use build::Build;
use harness::Selection;
use seaworthy_failure::report::{Shell, Tool, Variables, argument, quoted};
use seaworthy_scenario::Seed;
use std::path::Path;
use std::sync::Arc;

/// The command that runs the current test again.
#[derive(Clone, Debug, Default)]
pub(crate) struct TestCommand {
    /// The variables that the test depends on.
    variables: Variables,
    /// The thread of the test, if another one may write the line.
    thread: Option<Arc<TestThread>>,
}

impl TestCommand {
    pub(super) fn set(&mut self, name: &str, value: &str) {
        self.variables.append(name, value);
    }

    /// Lets another thread write the line of the current test.
    pub(super) fn for_any_thread(self) -> Self {
        let thread =
            RunningTest::with(|test| Arc::clone(test.thread.get_or_init(|| TestThread::current().into())));
        Self { thread: Some(thread), ..self }
    }

    /// Adds the run that the line must give.
    pub(super) fn expecting(mut self, run: NamedRun) -> Self {
        self.variables.prepend(DIGEST, run);
        self
    }

    /// Returns the line that runs the test with one seed.
    pub(crate) fn with_seed(&self, seed: u64) -> String {
        self.clone().seeded(Some(seed)).line()
    }

    /// Returns the line that runs the test with one file.
    /// A relative path begins at the package, where Cargo starts tests.
    pub(crate) fn with_file(&self, path: &Path) -> String {
        let mut command = self.clone();
        command.variables.prepend(FILE, argument(path));
        command.seeded(environment::seed()).line()
    }

    /// Adds the seed of the test, if it needs one.
    pub(super) fn seeded(mut self, seed: Option<u64>) -> Self {
        if let Some(seed) = seed {
            self.variables.prepend(SEED, Seed(seed));
        }
        self
    }

    /// Returns the line that runs the whole test.
    pub(super) fn line(&self) -> String {
        let build = Build::of_this_program();
        let selection = self.thread.as_deref().map_or_else(Selection::of_this_test, Selection::of_thread);
        if let Some(test) = &selection.test
            && environment::is_under_nextest()
        {
            return self.cargo("nextest run", &nextest_arguments(build, test, &selection));
        }

        let command = self.cargo("test", &test_arguments(build, &selection));
        if selection.has_harness && Shell::LOCAL == Shell::Posix {
            return format!("{command} {}", demand_of_a_pass(build));
        }
        command
    }

    /// Returns the labelled lines that open a file in these tools, or without one the test's first failure.
    pub(super) fn inspection_lines(&self, tools: &[Tool], file: Option<&Path>) -> Vec<String> {
        tools.iter().map(|tool| tool.line(&self.opening(*tool, file))).collect()
    }

    /// Returns the command of one such line. A pipe, nextest or a fork would take the terminal away.
    pub(super) fn opening(&self, tool: Tool, file: Option<&Path>) -> String {
        let mut command = self.clone();
        command.variables.prepend(tool.variable(), file.map_or_else(|| FIRST_FAILURE.to_string(), argument));
        if environment::is_forked() {
            command.set("PROPTEST_FORK", "false");
            command.set("PROPTEST_TIMEOUT", "0");
        }
        command.cargo("test", &arguments_for(tool))
    }

    /// Returns a command of Cargo for the test's package, quoted for a shell.
    fn cargo(&self, subcommand: &str, arguments: &[String]) -> String {
        let mut variables = self.variables.clone();
        if let Some(path) = environment::stored_files() {
            variables.append(environment::USE_FILES, argument(&path));
        }
        // A test may be behind a `cfg` that is no feature.
        if let Some(flags) = variable("RUSTFLAGS").filter(|flags| flags.contains("--cfg")) {
            variables.append("RUSTFLAGS", flags);
        }

        let build = Build::of_this_program();
        let mut words = vec![variables.cargo(subcommand, Shell::LOCAL)];
        // With Cargo's first resolver, options for features apply to the package of the folder, despite `-p`.
        let has_feature_options = build.lacks_default_features || !build.features.is_empty();
        if let Some(path) = manifest::path_to_name(has_feature_options || package_id(build).is_none()) {
            words.push(format!("--manifest-path {}", quoted(&argument(&path))));
        }
        words.extend(arguments.iter().map(|word| quoted(word)));
        words.join(" ")
    }
}

/// Returns the arguments of `cargo test` with which the current test can start a tool in its package.
pub(super) fn arguments_for(tool: Tool) -> Vec<String> {
    let selection = Selection::of_this_test();
    let mut words = test_arguments(Build::of_this_program(), &selection);

    // With more threads, the harness interrupts a session after a minute to say that the test is slow.
    if tool == Tool::Debug && selection.has_harness {
        if !words.iter().any(|word| word == "--") {
            words.push("--".to_string());
        }
        words.push("--test-threads=1".to_string());
    }
    words
}

fn test_arguments(build: &Build, selection: &Selection) -> Vec<String> {
    let mut words = cargo_options(build, "--profile");

    let mut filters = selection.filters.clone();
    if let Some(test) = &selection.test {
        words.push(test.clone());
        filters = vec!["--exact".to_string()];
    }
    if selection.runs_ignored {
        filters.push("--include-ignored".to_string());
    }
    if !filters.is_empty() {
        words.push("--".to_string());
        words.extend(filters);
    }
    words
}

/// Returns a pipe that fails unless a test has passed. `cargo test` also succeeds if it finds no test, and
/// has no option to change that.
fn demand_of_a_pass(build: &Build) -> String {
    // Without a target, several programs run, and Cargo stops after the first that fails.
    let reset = if build.target.is_empty() { "/^running [1-9]/ {ok=0} " } else { "" };
    let end = r#"END {if (!ok) {print "NOT PASSED"; exit 101}}"#;
    // With a colon in place of the dot, a search for a pass would find this line in the log of a failure.
    format!("| awk '1; {reset}/^test result. ok. [1-9]/ {{ok=1}} {end}'")
}

fn nextest_arguments(build: &Build, test: &str, selection: &Selection) -> Vec<String> {
    let mut words = cargo_options(build, "--cargo-profile");
    if selection.runs_ignored {
        words.push("--run-ignored=all".to_string());
    }

    // Without capture, a replay that passes shows its warnings.
    words.extend(["--no-tests=fail", "--no-capture", "-E"].map(String::from));
    words.push(format!("test(={test})"));
    words
}

/// Returns the value for `-p`, if there is one that names only the test's package.
fn package_id(build: &Build) -> Option<String> {
    manifest::package_id(variable("CARGO_PKG_NAME").or_else(|| build.package.clone())?)
}

/// Returns the options with which Cargo builds the test program.
fn cargo_options(build: &Build, profile_option: &str) -> Vec<String> {
    let mut features = Vec::new();
    if build.lacks_default_features {
        features.push("--no-default-features".to_string());
    }
    if !build.features.is_empty() {
        features.extend(["--features".to_string(), build.features.join(",")]);
    }

    let mut words = Vec::new();
    if let Some(package) = package_id(build) {
        words.extend(["-p".to_string(), package]);
    }
    words.extend_from_slice(&build.target);
    words.extend(features);

    match build.profile.as_deref() {
        None | Some("debug") => {}
        Some("release") => words.push("--release".to_string()),
        Some(profile) => words.extend([profile_option.to_string(), profile.to_string()]),
    }
    if let Some(platform) = &build.platform {
        words.extend(["--target".to_string(), platform.clone()]);
    }
    words
}
