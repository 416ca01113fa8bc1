//! The effects of log entries on the state machine.
//!
//! An oracle can use them to check that each command takes effect once. Must not know the oracle.

use crate::command::SessionId;
use crate::response::Response;
use core::fmt;
use sim_core::{Digest, Encode};

/// The result of applying a log entry.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Applied {
    /// What the entry did.
    pub effect: Effect,
    /// The response to the client.
    pub response: Response,
}

/// What a log entry did.
///
/// In a correct run, each `(session, number)` is [`Effect::Executed`] at most once on each machine, and an
/// [`Effect::Duplicate`] has the response of that execution. Applying a retry twice is a published bug of
/// servers without sessions (eliben, `TestAppendLinearizableAfterDelay`; MIT lab 3).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Effect {
    /// Nothing: it is not a command of this machine.
    Opaque,
    /// Opened a session.
    Opened {
        /// The new session, named by the index of the entry.
        session: SessionId,
        /// The session that expired to make room.
        expired: Option<SessionId>,
    },
    /// Took effect now, even if no value changed.
    Executed {
        /// The session.
        session: SessionId,
        /// The number within the session.
        number: u64,
    },
    /// Nothing: the command had already taken effect. The response is the remembered one.
    Duplicate {
        /// The session.
        session: SessionId,
        /// The number within the session.
        number: u64,
    },
    /// Nothing: a later command of the session had already taken effect.
    Stale {
        /// The session.
        session: SessionId,
        /// The number within the session.
        number: u64,
    },
    /// Nothing: the session does not exist.
    Expired {
        /// The session.
        session: SessionId,
        /// The number within the session.
        number: u64,
    },
}

impl Encode for Effect {
    fn encode(&self, digest: &mut Digest) {
        let mut write = |variant: u64, session: SessionId, number: u64| {
            digest.pair(variant, session.0);
            digest.word(number);
        };
        match *self {
            Self::Opaque => digest.word(0),
            Self::Opened { session, expired } => write(1, session, expired.unwrap_or(SessionId::NONE).0),
            Self::Executed { session, number } => write(2, session, number),
            Self::Duplicate { session, number } => write(3, session, number),
            Self::Stale { session, number } => write(4, session, number),
            Self::Expired { session, number } => write(5, session, number),
        }
    }
}

impl fmt::Display for Effect {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            Self::Opaque => f.write_str("opaque"),
            Self::Opened { session, expired: None } => write!(f, "{session} opened"),
            Self::Opened { session, expired: Some(expired) } => {
                write!(f, "{session} opened, {expired} expired")
            }
            Self::Executed { session, number } => write!(f, "{session}#{number} executed"),
            Self::Duplicate { session, number } => write!(f, "{session}#{number} duplicate"),
            Self::Stale { session, number } => write!(f, "{session}#{number} stale"),
            Self::Expired { session, number } => write!(f, "{session}#{number} expired"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn different_effects_have_different_texts_and_digests() {
        let mut seen = std::collections::BTreeSet::new();
        let mut count = 0;
        for (session, number) in
            [(1, 2), (2, 1), (2, 2)].map(|(session, number)| (SessionId(session), number))
        {
            let effects = [
                Effect::Opened { session, expired: Some(SessionId(number)) },
                Effect::Executed { session, number },
                Effect::Duplicate { session, number },
                Effect::Stale { session, number },
                Effect::Expired { session, number },
            ];
            for effect in effects {
                let mut digest = Digest::new();
                effect.encode(&mut digest);
                assert!(
                    seen.insert(effect.to_string()) && seen.insert(digest.value().to_string()),
                    "{effect}"
                );
                count += 1;
            }
        }
        assert_eq!(count, 15);
        assert_eq!(seen.len(), 30);
        let session = SessionId(12);
        assert_eq!(Effect::Executed { session, number: 3 }.to_string(), "s12#3 executed");
        assert_eq!(Effect::Opened { session, expired: None }.to_string(), "s12 opened");
    }
}
