//! The place of a value in a scenario: `steps[3].isolate`.

use core::fmt;
use jsonc_parser::ast::{ObjectProp, Value};
use jsonc_parser::common::{Range, Ranged};

/// A key or an index on the way to a value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Segment {
    Key(String),
    Index(usize),
}

/// The keys and indexes from the document to a value.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Path(pub(crate) Vec<Segment>);

impl fmt::Display for Path {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (position, segment) in self.0.iter().enumerate() {
            match segment {
                Segment::Key(key) if position == 0 => f.write_str(key)?,
                Segment::Key(key) => write!(f, ".{key}")?,
                Segment::Index(index) => write!(f, "[{index}]")?,
            }
        }
        Ok(())
    }
}

/// Returns the other name under which a file may have a field.
fn other_name(field: &str) -> Option<&'static str> {
    match field {
        "of" | "among" | "at" | "node" | "to" | "from" => Some("nodes"),
        "during" => Some("for"),
        _ => None,
    }
}

impl Path {
    /// Returns where the value is in the text (its key, if `at_key`), and its path as written.
    ///
    /// A shorthand leaves out keys, which are skipped: for `steps[0].isolate.nodes[1]`, `{"isolate": [0, 7]}`
    /// has no `nodes`.
    pub(crate) fn locate(&self, root: &Value<'_>, at_key: bool) -> (Range, Self) {
        let mut value = root;
        let mut key = None;
        let mut written = Self::default();
        for segment in &self.0 {
            match (segment, value) {
                (Segment::Key(name), Value::Object(object)) => {
                    let Some(property) = object.get(name).or_else(|| object.get(other_name(name)?)) else {
                        continue;
                    };
                    value = &property.value;
                    key = Some(property);
                    written.0.push(Segment::Key(property.name.as_str().to_owned()));
                }
                (Segment::Index(index), Value::Array(array)) => {
                    let Some(element) = array.elements.get(*index) else { continue };
                    value = element;
                    key = None;
                    written.0.push(segment.clone());
                }
                _ => {}
            }
        }

        match key {
            Some(ObjectProp { name, .. }) if at_key => (name.range(), written),
            _ => (value.range(), written),
        }
    }
}
