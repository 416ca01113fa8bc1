//! The overlay of a build: the files that Go sees in place of those on the disk.

use crate::go_build::cache::Cache;
use crate::go_build::errors::BuildError;
use serde_json::json;
use sim_core::small_map::SmallMap;
use std::fs;
use std::path::{Path, PathBuf};
use tempfile::TempDir;

/// The path and the text of some files for an overlay.
pub type Files = Vec<(PathBuf, String)>;

/// The files that Go sees in place of those on the disk.
pub struct Overlay<'a> {
    /// For each path, the file with its text, or an empty path to leave it out.
    pub replaced: SmallMap<PathBuf, PathBuf>,
    cache: &'a Cache,
    scratch: TempDir,
    /// The number of texts in `scratch`.
    copies: usize,
}

impl<'a> Overlay<'a> {
    /// Creates an empty overlay, with a temporary directory in the cache.
    pub fn new(cache: &'a Cache) -> Result<Self, BuildError> {
        Ok(Self { replaced: SmallMap::new(), cache, scratch: cache.scratch()?, copies: 0 })
    }

    /// Returns that directory. It may take other files of the build.
    pub fn scratch(&self) -> &Path {
        self.scratch.path()
    }

    /// Adds files, and saves the overlay.
    pub fn add(&mut self, files: Files) -> Result<(), BuildError> {
        for (path, text) in files {
            self.write(&path, &text)?;
        }
        self.save()
    }

    /// Gives a file this text.
    pub fn write(&mut self, path: &Path, text: &str) -> Result<(), BuildError> {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        let copy = self.scratch().join(format!("{}-{name}", self.copies));
        self.copies += 1;

        fs::write(&copy, text).map_err(|error| self.cache.unusable(&error))?;
        self.replaced.insert(path.into(), copy);
        Ok(())
    }

    /// Gives a file the contents of another.
    pub fn link(&mut self, path: &Path, other: &Path) {
        self.replaced.insert(path.into(), self.on_disk(other));
    }

    /// Leaves a file out.
    pub fn hide(&mut self, path: &Path) {
        self.replaced.insert(path.into(), PathBuf::new());
    }

    /// Returns the text that Go sees in a file.
    pub fn read(&self, path: &Path) -> Result<String, BuildError> {
        read(&self.on_disk(path))
    }

    /// Returns the file that has that text.
    pub fn on_disk(&self, path: &Path) -> PathBuf {
        self.replaced.get(path).map_or(path, PathBuf::as_path).into()
    }

    /// Returns the argument of Go's flag `-overlay`.
    pub fn file(&self) -> PathBuf {
        self.scratch().join("overlay.json")
    }

    /// Lets the next commands of Go see all changes so far.
    pub fn save(&self) -> Result<(), BuildError> {
        let entry = |(path, copy): (&PathBuf, &PathBuf)| {
            (path.to_string_lossy().into(), json!(copy.to_string_lossy()))
        };
        let mut table = serde_json::Map::new();
        table.extend(self.replaced.iter().map(entry));
        let text = json!({ "Replace": table }).to_string();
        fs::write(self.file(), text).map_err(|error| self.cache.unusable(&error))
    }
}

/// Returns the text of a file on the disk.
pub fn read(path: &Path) -> Result<String, BuildError> {
    let bytes = fs::read(path).map_err(|error| BuildError::File(path.into(), error.to_string()))?;
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}
