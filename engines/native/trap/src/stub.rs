//! The only code of ours in a guest's process, and the executable file that contains it.
//!
//! The stub waits for its turn, executes one command, and hands the turn back. It uses no stack, because a
//! copy of a process replaces the control area, and the stack with it.

use crate::control::{self, GUEST_END, SharedClock, command, offset};
use core::arch::global_asm;

/// The size of the executable, and of the addresses from which system calls reach Linux.
pub(crate) const SIZE: usize = 0x1000;

/// The size of each piece of code below.
const PIECE: usize = 0x200;

/// Where the stub begins in the executable, and where its signal handler begins in the stub.
const CODE: usize = 0x100;
const HANDLER: usize = 0x80;

/// The address of the signal handler.
pub(crate) const HANDLER_ADDRESS: u64 = GUEST_END + (CODE + HANDLER) as u64;

global_asm!(
    ".pushsection .rodata.seaworthy_trap_stub, \"a\"",
    ".globl seaworthy_trap_stub",
    ".hidden seaworthy_trap_stub",
    "seaworthy_trap_stub:",
    // The first process has the first area. A copy jumps to the label, with the position of its own.
    "   xor r9d, r9d",
    ".Lstub_map_control:",
    "   movabs rbx, {control}",
    "   mov rdi, rbx",
    "   mov esi, {control_size}",
    "   mov edx, {read_write}",
    "   mov r10d, {shared_fixed}",
    "   xor r8d, r8d",
    "   mov eax, {mmap}",
    "   syscall",
    // Without its own area, a copy would answer the commands of the original.
    "   cmp rax, rbx",
    "   jne .Lstub_exit",
    // Die with the owner, also if that has ended just now.
    "   mov edi, {set_death_signal}",
    "   mov esi, {kill}",
    "   mov eax, {prctl}",
    "   syscall",
    "   mov eax, {getppid}",
    "   syscall",
    "   cmp rax, [rbx + {owner}]",
    "   je .Lstub_hand_over",
    ".Lstub_exit:",
    "   mov edi, 1",
    "   mov eax, {exit_group}",
    "   syscall",
    // The handler of all signals.
    ".org seaworthy_trap_stub + {handler}",
    "   movabs rbx, {control}",
    "   mov [rbx + {signal_info}], rsi",
    "   mov [rbx + {signal_context}], rdx",
    "   rdfsbase rax",
    "   mov [rbx + {fs_base}], rax",
    // Hand over the turn, and wait for the next one.
    ".Lstub_hand_over:",
    "   mov dword ptr [rbx], {owner_turn}",
    "   mov rdi, rbx",
    "   mov esi, {futex_wake}",
    "   mov edx, 1",
    "   mov eax, {futex}",
    "   syscall",
    ".Lstub_wait:",
    "   cmp dword ptr [rbx], {owner_turn}",
    "   jne .Lstub_resume",
    "   mov esi, {futex_wait}",
    "   mov edx, {owner_turn}",
    "   xor r10d, r10d",
    "   mov eax, {futex}",
    "   syscall",
    "   jmp .Lstub_wait",
    // Resume a thread of the guest, by returning from the signal through the frame that the owner has
    // written.
    ".Lstub_resume:",
    "   cmp qword ptr [rbx + {command}], {resume}",
    "   jne .Lstub_fork",
    "   mov rax, [rbx + {fs_base}]",
    "   wrfsbase rax",
    "   lea rsp, [rbx + {frame}]",
    "   mov eax, {rt_sigreturn}",
    "   syscall",
    // Copy the process, as another child of the owner.
    ".Lstub_fork:",
    "   cmp qword ptr [rbx + {command}], {fork}",
    "   jne .Lstub_system_call",
    "   mov r9, [rbx + {call}]",
    "   mov edi, {clone_flags}",
    "   xor esi, esi",
    "   mov eax, {clone}",
    "   syscall",
    "   test rax, rax",
    "   jz .Lstub_map_control",
    "   jmp .Lstub_store_result",
    // Make a real system call.
    ".Lstub_system_call:",
    "   mov rax, [rbx + {call}]",
    "   mov rdi, [rbx + {call} + 8]",
    "   mov rsi, [rbx + {call} + 16]",
    "   mov rdx, [rbx + {call} + 24]",
    "   mov r10, [rbx + {call} + 32]",
    "   mov r8, [rbx + {call} + 40]",
    "   mov r9, [rbx + {call} + 48]",
    "   syscall",
    ".Lstub_store_result:",
    "   mov [rbx + {result}], rax",
    "   jmp .Lstub_hand_over",
    ".org seaworthy_trap_stub + {piece}",
    ".popsection",
    piece = const PIECE,
    handler = const HANDLER,
    control = const control::ADDRESS,
    control_size = const control::SIZE,
    owner_turn = const control::OWNER_TURN,
    resume = const command::RESUME,
    fork = const command::FORK,
    command = const offset::COMMAND,
    call = const offset::CALL,
    result = const offset::RESULT,
    signal_info = const offset::SIGNAL_INFO,
    signal_context = const offset::SIGNAL_CONTEXT,
    fs_base = const offset::FS_BASE,
    owner = const offset::OWNER,
    frame = const offset::FRAME,
    read_write = const libc::PROT_READ | libc::PROT_WRITE,
    shared_fixed = const libc::MAP_SHARED | libc::MAP_FIXED,
    set_death_signal = const libc::PR_SET_PDEATHSIG,
    kill = const libc::SIGKILL,
    futex_wake = const libc::FUTEX_WAKE,
    futex_wait = const libc::FUTEX_WAIT,
    clone_flags = const libc::CLONE_PARENT | libc::SIGCHLD,
    mmap = const libc::SYS_mmap,
    prctl = const libc::SYS_prctl,
    getppid = const libc::SYS_getppid,
    exit_group = const libc::SYS_exit_group,
    futex = const libc::SYS_futex,
    rt_sigreturn = const libc::SYS_rt_sigreturn,
    clone = const libc::SYS_clone,
);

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
    ".org seaworthy_trap_clock + {piece}",
    ".popsection",
    piece = const PIECE,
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

// SAFETY: the assembly above defines both as read-only data, and `.org` pads each to this size.
unsafe extern "C" {
    #[link_name = "seaworthy_trap_stub"]
    safe static STUB: [u8; PIECE];
    #[link_name = "seaworthy_trap_clock"]
    safe static CLOCK: [u8; PIECE];
}

/// The functions of a vDSO: those that read the [`SharedClock`], and `getcpu`. They run at any address below
/// [`GUEST_END`].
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

/// Returns an ELF file that has the stub at [`GUEST_END`].
pub(crate) fn executable() -> Vec<u8> {
    const HEADER_SIZE: u16 = 64;
    const SEGMENT_SIZE: u16 = 56;
    const SEGMENTS: u16 = 2;

    let mut file = b"\x7fELF\x02\x01\x01".to_vec();
    file.resize(libc::EI_NIDENT, 0);
    file.extend([libc::ET_EXEC, libc::EM_X86_64].map(u16::to_le_bytes).as_flattened());
    file.extend(libc::EV_CURRENT.to_le_bytes());
    file.extend([GUEST_END + CODE as u64, HEADER_SIZE.into(), 0].map(u64::to_le_bytes).as_flattened());
    file.extend(0_u32.to_le_bytes());
    file.extend([HEADER_SIZE, SEGMENT_SIZE, SEGMENTS, 0, 0, 0].map(u16::to_le_bytes).as_flattened());

    let size = SIZE as u64;
    file.extend([libc::PT_LOAD, libc::PF_R | libc::PF_X].map(u32::to_le_bytes).as_flattened());
    file.extend([0, GUEST_END, GUEST_END, size, size, size].map(u64::to_le_bytes).as_flattened());
    // Without this segment, older kernels make all readable memory executable.
    file.extend([libc::PT_GNU_STACK, libc::PF_R | libc::PF_W].map(u32::to_le_bytes).as_flattened());

    file.resize(CODE, 0);
    file.extend(STUB);
    file.resize(SIZE, 0);
    file
}
