//! A step retries a proposal only for a node that declares a slow start, and only for one election timeout.
//! Only a refused proposal is a sign of an undeclared slow start.

use super::on;
use crate::support::scenario;
use seaworthy::Run;
use seaworthy_node::{
    Builtin, BuiltinSettings, Declaration, Difference, Event, Feature, Host, Implementation, MessageFacts,
    Node, NodeId, Refusal, Start, register,
};

/// The built-in node, which refuses its first proposals.
struct SlowStartNode {
    node: Builtin,
    refusals: u32,
}

impl Node for SlowStartNode {
    type Message = <Builtin as Node>::Message;
    type Settings = u32;

    fn start(refusals: &u32, start: &Start, host: &mut impl Host<Self::Message>) -> Self {
        Self { node: Builtin::start(&BuiltinSettings::default(), start, host), refusals: *refusals }
    }

    fn handle(&mut self, event: Event<Self::Message>, host: &mut impl Host<Self::Message>) {
        if matches!(event, Event::Propose(_)) && self.refusals > 0 {
            self.refusals -= 1;
            return host.refuse(Refusal::NotLeader { leader: None });
        }
        self.node.handle(event, host);
    }

    fn leader(&self) -> Option<NodeId> {
        self.node.leader()
    }

    fn describe(message: &Self::Message) -> MessageFacts {
        Builtin::describe(message)
    }
}

#[test]
fn a_proposal_that_must_be_accepted_waits_for_a_slow_start() {
    let slow = Some(Difference::SlowStart);
    for (name, difference, refusals, answer, passes) in [
        ("slow", slow, 300, "accepted", true),
        ("too-slow", slow, 301, "accepted", false),
        ("slow-undeclared", None, 1, "accepted", false),
        ("slow-refusing", slow, 1, "not_leader", true),
    ] {
        register(Implementation::new::<SlowStartNode>(
            Declaration::new(name, "1").with_differences(difference),
            refusals,
        ));
        let fields = r#""end": { "stop": "only the answer matters" }, "steps": [
            { "until": { "that": "single_leader" } }, { "propose": { "command": "x", "expect": "ANSWER" } }]"#;
        let scenario = on(name, scenario(&fields.replace("ANSWER", answer)));
        assert_eq!(Run::new(&scenario).run().unwrap().verdict.as_expected(), passes, "{name}");
    }
}

#[test]
fn a_refused_change_is_no_sign_of_a_slow_start() {
    let declaration = Declaration::new("refuses-once", "1").with_features([Feature::ConfigurationChanges]);
    register(Implementation::new::<SlowStartNode>(declaration, 1));
    let blames_slow_start = |request: &str| {
        let fields = r#""steps": [{ "until": { "that": "single_leader" } }, { "hold": "all" }, REQUEST]"#;
        let scenario = on("refuses-once", scenario(&fields.replace("REQUEST", request)));
        let outcome = Run::new(&scenario).run().unwrap();
        outcome.violations[0].cause.as_ref().is_some_and(|cause| cause.contains("`slow_start`"))
    };
    assert!(blames_slow_start(r#"{ "propose": { "command": "x", "expect": "accepted" } }"#));
    assert!(!blames_slow_start(r#"{ "change": { "changes": "-2", "expect": "accepted" } }"#));
}
