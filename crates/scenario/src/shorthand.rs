//! Short forms of values: `"leader"` for `{"nodes": "leader"}`, `"no_leader"` for `{"no_leader": {}}`.
//!
//! A type derives its full form with `#[serde(remote = "Self")]`, which makes the derived readers plain
//! functions; [`shorthand`] or [`tagged`] implement the traits with them. Nothing is buffered, so a reader
//! that tracks positions in the file (`read::located`) can still report them.

use crate::form::read_forms;
use core::marker::PhantomData;
use serde::de::value::{MapAccessDeserializer, MapDeserializer, StrDeserializer};
use serde::de::{DeserializeSeed, EnumAccess, Error, IgnoredAny, MapAccess, VariantAccess, Visitor};
use serde::{Deserialize, Deserializer, forward_to_deserialize_any};

/// Implements `Serialize` and `Deserialize` for a struct with a full form and a short one.
///
/// With `$take`, the short form is also written. Do not add that to a predicate: signatures quote its
/// written text.
macro_rules! shorthand {
    ($type:ident, $expected:literal, $short:ty, |$value:ident| $make:expr) => {
        $crate::shorthand::shorthand!($type, $expected, $short, |$value| $make, |_full| None);
    };
    ($type:ident, $expected:literal, $short:ty, |$value:ident| $make:expr, |$full:ident| $take:expr) => {
        impl serde::Serialize for $type {
            fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                let $full = self;
                let short: Option<&$short> = $take;
                match short {
                    Some(short) => serde::Serialize::serialize(short, serializer),
                    None => <$type>::serialize(self, serializer),
                }
            }
        }

        $crate::form::read_forms!(
            $type,
            $expected,
            number = |number| {
                let number = serde::de::IntoDeserializer::into_deserializer(number);
                <$short as serde::Deserialize>::deserialize(number).map(|$value| $make)
            },
            text = |text| {
                let text = serde::de::IntoDeserializer::into_deserializer(text);
                <$short as serde::Deserialize>::deserialize(text).map(|$value| $make)
            },
            list = |items| <$short as serde::Deserialize>::deserialize(items).map(|$value| $make),
            object = |map| <$type>::deserialize(serde::de::value::MapAccessDeserializer::new(map)),
        );
    };
}

/// Implements `Serialize` and `Deserialize` for an enum whose variants may be written as a bare word.
macro_rules! tagged {
    ($type:ident, $expected:literal) => {
        $crate::shorthand::written_in_full!($type);

        $crate::form::read_forms!(
            $type,
            $expected,
            text = |word| <$type>::deserialize($crate::shorthand::Word::new(word)),
            object = |map| <$type>::deserialize($crate::shorthand::Single::new(map, $expected)),
        );
    };
}

/// Implements `Serialize` with the derived function.
macro_rules! written_in_full {
    ($type:ident) => {
        impl serde::Serialize for $type {
            fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                <$type>::serialize(self, serializer)
            }
        }
    };
}

pub(crate) use {shorthand, tagged, written_in_full};

/// Reads the bare word `w` as `{"w": {}}`, or as the unit variant `w`.
pub(crate) struct Word<'a, E>(&'a str, PhantomData<E>);

impl<'a, E> Word<'a, E> {
    pub(crate) const fn new(word: &'a str) -> Self {
        Self(word, PhantomData)
    }
}

impl<E: Error> Word<'_, E> {
    /// Rewords an error about the empty object, which is not in the file.
    fn reword(&self, error: E) -> E {
        match error.to_string().strip_prefix("found an object: ") {
            Some(expected) => E::custom(format!("`{}` needs a value: {expected}", self.0)),
            None => error,
        }
    }
}

impl<'de, E: Error> Deserializer<'de> for Word<'_, E> {
    type Error = E;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, E> {
        visitor.visit_enum(self)
    }

    forward_to_deserialize_any! {
        bool i8 i16 i32 i64 i128 u8 u16 u32 u64 u128 f32 f64 char str string bytes byte_buf option unit
        unit_struct newtype_struct seq tuple tuple_struct map struct enum identifier ignored_any
    }
}

impl<'de, E: Error> EnumAccess<'de> for Word<'_, E> {
    type Error = E;
    type Variant = Self;

    fn variant_seed<V: DeserializeSeed<'de>>(self, seed: V) -> Result<(V::Value, Self), E> {
        Ok((seed.deserialize(StrDeserializer::new(self.0))?, self))
    }
}

/// The value of a bare word is an empty object.
impl<'de, E: Error> VariantAccess<'de> for Word<'_, E> {
    type Error = E;

    fn unit_variant(self) -> Result<(), E> {
        Ok(())
    }

    fn newtype_variant_seed<T: DeserializeSeed<'de>>(self, seed: T) -> Result<T::Value, E> {
        let nothing = core::iter::empty::<(&str, bool)>();
        seed.deserialize(MapDeserializer::new(nothing)).map_err(|error| self.reword(error))
    }

    fn tuple_variant<V: Visitor<'de>>(self, _: usize, visitor: V) -> Result<V::Value, E> {
        visitor.visit_map(MapDeserializer::new(core::iter::empty::<(&str, bool)>()))
    }

    fn struct_variant<V: Visitor<'de>>(self, _: &'static [&'static str], visitor: V) -> Result<V::Value, E> {
        visitor.visit_map(MapDeserializer::new(core::iter::empty::<(&str, bool)>()))
    }
}

/// Reads an object with exactly one key as the variant with that name.
pub(crate) struct Single<A> {
    map: A,
    expected: &'static str,
}

impl<A> Single<A> {
    pub(crate) const fn new(map: A, expected: &'static str) -> Self {
        Self { map, expected }
    }
}

impl<'de, A: MapAccess<'de>> Deserializer<'de> for Single<A> {
    type Error = A::Error;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, A::Error> {
        visitor.visit_enum(self)
    }

    forward_to_deserialize_any! {
        bool i8 i16 i32 i64 i128 u8 u16 u32 u64 u128 f32 f64 char str string bytes byte_buf option unit
        unit_struct newtype_struct seq tuple tuple_struct map struct enum identifier ignored_any
    }
}

impl<'de, A: MapAccess<'de>> EnumAccess<'de> for Single<A> {
    type Error = A::Error;
    type Variant = Self;

    fn variant_seed<V: DeserializeSeed<'de>>(mut self, seed: V) -> Result<(V::Value, Self), A::Error> {
        match self.map.next_key_seed(seed)? {
            Some(variant) => Ok((variant, self)),
            None => Err(A::Error::custom(format!(
                "an empty object where one key is due: expected {}",
                self.expected
            ))),
        }
    }
}

impl<'de, A: MapAccess<'de>> Single<A> {
    fn end(mut self) -> Result<(), A::Error> {
        while self.map.next_key_seed(NoMore(self.expected))?.is_some() {
            self.map.next_value::<IgnoredAny>()?;
        }
        Ok(())
    }
}

impl<'de, A: MapAccess<'de>> VariantAccess<'de> for Single<A> {
    type Error = A::Error;

    fn unit_variant(mut self) -> Result<(), A::Error> {
        self.map.next_value::<Nothing>()?;
        self.end()
    }

    fn newtype_variant_seed<T: DeserializeSeed<'de>>(mut self, seed: T) -> Result<T::Value, A::Error> {
        let value = self.map.next_value_seed(seed)?;
        self.end()?;
        Ok(value)
    }

    fn tuple_variant<V: Visitor<'de>>(mut self, length: usize, visitor: V) -> Result<V::Value, A::Error> {
        let value = self.map.next_value_seed(Tuple(length, visitor))?;
        self.end()?;
        Ok(value)
    }

    fn struct_variant<V: Visitor<'de>>(
        mut self,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, A::Error> {
        let value = self.map.next_value_seed(Fields(fields, visitor))?;
        self.end()?;
        Ok(value)
    }
}

/// Reads a list for a visitor.
struct Tuple<V>(usize, V);

impl<'de, V: Visitor<'de>> DeserializeSeed<'de> for Tuple<V> {
    type Value = V::Value;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<V::Value, D::Error> {
        deserializer.deserialize_tuple(self.0, self.1)
    }
}

/// Reads an object for a visitor.
struct Fields<V>(&'static [&'static str], V);

impl<'de, V: Visitor<'de>> DeserializeSeed<'de> for Fields<V> {
    type Value = V::Value;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<V::Value, D::Error> {
        deserializer.deserialize_struct("", self.0, self.1)
    }
}

/// Rejects a second key.
struct NoMore(&'static str);

impl<'de> DeserializeSeed<'de> for NoMore {
    type Value = ();

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<(), D::Error> {
        let key = String::deserialize(deserializer)?;
        Err(D::Error::custom(format!(
            "`{key}` is one key too many: expected {}\nput `{key}` inside the braces of the key before it, \
             or into an object of its own",
            self.0
        )))
    }
}

/// The value of a unit variant: `{}` or null.
struct Nothing;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct NoFields {}

read_forms!(
    Nothing,
    "an empty object: it takes no options",
    null = |()| Ok(Nothing),
    object = |map| NoFields::deserialize(MapAccessDeserializer::new(map)).map(|NoFields {}| Nothing),
);

/// An object with one entry, whose key has already been read.
pub(crate) struct KnownVariant<'a, D> {
    key: Option<&'a str>,
    value: Option<D>,
}

impl<'a, D> KnownVariant<'a, D> {
    pub(crate) const fn new(key: &'a str, value: D) -> Self {
        Self { key: Some(key), value: Some(value) }
    }
}

impl<'de, D: Deserializer<'de>> Deserializer<'de> for KnownVariant<'_, D> {
    type Error = D::Error;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, D::Error> {
        visitor.visit_map(self)
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        _: &'static str,
        _: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, D::Error> {
        visitor.visit_enum(Single::new(self, "one key"))
    }

    forward_to_deserialize_any! {
        bool i8 i16 i32 i64 i128 u8 u16 u32 u64 u128 f32 f64 char str string bytes byte_buf option unit
        unit_struct newtype_struct seq tuple tuple_struct map struct identifier ignored_any
    }
}

impl<'de, D: Deserializer<'de>> MapAccess<'de> for KnownVariant<'_, D> {
    type Error = D::Error;

    fn next_key_seed<K: DeserializeSeed<'de>>(&mut self, seed: K) -> Result<Option<K::Value>, D::Error> {
        self.key.take().map(|key| seed.deserialize(StrDeserializer::new(key))).transpose()
    }

    fn next_value_seed<V: DeserializeSeed<'de>>(&mut self, seed: V) -> Result<V::Value, D::Error> {
        seed.deserialize(self.value.take().expect("serde asks for a value once, after its key"))
    }
}
