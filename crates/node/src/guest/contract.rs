//! Refuses actions that no host could carry out. Whether they are correct Raft is for the oracles to say.

use super::writes::Writes;
use crate::{
    Action, Configuration, EntryKind, Envelope, LogIndex, MessageFacts, NodeId, Refusal, Report, Snapshot,
    Start, Timer, Write,
};
use seaworthy_record::record::DeathKind;

/// The most starts of a timer in a row with a delay far below the heartbeat interval. Such a run would seem
/// to hang.
const SHORT_DELAYS_MAX: u32 = 100;

/// Ends the messages that ids from 1 cause.
const IDS_HINT: &str = " (if its ids start at 1, declare the convention `ids_from_one`)";

/// Stops a node for an action that cannot be carried out. `what` continues the sentence "the node …".
#[cold]
#[track_caller]
pub(super) fn invalid(what: &str) -> ! {
    DeathKind::InvalidAction.raise(format!("invalid action: the node {what}"))
}

/// What the checks must remember.
#[derive(Clone, Debug)]
pub(super) struct Contract {
    id: NodeId,
    nodes: u16,
    /// The longest delay that each timer was last set to; 0 if it has not been set since the start.
    delays: [u64; Timer::ALL.len()],
    /// A delay below this is suspected to be in the wrong unit.
    delay_min: u64,
    /// How often in a row each timer was started with such a delay.
    short_delays: [u32; Timer::ALL.len()],
    /// The last index that the state machine was given.
    applied: LogIndex,
    /// The index of an installed snapshot that the node has yet to persist.
    pub(super) installed: Option<LogIndex>,
}

impl Contract {
    pub(super) fn new(start: &Start, nodes: u16, applied: LogIndex) -> Self {
        Self {
            id: start.id,
            nodes,
            delays: Default::default(),
            delay_min: (start.options.heartbeat_ns / 100).min(100_000),
            short_delays: Default::default(),
            applied,
            installed: None,
        }
    }

    /// Checks the next action. An error continues the sentence "the node …".
    #[inline]
    pub(super) fn check(&mut self, action: &Action<Envelope>, writes: &Writes) -> Result<(), String> {
        match action {
            Action::Send(to, _) if *to == self.id => Err(format!("sends a message to itself{IDS_HINT}")),
            Action::Send(
                _,
                Envelope {
                    facts: MessageFacts::ClientRequest { .. } | MessageFacts::ClientReply { .. }, ..
                },
            ) => Err("describes a message between nodes as one of a client".into()),
            Action::Send(node, _)
            | Action::Forward(node)
            | Action::Refuse(Refusal::NotLeader { leader: Some(node) })
            | Action::RefuseProposal(_, Refusal::NotLeader { leader: Some(node) })
            | Action::Report(Report::Vote { candidate: node, .. }) => self.check_node(*node),
            Action::Report(Report::Membership { membership, .. }) => self.check_members(membership),
            Action::Persist(write) => self.check_write(write, writes),

            Action::SetTimer(timer, range) if range.min_ns == 0 || range.min_ns > range.max_ns => {
                Err(format!(
                    "sets its {} timer to {}..{} ns: expected at least 1 ns, and the shorter delay first",
                    timer.name(),
                    range.min_ns,
                    range.max_ns
                ))
            }
            Action::SetTimer(timer, range) => {
                self.delays[*timer as usize] = range.max_ns;
                self.check_delay(*timer)
            }
            Action::RearmTimer(timer) if self.delays[*timer as usize] == 0 => {
                Err(format!("rearms its {} timer, which it has never set", timer.name()))
            }
            Action::RearmTimer(timer) => self.check_delay(*timer),

            Action::Report(Report::Appended { first, .. }) if first.0 > u64::MAX / 2 => {
                Err(format!("reports entries from index {first}, which no log reaches"))
            }
            Action::Apply(index, _) => {
                self.applied = *index;
                Ok(())
            }
            Action::Install(snapshot) => {
                self.applied = snapshot.index;
                self.installed = Some(snapshot.index);
                self.check_members(&snapshot.membership)
            }
            _ => Ok(()),
        }
    }

    fn check_delay(&mut self, timer: Timer) -> Result<(), String> {
        let delay = self.delays[timer as usize];
        let count = &mut self.short_delays[timer as usize];
        *count = if delay < self.delay_min && timer != Timer::Batch { *count + 1 } else { 0 };
        if *count > SHORT_DELAYS_MAX {
            return Err(format!(
                "keeps setting its {} timer to {delay} ns: is that meant in another unit?",
                timer.name()
            ));
        }
        Ok(())
    }

    fn check_node(&self, node: NodeId) -> Result<(), String> {
        if node.0 < self.nodes {
            return Ok(());
        }
        let hint = if node.0 == self.nodes { IDS_HINT } else { "" };
        Err(format!("names node {node}, but the nodes are numbered 0 to {}{hint}", self.nodes - 1))
    }

    fn check_members(&self, configuration: &Configuration) -> Result<(), String> {
        configuration.members().try_for_each(|member| self.check_node(member))
    }

    fn check_write(&self, write: &Write, writes: &Writes) -> Result<(), String> {
        if let Some(vote) = write.hard.and_then(|hard| hard.vote) {
            self.check_node(vote)?;
        }

        let mut base = writes.state.base.0;
        let mut last = writes.state.last_index();
        if let Some(snapshot) = &write.snapshot {
            self.check_snapshot(snapshot, writes)?;
            if !writes.holds(snapshot.index, snapshot.term) {
                base = snapshot.index;
                last = snapshot.index;
            }
        }

        if let Some(log) = &write.log {
            if log.first <= base || log.first > last.next() {
                let first = log.first;
                let lowest = base.next();
                let highest = last.next();
                return Err(format!("writes its log from index {first}: expected {lowest} to {highest}"));
            }
            last = log.first.prev().advanced_by(log.entries.len());
            for entry in log.entries.as_slice() {
                if let EntryKind::Change(configuration) = &entry.kind {
                    self.check_members(configuration)?;
                }
            }
        }

        if write.compact > last {
            return Err(format!(
                "compacts its log up to {}, but has written it only up to {last}",
                write.compact
            ));
        }
        Ok(())
    }

    fn check_snapshot(&self, snapshot: &Snapshot, writes: &Writes) -> Result<(), String> {
        let Snapshot { index, term, .. } = *snapshot;
        let is_same = writes.state.snapshot.as_deref() == Some(snapshot);
        if index <= writes.snapshot_index() && !is_same {
            return Err(format!(
                "persists a snapshot up to {index} after one up to {}",
                writes.snapshot_index()
            ));
        }

        if index > self.applied {
            return Err(format!(
                "persists a snapshot up to {index} that it has not installed: install it first"
            ));
        }
        if self.installed != Some(index) && !writes.holds(index, term) {
            return Err(format!(
                "persists its snapshot up to {index}, but has written no entry of term {term} there"
            ));
        }

        self.check_members(&snapshot.membership)
    }
}
