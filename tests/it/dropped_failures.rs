//! No failure of a node in a child process is dropped: after an edit or a death, or if it does not repeat.

use crate::node_command::{CAMPAIGN, HELLO, Mock, streams};
use serde_json::Value;
use std::fs;

const FUZZ: &str = "fuzz scenario.json --seeds 0..40 --jobs 1 --node-timeout 60s";

const RESUMING: &str = "resuming after";

impl Mock {
    fn write(&self, name: &str, text: &str) {
        fs::write(self.0.join(name), text).expect("it can be written");
    }

    fn json(&self, arguments: &str, code: i32) -> Value {
        serde_json::from_str(&self.run(&format!("{arguments} --format json"), code).0).expect("it is JSON")
    }
}

/// Returns a campaign from seed 7 with a results file.
fn stored(runs: u64) -> String {
    format!(
        "fuzz scenario.json --seed 7 --runs {runs} --jobs 1 --no-shrink --node-timeout 60s --results results"
    )
}

#[test]
#[ignore = "slow"]
fn results_count_only_until_a_script_or_a_file_that_it_loads_is_edited() {
    for edited in ["node.sh", "votes.sh"] {
        let mock = Mock::new("edited", ". ./votes.sh", CAMPAIGN);
        mock.write("votes.sh", ":\n");
        mock.run(&stored(5), 0);
        mock.write("unrelated.sh", "echo\n");
        assert!(mock.run(&stored(6), 0).1.contains(RESUMING));

        // The edit changes no run.
        mock.write(edited, &(mock.read(edited) + "\n# edited\n"));
        let (_, errors) = mock.run(&stored(7), 0);
        assert!(errors.contains("the campaign starts again") && !errors.contains(RESUMING), "{errors}");
    }
}

#[test]
#[ignore = "slow"]
#[cfg(target_os = "linux")]
fn results_do_not_count_for_a_rebuilt_program_behind_a_script() {
    let mock = Mock::new("rebuilt", ":", CAMPAIGN);
    // No text names the program.
    mock.write("node.sh", "exec ./o*/a*");
    fs::create_dir(mock.0.join("out")).unwrap();
    let source = r#"#include <stdio.h>
        int main(void) {
            char line[4096];
            for (int count = 0; fgets(line, sizeof line, stdin) && count < LIMIT; count++) {
                puts(count ? "{}" : "{\"protocol\":1,\"name\":\"mock\",\"version\":\"1\"}");
                fflush(stdout);
            }
        }"#;
    mock.write("source.c", source);
    let build = |limit: &str| {
        let mut compiler = test_host::c_compiler();
        test_host::assert_compiles(compiler.args(["source.c", "-o", "out/app", limit]).current_dir(&mock.0));
    };

    build("-DLIMIT=100000");
    mock.run(&stored(5), 0);
    assert!(mock.run(&stored(6), 0).1.contains(RESUMING));
    build("-DLIMIT=200000");
    assert!(mock.run(&stored(7), 0).1.contains("the campaign starts again"));
}

#[test]
#[ignore = "slow"]
fn results_do_not_count_if_the_first_runs_have_changed_for_another_reason() {
    let vote = r#"[ -e switch ] && { echo '{"actions":[{"persist":{"term":7}}]}'; continue; }"#;
    let mock = Mock::new("switched", vote, CAMPAIGN);
    mock.run(&stored(5), 0);
    mock.write("switch", "");
    assert!(mock.run(&stored(6), 0).1.contains("the campaign starts again"));
}

#[test]
#[ignore = "slow"]
fn a_resumed_campaign_reports_a_failure_that_contradicts_its_stored_runs() {
    // Neither the code nor the first runs show the change.
    let bug = r#"n=$((n + 1)); [ -e switch ] && [ $n -gt 15 ] && { echo '{"panic":"late bug"}'; continue; }"#;
    let mock = Mock::new("conflict", bug, CAMPAIGN);
    mock.run(&stored(20), 0);

    mock.write("switch", "");
    let (out, errors) = mock.run(&stored(21), 1);
    assert!(out.contains("late bug") && out.contains("capsule: "), "{out}");
    assert!(errors.contains(RESUMING) && errors.contains("The earlier results do not count"), "{errors}");
    mock.run("merge results --scenario scenario.json --no-shrink --node-timeout 60s", 1);
}

#[test]
#[ignore = "slow"]
fn shards_of_two_builds_of_a_node_are_not_merged() {
    let mock = Mock::new("shards", ":", CAMPAIGN);
    let shard = |index: u32, file: &str| {
        let options = format!("--shard-index {index} --shard-count 2 --results {file} --node-timeout 60s");
        mock.run(&format!("fuzz scenario.json --seed 1 --runs 257 {options}"), 0);
    };
    shard(0, "first");
    shard(1, "second");
    mock.run("merge first second", 0);

    mock.write("node.sh", &(mock.read("node.sh") + "\n# edited\n"));
    shard(1, "edited");
    assert!(mock.run("merge first edited", 3).1.contains("from another build of mock@1"));
    mock.write("both", &(mock.read("first") + &mock.read("edited")));
    mock.run("merge both", 3);
    mock.run("merge first second", 0);
}

/// Returns a node whose process exits at its campaign with this number, which no new process does.
fn leaking(name: &str, campaigns: u32) -> Mock {
    Mock::new(name, &format!("n=$((n + 1)); [ $n != {campaigns} ] || exit 9"), CAMPAIGN)
}

const DEATH: &str = "the program exited with code 9, but not again in a new process";

#[test]
#[ignore = "slow"]
fn a_death_that_does_not_recur_fails_with_a_seed_and_a_capsule() {
    // The first campaigns are those of the check before the search.
    for campaigns in [2, 3, 30] {
        let mock = leaking("leak", campaigns);
        let report = mock.json(FUZZ, 1);
        let run = &report["runs"][0];
        assert!(run["violations"][0]["what"].as_str().unwrap().contains(DEATH), "{report}");
        assert!(mock.read(run["capsule"]["file"].as_str().unwrap()).contains(DEATH));
        assert_eq!(run["seed"], report["failures"][0]["seeds"][0]);
    }

    let (out, _) = leaking("leak", 5).run("run scenario.json --seeds 0..9 --jobs 1 --node-timeout 60s", 1);
    assert!(out.contains(DEATH) && out.contains("seed 0x4"), "{out}");
    leaking("leak", 1_000).run(FUZZ, 0);
}

#[test]
#[ignore = "slow"]
#[cfg(target_os = "linux")]
fn a_death_in_a_pipeline_fails_although_its_runs_pass_alone() {
    let mock = Mock::new("leaking-pipeline", "n=$((n + 1)); [ $n != 40 ] || exit 9", CAMPAIGN);
    let node = mock
        .read("node.sh")
        .replace("do echo", &format!("do case $line in *hello*) {HELLO}; continue;; esac; echo"));
    mock.write("node.sh", &node.replace(r#""1"}"#, r#""1","pipelining":true}"#));
    let (out, errors) = mock.run(FUZZ, 1);
    assert!(out.contains(DEATH) && errors.contains("continuing without `pipelining`"), "{out}{errors}");
}

#[test]
#[ignore = "slow"]
fn an_entry_accepts_a_death_that_does_not_recur() {
    let mock = leaking("accepted-leak", 30);
    let entry =
        mock.json(FUZZ, 1)["failures"][0]["entry"].as_str().unwrap().replace(r#"= """#, r#"= "leak""#);
    mock.write("seaworthy.toml", &entry);
    assert!(mock.json(FUZZ, 0)["accepted_runs"].as_u64().unwrap() > 0);
}

#[test]
#[ignore = "slow"]
fn check_node_fails_at_a_death_that_does_not_recur() {
    let mock = Mock::new("checked", ":", CAMPAIGN);
    let node = format!(
        "read -r line; {HELLO}; [ -e died ] || {{ : >died; read -r line; exit 9; }}; \
        while read -r line; do echo '{{}}'; done"
    );
    let (out, _) = streams(mock.command("check-node --node-timeout 60s", &node).output(), 1);
    assert!(out.contains(DEATH) && out.contains("mistake: panic"), "{out}");
}

#[test]
#[ignore = "slow"]
fn a_failure_that_does_not_repeat_is_reported_with_its_message_and_a_capsule() {
    let once = |campaign| {
        format!(r#"n=$((n + 1)); [ $n != {campaign} ] || {{ echo '{{"panic":"task 7"}}'; continue; }}"#)
    };
    let counting = r#"n=$((n + 1)); echo "{\"panic\":\"task $n\"}"; continue"#.to_string();
    for script in [once(1), once(3), once(20), counting] {
        let mock = Mock::new("unrepeated", &script, CAMPAIGN);
        let (out, _) = mock.run(&format!("{FUZZ} --quiet --junit report.xml --results results"), 1);
        for report in [&out, &mock.read("report.xml")] {
            for words in ["panicked: task ", "(on the event campaign)", "did not repeat", "capsule: "] {
                assert!(report.contains(words), "{script}: no `{words}` in\n{report}");
            }
        }

        // The results have the message too.
        mock.write("node.sh", &format!("read -r line; {HELLO}; while read -r line; do echo '{{}}'; done"));
        let (out, _) = mock.run("merge results --scenario scenario.json --node-timeout 60s", 1);
        assert!(out.contains("panicked: task ") && out.contains("(on the event campaign)"), "{out}");
    }
}

#[test]
#[ignore = "slow"]
fn a_failure_is_reported_although_the_program_cannot_start_later() {
    let script = r#"n=$((n + 1)); [ $n -lt 30 ] || { rm node.sh; exit 1; }
        [ $n != 20 ] || { echo '{"panic":"late bug"}'; continue; }"#;
    let mock = Mock::new("gone-later", script, CAMPAIGN);
    let (out, errors) =
        mock.run("fuzz scenario.json --seeds 7..99 --max-fail 99 --jobs 1 --node-timeout 60s", 1);
    assert!(out.contains("late bug") && errors.contains("could not be started again"), "{out}{errors}");
}
