//! Makes a module of a lab from before Go had modules. Its packages import each other as `labrpc` until 2018,
//! and as `../labrpc` in 2020.

use super::{outlines, sources};
use crate::cache::Cache;
use crate::guest::toolchain::Busy;
use seaworthy_cli::go_build::BuildError;
use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use tempfile::TempDir;

/// The directory of the Raft in the copy.
pub(super) const PACKAGE: &str = "raft";

/// Loops keep the meaning that they had then up to this version of Go.
const MANIFEST: &str = "module lab\ngo 1.21\n";

/// Returns the directory of an imported package, from `root`, if the lab has that package.
fn sibling<'a>(import: &'a str, root: &Path) -> Option<&'a str> {
    let name = import.strip_prefix("../").unwrap_or(import);
    let is_plain = name.split('/').all(|part| !part.is_empty() && !part.starts_with('.'));
    (is_plain && !sources(&root.join(name)).is_empty()).then_some(name)
}

/// Copies the package in `directory`, and those beside it that it needs, into a new module.
pub(super) fn copy(directory: &Path, cache: &Cache, busy: Busy<'_>) -> Result<TempDir, BuildError> {
    let module = cache.scratch()?;
    let write = |path: &Path, text: &str| {
        let path = module.path().join(path);
        let written = fs::create_dir_all(path.with_file_name("")).and_then(|()| fs::write(path, text));
        written.map_err(|error| cache.unusable(&error))
    };
    write(Path::new("go.mod"), MANIFEST)?;

    let root = directory.join("..");
    let mut known = BTreeSet::from([PACKAGE.to_string()]);
    let mut pending = vec![(directory.to_path_buf(), PACKAGE.to_string())];
    while let Some((from, to)) = pending.pop() {
        for ((path, mut text), outline) in sources(&from).into_iter().zip(outlines(&from, cache, busy)?) {
            for import in &outline.imports {
                let Some(name) = sibling(import, &root) else { continue };
                text = text.replace(&format!("\"{import}\""), &format!("\"lab/{name}\""));
                if known.insert(name.to_string()) {
                    pending.push((root.join(name), name.to_string()));
                }
            }
            write(&Path::new(&to).join(path.file_name().unwrap_or_default()), &text)?;
        }
    }
    Ok(module)
}
