//! Finds the differences that a file would have to declare to get past its first failure.
//!
//! A difference is named only after a trial: the file is checked again as if its header declared it. So no
//! list of symptoms can disagree with the oracles.

use core::cell::Cell;
use seaworthy_checker::cluster_state::{Difference, Differences};
use seaworthy_checker::external::judge_while_reading;
use seaworthy_record::events::Header;
use seaworthy_record::readers::events::EventReader;
use sim_core::order::set_of;
use std::collections::BTreeSet;
use std::io::BufRead;

/// Differences that explain the first violation or error in a file, and that its header lacks.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Undeclared {
    /// The line of that violation or error.
    pub(super) line: u64,
    /// The differences to add. Without any one of them, the file fails earlier than with all.
    pub(super) differences: BTreeSet<Difference>,
    /// The line of the first violation or error that remains with them, if there is one.
    pub(super) next_line: Option<u64>,
}

impl Undeclared {
    /// Returns the differences with which a file gets furthest, or `None` if none explains its first failure.
    ///
    /// `open` returns a new reader of the file for each trial, or `None` if it cannot. If no difference
    /// explains the failure, there are three trials, which end there.
    pub(super) fn find<R: BufRead>(mut open: impl FnMut() -> Option<EventReader<R>>) -> Option<Self> {
        let reader = open()?;
        let header = reader.header().clone();
        let line = first_failure(reader, &BTreeSet::new());
        let mut trial = |added: &BTreeSet<Difference>| open().map(|reader| first_failure(reader, added));

        // This difference replaces rules. The others only add exceptions, so they can be tried together.
        let mut differences = candidates(&header);
        let mut best = trial(&differences)?;
        if best < NO_FAILURE && differences.remove(&Difference::ConfigurationOnApply) {
            let without = trial(&differences)?;
            if without < best {
                differences.insert(Difference::ConfigurationOnApply);
            }
            best = best.max(without);
        }
        if best <= line {
            return None;
        }

        for difference in differences.clone() {
            differences.remove(&difference);
            if trial(&differences)? < best {
                differences.insert(difference);
            }
        }
        Some(Self { line, differences, next_line: (best < NO_FAILURE).then_some(best) })
    }
}

/// The line of the first failure of a file that has none.
const NO_FAILURE: u64 = u64::MAX;

/// Returns the differences that a header could add, and that change a check of a file.
fn candidates(header: &Header) -> BTreeSet<Difference> {
    let changes_oracles = |one: Difference| Differences::of(|other| other == one) != Differences::default();
    let changes_checks = |one: &Difference| *one == Difference::AppliesOnlyCommands || changes_oracles(*one);
    let may_add = |one: &Difference| !header.differs(*one) && header.why_not(*one).is_none();
    set_of(Difference::ALL.iter().copied().filter(changes_checks).filter(may_add))
}

/// Returns the line of the first violation or error, if the header also declared `added`.
fn first_failure<R: BufRead>(mut reader: EventReader<R>, added: &BTreeSet<Difference>) -> u64 {
    let mut header = reader.header().clone();
    header.differences.extend(added);

    let violated = Cell::new(NO_FAILURE);
    let events = core::iter::from_fn(|| if violated.get() == NO_FAILURE { reader.next() } else { None });
    let broke = |_, line: u64| violated.set(line.min(violated.get()));
    match judge_while_reading(&header, events, (), broke) {
        // An error in the encoding has no line, and comes after all events that were read.
        Err(error) if error.line > 0 => error.line.min(violated.get()),
        Ok(_) | Err(_) => violated.get(),
    }
}
