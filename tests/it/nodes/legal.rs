//! No legal Raft is accused: harmless breaches of a rule are notes, and a node gets only the features that it
//! declares.

use super::on;
use crate::support::{assert_current, directory_with, play, printed, root, scenario};
use seaworthy::{Run, Scenario};
use seaworthy_checker::oracles::Judge;
use seaworthy_failure::capsule::{Answer, Capsule};
use seaworthy_failure::report;
use seaworthy_fuzz::{LIMITS, draw, run_seed};
use seaworthy_node::{
    Action, Actions, Builtin, BuiltinSettings, Declaration, Event, Feature, Host, Implementation, LogIndex,
    MessageFacts, Node, NodeId, Options, Refusal, Report, Start, Timer, register,
};
use seaworthy_outcome::{RunWarningKind, WarningSum};
use seaworthy_record::violation::{Necessity, RuleId, Violation};
use sim_core::Observer;
use std::sync::atomic::{AtomicU64, Ordering};

type Message = <Builtin as Node>::Message;

#[derive(Clone, Copy, Debug, PartialEq)]
enum Habit {
    /// Reports commit index 0 with each heartbeat.
    LowersCommit,
    /// Sends its last entries again with each heartbeat.
    Repeats,
    /// Appends a proposal or a change only with the next heartbeat.
    Batches,
    /// Panics on every feature.
    Plain,
    /// The same, and refuses every proposal.
    Stuck,
    /// Has an injected bug, which a scenario can give only to the built-in node.
    #[cfg(feature = "mutations")]
    Bug(&'static str),
}

/// How often a node has met a feature. The shrinker would only drop a candidate that panics.
static UNDECLARED: AtomicU64 = AtomicU64::new(0);

/// The built-in node with a habit.
struct Unusual {
    inner: Builtin,
    habit: Habit,
    last_entries: Option<(NodeId, Message)>,
    proposals: Vec<Event<Message>>,
}

fn expect_plain(habit: Habit, is_plain: bool) {
    if matches!(habit, Habit::Plain | Habit::Stuck) && !is_plain {
        UNDECLARED.fetch_add(1, Ordering::Relaxed);
        panic!("a feature that the node has not declared");
    }
}

impl Node for Unusual {
    type Message = Message;
    type Settings = Habit;

    fn start(habit: &Habit, start: &Start, host: &mut impl Host<Message>) -> Self {
        let Options { pre_vote, check_quorum, lease_reads, forward_proposals, priority, .. } = start.options;
        let has_option = pre_vote || check_quorum || lease_reads || forward_proposals || priority != 0;
        let all_vote = start.configuration.is_voter(start.id) && start.configuration.learners().is_empty();
        expect_plain(*habit, all_vote && !has_option && start.durable.snapshot.is_none());
        #[cfg(feature = "mutations")]
        let start = &{
            let mut start = start.clone();
            if let Habit::Bug(name) = habit {
                start.options.mutation = name.parse().ok();
            }
            start
        };
        let inner = Builtin::start(&BuiltinSettings::default(), start, host);
        Self { inner, habit: *habit, last_entries: None, proposals: Vec::new() }
    }

    fn handle(&mut self, event: Event<Message>, host: &mut impl Host<Message>) {
        use Event::{Applied, Campaign, Durable, Propose};
        let is_basic = matches!(
            event,
            Event::Message { .. } | Event::Timer(_) | Durable(_) | Propose(_) | Campaign | Applied(_)
        );
        expect_plain(self.habit, is_basic);

        let mut actions = Actions::default();
        actions.now = host.now();
        match (self.habit, &event) {
            (Habit::Stuck, Propose(_)) => return host.refuse(Refusal::TooMuchUncommitted),
            (Habit::Batches, Propose(_) | Event::Change(_)) => return self.proposals.push(event),
            (Habit::Batches, Event::Timer(Timer::Heartbeat)) => {
                for proposal in self.proposals.drain(..) {
                    self.inner.handle(proposal, &mut actions);
                }
                actions.list.retain(|action| !matches!(action, Action::Accept(..) | Action::Refuse(_)));
            }
            (Habit::LowersCommit, Event::Timer(Timer::Heartbeat)) => {
                host.report(&Report::Committed(LogIndex(0)))
            }
            (Habit::Repeats, Event::Timer(Timer::Heartbeat)) => {
                if let Some((to, message)) = &self.last_entries {
                    host.send(*to, message.clone());
                }
            }
            _ => {}
        }

        self.inner.handle(event, &mut actions);
        for action in actions.list {
            if let Action::Send(to, message) = &action
                && let MessageFacts::AppendEntries { entries: 1.., .. } = Self::describe(message)
            {
                self.last_entries = Some((*to, message.clone()));
            }
            action.perform(host);
        }
    }

    fn leader(&self) -> Option<NodeId> {
        self.inner.leader()
    }

    fn describe(message: &Message) -> MessageFacts {
        Builtin::describe(message)
    }

    fn size(message: &Message) -> u32 {
        Builtin::size(message)
    }
}

fn with(habit: Habit, scenario: Scenario) -> Scenario {
    let name = format!("{habit:?}");
    let changes = (habit == Habit::Batches).then_some(Feature::ConfigurationChanges);
    register(Implementation::new::<Unusual>(
        Declaration::new(&name, "1").with_features([Feature::OptionalNoop]).with_features(changes),
        habit,
    ));
    on(&name, scenario)
}

fn one_write(habit: Habit) -> Scenario {
    with(
        habit,
        scenario(
            r#""steps": [LED, { "propose": { "command": "x", "expect": "any" } }, { "sleep": "300ms" }]"#,
        ),
    )
}

fn rules(found: &[Violation]) -> Vec<RuleId> {
    found.iter().filter_map(Violation::rule_id).collect()
}

#[test]
fn a_harmless_breach_is_a_note_unless_the_check_is_strict() {
    for (habit, rule) in
        [(Habit::LowersCommit, RuleId::CommitDecreased), (Habit::Repeats, RuleId::NoProgress)]
    {
        let lenient = one_write(habit);
        let mut records = Vec::new();
        let outcome = Run::new(&lenient).seed(1).observer(&mut records).run().unwrap();
        assert_eq!((rules(&outcome.violations), rules(&outcome.notes())), (vec![], vec![rule]));
        assert_eq!(play(&lenient), outcome);

        let mut judge = Judge::new(lenient.nodes);
        for (stamp, record) in &records {
            judge.observe(*stamp, &serde_json::from_value(serde_json::to_value(record).unwrap()).unwrap());
        }
        assert_eq!(
            (judge.verdict(), judge.notes()),
            (vec![], &outcome.notes()[..]),
            "the records alone give the verdict"
        );

        assert!(report::text(&lenient, &outcome, "").contains(&format!("\n  note {rule} (legal): ")));
        assert_eq!(report::run_json(&lenient, &outcome, "")["notes"][0]["facts"]["rule"], rule.name());
        let mut sums = WarningSum::of(&outcome);
        sums.add(&outcome);
        let notes = sums.lines(None, 2).into_iter().filter(|line| line.kind == RunWarningKind::Note);
        assert_eq!(
            Vec::from_iter(notes.map(|line| line.to_string())),
            [format!("notes (legal, and failures only with --strict): {rule} in 2 runs")]
        );
        assert_eq!(serde_json::to_value(&sums).unwrap()["note"]["rules"][rule.name()], 2);

        let strict = play(&Scenario { strict: true, ..lenient });
        assert_eq!((rules(&strict.violations)[0], rules(&strict.notes())), (rule, vec![]));
    }
}

#[test]
fn the_liveness_check_and_the_drills_wait_for_a_leader_that_appends_later() {
    let mut drilled =
        scenario(r#""raft": { "heartbeat": "5ms" }, "end": { "live": { "drills": ["requests"] } }"#);
    drilled.implementation = one_write(Habit::Batches).implementation;
    let outcome = play(&drilled);
    assert_eq!(outcome.violations, []);
    assert_eq!(outcome.sentences(RunWarningKind::SkippedDrill), [""; 0]);
    assert_eq!(play(&one_write(Habit::Batches)).violations, []);
}

#[test]
fn a_quorum_is_not_blamed_if_a_waiting_change_needs_another_node() {
    let fields = r#""members": { "voters": [0] }, "raft": { "noop_on_election": true },
        "steps": [{ "sleep": "1s" }, { "change": { "to": 0, "changes": "+1", "expect": "any" } }],
        "end": { "live": { "core": "quorum", "within": "5s" } }"#;
    let outcome = play(&with(Habit::Batches, scenario(fields)));
    assert_eq!(outcome.violations, []);
    assert!(
        outcome
            .sentences(RunWarningKind::HealedInstead)
            .concat()
            .ends_with("a change that was still waiting needs another node")
    );
}

#[cfg(feature = "mutations")]
#[test]
#[ignore = "slow"]
fn the_injected_bugs_of_the_node_fail_another_raft_too_except_two_harmless_ones() {
    let mut failed = 0;
    let mut noted = Vec::new();
    let examples =
        crate::support::example_scenarios().into_iter().filter(|(path, _)| path.starts_with("mutations"));
    for (_, mut example) in examples {
        let Some(bug) = example.mutation.take().and_then(|name| name.parse::<raft_node::Mutation>().ok())
        else {
            continue;
        };
        let declaration = Declaration::new("buggy", "1").with_features(Feature::ALL.iter().copied());
        register(Implementation::new::<Unusual>(declaration, Habit::Bug(bug.name())));
        let outcome = Run::new(&Scenario { implementation: Some("buggy".into()), ..example }).run().unwrap();
        match outcome.violation() {
            Some(_) => failed += 1,
            // Without a note, a strict run would be the same: the scenario reaches the bug only on the
            // built-in node.
            None if outcome.notes().is_empty() => {}
            None => noted.push((bug.name(), rules(&outcome.notes()))),
        }
    }
    let harmless = [
        ("commit_goes_back", vec![RuleId::CommitDecreased]),
        ("learner_campaigns", vec![RuleId::CandidateNotVoter]),
    ];
    assert_eq!(noted, harmless);
    assert!(failed > 50, "{failed}");
}

#[test]
#[ignore = "slow"]
fn a_capsule_from_before_notes_keeps_its_failure() {
    let strict = Scenario { strict: true, ..one_write(Habit::LowersCommit) };
    let capsule = Capsule::with_reproduction(&strict, &play(&strict), LIMITS).unwrap().unwrap();
    let mut old: serde_json::Value = serde_json::from_str(&capsule.to_json()).unwrap();
    for scenario in ["/scenario", "/story/scenario"] {
        old.pointer_mut(scenario).unwrap().as_object_mut().unwrap().remove("strict").unwrap();
    }
    assert_eq!(Capsule::parse(&old.to_string()).unwrap().replay().unwrap().answer, Answer::Reproduced);

    let mut later = one_write(Habit::LowersCommit);
    later.steps.extend(scenario(r#""steps": [{ "assert": "no_leader" }]"#).steps);
    let capsule = Capsule::of(&later, &play(&later), LIMITS).unwrap().unwrap();
    assert_eq!(Capsule::parse(&capsule.to_json()).unwrap().replay().unwrap().answer, Answer::Reproduced);
}

#[test]
fn judge_notes_a_leader_that_is_stored_as_a_vote() {
    let events = r#"{"format":"seaworthy-events","version":1,"nodes":["a","b","c"],"tells":["role","vote"],"unit":"ms"}
{"at":1,"node":"a","event":"role","role":"candidate","term":4}
{"at":1,"node":"c","event":"role","role":"candidate","term":4}
{"at":2,"node":"b","event":"vote","term":4,"for":"a"}
{"at":3,"node":"a","event":"role","role":"leader","term":4}
{"at":4,"node":"c","event":"vote","term":4,"for":"a"}
"#;
    let directory = directory_with("judge_notes", &[("events.ndjson", events)]);
    let text = printed(&directory, "check-events events.ndjson", 0);
    assert!(
        text.contains("note vote_after_durable_vote (legal): node \"c\" voted") && text.contains("at line 6"),
        "{text}"
    );
    let json: serde_json::Value =
        serde_json::from_str(&printed(&directory, "check-events events.ndjson --format json", 0)).unwrap();
    assert_eq!(json["notes"][0]["line"], 6);
    assert!(
        printed(&directory, "check-events events.ndjson --strict", 1)
            .contains("durable_vote is violated at line 6")
    );
}

#[test]
#[ignore = "slow"]
fn the_search_and_the_shrinker_use_no_undeclared_feature() {
    let drawn =
        |habit| (0..).map(|index| run_seed(3, index)).map(move |seed| (seed, with(habit, draw(seed))));
    let run = |seed, scenario: &Scenario| Run::new(scenario).seed(seed).limits(LIMITS).run().unwrap();
    for (seed, scenario) in drawn(Habit::Plain).take(60) {
        assert_eq!(run(seed, &scenario).violations, []);
    }
    let mut failures = vec![(1, one_write(Habit::Stuck))];
    if cfg!(feature = "mutations") {
        let bug = |(seed, scenario)| {
            (seed, Scenario { mutation: Some("tamper_replay_skips_entry".into()), ..scenario })
        };
        let fails = |(seed, scenario): &(u64, Scenario)| run(*seed, scenario).violation().is_some();
        failures.extend(drawn(Habit::Plain).map(bug).filter(fails).take(2));
    }
    for (seed, scenario) in failures {
        let shrunk = seaworthy_failure::shrink::shrink(&scenario, seed, LIMITS).unwrap().unwrap().scenario;
        let node = super::node(shrunk.implementation.as_deref().unwrap());
        assert_eq!(seaworthy_runner::skip_reason(&shrunk, &node), None);
    }
    assert_eq!(UNDECLARED.load(Ordering::Relaxed), 0);
}

#[test]
fn the_manual_says_what_needs_each_rule() {
    let mut groups: Vec<(Necessity, Vec<String>)> = Vec::new();
    // No node breaks the rule of a run without a verdict.
    for rule in RuleId::ALL.iter().filter(|rule| **rule != RuleId::NoVerdict) {
        match groups.iter_mut().find(|(necessity, _)| *necessity == rule.necessity()) {
            Some((_, rules)) => rules.push(format!("`{rule}`")),
            None => groups.push((rule.necessity(), vec![format!("`{rule}`")])),
        }
    }

    let mut notes = "| rules | a note if | why that is harmless |\n|---|---|---|\n".to_string();
    let mut always = "| needed by | rules |\n|---|---|\n".to_string();
    for (necessity, rules) in groups {
        let rules = rules.join(", ");
        match necessity {
            Necessity::Partly { case, reason } => notes += &format!("| {rules} | {case} | {reason} |\n"),
            Necessity::Custom { reason } => notes += &format!("| {rules} | Always. | {reason} |\n"),
            Necessity::Safety => always += &format!("| safety | {rules} |\n"),
            Necessity::Liveness => always += &format!("| liveness | {rules} |\n"),
            Necessity::Requested => {
                always += &format!("| the scenario, or a feature that the node declares | {rules} |\n")
            }
            other => panic!("the manual has no place for {other:?}"),
        }
    }

    let page = std::fs::read_to_string(root().join("docs/checks.md")).unwrap();
    let (introduction, _) = page.split_once("| rules | a note if").unwrap();
    assert_current(
        "docs/checks.md",
        &format!("{introduction}{notes}\n## Rules without an exception\n\n{always}"),
    );
}
