//! The overview: what its rows say, and what it leaves out.

use super::inert::anything;
use super::trace::{Trace, granted, isolate, p};
use super::{draw, options, stripped};
use crate::{Detail, Records, TableOptions};
use seaworthy_record::record::{Note, Role};
use sim_core::Fault;
use unicode_width::UnicodeWidthStr;

fn overview(trace: &Trace, options: &TableOptions, lines_max: usize) -> String {
    Records::whole(trace.nodes, &trace.lines).overview(options, lines_max)
}

#[test]
fn rows_of_one_kind_merge_and_lanes_show_what_changed() {
    let mut trace = Trace::elected();
    trace.at(160_000).note(1, Note::Commit { index: 1 }).note(0, Note::Commit { index: 1 });
    trace.at(170_000).note(1, Note::Commit { index: 4 });
    trace.at(200_000).mark("isolate node 1").fault(isolate(1));
    trace.at(300_000).mark("reboot nodes 0 and 2");
    for node in [0, 2] {
        trace.fault(Fault::Crash { process: p(node) }).crash(node, 0).boot(node, 2, 1);
    }
    trace.at(400_000).role(0, Role::Candidate, 2).at(500_000).role(2, Role::Candidate, 3);
    trace.at(600_000).crash(2, 0).at(700_000).mark("checked that it is over");
    let expected = "     node  0  1  2
  0.000ms  F0 F0 F0  nodes 0, 1 and 2 start
150.000ms  │  C1 │   node 1 starts an election for term 1
152.000ms  F1 L1 F1  node 1 wins term 1 with the vote of node 0
170.000ms  │  ┃  │   node 1 commits indexes 1 to 4
200.000ms  │  ┋  │   node 1 is cut off
300.000ms  │  ┋  │   nodes 0 and 2 crash and restart
500.000ms  C2 ┋  C3  nodes 0 and 2 start 2 elections, up to term 3
600.000ms  │  ┋  X   node 2 crashes
700.000ms  │  ┋      checked that it is over
L leader; C candidate; F follower; X down; the number is the term; ┊ cut off
";
    assert_eq!(overview(&trace, &options(80), 40), expected);
    assert_eq!(overview(&trace, &options(120), 40), expected);
}

#[test]
fn a_vote_of_an_earlier_term_is_not_named_as_one_that_won() {
    let mut trace = Trace::new(3);
    let old = trace.boot_all().role(0, Role::Candidate, 1).send(1, 0, granted(1));
    trace.role(0, Role::Candidate, 2).deliver(old, granted(1)).role(0, Role::Leader, 2);
    let drawn = overview(&trace, &options(80), 40);
    assert!(drawn.contains("node 0 becomes leader in term 2") && !drawn.contains("vote"), "{drawn}");
    assert!(overview(&Trace::elected(), &options(80), 40).contains("with the vote of node 0"));
}

#[test]
fn checks_are_left_out_first_then_other_steps_then_the_middle() {
    let mut trace = Trace::new(3);
    trace.boot_all();
    for term in 1..=10 {
        trace
            .at(term * 1_000)
            .role(0, Role::Leader, term)
            .mark("propose something")
            .mark("checked that it leads");
    }
    let drawn = |lines_max| overview(&trace, &options(80), lines_max);
    assert!(drawn(33).contains("in term 4\n") && !drawn(33).contains("left out"), "{}", drawn(33));
    assert!(drawn(32).contains("… left out: 10 steps\n") && !drawn(32).contains("checked"), "{}", drawn(32));
    assert!(drawn(23).contains("… left out: 20 steps\n") && !drawn(23).contains("propose"), "{}", drawn(23));
    let short = drawn(11);
    assert_eq!(short.lines().nth(3).map(str::trim), Some("… left out: 3 events, 20 steps"), "{short}");
    assert!(
        short.contains("in term 1\n") && short.contains("in term 10\n") && !short.contains("term 4"),
        "{short}"
    );
    let table = draw(&trace, &TableOptions { detail: Detail::Essentials, ..options(80) });
    assert!(table.starts_with("PASS story") && table.ends_with(&drawn(50)), "{table}");
}

#[test]
fn the_last_events_lead_to_the_violation_and_later_ones_are_not_shown() {
    let trace = Trace::elected();
    let drawn = overview(&trace, &TableOptions { violation: Some(28), ..options(120) }, 40);
    let rows: Vec<&str> = drawn.lines().rev().skip(1).take(3).collect();
    assert!(rows[0].ends_with(">>> node 2 votes for node 1 in term 1"), "{drawn}");
    assert!(rows[1].ends_with("node 2 receives RequestVote (term 1) from node 1"), "{drawn}");
    assert!(
        rows[2].ends_with("node 0 receives RequestVote (term 1) from node 1 and votes for node 1 in term 1"),
        "{drawn}"
    );
}

#[test]
#[ignore = "slow"]
fn no_records_make_it_longer_or_wider_than_it_may_be() {
    for (nodes, seed) in [(2, 1), (5, 2), (9, 3), (40, 4), (255, 5)] {
        let trace = anything(nodes, 300, seed);
        for (columns, lines_max) in
            (32..=130).step_by(7).zip([0, 1, 2, 3, 5, 8, 13, 21, 36, 44].into_iter().cycle())
        {
            for violation in [None, Some(1), Some(seed * 37), Some(u64::MAX)] {
                let color = columns % 2 == 0;
                let ascii = columns % 3 == 0;
                let options = TableOptions { color, ascii, violation, ..options(columns) };
                let drawn = stripped(&overview(&trace, &options, lines_max));
                assert!(drawn.lines().count() <= lines_max, "{lines_max}:\n{drawn}");
                assert!(drawn.lines().all(|line| line.width() <= columns), "{columns}:\n{drawn}");
                assert!(
                    !drawn.contains(|c: char| c.is_control() && c != '\n') && (!ascii || drawn.is_ascii())
                );
                let is_marked = violation.is_some_and(|record| record < u64::MAX);
                assert!(lines_max < 13 || drawn.contains(">>> ") == is_marked, "{drawn}");
            }
        }
    }
}
