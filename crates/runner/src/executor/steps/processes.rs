//! Steps about crashes, pauses, clocks and timers.

use super::at_site;
use super::marks::mark_kind;
use crate::adapter::program::SiteFault;
use crate::adapter::{ELECTION, HEARTBEAT, Request};
use crate::driver::Halt;
use crate::executor::Executor;
use crate::observers::replies::NodeReply;
use crate::observers::{all_nodes, state_of};
use crate::setup::{clocks, disks};
use seaworthy_outcome::IdleReason;
use seaworthy_record::record::Intervention;
use seaworthy_scenario::{
    Answer, Crash, CrashAt, CrashPoint, FileSite, HandOver, Journal, Keep, KillAt, Nodes, OperationRef,
    SetClock, SetCrashMode, Step, Target, Tick, TimerKind,
};
use sim_core::order::sort_by_key;
use sim_core::{ClockChange, CrashMode, Fault, OperationFault, ProcessId, Span, Unsynced};

/// How long a shutdown may wait for writes in progress.
const SHUTDOWN_MAX: Span = Span::from_secs(1);

impl Executor<'_> {
    pub(super) fn set_crash_mode(&mut self, step: &Step, set: &SetCrashMode) -> Result<(), Halt> {
        for process in self.annotate_step(step, &set.nodes, "")? {
            let mode = changed(self.driver.sim.crash_mode(process), set.keep, set.torn, set.journal);
            self.driver.result.add_effect(mode != self.driver.sim.crash_mode(process));
            self.driver.inject(&Fault::SetCrashMode { process, mode })?;
        }
        Ok(())
    }

    pub(super) fn restart_each(&mut self, step: &Step, nodes: &Nodes) -> Result<(), Halt> {
        let target = &nodes.nodes;
        let nodes = self.annotate_step(step, target, "")?;
        let sim = &self.driver.sim;
        if nodes.is_empty() && all_nodes(sim).any(|node| !sim.is_up(node)) {
            self.driver.idle().miss(IdleReason::NoNode(target.to_string()));
        }
        self.restart_all(nodes)
    }

    /// Restarts processes. Damaged servers come last, because each waits for a write of the others.
    pub(super) fn restart_all(&mut self, mut processes: Vec<ProcessId>) -> Result<(), Halt> {
        let driver = &self.driver;
        sort_by_key(&mut processes, |it| {
            driver.damages.affects(*it) && driver.kinds[*it].abilities().is_opaque
        });
        processes.into_iter().try_for_each(|process| self.restart(process))
    }

    /// Does the same as `crash` and then `restart`.
    pub(super) fn reboot(&mut self, step: &Step, nodes: &Nodes) -> Result<(), Halt> {
        let nodes = self.annotate_step(step, &nodes.nodes, "")?;
        for process in &nodes {
            self.driver.inject(&Fault::Crash { process: *process })?;
        }
        self.restart_all(nodes)
    }

    /// Crashes nodes. `keep`, `torn` and `journal` apply to this crash only.
    pub(super) fn crash(&mut self, step: &Step, crash: &Crash) -> Result<(), Halt> {
        for process in self.annotate_step(step, &crash.nodes, "")? {
            let usual = self.driver.sim.crash_mode(process);
            let mode = changed(usual, crash.keep, crash.torn, crash.journal);
            if mode != usual {
                self.driver.inject(&Fault::SetCrashMode { process, mode })?;
            }
            self.driver.inject(&Fault::Crash { process })?;
            if mode != usual {
                self.driver.inject(&Fault::SetCrashMode { process, mode: usual })?;
            }
        }
        Ok(())
    }

    pub(super) fn crash_at(&mut self, step: &Step, crash: &CrashAt) -> Result<(), Halt> {
        let process = self.one(step, &crash.node)?;
        let kept =
            crash.keep.as_ref().map(|keep| keep.iter().fold(0, |bits, position| bits | 1 << (position - 1)));
        let when = crash_point(crash.when);
        if let Some(site) = &crash.site {
            let fault = OperationFault::Crash { when, kept, is_kill: false };
            return self.arm_at_site(step, "crash", process, crash.operation, site, fault);
        }

        self.arm(step, "crash", process, crash.operation, when)?;
        kept.map_or(Ok(()), |kept| self.driver.inject(&Fault::KeepAtCrash { process, kept }))
    }

    pub(super) fn kill_at(&mut self, step: &Step, kill: &KillAt) -> Result<(), Halt> {
        let process = self.one(step, &kill.node)?;
        let when = crash_point(kill.when);
        if let Some(site) = &kill.site {
            let fault = OperationFault::Crash { when, kept: None, is_kill: true };
            return self.arm_at_site(step, "kill", process, kill.operation, site, fault);
        }

        self.arm(step, "kill", process, kill.operation, when)?;
        self.driver.inject(&Fault::KillInstead { process })
    }

    /// Sets the crash point of a node.
    fn arm(
        &mut self,
        step: &Step,
        verb: &str,
        process: ProcessId,
        operation: OperationRef,
        when: sim_core::CrashPoint,
    ) -> Result<(), Halt> {
        let role = self.driver.scenario.role_note(&[process]);
        match operation {
            OperationRef::Number(operation) => {
                self.driver.annotate(
                    mark_kind(step),
                    format_args!("{verb} node {process}{role} at its storage operation {operation}"),
                );
                self.driver.inject(&Fault::CrashAt { process, operation, when })?;
            }
            OperationRef::Coming(coming) => {
                self.driver.annotate(
                    mark_kind(step),
                    format_args!("{verb} node {process}{role} at its storage operation {coming} from now"),
                );
                self.driver.inject(&Fault::CrashAtComing { process, coming, when })?;
            }
        }
        Ok(())
    }

    /// Does the same for an operation at a site.
    fn arm_at_site(
        &mut self,
        step: &Step,
        verb: &str,
        process: ProcessId,
        operation: OperationRef,
        site: &FileSite,
        fault: OperationFault,
    ) -> Result<(), Halt> {
        let OperationRef::Coming(coming @ 1..) = operation else {
            return Err(self.driver.impossible("a `site` needs an operation such as \"next\" or \"+3\""));
        };
        let moment = match fault {
            OperationFault::Crash { when: sim_core::CrashPoint::Before, .. } => "before",
            OperationFault::Crash { when: sim_core::CrashPoint::Torn, .. } => "during",
            _ => "at",
        };

        let after = coming - 1;
        let which = at_site(site, after);
        self.driver.annotate(mark_kind(step), format_args!("{verb} node {process} {moment} {which}"));
        self.driver.arm_site(process, SiteFault { site: site.clone(), after, fault })
    }

    /// Cancels crash points and disk errors that have not happened yet.
    pub(super) fn disarm(&mut self, step: &Step, nodes: &Nodes) -> Result<(), Halt> {
        for process in self.annotate_step(step, &nodes.nodes, "")? {
            self.driver.inject(&Fault::DisarmCrash { process })?;
            self.driver.inject(&Fault::FailOperation { process, nth: 0 })?;
            self.driver.inject(&Fault::FailSync { process, nth: 0, unsynced: Unsynced::Gone })?;
            if self.driver.sim.read_will_fail(process) {
                self.driver.inject(&Fault::FailRead { process, nth: 0 })?;
            }
        }
        Ok(())
    }

    /// Restarts a node. A held state machine stays held.
    pub(super) fn restart(&mut self, process: ProcessId) -> Result<(), Halt> {
        let was_down = !self.driver.sim.is_up(process);
        self.driver.inject(&Fault::Restart { process })?;
        if was_down && self.held_applies.contains(&process) {
            self.ask(process, Request::HoldApplies(true));
        }
        Ok(())
    }

    /// Pauses nodes, waits until their disks are done, and stops them.
    pub(super) fn shutdown(&mut self, step: &Step, nodes: &Nodes) -> Result<(), Halt> {
        let nodes = self.annotate_step(step, &nodes.nodes, "")?;
        for node in &nodes {
            self.leave_successor(*node, &nodes)?;
        }
        if self.driver.kinds.stop_themselves() {
            return self.driver.cluster_kind().terminate(&mut self.driver, &nodes);
        }

        for process in &nodes {
            // The log has a shutdown in parts, with what happens between them.
            self.driver.log_action(Step::Pause(Nodes { nodes: Target::Node(process.0) }));
            self.driver.inject(&Fault::Pause { process: *process })?;
        }

        let busy = nodes.iter().map(|node| self.driver.sim.disk_busy_for(*node)).max().unwrap_or_default();
        let deadline = self.driver.sim.now().after(busy.plus(SHUTDOWN_MAX));
        let writes = |sim: &crate::observers::Cluster<'_>| {
            nodes.iter().copied().find(|node| sim.is_up(*node) && sim.syncs_under_way(*node) > 0)
        };
        if writes(&self.driver.sim).is_some() {
            self.driver.run_to(deadline, |sim| writes(sim).is_none())?;
        }
        if let Some(node) = writes(&self.driver.sim) {
            let what = format!("the disk of node {node} did not finish within {SHUTDOWN_MAX}");
            let reason = format!("{what}: `release_writes` it first, or `crash` the node");
            return Err(self.driver.impossible(reason));
        }

        // A machine closes its connections before it is switched off.
        for process in nodes.iter().copied() {
            if self.driver.kinds[process].abilities().has_sockets {
                self.driver.inject(&Fault::Kill { process })?;
            }
        }
        nodes.into_iter().try_for_each(|process| self.driver.inject(&Fault::Crash { process }))
    }

    /// Asks a leader with `transfer_on_shutdown` to hand over to a node that is not stopping. Waits until
    /// another node leads and this one has answered its clients, at most for an election timeout.
    fn leave_successor(&mut self, node: ProcessId, stopping: &[ProcessId]) -> Result<(), Halt> {
        let options = self.driver.options_of(node.0);
        let state = state_of(&self.driver.sim, node);
        let staying: Vec<ProcessId> =
            state.members.voters.iter().copied().filter(|it| !stopping.contains(it)).collect();
        if !options.transfer_on_shutdown
            || !state.leads()
            || self.driver.sim.is_paused(node)
            || staying.is_empty()
        {
            return Ok(());
        }

        let term = state.term;
        let last = state.log.last_index();
        let among = Target::nodes(staying.iter().map(|it| it.0));
        self.step(&Step::HandOver(HandOver { from: Target::Node(node.0), among, expect: Answer::Any }))?;
        if let Some(NodeReply::Refused(_)) = self.driver.received().reply {
            return Ok(());
        }

        self.driver
            .run_to(self.driver.sim.now().after(options.election_timeout.1), |sim| {
                let succeeds = |other: &ProcessId| state_of(sim, *other).leader_of > Some(term);
                staying.iter().any(succeeds) && state_of(sim, node).applied >= last
            })
            .map(drop)
    }

    pub(super) fn set_clock(&mut self, step: &Step, set: &SetClock) -> Result<(), Halt> {
        let rate = clocks::rate(set.drift, set.periodic);
        let jump = set.step.map(|jump| {
            let by = jump.span();
            if jump.is_back() { ClockChange::Back { by } } else { ClockChange::Ahead { by } }
        });
        let wall = set.wall.map(|off| {
            format!(": the time of day is {} {}", off.span(), if off.is_back() { "behind" } else { "ahead" })
        });
        for process in self.annotate_step(step, &set.nodes, &wall.unwrap_or_default())? {
            if let Some(off) = set.wall {
                self.driver.set_wall_clock(process, off);
            }
            for clock in rate.into_iter().chain(jump) {
                self.driver.waive_for_clock(process, clock);
                self.driver.inject(&Fault::SetClock { process, clock })?;
            }
        }
        Ok(())
    }

    pub(super) fn tick(&mut self, step: &Step, tick: &Tick) -> Result<(), Halt> {
        let (timer, name) = match tick.timer {
            TimerKind::Election => (ELECTION, ", election timer"),
            TimerKind::Heartbeat => (HEARTBEAT, ", heartbeat timer"),
        };
        for node in self.annotate_step(step, &tick.nodes, name)? {
            self.driver.intervene(node, Intervention::Prompt);
            let has_fired = self.driver.sim.timer(node, timer).fire();
            self.driver.result.add_effect(has_fired);
        }
        Ok(())
    }
}

const fn crash_point(when: CrashPoint) -> sim_core::CrashPoint {
    match when {
        CrashPoint::Before => sim_core::CrashPoint::Before,
        CrashPoint::Torn => sim_core::CrashPoint::Torn,
        CrashPoint::After => sim_core::CrashPoint::After,
    }
}

/// Returns `usual` with the changes of a step.
fn changed(usual: CrashMode, keep: Option<Keep>, torn: Option<bool>, journal: Option<Journal>) -> CrashMode {
    CrashMode {
        kept: keep.map_or(usual.kept, disks::kept),
        torn: torn.unwrap_or(usual.torn),
        journal: journal.map_or(usual.journal, disks::journal),
    }
}
