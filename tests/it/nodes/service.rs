//! The checks of service on other nodes: which of them run, and what they find.

use crate::support::{play, scenario};
use seaworthy::execute::{adapt, adapt_written};
use seaworthy::node::{
    Builtin, BuiltinSettings, Declaration, Event, Feature, Host, Implementation, MessageFacts, Node, NodeId,
    Start, register,
};
use seaworthy::violation::Property;

/// The built-in node, which exceeds `snapshot_keep` and `in_flight_messages` by a given number.
struct OverLimitNode(Builtin);

impl Node for OverLimitNode {
    type Message = <Builtin as Node>::Message;
    type Settings = u32;

    fn start(excess: &u32, start: &Start, host: &mut impl Host<Self::Message>) -> Self {
        let mut start = start.clone();
        start.options.snapshot_keep += u64::from(*excess);
        start.options.in_flight_messages_max += excess;
        Self(Builtin::start(&BuiltinSettings::default(), &start, host))
    }

    fn handle(&mut self, event: Event<Self::Message>, host: &mut impl Host<Self::Message>) {
        self.0.handle(event, host);
    }

    fn leader(&self) -> Option<NodeId> {
        self.0.leader()
    }

    fn describe(message: &Self::Message) -> MessageFacts {
        Builtin::describe(message)
    }
}

#[test]
fn written_drills_always_run_and_the_other_checks_only_for_a_node_that_declares_them() {
    let both = [Feature::FlowControl, Feature::Drills];
    for (name, excess, declared, is_written, expected) in [
        ("exact", 0, &both[..], true, None),
        ("generous", 1, &[], false, None),
        ("generous", 1, &[], true, Some(Property::BoundedState)),
        ("generous-drills", 1, &[Feature::Drills], false, Some(Property::BoundedState)),
        ("generous-flow", 1, &[Feature::FlowControl], false, Some(Property::InFlightLimit)),
    ] {
        let features = [&[Feature::Snapshots, Feature::InFlightMessages], declared].concat();
        let node = Declaration::new(name, "1").with_features(features);
        register(Implementation::new::<OverLimitNode>(node.clone(), excess));
        let mut scenario = scenario(
            r#""nodes": 3, "raft": { "snapshot_keep": 2, "in_flight_messages": 2 }, "end": { "live": { "drills": ["idle"] } },
            "steps": [{ "sleep": "2s" }, { "propose": { "command": "x", "count": 5, "expect": "accepted" } }]"#,
        );
        let fit = if is_written { adapt_written } else { adapt };
        fit(&mut scenario, &node);
        assert_eq!(play(&scenario).violation().map(|violation| violation.property), expected, "{name}");
    }
}

#[test]
fn a_skipped_drill_names_the_feature_that_the_node_lacks() {
    let node = Declaration::new("generous-plain", "1");
    register(Implementation::new::<OverLimitNode>(node.clone(), 0));
    let mut scenario = scenario(r#""end": { "live": { "drills": ["growth"] } }"#);
    adapt_written(&mut scenario, &node);
    let skipped = "the drill `growth` was skipped: it needs a node with the feature `operations`";
    assert_eq!(play(&scenario).skipped_drills, [skipped]);
}
