//! Reads TOML values of an expected type, and keeps their positions for errors.

use core::ops::Range;
use seaworthy_text::diagnostics::did_you_mean;
use seaworthy_text::short;
use toml::Spanned;
use toml::de::{DeTable, DeValue, Error};

/// What is wrong, and at which bytes.
pub type SpannedError = (Range<usize>, String);

/// A value, and its bytes in the file.
pub type Value<'a> = Spanned<DeValue<'a>>;

/// A string, and its bytes in the file.
#[derive(Clone)]
pub struct Text<'a> {
    /// The bytes, with the quotes.
    pub span: Range<usize>,
    /// The string.
    pub text: &'a str,
}

/// Reads a whole text.
pub fn parse(text: &str) -> Result<DeTable<'_>, SpannedError> {
    let invalid = |error: Error| (error.span().unwrap_or(0..0), format!("invalid TOML: {}", error.message()));
    DeTable::parse(text).map(Spanned::into_inner).map_err(invalid)
}

/// Returns the error for a value of another type than `what`.
pub fn expected(value: &Value<'_>, what: &str) -> SpannedError {
    (value.span(), format!("expected {what}; this is a TOML {}", value.get_ref().type_str()))
}

/// Reads a table, which an error calls `what`.
pub fn table<'a>(value: &'a Value<'a>, what: &str) -> Result<&'a DeTable<'a>, SpannedError> {
    value.get_ref().as_table().ok_or_else(|| expected(value, what))
}

/// Returns the values of these keys. The table must have no others.
pub fn fields<'a, const N: usize>(
    table: &'a DeTable<'a>,
    keys: [&str; N],
) -> Result<[Option<&'a Value<'a>>; N], SpannedError> {
    let mut values = [None; N];
    for (key, value) in table {
        let name: &str = key.get_ref();
        let Some(index) = keys.iter().position(|known| *known == name) else {
            let all = keys.join("`, `");
            let advice = did_you_mean(name, keys);
            let message = format!("unknown key `{}`: expected one of `{all}`{advice}", short(name));
            return Err((key.span(), message));
        };
        values[index] = Some(value);
    }
    Ok(values)
}

/// Reads a string.
pub fn string<'a>(value: &'a Value<'a>) -> Result<Text<'a>, SpannedError> {
    let text = value.get_ref().as_str().ok_or_else(|| expected(value, "a string"))?;
    Ok(Text { span: value.span(), text })
}

/// Reads `true` or `false`.
pub fn boolean(value: &Value<'_>) -> Result<bool, SpannedError> {
    value.get_ref().as_bool().ok_or_else(|| expected(value, "`true` or `false`"))
}

/// Reads a string or a list of them. An empty list is an error: it would only look like a restriction.
pub fn strings<'a>(value: Option<&'a Value<'a>>) -> Result<Vec<Text<'a>>, SpannedError> {
    let Some(value) = value else { return Ok(Vec::new()) };
    match value.get_ref().as_array() {
        Some(list) if list.is_empty() => Err((value.span(), "expected at least one string".to_string())),
        Some(list) => list.iter().map(string).collect(),
        None => Ok(vec![string(value)?]),
    }
}

/// Reads a value that is written as a string.
pub fn parsed<T: core::str::FromStr<Err: ToString>>(value: &Value<'_>) -> Result<T, SpannedError> {
    let Text { span, text } = string(value)?;
    text.parse::<T>().map_err(|error| (span, error.to_string()))
}
