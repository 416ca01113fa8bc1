//! What a test can tell a fake server to do. A text of digits names nodes, and times are whole seconds.

use crate::{ClientDescription, CommandRule, Launch, Occasion, Operator, Roster, Server, fixtures};
use core::ops::{Bound, RangeBounds};
use seaworthy_node::{ClientOperation, NodeRole};
use sim_core::{ProcessId, Span, VirtualTime};
use std::sync::Arc;

/// What a hook prints if it has had no effect.
pub(super) const REFUSAL: &str = "refused";

/// When a node acts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum When {
    /// At its start with this number, from 1.
    Start(u32),
    /// At each start except the first.
    Restart,
    /// At this time of the run, if it runs then.
    At(u64),
    /// At the SIGTERM with this number, from 1. It exits at a signal for which it has no act.
    Signal(u32),
}

/// What a node does.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Act {
    Nothing,
    Exit,
    Panic,
    Crash,
    BusError,
    ExceedLimit,
    ChildCrash,
    FailBefore,
    FailBeforeAfterUnsupportedCall,
    SurvivePanic,
    /// The same with `panics = "warn"`.
    CatchPanic,
    FailAssertion,
    FailStrictAssertion,
    UnsupportedCall,
    WorkAround,
    /// Changes its disk, and syncs it.
    Sync,
    /// Counts a disk error, without any fault of the scenario.
    CountDiskError,
    /// Keeps all leases of the cluster for ever.
    StopExpiry,
    /// Empties the store of the whole cluster.
    Forget,
    /// Notes in the journal whether its threads may stall.
    NoteStalls,
    Print(&'static str),
    DropLines,
}

/// How a call or a hook ends, in place of its usual success.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Answer {
    /// It never ends.
    Silent,
    Refused,
    /// It fails, and has no effect although it may have one.
    Unknown,
    /// The call fails, but has its effect.
    Applied,
    /// It reports a success with this value, and has no effect. An empty text stands for none.
    Value(&'static str),
    /// It fails after an unsupported system call.
    Unsupported,
    /// A signal ends the hook, or the whole client.
    Killed,
    /// The client reports a failed assertion.
    Assertion,
}

#[derive(Clone)]
struct Flaw {
    nodes: Vec<ProcessId>,
    operations: &'static str,
    seconds: (Bound<u64>, Bound<u64>),
    answer: Answer,
}

/// A server with its client, its script, and the keys of its scenario.
#[derive(Clone)]
pub(super) struct Fake {
    pub(super) server: Server,
    pub(super) client: ClientDescription,
    pub(super) nodes: u16,
    pub(super) keys: String,
    /// How many nodes must run, so that any serves.
    pub(super) quorum: usize,
    acts: Vec<(ProcessId, When, Act)>,
    flaws: Vec<Flaw>,
}

/// Returns three correct nodes with `Put` and `Get`.
pub(super) fn fake() -> Fake {
    let operations = vec![ClientOperation::Put, ClientOperation::Get];
    Fake {
        server: fixtures::server(&[]).server,
        client: ClientDescription { operations, can_join: true, can_remove: true, ..Default::default() },
        nodes: 3,
        keys: String::new(),
        quorum: 2,
        acts: Vec::new(),
        flaws: Vec::new(),
    }
}

impl Fake {
    pub(super) fn with(mut self, change: impl FnOnce(&mut Self)) -> Self {
        change(&mut self);
        self
    }

    /// Adds keys to its scenario.
    pub(super) fn keys(mut self, keys: &str) -> Self {
        self.keys += &format!("{keys},");
        self
    }

    pub(super) fn during_bootstrap(self) -> Self {
        self.keys("'program': { 'while_forming': true }")
    }

    pub(super) fn offers(mut self, operations: &[ClientOperation]) -> Self {
        self.client.operations.extend(operations);
        self
    }

    /// Gives its nodes the role `voter`, with `may_exit`.
    pub(super) fn may_exit(mut self) -> Self {
        let voter = NodeRole { name: "voter".into(), may_exit: true, ..NodeRole::default() };
        self.server.roster = Roster::new(vec![voter]);
        self
    }

    /// Adds node 3, which does not vote.
    pub(super) fn with_extra_node(mut self, serves_clients: bool) -> Self {
        let voter = NodeRole { name: "voter".into(), ..NodeRole::default() };
        let extra =
            NodeRole { name: "extra".into(), counts: vec![1], votes: false, serves_clients, ..voter.clone() };
        self.server.roster = Roster::new(vec![voter, extra]);
        self.nodes = 4;
        self.keys("'roles': ['voter', 'voter', 'voter', 'extra']")
    }

    /// Adds a hook to a server with one role. Its output has the name of its occasion.
    pub(super) fn hook(mut self, occasion: Occasion) -> Self {
        let operator = self.server.operator.get_or_insert_with(|| Operator {
            rules: vec![Vec::new()],
            launch: Arc::new(|_, _| Ok(Launch::default())),
            settings: Vec::new(),
            bugs: Vec::new(),
        });
        let output = Some(occasion.to_string());
        let rule =
            CommandRule { occasion, output, no_effect: vec![REFUSAL.into()], timeout: Span::from_secs(5) };
        operator.rules[0].push(rule);
        self
    }

    pub(super) fn acts(mut self, nodes: &str, when: When, act: Act) -> Self {
        self.acts.extend(fixtures::nodes(nodes).into_iter().map(|node| (node, when, act)));
        self
    }

    /// Changes the answers to the operations and hooks with these names, or with `*` to all. The first change
    /// that fits counts.
    pub(super) fn answers(
        mut self,
        nodes: &str,
        operations: &'static str,
        seconds: impl RangeBounds<u64>,
        answer: Answer,
    ) -> Self {
        let seconds = (seconds.start_bound().cloned(), seconds.end_bound().cloned());
        self.flaws.push(Flaw { nodes: fixtures::nodes(nodes), operations, seconds, answer });
        self
    }

    pub(super) fn acts_of(&self, node: ProcessId) -> Vec<(When, Act)> {
        self.acts.iter().filter(|it| it.0 == node).map(|it| (it.1, it.2)).collect()
    }

    pub(super) fn answer(&self, node: ProcessId, operation: &str, now: VirtualTime) -> Option<Answer> {
        let second = now.nanos() / Span::from_secs(1).nanos();
        let fits = |flaw: &&Flaw| {
            let is_named =
                flaw.operations.split(' ').any(|name| name.eq_ignore_ascii_case(operation) || name == "*");
            is_named && flaw.nodes.contains(&node) && flaw.seconds.contains(&second)
        };
        self.flaws.iter().find(fits).map(|flaw| flaw.answer)
    }
}
