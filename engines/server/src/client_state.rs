//! The calls of a run's clients, including the admin client, and what they learned about the data.

use crate::commands::NamedTexts;
use crate::served::ServedCalls;
use crate::tallies::{Tallies, last_error, unserved};
use crate::task::Reply;
use crate::workload::Knowledge;
use seaworthy_checker::record::{Action, Call};
use seaworthy_kv::Workload;
use seaworthy_node::{ClientOperation, ServerOffer};
use seaworthy_runner::Caveat;
use seaworthy_text::escaped;
use sim_core::ProcessId;
use sim_core::small_map::{SmallMap, SmallSet};
use std::collections::{BTreeMap, BTreeSet};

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

    /// Describes what the run has not tested.
    pub(crate) fn caveats(&self, known: &Knowledge, offer: &ServerOffer) -> Vec<Caveat> {
        let mut caveats = self.tallies.caveats();

        caveats.extend(known.watchers.warning());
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
