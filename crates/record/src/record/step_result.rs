//! The result of a step of a scenario that did not fail.

use crate::raft::Refusal;
use serde::{Deserialize, Serialize};
use sim_core::{Digest, Encode, ProcessId};

/// The result of a step. A step with several nodes or commands is done if any part of it is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum StepResult {
    /// It set, changed or checked something, or its request was not refused before it ended.
    Done,
    /// No node took its request.
    Refused {
        /// The first node that refused.
        node: ProcessId,
        /// Its reason.
        why: StepRefusal,
    },
    /// It had nothing to act on: no node matched, no message was pending, or the fault was in force already.
    NoEffect,
    /// It gave up before its end, as a `replace` with `may_fail` can.
    Unfinished,
}

/// Why a node did not take the request of a step.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum StepRefusal {
    /// It was down.
    Down,
    /// It could not serve a read. Nodes give no reason for that.
    CannotRead,
    /// It gave no answer.
    Unanswered,
    /// It gave this reason.
    Answered(Refusal),
}

impl Encode for StepResult {
    #[inline]
    fn encode(&self, digest: &mut Digest) {
        match *self {
            Self::Done => digest.word(0),
            Self::NoEffect => digest.word(1),
            Self::Unfinished => digest.word(1 << 8),
            Self::Refused { node, why } => {
                let code = match why {
                    StepRefusal::Down => 2,
                    StepRefusal::CannotRead => 3,
                    StepRefusal::Unanswered => 2 << 8,
                    StepRefusal::Answered(refusal) => 4 + refusal as u64,
                };
                digest.pair(code, node.0.into());
            }
        }
    }
}
