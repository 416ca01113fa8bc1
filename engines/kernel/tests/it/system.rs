//! A machine describes itself as Linux does, and reports what it lacks.

use crate::linux::compare;
use crate::programs::{Program, command, run};
use std::sync::LazyLock;
use test_host::needs;

static PROGRAM: LazyLock<Program> = LazyLock::new(|| Program::compile("system", &[]));

/// Returns the unsupported system calls of a script that must succeed without any output.
fn unsupported_calls(script: &str) -> Vec<String> {
    let log = run(command(&["/bin/sh", "-c", script]), 1);
    assert!(log.output().is_empty(), "{:?}", log.lines);
    Vec::from_iter(log.unsupported)
}

fn misses(paths: &str) -> Vec<String> {
    unsupported_calls(&format!("for path in {paths}; do test ! -e $path || echo $path; done"))
}

#[test]
fn system_files_and_controls_work_as_on_linux() {
    needs!(native_engine);
    compare("system", 70);
}

#[test]
fn unsupported_options_have_names_and_probes_are_silent() {
    needs!(native_engine);
    assert_eq!(Vec::from_iter(run(PROGRAM.setup(&[]), 1).unsupported), [""; 0]);

    let log = run(PROGRAM.setup(&["refused"]), 1);
    assert!(log.output().is_empty());
    let expected = [
        "arch_prctl(ARCH_SET_GS)",
        "clone with a new namespace",
        "clone with the flags 0x400",
        "int 0x80",
        "prctl(PR_SET_SECCOMP)",
        "syscall_9999",
    ];
    assert_eq!(Vec::from_iter(log.unsupported), expected);
}

#[test]
fn a_missing_path_that_exists_on_linux_counts_as_an_unsupported_call() {
    needs!(native_engine);
    let paths = "/dev/ptmx /proc/locks /proc/net/arp /proc/sys/vm/page-cluster /sys/bus";
    assert_eq!(misses(paths).join(" "), paths);
    assert_eq!(misses("/proc/self/ns/pid /proc/thread-self/ns/net"), ["/proc/PID/ns"]);
    assert_eq!(
        unsupported_calls("! echo 1 2> /dev/null > /proc/self/oom_adj"),
        ["/proc/PID/oom_adj for writing"]
    );
    assert_eq!(unsupported_calls("(test ! -e /proc/$$/fd/1); true"), ["/proc/PID/fd of another process"]);
}

#[test]
fn the_miss_of_a_path_that_linux_may_lack_is_silent() {
    needs!(native_engine);
    let paths = "/proc/99/stat /proc/01 /proc/self/fd/99 /proc/self/task/99 /proc/typo /dev/typo /dev/root \
        /dev/tty /sys/class/net/eth1 /sys/devices/system/cpu/cpu2 /sys/devices/system/node/node0 \
        /sys/fs/cgroup/cpu.max /sys/kernel/mm/transparent_hugepage/hpage_pmd_size /proc/sys/crypto \
        /dev/shm/pts /proc/booted /proc/1/task/1/task /sys/devices/system/cpu/cpu0/topology/book_id";
    assert_eq!(misses(paths), [""; 0]);
    assert_eq!(unsupported_calls("! echo 1 2> /dev/null > /proc/self/coredump_filter"), [""; 0]);
}

#[test]
fn a_socket_of_ipv6_is_in_its_own_table() {
    needs!(native_engine);
    // This is not compared with Linux, because many real machines lack IPv6.
    let log = run(PROGRAM.setup(&["ipv6"]), 1);
    assert_eq!(log.output(), [format!("{:032X}:1B58 {:032}:0000 0A", 1 << 24, 0), "none".into()]);
}

#[test]
fn the_mark_of_a_boot_adds_no_entry_to_the_root() {
    needs!(native_engine);
    assert_eq!(run(command(&["/bin/sh", "-c", "echo /pro*"]), 1).output(), ["/proc"]);
}

#[test]
fn every_system_file_can_be_read() {
    needs!(native_engine);
    assert_eq!(
        unsupported_calls("find /sys /proc/1 /proc/[a-z]* -maxdepth 6 -type f -exec cat {} + > /dev/null"),
        [""; 0]
    );
}
