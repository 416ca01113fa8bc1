//! Some random cases have long logs.

use crate::failure_of;
use crate::map::requests;
use proptest::test_runner::{RngSeed, TestRunner};
use seaworthy_for_openraft::v0_9::*;

#[test]
fn the_default_search_finds_a_bug_that_needs_256_entries() {
    let search =
        crate::on_0_9::cluster().bug("index_has_one_byte").shrink(false).search().commands(requests());
    let mut runner = TestRunner::new(ProptestConfig { cases: 50, rng_seed: RngSeed::Fixed(1), ..cases(50) });
    let report = failure_of(|| runner.run(&search, |scenario| check(&scenario)).unwrap());
    assert!(report.contains("RaftLogStorage::"), "{report}");
}
