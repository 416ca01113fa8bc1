//! What the report of a server's failure says, and what that of a pass does.

use super::Project;
use crate::support::{program, text};
use serde_json::{Value, json};
use test_host::{assert_omits, needs};

const MILDER: &str = "milder disk";

/// Keys with which the store syncs, unless its setting says otherwise.
const WITH_SETTING: &str = "arguments = ['serve', '/data', '{{ settings.sync }}']\nversion = '1.2'\n\
    settings = { sync = ['on', 'off'] }\nelection_timeout = ['100ms', '200ms']";

/// A write, and then a power loss.
const POWER_LOSS: &str = r#""steps": [{ "call": { "put": { "key": "a", "value": "1" }, "expect": "ok" } },
    { "crash": { "nodes": 0, "keep": "lose" } }, { "restart": 0 }]"#;

impl Project {
    /// Runs a command with `--format json`, and returns its document.
    pub(super) fn json(&self, arguments: &str) -> Value {
        let mut command = program();
        command.current_dir(self.path()).args(arguments.split(' ')).args(["--format", "json"]);
        let output = command.output().expect("the program starts");
        serde_json::from_str(&text(&output.stdout)).expect("it prints JSON")
    }
}

#[test]
#[ignore = "slow"]
fn a_failure_names_its_server_its_settings_its_steps_and_a_disk_like_ext4() {
    needs!(native_engine);
    let project = Project::new("conditions", WITH_SETTING);
    project.write_scenario(&format!(r#""program": {{ "settings": {{ "sync": "off" }} }}, {POWER_LOSS}"#));
    let server = "server: store 1.2 on 1 node settings: sync=off (default on)";
    let mild = "disk: power is lost with an ordered journal and whole sectors, as on ext4 and XFS";

    project.ends("run story.json", 1, &[server, "crash node 0", "without an ordered journal: harsher than"]);
    let output = project.ends("fuzz story.json --seed 1 --runs 1", 1, &[server, "crash node 0", mild]);
    assert!(!output.contains(MILDER), "{output}");
    assert!(
        output.contains("; 1 run; faults: ") && output.contains("; harsh disk: not needed; "),
        "{output}"
    );
    project.ends("explain --quick", 0, &[server, mild]);

    let explained = &project.json("explain --quick")["server"];
    assert_eq!(explained["settings"], json!({ "sync": "off" }));
    assert_eq!(explained["power_losses"], json!({ "count": 1, "without_journal": 0, "tears_sector": false }));
}

#[test]
#[ignore = "slow"]
fn a_failure_names_the_choices_that_save_idle_time() {
    needs!(native_engine);
    let project = Project::new("thrifty-conditions", WITH_SETTING);
    let program = r#"{ "settings": { "sync": "off" }, "poll_interval": "5ms", "one_core": true }"#;
    project.write_scenario(&format!(r#""program": {program}, {POWER_LOSS}"#));

    project.ends("run story.json", 1, &["only polls sleeps for at least 5ms", "may use only one core"]);

    let explained = &project.json("explain story.json --quick")["server"];
    assert_eq!(explained["poll_interval_ns"], 5_000_000);
    assert_eq!(explained["one_core"], true);
}

#[test]
#[ignore = "slow"]
fn a_file_that_ends_in_zeros_is_not_said_to_be_like_ext4() {
    needs!(native_engine);
    let project = Project::new("zeros", WITH_SETTING);
    let steps = POWER_LOSS.replace(r#""lose""#, r#""prefix", "journal": "ordered", "torn": true"#);
    project.write_scenario(&format!(r#""program": {{ "settings": {{ "sync": "off" }} }}, {steps}"#));

    let has_zeros = |run: &String| project.json(run).to_string().contains(r#""leaves_zeros":true"#);
    let run = (0..40).map(|seed| format!("run story.json --seed {seed}")).find(has_zeros).unwrap();
    project.ends(&run, 1, &["a file grows without its data: that may be harsher"]);
}

#[test]
#[ignore = "slow"]
fn a_failure_that_an_ordered_journal_hides_has_the_counts_of_both_disks() {
    needs!(native_engine);
    // With a journal, the sync of the log also stores the earlier creation of the marker.
    let project = Project::new("harsh", "program = './start'\nfolders = ['store']\narguments = []");
    project.write_program(
        "start",
        "#!/bin/sh\n[ -s /data/log ] && [ ! -e /marker ] && exit 1\n: > /marker\nexec store serve /data on\n",
    );
    project.write_scenario(POWER_LOSS);

    let trial =
        &format!("{MILDER}: of 6 seeds, 6 failed in this way on its own disk, and 0 with an ordered journal");
    let facts = ["(no `version` is configured)", "harsher than ext4 and XFS", trial, "no proof"];
    let output = project.ends("fuzz story.json --seed 1 --runs 1", 1, &facts);
    assert!(output.contains("; harsh disk: probably needed; "), "{output}");
    project.ends("explain --quick", 0, &facts);

    let reproduction = &project.json("fuzz story.json --seed 1 --runs 1")["runs"][0]["capsule"]["story"];
    assert_eq!(
        reproduction["milder_disk"],
        json!({ "seeds": 6, "failures_on_own_disk": 6, "other_failures": 0 })
    );
    assert_eq!(reproduction["server"]["power_losses"]["without_journal"], 1);
}

#[test]
#[ignore = "slow"]
fn a_search_goes_on_after_a_failure_and_says_what_sets_its_runs_apart() {
    needs!(native_engine);
    let project = Project::new("kinds", WITH_SETTING);
    let search = "fuzz --seeds 0..32 --no-capsule";
    let all = project.json(&format!("{search} --max-fail 32"));
    assert_eq!(all["runs_done"], 32);
    assert!(all["failed"].as_u64() > Some(2), "{all}");

    let features = all["failures"][0]["in_common"].as_array().unwrap();
    let mut names = Vec::from_iter(features.iter().map(|it| it["feature"].as_str().unwrap()));
    names.retain(|name| *name == "the setting `sync=off`");
    assert_eq!(names.len(), 1, "{features:?}");

    assert_eq!(project.json(search)["failures"], all["failures"]);
    assert_eq!(project.json(&format!("{search} --max-fail 1"))["failed"], 1);

    // The option counts runs, although they are of one kind.
    assert!(project.json(&format!("{search} --max-fail 2"))["runs_done"].as_u64() < Some(24));
}

#[test]
#[ignore = "slow"]
fn the_overview_has_the_worst_kind_first_also_after_a_merge() {
    needs!(native_engine);
    let project = Project::new("overview", "arguments = ['serve', '/data', 'off']");
    // The failed step has the shorter run, so the report describes it first.
    let wrong = r#""steps": [{ "call": { "get": { "key": "a" }, "expect": { "value": "1" } } }]"#;
    project.write_scenario(&format!(r#""steps": [{{ "choose": [{{ {wrong} }}, {{ {POWER_LOSS} }}] }}]"#));
    let overview = |command: &str| {
        let output = project.ends(&format!("{command} --no-shrink"), 1, &[]);
        let rest = output.split_once("overview, the worst first:\n").unwrap().1;
        Vec::from_iter(rest.lines().take(2).map(str::to_string))
    };

    let rows = overview("fuzz story.json --seeds 0..8 --max-fail 8 --results all");
    assert!(rows[0].starts_with("  lost data: ") && rows[1].starts_with("  failed check: "), "{rows:?}");
    assert!(rows[0].contains("power loss; harsh disk: may be needed; .seaworthy/"), "{rows:?}");
    assert!(rows[1].contains("faults before shrinking: none; harsh disk: not needed"), "{rows:?}");
    assert_eq!(overview("merge all --scenario story.json"), rows);
}

#[test]
#[ignore = "slow"]
fn a_failure_needs_no_harsh_disk_if_its_power_loss_loses_nothing() {
    needs!(native_engine);
    let project = Project::new("intact", "");
    project.write_scenario(
        r#""steps": [{ "sleep": "40s" }, { "crash": 0 }, { "restart": 0 }, { "sleep": "1s" },
            { "call": { "get": { "key": "a" }, "expect": { "value": "1" } } }]"#,
    );
    let texts = ["without an ordered journal", "shrinking: power loss; harsh disk: not needed"];
    project.ends("fuzz story.json --seed 1 --runs 1 --no-shrink", 1, &texts);
}

#[test]
#[ignore = "slow"]
fn a_run_without_a_verdict_hides_no_failure() {
    needs!(native_engine);
    let project = Project::new("unverified", &WITH_SETTING.replace("'on'", "'invalid'"));
    let facts =
        ["FAIL linearizability", "NO VERDICT", "cannot simulate node 0", "of 16 runs and", "trials failed"];
    project.ends("fuzz --seed 1 --runs 16 --no-capsule", 1, &facts);
}

#[test]
#[ignore = "slow"]
fn a_pass_says_what_ran_and_merges_with_results_that_do_not() {
    needs!(native_engine);
    let project = Project::new("worth", "");
    project.write_scenario(POWER_LOSS);
    let facts = [
        "calls answered: 8 of 8 (100%): Put 8 of 8",
        "offered, but never called: Get",
        "not offered by the client: CompareAndSwap, Delete, Watch, State, Leader, Range, RangeAt, WatchFrom, \
         Transact, Lease, Permit, Administer, Join, Remove, Deduplicates, ValueMax",
        "runs with each fault: power loss 8 faults in no run: kill, ",
        "stalled a thread",
    ];
    let output = project.ends("fuzz story.json --seed 1 --runs 8 -v --results all.ndjson", 0, &facts);
    assert_omits(&output, &["warning"]);

    let results = std::fs::read_to_string(project.path().join("all.ndjson")).unwrap();
    let mut lines = Vec::from_iter(results.lines().map(|line| line.parse::<Value>().unwrap()));
    let last = lines.last_mut().unwrap()["chunk"]["tally"].as_object_mut().unwrap();
    assert!(last.remove("activity").is_some());
    project.write("older.ndjson", &String::from_iter(lines.iter().map(|line| format!("{line}\n"))));
    project.ends("merge older.ndjson", 0, &["PASS 8 runs", "Put 4 of 4", "leave out 4 of the runs"]);
}

#[test]
#[ignore = "slow"]
fn a_pass_with_few_answers_warns_even_if_it_is_quiet() {
    needs!(native_engine);
    let project = Project::new("unanswered", "");
    project.write_scenario(
        r#""workload": { "clients": 1, "operations": 9 }, "steps": [{ "kill": 0 }, { "sleep": "30s" }]"#,
    );
    project.ends("fuzz story.json --seed 1 --runs 1 --quiet", 0, &["warning: only 0% of the calls"]);
}
