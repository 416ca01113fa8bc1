//! Remembers what the crashes of a machine have done to its files, until its program wants them.
//!
//! Many losses are harmless, because nothing reads the file again. So reports name the files that the program
//! has read or looked for. Nothing here changes a run.

use sim_core::disk::tree::{Inode, Survival};
use sim_core::program::{FileAction, Lookup, UnsyncedOperation, WantedFile};
use sim_core::small_map::{SmallMap, SmallSet};

/// The most damaged files that are remembered, the most missing ones, and the most leftovers.
const FILES_MAX: usize = 256;

#[derive(Clone, Debug, Default)]
pub(crate) struct Losses {
    /// The files with other contents than before a crash.
    damaged: SmallMap<Inode, UnsyncedOperation>,
    /// The paths that a crash has removed.
    missing: SmallMap<String, UnsyncedOperation>,
    /// The paths that a crash has brought back.
    leftovers: SmallMap<String, UnsyncedOperation>,
    /// The directories that the program has listed since its last crash.
    listed: SmallSet<String>,
    /// The missing file that the current system call has not found. That call may be about to replace it.
    last_miss: Option<WantedFile>,
    wanted: Vec<WantedFile>,
}

/// Returns the path whose meaning an operation changes, unless it only changes the contents of a file.
pub(crate) fn changed_name(loss: &UnsyncedOperation) -> Option<&str> {
    match &loss.operation.action {
        FileAction::Create | FileAction::MakeDirectory | FileAction::Remove => Some(&loss.operation.path),
        FileAction::Rename(to) | FileAction::Link(to) => Some(to),
        FileAction::Write { .. } | FileAction::Resize(_) | FileAction::Allocate(_) | FileAction::Sync => None,
    }
}

impl Losses {
    /// Forgets what the program did before its crash.
    pub(crate) fn note_crash(&mut self) {
        self.listed = SmallSet::default();
        self.last_miss = None;
        self.wanted.clear();
    }

    /// Adds a lost or torn operation. `file` is the one that has other contents because of it, if any.
    pub(crate) fn add(&mut self, loss: &UnsyncedOperation, file: Option<Inode>) {
        let action = &loss.operation.action;
        if loss.operation.takes_name_away() {
            // Without the crash, this path would be missing too.
            self.missing.remove(&loss.operation.path);
        }

        let gravity = |it: &UnsyncedOperation| (it.survival != Survival::Lost, it.why);
        match (file, changed_name(loss)) {
            (Some(file), _) if self.damaged.len() < FILES_MAX => {
                let worst = self.damaged.remove(&file).filter(|earlier| gravity(earlier) >= gravity(loss));
                self.damaged.insert(file, worst.unwrap_or_else(|| loss.clone()));
            }
            (None, Some(path)) if *action != FileAction::Remove && self.missing.len() < FILES_MAX => {
                self.missing.insert(path.to_string(), loss.clone());
            }
            _ => {}
        }
    }

    /// Adds a lost removal or rename whose path is back.
    pub(crate) fn add_leftover(&mut self, loss: &UnsyncedOperation) {
        if self.leftovers.len() < FILES_MAX {
            self.leftovers.insert(loss.operation.path.clone(), loss.clone());
        }
    }

    pub(crate) fn has_leftovers(&self) -> bool {
        !self.leftovers.is_empty()
    }

    pub(crate) fn is_damaged(&self, file: Inode) -> bool {
        self.damaged.contains_key(&file)
    }

    pub(crate) fn has_missing_files(&self) -> bool {
        !self.missing.is_empty()
    }

    pub(crate) fn note_read(&mut self, file: Inode, path: String) {
        self.confirm_miss();
        self.wanted.extend(self.damaged.remove(&file).map(|loss| WantedFile {
            path,
            lookup: Lookup::Read,
            loss,
        }));
    }

    /// Notes that a file is new or empty, so that its earlier contents no longer matter.
    pub(crate) fn note_rewrite(&mut self, file: Inode) {
        self.damaged.remove(&file);
    }

    pub(crate) fn note_listing(&mut self, directory: &str) {
        self.confirm_miss();
        if !self.listed.insert(directory.to_string()) {
            return;
        }

        let is_inside = |path: &str| {
            path.rsplit_once('/').is_some_and(|(parent, _)| parent == directory.trim_end_matches('/'))
        };
        for (lookup, all) in [(Lookup::Listing, &self.missing), (Lookup::Leftover, &self.leftovers)] {
            for (path, loss) in all.iter().filter(|(path, _)| is_inside(path)) {
                self.wanted.push(WantedFile { path: path.clone(), lookup, loss: loss.clone() });
            }
        }
    }

    /// Notes that a path names something.
    pub(crate) fn note_find(&mut self, path: String) {
        let loss = self.leftovers.remove(&path);
        self.wanted.extend(loss.map(|loss| WantedFile { path, lookup: Lookup::Leftover, loss }));
    }

    /// Notes that the program changes a path, which is therefore no leftover any more.
    pub(crate) fn note_change(&mut self, path: &str) {
        self.leftovers.remove(path);
    }

    /// Notes that a path names nothing.
    pub(crate) fn note_miss(&mut self, path: String) {
        self.last_miss =
            self.missing.remove(&path).map(|loss| WantedFile { path, lookup: Lookup::Missing, loss });
    }

    /// Notes that the program has really looked for the file that it has last missed.
    pub(crate) fn confirm_miss(&mut self) {
        self.wanted.extend(self.last_miss.take());
    }

    /// Notes that the program opens a file for reading, and would create it only because it is missing. It
    /// wants the contents of such a file, unless that is a lock file.
    pub(crate) fn note_open(&mut self) {
        self.wanted.extend(self.last_miss.take_if(|missed| !missed.loss.operation.is_on_lock_file()));
    }

    /// Notes that the program gives this path to a file, whatever was there.
    pub(crate) fn note_new_name(&mut self, path: &str) {
        self.last_miss.take_if(|missed| missed.path == path);
    }

    pub(crate) fn take_wanted(&mut self) -> Vec<WantedFile> {
        self.confirm_miss();
        core::mem::take(&mut self.wanted)
    }
}
