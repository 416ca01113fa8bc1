//! Tier 0: verifies an order of the operations that is already known, for example from a log.
//!
//! If the order is valid, that proves linearizability, wherever the order came from: all operations are
//! executed on the reference model in this order, and each answer and each real-time constraint is compared.
//! If it is invalid, the history may still be linearizable in another order. Costs O(n log n) for sorting, or
//! O(n) if the operations are in order already.

use crate::linear::model::step;
use core::fmt;
use seaworthy_record::history::{Action, History, Model, Operation, OperationId, Outcome, Value, held};
use std::collections::BTreeMap;

/// By operation: where it took effect. For a put, append, delete or cas, this is the log index at which it
/// was first applied. For a read, it is the index of the last entry that was applied before it. `None` if it
/// never took effect.
pub type Positions = [Option<u64>];

/// Why an order is no linearization.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Inconsistency {
    /// An operation returned and has no position.
    NoPosition(OperationId),
    /// An operation that certainly did not happen has a position.
    FailedTookEffect(OperationId),
    /// The operation would have found another value than it returned.
    Answer {
        /// The operation.
        operation: OperationId,
        /// The value of the key.
        held: Option<Value>,
    },
    /// `late` returned before `early` was called, but the order puts `early` first.
    RealTime {
        /// The operation that is first in the order.
        early: OperationId,
        /// The operation that is later in the order.
        late: OperationId,
    },
}

impl Inconsistency {
    /// Describes the inconsistency in a sentence.
    #[must_use]
    pub fn render(&self, history: &History, positions: &Positions) -> String {
        Rendered { inconsistency: self, history, positions }.to_string()
    }
}

struct Rendered<'a> {
    inconsistency: &'a Inconsistency,
    history: &'a History,
    positions: &'a Positions,
}

impl fmt::Display for Rendered<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let operation = |id: &OperationId| &self.history.operations()[id.0];
        let name =
            |id: &OperationId| format!("{} #{}", operation(id).action.name(), operation(id).call.number);
        let index = |id: &OperationId| self.positions[id.0].unwrap_or_default();

        match self.inconsistency {
            Inconsistency::NoPosition(id) => write!(f, "{} returned but never took effect", name(id)),
            Inconsistency::FailedTookEffect(id) => {
                write!(f, "{} certainly failed, but took effect at index {}", name(id), index(id))
            }
            Inconsistency::Answer { operation: id, held: value } => {
                let key = &operation(id).key;
                let at = index(id);
                write!(
                    f,
                    "{} cannot have returned this at index {at}, where {key} held {}",
                    name(id),
                    held(value.as_ref())
                )
            }
            Inconsistency::RealTime { early, late } => write!(
                f,
                "{} took effect at index {}, although it began after {} had completed at index {}",
                name(early),
                index(early),
                name(late),
                index(late)
            ),
        }
    }
}

/// Returns whether an operation has an entry in the log.
const fn logged(operation: &Operation) -> bool {
    !matches!(operation.action, Action::Get)
}

/// Verifies that the operations are linearizable in the order of `positions`.
///
/// # Errors
///
/// The first inconsistency.
///
/// # Panics
///
/// If `positions` and the history have different lengths.
pub fn certify(history: &History, model: &Model, positions: &Positions) -> Result<(), Inconsistency> {
    let operations = history.operations();
    assert_eq!(operations.len(), positions.len(), "one position for each operation");

    // By index, writes before reads, then in the order of the calls.
    let mut is_sorted = true;
    let mut last = None;
    for (number, (operation, position)) in operations.iter().zip(positions).enumerate() {
        let id = OperationId(number);
        match (&operation.outcome, position) {
            (Outcome::Failed, Some(_)) => return Err(Inconsistency::FailedTookEffect(id)),
            (Outcome::Failed | Outcome::Unknown, None) => {}
            (Outcome::Read(_) | Outcome::Done | Outcome::Mismatch(_), None) => {
                return Err(Inconsistency::NoPosition(id));
            }
            (_, Some(index)) => {
                let next = Some((*index, !logged(operation)));
                is_sorted &= last <= next;
                last = next;
            }
        }
    }

    if is_sorted {
        let placed = (0..positions.len()).filter(|number| positions[*number].is_some());
        return carry_out(history, model, placed);
    }

    let claims = (0..).zip(operations.iter().zip(positions));
    let mut order: Vec<(u64, bool, usize)> = claims
        .filter_map(|(number, (operation, index))| index.map(|index| (index, !logged(operation), number)))
        .collect();
    order.sort_unstable();
    carry_out(history, model, order.into_iter().map(|(_, _, number)| number))
}

/// Executes the operations in this order, and compares answers and times.
fn carry_out(
    history: &History,
    model: &Model,
    order: impl Iterator<Item = usize>,
) -> Result<(), Inconsistency> {
    let operations = history.operations();
    let mut cell_of: BTreeMap<&Value, usize> = BTreeMap::new();
    let mut cells: Vec<Option<Value>> = Vec::new();
    // The operation with the latest call so far.
    let mut latest: Option<(u64, usize)> = None;

    for number in order {
        let operation = &operations[number];
        if let Some((call, early)) = latest
            && let Some(end) = operation.end
            && end.number < call
        {
            return Err(Inconsistency::RealTime { early: OperationId(early), late: OperationId(number) });
        }
        if latest.is_none_or(|(call, _)| operation.call.number > call) {
            latest = Some((operation.call.number, number));
        }

        let cell = if history.separates_keys(model) {
            *cell_of.entry(&operation.key).or_insert(cells.len())
        } else {
            0
        };
        if cell == cells.len() {
            cells.push(history.initial_of(&operation.key).or_else(|| model.initial()).cloned());
        }
        let cell = &mut cells[cell];
        if !step(cell, &operation.action, &operation.outcome) {
            return Err(Inconsistency::Answer { operation: OperationId(number), held: cell.take() });
        }
    }

    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::linear::testing::{Script, script};
    use crate::linear::{Verdict, check_with_certificate};

    /// A put of `a` that overlaps one of `b`, then a get of `a`.
    fn overlapping() -> Script {
        script().put(1, "a").put(2, "b").ok(1).ok(2).reads(3, "a")
    }

    fn claim(script: &Script, positions: &Positions) -> Result<(), Inconsistency> {
        certify(&script.history, &script.model, positions)
    }

    #[test]
    fn the_true_order_is_accepted() {
        assert_eq!(claim(&overlapping(), &[Some(2), Some(1), Some(2)]), Ok(()));
        // A read comes after the entry at its index and before the next one.
        let script = script().puts(1, "a").reads(1, "a").puts(1, "b").reads(1, "b");
        assert_eq!(claim(&script, &[Some(1), Some(1), Some(2), Some(2)]), Ok(()));
    }

    #[test]
    fn an_order_with_other_answers_is_refused_even_if_another_order_is_valid() {
        let script = overlapping();
        let positions = [Some(1), Some(2), Some(2)];
        let wrong = Inconsistency::Answer { operation: OperationId(2), held: Some("b".into()) };
        assert_eq!(claim(&script, &positions), Err(wrong.clone()));
        assert_eq!(
            wrong.render(&script.history, &positions),
            "get #5 cannot have returned this at index 2, where \"x\" held \"b\""
        );
        let checked = check_with_certificate(&script.history, &script.model, &positions, 100);
        assert_eq!(checked.verdict, Verdict::Linearizable);
        assert_eq!(checked.refused, Some(wrong));
    }

    #[test]
    fn an_order_against_real_time_is_refused() {
        let script = script().puts(1, "a").puts(1, "b").reads(2, "a");
        let positions = [Some(2), Some(1), Some(2)];
        let wrong = Inconsistency::RealTime { early: OperationId(1), late: OperationId(0) };
        assert_eq!(claim(&script, &positions), Err(wrong.clone()));
        assert_eq!(
            wrong.render(&script.history, &positions),
            "put #3 took effect at index 1, although it began after put #1 had completed at index 2"
        );
        let checked = check_with_certificate(&script.history, &script.model, &positions, 100);
        assert!(matches!(checked.verdict, Verdict::Violation(_)));
    }

    #[test]
    fn only_operations_that_took_effect_have_a_position() {
        let script = script().puts(1, "a").put(1, "b").failed(1).put(1, "c");
        assert_eq!(claim(&script, &[Some(1), None, None]), Ok(()));
        assert_eq!(claim(&script, &[Some(1), None, Some(2)]), Ok(()));
        assert_eq!(claim(&script, &[None, None, None]), Err(Inconsistency::NoPosition(OperationId(0))));
        let wrong = Inconsistency::FailedTookEffect(OperationId(1));
        assert_eq!(claim(&script, &[Some(1), Some(2), None]), Err(wrong));
    }

    #[test]
    fn a_valid_certificate_is_enough() {
        let script = overlapping();
        let checked = check_with_certificate(&script.history, &script.model, &[Some(2), Some(1), Some(2)], 0);
        assert_eq!(checked.verdict, Verdict::Linearizable);
        assert_eq!(checked.parts, 0);
        assert_eq!(checked.refused, None);
    }
}
