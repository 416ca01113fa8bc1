//! Derives what is certain about each access: all keys that it has read, and where it lies among revisions.
//!
//! A *rank* orders reads and writes together. The write that makes revision r has the rank 2r, and a read of
//! that revision has 2r + 1. A deletion that names r has either, because it makes no revision if its key is
//! absent.

use super::{Access, Kind, Store, change_text};
use seaworthy_record::record::{Bytes, Pair};
use seaworthy_record::violation::Sighting;
use sim_core::order::{set_of, sort, sorted_set};
use sim_core::small_map::SmallMap;
use std::collections::BTreeMap;

/// The lowest and the highest rank that an access can have.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Ranks {
    pub(super) low: u128,
    pub(super) high: u128,
}

impl Ranks {
    pub(super) const ANY: Self = Self { low: 0, high: u128::MAX };

    pub(super) fn of_write(revision: u64) -> Self {
        let rank = 2 * u128::from(revision);
        Self { low: rank, high: rank }
    }

    fn of_read(revision: u64) -> Self {
        let rank = 2 * u128::from(revision) + 1;
        Self { low: rank, high: rank }
    }

    pub(super) const fn overlaps(self, other: Self) -> bool {
        self.low <= other.high && other.low <= self.high
    }

    /// Returns the lowest revision that the store can have just after the access.
    pub(super) fn first_revision(self) -> u64 {
        u64::try_from(self.low / 2).unwrap_or(u64::MAX)
    }

    /// Returns the highest such revision.
    pub(super) fn last_revision(self) -> u64 {
        u64::try_from(self.high / 2).unwrap_or(u64::MAX)
    }
}

/// An access, with what the whole history says about it.
pub(super) struct Operation {
    pub(super) access: Access,
    /// The record after which it has taken effect. 0 for a read that may show an old state.
    pub(super) start: u64,
    /// The record of its answer, or of an earlier one that has shown its write.
    pub(super) settled: u64,
    /// The ranks that its answer or a watch names.
    pub(super) named: Ranks,
    /// Those, or else the ranks that the calls around it leave.
    pub(super) bounds: Ranks,
}

impl Operation {
    fn new(access: Access, has_stale_reads: bool) -> Self {
        let may_be_stale = has_stale_reads && access.writes.is_empty();
        let is_old = access.kind == Kind::OldRange || (may_be_stale && access.kind == Kind::Range);
        let named = match access.revision {
            None => Ranks::ANY,
            Some(_) if may_be_stale && !is_old => Ranks::ANY,
            Some(revision) if access.writes.is_empty() => Ranks::of_read(revision),
            Some(revision) if writes_value(&access) => Ranks::of_write(revision),
            Some(revision) => Ranks { low: Ranks::of_write(revision).low, ..Ranks::of_read(revision) },
        };

        let start = if is_old { 0 } else { access.began.number };
        Self { start, settled: access.end(), named, bounds: named, access }
    }

    fn revision(&self) -> Option<u64> {
        (self.named != Ranks::ANY).then(|| self.named.first_revision())
    }

    /// Returns the call in words, with its record and its revision.
    pub(super) fn name(&self) -> String {
        let revision = self.revision().map(|revision| format!(" at revision {revision}"));
        self.access.name() + &revision.unwrap_or_default()
    }

    /// Returns one of its writes, as its client saw it.
    pub(super) fn sighting(&self, write: &Pair) -> Sighting {
        self.access.sighting(self.revision().unwrap_or(0), change_text(write))
    }

    /// Returns whether it has certainly taken effect.
    pub(super) fn is_certain(&self) -> bool {
        self.settled < u64::MAX || self.bounds.high < u128::MAX
    }
}

fn writes_value(access: &Access) -> bool {
    access.writes.iter().any(|(_, value)| value.is_some())
}

/// The accesses that may have had an effect or have an answer. Other modules name them by their indexes.
pub(super) struct Model {
    /// In the order of their beginnings.
    pub(super) operations: Vec<Operation>,
    /// The keys that are checked, each with the operations that read or write it.
    pub(super) keys: SmallMap<Bytes, Vec<usize>>,
    writers: BTreeMap<Pair, Vec<usize>>,
}

impl Model {
    pub(super) fn new(store: &Store, has_stale_reads: bool, has_leases: bool) -> Self {
        let mut keys = set_of(store.keys.difference(&store.appended));
        if !has_leases {
            let grants = store.accesses.values().filter(|access| access.kind == Kind::Grant);
            for key in grants.flat_map(Access::keys) {
                keys.remove(key);
            }
        }

        let keys = keys.into_iter().map(|key| (key.clone(), Vec::new())).collect();
        let mut model = Self { operations: Vec::new(), keys, writers: BTreeMap::new() };
        for access in store.accesses.values() {
            model.add(access.clone(), has_stale_reads);
            if let (Kind::Grant, [(key, _)]) = (access.kind, &*access.writes) {
                let expiry =
                    Access::new(Kind::Write, format!("the expiry of {}", key.quoted()), access.began);
                model.add(Access { writes: vec![(key.clone(), None)], ..expiry }, has_stale_reads);
            }
        }

        model.take_revisions_of_watches(store);
        model.bound_by_time();
        model.settle_by_reads();
        model
    }

    fn add(&mut self, mut access: Access, has_stale_reads: bool) {
        access.reads.retain(|(key, _)| self.keys.contains_key(key));
        access.writes.retain(|(key, _)| self.keys.contains_key(key));
        if access.answered.is_none() && access.writes.is_empty() {
            return;
        }

        if let Some(prefix) = &access.prefix {
            let listed = sorted_set(access.keys().cloned());
            let from_prefix = self.keys.range(prefix.clone()..).map(|(key, _)| key);
            let covered = from_prefix.take_while(|key| key.0.starts_with(&prefix.0));
            access.reads.extend(covered.filter(|key| !listed.contains(*key)).map(|key| (key.clone(), None)));
        }

        let index = self.operations.len();
        for key in set_of(access.keys()) {
            self.keys.get_or_default(key.clone()).push(index);
        }
        for write in &access.writes {
            self.writers.entry(write.clone()).or_default().push(index);
        }
        self.operations.push(Operation::new(access, has_stale_reads));
    }

    /// Returns the operations that may have left a key in this state.
    pub(super) fn writers(&self, pair: &Pair) -> impl Iterator<Item = &Operation> {
        self.writers.get(pair).into_iter().flatten().map(|index| &self.operations[*index])
    }

    /// Returns the only operation from which this state can come. An absent key has none, as it begins so.
    pub(super) fn only_writer(&self, pair: &Pair) -> Option<usize> {
        match self.writers.get(pair)?[..] {
            [only] if pair.1.is_some() => Some(only),
            _ => None,
        }
    }

    fn take_revisions_of_watches(&mut self, store: &Store) {
        for event in store.feeds.values().flat_map(|feed| &feed.events) {
            let Some(writer) = self.only_writer(&event.change) else { continue };
            let writer = &mut self.operations[writer];
            if writer.named == Ranks::ANY {
                writer.named = Ranks::of_write(event.position);
                writer.bounds = writer.named;
            }
        }
    }

    /// Places each operation that names no revision after the earlier calls, and before the later writes.
    /// Later reads give no bound, so that a stale one is not blamed on another call.
    fn bound_by_time(&mut self) {
        let fresh = self.operations.iter().filter(|it| it.start > 0);
        let mut floors = Vec::from_iter(fresh.map(|it| (it.access.end(), it.named.low)));
        sort(&mut floors);
        for index in 1..floors.len() {
            floors[index].1 = floors[index].1.max(floors[index - 1].1);
        }

        let writes = self.operations.iter().filter(|it| writes_value(&it.access) && it.named != Ranks::ANY);
        let mut ceilings = Vec::from_iter(writes.map(|it| (it.start, it.named.high.saturating_sub(1))));
        for index in (1..ceilings.len()).rev() {
            ceilings[index - 1].1 = ceilings[index - 1].1.min(ceilings[index].1);
        }

        for operation in self.operations.iter_mut().filter(|it| it.named == Ranks::ANY) {
            let earlier = floors.partition_point(|(end, _)| *end < operation.start);
            let later = ceilings.partition_point(|(start, _)| *start < operation.access.end());
            // The revision of an earlier call is complete, so the lowest rank is that of its reads.
            let floor = floors[..earlier].last().map_or(0, |(_, rank)| *rank);
            let low = if floor == 0 { 0 } else { (floor | 1) + u128::from(writes_value(&operation.access)) };
            let high = ceilings.get(later).map_or(u128::MAX, |(_, rank)| *rank);
            operation.bounds = Ranks { low, high: high.max(low) };
        }
    }

    /// Notes that a write has taken effect before each read of its value.
    fn settle_by_reads(&mut self) {
        let mut seen = Vec::new();
        for reader in self.operations.iter().filter(|it| it.access.answered.is_some()) {
            // A node may show an old revision before the others know that it exists.
            let end = if reader.start > 0 { reader.access.end() } else { u64::MAX };
            let writers = reader.access.reads.iter().filter_map(|pair| self.only_writer(pair));
            seen.extend(writers.map(|writer| (writer, end, reader.named.high)));
        }

        for (writer, end, rank) in seen {
            let writer = &mut self.operations[writer];
            if writer.start < end && writer.bounds.low <= rank {
                writer.settled = writer.settled.min(end);
                writer.bounds.high = writer.bounds.high.min(rank);
            }
        }
    }
}
