//! The runs of whole programs.

use super::explaining::ALTHOUGH;
use super::trace::{Trace, granted, heartbeat, p, request};
use super::{draw, options};
use crate::{About, Detail, ExplainOptions, Keeper, Records, TableOptions};
use seaworthy_record::record::timers::WAKE;
use seaworthy_record::record::{
    Directive, Frame, Hash64, MessageFacts, NodeRules, Note, ProgramNote, Recognition, Record, Role, Site,
    Stall, Thread,
};
use seaworthy_record::violation::{Facts, Goal, Property, Violation};
use sim_core::Span;

const LEADS: &str = " leader in term 2";

const STALL: &str = "node 1: stalled for 420 ms before `Lock` at raft.go:312";

pub(super) fn frames(lines: &[u32]) -> Vec<Frame> {
    lines
        .iter()
        .map(|line| Frame { function: format!("f{line}"), file: "raft.go".into(), line: *line })
        .collect()
}

pub(super) fn site(line: u32) -> Site {
    Site { call: "Lock".into(), is_after: false, frames: frames(&[line, 7]) }
}

impl Trace {
    /// Starts three programs, whose writes have no known meaning.
    pub(super) fn of_programs() -> Self {
        Self::of_programs_without(vec![Property::MonotonicDurableTerm])
    }

    /// Starts three programs in which these properties are not checked.
    pub(super) fn of_programs_without(properties: Vec<Property>) -> Self {
        let unchecked = vec![(properties, "it does not say".to_string())];
        let program = Some(Recognition { recognised: vec!["votes in Ask".into()], unchecked, events: None });
        let mut trace = Self::new(3);
        let rules = Directive::Rules(vec![NodeRules { program, ..NodeRules::default() }; 3]);
        trace.push(Record::Declared { note: rules.into() }).boot_all();
        trace
    }

    pub(super) fn wake(&mut self, millis: u64, node: u16) -> &mut Self {
        self.at(millis * 1_000).push(Record::TimerFired { process: p(node), timer: WAKE })
    }

    pub(super) fn does(&mut self, node: u16, note: ProgramNote) -> &mut Self {
        self.note(node, note.into())
    }

    pub(super) fn stall(&mut self, node: u16, site: Site, millis: u64) -> &mut Self {
        let stall = Stall { site, nth: 1, span: Span::from_millis(millis), kind: Default::default() };
        self.does(node, ProgramNote::Stalled(stall))
    }

    /// Returns a violation at the last record.
    pub(super) fn violates(&self, node: Option<u16>, facts: Facts) -> Violation {
        Violation::of(facts, self.lines[self.lines.len() - 1].0, node.map(p))
    }

    pub(super) fn records(&self) -> Records<'_> {
        Records::whole(self.nodes, &self.lines)
    }
}

/// Node 1 stalls, node 2 wins term 2 meanwhile, and node 1 then leads that term too. Four other stalls are
/// harmless.
fn late_leader(printed: &str) -> (Trace, Violation) {
    let mut trace = Trace::of_programs();
    for line in 1..=4 {
        trace.wake(10 * u64::from(line), 0).stall(0, site(line), 1);
        trace.wake(10 * u64::from(line) + 1, 0).does(0, ProgramNote::Continued(site(line)));
    }
    let asked = trace.wake(100, 1).send(1, 0, request(1));
    let vote = trace.deliver(asked, request(1)).send(0, 1, granted(1));
    trace.deliver(vote, granted(1)).role(1, Role::Candidate, 1).does(1, ProgramNote::Kept).stall(
        1,
        site(312),
        420,
    );
    trace.wake(200, 2).wake(300, 2).role(2, Role::Leader, 2);
    let since = trace.lines[trace.lines.len() - 1].0.at;
    trace
        .wake(520, 1)
        .does(1, ProgramNote::Continued(site(312)))
        .does(1, ProgramNote::Printed(printed.into()));
    trace.role(1, Role::Leader, 2);
    let violation = trace.violates(Some(1), Facts::TwoLeaders { term: 2, first: p(2), since, why: None });
    (trace, violation)
}

/// Returns every view of a failed run, by name.
fn views(trace: &Trace, violation: &Violation) -> Vec<(&'static str, String)> {
    let run = trace.records();
    let about = About { violations: vec![violation.clone()], ..About::default() };
    let table =
        |detail| draw(trace, &TableOptions { detail, violation: Some(violation.record), ..options(200) });
    let verbose = ExplainOptions { is_verbose: true, ..ExplainOptions::default() };
    let mut page = Vec::new();
    run.page(&about, &mut page).expect("memory can be written");
    vec![
        ("overview", table(Detail::Essentials)),
        ("table", table(Detail::Folded)),
        ("full", table(Detail::Full)),
        ("explain", run.narrative(Some(violation))),
        ("verbose", run.explanation(Some(violation), verbose).events),
        ("mermaid", run.mermaid(None, Some(violation.record))),
        ("svg", run.svg(&about)),
        ("shiviz", run.shiviz(None)),
        ("chrome", run.chrome(None)),
        ("html", String::from_utf8(page).expect("a page is UTF-8")),
        ("gist", run.gist(violation, 5).join("\n")),
    ]
}

#[test]
fn every_view_shows_a_stall_and_only_full_ones_show_bookkeeping() {
    let (trace, violation) = late_leader("I lead");
    for (name, text) in views(&trace, &violation) {
        // In these, the lane names the node.
        let has_lanes = ["table", "full", "mermaid", "shiviz"].contains(&name);
        assert!(text.contains(if has_lanes { &STALL[8..] } else { STALL }), "{name}: {text}");
        let is_full = ["full", "html"].contains(&name);
        assert_eq!(
            [text.contains("counted as durable"), text.contains("its timer")],
            [is_full; 2],
            "{name}: {text}"
        );
        assert_eq!(
            text.contains("I lead"),
            !["overview", "mermaid", "svg", "gist"].contains(&name),
            "{name}: {text}"
        );
    }
    assert!(trace.records().summary().contains("; 5 stalls; "));
}

#[test]
fn an_explanation_picks_the_stall_that_spans_the_decisive_events() {
    let (trace, violation) = late_leader("I lead");
    let text = trace.records().narrative(Some(&violation));
    let expected = format!(
        "The last lines that node 1 printed:
  520.000ms  node 1: I lead
The stall in event 12, which spans the decisive event 13:
  {STALL}
    raft.go:312  f312
    raft.go:7    f7
  Meanwhile node 2 became leader in term 2.
  The goroutine went on at 520.000ms (event 14), the instant of the violation.
The run has 4 other stalls.
"
    );
    assert!(text.contains(&expected), "{text}");
    assert!(text.contains(&format!("12. 100.000ms  {STALL}.\n")), "{text}");
    // The vote has arrived before any record shows the role.
    assert!(text.contains("As candidate, node 1 had received a vote (term 1) from node 0."), "{text}");
}

#[test]
fn of_two_stalls_at_one_site_the_shorter_ends_first_and_a_crash_ends_the_other() {
    let mut trace = Trace::of_programs();
    trace.wake(1, 0).stall(0, site(9), 500).stall(0, site(9), 5).stall(1, site(9), 1);
    trace.wake(6, 0).does(0, ProgramNote::Continued(site(9))).at(8_000).crash(0, 0);
    let stalls = crate::program::stalls::all(&trace.lines);
    let ends = stalls.iter().map(|it| (it.end.map(|end| end.at.nanos() / 1_000_000), it.has_gone_on));
    assert_eq!(ends.collect::<Vec<_>>(), [(Some(8), false), (Some(6), true), (None, false)]);
    let lengths =
        [1_000, 1_500_000, 9_000_000, 419_600_000].map(Span::from_nanos).map(crate::program::length);
    assert_eq!(lengths, ["0.001 ms", "1.5 ms", "9 ms", "420 ms"]);
}

#[test]
fn the_text_of_a_program_stays_text() {
    let hostile = "\u{1b}[31m\nFAIL <img src=x>\u{202e}";
    let (mut trace, _) = late_leader(hostile);
    let frames = vec![Frame { function: hostile.into(), file: hostile.into(), line: 1 }; 2];
    let site = Site { call: hostile.into(), is_after: true, frames: frames.clone() };
    trace.stall(1, site.clone(), 1).does(1, ProgramNote::Continued(site));
    trace.does(1, ProgramNote::Stack(frames.clone())).panic(1, hostile);
    let violation = trace.violates(
        Some(1),
        Facts::Panicked { message: "boom".into(), location: "a.go:1".into(), death: None },
    );
    let threads = ["Lock", hostile].map(|call| Thread {
        waits_in: call.into(),
        frames: frames.clone(),
        holds_lock: false,
    });
    trace.does(2, ProgramNote::Threads(threads.into()));
    for (name, text) in views(&trace, &violation) {
        assert!(!text.contains('\u{1b}') && !text.contains("\nFAIL"), "{name}: {text}");
        assert!(name == "chrome" || !text.contains('\u{202e}'), "{name}: {text}");
        assert!(!(["mermaid", "svg", "html"].contains(&name) && text.contains("<img")), "{name}: {text}");
    }
}

#[test]
fn each_kind_of_end_has_its_own_verb_and_its_stack() {
    for (message, now, past) in [
        ("panic: boom", "panics: boom", "panicked: boom"),
        (
            "endless or busy loop: it spins",
            "hangs in an endless",
            "hung in an endless or busy loop: it spins",
        ),
        ("out of memory: too much", "runs out of memory", "ran out of memory: too much"),
        ("exit with status 1", "exits with status 1", "exited with status 1"),
        ("fatal error: stack overflow", "dies of a fatal error", "died of a fatal error: stack overflow"),
    ] {
        let mut trace = Trace::of_programs();
        trace.wake(5, 1).does(1, ProgramNote::Stack(frames(&[12, 3]))).panic(1, message);
        let violation = trace.violates(
            Some(1),
            Facts::Panicked { message: message.into(), location: "raft.go:12".into(), death: None },
        );
        let text = trace.records().narrative(Some(&violation));
        assert!(
            text.contains(&format!("node 1 {now}")) && text.contains(&format!("Node 1 {past} (raft.go:12)")),
            "{text}"
        );
        assert!(text.contains("first:\n  raft.go:12  f12\n  raft.go:3   f3\nBroken rule"), "{text}");
        assert_eq!(text.contains("No process panics"), message.starts_with("panic"), "{text}");
        assert_eq!(trace.records().gist(&violation, 0), ["  raft.go:12  f12", "  raft.go:3   f3"]);
    }
}

#[test]
fn a_stuck_node_shows_its_goroutines_in_groups_with_locks_first() {
    let mut trace = Trace::of_programs();
    trace.wake(5, 2).stall(2, site(40), 900).wake(9, 0);
    let facts = Facts::NoProgress { goal: Goal::Commit, within: Span::from_secs(1), obstacle: "none".into() };
    let violation = trace.violates(None, facts);

    let thread =
        |call: &str, line| Thread { waits_in: call.into(), frames: frames(&[line, 7]), holds_lock: false };
    trace.mark("convergence: no").does(0, ProgramNote::Threads(vec![thread("select", 10)]));
    let threads = [("select", 10), ("Lock", 40), ("send", 20), ("Lock", 30), ("Lock", 30)];
    trace.does(2, ProgramNote::Threads(threads.map(|(call, line)| thread(call, line)).into()));
    trace.push(Record::Declared { note: Directive::end(Some(violation.clone())).into() });

    let text = trace.records().narrative(Some(&violation));
    let expected = "\
Node 2 has 5 goroutines:
  2 wait for a lock:
    raft.go:30  f30
    raft.go:7   f7
  1 waits to send on a channel:
    raft.go:20  f20
    raft.go:7   f7
  1 is stalled:
    raft.go:40  f40
    raft.go:7   f7
  1 waits in `select` at raft.go:10 in f10
";
    assert!(text.contains(expected), "{text}");
    assert_eq!(text.lines().filter(|line| line.starts_with("Node ")).count(), 1, "{text}");

    let blocked = [
        "node 2: 2 goroutines wait for a lock at raft.go:30 in f30",
        "node 2: 1 goroutine waits to send on a channel at raft.go:20 in f20",
    ];
    assert_eq!(trace.records().gist(&violation, 1)[..2], blocked);
    assert_eq!(
        trace.records().showing(violation.record),
        violation.record + 1,
        "the mark, before the goroutines"
    );
}

#[test]
fn no_view_claims_what_the_records_of_a_program_do_not_show() {
    let mut trace = Trace::of_programs();
    trace.at(1_000).crash(0, 0).boot(0, 2, 3);
    let asked = trace.send(2, 0, request(4));
    trace.deliver(asked, request(4)).note(0, Note::Term { term: 4 });
    trace.send(0, 2, MessageFacts::RequestVoteResponse { term: 4, granted: false });
    // The first record, which says that these are programs, is not kept.
    let mut keeper = Keeper::new(3, &[], trace.lines.len() - 1);
    for (stamp, record) in &trace.lines {
        keeper.push(*stamp, record.clone());
    }
    // Without that record, these are nodes that report their state.
    let reported = Records::whole(3, &trace.lines[1..]).narrative(None);
    assert!(reported.contains("recovers"), "{reported}");

    for text in [trace.records().narrative(None), keeper.finish().records().narrative(None)] {
        assert!(
            text.contains("node 0 restarts: had earlier shown term 3") && text.contains("to node 2.\n"),
            "{text}"
        );
        assert!(!text.contains("recovers") && !text.contains(ALTHOUGH), "{text}");
    }
}

#[test]
fn a_violation_is_shown_with_what_the_program_did() {
    let (mut trace, violation) = late_leader("");
    trace.does(1, ProgramNote::Kept).send(1, 0, heartbeat(2));
    let text = trace.records().narrative(Some(&violation));
    assert!(text.contains(&format!("acts as{LEADS}; sends a heartbeat (term 2) to node 0.\n")), "{text}");
    assert_eq!(trace.records().showing(violation.record + 1), violation.record, "not at the bookkeeping");
}

#[test]
fn a_late_message_of_a_former_leader_is_no_election() {
    let mut trace = Trace::of_programs();
    trace.wake(5, 1).role(1, Role::Follower, 5).role(1, Role::Candidate, 5).stall(1, site(9), 9);
    trace.wake(6, 1).role(1, Role::Leader, 2).role(1, Role::Candidate, 5).panic(0, "boom");
    let violation = trace.violates(
        Some(0),
        Facts::Panicked { message: "boom".into(), location: "a.go:1".into(), death: None },
    );
    for (name, text) in
        views(&trace, &violation).into_iter().filter(|(name, _)| !["chrome", "gist"].contains(name))
    {
        assert!(text.contains("turns out to have led term 2") && !text.contains(LEADS), "{name}: {text}");
    }
    assert!(trace.records().narrative(None).contains("node 1 wakes up: becomes candidate in term 5.\n"));
}

#[test]
fn without_blocked_goroutines_the_leader_and_a_node_that_lags_are_shown() {
    let mut trace = Trace::of_programs();
    trace.wake(5, 2).role(2, Role::Leader, 1);
    for node in [0, 2] {
        trace.does(node, ProgramNote::Rewound { index: 4, state: Hash64(1) });
    }
    let facts = Facts::NoProgress { goal: Goal::Commit, within: Span::from_secs(1), obstacle: "none".into() };
    let violation = trace.violates(None, facts);
    for node in 0..3 {
        trace.does(
            node,
            ProgramNote::Threads(vec![Thread {
                waits_in: "select".into(),
                frames: frames(&[1]),
                holds_lock: false,
            }]),
        );
    }
    let text = trace.records().narrative(Some(&violation));
    assert_eq!(
        [0, 1, 2].map(|node| text.contains(&format!("Node {node} has 1 goroutine:"))),
        [false, true, true],
        "{text}"
    );
}
