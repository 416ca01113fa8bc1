//! Tests of the protocol's lines, by example and with seeded random input.

use super::*;
use seaworthy_node::*;
use serde_json::{Value, json};
use sim_core::RandomStream;
use std::sync::Arc;

fn actions(line: &str) -> Result<Vec<Action<Message>>, String> {
    let mut host = Actions::default();
    Answer::parse(line.as_bytes())?.perform(&mut host);
    Ok(host.list)
}

fn answer(action: &str) -> String {
    format!(r#"{{"actions":[{action}],"leader":1}}"#)
}

fn send(message: &str) -> String {
    format!(r#"{{"send":{{"to":1,"message":{message}}}}}"#)
}

fn message(json: &str) -> Message {
    match actions(&answer(&send(json))).unwrap().remove(0) {
        Action::Send(NodeId(1), message) => message,
        other => panic!("{other:?}"),
    }
}

#[track_caller]
fn assert_actions(action: &str, expected: &[Action<Message>]) {
    assert_eq!(format!("{:?}", actions(&answer(action)).unwrap()), format!("{expected:?}"));
}

#[rustfmt::skip]
fn action_examples() -> Vec<(&'static str, Action<Message>)> {
    let index = LogIndex(3);
    let term = Term(2);
    let node = NodeId(1);
    let membership = Arc::new(Configuration::of_voters(&[node]).unwrap());
    let snapshot =
        Arc::new(Snapshot { index, term, membership: Arc::clone(&membership), data: Arc::new(*b"x") });
    let entry = Entry::command(term, Payload::new(b"x"));
    let emptied = Some(LogWrite { first: index, entries: Entries::None });

    vec![
        (r#"{"persist":{"first":3,"entries":null}}"#, Action::Persist(Write { log: emptied, ..Write::default() })),
        (r#"{"set_timer":{"timer":"batch","min_ns":1,"max_ns":2}}"#,
            Action::SetTimer(Timer::Batch, TimeoutRange { min_ns: 1, max_ns: 2 })),
        (r#"{"rearm_timer":{"timer":"election"}}"#, Action::RearmTimer(Timer::Election)),
        (r#"{"cancel_timer":{"timer":"heartbeat"}}"#, Action::CancelTimer(Timer::Heartbeat)),
        (r#"{"apply":{"index":3,"entry":{"term":2,"command":"eA=="}}}"#, Action::Apply(index, entry.clone())),
        (r#"{"install":{"snapshot":{"index":3,"term":2,"configuration":{"voters":[1]},"data":"eA=="}}}"#,
            Action::Install(snapshot)),
        (r#"{"request_snapshot":{}}"#, Action::RequestSnapshot),
        (r#"{"accept":{"index":3,"term":2}}"#, Action::Accept(index, term)),
        (r#"{"refuse":{"reason":"not_leader"}}"#, Action::Refuse(Refusal::NotLeader { leader: None })),
        (r#"{"refuse":{"reason":"not_a_voter","node":1}}"#, Action::Refuse(Refusal::NotAVoter(node))),
        (r#"{"forward":{"to":1}}"#, Action::Forward(node)),
        (r#"{"serve_read":{"read":7,"index":3}}"#, Action::ServeRead(ReadId(7), index)),
        (r#"{"refuse_read":{"read":7}}"#, Action::RefuseRead(ReadId(7))),
        (r#"{"role":{"role":"pre_candidate","term":2}}"#, Action::Report(Report::Role { role: Role::PreCandidate, term })),
        (r#"{"configuration":{"index":3,"configuration":{"voters":[1]}}}"#,
            Action::Report(Report::Membership { index, membership })),
        (r#"{"term":{"term":2}}"#, Action::Report(Report::Term(term))),
        (r#"{"vote":{"term":2,"candidate":1}}"#, Action::Report(Report::Vote { term, candidate: node })),
        (r#"{"appended":{"first":3,"entries":[{"term":2,"command":"eA=="}]}}"#,
            Action::Report(Report::Appended { first: index, entries: Entries::One(entry) })),
        (r#"{"truncated":{"first":3}}"#, Action::Report(Report::Truncated { from: index })),
        (r#"{"committed":{"index":3}}"#, Action::Report(Report::Committed(index))),
    ]
}

#[rustfmt::skip]
fn message_examples() -> Vec<(String, MessageFacts)> {
    use MessageFacts::*;
    let term = 9;
    let append = AppendEntries { term, prev_index: 3, prev_term: 4, entries: 2, commit: 1 };
    [
        (r#""RequestVote","last_log_index":3,"last_log_term":2,"transfer":true"#,
            RequestVote { term, last_index: 3, last_term: 2, transfer: true }),
        (r#""RequestVoteResponse","vote_granted":true"#, RequestVoteResponse { term, granted: true }),
        (r#""AppendEntries","prev_log_index":3,"prev_log_term":4,"leader_commit":1,"entries":[0,{}]"#, append),
        (r#""AppendEntries","prev_log_index":3,"prev_log_term":4,"leader_commit":1,"entries":2"#, append),
        (r#""AppendEntriesResponse","success":true,"match_index":3"#, AppendEntriesAccepted { term, match_index: 3 }),
        (r#""AppendEntriesResponse","success":false,"prev_log_index":3,"conflict_index":2,"conflict_term":1"#,
            AppendEntriesRefused { term, prev_index: 3, conflict_index: 2, conflict_term: Some(1) }),
        (r#""PreVote","last_log_index":3,"last_log_term":2"#, PreVote { term, last_index: 3, last_term: 2 }),
        (r#""PreVoteResponse","vote_granted":false"#, PreVoteResponse { term, granted: false }),
        (r#""InstallSnapshot","last_included_index":3,"offset":1,"bytes":2"#,
            InstallSnapshot { term, index: 3, offset: 1, bytes: 2, done: true }),
        (r#""InstallSnapshotResponse","last_included_index":3,"received":2,"installed":false"#,
            InstallSnapshotResponse { term, index: 3, received: 2, installed: false }),
        (r#""TimeoutNow""#, TimeoutNow { term }),
        (r#""ReadIndex","read":7"#, ReadIndex { term, read: 7 }),
        (r#""ReadIndexResponse","read":7,"index":3"#, ReadIndexResponse { term, read: 7, index: Some(3) }),
        (r#""Forward","bytes":5"#, Forward { term, bytes: 5 }),
    ].map(|(rest, facts)| (format!(r#"{{"term":9,"type":{rest}}}"#), facts)).into()
}

#[test]
fn every_action_and_message_is_read() {
    for (json, action) in action_examples() {
        assert_actions(json, &[action]);
    }
    for (json, facts) in message_examples() {
        assert_eq!(message(&json).facts, facts);
    }
}

#[test]
#[rustfmt::skip]
fn every_event_is_written() {
    let node = NodeId(1);
    let index = LogIndex(3);
    let change = ChangeRequest { changes: vec![Change::AddLearner(node)], transition: Transition::Explicit };
    for (one, expected) in [
        (Event::Timer(Timer::Election), r#""timer","timer":"election""#),
        (Event::Durable(PersistId(2)), r#""durable","write":2"#),
        (Event::Propose(Payload::new(b"x")), r#""propose","command":"eA==""#),
        (Event::Campaign, r#""campaign""#),
        (Event::Applied(index), r#""applied","index":3"#),
        (Event::Read { id: ReadId(7), mode: ReadMode::Lease }, r#""read","read":7,"lease":true"#),
        (Event::Transfer { to: node }, r#""transfer","to":1"#),
        (Event::HandOver { among: vec![node] }, r#""hand_over","among":[1]"#),
        (Event::Change(change), r#""change","changes":[{"node":1,"type":"add_learner"}],"transition":"explicit""#),
        (Event::SnapshotTaken { index, data: Arc::new(*b"x") }, r#""snapshot_taken","index":3,"data":"eA==""#),
        (Event::Compact { keep: 2 }, r#""compact","keep":2"#),
        (Event::SendSnapshot { to: node }, r#""send_snapshot","to":1"#),
        (Event::Administer("flush".into()), r#""administer","operation":"flush""#),
        (Event::ForgetLeader, r#""forget_leader""#),
        (Event::Unreachable(node), r#""unreachable","node":1"#),
    ] {
        assert_eq!(event(LocalTime(5), &one), format!(r#"{{"now":5,"event":{expected}}}"#));
    }
}

#[test]
fn a_message_keeps_its_own_fields_even_with_another_term() {
    let own = r#""success":{"z": 1.10, "a": 123456789012345678901234567890}"#;
    let json = format!(r#"{{"type":"TimeoutNow", "term":1, "wire_bytes":7, {own}}}"#);
    let delivered = |message| event(LocalTime(5), &Event::Message { from: NodeId(2), message });
    assert_eq!(
        delivered(message(&json)),
        format!(r#"{{"now":5,"event":"message","from":2,"message":{json}}}"#)
    );
    let changed = message(&json).with_term(Term(4));
    assert_eq!(changed.facts, MessageFacts::TimeoutNow { term: 4 });
    assert_eq!(changed.bytes, 7);
    assert!(delivered(changed).contains(&format!(r#"{own},"term":4"#)));
}

#[test]
fn the_fields_of_an_entry_come_back_in_a_start() {
    let entries = json!([{ "term": 1 }, { "term": 1, "fields": { "id": 7 } }]);
    let mut begin = Start::new(NodeId(0), Configuration::default(), Options::default());
    begin.durable.base = (LogIndex(4), Term(1));
    for action in
        actions(&answer(&json!({ "persist": { "first": 5, "entries": entries } }).to_string())).unwrap()
    {
        match action {
            Action::SetEntryFields(index, bytes) => _ = begin.entry_fields.insert(index, bytes),
            Action::Persist(write) => begin.durable.apply(write),
            other => panic!("{other:?}"),
        }
    }
    assert_eq!(serde_json::from_str::<Value>(&start(LocalTime(0), &begin)).unwrap()["entries"], entries);
}

#[test]
fn a_refusal_may_name_its_command_and_a_message_its_own_kind() {
    let one = |action: &str| actions(&answer(action)).unwrap().remove(0);
    let refusal = one(r#"{"refuse":{"reason":"busy","command":"eA=="}}"#);
    assert!(matches!(refusal, Action::RefuseProposal(command, Refusal::Busy) if command.as_slice() == b"x"));
    let own = MessageFacts::other("Ping", 0);
    assert!(matches!(one(&send(r#"{"type":"Ping"}"#)), Action::Send(_, message) if message.facts == own));
}

#[test]
fn an_invalid_action_gets_its_reason() {
    for (action, reason) in [
        (r#"{"sned":{}}"#, "column 19: unknown variant `sned`"),
        (r#"{"forward":{"to":1},"term":{"term":1}}"#, "an action is an object with one field"),
        (r#"{"forward":{"to":-1}}"#, "`to`: expected a whole number from 0 to 65535, found `-1`"),
        (r#"{"persist":{"term":1,"voted_for":1}}"#, "unknown field `voted_for`"),
        (r#"{"persist":{"vote":1}}"#, "but no `term`"),
        (r#"{"persist":{"entries":[{"term":1}]}}"#, "`first`"),
        (r#"{"apply":{"index":1,"entry":{"term":1,"command":"x = 1"}}}"#, "expected Base64"),
        (r#"{"apply":{"index":1,"entry":{"term":1,"command":"","configuration":{}}}}"#, "not both"),
        (r#"{"configuration":{"index":1,"configuration":{"voters":[1,1]}}}"#, "invalid configuration"),
        (&send("7"), "must be a JSON object"),
        (&send(r#"{"type":"append_entries_reply"}"#), "write `AppendEntriesResponse`"),
        (r#"{"refuse":{"reason":"not_a_voter"}}"#, "needs a `node`"),
        (&send(r#"{"type":"RequestVoteResponse","term":1}"#), "lacks the field `vote_granted`"),
        (&send(r#"{"type":"TimeoutNow","term":"1"}"#), "`term` of the message: expected a whole number"),
        (
            r#"{"set_timer":{"timer":"batch","min_ns":1,"max_ns":2.5}}"#,
            "column 65: `max_ns`: expected a whole number of 0 or more, found `2.5`",
        ),
        (r#"{"appended":{"entries":[{"term":1}],"first":"a\":{"}}"#, "`first`: expected a whole number"),
        (r#"{"appended":{"first":1,"entries":{"term":1}}}"#, "`entries`: expected an array, found an object"),
        (
            r#"{"configuration":{"index":1,"configuration":{"voters":[0,true]}}}"#,
            "`voters`: expected a whole",
        ),
        (r#"{"forward":{"to":NaN}}"#, "column 30: `to`: `NaN` is not JSON: expected a finite number or null"),
        (&send(r#"{"type":"Forward","term":1,"lag":[1,-Infinity]}"#), "`lag`: `-Infinity` is not JSON"),
        (&send(r#"{"type":"Forward","term":1,"lag":nan}"#), "`lag`: `nan` is not JSON"),
        (r#"{"forward":{"to":None}}"#, "`to`: `None` is not JSON: expected true, false or null"),
        ("{'forward':1}", "column 14: key must be a string; write each answer on one line"),
    ] {
        let error = actions(&answer(action)).unwrap_err();
        assert!(error.contains(reason), "{action}: {error}");
    }
}

fn bytes(rng: &mut RandomStream) -> Vec<u8> {
    (0..rng.below(40)).map(|_| rng.bits().to_le_bytes()[0]).collect()
}

fn configuration(rng: &mut RandomStream) -> Arc<Configuration> {
    let mut nodes = [0, 1, 2, 3, 4].map(NodeId);
    rng.shuffle(&mut nodes);
    let joint = Configuration::new(&nodes[..2], &nodes[1..4], &nodes[4..], &nodes[3..4], rng.coin());
    Arc::new(if rng.coin() { joint } else { Configuration::of_voters(&nodes[..rng.index(6)]) }.unwrap())
}

fn entry(rng: &mut RandomStream) -> Entry {
    let kinds = [
        EntryKind::Noop,
        EntryKind::Command(Payload::new(&bytes(rng))),
        EntryKind::Change(configuration(rng)),
    ];
    Entry { term: Term(rng.bits()), kind: rng.pick(&kinds).clone() }
}

#[test]
fn any_disk_that_a_node_starts_with_can_be_written_back() {
    for seed in 0..300 {
        let rng = &mut RandomStream::new(seed, "disk", 0);
        let index = LogIndex(rng.bits());
        let term = Term(rng.bits());
        let snapshot = Snapshot { index, term, membership: configuration(rng), data: bytes(rng).into() };
        let snapshot = rng.coin().then(|| Arc::new(snapshot));
        let hard = HardState { term, vote: rng.coin().then_some(NodeId(0)) };
        let log: Vec<Entry> = (0..rng.below(5)).map(|_| entry(rng)).collect();
        let mut begin = Start::new(NodeId(0), Configuration::default(), Options::default());
        begin.durable = Durable { hard, snapshot: snapshot.clone(), base: (index, term), log: log.clone() };
        begin.metadata = json!({ "commit": rng.bits() }).to_string().into_bytes();

        let read: Value = serde_json::from_str(&start(LocalTime(0), &begin)).unwrap();
        let mut fields = json!({ "first": 1, "compact": read["base_index"] });
        for name in ["term", "vote", "snapshot", "entries", "metadata"] {
            fields[name] = read[name].clone();
        }
        let log = Some(LogWrite { first: LogIndex(1), entries: Entries::from_slice(&log) });
        let write = Write { hard: Some(hard), snapshot, log, compact: index };
        let expected = [Action::SetMetadata(Payload::new(&begin.metadata)), Action::Persist(write)];
        assert_actions(&json!({ "persist": fields }).to_string(), &expected);
    }
}

#[test]
#[ignore = "slow"]
fn a_damaged_line_is_read_or_gets_a_short_and_inert_error() {
    let mut lines: Vec<String> = action_examples().iter().map(|(action, _)| answer(action)).collect();
    lines.extend(message_examples().iter().map(|(message, _)| answer(&send(message))));
    lines.push(
        r#"{"protocol":1,"name":"a","version":"1","features":["pre_vote"],"differences":["late_sends"]}"#
            .into(),
    );
    lines.push(r#"{"panic":"KeyError"}"#.into());

    let long = "é".repeat(3_000);
    let deep = "[".repeat(3_000);
    let pieces = [
        "",
        "7",
        "-",
        "null",
        "1e999",
        "99999999999999999999",
        "\"",
        "}",
        r"\u001b",
        r"\n",
        r"\ud800",
        "\u{202e}",
        &long,
        &deep,
    ];

    let mut valid = 0;
    for seed in 0..10_000 {
        let rng = &mut RandomStream::new(seed, "damage", 0);
        let mut line = rng.pick(&lines).clone().into_bytes();
        for _ in 0..rng.between(1, 2) {
            let begin = rng.index(line.len());
            let piece = if rng.one_in(10) { bytes(rng) } else { rng.pick(&pieces).as_bytes().to_vec() };
            line.splice(begin..line.len().min(begin + rng.index(3)), piece);
        }

        let mut host = Actions::default();
        let text = Answer::parse(&line).map_or_else(Some, |answer| {
            valid += 1;
            let text = answer.panic();
            answer.perform(&mut host);
            text
        });

        for text in text.into_iter().chain(greeting(&line).err()) {
            let is_active = |c: char| c.is_control() || c == '\u{202e}';
            assert!(text.chars().count() < 1_000 && !text.contains(is_active), "seed {seed}: {text:?}");
        }
        for action in host.list {
            if let Action::Send(_, message) = action {
                assert_eq!(message.with_term(Term(77)).facts.term(), 77, "seed {seed}");
            }
        }
    }
    assert!((100..5_000).contains(&valid), "{valid} lines are valid");
}

#[test]
fn a_field_of_a_message_may_have_escapes_and_the_last_of_its_name_counts() {
    let odd = message(r#"{"term":1,"t\u0079pe":"Timeout\u004eow","own":{"term":9},"term":2}"#);
    assert_eq!(odd.facts, MessageFacts::TimeoutNow { term: 2 });
    assert_eq!(odd.with_term(Term(3)).facts, MessageFacts::TimeoutNow { term: 3 });
}

#[test]
fn the_go_package_writes_valid_answers() {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../go/node/testdata/answers.jsonl");
    let answers = std::fs::read_to_string(path).unwrap();
    assert!(answers.lines().count() > 40);
    for line in answers.lines() {
        assert_eq!(actions(line).map(|actions| actions.is_empty()), Ok(false), "{line}");
    }
}

#[test]
fn a_program_names_its_settings_and_gets_their_values() {
    let hello = br#"{"protocol":1,"name":"a","version":"1","settings":{"cache":["on","off"]},
        "operations":["trim","flush"],"drills":["requests"]}"#;
    let named = Declaration::new("a", "1").with_operations(["flush", "trim"]).with_drills(["requests"]);
    assert_eq!(greeting(hello).unwrap().declaration, named.with_setting("cache", ["on", "off"]));

    let mut first = Start::new(NodeId(0), Configuration::default(), Options::default());
    assert!(!start(LocalTime(0), &first).contains("settings"));
    first.settings.insert("cache".into(), "off".into());
    assert!(start(LocalTime(0), &first).contains(r#""settings":{"cache":"off"}"#));
}
