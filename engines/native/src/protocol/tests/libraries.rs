//! Runs the client libraries for Python and Rust, and the client in the manual, as real processes.

use super::*;
use std::io::{BufRead, BufReader, Write};
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdout, Command, Stdio};
use test_host::lacks;

fn path(below_crate: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join(below_crate)
}

/// Returns the command for Python, or says that the test is skipped.
#[track_caller]
fn python() -> Option<Command> {
    if lacks("python3") {
        return None;
    }

    let mut python = Command::new("python3");
    python.args(["-S", "-B"]).env("PYTHONPATH", path("../../templates/server"));
    Some(python)
}

struct Client {
    process: Child,
    output: BufReader<ChildStdout>,
    conversation: Conversation,
    last_number: u64,
}

impl Client {
    fn start(command: &mut Command) -> Self {
        let mut process =
            command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null()).spawn().unwrap();
        let output = BufReader::new(process.stdout.take().unwrap());
        let settings = NamedTexts::from([("mode".into(), "fast".into())]);
        let conversation = Conversation::begin(Layout::plain(8), &[ProcessId(4)], &["ann"], &settings);
        Self { process, output, conversation, last_number: 0 }
    }

    fn send(&mut self, task: &Task) -> u64 {
        self.last_number += 1;
        self.conversation.send(self.last_number, task);
        self.last_number
    }

    /// Returns the next message, or none if the client has ended.
    fn next(&mut self) -> Option<Line> {
        self.process.stdin.as_ref().unwrap().write_all(&self.conversation.take_input()).unwrap();
        loop {
            let mut line = Vec::new();
            if self.output.read_until(b'\n', &mut line).unwrap() == 0 {
                return None;
            }
            match self.conversation.receive(&line).unwrap().pop() {
                None | Some(Line::Log(_)) => {}
                message => return message,
            }
        }
    }

    fn reply(&mut self, task: &Task) -> Reply {
        let sent = self.send(task);
        match self.next() {
            Some(Line::Output(ClientOutput::Result(number, reply))) if number == sent => reply,
            other => panic!("{task:?} gets {other:?}"),
        }
    }
}

fn put(key: &str) -> Job {
    on_key(key, Action::Put(bytes("why")))
}

fn check_probe(command: &mut Command) {
    let mut client = Client::start(command);
    let of_models = [ClientOperation::Execute, ClientOperation::Query, ClientOperation::Ping];
    let description = ClientDescription {
        operations: ClientOperation::ALL.into_iter().filter(|it| !of_models.contains(it)).collect(),
        invariants: Vec::new(),
        settings: vec!["mode".into()],
        administration: vec!["compact".into()],
        can_join: true,
        can_remove: true,
        has_stale_reads: true,
        is_consecutive: false,
        redelivers: false,
        is_ordered: true,
        is_cumulative: true,
        detaches: true,
        deduplicates: true,
        value_max: 500,
    };
    assert_eq!(client.next(), Some(Line::Description(description)));

    check_successes(&mut client);
    check_failures(&mut client);
    check_watch(&mut client);
    check_further_operations(&mut client);
    check_watch_from(&mut client);
    check_queue(&mut client);
    check_settings_and_outputs(&mut client);

    client.send(&task(administer("compact", None)));
    let assertion = ClientOutput::Assertion { name: "sorted".into(), details: "21".into() };
    assert_eq!(client.next(), Some(Line::Output(assertion)));
    assert!(matches!(client.next(), Some(Line::Output(ClientOutput::Result(_, Reply::Served(_))))));

    // A bug of the client ends it, in any thread.
    client.send(&task(on_key("k", Action::Delete)));
    assert_eq!(client.next(), None);
    assert!(!client.process.wait().unwrap().success());
}

fn check_settings_and_outputs(client: &mut Client) {
    let get = task(on_key("table", Action::Get));
    assert!(matches!(client.reply(&get), Reply::Unknown(error) if error.contains("no output `token`")));

    for token in ["a", "a", "b"] {
        client.conversation.set_outputs(&NamedTexts::from([("token".into(), token.into())]));
        assert_eq!(client.reply(&get), served(&[format!("fast {token}").as_str()], None));
    }
}

fn check_successes(client: &mut Client) {
    let odd = "\"\\/\u{8}\u{c}\n\r\t\u{1}é🦀}],";
    let cases = [
        (Job::Setup, served(&[], None)),
        (put("k"), served(&[], Some(7))),
        (on_key(odd, Action::Get), served(&[odd], None)),
        (on_key("", Action::Get), served(&[""], None)),
        (on_key("k", Action::Cas(None, bytes("b"))), served(&["k none b"], None)),
        (on_key("k", Action::Cas(Some(bytes("a")), bytes("b"))), served(&["k a b"], None)),
        (read(&[0, 2]), served(&["", "ab"], None)),
        (read(&[]), served(&[], None)),
        (Job::Leader, served(&["true"], None)),
    ];
    for (job, expected) in cases {
        assert_eq!(client.reply(&task(job)), expected);
    }
}

/// Checks that only an unknown outcome replaces the connection.
fn check_failures(client: &mut Client) {
    let member = Some(ProcessId(3));
    let refusals = [
        (put("follower"), "why"),
        (administer("join", member), "10.0.0.4"),
        (administer("remove", member), "node3"),
    ];
    for (job, expected) in refusals {
        assert!(matches!(client.reply(&task(job)), Reply::NoEffect(why) if why.ends_with(expected)));
    }
    let elsewhere = Task { node: ProcessId(2), ..task(put("k")) };
    assert!(matches!(client.reply(&elsewhere), Reply::Unconnected(why) if why.ends_with("refused")));
    assert_eq!(client.reply(&task(Job::State)), served(&["connection 1 of node4"], None));

    let slow = Task { limit: Span::from_millis(3), ..task(put("slow")) };
    assert!(matches!(client.reply(&slow), Reply::Unknown(why) if why.ends_with("timed out")));
    assert_eq!(client.reply(&task(Job::State)), served(&["connection 2 of node4"], None));

    // This call ignores its time limit, and never returns.
    let stuck = Task { limit: Span::from_millis(50), ..task(put("stuck")) };
    assert!(matches!(client.reply(&stuck), Reply::Unknown(why) if why.ends_with("timed out")));
    assert_eq!(client.reply(&task(Job::State)), served(&["connection 3 of node4"], None));
}

/// Checks that a task runs next to a watch, which only that task ends.
fn check_watch(client: &mut Client) {
    let watch = client.send(&task(Job::Watch));
    let entry = StreamEntry { position: 1, key: bytes("k"), value: None };
    assert_eq!(client.next(), Some(Line::Output(ClientOutput::Event(watch, entry))));

    let append = client.send(&task(Job::Append(bytes("abc"))));
    let lines = [client.next(), client.next()];
    for (number, reply) in [(watch, served(&[], None)), (append, served(&[], Some(3)))] {
        assert!(lines.contains(&Some(Line::Output(ClientOutput::Result(number, reply)))), "{lines:?}");
    }
}

fn check_further_operations(client: &mut Client) {
    let found = |key: &str, value: &str, position| {
        Reply::Served(Served { values: Vec::new(), position, pairs: vec![(bytes(key), bytes(value))] })
    };
    let on_lease = |action| Job::Lease { key: bytes("k"), action, lease: bytes("five") };
    let on_permission = |user, action| {
        let Job::Key(call) = on_key("permission", action) else { unreachable!() };
        Job::Permission { user, call }
    };
    let transaction = Transaction {
        reads: vec![bytes("a")],
        expected: vec![(bytes("a"), None)],
        writes: vec![(bytes("b"), bytes("1"))],
    };

    let cases = [
        (Job::Range { prefix: bytes("k"), revision: None }, found("k", "now", Some(7))),
        (Job::Range { prefix: bytes("k"), revision: Some(4) }, found("k", "4", None)),
        (Job::Transact(transaction), found("a", "none 1 write9", None)),
        (
            on_lease(LeaseAction::Grant { value: bytes("v"), lifetime: Span::from_secs(3) }),
            served(&["k v 3"], None),
        ),
        (on_lease(LeaseAction::Renew), served(&["true"], None)),
        (on_lease(LeaseAction::Read), served(&["k"], None)),
        (on_permission("ann", Action::Get), served(&["true"], None)),
        (on_permission("bob", Action::Get), served(&["false"], None)),
        (on_permission("ann", Action::Put(bytes("allowed"))), served(&[], None)),
        (Job::Publish(bytes("v")), served(&[], None)),
    ];
    for (job, expected) in cases {
        assert_eq!(client.reply(&Task { id: Some("write9".into()), ..task(job) }), expected);
    }
    for (job, expected) in
        [(on_lease(LeaseAction::Revoke), "five"), (on_permission("ann", Action::Delete), "ann")]
    {
        assert!(matches!(client.reply(&task(job)), Reply::NoEffect(why) if why.ends_with(expected)));
    }
}

/// Checks that only the connection that has got a message acknowledges it.
fn check_queue(client: &mut Client) {
    let dequeue = task(Job::Dequeue { is_final: false });
    let acknowledge = task(Job::Acknowledge(bytes("job")));
    assert_eq!(client.reply(&dequeue), served(&["job"], None));
    assert_eq!(client.reply(&task(Job::Enqueue(bytes("next")))), served(&[], None));
    assert_eq!(client.reply(&acknowledge), served(&[], None));
    assert!(matches!(client.reply(&acknowledge), Reply::NoEffect(_)));

    assert_eq!(client.reply(&dequeue), served(&["job"], None));
    let slow = Task { limit: Span::from_millis(3), ..task(put("slow")) };
    assert!(matches!(client.reply(&slow), Reply::Unknown(_)));
    assert!(matches!(client.reply(&acknowledge), Reply::NoEffect(_)));
}

/// Checks that a slow watch from a position reports, and succeeds when its time is up.
fn check_watch_from(client: &mut Client) {
    let job = Job::WatchFrom { position: 5, pause: Span::from_millis(1) };
    let watch = client.send(&Task { limit: Span::from_millis(300), ..task(job) });
    let entry = StreamEntry { position: 5, key: bytes("k"), value: None };

    let end = ClientOutput::Result(watch, served(&[], None));
    for output in [ClientOutput::Progress(watch, 4), ClientOutput::Event(watch, entry), end] {
        assert_eq!(client.next(), Some(Line::Output(output)));
    }
}

#[test]
#[ignore = "slow"]
fn the_python_library_has_every_operation() {
    let Some(mut python) = python() else { return };
    check_probe(python.arg(path("tests/clients/probe.py")));
}

#[test]
#[ignore = "slow"]
fn the_rust_library_has_every_operation() {
    let mut command = Command::new(std::env::current_exe().unwrap());
    check_probe(command.args(["--exact", probe::TEST, "--nocapture"]).env("SEAWORTHY_CLIENT", "1"));
}

#[test]
#[ignore = "slow"]
fn the_client_in_the_manual_needs_no_library() {
    let Some(mut python) = python() else { return };
    let page = std::fs::read_to_string(path("../../docs/clients.md")).unwrap();
    let (_, section) = page.split_once("\n## The client protocol\n").unwrap();
    let (_, code) = section.split_once("```python\n").unwrap();
    let (code, _) = code.split_once("```").unwrap();
    assert!(code.lines().count() <= 30);

    // A dictionary takes the place of the user's own client library.
    let store = "import sys, types\nkeys = {}\nstore = sys.modules['store'] = types.ModuleType('store')\n\
        store.put = lambda host, key, value, timeout: keys.update({key: value})\n\
        store.get = lambda host, key, timeout: keys.get(key)\n";
    let mut client = Client::start(python.arg("-c").arg(format!("{store}{code}")));
    assert!(matches!(client.next(), Some(Line::Description(_))));
    assert_eq!(client.reply(&task(on_key("k", Action::Get))), served(&[""], None));
    assert_eq!(client.reply(&task(put("k"))), served(&[], None));
    assert_eq!(client.reply(&task(on_key("k", Action::Get))), served(&["why"], None));
    assert!(client.process.wait().unwrap().success());
}
