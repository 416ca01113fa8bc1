//! Finds what a path names, and the path of a file.

use super::calls::Errno;
use sim_core::disk::tree::{Contents, Entry, Inode, Tree};

/// The most bytes of a name.
const NAME_MAX: usize = 255;

/// What a path names.
pub(super) struct ResolvedPath {
    /// Its last name. A path that ends with `.` or `..` has none.
    pub(super) entry: Option<Entry>,
    /// The file or directory, if it exists.
    pub(super) inode: Option<Inode>,
}

impl ResolvedPath {
    /// Follows a path from a directory.
    pub(super) fn at(tree: &Tree, base: Inode, path: &[u8]) -> Result<Self, Errno> {
        let mut found = Self { entry: None, inode: Some(base) };
        for name in path.split(|byte| *byte == b'/') {
            if name.is_empty() && found.inode.is_none() {
                continue;
            }
            let directory = found.existing()?;
            let Contents::Directory(names) = tree.contents(directory) else {
                return Err(Errno::NotDirectory);
            };

            found = match name {
                b"" => found,
                b"." => Self { entry: None, ..found },
                b".." => Self { entry: None, inode: Some(parent(tree, directory).unwrap_or(directory)) },
                _ if name.contains(&0) => return Err(Errno::Invalid),
                _ if name.len() > NAME_MAX => return Err(Errno::NameTooLong),
                _ => Self {
                    entry: Some(Entry { directory, name: name.to_vec() }),
                    inode: names.get(name).copied(),
                },
            };
        }
        Ok(found)
    }

    pub(super) fn existing(&self) -> Result<Inode, Errno> {
        self.inode.ok_or(Errno::NotFound)
    }
}

fn parent(tree: &Tree, inode: Inode) -> Option<Inode> {
    Some(tree.entry_of(inode)?.directory)
}

/// Returns whether `inode` is this directory, or above it.
pub(super) fn leads_to(tree: &Tree, inode: Inode, directory: Inode) -> bool {
    core::iter::successors(Some(directory), |below| parent(tree, *below)).any(|above| above == inode)
}

/// Returns the path of an entry.
pub(super) fn of_entry(tree: &Tree, entry: &Entry) -> String {
    let entries = core::iter::successors(Some(entry.clone()), |below| tree.entry_of(below.directory));
    entries.fold(String::new(), |path, entry| format!("/{}{path}", String::from_utf8_lossy(&entry.name)))
}

/// Returns the path of a file or a directory as it is now.
pub(super) fn of_inode(tree: &Tree, inode: Inode) -> String {
    let without = || if inode == Inode::ROOT { "/" } else { "a removed file" }.to_string();
    tree.entry_of(inode).map_or_else(without, |entry| of_entry(tree, &entry))
}
