//! The clues to a server's failure: the node that answered, and the lines of its log.

use super::servers::lost_log;
use super::trace::{Trace, isolate, p};
use crate::Records;
use seaworthy_checker::oracles::Judge;
use seaworthy_record::record::{Answer, Bytes, ClientNote, MessageFacts, ProgramNote, Request};
use sim_core::Observer as _;
use sim_core::tcp::SegmentKind;

const CLIENT: u16 = 3;

/// Returns three servers that have just started.
pub(super) fn started() -> Trace {
    let mut trace = Trace::new(3);
    trace.lines.extend(lost_log().0.lines.into_iter().take(4));
    trace.at(1_000);
    trace
}

/// Explains a read at node 2 that misses an entry. `traffic` lists the senders and receivers of its bytes.
fn explain_read(isolated: u16, traffic: &[(u16, u16)]) -> String {
    let mut trace = started();
    trace.fault(isolate(isolated));
    let append = Request::Append(Bytes(b"v".to_vec().into()));
    for note in [ClientNote::Asks(p(1)), ClientNote::Request(append), ClientNote::Answer(Answer::Appended(2))]
    {
        trace.note(CLIENT, note.into());
    }

    trace.at(2_000).note(CLIENT, ClientNote::Asks(p(2)).into());
    trace.note(CLIENT, ClientNote::Request(Request::ReadLog { from: 1, is_complete: true }).into());
    for (from, to) in traffic {
        let id = trace.send(*from, *to, MessageFacts::Tcp(SegmentKind::Data));
        trace.deliver(id, MessageFacts::Tcp(SegmentKind::Data));
    }
    trace.note(CLIENT, ClientNote::Answer(Answer::Entries(Vec::new())).into());

    let mut judge = Judge::new(3);
    for (stamp, record) in &trace.lines {
        judge.observe(*stamp, record);
    }
    Records::whole(3, &trace.lines).narrative(judge.verdict().first())
}

#[test]
fn another_node_has_answered_only_if_the_traffic_shows_it() {
    for (case, traffic, is_redirected) in [
        ("cached primary", vec![(CLIENT, 0), (0, CLIENT)], true),
        ("redirect", vec![(CLIENT, 2), (2, CLIENT), (CLIENT, 0), (0, CLIENT)], true),
        ("proxy", vec![(CLIENT, 2), (2, 0), (0, 2), (2, CLIENT)], false),
        ("watch", vec![(CLIENT, 2), (2, CLIENT), (0, CLIENT)], false),
        ("parallel", vec![(CLIENT, 2), (CLIENT, 0), (2, CLIENT), (0, CLIENT)], false),
        ("cached value", vec![], false),
    ] {
        let text = explain_read(0, &traffic);
        for part in
            ["at node 2 (answered by node 0)", "its client was given node 2", "node 0 has been cut off"]
        {
            assert_eq!(text.contains(part), is_redirected, "{case}: {part}\n{text}");
        }
        assert_eq!(text, explain_read(0, &traffic));
    }
}

#[test]
fn a_node_that_is_cut_off_is_blamed_only_for_its_own_answer() {
    assert!(explain_read(2, &[(CLIENT, 2), (2, CLIENT)]).contains("node 2 has been cut off"));
    assert!(!explain_read(2, &[(CLIENT, 0), (0, CLIENT)]).contains("has been cut off"));
}

#[test]
fn log_lines_that_first_appear_after_a_fault_displace_those_of_every_start() {
    let start = ["WARN no password", "WARN no TLS", "WARN few cores", "INFO listening", "INFO ready"];
    let mut trace = started();
    for line in start {
        trace.note(0, ProgramNote::Printed(line.into()).into());
    }
    trace.fault(isolate(1));
    for line in ["WARN peer lost", "INFO failover"].into_iter().chain(start) {
        trace.note(0, ProgramNote::Printed(line.into()).into());
    }

    let lane = crate::records::output::lane(Records::whole(3, &trace.lines), p(0), u64::MAX);
    let expected = ["WARN peer lost", "INFO failover", "WARN few cores", "INFO listening", "INFO ready"];
    assert_eq!(lane[1..], expected.map(|line| format!("  1.000ms  {line}")));
}
