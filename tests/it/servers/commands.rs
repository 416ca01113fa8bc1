//! The commands for failures and campaigns work on a native server.

use super::Project;
use test_host::{assert_omits, needs};

/// Returns a project whose store loses a write in its scenario, after three steps that do not matter.
fn careless(name: &str) -> Project {
    let project = Project::new(name, "arguments = ['serve', '/data', 'off']");
    project.write_scenario(
        r#""steps": [{ "sleep": "5ms" }, { "pause": 0 }, { "resume": 0 },
            { "call": { "put": { "key": "a", "value": "1" }, "expect": "ok" } },
            { "crash": { "nodes": 0, "keep": "lose" } }, { "restart": 0 }]"#,
    );
    project
}

#[test]
#[ignore = "slow"]
fn a_failure_is_shrunk_explained_and_debugged() {
    needs!(native_engine);
    let project = careless("shrunk");
    let output = project.ends("fuzz story.json --seed 1 --runs 1", 1, &["minimal reproduction: 3 steps"]);
    let capsule = output.lines().find_map(|line| line.strip_prefix("capsule: ")).unwrap();

    let facts = ["node 0 crashes", "writes 248 bytes to /data/log", "serving 0 records"];
    let explanation = project.ends(&format!("explain {capsule} --quick"), 0, &facts);
    assert_omits(&explanation, &["pause"]);

    let (_, session) = project.debug(capsule, "goto end\ngoroutines 0\n");
    assert!(session.contains("waits in `accept`"), "{session}");
}

#[test]
#[ignore = "slow"]
fn the_shards_of_a_campaign_have_the_results_of_the_whole() {
    needs!(native_engine);
    let project = careless("shards");
    let search = "fuzz story.json --seed 1 --runs 8 --max-fail 9 --no-capsule";
    project.ends(&format!("{search} --results whole.ndjson"), 1, &["8 of 8 runs failed"]);
    for index in 0..2 {
        let shard = format!("--shard-index {index} --shard-count 2 --results {index}.ndjson");
        project.ends(&format!("{search} {shard}"), 1, &["4 of 4 runs failed"]);
    }

    let merged = |files: &str| {
        project.ends(&format!("merge {files} --scenario story.json --no-capsule"), 1, &["8 of 8 runs failed"])
    };
    assert_eq!(merged("0.ndjson 1.ndjson"), merged("whole.ndjson"));
}
