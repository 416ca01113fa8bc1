//! What a test can read of a running cluster.

use super::machine::{Machine, Store};
use super::replicas::ReplicasOf;
use core::fmt;
use core::marker::PhantomData;
use seaworthy_checker::cluster_state::NodeState;
use seaworthy_kv::Command;
use seaworthy_record::record::Role;
use seaworthy_runner::Evaluator;
use seaworthy_runner::adapter::EntryKind;
use seaworthy_scenario::Target;
use sim_core::{LinkStatus, ProcessId, Span};

/// A cluster between two events. Invariants and conditions get it as their argument.
///
/// ```
/// # use seaworthy::prelude::*;
/// let mut cluster = Cluster::new(3);
/// cluster.put("x", "1").unwrap();
/// cluster.wait_until(|view| view.nodes().all(|node| node.value("x").is_some()));
/// ```
pub struct View<'a, M = Store> {
    cluster: Evaluator<'a>,
    machine: PhantomData<fn() -> M>,
}

impl<'a, M> View<'a, M> {
    pub(super) const fn new(cluster: Evaluator<'a>) -> Self {
        Self { cluster, machine: PhantomData }
    }

    /// Returns the virtual time since the cluster has started.
    #[must_use]
    pub fn now(&self) -> Span {
        Span::from_nanos(self.cluster.sim.now().nanos())
    }

    /// Returns the leader of the highest term, even if it is cut off. Servers are asked only while the test
    /// waits, and this is the last server that began to claim leadership.
    #[must_use]
    pub fn leader(&self) -> Option<u16> {
        self.cluster.leader().map(|node| node.0)
    }

    /// Returns the leader that can exchange messages with a quorum, if all voters it reaches are in its term.
    pub(super) fn established_leader(&self) -> Option<u16> {
        let sim = self.cluster.sim;
        let carries = |from, to| {
            from == to
                || matches!(sim.link_status(from, to), LinkStatus { is_open: true, is_held: false, .. })
        };
        let is_established = |leader: &NodeView<'_, M>| {
            let reaches = |node| {
                sim.is_up(node)
                    && !sim.is_paused(node)
                    && carries(leader.id, node)
                    && carries(node, leader.id)
            };
            // No record shows the terms or the configuration of servers.
            if self.cluster.server().is_some() {
                let members = self.cluster.resolve(&Target::Voters, None).unwrap_or_default();
                let reached = members.iter().filter(|node| reaches(**node)).count();
                return reaches(leader.id) && reached * 2 > members.len();
            }

            let members = &leader.state.members;
            let mut reached = self.nodes().filter(|node| members.is_voter(node.id) && reaches(node.id));
            reaches(leader.id)
                && members.is_quorum(reaches)
                && reached.all(|node| node.term() == leader.term())
        };

        let leaders = self.nodes().filter(|node| self.cluster.leads(node.id)).filter(is_established);
        let is_latest = |node: &NodeView<'_, M>| Some(node.id) == self.cluster.leader();
        leaders.max_by_key(|node| (node.state.term, is_latest(node))).map(|leader| leader.id())
    }

    /// Returns a node.
    ///
    /// # Panics
    ///
    /// If the cluster has no node with this number.
    #[must_use]
    #[track_caller]
    pub fn node(&self, id: u16) -> NodeView<'a, M> {
        let Some(node) = self.nodes().nth(id.into()) else {
            panic!("there is no node {id}: expected less than {}", self.nodes().count());
        };
        node
    }

    /// Returns all nodes in order, also those that are down.
    pub fn nodes(&self) -> impl Iterator<Item = NodeView<'a, M>> + use<'a, M> {
        let cluster = self.cluster;
        let states = &cluster.sim.observer().judge.cluster().nodes;
        let is_server = cluster.server().is_some();
        (0..).map(ProcessId).zip(states).map(move |(id, state)| {
            let role = if is_server && cluster.leads(id) { Role::Leader } else { state.role };
            NodeView { id, state, role, is_server, cluster, machine: PhantomData }
        })
    }
}

impl<'a, M: Machine> View<'a, M> {
    /// Returns the state machines of the nodes that are up.
    pub fn machines(&self) -> impl Iterator<Item = &'a M> + use<'a, M> {
        self.nodes().filter_map(|node| node.machine())
    }
}

impl<M> fmt::Debug for View<'_, M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.nodes()).finish()
    }
}

/// What a node has in its memory.
/// A node that is down has nothing there: it is a follower of term 0 with an empty log.
///
/// A server shows only whether it is up and its role. The other methods then panic.
pub struct NodeView<'a, M = Store> {
    id: ProcessId,
    state: &'a NodeState,
    role: Role,
    is_server: bool,
    cluster: Evaluator<'a>,
    machine: PhantomData<fn() -> M>,
}

/// An entry of a log.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct LogEntry {
    /// Its index, from 1.
    pub index: u64,
    /// The term in which a leader appended it.
    pub term: u64,
    /// The text that was proposed, or a client's command with its session.
    /// `None` for an empty entry or a configuration.
    pub command: Option<String>,
}

impl<M> NodeView<'_, M> {
    /// Returns the number of the node.
    #[must_use]
    pub const fn id(&self) -> u16 {
        self.id.0
    }

    /// Returns whether the node has started and not crashed. A paused node is up.
    #[must_use]
    pub const fn is_up(&self) -> bool {
        self.state.up
    }

    /// Returns the role that the node believes it has.
    #[must_use]
    pub const fn role(&self) -> Role {
        self.role
    }

    /// Returns the node's current term.
    #[must_use]
    #[track_caller]
    pub const fn term(&self) -> u64 {
        self.inside().term
    }

    /// Returns the highest index that the node knows to be committed.
    #[must_use]
    #[track_caller]
    pub const fn commit_index(&self) -> u64 {
        self.inside().commit
    }

    /// Returns the last index that the node has applied.
    #[must_use]
    #[track_caller]
    pub const fn applied_index(&self) -> u64 {
        self.inside().applied
    }

    /// Returns the last index of the log.
    #[must_use]
    #[track_caller]
    pub fn last_index(&self) -> u64 {
        self.inside().log.last_index()
    }

    /// Returns the entries of the log, without those that were compacted.
    #[must_use]
    #[track_caller]
    pub fn log(&self) -> Vec<LogEntry> {
        let log = &self.inside().log;
        let entry =
            |index| Some(LogEntry { index, term: log.term_at(index)?, command: self.command_at(index) });
        (log.base() + 1..=log.last_index()).filter_map(entry).collect()
    }

    /// Returns the commands in the [log](Self::log), committed or not.
    #[must_use]
    pub fn commands(&self) -> Vec<String> {
        self.log().into_iter().filter_map(|entry| entry.command).collect()
    }

    #[track_caller]
    const fn inside(&self) -> &NodeState {
        assert!(!self.is_server, "a server shows no terms, logs or values: ask it through its client");
        self.state
    }

    fn command_at(&self, index: u64) -> Option<String> {
        let EntryKind::Command(payload) = &self.cluster.log_entry(self.id, index)?.kind else { return None };
        Some(match Command::decode(payload.as_slice()) {
            Some(command) => command.to_string(),
            None => String::from_utf8_lossy(payload.as_slice()).into_owned(),
        })
    }
}

impl NodeView<'_> {
    /// Returns the value of a key in the node's own store, which may be stale.
    #[must_use]
    #[track_caller]
    pub fn value(&self, key: &str) -> Option<String> {
        self.inside();
        let value = self.cluster.stored_value(self.id, &key.parse().ok()?)?;
        Some(String::from_utf8_lossy(value.as_slice()).into_owned())
    }
}

impl<'a, M: Machine> NodeView<'a, M> {
    /// Returns the node's replica of your state machine, unless the node is down.
    #[must_use]
    pub fn machine(&self) -> Option<&'a M> {
        let machine = ReplicasOf::<M>::of(self.cluster)?.machine(self.id)?;
        if self.is_up() { Some(machine) } else { None }
    }
}

impl<M> fmt::Debug for NodeView<'_, M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut node = f.debug_struct("Node");
        node.field("id", &self.id()).field("is_up", &self.is_up()).field("role", &self.role());
        if !self.is_server {
            node.field("term", &self.term());
            node.field("commit_index", &self.commit_index());
            node.field("last_index", &self.last_index());
        }
        node.finish()
    }
}
