//! An operation states what must hold afterwards.

use crate::support::scenario;
use seaworthy::sim_core::{DeathKind, catch_panic};
use seaworthy::{Outcome, Run, Scenario};
use seaworthy_fuzz::LIMITS;
use seaworthy_node::{
    Builtin, BuiltinSettings, Deadlines, Declaration, Event, Host, Implementation, MessageFacts, Node,
    NodeId, Start, Timer, ensure, register,
};

/// The heartbeats within which a flush must end.
const DEADLINE: u64 = 3;

/// Our node with a cache. A flush takes as many heartbeats as the settings say.
struct Flushing {
    node: Builtin,
    duration: u64,
    heartbeats_left: u64,
    deadlines: Deadlines<u64>,
}

impl Node for Flushing {
    type Message = <Builtin as Node>::Message;
    type Settings = u64;

    fn start(duration: &u64, start: &Start, host: &mut impl Host<Self::Message>) -> Self {
        let node = Builtin::start(&BuiltinSettings::default(), start, host);
        Self { node, duration: *duration, heartbeats_left: 0, deadlines: Deadlines::default() }
    }

    fn handle(&mut self, event: Event<Self::Message>, host: &mut impl Host<Self::Message>) {
        let ticks = u64::from(matches!(event, Event::Timer(Timer::Heartbeat)));
        self.heartbeats_left = self.heartbeats_left.saturating_sub(ticks);
        if let Event::Administer(_) = event {
            self.heartbeats_left = self.duration;
            ensure("flush", "begin to write", self.heartbeats_left > 0);
            self.deadlines.ensure_within(DEADLINE, "flush", "empty the cache", |left| *left == 0);
        } else {
            self.node.handle(event, host);
        }
        self.deadlines.check(&self.heartbeats_left, ticks);
    }

    fn leader(&self) -> Option<NodeId> {
        self.node.leader()
    }

    fn describe(message: &Self::Message) -> MessageFacts {
        Builtin::describe(message)
    }
}

/// Lets the leader flush, and then takes these steps.
fn flush(duration: u64, steps: &str) -> Outcome {
    let node = Declaration::new(&format!("flushing-{duration}"), "1").with_operations(["flush"]);
    register(Implementation::new::<Flushing>(node.clone(), duration));
    let scenario = scenario(&format!(
        r#""steps": [{{ "until": {{ "all": ["single_leader"], "bind": "old" }} }},
            {{ "administer": {{ "operation": "flush", "node": "old" }} }}, {steps} {{ "sleep": "1s" }}]"#
    ));
    let scenario = Scenario { implementation: Some(node.label()), ..scenario };
    Run::new(&scenario).limits(LIMITS).run().expect("the node is registered")
}

#[test]
fn a_broken_postcondition_fails_the_run_and_names_the_call_and_its_duty() {
    for (duration, duty) in [(0, "begin to write"), (DEADLINE + 1, "empty the cache within 3 ticks")] {
        let outcome = flush(duration, "");
        let violation = outcome.violation().unwrap();
        assert_eq!(violation.death_kind(), Some(DeathKind::Postcondition));
        let sentence = format!("broke a postcondition: `flush` must {duty}");
        assert!(violation.what.contains(&sentence), "{}", violation.what);
        assert!(violation.what.contains("nodes/postconditions.rs"), "{}", violation.what);
        assert_eq!(outcome, flush(duration, ""));
    }
}

#[test]
fn a_postcondition_may_hold_at_the_last_tick_and_a_crash_ends_it() {
    assert_eq!(flush(DEADLINE, "").violation(), None);
    assert_eq!(flush(DEADLINE + 1, r#"{ "crash": "old" },"#).violation(), None);
}

#[test]
fn a_postcondition_that_has_held_once_is_over_but_not_in_an_earlier_copy() {
    let mut deadlines = Deadlines::default();
    deadlines.ensure_within(1, "flush", "empty the cache", |is_empty: &bool| *is_empty);
    let mut copy = deadlines.clone();

    deadlines.check(&true, 0);
    deadlines.check(&false, u64::MAX);
    copy.check(&false, 0);
    assert!(catch_panic(move || copy.check(&false, 1)).is_err());
}
