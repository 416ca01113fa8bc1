//! Seaworthy's own Raft node behind the trait.

mod facts;

use crate::{
    BUILTIN, Configuration, Declaration, Durable, Entry, Event, Feature, Host, Implementation, LogIndex,
    MessageFacts, Node, NodeId, Report, Start, Term,
};
use raft_node::{AppendResult, Config, Entries, EntryKind, Input, Message, Output, Outputs, RaftNode, Write};

/// Seaworthy's own node.
#[derive(Clone, Debug)]
pub struct Builtin {
    raft: RaftNode,
    /// Empty between events; kept to reuse its memory.
    outputs: Outputs,
}

/// How the built-in node starts.
#[derive(Clone, Copy, Debug, Default)]
pub struct BuiltinSettings {
    /// Whether the state on the disk is durable only with write 0; see [`RaftNode::start_repairing`].
    pub is_repairing: bool,
    /// Whether a node that is not in the initial configuration knows it anyway.
    pub knows_initial_members: bool,
}

/// The placeholder for a message that was moved out of the outputs.
const SENT: Message = Message::TimeoutNow { term: Term(0) };

/// Sends a message of the outputs, and leaves one in its place that owns no memory.
///
/// Rebuilds the two most frequent messages from their fields: the host then knows the variant at compile
/// time, and no copy stalls on recent stores.
#[inline(always)]
fn send(to: NodeId, message: &mut Message, host: &mut impl Host<Message>) {
    match *message {
        Message::AppendEntriesResponse {
            term,
            round,
            holds,
            result: AppendResult::Accepted { match_index },
        } => {
            let result = AppendResult::Accepted { match_index };
            host.send(to, Message::AppendEntriesResponse { term, round, holds, result });
        }

        Message::AppendEntries {
            term,
            prev_log_index,
            prev_log_term,
            entries: Entries::None,
            leader_commit,
            round,
        } => {
            let entries = Entries::None;
            host.send(
                to,
                Message::AppendEntries { term, prev_log_index, prev_log_term, entries, leader_commit, round },
            );
        }

        _ => host.send(to, core::mem::replace(message, SENT)),
    }
}

/// Returns the first entry of a disk that is missing or different in a log that begins after `base`.
fn first_dropped(disk: &Durable, base: LogIndex, log: &[Entry]) -> Option<LogIndex> {
    let mut in_memory = log.iter();
    let mut on_disk = (disk.base.0.0 + 1..).map(LogIndex).zip(&disk.log).filter(|(index, _)| *index > base);
    on_disk.find(|(_, entry)| in_memory.next() != Some(*entry)).map(|(index, _)| index)
}

impl Builtin {
    /// Returns it as an implementation like any other.
    #[must_use]
    pub fn implementation() -> Implementation {
        let declaration = Declaration::new(BUILTIN, env!("CARGO_PKG_VERSION"));
        Implementation::new::<Self>(
            declaration.with_features(Feature::ALL.iter().copied()),
            BuiltinSettings::default(),
        )
    }

    /// Returns the Raft node.
    #[inline]
    #[must_use]
    pub const fn raft(&self) -> &RaftNode {
        &self.raft
    }

    /// Handles [`Event::Message`] without moving the message, and leaves it in an unspecified state.
    #[inline(always)]
    pub fn receive(&mut self, from: NodeId, message: &mut Message, host: &mut impl Host<Message>) {
        self.raft.step_message(host.now(), from, message, &mut self.outputs);
        if !self.outputs.is_empty() {
            self.perform(host);
        }
    }

    /// Passes the outputs on. In place: outputs are large, and moving one costs as much as handling it.
    fn perform(&mut self, host: &mut impl Host<Message>) {
        // The frequent outputs are emptied while their variant is known.
        let mut may_own_memory = false;
        for output in &mut self.outputs {
            match output {
                Output::Send { to, message } => send(*to, message, host),
                Output::Persist { write, .. } => {
                    let view = self.raft.view();
                    host.persist_from(write, (view.base, view.log));
                    let Write { hard: _, snapshot, log, compact: _ } = write;
                    *snapshot = None;
                    *log = None;
                }
                Output::RearmTimer(timer) => host.rearm_timer(*timer),
                Output::Event(report) => {
                    host.report(report);
                    match report {
                        Report::Appended { first: _, entries } => *entries = Entries::None,
                        Report::Committed(_) => {}
                        _ => may_own_memory = true,
                    }
                }
                Output::Apply { index, entry } => {
                    host.apply(*index, entry);
                    entry.kind = EntryKind::Noop;
                }
                Output::SetTimer { timer, range } => host.set_timer(*timer, *range),
                Output::CancelTimer(timer) => host.cancel_timer(*timer),
                Output::Accepted { index, term } => host.accept(*index, *term),
                Output::Refused { reason } => host.refuse(*reason),
                Output::Forwarded { to } => host.forward(*to),
                Output::Install { snapshot } => {
                    host.install(snapshot);
                    may_own_memory = true;
                }
                Output::ReadReady { id, index } => host.serve_read(*id, *index),
                Output::ReadRefused { id, .. } => host.refuse_read(*id),
            }
        }

        if may_own_memory {
            self.outputs.clear();
        } else {
            // No output owns memory now, so skip the destructors.
            self.outputs.drain(..).for_each(core::mem::forget);
        }
    }
}

impl Node for Builtin {
    type Message = Message;
    type Settings = BuiltinSettings;

    fn start(settings: &BuiltinSettings, start: &Start, host: &mut impl Host<Message>) -> Self {
        let knows = settings.knows_initial_members || start.configuration.contains(start.id);
        let membership = if knows { start.configuration.clone() } else { Configuration::default() };
        let config = Config { id: start.id, membership, options: start.options.clone() };
        let begin = if settings.is_repairing { RaftNode::start_repairing } else { RaftNode::start };
        let mut outputs = Outputs::with_capacity(16);
        let raft = begin(config, &start.durable, host.now(), &mut outputs);
        // The state machine has the snapshot from the disk already.
        outputs.retain(|output| !matches!(output, Output::Install { .. }));
        // The checks take the log in memory for that of the disk, unless they learn of a difference.
        let view = raft.view();
        if let Some(from) = first_dropped(&start.durable, view.base.0, view.log) {
            host.report(&Report::Truncated { from });
        }

        let mut node = Self { raft, outputs };
        node.perform(host);
        node
    }

    // Inlined, so that the kind of event is known and nothing is converted at run time.
    #[inline(always)]
    fn handle(&mut self, event: Event<Message>, host: &mut impl Host<Message>) {
        let input = match event {
            Event::Message { from, mut message } => return self.receive(from, &mut message, host),
            Event::Timer(timer) => Input::TimerFired(timer),
            Event::Durable(id) => Input::Persisted(id),
            Event::Propose(command) => Input::Propose(command),
            Event::Campaign => Input::Campaign,
            Event::Applied(index) => Input::Applied(index),
            Event::Read { id, mode } => Input::Read { id, mode },
            Event::Transfer { to } => Input::Transfer { to },
            Event::HandOver { among } => Input::HandOver { among },
            Event::Change(request) => Input::Change(request),
            Event::SnapshotTaken { index, data } => Input::Snapshot { index, data },
            Event::Compact { keep } => Input::Compact { keep },
            Event::SendSnapshot { to } => Input::SendSnapshot { to },
            Event::ForgetLeader => Input::ForgetLeader,
            Event::Unreachable(node) => Input::Unreachable(node),
            Event::Tick | Event::Reconnected(_) | Event::Administer(_) => return,
        };

        self.raft.step(host.now(), input, &mut self.outputs);
        self.perform(host);
    }

    fn leader(&self) -> Option<NodeId> {
        self.raft.view().leader
    }

    #[inline(always)]
    fn describe(message: &Message) -> MessageFacts {
        facts::facts(message)
    }

    fn size(message: &Message) -> u32 {
        message.bytes()
    }

    fn set_term(message: &mut Message, new: Term) {
        if let Message::RequestVoteResponse { term, .. } | Message::AppendEntries { term, .. } = message {
            *term = new;
        }
    }

    fn duplicate(&self) -> Option<Self> {
        Some(self.clone())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_log_of_a_node_that_starts_is_compared_with_its_disk() {
        let log = [1, 2, 3].map(|term| Entry { term: Term(term), kind: EntryKind::Noop });
        let disk = Durable { base: (LogIndex(4), Term(1)), log: log.to_vec(), ..Durable::default() };
        let dropped = |base, log: &[Entry]| first_dropped(&disk, LogIndex(base), log).map(|index| index.0);
        assert_eq!([dropped(4, &log), dropped(5, &log[1..]), dropped(9, &[])], [None; 3]);
        assert_eq!([dropped(4, &log[1..]), dropped(5, &[]), dropped(4, &log[..2])], [5, 6, 7].map(Some));
    }
}
