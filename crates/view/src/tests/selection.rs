//! What is shown and what is left out.

use super::trace::{Trace, accepted, append, granted, heartbeat, isolate, p, request};
use super::{Detail, TableOptions, draw, options, stripped};
use seaworthy_record::record::{Hash64, Note, Role};
use sim_core::{DropReason, Fault, Span};

fn full(width: usize) -> TableOptions {
    TableOptions { detail: Detail::Full, ..options(width) }
}

/// The first line of a table that holds `what`.
fn line<'a>(drawn: &'a str, what: &str) -> &'a str {
    drawn.lines().find(|line| line.contains(what)).unwrap_or_else(|| panic!("no `{what}` in\n{drawn}"))
}

#[test]
fn a_window_keeps_the_roles_and_commands_from_before() {
    let mut trace = Trace::elected();
    let command = Hash64::of_command(b"42");
    trace.at(160_000).note(1, Note::Proposed { command, text: "42".into() }).fault(isolate(2));
    trace.at(170_000).note(0, Note::Append { index: 1, term: 1, command });
    let window = Some(trace.lines.len() as u64..=u64::MAX);
    for options in [options(200), full(200)] {
        let drawn = draw(&trace, &TableOptions { window: window.clone(), ..options });
        let row = line(&drawn, "appends index 1 (term 1): \"42\"");
        assert!(row.contains("│L1 "), "{row}");
        assert!(row.contains("│F1╳"), "{row}");
        assert!(!drawn.contains("starts") && draw(&trace, &options).contains("starts"), "{drawn}");
    }
}

#[test]
fn a_fault_needs_no_words_beside_the_step_that_asks_for_it() {
    let mut trace = Trace::new(3);
    trace.boot_all().at(5_000).mark("isolate nodes 0 and 2 (minority)").fault(isolate(0)).fault(isolate(2));
    let folded = draw(&trace, &options(90));
    assert_eq!(folded.matches("isolate").count(), 1, "{folded}");
    assert_eq!(draw(&trace, &full(90)).matches("isolate").count(), 3);
    // Another fault, a fault that no step asked for, and a later one are shown.
    trace.fault(Fault::Heal);
    assert!(draw(&trace, &options(90)).contains("─ heal ─"));
    trace.at(6_000).fault(isolate(0)).fault(isolate(1));
    assert!(draw(&trace, &options(90)).contains("─ isolate node 0; isolate node 1 ─"));
}

#[test]
fn many_faults_at_once_are_counted() {
    let mut trace = Trace::new(3);
    for _ in 0..20 {
        trace.fault(Fault::Clog { from: p(0), to: p(1), span: Span::from_millis(5) });
    }
    let drawn = draw(&trace, &options(400));
    assert_eq!(drawn.matches("clog the link from node 0 to node 1 for 5ms").count(), 6, "{drawn}");
    assert!(drawn.contains("; 20 changes in all ─"), "{drawn}");
}

#[test]
fn a_broadcast_of_different_facts_is_not_one_line() {
    let mut trace = Trace::elected();
    trace.at(160_000).note(1, Note::Commit { index: 1 });
    trace.send(1, 0, append(1, 3, 2));
    trace.send(1, 2, append(1, 4, 1));
    let drawn = draw(&trace, &options(120));
    assert!(drawn.contains("→ node 0: AppendEntries (term 1, indexes 4 and 5, prevLogTerm 1)"), "{drawn}");
    assert!(drawn.contains("→ node 2: AppendEntries (term 1, index 5, prevLogTerm 1)"), "{drawn}");
}

#[test]
fn entries_of_one_term_are_one_phrase() {
    let mut trace = Trace::elected();
    trace.at(160_000);
    for index in 1..=9 {
        trace.note(1, Note::Proposed { command: Hash64(index), text: format!("c{index}").into() });
    }
    for index in 1..=9 {
        trace.note(0, Note::Append { index, term: 1 + index / 8, command: Hash64(index) });
    }
    let drawn = draw(&trace, &options(200));
    assert!(drawn.contains(r#"appends indexes 1 to 7 (term 1): "c1" and 6 more"#), "{drawn}");
    assert!(drawn.contains(r#"appends indexes 8 and 9 (term 2): "c8", "c9""#), "{drawn}");
}

#[test]
fn entries_sent_once_more_are_routine() {
    let mut trace = Trace::elected();
    for round in 0..5 {
        let id = trace.at(160_000 + round * 50_000).send(1, 2, append(1, 0, 1));
        trace.lose(id, DropReason::Cut);
    }
    let drawn = draw(&trace, &options(200));
    assert_eq!(drawn.matches("AppendEntries (term 1, index 1)").count(), 1, "{drawn}");
    assert!(drawn.contains("4 resends in 150ms (term 1), all lost"), "{drawn}");
}

#[test]
fn a_late_answer_from_the_disk_is_still_an_answer() {
    let mut trace = Trace::elected();
    let id = trace.at(200_000).send(1, 2, heartbeat(1));
    trace.at(201_000).deliver(id, heartbeat(1)).write(2, Some((1, None)), None);
    trace.at(202_000).durable(2);
    let answer = trace.send(2, 1, accepted(1, 0));
    trace.at(203_000).deliver(answer, accepted(1, 0));
    assert!(draw(&trace, &options(160)).contains("1 heartbeat (term 1), answered"));
}

#[test]
fn an_answer_is_not_credited_to_a_heartbeat_that_a_crash_forgot() {
    let mut trace = Trace::elected();
    let forgotten = trace.at(200_000).send(1, 2, heartbeat(1));
    trace.at(201_000).deliver(forgotten, heartbeat(1)).at(202_000).crash(2, 0).at(203_000).boot(2, 2, 1);
    trace.at(204_000).mark("later");
    let id = trace.at(210_000).send(1, 2, heartbeat(1));
    trace.at(211_000).deliver(id, heartbeat(1)).at(212_000).durable(2);
    let answer = trace.send(2, 1, accepted(1, 0));
    trace.at(213_000).deliver(answer, accepted(1, 0));
    let drawn = draw(&trace, &options(160));
    let (before, after) = drawn.split_once("─ later ─").expect("the mark is drawn");
    assert!(before.contains("1 heartbeat (term 1), unanswered"), "{drawn}");
    assert!(after.contains("1 heartbeat (term 1), answered"), "{drawn}");
}

#[test]
fn an_answer_given_at_once_is_not_credited_to_what_waits_for_the_disk() {
    let mut trace = Trace::elected();
    let entries = trace.at(200_000).send(1, 2, append(1, 0, 1));
    trace.at(201_000).deliver(entries, append(1, 0, 1)).write(2, None, Some((1, 1)));
    let id = trace.at(210_000).send(1, 2, heartbeat(1));
    trace.at(211_000).deliver(id, heartbeat(1));
    let answer = trace.send(2, 1, accepted(1, 0));
    trace.at(212_000).deliver(answer, accepted(1, 0));
    let drawn = draw(&trace, &options(160));
    assert!(drawn.contains("1 heartbeat (term 1), answered"), "{drawn}");
}

#[test]
fn the_only_other_node_is_not_all_of_them() {
    let mut trace = Trace::new(2);
    trace.boot_all().at(1_000).send(0, 1, request(1));
    assert!(draw(&trace, &options(100)).contains("→ node 1: RequestVote"));
}

#[test]
fn two_messages_to_one_node_are_no_broadcast() {
    let mut trace = Trace::new(3);
    trace.boot_all().at(1_000).fired(1, true);
    let ids = [0, 0].map(|to| trace.send(1, to, granted(1)));
    assert_ne!(ids[0], ids[1]);
    assert_eq!(draw(&trace, &options(120)).matches("→ node 0: grants its vote").count(), 2);
}

#[test]
fn a_heartbeat_that_changes_something_is_shown() {
    let mut trace = Trace::elected();
    let id = trace.at(200_000).send(1, 2, heartbeat(1));
    trace.at(201_000).deliver(id, heartbeat(1)).note(2, Note::Commit { index: 3 });
    let drawn = draw(&trace, &options(100));
    assert!(drawn.contains("← node 1: heartbeat (term 1)"), "{drawn}");
    assert!(drawn.contains("commits index 3"), "{drawn}");
}

#[test]
fn a_vote_that_comes_too_late_is_left_out() {
    let drawn = draw(&Trace::elected(), &options(100));
    let has_vote = |node: u16| drawn.contains(&format!("← node {node}: grants its vote"));
    assert!(has_vote(0) && !has_vote(2), "node 1 leads already:\n{drawn}");
}

#[test]
fn simultaneous_entries_share_a_row_unless_one_causes_the_other() {
    let mut trace = Trace::new(3);
    trace.boot_all();
    assert_eq!(line(&draw(&trace, &options(200)), "starts").matches("starts").count(), 3);
    trace.at(1_000).role(0, Role::Candidate, 1);
    let id = trace.send(0, 1, request(1));
    trace.deliver(id, request(1)).note(1, Note::Vote { term: 1, candidate: p(0) });
    let answer = trace.send(1, 0, granted(1));
    trace.deliver(answer, granted(1)).role(0, Role::Leader, 1);
    let drawn = draw(&trace, &options(200));
    let cause = line(&drawn, "becomes candidate");
    assert!(!cause.contains("← node 0: RequestVote"), "{cause}");
    assert!(
        line(&drawn, "← node 0: RequestVote").contains("│C1 "),
        "the sender's role is carried down:\n{drawn}"
    );
    assert!(line(&drawn, "← node 1: grants its vote").contains("│L1 "), "{drawn}");
}

#[test]
fn without_colour_there_is_no_escape_and_with_it_nothing_else_changes() {
    let mut trace = Trace::elected();
    trace.beat(200_000, 1, 1).at(300_000).mark("isolate node 1").fault(isolate(1)).at(310_000).crash(0, 0);
    for detail in [Detail::Folded, Detail::Full] {
        for width in [40, 100] {
            let plain = TableOptions { detail, violation: Some(12), ..options(width) };
            let colored = TableOptions { color: true, ..plain.clone() };
            let text = draw(&trace, &plain);
            assert!(!text.contains('\u{1b}'));
            let colored = draw(&trace, &colored);
            assert!(colored.contains("\u{1b}["));
            assert_eq!(stripped(&colored), text);
        }
    }
}

#[test]
fn colours_follow_the_role() {
    let mut trace = Trace::elected();
    trace.at(300_000).crash(0, 0);
    let drawn = draw(&trace, &TableOptions { color: true, ..options(100) });
    for (mark, color) in [("L1", 25), ("C1", 130), ("F1", 241), ("X", 124)] {
        assert!(drawn.contains(&format!("\u{1b}[48;5;{color}m{mark}")), "{mark} in {color}");
    }
}

#[test]
fn long_quiet_runs_take_few_lines() {
    let mut trace = Trace::elected();
    for round in 0..2_000 {
        trace.beat(200_000 + round * 50_000, 1, 1);
    }
    let drawn = draw(&trace, &options(100));
    assert!(drawn.lines().count() < 30, "{drawn}");
    assert!(drawn.contains("4000 heartbeats"));
}

#[test]
fn of_a_long_run_the_sentences_fit_a_screen_and_say_what_they_leave_out() {
    let narrated = |marks: u64| {
        let mut trace = Trace::new(3);
        for number in 1..=marks {
            trace.at(1_000 * number).mark(&format!("note {number}"));
        }
        crate::narrative(3, &trace.lines, None)
    };
    let whole = narrated(50);
    let cut = narrated(1_000);
    assert!(!whole.contains("skip") && whole.lines().count() == 51, "{whole}");
    assert_eq!(cut.lines().count(), 54, "{cut}");
    assert_eq!(cut.lines().next(), Some("These are 52 of 1000 events; the numbers skip the others."));
    assert!(
        line(&cut, " 949. ").ends_with("note 949.") && line(&cut, " 1000. ").ends_with("note 1000."),
        "{cut}"
    );
}
