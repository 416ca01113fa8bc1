//! Random sequences of operations, as a careful operator does them while clients work.

use super::{RESTORE_ALL, checked_in_full, get, put};
use sim_core::RandomStream;
use test_host::bulk;

const SETTLE: &str = r#"{ "sleep": "700ms" }, { "until": { "that": "single_leader" } }"#;

/// Returns the steps that add empty nodes to a forced cluster.
pub(super) fn join(nodes: impl IntoIterator<Item = u64>) -> String {
    let add = |node| {
        format!(
            r#"{{ "restart": {node} }}, {{ "change": {{ "changes": "+{node}", "expect": "accepted" }} }},
            {{ "sleep": "500ms" }}"#
        )
    };
    format!("{SETTLE}, {}", Vec::from_iter(nodes.into_iter().map(add)).join(", "))
}

/// Draws operations, and knows the cluster that they leave.
struct Operator {
    draws: RandomStream,
    voters: Vec<u64>,
    spares: Vec<u64>,
    has_lost_a_write: bool,
}

impl Operator {
    /// Returns the steps of one operation. The key "k" has the same value after them as before.
    fn operation(&mut self) -> String {
        let position = self.draws.index(self.voters.len());
        let node = self.voters[position];
        let others = Vec::from_iter(self.voters.iter().copied().filter(|other| *other != node));
        let force = format!(r#"{{ "force_new_cluster": {node} }}, {}"#, join(others));
        let outdated = format!(r#"{{ "backup": "all" }}, {}"#, put("lost"));

        match self.draws.below(8) {
            0 => format!(
                r#"{{ "restart_with": {{ "nodes": {node}, "raft": {{ "entries_per_append": 2 }} }} }}"#
            ),
            1 => r#"{ "hand_over": { "among": "all" } }"#.to_string(),
            2 => {
                let steps = ["shutdown", "backup", "wipe", "restore", "restart"];
                steps.map(|step| format!(r#"{{ "{step}": {node} }}"#)).join(", ")
            }
            3 => format!(r#""stop_clients", {SETTLE}, {force}, "start_clients""#),
            4 => {
                self.has_lost_a_write = true;
                format!(r#"{outdated}, {{ "crash": "all" }}, {{ "restore": {node} }}, {force}"#)
            }
            5 => {
                self.has_lost_a_write = true;
                let voters = format!(r#""restart": {:?}"#, self.voters);
                format!("{outdated}, {}", RESTORE_ALL.replace(r#""restart": "all""#, &voters))
            }
            6 if !self.spares.is_empty() => {
                let new = self.spares.remove(0);
                self.voters[position] = new;
                format!(r#"{{ "replace": {{ "node": {node}, "with": {new} }} }}"#)
            }
            _ => format!(r#"{{ "replace": {node} }}"#),
        }
    }
}

/// Returns the fields of a scenario, and whether it goes back to an old backup.
fn drawn(seed: u64) -> (String, bool) {
    let mut draws = RandomStream::new(seed, "operator", 0);
    let count = draws.between(3, 5);
    let voters = Vec::from_iter(0..count);
    let cluster = format!(
        r#""nodes": {}, "members": {{ "voters": {voters:?} }},
        "raft": {{ "preset": "production", "snapshot_after": {}, "snapshot_keep": {} }},
        "workload": {{ "clients": 3, "operations": 200, "keys": 2, "think": ["1ms", "200ms"] }}"#,
        count + 2,
        draws.pick(&[5, 30, 1_000]),
        draws.pick(&[0, 10]),
    );

    let mut operator = Operator { draws, voters, spares: vec![count, count + 1], has_lost_a_write: false };
    let mut steps = Vec::new();
    for round in 0..operator.draws.between(2, 6) {
        let value = round.to_string();
        steps.extend([put(&value), SETTLE.to_string(), operator.operation(), get(&value)]);
    }
    (format!(r#"{cluster}, "steps": [{}]"#, steps.join(", ")), operator.has_lost_a_write)
}

#[test]
#[ignore = "slow"]
fn operations_by_the_book_neither_fail_nor_waive_and_only_old_backups_lose_writes() {
    for seed in 0..bulk(100, 5_000) {
        let (fields, has_lost_a_write) = drawn(seed);
        let lost = checked_in_full(&fields, seed).lost_entry().map(|lost| lost.was_acknowledged);
        assert_eq!(lost, has_lost_a_write.then_some(true), "seed {seed}: {fields}");
    }
}

#[test]
fn operations_give_the_same_run_twice() {
    for seed in 0..4 {
        let (fields, _) = drawn(seed);
        assert_eq!(checked_in_full(&fields, seed), checked_in_full(&fields, seed));
    }
}
