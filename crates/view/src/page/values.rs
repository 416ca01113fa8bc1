//! Numbers and texts in the form that the report's script reads.

use indexmap::IndexSet;
use sim_core::ProcessId;
use sim_core::small_map::SmallMap;

/// The largest integer that a browser represents exactly.
const COUNTED_MAX: u64 = (1 << 53) - 1;

/// Returns a number for a browser.
pub(super) fn number(value: u64) -> i64 {
    i64::try_from(value.min(COUNTED_MAX)).unwrap_or(i64::MAX)
}

/// Returns the index of a record in the report, or -1.
pub(super) fn index_or_none(index: Option<usize>) -> i64 {
    index.map_or(-1, |index| number(index as u64))
}

pub(super) fn process(process: ProcessId) -> i64 {
    i64::from(process.0)
}

/// Texts, each stored once.
pub(super) struct Texts {
    pub(super) all: IndexSet<String>,
    /// The short form of some texts, for labels.
    pub(super) short_forms: SmallMap<i64, i64>,
}

impl Texts {
    /// Returns a list with room for a run of this many records: about half of their texts are unique.
    pub(super) fn of(records: usize) -> Self {
        Self { all: IndexSet::with_capacity(records / 2), short_forms: SmallMap::new() }
    }

    /// Returns the index of a text.
    pub(super) fn index_of(&mut self, text: String) -> i64 {
        number(self.all.insert_full(text).0 as u64)
    }

    /// Sets the short form of the text at `index`, if it has one.
    pub(super) fn shorten(&mut self, index: i64, short: Option<String>) {
        if let Some(short) = short.map(|short| self.index_of(short)).filter(|short| *short != index) {
            self.short_forms.insert(index, short);
        }
    }
}
