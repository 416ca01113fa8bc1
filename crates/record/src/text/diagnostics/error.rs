//! Errors in files, with their position.

use crate::text::diagnostics::excerpt::{Excerpt, plain};
use annotate_snippets::renderer::DecorStyle;
use annotate_snippets::{Level, Renderer};
use core::fmt;
use sim_core::order::sort_by_key;

/// The errors in a file: at least one problem, in the order of the file.
#[derive(Clone)]
pub struct FileError {
    problems: Vec<Problem>,
    omitted: usize,
}

/// One problem in a file.
#[derive(Clone, Debug)]
pub struct Problem {
    message: String,
    label: String,
    help: Option<String>,
    excerpt: Excerpt,
}

impl Problem {
    /// Creates a problem. Lines of `message` after the first are help. `label` is shown at the position.
    pub fn new(message: &str, label: &str, excerpt: Excerpt) -> Self {
        let (message, help) = message.split_once('\n').unwrap_or((message, ""));
        let help = help.lines().map(plain).collect::<Vec<_>>().join("\n");
        Self {
            message: plain(message),
            label: plain(label),
            help: Some(help).filter(|help| !help.is_empty()),
            excerpt,
        }
    }

    /// Returns what was found and what was expected.
    #[must_use]
    pub fn message(&self) -> &str {
        &self.message
    }

    /// Returns advice for fixing the problem, if there is any.
    #[must_use]
    pub fn advice(&self) -> Option<&str> {
        self.help.as_deref()
    }

    /// Returns the line, from 1.
    #[must_use]
    pub const fn line(&self) -> usize {
        self.excerpt.line
    }

    /// Returns the column in characters, from 1.
    #[must_use]
    pub const fn column(&self) -> usize {
        self.excerpt.column
    }
}

impl fmt::Display for Problem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

impl core::error::Error for Problem {}

impl FileError {
    /// Creates an error from `problems`. `omitted` more problems were found but are not listed.
    pub fn new(mut problems: Vec<Problem>, omitted: usize) -> Self {
        assert!(!problems.is_empty(), "an error says what is wrong");
        sort_by_key(&mut problems, |problem| (problem.line(), problem.column()));
        Self { problems, omitted }
    }

    /// Returns the problems in the order of the file. If there are very many, only the first ones.
    #[must_use]
    pub fn problems(&self) -> &[Problem] {
        &self.problems
    }

    /// Formats the error for people: each problem with file, line, column, the source line and a caret,
    /// wrapped at `width`.
    #[must_use]
    pub fn render(&self, color: bool, width: usize) -> String {
        let width = width.max(40);
        let renderer = if color { Renderer::styled() } else { Renderer::plain() };
        let renderer = renderer.decor_style(DecorStyle::Unicode).term_width(width);
        // `error: ` precedes the message, and line numbers and `help: ` precede the advice.
        let wrapped = |text: &str, before: usize| textwrap::fill(text, width - before);

        let mut text = String::new();
        for Problem { message, label, help, excerpt } in &self.problems {
            let group = Level::ERROR.primary_title(wrapped(message, "error: ".len()));
            let group = excerpt.show(group, label);
            let help = help.as_ref().map(|help| Level::HELP.message(wrapped(help, "12345 = help: ".len())));
            text.push_str(&renderer.render(&[group.elements(help)]));
            text.push_str("\n\n");
        }

        let shown = self.problems.len();
        match self.omitted {
            0 if shown == 1 => {}
            0 => text.push_str(&format!("{shown} problems\n")),
            omitted => text.push_str(&format!("{shown} problems, and {omitted} more\n")),
        }
        text
    }
}

impl fmt::Display for FileError {
    /// Writes one line for each problem: `file:line:column: message`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (index, problem) in self.problems.iter().enumerate() {
            let newline = if index == 0 { "" } else { "\n" };
            write!(f, "{newline}{}: {problem}", problem.excerpt.place())?;
        }
        Ok(())
    }
}

impl fmt::Debug for FileError {
    /// Writes the source lines and the advice too, because `unwrap` and `?` in a test print this form.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "\n{}", self.render(false, 100).trim_end())
    }
}

impl core::error::Error for FileError {}
