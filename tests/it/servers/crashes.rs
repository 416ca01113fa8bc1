//! Every crash of a server counts, and so does a shutdown that never ends.

use super::Project;
use seaworthy::WarningKind;
use seaworthy_record::violation::Violation;
use test_host::{assert_omits, needs};

/// Asserts that a scenario fails twice in the same way, and passes with an entry for its signature.
#[track_caller]
fn fails_until_accepted(project: &Project, scenario: &str, texts: &[&str]) {
    let run = format!("run {scenario}");
    assert_eq!(project.ends(&run, 1, texts), project.ends(&run, 1, texts));

    project.accept(violations(project, &run)[0].signature().as_str());
    project.ends(&run, 0, &["known"]);
}

pub(super) fn violations(project: &Project, run: &str) -> Vec<Violation> {
    let output = project.ends(&format!("{run} --format json"), 1, &[]);
    let (_, rest) = output.split_once(r#""violations":"#).expect("the run has failed");
    serde_json::Deserializer::from_str(rest).into_iter().flatten().next().expect("a list follows")
}

/// Returns a project with the store of one node, next to which a shell runs `script` after a second.
fn with_child(name: &str, script: &str) -> Project {
    let keys = "program = 'sh'\nfolders = ['store', 'child']\n\
        arguments = ['-c', '(sleep 1; exec sh /opt/child) & exec store serve /data on']";
    let project = Project::new(name, keys);
    project.write("child", script);
    project.write_scenario(r#""steps": [{ "sleep": "2s" }]"#);
    project
}

#[test]
#[ignore = "slow"]
fn a_child_may_end_in_any_way_except_a_crash() {
    needs!(native_engine);
    for (script, crash) in [
        ("kill -SEGV $$", Some("SIGSEGV, in a child process")),
        ("kill -ABRT $$", Some("SIGABRT")),
        ("kill -BUS $$", Some("SIGBUS")),
        ("kill -ILL $$", Some("SIGILL")),
        ("echo 'panic: no term' >&2; exit 2", Some("no term")),
        ("echo \"thread 'main' panicked at a.rs:1:2:\nno vote\" >&2; exit 101", Some("no vote")),
        ("kill -KILL $$", None),
        ("kill -PIPE $$", None),
        ("kill -TERM $$", None),
        ("exit 2", None),
        ("echo \"thread 'task' panicked at a.rs:1:2:\nsurvived\" >&2; exit 2", Some("survived")),
        ("exit 139", None),
    ] {
        with_child("child", script).ends("run story.json", crash.is_some().into(), crash.as_slice());
    }
}

#[test]
#[ignore = "slow"]
fn a_crash_during_bootstrap_fails_if_the_cluster_serves_later() {
    needs!(native_engine);
    for scenario in ["forming.json", "plain.json"] {
        let project = Project::raft_store("early", "asserts_in_first_election", "");
        fails_until_accepted(&project, scenario, &["no_panic", "node 1 panicked: Assertion"]);
    }

    let project = Project::new("early-child", "");
    project.write_scenario(r#""steps": []"#);
    for (rest, code, text) in [("exec store serve /data on", 1, "SIGSEGV"), ("exit 1", 3, "status 1")] {
        let script = format!(r#"sh -c 'kill -SEGV $$'; {rest}"#);
        project.set(&format!("program = 'sh'\nfolders = ['store']\narguments = ['-c', \"{script}\"]"));
        project.ends("run story.json", code, &[text]);
    }
}

#[test]
#[ignore = "slow"]
fn an_initial_member_that_crashes_between_the_first_write_and_its_first_answer_fails() {
    needs!(native_engine);
    let project = Project::raft_store("after-first-write", "", "");
    let script = "{% if index == 2 %}sleep 20; kill -SEGV $$; {% endif %}exec server {{ index }} {{ count }}";
    let keys = "program = 'sh'\nfolders = ['server']\nclient = ['./client']";
    project.write("seaworthy.toml", &format!("[node.store]\n{keys}\narguments = ['-c', '{script}']\n"));
    project.ends("run plain.json", 1, &["no_panic", "SIGSEGV"]);

    // Without the other nodes, nothing shows that the server can run.
    let fields = r#""down": [0, 1], "steps": [{ "sleep": "25s" }], "end": { "stop": "no quorum" }"#;
    project.write("alone.json", &format!(r#"{{ "name": "alone", "nodes": 3, {fields} }}"#));
    project.ends("run alone.json", 3, &["SIGSEGV"]);
}

#[test]
#[ignore = "slow"]
fn an_early_crash_and_a_later_failure_do_not_hide_each_other() {
    needs!(native_engine);
    let project = Project::raft_store("early-and-late", "asserts_in_first_election", "");
    let steps = r#"[{ "sleep": "3s" }, { "call": { "get": "a" } }, { "assert": { "up": 0 } }]"#;
    let fields = r#""name": "late", "nodes": 3, "program": { "while_forming": true }"#;
    project.write("late.json", &format!(r#"{{ {fields}, "steps": {steps} }}"#));
    project.ends("run late.json", 1, &["expectation"]);
    let found = violations(&project, "run late.json");
    assert_eq!(Vec::from_iter(found.iter().map(|it| it.property.name())), ["expectation", "no_panic"]);
}

#[test]
#[ignore = "slow"]
fn each_kind_of_early_crash_is_a_violation() {
    needs!(native_engine);
    let script = "sh -c 'kill -SEGV $$'; sh -c 'kill -ILL $$'; exec store serve /data on";
    let keys = format!("program = 'sh'\nfolders = ['store']\narguments = ['-c', \"{script}\"]");
    let project = Project::new("two-early-crashes", &keys);
    project.write_scenario(r#""steps": []"#);

    let found = violations(&project, "run story.json");
    assert_eq!(Vec::from_iter(found.iter().map(|it| it.what.contains("SIGILL"))), [false, true]);
    project.accept(found[0].signature().as_str());
    project.ends("run story.json", 1, &["SIGILL"]);
}

#[test]
#[ignore = "slow"]
fn a_disk_error_excuses_nothing_once_the_node_has_stored_data_and_served_a_write() {
    needs!(native_engine);
    let project = Project::raft_store("old-error", "retries_disk asserts_later", "");
    fails_until_accepted(&project, "old_disk_error.json", &["no_panic", "node 1 panicked: Assertion"]);

    // The node stores the entries of a new leader, but serves only a read.
    project.switch("retries_disk asserts_later", "");
    let steps = r#"[{ "fail_write": { "nodes": 1, "what": "fsync" } }, { "kill": [0, 2] },
        { "sleep": "2s" }, { "restart": [0, 2] }, { "pause": 2 }, { "sleep": "5s" },
        { "call": { "get": "a", "to": 1, "expect": "not_found" } }, { "sleep": "15s" }]"#;
    project.write("idle.json", &format!(r#"{{ "name": "idle", "nodes": 3, "steps": {steps} }}"#));
    project.ends("run idle.json", 0, &["excused"]);
}

#[test]
#[ignore = "slow"]
fn a_node_that_ignores_sigterm_fails_unless_a_fault_is_active() {
    needs!(native_engine);
    let project = Project::raft_store("sigterm", "hangs_at_shutdown", "");
    for fault in [r#""isolate": 1"#, r#""kill": 2"#, r#""pause": 0"#, r#""hold_writes": 1"#] {
        let steps = format!(r#"[{{ {fault} }}, {{ "shutdown": 1 }}]"#);
        project.write("fault.json", &format!(r#"{{ "name": "fault", "nodes": 3, "steps": {steps} }}"#));
        project.ends("run fault.json", 0, &["node 1 did not exit after SIGTERM, and was killed"]);
    }

    fails_until_accepted(&project, "shutdown.json", &["still ran 90", "after SIGTERM"]);
}

#[test]
#[ignore = "slow"]
fn a_node_that_stays_up_after_a_failed_save_must_exit_at_the_next_sigterm() {
    needs!(native_engine);
    for (after_save, code, text) in [("exit", 0, "and got SIGTERM again"), ("true", 1, "still ran 90")] {
        let script = format!(
            "trap 'echo saved >>/data/last && {after_save}' TERM; store serve /data on & \
             while true; do wait; done"
        );
        let keys = format!("program = 'sh'\nfolders = ['store']\narguments = ['-c', \"{script}\"]");
        let project = Project::new("last-save", &keys);
        project.write_scenario(
            r#""steps": [{ "fail_write": { "nodes": 0, "what": "append" } }, { "shutdown": 0 }]"#,
        );
        project.ends("run story.json", code, &[text]);
    }
}

#[test]
#[ignore = "slow"]
fn a_survived_panic_fails_unless_the_configuration_asks_for_a_warning_in_each_report() {
    needs!(native_engine);
    const PANIC: &str = "a thread of node 0 panicked: no index; at a.rs:1";
    let project = with_child("survived", "echo \"thread 'task' panicked at a.rs:1:2:\nno index\" >&2");
    project.ends("run story.json", 1, &["no_panic", "no index", "a.rs:1"]);

    let config = std::fs::read_to_string(project.0.join("seaworthy.toml")).unwrap() + "panics = 'warn'\n";
    project.write("seaworthy.toml", &config);
    project.ends("run story.json --quiet", 0, &[PANIC]);
    project.ends("run story.json story.json --quiet", 0, &[PANIC, "story with seed 0x"]);
    project.ends("fuzz --seed 1 --runs 2 --no-trials --quiet", 0, &[PANIC, "such as seed 0x"]);
    let json = project.ends("run story.json --format json", 0, &[]);
    assert!(json.contains(&format!(r#""warnings":["{PANIC}"#)), "{json}");

    project.write("seaworthy.toml", &format!("{config}fail_on = ['survived_panic']"));
    project.ends("run story.json", 1, &["no_panic", "no index"]);
    project.write("seaworthy.toml", &format!("{config}fail_on = ['survived_panics']"));
    project.ends("run story.json", 3, &["there is no kind of warning `survived_panics`"]);
}

#[test]
#[ignore = "slow"]
fn a_mistake_in_the_configuration_is_called_that_and_gets_no_entry() {
    needs!(native_engine);
    for keys in [
        "operator.setup = [{ run = ['echo', 'text'], output = 'x' }, ['echo', '{{ outputs.x.token }}']]",
        "operator.setup = [['false']]",
        "before = [['false']]",
    ] {
        let project = Project::new("table-mistake", keys);
        project.write_scenario(r#""steps": []"#);
        let output = project.ends("run story.json", 3, &["a mistake in the server configuration"]);
        assert_omits(&output, &["[[accept]]", "limit of Seaworthy"]);
    }
}

#[test]
#[ignore = "slow"]
fn a_node_may_take_a_while_to_exit() {
    needs!(native_engine);
    let project = Project::raft_store("slow-shutdown", "slow_shutdown", "");
    assert_eq!(project.document("run shutdown.json", 0).warned_nodes(WarningKind::SlowShutdown), []);
}

#[test]
#[ignore = "slow"]
fn an_unsupported_call_that_the_server_has_worked_around_excuses_nothing() {
    needs!(native_engine);
    let project = Project::new("workaround", "arguments = ['serve', '/data', 'abort']");
    project.write_scenario(r#""steps": [{ "call": { "get": "detour" } }, { "call": { "get": "bug" } }]"#);
    project.ends("run story.json", 1, &["no_panic"]);

    // This server listens after its unsupported call, so it is the client that keeps it from serving.
    project.set("arguments = ['serve', '/data', 'abort']\nclient = ['sh', 'client.sh']");
    let script = r#"read line; echo '{"protocol":1,"operations":["put","get"]}'; task=0
        while read line; do echo "{\"task\":$((task += 1)),\"result\":\"unknown\",\"error\":\"typo\"}"; done"#;
    project.write("client.sh", script);
    project.ends("run story.json", 1, &["served no first write", "typo"]);
}

#[test]
#[ignore = "slow"]
fn a_lost_write_fails_the_run_although_a_later_death_has_no_verdict() {
    needs!(native_engine);
    let keys = "program = 'sh'\nfolders = ['store']\n\
        arguments = ['-c', ': >/data/log; exec store serve /data abort']";
    let project = Project::new("lost-then-doubted", keys);
    project.write_scenario(
        r#""steps": [{ "call": { "put": { "key": "a", "value": "1" } } }, { "kill": 0 }, { "restart": 0 },
            { "call": { "get": "a" } }, { "call": { "get": "gap" } }, { "call": { "get": "bug" } }]"#,
    );
    project.ends("run story.json", 1, &["FAIL linearizability"]);
}
