//! Deserializes a syntax tree, and remembers where the first value that does not fit is.
//!
//! Each generic function here is compiled for hundreds of types, so errors are built outside them.

mod fault;
mod variant;

pub(crate) use fault::{Clue, Fault, UNKNOWN_FIELD};
pub(crate) use variant::{KnownVariant, Single, Word};

use crate::path::Segment;
use crate::words::{in_one_line, one_of};
use jsonc_parser::ast::{Array, Object, ObjectProp, Value};
use jsonc_parser::common::{Range, Ranged};
use seaworthy_record::text::short;
use serde::de::value::StrDeserializer;
use serde::de::{DeserializeSeed, Deserializer, Error, MapAccess, SeqAccess, Unexpected, Visitor};
use serde::forward_to_deserialize_any;

/// The name by which the reader of files knows a setting, which is the only number that may have a fraction.
pub(crate) const SETTING: &str = "SettingText";

/// A value of the tree.
pub(crate) struct Located<'t, 'a>(pub(crate) &'t Value<'a>);

/// Describes a value.
pub(crate) fn found(value: &Value<'_>) -> String {
    match value {
        Value::StringLit(text) => format!("the text \"{}\"", in_one_line(&text.value)),
        Value::NumberLit(number) => format!("the number {}", short(number.value)),
        Value::BooleanLit(truth) => truth.value.to_string(),
        Value::Object(_) => "an object".to_owned(),
        Value::Array(_) => "a list".to_owned(),
        Value::NullKeyword(_) => "null".to_owned(),
    }
}

impl<'de> Deserializer<'de> for Located<'_, '_> {
    type Error = Fault;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Fault> {
        let range = self.0.range();
        let result = match self.0 {
            Value::StringLit(text) => visitor.visit_str(&text.value),
            Value::NumberLit(number) => match (number.value.parse::<u64>(), number.value.parse::<i64>()) {
                (Ok(number), _) => visitor.visit_u64(number),
                (_, Ok(number)) => visitor.visit_i64(number),
                _ => Err(Fault::invalid_type(Unexpected::Other(&found(self.0)), &visitor)),
            },
            Value::BooleanLit(truth) => visitor.visit_bool(truth.value),
            Value::Object(object) => visitor.visit_map(Entries::new(object)),
            Value::Array(array) => whole_list(array, visitor),
            Value::NullKeyword(_) => visitor.visit_unit(),
        };
        result.map_err(|fault| fault.at(range))
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Fault> {
        match self.0 {
            Value::NullKeyword(_) => visitor.visit_none(),
            _ => visitor.visit_some(self),
        }
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(
        self,
        name: &'static str,
        visitor: V,
    ) -> Result<V::Value, Fault> {
        if let (SETTING, Value::NumberLit(number)) = (name, self.0)
            && let Ok(number) = number.value.parse::<serde_json::Number>()
        {
            return visitor.visit_str(&number.to_string());
        }
        visitor.visit_newtype_struct(self)
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        _: &'static str,
        variants: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Fault> {
        let range = self.0.range();
        let result = match self.0 {
            Value::StringLit(text) => visitor.visit_enum(Word::new(&text.value)),
            Value::Object(object) => visitor.visit_enum(Single::new(Entries::new(object), "one key")),
            Value::NumberLit(_) | Value::BooleanLit(_) | Value::Array(_) | Value::NullKeyword(_) => {
                let mut fault =
                    Fault::custom(format!("found {}: expected {}", found(self.0), one_of(variants)));
                fault.clue = Clue::Words(variants);
                Err(fault)
            }
        };
        result.map_err(|fault| fault.at(range))
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        _: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Fault> {
        match self.0 {
            // Derived readers would accept a list of the fields in order, which is always a mistake.
            Value::Array(array) => Err(Fault::invalid_type(Unexpected::Seq, &visitor).at(array.range)),
            _ => self.deserialize_any(visitor),
        }
    }

    forward_to_deserialize_any! {
        bool i8 i16 i32 i64 i128 u8 u16 u32 u64 u128 f32 f64 char str string bytes byte_buf unit unit_struct
        seq tuple tuple_struct map identifier ignored_any
    }
}

/// The value of a bare word. It has the types of a real object and list, so no reader is compiled again.
struct EmptyObject;

const NOWHERE: Range = Range { start: 0, end: 0 };

impl<'de> Deserializer<'de> for EmptyObject {
    type Error = Fault;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Fault> {
        visitor.visit_map(Entries::new(&Object { range: NOWHERE, properties: Vec::new() }))
    }

    fn deserialize_seq<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Fault> {
        whole_list(&Array { range: NOWHERE, elements: Vec::new() }, visitor)
    }

    fn deserialize_tuple<V: Visitor<'de>>(self, _: usize, visitor: V) -> Result<V::Value, Fault> {
        self.deserialize_seq(visitor)
    }

    forward_to_deserialize_any! {
        bool i8 i16 i32 i64 i128 u8 u16 u32 u64 u128 f32 f64 char str string bytes byte_buf option unit
        unit_struct newtype_struct tuple_struct map struct enum identifier ignored_any
    }
}

/// Reads a list to its end: derived readers of two values would ignore a third.
fn whole_list<'de, V: Visitor<'de>>(array: &Array<'_>, visitor: V) -> Result<V::Value, Fault> {
    let mut elements = Elements { array, next: 0 };
    let value = visitor.visit_seq(&mut elements)?;
    match elements.surplus() {
        None => Ok(value),
        Some(fault) => Err(fault),
    }
}

/// The entries of an object.
struct Entries<'t, 'a> {
    object: &'t Object<'a>,
    next: usize,
    value: Option<&'t ObjectProp<'a>>,
}

impl<'t, 'a> Entries<'t, 'a> {
    const fn new(object: &'t Object<'a>) -> Self {
        Self { object, next: 0, value: None }
    }
}

impl<'de> MapAccess<'de> for Entries<'_, '_> {
    type Error = Fault;

    fn next_key_seed<K: DeserializeSeed<'de>>(&mut self, seed: K) -> Result<Option<K::Value>, Fault> {
        let Some(property) = self.object.properties.get(self.next) else {
            return Ok(None);
        };
        self.next += 1;
        self.value = Some(property);
        let key = seed.deserialize(StrDeserializer::new(property.name.as_str()));
        key.map(Some).map_err(|fault: Fault| fault.at(property.name.range()))
    }

    fn next_value_seed<V: DeserializeSeed<'de>>(&mut self, seed: V) -> Result<V::Value, Fault> {
        let property = self.value.take().expect("serde asks for a value after its key");
        seed.deserialize(Located(&property.value)).map_err(|fault| in_property(fault, property))
    }
}

/// Places a fault in the value of a property.
fn in_property(fault: Fault, property: &ObjectProp<'_>) -> Fault {
    fault.at(property.value.range()).within(Segment::Key(property.name.as_str().to_owned()))
}

/// The elements of a list.
struct Elements<'t, 'a> {
    array: &'t Array<'a>,
    next: usize,
}

impl Elements<'_, '_> {
    /// Returns the fault for the first element that has not been read, if there is one.
    fn surplus(&self) -> Option<Fault> {
        let more = self.array.elements.get(self.next)?;
        let found = self.array.elements.len();
        let expected = self.next;

        let mut fault = Fault::custom(format!("found a list of {found} values: expected {expected}"));
        fault.clue = Clue::ShorterList;
        Some(fault.at(more.range()).within(Segment::Index(expected)))
    }
}

impl<'de> SeqAccess<'de> for Elements<'_, '_> {
    type Error = Fault;

    fn next_element_seed<T: DeserializeSeed<'de>>(&mut self, seed: T) -> Result<Option<T::Value>, Fault> {
        let index = self.next;
        let Some(element) = self.array.elements.get(index) else {
            return Ok(None);
        };
        self.next += 1;
        let value = seed.deserialize(Located(element));
        value.map(Some).map_err(|fault| fault.at(element.range()).within(Segment::Index(index)))
    }
}
