//! A disk that stores bytes, under a write-ahead log.

use crate::host::{Host, Rng};
use raft_node::wal::{File, Sink, Wal};
use raft_node::{Durable, Output, PersistId, Write};

/// The files, and the write-ahead log that writes to them.
pub(super) struct WalDisk {
    wal: Wal,
    bytes: Bytes,
}

/// The durable content of the files, and the operations since.
#[derive(Default)]
struct Bytes {
    durable: [Vec<u8>; 3],
    since: Vec<Operation>,
}

enum Operation {
    Append(File, Vec<u8>),
    Replace(File, Vec<u8>),
    Sync,
}

impl Sink for Bytes {
    fn append(&mut self, file: File, bytes: &[u8]) {
        self.since.push(Operation::Append(file, bytes.to_vec()));
    }

    fn replace(&mut self, file: File, bytes: &[u8]) {
        self.since.push(Operation::Replace(file, bytes.to_vec()));
    }

    fn sync(&mut self) {
        self.since.push(Operation::Sync);
    }
}

impl Bytes {
    fn apply(&mut self, operation: Operation) {
        match operation {
            Operation::Append(file, bytes) => self.durable[file as usize].extend_from_slice(&bytes),
            Operation::Replace(file, bytes) => self.durable[file as usize] = bytes,
            Operation::Sync => {}
        }
    }
}

impl WalDisk {
    /// Creates an empty disk.
    pub(super) fn new() -> Self {
        Self::boot(Bytes::default()).0
    }

    fn boot(mut bytes: Bytes) -> (Self, Durable) {
        let [log, tail, snapshot] = &bytes.durable;
        let recovered = Wal::recover(log, tail, snapshot, 0).expect("a crash leaves no corruption");
        let mut wal = recovered.wal;
        wal.start(&mut bytes);
        (Self { wal, bytes }, recovered.durable)
    }

    /// Issues the writes that a step requests.
    pub(super) fn take(&mut self, host: &Host, out: &[Output]) {
        for output in out {
            if let Output::Persist { id, write } = output {
                self.wal.persist(*id, write, &host.view(), &mut self.bytes);
            }
        }
    }

    /// Finishes the oldest sync, if there is one. Returns the writes that are durable now.
    pub(super) fn sync(&mut self) -> Vec<PersistId> {
        let Some(at) = self.bytes.since.iter().position(|one| matches!(one, Operation::Sync)) else {
            return Vec::new();
        };
        let done: Vec<Operation> = self.bytes.since.drain(..=at).collect();
        for operation in done {
            self.bytes.apply(operation);
        }
        self.wal.synced(&mut self.bytes).collect()
    }

    /// Crashes and recovers. Keeps only the first unsynced operations, the last of them possibly torn. The
    /// recovered state must be that after some of `writes`, which were not durable yet.
    pub(super) fn crash(
        &mut self,
        durable: &Durable,
        writes: &[(PersistId, Write)],
        rng: &mut Rng,
    ) -> Result<Durable, String> {
        let mut bytes = core::mem::take(&mut self.bytes);
        let mut since: Vec<Operation> = bytes.since.drain(..).collect();
        since.retain(|operation| !matches!(operation, Operation::Sync));
        since.truncate(rng.index(since.len() + 1));
        if let Some(Operation::Append(_, last)) = since.last_mut()
            && rng.one_in(2)
        {
            last.truncate(rng.index(last.len()));
        }
        for operation in since {
            bytes.apply(operation);
        }

        let (disk, recovered) = Self::boot(bytes);
        *self = disk;

        let mut expected = durable.clone();
        for (_, write) in writes {
            if expected == recovered || with_only_the_snapshot(&expected, write) == recovered {
                return Ok(recovered);
            }
            expected.apply(write.clone());
        }
        if expected == recovered {
            Ok(recovered)
        } else {
            Err(format!("durable: {recovered:?}, not {expected:?}"))
        }
    }
}

/// Returns the state if only the snapshot of a write is durable. It becomes durable before the rest.
fn with_only_the_snapshot(before: &Durable, write: &Write) -> Durable {
    let mut state = before.clone();
    if let Some(snapshot) = &write.snapshot {
        state.apply(Write { snapshot: Some(snapshot.clone()), ..Write::default() });
        if snapshot.term > state.hard.term {
            state.hard = raft_node::HardState { term: snapshot.term, vote: None };
        }
    }
    state
}
