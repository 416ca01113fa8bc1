//! Ends a step that would not end, at the same point on every machine, and finds the loop that is
//! responsible.
//!
//! The [rewritten](super::rewrite) program counts its work in units: about one for each call and each round
//! of a loop. It gets them in small portions, and asks for the next one with its position.

use super::death;
use super::limits;
use super::memory::{words, write};
use super::stack::{Cursor, FRAMES_MAX, Walker};
use sim_core::DeathKind;
use sim_core::program::{Death, Frame};
use std::collections::BTreeMap;

/// The units of a step, and of the longest computation. They take about a second.
const UNITS: u64 = 250_000_000;
/// The units that the engine works for a program in a step. They bound the size of its outputs.
const SERVED_UNITS: u64 = 80_000_000;
/// The further units for each byte of memory, because collections and snapshots grow with it.
const UNITS_PER_BYTE: u64 = 2;
/// The units of one portion.
pub(super) const PORTION: i64 = 1_000;

/// The native stack that a program may use. It is enough for [`DEEP`] bytes of Go's smallest frames and a
/// portion of its largest.
pub(super) const NATIVE_STACK: usize = 1 << 20;
/// A goroutine with more bytes on its stack has to leave the native stack after each portion.
const DEEP: u64 = 16 << 10;

/// When the units are spent, the program runs on for some samples of its stack. The first ones follow each
/// other directly, to see each line of a short loop. The others are far apart, to see the outer one of two
/// loops.
const CLOSE_SAMPLES: i64 = 500;
const SAMPLES: i64 = 1_000;
const SAMPLED_FRAMES_MAX: usize = 200;

/// The engine has done so much for the program that it does not wait for samples.
pub(super) struct Overdrawn;

/// The work of the current step.
#[derive(Default)]
pub(super) struct Budget {
    /// The units that are spent or handed out, without the first portion.
    spent: u64,
    /// The part of them that the engine has worked.
    served: u64,
    /// Whether the loop that has spent them is known to be endless.
    is_endless: bool,
    /// The goroutine that has left the native stack last, and the least size of its stack since then.
    unwound: Option<(u64, u64)>,
    samples: i64,
    /// What the samples have in common, outermost frame first, for each function in which a goroutine began.
    loops: BTreeMap<String, Vec<Frame>>,
}

impl Budget {
    pub(super) fn limit(memory: &[u8]) -> u64 {
        UNITS + UNITS_PER_BYTE * memory.len() as u64
    }

    /// Counts work that the engine does for the program.
    pub(super) fn spend(&mut self, units: usize, memory: &[u8]) -> Result<(), Overdrawn> {
        self.spent = self.spent.saturating_add(units as u64);
        self.served = self.served.saturating_add(units as u64);
        let limit = SERVED_UNITS + UNITS_PER_BYTE * memory.len() as u64;
        if self.served > limit { Err(Overdrawn) } else { Ok(()) }
    }

    /// Spends all units, because a loop is endless.
    pub(super) const fn exhaust(&mut self) {
        self.is_endless = true;
        self.spent = u64::MAX;
    }

    pub(super) fn is_exhausted(&self, memory: &[u8]) -> bool {
        self.spent > Self::limit(memory)
    }

    /// Returns a whole portion. Their sizes vary, or all could end at the same point of a loop.
    pub(super) const fn portion(&self) -> i64 {
        PORTION - (self.spent.wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 57).cast_signed()
    }

    /// Hands out at most `portion` to a goroutine that has `left` units, which is less than none.
    pub(super) fn refuel(
        &mut self,
        walker: &mut Walker,
        memory: &mut [u8],
        cursor: Cursor,
        goroutine: u64,
        left: i64,
        mut portion: i64,
    ) -> Result<i64, Death> {
        // A goroutine begins with the bounds of its stack, and the guard that each function compares with.
        let [low, high, guard] = words(memory, goroutine).unwrap_or_default();
        if cursor.sp < low {
            // Go does not check the stack in a function without a frame.
            return Err(limits::of_stack(walker.stack(memory, cursor, FRAMES_MAX).frames));
        }

        self.spent = self.spent.saturating_add(left.unsigned_abs());
        if self.is_exhausted(memory) {
            self.sample(walker.stack(memory, cursor, SAMPLED_FRAMES_MAX).frames);
            // Portions of one size could always end at the same place.
            portion = if self.samples < CLOSE_SAMPLES { 0 } else { self.samples.min(portion) };
        }

        if guard < high && self.must_unwind(goroutine, high.saturating_sub(cursor.sp), portion) {
            // The size of native frames depends on the machine, so they must never be the limit. This guard
            // makes the next function ask for more stack, which unwinds the native one.
            write(memory, goroutine + 16, &high.to_le_bytes());
        }

        self.spent = self.spent.saturating_add(portion.unsigned_abs());
        if self.samples < SAMPLES { Ok(portion) } else { Err(self.death()) }
    }

    /// Returns whether a goroutine with `depth` bytes on its stack has to leave the native stack now.
    ///
    /// One that gets no portion asks again as soon as it is back, so it would never get further. It leaves
    /// only if its stack has grown since the last time.
    fn must_unwind(&mut self, goroutine: u64, depth: u64, portion: i64) -> bool {
        let mut allowed = DEEP;
        if let Some((_, least)) = self.unwound.as_mut().filter(|(last, _)| *last == goroutine) {
            *least = depth.min(*least);
            allowed = allowed.saturating_add(if portion == 0 { *least } else { 0 });
        }

        if depth > allowed {
            self.unwound = Some((goroutine, depth));
        }
        depth > allowed
    }

    /// Keeps the frames that stay the same, and the first line that is seen of the function in which the
    /// samples differ.
    fn sample(&mut self, mut frames: Vec<Frame>) {
        self.samples += 1;
        frames.reverse();
        let Some(outermost) = frames.first() else { return };
        let common = self.loops.entry(outermost.function.clone()).or_insert_with(|| frames.clone());
        let same = common.iter().zip(&frames).take_while(|(old, new)| old == new).count();
        match (common.get_mut(same), frames.get(same)) {
            (Some(old), Some(new)) if old.function == new.function => {
                old.line = old.line.min(new.line);
                common.truncate(same + 1);
            }
            _ => common.truncate(same),
        }
    }

    fn death(&self) -> Death {
        let frames = self.loops.values().next().into_iter().flatten();
        let stack = frames.rev().take(FRAMES_MAX).cloned().collect();
        if !self.is_endless {
            return limits::of_work(stack);
        }
        Death { kind: DeathKind::Hang, message: death::ENDLESS_LOOP.into(), stack }
    }
}
