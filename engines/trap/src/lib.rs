//! Runs machine code in a process of its own, and stops it at every system call. It has all `unsafe` code of
//! the native engine. It must not know what a system call means, or what a program is.
//!
//! # The model
//!
//! A [`Process`] is an empty address space with one real thread. Its owner maps code into it, and calls
//! [`Process::run`] with the registers of a thread. The code runs at full speed until it makes a system call
//! or faults, and `run` returns the registers. The call itself never reaches Linux. The owner and the process
//! take turns, so several threads of a guest are only several [`Context`]s.
//!
//! The process contains no runtime and no library, only the *stub*: a page of assembly above [`GUEST_END`].
//! Linux turns each call into a signal (*syscall user dispatch*, since 5.11), and the stub's handler hands
//! over the turn. A frequent call can get a shortcut, which needs no signal. The stub also makes the few
//! real calls that the owner needs, such as `mmap`.
//!
//! Each turn switches processes twice, which is most of the cost of a system call. Running the simulator in
//! the guest's process would avoid that, but a stray write could then change a verdict. A stray write can
//! still reach the stub's control area, so the owner validates the clock and the frame that it reads there.
//!
//! Shortcuts, windows, deferred writes and yields only make a turn faster, and must not change any digest.
//!
//! # What keeps a guest from the real machine
//!
//! - The dispatch stops every call outside the stub.
//! - Below it, a seccomp filter stops every call except the stub's own, `futex` and `sched_yield`. Those
//!   cannot create a socket, open a file for writing, or write to a descriptor.
//! - Linux kills every such process when its owner ends, also by SIGKILL.
//!
//! This prevents accidents. It is no sandbox for hostile code, which could jump into the stub.
//!
//! | module | job |
//! |---|---|
//! | `process` | runs, copies and maps a process |
//! | `shared` | memory that several mappings show |
//! | `origin` | the first process, of which all others are copies |
//! | `child` | the turns with one real process, its memory and its end |
//! | `context` | registers, and the frames that carry them |
//! | `control`, `stub`, `filter` | the memory that both sides share; the assembly; the seccomp filter |
//! | `breakpoints` | the breakpoints of a debugger, and the probes that show which code runs |
//! | `clock` | the code of the vDSO |
//! | `affinity`, `turns`, `cpuid` | make a turn cheap: one core, a yield, and equal traps on both sides |
//! | `fatal` | holds a thread of Seaworthy itself that aborts, for the watchdog of Rust nodes |
//! | `shortcuts`, `transfers` | avoid the signal of a frequent call, and the system calls for its arguments |
//! | `error` | the errors of the real machine |

#![cfg(target_os = "linux")]

pub mod affinity;
#[cfg(target_arch = "x86_64")]
mod breakpoints;
#[cfg(target_arch = "x86_64")]
mod child;
#[cfg(target_arch = "x86_64")]
mod clock;
#[cfg(target_arch = "x86_64")]
mod context;
#[cfg(target_arch = "x86_64")]
mod control;
#[cfg(target_arch = "x86_64")]
mod cpuid;
#[cfg(target_arch = "x86_64")]
mod error;
pub mod fatal;
#[cfg(target_arch = "x86_64")]
mod filter;
#[cfg(target_arch = "x86_64")]
mod origin;
#[cfg(target_arch = "x86_64")]
mod process;
#[cfg(target_arch = "x86_64")]
mod shared;
#[cfg(target_arch = "x86_64")]
mod shortcuts;
#[cfg(target_arch = "x86_64")]
mod stub;
#[cfg(test)]
#[cfg(target_arch = "x86_64")]
mod tests;
#[cfg(target_arch = "x86_64")]
mod transfers;
#[cfg(target_arch = "x86_64")]
mod turns;

#[cfg(target_arch = "x86_64")]
pub use clock::{ClockCode, clock_code};
#[cfg(target_arch = "x86_64")]
pub use context::{Context, Registers, Vectors};
#[cfg(target_arch = "x86_64")]
pub use control::{GUEST_END, SharedClock};
#[cfg(target_arch = "x86_64")]
pub use error::HostError;
#[cfg(target_arch = "x86_64")]
pub use process::{Backing, Process, Stop};
#[cfg(target_arch = "x86_64")]
pub use shared::SharedMemory;
