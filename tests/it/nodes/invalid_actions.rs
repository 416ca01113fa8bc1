//! Mistakes of a guest that only the server around it can see are reported as the guest's.

use super::on;
use crate::support::{play, scenario};
use seaworthy_node::{
    Declaration, Event, Feature, Host, Implementation, LogIndex, MessageFacts, Node, NodeId, Refusal,
    Snapshot, Start, Term, register,
};
use std::sync::Arc;

/// A node that refuses every proposal.
#[derive(Clone, Debug)]
struct RefusingNode {
    /// The data of a snapshot that it installs when it starts.
    installs: Option<&'static [u8]>,
    leader: Option<NodeId>,
}

impl Node for RefusingNode {
    type Message = ();
    type Settings = Self;

    fn start(settings: &Self, start: &Start, host: &mut impl Host<()>) -> Self {
        if let Some(data) = settings.installs {
            let membership = Arc::new(start.configuration.clone());
            host.install(&Arc::new(Snapshot {
                index: LogIndex(1),
                term: Term(1),
                membership,
                data: data.into(),
            }));
        }
        settings.clone()
    }

    fn handle(&mut self, event: Event<()>, host: &mut impl Host<()>) {
        if matches!(event, Event::Propose(_)) {
            host.refuse(Refusal::NotLeader { leader: None });
        }
    }

    fn leader(&self) -> Option<NodeId> {
        self.leader
    }

    fn describe((): &()) -> MessageFacts {
        MessageFacts::TimeoutNow { term: 1 }
    }
}

/// Returns the violation in a run of three such nodes with clients that read.
fn violation(name: &str, node: RefusingNode) -> Option<String> {
    register(Implementation::new::<RefusingNode>(
        Declaration::new(name, "1").with_features([Feature::Reads]),
        node,
    ));
    let fields = r#""end": { "stop": "no Raft" }, "steps": [{ "sleep": "1s" }],
        "workload": { "clients": 2, "operations": 5, "mix": { "get": 1 }, "reads": { "read_index": 1 } }"#;
    play(&on(name, scenario(fields))).violation().map(|violation| violation.what.clone())
}

#[test]
fn installing_a_garbled_snapshot_is_an_invalid_action() {
    for data in [&b""[..], b"longer than the hash of the log"] {
        let what = violation("garbling", RefusingNode { installs: Some(data), leader: None }).unwrap();
        assert!(
            what.contains("invalid action: the node installs a snapshot that no state machine wrote"),
            "{what}"
        );
    }
}

#[test]
fn naming_a_leader_that_does_not_exist_is_an_invalid_action() {
    let names =
        |leader| violation("misleading", RefusingNode { installs: None, leader: Some(NodeId(leader)) });
    assert_eq!(names(2), None);
    let what = names(3).unwrap();
    assert!(what.contains("invalid action: the node names the leader 3, but the last node is 2"), "{what}");
}
