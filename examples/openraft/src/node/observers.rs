//! The calls that show openraft's state. What they show must agree with the storage.

use crate::server::{Handle, Raft};
use crate::types::position;
use openraft::metrics::MetricsRecorder;
use openraft::rt::WatchReceiver;
use std::future::ready;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicU64};

/// How many leases the callbacks stay registered.
const WATCH_LEASES: u32 = 4;

pub(super) async fn observe(raft: Arc<Raft>, server: Handle) -> Option<()> {
    raft.set_metrics_recorder(Some(raft.extension::<Arc<Recorder>>())).await.ok()?;
    let leads = Arc::new(AtomicBool::new(false));
    let switch_to = |state: bool| {
        let leads = Arc::clone(&leads);
        move |_| {
            assert_ne!(leads.swap(state, Relaxed), state, "a leadership starts and stops in turn");
            ready(())
        }
    };
    let mut own = raft.on_leader_change(switch_to(true), switch_to(false));
    let mut any = raft.on_cluster_leader_change(|old, (new, _)| {
        assert!(old.is_none_or(|(old, _)| old.term <= new.term), "the terms of leaders do not decrease");
        ready(())
    });

    let lease = server.lock().lease();
    for _ in 0..WATCH_LEASES {
        compare_metrics(&raft, &server);
        compare_machine(&raft, &server).await?;
        let leader = raft.current_leader().await;
        _ = raft
            .wait(Some(lease))
            .metrics(|metrics| metrics.current_leader != leader, "another leader")
            .await;
    }

    _ = seaworthy_runtime::timeout(lease, follow_commit(&raft, &server)).await;
    own.close().await;
    any.close().await;
    raft.extensions().remove::<Arc<Recorder>>();
    raft.set_metrics_recorder(None).await.ok()
}

/// Waits for the next commit, and until its entry is flushed and applied.
async fn follow_commit(raft: &Raft, server: &Handle) -> Option<()> {
    let commit = raft.watch_commit_progress().next().await.ok()?;
    raft.watch_log_progress()
        .wait_until(|point| point.as_ref().is_some_and(|point| point.last_log_id >= commit))
        .await
        .ok()?;
    raft.watch_apply_progress().wait_until_ge(&commit).await.ok()?;
    assert!(position(commit).0 <= server.lock().machine.finished().0, "the awaited entry was applied");
    Some(())
}

fn compare_metrics(raft: &Raft, server: &Handle) {
    let server = server.lock();
    let data = raft.data_metrics().borrow_watched().clone();
    assert!(data.purged <= data.snapshot, "a snapshot covers the purged entries");
    assert!(data.last_applied <= raft.watch_commit_progress().get(), "applied entries are committed");
    assert!(
        position(raft.watch_apply_progress().get()).0 <= server.machine.finished().0,
        "the entry was applied"
    );
    assert!(
        position(raft.watch_snapshot_progress().get()).0 <= server.snapshot_index().0,
        "the snapshot exists"
    );

    let terms = [
        Some(raft.server_metrics().borrow_watched().vote.leader_id.term),
        raft.watch_vote_progress().get().map(|vote| vote.leader_id.term),
        raft.watch_log_progress().get().map(|point| point.vote.leader_id.term),
        raft.as_leader().ok().map(|leader| leader.term()),
    ];
    assert!(terms.iter().all(|term| *term <= Some(server.disk.hard.term.0)), "the term was saved");
}

async fn compare_machine(raft: &Raft, server: &Handle) -> Option<()> {
    let known = server.lock().snapshot_index();
    let snapshot = raft.get_snapshot().await.ok()?.map_or(0, |snapshot| snapshot.snapshot.index.0);
    let applied =
        raft.with_state_machine(|machine| Box::pin(ready(machine.lock().machine.applied))).await.ok()?;
    assert!((known.0..=applied.0).contains(&snapshot), "the snapshot is the latest, and was applied");
    Some(())
}

/// Checks that the term and the applied index never decrease.
#[derive(Debug, Default)]
struct Recorder {
    term: AtomicU64,
    applied: AtomicU64,
}

impl MetricsRecorder for Recorder {
    fn set_current_term(&self, term: u64) {
        assert!(self.term.swap(term, Relaxed) <= term, "the term does not decrease");
    }

    fn set_applied_index(&self, index: u64) {
        assert!(self.applied.swap(index, Relaxed) <= index, "the applied index does not decrease");
    }

    fn record_apply_batch(&self, _: u64) {}
    fn record_append_batch(&self, _: u64) {}
    fn record_write_batch(&self, _: u64) {}
    fn set_last_log_index(&self, _: u64) {}
    fn set_committed_index(&self, _: u64) {}
    fn set_snapshot_index(&self, _: u64) {}
    fn set_purged_index(&self, _: u64) {}
    fn set_server_state(&self, _: u8) {}
    fn increment_vote(&self) {}
    fn increment_heartbeat(&self) {}
    fn increment_append(&self) {}
}
