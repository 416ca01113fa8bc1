//! Says what to write instead of something wrong.
//!
//! `fixes.rs` knows a few fixes for each kind of mistake. This module applies the first one that the reader
//! accepts, and repeats that until the step or field is valid. It never takes a fix back: if it gets stuck,
//! the advice is an example. So a line to "write" can be read, and has the user's values and no others.
//! `idioms.rs` rewrites whole steps, `spelling.rs` handles the mistakes that need no error at all, and
//! `recovery.rs` reads on after an error.

mod examples;
mod fixes;
mod idioms;
mod json;
mod recovery;
mod site;
mod spelling;
mod syntax;
mod text;

pub(super) use recovery::read_all;
pub(super) use spelling::Respelt;

use crate::read::{Flaw, Stage};
use crate::tree::Clue;
use core::fmt;
use core::ops::Range;
use jsonc_parser::common::Ranged;
use site::Site;

/// Advice about one flaw. Its `edits` follow it, one after the other; there may be none.
pub(super) enum Help {
    /// A valid line with the user's values and no others, and advice for what else the user may have meant.
    Write { line: String, edits: Vec<Edit>, otherwise: Option<String> },
    /// A valid line with values that the user must replace.
    Example(String),
    /// A sentence about text that is not JSON.
    Syntax { sentence: String, edits: Vec<Edit> },
}

impl fmt::Display for Help {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Write { line, otherwise: None, .. } => write!(f, "write {line}"),
            Self::Write { line, otherwise: Some(other), .. } => write!(f, "write {line}\n{other}"),
            Self::Example(line) => write!(f, "for example {line}"),
            Self::Syntax { sentence, .. } => f.write_str(sentence),
        }
    }
}

/// A replacement of a part of the text.
#[derive(Clone, Debug)]
pub(super) struct Edit {
    range: Range<usize>,
    text: String,
}

impl Edit {
    fn new(range: Range<usize>, text: impl Into<String>) -> Self {
        Self { range, text: text.into() }
    }

    /// Replaces a node of the syntax tree.
    fn of(node: &impl Ranged, text: impl Into<String>) -> Self {
        Self::new(node.start()..node.end(), text)
    }

    fn apply(&self, text: &str) -> String {
        [&text[..self.range.start], &self.text, &text[self.range.end..]].concat()
    }

    /// Returns the range of the new text.
    const fn new_range(&self) -> Range<usize> {
        self.range.start..self.range.start + self.text.len()
    }
}

/// A text after an edit, with what is still wrong.
struct Edited {
    edit: Edit,
    text: String,
    flaws: Vec<Flaw>,
}

impl Edited {
    /// Returns whether the edit removed `flaw`, one of `count`, and left no new flaw in its own text.
    fn removes(&self, flaw: &Flaw, count: usize) -> bool {
        let Some(next) = self.flaws.first() else { return true };
        // Repeated keys are looked for only in a text that is JSON.
        if flaw.stage == Stage::Syntax && next.clue == Clue::Repeated {
            return true;
        }
        if next.stage != flaw.stage {
            return next.stage > flaw.stage;
        }
        if flaw.stage == Stage::Sense {
            return self.flaws.len() < count;
        }
        let new = self.edit.new_range();
        // The object around the edit may still lack a field.
        let is_around = next.range.start < new.start && next.range.end >= new.end;
        let is_new = next.clue != flaw.clue || next.range.start != flaw.range.start;
        next.range.start >= new.end || (is_around && is_new && matches!(next.clue, Clue::Missing(_)))
    }

    /// Returns the next flaw if it is a wrong type within the text of the edit.
    fn inner_flaw(&self) -> Option<&Flaw> {
        let is_inside = |next: &&Flaw| self.edit.new_range().contains(&next.range.start);
        self.flaws.first().filter(|next| next.stage == Stage::Types).filter(is_inside)
    }

    /// Returns whether the new text has the right shape, so that only a part of it still needs a fix.
    fn has_right_shape(&self) -> bool {
        let Some(next) = self.inner_flaw() else { return false };
        let is_key = self.text[next.range.end..].trim_start().starts_with(':');
        match next.clue {
            Clue::Missing(_) => true,
            Clue::Words(expected) if is_key => {
                crate::words::best(self.text[next.range.clone()].trim_matches('"'), expected).is_some()
            }
            _ => next.range != self.edit.new_range(),
        }
    }
}

/// The maximum number of fixes in one proposed line.
const FIXES_MAX: usize = 16;
/// The cost of reading a text again besides its length, in bytes.
const READ_COST: usize = 1 << 10;
/// The bytes that may be read again for one file.
/// Only files of hundreds of kilobytes with many mistakes need more.
const WORK_MAX: usize = 128 << 20;

/// Gives advice with the help of a reader, which returns what is wrong in a text.
pub(super) struct Advisor<'r> {
    read: &'r dyn Fn(&str) -> Vec<Flaw>,
    /// The bytes that may still be read.
    work: usize,
}

impl<'r> Advisor<'r> {
    pub(super) const fn new(read: &'r dyn Fn(&str) -> Vec<Flaw>) -> Self {
        Self { read, work: WORK_MAX }
    }

    /// Returns help for a flaw: the step or the field as it should be written, or else an example of it.
    pub(super) fn help(&mut self, text: &str, flaws: &[Flaw], index: usize) -> Option<Help> {
        let flaw = &flaws[index];
        if flaw.stage == Stage::Syntax {
            // A key appears twice, and only the user knows which value is meant.
            if super::syntax::parse(text, super::lexical::DEPTH_MAX).is_ok() {
                return None;
            }
            let help = syntax::fence(text)
                .or_else(|| syntax::other_format(text, flaw))
                .or_else(|| syntax::split_number(text, flaw));
            if let Some(sentence) = help {
                return Some(Help::Syntax { sentence, edits: Vec::new() });
            }
            if let Some(sentence) = syntax::line(text, flaw) {
                let at = flaw.range.start;
                let comma = (flaw.clue == Clue::Comma).then(|| Edit::new(at..at, ","));
                return Some(Help::Syntax { sentence, edits: Vec::from_iter(comma) });
            }
        }

        if !flaw.lacks_top_field()
            && let Some(mut help) = self.fixed_line(text, flaw, flaws.len())
        {
            if let Help::Write { otherwise, .. } = &mut help {
                *otherwise = self.other_reading(text, flaw, flaws.len());
            }
            return Some(help);
        }

        if flaw.stage != Stage::Types {
            return None;
        }
        let tree = site::parse(text)?;
        Site::find(&tree, &flaw.range).example(flaw.clue).map(Help::Example)
    }

    /// Fixes the step or the field around `flaw`, one of `count`, and returns the help with it.
    fn fixed_line(&mut self, text: &str, flaw: &Flaw, mut count: usize) -> Option<Help> {
        let mut unit = site::unit(text, &flaw.range)?;
        let mut text = text.to_owned();
        let mut flaw = flaw.clone();
        // A list of steps lacks the other fields of a scenario.
        let mut adds_values = text.trim_start().starts_with('[');
        let mut edits = Vec::new();
        // The fix for a text that is close to JSON writes all of it anew, so later positions would be lost.
        let mut is_rewritten = false;

        for _ in 0..FIXES_MAX {
            adds_values |= matches!(flaw.clue, Clue::Missing(_));
            let helps = |edited: &Edited| {
                edited.removes(&flaw, count) || (flaw.stage == Stage::Types && edited.has_right_shape())
            };
            is_rewritten |= flaw.stage == Stage::Syntax && site::parse(&text).is_some();
            let fixes = fixes::of(&text, &flaw);
            let fixed = fixes.into_iter().find_map(|edit| self.reread(&text, edit).filter(helps))?;

            let old = &fixed.edit.range;
            let new = fixed.edit.new_range();
            unit = unit.start.min(old.start)..unit.end.max(old.end) + new.len() - old.len();
            edits.push(fixed.edit);
            let left = Vec::from_iter(fixed.flaws.iter().filter(|flaw| unit.contains(&flaw.range.start)));
            let next = match left[..] {
                // One node too many is probably a node that joins, and the next error says how to add it.
                [only] if only.clue == Clue::MoreNodes => None,
                [first, ..] => Some(first),
                [] => None,
            };
            let Some(next) = next else {
                let line = site::one_line(&fixed.text[unit])?;
                let edits = if is_rewritten { Vec::new() } else { edits };
                return Some(if adds_values {
                    Help::Example(line)
                } else {
                    Help::Write { line, edits, otherwise: None }
                });
            };
            flaw = next.clone();
            count = fixed.flaws.len();
            text = fixed.text;
        }
        None
    }

    /// Returns advice for a second meaning of the step around `flaw`, if it has one that is valid.
    fn other_reading(&mut self, text: &str, flaw: &Flaw, count: usize) -> Option<String> {
        let tree = site::parse(text)?;
        let (edit, purpose) = idioms::second(&Site::find(&tree, &flaw.range))?;
        let Edited { edit, flaws, .. } =
            self.reread(text, edit).filter(|edited| edited.removes(flaw, count))?;
        let is_valid = !flaws.iter().any(|flaw| edit.new_range().contains(&flaw.range.start));
        is_valid.then(|| format!("or, {purpose}, {}", edit.text))
    }

    /// Reads the text after an edit. Returns `None` if the budget is used up.
    fn reread(&mut self, text: &str, edit: Edit) -> Option<Edited> {
        self.work = self.work.checked_sub(text.len() + READ_COST)?;
        let text = edit.apply(text);
        Some(Edited { flaws: (self.read)(&text), text, edit })
    }
}
