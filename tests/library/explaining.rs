//! A failure of a user's state machine is explained by its commands and fields.
#![expect(clippy::disallowed_types, reason = "users have hash maps")]

use crate::queue::*;
use crate::replaying::EVENTS;
use crate::support::{assert_has, capsule, failure, found};
use seaworthy::prelude::*;
use std::collections::HashMap;
use std::error::Error;
use std::hash::{BuildHasher, DefaultHasher, Hasher};
use std::sync::atomic::{AtomicU64, Ordering};

const NOT_DETERMINISTIC: &str = "not deterministic";

/// Returns the lines below the heading of the commands, without their indexes.
#[track_caller]
fn commands(message: &str) -> Vec<&str> {
    assert!(!message.contains(EVENTS), "{message}");
    let (_, rest) = message.split_once("the commands in log order:\n").unwrap_or_else(|| panic!("{message}"));
    let lines = rest.lines().take_while(|line| line.starts_with("  "));
    lines.map(|line| line.split_once(": ").map_or_else(|| line.trim(), |(_, command)| command)).collect()
}

/// A counter whose snapshot forgets how often it was changed.
#[derive(Clone, Debug, Default, PartialEq)]
struct Forgetful {
    total: u8,
    changes: u8,
}

impl Machine for Forgetful {
    type Command = u8;
    type Query = ();
    type Answer = u8;

    fn apply(&mut self, amount: &u8) -> u8 {
        self.total += amount;
        self.changes += 1;
        self.total
    }

    fn query(&self, (): &()) -> u8 {
        self.total
    }

    fn snapshot(&self) -> Vec<u8> {
        vec![self.total]
    }

    fn restore(snapshot: &[u8]) -> Result<Self, Box<dyn Error>> {
        Ok(Self { total: snapshot[0], changes: 0 })
    }
}

#[test]
#[ignore = "slow"]
fn a_snapshot_that_forgets_a_field_has_one_command_and_no_retries() {
    let search = Cluster::builder().machine::<Forgetful>().search().commands(Just(2)).queries(Just(()));
    let message = found(search);
    assert_has(&message, &["the field `changes` differs: 1 (taken), 0 (restored)"]);
    assert_eq!(commands(&message), ["2 -> 2"]);

    let reproduction = capsule(&message).reproduction.unwrap();
    assert_eq!(reproduction.scenario.nodes, 1);
    assert!(reproduction.size.events() <= 5, "{message}");
}

/// Gives each hash map another order, as `RandomState` does. But the orders are the same in each run of the
/// test: with unlucky ones, shrinking does not see the bug again.
#[derive(Clone, Debug)]
struct NextOrder(u64);

impl Default for NextOrder {
    fn default() -> Self {
        static MAPS: AtomicU64 = AtomicU64::new(0);
        Self(MAPS.fetch_add(1, Ordering::Relaxed))
    }
}

impl BuildHasher for NextOrder {
    type Hasher = DefaultHasher;

    fn build_hasher(&self) -> DefaultHasher {
        let mut hasher = DefaultHasher::new();
        hasher.write_u64(self.0);
        hasher
    }
}

/// A cache of two keys that evicts the first in the order of its hash map.
#[derive(Clone, Debug, Default, PartialEq)]
struct Cache {
    entries: HashMap<u8, (), NextOrder>,
}

impl Machine for Cache {
    type Command = u8;
    type Query = ();
    type Answer = ();

    fn apply(&mut self, key: &u8) {
        if self.entries.len() == 2 {
            let first = *self.entries.keys().next().unwrap();
            self.entries.remove(&first);
        }
        self.entries.insert(*key, ());
    }

    fn query(&self, (): &()) {}

    fn snapshot(&self) -> Vec<u8> {
        self.entries.keys().copied().collect()
    }

    fn restore(snapshot: &[u8]) -> Result<Self, Box<dyn Error>> {
        Ok(Self { entries: snapshot.iter().map(|key| (*key, ())).collect() })
    }
}

#[test]
#[ignore = "slow"]
fn a_bug_of_hash_order_shrinks_to_two_voters_and_three_commands() {
    let with_learners = |scenario: &mut Scenario| {
        scenario.members =
            serde_json::from_value(json!({ "voters": [0], "learners": [1, 2, 3, 4] })).unwrap();
    };
    let message = failure(|| {
        let mut cluster = Cluster::builder().nodes(5).configure(with_learners).machine::<Cache>().start();
        for key in 0..20 {
            cluster.call(key).unwrap();
        }
    });
    assert_has(
        &message,
        &["the field `entries[", "missing", &format!("cause: your state machine is {NOT_DETERMINISTIC}")],
    );
    assert_eq!(commands(&message).len(), 3, "{message}");

    let shrunk = capsule(&message).reproduction.unwrap().scenario;
    assert_eq!((shrunk.nodes, shrunk.members), (2, None));
}

#[test]
#[ignore = "slow"]
fn a_wrong_answer_names_its_query() {
    let message = found(search_of(queue::<WRONG_LENGTH>()));
    assert_has(&message, &["the answer to the query () at index"]);
    assert_eq!(commands(&message)[3..], ["then the query () -> Some(2)"]);
}

#[test]
#[ignore = "slow"]
fn the_command_that_panics_is_the_last_and_has_no_answer() {
    let message = failure(|| {
        let mut cluster = queue::<PANICS>().start();
        for command in [Command::Pop, Command::Push(4), Command::Push(5), Command::Push(6)] {
            cluster.call(command).unwrap();
        }
    });
    assert_eq!(commands(&message), ["Push(4) -> Some(1)", "Push(5) -> Some(2)", "Push(6)"]);
}

#[test]
#[ignore = "slow"]
fn a_broken_invariant_lists_the_commands_and_only_the_last_of_many() {
    let message = failure(|| {
        let is_short = |view: &View<'_, Queue<CORRECT>>| view.machines().all(|queue| queue.jobs.len() < 16);
        let mut cluster = queue::<CORRECT>().nodes(1).invariant("short", is_short).start();
        for job in 0..16 {
            cluster.call(Command::Push(job)).unwrap();
        }
    });
    let commands = commands(&message);
    assert_has(commands[0], &["3 earlier lines"]);
    assert_eq!(commands[13..], ["Push(15) -> Some(16)"]);
}

#[test]
#[ignore = "slow"]
fn a_field_that_equality_ignores_is_named_with_the_restore_that_lost_it() {
    let message = found(search_of(Cluster::builder().machine::<Queue<COLD_CACHE>>()));
    assert_has(
        &message,
        &[
            "the field `length` differs: ",
            "then node 1 restarts from a snapshot",
            "node 1 before: Queue { jobs: [0], length: 0 }",
        ],
    );
    assert!(!message.contains(NOT_DETERMINISTIC), "{message}");
}

#[test]
fn a_file_in_a_folder_is_explained_by_its_commands_too() {
    let folder = crate::support::folder("forgetful");
    let file = json!({
        "name": "add", "nodes": 3, "test_code": { "machine": true },
        "steps": [{ "call": { "op": { "execute": "5" } } }]
    });
    std::fs::write(folder.join("add.json"), file.to_string()).unwrap();

    let message = failure(|| Cluster::builder().machine::<Forgetful>().check_folder(&folder));
    assert_has(&message, &["the field `changes` differs"]);
    assert_eq!(commands(&message), ["5 -> 5"]);
}

/// Panics at the command of a second session.
#[derive(Clone, Debug, Default, PartialEq)]
struct OneSession(Option<u64>);

impl Machine for OneSession {
    type Command = u8;
    type Query = ();
    type Answer = ();

    const FILTERS_RETRIES: bool = true;

    fn apply_entry(&mut self, context: ApplyContext, _: &u8) {
        assert_eq!(*self.0.get_or_insert(context.client), context.client);
    }

    fn apply(&mut self, _: &u8) {}

    fn query(&self, (): &()) {}

    fn snapshot(&self) -> Vec<u8> {
        serde_json::to_vec(&self.0).unwrap()
    }

    fn restore(snapshot: &[u8]) -> Result<Self, Box<dyn Error>> {
        Ok(Self(serde_json::from_slice(snapshot)?))
    }
}

#[test]
#[ignore = "slow"]
fn a_client_has_the_same_number_in_the_commands_and_in_the_events() {
    let message =
        found(Cluster::builder().machine::<OneSession>().search().commands(0..9_u8).queries(Just(())));
    let page =
        std::fs::read_to_string(crate::support::capsule_path(&message).with_extension("html")).unwrap();

    let listed = commands(&message);
    assert_eq!(listed.len(), 2, "{message}");
    for (number, line) in listed.iter().enumerate() {
        assert!(line.contains(&format!("(client {number}, session ")), "{message}");
        let called = format!("client {number}: starts call ");
        assert!(page.contains(&called), "the report lacks `{called}`");
    }
}
