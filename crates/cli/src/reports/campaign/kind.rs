//! One kind of failure of a campaign: has its shortest run replayed and saved, and describes it as text and
//! JSON. A kind of run without a verdict takes the same path, but is not shrunk.

use super::{ReportInput, reach, replay_command};
use crate::Failure;
use crate::args::ReportOptions;
use crate::context::Context;
use crate::reports::capsules::{self, SavedCapsule};
use crate::reports::impact;
use crate::reports::play::verdict;
use crate::terminal::output::Output;
use seaworthy_checker::violation::{Signature, Violation};
use seaworthy_failure::SIM_VERSION;
use seaworthy_failure::campaign_results::{Campaign, CampaignResults, FailedRun, Group};
use seaworthy_failure::capsule::{Capsule, MinimalReproduction};
use seaworthy_failure::fingerprint::Fingerprint;
use seaworthy_failure::recordings::Recordings;
use seaworthy_failure::report::{self, Conditions, Replay, Tool};
use seaworthy_failure::save::{self, Destination};
use seaworthy_failure::search::{Accepted, ReplayedFailure, Review};
use seaworthy_failure::words::shown;
use seaworthy_runner::build::abilities;
use seaworthy_runner::{Limits, Verdict};
use seaworthy_scenario::{Expect, Scenario};
use seaworthy_text::escaped;
use seaworthy_view::Records;
use serde_json::{Value, json};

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
    pub(super) fn text(&self, campaign: &Campaign, defers_finding: bool, output: &Output) -> String {
        let version = campaign.sim_version;
        match &self.replayed {
            Some(run) => {
                let text =
                    verdict(&run.scenario, &self.replay, &run.outcome, &self.later_violations(), output);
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
                let FailedRun { seed, record, .. } = self.group.shortest;
                let note = if version == SIM_VERSION {
                    "its replay gave another run, or was interrupted, so there is no capsule".to_string()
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
    pub(super) fn inspection_lines(&self, context: &Context) -> Vec<String> {
        let Some(run) = &self.replayed else { return Vec::new() };
        let capsule = self.saved.as_ref().and_then(|saved| saved.path.as_deref());
        let replay = capsule.map_or_else(|| self.replay.clone(), |path| context.replay_of(path));
        replay.inspection_lines(Tool::all_for(&run.outcome), Some(run.outcome.seed))
    }

    /// Runs the minimal reproduction of a server, and returns its conditions as JSON.
    fn minimal_conditions(&self) -> Option<Value> {
        let run = self.replayed.as_ref().filter(|run| run.outcome.happened.server.is_some())?;
        let scenario = &self.saved.as_ref()?.capsule.story.as_ref()?.scenario;
        let outcome = run.recordings.run(scenario, run.limits).ok()?;
        Some(Conditions::of(scenario, &outcome)?.json())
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

/// Replays the shortest run of a kind of failure, which must be the same as before.
pub(super) fn replay<'a>(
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
        output.info(&format!("replaying the {what} with seed {}", found.seed));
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

/// Writes the capsule of a failure, unless `--no-capsule` is set. After a signal or the deadline it is not
/// shrunk, since that can take minutes.
pub(super) fn save(
    args: &ReportOptions,
    input: &ReportInput<'_>,
    one: &mut FailureKind<'_>,
    output: &mut Output,
) -> Result<(), Failure> {
    let Some(run) = &one.replayed else { return Ok(()) };
    if args.no_capsule {
        return Ok(());
    }

    let mut minimal = None;
    let mut is_unfinished = false;
    let shrink = |capsule: &mut Capsule| {
        let earlier = capsule.story.clone();
        if !shrinks(args, input, one) {
            is_unfinished = wants_shrink(args, one) && earlier.is_none();
            return Ok(());
        }
        match capsules::shrink_until(input.stop_condition(), capsule, &run.recordings, output) {
            // A replay has confirmed the whole run, and other kinds are still to be reported.
            Err(error) if abilities(&run.scenario).may_diverge => {
                output.warn(&format!("the failure was not shrunk: {error}"));
            }
            Err(error) => return Err(error),
            Ok(_) => {}
        }
        if input.stop_condition()() {
            // Half a shrink must not replace the result of an earlier one.
            is_unfinished = earlier.is_none();
            capsule.story = earlier.or_else(|| capsule.story.take());
        }

        let _watching = input.stop.watch(&run.scenario);
        match input.stop.unless_abandoned(input.accepted.review(capsule, &run.recordings))? {
            Some(Review::Kept(run)) => minimal = run,
            Some(Review::Removed) => {
                output.info("shrinking led to an accepted failure, so the capsule holds only the whole run");
            }
            None => {}
        }
        Ok(())
    };

    let heading = &capsules::headings(input.nodes.context);
    let destination = Destination { folder: &args.capsules, name: None, heading };
    // After a signal, a run that is too long to be recorded gets no capsule.
    let _watching = input.stop.is_set().then(|| input.stop.watch(&run.scenario));
    let saved = save::save(&run.scenario, &run.outcome, run.limits, &run.recordings, destination, shrink);
    let saved = input.stop.unless_abandoned(saved)?.flatten();
    one.saved = saved.map(|saved| SavedCapsule::of(saved, output));
    one.minimal = minimal;
    one.is_shrink_unfinished = is_unfinished;
    Ok(())
}

fn wants_shrink(args: &ReportOptions, one: &FailureKind<'_>) -> bool {
    // Shrinking keeps only the first violation.
    !args.no_shrink && !one.begins_accepted() && !one.lacks_verdict()
}

fn shrinks(args: &ReportOptions, input: &ReportInput<'_>, one: &FailureKind<'_>) -> bool {
    wants_shrink(args, one) && !input.stop_condition()()
}

/// Prints the command that shrinks a failure, if a signal or the deadline has prevented or ended that.
pub(super) fn offer_shrink(input: &ReportInput<'_>, one: &FailureKind<'_>, output: &mut Output) {
    let Some(SavedCapsule { capsule, path: Some(path), .. }) = &one.saved else { return };
    if one.is_shrink_unfinished {
        let why = if input.stop.is_set() { "interrupted before it could" } else { "no time is left to" };
        let further = if capsule.story.is_some() { " further" } else { "" };
        let command = input.nodes.context.replay_of(path).command("shrink", None);
        output.info(&format!("{why} shrink the failure{further}; to do that: {command}"));
    }
}

/// Returns whether the finding waits for the minimal reproduction, which has other nodes and indexes.
pub(super) fn defers_finding(args: &ReportOptions, input: &ReportInput<'_>, one: &FailureKind<'_>) -> bool {
    let violation = one.replayed.as_ref().and_then(|run| run.outcome.violation());
    !args.no_capsule && shrinks(args, input, one) && violation.is_some_and(|it| !it.is_failed_step())
}

/// Prints what is wrong in the minimal reproduction, or without one in the whole run.
fn print_finding(one: &FailureKind<'_>, output: &mut Output) -> Result<(), Failure> {
    let Some(run) = &one.replayed else { return Ok(()) };
    let lines = if let Some(reproduction) = one.shrunk() {
        let scenario = Scenario { expect: Expect::Pass, ..reproduction.scenario.clone() };
        let outcome = run.recordings.run(&scenario, run.limits)?;
        report::verdict_lines(&scenario, &outcome)
    } else {
        output.line("in the whole run, which was not shrunk:")?;
        report::verdict_lines(&run.scenario, &run.outcome)
    };
    Ok(output.line(&lines[1..].join("\n"))?)
}

/// Searches for the client-visible impact of a failure that was shrunk and saved, unless `--no-harm` is set.
pub(super) fn find_impact(
    args: &ReportOptions,
    input: &ReportInput<'_>,
    one: &FailureKind<'_>,
    output: &mut Output,
) -> Result<Option<impact::Report>, Failure> {
    match &one.saved {
        Some(SavedCapsule { capsule, path: Some(path), .. })
            if !args.no_harm && shrinks(args, input, one) =>
        {
            Ok(input
                .stop
                .unless_abandoned(impact::search(path, capsule, input.nodes.context, output))?
                .flatten())
        }
        _ => Ok(None),
    }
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
pub(super) fn print_saved(
    one: &FailureKind<'_>,
    results: &CampaignResults,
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
        for feature in one.group.common_features(&results.tally().activity) {
            output.line(&format!("  {feature}"))?;
        }
    }

    if let Some(SavedCapsule { capsule, path, page }) = &one.saved {
        if let Some(path) = path {
            output.line(&format!("capsule: {}", shown(path)))?;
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
pub(super) fn print_impact_and_entry(
    one: &FailureKind<'_>,
    results: &CampaignResults,
    output: &mut Output,
) -> Result<(), Failure> {
    for line in one.impact.iter().flat_map(impact::Report::lines).chain(one.objections()) {
        output.line(&line)?;
    }
    Ok(capsules::print_entry(one.entry(results), one.lacks_verdict(), one.accepted, output)?)
}
