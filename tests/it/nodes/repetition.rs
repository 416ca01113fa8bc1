//! A cluster in a child process fails the liveness check early if it only repeats itself.

use seaworthy::{Outcome, Run, Scenario};
use seaworthy_node::{
    Action, Actions, Builtin, BuiltinSettings, Declaration, Event, Host, Implementation, MessageFacts, Node,
    NodeId, Start, TimeoutRange, Timer, register,
};
use seaworthy_record::violation::RuleId;
use std::sync::Arc;

type Message = <Builtin as Node>::Message;

const SECOND: u64 = 1_000_000_000;

/// Less than a quarter of the usual time limit, which is over two minutes.
const EARLY: u64 = 30 * SECOND;

#[derive(Clone, Copy, Debug)]
enum Habit {
    /// Draws its election timeouts from a range of this many nanoseconds.
    Jitter(u64),
    /// Sends no entries before this second.
    Backoff(u64),
    /// Does the same, and has a timer for that second.
    TimedBackoff(u64),
}

/// The built-in node with a habit.
struct Habitual {
    inner: Builtin,
    habit: Habit,
    actions: Actions<Message>,
}

fn perform(habit: Habit, actions: &mut Actions<Message>, host: &mut impl Host<Message>) {
    for mut action in actions.list.drain(..) {
        match (&mut action, habit) {
            (Action::SetTimer(Timer::Election, range), Habit::Jitter(width)) => {
                range.max_ns = range.min_ns + width;
            }
            (Action::Send(_, message), Habit::Backoff(second) | Habit::TimedBackoff(second)) => {
                let facts = Builtin::describe(message);
                let has_entries = matches!(facts, MessageFacts::AppendEntries { entries: 1.., .. });
                if has_entries && host.now().0 < second * SECOND {
                    continue;
                }
            }
            _ => {}
        }
        action.perform(host);
    }
}

impl Node for Habitual {
    type Message = Message;
    type Settings = Habit;

    fn start(habit: &Habit, start: &Start, host: &mut impl Host<Message>) -> Self {
        if let Habit::TimedBackoff(second) = habit {
            host.set_timer(Timer::Batch, TimeoutRange { min_ns: second * SECOND, max_ns: second * SECOND });
        }
        let mut actions = Actions::default();
        let inner = Builtin::start(&BuiltinSettings::default(), start, &mut actions);
        perform(*habit, &mut actions, host);
        Self { inner, habit: *habit, actions }
    }

    fn handle(&mut self, event: Event<Message>, host: &mut impl Host<Message>) {
        self.actions.now = host.now();
        self.inner.handle(event, &mut self.actions);
        perform(self.habit, &mut self.actions, host);
    }

    fn leader(&self) -> Option<NodeId> {
        self.inner.leader()
    }

    fn describe(message: &Message) -> MessageFacts {
        Builtin::describe(message)
    }
}

/// Runs three such nodes, which count as being in a child process. `rest` has further keys of the scenario.
fn run(habit: Habit, rest: &str) -> Outcome {
    let name = format!("{habit:?}").to_lowercase().replace('(', "-").replace(')', "");
    register(
        Implementation::new::<Habitual>(Declaration::new(&name, "1"), habit).in_child_process(Arc::default()),
    );

    let text = format!(
        r#"{{ "name": "stuck", "nodes": 3, "implementation": "{name}@1", "check_only": ["convergence"],
              "raft": {{ "pre_vote": false, "check_quorum": false }}, {rest} }}"#
    );
    let scenario = Scenario::parse("stuck.json", &text).unwrap_or_else(|error| panic!("{error}"));
    Run::new(&scenario).seed(1).run().expect("the node is registered")
}

/// No request for a vote arrives before the next node times out, and no latency is a matter of luck.
const NO_STEPS: &str = r#""network": { "latency": { "constant": "10ms" } },
    "storage": { "write": { "constant": "1ms" } }, "steps": []"#;

#[track_caller]
fn stuck_at(outcome: &Outcome) -> u64 {
    let violation = outcome.violation().unwrap_or_else(|| panic!("not stuck: {:?}", outcome.caveats));
    assert_eq!(violation.rule_id(), Some(RuleId::NoProgress), "{violation}");
    violation.at.nanos()
}

#[test]
fn elections_at_a_fixed_interval_fail_early() {
    assert!(stuck_at(&run(Habit::Jitter(0), NO_STEPS)) < EARLY);
}

#[test]
#[ignore = "slow"]
fn elections_that_a_lucky_timeout_could_end_get_the_whole_time() {
    assert!(stuck_at(&run(Habit::Jitter(500), NO_STEPS)) > 4 * EARLY);
}

#[test]
fn a_leader_that_never_sends_its_entries_fails_early() {
    assert!(stuck_at(&run(Habit::Backoff(1_000), NO_STEPS)) < EARLY);
}

#[test]
#[ignore = "slow"]
fn a_late_retry_passes_if_it_has_a_timer_a_cause_or_the_scenario_allows_it() {
    for (habit, rest) in [
        (Habit::Backoff(14), NO_STEPS),
        (Habit::TimedBackoff(60), NO_STEPS),
        (Habit::Backoff(59), r#""steps": [{ "sleep": "30s" }]"#),
        (Habit::Backoff(60), r#""steps": [], "end": { "live": { "within": "2min" } }"#),
    ] {
        let outcome = run(habit, rest);
        assert!(outcome.verdict.as_expected(), "{habit:?}: {:?}", outcome.violation());
    }
}
