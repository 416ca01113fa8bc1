//! What a verdict assumes or leaves out, and what would change it.

use super::moment;
use seaworthy_checker::linear::{Checked, Explanation, OtherInitial, Verdict, check, other_initial};
use seaworthy_failure::report::quoted;
use seaworthy_failure::words::counted;
use seaworthy_record::history::{
    Action, Assumed, Disorder, History, Model, Operation, OperationId, Outcome, Value,
};
use seaworthy_record::readers::history::value_named;
use seaworthy_record::text::{escaped, short};
use serde_json::{Value as Json, json};

pub(super) struct Assumptions<'a> {
    history: &'a History,
    checked: &'a Checked,
    other: Option<OtherInitial>,
    disorder: Option<Disorder>,
    /// Whether the history is linearizable when sorted by time, if that order differs and can be
    /// checked.
    passes_by_time: Option<bool>,
}

const DEPENDS: &str = "the verdict depends on the initial value";

impl<'a> Assumptions<'a> {
    pub(super) fn of(history: &'a History, model: &Model, checked: &'a Checked, budget: u64) -> Self {
        let disorder = history.disorder();
        let sorted = if disorder.is_some() { history.sorted_by_time() } else { None };
        let passes_by_time = sorted.and_then(|sorted| match check(&sorted, model, budget).verdict {
            Verdict::Linearizable => Some(true),
            Verdict::Violation(_) => Some(false),
            Verdict::Undecided { .. } => None,
        });
        Self {
            history,
            checked,
            other: other_initial(history, model, checked, budget),
            disorder,
            passes_by_time,
        }
    }

    /// Returns whether a pass needs its notes even with `--quiet`.
    pub(super) fn any(&self) -> bool {
        self.checked.assumed != Assumed::default() || self.disorder.is_some()
    }

    fn is_violation(&self) -> bool {
        matches!(self.checked.verdict, Verdict::Violation(_))
    }

    /// Returns the lines below the verdict.
    pub(super) fn notes(&self) -> Vec<String> {
        let mut notes = Vec::from_iter(self.about_types());
        notes.extend(self.about_initial_value());
        notes.extend(self.disorder.map(|disorder| self.about_times(disorder)));
        if self.is_violation() {
            if self.history.is_by_key() {
                notes.push("each key was checked separately: the values are [key, value]".to_string());
            }
            return notes;
        }

        if self.checked.depends_on_null {
            notes.push("if null means that the register was empty, add --null-is-absent".to_string());
            notes.push("if null means that the value is not known, add --null-is-unknown".to_string());
        } else if self.checked.assumed.nulls > 0 {
            let reads = counted(self.checked.assumed.nulls, "read");
            notes.push(format!(
                "not checked: {reads} of null, taken as \"not known\"; --null-is-absent checks them"
            ));
        }
        if self.history.had_versions() {
            notes.push("not checked: the versions of the values".to_string());
        }
        notes
    }

    /// Returns the text that names a value after `--initial`.
    fn spelled(&self, value: &Value) -> String {
        let plain = String::from_utf8_lossy(value.bytes()).into_owned();
        if value_named(self.history, &plain) == *value { plain } else { value.edn().unwrap_or(plain) }
    }

    /// Returns a note if the call that fits nowhere saw a value that was written with another type.
    fn about_types(&self) -> Option<String> {
        let Verdict::Violation(explanation) = &self.checked.verdict else { return None };
        let call = &self.history.operations()[explanation.fits_nowhere.0];
        let seen = match (&call.action, &call.outcome) {
            (_, Outcome::Read(seen) | Outcome::Mismatch(seen)) => seen.as_ref()?,
            (Action::Cas { expected, .. } | Action::DeleteIf { expected }, _) => expected.as_ref()?,
            _ => return None,
        };
        let written = self.history.written_with_other_type(seen)?;
        Some(format!(
            "a call wrote {written}, which is not {seen}: values are compared as Clojure's `=` does"
        ))
    }

    fn about_initial_value(&self) -> Option<String> {
        let option = |value: &Value| format!("--initial {}", escaped(&quoted(&short(&self.spelled(value)))));

        if let Some(initial) = &self.checked.assumed.initial {
            let assumed = format!("assumed that keys held {initial} at first, which no call wrote");
            let options = format!("say what they held with {} or --initially-absent", option(initial));
            let depends = if self.is_violation() { String::new() } else { format!("{DEPENDS}: ") };
            return Some(format!("{depends}{assumed}\n  {options}"));
        }

        if let Some(OtherInitial { value, passes }) = &self.other {
            let option = option(value);
            return Some(if *passes {
                format!(
                    "{DEPENDS}: assumed that keys were absent at first\n  with {option}, no violation is \
                     found"
                )
            } else {
                format!("{value} was read before any call wrote it there; {option} shows another violation")
            });
        }

        let Verdict::Violation(explanation) = &self.checked.verdict else { return None };
        let value = unwritten(self.history, explanation)?;
        if self.history.written_with_other_type(value).is_some() {
            return None;
        }
        Some(format!("no call in this file wrote {value} there: if events are missing, this is no violation"))
    }

    fn about_times(&self, Disorder { events, from, to }: Disorder) -> String {
        let events = counted(events, "event");
        let back = from.at.since(to.at);
        let named = format!(
            "warning: the times contradict the order of {events}: `time` goes back by {back} from #{} to #{}",
            from.number, to.number
        );
        let effect = match (self.passes_by_time, &self.checked.verdict) {
            (Some(true), Verdict::Linearizable) | (Some(false), Verdict::Violation(_)) => {
                return format!("{named}\n  sorted by time, the history has the same verdict");
            }
            (Some(true), _) => "sorted by time, the history is linearizable",
            (Some(false), _) => "sorted by time, the history is NOT linearizable",
            (None, _) => "only the order in the file was checked",
        };
        format!("{named}\n  {effect}; if the times are right, sort the events by them")
    }

    /// Adds the assumptions to the history's JSON document.
    pub(super) fn add_to(&self, document: &mut Json) {
        let value = |value: Option<&Value>| Json::from(value.map(|value| self.spelled(value)));
        let Assumed { initial, nulls } = &self.checked.assumed;
        if initial.is_some() || *nulls > 0 {
            document["assumed"] =
                json!({ "initial": value(initial.as_ref()), "unchecked_null_reads": nulls });
        }

        document["depends_on_null"] = self.checked.depends_on_null.into();

        let passes_with = self.other.as_ref().filter(|other| other.passes).map(|other| &other.value);
        document["depends_on_initial"] =
            (passes_with.is_some() || (initial.is_some() && !self.is_violation())).into();
        if passes_with.is_some() {
            document["passes_with_initial"] = value(passes_with);
        }

        if let Some(Disorder { events, from, to }) = self.disorder {
            document["time_goes_back"] = json!({
                "events": events,
                "from": moment(from),
                "to": moment(to),
                "linearizable_by_time": self.passes_by_time,
            });
        }
    }
}

/// Returns the value of a read that is a violation by itself, because no call tried to write it to that key.
fn unwritten<'h>(history: &'h History, explanation: &Explanation) -> Option<&'h Value> {
    let [OperationId(index)] = explanation.operations.as_slice() else { return None };
    let Operation { key, outcome: Outcome::Read(Some(value)), .. } = &history.operations()[*index] else {
        return None;
    };
    let writes = |operation: &Operation| match &operation.action {
        Action::Put(new) | Action::Cas { new, .. } => new == value,
        Action::Append(_) => true,
        Action::Get | Action::Delete | Action::DeleteIf { .. } => false,
    };
    let is_written = history.operations().iter().any(|operation| operation.key == *key && writes(operation));
    (!is_written).then_some(value)
}
