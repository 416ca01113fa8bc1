//! The path of the current step in a scenario. Few runs ever show it, so it becomes a text only on demand.

use std::borrow::Cow;

/// A path such as `steps[3].then[0]`.
#[derive(Default)]
pub struct StepPath {
    /// The name of each list and the index in it, the outermost first.
    parts: Vec<Part>,
    /// The texts of the first parts.
    texts: Vec<String>,
}

/// A step in a list, or a place outside the steps.
#[derive(Clone, Debug)]
struct Part {
    name: Cow<'static, str>,
    index: Option<usize>,
}

impl Part {
    fn text(&self) -> String {
        match self.index {
            Some(index) => format!("{}[{index}]", self.name),
            None => self.name.to_string(),
        }
    }
}

/// Removes the rounds of loops from a path: `repeat(2)` becomes `repeat`.
pub(crate) fn without_rounds(path: &str) -> String {
    path.split(['(', ')']).step_by(2).collect()
}

impl StepPath {
    /// Returns a path outside the steps, such as `end`.
    pub(crate) fn named(name: impl Into<Cow<'static, str>>) -> Self {
        Self { parts: vec![Part { name: name.into(), index: None }], texts: Vec::new() }
    }

    /// Enters a step of a list.
    pub(crate) fn push(&mut self, list: Cow<'static, str>, index: usize) {
        self.parts.push(Part { name: list, index: Some(index) });
    }

    /// Leaves the innermost step.
    pub(crate) fn pop(&mut self) {
        self.parts.pop();
        self.texts.truncate(self.parts.len());
    }

    /// Returns the number of parts.
    pub(crate) const fn len(&self) -> usize {
        self.parts.len()
    }

    /// Returns the text of each part, and keeps them for the next call.
    pub(crate) fn texts(&mut self) -> &[String] {
        self.texts.extend(self.parts[self.texts.len()..].iter().map(Part::text));
        &self.texts
    }

    /// Returns the path without the rounds of loops.
    pub(crate) fn in_file(&self) -> String {
        without_rounds(&self.text())
    }

    /// Returns the whole path.
    pub fn text(&self) -> String {
        self.parts.iter().map(Part::text).collect::<Vec<_>>().join(".")
    }
}

#[cfg(test)]
mod tests {
    use super::StepPath;

    #[test]
    fn the_texts_follow_the_steps() {
        let mut path = StepPath::default();
        path.push("steps".into(), 3);
        path.push("then".into(), 0);
        assert_eq!(path.texts(), ["steps[3]", "then[0]"]);
        path.pop();
        path.push("then".into(), 1);
        assert_eq!(path.texts(), ["steps[3]", "then[1]"]);
        assert_eq!(path.text(), "steps[3].then[1]");
        assert_eq!(StepPath::named("end").text(), "end");
    }
}
