//! Decides which thread runs, and lets time pass.
//!
//! A thread takes turns of two kinds: it runs its code up to its next call, or it makes that call. Before
//! each turn, the seed decides whether the last thread goes on. How often it does is drawn for each boot, so
//! that some runs switch at nearly every call and others rarely.
//!
//! A call takes a microsecond, and the clock of the machine may run [`LEAD_MAX`] ahead of the simulation. A
//! busy machine then pauses until the simulation has caught up. So a thread that polls lets time pass, and a
//! machine needs no event for each short sleep. [Prints](prints) and the [startup] of a program take no time.

mod cycles;
mod foresight;
mod loops;
mod prints;
mod queue;
mod startup;
mod steps;
mod survey;
mod waits;

pub(crate) use startup::Startup;
pub(crate) use steps::is_single_step;
pub(crate) use waits::BusyWait;

use crate::call::{Attempt, Incomplete, OnSignal, Result, Wait, int, word};
use crate::calls::Call;
use crate::world::{CallRecord, Report, World};
use crate::{Current, Kernel, State, Step, TaskId};
use queue::Queue;
use seaworthy_trap::Stop;
use sim_core::program::Death;
use sim_core::{DeathKind, RandomStream};
use std::collections::BTreeSet;
use syscalls::{Errno, Sysno};

/// The time that a system call takes, in nanoseconds.
const CALL_NANOS: u64 = 1_000;

/// How far the clock of a machine may be ahead of the simulation.
const LEAD_MAX: u64 = 200_000;

/// The odds against a switch before a turn are between 2 and 2 to this power.
const STAY_DOUBLINGS_MAX: u64 = 6;

/// The length of the instruction `syscall`.
const CALL_LENGTH: u64 = 2;

#[derive(Clone, Debug)]
pub(crate) struct Scheduler {
    queue: Queue,
    /// The thread of the last turn.
    last: TaskId,
    /// Before one of this many turns, any thread that can run may be chosen.
    switch_one_in: u64,
    /// The number of changes so far.
    pub(crate) changes: u64,
    /// The times at which something changes by itself.
    change_times: BTreeSet<u64>,
    /// The ticks of all its real processes. No run may depend on them.
    ticks: u64,
    /// The number of turns in which a thread has run its code.
    computations: u64,
    /// The number of times that a thread has begun to run at full speed.
    stretches: u64,
    /// The busy waits that signals have interrupted, each with the time until which it may go on.
    interrupted_waits: Vec<(BusyWait, u64)>,
}

impl Scheduler {
    pub(crate) fn new(first: TaskId, random: &mut RandomStream) -> Self {
        let switch_one_in = 1 << random.between(1, STAY_DOUBLINGS_MAX);
        Self {
            queue: Queue::new(first),
            last: first,
            switch_one_in,
            changes: 0,
            change_times: BTreeSet::new(),
            ticks: 0,
            computations: 0,
            stretches: 0,
            interrupted_waits: Vec::new(),
        }
    }
}

impl Kernel {
    /// Runs the threads until all wait, or until the clock is too far ahead. Returns the time at which the
    /// machine must run again, unless it only waits for events.
    ///
    /// # Errors
    ///
    /// If the first program has ended, or the run can have no verdict. The kernel must not run again.
    pub fn run(&mut self, step: Step, world: &mut dyn World) -> core::result::Result<Option<u64>, Death> {
        let start = self.boot.uptime_at(step.now);
        self.now = self.now.max(start);
        self.wall_offset = self.boot.wall_offset(step);
        self.random = RandomStream::new(step.random, "step", 0);
        let limit = start.saturating_add(LEAD_MAX);
        self.complete_requests(world);
        self.make_deferred_socket_calls(world);

        loop {
            if self.has_had_commands {
                self.tend_commands(world);
            }
            if let Some(death) = &self.death {
                return Err(death.clone());
            }
            if world.has_stopped() {
                return Ok(None);
            }

            self.fire_timers();
            match self.choose() {
                Some(_) if self.now >= limit => return Ok(Some(self.step_time())),
                Some(thread) => {
                    if self.has_had_commands {
                        world.set_command(self.command_of(thread));
                    }
                    self.current(thread, world).take_turn();
                }
                None => match self.next_time() {
                    Some(time) if time < limit => self.now = time,
                    later => return Ok(later.map(|time| self.boot.step_time_at(time))),
                },
            }
        }
    }

    /// Notes that something has changed for which a call may wait, such as the bytes of a pipe.
    pub(crate) const fn note_change(&mut self) {
        self.scheduler.changes += 1;
    }

    /// Notes that something will change at a time, such as a `timerfd`.
    pub(crate) fn note_change_at(&mut self, time: u64) {
        self.scheduler.change_times.insert(time);
    }

    /// Notes that nothing will change at a time after all.
    pub(crate) fn forget_change_at(&mut self, time: u64) {
        self.scheduler.change_times.remove(&time);
    }

    fn fire_timers(&mut self) {
        while self.scheduler.change_times.first().is_some_and(|time| *time <= self.now) {
            self.scheduler.change_times.pop_first();
            self.note_change();
        }
        self.fire_signal_timers();
    }

    /// Returns the next time at which a thread may be able to run.
    fn next_time(&self) -> Option<u64> {
        let of_changes = self.scheduler.change_times.first().copied();
        [self.next_time_of_threads(), of_changes, self.next_signal_timer()].into_iter().flatten().min()
    }
}

impl Current<'_> {
    fn take_turn(&mut self) {
        if !self.end_stall() {
            return;
        }

        let result = match self.thread().state {
            State::Computes => self.compute(),
            State::Calls | State::Waits(_) => self.make_call(Self::end_call),
        };
        match result {
            Ok(()) | Err(Incomplete::Leaves) => {}
            Err(other) => self.die(DeathKind::Unsupported, other.to_string()),
        }
    }

    /// Runs the code of the thread up to its next call or fault.
    fn compute(&mut self) -> Result<()> {
        self.deliver_signals()?;
        self.before_compute()?;
        let stop = self.run_code()?;
        self.write_stores()?;
        stop.map_or(Ok(()), |stop| self.take_stop(stop))
    }

    /// Prepares the call at which the thread has stopped, or acts on its fault.
    fn take_stop(&mut self, stop: Stop) -> Result<()> {
        self.count_startup_stop(stop);
        if !self.thread().is_starting() {
            self.kernel.now += CALL_NANOS;
        }

        match stop {
            Stop::Call => {
                self.thread().state = State::Calls;
                self.before_call();
                Ok(())
            }
            Stop::LegacyCall => {
                self.refuse_unnamed_call("int 0x80");
                Ok(())
            }
            Stop::Signal { number, code, address } => self.on_fault(number, code, address),
            Stop::Tick => unreachable!("`run_code` goes on after a tick"),
        }
    }

    fn on_fault(&mut self, number: i32, code: i32, address: u64) -> Result<()> {
        let is_ours = number == libc::SIGSEGV && code == libc::SI_KERNEL && self.emulate_instruction();
        if is_ours {
            return Ok(());
        }

        self.check_stack(address)?;
        self.raise_fault(number, code, address)
    }

    /// Makes the call of the thread, or makes it again. `end` takes its result, if the thread still exists.
    fn make_call(&mut self, end: fn(&mut Self, Sysno, Option<u64>)) -> Result<()> {
        let registers = self.thread().context.registers;
        let Some(call) = Call::of(&registers) else {
            self.refuse_unnamed_call(&format!("syscall_{}", registers.rax));
            return Ok(());
        };

        self.thread().state = State::Calls;
        let shown = self.world.logs_calls().then(|| self.show_arguments(&call));
        let result = match self.dispatch(&call) {
            Ok(value) => Some(value),
            Err(Incomplete::Failed(error)) => Some(word(-error.into_raw())),
            Err(Incomplete::Waits(wait)) if !self.is_interrupted(wait) => {
                self.thread().state = State::Waits(wait);
                self.thread().attempt.is_repeated = true;
                self.thread().end_startup();
                return Ok(());
            }
            Err(Incomplete::Waits(wait)) => self.interrupt(wait),
            Err(Incomplete::Stalls) => {
                self.stall_before_operation(call.number);
                return Ok(());
            }
            Err(Incomplete::Leaves) => None,
            Err(unsupported @ Incomplete::Unsupported(_)) => {
                if let Some(shown) = shown {
                    self.log_call(&call, shown, None);
                }
                return Err(unsupported);
            }
        };

        if let Some(shown) = shown {
            self.log_call(&call, shown, result);
        }

        self.world.report(Report::Called(CallRecord {
            time: self.kernel.step_time(),
            thread: self.thread.0,
            number: int(registers.rax).cast_unsigned(),
            address: registers.rip,
            result: result.unwrap_or(0).cast_signed(),
        }));
        if self.kernel.threads.contains_key(&self.thread) {
            end(self, call.number, result);
        }
        Ok(())
    }

    fn is_interrupted(&self, wait: Wait) -> bool {
        wait.on_signal != OnSignal::Continues && self.has_signal()
    }

    /// Ends a wait for the handler of a signal. Returns the result of the call, unless it begins again.
    fn interrupt(&mut self, wait: Wait) -> Option<u64> {
        let restarts = self.claim_signal();
        let progress = self.thread().attempt.progress;
        if progress > 0 {
            return Some(progress);
        }
        if wait.on_signal == OnSignal::Restarts && restarts {
            self.thread().context.registers.rip -= CALL_LENGTH;
            return None;
        }
        Some(word(-Errno::EINTR.into_raw()))
    }

    fn end_call(&mut self, call: Sysno, result: Option<u64>) {
        self.end_wait(self.thread);
        self.leave_futex();
        let is_interrupted = result == Some(word(-Errno::EINTR.into_raw()));
        let thread = self.thread();
        thread.state = State::Computes;
        thread.attempt = Attempt::default();
        if !is_interrupted {
            thread.signals.restore_mask();
        }
        thread.end_prints(call);
        thread.note_work(call, result);
        if !matches!(call, Sysno::sched_yield | Sysno::clock_gettime) {
            thread.idle_rounds = 0;
        }

        if let Some(result) = result {
            thread.context.registers.rax = result;
            self.after_call(call);
        }
    }
}
