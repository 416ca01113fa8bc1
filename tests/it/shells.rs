//! Pastes a replay line into each shell of this system, with paths that need quotes.

use crate::support::{directory_with, program, text};
use std::env::consts::EXE_SUFFIX;
use std::process::Command;
use test_host::skipped;

/// The shells of this system. Every machine has the first.
const SHELLS: &[&str] = if cfg!(windows) { &["cmd", "powershell", "pwsh"] } else { &["sh", "bash"] };

const FILE: &str = "it's a&b (1).json";
const HASTY: &str = r#"{ "name": "hasty", "nodes": 3, "steps": [{ "assert": "single_leader" }] }"#;

/// Returns a shell that reads a line as if the user had typed it.
fn typing(shell: &str, line: &str) -> Command {
    let mut command = Command::new(shell);
    match shell {
        #[cfg(windows)]
        "cmd" => std::os::windows::process::CommandExt::raw_arg(&mut command, format!("/c {line}")),
        "powershell" | "pwsh" => command.args(["-Command", "Invoke-Expression $env:LINE"]).env("LINE", line),
        _ => command.args(["-c", line]),
    };
    command
}

#[test]
fn a_replay_line_works_in_each_shell_of_this_system() {
    let directory = directory_with("shells and spaces", &[(FILE, HASTY)]);
    let seaworthy = std::path::absolute(directory.join(format!("seaworthy{EXE_SUFFIX}"))).unwrap();
    std::fs::hard_link(program().get_program(), &seaworthy).unwrap();

    let failed = Command::new(seaworthy).args(["run", FILE]).current_dir(&directory).output().unwrap();
    let printed = text(&failed.stdout);
    let line = printed.lines().find_map(|line| line.strip_prefix("replay: ")).unwrap();

    for shell in SHELLS {
        // Wine has a `powershell` that does nothing.
        let works = typing(shell, "exit 7").output().is_ok_and(|output| output.status.code() == Some(7));
        if !works && *shell != SHELLS[0] {
            skipped(&format!("this machine has no {shell}"));
            continue;
        }

        let pasted = typing(shell, line).current_dir(&directory).output().unwrap();
        let replayed = String::from_utf8_lossy(&pasted.stdout);
        assert!(replayed.contains("reproduced: the digest is the same"), "{shell}: {line}\n{pasted:?}");
    }
}
