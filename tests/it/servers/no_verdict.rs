//! A run without a verdict is reported like a failure, and ends no search. `troubled.c` causes such runs.

use super::Project;
use crate::support::{INTERNAL_ERROR, program, root};
use test_host::{assert_compiles, assert_omits, c_compiler, needs, skipped, skips_until_night};

const RESTART: &str = r#""steps": [{ "kill": 0 }, { "restart": 0 }, { "sleep": "40s" }]"#;

/// A search in which some runs restart their node, and some do not.
const SEARCH: &str = "fuzz --seed 1 --runs 8 --no-shrink";

/// The last line that the server prints before its trouble.
const LAST_LINE: &str = "| recovery step 30.";

/// Returns a project whose server has a trouble after each restart. Its scenario has a restart.
fn project(name: &str, trouble: &str) -> Project {
    let project = Project::new(&format!("no-verdict-{name}"), "");
    compile(&project, "troubled.c", &[]);
    set_trouble(&project, &format!("'{trouble}' if restart else 'none'"));
    project.write_scenario(RESTART);
    project
}

fn compile(project: &Project, source: &str, options: &[&str]) {
    let mut compiler = c_compiler();
    compiler.args(options).arg(root().join("tests/it/servers").join(source));
    assert_compiles(compiler.arg("-o").arg(project.path().join("troubled")));
}

/// Writes the server configuration. An expression of its templates names the trouble.
fn set_trouble(project: &Project, expression: &str) {
    project.set(&format!(
        "program = './troubled'\narguments = [\"{{{{ {expression} }}}}\", 'on']\n\
         before = [['mkdir', '/data'], ['./store', 'format', '/data']]\n\
         memory = '64MiB'\ndisk = '1MiB'\nelection_timeout = ['100ms', '200ms']"
    ));
}

fn read(project: &Project, file: &str) -> String {
    std::fs::read_to_string(project.path().join(file)).expect("the file was written")
}

/// Returns the rest of the first line that has `label`.
fn after<'a>(output: &'a str, label: &str) -> &'a str {
    let rest = output.lines().find_map(|line| Some(line.split_once(label)?.1));
    rest.unwrap_or_else(|| panic!("no {label} in {output}"))
}

/// Asserts that a campaign reports a kind once, and that its replay line, its capsule and its entry work.
/// Returns the path of the capsule.
#[track_caller]
fn assert_reported(project: &Project, texts: &[&str]) -> String {
    let search = "fuzz story.json --seed 1 --runs 2";
    let output = project.ends(search, 3, texts);
    assert_eq!(output.matches("NO VERDICT").count(), 1, "{output}");
    assert_omits(&output, &["FAIL", "no_panic"]);

    let capsule = after(&output, "capsule: ");
    let line = after(&output, "replay: ").split_once(' ').expect("it has a program").1;
    for command in [line, &format!("replay {capsule}"), &format!("regress {capsule}")] {
        project.ends(command, 3, &["NO VERDICT", "reproduced: the run has no verdict, for the same reason"]);
    }
    project.ends(&format!("explain {capsule}"), 0, &["The run has no verdict", texts[0]]);

    let entry = format!(
        "[[accept]]\nnode = 'store'\nreason = 'known'\nsignature = {}",
        after(&output, "signature = ")
    );
    project.write("seaworthy.toml", &(read(project, "seaworthy.toml") + &entry));
    project.ends("fuzz story.json --seed 2 --runs 1", 6, &["1 with an accepted failure"]);
    capsule.to_string()
}

#[test]
#[ignore = "slow"]
fn a_leak_is_reported_with_its_log_and_its_steps_until_it_is_fixed() {
    needs!(native_engine);
    let project = project("leak", "leak");
    let signature =
        "no_verdict: node: the program needs more than # MiB; raise `memory` in the server configuration\"";
    let texts = ["raise `memory`", LAST_LINE, "kill node 0", "no verdict in 2 of 2 runs", signature];
    let capsule = assert_reported(&project, &texts);

    set_trouble(&project, "'signal_frame'");
    project.ends(&format!("regress {capsule}"), 3, &["no verdict for another reason"]);
    set_trouble(&project, "'none'");
    project.ends(&format!("regress {capsule} --nearby 2"), 0, &["not found in 2 nearby runs"]);
}

#[test]
#[ignore = "slow"]
fn an_unknown_signal_frame_and_the_limit_of_the_disk_are_reported() {
    needs!(native_engine);
    assert_reported(&project("call", "signal_frame"), &["which the simulator does not offer"]);
    assert_reported(&project("disk", "fill_disk"), &["raise `disk`"]);
}

#[test]
fn a_busy_wait_is_reported() {
    needs!(native_engine);
    if !skips_until_night("the report of a busy wait") {
        assert_reported(&project("spin", "spin"), &["a thread spins"]);
    }
}

#[test]
#[ignore = "slow"]
fn a_client_that_ends_or_breaks_its_protocol_is_reported_with_its_own_log() {
    needs!(native_engine);
    let hello =
        r#"read line; echo '{"protocol":1,"operations":["put","get"]}'; read line; echo confused >&2"#;
    for (name, mistake) in [("exit", "exit 1"), ("malformed", r#"echo '{"x":1}'; read line"#)] {
        let project = Project::new(&format!("no-verdict-{name}"), "client = ['sh', 'client.sh']");
        project.write("client.sh", &format!("{hello}\n{mistake}\n"));
        project.write_scenario(RESTART);
        assert_reported(&project, &["the client ended", "the client has printed: | confused"]);
    }
}

#[test]
#[ignore = "slow"]
fn a_replay_that_differs_is_reported() {
    needs!(native_engine);
    if !is_x86_feature_detected!("rdrand") {
        return skipped("the processor has no `rdrand`");
    }
    let project = project("rdrand", "none");
    compile(&project, "start.c", &[r#"-DSYNC="on""#, "-DDELAY=1", "-DRANDOM"]);
    assert_reported(&project, &["gives two different runs", "of 2 runs", "no_verdict: replay"]);
}

#[test]
#[ignore = "slow"]
fn threads_shards_and_a_resumed_campaign_give_the_same_report() {
    needs!(native_engine);
    let project = project("same", "signal_frame");
    let reports = |command: &str| {
        project.ends(&format!("{command} --junit out.xml --html out.html"), 3, &["of 8 runs, for 1 reason"]);
        [read(&project, "out.xml"), read(&project, "out.html")]
    };

    let with_trials = |jobs| project.ends(&format!("{SEARCH} --jobs {jobs}"), 3, &["trials, for 1 reason"]);
    assert_eq!(with_trials(1), with_trials(2));

    // Each shard chooses its own trials.
    let search = format!("{SEARCH} --no-trials");
    let expected = reports(&format!("{search} --jobs 1"));
    assert!(expected.iter().all(|report| report.contains(LAST_LINE) && report.contains("--digest")));
    assert!(expected[0].contains("<error") && !expected[0].contains("<failure"), "{}", expected[0]);
    assert_eq!(reports(&format!("{search} --jobs 2")), expected);

    for shard in 0..2 {
        project.ends(
            &format!("{search} --shard-count 2 --shard-index {shard} --results part{shard}"),
            3,
            &[],
        );
    }
    assert_eq!(reports("merge part0 part1"), expected);
    assert_eq!(reports(&format!("{search} --results part0")), expected);
    project.ends("merge part0 --format json", 3, &[r#""failed":0"#, r#""failures":[]"#, "NO VERDICT"]);

    project.accept(after(&project.ends("merge part0", 3, &[]), "signature = ").trim_matches('"'));
    project.ends("merge part0", 0, &["PASS 8 runs", "with an accepted failure"]);
}

#[test]
#[ignore = "slow"]
fn a_single_run_is_drawn_and_has_its_whole_log_in_a_file() {
    needs!(native_engine);
    let project = project("single", "signal_frame");
    let run = "run story.json --view full --trace trace --html out.html";
    let output =
        project.ends(run, 3, &["NO VERDICT in story", "recovery step 11.", "(13 more lines)", LAST_LINE]);
    assert_eq!(project.ends(run, 3, &[]), output);

    let log = read(&project, &format!("{}/node0.log", after(&output, "whole logs: ")));
    assert_eq!(log.matches("recovery step").count(), 30);
    assert!(read(&project, "out.html").contains("NO VERDICT"));
    project.ends("show trace", 0, &["NO VERDICT"]);
    project.ends("run story.json -q", 3, &["NO VERDICT"]);
}

#[test]
#[ignore = "slow"]
fn many_seeds_and_many_files_go_on() {
    needs!(native_engine);
    let project = project("many", "signal_frame");
    project.write("copy.json", &read(&project, "story.json"));
    project.write("calm.json", r#"{ "name": "calm", "nodes": 1, "steps": [] }"#);
    project.write("wrong.json", r#"{ "name": "wrong", "nodes": 1, "steps": [{ "assert": { "up": 0 } }] }"#);

    for (files, code, sum) in [
        ("story.json --seeds 3..6", 3, "no verdict with 3 of 3 seeds"),
        ("story.json copy.json calm.json", 3, "1 scenario passed; 2 without a verdict"),
        ("story.json wrong.json", 1, "1 of 2 scenarios failed; 1 without a verdict"),
    ] {
        let output = project.ends(&format!("run {files} --junit out.xml"), code, &[sum, "[[accept]]"]);
        assert_eq!(output.matches(LAST_LINE).count(), 1, "{output}");
        assert!(read(&project, "out.xml").contains("<error message=\"The run has no verdict"));
    }
}

#[test]
#[ignore = "slow"]
fn a_server_that_cannot_start_ends_a_search_at_once() {
    needs!(native_engine);
    let project = project("start", "none");
    set_trouble(&project, "'signal_frame'");
    project.ends(
        "fuzz --seed 1 --runs 1000 --jobs 2",
        3,
        &["no verdict in 1 of 1 run,", "ended early", LAST_LINE],
    );
    project.ends("run story.json --seeds 0..1000", 3, &["no verdict with 4 of 4 seeds", "ended early"]);
}

#[test]
#[ignore = "slow"]
fn the_command_that_check_node_prints_draws_the_run() {
    needs!(native_engine);
    let project = project("check", "none");
    // The server exits if it does not know its trouble.
    for (trouble, code) in [("'signal_frame'", 3), ("'another'", 1)] {
        set_trouble(&project, trouble);
        let output = project.ends("check-node", code, &[]);
        let command = after(&output, "see the run: ").split_once(' ').unwrap().1;
        project.ends(command, 3, &["NO VERDICT check_server_start", "whole logs: "]);
    }
}

/// No known call makes the kernel panic, so `bad_read.c` breaks a promise of Linux on which it relies.
#[test]
#[ignore = "slow"]
fn a_panic_of_the_simulator_is_an_internal_error() {
    needs!(native_engine);
    let project = project("bug", "none");
    set_trouble(&project, "'bad_read'");
    let mut compiler = c_compiler();
    compiler.args(["-shared", "-fPIC", "-o", "bad_read.so"]).arg(root().join("tests/it/servers/bad_read.c"));
    assert_compiles(compiler.current_dir(project.path()));

    for command in ["check-node", "run story.json", "fuzz --seed 1 --runs 8 --jobs 2"] {
        let mut seaworthy = program();
        seaworthy.current_dir(project.path()).env("LD_PRELOAD", "./bad_read.so");
        let ended = seaworthy.args(command.split(' ')).output().unwrap();
        let output = String::from_utf8([ended.stdout, ended.stderr].concat()).unwrap();
        assert_eq!(ended.status.code(), Some(INTERNAL_ERROR), "{command}: {output}");
        assert!(output.contains("a bug in seaworthy") && output.contains("trap/src/"), "{output}");
        assert_omits(&output, &["FAIL", "NO VERDICT"]);
    }
}
