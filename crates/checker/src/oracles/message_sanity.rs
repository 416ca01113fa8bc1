//! **Message sanity**: a message claims nothing that its sender's state and disk do not support.
//!
//! - The message's term is at most the sender's durable term (Raft Figure 2: persistent state is updated before responding).
//! - An accepted AppendEntries or an installed snapshot confirms no more than the sender's disk holds.
//! - Only the leader of the message's term sends AppendEntries, InstallSnapshot, TimeoutNow, or the index of a read. The commit
//!   index, snapshot or read index in it is one that the leader has reached.
//! - A candidate claims no longer log than it had when it became a candidate.
//! - A node reports a command or read as done only up to the index that it has applied.
//!
//! Source: Raft Figure 2 and §5.1 to §5.3; the `appendEntriesVerifier` in the tests of hashicorp/raft.
//!
//! Messages are checked when they are sent. Later the sender may hold less: a leader of a later term may remove what it
//! confirmed.
//!
//! Not asserted:
//! - A sender of RequestVote is still a candidate, or still has the same log. The request waits for the vote to be durable, and
//!   meanwhile a leader of the same term may have truncated the log. A slow network has the same effect.
//! - A node that sends the index of a read still leads. It led when it confirmed the index, and a read may always see more.
//! - The message's term is the sender's *current* one.
//! - The term in a PreVote, or in a request to the leader or its refusal, is durable. These messages bind no node (thesis
//!   §9.6).
//! - The log that a follower confirms matches the leader's. Log matching and commit legality check that.
//!
//! Cost: three loads and comparisons per message; 16 bytes for each of the last 64 candidacies since a node started.

use super::{Moment, Needs, Oracle, Seen, Violations};
use crate::cluster_state::NodeState;
use crate::external::EventKind;
use crate::record::{MESSAGE_KINDS, MessageFacts, Note, Record, Reply, Role};
use crate::violation::{Facts, Property};
use sim_core::{Interest, ProcessId, RecordKind, Stamp};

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
    /// The maximum number of candidacies kept. If one is forgotten, its request may claim the log that the node has when it
    /// sends it.
    const COUNT_MAX: usize = 64;
}

impl MessageSanity {
    pub(super) fn new(nodes: u16) -> Self {
        Self { candidacies: vec![Candidacies::default(); usize::from(nodes)] }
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

    /// Whether a message is sane except for a commit index that only another node has reached, for nodes that inherit it.
    #[cold]
    fn only_inherits(
        &self,
        process: ProcessId,
        node: &NodeState,
        mut facts: MessageFacts,
        seen: Seen<'_>,
    ) -> bool {
        let MessageFacts::AppendEntries { commit, .. } = &mut facts else { return false };
        core::mem::take(commit) <= seen.canon.last_index()
            && (self.is_sane(process, node, &facts)
                || (node.differences.late_sends && self.is_only_late(process, node, &facts)))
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
                | MessageFacts::ClientRequest { .. }
                | MessageFacts::ClientReply { .. } => true,
            }
    }
}

impl Oracle for MessageSanity {
    const PROPERTY: Property = Property::MessageSanity;
    const NEEDS: Needs = Needs::all(&[
        EventKind::Role,
        EventKind::Term,
        EventKind::Append,
        EventKind::Commit,
        EventKind::Send,
    ]);
    const INTEREST: Interest = Interest::of(&[RecordKind::Sent, RecordKind::Noted]);
    const MOMENTS: &[Moment] = &[Moment::Sent, Moment::BeforeRole];

    #[inline]
    fn observe(&mut self, stamp: Stamp, record: &Record, seen: Seen<'_>, violations: &mut Violations) {
        match record {
            Record::Sent { id, facts, .. } => {
                let Some(node) = seen.mirror.node(id.from) else { return };
                violations.count_check(Self::PROPERTY);
                let is_sane = self.is_sane(id.from, node, facts)
                    || (node.differences.late_sends && self.is_only_late(id.from, node, facts))
                    || (node.differences.inherited_commit_index
                        && self.only_inherits(id.from, node, *facts, seen));
                if !is_sane {
                    let length = self.claimable_length(id.from, node, facts.term());
                    let led = self.led(id.from, node, facts.term());
                    violations.add(Self::PROPERTY, stamp, id.from, || flaw(node, id.to, facts, length, led));
                }
            }
            Record::Noted { process, note: Note::Role { role: Role::Candidate, term } } => {
                let Some(node) = seen.mirror.node(*process) else { return };
                self.add_candidacy(*process, node, *term);
            }
            Record::Noted { process, note: Note::Role { role: Role::Leader, term } } => {
                let Some(node) = seen.mirror.node(*process) else { return };
                self.of_this_life(*process, node).led = Some(*term);
            }
            _ => {}
        }
    }
}

/// Returns whether the term in a message binds the sender. PreVote asks about a future term, and a request to the leader or its
/// refusal promises nothing.
const fn binds(facts: &MessageFacts) -> bool {
    match facts {
        MessageFacts::PreVote { .. }
        | MessageFacts::PreVoteResponse { .. }
        | MessageFacts::ReadIndex { .. }
        | MessageFacts::ReadIndexResponse { index: None, .. }
        | MessageFacts::Forward { .. }
        | MessageFacts::Other { .. }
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

/// Returns what is wrong with a message.
#[cold]
fn flaw(node: &NodeState, to: ProcessId, facts: &MessageFacts, length: u64, led: bool) -> Facts {
    let (durable, commit) = (&node.durable, node.commit);
    if facts.term() > durable.term && binds(facts) {
        return Facts::TermNotDurable { to, term: facts.term(), durable_term: durable.term };
    }
    match *facts {
        MessageFacts::AppendEntries { term, commit: index, .. }
        | MessageFacts::InstallSnapshot { term, index, .. }
            if node.leader_of == Some(term) && node.leads() =>
        {
            Facts::AnnouncedUncommitted { to, index, commit }
        }
        MessageFacts::ReadIndexResponse { index: Some(index), .. } if led => {
            Facts::AnnouncedUncommitted { to, index, commit }
        }
        MessageFacts::AppendEntries { term, .. }
        | MessageFacts::InstallSnapshot { term, .. }
        | MessageFacts::ReadIndexResponse { term, .. }
        | MessageFacts::TimeoutNow { term } => {
            Facts::SenderNotLeader { to, message: MESSAGE_KINDS[usize::from(facts.kind())].to_string(), term }
        }
        MessageFacts::AppendEntriesAccepted { match_index: index, .. }
        | MessageFacts::InstallSnapshotResponse { index, .. } => {
            Facts::AckNotDurable { to, index, durable: durable.log.last_index() }
        }
        MessageFacts::ClientReply { reply: Reply::Done(index), .. } => {
            Facts::AnswerBeforeApply { to, index, applied: node.applied }
        }
        MessageFacts::RequestVote { last_index, .. } => {
            Facts::ClaimedLongerLog { to, index: last_index, last: length }
        }
        _ => unreachable!("a message without a promise can only be wrong in its term"),
    }
}

#[cfg(test)]
mod tests {
    use crate::oracles::testing::{Run, accepted, heartbeat, request_vote, run};
    use crate::record::{MessageFacts, Reply, Role};
    use crate::violation::Property::MessageSanity;

    fn leader_of_term_2() -> Run {
        let run = run(3).boot_all().elect(0, 2, &[1]).lead(0, "a").replicate(0, 1, 1).commit(0, 1);
        run.send(0, 1, heartbeat(2, 1)).send(0, 2, heartbeat(2, 0)).holds()
    }

    #[test]
    fn sending_a_term_before_it_is_durable_is_a_violation() {
        let refused = MessageFacts::RequestVoteResponse { term: 5, granted: false };
        let run = leader_of_term_2().term(2, 5).persist_hard(2);
        run.clone().durable(2).send(2, 0, refused).holds();
        let violation = run.send(2, 0, refused).breaks_only(MessageSanity);
        assert_eq!(
            violation.what,
            "node 2 sent term 5 to node 0 before it was durable (its disk held term 0)"
        );
    }

    #[test]
    fn confirming_more_than_the_disk_holds_is_a_violation() {
        let run = leader_of_term_2().lead(0, "b").receive(0, 1, 2).send(1, 0, accepted(2, 1)).holds();
        run.clone().durable(1).send(1, 0, accepted(2, 2)).holds();
        let violation = run.send(1, 0, accepted(2, 2)).breaks_only(MessageSanity);
        assert_eq!(
            violation.what,
            "node 1 acknowledged index 2 to node 0, but the log on its disk ends at index 1"
        );
    }

    #[test]
    fn confirming_entries_before_they_are_repaired_is_a_violation() {
        let run = leader_of_term_2().lead(0, "b").receive(0, 1, 2).crash(1).boot_mending(1, 1);
        run.clone().durable(1).send(1, 0, accepted(2, 2)).holds();
        run.clone().send(1, 0, accepted(2, 1)).holds();
        let violation = run.send(1, 0, accepted(2, 2)).breaks_only(MessageSanity);
        assert_eq!(
            violation.what,
            "node 1 acknowledged index 2 to node 0, but the log on its disk ends at index 1"
        );
        // Neither does its term.
        let run = leader_of_term_2().term(2, 5).persist_hard(2).crash(2).boot_mending(2, 1);
        let refused = MessageFacts::RequestVoteResponse { term: 5, granted: false };
        run.clone().durable(2).send(2, 0, refused).holds();
        let violation = run.send(2, 0, refused).breaks_only(MessageSanity);
        assert_eq!(
            violation.what,
            "node 2 sent term 5 to node 0 before it was durable (its disk held term 0)"
        );
    }

    #[test]
    fn append_entries_from_another_node_than_the_leader_is_a_violation() {
        let violation = leader_of_term_2().send(1, 0, heartbeat(2, 0)).breaks_only(MessageSanity);
        assert_eq!(
            violation.what,
            "node 1 sent AppendEntries of term 2 to node 0, but does not lead that term"
        );
        let violation = leader_of_term_2().send(0, 1, heartbeat(1, 0)).breaks_only(MessageSanity);
        assert_eq!(
            violation.what,
            "node 0 sent AppendEntries of term 1 to node 1, but does not lead that term"
        );
        let deposed = leader_of_term_2().term(0, 3).persist_hard(0).durable(0);
        let violation = deposed.send(0, 1, heartbeat(2, 0)).breaks_only(MessageSanity);
        assert_eq!(
            violation.what,
            "node 0 sent AppendEntries of term 2 to node 1, but does not lead that term"
        );
        leader_of_term_2().role(0, Role::Follower, 2).send(0, 1, heartbeat(2, 0)).breaks_only(MessageSanity);
    }

    #[test]
    fn sending_a_commit_index_that_the_leader_has_not_reached_is_a_violation() {
        let violation = leader_of_term_2().send(0, 1, heartbeat(2, 2)).breaks_only(MessageSanity);
        assert_eq!(
            violation.what,
            "node 0 told node 1 that index 2 is committed, but has committed only up to index 1"
        );
    }

    #[test]
    fn claiming_a_longer_log_is_a_violation() {
        let run = leader_of_term_2().candidate(1, 3);
        run.clone().send(1, 2, request_vote(3, 1, 2)).holds();
        let violation = run.send(1, 2, request_vote(3, 2, 2)).breaks_only(MessageSanity);
        assert_eq!(
            violation.what,
            "node 1 sent RequestVote with last index 2 to node 2, but its log ended at index 1 when it started the election"
        );
    }

    #[test]
    fn a_delayed_request_may_claim_the_log_at_the_start_of_the_election() {
        // 0 is a candidate in term 2 with two entries. Then 1 wins the election, and 0 follows it and removes an entry before
        // its request is sent.
        let run = run(3).boot_all().elect(0, 1, &[1, 2]).lead(0, "a").replicate(0, 1, 1).lead(0, "b");
        let run = run.term(0, 2).role(0, Role::Candidate, 2).vote(0, 2, 0).persist_hard(0);
        let run = run.elect(1, 2, &[2]).lead(1, "c").receive(1, 0, 2).durable(0);
        assert_eq!(run.node(0).role, Role::Follower);
        let run = run.truncate(0, 2);
        run.clone().send(0, 2, request_vote(2, 2, 1)).holds();
        run.clone().send(0, 2, request_vote(2, 3, 1)).breaks_only(MessageSanity);
        // After a restart, the candidacy is forgotten.
        let run = run.restart(0).truncate(0, 2).send(0, 2, request_vote(2, 2, 1));
        run.breaks_only(MessageSanity);
    }

    #[test]
    fn pre_vote_and_requests_to_a_leader_bind_no_node() {
        let run = leader_of_term_2().term(2, 5);
        let free = [
            MessageFacts::PreVote { term: 6, last_index: 9, last_term: 2 },
            MessageFacts::PreVoteResponse { term: 9, granted: true },
            MessageFacts::ReadIndex { term: 5, read: 1 },
            MessageFacts::ReadIndexResponse { term: 5, read: 1, index: None },
            MessageFacts::Forward { term: 5, bytes: 3 },
        ];
        free.into_iter().fold(run, |run, facts| run.send(2, 0, facts)).holds();
    }

    #[test]
    fn a_leader_may_send_a_read_index_after_its_term() {
        let answer = MessageFacts::ReadIndexResponse { term: 2, read: 1, index: Some(1) };
        let run = leader_of_term_2().role(0, Role::Follower, 2);
        run.clone().send(0, 1, answer).holds();
        let beyond = MessageFacts::ReadIndexResponse { term: 2, read: 1, index: Some(7) };
        let violation = run.clone().send(0, 1, beyond).breaks_only(MessageSanity);
        assert!(
            violation
                .what
                .starts_with("node 0 told node 1 that index 7 is committed, but has committed only")
        );
        // After a restart, the node has confirmed no index.
        let violation = run.restart(0).send(0, 1, answer).breaks_only(MessageSanity);
        assert_eq!(
            violation.what,
            "node 0 sent ReadIndexResponse of term 2 to node 1, but does not lead that term"
        );
    }

    #[test]
    fn only_a_leader_sends_snapshots_timeout_now_and_read_indexes() {
        let of = |index| {
            [
                MessageFacts::InstallSnapshot { term: 2, index, offset: 0, bytes: 1, done: true },
                MessageFacts::ReadIndexResponse { term: 2, read: 1, index: Some(index) },
                MessageFacts::TimeoutNow { term: 2 },
            ]
        };
        of(1).into_iter().fold(leader_of_term_2(), |run, facts| run.send(0, 1, facts)).holds();
        for (facts, kind) in of(1).into_iter().zip(["InstallSnapshot", "ReadIndexResponse", "TimeoutNow"]) {
            let violation = leader_of_term_2().send(1, 0, facts).breaks_only(MessageSanity);
            assert_eq!(
                violation.what,
                format!("node 1 sent {kind} of term 2 to node 0, but does not lead that term")
            );
        }
        // The same holds for a leader of another term, and for one that has noted a higher term.
        let deposed = leader_of_term_2().term(0, 3).persist_hard(0).durable(0);
        for facts in [of(1)[0], of(1)[2]] {
            let violation = deposed.clone().send(0, 1, facts).breaks_only(MessageSanity);
            assert!(
                violation.what.ends_with("of term 2 to node 1, but does not lead that term"),
                "{}",
                violation.what
            );
        }
        let orders = MessageFacts::TimeoutNow { term: 1 };
        leader_of_term_2().send(0, 1, orders).breaks_only(MessageSanity);
        for facts in &of(2)[..2] {
            let violation = leader_of_term_2().send(0, 1, *facts).breaks_only(MessageSanity);
            assert_eq!(
                violation.what,
                "node 0 told node 1 that index 2 is committed, but has committed only up to index 1"
            );
        }
    }

    #[test]
    fn confirming_a_snapshot_before_it_is_durable_is_a_violation() {
        let run = leader_of_term_2().apply(0).snapshot(0).follows(2, 2).persist_hard(2).durable(2);
        let facts = run.facts(0);
        let done = MessageFacts::InstallSnapshotResponse { term: 2, index: 1, received: 1, installed: true };
        let under_way =
            MessageFacts::InstallSnapshotResponse { term: 2, index: 1, received: 1, installed: false };
        let run = run.install(2, facts).send(2, 0, under_way);
        run.clone().durable(2).send(2, 0, done).holds();
        let violation = run.send(2, 0, done).breaks_only(MessageSanity);
        assert_eq!(
            violation.what,
            "node 2 acknowledged index 1 to node 0, but the log on its disk ends at index 0"
        );
    }

    #[test]
    fn answering_a_client_before_the_entry_is_applied_is_a_violation() {
        let done = MessageFacts::ClientReply { number: 7, reply: Reply::Done(1) };
        leader_of_term_2().apply(0).send(0, 9, done).holds();
        let violation = leader_of_term_2().send(0, 9, done).breaks_only(MessageSanity);
        assert_eq!(
            violation.what,
            "node 0 answered a client as of index 1, but has applied only up to index 0"
        );
    }

    #[test]
    fn confirmed_entries_may_be_removed_later() {
        let run = run(3).boot_all().elect(0, 1, &[1]).lead(0, "a").lead(0, "b").replicate(0, 1, 2);
        run.elect(2, 2, &[1]).lead(2, "x").replicate(2, 1, 1).holds();
    }
}
