//! The reader and the schema of values whose JSON form cannot be derived.

pub(crate) use sim_core::text::{read as read_text, with_expected};

/// Implements `Deserialize` from one conversion for each form that a type accepts: `null`, `number`, `text`,
/// `list` or `object`. Any other form is an error that says what was `$expected`.
///
/// `#[serde(untagged)]` would buffer the value, and so lose the position and the reason of an error.
macro_rules! read_forms {
    ($type:ident, $expected:expr, $($form:ident = |$value:pat_param| $convert:expr),+ $(,)?) => {
        impl<'de> serde::Deserialize<'de> for $type {
            fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
                struct Forms;
                impl<'de> serde::de::Visitor<'de> for Forms {
                    type Value = $type;

                    fn expecting(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
                        core::fmt::Display::fmt(&$expected, f)
                    }

                    $($crate::form::read_forms!(@$form $value, $convert);)+
                }
                $crate::form::read_forms!(@method $($form)+)(deserializer, Forms)
            }
        }
    };
    (@method text) => { serde::Deserializer::deserialize_str };
    (@method object) => { serde::Deserializer::deserialize_map };
    (@method $($several:ident)+) => { serde::Deserializer::deserialize_any };
    (@null $value:pat, $convert:expr) => {
        fn visit_unit<E: serde::de::Error>(self) -> Result<Self::Value, E> { $convert }
    };
    (@number $value:pat, $convert:expr) => {
        fn visit_u64<E: serde::de::Error>(self, $value: u64) -> Result<Self::Value, E> { $convert }
    };
    (@text $value:pat, $convert:expr) => {
        fn visit_str<E: serde::de::Error>(self, $value: &str) -> Result<Self::Value, E> { $convert }
    };
    (@list $value:pat, $convert:expr) => {
        fn visit_seq<A: serde::de::SeqAccess<'de>>(self, items: A) -> Result<Self::Value, A::Error> {
            let $value = serde::de::value::SeqAccessDeserializer::new(items);
            $convert
        }
    };
    (@object $value:pat, $convert:expr) => {
        fn visit_map<A: serde::de::MapAccess<'de>>(self, $value: A) -> Result<Self::Value, A::Error> {
            $convert
        }
    };
}

/// Implements `Serialize` with `Display`, and `Deserialize` with `FromStr`.
macro_rules! as_text {
    ($type:ident, $expected:expr) => {
        impl serde::Serialize for $type {
            fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                serializer.collect_str(self)
            }
        }

        impl<'de> serde::Deserialize<'de> for $type {
            fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
                $crate::form::read_text(deserializer, $expected)
            }
        }
    };
}

/// Implements `JsonSchema` in tests, with a JSON object that may use the generator for the schemas of other
/// types. An `inline` type gets no definition of its own.
macro_rules! schema {
    ($type:ident, $json:tt) => {
        $crate::form::schema!($type, |_| $json);
    };
    ($type:ident, |$generator:pat_param| $json:tt) => {
        $crate::form::schema!(@impl $type, false, |$generator| $json);
    };
    (inline $type:ident, $json:tt) => {
        $crate::form::schema!(@impl $type, true, |_| $json);
    };
    (@impl $type:ident, $is_inline:literal, |$generator:pat_param| $json:tt) => {
        #[cfg(test)]
        impl schemars::JsonSchema for $type {
            fn inline_schema() -> bool {
                $is_inline
            }

            fn schema_name() -> std::borrow::Cow<'static, str> {
                stringify!($type).into()
            }

            fn json_schema($generator: &mut schemars::SchemaGenerator) -> schemars::Schema {
                schemars::json_schema!($json)
            }
        }
    };
}

pub(crate) use {as_text, read_forms, schema};
