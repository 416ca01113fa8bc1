//! A scenario file whose step does nothing in every run fails its test.

use crate::support::{assert_has, capsule, failure, folder};
use seaworthy::prelude::*;
use std::fs;
use std::path::PathBuf;

const NEVER: &str = r#"[{ "restart": 0 }]"#;

/// Its `restart` has an effect with one seed in three.
const SOMETIMES: &str = r#"[{ "crash": "random" }, { "restart": 0 }]"#;

/// Writes a scenario with further fields into a new folder. Returns its path.
fn file(name: &str, fields: &str, steps: &str) -> PathBuf {
    let path = folder(name).join("a.json");
    fs::write(&path, format!(r#"{{ "name": "a", "nodes": 3, {fields} "steps": {steps} }}"#)).unwrap();
    path
}

/// Returns the key for a seed with which the `restart` of [`SOMETIMES`] does nothing.
fn idle_seed() -> String {
    let scenario = Scenario::read(file("idle_seed", "", SOMETIMES)).unwrap();
    let is_idle =
        |seed: &u64| !seaworthy::Run::new(&scenario).seed(*seed).run().unwrap().idle_steps().is_empty();
    format!(r#""seed": {},"#, (0..20).find(is_idle).unwrap())
}

#[test]
#[ignore = "slow"]
fn a_file_fails_until_it_lists_its_idle_step() {
    let path = file("idle_never", "", NEVER);
    let parts =
        ["steps[0] did nothing in each of 100 runs", "a.json:1: ", r#""may_do_nothing": ["restart"]"#];
    assert_has(&failure(|| Cluster::builder().check_folder(&path)), &parts);
    assert_has(&check(&Scenario::read(&path).unwrap()).unwrap_err().to_string(), &parts);

    let path = file("idle_never", r#""may_do_nothing": ["restart"],"#, NEVER);
    Cluster::builder().check_folder(&path);
    check(&Scenario::read(&path).unwrap()).unwrap();
}

#[test]
#[ignore = "slow"]
fn further_seeds_clear_a_step_or_report_their_own_failure() {
    let seed = idle_seed();
    let path = file("idle_sometimes", &seed, SOMETIMES);
    Cluster::builder().check_folder(&path);
    check(&Scenario::read(&path).unwrap()).unwrap();

    let steps = SOMETIMES.replace(']', r#", { "assert": { "up": { "equals": 2 } } }]"#);
    let path = file("idle_sometimes", &seed, &steps);
    let of_check = check(&Scenario::read(&path).unwrap()).unwrap_err().to_string();
    for message in [failure(|| Cluster::builder().check_folder(&path)), of_check] {
        assert_has(&message, &["this further seed was tried", "FAIL expectation"]);
        assert!(capsule(&message).seed.0 >= 0x1_0000);
    }
}

#[test]
fn steps_that_a_test_has_changed_may_do_nothing() {
    let mut scenario = Scenario::read(file("idle_changed", "", NEVER)).unwrap();
    scenario.steps.push(scenario.steps[0].clone());
    check(&scenario).unwrap();
}

#[test]
fn a_copy_of_an_example_may_have_idle_steps() {
    let example = include_str!("../../scenarios/etcd/forget_leader.json");
    let folder = folder("idle_example");
    let copy = example.replace(r#""may_do_nothing": ["forget_leader"],"#, "");
    assert_ne!(copy, example);
    fs::write(folder.join("copy.json"), copy).unwrap();
    Cluster::builder().check_folder(&folder);
}
