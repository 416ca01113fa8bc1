//! A store on openraft 0.9 with ten bugs, which a model wrote after public reports and without reading the
//! search. With `--nocapture`, the tests print the first case that each bug fails.

mod application;
mod bugs;
mod log;
mod machine;

use application::{Request, Types, open_stores, requests};
use proptest::test_runner::{RngSeed, TestRunner};
use seaworthy_for_openraft::v0_9::*;
use std::cell::Cell;

/// The number of cases in the guide's test.
const CASES: u32 = 50;

#[test]
fn node() -> TestNode<Types> {
    stores(async |directory| Ok(open_stores(directory)?)).state(async |machine| Ok(machine.state())).serve()
}

/// Returns the number of the first case that fails with a bug, and the first lines of its report.
fn first_failure(bug: &str) -> Option<(u32, String)> {
    let chosen = "{% for name in bugs if bugs[name] %}{{ name }}{% endfor %}";
    let server = server(node).bugs([(bug, "A bug of the store.")]).environment([("STORE_BUG", chosen)]);
    let cluster = Cluster::builder().server(server).service::<NoModel<Request>>();
    let search = cluster.bug(bug).shrink(false).search();
    let config = ProptestConfig { cases: CASES, rng_seed: RngSeed::Fixed(1), ..cases(CASES) };

    let begun = Cell::new(0);
    let result = TestRunner::new(config).run(&search.commands(requests()), |scenario| {
        begun.set(begun.get() + 1);
        check(&scenario)
    });
    let report = result.err()?.to_string();
    assert!(report.contains("FAIL "), "{bug}: {report}");
    Some((begun.get(), Vec::from_iter(report.lines().take(4)).join("\n")))
}

#[test]
fn the_test_of_the_guide_finds_each_bug() {
    let missed = bugs::NAMES.into_iter().filter(|bug| {
        let Some((case, report)) = first_failure(bug) else { return true };
        println!("{bug} fails case {case}: {report}\n");
        false
    });
    assert_eq!(Vec::from_iter(missed), [""; 0]);
}

proptest! {
    #![proptest_config(cases(CASES))]

    #[test]
    fn the_correct_store_passes(scenario in cluster(node).search().commands(requests())) {
        check(&scenario)?;
    }
}
