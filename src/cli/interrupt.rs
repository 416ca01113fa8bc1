//! Signals: the first one ends a campaign cleanly, the second one ends the program at once.

use crate::cli::Exit;
use crate::execute::Unavailable;
use signal_hook::consts::signal;
use signal_hook::flag;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, LazyLock, Once};

static REQUESTED: LazyLock<Arc<AtomicBool>> = LazyLock::new(Arc::default);
static INSTALL: Once = Once::new();

/// Ctrl-C, `kill`, and the end of the terminal or the connection.
#[cfg(unix)]
const SIGNALS: [i32; 3] = [signal::SIGINT, signal::SIGTERM, signal::SIGHUP];
#[cfg(not(unix))]
const SIGNALS: [i32; 2] = [signal::SIGINT, signal::SIGTERM];

/// Starts to handle signals. If the system refuses, they kill the program as usual.
pub(crate) fn listen() {
    INSTALL.call_once(|| {
        seaworthy_process::stop_waiting_when(Arc::clone(&REQUESTED));
        for number in SIGNALS.into_iter().filter(|number| !is_ignored(*number)) {
            let code = Exit::Interrupted as i32;
            // The order matters: the first signal must find the flag unset.
            let _ = flag::register_conditional_shutdown(number, code, Arc::clone(&REQUESTED))
                .and_then(|_| flag::register(number, Arc::clone(&REQUESTED)));
        }
    });
}

/// Lets a write beyond `ulimit -f` fail with an error, instead of killing the program.
pub(crate) fn survive_size_limit() {
    #[cfg(unix)]
    let _ = flag::register(signal::SIGXFSZ, Arc::default());
}

/// Returns whether the program was started with a signal ignored: `nohup` does this, and shells do it for background jobs. Such a
/// signal stays ignored.
fn is_ignored(number: i32) -> bool {
    let Ok(status) = std::fs::read_to_string("/proc/self/status") else {
        // Other systems have no such file. `nohup` never leaves standard error on a terminal.
        #[cfg(unix)]
        return number == signal::SIGHUP && !std::io::IsTerminal::is_terminal(&std::io::stderr());
        #[cfg(not(unix))]
        return false;
    };
    let mask = status.lines().find_map(|line| line.strip_prefix("SigIgn:"));
    let mask = mask.and_then(|mask| u64::from_str_radix(mask.trim(), 16).ok()).unwrap_or_default();
    mask >> (number - 1) & 1 == 1
}

/// Returns the result of a run, or `None` if its node was given up because it did not answer after a signal.
pub(crate) fn unless_abandoned<T>(result: Result<T, Unavailable>) -> Result<Option<T>, Unavailable> {
    result.map(Some).or_else(|error| if is_requested() { Ok(None) } else { Err(error) })
}

/// Returns whether a signal has asked the program to end.
pub(crate) fn is_requested() -> bool {
    REQUESTED.load(Ordering::Relaxed)
}
