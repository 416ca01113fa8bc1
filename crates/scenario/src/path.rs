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
                    let property = object.properties.iter().find(|property| property.name.as_str() == name);
                    let Some(property) = property else { continue };
                    value = &property.value;
                    key = Some(property);
                }
                (Segment::Index(index), Value::Array(array)) => {
                    let Some(element) = array.elements.get(*index) else { continue };
                    value = element;
                    key = None;
                }
                _ => continue,
            }
            written.0.push(segment.clone());
        }

        match key {
            Some(ObjectProp { name, .. }) if at_key => (name.range(), written),
            _ => (value.range(), written),
        }
    }
}
