//! The example scenarios, which are inside the program.
//!
//! `example:disk/wiped` and `example:wiped` name the same scenario, `example:disk` names its group, and
//! `example:all` names every example. A file with such a path comes first.

use crate::bundle::Bundle;
use crate::edition::quoted_program;
use crate::node_check;
use seaworthy_record::text::diagnostics::did_you_mean;
use std::path::{Path, PathBuf};

/// What an argument begins with to name an example, or a group of them.
const PREFIX: &str = "example:";

/// The argument for all examples.
pub(crate) const ALL: &str = "example:all";

/// Returns the name after [`PREFIX`], unless a file has that path.
fn name_in(path: &Path) -> Option<&str> {
    let name = path.to_str()?.strip_prefix(PREFIX)?;
    if path.symlink_metadata().is_ok() {
        return None;
    }
    Some(name.trim_end_matches('/').trim_end_matches(".json"))
}

/// Returns whether an argument is meant to name an example.
pub(crate) fn is_example(path: &Path) -> bool {
    name_in(path).is_some()
}

/// Returns the examples of the group that an argument names, such as `example:mit`, if it names one.
pub(crate) fn group(path: &Path) -> Vec<PathBuf> {
    let Some(group) = name_in(path) else { return Vec::new() };
    let is_in =
        |name: &str| group == "all" || name.strip_prefix(group).is_some_and(|rest| rest.starts_with('/'));
    Bundle::installed()
        .examples
        .iter()
        .filter(|(name, _)| is_in(name))
        .map(|(name, _)| format!("{PREFIX}{name}").into())
        .collect()
}

/// Returns the text of the example that an argument names, or `None` if it names a file.
pub(crate) fn example(path: &Path) -> Option<Result<String, String>> {
    let wanted = name_in(path)?;
    if let Some(step) = node_check::example(wanted) {
        return Some(Ok(step));
    }
    let is_it = |name: &str| name == wanted || name.rsplit('/').next() == Some(wanted);
    let examples = Bundle::installed().examples;
    let found = examples
        .iter()
        .find(|(name, _)| *name == wanted)
        .or_else(|| examples.iter().find(|(name, _)| is_it(name)));
    Some(found.map(|(_, text)| text.to_string()).ok_or_else(|| {
        if !group(path).is_empty() {
            return "this is a group of examples, expected one scenario".to_string();
        }
        let similar = did_you_mean(wanted, examples.iter().map(|(name, _)| *name));
        format!("there is no such example{similar}\ntry: {} list {ALL}", quoted_program())
    }))
}
