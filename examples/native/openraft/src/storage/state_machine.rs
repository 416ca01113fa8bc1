//! The keys and values, and their latest snapshot.
//!
//! The data and the id of the last applied entry always change in one transaction, so that a restart neither
//! skips nor repeats a command. A snapshot is a copy of all data in one record, and must fit in memory.

use super::database::{Database, Record};
use crate::types::{Command, Entry, LogId, Membership, Pairs, Snapshot, SnapshotMeta, Types};
use anyhow::Result;
use futures_util::{Stream, TryStreamExt};
use openraft::storage::{EntryResponder, RaftStateMachine};
use openraft::{EntryPayload, RaftSnapshotBuilder};
use redb::{ReadableTable, Table, TableDefinition, WriteTransaction};
use std::io;
use std::path::Path;

const DATA: TableDefinition<&str, &str> = TableDefinition::new("data");

/// The last entry and the last membership that the data reflect.
const APPLIED: Record<SnapshotMeta> = Record::new("applied");

const SNAPSHOT: Record<(SnapshotMeta, Pairs)> = Record::new("snapshot");

#[derive(Clone)]
pub(crate) struct StateMachine(Database);

impl StateMachine {
    pub(super) fn open(path: &Path) -> Result<Self> {
        Database::open(path, |transaction| Ok(transaction.open_table(DATA).map(drop)?)).map(Self)
    }

    /// Returns the value that this node has applied. Without a barrier, it may be stale.
    pub(crate) async fn get(&self, key: String) -> io::Result<Option<String>> {
        self.0.read(move |transaction| value_of(&transaction.open_table(DATA)?, &key)).await
    }

    pub(crate) async fn pairs(&self) -> io::Result<Pairs> {
        self.0.read(|transaction| pairs_of(&transaction.open_table(DATA)?)).await
    }
}

fn value_of(data: &impl ReadableTable<&'static str, &'static str>, key: &str) -> Result<Option<String>> {
    Ok(data.get(key)?.map(|value| value.value().to_string()))
}

fn pairs_of(data: &impl ReadableTable<&'static str, &'static str>) -> Result<Pairs> {
    let mut pairs = Pairs::new();
    for row in data.iter()? {
        let (key, value) = row?;
        pairs.insert(key.value().to_string(), value.value().to_string());
    }
    Ok(pairs)
}

/// Applies entries, and returns the result of each.
fn apply_entries(transaction: &WriteTransaction, entries: Vec<Entry>) -> Result<Vec<Option<String>>> {
    let mut applied = APPLIED.get_in_write(transaction)?.unwrap_or_default();
    let mut data = transaction.open_table(DATA)?;
    let mut results = Vec::new();

    for entry in entries {
        applied.last_log_id = Some(entry.log_id);
        let result = match entry.payload {
            EntryPayload::Blank => None,
            EntryPayload::Normal(command) => execute(&mut data, &command)?,
            EntryPayload::Membership(membership) => {
                applied.last_membership = Membership::new(Some(entry.log_id), membership);
                None
            }
        };
        results.push(result);
    }

    APPLIED.set(transaction, &applied)?;
    Ok(results)
}

/// Executes a command, and returns the value that its key had before.
fn execute(data: &mut Table<'_, &'static str, &'static str>, command: &Command) -> Result<Option<String>> {
    let before = match command {
        Command::Put { key, value } => data.insert(key.as_str(), value.as_str())?,
        Command::Delete { key } => data.remove(key.as_str())?,
        Command::CompareAndSwap { key, expected, value } => {
            let found = value_of(data, key)?;
            if found != *expected {
                return Ok(found);
            }
            data.insert(key.as_str(), value.as_str())?
        }
    };
    Ok(before.map(|value| value.value().to_string()))
}

impl RaftStateMachine<Types> for StateMachine {
    type SnapshotData = Pairs;
    type SnapshotBuilder = Self;

    async fn applied_state(&mut self) -> io::Result<(Option<LogId>, Membership)> {
        let applied = self.0.read(|transaction| APPLIED.get(transaction)).await?.unwrap_or_default();
        Ok((applied.last_log_id, applied.last_membership))
    }

    async fn apply<S>(&mut self, batch: S) -> io::Result<()>
    where
        S: Stream<Item = io::Result<EntryResponder<Types>>> + Unpin + Send,
    {
        let (entries, responders): (Vec<_>, Vec<_>) = batch.try_collect().await?;
        let results = self.0.write(move |transaction| apply_entries(transaction, entries)).await?;

        // Only the node that has proposed an entry has a client that waits for it.
        for (responder, result) in responders.into_iter().zip(results) {
            if let Some(responder) = responder {
                responder.send(result);
            }
        }
        Ok(())
    }

    async fn get_snapshot_builder(&mut self) -> Self {
        self.clone()
    }

    async fn install_snapshot(&mut self, meta: &SnapshotMeta, pairs: Pairs) -> io::Result<()> {
        let meta = meta.clone();
        // One transaction, so that a crash leaves either the old state or the new one.
        self.0
            .write(move |transaction| {
                transaction.delete_table(DATA)?;
                let mut data = transaction.open_table(DATA)?;
                for (key, value) in &pairs {
                    data.insert(key.as_str(), value.as_str())?;
                }
                APPLIED.set(transaction, &meta)?;
                SNAPSHOT.set(transaction, &(meta, pairs))
            })
            .await
    }

    async fn get_current_snapshot(&mut self) -> io::Result<Option<Snapshot>> {
        let stored = self.0.read(|transaction| SNAPSHOT.get(transaction)).await?;
        Ok(stored.map(|(meta, pairs)| Snapshot { meta, snapshot: pairs }))
    }
}

impl RaftSnapshotBuilder<Types> for StateMachine {
    type SnapshotData = Pairs;

    async fn build_snapshot(&mut self) -> io::Result<Snapshot> {
        // This runs in a task of its own. If it read in one transaction and wrote in another, it could
        // replace a newer snapshot that was installed in between.
        self.0
            .write(|transaction| {
                let meta = APPLIED.get_in_write(transaction)?.unwrap_or_default();
                let pairs = pairs_of(&transaction.open_table(DATA)?)?;
                SNAPSHOT.set(transaction, &(meta.clone(), pairs.clone()))?;
                Ok(Snapshot { meta, snapshot: pairs })
            })
            .await
    }
}
