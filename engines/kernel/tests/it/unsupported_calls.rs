//! A call or an option that the kernel lacks fails, and the program goes on.

use crate::programs::{Program, run};
use std::collections::BTreeSet;
use test_host::needs;

#[test]
fn each_unsupported_call_returns_the_linux_error_and_is_reported_by_its_name() {
    needs!(native_engine);
    let log = run(Program::compile("refusals", &[]).setup(&[]), 1);
    let expected = [
        ("tuxcall", ": Function not implemented"),
        ("syscall_9999", ": Function not implemented"),
        ("kill(SIGSTOP)", ": Operation not permitted"),
        ("stopping a process with SIGTSTP", " = 0"),
        ("setsockopt(SO_RCVLOWAT)", ": Protocol not available"),
        ("getsockopt(TCP_REPAIR)", ": Protocol not available"),
        ("setsockopt(option 999 of level 6)", ": Protocol not available"),
        ("MSG_OOB", ": Operation not supported"),
        ("setsockopt(SO_PASSCRED)", ": Protocol not available"),
        ("socket(AF_INET6, SOCK_STREAM, IPPROTO_SCTP)", ": Protocol not supported"),
        ("netlink(RTM_GETNEIGH)", ": Operation not supported"),
        ("fcntl(F_SETOWN)", ": Invalid argument"),
        ("O_ASYNC or O_DIRECT for a pipe or a socket", ": Invalid argument"),
        ("pipe2(O_DIRECT)", ": Invalid argument"),
        ("splice", ": Invalid argument"),
        ("futex(FUTEX_LOCK_PI)", ": Function not implemented"),
    ];
    assert_eq!(log.output(), expected.map(|(name, result)| format!("{name}{result}")));
    assert_eq!(log.unsupported, BTreeSet::from(expected.map(|(name, _)| name.to_string())));
}
