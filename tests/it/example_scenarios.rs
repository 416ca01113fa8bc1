//! The example scenarios: each gives the expected result and digests, and the table in their README is
//! current.

use crate::support::{assert_current, can_run, example_scenarios, root};
use seaworthy_failure::fingerprint::Fingerprint;
use seaworthy_runner::Run;
use seaworthy_scenario::Expect;
use test_host::bulk;

/// The number of seeds whose digests are committed.
const COMMITTED_SEEDS: usize = 3;

/// Another process wrote `example_digests.txt`, so this also shows that runs are reproducible.
/// `tests/wasm/check.mjs` reads the file too. A digest of an unchanged scenario may change only together with
/// `SIM_VERSION`.
#[test]
#[ignore = "slow"]
fn every_scenario_gives_the_expected_result_and_the_committed_digests() {
    let mut lines = String::new();
    for (path, scenario) in example_scenarios().into_iter().filter(|(_, scenario)| can_run(scenario)) {
        let path = path.to_string_lossy().replace('\\', "/");
        let scenario = seaworthy_scenario::Scenario { check_steps: true, ..scenario };
        let digest = |seed| {
            let outcome = Run::unchecked(&scenario).seed(seed).run().expect("the build has the bug");
            assert!(outcome.verdict.as_expected(), "{path} with seed {seed}: {:?}", outcome.violations);
            assert_eq!(outcome.idle_steps(), [], "{path} with seed {seed}");
            format!("{:016x}", outcome.digest)
        };
        let digests: Vec<String> = (0..bulk(3, 10)).map(digest).collect();
        lines += &format!("{path} {}\n", digests[..COMMITTED_SEEDS].join(" "));
    }
    if cfg!(feature = "mutations") {
        assert_current("tests/it/example_digests.txt", &lines);
    }
}

#[test]
#[ignore = "slow"]
fn runs_are_reproducible_and_depend_on_the_seed() {
    let examples = example_scenarios().into_iter().filter(|(_, scenario)| can_run(scenario));
    for (path, scenario) in examples.step_by(bulk(10, 1)) {
        let fingerprint = |seed| {
            Fingerprint::of(&Run::unchecked(&scenario).seed(seed).run().expect("the build has the bug"))
        };
        let first = fingerprint(3);
        assert_eq!(first, fingerprint(3), "{}", path.display());
        assert_ne!(first, fingerprint(4), "{}: the seed changes nothing", path.display());
    }
}

#[test]
#[ignore = "slow"]
fn observers_do_not_change_the_digest() {
    let examples = example_scenarios().into_iter().filter(|(_, scenario)| can_run(scenario));
    for (path, scenario) in examples.step_by(bulk(5, 1)) {
        let alone = Run::unchecked(&scenario).seed(1).run().expect("the build has the bug");
        let mut records = Vec::new();
        let observed =
            Run::unchecked(&scenario).seed(1).observer(&mut records).run().expect("the build has the bug");
        assert_eq!(alone, observed, "{}", path.display());
        assert_eq!(records.len() as u64, alone.records);
    }
}

#[test]
fn names_are_unique_and_match_the_files() {
    let mut names = Vec::new();
    for (path, scenario) in example_scenarios() {
        let stem = path.file_stem().expect("files have names").to_string_lossy().into_owned();
        assert!(scenario.name.ends_with(&stem), "{}: the name is {}", path.display(), scenario.name);
        assert!(!scenario.shows.is_empty(), "{}: `shows` is empty", path.display());
        names.push(scenario.name);
    }
    let count = names.len();
    names.sort();
    names.dedup();
    assert_eq!(names.len(), count, "two scenarios have the same name");
}

/// `scenarios/README.md` has a row `| file | shows | verdict |` for each file, and no other.
#[test]
fn the_table_of_scenarios_is_current() {
    let mut expected = String::from("| file | shows | verdict |\n|---|---|---|\n");
    for (path, scenario) in example_scenarios() {
        let verdict = match scenario.expect {
            Expect::Pass => "passes".to_string(),
            Expect::Violation(property) => format!("violates {property}"),
        };
        let path = path.to_string_lossy().replace('\\', "/");
        expected.push_str(&format!("| [{path}]({path}) | {} | {verdict} |\n", scenario.shows));
    }
    let readme = std::fs::read_to_string(root().join("scenarios/README.md")).expect("the file is readable");
    let begin = readme.find("| file |").expect("there is a table");
    assert_current("scenarios/README.md", &format!("{}{expected}", &readme[..begin]));
}
