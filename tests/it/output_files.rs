//! Commands check where they write before they run, and never write over their inputs.

use crate::support::{program, root, text};
use std::fs;
use std::path::{Path, PathBuf};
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
const OUTPUTS: [&str; 17] = [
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
    "diff trace.ndjson trace.ndjson --html",
    "check-events trace.ndjson --trace",
];

/// These have no scenario or trace as their input.
const MORE: [&str; 4] =
    ["check-history log --html", "import log --output", "replay 1 --output", "regress scenario.json --junit"];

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

/// Runs a command in a directory, and returns its exit code and its standard error.
fn ends(directory: &Path, command: &str) -> (Option<i32>, String) {
    let output =
        program().current_dir(directory).args(command.split(' ')).output().expect("the program starts");
    (output.status.code(), text(&output.stderr))
}

#[test]
#[ignore = "slow"]
fn no_output_replaces_an_input_of_another_command() {
    let directory = directory("kinds");
    let scenario = r#"{ "name": "mine", "nodes": 3 }"#;
    let utf16 = format!("\u{feff}{scenario}").encode_utf16().flat_map(u16::to_le_bytes).collect();
    let inputs: [Vec<u8>; 9] = [
        format!("\u{feff}{scenario}").into(),
        utf16,
        "0\t:invoke\t:read\tnil\n".into(),
        "{:process 0, :type :invoke, :f :read}\n".into(),
        r#"{"format": "seaworthy-events", "version": 1, "nodes": 3}"#.into(),
        r#"{"capsule_version": 1}"#.into(),
        "[node.mine]\ncommand = './raft'\n".into(),
        "=== RUN   TestElection\n".into(),
        "#!/bin/sh\n".into(),
    ];
    let commands = OUTPUTS.into_iter().chain(MORE).chain(["explore scenario.json --output", "score --svg"]);
    let mut commands = Vec::from_iter(commands.map(|command| format!("{command} kept")));
    commands.push("exec --strace kept true".to_string());

    for bytes in inputs {
        fs::write(directory.join("kept"), &bytes).expect("it can be written");
        for command in &commands {
            let (code, error) = ends(&directory, command);
            if command.contains("--results") {
                assert_eq!(code, Some(3), "{command}: {error}");
            } else {
                assert!(code == Some(2) && error.contains("would replace"), "{command}: {error}");
            }
            assert_eq!(fs::read(directory.join("kept")).expect("it is there"), bytes, "{command}");
        }
    }
    for command in ["run scenario.json --html trace.ndjson", "run scenario.json --trace results.ndjson"] {
        assert_eq!(ends(&directory, command).0, Some(2), "{command}");
    }
}

#[test]
#[ignore = "slow"]
fn no_output_replaces_a_file_that_starts_the_node() {
    let directory = directory("node");
    fs::write(directory.join("raft.py"), "pass").expect("it can be written");
    fs::write(directory.join("mine.toml"), "[node.mine]\ncommand = 'python3 raft.py'").expect("so can this");
    for node in ["--node-command ./raft.py", "--project mine.toml"] {
        let (code, error) = ends(&directory, &format!("run scenario.json {node} --html raft.py"));
        assert!(code == Some(2) && error.contains("must not name an input"), "{node}: {error}");
    }
}

#[test]
#[ignore = "slow"]
fn a_command_can_be_repeated_and_may_write_to_an_empty_file_or_a_device() {
    let directory = directory("again");
    fs::copy(root().join("tests/promises/stored/logs/go_test.txt"), directory.join("go.txt"))
        .expect("it exists");
    let failing =
        r#"{ "name": "fails", "nodes": 1, "steps": [{ "sleep": "9s" }, { "assert": { "no_leader": {} } }] }"#;
    fs::write(directory.join("fails.json"), failing).expect("it can be written");

    for command in [
        "run scenario.json --junit",
        "run scenario.json --trace",
        "run scenario.json --html",
        "merge results.ndjson --output",
        "replay 1 --output",
        "shrink fails.json --output",
        "import go.txt --output",
    ] {
        fs::write(directory.join("out"), "").expect("it can be written");
        for path in ["out", "out", if cfg!(unix) { "/dev/null" } else { "out" }] {
            let (code, error) = ends(&directory, &format!("{command} {path}"));
            assert_eq!(code, Some(0), "{command} {path}: {error}");
        }
    }
}

#[test]
#[ignore = "slow"]
fn a_scenario_that_was_saved_is_not_replaced_by_another_one() {
    let directory = directory("saved");
    assert_eq!(ends(&directory, "replay 1 --output saved.json").0, Some(0));
    let before = fs::read(directory.join("saved.json")).expect("it was written");
    assert_eq!(ends(&directory, "replay 2 --output saved.json").0, Some(2));
    fs::copy(directory.join("scenario.json"), directory.join("mine.json")).expect("it can be copied");

    for (commands, code) in [("save mine.json", 2), ("report saved.json", 2), ("report a\nsave a\nsave a", 0)]
    {
        fs::write(directory.join("commands"), commands).expect("it can be written");
        let input = fs::File::open(directory.join("commands")).expect("it is there");
        let output = program().current_dir(&directory).args(["debug", "scenario.json"]).stdin(input).output();
        assert_eq!(output.expect("the program starts").status.code(), Some(code), "{commands}");
    }
    assert_eq!(fs::read(directory.join("saved.json")).expect("it is there"), before);
}

#[test]
#[ignore = "slow"]
fn an_output_replaces_no_script_and_no_program_of_linux_or_macos() {
    let directory = directory("programs");
    for start in [b"#!/b", b"\x7fELF", b"\xcf\xfa\xed\xfe"] {
        fs::write(directory.join("program"), start).expect("it can be written");
        assert_eq!(ends(&directory, "run scenario.json --junit program").0, Some(2));
        assert_eq!(fs::read(directory.join("program")).expect("it is there"), start);
    }
}

#[test]
#[ignore = "slow"]
fn merge_replaces_only_results_that_it_keeps() {
    let directory = directory("merged");
    for shard in 0..2 {
        let search = "fuzz scenario.json --runs 300 --seed 1 --shard-count 2";
        assert_eq!(
            ends(&directory, &format!("{search} --shard-index {shard} --results part{shard}")).0,
            Some(0)
        );
    }
    assert_eq!(ends(&directory, "fuzz scenario.json --runs 3 --seed 2 --results other").0, Some(0));
    let before = fs::read(directory.join("part0")).expect("it was written");

    for (command, code) in [
        ("merge --output part0 part1", 2),
        ("merge part0 --output all", 6),
        ("merge part0 part1 --output all", 0),
        ("merge part1 --output all", 2),
        ("merge all", 0),
        ("merge --output other part0 part1", 2),
        ("merge other --output all", 0),
    ] {
        assert_eq!(ends(&directory, command).0, Some(code), "{command}");
    }
    assert_eq!(fs::read(directory.join("part0")).expect("it is there"), before);
}

#[test]
#[ignore = "slow"]
fn merge_knows_its_own_output_whatever_an_editor_does_to_the_line_ends() {
    let directory = directory("edited_results");
    let read = |name: &str| fs::read_to_string(directory.join(name)).expect("it was written");
    for command in [
        "fuzz scenario.json --runs 3 --seed 1 --results own",
        "fuzz scenario.json --runs 3 --seed 2 --results other",
        "merge own --output merged",
        "merge own --output continued",
        "fuzz scenario.json --runs 6 --seed 1 --results continued",
    ] {
        assert_eq!(ends(&directory, command).0, Some(0), "{command}");
    }

    for (text, code) in [
        (read("merged"), 0),
        (read("own"), 2),
        (read("continued"), 2),
        (read("own") + &read("merged"), 2),
        (read("merged") + &read("own"), 2),
    ] {
        for saved in [format!("{text}\n"), text.trim_end().to_string(), text.replace('\n', "\r\n")] {
            fs::write(directory.join("saved"), &saved).expect("it can be written");
            assert_eq!(ends(&directory, "merge other --output saved").0, Some(code), "{saved}");
            assert_eq!(read("saved") == saved, code == 2);
        }
    }
}
