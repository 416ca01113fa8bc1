//! Gives a client in Python the packages of a virtual environment.
//!
//! The machine sees only `site-packages`. The scripts and settings of the environment contain real paths, on
//! which no run may depend.

use super::mounts::{Located, Mounts};
use crate::installation::NAMED;
use seaworthy_record::text::escaped;
use seaworthy_server::{ServerError, Template};
use std::fs;
use std::path::Path;

const PACKAGES: &str = "site-packages";

/// Mounts the packages for the program of a client, and returns their path on the machine.
pub(super) fn add(
    written: &Template,
    program: &Located,
    mounts: &mut Mounts<'_>,
) -> Result<String, ServerError> {
    let entries = fs::read_dir(mounts.existing(written)?.join("lib")).into_iter().flatten().flatten();
    let folders = entries.filter_map(|entry| entry.path().join(PACKAGES).canonicalize().ok());
    let mut folders: Vec<_> = folders.collect();
    folders.dedup();
    let [packages] = folders.as_slice() else {
        return Err(written.error(format!(
            "expected a virtual environment, with one folder lib/python3.N/{PACKAGES}\n\
             create it with `python3 -m venv`"
        )));
    };

    let interpreter = program.real.as_ref().and_then(|real| real.canonicalize().ok());
    if let Some(runs) = interpreter.as_deref().and_then(versioned_name)
        && let Some(needed) = packages.parent().and_then(versioned_name)
        && runs != needed
    {
        return Err(written.error(format!(
            "this environment is for {needed}, but the client runs {runs}\ncreate it with {runs}"
        )));
    }

    let mounted = mounts.add(format!("{NAMED}/{PACKAGES}"), packages.clone());
    mounted.map(|located| located.path).map_err(|why| written.error(why.to_string()))
}

/// Returns the last name of a path for a message, if it is one such as `python3.11`.
fn versioned_name(path: &Path) -> Option<String> {
    let name = path.file_name()?.to_str()?;
    name.starts_with("python3.").then(|| escaped(name))
}
