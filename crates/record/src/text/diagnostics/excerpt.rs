//! The source lines in an error message: numbered, shortened, and without control characters.

use annotate_snippets::{AnnotationKind, Group, Origin, Snippet, Title};

/// A position in a file, with the lines around it.
#[derive(Clone, Debug)]
pub struct Excerpt {
    file: String,
    /// The line of the position and the one before it.
    text: String,
    /// The position within `text`, in bytes.
    start: usize,
    length: usize,
    /// Whether the beginning of the line is cut off.
    is_cut: bool,
    /// The line, from 1.
    pub line: usize,
    /// The column in characters, from 1.
    pub column: usize,
}

/// The number of characters shown before and after the position.
const SHOWN: usize = 60;

impl Excerpt {
    /// Creates an excerpt for the bytes from `start` to `end` of `text`. A range of several lines is shown by
    /// its first character.
    pub fn new(file: &str, text: &str, start: usize, end: usize) -> Self {
        let start = floor(text, start);
        let end = floor(text, end).max(start);
        let line_start = text[..start].rfind('\n').map_or(0, |newline| newline + 1);
        let line_end = text[start..].find('\n').map_or(text.len(), |newline| start + newline);
        let line = text[line_start..line_end].trim_end_matches('\r');
        let (before, rest) = line.split_at((start - line_start).min(line.len()));
        let one = rest.chars().next().map_or(0, char::len_utf8);
        let marked = if end > line_end || end == start { one } else { (end - start).min(rest.len()) };
        let (marked, after) = rest.split_at(marked);

        let (dots, before_shown) = last(before, SHOWN);
        let above =
            text[..line_start].strip_suffix('\n').map(|above| above.rsplit('\n').next().unwrap_or(""));
        let mut shown = String::new();
        if let Some(above) = above {
            shown.push_str(&plain(&first(above.trim_end_matches('\r'), 2 * SHOWN)));
            shown.push('\n');
        }
        shown.push_str(dots);
        shown.push_str(&plain(before_shown));
        let at = shown.len();
        shown.push_str(&plain(&first(marked, SHOWN)));
        if marked.is_empty() {
            // The caret needs a character at the end of a line.
            shown.push(' ');
        }
        let length = shown.len() - at;
        shown.push_str(&plain(&first(after, SHOWN)));
        let line_number = text[..line_start].matches('\n').count();
        Self {
            file: file.chars().map(|c| if c.is_control() { '?' } else { c }).collect(),
            text: shown,
            start: at,
            length,
            is_cut: !dots.is_empty(),
            line: line_number + 1,
            column: before.chars().count() + 1,
        }
    }

    /// Adds the excerpt to the title of an error, with `label` at the position.
    pub fn show<'a>(&'a self, title: Title<'a>, label: &'a str) -> Group<'a> {
        let above = self.text[..self.start].matches('\n').count();
        let place = AnnotationKind::Primary.span(self.start..self.start + self.length);
        let lines = Snippet::source(self.text.as_str())
            .line_start(self.line - above)
            .fold(false)
            .annotation(place.label(Some(label).filter(|label| !label.is_empty())));
        if self.is_cut {
            let place = Origin::path(self.file.as_str()).line(self.line).char_column(self.column);
            title.element(place).element(lines)
        } else {
            title.element(lines.path(self.file.as_str()))
        }
    }

    /// Returns `file:line:column`.
    pub fn place(&self) -> String {
        format!("{}:{}:{}", self.file, self.line, self.column)
    }
}

/// Returns the last character boundary at or before `at`.
fn floor(text: &str, at: usize) -> usize {
    let at = at.min(text.len());
    (0..=at).rev().find(|&at| text.is_char_boundary(at)).unwrap_or(0)
}

/// Returns the first `count` characters, with an ellipsis if there are more.
fn first(text: &str, count: usize) -> String {
    match text.char_indices().nth(count) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text.to_owned(),
    }
}

/// Returns the last `count` characters, with an ellipsis if there are more.
fn last(text: &str, count: usize) -> (&'static str, &str) {
    match text.char_indices().rev().nth(count) {
        Some((start, skipped)) => ("…", &text[start + skipped.len_utf8()..]),
        None => ("", text),
    }
}

/// Replaces characters that move the cursor, ring the bell or change the direction of writing.
pub(super) fn plain(text: &str) -> String {
    let harmless = |c: char| {
        c == '\t'
            || !(c.is_control()
                || matches!(c, '\u{200e}' | '\u{200f}' | '\u{2028}'..='\u{202e}')
                || matches!(c, '\u{2066}'..='\u{2069}' | '\u{feff}'))
    };
    text.chars().map(|c| if harmless(c) { c } else { '\u{fffd}' }).collect()
}
