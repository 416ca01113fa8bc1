//! The run that a command works on: a scenario, a capsule, or a seed as a replay line has it.

use crate::capsule::Capsule;
use crate::cli::args::Overrides;
use crate::cli::files;
use crate::cli::nodes::{NodeArgs, Nodes, connection};
use crate::cli::output::Output;
use crate::cli::run::program;
use crate::cli::{Exit, Failure, capsules, replay};
use crate::execute::{self, Limits, Outcome, Unavailable};
use crate::fingerprint::Fingerprint;
use crate::fuzz::{self, Strategy};
use crate::report::Replay;
use crate::scenario::{Expect, Scenario, Seed};
use clap::Args;
use std::path::{Path, PathBuf};

/// The options that select a run. With them, every replay line also works with another command in place of `replay`.
#[derive(Args, Debug)]
#[command(next_help_heading = "Which run")]
pub(crate) struct SubjectArgs {
    /// Seed for a scenario [default: the one in the file]
    #[arg(long)]
    seed: Option<Seed>,
    #[command(flatten)]
    overrides: Overrides,
    /// Scenario for a seed [default: drawn from the seed, as by `fuzz`]
    #[arg(long, value_name = "FILE")]
    pub(crate) scenario: Option<PathBuf>,
    /// Strategy that drew the scenario from the seed [default: portfolio]
    #[arg(long, value_name = "NAME", conflicts_with = "scenario")]
    strategy: Option<Strategy>,
    /// Digest that the run must have, from its replay line
    #[arg(long)]
    digest: Option<Fingerprint>,
    /// Take the original run, not its minimal reproduction (`shrink` always does)
    #[arg(long)]
    pub(crate) whole: bool,
    #[command(flatten)]
    node: NodeArgs,
}

/// A run that has not been made yet.
pub(crate) struct Subject {
    pub(crate) scenario: Scenario,
    pub(crate) seed: u64,
    pub(crate) limits: Limits,
    pub(crate) replay: Replay,
    /// The capsule that holds the run, if any.
    pub(crate) capsule: Option<Capsule>,
}

/// Returns the seed that an argument stands for, unless a file has that name. It needs `0x`: a missing directory
/// `2024` must not pass as a seed.
pub(crate) fn seed_in(argument: &Path) -> Option<u64> {
    let seed: Seed = argument.to_str().filter(|text| text.starts_with("0x"))?.parse().ok()?;
    argument.symlink_metadata().is_err().then_some(seed.0)
}

/// Says that the run of an argument passes, and what to try.
pub(crate) fn no_violation(argument: &Path, seed: u64) -> String {
    let advice = match seed_in(argument) {
        Some(_) => "a seed needs all options of its `replay:` line, such as --mutation, --scenario or --node",
        None => "`run` draws the run, and `fuzz` tries other seeds",
    };
    format!("no violation with seed {}\n{advice}", Seed(seed))
}

/// Returns what it takes to replay a capsule.
pub(crate) fn replay_of(capsule: &Path) -> Replay {
    Replay {
        program: program(),
        capsule: Some(capsule.to_path_buf()),
        node: connection(),
        ..Replay::default()
    }
}

fn usage<T>(message: &str) -> Result<T, Failure> {
    Err(Failure::new(Exit::Usage, message))
}

impl SubjectArgs {
    /// Returns whether any of these options is set.
    pub(crate) const fn is_used(&self) -> bool {
        let Self { seed, overrides, scenario, strategy, digest, whole, node } = self;
        let selects = seed.is_some() || overrides.is_used() || scenario.is_some() || strategy.is_some();
        selects || digest.is_some() || *whole || node.is_used()
    }

    /// Returns the run that `argument` and these options select. A capsule must stay as it is.
    pub(crate) fn open(&self, argument: &Path, output: &mut Output) -> Result<Subject, Failure> {
        let subject = self.open_to_change(argument, output)?;
        if subject.capsule.is_some() && (self.seed.is_some() || self.overrides.is_used()) {
            return usage(
                "--seed, --mutation, --check-anyway and --strict need a scenario: a capsule has its own",
            );
        }
        Ok(subject)
    }

    /// Does the same, but lets `--seed` and `--mutation` change the run of a capsule.
    pub(crate) fn open_to_change(&self, argument: &Path, output: &mut Output) -> Result<Subject, Failure> {
        let nodes = Nodes::new(&self.node, output)?;
        let mut subject = match seed_in(argument) {
            Some(_) if self.seed.is_some() => return usage("--seed needs a scenario, but this is a seed"),
            Some(seed) => Subject::of_seed(
                seed,
                self.scenario.as_deref(),
                self.strategy,
                &self.overrides,
                &nodes,
                output,
            )?,
            None if self.scenario.is_some() || self.strategy.is_some() => {
                return usage("--scenario and --strategy need a seed, but this is a file");
            }
            None => self.read(argument, &nodes, output)?,
        };
        if self.whole && subject.capsule.is_none() && seed_in(argument).is_none() {
            return usage("--whole needs a capsule or a seed");
        }
        if self.digest.is_some() && subject.capsule.is_some() {
            return usage("--digest needs a scenario or a seed: a capsule has its own digests");
        }
        subject.seed = self.seed.map_or(subject.seed, |seed| seed.0);
        self.overrides.apply(&mut subject.scenario);
        if self.digest.is_some() {
            replay::compare(self.digest.as_ref(), &subject, &subject.run()?)?;
        }
        Ok(subject)
    }

    fn read(&self, path: &Path, nodes: &Nodes, output: &Output) -> Result<Subject, Failure> {
        if let Some(seed) =
            path.to_str().and_then(|text| text.parse::<Seed>().ok()).filter(|_| !path.exists())
        {
            return Err(Failure::file(path, format!("there is no such file; for the seed, write {seed}")));
        }
        let text = files::read_text(path)?;
        if Capsule::is_meant_by(&text) {
            return Ok(Subject::of_capsule(path, capsules::parse(path, &text, nodes)?, self.whole));
        }
        let mut scenario = files::parse(path, &text, output)?;
        nodes.fit(path, &mut scenario, self.overrides.mutation.as_ref())?;
        Ok(Subject::of_scenario(Some(path), scenario, &self.overrides, nodes))
    }
}

impl Subject {
    /// Returns the run of a scenario that fits its node.
    pub(crate) fn of_scenario(
        path: Option<&Path>,
        mut scenario: Scenario,
        overrides: &Overrides,
        nodes: &Nodes,
    ) -> Self {
        overrides.apply(&mut scenario);
        let replay = Replay {
            program: program(),
            scenario: path.map(Path::to_path_buf),
            mutation: overrides.mutation.clone(),
            check_anyway: overrides.check_anyway,
            strict: overrides.strict,
            node: nodes.arguments(scenario.implementation.as_deref()),
            ..Replay::default()
        };
        Self { seed: scenario.seed.0, limits: Limits::of(&scenario), scenario, replay, capsule: None }
    }

    /// Returns the run of a seed: with the scenario at `path`, or else with the one that `fuzz` draws from it.
    pub(crate) fn of_seed(
        seed: u64,
        path: Option<&Path>,
        strategy: Option<Strategy>,
        overrides: &Overrides,
        nodes: &Nodes,
        output: &Output,
    ) -> Result<Self, Failure> {
        if let Some(path) = path {
            let mut scenario = files::read(path, output)?;
            nodes.fit(path, &mut scenario, overrides.mutation.as_ref())?;
            return Ok(Self { seed, ..Self::of_scenario(Some(path), scenario, overrides, nodes) });
        }
        let strategy = strategy.unwrap_or_default();
        let mut scenario = fuzz::draw_for(strategy, seed, nodes.declaration());
        overrides.apply(&mut scenario);
        let drawn = Self::of_scenario(None, fuzz::explored(strategy, seed, scenario), overrides, nodes);
        Ok(Self { seed, limits: fuzz::LIMITS, replay: Replay { strategy, ..drawn.replay }, ..drawn })
    }

    /// Returns the minimal reproduction of a capsule; its original run if it has none, or if `whole` is set.
    pub(crate) fn of_capsule(path: &Path, capsule: Capsule, whole: bool) -> Self {
        let scenario = match &capsule.story {
            Some(reproduction) if !whole => reproduction.scenario.clone(),
            _ => Scenario { seed: capsule.seed, ..capsule.scenario.clone() },
        };
        let replay = replay_of(path);
        Self { seed: scenario.seed.0, limits: capsule.limits(), scenario, replay, capsule: Some(capsule) }
    }

    /// Makes the run.
    pub(crate) fn run(&self) -> Result<Outcome, Unavailable> {
        execute::Run::unchecked(&self.scenario).seed(self.seed).limits(self.limits).run()
    }

    /// Checks a capsule, and makes its violation a failure. A minimal reproduction expects it, and would pass.
    pub(crate) fn failing(mut self) -> Result<Self, Failure> {
        if let (Some(capsule), Some(path)) = (&self.capsule, &self.replay.capsule) {
            capsules::is_reproduced(path, capsule)?;
            self.scenario.expect = Expect::Pass;
        }
        Ok(self)
    }
}
