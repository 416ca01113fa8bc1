//! The rules for appends that are acknowledged without a position: a complete read of the log has each of
//! them, after all that were acknowledged before it began.
//!
//! Not asserted: anything about a value that is appended more than once.
//!
//! Cost: O(n log n) for each complete read.

use crate::oracles::Check;
use seaworthy_record::record::{Bytes, StreamEntry};
use seaworthy_record::violation::{Facts, Sighting};
use sim_core::order::{sorted_map, sorted_set};
use std::collections::BTreeMap;

/// The appends of each value.
#[derive(Clone, Debug, Default, Hash)]
pub(super) struct Appends {
    by_value: BTreeMap<Bytes, Append>,
    /// Whether a complete read may still reach a deposed leader, which lacks the latest appends.
    pub(super) is_unsettled: bool,
    /// The first append that such a read has skipped, and that read.
    skipped: Option<(Sighting, Sighting)>,
}

#[derive(Clone, Debug, Hash)]
struct Append {
    /// The record that began it.
    began: u64,
    is_repeated: bool,
    /// The record that acknowledged it without a position, and what its client saw.
    acknowledged: Option<(u64, Sighting)>,
}

impl Appends {
    pub(super) fn begin(&mut self, record: u64, value: &Bytes) {
        let is_repeated = self.by_value.contains_key(value);
        self.by_value.insert(value.clone(), Append { began: record, is_repeated, acknowledged: None });
    }

    pub(super) fn acknowledge(&mut self, record: u64, value: &Bytes, sighting: Sighting) {
        if let Some(append) = self.by_value.get_mut(value).filter(|append| !append.is_repeated) {
            append.acknowledged = Some((record, sighting));
        }
    }

    /// Returns whether these values of a log lack an acknowledged append.
    pub(super) fn is_any_missing(&self, values: &[Option<Bytes>]) -> bool {
        let found = sorted_set(values.iter().flatten());
        self.by_value.iter().any(|(value, append)| append.acknowledged.is_some() && !found.contains(value))
    }

    /// Checks the entries of a complete `read`, which are in order.
    pub(super) fn check(&mut self, read: &Sighting, entries: &[StreamEntry]) -> Check {
        let placed = entries.iter().filter_map(|entry| Some((entry.value.as_ref()?, entry.position)));
        let placed = Vec::from_iter(placed);
        self.check_order(read, &placed)?;

        // Until the cluster has settled, a read may lack the latest appends.
        let began = |(value, _): &(&Bytes, u64)| self.by_value.get(*value).map(|append| append.began);
        let due =
            if self.is_unsettled { placed.iter().filter_map(began).max().unwrap_or(0) } else { read.record };

        let positions = sorted_map(placed);
        let missing = self.by_value.iter().filter(|(value, _)| !positions.contains_key(value));
        let acknowledged = missing.filter_map(|(_, append)| append.acknowledged.as_ref());
        let first = acknowledged.filter(|(record, _)| *record < due).min_by_key(|(record, _)| *record);
        let found = first.map(|(_, append)| (append.clone(), read.clone()));

        // If two leaders have taken appends, only the settled cluster shows whose are lost.
        let earlier = self.skipped.take();
        if self.is_unsettled {
            self.skipped = earlier.or(found);
            return Ok(());
        }
        match found.or(earlier) {
            Some((append, read)) => Err(Facts::AppendLost { append, read }.into()),
            None => Ok(()),
        }
    }

    fn check_order(&self, read: &Sighting, placed: &[(&Bytes, u64)]) -> Check {
        // Of the entries so far, the one whose append began last.
        let mut latest: Option<Sighting> = None;
        for &(value, position) in placed {
            let Some(append) = self.by_value.get(value).filter(|append| !append.is_repeated) else {
                continue;
            };
            if let Some((record, acknowledged)) = &append.acknowledged
                && let Some(first) = latest.take_if(|latest| *record < latest.record)
            {
                let second = Sighting { position, ..acknowledged.clone() };
                return Err(Facts::AppendsReordered { first, second }.into());
            }

            if latest.as_ref().is_none_or(|latest| latest.record < append.began) {
                let content = Some(value.quoted());
                latest = Some(Sighting { record: append.began, position, content, ..*read });
            }
        }
        Ok(())
    }
}
