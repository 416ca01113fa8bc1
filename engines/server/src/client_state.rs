//! The calls of a run's clients, including the admin client, and what they learned about the data.

use crate::commands::NamedTexts;
use crate::served::ServedCalls;
use crate::tallies::{Tallies, last_error, unserved};
use crate::task::Reply;
use crate::workload::PROBE_PREFIX;
use seaworthy_checker::record::{Action, Bytes, Call, StreamEntry};
use seaworthy_kv::Workload;
use seaworthy_node::{ClientOperation, ServerOffer};
use seaworthy_runner::Caveat;
use seaworthy_text::escaped;
use sim_core::ProcessId;
use sim_core::small_map::{SmallMap, SmallSet};
use std::collections::{BTreeMap, BTreeSet};

/// How far the watches of one client have come.
#[derive(Clone, Debug)]
pub(crate) struct Watcher {
    /// The node of its latest watch.
    pub(crate) node: ProcessId,
    has_event: bool,
    /// The values of the admin client's writes that it has seen.
    probes: SmallSet<Bytes>,
    /// The position with which its latest watch began, and all that any of its watches has delivered.
    first: Option<u64>,
    delivered: BTreeSet<u64>,
    /// The last error that has ended one of its watches since its last event.
    pub(crate) error: String,
}

impl Watcher {
    pub(crate) fn has_seen_any(&self, probes: &SmallSet<Bytes>) -> bool {
        probes.iter().any(|probe| self.probes.contains(probe))
    }

    /// Returns the first of these positions that it lacks, after the beginning of its latest watch.
    pub(crate) fn first_missing(&self, positions: &BTreeSet<u64>) -> Option<u64> {
        positions.range(self.first?..).copied().find(|position| !self.delivered.contains(position))
    }
}

/// What the clients of a run share.
#[derive(Clone, Debug, Default)]
pub(crate) struct ClientState {
    /// The nodes that the last `call` step could reach.
    pub(crate) reachable: Vec<ProcessId>,
    /// The `call` steps that ended without a connection, by client and number.
    pub(crate) unconnected: SmallSet<(ProcessId, u64)>,

    /// What the clients of the workload do. They read it when they begin, so it is not part of a cluster
    /// checkpoint. There is none once the liveness check has begun.
    pub(crate) workload: Option<Workload>,
    /// The values with which the run begins, of the settings that the clients read.
    pub(crate) client_settings: NamedTexts,
    /// The clients whose programs have started, and are not ready for a task yet.
    pub(crate) loading: SmallSet<ProcessId>,

    /// Whether the client's `Setup` and the `setup` hooks succeeded.
    pub(crate) is_set_up: bool,
    /// The result of the admin client's last task.
    pub(crate) reply: Option<Reply>,

    /// The keys that the scenario's clients have tried to write, with their names.
    pub(crate) keys: BTreeMap<u64, Option<Box<str>>>,
    /// The keys of the workload that a purge has yet to delete.
    pub(crate) unpurged: BTreeSet<u64>,
    /// The queries that they have asked, as JSON.
    pub(crate) queries: SmallSet<Box<str>>,
    /// The number of writes that have got an identifier.
    pub(crate) identifiers: u64,
    /// The number of bytes in the large values so far.
    pub(crate) large_bytes: u64,
    /// The calls of the scenario's clients, by operation.
    pub(crate) tallies: Tallies,
    /// The kinds of calls that succeeded, including the admin client's.
    pub(crate) served: ServedCalls,
    /// The watches of the scenario's clients, by client.
    pub(crate) watchers: SmallMap<ProcessId, Watcher>,
    /// The invariants for which no node has answered yet, each with its last error.
    pub(crate) unchecked_invariants: SmallMap<String, String>,
}

impl ClientState {
    /// Notes what the admin client must read back after this call.
    pub(crate) fn note_call(&mut self, call: &Call) {
        match &call.action {
            Action::Get | Action::Execute(_) => {}
            Action::Query(query) => {
                self.queries.insert(query.clone());
            }
            Action::Put(_) | Action::Cas(..) | Action::Append(_) | Action::Delete => {
                self.keys.insert(call.key, call.key_name.clone());
            }
        }
    }

    pub(crate) fn begin_watch(&mut self, client: ProcessId, node: ProcessId) {
        let watcher = self.watchers.get_or_insert_with(client, || Watcher {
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

    pub(crate) fn add_event(&mut self, client: ProcessId, entry: &StreamEntry) {
        let Some(watcher) = self.watchers.get_mut(&client) else { return };
        watcher.has_event = true;
        watcher.error.clear();
        watcher.first.get_or_insert(entry.position);
        watcher.delivered.insert(entry.position);

        let is_probe = |value: &Bytes| value.0.starts_with(PROBE_PREFIX.as_bytes());
        watcher.probes.extend(entry.value.clone().filter(is_probe));
    }

    pub(crate) fn end_watch(&mut self, client: ProcessId, error: Option<&str>) {
        if let Some((watcher, error)) = self.watchers.get_mut(&client).zip(error) {
            watcher.error = error.into();
        }
    }

    /// Describes what the run has not tested.
    pub(crate) fn caveats(&self, offer: &ServerOffer) -> Vec<Caveat> {
        let mut caveats = self.tallies.caveats();

        let has_event = self.watchers.values().any(|watcher| watcher.has_event);
        if !has_event && let Some(watcher) = self.watchers.values().next() {
            caveats.push(unserved("the client's `Watch` reported no event", &last_error(&watcher.error)));
        }
        let omits_queries = offer.offers(ClientOperation::Query) && self.queries.is_empty();
        if self.tallies.has(ClientOperation::Execute) && omits_queries {
            let what = "the run has no query, so nothing has read back its last commands";
            caveats.push(unserved(what, "; in a search, add `.queries`"));
        }
        for (name, error) in &self.unchecked_invariants {
            let what = format!("no node answered for the invariant `{}`", escaped(name));
            caveats.push(unserved(&what, &last_error(error)));
        }
        caveats
    }
}
