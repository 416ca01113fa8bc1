//! The catalogue of injected bugs: those of the Raft node, and those of the server around it. Only with the
//! feature `mutations`.
//!
//! Owns what each bug of the server is, which property it breaks and where it was reported. Its wrong version
//! is in `mutations/`.

use core::fmt;
use core::str::FromStr;
use seaworthy_node::{Feature, Tampering};
use seaworthy_record::text::diagnostics::did_you_mean;

/// An injected bug.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mutation {
    /// A bug of the Raft node.
    Node(raft_node::Mutation),
    /// A bug of the server around the node.
    Host(HostMutation),
    /// A bug that changes the events and actions of any node.
    Tampering(Tampering),
}

/// A row of the catalogue.
struct Row {
    name: &'static str,
    breaks: &'static str,
    what: &'static str,
    source: &'static str,
}

/// Defines the bugs of the server, one per row: details, variant, name, broken property, summary and source.
macro_rules! catalogue {
    ($($set:ident {
        $($(#[$doc:meta])+ $bug:ident $name:literal breaks $breaks:literal: $what:literal, $source:literal;)*
    })*) => {
        /// An injected bug of the server around a node. The node itself is correct.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
        pub enum HostMutation {
            $($(
                #[doc = concat!("Injected: ", $what, ". Breaks `", $breaks, "`. Source: ", $source, ".")]
                #[doc = ""]
                $(#[$doc])+
                $bug,
            )*)*
        }

        impl HostMutation {
            $(const $set: [Self; <[&str]>::len(&[$($name),*])] = [$(Self::$bug),*];)*

            const fn row(self) -> Row {
                match self {
                    $($(Self::$bug => Row { name: $name, breaks: $breaks, what: $what, source: $source },)*)*
                }
            }
        }
    };
}

catalogue! {
    ALL {
        /// All state machines do so, and stay equal.
        RetryApplied "retry_applied" breaks "exactly_once":
            "the state machine executes a retried command again",
            "eliben/raft TestAppendLinearizableAfterDelay; MIT 6.5840 lab 3";
        /// A node that starts from it executes retries again. The thesis says: "State machines must also
        /// serialize the information they keep for providing linearizability to clients".
        SessionsNotInSnapshot "sessions_not_in_snapshot" breaks "snapshot_consistency":
            "a snapshot contains the keys but not the client sessions",
            "Ongaro's thesis, 5.1";
        /// The state machine may not have reached that index. Only clients notice. The thesis says that the
        /// leader "waits for its state machine to advance at least as far as the readIndex".
        ReadBeforeApplied "read_before_applied" breaks "linearizability":
            "a read is served as soon as its index is known, before that index is applied",
            "Ongaro's thesis, 6.4, step 4";
        /// LogCabin and others did this. The paper is "Protocol-Aware Recovery for Consensus-Based Storage".
        RecoveryDropsLastEntry "recovery_drops_last_entry" breaks "durability":
            "a node that starts drops the last log entry as torn, even if it was durable",
            "Alagappan et al., FAST 2018";
        /// One corrupt byte may then destroy the only copy of what the node acknowledged (section 3.4 of the
        /// same paper: a torn write and a corrupt one look alike).
        AcksBeforeRepair "acks_before_repair" breaks "message_sanity":
            "a node that starts acknowledges what a crash left on its disk before the repair is durable",
            "Alagappan et al., FAST 2018";
        /// Every crash may then cost a node, although its disk holds everything that it acknowledged (section
        /// 2.3 of the same paper: systems that stop at a wrong checksum, whatever the reason).
        TornEndRefused "torn_end_refused" breaks "durability":
            "a node does not start if a crash has torn the end of its log",
            "Alagappan et al., FAST 2018";
    }
    FRESH {
        /// They are applied on top of a state that already includes them.
        ApplyQueueSurvivesInstall "apply_queue_survives_install" breaks "state_machine_safety":
            "entries that wait to be applied stay queued when a snapshot is installed",
            "Raft, section 7";
        /// A late copy of an earlier command takes effect again.
        OlderCommandExecuted "older_command_executed" breaks "exactly_once":
            "a session recognizes only a repetition of its latest command",
            "Ongaro's thesis, 6.3";
        /// Another leader may have replaced the command.
        ClientAnsweredByIndex "client_answered_by_index" breaks "linearizability":
            "a client gets the result of any entry that is applied at the index of its command",
            "MIT 6.5840 students' guide";
        /// A late response to a read from before the restart serves a new read.
        ReadIdsReusedAfterRestart "read_ids_reused_after_restart" breaks "read_safety":
            "a server numbers its reads from 1 again after a restart",
            "compare etcd #20418; antflydb/antfly #599";
    }
    HELD_OUT {
        /// A late copy of a command takes effect again.
        ExpiredSessionReopened "expired_session_reopened" breaks "exactly_once":
            "the state machine opens a session for a command whose session has expired",
            "Ongaro's thesis, 6.3";
    }
    SECOND_FRESH {
        /// A node that restarts often never takes a snapshot, and its log grows without a bound.
        SnapshotCountResetAtRestart "snapshot_count_reset_at_restart" breaks "expectation":
            "a server counts the entries for its next snapshot from the end of the log that it started with",
            "openbao #3342";
        /// The table grows with every request, and a repeated command is answered once per request.
        AnsweredRequestsKept "answered_requests_kept" breaks "expectation":
            "a server never removes a request from its table of waiting clients",
            "hortonworks/ratis #7";
        /// A late copy can succeed after the client was told that the command failed.
        FailedCasNotRemembered "failed_cas_not_remembered" breaks "exactly_once":
            "a session does not remember a compare-and-set that changed nothing",
            "compare apache/ratis #915";
        /// A node that was restored from a snapshot expires other sessions than its peers.
        SessionOrderLostBySnapshot "session_order_lost_by_snapshot" breaks "exactly_once":
            "restoring a snapshot resets the last use of each session to its opening",
            "compare apache/iggy #3753";
        /// They get the data of the new cluster without being added to it.
        ForcedClusterKeepsLearners "forced_cluster_keeps_learners" breaks "planned_change":
            "a forced new cluster keeps the learners that the node's snapshot names",
            "etcd #20893";
        /// One transient error costs the node its vote and its log.
        FailedReadStartsEmpty "failed_read_starts_empty" breaks "durability":
            "a server that cannot read its files starts with an empty state",
            "compare ROCm/spur #414";
    }
    SECOND_HELD_OUT {
        /// The node acknowledges entries that are not on its disk.
        FailedAppendIgnored "failed_append_ignored" breaks "durability":
            "a server ignores the error of an append to a file",
            "JDRaftKeeper/RaftKeeper #287, #321";
        /// Keys that were deleted meanwhile stay on that node.
        InstallMergesKeys "install_merges_keys" breaks "state_machine_safety":
            "installing a snapshot adds its keys to the state machine instead of replacing them",
            "jgroups-raft #301; JDRaftKeeper/RaftKeeper #100";
        /// From index 2^31 on, clients get sessions that do not exist, and their commands have no effect.
        SessionId31Bits "session_id_31_bits" breaks "state_machine_safety":
            "the id of a new session passes through a signed 32-bit integer on its way to the client",
            "compare jgroups-raft #126; redpanda #2310";
        /// All state machines do so, and stay equal.
        CasConfusesEmptyAndAbsent "cas_confuses_empty_and_absent" breaks "state_machine_safety":
            "a compare-and-set takes an absent key and an empty value for the same",
            "etcd #3921; compare etcd #2880";
        /// A busy client loses its session while idle ones keep theirs.
        SessionsExpireByAge "sessions_expire_by_age" breaks "exactly_once":
            "a full table of sessions expires the one that was opened first, not the one that was used least \
             recently",
            "compare use-novamira/novamira #76";
    }
}

/// Returns the bugs of the node, then those of the server.
const fn joined<const N: usize>(node: &[raft_node::Mutation], host: &[HostMutation]) -> [Mutation; N] {
    let mut all = [Mutation::Host(HostMutation::RetryApplied); N];
    let mut index = 0;
    while index < N {
        all[index] = if index < node.len() {
            Mutation::Node(node[index])
        } else {
            Mutation::Host(host[index - node.len()])
        };
        index += 1;
    }
    all
}

impl Mutation {
    /// The bugs in our own code that the search must find: those of the node, then those of the server.
    pub const ALL: [Self; raft_node::Mutation::ALL.len() + HostMutation::ALL.len()] =
        joined(&raft_node::Mutation::ALL, &HostMutation::ALL);

    /// Bugs written without knowledge of the search, to measure it. [`Mutation::every`] leaves them out.
    pub const FRESH: [Self; raft_node::Mutation::FRESH.len() + HostMutation::FRESH.len()] =
        joined(&raft_node::Mutation::FRESH, &HostMutation::FRESH);

    /// Bugs like [`Mutation::FRESH`] that must not be used to tune the search.
    pub const HELD_OUT: [Self; raft_node::Mutation::HELD_OUT.len() + HostMutation::HELD_OUT.len()] =
        joined(&raft_node::Mutation::HELD_OUT, &HostMutation::HELD_OUT);

    /// More bugs like [`Mutation::FRESH`]: of storage, snapshots, sessions, flow control and operations.
    pub const SECOND_FRESH: [Self;
        raft_node::Mutation::SECOND_FRESH.len() + HostMutation::SECOND_FRESH.len()] =
        joined(&raft_node::Mutation::SECOND_FRESH, &HostMutation::SECOND_FRESH);

    /// Bugs like [`Mutation::SECOND_FRESH`] that must not be used to tune the search.
    pub const SECOND_HELD_OUT: [Self;
        raft_node::Mutation::SECOND_HELD_OUT.len() + HostMutation::SECOND_HELD_OUT.len()] =
        joined(&raft_node::Mutation::SECOND_HELD_OUT, &HostMutation::SECOND_HELD_OUT);

    /// Returns [`Mutation::ALL`], then the bugs that tamper with any node.
    pub fn every() -> impl Iterator<Item = Self> + Clone {
        Self::ALL.into_iter().chain(Tampering::ALL.iter().copied().map(Self::Tampering))
    }

    /// Returns the features of another node without which the bug has no effect.
    #[must_use]
    pub const fn needs(self) -> &'static [Feature] {
        match self {
            Self::Tampering(mutation) => mutation.needs(),
            Self::Host(
                HostMutation::SessionsNotInSnapshot
                | HostMutation::ApplyQueueSurvivesInstall
                | HostMutation::SnapshotCountResetAtRestart
                | HostMutation::SessionOrderLostBySnapshot
                | HostMutation::InstallMergesKeys,
            ) => &[Feature::Snapshots],
            Self::Host(HostMutation::ReadBeforeApplied | HostMutation::ReadIdsReusedAfterRestart) => {
                &[Feature::Reads]
            }
            Self::Host(HostMutation::ForcedClusterKeepsLearners) => &[Feature::Snapshots, Feature::Learners],
            Self::Host(_) | Self::Node(_) => &[],
        }
    }

    /// Returns the name in `snake_case`, which [`Mutation::from_str`] reads.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Node(mutation) => mutation.name(),
            Self::Host(mutation) => mutation.row().name,
            Self::Tampering(mutation) => mutation.name(),
        }
    }

    /// Returns the name of the property that the bug breaks. Others may break too, or earlier.
    #[must_use]
    pub const fn breaks(self) -> &'static str {
        match self {
            Self::Node(mutation) => mutation.breaks(),
            Self::Host(mutation) => mutation.row().breaks,
            Self::Tampering(mutation) => mutation.breaks(),
        }
    }

    /// Returns a summary: a sentence without a full stop.
    #[must_use]
    pub const fn what(self) -> &'static str {
        match self {
            Self::Node(mutation) => mutation.what(),
            Self::Host(mutation) => mutation.row().what,
            Self::Tampering(mutation) => mutation.what(),
        }
    }

    /// Returns where the bug was reported, or the rule that it breaks.
    #[must_use]
    pub const fn source(self) -> &'static str {
        match self {
            Self::Node(mutation) => mutation.source(),
            Self::Host(mutation) => mutation.row().source,
            Self::Tampering(Tampering::ReadWithoutQuorum) => "Raft, section 8",
            Self::Tampering(Tampering::OldConfigurationInSnapshot) => "Raft, section 7",
            Self::Tampering(_) => "Raft, figure 2",
        }
    }

    /// Returns the bug if it belongs to the node.
    #[must_use]
    pub const fn of_node(self) -> Option<raft_node::Mutation> {
        match self {
            Self::Node(mutation) => Some(mutation),
            Self::Host(_) | Self::Tampering(_) => None,
        }
    }

    /// Returns the bug if it belongs to the server.
    #[must_use]
    pub const fn of_host(self) -> Option<HostMutation> {
        match self {
            Self::Node(_) | Self::Tampering(_) => None,
            Self::Host(mutation) => Some(mutation),
        }
    }
}

/// No injected bug has this name.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NoSuchMutation(
    /// The unknown name.
    pub String,
);

impl fmt::Display for NoSuchMutation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self(name) = self;
        write!(f, "there is no injected bug `{name}`: expected one that `seaworthy mutations` lists")?;
        f.write_str(&did_you_mean(name, Mutation::every().map(Mutation::name)))
    }
}

impl core::error::Error for NoSuchMutation {}

impl FromStr for Mutation {
    type Err = NoSuchMutation;

    fn from_str(name: &str) -> Result<Self, Self::Err> {
        let name = seaworthy_scenario::migrate::bug_name(name);
        let named = Self::every()
            .chain(Self::FRESH)
            .chain(Self::HELD_OUT)
            .chain(Self::SECOND_FRESH)
            .chain(Self::SECOND_HELD_OUT)
            .find(|mutation| mutation.name() == name);
        named.ok_or_else(|| NoSuchMutation(name.to_owned()))
    }
}

#[cfg(test)]
mod tests {
    use super::{HostMutation, Mutation};
    use seaworthy_record::violation::Property;

    #[test]
    fn every_injected_bug_has_a_name_a_broken_property_and_a_source() {
        for mutation in Mutation::every() {
            assert_eq!(mutation.name().parse(), Ok(mutation));
            assert!(
                Property::ALL.iter().any(|property| property.name() == mutation.breaks()),
                "{mutation:?}"
            );
            assert!(!mutation.what().is_empty() && !mutation.source().is_empty());
            let is_ours = mutation.of_node().is_some() != mutation.of_host().is_some();
            assert_eq!(is_ours, Mutation::ALL.contains(&mutation));
        }
        let last = Mutation::ALL[Mutation::ALL.len() - 1];
        assert_eq!(last, Mutation::Host(HostMutation::TornEndRefused));
        let error = "retry_aplied".parse::<Mutation>().unwrap_err().to_string();
        assert!(error.starts_with("there is no injected bug `retry_aplied`: expected"), "{error}");
        assert!(error.ends_with("\ndid you mean `retry_applied`?"), "{error}");
    }
}
