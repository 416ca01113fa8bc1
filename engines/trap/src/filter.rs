//! The seccomp filter of every guest's process: the guard below the interception.
//!
//! A call that it stops becomes the same signal as one that the dispatch stops. That also catches the calls
//! of the legacy `vsyscall` page, which the dispatch does not see.

use crate::control::GUEST_END;
use libc::{BPF_ABS, BPF_JEQ, BPF_JMP, BPF_K, BPF_LD, BPF_RET, BPF_W, c_long};

/// The flags with which the stub opens a file, and the only ones that it may use.
pub(crate) const OPEN_FLAGS: u32 = (libc::O_RDONLY | libc::O_NONBLOCK | libc::O_NOCTTY).cast_unsigned();

/// The calls of every turn. Linux decides these without running the filter, as only their numbers count.
const FREQUENT: [c_long; 2] = [libc::SYS_futex, libc::SYS_sched_yield];

/// The other calls of the stub, besides `open`.
const RARE: [c_long; 13] = [
    libc::SYS_rt_sigreturn,
    libc::SYS_mmap,
    libc::SYS_munmap,
    libc::SYS_mprotect,
    libc::SYS_mremap,
    libc::SYS_madvise,
    libc::SYS_close,
    libc::SYS_clone,
    libc::SYS_prctl,
    libc::SYS_arch_prctl,
    libc::SYS_setitimer,
    libc::SYS_getppid,
    libc::SYS_exit_group,
];

const AUDIT_ARCH_X86_64: u32 = 0xc000_003e;

/// The fields of `seccomp_data`. The last two are the upper and the lower half of a word.
const NUMBER: u32 = 0;
const ARCHITECTURE: u32 = 4;
const CALLER_UPPER: u32 = 12;
const SECOND_ARGUMENT: u32 = 24;

/// The instructions of a filter, each a `sock_filter` as one word.
#[derive(Default)]
struct Filter(Vec<u64>);

impl Filter {
    fn add(&mut self, code: u32, skips: [u64; 2], operand: u32) {
        let [if_true, if_false] = skips;
        self.0.push(u64::from(code) | if_true << 16 | if_false << 24 | u64::from(operand) << 32);
    }

    fn load(&mut self, field: u32) {
        self.add(BPF_LD | BPF_W | BPF_ABS, [0, 0], field);
    }

    fn end(&mut self, action: u32) {
        self.add(BPF_RET | BPF_K, [0, 0], action);
    }

    /// Stops the call unless a field has this value.
    fn require(&mut self, field: u32, value: u32) {
        self.load(field);
        self.add(BPF_JMP | BPF_JEQ | BPF_K, [1, 0], value);
        self.end(libc::SECCOMP_RET_TRAP);
    }

    fn allow(&mut self, calls: &[c_long]) {
        self.load(NUMBER);
        for call in calls {
            self.add(BPF_JMP | BPF_JEQ | BPF_K, [0, 1], *call as u32);
            self.end(libc::SECCOMP_RET_ALLOW);
        }
    }
}

/// Returns the instructions of the filter.
pub(crate) fn instructions() -> Vec<u64> {
    let mut filter = Filter::default();
    filter.require(ARCHITECTURE, AUDIT_ARCH_X86_64);
    filter.allow(&FREQUENT);

    filter.require(CALLER_UPPER, (GUEST_END >> 32) as u32);
    filter.allow(&RARE);

    filter.require(NUMBER, libc::SYS_open as u32);
    filter.require(SECOND_ARGUMENT, OPEN_FLAGS);
    filter.end(libc::SECCOMP_RET_ALLOW);
    filter.0
}
