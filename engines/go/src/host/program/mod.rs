//! A running program: what a library node, a server and a client have in common.
//!
//! A program runs in steps that take no time. It gets the frames that have piled up, and runs until all its
//! threads wait. The simulator answers some of its frames at once, such as a read of a file, so one event may
//! take many steps. After the last one, the process sets one timer for all its deadlines.
//!
//! Times are nanoseconds on the program's clock. The [`Role`] decides what a frame means.

mod steps;
mod tcp;
mod variants;

pub(crate) use steps::{Role, run_steps};
pub(crate) use variants::variant;

use crate::host::frames::{ToProgram, file_answer, write_socket_event};
use core::fmt;
use seaworthy_linux::{FileCall, FileResult, Handle, SocketEvent};
use seaworthy_record::record::{Note, ProgramNote, Site};
use seaworthy_runner::adapter::program::{Fx, Notebook};
use seaworthy_server::{Machine, MachineHost, Program};
use sim_core::program::{Instance, StallKind, Thread};
use std::sync::{Mutex, MutexGuard, PoisonError};
use tcp::ReportedCalls;

pub(crate) type Files = seaworthy_linux::Files<MachineHost>;

/// An instance of a program, with its machine and its stalled threads.
#[derive(Clone, Debug)]
pub(crate) struct RunningProgram {
    instance: CloneableInstance,
    /// The frames for its next step.
    pub(crate) frames: Vec<u8>,
    pub(crate) machine: Machine<ReportedCalls>,
    /// The program's next timer.
    timer: Option<u64>,
    stalled: Vec<StalledThread>,
}

#[derive(Clone, Debug)]
struct StalledThread {
    id: u32,
    /// When it goes on, unless it waits for its release.
    until: Option<u64>,
    site: Site,
    kind: StallKind,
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

impl RunningProgram {
    /// Gives an instance its files and clocks. Also returns whether its disk is new.
    pub(crate) fn start(
        instance: Box<dyn Instance>,
        has_strict_files: bool,
        life: u32,
        fx: Fx<'_, '_>,
    ) -> (Self, bool) {
        let (machine, is_new_disk) = Machine::start(has_strict_files, life, fx);
        let instance = CloneableInstance(Mutex::new(instance));
        (Self { instance, frames: Vec::new(), machine, timer: None, stalled: Vec::new() }, is_new_disk)
    }

    /// Returns the time of the program's own next timer.
    pub(crate) const fn timer(&self) -> Option<u64> {
        self.timer
    }

    /// Sets the program's clock ahead to `time`, and at least by 1 ns. No stall gets shorter by that.
    pub(crate) fn skip_to(&mut self, time: u64) {
        let skipped = time.saturating_sub(self.machine.now()).max(1);
        self.machine.skip(skipped);
        for until in self.stalled.iter_mut().filter_map(|thread| thread.until.as_mut()) {
            *until += skipped;
        }
    }

    /// Sets the timer of the process for the program's next deadline, or for that of its role.
    pub(crate) fn set_wake(&mut self, of_role: Option<u64>, fx: Fx<'_, '_>) {
        let stalls = self.stalled.iter().filter_map(|thread| thread.until);
        let next = stalls.chain(self.timer).chain(of_role).min();
        self.machine.set_wake(next, fx);
    }

    /// Answers the call with this number in the next step.
    pub(crate) fn done(&mut self, number: u64, answer: &[u8]) {
        ToProgram::Done.write(&mut self.frames, [number.into(), answer.into()]);
    }

    /// Makes a call for a file, and answers it unless it waits for a sync. `epoch` keys the draws of a sync.
    pub(crate) fn call_file(
        &mut self,
        number: u64,
        handle: Handle,
        call: FileCall<'_>,
        epoch: u64,
        fx: Fx<'_, '_>,
    ) {
        if let Some(result) = self.machine.files.call(number, handle, call, epoch, fx) {
            self.add_file_result(number, result);
        }
    }

    pub(crate) const fn has_stalled_threads(&self) -> bool {
        !self.stalled.is_empty()
    }

    /// Lets all stalled threads go on in the next step. Returns whether there are any.
    pub(crate) fn release_stalled_threads(&mut self) -> bool {
        for thread in &mut self.stalled {
            thread.until = Some(0);
            thread.kind = StallKind::Plain;
        }
        self.has_stalled_threads()
    }
}

impl Program for RunningProgram {
    type SocketData = ReportedCalls;

    fn machine(&self) -> &Machine<ReportedCalls> {
        &self.machine
    }

    fn machine_mut(&mut self) -> &mut Machine<ReportedCalls> {
        &mut self.machine
    }

    fn add_socket_event(&mut self, number: u64, event: SocketEvent<'_>) {
        write_socket_event(number, event, &mut self.frames);
    }

    fn add_file_result(&mut self, waiter: u64, result: FileResult) {
        self.done(waiter, &file_answer(result));
    }

    fn threads(&self) -> Vec<Thread> {
        self.instance.get().threads()
    }

    /// If the engine has slowed a thread, the run gets no verdict.
    fn show_threads(&self, fx: Fx<'_, '_>) {
        let threads = self.threads();
        if self.instance.get().is_slowed() {
            let looping = threads.iter().filter(|thread| thread.waits_in == "for");
            let places = looping.filter_map(|thread| thread.frames.first()).map(|at| format!(" (at {at})"));
            let what = format!(
                "a check failed while a loop ran slowly beyond the work limit; if it polls, let it sleep{}",
                String::from_iter(places)
            );

            let id = fx.id();
            fx.notebook::<Notebook>().leave_without_verdict(id, what);
        }
        fx.note(Note::from(ProgramNote::Threads(threads)));
    }
}
