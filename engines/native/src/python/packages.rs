//! Explains why a Python client may lack a package, although `client_venv` is set.

use crate::installation::Installation;
use seaworthy_record::text::escaped;
use std::path::{Path, PathBuf};

/// The levels of `site-packages` in which it looks for links.
const DEPTH_MAX: usize = 3;

/// Returns the lines of advice about packages, for a client that has ended at its start.
pub(crate) fn advice(installation: &Installation) -> String {
    if installation.library.is_stored() {
        return "of those, it sees only the stored copies".into();
    }

    let is_of_packages = |path: &String| Some(path) == installation.python_path.as_ref();
    let Some(mount) = installation.mounts.iter().find(|mount| is_of_packages(&mount.path)) else {
        return "`client_venv` adds a virtual environment, and `client_root` replaces the system".into();
    };
    let packages = &mount.real;
    let shown = |path: &Path| escaped(&path.strip_prefix(packages).unwrap_or(path).to_string_lossy());
    let mut lines = vec!["of `client_venv`, it sees only `site-packages`".to_string()];

    if packages.ancestors().nth(3).is_some_and(|environment| environment.join("conda-meta").is_dir()) {
        lines.push(
            "conda keeps shared libraries outside that folder: move the environment from `client_venv` to \
             `client_folders`, and begin `client` with its bin/python"
                .into(),
        );
    }
    if let Some(link) = outer_link(packages, packages, DEPTH_MAX) {
        lines.push(format!(
            "{} is a symbolic link that leads out of that folder: install copies, as with \
             `uv pip install --link-mode copy`",
            shown(&link)
        ));
    }
    if let Some(file) = entries(packages).iter().find(|path| names_directory(path)) {
        lines.push(format!(
            "Python does not read {} there: install that package without `pip install -e`",
            shown(file)
        ));
    }
    lines.join("\n")
}

fn entries(directory: &Path) -> Vec<PathBuf> {
    let mut all = Vec::from_iter(directory.read_dir().into_iter().flatten().flatten().map(|it| it.path()));
    all.sort();
    all
}

/// Returns the first link in a directory whose target is neither among the packages nor in the system.
fn outer_link(directory: &Path, packages: &Path, depth: usize) -> Option<PathBuf> {
    let inner_depth = depth.checked_sub(1)?;
    entries(directory).into_iter().find_map(|path| {
        if !path.is_symlink() {
            return outer_link(&path, packages, inner_depth);
        }
        let is_seen =
            path.canonicalize().is_ok_and(|real| real.starts_with(packages) || real.starts_with("/usr"));
        (!is_seen).then_some(path)
    })
}

/// Returns whether a file is that of an editable installation.
fn names_directory(path: &Path) -> bool {
    let is_editable = path.file_name().is_some_and(|name| name.to_string_lossy().starts_with("__editable__"));
    let has_path =
        || std::fs::read_to_string(path).is_ok_and(|text| text.lines().any(|it| it.starts_with('/')));
    path.extension().is_some_and(|extension| extension == "pth") && (is_editable || has_path())
}
