//! **Message sanity**: a message claims nothing that its sender's state and disk do not support.
//!
//! - The message's term is at most the sender's durable term (Raft Figure 2: persistent state is updated
//!   before responding).
//! - An accepted AppendEntries or an installed snapshot confirms no more than the sender's disk holds.
//! - Only the leader of the message's term sends AppendEntries, InstallSnapshot, TimeoutNow, or the index of
//!   a read. The commit index, snapshot or read index in it is one that the leader has reached.
//! - A candidate claims no longer log than it had when it became a candidate. The rules of a step demand
//!   more, but they are off for event files and Go programs.
//! - A node reports a command or read as done only up to the index that it has applied.
//!
//! Source: Raft Figure 2 and §5.1 to §5.3; the `appendEntriesVerifier` in the tests of hashicorp/raft.
//!
//! Messages are checked when they are sent. Later the sender may hold less: a leader of a later term may
//! remove what it confirmed.
//!
//! Not asserted:
//! - A sender of RequestVote is still a candidate, or still has the same log. The request waits for the vote
//!   to be durable, and meanwhile a leader of the same term may have truncated the log. A slow network has
//!   the same effect.
//! - A node that sends the index of a read still leads. It led when it confirmed the index, and a read may
//!   always see more.
//! - The message's term is the sender's *current* one.
//! - The term in a PreVote, or in a request to the leader or its refusal, is durable. These messages bind no
//!   node (thesis §9.6).
//! - The log that a follower confirms matches the leader's. Log matching and commit legality check that.
//!
//! Cost: three loads and comparisons per message; 16 bytes for each of the last 64 candidacies since a boot.

use super::durable_vote::asks_with_durable_log;
use super::{Moment, Oracle, Seen, Violations};
use crate::cluster_state::NodeState;
use seaworthy_record::record::{MESSAGE_KINDS, MessageFacts, Note, Record, Reply, Role};
use seaworthy_record::violation::{Facts, Property};
use sim_core::{Interest, MessageId, ProcessId, RecordKind, Stamp};

/// The oracle for [`Property::MessageSanity`].
#[derive(Clone, Debug, Hash)]
pub struct MessageSanity {
    /// By node.
    candidacies: Vec<Candidacies>,
}

/// The length of a node's log each time it became a candidate since it started, by term.
#[derive(Clone, Debug, Default, Hash)]
struct Candidacies {
    life: u32,
    /// The term that the node led last.
    led: Option<u64>,
    lengths: Vec<(u64, u64)>,
}

impl Candidacies {
    /// The maximum number of candidacies kept. If one is forgotten, its request may claim the log that the
    /// node has when it sends it.
    const COUNT_MAX: usize = 64;
}

impl MessageSanity {
    pub(super) fn new(nodes: u16) -> Self {
        Self { candidacies: vec![Candidacies::default(); usize::from(nodes)] }
    }

    /// Forgets the candidacies of a node that is replaced by a new one.
    pub(super) fn forget(&mut self, process: ProcessId) {
        self.candidacies[process.index()] = Candidacies::default();
    }

    fn of_this_life(&mut self, process: ProcessId, node: &NodeState) -> &mut Candidacies {
        let candidacies = &mut self.candidacies[process.index()];
        if candidacies.life != node.life {
            *candidacies = Candidacies { life: node.life, ..Candidacies::default() };
        }
        candidacies
    }

    fn add_candidacy(&mut self, process: ProcessId, node: &NodeState, term: u64) {
        let candidacies = self.of_this_life(process, node);
        if candidacies.lengths.len() == Candidacies::COUNT_MAX {
            candidacies.lengths.remove(0);
        }
        candidacies.lengths.push((term, node.log.last_index()));
    }

    /// Returns how long a log `process` may claim in `term`.
    fn claimable_length(&self, process: ProcessId, node: &NodeState, term: u64) -> u64 {
        let candidacies = &self.candidacies[process.index()];
        let known = candidacies.lengths.iter().rfind(|(t, _)| *t == term && candidacies.life == node.life);
        known.map_or_else(|| node.log.last_index(), |(_, length)| *length)
    }

    /// Returns whether `process` leads `term`, or led it last since it started.
    fn led(&self, process: ProcessId, node: &NodeState, term: u64) -> bool {
        let candidacies = &self.candidacies[process.index()];
        node.leader_of == Some(term) || (candidacies.life == node.life && candidacies.led == Some(term))
    }

    #[inline]
    fn is_sane(&self, process: ProcessId, node: &NodeState, facts: &MessageFacts) -> bool {
        let leads = |term| node.leader_of == Some(term) && node.leads();
        // Frequent messages first, as `if`s: they predict better than a jump table.
        if let MessageFacts::AppendEntries { term, commit, .. } = *facts {
            term <= node.durable.term && leads(term) && commit <= node.commit
        } else if let MessageFacts::AppendEntriesAccepted { term, match_index } = *facts {
            term <= node.durable.term && match_index <= node.durable.log.last_index()
        } else if let MessageFacts::AppendEntriesRefused { term, .. } = *facts {
            term <= node.durable.term
        } else {
            self.is_rare_and_sane(process, node, facts)
        }
    }

    /// Whether a message may have been sane when its sender queued it, for nodes that may send late.
    #[cold]
    fn is_only_late(&self, process: ProcessId, node: &NodeState, facts: &MessageFacts) -> bool {
        facts.term() <= node.durable.term
            && match *facts {
                MessageFacts::AppendEntries { term, commit: index, .. }
                | MessageFacts::InstallSnapshot { term, index, .. } => {
                    self.led(process, node, term) && index <= node.commit
                }
                MessageFacts::TimeoutNow { term } => self.led(process, node, term),
                // Only the leader of a later term can have removed the entries since.
                MessageFacts::AppendEntriesAccepted { term, .. }
                | MessageFacts::InstallSnapshotResponse { term, .. } => term < node.durable.term,
                _ => false,
            }
    }

    /// Whether a message is sane except for a commit index that only another node has reached, for nodes that
    /// inherit it.
    #[cold]
    fn only_inherits(
        &self,
        process: ProcessId,
        node: &NodeState,
        mut facts: MessageFacts,
        seen: Seen<'_>,
    ) -> bool {
        let MessageFacts::AppendEntries { commit, .. } = &mut facts else { return false };
        core::mem::take(commit) <= seen.committed_log().last_index()
            && (self.is_sane(process, node, &facts)
                || (node.differences.late_sends && self.is_only_late(process, node, &facts)))
    }

    /// Reports everything that is wrong with a message, and whether it is harmless.
    #[cold]
    fn find_flaws(
        &self,
        &MessageId { from, to, .. }: &MessageId,
        node: &NodeState,
        facts: &MessageFacts,
        seen: Seen<'_>,
        mut report: impl FnMut(Facts, bool),
    ) {
        let term = facts.term();
        let durable = node.durable.log.last_index();
        if term > node.durable.term && binds(facts) {
            report(
                Facts::TermNotDurable { to, term, durable_term: node.durable.term },
                !promises(node, facts),
            );
        }

        let leads = node.leader_of == Some(term) && node.leads();
        let has_won = seen.cluster().winner(term) == Some(from);
        let not_leader = || Facts::SenderNotLeader {
            to,
            message: MESSAGE_KINDS[usize::from(facts.kind())].to_string(),
            term,
        };

        match *facts {
            MessageFacts::AppendEntries { commit: index, .. }
            | MessageFacts::InstallSnapshot { index, .. }
            | MessageFacts::ReadIndexResponse { index: Some(index), .. } => {
                let is_read = matches!(facts, MessageFacts::ReadIndexResponse { .. });
                if !(leads || (is_read && self.led(from, node, term))) {
                    report(not_leader(), has_won || matches!(facts, MessageFacts::InstallSnapshot { .. }));
                }
                if index > node.commit {
                    report(
                        Facts::AnnouncedUncommitted { to, index, commit: node.commit },
                        index <= seen.committed_log().last_index(),
                    );
                }
            }
            MessageFacts::TimeoutNow { .. } if !leads => report(not_leader(), true),
            MessageFacts::AppendEntriesAccepted { match_index: index, .. }
            | MessageFacts::InstallSnapshotResponse { index, installed: true, .. }
                if index > durable =>
            {
                report(Facts::AckNotDurable { to, index, durable }, term < node.durable.term);
            }
            MessageFacts::ClientReply { reply: Reply::Done(index), .. } if index > node.applied => {
                report(
                    Facts::AnswerBeforeApply { to, index, applied: node.applied },
                    index <= seen.committed_log().last_index(),
                );
            }
            MessageFacts::RequestVote { last_index: index, .. } => {
                let last = self.claimable_length(from, node, term);
                if index > last {
                    report(Facts::ClaimedLongerLog { to, index, last }, index <= node.log.last_index());
                }
            }
            _ => {}
        }
    }

    /// Checks the messages that are not sent all the time.
    #[inline(never)]
    fn is_rare_and_sane(&self, process: ProcessId, node: &NodeState, facts: &MessageFacts) -> bool {
        let leads = |term| node.leader_of == Some(term) && node.leads();
        (facts.term() <= node.durable.term || !binds(facts))
            && match *facts {
                MessageFacts::InstallSnapshotResponse { index, installed: true, .. } => {
                    index <= node.durable.log.last_index()
                }
                MessageFacts::RequestVote { term, last_index, .. } => {
                    last_index <= self.claimable_length(process, node, term)
                }
                MessageFacts::InstallSnapshot { term, index, .. } => leads(term) && index <= node.commit,
                MessageFacts::ReadIndexResponse { term, index: Some(index), .. } => {
                    self.led(process, node, term) && index <= node.commit
                }
                MessageFacts::TimeoutNow { term } => leads(term),
                MessageFacts::ClientReply { reply: Reply::Done(index), .. } => index <= node.applied,
                MessageFacts::AppendEntries { .. }
                | MessageFacts::AppendEntriesAccepted { .. }
                | MessageFacts::AppendEntriesRefused { .. } => {
                    unreachable!("`is_sane` handles frequent messages")
                }
                MessageFacts::RequestVoteResponse { .. }
                | MessageFacts::PreVote { .. }
                | MessageFacts::PreVoteResponse { .. }
                | MessageFacts::InstallSnapshotResponse { installed: false, .. }
                | MessageFacts::ReadIndex { .. }
                | MessageFacts::ReadIndexResponse { index: None, .. }
                | MessageFacts::Forward { .. }
                | MessageFacts::Other { .. }
                | MessageFacts::Tcp(_)
                | MessageFacts::ClientRequest { .. }
                | MessageFacts::ClientReply { .. } => true,
            }
    }
}

impl Oracle for MessageSanity {
    const PROPERTY: Property = Property::MessageSanity;
    const INTEREST: Interest = Interest::of(&[RecordKind::Sent, RecordKind::Noted]);
    const MOMENTS: &[Moment] = &[Moment::Sent, Moment::BeforeRole];

    #[inline]
    fn observe(&mut self, stamp: Stamp, record: &Record, seen: Seen<'_>, violations: &mut Violations) {
        match record {
            Record::Sent { id, facts, .. } => {
                let Some(node) = seen.cluster().node(id.from) else { return };
                violations.count_check(Self::PROPERTY);

                let is_sane = self.is_sane(id.from, node, facts)
                    || (node.differences.late_sends && self.is_only_late(id.from, node, facts))
                    || (node.differences.inherited_commit_index
                        && self.only_inherits(id.from, node, *facts, seen));
                if !is_sane {
                    self.find_flaws(id, node, facts, seen, |flaw, is_harmless| {
                        violations.add_case(stamp, id.from, flaw, is_harmless);
                    });
                }
            }

            Record::Noted { process, note: Note::Role { role: Role::Candidate, term } } => {
                let Some(node) = seen.cluster().node(*process) else { return };
                self.add_candidacy(*process, node, *term);
            }
            Record::Noted { process, note: Note::Role { role: Role::Leader, term } } => {
                let Some(node) = seen.cluster().node(*process) else { return };
                self.of_this_life(*process, node).led = Some(*term);
            }
            _ => {}
        }
    }
}

/// Returns whether the term in a message binds the sender. PreVote asks about a future term, and a request to
/// the leader or its refusal promises nothing.
const fn binds(facts: &MessageFacts) -> bool {
    match facts {
        MessageFacts::PreVote { .. }
        | MessageFacts::PreVoteResponse { .. }
        | MessageFacts::ReadIndex { .. }
        | MessageFacts::ReadIndexResponse { index: None, .. }
        | MessageFacts::Forward { .. }
        | MessageFacts::Other { .. }
        | MessageFacts::Tcp(_)
        | MessageFacts::ClientRequest { .. }
        | MessageFacts::ClientReply { .. } => false,
        MessageFacts::RequestVote { .. }
        | MessageFacts::RequestVoteResponse { .. }
        | MessageFacts::AppendEntries { .. }
        | MessageFacts::AppendEntriesAccepted { .. }
        | MessageFacts::AppendEntriesRefused { .. }
        | MessageFacts::InstallSnapshot { .. }
        | MessageFacts::InstallSnapshotResponse { .. }
        | MessageFacts::TimeoutNow { .. }
        | MessageFacts::ReadIndexResponse { index: Some(_), .. } => true,
    }
}

/// Returns whether a crash that takes the term of a message could take back what the message says.
fn promises(node: &NodeState, facts: &MessageFacts) -> bool {
    match facts {
        MessageFacts::RequestVote { .. } => !asks_with_durable_log(node, facts),
        MessageFacts::RequestVoteResponse { granted: false, .. }
        | MessageFacts::AppendEntriesAccepted { match_index: 0, .. }
        | MessageFacts::AppendEntriesRefused { .. }
        | MessageFacts::InstallSnapshotResponse { installed: false, .. } => false,
        _ => true,
    }
}

#[cfg(test)]
mod tests;
