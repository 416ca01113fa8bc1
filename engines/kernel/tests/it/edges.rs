//! Large transfers, fast timers, invalid flags and unknown options.

use crate::linux::compare;
use crate::programs::{Program, run};
use test_host::needs;

#[test]
fn large_reads_fast_timers_change_times_and_invalid_flags_act_as_on_linux() {
    needs!(native_engine);
    compare("edges", 36);
}

#[test]
fn an_unknown_option_is_reported_by_name_and_the_program_goes_on() {
    needs!(native_engine);
    const INVALID: &str = "Invalid argument";
    const NO_TERMINAL: &str = "Inappropriate ioctl for device";

    let log = run(Program::compile("edges", &[]).setup(&["refused"]), 0);
    let results = log.output().iter().map(|line| line.rsplit([':', '=']).next().unwrap().trim());
    assert_eq!(
        Vec::from_iter(results),
        ["0", INVALID, INVALID, INVALID, NO_TERMINAL, NO_TERMINAL, INVALID, "64"]
    );

    let expected = [
        "O_ASYNC or O_DIRECT for a pipe or a socket",
        "a write of more than 64 MiB to a file",
        "fcntl(9999)",
        "fcntl(F_SETOWN)",
        "io_submit for polling, a pipe or a socket",
        "ioctl(0x7777)",
        "ioctl(FS_IOC_GETFLAGS)",
    ];
    assert_eq!(Vec::from_iter(log.unsupported), expected);
}
