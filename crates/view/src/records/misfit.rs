//! Finds the call that fits nowhere, among the calls that a violation names.

use super::Records;
use seaworthy_checker::linear::{BUDGET_DEFAULT, Verdict, check};
use seaworthy_checker::oracles::Linearizability;
use seaworthy_record::history::Model;
use seaworthy_record::record::{ClientNote, Note, Outcome, Record, Response};
use seaworthy_record::violation::{Property, Violation};
use sim_core::Stamp;
use sim_core::order::sort_by_key;
use sim_core::small_map::SmallSet;

type Line = (Stamp, Record);

impl<'a> Records<'a> {
    /// Returns the record that ends the call which fits nowhere, if calls violate a property. A history is
    /// checked long after that.
    #[must_use]
    pub fn misfit(self, violation: &Violation) -> Option<u64> {
        let begins = violation.conflicting_calls();
        // Another call must not get the blame because the right one is not kept.
        if begins.iter().any(|begin| *begin > self.count()) {
            return None;
        }

        let calls = Vec::from_iter(begins.into_iter().filter_map(|begin| self.call_at(begin)));
        let mut ends = calls.iter().filter_map(|(_, end)| *end).filter(|(_, end)| is_served(end));
        let end = if violation.property == Property::Linearizability {
            first_without_order(&calls).or_else(|| ends.max_by_key(|(stamp, _)| stamp.number))
        } else {
            // Such a rule may also be broken by a watch, or by the states at the end.
            let last = violation.facts.as_ref()?.sightings().last()?.at;
            ends.rfind(|(stamp, _)| stamp.at == last)
        };
        end.map(|(stamp, _)| stamp.number)
    }

    /// Returns the conflicting calls that were answered by a node other than the one their client was given.
    #[must_use]
    pub fn redirected_calls(self, violation: &Violation) -> Vec<Response> {
        let exchanges = self.reader().exchanges(self.lines, false);
        let calls = SmallSet::from_iter(violation.conflicting_calls());
        calls
            .into_iter()
            .filter_map(|call| exchanges.at(call)?.response)
            .filter(Response::is_redirected)
            .collect()
    }

    /// Returns the record that begins a call or a request, and the one that ends it.
    fn call_at(self, number: u64) -> Option<(&'a Line, Option<&'a Line>)> {
        let (before, after) = self.lines.split_at(self.up_to(number).len());
        let begin = before.last().filter(|(stamp, _)| stamp.number == number)?;

        let is_end = |(_, record): &&Line| match (&begin.1, record) {
            (
                Record::Noted { note: Note::Call(call), .. },
                Record::Noted { note: Note::Return(back), .. },
            ) => (call.client, call.number) == (back.client, back.number),
            _ => matches!(
                (ClientNote::of(&begin.1), ClientNote::of(record)),
                (Some((one, ClientNote::Request(_))), Some((same, ClientNote::Answer(_)))) if one == same
            ),
        };
        Some((begin, after.iter().find(is_end)))
    }
}

fn is_served(end: &Record) -> bool {
    match (end, ClientNote::of(end)) {
        (Record::Noted { note: Note::Return(back), .. }, _) => {
            !matches!(back.outcome, Outcome::Unknown | Outcome::Refused)
        }
        (_, Some((_, ClientNote::Answer(answer)))) => answer.is_served(),
        _ => false,
    }
}

/// Returns the first end after which some calls to keys have no valid order.
fn first_without_order<'a>(calls: &[(&'a Line, Option<&'a Line>)]) -> Option<&'a Line> {
    // This model knows no transactions, so it would blame a read of their writes.
    if calls.iter().any(|((_, begin), _)| ClientNote::of(begin).is_some()) {
        return None;
    }

    let mut lines = Vec::from_iter(calls.iter().flat_map(|(begin, end)| [Some(*begin), *end]).flatten());
    sort_by_key(&mut lines, |(stamp, _)| stamp.number);
    let mut oracle = Linearizability::default();
    for (stamp, record) in &lines {
        oracle.observe(*stamp, record);
    }

    let history = oracle.history();
    let Verdict::Violation(found) = check(history, &Model::kv(), BUDGET_DEFAULT).verdict else { return None };
    let end = history.operations()[found.fits_nowhere.0].end?;
    lines.into_iter().find(|(stamp, _)| stamp.number == end.number)
}
