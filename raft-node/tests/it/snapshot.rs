//! Snapshots: taking, compacting, sending and installing them (Raft §7).

use crate::host::{Host, accepted, append, events, in_round, rejected, sends, voters};
use raft_node::{
    Durable, HardState, Input, LogIndex, Message, NodeId, Options, Output, Outputs, PersistId, Refusal,
    Snapshot, SnapshotMeta, Term,
};
use std::sync::Arc;

fn take(host: &mut Host, index: u64, data: &[u8]) -> Outputs {
    host.run(Input::Snapshot { index: LogIndex(index), data: data.into() })
}

/// Describes a snapshot whose configuration differs from the initial one.
fn meta(index: u64, term: u64) -> Arc<SnapshotMeta> {
    let membership = Arc::new(voters(&[0, 1, 2, 7]));
    Arc::new(SnapshotMeta { index: LogIndex(index), term: Term(term), membership })
}

fn part(term: u64, of: (u64, u64), offset: u64, total: u64, bytes: &[u8]) -> Message {
    let chunk = raft_node::Payload::new(bytes);
    Message::InstallSnapshot { term: Term(term), round: 1, meta: meta(of.0, of.1), offset, total, chunk }
}

fn received(term: u64, index: u64, received: u64, done: bool) -> Message {
    Message::InstallSnapshotResponse { term: Term(term), round: 1, index: LogIndex(index), received, done }
}

/// Returns a follower that has applied five entries of term 1.
fn applied(options: Options) -> Host {
    let mut host = Host::with(0, 3, 1, None, &[], options);
    host.receive(1, append(1, 0, 0, &[1, 1, 1, 1, 1], 5));
    host
}

/// Returns a leader in term 2 with entries 5 and 6 after a snapshot. Peer 1 has caught up, and peer 2 has not
/// answered.
fn compacted() -> Host {
    let options = Options { snapshot_chunk_bytes: 3, ..Options::default() };
    let mut host = Host::leader_with(3, 2, &[1, 1, 1, 1, 1], options);
    host.propose("x=1");
    host.receive(1, accepted(2, 6));
    assert_eq!(host.commit(), 6);
    take(&mut host, 4, b"abcdefgh");
    assert_eq!(host.view().base, (LogIndex(4), Term(1)));
    host
}

#[test]
fn the_log_is_compacted_when_the_snapshot_is_durable() {
    let mut host = applied(Options { snapshot_keep: 1, ..Options::default() });
    let out = host.step(Input::Snapshot { index: LogIndex(4), data: [7].into() });
    assert_eq!(events(&out), ["snapshot 4/1"]);
    assert_eq!(host.log().len(), 5);
    assert_eq!(host.view().base.0.0, 0);
    let (id, write) = host.writes.remove(0);
    assert_eq!(write.snapshot.as_deref().map(|snapshot| snapshot.index), Some(LogIndex(4)));
    host.disk.apply(write);
    assert_eq!(events(&host.step(Input::Persisted(id))), ["compacted 3"]);
    assert_eq!(host.log().len(), 2, "the disk follows with the next write");
    assert_eq!(host.disk.log.len(), 5, "the disk follows with the next write");
    host.sync();
    assert_eq!(host.disk.base, (LogIndex(3), Term(1)));
    assert_eq!(host.disk.log.len(), 2);
}

/// Otherwise a node that takes snapshots faster than its disk can write them would keep its whole log.
#[test]
fn a_durable_snapshot_compacts_the_log_while_a_newer_one_is_written() {
    let mut host = applied(Options::default());
    for index in [3, 5] {
        let out = host.step(Input::Snapshot { index: LogIndex(index), data: [7].into() });
        assert_eq!(events(&out), [format!("snapshot {index}/1")]);
    }
    for compacted in ["compacted 3", "compacted 5"] {
        let (id, write) = host.writes.remove(0);
        host.disk.apply(write);
        assert_eq!(events(&host.step(Input::Persisted(id))), [compacted]);
    }
}

#[test]
fn an_old_or_premature_snapshot_is_ignored() {
    let mut host = applied(Options::default());
    take(&mut host, 3, b"x");
    for index in [0, 2, 3, 6, u64::MAX] {
        assert_eq!(take(&mut host, index, b"x"), [], "{index}");
    }
}

#[test]
fn a_node_starts_from_its_snapshot_and_the_log_after_it() {
    let mut host = applied(Options::default());
    take(&mut host, 3, b"x");
    let out = host.restart();
    assert_eq!(events(&out), ["install 3", "membership 3 voters=(0 1 2)"]);
    assert_eq!(host.commit(), 3);
    assert_eq!(host.view().applied_index.0, 3);
    assert_eq!(host.log().len(), 2);
    let out = host.receive(1, append(1, 5, 1, &[], 5));
    assert_eq!(events(&out), ["commit 5", "apply 4", "apply 5"]);
}

#[test]
fn compacted_entries_count_as_matching() {
    let mut host = applied(Options::default());
    take(&mut host, 4, b"x");
    let answer = |host: &mut Host, message| sends(&host.receive(1, message));
    assert_eq!(answer(&mut host, append(1, 1, 1, &[1], 0)), ["1: AppendEntriesResponse t1 match 2"]);
    assert_eq!(answer(&mut host, append(1, 2, 1, &[1, 1, 1, 1], 0)), ["1: AppendEntriesResponse t1 match 6"]);
    assert_eq!(host.view().last_log_index.0, 6);
}

#[test]
fn a_follower_that_needs_compacted_entries_gets_the_snapshot_in_chunks() {
    let mut host = compacted();
    let line = |offset: u64, len: u64| format!("2: InstallSnapshot t2 snapshot 4/1 bytes {offset}+{len}/8");
    assert_eq!(sends(&host.receive(2, rejected(2, 5, None, 1))), [line(0, 3)]);
    assert_eq!(host.receive(2, received(2, 4, 0, false)), [], "this may be a late response");
    assert_eq!(sends(&host.receive(2, received(2, 4, 3, false))), [line(3, 3)]);
    assert_eq!(host.receive(2, received(2, 4, 3, false)), [], "duplicated");
    assert_eq!(sends(&host.heartbeat())[1..], ["2: AppendEntries t2 prev 4/1 +0 commit 6"]);
    host.receive(2, in_round(3, rejected(2, 4, None, 1)));
    let again = sends(&host.heartbeat());
    assert_eq!(again[1..], [line(3, 3), "2: AppendEntries t2 prev 4/1 +0 commit 6".to_owned()]);
    host.receive(2, received(2, 4, 0, false));
    assert_eq!(sends(&host.heartbeat()).len(), 2, "a late response repeats no chunk");
    host.receive(2, in_round(4, received(2, 4, 0, false)));
    assert_eq!(sends(&host.heartbeat())[1], line(0, 3), "the follower has lost its chunks");
    assert_eq!(sends(&host.receive(2, received(2, 4, 6, false))), [line(6, 2)]);
    let out = host.receive(2, received(2, 4, 8, true));
    assert_eq!(sends(&out), ["2: AppendEntries t2 prev 4/1 +2 commit 6"]);
    assert_eq!(host.peer(2), (7, 4));
}

/// etcd `snapshot_succeed_via_app_resp.txt`.
#[test]
fn a_follower_that_turns_out_to_have_the_log_needs_no_snapshot() {
    let mut host = compacted();
    host.receive(2, rejected(2, 5, None, 1));
    assert!(host.view().peers().any(|peer| peer.gets_snapshot));
    let out = host.receive(2, accepted(2, 4));
    assert_eq!(sends(&out), ["2: AppendEntries t2 prev 4/1 +2 commit 6"]);
    assert!(!host.view().peers().any(|peer| peer.gets_snapshot));
}

#[test]
fn a_snapshot_in_transfer_is_completed_before_a_newer_one_is_sent() {
    let mut host = compacted();
    host.receive(2, rejected(2, 5, None, 1));
    take(&mut host, 6, b"newer");
    host.run(Input::Compact { keep: 0 });
    let out = host.receive(2, received(2, 4, 3, false));
    assert_eq!(sends(&out), ["2: InstallSnapshot t2 snapshot 4/1 bytes 3+3/8"]);
    let out = host.receive(2, received(2, 4, 8, true));
    assert_eq!(sends(&out), ["2: InstallSnapshot t2 snapshot 6/2 bytes 0+3/5"]);
    let out = host.receive(2, received(2, 6, 3, false));
    assert_eq!(sends(&out), ["2: InstallSnapshot t2 snapshot 6/2 bytes 3+2/5"]);
    assert_eq!(host.receive(2, received(2, 4, 8, true)), [], "duplicated");
    host.heartbeat();
    host.receive(2, in_round(3, rejected(2, 6, None, 5)));
    assert_eq!(sends(&host.heartbeat())[1], "2: InstallSnapshot t2 snapshot 6/2 bytes 3+2/5");
}

#[test]
fn chunks_are_joined_in_order_and_installed_with_the_last_one() {
    let mut host = Host::follower(2, &[1, 1]);
    let answer = |host: &mut Host, message| sends(&host.receive(1, message));
    let line = |received: &str| [format!("1: InstallSnapshotResponse t2 snapshot 4 {received}")];
    assert_eq!(
        answer(&mut host, part(2, (4, 2), 3, 5, b"de")),
        line("received 0"),
        "this is not the first chunk"
    );
    assert_eq!(answer(&mut host, part(2, (4, 2), 0, 5, b"abc")), line("received 3"));
    assert_eq!(answer(&mut host, part(2, (4, 2), 0, 5, b"abc")), line("received 3"), "duplicated");
    assert_eq!(answer(&mut host, part(2, (4, 2), 3, 5, b"def")), line("received 3"), "too many bytes");

    let out = host.receive_only(1, part(2, (4, 2), 3, 5, b"de"));
    assert_eq!(
        events(&out),
        ["truncate 1", "installed 4/2", "install 4", "membership 4 voters=(0 1 2 7)"],
        "the uncommitted entries may conflict with it"
    );
    assert_eq!(sends(&out), [""; 0], "the response waits for the write");
    assert_eq!(sends(&host.sync()), line("done"));
    assert_eq!(host.commit(), 4);
    assert_eq!(host.view().base, (LogIndex(4), Term(2)));
    assert_eq!(host.log().len(), 0);
    assert_eq!(host.disk.snapshot.as_deref().map(|snapshot| &*snapshot.data), Some(&b"abcde"[..]));
    assert_eq!(answer(&mut host, append(2, 4, 2, &[2], 5)), ["1: AppendEntriesResponse t2 match 5"]);
    let out = host.restart();
    assert_eq!(events(&out), ["install 4", "membership 4 voters=(0 1 2 7)"]);
    assert_eq!(host.commit(), 4);
    assert_eq!(host.log(), vec![2]);
}

/// The snapshot covers the committed entries, so they are replaced, not removed.
#[test]
fn a_snapshot_that_replaces_a_committed_log_truncates_nothing() {
    for terms in [&[][..], &[1, 1]] {
        let mut host = Host::follower(2, &[]);
        host.receive(1, append(2, 0, 0, terms, 2));
        let out = host.receive(1, part(2, (4, 2), 0, 1, b"x"));
        let expected = ["installed 4/2", "install 4", "membership 4 voters=(0 1 2 7)"];
        assert_eq!(events(&out), expected, "{terms:?}");
    }
}

#[test]
fn a_late_chunk_of_an_installed_snapshot_does_not_disturb_a_newer_one() {
    let mut host = Host::follower(2, &[]);
    host.receive(1, part(2, (2, 2), 0, 1, b"x"));
    assert_eq!(host.commit(), 2);
    host.receive(1, part(2, (4, 2), 0, 5, b"abc"));
    let late = host.receive(1, part(2, (2, 2), 0, 1, b"x"));
    assert_eq!(sends(&late), ["1: InstallSnapshotResponse t2 snapshot 2 done"]);
    host.receive(1, part(2, (4, 2), 3, 5, b"de"));
    assert_eq!(host.commit(), 4);
}

#[test]
fn chunks_of_two_leaders_are_never_mixed() {
    let mut host = Host::follower(2, &[]);
    host.receive(1, part(2, (4, 2), 0, 5, b"abc"));
    let out = host.receive(2, part(3, (4, 2), 3, 5, b"xy"));
    assert_eq!(sends(&out), ["2: InstallSnapshotResponse t3 snapshot 4 received 0"]);
    assert_eq!(host.commit(), 0);
}

#[test]
fn a_log_with_the_snapshots_last_entry_is_kept_and_committed_up_to_it() {
    let mut host = Host::follower(2, &[1, 2, 2]);
    let out = host.receive(1, part(2, (2, 2), 0, 5, b"ab"));
    assert_eq!(sends(&out), ["1: InstallSnapshotResponse t2 snapshot 2 done"]);
    assert_eq!(events(&out), ["commit 2", "apply 1", "apply 2"]);
    assert_eq!(host.log(), [1, 2, 2]);
}

/// etcd `async_storage_writes_append_aba_race.txt`, with a snapshot instead of the truncation.
#[test]
fn an_old_write_confirms_nothing_after_a_snapshot_has_replaced_the_log() {
    let mut host = Host::with(0, 3, 1, None, &[], Options::default());
    host.receive_only(1, append(1, 0, 0, &[1, 1, 1, 1, 1, 1], 0));
    host.receive_only(2, part(2, (4, 2), 0, 1, b"x"));
    host.receive_only(2, append(2, 4, 2, &[2, 2], 0));
    let done = |host: &mut Host, id| sends(&host.step(Input::Persisted(PersistId(id))));
    assert_eq!(done(&mut host, 1), [""; 0]);
    assert_eq!(done(&mut host, 3), [""; 0]);
    assert_eq!(
        done(&mut host, 2),
        ["2: InstallSnapshotResponse t2 snapshot 4 done", "2: AppendEntriesResponse t2 match 6"]
    );
}

#[test]
fn a_request_compacts_the_log_as_far_as_a_durable_snapshot_covers_it() {
    let mut host = applied(Options { snapshot_keep: 9, ..Options::default() });
    host.run(Input::Compact { keep: 0 });
    assert_eq!(host.log(), [1; 5], "there is no snapshot yet");
    take(&mut host, 4, b"x");
    assert_eq!(host.log(), [1; 5], "the option keeps all entries");
    for (keep, left) in [(2, 3), (3, 3), (1, 2), (0, 1), (0, 1)] {
        host.run(Input::Compact { keep });
        assert_eq!(host.log().len(), left, "keep {keep}");
    }
}

/// No write is in progress. The compaction waits only for the repair.
#[test]
fn a_compaction_during_a_repair_waits_for_its_end() {
    let mut host = applied(Options { snapshot_keep: 9, ..Options::default() });
    take(&mut host, 4, b"x");
    host.restart_repairing();
    assert_eq!(host.step(Input::Compact { keep: 0 }), []);
    assert_eq!(events(&host.finish_repair()), ["compacted 4"]);
}

/// The snapshot is not durable yet when the next request comes.
#[test]
fn a_later_request_never_reduces_a_pending_compaction() {
    let snapshot = |index: u64| Input::Snapshot { index: LogIndex(index), data: [7].into() };
    let requests = [
        [snapshot(3), Input::Compact { keep: 0 }, Input::Compact { keep: 2 }],
        [snapshot(3), Input::Compact { keep: 0 }, snapshot(4)],
        [snapshot(4), Input::Compact { keep: 1 }, Input::Compact { keep: 9 }],
    ];
    for requests in requests {
        let mut host = applied(Options { snapshot_keep: 9, ..Options::default() });
        let what = format!("{requests:?}");
        for request in requests {
            host.step(request);
        }
        assert_eq!(host.view().base.0, LogIndex(0), "{what}");
        host.sync();
        assert_eq!(host.view().base.0, LogIndex(3), "{what}");
        assert_eq!(host.disk.base.0, LogIndex(3), "{what}");
    }
}

#[test]
fn a_snapshot_is_sent_on_request_if_there_is_one() {
    let mut host = compacted();
    let out = host.run(Input::SendSnapshot { to: NodeId(1) });
    assert_eq!(sends(&out), ["1: InstallSnapshot t2 snapshot 4/1 bytes 0+3/8"]);
    let refused = |host: &mut Host, to| {
        let out = host.run(Input::SendSnapshot { to: NodeId(to) });
        matches!(out.as_slice(), [Output::Refused { .. }])
    };
    assert!(refused(&mut host, 0) && refused(&mut host, 9));
    let none = Output::Refused { reason: Refusal::NoSnapshot };
    assert_eq!(Host::leader(3, 1, &[]).run(Input::SendSnapshot { to: NodeId(1) }), [none]);
}

#[test]
fn a_log_that_does_not_continue_its_snapshot_is_cleared() {
    let snapshot = Snapshot {
        index: LogIndex(4),
        term: Term(2),
        membership: Arc::new(voters(&[0, 1, 2])),
        data: [7].into(),
    };
    let hard = HardState { term: Term(2), vote: None };
    let log = crate::host::entries(&[1, 1]);
    let disk = Durable { hard, snapshot: Some(Arc::new(snapshot)), log, ..Durable::default() };
    let mut host = Host::boot(0, voters(&[0, 1, 2]), disk, Options::default());
    host.restart();
    host.sync();
    assert_eq!(host.disk.base, (LogIndex(4), Term(2)));
    assert_eq!(host.disk.log.len(), 0);
    assert_eq!(host.log().len(), 0);
}
