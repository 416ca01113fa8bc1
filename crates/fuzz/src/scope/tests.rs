//! Checks scopes against what their runs do.

use super::*;
use crate::walk::for_each_step;
use crate::{LIMITS, draw_by, draw_for, within_model};
use seaworthy_node::{Feature, Program};
use seaworthy_outcome::Outcome;
use seaworthy_record::record::{Cause, MESSAGE_KINDS, Note, Record};
use seaworthy_runner::{Done, Run};
use seaworthy_scenario::{RestartWith, Step};
use sim_core::{ClockChange, DropReason, Fault, Ratio, Stamp, VirtualTime};
use std::collections::BTreeSet;

const MS: fn(u64) -> Span = Span::from_millis;

/// Changes that set options to fixed values.
const CHANGES: &[fn(&mut RaftOptions)] = &[
    |raft| *raft = RaftOptions::production(),
    |raft| *raft = RaftOptions::default(),
    |raft| raft.pre_vote = true,
    |raft| raft.check_quorum = false,
    |raft| raft.lease_reads = true,
    |raft| raft.clock_drift_max = Ratio::ZERO,
    |raft| raft.clock_drift_max = Ratio::from_percent(45),
    |raft| raft.election_timeout = (Span::from_micros(500), MS(1)),
    |raft| raft.election_timeout = (MS(10), MS(20)),
    |raft| raft.election_timeout = (MS(60_000), MS(120_000)),
    |raft| raft.election_timeout = (MS(150), MS(155)),
    |raft| raft.election_timeout = (MS(100), MS(3_000)),
    |raft| raft.heartbeat = MS(75),
    |raft| raft.heartbeat = MS(5),
    |raft| raft.batch_delay = MS(60),
    |raft| raft.entries_per_append = 1,
    |raft| raft.in_flight_messages = 1,
    |raft| raft.snapshot_after = Some(1),
    |raft| raft.snapshot_after = None,
    |raft| raft.snapshot_chunk = 8,
    |raft| raft.sessions_max = 1,
    |raft| raft.unapplied_entries = Some(1),
    |raft| raft.uncommitted_bytes = Some(1),
    |raft| raft.apply_delay = Some(sim_core::Latency::Constant(MS(100))),
];

struct ObservedRun {
    nodes: usize,
    outcome: Outcome,
    records: Vec<(Stamp, Record)>,
    steps: Vec<Done>,
}

/// Runs the scenario of a seed, which must be valid and pass.
fn observe(scope: &Scope, seed: u64) -> ObservedRun {
    let scenario = scope.draw(seed, None).unwrap();
    assert_eq!(scenario.check(), Ok(()), "seed {seed} of {scope:?}");

    let mut records = Vec::new();
    let mut steps = Vec::new();
    let outcome = Run::new(&scenario).limits(LIMITS).observer(&mut records).log(&mut steps).run().unwrap();
    assert!(outcome.verdict.as_expected(), "seed {seed} of {scope:?}: {:?}", outcome.violation());

    ObservedRun { nodes: scenario.nodes.into(), outcome, records, steps }
}

fn with_options(change: fn(&mut RaftOptions)) -> Scope {
    Scope { options: Some(Arc::new(change)), ..Scope::default() }
}

fn with_faults(kinds: &[FaultKind]) -> Scope {
    Scope { faults: Some(kinds.to_vec()), ..Scope::default() }
}

fn with_nodes(sizes: &[u16]) -> Scope {
    Scope { nodes: Some(sizes.to_vec()), ..Scope::default() }
}

/// Draws a scope with one of `CHANGES`, and some of the other limits.
fn varied(seed: u64) -> Scope {
    let mut stream = stream_for(seed, "test");
    let mut scope = with_options(CHANGES[usize::try_from(seed).unwrap() % CHANGES.len()]);

    let mut kinds = Vec::new();
    for kind in FaultKind::ALL {
        if stream.coin() {
            kinds.push(kind);
        }
    }
    if kinds.contains(&FaultKind::DataLoss) {
        kinds.push(FaultKind::Crashes);
    }

    let timeout = scope.draw(seed, None).unwrap().raft.election_timeout.0;
    scope.faults = stream.coin().then_some(kinds);
    scope.nodes = stream.coin().then(|| vec![1, 2, 3, 4, 6, 9]);
    scope.command_bytes_max = stream.coin().then(|| stream.below(100));
    scope.duration_max = stream.coin().then(|| timeout.times(stream.between(2, 8)));
    scope
}

fn kind_of(record: &Record, nodes: usize) -> Option<FaultKind> {
    let kind = match record {
        Record::Dropped { reason: DropReason::Cut | DropReason::CutInFlight, .. } => FaultKind::Partitions,
        Record::Dropped { reason: DropReason::Loss | DropReason::Corrupt | DropReason::Ordered, .. }
        | Record::Duplicated { .. } => FaultKind::Messages,
        Record::Crashed { .. } => FaultKind::Crashes,
        Record::Noted { note: Note::Members { members, .. }, .. }
            if (1..nodes).contains(&members.voters.len()) =>
        {
            FaultKind::Membership
        }
        Record::Paused { .. } => FaultKind::Pauses,
        Record::WriteFailed { .. } | Record::OperationFailed { .. } => FaultKind::Disks,
        Record::Injected { fault } => match fault {
            Fault::Hold { .. } | Fault::Clog { .. } => FaultKind::Partitions,
            Fault::HoldPending { .. } | Fault::Shuffle { .. } => FaultKind::Messages,
            Fault::StallDisk { .. } | Fault::FlipBits { .. } | Fault::Misdirect { .. } => FaultKind::Disks,
            Fault::SetClock { clock, .. } if *clock != (ClockChange::Drift { ppm: 0 }) => FaultKind::Clocks,
            Fault::Redirect { .. } => FaultKind::Operations,
            Fault::SetHonesty { .. } | Fault::LoseFile { .. } => FaultKind::DataLoss,
            _ => return None,
        },
        _ => return None,
    };

    Some(kind)
}

/// Returns the kinds of fault that occurred in a run.
fn kinds_in(run: &ObservedRun) -> BTreeSet<FaultKind> {
    let ending = run.outcome.ending.map_or(u64::MAX, |stamp| stamp.number);
    let mut kinds = BTreeSet::new();

    for (stamp, record) in &run.records {
        let stops_outsider = matches!(record, Record::Crashed { process, .. }
            if stamp.number > ending && was_outsider(run, *process));
        kinds.extend(if stops_outsider { Some(FaultKind::Membership) } else { kind_of(record, run.nodes) });
    }
    for done in &run.steps {
        if done.after.number < ending {
            kinds.extend(fault_kinds::of_step(&done.step));
        }
    }

    // A shutdown consists of a handover, a pause and a crash.
    if run
        .records
        .iter()
        .any(|(_, record)| matches!(record, Record::Captioned { text, .. } if text.contains("shut")))
    {
        kinds.remove(&FaultKind::Operations);
        kinds.remove(&FaultKind::Pauses);
    }

    if run.outcome.causes().iter().any(|(cause, _)| *cause != Cause::Leases) {
        kinds.insert(FaultKind::DataLoss);
    }

    kinds
}

/// Returns whether a node reported a configuration without `node`.
fn was_outsider(run: &ObservedRun, node: sim_core::ProcessId) -> bool {
    run.records.iter().any(|(_, record)| {
        matches!(record, Record::Noted { note: Note::Members { members, .. }, .. } if !members.contains(node))
    })
}

#[test]
#[ignore = "slow"]
fn a_scope_that_excludes_nothing_draws_what_fuzz_draws() {
    let node = Declaration::new("some", "1");

    for strategy in Strategy::ALL {
        let default = Scope { strategy, ..Scope::default() };
        let all_faults = Scope { strategy, ..with_faults(&FaultKind::ALL) };

        for seed in 0..40 {
            assert_eq!(default.draw(seed, None), Ok(within_model(draw_by(strategy, seed))));
            assert_eq!(default.draw(seed, Some(&node)), Ok(within_model(draw_for(strategy, seed, &node))));
            assert_eq!(all_faults.draw(seed, None), Ok(draw_by(strategy, seed)));
        }
    }
}

#[test]
#[ignore = "slow"]
fn the_correct_node_passes_in_varied_scopes() {
    for seed in 0..300 {
        observe(&varied(seed), seed);
    }
}

#[test]
#[ignore = "slow"]
fn a_narrowed_scenario_is_reproducible_and_survives_its_file_and_its_search() {
    for seed in 0..100 {
        let scope = varied(seed);
        let scenario = scope.draw(seed, None).unwrap();

        assert_eq!(scope.draw(seed, None).unwrap(), scenario);
        assert_eq!(Scenario::parse("drawn.json", &scenario.to_json()).unwrap(), scenario);
        assert_eq!(scope.explored(seed, scenario.clone()), scenario);
    }
}

#[test]
#[ignore = "slow"]
fn exactly_the_allowed_kinds_of_fault_occur() {
    let mut lists = vec![BTreeSet::new()];
    for kind in FaultKind::ALL {
        let mut alone = BTreeSet::from([kind]);
        let mut others = &BTreeSet::from(FaultKind::ALL) - &alone;

        if kind == FaultKind::DataLoss {
            alone.insert(FaultKind::Crashes);
        }
        if kind == FaultKind::Crashes {
            others.remove(&FaultKind::DataLoss);
        }
        lists.extend([alone, others]);
    }

    for allowed in lists {
        let mut scope = with_faults(&Vec::from_iter(allowed.clone()));
        let mut seen = BTreeSet::new();

        for seed in 0..60 {
            // The rare faults and drills are those of `operations`.
            scope.strategy = if seed % 2 == 0 { Strategy::Portfolio } else { Strategy::Operations };

            let kinds = kinds_in(&observe(&scope, seed));
            assert!(kinds.is_subset(&allowed), "seed {seed}: {:?} with {allowed:?}", &kinds - &allowed);
            seen.extend(kinds);
        }

        assert_eq!(seen, allowed);
    }
}

#[test]
#[ignore = "slow"]
fn options_hold_on_every_node_and_after_every_restart() {
    for change in CHANGES {
        let scope = Scope { strategy: Strategy::Operations, ..with_options(*change) };

        for seed in 0..60 {
            let mut scenario = scope.draw(seed, None).unwrap();
            let mut all: Vec<RaftOptions> =
                (0..scenario.nodes).map(|node| scenario.options_of(node)).collect();
            for_each_step(&mut scenario.steps, |step| {
                if let Step::RestartWith(RestartWith { raft: Some(own), .. }) = step {
                    all.push(scenario.raft.with(own));
                }
            });

            for options in all {
                let mut again = options.clone();
                change(&mut again);
                assert_eq!(again, options, "seed {seed}");
            }
        }
    }
}

#[test]
#[ignore = "slow"]
fn nodes_ask_for_pre_votes_only_if_the_scope_lets_them() {
    let is_pre_vote = |(_, record): &(Stamp, Record)| match record {
        Record::Sent { id, .. } => MESSAGE_KINDS.get(usize::from(id.kind)) == Some(&"PreVote"),
        _ => false,
    };
    let runs_with_pre_votes = |scope: Scope| {
        // A removed node asks for pre-votes whatever its options are.
        let faults = Some(vec![FaultKind::Partitions, FaultKind::Crashes, FaultKind::Operations]);
        let scope = Scope { faults, nodes: Some(vec![3]), ..scope };
        (0..50).filter(|seed| observe(&scope, *seed).records.iter().any(is_pre_vote)).count()
    };

    assert_eq!(runs_with_pre_votes(with_options(|raft| raft.pre_vote = false)), 0);
    assert_eq!(runs_with_pre_votes(with_options(|raft| raft.pre_vote = true)), 50);
}

#[test]
fn a_lower_limit_of_drift_holds_also_without_leases() {
    let drifts = |scope: &Scope| {
        let mut found = 0;
        for seed in 0..300 {
            let mut scenario = scope.draw(seed, None).unwrap();
            let mut all = Vec::from_iter(scenario.clocks.values().map(|clock| clock.drift));
            for_each_step(&mut scenario.steps, |step| {
                if let Step::SetClock(clock) = step {
                    all.push(clock.drift);
                }
            });
            found += all.into_iter().flatten().filter(|drift| drift.ppm() != 0).count();
        }
        found
    };

    assert!(drifts(&with_options(|raft| raft.lease_reads = false)) > 0);
    let steady = with_options(|raft| {
        raft.lease_reads = false;
        raft.clock_drift_max = Ratio::ZERO;
    });
    assert_eq!(drifts(&steady), 0);
}

#[test]
#[ignore = "slow"]
fn clocks_stay_within_what_the_leases_of_a_scope_allow() {
    let scope = with_options(|raft| {
        raft.lease_reads = true;
        raft.clock_drift_max = Ratio::from_ppm(500);
    });

    for seed in 0..100 {
        let causes = observe(&scope, seed).outcome.causes();
        assert!(causes.iter().all(|(cause, _)| *cause != Cause::Leases), "seed {seed}: {causes:?}");
    }
}

#[test]
#[ignore = "slow"]
fn every_strategy_runs_the_given_cluster_sizes() {
    for strategy in Strategy::ALL {
        let scope = Scope { strategy, ..with_nodes(&[6, 9]) };
        let recovered = |(_, record): (Stamp, Record)| match record {
            Record::Noted { process, note: Note::Recovered { .. } } => Some(process),
            _ => None,
        };

        let mut sizes = BTreeSet::new();
        for seed in 0..6 {
            let nodes: BTreeSet<_> =
                observe(&scope, seed).records.into_iter().filter_map(recovered).collect();
            sizes.insert(nodes.len());
        }

        assert_eq!(sizes, BTreeSet::from([6, 9]), "{strategy}");
    }
}

#[test]
#[ignore = "slow"]
fn commands_are_padded_up_to_the_limit() {
    let padding = |done: Done| match done.step {
        Step::Propose(propose) => propose.bytes,
        _ => None,
    };

    let mut largest = None;
    for strategy in [Strategy::Sizes, Strategy::Crashes, Strategy::Operations] {
        let scope = Scope { strategy, command_bytes_max: Some(100), ..Scope::default() };
        let steps = (0..40).flat_map(|seed| observe(&scope, seed).steps);
        largest = largest.max(steps.filter_map(padding).max());
    }

    assert_eq!(largest, Some(100));
}

#[test]
#[ignore = "slow"]
fn the_steps_end_at_about_the_longest_duration() {
    let scope = Scope { duration_max: Some(MS(400)), ..Scope::default() };
    let endings = (0..100).filter_map(|seed| observe(&scope, seed).outcome.ending);
    let longest = endings.map(|stamp| stamp.at.since(VirtualTime::ZERO)).max().unwrap();

    assert!((MS(400)..MS(500)).contains(&longest), "{longest}");
}

#[test]
fn scenarios_for_a_program_are_narrowed_too() {
    let node =
        Declaration::new("some", "1").with_features([Feature::PreVote]).with_program(Program::default());
    let scope = Scope {
        nodes: Some(vec![1, 4]),
        faults: Some(vec![FaultKind::Crashes]),
        ..with_options(|raft| raft.pre_vote = true)
    };

    for seed in 0..40 {
        let scenario = scope.draw(seed, Some(&node)).unwrap();

        assert!(scenario.raft.pre_vote);
        assert!([1, 4].contains(&scenario.nodes));
        for_each_step(&mut scenario.steps.clone(), |step| assert!(!matches!(step, Step::Isolate(_))));
    }
}

#[test]
#[ignore = "slow"]
fn an_impossible_scope_names_the_cause() {
    let leases_alone = with_options(|raft| {
        raft.lease_reads = true;
        raft.check_quorum = false;
    });
    let cases = [
        (with_nodes(&[]), "no cluster size"),
        (with_nodes(&[3, 0]), "0 nodes"),
        (with_nodes(&[256]), "256 nodes"),
        (with_faults(&[FaultKind::DataLoss]), "`Crashes`"),
        (Scope { strategy: Strategy::Aimed, ..with_faults(&[]) }, "`Messages`"),
        (Scope { strategy: Strategy::Crashes, ..with_nodes(&[2]) }, "3 nodes"),
        (Scope { duration_max: Some(Span::ZERO), ..Scope::default() }, "duration"),
        (with_options(|raft| raft.heartbeat = MS(200)), "heartbeat"),
        (with_options(|raft| raft.snapshot_chunk = 0), "snapshot_chunk"),
        (with_options(|raft| raft.election_timeout = (Span::ZERO, Span::ZERO)), "election_timeout"),
        (with_options(|raft| raft.election_timeout = (MS(150), MS(150))), "a range"),
        (leases_alone, "`check_quorum`"),
    ];

    for (scope, cause) in cases {
        let error = scope.draw(1, None).unwrap_err().to_string();
        assert!(error.contains(cause), "{error}");
    }

    let node = Declaration::new("some", "1");
    let error = with_options(|raft| raft.pre_vote = true).draw(1, Some(&node)).unwrap_err();
    assert_eq!(error.to_string(), "some cannot follow these options: `pre_vote`");
}
