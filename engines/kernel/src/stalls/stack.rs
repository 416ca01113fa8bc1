//! Reads the stack of a thread.
//!
//! A stack shows the frames of the program's own code. If it has none, it shows those of dependencies, so
//! that a thread of RocksDB or a task of openraft has a place too. A function in a stripped file counts as a
//! dependency, and is named by its address there, such as `store+0x1a2b`.

use super::code::{Code, is_executable};
use crate::binary::{Cursor, Owner, Rule};
use crate::call::size;
use crate::memory::AddressSpace;
use seaworthy_trap::Registers;
use sim_core::program::Frame;

/// The most functions that a walk visits.
const DEPTH_MAX: usize = 512;

/// The bytes of a stack that are read at once.
const PIECE: usize = 8_192;

/// The rule before the first instruction of a function.
const AT_ENTRY: Rule = Rule::Frame { from_rbp: false, size: 8, saved_rbp: None };

/// Where a thread has stopped.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Position {
    /// Within a system call, or just after it.
    Call,
    /// Before an instruction.
    Instruction,
    /// At a breakpoint. Its function is shown even if it is a dependency's, since a scenario may name it.
    Line,
}

/// The memory of a process, of which one piece is at hand.
struct Memory<'a> {
    space: &'a AddressSpace,
    start: u64,
    bytes: Vec<u8>,
}

impl Memory<'_> {
    fn at_hand(&self, address: u64) -> Option<u64> {
        let rest = self.bytes.get(size(address.checked_sub(self.start)?)..)?;
        Some(u64::from_le_bytes(*rest.first_chunk()?))
    }

    fn word(&mut self, address: u64) -> Option<u64> {
        if let Some(word) = self.at_hand(address) {
            return Some(word);
        }

        self.start = address;
        self.bytes.resize(PIECE, 0);
        let count = self.space.read(address, &mut self.bytes);
        self.bytes.truncate(count);
        self.at_hand(address)
    }
}

/// What a stack says about its thread.
#[derive(Default)]
pub(super) struct Stack {
    /// Its frames, innermost first.
    pub(super) frames: Vec<Frame>,
    /// Whether the innermost of them calls a function that takes a lock.
    pub(super) takes_lock: bool,
    /// The innermost frame outside the system, if it is in a stripped file and `frames` leaves it out.
    pub(super) stripped_callee: Option<Frame>,
}

/// A stack that is being read, from the innermost function outwards.
struct Walk {
    frames_max: usize,
    /// Whether the next function of a dependency counts as the program's.
    adopts: bool,
    own: Stack,
    of_dependencies: Vec<Frame>,
}

impl Walk {
    const fn has_frames(&self) -> bool {
        !self.own.frames.is_empty() || !self.of_dependencies.is_empty()
    }

    fn add(&mut self, owner: Owner, frame: impl FnOnce() -> Frame) {
        if owner == Owner::Program && self.own.frames.is_empty() {
            self.own.stripped_callee = self.of_dependencies.first().filter(|it| it.is_stripped()).cloned();
        }

        let frames = match owner {
            Owner::System => return,
            Owner::Dependency if !self.adopts => &mut self.of_dependencies,
            Owner::Dependency | Owner::Program => &mut self.own.frames,
        };
        self.adopts = false;
        if frames.len() < self.frames_max {
            frames.push(frame());
        }
    }

    /// Adds the functions at a cursor. Returns the way to their caller, if that is still of interest.
    fn visit(&mut self, code: Code<'_>, cursor: Cursor) -> Option<Rule> {
        let address = code.address_in_file(cursor.address())?;
        let place = code.binary.place(address, cursor.is_in_call);
        let most = code.owner();
        if place.calls.is_empty() && place.rule != Rule::Signal && code.binary.is_stripped() {
            self.add(most.min(Owner::Dependency), || Frame::in_stripped_file(&code.name(), address));
        }

        for call in &place.calls {
            if self.has_frames() && call.runs_task() {
                return None;
            }
            self.own.takes_lock |= !self.has_frames() && call.takes_lock();
            self.add(most.min(call.owner), || call.frame.clone());
        }
        (self.own.frames.len() < self.frames_max).then_some(place.rule)
    }
}

impl Stack {
    /// Reads at most `frames_max` frames. It stops where the stack makes no sense.
    pub(super) fn read(
        space: &AddressSpace,
        registers: &Registers,
        position: Position,
        frames_max: usize,
    ) -> Self {
        let Registers { rip, rsp, rbp, .. } = *registers;
        let mut cursor = Cursor { rip, rsp, rbp, is_in_call: position == Position::Call };
        let mut memory = Memory { space, start: 0, bytes: Vec::new() };
        let adopts = position == Position::Line;
        let mut walk = Walk { frames_max, adopts, own: Self::default(), of_dependencies: Vec::new() };

        for _ in 0..DEPTH_MAX {
            let region = space.regions.at(cursor.address()).filter(|region| is_executable(region));
            let rule = match region.map(Code::of) {
                Some(Some(code)) => walk.visit(code, cursor),
                // The program has generated this code.
                Some(None) => Some(Rule::FRAME_POINTER),
                // It has called a pointer that leads nowhere.
                None if !cursor.is_in_call => Some(AT_ENTRY),
                None => None,
            };
            match rule.and_then(|rule| rule.caller(cursor, |address| memory.word(address))) {
                Some(caller) if caller != cursor => cursor = caller,
                _ => break,
            }
        }

        if walk.own.frames.is_empty() { Self { frames: walk.of_dependencies, ..walk.own } } else { walk.own }
    }
}
