//! The code with which a guest reads its clock without a system call.

use crate::control::{self, SharedClock, offset};
use core::arch::global_asm;

/// The size of that code.
const SIZE: usize = 0x200;

/// Where the functions after the first begin in the code of the vDSO.
const GETTIMEOFDAY: usize = 0x100;
const TIME: usize = 0x180;
const GETCPU: usize = 0x1d0;

/// A bit for each clock up to `CLOCK_BOOTTIME`: those that show the wall time, and those that are monotonic.
const WALL_CLOCKS: u32 = 1 << libc::CLOCK_REALTIME | 1 << libc::CLOCK_REALTIME_COARSE;
const MONOTONIC_CLOCKS: u32 = 1 << libc::CLOCK_MONOTONIC
    | 1 << libc::CLOCK_MONOTONIC_RAW
    | 1 << libc::CLOCK_MONOTONIC_COARSE
    | 1 << libc::CLOCK_BOOTTIME;

global_asm!(
    ".pushsection .rodata.seaworthy_trap_clock, \"a\"",
    ".globl seaworthy_trap_clock",
    ".hidden seaworthy_trap_clock",
    "seaworthy_trap_clock:",
    // `clock_gettime`
    "   cmp edi, {last_clock}",
    "   ja .Lclock_gettime_call",
    "   mov eax, {shared_clocks}",
    "   bt eax, edi",
    "   jnc .Lclock_gettime_call",
    "   call .Lclock_read",
    "   jc .Lclock_gettime_call",
    "   mov ecx, {wall_clocks}",
    "   bt ecx, edi",
    "   jnc .Lclock_store_timespec",
    "   add rax, [r8 + {wall_offset}]",
    ".Lclock_store_timespec:",
    "   xor edx, edx",
    "   mov ecx, 1000000000",
    "   div rcx",
    "   mov [rsi], rax",
    "   mov [rsi + 8], rdx",
    "   xor eax, eax",
    "   ret",
    ".Lclock_gettime_call:",
    "   mov eax, {clock_gettime}",
    "   syscall",
    "   ret",
    // Returns the monotonic time in `rax`, or sets the carry if this read must be a system call.
    ".Lclock_read:",
    "   movabs r8, {control}",
    "   cmp qword ptr [r8 + {reads_left}], 1",
    "   jc .Lclock_read_done",
    "   sub qword ptr [r8 + {reads_left}], 1",
    "   add qword ptr [r8 + {now}], {read_nanos}",
    "   mov rax, [r8 + {now}]",
    ".Lclock_read_done:",
    "   ret",
    // `gettimeofday`
    ".org seaworthy_trap_clock + {second}",
    "   test rdi, rdi",
    "   jz .Lclock_gettimeofday_call",
    "   test rsi, rsi",
    "   jnz .Lclock_gettimeofday_call",
    "   call .Lclock_read",
    "   jc .Lclock_gettimeofday_call",
    "   add rax, [r8 + {wall_offset}]",
    "   xor edx, edx",
    "   mov ecx, 1000",
    "   div rcx",
    "   xor edx, edx",
    "   mov ecx, 1000000",
    "   div rcx",
    "   mov [rdi], rax",
    "   mov [rdi + 8], rdx",
    "   xor eax, eax",
    "   ret",
    ".Lclock_gettimeofday_call:",
    "   mov eax, {gettimeofday}",
    "   syscall",
    "   ret",
    // `time`
    ".org seaworthy_trap_clock + {third}",
    "   call .Lclock_read",
    "   jc .Lclock_time_call",
    "   add rax, [r8 + {wall_offset}]",
    "   xor edx, edx",
    "   mov ecx, 1000000000",
    "   div rcx",
    "   test rdi, rdi",
    "   jz .Lclock_time_done",
    "   mov [rdi], rax",
    ".Lclock_time_done:",
    "   ret",
    ".Lclock_time_call:",
    "   mov eax, {time}",
    "   syscall",
    "   ret",
    // `getcpu`: every core is on the first node.
    ".org seaworthy_trap_clock + {fourth}",
    "   test rdi, rdi",
    "   jz .Lclock_store_node",
    "   movabs r8, {control}",
    "   mov eax, [r8 + {core}]",
    "   mov [rdi], eax",
    ".Lclock_store_node:",
    "   xor eax, eax",
    "   test rsi, rsi",
    "   jz .Lclock_getcpu_done",
    "   mov [rsi], eax",
    ".Lclock_getcpu_done:",
    "   ret",
    ".org seaworthy_trap_clock + {size}",
    ".popsection",
    size = const SIZE,
    second = const GETTIMEOFDAY,
    third = const TIME,
    fourth = const GETCPU,
    control = const control::ADDRESS,
    now = const offset::NOW,
    wall_offset = const offset::WALL_OFFSET,
    reads_left = const offset::READS_LEFT,
    core = const offset::CORE,
    read_nanos = const SharedClock::READ_NANOS,
    last_clock = const libc::CLOCK_BOOTTIME,
    shared_clocks = const WALL_CLOCKS | MONOTONIC_CLOCKS,
    wall_clocks = const WALL_CLOCKS,
    clock_gettime = const libc::SYS_clock_gettime,
    gettimeofday = const libc::SYS_gettimeofday,
    time = const libc::SYS_time,
);

// SAFETY: the assembly above defines it as read-only data, and `.org` pads it to this size.
unsafe extern "C" {
    #[link_name = "seaworthy_trap_clock"]
    safe static CLOCK: [u8; SIZE];
}

/// The functions of a vDSO: those that read the [`SharedClock`], and `getcpu`. They run at any address below
/// [`GUEST_END`](crate::GUEST_END).
#[derive(Clone, Copy, Debug)]
pub struct ClockCode {
    /// The machine code.
    pub bytes: &'static [u8],
    /// The name of each function, and its position in the code.
    pub functions: [(&'static str, usize); 4],
}

/// Returns the code with which a guest reads its clock.
#[must_use]
pub fn clock_code() -> ClockCode {
    let functions = [
        ("__vdso_clock_gettime", 0),
        ("__vdso_gettimeofday", GETTIMEOFDAY),
        ("__vdso_time", TIME),
        ("__vdso_getcpu", GETCPU),
    ];
    ClockCode { bytes: &CLOCK, functions }
}
