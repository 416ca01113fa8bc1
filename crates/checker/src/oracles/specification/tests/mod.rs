//! Each rule has a run that breaks it, and runs of legal designs that come close.

mod elections;
mod features;
mod replication;

use crate::oracles::Judge;
use crate::oracles::testing::{Run, run};
use seaworthy_record::raft::{Protocol, Shown, WithoutQuorum};
use seaworthy_record::record::{Directive, Intervention, MessageFacts, NodeRules, Record, Role};
use seaworthy_record::violation::{Property, RuleId};
use sim_core::{Fault, MessageId, Observer, ProcessId, Span, Stamp, VirtualTime, WriteId};

const MS: fn(u64) -> Span = Span::from_millis;

const PAPER: Protocol = Protocol {
    shown: Shown::State,
    heartbeat: Span::from_millis(50),
    election_timeout: (Span::from_millis(150), Span::from_millis(300)),
    write_notice: Span::ZERO,
    pre_vote: false,
    without_quorum: WithoutQuorum::Unknown,
    is_sticky: false,
    lease_reads: false,
    has_priority: false,
    uncommitted_bytes: None,
    in_flight_messages: None,
    starts_elections: false,
    heartbeats_end: None,
};

/// A run whose time passes only when it waits.
#[derive(Clone)]
struct Script {
    run: Run,
    times: Vec<VirtualTime>,
    now: VirtualTime,
}

/// Returns three nodes that have just started.
fn started(protocol: Protocol) -> Script {
    let rules = Directive::Rules(vec![NodeRules { protocol: Some(protocol), ..NodeRules::default() }; 3]);
    let script = Script { run: run(3), times: Vec::new(), now: VirtualTime::ZERO };
    script.direct(rules).does(Run::boot_all).wait(200)
}

/// Returns a cluster in which node 0 leads term 2, and all have stored and committed one entry.
fn led(protocol: Protocol) -> Script {
    let elected = started(protocol).elect(0, 2).does(|run| run.lead(0, "a"));
    let stored = elected.does(|run| run.receive(0, 1, 1).settle(1).receive(0, 2, 1).settle(2));
    let acknowledged = stored.pass(1, 0, accepted(2, 1)).pass(2, 0, accepted(2, 1));
    let script = (0..3).fold(acknowledged, |script, node| script.commit(node, 1)).wait(1);
    assert_eq!(script.broken(), None);
    script
}

/// Returns that cluster after some rounds of heartbeats. Node 1 has just answered the last one.
fn steady(protocol: Protocol) -> Script {
    led(protocol)
        .repeat(9, |script, _| script.wait(50).pass(0, 1, append(2, 0, 1)).pass(1, 0, accepted(2, 1)))
}

const fn accepted(term: u64, match_index: u64) -> MessageFacts {
    MessageFacts::AppendEntriesAccepted { term, match_index }
}

const fn refused(term: u64) -> MessageFacts {
    MessageFacts::AppendEntriesRefused { term, prev_index: 1, conflict_index: 1, conflict_term: None }
}

/// Returns AppendEntries that follows the entry of [`led`].
const fn append(term: u64, entries: u32, commit: u64) -> MessageFacts {
    MessageFacts::AppendEntries { term, prev_index: 1, prev_term: 2, entries, commit }
}

impl Script {
    fn does(self, action: impl FnOnce(Run) -> Run) -> Self {
        let Self { run, mut times, now } = self;
        let run = action(run);
        times.resize(run.history.len(), now);
        Self { run, times, now }
    }

    fn record(self, record: Record) -> Self {
        self.does(|run| run.record(record))
    }

    fn direct(self, directive: Directive) -> Self {
        self.record(Record::Declared { note: directive.into() })
    }

    fn intervene(self, node: u16, kind: Intervention) -> Self {
        self.direct(Directive::Intervention { node: ProcessId(node), kind })
    }

    fn inject(self, fault: Fault) -> Self {
        self.record(Record::Injected { fault })
    }

    fn wait(self, milliseconds: u64) -> Self {
        Self { now: self.now.after(MS(milliseconds)), ..self }
    }

    fn repeat(self, count: u64, step: impl Fn(Self, u64) -> Self) -> Self {
        (0..count).fold(self, step)
    }

    fn send(self, from: u16, to: u16, facts: MessageFacts) -> Self {
        self.does(|run| run.send(from, to, facts))
    }

    fn deliver(self, from: u16, to: u16, facts: MessageFacts) -> Self {
        let from = ProcessId(from);
        let to = ProcessId(to);
        let id = MessageId { from, to, kind: facts.kind(), copy: 0, ordinal: 0, epoch: facts.term() };
        self.record(Record::Delivered { id, facts })
    }

    /// Sends a message that arrives at once.
    fn pass(self, from: u16, to: u16, facts: MessageFacts) -> Self {
        self.send(from, to, facts).deliver(from, to, facts)
    }

    /// Begins a write that never ends.
    fn block(self, node: u16) -> Self {
        self.record(Record::WriteIssued { process: ProcessId(node), write: WriteId(1_000) })
    }

    fn commit(self, node: u16, index: u64) -> Self {
        self.does(|run| run.commit(node, index).apply(node))
    }

    fn role(self, node: u16, role: Role, term: u64) -> Self {
        self.does(|run| run.role(node, role, term))
    }

    /// Returns the request of a candidate.
    fn request(&self, node: u16, term: u64) -> MessageFacts {
        let log = &self.run.node(node).log;
        crate::oracles::testing::request_vote(term, log.last_index(), log.last_term())
    }

    /// Lets a voter receive the request of a candidate, and send its vote.
    fn vote(self, voter: u16, term: u64, candidate: u16) -> Self {
        let request = self.request(candidate, term);
        self.deliver(candidate, voter, request).does(|run| run.votes(voter, term, candidate))
    }

    /// Lets a node campaign, and receive the vote of the next node.
    fn win_vote(self, node: u16, term: u64) -> Self {
        let voter = (node + 1) % 3;
        let voted = self.does(|run| run.candidate(node, term)).vote(voter, term, node);
        voted.deliver(voter, node, crate::oracles::testing::grant(term))
    }

    fn elect(self, node: u16, term: u64) -> Self {
        self.win_vote(node, term).role(node, Role::Leader, term)
    }

    fn judge(&self) -> Judge {
        // The deadlines are checked once in an election timeout, so a suspicion may take that long.
        let paused = (0..3).fold(self.clone().wait(1), |script, node| {
            script.record(Record::Paused { process: ProcessId(node) })
        });
        let Self { run, times, .. } = paused.wait(1_000).direct(Directive::end(None));

        let mut judge = Judge::new(3);
        for ((stamp, record), at) in run.history.iter().zip(times) {
            judge.observe(Stamp { at, ..*stamp }, record);
        }
        judge
    }

    /// Returns the rule of a step that the run breaks.
    fn broken(&self) -> Option<RuleId> {
        let judge = self.judge();
        judge.verdict().get(judge.violations().len())?.rule_id()
    }

    #[track_caller]
    fn breaks(&self, rule: RuleId) {
        assert_eq!(self.broken(), Some(rule));
    }

    #[track_caller]
    fn passes(&self) {
        assert_eq!(self.broken(), None);
    }
}

/// Returns a run in which node 1 votes for a candidate with an empty log.
fn with_wrong_vote(protocol: Protocol) -> Script {
    let request = crate::oracles::testing::request_vote(3, 0, 0);
    led(protocol).deliver(2, 1, request).does(|run| run.votes(1, 3, 2))
}

#[test]
fn a_broken_rule_lets_the_run_go_on_and_comes_after_the_harm() {
    let wrong = with_wrong_vote(PAPER);
    assert_eq!(wrong.judge().violations(), []);

    let harmed = wrong.role(2, Role::Leader, 2).judge().verdict();
    assert_eq!(harmed[0].property, Property::ElectionSafety);
    assert_eq!(harmed.last().unwrap().rule_id(), Some(RuleId::VoteForOlderLog));
}

#[test]
fn a_rule_is_off_where_the_records_show_too_little_and_the_judge_says_so() {
    assert_eq!(led(PAPER).judge().conformance_gap(), None);

    let program = with_wrong_vote(Protocol { shown: Shown::Roles, ..PAPER });
    program.passes();
    assert!(program.judge().conformance_gap().is_some());

    let undescribed = started(PAPER).pass(0, 1, MessageFacts::other("Ballot", 0)).role(0, Role::Leader, 1);
    assert!(undescribed.judge().conformance_gap().is_some());
    assert_eq!(undescribed.judge().conformance_count(), 0);

    let partly_described = led(PAPER).pass(1, 0, MessageFacts::other("Stored", 0));
    assert!(partly_described.judge().conformance_gap().is_some());
}

#[test]
fn a_broken_rule_hides_no_other_one() {
    let wrong = MessageFacts::AppendEntries { term: 2, prev_index: 1, prev_term: 1, entries: 0, commit: 1 };
    let judge = with_wrong_vote(PAPER).send(0, 1, wrong).send(0, 2, wrong).judge();
    let rules = Vec::from_iter(judge.verdict().iter().filter_map(|violation| violation.rule_id()));
    assert_eq!(rules[judge.violations().len()..], [RuleId::VoteForOlderLog, RuleId::WrongPreviousTerm]);
}

#[test]
fn a_crash_hides_a_wrong_step_only_if_the_node_had_no_time_to_explain_it() {
    let leads = started(PAPER).does(|run| run.candidate(0, 2)).role(0, Role::Leader, 2);
    leads.clone().wait(1).does(|run| run.crash(0)).breaks(RuleId::LeadsWithoutGrants);
    leads.does(|run| run.crash(0)).passes();
}
