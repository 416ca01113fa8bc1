//! Checks the keys that a range or a watch shows, although no call names them.
//!
//! A server may have keys of its own, so such a key alone is only suspicious. It is wrong if it holds a value
//! that Seaworthy has made up for another key. A value from a scenario proves nothing, because a key of the
//! server may also hold `1`.

use super::{Store, state_text};
use seaworthy_record::record::{Bytes, Pair};
use seaworthy_record::violation::{Facts, Sighting};
use sim_core::order::set_of;
use std::collections::BTreeSet;

/// How each value of the workload and of the admin client ends.
const END_OF_GENERATED: &[u8] = b";";

impl Store {
    /// Returns the first answer that shows a generated value under such a key.
    pub(in crate::oracles::outside) fn misplaced_value(&self) -> Option<Facts> {
        let mut values = self.written_values();
        values.retain(|value| value.0.ends_with(END_OF_GENERATED));

        let mut shown = self.foreign_in_ranges().chain(self.foreign_in_watches());
        let (_, read) = shown.find(|(pair, _)| holds_any(pair, &values))?;
        Some(Facts::ValueInvented { read, refused: None })
    }

    /// Describes such keys that a range has shown, or a watch with a client's value.
    pub(in crate::oracles::outside) fn warnings(&self) -> Vec<String> {
        let values = self.written_values();
        let ranged = self.foreign_in_ranges().next();
        let watched = self.foreign_in_watches().find(|(pair, _)| holds_any(pair, &values));

        let mut warnings = Vec::new();
        for (source, shown) in [("a range", ranged), ("a watch", watched)] {
            if let Some(((key, _), _)) = shown {
                warnings.push(format!(
                    "{source} has shown keys that no client wrote, such as {}; that is wrong unless they are \
                     the server's own",
                    key.quoted()
                ));
            }
        }
        warnings
    }

    fn written_values(&self) -> BTreeSet<&Bytes> {
        let writes = self.accesses.values().flat_map(|access| &access.writes);
        set_of(writes.filter_map(|(_, value)| value.as_ref()))
    }

    fn is_foreign(&self, pair: &Pair) -> bool {
        !self.keys.contains(&pair.0) && !self.appended.contains(&pair.0)
    }

    fn foreign_in_ranges(&self) -> impl Iterator<Item = (&Pair, Sighting)> {
        self.accesses.values().flat_map(move |access| {
            let foreign = access.reads.iter().filter(move |pair| self.is_foreign(pair));
            foreign.map(move |pair| (pair, access.sighting(0, state_text(pair))))
        })
    }

    fn foreign_in_watches(&self) -> impl Iterator<Item = (&Pair, Sighting)> {
        self.feeds.values().flat_map(move |feed| {
            let foreign = feed.events.iter().filter(move |event| self.is_foreign(&event.change));
            foreign.map(move |event| (&event.change, feed.sighting(event)))
        })
    }
}

fn holds_any(pair: &Pair, values: &BTreeSet<&Bytes>) -> bool {
    pair.1.as_ref().is_some_and(|value| values.contains(value))
}
