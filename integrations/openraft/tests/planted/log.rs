//! The log store: one file of records for the entries, the vote and the commit index, with a copy in memory.
//!
//! Each record is a line with a checksum. Every change appends records and syncs them, except a purge, which
//! replaces the whole file. After an I/O error, every call fails until the store is opened again.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::fs::{self, File};
use std::io::{self, Write};
use std::ops::RangeBounds;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard};

use openraft_0_9::storage::{LogFlushed, RaftLogStorage};
use openraft_0_9::{
    Entry, LogId, LogIdOptionExt, LogState, RaftLogReader, StorageError, StorageIOError, Vote,
};
use serde::{Deserialize, Serialize};
use tokio::sync::watch;

use crate::application::Types;
use crate::bugs::has;

const FILE_NAME: &str = "log";

pub(crate) type StorageResult<T> = Result<T, StorageError<u64>>;

/// The last log id of the newest durable snapshot. The channel closes if the snapshot store fails.
pub(crate) type SnapshotWatch = watch::Receiver<Option<LogId<u64>>>;

pub(crate) fn read_error(error: io::Error) -> StorageError<u64> {
    StorageIOError::read(&error).into()
}

pub(crate) fn write_error(error: io::Error) -> StorageError<u64> {
    StorageIOError::write(&error).into()
}

pub(crate) fn earlier_failure() -> io::Error {
    io::Error::other("the store stopped after an I/O error")
}

pub(crate) fn sync_directory(directory: &Path) -> io::Result<()> {
    File::open(directory)?.sync_all()
}

/// Replaces a file atomically, and returns it for appending. The caller must sync the directory.
pub(crate) fn replace_file(directory: &Path, name: &str, bytes: &[u8]) -> io::Result<File> {
    let temporary = directory.join("temporary");
    let mut file = File::create(&temporary)?;
    file.write_all(bytes)?;
    file.sync_all()?;
    fs::rename(temporary, directory.join(name))?;
    Ok(file)
}

#[derive(Serialize, Deserialize)]
enum Record {
    Entry(Entry<Types>),
    Vote(Vote<u64>),
    Committed(Option<LogId<u64>>),
    /// Removes the entry at this index and all later ones.
    Truncated(u64),
    /// Removes this entry and all earlier ones.
    Purged(LogId<u64>),
}

/// Returns the FNV-1a hash as 16 hexadecimal digits.
fn checksum(text: &str) -> String {
    let step = |hash: u64, byte: u8| (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3);
    format!("{:016x}", text.bytes().fold(0xcbf2_9ce4_8422_2325, step))
}

fn encode(records: &[Record]) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    for record in records {
        let json = serde_json::to_string(record)?;
        writeln!(bytes, "{} {json}", checksum(&json))?;
    }
    Ok(bytes)
}

/// Returns the JSON text of a line, or `None` if the line is torn.
fn verify(line: &[u8]) -> Option<&str> {
    let (stored, json) = std::str::from_utf8(line).ok()?.strip_suffix('\n')?.split_once(' ')?;
    (stored == checksum(json)).then_some(json)
}

#[derive(Default)]
struct Contents {
    entries: BTreeMap<u64, Entry<Types>>,
    vote: Option<Vote<u64>>,
    committed: Option<LogId<u64>>,
    purged: Option<LogId<u64>>,
}

impl Contents {
    fn replay(bytes: &[u8], snapshot: Option<LogId<u64>>) -> io::Result<Self> {
        let mut contents = Self::default();
        for line in bytes.split_inclusive(|&byte| byte == b'\n') {
            // Only the last write can be torn, and the store never acknowledged that write.
            let Some(json) = verify(line) else {
                if has("torn_tail_is_fatal") {
                    return Err(io::Error::new(io::ErrorKind::InvalidData, "the log is corrupt"));
                }
                break;
            };
            let record = serde_json::from_str(json)?;
            if has("replay_skips_old_truncation")
                && matches!(record, Record::Truncated(index) if index < snapshot.next_index())
            {
                continue;
            }
            contents.apply(record);
        }
        Ok(contents)
    }

    fn apply(&mut self, record: Record) {
        match record {
            Record::Entry(entry) => {
                self.entries.insert(entry.log_id.index, entry);
            }
            Record::Vote(vote) => self.vote = Some(vote),
            Record::Committed(committed) => self.committed = committed,
            Record::Truncated(first) => self.entries.retain(|&index, _| index < first),
            Record::Purged(last) => {
                self.entries.retain(|&index, _| index > last.index);
                self.purged = Some(last);
            }
        }
    }

    fn last_log_id(&self) -> Option<LogId<u64>> {
        self.entries.values().next_back().map(|entry| entry.log_id).or(self.purged)
    }

    /// Replaces the log file with a durable one that contains only the live records.
    fn rewrite(&self, directory: &Path) -> io::Result<File> {
        let mut records = vec![Record::Committed(self.committed)];
        records.extend(self.vote.map(Record::Vote));
        records.extend(self.purged.map(Record::Purged));
        records.extend(self.entries.values().cloned().map(Record::Entry));
        if has("purged_id_not_saved") {
            records.retain(|record| !matches!(record, Record::Purged(_)));
        }

        let file = replace_file(directory, FILE_NAME, &encode(&records)?)?;
        sync_directory(directory)?;
        Ok(file)
    }
}

struct Journal {
    directory: PathBuf,
    file: File,
    contents: Contents,
    has_failed: bool,
}

impl Journal {
    fn write(&mut self, records: Vec<Record>) -> io::Result<()> {
        let mut result = self.write_to_disk(&records);
        if has("append_error_ignored") && matches!(records.first(), Some(Record::Entry(_))) {
            result = Ok(());
        }
        result.inspect_err(|_| self.has_failed = true)?;

        for record in records {
            self.contents.apply(record);
        }
        Ok(())
    }

    fn write_to_disk(&mut self, records: &[Record]) -> io::Result<()> {
        self.file.write_all(&encode(records)?)?;
        if has("vote_not_synced") && matches!(records, [Record::Vote(_)]) {
            return Ok(());
        }
        self.file.sync_all()
    }

    fn purge(&mut self, last: LogId<u64>) -> io::Result<()> {
        self.contents.apply(Record::Purged(last));
        self.file = self.contents.rewrite(&self.directory).inspect_err(|_| self.has_failed = true)?;
        Ok(())
    }
}

#[derive(Clone)]
pub(crate) struct LogStore {
    journal: Arc<Mutex<Journal>>,
    snapshots: SnapshotWatch,
}

impl LogStore {
    pub(crate) fn open(directory: &Path, snapshots: SnapshotWatch) -> io::Result<Self> {
        let bytes = match fs::read(directory.join(FILE_NAME)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Vec::new(),
            result => result?,
        };
        let snapshot = *snapshots.borrow();
        let mut contents = Contents::replay(&bytes, snapshot)?;

        // A crash can fall between the installation of a snapshot and the purge that follows it.
        if contents.last_log_id().next_index() < snapshot.next_index() {
            contents.entries.clear();
            contents.purged = snapshot;
        }

        // The rewrite removes a torn tail. It also makes everything that was read durable, which a sync alone
        // does not guarantee after an earlier sync has failed.
        let file = contents.rewrite(directory)?;
        let journal = Journal { directory: directory.to_owned(), file, contents, has_failed: false };
        Ok(Self { journal: Arc::new(Mutex::new(journal)), snapshots })
    }

    fn journal(&self) -> io::Result<MutexGuard<'_, Journal>> {
        self.journal.lock().ok().filter(|journal| !journal.has_failed).ok_or_else(earlier_failure)
    }

    fn write(&self, records: Vec<Record>) -> io::Result<()> {
        self.journal()?.write(records)
    }
}

impl RaftLogReader<Types> for LogStore {
    async fn try_get_log_entries<R>(&mut self, range: R) -> StorageResult<Vec<Entry<Types>>>
    where
        R: RangeBounds<u64> + Clone + Debug + Send,
    {
        let journal = self.journal().map_err(read_error)?;
        let entries = journal.contents.entries.values();
        Ok(entries.filter(|entry| range.contains(&entry.log_id.index)).cloned().collect())
    }
}

impl RaftLogStorage<Types> for LogStore {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> StorageResult<LogState<Types>> {
        let contents = &self.journal().map_err(read_error)?.contents;
        Ok(LogState { last_purged_log_id: contents.purged, last_log_id: contents.last_log_id() })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote<u64>) -> StorageResult<()> {
        self.write(vec![Record::Vote(*vote)]).map_err(write_error)
    }

    async fn read_vote(&mut self) -> StorageResult<Option<Vote<u64>>> {
        Ok(self.journal().map_err(read_error)?.contents.vote)
    }

    async fn save_committed(&mut self, committed: Option<LogId<u64>>) -> StorageResult<()> {
        self.write(vec![Record::Committed(committed)]).map_err(write_error)
    }

    async fn read_committed(&mut self) -> StorageResult<Option<LogId<u64>>> {
        Ok(self.journal().map_err(read_error)?.contents.committed)
    }

    async fn append<I>(&mut self, entries: I, callback: LogFlushed<Types>) -> StorageResult<()>
    where
        I: IntoIterator<Item = Entry<Types>> + Send,
    {
        self.write(entries.into_iter().map(Record::Entry).collect()).map_err(write_error)?;
        callback.log_io_completed(Ok(()));
        Ok(())
    }

    async fn truncate(&mut self, log_id: LogId<u64>) -> StorageResult<()> {
        self.write(vec![Record::Truncated(log_id.index)]).map_err(write_error)
    }

    async fn purge(&mut self, log_id: LogId<u64>) -> StorageResult<()> {
        // A follower calls this method while another task still installs the snapshot. The entries must stay
        // on disk until that snapshot is durable, because a crash would otherwise lose both.
        if self.snapshots.wait_for(|snapshot| log_id.index < snapshot.next_index()).await.is_err() {
            return Err(write_error(earlier_failure()));
        }
        self.journal().and_then(|mut journal| journal.purge(log_id)).map_err(write_error)
    }
}
