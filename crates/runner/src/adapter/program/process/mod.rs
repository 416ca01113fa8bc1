//! A program as a process of the simulator: turns events into frames, and what the program does into effects
//! and records.

mod applying;
mod deaths;
mod network;
mod origins;
mod promises;
mod server;
mod tcp;
mod watches;

use super::calls::Calls;
use super::envelopes::Inbox;
use super::files::Files;
use super::frames::{FromProgram, ToProgram};
use super::journal::{self, Journal};
use super::machine::StateMachine;
use super::requests::OpenRequests;
use super::server::Caller;
use super::sockets::Sockets;
use super::value::Value;
use super::{Notebook, ProgramConfig, clocks};
use crate::adapter::{Acknowledgements, AnyProcess, LOG};
use core::fmt;
use core::mem::take;
use deaths::{beyond_limit, die, invalid};
use seaworthy_checker::cluster_state::NodeState;
use seaworthy_checker::inference::cluster::NodeInference;
use seaworthy_checker::record::timers::WAKE;
use seaworthy_checker::record::{Note, ProgramNote, Site};
use seaworthy_program::{Death, DeathKind, Input, Instance, Output, StallKind};
use sim_core::{DiskError, DiskView, Effects, Span, WriteId};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// The purpose of the draw of [`Input::random`].
const RANDOM: u32 = 19;

/// The most steps per event. The simulator answers some frames at once, so a program could ask for ever.
const STEPS_MAX: u32 = 100_000;

/// The wake-ups in a row without any output that count as events, and one in how many of the later ones does.
/// If all counted, a Raft that polls would reach the limit of a run, and get few runs in a shrink.
const IDLE_WAKE_UPS: (u64, u64) = (2, 16);

pub(super) type Fx<'a, 'w> = &'a mut Effects<'w, AnyProcess>;

/// A node that is a whole program.
#[derive(Clone, Debug)]
pub struct ProgramProcess {
    pub(super) config: Arc<ProgramConfig>,
    instance: CloneableInstance,
    life: u32,
    /// The program's clock at its last step. Unlike the clock of the process, it never goes back.
    now: u64,
    /// How far it is ahead of the clock of the process.
    ahead: u64,
    wall_offset: u64,
    /// The number of steps at that instant.
    steps: u64,
    /// The number of its wake-ups since a step had frames or outputs.
    idle_wake_ups: u64,
    /// The program's next timer.
    timer: Option<u64>,
    /// The time for which [`WAKE`] is set.
    wake: Option<u64>,
    /// The threads that stall: until when, their numbers, where, and how.
    stalled: Vec<(u64, u32, Site, StallKind)>,
    watches: Vec<watches::Watch>,
    /// The time of its last step, unless that has left a stall or a write in progress.
    undelayed_since: Option<u64>,
    promises: promises::Promises,
    origins: origins::Origins,
    /// The number of requests for votes that it may have sent.
    campaigns: u64,
    /// Whether it was asked to campaign during a write, and does so after it.
    is_to_campaign: bool,
    /// The frames for its next step.
    pub(super) frames: Vec<u8>,
    calls: Calls,
    inbox: Inbox,
    sockets: Sockets,
    pub(super) acknowledgements: Acknowledgements,
    journal: Journal,
    pub(super) files: Files,
    pub(super) machine: StateMachine,
    pub(super) requests: OpenRequests,
    /// Whether it is a server that has got SIGTERM.
    is_terminating: bool,
    /// What gives it tasks, if it is a client of a server.
    caller: Option<Box<Caller>>,
}

/// An instance that threads may copy, as those of `explore` do.
struct CloneableInstance(Mutex<Box<dyn Instance>>);

impl CloneableInstance {
    fn get(&self) -> MutexGuard<'_, Box<dyn Instance>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Clone for CloneableInstance {
    fn clone(&self) -> Self {
        Self(Mutex::new(self.get().copy()))
    }
}

impl fmt::Debug for CloneableInstance {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a program")
    }
}

/// Returns what the records say about the node.
pub(super) fn known<'a>(fx: Fx<'a, '_>) -> &'a NodeState {
    let id = fx.id();
    fx.notebook::<Notebook>().inference.node(id)
}

impl ProgramProcess {
    pub(in crate::adapter) fn boot(
        life: u32,
        config: &Arc<ProgramConfig>,
        disk: &DiskView<'_>,
        fx: Fx<'_, '_>,
    ) -> Self {
        let program = &config.kind.program;
        // Servers and their clients run their initialisers at each start.
        let instance = match &program.server {
            Some(server) if config.caller.is_some() => server.server.client.start(0),
            Some(_) => program.module.start(0),
            None => program.module.start_on(fx.id().0.into(), clocks::variant(life, fx)),
        };
        let instance = instance.unwrap_or_else(|death| die(death, fx));
        let (journal, mut contents) = Journal::open(disk.read(LOG), program.shift);
        let (files, is_wiped) = Files::mount(program.has_strict_files, fx);

        let mut node = Self {
            config: config.clone(),
            instance: CloneableInstance(Mutex::new(instance)),
            life,
            now: 0,
            ahead: 0,
            wall_offset: clocks::wall_offset(life, fx),
            steps: 0,
            idle_wake_ups: 0,
            timer: None,
            wake: None,
            stalled: Vec::new(),
            watches: Vec::new(),
            undelayed_since: None,
            promises: promises::Promises::default(),
            origins: origins::Origins::default(),
            campaigns: 0,
            is_to_campaign: false,
            frames: Vec::new(),
            calls: Calls::default(),
            inbox: Inbox::default(),
            sockets: Sockets::default(),
            acknowledgements: Acknowledgements::default(),
            journal,
            files,
            machine: StateMachine::new(config.node.service.machine),
            requests: OpenRequests::default(),
            is_terminating: false,
            caller: config.caller.clone(),
        };
        if let Some(server) = &program.server {
            node.launch(server, is_wiped, fx);
            return node;
        }

        fx.notebook::<Notebook>().inference.begin(config.kind.nodes, || config.founders());
        node.observe(fx, |node| {
            node.boot(life, is_wiped, contents.last());
            for (number, meanings) in &contents.writes {
                node.wrote(*number, meanings);
            }
            node.lead_if_alone();
        });
        Files::report_crash(fx);

        let id = fx.id();
        let reported = fx.notebook::<Notebook>().reported_keys.entry(id).or_default();
        if is_wiped {
            reported.clear();
        }
        contents.pairs.extend(reported.clone());

        config.start(&contents.pairs, &mut node.frames);
        node.run(fx);
        node
    }

    /// Passes observations to the inference, and records what follows from them.
    pub(super) fn observe(&mut self, fx: Fx<'_, '_>, evidence: impl FnOnce(&mut NodeInference<'_>)) {
        let id = fx.id();
        let mut inference = fx.notebook::<Notebook>().inference.observe(id, self.config.kind.program.shows);
        evidence(&mut inference);
        for note in inference.finish() {
            if let Note::Append { .. } = note {
                fx.notebook::<Notebook>().installs.remove(&id);
            }
            let accepted = self.requests.accepted(&note, known(fx));
            fx.note(note);
            if let Some(acceptance) = accepted {
                self.requests.accept(acceptance, fx);
            }
        }
    }

    fn read_clock(&mut self, fx: Fx<'_, '_>) -> u64 {
        let now = fx.clock().0.saturating_add(self.ahead);
        self.ahead += self.now.saturating_sub(now);
        if now > self.now {
            self.now = now;
            self.steps = 0;
        }
        self.now
    }

    fn next_deadline(&self) -> Option<u64> {
        let stalls = self.stalled.iter().map(|(until, ..)| *until);
        let calls = self.caller.as_ref().map_or_else(|| self.calls.deadline(), |caller| caller.deadline());
        stalls.chain(self.timer).chain(calls).chain(self.next_watch_check()).min()
    }

    /// Runs the program until it waits, and sets the timer for its next deadline.
    pub(super) fn run(&mut self, fx: Fx<'_, '_>) {
        let now = self.read_clock(fx);
        self.check_watches(now, fx);
        while let Some(number) = self.calls.expire(now) {
            ToProgram::Reply.write(&mut self.frames, [number.into(), false.into(), Value::Nil]);
        }
        for (_, id, site, kind) in self.stalled.extract_if(.., |(until, ..)| *until <= now) {
            if kind == StallKind::Kill {
                fx.keep_machine_running();
                return fx.stop();
            }
            fx.note(ProgramNote::Continued(site).into());
            ToProgram::Continue.write(&mut self.frames, [u64::from(id).into()]);
        }

        self.call_if_due(fx);
        for step in 1.. {
            self.step(fx);
            self.call_if_due(fx);
            if self.frames.is_empty() || fx.has_stopped() {
                break;
            } else if step == STEPS_MAX {
                let stack = Vec::from_iter(self.files.at.take());
                let message =
                    format!("the program makes {STEPS_MAX} calls at once, and may be in an endless loop");
                die(Death { kind: DeathKind::Unsupported, message, stack }, fx);
            }
        }
        self.machine.serve(known(fx).applied, fx);
        self.check_promises(fx);
        self.undelayed_since = (!self.is_delayed()).then_some(self.now);

        let next = self.next_deadline();
        if next != self.wake {
            self.wake = next;
            match next {
                Some(next) => fx.set_timer(WAKE, Span::from_nanos(next.saturating_sub(now).max(1))),
                None => fx.cancel_timer(WAKE),
            }
        }
    }

    fn step(&mut self, fx: Fx<'_, '_>) {
        // Keyed by the time, so that the program draws the same after an earlier event is removed.
        let random = fx.draw(RANDOM, self.now ^ self.steps.reverse_bits(), u64::MAX);
        self.steps += 1;

        let id = fx.id();
        let true_time = fx.now().nanos();
        let mut outputs = Vec::new();
        let stalls = fx.notebook::<Notebook>().stalls(id);
        stalls.set_time(true_time);
        let input = Input { now: self.now, wall_offset: self.wall_offset, random, frames: &self.frames };
        let result = self.instance.get().step(input, stalls, &mut outputs);
        if !self.frames.is_empty() || !outputs.is_empty() {
            self.idle_wake_ups = 0;
        }
        self.frames.clear();

        for output in outputs {
            match output {
                // It has crashed at a write.
                _ if fx.has_stopped() => return,
                Output::Frame(frame) => self.act(&frame, fx),
                Output::At(frame) => self.files.at = frame,
                Output::Origin(frames) => self.origins.next = frames,
                Output::Line(line) => fx.note(ProgramNote::Printed(line.into()).into()),
                Output::Stalled { id, stall } => {
                    let until = self.now.saturating_add(stall.span.nanos());
                    self.stalled.push((until, id, stall.site.clone(), stall.kind));
                    fx.note(ProgramNote::Stalled(stall).into());
                }
            }
        }

        match result {
            Ok(timer) => self.timer = timer,
            Err(_) if fx.has_stopped() => {}
            Err(death) => self.on_death(death, fx),
        }
    }

    fn act(&mut self, bytes: &[u8], fx: Fx<'_, '_>) {
        let value = Value::parse(bytes);
        if self.config.kind.program.server.is_some() {
            return self.act_as_opaque(&value.unwrap_or(Value::Nil), fx);
        }

        let shift = self.config.kind.program.shift;
        let Some(frame) = value.as_ref().and_then(|value| FromProgram::read(value, shift)) else {
            invalid("a frame cannot be read, or names a node that cannot exist", fx)
        };

        let origin = self.origins.of(&frame);
        self.note_origin(origin, fx);

        match frame {
            FromProgram::Description(_) => {}
            FromProgram::Call { number, to, method, after, arguments } => {
                self.call(number, to, (method, after), arguments, fx)
            }
            FromProgram::Reply { number, is_ok, reply } => self.reply(number, is_ok, reply, fx),
            FromProgram::Socket(socket, call) => self.call_socket(socket, call, fx),
            FromProgram::Write { number, meanings, .. } => {
                let origin = take(&mut self.origins.next);
                self.journal.write((number, bytes), (meanings, origin), known(fx).term, fx);
            }
            FromProgram::Wrote { pairs, meanings } => {
                let id = fx.id();
                journal::change(fx.notebook::<Notebook>().reported_keys.entry(id).or_default(), pairs);
                self.observe(fx, |node| node.stored(&meanings));
            }
            FromProgram::Watch { number, name, limit } => self.watch(number, &name, limit, fx),
            FromProgram::Applied { index, command, state } => self.apply(index, command, state, fx),
            FromProgram::WantsSnapshot { number } => self.take_snapshot(number, fx),
            FromProgram::Restored { index, snapshot, state } => self.restore(index, snapshot, state, fx),
            FromProgram::Refused { number, is_not_leader } => self.on_refusal(number, is_not_leader, fx),
            FromProgram::ReadReady { number, index } => self.on_read_ready(number, index, fx),
            FromProgram::Ended { number, error } => self.requests.end(number, error),
            FromProgram::Status(status) => {
                let state = self.machine.state();
                self.observe(fx, |node| node.reports_status(status, state));
            }
            FromProgram::File { number, descriptor, call } => {
                if let Some(answer) = self.files.call(number, descriptor, call, fx) {
                    self.done(number, &answer);
                }
            }
        }
    }

    fn done(&mut self, number: u64, answer: &[u8]) {
        ToProgram::Done.write(&mut self.frames, [number.into(), answer.into()]);
    }

    pub(in crate::adapter) fn on_wake(&mut self, fx: Fx<'_, '_>) {
        self.idle_wake_ups += 1;
        self.on_timer(fx);

        // A server has its own limits.
        let (counted, one_in) = IDLE_WAKE_UPS;
        let is_poll = self.idle_wake_ups > counted && !self.idle_wake_ups.is_multiple_of(one_in);
        if is_poll && self.config.kind.program.server.is_none() {
            fx.count_as_poll();
        }
    }

    fn on_timer(&mut self, fx: Fx<'_, '_>) {
        self.wake = None;
        self.run(fx);
    }

    /// Passes on the result of a sync. Returns false for a failed write, for which the program has no error.
    pub(in crate::adapter) fn on_sync(
        &mut self,
        sync: WriteId,
        result: Result<(), DiskError>,
        fx: Fx<'_, '_>,
    ) -> bool {
        if let Some((waiter, answer)) = self.files.end_sync(sync, result, fx) {
            self.done(waiter, &answer);
        } else if result.is_err() {
            return false;
        } else {
            while let Some(write) = self.journal.take_durable(sync) {
                self.note_origin(write.origin, fx);
                self.observe(fx, |node| node.wrote(write.number, &write.meanings));
                self.done(write.waiter, &[]);
            }
        }

        self.run(fx);
        if self.is_to_campaign {
            self.campaign(fx);
        }
        true
    }

    fn is_writing(&self) -> bool {
        self.journal.is_writing() || self.files.is_syncing()
    }

    /// Runs the program's clock ahead until it asks for votes. Does nothing if the node leads, is no voter,
    /// or is blocked.
    pub(super) fn campaign(&mut self, fx: Fx<'_, '_>) {
        self.is_to_campaign = self.is_writing();
        let before = self.campaigns;
        let longest = self.config.node.raft.options.election_timeout_ns.1;
        let end = self.read_clock(fx).saturating_add(longest.saturating_mul(3));

        while self.campaigns == before && !known(fx).leads() && !fx.has_stopped() && !self.is_writing() {
            let Some(next) = self.timer.filter(|next| *next <= end) else { break };
            let skipped = next.saturating_sub(self.now).max(1);
            self.ahead += skipped;
            for (until, ..) in &mut self.stalled {
                *until += skipped;
            }
            self.on_timer(fx);
        }
    }

    pub(super) fn end_stalls(&mut self, fx: Fx<'_, '_>) {
        if !self.stalled.is_empty() {
            for (until, .., kind) in &mut self.stalled {
                *until = 0;
                *kind = StallKind::Plain;
            }
            self.run(fx);
        }
    }

    /// Returns what the program's threads do.
    #[must_use]
    pub fn threads(&self) -> Vec<seaworthy_program::Thread> {
        self.instance.get().threads()
    }

    /// Records the threads of a run that is stuck. If the engine has slowed one, the run gets no verdict.
    pub(super) fn show_threads(&self, fx: Fx<'_, '_>) {
        let threads = self.threads();
        if self.instance.get().is_slowed() {
            let looping = threads.iter().filter(|thread| thread.waits_in == "for");
            let places = looping.filter_map(|thread| thread.frames.first()).map(|at| format!(" (at {at})"));
            let what = format!(
                "a check failed while a loop ran slowly beyond the work limit; if it polls, let it sleep{}",
                String::from_iter(places)
            );

            let id = fx.id();
            fx.notebook::<Notebook>().unsupported.get_or_insert((id, what));
        }
        fx.note(Note::from(ProgramNote::Threads(threads)));
    }
}
