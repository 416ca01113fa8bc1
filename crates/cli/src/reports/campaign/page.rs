//! The page of a campaign: its kinds of failure, the accepted findings, and what its runs reached.
//!
//! It must not depend on the wall clock: resuming or merging a campaign does not change its page.

use super::{
    Extent, FailureKind, ReportInput, caveat_lines, mostly_accepted, overview, ranges, reach, recognition,
};
use crate::code_coverage::Profile;
use seaworthy_checker::violation::Property;
use seaworthy_failure::campaign_results::CampaignResults;
use seaworthy_failure::report::{self, Sentences};
use seaworthy_failure::search::AcceptedRuns;
use seaworthy_failure::words::{counted, shown};
use seaworthy_fuzz::Tally;
use seaworthy_view::{Content, Document};
use std::io;
use std::path::Path;

pub(super) fn write(
    path: &Path,
    results: &CampaignResults,
    failures: &[&FailureKind<'_>],
    input: &ReportInput<'_>,
    known: &AcceptedRuns<'_>,
) -> io::Result<()> {
    let campaign = results.campaign();
    let tally = results.tally();
    let runs = reach::made(results);
    let (no_verdict, failures): (Vec<&FailureKind<'_>>, Vec<_>) =
        failures.iter().partition(|kind| kind.lacks_verdict());
    let without_verdict = no_verdict.iter().map(|kind| kind.group.all.len()).sum::<usize>();
    let failed = failures.iter().map(|kind| kind.group.all.len()).sum::<usize>();
    let (verdict, headline) = match (failed, input.extent) {
        (0, _) if input.fails_comparison() => ("DIFFERENT", "The runs differ from the baseline".to_string()),
        (0, _) if without_verdict > 0 => ("NO VERDICT", format!("No verdict in {without_verdict} of {runs}")),
        (0, Extent::Undecided(_)) => ("UNDECIDED", format!("A check gave up too often in {runs}")),
        (0, Extent::Complete) if known.runs > 0 => ("PASS", format!("No new failure in {runs}")),
        (0, Extent::Complete) => ("PASS", format!("No failure in {runs}")),
        (0, _) => ("INCOMPLETE", format!("No verdict after {runs}")),
        _ => (
            "FAIL",
            format!("{failed} of {runs} failed, with {} of failure", counted(failures.len(), "kind")),
        ),
    };
    let name = campaign.scenario.as_ref().map_or("random scenarios", |scenario| &scenario.name);
    let subject = report::on_node(&format!("a campaign of {name}"), Some(campaign.node()));
    let mut page = Document::new(verdict, verdict != "PASS", &subject, &headline);
    let seeds = if campaign.seeds.contains("..") { "Seeds" } else { "Campaign seed" };
    let bug = campaign.mutation.as_ref().map(|bug| format!(", injected bug {bug}")).unwrap_or_default();
    let faults = if campaign.is_beyond_model() { ", faults beyond Raft's model" } else { "" };
    page.paragraph(&Content::Text(format!(
        "{seeds} {}, strategy {}{faults}{bug}.",
        campaign.seeds, campaign.strategy
    )));
    // A search that stops at a failure leaves out the later runs on purpose.
    let last_failed = results.failed().map(|found| found.run + 1).max();
    let holes = Some(results.holes())
        .filter(|holes| holes.len() > 1 || holes.iter().any(|hole| Some(hole.0) != last_failed));
    let holes = holes.map(|holes| format!("missing runs: {}", ranges(&holes)));
    let reason =
        input.extent.reason().map(ToString::to_string).filter(|reason| Some(reason) != holes.as_ref());
    let mut lines = caveat_lines(&tally, known, input);
    lines.retain(|line| !line.kind.is_about_node());
    let Sentences { warnings, caveats } = Sentences::of_runs(&lines);
    let notes = reason
        .into_iter()
        .chain(holes)
        .chain(mostly_accepted(results, known))
        .chain(known.warnings())
        .chain(warnings);
    page.list(&notes.chain(report::recognition(recognition(results).as_ref())).collect::<Vec<_>>());

    if !failures.is_empty() {
        page.heading("Overview, the worst first");
        page.list(&Vec::from_iter(overview(&failures).iter().map(ToString::to_string)));
    }
    for (heading, kinds) in [("Kinds of failure", failures), ("Runs without a verdict", no_verdict)] {
        if !kinds.is_empty() {
            page.heading(heading);
        }
        for kind in kinds {
            page.block(&failure(kind, path));
        }
    }
    if let Some(compared) = input.compared {
        compared.add_to_page(&mut page);
    }
    let accepted: Vec<String> = known
        .occurred()
        .into_iter()
        .map(|(_, line)| line)
        .chain(known.not_occurred(results.runs()))
        .collect();
    if !accepted.is_empty() {
        page.heading("Accepted findings");
        page.list(&accepted);
    }
    if !caveats.is_empty() {
        page.heading("What the passes do not show");
        page.list(&caveats);
    }
    reach::add_to_page(results, &mut page);
    if !tally.activity.assertions.is_empty() {
        page.heading("The server's assertions");
        page.list(&tally.activity.assertions.lines());
    }
    if tally.runs > 0 {
        add_reach(&mut page, &tally);
    }
    if let Some(profile) = input.profile {
        add_code(&mut page, profile);
    }
    std::fs::write(path, page.finish())
}

fn add_code(page: &mut Document, profile: &Profile<'_>) {
    let unreached = profile.unreached_functions();
    let count = counted(unreached.values().map(Vec::len).sum::<usize>(), "function");
    page.heading("Code that never ran");
    page.paragraph(&Content::Text(format!("No run reached {count}; {}.", profile.summary())));
    if let Some(caveat) = profile.caveat() {
        page.paragraph(&Content::Text(format!("Note that {caveat}.")));
    }

    let row = |(file, functions): (&str, Vec<&str>)| (file.to_string(), Content::Text(functions.join(", ")));
    let rows: Vec<_> = unreached.into_iter().map(row).collect();
    if !rows.is_empty() {
        page.table(["file", "functions"], &rows);
    }
}

fn failure(kind: &FailureKind<'_>, page: &Path) -> Vec<Content> {
    let headline = kind.violations().first().map(|violation| violation.headline());
    let first = reach::position(kind.group.all[0]);
    let what = kind.what();
    let logs = kind.logs_and_steps();
    let report = kind.saved.as_ref().and_then(|saved| saved.page.as_deref());
    let link = |text: &str, report: &Path| match route(page, report) {
        Some(route) => Content::Link(text.to_string(), route),
        None => Content::Text(format!("Report: {}", shown(report))),
    };

    let parts = [
        headline.map(Content::Strong),
        Some(if what.contains('\n') { Content::Code(what) } else { Content::Text(what) }),
        Some(Content::Text(format!("{}, first in {first}.", reach::size(kind.group)))),
        kind.trial_line().map(Content::Text),
        (!logs.is_empty()).then(|| Content::Code(logs.join("\n"))),
        report.map(|report| link("Open the report", report)),
        kind.impact
            .as_ref()
            .map(|impact| Content::Text(format!("Client-visible impact: {}.", impact.summary()))),
        kind.impact
            .as_ref()
            .and_then(|impact| impact.page())
            .map(|report| link("Open the impact report", report)),
        Some(Content::Code(kind.line.clone())),
    ];
    parts.into_iter().flatten().chain(kind.objections().into_iter().map(Content::Text)).collect()
}

/// Returns the way from the directory of a page to a file, so that the two can be moved together.
fn route(page: &Path, file: &Path) -> Option<Vec<Vec<u8>>> {
    let directory = std::path::absolute(page).ok()?.parent()?.canonicalize().ok()?;
    let file = file.canonicalize().ok()?;
    let shared = directory.iter().zip(&file).take_while(|(one, other)| one == other).count();
    let up = directory.iter().skip(shared).map(|_| b"..".to_vec());
    (shared > 0)
        .then(|| up.chain(file.iter().skip(shared).map(|part| part.as_encoded_bytes().to_vec())).collect())
}

fn add_reach(page: &mut Document, tally: &Tally) {
    let (reached, never): (Vec<_>, Vec<_>) = tally.reached().into_iter().partition(|(_, runs)| *runs > 0);
    page.heading("What was reached");
    let rows: Vec<_> =
        reached.into_iter().map(|(what, runs)| (what, Content::Share(runs, tally.runs))).collect();
    page.table(["a run", &format!("of {} that passed", counted(tally.runs, "run"))], &rows);

    let estimate = tally.estimate();
    if let Some(estimate) = &estimate {
        let next = estimate
            .runs_per_new
            .map(|runs| format!(" Finding the next takes about {}.", counted(runs, "run")));
        page.paragraph(&Content::Text(format!(
            "The runs reached {} of state, such as a leader that installs a snapshot. At least {} more are \
             estimated to exist.{}",
            counted(estimate.reached, "kind"),
            estimate.unseen,
            next.unwrap_or_default()
        )));
    }

    let never = never.into_iter().map(|(what, _)| format!("no passing run {what}"));
    let unchecked =
        tally.never_checked().map(|property| format!("no run had anything to check for {property}"));
    let states = estimate.map(|estimate| estimate.never_reached).unwrap_or_default();
    let never: Vec<String> = never.chain(unchecked).collect();
    if !never.is_empty() || !states.is_empty() {
        page.heading("Never reached");
    }
    page.list(&never);
    if !states.is_empty() {
        page.paragraph(&Content::Text("No run reached these states. Some may be impossible:".to_string()));
    }
    page.list(&states);

    page.heading("Checks");
    let count = |property: &Property| {
        let count = tally.judged.get(property.name())?;
        let text = if tally.why_unchecked(*property).is_some() {
            "not checked".to_string()
        } else {
            count.to_string()
        };
        Some((property.name().to_string(), Content::Text(text)))
    };
    page.table(["property", "times checked"], &Property::ALL.iter().filter_map(count).collect::<Vec<_>>());
}
