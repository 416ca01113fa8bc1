//! The file operations of a program, and what its crashes kept of them.

use crate::text::many;
use seaworthy_checker::record::wording::joined;
use seaworthy_checker::record::{
    FileAction, FileOperation, Lookup, ProgramNote, Record, Unsynced, UnsyncedOperation,
};
use seaworthy_checker::violation::Violation;
use seaworthy_text::{escaped, time};
use sim_core::disk::tree::Survival;
use sim_core::order::sort;
use sim_core::{ProcessId, Stamp};

/// The most errors that are described.
const ERRORS_MAX: usize = 3;

/// Returns an operation as what its node does: "renames /log.new to /log".
pub(crate) fn in_words(FileOperation { action, path, .. }: &FileOperation) -> String {
    match action {
        FileAction::Create => format!("creates {path}"),
        FileAction::MakeDirectory => format!("creates the directory {path}"),
        FileAction::Write { offset, bytes } => {
            format!("writes {} to {path} at offset {offset}", many(*bytes, "byte"))
        }
        FileAction::Resize(bytes) => format!("resizes {path} to {}", many(*bytes, "byte")),
        FileAction::Rename(to) => format!("renames {path} to {to}"),
        FileAction::Link(to) => format!("links {path} to {to}"),
        FileAction::Remove => format!("removes {path}"),
        FileAction::Sync => format!("syncs {path}"),
        FileAction::Allocate(bytes) => format!("allocates {} for {path}", many(*bytes, "byte")),
    }
}

/// Returns how a node comes upon a file: "reads /log".
pub(crate) fn lookup_in_words(lookup: Lookup, file: &str) -> String {
    match lookup {
        Lookup::Read => format!("reads {file}"),
        Lookup::Missing => format!("does not find {file}"),
        Lookup::Listing => format!("lists the directory that lacks {file}"),
    }
}

/// Returns what a crash did to some operations: "lost 2 file operations and tore 1".
pub(crate) fn losses(all: &[UnsyncedOperation]) -> String {
    let lost = all.iter().filter(|one| one.survival == Survival::Lost).count() as u64;

    let parts = [
        (lost > 0).then(|| format!("lost {}", many(lost, "file operation"))),
        all.iter().any(is_torn).then(|| "tore a write".into()),
    ];
    joined(&Vec::<String>::from_iter(parts.into_iter().flatten()))
}

pub(super) const fn is_torn(one: &UnsyncedOperation) -> bool {
    matches!(one.survival, Survival::Torn { .. } | Survival::Sectors { .. })
}

pub(super) fn fate(one: &UnsyncedOperation) -> String {
    let what = match one.survival {
        Survival::Lost => "lost".to_string(),
        Survival::Kept => "kept".to_string(),
        Survival::Sectors { bytes } => format!("torn: {} kept with later writes", many(bytes, "byte")),
        Survival::Torn { bytes, is_padded } => {
            format!("torn: {} kept{}", many(bytes, "byte"), if is_padded { ", then zeros" } else { "" })
        }
    };
    format!("{what}; {}", why_unsynced(one))
}

pub(super) const fn why_unsynced(one: &UnsyncedOperation) -> &'static str {
    match one.why {
        Unsynced::DuringSync => "its sync had not ended",
        Unsynced::BeforeSync => "the crash came before any sync",
        // A message does not explain a tear: any write can tear until its sync ends.
        Unsynced::LateSync if is_torn(one) => "its sync had not ended",
        Unsynced::LateSync => "its sync had not ended, and the node had sent messages before that sync",
        Unsynced::NoSync => "the node sent messages without a sync",
        Unsynced::AfterKill => "the node was killed, and restarted with it still unsynced",
    }
}

/// Returns what a node does, with its line: "node 0 syncs /log (files.go:68)".
pub(super) fn with_line(node: ProcessId, operation: &FileOperation) -> String {
    let at = operation.at.as_ref().map(|at| format!(" ({at})")).unwrap_or_default();
    escaped(&format!("node {node} {}{at}", in_words(operation)))
}

/// Returns a line for each of the last operations that have failed. A program that ignores such an error
/// loses data later.
pub(crate) fn failures(violation: &Violation, lines: &[(Stamp, Record)]) -> Vec<String> {
    let of = |(stamp, record): &(Stamp, Record)| {
        let (node, ProgramNote::FileFailed(operation)) = ProgramNote::of(record)? else { return None };
        let text =
            format!("{}, and gets a disk error at {}", with_line(node, operation), time(stamp.at.nanos()));
        Some((violation.node == Some(node), stamp.number, text))
    };
    let mut all: Vec<(bool, u64, String)> = lines.iter().filter_map(of).collect();
    sort(&mut all);
    all.drain(all.len().saturating_sub(ERRORS_MAX)..).map(|(.., text)| text).collect()
}
