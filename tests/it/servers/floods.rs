//! Floods of messages and of printed events, and busy runs that are none.

use super::Project;
use test_host::needs;

const MESSAGE_FLOOD: &str = "a flood of messages: node ";

/// A restarted follower, which `rejects_after_restart` turns into a flood.
const RESTART: &str = r#"{ "kill": "follower 0" }, { "restart": "crashed" }"#;

/// Runs its arguments from the third on, next to a process that sends datagrams to the node of the second.
/// With `spray` it never waits. Otherwise it sends one after a second, and then answers each datagram.
const NOISE: &str = r#"
#include <arpa/inet.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

int main(int count, char **arguments) {
    if (count < 4 || fork()) return execv(arguments[3], arguments + 3);

    int udp = socket(AF_INET, SOCK_DGRAM, 0);
    struct sockaddr_in address = { .sin_family = AF_INET, .sin_port = htons(9999) };
    if (bind(udp, (struct sockaddr *)&address, sizeof address)) return 1;
    address.sin_addr.s_addr = htonl(0x0a000001 + atoi(arguments[2]));
    sleep(1);
    for (char byte = 0;;) {
        sendto(udp, &byte, 1, 0, (struct sockaddr *)&address, sizeof address);
        if (strcmp(arguments[1], "spray")) recv(udp, &byte, 1, 0);
    }
}
"#;

impl Project {
    /// Writes `story.json`, with three nodes and these further fields.
    fn write_cluster_scenario(&self, fields: &str) {
        self.write("story.json", &format!(r#"{{ "name": "story", "nodes": 3, {fields} }}"#));
    }

    /// Returns the Raft store with [`NOISE`], after these replacements in its project file.
    fn with_noise(name: &str, replacements: &[(&str, &str)]) -> Self {
        let project = Self::raft_store(name, "", "");
        project.compile(NOISE, "-o noise");
        let mut file = std::fs::read_to_string(project.0.join("seaworthy.toml")).expect("the file exists");
        for (old, new) in replacements {
            file = file.replace(old, new);
        }
        project.write("seaworthy.toml", &file);
        project
    }

    /// Returns the store with one node that leads, next to a shell command.
    fn with_printer(name: &str, command: &str) -> Self {
        let project = Self::new(name, "");
        let leads = r#"echo 'EVENT {"event":"role","role":"leader","term":1}'"#;
        let script = format!("{leads}; ({command}) & exec /opt/store serve /data on");
        let program = format!("program = '/bin/sh'\nfolders = ['store']\narguments = ['-c', '''{script}''']");
        project.set(&format!("{program}\nevents = {{ prefix = 'EVENT ' }}"));
        project.write_scenario(r#""steps": [{ "sleep": "3s" }]"#);
        project
    }
}

/// Returns the rest of the line that has this text.
fn after<'a>(output: &'a str, text: &str) -> &'a str {
    let rest = output.lines().find_map(|line| Some(line.split_once(text)?.1));
    rest.unwrap_or_else(|| panic!("`{text}` is missing in:\n{output}"))
}

#[test]
#[ignore = "slow"]
fn a_campaign_goes_on_after_a_flood_and_saves_it_without_a_verdict() {
    needs!(native_engine);
    let project = Project::raft_store("flood-campaign", "rejects_after_restart", "");
    let choice = format!(r#"{{ "choose": [[{{ "sleep": "1s" }}], [{{ "sleep": "2s" }}], [{RESTART}]] }}"#);
    project.write_cluster_scenario(&format!(
        r#""workload": {{ "clients": 2, "operations": 20 }}, "steps": [{{ "sleep": "1s" }}, {choice}]"#
    ));

    let output =
        project.ends("fuzz story.json --seed 1 --runs 6 --jobs 1", 3, &["NO VERDICT", MESSAGE_FLOOD]);
    let flood = after(&output, MESSAGE_FLOOD);
    let parallel = project.ends("fuzz story.json --seed 1 --runs 6 --jobs 2 --no-capsule", 3, &[]);
    assert_eq!(after(&parallel, MESSAGE_FLOOD), flood);

    let (_, arguments) = after(&output, "replay: ").split_once("seaworthy ").unwrap();
    for replay in [arguments.to_string(), format!("replay {}", after(&output, "capsule: "))] {
        assert_eq!(after(&project.ends(&replay, 3, &["reproduced"]), MESSAGE_FLOOD), flood);
    }
}

#[test]
#[ignore = "slow"]
fn the_event_limit_of_a_scenario_replaces_that_for_floods_and_fails_the_run() {
    needs!(native_engine);
    let project = Project::raft_store("flood-limit", "rejects_after_restart", "");
    let network = r#""network": { "latency": { "constant": "20us" } }"#;
    let fields = format!(r#"{network}, "steps": [{RESTART}, {{ "sleep": "9s" }}]"#);
    project.write_cluster_scenario(&fields);
    let first = project.ends("run story.json --format json", 3, &["a flood of messages"]);
    assert_eq!(project.ends("run story.json --format json", 3, &[]), first);

    project.write_cluster_scenario(&format!(r#""events_max": 50000, {fields}"#));
    project.ends("run story.json", 1, &["still running after 50000 events"]);
}

#[test]
#[ignore = "slow"]
fn an_endless_exchange_at_a_low_rate_is_a_flood() {
    needs!(native_engine);
    let program = ("program = './server'", "program = './noise'\nfolders = ['server']");
    let arguments =
        ("arguments = [", "arguments = ['bounce', '{{ 1 if index == 0 else 0 }}', '/opt/server', ");
    let project = Project::with_noise("flood-bounce", &[program, arguments]);
    project.write_cluster_scenario(r#""steps": [{ "sleep": "1000s" }]"#);
    project.ends("run story.json", 3, &["node 0 and node 1 exchanged 100", "immediate replies"]);
}

#[test]
#[ignore = "slow"]
fn a_client_may_cause_a_flood() {
    needs!(native_engine);
    let client = "client_folders = ['client']\nclient = ['./noise', 'spray', '1', '/opt/client'";
    let project = Project::with_noise("flood-client", &[("client = ['./client'", client)]);
    project.write_cluster_scenario(r#""steps": [{ "sleep": "5s" }]"#);
    project.ends("run story.json", 3, &["a flood of messages: node 1 and a client exchanged"]);
}

#[test]
#[ignore = "slow"]
fn a_heavy_workload_on_a_fast_network_is_no_flood() {
    needs!(native_engine);
    let project = Project::raft_store("flood-healthy", "", "");
    project.write_cluster_scenario(
        r#""network": { "latency": { "constant": "10us" } }, "storage": { "write": { "constant": "10us" } },
        "workload": { "clients": 8, "operations": 1200, "keys": 50, "think": ["0ms", "0ms"] },
        "steps": [{ "await_clients": { "within": "100s" } }]"#,
    );
    project.ends("run story.json", 0, &[]);
}

#[test]
#[ignore = "slow"]
fn a_flood_of_events_ends_the_run_in_one_step_or_in_many() {
    needs!(native_engine);
    let events = r#"yes 'EVENT {"event":"commit","index":0}'"#;
    let slowly =
        format!("{events} | head -n 20000 > /tmp/lines; while :; do cat /tmp/lines; sleep 0.05; done");
    for (name, command) in [("flood-events", events), ("flood-slow-events", &slowly)] {
        let project = Project::with_printer(name, command);
        let first = project.ends("run story.json", 3, &["NO VERDICT", "a flood of events: node 0 printed"]);
        assert_eq!(project.ends("run story.json", 3, &[]), first);
    }

    Project::with_printer("flood-burst", &format!("{events} | head -n 100000")).ends(
        "run story.json",
        0,
        &[],
    );
}

#[test]
fn only_a_users_own_event_limit_replaces_that_for_floods() {
    use seaworthy::{Limits, Scenario};
    use seaworthy_scenario::Origin;

    let chosen = |origin: Origin| {
        let mut scenario = Scenario::new("limited", 3);
        scenario.events_max = Some(4_000_000);
        scenario.origin = origin.into();
        Limits::chosen_by(&scenario)
    };
    assert_eq!(chosen(Origin::Written), Some(4_000_000));
    // The search of a Rust test writes its limit into each scenario.
    assert_eq!(chosen(Origin::Drawn("portfolio".into())), None);
    assert_eq!(chosen(Origin::Trial("restart+limit:4000000".into())), None);
}
