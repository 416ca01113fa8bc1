//! The real files of a run, and which of them have changed since another run.

use seaworthy_record::record::Hash64;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// A real file that a run has opened or executed, or a real folder that it has listed.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct LoadedFile {
    /// Its path on the simulated machine.
    pub name: String,
    /// The hash of its bytes, or of its names.
    pub hash: Hash64,
}

/// The real files of a run. Two versions of a server may have one path.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct LoadedFiles(BTreeSet<LoadedFile>);

impl LoadedFiles {
    /// Returns whether it has no file.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Adds the files of another run, or of a part of this one.
    pub fn extend(&mut self, files: impl IntoIterator<Item = LoadedFile>) {
        self.0.extend(files);
    }

    /// Returns the files in the order of their names.
    pub fn files(&self) -> impl Iterator<Item = &LoadedFile> {
        self.0.iter()
    }

    /// Returns the names of the files that had other contents in an earlier run.
    ///
    /// A run that takes another way opens other files. So new names count only if no file has changed, and an
    /// earlier name is gone.
    #[must_use]
    pub fn changed_since(&self, earlier: &Self) -> BTreeSet<&str> {
        let names = self.0.iter().filter(|file| !earlier.0.contains(file)).map(|file| file.name.as_str());
        let (edited, new): (BTreeSet<&str>, _) = names.partition(|name| earlier.has_name(name));

        let is_any_gone = earlier.files().any(|file| !self.has_name(&file.name));
        if edited.is_empty() && is_any_gone { new } else { edited }
    }

    fn has_name(&self, name: &str) -> bool {
        self.files().any(|file| file.name == name)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn loaded(files: &[(&str, u64)]) -> LoadedFiles {
        let file = |(name, hash): &(&str, u64)| LoadedFile { name: (*name).to_string(), hash: Hash64(*hash) };
        LoadedFiles(files.iter().map(file).collect())
    }

    #[test]
    fn a_file_has_changed_if_it_has_other_contents_or_replaces_another() {
        let earlier = loaded(&[("libc", 1), ("server", 2), ("server", 3)]);
        let changed = |files| Vec::from_iter(loaded(files).changed_since(&earlier)).join(" ");

        assert_eq!(changed(&[("libc", 1), ("server", 3)]), "");
        assert_eq!(changed(&[("libc", 1), ("server", 2), ("server", 4)]), "server");
        assert_eq!(changed(&[("libc", 1), ("server", 2), ("plugin", 5)]), "");
        assert_eq!(changed(&[("libc", 1), ("server-2", 4)]), "server-2");
        assert_eq!(changed(&[("plugin", 5), ("server", 4)]), "server");
    }
}
