//! Compares the cost of system calls in the native engine with few and with many open descriptors.
//!
//! `cargo bench --profile dev --bench descriptors` runs `crowd.c` twice through `seaworthy exec`. For each
//! group of calls, it prints Seaworthy's processor time for one round, and the ratio. A call that scans the
//! other descriptors has a ratio far above 2. An argument names another build of `seaworthy` to measure. The
//! benchmark needs `cc`, and a machine that can run the native engine.
#![expect(clippy::print_stdout, reason = "a benchmark prints its results")]

use std::io::{self, BufRead as _, BufReader};
use std::path::Path;
use std::process::{Child, Command, Stdio};

/// The open descriptors of each of the ten kinds.
const FEW: u64 = 20;
const MANY: u64 = 2_000;

const ROUNDS: u64 = 1_000;

/// The name of each group of calls, and the nanoseconds of one round.
type Costs = Vec<(String, u64)>;

/// Returns the processor time of all threads of a process, in nanoseconds.
fn processor_time(process: u32) -> io::Result<u64> {
    let mut total = 0;
    for thread in std::fs::read_dir(format!("/proc/{process}/task"))? {
        let line = std::fs::read_to_string(thread?.path().join("schedstat"))?;
        total += line.split(' ').next().unwrap_or_default().parse::<u64>().map_err(io::Error::other)?;
    }
    Ok(total)
}

/// Reads the processor time at each line that the guest prints.
fn follow(child: &mut Child) -> io::Result<Costs> {
    let output = child.stdout.take().expect("the output is a pipe");
    let mut costs = Vec::new();
    let mut before = 0;
    for line in BufReader::new(output).lines() {
        let line = line?;
        if line == "end" {
            return Ok(costs);
        }

        let now = processor_time(child.id())?;
        if line != "begin" {
            costs.push((line, now.saturating_sub(before) / ROUNDS));
        }
        before = now;
    }
    Err(io::Error::other("the guest has ended early"))
}

fn measure(seaworthy: &str, guest: &Path, each: u64) -> io::Result<Costs> {
    let mut child = Command::new(seaworthy)
        .args(["exec", "--time-limit", "1h", "--"])
        .arg(guest)
        .args([each.to_string(), ROUNDS.to_string()])
        .stdout(Stdio::piped())
        .spawn()?;
    let costs = follow(&mut child);
    child.kill()?;
    child.wait()?;
    costs
}

fn main() -> io::Result<()> {
    let other = std::env::args().skip(1).find(|argument| argument != "--bench");
    let seaworthy = other.as_deref().unwrap_or(env!("CARGO_BIN_EXE_seaworthy"));
    let directory = tempfile::tempdir()?;
    let guest = directory.path().join("crowd");
    let source = concat!(env!("CARGO_MANIFEST_DIR"), "/benches/descriptors/crowd.c");
    if !Command::new("cc").args(["-O1", source, "-o"]).arg(&guest).status()?.success() {
        return Err(io::Error::other("cc cannot compile crowd.c"));
    }

    let few = measure(seaworthy, &guest, FEW)?;
    let many = measure(seaworthy, &guest, MANY)?;
    println!(
        "{:<40} {:>10} {:>10} {:>8}",
        "µs for a round, with open descriptors:",
        10 * FEW,
        10 * MANY,
        "ratio"
    );
    for ((calls, few), (_, many)) in few.into_iter().zip(many) {
        let tenths = 10 * many / few.max(1);
        println!("{calls:<40} {:>10} {:>10} {:>6}.{}", few / 1_000, many / 1_000, tenths / 10, tenths % 10);
    }
    Ok(())
}
