//! How a scenario ends: what is healed, and the liveness check.

use crate::drill::Drill;
use crate::shorthand::tagged;
use serde::{Deserialize, Serialize};
use sim_core::Span;

/// How a scenario ends.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self", rename_all = "snake_case")]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[cfg_attr(test, schemars(rename = "End", transform = crate::transforms::or_live))]
pub enum End {
    /// All faults are undone; then the cluster must elect a leader, commit and converge.
    Live(Live),
    /// No liveness check. The text is the reason.
    Stop(String),
}

tagged!(End, "\"live\", {\"live\": {\"within\": \"20s\"}} or {\"stop\": \"the reason\"}");

impl Default for End {
    fn default() -> Self {
        Self::Live(Live::default())
    }
}

/// The liveness check. It heals the nodes of `core`, which restarts crashed nodes and resumes paused ones.
/// These nodes must then elect a leader, commit a command and converge.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Live {
    /// The nodes that must make progress: `all` (default), or `quorum`.
    #[serde(skip_serializing_if = "Core::is_all")]
    pub core: Core,
    /// How long it may take. Default: derived from election timeouts and latencies.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub within: Option<Span>,
    /// How long the leader must stay. Default: ten times the shortest election timeout.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stable_for: Option<Span>,
    /// Whether all nodes must apply the leader's log before the check proposes its command, which could
    /// repair a stalled cluster. It applies once the leader has an entry of its own term. Servers ignore it.
    /// Default: false.
    #[serde(skip_serializing_if = "core::ops::Not::not")]
    #[cfg_attr(test, schemars(extend("examples" = [true])))]
    pub agree_first: bool,
    /// Whether the cluster must then serve each kind of request that its nodes declare: reads, a forwarded
    /// command, membership changes, and a transfer. Servers ignore it. Default: false.
    #[serde(skip_serializing_if = "core::ops::Not::not")]
    pub each_request: bool,
    /// Whether a server gets the brief check, as in most random runs. It still finds lost writes, nodes that
    /// do not serve and replicas that differ, but repeats fewer calls. Default: false.
    #[serde(skip_serializing_if = "core::ops::Not::not")]
    #[cfg_attr(test, schemars(extend("examples" = [true])))]
    pub brief: bool,
    /// Whether the first bare quorum of a server must serve under load for many election timeouts, and must
    /// serve each kind of call that has worked before. It needs `"core": "quorum"`. Default: false.
    #[serde(skip_serializing_if = "core::ops::Not::not")]
    #[cfg_attr(test, schemars(extend("examples" = [true])))]
    pub sustained: bool,
    /// How many of its queued calls each client of `call` steps still makes after the healing. It drops the
    /// later ones, unless one of its calls has `expect`. Default: all.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, schemars(extend("examples" = [2])))]
    pub queued_calls_max: Option<u32>,
    /// The drills that check service after the liveness check, at most 100. Default: none.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub drills: Vec<Drill>,
}

/// The nodes that are healed and must make progress.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self", rename_all = "snake_case")]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[cfg_attr(test, schemars(rename = "Core", transform = crate::transforms::or_quorum))]
pub enum Core {
    /// All nodes: every fault is undone.
    #[default]
    All,
    /// A random quorum; in a joint configuration, a quorum of both the old and the new voters. Everything
    /// else breaks and stays broken. A server must serve with two quorums in turn, and is then healed fully.
    Quorum(Quorum),
}

tagged!(Core, "\"all\", \"quorum\" or {\"quorum\": {\"connectivity\": \"chain\"}}");

impl Core {
    fn is_all(&self) -> bool {
        *self == Self::All
    }
}

/// A quorum that is healed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Quorum {
    /// Which links within the quorum are healed: `full` (default), `bridge`, `chain`, `ring`,
    /// `one_way_extras`, or `any`. The quorum of a server always gets all its links.
    pub connectivity: Connectivity,
}

/// The links of a healed quorum that carry messages. All others stay broken.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub enum Connectivity {
    /// Between all pairs of nodes in the quorum.
    #[default]
    Full,
    /// Between one random node and each of the other nodes.
    Bridge,
    /// Between neighbours in a random order.
    Chain,
    /// Between neighbours in a random order, and between the last and the first.
    Ring,
    /// Between all pairs of nodes in the quorum, and in one direction between random nodes inside the quorum
    /// and random nodes outside.
    OneWayExtras,
    /// One of the others, at random.
    Any,
}
