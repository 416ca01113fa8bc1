//! The runs that show a node's design. Their scenarios have the abbreviations of the steps.

use crate::node_check::advice::Mistake;
use crate::node_check::evidence::Evidence;
use crate::node_check::steps::{LONG_TIMEOUTS, Step, THREE_VOTERS};
use seaworthy_node::{Action, Declaration, Difference, Entry, EntryKind, Feature, Report, Write};
use seaworthy_record::record::{Hash64, Note, Role};
use seaworthy_record::violation::Property;

/// What an observation calls for.
#[derive(Clone, Copy)]
pub(super) enum Remedy {
    Declare(Difference),
    Withdraw(Difference),
    /// A change of the adapter.
    Adapt,
}

/// A run that shows one trait of a design.
pub(super) struct Probe {
    pub(super) remedy: Remedy,
    /// What the node did, if the run shows the trait.
    pub(super) what: &'static str,
    /// Advice besides the remedy.
    pub(super) more: &'static str,
    pub(super) is_for: fn(&Declaration) -> bool,
    pub(super) step: Step,
    /// The number of runs, all of which must show the trait.
    pub(super) seeds: u64,
    pub(super) shows: fn(&Evidence) -> bool,
}

const fn run(name: &'static str, steps: &'static str) -> Step {
    Step::new(name, "a trait of the design", Mistake::Difference).run(steps)
}

/// Returns a probe for a difference that a node has if it passes the scenario.
const fn probe(difference: Difference, what: &'static str, steps: &'static str) -> Probe {
    let step = run(difference.name(), steps);
    Probe {
        remedy: Remedy::Declare(difference),
        what,
        more: "",
        is_for: |_| true,
        step,
        seeds: 1,
        shows: passes,
    }
}

impl Probe {
    const fn with(self, fields: &'static str) -> Self {
        Self { step: self.step.with(fields), ..self }
    }
}

const FIRST_TERM: &str = "LEADER";

const SECOND_ELECTION: &str = r#"{ "elect": 0 }, { "sleep": "500ms" }, { "crash": 0 }, { "elect": 1 }"#;

const WITH_PRE_VOTES: &str = r#""raft": { "election_timeout": ["10s", "20s"], "pre_vote": true },"#;

pub(super) const PROBES: &[Probe] = &[
    probe(
        Difference::OwnTimers,
        "a node asked for votes while the scenario held its election timer",
        // A node may campaign at its start, without a timer.
        r#"{ "hold_timers": "all" }, { "isolate": 0 }, { "sleep": "100ms" }, { "mark": "held" },
        { "until": { "that": { "messages": { "from": 0, "since": "held", "at_least": 1 } }, "within": "2s" } }"#,
    ),
    probe(
        Difference::OwnTimers,
        "the leader kept sending while the scenario held its heartbeat timer",
        r#"LEADER, { "hold_timers": "all" }, { "sleep": "500ms" }, { "mark": "held" },
        { "until": { "that": { "messages": { "from": "l", "since": "held", "at_least": 10 } }, "within": "1s" } }"#,
    ),
    probe(
        Difference::OwnTimers,
        "a node started no election when the scenario fired its election timer early",
        r#"{ "hold": "all" }, { "sleep": "100ms" }, { "tick": { "nodes": 0, "timer": "election" } },
        { "always": { "that": { "role": { "of": 0, "is": "follower" } }, "during": "1s" } },
        { "assert": { "messages": { "from": 0, "at_most": 0 } } }"#,
    )
    .with(LONG_TIMEOUTS),
    probe(
        Difference::AlwaysPreVotes,
        "an isolated node asked for votes without raising its term, while `pre_vote` was off",
        r#"{ "isolate": 0 }, { "sleep": "3s" }, { "assert": { "not": { "term": { "of": 0, "at_least": 2 } } } }"#,
    ),
    probe(
        Difference::StickyLeader,
        "a follower did not win an election while the other follower had a leader",
        r#"{ "elect": 0 }, { "sleep": "500ms" }, { "cut": { "from": 0, "to": 1 } }, { "cut": { "from": 1, "to": 0 } },
        { "sleep": "100ms" }, { "campaign": 1 },
        { "always": { "that": { "not": { "role": { "of": 1, "is": "leader" } } }, "during": "1s" } }"#,
    )
    .with(LONG_TIMEOUTS),
    Probe {
        is_for: |node| node.differs(Difference::StickyLeader),
        // A random timeout is sometimes as short as the lease.
        seeds: 2,
        shows: has_follower_timed_out,
        ..probe(
            Difference::StickyUntilTimeout,
            "a follower refused votes for longer than an election timeout, until it timed out itself",
            SECOND_ELECTION,
        )
        .with(LONG_TIMEOUTS)
    },
    Probe {
        is_for: |node| node.has(Feature::PreVote),
        shows: misses_expectation,
        ..probe(Difference::StickyLeader, "a follower kept refusing pre-votes", SECOND_ELECTION)
            .with(WITH_PRE_VOTES)
    },
    Probe {
        is_for: |node| node.has(Feature::PreVote) && node.differs(Difference::StickyLeader),
        shows: misses_expectation,
        ..probe(
            Difference::StickyUntilTimeout,
            "a follower refused pre-votes for longer than an election timeout",
            SECOND_ELECTION,
        )
        .with(WITH_PRE_VOTES)
    },
    probe(
        Difference::AlwaysChecksQuorum,
        "an isolated leader stepped down while `check_quorum` was off",
        r#"LEADER, { "isolate": "l" },
        { "until": { "that": { "not": { "role": { "of": "l", "is": "leader" } } }, "within": "3s" } }"#,
    ),
    probe(
        Difference::PausesWithoutQuorum,
        "an isolated leader kept its role, but refused a command",
        r#"LEADER, COMMIT_X, { "isolate": "l" }, { "sleep": "3s" }, { "assert": { "role": { "of": "l", "is": "leader" } } },
        { "propose": { "to": "l", "command": "y", "expect": "refused" } }"#,
    ),
    probe(
        Difference::SlowStart,
        "a new leader refused a command before its followers had answered it",
        r#"{ "until": { "that": "single_leader", "bind": "l" } }, { "hold": "all" },
        { "propose": { "to": "l", "command": "x", "expect": "refused" } }"#,
    ),
    Probe {
        is_for: |node| !node.has(Feature::OptionalNoop),
        shows: |evidence| matches!(first_entry(evidence), Some(EntryKind::Noop)),
        ..probe(Difference::AlwaysNoop, "a new leader appended an empty entry", FIRST_TERM)
    },
    Probe {
        is_for: |node| !node.has(Feature::OptionalNoop),
        shows: |evidence| matches!(first_entry(evidence), Some(EntryKind::Change(_))),
        ..probe(
            Difference::AlwaysNoop,
            "a new leader appended an entry that repeats the configuration",
            FIRST_TERM,
        )
    },
    Probe {
        remedy: Remedy::Adapt,
        what: "a new leader appended a command that no client had proposed",
        more: "Scenarios count it as a client's command. Let the adapter pass it on as an empty entry, and \
               turn an empty entry back into it.",
        is_for: |_| true,
        step: run("first_entry_is_a_command", FIRST_TERM),
        seeds: 1,
        shows: |evidence| matches!(first_entry(evidence), Some(EntryKind::Command(_))),
    },
    Probe {
        remedy: Remedy::Withdraw(Difference::AlwaysNoop),
        what: "a new leader appended no entry",
        more: "",
        is_for: |node| !node.has(Feature::OptionalNoop),
        step: run("no_first_entry", FIRST_TERM),
        seeds: 1,
        shows: |evidence| passes(evidence) && first_entry(evidence).is_none(),
    },
    Probe {
        more: "Otherwise let the adapter keep an empty entry apart from an empty command, on the disk and in \
               messages.",
        shows: has_lost_empty_entry,
        ..probe(
            Difference::NoEmptyEntries,
            "an empty entry on the disk did not survive loading and replication",
            r#"{ "elect": 0 }, { "sleep": "500ms" }, COMMIT_X, SYNCED"#,
        )
        .with(
            r#""raft": { "election_timeout": ["10s", "20s"] },
            "initial": { "0": { "log": [1, 1] }, "1": { "log": [1, 1] }, "2": { "log": [1] } },"#,
        )
    },
    Probe {
        is_for: |node| node.has(Feature::ConfigurationChanges),
        step: run(
            "always_joint",
            r#"LEADER, COMMIT_X, { "change": "+3" }, { "until": { "that": { "joint": { "of": "l" } }, "within": "2s" } }"#,
        )
        .nodes(4)
        .with(THREE_VOTERS),
        ..probe(Difference::AlwaysJoint, "the leader added one voter through a joint configuration", "")
    },
];

fn passes(evidence: &Evidence) -> bool {
    evidence.outcome.violation().is_none()
}

/// Returns whether a step has failed. A panic or a breach of safety shows no design.
fn misses_expectation(evidence: &Evidence) -> bool {
    evidence.outcome.violation().is_some_and(|violation| violation.property == Property::Expectation)
}

/// Returns the term of each leader, in the order of their elections.
fn terms_of_leaders(evidence: &Evidence) -> impl Iterator<Item = u64> {
    evidence.notes().filter_map(|(_, note)| match note {
        Note::Role { role: Role::Leader, term } => Some(*term),
        _ => None,
    })
}

/// Returns whether node 2 has campaigned unasked, or the second leader has missed the term after the first.
fn has_follower_timed_out(evidence: &Evidence) -> bool {
    let has_campaigned = evidence.notes().any(|(node, note)| {
        node.0 == 2 && matches!(note, Note::Role { role, .. } if *role != Role::Follower)
    });
    let mut terms = terms_of_leaders(evidence);
    terms.next().is_some_and(|first| has_campaigned || terms.next() != Some(first + 1))
}

/// Returns the first entry of a leader's term, in a run without proposals.
fn first_entry(evidence: &Evidence) -> Option<&EntryKind> {
    let term = terms_of_leaders(evidence).next()?;
    let actions = evidence.lives.iter().flat_map(|life| life.actions());
    let mut entries = actions.flat_map(|action| -> &[Entry] {
        match action {
            Action::Persist(Write { log: Some(log), .. }) => log.entries.as_slice(),
            Action::Report(Report::Appended { entries, .. }) => entries.as_slice(),
            _ => &[],
        }
    });
    entries.find(|entry| entry.term.0 == term).map(|entry| &entry.kind)
}

/// Returns whether a node has changed one of the two empty entries, or has failed on them.
fn has_lost_empty_entry(evidence: &Evidence) -> bool {
    let is_changed = evidence.notes().any(|(_, note)| {
        matches!(note, Note::Apply { index: 1..=2, command, .. } | Note::Append { index: 1..=2, command, .. }
            if *command != Hash64::NOOP)
    });
    if is_changed || passes(evidence) {
        return is_changed;
    }

    // The empty entries are at fault only if the same run passes with commands in their place.
    let node = evidence.implementation.declaration().clone().with_differences([Difference::NoEmptyEntries]);
    let mut scenario = evidence.scenario.clone();
    seaworthy_runner::adapt_written(&mut scenario, &node);
    Evidence::gather(&scenario, &evidence.implementation).is_ok_and(|evidence| passes(&evidence))
}
