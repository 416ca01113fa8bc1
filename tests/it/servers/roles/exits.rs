//! Nodes that exit and are started again, and the wait for their `after_start`.

use super::super::hooks::UNFINISHED;
use super::*;
use seaworthy::WarningKind;

const SUPERVISED_EXIT: &str = "ended by itself";

/// Returns the start of a warning about a hook.
fn on_node(node: u16) -> String {
    format!("on node {node}, ")
}

#[test]
#[ignore = "slow"]
fn only_a_role_with_may_exit_may_exit_and_it_must_keep_running_in_the_end() {
    needs!(native_engine);
    let once = r#"{{ "exec sleep 9999" if restart else "sleep 8; exit 4" }}"#;
    let always = r#"sleep {{ 1 if restart else 8 }}; exit 4"#;
    let crash = "sleep 8; kill -SEGV $$";
    for (index, (script, may_exit, code, text)) in [
        (once, false, 1, "no_panic"),
        (once, true, 0, &format!("of the role worker {SUPERVISED_EXIT}")),
        (always, true, 1, "does not keep running"),
        (crash, true, 1, "SIGSEGV"),
    ]
    .into_iter()
    .enumerate()
    {
        let project = project(&format!("exit{index}"), &format!("{}may_exit = {may_exit}", worker(script)));
        write_steps(
            &project,
            r#"{ "sleep": "10s" }, { "assert": { "count": { "of": "crashed", "equals": 0 } } }"#,
        );
        project.ends("run story.json", code, &[text]);
    }
}

#[test]
#[ignore = "slow"]
fn an_allowed_exit_before_the_cluster_has_served_gives_no_warning() {
    needs!(native_engine);
    let worker = worker(r#"{{ "exec sleep 9999" if restart else "exit 4" }}"#);
    let project = project("early-exit", &(worker + "may_exit = true"));
    write_steps(&project, "");

    let output = project.ends(RUN, 0, &["status 4"]);
    assert!(!output.contains(SUPERVISED_EXIT), "{output}");
}

#[test]
#[ignore = "slow"]
fn a_worker_whose_disk_has_failed_gets_its_calls_through_a_node_that_serves() {
    needs!(native_engine);
    let project = project("disk-error", &worker("sleep 2; echo >/file; sync /file; exec sleep 9999"));
    write_steps(
        &project,
        r#"{ "fail_write": { "nodes": "role worker", "what": "fsync" } }, { "sleep": "3s" }"#,
    );
    project.ends(RUN, 0, &["after a disk error", "Probe3"]);
}

#[test]
#[ignore = "slow"]
fn a_worker_that_ends_soon_after_the_last_restart_fails_the_run() {
    needs!(native_engine);
    let project = project("restart", &worker(r#"{{ "sleep 2; exit 4" if restart else "exec sleep 9999" }}"#));
    write_steps(&project, r#"{ "kill": "role worker" }"#);
    project.ends("run story.json", 1, &["no_panic", "status 4"]);
}

#[test]
#[ignore = "slow"]
fn after_start_gives_a_warning_only_if_it_keeps_failing_after_a_restart() {
    needs!(native_engine);
    let project = project("after-start", "");
    write_steps(&project, r#"{ "kill": "role worker" }"#);
    let slow = "echo >>/attempts; test $(wc -l </attempts) = 12";

    for (after_restart, has_warning) in [("false", true), ("sleep 9999", true), (slow, false)] {
        let script = format!(r#"{{{{ "{after_restart}" if restart else "true" }}}}"#);
        let worker = worker("exec sleep 9999");
        let operator = format!("operator.after_start = [['sh', '-c', '{script}']]");
        project.write("seaworthy.toml", &format!("{ROLES}{worker}{operator}"));

        let output = project.ends("run story.json --seed 1", 0, &[]);
        assert_eq!(output.contains(&(on_node(4) + "command 1 of `after_start`")), has_warning, "{output}");
        assert_eq!(output, project.ends("run story.json --seed 1", 0, &[]));
    }
}

#[test]
#[ignore = "slow"]
fn after_start_is_awaited_again_if_a_worker_exits_during_the_last_check() {
    needs!(native_engine);
    let worker = worker(&format!("{COUNT_START}; test {STARTS} = 2 || exec sleep 9999; sleep 3; exit 4"));
    let keys = format!("may_exit = true\noperator.after_start = [['sh', '-c', 'test {STARTS} -lt 3']]");
    let project = project("exit-in-check", &(worker + &keys));
    write_steps(&project, r#"{ "kill": "role worker" }"#);
    project.ends("run story.json --seed 1", 0, &["`after_start` of the role worker fails"]);
}

#[test]
#[ignore = "slow"]
fn a_worker_that_exits_during_the_wait_for_a_replica_is_started_again() {
    needs!(native_engine);
    let worker = worker(r#"{{ "exec sleep 9999" if restart else "sleep 35; exit 4" }}"#);
    let keys = "may_exit = true\noperator.after_start = [['test', '{{ 1 if restart else 0 }}', '=', '0']]";
    let project = with_slow_replica("exit-in-wait", &(worker + keys));

    let output = project.ends(RUN, 0, &["`after_start` of the role worker fails"]);
    let (before, _) = output.rsplit_once("`after_start` of the role front has succeeded").unwrap();
    let (_, after_exit) = before.split_once("ends: exit with status 4").unwrap();
    assert!(after_exit.contains("injected: restart node 3"), "{output}");
}

#[test]
#[ignore = "slow"]
fn after_start_is_awaited_again_if_a_worker_exits_during_the_second_reading() {
    needs!(native_engine);
    // The first worker has been checked, and exits while the other must show that it keeps running.
    let worker = worker("sleep {{ 9999 if restart else [45, 41][ordinal] }}");
    let command = "['test', '{{ ordinal if restart else 1 }}', '=', '1']";
    let keys = format!("count = 2\nmay_exit = true\noperator.after_start = [{command}]");
    let project = with_slow_replica("exit-in-reading", &(worker + &keys));
    project.ends("run story.json --seed 1", 0, &["on node 3, command 1 of `after_start`"]);
}

#[test]
#[ignore = "slow"]
fn a_server_that_exits_during_the_second_reading_must_serve_again() {
    needs!(native_engine);
    let project = with_exit_in_second_reading("exit-loop", "exit 4", "sleep 20");

    let output = project.ends(RUN, 1, &["FAIL convergence", "did not serve Get", "node 0 has ended"]);
    assert!(!output.contains(UNFINISHED), "a node that is down runs no command");
    // The pauses between these starts grow.
    assert!(output.matches("injected: restart").count() < 200, "{output}");
}

#[test]
#[ignore = "slow"]
fn after_start_is_awaited_again_if_a_server_exits_during_the_second_reading() {
    needs!(native_engine);
    let project = with_exit_in_second_reading("exit-once", "exec store $0 $@", "false");
    project.ends("run story.json --seed 1", 0, &["`after_start` of the role front fails"]);
}

#[test]
#[ignore = "slow"]
fn a_pause_between_restarts_ends_after_two_seconds_or_with_the_wait() {
    needs!(native_engine);
    let worker = worker(r#"{{ "exit 4" if restart else "exec sleep 9999" }}"#);
    let keys = "may_exit = true\noperator.after_start = [['sleep', '{{ 1 if restart else 0 }}']]";
    let slow = ROLES.replace("['100ms', '200ms']", "['10s', '20s']");
    let project = project("pauses", "");
    project.write("seaworthy.toml", &format!("{slow}{worker}{keys}"));
    project.write_scenario(r#""steps": [{ "kill": "role worker" }], "end": { "live": { "within": "3s" } }"#);

    let output = project.ends(RUN, 1, &["does not keep running"]);
    let seconds = output.lines().filter(|line| line.contains("injected: restart")).filter_map(|line| {
        let (before_point, _) = line.split_once('.')?;
        Some(before_point.rsplit(' ').next()?.parse::<u64>().ok()? / 1000)
    });
    assert_eq!(Vec::from_iter(seconds.filter(|second| *second > 0).take(2)), [2, 3], "{output}");
}

#[test]
#[ignore = "slow"]
fn workers_that_exit_in_turn_need_not_be_ready_at_once() {
    needs!(native_engine);
    let worker = worker("sleep {{ 20 if restart else 9999 }}");
    let keys = "count = 2\nmay_exit = true\noperator.after_start = [['sleep', '12']]";
    let project = project("in-turn", &(worker + keys));
    write_steps(&project, r#"{ "kill": "role worker" }, { "restart": "role worker 0" }, { "sleep": "10s" }"#);

    let document = project.document("run story.json --seed 1", 0);
    assert_ne!(document.warned_nodes(WarningKind::SupervisedExit), []);
    assert_eq!(document.warned_nodes(WarningKind::UnfinishedCommand), []);
}

#[test]
#[ignore = "slow"]
fn a_worker_that_always_exits_soon_after_its_after_start_fails_the_run() {
    needs!(native_engine);
    let worker = worker("sleep {{ 30 if restart else 9999 }}");
    let project =
        project("soon-after", &(worker + "may_exit = true\noperator.after_start = [['sleep', '26']]"));
    write_steps(&project, r#"{ "kill": "role worker" }"#);
    project.ends("run story.json --seed 1", 1, &["does not keep running"]);
}

#[test]
#[ignore = "slow"]
fn a_worker_that_exits_while_another_is_checked_is_no_longer_ready() {
    needs!(native_engine);
    let worker = worker("sleep {{ 9999 if restart or ordinal else 3 }}");
    let command = "['test', '{{ ordinal if restart else 1 }}', '=', '1']";
    let keys = format!("count = 2\nmay_exit = true\noperator.after_start = [{command}]");
    let project = project("no-longer-ready", &(worker + &keys));
    write_steps(&project, r#"{ "kill": "role worker 1" }"#);
    project.ends("run story.json --seed 1", 0, &["on node 4, command 1 of `after_start`"]);
}

#[test]
#[ignore = "slow"]
fn a_new_member_that_has_exited_is_started_again_for_its_after_start() {
    needs!(native_engine);
    let operator = "operator.remove = ['true']\noperator.join = ['true']\n";
    let too_early = format!("{COUNT_START}; test {STARTS} -gt 3 || {{ sleep 1; exit 4; }};");
    let worker = worker(&format!("{{% if joining %}}{too_early}{{% endif %}} exec sleep 9999"));
    let keys = "count = 2\noperator.after_start = [['sleep', '20']]";
    let project = project("early-member", &format!("{operator}{worker}{keys}"));
    write_steps(
        &project,
        r#"{ "administer": { "operation": "remove", "nodes": "role worker 1" } },
        { "administer": { "operation": "join", "nodes": "role worker 1" } }"#,
    );

    let output = project.ends(RUN, 0, &["status 4"]);
    assert!(!output.contains(&on_node(5)), "{output}");
}

#[test]
#[ignore = "slow"]
fn a_worker_must_keep_running_after_a_slow_after_start() {
    needs!(native_engine);
    let worker = worker(r#"{{ "sleep 10; exit 4" if restart else "exec sleep 9999" }}"#);
    let project = project("slow-command", &(worker + "operator.after_start = [['sleep', '8']]"));
    write_steps(&project, r#"{ "kill": "role worker" }"#);
    project.ends("run story.json", 1, &["no_panic", "status 4"]);
}

#[test]
#[ignore = "slow"]
fn the_exit_of_a_removed_node_gives_no_warning() {
    needs!(native_engine);
    let worker = worker("sleep {{ 8 if ordinal else 9999 }}; exit 4");
    let project =
        project("removed", &format!("operator.remove = ['true']\n{worker}count = 2\nmay_exit = true"));
    write_steps(
        &project,
        r#"{ "administer": { "operation": "remove", "nodes": "role worker 1" } }, { "sleep": "10s" }"#,
    );

    let output = project.ends(RUN, 0, &["status 4"]);
    assert!(!output.contains(SUPERVISED_EXIT), "{output}");
}
