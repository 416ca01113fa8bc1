//! Draws predicates and clusters: a predicate is true, false or an error, and the same in every step.

use crate::support::{play, scenario};
use seaworthy_record::violation::RuleId;
use seaworthy_scenario::Predicate;
use sim_core::RandomStream;
use std::collections::{BTreeMap, BTreeSet};
use test_host::bulk;

/// Each predicate without parts. `@` stands for a target, and `#` for a number from 1 to 3.
const LEAVES: &[(&str, &str)] = &[
    ("single_leader", r#"{ "nodes": @ }"#),
    ("single_leader", r#"{ "not": @, "term_above": "m" }"#),
    ("no_leader", "@"),
    ("leader_is", "@"),
    ("term", r#"{ "nodes": @, "at_least": # }"#),
    ("terms_agree", "@"),
    ("role", r#"{ "nodes": @, "is": "follower" }"#),
    ("vote", r#"{ "nodes": @, "is": @ }"#),
    ("committed", r#"{ "command": "x", "nodes": @ }"#),
    ("not_committed", r#"{ "command": "x", "nodes": @ }"#),
    ("entries", r#"{ "nodes": @, "count": # }"#),
    ("entries", r#"{ "nodes": @, "which": "commit", "end_with": ["x"] }"#),
    ("committed_at", r#"{ "command": "x", "index": # }"#),
    ("commit_index", r#"{ "nodes": @, "at_least": # }"#),
    ("last_index", r#"{ "nodes": @, "equals": # }"#),
    ("logs_equal", "@"),
    ("synced", "@"),
    ("durable", "@"),
    ("up", "#"),
    ("count", r#"{ "nodes": @, "at_most": # }"#),
    ("messages", r#"{ "from": @, "to": @, "since": "m", "at_most": # }"#),
    ("message_bytes", r#"{ "from": @, "at_least": # }"#),
    ("elapsed", r##"{ "since": "m", "at_most": "#00ms" }"##),
    ("index", r#"{ "nodes": @, "which": "applied", "at_most": "m" }"#),
    ("last_entry", r#"{ "nodes": @, "term": # }"#),
    ("log_length", r#"{ "nodes": @, "at_least": # }"#),
    ("disk_bytes", r#"{ "nodes": @, "at_most": #00 }"#),
    ("storage_operations", r#"{ "nodes": @, "at_least": # }"#),
    ("halted", "@"),
    ("members", r#"{ "nodes": @, "voters": @ }"#),
    ("joint", "@"),
    ("in_config", r#"{ "nodes": @, "of": @ }"#),
    ("not_in_config", "@"),
    ("machine_equal", "@"),
    ("value", r#"{ "nodes": @, "key": "k", "absent": true }"#),
    ("clients_done", "{}"),
    ("calls", r#"{ "outcome": "ok", "at_least": # }"#),
    ("reads", r#"{ "nodes": @, "at_most": # }"#),
    ("leaders_elected", r#"{ "at_least": # }"#),
    ("without_service", r##"{ "at_most": "#00ms" }"##),
];

const TARGETS: &[&str] = &[
    "0",
    "[1, 2]",
    r#""all""#,
    r#""up""#,
    r#""crashed""#,
    r#""isolated""#,
    r#""connected""#,
    r#""leader""#,
    r#""leader of term 2""#,
    r#""follower 1""#,
    r#""followers""#,
    r#""candidates""#,
    r#""all but leader""#,
    r#""some""#,
];

const RANDOM_TARGETS: &[&str] =
    &[r#""random""#, r#""majority""#, r#""all but minority""#, r#"["leader", "majority with leader"]"#];

/// Steps that any cluster can execute.
const STEPS: &[&str] = &[
    r#"{ "sleep": ["1ms", "400ms"] }"#,
    r#"{ "sleep": "320ms" }, { "propose": { "to": "up", "command": "x" } }, { "sleep": ["1ms", "90ms"] }"#,
    r#"{ "crash": "random" }"#,
    r#"{ "restart": "all" }"#,
    r#"{ "isolate": "random" }"#,
    r#"{ "partition": [[0], [1], [2]] }"#,
    r#""heal""#,
    r#"{ "mark": "m" }"#,
];

/// A cluster whose first three entries no predicate can know.
const COMPACTED: &str = r#""initial": { "0": { "snapshot": { "index": 3, "term": 1 } },
    "1": { "snapshot": { "index": 3, "term": 1 } }, "2": { "snapshot": { "index": 3, "term": 1 } } },"#;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Truth {
    True,
    False,
    Error,
}

impl Truth {
    const fn negated(self) -> Self {
        match self {
            Self::True => Self::False,
            Self::False => Self::True,
            Self::Error => Self::Error,
        }
    }
}

/// A cluster after some steps.
struct Cluster {
    options: &'static str,
    steps: String,
}

impl Cluster {
    fn draw(draws: &mut RandomStream) -> Self {
        let options = *draws.pick(&["", r#""raft": { "preset": "production" },"#, COMPACTED]);
        let mut steps = r#"{ "mark": "m" }, { "bind": { "name": "some", "to": "majority" } },
            { "call": { "put": { "key": "k", "value": "1" }, "wait": false } }"#
            .to_string();
        for _ in 0..draws.below(6) {
            steps = format!("{steps}, {}", draws.pick(STEPS));
        }
        Self { options, steps }
    }

    /// Returns whether a step passes, fails because its predicate is false, or fails with an error.
    fn result_of(&self, step: &str) -> Truth {
        let Self { options, steps } = self;
        let fields = format!(r#"{options} "end": {{ "stop": "checked" }}, "steps": [{steps}, {step}]"#);
        let outcome = play(&scenario(&fields));
        let Some(violation) = outcome.violation() else { return Truth::True };

        if violation.rule_id() == Some(RuleId::StepImpossible) {
            let causes = ["a random target", "its entry is not known any more"];
            assert!(causes.iter().any(|cause| violation.what.contains(cause)), "{}", violation.what);
            return Truth::Error;
        }
        let rules = [RuleId::AssertFailed, RuleId::UntilTimedOut, RuleId::AlwaysFailed];
        assert!(violation.rule_id().is_some_and(|rule| rules.contains(&rule)), "{}", violation.what);
        Truth::False
    }

    fn truth_of(&self, predicate: &str) -> Truth {
        self.result_of(&format!(r#"{{ "assert": {predicate} }}"#))
    }

    /// Draws a predicate. Returns it with the result that follows from those of its leaves.
    fn draw_predicate(&self, draws: &mut RandomStream, depth: u32) -> (String, Truth) {
        if depth == 0 || draws.below(3) == 0 {
            return self.draw_leaf(draws);
        }

        let (first, one) = self.draw_predicate(draws, depth - 1);
        let kind = *draws.pick(&["not", "builtin_only", "all", "all", "any", "any"]);
        match kind {
            "not" => return (format!(r#"{{ "not": {first} }}"#), one.negated()),
            "builtin_only" => {
                return (format!(r#"{{ "{kind}": {{ "that": {first}, "why": "drawn" }} }}"#), one);
            }
            _ => {}
        }

        let (second, other) = self.draw_predicate(draws, depth - 1);
        let deciding = if kind == "all" { Truth::False } else { Truth::True };
        let truth = [Truth::Error, deciding].into_iter().find(|truth| [one, other].contains(truth));
        (format!(r#"{{ "{kind}": [{first}, {second}] }}"#), truth.unwrap_or(one))
    }

    fn draw_leaf(&self, draws: &mut RandomStream) -> (String, Truth) {
        let (name, value) = *draws.pick(LEAVES);
        let mut is_random = false;
        let mut text = String::new();
        for letter in value.chars() {
            match letter {
                '@' if draws.below(16) == 0 => {
                    is_random = true;
                    text += *draws.pick(RANDOM_TARGETS);
                }
                '@' => text += *draws.pick(TARGETS),
                '#' => text += &draws.between(1, 3).to_string(),
                letter => text.push(letter),
            }
        }

        let predicate = format!(r#"{{ "{name}": {text} }}"#);
        let truth = self.truth_of(&predicate);
        let may_be_forgotten = self.options == COMPACTED && matches!(name, "entries" | "committed_at");
        if is_random || !may_be_forgotten {
            assert_eq!(truth == Truth::Error, is_random, "{predicate} after {}", self.steps);
        }
        (predicate, truth)
    }
}

#[test]
fn every_predicate_can_be_drawn() {
    let drawn = LEAVES.iter().map(|(name, _)| *name).chain(["all", "any", "not", "builtin_only"]);
    // The built-in node prints nothing, so `servers/moments.rs` has the cases of `printed`.
    let all = Predicate::NAMES.iter().copied().filter(|name| *name != "printed");
    assert_eq!(BTreeSet::from_iter(drawn), BTreeSet::from_iter(all));
}

#[test]
#[ignore = "slow"]
fn a_predicate_and_its_negation_never_both_pass_and_both_fail_only_with_an_error() {
    let cases = bulk(300, 10_000);
    let mut counts: BTreeMap<Truth, u64> = BTreeMap::new();
    for seed in 0..cases {
        let mut draws = RandomStream::new(seed, "predicates", 0);
        let cluster = Cluster::draw(&mut draws);
        let (predicate, truth) = cluster.draw_predicate(&mut draws, 2);
        let negation = format!(r#"{{ "not": {predicate} }}"#);
        let case = format!("seed {seed}: {predicate} after {}", cluster.steps);
        *counts.entry(truth).or_default() += 1;

        assert_eq!(cluster.truth_of(&predicate), truth, "{case}");
        assert_eq!(cluster.truth_of(&negation), truth.negated(), "{case}");

        let condition = format!(
            r#"{{ "if": {{ "that": {predicate}, "then": [], "else": [{{ "assert": {{ "elapsed": {{ "at_least": "1h" }} }} }}] }} }}"#
        );
        assert_eq!(cluster.result_of(&condition), truth, "{case}");

        // A wait ends at once unless its predicate is false, and `always` unless it is true.
        if truth != Truth::False {
            let until = format!(r#"{{ "until": {{ "that": {predicate} }} }}"#);
            let always = format!(r#"{{ "always": {{ "that": {negation}, "for": "1s" }} }}"#);
            assert_eq!(cluster.result_of(&until), truth, "{case}");
            assert_eq!(cluster.result_of(&always), truth.negated(), "{case}");
        }
    }

    for truth in [Truth::True, Truth::False, Truth::Error] {
        assert!(counts[&truth] >= cases / 20, "{counts:?}");
    }
}
