//! Tests of the dense scenarios.

use super::draw;
use seaworthy_record::record::Role;
use seaworthy_scenario::{Core, End, Predicate, Step};
use std::collections::BTreeSet;

#[test]
fn requests_go_to_nodes_in_every_role_and_some_runs_heal_only_a_quorum() {
    let mut asked = BTreeSet::new();
    let mut quorums = 0;
    for scenario in (0..100).map(|seed| draw(seed, None)) {
        quorums += u32::from(matches!(&scenario.end, End::Live(live) if live.core != Core::All));
        for step in &scenario.steps {
            if let Step::If(it) = step
                && let Predicate::Role(role) = &it.that
            {
                asked.insert(format!("{} {:?}", it.then[0].verb(), role.is));
            }
        }
    }

    for role in [Role::Follower, Role::Candidate, Role::Leader] {
        assert!(asked.contains(&format!("transfer {role:?}")) && asked.contains(&format!("change {role:?}")));
    }
    assert!(asked.contains("read Leader") && (10..40).contains(&quorums), "{asked:?} {quorums}");
}

#[test]
fn a_request_is_repeated_once_it_has_timed_out() {
    let has_retries = |seed: &u64| {
        let scenario = draw(*seed, None);
        let mut now = 0;
        let mut transfers = Vec::new();
        for step in &scenario.steps {
            match step {
                Step::Sleep(seaworthy_scenario::Sleep::For(span)) => now += span.nanos(),
                Step::If(it) if matches!(it.then[0], Step::Transfer(_)) => transfers.push((now, step)),
                _ => {}
            }
        }

        let timeout = scenario.raft.election_timeout.0.nanos();
        let is_retry = |pair: &[(u64, &Step)]| {
            pair[0].1 == pair[1].1 && (timeout..=timeout * 3 / 2).contains(&(pair[1].0 - pair[0].0))
        };
        transfers.windows(3).any(|three| three.windows(2).all(is_retry))
    };
    assert!((0..200).filter(has_retries).count() >= 20);
}
