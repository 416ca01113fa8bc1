//! What the clients and the operator of a run have learnt about its servers.
//!
//! It all comes from answers, so it can be out of date or uncertain. For example, a node whose `remove` has
//! timed out is neither a member nor removed: its [`Standing`] is `Uncertain`.

use crate::commands::NamedTexts;
use crate::layout::Layout;
use crate::served::ServedCalls;
use crate::tallies::{Tallies, last_error};
use crate::task::{LEASE_PREFIX, Reply, bytes};
use seaworthy_checker::record::{Action, Bytes, Call, StreamEntry};
use seaworthy_checker::violation::Facts;
use seaworthy_kv::Workload;
use seaworthy_node::ClientOperation;
use seaworthy_runner::adapter::program::{Fx, page};
use seaworthy_text::escaped;
use sim_core::small_map::{SmallMap, SmallSet};
use sim_core::{ProcessId, VirtualTime};
use std::collections::{BTreeMap, BTreeSet};

/// Whether a node belongs to the cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Standing {
    Member,
    /// It was added, and has not served yet. It may exit, for example because it reaches no member.
    Joining,
    /// A request to add or to remove it may take effect at any time.
    Uncertain,
    Removed,
    /// It has never been a member, and does not run.
    Spare,
}

impl Standing {
    pub(crate) const fn may_be_member(self) -> bool {
        !matches!(self, Self::Removed | Self::Spare)
    }
}

/// How far the watches of one client have come.
#[derive(Clone, Debug)]
pub(crate) struct Watcher {
    /// The node of its latest watch.
    pub(crate) node: ProcessId,
    has_event: bool,
    /// The values of the operator's writes that it has seen.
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

/// The page of the run's notebook for servers.
#[derive(Clone, Debug, Default)]
pub(crate) struct Knowledge {
    pub(crate) layout: Layout,
    pub(crate) standings: Vec<Standing>,
    /// The nodes whose disks began with a `join`.
    pub(crate) joined: SmallSet<ProcessId>,
    /// The nodes that the last `call` step could reach.
    pub(crate) reachable: Vec<ProcessId>,
    /// The `call` steps that ended without a connection, by client and number.
    pub(crate) unconnected: SmallSet<(ProcessId, u64)>,

    /// What the clients of the workload do. They take it when they begin, so it is no part of a shared start.
    pub(crate) workload: Workload,
    pub(crate) backlog: crate::backlog::Backlog,
    /// The values with which the run begins, of the settings that the clients read.
    pub(crate) client_settings: NamedTexts,
    /// The clients whose programs have started, and are not ready for a task yet.
    pub(crate) loading: SmallSet<ProcessId>,

    pub(crate) is_set_up: bool,
    /// Whether the liveness check has begun.
    pub(crate) is_ending: bool,
    /// Whether the cluster has served its first write, or a call of a client.
    pub(crate) has_served: bool,
    /// The system calls that nodes were refused, the latest last. A call is removed when its node has worked
    /// around it, or when the cluster first serves.
    pub(crate) missed_calls: Vec<(ProcessId, String)>,
    /// The calls that were refused before the cluster had served.
    early_refusals: SmallSet<String>,
    /// The nodes that have started again on their disks, each with the time of its latest start.
    pub(crate) restarted: SmallMap<ProcessId, VirtualTime>,
    /// The nodes that are down after an exit that their role allows, each with its reason.
    pub(crate) supervised_exits: SmallMap<ProcessId, String>,
    /// The first founder that has ended at its first start while the cluster formed, and how.
    pub(crate) false_start: Option<(ProcessId, String)>,
    /// The different crashes before the cluster had served. They fail the run if the cluster serves later.
    pub(crate) early_crashes: Vec<(ProcessId, Facts)>,
    /// The founders that a crash has stopped before the steps began.
    pub(crate) crashed_founders: SmallSet<ProcessId>,
    /// The number of writes that the operator has tried.
    pub(crate) probes: u64,
    /// The result of the operator's last task.
    pub(crate) reply: Option<Reply>,

    /// The nodes that say that they lead. The one that began to say so last comes first.
    pub(crate) leaders: Vec<ProcessId>,
    /// When they last said so.
    pub(crate) polled_at: Option<VirtualTime>,
    /// The answers of the poll in progress.
    pub(crate) claims: SmallMap<ProcessId, Reply>,

    /// The keys that the scenario's clients have tried to write, with their names.
    pub(crate) keys: BTreeMap<u64, Option<Box<str>>>,
    /// The queries that they have asked, as JSON.
    pub(crate) queries: SmallSet<Box<str>>,
    /// The positions of the log at which clients know an entry.
    pub(crate) positions: BTreeSet<u64>,
    /// The highest position or revision that a client has seen.
    pub(crate) highest_position: u64,
    /// The keys that they have tried to write with a lease, the oldest first.
    pub(crate) leases: Vec<Bytes>,
    /// The number of writes that have got an identifier.
    pub(crate) identifiers: u64,
    /// The number of bytes in the large values so far.
    pub(crate) large_bytes: u64,
    /// The calls of the scenario's clients, by operation.
    pub(crate) tallies: Tallies,
    /// The kinds of calls that have succeeded, also those of the operator.
    pub(crate) served: ServedCalls,
    /// The watches of the scenario's clients, by client.
    pub(crate) watchers: SmallMap<ProcessId, Watcher>,
    /// The invariants for which no node has answered yet, each with its last error.
    pub(crate) unchecked_invariants: SmallMap<String, String>,
}

pub(crate) fn knowledge<'a>(fx: Fx<'a, '_>) -> &'a mut Knowledge {
    page(fx)
}

impl Knowledge {
    /// How each value that the operator writes begins.
    pub(crate) const PROBE_PREFIX: &str = "probe.";

    pub(crate) fn nodes(&self, is_meant: impl Fn(Standing) -> bool) -> Vec<ProcessId> {
        let all = (0..).map(ProcessId).zip(&self.standings);
        all.filter(|(_, standing)| is_meant(**standing)).map(|(node, _)| node).collect()
    }

    /// Returns the nodes that may be members, and that vote.
    pub(crate) fn voters(&self) -> Vec<ProcessId> {
        self.layout.voters(&self.nodes(Standing::may_be_member))
    }

    /// Returns the nodes that must work. One that joins need not if it cannot be told who the members are.
    pub(crate) fn serving(&self) -> Vec<ProcessId> {
        let is_certain = !self.standings.contains(&Standing::Uncertain);
        self.nodes(|standing| standing == Standing::Member || (is_certain && standing == Standing::Joining))
    }

    /// Returns the key of a new lease, which must expire at the end of the run.
    pub(crate) fn new_lease_key(&mut self) -> Bytes {
        let key = bytes(&format!("{LEASE_PREFIX}{}", self.leases.len()));
        self.leases.push(key.clone());
        key
    }

    /// Notes that the simulator has refused a node a system call.
    pub(crate) fn note_refusal(&mut self, node: ProcessId, call: String) {
        if !self.has_served {
            self.early_refusals.insert(call.clone());
        } else if self.early_refusals.contains(&call) {
            return;
        }
        self.forget_refusal(node, &call);
        self.missed_calls.push((node, call));
    }

    /// Notes that a node does not miss a system call that it was refused.
    pub(crate) fn forget_refusal(&mut self, node: ProcessId, call: &str) {
        self.missed_calls.retain(|(other, missed)| *other != node || missed != call);
    }

    /// Notes that the cluster has served. So it can do without the calls that it was refused before.
    pub(crate) fn note_service(&mut self) {
        if !core::mem::replace(&mut self.has_served, true) {
            self.missed_calls.clear();
            self.false_start = None;
        }
    }

    /// Notes what the operator must read back after this call.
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

    pub(crate) fn note_position(&mut self, position: u64) {
        self.highest_position = self.highest_position.max(position);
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

        let is_probe = |value: &Bytes| value.0.starts_with(Self::PROBE_PREFIX.as_bytes());
        watcher.probes.extend(entry.value.clone().filter(is_probe));
    }

    pub(crate) fn end_watch(&mut self, client: ProcessId, error: Option<&str>) {
        if let Some((watcher, error)) = self.watchers.get_mut(&client).zip(error) {
            watcher.error = error.into();
        }
    }

    /// Describes what the run has not tested.
    pub(crate) fn caveats(&self) -> Vec<String> {
        let mut caveats = self.tallies.caveats();

        let has_event = self.watchers.values().any(|watcher| watcher.has_event);
        if !has_event && let Some(watcher) = self.watchers.values().next() {
            caveats.push(format!("the client's `Watch` reported no event{}", last_error(&watcher.error)));
        }
        if self.tallies.has(ClientOperation::Execute) && self.queries.is_empty() {
            let why = "the run has no query, so nothing has read back its last commands";
            caveats.push(format!("{why}; in a search, add `.queries`"));
        }
        for (name, error) in &self.unchecked_invariants {
            caveats.push(format!(
                "no node answered for the invariant `{}`{}",
                escaped(name),
                last_error(error)
            ));
        }
        caveats
    }
}
