//! The roles that a scenario gives to the nodes of a server, such as `volume`. No record has them.

use seaworthy_record::record::wording::named_processes;
use seaworthy_record::text::inert;
use sim_core::ProcessId;
use std::sync::Arc;

/// The role of each node, in printable ASCII. It is empty for a cluster without roles.
#[derive(Clone, Debug, Default)]
pub(crate) struct NodeRoles(Arc<[String]>);

impl NodeRoles {
    pub(crate) fn new(roles: impl Iterator<Item = String>) -> Self {
        Self(roles.map(|role| inert(&role, true)).collect())
    }

    pub(crate) fn all(&self) -> &[String] {
        &self.0
    }

    pub(crate) fn of(&self, node: ProcessId) -> Option<&str> {
        self.0.get(node.index()).map(String::as_str)
    }

    /// Returns "node 3 (volume)", or "node 3" without roles.
    pub(crate) fn name(&self, node: ProcessId) -> String {
        self.of(node).map_or_else(|| format!("node {node}"), |role| format!("node {node} ({role})"))
    }

    /// Returns each role with its nodes, in the order of their first nodes.
    pub(crate) fn groups(&self) -> Vec<(&str, Vec<ProcessId>)> {
        let mut groups: Vec<(&str, Vec<ProcessId>)> = Vec::new();
        for (node, role) in (0..=u16::MAX).map(ProcessId).zip(self.all()) {
            match groups.iter_mut().find(|(name, _)| *name == role.as_str()) {
                Some((_, nodes)) => nodes.push(node),
                None => groups.push((role.as_str(), vec![node])),
            }
        }
        groups
    }

    /// Returns a phrase for each role, such as "volume: nodes 3 and 4".
    pub(crate) fn legend(&self) -> Vec<String> {
        let groups = self.groups().into_iter();
        groups.map(|(role, nodes)| format!("{role}: {}", named_processes(&nodes, u16::MAX))).collect()
    }
}
