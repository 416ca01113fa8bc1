//! The rule for a read that names its revision: each key has the state of its last change up to there.
//!
//! A write whose revision no client knows may be that last change, so its state is always allowed.

use super::{Content, StreamState};
use crate::oracles::Check;
use crate::record::wording::holding;
use crate::record::{Bytes, Found};
use crate::violation::{Facts, Sighting};
use std::collections::BTreeMap;

impl StreamState {
    /// Checks the keys with a prefix that a `read` has found at the revision that is its position.
    pub(in crate::oracles::outside) fn read_revision(
        &self,
        read: &Sighting,
        prefix: &Bytes,
        found: &Found,
    ) -> Check {
        let mut last_changes = BTreeMap::new();
        for known in self.known.range(..=read.position).map(|(_, known)| known) {
            for write in self.writes_with(&known.content) {
                last_changes.insert(write.key(), (write, &known.sighting));
            }
        }

        for key in self.keys.iter().filter(|key| key.0.starts_with(&prefix.0)) {
            let value = found.value_of(key);
            let state = Content::new(key, value);
            let last = last_changes.get(key);
            let is_right = last.map_or_else(|| value.is_none(), |(write, _)| write.fits(&state));
            if is_right || self.has_unplaced_write(&state) {
                continue;
            }

            let read = Sighting { content: Some(holding(key, value, false)), ..*read };
            let own = self.copies.get(self.first_write(&state)).and_then(|copies| copies.first());
            let later = own.filter(|own| value.is_some() && own.position > read.position);
            let decisive = later.map(|own| (&state, own)).or_else(|| last.copied());
            return Err(Box::new(match decisive {
                Some((write, entry)) if value.is_none() || self.is_written(&state) => {
                    Facts::RevisionDiffers { entry: Sighting { content: Some(write.text()), ..*entry }, read }
                }
                _ => Facts::ValueInvented { read },
            }));
        }
        Ok(())
    }

    /// Returns whether a call may have written this at a position that no client knows.
    fn has_unplaced_write(&self, content: &Content) -> bool {
        let first = self.first_write(content);
        self.writers(first) > self.copies.get(first).map_or(0, Vec::len)
    }
}
