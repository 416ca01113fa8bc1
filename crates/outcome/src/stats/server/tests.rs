//! Checks which faults the records show, and the lines about their sums.

use super::*;
use seaworthy_record::record::{
    Answer, ClientNote, FileAction, FileOperation, ProgramNote, Record, Safeguard, Unsynced,
    UnsyncedOperation,
};
use seaworthy_scenario::Scenario;
use sim_core::disk::tree::Survival;
use sim_core::record::{FaultKind, MarkKind};
use sim_core::{Fault, InFlight, ProcessId};

const NODE: ProcessId = ProcessId(0);

/// Returns the run of five nodes with these records.
fn observed(records: impl IntoIterator<Item = Record>) -> ServerRun {
    let scenario = Scenario::new("five", 5);
    let mut observer = ServerObserver::new(&scenario);
    for record in records {
        observer.observe(sim_core::Stamp { number: 1, at: VirtualTime::from_nanos(1) }, &record);
    }
    observer.conclude(&scenario, Activity::default(), &[])
}

/// Returns the faults that these records show in a cluster that has served.
fn faults(records: &[Record]) -> Vec<String> {
    let served = Record::Noted { process: ProcessId(5), note: ClientNote::Answer(Answer::Done).into() };
    observed([served].into_iter().chain(records.iter().cloned())).activity.faults.into_keys().collect()
}

const fn injected(fault: Fault) -> Record {
    Record::Injected { fault }
}

const fn crashed(operation: Option<u64>) -> Record {
    Record::Crashed { process: NODE, writes_lost: 0, synced_lost: 0, operation }
}

fn mark(kind: MarkKind) -> Record {
    Record::Captioned { kind, text: "a step".into() }
}

#[test]
fn a_kill_a_power_loss_and_an_exit_are_told_apart() {
    let kill = || injected(Fault::Kill { process: NODE });
    let crash = || injected(Fault::Crash { process: NODE });

    assert_eq!(faults(&[kill(), crashed(None)]), ["kill"]);
    assert_eq!(faults(&[kill(), crashed(Some(3))]), ["kill at a file operation"]);
    assert_eq!(faults(&[crash(), crashed(None)]), ["power loss"]);
    assert_eq!(faults(&[crashed(Some(3))]), ["power loss at a file operation"]);

    assert!(faults(&[crashed(None)]).is_empty(), "an exit is no fault");
    assert!(faults(&[kill()]).is_empty(), "the node was down");
    assert!(faults(&[mark(MarkKind::Action), crash()]).is_empty(), "`join` replaces a machine");
    assert!(faults(&[mark(MarkKind::Liveness), kill(), crashed(None)]).is_empty());
}

#[test]
fn a_power_loss_in_the_last_check_counts_only_after_a_disk_error() {
    let crash = || injected(Fault::Crash { process: NODE });
    let announcement = MarkKind::Fault(FaultKind::Crash);
    let one = PowerLosses { count: 1, without_journal: 1, in_last_check: true, ..PowerLosses::default() };

    for last_step in [MarkKind::Action, announcement] {
        let mut records = vec![mark(last_step), mark(MarkKind::Liveness), crash()];
        assert_eq!(observed(records.clone()).power_losses, PowerLosses::default());

        records.extend([mark(announcement), crash(), crash()]);
        assert_eq!(observed(records).power_losses, one);
    }
}

#[test]
fn partitions_differ_by_their_shape_and_pauses_by_their_process() {
    let partition = |group: &[u16]| {
        let groups = vec![group.iter().copied().map(ProcessId).collect()];
        faults(&[injected(Fault::Partition { groups, in_flight: InFlight::Drop })])
    };
    assert_eq!(partition(&[0, 6]), ["partition of one node"]);
    assert_eq!(partition(&[0, 1, 2, 3]), ["partition of one node"]);
    assert_eq!(partition(&[0, 1]), ["other partition"]);

    assert_eq!(faults(&[Record::Paused { process: ProcessId(4) }]), ["paused node"]);
    assert_eq!(faults(&[Record::Paused { process: ProcessId(5) }]), ["paused client"]);
}

#[test]
fn a_fault_before_the_first_answer_is_one_while_the_cluster_forms() {
    let run = observed([Record::Paused { process: NODE }]);
    assert_eq!(Vec::from_iter(run.activity.faults.keys()), ["fault while the cluster forms", "paused node"]);
}

#[test]
fn only_a_tear_between_the_ends_of_a_sector_counts_as_inside_it() {
    let tears_sector = |kept| {
        let action = FileAction::Write { offset: 500, bytes: 100 };
        let operation = FileOperation::new(1, action, "/log");
        let survival = Survival::Torn { bytes: kept, is_padded: true };
        let note = ProgramNote::Unsynced(vec![UnsyncedOperation::new(operation, survival, Unsynced::NoSync)]);
        observed([Record::Noted { process: NODE, note: note.into() }]).power_losses.tears_sector
    };
    assert_eq!([0, 11, 12, 13].map(tears_sector), [false, true, false, true]);
}

#[test]
fn a_loss_that_a_safeguard_of_ext4_prevents_makes_the_disk_harsh() {
    let run = |safeguard| {
        let operation = FileOperation::new(1, FileAction::Write { offset: 0, bytes: 9 }, "/state.new");
        let loss = UnsyncedOperation::new(operation, Survival::Lost, Unsynced::NoSync);
        let note = ProgramNote::Unsynced(vec![UnsyncedOperation { safeguard, ..loss }]);
        observed([Record::Noted { process: NODE, note: note.into() }])
    };
    assert!(!run(None).has_harsh_disk());

    let renamed = run(Some(Safeguard::FlushOnRename));
    assert!(renamed.has_harsh_disk());
    assert_eq!(renamed.power_losses.safeguard, Some(Safeguard::FlushOnRename));

    let zeros = run(Some(Safeguard::DataBeforeSize));
    assert!(zeros.has_harsh_disk() && zeros.power_losses.leaves_zeros);
}

#[test]
fn a_sum_warns_when_fewer_than_half_of_its_calls_were_answered() {
    let run = |called, answered| Activity {
        runs: 1,
        calls: [
            ("Put".into(), CallCounts { runs: 1, calm_runs: 0, called, answered }),
            ("Get".into(), CallCounts::default()),
        ]
        .into(),
        faults: [("kill".into(), 1)].into(),
        ..Activity::default()
    };
    let mut sum = run(10, 5);
    assert_eq!(sum.warning(), None);

    sum.merge(&run(10, 4));
    assert!(sum.warning().unwrap().starts_with("warning: only 45% of the calls"));
    let lines = sum.lines();
    let first = ["calls answered: 9 of 20 (45%): Put 9 of 20", "offered, but never called: Get"];
    assert_eq!(lines[..2], first);
    assert_eq!(lines[2], "runs with each fault: kill 2");
    assert!(lines[3].starts_with("faults in no run: kill at a file operation, power loss, "));

    assert!(sum.is_plausible(2) && !sum.is_plausible(1) && !run(1, 2).is_plausible(1));
}

#[test]
fn a_sum_counts_the_faults_of_each_role_and_shows_a_role_without_any() {
    let roles = ["master", "volume", "filer"].iter().map(|role| role.parse().unwrap()).collect();
    let scenario = Scenario { roles, ..Scenario::new("three", 3) };
    let run = |held_writes: u64| {
        let mut observer = ServerObserver::new(&scenario);
        observer.note_shutdown(ProcessId(1));
        for record in [
            injected(Fault::Kill { process: NODE }),
            crashed(Some(3)),
            injected(Fault::Partition { groups: vec![vec![NODE, ProcessId(2)]], in_flight: InFlight::Drop }),
            injected(Fault::StallDisk { process: ProcessId(1) }),
            mark(MarkKind::Liveness),
            injected(Fault::StallDisk { process: ProcessId(2) }),
        ] {
            observer.observe(sim_core::Stamp { number: 1, at: VirtualTime::from_nanos(1) }, &record);
        }
        observer.conclude(&scenario, Activity::default(), &[0, held_writes]).activity
    };
    let mut sum = run(0);
    sum.merge(&run(1));

    let lines = sum.lines();
    let of_roles = lines.iter().filter_map(|line| line.strip_prefix("runs with faults of the role "));
    let expected = [
        "filer: kill 0, power loss 0, shutdown 0, paused node 0, isolated node 0, disk fault 0",
        "master: kill 2, power loss 0, shutdown 0, paused node 0, isolated node 0, disk fault 0",
        "volume: kill 0, power loss 0, shutdown 2, paused node 0, isolated node 2, disk fault 1",
    ];
    assert_eq!(Vec::from_iter(of_roles), expected);
    assert!(observed([crashed(Some(3))]).activity.faults_by_role.is_empty());
}

#[test]
fn a_disk_that_loses_synced_data_is_harsh_and_one_that_reports_an_error_is_not() {
    for (fault, is_harsh) in [("lying sync", true), ("damaged file", true), ("failed sync", false)] {
        let mut run = ServerRun::default();
        run.activity.faults.insert(fault.to_string(), 1);
        assert_eq!(run.has_harsh_disk(), is_harsh, "{fault}");
    }
}
