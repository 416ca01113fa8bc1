//! Finds the fields in which two values differ, from the texts that `Debug` prints.
//!
//! The order in a map or a set is no difference. A text in another form than the derived one is one value.

use sim_core::order::map_of;
use std::collections::{BTreeMap, BTreeSet};

const DIFFERENCES_MAX: usize = 3;
const DEPTH_MAX: usize = 32;

/// A part of two values that differs.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Difference<'a> {
    /// Such as `accounts["a"].balance`.
    pub(super) path: String,
    /// The part in each value, if it has one.
    pub(super) values: [Option<&'a str>; 2],
}

/// Returns the first parts that differ. Returns none for values that differ as a whole.
pub(super) fn differences<'a>(one: &'a str, other: &'a str) -> Vec<Difference<'a>> {
    let mut found = Vec::new();
    compare("", [Some(one), Some(other)], 0, &mut found);
    found
}

fn compare<'a>(path: &str, values: [Option<&'a str>; 2], depth: usize, found: &mut Vec<Difference<'a>>) {
    if values[0] == values[1] || found.len() == DIFFERENCES_MAX {
        return;
    }

    if let [Some(one), Some(other)] = values.map(|text| text.and_then(Compound::parse))
        && (one.name, one.bracket) == (other.name, other.bracket)
        && depth < DEPTH_MAX
    {
        for (step, parts) in one.pairs(&other) {
            compare(&format!("{path}{step}"), parts, depth + 1, found);
        }
    } else if !path.is_empty() {
        found.push(Difference { path: path.trim_start_matches('.').to_string(), values });
    }
}

/// A struct, tuple, list, map or set.
struct Compound<'a> {
    name: &'a str,
    bracket: char,
    items: Vec<&'a str>,
}

impl<'a> Compound<'a> {
    fn parse(text: &'a str) -> Option<Self> {
        let (start, bracket) = text.char_indices().find(|(_, c)| "([{\"'".contains(*c))?;
        let inside = text[start + 1..].strip_suffix([')', ']', '}'])?;
        Some(Self { name: text[..start].trim(), bracket, items: split(inside, ", ")? })
    }

    /// Returns the parts of two values that belong together, each with its step in a path.
    fn pairs(&self, other: &Self) -> Vec<(String, [Option<&'a str>; 2])> {
        if self.bracket == '{' {
            let [own, others] = [self, other].map(Self::by_key);
            let mut seen = BTreeSet::new();
            let keys = self.items.iter().chain(&other.items).map(|item| key_and_value(item).0);
            let step = |key| if self.name.is_empty() { format!("[{key}]") } else { format!(".{key}") };
            return keys
                .filter(|key| seen.insert(*key))
                .map(|key| (step(key), [own.get(key).copied(), others.get(key).copied()]))
                .collect();
        }

        let count = self.items.len().max(other.items.len());
        let step = |index| match self.bracket {
            '[' => format!("[{index}]"),
            // `Some` and other wrappers need no name.
            _ if count == 1 => String::new(),
            _ => format!(".{index}"),
        };
        (0..count).map(|index| (step(index), [self, other].map(|it| it.items.get(index).copied()))).collect()
    }

    fn by_key(&self) -> BTreeMap<&'a str, &'a str> {
        map_of(self.items.iter().map(|item| key_and_value(item)))
    }
}

/// Splits a field or an entry of a map. A member of a set is its own key.
fn key_and_value(item: &str) -> (&str, &str) {
    match split(item, ": ").as_deref() {
        Some([key, _, ..]) => (key, item.split_once(&format!("{key}: ")).map_or(item, |(_, value)| value)),
        _ => (item, "present"),
    }
}

/// Splits a text outside brackets and quotes. Returns `None` if those are not balanced.
fn split<'a>(text: &'a str, separator: &str) -> Option<Vec<&'a str>> {
    let mut parts = Vec::new();
    let mut start = 0;
    let mut depth = 0_usize;
    let mut quote = None;
    let mut characters = text.char_indices();
    while let Some((index, c)) = characters.next() {
        match (quote, c) {
            (Some(_), '\\') => drop(characters.next()),
            (Some(open), _) if c == open => quote = None,
            (Some(_), _) => {}
            (None, '"' | '\'') => quote = Some(c),
            (None, '(' | '[' | '{') => depth += 1,
            (None, ')' | ']' | '}') => depth = depth.checked_sub(1)?,
            (None, _) if depth == 0 && text[index..].starts_with(separator) => {
                parts.push(text[start..index].trim());
                start = index + separator.len();
            }
            (None, _) => {}
        }
    }

    parts.push(text[start..].trim());
    parts.retain(|part| !part.is_empty());
    (depth == 0 && quote.is_none()).then_some(parts)
}

#[cfg(test)]
mod tests {
    use super::differences;

    fn found(one: &str, other: &str) -> String {
        let lines = differences(one, other).into_iter().map(|difference| {
            let [one, other] = difference.values.map(|value| value.unwrap_or("-"));
            format!("{} {one} {other}", difference.path)
        });
        lines.collect::<Vec<_>>().join("; ")
    }

    #[test]
    fn the_path_leads_to_what_differs() {
        let cases = [
            ("A { b: 1, c: 2 }", "A { b: 1, c: 3 }", "c 2 3"),
            ("A { b: [1, 2] }", "A { b: [1] }", "b[1] 2 -"),
            (r#"A({"x": B { c: Some(1) }})"#, r#"A({"x": B { c: Some(2) }})"#, r#"["x"].c 1 2"#),
            ("A { b: None }", "A { b: Some(2) }", "b None Some(2)"),
            ("A(1, 2)", "A(1, 3)", "1 2 3"),
            ("A { b: {1, 2} }", "A { b: {2} }", "b[1] present -"),
            (r#"A { b: "}, \": é", c: '(', d: 1 }"#, r#"A { b: "}, \": é", c: '(', d: 2 }"#, "d 1 2"),
            (r#"A { b: "f(1)" }"#, r#"A { b: "f(2)" }"#, r#"b "f(1)" "f(2)""#),
            ("[1, 2, 3, 4, 5]", "[0, 0, 0, 0, 0]", "[0] 1 0; [1] 2 0; [2] 3 0"),
        ];
        for (one, other, expected) in cases {
            assert_eq!(found(one, other), expected);
        }
    }

    #[test]
    fn the_order_of_a_map_and_other_forms_have_no_field() {
        assert_eq!(found("A { b: {1: {3, 4}, 2: {}} }", "A { b: {2: {}, 1: {4, 3}} }"), "");
        for (one, other) in
            [("Some(1)", "Some(2)"), ("a) (b)", "a) (c)"), ("(", "["), ("é'", "é\""), ("", "{}")]
        {
            assert_eq!(found(one, other), "", "{one} {other}");
        }
    }
}
