//! Tests of the steps of overlaps, of their places, and of the order in which the planner tries them.

use super::checksums::records_of;
use super::learning::{file, observed, printed};
use super::with_operations;
use crate::servers::tests::offering_everything;
use crate::trials::actions::Action;
use crate::trials::overlaps::Work;
use crate::trials::points::Pieces;
use crate::trials::{InjectionPoints, Reach, Share, Trial, TrialContext, TrialError, TrialPlanner, survey};
use crate::{FaultKind, Scope, within_model};
use seaworthy_node::Declaration;
use seaworthy_record::record::FileAction;
use seaworthy_scenario::{Seed, Step, Target};
use std::collections::BTreeSet;

/// Returns the steps of an overlap from its hold on. It holds node 1 at a rename in the first operation.
fn steps_of(action: &str, round: u64) -> Vec<Step> {
    let (node, drawn) = with_operations();
    let trial: Trial = format!("operations+overlap:{action},{round},5,1,1,2,rename,/new,").parse().unwrap();
    trial.scenario(drawn, &node).unwrap().steps.split_off(trial.shared_steps())
}

#[test]
fn each_piece_of_work_runs_between_the_hold_and_its_release() {
    let holds = [
        ("thread", "stall", "release_threads"),
        ("disk", "hold_writes", "release_writes"),
        ("link", "hold", "release"),
    ];
    let works: [(&str, &[&str]); 7] = [
        ("writes", &["start_clients"]),
        ("election", &["cut"]),
        ("short_catch_up", &["cut", "start_clients", "reset_connections", "join"]),
        ("long_catch_up", &["cut", "start_clients", "reset_connections", "join"]),
        ("restart", &["restart"]),
        ("membership", &["administer", "administer"]),
        ("administer:compact", &["administer"]),
    ];

    for (held, hold, release) in holds {
        for (work, expected) in works {
            let verbs = Vec::from_iter(steps_of(&format!("{held}:{work}"), 0).iter().map(Step::verb));
            let end = verbs.iter().position(|verb| *verb == release).unwrap();
            let mut meanwhile = verbs[1..end].iter();
            assert_eq!(verbs[0], hold);
            assert!(expected.iter().all(|verb| meanwhile.any(|it| it == verb)), "{work}: {verbs:?}");
            assert!(!verbs[..end].contains(&"heal"), "{work}: {verbs:?}");
            assert!(verbs.ends_with(&["await_service", "kill", "restart", "sleep"]), "{work}: {verbs:?}");
        }
    }
}

#[test]
fn the_first_overlap_uses_the_held_node_and_no_overlap_restarts_or_removes_it_meanwhile() {
    let subjects = |work: &str, round| {
        let steps = steps_of(&format!("thread:{work}"), round);
        let meanwhile = steps.into_iter().take_while(|step| step.verb() != "release_threads");
        Vec::from_iter(meanwhile.filter_map(|step| match step {
            Step::Administer(it) => Some(it.node),
            Step::Kill(it) => Some(it.nodes),
            Step::Crash(it) => Some(it.nodes),
            _ => None,
        }))
    };

    let held = Target::node(1);
    assert_eq!(subjects("administer:compact", 0), [Target::node(1)]);
    assert!((1..20).any(|round| !subjects("administer:compact", round).contains(&held)));
    for (work, round) in ["restart", "membership"].into_iter().cycle().zip(0..20) {
        let subjects = subjects(work, round);
        assert!(!subjects.is_empty() && !subjects.contains(&held), "{work} {round}");
    }
}

#[test]
fn an_overlap_needs_its_work_its_peers_and_for_a_thread_a_file_operation() {
    let node = offering_everything();
    let fits = |voters, word: &str| {
        let drawn = Scope { nodes: Some(vec![voters]), ..Scope::default() }.draw(1, Some(&node)).unwrap();
        format!("restart+overlap:{word},0,1,0,0").parse::<Trial>()?.scenario(drawn, &node).map(drop)
    };

    assert_eq!([fits(3, "disk:election"), fits(3, "link:restart"), fits(1, "disk:writes")], [Ok(()); 3]);
    for (voters, word) in
        [(3, "thread:writes"), (3, "disk:administer:other"), (1, "disk:election"), (1, "disk:restart")]
    {
        assert_eq!(fits(voters, word), Err(TrialError::DoesNotFit), "{word}");
    }
    for word in ["disk", "disk:", "disk:administer:", "fan:writes"] {
        assert_eq!(fits(3, word), Err(TrialError::Malformed), "{word}");
    }
}

#[test]
fn the_places_of_a_piece_are_its_last_rename_its_middle_sync_its_first_sync_and_its_start() {
    let (node, drawn) = with_operations();
    let trial: Trial = "operations".parse().unwrap();
    let scenario = trial.scenario(drawn, &node).unwrap();
    let phases = trial.phases(&scenario, &node);
    let worker = phases[0].node.unwrap();
    let step = phases[0].steps.end - 1;

    let rename = || file(worker, FileAction::Rename("/b".into()), "/a");
    let sync = || file(worker, FileAction::Sync, "/a");
    let records = [printed(worker, "begins"), sync(), rename(), sync(), rename(), sync()];
    let records = Vec::from_iter((10..).step_by(10).zip(records).map(|(nanos, it)| (step, nanos, it)));
    let offsets = |may_be_parent| {
        let (points, _) =
            observed(&scenario, &records, |run| survey::survey(run, &trial, &phases, may_be_parent));
        Vec::from_iter(
            points.pieces.parents(&phases[0].work).concat().iter().map(|it| it.place.offset.nanos()),
        )
    };
    assert_eq!(offsets(true), [49, 39, 19, 10]);
    assert!(offsets(false).is_empty());
}

/// Plans waves of chunks. Returns each trial with the name of its injection point, and what is known then.
fn planned(node: &Declaration, waves: u64, lanes: u64) -> (Vec<(Seed, Trial, String)>, InjectionPoints) {
    let scope = &Scope { nodes: Some(vec![3]), ..Scope::default() };
    let draw = &|seed| scope.draw(seed, Some(node)).unwrap();
    let parent = within_model(draw(1));
    let random_run = observed(&parent, &records_of(&parent), TrialPlanner::points_of);

    let mut known = InjectionPoints::default();
    let mut trials = Vec::new();
    for wave in 0..waves {
        let before = known.clone();
        for index in 0..lanes {
            let lane = Share { index, count: lanes };
            let shard = Share { index: 0, count: 1 };
            let chunk = wave * lanes + index;
            let context = TrialContext { node, draw, scope, seed: 1, chunk, known: &before, lane, shard };
            let mut planner = TrialPlanner::default();
            planner.add_random_run(&InjectionPoints { random_cost: 20_000, ..random_run.clone() });

            while let Some(next) = planner.next(&context) {
                trials.push((next.scenario.seed, next.trial, planner.next_point().unwrap_or_default()));
                observed(&next.scenario, &records_of(&next.scenario), |run| planner.add_trial(run, &context));
                // A resumed campaign reads the planner from its results.
                planner = serde_json::from_value(serde_json::json!(planner)).unwrap();
            }
            known.merge(planner.learned());
        }
    }
    (trials, known)
}

#[test]
#[ignore = "slow"]
fn each_pair_is_tried_before_one_is_repeated_and_no_two_lanes_make_the_same_overlap() {
    let node = offering_everything();
    for (waves, lanes) in [(12, 1), (8, 3)] {
        let (trials, known) = planned(&node, waves, lanes);
        let mut rounds = Vec::new();
        let mut distinct = BTreeSet::new();
        for (seed, trial, point) in &trials {
            let Some(injection) = trial.injections.last() else { continue };
            if let Action::Overlap(_, other) = &injection.action {
                assert!(distinct.insert((*seed, trial.to_string())), "{trial}");
                let held = point.rsplit("within ").next().unwrap().trim_start_matches("the start of ");
                rounds.push((injection.round, (held, other)));
            } else {
                assert!(Action::faults(injection.place.visit.is_some()).contains(&injection.action));
            }
        }

        let first = rounds.iter().take_while(|(round, _)| *round == 0).map(|(_, pair)| pair);
        assert_eq!(BTreeSet::from_iter(first).len(), 7 * 7, "{lanes} lanes");
        assert!(rounds.last().unwrap().0 > 0);
        assert_eq!(Reach::of(&[&known]).untried_overlaps, []);
        assert_eq!(trials, planned(&node, waves, lanes).0);
    }
}

#[test]
#[ignore = "slow"]
fn each_kind_of_trial_gets_its_share_also_in_wide_waves_and_an_eighth_get_the_full_check() {
    for (waves, lanes) in [(12, 1), (5, 20)] {
        let (trials, known) = planned(&offering_everything(), waves, lanes);
        let costs = [known.discovery_cost, known.targeted_cost, known.overlap_cost];
        let percent = costs.map(|it| 100 * it / known.trial_cost());
        let is_near = percent.iter().zip([12, 37, 50]).all(|(share, expected)| share.abs_diff(expected) < 6);
        assert!(is_near, "{lanes} lanes: {percent:?}");

        let full = trials.iter().filter(|(_, trial, _)| !trial.has_brief_end).count();
        assert!((8..18).contains(&(100 * full / trials.len())), "{full} of {}", trials.len());
    }
}

#[test]
fn an_overlap_without_cuts_fits_a_scope_without_partitions() {
    let (node, drawn) = with_operations();
    let scope = Scope { faults: Some(vec![FaultKind::Disks, FaultKind::Crashes]), ..Scope::default() };
    for (work, expected) in [("writes", true), ("election", false)] {
        let trial: Trial = format!("lag+overlap:disk:{work},0,5,1,1").parse().unwrap();
        assert_eq!(scope.admits(&trial.scenario(drawn.clone(), &node).unwrap()), expected, "{work}");
    }
}

#[test]
fn the_reach_lists_the_pairs_that_were_not_tried_or_only_skipped() {
    let mut pieces = Pieces::default();
    let operation = Work::Operation("pack\u{1b}".into());
    let works = [Work::Writes, Work::Restart, operation.clone()];
    pieces.add_parent(&operation, Vec::new());
    for (other, is_made) in works.iter().zip([true, false, false]) {
        pieces.count(Work::Writes, other, true);
        pieces.count(Work::Restart, other, is_made);
    }

    let reach = Reach::of(&[&InjectionPoints { pieces, ..InjectionPoints::default() }]);
    let escaped = seaworthy_record::text::escaped("`pack\u{1b}`");
    let expected = [
        "overlaps: 4 of 9 pairs of work tried".to_string(),
        format!("  not tried: holding {escaped}"),
        format!("  not tried: holding a restart during a restart, {escaped}"),
    ];
    assert_eq!(reach.lines(2, "")[1..4], expected);
    assert_eq!(reach.lines(1, "")[3], "  and 1 more line");
    assert_eq!(Reach::of(&[&InjectionPoints::default()]).overlap_summary(), None);
}
