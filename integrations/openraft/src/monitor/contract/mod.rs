//! What openraft's documentation lets a node's stores hold, given the calls that they have had.
//!
//! A change that has begun may survive a crash. Only these must: a saved vote, flushed entries, and either a
//! snapshot or the state that it covers. So a crash may undo a truncation or a purge, as long as the log
//! has no hole and is one that the node once had. On 0.10, a saved vote also flushes the entries before it.
//!
//! One rule goes beyond the documentation: openraft cannot recover if removed entries come back behind a
//! state machine that has applied their successors.

use crate::facts::{Configuration, Entry, LogId, Position, StoredLog, next_index};
use crate::sample::Sample;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// The beginning or the end of a call to the stores.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) enum Step {
    /// The node has a new disk.
    Emptied,
    /// The node has started, and has found these entries after this purge point.
    Reopened {
        purged: Option<LogId>,
        entries: Vec<LogId>,
    },
    Voting(Sample),
    Voted,
    Appending(Vec<(LogId, Sample)>),
    Flushed(Vec<LogId>),
    /// openraft takes the vote that was just saved as a flush of all entries that it has appended.
    FlushedByVote,
    /// The entries from this index on are being removed.
    Truncating(u64),
    Purging(LogId),
    /// The state machine is moving to these entries, which have these memberships.
    Applying(Vec<LogId>, Vec<Configuration>),
    /// Each contains the last entry of a snapshot, and the files that have changed during the call.
    Built(LogId, String),
    Installed(LogId, String),
}

/// A call that removes entries from the log.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Removal {
    Truncation,
    Purge,
}

/// A broken rule of the contract.
#[derive(Debug)]
pub(super) struct Breach {
    /// The method of openraft's trait, and what it promises.
    pub(super) rule: &'static str,
    pub(super) details: String,
}

const VOTE: &str = "RaftLogStorage::save_vote: the last saved vote survives a restart";
const BEFORE_VOTE: &str = "RaftLogStorage::save_vote: an entry from before a saved vote survives a restart";
const FLUSHED: &str = "RaftLogStorage::append: a flushed entry survives a restart";
const UNCHANGED: &str = "RaftLogStorage::append: an entry is read as it was appended";
const NO_HOLE: &str = "RaftLogStorage::append: the log has no hole";
const TRUNCATED: &str =
    "RaftLogStorage::truncate (or truncate_after): a removed entry never follows a newer one";
const OVERTAKEN: &str =
    "RaftLogStorage::truncate (or truncate_after): it is durable before the state machine passes it";
const KEEPS_EARLIER: &str = "RaftLogStorage::truncate (or truncate_after): it keeps the earlier entries";
const KEEPS_LATER: &str = "RaftLogStorage::purge: it keeps the later entries";
const PURGE_POINT: &str = "RaftLogStorage::purge: the purge point is an entry that the state machine has";
const PURGED: &str = "RaftLogStorage::purge: the log begins right after the purge point";
const LAST: &str =
    "RaftLogStorage::get_log_state: the last log id is the last entry, or else the purge point";
const BUILT: &str = "RaftSnapshotBuilder::build_snapshot: the snapshot or a later state survives a restart";
const INSTALLED: &str =
    "RaftStateMachine::install_snapshot: the snapshot or a later state survives a restart";

pub(super) const APPLIED_STATE: &str =
    "RaftStateMachine::applied_state: it names an applied entry and its membership";
pub(super) const CURRENT_SNAPSHOT: &str =
    "RaftStateMachine::get_current_snapshot: it names an applied entry and its membership";
pub(super) const NEW_SNAPSHOT: &str =
    "RaftSnapshotBuilder::build_snapshot: it names an applied entry and its membership";

/// The calls that the stores of one node have had.
#[derive(Debug, Default)]
pub(super) struct Contract {
    saved_vote: Option<Sample>,
    /// The votes that were begun since.
    begun_votes: Vec<Sample>,

    /// The log as openraft sees it, and its purge point.
    log: BTreeMap<u64, LogId>,
    purged: Option<LogId>,
    /// The part of that log which is flushed, and the part that a saved vote has followed.
    flushed: BTreeMap<u64, LogId>,
    before_vote: BTreeMap<u64, LogId>,
    /// The part that was appended since the last vote and the last start.
    since_vote: BTreeMap<u64, LogId>,
    /// Each entry that was ever appended, with the entry before it.
    appended: BTreeMap<LogId, (Sample, Option<LogId>)>,

    /// The entries that the state machine may have reached, and the memberships among them.
    applied: BTreeSet<LogId>,
    configurations: BTreeMap<u64, Configuration>,
    /// The latest snapshot, with the rule that protects it, and its files.
    snapshot: Option<(LogId, &'static str, String)>,
}

fn require(holds: bool, rule: &'static str, details: impl FnOnce() -> String) -> Result<(), Breach> {
    if holds { Ok(()) } else { Err(Breach { rule, details: details() }) }
}

fn named(id: Option<LogId>) -> String {
    id.map_or_else(|| "the position before the first entry".into(), |id| id.to_string())
}

/// Describes an entry that is not read as it was `appended`.
pub(super) fn changed_entry(Entry { id, sample, .. }: &Entry, appended: &Sample) -> Breach {
    let details = format!("{id} was appended as {}, but is read as {}", appended.text, sample.text);
    Breach { rule: UNCHANGED, details }
}

impl Contract {
    pub(super) fn take(&mut self, step: Step) {
        match step {
            Step::Emptied => *self = Self::default(),
            Step::Reopened { purged, entries } => {
                self.purged = purged;
                self.since_vote.clear();
                self.log = entries.into_iter().map(|id| (id.index, id)).collect();
            }

            Step::Voting(vote) => self.begun_votes.push(vote),
            Step::Voted => self.saved_vote = std::mem::take(&mut self.begun_votes).pop(),

            Step::Appending(entries) => entries.into_iter().for_each(|(id, sample)| self.append(id, sample)),
            Step::Flushed(ids) => {
                let kept = ids.into_iter().filter(|id| self.log.get(&id.index) == Some(id));
                self.flushed.extend(kept.map(|id| (id.index, id)));
            }
            Step::FlushedByVote => self.before_vote.append(&mut self.since_vote),
            Step::Truncating(from) => self.keep_entries(|index| index < from),
            Step::Purging(last) => {
                self.purged = Some(last);
                self.keep_entries(|index| index > last.index);
            }

            Step::Applying(ids, configurations) => {
                self.applied.extend(ids);
                self.configurations.extend(configurations.into_iter().map(|it| (it.index, it)));
            }
            Step::Built(last, files) => self.add_snapshot(last, BUILT, files),
            Step::Installed(last, files) => self.add_snapshot(last, INSTALLED, files),
        }
    }

    fn append(&mut self, id: LogId, sample: Sample) {
        let previous = self.log.range(..id.index).next_back().map(|(_, id)| *id).or(self.purged);
        self.appended.insert(id, (sample, previous));
        self.log.insert(id.index, id);
        self.since_vote.insert(id.index, id);
    }

    /// Keeps the first call that has stored the latest snapshot. A later one may find nothing to write.
    fn add_snapshot(&mut self, last: LogId, rule: &'static str, files: String) {
        if self.snapshot.as_ref().is_none_or(|(latest, ..)| *latest < last) {
            self.snapshot = Some((last, rule, files));
        }
    }

    fn keep_entries(&mut self, keeps: impl Fn(u64) -> bool) {
        for entries in [&mut self.log, &mut self.flushed, &mut self.before_vote, &mut self.since_vote] {
            entries.retain(|index, _| keeps(*index));
        }
    }

    /// Returns an entry as it was last appended.
    pub(super) fn appended(&self, id: LogId) -> Option<&Sample> {
        self.appended.get(&id).map(|(sample, _)| sample)
    }

    /// Returns the remaining entry next to those that a call has just removed, if there is one.
    pub(super) fn next_to(&self, removal: Removal) -> Option<LogId> {
        match removal {
            Removal::Truncation => self.log.values().next_back().copied(),
            Removal::Purge => self.log.values().next().copied(),
        }
    }

    /// Checks that the store still has the entry of [`Self::next_to`]. A check at the next restart could miss
    /// its loss, because a later purge may cover it.
    pub(super) fn check_removal(&self, removal: Removal, found: &[Entry]) -> Result<(), Breach> {
        let kept = self.next_to(removal);
        let rule = match removal {
            Removal::Truncation => KEEPS_EARLIER,
            Removal::Purge => KEEPS_LATER,
        };
        require(found.iter().any(|entry| Some(entry.id) == kept), rule, || {
            format!("{} must stay, but `try_get_log_entries` does not return it after the call", named(kept))
        })
    }

    /// Checks what the log store holds after a restart.
    pub(super) fn check_log(&self, found: &StoredLog) -> Result<(), Breach> {
        self.check_vote(found.vote.as_ref().map(|vote| &vote.sample))?;

        let mut previous = found.purged;
        for entry in &found.entries {
            self.check_entry(entry, previous, previous == found.purged)?;
            previous = Some(entry.id);
        }

        let ids = BTreeSet::from_iter(found.entries.iter().map(|entry| entry.id));
        for (entries, rule, why) in [
            (&self.flushed, FLUSHED, "was flushed"),
            (&self.before_vote, BEFORE_VOTE, "was appended before a vote that was saved"),
        ] {
            let mut due = entries.range(next_index(found.purged)..).map(|(_, id)| id);
            if let Some(lost) = due.find(|id| !ids.contains(id)) {
                let details = format!("{lost} {why}, but is missing; the log ends at {}", named(previous));
                return Err(Breach { rule, details });
            }
        }
        require(found.last == previous, LAST, || {
            format!("the last log id names {}, but the log ends at {}", named(found.last), named(previous))
        })
    }

    fn check_vote(&self, found: Option<&Sample>) -> Result<(), Breach> {
        let was_begun = found.is_some_and(|vote| self.begun_votes.contains(vote));
        require(was_begun || found == self.saved_vote.as_ref(), VOTE, || {
            let text = |vote: Option<&Sample>| vote.map_or_else(|| "no vote".into(), |it| it.text.clone());
            format!("the store had saved {}, but has {}", text(self.saved_vote.as_ref()), text(found))
        })
    }

    fn check_entry(&self, entry: &Entry, previous: Option<LogId>, is_first: bool) -> Result<(), Breach> {
        let Entry { id, sample, .. } = entry;
        if id.index != next_index(previous) {
            let (rule, before) = if is_first { (PURGED, "the purge point, ") } else { (NO_HOLE, "") };
            return Err(Breach { rule, details: format!("{id} follows {before}{}", named(previous)) });
        }

        let Some((appended, followed)) = self.appended.get(id) else {
            return Err(Breach { rule: UNCHANGED, details: format!("{id} was never appended") });
        };
        if appended != sample {
            return Err(changed_entry(entry, appended));
        }
        require(*followed == previous, TRUNCATED, || {
            format!("{id} was appended after {}, but follows {}", named(*followed), named(previous))
        })
    }

    /// Checks that a state machine or a snapshot names a state that the node had. It breaks `rule` otherwise.
    pub(super) fn check_position(&self, found: &Position, rule: &'static str) -> Result<(), Breach> {
        require(found.last.is_none_or(|id| self.applied.contains(&id)), rule, || {
            format!("it names {}, which was never applied", named(found.last))
        })?;

        // The documentation allows a later membership.
        let due = self.configurations.range(..next_index(found.last)).next_back().map(|(_, it)| it);
        let is_recent = found.configuration.as_ref().map(|it| it.index) >= due.map(|it| it.index);
        let is_known =
            found.configuration.as_ref().is_none_or(|it| self.configurations.get(&it.index) == Some(it));
        require(is_recent && is_known, rule, || {
            let text = |it: Option<&Configuration>| {
                it.map_or_else(|| "the default (no log id)".into(), |it| format!("{it:?}"))
            };
            let given = text(found.configuration.as_ref());
            format!("at {}, the membership is {}, but it names {given}", named(found.last), text(due))
        })
    }

    /// Checks the entry from which the state machine goes on after a restart, and that the log fits it.
    pub(super) fn check_recovery(&self, recovered: Option<LogId>, log: &StoredLog) -> Result<(), Breach> {
        if let Some((last, rule, files)) = &self.snapshot {
            require(next_index(recovered) > last.index, rule, || {
                let now = named(recovered);
                format!("a snapshot up to {last} changed {files}, but the state machine is back at {now}")
            })?;
        }

        // A store may purge in steps, or finish a purge when it opens. So any such entry will do.
        if let Some(purged) = log.purged {
            let is_known = self.applied.contains(&purged) || self.appended.contains_key(&purged);
            require(is_known && purged.index < next_index(recovered), PURGE_POINT, || {
                format!("the log is purged up to {purged}, and the state machine is at {}", named(recovered))
            })?;
        }

        let Some((applied, last)) = recovered.zip(log.last) else { return Ok(()) };
        require(last.index < applied.index || last.leadership >= applied.leadership, OVERTAKEN, || {
            format!("the state machine is at {applied}, but the log ends at the older {last}")
        })
    }

    /// Returns the last entry of a snapshot that replaces the log at this start, if there is one. Either
    /// openraft is about to purge a log that ends before the state machine, or the store has done that.
    pub(super) fn replacement(&self, recovered: Option<LogId>, log: &StoredLog) -> Option<LogId> {
        let earlier_end = next_index(self.log.values().next_back().copied().or(self.purged));
        if next_index(recovered) > next_index(log.last) {
            recovered
        } else {
            log.purged.filter(|purged| purged.index >= earlier_end)
        }
    }

    /// Returns the entries that turn the log from before a restart into the one that was found, if each
    /// replaces all from its index on. `end` is the last entry that the node has now.
    pub(super) fn corrections(&self, found: &[Entry], end: Option<LogId>) -> Vec<(LogId, u64)> {
        let is_unchanged =
            |id: &LogId| id.index < next_index(self.purged) || self.log.get(&id.index) == Some(id);
        let mut ids = Vec::from_iter(found.iter().map(|entry| entry.id).skip_while(is_unchanged));
        if ids.is_empty() && self.log.range(next_index(end)..).next().is_some() {
            ids.extend(end);
        }

        let hash = |id: &LogId| self.appended.get(id).map_or(0, |(sample, _)| sample.hash);
        ids.iter().map(|id| (*id, hash(id))).collect()
    }
}

#[cfg(test)]
mod tests;
