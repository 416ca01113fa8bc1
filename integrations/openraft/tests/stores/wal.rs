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
        let file = File::options().create(true).append(true).open(&path)?;

        let mut contents = Contents::default();
        let mut length = 0;
        for line in fs::read(&path)?.split_inclusive(|byte| *byte == b'\n') {
            let Some(mut change) = parse(line) else { break };
            misread(&mut change);
            contents.apply(change);
            length += line.len() as u64;
        }

        // After a kill, the file may have changes that are not durable.
        file.set_len(length)?;
        file.sync_all()?;
        File::open(directory)?.sync_all()?;
        Ok(Self { file: Arc::new(file), contents: Arc::new(Mutex::new(contents)), bug: bugs::chosen() })
    }

    fn contents(&self) -> MutexGuard<'_, Contents> {
        self.contents.lock().unwrap()
    }

    fn write(&self, change: Change) -> io::Result<()> {
        let json = serde_json::to_string(&change)?;
        self.contents().apply(change);
        (&*self.file).write_all(format!("{}{json}\n", checksum(json.as_bytes())).as_bytes())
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
        self.write(Change::Vote(json(vote)))?;
        if self.bug == Some(Bug::VoteNotSynced) { Ok(()) } else { self.file.sync_data() }
    }

    pub(crate) fn append(&self, entries: impl IntoIterator<Item = impl Serialize>) -> io::Result<()> {
        for entry in entries {
            let entry = json(&entry);
            self.write(Change::Entry(typed(&entry["log_id"]["index"]), entry))?;
        }
        Ok(())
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
