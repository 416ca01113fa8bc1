//! `explain` and `mutations` with `--format json` say what their texts say.

use crate::support::{printed, root};
use serde_json::Value;

const CAPSULE: &str = "tests/capsules/durable_vote-79a2c07a84f66631.json";

fn document(arguments: &str) -> Value {
    let json = printed(root(), &format!("{arguments} --format json"), 0);
    assert_eq!(json, printed(root(), &format!("{arguments} --format json"), 0));
    // `explain` says on standard error that it has the recorded run.
    let (json, _) = json.split_once("this is the recorded run").unwrap_or((&json, ""));
    serde_json::from_str(json).expect("it is JSON")
}

#[test]
#[ignore = "slow"]
fn an_explanation_has_its_events_its_violation_and_its_scenario() {
    let explained = document(&format!("explain {CAPSULE}"));
    let text = printed(root(), &format!("explain {CAPSULE}"), 0);
    assert_eq!((&explained["capsule"], &explained["is_minimal"]), (&CAPSULE.into(), &true.into()));
    assert_eq!(explained["violation"]["facts"]["rule"], "vote_not_durable");
    assert_eq!(explained["scenario"]["nodes"], 2);

    let events = explained["events"].as_array().unwrap();
    assert!(events.len() >= 4 && events.last().unwrap()["is_decisive"] == true, "{events:?}");
    let sentences = events.iter().map(|event| &event["text"]).chain(explained["finding"].as_array().unwrap());
    for sentence in sentences.chain([&explained["next"]]) {
        assert!(text.contains(sentence.as_str().unwrap()), "{sentence} is not in {text}");
    }
}

#[test]
fn the_list_of_injected_bugs_has_each_with_its_description() {
    let listed = document("mutations");
    let bugs = listed["mutations"].as_array().unwrap();
    let text = printed(root(), "mutations -v", 0);
    assert!(text.ends_with(&format!("\n{} bugs for --mutation\n", bugs.len())), "{text}");
    for field in bugs.iter().flat_map(|bug| ["name", "description", "breaks"].map(|field| &bug[field])) {
        assert!(text.contains(field.as_str().unwrap()), "{field}");
    }
}
