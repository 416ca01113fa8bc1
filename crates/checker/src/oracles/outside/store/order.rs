//! Decides whether the writes and a selection of the reads fit one order, and explains it if they do not.
//!
//! Each key is searched alone, and then each group of keys that ranges and transactions connect. A write with
//! an unknown outcome has taken effect if a read or a watch has shown a value that only it writes.

use super::model::{Model, Ranks};
use super::search::{DeadEnd, Found, Problem, State, Step};
use super::{Access, Kind, state_text};
use crate::linear::{self, BUDGET_DEFAULT, Verdict};
use crate::oracles::linearizability::{describe, maybe, value};
use seaworthy_record::history::{self, History};
use seaworthy_record::record::{Bytes, Pair};
use sim_core::order::{map_of, set_of, sort_by_key, sorted_map};
use sim_core::small_map::SmallMap;
use std::collections::BTreeSet;

/// The most steps of a search that only explains a violation.
const EXPLANATION_BUDGET: u64 = 200_000;

/// The most calls that a text lists.
const LISTED_MAX: usize = 8;

/// Calls that contradict each other.
pub(super) struct Conflict {
    pub(super) text: String,
    /// The records that began them.
    pub(super) calls: Vec<u64>,
}

/// Whether calls fit one order.
pub(super) enum Decision {
    Fits,
    Conflict(Conflict),
    Undecided,
}

/// All writes of a model, and the reads of some of its operations.
pub(super) struct Selection<'a> {
    model: &'a Model,
    /// By operation: whether its reads count.
    is_read: &'a [bool],
    /// By operation: the record before which it has taken effect, if it has.
    ends: Vec<Option<u64>>,
}

/// A problem, with the operation of each step and the meaning of each state.
struct Translation {
    problem: Problem,
    operations: Vec<usize>,
    pairs: Vec<Pair>,
}

impl<'a> Selection<'a> {
    pub(super) fn new(model: &'a Model, is_read: &'a [bool]) -> Self {
        let mut ends = Vec::new();
        for (operation, is_read) in model.operations.iter().zip(is_read) {
            let counts = *is_read || !operation.access.writes.is_empty();
            let is_certain = operation.access.answered.is_some() || operation.named != Ranks::ANY;
            ends.push((counts && is_certain).then(|| operation.access.end()));
        }

        let mut readers = Vec::from_iter(0..ends.len());
        while let Some(reader) = readers.pop() {
            let (Some(end), true) = (ends[reader], is_read[reader]) else { continue };
            let reads = &model.operations[reader].access.reads;
            for writer in reads.iter().filter_map(|pair| model.only_writer(pair)) {
                if ends[writer].is_none_or(|own| end < own) {
                    ends[writer] = Some(end);
                    readers.push(writer);
                }
            }
        }
        Self { model, is_read, ends }
    }

    pub(super) fn decide(&self) -> Decision {
        let alone = self.model.keys.keys().map(|key| self.decide_key(key));
        let together = self.groups().into_iter().map(|keys| self.search(&keys));

        let mut result = Decision::Fits;
        for decision in alone.chain(together) {
            match decision {
                Decision::Fits => {}
                Decision::Conflict(_) => return decision,
                Decision::Undecided => result = decision,
            }
        }
        result
    }

    fn decide_key(&self, key: &Bytes) -> Decision {
        // The search ignores the condition of a spare write, which matters if its value has other writers.
        let is_inexact = |index: &usize| {
            let access = &self.model.operations[*index].access;
            let is_repeated = |write| self.model.only_writer(write).is_none();
            access.kind == Kind::Swap && self.ends[*index].is_none() && access.writes.iter().any(is_repeated)
        };

        match self.search(&set_of([key])) {
            Decision::Conflict(conflict) => Decision::Conflict(self.table(key).unwrap_or(conflict)),
            Decision::Fits if !self.model.keys[key].iter().any(is_inexact) => Decision::Fits,
            decision => self.check_calls(key, BUDGET_DEFAULT).unwrap_or(decision),
        }
    }

    /// Returns the sets of several keys that operations connect.
    fn groups(&self) -> Vec<BTreeSet<&'a Bytes>> {
        let mut groups: Vec<BTreeSet<&Bytes>> = Vec::new();
        for (operation, end) in self.model.operations.iter().zip(&self.ends) {
            let mut keys = set_of(operation.access.keys());
            if end.is_some() && keys.len() > 1 {
                let touched = Vec::from_iter(groups.extract_if(.., |group| !group.is_disjoint(&keys)));
                keys.extend(touched.into_iter().flatten());
                groups.push(keys);
            }
        }
        groups
    }

    fn search(&self, keys: &BTreeSet<&Bytes>) -> Decision {
        let translation = self.translate(keys);
        match translation.problem.solve() {
            Found::Order => Decision::Fits,
            Found::NoOrder(end) => Decision::Conflict(self.explain(&translation, &end)),
            Found::Undecided => Decision::Undecided,
        }
    }

    fn translate(&self, keys: &BTreeSet<&Bytes>) -> Translation {
        let mut operations = Vec::from_iter(keys.iter().flat_map(|key| &self.model.keys[*key]).copied());
        sort_by_key(&mut operations, |index| (self.model.operations[*index].start, *index));
        operations.dedup();

        let key_numbers = SmallMap::from_iter(keys.iter().copied().zip(0..));
        let mut pairs = Vec::from_iter(keys.iter().map(|key| ((*key).clone(), None)));
        let mut numbers = map_of(pairs.iter().cloned().zip(0..));
        let mut number = |pair: &Pair| {
            key_numbers.get(&pair.0)?;
            Some(*numbers.entry(pair.clone()).or_insert_with(|| {
                pairs.push(pair.clone());
                pairs.len() - 1
            }))
        };

        let mut steps = Vec::new();
        let mut spares = Vec::new();
        for &index in &operations {
            let operation = &self.model.operations[index];
            let Access { reads, writes, .. } = &operation.access;
            let Some(end) = self.ends[index] else {
                let repeated = writes.iter().filter(|write| self.model.only_writer(write).is_none());
                spares.extend(repeated.filter_map(&mut number).map(|state| (state, operation.start)));
                continue;
            };

            let reads = if self.is_read[index] { &reads[..] } else { &[] };
            let reads = set_of(reads.iter().filter_map(&mut number)).into_iter().collect();
            let writes = writes.iter().filter_map(&mut number).collect();
            steps.push(Step { start: operation.start, end, ranks: operation.named, reads, writes });
        }

        let new_state = |(key, _): &Pair| State { key: key_numbers[key], ..State::default() };
        let mut states = Vec::from_iter(pairs.iter().map(new_state));
        for (state, start) in spares {
            states[state].spares.push(start);
        }
        operations.retain(|index| self.ends[*index].is_some());
        Translation { problem: Problem { steps, states, keys: keys.len() }, operations, pairs }
    }

    fn explain(&self, translation: &Translation, end: &DeadEnd) -> Conflict {
        let Translation { problem, operations, pairs } = translation;
        let access = |index: usize| &self.model.operations[index].access;
        let held = |state: usize| end.held[problem.states[state].key];
        let mut involved = set_of(end.blocked.iter().map(|step| operations[*step]));

        let mut text = "no single order fits the calls".to_string();
        let difference = |step: &usize| {
            let found = problem.steps[*step].reads.iter().find(|state| held(**state) != **state)?;
            Some((operations[*step], &pairs[*found], &pairs[held(*found)]))
        };
        if let Some((reader, found, held)) = end.blocked.iter().find_map(difference) {
            involved.extend([found, held].into_iter().filter_map(|pair| self.model.only_writer(pair)));
            text += &format!(
                ": {} finds {}, but the best order has {} there",
                access(reader).text,
                state_text(found),
                state_text(held)
            );
        }

        for index in involved.iter().take(LISTED_MAX) {
            text.extend(["\n  ", &row(access(*index))]);
        }
        Conflict { text, calls: involved.iter().map(|index| access(*index).began.number).collect() }
    }

    /// Returns the fewest plain calls to a key that contradict each other, as a table, if there are any.
    pub(super) fn table(&self, key: &Bytes) -> Option<Conflict> {
        match self.check_calls(key, EXPLANATION_BUDGET)? {
            Decision::Conflict(conflict) => Some(conflict),
            Decision::Fits | Decision::Undecided => None,
        }
    }

    /// Checks the plain calls to a key without their revisions, unless other operations write that key.
    fn check_calls(&self, key: &Bytes, budget: u64) -> Option<Decision> {
        let mut moments = Vec::new();
        for &index in &self.model.keys[key] {
            let access = &self.model.operations[index].access;
            if !access.writes.is_empty() || (self.is_read[index] && access.client.is_some()) {
                let stamps = [Some(access.began), access.answered, access.given_up];
                moments.extend(stamps.into_iter().flatten().map(|stamp| (stamp, index)));
            }
        }

        let mut history = History::default();
        for (stamp, index) in sorted_map(moments) {
            let access = &self.model.operations[index].access;
            let (action, outcome) = plain_call(access, self.is_read[index]);
            history.number_next(stamp.number);
            if stamp == access.began {
                history.call(access.client?, value(key), action, stamp.at).ok()?;
            } else {
                history.end(access.client?, outcome, stamp.at).ok()?;
            }
        }

        Some(match linear::check(&history, &history::Model::kv(), budget).verdict {
            Verdict::Linearizable => Decision::Fits,
            Verdict::Undecided { .. } => Decision::Undecided,
            Verdict::Violation(explanation) => {
                let (text, calls) = describe(&history, explanation);
                Decision::Conflict(Conflict { text, calls })
            }
        })
    }
}

/// Returns a call with its answer, in words.
fn row(access: &Access) -> String {
    if access.answered.is_none() {
        return format!("{} has an unknown outcome", access.name());
    }

    let found = Vec::from_iter(access.reads.iter().take(LISTED_MAX).map(state_text)).join(", ");
    let rest = if access.reads.len() > LISTED_MAX { " and more" } else { "" };
    let result = if found.is_empty() { "succeeds".to_string() } else { format!("finds {found}{rest}") };
    let revision = access.revision.map(|revision| format!(", with revision {revision}")).unwrap_or_default();
    format!("{} {result} at #{}{revision}", access.name(), access.end())
}

/// Returns an access to one key as a call of a history. A swap whose read does not count is a put.
fn plain_call(access: &Access, is_read: bool) -> (history::Action, history::Outcome) {
    use history::{Action, Outcome};
    let found = access.reads.first().and_then(|(_, found)| maybe(found.as_ref()));
    let done = if access.answered.is_some() { Outcome::Done } else { Outcome::Unknown };

    match (access.writes.first(), &access.failed_swap) {
        (Some((_, Some(new))), _) if is_read && !access.reads.is_empty() => {
            (Action::Cas { expected: found, new: value(new) }, done)
        }
        (Some((_, Some(new))), _) => (Action::Put(value(new)), done),
        (Some((_, None)), _) => (Action::Delete, done),
        (None, Some((expected, new))) => {
            (Action::Cas { expected: maybe(expected.as_ref()), new: value(new) }, Outcome::Mismatch(found))
        }
        (None, None) => (Action::Get, Outcome::Read(found)),
    }
}
