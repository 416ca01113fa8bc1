//! The page of a campaign: its kinds of failure, the accepted findings, and what its runs reached.
//!
//! Resuming or merging a campaign changes only the warnings about abandoned runs and damaged files. Nothing
//! else may depend on the wall clock.

use super::overview::overview;
use super::reach;
use crate::code_coverage::Profile;
use crate::conclusion::campaign::CampaignConclusion;
use crate::conclusion::{Verdict, Warning};
use crate::failures::impact::Impact;
use crate::failures::kind::{FailureKind, position};
use crate::reports::{impact, warnings};
use seaworthy_campaign::results::Campaign;
use seaworthy_failure::report::{self, Sentences};
use seaworthy_failure::words::{counted, shown};
use seaworthy_fuzz::Tally;
use seaworthy_record::violation::Property;
use seaworthy_view::{Content, Document};
use std::path::Path;

/// Returns the text of the page. Its links start from `path`.
pub(in crate::reports) fn text(concluded: &CampaignConclusion<'_>, path: &Path) -> String {
    let CampaignConclusion { conclusion, results, tally, .. } = concluded;
    let campaign = results.campaign();
    let name = campaign.scenario.as_ref().map_or("random scenarios", |scenario| &scenario.name);
    let subject = report::on_node(&format!("a campaign of {name}"), Some(campaign.node()));
    let mut page =
        Document::new(conclusion.verdict.word(), !conclusion.has_passed(), &subject, &headline(concluded));
    page.paragraph(&Content::Text(options(campaign)));

    // Accepted findings have a section of their own.
    let all = conclusion.warnings.iter().filter(|warning| !warnings::is_about_node(warning));
    let (accepted, others): (Vec<_>, Vec<_>) =
        all.partition(|warning| matches!(warning, Warning::Accepted(_) | Warning::UnusedEntry(_)));
    let Sentences { serious, minor } = warnings::sentences(others);
    let reason = Vec::from_iter(conclusion.reason.clone().filter(|reason| !serious.contains(reason)));
    page.list(&[reason, serious, report::recognition(concluded.recognition.as_ref())].concat());

    add_kinds(&mut page, concluded, path);
    if let Some(idle) = &concluded.idle {
        page.heading("Steps that did nothing");
        page.list(&idle.finding_lines());
        if let Some(line) = idle.replay_line(&concluded.replay) {
            page.paragraph(&Content::Command(line));
        }
    }
    if let Some(compared) = &concluded.compared {
        compared.add_to_page(&mut page);
    }
    let accepted = Vec::from_iter(accepted.iter().map(ToString::to_string));
    for (heading, lines) in [("Accepted findings", accepted), ("What the passes do not show", minor)] {
        if !lines.is_empty() {
            page.heading(heading);
            page.list(&lines);
        }
    }

    reach::add_to_page(results, &mut page);
    if !tally.activity.assertions.is_empty() {
        page.heading("The server's assertions");
        page.list(&tally.activity.assertions.lines());
    }
    if tally.runs > 0 {
        add_reach(&mut page, tally);
    }
    if let Some(profile) = concluded.measured.profile {
        add_code(&mut page, profile);
    }
    page.finish()
}

fn headline(concluded: &CampaignConclusion<'_>) -> String {
    let runs = reach::made(concluded.results);
    match concluded.conclusion.verdict {
        _ if concluded.idle.as_ref().is_some_and(|idle| idle.further_run().is_some()) => {
            format!("A further seed did not pass after {runs}")
        }
        _ if concluded.idle.is_some() => format!("A step did nothing in {runs}"),
        Verdict::Pass if concluded.known.runs > 0 => format!("No new failure in {runs}"),
        Verdict::Pass => format!("No failure in {runs}"),
        Verdict::Fail => {
            let failures = concluded.failures();
            let kinds = counted(failures.len(), "kind");
            format!("{} of {runs} failed, with {kinds} of failure", reach::count(&failures))
        }
        Verdict::Different => "The runs differ from the baseline".to_string(),
        Verdict::NoVerdict => {
            format!("No verdict in {} of {runs}", reach::count(&concluded.without_verdict()))
        }
        Verdict::Undecided => format!("A check gave up too often in {runs}"),
        Verdict::NotReproduced | Verdict::Incomplete | Verdict::Interrupted | Verdict::NothingRun => {
            format!("No verdict after {runs}")
        }
    }
}

/// Returns the sentence about the options that select the runs.
fn options(campaign: &Campaign) -> String {
    let seeds = if campaign.seeds.contains("..") { "Seeds" } else { "Campaign seed" };
    let bug = campaign.mutation.as_ref().map(|bug| format!(", injected bug {bug}")).unwrap_or_default();
    let faults = match campaign.faults {
        Some(kinds) => format!(", faults {kinds}"),
        None if campaign.is_beyond_model() => ", faults beyond Raft's model".to_string(),
        None => String::new(),
    };
    format!("{seeds} {}, strategy {}{faults}{bug}.", campaign.seeds, campaign.strategy)
}

fn add_kinds(page: &mut Document, concluded: &CampaignConclusion<'_>, path: &Path) {
    let failures = concluded.failures();
    if !failures.is_empty() {
        page.heading("Overview, the worst first");
        page.list(&Vec::from_iter(overview(&failures).iter().map(ToString::to_string)));
    }

    for (heading, kinds) in
        [("Kinds of failure", failures), ("Runs without a verdict", concluded.without_verdict())]
    {
        if !kinds.is_empty() {
            page.heading(heading);
        }
        for kind in kinds {
            page.block(&failure(kind, path));
        }
    }
}

fn add_code(page: &mut Document, profile: &Profile<'_>) {
    let unreached = profile.unreached_functions();
    let count = counted(unreached.values().map(Vec::len).sum::<usize>(), "function");
    page.heading("Code that never ran");
    page.paragraph(&Content::Text(format!("No run reached {count}; {}.", profile.summary())));
    if let Some(warning) = profile.warning() {
        page.paragraph(&Content::Text(format!("Note that {warning}.")));
    }

    let row = |(file, functions): (&str, Vec<&str>)| (file.to_string(), Content::Text(functions.join(", ")));
    let rows: Vec<_> = unreached.into_iter().map(row).collect();
    if !rows.is_empty() {
        page.table(["file", "functions"], &rows);
    }
}

fn failure(kind: &FailureKind<'_>, page: &Path) -> Vec<Content> {
    let headline = kind.violations().first().map(|violation| violation.headline());
    let first = position(kind.group.all[0]);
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
        Some(Content::Text(format!("{}, first in {first}.", reach::size(&kind.group)))),
        kind.trial_line().map(Content::Text),
        (!logs.is_empty()).then(|| Content::Code(logs.join("\n"))),
        report.map(|report| link("Open the report", report)),
        kind.impact
            .as_ref()
            .map(|impact| Content::Text(format!("Client-visible impact: {}.", impact::summary(impact)))),
        kind.impact.as_ref().and_then(Impact::page).map(|report| link("Open the impact report", report)),
        Some(Content::Command(kind.line.clone())),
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
