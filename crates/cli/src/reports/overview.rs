//! The caveats of a list of scenarios or capsules, each of which has only a row.

use seaworthy_failure::report::clipped;
use seaworthy_failure::words::counted;
use seaworthy_runner::{CaveatKind, Caveats, ServerWarning};
use seaworthy_text::escaped;
use std::collections::BTreeMap;

/// The files with each kind of caveat, and with each suspicious warning about a server.
#[derive(Default)]
pub(crate) struct CaveatOverview {
    suspicions: BTreeMap<Option<ServerWarning>, Files>,
    kinds: BTreeMap<CaveatKind, Files>,
}

/// The files that share a line.
struct Files {
    sentence: String,
    count: usize,
    first: String,
}

impl CaveatOverview {
    pub(crate) fn add(&mut self, name: &str, caveats: &Caveats) {
        for (caveat, run) in caveats.suspicions() {
            let first = format!("{} with {run}", escaped(name));
            let files = Files { sentence: clipped(&caveat.to_string()), count: 0, first };
            self.suspicions.entry(caveat.warning.clone()).or_insert(files).count += 1;
        }
        for kind in caveats.kinds() {
            let files = Files { sentence: kind.summary().into(), count: 0, first: escaped(name) };
            self.kinds.entry(kind).or_insert(files).count += 1;
        }
    }

    /// Returns a line for each suspicious warning, and one for each kind. `noun` says what the files are.
    pub(crate) fn lines(&self, noun: &str) -> Vec<String> {
        let line = |Files { sentence, count, first }: &Files| {
            let example = if *count == 1 { ":" } else { ", such as" };
            format!("{sentence} ({}{example} {first})", counted(*count, noun))
        };
        self.suspicions.values().chain(self.kinds.values()).map(line).collect()
    }
}

/// Returns the row of a file with its warnings and notes in a few words.
pub(crate) fn row(verdict: String, caveats: &Caveats) -> String {
    let parts = [verdict].into_iter().chain(caveats.brief()).chain(caveats.brief_notes());
    parts.collect::<Vec<_>>().join("  ")
}
