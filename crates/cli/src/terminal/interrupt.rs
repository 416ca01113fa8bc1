//! Signals: once a command has results to keep, the first one ends it cleanly. A later one ends the
//! program at once.

use crate::Exit;
use core::time::Duration;
use seaworthy_campaign::StopFlag;
use signal_hook::consts::signal;
use signal_hook::flag;
use std::io::{self, IsTerminal, Write};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, LazyLock, OnceLock};
use std::thread;

/// Ctrl-C, `kill`, and the end of the terminal or the connection.
#[cfg(unix)]
const SIGNALS: [i32; 3] = [signal::SIGINT, signal::SIGTERM, signal::SIGHUP];
#[cfg(not(unix))]
const SIGNALS: [i32; 2] = [signal::SIGINT, signal::SIGTERM];

/// The flag that a signal sets.
static STOP: LazyLock<StopFlag> = LazyLock::new(StopFlag::default);

/// Whether the next signal ends the program. A handler cannot be removed, so it is registered only once.
static IS_FATAL: OnceLock<Arc<AtomicBool>> = OnceLock::new();

/// Further signals count as the first one for at least this long, and at most twice as long. `timeout` sends
/// one to the program and one to its group.
const ECHO: Duration = Duration::from_millis(250);

/// How long a terminal stays silent after a signal, before it says how to end the wait.
const PATIENCE: Duration = Duration::from_secs(2);

/// Registers the handlers. If the system refuses, signals kill the program as usual.
fn register() -> Arc<AtomicBool> {
    let is_fatal = Arc::new(AtomicBool::new(false));
    let shared = Arc::clone(&is_fatal);
    if thread::Builder::new().name("signals".into()).spawn(move || allow_second_signal(&shared)).is_err() {
        return is_fatal;
    }

    seaworthy_process::stop_waiting_when(Arc::clone(&STOP.0));
    for number in SIGNALS.into_iter().filter(|number| !is_ignored(*number)) {
        let code = Exit::Interrupted as i32;
        let _ = flag::register_conditional_shutdown(number, code, Arc::clone(&is_fatal))
            .and_then(|_| flag::register(number, Arc::clone(&STOP.0)));
    }
    is_fatal
}

/// Waits for the first signal, and then lets another one end the program.
#[expect(clippy::disallowed_methods, reason = "signals come in real time, and decide no run")]
fn allow_second_signal(is_fatal: &AtomicBool) {
    while !is_requested() {
        thread::sleep(ECHO);
    }
    thread::sleep(ECHO);
    is_fatal.store(true, Ordering::SeqCst);

    thread::sleep(PATIENCE);
    if io::stderr().is_terminal() {
        // An error here could only be reported to the same stream.
        let _ = writeln!(io::stderr(), "finishing the work in progress; press Ctrl-C again to exit at once");
    }
}

/// Starts to handle signals.
pub(crate) fn listen() -> StopFlag {
    IS_FATAL.get_or_init(register);
    stop_flag()
}

/// Lets the next signal end the program, once no partial result is left to keep.
pub(crate) fn stop_listening() {
    if let Some(is_fatal) = IS_FATAL.get() {
        is_fatal.store(true, Ordering::SeqCst);
    }
}

/// Returns the flag that a signal sets after [`listen`].
pub(crate) fn stop_flag() -> StopFlag {
    STOP.clone()
}

/// Returns whether a signal has asked the program to stop.
pub(crate) fn is_requested() -> bool {
    STOP.is_set()
}

/// Lets a write beyond `ulimit -f` fail with an error, instead of killing the program.
pub(crate) fn survive_size_limit() {
    #[cfg(unix)]
    let _ = flag::register(signal::SIGXFSZ, Arc::default());
}

/// Returns whether the program was started with a signal ignored: `nohup` does this, and shells do it for
/// background jobs. Such a signal stays ignored.
fn is_ignored(number: i32) -> bool {
    let Ok(status) = std::fs::read_to_string("/proc/self/status") else {
        // Other systems have no such file. `nohup` never leaves standard error on a terminal.
        #[cfg(unix)]
        return number == signal::SIGHUP && !io::stderr().is_terminal();
        #[cfg(not(unix))]
        return false;
    };
    let mask = status.lines().find_map(|line| line.strip_prefix("SigIgn:"));
    let mask = mask.and_then(|mask| u64::from_str_radix(mask.trim(), 16).ok()).unwrap_or_default();
    mask >> (number - 1) & 1 == 1
}
