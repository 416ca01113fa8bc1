//! Reads, writes and replays the stored capsules.

use super::small_raft;
use crate::program::{assert_same, directory, expect_exit, matches, printed, read, run};
use crate::store::store;
use seaworthy_failure::capsule::{Answer, Capsule};
use seaworthy_record::violation::Property;
use seaworthy_scenario::Origin;
use serde_json::Value;
use std::fs;

const OLDEST: [&str; 2] = ["capsules/durable_vote_v7.json", "capsules/not_shrunk_v7.json"];

/// Capsules whose signatures quote the violation's sentence. All but the last have an injected bug. The last
/// fails an assertion after a wiped disk has waived most properties.
const WITH_SENTENCES: [&str; 7] = [
    "capsules/injected_bugs_v14/convergence.json",
    "capsules/injected_bugs_v14/durable_vote.json",
    "capsules/injected_bugs_v14/election_safety.json",
    "capsules/injected_bugs_v14/linearizability.json",
    "capsules/injected_bugs_v14/message_sanity.json",
    "capsules/injected_bugs_v14/no_panic.json",
    "capsules/waived_v14.json",
];

/// Capsules whose signatures name a rule.
const WITH_RULES: [&str; 5] = [
    "capsules/operations_v19.json",
    "capsules/no_panic_v19.json",
    "capsules/python_adapter_v19.json",
    "capsules/durable_vote_v56.json",
    "capsules/old_keys_v56.json",
];

pub(super) fn capsule(name: &str) -> Capsule {
    Capsule::parse(&read(name)).unwrap_or_else(|error| panic!("{name}: {error}"))
}

/// Returns a stored capsule whose steps have the keys that are written today.
fn with_documented_keys(name: &str) -> Value {
    // The events of a schedule are JSON inside a text.
    let text = read(name).replace(r#"crash_at\":{\"node\""#, r#"crash_at\":{\"nodes\""#);
    let mut capsule = serde_json::from_str(&text).expect("a capsule is JSON");
    rename_keys(&mut capsule);
    capsule
}

fn rename_keys(value: &mut Value) {
    for (owner, old) in [("count", "of"), ("role", "of"), ("crash_at", "node"), ("read", "at")] {
        if let Some(Value::Object(fields)) = value.get_mut(owner)
            && let Some(nodes) = fields.remove(old)
        {
            fields.insert("nodes".to_string(), nodes);
        }
    }
    match value {
        Value::Object(fields) => fields.values_mut().for_each(rename_keys),
        Value::Array(items) => items.iter_mut().for_each(rename_keys),
        _ => {}
    }
}

#[test]
fn the_oldest_capsules_are_read_and_written_the_same() {
    for name in OLDEST {
        let new = serde_json::from_str(&capsule(name).to_json()).expect("a capsule is JSON");
        assert_same(&with_documented_keys(name).to_string(), &new);
    }
}

#[test]
fn capsules_keep_their_run_when_they_are_written_again() {
    for name in WITH_SENTENCES.into_iter().chain(WITH_RULES) {
        let old = with_documented_keys(name);
        let new: Value = serde_json::from_str(&capsule(name).to_json()).expect("a capsule is JSON");

        for field in ["sim_version", "seed", "events_max", "violation", "digest", "size", "schedule"] {
            assert_eq!(matches(&old[field], &new[field], &Value::Null, field), Ok(()), "{name}");
        }
        if WITH_RULES.contains(&name) {
            assert_eq!(old["signature"], new["signature"], "{name}");
        }
        assert_eq!(Capsule::parse(&new.to_string()), Ok(capsule(name)), "{name}");
    }
}

#[test]
fn capsules_of_servers_are_read_on_any_machine() {
    for (name, property) in [
        ("capsules/server_v37.json", Property::Linearizability),
        ("capsules/trial_v46.json", Property::Linearizability),
        ("capsules/server_warning_v51.json", Property::Expectation),
        ("capsules/server_v56.json", Property::Linearizability),
    ] {
        assert_eq!(capsule(name).violation.property, property, "{name}");
    }
}

#[test]
fn an_old_capsule_gets_its_origin_its_signature_and_strict_checks() {
    for (name, origin) in [
        ("capsules/election_safety_v30.json", Origin::Drawn("reactive".into())),
        ("capsules/shrunk_v7.json", Origin::Shrunk),
        ("capsules/checked_steps_v7.json", Origin::Written),
        ("capsules/operations_v19.json", Origin::Written),
    ] {
        assert_eq!(*capsule(name).scenario.origin, origin, "{name}");
    }

    let other = capsule("capsules/other_signature_v7.json");
    assert_eq!(other.signature, other.violation.signature());
    assert!(capsule("capsules/node_command_v14.json").scenario.strict);
}

#[test]
fn old_violations_are_grouped_and_named_like_new_ones() {
    for name in WITH_SENTENCES {
        let capsule = capsule(name);
        let replayed = capsule.replay().expect("its injected bug is known");
        let answer = &replayed.answer;
        assert!(matches!(answer, Answer::Reproduced | Answer::StillFails), "{name}: {answer:?}");

        let old = &capsule.violation;
        let new = replayed.outcome.violation().expect("it fails");
        assert_eq!(capsule.signature, new.signature(), "{name}");
        assert_eq!((old.signature(), old.rule()), (new.signature(), new.rule()), "{name}");
        // The headline of a panic ends with its position in the source, which moves.
        let headlines = [old, new].map(|one| one.headline().split(" (raft-node/").next().map(String::from));
        assert_eq!(headlines[0], headlines[1], "{name}");
    }
}

/// Where a seed means another run, the schedule is followed by nearest match.
#[test]
fn capsules_of_another_version_still_fail() {
    let directory = directory("another_version");
    for name in OLDEST {
        let text = read(name).replace("\"sim_version\": 7,", "\"sim_version\": 6,");
        fs::write(directory.join(name), text).expect("it can be written");

        let text = printed(&format!("seaworthy replay {name} --format json"), &directory, 1);
        assert!(text.contains(r#""answer":"still_fails""#), "{name}: {text}");
    }
}

#[test]
fn the_capsule_of_a_node_in_rust_still_fails() {
    let [_, with_bug] = small_raft::implementations();
    seaworthy_node::register(with_bug);

    let replayed = capsule("capsules/rust_node_v14.json").replay().expect("the node is registered");
    assert!(matches!(replayed.answer, Answer::Reproduced | Answer::StillFails), "{:?}", replayed.answer);
    assert_eq!(replayed.outcome.violation().map(|it| it.property), Some(Property::CommitLegality));
}

/// The list is cut to three entries, and the copy of the store is left out. The program looks for that copy
/// only after it has accepted the whole list and its server configuration.
#[test]
fn a_list_of_stored_files_leads_to_the_copy_of_the_store() {
    if store().is_none() {
        return;
    }
    let list = "capsules/server_warning_v51_excerpt.files";
    let command = ["seaworthy", "replay", "capsules/server_warning_v51.json", "--use-files", list];
    let output = run(&command, &directory("excerpt"));

    assert_eq!(expect_exit(&output, 3), Ok(()));
    let error = String::from_utf8_lossy(&output.stderr);
    assert!(error.contains("files/d31b52d2b24643b5") && error.contains("/build/store"), "{error}");
}
