//! The records of a node that is a whole program, with its own threads and storage.

use crate::record::Hash64;
use crate::violation::Property;
pub use seaworthy_program::{Frame, Site, Stall, Thread};
use serde::{Deserialize, Serialize};
use sim_core::{Digest, Encode};

/// What only a program notes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ProgramNote {
    /// The term, vote, log and snapshot that the node has reported so far outlast a crash. A program reports no single writes.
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
}

/// What is known about a program before a run.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Recognition {
    /// What was recognised, and where: one phrase for each method or store.
    pub recognised: Vec<String>,
    /// The properties that are not checked, each group with its reason.
    pub unchecked: Vec<(Vec<Property>, String)>,
}

/// Leaves out positions in the source code, which change with every edit.
impl Encode for ProgramNote {
    fn encode(&self, digest: &mut Digest) {
        match self {
            Self::Kept => digest.word(0),
            Self::Rewound { index, state } => digest.pair(1 | index << 8, state.0),
            Self::Printed(text) => {
                digest.word(2);
                digest.text(text);
            }
            Self::Stalled(stall) => digest.pair(3, stall.span.nanos()),
            Self::Continued(_) => digest.word(4),
            Self::Stack(_) => digest.word(5),
            Self::Threads(_) => digest.word(6),
        }
    }
}
