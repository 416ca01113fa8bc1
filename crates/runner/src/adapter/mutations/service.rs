//! The wrong versions of the state machine, its snapshots and its answers to clients.

use crate::adapter::catalogue::HostMutation;
use crate::adapter::service::{self, Service};
use raft_node::LogIndex;
use seaworthy_kv::{Machine, MachineBug};
use seaworthy_record::record::Hash64;
use std::sync::Arc;

impl HostMutation {
    /// Returns the state machine, with this bug if it belongs there.
    #[cold]
    pub(in crate::adapter) fn new_machine(self, machine: Machine) -> Machine {
        match self {
            Self::RetryApplied => machine.repeating(),
            Self::OlderCommandExecuted => machine.executing_stale(),
            Self::ExpiredSessionReopened => machine.reopening(),
            Self::FailedCasNotRemembered => machine.with_bug(MachineBug::FailedCasNotRemembered),
            Self::SessionOrderLostBySnapshot => machine.without_session_order(),
            Self::SessionId31Bits => machine.with_bug(MachineBug::SessionId31Bits),
            Self::CasConfusesEmptyAndAbsent => machine.with_bug(MachineBug::CasConfusesEmptyAndAbsent),
            Self::SessionsExpireByAge => machine.with_bug(MachineBug::SessionsExpireByAge),
            _ => machine,
        }
    }

    #[cold]
    pub(in crate::adapter) fn installed_machine(self, machine: Machine, old: &Machine) -> Machine {
        match self {
            Self::InstallMergesKeys => machine.with_keys_of(old),
            _ => self.new_machine(machine),
        }
    }

    pub(in crate::adapter) fn drop_queued(self) -> Option<()> {
        (self == Self::ApplyQueueSurvivesInstall).then_some(())
    }

    #[cold]
    pub(in crate::adapter) fn snapshot_bytes(self, log: Hash64, machine: &Machine) -> Option<Arc<[u8]>> {
        (self == Self::SessionsNotInSnapshot).then(|| service::bytes(log, &machine.without_sessions()))
    }

    pub(in crate::adapter) fn on_recovered(self, service: &mut Service, last_index: LogIndex) {
        if self == Self::SnapshotCountResetAtRestart {
            service.snapshot = service.snapshot.max(last_index.0);
        }
    }

    #[inline]
    pub(in crate::adapter) fn on_accepted(self, service: &mut Service, index: LogIndex) {
        if self == Self::ClientAnsweredByIndex {
            service.accepted = Some(index);
        }
    }

    /// Returns whether the entry at `applied` answers a client. `is_due` is the right result.
    #[inline]
    pub(in crate::adapter) fn is_due(
        self,
        is_due: bool,
        accepted: Option<LogIndex>,
        applied: LogIndex,
    ) -> bool {
        is_due || (self == Self::ClientAnsweredByIndex && accepted == Some(applied))
    }

    #[inline]
    pub(in crate::adapter) fn keeps_answered(self) -> Option<bool> {
        (self == Self::AnsweredRequestsKept).then_some(true)
    }

    #[inline]
    pub(in crate::adapter) fn forget_writes(self) -> Option<()> {
        (self == Self::AnsweredRequestsKept).then_some(())
    }

    /// Returns the index that a read waits for.
    #[inline]
    pub(in crate::adapter) fn read_index(self, due: u64) -> u64 {
        if self == Self::ReadBeforeApplied { 0 } else { due }
    }
}
