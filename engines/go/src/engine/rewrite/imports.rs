//! The functions that a program may import. A module that imports any other is refused.

/// The module of the engine's own functions.
pub(in crate::engine) const HOST_MODULE: &str = "seaworthy";
/// The functions that `host::define` adds.
const HOST_FUNCTIONS: [&str; 10] =
    ["describe", "refuel", "resume", "visit", "dying", "die", "receive", "send", "identity", "reach"];

/// The module of the system calls.
pub(in crate::engine) const WASI_MODULE: &str = "wasi_snapshot_preview1";
/// The functions that `wasi::define` adds.
const WASI_FUNCTIONS: [&str; 4] = ["clock_time_get", "random_get", "proc_exit", "fd_write"];

/// Returns whether the engine has a function.
pub(super) fn is_offered(module: &str, name: &str) -> bool {
    match module {
        HOST_MODULE => HOST_FUNCTIONS.contains(&name),
        WASI_MODULE => WASI_FUNCTIONS.contains(&name),
        _ => false,
    }
}
