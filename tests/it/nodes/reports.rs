//! What reports show of a user's node: the text of its messages, its entries, and an inferred commit index.

use super::wrapped::{FORMATTED, HOSTILE, Quirk, with};
use crate::support::{play, scenario};
use seaworthy::{Outcome, Run, Scenario};
use seaworthy_checker::oracles::Judge;
use seaworthy_debug::{Debugger, Renderer, Reply};
use seaworthy_failure::report::page::record;
use seaworthy_record::violation::RuleId;
use seaworthy_runner::Limits;
use seaworthy_view::{About, Detail, ExplainOptions, Heading, Kept, TableOptions};
use serde_json::Value;
use sim_core::Observer;

const PROBE: &str = "Probe { sequence: 0 }";
const REPLY: &str = "ProbeReply { sequence: 0 }";

/// Node 0 serves a stale read, because it counts a reply to a probe from before its restart.
fn stale_read() -> Scenario {
    let steps = r#""raft": { "election_timeout": ["10s", "20s"], "heartbeat": "1s" }, "steps": [
        { "elect": 0 }, { "hold": { "from": 1, "to": 0 } }, { "read": { "nodes": 0, "kind": "read_index" } },
        { "sleep": "20ms" }, { "reboot": 0 }, { "elect": 0 }, { "sleep": "20ms" },
        { "hold": { "from": 0, "to": [1, 2] } }, { "hold": { "from": 2, "to": 0 } },
        { "elect": 1 }, { "propose": { "to": 1, "command": "x" } }, { "sleep": "50ms" },
        { "read": { "nodes": 0, "kind": "read_index", "within": "0ms", "expect": "unanswered" } },
        { "deliver_one": { "from": 1, "to": 0, "kind": "Other" } }]"#;
    with(Quirk::Probes, "", scenario(steps))
}

fn watched(scenario: &Scenario) -> (Outcome, Kept) {
    record(scenario, 1, Limits::default()).expect("the node is registered")
}

/// Asserts that a report has the end of a message, and that this is only text.
#[track_caller]
fn assert_inert(report: &str) {
    assert!(report.contains("FORGED"), "{report}");
    assert!(!report.contains('\u{1b}') && !report.lines().any(|line| line.starts_with("FORGED")), "{report}");
}

#[test]
fn only_a_watched_run_formats_its_messages_and_it_stays_the_same() {
    let scenario = stale_read();
    let unwatched = play(&scenario);
    let mut records = Vec::new();
    Run::new(&scenario).seed(1).observer(&mut records).run().expect("the node is registered");
    assert_eq!(FORMATTED.get(), 0);

    let (outcome, kept) = watched(&scenario);
    assert!(FORMATTED.get() > 0);
    assert_eq!((outcome, kept.lines), (unwatched, records));
}

#[test]
fn an_explanation_shows_the_messages_that_confirmed_a_stale_read() {
    let (outcome, kept) = watched(&stale_read());
    assert_eq!(outcome.violations[0].rule_id(), Some(RuleId::StaleRead));
    let explain = |kept: &Kept, is_verbose| {
        kept.records().explanation(outcome.violation(), ExplainOptions { is_verbose, ..Default::default() })
    };

    // The first probe leaves and arrives, the node restarts, and the reply arrives.
    let brief = explain(&kept, false);
    let decisive = Vec::from_iter(brief.listed.iter().filter(|event| event.is_decisive));
    let position = |text: &str| {
        let found = decisive.iter().position(|it| it.text.contains(text) || it.messages == [text]);
        found.unwrap_or_else(|| panic!("no `{text}` in {}", brief.events))
    };
    assert!(["sends Probe", PROBE, "node 0 restarts", REPLY].map(position).is_sorted(), "{}", brief.events);
    assert!(brief.events.contains(&format!("| {REPLY}\n")), "{}", brief.events);

    let verbose = explain(&kept, true);
    assert!(verbose.listed.iter().all(|it| it.text.contains(" receives ") != it.messages.is_empty()));
    assert_inert(&verbose.events);
    assert_eq!(explain(&watched(&stale_read()).1, true), verbose);
}

#[test]
fn the_full_table_and_the_debugger_show_each_message() {
    let (outcome, kept) = watched(&stale_read());
    let empty = String::new;
    let heading = Heading {
        name: empty(),
        verdict: empty(),
        failed: true,
        seed: empty(),
        digest: empty(),
        ended: outcome.at,
    };
    let table = |detail| {
        let options =
            TableOptions { width: 150, color: false, ascii: false, detail, window: None, violation: None };
        kept.records().table(&heading, &options)
    };
    // Two replies are sent, and both arrive.
    assert_eq!([Detail::Full, Detail::Folded].map(|detail| table(detail).matches(REPLY).count()), [4, 0]);
    assert_inert(&table(Detail::Full));

    let renderer = Renderer { width: 200, color: false, ascii: false };
    let mut debugger = Debugger::new(stale_read(), 1, Limits::default(), renderer).unwrap();
    let mut next = |text: &str| match debugger.execute(&format!("next \"{text}\"")) {
        Reply::Told(answer) => answer,
        other => panic!("{other:?}"),
    };
    assert_inert(&next("Own(RequestVote"));
    let found = next("ProbeReply { seq");
    assert!(found.contains(&format!("| {PROBE}\n")) && found.contains(&format!("| {REPLY}\n")), "{found}");
}

#[test]
fn the_html_report_has_each_message_as_text() {
    let (outcome, kept) = watched(&stale_read());
    let mut page = Vec::new();
    kept.records().page(&About { violations: outcome.violations, ..About::default() }, &mut page).unwrap();
    let page = String::from_utf8(page).unwrap();
    assert_inert(&page);
    assert!(!page.contains(HOSTILE.split('\u{1b}').next().unwrap()));

    let start = page.find(r#"{"name":"#).unwrap();
    let data: Value = serde_json::Deserializer::from_str(&page[start..]).into_iter().next().unwrap().unwrap();
    let rows: Vec<usize> = serde_json::from_value(data["debug_texts"].clone()).unwrap();
    assert_eq!(rows.len() / 2, data["messages"].as_array().unwrap().len() / 8);
    assert_eq!(rows.chunks(2).filter(|row| data["texts"][row[1]] == REPLY).count(), 2);

    let events = data["explanation"]["events"].as_array().unwrap();
    for text in [PROBE, REPLY] {
        assert!(events.iter().any(|event| event["messages"][0] == text && event["weight"] == 3), "{text}");
    }
}

/// Returns the first violation of a run, which its records alone must give too.
#[track_caller]
fn what(scenario: &Scenario, rule: RuleId) -> String {
    let mut records = Vec::new();
    let outcome = Run::new(scenario).seed(1).observer(&mut records).run().expect("the node is registered");
    let mut judge = Judge::new(scenario.nodes);
    for (stamp, record) in &records {
        let json = serde_json::to_value(record).expect("a record is JSON");
        judge.observe(*stamp, &serde_json::from_value(json).expect("a record is read back"));
    }
    assert_eq!(judge.verdict(), outcome.violations);
    assert_eq!(outcome.violation().and_then(|it| it.rule_id()), Some(rule), "{outcome}");
    outcome.violations[0].what.clone()
}

#[test]
fn an_empty_entry_and_an_empty_command_are_told_apart() {
    let empty =
        scenario(r#""initial": { "0": { "log": [1] }, "1": { "log": [1] } }, "steps": [{ "elect": 0 }]"#);
    let what = what(&with(Quirk::EmptyCommands, "", empty), RuleId::LogsDiffer);
    let both = "index 1 has an empty command of term 1 on node 2, but an empty entry of term 1 on node 0";
    assert!(what.ends_with(both), "{what}");
}

#[test]
fn a_failed_step_shows_the_entries_and_an_inferred_commit_index() {
    const INFERRED: &str = "the commit index of node 0 was inferred";
    let failing = |quirk, predicate: &str| {
        let steps = format!(
            r#""nodes": 4, "members": {{ "voters": [0, 1, 2] }}, "steps": [{{ "elect": 0 }}, {{ "propose": "a\n" }},
            {{ "sleep": "100ms" }}, {{ "isolate": 0 }}, {{ "change": "+3" }}, {{ "elect": 1 }},
            {{ "propose": {{ "to": 1, "command": "b" }} }}, {{ "assert": {predicate} }}]"#
        );
        what(&with(quirk, "", scenario(&steps)), RuleId::AssertFailed)
    };

    for (predicate, part) in [
        (
            r#"{ "logs_equal": [0, 1] }"#,
            r#"has a configuration (nodes 0, 1, 2 and 3 as voters) of term 1 on node 0, but the command "b" of term 2"#,
        ),
        (
            r#"{ "committed_at": { "index": 1, "command": "z" } }"#,
            r#"the command "a\n" is applied at index 1"#,
        ),
        (r#"{ "entries": { "nodes": 1, "end_with": ["z"] } }"#, r#"at index 2: the command "b""#),
    ] {
        let what = failing(Quirk::None, predicate);
        assert!(what.contains(part), "{what}");
    }

    let behind = r#"{ "commit_index": { "nodes": 0, "at_least": 2 } }"#;
    assert_eq!(
        [Quirk::HidesCommits, Quirk::None].map(|it| failing(it, behind).contains(INFERRED)),
        [true, false]
    );
}

#[cfg(feature = "mutations")]
fn example(bug: &str) -> Scenario {
    let path = crate::support::root().join(format!("scenarios/mutations/{bug}.json"));
    Scenario {
        expect: seaworthy_scenario::Expect::Pass,
        ..Scenario::read(path).expect("the scenario is valid")
    }
}

#[cfg(feature = "mutations")]
#[test]
fn a_wrong_commit_says_whether_its_index_was_inferred() {
    const BUG: &str = "prior_term_commit_by_counting";
    let [inferred, reported] = [Quirk::HidesCommits, Quirk::None].map(|quirk| {
        what(&with(quirk, BUG, Scenario { mutation: None, ..example(BUG) }), RuleId::CommitOfOlderTerm)
    });
    let remark = "the commit index of node 0 was inferred from the entries that it applied or announced";
    assert_eq!(inferred, format!("{reported}; {remark}"));
}

#[cfg(feature = "mutations")]
#[test]
fn each_rule_that_compares_two_entries_shows_both() {
    for (bug, rule) in [
        ("prev_term_not_compared", RuleId::LogsDiffer),
        ("commit_not_capped", RuleId::CommitOfOtherLog),
        ("up_to_date_by_index_only", RuleId::LeaderLacksEntry),
    ] {
        let what = what(&example(bug), rule);
        assert_eq!(what.matches("the command \"").count(), 2, "{what}");
    }
}
