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
//! a seed. If a thread later stays in that loop, a [survey](super::survey) tells whether it waits again or
//! computes.
//!
//! Any code that starts a native machine must be able to repeat its run without an observer. Otherwise these
//! loops leave the run without a verdict.

use super::survey::{Activity, Loop};
use crate::busy_waits::{BusyWaits, CodePosition, Handover, Plan, Stretch};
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

/// The nanoseconds within which a wait that a signal has interrupted goes on without a new survey.
const INTERRUPTION_MAX: u64 = 50_000_000;

/// The most repetitions of a run, and the most for loops that look like computations. Each of the latter
/// can use up all the time that a computation may take.
const REPETITIONS_MAX: usize = 32;
const DOUBTFUL_MAX: usize = 4;

/// A loop in which a thread waits.
#[derive(Clone, Copy, Debug)]
pub(crate) struct BusyWait {
    head: u64,
    /// Whether the loop looks like a computation.
    pub(super) is_doubtful: bool,
    /// The stack pointer at the head, which tells this call of its function from others.
    frame: u64,
    /// The instruction at which the thread has paused.
    paused_at: u64,
}

impl BusyWait {
    const fn new(head: u64, is_doubtful: bool) -> Self {
        Self { head, is_doubtful, frame: 0, paused_at: 0 }
    }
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

    /// Returns whether a thread of any run has waited in this loop.
    pub(super) fn has_been_endless(&mut self, code: &Loop) -> bool {
        let positions = Vec::from_iter(code.iter().filter_map(|address| self.code_position(*address)));
        self.kernel.setup.library.waits().iter().any(|head| positions.contains(head))
    }

    /// Returns the wait in which the thread has paused, unless it now runs the handler of a signal.
    pub(super) fn take_wait(&mut self) -> Option<BusyWait> {
        let wait = self.thread().busy_wait.take()?;
        if wait.paused_at == self.thread().context.registers.rip {
            return Some(wait);
        }

        // Go interrupts a goroutine every 10 ms, and may continue it on another thread.
        let now = self.kernel.now;
        let interrupted = &mut self.kernel.scheduler.interrupted_waits;
        interrupted.retain(|(_, until)| *until >= now);
        interrupted.push((wait, now + INTERRUPTION_MAX));
        None
    }

    /// Returns the interrupted wait to which the thread has come back, if it has. `frame` is its stack
    /// pointer at `head`.
    fn resumed_wait(&mut self, head: u64, frame: u64) -> Option<BusyWait> {
        let now = self.kernel.now;
        let interrupted = &mut self.kernel.scheduler.interrupted_waits;
        let is_it =
            |(wait, until): &(BusyWait, u64)| wait.head == head && wait.frame == frame && *until >= now;
        let index = interrupted.iter().position(is_it)?;
        Some(interrupted.remove(index).0)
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

        if is_doubtful {
            self.known_waits().doubtful += 1;
        } else if let Some(position) = self.code_position(head) {
            self.kernel.setup.library.add_wait(&position);
            self.known_waits().remember(position);
        }
        self.follow_wait(BusyWait::new(head, is_doubtful), clock)
    }

    fn known_waits(&mut self) -> &mut BusyWaits {
        self.world.busy_waits().expect("only a world with busy waits can repeat its run")
    }

    /// Runs the thread until it is about to execute one of these instructions. Returns its address.
    fn run_to_any(&mut self, code: &[u64], clock: &mut SharedClock) -> Result<u64> {
        let mut originals = Vec::new();
        for address in code {
            originals.push(self.byte_at(*address));
            self.space().patch(*address, &[INT3])?;
        }

        let mut ticks = 0;
        while self.resume(clock)? == Stop::Tick && !self.is_too_long(ticks) {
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
                ControlFlow::Continue(Activity::Counts(_) | Activity::Walks(_) | Activity::MovesOn) => {}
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

        let frame = self.thread().context.registers.rsp;

        // At any fixed instruction, the thread could hold a lock that the others need.
        for _ in 0..self.kernel.random.index(length) {
            if let Some(after) = self.step_on(clock)? {
                return Ok(Progress::Other(after));
            }
        }
        let thread = self.thread();
        thread.busy_wait = Some(BusyWait { frame, paused_at: thread.context.registers.rip, ..wait });
        Ok(Progress::Spins)
    }

    /// Takes note that the thread has passed the head of a known loop, for the `passes`th time since its last
    /// call. `frame` was its stack pointer there.
    pub(super) fn after_head(
        &mut self,
        head: u64,
        frame: u64,
        passes: u32,
        clock: &mut SharedClock,
    ) -> Result<Progress> {
        if let Some(wait) = self.resumed_wait(head, frame) {
            return self.follow_wait(wait, clock);
        }

        let position = self.code_position(head).expect("only a loop in a real file is remembered");
        if !self.known_waits().count_pass(&position) {
            return self.forget_loop(&position);
        }
        if !passes.is_multiple_of(PASSES_BEFORE_SURVEY) {
            return Ok(Progress::Other(AfterStop::Continues));
        }

        match self.is_waiting(clock)? {
            ControlFlow::Break(after) => Ok(Progress::Other(after)),
            ControlFlow::Continue(false) => self.forget_loop(&position),
            ControlFlow::Continue(true) => {
                self.known_waits().remember(position);
                self.follow_wait(BusyWait::new(head, false), clock)
            }
        }
    }

    /// Lets the thread run on at full speed. If it does wait after all, a tick finds that.
    fn forget_loop(&mut self, head: &CodePosition) -> Result<Progress> {
        self.known_waits().forget(head);
        self.update_breakpoints()?;
        Ok(Progress::Other(AfterStop::Continues))
    }
}
