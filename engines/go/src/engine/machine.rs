//! An instance of wasmtime. It runs one instance of the program after another: a snapshot replaces all of its
//! state.

use super::budget::{Budget, PORTION};
use super::death;
use super::host::{Host, InstanceState};
use super::limits;
use super::pages::{Pages, Tracker};
use super::rewrite::{self, FIRST_FUNCTION};
use super::stack::{Cursor, FRAMES_MAX};
use sim_core::program::{Death, Input, Output, Stalls, Thread};
use std::mem::swap;
use wasmtime::{Global, InstancePre, Memory, Store, Trap, TypedFunc, Val, WasmBacktrace, format_err};

/// What the program's clock shows at time 0: the start of 2024, in nanoseconds since 1970.
const EPOCH: u64 = 1_704_067_200_000_000_000;
/// How long before that its initialisers run. They may sleep for 10 s.
const INITIALISATION: u64 = 11_000_000_000;
/// Go's time of a timer that never fires.
const NEVER: u64 = i64::MAX as u64;

/// All state of an instance between two steps.
#[derive(Default)]
pub(super) struct Snapshot {
    size: usize,
    pages: Pages,
    globals: Vec<Val>,
    pub(super) kept: InstanceState,
}

pub(super) struct Machine {
    store: Store<Host>,
    memory: Memory,
    /// Go's registers, the first of which is the stack pointer, and then the fuel.
    globals: Vec<Global>,
    fuel: Global,
    initialise: TypedFunc<(), ()>,
    step: TypedFunc<(u64, u64, u64, u32), u64>,
    imports: u32,
}

impl Machine {
    pub(super) fn new(linked: &InstancePre<Host>, host: Host) -> wasmtime::Result<Self> {
        let mut store = Store::new(linked.module().engine(), host);
        let instance = linked.instantiate(&mut store)?;
        let memory =
            instance.get_memory(&mut store, "memory").ok_or_else(|| format_err!("it has no memory"))?;
        let globals: Vec<_> =
            (0..).map_while(|index| instance.get_global(&mut store, &rewrite::global_name(index))).collect();
        let (Some(&fuel), Some(sp)) = (globals.last(), globals.first()) else {
            wasmtime::bail!("it has no globals")
        };
        store.data_mut().exports = Some((memory, *sp));
        store.data_mut().fuel = Some(fuel);
        store.limiter(|host| &mut host.growth);

        let initialise = instance.get_typed_func(&mut store, "_initialize")?;
        let step = instance.get_typed_func(&mut store, "step")?;
        let imports = linked.module().imports().len() as u32;
        Ok(Self { store, memory, globals, fuel, initialise, step, imports })
    }

    pub(super) fn memory(&self) -> &[u8] {
        self.memory.data(&self.store)
    }

    /// Starts Go's runtime and runs the initialisers. Returns what they did.
    pub(super) fn initialise(&mut self, variant: u8, node: usize) -> Result<Vec<Output>, Death> {
        self.store.data_mut().identity = (node as u32) << 8 | u32::from(variant);

        // Programs seed their generators with the time, so it differs in its lowest digits too.
        self.begin(EPOCH - INITIALISATION + u64::from(variant) * 1_001_001, variant.into());
        self.refill();
        let result = self.initialise.call(&mut self.store, ());
        self.finish(result).map(|()| std::mem::take(&mut self.store.data_mut().outputs))
    }

    /// Returns whether the initialisers have asked which node they run on.
    pub(super) fn is_identified(&self) -> bool {
        self.store.data().is_identified
    }

    pub(super) fn step(
        &mut self,
        input: Input<'_>,
        stalls: &mut Stalls,
        outputs: &mut Vec<Output>,
    ) -> Result<Option<u64>, Death> {
        let clock = EPOCH.saturating_add(input.now).min(NEVER - 1);
        self.begin(clock, input.random);
        self.advance(clock, !input.frames.is_empty());

        let host = self.store.data_mut();
        host.frames.extend_from_slice(input.frames);
        swap(&mut host.stalls, stalls);
        swap(&mut host.outputs, outputs);

        let size = u32::try_from(input.frames.len()).unwrap_or(u32::MAX);
        let result = self.step.call(&mut self.store, (clock, input.wall_offset, input.random, size));
        let result = self.finish(result);

        let host = self.store.data_mut();
        swap(&mut host.stalls, stalls);
        swap(&mut host.outputs, outputs);
        result.map(|timer| (timer != 0 && timer < NEVER).then(|| timer.saturating_sub(EPOCH).max(input.now)))
    }

    /// Sets the time. Steps at one instant share their portions, so that a loop of system calls asks too.
    fn advance(&mut self, clock: u64, has_frames: bool) {
        let kept = &mut self.store.data_mut().kept;
        let last = kept.instant.replace(clock);
        if last == Some(clock) {
            return;
        }

        kept.loops.advance(clock, has_frames);
        kept.has_waited |= last.is_some() && !kept.loops.is_computing();
        self.refill();
    }

    fn refill(&mut self) {
        self.fuel.set(&mut self.store, Val::I64(PORTION)).expect("the fuel is a mutable number");
    }

    fn begin(&mut self, clock: u64, random: u64) {
        let host = self.store.data_mut();
        host.clock = clock;
        host.random = random;
        host.budget = Budget::default();
        host.frames.clear();
        host.outputs.clear();
    }

    fn finish<T>(&mut self, result: wasmtime::Result<T>) -> Result<T, Death> {
        let host = self.store.data_mut();
        host.console.finish(&mut host.outputs);
        result.map_err(|error| {
            let host = self.store.data_mut();
            host.death.take().or(host.growth.refusal.take()).unwrap_or_else(|| self.trapped(&error))
        })
    }

    /// Describes a fault that Go has not noticed, which takes the package `unsafe`.
    fn trapped(&mut self, error: &wasmtime::Error) -> Death {
        let frame = error.downcast_ref::<WasmBacktrace>().and_then(|trace| trace.frames().first());
        let function =
            frame.map_or(0, |frame| FIRST_FUNCTION + frame.func_index().saturating_sub(self.imports));
        let sp = self.globals[0].get(&mut self.store).unwrap_i32().cast_unsigned();
        let (memory, host) = self.memory.data_and_store_mut(&mut self.store);
        // The position in the function is unknown. Its frame exists from position 1 on, if it has one.
        let entry = u64::from(function) << 16;
        let has_frame =
            host.walker.symbols.place(entry + 1, true).is_some_and(|place| place.frame_size.is_some());
        let cursor = Cursor::calling(entry + u64::from(has_frame), sp);

        let stack = host.walker.stack(memory, cursor, FRAMES_MAX);
        match error.downcast_ref::<Trap>() {
            Some(Trap::StackOverflow) => limits::of_stack(stack.frames),
            Some(Trap::MemoryOutOfBounds) => death::fatal(death::BAD_ADDRESS, stack),
            _ => death::fatal(&format!("fatal error: {}", error.root_cause()), stack),
        }
    }

    pub(super) fn threads(&mut self) -> Vec<Thread> {
        let (memory, host) = self.memory.data_and_store_mut(&mut self.store);
        host.walker.threads(memory)
    }

    pub(super) fn is_slowed(&self) -> bool {
        self.store.data().kept.loops.is_slowed()
    }

    /// Returns the current state. It shares what has not changed with an `earlier` one.
    pub(super) fn save(&mut self, tracker: &Tracker, earlier: &Snapshot) -> Snapshot {
        let globals = self.globals.iter().map(|global| global.get(&mut self.store)).collect();
        let memory = self.memory();
        let host = self.store.data();
        let pages = Pages::save(memory, &tracker.written(memory), &host.walker.symbols.data, &earlier.pages);
        Snapshot { size: memory.len(), pages, globals, kept: host.kept.clone() }
    }

    /// Continues from a snapshot. The memory must not have grown yet.
    pub(super) fn restore(&mut self, tracker: &Tracker, snapshot: &Snapshot) -> wasmtime::Result<()> {
        let written = tracker.written(self.memory());
        let missing = snapshot.size - self.memory().len();
        if missing > 0 {
            self.memory.grow(&mut self.store, missing as u64 >> 16)?;
        }
        let (memory, host) = self.memory.data_and_store_mut(&mut self.store);
        snapshot.pages.restore(memory, &written, &host.walker.symbols.data);
        host.kept = snapshot.kept.clone();
        self.globals
            .iter()
            .zip(&snapshot.globals)
            .try_for_each(|(global, value)| global.set(&mut self.store, *value))
    }
}
