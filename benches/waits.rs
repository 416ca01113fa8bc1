//! How long a user of `fuzz` waits: the processor seconds at the find, at `FAIL`, at the replay line and at
//! the exit, for ten injected bugs. It needs Linux.
//!
//! `cargo bench --profile release --bench waits` prints a row for each bug, and the sums. Arguments are other
//! builds of `seaworthy`, which take turns with this one, or the names of other bugs.
#![expect(clippy::print_stdout, reason = "a benchmark prints its results")]

use std::io::{self, BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::process::Command;

const BUGS: [&str; 10] = [
    "vote_not_persisted",
    "duplicate_votes_counted",
    "pre_vote_not_refused",
    "truncate_on_any_append",
    "prev_term_not_compared",
    "commit_goes_back",
    "read_before_own_commit",
    "joint_is_new",
    "snapshot_never_done",
    "in_flight_not_counted",
];

/// How the lines begin whose times are measured.
const LINES: [&str; 3] = ["first failure", "FAIL", "replay:"];

/// The times of those lines and of the exit, in hundredths of a second.
type Times = [u64; 4];

/// Returns the user and system time of a process so far. Linux counts them in hundredths of a second.
fn processor_time(process: u32) -> io::Result<u64> {
    let status = std::fs::read_to_string(format!("/proc/{process}/stat"))?;
    // The name of the program may contain spaces.
    let fields = status.rsplit(')').next().unwrap_or_default().split_whitespace();
    fields.skip(11).take(2).map(|field| field.parse::<u64>().map_err(io::Error::other)).sum()
}

/// Runs a campaign in an empty directory, and reads both of its outputs as a terminal would.
fn measure(program: &Path, bug: &str) -> io::Result<Times> {
    let directory = tempfile::tempdir()?;
    let (reader, writer) = io::pipe()?;
    let mut child = Command::new(program)
        .args(["fuzz", "--seed", "1", "--jobs", "1", "--mutation", bug])
        .current_dir(directory.path())
        .stdout(writer.try_clone()?)
        .stderr(writer)
        .spawn()?;

    let mut times = [None; LINES.len()];
    for line in BufReader::new(reader).lines() {
        let line = line?;
        if let Some(index) = LINES.iter().position(|start| line.starts_with(start)) {
            times[index].get_or_insert(processor_time(child.id())?);
        }
    }
    // A process keeps its times until its parent has waited for it.
    let exit = processor_time(child.id())?;
    let status = child.wait()?;

    match (times, status.code()) {
        ([Some(find), Some(verdict), Some(replay)], Some(1)) => Ok([find, verdict, replay, exit]),
        _ => Err(io::Error::other(format!("{} has not reported {bug}: {status}", program.display()))),
    }
}

fn print_row(name: &str, program: &Path, times: Times) {
    let cells = times.map(|time| format!("{}.{:02}", time / 100, time % 100));
    println!("| {name} | {} | {} |", program.display(), cells.join(" | "));
}

fn main() -> io::Result<()> {
    let mut programs = vec![PathBuf::from(env!("CARGO_BIN_EXE_seaworthy"))];
    let mut bugs = Vec::new();
    for argument in std::env::args().skip(1).filter(|argument| argument != "--bench") {
        if Path::new(&argument).is_file() {
            programs.push(std::path::absolute(argument)?);
        } else {
            bugs.push(argument);
        }
    }
    if bugs.is_empty() {
        bugs.extend(BUGS.map(String::from));
    }

    println!("| bug | program | find | `FAIL` | replay line | exit |\n|---|---|---|---|---|---|");
    let mut sums = vec![Times::default(); programs.len()];
    for bug in &bugs {
        for (program, sum) in programs.iter().zip(&mut sums) {
            let times = measure(program, bug)?;
            print_row(&format!("`{bug}`"), program, times);
            *sum = core::array::from_fn(|index| sum[index] + times[index]);
        }
    }
    for (program, sum) in programs.iter().zip(sums) {
        print_row("all", program, sum);
    }
    Ok(())
}
