//! A log store's file, for any version of openraft: one line with a checksum for each change.

use crate::bugs::{self, Bug};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::collections::BTreeMap;
use std::fs::{self, File};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::io::{self, Write};
use std::ops::RangeBounds;
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;
use tokio::time::Instant;

#[derive(Serialize, Deserialize)]
enum Change {
    Vote(Value),
    Entry(u64, Value),
    Truncate(u64),
    Purge(u64, Value),
}

#[derive(Default)]
struct Contents {
    vote: Value,
    purged: Value,
    entries: BTreeMap<u64, Value>,
    /// The time before which no flush in the background begins.
    held_until: Option<Instant>,
}

impl Contents {
    fn apply(&mut self, change: Change) {
        match change {
            Change::Vote(vote) => self.vote = vote,
            Change::Entry(index, entry) => _ = self.entries.insert(index, entry),
            Change::Truncate(from) => _ = self.entries.split_off(&from),
            Change::Purge(index, id) => {
                self.entries = self.entries.split_off(&(index + 1));
                self.purged = id;
            }
        }
    }
}

#[derive(Clone)]
pub(crate) struct Wal {
    file: Arc<File>,
    /// The file for votes. It is the same one, unless the store has a slow flush.
    votes: Arc<File>,
    contents: Arc<Mutex<Contents>>,
    bug: Option<Bug>,
}

fn checksum(text: &[u8]) -> String {
    let mut hasher = DefaultHasher::new();
    text.hash(&mut hasher);
    format!("{:016x}", hasher.finish())
}

fn parse(line: &[u8]) -> Option<Change> {
    let (sum, json) = line.strip_suffix(b"\n")?.split_at_checked(16)?;
    (sum == checksum(json).as_bytes()).then(|| serde_json::from_slice(json).unwrap())
}

/// Gives a change from the file the mistake of the chosen bug.
fn misread(change: &mut Change) {
    let Change::Entry(index, entry) = change else { return };
    let request = entry.pointer_mut("/payload/Normal").and_then(Value::as_array_mut);
    match (bugs::chosen(), request) {
        (Some(Bug::EntryIsReordered), Some(request)) if !request[1].is_null() => request.reverse(),
        (Some(Bug::IndexHasOneByte), _) => *index %= 256,
        _ => {}
    }
}

fn json(value: &impl Serialize) -> Value {
    serde_json::to_value(value).unwrap()
}

fn typed<T: DeserializeOwned>(value: &Value) -> T {
    T::deserialize(value).unwrap()
}

/// Returns whether the chosen store flushes slowly, and has a separate file for its votes.
fn has_slow_flush() -> bool {
    matches!(bugs::chosen(), Some(Bug::VoteOvertakesEntries | Bug::VoteWaitsForEntries))
}

/// Opens a file of changes, and applies them.
fn recover(path: &Path, contents: &mut Contents) -> io::Result<Arc<File>> {
    let file = File::options().create(true).append(true).open(path)?;

    let mut length = 0;
    for line in fs::read(path)?.split_inclusive(|byte| *byte == b'\n') {
        let Some(mut change) = parse(line) else { break };
        misread(&mut change);
        contents.apply(change);
        length += line.len() as u64;
    }

    // After a kill, the file may have changes that are not durable.
    file.set_len(length)?;
    file.sync_all()?;
    Ok(Arc::new(file))
}

/// Opens a file with `O_TMPFILE`. The stores run only on Linux, but compile everywhere.
fn open_unnamed_file(directory: &Path) -> io::Result<File> {
    let mut options = File::options();
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::custom_flags(&mut options, 0o20_200_000);
    options.write(true).open(directory)
}

impl Wal {
    pub(crate) fn open(directory: &Path) -> io::Result<Self> {
        let path = directory.join("log");
        if bugs::chosen() == Some(Bug::CannotReopen) && path.exists() {
            return Err(io::Error::other("the log exists"));
        }
        if bugs::chosen() == Some(Bug::OpensUnnamedFile) {
            open_unnamed_file(directory)?;
        }

        let mut contents = Contents::default();
        let file = recover(&path, &mut contents)?;
        let votes = if has_slow_flush() {
            recover(&directory.join("votes"), &mut contents)?
        } else {
            Arc::clone(&file)
        };
        File::open(directory)?.sync_all()?;
        Ok(Self { file, votes, contents: Arc::new(Mutex::new(contents)), bug: bugs::chosen() })
    }

    fn contents(&self) -> MutexGuard<'_, Contents> {
        self.contents.lock().unwrap()
    }

    fn write(&self, change: Change) -> io::Result<()> {
        let json = serde_json::to_string(&change)?;
        let mut file = if matches!(change, Change::Vote(_)) { &*self.votes } else { &*self.file };
        self.contents().apply(change);
        file.write_all(format!("{}{json}\n", checksum(json.as_bytes())).as_bytes())
    }

    pub(crate) fn vote<Vote: DeserializeOwned>(&self) -> Option<Vote> {
        typed(&self.contents().vote)
    }

    /// Returns the purge point and the last log id.
    pub(crate) fn ends<Id: DeserializeOwned>(&self) -> (Option<Id>, Option<Id>) {
        let contents = self.contents();
        let last = contents.entries.values().next_back().map_or(&contents.purged, |entry| &entry["log_id"]);
        (typed(&contents.purged), typed(last))
    }

    /// Returns the committed entry. A correct store of this kind knows none.
    pub(crate) fn committed<Id: DeserializeOwned>(&self) -> Option<Id> {
        if self.bug != Some(Bug::CommitAheadOfLog) {
            return None;
        }

        let mut last: Value = self.ends().1?;
        last["index"] = json(&(typed::<u64>(&last["index"]) + 1));
        typed(&last)
    }

    pub(crate) fn entries<Entry: DeserializeOwned>(&self, range: impl RangeBounds<u64>) -> Vec<Entry> {
        self.contents().entries.range(range).map(|(_, entry)| typed(entry)).collect()
    }

    pub(crate) fn save_vote(&self, vote: &impl Serialize) -> io::Result<()> {
        if self.bug == Some(Bug::VoteWaitsForEntries) {
            self.flush()?;
        }
        self.write(Change::Vote(json(vote)))?;
        if self.bug == Some(Bug::VoteNotSynced) { Ok(()) } else { self.votes.sync_data() }
    }

    pub(crate) fn append(&self, entries: impl IntoIterator<Item = impl Serialize>) -> io::Result<()> {
        for entry in entries {
            let entry = json(&entry);
            if entry["payload"]["Normal"][0] == 9 && has_slow_flush() {
                self.contents().held_until = Some(Instant::now() + Duration::from_secs(10));
            }
            self.write(Change::Entry(typed(&entry["log_id"]["index"]), entry))?;
        }
        Ok(())
    }

    /// Flushes in the background. With a slow flush, a request for the key 9 holds all flushes for 10 s.
    pub(crate) async fn flush_later(self) -> io::Result<()> {
        let held_until = self.contents().held_until;
        if let Some(end) = held_until {
            tokio::time::sleep_until(end).await;
        }
        self.flush()
    }

    pub(crate) fn flush(&self) -> io::Result<()> {
        match self.bug {
            Some(Bug::AppendNotSynced) => Ok(()),
            Some(Bug::SyncErrorIgnored) => self.file.sync_data().or(Ok(())),
            _ => self.file.sync_data(),
        }
    }

    pub(crate) fn truncate(&self, from: u64) -> io::Result<()> {
        let from = from.saturating_sub(u64::from(self.bug == Some(Bug::TruncatesTooFar)));
        self.write(Change::Truncate(from))?;
        self.flush()
    }

    /// Does not sync, which openraft allows.
    pub(crate) fn purge(&self, index: u64, id: &impl Serialize) -> io::Result<()> {
        let index = index + u64::from(self.bug == Some(Bug::PurgesTooFar));
        self.write(Change::Purge(index, json(id)))
    }
}
