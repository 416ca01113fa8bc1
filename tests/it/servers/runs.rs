//! Scenarios on a server: its faults, its commands, and which of its deaths have a verdict.

use super::Project;
use crate::support::{program, text};
use serde_json::Value;
use test_host::needs;

pub(super) const FAULTS: &str = r#""workload": { "clients": 2, "operations": 12, "mix": { "get": 1, "put": 2 } },
    "steps": [{ "sleep": "20ms" }, { "kill": 0 }, { "restart": 0 }, { "sleep": "20ms" }, { "crash": 0 }, { "restart": 0 }]"#;

const POWER_LOSS: &str = r#""steps": [{ "call": { "put": { "key": "a", "value": "1" }, "expect": "ok" } },
    { "crash": { "nodes": 0, "keep": "lose" } }, { "restart": 0 }]"#;

/// Returns the digest and the strict hash of the scenario of a project, with `cpuid` trapped or not.
pub(super) fn digest(project: &Project, seed: u32, traps_cpuid: bool) -> String {
    let mut command = program();
    command.current_dir(project.path()).env("SEAWORTHY_TRAP_CPUID", u8::from(traps_cpuid).to_string());
    command.args(["run", "story.json", "--format", "json", "--seed", &seed.to_string()]);
    let output = command.output().expect("the program starts");
    assert!(output.status.success(), "{}{}", text(&output.stdout), text(&output.stderr));

    let report: Value = serde_json::from_slice(&output.stdout).expect("it prints JSON");
    ["digest", "strict_hash"].map(|key| report["runs"][0][key].as_str().expect("a run has both")).join(" ")
}

#[test]
#[ignore = "slow"]
fn a_run_with_a_kill_and_a_crash_repeats_in_another_folder_and_next_to_other_files() {
    needs!(native_engine);
    // The listing of /opt enters the digest.
    let keys = "before = [['mkdir', '/data'], ['store', 'format', '/data'], ['sh', '-c', 'echo /opt/* $0']]";
    let [one, other] = ["repeats", "repeats-elsewhere"].map(|name| Project::new(name, keys));
    one.write_scenario(FAULTS);
    other.write_scenario(FAULTS);
    other.write("capsule.json", "{}");

    let first = digest(&one, 1, true);
    assert_eq!(digest(&one, 1, true), first);
    assert_eq!(digest(&other, 1, true), first);
    assert_ne!(digest(&one, 2, true), first);
    assert_eq!(digest(&one, 1, false), digest(&other, 1, false));
}

#[test]
fn a_write_without_a_sync_is_lost_in_a_crash() {
    needs!(native_engine);
    let keys = "arguments = ['serve', '/data', '{{ \"off\" if bugs.no_sync else \"on\" }}']\n\
        bugs.no_sync = 'no sync'";
    let project = Project::new("lost", keys);
    project.write_scenario(POWER_LOSS);

    project.ends("run story.json --seed 1", 0, &["PASS"]);
    project.ends("run story.json --seed 1 --mutation no_sync", 1, &["linearizability"]);
}

#[test]
fn the_commands_run_once_for_each_disk_and_are_durable() {
    needs!(native_engine);
    // A second `format` would fail, and the server cannot start without the first.
    let project = Project::new("before", "");
    project.write_scenario(POWER_LOSS);
    let output = project.ends("run story.json --seed 1 --view full", 0, &["serving 0 records"]);
    assert_eq!(output.matches("formatted").count(), 1, "{output}");
}

#[test]
#[ignore = "slow"]
fn commands_that_a_fault_has_interrupted_run_again_on_an_empty_disk() {
    needs!(native_engine);
    // A second `mkdir` on one disk would fail.
    let keys = "before = [['mkdir', '/data'], \
        ['sh', '-c', 'echo prepares {{ restart }}; sleep 1; : >/data/log']]";
    let project = Project::new("interrupted", keys);
    project.write_scenario(
        r#""down": [0], "steps": [{ "restart": 0 }, { "sleep": "500ms" }, { "crash": 0 }, { "restart": 0 },
            { "sleep": "500ms" }, { "kill": 0 }, { "restart": 0 }, { "sleep": "2s" }, { "kill": 0 }, { "restart": 0 }]"#,
    );
    let output = project.ends("run story.json --seed 1 --view full", 0, &["serving 0 records"]);
    assert_eq!(output.to_lowercase().matches("prepares false").count(), 3, "{output}");
    assert_eq!(output.matches("prepares").count(), 3, "{output}");
}

#[test]
fn a_command_may_crash_after_a_disk_error() {
    needs!(native_engine);
    let keys = "before = [['sh', '-c', 'mkdir /data && : >/data/log || kill -SEGV $$']]";
    let project = Project::new("command-crashes", keys);
    project.write_scenario(
        r#""down": [0], "steps": [{ "fail_write": { "nodes": 0, "what": "append" } }, { "restart": 0 }, { "sleep": "1s" }]"#,
    );
    project.ends("run story.json --seed 1 --view full", 0, &["SIGSEGV", "serving 0 records"]);
}

#[test]
#[ignore = "slow"]
fn a_start_script_finds_its_folder_and_runs_children() {
    needs!(native_engine);
    let keys = "program = 'app/bin/start'\nfolders = ['app', 'store']\nbefore = []\narguments = []";
    let project = Project::new("script", keys);
    project.write("app/mode", "on\n");
    project.write_program(
        "app/bin/start",
        "#!/bin/sh\necho \"runs as $0\"\n[ -d /data ] || { mkdir /data && store format /data && sync; }\n\
         store serve /data $(cat \"${0%/bin/*}/mode\" | tr -d x) &\nwait\n",
    );
    project.write_scenario(POWER_LOSS);
    project.ends("run story.json --seed 1 --view full", 0, &["runs as /opt/app/bin/start"]);
}

#[test]
#[ignore = "slow"]
fn datagrams_between_nodes_meet_loss_and_partitions_and_repeat() {
    needs!(native_engine);
    let keys = "arguments = ['beat', '{{ ips[1 - index] }}']\nbefore = []\nsizes = [2]";
    let project = Project::new("udp", keys);
    project.write(
        "story.json",
        r#"{ "name": "story", "nodes": 2, "down": [0, 1], "end": { "stop": "the nodes only send" }, "steps": [
            { "restart": "all" }, { "sleep": "2s" }, { "isolate": 0 }, { "sleep": "2s" }, "heal",
            { "set_link": { "from": 0, "to": 1, "loss": "50%" } }, { "sleep": "2s" }] }"#,
    );

    let output = project.ends("run story.json --seed 1 --view full", 0, &[]);
    let counts = |peer: &str| {
        let label = format!("from {peer}: ");
        let reports = output.split(&label).skip(1);
        Vec::from_iter(reports.map(|rest| rest.split(' ').next().unwrap().parse::<u32>().unwrap()))
    };
    assert!(matches!(counts("10.0.0.1")[..], [50, 0, 10..=40]), "{output}");
    assert_eq!(counts("10.0.0.2"), [50, 0, 50], "{output}");
    assert_eq!(digest(&project, 1, true), digest(&project, 1, true));
}

#[test]
#[ignore = "slow"]
fn idle_wake_ups_are_few_events_and_records() {
    needs!(native_engine);
    const WAKE_UPS: u64 = 1_000;

    let keys =
        "program = 'sh'\nfolders = ['store']\narguments = ['-c', 'store tick & exec store serve /data on']";
    let project = Project::new("idle", keys);
    let [short, long] = ["1ms", "1s"].map(|time| {
        project.write_scenario(&format!(r#""steps": [{{ "sleep": "{time}" }}]"#));
        let output = project.ends("run story.json --seed 1 --format json", 0, &[]);
        serde_json::from_str::<Value>(&output).unwrap()["runs"][0].take()
    });

    let added = |name: &str| long[name].as_u64().unwrap() - short[name].as_u64().unwrap();
    assert!((1..WAKE_UPS / 10).contains(&added("events")), "{}", added("events"));
    assert!((1..WAKE_UPS / 5).contains(&added("records")), "{}", added("records"));
}

#[test]
#[ignore = "slow"]
fn a_death_has_a_verdict_only_after_the_cluster_has_served() {
    needs!(native_engine);
    let project = Project::new("deaths", "arguments = ['serve', '/data', 'abort']");
    project.write_scenario(r#""steps": [{ "call": { "get": "bug" } }]"#);
    project.ends("run story.json --seed 1", 1, &["no_panic", "panicked: Assertion `strcmp"]);

    project.set("before = []");
    project.ends("run story.json --seed 1", 3, &["before the cluster had served", "cannot open the log"]);
    project.set("before = [['store', 'format', '/missing']]");
    project.ends("run story.json --seed 1", 3, &["`/opt/store` of `before` has failed: exit with status 1"]);

    // Its first start has not shown that it can run.
    project.set("program = 'sh'\nfolders = ['store']\narguments = ['-c', 'sleep 1; exit 1']");
    project.write_scenario(
        r#""down": [0], "steps": [{ "restart": 0 }, { "sleep": "500ms" }, { "kill": 0 }, { "restart": 0 }]"#,
    );
    project.ends(
        "run story.json --seed 1",
        3,
        &["before the cluster had served", "does not count as a node failure"],
    );
}

#[test]
#[ignore = "slow"]
fn an_unsupported_call_excuses_a_death_unless_the_cluster_has_served_without_it() {
    needs!(native_engine);
    const RESTART: &str = r#"{ "kill": 0 }, { "restart": 0 }, { "sleep": "2s" }"#;
    let get = |key| format!(r#"{{ "call": {{ "get": "{key}" }} }}"#);
    let put = |key| format!(r#"{{ "call": {{ "put": {{ "key": "{key}", "value": "1" }} }} }}"#);
    let refused = "had refused `fanotify_init`";

    let project = Project::new("refusals", "arguments = ['serve', '/data', 'abort']");
    for (steps, code, text) in [
        (format!("{}, {RESTART}", put("poison")), 1, "poison"),
        (format!("{}, {RESTART}, {}, {}", get("gap"), put("a"), get("bug")), 3, refused),
        (format!(r#"{}, {{ "sleep": "9s" }}, {}"#, get("gap"), get("bug")), 3, refused),
        (format!("{}, {RESTART}", put("gap")), 3, refused),
    ] {
        project.write_scenario(&format!(r#""steps": [{steps}]"#));
        project.ends("run story.json --seed 1", code, &[text]);
    }
}

#[test]
#[ignore = "slow"]
fn an_unsupported_call_excuses_an_outage_unless_the_cluster_has_served_without_it() {
    needs!(native_engine);
    let project = Project::new("outages", "arguments = ['serve', '/data', 'abort']");
    project.write_scenario(r#""steps": [{ "call": { "get": "hang" } }]"#);
    project.ends("run story.json --seed 1", 1, &["convergence"]);
    project.write_scenario(r#""steps": [{ "call": { "get": "gap" } }, { "call": { "get": "hang" } }]"#);
    project.ends(
        "run story.json --seed 1",
        3,
        &["refused it `fanotify_init`, and the cluster does not serve"],
    );

    project.set("arguments = ['raw']");
    project.ends("run story.json --seed 1", 3, &["does not serve: cannot connect"]);
    project.ends("check-node", 1, &["PASS start", "FAIL write", "has refused it", "cannot connect"]);
}

#[test]
#[ignore = "slow"]
fn a_panic_that_the_server_survives_at_its_start_fails_the_run() {
    needs!(native_engine);
    let keys = "program = 'sh'\nfolders = ['store', 'start']\narguments = ['/opt/start']";
    let project = Project::new("survived", keys);
    let panic = "thread 'worker' panicked at src/raft.rs:7:9:\nterm 3 is gone";
    project.write("start", &format!("echo \"{panic}\" >&2\nexec store serve /data on\n"));
    project.write_scenario(r#""steps": []"#);
    project.ends("run story.json --seed 1", 1, &["node 0 panicked: term 3 is gone", "raft.rs:7"]);
}

#[test]
#[ignore = "slow"]
fn a_client_that_never_gives_a_result_is_no_failure_of_the_server() {
    needs!(native_engine);
    let project = Project::new("silent", "client = ['sh', 'client.sh']");
    let hello = r#"read line; echo '{"protocol":1,"operations":["put","get"]}'"#;
    project.write("client.sh", &format!("{hello}\nwhile read line; do echo 'debug: {{}}'; done\n"));
    project.write_scenario(r#""steps": []"#);
    project.ends("run story.json --seed 1", 3, &["has given no result in 30s", "its last line: debug: {}"]);

    // The kernel passes on such a line in one piece.
    let long = "read line; printf '{\"x\":\"%3000000s\"}\\n'; read line";
    project.write("client.sh", &format!("{hello}\n{long}\n"));
    project.ends("run story.json --seed 1", 3, &["`task`"]);
}

#[test]
#[ignore = "slow"]
fn the_configuration_sets_the_limit_of_the_disk() {
    needs!(native_engine);
    let project = Project::new("disk", "");
    project.write_scenario(r#""steps": []"#);
    let before =
        "before = [['sh', '-c', 'mkdir /data; : >/data/log; dd if=/dev/urandom of=/large bs=1500k count=1']]";

    project.set(&format!("{before}\ndisk = '1MiB'"));
    project.ends("run story.json --seed 1", 3, &["raise `disk`"]);
    project.set(&format!("{before}\ndisk = '2MiB'"));
    project.ends("run story.json --seed 1", 0, &["PASS"]);
}

#[test]
#[ignore = "slow"]
fn a_previous_version_takes_its_keys_from_the_configuration_that_it_is_like() {
    needs!(native_engine);
    let project = Project::new("previous", "");
    let config = std::fs::read_to_string(project.path().join("seaworthy.toml")).unwrap();
    project.write(
        "seaworthy.toml",
        &format!("{config}[node.old]\nlike = 'store'\narguments = ['serve', '/data', 'off']"),
    );
    project.write_scenario(POWER_LOSS);

    project.ends("nodes", 0, &["store (default, in", "program ./store", "client ./store client"]);
    project.ends("run story.json --seed 1 --node old", 1, &["linearizability"]);
    project.write_scenario(
        r#""steps": [{ "sleep": "1ms" }, { "restart_with": { "nodes": 0, "version": "previous" } }]"#,
    );
    project.ends("run story.json --seed 1 --previous old", 0, &["PASS"]);
}

#[test]
#[ignore = "slow"]
fn the_healing_shortens_the_queue_of_a_client_program() {
    needs!(native_engine);
    let project = Project::new("queued-calls", "");
    let started = |limit: &str| {
        project.write_scenario(&format!(
            r#""steps": [{{ "kill": 0 }}, {{ "repeat": {{ "times": 10,
                "steps": [{{ "call": {{ "get": "queued", "wait": false, "within": "5s" }} }}] }} }}],
            "end": {{ "live": {{ {limit} }} }}"#
        ));
        let view = project.ends("run story.json --view full", 0, &["PASS"]);
        view.lines().filter(|line| line.contains("starts call") && line.contains("queued")).count()
    };

    assert_eq!(started(""), 10);
    // The first call is open at the healing.
    assert_eq!(started(r#""queued_calls_max": 2"#), 3);
}
