//! The files of a program, under names that are safe to print and to create.
//!
//! A server chooses its names, so each byte that could mean something to a terminal or a file system becomes
//! `%` and its number. `disk` and `export` use the same names, and different names stay different.

use seaworthy_record::text::inert;
use sim_core::disk::tree::{Bytes, Contents, Inode, Tree};
use std::collections::BTreeSet;

/// The most bytes of a name that are kept. File systems allow 255, and a name may get two suffixes.
const NAME_MAX: usize = 230;

/// The files in these directories are not on the disk, which has only markers of the simulator there.
const MOUNTS: [&str; 2] = ["/dev/shm", "/proc"];

/// A file, a directory or a link.
pub(super) struct Item<'a> {
    /// Safe names with slashes between them, and no slash at either end.
    pub(super) path: String,
    pub(super) kind: Kind<'a>,
}

pub(super) enum Kind<'a> {
    File(&'a Bytes),
    Directory {
        is_empty: bool,
    },
    /// A symbolic link, with its target as safe text.
    Link(String),
}

/// Returns all that has a name in a tree, sorted by name. A directory comes before its entries.
pub(super) fn items(tree: &Tree) -> Vec<Item<'_>> {
    let mut items = Vec::new();
    let mut seen = BTreeSet::new();
    let mut next = vec![(String::new(), Inode::ROOT)];

    while let Some((path, inode)) = next.pop() {
        let kind = match (tree.contents(inode), &tree.attributes(inode).target) {
            (_, Some(target)) => Kind::Link(inert(&String::from_utf8_lossy(target), false)),
            (Contents::File(bytes), None) => Kind::File(bytes),
            _ if MOUNTS.contains(&path.as_str()) && tree.attributes(inode).is_in_memory => continue,
            (Contents::Directory(entries), None) => {
                // A crash that keeps only some renames could leave a directory within itself.
                if seen.insert(inode) {
                    for (index, (name, entry)) in entries.iter().enumerate().rev() {
                        next.push((format!("{path}/{}", safe_name(name, index)), *entry));
                    }
                }
                Kind::Directory { is_empty: entries.is_empty() }
            }
        };

        if let Some(path) = path.strip_prefix('/') {
            items.push(Item { path: path.to_string(), kind });
        }
    }
    items
}

/// Returns the safe form of the name with this index in its directory.
fn safe_name(name: &[u8], index: usize) -> String {
    let is_special = |c: char| "/\\%".contains(c) || cfg!(windows) && ":*?\"<>|".contains(c);
    let is_only_dots = name.iter().all(|byte| *byte == b'.');
    let is_plain =
        |text: &str| text == text.trim() && !text.contains(is_special) && inert(text, false) == text;
    let encoded = |byte: &u8| match char::from(*byte) {
        c if c.is_ascii_graphic() && !is_special(c) && !is_only_dots => c.to_string(),
        _ => format!("%{byte:02X}"),
    };

    let mut safe = match str::from_utf8(name) {
        Ok(text) if is_plain(text) && !is_only_dots => text.to_string(),
        _ => name.iter().map(encoded).collect(),
    };
    if (1..=NAME_MAX).contains(&safe.len()) {
        return safe;
    }

    while safe.len() > NAME_MAX {
        safe.pop();
    }
    format!("{safe}%~{index}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_is_one_harmless_part_of_a_path() {
        for (name, safe) in [
            ("0001.wal", "0001.wal"),
            (".Zürich 1", ".Zürich 1"),
            ("..", "%2E%2E"),
            ("%2E%2E", "%252E%252E"),
            ("../a\\b", "..%2Fa%5Cb"),
            ("\x1b[2J\n\u{202e}", "%1B[2J%0A%E2%80%AE"),
            ("a ", "a%20"),
            ("", "%~7"),
        ] {
            assert_eq!(safe_name(name.as_bytes(), 7), safe);
        }

        let [one, other] = [0, 1].map(|index| safe_name(&[0xff; 255], index));
        assert!(one != other && one.len() < 250, "{one}");
    }
}
