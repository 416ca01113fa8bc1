//! Steps about crashes, pauses, clocks and timers.

use crate::adapter::{ELECTION, HEARTBEAT, Request};
use crate::build::{clocks, disks};
use crate::{Halt, Runner, state_of};
use seaworthy_scenario::{
    Answer, Crash, CrashAt, CrashPoint, Keep, Nodes, OperationRef, SetClock, SetCrashMode, Step, Target,
    Tick, TimerKind, Transfer,
};
use sim_core::{ClockChange, CrashMode, Fault, ProcessId, Span, TimerId, Unsynced};

/// The Raft timers, which steps can hold and fire.
const TIMERS: [TimerId; 2] = [ELECTION, HEARTBEAT];

/// How long a shutdown may wait for writes in progress.
const SHUTDOWN_MAX: Span = Span::from_secs(1);

impl Runner<'_> {
    pub(super) fn set_crash_mode(&mut self, step: &Step, set: &SetCrashMode) -> Result<(), Halt> {
        for process in self.annotate_step(step, &set.nodes, "")? {
            let mode = changed(self.sim.crash_mode(process), set.keep, set.torn);
            self.inject(&Fault::SetCrashMode { process, mode })?;
        }
        Ok(())
    }

    pub(super) fn restart_each(&mut self, step: &Step, nodes: &Nodes) -> Result<(), Halt> {
        self.annotate_step(step, &nodes.nodes, "")?.into_iter().try_for_each(|process| self.restart(process))
    }

    /// Does the same as `crash` and then `restart`.
    pub(super) fn reboot(&mut self, step: &Step, nodes: &Nodes) -> Result<(), Halt> {
        let nodes = self.annotate_step(step, &nodes.nodes, "")?;
        nodes.iter().try_for_each(|process| self.inject(&Fault::Crash { process: *process }))?;
        nodes.into_iter().try_for_each(|process| self.restart(process))
    }

    /// Crashes nodes. `keep` and `torn` apply to this crash only.
    pub(super) fn crash(&mut self, step: &Step, crash: &Crash) -> Result<(), Halt> {
        for process in self.annotate_step(step, &crash.nodes, "")? {
            let usual = self.sim.crash_mode(process);
            let mode = changed(usual, crash.keep, crash.torn);
            if mode != usual {
                self.inject(&Fault::SetCrashMode { process, mode })?;
            }
            self.inject(&Fault::Crash { process })?;
            if mode != usual {
                self.inject(&Fault::SetCrashMode { process, mode: usual })?;
            }
        }
        Ok(())
    }

    pub(super) fn crash_at(&mut self, step: &Step, crash: &CrashAt) -> Result<(), Halt> {
        let process = self.one(step, &crash.node)?;
        let when = match crash.when {
            CrashPoint::Before => sim_core::CrashPoint::Before,
            CrashPoint::Torn => sim_core::CrashPoint::Torn,
            CrashPoint::After => sim_core::CrashPoint::After,
        };
        match crash.operation {
            OperationRef::Number(operation) => {
                self.annotate(format_args!("crash node {process} at its storage operation {operation}"));
                self.inject(&Fault::CrashAt { process, operation, when })
            }
            OperationRef::Coming(coming) => {
                self.annotate(format_args!(
                    "crash node {process} at its storage operation {coming} from now"
                ));
                self.inject(&Fault::CrashAtComing { process, coming, when })
            }
        }
    }

    /// Cancels crash points and write failures that have not happened yet.
    pub(super) fn disarm(&mut self, step: &Step, nodes: &Nodes) -> Result<(), Halt> {
        for process in self.annotate_step(step, &nodes.nodes, "")? {
            self.inject(&Fault::DisarmCrash { process })?;
            self.inject(&Fault::FailOperation { process, nth: 0 })?;
            self.inject(&Fault::FailSync { process, nth: 0, unsynced: Unsynced::Gone })?;
        }
        Ok(())
    }

    /// Restarts a node. A held state machine stays held.
    fn restart(&mut self, process: ProcessId) -> Result<(), Halt> {
        let was_down = !self.sim.is_up(process);
        self.inject(&Fault::Restart { process })?;
        if was_down && self.held_applies.contains(&process) {
            self.ask(process, Request::HoldApplies(true));
        }
        Ok(())
    }

    /// Pauses nodes, waits until their disks are done, and stops them.
    pub(super) fn shutdown(&mut self, step: &Step, nodes: &Nodes) -> Result<(), Halt> {
        let nodes = self.annotate_step(step, &nodes.nodes, "")?;
        nodes.iter().try_for_each(|node| self.hand_over(*node, &nodes))?;
        for process in &nodes {
            // The log has a shutdown in parts, with what happens between them.
            self.log_action(Step::Pause(Nodes { nodes: Target::Node(process.0) }));
            self.inject(&Fault::Pause { process: *process })?;
        }
        let deadline = self.sim.now().after(SHUTDOWN_MAX);
        let writes = |sim: &crate::Cluster<'_>| {
            nodes.iter().copied().find(|node| sim.is_up(*node) && sim.syncs_under_way(*node) > 0)
        };
        if writes(&self.sim).is_some() {
            self.run_to(deadline, |sim| writes(sim).is_none())?;
        }
        if let Some(node) = writes(&self.sim) {
            let what = format!("the disk of node {node} did not finish within {SHUTDOWN_MAX}");
            return Err(self.impossible(format!("{what}: `release_writes` it first, or `crash` the node")));
        }
        nodes.into_iter().try_for_each(|process| self.inject(&Fault::Crash { process }))
    }

    /// Transfers the leadership of a node with `transfer_on_shutdown` to the reachable voter with the highest priority and
    /// the longest log. Waits until that one leads and the node has answered its clients, at most for an election timeout.
    fn hand_over(&mut self, node: ProcessId, stopping: &[ProcessId]) -> Result<(), Halt> {
        let (options, state) = (self.scenario.options_of(node.0), state_of(&self.sim, node));
        let runs = |node: ProcessId| self.sim.is_up(node) && !self.sim.is_paused(node);
        if !options.transfer_on_shutdown || !runs(node) || !state.leads() {
            return Ok(());
        }
        let voters =
            state.members.voters.iter().copied().filter(|voter| runs(*voter) && !stopping.contains(voter));
        let voters = voters.filter(|voter| self.sim.is_open(node, *voter) && self.sim.is_open(*voter, node));
        let successor = voters.max_by_key(|voter| {
            let log = &state_of(&self.sim, *voter).durable.log;
            (self.scenario.options_of(voter.0).priority, log.last_term(), log.last_index())
        });
        let (Some(to), last) = (successor, state.log.last_index()) else { return Ok(()) };
        self.step(&Step::Transfer(Transfer {
            from: Target::Node(node.0),
            to: Target::Node(to.0),
            expect: Answer::Any,
        }))?;
        let deadline = self.sim.now().after(options.election_timeout.1);
        self.run_to(deadline, |sim| state_of(sim, to).leads() && state_of(sim, node).applied >= last)
            .map(drop)
    }

    pub(super) fn set_clock(&mut self, step: &Step, set: &SetClock) -> Result<(), Halt> {
        let rate = clocks::rate(set.drift, set.periodic);
        let jump = set.step.map(|jump| {
            let by = jump.span();
            if jump.is_back() { ClockChange::Back { by } } else { ClockChange::Ahead { by } }
        });
        for process in self.annotate_step(step, &set.nodes, "")? {
            for clock in rate.into_iter().chain(jump) {
                self.waive_for_clock(process, clock);
                self.inject(&Fault::SetClock { process, clock })?;
            }
        }
        Ok(())
    }

    pub(super) fn hold_timers(&mut self, node: ProcessId) {
        TIMERS.into_iter().for_each(|timer| self.sim.timer(node, timer).hold());
    }

    /// Lets the timers of a node run again.
    pub(crate) fn release_timers(&mut self, node: ProcessId) {
        TIMERS.into_iter().for_each(|timer| self.sim.timer(node, timer).release());
    }

    pub(super) fn tick(&mut self, step: &Step, tick: &Tick) -> Result<(), Halt> {
        let (timer, name) = match tick.timer {
            TimerKind::Election => (ELECTION, ", election timer"),
            TimerKind::Heartbeat => (HEARTBEAT, ", heartbeat timer"),
        };
        for node in self.annotate_step(step, &tick.nodes, name)? {
            self.sim.timer(node, timer).fire();
        }
        Ok(())
    }
}

/// Returns `usual` with the changes of a step.
fn changed(usual: CrashMode, keep: Option<Keep>, torn: Option<bool>) -> CrashMode {
    CrashMode { kept: keep.map_or(usual.kept, disks::kept), torn: torn.unwrap_or(usual.torn) }
}
