//! Reads the keys and values of events. Our own format has no types; Jepsen's have those of Clojure.

use crate::history::{Action, History, Operation, Outcome, Value};
use crate::json::{Flaw, Json, Spanned};
use crate::readers::history::clojure::{self, Notation};

/// How the values of a file are read.
#[derive(Clone, Copy)]
pub(super) struct Values<'t> {
    /// The whole file.
    pub(super) text: &'t str,
    /// The notation, if the file is a history of Jepsen.
    pub(super) jepsen: Option<Notation>,
}

impl Values<'_> {
    /// Reads a value; `None` if the key is absent.
    pub(super) fn read(self, found: &Spanned<'_>) -> Result<Option<Value>, Flaw> {
        match self.jepsen {
            Some(notation) => clojure::value(self.text, found.range.clone(), notation),
            None => untyped(found),
        }
    }

    /// Reads a value that must not be absent.
    pub(super) fn present(self, found: &Spanned<'_>) -> Result<Value, Flaw> {
        match self.read(found)? {
            Some(value) => Ok(value),
            None => expected(found, "a value, text or a number or a list (to make a key absent is `delete`)"),
        }
    }

    /// Reads what is appended to a key: a list, or else a text, also if it is written as a number.
    pub(super) fn appended(self, found: &Spanned<'_>) -> Result<Value, Flaw> {
        let value = self.present(found)?;
        if self.jepsen.is_none() || matches!(found.value, Json::List(_)) {
            return Ok(value);
        }
        Ok(Value::text(&String::from_utf8_lossy(value.bytes())))
    }

    /// Reads a value as a list with this one element.
    pub(super) fn element(self, found: &Spanned<'_>) -> Result<Value, Flaw> {
        let range = found.range.clone();
        match self.jepsen {
            Some(notation) => clojure::element(self.text, range, notation),
            None => self.present(&Spanned { value: Json::List(vec![found.clone()]), range }),
        }
    }

    /// Reads the two values of a cas.
    pub(super) fn cas(self, found: &Spanned<'_>) -> Result<Action, Flaw> {
        let Json::List(items) = &found.value else {
            return expected(found, "a list of two, [expected, new]");
        };
        let [old, new] = items.as_slice() else { return expected(found, "a list of two, [expected, new]") };
        let expected = self.read(old)?;
        Ok(match self.read(new)? {
            Some(new) => Action::Cas { expected, new },
            None => Action::DeleteIf { expected },
        })
    }
}

/// Refuses a value, and says what was expected in its place.
pub(super) fn expected<T>(found: &Spanned<'_>, expected: &str) -> Result<T, Flaw> {
    Err(Flaw::new(found.range.clone(), format!("found {}: expected {expected}", found.value.found())))
}

/// Reads a value of our own format, in which a number equals the text of its digits.
fn untyped(found: &Spanned<'_>) -> Result<Option<Value>, Flaw> {
    Ok(Some(match &found.value {
        Json::Null => return Ok(None),
        Json::Truth(truth) => Value::from(truth.to_string().as_str()),
        Json::Number(digits) => Value::from(*digits),
        Json::Text(text) => Value::from(&**text),
        Json::List(items) => {
            // Each element ends with a comma.
            // So appending lists is appending bytes, and no element is a prefix of another.
            let mut bytes = String::new();
            for item in items {
                match &item.value {
                    Json::Null => bytes.push_str("null"),
                    Json::Truth(truth) => bytes.push_str(&truth.to_string()),
                    Json::Number(digits) => bytes.push_str(digits),
                    Json::Text(text) => bytes.push_str(&serde_json::Value::from(&**text).to_string()),
                    Json::List(_) | Json::Other(_) => {
                        return expected(item, "text or a whole number in a list");
                    }
                }
                bytes.push(',');
            }
            Value::from(bytes.as_str())
        }

        Json::Other(_) => return expected(found, "text, a whole number, a list or null"),
    }))
}

/// Returns the value that a user means by `text`, for example as the initial value.
///
/// For a history of Jepsen, `text` is EDN: `0`, `"0"` or `{:a 1}`. It needs no quotes to be a string if
/// it is a word or no EDN, or if the history has only strings.
#[must_use]
pub fn value_named(history: &History, text: &str) -> Value {
    if !history.has_types() {
        return Value::from(text);
    }
    let read = |notation| clojure::value(text, 0..text.len(), notation).ok().flatten();
    let values = || history.operations().iter().flat_map(values_of).flatten();
    let is_known = |value: &Value| values().any(|known| known == value);
    if let Some(value) = read(Notation::Columns).filter(is_known) {
        return value;
    }
    let Some(value) = read(Notation::Edn) else { return Value::text(text) };

    if value.is_text() || is_known(&value) {
        return value;
    }
    let is_word = text.starts_with(char::is_alphabetic) && !["true", "false"].contains(&text);
    if is_word || values().all(Value::is_text) { Value::text(text) } else { value }
}

/// Returns the values that an operation expects, writes and sees.
fn values_of(operation: &Operation) -> [Option<&Value>; 3] {
    let seen = match &operation.outcome {
        Outcome::Read(seen) | Outcome::Mismatch(seen) => seen.as_ref(),
        Outcome::Unknown | Outcome::Done | Outcome::Failed => None,
    };
    match &operation.action {
        Action::Get | Action::Delete => [None, None, seen],
        Action::Put(new) | Action::Append(new) => [None, Some(new), seen],
        Action::Cas { expected, new } => [expected.as_ref(), Some(new), seen],
        Action::DeleteIf { expected } => [expected.as_ref(), None, seen],
    }
}
