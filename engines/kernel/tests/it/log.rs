//! The log of system calls.

use crate::machine::{Log, Request};
use crate::programs::{FIRST, Program, finish, run, start};
use test_host::needs;

fn run_with_log(program: &Program) -> Log {
    let mut sim = start(vec![program.setup(&[])], 0);
    assert!(sim.request(FIRST, Request::LogCalls));
    finish(&mut sim)
}

#[test]
fn a_line_has_the_decoded_arguments_and_the_result() {
    needs!(native_engine);
    let lines = run_with_log(&Program::compile("log", &[])).call_lines;
    let id = lines.iter().find(|line| line.contains("set_tid_address")).unwrap().rsplit(' ').next().unwrap();
    let expected = [
        r#"openat(directory=AT_FDCWD, path="/tmp/a\n", flags=0x42, mode=0644) = 3"#,
        r#"write(descriptor=3, buffer="a\"\xff\n", length=4) = 4"#,
        &format!(r#"write(descriptor=3, buffer="{}"..., length=100) = 100"#, "x".repeat(64)),
        r#"pread64(descriptor=3, buffer="xx", length=100, offset=102) = 2"#,
        "fsync(descriptor=3) = 0",
        "read(descriptor=99, buffer=0x8, length=18446744073709551615) = -1 EBADF",
        "unlink(path=0xffffffffffffffff) = -1 EFAULT",
        "socketpair(family=1, kind=0x1, protocol=0, ends=[4, 5]) = 0",
        r#"sendmsg(descriptor=4, message=["hello"], flags=0x0) = 5"#,
        r#"readv(descriptor=5, vectors=["he", "llo"], count=2) = 5"#,
        "socket(family=2, kind=0x1, protocol=0) = 6",
        "bind(descriptor=6, address=127.0.0.1:7000, length=16) = 0",
        "nanosleep(time={seconds=1, fraction=5}, remaining=NULL) = 0",
        "io_uring_setup(entries=1, parameters=NULL) = -1 ENOSYS",
        r#"execve(path="/opt/program", arguments=["program", "again"], environment=NULL) = ?"#,
    ]
    .map(|call| format!("[{id}:{id}] {call}"));

    let first = lines.iter().position(|line| line.contains("/tmp/a")).unwrap();
    assert_eq!(lines[first..][..expected.len()], expected);
    assert!(lines.iter().any(|line| line.ends_with("] tuxcall(...) = -1 ENOSYS")), "{lines:#?}");
}

#[test]
#[ignore = "slow"]
fn the_log_has_each_call_once_and_never_changes_a_run() {
    needs!(native_engine);
    for name in ["tasks", "signals", "sockets", "mappings"] {
        let program = Program::compile(name, &[]);
        let plain = run(program.setup(&[]), 0);
        let logged = run_with_log(&program);

        assert_eq!(logged.output(), plain.output(), "{name}");
        assert_eq!(logged.digest, plain.digest, "{name}");
        assert_eq!(logged.call_lines.len() as u64, plain.calls, "{name}");
        assert!(plain.call_lines.is_empty(), "{name}");
    }
}
