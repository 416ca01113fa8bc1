//! For each rule: a history that passes, one that almost fails, and one that fails.

mod anomalies;
mod one_model;
mod promises;
mod queues;
mod random_stores;
mod several_keys;

use crate::oracles::testing::{Run, run};
use seaworthy_record::record::{
    Action, Answer, Bytes, Call, Cause, ClientNote, Directive, NodeRules, Note, Outcome, ProgramNote,
    ReadKind, Recognition, Record, Request, Return, Stream, StreamEntry,
};
use seaworthy_record::violation::{Property, Violation};
use sim_core::{DeathKind, ProcessId, Span};

const CALLER: u16 = 8;
const WATCHER: u16 = 9;

pub(super) fn bytes(text: &str) -> Bytes {
    Bytes(text.as_bytes().into())
}

/// Returns an entry. An empty value deletes the key.
pub(super) fn entry(position: u64, key: &str, value: &str) -> StreamEntry {
    StreamEntry { position, key: bytes(key), value: (!value.is_empty()).then(|| bytes(value)) }
}

pub(super) fn servers() -> Run {
    let rules = NodeRules { program: Some(Recognition::opaque(Vec::new())), ..NodeRules::default() };
    run(3).directed(Directive::Rules(vec![rules; 3]))
}

/// Returns the signature of the first violation without its property, or an empty text.
pub(super) fn signature(run: &Run) -> String {
    let text = run.verdict().map(|found| found.signature().to_string()).unwrap_or_default();
    text.split_once(": ").map_or(text.as_str(), |(_, rest)| rest).to_string()
}

impl Run {
    fn directed(self, directive: Directive) -> Self {
        self.record(Record::Declared { note: directive.into() })
    }

    pub(super) fn verdict(&self) -> Option<Violation> {
        self.clone().directed(Directive::end(None)).judge().verdict().first().cloned()
    }

    pub(super) fn calls(self, action: Action, outcome: Outcome, index: Option<u64>) -> Self {
        let client = self.history.len() as u64;
        let call = Call { client, number: 1, key: 0, key_name: None, action, read: ReadKind::Log };
        let back = Return { client, number: 1, outcome, index };
        self.note(CALLER, Note::Call(Box::new(call))).note(CALLER, Note::Return(Box::new(back)))
    }

    fn puts(self, value: &str, revision: u64) -> Self {
        self.calls(Action::Put(bytes(value)), Outcome::Done, Some(revision))
    }

    fn requests(self, node: u16, request: Request, answer: Answer) -> Self {
        let notes =
            [ClientNote::Asks(ProcessId(node)), ClientNote::Request(request), ClientNote::Answer(answer)];
        notes.into_iter().fold(self, |run, note| run.note(CALLER, note.into()))
    }

    fn publishes(self, value: &str, position: Option<u64>) -> Self {
        self.requests(0, Request::Append(bytes(value)), position.map_or(Answer::Unknown, Answer::Appended))
    }

    fn reads_log(self, is_complete: bool, entries: &[(u64, &str)]) -> Self {
        let entries = entries.iter().map(|(position, value)| entry(*position, "", value)).collect();
        self.requests(1, Request::ReadLog { from: 0, is_complete }, Answer::Entries(entries))
    }

    pub(super) fn watches(self, stream: Stream, from: Option<u64>, is_dense: bool) -> Self {
        self.note(WATCHER, ClientNote::WatchBegins { stream, from, is_dense, may_repeat: false }.into())
    }

    pub(super) fn sees(self, entry: StreamEntry) -> Self {
        self.note(WATCHER, ClientNote::Watched(entry).into())
    }
}

fn three_appends() -> Run {
    servers().publishes("a", Some(1)).publishes("b", None).publishes("c", Some(4))
}

#[test]
fn a_read_has_all_acknowledged_entries_and_perhaps_the_unknown_ones() {
    let read = |is_complete, entries| signature(&three_appends().reads_log(is_complete, entries));
    assert_eq!(read(true, &[(1, "a"), (4, "c")]), "");
    assert_eq!(read(true, &[(1, "a"), (4, "c"), (u64::MAX, "b")]), "");
    assert_eq!(signature(&three_appends().publishes("a", Some(5))), "");
    assert_eq!(read(false, &[(1, "a")]), "");

    assert_eq!(read(true, &[(1, "a")]), "entry_lost lost_write");
    assert_eq!(read(false, &[(4, "c")]), "entry_lost lost_write");
    assert_eq!(read(false, &[(1, "a"), (2, "b"), (3, "b")]), "entry_repeated");
    assert_eq!(read(false, &[(1, "b")]), "position_reused log");
    assert_eq!(read(false, &[(1, "a"), (2, "z")]), "entry_invented log");
    assert_eq!(read(false, &[(4, "c"), (1, "a")]), "log_out_of_order");
}

#[test]
fn a_read_of_one_position_has_its_entry_however_old_it_is() {
    let read = |position, entries| {
        signature(&three_appends().requests(1, Request::ReadEntry(position), Answer::Entries(entries)))
    };
    assert_eq!(read(1, vec![entry(1, "", "a")]), "");
    assert_eq!(read(2, Vec::new()), "");
    assert_eq!(read(1, Vec::new()), "entry_lost stale_read");
}

#[test]
fn the_log_has_no_append_that_was_refused() {
    let refused = || servers().requests(0, Request::Append(bytes("a")), Answer::Refused);
    assert_eq!(signature(&refused().reads_log(true, &[])), "");
    assert_eq!(signature(&refused().reads_log(true, &[(1, "a")])), "entry_invented log");
    assert_eq!(signature(&refused().publishes("a", None).reads_log(true, &[(1, "a")])), "");
}

#[test]
fn a_write_has_one_revision() {
    let seen_again = |run: Run| signature(&run.watches(Stream::Keys, None, false).sees(entry(3, "k0", "a")));
    let once = || servers().puts("a", 2);
    assert_eq!(seen_again(once()), "write_repeated");
    assert_eq!(seen_again(once().calls(Action::Put(bytes("a")), Outcome::Unknown, None)), "");
    assert_eq!(seen_again(once().calls(Action::Append(bytes("")), Outcome::Unknown, None)), "");
}

#[test]
fn a_read_may_lack_an_entry_that_becomes_known_while_it_runs() {
    let request = ClientNote::Request(Request::ReadLog { from: 0, is_complete: true });
    let run = servers().note(WATCHER, request.into()).publishes("a", Some(1)).publishes("b", Some(2));
    let answer = ClientNote::Answer(Answer::Entries(vec![entry(2, "", "b")]));
    assert_eq!(signature(&run.note(WATCHER, answer.into())), "");
}

#[test]
fn a_loss_names_both_calls_and_is_the_same_from_a_stored_trace() {
    let mut run = three_appends().reads_log(true, &[]);
    let found = run.verdict().unwrap();
    assert_eq!(found.node, Some(ProcessId(1)));
    assert_eq!(found.conflicting_calls(), vec![3, 12]);
    assert!(found.what.starts_with(r#"node 0 had returned position 1 ("a") at 4.000ms"#), "{found}");
    assert!(found.what.ends_with("2 entries are lost"), "{found}");

    for (_, record) in &mut run.history {
        *record = serde_json::from_str(&serde_json::to_string(record).unwrap()).unwrap();
    }
    assert_eq!(run.verdict(), Some(found));
}

#[test]
fn a_waiver_or_a_recovery_excuses_a_loss() {
    let properties = Property::OUTSIDE.to_vec();
    let waiver = Directive::Waiver { properties, cause: Cause::WipedDisk, because: String::new() };
    for directive in [waiver, Directive::NewHistory { values: Vec::new() }] {
        assert_eq!(signature(&three_appends().directed(directive).reads_log(true, &[(1, "a")])), "");
    }
}

#[test]
fn a_later_append_gets_a_higher_position() {
    let append = |position| signature(&three_appends().publishes("d", Some(position)));
    assert_eq!([5, 4, 3].map(append), ["", "position_reused log", "position_went_back log write"]);
}

#[test]
fn only_a_call_that_changes_nothing_may_repeat_a_revision() {
    let then =
        |action, outcome, revision| signature(&servers().puts("a", 5).calls(action, outcome, Some(revision)));
    let held = || Some(bytes("a"));
    assert_eq!(then(Action::Get, Outcome::Read(held()), 5), "");
    assert_eq!(then(Action::Cas(None, bytes("b")), Outcome::Mismatch(held()), 5), "");
    assert_eq!(then(Action::Delete, Outcome::Done, 5), "");
    assert_eq!(then(Action::Delete, Outcome::Unknown, 0), "");

    assert_eq!(then(Action::Get, Outcome::Read(held()), 4), "position_went_back keys stale_read");
    assert_eq!(then(Action::Put(bytes("a")), Outcome::Done, 5), "position_went_back keys write");
    assert_eq!(then(Action::Delete, Outcome::Deleted(true), 5), "position_reused keys");
    assert_eq!(then(Action::Get, Outcome::Read(None), 5), "not_linearizable stale_read");
}

#[test]
fn a_watch_has_every_change_once_and_in_order() {
    let watch = |from, is_dense, entries: &[&StreamEntry]| {
        let run = servers().puts("a", 2).puts("b", 3).puts("c", 5).watches(Stream::Keys, from, is_dense);
        signature(&entries.iter().copied().cloned().fold(run, Run::sees))
    };
    let [a, b, c] = &[entry(2, "k0", "a"), entry(3, "k0", "b"), entry(5, "k0", "c")];
    assert_eq!(watch(None, false, &[b, c]), "");
    assert_eq!(watch(Some(1), true, &[a, b, &entry(4, "other", "x"), &entry(4, "more", ""), c]), "");

    assert_eq!(watch(None, false, &[a, c]), "watch_gap keys");
    assert_eq!(watch(None, true, &[b, c]), "watch_gap keys");
    assert_eq!(watch(Some(2), false, &[b]), "watch_gap keys");
    assert_eq!(watch(None, false, &[b, a]), "watch_went_back keys");
    assert_eq!(watch(None, false, &[b, b]), "watch_went_back keys");
    assert_eq!(watch(Some(3), false, &[a]), "watch_went_back keys");
    assert_eq!(watch(None, false, &[&entry(4, "k0", "")]), "entry_invented keys");
    assert_eq!(watch(None, false, &[&entry(3, "k0", "a")]), "position_reused keys");
}

#[test]
fn a_watch_has_no_write_that_was_without_effect() {
    let seen = |outcome| {
        let run = servers().calls(Action::Put(bytes("a")), outcome, None);
        signature(&run.watches(Stream::Keys, None, false).sees(entry(1, "k0", "a")))
    };
    assert_eq!([Outcome::Unknown, Outcome::Refused].map(seen), ["", "entry_invented keys"]);
}

#[test]
fn a_read_that_may_be_stale_still_has_a_written_value() {
    let read = |value| {
        let call =
            Call { client: 0, number: 1, key: 0, key_name: None, action: Action::Get, read: ReadKind::Local };
        let back =
            Return { client: 0, number: 1, outcome: Outcome::Read(Some(bytes(value))), index: Some(1) };
        let run = servers().puts("a", 1).puts("b", 2).note(CALLER, Note::Call(Box::new(call)));
        signature(&run.note(CALLER, Note::Return(Box::new(back))))
    };
    assert_eq!(["a", "z"].map(read), ["", "value_invented"]);
}

#[test]
fn a_gap_is_found_when_the_skipped_entry_becomes_known() {
    let run =
        three_appends().watches(Stream::Log, None, false).sees(entry(1, "", "a")).sees(entry(4, "", "c"));
    assert_eq!(signature(&run), "");
    assert_eq!(signature(&run.reads_log(false, &[(1, "a"), (2, "b")])), "watch_gap log");
}

#[test]
fn replicas_may_lag_until_they_are_compared_and_the_minority_is_named() {
    let has = |run: Run, node, state| run.requests(node, Request::State, Answer::State(bytes(state)));
    let nodes = Vec::from_iter(ProcessId::all(3));
    let compared = |run: Run| run.directed(Directive::CompareReplicas(nodes.clone()));
    let lagging = has(has(has(servers(), 0, "x=1\ny=1\nz=1"), 1, "x=1\ny=2\nz=1"), 2, "x=1\ny=2\nz=1");
    assert!(lagging.verdict().is_none() && !lagging.judge().replicas_agree(&nodes));

    let found = compared(lagging.clone()).verdict().unwrap();
    assert_eq!(found.node, Some(ProcessId(0)));
    assert!(found.what.ends_with("node 0: y=1\nnode 1: y=2"), "{found}");
    assert!(compared(has(lagging.clone(), 0, "")).verdict().is_some());

    let equal = compared(has(lagging, 0, "x=1\ny=2\nz=1"));
    assert!(equal.verdict().is_none() && equal.judge().replicas_agree(&nodes));
    assert_eq!(equal.judge().outside_counts(), [0, 1, 0]);
    assert!(!equal.requests(0, Request::State, Answer::Unknown).judge().replicas_agree(&nodes));
}

#[test]
fn an_assertion_is_known_by_its_name_and_is_no_failed_step() {
    let note = ClientNote::AssertionFailed { name: "one owner".into(), details: "a and b".into() };
    let run = servers().note(CALLER, note.into());
    assert_eq!(signature(&run), "client_assertion: one owner");
    assert!(!run.verdict().unwrap().is_failed_step());
}

#[test]
fn exits_differ_by_their_last_lines_but_not_by_times_and_ids() {
    let exit = |line: &str, is_at_once: bool| {
        let mut run = servers().note(1, ProgramNote::Printed(line.into()).into()).panic(1);
        let [.., (printed, _), (died, Record::Panicked { report, .. })] = &mut run.history[..] else {
            unreachable!()
        };
        report.kind = Some(DeathKind::Exit);
        report.message = "exit with status 1".into();
        if is_at_once {
            died.at = printed.at;
        }
        signature(&run)
    };

    let wal = exit(r#"{"ts":1,"msg":"cannot open WAL","error":"torn at 7","id":"a"}"#, true);
    assert!(wal.starts_with("panicked: exit with status #: cannot open WAL: torn at # ("), "{wal}");
    assert_eq!(wal, exit(r#"{"ts":2,"msg":"cannot open WAL","error":"torn at 9","id":"b"}"#, true));
    assert_ne!(wal, exit(r#"{"ts":1,"msg":"cannot open WAL","error":"no file","id":"a"}"#, true));
    assert_ne!(exit(r#"Error: "no log""#, true), exit(r#"Error: "no vote""#, true));
    assert_eq!(exit(r#"Error: "no key \"a\"""#, true), exit(r#"Error: "no key \"b\"""#, true));
    assert_eq!(exit("Usage of store:", true), exit("  -id string", true));
    assert_eq!(exit("", true), exit("  -id string", true));
    assert_eq!(exit("elected", false), exit("deposed", false));
}

#[test]
fn an_exit_after_a_short_shutdown_has_the_last_error_of_that_start() {
    let print = |run: Run, line: &str| run.note(1, ProgramNote::Printed(line.into()).into());
    let has_reason = |run: Run, millis: u64| {
        let mut run = print(run, "WARN closing").panic(1);
        let [.., (printed, _), (died, Record::Panicked { report, .. })] = &mut run.history[..] else {
            unreachable!()
        };
        report.kind = Some(DeathKind::Exit);
        died.at = printed.at.after(Span::from_millis(millis));
        signature(&run).contains("bad checksum")
    };
    let failed = || print(print(servers(), "ERROR no peer"), "ERROR bad checksum");

    assert!(has_reason(failed(), 0));
    assert!(has_reason(failed(), 100));
    assert!(!has_reason(failed(), 2_000));
    assert!(!has_reason(failed().crash(1).boot(1), 100));
}
