//! What a scenario remembers of its written form, so that reports can refer to that form.

use super::UnusedKeys;
use crate::steps::Step;
use std::sync::Arc;

/// The written form of a scenario. No run depends on it.
#[derive(Clone, Default)]
pub struct Source {
    /// The file, if the scenario was loaded from one.
    pub(crate) file: Option<Arc<SourceFile>>,
    /// The misleading nulls, if its text has any.
    pub(crate) nulls: Option<Arc<Nulls>>,
    /// The keys that were removed or replaced to fit the scenario to an implementation.
    pub removed_keys: UnusedKeys,
}

/// The file that a scenario was read from, with the name and the steps that it had then.
pub(crate) struct SourceFile {
    pub(crate) path: String,
    pub(crate) text: String,
    pub(crate) name: String,
    pub(crate) steps: Vec<Step>,
}

/// The misleading nulls of the text that a scenario was read from, with the steps that it had then.
pub(crate) struct Nulls {
    pub(crate) steps: Vec<Step>,
    pub(crate) found: Vec<NullField>,
}

/// A field that is `null` in a file, and checks nothing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NullField {
    /// The path of its step: `steps[3].then[0]`.
    pub step: String,
    /// The name of the field.
    pub field: &'static str,
    /// What to write instead.
    pub advice: &'static str,
}
