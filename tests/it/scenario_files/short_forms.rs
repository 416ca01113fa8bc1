//! Short forms and other names of fields: they mean the same as the full forms, and the examples use them.

use super::schema::{matches_schema, schema};
use crate::support::{assert_current, directory_with, printed};
use crate::tidy::texts;
use seaworthy_fuzz::{Strategy, draw_by};
use seaworthy_scenario::{Scenario, Step, shortest};
use serde_json::{Value, json};

/// In each line, a step in its shortest form, and then in full.
const PAIRS: &str = r#"
{ "until": "synced" } = { "until": { "that": { "synced": {} } } }
{ "until": { "committed": "x" } } = { "until": { "that": { "committed": { "command": "x" } } } }
{ "until": { "synced": [0, 1], "within": "2s" } } = { "until": { "that": { "synced": { "nodes": [0, 1] } }, "within": "2s" } }
{ "assert": { "leader_is": 1, "bind": "a" } } = { "assert": { "that": { "leader_is": { "nodes": 1 } }, "bind": "a" } }
{ "assert": { "not": { "joint": 0 } } } = { "assert": { "not": { "joint": { "nodes": 0 } } } }
{ "assert": { "all": [{ "in_config": 2 }] } } = { "assert": { "all": [{ "in_config": { "nodes": 2 } }] } }
{ "until": { "printed": "a/*", "bind": "a" } } = { "until": { "that": { "printed": { "text": "a/*" } }, "bind": "a" } }
{ "assert": { "committed_at": 3 } } = { "assert": { "committed_at": { "index": 3 } } }
{ "assert": { "clients_done": "client 0" } } = { "assert": { "clients_done": { "clients": "client 0" } } }
{ "always": { "no_leader": 0, "for": "1s" } } = { "always": { "that": { "no_leader": { "nodes": 0 } }, "for": "1s" } }
{ "if": { "up": 2, "then": ["heal"] } } = { "if": { "that": { "up": 2 }, "then": [{ "heal": {} }] } }
{ "choose": [["heal"], []] } = { "choose": [{ "steps": ["heal"] }, { "steps": [] }] }
{ "call": { "get": "user:1" } } = { "call": { "op": { "get": { "key": "user:1" } } } }
{ "read": "local" } = { "read": { "kind": "local" } }
{ "read": { "nodes": 1, "kind": "local" } } = { "read": { "nodes": 1, "kind": "local" } }
{ "await_clients": "client 0" } = { "await_clients": { "clients": "client 0" } }
{ "crash_at": { "nodes": 0, "operation": 1 } } = { "crash_at": { "nodes": 0, "operation": 1 } }
{ "campaign": 0 } = { "campaign": { "nodes": 0 } }
{ "sleep": "1s" } = { "sleep": { "for": "1s" } }"#;

#[test]
fn old_keys_are_read_and_the_documented_ones_are_written() {
    let schema = schema();
    for (old, written) in [
        (r#"{"assert":{"joint":{"of":0}}}"#, r#"{"assert":{"joint":{"nodes":0}}}"#),
        (r#"{"read":{"at":1,"kind":"local"}}"#, r#"{"read":{"nodes":1,"kind":"local"}}"#),
        (r#"{"crash_at":{"node":0,"operation":1}}"#, r#"{"crash_at":{"nodes":0,"operation":1}}"#),
        (
            r#"{"always":{"that":{"no_leader":{"among":0}},"during":"1s"}}"#,
            r#"{"always":{"that":{"no_leader":{"nodes":0}},"for":"1s"}}"#,
        ),
    ] {
        let step = serde_json::to_value(Step::from_json(old).unwrap()).unwrap();
        assert_eq!(step, serde_json::from_str::<Value>(written).unwrap());

        let text = format!(r#"{{ "name": "x", "nodes": 3, "steps": [{old}] }}"#);
        assert!(matches_schema(&schema, &serde_json::from_str(&text).unwrap(), &schema), "{old}");
    }
}

#[test]
fn a_short_form_is_the_same_step_for_both_readers_and_the_schema() {
    let schema = schema();
    for (short, full) in PAIRS.trim().lines().map(|line| line.split_once(" = ").unwrap()) {
        assert_eq!(shortest(full), short);
        assert_eq!(serde_json::from_str::<Step>(short).unwrap(), Step::from_json(full).unwrap(), "{short}");

        for step in [short, full] {
            let text = format!(r#"{{ "name": "x", "nodes": 3, "workload": {{}}, "steps": [{step}] }}"#);
            assert_eq!(Scenario::parse("short.json", &text).map(|_| ()).map_err(|it| it.to_string()), Ok(()));
            assert!(matches_schema(&schema, &serde_json::from_str(&text).unwrap(), &schema), "{step}");
        }
    }
}

/// Among node 0 alone, a stale leader would pass for the single leader.
#[test]
fn nodes_do_not_stand_alone_for_single_leader() {
    for nodes in ["0", "[0, 1]", r#""leader""#] {
        let step = format!(r#"{{ "assert": {{ "single_leader": {nodes} }} }}"#);
        let text = format!(r#"{{ "name": "x", "nodes": 3, "steps": [{step}] }}"#);
        let error = Scenario::parse("short.json", &text).unwrap_err();
        let advice = error.problems()[0].advice().unwrap_or_default();
        assert!(advice.contains(&format!(r#"{{ "single_leader": {{ "is": {nodes} }} }}"#)), "{advice}");
    }

    let among = r#"{ "assert": { "single_leader": { "nodes": [0, 1] } } }"#;
    assert_eq!(shortest(among), among);
}

/// Returns the object with the fields of a step or a predicate, if it has one.
fn fields_of<'a>(value: &'a Value, schema: &'a Value) -> Option<&'a Value> {
    let value = value["$ref"].as_str().map_or(value, |name| schema.pointer(&name[1..]).expect(name));
    let forms = value["anyOf"].as_array().into_iter().flatten();
    [value].into_iter().chain(forms).find(|form| form.get("properties").is_some())
}

#[test]
fn every_step_and_predicate_calls_its_nodes_nodes_and_takes_a_single_required_field_alone() {
    let schema = schema();
    let mut count = 0;
    for kind in ["Step", "Predicate"] {
        for variant in schema["$defs"][kind]["anyOf"][1]["oneOf"].as_array().unwrap() {
            let Some((name, value)) = variant["properties"].as_object().and_then(|it| it.iter().next())
            else {
                continue;
            };
            let Some(object) = fields_of(value, &schema) else { continue };
            count += 1;

            let has = |field: &str| object["properties"].get(field).is_some();
            let has_other_name = ["of", "among", "node"].into_iter().any(has);
            assert!(!has_other_name || has("nodes") || name == "report_unreachable", "{name}");
            assert!(!has("during") || has("for"), "{name}");

            let definition = schema.pointer(&value["$ref"].as_str().unwrap()[1..]).unwrap();
            let is_single = object["required"].as_array().is_some_and(|required| required.len() == 1)
                && object.get("allOf").is_none_or(|rules| !rules.to_string().contains("oneOf"));
            // These need one of several further fields.
            let needs_more =
                ["set_clock", "set_crash_mode", "slow_disk", "restart_with", "stall"].contains(&&**name);
            assert!(!is_single || needs_more || definition.get("anyOf").is_some(), "{name}");
        }
    }
    assert!(count > 100, "only {count} are found");
}

/// To rewrite them: SEAWORTHY_BLESS=1.
#[test]
#[ignore = "slow"]
fn the_examples_are_in_their_shortest_form() {
    // Not the situations of the scorecard: stored scorecards have the digests of their texts.
    let folders = ["scenarios/", "templates/", "examples/", "docs/figure_8.json"];
    let mut count = 0;
    for (path, text) in texts(&[".json", ".jsonc"]) {
        let Ok(scenario) = Scenario::parse(&path, &text) else { continue };
        if folders.iter().any(|folder| path.starts_with(folder)) {
            let short = shortest(&text);
            assert_eq!(Scenario::parse(&path, &short).unwrap().to_json(), scenario.to_json(), "{path}");
            assert_current(&path, &short);
            count += 1;
        }
    }
    assert!(count > 300, "only {count} are found");
}

#[test]
#[ignore = "slow"]
fn drawn_scenarios_are_read_back_from_their_shortest_form() {
    for seed in 0..200 {
        let scenario = draw_by(Strategy::Portfolio, seed);
        assert_eq!(
            Scenario::parse("drawn.json", &scenario.to_text()).unwrap().steps,
            scenario.steps,
            "{seed}"
        );
    }
}

#[test]
fn any_text_is_a_key_of_its_own() {
    let keys = ["user:1", "User:1", "a b", "größe/🦀", "<b>\"\\\n\u{1b}[2J", "k07", "k7"];
    let put = |(index, key): (usize, &&str)| {
        let value = index.to_string();
        json!({ "call": { "put": { "key": key, "value": value } } })
    };
    let get = |(index, key): (usize, &&str)| {
        let value = index.to_string();
        json!({ "call": { "get": key, "expect": { "value": value } } })
    };
    let mut steps: Vec<Value> =
        keys.iter().enumerate().map(put).chain(keys.iter().enumerate().map(get)).collect();
    steps.push(json!({ "until": { "value": { "nodes": "all", "key": keys[4], "equals": "4" } } }));
    steps.push(json!({ "read": { "kind": "local", "key": keys[4] } }));
    let scenario = json!({ "name": "keys", "nodes": 3, "steps": steps }).to_string();
    let directory = directory_with("short_forms/keys", &[("keys.json", &scenario)]);

    let run = || printed(&directory, "run keys.json --view table --html keys.html", 0);
    let table = run();
    assert!(table.contains("\"user:1\"") && !table.contains('\u{1b}'), "{table}");
    assert_eq!(table, run());
    assert!(!printed(&directory, "show keys.json --format timeline", 0).contains('\u{1b}'));
    assert!(!std::fs::read_to_string(directory.join("keys.html")).unwrap().contains("<b>\\"));
}

#[test]
fn a_key_cannot_start_a_line_of_the_verdict() {
    let steps = json!([{ "assert": { "value": { "nodes": 0, "key": "a\nPASS", "equals": "1" } } }]);
    let scenario = json!({ "name": "keys", "nodes": 3, "steps": steps }).to_string();
    let directory = directory_with("short_forms/verdict", &[("keys.json", &scenario)]);
    let verdict = printed(&directory, "run keys.json --view none", 1);
    assert!(verdict.contains(r"a\nPASS at node 0"), "{verdict}");
}
