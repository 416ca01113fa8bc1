//! Reads the stacks of goroutines from the memory of a program.

use super::memory::{half, word, words};
use super::symbols::{Call, Location, Symbols, short_name};
use sim_core::program::{Frame, Thread};
use std::collections::BTreeMap;
use std::sync::Arc;

/// The most functions that a walk visits.
const DEPTH_MAX: usize = 1_000;
/// The most frames of a thread or a death.
pub(super) const FRAMES_MAX: usize = 32;

/// The file with the user's adapter. Where the Raft calls it, users want to see the line of the Raft.
const ADAPTER: &str = "seaworthy.go";

/// The function in which a loop pauses. It returns to the start of a round, not to the end of a call.
const INTERRUPTED: &str = "runtime.simInterrupted";

/// A function that is running or waits for a call.
#[derive(Clone, Copy)]
pub(super) struct Cursor {
    pub(super) pc: u64,
    pub(super) sp: u64,
    /// Whether `pc` is a return address.
    pub(super) is_return: bool,
}

impl Cursor {
    /// Returns a function that waits for a call.
    pub(super) fn calling(pc: u64, sp: impl Into<u64>) -> Self {
        Self { pc, sp: sp.into(), is_return: true }
    }

    /// Returns the function that the return address at `address` leads to.
    pub(super) fn returned_to(memory: &[u8], address: u64) -> Option<Self> {
        Some(Self::calling(word(memory, address)?, address + 8))
    }

    /// Returns the caller.
    fn caller(self, memory: &[u8], frame_size: u32) -> Option<Self> {
        Self::returned_to(memory, self.sp.checked_add(frame_size.into())?)
    }
}

/// The program's own part of a stack.
#[derive(Default)]
pub(super) struct Stack {
    /// The functions that the innermost own frame has called, innermost first, with their packages.
    pub(super) inner: Vec<String>,
    /// The own frames, innermost first.
    pub(super) frames: Vec<Frame>,
}

impl Stack {
    /// Adds the next outer functions.
    pub(super) fn extend(&mut self, calls: &[Call]) {
        for call in calls {
            match &call.own {
                Some(frame) => self.frames.push(frame.clone()),
                // A deferred call counts as a call by the function that deferred it.
                None if self.frames.is_empty() && call.name != "runtime.deferreturn" => {
                    self.inner.push(call.name.clone());
                }
                None => {}
            }
        }
    }

    fn adapter_frames(&self) -> usize {
        self.frames.iter().take_while(|frame| frame.file == ADAPTER).count()
    }

    /// Returns the number of frames after those of the adapter.
    pub(super) fn frames_outside_adapter(&self) -> usize {
        self.frames.len() - self.adapter_frames()
    }

    /// Treats the innermost frames as other code while they are the adapter's, unless there are no others.
    pub(super) fn hide_adapter(&mut self) {
        if self.frames_outside_adapter() > 0 {
            let hidden = self.frames.drain(..self.adapter_frames());
            self.inner.extend(hidden.map(|frame| format!("adapter.{}", frame.function)));
        }
    }

    /// Returns the goroutine with this stack. Its number of `locks` includes one that it waits for.
    fn into_thread(mut self, locks: u64) -> Thread {
        let is_locking = self.inner.iter().any(|name| name.starts_with("sync.") && name.ends_with("Lock"));
        // A library such as `encoding/gob` may hold a lock of its own while it waits.
        let is_plain = |name: &String| ["runtime.", "sync.", "time."].iter().any(|it| name.starts_with(it));
        let is_direct = self.inner.last().is_some_and(is_plain)
            || self.inner.iter().any(|name| name.starts_with("seaworthy/sim.Pending"));
        let holds_lock = is_direct && locks > is_locking.into();

        // A lock of the adapter's own, such as that of its state machine, may be why the node is stuck.
        if !matches!(self.call().as_str(), "Lock" | "RLock") {
            self.hide_adapter();
        }
        Thread { waits_in: self.call(), frames: self.frames, holds_lock }
    }

    /// Returns what the innermost own frame calls, as its source code says it.
    pub(super) fn call(&self) -> String {
        match self.inner.last().map_or("", String::as_str) {
            "runtime.selectgo" | "runtime.block" => "select".into(),
            "runtime.chanrecv1" | "runtime.chanrecv2" => "receive".into(),
            "runtime.chansend1" => "send".into(),
            INTERRUPTED => "for".into(),
            "runtime.gopanic" => "panic".into(),
            name => short_name(name),
        }
    }
}

/// Walks stacks, and remembers the places that it has looked up.
pub(super) struct Walker {
    pub(super) symbols: Arc<Symbols>,
    places: BTreeMap<(u64, bool), Location>,
}

impl Walker {
    pub(super) fn new(symbols: Arc<Symbols>) -> Self {
        Self { symbols, places: BTreeMap::new() }
    }

    /// Calls `visit` for each function from `start` outwards, while it returns true.
    /// Returns `None` if the stack leads to an unknown function or out of the memory.
    pub(super) fn walk(
        &mut self,
        memory: &[u8],
        start: Cursor,
        mut visit: impl FnMut(Cursor, &Location) -> bool,
    ) -> Option<()> {
        let mut cursor = start;
        for _ in 0..DEPTH_MAX {
            let place = match self.places.entry((cursor.pc, cursor.is_return)) {
                std::collections::btree_map::Entry::Occupied(entry) => entry.into_mut(),
                std::collections::btree_map::Entry::Vacant(entry) => {
                    entry.insert(self.symbols.place(cursor.pc, cursor.is_return)?)
                }
            };

            if !visit(cursor, place) {
                break;
            }
            let Some(frame_size) = place.frame_size else { break };
            cursor = cursor.caller(memory, frame_size)?;
            cursor.is_return = place.calls.last().is_none_or(|call| call.name != INTERRUPTED);
        }
        Some(())
    }

    /// Returns a stack with its `frames_max` innermost own frames.
    pub(super) fn stack(&mut self, memory: &[u8], start: Cursor, frames_max: usize) -> Stack {
        let mut stack = Stack::default();
        self.walk(memory, start, |_, place| {
            stack.extend(&place.calls);
            stack.frames.len() < frames_max
        });
        stack.frames.truncate(frames_max);
        stack
    }

    /// Returns the own frames of a single function, with those that are inlined there.
    pub(super) fn line(&mut self, memory: &[u8], at: Cursor) -> Vec<Frame> {
        let mut stack = Stack::default();
        self.walk(memory, at, |_, place| {
            stack.extend(&place.calls);
            false
        });
        stack.frames
    }

    /// Returns the goroutines with own frames, oldest first. Between two steps all of them are parked.
    pub(super) fn threads(&mut self, memory: &[u8]) -> Vec<Thread> {
        let Some(layout) = self.symbols.layout().copied() else { return Vec::new() };
        let [list, count] = words(memory, layout.goroutines).unwrap_or_default();
        let parked = |goroutine: u64| {
            let [id, status, pc, sp] = layout.fields.map(|offset| goroutine.saturating_add(offset));
            let cursor = Cursor::calling(word(memory, pc)?, word(memory, sp)?);
            let locks = word(memory, goroutine.saturating_add(layout.locks))?;
            (u64::from(half(memory, status)?) == layout.waiting)
                .then_some((word(memory, id)?, (cursor, locks)))
        };

        let goroutines = (0..count).map_while(|index| word(memory, list.checked_add(8 * index)?));
        let parked: BTreeMap<u64, (Cursor, u64)> = goroutines.filter_map(parked).collect();
        let stacks =
            parked.into_values().map(|(cursor, locks)| (self.stack(memory, cursor, FRAMES_MAX), locks));
        let own = stacks.filter(|(stack, _)| !stack.frames.is_empty());
        own.map(|(stack, locks)| stack.into_thread(locks)).collect()
    }
}
