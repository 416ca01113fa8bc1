//! Finds each `null` that looks like an expectation, but is read as an absent field and so checks nothing.

use super::step_line::has_same_shape;
use crate::document::{NullField, Nulls, Scenario};
use jsonc_parser::ast::Value;
use std::sync::Arc;

/// The step or predicate, its field, and what to write in place of `null`.
const MISLEADING: [(&str, &str, &str); 9] = [
    ("call", "expect", r#"write "not_found" for no value, or leave it out"#),
    ("single_leader", "is", "use `no_leader` for no leader, or leave it out"),
    ("members", "voters", "name the voters, or leave it out"),
    ("members", "outgoing", "write [] for none, or leave it out"),
    ("members", "learners", "write [] for none, or leave it out"),
    ("entries", "are", "write [] for none, or leave it out"),
    ("committed_at", "command", "name the command, or leave it out"),
    ("calls", "outcome", r#"write "pending" or "unknown" for no result, or leave it out"#),
    ("reads", "outcome", r#"write "pending" for no result, or leave it out"#),
];

impl Scenario {
    /// Remembers the misleading nulls of the text that the scenario was just read from.
    pub(super) fn remember_nulls(&mut self, tree: &Value<'_>) {
        let mut found = Vec::new();
        find_in_steps(field_of(tree, "steps"), "steps", &mut found);
        if !found.is_empty() {
            self.source.0.nulls = Some(Arc::new(Nulls { steps: self.steps.clone(), found }));
        }
    }

    /// Returns the misleading nulls of its file, unless it has gained or lost steps since it was read.
    #[doc(hidden)]
    #[must_use]
    pub fn null_fields(&self) -> &[NullField] {
        match &self.source.nulls {
            Some(nulls) if has_same_shape(&nulls.steps, &self.steps) => &nulls.found,
            _ => &[],
        }
    }
}

fn field_of<'t, 'a>(value: &'t Value<'a>, name: &str) -> Option<&'t Value<'a>> {
    Some(&value.as_object()?.get(name)?.value)
}

fn elements<'t, 'a>(list: Option<&'t Value<'a>>) -> &'t [Value<'a>] {
    list.and_then(Value::as_array).map_or(&[], |list| &list.elements)
}

fn find_in_steps(steps: Option<&Value<'_>>, list: &str, found: &mut Vec<NullField>) {
    for (index, step) in elements(steps).iter().enumerate() {
        let path = format!("{list}[{index}]");
        find_in_value(step, &path, found);

        if let Some(repeat) = field_of(step, "repeat") {
            find_in_steps(field_of(repeat, "steps"), &format!("{path}.repeat.steps"), found);
        }
        if let Some(condition) = field_of(step, "if") {
            for block in ["then", "else"] {
                find_in_steps(field_of(condition, block), &format!("{path}.{block}"), found);
            }
        }
        for (number, branch) in elements(field_of(step, "choose")).iter().enumerate() {
            let steps = field_of(branch, "steps").unwrap_or(branch);
            find_in_steps(Some(steps), &format!("{path}.choose[{number}].steps"), found);
        }
    }
}

/// Searches a part of the step at `path`, without the steps inside it.
fn find_in_value(value: &Value<'_>, path: &str, found: &mut Vec<NullField>) {
    for element in elements(Some(value)) {
        find_in_value(element, path, found);
    }

    let Some(object) = value.as_object() else { return };
    for property in &object.properties {
        let name = property.name.as_str();
        if matches!(name, "repeat" | "choose" | "then" | "else") {
            continue;
        }

        for (owner, field, advice) in MISLEADING {
            if owner == name && matches!(field_of(&property.value, field), Some(Value::NullKeyword(_))) {
                found.push(NullField { step: path.to_owned(), field, advice });
            }
        }
        find_in_value(&property.value, path, found);
    }
}
