//! Checks a scenario for steps that do nothing in every run: for `run`, `fuzz` and `merge`.

use crate::Failure;
use crate::bundle::Bundle;
use crate::failures::kind::Examination;
use crate::failures::provisional::Announcer;
use crate::failures::saving::{self, SavedCapsule};
use crate::input::embedded;
use crate::terminal::output::Output;
use crate::terminal::progress::Progress;
use seaworthy_campaign::results::CampaignResults;
use seaworthy_campaign::{Accepted, FurtherRun, IdleCheck, IdleFinding, Sweep, scenario_of};
use seaworthy_failure::fingerprint::Fingerprint;
use seaworthy_failure::report::{self, Replay};
use seaworthy_failure::words::shown;
use seaworthy_fuzz::Strategy;
use seaworthy_outcome::StepEffects;
use seaworthy_runner::build::abilities;
use seaworthy_runner::{Limits, Unavailable};
use seaworthy_scenario::Scenario;
use std::path::{Path, PathBuf};

/// Returns whether a step that does nothing in every run fails a scenario.
pub(crate) fn applies_to(scenario: &Scenario) -> bool {
    !is_built_in(scenario) && IdleCheck::applies_to(scenario, Bundle::installed().examples)
}

/// Returns whether a scenario is inside the program. The examples of `check-node` have no files.
fn is_built_in(scenario: &Scenario) -> bool {
    scenario.file_path().is_some_and(|path| embedded::is_example(Path::new(path)))
}

fn begin<'a>(scenario: &'a Scenario, effects: &StepEffects, runs: u64) -> Option<IdleCheck<'a>> {
    if is_built_in(scenario) {
        return None;
    }
    IdleCheck::of(scenario, effects, runs, Bundle::installed().examples)
}

/// Tries the further seeds of a check. Announces them if each takes about a second.
fn conclude(
    check: IdleCheck<'_>,
    scenario: &Scenario,
    accepted: &Accepted,
    output: &mut Output,
) -> Result<Option<IdleFinding>, Unavailable> {
    let limits = Limits::of(scenario);
    let seeds = check.further_seeds();
    if seeds == 0 || !abilities(scenario).is_opaque {
        return check.conclude(limits, accepted, &|_| {});
    }

    output.info(&format!("a step did nothing; trying up to {seeds} further seeds"));
    let progress = Progress::of_search(Some(seeds), output);
    let announcer = Announcer::new(progress.line(), None, output);
    check.conclude(limits, accepted, &|failure| announcer.announce(failure))
}

/// Checks the scenario of a sweep, if some of its runs have passed and none has a new failure.
pub(crate) fn of_sweep(sweep: &Sweep<'_>, output: &mut Output) -> Result<Option<IdleFinding>, Unavailable> {
    let has_failed = sweep.failed() + sweep.count_without_verdict() > 0;
    if has_failed || sweep.passed == 0 || sweep.subject.capsule.is_some() {
        return Ok(None);
    }

    let scenario = &sweep.subject.scenario;
    let Some(check) = begin(scenario, &sweep.step_effects, sweep.runs()) else { return Ok(None) };
    conclude(check, scenario, sweep.known.accepted, output)
}

/// Why the scenario of a campaign does not pass, although the campaign has no new failure.
pub(crate) struct IdleFailure {
    /// The scenario, with the options of the campaign.
    pub(crate) scenario: Scenario,
    pub(crate) finding: IdleFinding,
    /// The capsule of the run of a further seed.
    pub(crate) capsule: Option<PathBuf>,
}

impl IdleFailure {
    /// Checks the scenario of a campaign, if it has one.
    pub(crate) fn of(
        results: &CampaignResults,
        examination: &Examination<'_>,
        output: &mut Output,
    ) -> Result<Option<Self>, Failure> {
        let Some(written) = examination.written else { return Ok(None) };
        let scenario = with_options(written, results);
        let Some(check) = begin_for(&scenario, results) else { return Ok(None) };
        let Some(finding) = conclude(check, &scenario, examination.accepted, output)? else {
            return Ok(None);
        };

        let mut capsule = None;
        if let IdleFinding::Run(run) = &finding {
            let FurtherRun { scenario, outcome, recordings } = &**run;
            let limits = Limits::of(scenario);
            let saved = saving::save_unshrunk(scenario, outcome, limits, recordings, None, examination.args)?;
            capsule = saved.and_then(|saved| SavedCapsule::of(saved, output).path);
        }
        Ok(Some(Self { scenario, finding, capsule }))
    }

    /// Returns whether that check makes runs, so that it needs the node of the campaign.
    pub(crate) fn needs_runs(results: &CampaignResults) -> bool {
        let Some(written) = &results.campaign().scenario else { return false };
        begin_for(&with_options(written, results), results).is_some_and(|check| check.further_seeds() > 0)
    }

    /// Returns the run of a further seed, if that is the reason.
    pub(crate) fn further_run(&self) -> Option<&FurtherRun> {
        match &self.finding {
            IdleFinding::Steps(_) => None,
            IdleFinding::Run(run) => Some(run),
        }
    }

    /// Returns whether that run has no verdict. Otherwise the campaign fails.
    pub(crate) fn lacks_verdict(&self) -> bool {
        self.further_run().is_some_and(|run| run.outcome.lacks_verdict())
    }

    /// Returns the printable lines of its report. The first one has the verdict.
    pub(crate) fn lines(&self, replay: &Replay) -> Vec<String> {
        let mut lines = self.finding_lines();
        lines.extend(self.replay_line(replay).map(|line| format!("replay: {line}")));
        lines
    }

    /// Returns those lines without the replay line.
    pub(crate) fn finding_lines(&self) -> Vec<String> {
        let run = match &self.finding {
            IdleFinding::Steps(idle) => return report::always_idle_lines(&self.scenario, idle),
            IdleFinding::Run(run) => run,
        };

        let mut lines = report::verdict_lines(&run.scenario, &run.outcome);
        lines.push(format!("  {}", IdleFinding::WHY_FURTHER));
        lines.extend(self.capsule.as_deref().map(|path| format!("capsule: {}", shown(path))));
        lines
    }

    /// Returns the command that replays the further run.
    pub(crate) fn replay_line(&self, replay: &Replay) -> Option<String> {
        let outcome = &self.further_run()?.outcome;
        // A line without the file would draw a scenario from the seed.
        replay.scenario.is_some().then(|| replay.line(outcome.seed, &Fingerprint::of(outcome)))
    }
}

/// Returns the scenario as the runs of its campaign have it, with the positions of its steps.
fn with_options(written: &Scenario, results: &CampaignResults) -> Scenario {
    let (scenario, _) = scenario_of(results.campaign(), Strategy::default(), written.seed.0);
    Scenario { source: written.source.clone(), ..scenario }
}

fn begin_for<'a>(scenario: &'a Scenario, results: &CampaignResults) -> Option<IdleCheck<'a>> {
    let mut effects = results.tally().step_effects;
    for accepted in results.failed() {
        effects.add_only_idle(accepted.idle_steps.iter().map(|runs| &runs.idle));
    }
    begin(scenario, &effects, results.runs())
}
