//! The result of a system call, how it waits, and how it reads and writes the memory of its program.
//!
//! A call that cannot finish returns a [`Wait`]. The scheduler makes the whole call again when that wait is
//! over, perhaps for nothing. So a call must change nothing before it waits, or note it in its [`Attempt`].

use crate::Current;
use crate::abi::Plain;
use crate::world::Report;
use core::fmt;
use seaworthy_linux::FileResult;
use seaworthy_trap::HostError;
use syscalls::Errno;

/// A list that needs no allocation in a usual call.
pub(crate) type Few<T> = smallvec::SmallVec<[T; 4]>;

/// The most bytes that one call moves between a program and the kernel.
pub(crate) const TRANSFER_MAX: u64 = 64 << 20;

/// The size of a page.
pub(crate) const PAGE: u64 = 4_096;

/// Returns the lower half of a word.
#[expect(clippy::cast_possible_truncation, reason = "an `int` leaves anything in the upper half")]
pub(crate) const fn int(word: u64) -> i32 {
    word as i32
}

/// Returns the lower half of an `int`.
pub(crate) const fn short(int: i32) -> u16 {
    let [low, high, ..] = int.to_le_bytes();
    u16::from_le_bytes([low, high])
}

/// Returns an `int` as a call returns it.
pub(crate) const fn word(int: i32) -> u64 {
    (int as i64).cast_unsigned()
}

/// Returns a word as a size.
#[expect(clippy::cast_possible_truncation, reason = "this crate is only for 64 bits")]
pub(crate) const fn size(word: u64) -> usize {
    word as usize
}

/// Fails with an error if a condition holds.
pub(crate) const fn fail_if(condition: bool, error: Errno) -> Result<()> {
    if condition { Err(Incomplete::Failed(error)) } else { Ok(()) }
}

/// The result of a call, or of a part of one.
pub(crate) type Result<T = u64> = core::result::Result<T, Incomplete>;

/// Why a call returns no value.
#[derive(Clone, Debug)]
pub(crate) enum Incomplete {
    /// It returns this error.
    Failed(Errno),
    /// It must be made again.
    Waits(Wait),
    /// It must be made again after a stall before its file operation.
    Stalls,
    /// It has replaced the registers of its thread, or ended the thread.
    Leaves,
    /// We cannot answer as Linux would, for this reason. The run has no verdict.
    Unsupported(String),
}

impl Incomplete {
    /// Returns the end of a run whose program does this, such as "uses `ptrace`".
    pub(crate) fn lacks(does: impl fmt::Display) -> Self {
        Self::Unsupported(format!("the program {does}, which the simulator does not offer"))
    }
}

impl fmt::Display for Incomplete {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Failed(error) => f.write_str(error.description().unwrap_or("an unknown error")),
            Self::Waits(_) | Self::Stalls => f.write_str("it waits"),
            Self::Leaves => f.write_str("it has ended"),
            Self::Unsupported(why) => f.write_str(why),
        }
    }
}

impl From<Errno> for Incomplete {
    fn from(error: Errno) -> Self {
        Self::Failed(error)
    }
}

impl From<HostError> for Incomplete {
    fn from(error: HostError) -> Self {
        Self::Unsupported(error.to_string())
    }
}

/// What a call waits for.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Wait {
    pub(crate) event: Event,
    /// The time at which the call is made again without that event.
    pub(crate) until: Option<u64>,
    pub(crate) on_signal: OnSignal,
}

/// What ends a [`Wait`], besides its time and a signal.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Event {
    /// Only [`Kernel::wake_thread`](crate::Kernel::wake_thread).
    Wake,
    /// Any [change](crate::Kernel::note_change) after this many.
    Change(u64),
}

/// What the handler of a signal does to a call that waits. One that has made progress returns that instead.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum OnSignal {
    /// The handler waits for the call, as for a sync.
    Continues,
    /// The call begins again after a handler with `SA_RESTART`, and fails with `EINTR` after any other.
    Restarts,
    /// The call fails with `EINTR`, as `poll` does.
    Fails,
}

/// What a call keeps while it waits.
#[derive(Clone, Debug, Default)]
pub(crate) struct Attempt {
    /// Whether it has waited before.
    pub(crate) is_repeated: bool,
    /// Whether it has stalled before a file operation.
    pub(crate) has_stalled: bool,
    /// The time at which it gives up.
    deadline: Option<u64>,
    /// The bytes or items that it has moved so far.
    pub(crate) progress: u64,
    /// The result of the sync that it has waited for.
    pub(crate) synced: Option<FileResult>,
    /// Its number in the queue of the calls that wait for semaphores.
    pub(crate) ticket: Option<u64>,
}

impl Current<'_> {
    /// Returns the time at which this call gives up: `time` at the first attempt, and the same ever after.
    pub(crate) fn deadline(&mut self, time: Option<u64>) -> Option<u64> {
        let attempt = &mut self.thread().attempt;
        if !attempt.is_repeated {
            attempt.deadline = time;
        }
        attempt.deadline
    }

    /// Returns whether a deadline has come.
    pub(crate) fn is_due(&self, deadline: Option<u64>) -> bool {
        deadline.is_some_and(|deadline| deadline <= self.kernel.now)
    }

    /// Waits for the next change on the machine.
    pub(crate) const fn wait_for_change(&self, until: Option<u64>, on_signal: OnSignal) -> Incomplete {
        Incomplete::Waits(Wait { event: Event::Change(self.kernel.scheduler.changes), until, on_signal })
    }

    /// Answers like a Linux that lacks something, and reports that. Use it only where programs have another
    /// way.
    pub(crate) fn refuse(&mut self, what: &str, error: Errno) -> Incomplete {
        self.world.report(Report::Refused(what));
        error.into()
    }

    /// Reads bytes from the memory of the program.
    pub(crate) fn read_bytes(&mut self, address: u64, length: u64) -> Result<Vec<u8>> {
        fail_if(length > TRANSFER_MAX, Errno::ENOMEM)?;
        let mut bytes = vec![0; size(length)];
        fail_if(length > 0 && self.space().read(address, &mut bytes) < bytes.len(), Errno::EFAULT)?;
        Ok(bytes)
    }

    /// Reads a number or a whole structure.
    pub(crate) fn read<T: Plain>(&mut self, address: u64) -> Result<T> {
        self.with_buffer(|this, bytes| {
            bytes.resize(T::SIZE, 0);
            fail_if(this.space().read(address, bytes) < T::SIZE, Errno::EFAULT)?;
            Ok(T::decode(bytes))
        })
    }

    /// Lends an empty buffer, which needs no allocation for a few bytes.
    fn with_buffer<T>(&mut self, work: impl FnOnce(&mut Self, &mut Vec<u8>) -> T) -> T {
        let mut buffer = core::mem::take(&mut self.kernel.buffer);
        let result = work(self, &mut buffer);
        buffer.clear();
        self.kernel.buffer = buffer;
        result
    }

    pub(crate) fn read_array<T: Plain>(&mut self, address: u64, count: u64) -> Result<Vec<T>> {
        let bytes = self.read_bytes(address, count.saturating_mul(T::SIZE as u64))?;
        Ok(bytes.chunks(T::SIZE).map(T::decode).collect())
    }

    /// Reads a string without its final zero. Fails with `ENAMETOOLONG` if it has more than `length_max`
    /// bytes.
    pub(crate) fn read_string(&mut self, address: u64, length_max: usize) -> Result<Vec<u8>> {
        let mut string = Vec::new();
        while string.len() <= length_max {
            let mut piece = [0; 512];
            let count = self.space().read(address.saturating_add(string.len() as u64), &mut piece);
            fail_if(count == 0, Errno::EFAULT)?;

            let end = piece[..count].iter().position(|byte| *byte == 0);
            string.extend(&piece[..end.unwrap_or(count)]);
            if end.is_some() && string.len() <= length_max {
                return Ok(string);
            }
        }
        Err(Errno::ENAMETOOLONG.into())
    }

    /// Writes bytes to the memory of the program.
    pub(crate) fn write_bytes(&mut self, address: u64, bytes: &[u8]) -> Result<()> {
        fail_if(!bytes.is_empty() && self.space().write(address, bytes) < bytes.len(), Errno::EFAULT)
    }

    /// Writes a number or a whole structure. Name the type of a number, because it decides the size.
    pub(crate) fn write<T: Plain>(&mut self, address: u64, value: T) -> Result<()> {
        self.write_array(address, &[value])
    }

    pub(crate) fn write_array<T: Plain>(&mut self, address: u64, values: &[T]) -> Result<()> {
        self.with_buffer(|this, bytes| {
            values.iter().for_each(|value| value.encode(bytes));
            this.write_bytes(address, bytes)
        })
    }

    /// Writes a result that the program may have declined with a null pointer.
    pub(crate) fn offer<T: Plain>(&mut self, address: u64, value: T) -> Result<()> {
        if address == 0 { Ok(()) } else { self.write(address, value) }
    }
}
