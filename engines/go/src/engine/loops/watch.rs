//! Follows a goroutine call by call, to find its loop and to see whether a round of it changes anything.
//!
//! A loop polls if a whole round leaves the registers, the stack and all memory as they were, apart from
//! readings of the clock. `for !done {}` polls, and `for i := 0; ; i++ {}` computes.
//!
//! Once a loop has counted as polling, it counts as computing again only while its rounds block, change local
//! values or make another number of calls.

use super::Checkpoint;
use super::shared::Field;
use crate::engine::memory::bytes;
use crate::engine::rewrite::{REGISTERS, REGISTERS_SIZE};
use std::collections::{BTreeMap, BTreeSet};

/// The checkpoints in which a watch looks for the loop. No loop with longer rounds counts as polling.
const WINDOW: u32 = 1_000;

/// A search whose index falls below this has missed the start of its list.
const INDEX_MIN: i64 = -100_000;

/// What a watch is for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Purpose {
    /// To find out whether the goroutine polls.
    Probe,
    /// To stop it in a loop that has polled before, unless it has work now.
    Catch,
    /// To stop it in its outermost loop, where it most likely holds no lock.
    Preempt,
}

/// What a watch has seen so far.
pub(super) enum Progress {
    Undecided,
    Failed,
    /// A round makes no [change](Change) but an underflow.
    Underflows,
    /// The goroutine can pause at this checkpoint.
    Arrived,
}

/// The start of a loop: the bytes on the stack, and the program counter. Outer loops are less.
type Start = (u64, u64);

/// The loops in which a round has changed nothing, by program counter, with the checkpoints in such rounds.
/// A round of another length does something else.
pub(super) type Polling = BTreeMap<u64, BTreeSet<u32>>;

/// The state at the start of a round.
#[derive(Clone)]
struct Round {
    checkpoint: u32,
    lead: u64,
    /// The registers and the stack.
    local: Vec<u8>,
    /// All memory. That takes long to copy, so an earlier round must have left `local` alone.
    memory: Option<Vec<u8>>,
}

#[derive(Clone)]
pub(super) struct Watch {
    pub(super) goroutine: u64,
    pub(super) purpose: Purpose,
    checkpoints: u32,
    /// The loops that it has passed.
    seen: BTreeSet<Start>,
    /// The outermost one that it has passed again.
    outermost: Option<Start>,
    round: Option<Round>,
}

/// What a round of a loop has done.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Change {
    /// At most it has read the clock.
    Nothing,
    /// It has subtracted one from numbers below [`INDEX_MIN`].
    Underflow,
}

/// Compares two states, after readings of the clock have taken `lead`. Returns `None` for any other change.
fn change(old: &[u8], new: &[u8], lead: u64) -> Option<Change> {
    let mut change = (old.len() == new.len()).then_some(Change::Nothing)?;
    let pages = old.chunks(4096).zip(new.chunks(4096)).filter(|(old, new)| old != new);

    for (old, new) in pages.flat_map(|(old, new)| old.as_chunks().0.iter().zip(new.as_chunks().0)) {
        let [old, new] = [*old, *new].map(i64::from_le_bytes);
        if new < INDEX_MIN && new + 1 == old {
            change = Change::Underflow;
        } else if ![0, lead, lead.wrapping_mul(2)].contains(&old.abs_diff(new)) {
            return None;
        }
    }
    Some(change)
}

impl Watch {
    pub(super) const fn new(goroutine: u64, purpose: Purpose) -> Self {
        Self { goroutine, purpose, checkpoints: 0, seen: BTreeSet::new(), outermost: None, round: None }
    }

    /// Looks at a checkpoint of any goroutine.
    pub(super) fn pass(&mut self, at: &mut Checkpoint<'_>, polling: &mut Polling) -> Progress {
        self.checkpoints += 1;
        let has_switched = at.id != self.goroutine && at.id != 0;
        if self.checkpoints > 3 * WINDOW || has_switched && self.purpose != Purpose::Preempt {
            return Progress::Failed;
        }
        if at.id != self.goroutine || !at.is_in_loop {
            return Progress::Undecided;
        }

        let start = (at.stack.end.saturating_sub(at.cursor.sp), at.cursor.pc);
        let is_wanted = match self.purpose {
            Purpose::Catch => polling.contains_key(&at.cursor.pc),
            _ if self.checkpoints <= WINDOW => {
                self.note_loop(at, start);
                false
            }
            Purpose::Probe => self.outermost == Some(start),
            Purpose::Preempt => self.outermost == Some(start) || self.checkpoints > 2 * WINDOW,
        };

        if !is_wanted || !at.can_pause() {
            Progress::Undecided
        } else if self.purpose == Purpose::Preempt {
            Progress::Arrived
        } else {
            self.compare(at, polling).unwrap_or(Progress::Failed)
        }
    }

    fn note_loop(&mut self, at: &mut Checkpoint<'_>, start: Start) {
        // Most rounds are those of inner loops, which no longer matter.
        if self.outermost.is_some_and(|outermost| outermost <= start) {
            return;
        }

        if self.seen.contains(&start) {
            self.outermost = Some(start);
        } else if at.can_pause() {
            self.seen.insert(start);
        }
    }

    /// Compares this round with the last one. Returns `None` if they differ.
    fn compare(&mut self, at: &Checkpoint<'_>, polling: &mut Polling) -> Option<Progress> {
        let stack = bytes(at.memory, at.cursor.sp, at.stack.end.checked_sub(at.cursor.sp)?)?;
        let local = [bytes(at.memory, REGISTERS, REGISTERS_SIZE)?, stack].concat();
        let mut round = Round {
            checkpoint: self.checkpoints,
            lead: Field::Lead.get(at.layout, at.memory),
            local,
            memory: None,
        };

        if let Some(last) = self.round.take() {
            let lead = round.lead.wrapping_sub(last.lead);
            let local = change(&last.local, &round.local, lead)?;

            let length = round.checkpoint - last.checkpoint;
            let has_polled = polling.get(&at.cursor.pc).is_some_and(|lengths| lengths.contains(&length));
            if has_polled && local == Change::Nothing {
                return Some(Progress::Arrived);
            } else if self.purpose == Purpose::Catch {
                return None;
            }

            if let Some(mut memory) = last.memory {
                let unused = at.stack.start as usize..at.cursor.sp as usize;
                memory.get_mut(unused.clone())?.copy_from_slice(at.memory.get(unused)?);
                if change(&memory, at.memory, lead)?.max(local) == Change::Underflow {
                    return Some(Progress::Underflows);
                }

                polling.entry(at.cursor.pc).or_default().insert(length);
                return Some(Progress::Arrived);
            }
            round.memory = Some(at.memory.to_vec());
        }

        self.round = Some(round);
        Some(Progress::Undecided)
    }
}
