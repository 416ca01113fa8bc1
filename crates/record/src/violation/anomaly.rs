//! What is wrong with the answers of a server. An accepted failure must not hide another anomaly.

use super::kind::word;
use super::{Anomaly, Facts, RefusedWrite, RuleId};
use crate::raft::Stream;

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

/// Returns whether a `stored` signature stands for one that names an anomaly.
///
/// A signature without an anomaly stands for all of its rule. One of a revision that went back also stands
/// for the old values in such answers.
pub(super) fn covers(stored: &str, found: &str) -> bool {
    let Some((rest, anomaly)) = split(found) else { return false };
    let rule = RuleId::PositionWentBack;
    let went_back = format!("{}: {rule} {}", rule.property(), word(&Stream::Keys));
    let is_of_revision = stored == went_back || split(stored) == Some((&went_back, anomaly));

    stored == rest
        || (stored == RuleId::NotLinearizable.property().name() && is_of_order(rest))
        || (is_of_revision && is_old_value(found))
}

/// Returns whether a signature is that of a read which has missed a write that is not known to be lost.
pub(super) fn is_old_value(signature: &str) -> bool {
    matches!(split(signature), Some((rest, Anomaly::StaleRead | Anomaly::MissingWrite)) if is_of_order(rest))
}

fn is_of_order(text: &str) -> bool {
    let rule = RuleId::NotLinearizable;
    text.split_once(": ") == Some((rule.property().name(), rule.name()))
}

/// Splits the anomaly off the end of a signature. One that quotes a text has none.
fn split(signature: &str) -> Option<(&str, Anomaly)> {
    if signature.matches(": ").count() > 1 {
        return None;
    }
    let (rest, name) = signature.rsplit_once(' ')?;
    Some((rest, serde_json::from_value(name.into()).ok()?))
}

#[cfg(test)]
mod tests {
    use super::covers;

    #[test]
    fn a_signature_covers_its_own_anomaly_and_an_old_one_covers_all_of_its_rule() {
        let stale = "linearizability: not_linearizable stale_read";
        let lost = "linearizability: not_linearizable lost_write";
        let went_back = "stream_consistency: position_went_back keys";
        let stale_revision = &format!("{went_back} stale_read");
        let lost_revision = &format!("{went_back} lost_write");

        let cases = [
            ("linearizability", [true, true, false, false]),
            (went_back, [true, false, true, true]),
            (stale_revision, [true, false, true, false]),
            (lost_revision, [false, false, false, true]),
            (stale, [true, false, false, false]),
            (lost, [false, true, false, false]),
        ];
        for (stored, expected) in cases {
            let all = [stale, lost, stale_revision, lost_revision];
            assert_eq!(all.map(|found| stored == found || covers(stored, found)), expected, "{stored}");
        }

        assert!(covers("stream_consistency: entry_lost", "stream_consistency: entry_lost lost_write"));
        assert!(!covers(went_back, &format!("{went_back} write")));
        assert!(!covers("expectation: client_assertion: no", "expectation: client_assertion: no stale_read"));
    }
}
