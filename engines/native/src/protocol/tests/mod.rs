//! Tests of the lines that the simulator writes, and of its reader.

mod libraries;
mod probe;

use super::*;
use proptest::prelude::*;
use proptest::test_runner::RngSeed;
use seaworthy_node::ClientOperation;
use seaworthy_record::record::{Action, Bytes, Call, LeaseAction, ReadKind, StreamEntry, Transaction};
use seaworthy_server::{Job, Reply, Served};
use serde_json::json;
use sim_core::Span;

const DESCRIPTION: &str = r#"{"protocol":1,"operations":["put","get"]}"#;

fn bytes(text: &str) -> Bytes {
    Bytes(text.as_bytes().into())
}

fn on_key(key: &str, action: Action) -> Job {
    Job::Key(Call { client: 0, number: 1, key: 0, key_name: Some(key.into()), action, read: ReadKind::Log })
}

fn read(positions: &[u64]) -> Job {
    Job::Read { positions: positions.to_vec(), is_complete: false }
}

fn administer(name: &str, subject: Option<ProcessId>) -> Job {
    Job::Administer { name: name.into(), subject }
}

fn task(job: Job) -> Task {
    Task::new(job, ProcessId(1), Span::from_secs(1))
}

fn served(values: &[&str], position: Option<u64>) -> Reply {
    let values = values.iter().map(|value| (!value.is_empty()).then(|| bytes(value))).collect();
    Reply::Served(Served { values, position, pairs: Vec::new() })
}

/// Returns a conversation whose client has described itself, and has these tasks from number 1 on.
fn with_tasks(jobs: impl IntoIterator<Item = Job>) -> Conversation {
    let mut conversation = Conversation::begin(Layout::plain(8), &[], &[], &NamedTexts::new());
    conversation.receive(format!("{DESCRIPTION}\n").as_bytes()).unwrap();
    conversation.take_input();
    for (number, job) in (1..).zip(jobs) {
        conversation.send(number, &task(job));
    }
    conversation
}

fn answer(job: Job, fields: &str) -> Result<Vec<Line>, Mistake> {
    with_tasks([job]).receive(format!("{{\"task\":1,{fields}}}\n").as_bytes())
}

#[test]
fn the_greeting_contains_the_version_and_the_initial_members() {
    let expected = r#"{"operation":"hello","protocol":1,"founders":[{"index":0,"id":1,"host":"node0","ip":"10.0.0.1"}]}"#;
    assert_eq!(
        Conversation::begin(Layout::plain(8), &[ProcessId(0)], &[], &NamedTexts::new()).take_input(),
        format!("{expected}\n").as_bytes()
    );
}

/// Returns further jobs, each with its operation and the end of its line.
fn further_tasks() -> Vec<(Job, &'static str, &'static str)> {
    let range = |revision| Job::Range { prefix: bytes("k"), revision };
    let on_lease = |action| Job::Lease { key: bytes("k"), action, lease: bytes("five") };
    let grant = LeaseAction::Grant { value: bytes("v"), lifetime: Span::from_secs(3) };
    let on_permission = |action| {
        let Job::Key(call) = on_key("permission", action) else { unreachable!() };
        Job::Permission { user: "ann", call }
    };
    let watch = Job::WatchFrom { position: 5, pause: Span::from_nanos(1) };
    let transaction = Job::Transact(Transaction {
        reads: vec![bytes("b")],
        expected: vec![(bytes("b"), None)],
        writes: vec![(bytes("b"), bytes("1")), (bytes("a"), bytes("2"))],
    });

    vec![
        (on_key("k", Action::Execute(r#"{"b":1,"a":2}"#.into())), "execute", r#","command":{"a":2,"b":1}"#),
        (on_key("k", Action::Query("null".into())), "query", r#","query":null"#),
        (Job::Ping, "ping", ""),
        (Job::Publish(bytes("a")), "publish", r#","value":"a""#),
        (Job::Enqueue(bytes("a")), "enqueue", r#","value":"a""#),
        (Job::Dequeue { is_final: true }, "dequeue", ""),
        (Job::Acknowledge(bytes("a")), "acknowledge", r#","value":"a""#),
        (watch, "watch_from", r#","position":5,"pause_ms":1"#),
        (range(None), "range", r#","prefix":"k""#),
        (range(Some(4)), "range_at", r#","prefix":"k","revision":4"#),
        (transaction, "transact", r#","reads":["b"],"conditions":{"b":null},"writes":{"a":"2","b":"1"}"#),
        (on_lease(grant), "lease", r#","key":"k","value":"v","lifetime_ms":3000"#),
        (on_lease(LeaseAction::Renew), "renew", r#","lease":"five""#),
        (on_lease(LeaseAction::Revoke), "revoke", r#","lease":"five""#),
        (on_lease(LeaseAction::Read), "get", r#","key":"k""#),
        (on_permission(Action::Delete), "permit", r#","user":"ann","allowed":false"#),
        (on_permission(Action::Get), "access", r#","user":"ann""#),
        (
            Job::Invariant { name: "one".into(), nodes: Vec::new() },
            "invariant",
            r#","name":"one","nodes":[]"#,
        ),
    ]
}

#[test]
fn each_task_is_one_line_with_its_arguments() {
    let swap = Action::Cas(None, bytes("b"));
    let cases = [
        (Job::Setup, "setup", ""),
        (on_key("k", Action::Put(bytes("a\n\""))), "put", r#","key":"k","value":"a\n\"""#),
        (on_key("k", Action::Get), "get", r#","key":"k""#),
        (on_key("k", swap), "compare_and_swap", r#","key":"k","expected":null,"value":"b""#),
        (on_key("k", Action::Delete), "delete", r#","key":"k""#),
        (Job::Append(bytes("a")), "append", r#","value":"a""#),
        (read(&[3, 4]), "read", r#","positions":[3,4]"#),
        (Job::Watch, "watch", ""),
        (Job::State, "state", ""),
        (Job::Leader, "leader", ""),
        (administer("put", None), "administer", r#","name":"put""#),
        (
            administer("join", Some(ProcessId(3))),
            "join",
            r#","member":{"index":3,"id":4,"host":"node3","ip":"10.0.0.4"}"#,
        ),
    ];

    let cases = [cases.to_vec(), further_tasks()].concat();
    for operation in ClientOperation::ALL {
        assert!(
            cases.iter().any(|(job, ..)| job.operation() == Some(operation)),
            "{operation:?} has no case"
        );
    }

    let common = r#""node":{"index":1,"id":2,"host":"node1","ip":"10.0.0.2"},"timeout_ms":996"#;
    for (job, name, arguments) in cases {
        let line = String::from_utf8(with_tasks([job]).take_input()).unwrap();
        assert_eq!(line, format!("{{\"task\":1,\"operation\":\"{name}\",{common}{arguments}}}\n"));
    }
}

#[test]
fn a_description_has_all_that_a_client_offers() {
    let line = json!({
        "protocol": 1,
        "operations": ["watch", "read", "append", "remove"],
        "administer": ["snapshot", "compact"],
        "stale_reads": true,
        "consecutive": true,
        "redelivers": true,
        "deduplicates": true,
        "value_max": 100,
    });
    let expected = ClientDescription {
        operations: vec![ClientOperation::Append, ClientOperation::Read, ClientOperation::Watch],
        administration: vec!["compact".into(), "snapshot".into()],
        invariants: Vec::new(),
        settings: Vec::new(),
        can_join: false,
        can_remove: true,
        has_stale_reads: true,
        is_consecutive: true,
        redelivers: true,
        is_ordered: false,
        is_cumulative: false,
        detaches: false,
        deduplicates: true,
        value_max: 100,
    };

    let lines = Conversation::begin(Layout::plain(8), &[], &[], &NamedTexts::new())
        .receive(format!("{line}\n").as_bytes());
    assert_eq!(lines, Ok(vec![Line::Description(expected)]));
}

#[test]
fn each_kind_of_result_is_read() {
    let get = || on_key("k", Action::Get);
    let cases = [
        (Job::Setup, r#""result":"ok","value":null"#, served(&[], None)),
        (get(), r#""result":"ok","value":"a","revision":7"#, served(&["a"], Some(7))),
        (get(), r#""result":"ok","value":null"#, served(&[""], None)),
        (get(), r#""result":"ok","value":"""#, served(&[""], None)),
        (Job::Append(bytes("a")), r#""result":"ok","position":0"#, served(&[], Some(0))),
        (read(&[1, 2]), r#""result":"ok","values":[null,"b"]"#, served(&["", "b"], None)),
        (Job::Leader, r#""result":"ok","leads":true"#, served(&["true"], None)),
        (get(), r#""result":"no_effect","error":"why""#, Reply::NoEffect("why".into())),
        (get(), r#""result":"unconnected","error":"why""#, Reply::Unconnected("why".into())),
        (get(), r#""result":"unknown""#, Reply::Unknown("unknown".into())),
    ];
    for (job, fields, reply) in cases {
        assert_eq!(answer(job, fields), Ok(vec![Line::Output(ClientOutput::Result(1, reply))]), "{fields}");
    }
}

#[test]
fn events_assertions_and_the_log_come_between_results() {
    let mut conversation = with_tasks([Job::Watch]);
    let printed = "{\"task\":1,\"event\":{\"position\":5,\"key\":\"k\",\"value\":null}}\r\n\n\
        connected {\n{\"assertion\":\"sorted\",\"details\":\"2 > 1\"}\n{\"task\":1,\"result\":\"ok\"}\nhalf";

    let expected = vec![
        Line::Output(ClientOutput::Event(1, StreamEntry { position: 5, key: bytes("k"), value: None })),
        Line::Log("connected {".into()),
        Line::Output(ClientOutput::Assertion { name: "sorted".into(), details: "2 > 1".into() }),
        Line::Output(ClientOutput::Result(1, served(&[], None))),
    ];
    assert_eq!(conversation.receive(printed.as_bytes()), Ok(expected));
    assert_eq!(conversation.receive(b" a line\n"), Ok(vec![Line::Log("half a line".into())]));
}

#[test]
fn a_mistake_in_an_answer_is_named() {
    let get = || on_key("k", Action::Get);
    let cases = [
        (get(), r#""result":"ok","vaule":"a""#, "`value` is missing, expected a string or null"),
        (get(), r#""result":"ok","value":5"#, "`value` is 5, expected a string or null"),
        (get(), r#""result":"ok","value":"a","revision":"7""#, "`revision` is \"7\", expected a whole"),
        (get(), r#""result":"ok","value":"a","error":"b""#, "cannot have the field `error`"),
        (get(), r#""result":"fine""#, "`result` is `fine`, expected ok, no_effect"),
        (get(), r#""event":{"position":1,"value":"a"}"#, "`result` is missing"),
        (get(), "'result':'ok'", "is not JSON (key must be a string at column 11)"),
        (Job::Append(bytes("a")), r#""result":"ok","position":-1"#, "`position` is -1"),
        (read(&[1, 2]), r#""result":"ok","values":["a"]"#, "`values` has the length 1, expected 2"),
        (Job::Leader, r#""result":"ok","leads":"true""#, "expected true or false"),
        (Job::Watch, r#""event":{"position":1}"#, "`value` is missing"),
        (Job::Setup, "\"result\":\"ok\"}\n{\"task\":1,\"result\":\"ok\"", "task 1 has a result already"),
    ];
    for (job, fields, expected) in cases {
        let text = answer(job, fields).unwrap_err().to_string();
        assert!(text.contains(expected), "{text}");
    }
}

#[test]
fn a_mistake_in_a_description_is_named() {
    let cases = [
        (r#"{"task":1,"result":"ok"}"#, "the first message must answer `hello`"),
        (r#"{"protocol":2,"features":[]}"#, "version 2 of the protocol, expected 1"),
        (r#"{"protocol":1,"operations":["Put"]}"#, "no operation `Put`, expected setup, put"),
        (r#"{"protocol":1,"operations":[],"stale":true}"#, "cannot have the field `stale`"),
    ];
    for (line, expected) in cases {
        let text = Conversation::begin(Layout::plain(8), &[], &[], &NamedTexts::new())
            .receive(format!("{line}\n").as_bytes())
            .unwrap_err()
            .to_string();
        assert!(text.contains(expected), "{text}");
    }
}

#[test]
fn a_line_without_an_end_is_refused_at_the_limit() {
    let mut conversation = with_tasks([]);
    assert_eq!(conversation.receive(&vec![b'a'; LINE_MAX]), Ok(Vec::new()));
    assert!(conversation.receive(b"a").unwrap_err().to_string().contains("longer than 4 MiB"));
}

/// Draws a line that is valid, nearly valid or noise, for the tasks 1 to 3.
fn printed_line() -> impl Strategy<Value = Vec<u8>> {
    let fields = [
        r#""result":"ok""#,
        r#""result":"unknown""#,
        r#""result":"ok","value":"a""#,
        r#""result":"ok","values":["a",null]"#,
        r#""event":{"position":18446744073709551615,"value":"a"}"#,
        r#""revision":1e999"#,
        r#""\u001b[2J":"\ud800""#,
        r#""result":"\u001b[2J""#,
    ];
    let message = (1..4, prop::sample::select(fields.to_vec()))
        .prop_map(|(number, fields)| format!("{{\"task\":{number},{fields}}}\n").into_bytes());
    let damaged =
        (message.clone(), any::<prop::sample::Index>(), any::<u8>()).prop_map(|(mut line, at, byte)| {
            *at.get_mut(&mut line) = byte;
            line
        });
    prop_oneof![4 => message, 1 => damaged, 1 => prop::collection::vec(any::<u8>(), 0..20)]
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 1_000,
        rng_seed: RngSeed::Fixed(1),
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    #[test]
    fn any_output_is_read_the_same_in_any_pieces(
        lines in prop::collection::vec(printed_line(), 0..4),
        size in 1..40_usize,
    ) {
        let printed = lines.concat();
        let mut conversation = with_tasks([on_key("k", Action::Get), Job::Watch, read(&[1, 2])]);
        let whole = conversation.clone().receive(&printed);
        let pieces: Result<Vec<_>, _> = printed.chunks(size).map(|it| conversation.receive(it)).collect();

        prop_assert_eq!(&whole, &pieces.map(|lines| lines.concat()));
        if let Err(mistake) = whole {
            prop_assert!(!mistake.to_string().contains(char::is_control), "{:?}", mistake);
        }
    }

    #[test]
    fn a_value_returns_as_it_was_sent(value in "(?s).{1,12}") {
        let put = on_key("k", Action::Put(bytes(&value)));
        let sent: serde_json::Value = serde_json::from_slice(&with_tasks([put]).take_input()).unwrap();
        let lines = answer(on_key("k", Action::Get), &format!(r#""result":"ok","value":{}"#, sent["value"]));
        prop_assert_eq!(lines, Ok(vec![Line::Output(ClientOutput::Result(1, served(&[&value], None)))]));
    }
}
