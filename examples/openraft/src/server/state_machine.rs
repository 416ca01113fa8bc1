//! openraft's state machine on the host's key-value store and its snapshots.

use crate::server::{Handle, Server};
use crate::types::{LogId, RaftSnapshot, Types, host_entry, raft_snapshot};
use futures_util::{Stream, TryStreamExt};
use openraft::storage::{EntryResponder, RaftSnapshotBuilder, RaftStateMachine};
use openraft::type_config::alias::{SnapshotMetaOf, StoredMembershipOf};
use seaworthy::node::{Host, LogIndex, Snapshot, Write};
use std::io::{Error, Result};
use std::sync::Arc;
use tokio::sync::oneshot;

/// What is under way between openraft and the host's state machine.
#[derive(Default)]
pub(crate) struct Machine {
    /// The call of `apply` that waits for an index to be applied.
    applying: Option<(LogIndex, oneshot::Sender<()>)>,
    /// The host's latest snapshot, until openraft asks for it.
    pub(crate) taken: Option<(LogIndex, Arc<[u8]>)>,
    /// Whether openraft was asked for a snapshot and has not finished it. It ignores requests meanwhile.
    is_building: bool,
}

impl Machine {
    pub(crate) fn on_applied(&mut self, index: LogIndex) {
        if let Some((_, task)) = self.applying.take_if(|(due, _)| *due <= index) {
            _ = task.send(());
        }
    }

    /// Returns whether to ask openraft for a snapshot now.
    pub(crate) fn starts_building(&mut self) -> bool {
        self.taken.is_some() && !std::mem::replace(&mut self.is_building, true)
    }
}

/// A snapshot that is being written.
pub(crate) struct Builder {
    server: Handle,
    snapshot: Arc<Snapshot>,
    durable: oneshot::Receiver<()>,
}

impl RaftSnapshotBuilder<Types> for Builder {
    type SnapshotData = Arc<Snapshot>;

    async fn build_snapshot(&mut self) -> Result<RaftSnapshot> {
        (&mut self.durable).await.map_err(Error::other)?;
        self.server.lock().machine.is_building = false;
        Ok(raft_snapshot(Arc::clone(&self.snapshot)))
    }
}

impl Server {
    fn write_snapshot(&mut self, snapshot: &Arc<Snapshot>) -> oneshot::Receiver<()> {
        self.write_durably(Write { snapshot: Some(Arc::clone(snapshot)), ..Write::default() })
    }
}

impl RaftStateMachine<Types> for Handle {
    type SnapshotData = Arc<Snapshot>;
    type SnapshotBuilder = Builder;

    // openraft asks only when it starts, and the host's state machine then holds the snapshot.
    async fn applied_state(&mut self) -> Result<(Option<LogId>, StoredMembershipOf<Types>)> {
        let meta = self.get_current_snapshot().await?.map(|snapshot| snapshot.meta).unwrap_or_default();
        Ok((meta.last_log_id, meta.last_membership))
    }

    async fn apply<S: Stream<Item = Result<EntryResponder<Types>>> + Unpin + Send>(
        &mut self,
        mut entries: S,
    ) -> Result<()> {
        let mut last = None;
        while let Some((entry, responder)) = entries.try_next().await? {
            if let Some((index, entry)) = host_entry(entry) {
                self.lock().host.apply(index, &entry);
                last = Some(index);
            }
            // This only ends the task of the proposal. The host answers the client.
            if let Some(responder) = responder {
                responder.send(());
            }
        }

        let Some(last) = last else { return Ok(()) };
        // `Node::start` cannot wait for an event, so the entries that openraft applies while it starts are
        // only queued.
        if !self.lock().has_started {
            return Ok(());
        }

        let (sender, applied) = oneshot::channel();
        self.lock().machine.applying = Some((last, sender));
        applied.await.map_err(Error::other)
    }

    async fn try_create_snapshot_builder(&mut self, _force: bool) -> Option<Builder> {
        let mut server = self.lock();
        // A snapshot from the leader may have overtaken this one.
        let taken = server.machine.taken.take().filter(|(index, _)| *index > server.snapshot_index());
        server.machine.is_building = taken.is_some();
        let (index, data) = taken?;
        let term = server.entry(index.0).expect("the log has the applied entries after the snapshot").term;
        let snapshot = Arc::new(Snapshot { index, term, membership: server.configuration_at(index).1, data });
        Some(Builder { server: self.clone(), durable: server.write_snapshot(&snapshot), snapshot })
    }

    async fn get_snapshot_builder(&mut self) -> Builder {
        unreachable!("only the default `try_create_snapshot_builder` calls this")
    }

    async fn install_snapshot(&mut self, _: &SnapshotMetaOf<Types>, snapshot: Arc<Snapshot>) -> Result<()> {
        let durable = {
            let mut server = self.lock();
            server.host.install(&snapshot);
            let durable = server.write_snapshot(&snapshot);
            server.report_configuration();
            durable
        };
        durable.await.map_err(Error::other)
    }

    async fn get_current_snapshot(&mut self) -> Result<Option<RaftSnapshot>> {
        Ok(self.lock().disk.snapshot.clone().map(raft_snapshot))
    }
}
