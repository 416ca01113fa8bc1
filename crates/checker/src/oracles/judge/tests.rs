//! Tests of the judge with all its oracles.

use super::*;
use crate::oracles::testing::{Run, SAFETY, run};
use seaworthy_record::record::{Effect, Hash64, Members, ReadKind, Role, SnapshotFacts};
use sim_core::{Observer, RecordKind};
use std::sync::Arc;

/// Violates commit monotonic, then no panic, each twice.
fn violations_of_two_properties() -> Run {
    let run = run(3).boot_all().elect(0, 1, &[1]).lead(0, "a").lead(0, "b").replicate(0, 1, 2).commit(0, 2);
    run.commit(0, 1).commit(0, 0).panic(1).panic(2)
}

#[test]
fn the_first_violation_of_each_property_is_kept_in_the_order_of_the_records() {
    let judge = violations_of_two_properties().judge();
    let found: Vec<Property> = judge.violations().iter().map(|violation| violation.property).collect();
    assert_eq!(found, [Property::CommitMonotonic, Property::NoPanic]);
    assert_eq!(judge.violations()[0].what, "node 0 lowered its commit index from index 2 to index 1");
    assert_eq!(judge.violations()[1].node, Some(ProcessId(1)));
}

#[test]
fn a_disabled_property_is_ignored_and_the_others_are_checked() {
    for disabled in SAFETY {
        let mut judge = Judge::new(3);
        judge.disable(disabled);
        violations_of_two_properties()
            .history
            .iter()
            .for_each(|(stamp, record)| judge.observe(*stamp, record));
        let kept = [Property::CommitMonotonic, Property::NoPanic].into_iter().filter(|p| *p != disabled);
        assert!(judge.violations().iter().map(|violation| violation.property).eq(kept), "without {disabled}");
    }
}

#[test]
fn clones_are_independent() {
    let before = run(3).boot_all().elect(0, 1, &[1]).judge();
    let mut after = before.clone();
    let run = run(3).boot_all().elect(0, 1, &[1]).role(1, Role::Leader, 1);
    let (stamp, record) = run.history.last().expect("the run has records");
    after.observe(*stamp, record);
    assert_eq!(before.violations().len(), 0);
    assert_eq!(after.violations().len(), 1);
}

#[test]
fn the_judge_needs_deliveries_but_no_drops() {
    let wanted = [RecordKind::Sent, RecordKind::Delivered, RecordKind::Noted, RecordKind::Panicked];
    assert!(wanted.into_iter().all(|kind| Judge::INTEREST.has(kind)));
    assert!(!Judge::INTEREST.has(RecordKind::Dropped));
}

/// Runs a cluster that compacts for `rounds` rounds.
/// Returns the judge, and how much it remembered after each round.
fn long_run(rounds: u64) -> (Judge, Vec<usize>) {
    let mut judge = Judge::new(3);
    let mut sizes = Vec::new();
    let mut seen = 0;
    let mut cluster = run(3).boot_all().begin(&[0, 1, 2]).elect(0, 1, &[1]);

    for round in 0..rounds {
        let leader = u16::try_from(round % 2).unwrap();
        if round > 0 {
            cluster = cluster.elect(leader, round + 1, &[1 - leader]);
        }
        for number in 0..20 {
            cluster = cluster.lead(leader, &format!("{round}/{number}"));
        }

        let last = cluster.node(leader).log.last_index();
        cluster = cluster.note(leader, Note::ReadAsked { read: round, kind: ReadKind::ReadIndex });
        cluster = cluster.replicate(leader, 1 - leader, last).commit(leader, last).commit(1 - leader, last);
        cluster = cluster.note(leader, Note::ReadReady { read: round, index: last });
        cluster = [leader, 1 - leader].into_iter().fold(cluster, |mut cluster, node| {
            while cluster.node(node).applied < last {
                cluster = cluster.apply_doing(node, [Effect::Done]);
            }
            cluster.snapshot(node).save_snapshot(node).settle(node).compact(node, last - 3)
        });

        // 2 falls behind and gets the snapshot.
        let facts = cluster.facts(leader);
        cluster = cluster.follows(2, round + 1).persist_hard(2).install(2, facts).settle(2).restart(2);

        for (stamp, record) in cluster.history.drain(..) {
            seen += 1;
            judge.observe(Stamp { number: seen, ..stamp }, &record);
        }
        sizes.push(judge.size());
    }
    (judge, sizes)
}

#[test]
fn memory_is_bounded_if_the_cluster_compacts() {
    let (judge, sizes) = long_run(600);
    assert_eq!(judge.violations(), []);
    assert_eq!(judge.committed_log().last_index(), 12_000);
    assert!(judge.committed_log().base() >= 11_950, "{}", judge.committed_log().base());
    let early = sizes[100..200].iter().max();
    let late = sizes[500..].iter().max();
    assert!(late <= early, "{early:?} things after 200 rounds, {late:?} after 600");
    assert!(late.is_some_and(|size| *size < 2_000), "{late:?}");
}

#[test]
fn checks_are_counted_for_each_property() {
    let (judge, _) = long_run(3);
    let counts: Vec<(Property, u64)> = judge.counts().collect();
    assert_eq!(counts.len(), SAFETY.len());
    let never: Vec<Property> =
        counts.iter().filter(|(_, count)| *count == 0).map(|(property, _)| *property).collect();
    assert_eq!(never, []);
    assert!(counts.contains(&(Property::ElectionSafety, 3)), "{counts:?}");
}

#[test]
fn the_committed_log_grows_with_the_first_commit() {
    let run = run(3).boot_all().elect(0, 1, &[1]).lead(0, "a").lead(0, "b").replicate(0, 1, 2);
    assert_eq!(run.judge().committed_log().last_index(), 0);
    let judge = run.commit(0, 1).crash(0).judge();
    assert_eq!(judge.committed_log().last_index(), 1);
    assert_eq!(judge.committed_log().get(1).map(|entry| (entry.term, entry.committed_in)), Some((1, 1)));
}

/// Returns the judge of a run in which node 0's disk is distrusted from the beginning. With `is_over`, it is
/// trusted again.
fn distrusting(run: &Run, is_over: bool) -> Judge {
    let mut judge = Judge::new(run.nodes());
    judge.allow_data_loss(ProcessId(0), &[Property::Durability]);
    if is_over {
        judge.forbid_data_loss(ProcessId(0));
    }
    for (stamp, record) in &run.history {
        judge.observe(*stamp, record);
    }
    judge
}

#[test]
fn a_distrusted_node_may_find_an_older_state_until_it_is_trusted_again() {
    let begun = run(3).boot_all().term(0, 2).vote(0, 2, 1).persist_hard(0).durable(0).crash(0);
    let older = begun.clone().boot_finding(0, 1, None, 0, Hash64(0), None);
    let broken = |judge: &Judge| judge.violations().iter().any(|it| it.property == Property::Durability);
    let mut judge = distrusting(&older, false);
    assert!(!broken(&judge));
    assert_eq!(judge.take_data_losses(), [ProcessId(0)]);
    assert_eq!(judge.take_data_losses(), []);
    // A node cannot find what its disk never held.
    let other = begun.boot_finding(0, 2, Some(ProcessId(2)), 0, Hash64(0), None);
    assert!(broken(&distrusting(&other, false)));
    assert!(broken(&distrusting(&older, true)));
}

#[test]
fn damage_is_excused_until_the_node_has_reported_what_it_found() {
    let begun = run(3).boot_all().term(0, 2).vote(0, 2, 1).persist_hard(0).durable(0).crash(0);
    let older = |run: Run| run.crash(0).boot_finding(0, 1, None, 0, Hash64(0), None);
    let life = begun.node(0).life + 1;
    let unreported = begun.record(Record::Booted { process: ProcessId(0), life });
    let reported = unreported.clone().boot_finding(0, 2, Some(ProcessId(1)), 0, Hash64(0), None);
    for (begun, is_broken) in [(unreported, false), (reported, true)] {
        let mut judge = begun.judge();
        judge.allow_data_loss(ProcessId(0), &[Property::Durability]);
        judge.forbid_data_loss(ProcessId(0));
        let whole = older(begun.clone());
        let rest = &whole.history[begun.history.len()..];
        for (stamp, record) in rest {
            judge.observe(*stamp, record);
        }
        assert_eq!(judge.violations().iter().any(|it| it.property == Property::Durability), is_broken);
    }
}

#[test]
fn initial_disks_are_found_and_their_snapshots_are_committed() {
    let members = Members::voters(3);
    let facts =
        SnapshotFacts { index: 4, term: 2, log: Hash64(7), state: Hash64(8), members, joint_entry: None };
    let mut disk = DiskState { term: 2, snapshot: Some(Arc::new(facts.clone())), ..Default::default() };
    disk.log.install(&facts);
    let finds = |run: Run, node| run.boot_finding(node, 2, None, 4, Hash64(7), Some(facts.clone()));
    let cluster = finds(finds(run(3), 0), 1).boot(2);
    let mut judge = Judge::new(3);
    judge.begin_with(ProcessId(0), disk.clone());
    judge.begin_with(ProcessId(1), disk);
    for (stamp, record) in &cluster.history {
        judge.observe(*stamp, record);
    }
    assert_eq!(judge.violations(), []);
    assert_eq!(judge.committed_log().last_index(), 4);
    assert_eq!(judge.committed_log().term_at(4), Some(2));
}
