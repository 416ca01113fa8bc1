//! The records of a node that is a whole program, with its own threads and storage.

use crate::Reports;
use crate::raft::Hash64;
use crate::record::{Assertion, AssertionKind, ClientNote, DeclaredEvents};
use crate::violation::{BrokenRule, Property};
use serde::{Deserialize, Serialize};
use sim_core::disk::tree::Survival;
pub use sim_core::program::{
    FileAction, FileOperation, Frame, Lookup, Safeguard, Site, Stall, StallKind, Thread, Unsynced,
    UnsyncedOperation, WantedFile,
};
use sim_core::{Digest, Encode, ProcessId};

/// What only a program notes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ProgramNote {
    /// The term, vote, log and snapshot that the node has reported so far outlast a crash.
    /// A program reports no single writes.
    Kept,
    /// The node took its state machine back to this index, without a change of its log.
    Rewound {
        /// The last index that the state covers.
        index: u64,
        /// The hash of the state.
        state: Hash64,
    },
    /// The node printed a line.
    Printed(Box<str>),
    /// A thread stalled. The others go on.
    Stalled(Stall),
    /// The thread that stalled at this site goes on.
    Continued(Site),
    /// The stack of the thread that ends the program, innermost frame first. `Panicked` follows.
    Stack(Vec<Frame>),
    /// What the threads of a node do when the run fails.
    Threads(Vec<Thread>),
    /// The node is about to change or to sync a file. A crash or a disk error can still prevent that.
    File(FileOperation),
    /// Such an operation returns a disk error.
    FileFailed(FileOperation),
    /// The node starts, and its crash has lost or torn some of these operations.
    Unsynced(Vec<UnsyncedOperation>),
    /// The program exits with this message, as it may after SIGTERM or its removal. `Crashed` follows.
    Exited(Box<str>),
    /// What a client of an opaque server does or sees.
    Client(ClientNote),
    /// The program does not do what it has declared.
    Broke(BrokenRule),
    /// These calls, innermost first, cause what the node does until its next such note or the end of the
    /// instant. Empty if that is unknown.
    Origin(Vec<Frame>),
    /// The program's own state machine differs from that of another node after the same commands.
    States(StateTexts),
    /// The program has made system calls since its last such note. There are too many for a record of each.
    SystemCalls {
        /// Their number.
        count: u64,
        /// The hash of the bytes that the program has sent or written to files with them.
        hash: Hash64,
        /// What those calls have shown.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        observed: Vec<Observation>,
    },
    /// A server has reached one of its own assertions.
    Assertion(Assertion),
    /// A server says that its code has an assertion, which it need not have reached.
    AssertionDeclared {
        /// What the assertion demands.
        kind: AssertionKind,
        /// The text that identifies it.
        message: Box<str>,
    },
    /// A server printed one of its Raft events, with this JSON. It is not part of the log.
    Event(Box<str>),
}

/// What the system calls of a program show. Only reports use it: it is in no digest and decides no verdict.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Observation {
    /// The node wants a file that a crash has lost or damaged.
    Wants(WantedFile),
    /// The client says whether a node leads.
    Claim {
        /// The node.
        node: ProcessId,
        /// Its answer.
        leads: bool,
    },
}

/// Two states as a program writes them, without their middle if they are long.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StateTexts {
    /// The state of the node.
    pub own: String,
    /// The node that got there first.
    pub other: ProcessId,
    /// Its state.
    pub of_other: String,
}

/// What is known about a program before a run.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Recognition {
    /// What was recognised, and where: one phrase for each method or store.
    pub recognised: Vec<String>,
    /// The properties that are not checked, each group with its reason.
    pub unchecked: Vec<(Vec<Property>, String)>,
    /// The Raft events that a server prints, if any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub events: Option<DeclaredEvents>,
}

impl Recognition {
    /// What is not checked in a server that only its clients see.
    pub const OPAQUE: &str = "Raft's inner properties were not checked: only clients see the servers";

    /// Why a server that prints events has unchecked properties. Traces store it.
    const WITHOUT_EVENTS: &str = "the events of the servers do not show them";

    /// The phrase for a client that declares stale reads. Traces store it, so it must not change.
    pub const STALE_READS: &str = "stale reads, so only those at the end are checked";

    /// The phrase for a queue whose client has `Acknowledge`. Traces store it.
    pub const QUEUE_ACKNOWLEDGES: &str = "a message stays in the queue until it is acknowledged";

    /// The phrase for a queue whose client declares `Ordered`. Traces store it.
    pub const QUEUE_ORDERED: &str = "the queue keeps its order";

    /// The phrase for a queue whose client declares `Redelivers`. Traces store it.
    pub const QUEUE_REDELIVERS: &str = "any message may come again, so duplicates are not checked";

    /// The phrase for a queue whose client declares `Cumulative`. Traces store it.
    pub const QUEUE_CUMULATIVE: &str = "an acknowledgement also removes all earlier messages";

    /// Returns whether it has one of these phrases.
    #[must_use]
    pub fn has(&self, phrase: &str) -> bool {
        self.recognised.iter().any(|own| own == phrase)
    }

    /// Returns whether the reads of a server may show an old state.
    #[must_use]
    pub fn has_stale_reads(&self) -> bool {
        self.has(Self::STALE_READS)
    }

    /// Returns the sentence about one group of [`Self::unchecked`].
    #[must_use]
    pub fn sentence(properties: &[Property], because: &str) -> String {
        if properties.contains(&Property::ElectionSafety) {
            return Self::OPAQUE.to_string();
        }
        if because == Self::WITHOUT_EVENTS {
            let needs_events = |it: &&Property| it.lacks(Reports::default()).is_some();
            let names = Vec::from_iter(properties.iter().filter(needs_events).map(|it| it.name()));
            let rest = if names.is_empty() { "" } else { "; they do not show " };
            return format!("{}{rest}{}", DeclaredEvents::WARNING, names.join(", "));
        }
        let names: Vec<&str> = properties.iter().map(|property| property.name()).collect();
        format!("not checked, because {because}: {}", names.join(", "))
    }

    /// Describes a server that only its clients see. `recognised` says what the client offers.
    #[must_use]
    pub fn opaque(recognised: Vec<String>) -> Self {
        let inner = Property::ALL.iter().copied().filter(|property| property.is_inner()).collect();
        Self {
            recognised,
            unchecked: vec![(inner, "only clients see the servers".to_string())],
            events: None,
        }
    }

    /// Describes a server that also prints these events.
    #[must_use]
    pub fn with_events(recognised: Vec<String>, events: DeclaredEvents) -> Self {
        let hidden = Property::ALL.iter().copied().filter(|it| it.is_inner() && !events.show(*it)).collect();
        Self { recognised, unchecked: vec![(hidden, Self::WITHOUT_EVENTS.to_string())], events: Some(events) }
    }

    /// Returns whether the program is a server, whose messages and files mean nothing to the checks.
    #[inline]
    #[must_use]
    pub fn is_opaque(&self) -> bool {
        self.events.is_some()
            || self.unchecked.iter().any(|(properties, _)| properties.contains(&Property::ElectionSafety))
    }
}

/// Leaves out positions in the source code, which change with every edit. Also leaves out addresses and the
/// number of system calls, which change with the libraries of the host.
impl Encode for ProgramNote {
    #[inline]
    fn encode(&self, digest: &mut Digest) {
        match self {
            Self::Kept => digest.word(0),
            Self::Rewound { index, state } => digest.pair(1 | index << 8, state.0),
            Self::Printed(text) => {
                digest.word(2);
                digest.text_without_addresses(text);
            }
            Self::Event(text) => {
                digest.word(28);
                digest.text(text);
            }

            Self::Stalled(stall) => digest.pair(3, stall.span.nanos()),
            Self::Continued(_) => digest.word(4),
            Self::Stack(_) => digest.word(5),
            Self::Threads(_) => digest.word(6),
            Self::Exited(_) => digest.word(21),
            Self::Origin(_) => digest.word(23),
            Self::States(_) => digest.word(24),
            Self::SystemCalls { hash, .. } => digest.pair(25, hash.0),
            Self::Broke(broken) => {
                digest.word(22);
                digest.text(broken.0.rule_id().name());
            }
            Self::Client(note) => {
                digest.word(20);
                note.encode(digest);
            }

            Self::Assertion(assertion) => {
                digest.pair(26, assertion.kind as u64);
                digest.pair(u64::from(assertion.holds), u64::from(assertion.is_excused));
                digest.text(&assertion.message);
            }
            Self::AssertionDeclared { kind, message } => {
                digest.pair(27, *kind as u64);
                digest.text(message);
            }

            Self::File(operation) => {
                digest.pair(7, operation.number);
                digest.text(&operation.path);
            }
            Self::FileFailed(operation) => digest.pair(9, operation.number),
            Self::Unsynced(all) => {
                digest.word(8);
                for UnsyncedOperation { operation, survival, .. } in
                    all.iter().take(UnsyncedOperation::LISTED_MAX)
                {
                    let left = match *survival {
                        Survival::Lost => 0,
                        Survival::Kept => 1,
                        Survival::Torn { bytes, is_padded } => 2 + 2 * bytes + u64::from(is_padded),
                        Survival::Sectors { bytes } => !bytes,
                    };
                    digest.pair(operation.number, left);
                }
            }
        }
    }
}
