//! Shows the outputs of commands to templates, and notes what a template reads of them.
//!
//! A part of an output in JSON prints as its command has printed it.

use super::SIZE_MAX;
use crate::commands::NamedTexts;
use core::fmt;
use minijinja::value::{Enumerator, Kwargs, Object, ObjectRepr, StringInput, ValueKind};
use minijinja::{Error, ErrorKind, State, Value, filters};
use seaworthy_record::text::{escaped, short};
use serde_json::value::RawValue;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// The most levels of an output that have parts. This bounds the recursion of filters and comparisons.
const DEPTH_MAX: usize = 128;

/// The most fields that an error lists.
const FIELDS_MAX: usize = 20;

/// The most spaces by which `tojson` indents a level.
const INDENT_MAX: usize = 16;

/// What one evaluation of a template has read.
#[derive(Clone, Debug, Default)]
pub(super) struct Reads {
    /// The first name that the template has asked for in vain. A branch that it skips asks for none.
    pub(super) missing: Option<String>,
    /// Why its last read has given nothing, or nothing with parts.
    pub(super) dead_end: Option<String>,
    /// Whether it has read `true`, `false` or `null`.
    has_literal: bool,
}

/// The variable `outputs`, for one evaluation of one template.
#[derive(Debug)]
pub(super) struct Outputs {
    texts: Arc<NamedTexts>,
    reads: Mutex<Reads>,
}

impl Outputs {
    pub(super) fn new(texts: Arc<NamedTexts>) -> Arc<Self> {
        Arc::new(Self { texts, reads: Mutex::default() })
    }

    pub(super) fn reads(&self) -> MutexGuard<'_, Reads> {
        self.reads.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Converts valid JSON, which a template reads as `path`.
    fn part(self: &Arc<Self>, text: &str, path: String, depth: usize) -> Value {
        let parts = if depth < DEPTH_MAX { Parts::of(text) } else { None };
        let Some(parts) = parts else {
            let mut reads = self.reads();
            reads.has_literal |= matches!(text, "true" | "false" | "null");
            reads.dead_end = Some(format!("`{path}` is `{}`, which has no fields", escaped(&short(text))));
            return scalar(text);
        };

        self.reads().dead_end = None;
        Value::from_object(Document { text: text.into(), parts, path, depth, outputs: self.clone() })
    }
}

impl Object for Outputs {
    fn get_value(self: &Arc<Self>, key: &Value) -> Option<Value> {
        let name = key.as_str()?;
        let Some(text) = self.texts.get(name) else {
            self.reads().missing.get_or_insert_with(|| name.to_string());
            return None;
        };
        if Parts::of(text).is_some() {
            return Some(self.part(text, format!("outputs.{name}"), 0));
        }

        let is_json = serde_json::from_str::<&RawValue>(text).is_ok();
        let what = if is_json { "neither an object nor a list" } else { "not JSON" };
        self.reads().dead_end = Some(format!("the output `{name}` is {what}: `{}`", escaped(&short(text))));
        Some(text.as_str().into())
    }
}

/// The texts of the parts of an object or a list.
#[derive(Debug)]
enum Parts {
    Fields(BTreeMap<String, Box<RawValue>>),
    Items(Vec<Box<RawValue>>),
}

impl Parts {
    fn of(text: &str) -> Option<Self> {
        serde_json::from_str(text)
            .map(Self::Fields)
            .or_else(|_| serde_json::from_str(text).map(Self::Items))
            .ok()
    }
}

/// Continues the path of the object or the list in an error.
impl fmt::Display for Parts {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Items(items) => write!(f, "is a list of length {}", items.len()),
            Self::Fields(fields) if fields.is_empty() => f.write_str("has no fields"),
            Self::Fields(fields) => {
                let names = Vec::from_iter(fields.keys().take(FIELDS_MAX).map(|name| escaped(&short(name))));
                let more = if fields.len() > FIELDS_MAX { ", …" } else { "" };
                write!(f, "has the fields: {}{more}", names.join(", "))
            }
        }
    }
}

/// An object or a list in an output.
#[derive(Debug)]
struct Document {
    text: String,
    parts: Parts,
    path: String,
    depth: usize,
    outputs: Arc<Outputs>,
}

impl Object for Document {
    fn repr(self: &Arc<Self>) -> ObjectRepr {
        match self.parts {
            Parts::Fields(_) => ObjectRepr::Map,
            Parts::Items(_) => ObjectRepr::Seq,
        }
    }

    fn get_value(self: &Arc<Self>, key: &Value) -> Option<Value> {
        let name = escaped(&short(&key.to_string()));
        let (part, step) = match &self.parts {
            Parts::Fields(fields) => (key.as_str().and_then(|name| fields.get(name)), format!(".{name}")),
            Parts::Items(items) => (key.as_usize().and_then(|index| items.get(index)), format!("[{name}]")),
        };
        if part.is_none() {
            self.outputs.reads().dead_end = Some(format!("`{}` {}", self.path, self.parts));
        }
        Some(self.outputs.part(part?.get(), format!("{}{step}", self.path), self.depth + 1))
    }

    fn enumerate(self: &Arc<Self>) -> Enumerator {
        match &self.parts {
            Parts::Fields(fields) => {
                Enumerator::Values(fields.keys().map(|key| key.as_str().into()).collect())
            }
            Parts::Items(items) => Enumerator::Seq(items.len()),
        }
    }

    fn render(self: &Arc<Self>, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

/// Converts JSON without parts. A number that no integer prints becomes a text, which is marked as safe so
/// that `tojson` does not quote it.
fn scalar(text: &str) -> Value {
    let integer = text.parse::<i64>().map(Value::from).or_else(|_| text.parse::<i128>().map(Value::from));
    match (text, integer) {
        ("null", _) => Value::from(()),
        ("true" | "false", _) => Value::from(text == "true"),
        (_, Ok(integer)) if text != "-0" => integer,
        _ => serde_json::from_str::<String>(text)
            .map_or_else(|_| Value::from_safe_string(text.into()), Value::from),
    }
}

/// Returns the text in JSON of a boolean or of none, once the template has read such a part of an output.
/// Those values do not know where they come from.
pub(super) fn literal(state: &State<'_, '_>, value: &Value) -> Option<Value> {
    let text = match value.kind() {
        ValueKind::Bool => value.is_true().to_string(),
        ValueKind::None => "null".to_string(),
        _ => return None,
    };
    let has_literal = state.lookup("outputs")?.downcast_object_ref::<Outputs>()?.reads().has_literal;
    has_literal.then(|| text.into())
}

/// The filter `join`, which prints each [`literal`] as in JSON.
pub(super) fn join(
    state: &mut State<'_, '_>,
    value: &Value,
    joiner: Option<StringInput<'_>>,
    attribute: Option<&str>,
    named: Kwargs,
) -> Result<Value, Error> {
    // The library limits the work on other values, such as a huge range.
    if value.kind() != ValueKind::Seq || value.len() > Some(SIZE_MAX) {
        return filters::join(state, value, joiner, attribute, named);
    }
    let items: Value = value.try_iter()?.map(|item| literal(state, &item).unwrap_or(item)).collect();
    filters::join(state, &items, joiner, attribute, named)
}

/// The filter `tojson`. It keeps the text of an output, and rejects undefined values.
///
/// It quotes a number such as `1.5` inside a list or an object if `indent` is given, or if the template built
/// the value. A template must apply this filter to a boolean or a `null` from an output before it joins the
/// value to a string with `~`.
pub(super) fn to_json(value: &Value, indent: Option<usize>, named: Kwargs) -> Result<String, Error> {
    let indent = indent.or(named.get("indent")?).map(|spaces| spaces.min(INDENT_MAX));
    if value.is_undefined() {
        return Err(ErrorKind::UndefinedError.into());
    }
    if value.is_safe() || (indent.is_none() && value.downcast_object_ref::<Document>().is_some()) {
        return Ok(value.to_string());
    }

    let text = filters::tojson(value, indent.map(Value::from), named)?.to_string();
    if text.len() > SIZE_MAX { Err(ErrorKind::WriteFailure.into()) } else { Ok(text) }
}
