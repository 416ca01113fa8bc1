//! Loads a server from the files that were stored with a capsule.

use super::{bare_installation, connect, native_of};
use crate::Loaded;
use crate::stored::Manifest;
use seaworthy_node::{STORED_COPIES, STORED_LIST_MAX};
use seaworthy_record::text::{escaped, file};
use seaworthy_server::config::resolve_stored;
use seaworthy_server::{ServerError, Templates};
use std::path::Path;

/// Loads the server that a `.files` file describes, with its previous version if the run had one. This runs
/// the stored client, so only the user may choose the file.
///
/// # Errors
///
/// If that file or one of its copies is missing, damaged or too large, or this system cannot run programs.
pub fn load_stored(path: &Path) -> Result<Loaded, ServerError> {
    let text = file::read_text(path, STORED_LIST_MAX).map_err(invalid)?;
    let target = if path.is_symlink() { path.canonicalize().ok() } else { None };
    let folder = target.as_deref().unwrap_or(path).with_file_name(STORED_COPIES);

    match Vec::from_iter(text.trim().splitn(3, '\n'))[..] {
        [current, previous] => {
            let current = load_version(current, &folder)?;
            let previous = load_version(previous, &folder)?;
            Ok(Loaded { node: current.node.with_previous(previous.node).map_err(invalid)?, ..current })
        }
        _ => load_version(&text, &folder),
    }
}

fn invalid(error: impl ToString) -> ServerError {
    ServerError::Build(escaped(&error.to_string()))
}

fn load_version(manifest: &str, folder: &Path) -> Result<Loaded, ServerError> {
    let manifest = Manifest::parse(manifest).map_err(invalid)?;
    let config = resolve_stored(&manifest.config)
        .map_err(|error| invalid(format!("its server configuration is invalid: {}", error.message)))?;
    if config.name == seaworthy_node::BUILTIN {
        return Err(invalid("its server has the name of Seaworthy's own node"));
    }

    let (servers, client) = manifest.programs(&config, folder, bare_installation()?).map_err(invalid)?;
    let templates = Templates::checked(&config)?;
    let node = connect(&config, native_of(&config), templates, servers, client, &manifest.digest)?;
    Ok(Loaded { node, digest: manifest.digest, coverage: None })
}
