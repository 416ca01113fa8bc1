//! Marks the statements that set the answer of a reply, such as `reply.VoteGranted = true`, so that an
//! explanation can name their lines. Every statement stays in its line.

use super::Build;
use super::outline::{self, Outline};
use super::toolchain::Busy;
use crate::host::is_answer_field;
use seaworthy_cli::go_build::BuildError;
use std::path::{Path, PathBuf};

/// What comes before each such statement.
const MARK: &str = "seaworthyAnswers(); ";

/// The file that a package with marks gets.
const DECLARATION: &str = "seaworthy_generated_answers.go";

fn declaration(package: &str) -> String {
    format!(
        "package {package}\n\
         import _ \"unsafe\"\n\
         //go:linkname seaworthyAnswers runtime.simNoteAnswer\n\
         func seaworthyAnswers()\n"
    )
}

/// Returns whether a source names such a field, so that it is worth parsing.
fn may_answer(source: &str) -> bool {
    let words = source.split(|letter: char| !letter.is_alphanumeric() && letter != '_');
    words.filter(|word| word.starts_with(char::is_uppercase)).any(is_answer_field)
}

fn marked(source: &str, outline: &Outline) -> String {
    let answers = outline.assignments.iter().filter(|one| is_answer_field(&one.field));
    let mut offsets: Vec<usize> = answers.map(|one| one.offset).collect();
    offsets.sort_unstable();
    offsets.dedup();

    let mut text = source.to_string();
    for offset in offsets.into_iter().rev() {
        text.insert_str(offset, MARK);
    }
    text
}

impl Build<'_> {
    /// Marks the answers in some files of the package `name` in `directory`.
    pub(super) fn mark_answers(
        &mut self,
        name: &str,
        directory: &Path,
        files: impl Iterator<Item = PathBuf>,
        busy: Busy<'_>,
    ) -> Result<(), BuildError> {
        // The build reports a file that cannot be read, or is no UTF-8.
        let read = |path: PathBuf| Some((std::fs::read_to_string(self.overlay.on_disk(&path)).ok()?, path));
        let sources: Vec<_> = files.filter_map(read).filter(|(source, _)| may_answer(source)).collect();
        if sources.is_empty() {
            return Ok(());
        }

        let copies: Vec<PathBuf> = sources.iter().map(|(_, path)| self.overlay.on_disk(path)).collect();
        for ((source, path), outline) in sources.iter().zip(outline::of(&copies, self.cache, busy)?) {
            let text = marked(source, &outline);
            if text != *source {
                self.unmarked.push((path.clone(), self.overlay.on_disk(path)));
                self.overlay.write(path, &text)?;
            }
        }
        self.overlay.write(&directory.join(DECLARATION), &declaration(name))
    }

    /// Removes all marks. Returns whether there were any.
    pub(super) fn unmark(&mut self) -> Result<bool, BuildError> {
        let had_marks = !self.unmarked.is_empty();
        for (path, original) in core::mem::take(&mut self.unmarked) {
            if path == original {
                self.overlay.replaced.remove(&path);
            } else {
                self.overlay.replaced.insert(path, original);
            }
        }
        self.overlay.save().map(|()| had_marks)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::guest::outline::Assignment;

    #[test]
    fn a_statement_gets_one_mark_if_it_sets_an_answer() {
        let source = "r.Term = 1\nr.Success, r.VoteGranted = a, b\n";
        let assignment = |(field, offset): (&str, usize)| Assignment { field: field.into(), offset };
        let assignments = [("Term", 0), ("Success", 11), ("VoteGranted", 11)].map(assignment).into();

        let text = marked(source, &Outline { assignments, ..Outline::default() });
        assert_eq!(text, "r.Term = 1\nseaworthyAnswers(); r.Success, r.VoteGranted = a, b\n");
        assert!(may_answer(source) && !may_answer("success := r.Successor"));
    }
}
