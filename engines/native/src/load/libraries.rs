//! Lets a machine see the libraries that a program finds from its own directory, through `$ORIGIN`.
//!
//! Each one is mounted where the loader will look for it. For example, `app/bin/store` runs as `/opt/store`,
//! so with the run path `$ORIGIN/../lib`, `app/lib/libz.so` appears at `/opt/../lib/libz.so`. The other files
//! of that directory stay hidden, because it may be the directory of a build or of the project.

use super::mounts::{Located, Mounts, shown};
use seaworthy_kernel::{Library, Mount};
use seaworthy_server::{ServerError, Template};
use sim_core::small_map::SmallSet;
use std::collections::VecDeque;
use std::path::{Component, Path, PathBuf};

/// A file or a directory, with the paths that the loader would use on the simulated and on the real machine.
#[derive(Clone)]
struct Paths {
    on_machine: PathBuf,
    real: PathBuf,
}

impl Paths {
    fn join(&self, rest: &str) -> Self {
        Self { on_machine: self.on_machine.join(rest), real: self.real.join(rest) }
    }

    /// Replaces `$ORIGIN` at the start of a path with the directory of this file. Other paths give `None`.
    fn expand(&self, path: &str) -> Option<Self> {
        let (first, rest) = path.split_once('/').unwrap_or((path, ""));
        let origin = Self { on_machine: self.on_machine.parent()?.into(), real: self.real.parent()?.into() };
        matches!(first, "$ORIGIN" | "${ORIGIN}").then(|| origin.join(rest.trim_start_matches('/')))
    }
}

/// Mounts the libraries of a program, except where the machine already sees a file of the user.
pub(super) fn add(
    program: &Located,
    written: &Template,
    mounts: &mut Mounts<'_>,
    library: &Library,
) -> Result<(), ServerError> {
    let Some(program) = without_links(program, mounts) else { return Ok(()) };
    for Paths { on_machine, real } in needed_by(program, library) {
        let path = normalized(&on_machine);
        if mounts.in_named(&path).is_some_and(|seen| seen.is_file()) {
            continue;
        }

        let real = real.canonicalize().unwrap_or(real);
        match mounts.libraries.iter().find(|other| normalized(Path::new(&other.path)) == path) {
            None => mounts.libraries.push(Mount { path: on_machine.to_string_lossy().into(), real }),
            Some(other) if library.hash(&other.real).ok() == library.hash(&real).ok() => {}
            Some(other) => {
                return Err(written.error(format!(
                    "this program needs {}, but another one needs {} at the same path on the machine\n\
                     add the folder with this program and its libraries to `{}`",
                    shown(&real),
                    shown(&other.real),
                    mounts.key
                )));
            }
        }
    }
    Ok(())
}

/// Returns the file from which the loader takes `$ORIGIN`, unless it belongs to the system.
fn without_links(program: &Located, mounts: &Mounts<'_>) -> Option<Paths> {
    let named = mounts.in_named(Path::new(&program.path))?;
    let real = named.canonicalize().ok()?;
    let on_machine = if real == named { program.path.clone() } else { mounts.path_of(&real)? };
    Some(Paths { on_machine: on_machine.into(), real })
}

/// Returns the libraries that a program finds through `$ORIGIN`, and those that they find in turn.
fn needed_by(program: Paths, library: &Library) -> Vec<Paths> {
    let mut found = Vec::new();
    // The loader takes each name only once, and goes level by level.
    let mut names = SmallSet::new();
    let mut waiting = VecDeque::from([(program, Vec::new())]);

    while let Some((file, inherited)) = waiting.pop_front() {
        // The check of the program reports a file that cannot be loaded.
        let Some(Ok(image)) = file.real.is_file().then(|| library.image(&file.real)) else { continue };
        let Ok(binary) = &image.binary else { continue };
        let dependencies = binary.dependencies();
        let own = dependencies.run_path.iter().filter_map(|directory| file.expand(directory));
        let directories: Vec<Paths> = own.chain(inherited).collect();

        for name in dependencies.libraries {
            let candidates = if name.contains('/') {
                Vec::from_iter(file.expand(&name))
            } else {
                directories.iter().map(|directory| directory.join(&name)).collect()
            };
            if let Some(needed) = candidates.into_iter().find(|candidate| candidate.real.is_file())
                && names.insert(name)
            {
                found.push(needed.clone());
                waiting.push_back((needed, directories.clone()));
            }
        }
    }
    found
}

/// Returns an absolute path without `..`.
fn normalized(path: &Path) -> PathBuf {
    let mut result = PathBuf::new();
    for part in path.components() {
        if part == Component::ParentDir {
            result.pop();
        } else {
            result.push(part);
        }
    }
    result
}
