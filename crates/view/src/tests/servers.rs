//! The runs of opaque servers.

use super::trace::{Trace, p};
use super::{draw, heading, options};
use crate::cluster::Standing;
use crate::{About, ExplainOptions, Keeper, Records, TableOptions};
use seaworthy_checker::oracles::Judge;
use seaworthy_record::record::{
    Answer, Bytes, ClientNote, Directive, Frame, Hash64, NodeRules, Note, Observation, ProgramNote,
    Recognition, Record, Request, Site, Stall, StallKind, StepResult,
};
use seaworthy_record::violation::Violation;
use sim_core::record::MarkKind;
use sim_core::{Fault, InFlight, Observer as _, Span};

fn exchange(trace: &mut Trace, node: u16, request: Request, answer: Answer) {
    for note in [ClientNote::Asks(p(node)), ClientNote::Request(request), ClientNote::Answer(answer)] {
        trace.note(3, note.into());
    }
}

/// The nodes acknowledge 20 entries. Then node 0 is killed, node 1 exits, node 2 crashes, and all is lost.
pub(super) fn lost_log() -> (Trace, Violation) {
    let rules = NodeRules { program: Some(Recognition::opaque(Vec::new())), ..NodeRules::default() };
    let mut trace = Trace::new(3);
    trace.push(Record::Declared { note: Directive::Rules(vec![rules; 3]).into() });
    for node in 0..3 {
        trace.push(Record::Booted { process: p(node), life: 1 });
    }

    let frames = vec![Frame { function: "apply".into(), file: "store.go".into(), line: 7 }];
    let site = Site { call: "Lock".into(), is_after: false, frames };
    let stall =
        |kind| ProgramNote::Stalled(Stall { site: site.clone(), nth: 1, span: Span::from_millis(1), kind });
    for position in 1..=20 {
        let line = format!(r#"{{"level":"warn","ts":1,"msg":"slow \u001b","took":{position}}}"#);
        trace.at(position * 1_000).note(1, ProgramNote::Printed(line.into()).into());
        trace.note(2, stall(StallKind::Drag).into()).note(2, ProgramNote::Continued(site.clone()).into());
        let value = Bytes(format!("v{position}").into_bytes().into());
        exchange(&mut trace, 0, Request::Append(value), Answer::Appended(position));
    }

    trace.at(30_000).note(0, stall(StallKind::Kill).into()).at(31_000).crash(0, 0);
    trace.note(1, ProgramNote::Exited("exit with status 0".into()).into()).crash(1, 0);
    trace.note(2, stall(StallKind::Drag).into()).crash(2, 0);
    trace.at(40_000).push(Record::Booted { process: p(2), life: 2 });
    exchange(&mut trace, 2, Request::ReadLog { from: 1, is_complete: true }, Answer::Entries(Vec::new()));

    let mut judge = Judge::new(3);
    for (stamp, record) in &trace.lines {
        judge.observe(*stamp, record);
    }
    (trace, judge.verdict().remove(0))
}

#[test]
fn an_explanation_has_the_conflict_the_crashes_the_stalls_and_the_servers_own_lines() {
    let (trace, violation) = lost_log();
    let text = Records::whole(3, &trace.lines).narrative(Some(&violation));
    for part in [
        "Raft's inner properties were not checked",
        r#"client 0: append "v1" to the log at node 0, called at 1.000ms, succeeds at position 1."#,
        "at node 2, called at 40.000ms, returns no entry.",
        "node 0 is killed: its files keep all writes.",
        "node 1 exits.",
        "node 2 restarts: its crash lost no file operation.",
        "store.go:7: 21 drags of up to 1 ms; node 2 went down in one (event 5)",
        "lines of node 1:\n  20.000ms  [warn] slow ",
    ] {
        assert!(text.contains(part), "{part}\n{text}");
    }
    assert!(!text.contains("v2") && !text.contains("took=19"), "{text}");
}

#[test]
fn an_exit_after_a_disk_error_is_no_crash() {
    let (mut trace, _) = lost_log();
    trace.at(50_000).note(2, Note::StorageFailed { what: "exit with status 1".into() }).crash(2, 0);
    trace.at(60_000).push(Record::Booted { process: p(2), life: 3 });

    let text = Records::whole(3, &trace.lines).narrative(None);
    assert!(text.contains("node 2 exits.") && text.contains("node 2 restarts."), "{text}");
}

#[test]
fn an_error_that_only_repeats_its_result_is_left_out() {
    for (error, end) in [("unknown", "unknown outcome."), ("timeout", "unknown outcome: timeout.")] {
        let (mut trace, _) = lost_log();
        trace.note(3, ClientNote::Request(Request::ReadLog { from: 1, is_complete: true }).into());
        trace.note(3, ClientNote::Error(error.into()).into());
        trace.note(3, ClientNote::Answer(Answer::Unknown).into());

        let options = ExplainOptions { is_verbose: true, ..ExplainOptions::default() };
        let text = Records::whole(3, &trace.lines).explanation(None, options).events;
        assert!(text.contains(end), "{text}");
    }
}

#[test]
fn no_view_claims_a_role_or_a_term() {
    let (trace, violation) = lost_log();
    let run = Records::whole(3, &trace.lines);
    let options = TableOptions { violation: Some(violation.record), ..options(100) };
    let overview = run.overview(&options, 30);
    assert!(overview.contains("20 calls served") && overview.contains("U up"), "{overview}");
    assert!(run.summary().starts_with("21 client calls, 21 served; 1 crash; 1 kill; 1 stall"));

    let verbose = ExplainOptions { is_verbose: true, ..ExplainOptions::default() };
    let events = run.explanation(Some(&violation), verbose).events;
    let state = crate::state(3, &trace.lines, &[], u64::MAX).to_string();
    let of_raft = crate::state(3, &Trace::elected().lines, &[], u64::MAX).to_string();
    let raft_words = ["leader", "follower", "term", "commit"];
    assert!(raft_words.iter().all(|word| of_raft.contains(word)), "{of_raft}");
    for text in [overview, run.summary(), draw(&trace, &options), events, state] {
        for word in raft_words.into_iter().chain(["U0", "\u{1b}"]) {
            assert!(!text.contains(word), "{word}\n{text}");
        }
    }

    let mut page = Vec::new();
    run.page(&About { violations: vec![violation], ..About::default() }, &mut page).unwrap();
    assert!(String::from_utf8(page).unwrap().contains(r#""is_opaque":true"#));
}

#[test]
fn an_explanation_leaves_out_a_step_without_effect() {
    let (mut trace, mut violation) = lost_log();
    for (text, result) in [("crash node 1", Some(StepResult::NoEffect)), ("isolate node 2", None)] {
        trace.push(Record::Captioned { kind: MarkKind::Action, text: text.into() });
        if let Some(result) = result {
            let ended = Directive::StepEnded { step: "steps[0]".into(), result };
            trace.push(Record::Declared { note: ended.into() });
        }
    }
    violation.record = trace.lines.len() as u64;

    let text = Records::whole(3, &trace.lines).narrative(Some(&violation));
    assert!(text.contains("isolate node 2") && !text.contains("crash node 1"), "{text}");
}

#[test]
fn the_log_of_a_dead_node_comes_first_and_has_no_stack_or_boilerplate() {
    let (mut trace, mut violation) = lost_log();
    trace.push(Record::Booted { process: p(1), life: 2 });
    let stack = ["goroutine 1 [running]:", "main.open(0x1)", "\t/a/main.go:7 +0x1"];
    for line in ["running 1 test", "no index"].into_iter().chain(stack) {
        trace.note(2, ProgramNote::Printed(line.into()).into());
    }
    trace.note(2, ProgramNote::Exited("exit with status 1".into()).into()).crash(2, 0);
    violation.record = trace.lines.len() as u64;
    violation.node = None;

    let evidence = Records::whole(3, &trace.lines).evidence(&violation);
    assert_eq!(
        evidence[..3],
        ["Recent log lines of node 2:", "  40.000ms  no index", "Recent log lines of node 1:"]
    );
}

#[test]
fn a_claim_to_lead_lasts_until_it_is_denied_or_may_be_out_of_date() {
    let claim = |leads| {
        let observed = vec![Observation::Claim { node: p(2), leads }];
        let note = ProgramNote::SystemCalls { count: 1, hash: Hash64(0), observed }.into();
        Record::Noted { process: p(3), note }
    };
    let isolate = |node| Record::Injected {
        fault: Fault::Isolate { process: p(node), in_flight: InFlight::default() },
    };
    let heal = || Record::Injected { fault: Fault::Heal };

    let (trace, _) = lost_log();
    for (later, expected) in [
        (vec![isolate(2)], Standing::Leader),
        (vec![isolate(1), heal()], Standing::Leader),
        (vec![isolate(2), heal()], Standing::Up),
        (vec![claim(false)], Standing::Up),
        (vec![Record::Resumed { process: p(2) }], Standing::Up),
        (vec![Record::Booted { process: p(2), life: 3 }], Standing::Up),
    ] {
        let mut cluster = Records::whole(3, &[]).cluster();
        for record in trace.lines.iter().map(|(_, record)| record).chain([&claim(true)]).chain(&later) {
            cluster.apply(record);
        }
        assert_eq!(cluster.mark(p(2)).standing, expected, "{later:?}");
    }
}

#[test]
fn a_node_is_cut_off_only_if_it_certainly_reaches_no_majority_of_the_voters() {
    let remove = |answer| ("remove", answer);
    let join = |answer| ("join", answer);

    for (initial_members, changes, is_cut_off) in [
        (3, vec![remove(Answer::Done)], true),
        (3, vec![remove(Answer::Done), remove(Answer::Done)], false),
        (3, vec![remove(Answer::Done), remove(Answer::Unknown)], false),
        (3, vec![remove(Answer::Done), remove(Answer::Refused)], true),
        (3, vec![remove(Answer::Done), join(Answer::Done), remove(Answer::Done)], true),
        (1, vec![join(Answer::Done)], true),
        (1, vec![join(Answer::Unknown)], false),
    ] {
        let mut trace = Trace::new(3);
        for node in 0..initial_members {
            trace.push(Record::Booted { process: p(node), life: 1 });
        }
        for (name, answer) in &changes {
            exchange(&mut trace, 0, Request::Administer((*name).into()), answer.clone());
        }
        trace.push(Record::Booted { process: p(1), life: 2 });
        trace.push(Record::Injected {
            fault: Fault::Isolate { process: p(0), in_flight: InFlight::default() },
        });

        let mut cluster = Records::whole(3, &[]).cluster();
        for (_, record) in &trace.lines {
            cluster.apply(record);
        }
        assert_eq!(
            cluster.cut_off_from(p(0)).is_some(),
            is_cut_off,
            "{initial_members} initial members, {changes:?}"
        );
    }
}

#[test]
fn views_name_the_roles_of_the_scenario() {
    let (trace, mut violation) = lost_log();
    violation.node = Some(p(2));
    let mut keeper = Keeper::new(3, &[], usize::MAX).with_roles(&["master", "volume", "volume"]);
    for (stamp, record) in trace.lines {
        keeper.push(stamp, record);
    }
    let kept = keeper.finish();
    let run = kept.records();

    let text = run.narrative(Some(&violation));
    assert!(text.contains("of node 1 (volume):") && text.contains("Node 2 has the role volume."), "{text}");
    assert_eq!(text, run.narrative(Some(&violation)));
    assert!(run.overview(&options(200), 30).contains("volume: nodes 1 and 2"));

    for width in [40, 100, 240] {
        let table = run.table(&heading(), &options(width));
        assert_eq!(table.contains("node 1 (volume)"), width > 40, "{table}");
        assert!(table.lines().all(|line| seaworthy_record::text::width(line) <= width), "{table}");
    }
}

#[test]
fn with_roles_a_node_is_cut_off_only_if_it_reaches_the_majority_of_no_role() {
    let roles = ["master", "master", "master", "volume", "volume"];
    for (side, is_cut_off) in [([0, 1], false), ([3, 4], false), ([0, 3], true)] {
        let mut cluster = Keeper::new(5, &[], 1).with_roles(&roles).finish().past.cluster;
        for node in 0..5 {
            cluster.apply(&Record::Booted { process: p(node), life: 1 });
        }
        let fault = Fault::Partition { groups: vec![side.map(p).to_vec()], in_flight: InFlight::default() };
        cluster.apply(&Record::Injected { fault });
        assert_eq!(cluster.cut_off_from(p(side[0])).is_some(), is_cut_off, "{side:?}");
    }
}
