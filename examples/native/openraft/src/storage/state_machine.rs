//! The replicated state, and its latest snapshot.
//!
//! The data and the id of the last applied entry always change in one transaction, so that a restart neither
//! skips nor repeats a command. A snapshot is a copy of all data in one record, and must fit in memory.

use super::database::{Database, Record};
use super::tables::{self, KEYS, LOCKS};
use crate::bugs::Bug;
use crate::types::{Entry, LogId, Membership, Snapshot, SnapshotMeta, Types};
use anyhow::Result;
use futures_util::{Stream, TryStreamExt};
use openraft::storage::{EntryResponder, RaftStateMachine};
use openraft::{EntryPayload, RaftSnapshotBuilder};
use openraft_store::{Answer, Lock, Replica, State};
use redb::WriteTransaction;
use std::io;
use std::path::Path;

/// The last entry and the last membership that the data reflect.
const APPLIED: Record<SnapshotMeta> = Record::new("applied");

const SNAPSHOT: Record<(SnapshotMeta, State)> = Record::new("snapshot");

#[derive(Clone)]
pub(crate) struct StateMachine {
    database: Database,
    bug: Option<Bug>,
}

impl StateMachine {
    pub(super) fn open(path: &Path, bug: Option<Bug>) -> Result<Self> {
        Ok(Self { database: Database::open(path, tables::create)?, bug })
    }

    /// Returns the value that this node has applied. Without a barrier, it may be stale.
    pub(crate) async fn value(&self, key: String) -> io::Result<Option<String>> {
        self.database.read(move |transaction| tables::value(&transaction.open_table(KEYS)?, &key)).await
    }

    /// Returns the lock that this node has applied. Without a barrier, it may be stale.
    pub(crate) async fn lock(&self, name: String) -> io::Result<Lock> {
        self.database.read(move |transaction| tables::lock(&transaction.open_table(LOCKS)?, &name)).await
    }

    pub(crate) async fn replica(&self) -> io::Result<Replica> {
        self.database
            .read(|transaction| {
                let applied = APPLIED.get(transaction)?.and_then(|meta| meta.last_log_id);
                let state = tables::state(&transaction.open_table(KEYS)?, &transaction.open_table(LOCKS)?)?;
                Ok(Replica { applied: applied.map(|id| id.index), state })
            })
            .await
    }

    /// Applies entries, and returns the answer to each.
    async fn apply_entries(&self, entries: Vec<Entry>) -> io::Result<Vec<Option<Answer>>> {
        if self.bug == Some(Bug::AppliedIndexApart) {
            // Wrong: a node that dies between these transactions skips the entries for good.
            let copy = entries.clone();
            self.database.write(move |transaction| mark_applied(transaction, &copy)).await?;
            return self.database.write(move |transaction| execute_all(transaction, &entries)).await;
        }

        self.database
            .write(move |transaction| {
                mark_applied(transaction, &entries)?;
                execute_all(transaction, &entries)
            })
            .await
    }
}

fn mark_applied(transaction: &WriteTransaction, entries: &[Entry]) -> Result<()> {
    let mut applied = APPLIED.get_in_write(transaction)?.unwrap_or_default();
    for entry in entries {
        applied.last_log_id = Some(entry.log_id);
        if let EntryPayload::Membership(membership) = &entry.payload {
            applied.last_membership = Membership::new(Some(entry.log_id), membership.clone());
        }
    }
    APPLIED.set(transaction, &applied)
}

fn execute_all(transaction: &WriteTransaction, entries: &[Entry]) -> Result<Vec<Option<Answer>>> {
    let mut answers = Vec::new();
    for entry in entries {
        let answer = match &entry.payload {
            EntryPayload::Normal(command) => Some(tables::execute(transaction, command)?),
            EntryPayload::Blank | EntryPayload::Membership(_) => None,
        };
        answers.push(answer);
    }
    Ok(answers)
}

fn mark_installed(transaction: &WriteTransaction, meta: SnapshotMeta, state: State) -> Result<()> {
    APPLIED.set(transaction, &meta)?;
    SNAPSHOT.set(transaction, &(meta, state))
}

impl RaftStateMachine<Types> for StateMachine {
    type SnapshotData = State;
    type SnapshotBuilder = Self;

    async fn applied_state(&mut self) -> io::Result<(Option<LogId>, Membership)> {
        let applied = self.database.read(|transaction| APPLIED.get(transaction)).await?.unwrap_or_default();
        Ok((applied.last_log_id, applied.last_membership))
    }

    async fn apply<S>(&mut self, batch: S) -> io::Result<()>
    where
        S: Stream<Item = io::Result<EntryResponder<Types>>> + Unpin + Send,
    {
        let (entries, responders): (Vec<_>, Vec<_>) = batch.try_collect().await?;
        let answers = self.apply_entries(entries).await?;

        // Only the node that has proposed an entry has a client that waits for it.
        for (responder, answer) in responders.into_iter().zip(answers) {
            if let Some(responder) = responder {
                responder.send(answer);
            }
        }
        Ok(())
    }

    async fn get_snapshot_builder(&mut self) -> Self {
        self.clone()
    }

    async fn install_snapshot(&mut self, meta: &SnapshotMeta, state: State) -> io::Result<()> {
        let meta = meta.clone();
        if self.bug == Some(Bug::InstallNotAtomic) {
            // Wrong: a node that dies between these transactions has the new index and the old data.
            let copy = state.clone();
            self.database.write(move |transaction| mark_installed(transaction, meta, copy)).await?;
            return self.database.write(move |transaction| tables::replace_state(transaction, &state)).await;
        }

        // One transaction, so that a crash leaves either the old state or the new one.
        self.database
            .write(move |transaction| {
                tables::replace_state(transaction, &state)?;
                mark_installed(transaction, meta, state)
            })
            .await
    }

    async fn get_current_snapshot(&mut self) -> io::Result<Option<Snapshot>> {
        let stored = self.database.read(|transaction| SNAPSHOT.get(transaction)).await?;
        Ok(stored.map(|(meta, state)| Snapshot { meta, snapshot: state }))
    }
}

impl RaftSnapshotBuilder<Types> for StateMachine {
    type SnapshotData = State;

    async fn build_snapshot(&mut self) -> io::Result<Snapshot> {
        // This runs in a task of its own. If it read in one transaction and wrote in another, it could
        // replace a newer snapshot that was installed in between.
        self.database
            .write(|transaction| {
                let meta = APPLIED.get_in_write(transaction)?.unwrap_or_default();
                let state = tables::state(&transaction.open_table(KEYS)?, &transaction.open_table(LOCKS)?)?;
                SNAPSHOT.set(transaction, &(meta.clone(), state.clone()))?;
                Ok(Snapshot { meta, snapshot: state })
            })
            .await
    }
}
