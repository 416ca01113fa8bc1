//! What a kernel needs from the simulation around it.

use crate::BusyWaits;
use seaworthy_linux::{Datagram, Errno, FileCall, FileResult, Handle, SocketAnswer, SocketCall};
use sim_core::program::tracing::SharedTracer;
use sim_core::program::{Death, Frame, Site, Stall, Stalls};

/// The disk and the network of one machine, and the records of its run.
pub trait World {
    /// Makes a call as [`Files::call`](seaworthy_linux::Files::call) does. If it waits, the kernel later gets
    /// [`on_sync`](crate::Kernel::on_sync) with `waiter`.
    fn file(&mut self, waiter: u64, handle: Handle, call: FileCall<'_>) -> Option<FileResult>;

    /// Sets the source line that the records of the next calls for files name.
    fn set_place(&mut self, at: Option<Frame>);

    /// Makes a call as [`Sockets::call`](seaworthy_linux::Sockets::call) does.
    ///
    /// # Errors
    ///
    /// As that does.
    fn socket(&mut self, number: u64, call: SocketCall<'_>) -> Result<SocketAnswer, Errno>;

    /// Sends a datagram to another machine, as [`Datagram::send`] does. The kernel of that machine may later
    /// get [`on_datagram`](crate::Kernel::on_datagram).
    ///
    /// # Errors
    ///
    /// As that does.
    fn send_datagram(&mut self, datagram: Datagram) -> Result<(), Errno>;

    /// Returns the stalls that are still to come on this machine.
    fn stalls(&mut self) -> &mut Stalls;

    /// Returns what all machines of the run have learnt about busy waits. Without it, a wait that changes
    /// memory has no verdict.
    fn busy_waits(&mut self) -> Option<&mut BusyWaits> {
        None
    }

    /// Makes the whole run a second time, unseen, and with these [busy waits](Self::busy_waits). That run may
    /// end with the first death of the kind `Unsupported`.
    fn repeat(&mut self, _waits: BusyWaits) {}

    /// Returns the bytes of `/dev/ledger`, if this machine may use them.
    fn ledger(&mut self) -> Option<&mut Vec<u8>> {
        None
    }

    /// Takes note of something that has happened on the machine.
    fn report(&mut self, report: Report<'_>);

    /// Learns which [command](crate::Kernel::add_command) causes the next calls and reports, if any.
    fn set_command(&mut self, _number: Option<u64>) {}

    /// Takes the bytes that a program prints, before they are split into [lines](Report::Printed).
    fn take_output(&mut self, _stream: Stream, _bytes: &[u8]) {}

    /// Returns whether a printed line needs a [`Report::Stack`] before it.
    fn needs_stack(&self, _line: &[u8]) -> bool {
        false
    }

    /// Returns whether the kernel must describe its calls to [`Self::log_call`]. That never changes a run.
    fn logs_calls(&self) -> bool {
        false
    }

    /// Takes the description of a call that has ended, and its time on the clock of the [steps](crate::Step).
    ///
    /// ```text
    /// [100:102] read(descriptor=3, buffer="ok\n", length=512) = 3
    /// [100:102] unlink(path="/data/lock") = -1 ENOENT
    /// ```
    ///
    /// A line begins with the process and the thread, and has only printable ASCII. It shows the first 64
    /// bytes of a buffer and the first 16 items of an array. The result is `?` if the call does not return,
    /// begins again after a signal, or leaves the run without a verdict.
    fn log_call(&mut self, _time: u64, _line: &str) {}

    /// Returns the debugger that follows this machine. That never changes a run.
    fn tracer(&self) -> Option<SharedTracer> {
        None
    }

    /// Returns whether the machine has stopped, for example by a crash at a write. No thread runs after that.
    fn has_stopped(&self) -> bool;
}

/// Something that has happened on a machine.
#[derive(Clone, Debug)]
pub enum Report<'a> {
    /// A system call has returned.
    Called(CallRecord),
    /// A program has printed a line, here without its end.
    Printed(Stream, &'a [u8]),
    /// A program has written to `/dev/assertions`.
    Asserted {
        /// The id of its process.
        process: i32,
        /// The bytes of one write.
        bytes: &'a [u8],
    },
    /// The stack of the thread that prints the next line, innermost frame first.
    Stack(Vec<Frame>),
    /// We have answered a call with the error of a Linux that lacks it, so that the program can take another
    /// way. The text names the call, such as `io_uring_setup` or `socket(SOCK_RAW)`.
    Refused(&'a str),
    /// A program has opened or executed a real file, or listed a real folder. The run depends on it.
    Used {
        /// Its path on the machine.
        path: &'a [u8],
        /// The hash of its bytes, or of its names.
        hash: u64,
    },
    /// Another process than the first has failed, and the machine goes on.
    ChildFailed {
        /// How it has ended.
        death: Death,
        /// The status that a shell would report.
        shell_status: u8,
        /// Whether it has exited. Otherwise a signal has ended it.
        has_exited: bool,
    },
    /// A thread stalls.
    Stalled(Stall),
    /// It goes on.
    Continued(Site),
    /// Its stall ends in a kill. The world must stop the machine, and keep its disk running.
    Killed,
}

/// Where a program prints.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stream {
    /// Standard output.
    Output,
    /// Standard error.
    Error,
}

/// A system call that has returned. Two runs of a seed have the same ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CallRecord {
    /// Its time on the clock of the [steps](crate::Step), in nanoseconds.
    pub time: u64,
    /// The id of the thread.
    pub thread: i32,
    /// The number of the call.
    pub number: u32,
    /// The address after its instruction.
    pub address: u64,
    /// What it has returned: an error is negative.
    pub result: i64,
}

impl CallRecord {
    /// Returns the name of the call, such as `futex`.
    #[must_use]
    pub fn name(&self) -> &'static str {
        syscalls::Sysno::new(self.number as usize).map_or("an unknown call", |call| call.name())
    }
}
