//! The comparison with a baseline, in each report of a campaign.

use crate::conclusion::campaign::Compared;
use crate::reports::junit::{FailureText, Report, error, failed, passed};
use crate::terminal::output::Output;
use core::time::Duration;
use seaworthy_failure::report::Replay;
use seaworthy_view::{Content, Document};
use serde_json::{Value, json};

impl Compared {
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
