//! The checks of service on other nodes: which of them run, and what they find.

use crate::support::{play, scenario};
use seaworthy_node::{
    Builtin, BuiltinSettings, Declaration, Event, Feature, Host, Implementation, MessageFacts, Node, NodeId,
    Start, register,
};
use seaworthy_outcome::RunWarningKind;
use seaworthy_record::violation::Property;
use seaworthy_runner::{adapt, adapt_written};

/// The built-in node, with other options than those that it is given.
struct OverLimitNode(Builtin);

#[derive(Clone, Copy, Debug, Default)]
struct Excess {
    /// Added to `snapshot_keep` and `in_flight_messages`.
    count: u32,
    /// Added to `batch_delay`.
    delay_ns: u64,
}

impl Node for OverLimitNode {
    type Message = <Builtin as Node>::Message;
    type Settings = Excess;

    fn start(excess: &Excess, start: &Start, host: &mut impl Host<Self::Message>) -> Self {
        let mut start = start.clone();
        start.options.snapshot_keep += u64::from(excess.count);
        start.options.in_flight_messages_max += excess.count;
        start.options.batch_delay_ns += excess.delay_ns;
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
        register(Implementation::new::<OverLimitNode>(node.clone(), Excess { count: excess, delay_ns: 0 }));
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
    register(Implementation::new::<OverLimitNode>(node.clone(), Excess::default()));
    let mut scenario = scenario(r#""end": { "live": { "drills": ["growth"] } }"#);
    adapt_written(&mut scenario, &node);
    let skipped = "the drill `growth` was skipped: it needs a node with the feature `operations`";
    assert_eq!(play(&scenario).sentences(RunWarningKind::SkippedDrill), [skipped]);
}

#[test]
fn a_wait_of_one_message_fails_only_a_node_that_declares_round_trips() {
    for (name, delay_ns, feature, expected) in [
        ("prompt", 0, Feature::RoundTrips, None),
        ("hesitant", 500_000, Feature::Drills, None),
        ("hesitant-counted", 500_000, Feature::RoundTrips, Some(Property::Availability)),
    ] {
        let node = Declaration::new(name, "1").with_features([feature]);
        register(Implementation::new::<OverLimitNode>(node.clone(), Excess { count: 0, delay_ns }));
        let mut scenario = scenario(r#""end": { "live": { "drills": ["requests", "round_trips"] } }"#);
        adapt_written(&mut scenario, &node);
        assert_eq!(play(&scenario).violation().map(|violation| violation.property), expected, "{name}");
    }
}
