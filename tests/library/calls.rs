//! When the calls of a search begin, and how many clients make them.

use crate::queue::{CORRECT, Queue, queue, search_of};
use crate::support::{assert_has, found, runner};
use seaworthy::Run;
use seaworthy::prelude::*;
use seaworthy::record::{Note, Record};
use seaworthy::scenario::{End, Step};
use seaworthy::sim_core::record::MarkKind;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// The calls that have begun in some runs.
#[derive(Debug, Default, PartialEq)]
pub(crate) struct Begun {
    pub(crate) before_healing: u64,
    after_healing: u64,
}

impl Begun {
    pub(crate) fn in_runs_of(scenarios: &[Scenario]) -> Self {
        let mut begun = Self::default();
        for scenario in scenarios {
            let mut records = Vec::new();
            let outcome = Run::new(scenario).observer(&mut records).run().unwrap();
            assert!(outcome.verdict.as_expected(), "{outcome}");

            let mut count = &mut begun.before_healing;
            for (_, record) in &records {
                match record {
                    Record::Captioned { kind: MarkKind::Liveness, .. } => count = &mut begun.after_healing,
                    Record::Noted { note: Note::Call(_), .. } => *count += 1,
                    _ => {}
                }
            }
        }
        begun
    }

    pub(crate) const fn total(&self) -> u64 {
        self.before_healing + self.after_healing
    }
}

pub(crate) fn drawn<M>(search: &Search<M>, count: usize) -> Vec<Scenario> {
    let mut runner = runner(1);
    (0..count).map(|_| search.new_tree(&mut runner).unwrap().0).collect()
}

fn calls(scenario: &Scenario) -> impl Iterator<Item = &seaworthy_scenario::Call> {
    scenario.steps.iter().filter_map(|step| match step {
        Step::Call(call) if call.client.to_string().starts_with("user") => Some(call),
        _ => None,
    })
}

fn clients(scenario: &Scenario) -> usize {
    BTreeSet::from_iter(calls(scenario).map(|call| &call.client)).len()
}

fn search() -> Search<Queue<CORRECT>> {
    search_of(queue())
}

#[test]
fn a_test_that_sets_the_number_of_calls_gets_all_of_them() {
    let scenarios = drawn(&search().calls(60..=60), 3);
    assert!(
        scenarios.iter().all(|it| !matches!(&it.end, End::Live(live) if live.queued_calls_max.is_some()))
    );
    assert!(scenarios.iter().all(|it| calls(it).count() == 60));
}

#[test]
fn the_healing_shortens_a_queue_unless_a_call_in_it_has_an_expected_result() {
    let total = |limit: &str, expect: &str| {
        let call = r#"{ "call": { "get": "k", "wait": false, "within": "5s"EXPECT } }"#;
        let steps =
            format!("{}, {}", [call; 9].join(", ").replace("EXPECT", ""), call.replace("EXPECT", expect));
        let text = format!(
            r#"{{ "name": "queue", "nodes": 3,
                "steps": [{{ "crash": "all" }}, {steps}], "end": {{ "live": {{ {limit} }} }} }}"#
        );

        let scenarios = [Scenario::parse("queue.json", &text).unwrap()];
        let begun = Begun::in_runs_of(&scenarios);
        assert_eq!(begun, Begun::in_runs_of(&scenarios));
        begun.total()
    };

    let all = total("", "");
    assert_eq!(total(r#""queued_calls_max": 2"#, ""), all - 7);
    assert_eq!(total(r#""queued_calls_max": 2"#, r#", "expect": "not_found""#), all);
}

#[test]
#[ignore = "slow"]
fn some_runs_have_dozens_of_clients_unless_the_test_sets_their_number() {
    let search = || search().calls(300..=300);
    let usual = BTreeSet::from_iter(drawn(&search(), 40).iter().map(clients));
    assert!(usual.contains(&1) && usual.last() >= Some(&24), "{usual:?}");

    assert!(drawn(&search().clients(7..=7), 10).iter().all(|scenario| clients(scenario) == 7));
    for (range, text) in [(0..=3, "at least one client"), (1..=201, "from 1 to 200")] {
        assert_has(&found(search().clients(range)), &[text]);
    }
}

/// A counter whose table of retries keeps only eight clients.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Forgetful {
    total: u64,
    sessions: BTreeMap<u64, (u64, u64)>,
}

impl Machine for Forgetful {
    type Command = u8;
    type Query = ();
    type Answer = u64;

    const FILTERS_RETRIES: bool = true;

    fn apply_entry(&mut self, context: ApplyContext, amount: &u8) -> u64 {
        if let Some(&(sequence, answer)) = self.sessions.get(&context.client)
            && context.sequence <= sequence
        {
            return answer;
        }

        let answer = self.apply(amount);
        self.sessions.insert(context.client, (context.sequence, answer));
        if self.sessions.len() > 8 {
            self.sessions.pop_first();
        }
        answer
    }

    fn apply(&mut self, amount: &u8) -> u64 {
        self.total += u64::from(*amount);
        self.total
    }

    fn query(&self, (): &()) -> u64 {
        self.total
    }

    fn snapshot(&self) -> Vec<u8> {
        serde_json::to_vec(self).unwrap()
    }

    fn restore(snapshot: &[u8]) -> Result<Self, Box<dyn std::error::Error>> {
        Ok(serde_json::from_slice(snapshot)?)
    }
}

#[test]
#[ignore = "slow"]
fn the_default_search_finds_a_table_of_retries_that_forgets_the_ninth_client() {
    let search = Cluster::builder().machine::<Forgetful>().shrink(false).search();
    assert_has(&found(search.commands(1..3_u8).queries(Just(()))), &["FAIL exactly_once", "a retry"]);
}
