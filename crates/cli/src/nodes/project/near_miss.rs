//! Recognises a file that was meant to be the project file, and has a slightly different name.
//!
//! Without that file a command would test the built-in node, and pass. Many files have a similar name for a
//! good reason, such as the workflow `seaworthy.yml` or the output `seaworthy.json`, so the contents decide
//! too. A name with a further word, such as `seaworthy-ci.toml` or `seaworthy.toml.bak`, is deliberate.

use super::NAME;
use seaworthy_record::text::diagnostics::is_within_one_typo;
use seaworthy_record::text::file;
use seaworthy_scenario::project::FILE_SIZE_MAX;
use serde_json::{Map, Value};
use std::path::Path;

/// The extensions, besides `toml`, of files that configure something.
const CONFIGURATION: [&str; 6] = ["yaml", "yml", "ini", "cfg", "conf", "config"];

/// The extensions that the output of a command may have too.
const GENERAL: [&str; 3] = ["txt", "json", "jsonc"];

/// Returns the name of the first such file in a directory.
pub(super) fn find(directory: &Path) -> Option<String> {
    let entries = directory.read_dir().ok()?.flatten();
    let names = entries.filter_map(|entry| entry.file_name().into_string().ok());
    names.filter(|name| is_meant(name, directory)).min()
}

fn is_meant(written: &str, directory: &Path) -> bool {
    let name = written.trim_matches(['.', ' ']).to_lowercase();
    // Editors keep their backups under a name with a tilde.
    if !is_similar(&name) || name.ends_with('~') {
        return false;
    }

    let path = directory.join(written);
    if !path.is_file() {
        return false;
    }
    if name == NAME {
        return true;
    }

    let Ok(text) = file::read_text(&path, FILE_SIZE_MAX) else { return false };
    let text = text.trim_start_matches('\u{feff}');
    let has_content = |line: &&str| !line.is_empty() && !line.starts_with('#') && *line != "---";
    match text.lines().map(str::trim).find(has_content) {
        Some(line) => begins_project(line) || is_project_in_json(text),
        None => name.split('.').any(is_for_configuration),
    }
}

fn is_similar(name: &str) -> bool {
    let mut parts = name.split('.');
    let has_stem = parts.next().is_some_and(|stem| is_within_one_typo(stem, "seaworthy"));
    let is_extension = |part| is_for_configuration(part) || GENERAL.contains(&part);
    (has_stem && parts.all(is_extension)) || is_within_one_typo(name, NAME)
}

fn is_for_configuration(extension: &str) -> bool {
    is_within_one_typo(extension, "toml") || CONFIGURATION.contains(&extension)
}

/// Returns whether a line of TOML or YAML has a key that belongs at the top of a project file.
fn begins_project(line: &str) -> bool {
    let key = line.trim_start_matches('[').split_once(['.', ']', '=', ':']);
    key.is_some_and(|(key, _)| matches!(key.trim(), "node" | "nodes" | "accept"))
}

fn is_project_in_json(text: &str) -> bool {
    let Ok(fields) = serde_json::from_str::<Map<String, Value>>(text) else { return false };
    !fields.is_empty() && fields.keys().all(|key| key == "node" || key == "accept")
}
