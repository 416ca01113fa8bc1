//! A queue, through the client in its guide. `broker.py` is the server.

use super::Project;
use crate::support::root;
use seaworthy::WarningKind;
use seaworthy_record::violation::Property;
use test_host::needs;

/// Keeps two messages across a restart, and ends while a connection holds one of them.
const STEPS: &str = r#""steps": [
    { "call": { "put": { "key": "queue", "value": "a" } } },
    { "call": { "get": "queue", "expect": { "value": "a" } } },
    { "call": { "delete": "queue", "expect": "ok" } },
    { "call": { "get": "queue", "expect": "not_found" } },
    { "call": { "put": { "key": "queue", "value": "b" } } },
    { "call": { "put": { "key": "queue", "value": "c" } } },
    { "kill": 0 }, { "restart": 0 }, { "sleep": "2s" },
    { "call": { "get": "queue", "client": "other" } }]"#;

const WORKLOAD: &str = r#""workload": { "clients": 2, "operations": 40, "think": ["50ms", "150ms"] },
    "steps": [{ "sleep": "1s" }, { "kill": 0 }, { "restart": 0 }, { "sleep": "3s" }]"#;

/// Passes the requests of all clients through one connection to the broker.
const PROXY: &str = r#"#!/usr/bin/python3 -S
import contextlib, socket, threading

def relay(client):
    global broker
    with client, contextlib.suppress(ConnectionError):
        while request := client.recv(1000):
            # A connection that fails is not used again.
            connection = broker or socket.create_connection(("broker0", 7000))
            broker = None
            connection.sendall(request)
            answer = connection.recv(1000)
            broker = connection
            client.sendall(answer)

broker = None
listener = socket.create_server(("", 7000))
while True:
    threading.Thread(target=relay, args=listener.accept()[:1]).start()
"#;

/// Returns a project whose broker gets this argument, and whose `story.json` has these fields.
fn broker(name: &str, mode: &str, fields: &str) -> Project {
    let read =
        |path: &str| std::fs::read_to_string(root().join(path)).expect("the file is in the repository");
    let config = format!(
        "program = './broker.py'\narguments = ['{mode}']\nbefore = []\n\
         client = ['python3', '-S', 'client.py']\nclient_folders = ['seaworthy_client.py']"
    );
    let project = Project::new(&format!("queue-{name}"), &config);
    project.write_program("broker.py", &read("tests/it/servers/broker.py"));
    project.write("seaworthy_client.py", &read("templates/server/seaworthy_client.py"));
    project.write_scenario(fields);

    let guide = read("docs/clients.md");
    let client = guide.split("```").find_map(|block| block.strip_prefix("python\n"));
    project.write("client.py", client.expect("the guide has a client"));
    project
}

/// Returns a project with a correct broker, and a proxy whose role has these keys.
fn behind_proxy(name: &str, keys: &str, fields: &str) -> Project {
    let config = "[node.store]
        client = ['python3', '-S', 'client.py']
        client_folders = ['seaworthy_client.py']
        roles.broker = { program = './broker.py', arguments = ['correct'], votes = true }
        [node.store.roles.proxy]
        program = './proxy.py'
        serves_clients = true";
    let project = broker(name, "correct", fields);
    project.write("seaworthy.toml", &format!("{config}\n{keys}"));
    project.write_program("proxy.py", PROXY);
    project
}

#[test]
#[ignore = "slow"]
fn a_correct_queue_passes_whether_a_reset_or_a_timeout_returns_its_messages() {
    needs!(native_engine, system_python);
    for (name, mode, fields) in
        [("steps", "correct", STEPS), ("timeout", "timeout", STEPS), ("work", "correct", WORKLOAD)]
    {
        let document = broker(name, mode, fields).document("run story.json --seed 1", 0);
        assert_eq!(document.warned_nodes(WarningKind::MissingMessages), [], "{name}");
        for warning in document.warnings() {
            assert!(!warning.properties.contains(&Property::Linearizability), "{warning:?}");
        }
    }
}

#[test]
#[ignore = "slow"]
fn each_bug_of_a_queue_has_its_own_violation() {
    needs!(native_engine, system_python);
    let cases = [
        ("forgets_put", "but the queue never delivered it; 2 messages are lost"),
        ("never_returns", "although no client acknowledged it"),
        ("garbles", "delivered a message that was not enqueued"),
        ("forgets_ack", "delivered a message again after its removal"),
        ("stack", "delivered two messages in the wrong order"),
    ];
    for (bug, text) in cases {
        broker(bug, bug, STEPS).ends("run story.json --seed 1", 1, &[text]);
    }
}

#[test]
#[ignore = "slow"]
fn a_workload_keeps_a_backlog_and_finds_its_loss_twice_in_the_same_way() {
    needs!(native_engine, system_python);
    let project = broker("backlog", "forgets_put", WORKLOAD);
    let run = || project.ends("run story.json --seed 1", 1, &["has lost a confirmed message", "--digest"]);
    assert_eq!(run(), run());
}

#[test]
#[ignore = "slow"]
fn a_slow_consumer_acknowledges_late() {
    needs!(native_engine, system_python);
    let slow = WORKLOAD.replace("40,", r#"400, "server": { "hold": "3s" },"#).replace(r#""1s""#, r#""15s""#);
    broker("prompt", "ignores_late_ack", WORKLOAD).ends("run story.json --seed 1", 0, &["PASS"]);
    broker("slow", "correct", &slow).ends("run story.json --seed 1", 0, &["PASS"]);

    let project = broker("late", "ignores_late_ack", &slow);
    let run = || project.ends("run story.json --seed 1", 1, &["again after its removal", "--digest"]);
    assert_eq!(run(), run());
}

/// Returns a project whose broker has cumulative acknowledgements, and whose client declares that.
fn cumulative(mode: &str, fields: &str) -> Project {
    let project = broker(&format!("all-{mode}"), &format!("all_{mode}"), fields);
    let client = std::fs::read_to_string(project.path().join("client.py")).expect("it has a client");
    project.write("client.py", &client.replace("ordered=True", "ordered=True, cumulative=True"));
    project
}

#[test]
#[ignore = "slow"]
fn a_queue_with_cumulative_acknowledgements_passes_only_if_its_client_declares_them() {
    needs!(native_engine, system_python);
    let undeclared = broker("undeclared", "all_correct", WORKLOAD);
    undeclared.ends("run story.json --seed 1", 1, &["has lost a confirmed message"]);
    undeclared.ends("check-node", 1, &["`Cumulative`"]);

    for mode in ["correct", "timeout"] {
        let sums = cumulative(mode, WORKLOAD).document("run story.json --seeds 1..4", 0).warning_sums();
        assert_eq!(sums.suspicions().count(), 0, "{sums:#?}");
    }
}

#[test]
#[ignore = "slow"]
fn no_cumulative_acknowledgement_of_a_workload_or_of_the_drain_hides_a_loss() {
    needs!(native_engine, system_python);
    cumulative("never_returns", STEPS).ends("run story.json --seed 1", 1, &["no client acknowledged it"]);

    // The kill also leaves dequeues without an answer, which could have taken that message.
    let project =
        cumulative("forgets_one", &WORKLOAD.replace("40,", r#"40, "mix": { "get": 1, "put": 1 },"#));
    for seed in 1..4 {
        project.ends(&format!("run story.json --seed {seed}"), 1, &["has lost a confirmed message"]);
    }
}

#[test]
#[ignore = "slow"]
fn a_proxy_that_refuses_every_call_to_a_queue_gives_a_warning() {
    needs!(native_engine, system_python);
    let project = broker("proxy", "correct", WORKLOAD);
    let config = r#"[node.store]
        client = ['sh', '-c', 'python3 -S $0 | sed -u s/unconnected/no_effect/', './client.py']
        client_folders = ['seaworthy_client.py']
        roles.broker = { program = './broker.py', arguments = ["ok"], votes = true, serves_clients = true }
        roles.proxy = { program = 'sleep', arguments = ['9999'], serves_clients = true }"#;
    project.write("seaworthy.toml", config);
    project.ends("run story.json --seed 1", 0, &["node 1 has refused the last reads"]);
}

#[test]
#[ignore = "slow"]
fn a_message_that_a_proxy_holds_is_not_lost() {
    needs!(native_engine, system_python);
    let steps = r#""steps": [
        { "call": { "put": { "key": "queue", "value": "a" } } },
        { "call": { "get": "queue", "expect": { "value": "a" } } }]"#;
    let project = behind_proxy("pool", "", steps);

    project.ends("run story.json --seed 1", 0, &["reset the connections"]);
    let document = project.document("run story.json --seed 1", 0);
    for kind in [WarningKind::MissingMessages, WarningKind::RefusingNode, WarningKind::UnfinishedCommand] {
        assert_eq!(document.warned_nodes(kind), [], "{kind:?}");
    }
}

#[test]
#[ignore = "slow"]
fn a_proxy_may_warm_up_before_the_queue_is_drained() {
    needs!(native_engine, system_python);
    let keys = "operator.after_start = [['sleep', '20']]";
    let project = behind_proxy("warm-up", keys, r#""steps": [{ "kill": "role proxy" }]"#);

    let output = project.ends("run story.json --seed 1 --view full", 0, &[]);
    let (before, _) = output.split_once("end: drain the queue").unwrap();
    assert_eq!(before.matches("`after_start` of the role proxy has succeeded").count(), 2, "{output}");
}

#[test]
#[ignore = "slow"]
fn a_queue_that_may_deliver_again_fails_if_it_never_stops() {
    needs!(native_engine, system_python);
    let project = broker("endless", "ignores_ack", r#""steps": []"#);
    let client = std::fs::read_to_string(project.path().join("client.py")).unwrap();
    project.write("client.py", &client.replace("ordered=True", "redelivers=True"));
    project.ends("run story.json --seed 1", 1, &["the queue does not become empty"]);
}

#[test]
#[ignore = "slow"]
fn a_step_cannot_acknowledge_without_a_message() {
    needs!(native_engine, system_python);
    let steps = r#""steps": [{ "call": { "delete": "queue", "expect": "ok" } }]"#;
    broker("unheld", "correct", steps).ends("run story.json --seed 1", 1, &["the client holds no message"]);
}
