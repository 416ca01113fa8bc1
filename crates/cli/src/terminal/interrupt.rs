//! Signals: the first one ends a campaign or a shrink cleanly, the second one ends the program at once.

use crate::Exit;
use seaworthy_campaign::StopFlag;
use signal_hook::consts::signal;
use signal_hook::flag;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};

/// Ctrl-C, `kill`, and the end of the terminal or the connection.
#[cfg(unix)]
const SIGNALS: [i32; 3] = [signal::SIGINT, signal::SIGTERM, signal::SIGHUP];
#[cfg(not(unix))]
const SIGNALS: [i32; 2] = [signal::SIGINT, signal::SIGTERM];

/// The flags that a signal sets. A handler cannot be removed, so they are registered only once.
struct Flags {
    stop: StopFlag,
    /// Whether the next signal ends the program.
    is_fatal: Arc<AtomicBool>,
}

static FLAGS: OnceLock<Flags> = OnceLock::new();

/// Registers the handlers. If the system refuses, signals kill the program as usual.
fn register() -> Flags {
    let stop = StopFlag::default();
    let is_fatal = Arc::new(AtomicBool::new(false));
    seaworthy_process::stop_waiting_when(Arc::clone(&stop.0));
    for number in SIGNALS.into_iter().filter(|number| !is_ignored(*number)) {
        let code = Exit::Interrupted as i32;
        // The order matters: the first signal must find the flag unset.
        let _ = flag::register_conditional_shutdown(number, code, Arc::clone(&is_fatal))
            .and_then(|_| flag::register(number, Arc::clone(&is_fatal)))
            .and_then(|_| flag::register(number, Arc::clone(&stop.0)));
    }
    Flags { stop, is_fatal }
}

/// Starts to handle signals, also after [`stop_listening`].
pub(crate) fn listen() -> StopFlag {
    let flags = FLAGS.get_or_init(register);
    flags.is_fatal.store(flags.stop.is_set(), Ordering::SeqCst);
    flags.stop.clone()
}

/// Lets the next signal end the program, once no partial result is left to keep.
pub(crate) fn stop_listening() {
    if let Some(flags) = FLAGS.get() {
        flags.is_fatal.store(true, Ordering::SeqCst);
    }
}

/// Returns whether a signal has asked the program to stop.
pub(crate) fn is_requested() -> bool {
    FLAGS.get().is_some_and(|flags| flags.stop.is_set())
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
        return number == signal::SIGHUP && !std::io::IsTerminal::is_terminal(&std::io::stderr());
        #[cfg(not(unix))]
        return false;
    };
    let mask = status.lines().find_map(|line| line.strip_prefix("SigIgn:"));
    let mask = mask.and_then(|mask| u64::from_str_radix(mask.trim(), 16).ok()).unwrap_or_default();
    mask >> (number - 1) & 1 == 1
}
