//! Checks liveness at the end of a scenario: heals all nodes, or only a core of them while the rest stays
//! broken. The core must then elect a leader, commit, agree, answer its clients and become quiet.
//!
//! `core/` draws the core, `heal.rs` heals it, `converge/` checks its progress, `configurations.rs` compares
//! its configurations, `pending.rs` says what is missing, and `budget.rs` computes the time limit.
//! `repetition.rs` ends the wait for a cluster that repeats itself.
//! `promises.rs` checks what a program declares about its recovery. A cluster that is seen through its
//! clients has its own check, in `seaworthy-server`.

mod budget;
mod configurations;
mod converge;
mod core;
mod heal;
mod installs;
mod pending;
mod probe;
mod promises;
mod quorum_key;
mod repetition;

pub(crate) use budget::snapshot_parts;
pub(crate) use converge::current_leader;
pub use core::Core;
pub(crate) use heal::{fast_enough, healed_disk, healed_link};
pub(crate) use probe::Probe;

use crate::adapter;
use crate::driver::step_path::StepPath;
use crate::driver::{Driver, Halt};
use crate::kind::{Recovered, RunningNode, running};
use crate::observers::{Cluster, all_nodes, state_of};
use core::{EVERY_NODE, NodeFacts, Survey};
use quorum_key::QuorumKey;
use repetition::Repetition;
use seaworthy_node::{BUILTIN, Difference};
use seaworthy_record::record::{Cause, Members, Role};
use seaworthy_record::violation::{Property, node_list};
use seaworthy_scenario::{Connectivity, Core as Asked, Live, Quorum};
use sim_core::record::{FaultKind, MarkKind};
use sim_core::{EventKind, Fault, ProcessId, Span};
use std::sync::Arc;

/// Describes the links that are healed.
const fn shape(connectivity: Connectivity) -> &'static str {
    match connectivity {
        Connectivity::Full | Connectivity::Any => "every link",
        Connectivity::Bridge => "a bridge",
        Connectivity::Chain => "a chain",
        Connectivity::Ring => "a ring",
        Connectivity::OneWayExtras => "every link, with extra one-way links to other nodes",
    }
}

fn not_only_a_quorum(why: &str) -> String {
    format!("all nodes were healed at the end, not only a quorum: {why}")
}

/// Returns what is healed instead of a quorum with the requested links, and why.
fn healed_instead(core: &Core, asked: Connectivity) -> Option<String> {
    let why = core.instead?;
    if why == EVERY_NODE {
        return Some(not_only_a_quorum(why));
    }
    // `any` leaves the choice of the links to the run.
    let is_asked = asked != Connectivity::Any;
    is_asked.then(|| format!("every link was healed at the end instead of {}: {why}", shape(asked)))
}

/// Returns whether a client has more to do.
fn waits(sim: &Cluster<'_>, process: ProcessId) -> bool {
    let client = sim.process(process).and_then(|member| member.client());
    client.is_some_and(|client| client.client().has_more_to_do())
}

/// How the liveness check differed from the requested one.
#[derive(Default)]
pub(crate) struct Deviations {
    /// Why the check was skipped.
    pub(crate) excused: Option<String>,
    /// What was healed instead of the requested core, and why.
    pub(crate) healed_instead: Option<String>,
}

impl Driver<'_> {
    /// Notes that the healed cluster serves now, for the time that it took to recover.
    pub fn note_recovery(&mut self) {
        let now = self.sim.now();
        self.sim.observer_mut().stats.recovered(now);
    }

    /// Returns whether a node runs and had a disk error, or its next sync will fail.
    #[must_use]
    pub fn has_failed_disk(&self, node: ProcessId) -> bool {
        let has_failed = running(&self.sim, node).is_some_and(RunningNode::has_disk_error);
        has_failed || (self.sim.is_up(node) && self.sim.sync_will_fail(node))
    }
}

/// A liveness check in progress.
pub struct Liveness<'r, 's> {
    /// The cluster to check.
    pub driver: &'r mut Driver<'s>,
    /// What the scenario asks of the check.
    pub live: &'r Live,
    pub(crate) deviations: Deviations,
    repetition: Option<Repetition>,
}

impl<'r, 's> Liveness<'r, 's> {
    pub(crate) fn new(driver: &'r mut Driver<'s>, live: &'r Live) -> Self {
        Self { driver, live, deviations: Deviations::default(), repetition: None }
    }

    /// Runs the check. Returns the core that made progress, if drills can follow on it.
    pub(crate) fn check(&mut self) -> Result<Option<Core>, Halt> {
        self.driver.path = StepPath::named("end");
        self.driver.cluster_kind().check_liveness(self)
    }

    /// Notes why all nodes are healed, although the scenario asks for a quorum.
    pub fn note_all_healed(&mut self, why: &str) {
        self.deviations.healed_instead = Some(not_only_a_quorum(why));
    }

    /// Records why liveness is not checked.
    pub fn note_excuse(&mut self, why: String) {
        self.driver.annotate(MarkKind::Liveness, format_args!("end: liveness is not checked: {why}"));
        self.deviations.excused = Some(why);
    }

    /// Heals these nodes and all their links. Returns how long messages and writes may still be slow.
    pub fn heal_all(&mut self, nodes: Vec<ProcessId>) -> Result<Span, Halt> {
        self.heal_with_stragglers(&Core::full(nodes))
    }

    /// Does the same for the nodes of a quorum, and kills the voters in `down`.
    pub fn heal_quorum(&mut self, nodes: Vec<ProcessId>, down: Vec<ProcessId>) -> Result<Span, Halt> {
        let instead = Some("a server must serve only if its quorum is fully connected");
        let core = Core { killed: down, instead, ..Core::full(nodes) };
        if let Asked::Quorum(Quorum { connectivity }) = self.live.core
            && connectivity != Connectivity::Full
        {
            self.deviations.healed_instead = healed_instead(&core, connectivity);
        }
        self.heal_with_stragglers(&core)
    }

    /// Heals a core. Returns how long the messages and writes that are slow now may still be in progress.
    fn heal_with_stragglers(&mut self, core: &Core) -> Result<Span, Halt> {
        let stragglers = self.longest_delay();
        self.heal(core)?;
        Ok(stragglers.plus(self.driver.sim.socket_recovery()))
    }

    /// Checks a cluster by its records. Returns the core that made progress, or `None` if it is excused.
    pub(crate) fn check_from_inside(&mut self) -> Result<Option<Core>, Halt> {
        self.crash_after_disk_errors(&self.nodes_with_failed_disks())?;
        let mut core = self.core()?;
        let elections_before = self.driver.sim.observer().stats.elections();
        match self.check_core(&core) {
            Err(Halt::Failed(violation))
                if violation.property == Property::Convergence && self.is_outgrown(&core) =>
            {
                let why = "a change that was still waiting needs another node";
                self.driver.annotate(MarkKind::Liveness, format_args!("end: heal everything: {why}"));
                self.note_all_healed(why);

                core = self.survey().all_nodes();
                self.check_core(&core)?;
            }
            result => result?,
        }

        if self.deviations.excused.is_some() {
            return Ok(None);
        }
        self.check_elections(&core, elections_before)?;
        self.await_requests(&core)?;
        Ok(Some(core))
    }

    /// Returns the time limit for a request after the check, unless the cluster need not keep a leader.
    pub(crate) fn limit_for_requests(&self) -> Option<Span> {
        let must_serve = self.heartbeats_suffice() && !self.driver.is_waived(Property::Convergence);
        must_serve.then(|| self.live.within.unwrap_or_else(|| self.budget()))
    }

    /// Returns the nodes of a core that do not run.
    pub(crate) fn down_in(&self, core: &Core) -> Vec<ProcessId> {
        core.nodes.iter().copied().filter(|node| !self.driver.sim.is_up(*node)).collect()
    }

    /// Returns whether a configuration has come into force that the core was not chosen for. Another Raft may
    /// keep a change or entries in a queue or in a TCP connection, where no record shows them.
    fn is_outgrown(&self, core: &Core) -> bool {
        self.driver.kinds.declarations().any(|node| node.name() != BUILTIN)
            && self.survey().without_quorum(&core.nodes).is_some()
    }

    /// Heals a core, and checks that it makes progress.
    fn check_core(&mut self, core: &Core) -> Result<(), Halt> {
        let stragglers = self.heal_with_stragglers(core)?;

        let refused = self.down_in(core);
        if self.is_excused(core, &refused) {
            return Ok(());
        }

        // If convergence is waived, the run goes on only for the remaining properties.
        let divisor = if self.driver.is_waived(Property::Convergence) { 16 } else { 1 };
        let budget = self
            .live
            .within
            .unwrap_or_else(|| Span::from_nanos(self.budget().nanos() / divisor).plus(stragglers));

        self.look_for_repetition(core);
        let result = self.check_progress(core, &refused, budget);
        self.repetition = None;
        match result {
            // Input that waited at a paused node may have contained a configuration that needs a node whose
            // disk is corrupt. Nodes that stopped later are no excuse.
            Err(Halt::Failed(violation)) if violation.property == Property::Convergence => {
                if self.is_excused(core, &refused) { Ok(()) } else { Err(Halt::Failed(violation)) }
            }
            result => result,
        }
    }

    /// Returns the running nodes whose next sync will fail, or that had a disk error.
    #[must_use]
    pub fn nodes_with_failed_disks(&self) -> Vec<ProcessId> {
        all_nodes(&self.driver.sim).filter(|node| self.driver.has_failed_disk(*node)).collect()
    }

    /// Crashes nodes whose disks have failed: they may stop by themselves later, when others rely on them.
    pub fn crash_after_disk_errors(&mut self, nodes: &[ProcessId]) -> Result<(), Halt> {
        for process in nodes.iter().copied() {
            if self.driver.kinds[process].abilities().is_opaque {
                let what = format!("end: crash node {process}, whose disk has failed");
                self.driver.annotate(MarkKind::Fault(FaultKind::Crash), what);
            }
            self.driver.inject(&Fault::Crash { process })?;
        }
        Ok(())
    }

    fn core(&mut self) -> Result<Core, Halt> {
        match self.live.core {
            Asked::All => {
                self.driver.annotate(MarkKind::Liveness, "end: heal everything, then check liveness");
                Ok(self.survey().all_nodes())
            }
            Asked::Quorum(quorum) => {
                self.settle()?;
                // Nodes that were paused have now processed their input, or are about to.
                self.crash_after_disk_errors(&self.nodes_with_failed_disks())?;

                let mut draws = self.driver.draws_for(&QuorumKey::of(self.live));
                let core = self.survey().draw(quorum.connectivity, &mut draws);
                let shape = shape(core.connectivity);
                self.deviations.healed_instead = healed_instead(&core, quorum.connectivity);
                let instead = core.instead.map(|why| format!(" ({why})")).unwrap_or_default();

                self.driver.annotate(
                    MarkKind::Liveness,
                    format_args!(
                        "end: heal {} over {shape}{instead}, then check liveness",
                        node_list(&core.nodes)
                    ),
                );
                Ok(core)
            }
        }
    }

    /// Collects the facts about every node.
    fn survey(&self) -> Survey {
        let committed = self.driver.sim.observer().judge.committed_log();
        let end = committed.last_index();
        let in_force = committed.members_at(end).cloned();
        let settled = in_force.into_iter().chain((end > 0).then(|| committed.committed_under().clone()));
        let mut settled: Vec<Members> = settled.filter(|members| !members.voters.is_empty()).collect();

        if settled.is_empty() {
            // Nothing was committed, or no configuration was recorded: the initial one counts.
            settled.extend(
                all_nodes(&self.driver.sim)
                    .map(|node| self.first_members(node))
                    .find(|members| !members.voters.is_empty()),
            );
        }
        settled.dedup();

        Survey {
            nodes: all_nodes(&self.driver.sim).map(|node| self.node_facts(node)).collect(),
            committed: end,
            settled,
        }
    }

    fn first_members(&self, node: ProcessId) -> Members {
        let initial_members = adapter::members(&self.driver.initial_configuration());
        if initial_members.contains(node) { initial_members } else { Members::default() }
    }

    /// Returns whether a node may have received messages that it has not handled. One that answers late has
    /// tasks, which may wait for its disk or its state machine.
    fn may_have_waiting_input(&self, node: ProcessId) -> bool {
        let sim = &self.driver.sim;
        let Some(running) = running(sim, node) else { return false };
        if running.is_blocked() || !self.driver.answers_late(node) {
            return running.is_blocked();
        }

        let is_notice =
            |kind: &EventKind<_>| matches!(kind, EventKind::News { process, .. } if *process == node);
        let state = state_of(sim, node);
        sim.syncs_under_way(node) > 0
            || state.applied < state.commit
            || sim.pending_events().iter().any(|event| is_notice(&event.what))
    }

    fn node_facts(&self, node: ProcessId) -> NodeFacts {
        let raft = self.driver.options_of(node.0);
        let mut facts = NodeFacts {
            members: Arc::default(),
            members_index: 0,
            unapplied: Vec::new(),
            last: (0, 0),
            priority: raft.priority,
            is_guarded: raft.pre_vote && raft.check_quorum,
            may_lead: false,
            is_blocked: self.may_have_waiting_input(node),
            has_bytes_in_flight: self.driver.sim.has_outstanding_segments(node),
            boots: true,
        };

        let state = &self.driver.sim.observer().judge.cluster().nodes[node.index()];
        let kind = &self.driver.kinds[node];
        if state.up {
            facts.may_lead = state.leads() || state.role == Role::Candidate;
            facts.members = Arc::clone(&state.members);
            facts.members_index = state.members_index;
            facts.last = (state.log.last_term(), state.log.last_index());
            if kind.declaration().differs(Difference::ConfigurationOnApply) {
                let later = state.members_index.max(state.log.base()) + 1..=state.log.last_index();
                facts.unapplied = later
                    .filter_map(|index| Some((index, self.driver.evaluator().in_log(node, index)?)))
                    .collect();
            }
            return facts;
        }

        match kind.recover(&|file| self.driver.sim.file(node, file), self.first_members(node), state) {
            Some(Recovered { configuration: (members_index, members), unapplied, last }) => {
                NodeFacts { members: Arc::new(members), members_index, unapplied, last, ..facts }
            }
            None => NodeFacts { boots: false, ..facts },
        }
    }

    /// Whether a fault outside the model, or a violation that is known, can have cost committed entries.
    /// Otherwise the run must go on: a node may have removed the entries only from its memory so far, and
    /// `durability` reports that once the write is durable.
    fn is_loss_explained(&self) -> bool {
        let judge = &self.driver.sim.observer().judge;
        // For a program it is waived from the start, without a fault.
        let has_fault = judge.causes().iter().any(|(cause, _)| *cause != Cause::MissingReports);
        (has_fault && self.driver.is_waived(Property::Durability)) || !judge.violations().is_empty()
    }

    fn is_excused(&mut self, core: &Core, refused: &[ProcessId]) -> bool {
        match self.excuse(core, refused) {
            Some(why) => self.note_excuse(why),
            None => self.deviations.excused = None,
        }
        self.deviations.excused.is_some()
    }

    /// Returns why the core cannot make progress: too few nodes can start from their disks, or no quorum
    /// still has the committed entries. Within the fault model neither can happen, as the check `durability`
    /// makes sure, so nothing is excused there.
    fn excuse(&self, core: &Core, refused: &[ProcessId]) -> Option<String> {
        let runs: Vec<ProcessId> =
            core.nodes.iter().copied().filter(|node| !refused.contains(node)).collect();
        if !refused.is_empty()
            && let Some(members) = self.survey().without_quorum(&runs)
        {
            let refused = node_list(refused);
            let voters = node_list(&members.voters);
            return Some(format!("{refused} cannot start from the disk, which leaves no quorum of {voters}"));
        }

        let committed = self.driver.sim.observer().judge.committed_log();
        let end = committed.last_index();
        let holds = |node: ProcessId| {
            self.driver.evaluator().node(node).log.last_index() >= end
                && committed.agrees(&self.driver.evaluator().node(node).log, end)
        };
        let anywhere = |node: ProcessId| {
            if self.driver.sim.is_up(node) {
                holds(node)
            } else {
                committed.agrees(&self.driver.evaluator().node(node).durable.log, end)
            }
        };

        if end > 0 && self.is_loss_explained() && !committed.committed_under().is_quorum(anywhere) {
            return Some(format!(
                "no quorum has the entries committed up to index {end} on its disks any more"
            ));
        }
        None
    }
}
