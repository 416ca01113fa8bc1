//! The step `replace`: the procedure by which an operator replaces a member (thesis §4.4).
//!
//! A node that was once the only voter could elect itself after a wipe. The step therefore compacts the other
//! logs beyond the entry that removed the node, and then starts it without a configuration.
//!
//! Former members that are down stay down until the new node catches up, so they cannot form a quorum with
//! it.
//!
//! A step with `may_fail` relies on neither precaution, because it may end before the new node catches up.

use crate::driver::Halt;
use crate::executor::Executor;
use crate::observers::{Cluster, all_nodes, state_of};
use crate::setup::disks;
use seaworthy_checker::cluster_state::NodeState;
use seaworthy_node::Feature;
use seaworthy_outcome::IdleReason;
use seaworthy_record::record::{Members, StepResult};
use seaworthy_scenario::{
    Change, Compact, Crash, LieAboutFsync, MemberChange, MemberChanges, Nodes, Propose, Replace, Step, Target,
};
use sim_core::record::MarkKind;
use sim_core::{EventKind, Fault, ProcessId, VirtualTime};

/// Why a replacement ends early.
pub(crate) enum Unfinished {
    /// The time was over before a leader did this.
    Waits(String),
    /// The time was over while a quorum could still count the promises of the old node.
    UnsafeToWipe,
    Halt(Halt),
}

impl From<Halt> for Unfinished {
    fn from(halt: Halt) -> Self {
        Self::Halt(halt)
    }
}

/// What a replacement belongs to.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Occasion {
    /// A step that ends the run unless it finishes.
    Step,
    StepThatMayFail,
    /// A drill. The disks are healed already, and must stay as fast as they are.
    Drill,
}

/// Returns the running leader of the highest term.
fn leader<'a>(sim: &'a Cluster<'_>) -> Option<(ProcessId, &'a NodeState)> {
    let leaders = sim.observer().judge.cluster().those(|node| node.leads() && !node.paused);
    leaders.map(|node| (node, state_of(sim, node))).max_by_key(|(_, state)| state.term)
}

/// Returns why this replacement makes no sense.
fn obstacle(members: &Members, old: ProcessId, new: ProcessId) -> Option<String> {
    if !members.contains(old) {
        Some(format!("node {old} is no member, so it cannot be replaced"))
    } else if new != old && members.is_voter(new) {
        Some(format!("node {new} is a voter already: replace node {old} with another one"))
    } else {
        (new == old && members.voters == [old])
            .then(|| format!("node {old} is the only voter: name its successor in `with`"))
    }
}

fn lack_of_removal(old: ProcessId) -> String {
    format!("too many nodes lack the removal of node {old} to wipe its disk")
}

impl Executor<'_> {
    pub(super) fn replace(&mut self, step: &Step, replace: &Replace) -> Result<(), Halt> {
        let old = self.one(step, &replace.node)?;
        let new = replace.with.as_ref().map_or(Ok(old), |with| self.one(step, with))?;
        self.driver.annotate(
            MarkKind::Action,
            format_args!(
                "replace node {old} by node {new}{}",
                if new == old { " with an empty disk" } else { "" }
            ),
        );

        let replaced = self.try_to_replace(old, new, replace);
        let retired = core::mem::take(&mut self.driver.operated.retired);
        if self.driver.operated.blank.take().is_some() {
            self.driver.declare_changes();
        }

        let why = match replaced {
            Ok(()) => return Ok(()),
            Err(Unfinished::Halt(halt)) => return Err(halt),
            Err(Unfinished::Waits(what)) => format!("no leader could {what}"),
            Err(Unfinished::UnsafeToWipe) if self.could_lead_alone(old) => {
                format!("node {old} was once the only voter, and could elect itself: name another in `with`")
            }
            Err(Unfinished::UnsafeToWipe) if replace.may_fail => lack_of_removal(old),
            Err(Unfinished::UnsafeToWipe) => self.obstacle_to_wipe(old, &retired),
        };

        if !replace.may_fail {
            let reason = format!("the replacement was not done within {}: {why}", replace.within);
            return Err(self.driver.impossible(reason));
        }
        self.driver.annotate(MarkKind::Action, format_args!("the replacement is left half done: {why}"));
        self.driver.record_result(StepResult::Unfinished);
        self.driver.track_step("replace", Some(IdleReason::Unfinished));
        Ok(())
    }

    fn try_to_replace(
        &mut self,
        old: ProcessId,
        new: ProcessId,
        replace: &Replace,
    ) -> Result<(), Unfinished> {
        let deadline = self.driver.sim.now().after(replace.within);
        self.wait_until(deadline, "be elected", |sim| leader(sim).is_some())?;
        let sim = &self.driver.sim;
        let (_, NodeState { members, .. }) = leader(sim).expect("the wait has ended with a leader");
        // With `may_fail`, that may be the rest of an earlier replacement.
        let only_removes = new != old && members.is_voter(new);

        if !replace.may_fail {
            if let Some(why) = obstacle(members, old, new) {
                return Err(self.driver.impossible(why).into());
            }
            // No later step can restart these before the new node has caught up.
            let is_retired = |node: &ProcessId| *node != new && !members.contains(*node) && !sim.is_up(*node);
            self.driver.operated.retired = all_nodes(sim).filter(is_retired).collect();
        } else if !members.contains(old) && members.is_voter(new) && !sim.is_up(old) && sim.is_up(new) {
            self.driver.record_result(StepResult::NoEffect);
            self.driver.track_step("replace", Some(IdleReason::NoEffect));
            return Ok(());
        }
        self.driver.track_step("replace", only_removes.then_some(IdleReason::VoterAlready(new)));

        self.exchange(
            old,
            new,
            deadline,
            if replace.may_fail { Occasion::StepThatMayFail } else { Occasion::Step },
        )
    }

    /// Replaces a member of a healed cluster, in a drill.
    pub(crate) fn replace_member(
        &mut self,
        old: ProcessId,
        new: ProcessId,
        deadline: VirtualTime,
    ) -> Result<(), Unfinished> {
        self.wait_until(deadline, "be elected", |sim| leader(sim).is_some())?;
        self.exchange(old, new, deadline, Occasion::Drill)
    }

    /// Removes `old` and adds `new`. If they are the same node, wipes its disk in between.
    fn exchange(
        &mut self,
        old: ProcessId,
        new: ProcessId,
        deadline: VirtualTime,
        occasion: Occasion,
    ) -> Result<(), Unfinished> {
        let votes = leader(&self.driver.sim)
            .is_none_or(|(_, it)| !it.members.contains(old) || it.members.is_voter(old));

        if new != old {
            self.add_member(new, votes, deadline)?;
        }

        self.change_until(MemberChange::Remove, old, deadline, |members| !members.contains(old))?;
        self.wait_for_successor(old, deadline)?;
        self.step(&Step::Crash(Crash::of(Target::Node(old.0))))?;

        if new != old {
            return Ok(());
        }

        while !self.driver.may_forget(old) {
            if self.driver.counts_for_last_commit(old) {
                self.commit_once_more()?;
            }
            if occasion == Occasion::Step && self.could_lead_alone(old) {
                self.prepare_blank_start(old)?;
            }
            if !self.pause_before_retry(deadline, |_| false)? {
                return Err(Unfinished::UnsafeToWipe);
            }
        }

        self.step(&Step::Wipe(Nodes { nodes: Target::Node(old.0) }))?;
        if occasion != Occasion::Drill {
            self.renew_disk(old)?;
        }
        self.add_member(new, votes, deadline)?;
        if !self.driver.operated.retired.is_empty() || self.driver.operated.blank.is_some() {
            self.wait_for_log(new, deadline)?;
        }
        Ok(())
    }

    /// Proposes a command, if there is a leader that has nothing else to commit.
    fn commit_once_more(&mut self) -> Result<(), Halt> {
        let idle = leader(&self.driver.sim).filter(|(_, state)| state.commit == state.log.last_index());
        let Some((node, state)) = idle else { return Ok(()) };

        let command = format!("seaworthy replace after {}", state.commit);
        self.step(&Step::Propose(Propose { to: Target::Node(node.0), ..Propose::to_leader(command) }))
    }

    /// Gives a removed node that still leads the time to hand over, if its options say that it steps down.
    fn wait_for_successor(&mut self, old: ProcessId, deadline: VirtualTime) -> Result<(), Halt> {
        let options = self.driver.options_of(old.0);
        let has_successor = |sim: &Cluster<'_>| leader(sim).is_some_and(|(node, _)| node != old);
        if options.step_down_on_removal && !has_successor(&self.driver.sim) {
            let until = self.driver.sim.now().after(options.election_timeout.1.times(2));
            self.driver.run_to(until.min(deadline), has_successor)?;
        }
        Ok(())
    }

    /// Returns whether all that forbids the wipe of a removed node is that it was once the only voter.
    fn could_lead_alone(&self, node: ProcessId) -> bool {
        let judge = &self.driver.sim.observer().judge;
        let is_released =
            |is_blank| judge.has_released_without(node, &self.driver.operated.retired, is_blank);
        is_released(true) && !is_released(false)
    }

    /// Says why the disk of `old` cannot be wiped, if the `retired` nodes stay down.
    ///
    /// A node that is no member never learns of the removal. While it runs, it could form a quorum of an
    /// earlier configuration with the wiped node.
    fn obstacle_to_wipe(&self, old: ProcessId, retired: &[ProcessId]) -> String {
        let sim = &self.driver.sim;
        let judge = &sim.observer().judge;
        let Some((_, led)) = leader(sim) else { return lack_of_removal(old) };
        let is_released =
            |stopped: &[ProcessId]| judge.has_released_without(old, &[retired, stopped].concat(), false);

        let is_outsider = |node: &ProcessId| sim.is_up(*node) && !led.members.contains(*node);
        let mut to_stop: Vec<ProcessId> = all_nodes(sim).filter(is_outsider).collect();
        if is_released(&[]) || !is_released(&to_stop) {
            return lack_of_removal(old);
        }
        for node in to_stop.clone() {
            let others: Vec<ProcessId> = to_stop.iter().copied().filter(|other| *other != node).collect();
            if is_released(&others) {
                to_stop = others;
            }
        }

        let (subject, target) = match &to_stop[..] {
            [only] => (format!("node {only} was removed but still runs"), only.to_string()),
            all => {
                let list = format!("{:?}", Vec::from_iter(all.iter().map(|node| node.0)));
                (format!("the nodes {list} were removed but still run"), list)
            }
        };
        format!(
            "{subject}, so a wiped node {old} could join a quorum of an earlier configuration: add \
             `{{ \"shutdown\": {target} }}` before this step"
        )
    }

    /// Compacts the logs of the members. Once none can send a removed node a configuration from before its
    /// removal, lets it start without one.
    fn prepare_blank_start(&mut self, node: ProcessId) -> Result<(), Halt> {
        let sim = &self.driver.sim;
        let Some((_, led)) = leader(sim) else { return Ok(()) };
        if !self.driver.kinds[node].can_start_blank() {
            return Ok(());
        }

        let has_old_entries = |other: &ProcessId| {
            led.members.contains(*other)
                && sim.is_up(*other)
                && state_of(sim, *other).log.base() < led.members_index
        };
        let uncompacted = Vec::from_iter(all_nodes(sim).filter(has_old_entries));
        let awaits_message = sim.pending_events().iter().any(|event| match event.what {
            EventKind::Message { id, .. } => id.to == node && id.from.0 < self.driver.scenario.nodes,
            _ => false,
        });

        if uncompacted.is_empty() && !awaits_message {
            self.driver.operated.blank = Some(node);
            self.driver.declare_changes();
        }
        for ProcessId(member) in uncompacted {
            self.step(&Step::Snapshot(Nodes { nodes: Target::Node(member) }))?;
            self.step(&Step::Compact(Compact { nodes: Target::Node(member), keep: 0 }))?;
        }
        Ok(())
    }

    /// Ends the faults of a disk, because a new one has taken its place.
    fn renew_disk(&mut self, process: ProcessId) -> Result<(), Halt> {
        let options = self.driver.scenario.storage.of(process.0);
        let was_filled = self.driver.sim.has_effect(&Fault::LimitDisk { process, bytes: options.capacity });
        let was_held = self.driver.sim.is_stalled(process);

        self.driver.inject(&Fault::HealDisk { process })?;
        if options.capacity.is_some() {
            self.driver.inject(&Fault::LimitDisk { process, bytes: options.capacity })?;
        }
        let quality = disks::quality(&options);
        if self.driver.sim.disk_quality(process) != quality {
            self.driver.inject(&Fault::SetDisk { process, quality: Box::new(quality) })?;
        }

        // The steps that do the same in a reproduction.
        self.driver
            .log_action(Step::LieAboutFsync(LieAboutFsync { nodes: Target::Node(process.0), on: false }));
        let nodes = || Nodes { nodes: Target::Node(process.0) };
        self.driver.log_action(Step::Disarm(nodes()));
        if was_filled {
            self.driver.log_action(Step::FreeDisk(nodes()));
        }
        if was_held {
            self.driver.log_action(Step::ReleaseWrites(nodes()));
        }
        Ok(())
    }

    /// Waits until the disk of a node has all that is committed now.
    fn wait_for_log(&mut self, node: ProcessId, deadline: VirtualTime) -> Result<(), Unfinished> {
        let committed = self.driver.sim.observer().judge.committed_log().last_index();
        let what = format!("send its log to node {node}");
        self.wait_until(deadline, &what, |sim| state_of(sim, node).durable.log.last_index() >= committed)
    }

    fn add_member(&mut self, node: ProcessId, votes: bool, deadline: VirtualTime) -> Result<(), Unfinished> {
        self.step(&Step::Restart(Nodes { nodes: Target::Node(node.0) }))?;
        if self.driver.kinds.all_have(Feature::Learners) {
            self.change_until(MemberChange::AddLearner, node, deadline, |members| members.contains(node))?;
            self.wait_for_log(node, deadline)?;
        }
        if votes {
            self.change_until(MemberChange::AddVoter, node, deadline, |members| members.is_voter(node))?;
        }
        Ok(())
    }

    /// Asks the leader for a change again and again, until it has committed a configuration that `has` it.
    fn change_until(
        &mut self,
        change: fn(Target) -> MemberChange,
        node: ProcessId,
        deadline: VirtualTime,
        has: impl Fn(&Members) -> bool,
    ) -> Result<(), Unfinished> {
        let change = change(Target::Node(node.0));
        let is_done = |sim: &Cluster<'_>| {
            leader(sim).is_some_and(|(_, it)| {
                has(&it.members) && !it.members.is_joint() && it.members_index <= it.commit
            })
        };

        while !is_done(&self.driver.sim) {
            if let Some((leader, state)) = leader(&self.driver.sim) {
                let to = Target::Node(leader.0);
                let is_asked = has(&state.members);
                // A leader commits nothing, and changes nothing, before it has an entry of its own term.
                if state.log.last_term() < state.term {
                    let command = format!("seaworthy replace {}", state.term);
                    self.step(&Step::Propose(Propose { to, ..Propose::to_leader(command) }))?;
                } else if !is_asked {
                    self.step(&Step::Change(Change {
                        to,
                        ..Change::of_leader(MemberChanges(vec![change.clone()]))
                    }))?;
                }
            }

            if !self.pause_before_retry(deadline, is_done)? {
                return Err(Unfinished::Waits(format!("commit the change `{change}`")));
            }
        }
        Ok(())
    }

    /// Waits for one heartbeat, or until `is_done`. Returns false if the time is over.
    fn pause_before_retry(
        &mut self,
        deadline: VirtualTime,
        is_done: impl Fn(&Cluster<'_>) -> bool,
    ) -> Result<bool, Halt> {
        let until = self.driver.sim.now().after(self.driver.scenario.raft.heartbeat).min(deadline);
        Ok(self.driver.run_to(until, is_done)? || self.driver.sim.now() < deadline)
    }

    fn wait_until(
        &mut self,
        deadline: VirtualTime,
        what: &str,
        is_done: impl Fn(&Cluster<'_>) -> bool,
    ) -> Result<(), Unfinished> {
        if is_done(&self.driver.sim) || self.driver.run_to(deadline, is_done)? {
            Ok(())
        } else {
            Err(Unfinished::Waits(what.into()))
        }
    }
}
