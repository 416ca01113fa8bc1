//! An unpacked image, which takes the place of the real system.

use std::path::PathBuf;

/// The usual directories of libraries.
const LIBRARIES: [&str; 7] = [
    "usr/local/lib",
    "usr/lib/x86_64-linux-gnu",
    "lib/x86_64-linux-gnu",
    "usr/lib64",
    "lib64",
    "usr/lib",
    "lib",
];

/// The real directory that a machine sees at `/`.
#[derive(Debug)]
pub struct Root {
    /// Its absolute real path, without links.
    pub real: PathBuf,
}

impl Root {
    /// Returns the real folders in which gdb finds its libraries.
    pub(crate) fn folders_for_gdb(&self) -> Vec<PathBuf> {
        let existing = LIBRARIES.iter().filter_map(|path| self.real.join(path).canonicalize().ok());
        existing.filter(|folder| folder.starts_with(&self.real)).collect()
    }
}
