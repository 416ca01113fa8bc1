//! The rules for a watch: it delivers each entry once, in order, and none is missing up to its position.
//!
//! Its position is that of its last entry, or one up to which it claims to have delivered all. A watch that
//! may repeat entries must only deliver right ones. The runner checks at the end that it has delivered all.

use super::{Content, StreamState};
use crate::oracles::Check;
use seaworthy_record::record::{Bytes, Stream, StreamEntry};
use seaworthy_record::violation::{Facts, Sighting};
use sim_core::{ProcessId, Stamp};
use std::collections::BTreeSet;

/// What a watch promises about its positions.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(in crate::oracles::outside) enum Delivery {
    /// They rise by one.
    Consecutive,
    /// They rise.
    InOrder,
    /// Nothing.
    AtLeastOnce,
}

/// How far a watch has come.
#[derive(Clone, Debug, Hash)]
pub(in crate::oracles::outside) struct Watch {
    pub(in crate::oracles::outside) stream: Stream,
    /// The record that began it.
    pub(in crate::oracles::outside) began: u64,
    /// Whether the server has chosen its first position.
    is_from_now: bool,
    node: Option<ProcessId>,
    delivery: Delivery,
    has_delivered: bool,
    /// Its position. At first, that before the first one that it has asked for.
    last: Option<Sighting>,
    /// The keys that it has delivered at that position. A transaction changes several.
    last_keys: BTreeSet<Bytes>,
    /// Whether it began at that position by the server's choice, so perhaps within a transaction.
    may_be_partial: bool,
}

/// How the watches from a chosen position have fared.
#[derive(Clone, Debug, Default, Hash)]
pub(in crate::oracles::outside) struct Replays {
    has_event: bool,
    /// Whether one has ended without an error, although it lacked an entry from before its beginning.
    has_missed: bool,
}

impl Replays {
    /// Says so if none has delivered anything. That proves no bug, because each has only a short time.
    pub(in crate::oracles::outside) fn warning(&self) -> Option<String> {
        let warning = "the client's `WatchFrom` reported no event, although it was asked for earlier writes";
        (self.has_missed && !self.has_event).then(|| warning.to_string())
    }
}

impl Watch {
    pub(in crate::oracles::outside) fn new(
        stamp: Stamp,
        node: Option<ProcessId>,
        stream: Stream,
        from: Option<u64>,
        delivery: Delivery,
    ) -> Self {
        let start = |position| Sighting { record: stamp.number, at: stamp.at, node, position, content: None };
        let last = from.and_then(|from| from.checked_sub(1)).map(start);
        let may_be_partial = last.is_none();
        Self {
            stream,
            began: stamp.number,
            is_from_now: from.is_none(),
            node,
            delivery,
            has_delivered: false,
            last,
            last_keys: BTreeSet::new(),
            may_be_partial,
        }
    }

    /// Returns what it shows with this record.
    pub(in crate::oracles::outside) const fn sighting(
        &self,
        stamp: Stamp,
        position: u64,
        content: String,
    ) -> Sighting {
        Sighting { record: stamp.number, at: stamp.at, node: self.node, position, content: Some(content) }
    }
}

impl StreamState {
    /// Notes that a watch has ended without an error.
    pub(in crate::oracles::outside) fn ended(&mut self, watch: &Watch) {
        let (Some(last), false) = (&watch.last, watch.is_from_now) else { return };
        let next = self.known.range(last.position.saturating_add(1)..).next();
        self.replays.has_missed |= next.is_some_and(|(_, known)| known.since < watch.began);
    }

    /// Checks the next entry of a watch.
    pub(in crate::oracles::outside) fn watched(
        &mut self,
        stamp: Stamp,
        watch: &mut Watch,
        entry: &StreamEntry,
    ) -> Check {
        self.replays.has_event |= !watch.is_from_now;
        let content = Content::of(entry);
        let position = entry.position;
        let second = watch.sighting(stamp, position, content.text());
        if watch.delivery == Delivery::AtLeastOnce {
            return self.shown(stamp, &second, content);
        }

        if let Some(first) = watch.last.replace(second.clone()) {
            let is_open = !watch.last_keys.is_empty() && !watch.last_keys.contains(&entry.key);
            if position > first.position {
                self.advance(watch, first, second.clone(), position)?;
            } else if position < first.position || !is_open {
                return Err(Facts::WatchWentBack { stream: self.stream, first, second }.into());
            }
        }

        watch.has_delivered = true;
        watch.last_keys.insert(entry.key.clone());
        self.shown(stamp, &second, content)
    }

    /// Checks the claim of a watch that it has delivered all up to a position. One for an earlier position
    /// than it has reached is true, and says nothing new.
    pub(in crate::oracles::outside) fn reached(
        &mut self,
        stamp: Stamp,
        watch: &mut Watch,
        position: u64,
    ) -> Check {
        let is_old = watch.last.as_ref().is_some_and(|last| position < last.position);
        if is_old || watch.delivery == Delivery::AtLeastOnce {
            return Ok(());
        }

        let second = watch.sighting(stamp, position, "as a claim to be up to date".into());
        let Some(first) = watch.last.replace(second.clone()) else {
            watch.may_be_partial = false;
            return Ok(());
        };
        self.advance(watch, first, second, position.saturating_add(1))
    }

    /// Checks that a watch has delivered all from the position of `first` on and below `end`.
    fn advance(&mut self, watch: &mut Watch, first: Sighting, second: Sighting, end: u64) -> Check {
        let stream = self.stream;
        let rest = self.rest_of_transaction(watch, first.position);
        watch.last_keys.clear();
        watch.may_be_partial = false;
        if rest.is_some() {
            return Err(Facts::WatchGap { stream, first, second, skipped: rest.map(Box::new) }.into());
        }

        let between = first.position.saturating_add(1)..end;
        if between.is_empty() {
            return Ok(());
        }

        // A stream may begin after the position that a watch asks for.
        let is_dense = watch.delivery == Delivery::Consecutive && watch.has_delivered;
        let skipped = self.known.range(between).next().map(|(_, known)| Box::new(known.sighting.clone()));
        if is_dense || skipped.is_some() {
            return Err(Facts::WatchGap { stream, first, second, skipped }.into());
        }
        self.skips.get_or_insert((end, first.position), [first, second]);
        Ok(())
    }

    /// Returns a write that a watch lacks, if it has delivered others of the same transaction.
    fn rest_of_transaction(&self, watch: &Watch, position: u64) -> Option<Sighting> {
        if watch.last_keys.is_empty() || watch.may_be_partial {
            return None;
        }

        let known = self.known.get(&position)?;
        let writes = self.transactions.get(&known.content)?;
        let missing = writes.iter().find(|write| !watch.last_keys.contains(write.key()))?;
        Some(Sighting { content: Some(missing.text()), ..known.sighting })
    }
}
