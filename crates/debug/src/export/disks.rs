//! Copies a node's files to the real disk.
//!
//! A server chooses its own file names, so this module takes safe names from `files.rs` and never creates a
//! link.

use crate::files::{self, Item, Kind};
use seaworthy_record::text::short;
use sim_core::disk::tree::Tree;
use std::fs::{self, File};
use std::io::{self, Seek, SeekFrom, Write};
use std::path::{Component, Path};

/// Writes a tree to the directory `name` in a folder. Goes on after an error, and returns the first.
pub(super) fn write(tree: &Tree, folder: &Path, name: &str) -> io::Result<()> {
    let root = folder.join(name);
    fs::create_dir_all(&root)?;

    let mut result = Ok(());
    for item in files::items(tree) {
        let named = |error| io::Error::other(format!("cannot write {name}/{}: {error}", short(&item.path)));
        let written = write_item(&item, &root).map_err(named);
        result = result.and(written);
    }
    result
}

fn write_item(Item { path, kind }: &Item<'_>, root: &Path) -> io::Result<()> {
    let is_inside = Path::new(path).components().all(|part| matches!(part, Component::Normal(_)));
    assert!(is_inside, "a safe path stays within its folder");

    match kind {
        Kind::Directory { .. } => fs::create_dir(root.join(path)),
        // A real link could lead the user's tools out of the folder. No safe name has this suffix.
        Kind::Link(target) => writeln!(File::create_new(root.join(format!("{path}%link")))?, "{target}"),
        Kind::File(bytes) => {
            // Holes stay holes: a server may reserve gigabytes.
            let mut file = File::create_new(root.join(path))?;
            for (offset, part) in bytes.parts() {
                file.seek(SeekFrom::Start(offset))?;
                file.write_all(part)?;
            }
            file.set_len(bytes.size())
        }
    }
}
