//! The run that a command works on: a scenario, a capsule, or a seed as a replay line has it.

use crate::args::{OverrideArgs, SubjectArgs};
use crate::context::Context;
use crate::edition::program;
use crate::input::files;
use crate::nodes::{Nodes, stored_files_advice};
use crate::terminal::output::Output;
use crate::{Exit, Failure};
use seaworthy_failure::capsule::{Answer, Capsule};
use seaworthy_failure::fingerprint::Fingerprint;
use seaworthy_failure::recordings::Recordings;
use seaworthy_failure::replay::{Overrides, Subject};
use seaworthy_failure::report::Replay;
use seaworthy_fuzz::trials::Trial;
use seaworthy_fuzz::{self as fuzz, ScopeError, Strategy};
use seaworthy_outcome::Outcome;
use seaworthy_record::text::escaped;
use seaworthy_runner::Limits;
use seaworthy_scenario::{Expect, Scenario, Seed};
use std::path::Path;

/// Returns the seed that an argument stands for, unless a file has that name. It needs `0x`: a missing
/// directory `2024` must not pass as a seed.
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

fn usage<T>(message: &str) -> Result<T, Failure> {
    Err(Failure::new(Exit::Usage, message))
}

impl SubjectArgs {
    /// Returns the run that `argument` and these options select. A capsule must stay as it is.
    pub(crate) fn open(
        &self,
        argument: &Path,
        context: &Context,
        output: &mut Output,
    ) -> Result<Subject, Failure> {
        let subject = self.open_to_change(argument, context, output)?;
        if subject.capsule.is_some() && (self.seed.is_some() || self.overrides.is_used()) {
            return usage(
                "--seed, --mutation, --check-anyway and --strict need a scenario: a capsule has its own",
            );
        }
        Ok(subject)
    }

    /// Does the same, but lets `--seed` and `--mutation` change the run of a capsule.
    pub(crate) fn open_to_change(
        &self,
        argument: &Path,
        context: &Context,
        output: &mut Output,
    ) -> Result<Subject, Failure> {
        let nodes = Nodes::new(&self.node, context, output)?.with_digest(self.digest.is_some());
        let mut subject = match seed_in(argument) {
            Some(_) if self.seed.is_some() => return usage("--seed needs a scenario, but this is a seed"),
            Some(seed) => of_line(self.digest.as_ref(), &self.overrides, |overrides| {
                of_seed(
                    seed,
                    self.scenario.as_deref(),
                    self.strategy,
                    self.trial.as_ref(),
                    overrides,
                    &nodes,
                    output,
                )
            })?,
            None if self.scenario.is_some() || self.strategy.is_some() => {
                return usage("--scenario and --strategy need a seed, but this is a file");
            }
            None if self.trial.is_some() => return usage("--trial needs a seed, but this is a file"),
            None => self.read(argument, &nodes, output)?,
        };

        if self.whole && subject.capsule.is_none() && seed_in(argument).is_none() {
            return usage("--whole needs a capsule or a seed");
        }
        if self.digest.is_some() && subject.capsule.is_some() {
            return usage("--digest needs a scenario or a seed: a capsule has its own digests");
        }

        if let Some(seed) = self.seed.filter(|seed| seed.0 != subject.seed) {
            subject.seed = seed.0;
            subject.scenario = subject.scenario.derived();
        }
        self.overrides.to_overrides().apply(&mut subject.scenario);
        if let Some(expected) = &self.digest {
            subject.compare(&subject.run()?, expected, &Recordings::default())?;
        }
        Ok(subject)
    }

    fn read(&self, path: &Path, nodes: &Nodes<'_>, output: &Output) -> Result<Subject, Failure> {
        if let Some(seed) = path.to_str().and_then(|text| text.parse::<Seed>().ok())
            && !path.exists()
        {
            return Err(Failure::file(path, format!("there is no such file; for the seed, write {seed}")));
        }
        self.overrides.misuse(false).map_or(Ok(()), usage)?;
        let text = files::read_text(path)?;
        if Capsule::is_meant_by(&text) {
            let capsule = files::parse_capsule(path, &text, nodes)?;
            return Ok(Subject::of_capsule(capsule, nodes.context.replay_of(path), self.whole));
        }
        let mut scenario = files::parse(path, &text, output)?;
        nodes.fit(path, &mut scenario, self.overrides.mutation.as_ref())?;
        Ok(of_scenario(Some(path), scenario, &self.overrides, nodes))
    }
}

/// Returns the run of a scenario that fits its node.
pub(crate) fn of_scenario(
    path: Option<&Path>,
    mut scenario: Scenario,
    overrides: &OverrideArgs,
    nodes: &Nodes<'_>,
) -> Subject {
    overrides.to_overrides().apply(&mut scenario);
    let replay = Replay {
        program: program(),
        scenario: path.map(Path::to_path_buf),
        mutation: overrides.mutation.clone(),
        beyond_model: overrides.beyond_model && path.is_none(),
        faults: overrides.faults,
        check_anyway: overrides.check_anyway,
        check_steps: overrides.check_steps,
        strict: overrides.strict,
        node: nodes.arguments(scenario.implementation.as_deref()),
        ..Replay::default()
    };
    Subject { seed: scenario.seed.0, limits: Limits::of(&scenario), scenario, replay, capsule: None }
}

/// Returns the run of a seed: with the scenario at `path`, or else with the one that `fuzz` draws from it.
pub(crate) fn of_seed(
    seed: u64,
    path: Option<&Path>,
    strategy: Option<Strategy>,
    trial: Option<&Trial>,
    overrides: &OverrideArgs,
    nodes: &Nodes<'_>,
    output: &Output,
) -> Result<Subject, Failure> {
    overrides.misuse(path.is_none()).map_or(Ok(()), usage)?;
    if let Some(path) = path {
        let mut scenario = files::read(path, output)?;
        nodes.fit(path, &mut scenario, overrides.mutation.as_ref())?;
        return Ok(Subject { seed, ..of_scenario(Some(path), scenario, overrides, nodes) });
    }

    let strategy = strategy.unwrap_or_default();
    let overrides = &OverrideArgs { faults: nodes.faults(overrides), ..overrides.clone() };
    let changes = overrides.to_overrides();
    check_faults(&changes, strategy)?;
    let mut scenario = changes.draw(strategy, seed, Some(nodes.declaration()?));
    if let Some(trial) = trial {
        scenario =
            trial.scenario(scenario, nodes.declaration()?).or_else(|error| usage(&error.to_string()))?;
    }

    let drawn = of_scenario(None, scenario, overrides, nodes);
    let limits = fuzz::limits_for(nodes.declaration()?);
    Ok(Subject { seed, limits, replay: Replay { strategy, trial: trial.cloned(), ..drawn.replay }, ..drawn })
}

/// Fails if a strategy needs a kind of fault that is left out.
pub(crate) fn check_faults(overrides: &Overrides, strategy: Strategy) -> Result<(), Failure> {
    match overrides.scope(strategy).check() {
        Ok(()) => Ok(()),
        Err(ScopeError::StrategyNeedsFault { kind, .. }) => {
            usage(&format!("--strategy {strategy} needs `{}` among the kinds of fault", kind.name()))
        }
        Err(other) => usage(&other.to_string()),
    }
}

/// Returns the run of a replay line. A line of a version without `--beyond-model` means those faults, and
/// only its digest shows that.
pub(crate) fn of_line(
    digest: Option<&Fingerprint>,
    overrides: &OverrideArgs,
    open: impl Fn(&OverrideArgs) -> Result<Subject, Failure>,
) -> Result<Subject, Failure> {
    let subject = open(overrides)?;
    let Some(digest) = digest else { return Ok(subject) };
    if subject.replay.scenario.is_some() || overrides.faults.is_some() {
        return Ok(subject);
    }

    let beyond = open(&OverrideArgs { beyond_model: true, ..overrides.clone() })?;
    let is_meant = beyond.scenario != subject.scenario
        && digest.check(&subject.run()?).is_err()
        && digest.check(&beyond.run()?).is_ok();
    Ok(if is_meant { beyond } else { subject })
}

/// Does what [`say_which_run`] does, and fails if a capsule contradicts its own run.
pub(crate) fn compare_with_capsule(
    subject: &Subject,
    outcome: &Outcome,
    output: &mut Output,
) -> Result<(), Failure> {
    if let (Some(capsule), Some(path)) = (&subject.capsule, &subject.replay.capsule)
        && capsule.contradicts(outcome)
    {
        let what = Answer::Edited { field: "violation" }.describe(capsule);
        return Err(Failure { exit: Exit::NotReproduced, ..Failure::file(path, what) });
    }
    say_which_run(subject, outcome, output);
    Ok(())
}

/// Says whether the run of a subject is the one that its capsule has recorded, if it has a capsule.
pub(crate) fn say_which_run(subject: &Subject, outcome: &Outcome, output: &mut Output) {
    let (Some(capsule), Some(path)) = (&subject.capsule, &subject.replay.capsule) else { return };
    let mut lines = Vec::from_iter(capsule.comparison(outcome).iter().map(|line| escaped(line)));
    lines.extend(changed_files(capsule, outcome, output).iter().map(|line| format!("  {line}")));
    if capsule.has_run(outcome) {
        return output.info(&lines.join("\n"));
    }

    lines.extend(stored_files_advice(path, &subject.replay.node).map(|advice| format!("  {advice}")));
    output.warn(&lines.join("\n"));
}

/// Returns a line for each file of a run that is not that of the capsule, if the user has passed `-v`.
pub(crate) fn changed_files(capsule: &Capsule, outcome: &Outcome, output: &Output) -> Vec<String> {
    let changed = output.verbose.then(|| outcome.files.changed_since(&capsule.files));
    changed.iter().flatten().map(|name| format!("differs: {}", escaped(name))).collect()
}

/// Checks a capsule, and makes its violation a failure. A minimal reproduction expects it, and would pass.
pub(crate) fn failing(mut subject: Subject) -> Result<Subject, Failure> {
    if let (Some(capsule), Some(path)) = (&subject.capsule, &subject.replay.capsule) {
        files::check_unedited(path, capsule)?;
        subject.scenario.expect = Expect::Pass;
    }
    Ok(subject)
}
