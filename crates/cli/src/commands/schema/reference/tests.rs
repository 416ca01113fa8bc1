//! What the reference says of everything, and of a few things.

use super::*;

const SCHEMA: &str = include_str!("../../../../../../scenarios/scenario.schema.json");

fn names(kind: &str) -> Vec<String> {
    let schema: Value = serde_json::from_str(SCHEMA).unwrap();
    let forms = alternatives(&schema["$defs"][kind]).iter().flat_map(alternatives);
    let name = |form: &Value| match form.get("const") {
        Some(word) => word.as_str().map(ToOwned::to_owned),
        None => properties(form).and_then(|fields| fields.keys().next().cloned()),
    };
    let mut names: Vec<String> = forms.filter_map(name).collect();
    names.sort();
    names
}

#[test]
fn every_step_and_every_predicate_has_its_place() {
    for kind in ["Step", "Predicate"] {
        let mut placed: Vec<&str> = groups::of(kind).iter().flat_map(|(_, names)| *names).copied().collect();
        placed.sort_unstable();
        assert_eq!(placed, names(kind), "groups.rs says where each stands");
    }
}

/// Returns the text below a heading, up to the next one.
fn section(page: &str, heading: &str) -> String {
    let (_, rest) = page.split_once(&format!("\n{heading}\n")).unwrap_or_else(|| panic!("no {heading}"));
    rest.split("\n#").next().unwrap_or_default().trim().to_owned()
}

#[test]
fn a_step_is_told_with_how_it_is_used_and_its_fields() {
    let text = r#"{ "name": "x", "nodes": 3, "raft": { "pre_vote": true },
        "steps": [{ "until": { "that": "synced", "within": "2s" } }, { "crash": 0 }] }"#;
    let scenario = Scenario::parse("x.json", text).unwrap();
    let library = [LibraryFile { path: "../scenarios/x.json".to_owned(), text: text.to_owned(), scenario }];
    let page = reference(SCHEMA, &library);
    let until = section(&page, "#### `until`");
    let beginning = "Waits until a predicate holds. The scenario fails if it does not in time. Takes the \
        predicate, or an object.\n\n\
        - `{ \"until\": { \"that\": \"synced\", \"within\": \"2s\" } }` in [x.json](../scenarios/x.json)\n\n\
        | field |";
    assert!(until.starts_with(beginning), "{until}");
    assert!(until.contains("| `that` | [predicate](#predicates), required | The predicate. |"), "{until}");
    assert!(until.contains("| `within` | duration | How long to wait. Default 5s. |"), "{until}");
    assert!(section(&page, "#### `synced`").contains("- `\"synced\"` in [x.json]"));
    assert!(!reference(SCHEMA, &[]).contains("x.json"));
    // An option that no file sets is shown with its default.
    let raft = section(&page, "### Raft options");
    assert!(raft.contains("| `pre_vote` | `true` or `false` | `true` |"), "{raft}");
    assert!(raft.contains("| `heartbeat` | duration | `\"50ms\"` |"), "{raft}");
}

#[test]
fn what_is_shared_is_told_once_and_linked() {
    let page = reference(SCHEMA, &[]);
    assert!(
        section(&page, "#### `restart`")
            .contains("Takes a [target](#target), or an object with it as `nodes`.")
    );
    let target = section(&page, "### Target");
    assert!(target.contains("| `\"leader\"` | the leader of the highest term"), "{target}");
    assert!(
        section(&page, "### Raft change").contains("It has the fields of [raft options](#raft-options) but")
    );
    // The predicate `count` has the anchor `count`.
    assert!(page.contains("[number of nodes](#number-of-nodes)"));
}
