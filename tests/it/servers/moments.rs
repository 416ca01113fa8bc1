//! Scenarios that name a moment by a file site or a printed line.

use super::Project;
use super::causes::capsule;
use super::starts::{assert_copies_agree, digest};
use test_host::{assert_omits, needs};

const RUN: &str = "run story.json --seed 1";

/// Writes a scenario for the store. The write `PUT` must succeed, and `TRY` must end the process.
fn write_steps(project: &Project, steps: &str) {
    let put = r#"{ "call": { "put": { "key": "a", "value": "1" }, "expect": "ok" } }"#;
    let attempt = r#"{ "call": { "put": { "key": "b", "value": "2" } } }, { "until": { "up": 0 } }"#;
    project.write_scenario(&format!(r#""steps": [{}]"#, steps.replace("PUT", put).replace("TRY", attempt)));
}

#[test]
#[ignore = "slow"]
fn a_crash_or_a_kill_counts_only_its_site_and_outlasts_restarts() {
    needs!(native_engine);
    let project = Project::new("site-crash", "");
    for verb in ["crash_at", "kill_at"] {
        let steps = r#"{ "kill": 0 },
            { "VERB": { "nodes": 0, "operation": "+3", "site": { "action": "write", "path": "data/l*" } } },
            { "restart": 0 }, { "sleep": "100ms" }, PUT, { "reboot": 0 }, { "sleep": "100ms" }, PUT, TRY"#;
        write_steps(&project, &steps.replace("VERB", verb));
        let output = project.ends(&format!("{RUN} --view full"), 0, &["write of data/l*"]);
        assert_omits(&output, &["never fired"]);
    }
    assert_eq!(digest(&project, "--seed 2"), digest(&project, "--seed 2"));
}

#[test]
#[ignore = "slow"]
fn an_error_at_a_site_counts_only_its_kind_and_excuses_an_exit() {
    needs!(native_engine);
    let project = Project::new("site-error", "");
    for (what, check) in [
        ("fsync", r#"{ "printed": "cannot sync" }"#),
        ("append", r#"{ "not": { "printed": "cannot sync" } }"#),
    ] {
        let steps = format!(
            r#"{{ "fail_write": {{ "nodes": 0, "what": "{what}", "after": 2, "site": {{ "path": "*/log" }} }} }},
            PUT, PUT, TRY, {{ "assert": {check} }}"#
        );
        write_steps(&project, &steps);
        project.ends(RUN, 0, &[]);
    }
}

#[test]
#[ignore = "slow"]
fn a_site_that_is_disarmed_replaced_or_healed_is_reported() {
    needs!(native_engine);
    let project = Project::new("site-idle", "");
    let armed = r#"{ "kill_at": { "nodes": 0, "operation": "next", "site": { "action": "write" } } }"#;
    for rest in [
        r#"{ "disarm": 0 }, PUT"#,
        r#"{ "crash_at": { "nodes": 0, "operation": "+4" } }, PUT, TRY"#,
        r#"{ "crash_at": { "nodes": 0, "operation": "+2", "site": { "action": "sync" } } }, PUT, TRY"#,
        r#"{ "sleep": "1ms" }"#,
    ] {
        write_steps(&project, &format!("{armed}, {rest}"));
        project.ends(RUN, 1, &["kill_at", "never fired"]);
    }
}

#[test]
#[ignore = "slow"]
fn regress_finds_a_site_whose_line_has_moved() {
    needs!(native_engine);
    let source = include_str!("store.c");
    let line = source.lines().position(|line| line.contains("pwrite(log")).unwrap() + 1;
    let project = Project::new("site-moved", "arguments = ['serve', '/data', 'off']");
    // Other tests share the file behind this link.
    std::fs::remove_file(project.path().join("store")).unwrap();
    project.compile(source, "-g -o store");
    project.write_scenario(&format!(
        r#""steps": [{{ "call": {{ "put": {{ "key": "a", "value": "1" }} }} }},
        {{ "crash_at": {{ "nodes": 0, "operation": "next", "keep": [], "site": {{ "at": "source.c:{line}" }} }} }},
        {{ "call": {{ "put": {{ "key": "b", "value": "2" }} }} }}]"#
    ));
    project.ends("fuzz story.json --seeds 1..2 --capsules found", 1, &[]);

    project.compile(&format!("\n{source}"), "-g -o store");
    project.ends(RUN, 1, &["never fired"]);
    project.ends(&format!("regress {}", capsule(&project)), 1, &[]);
}

#[test]
#[ignore = "slow"]
fn a_wait_binds_the_node_of_a_new_line_with_and_without_a_copy_of_the_start() {
    needs!(native_engine);
    let project = Project::raft_store("printed", "", "");
    let scenario = r#"{ "name": "story", "nodes": 3, "steps": [
        { "assert": { "printed": "leads in term", "bind": "old" } },
        { "mark": "before" },
        { "assert": { "not": { "printed": { "text": "leads", "since": "before" } } } },
        { "kill": "old" },
        { "until": { "printed": "INFO * in term", "bind": "new" } },
        { "assert": { "printed": { "text": "leads", "nodes": "new", "since": "before" } } },
        { "assert": { "not": { "printed": { "text": "leads", "nodes": "old", "since": "before" } } } },
        { "always": { "not": { "printed": "leads" }, "for": "10ms" } },
        { "until": { "leader_is": "new" } }] }"#;
    project.write("story.json", scenario);

    assert_copies_agree(&project, 2..4, 1);

    project.write("story.json", &scenario.replace("INFO *", "WARN *"));
    project.ends(RUN, 1, &["no such line was printed"]);
}

#[test]
#[ignore = "slow"]
fn a_pass_says_if_printed_has_not_seen_a_whole_line() {
    needs!(native_engine);
    let project = Project::new("long-line", "");
    let absent = r#"{ "assert": { "not": { "printed": "lost" } } }"#;
    for (width, steps, warns) in [(2_000, absent, false), (2_001, absent, true), (2_001, "", false)] {
        let script = format!("printf %{width}s x; echo; exec store serve /data on");
        project.set(&format!("program = 'sh'\nfolders = ['store']\narguments = ['-c', '{script}']"));
        write_steps(&project, steps);
        assert_eq!(project.ends(RUN, 0, &[]).contains("`printed` may have missed"), warns);
    }
}
