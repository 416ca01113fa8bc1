//! All that this crate remembers about the cluster of a run. It is an extension of the run state.
//!
//! What it says about members and leaders comes from answers, so it can be out of date or uncertain. For
//! example, a node whose `remove` has timed out is neither a member nor removed: its [`Standing`] is
//! `Uncertain`.

use crate::client_state::ClientState;
use crate::commands::{CommandLog, Obstacle};
use crate::layout::Layout;
use crate::task::{Job, Reply};
use seaworthy_outcome::RunWarning;
use seaworthy_record::violation::{Facts, Violation};
use seaworthy_runner::adapter::program::{Fx, page};
use sim_core::small_map::{SmallMap, SmallSet};
use sim_core::{ProcessId, Stamp, VirtualTime};

/// The most failures that wait for the end of a run. The message of a panic may differ each time.
const DEFERRED_MAX: usize = 16;

/// How far a cluster has come. Until it serves, nothing shows that the simulator can run the server.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Phase {
    /// It has not served, and the steps were meant to begin after its first write.
    #[default]
    Starting,
    /// It has not served, and the steps run with `while_forming`. One of them may have waited for it in vain.
    StepsInBootstrap { has_waited: bool },
    /// It has served its first write, or a call of a client.
    Serving,
}

/// Whether a fault can have hit the cluster so far.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Past {
    /// It began healthy, and its steps have only waited, called it or looked at it.
    Calm,
    /// A fault may have hit it, or that is not known yet: a cluster checkpoint must not depend on the steps.
    #[default]
    Faulty,
}

/// Whether a node belongs to the cluster.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Standing {
    Member,
    /// It was added, or is an initial member under `while_forming`, and has not served yet.
    Joining,
    /// A request to add or to remove it may take effect at any time.
    Uncertain,
    Removed,
    /// It has never been a member, and does not run.
    #[default]
    Spare,
}

impl Standing {
    pub(crate) const fn may_be_member(self) -> bool {
        !matches!(self, Self::Removed | Self::Spare)
    }
}

/// What outlasts the starts of one node.
#[derive(Clone, Debug, Default)]
pub(crate) struct NodeState {
    pub(crate) standing: Standing,
    /// Whether its disk began with a `join`.
    pub(crate) has_joined: bool,
    /// Whether it has answered the admin client during the bootstrap.
    pub(crate) has_answered: bool,
    /// Whether all commands of its `after_start` have ever succeeded.
    pub(crate) was_ready: bool,

    /// Whether its latest start was on a new disk.
    pub(crate) is_new_disk: bool,
    /// When it has last started on an old one.
    pub(crate) restarted_at: Option<VirtualTime>,
    /// Since when it is ready: its server runs, and all commands of `after_start` have succeeded.
    pub(crate) ready_since: Option<VirtualTime>,
    /// What holds up its latest start, or its `after_start`.
    pub(crate) obstacle: Option<Obstacle>,

    /// Whether it has started from a damaged or wiped disk.
    pub(crate) is_damaged: bool,
    /// The number of its writes and syncs that have failed.
    pub(crate) disk_errors: u64,
    /// The reason of its exit, if it is down and a supervisor would start it again.
    pub(crate) supervised_exit: Option<String>,
    /// Whether a crash has stopped it in the phase [`Phase::Starting`].
    pub(crate) has_crashed_at_start: bool,
    /// The first false assertion since its start that a disk error excuses as long as it serves no write.
    pub(crate) excused_assertion: Option<(VirtualTime, Facts)>,
}

/// The unsupported system calls that may explain a failure.
#[derive(Clone, Debug, Default)]
pub(crate) struct UnsupportedCalls {
    /// The latest is last. One is removed when its process has worked around it, or when the cluster first
    /// serves.
    pub(crate) open: Vec<(ProcessId, String)>,
    /// The calls that were made before the cluster first served. Most servers probe for features at their
    /// start.
    early: SmallSet<String>,
}

impl UnsupportedCalls {
    pub(crate) fn add(&mut self, process: ProcessId, call: String, phase: Phase) {
        if phase != Phase::Serving {
            self.early.insert(call.clone());
        } else if self.early.contains(&call) {
            return;
        }
        self.remove(process, &call);
        self.open.push((process, call));
    }

    pub(crate) fn remove(&mut self, process: ProcessId, call: &str) {
        self.open.retain(|(other, unsupported)| *other != process || unsupported != call);
    }

    pub(crate) fn last_of(&self, process: ProcessId) -> Option<String> {
        self.open.iter().rfind(|(other, _)| *other == process).map(|(_, call)| call.clone())
    }
}

/// What the nodes have said about their leadership.
#[derive(Clone, Debug, Default)]
pub(crate) struct Leaders {
    /// The nodes that say that they lead. The one that began to say so last comes first.
    pub(crate) claimants: Vec<ProcessId>,
    /// When they last said so.
    pub(crate) polled_at: Option<VirtualTime>,
    /// The answers of the poll in progress.
    pub(crate) replies: SmallMap<ProcessId, Reply>,
}

/// The state of the cluster in a run.
#[derive(Clone, Debug, Default)]
pub(crate) struct ClusterState {
    pub(crate) layout: Layout,
    pub(crate) phase: Phase,
    pub(crate) past: Past,
    /// It is empty in a run of a Go library, whose machines use this crate too.
    pub(crate) nodes: Vec<NodeState>,
    pub(crate) leaders: Leaders,
    pub(crate) unsupported_calls: UnsupportedCalls,
    /// The first initial member that ended at its first start before the cluster served, and how it ended.
    pub(crate) false_start: Option<(ProcessId, String)>,
    /// The failures after which the run has gone on. They fail it at its end, if the cluster has served.
    pub(crate) deferred: Vec<(ProcessId, Facts)>,
    /// Whether the liveness check has asked a bare quorum for service.
    pub(crate) has_quorum_check: bool,
    /// The first outage of a bare quorum. It fails the run at the end, unless the healed cluster fails too.
    pub(crate) quorum_outage: Option<Violation>,
    /// The nodes that have not served in a bare quorum that served. The healed cluster shows which had to.
    pub(crate) partial_outages: SmallMap<ProcessId, Violation>,
    pub(crate) commands: CommandLog,
    pub(crate) clients: ClientState,
}

pub(crate) fn state<'a>(fx: Fx<'a, '_>) -> &'a mut ClusterState {
    page(fx)
}

/// Returns the state of the current process, which is a node.
pub(crate) fn own_state<'a>(fx: Fx<'a, '_>) -> &'a mut NodeState {
    let node = fx.id();
    state(fx).node(node)
}

pub(crate) fn clients<'a>(fx: Fx<'a, '_>) -> &'a mut ClientState {
    &mut state(fx).clients
}

pub(crate) fn command_log<'a>(fx: Fx<'a, '_>) -> &'a mut CommandLog {
    &mut state(fx).commands
}

/// Notes that a node has just served a call.
pub(crate) fn note_success(job: &Job, node: ProcessId, began: VirtualTime, fx: Fx<'_, '_>) {
    clients(fx).served.add(job, node, began);
    if state(fx).past == Past::Calm {
        clients(fx).served.note_calm();
    }

    let cluster = state(fx);
    let served = &cluster.clients.served;
    let excused = &mut cluster.nodes[node.index()].excused_assertion;
    if let Some((_, facts)) = excused.take_if(|(time, _)| served.has_written_since(node, *time)) {
        cluster.defer(node, facts);
    }
}

impl ClusterState {
    pub(crate) fn node(&mut self, node: ProcessId) -> &mut NodeState {
        &mut self.nodes[node.index()]
    }

    pub(crate) fn nodes_where(&self, is_meant: impl Fn(&NodeState) -> bool) -> Vec<ProcessId> {
        let all = (0..).map(ProcessId).zip(&self.nodes);
        all.filter(|(_, state)| is_meant(state)).map(|(node, _)| node).collect()
    }

    /// Returns the nodes that may be members.
    pub(crate) fn members(&self) -> Vec<ProcessId> {
        self.nodes_where(|node| node.standing.may_be_member())
    }

    /// Returns the member whose turn it is, among those that serve clients and are not avoided.
    pub(crate) fn endpoint(&self, turn: usize) -> ProcessId {
        let mut members = self.layout.endpoints(&self.members());
        members.retain(|node| !self.clients.avoided.contains(node));
        members[turn % members.len()]
    }

    /// Returns the nodes that must work. One that joins need not if it cannot be told who the members are.
    pub(crate) fn serving(&self) -> Vec<ProcessId> {
        let is_certain = self.nodes.iter().all(|node| node.standing != Standing::Uncertain);
        self.nodes_where(|node| {
            node.standing == Standing::Member || (is_certain && node.standing == Standing::Joining)
        })
    }

    /// Keeps a failure for the end of the run, unless an earlier one has the same signature.
    pub(crate) fn defer(&mut self, node: ProcessId, facts: Facts) {
        let start = Stamp { number: 0, at: VirtualTime::ZERO };
        let signature = |facts: &Facts| Violation::of(facts.clone(), start, None).signature();
        let own = signature(&facts);
        if self.deferred.len() < DEFERRED_MAX && self.deferred.iter().all(|(_, it)| signature(it) != own) {
            self.deferred.push((node, facts));
        }
    }

    pub(crate) fn has_served(&self) -> bool {
        self.phase == Phase::Serving
    }

    pub(crate) fn has_crash_at_start(&self) -> bool {
        self.nodes.iter().any(|node| node.has_crashed_at_start)
    }

    /// Notes that the cluster has served. It therefore does not need the unsupported system calls that it
    /// made so far.
    pub(crate) fn note_service(&mut self) {
        if !self.has_served() {
            self.phase = Phase::Serving;
            self.unsupported_calls.open.clear();
            self.false_start = None;
        }
    }

    /// Describes what the server configuration may still block.
    pub(crate) fn warnings(&self) -> Vec<RunWarning> {
        let mut warnings = Vec::new();
        for (node, state) in (0..).map(ProcessId).zip(&self.nodes) {
            let inconclusive = state.obstacle.as_ref().filter(|obstacle| obstacle.is_inconclusive);
            warnings.extend(inconclusive.map(|obstacle| obstacle.warning(node)));
        }
        warnings
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_unsupported_call_explains_nothing_once_the_cluster_has_served_despite_it() {
        let node = ProcessId(0);
        let mut cluster = ClusterState::default();
        cluster.unsupported_calls.add(node, "early".into(), cluster.phase);
        assert_eq!(cluster.unsupported_calls.last_of(node).as_deref(), Some("early"));

        cluster.note_service();
        cluster.unsupported_calls.add(node, "early".into(), cluster.phase);
        assert_eq!(cluster.unsupported_calls.last_of(node), None);

        cluster.unsupported_calls.add(node, "late".into(), cluster.phase);
        cluster.note_service();
        cluster.unsupported_calls.remove(ProcessId(1), "late");
        assert_eq!(cluster.unsupported_calls.last_of(node).as_deref(), Some("late"));
    }
}
