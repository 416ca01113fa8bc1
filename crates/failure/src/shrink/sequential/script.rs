//! Writes what happens to one replica as the steps of a scenario. That replica is on the last node.

use crate::shrink::plan::{self, Plan};
use seaworthy_scenario::{
    Call, Compact, DeliverOne, Isolate, Keyed, Name, Nodes, Operation, Pending, Predicate, Propose, Scenario,
    Sleep, Step, Target, Until, Verb, WITHIN_DEFAULT,
};
use sim_core::{InFlight, Span};

/// One thing that happens to the replica. Any of them can be left out of a script.
#[derive(Clone, PartialEq, Eq)]
pub(super) enum Item {
    /// A client makes a call. A query goes through the log, so that every replica answers it.
    Call { id: u64, client: u64, operation: Operation },
    /// Another copy of the command with this id enters the log.
    Retry(u64),
    /// An entry that is not for the machine takes an index.
    OtherEntry,
    /// The replica restarts from a snapshot.
    Restart,
    /// The replica misses the entries up to the next `Install`, `Restart` or the end.
    Lag,
    /// A replica that lags gets the leader's snapshot.
    Install,
}

impl Item {
    pub(super) const fn is_command(&self) -> bool {
        matches!(self, Self::Call { operation: Operation::Execute(_), .. })
    }

    pub(super) const fn client(&self) -> Option<u64> {
        if let Self::Call { client, .. } = self { Some(*client) } else { None }
    }

    pub(super) const fn set_client(&mut self, other: u64) {
        if let Self::Call { client, .. } = self {
            *client = other;
        }
    }

    /// Returns the retry of a call.
    pub(super) const fn retry(&self) -> Option<Self> {
        if let Self::Call { id, .. } = self { Some(Self::Retry(*id)) } else { None }
    }
}

/// Returns the plan that runs a script on a cluster, unless the cluster is too small for it.
pub(super) fn plan(cluster: &Scenario, script: &[Item]) -> Option<Plan> {
    let needs_every_node = cluster.nodes <= 2 && cluster.members.is_none();
    if needs_every_node && script.contains(&Item::Lag) {
        return None;
    }

    let mut writer = Writer { scenario: cluster.clone(), clients: Vec::new(), is_lagging: false };
    writer.await_leader();
    for (position, item) in script.iter().enumerate() {
        let is_retried = |id: &u64| script[position + 1..].contains(&Item::Retry(*id));
        match item {
            Item::Call { id, client, operation } => {
                writer.call(*client, operation, Some(*id).filter(is_retried))
            }
            Item::Retry(id) => writer.retry(*id, is_retried(id)),
            Item::OtherEntry => writer.propose(),
            Item::Restart => writer.restart(),
            Item::Lag => writer.lag(),
            Item::Install => writer.install(),
        }
    }

    writer.install();
    writer.await_followers();
    Some(plan::written(&writer.scenario))
}

/// A client that has made a call.
struct Client {
    number: u64,
    name: Name,
    /// The number of its last request.
    requests: u64,
    /// The requests that the network holds for a retry, the oldest first.
    held: Vec<HeldRequest>,
}

struct HeldRequest {
    call: u64,
    number: u64,
}

impl Client {
    fn target(&self) -> Target {
        format!("client {}", self.name).parse().expect("this is a target")
    }

    /// Returns the step that delivers the request at a position of `held`.
    fn delivery(&self, position: usize, copy: bool) -> Step {
        // A request has its number in place of a term. The step finds the oldest without it.
        let term = (position > 0).then(|| self.held[position].number);
        Step::DeliverOne(DeliverOne { term, copy, ..DeliverOne::of(self.target(), Target::Leader, None) })
    }
}

struct Writer {
    scenario: Scenario,
    clients: Vec<Client>,
    is_lagging: bool,
}

impl Writer {
    fn push(&mut self, step: Step) {
        self.scenario.steps.push(step);
    }

    fn replica(&self) -> Nodes {
        Nodes { nodes: Target::node(self.scenario.nodes - 1) }
    }

    /// Returns a time in which a healthy cluster elects a leader and answers.
    fn time_limit(&self) -> Span {
        WITHIN_DEFAULT.max(self.scenario.raft.election_timeout.1.times(10))
    }

    fn await_leader(&mut self) {
        self.push(Step::Until(Until {
            that: Predicate::single_leader(),
            within: self.time_limit(),
            bind: None,
        }));
    }

    /// Waits for the messages and writes that are under way.
    fn settle(&mut self) {
        if !matches!(self.scenario.steps.last(), Some(Step::Sleep(_))) {
            self.push(Step::Sleep(Sleep::For(self.scenario.raft.election_timeout.1)));
        }
    }

    /// Waits until the followers have applied what the leader has answered.
    fn await_followers(&mut self) {
        if self.scenario.nodes > 1 {
            self.settle();
        }
    }

    /// Makes a call. If it is `retried` under an id, the network keeps a copy of its request.
    fn call(&mut self, number: u64, operation: &Operation, retried: Option<u64>) {
        let mut call = Call { within: self.time_limit(), ..Call::of(operation.clone()) };
        let known = self.clients.iter().position(|client| client.number == number);
        let position = known.unwrap_or(self.clients.len());
        if position > 0 {
            call.client = format!("other{position}").parse().expect("this is a name");
        }
        if known.is_none() {
            // The first request of a client only opens its session.
            self.clients.push(Client { number, name: call.client.clone(), requests: 1, held: Vec::new() });
        }

        let client = &mut self.clients[position];
        let steps = &mut self.scenario.steps;
        client.requests += 1;
        let Some(id) = retried else { return steps.push(Step::Call(call)) };

        if known.is_none() {
            client.requests += 1;
            let op = Operation::Get(Keyed { key: "session".parse().expect("this is a key") });
            steps.push(Step::Call(Call { op, ..call.clone() }));
        }
        client.held.push(HeldRequest { call: id, number: client.requests });
        steps.push(Step::Call(Call { wait: false, ..call }));
        steps.push(Step::HoldPending(Pending { from: Some(client.target()), ..Pending::default() }));
        steps.push(client.delivery(client.held.len() - 1, true));
        self.settle();
    }

    fn retry(&mut self, id: u64, is_retried_again: bool) {
        let holder = self.clients.iter_mut().find_map(|client| {
            let position = client.held.iter().position(|request| request.call == id)?;
            Some((client, position))
        });
        let Some((client, position)) = holder else { return };

        self.scenario.steps.push(client.delivery(position, is_retried_again));
        if !is_retried_again {
            client.held.remove(position);
        }
        self.settle();
    }

    fn propose(&mut self) {
        self.push(Step::Propose(Propose::to_leader("other")));
        self.settle();
    }

    fn restart(&mut self) {
        self.install();
        self.await_followers();
        self.push(Step::Snapshot(self.replica()));
        self.settle();
        self.push(Step::Reboot(self.replica()));
        self.await_leader();
    }

    fn lag(&mut self) {
        if !core::mem::replace(&mut self.is_lagging, true) {
            self.await_followers();
            self.push(Step::Isolate(Isolate { nodes: self.replica().nodes, in_flight: InFlight::Drop }));
        }
    }

    fn install(&mut self) {
        if core::mem::take(&mut self.is_lagging) {
            self.push(Step::Snapshot(Nodes { nodes: Target::Leader }));
            self.settle();
            self.push(Step::Compact(Compact { nodes: Target::Leader, keep: 0 }));
            // Some nodes have compacted their logs with the snapshot.
            self.scenario.may_do_nothing = Vec::from_iter(Verb::new("compact"));
            self.push(Step::Reconnect(self.replica()));
            self.settle();
        }
    }
}
