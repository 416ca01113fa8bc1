//! The forms in which TOML can write a value of each type.
//!
//! Many keys take two forms, such as a string or a list. serde's untagged enums would lose the positions
//! inside a value and could not say what was expected, so [`located`] reads the tree through [`Form`].

use super::place::{ConfigError, List, Located, Place, Text};
use core::fmt::{self, Debug};
use seaworthy_record::text::diagnostics::did_you_mean;
use seaworthy_record::text::short;
use serde::{Serialize, Serializer};
use serde_json::Number;
use toml::Spanned;
use toml::de::{DeArray, DeFloat, DeInteger, DeTable, DeValue};

/// A value that is not read yet.
pub type Value<'a> = Spanned<DeValue<'a>>;

/// An array whose items are not read yet.
pub type Array<'a> = Located<&'a DeArray<'a>>;

/// A TOML table whose keys are not read yet.
pub type Table<'a> = Located<&'a DeTable<'a>>;

/// A type that a project file can contain. It implements the method of each form that it takes.
pub trait Form: Sized {
    /// What an error says that it expects.
    const EXPECTED: &'static str;
    /// The same for a list of these values.
    const EXPECTED_LIST: &'static str = "a list";

    /// Reads a string.
    fn of_text(_text: &str) -> Result<Self, String> {
        Err(mismatch(Self::EXPECTED, "string"))
    }

    /// Reads an integer or a float.
    fn of_number(number: Number) -> Result<Self, String> {
        Err(mismatch(Self::EXPECTED, if number.is_f64() { "float" } else { "integer" }))
    }

    /// Reads a number that no [`Number`] can hold, such as `inf`. `found` is its TOML type.
    fn of_extreme_number(found: &str) -> Result<Self, String> {
        if Self::of_number(1.into()).is_ok() {
            return Err(format!("this number is out of range: expected {}", Self::EXPECTED));
        }
        Err(mismatch(Self::EXPECTED, found))
    }

    /// Reads `true` or `false`.
    fn of_boolean(_is_on: bool) -> Result<Self, String> {
        Err(mismatch(Self::EXPECTED, "boolean"))
    }

    /// Reads an array.
    fn of_list(list: &Array<'_>) -> Result<Self, ConfigError> {
        Err(ConfigError::in_file(list.place.span(), mismatch(Self::EXPECTED, "array")))
    }

    /// Reads a TOML table.
    fn of_table(table: &Table<'_>) -> Result<Self, ConfigError> {
        Err(ConfigError::in_file(table.place.span(), mismatch(Self::EXPECTED, "table")))
    }
}

/// Returns the message about a value of another type.
pub(super) fn mismatch(expected: &str, found: &str) -> String {
    format!("expected {expected}; this is a TOML {found}")
}

/// Returns the message about a key that is not among those of its TOML table.
#[must_use]
pub fn unknown_key(key: &str, known: &[&str]) -> String {
    let advice = did_you_mean(key, known.iter().copied());
    format!("unknown key `{}`: expected one of `{}`{advice}", short(key), known.join("`, `"))
}

/// Declares the struct of a TOML table, and its [`Form`]. Each key is optional and has its place. `unknown`
/// names the function that describes any other key.
#[macro_export]
macro_rules! toml_table {
    (
        $(#[$about:meta])*
        $vis:vis struct $name:ident expects $expected:literal $(or list $list:literal)?,
        unknown $unknown:ident {
            $($(#[$doc:meta])* $key:ident: $type:ty,)*
        }
    ) => {
        $(#[$about])*
        #[derive(Default)]
        $vis struct $name {
            $($(#[$doc])* $vis $key: Option<$crate::project::place::Located<$type>>,)*
        }

        impl $name {
            /// The names of its keys.
            $vis const KEYS: &'static [&'static str] = &[$(stringify!($key)),*];
        }

        impl $crate::project::forms::Form for $name {
            const EXPECTED: &'static str = $expected;
            $(const EXPECTED_LIST: &'static str = $list;)?

            fn of_table(
                table: &$crate::project::forms::Table<'_>,
            ) -> Result<Self, $crate::project::place::ConfigError> {
                let mut keys = Self::default();
                for (key, value) in table.value {
                    match &**key.get_ref() {
                        $(stringify!($key) => keys.$key = Some($crate::project::forms::located(value)?),)*
                        other => {
                            let message = $unknown(other, Self::KEYS);
                            return Err($crate::project::place::ConfigError::in_file(key.span(), message));
                        }
                    }
                }
                Ok(keys)
            }
        }
    };
}

/// Passes a value to the method of its form.
///
/// # Errors
///
/// At the innermost value or key that does not fit.
pub fn located<T: Form>(value: &Value<'_>) -> Result<Located<T>, ConfigError> {
    let place = Place::File(value.span());
    let read = match value.get_ref() {
        DeValue::String(text) => T::of_text(text),
        DeValue::Boolean(is_on) => T::of_boolean(*is_on),
        DeValue::Integer(written) => integer(written).and_then(|number| of_any_number(number, "integer")),
        DeValue::Float(written) => float(written).and_then(|number| of_any_number(number, "float")),
        DeValue::Datetime(_) => Err(mismatch("a string in quotes", "datetime")),
        DeValue::Array(items) => Ok(T::of_list(&place.holding(items))?),
        DeValue::Table(table) => Ok(T::of_table(&place.holding(table))?),
    };
    match read {
        Ok(value) => Ok(Located { value, place }),
        Err(message) => Err(ConfigError::in_file(value.span(), message)),
    }
}

/// Returns an integer, or `None` if it needs 128 bits.
fn integer(written: &DeInteger<'_>) -> Result<Option<Number>, String> {
    let digits = written.as_str();
    match i128::from_str_radix(digits, written.radix()) {
        Ok(number) => Ok(Number::from_i128(number)),
        Err(_) if u128::from_str_radix(digits, written.radix()).is_ok() => Ok(None),
        Err(_) => Err("integer number overflowed".into()),
    }
}

/// Returns a float, or `None` for `inf` and `nan`.
fn float(written: &DeFloat<'_>) -> Result<Option<Number>, String> {
    let text = written.as_str();
    let number = text.parse().ok().and_then(Number::from_f64);
    if number.is_none() && !text.contains("inf") && !text.contains("nan") {
        return Err("floating-point number overflowed".into());
    }
    Ok(number)
}

/// Reads a number, which is `None` if no [`Number`] can hold it. `found` is its TOML type.
fn of_any_number<T: Form>(number: Option<Number>, found: &str) -> Result<T, String> {
    number.map_or_else(|| T::of_extreme_number(found), T::of_number)
}

/// Any value, for a key that is read elsewhere.
#[derive(Debug)]
pub struct Ignored;

impl Form for Ignored {
    const EXPECTED: &'static str = "any value";

    fn of_text(_: &str) -> Result<Self, String> {
        Ok(Self)
    }

    fn of_number(_: Number) -> Result<Self, String> {
        Ok(Self)
    }

    fn of_extreme_number(_: &str) -> Result<Self, String> {
        Ok(Self)
    }

    fn of_boolean(_: bool) -> Result<Self, String> {
        Ok(Self)
    }

    fn of_list(_: &Array<'_>) -> Result<Self, ConfigError> {
        Ok(Self)
    }

    fn of_table(_: &Table<'_>) -> Result<Self, ConfigError> {
        Ok(Self)
    }
}

impl<T: Serialize> Serialize for Located<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.value.serialize(serializer)
    }
}

impl Form for String {
    const EXPECTED: &'static str = "a string";
    const EXPECTED_LIST: &'static str = "a list of strings";

    fn of_text(text: &str) -> Result<Self, String> {
        Ok(text.into())
    }
}

impl Form for bool {
    const EXPECTED: &'static str = "`true` or `false`";

    fn of_boolean(is_on: bool) -> Result<Self, String> {
        Ok(is_on)
    }
}

impl<T: Form> Form for List<T> {
    const EXPECTED: &'static str = T::EXPECTED_LIST;

    fn of_list(list: &Array<'_>) -> Result<Self, ConfigError> {
        let mut items = Self::new();
        for item in list.value.iter() {
            items.push(located(item)?);
        }
        Ok(items)
    }
}

/// A TOML table whose keys the user chooses, in the order in which they were written.
#[derive(Clone)]
pub struct Entries<T>(pub Vec<(Text, Located<T>)>);

impl<T: Form> Form for Entries<T> {
    const EXPECTED: &'static str = "a table";

    fn of_table(table: &Table<'_>) -> Result<Self, ConfigError> {
        let mut entries = Vec::new();
        for (name, value) in table.value {
            let name = Place::File(name.span()).holding(name.get_ref().to_string());
            entries.push((name, located(value)?));
        }
        entries.sort_by_key(|(name, _)| name.place.span().start);
        Ok(Self(entries))
    }
}

impl<T: Serialize> Serialize for Entries<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(self.0.iter().map(|(name, value)| (&name.value, value)))
    }
}

impl<T: Debug> Debug for Entries<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_map().entries(self.0.iter().map(|(name, value)| (&name.value, value))).finish()
    }
}

/// A string or a number, or a list of them.
#[derive(Clone, Debug, Serialize)]
#[serde(untagged)]
pub enum OneOrMore<T> {
    /// A value without brackets.
    One(T),
    /// A list.
    More(List<T>),
}

impl<T: Form> Form for OneOrMore<T> {
    const EXPECTED: &'static str = T::EXPECTED;

    fn of_text(text: &str) -> Result<Self, String> {
        T::of_text(text).map(Self::One)
    }

    fn of_number(number: Number) -> Result<Self, String> {
        T::of_number(number).map(Self::One)
    }

    fn of_list(list: &Array<'_>) -> Result<Self, ConfigError> {
        Form::of_list(list).map(Self::More)
    }
}

impl<T: Clone> Located<OneOrMore<T>> {
    /// Returns it as a list.
    pub fn to_list(&self) -> Located<List<T>> {
        self.place.holding(match &self.value {
            OneOrMore::One(value) => vec![self.place.holding(value.clone())],
            OneOrMore::More(list) => list.clone(),
        })
    }
}

/// Returns the strings of a key, or none if it is not set.
///
/// # Errors
///
/// If the key has an empty list, which would only look like a restriction.
pub fn strings(key: Option<&Located<OneOrMore<String>>>) -> Result<Vec<Text>, ConfigError> {
    let Some(key) = key else { return Ok(Vec::new()) };
    let list = key.to_list();
    if list.value.is_empty() {
        return Err(list.error("expected at least one string"));
    }
    Ok(list.value)
}
