//! Reads a predicate or an operation in place of the field that holds it.
//!
//! `{"committed": "x", "within": "2s"}` stands for `{"that": {"committed": "x"}, "within": "2s"}`. The
//! derived reader of the struct sees only the second form. Nothing is buffered, so errors keep their places.

use crate::tree::KnownVariant;
use crate::words;
use serde::de::value::StrDeserializer;
use serde::de::{DeserializeSeed, Error, MapAccess, Visitor};
use serde::{Deserialize, Deserializer, forward_to_deserialize_any};

/// Implements `Deserialize` for a struct with `#[serde(remote = "Self")]` and an [`InlineField`].
/// The optional `text` makes the struct from a bare word.
macro_rules! with_inline_field {
    ($type:ident, $field:expr, $expected:literal $(, text = |$that:ident| $make:expr)?) => {
        $crate::form::read_forms!(
            $type,
            $expected,
            $(text = |word| {
                let word = serde::de::value::StrDeserializer::new(word);
                serde::Deserialize::deserialize(word).map(|$that| $make)
            },)?
            object = |map| <$type>::deserialize($crate::inline::Inline::new(map, $field)),
        );
    };
}

pub(crate) use with_inline_field;

/// A field whose value is an enum. The name of a variant may stand in its place.
#[derive(Clone, Copy)]
pub(crate) struct InlineField {
    pub(crate) name: &'static str,
    pub(crate) variants: &'static [&'static str],
    /// What a variant is called in errors.
    pub(crate) what: &'static str,
}

/// The entries of an object, in which a variant becomes the field that holds it.
pub(crate) struct Inline<A> {
    map: A,
    keys: Keys,
    /// The variant whose value comes next.
    variant: Option<&'static str>,
}

/// The keys that may come next.
#[derive(Clone, Copy)]
struct Keys {
    inline: InlineField,
    fields: &'static [&'static str],
    has_inline: bool,
}

impl<A> Inline<A> {
    pub(crate) const fn new(map: A, inline: InlineField) -> Self {
        Self { map, keys: Keys { inline, fields: &[], has_inline: false }, variant: None }
    }
}

impl<'de, A: MapAccess<'de>> Deserializer<'de> for Inline<A> {
    type Error = A::Error;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, A::Error> {
        visitor.visit_map(self)
    }

    fn deserialize_struct<V: Visitor<'de>>(
        mut self,
        _: &'static str,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, A::Error> {
        self.keys.fields = fields;
        visitor.visit_map(self)
    }

    forward_to_deserialize_any! {
        bool i8 i16 i32 i64 i128 u8 u16 u32 u64 u128 f32 f64 char str string bytes byte_buf option unit
        unit_struct newtype_struct seq tuple tuple_struct map enum identifier ignored_any
    }
}

impl<'de, A: MapAccess<'de>> MapAccess<'de> for Inline<A> {
    type Error = A::Error;

    fn next_key_seed<K: DeserializeSeed<'de>>(&mut self, seed: K) -> Result<Option<K::Value>, A::Error> {
        let Some(key) = self.map.next_key_seed(self.keys)? else { return Ok(None) };
        let inline = self.keys.inline;
        self.variant = inline.variants.contains(&key).then_some(key);

        let field = if self.variant.is_some() { inline.name } else { key };
        self.keys.has_inline |= field == inline.name;
        seed.deserialize(StrDeserializer::new(field)).map(Some)
    }

    fn next_value_seed<V: DeserializeSeed<'de>>(&mut self, seed: V) -> Result<V::Value, A::Error> {
        match self.variant.take() {
            Some(variant) => self.map.next_value_seed(ValueOf { variant, seed }),
            None => self.map.next_value_seed(seed),
        }
    }
}

impl<'de> DeserializeSeed<'de> for Keys {
    type Value = &'static str;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<&'static str, D::Error> {
        let key = String::deserialize(deserializer)?;
        let InlineField { name, variants, what } = self.inline;
        let Some(&known) = self.fields.iter().chain(variants).find(|known| **known == key) else {
            let is_like = |words| words::best(&key, words).is_some();
            let is_field = self.has_inline || (is_like(self.fields) && !is_like(variants));
            return Err(if is_field {
                D::Error::unknown_field(&key, self.fields)
            } else {
                D::Error::unknown_variant(&key, variants)
            });
        };

        if self.has_inline && (known == name || variants.contains(&known)) {
            return Err(D::Error::custom(format!("`{key}` is one key too many: expected one {what}")));
        }
        Ok(known)
    }
}

/// Reads the value of a variant for the reader of the whole enum.
struct ValueOf<S> {
    variant: &'static str,
    seed: S,
}

impl<'de, S: DeserializeSeed<'de>> DeserializeSeed<'de> for ValueOf<S> {
    type Value = S::Value;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<S::Value, D::Error> {
        self.seed.deserialize(KnownVariant::new(self.variant, deserializer))
    }
}
