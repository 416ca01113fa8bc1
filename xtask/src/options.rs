//! The command line.

use anyhow::{Context, Result, bail, ensure};
use std::path::PathBuf;

pub(crate) const USAGE: &str = "\
Usage: cargo xtask TASK... [OPTIONS]

Options:
  --size SIZE      gate, night or full: how many runs the checks make [default: the smallest of the tasks]
  --runs N         the number of runs of `campaign` [default: 100,000; full: 10,000,000],
                   of `figures` for each node, or of `mutants` for each mutant [default: 500]
  --seeds N        the most seeds with which `figures` runs each example scenario,
                   or the seeds of each server of `native` and `stores`
  --seed N         the seed of the campaigns of `known-bugs`, or of the sample of `mutants` [default: 1]
  --minutes N      the processor minutes of each campaign of `known-bugs` [default: 5 or 10, by version]
  --sample N       the number of mutants that `mutants` draws [default: 240]
  --mutant N,...   the mutants to try instead of a sample
  --commit COMMIT  let `mutants` measure this commit instead of the working tree
  --output PATH    the file of `playground`, or the directory of `dist`, `known-bugs` or `mutants`
  --only NODE      a node of `figures`, a server of `native`, `findings` or `stores`, a version of
                   `known-bugs` or `known-scenarios`, a package of `go-tests`, or a library of `mutants`;
                   repeatable [default: all]
  --built DIR      take the programs for the examples, the scorecard and the browser from this directory
  --again          also run the nightly tasks and the longest tests that have passed on the same files,
                   and repeat the campaigns that `known-bugs` has kept
  --install        install missing tools with apt-get, rustup or micromamba, and download servers
  --online         let `deny` fetch the database of security advisories
  --allow-missing  pass even if a task is skipped because a tool is missing

";

/// How much a check does.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Size {
    /// For every change: minutes, with the profile `gate`.
    Gate,
    /// For every night: more than two hours on two cores, with the release build.
    Night,
    /// Before a release: many more runs, with the `campaign` profile.
    Full,
}

impl Size {
    /// Chooses one of three values, for gate, night and full.
    pub(crate) fn pick<T: Copy>(self, values: [T; 3]) -> T {
        values[self as usize]
    }
}

#[derive(Debug, Default, PartialEq)]
pub(crate) struct Options {
    pub(crate) tasks: Vec<String>,
    pub(crate) size: Option<Size>,
    pub(crate) runs: Option<u64>,
    pub(crate) seeds: Option<u64>,
    pub(crate) seed: Option<u64>,
    pub(crate) minutes: Option<u64>,
    pub(crate) sample: Option<usize>,
    pub(crate) mutant: Vec<usize>,
    pub(crate) commit: Option<String>,
    pub(crate) output: Option<PathBuf>,
    pub(crate) only: Vec<String>,
    pub(crate) built: Option<PathBuf>,
    pub(crate) again: bool,
    pub(crate) install: bool,
    pub(crate) online: bool,
    pub(crate) allow_missing: bool,
}

impl Options {
    pub(crate) fn parse(arguments: &[&str]) -> Result<Self> {
        let mut options = Self::default();
        let mut arguments = arguments.iter().copied();
        while let Some(argument) = arguments.next() {
            let mut value = || arguments.next().with_context(|| format!("{argument} needs a value"));
            match argument {
                "--size" => {
                    options.size = Some(match value()? {
                        "gate" => Size::Gate,
                        "night" => Size::Night,
                        "full" => Size::Full,
                        other => bail!("expected gate, night or full after --size, found `{other}`"),
                    });
                }
                "--runs" => options.runs = Some(value()?.parse().context("--runs needs a number")?),
                "--seeds" => options.seeds = Some(value()?.parse().context("--seeds needs a number")?),
                "--seed" => options.seed = Some(value()?.parse().context("--seed needs a number")?),
                "--minutes" => options.minutes = Some(value()?.parse().context("--minutes needs a number")?),
                "--sample" => options.sample = Some(value()?.parse().context("--sample needs a number")?),
                "--mutant" => {
                    for number in value()?.split(',') {
                        options.mutant.push(number.parse().context("--mutant needs numbers")?);
                    }
                }
                "--commit" => options.commit = Some(value()?.to_string()),
                "--output" => options.output = Some(std::path::absolute(value()?)?),
                "--only" => options.only.push(value()?.to_string()),
                "--built" => options.built = Some(std::path::absolute(value()?)?),
                "--again" => options.again = true,
                "--install" => options.install = true,
                "--online" => options.online = true,
                "--allow-missing" => options.allow_missing = true,
                _ if argument.starts_with('-') => bail!("there is no option {argument}"),
                _ => options.tasks.push(argument.to_string()),
            }
        }

        ensure!(!options.tasks.is_empty(), "name a task");
        Ok(options)
    }

    /// Returns whether `--only` leaves this name in.
    pub(crate) fn selects(&self, name: &str) -> bool {
        self.only.is_empty() || self.only.iter().any(|only| only == name)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn options_may_stand_between_tasks() {
        let options = Options::parse(&["tests", "--size", "full", "campaign", "--runs", "7"]).unwrap();
        assert_eq!(options.tasks, ["tests", "campaign"]);
        assert_eq!((options.size, options.runs, options.install), (Some(Size::Full), Some(7), false));
    }

    #[test]
    fn wrong_arguments_are_refused() {
        let wrong: [&[&str]; 5] = [
            &["--install"],
            &["ci", "--size"],
            &["ci", "--size", "big"],
            &["ci", "--runs", "x"],
            &["ci", "-x"],
        ];
        for arguments in wrong {
            assert!(Options::parse(arguments).is_err(), "{arguments:?}");
        }
    }
}
