//! The stores with the traits of openraft 0.9. A snapshot's data are a cursor.

use crate::bugs::Bug;
use crate::map::{self, Answer, Map, Request};
use crate::wal::Wal;
use openraft::storage::{LogFlushed, RaftLogStorage, RaftStateMachine};
use openraft::{
    AnyError, BasicNode, Entry, EntryPayload, LogId, LogIdOptionExt, LogState, RaftLogReader,
    RaftSnapshotBuilder, Snapshot, SnapshotMeta, StorageError, StorageIOError, StoredMembership, Vote,
};
use openraft_0_9 as openraft;
use std::io::{self, Cursor};
use std::ops::RangeBounds;
use std::path::Path;

openraft::declare_raft_types!(pub(crate) Types: D = Request, R = Answer);

type Meta = SnapshotMeta<u64, BasicNode>;
type Data = Cursor<Vec<u8>>;
type Result<T> = std::result::Result<T, StorageError<u64>>;
pub(crate) type Machine = map::Machine<Meta>;

pub(crate) fn open_stores(directory: &Path) -> io::Result<(Wal, Machine)> {
    let log = Wal::open(directory)?;
    let mut machine = Machine::open(directory)?;
    if let Some((meta, map)) = machine.snapshot() {
        machine.replace(meta, map);
    }
    Ok((log, machine))
}

#[expect(clippy::result_large_err, reason = "that is the error of openraft's traits")]
fn stored(result: io::Result<()>) -> Result<()> {
    result.map_err(|error| StorageIOError::write(AnyError::new(&error)).into())
}

fn snapshot(meta: Meta, map: &Map) -> Snapshot<Types> {
    Snapshot { meta, snapshot: Box::new(Cursor::new(serde_json::to_vec(map).unwrap())) }
}

impl RaftLogReader<Types> for Wal {
    async fn try_get_log_entries<R: RangeBounds<u64>>(&mut self, range: R) -> Result<Vec<Entry<Types>>> {
        Ok(self.entries(range))
    }
}

impl RaftLogStorage<Types> for Wal {
    type LogReader = Self;

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn get_log_state(&mut self) -> Result<LogState<Types>> {
        let (last_purged_log_id, last_log_id) = self.ends();
        Ok(LogState { last_purged_log_id, last_log_id })
    }

    async fn read_vote(&mut self) -> Result<Option<Vote<u64>>> {
        Ok(self.vote())
    }

    async fn read_committed(&mut self) -> Result<Option<LogId<u64>>> {
        Ok(self.committed())
    }

    async fn save_vote(&mut self, vote: &Vote<u64>) -> Result<()> {
        stored(Self::save_vote(self, vote))
    }

    async fn append<I: IntoIterator<Item = Entry<Types>>>(
        &mut self,
        entries: I,
        done: LogFlushed<Types>,
    ) -> Result<()> {
        stored(Self::append(self, entries))?;
        done.log_io_completed(self.flush());
        Ok(())
    }

    async fn truncate(&mut self, first: LogId<u64>) -> Result<()> {
        stored(Self::truncate(self, first.index))
    }

    async fn purge(&mut self, last: LogId<u64>) -> Result<()> {
        stored(Self::purge(self, last.index, &last))
    }
}

impl RaftSnapshotBuilder<Types> for Machine {
    async fn build_snapshot(&mut self) -> Result<Snapshot<Types>> {
        stored(self.build(self.meta.last_log_id.next_index()).await)?;
        Ok(snapshot(self.meta.clone(), &self.map))
    }
}

impl RaftStateMachine<Types> for Machine {
    type SnapshotBuilder = Self;

    async fn applied_state(&mut self) -> Result<(Option<LogId<u64>>, StoredMembership<u64, BasicNode>)> {
        Ok((self.meta.last_log_id, self.meta.last_membership.clone()))
    }

    async fn apply<I: IntoIterator<Item = Entry<Types>>>(&mut self, entries: I) -> Result<Vec<Answer>> {
        drop(self.writes.lock().await);
        let mut answers = Vec::new();
        for Entry { log_id, payload } in entries {
            self.meta.last_log_id = Some(log_id);
            answers.push(if let EntryPayload::Normal(request) = &payload {
                self.execute(request)
            } else {
                None
            });
            if let EntryPayload::Membership(members) = payload {
                self.meta.last_membership = StoredMembership::new(Some(log_id), members);
            }
        }
        Ok(answers)
    }

    async fn get_snapshot_builder(&mut self) -> Self {
        self.builder().await
    }

    async fn begin_receiving_snapshot(&mut self) -> Result<Box<Data>> {
        Ok(Box::default())
    }

    async fn install_snapshot(&mut self, meta: &Meta, mut data: Box<Data>) -> Result<()> {
        if self.bug != Some(Bug::InstallDoesNotSeek) {
            data.set_position(0);
        }
        let map = serde_json::from_reader(data).unwrap();
        stored(self.install(meta.clone(), map, meta.last_log_id.next_index()))
    }

    async fn get_current_snapshot(&mut self) -> Result<Option<Snapshot<Types>>> {
        Ok(self.snapshot().map(|(meta, map)| snapshot(meta, &map)))
    }
}
