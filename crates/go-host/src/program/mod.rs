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

use crate::frames::{ToProgram, file_answer};
use core::fmt;
use seaworthy_checker::record::timers::WAKE;
use seaworthy_checker::record::{Note, ProgramNote, Site};
use seaworthy_linux::{Clock, FileCall, Handle, Sockets};
use seaworthy_program::{Death, DeathKind, Instance, StallKind, Thread};
use seaworthy_runner::adapter::LOG;
use seaworthy_runner::adapter::program::{Fx, Notebook, die};
use seaworthy_server::MachineHost;
use sim_core::{DiskError, Span, WriteId};
use std::sync::{Mutex, MutexGuard, PoisonError};
use tcp::ReportedCalls;

pub(crate) type Files = seaworthy_linux::Files<MachineHost>;

/// An instance of a program, with its clocks, its stalled threads, its files and its sockets.
#[derive(Clone, Debug)]
pub(crate) struct RunningProgram {
    instance: CloneableInstance,
    /// The frames for its next step.
    pub(crate) frames: Vec<u8>,
    pub(crate) files: Files,
    pub(crate) sockets: Sockets<MachineHost, ReportedCalls>,
    clock: Clock,
    /// The number of steps at the last reading of that clock.
    steps: u64,
    /// The number of its wake-ups since a step had frames or outputs.
    idle_wake_ups: u64,
    /// The program's next timer.
    timer: Option<u64>,
    /// The time for which [`WAKE`] is set.
    wake: Option<u64>,
    stalled: Vec<StalledThread>,
}

#[derive(Clone, Debug)]
struct StalledThread {
    id: u32,
    until: u64,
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
        let (files, is_new_disk) = Files::mount(LOG, has_strict_files, fx);
        let program = Self {
            instance: CloneableInstance(Mutex::new(instance)),
            frames: Vec::new(),
            files,
            sockets: Sockets::default(),
            clock: Clock::start::<MachineHost>(life, fx),
            steps: 0,
            idle_wake_ups: 0,
            timer: None,
            wake: None,
            stalled: Vec::new(),
        };
        (program, is_new_disk)
    }

    /// Returns the time at which its clock was last read.
    pub(crate) const fn now(&self) -> u64 {
        self.clock.now()
    }

    /// Returns the time of the program's own next timer.
    pub(crate) const fn timer(&self) -> Option<u64> {
        self.timer
    }

    /// Sets the program's clock from that of the process, and returns its time.
    pub(crate) fn read_clock(&mut self, fx: Fx<'_, '_>) -> u64 {
        let before = self.clock.now();
        let now = self.clock.read(fx);
        if now > before {
            self.steps = 0;
        }
        now
    }

    /// Sets the program's clock ahead to `time`, and at least by 1 ns. No stall gets shorter by that.
    pub(crate) fn skip_to(&mut self, time: u64) {
        let skipped = time.saturating_sub(self.now()).max(1);
        self.clock.skip(skipped);
        for thread in &mut self.stalled {
            thread.until += skipped;
        }
        self.wake = None;
    }

    /// Sets the timer of the process for the program's next deadline, or for that of its role.
    pub(crate) fn set_wake(&mut self, of_role: Option<u64>, fx: Fx<'_, '_>) {
        let stalls = self.stalled.iter().map(|thread| thread.until);
        let next = stalls.chain(self.timer).chain(of_role).min();
        if next == self.wake {
            return;
        }

        self.wake = next;
        match next {
            Some(next) => fx.set_timer(WAKE, Span::from_nanos(next.saturating_sub(self.now()).max(1))),
            None => fx.cancel_timer(WAKE),
        }
    }

    /// Notes that the timer of the process has fired.
    pub(crate) const fn note_wake(&mut self) {
        self.idle_wake_ups += 1;
        self.wake = None;
    }

    /// Returns the number of its wake-ups since a step had frames or outputs.
    pub(crate) const fn idle_wake_ups(&self) -> u64 {
        self.idle_wake_ups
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
        if let Some(result) = self.files.call(number, handle, call, epoch, fx) {
            self.done(number, &file_answer(result));
        }
    }

    /// Answers the call that waits for a sync. Returns false if the sync is not that of a file.
    pub(crate) fn end_sync(&mut self, sync: WriteId, result: Result<(), DiskError>, fx: Fx<'_, '_>) -> bool {
        let Some((waiter, result)) = self.files.end_sync(sync, result, fx) else { return false };
        self.done(waiter, &file_answer(result));
        true
    }

    pub(crate) const fn has_stalled_threads(&self) -> bool {
        !self.stalled.is_empty()
    }

    /// Lets all stalled threads go on in the next step. Returns whether there are any.
    pub(crate) fn end_stalls(&mut self) -> bool {
        for thread in &mut self.stalled {
            thread.until = 0;
            thread.kind = StallKind::Plain;
        }
        self.has_stalled_threads()
    }

    /// Returns what the program's threads do.
    pub(crate) fn threads(&self) -> Vec<Thread> {
        self.instance.get().threads()
    }

    /// Records the threads of a run that is stuck. If the engine has slowed one, the run gets no verdict.
    pub(crate) fn show_threads(&self, fx: Fx<'_, '_>) {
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

    /// Ends the process after the program has ended. That is a failure, unless its disk excuses it.
    pub(crate) fn on_death(&self, death: Death, fx: Fx<'_, '_>) {
        let has_disk_error = self.files.excuses_exit();
        let is_excused = fx.tree().is_damaged() || (has_disk_error && death.kind.is_on_purpose());
        if death.kind == DeathKind::Unsupported || !is_excused {
            die(death, fx);
        }

        let why = if has_disk_error { "an error of its disk" } else { "damage to its files" };
        let what = format!("the program ended after {why}: {}", death.message);
        fx.note(Note::StorageFailed { what: what.into() });
        fx.keep_machine_running();
        fx.stop();
    }
}
