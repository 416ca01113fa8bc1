//! Runs the code of a thread, and deals with a loop that makes no call.
//!
//! The real machine interrupts a long computation with ticks, at instants that no seed decides. We then step
//! through some instructions. If the registers and the top of the stack repeat, the thread spins until another
//! one changes something. It makes no difference when we noticed that: we stop the thread at the least state of
//! its cycle, and let it pause. For example, `while !flag.load() {}` pauses until the flag is set.
//!
//! A loop that counts does not repeat. If it does not end in time, the run has no verdict.

use super::super::Current;
use super::super::call::{Incomplete, PAGE, Result, size};
use super::super::stalls::AfterStop;
use seaworthy_trap::{Process, Registers, SharedClock, Stop};
use sim_core::Digest;

/// The most processor time of one computation, in seconds.
const SECONDS_MAX: u64 = 20;

/// The most instructions of a cycle.
const CYCLE_MAX: usize = 128;

/// The first pause of a thread that spins, in nanoseconds, and how often it doubles.
const PAUSE: u64 = 100_000;
const DOUBLINGS_MAX: u32 = 12;

/// The most pauses of a thread between two calls. Each costs two ticks of real time.
const PAUSES_MAX: u32 = 200;

/// The memory of the machine is measured at one of this many ticks.
const MEASURE_EVERY: u64 = 8;

/// The fewest and the most reads of the clock before one lets other threads run.
const CLOCK_READS: [u64; 2] = [16, 256];

/// What single steps have found.
enum Finding {
    /// The thread is at the least state of a cycle.
    Spins,
    /// Its states do not repeat.
    Works,
    /// It has come to a call or a fault.
    Stops(Stop),
}

impl Current<'_> {
    /// Runs the thread up to a call or a fault. Returns `None` if it stalls, or spins and pauses.
    pub(super) fn run_code(&mut self) -> Result<Option<Stop>> {
        let reads_left = self.kernel.random.between(CLOCK_READS[0], CLOCK_READS[1]);
        let mut clock =
            SharedClock { now: self.kernel.now, wall_offset: self.kernel.wall_offset, reads_left };

        loop {
            let stop = self.run_to_stop(&mut clock)?;
            self.kernel.now = clock.now;
            let Some(stop) = stop else { return self.pause().and(Ok(None)) };

            match self.on_stop(stop, &mut clock)? {
                AfterStop::Continues => {}
                AfterStop::Stalls => return Ok(None),
                AfterStop::Stops(stop) => return Ok(Some(stop)),
            }
        }
    }

    /// Runs the thread up to a call, a fault or a breakpoint. Returns `None` if it spins.
    fn run_to_stop(&mut self, clock: &mut SharedClock) -> Result<Option<Stop>> {
        let mut ticks: u64 = 0;
        loop {
            match self.resume(clock)? {
                Stop::Tick => ticks += 1,
                // The program has restored flags that it saved during our single steps.
                stop if is_single_step(stop) => continue,
                stop => return Ok(Some(stop)),
            }

            self.check_limits(ticks)?;
            // The first tick can come at once.
            if ticks > 1 && ticks.is_power_of_two() {
                match self.look_for_cycle(clock)? {
                    Finding::Spins => return Ok(None),
                    Finding::Stops(stop) => return Ok(Some(stop)),
                    Finding::Works => {}
                }
            }
        }
    }

    pub(in super::super) fn resume(&mut self, clock: &mut SharedClock) -> Result<Stop> {
        let kernel = &mut *self.kernel;
        let thread = kernel.threads.get_mut(&self.thread).expect("the current thread exists");
        let space = kernel.spaces.get_mut(kernel.processes[&self.process].space);
        space.run(&mut thread.context, clock)
    }

    fn check_limits(&mut self, ticks: u64) -> Result<()> {
        if ticks * Process::TICK_MILLIS > SECONDS_MAX * 1_000 {
            let why = format!("a thread has computed for {SECONDS_MAX} s without a system call");
            return Err(Incomplete::Unsupported(format!("{why}; if it polls, let it sleep or yield")));
        }

        self.kernel.scheduler.ticks += 1;
        if self.kernel.scheduler.ticks.is_multiple_of(MEASURE_EVERY) {
            self.kernel.check_memory()?;
        }
        Ok(())
    }

    fn look_for_cycle(&mut self, clock: &mut SharedClock) -> Result<Finding> {
        let mut states = vec![self.state()];
        let mut least = None;

        // One round finds the cycle, and the next one leads to its least state.
        while states.len() <= CYCLE_MAX || (least.is_some() && states.len() <= 2 * CYCLE_MAX) {
            self.thread().context.registers.flags |= Registers::SINGLE_STEP;
            match self.resume(clock)? {
                // It is unknown whether the instruction has run.
                Stop::Tick => return Ok(Finding::Works),
                stop if is_single_step(stop) => {}
                stop => return Ok(Finding::Stops(stop)),
            }

            let state = self.state();
            if least.is_none() && state == states[0] {
                least = states.iter().min().copied();
            }
            if least == Some(state) {
                return Ok(Finding::Spins);
            }
            states.push(state);
        }
        Ok(Finding::Works)
    }

    /// Returns a hash of the thread's registers, and of its stack up to the end of the page.
    fn state(&mut self) -> u64 {
        let mut digest = Digest::new();
        let context = &self.thread().context;
        let top = context.registers.rsp;
        digest.bytes(context.vectors.xmm());
        for word in context.registers.to_words() {
            digest.word(word);
        }

        // A function that calls no other keeps its variables below the top.
        const RED_ZONE: u64 = 128;
        let mut stack = vec![0; size(RED_ZONE + PAGE - top % PAGE)];
        self.space().read(top.saturating_sub(RED_ZONE), &mut stack);
        digest.bytes(&stack);
        digest.value()
    }

    fn pause(&mut self) -> Result<()> {
        let now = self.kernel.now;
        let thread = self.thread();
        if thread.idle_rounds >= PAUSES_MAX {
            let why = "a thread spins in a loop without a system call, and no other thread ends it";
            return Err(Incomplete::Unsupported(why.into()));
        }

        thread.paused_until = now + (PAUSE << thread.idle_rounds.min(DOUBLINGS_MAX));
        thread.idle_rounds += 1;
        Ok(())
    }
}

const fn is_single_step(stop: Stop) -> bool {
    matches!(stop, Stop::Signal { number: libc::SIGTRAP, code: libc::TRAP_TRACE, .. })
}
