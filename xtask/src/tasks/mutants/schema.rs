//! The mutants of a library, as edits of its sources. One text holds them all, and each line keeps its
//! number.

use std::collections::BTreeSet;
use std::fmt;
use std::ops::Range;

/// One small change. Its number is its index in [`Schema::mutants`].
pub(super) struct Mutant {
    pub(super) file: &'static str,
    pub(super) line: usize,
    pub(super) column: usize,
    pub(super) function: String,
    pub(super) kind: &'static str,
}

/// Replaces bytes of a file, so that a mutant can be switched on.
pub(super) struct Edit {
    pub(super) mutant: usize,
    pub(super) bytes: Range<usize>,
    pub(super) text: String,
}

#[derive(Default)]
pub(super) struct Schema {
    pub(super) mutants: Vec<Mutant>,
    /// Edits at the same byte are in the order in which they nest.
    pub(super) edits: Vec<Edit>,
}

/// How many lines after a deleted statement the compiler may notice that it is missing.
const ERROR_DISTANCE_MAX: usize = 30;

impl Schema {
    /// Returns the text of a file with all its mutants, except those that are `dropped`.
    pub(super) fn rewrite(&self, file: &str, text: &str, dropped: &BTreeSet<usize>) -> String {
        let applies =
            |edit: &&Edit| self.mutants[edit.mutant].file == file && !dropped.contains(&edit.mutant);
        let mut edits = Vec::from_iter(self.edits.iter().filter(applies));
        edits.sort_by_key(|edit| edit.bytes.start);

        let mut rewritten = String::new();
        let mut done = 0;
        for edit in edits {
            rewritten += &text[done..edit.bytes.start];
            rewritten += &edit.text;
            done = edit.bytes.end;
        }
        rewritten + &text[done..]
    }

    /// Returns the text that ends the library's `lib.rs`.
    pub(super) fn declarations(&self) -> String {
        format!("\nmod mutant;\nconst MUTANTS: usize = {};\n", self.mutants.len())
    }

    /// Returns the mutant that most likely causes a compiler error which ends in this line.
    ///
    /// A deleted jump or assignment breaks a type, a move or an initialisation within the next lines. Any
    /// other mutant breaks only its own line.
    pub(super) fn blame(&self, file: &str, line: usize, dropped: &BTreeSet<usize>) -> Option<usize> {
        let is_suspect = |number: &usize| {
            let mutant = &self.mutants[*number];
            let is_near = (mutant.line..=mutant.line + ERROR_DISTANCE_MAX).contains(&line);
            mutant.file == file && is_near && !dropped.contains(number)
        };
        let suspects = || (0..self.mutants.len()).rev().filter(is_suspect);
        suspects()
            .find(|number| matches!(self.mutants[*number].kind, "delete_jump" | "delete_assignment"))
            .or_else(|| suspects().find(|number| self.mutants[*number].line == line))
    }
}

impl fmt::Display for Mutant {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{}:{}:{}\t{}\t{}", self.file, self.line, self.column, self.function, self.kind)
    }
}
