//! The file operations of a program, and what its crashes kept of them.

use super::observed_in;
use crate::text::many;
use core::cmp::Reverse;
use seaworthy_checker::record::wording::joined;
use seaworthy_checker::record::{
    FileAction, FileOperation, Lookup, Observation, ProgramNote, Record, Unsynced, UnsyncedOperation,
    WantedFile,
};
use seaworthy_checker::violation::{Anomaly, Facts, Violation};
use seaworthy_text::{escaped, time, width};
use sim_core::disk::tree::Survival;
use sim_core::order::{set_of, sort, sort_by_key};
use sim_core::{ProcessId, Span, Stamp};

/// The most crashes or errors that are described, and the most operations of a crash.
const CRASHES_MAX: usize = 3;
const OPERATIONS_MAX: usize = 8;

/// The most files that one line names.
const FILES_MAX: usize = 4;

/// How soon a node must die after it has wanted a damaged file, so that even a usual loss is suspect.
const DEATH_DELAY_MAX: Span = Span::from_secs(1);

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

const fn is_torn(one: &UnsyncedOperation) -> bool {
    matches!(one.survival, Survival::Torn { .. } | Survival::Sectors { .. })
}

fn fate(one: &UnsyncedOperation) -> String {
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

const fn why_unsynced(one: &UnsyncedOperation) -> &'static str {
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
fn with_line(node: ProcessId, operation: &FileOperation) -> String {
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
    all.drain(all.len().saturating_sub(CRASHES_MAX)..).map(|(.., text)| text).collect()
}

/// Returns whether one of `all` did more than make a directory, to a file that was not removed again and is
/// more than reserved space.
fn is_lasting(one: &UnsyncedOperation, all: &[UnsyncedOperation]) -> bool {
    let FileOperation { action, path, .. } = &one.operation;
    let of_file = all.iter().map(|other| &other.operation).filter(|other| other.path == *path);
    let has = |is_meant: fn(&FileAction) -> bool| of_file.clone().any(|other| is_meant(&other.action));

    let is_reserve = has(|it| matches!(it, FileAction::Allocate(_)))
        && !has(|it| !matches!(it, FileAction::Create | FileAction::Allocate(_)));
    *action != FileAction::MakeDirectory && !has(|it| *it == FileAction::Remove) && !is_reserve
}

/// Returns whether an operation was torn, or lost although its node had gone on.
fn may_matter(one: &UnsyncedOperation) -> bool {
    is_torn(one) || (one.survival == Survival::Lost && one.why >= Unsynced::LateSync)
}

/// Returns whether a text has the path or the name of a file.
fn names_file(text: &str, path: &str) -> bool {
    let name = path.rsplit('/').next().unwrap_or_default();
    let mut words = text.split(|it: char| !it.is_alphanumeric() && !"._-/".contains(it));

    // A plain word, such as "log", is in many sentences.
    if name.contains(['.', '_', '-']) {
        words.flat_map(|word| word.split('/')).any(|word| word == name)
    } else {
        words.any(|word| word.contains('/') && path.ends_with(word.trim_start_matches('.')))
    }
}

/// Names the files that the sentences about these crashes leave out. Nothing shows which loss did the harm.
pub(crate) fn other_losses(crashes: &[LossyCrash<'_>]) -> Option<String> {
    let suspects = crashes.iter().filter(|crash| crash.is_suspect());
    let damaged = suspects.clone().flat_map(|crash| &crash.relevant).filter(|one| may_matter(one));
    let mut paths = set_of(damaged.map(|one| one.operation.path.as_str()));
    for crash in suspects {
        paths.remove(crash.worst().operation.path.as_str());
    }

    let mut names = Vec::from_iter(paths.iter().take(FILES_MAX).map(|path| escaped(path)));
    if paths.len() > FILES_MAX {
        names.push(many((paths.len() - FILES_MAX) as u64, "more file"));
    }
    let qualifier = if crashes.iter().any(|it| it.wanted.is_some()) { "" } else { "that may be harmless: " };
    (!names.is_empty()).then(|| format!("{qualifier}changes to {} were lost too", joined(&names)))
}

/// What the records say about a crash that has lost or torn file operations.
struct RecordedCrash<'a> {
    node: ProcessId,
    restart: Stamp,
    unsynced: &'a [UnsyncedOperation],
    /// The files that its node has wanted since, in order.
    wanted: Vec<(Stamp, &'a WantedFile)>,
}

impl<'a> RecordedCrash<'a> {
    fn all(lines: &'a [(Stamp, Record)]) -> Vec<Self> {
        let mut crashes: Vec<Self> = Vec::new();
        for (stamp, record) in lines {
            let Some((node, note)) = ProgramNote::of(record) else { continue };
            if let ProgramNote::Unsynced(unsynced) = note {
                crashes.push(Self { node, restart: *stamp, unsynced, wanted: Vec::new() });
            }

            for observation in observed_in(record) {
                if let Observation::Wants(file) = observation
                    && let Some(crash) =
                        crashes.iter_mut().rfind(|it| it.node == node && it.may_have_lost(file))
                {
                    crash.wanted.push((*stamp, file));
                }
            }
        }
        crashes
    }

    /// The record of a crash has only its first operations, so it may lack the one that has damaged a file.
    fn may_have_lost(&self, file: &WantedFile) -> bool {
        self.unsynced.first().is_some_and(|first| first.operation.number <= file.loss.operation.number)
    }

    /// Returns whether the violation is the death of its node, soon after a record.
    fn dies_after(&self, stamp: Stamp, violation: &Violation) -> bool {
        violation.node == Some(self.node)
            && violation.death_kind().is_some()
            && violation.at.since(stamp.at) <= DEATH_DELAY_MAX
    }

    /// Returns whether it comes between a write and the call that misses that write.
    fn may_have_lost_write(&self, violation: &Violation) -> bool {
        let anomaly = violation.facts.as_deref().and_then(Facts::anomaly);
        let calls = violation.conflicting_calls();
        matches!(anomaly, Some(Anomaly::LostWrite | Anomaly::MissingWrite))
            && calls.iter().any(|call| *call < self.restart.number)
            && calls.iter().any(|call| *call > self.restart.number)
    }
}

/// What connects a crash with a violation, the weakest first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Connection {
    None,
    /// Its node has read or looked for a file whose loss may matter.
    Wanted,
    /// Its node has died soon after that.
    Fatal,
    /// The violation names one of its files, as the error of a node that cannot start does.
    Named,
}

/// A crash that has lost or torn file operations.
pub(crate) struct LossyCrash<'a> {
    pub(crate) node: ProcessId,
    /// The record of the restart, which shows the loss.
    pub(crate) restart: Stamp,
    unsynced: &'a [UnsyncedOperation],
    /// Those that may explain the violation: the operations on the files of its connection, or else all
    /// lasting ones.
    relevant: Vec<&'a UnsyncedOperation>,
    connection: Connection,
    /// The file that most likely did harm, of those that the node has wanted.
    wanted: Option<&'a WantedFile>,
}

impl<'a> LossyCrash<'a> {
    fn new(crash: &RecordedCrash<'a>, violation: &Violation) -> Self {
        let RecordedCrash { node, restart, unsynced, .. } = *crash;
        let names =
            |path: &str| violation.node.is_none_or(|it| it == node) && names_file(&violation.what, path);
        let is_in_violation = |one: &UnsyncedOperation| match &one.operation.action {
            FileAction::Rename(to) | FileAction::Link(to) if names(to) => true,
            _ => names(&one.operation.path),
        };
        let connection_of = |(stamp, file): &(Stamp, &WantedFile)| match () {
            () if names(&file.path) => Connection::Named,
            () if file.lookup == Lookup::Listing && !is_lasting(&file.loss, unsynced) => Connection::None,
            () if crash.dies_after(*stamp, violation) => Connection::Fatal,
            () if may_matter(&file.loss) || crash.may_have_lost_write(violation) => Connection::Wanted,
            () => Connection::None,
        };

        let mut relevant = Vec::from_iter(unsynced.iter().filter(|one| is_lasting(one, unsynced)));
        let connection = if relevant.iter().any(|one| one.survival != Survival::Kept && is_in_violation(one))
        {
            Connection::Named
        } else {
            crash.wanted.iter().map(connection_of).max().unwrap_or(Connection::None)
        };
        if connection == Connection::None {
            return Self { node, restart, unsynced, relevant, connection, wanted: None };
        }

        let connected = crash.wanted.iter().filter(|it| connection_of(it) == connection);
        let files = Vec::from_iter(connected.map(|(_, file)| *file));
        let is_wanted = |path: &str| files.iter().any(|file| file.loss.operation.path == path);
        relevant.retain(|one| is_wanted(&one.operation.path) || is_in_violation(one));
        relevant.extend(files.iter().map(|file| &file.loss));
        sort_by_key(&mut relevant, |one| one.operation.number);
        relevant.dedup();

        // A node dies of the last suspect file that it has wanted. Otherwise later writes rest on the first.
        let wanted = if connection == Connection::Wanted {
            files.into_iter().max_by_key(|WantedFile { lookup, loss, .. }| {
                let is_sought = *lookup != Lookup::Listing;
                (may_matter(loss), is_sought, *lookup == Lookup::Missing, Reverse(loss.operation.number))
            })
        } else {
            files.into_iter().max_by_key(|file| (file.lookup != Lookup::Listing, may_matter(&file.loss)))
        };
        Self { node, restart, unsynced, relevant, connection, wanted }
    }

    /// Returns those that may explain a violation, in order. Every correct program loses writes that it has
    /// not come to sync, so these are the suspect crashes, or else the last one of the violation's node.
    pub(crate) fn before(violation: &Violation, lines: &'a [(Stamp, Record)]) -> Vec<Self> {
        let mut all = Vec::from_iter(RecordedCrash::all(lines).iter().map(|it| Self::new(it, violation)));
        let strongest = all.iter().map(|crash| crash.connection).max();
        all.retain(|crash| !crash.relevant.is_empty() && Some(crash.connection) == strongest);

        sort_by_key(&mut all, |one| (one.is_suspect(), violation.node == Some(one.node), one.restart.number));
        let count = all.iter().filter(|one| one.is_suspect()).count().clamp(1, CRASHES_MAX);
        let mut chosen = all.split_off(all.len().saturating_sub(count));
        sort_by_key(&mut chosen, |one| one.restart.number);
        chosen
    }

    /// Returns whether it may have done harm.
    pub(crate) fn is_suspect(&self) -> bool {
        self.is_connected() || self.relevant.iter().any(|one| may_matter(one))
    }

    /// Returns whether the violation names one of its files, or its node has wanted one.
    pub(crate) fn is_connected(&self) -> bool {
        self.connection != Connection::None
    }

    /// Returns the operation that most likely did harm.
    pub(crate) fn worst(&self) -> &'a UnsyncedOperation {
        if let Some(file) = self.wanted {
            return &file.loss;
        }
        let first_damaged = self.relevant.iter().find(|one| one.survival != Survival::Kept);
        self.relevant.iter().rfind(|one| may_matter(one)).or(first_damaged).unwrap_or(&self.relevant[0])
    }

    /// Says how the node comes upon the file of that operation, if it does.
    fn lookup(&self) -> Option<String> {
        let WantedFile { path, lookup, loss } = self.wanted?;
        let file = match loss.operation.action {
            _ if *path != loss.operation.path => path,
            FileAction::MakeDirectory => "that directory",
            _ => "that file",
        };
        Some(escaped(&lookup_in_words(*lookup, file)))
    }

    /// Returns the restart after the first crash that tore the same file, with a sentence, if that was an
    /// earlier one. A recovery that keeps a torn record loses data only at a later start.
    pub(crate) fn earlier_tear(&self, lines: &[(Stamp, Record)]) -> Option<(u64, String)> {
        let path = &self.worst().operation.path;
        let mut crashes = RecordedCrash::all(lines);
        crashes.retain(|crash| crash.node == self.node && crash.restart.number < self.restart.number);

        crashes.iter().find_map(|RecordedCrash { restart, unsynced, .. }| {
            let torn = unsynced.iter().find(|one| is_torn(one) && one.operation.path == *path)?;
            let at = time(restart.at.nanos());
            let write = with_line(self.node, &torn.operation);
            Some((
                restart.number,
                format!("The file is first torn before the restart at {at}, when {write}."),
            ))
        })
    }

    /// Returns one line about the crash.
    pub(crate) fn sentence(&self) -> String {
        let worst = self.worst();
        let lookup = self.lookup().map(|it| format!("; after its restart, it {it}")).unwrap_or_default();
        format!("{}, and later crashes: {}{lookup}", with_line(self.node, &worst.operation), fate(worst))
    }

    /// Returns the same in whole sentences.
    pub(crate) fn paragraph(&self) -> String {
        let worst = self.worst();
        let operation = with_line(self.node, &worst.operation);
        let effect = if is_torn(worst) { "tears that write" } else { "undoes that change" };
        let lookup = self.lookup().map(|it| format!(" After its restart, it {it}.")).unwrap_or_default();
        format!("Before its crash, {operation}. The crash {effect}: {}.{lookup}", why_unsynced(worst))
    }

    /// Returns whether the table has an operation. A lost removal brings an old file back, so it counts too.
    fn is_shown(&self, one: &UnsyncedOperation) -> bool {
        let FileOperation { number, action, path, .. } = &one.operation;
        let mut all = self.unsynced.iter().map(|other| &other.operation);
        let is_old = !all.any(|other| other.action == FileAction::Create && other.path == *path);

        self.relevant.iter().any(|other| other.operation.number == *number)
            || (!self.is_connected() && *action == FileAction::Remove && is_old)
    }

    /// Returns a heading, and what the node did with the files that matter from the first damaged operation
    /// to the crash. `restart` names a record.
    pub(crate) fn table(&self, lines: &[(Stamp, Record)], restart: impl Fn(u64) -> String) -> Vec<String> {
        let known = self.unsynced.iter().chain(self.relevant.iter().copied());
        let shown = Vec::from_iter(known.clone().filter(|one| self.is_shown(one)));
        let is_affected = |path: &String| {
            let mut operations = shown.iter().map(|one| &one.operation);
            operations
                .any(|it| it.path == *path || matches!(&it.action, FileAction::Rename(to) if to == path))
        };

        let first = shown[0].operation.number;
        let row = |(stamp, record): &(Stamp, Record)| {
            let (node, ProgramNote::File(operation)) = ProgramNote::of(record)? else { return None };
            let is_before =
                node == self.node && operation.number >= first && stamp.number < self.restart.number;
            (is_before && is_affected(&operation.path)).then(|| {
                let own = known.clone().find(|one| one.operation.number == operation.number);
                let at = operation.at.as_ref().map(ToString::to_string).unwrap_or_default();
                [time(stamp.at.nanos()), in_words(operation), at, own.map(fate).unwrap_or_default()]
                    .map(|it| escaped(&it))
            })
        };
        let mut rows: Vec<[String; 4]> = lines.iter().filter_map(row).collect();
        let more = rows.len().saturating_sub(OPERATIONS_MAX) as u64;
        rows.truncate(OPERATIONS_MAX);

        let widths = [0, 1, 2, 3].map(|column| rows.iter().map(|row| width(&row[column])).max().unwrap_or(0));
        let line = |[at, rest @ ..]: &[String; 4]| {
            let cells = rest
                .iter()
                .zip(&widths[1..])
                .map(|(cell, widest)| format!("  {cell}{:1$}", "", widest - width(cell)));
            format!("  {at:>0$}{1}", widths[0], cells.collect::<String>().trim_end())
        };

        let node = self.node;
        let restart = restart(self.restart.number);
        let heading =
            format!("Before the restart in {restart}, the crash of node {node} {}:", losses(self.unsynced));
        let more = (more > 0).then(|| format!("  and {} until the crash", many(more, "more operation")));
        [heading].into_iter().chain(rows.iter().map(line)).chain(more).collect()
    }
}
