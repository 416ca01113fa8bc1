//! Reads the key `files`: the path of each configuration file, with its text or a table.

use super::{entries, template};
use crate::config::values::{SpannedError, Text, Value, boolean, expected, fields, string};
use crate::{ResolvedConfig, Template};

const KEYS: [&str; 3] = ["text", "mode", "writable"];

struct File {
    text: Template,
    mode: Option<u16>,
    is_writable: bool,
}

/// Adds the files to a server that has the keys of its program already.
pub(super) fn read(value: Option<&Value<'_>>, server: &mut ResolvedConfig) -> Result<(), SpannedError> {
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

    for (path, File { text, mode, is_writable }) in entries(value, check_path, file)? {
        let path = from_root(&path);
        if let Some(native) = &mut server.native {
            native.file_options.modes.extend(mode.map(|mode| (path.clone(), mode)));
            if is_writable {
                native.file_options.writable.push(path.clone());
            }
        } else if mode.is_some() || is_writable {
            return Err((
                text.span,
                "`mode` and `writable` need a `program` in place of `server`".to_string(),
            ));
        }
        server.files.push((path, text));
    }
    Ok(())
}

fn file(value: &Value<'_>) -> Result<File, SpannedError> {
    let Some(table) = value.get_ref().as_table() else {
        return Ok(File { text: template(value)?, mode: None, is_writable: false });
    };
    if !KEYS.iter().any(|key| table.contains_key(*key)) {
        return Err(expected(value, "a string, and quotes around a path with a dot"));
    }

    let [text, mode, writable] = fields(table, KEYS)?;
    let text = text.ok_or_else(|| (value.span(), "this file has no `text`".to_string()))?;
    Ok(File {
        text: template(text)?,
        mode: mode.map(permissions).transpose()?,
        is_writable: writable.map(boolean).transpose()?.unwrap_or(false),
    })
}

fn permissions(value: &Value<'_>) -> Result<u16, SpannedError> {
    let Text { span, text } = string(value)?;
    // The only user owns the file, and must be able to read it.
    let mode = u16::from_str_radix(text, 8).ok().filter(|mode| (0o400..=0o777).contains(mode));
    mode.ok_or_else(|| (span, r#"expected an octal mode from "400" to "777""#.to_string()))
}
