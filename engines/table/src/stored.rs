//! Loads a server from the files that were stored with a capsule.

use crate::load::Loaded;
use seaworthy_node::{STORED_COPIES, STORED_LIST_MAX};
use seaworthy_record::text::{escaped, file};
use seaworthy_server::ServerError;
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

#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
fn load_version(manifest: &str, folder: &Path) -> Result<Loaded, ServerError> {
    let manifest = seaworthy_native::Manifest::parse(manifest).map_err(invalid)?;
    let table = crate::named::table_of(&manifest.config)
        .map_err(|(_, why)| invalid(format!("its server configuration is invalid: {why}")))?;
    if table.name == seaworthy_node::BUILTIN {
        return Err(invalid("its server has the name of Seaworthy's own node"));
    }

    let node = seaworthy_native::load_stored(&table, &manifest, folder, crate::load::traps_cpuid())?;
    Ok(Loaded { node, digest: manifest.digest, coverage: None })
}

#[cfg(not(all(target_os = "linux", target_arch = "x86_64")))]
fn load_version(_: &str, _: &Path) -> Result<Loaded, ServerError> {
    Err(crate::load::other_system())
}
