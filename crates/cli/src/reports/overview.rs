//! The caveats of a list of scenarios or capsules, each of which has only a row.

use seaworthy_failure::words::counted;
use seaworthy_runner::{CaveatKind, Caveats};
use seaworthy_text::escaped;
use std::collections::BTreeMap;

/// For each kind of caveat, the number of files that have it and the name of the first.
#[derive(Default)]
pub(crate) struct CaveatOverview(BTreeMap<CaveatKind, (usize, String)>);

impl CaveatOverview {
    pub(crate) fn add(&mut self, name: &str, caveats: &Caveats) {
        for kind in caveats.kinds() {
            self.0.entry(kind).or_insert_with(|| (0, name.to_string())).0 += 1;
        }
    }

    /// Returns a line for each kind. `noun` says what the files are.
    pub(crate) fn lines(&self, noun: &str) -> Vec<String> {
        let line = |(kind, (count, first)): (&CaveatKind, &(usize, String))| {
            let example = if *count == 1 { ":" } else { ", such as" };
            format!("{} ({}{example} {})", kind.summary(), counted(*count, noun), escaped(first))
        };
        self.0.iter().map(line).collect()
    }
}

/// Returns the row of a file with its warnings and notes in a few words.
pub(crate) fn row(verdict: String, caveats: &Caveats) -> String {
    let parts = [verdict].into_iter().chain(caveats.brief()).chain(caveats.brief_notes());
    parts.collect::<Vec<_>>().join("  ")
}
