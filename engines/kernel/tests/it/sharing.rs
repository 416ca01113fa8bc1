//! Mappings and processes share memory as on Linux, and copies of a machine share none.

use crate::files::{restart, settle};
use crate::linux::compare;
use crate::programs::{FIRST, Program, command, finish, run, start};
use seaworthy_kernel::Setup;
use sim_core::{CrashKeeps, CrashMode, Fault};
use std::sync::LazyLock;
use test_host::needs;

static PROGRAM: LazyLock<Program> = LazyLock::new(|| Program::compile("sharing", &[]));

#[test]
fn memory_is_shared_as_on_linux() {
    needs!(native_engine);
    compare("sharing", 80);
}

#[test]
fn a_copy_of_a_machine_has_its_own_shared_memory() {
    needs!(native_engine);
    for path in ["/tmp/counter", "/dev/shm/counter"] {
        let mut original = start(vec![PROGRAM.setup(&["count", path])], 1);
        settle(&mut original);
        let mut early = original.clone();
        let mut late = early.clone();

        let logs = [&mut early, &mut original, &mut late].map(finish);
        for log in &logs {
            assert_eq!(log.output(), ["shared 3, file 3, followed 3, private 8, unnamed 1 and 6"]);
            assert_eq!(log.digest, logs[0].digest);
        }
    }
}

#[test]
fn an_exchange_of_two_files_is_an_unsupported_call() {
    needs!(native_engine);
    let log = run(PROGRAM.setup(&["exchange"]), 1);
    assert_eq!(log.output(), ["exchange: Invalid argument"]);
    assert!(log.unsupported.contains("renameat2(RENAME_EXCHANGE)"), "{:?}", log.unsupported);
}

#[test]
fn the_memory_and_the_semaphores_of_system_v_work_as_on_linux() {
    needs!(native_engine);
    compare("system_v", 40);
}

/// Returns what a program prints after a kill, after a crash, and after a kill that a crash has followed.
fn after_faults(setup: Setup) -> [String; 3] {
    let mut original = start(vec![setup], 1);
    let mode = CrashMode { kept: CrashKeeps::Nothing, ..CrashMode::default() };
    original.inject(&Fault::SetCrashMode { process: FIRST, mode }).expect("the machine exists");
    settle(&mut original);

    let faults = [Fault::Kill { process: FIRST }, Fault::Crash { process: FIRST }];
    [&faults[..1], &faults[1..], &faults].map(|faults| {
        let mut sim = original.clone();
        for fault in faults {
            sim.inject(fault).expect("the machine has power");
        }
        restart(&mut sim)
    })
}

#[test]
#[ignore = "slow"]
fn stores_to_memory_outlast_only_a_kill_and_make_no_write_durable() {
    needs!(native_engine);
    let expected = ["vote 1, counter 1100", "vote 0, counter 0", "vote 0, counter 0"];
    assert_eq!(after_faults(PROGRAM.setup(&["busy"])), expected);
}

#[test]
fn the_objects_of_system_v_outlast_only_a_kill() {
    needs!(native_engine);
    let program = Program::compile("system_v", &[]);
    let new = "byte 0, attachments 1, value 0";
    assert_eq!(after_faults(program.setup(&["leave"])), ["byte 7, attachments 1, value 3", new, new]);
}

#[test]
fn a_full_disk_leaves_room_in_memory() {
    needs!(native_engine);
    let script = "exec 2> /dev/null; echo a > /tmp/file || echo b > /dev/shm/file; cat /dev/shm/file";
    let mut sim = start(vec![command(&["/bin/sh", "-c", script])], 1);
    sim.inject(&Fault::LimitDisk { process: FIRST, bytes: Some(0) }).unwrap();
    assert_eq!(finish(&mut sim).output(), ["b"]);
}
