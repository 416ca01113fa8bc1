//! Finds out what to write instead of something wrong.
//!
//! Owns the search: it tries likely edits, reads the text again after each, and keeps the first one that helps. So every line
//! that it proposes can be read, and is made of the user's own values. `edits.rs` draws up the edits.

mod edits;
mod examples;
mod site;
mod syntax;
mod text;
mod words;

pub(super) use words::{best, listed};

use crate::read::{Clue, Flaw, Stage};
use core::ops::Range;
use site::Site;

/// A replacement of a part of the text.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Edit {
    range: Range<usize>,
    text: String,
    /// Whether only the spelling changes, so that the file can be read as if it were written that way.
    is_certain: bool,
}

impl Edit {
    fn new(range: impl Into<Place>, text: impl Into<String>) -> Self {
        let Place(range) = range.into();
        Self { range, text: text.into(), is_certain: false }
    }

    const fn certain(mut self, is_certain: bool) -> Self {
        self.is_certain = is_certain;
        self
    }

    fn apply(&self, text: &str) -> String {
        [&text[..self.range.start], &self.text, &text[self.range.end..]].concat()
    }

    const fn end(&self) -> usize {
        self.range.start + self.text.len()
    }
}

/// A range of bytes, from either kind of range.
struct Place(Range<usize>);

impl From<Range<usize>> for Place {
    fn from(range: Range<usize>) -> Self {
        Self(range)
    }
}

impl From<jsonc_parser::common::Range> for Place {
    fn from(range: jsonc_parser::common::Range) -> Self {
        Self(range.start..range.end)
    }
}

/// A text after an edit, with what is still wrong.
pub(super) struct Fixed {
    pub(super) text: String,
    pub(super) flaws: Vec<Flaw>,
    edit: Edit,
}

/// How many edits may follow from one another before a line can be read.
const EDITS_MAX: usize = 16;
/// How many edits may be needed inside the text of another.
const DEPTH_MAX: usize = 2;
/// How many edits are tried for one flaw.
const TRIES_MAX: usize = 400;
/// How many edits are tried inside the text of another.
const INNER_TRIES_MAX: usize = 80;
/// What an edit costs besides the bytes to read, as a number of bytes.
const TRY_COST: usize = 1 << 10;
/// The bytes that may be read again for one file. Only files of hundreds of kilobytes with many mistakes need more.
const WORK_MAX: usize = 128 << 20;

/// Searches for edits with a reader, which returns what is wrong in a text.
pub(super) struct Advisor<'r> {
    read: &'r dyn Fn(&str) -> Vec<Flaw>,
    /// The bytes that may still be read.
    work: usize,
    /// The edits that may still be tried for the current flaw.
    tries: usize,
}

impl<'r> Advisor<'r> {
    pub(super) const fn new(read: &'r dyn Fn(&str) -> Vec<Flaw>) -> Self {
        Self { read, work: WORK_MAX, tries: 0 }
    }

    /// Returns the text with the first flaw removed, if only its spelling is wrong.
    pub(super) fn respell(&mut self, text: &str, flaws: &[Flaw]) -> Option<Fixed> {
        if flaws.first()?.stage != Stage::Types {
            return None;
        }
        self.tries = TRIES_MAX;
        self.search(text, flaws, 0, DEPTH_MAX, true, &mut |_, fixed| Some(fixed))
    }

    /// Returns help for a flaw: the step or the field as it should be written, or else an example of it.
    pub(super) fn help(&mut self, text: &str, flaws: &[Flaw], at: usize) -> Option<String> {
        let flaw = &flaws[at];
        if flaw.stage == Stage::Syntax {
            let help = syntax::other_format(text, flaw).or_else(|| syntax::line(text, flaw));
            if help.is_some() {
                return help;
            }
        }
        if let Clue::Missing(field) = flaw.clue
            && flaw.label.is_empty()
        {
            return examples::of(field, None).map(|line| format!("for example {line}"));
        }
        // Whether a step has the right form does not depend on the others, which would take long to read again and again.
        let alone = site::alone(text, &flaw.range).filter(|_| flaw.stage == Stage::Types);
        let alone = alone.map(|text| ((self.read)(&text), text));
        let alone = alone.filter(|(flaws, _)| flaws.first().is_some_and(|one| one.message == flaw.message));
        let line = match alone {
            Some((flaws, text)) => self.line(&text, &flaws, 0),
            None => self.line(text, flaws, at),
        };
        match line {
            Some(line) => Some(format!("write {line}")),
            None if flaw.stage == Stage::Types => {
                let tree = site::parse(text)?;
                Site::find(&tree, &flaw.range).example(flaw.clue).map(|line| format!("for example {line}"))
            }
            None => None,
        }
    }

    /// Returns the step or the field around a flaw as it should be written.
    fn line(&mut self, text: &str, flaws: &[Flaw], at: usize) -> Option<String> {
        self.tries = match flaws[at].stage {
            Stage::Syntax => 30,
            Stage::Types | Stage::Sense => ((1 << 20) / (text.len() + 1)).clamp(30, TRIES_MAX),
        };
        let unit = site::unit(text, &flaws[at].range)?;
        self.complete(text, flaws, at, unit, EDITS_MAX)
    }

    /// Edits the text until nothing inside of `unit` is wrong, and returns the unit.
    fn complete(
        &mut self,
        text: &str,
        flaws: &[Flaw],
        at: usize,
        unit: Range<usize>,
        edits: usize,
    ) -> Option<String> {
        let edits = edits.checked_sub(1)?;
        self.search(text, flaws, at, DEPTH_MAX, false, &mut |advisor, fixed| {
            let Edit { range, text: new, .. } = &fixed.edit;
            let end = unit.end.max(range.end) + new.len() - range.len();
            let unit = unit.start.min(range.start)..end;
            match fixed.flaws.iter().position(|flaw| unit.contains(&flaw.range.start)) {
                None => site::one_line(&fixed.text[unit]),
                Some(next) => advisor.complete(&fixed.text, &fixed.flaws, next, unit, edits),
            }
        })
    }

    /// Tries the edits for a flaw. Returns what `found` makes of the first one that removes it, unless that is nothing. Edits
    /// that suffice come before those that need others inside.
    fn search<T>(
        &mut self,
        text: &str,
        flaws: &[Flaw],
        at: usize,
        depth: usize,
        certain: bool,
        found: &mut dyn FnMut(&mut Self, Fixed) -> Option<T>,
    ) -> Option<T> {
        let flaw = &flaws[at];
        let mut edits = edits::edits(text, flaw);
        edits.retain(|edit| edit.is_certain || !certain);
        let mut incomplete = Vec::new();
        for edit in edits {
            self.work = self.work.checked_sub(text.len() + TRY_COST)?;
            self.tries = self.tries.checked_sub(1)?;
            let text = edit.apply(text);
            let after = (self.read)(&text);
            if helps((flaw, flaws.len()), &edit, &after) {
                let result = found(self, Fixed { text, flaws: after, edit });
                if result.is_some() {
                    return result;
                }
            } else if depth > 0 && may_be_completed(flaw, &edit, &after) {
                incomplete.push(Fixed { text, flaws: after, edit });
            }
        }
        for fixed in incomplete {
            let rest = self.tries.saturating_sub(INNER_TRIES_MAX);
            self.tries = self.tries.min(INNER_TRIES_MAX);
            let (text, flaws) = (&fixed.text, &fixed.flaws);
            let fits = self.search(text, flaws, 0, depth - 1, certain, &mut |_, _| Some(())).is_some();
            self.tries += rest;
            if fits {
                let result = found(self, fixed);
                if result.is_some() {
                    return result;
                }
            }
        }
        None
    }
}

/// Whether an edit removed a flaw without a new one in its place. `count` is the number of flaws before.
fn helps((flaw, count): (&Flaw, usize), edit: &Edit, after: &[Flaw]) -> bool {
    let Some(next) = after.first() else { return true };
    if next.stage != flaw.stage {
        return next.stage > flaw.stage;
    }
    if flaw.stage == Stage::Sense {
        return after.len() < count;
    }
    if next.range.start >= edit.end() {
        return true;
    }
    // What was wrong is right now, but the object around it may not be complete.
    let is_around = next.range.start < edit.range.start && next.range.end >= edit.end();
    let is_new = next.clue != flaw.clue || next.range.start != flaw.range.start;
    is_around && is_new && matches!(next.clue, Clue::Missing(_))
}

/// Whether only something inside of an edit is wrong now.
fn may_be_completed(flaw: &Flaw, edit: &Edit, after: &[Flaw]) -> bool {
    after.first().is_some_and(|next| {
        // A key that the edit wrote does not belong there.
        let is_own_key = edit.text.starts_with("{ ") && next.range.start == edit.range.start + 2;
        let is_inside = edit.range.start <= next.range.start && next.range.start < edit.end();
        next.stage == flaw.stage && is_inside && !is_own_key && next.message != flaw.message
    })
}

/// The places of a text that was edited, in the text before.
#[derive(Default)]
pub(super) struct Respelt {
    /// For each edit: where it begins, and the lengths before and after.
    edits: Vec<(usize, usize, usize)>,
}

impl Respelt {
    pub(super) fn add(&mut self, fixed: &Fixed) {
        let Edit { range, text, .. } = &fixed.edit;
        self.edits.push((range.start, range.len(), text.len()));
    }

    /// Returns the range in the text before all edits.
    pub(super) fn original(&self, range: &Range<usize>) -> Range<usize> {
        let place = |at: usize, is_end: bool| {
            self.edits.iter().rev().fold(at, |at, &(start, before, after)| {
                if at >= start + after {
                    at - after + before
                } else if at > start {
                    start + if is_end { before } else { 0 }
                } else {
                    at
                }
            })
        };
        place(range.start, false)..place(range.end, true)
    }
}
