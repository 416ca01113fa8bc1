//! The injected bugs, and the switch that selects one of them for the current thread.
//!
//! Each bug adapts a public report to one of these machines. It does not reproduce the reported code.

use std::cell::Cell;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Bug {
    /// Loading a snapshot infers the revision from the keys, so it forgets the last deletions (etcd #17780).
    RevisionFromKeys,
    /// An install attaches the keys to the old leases, and only then replaces the leases (etcd #6098).
    LeasesInstalledLast,
    /// A snapshot omits the delivery count of each job that a worker returned (LavinMQ #1911).
    DeliveriesNotSaved,
    /// An install adds the snapshot's waiting jobs to those that the replica holds (Apache Celeborn #2147).
    InstallAppends,
    /// The sessions exist only in memory, so a retry takes effect again after a snapshot load (Curvine #676).
    SessionsNotSaved,
    /// A retry takes effect again if it follows a newer command of its client (Hyperledger Fabric #1943).
    LateRetryApplied,
    /// The session omits an `Acquire` that did not get the lock, so its retry runs again (Hazelcast #15757).
    RefusalNotRecorded,
    /// A full session table evicts the lowest client ID, whose retry then runs again (Apache Iggy #3934).
    SessionEvicted,
    /// Loading a snapshot replaces each fencing token with the snapshot's index (Consul #8474).
    TokensFromSnapshotIndex,
    /// The applied index counts only commands, so it falls behind after any other entry (etcd #7856).
    IndexCountsCommands,
}

/// The machine that contains a bug.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Subject {
    Store,
    Queue,
    Locks,
}

impl Bug {
    pub(super) const ALL: [Self; 10] = [
        Self::RevisionFromKeys,
        Self::LeasesInstalledLast,
        Self::DeliveriesNotSaved,
        Self::InstallAppends,
        Self::SessionsNotSaved,
        Self::LateRetryApplied,
        Self::RefusalNotRecorded,
        Self::SessionEvicted,
        Self::TokensFromSnapshotIndex,
        Self::IndexCountsCommands,
    ];

    pub(super) fn subject(self) -> Subject {
        match self {
            Self::RevisionFromKeys | Self::LeasesInstalledLast => Subject::Store,
            Self::DeliveriesNotSaved
            | Self::InstallAppends
            | Self::SessionsNotSaved
            | Self::LateRetryApplied => Subject::Queue,
            Self::RefusalNotRecorded
            | Self::SessionEvicted
            | Self::TokensFromSnapshotIndex
            | Self::IndexCountsCommands => Subject::Locks,
        }
    }
}

thread_local! {
    static CURRENT: Cell<Option<Bug>> = const { Cell::new(None) };
}

/// Selects the bug of the current thread. With `None`, all machines are correct.
pub(super) fn choose(bug: Option<Bug>) {
    CURRENT.set(bug);
}

/// Returns whether the current thread selected this bug.
pub(super) fn has(bug: Bug) -> bool {
    CURRENT.get() == Some(bug)
}
