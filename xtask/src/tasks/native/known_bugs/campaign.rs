//! Runs one campaign for a given processor time, and notes when each of its runs failed.
//!
//! The program reports no processor times, so this module watches it from outside. A failure gets the time at
//! which the program first named it: in a notice if its signature is new, and otherwise in the results, at
//! the end of its chunk.

use crate::job::{Job, describe, output, read, write};
use crate::processor_time;
use anyhow::{Context, Result, ensure};
use serde_json::{Value, json};
use std::fs::File;
use std::io::Read;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

const RESULTS: &str = "results.ndjson";
const NOTICES: &str = "notices.txt";
const REPORT: &str = "report.json";

/// The last file that a campaign writes.
const TIMES: &str = "times.json";

const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// A campaign that has ended.
pub(super) struct Campaign {
    pub(super) seconds: u64,
    /// In the order of their times.
    pub(super) failures: Vec<FailedRun>,
}

/// A failed run or trial.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct FailedRun {
    /// The processor time of the campaign until it had found this failure.
    pub(super) seconds: u64,
    /// The arguments of `replay`.
    pub(super) arguments: String,
    pub(super) digest: String,
    /// The signatures of all its violations, as JSON.
    pub(super) signatures: String,
}

impl Campaign {
    /// Returns whether a folder keeps a campaign that has ended.
    pub(super) fn is_in(folder: &Path) -> bool {
        folder.join(TIMES).exists()
    }

    pub(super) fn read(folder: &Path) -> Result<Self> {
        let times = serde_json::from_str(&read(folder.join(TIMES))?)?;
        Self::parse(&times, &read(folder.join(RESULTS))?, &read(folder.join(NOTICES))?)
    }

    pub(super) fn parse(times: &Value, results: &str, notices: &str) -> Result<Self> {
        let time_of = |file: &str, line: usize| {
            times[file][line].as_u64().with_context(|| format!("{TIMES} lacks line {} of {file}", line + 1))
        };

        let mut failures: Vec<FailedRun> = Vec::new();
        for (index, line) in results.lines().enumerate() {
            let chunk = &serde_json::from_str::<Value>(line)?["chunk"];
            let lists = [&chunk["failed"], &chunk["trials"]["failed"]];
            for run in lists.into_iter().filter_map(Value::as_array).flatten() {
                let mut failure = FailedRun::parse(run, time_of(RESULTS, index)?)?;
                let replay = format!("replay {} --", failure.arguments);
                let names_it = |line: &str| line.contains(&replay) && line.contains(failure.short_digest());
                if let Some(notice) = notices.lines().position(names_it) {
                    failure.seconds = failure.seconds.min(time_of(NOTICES, notice)?);
                }
                // The results may hold a chunk twice, if its first version was cut short.
                if failures.iter().all(|other| other.arguments != failure.arguments) {
                    failures.push(failure);
                }
            }
        }

        failures.sort_by_key(|failure| failure.seconds);
        Ok(Self { seconds: times["seconds"].as_u64().context("the campaign has no time")?, failures })
    }
}

impl FailedRun {
    /// Returns the digest without its checkpoints.
    pub(super) fn short_digest(&self) -> &str {
        self.digest.split('@').next().unwrap_or_default()
    }

    fn parse(run: &Value, seconds: u64) -> Result<Self> {
        let text = |key: &str| run[key].as_str().with_context(|| format!("a failed run lacks `{key}`"));
        let trial = run["trial"].as_str().map(|trial| format!(" --trial {trial}")).unwrap_or_default();
        Ok(Self {
            seconds,
            arguments: format!("{}{trial}", text("seed")?),
            digest: text("digest")?.to_string(),
            signatures: json!([run["signature"], run["other_signatures"]]).to_string(),
        })
    }
}

/// Runs `fuzz` until it has used the processor time `limit`, and keeps its files in `folder`.
pub(super) fn run(job: &Job, mut fuzz: Command, folder: &Path, limit: Duration) -> Result<()> {
    // With `--time`, no number of failures ends a campaign.
    fuzz.args(["--time", "10000min", "--format", "json", "--results"]).arg(folder.join(RESULTS));
    fuzz.stdout(File::create(folder.join(REPORT))?).stderr(File::create(folder.join(NOTICES))?);
    job.say(format!("$ {}", describe(&fuzz)));
    let mut child = fuzz.spawn()?;

    let mut results = LineTimes::default();
    let mut notices = LineTimes::default();
    let mut used = Duration::ZERO;
    let mut is_stopped = false;
    loop {
        std::thread::sleep(POLL_INTERVAL);
        // A process that has ended keeps its times until `try_wait`.
        used = used.max(processor_time::of_tree(child.id())?);
        let has_ended = child.try_wait()?.is_some();
        results.update(&folder.join(RESULTS), used)?;
        notices.update(&folder.join(NOTICES), used)?;

        if has_ended {
            break;
        }
        if used >= limit && !is_stopped {
            // The program then stores the chunk in progress.
            output(job.command("sh", "-c").arg(format!("kill {}", child.id())))?;
            is_stopped = true;
        }
    }

    ensure!(is_stopped, "the campaign ended early:\n{}", read(folder.join(NOTICES))?);
    let times = json!({ "seconds": used.as_secs(), RESULTS: results.seconds, NOTICES: notices.seconds });
    write(folder.join(TIMES), times.to_string())
}

/// The time at which each line of a growing file was complete.
#[derive(Default)]
struct LineTimes {
    file: Option<File>,
    seconds: Vec<u64>,
}

impl LineTimes {
    fn update(&mut self, path: &Path, now: Duration) -> Result<()> {
        if self.file.is_none() {
            self.file = File::open(path).ok();
        }
        let mut added = Vec::new();
        if let Some(file) = &mut self.file {
            file.read_to_end(&mut added)?;
        }
        self.seconds.extend(added.iter().filter(|byte| **byte == b'\n').map(|_| now.as_secs()));
        Ok(())
    }
}
