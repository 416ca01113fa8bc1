//! Finds the line of a step in the text of a scenario.

use super::{lexical, syntax, without_mark};
use crate::document::SourceFile;
use crate::path::{Path, Segment};
use crate::{Scenario, Step};
use std::sync::Arc;

impl Scenario {
    /// Remembers the file that the scenario was just read from.
    pub(super) fn with_source_file(mut self, path: String, text: &str) -> Self {
        let file =
            SourceFile { path, text: text.to_owned(), name: self.name.clone(), steps: self.steps.clone() };
        self.source.0.file = Some(Arc::new(file));
        self
    }

    /// Returns the path of the file that the scenario was read from, if any.
    #[doc(hidden)]
    #[must_use]
    pub fn file_path(&self) -> Option<&str> {
        Some(&self.source.file.as_ref()?.path)
    }

    /// Returns the steps as that file has them.
    #[doc(hidden)]
    #[must_use]
    pub fn steps_in_file(&self) -> Option<&[Step]> {
        Some(&self.source.file.as_ref()?.steps)
    }

    /// Returns the file and the line of the step at a path, as `file:line`. Returns `None` if the scenario
    /// was not read from a file, or has gained or lost steps since.
    #[must_use]
    pub fn location_of(&self, step: &str) -> Option<String> {
        let file = self.source.file.as_ref()?;
        let is_same = file.name == self.name && has_same_shape(&file.steps, &self.steps);
        if !is_same {
            return None;
        }
        let line = line_of_step(&file.text, step)?;
        Some(format!("{}:{line}", file.path))
    }
}

/// Returns whether each step has the same path in both lists.
pub(super) fn has_same_shape(one: &[Step], other: &[Step]) -> bool {
    let are_alike = |(one, other): (&Step, &Step)| {
        one.blocks().into_iter().zip(other.blocks()).all(|(one, other)| has_same_shape(one, other))
    };
    one.len() == other.len() && one.iter().zip(other).all(are_alike)
}

/// Returns the line, from 1, of the step at a path that a violation names, such as `steps[3].then[0]` or
/// `end`. Returns `None` if the text has no such step.
#[must_use]
pub fn line_of_step(text: &str, step: &str) -> Option<usize> {
    let text = without_mark(text);
    let tree = syntax::parse(text, lexical::DEPTH_MAX).ok()?;
    let path = parse(step)?;
    let (range, written) = path.locate(&tree, false);
    let before = text[..range.start].replace("\r\n", "\n");
    (written.0.last() == path.0.last()).then(|| 1 + before.matches(['\n', '\r']).count())
}

/// Returns the index in `Scenario::steps` of the step that is at such a path, or contains it.
#[must_use]
pub fn index_of_step(step: &str) -> Option<usize> {
    match parse(step)?.0.as_slice() {
        [Segment::Key(key), Segment::Index(index), ..] if key == "steps" => Some(*index),
        _ => None,
    }
}

fn parse(step: &str) -> Option<Path> {
    let mut path = Path::default();
    for part in step.split('.') {
        let (name, rest) = part.split_at(part.find(['[', '(']).unwrap_or(part.len()));
        // The paths of a run leave out these keys.
        let keys = match name {
            "then" | "else" => vec!["if", name],
            _ => vec![name],
        };
        path.0.extend(keys.into_iter().map(|key| Segment::Key(key.to_string())));
        if let Some(index) = rest.strip_prefix('[') {
            path.0.push(Segment::Index(index.strip_suffix(']')?.parse().ok()?));
        }
    }
    Some(path)
}

#[cfg(test)]
mod tests {
    use super::{index_of_step, line_of_step};

    #[test]
    fn a_nested_step_has_the_index_of_the_outermost_one() {
        assert_eq!(index_of_step("steps[12].repeat(2).steps[0]"), Some(12));
        assert_eq!(index_of_step("end"), None);
    }

    #[test]
    fn nested_steps_are_found_with_every_line_end() {
        let text = r#"{ "name": "lines", "nodes": 1, "steps": [
            "heal",
            { "repeat": { "times": 2, "steps": [
                { "if": { "that": "synced", "then": ["heal"], "else": [
                    "heal",
                    { "choose": [{ "steps": ["heal"] },
                        { "steps": ["heal"] }] }] } }] } }] }"#;
        crate::Scenario::parse("lines.json", text).unwrap();
        let inner = "steps[1].repeat(2).steps[0]";
        for end in ["\n", "\r\n", "\r"] {
            let line = |step: &str| line_of_step(&text.replace('\n', end), step);
            assert_eq!((line("steps[0]"), line(inner)), (Some(2), Some(4)));
            assert_eq!(line(&format!("{inner}.else[0]")), Some(5));
            assert_eq!(line(&format!("{inner}.else[1].choose[1].steps[0]")), Some(7));
            assert_eq!((line("steps[2]"), line("end"), line("drill idle")), (None, None, None));
        }
    }
}
