//! openraft's state machine on the host's key-value store and its snapshots.

use crate::choices::StateMachine;
use crate::server::{Handle, STORAGE_DELAY, Server};
use crate::types::{LogId, RaftSnapshot, Types, host_entry, log_id, membership, raft_snapshot};
use futures_util::{Stream, TryStreamExt};
use openraft::StoredMembership;
use openraft::storage::{EntryResponder, RaftSnapshotBuilder, RaftStateMachine};
use openraft::type_config::alias::{SnapshotMetaOf, StoredMembershipOf};
use seaworthy::node::{Host, LogIndex, Snapshot, Term, Write};
use std::io::{Error, Result};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::oneshot;

/// How many times slower a slow snapshot is than other slow storage.
const SLOW_BUILD: u32 = 20;

/// What is under way between openraft and the host's state machine.
#[derive(Default)]
pub(crate) struct Machine {
    /// The call of `apply` that waits for an index to be applied.
    applying: Option<(LogIndex, oneshot::Sender<()>)>,
    /// The host's latest snapshot, until openraft asks for it.
    pub(crate) taken: Option<(LogIndex, Arc<[u8]>)>,
    /// When openraft was last asked to build that snapshot. It ignores requests while it builds another one.
    asked: Option<Duration>,
    /// The last index that the host's state machine was given.
    pub(crate) applied: LogIndex,
    /// That index before the latest call of `apply`.
    applied_before: LogIndex,
    /// Whether a transient state machine still waits for its snapshot.
    is_empty: bool,
    /// Whether a persistent state machine has yet to build its snapshot again.
    lacks_snapshot: bool,
}

impl Machine {
    pub(crate) fn on_applied(&mut self, index: LogIndex) {
        if let Some((_, task)) = self.applying.take_if(|(due, _)| *due <= index) {
            _ = task.send(());
        }
    }

    pub(crate) fn is_busy(&self) -> bool {
        self.applying.is_some()
    }

    /// Returns the last index that openraft may take for applied.
    pub(crate) fn finished(&self) -> LogIndex {
        if self.is_busy() { self.applied_before } else { self.applied }
    }
}

/// A snapshot that is being written.
pub(crate) struct Builder {
    server: Handle,
    snapshot: RaftSnapshot,
    delay: Option<Duration>,
    durable: oneshot::Receiver<()>,
}

impl RaftSnapshotBuilder<Types> for Builder {
    type SnapshotData = Arc<Snapshot>;

    async fn build_snapshot(&mut self) -> Result<RaftSnapshot> {
        (&mut self.durable).await.map_err(Error::other)?;
        if let Some(delay) = self.delay {
            seaworthy_runtime::sleep(delay).await;
        }
        self.server.lock().machine.asked = None;
        Ok(self.snapshot.clone())
    }
}

impl Server {
    /// Brings the state machine into the form that its setting asks for. The host's holds the snapshot.
    pub(crate) fn load_machine(&mut self) {
        // A damaged log may have lost these entries. The disk must not keep their indexes for other ones.
        let last = self.disk.last_index().0;
        if self.metadata.commit.max(self.metadata.applied) > last {
            self.metadata.commit = self.metadata.commit.min(last);
            self.metadata.applied = self.metadata.applied.min(last);
            self.save_metadata();
        }

        self.machine.applied = self.snapshot_index();
        self.machine.is_empty =
            self.choices.state_machine == StateMachine::Transient && self.disk.snapshot.is_some();
        self.report_commit(0);
        if self.choices.state_machine != StateMachine::Persistent {
            return;
        }

        self.machine.lacks_snapshot = self.disk.base.0 > LogIndex::ZERO && self.draws.coin();
        for index in self.machine.applied.0 + 1..=self.metadata.applied {
            let entry = self.entry(index).expect("the log has the entries after the snapshot").clone();
            self.report_commit(index);
            self.host.apply(LogIndex(index), &entry);
            self.machine.applied = LogIndex(index);
        }
    }

    /// Returns whether to ask openraft for a snapshot now.
    pub(crate) fn starts_building(&mut self) -> bool {
        let is_due = self.machine.taken.is_some()
            && self.machine.asked.is_none_or(|asked| self.now > asked + self.lease());
        if is_due {
            self.machine.asked = Some(self.now);
        }
        is_due
    }

    /// Returns the id of an entry at or after the snapshot.
    fn log_id_at(&self, index: LogIndex) -> LogId {
        let of_snapshot = self.disk.snapshot.as_ref().map_or(Term(0), |snapshot| snapshot.term);
        log_id(index, self.entry(index.0).map_or(of_snapshot, |entry| entry.term))
    }

    /// Returns the entry with the configuration at an index. If a crash has kept a snapshot without its
    /// metadata, that is the snapshot's last entry.
    fn configuration_entry(&self, index: LogIndex) -> LogId {
        let (index, _) = self.configuration_at(index);
        let (snapshot, entry) = self.metadata.snapshot_configuration;
        if index == snapshot { entry } else { self.log_id_at(index) }
    }

    fn current_snapshot(&self) -> Option<RaftSnapshot> {
        let snapshot = self.disk.snapshot.clone()?;
        Some(raft_snapshot(snapshot, self.configuration_entry(self.snapshot_index())))
    }

    /// Begins to write the applied index, if the state machine is persistent.
    fn write_applied(&mut self) -> Option<oneshot::Receiver<()>> {
        (self.choices.state_machine == StateMachine::Persistent).then(|| {
            self.metadata.applied = self.machine.applied.0;
            self.save_metadata();
            self.write_durably(Write::default())
        })
    }

    fn write_snapshot(&mut self, snapshot: &Arc<Snapshot>, configuration: LogId) -> oneshot::Receiver<()> {
        self.metadata.snapshot_configuration = (snapshot.index, configuration);
        self.save_metadata();

        // A snapshot beyond the log leaves nothing to `purge`, and only a compaction shortens the file.
        let compact = if snapshot.index > self.disk.last_index() { snapshot.index } else { LogIndex::ZERO };
        self.write_durably(Write { snapshot: Some(Arc::clone(snapshot)), compact, ..Write::default() })
    }
}

impl RaftStateMachine<Types> for Handle {
    type SnapshotData = Arc<Snapshot>;
    type SnapshotBuilder = Builder;

    async fn applied_state(&mut self) -> Result<(Option<LogId>, StoredMembershipOf<Types>)> {
        let server = self.lock();
        let index = server.machine.applied;
        if server.machine.is_empty || index == LogIndex::ZERO {
            return Ok(Default::default());
        }
        let members = membership(&server.configuration_at(index).1);
        Ok((
            Some(server.log_id_at(index)),
            StoredMembership::new(Some(server.configuration_entry(index)), members),
        ))
    }

    async fn apply<S: Stream<Item = Result<EntryResponder<Types>>> + Unpin + Send>(
        &mut self,
        mut entries: S,
    ) -> Result<()> {
        let before = self.lock().machine.applied;
        let mut last = None;
        while let Some((entry, responder)) = entries.try_next().await? {
            // This only ends the task of the proposal. The host answers the client.
            if let Some(responder) = responder {
                responder.send(entry.payload.clone());
            }
            if let Some((index, entry)) = host_entry(entry) {
                let mut server = self.lock();
                server.host.apply(index, &entry);
                server.machine.applied = index;
                last = Some(index);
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
        self.lock().machine.applied_before = before;
        let durable = self.lock().write_applied();
        if let Some(durable) = durable {
            durable.await.map_err(Error::other)?;
        }
        applied.await.map_err(Error::other)
    }

    async fn try_create_snapshot_builder(&mut self, force: bool) -> Option<Builder> {
        let mut server = self.lock();
        if force && std::mem::take(&mut server.machine.lacks_snapshot) {
            return Some(Builder {
                server: self.clone(),
                snapshot: server.current_snapshot()?,
                delay: None,
                durable: server.await_writes(),
            });
        }

        // A snapshot from the leader may have overtaken this one.
        let taken = server.machine.taken.take().filter(|(index, _)| *index > server.snapshot_index());
        let Some((index, data)) = taken else {
            // The host answers in a later event, so this snapshot is deferred.
            if server.machine.asked.take().is_none() {
                server.host.request_snapshot();
            }
            return None;
        };

        let term = server.entry(index.0).expect("the log has the applied entries after the snapshot").term;
        let snapshot = Arc::new(Snapshot { index, term, membership: server.configuration_at(index).1, data });
        let configuration = server.configuration_entry(index);
        Some(Builder {
            server: self.clone(),
            durable: server.write_snapshot(&snapshot, configuration),
            snapshot: raft_snapshot(snapshot, configuration),
            delay: server.choices.builds_slowly.then_some(SLOW_BUILD * STORAGE_DELAY),
        })
    }

    async fn get_snapshot_builder(&mut self) -> Builder {
        unreachable!("only the default `try_create_snapshot_builder` calls this")
    }

    async fn install_snapshot(
        &mut self,
        meta: &SnapshotMetaOf<Types>,
        snapshot: Arc<Snapshot>,
    ) -> Result<()> {
        if std::mem::take(&mut self.lock().machine.is_empty) {
            return Ok(());
        }

        let configuration = meta.last_membership.log_id().expect("a snapshot has a configuration");
        let durable = {
            let mut server = self.lock();
            server.host.install(&snapshot);
            server.machine.applied = snapshot.index;
            let durable = server.write_snapshot(&snapshot, configuration);
            server.guards.has_entries_after_snapshot = server.disk.last_index() > snapshot.index;
            server.report_configuration();
            durable
        };
        durable.await.map_err(Error::other)
    }

    async fn get_current_snapshot(&mut self) -> Result<Option<RaftSnapshot>> {
        let server = self.lock();
        Ok(if server.machine.lacks_snapshot { None } else { server.current_snapshot() })
    }
}
