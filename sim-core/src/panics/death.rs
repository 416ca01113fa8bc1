//! The ways in which a process dies.

use super::{CATCHING, PanicReport, location};
use std::panic::{self, Location};

/// How a process died. Code decides by this, so that no verdict depends on a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
#[non_exhaustive]
pub enum DeathKind {
    /// It panicked with a value of its own.
    Panic,
    /// It asked to exit.
    Exit,
    /// Its runtime panicked, for example at a send on a closed channel.
    RuntimeError,
    /// Its runtime ended it without a panic, for example at a stack overflow.
    Fatal,
    /// It kept running and never waited.
    Hang,
    /// It used up its memory.
    OutOfMemory,
    /// It asked its host for something that no host could do.
    InvalidAction,
    /// A tester inside the process rejected what it did.
    FailedTester,
    /// It runs outside the simulator, and did not answer in time.
    NoAnswer,
    /// It runs outside the simulator, and ended or broke the protocol.
    Disconnected,
    /// It needs more than the simulator or this machine offers. That is an error of the tool.
    Unsupported,
    /// A call of its library did not have the effect that its adapter demands.
    Postcondition,
}

impl DeathKind {
    /// Returns whether a program can choose to end in this way.
    #[must_use]
    pub const fn is_on_purpose(self) -> bool {
        matches!(self, Self::Exit | Self::Panic)
    }

    /// Ends the running process, at the location of the caller.
    ///
    /// # Panics
    ///
    /// Always. Outside [`catch_panic`](crate::catch_panic), this is an ordinary panic with the message.
    #[cold]
    #[track_caller]
    pub fn raise(self, message: String) -> ! {
        if CATCHING.get() && cfg!(panic = "unwind") {
            let place = location::portable(&Location::caller().to_string());
            panic::resume_unwind(Box::new(PanicReport { message, place, kind: Some(self) }));
        }

        panic!("{message}");
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::catch_panic;

    #[test]
    fn the_kind_of_a_death_does_not_depend_on_its_message() {
        let raised = catch_panic(|| DeathKind::InvalidAction.raise("x".into())).unwrap_err();
        let location = format!("sim-core/src/panics/death.rs:{}:", line!() - 1);
        assert_eq!(raised.kind, Some(DeathKind::InvalidAction));
        assert!(raised.place.starts_with(&location), "{}", raised.place);

        let panicked = catch_panic(|| panic!("invalid action: x")).unwrap_err();
        assert_eq!(panicked.kind, Some(DeathKind::Panic));
    }
}
