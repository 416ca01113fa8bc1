//! Lets a debugger for machine code, such as gdb, follow the programs of one node.
//!
//! The engine calls the [`Tracer`] in the middle of an event, and the whole simulation waits until that call
//! returns. So no virtual time passes at a breakpoint. A tracer can only read, and is no part of the
//! simulation: it belongs to the thread that makes the run, and no copy of the run has it.

use crate::ProcessId;
use core::cell::Cell;
use core::ops::Range;
use std::ffi::OsString;
use std::path::PathBuf;
use std::sync::{Arc, Mutex};

/// A process, for as long as it runs one program.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ProgramId {
    /// The id of the process on its machine.
    pub process: i32,
    /// A number that changes when the process starts another program.
    pub generation: u64,
}

/// A process in the list of its machine.
#[derive(Clone, Debug)]
pub struct RunningProgram {
    /// Its identity.
    pub id: ProgramId,
    /// The file name of its program.
    pub name: String,
    /// The ids of its threads.
    pub threads: Vec<i32>,
    /// Whether a thread waits for the end of a child, as that of a start script does.
    pub waits_for_child: bool,
}

/// A thread that stands still.
#[derive(Clone, Debug)]
pub struct StoppedThread {
    /// Its id on its machine.
    pub id: i32,
    /// Its name and what it does, such as `worker, waits in futex`. The program has chosen the name.
    pub description: String,
    /// The registers `rax`, `rbx`, `rcx`, `rdx`, `rsi`, `rdi`, `rbp`, `rsp`, and `r8` to `r15`.
    pub general: [u64; 16],
    /// The address of its next instruction.
    pub address: u64,
    /// Its flags.
    pub flags: u64,
    /// The registers `xmm0` to `xmm15`, or nothing if it has never run.
    pub xmm: Vec<u8>,
    /// The same for the registers of the x87, which take 16 bytes each.
    pub x87: Vec<u8>,
}

/// Reads memory at an address, up to the first page that cannot be read. Returns the number of bytes.
pub type Memory = Box<dyn Fn(u64, &mut [u8]) -> usize + Send>;

/// A process that stands still.
pub struct StoppedProgram {
    /// The real path of its program, unless that is a file of the simulation.
    pub file: Option<PathBuf>,
    /// The real folders that may have its libraries, besides those of the system.
    pub folders: Vec<PathBuf>,
    /// The real folder of the image that its machine has in place of the real system, if any.
    pub image: Option<PathBuf>,
    /// The stored files that its machine has in place of the real system, each with its original name.
    pub copies: Vec<(OsString, PathBuf)>,
    /// The addresses at which it can have breakpoints.
    pub code: Vec<Range<u64>>,
    /// Its auxiliary vector.
    pub auxiliary: Vec<u8>,
    /// Its threads, oldest first.
    pub threads: Vec<StoppedThread>,
    /// Its memory, without any breakpoint. It reads nothing once the process goes on.
    pub memory: Memory,
}

/// A machine whose programs a tracer can read.
pub trait Traceable {
    /// Returns its processes, oldest first.
    fn programs(&self) -> Vec<RunningProgram>;

    /// Passes one of them to `look`, if it exists.
    fn show(&self, id: ProgramId, look: &mut dyn FnMut(StoppedProgram));
}

/// Where a thread is.
#[derive(Clone, Copy, Debug)]
pub struct ThreadPosition {
    /// Its process.
    pub program: ProgramId,
    /// Its id.
    pub thread: i32,
    /// The address of its next instruction.
    pub address: u64,
}

/// How far a thread may run.
#[derive(Clone, Debug, Default)]
pub struct Orders {
    /// The addresses at which it stops.
    pub breakpoints: Vec<u64>,
    /// Whether it stops after one instruction.
    pub is_step: bool,
}

/// What has happened to a thread.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ThreadEvent {
    /// It has reached a breakpoint.
    Breakpoint,
    /// It has made its step. A step over a call or a fault has no such event, and only changes the address.
    Step,
    /// It prints the first line of a panic.
    Panic,
    /// It is about to end its process with this status.
    Exit(u8),
    /// The signal with this number of Linux is about to end its process.
    Signal(i32),
}

/// Follows the threads of one node.
pub trait Tracer: Send {
    /// Returns how far a thread may run. The engine calls this before the thread resumes.
    fn orders(&mut self, machine: &dyn Traceable, at: ThreadPosition) -> Orders;

    /// Takes note of what has happened to a thread.
    fn on_event(&mut self, machine: &dyn Traceable, at: ThreadPosition, event: ThreadEvent);
}

/// A tracer that its owner and the engine call in turn.
pub type SharedTracer = Arc<Mutex<dyn Tracer>>;

thread_local! {
    static TRACER: Cell<Option<(ProcessId, SharedTracer)>> = const { Cell::new(None) };
}

/// Gives the thread its earlier tracer back when it is dropped.
#[must_use = "the change ends with this value"]
pub struct Tracing(Option<(ProcessId, SharedTracer)>);

impl Drop for Tracing {
    fn drop(&mut self) {
        TRACER.set(self.0.take());
    }
}

/// Lets a tracer follow a node in the runs of this thread.
pub fn begin(node: ProcessId, tracer: SharedTracer) -> Tracing {
    Tracing(TRACER.replace(Some((node, tracer))))
}

/// Hides the runs of this thread from its tracer.
pub fn suspend() -> Tracing {
    Tracing(TRACER.take())
}

/// Returns the tracer that follows a node.
#[must_use]
pub fn tracer_of(node: ProcessId) -> Option<SharedTracer> {
    let taken = suspend();
    let (traced, tracer) = taken.0.as_ref()?;
    (*traced == node).then(|| tracer.clone())
}
