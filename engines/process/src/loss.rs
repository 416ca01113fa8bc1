//! Finds out which violations cost a child process.

use seaworthy_record::violation::Violation;
use sim_core::DeathKind;

/// The most losses that are remembered.
pub(crate) const LOSSES_MAX: usize = 10_000;

/// Why a node gives no answer to an event.
#[derive(Clone, Debug)]
pub(crate) struct Death {
    pub(crate) kind: DeathKind,
    pub(crate) message: String,
}

/// The ways to lose a process. Each takes far longer than an event, so searches count them in their budgets.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Loss {
    /// It did not answer in time.
    Hang,
    /// It ended, or broke the protocol.
    Other,
}

impl Loss {
    /// Returns the loss that caused a violation, if any.
    #[must_use]
    pub fn of(violation: &Violation) -> Option<Self> {
        match violation.death_kind()? {
            DeathKind::NoAnswer => Some(Self::Hang),
            DeathKind::Disconnected => Some(Self::Other),
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use seaworthy_record::violation::Facts;
    use sim_core::{ProcessId, Stamp, VirtualTime};

    fn died(kind: DeathKind) -> Violation {
        let facts = Facts::Panicked { message: "x".into(), location: "x".into(), death: Some(kind) };
        Violation::of(facts, Stamp { number: 1, at: VirtualTime::ZERO }, Some(ProcessId(0)))
    }

    #[test]
    fn a_loss_is_recognized_in_any_words_and_a_panic_of_the_node_is_none() {
        assert_eq!(Loss::of(&died(DeathKind::NoAnswer)), Some(Loss::Hang));
        assert_eq!(Loss::of(&died(DeathKind::Disconnected)), Some(Loss::Other));
        assert_eq!(Loss::of(&died(DeathKind::Panic)), None);
    }
}
