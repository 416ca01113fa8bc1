//! Runs a program once, and measures its time and memory.
//!
//! The system reports the peak memory of all children together. So a second process of this benchmark runs
//! each program, and has no other child.

use nix::sys::resource::{UsageWho, getrusage};
use std::io::{self, Write as _};
use std::process::{Command, ExitCode, Stdio};
use std::time::{Duration, Instant};

/// The first argument of the process that runs one program.
pub(crate) const ONE: &str = "--one";

/// What a program took.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Cost {
    pub(crate) time: Duration,
    pub(crate) kibibytes: u64,
    pub(crate) code: i32,
}

/// Runs the program with these arguments and this input, without showing what it prints.
pub(crate) fn run(program: &str, arguments: &[String], input: &str) -> io::Result<Cost> {
    let mut helper = Command::new(std::env::current_exe()?)
        .args([ONE, program])
        .args(arguments)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()?;
    if let Some(mut stdin) = helper.stdin.take() {
        stdin.write_all(input.as_bytes())?;
    }
    let output = helper.wait_with_output()?;
    let text = String::from_utf8_lossy(&output.stdout);
    let numbers: Vec<u64> = text.split_whitespace().filter_map(|word| word.parse().ok()).collect();
    let [micros, kibibytes, code] = numbers[..] else {
        return Err(io::Error::other(format!("{program} {arguments:?} was not measured: {text}")));
    };
    let code = i32::try_from(code).unwrap_or(i32::MAX);
    Ok(Cost { time: Duration::from_micros(micros), kibibytes, code })
}

/// Runs one program as the only child of this process, and prints microseconds, KiB and the exit code.
pub(crate) fn one(mut arguments: impl Iterator<Item = String>) -> ExitCode {
    let Some(program) = arguments.next() else { return ExitCode::from(2) };
    let begin = Instant::now();
    let status = Command::new(&program).args(arguments).stdout(Stdio::null()).stderr(Stdio::null()).status();
    let time = begin.elapsed();
    let (Ok(status), Ok(usage)) = (status, getrusage(UsageWho::RUSAGE_CHILDREN)) else {
        eprintln!("{program} cannot be run");
        return ExitCode::FAILURE;
    };
    println!("{} {} {}", time.as_micros(), usage.max_rss(), status.code().unwrap_or(255));
    ExitCode::SUCCESS
}
