//! Explains why a history is not linearizable, by a few conflicting operations.

use crate::linear::part::Item;
use seaworthy_record::history::{
    Action, History, Moment, Operation, OperationId, Outcome, Value, asked, held,
};
use seaworthy_record::text::{pad, time, width};
use sim_core::VirtualTime;
use sim_core::order::sort;
use sim_core::small_map::SmallMap;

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
    /// The call that fits nowhere: the first whose return makes the history not linearizable.
    /// It is one of `operations`.
    pub fits_nowhere: OperationId,
    /// Whether no earlier return does so; false if the budget ran out before that was known.
    pub is_first: bool,
}

/// The maximum number of operations in a text.
const SHOWN_MAX: usize = 24;

/// How many of them are those that returned last before the call that fits nowhere began.
const SHOWN_BEFORE: usize = 8;

impl Explanation {
    /// Formats the explanation for people: the operations with their clients, times and results, the reason,
    /// and the call that fits nowhere. Of many operations, it lists the last ones.
    #[must_use]
    pub fn render(&self, history: &History) -> String {
        format!("{}\n  {}", self.table(history), self.blame(history))
    }

    /// Names the call that fits nowhere, in one line.
    #[must_use]
    pub fn blame(&self, history: &History) -> String {
        let Operation { action, call, end, outcome, .. } = &history.operations()[self.fits_nowhere.0];
        let result = match outcome {
            Outcome::Read(value) => format!("returns {}", held(value.as_ref())),
            Outcome::Mismatch(seen) => format!("finds {}", held(seen.as_ref())),
            Outcome::Done | Outcome::Unknown | Outcome::Failed => "succeeds".to_string(),
        };
        let end = end.map(|end| format!(" at #{}", end.number)).unwrap_or_default();

        let name = format!("{} #{} fits nowhere", action.name(), call.number);
        if self.is_first {
            format!("{name}: the history is linearizable until it {result}{end}")
        } else {
            format!("{name}: no order is left when it {result}{end}; an earlier call may be wrong too")
        }
    }

    /// Returns the operations to list: the call that fits nowhere, those before it, and the last ones.
    fn shown(&self, history: &History) -> Vec<OperationId> {
        let began = history.operations()[self.fits_nowhere.0].call.number;
        let with_end = |id: &OperationId| Some((history.operations()[id.0].end?.number, *id));
        let mut earlier: Vec<(u64, OperationId)> = self.operations.iter().filter_map(with_end).collect();
        earlier.retain(|(end, _)| *end < began);
        sort(&mut earlier);

        let mut shown = vec![self.fits_nowhere];
        shown.extend(earlier.iter().rev().take(SHOWN_BEFORE).map(|(_, id)| *id));
        for id in self.operations.iter().rev() {
            if shown.len() == SHOWN_MAX {
                break;
            }
            if !shown.contains(id) {
                shown.push(*id);
            }
        }
        shown
    }

    /// Formats the operations and the reason.
    pub(crate) fn table(&self, history: &History) -> String {
        let timed = history.operations().iter().any(|operation| operation.call.at != VirtualTime::ZERO);
        let mut rows = SmallMap::default();
        for id in self.shown(history) {
            rows.insert(id, row(&history.operations()[id.0], self.key.is_none(), timed));
        }

        let mut widths = [0; 4];
        for (_, row) in rows.iter() {
            for (most, cell) in widths.iter_mut().zip(row) {
                *most = (*most).max(width(cell));
            }
        }

        let mut lines = Vec::new();
        for group in self.operations.chunk_by(|one, next| !rows.contains_key(one) && !rows.contains_key(next))
        {
            let Some(row) = rows.get(&group[0]) else {
                let plural = if group.len() == 1 { "" } else { "s" };
                let which = if lines.is_empty() { "earlier" } else { "more" };
                lines.push(format!("  ({} {which} call{plural})", group.len()));
                continue;
            };
            let mut line = String::new();
            for (cell, most) in row.iter().zip(widths) {
                line.push_str(&format!("  {cell}"));
                pad(&mut line, width(cell), most);
            }
            lines.push(format!("{line}  {}", row[4]));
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
    let key = if keys && operation.key != Value::default() {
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

fn answered(outcome: &Outcome) -> String {
    match outcome {
        Outcome::Unknown => "outcome unknown".to_string(),
        Outcome::Read(value) => format!("read {}", held(value.as_ref())),
        Outcome::Done => "ok".to_string(),
        Outcome::Mismatch(seen) => format!("mismatch, saw {}", held(seen.as_ref())),
        Outcome::Failed => "failed".to_string(),
    }
}

/// Names an operation by its action, its call and the value that it writes: `put #3 of "a"`.
pub(crate) fn named(item: &Item<'_>) -> String {
    let name = format!("{} #{}", item.action.name(), item.call);
    match item.action {
        Action::Put(value) | Action::Append(value) => format!("{name} of {value}"),
        Action::Cas { new, .. } if !item.reads() => format!("{name} to {new}"),
        Action::DeleteIf { .. } if !item.reads() => format!("{name} to {}", held(None)),
        _ => name,
    }
}

/// Says that `late` began after `early` had returned. If the result of `late` `is_wrong`, it is named too.
pub(crate) fn began_after(late: &Item<'_>, early: &Item<'_>, is_wrong: bool) -> String {
    let saw = |item: &Item<'_>| {
        let verb = if matches!(item.action, Action::Get) { "returned" } else { "found" };
        item.observed().map(|seen| format!("{verb} {}", held(seen)))
    };
    let had = match saw(early) {
        Some(saw) if early.reads() => saw,
        _ => "completed".to_string(),
    };
    let after = format!("began after {} had {had}", named(early));
    match saw(late) {
        Some(saw) if is_wrong => format!("{} {saw}, although it {after}", named(late)),
        _ => format!("{} {after}", named(late)),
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
