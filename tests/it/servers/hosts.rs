//! A host that lacks something gets advice. `forbid.c` makes one system call of our own program fail.

use super::Project;
use crate::support::{program, text};
use std::process::Command;
use test_host::needs;

/// The arguments of `forbid.c`, and the cause and the remedy that the error must name.
const RESTRICTIONS: [(&str, &str, &str); 8] = [
    ("310 -1 1", "`process_vm_readv`", "kernel.yama.ptrace_scope"),
    ("311 -1 1", "`process_vm_writev`", "--cap-add SYS_PTRACE"),
    ("436 -1 1", "`close_range`", "seccomp=unconfined"),
    ("319 -1 38", "`memfd_create`", "allow it in the profile"),
    ("317 -1 1", "`seccomp`", "allow it in the profile"),
    ("157 59 22", "PR_SET_SYSCALL_USER_DISPATCH", "virtual machine"),
    ("157 26 22", "PR_SET_TSC", "virtual machine"),
    ("319 -1 24", "Too many open files", "ulimit -n"),
];

#[test]
#[ignore = "slow"]
fn a_restricted_host_gets_the_cause_and_the_remedy() {
    needs!(native_engine);
    let project = Project::new("hosts", "");
    project.compile(include_str!("forbid.c"), "-o forbid");

    for (restriction, cause, remedy) in RESTRICTIONS {
        for arguments in ["exec -- true", "check-node"] {
            let mut command = Command::new(project.path().join("forbid"));
            command.args(restriction.split(' ')).arg(program().get_program()).args(arguments.split(' '));
            let output = command.current_dir(project.path()).output().unwrap();

            let error = text(&output.stdout) + &text(&output.stderr);
            assert_eq!(output.status.code(), Some(3), "{error}");
            assert!(error.contains(cause) && error.contains(remedy), "{error}");
            assert!(!error.contains("seaworthy.toml") && !error.contains("5.11"), "{error}");
        }
    }
}
