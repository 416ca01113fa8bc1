//! The report of a campaign as text and JSON. [`junit`] writes the reports for build servers.

use crate::SIM_VERSION;
use crate::campaign_results::{Campaign, CampaignResults, FailedRun, Group};
use crate::cli::args::{Format, Overrides, ReportOptions};
use crate::cli::capsules::{self, Saved};
use crate::cli::nodes::{self, Nodes};
use crate::cli::output::{Output, counted, shown};
use crate::cli::play::{print_result, verdict};
use crate::cli::run::program;
use crate::cli::subject::replay_of;
use crate::cli::sweep::{all_as, look_at_warning};
use crate::cli::{Exit, Failure, interrupt, junit};
use crate::execute::{self, Limits, Outcome};
use crate::fingerprint::Fingerprint;
use crate::fuzz::{CANARY, LIMITS, States, Strategy, draw_by, some_names};
use crate::report::{self, Replay};
use crate::scenario::{Expect, Scenario, Seed};
use crate::text::escaped;
use crate::violation::{Signature, Violation};
use serde_json::{Value, json};
use std::path::Path;

/// At most this many kinds of failure are shown, each by its shortest run, shrunk and saved.
const GROUPS_SHOWN: usize = 20;

/// At most this many seeds are listed for a kind of failure.
const SEEDS_SHOWN: usize = 10;

/// Advice for a node that gives different runs for one seed.
pub(crate) const DETERMINISM: &str =
    "look for a clock, unseeded randomness, the order of a hash map, or global state";

/// Returns the scenario and the limits of one run of a campaign.
pub(crate) fn scenario_of(campaign: &Campaign, strategy: Strategy, seed: u64) -> (Scenario, Limits) {
    let (mut scenario, limits) = match &campaign.scenario {
        Some(scenario) => ((**scenario).clone(), Limits::of(scenario)),
        None => (draw_by(strategy, seed), LIMITS),
    };
    if let (None, Some(label)) = (&campaign.scenario, &campaign.implementation) {
        match crate::node::find(label) {
            Some(node) => execute::adapt(&mut scenario, node.declaration()),
            // The run reports that this program lacks the node.
            None => scenario.implementation = Some(label.clone()),
        }
    }
    Overrides { mutation: campaign.mutation.clone(), check_anyway: campaign.check_anyway }
        .apply(&mut scenario);
    (
        if campaign.scenario.is_some() { scenario } else { crate::fuzz::explored(strategy, seed, scenario) },
        limits,
    )
}

/// How far a campaign came. Without a failure, this decides the verdict.
pub(crate) enum Extent {
    /// Every run that was asked for is done.
    Complete,
    /// There was nothing to run, for this reason.
    Nothing(String),
    /// A signal ended the campaign before its last run.
    Interrupted,
    /// Runs are missing, for this reason.
    Incomplete(String),
}

impl Extent {
    /// Returns the verdict on runs without a failure.
    pub(crate) const fn verdict(&self) -> &'static str {
        match self {
            Self::Complete => "PASS",
            Self::Nothing(_) => "NOTHING RUN, done earlier:",
            Self::Interrupted => "INTERRUPTED after",
            Self::Incomplete(_) => "INCOMPLETE:",
        }
    }

    /// Returns why the campaign did not pass, although no run failed.
    pub(crate) fn reason(&self) -> Option<&str> {
        match self {
            Self::Complete => None,
            Self::Interrupted => Some("the campaign was interrupted before its last run"),
            Self::Nothing(why) | Self::Incomplete(why) => Some(why),
        }
    }

    const fn exit(&self) -> Exit {
        match self {
            Self::Complete => Exit::Clean,
            Self::Nothing(_) => Exit::NothingSelected,
            Self::Interrupted => Exit::Interrupted,
            Self::Incomplete(_) => Exit::Undecided,
        }
    }
}

/// What a report needs to know, in addition to the ledger.
pub(crate) struct Context<'a> {
    pub(crate) strategy: Strategy,
    /// The scenario file that the campaign runs; none if it draws scenarios.
    pub(crate) scenario: Option<&'a Path>,
    /// The run that found the canary; none if there was none.
    pub(crate) canary: Option<u64>,
    /// The protocol states that were reached, if they were counted.
    pub(crate) states: Option<&'a States>,
    pub(crate) extent: &'a Extent,
    pub(crate) nodes: &'a Nodes,
}

/// A kind of failure with its shortest run.
pub(crate) struct Kind<'a> {
    pub(crate) group: &'a Group<'a>,
    /// The run; none for results of another `sim_version`, where the seed gives another run.
    replayed: Option<Replayed>,
    replay: Replay,
    /// The command that replays it.
    pub(crate) line: String,
    pub(crate) saved: Option<Saved>,
}

struct Replayed {
    scenario: Scenario,
    limits: Limits,
    outcome: Outcome,
}

impl Replayed {
    /// Removes the injected bug if another node fails in the same way without it, and returns whether it did. A regression suite expects a
    /// capsule with an injected bug to fail, so that capsule would hide a real bug.
    fn drop_needless_bug(&mut self) -> bool {
        let signature = |outcome: &Outcome| outcome.violation().map(Violation::signature);
        if self.scenario.implementation.is_none()
            || self.scenario.mutation.is_none()
            || self.outcome.violation().is_none()
        {
            return false;
        }
        let plain = Scenario { mutation: None, ..self.scenario.clone() };
        match execute::Run::new(&plain).seed(self.outcome.seed).limits(self.limits).run() {
            Ok(outcome) if signature(&outcome) == signature(&self.outcome) => {
                (self.scenario, self.outcome) = (plain, outcome);
                true
            }
            _ => false,
        }
    }
}

impl<'a> Kind<'a> {
    /// Returns a kind of failure as the results describe it, without a replay.
    fn recorded(group: &'a Group<'a>, replay: &Replay) -> Self {
        let line = replay.line(group.shortest.seed.0, &group.shortest.digest);
        Self { group, replayed: None, replay: replay.clone(), line, saved: None }
    }

    /// Returns the violations of the run, if it was replayed.
    pub(crate) fn violations(&self) -> &[Violation] {
        self.replayed.as_ref().map_or(&[], |run| &run.outcome.violations)
    }

    /// Returns what is wrong in the run, in one line.
    pub(crate) fn what(&self) -> String {
        match self.violations().first() {
            Some(violation) => format!("{}: {}", violation.property, violation.details()),
            None => {
                self.signature().unwrap_or("the scenario demands a violation, but there was none").to_string()
            }
        }
    }

    /// Returns the property and the message without numbers and names; none if an expected violation is missing.
    fn signature(&self) -> Option<&str> {
        self.group.shortest.signature.as_ref().map(Signature::as_str)
    }

    /// Returns the failure as text.
    fn text(&self, version: u32, output: &Output) -> String {
        match &self.replayed {
            Some(run) => verdict(&run.scenario, &self.replay, &run.outcome, &[], output),
            None => {
                let FailedRun { seed, record, .. } = self.group.shortest;
                let note = format!(
                    "this command needs the program that found the failure, with sim_version {version}"
                );
                format!(
                    "FAIL {}\n  seed {seed}, record {record}\n  {note}\nreplay: {}",
                    self.what(),
                    self.line
                )
            }
        }
    }

    /// Returns the command that explains the failure, if this program can replay it.
    fn explain(&self) -> Option<String> {
        let run = self.replayed.as_ref().filter(|run| run.outcome.violation().is_some())?;
        let capsule = self.saved.as_ref().and_then(|saved| saved.path.as_deref());
        Some(
            capsule.map_or_else(|| self.replay.clone(), replay_of).command("explain", Some(run.outcome.seed)),
        )
    }

    /// Returns the failure as JSON. What only a replay could show is null.
    fn json(&self, campaign: &Campaign) -> Value {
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
                json!({
                    "name": scenario.map_or_else(|| format!("fuzz_{}", campaign.strategy), |scenario| scenario.name.clone()),
                    "implementation": campaign.implementation,
                    "seed": found.seed,
                    "verdict": "FAIL",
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
        let saved = self.saved.as_ref();
        let capsule = saved.map(|Saved { capsule, path, .. }| capsules::about(path.as_deref(), capsule));
        run["capsule"] = capsule.unwrap_or_default();
        run
    }
}

/// Reports the results of a campaign.
pub(crate) fn print_report(
    results: &CampaignResults,
    context: &Context<'_>,
    args: &ReportOptions,
    output: &mut Output,
) -> Result<Exit, Failure> {
    let version = results.campaign().sim_version;
    let groups = results.groups();
    if version != SIM_VERSION && !groups.is_empty() && args.format == Format::Json {
        output.info(&format!(
            "these results have sim_version {version}, this program has {SIM_VERSION}: replay failures with the program that \
             found them"
        ));
    }
    if args.format == Format::Text
        && let Some(first) = results.failed().next()
    {
        // Before the failures, which are the last lines on the screen.
        let tally = results.tally();
        if tally.runs > 0 {
            output.detail(&format!("in the {} that passed:\n{}", counted(tally.runs, "run"), tally.text()));
        }
        for warning in tally.warnings.lines().into_iter().chain(nodes::warning()) {
            output.line(&warning)?;
        }
        // A search that stops at a failure leaves out the later runs on purpose.
        if !matches!(results.holes()[..], [(start, _)] if start == first.run + 1) {
            print_missing(results, output);
        }
        output.info(&format!("first failure in run {}", first.run + 1));
    }
    let mut failures = Vec::new();
    for group in groups.iter().take(GROUPS_SHOWN) {
        let mut one = replay(results.campaign(), context, group, output)?;
        if args.format == Format::Text {
            // Printed first, since shrinking and writing files can fail.
            print_result(&one.text(version, output), true, output)?;
        }
        one.saved = save(args, &one, output)?;
        if args.format == Format::Text {
            print_saved(&one, output)?;
        }
        failures.push(one);
    }
    if args.format == Format::Json {
        let runs = failures.iter().map(|one| one.json(results.campaign())).collect();
        let document = report::document(runs, about(results, context, &groups));
        nodes::print_json(document, output)?;
    } else if groups.is_empty() {
        print_pass(results, context, output)?;
    } else {
        print_totals(results, &groups, output)?;
        failures.iter().find_map(Kind::explain).map_or(Ok(()), |command| output.next(&command))?;
    }
    if let Some(path) = &args.junit {
        let replay = replay_command(results.campaign(), context);
        let rest: Vec<_> =
            groups.iter().skip(GROUPS_SHOWN).map(|group| Kind::recorded(group, &replay)).collect();
        junit::write_campaign(path, results, failures.iter().chain(&rest), context, output);
    }
    if args.github {
        failures.iter().for_each(|one| output.warn(&junit::annotation(one)));
    }
    let reason = context.extent.reason();
    if !groups.is_empty() {
        reason.iter().for_each(|reason| output.info(reason));
        return Ok(Exit::Violation);
    }
    if let (Extent::Nothing(_) | Extent::Incomplete(_), Some(reason)) = (context.extent, reason) {
        output.error(reason);
    }
    Ok(context.extent.exit())
}

fn replay_command(campaign: &Campaign, context: &Context<'_>) -> Replay {
    Replay {
        capsule: None,
        program: program(),
        scenario: context.scenario.map(Path::to_path_buf),
        strategy: context.strategy,
        mutation: campaign.mutation.clone(),
        check_anyway: campaign.check_anyway,
        node: context.nodes.arguments(campaign.implementation.as_deref()),
    }
}

fn replay<'a>(
    campaign: &Campaign,
    context: &Context<'_>,
    group: &'a Group<'a>,
    output: &mut Output,
) -> Result<Kind<'a>, Failure> {
    let found = group.shortest;
    let mut replay = replay_command(campaign, context);
    if campaign.sim_version != SIM_VERSION {
        return Ok(Kind::recorded(group, &replay));
    }
    let (scenario, limits) = scenario_of(campaign, context.strategy, found.seed.0);
    let outcome = execute::Run::new(&scenario).seed(found.seed.0).limits(limits).run();
    let Some(outcome) = interrupt::unless_abandoned(outcome)? else {
        return Ok(Kind::recorded(group, &replay));
    };
    if let Err(divergence) = found.digest.check(&outcome) {
        let mut what = format!("run {} is not reproduced: {divergence}", found.run + 1);
        if let Some(node) = &scenario.implementation {
            what += &format!(
                "\n  {node} has changed since that run (seed {}), or is not deterministic",
                found.seed
            );
            what += &format!("\n  {DETERMINISM}");
        }
        return Err(Failure::new(Exit::NotReproduced, what));
    }
    let mut run = Replayed { scenario, limits, outcome };
    if campaign.scenario.as_ref().is_none_or(|file| file.mutation.is_none()) && run.drop_needless_bug() {
        output.warn(
            "warning: this run fails in the same way without the injected bug: the failure is the node's own",
        );
        replay.mutation = None;
    }
    let line = replay.line(found.seed.0, &Fingerprint::of(&run.outcome));
    Ok(Kind { group, replayed: Some(run), replay, line, saved: None })
}

/// Writes the capsule of a failure, unless `--no-capsule` is set. After a signal it is not shrunk, since that can take minutes.
fn save(args: &ReportOptions, one: &Kind<'_>, output: &mut Output) -> Result<Option<Saved>, Failure> {
    let Some(run) = one.replayed.as_ref().filter(|_| !args.no_capsule) else { return Ok(None) };
    let shrinks = !args.no_shrink && !interrupt::is_requested();
    Ok(capsules::save(&args.capsules, &run.scenario, &run.outcome, run.limits, shrinks, output)?)
}

fn print_saved(one: &Kind<'_>, output: &mut Output) -> Result<(), Failure> {
    let all = &one.group.all;
    if all.len() > 1 {
        let seeds: Vec<String> = all.iter().take(SEEDS_SHOWN).map(|found| found.seed.to_string()).collect();
        let more = if all.len() > SEEDS_SHOWN { ", …" } else { "" };
        output.line(&format!("{} runs fail in this way: seeds {}{more}", all.len(), seeds.join(", ")))?;
    }
    if let Some(Saved { capsule, path, page }) = &one.saved {
        if let Some(path) = path {
            output.line(&format!("capsule: {}", shown(path)))?;
        }
        if let Some(page) = page {
            output.line(&format!("HTML report: {}", shown(page)))?;
        }
        if let Some(reproduction) = &capsule.story {
            output.line(&format!("minimal reproduction: {}", capsules::length(capsule, reproduction)))?;
            if path.is_none() {
                output.raw(reproduction.scenario.to_text().as_bytes())?;
            }
        }
    }
    Ok(())
}

/// Returns missing runs as "5 to 9, 12".
pub(crate) fn ranges(holes: &[(u64, u64)]) -> String {
    let one = |(first, last): &(u64, u64)| {
        if first == last { format!("{}", first + 1) } else { format!("{} to {}", first + 1, last + 1) }
    };
    holes.iter().map(one).collect::<Vec<_>>().join(", ")
}

/// Prints the verdict on runs without a failure, and what it does not show.
fn print_pass(results: &CampaignResults, context: &Context<'_>, output: &mut Output) -> std::io::Result<()> {
    let (campaign, tally, lost) = (results.campaign(), results.tally(), nodes::warning());
    print_missing(results, output);
    if results.runs() == 0 || (output.quiet && tally.warnings.worst().is_none() && lost.is_none()) {
        return Ok(());
    }
    if output.verbose {
        output.line(&format!("in the {}:\n{}", counted(tally.runs, "run"), tally.text()))?;
    }
    let what = all_as(campaign.scenario.as_ref().map_or(Expect::Pass, |scenario| scenario.expect));
    let runs = escaped(&report::on_node(&counted(tally.runs, "run"), campaign.implementation.as_deref()));
    output.line(&format!("{} {runs}, {} events, {what}", context.extent.verdict(), tally.events))?;
    let unchecked = Some(some_names(tally.never_checked())).filter(|names| !names.is_empty());
    let unchecked = unchecked.map(|names| format!("no run had anything to check for {names}"));
    let states = context.states.map(|States { reached, dangerous }| {
        format!("{} protocol states reached, {} of them dangerous", reached.len(), dangerous.len())
    });
    for note in tally.warnings.lines().into_iter().chain(lost).chain(unchecked).chain(states) {
        output.line(&format!("  {note}"))?;
    }
    let replay = replay_command(campaign, context);
    // Random scenarios leave the fault model on purpose, so their warnings need no closer look.
    let next = look_at_warning(&tally.warnings, &replay).filter(|_| context.scenario.is_some());
    let next = next.unwrap_or_else(|| format!("{} --time 10min", replay.command("fuzz", None)));
    let can_run = campaign.scenario.is_some() == context.scenario.is_some();
    if can_run && matches!(context.extent, Extent::Complete) { output.next(&next) } else { Ok(()) }
}

/// Prints how many runs failed, and in how many ways.
fn print_totals(results: &CampaignResults, groups: &[Group<'_>], output: &mut Output) -> std::io::Result<()> {
    if groups.len() > GROUPS_SHOWN {
        output
            .line(&format!("{} of failure not shown", counted(groups.len() - GROUPS_SHOWN, "more kind")))?;
    }
    let failed = results.failed().count();
    let kinds = if groups.len() == 1 {
        "with one kind of failure".to_string()
    } else {
        format!("with {} kinds of failure", groups.len())
    };
    if failed > 1 {
        output.line(&format!("{failed} of {} runs failed, {kinds}", results.runs()))
    } else {
        Ok(())
    }
}

/// Prints which runs have no result, if any.
fn print_missing(results: &CampaignResults, output: &mut Output) {
    let holes = results.holes();
    if !holes.is_empty() {
        output.info(&format!("missing runs: {}", ranges(&holes)));
    }
}

fn about(results: &CampaignResults, context: &Context<'_>, groups: &[Group<'_>]) -> Value {
    let campaign = results.campaign();
    let key = if campaign.seeds.contains("..") { "seeds" } else { "campaign_seed" };
    let kinds = groups.iter().map(|group| {
        json!({
            "property": group.shortest.property,
            "signature": group.shortest.signature,
            "count": group.all.len(),
            "seeds": group.all.iter().take(SEEDS_SHOWN).map(|found| found.seed).collect::<Vec<Seed>>(),
        })
    });
    json!({
        "sim_version": campaign.sim_version,
        key: campaign.seeds,
        "strategy": campaign.strategy,
        "implementation": campaign.implementation,
        "runs_done": results.runs(),
        "failed": results.failed().count(),
        "failures": kinds.collect::<Vec<_>>(),
        "holes": results.holes().iter().map(|(first, last)| json!([first, last])).collect::<Vec<_>>(),
        "canary": context.canary.map(|run| json!({ "bug": CANARY, "found_in_run": run })),
        "warnings": results.tally().warnings.lines(),
        "tally": results.tally(),
        "situations": results.tally().estimate(),
        "coverage": context.states.map(|states| json!({
            "reached": states.reached.len(),
            "dangerous": states.dangerous.len(),
        })),
    })
}
