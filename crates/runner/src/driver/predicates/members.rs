//! Predicates about configurations.

use super::{Evaluation, Evaluator, no};
use crate::kind::running;
use seaworthy_record::record::Members;
use seaworthy_record::violation::node_list;
use seaworthy_scenario::{InConfig, MembersAre, Membership, Target};
use sim_core::ProcessId;
use std::borrow::Cow;

impl Evaluator<'_> {
    /// Returns the configuration in force.
    pub(crate) fn in_force(&self) -> Cow<'_, Members> {
        self.kinds.cluster.in_force(self.sim)
    }

    /// Returns the configuration at an index in the log of a node.
    pub(crate) fn in_log(&self, node: ProcessId, index: u64) -> Option<Members> {
        running(self.sim, node)?.configuration_at(index)
    }

    pub(super) fn members(&self, asked: &MembersAre, explain: bool) -> Evaluation {
        for node in self.nonempty(&asked.of)? {
            let found = match asked.at {
                None => Some(Members::clone(&self.node(node).members)),
                Some(index) => self.in_log(node, index),
            };
            let Some(found) = found else {
                if asked.absent {
                    continue;
                }
                let at = asked.at.unwrap_or_default();
                no!(explain, "the log of node {node} has no configuration at index {at}");
            };
            if asked.absent {
                no!(explain, "the log of node {node} has a configuration at that index");
            }

            let lists = [
                ("voters", &asked.voters, &found.voters),
                ("outgoing voters", &asked.outgoing, &found.outgoing),
                ("learners", &asked.learners, &found.learners),
            ];
            for (what, wanted, found) in lists {
                let Some(wanted) = wanted else { continue };
                if self.nodes_of(wanted)? != *found {
                    no!(explain, "the {what} of node {node} are {}", listed(found);
                        worded(format!("node {node} has {} as {what}", node_list(found))));
                }
            }
        }
        Ok(None)
    }

    pub(super) fn joint(&self, of: &Target, explain: bool) -> Evaluation {
        match self.nonempty(of)?.into_iter().find(|node| !self.node(*node).members.is_joint()) {
            Some(node) => no!(explain, "the configuration of node {node} is not joint"),
            None => Ok(None),
        }
    }

    pub(super) fn in_config(&self, asked: &InConfig, wanted: bool, explain: bool) -> Evaluation {
        let nodes = self.nonempty(&asked.nodes)?;
        for of in self.nonempty(asked.of.as_ref().unwrap_or(&Target::Leader))? {
            let members = &self.node(of).members;
            let belongs = |node: ProcessId| match asked.membership {
                None => members.contains(node),
                Some(Membership::Voter) => members.is_voter(node),
                Some(Membership::Learner) => members.learners.contains(&node),
            };
            if let Some(node) = nodes.iter().find(|node| belongs(**node) != wanted) {
                let does = if wanted { "is not" } else { "is" };
                no!(explain, "node {node} {does} in the configuration of node {of}");
            }
        }
        Ok(None)
    }
}

/// Returns the numbers of nodes as the facts of a violation have them: "0,2". They are a part of its
/// signature.
pub(crate) fn listed(nodes: &[ProcessId]) -> String {
    let numbers: Vec<String> = nodes.iter().map(ToString::to_string).collect();
    if numbers.is_empty() { "none".to_string() } else { numbers.join(",") }
}
