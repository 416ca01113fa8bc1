//! The step `elect` works for a node that refuses votes while it has a leader.

use super::on;
use crate::support::{play, scenario};
use seaworthy_node::{
    Builtin, BuiltinSettings, Declaration, Difference, Event, Host, Implementation, MessageFacts, Node,
    NodeId, Start, register,
};

/// The built-in node with CheckQuorum, whatever the scenario says.
struct CheckQuorumNode(Builtin);

impl Node for CheckQuorumNode {
    type Message = <Builtin as Node>::Message;
    type Settings = ();

    fn start((): &(), start: &Start, host: &mut impl Host<Self::Message>) -> Self {
        let mut start = start.clone();
        start.options.check_quorum = true;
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
fn a_declared_lease_costs_no_election_and_an_undeclared_one_costs_one() {
    for (name, difference, term) in
        [("sticky", Some(Difference::StickyLeader), 2), ("sticky-undeclared", None, 3)]
    {
        register(Implementation::new::<CheckQuorumNode>(
            Declaration::new(name, "1").with_differences(difference),
            (),
        ));
        let run = |verb: &str| {
            let fields = format!(
                r#""raft": {{ "election_timeout": ["10s", "20s"] }}, "end": {{ "stop": "elected" }}, "steps": [
                {{ "elect": 0 }}, {{ "sleep": "100ms" }}, {{ "{verb}": 1 }},
                {{ "until": {{ "that": {{ "role": {{ "of": 1, "is": "leader", "term": {term} }} }} }} }}]"#
            );
            play(&on(name, scenario(&fields)))
        };
        assert_eq!(run("elect").violations, [], "{name}");
        assert_eq!(run("elect"), run("elect"));
        assert_ne!(run("campaign").violations, [], "{name}");
    }
}
