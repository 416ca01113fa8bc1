//! The warnings of a list of scenarios or capsules, each of which has only a row.

use seaworthy_failure::report::clipped;
use seaworthy_failure::words::counted;
use seaworthy_runner::{CaveatKind, Caveats, ServerWarning, WarningKind};
use seaworthy_text::escaped;
use std::collections::{BTreeMap, BTreeSet};

/// The affected files, for each kind of warning and for each suspicious server warning.
#[derive(Default)]
pub(crate) struct WarningOverview {
    suspicions: BTreeMap<Option<ServerWarning>, Files>,
    kinds: BTreeMap<(CaveatKind, Option<WarningKind>), Files>,
}

/// The files that share a line.
struct Files {
    sentence: String,
    count: usize,
    first: String,
}

impl WarningOverview {
    pub(crate) fn add(&mut self, name: &str, caveats: &Caveats) {
        for (caveat, run) in caveats.suspicions() {
            let first = format!("{} with {run}", escaped(name));
            let files = Files { sentence: clipped(&caveat.to_string()), count: 0, first };
            self.suspicions.entry(caveat.warning.clone()).or_insert(files).count += 1;
        }

        // A server's `WarningKind` is more specific than the `CaveatKind`.
        let lines = caveats.lines(None, 1);
        let warnings = BTreeSet::from_iter(lines.iter().filter_map(|line| line.warning));
        let is_covered = |kind| lines.iter().any(|line| line.kind == kind && line.warning.is_some());
        let plain = caveats.kinds().filter(|kind| !is_covered(*kind)).map(|kind| (kind, None));
        let mild = warnings.into_iter().filter(|warning| !warning.is_suspicious());
        for (kind, warning) in plain.chain(mild.map(|warning| (CaveatKind::ServerProblem, Some(warning)))) {
            let sentence = warning.map_or_else(|| kind.summary().into(), |warning| warning.to_string());
            let files = Files { sentence, count: 0, first: escaped(name) };
            self.kinds.entry((kind, warning)).or_insert(files).count += 1;
        }
    }

    /// Returns a line for each suspicious warning, and unless `is_quiet` one for each other kind. `noun` says
    /// what the files are.
    pub(crate) fn lines(&self, noun: &str, is_quiet: bool) -> Vec<String> {
        let line = |Files { sentence, count, first }: &Files| {
            let example = if *count == 1 { ":" } else { ", such as" };
            format!("{sentence} ({}{example} {first})", counted(*count, noun))
        };
        let mut lines = Vec::from_iter(self.suspicions.values().map(line));
        if !is_quiet {
            lines.extend(self.kinds.values().map(line));
        }
        lines
    }
}

/// Returns the row of a file with its warnings and notes in a few words.
pub(crate) fn row(verdict: String, caveats: &Caveats) -> String {
    let parts = [verdict].into_iter().chain(caveats.brief()).chain(caveats.brief_notes());
    parts.collect::<Vec<_>>().join("  ")
}
