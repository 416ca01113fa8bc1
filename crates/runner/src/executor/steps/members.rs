//! Steps about the configuration and leadership.

use crate::adapter::{self, ChangeRequest, Request, node_id};
use crate::driver::Halt;
use crate::executor::Executor;
use crate::executor::steps::Response;
use crate::kind::running;
use crate::observers::replies::NodeReply;
use crate::observers::state_of;
use seaworthy_node::Feature;
use seaworthy_outcome::IdleReason;
use seaworthy_record::record::{Members, Refusal};
use seaworthy_scenario::{
    Answer, Change, HandOver, MemberChange, ReportUnreachable, Step, Target, Transfer, Transition,
};
use sim_core::ProcessId;

/// Returns the part of a change of these nodes that is already made.
///
/// A node that the user has named by its number counts alone. Any other target, such as `all`, may well
/// include nodes that need no change.
fn already_made(change: &MemberChange, nodes: &[ProcessId], members: &Members) -> Option<IdleReason> {
    let of_node = |node: &ProcessId| match change {
        MemberChange::AddVoter(_) => members.voters.contains(node).then_some(IdleReason::VoterAlready(*node)),
        MemberChange::AddLearner(_) => {
            members.learners.contains(node).then_some(IdleReason::LearnerAlready(*node))
        }
        MemberChange::Remove(_) => (!members.contains(*node)).then_some(IdleReason::NoMember(*node)),
    };

    let made: Vec<IdleReason> = nodes.iter().filter_map(of_node).collect();
    if change.nodes().literal().is_none() && made.len() < nodes.len() {
        return None;
    }
    made.into_iter().next()
}

impl Executor<'_> {
    pub(super) fn change(&mut self, step: &Step, change: &Change) -> Result<(), Halt> {
        let mut changes = Vec::new();
        for one in &change.changes.0 {
            let nodes = self.nodes(step, one.nodes())?;
            if nodes.is_empty() {
                return Err(self.driver.impossible(format!("no node matches `{one}` now")));
            }
            if !matches!(one, MemberChange::Remove(_)) {
                for node in &nodes {
                    self.driver.note_late_promises(*node);
                }
            }
            if !change.expect.is_refusal()
                && let Some(leader) = self.driver.evaluator().leader()
                && let Some(reason) = already_made(one, &nodes, &state_of(&self.driver.sim, leader).members)
            {
                self.driver.idle().mark_futile(reason);
            }

            changes.extend(nodes.into_iter().map(node_id).map(|node| match one {
                MemberChange::AddVoter(_) => adapter::Change::AddVoter(node),
                MemberChange::AddLearner(_) => adapter::Change::AddLearner(node),
                MemberChange::Remove(_) => adapter::Change::Remove(node),
            }));
        }

        let transition = match change.transition {
            Transition::Auto => adapter::Transition::Auto,
            Transition::Implicit => adapter::Transition::Implicit,
            Transition::Explicit => adapter::Transition::Explicit,
        };
        if transition == adapter::Transition::Explicit
            && !self.driver.operated.explicit_changes.contains(&changes)
        {
            self.driver.operated.explicit_changes.push(changes.clone());
        }

        self.ask_for_change(step, &change.to, &ChangeRequest { changes, transition }, change.expect)
    }

    pub(super) fn ask_for_change(
        &mut self,
        step: &Step,
        to: &Target,
        request: &ChangeRequest,
        expected: Answer,
    ) -> Result<(), Halt> {
        let changes = request.changes.iter().map(|change| match change {
            adapter::Change::AddVoter(node) => format!("add node {} as a voter", node.0),
            adapter::Change::AddLearner(node) => format!("add node {} as a learner", node.0),
            adapter::Change::Remove(node) => format!("remove node {}", node.0),
        });
        let changes: Vec<String> = changes.collect();
        let rest = if changes.is_empty() { String::new() } else { format!(": {}", changes.join(", ")) };

        let nodes = self.annotate_step(step, to, &rest)?;
        self.require_node(to, &nodes, expected)?;

        for node in nodes {
            let response = self.ask_leader(node, || Request::Change(Box::new(request.clone())), expected)?;
            self.expect(node, "the change", response, expected)?;
        }
        Ok(())
    }

    /// Transfers the leadership. A leader that accepts the request does not reply.
    pub(super) fn transfer(&mut self, step: &Step, transfer: &Transfer) -> Result<(), Halt> {
        let to = self.one(step, &transfer.to)?;
        let nodes = self.annotate_step(step, &transfer.from, &format!(" to node {to}"))?;
        self.require_node(&transfer.from, &nodes, transfer.expect)?;
        for node in nodes {
            self.report_own_succession(node, &[to], transfer.expect);
            self.ask_for_transfer(node, Request::Transfer { to }, transfer.expect)?;
        }
        Ok(())
    }

    /// Lets the leader choose its successor. For a node that cannot, chooses by what that node has received.
    pub(super) fn hand_over(&mut self, step: &Step, hand_over: &HandOver) -> Result<(), Halt> {
        let candidates = self.nodes(step, &hand_over.among)?;
        let successors = match candidates.len() {
            0 => " to no node".to_string(),
            1 => format!(" to {}", self.listed(&candidates)),
            _ => format!(" to one of {}", self.listed(&candidates)),
        };
        let nodes = self.annotate_step(step, &hand_over.from, &successors)?;
        self.require_node(&hand_over.from, &nodes, hand_over.expect)?;
        if candidates.is_empty() {
            // The refusal that follows says nothing about the leader, even if the step expects it.
            self.driver.idle().miss(IdleReason::NoNode(hand_over.among.to_string()));
        }

        for node in nodes {
            self.report_own_succession(node, &candidates, hand_over.expect);

            let mut among = candidates.clone();
            let request = if self.driver.kinds[node].declaration().has(Feature::HandOver) {
                Request::HandOver { among }
            } else {
                among.retain(|other| {
                    *other != node && state_of(&self.driver.sim, node).members.is_voter(*other)
                });
                let best = running(&self.driver.sim, node).and_then(|it| it.heard()?.best(&among));
                let Some(to) = best.or_else(|| among.first().copied()) else {
                    let refused = Response::Replied(NodeReply::Refused(Refusal::Impossible));
                    self.expect(node, "the transfer", refused, hand_over.expect)?;
                    continue;
                };
                Request::Transfer { to }
            };

            self.ask_for_transfer(node, request, hand_over.expect)?;
        }
        Ok(())
    }

    /// Gives the step a line if a leader is its only possible successor. Its refusal would not say that.
    fn report_own_succession(&mut self, node: ProcessId, successors: &[ProcessId], expected: Answer) {
        if successors == [node] && state_of(&self.driver.sim, node).leads() && !expected.is_refusal() {
            self.driver.idle().miss(IdleReason::LeadsAlready(node));
        }
    }

    fn ask_for_transfer(&mut self, node: ProcessId, request: Request, expected: Answer) -> Result<(), Halt> {
        self.driver.operated.may_have_begun_transfer = true;
        self.await_unblocked(node, expected)?;
        let mut response = self.ask(node, request);
        if response == Response::Silent && expected.is_refusal() && self.driver.answers_late(node) {
            response = self.await_reply(node)?;
        }
        if response == Response::Silent {
            response = Response::Replied(NodeReply::Accepted);
        }

        self.expect(node, "the transfer", response, expected)
    }

    pub(super) fn report(&mut self, step: &Step, report: &ReportUnreachable) -> Result<(), Halt> {
        for node in self.nodes(step, &report.of)? {
            self.request_each(step, &report.at, &format!(": node {node}"), |_| Request::Unreachable {
                node,
            })?;
        }
        Ok(())
    }
}
