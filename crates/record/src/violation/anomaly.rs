//! What is wrong with the answers of a server. An accepted failure must not hide another anomaly.

use super::kind::word;
use super::{Anomaly, Facts, RefusedWrite};

impl Anomaly {
    /// The headline of each anomaly of a history that is not linearizable.
    const HEADLINES: [(Self, &str); 10] = [
        (Self::RefusedWrite, RefusedWrite::HEADLINE),
        (Self::LostWrite, "A write is missing at the end"),
        (Self::InventedValue, "A call found a value that no client wrote to its key"),
        (Self::MissingWrite, "A call missed a write, which may be lost"),
        (Self::WrongRevision, "The revisions contradict the order of the calls"),
        (Self::BrokenTransaction, "A transaction is not atomic"),
        (Self::BrokenSwap, "A compare-and-swap is not atomic"),
        (Self::WrongPermission, "A user has the wrong permission"),
        (Self::BrokenRange, "A range does not show the store at one instant"),
        (Self::StaleRead, "A read returned a stale value"),
    ];

    /// Returns the headline of the anomaly that these words of a signature name.
    pub(super) fn headline(words: &[String]) -> Option<&'static str> {
        let named = Self::HEADLINES.iter().find(|(anomaly, _)| words.contains(&word(anomaly)));
        named.map(|(_, headline)| *headline)
    }
}

impl RefusedWrite {
    /// The headline of each violation in which a client sees such a write.
    pub(super) const HEADLINE: &str = "A write that the client reported as without effect has had one";

    /// The rule that such a violation breaks.
    pub(super) const RULE: &str = "A write that is refused, or whose comparison fails, has no effect.";

    /// Returns the end of a sentence about a value that only this call can have written.
    #[must_use]
    pub fn suspicion(&self) -> String {
        let report = match self.error.as_deref() {
            None => "a failed comparison".to_string(),
            Some("") => "`NoEffect`".to_string(),
            Some(error) => format!("`NoEffect: {error}`"),
        };
        format!(
            "which comes from {} (#{}), a call that the client reported as {report}; the server or the \
             client is wrong about that",
            self.call, self.record
        )
    }
}

impl Facts {
    /// Returns whether a client has seen a write that was refused, or whose comparison failed.
    pub(super) const fn shows_refused_write(&self) -> bool {
        match self {
            Self::EntryInvented { refused, .. }
            | Self::ValueInvented { refused, .. }
            | Self::MessageInvented { refused, .. } => refused.is_some(),
            _ => matches!(self.anomaly(), Some(Anomaly::RefusedWrite)),
        }
    }

    /// Returns the kind of a server's wrong answer, if the rule has several.
    #[must_use]
    pub const fn anomaly(&self) -> Option<Anomaly> {
        match self {
            Self::NotLinearizable { anomaly, .. }
            | Self::PositionWentBack { anomaly, .. }
            | Self::EntryLost { anomaly, .. } => *anomaly,
            _ => None,
        }
    }
}
