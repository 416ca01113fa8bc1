//! The role of each node, in a cluster of servers that has roles.

use super::Scenario;
use crate::name::{Name, RoleName};
use crate::target::Target;
use seaworthy_record::record::wording::joined;
use serde::{Deserialize, Deserializer};
use sim_core::ProcessId;

pub(super) fn names<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<Name>, D::Error> {
    Ok(Vec::deserialize(deserializer)?.into_iter().map(|RoleName(name)| name).collect())
}

impl Scenario {
    /// Returns the role of a node, if the nodes have roles.
    #[must_use]
    pub fn role_of(&self, node: u16) -> Option<&Name> {
        self.roles.get(usize::from(node))
    }

    /// Returns each role with its nodes, in the order of their first nodes.
    #[must_use]
    pub fn nodes_by_role(&self) -> Vec<(&Name, Vec<ProcessId>)> {
        let mut all: Vec<(&Name, Vec<ProcessId>)> = Vec::new();
        for (node, role) in ProcessId::all(self.nodes).zip(&self.roles) {
            match all.iter_mut().find(|(name, _)| *name == role) {
                Some((_, nodes)) => nodes.push(node),
                None => all.push((role, vec![node])),
            }
        }
        all
    }

    /// Returns the target that names a node by its role, if it has one.
    #[must_use]
    pub fn role_target(&self, node: u16) -> Option<Target> {
        let name = self.role_of(node)?;
        let peers = Vec::from_iter((0..self.nodes).filter(|other| self.role_of(*other) == Some(name)));
        let (ordinal, _) = (0..).zip(&peers).find(|(_, other)| **other == node)?;
        Some(Target::Role { name: name.clone(), ordinal: (peers.len() > 1).then_some(ordinal) })
    }

    /// Returns the words that follow the numbers of these nodes in a text, such as ` (master and filer)`.
    /// They are empty if the nodes have no roles.
    #[doc(hidden)]
    #[must_use]
    pub fn role_note(&self, nodes: &[ProcessId]) -> String {
        let mut roles = self.nodes_by_role();
        roles.retain(|(_, own)| own.iter().any(|node| nodes.contains(node)));
        let names = Vec::from_iter(roles.into_iter().map(|(name, _)| name));
        if names.is_empty() { String::new() } else { format!(" ({})", joined(&names)) }
    }
}
