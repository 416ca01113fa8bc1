//! Linearizability checks: every method against the definition, and the program on files.

mod brute_force;
mod cli;
mod compare;
mod equality;
mod fits_nowhere;
mod formats;
mod history_file;
mod initial;
mod jepsen_verdicts;
mod orders;
mod random;
mod texts;

use compare::{Source, Tally, compare, compare_long};
use test_host::bulk;

/// Compares the histories with these numbers, and checks that enough of them are interesting.
fn compare_all(indices: core::ops::Range<u64>, source: Source) {
    let count = indices.end - indices.start;
    let mut tally = Tally::default();
    for index in indices {
        compare(index, source, &mut tally);
    }
    assert!(tally.linearizable > count / 10 && tally.not > count / 10, "{tally:?}");
    assert!(tally.by_zones[0] > count / 10 && tally.by_zones[1] > count / 2, "{tally:?}");
    assert!(tally.certified > count / 2, "{tally:?}");
    for count_of_kind in [tally.unknown, tally.mismatches, tally.deletes, tally.appends] {
        assert!(count_of_kind > count / 6, "{tally:?}");
    }
}

#[test]
#[ignore = "slow"]
fn every_method_agrees_with_the_definition_on_random_histories() {
    compare_all(0..bulk(10_000, 250_000), Source::Memory);
}

#[test]
#[ignore = "slow"]
fn every_method_agrees_with_the_definition_on_more_random_histories() {
    compare_all(250_000..bulk(260_000, 500_000), Source::Memory);
}

#[test]
#[ignore = "slow"]
fn every_method_agrees_with_the_definition_on_random_files() {
    compare_all(500_000..bulk(503_000, 550_000), Source::File);
}

#[test]
#[ignore = "slow"]
fn the_methods_agree_with_each_other_on_long_histories() {
    let mut decided = 0;
    let mut zones = 0;
    let mut linearizable = 0;
    for (applied, truth) in (0..1_000).filter_map(compare_long) {
        decided += 1;
        zones += u32::from(applied);
        linearizable += u32::from(truth);
    }
    assert!(decided > 900 && zones > 500, "{decided} {zones}");
    assert!((300..800).contains(&linearizable), "{linearizable}");
}
