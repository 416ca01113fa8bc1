//! The only code of ours in a guest's process, and the executable file that contains it.
//!
//! The stub waits for its turn, executes one command, and hands the turn back. A thread enters it through a
//! signal or through a [shortcut](crate::shortcuts). The stub never returns from that signal, which would be
//! another system call: it loads the next thread's registers itself. So no signal is ever blocked, and a tick
//! can interrupt the stub, which ignores it.
//!
//! While it waits, the stub keeps nothing on its stack, because a copy of a process replaces the control
//! area, and the stack with it.

use crate::context::{self, GENERAL, VECTOR_POINTER};
use crate::control::{self, GUEST_END, command, offset};
use crate::transfers::{WINDOW, window};
use crate::turns;
use core::arch::global_asm;

/// The size of the executable, and of the addresses from which system calls reach Linux.
pub(crate) const SIZE: usize = 0x1000;

/// Where the stub begins in the executable, and its size.
const CODE: usize = 0x100;
const CODE_SIZE: usize = 0x400;

/// Where its two entries begin in the stub.
const HANDLER: usize = 0x80;
const SHORTCUT: usize = 0x100;

/// The address of the signal handler.
pub(crate) const HANDLER_ADDRESS: u64 = GUEST_END + (CODE + HANDLER) as u64;

/// The address to which a shortcut jumps, with the address after its `syscall` in `rcx`.
pub(crate) const SHORTCUT_ADDRESS: u64 = GUEST_END + (CODE + SHORTCUT) as u64;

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
    "   jne .Lstub_fail",
    // Die with the owner, also if that has ended just now.
    "   mov edi, {set_death_signal}",
    "   mov esi, {kill}",
    "   mov eax, {prctl}",
    "   syscall",
    "   mov eax, {getppid}",
    "   syscall",
    "   cmp rax, [rbx + {owner}]",
    "   je .Lstub_hand_over",
    ".Lstub_fail:",
    "   mov edi, 1",
    ".Lstub_exit:",
    "   mov eax, {exit_group}",
    "   syscall",
    // The handler of all signals. Linux has saved the registers.
    ".org seaworthy_trap_stub + {handler}",
    "   movabs rbx, {control}",
    "   mov rax, [rdx + {general} + {rip}]",
    "   movabs rcx, {guest_end}",
    "   sub rax, rcx",
    "   cmp rax, {size}",
    "   jb .Lstub_own_signal",
    "   mov [rbx + {signal_info}], rsi",
    "   mov rax, [rdx + {vector_pointer}]",
    "   mov [rbx + {saved_vectors}], rax",
    "   lea r12, [rdx + {general}]",
    "   jmp .Lstub_stopped",
    // A signal has interrupted the stub. A window that cannot be read stays empty, and any other fault ends
    // the process, with the signal as its status.
    ".Lstub_own_signal:",
    "   cmp edi, {tick}",
    "   je .Lstub_ignore",
    "   lea rax, [rip + .Lstub_copy_bytes]",
    "   cmp rax, [rdx + {general} + {rip}]",
    "   je .Lstub_hand_over",
    "   jmp .Lstub_exit",
    ".Lstub_ignore:",
    "   mov rsp, rdx",
    "   mov eax, {rt_sigreturn}",
    "   syscall",
    // The entry of a shortcut. It saves the registers as a signal would after `syscall`.
    ".org seaworthy_trap_stub + {shortcut}",
    "   mov r11, rsp",
    "   movabs rsp, {control} + {control_size}",
    "   pushfq",
    "   push rcx; push r11; push rcx; push rax; push rdx; push rbx; push rbp; push rsi; push rdi",
    "   push r15; push r14; push r13; push r12",
    "   push qword ptr [rsp + 13 * 8]",
    "   push r10; push r9; push r8",
    "   mov r12, rsp",
    "   movabs rbx, {control}",
    "   mov qword ptr [rbx + {signal_info}], 0",
    "   lea rcx, [rbx + {vectors}]",
    "   mov [rbx + {saved_vectors}], rcx",
    "   mov eax, {vector_parts}",
    "   xor edx, edx",
    "   xsave64 [rcx]",
    // A thread has stopped, and `r12` points to its general registers. Its flags must not affect the stub.
    ".Lstub_stopped:",
    "   push 0",
    "   popfq",
    "   mov [rbx + {saved_registers}], r12",
    "   rdfsbase rax",
    "   mov [rbx + {fs_base}], rax",
    // Fill one window from its stack, and one from the argument that the table names for its call.
    "   mov rsi, [r12 + {rsp}]",
    "   lea r13, [rbx + {windows}]",
    "   call .Lstub_copy",
    "   mov rax, [r12 + {rax}]",
    "   cmp rax, {calls}",
    "   jae .Lstub_hand_over",
    "   movzx eax, byte ptr [rbx + rax + {pointers}]",
    "   test eax, eax",
    "   jz .Lstub_hand_over",
    "   mov rsi, [r12 + rax]",
    "   add r13, {window_size}",
    "   call .Lstub_copy",
    // Hand over the turn, and wait for the next one. `turns.rs` has the other side.
    ".Lstub_hand_over:",
    "   mov r14d, [rbx + {yields}]",
    "   mov eax, {owner_turn}",
    "   xchg eax, [rbx]",
    "   test eax, {other_sleeps}",
    "   jz .Lstub_wait",
    "   mov rdi, rbx",
    "   mov esi, {futex_wake}",
    "   mov edx, 1",
    "   mov eax, {futex}",
    "   syscall",
    ".Lstub_wait:",
    "   test dword ptr [rbx], {owner_turn}",
    "   jz .Lstub_write",
    "   test r14d, r14d",
    "   jz .Lstub_sleep",
    "   dec r14d",
    "   mov eax, {sched_yield}",
    "   syscall",
    "   jmp .Lstub_wait",
    ".Lstub_sleep:",
    "   mov eax, {owner_turn}",
    "   mov edx, {owner_turn} | {other_sleeps}",
    "   lock cmpxchg [rbx], edx",
    "   mov rdi, rbx",
    "   mov esi, {futex_wait}",
    "   xor r10d, r10d",
    "   mov eax, {futex}",
    "   syscall",
    "   jmp .Lstub_wait",
    // Make the writes that the owner has left. Each has a length, an address and its bytes.
    ".Lstub_write:",
    "   lea rsi, [rbx + {writes}]",
    ".Lstub_write_next:",
    "   mov rcx, [rsi]",
    "   jrcxz .Lstub_resume",
    "   mov rdi, [rsi + 8]",
    "   add rsi, 16",
    "   rep movsb",
    "   jmp .Lstub_write_next",
    // Resume a thread of the guest, from the frame that the owner has written.
    ".Lstub_resume:",
    "   cmp qword ptr [rbx + {command}], {resume}",
    "   jne .Lstub_fork",
    "   mov rax, [rbx + {fs_base}]",
    "   wrfsbase rax",
    "   mov eax, {vector_parts}",
    "   xor edx, edx",
    "   xrstor64 [rbx + {vectors}]",
    "   lea rsp, [rbx + {frame}]",
    "   pop r8; pop r9; pop r10; pop r11; pop r12; pop r13; pop r14; pop r15",
    "   pop rdi; pop rsi; pop rbp; pop rbx; pop rdx; pop rax; pop rcx",
    "   iretq",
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
    // Fills the window at `r13` from the address in `rsi`, at most up to the end of its page.
    ".Lstub_copy:",
    "   mov [r13 + {window_address}], rsi",
    "   mov edx, esi",
    "   or edx, -4096",
    "   neg edx",
    "   mov ecx, {window}",
    "   cmp edx, ecx",
    "   cmova edx, ecx",
    "   mov ecx, edx",
    "   lea rdi, [r13 + {window_bytes}]",
    ".Lstub_copy_bytes:",
    "   rep movsb",
    "   mov [r13 + {window_length}], rdx",
    "   ret",
    ".org seaworthy_trap_stub + {code_size}",
    ".popsection",
    size = const SIZE,
    code_size = const CODE_SIZE,
    handler = const HANDLER,
    shortcut = const SHORTCUT,
    guest_end = const GUEST_END,
    control = const control::ADDRESS,
    control_size = const control::SIZE,
    owner_turn = const turns::OWNER_TURN,
    other_sleeps = const turns::OTHER_SLEEPS,
    resume = const command::RESUME,
    fork = const command::FORK,
    command = const offset::COMMAND,
    call = const offset::CALL,
    result = const offset::RESULT,
    signal_info = const offset::SIGNAL_INFO,
    saved_registers = const offset::SAVED_REGISTERS,
    saved_vectors = const offset::SAVED_VECTORS,
    fs_base = const offset::FS_BASE,
    owner = const offset::OWNER,
    yields = const offset::YIELDS,
    frame = const offset::FRAME,
    vectors = const offset::VECTORS,
    pointers = const offset::POINTERS,
    calls = const control::CALLS,
    windows = const offset::WINDOWS,
    writes = const offset::WRITES,
    window = const WINDOW,
    window_size = const window::SIZE,
    window_address = const window::ADDRESS,
    window_length = const window::LENGTH,
    window_bytes = const window::BYTES,
    general = const GENERAL,
    vector_pointer = const VECTOR_POINTER,
    vector_parts = const context::VECTOR_PARTS,
    rax = const context::RAX,
    rsp = const context::RSP,
    rip = const context::RIP,
    tick = const libc::SIGVTALRM,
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
    sched_yield = const libc::SYS_sched_yield,
    rt_sigreturn = const libc::SYS_rt_sigreturn,
    clone = const libc::SYS_clone,
);

// SAFETY: the assembly above defines it as read-only data, and `.org` pads it to this size.
unsafe extern "C" {
    #[link_name = "seaworthy_trap_stub"]
    safe static STUB: [u8; CODE_SIZE];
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
