//! Watches: `Watch` and `WatchFrom`, on keys or on a log.
//!
//! Each client keeps watches open next to its calls (`client.rs`). At the end of a run, the admin client
//! writes until the main watch of each client has reported a new write.

mod client;
#[cfg(test)]
mod tests;

pub(crate) use client::{Owner, Watches};

use super::{BrokenPromise, PROBE_PREFIX};
use crate::admin_client::{AdminClient, Outage, PAUSE_MAX, PAUSE_MIN, longer};
use crate::tallies::{last_error, unserved};
use crate::task::Job;
use seaworthy_outcome::RunWarning;
use seaworthy_record::record::{Bytes, StreamEntry};
use seaworthy_record::violation::Facts;
use sim_core::small_map::{SmallMap, SmallSet};
use sim_core::{ProcessId, Span};
use std::collections::BTreeSet;

/// How far the main watches of one client have come.
#[derive(Clone, Debug)]
struct Watcher {
    /// The node of its latest watch.
    node: ProcessId,
    has_event: bool,
    /// The values of the admin client's writes that it has seen.
    probes: SmallSet<Bytes>,
    /// The position with which its latest watch began, and all that any of its watches has delivered.
    first: Option<u64>,
    delivered: BTreeSet<u64>,
    /// The last error that has ended one of its watches since its last event.
    error: String,
}

impl Watcher {
    /// Returns what it still owes, if it must report one of the `probes` and each position that is `due`.
    fn debt(&self, probes: &SmallSet<Bytes>, due: &BTreeSet<u64>, within: Span) -> Option<Facts> {
        if !probes.iter().any(|probe| self.probes.contains(probe)) {
            return Some(Facts::WatchSilent { within, error: self.error.clone() });
        }

        // A watch may begin anywhere, so it owes nothing before its first entry.
        let position = due.range(self.first?..).find(|position| !self.delivered.contains(position))?;
        Some(Facts::NeverDelivered { position: *position, within })
    }
}

/// The main watches of the scenario's clients.
#[derive(Clone, Debug, Default)]
pub(crate) struct Watchers {
    by_client: SmallMap<ProcessId, Watcher>,
}

impl Watchers {
    fn begin(&mut self, client: ProcessId, node: ProcessId) {
        let watcher = self.by_client.get_or_insert_with(client, || Watcher {
            node,
            has_event: false,
            probes: SmallSet::new(),
            first: None,
            delivered: BTreeSet::new(),
            error: String::new(),
        });
        watcher.node = node;
        watcher.first = None;
    }

    fn add_event(&mut self, client: ProcessId, entry: &StreamEntry) {
        let Some(watcher) = self.by_client.get_mut(&client) else { return };
        watcher.has_event = true;
        watcher.error.clear();
        watcher.first.get_or_insert(entry.position);
        watcher.delivered.insert(entry.position);

        let is_probe = |value: &Bytes| value.0.starts_with(PROBE_PREFIX.as_bytes());
        watcher.probes.extend(entry.value.clone().filter(is_probe));
    }

    fn end(&mut self, client: ProcessId, error: Option<&str>) {
        if let Some((watcher, error)) = self.by_client.get_mut(&client).zip(error) {
            watcher.error = error.into();
        }
    }

    /// Returns a warning if the run has watches, but none has reported an event.
    pub(crate) fn warning(&self) -> Option<RunWarning> {
        let first = self.by_client.values().next()?;
        let has_event = self.by_client.values().any(|watcher| watcher.has_event);
        (!has_event).then(|| unserved("the client's `Watch` reported no event", &last_error(&first.error)))
    }
}

/// Returns the admin client's watch from the position of a recent write, if it knows one.
pub(crate) fn demand(position: Option<u64>) -> Vec<Job> {
    Vec::from_iter(position.map(|position| Job::WatchFrom { position, pause: Span::ZERO }))
}

/// Writes until the watch of each client has reported one of these writes, and all before it. A watch whose
/// node need not serve is exempt.
pub(crate) fn await_reports(admin: &mut AdminClient<'_, '_>) -> Result<Option<BrokenPromise>, Outage> {
    let mut waiting = Vec::from_iter(admin.knowledge().watchers.by_client.keys().copied());
    let mut probes = SmallSet::new();
    let mut pause = PAUSE_MIN;
    let within = admin.wait_limit;
    // The time of the writes does not count, and a client may have to end its back-off first.
    let mut left = within.plus(PAUSE_MAX).nanos();

    // The oracle finds the gaps of a watch that delivers in order. Any other watch may still fill its gaps.
    // It may also begin after any of the writes, so only the entries before them must all have come.
    let due = if admin.server.redelivers { admin.knowledge().log.positions.clone() } else { BTreeSet::new() };
    while !waiting.is_empty() && left > 0 {
        probes.insert(admin.write()?.value);
        admin.driver.advance(pause)?;
        left = left.saturating_sub(pause.nanos());
        pause = longer(pause);

        // No server can reach a client that waits on a dead connection. With gRPC, that lasts two hours.
        waiting.retain(|client| !admin.driver.sim.has_half_open_connection(*client));
        waiting.retain(|client| {
            let watcher = &admin.knowledge().watchers.by_client[client];
            let node = watcher.node;
            watcher.debt(&probes, &due, within).is_some() && admin.nodes.contains(&node)
        });
    }

    let Some(client) = waiting.first() else { return Ok(None) };
    let watcher = &admin.knowledge().watchers.by_client[client];
    let facts = watcher.debt(&probes, &due, within).expect("only a watch with a debt is still awaited");
    Ok(Some(BrokenPromise { node: Some(watcher.node), facts, error: watcher.error.clone() }))
}
