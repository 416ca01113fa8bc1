//! The report of a campaign as GitHub's annotations.

use crate::conclusion::campaign::{CampaignConclusion, Compared};
use crate::failures::kind::{FailureKind, KINDS_EXAMINED_MAX};
use crate::reports::warnings;
use crate::terminal::annotation::github_line;
use seaworthy_record::violation::Property;

/// Returns the lines that make GitHub annotate the commit.
pub(in crate::reports) fn annotations(campaign: &CampaignConclusion<'_>) -> Vec<String> {
    let mut lines = Vec::from_iter(campaign.kinds.iter().take(KINDS_EXAMINED_MAX).map(of_kind));
    if let Some(idle) = &campaign.idle {
        let violation = idle.further_run().and_then(|run| run.outcome.violation());
        let property = violation.map_or(Property::Expectation, |violation| violation.property);
        let title = if idle.lacks_verdict() { "no verdict" } else { property.name() };
        lines.push(github_line("error", title, &idle.lines(&campaign.replay).join("\n")));
    }
    lines.extend(campaign.compared.as_ref().filter(|compared| compared.differs()).map(of_difference));
    lines.extend(warnings::annotations(&campaign.conclusion));
    lines
}

fn of_kind(one: &FailureKind<'_>) -> String {
    let property = one.violations().first().map(|violation| violation.property);
    let property = property.or(one.group.shortest.property).map_or("no violation", Property::name);
    let title = if one.lacks_verdict() { "no verdict" } else { property };
    github_line("error", title, &format!("{}\nreplay: {}", one.what(), one.line))
}

fn of_difference(compared: &Compared) -> String {
    let level = if compared.fails() { "error" } else { "warning" };
    github_line(level, "differs from the baseline", &compared.text())
}
