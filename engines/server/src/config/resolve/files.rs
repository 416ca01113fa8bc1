//! Resolves the key `files`: the path of each configuration file, with its text and its options.

use super::{entries, template};
use crate::config::ResolvedConfig;
use seaworthy_scenario::project::forms::{Entries, Form};
use seaworthy_scenario::project::keys::{File, FileOptions};
use seaworthy_scenario::project::place::{ConfigError, Located};
use seaworthy_scenario::project::scalars::Mode;

/// Adds the files to a server that has the keys of its program already.
pub(super) fn add(
    files: Option<&Located<Entries<File>>>,
    server: &mut ResolvedConfig,
) -> Result<(), ConfigError> {
    let directory = server.native.as_ref().and_then(|native| native.working_directory.clone());
    let from_root = |path: &str| match &directory {
        Some(directory) if !path.starts_with('/') => {
            format!("{directory}/{}", path.strip_prefix("./").unwrap_or(path))
        }
        _ => path.to_string(),
    };

    let mut earlier: Vec<String> = Vec::new();
    let check_path = |path: &str| {
        let whole = from_root(path);
        let path = whole.strip_prefix('/').or_else(|| whole.strip_prefix("./")).unwrap_or(&whole);
        if path.contains(['\0', '{']) || path.split('/').any(|name| matches!(name, "" | "." | "..")) {
            return Err("expected the path of a file, without `..` and without a template");
        }

        let path = format!("{path}/");
        if earlier.iter().any(|other| other.starts_with(&path) || path.starts_with(other)) {
            return Err("another file has this path, or one above or below it");
        }
        earlier.push(path);
        Ok(())
    };

    for (path, file) in entries(files, check_path)? {
        let FileOptions { text, mode, writable } = options(file);
        let text = text.ok_or_else(|| file.error("this file has no `text`"))?;
        let mode = mode.as_ref().map(permissions).transpose()?;
        let is_writable = writable.is_some_and(|writable| writable.value);

        let path = from_root(path);
        if let Some(native) = &mut server.native {
            native.file_options.modes.extend(mode.map(|mode| (path.clone(), mode)));
            if is_writable {
                native.file_options.writable.push(path.clone());
            }
        } else if mode.is_some() || is_writable {
            return Err(text.error("`mode` and `writable` need a `program` in place of `server`"));
        }
        server.files.push((path, template(&text)));
    }
    Ok(())
}

fn options(file: &Located<File>) -> FileOptions {
    match &file.value {
        File::Text(text) => {
            FileOptions { text: Some(file.place.holding(text.clone())), ..FileOptions::default() }
        }
        File::Options(options) => options.clone(),
    }
}

fn permissions(mode: &Located<Mode>) -> Result<u16, ConfigError> {
    // The only user owns the file, and must be able to read it.
    let bits = u16::try_from(mode.value.0).ok().filter(|bits| (0o400..=0o777).contains(bits));
    bits.ok_or_else(|| mode.error(format!("expected {}", Mode::EXPECTED)))
}
