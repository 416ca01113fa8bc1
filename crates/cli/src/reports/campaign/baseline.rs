//! The comparison with a baseline, in each report of a campaign.

use crate::args::ReportOptions;
use crate::reports::junit::{FailureText, Report, error, failed, passed};
use crate::terminal::output::Output;
use core::time::Duration;
use seaworthy_failure::campaign_results::CampaignResults;
use seaworthy_failure::comparison::Comparison;
use seaworthy_failure::report::Replay;
use seaworthy_node::BUILTIN;
use seaworthy_text::escaped;
use seaworthy_view::{Content, Document};
use serde_json::{Value, json};

/// A comparison, and what the command line makes of it.
pub(crate) struct Compared {
    comparison: Comparison,
    /// Whether a difference fails the command.
    is_strict: bool,
    /// The node of the baseline, if it has another name or version.
    other_node: Option<String>,
}

impl Compared {
    pub(crate) fn new(results: &CampaignResults, baseline: &CampaignResults, args: &ReportOptions) -> Self {
        let [node, earlier] =
            [results, baseline].map(|it| it.campaign().implementation.as_deref().unwrap_or(BUILTIN));
        let other_node = (earlier != node).then(|| escaped(earlier));
        Self { comparison: Comparison::of(results, baseline), is_strict: args.fail_on_difference, other_node }
    }

    fn lines(&self) -> Vec<String> {
        let node = self.other_node.iter().map(|node| format!("the baseline ran on {node}"));
        node.chain(self.comparison.lines()).collect()
    }

    pub(super) fn differs(&self) -> bool {
        self.comparison.differences() > 0
    }

    pub(super) fn fails(&self) -> bool {
        self.is_strict && self.differs()
    }

    /// Returns why the comparison cannot pass, although it has no difference.
    pub(super) fn why_undecided(&self) -> Option<&'static str> {
        (self.is_strict && self.comparison.has_too_few_runs() && !self.fails())
            .then_some("too few runs have figures both here and in the baseline to show a difference")
    }

    pub(super) fn print(&self, replay: &Replay, output: &mut Output) -> std::io::Result<()> {
        if output.quiet && !self.differs() {
            return Ok(());
        }

        output.line(&self.comparison.headline())?;
        for line in self.lines() {
            output.line(&format!("  {line}"))?;
        }

        let Some(seed) = self.comparison.first_seed() else { return Ok(()) };
        let verb = if replay.scenario.is_some() { "run" } else { "replay" };
        output.line(&format!("  to see one, run on both builds: {}", replay.command(verb, Some(seed.0))))
    }

    pub(super) fn json(&self) -> Value {
        let mut json = json!(self.comparison);
        json["differences"] = self.comparison.differences().into();
        json
    }

    pub(super) fn add_to_page(&self, page: &mut Document) {
        page.heading("Compared with the baseline");
        page.paragraph(&Content::Text(format!("Result: {}.", self.comparison.headline())));
        page.list(&self.lines());
    }

    pub(super) fn add_to_junit(&self, report: &mut Report) {
        let name = "no_difference";
        let test = match self.why_undecided() {
            Some(why) => error(name, why),
            None if self.fails() => failed(name, &[FailureText::new(self.text())]),
            None => passed(name, &self.text()),
        };
        report.add("baseline", None, vec![test], Duration::ZERO);
    }

    /// Returns the headline and all lines.
    pub(super) fn text(&self) -> String {
        [vec![self.comparison.headline()], self.lines()].concat().join("\n")
    }
}
