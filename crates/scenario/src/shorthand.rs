//! Short forms of values: `"leader"` for `{"nodes": "leader"}`, `"no_leader"` for `{"no_leader": {}}`.
//!
//! A type derives its full form with `#[serde(remote = "Self")]`, which makes the derived readers plain
//! functions; [`shorthand`] or [`tagged`] implement the traits with them. Nothing is buffered, so a reader
//! that tracks positions in the file (`tree`) can still report them.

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
            text = |word| <$type>::deserialize($crate::tree::Word::new(word)),
            object = |map| <$type>::deserialize($crate::tree::Single::new(map, $expected)),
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
