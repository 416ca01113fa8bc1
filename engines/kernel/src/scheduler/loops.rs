//! Runs the code of a thread, and deals with a loop that makes no call.
//!
//! The real machine interrupts a long computation with ticks, at instants that no seed decides. We then ask
//! whether the thread spins until another one changes something. If so, it pauses.
//!
//! A [cycle](super::cycles), such as `while !flag {}`, is proven at once. For a loop that changes memory
//! there is no proof, so it counts as a [wait](super::waits) only when it has used up the time that a
//! computation may take. The machines of a campaign pay that once for each loop: later, a
//! [survey](super::survey) that finds no progress in the same loop is enough. A long loop that ends by itself
//! is a computation, unless it [ends in a crash](super::foresight).

use super::cycles::CycleCheck;
use super::steps::is_single_step;
use super::survey::{Activity, Loop};
use super::waits::{Progress, SAMPLES};
use crate::Current;
use crate::call::{Incomplete, Result};
use crate::stalls::AfterStop;
use core::ops::ControlFlow;
use seaworthy_trap::{SharedClock, Stop};

/// The ticks before the first survey, and before the first one with long samples.
const SURVEY_TICKS: [u64; 2] = [8, 64];

/// The length of the samples that only tell whether a thread stays in a small loop.
const SHORT_SAMPLE: usize = 512;

/// The first pause of a thread that spins, in nanoseconds, and how often it doubles.
const PAUSE: u64 = 100_000;
const DOUBLINGS_MAX: u32 = 12;

/// The most pauses of a thread between two calls. They last 30 s, so the liveness check has not accused the
/// server yet.
const PAUSES_MAX: u32 = 84;

/// The ticks, and the computations, after which we measure the memory of the machine. A program can fill its
/// memory through calls such as `read`, and then it has hardly any ticks.
const TICKS_PER_MEASURE: u64 = 8;
const COMPUTATIONS_PER_MEASURE: u64 = 1_024;

/// The fewest and the most reads of the clock before one lets other threads run.
const CLOCK_READS: [u64; 2] = [16, 256];

/// How a thread that runs at full speed has been stopped.
enum End {
    Stop(Stop),
    Cycle,
    /// It will never leave this loop by itself, or only to crash.
    Endless(Loop),
}

impl Current<'_> {
    /// Runs the thread up to a fault, or a call that is no print. Returns `None` if it stalls or pauses.
    pub(super) fn run_code(&mut self) -> Result<Option<Stop>> {
        self.kernel.scheduler.computations += 1;
        if self.kernel.scheduler.computations.is_multiple_of(COMPUTATIONS_PER_MEASURE) {
            self.kernel.check_memory()?;
        }

        let [fewest, most] = CLOCK_READS;
        let reads_left =
            if self.thread().is_starting() { most } else { self.kernel.random.between(fewest, most) };
        let core = self.thread().priorities.core().cast_unsigned();
        let mut clock =
            SharedClock { now: self.kernel.now, wall_offset: self.kernel.wall_offset, reads_left, core };
        let mut passes = 0;

        loop {
            let progress = match self.take_wait() {
                Some(wait) => self.follow_wait(wait, &mut clock)?,
                None => self.run_stretch(&mut clock, &mut passes)?,
            };
            self.kernel.now = clock.now;

            let Progress::Other(after) = progress else {
                self.pause()?;
                return Ok(None);
            };
            match after {
                AfterStop::Continues => {}
                AfterStop::Stalls => return Ok(None),
                AfterStop::Stops(Stop::Call) if self.is_print() => {
                    let pauses = self.print_within_turn()?;
                    if pauses {
                        return Ok(None);
                    }
                    passes = 0;
                }
                AfterStop::Stops(stop) => return Ok(Some(stop)),
            }
        }
    }

    /// Runs the thread up to a call, a fault or a breakpoint, unless it spins. `passes` counts the heads of
    /// known loops that it has passed since its last call.
    fn run_stretch(&mut self, clock: &mut SharedClock, passes: &mut u32) -> Result<Progress> {
        let stretch = self.begin_stretch(clock);
        if let Some(code) = self.planned_loop(stretch, *clock)? {
            return self.enter_loop(&code, clock);
        }

        let start = self.thread().context.registers;
        let stop = match self.run_freely(clock)? {
            End::Stop(stop) => stop,
            End::Cycle => return Ok(Progress::Spins),
            End::Endless(code) => {
                *clock = self.rewind(stretch, start, &code)?;
                return self.enter_loop(&code, clock);
            }
        };

        let head = self.head_at(stop);
        let frame = self.thread().context.registers.rsp;
        match (self.on_stop(stop, clock)?, head) {
            (AfterStop::Continues, Some(head)) => {
                *passes += 1;
                self.after_head(head, frame, *passes, clock)
            }
            (after, _) => Ok(Progress::Other(after)),
        }
    }

    fn run_freely(&mut self, clock: &mut SharedClock) -> Result<End> {
        let mut suspect = None;
        let end = self.run_with_ticks(clock, &mut suspect)?;
        Ok(match (end, suspect) {
            (End::Stop(stop), Some(code)) if self.is_about_to_crash(stop, *clock)? => End::Endless(code),
            (end, _) => end,
        })
    }

    /// Runs the thread at full speed. `suspect` gets the loop in which it has last stayed in place.
    fn run_with_ticks(&mut self, clock: &mut SharedClock, suspect: &mut Option<Loop>) -> Result<End> {
        let mut ticks: u64 = 0;
        loop {
            match self.resume(clock)? {
                Stop::Tick => ticks += 1,
                // The program has restored flags that it saved during our single steps.
                stop if is_single_step(stop) => continue,
                stop => return Ok(End::Stop(stop)),
            }

            self.kernel.scheduler.ticks += 1;
            if self.kernel.scheduler.ticks.is_multiple_of(TICKS_PER_MEASURE) {
                self.kernel.check_memory()?;
            }

            // The first tick can come at once.
            let is_due = (ticks > 1 && ticks.is_power_of_two()) || self.is_too_long(ticks);
            if is_due && let Some(end) = self.examine(ticks, clock, suspect)? {
                return Ok(end);
            }
        }
    }

    /// Watches a thread that has computed for some ticks. Returns `None` if it may run on.
    fn examine(
        &mut self,
        ticks: u64,
        clock: &mut SharedClock,
        suspect: &mut Option<Loop>,
    ) -> Result<Option<End>> {
        match self.look_for_cycle(clock)? {
            CycleCheck::Spins => return Ok(Some(End::Cycle)),
            CycleCheck::Stops(stop) => return Ok(Some(End::Stop(stop))),
            CycleCheck::Works => {}
        }

        let is_too_long = self.is_too_long(ticks);
        if !is_too_long && ticks < SURVEY_TICKS[0] {
            return Ok(None);
        }

        // What earlier runs have found must not decide the suspect, so its samples always have one length.
        *suspect = match self.survey(SHORT_SAMPLE, &mut |this| this.step(clock))? {
            ControlFlow::Break(stop) => return Ok(Some(End::Stop(stop))),
            ControlFlow::Continue(Activity::Waits(code) | Activity::Counts(code)) => Some(code),
            ControlFlow::Continue(Activity::Walks(_) | Activity::MovesOn) => None,
        };

        let may_be_known = !self.kernel.setup.library.waits().is_empty();
        if is_too_long || may_be_known { self.look_for_endless_loop(ticks, clock) } else { Ok(None) }
    }

    /// Looks for a loop that has used up its time, or in which a thread has waited before.
    fn look_for_endless_loop(&mut self, ticks: u64, clock: &mut SharedClock) -> Result<Option<End>> {
        let is_too_long = self.is_too_long(ticks);
        let length = SAMPLES[usize::from(is_too_long || ticks >= SURVEY_TICKS[1])];
        let activity = match self.survey(length, &mut |this| this.step(clock))? {
            ControlFlow::Break(stop) => return Ok(Some(End::Stop(stop))),
            ControlFlow::Continue(activity) => activity,
        };

        match activity {
            Activity::Waits(code) | Activity::Counts(code) | Activity::Walks(code) if is_too_long => {
                Ok(Some(End::Endless(code)))
            }
            Activity::Waits(code) if self.has_been_endless(&code) => Ok(Some(End::Endless(code))),
            Activity::MovesOn if is_too_long => {
                let why = format!("a thread has computed for {} s without a system call", self.seconds_max());
                Err(Incomplete::Unsupported(why))
            }
            _ => Ok(None),
        }
    }

    fn seconds_max(&self) -> u64 {
        self.kernel.setup.computation_max.nanos() / 1_000_000_000
    }

    fn pause(&mut self) -> Result<()> {
        let now = self.kernel.now;
        let is_excused = self.kernel.holds_thread();
        let thread = self.thread();
        if is_excused {
            thread.idle_rounds = thread.idle_rounds.min(DOUBLINGS_MAX);
        }
        if thread.idle_rounds >= PAUSES_MAX {
            if thread.busy_wait.is_some_and(|wait| wait.is_doubtful) {
                return Err(Incomplete::Unsupported(format!(
                    "a thread has computed for {} s without a system call, or for long before a crash",
                    self.seconds_max()
                )));
            }
            let why = "a thread spins in a loop without a system call, and no other thread ends it";
            return Err(Incomplete::Unsupported(why.into()));
        }

        thread.paused_until = now + (PAUSE << thread.idle_rounds.min(DOUBLINGS_MAX));
        thread.idle_rounds += 1;
        Ok(())
    }
}
