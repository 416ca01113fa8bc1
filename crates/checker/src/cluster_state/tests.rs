//! Tests of the cluster state.

use crate::cluster_state::{ClusterState, Finding};
use crate::oracles::testing::{Run, accepted, heartbeat, run};
use seaworthy_record::record::{Hash64, Members, Note, Record, Role, SnapshotFacts};
use sim_core::{ProcessId, Stamp, VirtualTime, WriteId};

fn terms(log: &crate::cluster_state::LogState) -> Vec<u64> {
    log.cells().map(|cell| cell.term).collect()
}

/// Returns a run in which node 0 is in term 3, with two durable entries of terms 1 and 3.
fn settled() -> Run {
    let run = run(1).boot_all().term(0, 3).vote(0, 3, 0).append(0, 1, "a").append(0, 3, "b");
    run.persist_hard(0).persist_log(0, 1).durable(0).durable(0)
}

#[test]
fn a_first_boot_finds_nothing() {
    let run = run(2).boot(1);
    let down = run.node(0);
    let up = run.node(1);
    assert!(!down.up);
    assert_eq!(down.life, 0);
    assert!(up.up);
    assert_eq!(up.life, 1);
    assert_eq!(up.term, 0);
    assert_eq!(up.vote, None);
    assert_eq!(up.role, Role::Follower);
    assert_eq!(up.log.last_index(), 0);
}

#[test]
fn a_crash_leaves_what_is_durable_and_nothing_else() {
    let run =
        settled().append(0, 3, "c").persist_log(0, 3).role(0, Role::Leader, 3).commit(0, 2).apply(0).crash(0);
    let node = run.node(0);
    assert!(!node.up);
    assert_eq!(node.role, Role::Follower);
    assert_eq!(node.leader_of, None);
    assert_eq!(node.term, 0);
    assert_eq!(node.vote, None);
    assert_eq!(node.commit, 0);
    assert_eq!(node.applied, 0);
    assert_eq!(node.state, Hash64(0));
    assert_eq!(node.log.last_index(), 0);
    assert_eq!(node.durable.term, 3);
    assert_eq!(node.durable.vote, Some(ProcessId(0)));
    assert_eq!(terms(&node.durable.log), [1, 3]);
}

#[test]
fn a_panic_is_a_crash() {
    let run = settled().append(0, 3, "c").panic(0);
    assert!(!run.node(0).up);
    assert_eq!(terms(&run.boot(0).node(0).log), [1, 3]);
}

#[test]
fn a_restarted_node_has_the_durable_state_without_pending_writes() {
    let run = settled().append(0, 3, "c").persist_log(0, 3).restart(0);
    let node = run.node(0);
    assert!(node.up);
    assert_eq!(node.life, 2);
    assert_eq!(node.term, 3);
    assert_eq!(node.vote, Some(ProcessId(0)));
    assert_eq!(node.log, node.durable.log);
    // The lost write was the third. Completing it now changes nothing.
    let late = run.record(Record::WriteDurable { process: ProcessId(0), write: WriteId(3) });
    assert_eq!(terms(&late.node(0).durable.log), [1, 3]);
}

#[test]
fn a_write_holds_the_log_as_it_was_when_it_was_issued() {
    let run =
        settled().append(0, 3, "c").persist_log(0, 3).truncate(0, 2).append(0, 4, "d").persist_log(0, 2);
    let run = run.durable(0);
    assert_eq!(terms(&run.node(0).durable.log), [1, 3, 3]);
    assert_eq!(terms(&run.durable(0).node(0).durable.log), [1, 4]);
}

#[test]
fn a_write_without_entries_removes_the_end_of_the_durable_log() {
    let run = settled().truncate(0, 2).persist_log(0, 2);
    assert_eq!(terms(&run.node(0).durable.log), [1, 3]);
    assert_eq!(terms(&run.durable(0).node(0).durable.log), [1]);
}

#[test]
fn writes_may_finish_out_of_order() {
    let run =
        settled().append(0, 3, "c").persist_log(0, 3).truncate(0, 2).append(0, 4, "d").persist_log(0, 2);
    let run = run.durable_youngest(0);
    assert_eq!(terms(&run.node(0).durable.log), [1, 4]);
    let run = run.durable(0);
    assert_eq!(terms(&run.node(0).durable.log), [1, 4, 3]);
    // The shared buffer still matches the writes.
    let run = run.append(0, 5, "e").persist_log(0, 2).durable(0);
    assert_eq!(terms(&run.node(0).durable.log), [1, 4, 5]);
    assert_eq!(run.node(0).durable.log, run.node(0).log);
}

#[test]
fn entries_written_after_another_log_get_new_hashes() {
    let run = settled().truncate(0, 1).append(0, 2, "x").append(0, 3, "b").persist_log(0, 2).durable(0);
    let node = run.node(0);
    assert_eq!(terms(&node.durable.log), [1, 3]);
    assert_eq!(terms(&node.log), [2, 3]);
    assert_ne!(node.durable.log.prefix_at(2), node.log.prefix_at(2));
    let honest = settled();
    assert_eq!(node.durable.log, honest.node(0).durable.log);
}

#[test]
fn a_write_after_a_gap_adds_nothing() {
    let run = settled().append(0, 3, "c").append(0, 3, "d").persist_log(0, 4).durable(0);
    assert_eq!(terms(&run.node(0).durable.log), [1, 3]);
}

#[test]
fn an_append_in_the_middle_replaces_the_rest() {
    assert_eq!(terms(&settled().append_at(0, 1, 3, "x").node(0).log), [3]);
    assert_eq!(terms(&settled().append_at(0, 4, 3, "x").node(0).log), [1, 3], "no log has a gap");
}

#[test]
fn a_new_term_clears_the_vote() {
    let run = settled().term(0, 4);
    assert_eq!(run.node(0).term, 4);
    assert_eq!(run.node(0).vote, None);
    let run = run.vote(0, 4, 0).role(0, Role::Candidate, 5);
    assert_eq!(run.node(0).term, 5);
    assert_eq!(run.node(0).vote, None);
}

#[test]
fn a_leader_leads_until_it_knows_of_a_higher_term() {
    let run = settled().role(0, Role::Leader, 3);
    assert!(run.node(0).leads());
    let run = run.term(0, 4);
    assert!(!run.node(0).leads());
    assert_eq!(run.node(0).leader_of, Some(3));
    assert_eq!(run.role(0, Role::Follower, 4).node(0).leader_of, None);
}

#[test]
fn messages_do_not_change_the_version() {
    let run = run(3).boot_all().elect(0, 1, &[1]).lead(0, "a");
    let version = run.mirror.version();
    let run = run.send(0, 1, heartbeat(1, 0)).send(1, 0, accepted(1, 0));
    let proposed = Note::Proposed { command: Hash64(1), text: "put x 1".into() };
    let run = run.note(0, proposed).note(0, Note::Accepted { index: 2, term: 1 }).persist_log(0, 1);
    assert_eq!(run.mirror.version(), version);
    let mut versions = vec![version];
    let mut run = run;
    let changes: [fn(Run) -> Run; 5] =
        [|s| s.durable(0), |s| s.commit(0, 1), |s| s.apply(0), |s| s.term(2, 9), |s| s.crash(1)];
    for change in changes {
        run = change(run);
        versions.push(run.mirror.version());
    }
    assert!(versions.is_sorted_by(|a, b| a < b), "{versions:?}");
}

#[test]
fn a_paused_node_is_marked() {
    let process = ProcessId(0);
    let run = settled().record(Record::Paused { process });
    assert!(run.node(0).up);
    assert!(run.node(0).paused);
    assert!(!run.clone().record(Record::Resumed { process }).node(0).paused);
    assert!(!run.restart(0).node(0).paused);
}

#[test]
fn processes_that_are_no_nodes_are_ignored() {
    let mut cluster = ClusterState::new(1);
    let stamp = Stamp { number: 1, at: VirtualTime::ZERO };
    cluster.apply(stamp, &Record::Booted { process: ProcessId(1), life: 1 });
    assert_eq!(cluster.version(), 0);
    assert!(cluster.node(ProcessId(1)).is_none());
}

#[test]
fn a_snapshot_write_takes_effect_when_it_is_durable_and_a_compaction_with_it() {
    let run = settled().commit(0, 2).apply(0).snapshot(0).save_snapshot(0).compacts(0, 1);
    let run = run.save_compaction(0, 1);
    assert_eq!(run.node(0).log.base(), 1);
    assert_eq!(run.node(0).durable.log.base(), 0);
    let run = run.durable(0);
    assert_eq!(run.node(0).durable.snapshot.as_ref().map(|facts| facts.index), Some(1));
    let run = run.durable(0);
    assert_eq!(run.node(0).durable.log.base(), 1);
    assert_eq!(terms(&run.node(0).durable.log), vec![3]);
    let node = run.restart(0).node(0).clone();
    assert_eq!(node.applied, 1);
    assert_eq!(node.commit, 1);
    assert_eq!(node.log.base(), 1);
    assert_eq!(node.log.last_index(), 2);
    assert_eq!(node.state, node.snapshot.map(|facts| facts.state).unwrap_or_default());
}

#[test]
fn a_compaction_that_was_not_confirmed_counts_if_the_node_finds_it() {
    let run = run(1).boot_all().elect(0, 1, &[]).lead(0, "a").lead(0, "b").commit(0, 2).cover(0);
    let run = run.compacts(0, 1).save_compaction(0, 1).crash(0);
    let bases = |run: &Run| (run.node(0).log.base(), run.node(0).durable.log.base());
    assert_eq!(bases(&run.clone().boot_keeping(0, 0).holds()), (0, 0));
    assert_eq!(bases(&run.clone().boot_keeping(0, 1).holds()), (1, 1));
    let repairing = run.boot_mending(0, 1);
    assert_eq!(bases(&repairing), (1, 0));
    assert_eq!(bases(&repairing.durable(0).holds()), (1, 1));
}

#[test]
fn a_base_that_no_write_explains_is_ignored() {
    let run = run(1).boot_all().elect(0, 1, &[]).lead(0, "a").commit(0, 1).cover(0);
    let run = run.append(0, 1, "b").persist_log(0, 2);
    let last_hash = run.node(0).log.last_prefix();
    let snapshot = Some(Box::new(run.facts(0)));
    let run = run.crash(0).record(Record::Booted { process: ProcessId(0), life: 2 });
    let found = Note::Recovered { term: 1, vote: Some(ProcessId(0)), last_index: 2, last_hash, snapshot };
    let run = run.note(0, Note::RecoveredBase { base: 1 }).note(0, found).holds();
    let node = run.node(0);
    assert_eq!(node.found, Finding::Expected);
    assert_eq!(node.log.base(), 0);
    assert_eq!(node.durable.log.last_index(), 2);
}

#[test]
fn an_installed_snapshot_replaces_the_log_on_disk_when_it_is_durable() {
    let facts =
        SnapshotFacts { index: 9, term: 2, log: Hash64(7), state: Hash64(8), ..SnapshotFacts::default() };
    let run = settled().install(0, facts);
    let node = run.node(0);
    assert_eq!(node.applied, 9);
    assert_eq!(node.commit, 9);
    assert_eq!(node.state, Hash64(8));
    assert_eq!(node.log.last_index(), 9);
    assert_eq!(terms(&node.durable.log), [1, 3]);
    let run = run.append(0, 3, "j").persist_log(0, 10);
    // Three cases: nothing is on the disk yet, the snapshot is, or the next entry is too.
    for (kept, end) in [(0, (0, 2)), (1, (9, 9)), (2, (9, 10))] {
        let run = run.clone().crash(0).boot_keeping(0, kept);
        let log = &run.node(0).log;
        assert_eq!(run.node(0).found, Finding::Expected);
        assert_eq!((log.base(), log.last_index()), end, "with {kept} writes kept");
    }
}

/// A scenario may begin with a snapshot at any index.
#[test]
fn the_highest_index_is_allowed() {
    for below in [0, 1] {
        let index = u64::MAX - below;
        let facts = SnapshotFacts { index, term: 2, ..SnapshotFacts::default() };
        let append = |run: Run, term, name| {
            run.append_at(0, u64::MAX, term, name).persist(0, None, Some((u64::MAX, 1))).durable(0)
        };
        let run = settled().install(0, facts).durable(0);
        let run = append(append(run, 3, "x"), 4, "y");
        let expected = if below == 0 { vec![] } else { vec![4] };
        let node = run.node(0);
        for log in [&node.log, &node.durable.log] {
            assert_eq!(log.base(), index);
            assert_eq!(log.last_index(), u64::MAX);
            assert_eq!(terms(log), expected.clone());
            assert_eq!(log.run(u64::MAX, 9).count(), expected.len());
        }
        let run = run.truncate(0, u64::MAX);
        assert_eq!(run.node(0).log.last_index(), index);
        assert_eq!(run.restart(0).node(0).log.last_index(), u64::MAX);
    }
}

#[test]
fn pending_writes_that_survived_are_durable() {
    let run = settled().append(0, 3, "c").persist_log(0, 3).append(0, 3, "d").persist_log(0, 4);
    let run = run.crash(0).boot_keeping(0, 1);
    assert_eq!(terms(&run.node(0).durable.log), [1, 3, 3]);
    assert_eq!(terms(&run.restart(0).node(0).durable.log), [1, 3, 3]);
}

#[test]
fn repaired_state_is_durable_after_the_repair() {
    let run = settled().append(0, 3, "c").persist_log(0, 3).append(0, 3, "d").persist_log(0, 4);
    let run = run.crash(0).boot_mending(0, 1);
    let node = run.node(0);
    assert_eq!(node.found, Finding::Expected);
    assert_eq!(terms(&node.log), vec![1, 3, 3]);
    assert_eq!(terms(&node.durable.log), vec![1, 3]);
    let repaired = run.clone().durable(0);
    assert_eq!(terms(&repaired.node(0).durable.log), [1, 3, 3]);
    // After another crash, the state that was found may be there again or not. What was not found is lost.
    for (kept, length) in [(0, 2), (1, 3), (2, 3)] {
        let again = run.clone().crash(0).boot_mending(0, kept);
        assert_eq!(again.node(0).found, Finding::Expected);
        assert_eq!(again.node(0).log.last_index(), length, "with {kept} writes kept");
        assert_eq!(again.node(0).durable.log.last_index(), 2);
        assert_eq!(again.durable(0).node(0).durable.log.last_index(), length);
    }
    // Later writes build on the repair, and may reach the disk with it.
    let run = run.append(0, 3, "e").persist_log(0, 4);
    assert_eq!(terms(&run.clone().settle(0).node(0).durable.log), [1, 3, 3, 3]);
    assert_eq!(run.crash(0).boot_keeping(0, 2).node(0).durable.log.last_index(), 4);
}

#[test]
fn writes_after_a_failed_one_are_not_durable_until_a_restart() {
    let run = settled().append(0, 3, "c").persist_log(0, 3).append(0, 3, "d").persist_log(0, 4);
    // The disk lost the third entry, and holds the fourth after the gap.
    let run = run.write_fails(0).durable(0);
    assert_eq!(terms(&run.node(0).durable.log), [1, 3]);
    let run = run.crash(0).boot_keeping(0, 0);
    assert_eq!(run.node(0).found, Finding::Expected);
    let run = run.append(0, 3, "e").persist_log(0, 3).durable(0);
    assert_eq!(terms(&run.node(0).durable.log), [1, 3, 3]);
}

#[test]
fn a_node_may_report_a_log_that_ends_below_its_base() {
    let run = settled().commit(0, 2).apply(0).snapshot(0).save_snapshot(0).durable(0).compact(0, 1);
    assert_eq!(run.node(0).durable.log.base(), 1);
    let emptied = run.crash(0).boot_finding(0, 3, None, 0, Hash64(0), None);
    assert_eq!(emptied.node(0).found, Finding::Older);
    assert_eq!(emptied.node(0).log.last_index(), 0);
    assert_eq!(terms(&emptied.append(0, 4, "d").node(0).log), [4]);
}

#[test]
fn recovered_state_may_be_older_or_unknown() {
    let run = settled().term(0, 4).vote(0, 4, 1).persist_hard(0).crash(0);
    let last = (run.node(0).durable.log.last_index(), run.node(0).durable.log.last_prefix());
    let at = |index| SnapshotFacts { index, ..SnapshotFacts::default() };
    let rows = [
        (3, Some(0), last, None, Finding::Expected),
        (4, Some(1), last, None, Finding::Expected),
        (4, Some(1), (1, Hash64(1)), None, Finding::Older),
        (4, None, last, None, Finding::Older),
        (3, None, (0, Hash64(0)), None, Finding::Older),
        (1, Some(7), (9, Hash64(1)), None, Finding::Older),
        (3, Some(1), last, None, Finding::Impossible),
        (4, Some(0), last, None, Finding::Impossible),
        (5, None, last, None, Finding::Impossible),
        (3, Some(0), last, Some(at(1)), Finding::Impossible),
    ];
    for (term, vote, last, snapshot, finding) in rows {
        let (last_index, last_hash) = last;
        let run = run.clone().boot_finding(0, term, vote.map(ProcessId), last_index, last_hash, snapshot);
        assert_eq!(run.node(0).found, finding, "term {term}, vote {vote:?}, {last:?}");
    }
}

#[test]
fn all_nodes_are_voters_until_a_configuration_is_reported() {
    let run = run(3).boot_all();
    assert_eq!(*run.node(0).members, Members::voters(3));
    let run = run.begin(&[0, 1]);
    assert_eq!(run.node(2).members_index, 0);
    assert_eq!(&*run.node(2).members, &Members::voters(2));
    assert_eq!(*run.restart(2).node(2).members, Members::voters(2));
}

#[test]
fn the_floor_is_the_lowest_base_of_any_log_that_has_entries() {
    let run = settled().commit(0, 2).apply(0).snapshot(0).save_snapshot(0).durable(0);
    assert_eq!(run.mirror.floor(), 0);
    assert_eq!(run.clone().compacts(0, 1).mirror.floor(), 0, "its disk has the entry still");
    assert_eq!(run.compact(0, 1).mirror.floor(), 1);
}
