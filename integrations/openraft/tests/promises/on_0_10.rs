//! Stores on openraft 0.10, with their own snapshot data, a comparison of states, and a model.

use crate::SCENARIOS;
use crate::map::Request;
use crate::v0_10::{Types, open_stores};
use seaworthy_for_openraft::v0_10::*;
use std::collections::BTreeMap;

#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Values(BTreeMap<u8, u8>);

impl ServiceModel for Values {
    type Command = Request;
    type Query = u8;
    type Answer = Option<u8>;

    fn apply(&mut self, Request(key, value): &Request) -> Option<u8> {
        match value {
            Some(value) => self.0.insert(*key, *value),
            None => self.0.remove(key),
        }
    }

    fn query(&self, key: &u8) -> Option<u8> {
        self.0.get(key).copied()
    }
}

#[test]
fn readable_node() -> TestNode<Types> {
    stores(async |directory| Ok(open_stores::<Types>(directory)?))
        .members(|number| (number, openraft_0_10::BasicNode::default()))
        .snapshots(
            async |map| Ok(serde_json::to_vec(&map)?),
            async |bytes| Ok(serde_json::from_slice(&bytes)?),
        )
        .state(async |machine| Ok(machine.map.clone()))
        .query(async |machine, key: u8| Ok(machine.map.query(&key)))
        .serve()
}

fn with_model() -> Builder<Service<Values>> {
    Cluster::builder().server(server(readable_node)).service::<Values>()
}

fn requests() -> impl Strategy<Value = Request> {
    (0..6_u8, any::<Option<u8>>()).prop_map(|(key, value)| Request(key, value))
}

proptest! {
    // `PROPTEST_CASES` is meant for the longer searches of `../stores`.
    #![proptest_config(ProptestConfig { cases: 3, ..cases(3) })]

    #[test]
    fn the_answers_are_right(scenario in with_model().search().commands(requests()).queries(0..6_u8)) {
        check(&scenario)?;
    }
}

#[test]
fn the_scenarios_pass() {
    with_model().check_folder(SCENARIOS);
}
