//! The report of a campaign for the terminal.

use super::overview::overview;
use super::{kind, reach};
use crate::conclusion::campaign::CampaignConclusion;
use crate::conclusion::{Verdict, Warning};
use crate::failures::idle::IdleFailure;
use crate::failures::kind::KINDS_EXAMINED_MAX;
use crate::reports::play::{all_as, look_at_warning};
use crate::reports::warnings;
use crate::terminal::output::{Output, print_result};
use seaworthy_failure::report;
use seaworthy_failure::words::counted;
use seaworthy_outcome::RunWarningKind;
use seaworthy_record::text::escaped;
use seaworthy_scenario::Expect;
use std::io;

/// Prints all that comes before the kinds of failure. Without any, that is the whole report.
pub(super) fn print_beginning(campaign: &CampaignConclusion<'_>, output: &mut Output) -> io::Result<()> {
    if let Some(compared) = &campaign.compared {
        compared.print(&campaign.replay, output)?;
    }

    if !campaign.kinds.is_empty() {
        print_notes(campaign, output)
    } else if let Some(idle) = &campaign.idle {
        print_idle(campaign, idle, output)
    } else if campaign.results.runs() == 0 {
        print_no_runs(campaign, output)
    } else if output.quiet && !campaign.needs_attention() {
        Ok(())
    } else {
        print_pass(campaign, output)
    }
}

/// Returns a line for each warning. Without `is_verbose`, those that are usual for random scenarios share
/// one.
pub(in crate::reports) fn warning_lines(campaign: &CampaignConclusion<'_>, is_verbose: bool) -> Vec<String> {
    let all = &campaign.conclusion.warnings;
    if campaign.written.is_some() || is_verbose {
        return warnings::lines(all);
    }

    let is_usual = |warning: &Warning| warning.line().is_some_and(|line| line.kind.is_usual_if_drawn());
    let mut lines = warnings::lines(all.iter().filter(|warning| !is_usual(warning)));
    lines.extend(campaign.warnings.usual_if_drawn());
    lines
}

/// Prints the warnings of a campaign with failures, so that those are the last lines on the screen.
fn print_notes(campaign: &CampaignConclusion<'_>, output: &mut Output) -> io::Result<()> {
    let CampaignConclusion { tally, results, .. } = campaign;
    if tally.runs > 0 {
        output.detail(&format!("in the {} that passed:\n{}", counted(tally.runs, "run"), tally.text()));
    }
    for line in tally.activity_lines().into_iter().chain(reach::lines(results, output)) {
        output.detail(&format!("  {line}"));
    }

    let notes = if output.quiet {
        let is_unusual = |warning: &Warning| warning.line().is_some_and(|it| !it.kind.is_usual_if_drawn());
        warnings::lines(campaign.conclusion.warnings.iter().filter(|it| it.is_urgent() || is_unusual(it)))
    } else {
        [report::recognition(campaign.recognition.as_ref()), warning_lines(campaign, output.verbose)].concat()
    };
    for note in notes {
        output.line(&note)?;
    }
    Ok(())
}

/// Prints what comes after the kinds of failure. The last lines say what has failed, and how to replay it.
pub(super) fn print_end(campaign: &CampaignConclusion<'_>, output: &mut Output) -> io::Result<()> {
    print_totals(campaign, output)?;
    print_overview(campaign, output)?;
    if let [one] = campaign.failures()[..]
        && one.waits_for_shrink
    {
        kind::repeat_verdict(one, campaign.results.campaign(), output);
    }
    Ok(())
}

/// Prints the warnings, and then the steps that fail the scenario or the run of a further seed.
fn print_idle(campaign: &CampaignConclusion<'_>, idle: &IdleFailure, output: &mut Output) -> io::Result<()> {
    // The failure has the lines of the steps.
    let is_of_step = |warning: &Warning| warning.line().is_some_and(|it| it.kind == RunWarningKind::IdleStep);
    let others = campaign.conclusion.warnings.iter().filter(|warning| !is_of_step(warning));
    for note in warnings::lines(others.filter(|warning| warning.is_urgent() || !output.quiet)) {
        output.line(&note)?;
    }
    print_result(&idle.lines(&campaign.replay).join("\n"), true, output)
}

/// Prints the warnings of a campaign that has no result to print them under.
fn print_no_runs(campaign: &CampaignConclusion<'_>, output: &mut Output) -> io::Result<()> {
    for warning in &campaign.conclusion.warnings {
        if warning.is_urgent() || !output.quiet {
            output.warn(&warning.printable());
        }
    }

    if campaign.conclusion.verdict == Verdict::Interrupted {
        output.line("INTERRUPTED before a run had ended")?;
    }
    Ok(())
}

/// Prints the verdict on runs without a new failure, and what it does not show.
fn print_pass(campaign: &CampaignConclusion<'_>, output: &mut Output) -> io::Result<()> {
    let CampaignConclusion { tally, results, replay, .. } = campaign;
    if output.verbose {
        let which = if campaign.known.runs > 0 { " that passed" } else { "" };
        output.line(&format!("in the {}{which}:\n{}", counted(tally.runs, "run"), tally.text()))?;
    }
    output.line(&verdict_line(campaign))?;

    let mut notes = warning_lines(campaign, output.verbose);
    notes.extend(report::recognition(campaign.recognition.as_ref()));
    notes.extend(tally.activity_lines());
    notes.extend(reach::lines(results, output));
    for note in notes {
        output.line(&format!("  {note}"))?;
    }

    let next = look_at_warning(&campaign.warnings, replay);
    let next = next.unwrap_or_else(|| format!("{} --time 10min", replay.command("fuzz", None)));
    let can_run = campaign.written.is_some() == replay.scenario.is_some();
    if can_run && campaign.conclusion.has_passed() { output.next(&next) } else { Ok(()) }
}

fn verdict_line(campaign: &CampaignConclusion<'_>) -> String {
    let verdict = campaign.conclusion.verdict;
    let link = match verdict {
        Verdict::NothingRun => ", done earlier:",
        Verdict::Interrupted => " after",
        Verdict::Incomplete | Verdict::Different => ":",
        _ => "",
    };
    let runs = report::on_node(&reach::made(campaign.results), Some(campaign.results.campaign().node()));

    let expect = campaign.written.map_or(Expect::Pass, |scenario| scenario.expect);
    let what = match campaign.known.runs {
        0 => format!("{} events, {}", campaign.tally.events, all_as(expect, &campaign.warnings)),
        runs => format!("{runs} with an accepted failure, none with a new one"),
    };
    format!("{}{link} {}, {what}", verdict.word(), escaped(&runs))
}

/// Prints how many runs have no verdict, how many failed, and in how many ways.
fn print_totals(campaign: &CampaignConclusion<'_>, output: &mut Output) -> io::Result<()> {
    let hidden = campaign.kinds.len().saturating_sub(KINDS_EXAMINED_MAX);
    if hidden > 0 {
        output.line(&format!("{} of failure not shown", counted(hidden, "more kind")))?;
    }

    let no_verdict = campaign.without_verdict();
    if !no_verdict.is_empty() {
        let share = reach::share(&no_verdict, campaign.results);
        output.line(&format!("no verdict in {share}, for {}", counted(no_verdict.len(), "reason")))?;
    }

    let failures = campaign.failures();
    let failed = reach::count(&failures);
    let kinds = match failures.len() {
        1 => "with one kind of failure".to_string(),
        kinds => format!("with {kinds} kinds of failure"),
    };
    if failed > 1 || (failed == 1 && !no_verdict.is_empty()) {
        output.line(&format!("{} failed, {kinds}", reach::share(&failures, campaign.results)))?;
    }
    Ok(())
}

/// Prints the overview, unless it would only repeat the short report of a library's one failure.
fn print_overview(campaign: &CampaignConclusion<'_>, output: &mut Output) -> io::Result<()> {
    let rows = overview(&campaign.failures());
    if rows.is_empty() || (rows.len() == 1 && !campaign.results.campaign().is_of_opaque_node()) {
        return Ok(());
    }
    output.line("overview, the worst first:")?;
    for row in rows {
        output.line(&format!("  {row}"))?;
    }
    Ok(())
}
