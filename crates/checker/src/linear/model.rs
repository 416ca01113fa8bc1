//! The reference model: an object that executes one operation at a time.
//!
//! Must not share code with a replicated state machine, which is checked against it.

use seaworthy_record::history::{Action, Outcome, Value};

/// Executes `action` on a cell.
/// Returns whether the cell can answer with `outcome`; if not, the cell is unchanged.
///
/// An unknown outcome is always possible: then the action takes effect if the cell allows it.
pub(crate) fn step(cell: &mut Option<Value>, action: &Action, outcome: &Outcome) -> bool {
    match (action, outcome) {
        (_, Outcome::Failed) | (Action::Get, Outcome::Unknown) => true,
        (Action::Get, Outcome::Read(value)) => cell == value,

        (Action::Put(value), Outcome::Done | Outcome::Unknown) => {
            *cell = Some(value.clone());
            true
        }
        (Action::Append(more), Outcome::Done | Outcome::Unknown) => {
            cell.get_or_insert_default().append(more);
            true
        }
        (Action::Delete, Outcome::Done | Outcome::Unknown) => {
            *cell = None;
            true
        }
        (Action::Cas { expected, new }, Outcome::Done | Outcome::Unknown) => {
            if cell == expected {
                *cell = Some(new.clone());
                return true;
            }
            *outcome == Outcome::Unknown
        }
        (Action::DeleteIf { expected }, Outcome::Done | Outcome::Unknown) => {
            if cell == expected {
                *cell = None;
                return true;
            }
            *outcome == Outcome::Unknown
        }
        (Action::Cas { expected, .. } | Action::DeleteIf { expected }, Outcome::Mismatch(seen)) => {
            cell == seen && cell != expected
        }

        // Histories contain no such pair.
        (_, Outcome::Read(_) | Outcome::Mismatch(_)) | (Action::Get, Outcome::Done) => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_action_changes_the_cell() {
        let mut cell = None;
        let value = |text: &str| Some(Value::from(text));
        let cas = |from: Option<Value>, to: &str| Action::Cas { expected: from, new: to.into() };
        assert!(step(&mut cell, &Action::Get, &Outcome::Read(None)));
        assert!(!step(&mut cell, &Action::Get, &Outcome::Read(value(""))));
        assert!(step(&mut cell, &Action::Append("a".into()), &Outcome::Done));
        assert!(step(&mut cell, &Action::Append("b".into()), &Outcome::Done));
        assert_eq!(cell, value("ab"));
        assert!(step(&mut cell, &cas(value("ab"), "c"), &Outcome::Done));
        assert!(!step(&mut cell, &cas(value("ab"), "d"), &Outcome::Done));
        assert!(step(&mut cell, &cas(value("ab"), "d"), &Outcome::Mismatch(value("c"))));
        assert!(!step(&mut cell, &cas(value("c"), "d"), &Outcome::Mismatch(value("c"))));
        assert!(step(&mut cell, &cas(value("ab"), "d"), &Outcome::Unknown));
        assert_eq!(cell, value("c"));
        assert!(step(&mut cell, &Action::Delete, &Outcome::Failed));
        assert_eq!(cell, value("c"));
        assert!(step(&mut cell, &Action::Delete, &Outcome::Done));
        assert!(step(&mut cell, &cas(None, "e"), &Outcome::Done));
        assert!(step(&mut cell, &Action::Put("f".into()), &Outcome::Done));
        assert_eq!(cell, value("f"));
    }
}
