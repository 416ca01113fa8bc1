//! Chooses the crashes, and the lost file operations, that most likely explain a violation.

use super::files::{fate, in_words, is_torn, lookup_in_words, losses, why_unsynced, with_line};
use super::observed_in;
use crate::text::many;
use core::cmp::Reverse;
use core::mem::discriminant;
use seaworthy_checker::record::wording::joined;
use seaworthy_checker::record::{
    FileAction, FileOperation, Lookup, Observation, ProgramNote, Record, Unsynced, UnsyncedOperation,
    WantedFile,
};
use seaworthy_checker::violation::{Anomaly, Facts, Violation, node_list};
use seaworthy_text::{escaped, time, width};
use sim_core::disk::tree::Survival;
use sim_core::order::{set_of, sort_by_key};
use sim_core::{ProcessId, Span, Stamp};

/// The most crashes that are described, and the most operations of a crash.
const CRASHES_MAX: usize = 3;
const OPERATIONS_MAX: usize = 8;

/// The most files that one line names.
const FILES_MAX: usize = 4;

/// How soon a node must die after it has wanted a damaged file, so that even a usual loss is suspect.
const DEATH_DELAY_MAX: Span = Span::from_secs(1);

/// The directories for temporary files. Some servers keep their data there too.
const TEMPORARY: [&str; 4] = ["/tmp/", "/var/tmp/", "/run/", "/var/run/"];

/// The names and extensions of files that mean nothing once their process has ended.
const OF_PROCESS: [&str; 4] = ["pid", "pidfile", "sock", "socket"];

fn is_temporary(path: &str) -> bool {
    TEMPORARY.iter().any(|directory| path.starts_with(directory))
}

fn is_of_process(path: &str) -> bool {
    path.rsplit(['/', '.']).next().is_some_and(|end| OF_PROCESS.contains(&end))
}

/// How a crash has left a file that its node wants, the least suspect first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Damage {
    /// The next start most likely just creates it again.
    Scratch,
    /// Only a listing lacks it.
    Unlisted,
    /// A directory is missing, and the records show no file in it.
    Directory,
    /// It is missing, or back after its removal.
    Name,
    /// The node reads other contents than it had written.
    Contents,
}

impl Damage {
    fn of(WantedFile { path, lookup, loss }: &WantedFile, all: &[UnsyncedOperation]) -> Self {
        let inside = format!("{path}/");
        let has_files = all.iter().any(|one| one.operation.path.starts_with(&inside) && is_lasting(one, all));
        match (lookup, &loss.operation.action) {
            (Lookup::Read, FileAction::Remove) => Self::Name,
            (Lookup::Read, _) => Self::Contents,
            _ if is_temporary(path) => Self::Scratch,
            (Lookup::Listing, _) => Self::Unlisted,
            (Lookup::Missing, FileAction::MakeDirectory) if !has_files => Self::Directory,
            (Lookup::Missing, _) => Self::Name,
        }
    }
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

/// Returns whether one of `all` removes a file that none of them has created.
fn removes_older_file(one: &UnsyncedOperation, all: &[UnsyncedOperation]) -> bool {
    let FileOperation { action, path, .. } = &one.operation;
    *action == FileAction::Remove
        && !all.iter().any(|it| it.operation.action == FileAction::Create && it.operation.path == *path)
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
    let suspects =
        crashes.iter().flat_map(|crash| crash.alike.iter().chain([crash])).filter(|crash| crash.is_suspect());
    let damaged = suspects.clone().flat_map(|crash| &crash.relevant).filter(|one| may_matter(one));
    let mut paths = set_of(damaged.map(|one| one.operation.path.as_str()));
    for crash in suspects {
        paths.remove(crash.worst().operation.path.as_str());
    }

    let mut paths = Vec::from_iter(paths);
    sort_by_key(&mut paths, |path| (is_temporary(path), *path));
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
    /// The lost removals of older files, until its node changes those paths again.
    returned: Vec<&'a UnsyncedOperation>,
    /// The first of those removals whose file the node has gone on to use, instead of removing it again.
    reused: Option<&'a UnsyncedOperation>,
}

impl<'a> RecordedCrash<'a> {
    fn all(lines: &'a [(Stamp, Record)]) -> Vec<Self> {
        let mut crashes: Vec<Self> = Vec::new();
        for (stamp, record) in lines {
            let Some((node, note)) = ProgramNote::of(record) else { continue };
            if let ProgramNote::Unsynced(unsynced) = note {
                let returned = Vec::from_iter(
                    unsynced.iter().filter(|one| removes_older_file(one, unsynced) && may_matter(one)),
                );
                crashes.push(Self {
                    node,
                    restart: *stamp,
                    unsynced,
                    wanted: Vec::new(),
                    returned,
                    reused: None,
                });
            }
            if let ProgramNote::File(operation) = note
                && let Some(crash) = crashes.iter_mut().rfind(|it| it.node == node)
            {
                crash.note_change(operation);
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

    fn note_change(&mut self, FileOperation { action, path, .. }: &FileOperation) {
        let Some(index) = self.returned.iter().position(|one| one.operation.path == *path) else { return };
        let removal = self.returned.remove(index);
        // These changes keep some of the old contents.
        if let FileAction::Write { offset: 1.., .. } | FileAction::Resize(1..) = action {
            self.reused.get_or_insert(removal);
        }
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
    /// Its node has looked for a file that it most likely just creates again.
    Scratch,
    /// Its node has read, reused or looked for a file whose loss may matter.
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
    /// The removal of a file that the node has reused, if it has wanted no other.
    reused: Option<&'a UnsyncedOperation>,
    /// The crashes of other nodes with the same loss.
    alike: Vec<Self>,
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
        let damage = |file: &WantedFile| Damage::of(file, unsynced);
        let strength = |(stamp, file): &(Stamp, &WantedFile)| match () {
            () if names(&file.path) => Connection::Named,
            () if file.lookup == Lookup::Listing && !is_lasting(&file.loss, unsynced) => Connection::None,
            () if is_of_process(&file.path) => Connection::None,
            () if crash.dies_after(*stamp, violation) => Connection::Fatal,
            () if may_matter(&file.loss) || crash.may_have_lost_write(violation) => Connection::Wanted,
            () => Connection::None,
        };
        let connection_of = |it: &(Stamp, &WantedFile)| match strength(it) {
            Connection::Wanted | Connection::Fatal if damage(it.1) == Damage::Scratch => Connection::Scratch,
            connection => connection,
        };

        let mut relevant = Vec::from_iter(unsynced.iter().filter(|one| is_lasting(one, unsynced)));
        let connection = if relevant.iter().any(|one| one.survival != Survival::Kept && is_in_violation(one))
        {
            Connection::Named
        } else {
            crash.wanted.iter().map(connection_of).max().unwrap_or(Connection::None)
        };
        if connection == Connection::None {
            relevant.retain(|one| !is_of_process(&one.operation.path) && !one.operation.is_on_lock_file());
            let reused = crash.reused;
            relevant.extend(reused);
            let connection = if reused.is_some() { Connection::Wanted } else { connection };
            return Self {
                node,
                restart,
                unsynced,
                relevant,
                connection,
                wanted: None,
                reused,
                alike: Vec::new(),
            };
        }

        let connected = crash.wanted.iter().filter(|it| connection_of(it) == connection);
        let files = Vec::from_iter(connected.map(|(_, file)| *file));
        let is_wanted = |path: &str| files.iter().any(|file| file.loss.operation.path == path);
        relevant.retain(|one| is_wanted(&one.operation.path) || is_in_violation(one));
        relevant.extend(files.iter().map(|file| &file.loss));
        sort_by_key(&mut relevant, |one| one.operation.number);
        relevant.dedup();

        // A node dies of the last suspect file that it has wanted. Otherwise later writes rest on the first.
        let wanted = if connection <= Connection::Wanted {
            files.into_iter().max_by_key(|file| {
                (may_matter(&file.loss), damage(file), Reverse(file.loss.operation.number))
            })
        } else {
            files.into_iter().max_by_key(|file| {
                (file.lookup != Lookup::Listing, may_matter(&file.loss), damage(file) >= Damage::Name)
            })
        };
        Self { node, restart, unsynced, relevant, connection, wanted, reused: None, alike: Vec::new() }
    }

    /// Returns those that may explain a violation, the worst damage first. Every correct program loses
    /// writes that it has not yet synced, so these are the suspect crashes, or else the last one of the
    /// violation's node.
    pub(crate) fn before(violation: &Violation, lines: &'a [(Stamp, Record)]) -> Vec<Self> {
        let mut all = Vec::from_iter(RecordedCrash::all(lines).iter().map(|it| Self::new(it, violation)));
        let strongest = all.iter().map(|crash| crash.connection).max();
        all.retain(|crash| !crash.relevant.is_empty() && Some(crash.connection) == strongest);

        sort_by_key(&mut all, |one| {
            let is_blamed = violation.node == Some(one.node);
            (Reverse((one.is_suspect(), is_blamed, one.damage(), one.restart.at)), one.node)
        });
        all.truncate(all.iter().filter(|one| one.is_suspect()).count().max(1));

        let mut chosen: Vec<Self> = Vec::new();
        for crash in all {
            match chosen.iter_mut().find(|one| one.shares_loss_with(&crash)) {
                Some(one) => one.alike.push(crash),
                None => chosen.push(crash),
            }
        }
        chosen.truncate(CRASHES_MAX);
        sort_by_key(&mut chosen, |one| (Reverse(one.damage()), one.restart.number));
        chosen
    }

    fn damage(&self) -> Option<Damage> {
        self.wanted.map(|file| Damage::of(file, self.unsynced))
    }

    /// Returns whether the crash of a further node has lost the same kind of change, for the same reason.
    fn shares_loss_with(&self, other: &Self) -> bool {
        let kind = |one: &UnsyncedOperation| (discriminant(&one.operation.action), is_torn(one), one.why);
        self.worst().operation.path == other.worst().operation.path
            && kind(self.worst()) == kind(other.worst())
            && self.restarts().iter().all(|(node, _)| *node != other.node)
    }

    /// Returns the restart of each node that has this loss.
    pub(crate) fn restarts(&self) -> Vec<(ProcessId, Stamp)> {
        self.alike.iter().chain([self]).map(|crash| (crash.node, crash.restart)).collect()
    }

    /// Names the other nodes that have this loss, if any.
    fn other_nodes(&self) -> Option<String> {
        let nodes = Vec::from_iter(set_of(self.alike.iter().map(|crash| crash.node)));
        (!nodes.is_empty()).then(|| node_list(&nodes))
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
        if let Some(loss) = self.wanted.map(|file| &file.loss).or(self.reused) {
            return loss;
        }
        let suspects = self.relevant.iter().filter(|one| may_matter(one));
        let last_suspect = suspects.max_by_key(|one| !is_temporary(&one.operation.path));
        let first_damaged = self.relevant.iter().find(|one| one.survival != Survival::Kept);
        last_suspect.or(first_damaged).unwrap_or(&self.relevant[0])
    }

    /// Says how the node comes upon the file of that operation, if it does.
    fn lookup(&self) -> Option<String> {
        if self.reused.is_some() {
            return Some("uses that file again".to_string());
        }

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
        let others = self.other_nodes().map(|nodes| format!("; likewise on {nodes}")).unwrap_or_default();
        format!(
            "{}, and later crashes: {}{lookup}{others}",
            with_line(self.node, &worst.operation),
            fate(worst)
        )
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
        let number = one.operation.number;
        if let Some(removal) = self.reused {
            return removal.operation.number == number;
        }
        self.relevant.iter().any(|other| other.operation.number == number)
            || (!self.is_connected() && removes_older_file(one, self.unsynced))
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
        let path = escaped(&self.worst().operation.path);
        let others = self.other_nodes().map(|nodes| format!("  Crashes also damage {path} on {nodes}."));
        [heading].into_iter().chain(rows.iter().map(line)).chain(more).chain(others).collect()
    }
}
