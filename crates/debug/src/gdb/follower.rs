//! Chooses the process that gdb gets, and turns what happens to it into the stops that gdb expects.

use super::launch::{Gdb, GdbCommand};
use super::link::{Link, StopReason};
use super::target::thread_id;
use core::cmp::Reverse;
use core::ops::Range;
use gdbstub::common::Signal;
use seaworthy_record::text::escaped;
use sim_core::program::tracing::{
    Orders, ProgramId, RunningProgram, ThreadEvent, ThreadPosition, Traceable, Tracer,
};
use sim_core::small_map::SmallSet;
use sim_core::{ProcessId, Stamp, VirtualTime};

/// gdb's signal for each signal of Linux that can end a process, and has another number there.
const RENUMBERED: [(i32, Signal); 6] = [
    (7, Signal::SIGBUS),
    (10, Signal::SIGUSR1),
    (12, Signal::SIGUSR2),
    (29, Signal::SIGIO),
    (30, Signal::SIGPWR),
    (31, Signal::SIGSYS),
];

/// Follows one node through a run.
pub(super) struct Follower {
    node: ProcessId,
    /// The name or the id of the process that the user has asked for.
    wanted: Option<String>,
    /// The names of the programs that it has passed over.
    others: SmallSet<String>,
    /// The record at which the node starts in the current event, and the processes that it had before.
    pub(super) start: Option<u64>,
    replaced: Vec<ProgramId>,
    command: GdbCommand,
    /// The numbers of records when gdb may attach, and after the last event.
    records: Range<u64>,
    /// The last record of the last whole event.
    last: Stamp,
    /// The session, or why gdb has not started. There is neither until the process runs.
    session: Option<Result<Session, String>>,
}

struct Session {
    gdb: Gdb,
    link: Link,
    program: ProgramId,
    /// The thread of the last stop.
    thread: i32,
    /// A record of the event in which gdb has last got the turn.
    record: u64,
    has_seen_end: bool,
}

impl Follower {
    pub(super) fn new(
        node: ProcessId,
        wanted: Option<String>,
        command: GdbCommand,
        records: Range<u64>,
    ) -> Self {
        let last = Stamp { number: 0, at: VirtualTime::ZERO };
        Self {
            node,
            wanted,
            others: SmallSet::new(),
            start: None,
            replaced: Vec::new(),
            command,
            records,
            last,
            session: None,
        }
    }

    /// Looks at the node after an event. Returns whether the run is still needed.
    pub(super) fn between_events(&mut self, machine: Option<&dyn Traceable>, last: Stamp) -> bool {
        self.last = last;
        if let Some(machine) = machine {
            if self.start.is_some_and(|start| last.number < start) {
                self.replaced = machine.programs().iter().map(|program| program.id).collect();
            }
            self.attach_if_due(machine);
        }

        let is_end = last.number >= self.records.end;
        if let Some(session) = self.open_session() {
            session.record = last.number;
            session.link.target.last = last;
            session.between_events(machine, is_end);
        } else if let Some(Ok(session)) = &mut self.session {
            session.gdb.notice_end();
        }
        !matches!(self.session, Some(Err(_)))
    }

    /// Waits for the end of gdb. Returns what it has printed into a pipe, and a record of its last event.
    pub(super) fn finish(&mut self) -> Result<(String, u64), String> {
        let Some(session) = self.session.take() else { return Err(self.missing()) };
        let Session { gdb, mut link, record, .. } = session?;

        link.end("The run is over.", StopReason::Terminated(Signal::SIGKILL));
        let error = link.close();
        let mut output = gdb.wait()?;
        if let Some(error) = error {
            output.push_str(&format!("the connection to gdb has failed: {error}\n"));
        }
        Ok((output, record))
    }

    fn missing(&self) -> String {
        let node = self.node;
        match &self.wanted {
            Some(wanted) if !self.others.is_empty() => {
                let others = Vec::from_iter(self.others.iter().map(|name| format!("`{name}`"))).join(", ");
                escaped(&format!("node {node} has no process `{wanted}` from this event on, only {others}"))
            }
            _ => {
                format!("node {node} is down, and does not start again: go back to an event at which it runs")
            }
        }
    }

    fn open_session(&mut self) -> Option<&mut Session> {
        self.session.as_mut()?.as_mut().ok().filter(|session| session.link.is_open())
    }

    /// Returns the session during an event, if it follows the process of this thread.
    fn session_of(&mut self, at: ThreadPosition) -> Option<&mut Session> {
        let record = self.last.number + 1;
        let session = self.open_session().filter(|session| session.program == at.program)?;
        session.record = record;
        Some(session)
    }

    fn is_wanted(&self, program: &RunningProgram) -> bool {
        self.wanted.as_ref().is_none_or(|it| *it == program.name || it.parse() == Ok(program.id.process))
    }

    fn attach_if_due(&mut self, machine: &dyn Traceable) {
        if self.session.is_some() || self.last.number < self.records.start {
            return;
        }

        let mut programs = machine.programs();
        programs.retain(|program| !self.replaced.contains(&program.id));
        let candidates = programs.iter().filter(|program| self.is_wanted(program));
        let Some(chosen) = candidates.min_by_key(|it| (Reverse(it.threads.len()), it.waits_for_child)) else {
            self.others.extend(programs.into_iter().map(|program| program.name));
            return;
        };

        let introduction = self.introduction(chosen, &programs);
        machine.show(chosen.id, &mut |stopped| {
            let session = self.command.start(&stopped).map(|(gdb, socket)| Session {
                gdb,
                link: Link::open(socket, stopped, introduction.clone(), self.last),
                program: chosen.id,
                thread: chosen.threads[0],
                record: self.last.number + 1,
                has_seen_end: false,
            });
            self.session = Some(session);
        });
    }

    fn introduction(&self, chosen: &RunningProgram, all: &[RunningProgram]) -> String {
        let named = |program: &RunningProgram| format!("{} ({})", program.id.process, escaped(&program.name));
        let others = Vec::from_iter(all.iter().filter(|other| other.id != chosen.id).map(named));

        let mut text = format!("This is process {} of node {}.", named(chosen), self.node);
        if !others.is_empty() {
            text.push_str(&format!(" When gdb attached, the node also ran {}.", others.join(", ")));
        }
        text
    }
}

impl Session {
    fn between_events(&mut self, machine: Option<&dyn Traceable>, is_end: bool) {
        let killed = StopReason::Terminated(Signal::SIGKILL);
        let Some(machine) = machine else {
            return self.link.end("The node has gone down.", killed);
        };
        let Some(program) = machine.programs().into_iter().find(|it| it.id == self.program) else {
            return self.link.end("The process has ended, or has started another program.", killed);
        };

        let thread = if program.threads.contains(&self.thread) { self.thread } else { program.threads[0] };
        self.stop_if_due(machine, thread);
        if is_end && !self.has_seen_end {
            self.has_seen_end = true;
            self.link.say("The run ends here.");
            self.stop_with(machine, thread, Signal::SIGZERO);
        }
    }

    /// Stops at a thread if the user has pressed Ctrl-C, or if the thread of a step has ended.
    fn stop_if_due(&mut self, machine: &dyn Traceable, thread: i32) {
        let exists =
            |other| other == thread || machine.programs().iter().any(|it| it.threads.contains(&other));
        if self.link.is_interrupted() {
            self.stop_with(machine, thread, Signal::SIGINT);
        } else if self.link.target.resumption.step.is_some_and(|step| !exists(step.thread)) {
            self.link.say("The thread has ended.");
            self.stop_with(machine, thread, Signal::SIGZERO);
        }
    }

    /// Gives gdb the turn, until it lets the process go on.
    fn stop(&mut self, machine: &dyn Traceable, thread: i32, reason: StopReason) {
        self.thread = thread;
        machine.show(self.program, &mut |stopped| self.link.stop(stopped, reason));
    }

    fn stop_with(&mut self, machine: &dyn Traceable, thread: i32, signal: Signal) {
        self.stop(machine, thread, StopReason::SignalWithThread { tid: thread_id(thread), signal });
    }
}

impl Tracer for Follower {
    fn orders(&mut self, machine: &dyn Traceable, at: ThreadPosition) -> Orders {
        self.attach_if_due(machine);
        let Some(session) = self.session_of(at) else { return Orders::default() };

        // The kernel has executed the instruction of the step, for example a system call.
        let step = session.link.target.resumption.step;
        if step.is_some_and(|step| step.thread == at.thread && step.address != at.address) {
            session.stop_with(machine, at.thread, Signal::SIGTRAP);
        }
        session.stop_if_due(machine, at.thread);
        if session.link.is_open() { session.link.target.orders(at.thread) } else { Orders::default() }
    }

    fn on_event(&mut self, machine: &dyn Traceable, at: ThreadPosition, event: ThreadEvent) {
        let Some(session) = self.session_of(at) else { return };
        let thread = at.thread;
        match event {
            ThreadEvent::Breakpoint => session.stop(machine, thread, StopReason::SwBreak(thread_id(thread))),
            ThreadEvent::Step => session.stop_with(machine, thread, Signal::SIGTRAP),
            ThreadEvent::Panic => {
                session.link.say("The thread reports a panic.");
                session.stop_with(machine, thread, Signal::SIGZERO);
            }
            ThreadEvent::Exit(status) => {
                if status != 0 {
                    session.link.say(&format!("The process is about to exit with status {status}."));
                    session.stop_with(machine, thread, Signal::SIGZERO);
                }
                session.link.end("The process has ended.", StopReason::Exited(status));
            }
            ThreadEvent::Signal(number) => {
                let signal = signal_of_gdb(number);
                session.stop_with(machine, thread, signal);
                session.link.end("The process has ended.", StopReason::Terminated(signal));
            }
        }
    }
}

fn signal_of_gdb(number: i32) -> Signal {
    match (RENUMBERED.iter().find(|(of_linux, _)| *of_linux == number), u8::try_from(number)) {
        (Some((_, signal)), _) => *signal,
        (None, Ok(same @ (1..=15 | 24..=27))) => Signal(same),
        (None, _) => Signal::UNKNOWN,
    }
}
