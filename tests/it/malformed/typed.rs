//! Scenario files as people type them, from habit or with the words of other tools, and the messages that
//! they get.
//!
//! `typed/messages.txt` has all messages, to be read as users read them: alone. `SEAWORTHY_BLESS=1` writes it
//! again.

use seaworthy::scenario::Scenario;
use std::fs;
use std::path::{Path, PathBuf};

fn folder() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/it/malformed/typed")
}

/// Returns the name and the text of each file.
fn files() -> Vec<(String, String)> {
    let entries = fs::read_dir(folder()).expect("the directory can be read");
    let paths = entries.map(|entry| entry.expect("the directory can be read").path());
    let name = |path: &Path| path.file_name().expect("a file has a name").to_string_lossy().into_owned();
    let read = |path: PathBuf| (name(&path), fs::read_to_string(&path).expect("the file can be read"));
    let mut files: Vec<_> = paths.map(read).filter(|(name, _)| name != "messages.txt").collect();
    files.sort();
    files
}

#[test]
fn fifty_files_get_the_messages_that_are_kept() {
    let files = files();
    assert!(files.len() >= 50, "{} files", files.len());
    let mut messages = String::new();
    for (name, text) in &files {
        let Err(error) = Scenario::parse(name, text) else { panic!("{name} was accepted") };
        messages.push_str(&error.render(false, 110));
    }
    let path = folder().join("messages.txt");
    if std::env::var_os("SEAWORTHY_BLESS").is_some() {
        fs::write(&path, &messages).expect("the messages can be written");
    }
    let kept = fs::read_to_string(&path).unwrap_or_default();
    let differing = kept.lines().zip(messages.lines()).find(|(kept, now)| kept != now);
    assert!(
        kept == messages,
        "other messages than in {} (SEAWORTHY_BLESS=1 keeps them): {differing:#?}",
        path.display()
    );
}

#[test]
fn every_line_that_a_message_proposes_can_be_read() {
    for (name, text) in files() {
        let error = Scenario::parse(&name, &text).expect_err(&name);
        let advice = error.problems()[0].advice().unwrap_or_else(|| panic!("{name}: {error} has no advice"));
        let proposed = advice
            .lines()
            .find_map(|line| line.strip_prefix("write ").or_else(|| line.strip_prefix("for example ")));
        // YAML and TOML are not translated as a whole, and any node could be meant.
        let Some(line) = proposed else {
            let says_enough =
                ["a scenario is JSON", "numbered from 0"].iter().any(|words| advice.contains(words));
            assert!(says_enough, "{name}: {advice}");
            continue;
        };
        let start = "{ \"name\": \"x\", \"nodes\": 5";
        let end = "}";
        let whole = [
            line.to_owned(),
            format!("{start}, {line} {end}"),
            format!("{start}, \"workload\": {{}}, \"steps\": [{line}] {end}"),
            format!("{{ \"nodes\": 5, {line} {end}"),
            format!("{{ \"name\": \"x\", {line} {end}"),
        ];
        let is_read = |text: &String| Scenario::parse("proposed.json", text).is_ok();
        assert!(whole.iter().any(is_read), "{name}: {line}");
    }
}

#[test]
fn a_proposed_line_never_changes_a_value() {
    let advice = |fields: &str| {
        let error =
            Scenario::parse("typed.json", &format!("{{ \"name\": \"x\", {fields} }}")).expect_err(fields);
        error.problems()[0].advice().unwrap_or_default().lines().next().unwrap_or_default().to_owned()
    };

    assert_eq!(advice(r#""nodes": 5.5"#), r#"for example "nodes": 5"#);
    for (step, expected) in [
        (r#"{ "sleep": { "ms": 5 } }"#, r#"write { "sleep": "5ms" }"#),
        (r#"{ "sleep": { "minutes": 5 } }"#, r#"write { "sleep": "5min" }"#),
        (r#"{ "sleep_ms": 5 }"#, r#"write { "sleep": "5ms" }"#),
        (r#"{ "remove_learner": 2 }"#, r#"write { "change": "-2" }"#),
        (r#"{ "sleep": "1,000ms" }"#, "for example"),
        (r#"{ "isolate": { "except": 1 } }"#, "for example"),
        (r#"{ "heal": false }"#, "for example"),
        (r#"{ "repeat": 7 }"#, r#"for example { "repeat": { "times": 7,"#),
        (r#"{ "crash": "!leader" }"#, "for example"),
        (r#"{ "crash": "followers 2" }"#, "for example"),
        (r#"{ "campaign": { "count": 2 } }"#, "for example"),
        (r#"{ "mark": "clé" }"#, "for example"),
        (
            r#"{ "type": "drop_messages", "kind": "PreVote" }"#,
            r#"write { "drop_pending": { "kind": "PreVote" } }"#,
        ),
        (
            r#"{ "drop_pending": { "kind": "AppendEntriesReply" } }"#,
            r#"write { "drop_pending": { "kind": "AppendEntriesResponse" } }"#,
        ),
        (r#"{ "never": { "that": "no_leader", "during": "1s" } }"#, "for example"),
    ] {
        let advice = advice(&format!(r#""nodes": 5, "steps": [{step}]"#));
        assert!(advice.starts_with(expected), "{step}: {advice}");
    }
}

#[test]
fn an_example_is_of_the_same_kind_as_the_mistake() {
    for (fields, example) in [
        (r#""pins": [{ "message": { "from": 0, "frob": 1 } }]"#, r#"{ "message": { "from""#),
        (r#""pins": [{ "message": { "latency": true } }]"#, r#"{ "message": { "from""#),
        (r#""pins": [{ "election_timeout": { "frob": 1 } }]"#, r#"{ "election_timeout": { "node""#),
        (r#""steps": [{ "pin": { "message": { "frob": 1 } } }]"#, r#"{ "pin": { "message": { "from""#),
        (r#""steps": [{ "call": { "op": { "delete": true } } }]"#, r#""delete": "x""#),
        (r#""network": { "latency": { "constant": true } }"#, r#""constant": "1ms""#),
        (r#""end": { "stop": true }"#, r#""stop": "#),
    ] {
        let error = Scenario::parse("typed.json", &format!(r#"{{ "name": "x", "nodes": 3, {fields} }}"#))
            .expect_err(fields);
        let advice = error.problems()[0].advice().unwrap_or_default();
        assert!(advice.starts_with(&format!("for example {example}")), "{fields}: {advice}");
    }
}

#[test]
fn a_markdown_fence_is_named() {
    for (before, after) in
        [("```jsonc\n", "\n```\n"), ("Scenario: try it\n\n  ~~~\n", "\n  ~~~"), ("", "\n```\n")]
    {
        let text = format!(r#"{before}{{ "name": "copied", "nodes": 2 }}{after}"#);
        let error = Scenario::parse("copied.json", &text).expect_err(&text);
        assert!(
            error.problems()[0]
                .advice()
                .is_some_and(|advice| advice.starts_with("remove the Markdown fence"))
        );
    }
}

/// What only differs in spelling is read as if it were written as usual.
#[test]
fn common_spellings_are_read() {
    let read = |fields: &str| {
        let text = format!("{{ \"name\": \"x\", \"nodes\": 5, {fields} }}");
        Scenario::parse("spelt.json", &text).unwrap_or_else(|error| panic!("{}", error.render(false, 110)))
    };
    for (typed, usual) in [
        ("\"steps\": [{ \"sleep\": \"10 ms\" }]", "\"steps\": [{ \"sleep\": \"10ms\" }]"),
        ("\"steps\": [{ \"sleep\": \"5 minutes\" }]", "\"steps\": [{ \"sleep\": \"5min\" }]"),
        ("\"steps\": [{ \"crash\": \"node 1\" }]", "\"steps\": [{ \"crash\": 1 }]"),
        ("\"steps\": [{ \"crash\": \"Leader\" }]", "\"steps\": [{ \"crash\": \"leader\" }]"),
        ("\"steps\": [{ \"propose\": 7 }]", "\"steps\": [{ \"propose\": \"7\" }]"),
        ("\"steps\": [{ \"dropPending\": {} }]", "\"steps\": [{ \"drop_pending\": {} }]"),
        ("\"steps\": { \"crash\": 0 }", "\"steps\": [{ \"crash\": 0 }]"),
        ("\"raft\": { \"preVote\": \"true\" }", "\"raft\": { \"pre_vote\": true }"),
        ("\"raft\": { \"election-timeout\": [\"150 ms\", \"300 ms\"] }", "\"seed\": 0"),
        ("\"network\": { \"loss\": \"10 %\" }", "\"network\": { \"loss\": \"10%\" }"),
        ("\"down\": 2.0", "\"down\": [2]"),
        ("\"events_max\": 1e6", "\"events_max\": 1000000"),
        ("\"steps\": [{ \"propose\": 7.0 }]", "\"steps\": [{ \"propose\": \"7.0\" }]"),
        ("\"down\": 2", "\"down\": [2]"),
        ("\"down\": [\"2\"]", "\"down\": [2]"),
    ] {
        assert_eq!(read(typed), read(usual), "{typed}");
    }
}

#[test]
fn errors_after_a_common_spelling_are_reported_at_their_position() {
    let text = "{\n  \"name\": \"x\", \"nodes\": \"3\",\n  \"steps\": [{ \"sleep\": \"10 ms\" }, \
                { \"crash\": 7 }]\n}";
    let error = Scenario::parse("spelt.json", text).expect_err("there is no node 7");
    assert_eq!((error.problems()[0].line(), error.problems()[0].column()), (3, 46), "{error}");
}
