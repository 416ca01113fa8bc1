//! Starts this test program again as a client, and talks to it as the simulator does.

mod probe;

use crate::{Client, Node, block_on};
use probe::{AMPLE, REFUSING, SILENT, UNREACHABLE};
use serde_json::{Value, json};
use std::io::{self, BufRead, BufReader, Write};
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::{self, Receiver};
use std::thread;
use std::time::Duration;

/// The time after which a test fails, instead of waiting for a message forever.
const PATIENCE: Duration = Duration::from_secs(60);

fn node(index: u64) -> Value {
    let id = index + 1;
    json!({ "index": index, "id": id, "host": format!("node{index}"), "ip": format!("10.0.0.{id}") })
}

fn put(key: &str, value: &str) -> Value {
    json!({ "operation": "put", "key": key, "value": value })
}

fn invariant(name: &str, nodes: &[u64]) -> Value {
    let nodes: Value = nodes.iter().copied().map(node).collect();
    json!({ "operation": "invariant", "name": name, "nodes": nodes })
}

fn with(mut task: Value, name: &str, value: impl Into<Value>) -> Value {
    task[name] = value.into();
    task
}

fn failure(result: &str, error: &str) -> Value {
    json!({ "result": result, "error": error })
}

struct Probe {
    process: Child,
    messages: Receiver<String>,
    description: Value,
    last_number: u64,
}

impl Probe {
    fn start() -> Self {
        let mut command = Command::new(std::env::current_exe().unwrap());
        // With one thread, libtest leaves a line unfinished while the test runs.
        command
            .args(["--exact", probe::TEST, "--nocapture", "--test-threads=1"])
            .env("SEAWORTHY_CLIENT", "1");
        let mut process =
            command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();

        let lines = BufReader::new(process.stdout.take().unwrap()).lines().map(Result::unwrap);
        let (sender, messages) = mpsc::channel();
        thread::spawn(move || {
            lines.filter(|line| line.starts_with('{')).try_for_each(|line| sender.send(line))
        });

        let mut probe = Self { process, messages, description: Value::Null, last_number: 0 };
        probe.write(
            &json!({ "operation": "hello", "protocol": 1, "founders": [node(0), node(4)] }).to_string(),
        );
        probe.description = probe.next();
        probe
    }

    fn write(&mut self, line: &str) {
        self.process.stdin.as_ref().unwrap().write_all(format!("{line}\n").as_bytes()).unwrap();
    }

    /// Returns the line of a task. Unless the fields say otherwise, it has node 0 and ample time.
    fn line_of(&mut self, fields: &Value) -> String {
        self.last_number += 1;
        let mut task =
            json!({ "task": self.last_number, "node": node(0), "timeout_ms": AMPLE.as_secs() * 1000 });
        task.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
        task.to_string()
    }

    fn send(&mut self, fields: &Value) {
        let line = self.line_of(fields);
        self.write(&line);
    }

    fn next(&self) -> Value {
        serde_json::from_str(&self.messages.recv_timeout(PATIENCE).unwrap()).unwrap()
    }

    /// Returns the next message, which must belong to the last task, without its number.
    fn result(&self) -> Value {
        let mut result = self.next();
        assert_eq!(result.as_object_mut().unwrap().remove("task"), Some(self.last_number.into()), "{result}");
        result
    }

    fn ask(&mut self, fields: &Value) -> Value {
        self.send(fields);
        self.result()
    }

    fn connection(&mut self) -> Value {
        self.ask(&json!({ "operation": "state" }))["value"].take()
    }

    /// Waits for the end of the client, and returns its status and its log.
    fn end(mut self) -> (Option<i32>, String) {
        assert_eq!(self.messages.recv_timeout(PATIENCE), Err(mpsc::RecvTimeoutError::Disconnected));
        let log = io::read_to_string(self.process.stderr.take().unwrap()).unwrap();
        (self.process.wait().unwrap().code(), log)
    }
}

impl Drop for Probe {
    fn drop(&mut self) {
        self.process.kill().unwrap();
        self.process.wait().unwrap();
    }
}

#[test]
fn the_hello_gets_the_offer() {
    let operations = "append compare_and_swap delete execute get join leader ping put query read remove \
                      setup state watch";
    let expected = json!({
        "protocol": 1,
        "operations": Value::from_iter(operations.split(' ')),
        "administer": ["compact"],
        "invariants": ["panics", "rising"],
        "stale_reads": false,
        "redelivers": false,
        "deduplicates": false,
        "value_max": 0,
        "consecutive": true,
    });
    assert_eq!(Probe::start().description, expected);
}

#[test]
fn each_success_has_the_fields_of_its_operation() {
    let swap =
        |expected| json!({ "operation": "compare_and_swap", "key": "k", "expected": expected, "value": "b" });
    let found = |value| json!({ "value": value, "revision": null });
    let cases = [
        (put("k", "7"), json!({ "revision": 7 })),
        (json!({ "operation": "get", "key": "k", "new": [1] }), found(Some("k"))),
        (json!({ "operation": "get", "key": "missing" }), found(None)),
        (swap(None), found(Some("k None b"))),
        (swap(Some("")), found(Some("k None b"))),
        (swap(Some("a")), found(Some("k Some(\"a\") b"))),
        (json!({ "operation": "delete", "key": "8" }), json!({ "revision": 8 })),
        (json!({ "operation": "append", "value": "abc" }), json!({ "position": 3 })),
        (json!({ "operation": "read", "positions": [] }), json!({ "values": [] })),
        (json!({ "operation": "execute", "command": null }), json!({ "answer": null })),
        (json!({ "operation": "query", "query": 40, "node": node(2) }), json!({ "answer": 42 })),
        (json!({ "operation": "leader" }), json!({ "leads": true })),
        (json!({ "operation": "ping", "timeout_ms": u64::MAX }), json!({})),
    ];

    let mut probe = Probe::start();
    for (task, fields) in cases {
        assert_eq!(probe.ask(&task), with(fields, "result", "ok"), "{task}");
    }
}

#[test]
fn operations_get_the_initial_members_and_their_own_member() {
    let mut probe = Probe::start();
    for (operation, error) in [("setup", "node4"), ("join", "10.0.0.4"), ("remove", "4")] {
        assert_eq!(
            probe.ask(&json!({ "operation": operation, "member": node(3) })),
            failure("no_effect", error)
        );
    }
}

#[test]
fn only_a_false_condition_is_reported() {
    let mut probe = Probe::start();
    probe.send(&json!({ "operation": "administer", "name": "compact" }));
    assert_eq!(probe.next(), json!({ "assertion": "sorted", "details": "21" }));
    assert_eq!(probe.result(), json!({ "result": "ok" }));
}

#[test]
fn any_text_arrives_unchanged_and_a_long_error_is_cut() {
    let mut probe = Probe::start();
    let ascii: String = ('\0'..='\u{7f}').collect();
    for text in [&ascii, "\n{\"task\":1}\n", "é🦀\u{2028}\\u0041", &"🦀".repeat(200_000)] {
        assert_eq!(probe.ask(&json!({ "operation": "get", "key": text }))["value"], text);
    }
    assert_eq!(probe.ask(&put("fail", &"é".repeat(100_001))), failure("unknown", &"é".repeat(100_000)));
}

#[test]
fn large_integers_and_floats_do_not_change() {
    let numbers = format!("[{},{},1.0715660391465826e-75]", u128::MAX, i128::MIN);
    let mut probe = Probe::start();
    let line = probe.line_of(&json!({ "operation": "execute", "command": "NUMBERS" }));
    probe.write(&line.replace("\"NUMBERS\"", &numbers));

    let expected = format!(r#"{{"task":1,"result":"ok","answer":{numbers}}}"#);
    assert_eq!(probe.messages.recv_timeout(PATIENCE), Ok(expected));
}

#[test]
fn only_an_unknown_outcome_replaces_the_connection() {
    let mut probe = Probe::start();
    assert_eq!(probe.connection(), "connection 1, 0 closed");
    assert_eq!(probe.ask(&put("follower", "why")), failure("no_effect", "rejected: why"));
    assert_eq!(probe.connection(), "connection 1, 0 closed");
    assert_eq!(probe.ask(&put("fail", "why")), failure("unknown", "why"));
    assert_eq!(probe.connection(), "connection 2, 1 closed");

    let elsewhere = probe.ask(&json!({ "operation": "state", "node": node(1) }));
    assert_eq!(elsewhere["value"], "connection 3, 1 closed");
    assert_eq!(probe.connection(), "connection 2, 1 closed");
}

#[test]
fn an_operation_ends_at_its_limit_and_loses_its_connection() {
    let mut probe = Probe::start();
    for key in ["hang", "block", "hang"] {
        assert_eq!(probe.ask(&with(put(key, ""), "timeout_ms", 5)), failure("unknown", "timed out"));
    }
    assert_eq!(probe.connection(), "connection 4, 3 closed");
}

#[test]
fn a_task_without_a_connection_was_not_sent() {
    let mut probe = Probe::start();
    for operation in ["ping", "watch"] {
        for (index, error) in [(REFUSING, "refused"), (UNREACHABLE, "timed out")] {
            let task = json!({ "operation": operation, "node": node(index), "timeout_ms": 5 });
            assert_eq!(probe.ask(&task), failure("unconnected", error));
        }
    }
}

#[test]
fn tasks_run_concurrently_with_their_own_limits_and_connections() {
    let mut probe = Probe::start();
    for limit in [3_600_000, 300, 5] {
        probe.send(&with(put("hang", ""), "timeout_ms", limit));
    }

    let mut ended = [probe.next(), probe.next()].map(|result| result["task"].as_u64());
    ended.sort();
    assert_eq!(ended, [Some(2), Some(3)]);
    assert_eq!(probe.connection(), "connection 4, 2 closed");
}

#[test]
fn concurrent_tasks_keep_their_own_revisions() {
    let mut probe = Probe::start();
    let lines = ["1", "2", "3"].map(|revision| probe.line_of(&put("k", revision)));
    probe.write(&lines.join("\n"));
    for _ in lines {
        let result = probe.next();
        assert_eq!(result["revision"], result["task"]);
    }
}

#[test]
fn each_position_of_a_read_has_the_whole_limit() {
    let result = Probe::start().ask(&json!({ "operation": "read", "positions": [4, 5, 6] }));
    assert_eq!(result["values"], json!([null, "5 true", "6 true"]));
}

#[test]
fn a_watch_has_its_own_connection_and_no_limit() {
    let mut probe = Probe::start();
    assert_eq!(probe.connection(), "connection 1, 0 closed");

    let first = probe.ask(&json!({ "operation": "watch", "timeout_ms": 1 }));
    assert_eq!(first, json!({ "event": { "position": 2, "key": "k", "value": null } }));
    assert_eq!(probe.result(), json!({ "event": { "position": 9, "key": "", "value": "v" } }));
    assert_eq!(probe.result(), json!({ "result": "ok" }));
    assert_eq!(probe.connection(), "connection 1, 1 closed");
}

#[test]
fn an_invariant_gets_its_answers_in_the_order_of_the_nodes() {
    // Node 0 answers last.
    let mut probe = Probe::start();
    assert_eq!(probe.ask(&invariant("rising", &[0, 1, REFUSING, 2])), json!({ "result": "ok" }));
    assert_eq!(probe.connection(), "connection 1, 0 closed");
}

#[test]
fn a_false_invariant_shows_the_answers_that_came_in_time() {
    let mut probe = Probe::start();
    probe.send(&with(invariant("rising", &[SILENT, 2, UNREACHABLE, 1]), "timeout_ms", 5));
    assert_eq!(probe.next(), json!({ "assertion": "rising", "details": "node 2: 2; node 1: 1" }));
    assert_eq!(probe.result(), json!({ "result": "ok" }));
}

#[test]
fn an_invariant_that_panics_is_false_but_needs_an_answer() {
    let mut probe = Probe::start();
    probe.send(&invariant("panics", &[1]));
    assert_eq!(probe.next(), json!({ "assertion": "panics", "details": "node 1: Some(1)" }));
    assert_eq!(probe.result(), json!({ "result": "ok" }));

    let unanswered = with(invariant("panics", &[UNREACHABLE, REFUSING]), "timeout_ms", 5);
    assert_eq!(probe.ask(&unanswered), failure("unknown", "refused"));
}

#[test]
fn a_mistake_of_the_client_ends_it_with_the_reason() {
    let cases = [
        (put("panic", ""), "a bug"),
        (json!({ "operation": "query", "query": "x" }), "cannot read \"x\" as `u64`: invalid type"),
        (json!({ "operation": "administer", "name": "defragment" }), "does not offer `defragment`"),
        (json!({ "operation": "ping", "node": 0 }), "cannot read {"),
    ];
    for (task, reason) in cases {
        let mut probe = Probe::start();
        probe.send(&task);
        let (status, log) = probe.end();
        assert_eq!(status, Some(101), "{log}");
        assert!(log.contains(reason), "{log}");
    }
}

#[test]
fn the_end_of_the_input_ends_a_busy_client() {
    let mut probe = Probe::start();
    probe.send(&put("hang", ""));
    drop(probe.process.stdin.take());
    assert_eq!(probe.end(), (Some(0), String::new()));
}

fn empty() -> Client<()> {
    Client::new(async |_: &Node| Ok(()))
}

#[test]
fn each_pair_of_operations_is_enough() {
    block_on(empty().put(async |(), _, _| Ok(())).get(async |(), _| Ok(None)).serve());
    block_on(empty().append(async |(), _| Ok(1)).read(async |(), _| Ok(None)).serve());
    block_on(empty().execute(async |(), command: u8| Ok(command)).ping(async |()| Ok(())).serve());
}

#[test]
#[should_panic = "the client has `put`, so it also needs `get`"]
fn half_a_pair_is_not_enough() {
    block_on(empty().put(async |(), _, _| Ok(())).ping(async |()| Ok(())).serve());
}

#[test]
#[should_panic = "a client needs `put` and `get`, or"]
fn a_client_needs_operations() {
    block_on(empty().serve());
}

#[test]
#[should_panic = "two invariants with the name `same`"]
fn an_invariant_does_not_replace_another() {
    let add = |client: Client<()>| client.invariant("same", async |()| Ok(()), |_| true);
    drop(add(add(empty())));
}
