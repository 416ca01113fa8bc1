//! Finds a position in the syntax tree, and the step or field around it.

use super::examples;
use super::json::written;
use crate::tree::Clue;
use crate::words;
use core::ops::Range;
use jsonc_parser::ast::{Object, ObjectProp, Value};
use jsonc_parser::common::Ranged;
use jsonc_parser::{CollectOptions, ParseOptions, parse_to_ast};

/// What people write from habit: JSON5, Python, JavaScript.
const LOOSE: ParseOptions = ParseOptions {
    allow_comments: true,
    allow_trailing_commas: true,
    allow_loose_object_property_names: true,
    allow_missing_commas: true,
    allow_single_quoted_strings: true,
    allow_hexadecimal_numbers: true,
    allow_unary_plus_numbers: true,
    allow_bare_decimal_point_numbers: true,
    allow_non_finite_numbers: false,
    allow_extended_string_escapes: true,
};

/// Parses a text even if its syntax is only close to JSON.
pub(super) fn parse(text: &str) -> Option<Value<'_>> {
    parse_to_ast(text, &CollectOptions::default(), &LOOSE).ok()?.value
}

/// A value on the way from the document to a position, with its key if it has one.
#[derive(Clone, Copy)]
pub(super) struct Link<'t, 'a> {
    pub(super) value: &'t Value<'a>,
    pub(super) property: Option<&'t ObjectProp<'a>>,
}

/// A position in the tree.
pub(super) struct Site<'t, 'a> {
    /// The values around the position, from the document to the value itself.
    pub(super) links: Vec<Link<'t, 'a>>,
    /// Whether the position is the key of the last value.
    is_key: bool,
}

fn covers(outer: jsonc_parser::common::Range, position: &Range<usize>) -> bool {
    outer.start <= position.start && position.end <= outer.end
}

impl<'t, 'a> Site<'t, 'a> {
    /// Returns the innermost value or key that covers `position`.
    pub(super) fn find(root: &'t Value<'a>, position: &Range<usize>) -> Self {
        let mut links = vec![Link { value: root, property: None }];
        let mut is_key = false;
        loop {
            let value = links[links.len() - 1].value;
            if value.range().start == position.start && value.range().end == position.end {
                break;
            }

            let next = match value {
                Value::Object(object) => {
                    let property =
                        object.properties.iter().find(|property| covers(property.range(), position));
                    property.map(|property| Link { value: &property.value, property: Some(property) })
                }
                Value::Array(array) => {
                    let element = array.elements.iter().find(|element| covers(element.range(), position));
                    element.map(|value| Link { value, property: None })
                }
                _ => None,
            };
            let Some(link) = next else { break };

            links.push(link);
            if let Some(property) = link.property
                && covers(property.name.range(), position)
            {
                is_key = true;
                break;
            }
            if !covers(link.value.range(), position) {
                links.pop();
                break;
            }
        }
        Self { links, is_key }
    }

    /// Returns the value at the position, or the value of the key there.
    pub(super) fn last(&self) -> Link<'t, 'a> {
        self.links[self.links.len() - 1]
    }

    /// Returns the field whose key is at the position.
    pub(super) fn as_key(&self) -> Option<&'t ObjectProp<'a>> {
        if self.is_key { self.last().property } else { None }
    }

    /// Returns the object that contains the key at the position.
    pub(super) fn parent(&self) -> Option<&'t Object<'a>> {
        match self.links.len().checked_sub(2).map(|index| self.links[index].value) {
            Some(Value::Object(object)) => Some(object),
            _ => None,
        }
    }

    /// Returns the innermost step around the position, if it is written as an object.
    pub(super) fn step(&self) -> Option<&'t Object<'a>> {
        let is_list = |link: &Link<'_, '_>| link.property.is_some_and(|it| LISTS.contains(&it.name.as_str()));
        let list = self.links.iter().rposition(is_list)?;
        self.links[list..].iter().find_map(|link| link.value.as_object())
    }

    /// Returns the nearest key around the position, without the one at the position itself.
    pub(super) fn key(&self) -> Option<&'t str> {
        let links = &self.links[..self.links.len() - usize::from(self.is_key)];
        links.iter().rev().find_map(|link| link.property).map(|property| property.name.as_str())
    }

    /// Returns the last key but one on the way to the position.
    pub(super) fn outer_key(&self) -> Option<&'t str> {
        self.links.iter().rev().filter_map(|link| link.property).nth(1).map(|property| property.name.as_str())
    }

    /// Returns an example of the innermost step, predicate or field around the position that has one.
    pub(super) fn example(&self, clue: Clue) -> Option<String> {
        let keys: Vec<&str> =
            self.links.iter().filter_map(|link| link.property).map(|one| one.name.as_str()).collect();
        if let Clue::Missing(field) = clue
            && self.links.len() == 1
        {
            return examples::of(field, None);
        }

        // The fields of a pin have the names of other fields, but not their forms.
        if let Some(pin) = keys.iter().position(|key| ["pin", "pins"].contains(key))
            && let Some(example) = keys.get(pin + 1).and_then(|kind| examples::of(kind, Some(keys[pin])))
        {
            return Some(example);
        }

        // An unknown word may stand for one of ours.
        let (unknown, around) = match self.last().value {
            Value::StringLit(text) if !self.is_key => (Some(&*text.value), keys.last().copied()),
            _ => (keys.last().copied(), keys.len().checked_sub(2).map(|outer| keys[outer])),
        };
        if let Clue::Words(expected) = clue
            && let Some(unknown) = unknown
            && let Some(example) = words::best(unknown, expected).and_then(|best| examples::of(best, around))
        {
            return Some(example);
        }

        // A bare word may be a step or a predicate.
        let word = match self.last().value {
            Value::StringLit(text) if !self.is_key => examples::of(&text.value, keys.last().copied()),
            _ => None,
        };
        let of_key = |index: usize| examples::of(keys[index], index.checked_sub(1).map(|outer| keys[outer]));
        word.or_else(|| (0..keys.len()).rev().find_map(of_key))
    }
}

/// The longest step or field that is shown whole.
const SHOWN_MAX: usize = 120;

/// Keys whose values are lists of steps. One step of them is shown, not all.
const LISTS: [&str; 4] = ["steps", "then", "else", "choose"];

/// Returns the step or the field around a position that is to be shown: the outermost one that is short.
pub(super) fn unit(text: &str, position: &Range<usize>) -> Option<Range<usize>> {
    let Some(tree) = parse(text) else {
        return Some(line_around(text, position));
    };
    let site = Site::find(&tree, position);

    let mut innermost = None;
    let mut in_list = false;
    for link in &site.links[1..] {
        let range = match link.property {
            Some(property) if LISTS.contains(&property.name.as_str()) => {
                in_list = true;
                // The list itself is wrong if the position is not inside of it.
                let range = property.range();
                innermost = Some(range.start..range.end);
                continue;
            }
            Some(property) if !in_list => property.range(),
            None if in_list => link.value.range(),
            _ => continue,
        };
        innermost = Some(range.start..range.end);
        if range.end - range.start <= SHOWN_MAX {
            break;
        }
    }

    // Only the document itself is around the position.
    innermost.or_else(|| (text.len() <= SHOWN_MAX).then_some(tree.range().start..tree.range().end))
}

/// Returns the line of a position, without the spaces around it.
pub(super) fn line_around(text: &str, position: &Range<usize>) -> Range<usize> {
    let at = position.start.min(text.len());
    let start = text[..at].rfind('\n').map_or(0, |newline| newline + 1);
    let end = text[at..].find('\n').map_or(text.len(), |newline| at + newline);
    let line = &text[start..end];
    let start = start + line.len() - line.trim_start().len();
    start..start.max(end - (line.len() - line.trim_end().len()))
}

/// Returns steps or fields on one line.
pub(super) fn one_line(text: &str) -> Option<String> {
    let text = text.trim().trim_end_matches(',');
    let inner = |open: &str, close: &str| {
        let whole = format!("{open}{text}{close}");
        parse(&whole).map(|tree| written(&tree))
    };
    let shown = match inner("[", "]") {
        Some(list) => list[1..list.len() - 1].to_owned(),
        None => match inner("{", "}") {
            Some(object) if object.len() > 4 => object[2..object.len() - 2].to_owned(),
            _ => text.lines().map(str::trim).collect::<Vec<_>>().join(" "),
        },
    };
    (!shown.is_empty() && shown.len() <= 4 * SHOWN_MAX).then_some(shown)
}
