//! **Linearizability** for the state machine of a Rust test: checks the real-time order of its calls.
//!
//! Each answer says how many commands the machine had executed, and the node has compared it with the answer
//! of the test's model after those commands. So the calls have an order in which the model gives all their
//! answers. This module checks that the order is one that clients can have seen: no call comes before one
//! that had returned when it began, and no two commands have the same position. Together, the two checks
//! prove that the history is linearizable.
//!
//! Cost: O(log n) for each call.

use seaworthy_record::record::{Action, Call, Hash64, Outcome, Return};
use seaworthy_record::violation::Facts;
use sim_core::small_map::SmallMap;
use std::collections::BTreeSet;

/// A call that was made.
#[derive(Clone, Debug, Hash)]
struct RecordedCall {
    record: u64,
    /// The call in words.
    text: String,
    is_command: bool,
    /// The hash of its entry, once a command was sent.
    entry: Option<Hash64>,
    /// The highest position of a call that had returned when this one began.
    after: Option<Position>,
}

/// The position of a call: the number of executed commands, and whether it is a query, which follows them.
type Position = (u64, bool);

/// Checks the order of the calls to the state machine of a test.
#[derive(Clone, Debug, Default, Hash)]
pub(super) struct CallOrder {
    /// By client: its open call.
    open: SmallMap<u64, RecordedCall>,
    /// The first call that has returned with each position.
    returned: SmallMap<Position, RecordedCall>,
    /// The commands that were sent and have not taken effect.
    unapplied: BTreeSet<Hash64>,
    refused: Vec<RecordedCall>,
    answers: u64,
    /// The first contradiction: its text, and the records of its calls.
    conflict: Option<(String, Vec<u64>)>,
}

impl CallOrder {
    /// Returns the number of calls that were answered.
    pub(super) const fn answers(&self) -> u64 {
        self.answers
    }

    /// Replaces its open calls by those of `other`, whose positions mean nothing here.
    pub(super) fn take_over_calls(&mut self, other: &Self) {
        self.open.clone_from(&other.open);
        for made in self.open.values_mut() {
            made.after = None;
        }
    }

    pub(super) fn call(&mut self, record: u64, call: &Call) {
        let made = RecordedCall {
            record,
            text: call.describe(false),
            is_command: matches!(call.action, Action::Execute(_)),
            entry: None,
            after: self.returned.keys().next_back().copied(),
        };
        self.open.insert(call.client, made);
    }

    /// Ends a call. Returns whether it was one to the state machine of a test.
    pub(super) fn end(&mut self, back: &Return) -> bool {
        let Some(made) = self.open.remove(&back.client) else { return false };
        match back.outcome {
            Outcome::Answer { commands, .. } => {
                let position = (commands, !made.is_command);
                self.conflict = self.conflict.take().or_else(|| self.conflict_of(&made, position));
                self.returned.get_or_insert(position, made);
                self.answers += 1;
            }
            Outcome::Unknown => {}
            Outcome::Refused => self.refused.push(made),
            _ => {
                let text = format!("{} got the answer to another call", made.text);
                self.conflict.get_or_insert_with(|| (text, vec![made.record]));
            }
        }
        true
    }

    /// Notes the entry that holds the open call of a client.
    pub(super) fn submit(&mut self, client: u64, entry: Hash64) {
        if let Some(made) = self.open.get_mut(&client).filter(|made| made.is_command) {
            made.entry = Some(entry);
            self.unapplied.insert(entry);
        }
    }

    /// Notes that an entry has taken effect.
    pub(super) fn apply(&mut self, entry: Hash64) {
        self.unapplied.remove(&entry);
    }

    fn conflict_of(&self, made: &RecordedCall, position: Position) -> Option<(String, Vec<u64>)> {
        if let Some(after) = made.after.filter(|after| position < *after) {
            let earlier = &self.returned[&after];
            let text = format!(
                "{} saw the state after command number {}, but began after {} had returned with that after \
                 number {}",
                made.text, position.0, earlier.text, after.0
            );
            return Some((text, vec![earlier.record, made.record]));
        }

        if !made.is_command {
            return None;
        }
        let rival = self.returned.get(&position)?;
        let text =
            format!("{} and {} were both answered as command number {}", rival.text, made.text, position.0);
        Some((text, vec![rival.record, made.record]))
    }

    /// Returns the first calls that contradict the order.
    pub(super) fn violation(&self) -> Option<Facts> {
        let took_effect =
            |made: &&RecordedCall| made.entry.is_some_and(|entry| !self.unapplied.contains(&entry));
        let refused = self.refused.iter().find(took_effect);
        let refused =
            refused.map(|made| (format!("{} was refused, but took effect", made.text), vec![made.record]));

        let (operations, calls) = self.conflict.clone().or(refused)?;
        Some(Facts::NotLinearizable { operations, calls, applied: None, anomaly: None })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use seaworthy_record::record::ReadKind;

    /// Checks a history. `ac` and `aq` begin a command and a query of client `a`; `a2` answers it after two
    /// commands. `as` sends it, `ae` executes it, `ar` refuses it, `a?` gives it up, and `ad` answers it as
    /// if it were a put.
    fn is_accepted(history: &str) -> bool {
        let mut order = CallOrder::default();
        for (record, word) in (1..).zip(history.split(' ').map(str::as_bytes)) {
            let client = word[0].into();
            let call =
                |action| Call { client, number: 1, key: 0, key_name: None, action, read: ReadKind::Log };
            let back = |outcome| Return { client, number: 1, outcome, index: None };
            match word[1] {
                b'c' => order.call(record, &call(Action::Execute("1".into()))),
                b'q' => order.call(record, &call(Action::Query("1".into()))),
                b's' => order.submit(client, Hash64(client)),
                b'e' => order.apply(Hash64(client)),
                b'r' => assert!(order.end(&back(Outcome::Refused))),
                b'd' => assert!(order.end(&back(Outcome::Done))),
                b'?' => assert!(order.end(&back(Outcome::Unknown))),
                digit => assert!(
                    order.end(&back(Outcome::Answer { answer: "1".into(), commands: (digit - b'0').into() }))
                ),
            }
        }
        order.violation().is_none()
    }

    #[test]
    fn calls_that_overlap_may_have_any_order() {
        for history in [
            "ac a1 bq b1 aq a1 bc b2",
            "ac bc a2 b1",
            "ac as ar",
            "ac as a? ae",
            "aq as ar ae",
            "bq ac a1 b0",
            "ac bq b1 a1",
            "ac a? bq b0 bq b1",
        ] {
            assert!(is_accepted(history), "{history}");
        }
    }

    #[test]
    fn stale_reads_and_lost_commands_are_found() {
        for history in [
            "ac a1 bq b0",
            "ac a2 bc b1",
            "ac as ar ae",
            "ac as ae ar",
            "ac ad",
            "ac bc a1 b1",
            "aq a1 bc b1",
            "aq a2 bq b1",
            "ac a1 bc b1",
        ] {
            assert!(!is_accepted(history), "{history}");
        }
    }
}
