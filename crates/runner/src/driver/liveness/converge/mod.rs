//! Checks that a healed core makes progress.

mod agreement;

use super::core::Core;
use super::installs::snapshot_loop;
use super::pending::Pending;
use super::probe::{Probe, new_command};
use super::{Liveness, waits};
use crate::adapter::program::Installs;
use crate::adapter::{Change, Request};
use crate::driver::Halt;
use crate::kind::{RunningNode, running};
use crate::observers::{Cluster, state_of};
use seaworthy_node::Feature;
use seaworthy_record::record::{Directive, Members, Role};
use seaworthy_record::violation::{Facts, Goal, Property};
use seaworthy_scenario::{Propose, Step, Target};
use sim_core::record::MarkKind;
use sim_core::small_map::SmallMap;
use sim_core::{Fault, ProcessId, Span, VirtualTime};

/// The leadership of a node of the core in one term.
#[derive(Clone, Copy, Debug)]
struct Leadership<'a> {
    core: &'a Core,
    /// The nodes that could not start from their disks when the check began.
    refused: &'a [ProcessId],
    leader: ProcessId,
    term: u64,
    /// The changes that were asked to stay joint.
    explicit: &'a [Vec<Change>],
}

/// A deadline, and the time limit that it comes from.
#[derive(Clone, Copy, Debug)]
struct Deadline {
    at: VirtualTime,
    within: Span,
}

/// Returns the leader of the highest term in the core.
pub(crate) fn current_leader(sim: &Cluster<'_>, core: &Core) -> Option<ProcessId> {
    let leads = |node: &ProcessId| state_of(sim, *node).up && state_of(sim, *node).leads();
    core.nodes.iter().copied().filter(leads).max_by_key(|node| state_of(sim, *node).term)
}

/// Returns a node that was stopped after its removal and is in the configuration again. A change that was
/// requested before may only take effect now.
fn needed_again(sim: &Cluster<'_>, core: &Core, stopped: &[ProcessId]) -> Option<ProcessId> {
    if stopped.is_empty() {
        return None;
    }
    let leader = current_leader(sim, core)?;
    core.neighbours(leader)
        .find(|node| stopped.contains(node) && state_of(sim, leader).members.contains(*node))
}

/// Returns whether a joint configuration can be the result of these changes. Of several for one node, the
/// last one counts.
fn could_make(changes: &[Change], joint: &Members) -> bool {
    let mut votes = SmallMap::default();
    for change in changes {
        let (Change::AddVoter(node) | Change::AddLearner(node) | Change::Remove(node)) = *change;
        votes.insert(ProcessId(node.0), matches!(change, Change::AddVoter(_)));
    }
    votes.iter().all(|(node, votes)| joint.voters.contains(node) == *votes)
}

impl<'a> Leadership<'a> {
    /// Returns the current leadership if all nodes that must follow do so.
    fn of(
        sim: &Cluster<'_>,
        core: &'a Core,
        refused: &'a [ProcessId],
        explicit: &'a [Vec<Change>],
    ) -> Result<Self, Pending> {
        let leader = current_leader(sim, core).ok_or(Pending::NoLeader)?;
        let leadership = Self { core, refused, leader, term: state_of(sim, leader).term, explicit };
        leadership.is_followed(sim).map(|()| leadership)
    }

    /// Returns the nodes that must follow: those in the configuration of the leader, in the core, linked with
    /// the leader in both directions, and able to start.
    fn followers(&self, sim: &Cluster<'_>) -> impl Iterator<Item = ProcessId> {
        let leader = self.leader;
        let members = &state_of(sim, self.leader).members;
        let must = move |node: &ProcessId| {
            *node != leader && members.contains(*node) && !self.refused.contains(node)
        };
        self.core.neighbours(leader).filter(must)
    }

    /// Returns the leader and those nodes.
    fn nodes(&self, sim: &Cluster<'_>) -> Vec<ProcessId> {
        [self.leader].into_iter().chain(self.followers(sim)).collect()
    }

    fn is_followed(&self, sim: &Cluster<'_>) -> Result<(), Pending> {
        if !self.lasts(sim) {
            return Err(Pending::Deposed);
        }

        for node in self.followers(sim) {
            let follower = state_of(sim, node);
            if !follower.up {
                return Err(Pending::Down(node));
            }
            match follower.role {
                Role::Leader => return Err(Pending::Rival(node)),
                Role::Candidate | Role::PreCandidate => return Err(Pending::Campaigning(node)),
                Role::Follower if follower.term != self.term => {
                    return Err(Pending::Term(node, follower.term));
                }
                Role::Follower => {}
            }
        }

        Ok(())
    }

    /// Whether the leader still leads in its term.
    fn lasts(&self, sim: &Cluster<'_>) -> bool {
        state_of(sim, self.leader).leader_of == Some(self.term) && state_of(sim, self.leader).leads()
    }

    /// Whether the command at index `probe` is applied, and all followers agree with the leader.
    fn agrees(&self, sim: &Cluster<'_>, probe: u64) -> Result<(), Pending> {
        self.is_followed(sim)?;
        let leader = state_of(sim, self.leader);
        if leader.applied < probe {
            return Err(Pending::Command);
        }

        let last = leader.log.last_index();
        if leader.members.is_joint()
            && (running(sim, self.leader).is_some_and(RunningNode::will_leave_joint)
                || !self.explicit.iter().any(|changes| could_make(changes, &leader.members)))
        {
            return Err(Pending::Joint);
        }

        for node in [self.leader].into_iter().chain(self.followers(sim)) {
            let one = state_of(sim, node);
            if (one.log.last_index(), one.log.last_prefix()) != (last, leader.log.last_prefix()) {
                return Err(Pending::Log(node));
            }
            if one.commit != last {
                return Err(Pending::Commit(node, one.commit));
            }
            if one.applied != last {
                return Err(Pending::Applied(node, one.applied));
            }
            if one.state != leader.state {
                return Err(Pending::State(node));
            }

            let disk = &one.durable;
            // A vote that was never sent need not be durable.
            if (disk.term, disk.log.last_index()) != (one.term, last)
                || (disk.vote != one.vote && !sim.observer().judge.is_lenient(node))
                || disk.log.last_prefix() != leader.log.last_prefix()
            {
                return Err(Pending::Disk(node));
            }
        }

        Ok(())
    }
}

/// Whether every running client is done.
fn are_answered(clients: &[ProcessId], sim: &Cluster<'_>) -> Result<(), Pending> {
    let waiting = clients.iter().find(|client| waits(sim, **client));
    waiting.map_or(Ok(()), |client| Err(Pending::Client(*client)))
}

impl Liveness<'_, '_> {
    /// Waits until a leader is followed, a new command is committed, all nodes agree and every client is
    /// answered, within `budget`. The leader must then keep its leadership, and the nodes must become quiet.
    pub(crate) fn check_progress(
        &mut self,
        core: &Core,
        refused: &[ProcessId],
        budget: Span,
    ) -> Result<(), Halt> {
        let clients: Vec<ProcessId> = self.driver.memory.clients.all().collect();
        let due = Deadline { at: self.driver.sim.now().after(budget), within: budget };
        let long = self.leadership_min();
        let rest = self.quiet_min();
        let rested = due.at.after(long.times(2)).after(rest.times(8));
        let can_keep_leader = self.heartbeats_suffice();

        let only_elects = self.driver.kinds.declarations().any(|it| it.lacks_commands());
        let explicit = &self.driver.operated.explicit_changes.clone();

        let mut attempt = 0;
        let mut stopped = Vec::new();
        loop {
            let mut seen = None;
            self.await_progress(due.at, |sim| {
                changed(sim, &mut seen)
                    && (needed_again(sim, core, &stopped).is_some()
                        || Leadership::of(sim, core, refused, explicit).is_ok()
                        || snapshot_loop(sim).is_some())
            })?;
            if let Some(node) = needed_again(&self.driver.sim, core, &stopped) {
                self.restart_needed(node, &mut stopped)?;
                continue;
            }

            let leadership = match Leadership::of(&self.driver.sim, core, refused, explicit) {
                Ok(leadership) => leadership,
                Err(pending) => {
                    return Err(self.no_progress(Goal::Elect, budget, core, pending));
                }
            };
            let since = self.driver.sim.now();

            // Before the followers catch up, which may take long and must not be disrupted.
            self.stop_removed(core, &leadership, &mut stopped)?;
            if !only_elects && !self.converge(&leadership, &clients, &stopped, &mut attempt, due)? {
                continue;
            }
            self.driver.note_recovery();
            self.stop_removed(core, &leadership, &mut stopped)?;
            self.check_configurations(core, &leadership.nodes(&self.driver.sim))?;

            let all = if refused.is_empty() { "all nodes" } else { "all nodes that could start" };
            if !can_keep_leader {
                self.driver.annotate(
                    MarkKind::LivenessPassed,
                    format_args!(
                        "live: node {} leads term {}, {all} agree",
                        leadership.leader, leadership.term
                    ),
                );
                return Ok(());
            }

            let until = since.after(long);
            if self.lasts_until(&leadership, until)?
                && (only_elects || self.become_quiet(&leadership, rest, rested)?)
            {
                if self.should_have_left(leadership.leader) {
                    return Err(self.no_progress(Goal::Elect, budget, core, Pending::Removed));
                }
                self.driver.annotate(
                    MarkKind::LivenessPassed,
                    format_args!(
                        "live: node {} leads term {}, {all} agree and are quiet",
                        leadership.leader, leadership.term
                    ),
                );
                return Ok(());
            }

            if self.driver.sim.now() >= due.at {
                let pending = leadership.is_followed(&self.driver.sim).err().unwrap_or(Pending::Deposed);
                return Err(self.no_progress(Goal::KeepLeader, budget.plus(long), core, pending));
            }
        }
    }

    /// Returns whether a leader has no vote, although its options say that it steps down then.
    fn should_have_left(&self, leader: ProcessId) -> bool {
        let members = &state_of(&self.driver.sim, leader).members;
        // Another Raft may let a learner lead, as openraft does.
        let is_lenient = self.driver.sim.observer().judge.is_lenient(leader);
        let may_lead = if is_lenient { members.contains(leader) } else { members.is_voter(leader) };
        !may_lead
            && self.driver.options_of(leader.0).step_down_on_removal
            && self.driver.kinds[leader].declaration().has(Feature::LeadAfterRemoval)
    }

    /// Proposes a command, and waits until it is applied, all nodes agree and all clients are answered.
    /// Returns false if the leadership ended first, or if a stopped node is in the configuration again.
    fn commit(
        &mut self,
        leadership: &Leadership<'_>,
        clients: &[ProcessId],
        stopped: &[ProcessId],
        attempt: &mut u32,
        due: Deadline,
    ) -> Result<bool, Halt> {
        let is_over = |sim: &Cluster<'_>| {
            !leadership.lasts(sim) || needed_again(sim, leadership.core, stopped).is_some()
        };
        let time_limit = self.driver.options_of(leadership.leader.0).election_timeout.1.times(2);

        loop {
            let command = self.probe(leadership, attempt);
            if command.index(&self.driver.sim).is_none() {
                // The leader writes the command later. Or it is transferring its leadership, or waits for
                // earlier entries to be committed, and will accept another command.
                let retry = self.driver.sim.now().after(time_limit).min(due.at);
                let mut seen = None;
                self.await_progress(retry, |sim| {
                    changed(sim, &mut seen) && (is_over(sim) || command.index(sim).is_some())
                })?;
            }

            let Some(probe) = command.index(&self.driver.sim) else {
                if is_over(&self.driver.sim) {
                    return Ok(false);
                }
                if self.driver.sim.now() >= due.at || self.repeats_itself() {
                    let shows_log =
                        self.driver.kinds[leadership.leader].declaration().checks(Property::LogMatching);
                    return Err(self.no_progress(
                        if shows_log { Goal::Accept } else { Goal::Commit },
                        due.within,
                        leadership.core,
                        Pending::Refused,
                    ));
                }
                continue;
            };

            let goal =
                |sim: &Cluster<'_>| leadership.agrees(sim, probe).and_then(|()| are_answered(clients, sim));
            let mut seen = None;
            // The client that waited last. Asking all of them at every event would take long.
            let mut waiting = clients.first().copied();
            self.await_progress(due.at, |sim| {
                let has_changed = changed(sim, &mut seen);
                if has_changed && (is_over(sim) || snapshot_loop(sim).is_some()) {
                    return true;
                }
                if waiting.is_some_and(|client| waits(sim, client)) {
                    return false;
                }
                waiting = clients.iter().copied().find(|client| waits(sim, *client));
                let is_due = has_changed || !clients.is_empty();
                waiting.is_none() && is_due && leadership.agrees(sim, probe).is_ok()
            })?;

            return match goal(&self.driver.sim) {
                Ok(()) => Ok(true),
                Err(_) if is_over(&self.driver.sim) => Ok(false),
                Err(pending) => Err(self.no_progress(Goal::Commit, due.within, leadership.core, pending)),
            };
        }
    }

    /// Proposes a command to the leader.
    fn probe(&mut self, leadership: &Leadership<'_>, attempt: &mut u32) -> Probe {
        let command = new_command(&self.driver.sim, *attempt);
        *attempt += 1;
        let asked = Propose { to: Target::Node(leadership.leader.0), ..Propose::to_leader(command.as_str()) };
        self.driver.log_action(Step::Propose(asked));
        let probe = Probe::new(&self.driver.sim, leadership.leader, &command);
        self.driver.request(leadership.leader, Request::propose(&command));
        probe
    }

    /// Stops the nodes that were removed from the configuration and do not know it, as an operator would
    /// (thesis §4.2.3): they would start elections forever. Not needed if check_quorum protects all others,
    /// and not done before the removal is committed.
    fn stop_removed(
        &mut self,
        core: &Core,
        leadership: &Leadership<'_>,
        stopped: &mut Vec<ProcessId>,
    ) -> Result<(), Halt> {
        let leader = state_of(&self.driver.sim, leadership.leader);
        let committed = self.driver.sim.observer().judge.committed_log();
        // A deposed leader may have a different entry at this index than the committed one.
        let at = leader.members_index;
        if at > committed.last_index() || !committed.agrees(&leader.log, at) {
            return Ok(());
        }

        let members = leader.members.clone();
        let raft = |node: ProcessId| self.driver.options_of(node.0);
        if core.neighbours(leadership.leader).all(|node| raft(node).check_quorum) {
            return Ok(());
        }

        let disturbs = |node: &ProcessId| {
            let own = state_of(&self.driver.sim, *node);
            // Another Raft may campaign without a vote, or may have dropped its removal from its memory only.
            let campaigns = own.role == Role::Candidate && self.driver.sim.observer().judge.is_lenient(*node);
            !members.contains(*node)
                && (own.members.is_voter(*node) || campaigns)
                && !raft(*node).pre_vote
                && *node != leadership.leader
        };

        let gone: Vec<ProcessId> =
            core.nodes.iter().copied().filter(|node| self.driver.sim.is_up(*node)).filter(disturbs).collect();
        for process in gone {
            self.driver.annotate(
                MarkKind::Liveness,
                format_args!("end: stop node {process}, which was removed and does not know it"),
            );
            self.driver.inject(&Fault::Crash { process })?;
            stopped.push(process);
        }
        Ok(())
    }

    /// Restarts a node that is in the configuration again.
    fn restart_needed(&mut self, process: ProcessId, stopped: &mut Vec<ProcessId>) -> Result<(), Halt> {
        stopped.retain(|node| *node != process);
        self.driver.annotate(
            MarkKind::Liveness,
            format_args!("end: restart node {process}, which is in the configuration again"),
        );
        self.driver.inject(&Fault::Restart { process })
    }

    fn lasts_until(&mut self, leadership: &Leadership<'_>, until: VirtualTime) -> Result<bool, Halt> {
        let mut seen = None;
        self.driver.run_to(until, |sim| changed(sim, &mut seen) && leadership.is_followed(sim).is_err())?;
        Ok(leadership.is_followed(&self.driver.sim).is_ok())
    }

    /// Waits until the nodes that agree send only heartbeats for `rest`. Returns false if the leadership
    /// ended.
    fn become_quiet(
        &mut self,
        leadership: &Leadership<'_>,
        rest: Span,
        deadline: VirtualTime,
    ) -> Result<bool, Halt> {
        let among = leadership.nodes(&self.driver.sim);
        let within = rest.times(8);
        let since = self.driver.sim.now();
        let may_be_noisy = among.iter().any(|node| self.driver.sim.observer().judge.is_lenient(*node));

        loop {
            self.driver.sim.observer_mut().stats.listen(among.clone());
            let lasts = self.lasts_until(leadership, self.driver.sim.now().after(rest))?;
            let noise = self.driver.sim.observer_mut().stats.heard();
            if !lasts {
                return Ok(false);
            }

            let pending = match leadership.agrees(&self.driver.sim, 0) {
                Ok(()) if noise == 0 => return Ok(true),
                Ok(()) => Pending::NotQuiet(noise),
                Err(pending) => pending,
            };

            if may_be_noisy
                && matches!(pending, Pending::NotQuiet(_))
                && self.driver.sim.now().since(since) >= within
            {
                if let Halt::Failed(note) = self.no_progress(Goal::Idle, within, leadership.core, pending) {
                    self.driver.direct(Directive::Noted(*note));
                }
                return Ok(true);
            }
            if self.driver.sim.now() >= deadline {
                return Err(self.no_progress(Goal::Idle, within, leadership.core, pending));
            }
        }
    }

    fn no_progress(&self, goal: Goal, within: Span, core: &Core, pending: Pending) -> Halt {
        if let Some((node, Installs { index, count, had_conflict })) = snapshot_loop(&self.driver.sim) {
            let (goal, over) =
                if had_conflict { (Goal::Discard, ", over a conflicting log") } else { (Goal::Install, "") };
            let obstacle = format!(
                "node {node} installed the snapshot up to index {index} {count} times in a row{over}"
            );
            return self.driver.failed(Some(node), Facts::NoProgress { goal, within, obstacle });
        }
        let obstacle = self.obstacle(pending, core, current_leader(&self.driver.sim, core));
        self.driver.failed(None, self.with_repetition(goal, within, obstacle))
    }
}

/// Whether the cluster has changed since the last call.
fn changed(sim: &Cluster<'_>, seen: &mut Option<u64>) -> bool {
    let version = sim.observer().judge.cluster().version();
    seen.replace(version) != Some(version)
}

#[cfg(test)]
mod tests;
