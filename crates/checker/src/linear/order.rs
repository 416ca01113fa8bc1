//! The longest valid order of the calls on a key, for pictures. A verdict does not need it.

use crate::linear::model::step;
use crate::linear::part::{Null, Part, parts};
use crate::linear::search::{Progress, Search, relevant};
use crate::linear::{Checked, Verdict};
use seaworthy_record::history::{History, Model, OperationId, Value};

/// The valid order of the calls on one key that gets furthest in time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Order {
    /// The key; `None` if the model is a register.
    pub key: Option<Value>,
    /// The value before the first call.
    pub initial: Option<Value>,
    /// The calls in the order in which they take effect.
    /// Those that change nothing and have no result are left out.
    pub calls: Vec<OperationId>,
    /// Why it ends.
    pub end: OrderEnd,
}

/// Why an [`Order`] ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OrderEnd {
    /// It has every call that returned.
    Complete,
    /// No valid order gets past the return of this call.
    Blocked(OperationId),
    /// The budget ran out. Another order may be longer.
    Undecided,
}

/// Returns the orders of at most `keys` keys: of those that a verdict names, or else of the first ones.
/// `checked` is the result for this history and model. The search on each key takes about `budget` steps at
/// most.
#[must_use]
pub fn orders(history: &History, model: &Model, checked: &Checked, keys: usize, budget: u64) -> Vec<Order> {
    let is_named = |part: &&Part<'_>| match &checked.verdict {
        Verdict::Linearizable => true,
        Verdict::Violation(explanation) => explanation.key.as_ref() == part.key,
        Verdict::Undecided { keys, .. } => part.key.is_none_or(|key| keys.contains(key)),
    };

    let initial = checked.assumed.initial.as_ref().or_else(|| model.initial());
    let order = |part: &Part<'_>| {
        let initial = part.initial.or(initial);
        let items = relevant(&part.items);
        let id = |item: usize| OperationId(items[item].index);
        let mut search = Search::new(&items, initial);
        let (calls, blocked) = search.furthest(budget);
        let end = match (search.run(0), blocked) {
            (Progress::Decided(true), _) => OrderEnd::Complete,
            (Progress::Decided(false), Some(item)) => OrderEnd::Blocked(id(item)),
            (Progress::Decided(false), None) | (Progress::Open, _) => OrderEnd::Undecided,
        };
        Order {
            key: part.key.cloned(),
            initial: initial.cloned(),
            calls: calls.into_iter().map(id).collect(),
            end,
        }
    };

    parts(history, model, Null::under(&checked.assumed))
        .iter()
        .filter(is_named)
        .take(keys)
        .map(order)
        .collect()
}

impl Order {
    /// Executes the calls, and shows each to `visit` with the value after it.
    pub fn execute(&self, history: &History, mut visit: impl FnMut(OperationId, Option<&Value>)) {
        let mut value = self.initial.clone();
        for id in &self.calls {
            let operation = &history.operations()[id.0];
            assert!(step(&mut value, &operation.action, &operation.outcome), "the order is valid");
            visit(*id, value.as_ref());
        }
    }
}
