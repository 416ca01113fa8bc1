//! The debugger with commands from a pipe, in a terminal, and as its documentation shows it.

#[cfg(feature = "mutations")]
use crate::support::root;
use crate::support::{program, text};
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::{Output, Stdio};

const SCENARIO: &str = "scenarios/leader_disconnect_reconnect_5.json";

/// Runs the debugger with commands from a pipe.
fn debug(args: &[&str], commands: &[u8]) -> Output {
    let mut program = program();
    program.arg("debug").args(args).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = program.spawn().expect("the program starts");
    let mut pipe = child.stdin.take().expect("standard input is piped");
    // The program may exit before it has read everything.
    let _ = pipe.write_all(commands);
    drop(pipe);
    child.wait_with_output().expect("the program exits")
}

fn empty_directory(name: &str) -> PathBuf {
    let directory = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
    let _ = std::fs::remove_dir_all(&directory);
    std::fs::create_dir_all(&directory).expect("the directory can be created");
    directory
}

#[test]
fn piped_sessions_are_reproducible_and_have_no_colors() {
    let script = b"# to where somebody leads\nnext role\n\nqueue\nnext 0\nlose\nruns\nswitch 0\nwhere\n";
    let output = debug(&[SCENARIO], script);
    let printed = text(&output.stdout);
    assert_eq!(output.status.code(), Some(0), "{printed}{}", text(&output.stderr));
    assert!(output.stderr.is_empty() && !printed.contains('\u{1b}'), "{printed}");
    let echoed: Vec<&str> = printed.lines().filter_map(|line| line.strip_prefix("(debug) ")).collect();
    assert_eq!(echoed, ["next role", "queue", "next 0", "lose", "runs", "switch 0", "where"]);
    assert_eq!(debug(&[SCENARIO], script).stdout, output.stdout);
    let colored = debug(&[SCENARIO, "--color", "always"], b"step\nqueue\n");
    assert!(text(&colored.stdout).contains('\u{1b}'));
}

#[test]
fn saved_branches_end_as_in_the_debugger() {
    let directory = empty_directory("debugger");
    let file = directory.join("branch.json");
    let script = format!("next role\nnext 1\nisolate 2\nruns\nsave {}\n", file.display());
    let output = debug(&[SCENARIO], script.as_bytes());
    let printed = text(&output.stdout);
    assert_eq!(output.status.code(), Some(0), "{printed}");
    let end = printed
        .lines()
        .rev()
        .find_map(|line| line.split_once("no violation in "))
        .expect("`runs` lists the ends");
    let output = program().args(["show", "--view", "table"]).arg(&file).output().expect("the program starts");
    let shown = text(&output.stdout);
    assert_eq!(output.status.code(), Some(0), "{shown}{}", text(&output.stderr));
    let ending = end.1.replace(", ", ", ended at ");
    assert!(shown.starts_with("PASS") && shown.contains(&ending), "{ending}: {shown}");
}

#[test]
fn the_violation_is_announced_where_continue_stops_and_a_change_shows_what_differs() {
    let file = empty_directory("debugger_announces").join("early.json");
    let steps = r#""steps": [{ "campaign": 0 }, { "until": { "that": "single_leader" } }, { "assert": "no_leader" }]"#;
    std::fs::write(&file, crate::support::scenario(steps).to_text()).unwrap();
    let script = b"continue\nprev role\nwhy\nlose\ndiff\n";
    let printed = text(&debug(&[file.to_str().unwrap(), "--width", "80"], script).stdout);
    let after =
        |words: &str| printed.split_once(words).unwrap_or_else(|| panic!("no `{words}` in {printed}")).1;
    let announced = after("violated at ").split(',').next().unwrap();
    assert!(after("(debug) continue\n").starts_with(&format!("{announced} at ")), "{printed}");
    assert!(printed.lines().all(|line| line.chars().count() <= 80 && !line.ends_with('…')), "{printed}");
    let difference: Vec<&str> =
        after("first difference:\n").lines().take_while(|line| !line.is_empty()).collect();
    let (old, new) = difference
        .concat()
        .split_once("run 1:")
        .map(|(old, new)| (old.contains("lost"), new.contains("lost")))
        .unwrap();
    assert!(!old && new, "{printed}");
    assert!(
        after("(debug) diff").lines().any(|line| line.starts_with("> ") && line.contains("is lost")),
        "{printed}"
    );
}

#[cfg(feature = "mutations")]
#[test]
fn capsules_open_at_the_minimal_reproduction_or_the_whole_run() {
    // A capsule of this version, so that the numbers of its records still hold.
    let name = "tests/capsules/durable_vote-79a2c07a84f66631.json";
    let capsule = std::fs::read_to_string(root().join(name)).expect("the file exists");
    let capsule: serde_json::Value = serde_json::from_str(&capsule).expect("it is JSON");
    for (args, violation) in
        [(&[name][..], &capsule["story"]["violation"]), (&[name, "--whole"], &capsule["violation"])]
    {
        let output = debug(args, format!("goto {}\n", violation["record"]).as_bytes());
        let printed = text(&output.stdout);
        assert_eq!(output.status.code(), Some(0), "{printed}{}", text(&output.stderr));
        let (_, event) = printed.split_once("(debug) goto").expect("the command is echoed");
        assert!(event.contains("✗ durable_vote"), "{printed}");
        let head =
            event.lines().nth(1).and_then(|line| line.split(' ').next()).expect("the event has a number");
        let breaks = format!("  durable_vote violated at {head}, ");
        assert!(printed.lines().next().is_some_and(|line| line.contains(&breaks)), "{breaks}: {printed}");
    }
}

#[test]
fn invalid_commands_do_not_end_the_session_but_change_the_exit_code() {
    let mut invalid = vec![b'x'; 3_000_000];
    invalid.extend(b"\n\xff\xfe\x00\x1b[2J\x07\n");
    invalid.extend("step 18446744073709551616\nsave\nsave /nowhere/at/all.json\n\u{202e}\u{200b}\n".bytes());
    invalid.extend(format!("save {SCENARIO}\n").bytes());
    invalid.extend(b"goto end\nwhere");
    let output = debug(&[SCENARIO], &invalid);
    let printed = text(&output.stdout);
    assert_eq!(output.status.code(), Some(2), "{}", text(&output.stderr));
    assert!(printed.len() < 20_000 && !printed.contains(['\u{1b}', '\0', '\u{7}', '\u{202e}']));
    assert_eq!(printed.lines().filter(|line| line.starts_with("error: ")).count(), 7, "{printed}");
    assert!(printed.trim_end().lines().count() > 20 && printed.contains("(debug) where"), "{printed}");
    for (args, code) in
        [(vec!["nowhere.json"], 3), (vec!["Cargo.toml"], 3), (vec![SCENARIO, "--whole"], 2), (vec![], 2)]
    {
        assert_eq!(debug(&args, b"").status.code(), Some(code), "{args:?}");
    }
}

/// A user steps, mistypes a command, recalls an earlier one, and quits.
#[cfg(unix)]
#[test]
#[ignore = "slow"]
fn sessions_in_a_terminal_have_history_and_completion() {
    use rexpect::session::spawn_command;

    let mut command = program();
    command.args(["--width", "80", "debug", SCENARIO]).env("TERM", "xterm");
    let mut terminal = spawn_command(command, Some(60_000)).expect("the program starts in a terminal");
    let mut expect = |typed: &str, answers: &[&str]| {
        terminal.send(typed).and_then(|_| terminal.flush()).expect("the terminal accepts input");
        for answer in answers {
            let found = terminal.exp_string(answer);
            found.unwrap_or_else(|error| panic!("no {answer:?} after {typed:?}: {error}"));
        }
    };
    expect("", &["`help` lists the commands", "event 1 of", "(debug) "]);
    expect("step\r", &["event 2 of", "(debug) "]);
    // An empty line repeats the last command.
    expect("\r", &["event 3 of", "(debug) "]);
    expect("bcak\r", &["error", "did you mean `back`?", "(debug) "]);
    // Pressing Up twice recalls the command before the mistake.
    expect("\u{1b}[A\u{1b}[A\r", &["event 4 of", "(debug) "]);
    // Tab completes a command, and Ctrl-C discards the line.
    expect("rev\t\r", &["this is the beginning", "event 1 of", "(debug) "]);
    expect("goto en\u{3}", &["`quit` or Ctrl-D ends the session", "(debug) "]);
    expect("next role\r", &["becomes", "(debug) "]);
    expect("\u{4}", &[]);
    terminal.exp_eof().expect("the program exits");
    let status = terminal.process().wait().expect("the program exited");
    let status = format!("{status:?}");
    assert!(status.starts_with("Exited(") && status.ends_with(", 0)"), "{status}");
}

/// The page is one session. Runs its commands and looks for the lines below them in the output, in order.
#[cfg(feature = "mutations")]
#[test]
fn the_documentation_shows_the_real_output() {
    use crate::support::rest_after;

    let page = std::fs::read_to_string(root().join("docs/debugger.md")).expect("the file exists");
    // `tutorial.rs` runs the commands of the last section.
    let (page, _) = page.split_once("\n## Understand Figure 8\n").expect("the section exists");
    let blocks = page.split("```console\n").skip(1).filter_map(|block| block.split("```").next());
    let lines: Vec<&str> = blocks.flat_map(str::lines).filter(|line| !line.starts_with("$ ")).collect();
    let commands: Vec<&str> = lines.iter().filter_map(|line| line.strip_prefix("(debug) ")).collect();
    assert!(commands.len() >= 8, "the commands are not found");
    let directory = empty_directory("debugger_book");
    std::fs::write(directory.join("in"), commands.join("\n")).unwrap();

    let mut command = program();
    command.arg("debug").arg(root().join("docs/figure_8_story.json")).args(["--width", "80"]);
    let input = std::fs::File::open(directory.join("in")).unwrap();
    let output = command.current_dir(&directory).stdin(input).output().unwrap();
    let printed = text(&output.stdout);
    assert_eq!(output.status.code(), Some(0), "{printed}");
    let mut rest = printed.as_str();
    for line in lines {
        rest = rest_after(rest, line).unwrap_or_else(|| panic!("`{line}` is not in {rest}\n\nof {printed}"));
    }
}

#[test]
fn the_debugger_explains_its_run_and_writes_its_report() {
    let scenario =
        r#"{ "name": "hasty", "nodes": 3, "steps": [{ "sleep": "1s" }, { "assert": "no_leader" }] }"#;
    let directory = crate::support::directory_with(
        "debugger/report",
        &[("hasty.json", scenario), ("in", "explain\nreport run.html\n")],
    );
    let input = std::fs::File::open(directory.join("in")).unwrap();
    let output =
        program().current_dir(&directory).args(["debug", "hasty.json"]).stdin(input).output().unwrap();
    let printed = text(&output.stdout);
    assert!(
        printed.contains("becomes leader in term 1") && printed.contains("open it in a browser"),
        "{printed}"
    );
    assert!(
        std::fs::read_to_string(directory.join("run.html"))
            .unwrap()
            .contains(r#""verdict":"FAIL expectation""#)
    );
}
