//! The reasons why a scope has no scenario.

use crate::{FaultKind, Strategy};
use core::fmt;
use seaworthy_scenario::NODES_MAX;
use sim_core::Span;

/// Why no scenario fits a [`Scope`](super::Scope). Values that it leaves open are those of the last draw.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ScopeError {
    /// The list of cluster sizes is empty.
    NoClusterSize,
    /// A cluster size is out of range.
    ClusterSize {
        /// The size.
        nodes: u16,
    },
    /// [`FaultKind::DataLoss`] is allowed without [`FaultKind::Crashes`].
    DataLossNeedsCrashes,
    /// The strategy needs a kind of fault that is excluded.
    StrategyNeedsFault {
        /// The strategy.
        strategy: Strategy,
        /// The excluded kind.
        kind: FaultKind,
    },
    /// The strategy needs a larger cluster.
    StrategyNeedsNodes {
        /// The strategy.
        strategy: Strategy,
        /// Its smallest cluster.
        min: u16,
    },
    /// The steps would end before the first election timeout.
    ShortDuration {
        /// The longest duration of the steps.
        duration: Span,
        /// The shortest election timeout.
        election_timeout: Span,
    },
    /// Heartbeats are so rare that a correct cluster may not keep its leader.
    SlowHeartbeat {
        /// The time between heartbeats.
        heartbeat: Span,
        /// The shortest election timeout.
        election_timeout: Span,
    },
    /// The election timeout is not random, so a correct cluster may split its votes forever.
    FixedElectionTimeout,
    /// The options split the drawn logs or snapshots into too many messages.
    TightLimits,
    /// The node cannot follow options that the scope sets.
    UnsupportedOptions {
        /// The name of the node.
        node: String,
        /// The names of the options.
        options: Vec<&'static str>,
    },
    /// The scenarios are invalid, usually because of their options.
    Invalid {
        /// Where each problem is, and what was expected.
        problems: Vec<String>,
    },
}

impl fmt::Display for ScopeError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NoClusterSize => f.write_str("no cluster size: expected at least one"),
            Self::ClusterSize { nodes } => write!(f, "a cluster of {nodes} nodes: expected 1 to {NODES_MAX}"),
            Self::DataLossNeedsCrashes => {
                f.write_str("a node loses data only in a crash: expected `Crashes` with `DataLoss`")
            }
            Self::StrategyNeedsFault { strategy, kind } => {
                write!(f, "the strategy `{strategy}` needs `{kind:?}` among the kinds of fault")
            }
            Self::StrategyNeedsNodes { strategy, min } => {
                write!(f, "the strategy `{strategy}` needs at least {min} nodes")
            }
            Self::ShortDuration { duration, election_timeout } => write!(
                f,
                "a duration of {duration}: expected at least the shortest election timeout \
                 ({election_timeout})"
            ),
            Self::SlowHeartbeat { heartbeat, election_timeout } => write!(
                f,
                "a heartbeat of {heartbeat}: expected at most half of the shortest election timeout \
                 ({election_timeout})"
            ),
            Self::FixedElectionTimeout => {
                f.write_str("a fixed `election_timeout` can split votes forever: expected a range")
            }
            Self::TightLimits => f.write_str(
                "the options split logs or snapshots into too many messages: expected higher limits",
            ),
            Self::UnsupportedOptions { node, options } => {
                write!(f, "{node} cannot follow these options: `{}`", options.join("`, `"))
            }
            Self::Invalid { problems } => {
                write!(f, "the search has no valid scenario: {}", problems.join("\n"))
            }
        }
    }
}

impl core::error::Error for ScopeError {}
