//! Stores on openraft 0.9, without a model and with one.

use crate::SCENARIOS;
use crate::map::{Map, Request, keys};
use crate::v0_9::{Types, open_stores};
use seaworthy_for_openraft::v0_9::*;

#[test]
fn node() -> TestNode<Types> {
    stores(async |directory| Ok(open_stores(directory)?)).compare_order().serve()
}

fn requests() -> impl Strategy<Value = Request> {
    (0..6_u8, any::<Option<u8>>()).prop_map(|(key, value)| Request(key, value))
}

proptest! {
    // `PROPTEST_CASES` is meant for the longer searches of `../stores`.
    #![proptest_config(ProptestConfig { cases: 3, ..cases(3) })]

    #[test]
    fn the_stores_survive_random_faults(scenario in cluster(node).search().commands(requests())) {
        check(&scenario)?;
    }
}

/// Is only compiled, because it takes a minute.
fn the_stores_survive_targeted_faults() {
    cluster(node).search().commands(requests()).run_for(std::time::Duration::from_secs(60));
}

#[test]
fn the_scenarios_pass() {
    cluster(node).check_folder(SCENARIOS);
}

#[test]
#[should_panic(expected = "RaftLogStorage::append")]
fn a_scenario_fails_if_the_log_is_not_synced() {
    let server = server(node).environment([("STORE_BUG", "append_not_synced")]);
    let cluster: Builder<Service<NoModel<Request>>> = Cluster::builder().server(server).service();
    cluster.shrink(false).check_folder(format!("{SCENARIOS}/power_loss.json"));
}

#[test]
fn readable_node() -> TestNode<Types> {
    stores(async |directory| Ok(open_stores(directory)?))
        .state(async |machine| Ok(machine.map.clone()))
        .query(async |machine, key: u8| Ok(machine.map.query(&key)))
        .compare_order()
        .serve()
}

fn with_model() -> Builder<Service<Map>> {
    Cluster::builder().server(server(readable_node)).service::<Map>()
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 3, ..cases(3) })]

    #[test]
    fn the_answers_are_right(scenario in with_model().search().commands(requests()).queries(keys())) {
        check(&scenario)?;
    }
}
