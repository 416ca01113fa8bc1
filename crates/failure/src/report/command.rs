//! The commands that repeat a run, quoted for a shell.

use super::shell::{Shell, quoted};
use crate::fingerprint::Fingerprint;
use seaworthy_fuzz::trials::Trial;
use seaworthy_fuzz::{FaultKinds, Strategy};
use seaworthy_outcome::Outcome;
use seaworthy_record::violation::Violation;
use seaworthy_scenario::Seed;
use std::path::{Path, PathBuf};

/// A way to look into a failed run, which the command line and Rust tests both offer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Tool {
    /// Lists the events that have led to the failure.
    Explain,
    /// Opens the debugger.
    Debug,
}

impl Tool {
    /// Both tools, in the order of their lines.
    pub const ALL: &[Self] = &[Self::Explain, Self::Debug];

    /// Returns the tools that a run offers. An explanation needs a finding, and the debugger a verdict.
    #[must_use]
    pub fn all_for(outcome: &Outcome) -> &'static [Self] {
        if outcome.verdict.as_expected() {
            return &[];
        }
        outcome.violation().map_or(&[Self::Debug], Self::for_finding)
    }

    /// Returns the tools for a violation, or for the reason why a run has no verdict.
    #[must_use]
    pub fn for_finding(finding: &Violation) -> &'static [Self] {
        if finding.hindrance().is_some() { &[Self::Explain] } else { Self::ALL }
    }

    /// Returns its command on the command line.
    #[must_use]
    pub const fn verb(self) -> &'static str {
        match self {
            Self::Explain => "explain",
            Self::Debug => "debug",
        }
    }

    /// Returns the variable that starts it in a Rust test.
    #[must_use]
    pub const fn variable(self) -> &'static str {
        match self {
            Self::Explain => "SEAWORTHY_EXPLAIN",
            Self::Debug => "SEAWORTHY_DEBUG",
        }
    }

    /// Returns the line that offers a command for it.
    #[must_use]
    pub fn line(self, command: &str) -> String {
        format!("{}: {command}", self.verb())
    }
}

/// What it takes to replay a run.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Replay {
    /// The program name.
    pub program: String,
    /// The scenario file; none if the scenario was drawn from the seed.
    pub scenario: Option<PathBuf>,
    /// The strategy that drew the scenario from the seed.
    pub strategy: Strategy,
    /// The trial that has changed that scenario.
    pub trial: Option<Trial>,
    /// The injected bug from the command line.
    pub mutation: Option<String>,
    /// Whether the command line has `--beyond-model`.
    pub beyond_model: bool,
    /// The kinds of fault that the command line or the project file has chosen.
    pub faults: Option<FaultKinds>,
    /// Whether the command line has `--check-anyway`.
    pub check_anyway: bool,
    /// Whether the command line has `--check-steps`.
    pub check_steps: bool,
    /// Whether the command line has `--strict`.
    pub strict: bool,
    /// The arguments that choose the Raft implementation.
    pub node: Vec<String>,
    /// The capsule that holds the run. It replaces the seed and everything that selects a scenario.
    pub capsule: Option<PathBuf>,
}

impl Replay {
    /// Returns the command that replays the run.
    #[must_use]
    pub fn line(&self, seed: u64, digest: &Fingerprint) -> String {
        if self.capsule.is_some() {
            return self.command("replay", None);
        }
        let file = self.scenario.iter().flat_map(|path| ["--scenario".to_string(), argument(path)]);
        let words: Vec<String> = self.seed_words(seed).into_iter().chain(file).collect();
        format!("{} --digest {digest}", self.with_options("replay", words))
    }

    /// Returns another command for the run, such as `explain`. Without a seed, it is for the file or the
    /// search as a whole.
    #[must_use]
    pub fn command(&self, verb: &str, seed: Option<u64>) -> String {
        let words = match (&self.capsule, &self.scenario, seed) {
            (Some(path), ..) | (None, Some(path), None) => vec![argument(path)],
            (None, Some(path), Some(seed)) => {
                vec![argument(path), "--seed".to_string(), Seed(seed).to_string()]
            }
            (None, None, seed) => seed.map(|seed| self.seed_words(seed)).unwrap_or_default(),
        };
        self.with_options(verb, words)
    }

    /// Returns the lines that offer these tools for the run.
    #[must_use]
    pub fn inspection_lines(&self, tools: &[Tool], seed: Option<u64>) -> Vec<String> {
        tools.iter().map(|tool| tool.line(&self.command(tool.verb(), seed))).collect()
    }

    fn seed_words(&self, seed: u64) -> Vec<String> {
        let trial = self.trial.iter().flat_map(|trial| ["--trial".to_string(), trial.to_string()]);
        [Seed(seed).to_string()].into_iter().chain(trial).collect()
    }

    fn with_options(&self, verb: &str, subject: Vec<String>) -> String {
        let mut words = [vec![verb.to_string()], subject].concat();
        if self.capsule.is_none() && self.strategy != Strategy::default() {
            words.extend(["--strategy".to_string(), self.strategy.to_string()]);
        }
        words.extend(self.node.iter().cloned());
        if self.capsule.is_none() {
            words.extend(self.mutation.iter().flat_map(|bug| ["--mutation".to_string(), bug.clone()]));
            words.extend(self.beyond_model.then(|| "--beyond-model".to_string()));
            words.extend(self.faults.iter().flat_map(|kinds| ["--faults".to_string(), kinds.to_string()]));
            words.extend(self.check_anyway.then(|| "--check-anyway".to_string()));
            words.extend(self.check_steps.then(|| "--check-steps".to_string()));
            words.extend(self.strict.then(|| "--strict".to_string()));
        }
        let arguments = Vec::from_iter(words.iter().map(|word| quoted(word)));
        format!("{} {}", Shell::LOCAL.program(&self.program), arguments.join(" "))
    }
}

/// Returns a path that cannot be read as an option or a seed.
pub fn argument(path: &Path) -> String {
    let path = path.to_string_lossy();
    let here = if path.starts_with('-') || !path.contains(['.', '/', ':']) { "./" } else { "" };
    format!("{here}{path}")
}
