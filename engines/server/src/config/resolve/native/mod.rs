//! Resolves the keys that only a server with a `program` has.

mod hooks;

use super::{limit, sorted, template};
use crate::config::Template;
use crate::config::native::{Command, Folder, NativeConfig};
use core::fmt::Debug;
use seaworthy_scenario::project::forms::Form;
use seaworthy_scenario::project::keys::{Client, Folders, ServerConfig, Words};
use seaworthy_scenario::project::place::{ConfigError, List, Located, Text};
use seaworthy_scenario::project::scalars::Panics;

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
pub(super) fn resolve(keys: &ServerConfig) -> Result<Option<NativeConfig>, ConfigError> {
    let Some(program) = &keys.program else {
        return match KEYS.into_iter().find_map(|key| Some((key, keys.get(key)?))) {
            Some((key, value)) => Err(value.error(format!("`{key}` needs a `program` in place of `server`"))),
            None => Ok(None),
        };
    };

    Ok(Some(NativeConfig {
        program: path(program)?,
        before: keys.before.as_ref().map(commands).transpose()?.unwrap_or_default(),
        operator: keys.operator.as_ref().map(hooks::resolve).transpose()?.unwrap_or_default(),
        folders: keys.folders.as_ref().map(folders).transpose()?.unwrap_or_default(),
        client: keys.client.as_ref().map(client).transpose()?,
        client_folders: keys.client_folders.as_ref().map(folders).transpose()?.unwrap_or_default(),
        root: keys.root.as_ref().map(path).transpose()?,
        client_root: keys.client_root.as_ref().map(path).transpose()?,
        client_venv: keys.client_venv.as_ref().map(path).transpose()?,
        working_directory: keys.working_directory.as_ref().map(working_directory).transpose()?.flatten(),
        user: keys.user.as_ref().map(path).transpose()?,
        file_options: Default::default(),
        memory: keys.memory.as_ref().map(limit).transpose()?,
        catches_panics: keys.panics.as_ref().is_some_and(|panics| panics.value == Panics::Warn),
        text: None,
    }))
}

/// Returns `None` for `/`, which is the default.
fn working_directory(written: &Text) -> Result<Option<String>, ConfigError> {
    let text = written.value.as_str();
    if text == "/" {
        return Ok(None);
    }
    let path = text.strip_suffix('/').unwrap_or(text);
    Folder::check_path(path).map_err(|why| written.error(why))?;
    Ok(Some(path.to_string()))
}

/// Checks a real path, or the name of a program or a user.
fn path(written: &Text) -> Result<Template, ConfigError> {
    let text = written.value.as_str();
    if text.is_empty() || text.contains('\0') || text.contains("{{") || text.contains("{%") {
        return Err(written.error("expected a path or a name, without a template"));
    }
    Ok(template(written))
}

/// Checks the number of items in a list.
fn check_length<T: Debug>(list: &Located<T>, length: usize) -> Result<(), ConfigError> {
    if length > ITEMS_MAX {
        return Err(list.error(format!("expected at most {ITEMS_MAX} items in this list")));
    }
    Ok(())
}

fn command(written: &Located<Words>) -> Result<Command, ConfigError> {
    let Words(words) = &written.value;
    check_length(written, words.len())?;
    let Some((program, arguments)) = words.split_first() else {
        return Err(written.error(format!("expected {}", Words::EXPECTED)));
    };
    Ok(Command { program: path(program)?, arguments: arguments.iter().map(template).collect() })
}

fn commands(list: &Located<List<Words>>) -> Result<Vec<Command>, ConfigError> {
    check_length(list, list.value.len())?;
    list.value.iter().map(command).collect()
}

fn client(written: &Located<Client>) -> Result<Command, ConfigError> {
    let words = match &written.value {
        Client::Program(program) => Words(vec![written.place.holding(program.clone())]),
        Client::Command(words) => words.clone(),
    };
    if let Some(argument) = words.0.iter().skip(1).find(|argument| argument.value.contains('\0')) {
        return Err(argument.error("an argument cannot have a zero byte"));
    }
    command(&written.place.holding(words))
}

fn folders(written: &Located<Folders>) -> Result<Vec<Folder>, ConfigError> {
    let mut all = Vec::new();
    match &written.value {
        Folders::Placed(entries) => {
            for (on_machine, real) in sorted(entries, Folder::check_path)? {
                all.push(Folder { path: Some(on_machine.into()), real: path(real)? });
            }
        }
        Folders::Real(list) => {
            check_length(written, list.len())?;
            for real in list {
                all.push(Folder { path: None, real: path(real)? });
            }
        }
    }
    Ok(all)
}
