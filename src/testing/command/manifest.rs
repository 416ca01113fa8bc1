//! Names the test's package, as seen from the folder in which the user has started Cargo.

use crate::testing::environment::variable;
use std::fs::read_to_string;
use std::path::{Path, PathBuf};

/// The most processes between Cargo and the test, such as a runner or proptest's `fork`.
const ANCESTORS_MAX: usize = 4;

/// Returns the value for `-p`. A package may depend on another version of itself, and then needs its version.
/// If that is the same too, only `--manifest-path` can name the package in any checkout.
pub(super) fn package_id(name: String) -> Option<String> {
    let versions = locked_versions(&name).unwrap_or_default();
    if versions.len() <= 1 {
        return Some(name);
    }

    let own = variable("CARGO_PKG_VERSION")?;
    let is_unique = versions.iter().filter(|version| **version == own).count() == 1;
    is_unique.then(|| format!("{name}@{own}"))
}

/// Returns the version of each package with this name in the workspace's lock file.
fn locked_versions(name: &str) -> Option<Vec<String>> {
    const LOCK_FILE: &str = "Cargo.lock";

    let package = PathBuf::from(variable("CARGO_MANIFEST_DIR")?);
    let text = read_to_string(nearest_with(&package, LOCK_FILE)?.join(LOCK_FILE)).ok()?;
    let name_line = format!("name = \"{name}\"");
    let next_lines = text.lines().zip(text.lines().skip(1)).filter(|(line, _)| *line == name_line);
    let versions = next_lines.filter_map(|(_, next)| next.strip_prefix("version = "));
    Some(versions.map(|version| version.trim_matches('"').to_string()).collect())
}

/// Returns the value for `--manifest-path`, unless Cargo finds the package without it. `needs_own_manifest`
/// says that `-p` is not enough for a member of the folder's workspace.
pub(super) fn path_to_name(needs_own_manifest: bool) -> Option<PathBuf> {
    let package = Path::new(&variable("CARGO_MANIFEST_DIR")?).canonicalize().ok()?;
    let folder = folder_of_cargo().or_else(|| variable("PWD").map(PathBuf::from))?.canonicalize().ok()?;

    let found = nearest_with(&folder, "Cargo.toml");
    let is_in_workspace = found.is_some() && found == nearest_with(&package, "Cargo.lock");
    if found == Some(&package) || is_in_workspace && !needs_own_manifest {
        return None;
    }
    Some(relative(&package, &folder).join("Cargo.toml"))
}

/// Returns the working directory of Cargo, on systems with `/proc`. Only shells keep `PWD` up to date.
fn folder_of_cargo() -> Option<PathBuf> {
    let parent = |process: &PathBuf| {
        let status = read_to_string(process.join("status")).ok()?;
        let id = status.lines().find_map(|line| line.strip_prefix("PPid:"))?;
        Some(Path::new("/proc").join(id.trim()))
    };
    let is_cargo = |process: &PathBuf| {
        read_to_string(process.join("comm"))
            .is_ok_and(|name| matches!(name.trim(), "cargo" | "cargo-nextest"))
    };

    let ancestors = core::iter::successors(Some(PathBuf::from("/proc/self")), parent).skip(1);
    ancestors.take(ANCESTORS_MAX).find(is_cargo)?.join("cwd").read_link().ok()
}

/// Returns the first directory at or above `start` that has a file.
fn nearest_with<'a>(start: &'a Path, file: &str) -> Option<&'a Path> {
    start.ancestors().find(|directory| directory.join(file).is_file())
}

/// Returns a path as seen from a folder, so that it is the same in another checkout.
fn relative(path: &Path, folder: &Path) -> PathBuf {
    let mut upwards = PathBuf::new();
    for common in folder.ancestors().filter(|directory| directory.parent().is_some()) {
        if let Ok(rest) = path.strip_prefix(common) {
            return upwards.join(rest);
        }
        upwards.push("..");
    }
    path.to_path_buf()
}
