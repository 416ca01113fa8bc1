//! Helpers for several tests.

use seaworthy_outcome::{Outcome, RunWarningKind, Verdict};
use seaworthy_runner::Run;
use seaworthy_scenario::Scenario;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::LazyLock;

/// The exit code of a bug in the program.
pub(crate) const INTERNAL_ERROR: i32 = 70;

/// Returns the root of the repository.
pub(crate) fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

/// Returns the example scenarios with their paths relative to `scenarios`, in the order of the paths.
pub(crate) fn example_scenarios() -> Vec<(PathBuf, Scenario)> {
    static EXAMPLES: LazyLock<Vec<(PathBuf, Scenario)>> = LazyLock::new(read_example_scenarios);
    EXAMPLES.clone()
}

fn read_example_scenarios() -> Vec<(PathBuf, Scenario)> {
    let directory = root().join("scenarios");
    let mut found = Vec::new();
    let mut directories = vec![directory.clone()];
    while let Some(next) = directories.pop() {
        for entry in std::fs::read_dir(&next).expect("the directory is readable") {
            let path = entry.expect("the directory is readable").path();
            let name = path.file_name().expect("entries have names").to_string_lossy().into_owned();
            if path.is_dir() {
                directories.push(path);
            } else if name.ends_with(".json") && name != "scenario.schema.json" {
                let scenario =
                    Scenario::read(&path).unwrap_or_else(|error| panic!("{}", error.render(false, 120)));
                found.push((
                    path.strip_prefix(&directory).expect("the file is in the directory").to_path_buf(),
                    scenario,
                ));
            }
        }
    }

    found.sort_by(|a, b| a.0.cmp(&b.0));
    assert!(!found.is_empty(), "there are no scenarios");
    found
}

/// Returns whether this build has the injected bug that the scenario names.
pub(crate) fn can_run(scenario: &Scenario) -> bool {
    scenario.mutation.is_none() || cfg!(feature = "mutations")
}

/// Parses a scenario with these fields, and three nodes unless they say otherwise. `LED` stands for steps
/// that wait until there is a leader, and bind it to `l` and two followers to `f` and `g`.
pub(crate) fn scenario(fields: &str) -> Scenario {
    let led = r#"{ "until": { "that": { "all": ["single_leader", { "terms_agree": { "among": "members" } }] }, "bind": "l" } },
        { "sleep": "60ms" }, { "bind": { "name": "f", "to": "follower 0" } }, { "bind": { "name": "g", "to": "follower 1" } }"#;
    let nodes = if fields.trim_start().starts_with("\"nodes\":") { "" } else { "\"nodes\": 3, " };
    let text = format!("{{ \"name\": \"story\", {nodes}{} }}", fields.replace("LED", led));
    Scenario::parse("story.json", &text).unwrap_or_else(|error| panic!("{}", error.render(false, 110)))
}

/// Runs the scenario with seed 1.
pub(crate) fn play(scenario: &Scenario) -> Outcome {
    Run::unchecked(scenario).seed(1).run().expect("no bug is named")
}

/// Returns the sentences about the waivers of a run and about what else went wrong in it, the worst first.
pub(crate) fn serious_warnings(outcome: &Outcome) -> Vec<String> {
    let mut lines = outcome.warning_lines(None);
    lines.retain(|line| line.kind.is_serious() && line.kind != RunWarningKind::IdleStep);
    lines.iter().map(ToString::to_string).collect()
}

/// Runs a scenario with these fields, which must pass.
#[track_caller]
pub(crate) fn passes(fields: &str) -> Outcome {
    let outcome = play(&scenario(fields));
    assert_eq!(outcome.verdict, Verdict::Passed, "{fields}: {:?}", outcome.violations);
    outcome
}

/// Runs a scenario with these fields from many seeds. It must pass with each.
#[track_caller]
pub(crate) fn always_passes(fields: &str) {
    let scenario = scenario(fields);
    for seed in 0..60 {
        let outcome = Run::unchecked(&scenario).seed(seed).run().expect("no bug is named");
        assert_eq!(outcome.verdict, Verdict::Passed, "seed {seed} of {fields}: {:?}", outcome.violations);
    }
}

/// Runs a scenario with these fields, which must fail with a message that contains `because`.
#[track_caller]
pub(crate) fn fails(fields: &str, because: &str) -> Outcome {
    let outcome = play(&scenario(fields));
    let violation = outcome.violation().unwrap_or_else(|| panic!("no violation: {fields}"));
    assert!(violation.what.contains(because), "{}", violation.what);
    outcome
}

/// Returns the program, to be started in the root of the repository. Environment variables that change its
/// output are removed.
pub(crate) fn program() -> Command {
    cleaned(Command::new(env!("CARGO_BIN_EXE_seaworthy")))
}

/// Returns the program, to be ended by signals. Tests that run in the background of a script ignore some,
/// which programs inherit.
#[cfg(unix)]
pub(crate) fn interruptible_program() -> Command {
    use signal_hook::consts::{SIGHUP, SIGINT, SIGTERM};
    use std::sync::{Arc, Once};

    // A handler that only sets a flag keeps the signal harmless here, and no program inherits a handler.
    static HANDLERS: Once = Once::new();
    HANDLERS.call_once(|| {
        for signal in [SIGHUP, SIGINT, SIGTERM] {
            let is_ignored = kill(&signal.to_string(), "$$");
            if is_ignored {
                signal_hook::flag::register(signal, Arc::default()).expect("the signal can be handled");
            }
        }
    });
    program()
}

/// Returns a shell that runs a script, with the program in its path.
#[cfg(unix)]
pub(crate) fn shell(script: &str) -> Command {
    let directory = Path::new(env!("CARGO_BIN_EXE_seaworthy")).parent().expect("a program is in a directory");
    let mut command = Command::new("sh");
    command.arg("-c").arg(format!("PATH='{}':$PATH\n{script}", directory.display()));
    cleaned(command)
}

/// Runs the program in a directory, with arguments that contain no spaces. It must end with `code`. Returns
/// its standard output, and then its standard error.
#[track_caller]
pub(crate) fn printed(directory: &Path, arguments: &str, code: i32) -> String {
    let output =
        program().current_dir(directory).args(arguments.split(' ')).output().expect("the program starts");
    let printed = text(&output.stdout) + &text(&output.stderr);
    assert_eq!(output.status.code(), Some(code), "{arguments}: {printed}");
    printed
}

/// Runs a command of the program on a new named pipe, which delivers a text once.
#[cfg(unix)]
#[expect(clippy::disallowed_methods, reason = "a program that opens the pipe twice hangs in real time")]
pub(crate) fn run_on_pipe(command: &str, pipe: &Path, text: String) -> std::process::Output {
    use std::process::Stdio;
    use std::thread;

    let _ = std::fs::remove_file(pipe);
    assert!(test_host::succeeds(Command::new("mkfifo").arg(pipe)), "a pipe can be made");
    let path = pipe.to_path_buf();
    thread::spawn(move || std::fs::write(path, text));

    let child = program().arg(command).arg(pipe).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn();
    let child = child.expect("the program starts");
    let id = child.id();
    let (sender, receiver) = std::sync::mpsc::channel();
    thread::spawn(move || sender.send(child.wait_with_output()));

    let Ok(output) = receiver.recv_timeout(std::time::Duration::from_secs(60)) else {
        kill("KILL", id);
        panic!("`{command}` hangs at the pipe");
    };
    output.expect("it is our child")
}

/// Returns a new directory with these files.
pub(crate) fn directory_with(name: &str, files: &[(&str, &str)]) -> PathBuf {
    let directory = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
    let _ = std::fs::remove_dir_all(&directory);
    std::fs::create_dir_all(&directory).expect("a directory can be made");
    for (name, text) in files {
        std::fs::write(directory.join(name), text).expect("a file can be written");
    }
    directory
}

fn cleaned(mut command: Command) -> Command {
    let colours = ["NO_COLOR", "CLICOLOR_FORCE", "SEAWORTHY_COLOR"];
    let others = ["SEAWORTHY_QUIET", "SEAWORTHY_VIEW", "SEAWORTHY_JOBS", "SEAWORTHY_FORMAT"];
    for variable in colours.iter().chain(&others) {
        command.env_remove(variable);
    }
    command.current_dir(root());
    command
}

/// Returns the error about a missing file, in the words of this system.
pub(crate) fn not_found(path: &str) -> String {
    format!("error: {path}: {}", std::fs::File::open(path).expect_err("the file is missing"))
}

pub(crate) fn text(bytes: &[u8]) -> String {
    String::from_utf8(bytes.to_vec()).expect("the output is UTF-8")
}

/// Finds a line of the documentation in `rest` and returns the text after it. `…` in the line stands for any
/// text.
#[cfg(any(feature = "mutations", all(target_os = "linux", target_arch = "x86_64")))]
pub(crate) fn rest_after<'a>(mut rest: &'a str, line: &str) -> Option<&'a str> {
    for part in line.split('…').filter(|part| !part.is_empty()) {
        rest = &rest[rest.find(part)? + part.len()..];
    }
    Some(rest)
}

/// Sends a signal to a process or a group, and returns whether it exists. Small systems have `kill` only in
/// the shell.
#[cfg(unix)]
pub(crate) fn kill(signal: &str, target: impl std::fmt::Display) -> bool {
    test_host::succeeds(Command::new("sh").args(["-c", &format!("kill -{signal} {target}")]))
}

/// Asserts that a generated file of the repository has this text. With SEAWORTHY_BLESS=1, writes it.
pub(crate) fn assert_current(path: &str, text: &str) {
    let file = root().join(path);
    // Other tests may be reading the file.
    let is_current = std::fs::read_to_string(&file).is_ok_and(|found| found == text);
    if !is_current && std::env::var_os("SEAWORTHY_BLESS").is_some() {
        std::fs::write(&file, text).expect("the file can be written");
    }
    let found = std::fs::read_to_string(file).expect("the file is readable");
    let difference = found.lines().zip(text.lines()).find(|(old, new)| old != new);
    assert!(found == text, "{path} is out of date ({difference:?}). Regenerate it: SEAWORTHY_BLESS=1");
}

/// Returns a saved random scenario that fails with a bug, for tests whose figures depend on the exact run.
#[cfg(feature = "mutations")]
pub(crate) fn saved_draw(bug: &str) -> (PathBuf, Scenario) {
    let path = root().join(format!("tests/it/drawn/{bug}.json"));
    let scenario = Scenario::read(&path).expect("the scenario is valid");
    (path, scenario)
}
