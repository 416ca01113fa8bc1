//! Checks that all nodes apply the leader's log without a new command, for `agree_first`.
//!
//! A leader retries its entries until every follower stores them (Raft §5.3), and commits an entry of its own
//! term once a quorum stores it (§5.4.2). Neither may wait for the next command, which need never come.
//!
//! Nothing is demanded of a leader without an entry of its own term, which cannot commit the older ones, nor
//! of one without a vote, which may be about to step down.

use super::{Deadline, Leadership, Liveness, Pending, changed, needed_again, snapshot_loop};
use crate::driver::Halt;
use crate::observers::{Cluster, state_of};
use seaworthy_record::record::Hash64;
use seaworthy_record::violation::{Goal, Property};
use sim_core::{ProcessId, Span};

/// A stalled cluster gets a new command, and the time limit divided by this number to apply it. It fails
/// either way, so the time decides only which goal the failure names.
const REPAIR_DIVISOR: u64 = 8;

impl Leadership<'_> {
    /// Returns the index up to which all nodes must apply the log, if there is one.
    ///
    /// A program shows only that it applies commands, so the no-ops and configurations at the end of its log
    /// do not count.
    fn owed_index(&self, sim: &Cluster<'_>, is_inferred: bool) -> Option<u64> {
        let leader = state_of(sim, self.leader);
        let log = &leader.log;
        if log.last_term() != self.term || !leader.members.is_voter(self.leader) {
            return None;
        }
        if !is_inferred {
            return Some(log.last_index());
        }

        let is_command = |index: &u64| log.get(*index).is_some_and(|cell| cell.command != Hash64::NOOP);
        (log.base().max(leader.members_index) + 1..=log.last_index()).rfind(is_command)
    }

    /// Returns what the first node lacks that has not applied all that it must.
    fn backlog(&self, sim: &Cluster<'_>, is_inferred: bool) -> Option<Pending> {
        let owed = self.owed_index(sim, is_inferred)?;
        let leader_log = &state_of(sim, self.leader).log;
        let mut nodes = self.followers(sim).chain([self.leader]).map(|node| (node, state_of(sim, node)));
        let (node, state) = nodes.find(|(_, state)| state.applied < owed)?;

        Some(if state.log.last_prefix() != leader_log.last_prefix() {
            Pending::Log(node)
        } else if state_of(sim, self.leader).commit < owed {
            Pending::Commit(self.leader, state_of(sim, self.leader).commit)
        } else if state.commit < owed {
            Pending::Commit(node, state.commit)
        } else {
            Pending::Applied(node, state.applied)
        })
    }
}

impl Liveness<'_, '_> {
    /// Waits until all nodes have applied the leader's log, if the scenario asks for that, and then commits a
    /// new command. Returns false if the leadership ended first, or if a stopped node is needed again.
    pub(super) fn converge(
        &mut self,
        leadership: &Leadership<'_>,
        clients: &[ProcessId],
        stopped: &[ProcessId],
        attempt: &mut u32,
        due: Deadline,
    ) -> Result<bool, Halt> {
        let node = self.driver.kinds[leadership.leader].declaration();
        let is_inferred = node.abilities().has_inferred_records;
        let shows_log = !is_inferred || node.checks(Property::LogMatching);
        // If heartbeats come too late, no leadership need last for both waits.
        if !self.live.agree_first || !shows_log || !self.heartbeats_suffice() {
            return self.commit(leadership, clients, stopped, attempt, due);
        }

        let is_over = |sim: &Cluster<'_>| {
            !leadership.lasts(sim) || needed_again(sim, leadership.core, stopped).is_some()
        };
        let backlog = |sim: &Cluster<'_>| leadership.backlog(sim, is_inferred);
        let mut seen = None;
        self.await_progress(due.at, |sim| {
            changed(sim, &mut seen)
                && (is_over(sim) || backlog(sim).is_none() || snapshot_loop(sim).is_some())
        })?;
        if is_over(&self.driver.sim) {
            return Ok(false);
        }
        let Some(pending) = backlog(&self.driver.sim) else {
            return self.commit(leadership, clients, stopped, attempt, due);
        };

        // A cluster that a new command does not repair fails as it does in any other run.
        let stall = self.no_progress(Goal::Agree, due.within, leadership.core, pending);
        let now = self.driver.sim.now();
        let spared = if self.repeats_itself() { due.at.since(now) } else { Span::ZERO };
        let within = Span::from_nanos(due.within.nanos().saturating_sub(spared.nanos()));
        let later = Deadline { at: now.after(Span::from_nanos(within.nanos() / REPAIR_DIVISOR)), within };
        self.commit(leadership, clients, stopped, attempt, later)?;
        Err(stall)
    }
}
