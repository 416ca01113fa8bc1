//! Finds the site of a stall point.
//!
//! A stall point is where a goroutine can be held, such as before a `Lock` or after an `Unlock`. Its site is
//! that call with the innermost frames of the program's own code: "before `Lock` at raft.go:120". A point
//! without such a frame has no site, and never stalls.
//!
//! This runs at every lock, so all machines of a module share a table of the stacks seen so far.

use super::memory::word;
use super::stack::{Cursor, Stack, Walker};
use sim_core::program::Site;
use std::sync::{Arc, OnceLock};

/// The table has 2 to the power of this many slots. A stack without a free slot is walked at each visit.
const SLOT_BITS: u32 = 15;
const SLOTS_OF_A_STACK: usize = 32;

/// The kinds of stall points, by the numbers that the program uses.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Point {
    Before,
    After,
    BeforeLock,
    AfterUnlock,
    /// No stall point, like all that follow: the program only says where it is.
    Position,
    /// The goroutine causes the next frame.
    Origin,
    /// A value on the traced channel passes from this goroutine to its receiver.
    Handoff,
    /// The sender of the last such value causes the next frame, or else this goroutine.
    Delivery,
    /// The next frame has its origin in this line, which is no longer on a stack.
    Line,
}

impl Point {
    pub(super) const ALL: [Self; 9] = [
        Self::Before,
        Self::After,
        Self::BeforeLock,
        Self::AfterUnlock,
        Self::Position,
        Self::Origin,
        Self::Handoff,
        Self::Delivery,
        Self::Line,
    ];

    pub(super) const fn can_stall(self) -> bool {
        matches!(self, Self::Before | Self::After | Self::BeforeLock | Self::AfterUnlock)
    }

    /// Returns whether this is a stall point although a function with this name lies between it and the
    /// program's own code.
    fn counts_inside(self, name: &str) -> bool {
        match self {
            // Our own packages switch goroutines only where they say so. A pool locks only after a
            // collection.
            Self::BeforeLock => !name.starts_with("seaworthy/") && !name.starts_with("sync.(*Pool)"),
            Self::AfterUnlock => name.starts_with("sync.") && name.ends_with("Unlock"),
            _ => true,
        }
    }
}

/// A goroutine at a stall point.
#[derive(Clone, Copy)]
pub(super) struct Visit {
    pub(super) point: Point,
    pub(super) cursor: Cursor,
    /// The bytes on its stack. Few stacks have the same number, so it chooses the slots.
    pub(super) depth: u32,
}

/// A walked stack. Any stack with the same return addresses has the same site.
struct WalkedStack {
    point: Point,
    pc: u64,
    /// The further return addresses that the walk has read, each after its distance from the stack pointer.
    path: Box<[(u64, u64)]>,
    /// The site with its key.
    site: Option<(u64, Arc<Site>)>,
}

impl WalkedStack {
    fn walk(walker: &mut Walker, memory: &[u8], Visit { point, cursor, .. }: Visit) -> Option<Self> {
        let counts = |stack: &Stack| stack.inner.iter().all(|name| point.counts_inside(name));
        let mut path = Vec::new();
        let mut stack = Stack::default();
        walker.walk(memory, cursor, |outer, place| {
            path.extend((outer.sp - cursor.sp).checked_sub(8).map(|distance| (distance, outer.pc)));
            stack.extend(&place.calls);
            stack.frames_outside_adapter() < Site::FRAMES_MAX && counts(&stack)
        })?;
        let site = (!stack.frames.is_empty() && counts(&stack)).then(|| {
            stack.hide_adapter();
            stack.frames.truncate(Site::FRAMES_MAX);
            let is_after = matches!(point, Point::After | Point::AfterUnlock);
            let site = Site { call: stack.call(), is_after, frames: stack.frames };
            (site.key(), Arc::new(site))
        });
        Some(Self { point, pc: cursor.pc, path: path.into(), site })
    }

    fn matches(&self, memory: &[u8], Visit { point, cursor, .. }: Visit) -> bool {
        let is_there = |(distance, pc): &(u64, u64)| word(memory, cursor.sp + distance) == Some(*pc);
        (self.point, self.pc) == (point, cursor.pc) && self.path.iter().all(is_there)
    }
}

/// The stacks that the instances of a module have had at stall points.
pub(super) struct Sites(Box<[OnceLock<WalkedStack>]>);

impl Sites {
    pub(super) fn new() -> Self {
        Self((0..(1 << SLOT_BITS) + SLOTS_OF_A_STACK).map(|_| OnceLock::new()).collect())
    }

    /// Calls `with` with the key and the site of a visit, if it has a site.
    pub(super) fn find<T>(
        &self,
        walker: &mut Walker,
        memory: &[u8],
        visit: Visit,
        with: impl FnOnce(u64, &Arc<Site>) -> Option<T>,
    ) -> Option<T> {
        let hash = (visit.cursor.pc ^ u64::from(visit.depth) << 32).wrapping_mul(0x9e37_79b9_7f4a_7c15);
        let slots = &self.0[(hash >> (64 - SLOT_BITS)) as usize..][..SLOTS_OF_A_STACK];
        let answer = |known: &WalkedStack| known.site.as_ref().and_then(|(key, site)| with(*key, site));
        if let Some(known) = slots.iter().map_while(OnceLock::get).find(|known| known.matches(memory, visit))
        {
            return answer(known);
        }

        let known = WalkedStack::walk(walker, memory, visit)?;
        let result = answer(&known);
        // Another thread may be faster, and then a later visit tries again.
        if let Some(free) = slots.iter().find(|slot| slot.get().is_none()) {
            _ = free.set(known);
        }
        result
    }
}
