//! The events that a search chooses from, and the scenario steps that cause them.
//!
//! A loss is no event: a message that a branch never delivers is lost. Likewise a node that gets no event is
//! down or paused.

use super::{Bounds, Variation};
use seaworthy_record::record::wording::{Fields, named_kind, named_processes};
use seaworthy_runner::adapter::{ELECTION, HEARTBEAT};
use seaworthy_runner::internals::{BranchState, Executor, all_nodes, running, state_of};
use seaworthy_scenario::{
    Crash, DeliverOne, Keep, MessageKind, Nodes, Propose, Read, ReadAnswer, ReadKind, Sleep, Step, Target,
    Tick, TimerKind,
};
use sim_core::disk::CrashKeeps;
use sim_core::{EventKind, MessageId, ProcessId, Span};

/// Something that can happen next.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum NextEvent {
    /// A message arrives, or a copy of it. `contents` is its hash.
    Message { id: MessageId, contents: u128, is_copy: bool },
    /// Something happens to one node.
    Node(ProcessId, Action),
    /// Time passes until the next batch, delayed apply or notification of a disk is due.
    Delay(Span),
    /// More than the longest election timeout passes.
    Wait,
}

/// What can happen to a node without a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Action {
    Write,
    Apply,
    Start,
    ElectionTimeout,
    Heartbeat,
    /// A crash that loses all unsynced data, and a restart.
    Crash,
    /// A crash that keeps what the disk's crash mode draws, and a restart.
    PartialCrash,
    Proposal,
    Read,
}

impl NextEvent {
    /// Returns every event that the bounds allow in a state after some interventions, in a fixed order.
    pub(super) fn all(branch: &BranchState<'_>, interventions: u8, bounds: &Bounds) -> Vec<Self> {
        let sim = &branch.sim;
        let may = |variation| interventions < bounds.interventions && bounds.varies(variation);
        let mut events = Vec::new();
        for &(id, contents) in branch.messages().iter().filter(|(id, _)| sim.is_up(id.to)) {
            events.push(Self::Message { id, contents, is_copy: false });
            if may(Variation::Duplicates) {
                events.push(Self::Message { id, contents, is_copy: true });
            }
        }

        let mut nodes = 0;
        for node in all_nodes(sim) {
            nodes += 1;
            let Some(process) = running(sim, node) else {
                events.push(Self::Node(node, Action::Start));
                continue;
            };

            let leads = state_of(sim, node).leads();
            let writes = sim.syncs_stalled(node) > 0;
            let may_fire = |timer| may(Variation::Timeouts) && sim.timer_deadline(node, timer).is_some();
            let may_keep = writes && sim.crash_mode(node).kept != CrashKeeps::Nothing;
            let actions = [
                (Action::Write, writes),
                (Action::Apply, process.is_held() && process.unapplied() > 0),
                (Action::ElectionTimeout, may_fire(ELECTION)),
                (Action::Heartbeat, may_fire(HEARTBEAT)),
                (Action::Crash, may(Variation::Crashes)),
                (Action::PartialCrash, may(Variation::Crashes) && may_keep),
                (Action::Proposal, may(Variation::Proposals) && leads),
                (Action::Read, may(Variation::Reads) && leads),
            ];
            events.extend(
                actions.into_iter().filter(|(_, can)| *can).map(|(action, _)| Self::Node(node, action)),
            );
        }

        events.extend(sim.next_unheld(nodes).map(|due| Self::Delay(due.since(sim.now()))));
        events.extend(may(Variation::Waits).then_some(Self::Wait));
        events
    }

    /// Whether the event counts against [`Bounds::interventions`].
    pub(super) const fn is_intervention(self) -> bool {
        match self {
            Self::Message { is_copy, .. } => is_copy,
            Self::Node(_, action) => !matches!(action, Action::Write | Action::Apply | Action::Start),
            Self::Delay(_) => false,
            Self::Wait => true,
        }
    }

    /// Returns the steps that cause the event now.
    pub(super) fn steps(self, executor: &Executor<'_>) -> Vec<Step> {
        match self {
            Self::Message { id, is_copy, .. } => {
                let [from, to] = [id.from, id.to].map(|process| executor.driver.memory.clients.name(process));
                let kind = MessageKind::from_index(id.kind);
                let term = Some(id.epoch);
                let nth = Some(id.ordinal);
                vec![Step::DeliverOne(DeliverOne { from, to, kind, term, nth, copy: is_copy })]
            }
            Self::Node(node, action) => action.steps(node, executor),
            Self::Delay(span) => vec![Step::Sleep(Sleep::For(span))],
            Self::Wait => vec![Step::Sleep(Sleep::For(wait(executor)))],
        }
    }

    /// Describes the event, which is possible in `branch`.
    pub(super) fn describe(self, branch: &BranchState<'_>, executor: &Executor<'_>) -> String {
        let name = |process| named_processes(&[process], executor.driver.scenario.nodes);
        match self {
            Self::Message { id, is_copy, .. } => {
                let copy = if is_copy { "a copy of " } else { "" };
                let pending = branch.sim.pending_events().into_iter().find_map(|event| match event.what {
                    EventKind::Message { id: held, facts } if held == id => Some(facts.noun(Fields::Most)),
                    _ => None,
                });
                let what = pending.unwrap_or_else(|| named_kind(id.kind));
                format!("{} receives {copy}{what} from {}", name(id.to), name(id.from))
            }
            Self::Node(node, action) => format!("node {node} {}", action.describe()),
            Self::Delay(span) => format!("{span} pass"),
            Self::Wait => format!("{} pass", wait(executor)),
        }
    }
}

/// Returns the length of a wait.
fn wait(executor: &Executor<'_>) -> Span {
    let timeouts =
        (0..executor.driver.scenario.nodes).map(|node| executor.driver.options_of(node).election_timeout.1);
    timeouts.fold(Span::ZERO, Span::max).plus(Span::from_millis(1))
}

impl Action {
    fn steps(self, node: ProcessId, executor: &Executor<'_>) -> Vec<Step> {
        let nodes = Target::Node(node.0);

        vec![match self {
            Self::Write => Step::CompleteWrite(Nodes { nodes }),
            Self::Apply => Step::CompleteApply(Nodes { nodes }),
            Self::Start => Step::Restart(Nodes { nodes }),
            Self::ElectionTimeout => Step::Tick(Tick { nodes, timer: TimerKind::Election }),
            Self::Heartbeat => Step::Tick(Tick { nodes, timer: TimerKind::Heartbeat }),
            Self::Crash | Self::PartialCrash => {
                let keep = (self == Self::Crash).then_some(Keep::Lose);
                return vec![
                    Step::Crash(Crash { keep, ..Crash::of(nodes.clone()) }),
                    Step::Restart(Nodes { nodes }),
                ];
            }
            Self::Proposal => {
                // The command depends only on the node, so that the order of other events does not change it.
                let state = state_of(&executor.driver.sim, node);
                let command = format!("x{node}-{}-{}", state.term, state.log.last_index() + 1);
                Step::Propose(Propose { to: nodes, ..Propose::to_leader(command) })
            }
            Self::Read => Step::Read(Read {
                at: nodes,
                kind: if executor.driver.options_of(node.0).lease_reads {
                    ReadKind::Lease
                } else {
                    ReadKind::ReadIndex
                },
                key: None,
                expect: ReadAnswer::Any,
                at_least_index: None,
                within: Span::ZERO,
                bind: None,
            }),
        }]
    }

    const fn describe(self) -> &'static str {
        match self {
            Self::Write => "completes a write",
            Self::Apply => "applies an entry",
            Self::Start => "starts",
            Self::ElectionTimeout => "has an election timeout",
            Self::Heartbeat => "has a heartbeat timeout",
            Self::Crash => "crashes, loses any unsynced data and restarts",
            Self::PartialCrash => "crashes during a write and restarts",
            Self::Proposal => "receives a proposal",
            Self::Read => "receives a read",
        }
    }
}
