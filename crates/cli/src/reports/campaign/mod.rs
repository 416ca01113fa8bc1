//! The report of a campaign as text. `json.rs` and `page.rs` write it in their formats, and [`junit`] writes
//! the reports for build servers.

mod baseline;
mod extent;
mod json;
mod junit;
mod kind;
mod page;
mod reach;

pub(crate) use baseline::Compared;
pub(crate) use extent::Extent;

use crate::args::{Format, ReportOptions};
use crate::code_coverage::Profile;
use crate::edition::program;
use crate::nodes::Nodes;
use crate::reports::play::{all_as, look_at_warning};
use crate::terminal::output::Output;
use crate::{Exit, Failure};
use core::time::Duration;
use kind::overview::{Row, overview};
use kind::{FailureKind, report_kind};
use seaworthy_checker::record::Recognition;
use seaworthy_failure::SIM_VERSION;
use seaworthy_failure::campaign_results::{Campaign, CampaignResults, FailedRun, Group};
use seaworthy_failure::report::{self, Replay};
use seaworthy_failure::search::{Accepted, AcceptedRuns, Examples, StopFlag, Watch};
use seaworthy_failure::undecided;
use seaworthy_failure::words::counted;
use seaworthy_fuzz::{CANARY, CANARY_RUNS, States, Strategy, Tally, canary, has_canary, some_names};
use seaworthy_runner::{CaveatKind, CaveatLine, Caveats};
use seaworthy_scenario::{Expect, Scenario};
use seaworthy_text::escaped;
use std::path::Path;

/// At most this many kinds of failure are shown, each by its shortest run, shrunk and saved.
const GROUPS_SHOWN: usize = 20;

/// At most this many seeds are listed for a kind of failure.
const SEEDS_SHOWN: usize = 10;

/// Returns the failures that the project file accepts in a campaign.
pub(crate) fn accepted(campaign: &Campaign, nodes: &Nodes<'_>, args: &ReportOptions) -> Accepted {
    if args.no_accept {
        return Accepted::default();
    }
    let scenario = campaign.scenario.as_ref().map(|scenario| scenario.name.as_str());
    nodes.accepted(campaign.implementation.as_deref(), scenario, campaign.mutation.is_some())
}

/// What a report needs to know, in addition to the results.
#[derive(Clone, Copy)]
pub(crate) struct ReportInput<'a> {
    pub(crate) strategy: Strategy,
    /// The scenario file that the campaign runs; none if it draws scenarios.
    pub(crate) scenario: Option<&'a Path>,
    /// Its scenario, with the positions of the steps if the file was read.
    pub(crate) written: Option<&'a Scenario>,
    /// The run that found the canary; none if there was none.
    pub(crate) canary: Option<u64>,
    /// The protocol states that were reached, if they were counted.
    pub(crate) states: Option<&'a States>,
    /// The code that has run, if it was counted.
    pub(crate) profile: Option<&'a Profile<'a>>,
    pub(crate) extent: &'a Extent,
    pub(crate) nodes: &'a Nodes<'a>,
    pub(crate) stop: &'a StopFlag,
    /// The time since the start after which no failure is shrunk further.
    pub(crate) deadline: Option<(Watch, Duration)>,
    /// The runs that need not be made again.
    pub(crate) examples: &'a Examples,
    pub(crate) accepted: &'a Accepted,
    /// The comparison with `--baseline`.
    pub(crate) compared: Option<&'a Compared>,
}

impl ReportInput<'_> {
    /// Returns a function that tells whether a signal or the deadline has come.
    fn stop_condition(&self) -> impl Fn() -> bool + Send + Sync + use<> {
        let stop = self.stop.clone();
        let deadline = self.deadline;
        move || stop.is_set() || deadline.is_some_and(|(watch, limit)| watch.elapsed() >= limit)
    }

    /// Returns the input for the first of `count` shrinks, which share the time that is left equally.
    fn for_first_of(&self, count: usize) -> Self {
        let count = u32::try_from(count.max(1)).expect("only a few kinds are shown");
        let deadline = self.deadline.map(|(watch, limit)| {
            let now = watch.elapsed();
            (watch, now + limit.saturating_sub(now) / count)
        });
        Self { deadline, ..*self }
    }

    /// Returns whether a difference from the baseline fails the command.
    fn fails_comparison(&self) -> bool {
        self.compared.is_some_and(Compared::fails)
    }
}

/// Reports the results of a campaign.
pub(crate) fn print_report(
    results: &CampaignResults,
    input: &ReportInput<'_>,
    args: &ReportOptions,
    output: &mut Output,
) -> Result<Exit, Failure> {
    let version = results.campaign().sim_version;
    let known = AcceptedRuns::of(input.accepted, results);
    // Apart, so that a shorter run of a known cause does not stand for one that no entry matches.
    let is_too_frequent = |run: &FailedRun| input.accepted.is_too_frequent(run);
    let mut groups = results.groups_where(|run| !input.accepted.accepts(run) && !is_too_frequent(run));
    groups.extend(results.groups_where(is_too_frequent));
    groups.sort_by_key(|group| group.shortest.lacks_verdict());
    let has_failed = groups.iter().any(|group| !group.shortest.lacks_verdict());

    let vacuous = why_vacuous(results, input, &known).map(|why| Extent::Incomplete(why.to_string()));
    let inconclusive = match input.extent {
        Extent::Complete | Extent::Nothing(_) => why_undecided(results).map(Extent::Undecided).or(vacuous),
        _ => None,
    };
    let input = &ReportInput { extent: inconclusive.as_ref().unwrap_or(input.extent), ..*input };

    if args.format == Format::Text
        && let Some(compared) = input.compared
    {
        compared.print(&replay_command(results.campaign(), input), output)?;
    }
    if version != SIM_VERSION && !groups.is_empty() && args.format == Format::Json {
        output.info(&format!(
            "these results have sim_version {version}, this program has {SIM_VERSION}: replay failures with \
             the program that found them"
        ));
    }
    if args.format == Format::Text
        && let Some(first) =
            groups.iter().map(|group| group.all[0]).min_by_key(|found| (found.lacks_verdict(), found.run))
    {
        // Before the failures, which are the last lines on the screen.
        let tally = results.tally();
        if tally.runs > 0 {
            output.detail(&format!("in the {} that passed:\n{}", counted(tally.runs, "run"), tally.text()));
        }
        for line in tally.activity_lines().into_iter().chain(reach::lines(results, output)) {
            output.detail(&format!("  {line}"));
        }

        let mut notes = Vec::new();
        if !output.quiet {
            notes.extend(report::recognition(recognition(results).as_ref()));
            notes.extend(known.occurred().into_iter().map(|(_, line)| line));
            notes.extend(known.warnings());
        }
        notes.extend(printed_warnings(&tally, &known, input, output));
        notes.extend(input.nodes.context.loss_warning());
        for note in notes {
            output.line(&note)?;
        }

        // A search that stops at a failure leaves out the later runs on purpose.
        if !matches!(results.holes()[..], [(start, _)] if start == first.run + 1) {
            print_missing(results, output);
        }
        if has_failed {
            output.info(&format!("first failure in {}", reach::position(first)));
        }
    }

    let mut failures = Vec::new();
    let shown = &groups[..groups.len().min(GROUPS_SHOWN)];
    for (index, group) in shown.iter().enumerate() {
        let shrinks = shown[index..].iter().filter(|it| input.accepted.is_worth_shrinking(it.shortest));
        failures.push(report_kind(group, results, &input.for_first_of(shrinks.count()), args, output)?);
    }

    let replay = replay_command(results.campaign(), input);
    let rest: Vec<_> = groups
        .iter()
        .skip(GROUPS_SHOWN)
        .map(|group| FailureKind::recorded(group, &replay, input.accepted))
        .collect();
    let all: Vec<&FailureKind<'_>> = failures.iter().chain(&rest).collect();

    if args.format == Format::Json {
        let runs = failures.iter().map(|one| one.json(results.campaign())).collect();
        let about = report::with_recognition(
            json::about(results, input, &all, &known),
            recognition(results).as_ref(),
        );
        let document = report::document(runs, about);
        input.nodes.context.print_json(document, output)?;
    } else if groups.is_empty() {
        print_pass(results, input, &known, output)?;
    } else {
        print_totals(results, &groups, output)?;
        print_overview(&overview(&all), results.campaign(), output)?;
    }

    if let Some(path) = &args.junit {
        junit::write_campaign(path, results, all.iter().copied(), input, &known, output);
    }
    if let Some(path) = &args.html
        && let Err(error) = page::write(path, results, &all, input, &known)
    {
        output.not_written(Failure::file(path, error));
    }
    if args.github {
        for one in &failures {
            output.warn(&junit::annotation(one));
        }
        if let Some(compared) = input.compared.filter(|compared| compared.differs()) {
            output.warn(&junit::annotation_of_difference(compared));
        }
    }

    let reason = input.extent.reason();
    if !groups.is_empty() || input.fails_comparison() {
        if let Some(reason) = &reason {
            output.info(reason);
        }
        return Ok(if has_failed || input.fails_comparison() { Exit::Violation } else { Exit::BadInput });
    }
    if let (Extent::Nothing(_) | Extent::Incomplete(_) | Extent::Undecided(_), Some(reason)) =
        (input.extent, reason)
    {
        output.error(reason);
    }
    Ok(input.extent.exit())
}

/// Says that checks have given up in too many runs, if they have.
fn why_undecided(results: &CampaignResults) -> Option<String> {
    undecided::why_undecided(results.tally().caveats.runs(CaveatKind::Undecided), results.runs_and_trials())
}

/// Returns why a complete campaign has shown too little to pass.
fn why_vacuous(
    results: &CampaignResults,
    input: &ReportInput<'_>,
    known: &AcceptedRuns<'_>,
) -> Option<&'static str> {
    if !matches!(input.extent, Extent::Complete) {
        return None;
    }
    if known.runs == results.runs_and_trials() && known.runs > 0 {
        return Some("every run ended in an accepted failure, so none was checked to its end");
    }
    input.compared?.why_undecided()
}

/// Returns the warnings of the runs that passed, and the idle steps of the accepted ones.
fn all_warnings(tally: &Tally, known: &AcceptedRuns<'_>) -> Caveats {
    let mut caveats = tally.caveats.clone();
    caveats.merge(&known.idle_steps);
    caveats
}

fn caveat_lines(tally: &Tally, known: &AcceptedRuns<'_>, input: &ReportInput<'_>) -> Vec<CaveatLine> {
    all_warnings(tally, known).lines(input.written, tally.runs + known.runs)
}

/// Returns the warnings for the terminal, except those that [`recognition`] reports.
fn printed_warnings(
    tally: &Tally,
    known: &AcceptedRuns<'_>,
    input: &ReportInput<'_>,
    output: &Output,
) -> Vec<String> {
    let is_brief = is_brief(input, output);
    let mut lines = caveat_lines(tally, known, input);
    lines.retain(|line| !line.kind.is_about_node());
    if is_brief {
        lines.retain(|line| !line.kind.is_usual_if_drawn());
    }

    lines.iter().map(|line| report::clipped(&line.sentence) + &line.share).collect()
}

/// Returns whether the warnings that are usual for random scenarios get no lines of their own. A pass counts
/// them in one line.
const fn is_brief(input: &ReportInput<'_>, output: &Output) -> bool {
    input.written.is_none() && !output.verbose
}

/// Returns what was recognised in the nodes, if they are programs. The results have it if any run passed.
fn recognition(results: &CampaignResults) -> Option<Recognition> {
    let campaign = results.campaign();
    let node = campaign.implementation.as_deref().and_then(seaworthy_node::find);
    let declared = || node.as_ref()?.declaration().recognition().cloned();

    if campaign.scenario.is_none()
        && let Some(parts) = node.as_ref().and_then(|node| node.declaration().drawn_parts())
    {
        let mut recognition = declared()?;
        recognition.recognised.insert(0, parts);
        return Some(recognition);
    }
    results.tally().recognition.or_else(declared)
}

fn replay_command(campaign: &Campaign, input: &ReportInput<'_>) -> Replay {
    replay_of(campaign, input.strategy, input.scenario, input.nodes)
}

/// Returns what it takes to replay the runs of a campaign.
pub(crate) fn replay_of(
    campaign: &Campaign,
    strategy: Strategy,
    scenario: Option<&Path>,
    nodes: &Nodes<'_>,
) -> Replay {
    Replay {
        capsule: None,
        program: program(),
        scenario: scenario.map(Path::to_path_buf),
        strategy,
        trial: None,
        mutation: campaign.mutation.clone(),
        beyond_model: campaign.is_beyond_model(),
        check_anyway: campaign.check_anyway,
        check_steps: campaign.check_steps,
        strict: campaign.strict,
        node: nodes.arguments(campaign.implementation.as_deref()),
    }
}

/// Returns missing runs as "5 to 9, 12".
pub(crate) fn ranges(holes: &[(u64, u64)]) -> String {
    let one = |(first, last): &(u64, u64)| {
        if first == last { format!("{}", first + 1) } else { format!("{} to {}", first + 1, last + 1) }
    };
    holes.iter().map(one).collect::<Vec<_>>().join(", ")
}

/// Returns a warning if most runs end in an accepted failure: they check nothing after it.
pub(crate) fn mostly_accepted(results: &CampaignResults, known: &AcceptedRuns<'_>) -> Option<String> {
    (known.runs > results.runs_and_trials() / 2).then(|| {
        "warning: most runs end in an accepted failure, and check nothing after it: fix or avoid the most \
         frequent"
            .to_string()
    })
}

/// Returns the warnings about runs that have checked little.
pub(crate) fn weak_pass_warnings(results: &CampaignResults, known: &AcceptedRuns<'_>) -> Vec<String> {
    mostly_accepted(results, known).into_iter().chain(results.tally().activity.warning()).collect()
}

/// Prints the verdict on runs without a new failure, and what it does not show.
fn print_pass(
    results: &CampaignResults,
    input: &ReportInput<'_>,
    known: &AcceptedRuns<'_>,
    output: &mut Output,
) -> std::io::Result<()> {
    let campaign = results.campaign();
    let tally = results.tally();
    let lost = input.nodes.context.loss_warning();
    print_missing(results, output);
    if results.runs() == 0 {
        let is_interrupted = matches!(input.extent, Extent::Interrupted);
        return if is_interrupted { output.line("INTERRUPTED before a run had ended") } else { Ok(()) };
    }

    // `--beyond-model` damages disks on purpose, so a node that stays down is no news.
    let caveats = all_warnings(&tally, known);
    let is_news = |kind| campaign.scenario.is_some() || kind != CaveatKind::NodeStayedDown;
    let is_urgent = caveats.kinds().any(|kind| kind.is_urgent() && is_news(kind))
        || caveats.suspicions().next().is_some();
    let weak = weak_pass_warnings(results, known);
    if output.quiet && !is_urgent && lost.is_none() && weak.is_empty() && known.warnings().is_empty() {
        return Ok(());
    }

    if output.verbose {
        let which = if known.runs > 0 { " that passed" } else { "" };
        output.line(&format!("in the {}{which}:\n{}", counted(tally.runs, "run"), tally.text()))?;
    }

    let what = all_as(campaign.scenario.as_ref().map_or(Expect::Pass, |scenario| scenario.expect), &caveats);
    let runs = escaped(&report::on_node(&reach::made(results), Some(campaign.node())));
    let what = match known.runs {
        0 => format!("{} events, {what}", tally.events),
        runs => format!("{runs} with an accepted failure, none with a new one"),
    };
    let verdict = if input.fails_comparison() { "DIFFERENT:" } else { input.extent.verdict() };
    output.line(&format!("{verdict} {runs}, {what}"))?;
    let occurred = known.occurred().into_iter().map(|(_, line)| line);
    for note in occurred.chain(known.not_occurred(results.runs())).chain(known.warnings()).chain(weak) {
        output.line(&format!("  {note}"))?;
    }

    let unchecked = Some(some_names(tally.never_checked())).filter(|names| !names.is_empty());
    let unchecked = unchecked.map(|names| format!("no run had anything to check for {names}"));
    let states = input.states.map(|States { reached, dangerous }| {
        format!("{} protocol states reached, {} of them dangerous", reached.len(), dangerous.len())
    });
    let reached = states.into_iter().chain(reach::lines(results, output));
    let usual = if is_brief(input, output) { caveats.usual_if_drawn() } else { None };
    let recognition = report::recognition(recognition(results).as_ref());
    let warnings = printed_warnings(&tally, known, input, output).into_iter().chain(lost).chain(usual);
    for note in warnings.chain(recognition).chain(unchecked).chain(tally.activity_lines()).chain(reached) {
        output.line(&format!("  {note}"))?;
    }

    let replay = replay_command(campaign, input);
    let next = look_at_warning(&caveats, &replay);
    let next = next.unwrap_or_else(|| format!("{} --time 10min", replay.command("fuzz", None)));
    let can_run = campaign.scenario.is_some() == input.scenario.is_some();
    let has_passed = matches!(input.extent, Extent::Complete) && !input.fails_comparison();
    if can_run && has_passed { output.next(&next) } else { Ok(()) }
}

/// Prints how many runs have no verdict, how many failed, and in how many ways.
fn print_totals(results: &CampaignResults, groups: &[Group<'_>], output: &mut Output) -> std::io::Result<()> {
    if groups.len() > GROUPS_SHOWN {
        output
            .line(&format!("{} of failure not shown", counted(groups.len() - GROUPS_SHOWN, "more kind")))?;
    }

    let (no_verdict, groups): (Vec<_>, Vec<_>) =
        groups.iter().partition(|group| group.shortest.lacks_verdict());
    if !no_verdict.is_empty() {
        let share = reach::share(&no_verdict, results);
        output.line(&format!("no verdict in {share}, for {}", counted(no_verdict.len(), "reason")))?;
    }

    let failed: usize = groups.iter().map(|group| group.all.len()).sum();
    let kinds = if groups.len() == 1 {
        "with one kind of failure".to_string()
    } else {
        format!("with {} kinds of failure", groups.len())
    };
    if failed > 1 || (failed == 1 && !no_verdict.is_empty()) {
        output.line(&format!("{} failed, {kinds}", reach::share(&groups, results)))
    } else {
        Ok(())
    }
}

/// Prints the overview, unless it would only repeat the short report of a library's one failure.
fn print_overview(rows: &[Row<'_>], campaign: &Campaign, output: &mut Output) -> std::io::Result<()> {
    if rows.is_empty() || (rows.len() == 1 && !campaign.is_of_opaque_node()) {
        return Ok(());
    }
    output.line("overview, the worst first:")?;
    for row in rows {
        output.line(&format!("  {row}"))?;
    }
    Ok(())
}

/// Prints which runs have no result, if any.
fn print_missing(results: &CampaignResults, output: &mut Output) {
    let holes = results.holes();
    if !holes.is_empty() {
        output.info(&format!("missing runs: {}", ranges(&holes)));
    }
}

/// Searches for an injected bug that every search must find, and returns the run that found it. Skipped with
/// `--mutation`.
pub(crate) fn find_canary(
    strategy: Strategy,
    campaign: &Campaign,
    output: &mut Output,
) -> Result<Option<u64>, Failure> {
    if campaign.mutation.is_some() {
        return Ok(None);
    }
    if !has_canary() {
        output.detail("the search is not tested first: this build has no injected bugs");
        return Ok(None);
    }

    let Some(run) = canary(strategy) else {
        let what = format!("{CANARY_RUNS} runs did not find the injected bug {CANARY}");
        return Err(Failure::new(Exit::Internal, format!("the search does not work: {what}")));
    };
    let of_node = if campaign.implementation.is_some() { " of the built-in node" } else { "" };
    output.detail(&format!("test of the search: it finds the injected bug {CANARY}{of_node} in run {run}"));
    Ok(Some(run))
}
