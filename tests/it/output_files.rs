//! Commands check where they write before they run, and never write over their inputs.

use crate::support::{program, text};
use std::fs;
use std::path::PathBuf;
use std::process::Output;

/// Creates an empty directory with a scenario, a trace of it, and results.
fn directory(name: &str) -> PathBuf {
    let directory = PathBuf::from(env!("CARGO_TARGET_TMPDIR")).join("output_files").join(name);
    let _ = fs::remove_dir_all(&directory);
    fs::create_dir_all(directory.join("folder")).expect("a directory can be made");
    let write = |name: &str, text: &str| fs::write(directory.join(name), text).expect("it can be written");
    write("scenario.json", r#"{ "name": "short", "nodes": 1 }"#);
    write("log", "log");
    let at = |arguments: &[&str]| {
        let output = program().current_dir(&directory).args(arguments).output().expect("the program starts");
        assert_eq!(output.status.code(), Some(0), "{}", text(&output.stderr));
    };
    at(&["run", "scenario.json", "--trace", "trace.ndjson"]);
    at(&["fuzz", "scenario.json", "--runs", "3", "--seed", "1", "--results", "results.ndjson"]);
    directory
}

/// Every option that names an output, after a command that would run.
const OUTPUTS: [&str; 18] = [
    "run scenario.json --junit",
    "run scenario.json --trace",
    "run scenario.json --html",
    "run scenario.json --strace",
    "fuzz scenario.json --runs 3 --results",
    "fuzz scenario.json --runs 3 --junit",
    "merge results.ndjson --junit",
    "fuzz scenario.json --runs 3 --html",
    "fuzz scenario.json --runs 3 --cover-profile",
    "merge results.ndjson --html",
    "merge results.ndjson --output",
    "replay 1 --scenario scenario.json --trace",
    "replay 1 --scenario scenario.json --html",
    "replay 1 --scenario scenario.json --strace",
    "shrink scenario.json --output",
    "shrink scenario.json --save",
    "diff trace.ndjson trace.ndjson --html",
    "check-events trace.ndjson --trace",
];

/// These have no scenario or trace as their input.
const MORE: [&str; 4] =
    ["check-history log --html", "import log --output", "replay 1 --output", "replay scenario.json --junit"];

#[test]
fn every_option_that_names_an_output_is_tested_here() {
    for name in [
        "run",
        "fuzz",
        "merge",
        "replay",
        "shrink",
        "diff",
        "check-events",
        "import",
        "check-history",
        "show",
    ] {
        let help = program().args([name, "--help"]).output().expect("the program starts");
        let help = text(&help.stdout);
        // `--option <FILE>`, and what it does, in the rest of the line or in the next one.
        for (option, what) in help.split(" --").filter_map(|part| part.split_once(" <FILE>")) {
            let writes =
                ["Write ", "Also write ", "Append "].iter().any(|word| what.trim().starts_with(word));
            let is_tested =
                |command: &&str| command.starts_with(name) && command.ends_with(&format!("--{option}"));
            assert!(!writes || OUTPUTS.iter().chain(&MORE).any(is_tested), "{name} --{option}");
        }
    }
}

#[test]
#[ignore = "slow"]
fn outputs_that_cannot_be_written_are_refused_before_the_run() {
    let directory = directory("refused");
    let run = |command: &str, path: &str| -> Output {
        let command = command.split(' ').chain([path]);
        program().current_dir(&directory).args(command).output().expect("the program starts")
    };
    for command in OUTPUTS.into_iter().chain(MORE) {
        for (path, why) in
            [("folder", "directory"), ("missing/x", "missing"), ("scenario.json/x", "scenario.json")]
        {
            let output = run(command, path);
            let error = text(&output.stderr);
            assert_eq!(output.status.code(), Some(3), "{command} {path}: {error}");
            assert!(error.starts_with("error: ") && error.contains(why), "{command} {path}: {error}");
            assert_eq!(text(&output.stdout), "", "{command} {path}");
        }
    }
    for command in ["fuzz scenario.json --runs 3 --capsules", "merge results.ndjson --capsules"] {
        let output = run(command, "scenario.json/x");
        assert_eq!(output.status.code(), Some(3), "{}", text(&output.stderr));
    }
}

#[test]
#[ignore = "slow"]
fn an_output_never_replaces_an_input() {
    let directory = directory("inputs");
    let before = |name: &str| fs::read(directory.join(name)).expect("it is there");
    for command in OUTPUTS.into_iter().chain([MORE[0]]) {
        let input = command.split(' ').find(|word| word.contains('.') || *word == "log").expect("it has one");
        let bytes = before(input);
        #[cfg_attr(not(unix), expect(unused_mut, reason = "only Unix adds links"))]
        let mut names = vec![input.to_string(), format!("./folder/../{input}")];
        #[cfg(unix)]
        {
            let links = ["hard", "soft"].map(|kind| format!("{kind}_{input}"));
            let [hard, soft] = [&links[0], &links[1]].map(|name| directory.join(name));
            let _ = fs::remove_file(&hard);
            let _ = fs::remove_file(&soft);
            fs::hard_link(directory.join(input), hard).expect("links can be made");
            std::os::unix::fs::symlink(input, soft).expect("links can be made");
            names.extend(links);
        }

        for name in names {
            let arguments = command.split(' ').chain([name.as_str()]);
            let output =
                program().current_dir(&directory).args(arguments).output().expect("the program starts");
            let error = text(&output.stderr);
            assert_eq!(output.status.code(), Some(2), "{command} {name}: {error}");
            assert!(error.contains("must not name an input"), "{command} {name}: {error}");
            assert_eq!(before(input), bytes, "{command} {name}");
        }
    }

    let two = ["run", "scenario.json", "--trace", "new", "--html", "folder/../new"];
    let output = program().current_dir(&directory).args(two).output().expect("the program starts");
    assert!(text(&output.stderr).contains("--trace and --html must not name the same file"));
}

/// Root may write to every directory, unless it gives up that capability.
#[cfg(target_os = "linux")]
#[test]
#[ignore = "slow"]
fn a_read_only_directory_is_reported_before_the_run() {
    use std::os::unix::fs::PermissionsExt;

    let directory = directory("read_only");
    let folder = directory.join("folder");
    let protect = |mode| fs::set_permissions(&folder, fs::Permissions::from_mode(mode)).expect("it is ours");
    protect(0o555);

    let drop = "--bounding-set=-dac_override";
    let mut prefix = vec!["setpriv", drop];
    if !std::process::Command::new("setpriv")
        .args([drop, "true"])
        .status()
        .is_ok_and(|status| status.success())
    {
        if fs::write(folder.join("x"), "").is_ok() {
            test_host::skipped("this user may write to read-only directories");
            return;
        }
        prefix = vec!["env"];
    }
    let run = |arguments: &[&str]| {
        let mut command = std::process::Command::new(prefix[0]);
        command.args(&prefix[1..]).arg(program().get_program()).args(arguments).current_dir(&folder);
        command.output().expect("the program starts")
    };

    let fuzz = ["fuzz", "../scenario.json", "--runs", "3"];
    for option in ["--results", "--junit", "--capsules"] {
        let output = run(&[&fuzz[..], &[option, "x"]].concat());
        let error = text(&output.stderr);
        assert_eq!(output.status.code(), Some(3), "{option}: {error}");
        assert!(error.contains("Permission denied"), "{option}: {error}");
        assert_eq!(text(&output.stdout), "", "{option}");
    }

    // Without an output, a campaign needs no directory.
    let output = run(&fuzz);
    assert_eq!(output.status.code(), Some(0), "{}", text(&output.stderr));
    assert!(text(&output.stderr).contains("no capsules will be written"), "{}", text(&output.stderr));
    protect(0o755);
}
