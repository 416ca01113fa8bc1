//! Explains why a history is not linearizable, by a few conflicting operations.

use crate::linear::history::{Action, History, Moment, Operation, OperationId, Outcome};
use crate::linear::part::Item;
use crate::linear::value::Value;
use seaworthy_text::time;
use sim_core::VirtualTime;

/// Operations that cannot be ordered.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Explanation {
    /// The key of the operations; `None` if the model is a register.
    pub key: Option<Value>,
    /// The operations, in the order of their calls.
    pub operations: Vec<OperationId>,
    /// The reason, in a sentence or two.
    pub why: String,
    /// Whether no operation can be removed; false if the budget ran out before that was known.
    pub reduced: bool,
}

/// The maximum number of operations in a text.
const SHOWN_MAX: usize = 24;

impl Explanation {
    /// Formats the explanation for people: each operation with its client, times and result, then the reason.
    #[must_use]
    pub fn render(&self, history: &History) -> String {
        let timed = history.operations().iter().any(|operation| operation.call.at != VirtualTime::ZERO);
        let mut rows = Vec::new();
        for id in self.operations.iter().take(SHOWN_MAX) {
            rows.push(row(&history.operations()[id.0], self.key.is_none(), timed));
        }

        let mut widths = [0; 4];
        for row in &rows {
            for (width, cell) in widths.iter_mut().zip(row) {
                *width = (*width).max(cell.chars().count());
            }
        }

        let mut lines = Vec::new();
        for row in &rows {
            let mut line = String::new();
            for (cell, width) in row.iter().zip(widths) {
                line.push_str(&format!("  {cell:width$}"));
            }
            lines.push(format!("{}  {}", line, row[4]).trim_end().to_string());
        }

        if let Some(more) = self.operations.len().checked_sub(SHOWN_MAX).filter(|more| *more > 0) {
            lines.push(format!("  and {more} more"));
        }
        lines.push(format!("  {}", self.why));
        lines.join("\n")
    }
}

/// Returns the number of an event, and its time if the history has times.
fn moment(moment: Moment, timed: bool) -> String {
    if timed {
        format!("#{} at {}", moment.number, time(moment.at.nanos()))
    } else {
        format!("#{}", moment.number)
    }
}

fn row(operation: &Operation, keys: bool, timed: bool) -> [String; 5] {
    let key = if keys && !operation.key.bytes().is_empty() {
        format!("{}: ", operation.key)
    } else {
        String::new()
    };
    let end = match operation.end {
        Some(end) => format!("returned {}", moment(end, timed)),
        None => "never returned".to_string(),
    };
    [
        format!("process {}", operation.process),
        format!("{key}{}", asked(&operation.action)),
        format!("called {}", moment(operation.call, timed)),
        end,
        answered(&operation.outcome),
    ]
}

/// Describes an action.
#[must_use]
pub(crate) fn asked(action: &Action) -> String {
    match action {
        Action::Get => "get".to_string(),
        Action::Put(value) => format!("put {value}"),
        Action::Cas { expected, new } => format!("cas {} to {new}", held(expected.as_ref())),
        Action::Append(value) => format!("append {value}"),
        Action::Delete => "delete".to_string(),
    }
}

fn answered(outcome: &Outcome) -> String {
    match outcome {
        Outcome::Unknown => "outcome unknown".to_string(),
        Outcome::Read(value) => format!("read {}", held(value.as_ref())),
        Outcome::Done => "ok".to_string(),
        Outcome::Mismatch(seen) => format!("mismatch, saw {}", held(seen.as_ref())),
        Outcome::Failed => "failed".to_string(),
    }
}

/// Describes the value of a key.
pub(crate) fn held(value: Option<&Value>) -> String {
    value.map_or_else(|| "nothing".to_string(), ToString::to_string)
}

/// Names an operation by its action, its call and the value that it writes: `put #3 of "a"`.
pub(crate) fn named(item: &Item<'_>) -> String {
    let name = format!("{} #{}", item.action.name(), item.call);
    match item.action {
        Action::Put(value) | Action::Append(value) => format!("{name} of {value}"),
        Action::Cas { new, .. } if !item.reads() => format!("{name} to {new}"),
        _ => name,
    }
}

/// Says that `late` began after `early` had returned. If the result of `late` `is_wrong`, it is named too.
pub(crate) fn began_after(late: &Item<'_>, early: &Item<'_>, is_wrong: bool) -> String {
    let saw = |item: &Item<'_>| {
        let verb = if matches!(item.action, Action::Get) { "returned" } else { "found" };
        item.observed().map(|seen| format!("{verb} {}", held(seen)))
    };
    let had = saw(early).filter(|_| early.reads()).unwrap_or_else(|| "completed".to_string());
    let after = format!("began after {} had {had}", named(early));
    match saw(late).filter(|_| is_wrong) {
        Some(saw) => format!("{} {saw}, although it {after}", named(late)),
        None => format!("{} {after}", named(late)),
    }
}

/// Explains operations for which a search found no order.
pub(crate) fn without_order(items: &[Item<'_>]) -> String {
    let last = items.iter().max_by_key(|item| item.call);
    let is_after_all =
        |last: &&Item<'_>| items.iter().all(|item| item.call == last.call || item.end < last.call);
    match last.filter(is_after_all).map(|last| (last, last.outcome)) {
        Some((last, Outcome::Read(seen))) if items.len() > 1 => format!(
            "{} returned {} after the other calls had completed, but no order of them leaves that value",
            named(last),
            held(seen.as_ref())
        ),
        _ => "no order of these calls fits both their results and their times".to_string(),
    }
}
