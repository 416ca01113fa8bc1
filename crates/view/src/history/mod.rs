//! Pictures of client histories: the calls on a key as bars, their longest valid order, and the call that
//! fits nowhere.
//!
//! `layout.rs` places them and `picture.rs` draws them. A script only hides times that are cut off.

mod layout;
mod picture;
#[cfg(test)]
mod tests;

use crate::cuts::Cut;
use crate::document::Document;
use crate::records::Records;
use seaworthy_checker::linear::{BUDGET_DEFAULT, Checked, Order, OrderEnd, Verdict, budget, check, orders};
use seaworthy_checker::oracles::Linearizability;
use seaworthy_record::history::{History, Model, OperationId};
use seaworthy_record::record::{Note, Record, Role};
use seaworthy_record::violation::{Property, Violation};
use sim_core::Fault;
use sim_core::small_map::SmallMap;

/// The most keys of a history without a violation that are drawn on its own page, and in the report of a run.
const KEYS_MAX: usize = 20;
const KEYS_IN_REPORT_MAX: usize = 3;

/// A history with what is known about it.
struct CheckedHistory<'a> {
    history: &'a History,
    checked: &'a Checked,
    /// The faults in order, each with the number of its event.
    faults: &'a [(u64, String)],
    /// Returns the name of a process.
    name: &'a dyn Fn(u64) -> String,
}

impl CheckedHistory<'_> {
    /// Returns the call that the verdict blames. It is known even if the search for `order` ran out of steps.
    const fn fits_nowhere(&self, order: &Order) -> Option<OperationId> {
        match (&self.checked.verdict, order.end) {
            (_, OrderEnd::Blocked(id)) => Some(id),
            (Verdict::Violation(explanation), _) => Some(explanation.fits_nowhere),
            (Verdict::Linearizable | Verdict::Undecided { .. }, _) => None,
        }
    }

    /// Returns a figure for each of the first keys.
    fn figures(&self, model: &Model, keys: usize, budget: u64) -> String {
        let is_violation = matches!(self.checked.verdict, Verdict::Violation(_));
        // The keys share the budget.
        let shares = if is_violation { 1 } else { self.checked.parts.clamp(1, keys) as u64 };
        let mut figures = String::new();
        if self.checked.verdict == Verdict::Linearizable && self.checked.parts > keys {
            figures += &format!("<p class=\"aside\">These are {keys} of {} keys.</p>\n", self.checked.parts);
        }
        let orders = orders(self.history, model, self.checked, keys, budget / shares);
        figures.extend(orders.iter().map(|order| picture::figure(self, order)));
        figures
    }
}

impl Document {
    /// Adds the pictures of a history. `checked` is its result with this model.
    pub fn history(&mut self, history: &History, model: &Model, checked: &Checked) {
        let drawn = CheckedHistory {
            history,
            checked,
            faults: history.faults(),
            name: &|process| format!("process {process}"),
        };
        self.markup(&drawn.figures(model, KEYS_MAX, budget(history)));
    }
}

impl Records<'_> {
    /// Returns the pictures of client calls as markup; none if the first calls were not kept.
    pub(crate) fn history(self, violation: Option<&Violation>) -> String {
        if self.dropped().number > 0 {
            return String::new();
        }

        let mut oracle = Linearizability::default();
        let mut clients = SmallMap::new();
        let mut faults = Vec::new();
        let words = crate::words::Words::new(self.nodes, false, false);
        let kills = crate::kills::Kills::among(self.lines, self.is_opaque());

        for (stamp, record) in self.lines {
            oracle.observe(*stamp, record);
            let fault = match record {
                Record::Noted { process, note: Note::Call(call) } => {
                    clients.insert(call.client, *process);
                    continue;
                }
                Record::Noted { process, note: Note::Role { role: Role::Leader, term } } => {
                    format!("node {process} leads term {term}")
                }
                Record::Crashed { process, .. } | Record::Panicked { process, .. } => {
                    format!("{} {}", words.name(*process), kills.verb(*stamp))
                }
                Record::Booted { process, life: 2.. } => format!("{} restarts", words.name(*process)),
                Record::Paused { process } => format!("{} is paused", words.name(*process)),
                Record::Resumed { process } => format!("{} resumes", words.name(*process)),
                Record::Injected {
                    fault: fault @ (Fault::Heal | Fault::Reconnect { .. } | Fault::Restore { .. }),
                } => words.fault(fault),
                Record::Injected { fault } if Cut::by(fault).is_some() => words.fault(fault),
                _ => continue,
            };
            faults.push((stamp.number, fault));
        }

        let is_suspect = violation.is_some_and(|violation| violation.property == Property::Linearizability);
        // Other reports do not wait for a long search.
        let budget = if is_suspect { BUDGET_DEFAULT } else { BUDGET_DEFAULT / 10 };
        let history = oracle.history();
        let model = Model::kv();
        let name = |client| clients.get(&client).map(|process| words.name(*process)).unwrap_or_default();
        CheckedHistory { history, checked: &check(history, &model, budget), faults: &faults, name: &name }
            .figures(&model, KEYS_IN_REPORT_MAX, budget)
    }
}
