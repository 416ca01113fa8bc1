//! The state machine, which keeps its data in memory and its two newest snapshots in files.
//!
//! A restart loads the newest snapshot, and openraft then applies the committed entries that follow it.

use std::fs::{self, File};
use std::io::{self, Cursor};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard};

use openraft_0_9::storage::RaftStateMachine;
use openraft_0_9::{
    BasicNode, Entry, EntryPayload, LogId, LogIdOptionExt, RaftSnapshotBuilder, Snapshot, SnapshotMeta,
    StoredMembership,
};
use serde::{Deserialize, Serialize};
use tokio::sync::watch;

use crate::application::{Queues, Response, Types};
use crate::bugs::has;
use crate::log::{
    SnapshotWatch, StorageResult, earlier_failure, read_error, replace_file, sync_directory, write_error,
};

const SNAPSHOTS_TO_KEEP: usize = 2;

type Membership = StoredMembership<u64, BasicNode>;

/// The whole state of the machine, which is also the contents of a snapshot file.
#[derive(Clone, Default, Serialize, Deserialize)]
struct Image {
    applied: Option<LogId<u64>>,
    membership: Membership,
    queues: Queues,
}

impl Image {
    fn to_snapshot(&self) -> io::Result<Snapshot<Types>> {
        // Snapshots of the same entry contain the same bytes, so they can share an id.
        let snapshot_id = self.applied.map_or_else(|| "empty".to_owned(), |applied| applied.to_string());
        let last_membership = self.membership.clone();
        let meta = SnapshotMeta { last_log_id: self.applied, last_membership, snapshot_id };
        Ok(Snapshot { meta, snapshot: Box::new(Cursor::new(serde_json::to_vec(&self.queues)?)) })
    }
}

/// Lists the snapshot files, oldest first. The name of a file is the number of entries that it covers.
fn list_snapshots(directory: &Path) -> io::Result<Vec<String>> {
    let mut numbers = Vec::new();
    for entry in fs::read_dir(directory)? {
        numbers.extend(entry?.file_name().to_str().and_then(|name| name.parse::<u64>().ok()));
    }
    numbers.sort_unstable();
    Ok(numbers.iter().map(u64::to_string).collect())
}

fn read_newest(directory: &Path) -> io::Result<Option<Image>> {
    let mut names = list_snapshots(directory)?;
    if has("snapshots_sorted_as_text") {
        names.sort();
    }
    let Some(name) = names.last() else {
        return Ok(None);
    };
    Ok(Some(serde_json::from_slice(&fs::read(directory.join(name))?)?))
}

fn write_snapshot(directory: &Path, image: &Image) -> io::Result<()> {
    replace_file(directory, &image.applied.next_index().to_string(), &serde_json::to_vec(image)?)?;
    if !has("snapshot_directory_not_synced") {
        sync_directory(directory)?;
    }

    // A removal needs no sync, because an old snapshot that reappears is never the newest one.
    for name in list_snapshots(directory)?.iter().rev().skip(SNAPSHOTS_TO_KEEP) {
        fs::remove_file(directory.join(name))?;
    }
    Ok(())
}

struct SnapshotStore {
    directory: PathBuf,
    /// The last log id of the newest durable snapshot. An I/O error drops the sender and so stops the store.
    durable: Option<watch::Sender<Option<LogId<u64>>>>,
}

impl SnapshotStore {
    fn durable(&self) -> io::Result<&watch::Sender<Option<LogId<u64>>>> {
        self.durable.as_ref().ok_or_else(earlier_failure)
    }

    fn load(&mut self) -> io::Result<Option<Image>> {
        self.durable()?;
        read_newest(&self.directory).inspect_err(|_| self.durable = None)
    }

    fn save(&mut self, image: &Image) -> io::Result<()> {
        // A slow builder can finish after the installation of a newer snapshot.
        if image.applied.next_index() < self.durable()?.borrow().next_index() {
            return Ok(());
        }
        write_snapshot(&self.directory, image).inspect_err(|_| self.durable = None)?;
        self.durable()?.send_replace(image.applied);
        Ok(())
    }
}

/// A handle to the state machine. All clones share one state.
#[derive(Clone)]
pub(crate) struct StateMachine {
    image: Arc<Mutex<Image>>,
    snapshots: Arc<Mutex<SnapshotStore>>,
}

impl StateMachine {
    pub(crate) fn open(parent: &Path) -> io::Result<Self> {
        let directory = parent.join("snapshots");
        fs::create_dir_all(&directory)?;

        // The previous process may have stopped before it synced what this one finds.
        for name in list_snapshots(&directory)? {
            File::open(directory.join(name))?.sync_all()?;
        }
        sync_directory(&directory)?;
        sync_directory(parent)?;

        let image = read_newest(&directory)?.unwrap_or_default();
        let (durable, _) = watch::channel(image.applied);
        let snapshots = SnapshotStore { directory, durable: Some(durable) };
        Ok(Self { image: Arc::new(Mutex::new(image)), snapshots: Arc::new(Mutex::new(snapshots)) })
    }

    /// Returns a copy of all application data.
    pub(crate) fn state(&self) -> Queues {
        self.image().queues.clone()
    }

    pub(crate) fn watch_snapshots(&self) -> io::Result<SnapshotWatch> {
        Ok(self.snapshots().durable()?.subscribe())
    }

    fn image(&self) -> MutexGuard<'_, Image> {
        self.image.lock().expect("no thread panics while it holds the state")
    }

    fn snapshots(&self) -> MutexGuard<'_, SnapshotStore> {
        self.snapshots.lock().expect("no thread panics while it holds the snapshot store")
    }

    fn install(&self, meta: &SnapshotMeta<u64, BasicNode>, bytes: &[u8]) -> io::Result<()> {
        // A failure must also stop the snapshot store, because a purge may be waiting for this snapshot.
        let queues = serde_json::from_slice(bytes).inspect_err(|_| self.snapshots().durable = None)?;
        let mut image = Image { applied: meta.last_log_id, membership: meta.last_membership.clone(), queues };
        if has("install_keeps_old_membership") {
            image.membership = self.image().membership.clone();
        }
        self.snapshots().save(&image)?;

        if has("install_merges_queues") {
            for (queue, items) in self.state() {
                image.queues.entry(queue).or_insert(items);
            }
        }
        *self.image() = image;
        Ok(())
    }
}

impl RaftStateMachine<Types> for StateMachine {
    type SnapshotBuilder = SnapshotBuilder;

    async fn applied_state(&mut self) -> StorageResult<(Option<LogId<u64>>, Membership)> {
        let image = self.image();
        Ok((image.applied, image.membership.clone()))
    }

    async fn apply<I>(&mut self, entries: I) -> StorageResult<Vec<Response>>
    where
        I: IntoIterator<Item = Entry<Types>> + Send,
    {
        let mut image = self.image();
        let mut responses = Vec::new();
        for entry in entries {
            image.applied = Some(entry.log_id);
            let response = match entry.payload {
                EntryPayload::Blank => Response::Nothing,
                EntryPayload::Normal(request) => request.execute(&mut image.queues),
                EntryPayload::Membership(membership) => {
                    image.membership = Membership::new(Some(entry.log_id), membership);
                    Response::Nothing
                }
            };
            responses.push(response);
        }
        Ok(responses)
    }

    async fn get_snapshot_builder(&mut self) -> SnapshotBuilder {
        SnapshotBuilder { image: self.image().clone(), machine: self.clone() }
    }

    async fn begin_receiving_snapshot(&mut self) -> StorageResult<Box<Cursor<Vec<u8>>>> {
        Ok(Box::default())
    }

    async fn install_snapshot(
        &mut self,
        meta: &SnapshotMeta<u64, BasicNode>,
        snapshot: Box<Cursor<Vec<u8>>>,
    ) -> StorageResult<()> {
        self.install(meta, snapshot.get_ref()).map_err(write_error)
    }

    async fn get_current_snapshot(&mut self) -> StorageResult<Option<Snapshot<Types>>> {
        let image = self.snapshots().load().map_err(read_error)?;
        image.as_ref().map(Image::to_snapshot).transpose().map_err(read_error)
    }
}

/// A copy of the state, which another task saves while the state machine applies later entries.
pub(crate) struct SnapshotBuilder {
    image: Image,
    machine: StateMachine,
}

impl RaftSnapshotBuilder<Types> for SnapshotBuilder {
    async fn build_snapshot(&mut self) -> StorageResult<Snapshot<Types>> {
        if has("builder_reads_live_queues") {
            self.image.queues = self.machine.state();
        }
        self.machine.snapshots().save(&self.image).map_err(write_error)?;
        self.image.to_snapshot().map_err(write_error)
    }
}
