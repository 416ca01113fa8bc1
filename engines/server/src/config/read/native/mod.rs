//! Reads the keys that only a server with a `program` has. It looks at no other file.

mod hooks;

use super::{Keys, entries, limit, list, template};
use crate::config::values::{SpannedError, Text, Value, expected, string};
use crate::{Command, Folder, NativeConfig, Template};
use toml::de::DeValue;

/// The keys besides `program`.
const KEYS: [&str; 14] = [
    "client",
    "before",
    "folders",
    "client_folders",
    "memory",
    "panics",
    "root",
    "working_directory",
    "user",
    "client_root",
    "client_venv",
    "operator",
    "host",
    "roles",
];

/// The most commands of `before`, and the most folders in a list.
const ITEMS_MAX: usize = 256;

/// Returns `None` if `program` is not set.
pub(super) fn read(keys: Keys<'_>) -> Result<Option<NativeConfig>, SpannedError> {
    let Some(program) = keys.get("program") else {
        return match KEYS.into_iter().find_map(|key| Some((key, keys.get(key)?))) {
            Some((key, value)) => {
                Err((value.span(), format!("`{key}` needs a `program` in place of `server`")))
            }
            None => Ok(None),
        };
    };

    Ok(Some(NativeConfig {
        program: path(program)?,
        before: keys.get("before").map(commands).transpose()?.unwrap_or_default(),
        operator: keys.get("operator").map(hooks::read).transpose()?.unwrap_or_default(),
        folders: keys.get("folders").map(folders).transpose()?.unwrap_or_default(),
        client: keys.get("client").map(client).transpose()?,
        client_folders: keys.get("client_folders").map(folders).transpose()?.unwrap_or_default(),
        root: keys.get("root").map(path).transpose()?,
        client_root: keys.get("client_root").map(path).transpose()?,
        client_venv: keys.get("client_venv").map(path).transpose()?,
        working_directory: keys.get("working_directory").map(working_directory).transpose()?.flatten(),
        user: keys.get("user").map(path).transpose()?,
        file_options: Default::default(),
        memory: keys.get("memory").map(limit).transpose()?,
        catches_panics: keys.get("panics").map(warns).transpose()?.unwrap_or(false),
        text: None,
    }))
}

/// Returns `None` for `/`, which is the default.
fn working_directory(value: &Value<'_>) -> Result<Option<String>, SpannedError> {
    let Text { span, text } = string(value)?;
    if text == "/" {
        return Ok(None);
    }
    let path = text.strip_suffix('/').unwrap_or(text);
    Folder::check_path(path).map_err(|why| (span, why.to_string()))?;
    Ok(Some(path.to_string()))
}

fn warns(value: &Value<'_>) -> Result<bool, SpannedError> {
    match string(value)? {
        Text { text: "fail", .. } => Ok(false),
        Text { text: "warn", .. } => Ok(true),
        Text { span, .. } => Err((span, r#"expected "warn" or "fail""#.to_string())),
    }
}

/// Reads a real path, or the name of a program or a user.
fn path(value: &Value<'_>) -> Result<Template, SpannedError> {
    let Text { span, text } = string(value)?;
    if text.is_empty() || text.contains('\0') || text.contains("{{") || text.contains("{%") {
        return Err((span, "expected a path or a name, without a template".to_string()));
    }
    template(value)
}

fn items<'a>(value: &'a Value<'a>, what: &str) -> Result<&'a [Value<'a>], SpannedError> {
    let items = list(value, what)?;
    if items.len() > ITEMS_MAX {
        return Err((value.span(), format!("expected at most {ITEMS_MAX} items in this list")));
    }
    Ok(items)
}

fn command(value: &Value<'_>) -> Result<Command, SpannedError> {
    const WHAT: &str = r#"a program and its arguments, such as ["mkdir", "-p", "/data"]"#;

    let empty = || (value.span(), format!("expected {WHAT}"));
    let (program, arguments) = items(value, WHAT)?.split_first().ok_or_else(empty)?;
    Ok(Command {
        program: path(program)?,
        arguments: arguments.iter().map(template).collect::<Result<_, _>>()?,
    })
}

fn commands(value: &Value<'_>) -> Result<Vec<Command>, SpannedError> {
    items(value, "a list of commands")?.iter().map(command).collect()
}

fn client(value: &Value<'_>) -> Result<Command, SpannedError> {
    let client = match value.get_ref() {
        DeValue::String(_) => Command { program: path(value)?, arguments: Vec::new() },
        _ => command(value)?,
    };
    if let Some(argument) = client.arguments.iter().find(|argument| argument.text.contains('\0')) {
        return Err((argument.span.clone(), "an argument cannot have a zero byte".to_string()));
    }
    Ok(client)
}

fn folders(value: &Value<'_>) -> Result<Vec<Folder>, SpannedError> {
    const WHAT: &str = r#"a list of real paths, or a table such as { "/opt/kafka" = "vendor/kafka" }"#;

    match value.get_ref() {
        DeValue::Table(_) => {
            let all = entries(Some(value), Folder::check_path, path)?;
            Ok(all.into_iter().map(|(path, real)| Folder { path: Some(path), real }).collect())
        }
        DeValue::Array(_) => {
            items(value, WHAT)?.iter().map(|item| Ok(Folder { path: None, real: path(item)? })).collect()
        }
        _ => Err(expected(value, WHAT)),
    }
}
