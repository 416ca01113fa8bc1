//! The warnings of a list of scenarios or capsules, each of which has only a row.

use super::Warning;
use seaworthy_failure::report::clipped;
use seaworthy_failure::words::counted;
use seaworthy_outcome::{RunWarningKind, ServerWarning, Severity, WarningKind, WarningSum};
use seaworthy_record::text::escaped;
use sim_core::small_map::{SmallMap, SmallSet};

/// The affected files, for each kind of warning and for each suspicious server warning.
#[derive(Default)]
pub(crate) struct WarningOverview {
    suspicions: SmallMap<Option<ServerWarning>, Files>,
    kinds: SmallMap<(RunWarningKind, Option<WarningKind>), Files>,
    others: SmallMap<String, Files>,
}

/// The files that share a line.
struct Files {
    sentence: String,
    count: usize,
    first: String,
    severity: Severity,
}

impl Files {
    const fn new(sentence: String, first: String, severity: Severity) -> Self {
        Self { sentence, count: 0, first, severity }
    }
}

impl WarningOverview {
    pub(crate) fn add(&mut self, name: &str, sum: &WarningSum) {
        for (warning, run) in sum.suspicions() {
            let first = format!("{} with {run}", escaped(name));
            let files = Files::new(clipped(&warning.to_string()), first, Severity::Urgent);
            self.suspicions.get_or_insert(warning.server.clone(), files).count += 1;
        }

        // A server's `WarningKind` is more specific than the `RunWarningKind`.
        let lines = sum.lines(None, 1);
        let warnings = SmallSet::from_iter(lines.iter().filter_map(|line| line.warning));
        let is_covered = |kind| lines.iter().any(|line| line.kind == kind && line.warning.is_some());
        let plain = sum.kinds().filter(|kind| !is_covered(*kind)).map(|kind| (kind, None));
        let mild = warnings.into_iter().filter(|warning| !warning.is_suspicious());
        for (kind, warning) in plain.chain(mild.map(|warning| (RunWarningKind::ServerProblem, Some(warning))))
        {
            let sentence = warning.map_or_else(|| kind.summary().into(), |warning| warning.to_string());
            // The row of a file shows an urgent kind.
            let severity = if kind.is_serious() { Severity::Serious } else { Severity::Minor };
            let files = Files::new(sentence, escaped(name), severity);
            self.kinds.get_or_insert((kind, warning), files).count += 1;
        }
    }

    /// Adds a warning that is not about single runs. The files with the same `sentence` share a line.
    pub(super) fn add_other(&mut self, name: &str, sentence: String, warning: &Warning) {
        let files = Files::new(sentence.clone(), escaped(name), warning.severity());
        self.others.get_or_insert(sentence, files).count += 1;
    }

    /// Returns a warning for each line, the suspicious ones first. `noun` says what the files are.
    pub(crate) fn warnings(&self, noun: &str) -> Vec<Warning> {
        let warning = |Files { sentence, count, first, severity }: &Files| {
            let example = if *count == 1 { ":" } else { ", such as" };
            let line = format!("{sentence} ({}{example} {first})", counted(*count, noun));
            Warning::OfFiles { line, severity: *severity }
        };
        self.suspicions.values().chain(self.others.values()).chain(self.kinds.values()).map(warning).collect()
    }
}
