//! The forms in which TOML can write a value of each type, as serde reads and writes them.
//!
//! Many keys take two forms, such as a string or a list. serde's untagged enums would lose the positions
//! inside a value and could not say what was expected, so a [`Located`] reads its value through [`Form`].

use super::place::{ConfigError, List, Located, Place, Text};
use core::fmt::{self, Debug};
use core::marker::PhantomData;
use serde::de::value::{MapAccessDeserializer, SeqAccessDeserializer};
use serde::de::{Error, MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::Number;
use toml::Spanned;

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

    /// Reads `true` or `false`.
    fn of_boolean(_is_on: bool) -> Result<Self, String> {
        Err(mismatch(Self::EXPECTED, "boolean"))
    }

    /// Reads an array.
    fn of_list<'de, A: SeqAccess<'de>>(_list: A) -> Result<Self, A::Error> {
        Err(Error::custom(mismatch(Self::EXPECTED, "array")))
    }

    /// Reads a TOML table.
    fn of_table<'de, A: MapAccess<'de>>(_table: A) -> Result<Self, A::Error> {
        Err(Error::custom(mismatch(Self::EXPECTED, "table")))
    }
}

/// Returns the message about a value of another type.
pub(super) fn mismatch(expected: &str, found: &str) -> String {
    format!("expected {expected}; this is a TOML {found}")
}

/// Reads a struct that derives `Deserialize`, for its [`Form::of_table`].
pub fn derived<'de, T: Deserialize<'de>, A: MapAccess<'de>>(table: A) -> Result<T, A::Error> {
    T::deserialize(MapAccessDeserializer::new(table))
}

/// Passes a value to the method of its form. The errors of a visitor get the position of that value.
struct FormVisitor<T>(PhantomData<T>);

/// Returns the error for a number that no [`Number`] can hold. `found` is its TOML type.
fn unusable_number<T: Form, E: Error>(found: &str) -> E {
    let takes_numbers = T::of_number(1.into()).is_ok();
    if takes_numbers {
        E::custom(format!("this number is out of range: expected {}", T::EXPECTED))
    } else {
        E::custom(mismatch(T::EXPECTED, found))
    }
}

impl<'de, T: Form> Visitor<'de> for FormVisitor<T> {
    type Value = T;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(T::EXPECTED)
    }

    fn visit_str<E: Error>(self, text: &str) -> Result<T, E> {
        T::of_text(text).map_err(E::custom)
    }

    fn visit_bool<E: Error>(self, is_on: bool) -> Result<T, E> {
        T::of_boolean(is_on).map_err(E::custom)
    }

    fn visit_i64<E: Error>(self, number: i64) -> Result<T, E> {
        T::of_number(number.into()).map_err(E::custom)
    }

    fn visit_u64<E: Error>(self, number: u64) -> Result<T, E> {
        T::of_number(number.into()).map_err(E::custom)
    }

    fn visit_i128<E: Error>(self, _: i128) -> Result<T, E> {
        Err(unusable_number::<T, E>("integer"))
    }

    fn visit_u128<E: Error>(self, _: u128) -> Result<T, E> {
        Err(unusable_number::<T, E>("integer"))
    }

    #[expect(clippy::disallowed_types, reason = "a setting may be a float, which is only printed")]
    fn visit_f64<E: Error>(self, number: f64) -> Result<T, E> {
        let Some(number) = Number::from_f64(number) else { return Err(unusable_number::<T, E>("float")) };
        T::of_number(number).map_err(E::custom)
    }

    fn visit_seq<A: SeqAccess<'de>>(self, list: A) -> Result<T, A::Error> {
        T::of_list(list)
    }

    fn visit_map<A: MapAccess<'de>>(self, table: A) -> Result<T, A::Error> {
        T::of_table(table)
    }
}

/// A value that serde reads through its [`Form`].
struct ByForm<T>(T);

impl<'de, T: Form> Deserialize<'de> for ByForm<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(FormVisitor::<T>(PhantomData)).map(Self)
    }
}

impl<'de, T: Form> Deserialize<'de> for Located<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let spanned = Spanned::<ByForm<T>>::deserialize(deserializer)?;
        let place = Place::File(spanned.span());
        Ok(Self { value: spanned.into_inner().0, place })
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

    fn of_list<'de, A: SeqAccess<'de>>(list: A) -> Result<Self, A::Error> {
        Self::deserialize(SeqAccessDeserializer::new(list))
    }
}

/// A TOML table whose keys the user chooses, in the order in which they were written.
#[derive(Clone)]
pub struct Entries<T>(pub Vec<(Text, Located<T>)>);

impl<T: Form> Form for Entries<T> {
    const EXPECTED: &'static str = "a table";

    fn of_table<'de, A: MapAccess<'de>>(mut table: A) -> Result<Self, A::Error> {
        let mut entries = Vec::new();
        while let Some(entry) = table.next_entry::<Text, Located<T>>()? {
            entries.push(entry);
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

    fn of_list<'de, A: SeqAccess<'de>>(list: A) -> Result<Self, A::Error> {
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
