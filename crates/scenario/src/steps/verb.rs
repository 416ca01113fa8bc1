//! The verb of a step as a value in a file.

use super::{Step, VERBS};
use crate::form::schema;
use serde::de::Error;
use serde::{Deserialize, Deserializer, Serialize};

/// The verb of a step, such as `restart`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Verb(&'static str);

impl Verb {
    /// Returns the verb with this name, if a step has it.
    #[must_use]
    pub fn new(name: &str) -> Option<Self> {
        Step::verbs().find(|verb| *verb == name).map(Self)
    }

    /// Returns its name.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        self.0
    }
}

impl<'de> Deserialize<'de> for Verb {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        // Unlike `String::deserialize`, a visitor lets the reader point at the word.
        struct Name;
        impl serde::de::Visitor<'_> for Name {
            type Value = Verb;

            fn expecting(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
                f.write_str("the verb of a step, such as \"restart\"")
            }

            fn visit_str<E: Error>(self, name: &str) -> Result<Verb, E> {
                Verb::new(name).ok_or_else(|| E::unknown_variant(name, VERBS))
            }
        }
        deserializer.deserialize_str(Name)
    }
}

schema!(inline Verb, { "type": "string", "pattern": format!("^({})$", VERBS.join("|")) });
