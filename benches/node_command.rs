//! What a node in a child process costs: the processor time of a campaign, against that of the program alone.
//!
//! `cargo bench --profile release --bench node_command -- "COMMAND"` records the events of a campaign with
//! `tee`. It then alternates between the campaign and the program that reads those events from a file, and
//! prints the medians. Further arguments are other builds of `seaworthy` to measure afterwards.
#![expect(clippy::print_stdout, reason = "a benchmark prints its results")]

#[cfg(unix)]
fn main() -> std::io::Result<()> {
    use nix::sys::resource::{UsageWho, getrusage};
    use nix::sys::time::TimeValLike;
    use std::io;
    use std::process::{Command, Stdio};

    const CAMPAIGN: &str = "fuzz --seed 1 --runs 100 --max-fail 100 --no-capsule --jobs 1 --node-timeout 60s";
    const ROUNDS: usize = 7;

    /// Returns the user and system time of a command and its children, in milliseconds.
    fn measure(command: &mut Command) -> io::Result<i64> {
        let spent = || {
            let usage = getrusage(UsageWho::RUSAGE_CHILDREN)?;
            io::Result::Ok((usage.user_time() + usage.system_time()).num_milliseconds())
        };
        let before = spent()?;
        let output = command.stdout(Stdio::null()).output()?;
        // A campaign that finds a failure exits with 1.
        if !matches!(output.status.code(), Some(0 | 1)) {
            return Err(io::Error::other(format!(
                "{command:?}: {}",
                String::from_utf8_lossy(&output.stderr)
            )));
        }
        Ok(spent()? - before)
    }

    fn median(mut values: Vec<i64>) -> i64 {
        values.sort_unstable();
        values[values.len() / 2]
    }

    let mut arguments = std::env::args().skip(1).filter(|argument| argument != "--bench");
    let node = arguments.next().unwrap_or_else(|| "python3 examples/python/raft.py --fixed".into());
    let directory = tempfile::tempdir()?;
    let events = directory.path().join("events");
    for program in std::iter::once(env!("CARGO_BIN_EXE_seaworthy").to_string()).chain(arguments) {
        let campaign = |node: &str| {
            measure(Command::new(&program).args(CAMPAIGN.split(' ')).args(["--node-command", node]))
        };
        campaign(&format!("tee '{}' | {node}", events.display()))?;
        let mut rounds = Vec::new();
        for _ in 0..ROUNDS {
            let alone = measure(Command::new("sh").args(["-c", &node]).stdin(std::fs::File::open(&events)?))?;
            rounds.push((alone.max(1), campaign(&node)?));
        }
        let of = |value: fn(&(i64, i64)) -> i64| median(rounds.iter().map(value).collect());
        let percent = of(|(alone, campaign)| 100 * campaign / alone);
        println!(
            "{program}: {} events; from a file {} ms, in the campaign {} ms; ratio {}.{:02}",
            std::fs::read_to_string(&events)?.lines().count(),
            of(|round| round.0),
            of(|round| round.1),
            percent / 100,
            percent % 100
        );
    }
    Ok(())
}

#[cfg(not(unix))]
fn main() {}
