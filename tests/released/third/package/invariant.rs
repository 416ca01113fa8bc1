//! A strategy and an invariant of our own: a follower with a bad cable never causes a second leader.

use super::search;
use proptest::prelude::*;
use seaworthy::record::{MessageFacts, Note, Record, Role};
use seaworthy::scenario::{RaftOptions, Seed};
use seaworthy::{Run, Scenario};
use serde_json::json;
use sim_core::{Interest, Observer, RecordKind, Stamp};

/// Draws the outages of one follower.
fn bad_cable() -> impl Strategy<Value = Scenario> {
    (prop::collection::vec(10..900u32, 1..4), any::<u64>().no_shrink()).prop_map(|(outages, seed)| {
        let mut steps = vec![json!({ "until": { "that": "single_leader" } }), json!({ "sleep": "100ms" })];
        for millis in outages {
            steps.extend([json!({ "isolate": "follower 0" }), json!({ "sleep": format!("{millis}ms") })]);
            steps.extend([json!("heal"), json!({ "sleep": "1s" })]);
        }
        let text = json!({ "name": "bad_cable", "nodes": 3, "steps": steps }).to_string();
        Scenario::parse("bad_cable.json", &text).unwrap().seeded(Seed(seed))
    })
}

/// The terms that had a leader.
#[derive(Default)]
struct Leaders(Vec<u64>);

impl Observer<MessageFacts, Note> for Leaders {
    fn interest(&self) -> Interest {
        Interest::of(&[RecordKind::Noted])
    }

    fn observe(&mut self, _: Stamp, record: &Record) {
        if let Record::Noted { note: Note::Role { role: Role::Leader, term, .. }, .. } = record {
            self.0.push(*term);
        }
    }
}

fn keeps_its_leader(mut scenario: Scenario, raft: RaftOptions) -> Result<(), TestCaseError> {
    scenario.raft = raft;
    let mut leaders = Leaders::default();
    let outcome = Run::new(&scenario).observer(&mut leaders).run().unwrap();
    prop_assert!(outcome.verdict.as_expected(), "{:?}", outcome.violation());
    prop_assert_eq!(leaders.0.len(), 1);
    Ok(())
}

#[test]
fn only_the_production_preset_keeps_the_leader() {
    search(16, bad_cable(), |scenario| keeps_its_leader(scenario, RaftOptions::production())).unwrap();
    assert!(search(16, bad_cable(), |scenario| keeps_its_leader(scenario, RaftOptions::default())).is_err());
}
