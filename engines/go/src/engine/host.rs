//! What a running program can reach: the state of its step, and the functions of the module `seaworthy` that
//! it imports.

use super::Reach;
use super::budget::{Budget, Overdrawn};
use super::console::Console;
use super::death;
use super::limits::{self, Growth};
use super::loops::shared::Field;
use super::loops::{Checkpoint, Loops, Next};
use super::memory::{bytes, words, write};
use super::rewrite::imports::HOST_MODULE;
use super::rewrite::{IN_LOOP, INTERRUPT, REGISTERS_SIZE};
use super::sites::{Point, Sites, Visit};
use super::stack::{Cursor, FRAMES_MAX, Stack, Walker};
use super::symbols::Symbols;
use sim_core::DeathKind;
use sim_core::program::{Death, Frame, Output, Stalls};
use std::sync::Arc;
use wasmtime::{Caller, Global, Linker, Memory, Val};

/// The units of work that a frame counts as, since the simulator handles it. Two bytes count as one more.
const FRAME_UNITS: usize = 500;
/// The units of time that it takes in a loop, like a system call.
const FRAME_TIME: u64 = 2_000;

/// What belongs to an instance besides its memory and its globals.
#[derive(Clone, Default)]
pub(super) struct InstanceState {
    /// The number of stalls so far.
    stalls: u32,
    /// Whether it has reported its layout. It must not matter that another instance has done so.
    is_described: bool,
    pub(super) loops: Loops,
    /// The time of the last step.
    pub(super) instant: Option<u64>,
    /// Whether time has passed outside a computation.
    pub(super) has_waited: bool,
    /// The own frames of the last sender on the traced channel.
    sender: Option<Vec<Frame>>,
}

/// The engine's side of one machine.
pub(super) struct Host {
    /// The memory and Go's stack pointer, once the machine exists.
    pub(super) exports: Option<(Memory, Global)>,
    /// The units that are left of its portion.
    pub(super) fuel: Option<Global>,
    pub(super) growth: Growth,
    pub(super) kept: InstanceState,
    pub(super) walker: Walker,
    sites: Arc<Sites>,
    /// The node that the initialisers run on, above a byte with their variant.
    pub(super) identity: u32,
    pub(super) is_identified: bool,
    // The rest is valid for one step.
    /// Nanoseconds since 1970.
    pub(super) clock: u64,
    pub(super) random: u64,
    pub(super) frames: Vec<u8>,
    pub(super) stalls: Stalls,
    pub(super) outputs: Vec<Output>,
    pub(super) console: Console,
    pub(super) budget: Budget,
    pub(super) death: Option<Death>,
}

impl Host {
    pub(super) fn new(symbols: Arc<Symbols>, sites: Arc<Sites>) -> Self {
        Self {
            exports: None,
            fuel: None,
            growth: Growth::default(),
            kept: InstanceState::default(),
            walker: Walker::new(symbols),
            sites,
            identity: 0,
            is_identified: false,
            clock: 0,
            random: 0,
            frames: Vec::new(),
            stalls: Stalls::default(),
            outputs: Vec::new(),
            console: Console::default(),
            budget: Budget::default(),
            death: None,
        }
    }

    /// Returns the next portion of a goroutine that has `left` units, or [`INTERRUPT`].
    fn refuel(&mut self, memory: &mut [u8], cursor: Cursor, goroutine: u64, left: i64) -> Result<i64, Death> {
        let loops = &mut self.kept.loops;
        let mut next = Next::Run;
        if self.kept.is_described
            && let Some(layout) = self.walker.symbols.layout().copied()
        {
            let is_exhausted = self.budget.is_exhausted(memory);
            let mut at = Checkpoint::new(memory, &mut self.walker, &layout, cursor, goroutine);
            loops.charge(left.unsigned_abs());
            match loops.restore(&mut at) {
                Some(restored) => next = restored,
                None if is_exhausted && loops.underflows(&at) => self.budget.exhaust(),
                None if is_exhausted => {}
                None => next = loops.pass(&mut at, self.random),
            }
        }

        let cursor = Cursor { pc: cursor.pc & !IN_LOOP, ..cursor };
        let portion = match next {
            Next::Run => self.budget.portion(),
            Next::Step => 0,
            Next::Pause => return Ok(INTERRUPT),
            Next::GiveUp => {
                return Err(limits::of_work(self.walker.stack(memory, cursor, FRAMES_MAX).frames));
            }
            Next::Hang => {
                self.budget.exhaust();
                0
            }
        };
        loops.charge(portion.unsigned_abs());
        self.budget.refuel(&mut self.walker, memory, cursor, goroutine, left, portion)
    }

    /// Returns the death that Go's runtime reports, or the limit of the simulator that has caused it.
    fn reported_death(&mut self, memory: &[u8], cursor: Cursor, code: u32) -> Death {
        let stack = self.walker.stack(memory, cursor, FRAMES_MAX);
        let death = death::reported(code, &self.console.last_words(), stack);
        if death.kind == DeathKind::OutOfMemory {
            let request = self.walker.symbols.layout().map_or(0, |layout| Field::Request.get(layout, memory));
            limits::of_memory(death, self.kept.has_waited, request)
        } else if death.message == death::STACK_OVERFLOW {
            limits::of_stack(death.stack)
        } else {
            death
        }
    }

    /// Returns the number of the stall if the goroutine must wait, and 0 otherwise.
    fn visit(&mut self, memory: &[u8], visit: Visit) -> u32 {
        if !visit.point.can_stall() {
            self.locate(memory, visit);
            return 0;
        }
        let stall =
            self.sites.find(&mut self.walker, memory, visit, |key, site| self.stalls.visit(key, site));
        let Some(stall) = stall else { return 0 };
        self.kept.stalls += 1;
        self.outputs.push(Output::Stalled { id: self.kept.stalls, stall });
        self.kept.stalls
    }

    /// Passes on where a goroutine is.
    fn locate(&mut self, memory: &[u8], visit: Visit) {
        let frames = match (visit.point, &self.kept.sender) {
            (Point::Line, _) => self.walker.line(memory, visit.cursor),
            (Point::Delivery, Some(sender)) => sender.clone(),
            _ => {
                let own = self.sites.find(&mut self.walker, memory, visit, |_, site| Some(site.clone()));
                if visit.point == Point::Position {
                    return self.outputs.push(Output::At(own.and_then(|site| site.frames.first().cloned())));
                }
                own.map(|site| site.frames.clone()).unwrap_or_default()
            }
        };

        if visit.point == Point::Handoff {
            self.kept.sender = Some(frames);
        } else {
            self.outputs.push(Output::Origin(frames));
        }
    }
}

/// Why an imported function does not return.
pub(super) enum Stop {
    /// The program has passed memory that it does not have.
    BadAddress,
    Overdrawn,
    Exit(u32),
    Death(Death),
}

impl From<Death> for Stop {
    fn from(death: Death) -> Self {
        Self::Death(death)
    }
}

impl From<Overdrawn> for Stop {
    fn from(_: Overdrawn) -> Self {
        Self::Overdrawn
    }
}

/// Runs the body of an imported function. If that stops the program, the host has its death.
#[inline]
pub(super) fn serve<T>(
    caller: &mut Caller<'_, Host>,
    body: impl FnOnce(&mut [u8], &mut Host) -> Result<T, Stop>,
) -> wasmtime::Result<T> {
    let (memory, _) = caller.data().exports.expect("a machine runs only when it is complete");
    let (memory, host) = memory.data_and_store_mut(&mut *caller);
    body(memory, host).map_err(|reason| stop(caller, reason))
}

#[cold]
fn stop(caller: &mut Caller<'_, Host>, reason: Stop) -> wasmtime::Error {
    let (memory, sp) = caller.data().exports.expect("a machine runs only when it is complete");
    let sp = sp.get(&mut *caller).unwrap_i32().cast_unsigned();
    let (memory, host) = memory.data_and_store_mut(caller);
    // Go calls an import through a function without a frame.
    let cursor = Cursor::returned_to(memory, sp.into());
    let stack = cursor.map_or_else(Stack::default, |cursor| host.walker.stack(memory, cursor, FRAMES_MAX));
    host.death = Some(match reason {
        Stop::BadAddress => death::fatal(death::BAD_ADDRESS, stack),
        Stop::Exit(status) => death::exit(status, &host.console.last_line(), stack),
        Stop::Overdrawn => limits::of_work(stack.frames),
        Stop::Death(death) => death,
    });
    wasmtime::Error::msg("the program has died")
}

/// Adds the functions that the overlay and the package `seaworthy/internal/host` import, and the one with
/// which counted code reports a block.
pub(super) fn define(linker: &mut Linker<Host>, reach: Reach) -> wasmtime::Result<()> {
    linker.func_wrap(HOST_MODULE, "reach", move |block: u32| reach(block))?;

    linker.func_wrap(HOST_MODULE, "describe", |mut caller: Caller<'_, Host>, address: u32| {
        serve(&mut caller, |memory, host| {
            let report = words(memory, address.into()).ok_or(Stop::BadAddress)?;
            host.kept.is_described = true;
            let unknown = "this version of Go is not supported: its symbol table has an unknown format";
            host.walker.symbols.describe(report).ok_or_else(|| death::fatal(unknown, Stack::default()).into())
        })
    })?;

    linker.func_wrap(
        HOST_MODULE,
        "refuel",
        |mut caller: Caller<'_, Host>, pc: u64, sp: u32, goroutine: u32, left: i64| {
            let cursor = Cursor { pc, sp: sp.into(), is_return: false };
            serve(&mut caller, |memory, host| Ok(host.refuel(memory, cursor, goroutine.into(), left)?))
        },
    )?;

    linker.func_wrap(HOST_MODULE, "resume", |mut caller: Caller<'_, Host>, address: u32, sp: u32| {
        serve(&mut caller, |memory, host| {
            let registers = bytes(memory, address, REGISTERS_SIZE).ok_or(Stop::BadAddress)?;
            host.kept.loops.resume(sp.into(), registers);
            Ok(())
        })?;
        // The interrupted function loads its registers only after it has asked for a portion.
        let fuel = caller.data().fuel.expect("a machine runs only when it is complete");
        fuel.set(&mut caller, Val::I64(0))
    })?;

    let visit = |mut caller: Caller<'_, Host>, pc: u64, sp: u32, depth: u32, kind: u32| {
        let matters = |point: &&Point| !point.can_stall() || !caller.data().stalls.is_idle();
        let Some(&point) = Point::ALL.get(kind as usize).filter(matters) else {
            return Ok(0);
        };
        let visit = Visit { point, cursor: Cursor::calling(pc, sp), depth };
        serve(&mut caller, |memory, host| Ok(host.visit(memory, visit)))
    };
    linker.func_wrap(HOST_MODULE, "visit", visit)?;

    linker.func_wrap(HOST_MODULE, "dying", |mut caller: Caller<'_, Host>| {
        caller.data_mut().console.begin_last_words()
    })?;
    linker.func_wrap(HOST_MODULE, "die", |mut caller: Caller<'_, Host>, pc: u64, sp: u32, kind: u32| {
        serve::<()>(&mut caller, |memory, host| {
            Err(host.reported_death(memory, Cursor::calling(pc, sp), kind).into())
        })
    })?;

    linker.func_wrap(HOST_MODULE, "identity", |mut caller: Caller<'_, Host>| {
        let host = caller.data_mut();
        host.is_identified = true;
        // After the initialisers, the machine may have been that of another node.
        if host.kept.instant.is_none() { host.identity } else { 0 }
    })?;

    linker.func_wrap(HOST_MODULE, "receive", |mut caller: Caller<'_, Host>, address: u32| {
        serve(&mut caller, |memory, host| write(memory, address, &host.frames).ok_or(Stop::BadAddress))
    })?;
    linker.func_wrap(HOST_MODULE, "send", |mut caller: Caller<'_, Host>, address: u32, length: u32| {
        serve(&mut caller, |memory, host| {
            let frame = bytes(memory, address, length).ok_or(Stop::BadAddress)?;
            host.budget.spend(FRAME_UNITS + frame.len() / 2, memory)?;
            host.kept.loops.charge(FRAME_TIME);
            host.outputs.push(Output::Frame(frame.to_vec()));
            Ok(())
        })
    })?;
    Ok(())
}
