//! Finds the healed nodes that refuse calls, although their roles serve clients.
//!
//! Followers may refuse an operation, unless two voters served it before the first fault or at the end. A
//! node that once served the operation still gets the warning, unless it may be a former leader.
//!
//! A refusal fails the run only if the node itself has served the operation, and followers certainly serve
//! it. Two voters that served it at some time do not prove that: the leader may have changed, or each may
//! lead a Raft group for other keys.

use super::AdminClient;
use super::tasks::{layout, state};
use crate::state::ClusterState;
use crate::tallies::last_error;
use crate::task::{CallKind, Reply};
use crate::verdict::{Exemption, Incident, Ruling, Status, rule};
use seaworthy_node::ClientOperation;
use seaworthy_outcome::{RunWarning, WarningKind};
use seaworthy_runner::internals::Halt;
use sim_core::ProcessId;

const NO_STATE: &str = "the replicas that refuse reads were not checked: the client has no `State`";

/// How a node answered the admin client's reads and pings.
#[derive(Default)]
pub(crate) struct Reads {
    pub(crate) has_served: bool,
    pub(crate) last_error: String,
    /// Why the data of the run could not be read back through the node.
    pub(crate) refusal: Option<String>,
}

impl Reads {
    pub(crate) fn note(&mut self, reply: &Reply) {
        match reply.error() {
            Some(error) => self.last_error = error.into(),
            None => self.has_served = true,
        }
    }
}

impl AdminClient<'_, '_> {
    /// Returns whether a node should serve a kind of call that another node has just served. It is one of
    /// those that are `refusing` it.
    pub(crate) fn is_suspicious_refusal(
        &mut self,
        node: ProcessId,
        kind: CallKind,
        refusing: &[ProcessId],
    ) -> bool {
        let can_poll = self.server.offer.offers(ClientOperation::Leader);
        let serving = Vec::from_iter(self.nodes.iter().copied().filter(|other| !refusing.contains(other)));
        is_suspicious(state(self.driver), node, kind, &Answers { serving: &serving, refusing }, can_poll)
    }

    /// Returns whether a node has served a kind of call as the member that it is now, and holds the probes.
    pub(crate) fn has_served_kind(&mut self, node: ProcessId, kind: CallKind) -> bool {
        let cluster = state(self.driver);
        // A node that has joined again may be a learner.
        let has_joined = cluster.node(node).has_joined;
        let served = &cluster.clients.served;
        !has_joined && served.has_served_kind(node, kind) && served.has_served_probes(node)
    }

    /// Returns whether the run fails because such a node has refused that call for the whole time limit. It
    /// asks each node for the probes, to see whether followers serve them and only this node does not.
    pub(crate) fn is_wrong_refusal(&mut self, node: ProcessId, kind: CallKind) -> Result<bool, Halt> {
        let serving = self.nodes_that_serve(kind)?;
        // The whole cluster may refuse, or the node may only lack a replica of the key that it has refused.
        if serving.is_empty() || serving.contains(&node) {
            return Ok(false);
        }

        let cluster = state(self.driver);
        let layout = &cluster.layout;
        let earlier = layout.voters(&cluster.clients.served.nodes_of_one_group(kind));
        let must_serve = !layout[node].role.votes || earlier.len() > 2 || layout.voters(&serving).len() > 1;

        let exemptions = Vec::from_iter((!must_serve).then_some(Exemption::UnprovenService));
        let status = Status { exemptions, ..Status::default() };
        Ok(rule(Incident::Refusal, cluster.phase, &status) == Ruling::Fail)
    }

    /// Warns about each node that refused the last reads. A replica may leave reads to its leader, so it gets
    /// a warning only if its refusal left its data unchecked.
    pub(crate) fn warn_of_refused_reads(&mut self) {
        let layout = layout(self.driver);
        for node in self.nodes.iter().copied() {
            let reads = self.reads.get_or_default(node);
            let is_replica = self.replicas.contains(&node);
            let role = &layout[node].role.name;

            let warning = match &reads.refusal {
                Some(_) if is_replica => RunWarning::of_server(WarningKind::LimitedClient, None, NO_STATE),
                Some(refusal) => warning(node, role, refusal),
                None if is_replica || reads.has_served => continue,
                // Reading back meets no refusal if the run has no keys, as with a queue.
                None => warning(node, role, &reads.last_error),
            };
            self.driver.warn(warning);
        }
    }
}

/// How the nodes of a healed cluster have answered one kind of call.
pub(super) struct Answers<'a> {
    pub(super) serving: &'a [ProcessId],
    pub(super) refusing: &'a [ProcessId],
}

/// Returns whether a refusing node should serve. `can_poll` says whether the client has `Leader`.
pub(super) fn is_suspicious(
    cluster: &ClusterState,
    node: ProcessId,
    kind: CallKind,
    answers: &Answers<'_>,
    can_poll: bool,
) -> bool {
    let served = &cluster.clients.served;
    if !served.has_served(node) {
        return false;
    }

    // A former leader has served too. Another voter then refuses as well, or its `Leader` says no.
    let voters = cluster.layout.voters(answers.refusing);
    let may_have_led = voters.contains(&node) && (voters.len() > 1 || can_poll);

    // Answers during faults show nothing, because a deposed leader may answer after its successor.
    let mut earlier = served.nodes_before_faults(kind);
    if voters.contains(&node) {
        earlier = cluster.layout.voters(&earlier);
    }
    let do_followers_serve = cluster.layout.voters(answers.serving).len() > 1 || earlier.len() > 1;
    let is_follower = !do_followers_serve && (may_have_led || !served.has_served_kind(node, kind));

    let status = Status {
        exemptions: Vec::from_iter(is_follower.then_some(Exemption::Follower)),
        ..Status::default()
    };
    rule(Incident::Refusal, cluster.phase, &status) != Ruling::Expected
}

fn warning(node: ProcessId, role: &str, error: &str) -> RunWarning {
    let what = format!("node {node} has refused the last reads, although the role {role} serves clients");
    RunWarning::of_server(WarningKind::RefusingNode, node, what).with_detail(&last_error(error))
}
