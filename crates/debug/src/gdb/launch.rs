//! Starts gdb, and waits for its end.
//!
//! At a terminal, gdb takes the terminal over. Otherwise it executes only the commands among its options, and
//! its output becomes a part of our answer. It connects through a socket in a folder that only this user can
//! enter.

use rustix::termios::{OptionalActions, Termios, tcgetattr, tcsetattr};
use seaworthy_record::text::escaped;
use sim_core::program::tracing::StoppedProgram;
use std::ffi::{OsStr, OsString};
use std::fs::{self, File, Permissions};
use std::io::{self, ErrorKind, IsTerminal};
use std::os::unix::fs::{PermissionsExt, symlink};
use std::os::unix::net::{UnixListener, UnixStream};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, LazyLock};
use std::time::Duration;
use tempfile::TempDir;

/// The names in gdb's folder.
const SOCKET: &str = "socket";
const OUTPUT: &str = "output";
const COPIES: &str = "copies";

/// The folder of an image that holds separate debug information.
const DEBUG_FILES: &str = "usr/lib/debug";

/// What gdb must know before it connects. The last three give clearer errors than our refusals.
const SETTINGS: [&str; 7] = [
    "set sysroot",
    "set remotetimeout 600",
    "set can-use-hw-watchpoints 0",
    "set breakpoint pending on",
    "set may-write-memory off",
    "set may-write-registers off",
    "set may-call-functions off",
];

/// Whether Ctrl-C ends this program, as it does without a handler. A terminal sends it to gdb and to us.
static ENDS_ON_INTERRUPT: LazyLock<Arc<AtomicBool>> = LazyLock::new(|| {
    let flag = Arc::new(AtomicBool::new(true));
    // If the system refuses, Ctrl-C ends the whole session.
    let _ = signal_hook::flag::register_conditional_default(signal_hook::consts::SIGINT, flag.clone());
    flag
});

/// The command line that the user has given.
pub(super) struct GdbCommand {
    pub(super) program: String,
    pub(super) options: Vec<String>,
}

/// A gdb that has started.
pub(super) struct Gdb {
    child: Child,
    folder: TempDir,
    has_terminal: bool,
    /// The modes of the terminal before it started. A gdb that is killed leaves its own, without echo.
    modes: Option<Termios>,
}

fn joined(command: &str, argument: &OsStr) -> OsString {
    [OsStr::new(command), argument].join(OsStr::new(" "))
}

impl GdbCommand {
    /// Starts gdb on a process, and returns it with its connection.
    pub(super) fn start(&self, stopped: &StoppedProgram) -> Result<(Gdb, UnixStream), String> {
        let program = &self.program;
        let no_socket = |error: io::Error| format!("cannot make a socket for gdb; check TMPDIR: {error}");
        let folder = tempfile::Builder::new().permissions(Permissions::from_mode(0o700)).tempdir();
        let folder = folder.map_err(no_socket)?;
        let listener = UnixListener::bind(folder.path().join(SOCKET)).map_err(no_socket)?;

        let has_terminal = io::stdin().is_terminal() && io::stdout().is_terminal();
        let modes = if has_terminal { tcgetattr(io::stdin()).ok() } else { None };
        let child = self.spawn(stopped, folder.path(), has_terminal).map_err(|error| match error.kind() {
            ErrorKind::NotFound => format!("`{program}` is not on the PATH; install it first"),
            _ => format!("`{program}` cannot start: {error}"),
        })?;
        if has_terminal {
            ENDS_ON_INTERRUPT.store(false, Ordering::Relaxed);
        }

        let mut gdb = Gdb { child, folder, has_terminal, modes };
        match gdb.accept(&listener).map_err(no_socket)? {
            Some(socket) => Ok((gdb, socket)),
            None => {
                Err(format!("`{program}` has ended before it attached\n{}", gdb.wait()?).trim_end().into())
            }
        }
    }

    fn spawn(&self, stopped: &StoppedProgram, folder: &Path, has_terminal: bool) -> io::Result<Child> {
        let mut command = Command::new(&self.program);
        command.arg("-quiet").args(&stopped.file);
        for setting in SETTINGS {
            command.args(["-iex", setting]);
        }

        if stopped.image.is_some() || !stopped.copies.is_empty() {
            // Below an image itself, gdb would follow absolute links to the real system. Our folder has no
            // libraries at their paths, so gdb takes them all from the search path.
            command.arg("-iex").arg(joined("set sysroot", folder.as_os_str()));
        }
        if let Some(image) = &stopped.image {
            command.arg("-iex").arg(joined("set debug-file-directory", image.join(DEBUG_FILES).as_os_str()));
        }

        let copies = folder.join(COPIES);
        fs::create_dir(&copies)?;
        for (name, copy) in &stopped.copies {
            symlink(copy, copies.join(name))?;
        }

        let folders =
            Vec::from_iter(stopped.folders.iter().chain([&copies]).map(|folder| folder.as_os_str()));
        command.arg("-iex").arg(joined("set solib-search-path", &folders.join(OsStr::new(":"))));
        command.arg("-ex").arg(joined("target remote", folder.join(SOCKET).as_os_str()));
        command.args(["-ex", "monitor where"]);

        if !has_terminal {
            let output = File::create(folder.join(OUTPUT))?;
            command.arg("-batch").stdin(Stdio::null()).stdout(output.try_clone()?).stderr(output);
        }
        command.args(&self.options).spawn()
    }
}

impl Gdb {
    /// Waits until it has connected, or has ended.
    #[expect(clippy::disallowed_methods, reason = "the run stands still while gdb reads its symbols")]
    fn accept(&mut self, listener: &UnixListener) -> io::Result<Option<UnixStream>> {
        listener.set_nonblocking(true)?;
        while self.child.try_wait()?.is_none() {
            match listener.accept() {
                Ok((socket, _)) => return Ok(Some(socket)),
                Err(error) if error.kind() == ErrorKind::WouldBlock => {}
                Err(error) => return Err(error),
            }
            std::thread::sleep(Duration::from_millis(20));
        }
        Ok(None)
    }

    /// Restores the terminal and lets Ctrl-C end this program again, if gdb has ended.
    pub(super) fn notice_end(&mut self) {
        if self.has_terminal && !matches!(self.child.try_wait(), Ok(None)) {
            if let Some(modes) = self.modes.take() {
                // The terminal may be gone, which the next prompt reports.
                let _ = tcsetattr(io::stdin(), OptionalActions::Now, &modes);
            }
            ENDS_ON_INTERRUPT.store(true, Ordering::Relaxed);
        }
    }

    /// Waits for its end. Returns what it has printed, unless it had the terminal.
    pub(super) fn wait(mut self) -> Result<String, String> {
        self.child.wait().map_err(|error| format!("cannot wait for gdb: {error}"))?;

        let output = fs::read(self.folder.path().join(OUTPUT)).unwrap_or_default();
        let output = String::from_utf8_lossy(&output).replace('\t', "  ");
        Ok(output.lines().map(|line| escaped(line) + "\n").collect())
    }
}

impl Drop for Gdb {
    fn drop(&mut self) {
        // Both do nothing if it has ended.
        let _ = self.child.kill();
        let _ = self.child.wait();
        self.notice_end();
    }
}

#[cfg(test)]
mod tests {
    use super::{GdbCommand, OUTPUT, StoppedProgram};

    #[test]
    fn only_an_image_replaces_the_debug_files_of_the_system() {
        let arguments = |image: Option<&str>| {
            let stopped = StoppedProgram {
                file: None,
                folders: vec!["/mounted/usr/lib/debug".into()],
                image: image.map(Into::into),
                copies: Vec::new(),
                code: Vec::new(),
                auxiliary: Vec::new(),
                threads: Vec::new(),
                memory: Box::new(|_, _| 0),
            };
            let folder = tempfile::tempdir().unwrap();
            let echo = GdbCommand { program: "echo".into(), options: Vec::new() };
            echo.spawn(&stopped, folder.path(), false).unwrap().wait().unwrap();
            std::fs::read_to_string(folder.path().join(OUTPUT)).unwrap()
        };
        assert!(arguments(Some("/image")).contains("set debug-file-directory /image/usr/lib/debug"));
        assert!(!arguments(None).contains("debug-file-directory"));
    }
}
