//! One kind of failure of a campaign: has its shortest run replayed and saved, and describes it as text and
//! JSON. A kind of run without a verdict takes the same path, but is not shrunk.

pub(super) mod overview;
mod shrinking;

use super::{ReportInput, reach, replay_command};
use crate::Failure;
use crate::args::{Format, ReportOptions};
use crate::context::Context;
use crate::reports::capsules::{self, SavedCapsule};
use crate::reports::impact;
use crate::reports::play::verdict;
use crate::reports::provisional::save_unshrunk;
use crate::terminal::output::{Output, print_result};
use seaworthy_checker::violation::{Signature, Violation};
use seaworthy_failure::SIM_VERSION;
use seaworthy_failure::campaign_results::{Campaign, CampaignResults, FailedRun, Group};
use seaworthy_failure::capsule::{MinimalReproduction, stored_files};
use seaworthy_failure::fingerprint::Fingerprint;
use seaworthy_failure::recordings::Recordings;
use seaworthy_failure::report::{self, Conditions, Replay, Tool};
use seaworthy_failure::search::{Accepted, ReplayedFailure};
use seaworthy_failure::words::shown;
use seaworthy_runner::{Limits, Outcome, Verdict};
use seaworthy_scenario::{Expect, Scenario};
use seaworthy_text::escaped;
use seaworthy_view::Records;
use serde_json::{Value, json};
use shrinking::{defers_finding, find_impact, offer_shrink, shrink_and_write};

/// A kind of failure with its shortest run.
pub(crate) struct FailureKind<'a> {
    pub(crate) group: &'a Group<'a>,
    accepted: &'a Accepted,
    /// The run; none if the seed gives another run now, as for results of another `sim_version`.
    replayed: Option<ReplayedFailure>,
    replay: Replay,
    /// The command that replays it.
    pub(crate) line: String,
    pub(crate) saved: Option<SavedCapsule>,
    /// The run of its minimal reproduction, if an entry could be about it.
    minimal: Option<Box<FailedRun>>,
    /// The result of that run, for a server.
    minimal_outcome: Option<Outcome>,
    /// Whether a signal or the deadline has left its capsule without a fully shrunk run.
    is_shrink_unfinished: bool,
    /// The result of the search for its client-visible impact, if there was one.
    pub(super) impact: Option<impact::Report>,
}

impl<'a> FailureKind<'a> {
    /// Returns a kind of failure as the results describe it, without a replay.
    pub(super) fn recorded(group: &'a Group<'a>, replay: &Replay, accepted: &'a Accepted) -> Self {
        let replay = Replay { trial: group.shortest.trial.clone(), ..replay.clone() };
        let line = replay.line(group.shortest.seed.0, &group.shortest.digest);
        Self {
            group,
            accepted,
            replayed: None,
            replay,
            line,
            saved: None,
            minimal: None,
            minimal_outcome: None,
            is_shrink_unfinished: false,
            impact: None,
        }
    }

    /// Returns the violations of the run that are not accepted, if it was replayed. The first is that of
    /// the minimal reproduction, which the capsule and its page show.
    pub(crate) fn violations(&self) -> Vec<&Violation> {
        let all = self.replayed.iter().flat_map(|run| &run.outcome.violations);
        let shrunk = self.shrunk().map(|reproduction| &reproduction.violation);
        let all = shrunk.into_iter().chain(all.skip(shrunk.iter().len()));
        all.filter(|violation| !self.accepted.covers(self.group.shortest, Some(&violation.signature())))
            .collect()
    }

    /// Returns whether its runs have no verdict, and so are no failures.
    pub(super) fn lacks_verdict(&self) -> bool {
        self.group.shortest.lacks_verdict()
    }

    /// Returns the logs and the steps of its run, if that has no verdict.
    pub(super) fn logs_and_steps(&self) -> Vec<String> {
        let Some(run) = self.replayed.as_ref().filter(|run| run.outcome.lacks_verdict()) else {
            return Vec::new();
        };
        let mut lines = report::log_lines(&run.outcome, run.scenario.nodes);
        lines.extend(Conditions::of(&run.scenario, &run.outcome).iter().flat_map(Conditions::lines));
        lines
    }

    /// Returns the line about the targeted faults of its run, if that is a trial.
    pub(super) fn trial_line(&self) -> Option<String> {
        Some(format!("trial: {}", self.group.shortest.trial_in_words()?))
    }

    fn word(&self) -> &'static str {
        if self.lacks_verdict() { Verdict::Withheld.word() } else { Verdict::Failed.word() }
    }

    /// Returns the minimal reproduction, if reports describe it. A failed step is best described by its file.
    fn shrunk(&self) -> Option<&MinimalReproduction> {
        self.saved.as_ref()?.capsule.story.as_ref().filter(|it| !it.violation.is_failed_step())
    }

    /// Returns the entry that would accept the failure.
    pub(super) fn entry(&self, results: &CampaignResults) -> Option<String> {
        self.accepted.entry_for(self.group.shortest, self.minimal.as_deref(), Some(results))
    }

    /// Says why the entries with its signature do not accept the failure.
    pub(super) fn objections(&self) -> Vec<String> {
        self.accepted.objections(self.group.shortest)
    }

    /// Returns whether the first violation is accepted, and only a later one is new.
    fn begins_accepted(&self) -> bool {
        self.accepted.covers(self.group.shortest, self.group.shortest.signature.as_ref())
    }

    /// Returns the lines about the new violations of a run whose verdict describes an accepted one.
    fn later_violations(&self) -> Vec<String> {
        if !self.begins_accepted() {
            return Vec::new();
        }

        let line = |violation: &Violation| {
            let what = escaped(&violation.first_line());
            format!("the first violation is accepted, but this one is new: {}: {what}", violation.property)
        };
        self.violations().into_iter().map(line).collect()
    }

    /// Returns what is wrong in the run, in one line.
    pub(crate) fn what(&self) -> String {
        match self.violations().first() {
            Some(violation) => format!("{}: {}", violation.label(), violation.details()),
            None => {
                self.signature().unwrap_or("the scenario demands a violation, but there was none").to_string()
            }
        }
    }

    /// Returns the first new signature; none if an expected violation is missing.
    fn signature(&self) -> Option<&str> {
        self.accepted.new_signatures(self.group.shortest).first().copied().map(Signature::as_str)
    }

    /// Names the parts of the run, if it was replayed and its program has a choice.
    fn parts(&self) -> Option<String> {
        let scenario = &self.replayed.as_ref()?.scenario;
        let node = seaworthy_node::find(scenario.implementation.as_deref()?)?;
        node.declaration().chosen_parts(&scenario.program.settings)
    }

    /// Returns the failure as text. With `defers_finding`, only its first line and its replay line.
    fn text(&self, campaign: &Campaign, defers_finding: bool, output: &Output) -> String {
        let version = campaign.sim_version;
        match &self.replayed {
            Some(run) => {
                let notes = Vec::from_iter(self.trial_line().into_iter().chain(self.later_violations()));
                let text = verdict(&run.scenario, &self.replay, &run.outcome, &notes, output);
                let named =
                    Scenario { implementation: Some(campaign.node().to_string()), ..run.scenario.clone() };
                let first = report::verdict_lines(&named, &run.outcome).swap_remove(0);

                let replaced =
                    if defers_finding { report::verdict_lines(&run.scenario, &run.outcome).len() } else { 1 };
                let parts = self.parts().map(|parts| format!("  this run has {parts}"));
                let head = [first.as_str()].into_iter().chain(parts.as_deref());
                head.chain(text.lines().skip(replaced)).collect::<Vec<_>>().join("\n")
            }
            None => {
                let seed = self.group.shortest.full_seed();
                let record = self.group.shortest.record;
                let note = if version == SIM_VERSION {
                    "its replay gave another run, or was interrupted, so this report has no capsule"
                        .to_string()
                } else {
                    format!(
                        "this command needs the program that found the failure, with sim_version {version}"
                    )
                };
                let record = if self.lacks_verdict() { String::new() } else { format!(", record {record}") };
                format!(
                    "{} {}\n  seed {seed}{record}, on {}\n  {note}\nreplay: {}",
                    self.word(),
                    escaped(&self.what()),
                    escaped(campaign.node()),
                    self.line
                )
            }
        }
    }

    /// Returns the lines that explain and debug the failure, if this program can replay it.
    fn inspection_lines(&self, context: &Context) -> Vec<String> {
        let Some(run) = &self.replayed else { return Vec::new() };
        let capsule = self.saved.as_ref().and_then(|saved| saved.path.as_deref());
        let replay = capsule.map_or_else(|| self.replay.clone(), |path| context.replay_of(path));
        replay.inspection_lines(Tool::all_for(&run.outcome), Some(run.outcome.seed))
    }

    /// Returns the conditions of a server's minimal reproduction as JSON.
    fn minimal_conditions(&self) -> Option<Value> {
        let scenario = &self.saved.as_ref()?.capsule.story.as_ref()?.scenario;
        Some(Conditions::of(scenario, self.minimal_outcome.as_ref()?)?.json())
    }

    /// Returns the failure as JSON. What only a replay could show is null.
    pub(super) fn json(&self, campaign: &Campaign) -> Value {
        let mut run = match &self.replayed {
            Some(run) => report::run_json(&run.scenario, &run.outcome, &self.line),
            None => {
                let found = self.group.shortest;
                let scenario = campaign.scenario.as_ref();
                let violation = found.property.map(|property| {
                    let what = self.signature().and_then(|signature| signature.split_once(": "));
                    json!({
                        "property": property,
                        "record": found.record,
                        "at": null,
                        "node": null,
                        "what": what.map(|(_, what)| what),
                        "cause": null,
                    })
                });
                let name = match scenario {
                    Some(scenario) => scenario.name.clone(),
                    None => format!("fuzz_{}", campaign.strategy),
                };

                json!({
                    "name": name,
                    "implementation": campaign.implementation,
                    "seed": found.seed,
                    "verdict": self.word(),
                    "expected": scenario.map_or(Expect::Pass, |scenario| scenario.expect),
                    "violations": violation.into_iter().collect::<Vec<_>>(),
                    "voided": [],
                    "ended_ns": null,
                    "liveness_excused": null,
                    "records": found.digest.checkpoints.as_ref().map(|(records, _)| records),
                    "digest": format!("{:016x}", found.digest.digest),
                    "events": null,
                    "messages_sent": null,
                    "messages_delivered": null,
                    "replay": self.line,
                })
            }
        };

        if let Some(parts) = self.parts() {
            run["program"]["parts"] = parts.into();
        }

        if let Some(trial) = &self.group.shortest.trial {
            run["trial"] = json!(trial);
        }
        let saved = self.saved.as_ref();
        let capsule =
            saved.map(|SavedCapsule { capsule, path, .. }| capsules::about(path.as_deref(), capsule));
        run["capsule"] = capsule.unwrap_or_default();
        if let Some(conditions) = self.minimal_conditions() {
            run["capsule"]["story"]["server"] = conditions;
        }
        run["harm"] = self.impact.as_ref().map(impact::Report::json).unwrap_or_default();
        run
    }
}

/// Replays, saves, prints and shrinks the shortest run of a kind of failure.
pub(super) fn report_kind<'a>(
    group: &'a Group<'a>,
    results: &CampaignResults,
    input: &ReportInput<'a>,
    args: &ReportOptions,
    output: &mut Output,
) -> Result<FailureKind<'a>, Failure> {
    let mut one = replay(results.campaign(), input, group, output)?;
    // The run is saved before it is named, in case the program is killed while it shrinks.
    let saved = one.replayed.as_ref().map_or(Ok(None), |run| {
        // After a signal, a run that is too long to be recorded gets no capsule.
        let _watching = input.stop.is_set().then(|| input.stop.watch(&run.scenario));
        save_unshrunk(&run.scenario, &run.outcome, run.limits, &run.recordings, args)
    });

    let defers_finding = defers_finding(args, input, &one);
    if args.format == Format::Text {
        print_result(&one.text(results.campaign(), defers_finding, output), true, output)?;
    }
    if let Some(saved) = input.stop.unless_abandoned(saved)?.flatten() {
        shrink_and_write(saved, args, input, &mut one, output)?;
    }
    if args.format == Format::Text {
        print_saved(&one, results, &replay_command(results.campaign(), input), defers_finding, output)?;
    }
    offer_shrink(input, &one, output);

    one.impact = find_impact(args, input, &one, output)?;
    if args.format == Format::Text {
        print_impact_and_entry(&one, results, output)?;
        output.offer(&one.inspection_lines(input.nodes.context))?;
    }
    Ok(one)
}

/// Replays the shortest run of a kind of failure, which must be the same as before.
fn replay<'a>(
    campaign: &Campaign,
    input: &ReportInput<'a>,
    group: &'a Group<'a>,
    output: &mut Output,
) -> Result<FailureKind<'a>, Failure> {
    let found = group.shortest;
    let mut replay = Replay { trial: found.trial.clone(), ..replay_command(campaign, input) };
    let recordings = input.examples.recordings_of(found);
    if campaign.abilities().may_diverge && recordings.is_empty() && !input.stop.is_set() {
        let what = if found.lacks_verdict() { "run without a verdict" } else { "failure" };
        output.info(&format!("replaying the {what} with seed {}", found.full_seed()));
    }
    let Some(mut run) = ReplayedFailure::of(found, campaign, input.strategy, recordings, input.stop)? else {
        return Ok(FailureKind::recorded(group, &replay, input.accepted));
    };

    // Results do not hold the positions of the steps.
    if let Some(written) = input.written {
        run.scenario.attachments.clone_from(&written.attachments);
    }
    if campaign.scenario.as_ref().is_none_or(|file| file.mutation.is_none())
        && run.drop_needless_bug(input.stop)
    {
        output.warn(if found.lacks_verdict() {
            "warning: this run has no verdict without the injected bug either"
        } else {
            "warning: this run fails in the same way without the injected bug: the failure is the node's own"
        });
        replay.mutation = None;
    }
    let line = replay.line(found.seed.0, &Fingerprint::of(&run.outcome));
    Ok(FailureKind { replayed: Some(run), line, ..FailureKind::recorded(group, &replay, input.accepted) })
}

/// Prints what is wrong in the minimal reproduction, or without one in the whole run.
fn print_finding(one: &FailureKind<'_>, output: &mut Output) -> Result<(), Failure> {
    let Some(run) = &one.replayed else { return Ok(()) };
    let lines = if let Some(reproduction) = one.shrunk() {
        let scenario = Scenario { expect: Expect::Pass, ..reproduction.scenario.clone() };
        let outcome =
            one.minimal_outcome.clone().map_or_else(|| run.recordings.run(&scenario, run.limits), Ok)?;
        report::verdict_lines(&scenario, &outcome)
    } else {
        output.line("in the whole run, which was not shrunk:")?;
        report::verdict_lines(&run.scenario, &run.outcome)
    };
    Ok(output.line(&lines[1..].join("\n"))?)
}

/// Prints the stalls that a minimal reproduction needs.
fn print_stalls(
    scenario: &Scenario,
    limits: Limits,
    recordings: &Recordings,
    output: &mut Output,
) -> Result<(), Failure> {
    let outcome = recordings.run(scenario, limits)?;
    let Some(violation) = outcome.violation() else { return Ok(()) };
    let records = Records::whole(scenario.nodes, &outcome.happened.evidence);
    for line in records.last_stalls(violation, outcome.happened.stalls) {
        output.line(&format!("  {line}"))?;
    }
    Ok(())
}

/// Prints the other seeds of a kind of failure, its files, and a finding that was deferred.
fn print_saved(
    one: &FailureKind<'_>,
    results: &CampaignResults,
    of_campaign: &Replay,
    defers_finding: bool,
    output: &mut Output,
) -> Result<(), Failure> {
    if one.group.all.len() > 1 {
        let verb = if one.lacks_verdict() { "end" } else { "fail" };
        output.line(&format!(
            "{} {verb} in this way{}",
            reach::size(one.group),
            reach::seed_list(one.group)
        ))?;
        for feature in one.group.common_features(results) {
            output.line(&format!("  {feature}"))?;
        }
        for trial in reach::other_trials(one.group, of_campaign) {
            output.line(&format!("  {trial}"))?;
        }
    }

    if let Some(SavedCapsule { capsule, path, page }) = &one.saved {
        if let Some(path) = path {
            output.line(&format!("capsule: {}", shown(path)))?;
        }
        if let Some(files) = path.as_deref().and_then(stored_files) {
            let option = escaped(&format!("--use-files {}", report::quoted(&report::argument(&files))));
            output
                .line(&format!("stored files, which may hold secrets: on another machine, add {option}"))?;
        }
        if let Some(page) = page {
            output.line(&format!("HTML report: {}", shown(page)))?;
        }
        if let Some(logs) = path.as_deref().map(report::logs_of).filter(|logs| logs.is_dir()) {
            output.line(&format!("whole logs: {}", shown(&logs)))?;
        }
        if let Some(reproduction) = &capsule.story {
            output.line(&format!("minimal reproduction: {}", capsules::length(capsule, reproduction)))?;
            if let Some(run) = one.replayed.as_ref().filter(|run| run.outcome.happened.stalls > 0)
                && !defers_finding
            {
                print_stalls(&reproduction.scenario, capsule.limits(), &run.recordings, output)?;
            }
            if path.is_none() {
                output.raw(reproduction.scenario.to_text().as_bytes())?;
            }
        }
    }
    if defers_finding {
        print_finding(one, output)?;
    }
    if let Some(trial) = one.saved.as_ref().and_then(|saved| saved.capsule.milder_disk()) {
        output.line(&format!("  {}", report::milder_disk(trial)))?;
    }
    Ok(())
}

/// Prints the impact of a kind of failure, and the entry that would accept the failure.
fn print_impact_and_entry(
    one: &FailureKind<'_>,
    results: &CampaignResults,
    output: &mut Output,
) -> Result<(), Failure> {
    for line in one.impact.iter().flat_map(impact::Report::lines).chain(one.objections()) {
        output.line(&line)?;
    }
    Ok(capsules::print_entry(one.entry(results), one.lacks_verdict(), one.accepted, output)?)
}
