//! What notes and messages beyond elections and replication are called.

use super::trace::{Trace, p};
use super::{Detail, TableOptions, draw, options};
use seaworthy_record::record::{
    Action, Call, Effect, Hash64, Members, MessageFacts, Note, Outcome, ReadKind, Record, Refusal, Reply,
    Return, Role, SnapshotFacts,
};
use sim_core::disk::Journal;
use sim_core::{ClockChange, CrashKeeps, CrashMode, Fault, Span, WriteId};

/// A table of one note of node 0, in full.
fn phrase(note: Note) -> String {
    let mut trace = Trace::new(2);
    trace.note(0, note);
    draw(&trace, &TableOptions { detail: Detail::Full, ..options(300) })
}

#[test]
fn notes_are_described_in_the_words_of_the_field() {
    let members = Members { outgoing: Members::voters(3).voters, learners: vec![p(4)], ..Members::voters(2) };
    let facts = SnapshotFacts { index: 7, term: 2, ..SnapshotFacts::default() };
    let called = |action, read| {
        Note::Call(Box::new(Call { client: 1, number: 3, key: 8, key_name: None, action, read }))
    };
    let returned = |outcome| Note::Return(Box::new(Return { client: 1, number: 3, outcome, index: None }));
    let bytes = |text: &str| text.parse().expect("a value");

    let expected = [
        (Note::Role { role: Role::PreCandidate, term: 4 }, "becomes pre-candidate in term 4"),
        (
            Note::Refused { leader: None, why: Refusal::ChangePending },
            "refuses the request: another change is pending",
        ),
        (Note::Forwarded { to: p(1) }, "forwards it to node 1"),
        (
            Note::Members { index: 5, members: Box::new(members) },
            "of index 5: nodes 0 and 1 as voters, nodes 0, 1 and 2 as outgoing voters, node 4 as learner",
        ),
        (Note::Snapshot(Box::new(facts.clone())), "takes a snapshot up to index 7 (term 2)"),
        (Note::Installed(Box::new(facts)), "installs a snapshot up to index 7 (term 2)"),
        (Note::PersistSnapshot { write: WriteId(3), index: 7 }, "stores in write 3: snapshot up to index 7"),
        (Note::Compacted { base: 6 }, "compacts its log up to index 6"),
        (Note::RecoveredBase { base: 6 }, "finds its log compacted up to index 6"),
        (Note::ReadReady { read: 2, index: 7 }, "serves read 2 at index 7"),
        (Note::StorageFailed { what: "a sync failed".into() }, "stops on a disk error: a sync failed"),
        (Note::StorageCorrupt { what: "bad checksum".into() }, "cannot start from its disk: bad checksum"),
        (called(Action::Get, ReadKind::Lease), "starts call 3: get \"k8\" by lease"),
        (
            called(Action::Cas(None, bytes("x")), ReadKind::Log),
            "starts call 3: cas \"k8\" from nothing to \"x\"",
        ),
        (returned(Outcome::Read(Some(bytes("x")))), "ends call 3: it reads \"x\""),
        (returned(Outcome::Unknown), "ends call 3: it gets no answer"),
    ];

    for (note, text) in expected {
        let drawn = phrase(note);
        assert!(drawn.contains(&format!(" {text} ")), "no `{text}` in\n{drawn}");
    }
}

#[test]
fn every_timer_has_a_name_and_a_wandering_clock_is_described_in_ascii_too() {
    use seaworthy_record::record::timers::{APPLY, BATCH, ELECTION, HEARTBEAT};
    let names = ["election timeout", "heartbeat timer", "batch timer", "apply timer"];
    for (timer, name) in [ELECTION, HEARTBEAT, BATCH, APPLY].into_iter().zip(names) {
        let mut trace = Trace::new(2);
        trace.push(Record::TimerFired { process: p(0), timer });
        let drawn = draw(&trace, &TableOptions { detail: Detail::Full, ..options(300) });
        assert!(drawn.contains(name), "no `{name}` in\n{drawn}");
    }
    let clock = ClockChange::Wander { ppm: 50_000, period: Span::from_secs(1) };
    let mut trace = Trace::new(2);
    trace.fault(Fault::SetClock { process: p(0), clock });
    for (ascii, phrase) in [(false, "node 0: ±50000 ppm every 1s"), (true, "node 0: +-50000 ppm every 1s")] {
        let drawn = draw(&trace, &TableOptions { ascii, ..options(300) });
        assert!(drawn.contains(phrase) && (!ascii || drawn.is_ascii()), "no `{phrase}` in\n{drawn}");
    }
}

#[test]
fn a_crash_mode_names_what_it_keeps() {
    for (kept, torn, journal, phrase) in [
        (CrashKeeps::Nothing, false, Journal::None, "lose"),
        (CrashKeeps::Prefix, false, Journal::Ordered, "prefix, ordered journal"),
        (CrashKeeps::Any, true, Journal::None, "any, torn"),
    ] {
        let mut trace = Trace::new(2);
        trace.fault(Fault::SetCrashMode { process: p(1), mode: CrashMode { kept, torn, journal } });
        let drawn = draw(&trace, &options(300));
        assert!(
            drawn.contains(&format!("set crash mode on node 1 to {phrase} ")),
            "no `{phrase}` in\n{drawn}"
        );
    }
}

#[test]
fn a_retry_that_had_its_effect_before_is_marked() {
    let command = Hash64::of_command(b"x");
    let state = Hash64(1);
    for (effect, verb) in [
        (Effect::Done, "applies index 1"),
        (Effect::Repeated, "skips a retry at index 1"),
        (Effect::Ignored, "ignores index 1"),
    ] {
        let drawn = phrase(Note::Apply { index: 1, term: 1, command, state, effect });
        assert!(drawn.contains(verb), "{drawn}");
    }
}

#[test]
fn a_durable_write_lists_all_that_it_holds() {
    let mut trace = Trace::new(2);
    trace.write(0, None, None);
    let write = WriteId(1);
    trace
        .note(0, Note::PersistSnapshot { write, index: 7 })
        .note(0, Note::PersistCompacted { write, base: 6 });
    trace.durable(0);
    let drawn = draw(&trace, &TableOptions { detail: Detail::Full, ..options(300) });
    assert!(
        drawn.contains("completes write 1: snapshot up to index 7, log compacted up to index 6"),
        "{drawn}"
    );
}

#[test]
fn messages_are_described_in_the_words_of_the_field() {
    let expected = [
        (
            MessageFacts::PreVote { term: 3, last_index: 7, last_term: 2 },
            "PreVote (term 3, lastLogIndex 7, lastLogTerm 2)",
        ),
        (MessageFacts::PreVoteResponse { term: 3, granted: true }, "grants its pre-vote (term 3)"),
        (
            MessageFacts::InstallSnapshot { term: 3, index: 7, offset: 64, bytes: 32, done: true },
            "InstallSnapshot (term 3, up to index 7, 32 bytes at offset 64, done)",
        ),
        (
            MessageFacts::InstallSnapshotResponse { term: 3, index: 7, received: 96, installed: true },
            "acknowledges the snapshot up to index 7 (term 3)",
        ),
        (MessageFacts::TimeoutNow { term: 3 }, "TimeoutNow (term 3)"),
        (
            MessageFacts::ReadIndexResponse { term: 3, read: 1, index: Some(7) },
            "confirms index 7 for read 1 (term 3)",
        ),
        (MessageFacts::ClientRequest { number: 5, read: true }, "read request 5"),
        (
            MessageFacts::ClientReply { number: 5, reply: Reply::NotLeader(Some(p(1))) },
            "answers request 5 (not the leader, try node 1)",
        ),
        (
            MessageFacts::RequestVote { term: 3, last_index: 7, last_term: 2, transfer: true },
            "RequestVote (term 3, lastLogIndex 7, lastLogTerm 2, leadership transfer)",
        ),
    ];

    for (facts, text) in expected {
        let mut trace = Trace::new(2);
        trace.send(0, 1, facts);
        let drawn = draw(&trace, &TableOptions { detail: Detail::Full, ..options(300) });
        assert!(drawn.contains(text), "no `{text}` in\n{drawn}");
    }
}

#[test]
fn a_snapshot_and_a_change_are_part_of_the_narrative_and_the_first_configuration_is_not() {
    let mut trace = Trace::new(2);
    let members = |count| Box::new(Members::voters(count));
    trace.boot_all().note(0, Note::Members { index: 0, members: members(2) });
    let drawn = draw(&trace, &options(300));
    let full = draw(&trace, &TableOptions { detail: Detail::Full, ..options(300) });
    assert!(
        !drawn.contains("initial configuration") && full.contains("initial configuration"),
        "{drawn}{full}"
    );
    trace.at(5_000).note(0, Note::Members { index: 4, members: members(1) });
    trace.note(0, Note::Compacted { base: 3 });
    let drawn = draw(&trace, &options(300));
    assert!(
        drawn.contains("configuration of index 4: node 0 as voter")
            && drawn.contains("compacts its log up to index 3"),
        "{drawn}"
    );
}
