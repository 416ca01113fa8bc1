//! Whole tables, compared letter by letter.

use super::trace::{Trace, accepted, append, heartbeat, isolate, p, request};
use super::{Detail, TableOptions, draw, options};
use seaworthy_record::record::{Effect, Hash64, MessageFacts, Note, Record, Role};
use sim_core::{DropReason, Fault, InFlight};

/// Compares without the line breaks that the source puts around a table.
#[track_caller]
fn same(drawn: &str, expected: &str) {
    assert!(drawn.trim() == expected.trim(), "drawn:\n{drawn}\nexpected:\n{expected}");
}

#[test]
fn an_election_reads_as_a_narrative() {
    same(
        &draw(&Trace::elected(), &options(100)),
        r#"
PASS story; seed 0x2a; digest 00c0ffee; 35 records, ended at 900.000ms
┌────────────┬────────┬────────────────────────────────────────────────────────────────────────────┐
│ #      time│0  1  2 │event                                                                       │
├────────────┼────────┼────────────────────────────────────────────────────────────────────────────┤
│ 1   0.000ms│F0      │node 0 starts; will time out in 150ms                                       │
│ 4          │F0 F0   │node 1 starts; will time out in 190ms                                       │
│ 7          │F0 F0 F0│node 2 starts; will time out in 230ms                                       │
│10 150.000ms│F0 C1 F0│node 1 becomes candidate in term 1; will time out in 214ms                  │
│            │        │       → nodes 0 and 2: RequestVote (term 1)                                │
│19 151.250ms│F1 C1 F0│node 0 ← node 1: RequestVote (term 1); votes for node 1 in term 1           │
│24          │F1 C1 F0│node 0 → node 1: grants its vote (term 1)                                   │
│26          │F1 C1 F1│node 2 ← node 1: RequestVote (term 1); votes for node 1 in term 1           │
│31          │F1 C1 F1│node 2 → node 1: grants its vote (term 1)                                   │
│33 152.000ms│F1 L1 F1│node 1 ← node 0: grants its vote (term 1); becomes leader in term 1         │
└────────────┴────────┴────────────────────────────────────────────────────────────────────────────┘
L leader; C candidate; F follower; the number is the term
"#,
    );
}

#[test]
fn quiet_heartbeats_are_counted_and_their_fate_is_shown() {
    let mut trace = Trace::elected();
    for round in 0..6 {
        trace.beat(200_000 + round * 50_000, 1, 1);
    }
    trace.at(500_000).mark("waited until all is quiet");

    trace.at(510_000).fired(1, false);
    let lost = trace.send(1, 0, heartbeat(1));
    trace.lose(lost, DropReason::Loss);
    let unanswered = trace.send(1, 2, heartbeat(1));
    trace.at(511_000).deliver(unanswered, heartbeat(1));
    let answer = trace.send(2, 1, accepted(1, 0));
    trace.lose(answer, DropReason::Loss);

    trace.at(520_000).mark("the rest is on its way");
    trace.at(530_000).fired(1, false);
    trace.send(1, 0, heartbeat(1));
    trace.send(1, 2, heartbeat(1));

    let drawn = draw(&trace, &options(100));
    same(
        &drawn[drawn.find("waited until").expect("the mark is drawn")..],
        r#"
waited until all is quiet ────────────────────────────────────────────────────────┤
│ 92 510.000ms│F1 L1 F1│node 1 sends 2 heartbeats (term 1), 1 lost, 1 unanswered                   │
│ 98 520.000ms├─ the rest is on its way ───────────────────────────────────────────────────────────┤
│100 530.000ms│F1 L1 F1│node 1 sends 2 heartbeats (term 1), all in flight                          │
└─────────────┴────────┴───────────────────────────────────────────────────────────────────────────┘
L leader; C candidate; F follower; the number is the term
"#,
    );
    assert!(drawn.contains("12 heartbeats in 250ms"));
    assert!(drawn.contains(", all answered"));
}

#[test]
fn a_partition_stands_beside_the_role_while_it_lasts() {
    let mut trace = Trace::elected();
    let groups = vec![vec![p(0), p(2)], vec![p(1)]];
    trace
        .at(160_000)
        .mark("partition nodes 0 and 2 | node 1")
        .fault(Fault::Partition { groups, in_flight: InFlight::Drop });
    trace.at(170_000).note(2, Note::Commit { index: 1 });
    trace.at(180_000).fault(Fault::Heal).note(2, Note::Commit { index: 2 });
    trace.at(190_000).fault(isolate(1)).note(2, Note::Commit { index: 3 });
    trace.at(200_000).fault(Fault::Reconnect { process: p(1) });
    trace
        .fault(Fault::Cut { from: p(0), to: p(1), in_flight: InFlight::Keep })
        .note(2, Note::Commit { index: 4 });

    let drawn = draw(&trace, &options(80));
    same(
        &drawn[drawn.find("partition nodes").expect("the mark is drawn")..],
        r#"
partition nodes 0 and 2 | node 1 ──────────────────────────────┤
│38 170.000ms│F1a L1b F1a│node 2 commits index 1                               │
│39 180.000ms├─ heal ──────────────────────────────────────────────────────────┤
│40          │F1  L1  F1 │node 2 commits index 2                               │
│41 190.000ms├─ isolate node 1 ────────────────────────────────────────────────┤
│42          │F1  L1╳ F1 │node 2 commits index 3                               │
│43 200.000ms├─ reconnect node 1; cut the link from node 0 to node 1, keeping ─┤
│            ├─  messages in flight ───────────────────────────────────────────┤
│45          │F1╱ L1╱ F1 │node 2 commits index 4                               │
└────────────┴───────────┴─────────────────────────────────────────────────────┘
L leader; C candidate; F follower; the number is the term; ╱ some links cut
╳ cut off; a b sides of a partition
"#,
    );
}

#[test]
fn a_crash_and_a_restart_are_seen_in_the_lane() {
    let mut trace = Trace::elected();
    trace.at(160_000).mark("crash node 1").fault(Fault::Crash { process: p(1) }).crash(1, 2);
    trace.at(170_000).fault(Fault::Pause { process: p(2) }).push(Record::Paused { process: p(2) });
    trace.at(180_000).fault(Fault::Restart { process: p(1) }).boot(1, 2, 1);
    trace.at(181_000).panic(1, "no quorum");
    trace.at(190_000).push(Record::Resumed { process: p(2) });
    let drawn = draw(&trace, &options(90));
    same(
        &drawn[drawn.find("crash node 1").expect("the mark is drawn")..],
        r#"
crash node 1 ────────────────────────────────────────────────────────────┤
│38          │F1 X  F1│node 1 crashes (2 writes pending)                                 │
│39 170.000ms├─ pause node 2 ────────────────────────────────────────────────────────────┤
│40          │F1 X  Z1│node 2 is paused                                                  │
│41 180.000ms├─ restart node 1 ──────────────────────────────────────────────────────────┤
│42          │F1 F1 Z1│node 1 restarts; recovers term 1, empty log                       │
│44 181.000ms│F1 X  Z1│node 1 panics: no quorum (at raft.rs:7:1)                         │
│45 190.000ms│F1 X  F1│node 2 resumes                                                    │
└────────────┴────────┴──────────────────────────────────────────────────────────────────┘
L leader; C candidate; F follower; Z paused; X down; the number is the term
"#,
    );
}

#[test]
fn a_lost_message_says_why() {
    let mut trace = Trace::new(4);
    trace.boot_all().at(1_000).fired(0, true).role(0, Role::Candidate, 1);
    for to in 1..4 {
        let id = trace.send(0, to, request(1));
        if to > 1 {
            trace.lose(id, DropReason::Cut);
        }
    }
    let refusal =
        MessageFacts::AppendEntriesRefused { term: 1, prev_index: 4, conflict_index: 3, conflict_term: None };
    let id = trace.at(2_000).send(1, 0, refusal);
    trace.at(3_000).lose(id, DropReason::Down);
    let drawn = draw(&trace, &options(100));
    same(
        &drawn[drawn.find("node 0 becomes candidate").expect("it is drawn")..],
        r#"
node 0 becomes candidate in term 1; → all others: RequestVote (term 1)     │
│          │           │       × nodes 2 and 3: RequestVote is lost (link cut)                     │
│16 2.000ms│C1 F0 F0 F0│node 1 → node 0: rejects AppendEntries (term 1, prevLogIndex 4)            │
│17 3.000ms│C1 F0 F0 F0│node 1 × node 0: answer to AppendEntries is lost (receiver down)           │
└──────────┴───────────┴───────────────────────────────────────────────────────────────────────────┘
C candidate; F follower; the number is the term
"#,
    );
}

/// A command is proposed, replicated to node 0, committed and applied.
fn replicated() -> Trace {
    let mut trace = Trace::elected();
    let command = Hash64::of_command(b"42");
    trace.at(160_000).mark("propose \"42\" to node 1");
    trace
        .note(1, Note::Proposed { command, text: "42".into() })
        .note(1, Note::Append { index: 1, term: 1, command });
    trace.write(1, None, Some((1, 1))).note(1, Note::Accepted { index: 1, term: 1 });
    let sent = [0, 2].map(|to| trace.send(1, to, append(1, 0, 1)));
    trace.at(161_000).durable(1);
    trace.at(161_500).deliver(sent[0], append(1, 0, 1)).note(0, Note::Append { index: 1, term: 1, command });
    trace.write(0, None, Some((1, 1))).at(162_000).durable(0);
    let answer = trace.send(0, 1, accepted(1, 1));
    trace.at(163_000).deliver(answer, accepted(1, 1)).note(1, Note::Commit { index: 1 });
    trace.note(1, Note::Apply { index: 1, term: 1, command, state: Hash64(7), effect: Effect::Carried });
    trace
}

#[test]
fn a_command_is_followed_by_its_text() {
    let drawn = draw(&replicated(), &options(100));
    same(
        &drawn[drawn.find("propose ").expect("the mark is drawn")..],
        r#"
propose "42" to node 1 ────────────────────────────────────────────────────────────┤
│37          │F1 L1 F1│node 1 gets a proposal: "42"; appends index 1 (term 1): "42"                │
│            │        │       → nodes 0 and 2: AppendEntries (term 1, index 1)                     │
│45 161.500ms│F1 L1 F1│node 0 ← node 1: AppendEntries (term 1, index 1)                            │
│            │        │       appends index 1 (term 1): "42"                                       │
│51 163.000ms│F1 L1 F1│node 1 ← node 0: acknowledges index 1 (term 1); commits index 1             │
│            │        │       applies index 1 (term 1): "42"                                       │
└────────────┴────────┴────────────────────────────────────────────────────────────────────────────┘
L leader; C candidate; F follower; the number is the term
"#,
    );
}

#[test]
fn every_record_is_an_entry_in_full() {
    let full = TableOptions { detail: Detail::Full, window: Some(30..=u64::MAX), ..options(120) };
    let drawn = draw(&replicated(), &full);

    same(
        &drawn,
        r#"
PASS story; seed 0x2a; digest 00c0ffee; 53 records, ended at 900.000ms
┌────────────┬────────┬────────────────────────────────────────────────────────────────────────────────────────────────┐
│ #      time│0  1  2 │event                                                                                           │
├────────────┼────────┼────────────────────────────────────────────────────────────────────────────────────────────────┤
│30 151.250ms│F1 C1 F1│node 2 stores in write 3: term 1, vote for node 1                                               │
│31          │F1 C1 F1│node 2 completes write 3: term 1, vote for node 1                                               │
│32          │F1 C1 F1│node 2 → node 1: grants its vote (term 1)                                                       │
│33 152.000ms│F1 C1 F1│node 1 ← node 0: grants its vote (term 1)                                                       │
│34          │F1 L1 F1│node 1 becomes leader in term 1                                                                 │
│35 152.100ms│F1 L1 F1│node 1 ← node 2: grants its vote (term 1)                                                       │
│36 160.000ms├─ propose "42" to node 1 ────────────────────────────────────────────────────────────────────────────────┤
│37          │F1 L1 F1│node 1 gets a proposal: "42"                                                                    │
│38          │F1 L1 F1│node 1 appends index 1 (term 1): "42"                                                           │
│39          │F1 L1 F1│node 1 issues write 4                                                                           │
│40          │F1 L1 F1│node 1 stores in write 4: log up to index 1                                                     │
│41          │F1 L1 F1│node 1 accepts it at index 1 (term 1)                                                           │
│42          │F1 L1 F1│node 1 → node 0: AppendEntries (term 1, index 1, prevLogTerm 0, leaderCommit 0)                 │
│43          │F1 L1 F1│node 1 → node 2: AppendEntries (term 1, index 1, prevLogTerm 0, leaderCommit 0)                 │
│44 161.000ms│F1 L1 F1│node 1 completes write 4: log up to index 1                                                     │
│45 161.500ms│F1 L1 F1│node 0 ← node 1: AppendEntries (term 1, index 1, prevLogTerm 0, leaderCommit 0)                 │
│46          │F1 L1 F1│node 0 appends index 1 (term 1): "42"                                                           │
│47          │F1 L1 F1│node 0 issues write 5                                                                           │
│48          │F1 L1 F1│node 0 stores in write 5: log up to index 1                                                     │
│49 162.000ms│F1 L1 F1│node 0 completes write 5: log up to index 1                                                     │
│50          │F1 L1 F1│node 0 → node 1: acknowledges index 1 (term 1)                                                  │
│51 163.000ms│F1 L1 F1│node 1 ← node 0: acknowledges index 1 (term 1)                                                  │
│52          │F1 L1 F1│node 1 commits index 1                                                                          │
│53          │F1 L1 F1│node 1 applies index 1 (term 1): "42"                                                           │
└────────────┴────────┴────────────────────────────────────────────────────────────────────────────────────────────────┘
L leader; C candidate; F follower; the number is the term
"#,
    );
}

#[test]
fn nodes_get_lanes_of_their_own_if_phrases_fit_them() {
    let mut trace = Trace::new(2);
    trace.boot_all().at(1_000).fired(0, true).role(0, Role::Candidate, 1);
    let id = trace.send(0, 1, request(1));
    trace.at(2_000).deliver(id, request(1)).note(1, Note::Vote { term: 1, candidate: p(0) });
    same(
        &draw(&trace, &options(124)),
        r#"
PASS story; seed 0x2a; digest 00c0ffee; 9 records, ended at 900.000ms
┌─────────┬────────────────────────────────────────────────────────┬───────────────────────────────────────────────────────┐
│#    time│node 0                                                  │node 1                                                 │
├─────────┼────────────────────────────────────────────────────────┼───────────────────────────────────────────────────────┤
│1 0.000ms│F0 starts                                               │F0 starts                                              │
│5 1.000ms│C1 becomes candidate in term 1                          │F0                                                     │
│         │   → node 1: RequestVote (term 1)                       │                                                       │
│8 2.000ms│C1                                                      │F0 ← node 0: RequestVote (term 1)                      │
│         │                                                        │   votes for node 0 in term 1                          │
└─────────┴────────────────────────────────────────────────────────┴───────────────────────────────────────────────────────┘
C candidate; F follower; the number is the term
"#,
    );
}

#[test]
fn forty_columns_break_no_word() {
    let window = Some(10..=24);
    same(
        &draw(&Trace::elected(), &TableOptions { window, ..options(40) }),
        r#"
PASS story; seed 0x2a; digest 00c0ffee
35 records, ended at 900.000ms
┌─────────┬────────────────────────────┐
│     time│event                       │
├─────────┼────────────────────────────┤
│150.000ms│C1 node 1 becomes candidate │
│         │           in term 1        │
│         │          will time out     │
│         │           in 214ms         │
│         │          → nodes 0 and 2:  │
│         │           RequestVote      │
│         │           (term 1)         │
│151.250ms│F1 node 0 ← node 1:         │
│         │           RequestVote      │
│         │           (term 1)         │
│         │          votes for node 1  │
│         │           in term 1        │
└─────────┴────────────────────────────┘
C candidate; F follower
the number is the term
"#,
    );
}

#[test]
fn nodes_without_room_for_lanes_share_one() {
    let mut trace = Trace::new(9);
    trace.boot_all().at(1_000).fired(3, true).role(3, Role::Candidate, 1);
    let others: Vec<u16> = (0..9).filter(|node| *node != 3).collect();
    let ids: Vec<_> = others.iter().map(|to| trace.send(3, *to, request(1))).collect();
    trace.at(2_000).deliver(ids[0], request(1)).note(0, Note::Vote { term: 1, candidate: p(3) });
    trace.at(3_000).mark("isolate node 3").fault(isolate(3));
    for id in &ids[1..] {
        trace.lose(*id, DropReason::CutInFlight);
    }

    same(
        &draw(&trace, &TableOptions { window: Some(17..=u64::MAX), ..options(60) }),
        r#"
PASS story; seed 0x2a; digest 00c0ffee
39 records, ended at 900.000ms
┌──────────┬───────────────────────────────────────────────┐
│ #    time│event                                          │
├──────────┼───────────────────────────────────────────────┤
│17 0.000ms│F0  node 8 starts                              │
│19 1.000ms│C1  node 3 becomes candidate in term 1         │
│          │           → all others: RequestVote (term 1)  │
│29 2.000ms│F0  node 0 ← node 3: RequestVote (term 1)      │
│          │           votes for node 3 in term 1          │
│31 3.000ms├─ isolate node 3 ──────────────────────────────┤
│33        │C1╳ node 3 × nodes 1, 2, 4, 5, 6, 7 and 8:     │
│          │            RequestVote is lost (cut in flight)│
└──────────┴───────────────────────────────────────────────┘
C candidate; F follower; the number is the term; ╳ cut off
"#,
    );
}

#[test]
fn ascii_draws_with_plus_minus_and_bar() {
    let mut trace = Trace::elected();
    trace.at(160_000).mark("isolate node 1 → alone").fault(isolate(1));
    trace.at(161_000).note(1, Note::Proposed { command: Hash64(5), text: "né".into() });

    let drawn = draw(&trace, &TableOptions { ascii: true, window: Some(10..=u64::MAX), ..options(90) });
    assert!(drawn.is_ascii());
    same(
        &drawn,
        r#"
PASS story; seed 0x2a; digest 00c0ffee; 38 records, ended at 900.000ms
+------------+-----------+---------------------------------------------------------------+
| #      time|0   1   2  |event                                                          |
+------------+-----------+---------------------------------------------------------------+
|10 150.000ms|F0  C1  F0 |node 1 becomes candidate in term 1; will time out in 214ms     |
|            |           |       -> nodes 0 and 2: RequestVote (term 1)                  |
|19 151.250ms|F1  C1  F0 |node 0 <- node 1: RequestVote (term 1)                         |
|            |           |       votes for node 1 in term 1                              |
|24          |F1  C1  F0 |node 0 -> node 1: grants its vote (term 1)                     |
|26          |F1  C1  F1 |node 2 <- node 1: RequestVote (term 1)                         |
|            |           |       votes for node 1 in term 1                              |
|31          |F1  C1  F1 |node 2 -> node 1: grants its vote (term 1)                     |
|33 152.000ms|F1  L1  F1 |node 1 <- node 0: grants its vote (term 1)                     |
|            |           |       becomes leader in term 1                                |
|36 160.000ms+- isolate node 1 -> alone -------------------------------------------------+
|38 161.000ms|F1  L1% F1 |node 1 gets a proposal: "n\u{e9}"                              |
+------------+-----------+---------------------------------------------------------------+
L leader; C candidate; F follower; the number is the term; % cut off
"#,
    );
}

#[test]
fn the_violating_row_is_pointed_at() {
    let violation = Some(30);
    let trace = Trace::elected();
    let drawn = draw(&trace, &TableOptions { violation, window: Some(25..=u64::MAX), ..options(90) });
    same(
        &drawn,
        r#"
PASS story; seed 0x2a; digest 00c0ffee; 35 records, ended at 900.000ms
┌────────────────┬────────┬──────────────────────────────────────────────────────────────┐
│     #      time│0  1  2 │event                                                         │
├────────────────┼────────┼──────────────────────────────────────────────────────────────┤
│    25 151.250ms│F1 C1 F0│node 0 → node 1: grants its vote (term 1)                     │
│>>> 30          │F1 C1 F1│node 2 ← node 1: RequestVote (term 1)                         │
│                │        │       votes for node 1 in term 1                             │
│                │        │       stores in write 3: term 1, vote for node 1             │
│    31          │F1 C1 F1│node 2 → node 1: grants its vote (term 1)                     │
│    33 152.000ms│F1 L1 F1│node 1 ← node 0: grants its vote (term 1)                     │
│                │        │       becomes leader in term 1                               │
└────────────────┴────────┴──────────────────────────────────────────────────────────────┘
L leader; C candidate; F follower; the number is the term
"#,
    );
    let colored = draw(&trace, &TableOptions { violation, color: true, ..options(90) });
    let inverted: Vec<&str> = colored.lines().filter(|line| line.starts_with("\u{1b}[7m")).collect();
    assert_eq!(inverted.len(), 3, "every line of the row is inverted, and no other");
    assert!(inverted[0].contains(">>> "));
    assert!(inverted.iter().all(|line| line.matches('\u{1b}').count() == 2), "nothing ends it early");
}

#[test]
fn a_quiet_record_is_shown_if_it_is_the_violation() {
    let mut trace = Trace::elected();
    let write = trace.at(160_000).lines.len() as u64 + 1;
    trace.write(2, Some((1, None)), None).at(161_000).durable(2);
    let pointed = |number| draw(&trace, &TableOptions { violation: Some(number), ..options(90) });
    assert!(pointed(write).contains(">>> "));
    assert!(pointed(write).contains("issues write 4"));
    assert!(pointed(write + 2).contains("completes write 4"));
    assert!(!draw(&trace, &options(90)).contains("write 4"));
}
