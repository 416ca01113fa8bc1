//! The legal differences from the Raft paper. Nodes and event files declare them from this one table.
//!
//! To add one, add its row below, its row in `docs/node-protocol.md`, and its constant in `go/node/`. Its
//! effect belongs in an oracle or in `scenario::adapt`. If it cannot apply to an event file, refuse it in
//! `events/header.rs` of this crate. If a run can show it, add a probe to `node_check/design/` of
//! `seaworthy-cli`, and a switch to `examples/designs`.

use crate::named_enum;

named_enum! {
    /// A way in which a correct node may differ from the built-in one. The checks respect it, and `run` skips
    /// scenarios that cannot hold with it.
    Difference "difference" {
        /// A configuration takes effect when its entry is applied, as in etcd, not when it is appended.
        ConfigurationOnApply "configuration_on_apply" "uses a configuration only once it is applied";
        /// A new leader always appends an empty entry, or one that repeats the configuration.
        AlwaysNoop "always_noop" "always appends an entry after an election";
        /// A message that waited in a queue still leaves after the node has changed its term or role.
        LateSends "late_sends" "sends queued messages late";
        /// The node panics on purpose when it notices that a disk has lost durable data.
        PanicsAfterDataLoss "panics_after_data_loss" "panics after a disk has lost durable data";
        /// A leader takes over and passes on a commit index received from the leader of an earlier term.
        InheritedCommitIndex "inherited_commit_index" "takes over the commit index of an earlier leader";
        /// A new leader refuses proposals and changes until a quorum has answered it.
        SlowStart "slow_start" "refuses proposals right after its election";
        /// A follower refuses votes for an election timeout after a message from its leader, even without
        /// CheckQuorum.
        StickyLeader "sticky_leader" "refuses votes while it has a leader";
        /// A leader that has lost its quorum refuses proposals, and stays leader even with CheckQuorum.
        PausesWithoutQuorum "pauses_without_quorum" "pauses instead of stepping down without a quorum";
        /// Even a change of one voter goes through a joint configuration, as in the Raft paper.
        AlwaysJoint "always_joint" "uses joint consensus for every change";
        /// A leader that has lost its quorum steps down, even without CheckQuorum.
        AlwaysChecksQuorum "always_checks_quorum" "always steps down without a quorum";
        /// A node asks for pre-votes before an election, even without PreVote.
        AlwaysPreVotes "always_pre_votes" "always asks for pre-votes";
        /// A cluster begins in term 1, with its configuration as the entry at index 1. In an event file it
        /// may also be one entry for each member, which the nodes commit without a leader, as in etcd.
        Bootstraps "bootstraps" "begins with term 1 and an entry for its configuration";
        /// The state machine sees no no-ops and no configurations, as in hashicorp/raft. Only event files
        /// need it: a simulated node hands every entry to its host.
        AppliesOnlyCommands "applies_only_commands" "applies no no-ops or configurations";
        /// The node keeps its election timer to itself, and may ignore a request to campaign.
        OwnTimers "own_timers" "keeps its own timers";
        /// A follower with [`StickyLeader`](Self::StickyLeader) refuses votes until its own election timeout
        /// fires.
        StickyUntilTimeout "sticky_until_timeout" "refuses votes until its own election timeout";
        /// The log cannot hold an entry without a command or a configuration.
        NoEmptyEntries "no_empty_entries" "has no empty entries";
    }
}

/// The differences that change what the oracles check. By default a node has none.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, serde::Serialize, serde::Deserialize)]
pub struct Differences {
    /// A node uses a configuration only once it is applied, as etcd does.
    pub configuration_on_apply: bool,
    /// A node may send a message that was right when queued, although its term or role has changed since.
    pub late_sends: bool,
    /// A leader may commit and announce any index that some leader has committed already.
    pub inherited_commit_index: bool,
    /// The first entries hold the first configuration, and come from no leader.
    #[serde(default, skip_serializing_if = "core::ops::Not::not")]
    pub bootstraps: bool,
}

impl Differences {
    /// Returns what the oracles allow a node that has the differences for which `differs` returns true.
    #[inline]
    #[must_use]
    pub fn of(differs: impl Fn(Difference) -> bool) -> Self {
        Self {
            configuration_on_apply: differs(Difference::ConfigurationOnApply),
            late_sends: differs(Difference::LateSends),
            inherited_commit_index: differs(Difference::InheritedCommitIndex),
            bootstraps: differs(Difference::Bootstraps),
        }
    }
}
