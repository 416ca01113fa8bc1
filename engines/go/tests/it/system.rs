//! A program has a machine of its own. It cannot have a missing system call, or anything of the real machine.

use crate::linux::{PROGRAM, command, on_one_node, printed, printed_in};
use crate::support::{CommandOutput, Package, program, root};
use std::net::TcpListener;
use test_host::assert_omits;

#[test]
fn a_missing_system_call_is_an_error_of_the_tool_that_names_the_package() {
    let texts = [
        "linux needs system call 40 of linux/arm64 in syscall.Mount",
        "process_commands.go:15",
        "does not count as a node failure",
    ];
    for arguments in ["run s.json", "run s.json --seeds 0..3", "shrink s.json"] {
        let ran = on_one_node(arguments, &command("mount")).ends(3, &texts);
        assert_omits(&ran.stdout, &["FAIL"]);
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

#[test]
fn init_functions_see_the_name_the_address_and_the_process_id_of_their_node() {
    let ask = r#"{ "propose": { "to": 2, "command": "identity" } }, { "sleep": "1s" }"#;
    let steps = format!(r#"{ask}, {{ "reboot": 2 }}, {{ "sleep": "1s" }}, {ask}"#);
    let text = format!(
        r#"{{ "name": "s", "nodes": 3, "steps": [{steps}], "end": {{ "stop": "done" }},
        "may_do_nothing": ["propose"] }}"#
    );
    let package = Package::new(&[("s.json", &text)]);
    let mut run = program(package.path(), "run s.json --trace trace --go");
    CommandOutput::of(run.arg(root().join(PROGRAM))).ends(0, &[]);

    let lines = printed_in(&std::fs::read_to_string(package.path().join("trace")).unwrap());
    let ids: Vec<_> =
        lines.iter().filter_map(|line| line.strip_prefix("true node2[127.0.0.1/8 10.0.0.3/16]")).collect();
    assert!(matches!(ids[..], [first, second] if first != second), "{lines:?}");
}
