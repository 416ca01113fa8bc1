//! Pins the admin client's time limits, and which refusals it suspects.

use super::refusals::{Answers, is_suspicious};
use super::*;
use crate::fixtures::{call, cluster, nodes, note_served, put, server};
use seaworthy_record::record::Action;

#[test]
fn a_refusal_is_suspicious_unless_only_leaders_seem_to_serve() {
    // The digits name the nodes that served writes before the first fault, writes later, and reads. Node 3 is
    // a proxy. The first of the refusing nodes is in question.
    #[rustfmt::skip]
    let cases = [
        ("a node that never served",        ["0",  "",  ""],  "01", "2",  false, false),
        ("two other voters serve",          ["0",  "",  "2"], "01", "2",  true,  true),
        ("a follower served before",        ["01", "",  "2"], "0",  "21", true,  true),
        ("a follower that only reads",      ["0",  "",  "2"], "0",  "2",  false, false),
        ("the only voter that refuses",     ["0",  "2", ""],  "0",  "2",  false, true),
        ("a former leader that says so",    ["0",  "2", ""],  "0",  "2",  true,  false),
        ("a former leader among followers", ["0",  "2", ""],  "0",  "21", false, false),
        ("a voter next to a serving proxy", ["03", "2", ""],  "03", "21", false, false),
        ("a proxy that served before",      ["3",  "",  ""],  "0",  "3",  true,  true),
    ];

    let write = Job::Key(call(0, put("a")));
    for (case, [before, later, reads], serving, refusing, can_poll, expected) in cases {
        let mut cluster = cluster("mmmp");
        note_served(&mut cluster, &write, before);
        cluster.clients.served.note_calm();
        note_served(&mut cluster, &write, later);
        note_served(&mut cluster, &Job::Key(call(0, Action::Get)), reads);

        let answers = Answers { serving: &nodes(serving), refusing: &nodes(refusing) };
        let found = is_suspicious(&cluster, answers.refusing[0], CallKind::Write, &answers, can_poll);
        assert_eq!(found, expected, "{case}");
    }
}

#[test]
fn healthy_servers_get_thirty_election_timeouts_or_a_minute_after_their_back_off() {
    for (timeout, back_off, limit) in [(1, 0, 60), (3, 0, 90), (3, 7, 97)] {
        let mut server = server(&[]);
        server.server.timing.1.max_ns = Span::from_secs(timeout).nanos();
        assert_eq!(wait_limit_with(Span::from_secs(back_off), &server), Span::from_secs(limit));
    }
}

#[test]
fn pauses_grow_by_half_up_to_two_seconds() {
    for (pause, next) in [(20, 30), (1_000, 1_500), (1_500, 2_000)] {
        assert_eq!(longer(Span::from_millis(pause)), Span::from_millis(next));
    }
}

#[test]
fn an_outage_reports_the_error_that_fewest_nodes_gave() {
    assert_eq!(rarest(&["not leader", "disk full", "not leader"].map(String::from)), "disk full");
}

#[test]
fn nodes_that_are_asked_last_keep_their_order() {
    let mut order = nodes("0123");
    ask_last(&mut order, &|node| node.0.is_multiple_of(2));
    assert_eq!(order, nodes("1302"));
}
