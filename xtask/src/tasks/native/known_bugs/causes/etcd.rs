//! The causes in etcd 3.4.7, from its log lines and its file operations.

use crate::tasks::native::known_bugs::run::{
    Action, Event, Run, Violation, count_prints, last_life, last_print,
};
use serde_json::Value;
use std::collections::BTreeSet;

const DATABASE: &str = "/data/member/snap/db";

/// The file that a defragmentation writes begins with this.
const COPY: &str = "/data/member/snap/db.tmp";

/// Each node prints this line when it has read its log.
const RAFT_STARTS: &str = "newRaft ";
const COMPACTION_STARTS: &str = "compact tree index";
const RESTORE_STARTS: &str = "restoring mvcc store";
const RESTORE_ENDS: &str = "restored mvcc store";

/// 10219: the node has logged the commit index of a received snapshot, but not the snapshot.
pub(crate) fn commit_before_snapshot(run: &Run, violation: &Violation) -> bool {
    let events = run.events_before(violation);
    let message = violation.facts["message"].as_str().unwrap_or_default();
    let commit = message.split_once("state.commit ").and_then(|(_, rest)| rest.split(' ').next());
    commit.is_some_and(|index| last_print(&events, &format!("restored snapshot [index: {index},")).is_some())
}

/// 11817: a node has begun both a compaction and the restore of a snapshot, and ends neither.
pub(crate) fn restore_waits_for_compaction(run: &Run, violation: &Violation) -> bool {
    // A quorum that does not serve may be reported for its other node.
    nodes(run).into_iter().any(|node| {
        let events = run.events_of(Some(node), violation.record);
        let life = last_life(&events);
        last_print(life, RESTORE_STARTS) > last_print(life, RESTORE_ENDS)
            && count_prints(life, COMPACTION_STARTS) > count_prints(life, "finished scheduled compaction")
    })
}

/// 14370: the only node has shown a revision, and restarts before it has synced that entry.
pub(crate) fn reply_before_sync(run: &Run, violation: &Violation) -> bool {
    let Some(call) = violation.facts["first"]["record"].as_u64() else { return false };
    let mut events = run.events_before(violation);
    events.retain(|event| event.record > call);
    let Some(boot) = events.iter().position(|event| event.action == Action::Boot) else { return false };

    let is_log = |path: &String| path.ends_with(".wal");
    let is_log_sync = |event: &&&Event| matches!(&event.action, Action::Sync(path) if is_log(path));
    let is_loss = |event: &&Event| match &event.action {
        Action::DiskError(path) => is_log(path),
        Action::LostWrites(paths) => paths.iter().any(is_log),
        _ => false,
    };
    // A trace shows only the start of a sync. A second one means that the first has ended.
    let is_unsynced = match events[..boot].iter().filter(is_log_sync).count() {
        0 => true,
        1 => events.iter().any(is_loss),
        _ => false,
    };
    nodes(run).len() == 1 && is_unsynced && !compaction_loses_revision(run, violation)
}

/// 15271: the node of the watch has restored a snapshot since its last start.
pub(crate) fn watch_outlives_restore(run: &Run, violation: &Violation) -> bool {
    last_print(last_life(&run.events_before(violation)), RESTORE_STARTS).is_some()
}

/// 17780: a node finds an unfinished compaction in its database, and cannot resume it. The revision of that
/// compaction is gone, so it seems to lie in the future.
pub(crate) fn compaction_loses_revision(run: &Run, violation: &Violation) -> bool {
    // In a cluster, the violation may name a correct node that disagrees with this one.
    nodes(run).into_iter().any(|node| {
        let events = run.events_of(Some(node), violation.record);
        events.iter().enumerate().any(|(index, event)| {
            // The node prints this line after its attempt, whether that has succeeded or not.
            resumed_revision(event).is_some_and(|revision| {
                last_print(last_life(&events[..index]), &compaction_at(&revision)).is_none()
            })
        })
    })
}

fn resumed_revision(event: &Event) -> Option<Value> {
    let Action::Print(line) = &event.action else { return None };
    let (_, rest) = line.split_once(r#""scheduled-compact-revision":"#)?;
    rest.trim_end_matches('}').parse().ok()
}

/// Returns the end of the line with which a compaction starts.
fn compaction_at(revision: &Value) -> String {
    format!(r#"{COMPACTION_STARTS}","revision":{revision}}}"#)
}

/// 18089: the skipped event is a deletion, and a node has compacted at exactly its revision.
pub(crate) fn deletion_is_compacted(run: &Run, violation: &Violation) -> bool {
    let skipped = &violation.facts["skipped"];
    let compaction = compaction_at(&skipped["position"]);
    skipped["content"].as_str().is_some_and(|content| content.contains("delete"))
        && run.events.iter().any(|event| event.record <= violation.record && event.prints(&compaction))
}

/// 18810: a defragmentation of the node has failed, and the node has not restarted since.
pub(crate) fn defragmentation_failed(run: &Run, violation: &Violation) -> bool {
    // The node may panic before it prints the error.
    let is_failure = |event: &&Event| {
        matches!(&event.action, Action::DiskError(path) if path.starts_with(COPY))
            || event.prints("failed to defragment")
    };
    last_life(&run.events_before(violation)).iter().any(is_failure)
}

/// 20271: a defragmentation of the old database has replaced the database of a snapshot.
pub(crate) fn defragmentation_replaces_snapshot(run: &Run, violation: &Violation) -> bool {
    let events = run.events_before(violation);
    let mut replacements = events.iter().enumerate().rev().filter_map(|(index, event)| match &event.action {
        Action::Rename { from, to } if to == DATABASE => Some((index, from)),
        _ => None,
    });
    let (Some((last, copy)), Some((before, snapshot))) = (replacements.next(), replacements.next()) else {
        return false;
    };

    // A defragmentation that starts after the switch works on the new database.
    let start = last_print(&events[..last], "starting defragment");
    let has_switched = |event: &&Event| event.action == Action::Boot || event.prints("closing old backend");
    let switch = events[before..last].iter().position(has_switched).map_or(last, |offset| before + offset);
    copy.starts_with(COPY)
        && snapshot.ends_with(".snap.db")
        && start.is_some_and(|start| start < switch)
        && last_print(last_life(&events), "failed to recover v3 backend").is_some()
}

fn nodes(run: &Run) -> BTreeSet<u64> {
    run.events.iter().filter(|event| event.prints(RAFT_STARTS)).map(|event| event.node).collect()
}
