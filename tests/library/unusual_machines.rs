//! Correct state machines with unusual types and sizes are not accused.
#![expect(clippy::disallowed_types, reason = "users have hash maps")]

use crate::support::{assert_has, failure, runner};
use seaworthy::prelude::*;
use std::collections::HashMap;
use test_host::bulk;

/// A hash map whose snapshots have `PADDING` more bytes.
#[derive(Clone, Debug, Default, PartialEq)]
struct Table<const PADDING: usize>(HashMap<u8, String>);

impl<const PADDING: usize> Machine for Table<PADDING> {
    type Command = HashMap<u8, String>;
    type Query = Option<Option<u8>>;
    type Answer = Option<Option<HashMap<u8, String>>>;

    fn apply(&mut self, rows: &Self::Command) -> Self::Answer {
        self.0.extend(rows.clone());
        Some(None)
    }

    fn query(&self, _: &Self::Query) -> Self::Answer {
        Some(Some(self.0.clone()))
    }

    fn snapshot(&self) -> Vec<u8> {
        [vec![0; PADDING], serde_json::to_vec(&self.0).unwrap()].concat()
    }

    fn restore(snapshot: &[u8]) -> Result<Self, Box<dyn std::error::Error>> {
        Ok(Self(serde_json::from_slice(&snapshot[PADDING..])?))
    }
}

fn assert_passes<const PADDING: usize>(value_bytes: usize) {
    let rows = (0..4_u8, 0..value_bytes)
        .prop_map(|(key, length)| [(key, "x".repeat(length)), (9, "é\n".into())].into());
    let search = Cluster::builder().machine::<Table<PADDING>>().search().commands(rows).queries(Just(None));
    let cases = bulk(30, 1_000);
    if let Err(error) = runner(cases).run(&search.calls(10..=100), |scenario| check(&scenario)) {
        panic!("{error}");
    }
}

#[test]
#[ignore = "slow"]
fn a_machine_with_large_snapshots_passes() {
    assert_passes::<300_000>(5);
}

#[test]
#[ignore = "slow"]
fn a_machine_with_large_commands_passes() {
    assert_passes::<0>(5_000);
}

#[test]
fn hash_maps_give_the_same_run_twice_and_answers_keep_their_type() {
    let run = || {
        let mut cluster =
            Cluster::builder().machine::<Table<0>>().options(|raft| raft.snapshot_after = Some(1)).start();
        let rows: HashMap<u8, String> = (0..20).map(|key| (key, key.to_string())).collect();
        assert_eq!(cluster.call(rows.clone()), Ok(Some(None)));
        assert_eq!(cluster.query(None), Ok(Some(Some(rows.clone()))));
        cluster.send("late", rows);
        cluster.finish()
    };
    assert_eq!(run(), run());
}

#[test]
fn a_call_that_json_would_change_is_refused() {
    let message = failure(|| drop(Cluster::builder().machine::<Table<0>>().start().query(Some(None))));
    assert_has(&message, &["Some(None) is read back from JSON as None"]);
}

#[test]
fn the_cost_of_a_run_counts_the_growth_of_a_state_but_not_its_fixed_part() {
    let mut cluster = Cluster::builder().machine::<Table<10_000>>().start();
    for key in 0..3 {
        cluster.call([(key, "x".repeat(93))].into()).unwrap();
    }
    // Each further row has 100 bytes of JSON.
    assert_eq!(cluster.finish().outcome.run_stats.growth_checked, 100 + 200);
}
