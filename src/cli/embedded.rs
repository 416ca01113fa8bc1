//! The example scenarios and the manual, which are inside the program. `seaworthy manual`.

use crate::cli::output::Output;
use crate::cli::run::program;
use crate::cli::{Exit, Failure, check_node};
use crate::report::quoted;
use crate::text::diagnostics::did_you_mean;
use crate::text::escaped;
use std::path::{Path, PathBuf};

/// The name and the text of each file. A name is a path without its first directory and its extension.
type Files = &'static [(&'static str, &'static str)];

const EXAMPLES: Files = include!(concat!(env!("OUT_DIR"), "/scenarios.rs"));
const PAGES: Files = include!(concat!(env!("OUT_DIR"), "/docs.rs"));

/// What an argument begins with to name an example, or a group of them.
const PREFIX: &str = "example:";

/// The argument for all examples.
pub(crate) const ALL: &str = "example:all";

/// Returns the name after [`PREFIX`], unless a file has that path.
fn name_in(path: &Path) -> Option<&str> {
    let name = path.to_str()?.strip_prefix(PREFIX).filter(|_| path.symlink_metadata().is_err())?;
    Some(name.trim_end_matches('/').trim_end_matches(".json"))
}

/// Returns whether an argument is meant to name an example.
pub(crate) fn is_example(path: &Path) -> bool {
    name_in(path).is_some()
}

/// Returns the examples of the group that an argument names, such as `example:mit`; none if it names no group.
pub(crate) fn group(path: &Path) -> Vec<PathBuf> {
    let Some(group) = name_in(path) else { return Vec::new() };
    let is_in =
        |name: &str| group == "all" || name.strip_prefix(group).is_some_and(|rest| rest.starts_with('/'));
    EXAMPLES
        .iter()
        .filter(|(name, _)| is_in(name))
        .map(|(name, _)| format!("{PREFIX}{name}").into())
        .collect()
}

/// Returns the text of the example that an argument names, or `None` if it names a file.
pub(crate) fn example(path: &Path) -> Option<Result<String, String>> {
    let wanted = name_in(path)?;
    if let Some(step) = check_node::example(wanted) {
        return Some(Ok(step));
    }
    let is_it = |name: &str| name == wanted || name.rsplit('/').next() == Some(wanted);
    let found = EXAMPLES
        .iter()
        .find(|(name, _)| *name == wanted)
        .or_else(|| EXAMPLES.iter().find(|(name, _)| is_it(name)));
    Some(found.map(|(_, text)| text.to_string()).ok_or_else(|| {
        if !group(path).is_empty() {
            return "this is a group of examples, expected one scenario".to_string();
        }
        let similar = did_you_mean(wanted, EXAMPLES.iter().map(|(name, _)| *name));
        format!("there is no such example{similar}\ntry: {} list {ALL}", quoted(&program()))
    }))
}

/// Prints a page of the manual, or its index.
pub(crate) fn manual(page: Option<&str>, output: &mut Output) -> Result<Exit, Failure> {
    let pages = || PAGES.iter().filter(|(name, _)| *name != "README");
    let Some(page) = page else {
        for (name, text) in pages() {
            output.line(&format!(
                "{name:<30} {}",
                text.lines().next().unwrap_or_default().trim_start_matches("# ")
            ))?;
        }
        output.next(&format!("{} manual tutorial", quoted(&program())))?;
        return Ok(Exit::Clean);
    };
    // Pages link to each other by the names of their files.
    let wanted = page.split('#').next().unwrap_or(page).trim_start_matches("docs/").trim_end_matches(".md");
    let Some((_, text)) = PAGES.iter().find(|(name, _)| *name == wanted) else {
        let similar = did_you_mean(wanted, pages().map(|(name, _)| *name));
        return Err(Failure::new(
            Exit::Usage,
            format!("the manual has no page `{}`{similar}", escaped(page)),
        ));
    };
    let link = |text: String, (name, _): &(&str, _)| {
        text.replace(&format!("]({name}.md"), &format!("](seaworthy manual {name}"))
    };
    output.raw(PAGES.iter().fold((*text).to_string(), link).as_bytes())?;
    Ok(Exit::Clean)
}
