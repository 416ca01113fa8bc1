//! Shows several events: the neighbours of an event as a list or as a table, and its causes.

use super::cell::{BOLD, Cell, DIM, PLAIN, WRONG};
use super::inspect::Inspector;
use seaworthy_record::text::{escaped, time};
use seaworthy_scenario::Seed;
use seaworthy_view::diff::{Difference, diff, text, words};
use seaworthy_view::{Detail, Heading, TableOptions};

/// The most causes in a list.
const CAUSES_MAX: usize = 12;

/// The number of records in the table before and after the current one.
const LANES: u64 = 30;

impl Inspector<'_> {
    /// Lists events.
    fn lines(self, events: &[usize]) -> String {
        self.renderer.wrapped(&events.iter().map(|event| self.line(*event)).collect::<Vec<_>>())
    }

    fn line(self, event: usize) -> Vec<Cell> {
        let head = self.recording.head(event);
        let is_here = event == self.event;
        let is_wrong = self.recording.violations(event).next().is_some();
        let style = match () {
            () if is_wrong => WRONG,
            () if is_here => BOLD,
            () => PLAIN,
        };
        let number = format!("#{}", head.number);
        let at = time(head.at.nanos());
        vec![
            (style, (if is_here { "►" } else { "" }).to_string()),
            (DIM, number),
            (DIM, at),
            (style, escaped(&self.recording.describe(event).join("; "))),
        ]
    }

    pub(super) fn around(self, count: usize) -> String {
        let first = self.event.saturating_sub(count / 2).min(self.recording.count().saturating_sub(count));
        let last = first.saturating_add(count).min(self.recording.count());
        self.lines(&(first..last).collect::<Vec<_>>())
    }

    /// Lists the causes of the event. At a violation by calls, it explains the call that fits nowhere.
    pub(super) fn causes(self) -> String {
        let run = self.recording.kept();
        let mut violations = self.recording.violations(self.event);
        let Some((violation, end)) = violations.find_map(|it| Some((it, run.misfit(it)?))) else {
            return self.chain(self.event);
        };

        let heading =
            format!("The call that fits nowhere returns at #{end}. These events lead to its result:");
        let texts = run.clues(violation).into_iter().chain([heading]);
        let rows = Vec::from_iter(texts.map(|text| vec![(PLAIN, text)]));
        self.renderer.wrapped(&rows) + &self.chain(self.recording.event_of(end))
    }

    /// Lists an event and the chain of its causes, the nearest first.
    fn chain(self, last: usize) -> String {
        let chain = core::iter::successors(Some(last), |event| self.recording.cause(*event));
        let chain: Vec<usize> = chain.take(CAUSES_MAX + 1).collect();
        let mut out = self.lines(&chain);
        if chain.len() == 1 {
            out.push_str(&format!("  {}\n", self.recording.without_cause()));
        } else if chain.len() > CAUSES_MAX {
            out.push_str("  … earlier causes: `goto` the last event and repeat `why`\n");
        }
        out
    }

    /// Lists all records of the event.
    pub(super) fn records(self) -> String {
        let end = self.recording.end(self.event);
        let count = self.recording.records(self.event).len();
        let side = self.recording.side("");
        let rows = words(&side, end - count..end);
        let rows = rows.iter().map(|described| {
            vec![(DIM, format!("#{}", described.stamp.number)), (PLAIN, escaped(&described.text))]
        });
        self.renderer.wrapped(&rows.collect::<Vec<_>>())
    }

    /// Draws the lane table around the event.
    pub(super) fn lanes(self) -> String {
        let head = self.recording.head(self.event).number;
        let outcome = &self.recording.outcome;
        let heading = Heading {
            name: seaworthy_failure::report::title(&self.recording.scenario),
            verdict: outcome.verdict.word().to_string(),
            failed: !outcome.verdict.as_expected() || outcome.violation().is_some(),
            seed: Seed(self.recording.seed).to_string(),
            digest: format!("{:016x}", outcome.digest),
            ended: outcome.at,
        };
        let options = TableOptions {
            width: self.renderer.width,
            color: self.renderer.color,
            ascii: self.renderer.ascii,
            detail: Detail::Folded,
            window: Some(head.saturating_sub(LANES)..=head + LANES),
            violation: Some(head),
        };

        self.recording.kept().table(&heading, &options)
    }

    /// Shows where this run and another one differ.
    pub(super) fn beside(self, other: &Self, names: [&str; 2]) -> String {
        let difference = diff(&self.recording.side(names[0]), &other.recording.side(names[1]), 20);
        // The hint about further records names an option that the debugger does not have.
        let end = if difference.rest == [0, 0] { "" } else { "\n" };
        text(&Difference { rest: [0, 0], ..difference }, self.renderer.width, self.renderer.ascii) + end
    }
}
