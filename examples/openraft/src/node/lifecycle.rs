//! Starts openraft on the storage, and shuts it down.

use crate::network::Streams;
use crate::node::OpenRaft;
use crate::server::{Handle, Raft};
use openraft::Config;
use openraft::errors::{Fatal, RaftError};
use seaworthy::node::Role;
use seaworthy_runtime::Runtime;
use std::collections::BTreeSet;
use std::sync::Arc;

pub(super) fn open(runtime: &mut Runtime, handle: &Handle) -> Arc<Raft> {
    let mut server = handle.lock();
    server.has_started = false;
    server.guards.restarted = server.metadata.leader.is_some().then_some(server.now);
    let may_restore = server.metadata.may_restore || server.settings.restores_leader;
    let config = Arc::new(Config {
        enable_elect: !server.has_forgotten_lease(),
        enable_leader_restore: server.config.enable_leader_restore.map(|restores| restores && may_restore),
        ..server.config.clone()
    });
    let id = server.id.0;
    drop(server);

    let raft = runtime.block_on(Raft::new(id, config, handle.clone(), handle.clone(), handle.clone()));
    Arc::new(raft.unwrap_or_else(|error| panic!("openraft does not start: {error}")))
}

impl OpenRaft {
    /// Runs openraft's tasks for the first time.
    pub(super) fn launch(&mut self) {
        self.server.lock().has_started = true;
        let last_index = self.server.lock().disk.last_index();
        let before = self.server.lock().host.list.len();
        self.runtime.run_until_idle();

        let mut server = self.server.lock();
        // A restored leader saves no vote, so only the metrics or an append show its role. The report must
        // precede its first action.
        let has_appended = server.disk.last_index() > last_index;
        if self.raft.is_leader() || has_appended {
            server.guards.restored_term = Some(server.disk.hard.term);
            server.report_role(Role::Leader);
            server.host.list[before..].rotate_right(1);
        }
        server.restart_timer(false);

        if server.has_forgotten_lease() {
            self.reset_switches_after(server.lease());
        }
        if server.is_log_blank && server.initial.is_voter(server.id) {
            let members = BTreeSet::from_iter(server.initial.members().map(|node| node.0));
            self.spawn(|raft| async move { raft.initialize(members).await.expect("the node is new") });
        }
    }

    /// Shuts openraft down, and starts it again with the same state machine. Does nothing while the storage
    /// is busy, because an event cannot wait for it.
    pub(super) fn reopen(&mut self) {
        if !self.is_idle() || self.server.lock().is_storage_busy() {
            return;
        }

        let mut stopped = self.spawn(|raft| async move {
            _ = raft.shutdown().await;
            matches!(raft.write_blank().await, Err(RaftError::Fatal(Fatal::Stopped)))
        });
        self.runtime.run_until_idle();
        assert_eq!(stopped.try_join(), Some(true), "an idle openraft stops at once, and refuses calls");

        let mut server = self.server.lock();
        server.report_role(Role::Follower);
        // The checks let a node lead twice in one term only after a crash.
        server.metadata.may_restore = false;
        server.settings.restores_leader = false;
        drop(server);
        self.streams = Streams::default();
        self.raft = open(&mut self.runtime, &self.server);
        self.metrics = self.raft.metrics();
        self.launch();
    }
}
