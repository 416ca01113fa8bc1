//! Describes one kind of failure of a campaign as text and JSON.

use super::reach;
use crate::conclusion::campaign::CampaignConclusion;
use crate::failures::kind::FailureKind;
use crate::failures::saving::SavedCapsule;
use crate::reports::play::verdict;
use crate::reports::{capsules, impact};
use crate::terminal::output::{Output, print_result};
use seaworthy_campaign::results::Campaign;
use seaworthy_failure::SIM_VERSION;
use seaworthy_failure::capsule::stored_files;
use seaworthy_failure::report::{self, Conditions, Replay};
use seaworthy_failure::words::shown;
use seaworthy_fuzz::{FaultKinds, Strategy};
use seaworthy_outcome::Verdict;
use seaworthy_record::text::escaped;
use seaworthy_record::violation::Violation;
use seaworthy_scenario::{Expect, Scenario};
use seaworthy_view::Records;
use serde_json::{Value, json};
use std::io;

/// A node without persistence fails in most runs with a restart, and so within this many.
const RUNS_WITHOUT_PERSISTENCE: u64 = 10;

impl FailureKind<'_> {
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
        if self.lacks_verdict() { Verdict::NoVerdict.word() } else { Verdict::Failed.word() }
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

    /// Names the parts of the run, if it was replayed and its program has a choice.
    fn parts(&self) -> Option<String> {
        let scenario = &self.replayed.as_ref()?.scenario;
        let node = seaworthy_node::find(scenario.implementation.as_deref()?)?;
        node.declaration().chosen_parts(&scenario.program.settings)
    }

    /// Returns the failure as text. If its finding is deferred, that is only its first line and its replay
    /// line.
    fn text(&self, campaign: &Campaign, output: &Output) -> String {
        let version = campaign.sim_version;
        match &self.replayed {
            Some(run) => {
                let notes = Vec::from_iter(self.trial_line().into_iter().chain(self.later_violations()));
                let text = verdict(&run.scenario, &self.replay, &run.outcome, &notes, output);
                let named =
                    Scenario { implementation: Some(campaign.node().to_string()), ..run.scenario.clone() };
                let first = report::verdict_lines(&named, &run.outcome).swap_remove(0);

                let replaced = if self.defers_finding() {
                    report::verdict_lines(&run.scenario, &run.outcome).len()
                } else {
                    1
                };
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

    /// Returns the conditions of a server's minimal reproduction as JSON.
    fn minimal_conditions(&self) -> Option<Value> {
        let scenario = &self.saved.as_ref()?.capsule.reproduction.as_ref()?.scenario;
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
                    let what = self.recorded_failure().and_then(|failure| failure.split_once(": "));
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
        run["harm"] = self.impact.as_ref().map(impact::json).unwrap_or_default();
        run
    }
}

/// The parts of the text about a kind of failure, in the order in which they are known.
#[derive(Clone, Copy)]
pub(super) enum Part {
    /// The verdict with the seed, and the replay line.
    Verdict,
    /// The files and the minimal reproduction.
    Reproduction,
    /// The impact, and what to do next.
    Impact,
}

/// Prints a part of the text about a kind of failure.
pub(super) fn print(
    part: Part,
    one: &FailureKind<'_>,
    campaign: &CampaignConclusion<'_>,
    output: &mut Output,
) -> io::Result<()> {
    match part {
        Part::Verdict => print_result(&one.text(campaign.results.campaign(), output), true, output),
        Part::Reproduction => print_saved(one, campaign, output),
        Part::Impact => print_impact(one, campaign, output),
    }
}

/// Prints the verdict to standard error if a shrink will delay the JSON report.
#[expect(clippy::unnecessary_wraps, reason = "it takes the place of `print`")]
pub(super) fn announce(
    part: Part,
    one: &FailureKind<'_>,
    campaign: &CampaignConclusion<'_>,
    output: &mut Output,
) -> io::Result<()> {
    if matches!(part, Part::Verdict) && one.waits_for_shrink {
        repeat_verdict(one, campaign.results.campaign(), output);
    }
    Ok(())
}

/// Repeats the verdict and the replay line on standard error, so that scripts still find each of them once.
pub(super) fn repeat_verdict(one: &FailureKind<'_>, campaign: &Campaign, output: &mut Output) {
    let text = one.text(campaign, output);
    if let Some((verdict, replay)) = text.lines().next().zip(text.lines().last()) {
        output.info(&format!("{verdict}\n{replay}"));
    }
}

/// Prints the impact of a kind of failure, the entry that would accept it, and the lines that inspect it.
fn print_impact(
    one: &FailureKind<'_>,
    campaign: &CampaignConclusion<'_>,
    output: &mut Output,
) -> io::Result<()> {
    for line in one.impact.iter().flat_map(impact::lines).chain(one.objections()) {
        output.line(&line)?;
    }
    if let Some(advice) = advice_on_persistence(one, campaign) {
        output.line(
            "the scenario has crashes; if the node keeps nothing on its disk yet, leave crashes out:",
        )?;
        // The line is for copying, so it is never wrapped.
        output.raw(format!("  {advice}\n").as_bytes())?;
    }
    capsules::print_entry(one.entry(campaign.results), one.lacks_verdict(), one.accepted, output)?;
    output.offer(&one.inspection_lines)
}

/// Returns the search without crashes, if a node without persistence would have the first failure.
fn advice_on_persistence(one: &FailureKind<'_>, campaign: &CampaignConclusion<'_>) -> Option<String> {
    let Campaign { implementation, scenario, mutation, faults, .. } = campaign.results.campaign();
    let is_plain = implementation.is_some() && scenario.is_none() && mutation.is_none() && faults.is_none();
    let is_first = campaign.kinds.first().is_some_and(|first| core::ptr::eq(first, one));
    if !is_plain || !is_first || one.lacks_verdict() || one.group.all[0].run >= RUNS_WITHOUT_PERSISTENCE {
        return None;
    }

    let whole = &one.replayed.as_ref()?.scenario;
    let shortest = one.shrunk().map_or(whole, |reproduction| &reproduction.scenario);
    FaultKinds::WITHOUT_CRASHES.missing_in(shortest)?;
    let faults = Some(FaultKinds::WITHOUT_CRASHES);
    let strategy = Strategy::default();
    Some(Replay { faults, strategy, beyond_model: false, ..campaign.replay.clone() }.command("fuzz", None))
}

/// Prints what is wrong in the minimal reproduction, or without one in the whole run.
fn print_finding(one: &FailureKind<'_>, output: &mut Output) -> io::Result<()> {
    let Some(run) = &one.replayed else { return Ok(()) };
    let lines = if let Some((reproduction, outcome)) = one.shrunk().zip(one.minimal_outcome.as_ref()) {
        let scenario = Scenario { expect: Expect::Pass, ..reproduction.scenario.clone() };
        report::verdict_lines(&scenario, outcome)
    } else {
        let remark = if one.shrunk().is_none() { ", which was not shrunk" } else { "" };
        output.line(&format!("in the whole run{remark}:"))?;
        report::verdict_lines(&run.scenario, &run.outcome)
    };
    output.line(&lines[1..].join("\n"))
}

/// Prints the stalls that a minimal reproduction on `nodes` nodes needs.
fn print_stalls(one: &FailureKind<'_>, nodes: u16, output: &mut Output) -> io::Result<()> {
    let Some(outcome) = &one.minimal_outcome else { return Ok(()) };
    let Some(violation) = outcome.violation() else { return Ok(()) };
    let records = Records::whole(nodes, &outcome.run_stats.evidence);
    for line in records.last_stalls(violation, outcome.run_stats.stalls) {
        output.line(&format!("  {line}"))?;
    }
    Ok(())
}

/// Prints the other seeds of a kind of failure, its files, and a finding that was deferred.
fn print_saved(
    one: &FailureKind<'_>,
    campaign: &CampaignConclusion<'_>,
    output: &mut Output,
) -> io::Result<()> {
    if one.group.all.len() > 1 {
        let verb = if one.lacks_verdict() { "end" } else { "fail" };
        output.line(&format!(
            "{} {verb} in this way{}",
            reach::size(&one.group),
            reach::seed_list(&one.group)
        ))?;
        for feature in one.group.common_features(campaign.results) {
            output.line(&format!("  {feature}"))?;
        }
        for trial in reach::other_trials(&one.group, &campaign.replay) {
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
        if let Some(reproduction) = &capsule.reproduction {
            output.line(&format!("minimal reproduction: {}", capsules::length(capsule, reproduction)))?;
            if !one.defers_finding() {
                print_stalls(one, reproduction.scenario.nodes, output)?;
            }
            if path.is_none() {
                output.raw(reproduction.scenario.to_text().as_bytes())?;
            }
        }
    }
    if one.defers_finding() {
        print_finding(one, output)?;
    }
    if let Some(trial) = one.saved.as_ref().and_then(|saved| saved.capsule.milder_disk()) {
        output.line(&format!("  {}", report::milder_disk(trial)))?;
    }
    Ok(())
}
