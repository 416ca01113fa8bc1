//! Finds out which violations cost a child process.

use crate::program::lock;
use seaworthy_checker::violation::{Facts, Violation};
use std::collections::BTreeMap;
use std::sync::Mutex;

/// The most losses that are remembered.
pub(crate) const LOSSES_MAX: usize = 10_000;

/// The losses so far, by the message of the panic that reported them. A record of a panic has no other field for it.
static REPORTED: Mutex<BTreeMap<String, Loss>> = Mutex::new(BTreeMap::new());

/// The ways to lose a process. Each takes far longer than an event, so searches count them against their budgets.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Loss {
    /// It did not answer in time.
    Hang,
    /// It ended, or broke the protocol.
    Other,
}

impl Loss {
    /// Returns the loss that caused a violation in a run of this program, if any.
    #[must_use]
    pub fn of(violation: &Violation) -> Option<Self> {
        let Facts::Panicked { message, .. } = violation.facts.as_deref()? else { return None };
        lock(&REPORTED).get(message).copied()
    }

    /// Remembers that a node is about to panic with this message because of the loss.
    pub(crate) fn report(self, message: &str) {
        let mut reported = lock(&REPORTED);
        // All hangs have the same message.
        if reported.len() < LOSSES_MAX || self == Self::Hang {
            reported.insert(message.to_string(), self);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use sim_core::{ProcessId, Stamp, VirtualTime};

    fn panicked(message: &str) -> Violation {
        let facts = Facts::Panicked { message: message.into(), location: "on RequestVote".into() };
        Violation::of(facts, Stamp { number: 1, at: VirtualTime::ZERO }, Some(ProcessId(0)))
    }

    #[test]
    fn a_loss_is_recognized_in_any_words_and_a_panic_of_the_node_is_none() {
        Loss::Hang.report("stuck");
        Loss::Other.report("gone");
        assert_eq!(Loss::of(&Violation { what: String::new(), ..panicked("stuck") }), Some(Loss::Hang));
        assert_eq!(Loss::of(&panicked("gone")), Some(Loss::Other));
        assert_eq!(Loss::of(&panicked("the program counter is out of range")), None);
    }
}
