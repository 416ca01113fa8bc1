//! Text for terminals: escapes untrusted text, measures and breaks lines, reads files and shows their errors.
//!
//! Must not depend on another crate of the workspace.

pub mod diagnostics;
pub mod file;

use std::borrow::Cow;
use unicode_width::{UnicodeWidthChar, UnicodeWidthStr};

/// Characters that reorder text, or that are invisible although they have a width.
const UNSEEN: &[char] = &['\u{ad}', '\u{61c}', '\u{2028}', '\u{2029}', '\u{3164}', '\u{ffa0}', '\u{115f}'];

/// Returns the number of columns of a character in text that [`inert`] returned.
pub fn columns(c: char) -> usize {
    c.width().unwrap_or(0)
}

/// Returns the number of columns of text that [`inert`] returned.
pub fn width(text: &str) -> usize {
    if text.is_ascii() { text.len() } else { text.chars().map(columns).sum() }
}

/// Escapes everything in `text` that could move the cursor, or reorder or cover other text.
///
/// The result has the same width wherever it is printed, so it can be broken anywhere.
pub fn inert(text: &str, ascii: bool) -> String {
    let gentle = escape(text, |before, c| if ascii { !c.is_ascii() } else { is_unruly(before, c) });
    if width(&gentle) == gentle.width() {
        gentle
    } else {
        // A longer sequence has another width than its parts.
        escape(text, |_, c| !c.is_ascii())
    }
}

/// Escapes `text` like [`inert`], for a terminal that shows Unicode.
#[must_use]
pub fn escaped(text: &str) -> String {
    inert(text, false)
}

/// Escapes `text` like [`inert`], and encloses it in quotation marks.
pub fn quoted(text: &str, ascii: bool) -> String {
    format!("\"{}\"", inert(&text.replace('\\', "\\\\").replace('"', "\\\""), ascii))
}

/// Returns the first 60 characters of a text from a file for an error, with an ellipsis if it has more.
#[must_use]
pub fn short(text: &str) -> Cow<'_, str> {
    match text.char_indices().nth(60) {
        Some((end, _)) => Cow::Owned(format!("{}…", &text[..end])),
        None => Cow::Borrowed(text),
    }
}

/// Returns a moment of a run, given in nanoseconds, as all output shows it: `571.368ms`. The rest is cut off,
/// not rounded.
#[must_use]
pub fn time(nanos: u64) -> String {
    format!("{}.{:03}ms", nanos / 1_000_000, nanos / 1_000 % 1_000)
}

fn escape(text: &str, unruly: impl Fn(Option<char>, char) -> bool) -> String {
    let mut out = String::with_capacity(text.len());
    for c in text.chars() {
        match c {
            '\n' => out.push_str("\\n"),
            '\r' => out.push_str("\\r"),
            '\t' => out.push_str("\\t"),
            c if c.is_control() => out.extend(c.escape_unicode()),
            c if unruly(out.chars().next_back(), c) => match c {
                // Scenario steps contain these arrows.
                '→' => out.push_str("->"),
                '←' => out.push_str("<-"),
                c => out.extend(c.escape_unicode()),
            },
            c => out.push(c),
        }
    }
    out
}

/// Returns whether a character has no width, or changes the width of the character before it.
fn is_unruly(before: Option<char>, c: char) -> bool {
    if c.is_ascii() {
        return false;
    }
    if columns(c) == 0 || UNSEEN.contains(&c) {
        return true;
    }
    before.is_some_and(|before| {
        let pair: String = [before, c].iter().collect();
        pair.width() != columns(before) + columns(c)
    })
}

/// Wraps phrases into lines of at most `width` columns, with as many phrases in a line as fit. Long phrases
/// are broken between words, and long words anywhere. The second line of a phrase is indented, so that it
/// does not look like a new phrase.
pub fn wrap(phrases: &[String], width: usize) -> Vec<String> {
    let mut lines: Vec<String> = Vec::new();
    let mut used = 0;

    for phrase in phrases {
        let long = self::width(phrase);
        match lines.last_mut() {
            Some(line) if used + 2 + long <= width => {
                line.push_str("; ");
                line.push_str(phrase);
                used += 2 + long;
            }
            _ if long <= width => {
                lines.push(phrase.clone());
                used = long;
            }
            _ => used = break_up(phrase, width, &mut lines),
        }
    }
    lines
}

/// Breaks a phrase that does not fit into one line. Returns the width of the last line.
fn break_up(phrase: &str, width: usize, lines: &mut Vec<String>) -> usize {
    let indent = usize::from(width >= 12);
    let mut line = String::new();
    let mut used = 0;
    let next = |line: &mut String, lines: &mut Vec<String>| {
        let full = core::mem::replace(line, " ".repeat(indent));
        lines.push(full.trim_end().to_string());
        indent
    };

    // Whether the line holds more than its indent.
    let mut begun = false;
    for word in phrase.split(' ') {
        let long = self::width(word);
        let gap = usize::from(begun);
        if begun && used + gap + long > width {
            used = next(&mut line, lines);
        } else if begun {
            line.push(' ');
            used += 1;
        }

        for c in word.chars() {
            if used + columns(c) > width {
                used = next(&mut line, lines);
            }
            line.push(c);
            used += columns(c);
        }
        begun = true;
    }

    lines.push(line);
    used
}

/// Adds spaces to `out` until `used` columns are `width`.
pub fn pad(out: &mut String, used: usize, width: usize) {
    for _ in used..width {
        out.push(' ');
    }
}
