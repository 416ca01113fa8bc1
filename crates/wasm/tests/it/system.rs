//! What a program cannot have: a system call that is not simulated, and anything of the real machine.

use crate::linux::{command, on_one_node, printed};
use std::net::TcpListener;

#[test]
fn a_missing_system_call_is_an_error_of_the_tool_that_names_the_package() {
    let texts = [
        "linux needs system call 40 of linux/arm64 in syscall.Mount",
        "process_commands.go:15",
        "no failure",
    ];
    for arguments in ["run s.json", "run s.json --seeds 0..3", "shrink s.json"] {
        let ran = on_one_node(arguments, &command("mount")).ends(3, &texts);
        assert!(!ran.stdout.contains("FAIL"), "{ran:?}");
    }
    on_one_node("run s.json", &command("child")).ends(3, &["needs another process in os.StartProcess"]);
}

#[test]
#[cfg(unix)]
fn a_program_reaches_no_real_socket_file_or_environment() {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap();
    let file = tempfile::NamedTempFile::new().unwrap();

    let lines = printed(&command(&format!("outside {address} {}", file.path().display())));
    assert_eq!(lines[1], format!("true [] dial tcp {address}: connect: connection refused"));
    listener.set_nonblocking(true).unwrap();
    assert!(listener.accept().is_err());
}
