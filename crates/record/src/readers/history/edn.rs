//! Parses events in EDN, as Clojure prints them: maps with keywords or strings as names.
//!
//! No crate reads what Jepsen prints and reports positions: `clojure-reader` refuses a whole file for an
//! escape or a regular expression in a field that is ignored here, and `edn-rs` is deprecated. As in JSON,
//! only the values of an event are understood, and recursion is limited to their depth.

use crate::json::{DEPTH_MAX, Field, Flaw, Json, Spanned, Within, half_a_pair, only_once, unexpected};
use crate::text::short;
use core::ops::Range;
use std::borrow::Cow;

pub(super) struct Scanner<'t> {
    text: &'t str,
    pub(super) at: usize,
    end: usize,
    within: Within,
}

/// Returns whether a character ends a number, a symbol or a keyword.
const fn ends_word(byte: u8) -> bool {
    matches!(byte, b'(' | b')' | b'[' | b']' | b'{' | b'}' | b'"' | b';' | b',' | 0..=b' ')
}

impl<'t> Scanner<'t> {
    pub(super) const fn new(text: &'t str, range: Range<usize>, within: Within) -> Self {
        Self { text, at: range.start, end: range.end, within }
    }

    pub(super) fn peek(&self) -> Option<u8> {
        self.text.as_bytes()[..self.end].get(self.at).copied()
    }

    pub(super) fn next_is(&self, word: &str) -> bool {
        self.text.as_bytes()[self.at..self.end].starts_with(word.as_bytes())
    }

    pub(super) fn unexpected(&self, expected: &str) -> Flaw {
        unexpected(self.text, self.at..self.end, self.within, expected)
    }

    /// Skips white space, commas and comments.
    fn blank(&mut self) {
        while let Some(byte) = self.peek() {
            match byte {
                b',' | 0..=b' ' => self.at += 1,
                b';' => self.at = self.text[self.at..self.end].find('\n').map_or(self.end, |to| self.at + to),
                _ => break,
            }
        }
    }

    /// Skips everything between two forms, which includes discarded ones.
    pub(super) fn gap(&mut self) -> Result<(), Flaw> {
        self.blank();
        while self.next_is("#_") {
            self.at += 2;
            self.skip_form()?;
            self.blank();
        }
        Ok(())
    }

    pub(super) fn skip(&mut self, byte: u8) -> Result<bool, Flaw> {
        self.gap()?;
        let found = self.peek() == Some(byte);
        self.at += usize::from(found);
        Ok(found)
    }

    /// Reads an event, and returns its fields.
    pub(super) fn event(&mut self) -> Result<Vec<Field<'t>>, Flaw> {
        self.gap()?;
        self.skip_tags()?;
        if !self.skip(b'{')? {
            return Err(self.unexpected("an event, {:process …, :type …}"));
        }

        let mut fields = Vec::new();
        while !self.skip(b'}')? {
            let name = self.value(DEPTH_MAX)?;
            let name_range = name.range;
            let name = match name.value {
                Json::Text(Cow::Borrowed(text)) => Cow::Borrowed(text.strip_prefix(':').unwrap_or(text)),
                Json::Text(text) => text,
                // Any value can be a name. None of ours is one of these.
                _ => Cow::Borrowed(&self.text[name_range.clone()]),
            };
            only_once(&fields, &name, &name_range)?;

            if self.skip(b'}')? {
                self.at -= 1;
                return Err(self.unexpected(&format!("the value of `{}`", short(&name))));
            }
            let value = self.value(0)?;
            fields.push(Field { name, name_range, value });
        }
        Ok(fields)
    }

    /// Skips the prefixes of a form that mean nothing here: tags such as `#inst`, metadata and quotes.
    fn skip_tags(&mut self) -> Result<(), Flaw> {
        loop {
            match self.peek() {
                Some(b'\'' | b'`' | b'~' | b'@') => self.at += 1,
                Some(b'^') => {
                    self.at += 1;
                    self.skip_form()?;
                }
                Some(b'#')
                    if !matches!(
                        self.text.as_bytes()[..self.end].get(self.at + 1),
                        Some(b'{' | b'(' | b'"' | b'#')
                    ) =>
                {
                    self.word();
                }
                _ => return Ok(()),
            }

            self.gap()?;
        }
    }

    pub(super) fn value(&mut self, depth: usize) -> Result<Spanned<'t>, Flaw> {
        self.gap()?;
        // The range includes the tags, which `clojure` reads.
        let tagged = self.at;
        self.skip_tags()?;

        let start = self.at;
        let value = match self.peek() {
            Some(b'"') => Json::Text(self.string()?),
            Some(b'[' | b'(') if depth < DEPTH_MAX => {
                let end = if self.peek() == Some(b'[') { b']' } else { b')' };
                self.at += 1;
                let mut items = Vec::new();
                while !self.skip(end)? {
                    items.push(self.value(depth + 1)?);
                }
                Json::List(items)
            }
            Some(b'[' | b'(' | b'{' | b'#') => {
                self.skip_form()?;
                Json::Other(&self.text[start..self.at])
            }
            Some(b'\\') => {
                self.skip_form()?;
                Json::Text(Cow::Borrowed(&self.text[start..self.at]))
            }
            None | Some(b')' | b']' | b'}') => return Err(self.unexpected("a value")),
            Some(_) => plain(self.word()),
        };
        Ok(Spanned { value, range: tagged..self.at })
    }

    /// Reads a number, a symbol or a keyword. It has at least one character.
    pub(super) fn word(&mut self) -> &'t str {
        let start = self.at;
        let rest = &self.text.as_bytes()[start + 1..self.end];
        self.at = start + 1 + rest.iter().position(|byte| ends_word(*byte)).unwrap_or(rest.len());
        &self.text[start..self.at]
    }

    /// Skips a form. Open brackets are kept in a vector instead of the stack, because forms may be nested as
    /// deep as the file is long.
    pub(super) fn skip_form(&mut self) -> Result<(), Flaw> {
        let mut open: Vec<u8> = Vec::new();
        // The number of forms to skip: `#_` and metadata stand before another one.
        let mut needed = 1;
        while needed > 0 {
            self.blank();
            match self.peek() {
                None => {
                    return Err(self.unexpected(if open.is_empty() {
                        "a value"
                    } else {
                        "a closing bracket"
                    }));
                }
                Some(bracket @ (b'(' | b'[' | b'{')) => {
                    self.at += 1;
                    open.push(match bracket {
                        b'(' => b')',
                        b'[' => b']',
                        _ => b'}',
                    });
                    continue;
                }
                Some(bracket @ (b')' | b']' | b'}')) => {
                    if open.last() != Some(&bracket) {
                        return Err(match open.last() {
                            Some(end) => self.unexpected(&format!("`{}`", char::from(*end))),
                            None => self.unexpected("a value"),
                        });
                    }
                    self.at += 1;
                    open.pop();
                }
                Some(b'"') => {
                    self.skip_string()?;
                }
                Some(b'\\') => {
                    // The character may be a bracket.
                    self.at += 1;
                    let first = self.text[self.at..self.end].chars().next().map_or(0, char::len_utf8);
                    self.at += first;
                    if self.peek().is_some_and(|byte| !ends_word(byte)) {
                        self.word();
                    }
                }
                Some(b'#') => {
                    self.at += 1;
                    match self.peek() {
                        // `##NaN` is a value. Everything else stands before one.
                        Some(b'#') => {
                            self.word();
                        }
                        Some(b'_') => {
                            self.at += 1;
                            needed += usize::from(open.is_empty());
                            continue;
                        }
                        Some(b'{' | b'(' | b'"') | None => continue,
                        Some(_) => {
                            self.word();
                            continue;
                        }
                    }
                }
                Some(b'^') => {
                    self.at += 1;
                    needed += usize::from(open.is_empty());
                    continue;
                }
                Some(b'\'' | b'`' | b'~' | b'@') => {
                    self.at += 1;
                    continue;
                }
                Some(_) => {
                    self.word();
                }
            }

            needed -= usize::from(open.is_empty());
        }
        Ok(())
    }

    /// Skips a string. Returns its range, and whether it contains escapes.
    fn skip_string(&mut self) -> Result<(Range<usize>, bool), Flaw> {
        let start = self.at;
        let mut escapes = false;
        loop {
            self.at += 1;
            match self.peek() {
                Some(b'"') => break,
                Some(b'\\') => {
                    escapes = true;
                    self.at += 1;
                }
                Some(_) => {}
                None => {
                    let message = "found a text without an end: expected a closing `\"`";
                    return Err(Flaw::new(start..start + 1, message));
                }
            }
        }

        self.at += 1;
        Ok((start..self.at, escapes))
    }

    /// Reads a string.
    pub(super) fn string(&mut self) -> Result<Cow<'t, str>, Flaw> {
        let (range, escapes) = self.skip_string()?;
        let inside = &self.text[range.start + 1..range.end - 1];
        if !escapes {
            return Ok(Cow::Borrowed(inside));
        }
        let Some(units) = unescaped(inside) else {
            let message = "found an escape that EDN does not have: expected one such as \\n, \\\" or \\u00e9";
            return Err(Flaw::new(range, message));
        };
        String::from_utf16(&units).map(Cow::Owned).map_err(|_| half_a_pair(range))
    }
}

/// Replaces the escapes of a string.
/// Returns UTF-16, because an escape may be half of a character, or `None` if one is invalid.
fn unescaped(text: &str) -> Option<Vec<u16>> {
    let mut units: Vec<u16> = Vec::with_capacity(text.len());
    let mut rest = text.chars();
    while let Some(c) = rest.next() {
        if c != '\\' {
            units.extend(c.encode_utf16(&mut [0; 2]).iter());
            continue;
        }

        units.push(match rest.next()? {
            'n' => 0x0a,
            't' => 0x09,
            'r' => 0x0d,
            'b' => 0x08,
            'f' => 0x0c,
            'u' => {
                let digits = rest
                    .as_str()
                    .get(..4)
                    .filter(|digits| digits.bytes().all(|byte| byte.is_ascii_hexdigit()))?;
                rest = rest.as_str()[4..].chars();
                u16::from_str_radix(digits, 16).ok()?
            }
            first @ '0'..='7' => {
                let mut code = u16::from(u8::try_from(first).ok()? - b'0');
                for digit in rest.as_str().bytes().take(2).take_while(|byte| matches!(byte, b'0'..=b'7')) {
                    code = code * 8 + u16::from(digit - b'0');
                    rest.next();
                }
                code
            }
            '"' => 0x22,
            '\\' => 0x5c,
            _ => return None,
        });
    }
    Some(units)
}

/// Returns what a word stands for.
fn plain(word: &str) -> Json<'_> {
    let unsigned = word.strip_prefix(['+', '-']).unwrap_or(word);

    match word {
        "nil" => Json::Null,
        "true" => Json::Truth(true),
        "false" => Json::Truth(false),
        _ if unsigned.starts_with(|c: char| c.is_ascii_digit()) => {
            // `5N` is 5 too.
            let whole = unsigned.strip_suffix('N').unwrap_or(unsigned);
            if whole.bytes().all(|byte| byte.is_ascii_digit()) {
                let sign = usize::from(word.starts_with('-'));
                let start = word.len() - unsigned.len() - sign;
                Json::Number(&word[start..word.len() - unsigned.len() + whole.len()])
            } else {
                Json::Other(word)
            }
        }
        _ => Json::Text(Cow::Borrowed(word)),
    }
}
