//! The types of settings, and the settings, bugs and keys of a scenario that have no effect on a server.

use super::Project;
use seaworthy::RunWarningKind;
use test_host::needs;

const CHECK: &str = "check-node --skip start,write,clients,restart";

#[test]
#[ignore = "slow"]
fn a_setting_or_a_bug_that_changes_nothing_fails_the_check() {
    needs!(native_engine);
    let project = Project::new("idle-settings", "");
    let cases = [
        ("settings.a = ['false', 'true']", "{{ 1 if settings.a else 0 }}", "between `false` and `true`"),
        ("settings.a = [1, 2, 3]", "{{ settings.a > 1 }}", "between `2` and `3`"),
        ("settings.a = ['1', '2']", "{{ settings.a == 1 }}", "idle_setting"),
        ("settings = { a = [1], ab = [1] }", "{{ settings.ab }}", "`a` changes nothing: no template"),
        ("bugs.lazy = ''", "", "FAIL bugs"),
        ("bugs = { a = '', b = '' }", "{{ bugs.a and bugs.b }}", "the bug `b` changes nothing"),
    ];
    for (keys, template, text) in cases {
        project.set(&format!("{keys}\nenvironment.X = '{template}'"));
        project.ends(CHECK, 1, &[text]);
    }
}

#[test]
#[ignore = "slow"]
fn a_choice_may_matter_only_at_some_starts_or_with_other_choices() {
    needs!(native_engine);
    let keys = r#"
sizes = [1, 3]
settings = { a = [false, true], b = [false, true], c = [1, 2] }
bugs = { lazy = '', late = '' }
environment.X = '{{ settings.a and settings["b"] and restart and index == 2 }}'
files.conf = '{{ settings.c if bugs.lazy }} {{ bugs.late and settings.a }}'"#;
    let project = Project::new("rare-settings", keys);
    project.ends(CHECK, 0, &["PASS settings"]);

    project.write_scenario(r#""program": { "settings": { "c": 2 } }"#);
    let lines = ["`mutation` has no effect here", "`program.settings.c` has no effect here"];
    project.ends("run story.json --mutation late", 0, &lines);
    project.document("run story.json --mutation lazy", 0).assert_no_warning(RunWarningKind::UnusedOption);
}

#[test]
#[ignore = "slow"]
fn a_fraction_is_the_same_value_in_a_configuration_and_in_a_scenario() {
    needs!(native_engine);
    let project = Project::new("fraction", "settings.a = [1, 1.50]\nenvironment.X = '{{ settings.a }}'");
    for (value, code) in [("1.50", 0), ("1.5", 0), ("1.25", 3)] {
        project.write_scenario(&format!(r#""program": {{ "settings": {{ "a": {value} }} }}"#));
        project.ends("run story.json", code, &[]);
    }
}

#[test]
#[ignore = "slow"]
fn only_a_setting_of_whole_numbers_takes_one_that_it_does_not_list() {
    needs!(native_engine);
    let project = Project::new("unlisted-number", "");
    let range = "expected a whole number from 0 to 4294967295";
    for (values, chosen, expected) in [
        ("['auto', 1]", "2", "expected one of auto, 1"),
        ("[1, 2]", "-1", range),
        ("[1, 2]", "4294967296", range),
        ("[1, 2]", r#""007""#, range),
    ] {
        project.set(&format!("settings.a = {values}\nenvironment.X = '{{{{ settings.a }}}}'"));
        project.write_scenario(&format!(r#""program": {{ "settings": {{ "a": {chosen} }} }}"#));
        project.ends("run story.json", 3, &["has no value", expected]);
    }
}

#[test]
fn a_bug_that_changes_nothing_cannot_be_injected() {
    needs!(native_engine);
    let project = Project::new("idle-bug", "bugs.lazy = ''");
    project.write_scenario(r#""steps": []"#);
    for command in ["run story.json", "fuzz --runs 1"] {
        project.ends(&format!("{command} --mutation lazy"), 3, &["the bug `lazy` changes nothing"]);
    }
}

#[test]
#[ignore = "slow"]
fn a_template_sees_the_type_of_a_value() {
    needs!(native_engine);
    let project = Project::new("typed-settings", "");
    let cases = [
        ("[true, false]", "false", "{{ a }},{{ a == false }},{{ 1 if a else 0 }}", "false,true,0"),
        ("[false, true]", r#""true""#, "{{ a }},{{ a | int }}", "true,1"),
        ("['x', 'false']", "false", "{{ a }},{{ 1 if a else 0 }},{{ joining }}", "false,1,False"),
        ("[1, 0x1_0]", "16", "{{ a }},{{ a * 2 }}", "16,32"),
        ("[1, 2]", "1000", "{{ a }},{{ a * 2 }}", "1000,2000"),
        ("['1', '2']", "1000", "{{ a }},{{ a is number }}", "1000,False"),
        ("['auto', -1]", "-1", "{{ a + 1 if a is number }},", "0,"),
        ("[1.0, +0.2_50]", "0.25", "{{ a }},", "0.25,"),
    ];
    for (values, chosen, template, result) in cases {
        let arguments = format!("arguments = ['serve', '/data', '{{% set a = settings.a %}}{template}']");
        project.set(&format!("settings.a = {values}\n{arguments}"));
        project.write_scenario(&format!(r#""program": {{ "settings": {{ "a": {chosen} }} }}"#));
        project.ends("run story.json", 3, &[&format!("unknown mode {result}")]);
    }
}

#[test]
fn an_invalid_value_is_refused() {
    let project = Project::new("invalid-settings", "");
    for (values, text) in
        [("[1, '1']", "this value already"), ("[nan]", "out of range"), ("[[1]]", "a number")]
    {
        project.set(&format!("settings.a = {values}"));
        project.ends("nodes", 3, &[text]);
    }

    project.write_scenario(r#""program": { "settings": { "a": [1] } }"#);
    project.ends("validate story.json", 3, &["a number"]);
}

#[test]
#[ignore = "slow"]
fn a_step_and_an_accepted_failure_can_name_a_boolean() {
    needs!(native_engine);
    let keys = r#"settings.aborts = [false, true]
arguments = ['serve', '/data', '{{ "abort" if settings.aborts else "on" }}']"#;
    let project = Project::new("boolean-setting", keys);
    project.write_scenario(
        r#""steps": [
            { "restart_with": { "nodes": 0, "settings": { "aborts": true } } }, { "sleep": "1s" },
            { "call": { "op": { "put": { "key": "bug", "value": "1" } } } }
        ]"#,
    );
    let run = || project.ends("run story.json", 1, &["no_panic", "--digest"]);
    assert_eq!(run(), run());

    let config = std::fs::read_to_string(project.path().join("seaworthy.toml")).expect("it is written");
    let entry =
        "node = 'store'\nscenario = 'story'\nrule = 'panicked'\noption = 'aborts=true'\nreason = 'known'";
    project.write("seaworthy.toml", &format!("{config}[[accept]]\n{entry}"));
    project.ends("run story.json", 0, &["known"]);
}

#[test]
#[ignore = "slow"]
fn each_key_that_a_server_ignores_gets_a_line() {
    needs!(native_engine);
    let project = Project::new("unused-keys", "");
    project.write_scenario(r#""workload": { "clients": 1, "operations": 2 }"#);
    project.document("run story.json", 0).assert_no_warning(RunWarningKind::UnusedOption);

    project.write_scenario(
        r#""raft": { "heartbeat": "9ms", "entries_per_append": 1, "snapshot_keep": 1 },
        "node_options": { "0": { "election_timeout": ["3s", "4s"] } },
        "program": { "call_timeout": "1s" }, "retry_after": "1s", "strict": true, "check_anyway": ["log_matching"],
        "workload": {
            "clients": 1, "operations": 2, "timeout": "1s", "mix": { "get": 1, "cas": 1, "append": 1 },
            "reads": { "local": 1 }, "server": { "watch_pause": "1s", "value_size": 9 }
        },
        "steps": [
            { "call": { "op": { "get": { "key": "x" } }, "kind": "local", "expect": "not_found" } },
            { "restart_with": { "nodes": 0, "raft": { "heartbeat": "8ms" } } }
        ],
        "end": { "live": { "stable_for": "1s", "each_request": true } }"#,
    );
    let keys = "raft.heartbeat raft.entries_per_append raft.snapshot_keep node_options.0.election_timeout \
        program.call_timeout retry_after strict check_anyway workload.timeout workload.mix.cas \
        workload.mix.append workload.reads workload.server.watch_pause call.kind restart_with.raft.heartbeat \
        end.live.stable_for end.live.each_request workload.server.value_size";

    let output = project.ends("run story.json", 0, &[]);
    for key in keys.split(' ') {
        assert_eq!(output.matches(&format!("`{key}` has no effect")).count(), 1, "{key}: {output}");
    }
}
