//! The fault of a trial, and the recovery after it.
//!
//! The steps that would have ended the faults of the parent are cut off. The liveness check ends those.
//!
//! A power loss on one node, a kill and a disk error hit the exact file operation. A stall or a full disk
//! begins just before it, and may hit an earlier operation of the same instant or step.
//!
//! Each decision has its own random stream. The name of a trial contains indexes of steps, so it gives the
//! same run only with the same `SIM_VERSION`, as a seed does.

use super::discovery::OPERATION_LENGTH;
use super::overlaps::{self, Held, Work};
use super::script::Script;
use super::{Injection, TrialError};
use crate::one;
use crate::servers::steps::{partition_into, plain_operations};
use crate::shares::Percent;
use seaworthy_node::ServerOffer;
use seaworthy_record::record::Frame;
use seaworthy_scenario::{
    Bind, Crash, CrashAt, CrashPoint, DiskOperation, FailWrite, FileSite, FillDisk, Frames, KillAt, Name,
    Nodes, OperationRef, SiteAction, Sleep, StallThread, Step, Target,
};
use sim_core::Span;

/// One in this many trials restarts its node again after the recovery. The others skip that, because a
/// restart costs time. It can also hide a stuck node: `await_service` skips its check under most faults.
const LAST_RESTART_ONE_IN: u64 = 4;

/// What a trial does at its injection point.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Action {
    Crash,
    Kill,
    CrashAll,
    Error,
    FullDisk,
    Shutdown,
    /// Holds something while this work runs to its end.
    Overlap(Held, Work),

    // The planner no longer chooses these, because overlaps cover them. Stored trials still name them.
    Stall,
    CutOff,
    Pause,
    /// An administrative operation. At a file operation, the thread stalls meanwhile.
    Administer(String),
}

impl Action {
    /// The actions that have a word of their own.
    pub(super) const SIMPLE: [Self; 9] = [
        Self::Crash,
        Self::Kill,
        Self::CrashAll,
        Self::Error,
        Self::FullDisk,
        Self::Shutdown,
        Self::Stall,
        Self::CutOff,
        Self::Pause,
    ];

    /// Returns the faults that the planner tries at a file operation if `is_at_file`, and otherwise at the
    /// other injection points.
    pub(super) const fn faults(is_at_file: bool) -> &'static [Self] {
        if is_at_file {
            &[Self::Crash, Self::Kill, Self::CrashAll, Self::Error, Self::FullDisk]
        } else {
            &[Self::Crash, Self::Kill, Self::CrashAll, Self::Shutdown]
        }
    }

    /// Returns whether a server can get it at a file operation if `is_at_file`, and otherwise elsewhere.
    pub(super) fn is_offered(&self, is_at_file: bool, server: &ServerOffer) -> bool {
        match self {
            Self::Overlap(Held::Thread, _) if !(is_at_file && server.stalls_at_sites) => false,
            Self::Overlap(_, work) => Work::all(server).contains(work),
            Self::Stall => is_at_file,
            Self::CutOff | Self::Pause => !is_at_file,
            Self::Administer(name) => name != ServerOffer::JOIN && server.administers(name),
            fault => Self::faults(is_at_file).contains(fault),
        }
    }

    /// Returns whether a fault is allowed during bootstrap. If all nodes crashed then, none might show that
    /// the simulator can run the server, and the run would have no verdict.
    pub(super) const fn suits_bootstrap(&self) -> bool {
        !matches!(self, Self::CrashAll)
    }

    const fn ends_process(&self) -> bool {
        matches!(self, Self::Crash | Self::Kill | Self::CrashAll | Self::Shutdown)
    }
}

impl Injection {
    /// Replaces the steps after the injection point.
    pub(super) fn write(&self, script: &mut Script<'_>) -> Result<(), TrialError> {
        let place = &self.place;
        let is_offered = self.action.is_offered(place.visit.is_some(), script.server);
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

        if let Action::Overlap(held, work) = &self.action {
            let release = overlaps::hold_at(*held, place, script)?;
            self.reach_file_operation(next, script)?;
            overlaps::write(self, work, release, script)?;
        } else {
            let interrupted = self.interrupted_operation(script, next.as_ref());
            if let Some((site, nth)) = &place.visit {
                self.arm(site, *nth, interrupted.is_some(), script);
            }
            self.reach_file_operation(next, script)?;
            self.strike(script);
            self.recover(script);
            self.end(interrupted, script);
        }
        script.keep_clients();
        Ok(())
    }

    /// Goes on with the `next` step of the parent until the file operation is made, if the place has one.
    fn reach_file_operation(&self, next: Option<Step>, script: &mut Script<'_>) -> Result<(), TrialError> {
        if self.place.visit.is_some() {
            match next.ok_or(TrialError::DoesNotFit)? {
                Step::Sleep(_) => script.sleep(Span::from_nanos(1)),
                cause => script.add(cause),
            }
        }
        Ok(())
    }

    /// Returns the operation that the fault may cut short, unless it changes the members. A fault at a file
    /// operation hits the `next` step.
    fn interrupted_operation(&self, script: &Script<'_>, next: Option<&Step>) -> Option<Name> {
        if !self.action.ends_process() && !matches!(self.action, Action::Error | Action::FullDisk) {
            return None;
        }

        let is_armed = self.place.visit.is_some();
        let cause = if is_armed && matches!(next, Some(Step::Administer(_))) { next } else { None };
        let mut elapsed = Span::ZERO;
        for step in script.scenario.steps.iter().chain(cause).rev() {
            match step {
                Step::Sleep(Sleep::For(span)) => elapsed = elapsed.plus(*span),
                Step::Administer(begun) if begun.node == Target::node(self.place.node) => {
                    let is_plain = plain_operations(script.server).contains(&begun.operation.as_str());
                    return (is_plain && elapsed <= script.span(OPERATION_LENGTH))
                        .then(|| begun.operation.clone());
                }
                _ => {}
            }
        }
        None
    }

    /// Adds the step that waits for a file operation.
    fn arm(&self, site: &FileSite, nth: u64, interrupts_operation: bool, script: &mut Script<'_>) {
        let node = Target::node(self.place.node);
        let operation = OperationRef::Coming(nth);
        let is_sync = site.action == Some(SiteAction::Sync);
        let when = match site.action {
            Some(SiteAction::Sync) => CrashPoint::Before,
            // The file that it would put away stays for the repeated operation.
            Some(SiteAction::Rename | SiteAction::Remove)
                if interrupts_operation && self.action == Action::Kill =>
            {
                CrashPoint::Before
            }
            Some(SiteAction::Write)
                if self.action != Action::Kill && script.stream_of("torn write").coin() =>
            {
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
                site: None,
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

    fn strike(&self, script: &mut Script<'_>) {
        let node = self.place.node;
        match &self.action {
            Action::Crash | Action::Kill if self.place.visit.is_some() => {}
            Action::Crash => script.crash(node),
            Action::Kill => script.kill(node),
            Action::CrashAll => script.add(Step::Crash(Crash::of(script.victims.target()))),
            Action::Shutdown => script.add(Step::Shutdown(one(node))),
            Action::Error => work_if_bootstrapped(script, Percent(20)),
            Action::FullDisk => {
                work_if_bootstrapped(script, Percent(30));
                script.add(Step::FreeDisk(one(node)));
            }

            Action::Overlap(..) => unreachable!("an overlap writes its own steps"),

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
    }

    fn recover(&self, script: &mut Script<'_>) {
        if matches!(self.action, Action::Stall | Action::CutOff | Action::Pause) {
            // The node may answer from its old state before it hears of the others.
            work_if_bootstrapped(script, Percent(20));
        }
        script.wait(Percent(5));
        script.stop_clients();

        if self.action.ends_process()
            && script.victims.voters.contains(&self.place.node)
            && script.has_isolated_node()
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

    /// Ends some trials with a restart, and repeats the `interrupted` operation before one.
    fn end(&self, interrupted: Option<Name>, script: &mut Script<'_>) {
        // The first error at a site comes alone, so that a known failure after a crash cannot hide it.
        if self.action == Action::Error && self.round == 0 {
            return;
        }

        let node = self.place.node;
        let restarts = script.stream_of("last restart").one_in(LAST_RESTART_ONE_IN);
        // A repetition is long. It follows each kill, which leaves the most files behind.
        let was_killed = self.action == Action::Kill;
        let repeated = if was_killed || script.stream_of("repetition").coin() { interrupted } else { None };
        // The first one does not mix kills and power losses, so that neither hides the bugs of the other.
        let kills = if repeated.is_some() && self.round == 0 {
            was_killed
        } else {
            script.stream_of("last kill").coin()
        };
        if restarts {
            script.last_restart(node, kills);
        }
        if let Some(operation) = repeated {
            repeat(script, &operation, node);
            script.last_restart(node, kills);
        }
    }
}

/// Repeats an operation after further calls and the other operations. The files of its first attempt are
/// outdated by then, so it does harm if it uses them.
fn repeat(script: &mut Script<'_>, operation: &Name, node: u16) {
    script.add(Step::Heal);
    script.restart_crashed();
    script.await_election();
    let length =
        Percent::draw(&mut script.stream_of("work before the repetition"), Percent(100)..=Percent(250));
    script.work(length);

    let mut names = plain_operations(script.server);
    names.retain(|name| *name != operation.as_str() && script.victims.of_operation(name).contains(&node));
    script.stream_of("order of operations").shuffle(&mut names);
    names.push(operation.as_str());

    for name in names {
        script.administer_and_wait(name, node);
        // An operation may go on after its answer.
        script.wait(Percent(50));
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
