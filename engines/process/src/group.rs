//! Starts a command so that Ctrl-C does not reach it, and so that it ends with everything that it started.

use std::io;
use std::path::Path;
use std::process::{Child, Command, Stdio};

/// A shell command and the processes that it starts. Dropping it kills them.
pub(crate) struct Group {
    pub(crate) shell: Child,
    #[cfg(unix)]
    _guard: Guard,
}

/// Leads a new process group, and kills that group when its own input closes. So a program in an endless loop
/// ends even if Seaworthy is killed.
#[cfg(unix)]
struct Guard(Child);

#[cfg(unix)]
impl Drop for Guard {
    fn drop(&mut self) {
        // `wait` closes the input first.
        let _ = self.0.wait();
    }
}

impl Group {
    /// Starts a command with three pipes.
    #[cfg(unix)]
    pub(crate) fn spawn(command: &str, directory: Option<&Path>) -> io::Result<Self> {
        use std::os::unix::process::CommandExt;
        let mut guard = Command::new("/bin/sh");
        // A program that reads from the terminal stops its whole group. The guard must keep running.
        guard.args(["-c", "trap '' HUP INT TERM TSTP TTIN TTOU; read _; kill -s KILL 0"]).process_group(0);
        let guard = Guard(guard.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null()).spawn()?);
        let group = guard.0.id().cast_signed();
        let shell = piped(Command::new("/bin/sh").args(["-c", command]).process_group(group), directory)?;
        Ok(Self { shell, _guard: guard })
    }

    /// Starts a command with three pipes.
    #[cfg(windows)]
    pub(crate) fn spawn(command: &str, directory: Option<&Path>) -> io::Result<Self> {
        use std::os::windows::process::CommandExt;
        const CREATE_NEW_PROCESS_GROUP: u32 = 0x200;
        let arguments = format!("/S /C \"{command}\"");
        Ok(Self {
            shell: piped(
                Command::new("cmd").raw_arg(arguments).creation_flags(CREATE_NEW_PROCESS_GROUP),
                directory,
            )?,
        })
    }
}

fn piped(command: &mut Command, directory: Option<&Path>) -> io::Result<Child> {
    if let Some(directory) = directory {
        command.current_dir(directory);
    }
    // Python orders a set of strings differently in each process, unless this is set.
    command
        .env("PYTHONHASHSEED", "0")
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
}

impl Drop for Group {
    fn drop(&mut self) {
        #[cfg(windows)]
        let _ = Command::new("taskkill").args(["/T", "/F", "/PID", &self.shell.id().to_string()]).output();
        let _ = self.shell.kill().and_then(|()| self.shell.wait());
    }
}
