//! The overlay of a build: the files that Go sees in place of those on the disk.

use super::Build;
use super::modules::Overlay;
use serde_json::json;
use std::fs;
use std::path::{Path, PathBuf};

impl Build<'_> {
    /// Adds files, and saves the overlay.
    pub(super) fn add(&mut self, files: Overlay) -> Result<(), String> {
        for (path, text) in files {
            self.write(&path, &text)?;
        }
        self.save_overlay()
    }

    /// Gives a file this text.
    pub(super) fn write(&mut self, path: &Path, text: &str) -> Result<(), String> {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        let copy = self.scratch.path().join(format!("{}-{name}", self.copies));
        self.copies += 1;

        fs::write(&copy, text).map_err(|error| self.cache.unusable(&error))?;
        self.overlay.insert(path.into(), copy);
        Ok(())
    }

    /// Gives a file the contents of another.
    pub(super) fn link(&mut self, path: &Path, other: &Path) {
        self.overlay.insert(path.into(), self.on_disk(other));
    }

    /// Leaves a file out.
    pub(super) fn hide(&mut self, path: &Path) {
        self.overlay.insert(path.into(), PathBuf::new());
    }

    /// Returns the text that Go sees in a file.
    pub(super) fn read(&self, path: &Path) -> Result<String, String> {
        super::modules::read(&self.on_disk(path))
    }

    /// Returns the file that has that text.
    pub(super) fn on_disk(&self, path: &Path) -> PathBuf {
        self.overlay.get(path).map_or(path, PathBuf::as_path).into()
    }

    pub(super) fn overlay_file(&self) -> PathBuf {
        self.scratch.path().join("overlay.json")
    }

    /// Lets the next commands of Go see all changes so far.
    pub(super) fn save_overlay(&self) -> Result<(), String> {
        let entry = |(path, copy): (&PathBuf, &PathBuf)| {
            (path.to_string_lossy().into(), json!(copy.to_string_lossy()))
        };
        let table: serde_json::Map<_, _> = self.overlay.iter().map(entry).collect();
        let text = json!({ "Replace": table }).to_string();
        fs::write(self.overlay_file(), text).map_err(|error| self.cache.unusable(&error))
    }
}
