//! Runs the default search on one mutant, and says how far the mutant got.

use crate::job::{Job, read, write};
use crate::processor_time;
use anyhow::{Context, Result, bail, ensure};
use serde_json::Value;
use std::collections::BTreeSet;
use std::fmt;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};

/// How many times the processor time of the unchanged library a mutant may use.
const SLOWDOWN_MAX: u64 = 4;

/// The processor seconds that a mutant may use besides. Seaworthy's watchdog needs 10 of them.
const SPARE_SECONDS: u64 = 12;

const MEMORY_MAX_KIB: u64 = 2 << 20;

/// The exit code of a wrong command line or project file.
const USAGE_ERROR: i32 = 2;

/// What a campaign shows of a mutant.
#[derive(Debug, PartialEq)]
pub(super) enum Stage {
    NotReached,
    /// It always decides like the library.
    NeverDiffers,
    /// It may decide differently, but every run keeps its digest.
    SameRuns,
    /// It changes runs, and they pass.
    OtherRuns,
    /// The campaign ends without a failure in its report, usually at our limit on time or memory.
    Killed(String),
    /// The campaign fails, for this reason.
    Detected(String),
}

/// The campaign on the unchanged library, with which each mutant is compared.
pub(super) struct Campaign<'a> {
    job: &'a Job<'a>,
    program: PathBuf,
    project: PathBuf,
    runs: u64,
    /// The argument of `ulimit -t`.
    seconds_max: String,
    digest: Value,
    /// The lines of `MUTANT_LOG`.
    log: BTreeSet<String>,
}

impl<'a> Campaign<'a> {
    /// Runs the unchanged library, which must pass.
    pub(super) fn new(job: &'a Job<'a>, program: &Path, project: &Path, runs: u64) -> Result<Self> {
        let mut campaign = Self {
            job,
            program: program.into(),
            project: project.into(),
            runs,
            seconds_max: "unlimited".into(),
            digest: Value::Null,
            log: BTreeSet::new(),
        };

        let log = job.temporary("log");
        write(&log, "")?;
        let start = processor_time::of_ended_children()?;
        let output = campaign.command().env("MUTANT_LOG", &log).output()?;
        let time = processor_time::of_ended_children()? - start;
        let report = parse(&output);
        let reason = failure(&report).unwrap_or_else(|| complaint(&output));
        ensure!(output.status.success(), "the library fails without a mutant: {reason}");
        job.say(format!("the unchanged library passes {runs} runs in {time:.1?} of processor time"));

        campaign.seconds_max = (SLOWDOWN_MAX * time.as_secs() + SPARE_SECONDS).to_string();
        campaign.digest = report.pointer("/tally/digest").context("the report has no digest")?.clone();
        campaign.log = read(log)?.lines().map(String::from).collect();
        Ok(campaign)
    }

    pub(super) fn try_mutant(&self, number: usize) -> Result<Stage> {
        if !self.log.contains(&format!("{number} differs")) {
            let is_reached = self.log.contains(&format!("{number} reached"));
            return Ok(if is_reached { Stage::NeverDiffers } else { Stage::NotReached });
        }

        let output = self.command().env("MUTANT", number.to_string()).output()?;
        let report = parse(&output);
        Ok(match output.status.code() {
            Some(0) if report["tally"]["digest"] == self.digest => Stage::SameRuns,
            Some(0) => Stage::OtherRuns,
            Some(USAGE_ERROR) if report.is_null() => bail!("mutant {number}: {}", complaint(&output)),
            _ => failure(&report).map_or_else(|| Stage::Killed(complaint(&output)), Stage::Detected),
        })
    }

    fn command(&self) -> Command {
        let limits = format!("ulimit -c 0; ulimit -v {MEMORY_MAX_KIB}; ulimit -t {}", self.seconds_max);
        let search = format!("fuzz --seed 1 --runs {} --jobs 1 --no-shrink --no-capsule", self.runs);

        let mut command = self.job.command("sh", "-c");
        command.arg(format!("{limits}; exec \"$0\" {search} --format json --project \"$1\""));
        command.arg(&self.program).arg(&self.project).current_dir(self.job.temporary(""));
        command.env_remove("MUTANT").env_remove("MUTANT_LOG");
        command
    }
}

/// Returns the report of a campaign, or null if it has printed none.
fn parse(output: &Output) -> Value {
    serde_json::from_slice(&output.stdout).unwrap_or_default()
}

/// Returns the failure in a report, in one line.
fn failure(report: &Value) -> Option<String> {
    match report["failures"][0]["signature"].as_str() {
        Some(signature) => Some(format!("run {}: {}", report["runs_done"], signature.replace('\n', " "))),
        None => report["runaway"]["message"].as_str().map(String::from),
    }
}

/// Says in one line how a campaign has ended without a failure.
fn complaint(output: &Output) -> String {
    let errors = String::from_utf8_lossy(&output.stderr);
    let line = errors.lines().find(|line| !line.starts_with("campaign seed")).unwrap_or_default();
    format!("{} {line}", output.status)
}

impl fmt::Display for Stage {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NotReached => write!(out, "missed: not reached"),
            Self::NeverDiffers => write!(out, "missed: never decides differently"),
            Self::SameRuns => write!(out, "missed: changes no run"),
            Self::OtherRuns => write!(out, "missed: changes runs"),
            Self::Killed(reason) => write!(out, "missed: ends without a report, {reason}"),
            Self::Detected(reason) => write!(out, "detected: {reason}"),
        }
    }
}
