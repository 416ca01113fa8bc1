//! The package `net` between nodes, under faults, and Rafts on their own transports.

use crate::linux::{PROGRAM, printed_in};
use crate::support::{CommandOutput, Package, go, program, root};
use std::fs;
use test_host::skips_until_night;

/// Runs steps on two nodes. A step such as `1 say x` is a command of `sockets_nodes.go`, and takes 50 ms.
fn run(steps: &[&str]) -> (CommandOutput, Package) {
    let expand = |step: &&str| match step.split_once(' ') {
        Some((node @ ("0" | "1"), command)) => {
            format!(
                r#"{{ "propose": {{ "to": {node}, "command": "tcp-{command}" }} }}, {{ "sleep": "50ms" }}"#
            )
        }
        _ => step.to_string(),
    };
    let steps = Vec::from_iter(steps.iter().map(expand)).join(",");
    let text = format!(
        r#"{{ "name": "s", "nodes": 2, "steps": [{steps}, {{ "sleep": "200s" }}], "end": {{ "stop": "done" }},
        "may_do_nothing": ["propose", "heal"] }}"#
    );

    let package = Package::new(&[("s.json", &text)]);
    let mut command = program(package.path(), "run s.json --trace trace --go");
    (CommandOutput::of(command.arg(root().join(PROGRAM))), package)
}

/// Returns what the commands print, after checking that a second run has the same trace.
fn results(steps: &[&str]) -> Vec<String> {
    let traces = [run(steps), run(steps)].map(|(output, package)| {
        output.ends(0, &[]);
        fs::read_to_string(package.path().join("trace")).expect("the trace is written")
    });
    assert!(traces[0] == traces[1], "a second run differs");
    printed_in(&traces[0]).into_iter().filter(|line| !line.starts_with("found")).collect()
}

const SERVE: &str = "1 serve tcp :80";
const DIAL: &str = "0 dial tcp node1:80";

#[test]
fn nodes_have_names_addresses_and_their_own_loopback() {
    let (steps, expected): (Vec<_>, Vec<_>) = [
        (SERVE, "serve [0.0.0.0:80] 0s"),
        ("1 serve tcp localhost:81", "serve [127.0.0.1:81] 0s"),
        ("1 serve tcp node1:82", "serve [10.0.0.2:82] 0s"),
        ("1 serve tcp [::]:83", "serve [0.0.0.0:83] 0s"),
        ("1 serve tcp node0:84", "serve [listen: bind: cannot assign requested address, timeout false] 0s"),
        ("0 dial tcp node1:http", "dial [<nil>] 0s"),
        ("1 dial tcp node1:82", "dial [<nil>] 0s"),
        ("0 dial tcp node1:81", "dial [dial: connect: connection refused, timeout false] 0s"),
        ("0 dial tcp localhost:80", "dial [dial: connect: connection refused, timeout false] 0s"),
        ("0 dial tcp node2:80", "dial [dial: lookup node2: no such host, timeout false] 0s"),
        ("0 dial tcp 10.0.0.3:80", "dial [dial: connect: no route to host, timeout false] 0s"),
        (
            "1 names",
            "names [[[10.0.0.2] <nil>][[127.0.0.1] <nil>][[127.0.0.1/8 10.0.0.2/16] <nil>]\
             [[node0] <nil>][true]] 0s",
        ),
    ]
    .into_iter()
    .unzip();
    assert_eq!(results(&steps), expected);
}

#[test]
fn each_fault_reaches_a_connection() {
    let [isolate, pause, kill, crash, restart] =
        ["isolate", "pause", "kill", "crash", "restart"].map(|step| format!(r#"{{ "{step}": 1 }}"#));
    let bad_link = r#"{ "set_link": { "from": "all", "to": "all", "loss": "30%", "duplicate": "30%",
        "reorder": "30%", "reorder_by": "50ms" } }"#;
    // A retransmission that backs off during this time comes after 51 s.
    let wait = r#"{ "sleep": "40s" }"#;

    let cases: &[(&[&str], &str)] = &[
        (&[&isolate, "0 say a", "0 hear", wait, r#""heal""#], "hear [[a <nil>]] 50s"),
        (&[&isolate, "0 hear"], "read: connection timed out, timeout true]] 2m29s"),
        (&[bad_link, "0 echo"], "echo [[true <nil>]]"),
        (&[&pause, DIAL, "0 say a", "0 hear", wait, r#"{ "resume": 1 }"#], "hear [[a <nil>]] 40s"),
        (&[&pause, "0 flood", wait, &kill], "262144 write: write: broken pipe"),
        (&[&kill, "0 hear"], "hear [[ EOF]] 0s"),
        (&[r#"{ "shutdown": 1 }"#, "0 hear"], "hear [[ EOF]] 0s"),
        (&[&kill, DIAL], "connection refused, timeout false] 0s"),
        (&[&kill, &restart, SERVE, DIAL, "0 echo"], "echo [[true <nil>]] 0s"),
        (&[&crash, DIAL], "connection timed out, timeout true] 2m7s"),
        (&[&crash, &restart, "0 hear"], "connection reset by peer, timeout false]] 14s"),
        (&[&crash, "0 say a", "0 hear", wait, &restart], "connection reset by peer, timeout false]] 50s"),
    ];
    for (steps, expected) in cases {
        let lines = results(&[&[SERVE, DIAL], *steps].concat());
        assert!(lines.last().unwrap().contains(expected), "{steps:?}: {lines:?}");
    }
}

#[test]
fn each_start_draws_its_ports() {
    let lines = results(&[SERVE, DIAL, "0 port", r#"{ "reboot": 0 }"#, DIAL, "0 port"]);
    assert!(lines[2].starts_with("port [10.0.0.1:") && lines[2] != lines[4], "{lines:?}");
}

#[test]
fn a_server_never_has_two_connections_from_one_port() {
    for (again, peers) in [("0 dial-from :700 node1:80", "peers [1] 0s"), (DIAL, "peers [2] 0s")] {
        let lines = results(&[SERVE, "0 dial-from :700 node1:80", r#"{ "reboot": 0 }"#, again, "1 peers"]);
        assert_eq!(lines[3], peers);
        assert!(lines[2].ends_with("[<nil>] 0s"), "{lines:?}");
    }
}

#[test]
fn reported_calls_are_messages_of_their_kind_also_in_one_write() {
    let count = r#"{ "assert": { "messages": { "kind": "TimeoutNow", "at_least": 2, "at_most": 2 } } }"#;
    let pin = r#"{ "pin": { "message": { "from": 0, "to": 1, "kind": "TimeoutNow", "latency": "3s" } } }"#;
    let lines = results(&[SERVE, DIAL, pin, "0 request", "0 request", "0 say abc", count, "0 hear"]);
    assert!(lines.last().unwrap().ends_with("<nil>]] 2s"), "{lines:?}");

    let call = [SERVE, DIAL, "0 request", "0 say a", "1 reply"];
    assert_eq!(results(&call).last().unwrap(), "reply [[TimeoutNow ]] 0s");
    run(&[&call[..], &["1 reply"]].concat()).0.ends(1, &["`sim.ReportReply` finds no reported request"]);
}

#[test]
fn another_kind_of_socket_is_an_error_of_the_tool() {
    run(&["0 dial udp node1:80"]).0.ends(3, &["example.com/linux needs UDP"]);
    run(&["0 serve unix /tmp/socket"]).0.ends(3, &["needs a server on a Unix socket"]);
}

/// Returns `examples/threaded` with a transport, and the adapter of the manual after some replacements.
fn threaded_over(transport: &str, edits: &[(&str, &str)]) -> Package {
    let read = |path: &str| fs::read_to_string(root().join(path)).expect("it is in the repository");
    let package = Package::new(&[(transport, &read(&format!("engines/go/tests/transports/{transport}")))]);
    for entry in root().join("examples/threaded").read_dir().expect("it is in the repository").flatten() {
        if entry.path().is_file() {
            fs::copy(entry.path(), package.path().join(entry.file_name())).expect("the directory is ours");
        }
    }

    let mut adapter = read("engines/go/tests/transports/own_transport.go");
    let bugs = r#"Bugs: []sim.Bug{{Name: "stale_vote", Description: "Counts old votes."}}, Files:"#;
    for (old, new) in [("Files:", bugs), ("BatchMax:", "Bug: Bug(n.Bug), BatchMax:")].iter().chain(edits) {
        assert!(adapter.contains(old), "{old}");
        adapter = adapter.replace(old, new);
    }
    package.write("seaworthy.go", &adapter);
    package
}

#[test]
fn a_raft_over_http_needs_only_its_status() {
    if skips_until_night("a build with net/http") {
        return;
    }
    let package = threaded_over("http.go", &[]);
    go(package.path(), "fuzz --seed 1 --runs 200").ends(0, &["PASS"]);
}

#[test]
fn a_raft_over_rpc_that_reports_its_calls_has_its_votes_checked() {
    if skips_until_night("a build with net/rpc") {
        return;
    }
    let package = threaded_over("rpc.go", &[("Files:", "Methods: observedMethods, Files:")]);
    go(package.path(), "fuzz --seed 1 --runs 200").ends(0, &["PASS"]);
    go(package.path(), "fuzz --seed 1 --runs 1000 --mutation stale_vote").ends(1, &["election_safety"]);

    // A retransmission takes longer than the shortest election timeout.
    let drills = r#"{ "name": "s", "nodes": 3, "steps": [],
        "raft": { "heartbeat": "10ms", "election_timeout": ["50ms", "100ms"] },
        "end": { "live": { "drills": ["requests", "catch_up"] } } }"#;
    package.write("s.json", drills);
    go(package.path(), "run s.json --seeds 0..40").ends(0, &["PASS"]);
}

#[test]
fn a_leader_that_goes_mute_before_the_drills_fails_if_no_segment_is_missing() {
    if skips_until_night("a build with net/rpc") {
        return;
    }
    // One second after its first call, a node is mute for 200 ms.
    let package = threaded_over("rpc.go", &[("Files:", "Methods: observedMethods, Files:")]);
    let transport = fs::read_to_string(package.path().join("rpc.go")).expect("it was just written");
    let call = "\tclient, err := t.clientFor(to)\n";
    let mute = "\tif time.Since(firstCall()).Milliseconds()/200 == 5 {\n\t\treturn sim.ErrNoReply\n\t}\n";
    let transport =
        transport.replace(call, &format!("{mute}{call}")) + "\nvar firstCall = sync.OnceValue(time.Now)\n";
    // As in a pool, each connection has a second one that stays idle.
    let codec = "\tcodec := reportingClient";
    let idle =
        "\tif idle, err := net.Dial(\"tcp\", t.addressOf(to)); err == nil {\n\t\tpool.Store(idle, to)\n\t}\n";
    assert!(transport.contains(codec));
    package.write("rpc.go", &(transport.replace(codec, &format!("{idle}{codec}")) + "var pool sync.Map\n"));

    let fails = |fields: &str, before: &str, after: &str| {
        let scenario = format!(
            r#"{{ "name": "s", "nodes": 3, "program": {{ "call_timeout": "100ms" }}, {fields}
            "raft": {{ "heartbeat": "10ms", "election_timeout": ["50ms", "100ms"] }},
            "steps": [{before} {{ "campaign": 0 }}, {{ "sleep": "30ms" }}, {after} {{ "sleep": "900ms" }}],
            "end": {{ "live": {{ "stable_for": "1ms", "drills": ["requests"] }} }} }}"#
        );
        package.write("s.json", &scenario);
        go(package.path(), "run s.json --seed 0").ends(1, &["FAIL leader_stability"]);
    };
    fails("", "", "");
    fails("", "", r#"{ "isolate": 2 }, { "sleep": "20ms" }, "heal","#);
    fails(r#""network": { "duplicate": "10%", "latency": { "uniform": ["1ms", "2ms"] } },"#, "", "");
    // The leader keeps a half-open connection, which it does not use. Then the first leader does.
    fails("", "", r#"{ "reboot": 2 },"#);
    fails("", r#"{ "campaign": 1 }, { "sleep": "30ms" },"#, r#"{ "reboot": 2 },"#);
}
