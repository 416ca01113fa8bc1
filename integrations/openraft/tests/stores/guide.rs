//! The tests that `docs/applications.md` shows.

use crate::map::{Map, Request, keys};
use crate::v0_9::{Types, open_stores};
use seaworthy_for_openraft::v0_9::*;

#[test]
fn node() -> TestNode<Types> {
    stores(async |directory| Ok(open_stores(directory)?)).serve()
}

fn requests() -> impl Strategy<Value = Request> {
    (0..6_u8, any::<Option<u8>>()).prop_map(|(key, value)| Request(key, value))
}

proptest! {
    #![proptest_config(cases(50))]

    #[test]
    fn the_stores_survive_random_faults(scenario in cluster(node).search().commands(requests())) {
        check(&scenario)?;
    }
}

#[test]
fn the_stores_survive_targeted_faults() {
    cluster(node).search().commands(requests()).run_for(std::time::Duration::from_secs(60));
}

#[test]
fn the_scenarios_pass() {
    cluster(node).check_folder("tests/scenarios");
}

#[test]
fn readable_node() -> TestNode<Types> {
    stores(async |directory| Ok(open_stores(directory)?))
        .state(async |machine| Ok(machine.map.clone()))
        .query(async |machine, key: u8| Ok(machine.map.query(&key)))
        .serve()
}

fn with_model() -> Builder<Service<Map>> {
    Cluster::builder().server(server(readable_node)).service::<Map>()
}

proptest! {
    #![proptest_config(cases(20))]

    #[test]
    fn the_answers_are_right(scenario in with_model().search().commands(requests()).queries(keys())) {
        check(&scenario)?;
    }
}
