//! Lets a program start without taking time or draws, so that an update of its libraries keeps the run.
//!
//! The dynamic loader, the C library and a language's runtime make many calls before `main`, and each of
//! their versions makes other ones. Those calls concern no other process, so the thread keeps its turn. The
//! startup ends when the thread first makes another kind of call, waits, or opens a file on the disk. It can
//! include reads of an inherited pipe, which then never interleave with those of another reader.

use crate::calls::Call;
use crate::{Current, Thread};
use seaworthy_trap::Stop;
use sim_core::small_map::SmallMap;
use sim_core::{Digest, RandomStream};
use syscalls::Sysno;

/// The most calls and faults of a startup. A program that polls for a file must let time pass.
const STOPS_MAX: u32 = 10_000;

/// The startup of a program.
#[derive(Clone, Debug)]
pub(crate) struct Startup {
    stops: u32,
    /// The source of its random bytes.
    seed: u64,
    /// How often it has called `getrandom` with each length and flags.
    requests: SmallMap<(u64, i32), u64>,
}

impl Startup {
    pub(crate) fn new(seed: u64) -> Self {
        Self { stops: 0, seed, requests: SmallMap::new() }
    }

    /// Returns the source for a call of `getrandom`. Calls with other arguments have no influence on it.
    pub(crate) fn random_for(&mut self, length: u64, flags: i32) -> RandomStream {
        let count = self.requests.get_or_default((length, flags));
        *count += 1;

        let mut key = Digest::new();
        key.pair(length, flags.cast_unsigned().into());
        key.word(self.seed);
        RandomStream::new(key.value(), "startup", *count)
    }
}

/// Returns whether a call only reads something, or changes only its own process.
const fn is_private(call: Sysno) -> bool {
    use Sysno::*;
    let is_of_memory = matches!(call, brk | madvise | mmap | mprotect | mremap | mseal | munmap);
    let is_of_thread = matches!(call, arch_prctl | futex | prctl | rseq | set_robust_list | set_tid_address);
    let is_of_signals = matches!(call, rt_sigaction | rt_sigprocmask | sigaltstack);
    let is_question = matches!(call, getegid | geteuid | getgid | getpid | getppid | gettid | getuid)
        || matches!(call, getcwd | getrandom | getrlimit | prlimit64 | sched_getaffinity | sysinfo | uname);
    let is_of_files = matches!(call, access | faccessat | faccessat2 | readlink | readlinkat)
        || matches!(call, fstat | fstatfs | lstat | newfstatat | stat | statfs | statx)
        || matches!(call, open | openat | close | fcntl | getdents64 | ioctl | lseek | poll | pread64 | read);
    is_of_memory || is_of_thread || is_of_signals || is_question || is_of_files
}

impl Thread {
    pub(crate) const fn is_starting(&self) -> bool {
        self.startup.is_some()
    }

    pub(crate) fn end_startup(&mut self) {
        self.startup = None;
    }
}

impl Current<'_> {
    /// Ends the startup of the thread, unless this stop belongs to it. A fault does, because `cpuid` is one.
    pub(super) fn count_startup_stop(&mut self, stop: Stop) {
        let thread = self.thread();
        let Some(startup) = &mut thread.startup else { return };
        startup.stops += 1;

        let call = if stop == Stop::Call { Call::of(&thread.context.registers) } else { None };
        if startup.stops > STOPS_MAX || call.is_some_and(|call| !is_private(call.number)) {
            thread.end_startup();
        }
    }
}
