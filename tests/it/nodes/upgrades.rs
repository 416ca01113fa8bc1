//! Rolling upgrades between two versions of one implementation.

use super::node;
use crate::support::scenario;
use seaworthy::{Outcome, Run};
use seaworthy_fuzz::{LIMITS, Strategy, draw_for, run_seed};
use seaworthy_node::{
    Builtin, BuiltinSettings, Convention, Declaration, Event, Host, Implementation, MessageFacts, Node,
    NodeId, Start, register,
};
use seaworthy_record::violation::Property;
use seaworthy_runner::skip_reason;

/// The built-in node, which stores the number of its format with every write.
#[derive(Clone)]
struct Versioned(Builtin);

/// The format that a version writes, and whether it can read the votes of another one.
type Format = (u8, bool);

impl Node for Versioned {
    type Message = <Builtin as Node>::Message;
    type Settings = Format;

    fn start(settings: &Format, start: &Start, host: &mut impl Host<Self::Message>) -> Self {
        let (format, reads_others) = *settings;
        let mut start = start.clone();
        if start.metadata != [format] && !reads_others {
            start.durable.hard.vote = None;
        }
        host.set_metadata(&[format]);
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

fn version(name: &str, format: Format) -> Implementation {
    Implementation::new::<Versioned>(Declaration::new(name, &format.0.to_string()), format)
}

/// Returns the first run of a campaign that fails.
fn search(node: &Implementation, runs: u64) -> Option<Outcome> {
    register(node.clone());
    let run = |seed| {
        Run::new(&draw_for(Strategy::Reactive, seed, node.declaration()))
            .seed(seed)
            .limits(LIMITS)
            .run()
            .expect("the node is registered")
    };
    (0..runs).map(|index| run(run_seed(1, index))).find(|outcome| !outcome.verdict.as_expected())
}

#[test]
#[ignore = "slow"]
fn the_search_finds_a_version_that_cannot_read_the_old_disk() {
    let upgrade = |name, new| version(name, new).with_previous(version(name, (1, true))).unwrap();
    assert_eq!(search(&upgrade("compatible", (2, true)), 100), None);
    assert_eq!(search(&version("alone", (2, false)), 100), None);
    let found = search(&upgrade("incompatible", (2, false)), 2_000).expect("a node votes twice");
    assert!(
        matches!(found.violations[0].property, Property::DurableVote | Property::ElectionSafety),
        "{found:?}"
    );
    assert_eq!(Some(found), search(&upgrade("incompatible", (2, false)), 2_000));
}

#[test]
fn a_scenario_with_versions_is_skipped_for_a_node_that_has_one() {
    let scenario = scenario(r#""steps": [{ "restart_with": { "nodes": 1, "version": "previous" } }]"#);
    assert_eq!(skip_reason(&scenario, &node("small")).as_deref(), Some("small has no previous version"));
}

#[test]
fn versions_with_other_conventions_are_refused() {
    let ticks = Declaration::new("old", "1").with_conventions([Convention::Ticks]);
    let error = version("new", (2, true))
        .with_previous(Implementation::new::<Versioned>(ticks, (1, true)))
        .unwrap_err();
    assert_eq!(error, "old@1 cannot run with new@2: only one of them has ticks");
}

#[test]
fn two_versions_have_only_their_common_features() {
    use seaworthy_node::Feature::{PreVote, Snapshots, Transfer};
    let with = |name, features: [_; 2]| {
        Implementation::new::<Versioned>(Declaration::new(name, "1").with_features(features), (1, true))
    };
    let both = with("new", [PreVote, Snapshots]).with_previous(with("old", [Transfer, Snapshots])).unwrap();
    assert_eq!([PreVote, Snapshots, Transfer].map(|it| both.declaration().has(it)), [false, true, false]);
}
