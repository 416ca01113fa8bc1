//! The bugs of the Raft store that are modelled on Jepsen's analyses, and its legal variants.

use super::Project;
use test_host::{bulk, needs};

pub(super) const INVENTED_VALUE: &str = "no client wrote";

#[test]
#[ignore = "slow"]
fn each_bug_fails_its_scenario_which_passes_without_it() {
    needs!(native_engine);
    let project = Project::raft_store("analyses", "", "");
    for (bug, options, headline) in [
        ("answers_crossed", "", &*format!("a value that {INVENTED_VALUE}")),
        ("no_entry_after_election", "", "The revision of the store went back"),
        ("dirty_read", "", "FAIL linearizability"),
        ("range_at_does_not_wait", "", "a wrong state for a revision"),
        ("range_ends_at_deleted_key", "", "a wrong state for a revision"),
        ("append_answers_zero", "log", "The end of the log went back"),
        ("commit_before_match", "log", "Two entries have the same position"),
        ("election_forgets_duplicates", "log", "One append is in the log twice"),
        ("leader_removes_alone", "members", "The revision of the store went back"),
        ("rejoined_node_keeps_identity", "members", "The revision of the store went back"),
    ] {
        project.switch(bug, options);
        project.ends(&format!("run {bug}.json"), 1, &[headline]);
        project.switch("", options);
        project.ends(&format!("run {bug}.json"), 0, &[]);
    }
}

#[test]
#[ignore = "slow"]
fn the_search_passes_on_each_legal_variant() {
    needs!(native_engine);
    let project = Project::raft_store("variants", "", "");
    for (variants, options) in [
        ("followers_refuse compacts_history read_only_after_disk_error noisy_log", "members"),
        ("reads_lag followers_refuse_writes retries_disk rare_calls", "stale_reads"),
        ("slow_answers leader_extends_leases slow_shutdown busy_waits", ""),
        ("", "log"),
    ] {
        project.switch(variants, options);
        project.ends(&format!("fuzz --seed 1 --runs {}", bulk(1, 500)), 0, &["PASS"]);
    }
}
