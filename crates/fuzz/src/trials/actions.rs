//! The fault of a trial, and the recovery after it.
//!
//! The steps that would have ended the faults of the parent are cut off. The liveness check ends those.
//!
//! A power loss on one node, a kill and a disk error hit the exact file operation. A stall or a full disk
//! begins just before it, and may hit an earlier operation of the same instant or step.

use super::script::Script;
use super::{Injection, TrialError};
use crate::one;
use crate::servers::steps::partition_into;
use crate::shares::Percent;
use seaworthy_checker::record::Frame;
use seaworthy_node::ServerOffer;
use seaworthy_scenario::{
    Bind, Crash, CrashAt, CrashPoint, DiskOperation, FailWrite, FileSite, FillDisk, Frames, KillAt, Name,
    Nodes, OperationRef, SiteAction, Sleep, StallThread, Step, Target,
};
use sim_core::Span;

/// One in this many trials ends with a power loss, which shows what the recovery left unsynced. The others
/// skip it, because a restart costs time and can hide a stuck node.
const LAST_CRASH_ONE_IN: u64 = 4;

/// What a trial does at its injection point.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Action {
    Crash,
    Kill,
    CrashAll,
    Error,
    FullDisk,
    Stall,
    CutOff,
    Pause,
    Shutdown,
    /// An administrative operation. At a file operation, the thread stalls meanwhile.
    Administer(String),
}

impl Action {
    /// The faults for any injection point, for file operations only, and for the other points only.
    pub(super) const ANYWHERE: [Self; 3] = [Self::Crash, Self::Kill, Self::CrashAll];
    pub(super) const AT_FILES: [Self; 3] = [Self::Error, Self::FullDisk, Self::Stall];
    pub(super) const ELSEWHERE: [Self; 3] = [Self::CutOff, Self::Pause, Self::Shutdown];

    /// Returns the actions for a file operation if `is_at_file`, and otherwise those for the other injection
    /// points.
    pub(super) fn all(is_at_file: bool, server: &ServerOffer) -> Vec<Self> {
        let own = if is_at_file { Self::AT_FILES } else { Self::ELSEWHERE };
        let operations = server.administration.iter().filter(|name| *name != ServerOffer::JOIN);
        Self::ANYWHERE.into_iter().chain(own).chain(operations.cloned().map(Self::Administer)).collect()
    }

    /// Returns whether the action is allowed during bootstrap. If all nodes crashed then, none might show
    /// that the simulator can run the server, and the run would have no verdict.
    pub(super) const fn suits_bootstrap(&self) -> bool {
        !matches!(self, Self::CrashAll | Self::Administer(_))
    }
}

impl Injection {
    /// Replaces the steps after the injection point.
    pub(super) fn write(&self, script: &mut Script<'_>) -> Result<(), TrialError> {
        let place = &self.place;
        let is_offered = Action::all(place.visit.is_some(), script.server).contains(&self.action);
        let suits_node = match &self.action {
            Action::Administer(name) => script.victims.of_operation(name).contains(&place.node),
            _ => true,
        };
        if !is_offered
            || !suits_node
            || !script.victims.all.contains(&place.node)
            || place.step > script.scenario.steps.len()
        {
            return Err(TrialError::DoesNotFit);
        }

        let next = script.scenario.steps.drain(place.step..).next();
        let removes = matches!(&self.action, Action::Administer(name) if name == ServerOffer::REMOVE);
        if removes && !can_lose_member(script, next.as_ref()) {
            return Err(TrialError::DoesNotFit);
        }
        if place.offset > Span::ZERO {
            if !matches!(next, Some(Step::Sleep(Sleep::For(span))) if span >= place.offset) {
                return Err(TrialError::DoesNotFit);
            }
            script.sleep(place.offset);
        }

        if let Some((site, nth)) = &place.visit {
            self.arm(site, *nth, script);
            match next.ok_or(TrialError::DoesNotFit)? {
                Step::Sleep(_) => script.sleep(Span::from_nanos(1)),
                cause => script.add(cause),
            }
        }
        self.strike_and_recover(script);
        script.keep_clients();
        Ok(())
    }

    /// Adds the step that waits for a file operation.
    fn arm(&self, site: &FileSite, nth: u64, script: &mut Script<'_>) {
        let node = Target::node(self.place.node);
        let operation = OperationRef::Coming(nth);
        let is_sync = site.action == Some(SiteAction::Sync);
        let when = match site.action {
            Some(SiteAction::Sync) => CrashPoint::Before,
            Some(SiteAction::Write) if self.action != Action::Kill && script.stream.coin() => {
                CrashPoint::Torn
            }
            _ if self.round % 2 == 1 => CrashPoint::Before,
            _ => CrashPoint::After,
        };

        let line = site.at.clone().filter(|at| Frame::line_named(at).is_some());
        let site = Some(Box::new(site.clone()));
        let step = match (&self.action, line) {
            (Action::Crash | Action::CrashAll, _) => {
                // The first crash at a sync leaves exactly what the syncs before it have stored. The crashes
                // at other operations draw what survives.
                let keep = (is_sync && self.round == 0).then(Vec::new);
                Step::CrashAt(CrashAt { node, operation, when, keep, site })
            }
            (Action::Kill, _) => Step::KillAt(KillAt { node, operation, when, site }),
            (Action::Error, _) => {
                let what = if is_sync { DiskOperation::Fsync } else { DiskOperation::Append };
                Step::FailWrite(FailWrite { nodes: node, what, after: nth - 1, site })
            }
            (Action::FullDisk, _) => Step::FillDisk(FillDisk { nodes: node, free: 0 }),
            (_, Some(line)) => Step::Stall(StallThread {
                nodes: node,
                before: None,
                after: None,
                at: Frames(vec![line]),
                nth: 1,
                span: self.stall_span(script),
                kill: false,
            }),
            (_, None) => Step::HoldWrites(Nodes { nodes: node }),
        };
        script.add(step);
    }

    /// Returns the length of a stall: that of an election with calls after it, or that of an operation.
    fn stall_span(&self, script: &Script<'_>) -> Span {
        let election = script.scenario.raft.election_timeout.1.times(2);
        if self.action == Action::Stall {
            election.plus(script.span(Percent(90)))
        } else {
            script.span(Percent(50))
        }
    }

    fn strike_and_recover(&self, script: &mut Script<'_>) {
        let node = self.place.node;
        let crash = Step::Crash(Crash::of(Target::node(node)));
        match &self.action {
            Action::Crash | Action::Kill if self.place.visit.is_some() => {}
            Action::Crash => script.add(crash.clone()),
            Action::Kill => script.kill(node),
            Action::CrashAll => script.add(Step::Crash(Crash::of(script.victims.target()))),
            Action::Shutdown => script.add(Step::Shutdown(one(node))),
            Action::Error => work_if_bootstrapped(script, Percent(20)),
            Action::FullDisk => {
                work_if_bootstrapped(script, Percent(30));
                script.add(Step::FreeDisk(one(node)));
            }
            Action::Stall => outage(script),
            Action::CutOff => {
                script.cut_off(node);
                outage(script);
                script.reconnect(node);
            }
            Action::Pause => {
                script.add(Step::Pause(one(node)));
                outage(script);
                script.add(Step::Resume(one(node)));
            }
            Action::Administer(name) => {
                script.administer(name, node);
                script.work(Percent(20));
                script.wait(Percent(30));
            }
        }
        if script.scenario.steps[self.place.step..].contains(&Step::HoldWrites(one(node))) {
            script.add(Step::ReleaseWrites(one(node)));
        }

        self.recover(script);
        // The first error at a site comes alone, so that a known failure after a crash cannot hide it.
        let is_first_error = self.action == Action::Error && self.round == 0;
        if script.stream.one_in(LAST_CRASH_ONE_IN) && !is_first_error {
            script.add(crash);
            script.restart_crashed();
            script.wait(Percent(30));
        }
    }

    fn recover(&self, script: &mut Script<'_>) {
        let has_died = Action::ANYWHERE.contains(&self.action) || self.action == Action::Shutdown;
        if matches!(self.action, Action::Stall | Action::CutOff | Action::Pause) {
            // The node may answer from its old state before it hears of the others.
            work_if_bootstrapped(script, Percent(20));
        }
        script.wait(Percent(5));
        script.stop_clients();

        if has_died
            && script.victims.voters.contains(&self.place.node)
            && has_isolated_node(&script.scenario.steps)
        {
            return change_sides(script, self.place.node);
        }

        script.restart_crashed();
        script.wait(Percent(50));
        // Further writes can show a damage, but also repair it.
        if self.round % 2 == 1 || is_bootstrapping(script) {
            script.work(Percent(20));
        }
    }
}

/// Returns whether the next start of the clients would wait for the first write, and for every node.
fn is_bootstrapping(script: &Script<'_>) -> bool {
    let has_waited =
        script.scenario.steps.iter().any(|step| matches!(step, Step::StartClients(_) | Step::Call(_)));
    script.scenario.program.while_forming && !has_waited
}

/// Returns whether two voters would remain, also after the `next` step. Few servers go on with less.
fn can_lose_member(script: &Script<'_>, next: Option<&Step>) -> bool {
    let removes =
        |step: &&Step| matches!(step, Step::Administer(it) if it.operation.as_str() == ServerOffer::REMOVE);
    script.victims.voters.len() >= 3 + script.scenario.steps.iter().chain(next).filter(removes).count()
}

fn work_if_bootstrapped(script: &mut Script<'_>, share: Percent) {
    if is_bootstrapping(script) { script.wait(share) } else { script.work(share) }
}

/// Gives a node calls that it cannot finish, and lets the others elect a leader and take writes.
fn outage(script: &mut Script<'_>) {
    work_if_bootstrapped(script, Percent(10));
    script.await_election();
    work_if_bootstrapped(script, Percent(30));
}

fn has_isolated_node(steps: &[Step]) -> bool {
    let mut since_repair =
        steps.iter().rev().take_while(|step| !matches!(step, Step::Reconnect(_) | Step::Heal));
    since_repair.any(|step| match step {
        Step::If(condition) => has_isolated_node(&condition.then),
        step => matches!(step, Step::Isolate(_)),
    })
}

/// Restarts a node on the side of the isolated ones, and later returns it to the others. It is all that
/// connects those quorums, so whatever it has forgotten is lost.
fn change_sides(script: &mut Script<'_>, node: u16) {
    let name: Name = "apart".parse().expect("that is a name");
    let join = |side| partition_into(vec![Target::List(vec![side, Target::node(node)])]);

    script.add(Step::Bind(Bind { name: name.clone(), to: Target::Isolated }));
    script.add(join(script.victims.with_other_roles(Target::Isolated)));
    script.add(Step::Reconnect(Nodes { nodes: Target::Isolated }));
    script.restart_crashed();
    // A leader without a quorum may have backed off.
    for _ in 0..2 {
        script.await_election();
        work_if_bootstrapped(script, Percent(20));
    }

    script.add(join(Target::all_but(Target::Named(name))));
    script.await_election();
    work_if_bootstrapped(script, Percent(20));
}
