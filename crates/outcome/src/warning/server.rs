//! The types of server warnings.

use seaworthy_record::named_enum;
use serde::{Deserialize, Deserializer, Serialize, Serializer, de};
use sim_core::ProcessId;

named_enum! {
    /// A kind of [`ServerWarning`]. Reports list them in this order, and a server configuration names them in
    /// `fail_on`.
    WarningKind "kind of warning" {
        /// A thread has died in a server whose configuration has `panics = "warn"`.
        SurvivedPanic "survived_panic" "a node has survived a panic";
        /// Confirmed messages of a queue have not come, but they could still come.
        MissingMessages "missing_messages" "messages may be lost";
        /// Two nodes still claim to lead at the end. They have different roles, or the run has failed.
        SeveralLeaders "several_leaders" "several nodes claim to lead";
        /// A healed node answers only with errors, but nothing proves that it must serve.
        RefusingNode "refusing_node" "a healed node refuses calls";
        /// The cluster has served while some voters were down, but one of the other nodes has not.
        PartialService "partial_service" "a node does not serve while voters are down";
        /// A client has got an answer that a correct server rarely gives.
        SuspiciousAnswer "suspicious_answer" "an answer is suspicious";
        /// A node whose role has `may_exit` has exited while the cluster served.
        SupervisedExit "supervised_exit" "a node has exited by itself";
        /// A node has ended before the cluster had served.
        EarlyExit "early_exit" "a node ended during bootstrap";
        /// A node has not exited at its first SIGTERM, during a fault or after a disk error.
        SlowShutdown "slow_shutdown" "a node has not exited at its first SIGTERM";
        /// A node exited, crashed or failed an assertion after a disk fault.
        AfterDiskFault "after_disk_fault" "a node failed after a disk fault";
        /// The server's own assertions may not have arrived.
        UncheckedAssertions "unchecked_assertions" "assertions were not checked";
        /// A hook did not succeed, or is waiting for an output.
        UnfinishedCommand "unfinished_command" "a hook did not succeed";
        /// No call of an operation has succeeded, so the run has not tested it.
        UnservedOperation "unserved_operation" "an operation has never succeeded";
        /// The client lacks something that a check or the workload needs.
        LimitedClient "limited_client" "the client offers too little";
        /// A check has left something out, such as a damaged node.
        PartialCheck "partial_check" "a check has left something out";
        /// An assertion of the server is false, and has asked for a warning in place of a failure.
        AssertionWarning "assertion_warning" "an assertion of the server warns";
    }
}

impl WarningKind {
    /// Returns whether the server may have done something wrong, so that every report has the warning.
    #[must_use]
    pub const fn is_suspicious(self) -> bool {
        match self {
            Self::SurvivedPanic
            | Self::MissingMessages
            | Self::SeveralLeaders
            | Self::RefusingNode
            | Self::PartialService
            | Self::SuspiciousAnswer
            | Self::SupervisedExit
            | Self::EarlyExit
            | Self::SlowShutdown
            | Self::UncheckedAssertions
            | Self::AssertionWarning => true,
            Self::AfterDiskFault
            | Self::UnfinishedCommand
            | Self::UnservedOperation
            | Self::LimitedClient
            | Self::PartialCheck => false,
        }
    }
}

impl Serialize for WarningKind {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.name())
    }
}

impl<'de> Deserialize<'de> for WarningKind {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        String::deserialize(deserializer)?.parse().map_err(de::Error::custom)
    }
}

/// What identifies a warning about a server. A run or a campaign has one line for each.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ServerWarning {
    /// Its kind.
    pub kind: WarningKind,
    /// What it is about, without the details that differ between runs.
    pub subject: String,
    /// Its node, if it concerns one.
    pub node: Option<ProcessId>,
}
