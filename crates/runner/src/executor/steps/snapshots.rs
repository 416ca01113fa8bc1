//! Steps about snapshots, compaction and held state machines.

use crate::adapter::Request;
use crate::driver::Halt;
use crate::executor::Executor;
use crate::executor::steps::Response;
use crate::kind::running;
use crate::observers::idle::Impairment;
use crate::observers::replies::NodeReply;
use seaworthy_outcome::refusal_reason;
use seaworthy_scenario::{Nodes, SendSnapshot, Step, Target};

impl Executor<'_> {
    pub(super) fn send_snapshot(&mut self, step: &Step, send: &SendSnapshot) -> Result<(), Halt> {
        let to = self.nodes(step, &send.to)?;
        let nodes = self.annotate_step(step, &send.from, "")?;

        self.driver.result.add_effect(false);
        for node in nodes {
            for to in to.iter().copied().filter(|to| *to != node) {
                self.driver.result.add_effect(true);
                self.driver.idle().begin_round();
                let why = match self.ask(node, Request::SendSnapshot { to }) {
                    Response::Replied(NodeReply::Refused(why)) => refusal_reason(why),
                    Response::Down => "it is down",
                    Response::Paused => "it is paused",
                    Response::Silent
                    | Response::Unanswered
                    | Response::Ambiguous
                    | Response::Replied(NodeReply::Accepted | NodeReply::Forwarded) => {
                        self.driver.idle().await_answer();
                        continue;
                    }
                };

                let what = format!("node {node} sends no snapshot to node {to}: {why}");
                return Err(self.driver.impossible(format!(
                    "{what}; it must be the leader, and have taken one with `snapshot`"
                )));
            }
        }
        Ok(())
    }

    /// Holds or releases state machines. That of a node that is down is held when the node starts.
    pub(super) fn hold_applies(&mut self, step: &Step, nodes: &Nodes, held: bool) -> Result<(), Halt> {
        self.finish_holding_applies()?;
        for node in self.annotate_step(step, &nodes.nodes, "")? {
            let has_changed =
                if held { self.held_applies.insert(node) } else { self.held_applies.remove(&node) };
            self.driver.result.add_effect(has_changed);
            if has_changed {
                self.driver.track_impairment(Impairment::HeldApplies(node), held);
            }
            self.ask(node, Request::HoldApplies(held));
        }
        Ok(())
    }

    /// Lets nodes that have just resumed take a request to hold. A request to release would overtake it.
    fn finish_holding_applies(&mut self) -> Result<(), Halt> {
        if self.held_applies.is_empty() { Ok(()) } else { self.catch_up() }
    }

    pub(super) fn complete_apply(&mut self, step: &Step, nodes: &Nodes) -> Result<(), Halt> {
        let nodes = self.annotate_step(step, &nodes.nodes, "")?;
        for node in nodes {
            if running(&self.driver.sim, node).is_none_or(|node| node.unapplied() == 0) {
                let what = format!("node {node} has no entry to apply");
                let reason = format!("{what}: `hold_applies` it before something is committed");
                return Err(self.driver.impossible(reason));
            }
            self.ask(node, Request::ApplyOne);
        }
        Ok(())
    }

    /// Releases all held state machines, before the liveness check.
    pub(crate) fn release_applies(&mut self) -> Result<(), Halt> {
        self.finish_holding_applies()?;
        for &node in core::mem::take(&mut self.held_applies).iter() {
            self.driver.log_action(Step::ReleaseApplies(Nodes { nodes: Target::Node(node.0) }));
            self.ask(node, Request::HoldApplies(false));
        }
        self.driver.check()
    }
}
