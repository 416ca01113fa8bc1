//! **Config safety**: configurations change one at a time, and consecutive ones have overlapping quorums.
//!
//! When a leader creates a configuration (one that no node has reported before, in an entry of the leader's
//! term):
//! - The previous configuration is committed.
//! - The leader has committed an entry of its own term. Otherwise two leaders may each count on a majority
//!   that does not overlap the other's (the bug of 2015). Leaving a joint configuration is exempt, because
//!   every leader leaves it for the same one.
//! - A simple configuration differs from the previous one by at most one voter. A joint configuration is
//!   entered from the voters that it replaces, and left for its new voters. There is always a voter.
//!
//! A node's configuration is the last one in its log. If there is none, it is that of the snapshot that the
//! node started from, or the initial one:
//! - The configuration that a node reports matches its log, and what other nodes reported for the same entry.
//! - When a node starts an election or commits as leader, the configuration that it reported last matches its
//!   log. This catches a node that removed an entry but did not return to the previous configuration.
//! - The liveness check asks the same of nodes that never act, through [`ConfigSafety::implied`].
//!
//! Source: Raft §6, thesis §4.1 to §4.3; Ongaro, "bug in single-server membership changes", raft-dev, July
//! 2015; etcd-io/raft `pendingConfIndex`; CCF `LogConfigurationConsistentInv`.
//!
//! Not asserted: anything about nodes that never reported a configuration, unless the initial one has a
//! default, or about learners, which do not vote. Nor that all nodes begin with the same configuration: one
//! that joins later may begin with none.
//!
//! Nodes that use a configuration only once it is applied have other rules: see `on_apply.rs`.
//!
//! Cost: a few hash comparisons per reported configuration, election, and commit of a leader.

mod on_apply;
mod quorums;

pub(super) use quorums::keeps_quorums;

use super::{Check, CommittedLog, Moment, Oracle, Seen, Violations, late_truncation};
use crate::cluster_state::NodeState;
use quorums::{has_same_voters, overlap, overlap_anyway};
use seaworthy_record::record::{Members, Note, Record, Role};
use seaworthy_record::violation::{Facts, Mismatch, NodeAction, Property};
use sim_core::{Interest, ProcessId, RecordKind, Stamp};

/// The oracle for [`Property::ConfigSafety`].
#[derive(Clone, Debug, Hash)]
pub struct ConfigSafety {
    starting_points: Vec<StartingPoint>,
}

/// The configuration of a node whose log holds none.
#[derive(Clone, Debug, Default, Hash)]
struct StartingPoint {
    /// Whether the node has reported a configuration since it started.
    has_reported: bool,
    /// The configuration that the node began with.
    initial: Option<Members>,
    /// The last index that a snapshot covers, and the configuration there.
    covered: u64,
    snapshot: Option<Members>,
}

impl StartingPoint {
    fn cover(&mut self, index: u64, members: Option<&Members>) {
        self.covered = index;
        self.snapshot = members.cloned();
    }

    fn members(&self) -> Option<&Members> {
        self.snapshot.as_ref().or(self.initial.as_ref())
    }

    /// Returns the configuration that the node's log implies, and the index of its entry (0 if it has none).
    fn expected<'a>(&'a self, node: &NodeState, committed: &'a CommittedLog) -> Option<(u64, &'a Members)> {
        let start = match committed.default_initial() {
            None => self.members(),
            // An event file may report compactions without their snapshots.
            Some(_) if node.log.base() > self.covered => committed.members_at(node.log.base()),
            Some(default) => self.members().or(Some(default)),
        };
        committed.members_in(&node.log, self.covered).or_else(|| start.map(|members| (0, members)))
    }

    /// Returns whether it is known which configuration the node uses: it has reported one since it started,
    /// or it still has the default one from its first start.
    fn is_known(&self, node: &NodeState, committed: &CommittedLog) -> bool {
        self.has_reported || (node.life == 1 && committed.default_initial() == Some(&*node.members))
    }
}

impl ConfigSafety {
    pub(super) fn new(nodes: u16) -> Self {
        Self { starting_points: vec![StartingPoint::default(); usize::from(nodes)] }
    }

    /// Forgets the configuration that a node began with, because it begins again.
    pub(super) fn forget(&mut self, process: ProcessId) {
        self.starting_points[process.index()].initial = None;
    }

    /// Returns the configuration that a node must arrive at with its log, and the index of its entry or of
    /// the snapshot that covers it. Returns `None` if that or the node's own configuration is not known.
    pub(super) fn implied<'a>(
        &'a self,
        process: ProcessId,
        node: &NodeState,
        committed: &'a CommittedLog,
    ) -> Option<(u64, &'a Members)> {
        let start = self.starting_points.get(process.index())?;
        if !start.is_known(node, committed) {
            return None;
        }
        let (index, members) = if node.differences.configuration_on_apply {
            // The node may be ahead of its state machine.
            let last = node.applied.max(node.members_index);
            let in_log =
                committed.configurations_in(&node.log, start.covered).find(|(index, _)| *index <= last);
            in_log.or_else(|| Some((0, start.snapshot.as_ref()?)))?
        } else {
            start.expected(node, committed)?
        };
        Some((index.max(start.covered), members))
    }

    fn check_report(
        &mut self,
        process: ProcessId,
        node: &NodeState,
        index: u64,
        members: &Members,
        seen: Seen<'_>,
        report: Report<'_>,
    ) -> Check {
        let Some(start) = self.starting_points.get_mut(process.index()) else { return Ok(()) };
        start.has_reported = true;
        if index == 0
            && start.members().is_none()
            && let Some(initial) = initial_in_use(process, node, seen)
            && !members.voters.is_empty()
            && !overlap_anyway(initial, members)
        {
            let mismatch = Some(Mismatch::of_configurations(members, initial));
            report(Facts::ConfigDiffersFromLog { index, mismatch }, false);
            return Ok(());
        }

        if node.differences.configuration_on_apply {
            return on_apply::check_report(node, index, members, start.covered, seen, report);
        }

        let committed = seen.committed_log();
        let may_begin_so = start.snapshot.is_none() && settled_initial(node, committed).is_none();
        if index == 0 && start.initial.is_none() && may_begin_so {
            start.initial = Some(members.clone());
        }
        if index > node.log.last_index() {
            return Err(Facts::ConfigBeyondLog { index, last: node.log.last_index() }.into());
        }

        let prefix = if index > start.covered { node.log.prefix_at(index) } else { None };
        let known = prefix.and_then(|prefix| committed.configuration(index, prefix));
        let Some((last, before)) = start.expected(node, committed) else { return Ok(()) };
        let is_earlier = || Some(members) == if index > start.covered { known } else { start.members() };
        if prefix.is_some() && known.is_none() && index > last {
            if node.leads() && node.log.term_at(index) == Some(node.term) {
                check_change(node, last, before, index, members, committed, report);
            }
        } else if before != members {
            let mismatch = Some(Mismatch::of_configurations(members, before));
            report(Facts::ConfigDiffersFromLog { index, mismatch }, is_earlier());
        } else if last > index.max(start.covered) {
            report(Facts::ConfigNotLatest { index, latest: last }, is_earlier());
        }
        Ok(())
    }

    /// Checks that the configuration that the node reported last matches its log.
    fn check_action(
        &self,
        process: ProcessId,
        node: &NodeState,
        action: NodeAction,
        seen: Seen<'_>,
        report: Report<'_>,
    ) {
        if node.differences.configuration_on_apply {
            return on_apply::check_action(node, action, seen, report);
        }

        let expected = self
            .starting_points
            .get(process.index())
            .and_then(|start| start.expected(node, seen.committed_log()));
        if let Some((_, expected)) = expected.filter(|(_, expected)| **expected != *node.members) {
            let is_used = |members: &Members| has_same_voters(members, &node.members);
            let is_harmless = is_used(expected)
                || (action == NodeAction::Election && late_truncation::may_use(process, seen, is_used));
            let mismatch = Some(Mismatch::of_configurations(&node.members, expected));
            report(Facts::ActedWithOtherConfig { action, index: node.members_index, mismatch }, is_harmless);
        }
    }
}

/// Returns the default initial configuration if the node can claim no other: it has committed as the leader.
fn settled_initial<'a>(node: &NodeState, committed: &'a CommittedLog) -> Option<&'a Members> {
    if node.leads() && node.commit > 0 { committed.default_initial() } else { None }
}

/// Returns the default initial configuration if the cluster has committed under it, and the node is one of
/// its voters and has the first entry. A cluster that bootstraps begins with its founding entries instead.
fn initial_in_use<'a>(process: ProcessId, node: &NodeState, seen: Seen<'a>) -> Option<&'a Members> {
    let committed = seen.committed_log();
    let initial = committed.default_initial()?;
    let is_in_use =
        committed.last_index() > 0 && !seen.cluster().is_founding_entry(node, 1, committed.term_at(1));
    let takes_part = initial.is_voter(process) && node.log.get(1).is_some();
    (is_in_use && takes_part).then_some(initial)
}

/// Returns whether a note repeats the configuration as the first entry of a term, in place of an empty entry.
fn only_begins_term(node: &NodeState, note: &Note) -> bool {
    let Note::Members { index: index @ 1.., members } = note else { return false };
    *node.members == **members && node.log.term_at(index - 1) != Some(node.term)
}

/// Takes a broken rule that has an exception, and whether this is the exception.
type Report<'a> = &'a mut dyn FnMut(Facts, bool);

/// Checks whether a leader may replace one configuration by another.
fn check_change(
    node: &NodeState,
    last: u64,
    before: &Members,
    index: u64,
    members: &Members,
    committed: &CommittedLog,
    report: Report<'_>,
) {
    let commit = node.commit;
    let is_cautious = keeps_quorums(before, members);

    if last > commit {
        let is_settled = committed.covers(&node.log, last)
            || (!before.is_joint()
                && committed.members_at(commit).is_some_and(|settled| has_same_voters(settled, before)));
        report(Facts::ChangeDuringChange { index, pending: last }, is_cautious || is_settled);
    }

    let leaves_joint = before.is_joint() && !members.is_joint();
    if !leaves_joint && node.log.term_at(commit) != Some(node.term) {
        let has_committed = committed.term_at(committed.last_index()) == Some(node.term);
        report(Facts::ChangeBeforeCommit { index, term: node.term }, is_cautious || has_committed);
    }

    if !overlap(before, members) {
        let mismatch = Some(Mismatch::of_configurations(members, before));
        report(Facts::ChangeWithoutOverlap { index, mismatch }, overlap_anyway(before, members));
    }
}

impl Oracle for ConfigSafety {
    const PROPERTY: Property = Property::ConfigSafety;
    const INTEREST: Interest = Interest::of(&[RecordKind::Noted]);
    const MOMENTS: &[Moment] = &[
        Moment::BeforeRole,
        Moment::BeforeCommit,
        Moment::BeforeMembers,
        Moment::BeforeSnapshot,
        Moment::AfterRecovery,
    ];
    const RUNS_LAST: bool = true;

    #[inline]
    fn observe(&mut self, stamp: Stamp, record: &Record, seen: Seen<'_>, violations: &mut Violations) {
        let Record::Noted { process, note } = record else { return };
        let Some(node) = seen.cluster().node(*process) else {
            return;
        };
        let Some(start) = self.starting_points.get_mut(process.index()) else {
            return;
        };

        let is_no_change = violations.is_lenient(*process) && only_begins_term(node, note);
        let report = &mut |facts, is_harmless| match facts {
            Facts::ChangeBeforeCommit { .. } | Facts::ChangeDuringChange { .. } if is_no_change => {}
            _ => violations.add_case(stamp, *process, facts, is_harmless),
        };
        let verdict = match note {
            Note::Members { index, members } => {
                self.check_report(*process, node, *index, members, seen, report)
            }
            Note::Role { role: Role::Candidate | Role::Leader, .. }
                if start.is_known(node, seen.committed_log()) =>
            {
                self.check_action(*process, node, NodeAction::Election, seen, report);
                Ok(())
            }
            Note::Commit { .. } if node.leads() && start.is_known(node, seen.committed_log()) => {
                self.check_action(*process, node, NodeAction::Commit, seen, report);
                Ok(())
            }
            Note::Snapshot(facts) | Note::Installed(facts) => {
                start.cover(facts.index, Some(&facts.members));
                return;
            }
            Note::Recovered { snapshot, .. } => {
                start.has_reported = false;
                start.cover(
                    snapshot.as_ref().map_or(0, |facts| facts.index),
                    snapshot.as_ref().map(|facts| &facts.members),
                );
                return;
            }
            _ => return,
        };

        violations.record_check(Self::PROPERTY, stamp, *process, verdict);
    }
}

#[cfg(test)]
mod tests;
