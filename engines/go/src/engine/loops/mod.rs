//! Lets time pass while a goroutine runs a loop.
//!
//! Each request for a portion of the [budget](super::budget) is a checkpoint. The engine charges the portion
//! to the goroutine that asks, [watches](watch) one that has done much, and interrupts it at the start of a
//! round. The goroutine then pauses in `overlay/clock.go`, for the time that its [pace] demands.
//!
//! [`watch`] distinguishes polling from computing, and [`pace`] decides when to stop a loop. A stopped loop
//! counts as endless, and fails `no_panic`, in two cases: it polls, so its state repeats, or it only counts
//! down far below zero. Any other stopped loop might still have ended, so its run has no verdict.

mod pace;
pub(super) mod shared;
mod watch;

use super::budget::Budget;
use super::memory::{word, words, write};
use super::rewrite::{IN_LOOP, REGISTERS, REGISTERS_SIZE};
use super::stack::{Cursor, Walker};
use super::symbols::Layout;
use pace::Pace;
use shared::Field;
use std::collections::BTreeMap;
use std::mem::take;
use std::ops::Range;
use watch::{Polling, Progress, Purpose, Watch};

/// The stack that `simInterrupted` needs. Go leaves more than this below each frame.
const STACK_MIN: u64 = REGISTERS_SIZE + 128;

/// A goroutine that asks for a portion.
pub(super) struct Checkpoint<'a> {
    memory: &'a mut [u8],
    walker: &'a mut Walker,
    layout: &'a Layout,
    cursor: Cursor,
    /// Whether its function can be interrupted here.
    is_in_loop: bool,
    /// Its number. The scheduler has 0.
    id: u64,
    stack: Range<u64>,
    holds_lock: bool,
}

impl<'a> Checkpoint<'a> {
    /// `cursor` may have the bit [`IN_LOOP`].
    pub(super) fn new(
        memory: &'a mut [u8],
        walker: &'a mut Walker,
        layout: &'a Layout,
        cursor: Cursor,
        goroutine: u64,
    ) -> Self {
        let [low, high] = words(memory, goroutine).unwrap_or_default();
        Self {
            cursor: Cursor { pc: cursor.pc & !IN_LOOP, ..cursor },
            // At position 0 the function has no frame yet.
            is_in_loop: cursor.pc & IN_LOOP != 0 && cursor.pc & 0xffff != 0,
            id: word(memory, goroutine + layout.fields[0]).unwrap_or_default(),
            stack: low..high,
            holds_lock: word(memory, goroutine + layout.locks).is_some_and(|locks| locks > 0),
            memory,
            walker,
            layout,
        }
    }

    fn can_pause(&mut self) -> bool {
        let mut is_allowed = None;
        self.walker.walk(self.memory, self.cursor, |_, place| {
            is_allowed = place.allows_pause;
            is_allowed.is_none()
        });
        is_allowed == Some(true) && self.cursor.sp >= self.stack.start.saturating_add(STACK_MIN)
    }

    /// Prepares a call of `simInterrupted`, which Go makes once the native stack is unwound.
    fn interrupt(&mut self, pause: u64, wakes_early: bool) {
        Field::Pause.set(self.layout, self.memory, pause);
        Field::WakesEarly.set(self.layout, self.memory, wakes_early.into());
        write(self.memory, self.cursor.sp - 8, &self.cursor.pc.to_le_bytes());
        write(self.memory, self.cursor.sp - 16, &self.layout.interrupted.to_le_bytes());
    }
}

/// How a goroutine goes on after a checkpoint.
pub(super) enum Next {
    Run,
    /// It asks again at the next call or round.
    Step,
    Pause,
    /// Its loop is endless.
    Hang,
    /// Its loop has lasted too long, but might end.
    GiveUp,
}

/// The busy goroutines of an instance.
#[derive(Clone, Default)]
pub(super) struct Loops {
    paces: BTreeMap<u64, Pace>,
    polling: Polling,
    watch: Option<Watch>,
    /// The stack pointer and the registers of a function whose pause has ended.
    resuming: Option<(u64, Vec<u8>)>,
    /// The work since the last checkpoint.
    uncharged: u64,
    has_news: bool,
}

impl Loops {
    /// Notes that time has passed. Only frames that come now are news: others answer the program's own calls.
    pub(super) fn advance(&mut self, now: u64, has_frames: bool) {
        self.has_news |= has_frames;
        self.paces.retain(|_, pace| pace.advance(now));
        self.watch = None;
        self.uncharged = 0;
    }

    /// Returns whether a goroutine is in the middle of a computation.
    pub(super) fn is_computing(&self) -> bool {
        self.paces.values().any(Pace::is_computing)
    }

    /// Returns whether a goroutine is in the middle of a computation beyond the work limit.
    pub(super) fn is_slowed(&self) -> bool {
        self.paces.values().any(Pace::is_slowed)
    }

    /// Returns whether the loop of a goroutine only counts down, far below zero.
    pub(super) fn underflows(&self, at: &Checkpoint<'_>) -> bool {
        self.paces.get(&at.id).is_some_and(Pace::underflows)
    }

    /// Counts work for the goroutine at the next checkpoint.
    pub(super) const fn charge(&mut self, units: u64) {
        self.uncharged = self.uncharged.saturating_add(units);
    }

    /// Keeps registers for the next checkpoint with this stack pointer.
    pub(super) fn resume(&mut self, sp: u64, registers: &[u8]) {
        self.resuming = Some((sp, registers.to_vec()));
    }

    /// Handles a checkpoint on the way back into an interrupted function. Returns `None` for any other.
    pub(super) fn restore(&mut self, at: &mut Checkpoint<'_>) -> Option<Next> {
        self.resuming.as_ref()?;
        let Some((_, registers)) = self.resuming.take_if(|(sp, _)| *sp == at.cursor.sp) else {
            return Some(Next::Step);
        };
        write(at.memory, REGISTERS, &registers);

        // These belong to the goroutines that ran during the pause.
        Field::Contact.set(at.layout, at.memory, 0);
        self.uncharged = 0;
        self.watch = None;

        self.paces.entry(at.id).or_default().end_pause(Field::Now.get(at.layout, at.memory));
        Some(Next::Run)
    }

    /// Decides how a goroutine goes on. `random` is the randomness of the step.
    pub(super) fn pass(&mut self, at: &mut Checkpoint<'_>, random: u64) -> Next {
        if at.id != 0 {
            let pace = self.paces.entry(at.id).or_default();
            pace.add(take(&mut self.uncharged), Field::Contact.take(at.layout, at.memory));
            if self.watch.is_none() {
                self.watch = pace.next_watch(at.holds_lock).map(|purpose| Watch::new(at.id, purpose));
            }
        }

        let Some(watch) = &mut self.watch else {
            Field::IsProbed.set(at.layout, at.memory, 0);
            return Next::Run;
        };

        let purpose = watch.purpose;
        let progress = watch.pass(at, &mut self.polling);
        let goes_on = matches!(progress, Progress::Undecided);
        Field::IsProbed.set(at.layout, at.memory, (goes_on && purpose != Purpose::Preempt).into());
        if !goes_on {
            self.watch = None;
        }

        match progress {
            Progress::Undecided => Next::Step,
            Progress::Failed => Next::Run,
            Progress::Underflows => {
                self.paces.entry(at.id).or_default().note_underflow();
                Next::Run
            }
            Progress::Arrived => self.pause(at, purpose != Purpose::Preempt, random),
        }
    }

    fn pause(&mut self, at: &mut Checkpoint<'_>, polls: bool, random: u64) -> Next {
        if Field::UsesTime.take(at.layout, at.memory) | take(&mut self.has_news) {
            for pace in self.paces.values_mut() {
                pace.note_news();
            }
        }

        let pace = self.paces.entry(at.id).or_default();
        if pace.is_overdue(at.holds_lock) {
            return if polls || pace.underflows() { Next::Hang } else { Next::GiveUp };
        }

        let now = Field::Now.get(at.layout, at.memory);
        at.interrupt(pace.begin_pause(polls, now, Budget::limit(at.memory), random), polls);
        Next::Pause
    }
}
