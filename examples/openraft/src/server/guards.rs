//! Decides when the adapter avoids a finding, so that it hides no other failure. Each guard names its
//! scenario in `findings/`.

use crate::server::Server;
use seaworthy::node::{LogIndex, NodeId, Role, Snapshot, Term, Write};
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::sync::oneshot;

/// How many leases a stall lasts before a guard ends it. Until then, openraft can end it by itself.
const STALL_LEASES: u32 = 3;

#[derive(Default)]
pub(crate) struct Guards {
    /// When this node started, if it may have granted a lease before.
    pub(crate) restarted: Option<Duration>,
    pub(crate) leader_contact: Option<Duration>,
    /// The term that this node resumed as its leader.
    pub(crate) restored_term: Option<Term>,
    pub(crate) has_recovered: bool,
    /// When this leader began to transfer its leadership.
    pub(crate) transfer: Option<Duration>,
    /// For each node, the time of the first call since its last response.
    pub(crate) unanswered: BTreeMap<NodeId, Duration>,
    /// Whether a snapshot that ends inside the log was installed after the last append.
    pub(crate) has_entries_after_snapshot: bool,
}

impl Server {
    pub(crate) fn lease(&self) -> Duration {
        Duration::from_millis(self.config.election_timeout_max)
    }

    fn is_in_lease(&self, since: Option<Duration>) -> bool {
        self.settings.is_guarded
            && self.options.lease_reads
            && since.is_some_and(|since| self.now < since + self.lease())
    }

    fn is_stalled(&self, since: Option<Duration>) -> bool {
        self.settings.is_guarded && since.is_some_and(|since| self.now > since + STALL_LEASES * self.lease())
    }

    /// `lease_read_after_follower_restart`: the node takes no part in elections.
    pub(crate) fn has_forgotten_lease(&self) -> bool {
        self.is_in_lease(self.guards.restarted)
    }

    /// `lease_read_after_manual_election`: the election begins with a pre-vote, which respects the lease.
    pub(crate) fn has_granted_lease(&self) -> bool {
        self.is_in_lease(self.guards.leader_contact)
    }

    /// `lease_read_after_change_to_one_voter`: reads ask the quorum.
    pub(crate) fn trusts_lease(&self) -> bool {
        let configuration = &self.configuration.1;
        let depends_on_one = configuration.voters().len() == 1 && !configuration.is_voter(self.id);
        !(self.settings.is_guarded && depends_on_one)
    }

    /// `restored_leader_reuses_an_index`: `append` returns only when the entries are durable.
    pub(crate) fn writes_before_sending(&self) -> bool {
        !self.settings.restores_leader && self.metadata.may_restore
    }

    /// `snapshot_confirmed_before_it_is_durable`: the response waits for the writes in progress.
    pub(crate) fn confirms_from_log(&self, snapshot: &Snapshot) -> bool {
        let is_in_log = self.entry(snapshot.index.0).is_some_and(|entry| entry.term == snapshot.term);
        self.settings.is_guarded && (is_in_log || self.commit >= snapshot.index)
    }

    /// `entries_after_a_snapshot_stay_unapplied`: the follower asks its leader for an empty entry.
    pub(crate) fn needs_new_entry(&self, leader_commit: LogIndex) -> bool {
        self.settings.is_guarded
            && self.guards.has_entries_after_snapshot
            && leader_commit == self.disk.last_index()
            && leader_commit > self.commit.max(self.snapshot_index())
    }

    /// Rules out leader restore before a transfer, which ends the leases. Returns what to wait for.
    pub(crate) fn give_up_restore(&mut self) -> Option<oneshot::Receiver<()>> {
        (self.config.enable_leader_restore == Some(true) && self.options.lease_reads).then(|| {
            self.metadata.may_restore = false;
            self.save_metadata();
            self.write_durably(Write::default())
        })
    }

    pub(crate) fn on_transfer(&mut self) {
        self.guards.transfer.get_or_insert(self.now);
    }

    /// `transfer_never_ends`: the leader advances its term.
    pub(crate) fn has_failed_transfer(&self) -> bool {
        self.role == Role::Leader && self.is_stalled(self.guards.transfer)
    }

    /// `deaf_leader_blocks_elections`: the transport sends only heartbeats to a silent node.
    pub(crate) fn is_deaf_to(&self, target: NodeId) -> bool {
        let is_silent = |node| self.is_stalled(self.guards.unanswered.get(&node).copied());
        self.options.check_quorum
            && is_silent(target)
            && !self.configuration.1.is_quorum(|node| !is_silent(node))
    }
}
