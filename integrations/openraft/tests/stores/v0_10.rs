//! The stores with the traits of openraft 0.10, for any leader id. The log flushes in the background, and a
//! snapshot's data are the map or a file.

use crate::map::{self, Answer, Map, Request};
use crate::wal::Wal;
use futures_util::{Stream, TryStreamExt};
use openraft::impls::{Entry, leader_id_std};
use openraft::storage::{EntryResponder, IOFlushed, RaftLogStorage, RaftStateMachine, Snapshot};
use openraft::type_config::alias::{LogIdOf, SnapshotMetaOf, SnapshotOf, StoredMembershipOf};
use openraft::{
    EntryPayload, LogIdOptionExt, LogState, RaftLogReader, RaftSnapshotBuilder, StoredMembership,
};
use openraft_0_10 as openraft;
use std::fs::{self, File};
use std::io::{Result, Seek, Write};
use std::ops::RangeBounds;
use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};
use tokio::io::AsyncReadExt;

openraft::declare_raft_types!(pub(crate) Types: D = Request, R = Answer);

openraft::declare_raft_types!(
    /// Allows one leader in a term, and has other node ids.
    pub(crate) StandardTypes:
        D = Request, R = Answer, NodeId = String, LeaderId = leader_id_std::LeaderId<u64, String>
);

pub(crate) type Machine<C> = map::Machine<SnapshotMetaOf<C>>;

pub(crate) fn open_stores<C: openraft::RaftTypeConfig>(directory: &Path) -> Result<(Wal, Machine<C>)> {
    Ok((Wal::open(directory)?, Machine::<C>::open(directory)?))
}

impl<C: openraft::RaftTypeConfig> RaftLogReader<C> for Wal {
    async fn try_get_log_entries<R: RangeBounds<u64>>(&mut self, range: R) -> Result<Vec<C::Entry>> {
        Ok(self.entries(range))
    }

    async fn read_vote(&mut self) -> Result<Option<C::Vote>> {
        Ok(self.vote())
    }
}

impl<C: openraft::RaftTypeConfig> RaftLogStorage<C> for Wal {
    type LogReader = Self;

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn get_log_state(&mut self) -> Result<LogState<C>> {
        let (last_purged_log_id, last_log_id) = self.ends();
        Ok(LogState { last_purged_log_id, last_log_id })
    }

    async fn read_committed(&mut self) -> Result<Option<LogIdOf<C>>> {
        Ok(self.committed())
    }

    async fn save_vote(&mut self, vote: &C::Vote) -> Result<()> {
        Self::save_vote(self, vote)
    }

    async fn append<I: IntoIterator<Item = C::Entry>>(
        &mut self,
        entries: I,
        done: IOFlushed<C>,
    ) -> Result<()> {
        Self::append(self, entries)?;
        let log = self.clone();
        tokio::spawn(async move { done.io_completed(log.flush_later().await) });
        Ok(())
    }

    async fn truncate_after(&mut self, last_kept: Option<LogIdOf<C>>) -> Result<()> {
        self.truncate(last_kept.next_index())
    }

    async fn purge(&mut self, last: LogIdOf<C>) -> Result<()> {
        Self::purge(self, last.index, &last)
    }
}

/// The data of a snapshot.
trait Data: Sized {
    fn of(map: Map) -> Result<Self>;
    async fn into_map(self) -> Result<Map>;
}

impl Data for Map {
    fn of(map: Map) -> Result<Self> {
        Ok(map)
    }

    async fn into_map(self) -> Result<Map> {
        Ok(self)
    }
}

impl Data for tokio::fs::File {
    fn of(map: Map) -> Result<Self> {
        static COUNT: AtomicU64 = AtomicU64::new(0);
        let path = format!("/tmp/{}", COUNT.fetch_add(1, Ordering::Relaxed));
        let mut file = File::options().read(true).write(true).create(true).truncate(true).open(&path)?;
        fs::remove_file(path)?;
        file.write_all(&serde_json::to_vec(&map)?)?;
        file.rewind()?;
        Ok(file.into())
    }

    async fn into_map(mut self) -> Result<Map> {
        let mut bytes = Vec::new();
        self.read_to_end(&mut bytes).await?;
        Ok(serde_json::from_slice(&bytes)?)
    }
}

macro_rules! state_machine {
    ($types:ty, $data:ty) => {
        impl RaftSnapshotBuilder<$types> for Machine<$types> {
            type SnapshotData = $data;

            async fn build_snapshot(&mut self) -> Result<SnapshotOf<$types, $data>> {
                self.build(self.meta.last_log_id.next_index()).await?;
                Ok(Snapshot { meta: self.meta.clone(), snapshot: Data::of(self.map.clone())? })
            }
        }

        impl RaftStateMachine<$types> for Machine<$types> {
            type SnapshotData = $data;
            type SnapshotBuilder = Self;

            async fn applied_state(
                &mut self,
            ) -> Result<(Option<LogIdOf<$types>>, StoredMembershipOf<$types>)> {
                Ok((self.meta.last_log_id, self.meta.last_membership.clone()))
            }

            async fn apply<Entries>(&mut self, mut entries: Entries) -> Result<()>
            where
                Entries: Stream<Item = Result<EntryResponder<$types>>> + Unpin,
            {
                drop(self.writes.lock().await);
                while let Some((Entry { log_id, payload }, responder)) = entries.try_next().await? {
                    self.meta.last_log_id = Some(log_id);
                    let answer =
                        if let EntryPayload::Normal(it) = &payload { self.execute(it) } else { None };
                    if let EntryPayload::Membership(members) = payload {
                        self.meta.last_membership = StoredMembership::new(Some(log_id), members);
                    }
                    if let Some(responder) = responder {
                        responder.send(answer);
                    }
                }
                Ok(())
            }

            async fn get_snapshot_builder(&mut self) -> Self {
                self.builder().await
            }

            async fn install_snapshot(&mut self, meta: &SnapshotMetaOf<$types>, data: $data) -> Result<()> {
                self.install(meta.clone(), data.into_map().await?, meta.last_log_id.next_index())
            }

            async fn get_current_snapshot(&mut self) -> Result<Option<SnapshotOf<$types, $data>>> {
                self.snapshot().map(|(meta, map)| Ok(Snapshot { meta, snapshot: Data::of(map)? })).transpose()
            }
        }
    };
}

state_machine!(Types, Map);
state_machine!(StandardTypes, tokio::fs::File);
