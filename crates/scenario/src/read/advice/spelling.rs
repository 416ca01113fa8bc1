//! Reads spellings that can mean only one thing, such as `"10 ms"`, `"node 1"` and `dropPending`.
//!
//! A spelling is replaced only where the reader rejects it: in a note, `"10 ms"` must stay as it is.

use super::json::{quoted, written};
use super::site::{Site, parse};
use super::{Advisor, Edit, text};
use crate::read::{ExtraCheck, Flaw, Reading, Stage, read_once};
use crate::words;
use core::ops::Range;
use jsonc_parser::ast::Value;
use sim_core::order::sort_by_key;

/// The maximum number of replacements for one value: `"2"` needs two to become `[2]`.
const CHAIN_MAX: usize = 3;

/// A text with the usual spellings, and the way back to positions in the file.
pub(in crate::read) struct Respelt {
    pub(in crate::read) text: String,
    edits: Vec<Edit>,
    /// Whether more than spellings were changed.
    pub(super) is_repaired: bool,
}

impl Respelt {
    pub(in crate::read) fn new(text: &str) -> Self {
        Self { text: text.to_owned(), edits: Vec::new(), is_repaired: false }
    }

    /// Reads the text, and replaces irregular spellings until it is a scenario or has another flaw.
    pub(in crate::read) fn read(&mut self, extra: ExtraCheck, advisor: &mut Advisor<'_>) -> Reading {
        loop {
            let reading = read_once(&self.text, extra);
            let flaw = reading.as_ref().err().map(|(flaws, _)| &flaws[0]);
            match flaw.and_then(|flaw| chain(&self.text, flaw, CHAIN_MAX, advisor)) {
                Some(edits) => self.edit(edits),
                None => return reading,
            }
        }
    }

    fn edit(&mut self, edits: Vec<Edit>) {
        self.text = edits.iter().fold(core::mem::take(&mut self.text), |text, edit| edit.apply(&text));
        self.edits.extend(edits);
    }

    /// Applies the edits that repair a flaw.
    pub(super) fn apply(&mut self, edits: Vec<Edit>) {
        self.edit(edits);
        self.is_repaired = true;
    }

    /// Replaces a part of the text by spaces, so that no position changes.
    pub(super) fn blank(&mut self, range: Range<usize>) {
        self.text.replace_range(range.clone(), &" ".repeat(range.len()));
        self.is_repaired = true;
    }

    /// Returns each replaced part of the file with its new text, in the order of the file.
    pub(in crate::read) fn replacements(&self) -> Vec<(Range<usize>, &str)> {
        // Ranges in the last text. A later edit may lie within an earlier one, or around it.
        let mut ranges: Vec<Range<usize>> = Vec::new();
        for edit in &self.edits {
            let moved = |at: usize| at + edit.text.len() - edit.range.len();
            let mut new = edit.new_range();
            ranges.retain_mut(|range| {
                if range.start >= edit.range.end {
                    *range = moved(range.start)..moved(range.end);
                } else if range.end > edit.range.start {
                    new = range.start.min(new.start)..moved(range.end.max(edit.range.end));
                    return false;
                }
                true
            });
            ranges.push(new);
        }

        sort_by_key(&mut ranges, |range| range.start);
        ranges.into_iter().map(|range| (self.original(&range), &self.text[range])).collect()
    }

    /// Returns the range in the file that became `range`.
    pub(in crate::read) fn original(&self, range: &Range<usize>) -> Range<usize> {
        let before = |at: usize, is_end: bool| {
            self.edits.iter().rev().fold(at, |at, edit| match edit.new_range() {
                new if at >= new.end => at - new.end + edit.range.end,
                new if at > new.start && is_end => edit.range.end,
                new => at.min(new.start),
            })
        };
        before(range.start, false)..before(range.end, true)
    }
}

/// Returns at most `length` replacements that together remove `flaw`.
fn chain(text: &str, flaw: &Flaw, length: usize, advisor: &mut Advisor<'_>) -> Option<Vec<Edit>> {
    if length == 0 || flaw.stage != Stage::Types {
        return None;
    }

    let tree = parse(text)?;
    let mut partial = Vec::new();
    for edit in of(&Site::find(&tree, &flaw.range), flaw) {
        let edited = advisor.reread(text, edit)?;
        if edited.removes(flaw, 1) {
            return Some(vec![edited.edit]);
        }
        partial.push(edited);
    }
    partial.iter().find_map(|edited| {
        let next = edited.inner_flaw().filter(|next| next.message != flaw.message)?;
        let rest = chain(&edited.text, next, length - 1, advisor)?;
        Some([vec![edited.edit.clone()], rest].concat())
    })
}

/// Returns the other ways to write the key or value at `site`.
pub(super) fn of(site: &Site<'_, '_>, flaw: &Flaw) -> Vec<Edit> {
    let certain =
        |spelt: Option<(String, bool)>| spelt.filter(|(_, is_certain)| *is_certain).map(|(text, _)| text);
    let expected = flaw.clue.words();

    if let Some(key) = site.as_key() {
        let name = key.name.as_str();
        let word = words::same(name, expected).map(str::to_owned);
        let node = if expected.is_empty() { certain(text::node(name)) } else { None };
        return word.or(node).map(|name| Edit::of(&key.name, quoted(&name))).into_iter().collect();
    }

    let value = site.last().value;
    let mut spellings = match value {
        Value::StringLit(literal) => {
            let source = &*literal.value;
            let lower = literal.value.to_lowercase();
            vec![
                words::same(source, expected).map(quoted),
                (source.parse::<u64>().is_ok() || lower == "true" || lower == "false").then_some(lower),
                certain(text::duration(source)).as_deref().map(quoted),
                certain(text::percentage(source)).as_deref().map(quoted),
                text::bandwidth(source).as_deref().map(quoted),
                certain(text::node(source)),
                words::same(source, crate::name::RESERVED).map(quoted),
            ]
        }
        Value::NumberLit(number) => vec![Some(quoted(number.value)), text::whole(number.value)],
        _ => Vec::new(),
    };

    if !matches!(value, Value::Array(_) | Value::NullKeyword(_)) {
        spellings.push(Some(format!("[{}]", written(value))));
    }
    spellings.into_iter().flatten().map(|text| Edit::of(value, text)).collect()
}
