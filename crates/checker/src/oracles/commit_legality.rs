//! **Commit legality**: a leader commits only up to an entry of its own term that is durable on a quorum, and
//! all nodes commit the same log.
//!
//! - When a *leader's* commit index advances, the entry there is of the leader's own term. Counting replicas
//!   of entries from earlier terms is unsafe (Raft Figure 8); they are committed together with an entry of
//!   the current term. Once that has happened, a node that is checked leniently may show those commits in
//!   pieces: its commit index may be inferred from the entries that it has applied so far.
//! - An entry that no node has committed before must be on the disks of a quorum of the leader's
//!   configuration; in a joint configuration, of both halves (Raft §6). Learners do not count, nor does a
//!   leader that removes itself.
//! - A node that does not lead commits only what a leader has committed first. The exception is the first
//!   commit of a cluster that bootstraps: that of its founding entries, before any node has led.
//! - No node commits beyond the end of its log, or entries that differ from the committed log.
//!
//! Source: Raft §5.4.2; etcd's TLA+ `QuorumLogInv`, `CommittedIsDurableInv`.
//!
//! Not asserted: that the leader's own disk is in the quorum; that each entry *stays* on the same quorum's
//! disks (see durability); that a restarted node commits step by step.
//!
//! Cost: two hash comparisons per `Commit`, and one per node when the committed log grows.

use super::{Moment, Oracle, Seen, Violations};
use crate::cluster_state::{LogState, NodeState};
use seaworthy_record::record::{Hash64, Note, Record};
use seaworthy_record::violation::{Facts, Mismatch, Property, Quorum};
use sim_core::{Interest, ProcessId, RecordKind, Stamp};

/// The oracle for [`Property::CommitLegality`].
#[derive(Clone, Debug, Hash)]
pub struct CommitLegality;

impl CommitLegality {
    pub(super) const fn new(_nodes: u16) -> Self {
        Self
    }
}

impl Oracle for CommitLegality {
    const PROPERTY: Property = Property::CommitLegality;
    const INTEREST: Interest = Interest::of(&[RecordKind::Noted]);
    const MOMENTS: &[Moment] = &[Moment::BeforeCommit];
    const RUNS_LAST: bool = true;

    #[inline]
    fn observe(&mut self, stamp: Stamp, record: &Record, seen: Seen<'_>, violations: &mut Violations) {
        let Record::Noted { process, note: Note::Commit { index } } = record else { return };
        let Some(node) = seen.cluster().node(*process) else { return };
        // Commit monotonic checks a commit index that decreases.
        if *index <= node.commit {
            return;
        }

        violations.count_check(Self::PROPERTY);
        if let Err(breach) = check(node, *index, seen) {
            let is_inherited =
                matches!(breach, Breach::OtherTerm { .. }) && *index <= seen.committed_log().last_index();
            if is_inherited && node.differences.inherited_commit_index {
                return;
            }

            let is_older = matches!(breach, Breach::OtherTerm { .. });
            if is_older && violations.is_lenient(*process) && has_final_own_entry(node, *index, seen) {
                return;
            }

            if matches!(breach, Breach::NotByLeader) && is_bootstrap(node, *index, seen) {
                return;
            }

            let facts = breach.facts(*index, node, seen);
            let is_harmless = match breach {
                Breach::OtherTerm { .. } => {
                    is_inherited || (is_on_every_voter(node, *index, seen) && is_final(node, *index, seen))
                }
                Breach::NotByLeader => is_final(node, *index, seen),
                Breach::BeyondLog | Breach::OtherLog | Breach::NoQuorum => {
                    return violations.add(Self::PROPERTY, stamp, *process, || facts);
                }
            };
            violations.add_case(stamp, *process, facts, is_harmless);
        }
    }
}

/// Returns whether a node may commit `index` by all rules.
pub(super) fn is_legal(node: &NodeState, index: u64, seen: Seen<'_>) -> bool {
    check(node, index, seen).is_ok()
}

/// Returns whether the node commits the founding entries of a new cluster.
fn is_bootstrap(node: &NodeState, index: u64, seen: Seen<'_>) -> bool {
    let cluster = seen.cluster();
    let is_new = seen.committed_log().last_index() == 0 && cluster.winners_after(0).next().is_none();
    is_new && cluster.is_founding_entry(node, index, node.log.term_at(index))
}

/// Returns whether an entry of the leader's own term follows `index`, and is committed by Raft's rules.
#[cold]
fn has_final_own_entry(node: &NodeState, index: u64, seen: Seen<'_>) -> bool {
    let mut later = index..=node.log.last_index();
    later.find(|own| node.log.term_at(*own) == Some(node.term)).is_some_and(|own| is_final(node, own, seen))
}

fn is_on_every_voter(node: &NodeState, index: u64, seen: Seen<'_>) -> bool {
    let prefix = node.log.prefix_at(index);
    let mut voters = node.members.voters.iter().chain(&node.members.outgoing);
    voters.all(|voter| seen.cluster().node(*voter).is_some_and(|voter| holds(voter, index, prefix)))
}

/// Returns whether no leader can replace the node's entries up to `index` any more: a quorum stores them, in
/// logs that are more up to date than every log without them.
#[cold]
fn is_final(node: &NodeState, index: u64, seen: Seen<'_>) -> bool {
    let cluster = seen.cluster();
    let prefix = node.log.prefix_at(index);
    let end = |log: &LogState| (log.last_term(), log.last_index());
    let rivals = cluster.nodes.iter().flat_map(|other| {
        // A leader can still append any number of entries.
        let in_memory = if other.leads() { (other.term, u64::MAX) } else { end(&other.log) };
        [(&other.log, in_memory), (&other.durable.log, end(&other.durable.log))]
    });
    let best_rival = rivals.filter(|(log, _)| log.prefix_at(index) != prefix).map(|(_, end)| end).max();
    let defends =
        |voter: &NodeState| holds(voter, index, prefix) && Some(end(&voter.durable.log)) > best_rival;
    node.members.is_quorum(|voter| cluster.node(voter).is_some_and(defends))
}

/// A violation of commit legality, before its facts are collected.
enum Breach {
    BeyondLog,
    OtherLog,
    OtherTerm { term: u64 },
    NoQuorum,
    NotByLeader,
}

#[inline]
fn check(node: &NodeState, index: u64, seen: Seen<'_>) -> Result<(), Breach> {
    let cluster = seen.cluster();
    let committed = seen.committed_log();

    if index > node.log.last_index() {
        return Err(Breach::BeyondLog);
    }
    let shared = index.min(committed.last_index());
    if !committed.agrees(&node.log, shared) {
        return Err(Breach::OtherLog);
    }

    // The node had applied everything below its base, so this commit is nothing new.
    // Snapshot consistency checks the base.
    let Some(term) = node.log.term_at(index) else { return Ok(()) };
    if node.leads() && term != node.term {
        return Err(Breach::OtherTerm { term });
    }

    if index > committed.last_index() {
        if !node.leads() {
            return Err(Breach::NotByLeader);
        }
        let prefix = node.log.prefix_at(index);
        let holds = |process| cluster.node(process).is_some_and(|node| holds(node, index, prefix));
        if !node.members.is_quorum(holds) {
            return Err(Breach::NoQuorum);
        }
    }
    Ok(())
}

/// Returns whether the node's disk holds the log up to `index` with the hash `prefix`.
/// Equal hashes mean equal logs.
#[inline]
fn holds(node: &NodeState, index: u64, prefix: Option<Hash64>) -> bool {
    node.durable.log.prefix_at(index) == prefix
}

impl Breach {
    #[cold]
    fn facts(&self, index: u64, node: &NodeState, seen: Seen<'_>) -> Facts {
        let cluster = seen.cluster();
        let committed = seen.committed_log();
        let prefix = node.log.prefix_at(index);
        let holds = |process| cluster.node(process).is_some_and(|node| holds(node, index, prefix));
        let disks = Quorum::of(&node.members, holds);

        match *self {
            Self::BeyondLog => Facts::CommitBeyondLog { index, last: node.log.last_index() },
            Self::OtherLog => {
                let shared = index.min(committed.last_index());
                let differs_at = committed.first_difference(&node.log, shared).unwrap_or(shared);
                let entry = committed.get(differs_at).map(|entry| (entry.term, entry.command));
                let mismatch = Some(Mismatch::of_entries(differs_at, &node.log, entry));
                Facts::CommitOfOtherLog { index, differs_at, mismatch }
            }
            Self::OtherTerm { term } => {
                Facts::CommitOfOlderTerm { index, term: node.term, entry_term: term, disks: Some(disks) }
            }
            Self::NoQuorum => {
                let all = (0..).map(ProcessId).take(cluster.nodes.len());
                let others = all.filter(|other| !node.members.is_voter(*other) && holds(*other)).collect();
                Facts::CommitWithoutQuorum { index, disks, others: Some(others) }
            }
            Self::NotByLeader => Facts::CommitWithoutLeader { index, committed: committed.last_index() },
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::oracles::testing::{Run, compacted, entry, joint, run, voters};
    use seaworthy_record::record::Members;
    use seaworthy_record::violation::Property::CommitLegality;
    use sim_core::ProcessId;

    /// 0 leads five nodes in term 1 with one entry. 1 has the entry on disk, 2 in memory.
    fn one_short_of_a_quorum() -> Run {
        let run = run(5).boot_all().elect(0, 1, &[1, 2]).lead(0, "a").replicate(0, 1, 1);
        run.receive(0, 2, 1).holds()
    }

    #[test]
    fn a_quorum_of_disks_is_enough_even_without_the_leaders_own() {
        one_short_of_a_quorum().durable(2).commit(0, 1).holds();
        let run = run(3).boot_all().elect(0, 1, &[1, 2]).append(0, 1, "a").persist_log(0, 1);
        run.replicate(0, 1, 1).replicate(0, 2, 1).commit(0, 1).holds();
    }

    #[test]
    fn a_copy_in_memory_does_not_count() {
        let violation = one_short_of_a_quorum().commit(0, 1).breaks_only(CommitLegality);
        assert_eq!(
            violation.what,
            "node 0 committed index 1, which is durable only on nodes 0 and 1 (2 of 5 voters)"
        );
    }

    #[test]
    fn half_of_an_even_cluster_is_no_quorum() {
        let run = run(4).boot_all().elect(0, 1, &[1, 2]).lead(0, "a").replicate(0, 1, 1);
        run.clone().replicate(0, 2, 1).commit(0, 1).holds();
        run.commit(0, 1).breaks_only(CommitLegality);
    }

    #[test]
    fn counting_replicas_of_an_earlier_term_is_a_violation() {
        // Figure 8: the leader of term 2 has copied the entry of term 1 to a quorum.
        let run = run(3).boot_all().elect(0, 1, &[1]).lead(0, "a").elect(0, 2, &[1]).replicate(0, 1, 1);
        let along_with_its_own = run.clone().lead(0, "b").replicate(0, 1, 2).commit(0, 2);
        along_with_its_own.holds();
        let violation = run.commit(0, 1).breaks_only(CommitLegality);
        assert_eq!(
            violation.what,
            "node 0, leader of term 2, committed index 1, an entry of term 1, by counting replicas: it is \
             durable on nodes 0 and 1 (2 of 3 voters)"
        );
    }

    #[test]
    fn a_follower_that_commits_before_any_leader_is_a_violation() {
        let run = one_short_of_a_quorum().durable(2);
        run.clone().commit(0, 1).commit(2, 1).holds();
        let violation = run.commit(2, 1).breaks_only(CommitLegality);
        assert_eq!(
            violation.what,
            "node 2 is not a leader and committed index 1, but no leader has committed beyond index 0"
        );
    }

    #[test]
    fn committing_beyond_the_end_of_the_log_is_a_violation() {
        let run = one_short_of_a_quorum().durable(2).commit(0, 1);
        let violation = run.clone().commit(3, 1).breaks_only(CommitLegality);
        assert_eq!(violation.what, "node 3 committed index 1, but its log ends at index 0");
        run.commit(0, u64::MAX).breaks_only(CommitLegality);
    }

    #[test]
    fn committing_a_stale_entry_is_a_violation() {
        let run = run(3).boot_all().elect(2, 1, &[1]).lead(2, "x");
        let run = run.elect(0, 2, &[1]).lead(0, "a").replicate(0, 1, 1).commit(0, 1).follows(2, 2).holds();
        let violation = run.commit(2, 1).breaks_only(CommitLegality);
        assert_eq!(
            violation.what,
            format!(
                "node 2 committed index 1, but its log differs from the committed log at index 1: index 1 \
                 has {} on node 2, but {} in the committed log",
                entry(1, "x"),
                entry(2, "a")
            )
        );
    }

    #[test]
    fn a_quorum_must_hold_the_same_log_and_not_only_the_same_length() {
        let run = run(3).boot_all().elect(1, 1, &[2]).lead(1, "x").replicate(1, 2, 1);
        let run = run.elect(0, 2, &[1]).lead(0, "a");
        run.commit(0, 1).breaks_only(CommitLegality);
    }

    /// 0 leads term 1 while the voters change from 0, 1, 2 to 2, 3, 4. 5 is a learner.
    fn in_a_joint_configuration() -> Run {
        let run = run(6).boot_all().begin(&[0, 1, 2]).elect(0, 1, &[1]).lead(0, "a").replicate(0, 1, 1);
        let joint = Members { learners: vec![ProcessId(5)], ..joint(&[2, 3, 4], &[0, 1, 2]) };
        run.commit(0, 1).configure(0, joint).holds()
    }

    #[test]
    fn a_joint_configuration_needs_both_majorities() {
        let run = in_a_joint_configuration().replicate(0, 1, 2).replicate(0, 2, 2);
        run.clone().replicate(0, 3, 2).commit(0, 2).holds();
        let violation = run.commit(0, 2).breaks_only(CommitLegality);
        let what = "node 0 committed index 2, which is durable only on nodes 0, 1 and 2 (3 of 5 voters of a \
            joint configuration)";
        assert_eq!(violation.what, what);
        let others = in_a_joint_configuration().replicate(0, 3, 2).replicate(0, 4, 2);
        others.clone().replicate(0, 2, 2).commit(0, 2).holds();
        others.commit(0, 2).breaks_only(CommitLegality);
    }

    #[test]
    fn a_learner_does_not_count() {
        let run = in_a_joint_configuration().replicate(0, 2, 2).replicate(0, 5, 2);
        run.clone().replicate(0, 4, 2).commit(0, 2).holds();
        run.commit(0, 2).breaks_only(CommitLegality);
    }

    #[test]
    fn a_leader_that_removes_itself_does_not_count() {
        let run = run(3).boot_all().begin(&[0, 1, 2]).elect(0, 1, &[1]).lead(0, "a").replicate(0, 1, 1);
        let run = run.commit(0, 1).configure(0, voters(&[1, 2])).replicate(0, 1, 2);
        run.clone().replicate(0, 2, 2).commit(0, 2).holds();
        run.commit(0, 2).breaks_only(CommitLegality);
    }

    #[test]
    fn a_restarted_leader_commits_what_was_committed_before() {
        let run = one_short_of_a_quorum().durable(2).commit(0, 1).restart(0).elect(0, 2, &[1, 2]);
        run.lead(0, "b").replicate(0, 1, 2).replicate(0, 2, 2).commit(0, 2).holds();
    }

    #[test]
    fn commits_below_the_floor_are_compared_only_at_the_floor() {
        let run = compacted(2).follows(2, 2).append(2, 2, "x").commit(2, 1).keeps(CommitLegality);
        let violation = run.append(2, 2, "b").commit(2, 2).breaks(CommitLegality);
        assert_eq!(
            violation.what,
            "node 2 committed index 2, but its log differs from the committed log at index 2: a compacted \
             entry has one term or command on node 2, but another in the committed log"
        );
    }
}
