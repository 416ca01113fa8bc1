//! What the tests of failures share.

use proptest::test_runner::{RngSeed, TestError, TestRunner};
use seaworthy::prelude::*;
use seaworthy_failure::capsule::Capsule;
use std::path::{Path, PathBuf};

/// The label of the line that names a capsule.
pub(crate) const CAPSULE: &str = "capsule";

/// Runs a test that must panic, and returns its message.
#[track_caller]
pub(crate) fn failure(test: impl FnOnce()) -> String {
    in_posix_form(sim_core::catch_panic(test).expect_err("the test must fail").message)
}

/// Moves the variables of each command for Windows to its start, where the other systems print them.
pub(crate) fn in_posix_form(mut message: String) -> String {
    if cfg!(windows) {
        let setting = regex::Regex::new(r#"cargo test --config "env\.(\w+)(?:\.value)?='([^']*)'""#).unwrap();
        while setting.is_match(&message) {
            message = setting.replace(&message, "$1=$2 cargo test").into_owned();
        }
    }
    message
}

/// Returns a runner with a fixed seed, and without a regression file.
pub(crate) fn runner(cases: u32) -> TestRunner {
    TestRunner::new(fixed(cases))
}

/// Returns settings with which proptest draws the same cases each time.
pub(crate) fn fixed(cases: u32) -> ProptestConfig {
    ProptestConfig { cases, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..Default::default() }
}

/// Runs a search that must fail, and returns its message.
#[track_caller]
pub(crate) fn found(search: impl Strategy<Value = Scenario>) -> String {
    let (TestError::Fail(message, _) | TestError::Abort(message)) =
        runner(256).run(&search, |scenario| check(&scenario)).expect_err("the search must fail");
    in_posix_form(message.to_string())
}

/// Returns the rest of the last line that begins with a label.
#[track_caller]
pub(crate) fn line<'a>(message: &'a str, label: &str) -> &'a str {
    message
        .lines()
        .rev()
        .find_map(|line| line.strip_prefix(label))
        .unwrap_or_else(|| panic!("no `{label}` in {message}"))
}

/// Returns the path of the capsule that a message names.
pub(crate) fn capsule_path(message: &str) -> &Path {
    Path::new(line(message, &format!("{CAPSULE}: ")))
}

pub(crate) fn capsule(message: &str) -> Capsule {
    Capsule::parse(&std::fs::read_to_string(capsule_path(message)).unwrap()).unwrap()
}

/// Returns a new, empty folder.
pub(crate) fn folder(name: &str) -> PathBuf {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join("library").join(name);
    drop(std::fs::remove_dir_all(&folder));
    std::fs::create_dir_all(&folder).unwrap();
    folder
}

#[track_caller]
pub(crate) fn assert_has(message: &str, parts: &[&str]) {
    for part in parts {
        assert!(message.contains(part), "no `{part}` in:\n{message}");
    }
}

/// Runs another test of this program with the variables at the start of a replay line.
/// Returns whether it has passed, and all that it has printed.
pub(crate) fn paste(test: &str, line: &str) -> (bool, String) {
    let variables = line.split_whitespace().map_while(|word| word.split_once('='));
    let mut command = std::process::Command::new(std::env::current_exe().unwrap());
    command.args(["--exact", "--include-ignored", test]).env("SEAWORTHY_SHRINK", "0").envs(variables);

    let output = command.output().unwrap();
    (output.status.success(), String::from_utf8([output.stderr, output.stdout].concat()).unwrap())
}
