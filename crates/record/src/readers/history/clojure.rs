//! Two values of a Jepsen history are equal if and only if Clojure's `=` says so, but no float is rounded.
//!
//! This module writes each value in a canonical EDN, so that equal values have the same bytes: lists become
//! vectors, maps and sets are sorted, and `atoms` gives each number and character one spelling. The text has
//! no comma outside strings.

use crate::history::{Value, edn_string};
use crate::json::{self, Flaw, Within};
use crate::readers::history::atoms;
use crate::readers::history::edn::Scanner;
use crate::text::short;
use core::ops::Range;
use sim_core::order::sort;
use std::borrow::Cow;

/// The maximum depth of a value, which limits the recursion.
const NESTING_MAX: usize = 64;

/// How a history of Jepsen is written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Notation {
    Edn,
    /// EDN in the columns of `history.txt` or `jepsen.log`. Jepsen prints strings there without quotes, so a
    /// token such as `08` or `1.2.3`, which only begins like a number, is a word.
    Columns,
    /// Objects are maps whose keys are strings.
    Json,
}

/// A value, as far as a history needs its structure.
enum Form<'t> {
    Nil,
    Text(Cow<'t, str>),
    /// The canonical texts of the elements.
    Sequence(Vec<String>),
    /// Any other value, as its canonical text.
    Literal(String),
}

impl Form<'_> {
    fn canonical(self) -> String {
        match self {
            Self::Nil => "nil".to_string(),
            Self::Text(text) => edn_string(&text),
            Self::Sequence(elements) => format!("[{}]", elements.join(" ")),
            Self::Literal(text) => text,
        }
    }
}

/// Reads the value that fills `range` of `text`. Returns `None` for nil.
pub(super) fn value(text: &str, range: Range<usize>, notation: Notation) -> Result<Option<Value>, Flaw> {
    Ok(match Parser::whole(text, range, notation)? {
        Form::Nil => None,
        Form::Text(text) => Some(Value::text(&text)),
        Form::Sequence(elements) => Some(Value::sequence(&elements)),
        Form::Literal(text) => Some(Value::literal(&text)),
    })
}

/// Reads the value that fills `range` of `text`, and returns a sequence with this one element.
pub(super) fn element(text: &str, range: Range<usize>, notation: Notation) -> Result<Value, Flaw> {
    Ok(Value::sequence(&[Parser::whole(text, range, notation)?.canonical()]))
}

struct Parser<'t> {
    text: &'t str,
    scanner: Scanner<'t>,
    notation: Notation,
}

impl<'t> Parser<'t> {
    fn whole(text: &'t str, range: Range<usize>, notation: Notation) -> Result<Form<'t>, Flaw> {
        let mut parser = Self { text, scanner: Scanner::new(text, range, Within::Line), notation };
        let form = parser.form(0)?;
        parser.scanner.gap()?;
        match parser.scanner.peek() {
            None => Ok(form),
            Some(_) => Err(parser.scanner.unexpected("the end of the value")),
        }
    }

    fn form(&mut self, depth: usize) -> Result<Form<'t>, Flaw> {
        self.scanner.gap()?;
        let start = self.scanner.at;
        if depth > NESTING_MAX {
            let message =
                format!("found a value that is nested too deeply: expected at most {NESTING_MAX} levels");
            return Err(Flaw::new(start..start, message));
        }

        match self.scanner.peek() {
            None | Some(b')' | b']' | b'}') => Err(self.scanner.unexpected("a value")),
            Some(b'"') => self.string().map(Form::Text),
            Some(b'[') => self.elements(b']', depth).map(Form::Sequence),
            Some(b'(') => self.elements(b')', depth).map(Form::Sequence),
            Some(b'{') => self.map(None, depth),
            Some(b'#') if !self.scanner.next_is("##") => self.dispatch(depth),

            // Metadata and quotes are no part of the value.
            Some(b'^') => {
                self.scanner.at += 1;
                self.scanner.skip_form()?;
                self.form(depth + 1)
            }
            Some(b'\'') => {
                self.scanner.at += 1;
                self.form(depth + 1)
            }

            Some(_) => {
                self.scanner.skip_form()?;
                let range = start..self.scanner.at;
                match (&self.text[range.clone()], self.notation) {
                    ("nil", Notation::Edn | Notation::Columns) | ("null", Notation::Json) => Ok(Form::Nil),
                    (word, Notation::Columns) if atoms::is_false_number(word) => {
                        Ok(Form::Literal(word.to_string()))
                    }
                    (word, _) => atoms::canonical(word).map(Form::Literal).map_err(|expected| {
                        Flaw::new(range, format!("found `{}`: expected {expected}", short(word)))
                    }),
                }
            }
        }
    }

    fn string(&mut self) -> Result<Cow<'t, str>, Flaw> {
        match self.notation {
            Notation::Edn | Notation::Columns => self.scanner.string(),
            Notation::Json => {
                let (text, end) = json::string(self.text, self.scanner.at)?;
                self.scanner.at = end;
                // The colon after the name of a field.
                self.scanner.skip(b':')?;
                Ok(text)
            }
        }
    }

    /// Reads the forms from an opening bracket to `closing`.
    fn elements(&mut self, closing: u8, depth: usize) -> Result<Vec<String>, Flaw> {
        self.scanner.at += 1;
        let mut elements = Vec::new();
        while !self.scanner.skip(closing)? {
            elements.push(self.form(depth + 1)?.canonical());
        }
        Ok(elements)
    }

    /// Reads a map. Its keys may have a common `namespace`, as in `#:user{:id 1}`.
    fn map(&mut self, namespace: Option<&str>, depth: usize) -> Result<Form<'t>, Flaw> {
        let start = self.scanner.at;
        let elements = self.elements(b'}', depth)?;
        let range = start..self.scanner.at;
        let (pairs, []) = elements.as_chunks::<2>() else {
            return Err(Flaw::new(range, "found a map with a key that has no value: expected pairs"));
        };

        let mut entries = Vec::new();
        for [key, value] in pairs {
            entries.push((namespace.map_or_else(|| key.clone(), |it| atoms::qualified(it, key)), value));
        }
        sort(&mut entries);
        each_once(entries.iter().map(|(key, _)| key), range)?;

        let entries: Vec<String> = entries.iter().map(|(key, value)| format!("{key} {value}")).collect();
        Ok(Form::Literal(format!("{{{}}}", entries.join(" "))))
    }

    /// Reads a form that begins with `#`.
    fn dispatch(&mut self, depth: usize) -> Result<Form<'t>, Flaw> {
        let start = self.scanner.at;
        if self.scanner.next_is("#{") {
            self.scanner.at += 1;
            let mut members = self.elements(b'}', depth)?;
            sort(&mut members);
            each_once(members.iter(), start..self.scanner.at)?;
            return Ok(Form::Literal(format!("#{{{}}}", members.join(" "))));
        }
        if self.scanner.next_is("#\"") || self.scanner.next_is("#(") {
            let message = "found a regular expression or a function: expected a value that can be compared";
            return Err(Flaw::new(start..start + 2, message));
        }

        let tag = self.scanner.word();
        self.scanner.gap()?;
        if let Some(namespace) = tag.strip_prefix("#:")
            && self.scanner.next_is("{")
        {
            return self.map(Some(namespace), depth);
        }

        let form = match (tag, self.form(depth + 1)?) {
            ("#uuid", Form::Text(id)) => Form::Text(id.to_ascii_lowercase().into()),
            ("#inst", Form::Text(time)) => Form::Text(atoms::instant(&time).map_or(time, Cow::Owned)),
            (_, form) => form,
        };
        Ok(Form::Literal(format!("{tag} {}", form.canonical())))
    }
}

/// Refuses sorted keys of which two are equal, as Clojure's reader does.
fn each_once<'a>(keys: impl Iterator<Item = &'a String> + Clone, range: Range<usize>) -> Result<(), Flaw> {
    match keys.clone().zip(keys.skip(1)).find(|(key, next)| key == next) {
        Some((key, _)) => {
            Err(Flaw::new(range, format!("found `{}` twice in a map or set: expected it once", short(key))))
        }
        None => Ok(()),
    }
}
