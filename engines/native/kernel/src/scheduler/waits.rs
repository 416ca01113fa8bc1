//! Lets other threads run while one waits in a loop that changes memory.
//!
//! Such a loop is no [cycle](super::cycles). By the time that a tick finds it, the real clock has decided how
//! many rounds it has made, and the memory shows that. So we keep only the finding that its
//! [stretch](Stretch) never ends, and get the memory from before the stretch by
//! [repeating the run](crate::World::repeat). From there on, only counts and the seed decide:
//!
//! 1. The thread runs up to the first instruction of the loop that it reaches, the *head*.
//! 2. It makes a few rounds in single steps, and pauses at a drawn instruction. It does the same in its next
//!    turns, until it leaves the loop.
//! 3. The head gets a breakpoint on all machines, so that later waits in this loop need no repetition.
//!
//! For example, `while !flag.load() { attempts += 1 }` ends after the same number of attempts in every run of
//! a seed. A computation that ends by itself is never paused, because a [survey](super::survey) sees its
//! progress.

use super::steps::is_too_long;
use super::survey::{Activity, Loop};
use crate::busy_waits::{CodePosition, Handover, Plan, Stretch};
use crate::call::{Incomplete, Result};
use crate::stalls::{AfterStop, INT3};
use crate::{Current, Snapshot};
use core::ops::ControlFlow;
use seaworthy_trap::{Registers, SharedClock, Stop};

/// The lengths of the samples with which a survey begins, and which it tries if those are too short.
pub(super) const SAMPLES: [usize; 2] = [4_096, 16_384];

/// The passes of a known head in one turn, after which we survey the thread.
const PASSES_BEFORE_SURVEY: u32 = 16;

/// The passes of the head after which a thread that waits pauses again.
const PASSES_PER_TURN: u32 = 3;

/// The most repetitions of a run, and the most for loops that look like computations. Each of the latter has
/// first used up all the time that a computation may take.
const REPETITIONS_MAX: usize = 32;
const DOUBTFUL_MAX: usize = 4;

/// The loop in which a thread has paused.
#[derive(Clone, Copy, Debug)]
pub(crate) struct BusyWait {
    head: u64,
    /// Whether the loop looks like a computation.
    pub(super) is_doubtful: bool,
}

/// How far a thread has come.
pub(super) enum Progress {
    /// It waits for another thread, and must pause.
    Spins,
    /// It has stopped, or can run on.
    Other(AfterStop),
}

impl Current<'_> {
    /// Numbers the stretch that the thread is about to run.
    pub(super) fn begin_stretch(&mut self, clock: &SharedClock) -> Stretch {
        self.kernel.scheduler.stretches += 1;
        let number = self.kernel.scheduler.stretches;
        Stretch { machine: self.kernel.setup.machine, thread: self.thread, time: clock.now, number }
    }

    /// Returns the loop into which a stretch is known to lead. Fails if this is where a repetition ends.
    pub(super) fn planned_loop(&mut self, stretch: Stretch, clock: SharedClock) -> Result<Option<Loop>> {
        match self.world.busy_waits().and_then(|waits| waits.plan(stretch)) {
            None => Ok(None),
            Some(Plan::Endless(code)) => Ok(Some(code)),
            Some(Plan::HandOver(handover)) => {
                let context = self.thread().context.clone();
                handover.put(Snapshot { spaces: core::mem::take(&mut self.kernel.spaces), context, clock });
                Err(Incomplete::Unsupported("the repetition has reached its busy wait".into()))
            }
        }
    }

    /// Undoes a stretch that has led into an endless loop. `start` has the registers with which it began.
    pub(super) fn rewind(&mut self, stretch: Stretch, start: Registers, code: &Loop) -> Result<SharedClock> {
        let fail = |why: &str| {
            Incomplete::Unsupported(format!("a thread waits in a loop without a system call, and {why}"))
        };

        let handover = Handover::default();
        if let Some(waits) = self.world.busy_waits() {
            if waits.repetitions() >= REPETITIONS_MAX || waits.doubtful >= DOUBTFUL_MAX {
                return Err(fail("the run has had too many such waits; let the loop sleep or yield"));
            }
            if let Some(waits) = waits.add_endless(stretch, code, handover.clone()) {
                self.world.repeat(waits);
            }
        }

        let snapshot = handover.take().filter(|snapshot| snapshot.context.registers.rip == start.rip);
        let Snapshot { spaces, context, clock } =
            snapshot.ok_or_else(|| fail("the run cannot be repeated up to that loop"))?;
        self.kernel.spaces = spaces;
        self.thread().context = context;
        Ok(clock)
    }

    /// Runs a stretch that is endless up to its loop, and lets the thread wait there.
    pub(super) fn enter_loop(&mut self, code: &Loop, clock: &mut SharedClock) -> Result<Progress> {
        let head = self.run_to_any(code, clock)?;
        let is_doubtful = match self.is_waiting(clock)? {
            ControlFlow::Break(after) => return Ok(Progress::Other(after)),
            ControlFlow::Continue(is_waiting) => !is_waiting,
        };

        let position = self.code_position(head);
        if let Some(waits) = self.world.busy_waits() {
            if is_doubtful {
                waits.doubtful += 1;
            } else if let Some(position) = position {
                waits.remember(position);
            }
        }
        self.follow_wait(BusyWait { head, is_doubtful }, clock)
    }

    /// Runs the thread until it is about to execute one of these instructions. Returns its address.
    fn run_to_any(&mut self, code: &[u64], clock: &mut SharedClock) -> Result<u64> {
        let mut originals = Vec::new();
        for address in code {
            originals.push(self.byte_at(*address));
            self.space().patch(*address, &[INT3])?;
        }

        let mut ticks = 0;
        while self.resume(clock)? == Stop::Tick && !is_too_long(ticks) {
            ticks += 1;
        }

        // A program that generates code may have replaced it on the way.
        for (address, original) in code.iter().zip(originals) {
            if self.byte_at(*address) == INT3 {
                self.space().patch(*address, &[original])?;
            }
        }

        let registers = &mut self.thread().context.registers;
        registers.rip = registers.rip.wrapping_sub(1);
        if !code.contains(&registers.rip) {
            let why = "a thread waits in a loop without a system call, which it does not reach again";
            return Err(Incomplete::Unsupported(why.into()));
        }
        Ok(registers.rip)
    }

    fn byte_at(&mut self, address: u64) -> u8 {
        let mut byte = [0];
        self.space().read(address, &mut byte);
        byte[0]
    }

    /// Executes one instruction, also behind a breakpoint. Returns what has stopped the thread, if anything.
    fn step_on(&mut self, clock: &mut SharedClock) -> Result<Option<AfterStop>> {
        let Some(stop) = self.step(clock)? else { return Ok(None) };
        Ok(match self.on_stop(stop, clock)? {
            AfterStop::Continues => None,
            after @ (AfterStop::Stalls | AfterStop::Stops(_)) => Some(after),
        })
    }

    /// Surveys the thread from a point that the seed has decided, so that it decides the answer too.
    fn is_waiting(&mut self, clock: &mut SharedClock) -> Result<ControlFlow<AfterStop, bool>> {
        for length in SAMPLES {
            match self.survey(length, &mut |this| this.step_on(clock))? {
                ControlFlow::Break(after) => return Ok(ControlFlow::Break(after)),
                ControlFlow::Continue(Activity::Waits(_)) => return Ok(ControlFlow::Continue(true)),
                ControlFlow::Continue(Activity::Counts(_) | Activity::MovesOn) => {}
            }
        }
        Ok(ControlFlow::Continue(false))
    }

    /// Lets a thread make a few rounds of its wait, or leave it.
    pub(super) fn follow_wait(&mut self, wait: BusyWait, clock: &mut SharedClock) -> Result<Progress> {
        let mut length = 0;
        for _ in 0..PASSES_PER_TURN {
            length = 0;
            while length == 0 || self.thread().context.registers.rip != wait.head {
                if length == SAMPLES[1] {
                    return Ok(Progress::Other(AfterStop::Continues));
                }
                if let Some(after) = self.step_on(clock)? {
                    return Ok(Progress::Other(after));
                }
                length += 1;
            }
        }

        // At any fixed instruction, the thread could hold a lock that the others need.
        for _ in 0..self.kernel.random.index(length) {
            if let Some(after) = self.step_on(clock)? {
                return Ok(Progress::Other(after));
            }
        }
        self.thread().busy_wait = Some(wait);
        Ok(Progress::Spins)
    }

    /// Takes note that the thread has passed the head of a known loop, for the `passes`th time in its turn.
    pub(super) fn after_head(&mut self, head: u64, passes: u32, clock: &mut SharedClock) -> Result<Progress> {
        let position = self.code_position(head).expect("only a loop in a real file is remembered");
        let is_watched = self.world.busy_waits().is_some_and(|waits| waits.count_pass(&position));
        if !is_watched {
            return self.forget_loop(&position);
        }
        if !passes.is_multiple_of(PASSES_BEFORE_SURVEY) {
            return Ok(Progress::Other(AfterStop::Continues));
        }

        match self.is_waiting(clock)? {
            ControlFlow::Break(after) => Ok(Progress::Other(after)),
            ControlFlow::Continue(false) => self.forget_loop(&position),
            ControlFlow::Continue(true) => {
                if let Some(waits) = self.world.busy_waits() {
                    waits.remember(position);
                }
                self.follow_wait(BusyWait { head, is_doubtful: false }, clock)
            }
        }
    }

    /// Lets the thread run on at full speed. If it does wait after all, a tick finds that.
    fn forget_loop(&mut self, head: &CodePosition) -> Result<Progress> {
        if let Some(waits) = self.world.busy_waits() {
            waits.forget(head);
        }
        self.update_breakpoints()?;
        Ok(Progress::Other(AfterStop::Continues))
    }
}
