//! Finds the files that a snapshot has changed. If a broken rule names them, Seaworthy's report shows their
//! lost operations, and not a harmless loss in the log.

use seaworthy_library::parts::process::DIRECTORY;
use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::time::SystemTime;

/// The most files that a report names.
const NAMES_MAX: usize = 8;

/// The size and the time of each file of the stores.
#[derive(Default)]
pub(crate) struct Listing(BTreeMap<String, (u64, Option<SystemTime>)>);

impl Listing {
    pub(crate) fn now() -> Self {
        let mut listing = Self::default();
        listing.add(Path::new(DIRECTORY));
        listing
    }

    /// Skips what it cannot read, because another thread may remove a file meanwhile.
    fn add(&mut self, directory: &Path) {
        for entry in fs::read_dir(directory).into_iter().flatten().flatten() {
            let Ok(status) = entry.metadata() else { continue };
            if status.is_dir() {
                self.add(&entry.path());
            } else {
                self.0.insert(entry.path().display().to_string(), (status.len(), status.modified().ok()));
            }
        }
    }

    /// Names the files that are new or have changed since this listing.
    pub(super) fn changes(&self) -> String {
        let now = Self::now().0;
        let changed = now.iter().filter(|(path, status)| self.0.get(*path) != Some(status));
        let names = Vec::from_iter(changed.take(NAMES_MAX).map(|(path, _)| path.as_str()));
        if names.is_empty() { "no file".into() } else { names.join(", ") }
    }
}
