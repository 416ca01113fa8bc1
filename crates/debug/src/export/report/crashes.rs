//! Compares the files of a node before and after each time that it goes down.

use crate::files::{self, Kind};
use seaworthy_failure::words::counted;
use seaworthy_view::dump;
use sim_core::disk::tree::{Bytes, Tree};
use sim_core::order::{sort_by_key, sorted_map, sorted_set};
use sim_core::small_map::SmallMap;
use sim_core::{ProcessId, Stamp};

/// The most changed files of a crash that are described, and the most unchanged ones.
const FILES_MAX: usize = 12;

/// The most bytes and lines that are shown of a file, from where it differs.
const EXCERPT_BYTES: u64 = 64;
const EXCERPT_LINES: usize = 4;

/// A power loss, a kill or an exit.
pub(crate) struct Crash {
    pub(crate) node: ProcessId,
    pub(crate) stamp: Stamp,
    /// The exported folder with its files.
    pub(crate) folder: String,
    /// The result of [`compare`].
    pub(crate) changes: Vec<String>,
}

/// Returns lines about the files that differ, and then about the others, which a recovery also finds.
pub(crate) fn compare(before: &Tree, after: &Tree) -> Vec<String> {
    let before = by_path(before);
    let after = by_path(after);
    let mut changed = Vec::new();
    let mut unchanged = Vec::new();

    for path in sorted_set(before.keys().chain(after.keys())) {
        let [old, new] = [before.get(path), after.get(path)];
        let heading = format!("changed: /{path} was {}, and is now {}", in_words(old), in_words(new));
        match (old, new) {
            (Some(Kind::File(old)), Some(Kind::File(new))) => match first_difference(old, new) {
                Some(offset) => {
                    let excerpts = [excerpt("before", old, offset), excerpt("after", new, offset)].concat();
                    changed
                        .push([vec![format!("{heading}; it differs from byte {offset}")], excerpts].concat());
                }
                None => unchanged.push(vec![format!("unchanged: /{path}, {}", counted(old.size(), "byte"))]),
            },
            _ if in_words(old) == in_words(new) => {}
            _ => changed.push(vec![heading]),
        }
    }

    // A file with other contents misleads a recovery more often than a missing one.
    sort_by_key(&mut changed, |lines| lines.len() == 1);
    if changed.is_empty() {
        changed.push(vec!["the files are as the process left them".to_string()]);
    }
    [first_files(&changed, "changed file"), first_files(&unchanged, "unchanged file")].concat()
}

fn by_path(tree: &Tree) -> SmallMap<String, Kind<'_>> {
    sorted_map(files::items(tree).into_iter().map(|item| (item.path, item.kind)))
}

fn first_files(files: &[Vec<String>], noun: &str) -> Vec<String> {
    let (shown, rest) = files.split_at(files.len().min(FILES_MAX));
    let mut lines = shown.concat();
    if !rest.is_empty() {
        lines.push(format!("[{} left out]", counted(rest.len(), noun)));
    }
    lines
}

fn in_words(kind: Option<&Kind<'_>>) -> String {
    match kind {
        None => "missing".to_string(),
        Some(Kind::File(bytes)) => format!("a file of {}", counted(bytes.size(), "byte")),
        Some(Kind::Directory { .. }) => "a directory".to_string(),
        Some(Kind::Link(target)) => format!("a link to {target}"),
    }
}

/// Returns the first offset at which two files differ. It skips their common holes, which may be gigabytes.
fn first_difference(old: &Bytes, new: &Bytes) -> Option<u64> {
    let in_parts = |one: &Bytes, other: &Bytes| {
        one.parts().find_map(|(offset, part)| {
            let theirs = other.read(offset, part.len() as u64);
            let index = part.iter().zip(&theirs).position(|(own, their)| own != their)?;
            Some(offset + index as u64)
        })
    };
    let end = (old.size() != new.size()).then(|| old.size().min(new.size()));
    [in_parts(old, new), in_parts(new, old), end].into_iter().flatten().min()
}

fn excerpt(label: &str, file: &Bytes, offset: u64) -> Vec<String> {
    let lines = dump(&file.read(offset, EXCERPT_BYTES), offset);
    lines.iter().take(EXCERPT_LINES).map(|line| format!("  {label:6} | {line}")).collect()
}
