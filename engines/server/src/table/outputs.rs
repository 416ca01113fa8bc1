//! Shows the outputs of commands to templates, and notices when a template reads one that is missing.

use crate::commands::NamedTexts;
use crate::server::tree;
use core::fmt;
use minijinja::Value;
use minijinja::value::{Enumerator, Object, ObjectRepr};
use serde_json::Value as Json;
use std::sync::{Arc, OnceLock};

/// The variable `outputs`, for one evaluation of one template.
#[derive(Debug)]
pub(super) struct Outputs {
    pub(super) texts: Arc<NamedTexts>,
    /// The first name that the template has asked for in vain. A branch that it skips asks for none.
    pub(super) missing: Arc<OnceLock<String>>,
}

impl Object for Outputs {
    fn get_value(self: &Arc<Self>, key: &Value) -> Option<Value> {
        let name = key.as_str()?;
        let Some(text) = self.texts.get(name) else {
            self.missing.get_or_init(|| name.to_string());
            return None;
        };

        Some(match serde_json::from_str::<Json>(text) {
            Ok(json) if json.is_object() || json.is_array() => Value::from_object(Document {
                text: text.clone(),
                is_list: json.is_array(),
                parts: value_of(&json),
            }),
            _ => text.as_str().into(),
        })
    }
}

/// An output in JSON. It has fields or items, and prints as its command has printed it.
#[derive(Debug)]
struct Document {
    text: String,
    is_list: bool,
    parts: Value,
}

impl Object for Document {
    fn repr(self: &Arc<Self>) -> ObjectRepr {
        if self.is_list { ObjectRepr::Seq } else { ObjectRepr::Map }
    }

    fn get_value(self: &Arc<Self>, key: &Value) -> Option<Value> {
        self.parts.get_item(key).ok().filter(|part| !part.is_undefined())
    }

    fn enumerate(self: &Arc<Self>) -> Enumerator {
        Enumerator::Values(self.parts.try_iter().into_iter().flatten().collect())
    }

    fn render(self: &Arc<Self>, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

/// Converts JSON, whose parser has bounded its depth. A fraction becomes a text.
fn value_of(json: &Json) -> Value {
    match json {
        Json::Null => Value::from(()),
        Json::Bool(is_true) => Value::from(*is_true),
        Json::Number(number) => match (number.as_i64(), number.as_u64()) {
            (Some(signed), _) => Value::from(signed),
            (None, Some(large)) => Value::from(large),
            (None, None) => Value::from(number.to_string()),
        },
        Json::String(text) => Value::from(text.as_str()),
        Json::Array(items) => items.iter().map(value_of).collect(),
        Json::Object(fields) => {
            tree(fields.iter().map(|(name, field)| (name.clone(), value_of(field)))).into()
        }
    }
}
