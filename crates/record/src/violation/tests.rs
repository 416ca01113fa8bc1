//! Tests every rule with an example, and the texts of earlier versions.

use super::*;
use std::collections::BTreeSet;

/// The facts of a violation with their signature, and how a version without facts reported the same.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Example {
    facts: Facts,
    node: Option<ProcessId>,
    #[serde(default)]
    step: String,
    signature: String,
    /// `None` for a rule that is newer than the facts.
    old_what: Option<String>,
    old_cause: Option<String>,
    old_signature: Option<String>,
}

const STAMP: Stamp = Stamp { number: 1, at: VirtualTime::ZERO };

impl Example {
    fn violation(&self) -> Violation {
        Violation::of(self.facts.clone(), STAMP, self.node).in_step(&self.step)
    }

    fn old_violation(&self) -> Option<Violation> {
        let text = Violation::new(self.facts.rule_id().property(), STAMP, self.node, self.old_what.clone()?);
        Some(Violation { cause: self.old_cause.clone(), ..text })
    }
}

fn lines<T: serde::de::DeserializeOwned>(text: &str) -> Vec<T> {
    let read = |line| serde_json::from_str(line).unwrap_or_else(|error| panic!("{error}: {line}"));
    text.lines().map(read).collect()
}

fn examples() -> Vec<Example> {
    lines(include_str!("tests/rules.ndjson"))
}

/// Reads a signature as files store it.
fn stored(signature: &str) -> Signature {
    serde_json::from_value(signature.into()).unwrap()
}

/// Returns all that programs and readers derive from a violation, except its sentences.
fn derived(violation: &Violation) -> (Option<RuleId>, Signature, String, &'static str) {
    (violation.rule_id(), violation.signature(), violation.headline(), violation.rule())
}

fn text(property: Property, node: Option<u16>, what: &str) -> Violation {
    Violation::new(property, STAMP, node.map(ProcessId), what.to_string())
}

#[test]
fn every_rule_has_an_example_and_its_own_id() {
    let covered: BTreeSet<RuleId> = examples().iter().map(|example| example.facts.rule_id()).collect();
    for rule in RuleId::ALL {
        assert!(covered.contains(rule), "add an example of {rule} to tests/rules.ndjson");
        assert_eq!(rule.name().parse(), Ok(*rule));
    }
    for property in Property::ALL {
        assert!(RuleId::ALL.iter().any(|rule| rule.property() == *property), "{property} has no rule");
    }
}

#[test]
fn violations_and_signatures_are_stored_without_loss() {
    for example in examples() {
        let violation = example.violation();
        assert_eq!(violation.signature().as_str(), example.signature);
        assert_eq!(stored(&example.signature), violation.signature());
        if violation.property != Property::Linearizability {
            assert_eq!(violation.signature().rule_id(), Some(example.facts.rule_id()));
        }
        let json = serde_json::to_value(&violation).unwrap();
        assert_eq!(json["facts"]["rule"], example.facts.rule_id().name());
        assert_eq!(serde_json::from_value::<Violation>(json).unwrap(), violation);
    }
}

#[test]
#[ignore = "slow"]
fn rewording_a_sentence_changes_no_rule_signature_or_headline() {
    let examples = examples();
    // The sentences of the other rules are the most misleading ones.
    let sentences = examples.iter().filter_map(|example| example.old_what.clone());
    let sentences: Vec<String> = sentences.chain([String::new(), "alles kaputt".to_string()]).collect();
    for violation in examples.iter().map(Example::violation) {
        let expected = derived(&violation);
        for sentence in &sentences {
            let what = sentence.clone();
            let cause = Some(sentence.clone());
            let reworded = Violation { what, cause, ..violation.clone() };
            assert_eq!(derived(&reworded), expected, "{sentence}");
            assert!(reworded.has_same_facts(&violation) && reworded.has_same_step(&violation), "{sentence}");
        }
    }
}

#[test]
fn an_old_text_has_the_rule_signature_and_headline_of_its_facts() {
    for example in examples() {
        let (Some(old), Some(signature)) = (example.old_violation(), &example.old_signature) else {
            continue;
        };
        let new = example.violation();
        let mut expected = derived(&new);
        // Its text may be anything.
        expected.0 = expected
            .0
            .map(|rule| if rule == RuleId::InvalidHistory { RuleId::NotLinearizable } else { rule });
        assert_eq!(derived(&old), expected, "{}", old.what);
        assert_eq!(stored(signature), new.signature(), "{signature}");
        assert!(old.has_same_facts(&new), "{}", old.what);
    }
}

#[test]
fn signatures_separate_the_same_failures_as_the_old_ones() {
    let examples = examples();
    let pairs =
        examples.iter().filter_map(|it| Some((it.old_signature.as_ref()?, it.violation().signature())));
    let pairs: BTreeSet<_> = pairs.collect();
    let (old, new): (BTreeSet<_>, BTreeSet<_>) = pairs.iter().cloned().unzip();
    assert_eq!(old.len(), pairs.len());
    assert_eq!(new.len(), pairs.len());
}

/// The file has one failure per signature that `fuzz --mutation` reported in the last version without facts.
#[test]
fn the_failures_of_old_campaigns_get_the_rules_of_the_examples() {
    let examples = examples();
    for (signature, violation) in lines::<(String, Violation)>(include_str!("tests/old_campaigns.ndjson")) {
        let example = examples.iter().find(|example| example.old_signature.as_ref() == Some(&signature));
        let rule = example.map_or(RuleId::Panicked, |example| example.facts.rule_id());
        assert_eq!(violation.rule_id(), Some(rule), "{signature}");
        assert_eq!(violation.signature(), stored(&signature));
    }
}

#[test]
fn an_old_text_may_name_its_nodes() {
    for example in examples().iter().filter(|example| example.step.is_empty()) {
        let Some(old) = example.old_violation() else { continue };
        let what =
            old.what.strip_prefix('1').map_or_else(|| old.what.clone(), |rest| format!("\"b 1\"{rest}"));
        assert_eq!(Violation { what, ..old.clone() }.signature(), old.signature());
    }
}

/// Returns the numbers of a sentence that neither follow a noun nor precede one.
fn bare_numbers(sentence: &str) -> Vec<String> {
    const BEFORE: [&str; 12] = [
        "node", "nodes", "term", "index", "read", "client", "command", "hash", "process", "most", "position",
        "revision",
    ];
    const AFTER: [&str; 14] = [
        "messages",
        "bytes",
        "requests",
        "voter",
        "voters",
        "entries",
        "reads",
        "sessions",
        "times",
        "events",
        "steps",
        "later",
        "elections",
        "snapshots",
    ];

    let words: Vec<&str> =
        sentence.split([' ', ',', ':', ';', '(', ')', '\n']).filter(|word| !word.is_empty()).collect();
    let is_number = |word: &str| word.trim_end_matches("'s").bytes().all(|byte| byte.is_ascii_digit());
    let is_bare = |at: &usize| {
        // "nodes 0, 1 and 2", and "2 of 5 voters".
        let mut before = words[..*at].iter().rev();
        let is_listed = before.clone().find(|word| !is_number(word) && **word != "and") == Some(&"nodes");
        let after = words[at + 1..].iter().find(|word| !is_number(word) && **word != "of");
        let follows = before.next().is_some_and(|word| BEFORE.contains(&word.to_lowercase().as_str()));
        is_number(words[*at]) && !is_listed && !follows && !after.is_some_and(|word| AFTER.contains(word))
    };
    (0..words.len()).filter(is_bare).map(|at| words[at].to_string()).collect()
}

#[test]
fn no_number_stands_without_its_noun() {
    // The message of a panic is the node's own.
    for violation in examples().iter().map(Example::violation).filter(|it| it.property != Property::NoPanic) {
        for text in [violation.details(), violation.headline(), violation.cause.unwrap_or_default()] {
            assert_eq!(bare_numbers(&text), [""; 0], "{text}");
        }
    }
    assert_eq!(bare_numbers("node 0 serves read 1 from 7, though 2 was committed"), ["7", "2"]);
    assert_eq!(bare_numbers("the votes of 1 of 2 voters only (0), and node 3 and 4"), ["0", "4"]);
}

#[test]
fn a_file_without_the_facts_that_only_explain_has_the_same_violation() {
    let mut explained = BTreeSet::new();
    for example in examples() {
        let mut json = serde_json::to_value(&example.facts).unwrap();
        let optional =
            ["others", "mismatch", "detail", if json["entry_term"].is_null() { "" } else { "disks" }];
        json.as_object_mut().unwrap().retain(|field, _| !optional.contains(&field.as_str()));
        let facts: Facts = serde_json::from_value(json).unwrap();
        if facts != example.facts {
            let old = Violation::of(facts, STAMP, example.node).in_step(&example.step);
            let new = example.violation();
            assert!(old.has_same_facts(&new) && old.what != new.what, "{}", new.what);
            explained.insert(example.facts.rule_id());
        }
    }
    assert_eq!(explained.len(), 17, "{explained:?}");
}

#[test]
fn snapshots_at_one_index_differ_in_what_the_sentence_says() {
    use crate::raft::{Hash64, Members, SnapshotFacts};
    let held = SnapshotFacts { index: 9, term: 2, members: Members::voters(3), ..SnapshotFacts::default() };
    let says = |found: SnapshotFacts| {
        let facts = Facts::RecoveredOtherSnapshot {
            found: 9,
            durable: 9,
            mismatch: Mismatch::of_snapshots(&found, &held),
        };
        Violation::of(facts, STAMP, Some(ProcessId(1))).what.split_once(": ").unwrap().1.to_string()
    };
    assert_eq!(
        says(SnapshotFacts { members: Members::voters(1), ..held.clone() }),
        "the configuration has node 0 as voter after recovery, but nodes 0, 1 and 2 as voters on the disk"
    );
    assert_eq!(
        says(SnapshotFacts { term: 1, ..held.clone() }),
        "index 9 has term 1 after recovery, but term 2 on the disk"
    );
    assert!(
        says(SnapshotFacts { state: Hash64(5), ..held.clone() })
            .starts_with("the state has hash 0000000000000005")
    );
    assert!(says(SnapshotFacts { log: Hash64(5), ..held.clone() }).starts_with("a compacted entry"));
}

#[test]
fn different_facts_are_different_violations_with_one_signature() {
    let of = |index| Violation::of(Facts::CommitBeyondLog { index, last: 1 }, STAMP, Some(ProcessId(0)));
    assert_eq!(of(2).signature(), of(3).signature());
    assert!(!of(2).has_same_facts(&of(3)));
}

#[test]
fn a_step_is_recognized_by_its_path_or_by_what_it_asks_for() {
    let of = |path, predicate: &str, reason: &str| {
        let facts = Facts::AssertFailed { predicate: predicate.into(), reason: reason.into(), detail: None };
        Violation::of(facts, STAMP, None).in_step(path)
    };
    let old = text(Property::Expectation, None, "steps[3]: assert no_leader: 1 leads term 1");
    assert!(old.has_same_step(&of("steps[3]", "single_leader", "no node leads")));
    assert!(old.has_same_step(&of("steps[9]", "no_leader", "node 2 leads term 2")));
    assert!(!old.has_same_step(&of("steps[9]", "single_leader", "no node leads")));
    assert_eq!(old.what_without_step(), "assert no_leader: 1 leads term 1");
    assert_eq!(of("end", "a", "b").what, "end: expected that a holds, but b");
    assert_eq!(of("end", "a", "b").what_without_step(), of("", "a", "b").what);
}

#[test]
fn a_follower_and_a_leader_break_different_rules() {
    let of = |facts| Violation::of(facts, STAMP, Some(ProcessId(1)));
    let leader = of(Facts::CommitOfOlderTerm { index: 2, term: 4, entry_term: 2, disks: None });
    assert_eq!(leader.headline(), "Node 1 committed an entry from an older term");
    assert!(leader.rule().starts_with("A leader"));
    assert!(leader.details().starts_with("node 1, leader"));
    assert!(of(Facts::CommitWithoutLeader { index: 3, committed: 2 }).rule().starts_with("A follower"));
}

#[test]
fn the_process_of_a_history_is_replaced_by_its_client_or_left_out() {
    let found = text(Property::Linearizability, None, "  process 7   get\n  process 12  put\n  why");
    assert_eq!(found.details(), "  get\n  put\n  why");
    let listed =
        Violation { what: "  process 7  get  called #12 at 1ms  returned #20".to_string(), ..found.clone() };
    assert_eq!(listed.conflicting_calls(), [12]);
    let named = found.details_with_clients(|process| (process == 7).then_some(1));
    assert_eq!(named, "  client 1  get\n  put\n  why");
}

#[test]
fn an_unknown_text_is_its_own_headline_and_signature() {
    let unknown = text(Property::CommitLegality, Some(1), "1 did \u{1b}something\nelse");
    assert_eq!(unknown.headline(), "Node 1 did  something");
    assert_eq!(unknown.rule_id(), None);
    assert_eq!(unknown.rule(), Property::CommitLegality.rule());
    assert_eq!(unknown.signature().as_str(), "commit_legality: # did \u{1b}something\nelse");
    assert_eq!(stored(unknown.signature().as_str()), unknown.signature());
    assert_eq!(text(Property::Expectation, Some(1), "12 entries").headline(), "12 entries");
    assert_eq!(text(Property::Expectation, None, "").headline(), "");
}
