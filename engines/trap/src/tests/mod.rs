//! Runs a few instructions in real processes.

mod fast_paths;

use crate::child::{BUFFER, Child};
use crate::control::{ControlArea, command, offset};
use crate::{Backing, Context, GUEST_END, Process, Registers, SharedClock, SharedMemory, Stop, clock_code};
use std::io::{BufRead, BufReader};
use std::process::{Command, Stdio};
use std::time::Duration;
use test_host::needs;

const CODE: u64 = 0x40_0000;
const DATA: u64 = 0x50_0000;
const PAGE: u64 = 0x1000;
const READ_WRITE: i32 = libc::PROT_READ | libc::PROT_WRITE;

const SYSCALL: [u8; 2] = [0x0f, 0x05];
const ENDLESS_LOOP: [u8; 2] = [0xeb, 0xfe];

/// Returns a process with this code and a page of data, and a thread at the start of the code.
fn load(code: &[u8]) -> (Process, Context) {
    let mut process = Process::new().unwrap();
    process.map(CODE..CODE + PAGE, READ_WRITE | libc::PROT_EXEC, Backing::Zeros).unwrap();
    process.map(DATA..DATA + PAGE, READ_WRITE, Backing::Zeros).unwrap();
    assert_eq!(process.write(CODE, code), code.len());

    let registers = Registers { rip: CODE, rsp: DATA + PAGE, ..Registers::default() };
    (process, Context { registers, ..Context::default() })
}

fn run_with(process: &mut Process, context: &mut Context, clock: &mut SharedClock) -> Stop {
    let stops = std::iter::repeat_with(|| process.run(context, clock).unwrap());
    stops.take(100).find(|stop| *stop != Stop::Tick).unwrap()
}

fn run(process: &mut Process, context: &mut Context) -> Stop {
    run_with(process, context, &mut SharedClock::default())
}

fn word(process: &Process, address: u64) -> u64 {
    let mut bytes = [0; 8];
    assert_eq!(process.read(address, &mut bytes), 8);
    u64::from_le_bytes(bytes)
}

#[test]
fn a_system_call_stops_the_thread_and_does_not_happen() {
    needs!(native_engine);
    let (mut process, mut context) = load(&[SYSCALL, SYSCALL].concat());
    for (number, rip) in [(libc::SYS_exit_group, CODE + 2), (libc::SYS_futex, CODE + 4)] {
        context.registers.rax = number as u64;
        assert_eq!(run(&mut process, &mut context), Stop::Call);
        assert_eq!(context.registers.rax, number as u64);
        assert_eq!(context.registers.rip, rip);
    }
}

#[test]
fn each_thread_keeps_its_vector_registers_and_its_local_storage() {
    needs!(native_engine);
    // movq xmm3, rbx; syscall; movq rdi, xmm3; mov rsi, fs:[0]; syscall
    let code = b"\x66\x48\x0f\x6e\xdb\x0f\x05\x66\x48\x0f\x7e\xdf\x64\x48\x8b\x34\x25\0\0\0\0\x0f\x05";
    let (mut process, context) = load(code);
    let mut threads = [1, 2].map(|number: u64| {
        let mut thread = Context { fs_base: DATA + 8 * number, ..context.clone() };
        thread.registers.rbx = number;
        assert_eq!(process.write(thread.fs_base, &(10 * number).to_le_bytes()), 8);
        thread
    });

    for turn in 0..4 {
        assert_eq!(run(&mut process, &mut threads[turn % 2]), Stop::Call);
    }
    assert_eq!(threads.map(|it| [it.registers.rdi, it.registers.rsi]), [[1, 10], [2, 20]]);
}

#[test]
fn faults_single_steps_and_rdtsc_stop_the_thread() {
    needs!(native_engine);
    // nop; mov rax, [rbx]; rdtsc
    let (mut process, mut context) = load(b"\x90\x48\x8b\x03\x0f\x31");
    context.registers.flags |= Registers::SINGLE_STEP;
    assert!(matches!(run(&mut process, &mut context), Stop::Signal { number: libc::SIGTRAP, .. }));
    assert_eq!(context.registers.rip, CODE + 1);

    context.registers.rbx = 0x1234;
    let fault = run(&mut process, &mut context);
    assert!(matches!(fault, Stop::Signal { number: libc::SIGSEGV, address: 0x1234, .. }));

    context.registers.rbx = DATA;
    let fault = run(&mut process, &mut context);
    assert!(matches!(fault, Stop::Signal { number: libc::SIGSEGV, code: libc::SI_KERNEL, .. }));
    assert_eq!(context.registers.rip, CODE + 4);
}

#[test]
fn an_endless_loop_ticks() {
    needs!(native_engine);
    let (mut process, mut context) = load(&ENDLESS_LOOP);
    assert_eq!(process.run(&mut context, &mut SharedClock::default()), Ok(Stop::Tick));
    assert_eq!(process.fork().unwrap().run(&mut context, &mut SharedClock::default()), Ok(Stop::Tick));
}

#[test]
fn a_copy_has_its_own_memory_and_outlives_the_original_and_its_thread() {
    needs!(native_engine);
    // inc qword [rbx]; syscall
    let (mut copy, mut context) = std::thread::scope(|scope| {
        let make_copy = || {
            let (mut original, mut context) = load(b"\x48\xff\x03\x0f\x05");
            context.registers.rbx = DATA;
            let copy = original.fork().unwrap();
            assert_eq!(run(&mut original, &mut context.clone()), Stop::Call);
            assert_eq!([word(&original, DATA), word(&copy, DATA)], [1, 0]);
            (copy, context)
        };
        scope.spawn(make_copy).join().unwrap()
    });
    assert_eq!(run(&mut copy, &mut context), Stop::Call);
    assert_eq!(word(&copy, DATA), 1);
}

#[test]
fn shared_memory_shows_in_all_its_mappings_but_not_in_its_copy_or_its_successor() {
    needs!(native_engine);
    let offset = SharedMemory::SIZE - PAGE;
    let mapped = |memory: &SharedMemory| {
        let mut process = Process::new().unwrap();
        process
            .map(DATA..DATA + PAGE, READ_WRITE, Backing::Memory { memory, offset, is_shared: true })
            .unwrap();
        process
    };

    let mut memory = SharedMemory::new().unwrap();
    memory.write(offset, &[1]).unwrap();
    let copy = memory.copy().unwrap();
    assert_eq!(mapped(&memory).write(DATA, &[2]), 1);
    assert_eq!([&memory, &copy].map(|memory| word(&mapped(memory), DATA)), [2, 1]);

    drop(memory);
    assert_eq!(word(&mapped(&SharedMemory::new().unwrap()), DATA), 0);
}

#[test]
#[should_panic(expected = "the range lies in the shared memory")]
fn no_mapping_reaches_beyond_its_shared_memory() {
    needs!(native_engine);
    let memory = &SharedMemory::new().unwrap();
    let backing = Backing::Memory { memory, offset: SharedMemory::SIZE - PAGE, is_shared: true };
    let _ = Process::new().unwrap().map(DATA..DATA + 2 * PAGE, READ_WRITE, backing);
}

#[test]
fn a_transfer_ends_at_the_first_page_that_the_guest_may_not_use() {
    needs!(native_engine);
    let (mut process, _) = load(&[]);
    assert_eq!(process.read(DATA + PAGE - 3, &mut [0; 8]), 3);
    assert_eq!(process.read(GUEST_END, &mut [0; 8]), 0);

    process.protect(DATA..DATA + PAGE, libc::PROT_READ).unwrap();
    assert_eq!(process.write(DATA, &[1]), 0);
}

#[test]
fn the_shared_clock_answers_until_its_reads_are_used_up() {
    needs!(native_engine);
    let (mut process, start) = load(clock_code().bytes);
    let exit = CODE + PAGE - 2;
    assert_eq!(process.write(exit, &SYSCALL), 2);
    assert_eq!(process.write(DATA + PAGE - 8, &exit.to_le_bytes()), 8);

    let mut clock = SharedClock { now: 3_000_000_000, wall_offset: 7_000_005_000, reads_left: 4, core: 1 };
    let mut call = |function: usize, rdi, rsi| {
        let rip = CODE + clock_code().functions[function].1 as u64;
        let registers = Registers { rip, rdi, rsi, rsp: DATA + PAGE - 8, ..start.registers };
        let mut context = Context { registers, ..start.clone() };
        assert_eq!(run_with(&mut process, &mut context, &mut clock), Stop::Call);
        (context.registers.rip == exit + 2).then(|| [word(&process, DATA), word(&process, DATA + 8)])
    };

    assert_eq!(call(0, libc::CLOCK_MONOTONIC as u64, DATA), Some([3, 50]));
    assert_eq!(call(0, libc::CLOCK_REALTIME as u64, DATA), Some([10, 5_100]));
    assert_eq!(call(0, libc::CLOCK_THREAD_CPUTIME_ID as u64, DATA), None);
    assert_eq!(call(1, DATA, 0), Some([10, 5]));
    assert_eq!(call(2, DATA + 8, 0), Some([10, 10]));
    assert_eq!(call(0, libc::CLOCK_MONOTONIC as u64, DATA), None);

    // `getcpu` reads no clock.
    assert_eq!(call(3, DATA, 0), Some([1, 10]));
    assert_eq!(call(3, 0, DATA + 8), Some([1, 0]));
}

#[test]
fn not_even_the_stub_can_create_a_socket_or_write_a_file() {
    needs!(native_engine);
    let path = std::env::temp_dir().join(format!("seaworthy-trap-{}", std::process::id()));
    let creates = (libc::O_WRONLY | libc::O_CREAT) as u64;
    let calls = [
        (libc::SYS_socket, [libc::AF_UNIX as u64, libc::SOCK_STREAM as u64, 0]),
        (libc::SYS_open, [BUFFER, creates, 0o600]),
        (libc::SYS_write, [0, BUFFER, 0]),
        (libc::SYS_write, [crate::shared::DESCRIPTOR, BUFFER, 0]),
    ];

    for (number, arguments) in calls {
        let mut child = Process::new().unwrap().child;
        child.area.write(offset::BUFFER, format!("{}\0", path.display()).as_bytes());
        let error = child.call("do that", number, &arguments).unwrap_err();
        assert!(error.to_string().contains(&format!("exit status: {}", libc::SIGSYS)), "{error}");
    }
    assert!(!path.exists());
}

#[test]
fn a_copy_that_cannot_map_its_control_area_ends() {
    needs!(native_engine);
    let mut original = Process::new().unwrap();
    let area = ControlArea::new().unwrap();
    // Linux maps only from the start of a page.
    original.child.area.set_word(offset::CALL, area.position() + 1);
    original.child.command(command::FORK).unwrap();

    let error = Child::adopt(original.child.area.word(offset::RESULT) as i32, area).unwrap_err();
    assert!(error.to_string().contains("exit status: 1"), "{error}");
    assert_eq!(original.check(), Ok(()));
}

/// Set in the second process of the next test.
const IS_OWNER: &str = "SEAWORTHY_TEST_IS_OWNER";

/// Runs a guest that never stops.
fn own_an_endless_loop() {
    let (mut process, mut context) = load(&ENDLESS_LOOP);
    println!("\nguest {}", process.child.id());
    for _ in 0..1_000 {
        process.run(&mut context, &mut SharedClock::default()).unwrap();
    }
}

#[test]
fn no_process_outlives_a_killed_owner() {
    needs!(native_engine);
    if std::env::var_os(IS_OWNER).is_some() {
        return own_an_endless_loop();
    }

    let mut command = Command::new(std::env::current_exe().unwrap());
    command.args(["--nocapture", "no_process_outlives_a_killed_owner"]);
    command.env(IS_OWNER, "1").stdout(Stdio::piped());
    let mut owner = command.spawn().unwrap();
    let mut lines = BufReader::new(owner.stdout.take().unwrap()).lines();
    let guest = lines.find_map(|line| Some(line.unwrap().strip_prefix("guest ")?.to_string())).unwrap();

    // A container may have no process that reaps orphans, so a zombie counts as ended.
    let lives =
        || std::fs::read_to_string(format!("/proc/{guest}/stat")).is_ok_and(|it| !it.contains(") Z "));
    assert!(lives());
    owner.kill().unwrap();
    owner.wait().unwrap();

    for _ in 0..3_000 {
        if !lives() {
            return;
        }
        std::thread::park_timeout(Duration::from_millis(10));
    }
    panic!("the guest still runs");
}
