//! Leaders that stall: until the next command, or after a long fault.

use crate::support::{passes, play, scenario};
use seaworthy::{Outcome, Run, Scenario};
use seaworthy_fuzz::{LIMITS, Strategy, draw_for, run_seed, within_model};
use seaworthy_node::{
    Builtin, BuiltinSettings, Declaration, Event, Feature, Host, Implementation, LocalTime, MessageFacts,
    Node, NodeId, Start, register,
};
use seaworthy_scenario::End;
use std::collections::BTreeMap;

type Message = <Builtin as Node>::Message;

/// For how many nanoseconds a command or an election keeps a lazy leader awake.
const AWAKE_NS: u64 = 400_000_000;

const AGREE: &str = "convergence: no_progress agree in end";
const COMMIT: &str = "convergence: no_progress commit in end";

/// When a leader ignores the responses to its entries.
#[derive(Clone, Copy, Debug)]
enum Flaw {
    None,
    /// When it has had no command for a while.
    Lazy,
    /// For good, once a follower has missed 64 commands.
    FullWindow,
}

/// The built-in node with a flaw.
#[derive(Clone)]
struct Stalling {
    node: Builtin,
    id: NodeId,
    flaw: Flaw,
    woken_at: LocalTime,
    /// The commands since it became the leader.
    commands: u64,
    /// For each follower, its highest match index, and the number of commands when that was reached.
    progress: BTreeMap<NodeId, (u64, u64)>,
}

impl Stalling {
    fn ignores(&mut self, from: NodeId, message: &Message, now: LocalTime) -> bool {
        let match_index = match Builtin::describe(message) {
            MessageFacts::AppendEntriesAccepted { match_index, .. } => match_index,
            MessageFacts::AppendEntriesRefused { .. } => 0,
            _ => return false,
        };
        let (highest, commands) = self.progress.entry(from).or_default();
        let is_ignored = match self.flaw {
            Flaw::None => false,
            Flaw::Lazy => now.0 > self.woken_at.0 + AWAKE_NS,
            Flaw::FullWindow => self.commands >= *commands + 64,
        };

        if !is_ignored && match_index > *highest {
            *highest = match_index;
            *commands = self.commands;
        }
        is_ignored
    }
}

impl Node for Stalling {
    type Message = Message;
    type Settings = Flaw;

    fn start(flaw: &Flaw, start: &Start, host: &mut impl Host<Message>) -> Self {
        let node = Builtin::start(&BuiltinSettings::default(), start, host);
        Self { node, id: start.id, flaw: *flaw, woken_at: host.now(), commands: 0, progress: BTreeMap::new() }
    }

    fn handle(&mut self, event: Event<Message>, host: &mut impl Host<Message>) {
        if self.leader() != Some(self.id) {
            self.woken_at = host.now();
            self.commands = 0;
            self.progress.clear();
        }

        match &event {
            Event::Propose(_) => {
                self.woken_at = host.now();
                self.commands += 1;
            }
            Event::Message { from, message } if self.ignores(*from, message, host.now()) => return,
            _ => {}
        }
        self.node.handle(event, host);
    }

    fn leader(&self) -> Option<NodeId> {
        self.node.leader()
    }

    fn describe(message: &Message) -> MessageFacts {
        Builtin::describe(message)
    }
}

fn stalling(flaw: Flaw) -> Declaration {
    let node = Declaration::new(&format!("stalling-{flaw:?}"), "1").with_features([Feature::OptionalNoop]);
    register(Implementation::new::<Stalling>(node.clone(), flaw));
    node
}

/// Returns a scenario in which the followers miss some commands, and then no more come.
fn missed_commands(flaw: Flaw, count: u32, agree_first: bool) -> Scenario {
    let fields = format!(
        r#""steps": [{{ "elect": 0 }}, {{ "sleep": "20ms" }},
             {{ "pin": {{ "message": {{ "from": "all but 0", "to": 0, "kind": "AppendEntriesResponse", "drop": true }} }} }},
             {{ "propose": {{ "command": "x", "count": {count} }} }}, {{ "sleep": "500ms" }}],
           "end": {{ "live": {{ "within": "8s", "agree_first": {agree_first} }} }}"#
    );
    Scenario { implementation: Some(stalling(flaw).label()), ..scenario(&fields) }
}

fn signature(outcome: &Outcome) -> Option<String> {
    outcome.violation().map(|violation| violation.signature().as_str().to_owned())
}

#[test]
fn a_stall_that_a_command_repairs_fails_only_if_the_cluster_must_agree_first() {
    let outcome = play(&missed_commands(Flaw::Lazy, 1, true));
    assert_eq!(signature(&outcome).as_deref(), Some(AGREE));
    assert_eq!(play(&missed_commands(Flaw::Lazy, 1, true)), outcome);

    assert_eq!(play(&missed_commands(Flaw::Lazy, 1, false)).violations, []);
    assert_eq!(play(&missed_commands(Flaw::None, 1, true)).violations, []);
}

#[test]
fn a_stall_that_no_command_repairs_is_the_same_failure_at_either_end() {
    for agree_first in [false, true] {
        let outcome = play(&missed_commands(Flaw::FullWindow, 64, agree_first));
        assert_eq!(signature(&outcome).as_deref(), Some(COMMIT));
    }
}

#[test]
fn a_leader_without_an_entry_of_its_term_need_not_commit_first() {
    passes(
        r#""raft": { "noop_on_election": false }, "steps": [{ "elect": 0 },
             { "cut": { "from": "all but 0", "to": 0 } }, { "propose": "x" }, { "sleep": "20ms" },
             { "crash": 0 }, { "elect": 1 }, { "sleep": "200ms" }, { "assert": { "not": { "committed": "x" } } }],
           "end": { "live": { "agree_first": true } }"#,
    );
}

#[test]
#[ignore = "slow"]
fn shrinking_keeps_the_demand_only_if_the_failure_needs_it() {
    for (flaw, count, is_needed) in [(Flaw::Lazy, 1, true), (Flaw::FullWindow, 64, false)] {
        let failing = missed_commands(flaw, count, true);
        let minimal = seaworthy_failure::shrink::shrink(&failing, 1, LIMITS).unwrap().unwrap().scenario;
        assert_eq!(matches!(minimal.end, End::Live(live) if live.agree_first), is_needed, "{flaw:?}");
    }
}

#[test]
#[ignore = "slow"]
fn the_default_search_finds_each_stall_and_accuses_no_correct_leader() {
    let failures = |flaw, campaign| {
        let node = stalling(flaw);
        (0..500).filter_map(move |index| {
            let drawn = within_model(draw_for(Strategy::Portfolio, run_seed(campaign, index), &node));
            signature(&Run::new(&drawn).limits(LIMITS).run().unwrap())
        })
    };

    for campaign in 1..=3 {
        assert!(failures(Flaw::Lazy, campaign).any(|found| found == AGREE), "{campaign}");
        assert_eq!(failures(Flaw::FullWindow, campaign).next().as_deref(), Some(COMMIT), "{campaign}");
    }
    assert_eq!(failures(Flaw::None, 1).next(), None);
}
