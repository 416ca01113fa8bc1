//! A warning, and the table of its kinds.
#![expect(clippy::disallowed_types, reason = "the code that serde derives for `flatten` names floats")]

use super::server::{ServerWarning, WarningKind};
use crate::idle::{IdleReason, IdleStep};
use seaworthy_record::record::Cause;
use seaworthy_record::violation::{Property, Violation};
use seaworthy_scenario::Drill;
use serde::{Deserialize, Serialize};
use sim_core::ProcessId;

/// One thing that a run did not check, or that went wrong in it without failing it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RunWarning {
    /// Its kind, with the data for its sentence.
    #[serde(flatten)]
    pub facts: WarningFacts,
    /// The properties about which the pass says less.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub properties: Vec<Property>,
    /// The path of its step in the scenario: `steps[3].then[0]`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub step: Option<String>,
    /// Its type and node, if it is about a server. Older results lack that.
    #[serde(rename = "warning", default, skip_serializing_if = "Option::is_none")]
    pub server: Option<ServerWarning>,
}

impl RunWarning {
    /// Creates a warning without a step.
    #[must_use]
    pub fn new(facts: WarningFacts, properties: &[Property]) -> Self {
        Self { facts, properties: properties.to_vec(), step: None, server: None }
    }

    /// Returns its kind.
    #[must_use]
    pub const fn kind(&self) -> RunWarningKind {
        self.facts.kind()
    }

    /// Returns the step that did nothing, if the warning is about one.
    #[must_use]
    pub fn idle_step(&self) -> Option<IdleStep> {
        let WarningFacts::IdleStep { verb, reason } = &self.facts else { return None };
        Some(IdleStep { step: self.step.clone()?, verb: verb.clone(), reason: reason.clone() })
    }

    /// Creates a warning about a server. `what` is its sentence and its subject.
    #[must_use]
    pub fn of_server(kind: WarningKind, node: impl Into<Option<ProcessId>>, what: impl Into<String>) -> Self {
        let what = what.into();
        let server = ServerWarning { kind, subject: what.clone(), node: node.into() };
        Self { server: Some(server), ..Self::new(WarningFacts::ServerProblem { what }, &[]) }
    }

    /// Adds to the sentence of such a warning, and keeps its subject.
    #[must_use]
    pub fn with_detail(mut self, detail: &str) -> Self {
        if let WarningFacts::ServerProblem { what } = &mut self.facts {
            what.push_str(detail);
        }
        self
    }

    /// Replaces the subject of such a warning.
    #[must_use]
    pub fn with_subject(mut self, subject: String) -> Self {
        if let Some(server) = &mut self.server {
            server.subject = subject;
        }
        self
    }

    /// Returns its [`WarningKind`], if it is about a server.
    #[must_use]
    pub fn warning_kind(&self) -> Option<WarningKind> {
        self.server.as_ref().map(|server| server.kind)
    }
}

impl From<IdleStep> for RunWarning {
    fn from(IdleStep { step, verb, reason }: IdleStep) -> Self {
        Self { step: Some(step), ..Self::new(WarningFacts::IdleStep { verb, reason }, &[]) }
    }
}

/// Defines the kinds and their facts. A row has the name, the summary and the fields. A `serde` attribute
/// before it sets its key in JSON.
macro_rules! kinds {
    ($(
        $(#[$key:meta])? $kind:ident $summary:literal
        $({ $($(#[$doc:meta])+ $field:ident: $type:ty,)+ })?,
    )+) => {
        /// A kind of [`RunWarning`]. Reports list them in this order.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
        #[serde(rename_all = "snake_case")]
        #[non_exhaustive]
        pub enum RunWarningKind {
            $(#[doc = concat!("Says: ", $summary, ".")] $(#[$key])? $kind,)+
        }

        /// The kind of a [`RunWarning`], with the data for its sentence. Texts may be of a user or a node.
        #[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
        #[serde(tag = "kind", rename_all = "snake_case")]
        #[non_exhaustive]
        pub enum WarningFacts {
            $(
                #[doc = concat!("Says: ", $summary, ".")]
                $(#[$key])?
                $kind $({ $($(#[$doc])+ $field: $type,)+ })?,
            )+
        }

        impl RunWarningKind {
            /// All kinds.
            pub const ALL: &[Self] = &[$(Self::$kind,)+];

            /// Returns a short sentence that fits every warning of the kind.
            #[must_use]
            pub const fn summary(self) -> &'static str {
                match self {
                    $(Self::$kind => $summary,)+
                }
            }
        }

        impl WarningFacts {
            /// Returns the kind.
            #[must_use]
            pub const fn kind(&self) -> RunWarningKind {
                match self {
                    $(Self::$kind { .. } => RunWarningKind::$kind,)+
                }
            }
        }
    };
}

kinds! {
    LostWrite "an acknowledged write was lost" {
        /// The first index that is known to be lost.
        index: u64,
    },
    LostEntry "a committed entry was lost" {
        /// The first index that is known to be lost.
        index: u64,
    },
    Waiver "a property was waived" {
        /// The kind of fault.
        cause: Cause,
        /// The fault in words.
        because: String,
    },
    ChecksRestarted "the checks started again" {
        /// The kind of recovery that lost a committed entry.
        cause: Cause,
        /// The recovery in words.
        because: String,
    },
    Breach "a waived property was broken" {
        /// The first violation of the property after its waiver.
        violation: Box<Violation>,
    },
    NodeStayedDown "a node never started again" {
        /// The node that refused its disk.
        node: ProcessId,
        /// Its error.
        error: String,
    },
    IdleStep "a step did nothing" {
        /// The verb of the step.
        verb: String,
        /// Why it did nothing.
        reason: IdleReason,
    },
    Undecided "a check gave up" {
        /// Which check and why, as a sentence.
        what: String,
    },
    LivenessSkipped "liveness was not checked" {
        /// Why the cluster cannot make progress.
        why: String,
    },
    Note "a rule that Raft does not need was broken" {
        /// The first breach of the rule.
        violation: Box<Violation>,
    },
    NoCalls "no client made a call",
    NoCallServed "no client call was served",
    NoCallChecked "no call counts for linearizability",
    LocalReads "local reads were not checked",
    Stopped "a `stop` ended the run",
    HealedInstead "more was healed at the end than requested" {
        /// What was healed and why, as a sentence.
        what: String,
    },
    SkippedRequest "a kind of request was left out at the end" {
        /// Which kind and why, as a sentence.
        what: String,
    },
    SkippedDrill "a drill was skipped" {
        /// The drill.
        drill: Drill,
        /// What it lacked.
        why: String,
    },
    MissedStall "a stall was never reached" {
        /// The node that was to stall.
        node: ProcessId,
        /// Where: "before `Lock`". Empty for any point.
        point: String,
    },
    OpaqueEntries "the logs were not compared",
    ServerProblem "a server or its client did not do all that was asked" {
        /// The problem, as a sentence.
        what: String,
    },
    OpenCall "a call had not returned at the end" {
        /// The node that runs the call.
        node: ProcessId,
        /// The name of the call.
        call: String,
    },
    ExcusedExit "a server ended after a disk fault" {
        /// How it ended, as a sentence. The fault need not be the cause.
        what: String,
    },
    WrittenBack "a limit made unsynced changes durable" {
        /// The file, or the directory within which names have changed.
        path: String,
    },
    #[serde(rename = "refused_call")]
    UnsupportedCall "a program made an unsupported system call" {
        /// The call, such as `io_uring_setup` or `socket(SOCK_RAW)`.
        call: String,
    },
    UnusedOption "an option has no effect" {
        /// The option and what it needs, as a sentence.
        what: String,
    },
    NotChecked "the node shows too little for some checks" {
        /// What it does not show.
        because: String,
    },
    RulesOff "some rules of conformance were not checked" {
        /// What the node does not show.
        because: String,
    },
}

impl RunWarningKind {
    /// Returns whether something went wrong, so that even a quiet report has it.
    #[must_use]
    pub const fn is_urgent(self) -> bool {
        matches!(
            self,
            Self::LostWrite
                | Self::LostEntry
                | Self::Breach
                | Self::NodeStayedDown
                | Self::IdleStep
                | Self::Undecided
        )
    }

    /// Returns whether it is a serious warning. The other kinds only say what was not checked, or what is
    /// harmless.
    #[must_use]
    pub const fn is_serious(self) -> bool {
        self.is_urgent() || matches!(self, Self::Waiver | Self::ChecksRestarted)
    }

    /// Returns whether it can help to explain a failure.
    #[must_use]
    pub const fn explains_failure(self) -> bool {
        self.is_serious() || matches!(self, Self::LivenessSkipped | Self::UnsupportedCall)
    }

    /// Returns whether it is the same for all runs of a node, so that a report needs it only once.
    #[must_use]
    pub const fn is_about_node(self) -> bool {
        matches!(self, Self::NotChecked)
    }

    /// Returns whether some random scenarios have it by design, so that a search needs only its count.
    #[must_use]
    pub const fn is_usual_if_drawn(self) -> bool {
        match self {
            Self::ChecksRestarted
            | Self::LivenessSkipped
            | Self::NoCalls
            | Self::NoCallServed
            | Self::NoCallChecked
            | Self::LocalReads
            | Self::Stopped
            | Self::HealedInstead
            | Self::SkippedRequest
            | Self::SkippedDrill
            | Self::MissedStall
            | Self::OpenCall => true,
            Self::LostWrite
            | Self::LostEntry
            | Self::Waiver
            | Self::Breach
            | Self::NodeStayedDown
            | Self::IdleStep
            | Self::Undecided
            | Self::Note
            | Self::OpaqueEntries
            | Self::ServerProblem
            | Self::ExcusedExit
            | Self::WrittenBack
            | Self::UnsupportedCall
            | Self::UnusedOption
            | Self::RulesOff
            | Self::NotChecked => false,
        }
    }
}
