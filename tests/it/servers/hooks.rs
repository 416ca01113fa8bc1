//! Hooks, which are the commands under the key `operator`, and their outputs.

use super::Project;
use super::causes::with_old;
use seaworthy::RunWarningKind;
use test_host::needs;

pub(super) const UNFINISHED: &str = "`after_start` has not succeeded";

const RUN: &str = "run story.json --seed 1 --view full";

/// A store that serves only after a command has given it the key, at each start.
const SEALED: &str = r#"program = 'sh'
folders = ['store']
files.start = """
rm -f /tmp/key
until [ -e /tmp/key ]; do sleep 1; done
exec store serve /data on
"""
arguments = ['/start']
"#;

const INIT: &str = r#"files.secret = '{"keys": ["key"]}'
operator.setup = [
    { run = ['sh', '-c', 'mkdir /data/once && sync && sleep 4 && cat /secret'], output = 'init' },
]
operator.after_start = [['touch', '/tmp/{{ outputs.init.keys[0] }}']]"#;

const RESTART: &str = r#""steps": [{ "crash": 0 }, { "restart": 0 }]"#;

/// Returns the scenario for one administrative operation.
fn administer(name: &str) -> String {
    format!(r#""steps": [{{ "administer": {{ "operation": "{name}", "nodes": 0, "within": "2s" }} }}]"#)
}

#[test]
#[ignore = "slow"]
fn the_output_of_a_slow_setup_survives_a_crash_and_the_run_repeats() {
    needs!(native_engine);
    let project = Project::new("operator-sealed", &format!("{SEALED}{INIT}"));
    project.write_scenario(RESTART);

    let output = project.ends(RUN, 0, &[]);
    assert_eq!(output.matches("`setup` has succeeded").count(), 1, "{output}");
    assert_eq!(output.matches("`after_start` has succeeded").count(), 2, "{output}");
    assert_eq!(project.ends(RUN, 0, &[]), output);
    // The later seeds begin with a copy of the start.
    project.ends("run story.json --seeds 0..3", 0, &[]);
}

#[test]
#[ignore = "slow"]
fn a_fault_that_loses_the_secret_of_the_setup_is_no_failure() {
    needs!(native_engine);
    let project = Project::new("operator-lost", &format!("{SEALED}{INIT}"));
    project.write_scenario(
        r#""program": { "while_forming": true },
        "steps": [{ "sleep": "2s" }, { "kill": 0 }, { "restart": 0 }]"#,
    );
    project.ends("run story.json", 0, &["interrupted a `setup`"]);
}

#[test]
#[ignore = "slow"]
fn a_setup_that_never_succeeds_shows_its_first_error_and_has_no_verdict() {
    needs!(native_engine);
    let script = "[ -e /tmp/once ] && exit 8; : > /tmp/once; echo no quorum >&2; exit 7";
    let keys = format!("operator.setup = [{{ run = ['sh', '-c', '{script}'], timeout = '1s' }}]");
    let project = Project::new("operator-broken", &keys);
    project.write_scenario(RESTART);
    project.ends("run story.json", 3, &["status 8; its first error: exit with status 7: no quorum"]);

    project.write_scenario(r#""program": { "while_forming": true }, "steps": [{ "sleep": "1s" }]"#);
    project.ends("run story.json", 3, &["`setup` has not succeeded"]);
}

#[test]
#[ignore = "slow"]
fn an_outage_counts_only_if_the_command_after_the_start_has_worked_before() {
    needs!(native_engine);
    let project = Project::new("operator-outage", "");
    project.write_scenario(RESTART);
    for (script, code) in [("exit 5", 3), (r#"{{ "exit 5" if restart else ": > /tmp/key" }}"#, 1)] {
        project.set(&format!(
            "{SEALED}operator.after_start = [{{ run = ['sh', '-c', '{script}'], timeout = '1s' }}]"
        ));
        project.ends("run story.json", code, &["command 1 of `after_start` fails: exit with status 5"]);
    }
}

#[test]
#[ignore = "slow"]
fn an_outage_names_an_after_start_that_still_runs() {
    needs!(native_engine);
    let project = Project::new("operator-unfinished", "");
    project.write_scenario(r#""steps": [{ "crash": 0 }], "end": { "live": { "within": "3s" } }"#);

    for (after_restart, still_runs) in [("sleep 20", true), ("true", false), ("false", false)] {
        let script = format!(r#"{{{{ "{after_restart}" if restart else ": > /tmp/key" }}}}"#);
        project.set(&format!("{SEALED}operator.after_start = [['sh', '-c', '{script}']]"));

        let output = project.ends("run story.json --seed 1", 1, &["FAIL convergence"]);
        assert_eq!(output.contains("on node 0, the hook `after_start`"), still_runs, "{output}");
        assert_eq!(output, project.ends("run story.json --seed 1", 1, &[]));
    }
}

#[test]
#[ignore = "slow"]
fn an_operation_that_keeps_failing_names_an_unfinished_after_start() {
    needs!(native_engine);
    let project = Project::raft_store("after-start", "fails:delete", "");
    let config = std::fs::read_to_string(project.path().join("seaworthy.toml")).unwrap();
    project.write(
        "story.json",
        r#"{ "name": "story", "nodes": 3, "steps": [{ "call": { "delete": "a" } }, { "kill": "all" }],
        "end": { "live": { "within": "5s" } } }"#,
    );

    for (seconds, text) in [("25", UNFINISHED), ("wrong", "`after_start` fails")] {
        let command = format!(r#"['sleep', '{{{{ "{seconds}" if restart else 0 }}}}']"#);
        project.write("seaworthy.toml", &format!("{config}operator.after_start = [{command}]"));
        let output = project.ends("run story.json --seed 1", 1, &["no node served Delete", text]);

        // The error decides the signature, which must not depend on these commands.
        let mut errors = output.lines().filter(|line| line.contains("no node served Delete"));
        assert!(errors.all(|line| !line.contains("after_start")), "{output}");
    }
}

#[test]
#[ignore = "slow"]
fn a_command_that_has_begun_no_longer_waits_for_its_output() {
    needs!(native_engine);
    let keys = "operator.setup = [{ run = ['sh', '-c', 'sleep 1; echo 20'], output = 'time' }]
        operator.after_start = [['sleep', '{{ outputs.time }}']]";
    let project = Project::new("operator-begun", keys);
    project.write_scenario(
        r#""program": { "while_forming": true }, "steps": [{ "sleep": "2s" }],
        "end": { "live": { "within": "3s" } }"#,
    );

    let output = project.ends("run story.json --seed 1", 0, &[UNFINISHED]);
    assert!(!output.contains("waits for the output"), "{output}");

    project.set(&keys.replace("sleep 1;", "sleep 9999;"));
    project.ends("run story.json --seed 1", 3, &["waits for the output `time`"]);
}

#[test]
fn a_node_waits_for_the_output_that_its_start_reads() {
    needs!(native_engine);
    let keys = r#"operator.setup = [{ run = ['echo', 'token'], output = 'mode' }]
arguments = ['serve', '/data', '{{ outputs.mode if index > 0 else "on" }}']"#;
    let project = Project::new("operator-token", keys);
    project.write("story.json", r#"{ "name": "story", "nodes": 2, "steps": [{ "sleep": "1s" }] }"#);
    project.ends("run story.json", 3, &["unknown mode token"]);
}

#[test]
#[ignore = "slow"]
fn a_command_shares_the_node_but_cannot_fail_it_and_dies_with_its_children() {
    needs!(native_engine);
    let keys = r#"environment.LOG = '/data/log'
operator.leader = ['sh', '-c', 'test -s "$LOG"']
operator.administer.crash = ['sh', '-c', 'kill -SEGV $$']
operator.administer.hang = ['sh', '-c', '(sleep 2; : > /tmp/late) & store raw']
operator.administer.look = ['test', '!', '-e', '/tmp/late']"#;
    let project = Project::new("operator-ends", keys);
    project.write_scenario(
        r#""steps": [
            { "administer": { "operation": "crash", "nodes": "leader", "may_fail": true } },
            { "administer": { "operation": "hang", "nodes": 0, "within": "1s", "may_fail": true } },
            { "sleep": "3s" },
            { "administer": { "operation": "look", "nodes": 0 } }
        ]"#,
    );
    let run = || project.ends(RUN, 0, &["ended by SIGSEGV", "killed at its time limit"]);
    assert_eq!(run(), run());
}

#[test]
#[ignore = "slow"]
fn a_failed_join_has_no_effect_only_if_the_configuration_says_so() {
    needs!(native_engine);
    let project = Project::new("operator-join", "");
    project.write(
        "story.json",
        r#"{ "name": "story", "nodes": 2, "members": { "voters": [0] }, "steps": [
            { "administer": { "operation": "join", "nodes": 1, "within": "1s", "may_fail": true } },
            { "administer": { "operation": "join", "nodes": 1, "within": "1s" } }
        ] }"#,
    );
    let run = "['sh', '-c', 'echo busy for {{ subject.host }}; exit 1']";
    for (text, expected) in
        [("busy", "`join` failed: exit with status 1: busy for node1"), ("idle", "may still be a member")]
    {
        project.set(&format!("operator.join = {{ run = {run}, no_effect = '{text}' }}"));
        project.ends("run story.json", 1, &[expected]);
    }
}

#[test]
#[ignore = "slow"]
fn a_replica_that_serves_despite_a_failing_after_start_gives_a_warning() {
    needs!(native_engine);
    let config = "operator.after_start = [['test', '{{ 1 if restart else 0 }}', '=', '0']]";
    let project = Project::new("operator-failing", config);
    project.write_scenario(r#""steps": [{ "kill": 0 }]"#);
    project.ends("run story.json", 0, &["on node 0, command 1 of `after_start` fails"]);
}

#[test]
#[ignore = "slow"]
fn a_replica_must_still_serve_its_data_after_a_late_after_start() {
    needs!(native_engine);
    let server = r#"program = 'sh'
folders = ['store']
files.start = """
old=$(wc -c </data/log)
store serve /data on &
echo $! >/tmp/pid
wait
test -e /tmp/reload || exec sleep 9999
test -e /tmp/drop_old && tail -c +$((old + 1)) /data/log >/data/new && mv /data/new /data/log
test -e /data/log || store format /data
exec store serve /data on
"""
arguments = ['/start']"#;
    let project = Project::new("operator-late", "");
    project
        .write_scenario(r#""steps": [{ "call": { "put": { "key": "a", "value": "1" } } }, { "kill": 0 }]"#);

    for (command, code, text) in [
        (": >/tmp/reload; kill $(cat /tmp/pid)", 0, "PASS"),
        (": >/tmp/reload; rm /data/*; kill $(cat /tmp/pid)", 1, "FAIL linearizability"),
        (": >/tmp/reload >/tmp/drop_old; kill $(cat /tmp/pid)", 1, "FAIL linearizability"),
        ("kill $(cat /tmp/pid)", 1, "FAIL convergence"),
        ("kill $(cat /tmp/pid); false", 1, "FAIL convergence"),
    ] {
        let script = format!(r#"{{{{ "sleep 20; {command}" if restart else "true" }}}}"#);
        project.set(&format!("{server}\noperator.after_start = [['sh', '-c', '{script}']]"));

        let run = || project.ends("run story.json --seed 1", code, &[text]);
        assert_eq!(run(), run());
    }
}

#[test]
#[ignore = "slow"]
fn the_wait_for_after_start_ends_at_the_limit_of_the_liveness_check() {
    needs!(native_engine);
    let project = Project::new("operator-within", "operator.after_start = [['sleep', '20']]");
    for (within, has_warning) in [("5s", true), ("25s", false)] {
        project.write_scenario(&format!(
            r#""steps": [{{ "kill": 0 }}], "end": {{ "live": {{ "within": "{within}" }} }}"#
        ));
        let output = project.ends("run story.json --seed 1", 0, &[]);
        assert_eq!(output.contains("`after_start`"), has_warning, "{output}");
    }
}

#[test]
#[ignore = "slow"]
fn after_start_gives_a_warning_exactly_if_it_has_not_succeeded_before_the_last_reads() {
    needs!(native_engine);
    let project = Project::new("operator-overdue", "");
    project.write_scenario(
        r#""steps": [{ "call": { "put": { "key": "a", "value": "1" } } }, { "kill": 0 }],
        "end": { "live": { "within": "1s" } }"#,
    );

    // These commands end shortly before, during and after the second reading.
    let mut warnings = Vec::new();
    for millis in (900..1200).step_by(10) {
        project.set(&format!("operator.after_start = [['sleep', '{millis}e-3']]"));
        let output = project.ends(RUN, 0, &[]);

        let (before_writes, _) = output.split_once(r#"put "a" = "probe"#).unwrap();
        let (before, _) = before_writes.rsplit_once(r#"get "a""#).unwrap();
        let is_in_time = before.matches("`after_start` has succeeded").count() == 2;
        let warning = output.lines().find_map(|it| it.strip_prefix("  on node 0, the hook `after_start` "));
        assert_eq!(warning.is_none(), is_in_time, "{output}");
        warnings.push(warning.unwrap_or_default().to_string());
    }

    warnings.dedup();
    assert_eq!(warnings, ["", "has succeeded only after the last reads began", "has not succeeded"]);
}

#[test]
#[ignore = "slow"]
fn a_previous_version_without_after_start_gives_no_warning() {
    needs!(native_engine);
    let project = with_old("operator-old", "operator.after_start = [['true']]", "operator.after_start = []");
    project.write_scenario(
        r#""steps": [{ "sleep": "1ms" }, { "restart_with": { "nodes": 0, "version": "previous" } }]"#,
    );

    let output = project.ends(&format!("{RUN} --previous old"), 0, &["`after_start` has succeeded"]);
    assert_eq!(output.matches("`after_start`").count(), 1, "{output}");
}

#[test]
#[ignore = "slow"]
fn a_shutdown_kills_the_commands_of_its_node() {
    needs!(native_engine);
    let project =
        Project::new("operator-shutdown", "operator.after_start = [['sleep', '{{ 20 if restart else 0 }}']]");
    project.write_scenario(r#""steps": [{ "reboot": 0 }, { "sleep": "1s" }, { "shutdown": 0 }]"#);
    project.ends(RUN, 0, &["killed at the shutdown"]);
}

#[test]
fn an_output_has_a_limit() {
    needs!(native_engine);
    let keys = "operator.administer.dump = { run = ['head', '-c', '65537', '/dev/zero'], output = 'all' }";
    let project = Project::new("operator-limit", keys);
    project.write_scenario(&administer("dump"));
    project.ends("run story.json", 3, &["the output `all` has more than 65536 bytes"]);
}

#[test]
#[ignore = "slow"]
fn a_setting_that_a_command_reads_is_used() {
    needs!(native_engine);
    let keys = "settings.a = [1, 2]\noperator.administer.check = ['test', '{{ settings.a }}', '=', '2']";
    let project = Project::new("operator-setting", keys);
    project.ends("check-node --skip start,write,clients,restart", 0, &["PASS settings"]);
    project.write_scenario(&format!(r#""program": {{ "settings": {{ "a": 2 }} }}, {}"#, administer("check")));
    project.document("run story.json", 0).assert_no_warning(RunWarningKind::UnusedOption);
}

#[test]
#[ignore = "slow"]
fn a_wrong_hook_is_refused() {
    needs!(native_engine);
    let project = Project::new("operator-mistakes", "");
    project.write_scenario(RESTART);
    project.write(
        "client.sh",
        r#"echo '{"protocol":1,"operations":["put","get","leader"],"settings":["a"]}'; cat > /dev/null"#,
    );
    for (keys, expected) in [
        ("operator.start = []", "unknown key `start`"),
        ("operator.setup = [{ output = 'a' }]", "has no `run`"),
        ("operator.setup = [['echo', '{{ outputs.a }}']]", "undefined output `a`"),
        ("operator.leader = ['echo', '{{ subject.ip }}']", "undefined variable `subject`"),
        ("operator.leader = { run = ['true'], output = 'a' }", "only its status counts"),
        ("operator.remove = { run = ['true'], no_effect = '' }", "expected a text"),
        ("operator.administer.join = ['true']", "is a key of `operator`"),
        ("client = ['sh', 'client.sh']\noperator.leader = ['true']", "has `leader`, which is also a hook"),
        ("client = ['sh', 'client.sh']", "reads the setting `a`"),
    ] {
        project.set(keys);
        project.ends("run story.json", 3, &[expected]);
    }
}

#[test]
#[ignore = "slow"]
fn an_operation_that_fails_after_an_unsupported_call_has_no_verdict() {
    needs!(native_engine);
    let keys = "operator.administer.raw = ['store', 'raw']\noperator.administer.wrong = ['false']";
    let project = Project::new("operator-refused", keys);
    project.write_scenario(&administer("raw"));
    project.ends("run story.json", 3, &["`raw` has failed after Seaworthy had refused it"]);
    project.write_scenario(&administer("wrong"));
    project.ends("run story.json", 1, &["`wrong` failed"]);
}

#[test]
#[ignore = "slow"]
fn the_steps_wait_for_the_commands_after_the_first_start() {
    needs!(native_engine);
    let look = "operator.administer.look = ['test', '-e', '/tmp/ready']";
    let project =
        Project::new("operator-ready", &format!("operator.after_start = [['touch', '/tmp/ready']]\n{look}"));
    project.write_scenario(&administer("look"));
    project.ends("run story.json", 0, &[]);

    project.set(&format!("operator.after_start = [{{ run = ['false'], timeout = '1s' }}]\n{look}"));
    project.ends("run story.json", 3, &[UNFINISHED, "exit with status 1"]);
}
