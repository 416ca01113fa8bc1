//! Compares each watch with the calls, and with the other watches.
//!
//! The events of a watch build a replica of the store, for the revisions that this watch has passed. Each
//! state that a call has found or left must be in that replica, at a revision that the call can have had.
//! That shows a skipped change even if no client knows its revision, such as the expiry of a lease.

use super::model::{Model, Operation, Ranks};
use super::{Store, change_text, state_text};
use crate::oracles::Check;
use seaworthy_record::record::{Bytes, Pair, Stream, StreamEntry};
use seaworthy_record::violation::{Facts, Sighting};
use sim_core::order::{sort_by_key, sorted_set};
use sim_core::{ProcessId, Stamp};
use std::collections::{BTreeMap, BTreeSet};

/// What one watch has delivered.
#[derive(Clone, Debug, Hash)]
pub(super) struct Feed {
    node: Option<ProcessId>,
    /// It must deliver all changes after this position.
    start: Option<Sighting>,
    /// Its highest claim to be up to date.
    claim: Option<Sighting>,
    pub(super) events: Vec<Event>,
}

#[derive(Clone, Debug, Hash)]
pub(super) struct Event {
    stamp: Stamp,
    pub(super) position: u64,
    pub(super) change: Pair,
}

/// The changes that any watch has delivered, by revision.
type Changes<'a> = BTreeMap<u64, BTreeMap<&'a Pair, Sighting>>;

/// The states of the keys according to one watch.
struct Replica<'a> {
    feed: &'a Feed,
    start: &'a Sighting,
    /// The last revision of which it has all changes.
    end: u64,
    events: BTreeMap<&'a Bytes, Vec<&'a Event>>,
}

impl Store {
    /// Begins a watch that asks for the changes `from` a revision on, or leaves that choice to the server.
    pub(in crate::oracles::outside) fn begin_watch(
        &mut self,
        stamp: Stamp,
        node: Option<ProcessId>,
        from: Option<u64>,
    ) {
        let mut feed = Feed { node, start: None, claim: None, events: Vec::new() };
        feed.start = from.and_then(|from| from.checked_sub(1)).map(|start| feed.at(stamp, start, None));
        self.feeds.insert(stamp.number, feed);
    }

    /// Adds an event to the watch that the record `began`.
    pub(in crate::oracles::outside) fn watched(&mut self, stamp: Stamp, began: u64, entry: &StreamEntry) {
        let Some(feed) = self.feeds.get_mut(&began) else { return };
        let event =
            Event { stamp, position: entry.position, change: (entry.key.clone(), entry.value.clone()) };
        if feed.start.is_none() {
            feed.start = Some(feed.sighting(&event));
        }
        feed.events.push(event);
    }

    /// Notes the claim of that watch that it has delivered all up to a position.
    pub(in crate::oracles::outside) fn reached(&mut self, stamp: Stamp, began: u64, position: u64) {
        let Some(feed) = self.feeds.get_mut(&began) else { return };
        if feed.claim.as_ref().is_none_or(|claim| claim.position < position) {
            let claim = feed.at(stamp, position, Some("as a claim to be up to date".into()));
            feed.start.get_or_insert_with(|| claim.clone());
            feed.claim = Some(claim);
        }
    }

    /// Checks all watches against the `witnesses`, which are operations that have certainly taken effect.
    /// The changes of the `unreliable` keys are left out.
    pub(super) fn check_watches(
        &self,
        model: &Model,
        witnesses: &[&Operation],
        unreliable: &BTreeSet<&Bytes>,
    ) -> Check {
        let changes = self.changes(model, unreliable)?;
        let mut witnesses = witnesses.to_vec();
        sort_by_key(&mut witnesses, |witness| witness.bounds.low);

        for replica in self.feeds.values().filter_map(Replica::new) {
            replica.check_changes(&changes)?;
            let first = witnesses.partition_point(|it| it.bounds.first_revision() <= replica.start.position);
            let begun = witnesses[first..].iter().take_while(|it| it.bounds.first_revision() <= replica.end);
            for witness in begun.filter(|it| it.bounds.last_revision() <= replica.end) {
                replica.check_operation(witness)?;
            }
        }
        Ok(())
    }

    /// Collects the changes of the keys of the model, and checks that a call can have made each.
    fn changes(&self, model: &Model, unreliable: &BTreeSet<&Bytes>) -> Result<Changes<'_>, Box<Facts>> {
        let is_checked = |key: &Bytes| model.keys.contains_key(key) && !unreliable.contains(key);
        let mut changes = Changes::new();
        let mut copies: BTreeMap<&Pair, Vec<Sighting>> = BTreeMap::new();
        for feed in self.feeds.values() {
            for event in feed.events.iter().filter(|event| is_checked(&event.change.0)) {
                let known = changes.entry(event.position).or_default();
                if known.contains_key(&event.change) {
                    continue;
                }
                let entry = feed.sighting(event);
                known.insert(&event.change, entry.clone());

                let writers = Vec::from_iter(model.writers(&event.change));
                let earlier = copies.entry(&event.change).or_default();
                if !writers.is_empty() && earlier.len() == writers.len() {
                    return Err(Facts::WriteRepeated { first: earlier[0].clone(), second: entry }.into());
                }

                let ranks = Ranks::of_write(event.position);
                if !writers.iter().any(|it| it.start < event.stamp.number && it.bounds.overlaps(ranks)) {
                    let refused = self.refused.get(&event.change).cloned();
                    return Err(Facts::EntryInvented { stream: Stream::Keys, entry, refused }.into());
                }
                earlier.push(entry);
            }
        }
        Ok(changes)
    }
}

impl Feed {
    const fn at(&self, stamp: Stamp, position: u64, content: Option<String>) -> Sighting {
        Sighting { record: stamp.number, at: stamp.at, node: self.node, position, content }
    }

    pub(super) fn sighting(&self, event: &Event) -> Sighting {
        self.at(event.stamp, event.position, Some(change_text(&event.change)))
    }
}

impl<'a> Replica<'a> {
    /// Returns `None` if the watch has passed no revision.
    fn new(feed: &'a Feed) -> Option<Self> {
        let start = feed.start.as_ref()?;
        // More events of the last revision may follow.
        let passed = feed.events.last().and_then(|last| last.position.checked_sub(1));
        let end = passed.max(feed.claim.as_ref().map(|claim| claim.position))?;

        let mut events: BTreeMap<&Bytes, Vec<&Event>> = BTreeMap::new();
        for event in &feed.events {
            events.entry(&event.change.0).or_default().push(event);
        }
        (start.position < end).then_some(Self { feed, start, end, events })
    }

    /// Checks that it has what the other watches have delivered.
    fn check_changes(&self, changes: &Changes<'_>) -> Check {
        let own = sorted_set(self.feed.events.iter().map(|event| (event.position, &event.change)));
        for (&position, known) in changes.range(self.start.position + 1..=self.end) {
            if let Some((_, skipped)) = known.iter().find(|(change, _)| !own.contains(&(position, **change)))
            {
                return Err(self.gap(position, position, skipped.clone()));
            }
        }
        Ok(())
    }

    /// Checks the states that an operation has left, at a revision that the watch has passed.
    fn check_operation(&self, operation: &Operation) -> Check {
        let access = &operation.access;
        let first = operation.bounds.first_revision();
        let last = operation.bounds.last_revision();
        let is_write = !access.writes.is_empty();

        for state in if is_write { &access.writes } else { &access.reads } {
            let events = self.events.get(&state.0).map_or(&[][..], Vec::as_slice);
            let events = &events[..events.partition_point(|event| event.position <= last)];
            let current = events.partition_point(|event| event.position <= first).checked_sub(1);
            let has_state = |events: &[&Event]| events.iter().any(|event| event.change == *state);
            if has_state(&events[current.unwrap_or(0)..]) {
                continue;
            }

            match current.map(|current| events[current]) {
                _ if is_write && state.1.is_some() => {
                    return Err(self.gap(first, last, operation.sighting(state)));
                }
                // The key may have had this state since before the watch.
                None => {}
                Some(_) if is_write && first == last => {
                    return Err(self.gap(first, last, operation.sighting(state)));
                }
                Some(event) if state.1.is_some() && has_state(events) => {
                    let read = access.sighting(first, state_text(state));
                    return Err(Facts::RevisionDiffers { entry: self.feed.sighting(event), read }.into());
                }
                Some(event) => {
                    let change = format!("{}, known from the call to {}", change_text(state), access.name());
                    return Err(self.gap(event.position + 1, last, access.sighting(0, change)));
                }
            }
        }
        Ok(())
    }

    /// Reports a change that it lacks, and whose revision is between `first` and `last`.
    fn gap(&self, first: u64, last: u64, skipped: Sighting) -> Box<Facts> {
        let Feed { events, claim, .. } = self.feed;
        let before = events.iter().rfind(|event| event.position < first).map(|it| self.feed.sighting(it));
        let after = events.iter().find(|event| event.position > last).map(|it| self.feed.sighting(it));
        Box::new(Facts::WatchGap {
            stream: Stream::Keys,
            first: before.unwrap_or_else(|| self.start.clone()),
            second: after.or_else(|| claim.clone()).expect("an event or a claim has passed that revision"),
            skipped: Some(Box::new(skipped)),
        })
    }
}
