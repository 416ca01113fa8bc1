//! Resolves what runs on each node of a scenario.

use super::inside::Inside;
use super::names;
use super::program::{program_kind, program_of};
use crate::driver::Kinds;
use crate::kind::{InServer, NodeKind};
use crate::unavailable::Unavailable;
use seaworthy_node::{Builtin, GuestSettings, Implementation};
use seaworthy_scenario::Scenario;
use std::collections::BTreeMap;
use std::sync::Arc;

/// Returns the kind of each node: the implementation that `own` has for it, or else that of the scenario.
pub fn kinds(scenario: &Scenario, own: &BTreeMap<u16, Implementation>) -> Result<Kinds, Unavailable> {
    let bug = names::mutation(scenario)?;
    let tampering = bug.and_then(names::tampering);
    let guest = |implementation| -> Result<Arc<dyn NodeKind>, Unavailable> {
        if let Some(program) = program_kind(&implementation, scenario)? {
            return Ok(program);
        }
        Ok(Arc::new(InServer::Guest(GuestSettings {
            chosen: InServer::chosen_settings(scenario, implementation.declaration())?,
            implementation,
            nodes: scenario.nodes,
            tampering,
            may_be_cloned: false,
            life: 1,
            is_repairing: false,
        })))
    };

    let usual = match names::implementation(scenario)? {
        Some(named) => named,
        // With a bug around it, or next to other implementations, the built-in node runs like any other.
        None if tampering.is_some() || !own.is_empty() => Builtin::implementation(),
        None => {
            let builtin: Arc<dyn NodeKind> = Arc::new(InServer::Builtin);
            let nodes = vec![builtin; scenario.nodes.into()];
            return Ok(Kinds {
                roles: Vec::new(),
                nodes,
                cluster: Arc::new(Inside),
                bug,
                implementation: None,
            });
        }
    };
    let mut kinds = vec![guest(usual.clone())?; scenario.nodes.into()];

    let first = own.get(&0).unwrap_or(&usual);
    let others = (0..scenario.nodes).map(|node| own.get(&node).unwrap_or(&usual));
    if let Some((node, other)) = (0..).zip(others).find(|(_, other)| !other.can_talk_to(first)) {
        let name = other.declaration().label();
        let first = first.declaration().label();
        let message = format!(
            "{name} on node {node} cannot read the messages of {first} on node 0: their types differ"
        );
        return Err(Unavailable { name, message });
    }

    for (node, implementation) in own {
        let name = implementation.declaration().label();
        let Some(kind) = kinds.get_mut(usize::from(*node)) else {
            let message =
                format!("there is no node {node} to run {name}: the cluster has {} nodes", scenario.nodes);
            return Err(Unavailable { name, message });
        };
        if let Some(bug) = bug {
            names::check_bug(bug, implementation.declaration())?;
        }
        *kind = guest(implementation.clone())?;
    }

    let all = Vec::from_iter(own.values().chain([&usual]));
    if let Some(message) = seaworthy_scenario::adapt::wrong_restart(&scenario.steps, &all) {
        return Err(Unavailable { name: first.declaration().label(), message });
    }

    // Nodes that can talk to each other agree on the kind of their cluster.
    let cluster = match program_of(first) {
        Some(program) => program.cluster_kind(),
        None => Arc::new(Inside),
    };
    let roles = scenario.roles.clone();
    Ok(Kinds { roles, nodes: kinds, cluster, bug, implementation: own.is_empty().then_some(usual) })
}
