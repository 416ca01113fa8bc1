//! Rewrites the text of steps in their shortest form, such as `{ "until": "synced" }`.
//!
//! `Serialize` writes a predicate in full, because signatures quote it. This module edits a text, so the
//! comments and the layout of a file stay.

use core::ops::Range;
use jsonc_parser::ast::{Object, ObjectProp, Value};
use jsonc_parser::common::Ranged;
use jsonc_parser::{CollectOptions, ParseOptions, parse_to_ast};

/// Returns the text of a valid scenario, step or predicate in its shortest form.
#[must_use]
pub fn shortest(text: &str) -> String {
    let mut text = text.to_owned();
    loop {
        let mut edits = Edits::of(&text);
        if edits.is_empty() {
            return text;
        }

        edits.sort_by_key(|range| range.start);
        let mut shorter = String::new();
        let mut copied = 0;
        for range in edits {
            shorter.push_str(&text[copied..range.start]);
            copied = range.end;
        }
        text = shorter + &text[copied..];
    }
}

/// Returns whether the value of a field may stand for its object, if that has no other field.
fn stands_alone(owner: &str, field: &str) -> bool {
    // Its nodes could be mistaken for those of `is`.
    if owner == "single_leader" {
        return false;
    }

    matches!(
        (owner, field),
        (_, "nodes" | "command" | "changes" | "clients" | "groups" | "that")
            | ("transfer" | "send_snapshot" | "leave_joint", "to")
            | ("get" | "delete", "key")
            | ("read", "kind")
            | ("committed_at", "index")
            | ("stop", "why")
            | ("printed", "text")
            | ("sleep", "for")
            | ("choose", "steps")
    )
}

/// Parts to remove, which do not overlap: a value is shortened only after those inside it.
struct Edits<'a> {
    text: &'a str,
    found: Vec<Range<usize>>,
}

impl<'a> Edits<'a> {
    fn of(text: &'a str) -> Vec<Range<usize>> {
        let parsed = parse_to_ast(text, &CollectOptions::default(), &ParseOptions::default());
        let Some(tree) = parsed.ok().and_then(|parsed| parsed.value) else { return Vec::new() };

        let mut edits = Self { text, found: Vec::new() };
        match tree.as_object().and_then(|fields| fields.get("steps")) {
            Some(steps) => edits.choices(&steps.value),
            None => edits.choice(&tree),
        }
        edits.found
    }

    /// Shortens a list of steps or predicates.
    fn choices(&mut self, list: &Value<'_>) {
        for element in list.as_array().into_iter().flat_map(|array| &array.elements) {
            self.choice(element);
        }
    }

    /// Shortens an object with one key: a step, a predicate or an operation.
    fn choice(&mut self, value: &Value<'_>) {
        let Some(only) = only_field(value) else { return };
        if is_empty(&only.value) {
            self.keep_only(value, &only.name);
        } else {
            self.value_of(only.name.as_str(), &only.value);
        }
    }

    /// Shortens the value of the step, predicate or operation `owner`.
    fn value_of(&mut self, owner: &str, value: &Value<'_>) {
        match (owner, value) {
            ("pin", _) => {}
            ("all" | "any", _) => self.choices(value),
            ("not", _) => self.choice(value),
            ("choose", Value::Array(branches)) => {
                for branch in &branches.elements {
                    self.choices(branch);
                    if let Value::Object(fields) = branch {
                        self.fields(owner, fields);
                    }
                }
            }
            (_, Value::Object(fields)) => self.fields(owner, fields),
            _ => {}
        }
    }

    fn fields(&mut self, owner: &str, object: &Object<'_>) {
        let before = self.found.len();
        for field in &object.properties {
            self.field(owner, field);
        }

        let [only] = object.properties.as_slice() else { return };
        if self.found.len() > before {
            return;
        }
        if stands_alone(owner, only.name.as_str()) {
            self.keep_only(object, &only.value);
        } else if matches!(owner, "until" | "try_until" | "assert") && is_empty(&only.value) {
            self.keep_only(object, &only.name);
        }
    }

    fn field(&mut self, owner: &str, field: &ObjectProp<'_>) {
        let name = field.name.as_str();
        let is_inline = match owner {
            "until" | "try_until" | "assert" | "always" | "if" | "builtin_only" => {
                crate::Predicate::NAMES.contains(&name)
            }
            "call" => matches!(name, "get" | "delete"),
            _ => false,
        };

        match name {
            _ if is_inline => self.value_of(name, &field.value),
            "steps" | "then" | "else" => self.choices(&field.value),
            "that" | "op" => match only_field(&field.value).filter(|inner| !is_empty(&inner.value)) {
                Some(inner) => self.keep_only(field, inner),
                None => self.choice(&field.value),
            },
            _ => {}
        }
    }

    /// Removes the text of `outer` around `inner`, unless that has a comment.
    fn keep_only(&mut self, outer: &impl Ranged, inner: &impl Ranged) {
        let around = [outer.start()..inner.start(), inner.end()..outer.end()];
        if !around.iter().any(|range| self.text[range.clone()].contains('/')) {
            self.found.extend(around);
        }
    }
}

fn only_field<'t, 'a>(value: &'t Value<'a>) -> Option<&'t ObjectProp<'a>> {
    match value.as_object()?.properties.as_slice() {
        [only] => Some(only),
        _ => None,
    }
}

fn is_empty(value: &Value<'_>) -> bool {
    value.as_object().is_some_and(|object| object.properties.is_empty())
}
