//! Time and memory of each command at 1, 10 and 100 times the usual size of its input.
//!
//! `cargo bench --bench limits` prints the limits of docs/performance.md, and a table of times. It runs
//! `seaworthy` on inputs that it writes into a temporary directory. `-- events` measures only the rows whose
//! command contains that word.
#![expect(
    clippy::print_stdout,
    clippy::print_stderr,
    clippy::disallowed_types,
    reason = "a benchmark measures wall time and prints it; nothing here decides a run"
)]

#[cfg(unix)]
mod inputs;
#[cfg(unix)]
#[path = "../../tests/it/manual/limits.rs"]
mod limits;
#[cfg(unix)]
mod measure;
#[cfg(unix)]
mod page;

#[cfg(unix)]
fn main() -> std::process::ExitCode {
    page::main()
}

#[cfg(not(unix))]
fn main() {}
