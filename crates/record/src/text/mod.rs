//! Text for terminals: escapes untrusted text, measures and breaks lines, reads files and shows their errors.
//! `json` lays out the text of a value.
//!
//! Must not depend on the rest of this crate.

pub mod diagnostics;
pub mod file;
pub mod json;

use core::ops::RangeInclusive;
use std::borrow::Cow;
use textwrap::{Options, WordSeparator, WordSplitter, WrapAlgorithm};
use unicode_width::{UnicodeWidthChar, UnicodeWidthStr};

/// Characters that reorder text, or that are invisible.
const UNSEEN: &[RangeInclusive<char>] = &[
    '\u{ad}'..='\u{ad}',
    '\u{34f}'..='\u{34f}',
    '\u{61c}'..='\u{61c}',
    '\u{115f}'..='\u{1160}',
    '\u{17b4}'..='\u{17b5}',
    '\u{180b}'..='\u{180f}',
    '\u{200b}'..='\u{200f}',
    '\u{2028}'..='\u{202e}',
    '\u{2060}'..='\u{206f}',
    '\u{3164}'..='\u{3164}',
    '\u{fe00}'..='\u{fe0f}',
    '\u{feff}'..='\u{feff}',
    '\u{ffa0}'..='\u{ffa0}',
    '\u{fff0}'..='\u{fffb}',
    '\u{1bca0}'..='\u{1bca3}',
    '\u{1d173}'..='\u{1d17a}',
    '\u{e0000}'..='\u{e0fff}',
];

/// Invisible characters that emoji, Persian and Indic scripts need to select the shape of their neighbours.
const JOINERS: [char; 4] = ['\u{200c}', '\u{200d}', '\u{fe0e}', '\u{fe0f}'];

/// The most accents on one letter. More can cover the lines around it.
const MARKS_MAX: usize = 3;

/// The narrowest lines that can spare a column for an indent.
const INDENTED_WIDTH_MIN: usize = 12;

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
    let gentle = escape(text, |before, c| ascii || is_hidden(before, c) || changes_width(before, c));
    if width(&gentle) == gentle.width() {
        gentle
    } else {
        // A longer sequence has another width than its parts.
        escape(text, |_, _| true)
    }
}

/// Escapes `text` for a message. Unlike [`inert`], it keeps ligatures and sequences of emoji, whose width
/// depends on the terminal.
#[must_use]
pub fn escaped(text: &str) -> String {
    escape(text, |before, c| is_hidden(before, c) && !joins(before, c))
}

/// Returns `text` in quotation marks for a message. ASCII is written as `{:?}` writes it, and everything else
/// as [`escaped`] does.
#[must_use]
pub fn literal(text: &str) -> String {
    let mut inside = String::with_capacity(text.len());
    for c in text.chars() {
        if c.is_ascii() && c != '\'' {
            inside.extend(c.escape_debug());
        } else {
            inside.push(c);
        }
    }
    format!("\"{}\"", escaped(&inside))
}

/// Escapes `text` like [`inert`], and encloses it in quotation marks.
pub fn quoted(text: &str, ascii: bool) -> String {
    format!("\"{}\"", inert(&text.replace('\\', "\\\\").replace('"', "\\\""), ascii))
}

/// Returns the first `most` characters of a text, followed by `mark` if it has more.
#[must_use]
pub fn shortened<'a>(text: &'a str, most: usize, mark: &str) -> Cow<'a, str> {
    // `unicode-truncate` counts columns, so it would not limit a text of invisible characters, and it would
    // change the stored messages that quote a text. It also needs `itertools`, which has 15,000 lines.
    match text.char_indices().nth(most) {
        Some((end, _)) => Cow::Owned(format!("{}{mark}", &text[..end])),
        None => Cow::Borrowed(text),
    }
}

/// Returns the first 60 characters of a text from a file for an error, with an ellipsis if it has more.
#[must_use]
pub fn short(text: &str) -> Cow<'_, str> {
    shortened(text, 60, "…")
}

/// Returns a moment of a run, given in nanoseconds, as all output shows it: `571.368ms`. The rest is cut off,
/// not rounded.
#[must_use]
pub fn time(nanos: u64) -> String {
    format!("{}.{:03}ms", nanos / 1_000_000, nanos / 1_000 % 1_000)
}

/// Escapes control characters, and those outside ASCII that `unruly` selects, given the output before them.
fn escape(text: &str, unruly: impl Fn(&str, char) -> bool) -> String {
    let mut out = String::with_capacity(text.len());
    for c in text.chars() {
        match c {
            '\n' => out.push_str("\\n"),
            '\r' => out.push_str("\\r"),
            '\t' => out.push_str("\\t"),
            c if c.is_control() => out.extend(c.escape_unicode()),
            c if !c.is_ascii() && unruly(&out, c) => match c {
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

/// Returns the last character that has a width, unless it has the most marks already.
fn base(before: &str) -> Option<char> {
    before.chars().rev().take(MARKS_MAX).find(|c| columns(*c) > 0)
}

/// Returns whether a reader would miss a character. An accent on a letter is visible.
fn is_hidden(before: &str, c: char) -> bool {
    let is_unseen = UNSEEN.iter().any(|range| range.contains(&c));
    is_unseen || (columns(c) == 0 && !base(before).is_some_and(char::is_alphabetic))
}

/// Returns whether an invisible character is part of an emoji or of a word outside ASCII.
fn joins(before: &str, c: char) -> bool {
    JOINERS.contains(&c) && base(before).is_some_and(|base| !base.is_ascii())
}

/// Returns whether a character changes the width of the character before it.
fn changes_width(before: &str, c: char) -> bool {
    before.chars().next_back().is_some_and(|before| {
        let pair: String = [before, c].iter().collect();
        pair.width() != columns(before) + columns(c)
    })
}

/// Wraps phrases into lines of at most `width` columns, with as many phrases in a line as fit. Long phrases
/// are broken between words, and long words anywhere. The second line of a phrase is indented, so that it
/// does not look like a new phrase.
pub fn wrap(phrases: &[String], width: usize) -> Vec<String> {
    let options = Options::new(width)
        .wrap_algorithm(WrapAlgorithm::FirstFit)
        .word_separator(WordSeparator::AsciiSpace)
        .word_splitter(WordSplitter::NoHyphenation)
        .subsequent_indent(if width >= INDENTED_WIDTH_MIN { " " } else { "" });
    let mut lines: Vec<String> = Vec::new();

    for phrase in phrases {
        let long = self::width(phrase);
        match lines.last_mut() {
            Some(line) if self::width(line) + 2 + long <= width => {
                line.push_str("; ");
                line.push_str(phrase);
            }
            _ if long <= width => lines.push(phrase.clone()),
            _ => lines.extend(textwrap::wrap(phrase, &options).into_iter().map(Cow::into_owned)),
        }
    }
    lines
}

/// Adds spaces to `out` until `used` columns are `width`.
pub fn pad(out: &mut String, used: usize, width: usize) {
    for _ in used..width {
        out.push(' ');
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_message_shows_every_script_as_it_was_written() {
        let emoji = "👩\u{200d}👧 👍\u{1f3fd} ❤\u{fe0f}\u{200d}🔥";
        for text in ["Zürich", "Zu\u{308}rich", "東京", "नमस्ते", "สวัสดี", "سلام", "می\u{200c}رود", emoji]
        {
            assert_eq!(escaped(text), text);
            assert_eq!(literal(text), format!("\"{text}\""));
        }
        assert_eq!(inert("Zu\u{308}rich สวัสดี", false), "Zu\u{308}rich สวัสดี");
    }

    #[test]
    fn what_a_reader_would_miss_is_escaped() {
        for (text, shown) in [
            ("a\u{1b}[2J\u{9b}", r"a\u{1b}[2J\u{9b}"),
            ("é\u{202e}é\u{200b}é\u{e0041}", r"é\u{202e}é\u{200b}é\u{e0041}"),
            ("a\u{200d}b", r"a\u{200d}b"),
            ("\u{301} \u{301}", r"\u{301} \u{301}"),
            ("e\u{301}\u{301}\u{301}\u{301}\u{301}", "e\u{301}\u{301}\u{301}\\u{301}\\u{301}"),
        ] {
            assert_eq!(escaped(text), shown);
            assert_eq!(escaped(shown), shown);
        }
    }

    #[test]
    fn a_text_is_shortened_by_characters() {
        assert_eq!(shortened("東京e\u{301}", 4, "…"), "東京e\u{301}");
        assert_eq!(shortened("東京e\u{301}", 3, "…"), "東京e…");
    }

    #[test]
    fn a_literal_of_ascii_is_that_of_rust() {
        let ascii: String = ('\0'..='\u{7f}').collect();
        assert_eq!(literal(&ascii), format!("{ascii:?}"));
    }
}
