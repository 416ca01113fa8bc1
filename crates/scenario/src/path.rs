//! The place of a value in a scenario: `steps[3].isolate`.

use crate::migrate;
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

/// Returns the keys under which a file may have a field, the regular one first.
fn keys_of(field: &str) -> impl Iterator<Item = &str> {
    let others: &[&str] = match field {
        "to" | "from" => &["nodes"],
        _ => migrate::old_keys(field),
    };
    [field].into_iter().chain(others.iter().copied())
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
                    let Some(property) = keys_of(name).find_map(|key| object.get(key)) else {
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
