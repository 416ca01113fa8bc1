//! The wrong versions of the server's start and of its storage.

use crate::adapter::AnyProcess;
use crate::adapter::catalogue::HostMutation;
use crate::adapter::server::{Server, refuse};
use crate::adapter::store::Store;
use raft_node::Durable;
use sim_core::{DiskError, Effects};

impl HostMutation {
    pub(in crate::adapter) fn read_files(
        self,
        files: Result<[&[u8]; 3], DiskError>,
    ) -> Result<[&[u8]; 3], DiskError> {
        match files {
            Err(_) if self == Self::FailedReadStartsEmpty => Ok([&[]; 3]),
            files => files,
        }
    }

    /// Returns the result of [`Server::boot`] if this bug refuses the recovered files.
    pub(in crate::adapter) fn refuse_files(
        self,
        store: &Store,
        fx: &mut Effects<'_, AnyProcess>,
    ) -> Option<Option<(Server, Durable)>> {
        if self == Self::TornEndRefused && store.is_repairing() {
            return Some(refuse("the end of the log is corrupt".into(), fx));
        }
        None
    }

    pub(in crate::adapter) fn recovered_state(self, mut durable: Durable) -> Durable {
        if self == Self::RecoveryDropsLastEntry {
            durable.log.pop();
        }
        durable
    }

    /// Returns the store with this bug, which thus does not affect the first writes of the recovery.
    pub(in crate::adapter) fn recovered_store(self, mut store: Store) -> Store {
        store.bug = Some(self);
        store
    }

    /// Returns the life from which the server derives its read ids.
    pub(in crate::adapter) fn life_for_reads(self, life: u32) -> u32 {
        if self == Self::ReadIdsReusedAfterRestart { 1 } else { life }
    }

    pub(in crate::adapter) fn waits_for_repair(self, repairs: bool) -> bool {
        repairs && self != Self::AcksBeforeRepair
    }

    pub(in crate::adapter) fn on_failed_append(self) -> Option<()> {
        (self == Self::FailedAppendIgnored).then_some(())
    }
}
