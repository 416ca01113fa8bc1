//! The state of a run's clients, including the admin client. What they know about the data is in `workload/`.

use crate::commands::NamedTexts;
use crate::served::ServedCalls;
use crate::tallies::{Tallies, last_error, unserved};
use crate::task::Reply;
use seaworthy_kv::Workload;
use seaworthy_outcome::RunWarning;
use seaworthy_record::text::escaped;
use sim_core::ProcessId;
use sim_core::small_map::{SmallMap, SmallSet};

/// What the clients of a run share.
#[derive(Clone, Debug, Default)]
pub(crate) struct ClientState {
    /// The nodes that the last `call` step could reach.
    pub(crate) reachable: Vec<ProcessId>,
    /// The `call` steps that ended without a connection, by client and number.
    pub(crate) unconnected: SmallSet<(ProcessId, u64)>,

    /// What the clients of the workload do. They read it when they begin, so it is not part of a cluster
    /// checkpoint. In the liveness check, there is one only while a bare quorum is under load.
    pub(crate) workload: Option<Workload>,
    /// The voters that are down during that load. The clients call only the other nodes.
    pub(crate) avoided: Vec<ProcessId>,
    /// The values with which the run begins, of the settings that the clients read.
    pub(crate) client_settings: NamedTexts,
    /// The clients whose programs have started, and are not ready for a task yet.
    pub(crate) loading: SmallSet<ProcessId>,

    /// Whether the client's `Setup` and the `setup` hooks succeeded.
    pub(crate) is_set_up: bool,
    /// The result of the admin client's last task.
    pub(crate) reply: Option<Reply>,

    /// The number of writes that have got an identifier.
    pub(crate) identifiers: u64,
    /// The calls of the scenario's clients, by operation.
    pub(crate) tallies: Tallies,
    /// The kinds of calls that succeeded, including the admin client's.
    pub(crate) served: ServedCalls,
    /// The invariants for which no node has answered yet, each with its last error.
    pub(crate) unchecked_invariants: SmallMap<String, String>,
}

impl ClientState {
    /// Describes the invariants that the run has not checked.
    pub(crate) fn invariant_warnings(&self) -> impl Iterator<Item = RunWarning> {
        self.unchecked_invariants.iter().map(|(name, error)| {
            let what = format!("no node answered for the invariant `{}`", escaped(name));
            unserved(&what, &last_error(error))
        })
    }
}
