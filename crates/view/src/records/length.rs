//! Whether a run is too long for a table.

use super::Records;
use crate::cluster::Mark;
use crate::selection::routine_messages;
use crate::selection::table::{is_cause, is_shown};

/// A run with more events than this, apart from heartbeats, is long.
const EVENTS_MAX: usize = 100;

impl Records<'_> {
    /// Returns whether a folded table would fill several screens.
    #[must_use]
    pub fn is_long(self) -> bool {
        let mut events = 0;
        let mut is_counted = false;
        for ((_, record), novelty) in self.lines.iter().zip(routine_messages::read(self.lines)) {
            is_counted &= !is_cause(record);
            if !is_counted && is_shown(record, novelty, Mark::default()) {
                is_counted = true;
                events += 1;
            }
        }
        events > EVENTS_MAX
    }
}
