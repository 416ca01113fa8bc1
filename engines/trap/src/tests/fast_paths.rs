//! What only makes a turn faster cannot be seen: shortcuts, windows, later writes and the owner's trap.

use super::{CODE, DATA, PAGE, READ_WRITE, SYSCALL, load, run, word};
use crate::{Backing, Context, Process, Registers, SharedClock, Stop};
use test_host::needs;

const READ_EXECUTE: i32 = libc::PROT_READ | libc::PROT_EXEC;
const SLOTS: u64 = 0x60_0000;

/// `mov r9, [rsp + 8]`
const LOAD: [u8; 5] = [0x4c, 0x8b, 0x4c, 0x24, 0x08];

/// Returns a process whose code has a `syscall` between these parts. The first one may get a shortcut.
fn around_call(before: &[u8], after: &[u8], has_shortcut: bool) -> (Process, Context) {
    let (mut process, mut context) = load(&[before, &SYSCALL, after].concat());
    process.protect(CODE..CODE + PAGE, READ_EXECUTE).unwrap();
    if has_shortcut {
        process.add_shortcut(CODE, before, SLOTS).unwrap();
    }
    assert_eq!(process.has_shortcut(CODE + before.len() as u64), has_shortcut);
    context.registers.rsp = DATA;
    (process, context)
}

fn has_stopped_by_signal(process: &Process) -> bool {
    process.child.area.word(crate::control::offset::SIGNAL_INFO) != 0
}

#[test]
fn a_shortcut_stops_a_thread_with_the_same_registers_as_a_signal_also_in_a_copy() {
    needs!(native_engine);
    // pcmpeqd xmm3, xmm3; jmp back to the start
    let after = b"\x66\x0f\x76\xdb\xeb\xf3";
    let [slow, fast] = [false, true].map(|has_shortcut| {
        let (mut original, mut context) = around_call(&LOAD, after, has_shortcut);
        assert_eq!(original.write(DATA + 8, &[77]), 1);
        let mut process = original.fork().unwrap();

        let distinct = Registers::from_words(core::array::from_fn(|index| (1 << 40) + index as u64));
        // The carry flag and the direction flag are set.
        context.registers = Registers { rip: CODE, rsp: DATA, flags: 0x401, ..distinct };
        for _ in 0..2 {
            assert_eq!(run(&mut process, &mut context), Stop::Call);
            assert_eq!(has_stopped_by_signal(&process), !has_shortcut);
        }
        (context.registers, context.vectors.xmm().to_vec())
    });

    assert_eq!(slow, fast);
    assert_eq!((fast.0.r9, fast.0.rip, fast.0.flags & 0x401), (77, CODE + 7, 0x401));
    assert_eq!(fast.1[3 * 16..][..16], [0xff; 16]);
}

#[test]
fn reads_faults_and_single_steps_show_the_original_code() {
    needs!(native_engine);
    let (mut process, mut context) = around_call(&LOAD, &[], true);
    assert_eq!(word(&process, CODE + 1).to_le_bytes()[..4], LOAD[1..]);

    context.registers.rsp = 0;
    assert!(matches!(
        run(&mut process, &mut context),
        Stop::Signal { number: libc::SIGSEGV, address: 8, .. }
    ));
    assert_eq!(context.registers.rip, CODE);

    context.registers.rsp = DATA;
    context.registers.flags |= Registers::SINGLE_STEP;
    assert!(matches!(run(&mut process, &mut context), Stop::Signal { number: libc::SIGTRAP, .. }));
    assert_eq!(context.registers.rip, CODE + 5);
    assert!(process.has_shortcut(CODE + 5));
}

#[test]
fn a_thread_can_resume_between_the_instructions_of_a_shortcut() {
    needs!(native_engine);
    // mov rsi, rcx; mov rdi, rbx
    let (mut process, mut context) = around_call(b"\x48\x89\xce\x48\x89\xdf", &[], true);
    context.registers = Registers { rip: CODE + 3, rcx: 1, rbx: 2, ..context.registers };

    assert_eq!(run(&mut process, &mut context), Stop::Call);
    assert_eq!([context.registers.rsi, context.registers.rdi], [0, 2]);
    assert!(process.has_shortcut(CODE + 6));
}

#[test]
fn a_guest_that_overwrites_its_clock_cannot_change_the_time() {
    needs!(native_engine);
    // mov [rax], rbx
    let (mut process, mut context) = load(&[&b"\x48\x89\x18"[..], &SYSCALL].concat());
    context.registers.rax = crate::control::ADDRESS + crate::control::offset::NOW as u64;
    context.registers.rbx = 1 << 40;

    let error = process.run(&mut context, &mut SharedClock::default()).unwrap_err();
    assert!(error.to_string().contains("has overwritten"), "{error}");
}

#[test]
fn a_shortcut_gives_way_to_a_mapping_or_a_change_of_its_code() {
    needs!(native_engine);
    let (mut process, mut context) = around_call(&LOAD, &[], true);
    process.map(SLOTS..SLOTS + PAGE, READ_WRITE, Backing::Zeros).unwrap();
    assert_eq!(run(&mut process, &mut context), Stop::Call);
    assert_eq!(word(&process, SLOTS), 0);

    let (mut process, _) = around_call(&LOAD, &[], true);
    process.protect(CODE..CODE + PAGE, READ_WRITE).unwrap();
    assert_eq!(process.write(CODE, &[0xcc]), 1);
    assert_eq!(word(&process, CODE).to_le_bytes()[..5], [0xcc, 0x8b, 0x4c, 0x24, 0x08]);
}

#[test]
#[ignore = "slow"]
fn ticks_in_the_stub_or_in_a_slot_disturb_no_call() {
    needs!(native_engine);
    // inc rbx; mov eax, 39; syscall; jmp back to the start
    let (mut process, mut context) = around_call(b"\x48\xff\xc3\xb8\x27\0\0\0", b"\xeb\xf4", true);
    let guest = process.child.id();
    let is_done = std::sync::atomic::AtomicBool::new(false);
    let order = std::sync::atomic::Ordering::Relaxed;

    let counts = std::thread::scope(|scope| {
        scope.spawn(|| {
            while !is_done.load(order) {
                // SAFETY: the call uses no memory, and the guest outlives this thread.
                unsafe { libc::kill(guest, libc::SIGVTALRM) };
                std::thread::park_timeout(core::time::Duration::from_micros(20));
            }
        });

        let stops = (0..20_000).map(|_| process.run(&mut context, &mut SharedClock::default()));
        let calls = stops.filter(|stop| *stop == Ok(Stop::Call)).count() as u64;
        is_done.store(true, order);
        [calls, context.registers.rbx]
    });
    assert!(counts[0] > 0 && counts[0] == counts[1], "{counts:?}");
}

#[test]
fn windows_and_later_writes_show_the_memory_as_a_system_call_would() {
    needs!(native_engine);
    // syscall; mov rdi, [rsp]; inc qword [rsp]; syscall
    let (mut process, mut context) = load(b"\x0f\x05\x48\x8b\x3c\x24\x48\xff\x04\x24\x0f\x05");
    let own = |process: &Process, address| {
        let mut bytes = [0; 8];
        assert_eq!(process.read_own(address, &mut bytes), 8);
        u64::from_le_bytes(bytes)
    };
    process.expect_pointer(1, 1);
    context.registers = Registers { rax: 1, rsi: DATA + 2_000, rsp: DATA, ..context.registers };
    assert_eq!(run(&mut process, &mut context), Stop::Call);
    assert!([DATA + 8, DATA + 2_008].iter().all(|address| process.child.read_window(*address, &mut [0; 8])));

    assert_eq!(process.write_own(DATA, &[1, 1, 1]), 3);
    assert_eq!([own(&process, DATA), word(&process, DATA)], [0x01_0101; 2]);
    assert_eq!(process.write(DATA + 1, &[2]), 1);
    assert_eq!(process.write_own(DATA + 2, &[3]), 1);
    assert_eq!([own(&process, DATA), word(&process.fork().unwrap(), DATA)], [0x03_0201; 2]);

    // This pointer cannot be read.
    context.registers.rsi = 8;
    assert_eq!(run(&mut process, &mut context), Stop::Call);
    assert_eq!([context.registers.rdi, own(&process, DATA)], [0x03_0201, 0x03_0202]);
    assert_eq!(process.read_own(8, &mut [0]), 0);
}

#[test]
fn a_jump_to_an_impossible_address_is_a_fault_of_the_guest() {
    needs!(native_engine);
    let (mut process, mut context) = load(&SYSCALL);
    context.registers.rip = 1 << 62;
    assert!(matches!(run(&mut process, &mut context), Stop::Signal { number: libc::SIGSEGV, .. }));

    context.registers.rip = CODE;
    assert_eq!(run(&mut process, &mut context), Stop::Call);
}

#[test]
fn the_owner_and_its_new_threads_can_execute_cpuid_between_turns() {
    needs!(native_engine);
    #[allow(unused_unsafe, reason = "the function is unsafe in Rust 1.88")]
    // SAFETY: Each x86-64 processor has this instruction and its leaf 0.
    let maker = || unsafe { std::arch::x86_64::__cpuid(0).ebx };
    let expected = maker();
    let (mut process, mut context) = load(&[SYSCALL, SYSCALL].concat());
    process.trap_cpuid();

    for _ in 0..2 {
        assert_eq!(run(&mut process, &mut context), Stop::Call);
        assert_eq!(std::thread::scope(|scope| scope.spawn(maker).join().unwrap()), expected);
        assert_eq!(maker(), expected);
    }
}
