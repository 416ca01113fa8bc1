//! The file operations of a program, and what its crashes kept of them.

use crate::text::many;
use seaworthy_record::record::wording::joined;
use seaworthy_record::record::{
    FileAction, FileOperation, Lookup, ProgramNote, Record, Unsynced, UnsyncedOperation,
};
use seaworthy_record::text::{escaped, time};
use seaworthy_record::violation::Violation;
use sim_core::disk::tree::Survival;
use sim_core::order::sort;
use sim_core::{ProcessId, Stamp};

/// The most errors that are described.
const ERRORS_MAX: usize = 3;

/// Returns the verb of an operation, and the words that follow it.
fn verb_and_object(FileOperation { action, path, .. }: &FileOperation) -> (&'static str, String) {
    match action {
        FileAction::Create => ("create", path.clone()),
        FileAction::MakeDirectory => ("create", format!("the directory {path}")),
        FileAction::Write { offset, bytes } => {
            ("write", format!("{} to {path} at offset {offset}", many(*bytes, "byte")))
        }
        FileAction::Resize(bytes) => ("resize", format!("{path} to {}", many(*bytes, "byte"))),
        FileAction::Rename(to) => ("rename", format!("{path} to {to}")),
        FileAction::Link(to) => ("link", format!("{path} to {to}")),
        FileAction::Remove => ("remove", path.clone()),
        FileAction::Sync => ("sync", path.clone()),
        FileAction::Allocate(bytes) => ("allocate", format!("{} for {path}", many(*bytes, "byte"))),
    }
}

/// Returns an operation as what its node does: "renames /log.new to /log".
pub(crate) fn in_words(operation: &FileOperation) -> String {
    let (verb, object) = verb_and_object(operation);
    format!("{verb}s {object}")
}

/// Returns an operation as what its node means to do: "rename /log.new to /log".
pub(crate) fn to_do(operation: &FileOperation) -> String {
    let (verb, object) = verb_and_object(operation);
    format!("{verb} {object}")
}

/// Returns how a node comes upon a file: "reads /log".
pub(crate) fn lookup_in_words(lookup: Lookup, file: &str) -> String {
    match lookup {
        Lookup::Read => format!("reads {file}"),
        Lookup::Missing => format!("does not find {file}"),
        Lookup::Listing => format!("lists the directory that lacks {file}"),
        Lookup::Leftover => format!("finds {file} again"),
    }
}

/// Returns what a crash did to some operations: "lost 2 file operations and tore 1".
pub(crate) fn losses(all: &[UnsyncedOperation]) -> String {
    let lost = all.iter().filter(|one| one.survival == Survival::Lost).count() as u64;
    let bound = if all.len() >= UnsyncedOperation::LISTED_MAX { "at least " } else { "" };

    let parts = [
        (lost > 0).then(|| format!("lost {bound}{}", many(lost, "file operation"))),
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
    sentence(node, &in_words(operation), operation)
}

fn sentence(node: ProcessId, does: &str, operation: &FileOperation) -> String {
    let at = operation.at.as_ref().map(|at| format!(" ({at})")).unwrap_or_default();
    escaped(&format!("node {node} {does}{at}"))
}

/// Returns an operation that gets a disk error. A failed change has no effect, whereas a sync may have some.
pub(crate) fn attempt(operation: &FileOperation) -> String {
    if operation.action == FileAction::Sync {
        in_words(operation)
    } else {
        format!("tries to {}", to_do(operation))
    }
}

/// Returns a line for each of the last operations that have failed. A program that ignores such an error
/// loses data later.
pub(crate) fn failures(violation: &Violation, lines: &[(Stamp, Record)]) -> Vec<String> {
    let of = |(stamp, record): &(Stamp, Record)| {
        let (node, ProgramNote::FileFailed(operation)) = ProgramNote::of(record)? else { return None };
        let attempt = sentence(node, &attempt(operation), operation);
        let text = format!("{attempt}, and gets a disk error at {}", time(stamp.at.nanos()));
        Some((violation.node == Some(node), stamp.number, text))
    };
    let mut all: Vec<(bool, u64, String)> = lines.iter().filter_map(of).collect();
    sort(&mut all);
    all.drain(all.len().saturating_sub(ERRORS_MAX)..).map(|(.., text)| text).collect()
}
