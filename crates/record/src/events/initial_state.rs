//! The disks that nodes have before their first event, and the hashes of logs.

use crate::events::{Covered, Event, FoundOnDisk, Header, What};
use crate::raft::{DiskState, LogState};
use crate::record::{Hash64, Members, SnapshotFacts};
use sim_core::ProcessId;
use sim_core::order::sort_by_key;
use sim_core::small_map::{SmallMap, SmallSet};
use std::collections::BTreeMap;
use std::sync::Arc;

/// By index and term: the hash of the log up to that entry.
pub type Prefixes = BTreeMap<(u64, u64), Hash64>;

/// Returns the hash of a command or a state. An empty text counts as a no-op.
pub fn hash(text: &str) -> Hash64 {
    if text.is_empty() { Hash64::NOOP } else { Hash64::of_command(text.as_bytes()) }
}

/// Returns a made-up hash for a log of which only the end is known.
pub fn unknown_log(index: u64, term: u64) -> Hash64 {
    Hash64(index).then(term, Hash64(u64::MAX))
}

/// Returns the configuration that the cluster began with.
pub fn initial(header: &Header) -> Members {
    match &header.voters {
        Some(voters) => Members { voters: voters.clone(), ..Members::default() },
        None => Members::voters(header.count()),
    }
}

/// Returns the facts about a snapshot. `log` is the hash of the log up to its end, if it is known.
pub fn facts_of(covered: &Covered, log: Option<Hash64>, members: &Members) -> SnapshotFacts {
    let Covered { index, term, state, members: given } = covered;
    SnapshotFacts {
        index: *index,
        term: *term,
        log: log.unwrap_or_else(|| unknown_log(*index, *term)),
        state: state.as_deref().map(hash).unwrap_or_default(),
        members: given.as_deref().unwrap_or(members).clone(),
        joint_entry: None,
    }
}

/// Returns whether a node began with a log or a snapshot.
pub fn has_log(found: &FoundOnDisk) -> bool {
    found.snapshot.is_some() || found.last_index > Some(0)
}

/// Returns the disk of a node that began with neither a log nor a snapshot.
pub fn disk_without_log(found: &FoundOnDisk) -> DiskState {
    let (term, vote) = found.hard.unwrap_or_default();
    DiskState { term, vote, ..DiskState::default() }
}

/// The disks that nodes began with.
#[derive(Debug, Default)]
pub struct InitialDisks {
    /// The disk of each node that boots for the first time.
    pub disks: Vec<(ProcessId, DiskState)>,
    /// The hashes of logs that are known by then.
    pub prefixes: Prefixes,
    /// Whether later events cannot say more.
    pub is_complete: bool,
}

impl InitialDisks {
    /// Derives the disks of the nodes that boot for the first time in these events. `logs` are the logs of
    /// the nodes that have booted before. A node reports the entries of the log that it began with by
    /// appending them first, up to the last index in its boot event.
    ///
    /// No event has the hash of the log that a snapshot covers. The hash for the shortest snapshot is made
    /// up. The others follow from the logs of nodes that began with shorter snapshots, so one log has the
    /// same hash wherever it was compacted.
    pub fn of<'a>(
        header: &Header,
        events: impl Iterator<Item = &'a Event> + Clone,
        logs: &BTreeMap<ProcessId, LogState>,
        known: &Prefixes,
    ) -> Self {
        let mut first_boots: SmallMap<ProcessId, &FoundOnDisk> = SmallMap::new();
        for Event { node, what, .. } in events.clone() {
            if let What::Boot(found) = what
                && !logs.contains_key(node)
            {
                first_boots.get_or_insert(*node, found);
            }
        }

        let end =
            |found: &FoundOnDisk| found.snapshot.as_ref().map_or((0, 0), |facts| (facts.index, facts.term));
        let ends = SmallSet::from_iter(first_boots.values().map(|found| end(found)));
        let mut order: Vec<_> = first_boots.into_iter().collect();
        sort_by_key(&mut order, |(_, found)| end(found));

        let appended = appends(events);
        let appended = |node: &ProcessId| appended.get(node).map(Vec::as_slice).unwrap_or_default();
        let members = initial(header);

        let mut all = Self::default();
        for end in &ends {
            all.prefixes.extend(known.get(end).map(|hash| (*end, *hash)));
        }
        for (node, log) in logs {
            all.follow(log.clone(), appended(node), &ends);
        }

        all.is_complete = logs.len() + order.len() == header.nodes.len();
        let mut is_shortest = logs.is_empty();
        for (node, found) in order {
            let log = all.prefixes.get(&end(found)).copied();
            let snapshot = found.snapshot.as_ref().map(|covered| Arc::new(facts_of(covered, log, &members)));
            let mut disk = DiskState { snapshot, ..disk_without_log(found) };
            if let Some(facts) = &disk.snapshot {
                if log.is_none() {
                    all.is_complete &= is_shortest;
                    is_shortest = false;
                }
                disk.log.install(facts);
                all.prefixes.insert((facts.index, facts.term), facts.log);
            }

            let mut rest = appended(&node);
            let last = found.last_index.unwrap_or(0);
            while let [(index, term, command), others @ ..] = rest
                && *index == disk.log.last_index() + 1
                && *index <= last
            {
                disk.log.push(*term, hash(command));
                let prefix = disk.log.last_prefix();
                all.prefixes.entry((*index, *term)).or_insert(prefix);
                rest = others;
            }

            all.is_complete &= disk.log.last_index() >= last;
            all.follow(disk.log.clone(), rest, &ends);
            all.disks.push((node, disk));
        }

        all
    }

    /// Learns the hashes at the ends of snapshots from what a node appends to its log.
    fn follow(&mut self, mut log: LogState, appended: &[(u64, u64, &str)], ends: &SmallSet<(u64, u64)>) {
        for (index, term, command) in appended {
            if (log.base() + 1..=log.last_index() + 1).contains(index) {
                log.truncate_from(*index);
                log.push(*term, hash(command));
                if ends.contains(&(*index, *term)) {
                    self.prefixes.entry((*index, *term)).or_insert_with(|| log.last_prefix());
                }
            }
        }
    }
}

/// Returns the entries that each node appends.
fn appends<'a>(events: impl Iterator<Item = &'a Event>) -> SmallMap<ProcessId, Vec<(u64, u64, &'a str)>> {
    let mut appends: SmallMap<ProcessId, Vec<(u64, u64, &str)>> = SmallMap::new();
    for Event { node, what, .. } in events {
        if let What::Append { index, term, command } = what {
            appends.get_or_default(*node).push((*index, *term, command));
        }
    }
    appends
}
