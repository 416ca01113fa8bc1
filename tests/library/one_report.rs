//! All that a failed test prints: one report, and nothing about the seeds that have passed.
//!
//! The tests in `inner` fail on purpose, but only if a test here starts them with the variable `INNER`.

use crate::map::{LIMIT, Op, map};
use crate::support::{assert_has, failure, in_posix_form, line, paste};
use seaworthy::prelude::*;

mod inner {
    use crate::map::*;
    use prop::collection::vec;
    use seaworthy::prelude::*;

    fn config() -> ProptestConfig {
        cases(if std::env::var_os("INNER").is_some() { 256 } else { 0 })
    }

    fn drive<const BUG: u8>(seed: u64, ops: Vec<Op>) {
        let mut cluster = map::<BUG>().nodes(1).seed(seed).start();
        // A passing run warns that this has no effect.
        cluster.restart(0);
        for op in ops {
            cluster.call(op).unwrap();
        }
        assert!(cluster.query(1).unwrap().unwrap_or(0) < 2_000);
    }

    proptest! {
        #![proptest_config(config())]

        #[test]
        fn assertion(seed in seeds(), ops in vec(ops(), 0..20)) { drive::<CORRECT>(seed, ops) }

        #[test]
        fn violation(seed in seeds(), ops in vec(ops(), 0..20)) { drive::<LIMIT>(seed, ops) }

        #[test]
        fn passing(seed in seeds()) { drive::<CORRECT>(seed, Vec::new()) }

        #[test]
        fn without_seeds(ops in vec(ops(), 0..20)) { drive::<CORRECT>(0, ops) }

        #[test]
        fn violation_without_seeds(ops in vec(ops(), 0..20)) { drive::<LIMIT>(0, ops) }

        #[test]
        fn two_clusters(seed in seeds(), ops in vec(ops(), 0..20)) {
            let _healthy = Cluster::builder().seed(seed).start();
            drive::<LIMIT>(seed, ops)
        }

        #[test]
        fn late_search(scenario in runs::<MERGE>()) { check(&scenario)?; }

        #[test]
        fn search(scenario in runs::<LIMIT>()) { check(&scenario)?; }
    }
}

/// Returns the output of an inner test that fails, with these variables.
#[track_caller]
fn failed(test: &str, variables: &str) -> String {
    let variables = format!("INNER=1 PROPTEST_RNG_SEED=1 RUST_BACKTRACE=0 SEAWORTHY_SHRINK=1 {variables}");
    let (has_passed, output) = paste(&format!("one_report::inner::{test}"), &variables);
    assert!(!has_passed, "{output}");
    in_posix_form(output)
}

/// Does the same for an output that must have exactly one report.
#[track_caller]
fn output(test: &str, variables: &str) -> String {
    let output = failed(test, variables);
    assert_eq!(output.matches("\nreport: ").count(), 1, "{output}");
    output
}

#[test]
#[ignore = "slow"]
fn a_failure_has_one_short_report_for_the_minimal_input_and_its_replay_says_so() {
    for (test, part) in
        [("assertion", "Put(1, 2000)"), ("violation", "Put(0, 1001)"), ("late_search", "installs a snapshot")]
    {
        let first = output(test, "");
        assert_has(&first, &[part]);
        let (_, captured) = first.split_once("running 1 test").unwrap();
        assert!(captured.lines().count() < 55, "{first}");
        assert_eq!(captured.matches("seed 0x").count(), 1, "{first}");
        assert!(!first.contains("test result: ok") && !first.contains("reproduced"), "{first}");

        assert_has(&output(test, line(&first, "replay: ")), &[part, "reproduced the failure"]);
    }
}

#[test]
#[ignore = "slow"]
fn a_test_that_does_not_draw_its_seed_reports_its_first_failure() {
    assert_has(&output("without_seeds", ""), &["the commands in log order:"]);

    // proptest prints the report of the minimal input too.
    let output = failed("violation_without_seeds", "");
    assert_eq!(output.matches("\nreport: ").count(), 2, "{output}");
    assert_eq!(output.matches("make `seeds()` its first argument").count(), 1, "{output}");
    assert_has(&output, &["again: FAIL no_panic: "]);
}

#[test]
#[ignore = "slow"]
fn a_healthy_cluster_does_not_replace_the_report_of_one_that_has_failed() {
    assert_has(&output("two_clusters", ""), &["\nFAIL no_panic", "Put(0, 1001)", "\ncapsule: "]);
}

#[test]
#[should_panic(expected = "FAIL no_panic")]
#[ignore = "slow"]
fn the_panic_of_a_property_test_names_the_property() {
    proptest!(cases(1), |(seed in seeds())| {
        map::<LIMIT>().nodes(1).seed(seed).shrink(false).start().call(Op::Put(0, 2_000)).unwrap();
    });
}

#[test]
#[ignore = "slow"]
fn the_verdict_and_the_replay_line_come_before_the_shrink() {
    for test in ["search", "violation"] {
        // Only what is printed past the harness comes before its first line.
        let output = output(test, "");
        let (early, late) = output.split_once("running 1 test").unwrap();
        assert_has(early, &["shrinks", "\nFAIL no_panic", "\nreplay: SEAWORTHY_SEED=0x"]);
        assert_eq!(line(early, "replay: "), line(late, "replay: "));
    }
}

#[test]
fn a_test_that_passes_still_prints_its_warnings() {
    let (has_passed, output) = paste("one_report::inner::passing", "PROPTEST_CASES=2");
    assert!(has_passed, "{output}");
    assert_eq!(output.matches("`restart` had no effect").count(), 1, "{output}");
}

#[test]
fn a_wait_for_an_entry_of_an_earlier_term_names_the_option() {
    let message = failure(|| {
        let mut cluster = Cluster::new(3);
        cluster.put("x", "1").unwrap();
        cluster.crash("all");
        cluster.restart("all");
        cluster.wait_until(|view| view.node(0).value("x").is_some());
    });
    assert_has(&message, &["`noop_on_election`"]);
}
