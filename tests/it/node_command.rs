//! `--node-command`, with nodes that are shell scripts. `examples/python` and `examples/etcd` check real
//! ones.

use crate::support::{interruptible_program, kill, root, text};
use core::time::Duration;
use serde_json::Value;
use std::fs;
use std::os::unix::process::CommandExt;
use std::path::PathBuf;
use std::process::{Command, Output, Stdio};
use test_host::assert_omits;

/// Begins each sentence about what has happened to the node's process.
const THE_PROGRAM: &str = "the program";

pub(crate) const HELLO: &str = r#"echo '{"protocol":1,"name":"mock","version":"1"}'"#;

pub(crate) const CAMPAIGN: &str = r#"{ "sleep": "1ms" }, { "campaign": 1 }, { "sleep": "1ms" }"#;

/// The node answers `campaign` without actions.
const IDLE: &str = r#""may_do_nothing": ["campaign"]"#;

/// A directory with the node `node.sh` and the scenario `scenario.json`.
pub(crate) struct Mock(pub(crate) PathBuf);

impl Mock {
    /// Creates a node that runs `on_campaign` for that event, and answers every event without actions.
    pub(crate) fn new(name: &str, on_campaign: &str, steps: &str) -> Self {
        let mock = Self(PathBuf::from(env!("CARGO_TARGET_TMPDIR")).join("node_command").join(name));
        let _ = fs::remove_dir_all(&mock.0);
        fs::create_dir_all(&mock.0).expect("a directory can be made");
        let each = format!(
            "echo \"$line\" >>events; case $line in *'\"campaign\"'*) {on_campaign};; esac; echo '{{}}'"
        );
        let script = format!(
            "echo $$ >>pids; read -r line; {HELLO}; while read -r line; do {each}; done; echo end >ended"
        );
        let scenario = format!(
            r#"{{ "name": "mock", "nodes": 2, "end": {{ "stop": "no Raft" }}, {IDLE}, "steps": [{steps}] }}"#
        );
        for (name, content) in [("node.sh", script), ("scenario.json", scenario)] {
            fs::write(mock.0.join(name), content).expect("it can be written");
        }
        mock
    }

    pub(crate) fn command(&self, arguments: &str, node: &str) -> Command {
        let mut command = interruptible_program();
        command.current_dir(&self.0).args(arguments.split(' ')).args(["--node-command", node]);
        command
    }

    #[track_caller]
    pub(crate) fn run(&self, arguments: &str, code: i32) -> (String, String) {
        streams(self.command(arguments, "sh node.sh").output(), code)
    }

    pub(crate) fn read(&self, name: &str) -> String {
        fs::read_to_string(self.0.join(name)).unwrap_or_default()
    }

    /// Waits until every process in the file `pids` has ended.
    #[track_caller]
    fn assert_no_process_is_left(&self) {
        assert!(!self.read("pids").is_empty());
        for pid in self.read("pids").lines() {
            // A container may have no process that reaps orphans.
            let is_zombie =
                || fs::read_to_string(format!("/proc/{pid}/stat")).is_ok_and(|stat| stat.contains(") Z"));
            wait_until(|| is_zombie() || !kill("0", pid));
        }
    }
}

/// Returns standard output and standard error, which must be safe to print.
#[track_caller]
pub(crate) fn streams(output: std::io::Result<Output>, code: i32) -> (String, String) {
    let output = output.expect("the program starts");
    let out = text(&output.stdout);
    let errors = text(&output.stderr);
    assert_eq!(output.status.code(), Some(code), "{out}{errors}");
    assert!(!format!("{out}{errors}").contains(|c: char| c.is_control() && c != '\n'), "{out:?}{errors:?}");
    (out, errors)
}

#[track_caller]
#[expect(clippy::disallowed_methods, reason = "another process needs time")]
fn wait_until(holds: impl Fn() -> bool) {
    assert!((0..3_000).inspect(|_| std::thread::sleep(Duration::from_millis(10))).any(|_| holds()));
}

#[test]
#[ignore = "slow"]
fn a_program_that_does_not_connect_gets_an_error_with_the_cause() {
    let mock = Mock::new("hello", ":", CAMPAIGN);
    for (command, cause) in [
        ("./missing", "the command was not found"),
        ("./node.sh", "the command cannot be executed"),
        (
            "echo SyntaxError >&2; exit 1",
            "exited with code 1 before it answered `hello`\n  stderr | SyntaxError",
        ),
        (
            r"printf 'starting\033[2J\n'",
            "debug output to standard error (event `hello`)\n  stdout | starting",
        ),
        (r#"echo '{"protocol":2,"new":0}'"#, "speaks version 2 of the protocol: expected version 1"),
        (&HELLO.replace("mock", "builtin"), "belongs to Seaworthy's own node"),
        (&HELLO.replace("mock", "my raft"), "the name `my raft` is invalid"),
        (&HELLO.replace('}', r#","features":["prevote"]}"#), "there is no feature `prevote`"),
        (&HELLO.replace('}', r#","drills":["request"]}"#), "declares the drill `request`"),
        (&format!("read a; read b; {HELLO}"), "raise --node-timeout; otherwise read one line at a time"),
        ("printf '{}'; read a; read b", "with a newline"),
        ("read a; read b", "did not answer `hello` within 1s"),
    ] {
        let arguments = if command.contains("read b") { "nodes --node-timeout 100ms" } else { "nodes" };
        let (_, errors) = streams(mock.command(arguments, command).output(), 3);
        assert!(errors.contains(cause), "{errors}");
    }

    assert!(mock.run("nodes --node builtin", 2).1.contains("starts the node mock"));
    assert!(mock.run("nodes --node-timeout 0s", 2).1.contains("at least 1ms"));
    assert!(streams(mock.command("nodes", " ").output(), 2).1.contains("expected a command"));
}

#[test]
fn one_process_serves_all_nodes_lives_and_runs_and_ends_by_itself() {
    let with_bom_and_crlf =
        r#"printf '\357\273\277{"actions":[{"persist":{"term":7,"metadata":[1]}}]}\r\n'; continue"#;
    let steps =
        r#"{ "campaign": 1 }, { "sleep": "1s" }, { "crash": 1 }, { "restart": 1 }, { "sleep": "1s" }"#;
    let mock = Mock::new("lives", with_bom_and_crlf, steps);
    mock.run("run scenario.json --seeds 0..5 --jobs 1 --node-timeout 60s", 0);
    let events = mock.read("events");
    assert_eq!(
        events
            .lines()
            .filter(|line| line.contains(r#""term":7"#) && line.contains(r#""metadata":[1]"#))
            .count(),
        5
    );
    assert!(!events.contains(r#""slot":2"#), "{events}");
    assert_eq!((mock.read("pids").lines().count(), mock.read("ended").as_str()), (1, "end\n"));
}

#[test]
#[ignore = "slow"]
fn a_broken_answer_is_a_finding_for_its_seed_and_the_campaign_goes_on() {
    let sometimes = r#"{ "choose": [{ "steps": [{ "campaign": 1 }] }, { "steps": [{ "sleep": "1ms" }] }] }"#;
    let mut failed_seeds = Vec::new();
    for (script, finding) in [
        ("exit 7", &*format!("{THE_PROGRAM} exited with code 7")),
        ("sleep 600 & echo $! >>pids; exit 0", "the program exited with code 0"),
        ("kill -s KILL $$", "the program was killed by a signal"),
        ("sleep 600 & echo $! >>pids; wait", "the program did not answer within --node-timeout"),
        ("echo debug $$", "the program wrote a line that is not a JSON object"),
        (r"printf '\377\n'", "the program wrote a line that is not UTF-8"),
        (r#"echo '{"action":[]}'"#, "the program wrote an invalid answer: column 9: unknown field `action`"),
        (r#"printf '%s\n' '{"panic":"KeyError\u001b[2J"}'; continue"#, "KeyError"),
    ] {
        let mock = Mock::new("findings", script, sometimes);
        let timeout = if script.ends_with("wait") { "300ms" } else { "60s" };
        let fuzz = format!(
            "fuzz scenario.json --seeds 0..6 --max-fail 6 --no-capsule --format json --node-timeout {timeout}"
        );
        let report: Value = serde_json::from_str(&mock.run(&fuzz, 1).0).unwrap();
        assert_eq!(report["runs_done"], 6, "{report}");
        failed_seeds.push(report["failures"][0]["seeds"].as_array().unwrap().clone());

        let line = report["runs"][0]["replay"].as_str().unwrap();
        assert!(line.contains("--node mock@1 --node-command 'sh node.sh' --node-timeout "), "{line}");
        let (out, _) = streams(Command::new("sh").current_dir(&mock.0).args(["-c", line]).output(), 1);
        assert!(
            out.contains(&format!("node 1 panicked: {finding}")) && out.contains("(on the event campaign)"),
            "{out}"
        );
        assert!(out.contains("\n  reproduced"), "{out}");
        mock.assert_no_process_is_left();
    }

    failed_seeds.dedup();
    assert!(matches!(&failed_seeds[..], [seeds] if (1..6).contains(&seeds.len())), "{failed_seeds:?}");
}

#[test]
#[ignore = "slow"]
fn the_time_limit_keeps_a_failure_that_follows_an_unfinished_chunk() {
    let rarely_fails = r#"{ "choose": [{ "weight": 9, "steps": [{ "campaign": 1 }] },
        { "steps": [{ "until": { "that": "single_leader", "within": "1ms" } }] }] }"#;
    let mock = Mock::new("overdue", "sleep 0.5", rarely_fails);
    let scenario = seaworthy::Scenario::parse("scenario.json", &mock.read("scenario.json")).unwrap();
    let passes = |seed, run| {
        let outcome = seaworthy::Run::new(&scenario).seed(seaworthy_fuzz::run_seed(seed, run)).run();
        outcome.unwrap().verdict.as_expected()
    };
    // The first chunk has time for at most 17 runs. The second one fails at once.
    let seed = (0..10_000).find(|seed| !passes(*seed, 256) && (0..17).all(|run| passes(*seed, run))).unwrap();
    let options = "--time 3s --jobs 2 --no-capsule --no-shrink --format json --node-timeout 60s";
    let (out, _) = mock.run(&format!("fuzz scenario.json --seed {seed} {options}"), 1);
    let report: Value = serde_json::from_str(&out).unwrap();
    assert!(report["failed"] == 1 && report["holes"][0][1] == 255, "{report}");
}

#[test]
#[ignore = "slow"]
fn endless_output_ends_in_a_finding() {
    let (out, errors) =
        Mock::new("long", "cat /dev/zero", CAMPAIGN).run("run scenario.json --node-timeout 10min", 1);
    assert!(out.contains("a line of more than 64 MiB") && errors.len() < 5_000, "{out}");
    let (out, errors) =
        Mock::new("noisy", "yes >&2", CAMPAIGN).run("run scenario.json --node-timeout 300ms", 1);
    assert!(out.contains("did not answer") && errors.len() < 5_000, "{out}");
}

#[test]
#[ignore = "slow"]
fn a_program_that_stops_reading_does_not_block_a_long_event() {
    let send =
        r#"{"actions":[{"send":{"to":0,"message":{"type":"Forward","term":0,"padding":"%02000000d"}}}]}"#;
    let mock = Mock::new("deaf", ":", r#"{ "sleep": "1s" }"#);
    let node = format!("{HELLO}; echo '{{}}'; [ -e sent ] || printf '{send}\\n' 0; : >sent; sleep 600");
    let (out, _) = streams(mock.command("run scenario.json --view none", &node).output(), 1);
    assert!(out.contains("did not answer") && out.contains("(on Forward)"), "{out}");
}

#[test]
#[ignore = "slow"]
fn a_hang_that_does_not_repeat_is_a_warning_and_every_node_is_rebuilt() {
    let mock = Mock::new(
        "once",
        "[ -e died ] || { : >died; : >events; sleep 600; }",
        r#"{ "campaign": 1 }, { "campaign": 0 }"#,
    );
    let (disturbed, errors) = mock.run("run scenario.json --node-timeout 2s", 0);
    assert!(errors.contains("did not recur in a new process: the program did not answer"), "{errors}");
    let events = mock.read("events");
    let events = events.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
    let events: Vec<_> =
        events.map(|event| format!("{} {}", event["slot"], event["event"].as_str().unwrap())).collect();
    assert_eq!(events[..4], ["1 start", "1 campaign", "0 start", "0 campaign"]);
    let warning =
        disturbed.split_inclusive('\n').find(|line| line.contains("process was lost 1 time")).unwrap();
    assert_eq!(disturbed.replace(warning, ""), mock.run("run scenario.json --node-timeout 2s", 0).0);
}

#[test]
#[ignore = "slow"]
fn every_form_of_report_counts_the_lost_processes() {
    for form in ["run", "run --seeds 0..2", "fuzz --runs 2"] {
        let mock = Mock::new("counted", "[ -e died ] || { : >died; exit 1; }", CAMPAIGN);
        let run = |options: &str| {
            let _ = fs::remove_file(mock.0.join("died"));
            mock.run(&format!("{form} scenario.json --jobs 1 --node-timeout 60s {options}"), 1).0
        };
        let json: Value = serde_json::from_str(&run("--format json --junit report.xml")).unwrap();
        assert_eq!(json["lost_processes"]["the program exited with code 1"], 1, "{form}");
        let mut reports = vec![run("--quiet"), mock.read("report.xml")];
        if form == "run" {
            reports.push([run("--html page.html"), mock.read("page.html")][1].clone());
        }
        assert!(
            reports.iter().all(|report| report.contains("process was lost 1 time")),
            "{form}: {reports:?}"
        );
    }
}

#[test]
fn a_replay_that_differs_says_whether_the_node_is_not_deterministic() {
    let timer = r#"echo >>count; n=$(($(wc -l <count) * 1000000000))
        printf '{"actions":[{"set_timer":{"timer":"election","min_ns":%s,"max_ns":%s}}]}\n' $n $n; continue"#;
    for (on_campaign, why) in
        [(timer, "mock@1 is not deterministic: seed 0x0"), (":", "the scenario file, the node, the build")]
    {
        let replay = "replay 0 --scenario scenario.json --digest 0123456789abcdef --node-timeout 60s";
        let (_, errors) = Mock::new("clock", on_campaign, CAMPAIGN).run(replay, 5);
        assert!(errors.contains(why), "{errors}");
    }
}

#[test]
#[ignore = "slow"]
fn a_hang_is_shrunk_with_one_traceback_and_its_capsule_holds_no_command() {
    let steps = format!(r#"{{ "isolate": 0 }}, {{ "sleep": "1s" }}, "heal", {CAMPAIGN}"#);
    let mock = Mock::new("shrunk", r"printf 'Traceback\033[2J\n' >&2; sleep 600", &steps);
    let (out, errors) = mock.run("fuzz scenario.json --seeds 0..1 --node-timeout 300ms --results results", 1);
    assert!(out.contains("minimal reproduction: 3 steps on 1 node"), "{out}");
    assert_eq!(errors.matches("stderr | Traceback").count(), 1, "{errors}");
    let capsule = out.lines().find_map(|line| line.strip_prefix("capsule: ")).unwrap();
    assert!(mock.read(&capsule.replace(".json", ".html")).contains("--node-command"));
    for file in [capsule, "results"] {
        assert!(mock.read(file).contains("mock@1") && !mock.read(file).contains("node.sh"));
    }
    let explain = |options: &str| mock.run(&format!("explain {capsule} -v --node-timeout 310ms{options}"), 0);
    assert!(explain("").0.contains("No point of no return: some branches pass"));
    assert!(explain(" --whole").1.contains("too long to search"));
    assert!(mock.read("pids").lines().count() < 60);
    let alone = interruptible_program().current_dir(&mock.0).args(["replay", capsule]).output();
    assert!(streams(alone, 3).1.contains("add the --node-command"));
}

#[test]
#[ignore = "slow"]
fn standard_error_is_shown_with_its_node_up_to_a_limit() {
    let mock = Mock::new("log", r"printf 'voting\033[2J\n' >&2", CAMPAIGN);
    let (_, errors) = mock.run("run scenario.json --seeds 0..250 --node-timeout 60s", 0);
    assert_eq!(
        (errors.matches("node 1 | voting").count(), errors.matches("2>>FILE").count()),
        (200, 1),
        "{errors}"
    );
}

#[test]
fn ctrl_c_is_no_finding_and_no_signal_leaves_a_process() {
    for (signal, script, code) in
        [("INT", ": >ready", Some(130)), ("KILL", "sleep 600 & echo $! >>pids; : >ready; wait", None)]
    {
        let mock = Mock::new("signals", script, CAMPAIGN);
        let mut command =
            mock.command("fuzz scenario.json --time 10min --jobs 2 --node-timeout 10min", "sh node.sh");
        let child = command.process_group(0).stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap();
        wait_until(|| mock.0.join("ready").exists());
        // A terminal signals the whole process group.
        assert!(kill(signal, format!("-{}", child.id())));
        let output = child.wait_with_output().unwrap();
        assert_eq!(output.status.code(), code);
        assert!(!text(&output.stderr).contains(THE_PROGRAM), "{}", text(&output.stderr));
        mock.assert_no_process_is_left();
    }
}

#[test]
#[ignore = "slow"]
#[expect(clippy::disallowed_types, reason = "the promise is about wall time")]
fn sigterm_ends_a_campaign_within_five_seconds_although_a_node_hangs() {
    let hang = "sleep 600 & echo $! >>pids; : >ready; wait";
    // The first runs are made twice, before the campaign. The last node also has a failure to report.
    let late = format!("n=$((n + 1)); [ $n -lt 40 ] || {{ {hang}; }}");
    let failing = format!(r#"{late}; [ $n != 30 ] || {{ echo '{{"panic":"bug"}}'; continue; }}"#);
    for (script, code, failed) in [(hang, 130, 0), (&late, 130, 0), (&failing, 1, 1)] {
        let mock = Mock::new("sigterm", script, CAMPAIGN);
        let options = "--runs 200 --max-fail 9 --jobs 1 --node-timeout 10min --format json --results results";
        let mut command = mock.command(&format!("fuzz scenario.json {options}"), "sh node.sh");
        let child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
        wait_until(|| mock.0.join("ready").exists());
        let began = std::time::Instant::now();
        assert!(kill("TERM", child.id()));
        let (out, errors) = streams(child.wait_with_output(), code);
        assert!(began.elapsed() < Duration::from_secs(5), "{script}: {:?}", began.elapsed());
        let report: Value = serde_json::from_str(&out).unwrap();
        assert!(report["failed"] == failed && !errors.contains(THE_PROGRAM), "{report}{errors}");
        assert_eq!(report["runs_done"] == 0, script == hang, "the runs before the hang are kept: {report}");
        mock.assert_no_process_is_left();
    }
}

#[test]
#[ignore = "slow"]
#[expect(clippy::disallowed_types, reason = "the promise is about wall time")]
fn sigterm_ends_a_long_run_whose_node_keeps_answering() {
    let again = r#"{"actions":[{"set_timer":{"timer":"election","min_ns":1000000,"max_ns":1000000}}]}"#;
    let mock = Mock::new("long_run", ":", r#"{ "sleep": "10min" }"#);
    let script = format!("read -r line; {HELLO}; while read -r line; do : >ready; echo '{again}'; done");
    fs::write(mock.0.join("node.sh"), script).unwrap();

    let mut command = mock.command("fuzz scenario.json --runs 200 --jobs 1", "sh node.sh");
    let child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    wait_until(|| mock.0.join("ready").exists());
    let began = std::time::Instant::now();
    assert!(kill("TERM", child.id()));
    streams(child.wait_with_output(), 130);
    assert!(began.elapsed() < Duration::from_secs(5), "{:?}", began.elapsed());
}

#[test]
fn a_program_that_cannot_be_started_again_is_an_error_and_no_finding() {
    for command in ["run scenario.json", "fuzz scenario.json --runs 5"] {
        let (output, errors) = Mock::new("gone", "rm node.sh; exit 1", CAMPAIGN).run(command, 3);
        assert!(errors.contains("could not be started again"), "{output}{errors}");
        assert_omits(&output, &["FAIL"]);
    }
}

#[test]
fn a_second_answer_to_one_event_is_named() {
    // `cat` writes both lines at once.
    let (output, _) =
        Mock::new("twice", r"printf '{}\n{}\n' >two; cat two", CAMPAIGN).run("run scenario.json", 1);
    assert!(output.contains("more than one line for an event"), "{output}");
}

#[test]
#[ignore = "slow"]
#[cfg(target_os = "linux")]
fn pipelining_mixes_runs_and_changes_no_result_even_if_the_process_fails() {
    // The script runs only after the shortest sleep. The first seeds, which `fuzz` tries alone, do not draw
    // that.
    let sleeps = [3, 1, 4, 2].map(|time| format!(r#"{{ "steps": [{{ "sleep": "{time}ms" }}] }}"#)).join(",");
    let steps = &format!(r#"{{ "choose": [{sleeps}] }}, {{ "campaign": 1 }}"#);
    for (script, code, gives_up) in [
        ("echo debug >&2", 0, false),
        (r#"echo trace >&2; echo '{"panic":"no"}'; continue"#, 1, false),
        ("exit 7", 1, true),
        ("echo debug", 1, true),
        (r"printf '{}\n{}\n'; continue", 1, true),
    ] {
        let mock = Mock::new("pipelining", &format!(r#"case $line in *:1000000,*) {script};; esac"#), steps);
        let fuzz = "fuzz scenario.json --seeds 7..47 --max-fail 3 --no-capsule --jobs 1 --format \
                    json --node-timeout 60s";
        let report = |out: &str| {
            let report: Value = serde_json::from_str(out).unwrap();
            let failures = report["failures"].as_array().unwrap().iter();
            let failures: Vec<_> =
                failures.map(|kind| [kind["signature"].clone(), kind["seeds"].clone()]).collect();
            (report["runs_done"].as_u64().unwrap(), failures)
        };

        let alone = report(&mock.run(fuzz, code).0);
        assert!(!mock.read("events").contains(r#""slot":2"#));

        // The delay lets all runs begin. On a busy machine, the second one can take long.
        let delay = r#"if grep -q '"slot":2' events; then sleep 0.002; else sleep 0.03; fi"#;
        let again = format!("do case $line in *hello*) {HELLO}; continue;; esac; {delay}; echo");
        let node = mock.read("node.sh").replace("do echo", &again);
        fs::write(mock.0.join("node.sh"), node.replace(r#""1"}"#, r#""1","pipelining":true}"#)).unwrap();
        let (out, errors) = mock.run(fuzz, code);
        assert_eq!(report(&out), alone, "{script}");
        // A process may fail before a second run has begun. The warning then shows that there was a pipeline.
        assert!(gives_up || mock.read("events").contains(r#""slot":2"#), "{script}");
        assert_eq!(errors.contains("continuing without `pipelining`"), gives_up, "{errors}");
        mock.assert_no_process_is_left();
    }
}

#[test]
fn fuzz_refuses_a_node_that_is_not_deterministic() {
    let counts = r#"n=$((n + 1)); echo "{\"actions\":[{\"term\":{\"term\":$n}}]}"; continue"#;
    let (_, errors) = Mock::new("counting", counts, CAMPAIGN).run("fuzz scenario.json --runs 5", 5);
    assert!(errors.contains("mock@1 is not deterministic"), "{errors}");
}

#[test]
fn the_protocol_page_names_every_feature_difference_and_field_of_a_start() {
    use seaworthy_node::{Difference, Feature};
    let page = fs::read_to_string(root().join("docs/node-protocol.md")).unwrap();
    let mock = Mock::new("page", ":", CAMPAIGN);
    mock.run("run scenario.json", 0);
    let start: Value = serde_json::from_str(mock.read("events").lines().next().unwrap()).unwrap();
    let objects = [&start, &start["options"], &start["configuration"]];
    let mut names: Vec<&str> =
        objects.iter().flat_map(|object| object.as_object().unwrap().keys()).map(String::as_str).collect();
    names.extend(Feature::ALL.iter().map(|feature| feature.name()));
    names.extend(Difference::ALL.iter().map(|difference| difference.name()));
    names.retain(|name| !page.contains(&format!("`{name}`")));
    assert!(names.is_empty(), "docs/node-protocol.md lacks {names:?}");
}

#[test]
#[ignore = "slow"]
#[cfg(feature = "mutations")]
fn regress_replays_each_capsule_on_its_own_node() {
    let mock = Mock::new("regress", r#"[ -e fixed ] || { echo '{"panic":"bug"}'; continue; }"#, CAMPAIGN);
    mock.run("fuzz scenario.json --seeds 0..1 --capsules kept --node-timeout 60s", 1);
    let alone = |arguments: &str, code| {
        streams(interruptible_program().current_dir(&mock.0).args(arguments.split(' ')).output(), code)
    };
    alone(
        &format!(
            "fuzz --seed 1 --runs 20000 --no-shrink --capsules kept --mutation {}",
            seaworthy_fuzz::CANARY
        ),
        1,
    );
    let regress = "regress kept --node-timeout 60s";
    assert!(mock.run(regress, 1).0.contains("1 of 2 capsules failed"));
    fs::write(mock.0.join("fixed"), "").unwrap();
    assert!(mock.run(regress, 0).0.contains("2 capsules passed"));
    assert!(
        mock.run(&format!("{regress} --node mock"), 3).0.contains("with the node builtin, not with mock")
    );
    assert!(alone("regress kept", 3).0.contains("1 of 2 capsules failed\n  1 could not be read or run"));
}

#[test]
fn a_node_restarts_in_the_process_of_its_previous_version() {
    let steps = r#"{ "restart_with": { "nodes": 1, "version": "previous" } }, { "sleep": "10ms" }, { "campaign": 1 },
        { "assert": "single_leader" }"#;
    let mock = Mock::new("previous", "echo new >>campaigns", steps);
    fs::write(mock.0.join("old.sh"), mock.read("node.sh").replace("echo new", "echo old")).unwrap();
    let output = mock.command("run scenario.json", "sh node.sh").args(["--previous", "sh old.sh"]).output();
    let (printed, _) = streams(output, 1);
    assert!(printed.contains("--node-command 'sh node.sh' --previous 'sh old.sh'"), "{printed}");
    assert!(mock.read("campaigns").starts_with("old") && !mock.read("campaigns").contains("new"));
    mock.assert_no_process_is_left();
    assert!(mock.run("run scenario.json", 4).0.contains("mock has no previous version"));
}

#[test]
fn reports_show_the_json_of_a_message() {
    let message = r#"{"type":"Probe","sequence":7}"#;
    let send = format!(r#"echo '{{"actions":[{{"send":{{"to":0,"message":{message}}}}}]}}'; continue"#);
    let mock = Mock::new("json", &send, r#"{ "campaign": 1 }, { "sleep": "10ms" }"#);
    for command in ["run", "show"] {
        let (table, _) = mock.run(&format!("{command} scenario.json --view full --width 150"), 0);
        assert_eq!(table.matches(message).count(), 2, "it is sent and received: {table}");
    }
}
