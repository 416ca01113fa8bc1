//! Picks the losses of a crash that may matter, and rates the evidence against each.

use super::recorded::RecordedCrash;
use super::symptom::Symptom;
use crate::program::files::is_torn;
use core::mem::discriminant;
use seaworthy_record::record::{FileAction, Lookup, Unsynced, UnsyncedOperation, WantedFile};
use seaworthy_record::violation::Violation;
use sim_core::disk::tree::Survival;
use sim_core::{ProcessId, Stamp};

/// The directories for temporary files. Some servers keep their data there too.
const TEMPORARY: [&str; 4] = ["/tmp/", "/var/tmp/", "/run/", "/var/run/"];

fn is_temporary(path: &str) -> bool {
    TEMPORARY.iter().any(|directory| path.starts_with(directory))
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

/// How a crash has left a file, the least suspect first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Damage {
    /// The next start most likely just creates it again.
    Scratch,
    /// It lacks its last changes, as a log does that has lost its end.
    End,
    /// It is new, and only a listing lacks it.
    Unlisted,
    /// It is missing, empty or corrupt.
    Contents,
    /// Its rename, link or removal is undone.
    Name,
}

impl Damage {
    fn of<'a>(
        loss: &'a UnsyncedOperation,
        sighting: Option<Sighting<'_>>,
        crash: &RecordedCrash<'a>,
    ) -> Self {
        let path = &loss.operation.path;
        let inside = format!("{path}/");
        let has_files = || {
            crash.unsynced.iter().any(|one| one.operation.path.starts_with(&inside) && crash.is_lasting(one))
        };
        let mut later = crash.on(path).filter(|one| one.operation.number > loss.operation.number);
        let is_listed = matches!(sighting, Some(Sighting::Wanted(file)) if file.lookup == Lookup::Listing);

        match loss.operation.action {
            FileAction::Rename(_) | FileAction::Link(_) | FileAction::Remove => Self::Name,
            FileAction::Create if is_temporary(path) || !crash.is_lasting(loss) => Self::Scratch,
            FileAction::MakeDirectory if is_temporary(path) || !has_files() => Self::Scratch,
            FileAction::Create | FileAction::MakeDirectory if is_listed => Self::Unlisted,
            FileAction::Create | FileAction::MakeDirectory | FileAction::Write { offset: 0, .. } => {
                Self::Contents
            }
            _ if is_torn(loss) || later.any(|one| one.survival != Survival::Lost) => Self::Contents,
            _ => Self::End,
        }
    }
}

/// How a node comes upon a loss after its restart.
#[derive(Clone, Copy)]
pub(super) enum Sighting<'a> {
    Wanted(&'a WantedFile),
    /// It writes to a file that it had removed.
    Reused,
}

/// A lost or torn operation that may matter.
pub(super) struct Suspect<'a> {
    pub(super) node: ProcessId,
    pub(super) restart: Stamp,
    pub(super) loss: &'a UnsyncedOperation,
    pub(super) damage: Damage,
    pub(super) sighting: Option<Sighting<'a>>,
    /// Whether the node and the time of that sighting fit the violation.
    pub(super) fits: bool,
    /// Whether the violation names its file.
    pub(super) is_named: bool,
}

impl<'a> Suspect<'a> {
    /// Returns the suspects of a crash: the worst loss of each path.
    pub(super) fn all(crash: &RecordedCrash<'a>, violation: &Violation, symptom: Symptom) -> Vec<Self> {
        let counts = |loss: &UnsyncedOperation| {
            loss.survival != Survival::Kept && (!loss.is_optional || symptom.counts_optional_changes())
        };
        let new = |loss, seen| Self::new(loss, seen, crash, violation, symptom);

        let mut found = Vec::new();
        for (stamp, file) in crash.wanted.iter().filter(|(_, file)| !crash.is_cleared_leftover(file)) {
            let mut losses = [&file.loss].into_iter().chain(crash.on(&file.loss.operation.path));
            let loss = losses.find(|loss| counts(loss));
            found.extend(loss.map(|loss| new(loss, Some((*stamp, Sighting::Wanted(file))))));
        }
        found.extend(crash.reused.iter().map(|(stamp, loss)| new(loss, Some((*stamp, Sighting::Reused)))));
        for loss in crash.unsynced.iter().filter(|loss| counts(loss)) {
            if crash.is_lasting(loss) || (crash.removes_older_file(loss) && !crash.has_cleared(loss)) {
                found.push(new(loss, None));
            }
        }

        let mut worst: Vec<Self> = Vec::new();
        for one in found.into_iter().filter(|one| one.may_matter(symptom)) {
            match worst.iter_mut().find(|other| other.path() == one.path()) {
                Some(other) if one.weight() > other.weight() => {
                    *other = Self { is_named: one.is_named || other.is_named, ..one };
                }
                Some(other) => other.is_named |= one.is_named,
                None => worst.push(one),
            }
        }
        worst
    }

    fn new(
        loss: &'a UnsyncedOperation,
        seen: Option<(Stamp, Sighting<'a>)>,
        crash: &RecordedCrash<'a>,
        violation: &Violation,
        symptom: Symptom,
    ) -> Self {
        let sighting = seen.map(|(_, sighting)| sighting);
        let mut paths = vec![&loss.operation.path];
        if let FileAction::Rename(to) | FileAction::Link(to) = &loss.operation.action {
            paths.push(to);
        }
        if let Some(Sighting::Wanted(file)) = sighting {
            paths.push(&file.path);
        }

        Self {
            node: crash.node,
            restart: crash.restart,
            loss,
            damage: Damage::of(loss, sighting, crash),
            sighting,
            fits: seen.is_some_and(|(stamp, _)| symptom.fits(violation, crash, stamp)),
            is_named: violation.node.is_none_or(|node| node == crash.node)
                && paths.iter().any(|path| names_file(&violation.what, path)),
        }
    }

    pub(super) fn path(&self) -> &'a str {
        &self.loss.operation.path
    }

    /// Returns whether its node had gone on without a sync, and may therefore have promised the change.
    pub(super) fn may_be_promised(&self) -> bool {
        self.loss.why >= Unsynced::LateSync
    }

    /// Returns whether it has brought back a file that the node has only noticed.
    pub(super) fn is_unused_leftover(&self) -> bool {
        matches!(self.sighting, Some(Sighting::Wanted(file)) if file.lookup == Lookup::Leftover)
    }

    /// Returns whether a report mentions it. Every correct program loses the writes that it is about to sync.
    fn may_matter(&self, symptom: Symptom) -> bool {
        let is_unused_lock = self.sighting.is_none() && self.loss.operation.is_on_lock_file();
        let is_ignored = self.loss.operation.is_on_process_file() || is_unused_lock;
        let precedes_failure = self.fits && matches!(symptom, Symptom::Death | Symptom::LostState);
        self.is_named || (!is_ignored && (precedes_failure || is_torn(self.loss) || self.may_be_promised()))
    }

    /// Returns a key that is higher for a more suspect loss.
    pub(super) fn weight(&self) -> impl Ord + use<> {
        let is_used = self.sighting.is_some() && !self.is_unused_leftover();
        (
            self.damage != Damage::Scratch,
            self.fits,
            self.sighting.is_some(),
            self.damage,
            is_used,
            self.may_be_promised(),
            !is_temporary(self.path()),
        )
    }

    /// Returns whether it is the same kind of change to the same file, lost for the same reason.
    pub(super) fn is_like(&self, other: &Self) -> bool {
        let kind = |one: &UnsyncedOperation| (discriminant(&one.operation.action), is_torn(one), one.why);
        self.path() == other.path() && kind(self.loss) == kind(other.loss)
    }

    /// Returns whether one missing sync explains both losses: their paths differ only in numbers, as those of
    /// a log's segments do, or one line has renamed or removed both.
    pub(super) fn has_cause_of(&self, other: &Self) -> bool {
        let letters = |path: &'a str| path.chars().filter(|it| !it.is_ascii_digit());
        let line = |one: &Self| {
            let operation = &one.loss.operation;
            operation.at.as_ref().filter(|at| at.has_line() && operation.takes_name_away())
        };
        letters(self.path()).eq(letters(other.path())) || line(self).is_some_and(|at| line(other) == Some(at))
    }
}
