//! Parses the events of histories and event files: JSON objects of plain values and short lists, each with
//! its position.
//!
//! Recursion is limited to the depth of an event, so no file can overflow the stack. Deeper values are
//! allowed only in ignored fields.

use core::ops::Range;
use seaworthy_text::short;
use serde::de::IgnoredAny;
use std::borrow::Cow;

/// A value, from JSON or from EDN.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Json<'t> {
    /// `null`, or `nil` in EDN.
    Null,
    /// `true` or `false`.
    Truth(bool),
    /// A whole number, as written.
    Number(&'t str),
    /// A string without its escapes, or a word of EDN.
    Text(Cow<'t, str>),
    /// A list within [`DEPTH_MAX`].
    List(Vec<Spanned<'t>>),
    /// An object, a nested list, or a number that is not whole: valid JSON, but not part of any event.
    Other(&'t str),
}

/// A value with its position in the text, in bytes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Spanned<'t> {
    /// The value.
    pub value: Json<'t>,
    /// Where it is written.
    pub range: Range<usize>,
}

/// A field of an object.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Field<'t> {
    /// The name, without its escapes.
    pub name: Cow<'t, str>,
    /// Where the name is written, in bytes.
    pub name_range: Range<usize>,
    /// The value.
    pub value: Spanned<'t>,
}

/// An error at a position in the text.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Flaw {
    /// The position, in bytes.
    pub range: Range<usize>,
    /// What was found and what was expected. Further lines are help.
    pub message: String,
}

impl Flaw {
    /// Creates an error.
    pub fn new(range: Range<usize>, message: impl Into<String>) -> Self {
        Self { range, message: message.into() }
    }
}

impl Json<'_> {
    /// Describes the value in error messages.
    pub fn found(&self) -> String {
        match self {
            Self::Null => "null".to_string(),
            Self::Truth(truth) => truth.to_string(),
            Self::Number(number) => format!("the number {}", short(number)),
            Self::Text(text) => format!("the text \"{}\"", short(text)),
            Self::List(items) => format!("a list of {}", items.len()),
            Self::Other(text) if text.starts_with('{') => "an object".to_string(),
            Self::Other(text) if text.starts_with(['[', '(']) => "a list too deep inside lists".to_string(),
            Self::Other(text) if text.starts_with("#{") => "a set".to_string(),
            Self::Other(number) => format!("the number {}{}", short(number), self.advice()),
        }
    }

    /// Returns what an error adds after this value: a number such as `1e2` is whole, but is not read.
    pub fn advice(&self) -> &'static str {
        let is_number =
            |text: &str| text.bytes().all(|byte| byte.is_ascii_digit() || b"+-.eE".contains(&byte));
        match self {
            Self::Other(text) if is_number(text) && text.contains(['e', 'E']) => {
                " (write it without an exponent)"
            }
            _ => "",
        }
    }
}

/// How far an event may reach.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Within {
    /// It ends on its line.
    Line,
    /// It may take several lines.
    File,
}

/// Reports the first character of `rest`, where something else was expected.
pub fn unexpected(text: &str, rest: Range<usize>, within: Within, expected: &str) -> Flaw {
    let (found, length) = match text[rest.clone()].chars().next() {
        None if within == Within::File => ("the end of the file".to_string(), 0),
        None => ("the end of the line".to_string(), 0),
        Some(_) if text[rest.clone()].starts_with("```") => ("a Markdown fence".to_string(), 3),
        Some(c) if c.is_control() => (format!("the control character U+{:04X}", u32::from(c)), c.len_utf8()),
        Some(c) => (format!("`{c}`"), c.len_utf8()),
    };
    Flaw::new(rest.start..rest.start + length, format!("found {found}: expected {expected}"))
}

/// The maximum depth of nested lists: a key and a cas, whose two values may be lists too.
pub const DEPTH_MAX: usize = 3;

/// An open list or object, and its closing character.
#[derive(Clone, Copy)]
enum End {
    List,
    Object,
}

impl End {
    fn byte(self) -> u8 {
        match self {
            Self::List => b']',
            Self::Object => b'}',
        }
    }

    fn expected(self) -> &'static str {
        match self {
            Self::List => "a comma or the closing bracket of the list",
            Self::Object => "a comma or the closing brace of the object",
        }
    }
}

/// Reads JSON from a range of a text.
pub struct Scanner<'t> {
    text: &'t str,
    /// The position, in bytes.
    pub at: usize,
    end: usize,
    within: Within,
}

/// Returns the fields of the object on the line `line` of `text`.
/// `expected` describes it, in case something else is there.
pub fn object<'t>(text: &'t str, line: Range<usize>, expected: &str) -> Result<Vec<Field<'t>>, Flaw> {
    let mut scanner = Scanner::new(text, line, Within::Line);
    let fields = scanner.event(expected)?;
    let end = scanner.at;
    scanner.space();
    if scanner.at < scanner.end {
        let has_return = text[end..scanner.at].contains('\r');
        let why = if has_return { "a carriage return alone does not end it" } else { "one event a line" };
        return Err(scanner.unexpected(&format!("the end of the line: {why}")));
    }
    Ok(fields)
}

/// Refuses a field that occurs twice.
pub fn only_once(fields: &[Field<'_>], name: &str, range: &Range<usize>) -> Result<(), Flaw> {
    if fields.iter().any(|field| field.name == name) {
        let message = format!("`{}` appears twice in this event: expected each field once", short(name));
        return Err(Flaw::new(range.clone(), message));
    }
    Ok(())
}

impl<'t> Scanner<'t> {
    /// Creates a scanner.
    pub const fn new(text: &'t str, range: Range<usize>, within: Within) -> Self {
        Self { text, at: range.start, end: range.end, within }
    }

    /// Reads an event, and returns its fields. `expected` describes it, in case something else is there.
    pub fn event(&mut self, expected: &str) -> Result<Vec<Field<'t>>, Flaw> {
        self.expect(b'{', expected)?;
        let mut fields: Vec<Field<'_>> = Vec::new();
        if self.skip(b'}') {
            return Ok(fields);
        }

        loop {
            self.begin_name()?;
            let (name, name_range) = self.text()?;
            only_once(&fields, &name, &name_range)?;
            self.expect(b':', "a colon")?;
            let value = self.value(0)?;
            fields.push(Field { name, name_range, value });
            if !self.skip(b',') {
                break;
            }
        }

        self.expect(b'}', "a comma or the closing brace of the event")?;
        Ok(fields)
    }

    fn peek(&self) -> Option<u8> {
        self.text.as_bytes()[..self.end].get(self.at).copied()
    }

    /// Skips white space. Newlines occur only where events may take several lines.
    pub fn space(&mut self) {
        while matches!(self.peek(), Some(b' ' | b'\t' | b'\r' | b'\n')) {
            self.at += 1;
        }
    }

    /// Skips `byte` if it is next.
    pub fn skip(&mut self, byte: u8) -> bool {
        self.space();
        let found = self.peek() == Some(byte);
        self.at += usize::from(found);
        found
    }

    /// Requires `byte`.
    pub fn expect(&mut self, byte: u8, what: &str) -> Result<(), Flaw> {
        if self.skip(byte) { Ok(()) } else { Err(self.unexpected(what)) }
    }

    /// Reports the next character.
    pub fn unexpected(&self, expected: &str) -> Flaw {
        unexpected(self.text, self.at..self.end, self.within, expected)
    }

    fn value(&mut self, depth: usize) -> Result<Spanned<'t>, Flaw> {
        self.space();
        let start = self.at;
        let value = match self.peek() {
            Some(b'"') => Json::Text(self.text()?.0),
            Some(b'[') if depth < DEPTH_MAX => self.list(depth)?,
            Some(b'[' | b'{') => self.other()?,
            _ => self.word("text in quotes, a whole number, a list or null")?,
        };
        Ok(Spanned { value, range: start..self.at })
    }

    /// Skips any JSON value. Open lists and objects are kept in a vector instead of the stack, because a line
    /// may be nested as deep as it is long.
    fn other(&mut self) -> Result<Json<'t>, Flaw> {
        let start = self.at;
        let mut open = Vec::new();
        loop {
            self.space();
            match self.peek() {
                Some(bracket @ (b'[' | b'{')) => {
                    self.at += 1;
                    let ends = if bracket == b'{' { End::Object } else { End::List };
                    if !self.skip(ends.byte()) {
                        self.begin_item(ends)?;
                        open.push(ends);
                        continue;
                    }
                }
                Some(b'"') => self.skip_text()?,
                _ => {
                    self.word("text in quotes, a number, true, false, null, a list or an object")?;
                }
            }

            loop {
                let Some(ends) = open.last().copied() else {
                    return Ok(Json::Other(&self.text[start..self.at]));
                };
                if self.skip(b',') {
                    self.begin_item(ends)?;
                    break;
                }
                self.expect(ends.byte(), ends.expected())?;
                open.pop();
            }
        }
    }

    /// In an object, a name precedes each value.
    fn begin_item(&mut self, of: End) -> Result<(), Flaw> {
        match of {
            End::List => Ok(()),
            End::Object => {
                self.begin_name()?;
                self.skip_text()?;
                self.expect(b':', "a colon")
            }
        }
    }

    fn begin_name(&mut self) -> Result<(), Flaw> {
        self.space();
        if self.peek() == Some(b'"') { Ok(()) } else { Err(self.unexpected("a field name in quotes")) }
    }

    fn list(&mut self, depth: usize) -> Result<Json<'t>, Flaw> {
        self.at += 1;
        let mut items = Vec::new();
        if self.skip(b']') {
            return Ok(Json::List(items));
        }
        loop {
            items.push(self.value(depth + 1)?);
            if !self.skip(b',') {
                break;
            }
        }
        self.expect(b']', End::List.expected())?;
        Ok(Json::List(items))
    }

    /// Reads a string.
    pub fn text(&mut self) -> Result<(Cow<'t, str>, Range<usize>), Flaw> {
        let (range, escapes) = quoted(self.text, &mut self.at, self.end, Controls::Escaped)?;
        let quoted = &self.text[range.clone()];
        if !escapes {
            return Ok((Cow::Borrowed(&quoted[1..quoted.len() - 1]), range));
        }
        match serde_json::from_str(quoted) {
            Ok(text) => Ok((Cow::Owned(text), range)),
            Err(_) if serde_json::from_str::<IgnoredAny>(quoted).is_ok() => Err(half_a_pair(range)),
            Err(_) => Err(bad_escape(range)),
        }
    }

    /// Skips a string. Its escapes must be valid JSON, but need not be valid characters.
    fn skip_text(&mut self) -> Result<(), Flaw> {
        let (range, escapes) = quoted(self.text, &mut self.at, self.end, Controls::Escaped)?;
        if escapes && serde_json::from_str::<IgnoredAny>(&self.text[range.clone()]).is_err() {
            return Err(bad_escape(range));
        }
        Ok(())
    }

    /// Reads a number, null, true or false.
    fn word(&mut self, expected: &str) -> Result<Json<'t>, Flaw> {
        let start = self.at;
        while matches!(self.peek(), Some(b'0'..=b'9' | b'a'..=b'z' | b'A'..=b'Z' | b'+' | b'-' | b'.' | b'_'))
        {
            self.at += 1;
        }

        let word = &self.text[start..self.at];
        // Spreadsheets and data frames write whole numbers so.
        let word = word.strip_suffix(".0").unwrap_or(word);
        let digits = word.strip_prefix('-').unwrap_or(word);
        let is_whole = !digits.is_empty()
            && digits.bytes().all(|byte| byte.is_ascii_digit())
            && (digits == "0" || !digits.starts_with('0'))
            && word != "-0";

        match word {
            "null" => Ok(Json::Null),
            "true" => Ok(Json::Truth(true)),
            "false" => Ok(Json::Truth(false)),
            _ if is_whole => Ok(Json::Number(word)),
            "" => Err(self.unexpected(expected)),
            _ if serde_json::from_str::<IgnoredAny>(word).is_ok() => Ok(Json::Other(word)),
            _ => {
                let message = format!("found `{}`: expected {expected}", short(word));
                Err(Flaw::new(start..self.at, message))
            }
        }
    }
}

/// Whether a string may contain control characters, such as line breaks.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Controls {
    /// As in EDN.
    Allowed,
    /// As in JSON.
    Escaped,
}

/// Moves `at` past the string that begins there. Returns its range, and whether it contains escapes.
pub fn quoted(
    text: &str,
    at: &mut usize,
    end: usize,
    controls: Controls,
) -> Result<(Range<usize>, bool), Flaw> {
    let start = *at;
    let mut escapes = false;
    loop {
        *at += 1;
        match text.as_bytes()[..end].get(*at) {
            Some(b'"') => break,
            Some(b'\\') => {
                escapes = true;
                *at += 1;
            }
            Some(byte) if *byte < b' ' && controls == Controls::Escaped => {
                let message = format!(
                    "found the control character U+{byte:04X} in a text: expected it escaped, \\u{byte:04x}"
                );
                return Err(Flaw::new(*at..*at + 1, message));
            }
            Some(_) => {}
            None => {
                let within = if controls == Controls::Escaped { " on the same line" } else { "" };
                let message = format!("found a text without an end: expected a closing `\"`{within}");
                return Err(Flaw::new(start..start + 1, message));
            }
        }
    }

    *at += 1;
    Ok((start..*at, escapes))
}

/// Reports a string with an escape that is only half of a character.
pub fn half_a_pair(range: Range<usize>) -> Flaw {
    Flaw::new(range, "found half of a surrogate pair: expected both halves, such as \\ud83d\\ude00")
}

fn bad_escape(range: Range<usize>) -> Flaw {
    Flaw::new(range, "found an escape that JSON does not have: expected one such as \\n, \\\" or \\u00e9")
}
