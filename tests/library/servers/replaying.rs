//! The replay line of a search, after its server has changed.

use super::server;
use crate::support::{assert_has, line, paste, runner};
use seaworthy::prelude::*;
use seaworthy::scenario::Step;
use seaworthy_scenario::document;
use test_host::needs;

const SEARCH: &str = "servers::replaying::the_server_survives_a_power_loss";

#[test]
#[ignore = "slow"]
fn the_server_survives_a_power_loss() {
    needs!(native_engine);
    let steps = r#"[{ "sleep": "300ms" }, { "crash": { "nodes": 0, "keep": "lose" } }, { "restart": 0 }]"#;
    let steps: Vec<Step> = document(steps).unwrap();
    let server =
        if std::env::var_os("WITHOUT_PROGRAM").is_some() { server().program("./missing") } else { server() };
    let mut builder = Cluster::builder().server(server).configure(move |it| it.steps.clone_from(&steps));
    let mut cases = 2;
    if std::env::var_os("WITH_BUGS").is_some() {
        builder = builder.bug("no_sync");
        cases = 50;
    }

    let twice = |scenario| check(&scenario).and_then(|()| check(&scenario));
    if let Err(error) = runner(cases).run(&builder.search(), twice) {
        panic!("{error}");
    }
}

#[test]
#[ignore = "slow"]
fn a_summary_counts_each_run_once() {
    needs!(native_engine);
    assert_has(&paste(SEARCH, "").1, &["2 runs on store@local"]);
    assert_has(&paste(SEARCH, "SEAWORTHY_SEED=1").1, &["1 run on store@local", "does not show a fix"]);
}

#[test]
#[ignore = "slow"]
fn the_line_of_a_fixed_server_tries_further_seeds() {
    needs!(native_engine);
    let (_, failed) = paste(SEARCH, "WITH_BUGS=1");
    let (has_passed, printed) = paste(SEARCH, line(&failed, "replay: "));
    assert!(has_passed, "{printed}");
    assert_has(&printed, &["gives another run", "also passes with 20 further seeds", "1 run on store@local"]);
}

#[test]
#[ignore = "slow"]
fn stored_files_replace_a_server_that_this_machine_lacks() {
    needs!(native_engine);
    let (_, failed) = paste(SEARCH, "WITH_BUGS=1 SEAWORTHY_SHRINK=0 SEAWORTHY_STORE_FILES=1");
    let files = line(&failed, "stored files: ").rsplit(' ').next().unwrap();
    let elsewhere = |files: &str, label| {
        let command = line(&failed, label);
        paste(SEARCH, &format!("WITH_BUGS=1 WITHOUT_PROGRAM=1 SEAWORTHY_SHRINK=0 {files} {command}")).1
    };

    assert_has(&elsewhere("", "replay: "), &["cannot read missing"]);
    assert_has(&elsewhere(files, "replay: "), &["running the stored server", "the digest is the same"]);
    assert_has(&elsewhere(files, "explain: "), &["this is the recorded run"]);
}
