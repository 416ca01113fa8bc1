//! Go modules in temporary directories. The unit tests of the build use this file too.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use tempfile::TempDir;

/// The start of the name of each directory, which a shell or Go could misread.
pub(crate) const PREFIX: &str = "my räft's (v2) @=$x ";

/// A temporary directory.
pub(crate) struct Package(TempDir);

impl Package {
    /// Writes these files, each with its path and its text.
    pub(crate) fn new(files: &[(&str, &str)]) -> Self {
        Self::in_directory(TempDir::with_prefix(PREFIX).expect("there is a temporary directory"), files)
    }

    pub(crate) fn in_directory(directory: TempDir, files: &[(&str, &str)]) -> Self {
        let package = Self(directory);
        for (name, text) in files {
            package.write(name, text);
        }
        package
    }

    pub(crate) fn path(&self) -> &Path {
        self.0.path()
    }

    pub(crate) fn write(&self, name: &str, text: &str) {
        let path = self.path().join(name);
        fs::create_dir_all(path.parent().expect("it is in the directory")).expect("the directory is ours");
        fs::write(path, text).expect("the directory is ours");
    }

    /// Returns all files with their contents.
    pub(crate) fn files(&self) -> BTreeMap<PathBuf, Vec<u8>> {
        let mut files = BTreeMap::new();
        let mut directories = vec![self.path().to_path_buf()];
        while let Some(directory) = directories.pop() {
            for path in
                directory.read_dir().expect("it is ours").map(|entry| entry.expect("it is ours").path())
            {
                files.insert(path.clone(), fs::read(&path).unwrap_or_default());
                if path.is_dir() {
                    directories.push(path);
                }
            }
        }
        files
    }
}
