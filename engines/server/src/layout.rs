//! Says which role and which host name each node of a cluster has.
//!
//! A server without roles has one role without a name, which votes and serves clients. So the other modules
//! ask what a node does, and not whether there are roles.
//!
//! Only voters count towards a quorum. Fitting writes each node's role into the scenario, so reports and
//! views do not need the server configuration.

use core::ops::Index;
use minijinja::{Environment, UndefinedBehavior, context};
use seaworthy_node::NodeRole;
use seaworthy_record::text::short;
use seaworthy_scenario::Name;
use sim_core::ProcessId;
use std::sync::Arc;

/// The most instructions in the template of a host name.
const FUEL: u64 = 10_000;

/// The most bytes in a host name, as on Linux.
const HOST_MAX: usize = 64;

/// The roles of a server, in the order of the server configuration.
#[derive(Clone, Debug)]
pub struct Roster {
    pub(crate) roles: Vec<NodeRole>,
    /// The template of the host names of each role, if it has one.
    pub(crate) hosts: Vec<Option<String>>,
}

impl Default for Roster {
    fn default() -> Self {
        Self::new(vec![NodeRole::default()])
    }
}

/// Why the nodes of a role get no valid host names.
#[derive(Clone, Debug)]
pub(crate) struct HostError {
    /// The index of that role in the server configuration.
    pub(crate) role_index: usize,
    pub(crate) message: String,
}

/// What one node is.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Identity {
    /// Its role.
    pub role: NodeRole,
    /// The index of that role in the server configuration.
    pub role_index: usize,
    /// Its number among the nodes of that role, from 0.
    pub ordinal: u16,
    /// Its host name.
    pub host: String,
}

/// All nodes of a cluster, members or not.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Layout(Arc<[Identity]>);

impl Roster {
    /// Returns a roster whose nodes have the default host names.
    #[must_use]
    pub fn new(roles: Vec<NodeRole>) -> Self {
        Self { hosts: vec![None; roles.len()], roles }
    }

    /// Returns the roles that scenarios can name.
    pub(crate) fn named(&self) -> &[NodeRole] {
        if self.roles[0].name.is_empty() { &[] } else { &self.roles }
    }

    /// Returns the cluster of a scenario. The runner has checked that the server has these roles.
    pub(crate) fn of_scenario(&self, count: u16, roles: &[Name]) -> Result<Layout, HostError> {
        let names = (0..count).map(|node| roles.get(usize::from(node)).map_or("", Name::as_str));
        self.layout(&Vec::from_iter(names))
    }

    /// Returns the cluster with this many voters, and the usual number of nodes of each other role.
    pub(crate) fn with_voters(&self, voters: u16) -> Result<Layout, HostError> {
        self.layout(&NodeRole::assign(&self.roles, voters, &NodeRole::usual_count))
    }

    /// Returns a cluster of each size, the usual one first, and then one with each other count of each role.
    pub(crate) fn samples(&self, sizes: &[u16]) -> Result<Vec<Layout>, HostError> {
        let mut all = Vec::from_iter(sizes.iter().map(|voters| self.with_voters(*voters)));
        for varied in self.roles.iter().filter(|role| !role.votes) {
            for count in &varied.counts[1..] {
                let count_of = |role: &NodeRole| if role == varied { *count } else { role.usual_count() };
                all.push(self.layout(&NodeRole::assign(&self.roles, sizes[0], &count_of)));
            }
        }
        all.into_iter().collect()
    }

    fn layout(&self, names: &[&str]) -> Result<Layout, HostError> {
        let mut nodes: Vec<Identity> = Vec::new();
        for (index, name) in (0..).zip(names) {
            let role_index = self.roles.iter().position(|role| role.name == *name).expect("it has this role");
            let ordinal =
                nodes.iter().rfind(|other| other.role_index == role_index).map_or(0, |last| last.ordinal + 1);
            let host =
                self.host(role_index, index, ordinal).map_err(|message| HostError { role_index, message })?;

            if let Some(other) = nodes.iter().position(|other| other.host.eq_ignore_ascii_case(&host)) {
                let message = format!(
                    "nodes {other} and {index} both get the host name `{host}`\n\
                     give each its own, as with host = \"{host}-{{{{ index }}}}\""
                );
                return Err(HostError { role_index, message });
            }
            nodes.push(Identity { role: self.roles[role_index].clone(), role_index, ordinal, host });
        }
        Ok(Layout(nodes.into()))
    }

    fn host(&self, role_index: usize, index: u16, ordinal: u16) -> Result<String, String> {
        let role = self.roles[role_index].name.as_str();
        let host = match &self.hosts[role_index] {
            None if role.is_empty() => format!("node{index}"),
            None => format!("{}{ordinal}", role.replace('_', "-")),
            Some(template) => {
                let mut environment = Environment::new();
                environment.set_undefined_behavior(UndefinedBehavior::Strict);
                environment.set_fuel(Some(FUEL));
                let text =
                    environment.render_str(template, context! { role, ordinal, index, id => index + 1 });
                text.map_err(|error| {
                    format!("{} in a template\n`host` sees only role, ordinal, index and id", error.kind())
                })?
            }
        };
        check_host(&host, index).map(|()| host)
    }
}

fn check_host(host: &str, index: u16) -> Result<(), String> {
    let is_label = |label: &str| {
        label.starts_with(|c: char| c.is_ascii_alphanumeric())
            && label.chars().all(|c| c.is_ascii_alphanumeric() || "-_".contains(c))
    };
    let has_letter = host.contains(|c: char| c.is_ascii_alphabetic());
    if host.len() > HOST_MAX || !has_letter || !host.split('.').all(is_label) {
        return Err(format!(
            "`{}` is no host name: expected a name such as db-0.cluster, and no address\n\
             it has at most {HOST_MAX} characters: words of letters, digits, `-` and `_`, with dots between",
            short(host)
        ));
    }

    // Every machine also has the name `node` with its number.
    let lower = host.to_ascii_lowercase();
    let number = lower.strip_prefix("node").and_then(|digits| digits.parse::<u16>().ok());
    let is_of_other = number.is_some_and(|number| number != index && lower == format!("node{number}"));
    if lower == "localhost" || is_of_other {
        return Err(format!("node {index} cannot have the host name `{host}`, which means another address"));
    }
    Ok(())
}

impl Layout {
    /// Returns a cluster of equal nodes.
    #[must_use]
    pub fn plain(count: u16) -> Self {
        Roster::default().with_voters(count).expect("the usual host names are valid")
    }

    /// Returns the number of nodes.
    #[must_use]
    pub fn count(&self) -> u16 {
        self.0.len().try_into().expect("a cluster has fewer nodes")
    }

    /// Returns the host name of each node.
    #[must_use]
    pub fn hosts(&self) -> Vec<String> {
        self.0.iter().map(|node| node.host.clone()).collect()
    }

    /// Returns the nodes that a function accepts.
    pub(crate) fn nodes(&self, is_meant: impl Fn(&Identity) -> bool) -> Vec<ProcessId> {
        ProcessId::all(self.count()).filter(|node| is_meant(&self[*node])).collect()
    }

    /// Returns the nodes with which the cluster begins. A scenario can leave out only voters.
    pub(crate) fn initial_members(&self, listed: &[ProcessId]) -> Vec<ProcessId> {
        ProcessId::all(self.count()).filter(|node| listed.contains(node) || !self[*node].role.votes).collect()
    }

    /// Returns those of these nodes that vote.
    pub(crate) fn voters(&self, nodes: &[ProcessId]) -> Vec<ProcessId> {
        nodes.iter().copied().filter(|node| self[*node].role.votes).collect()
    }

    /// Returns whether the voters in `part` are more than half of those in `all`.
    pub(crate) fn is_majority(&self, part: &[ProcessId], all: &[ProcessId]) -> bool {
        self.voters(part).len() * 2 > self.voters(all).len()
    }

    /// Returns those that take the calls of clients.
    pub(crate) fn endpoints(&self, nodes: &[ProcessId]) -> Vec<ProcessId> {
        nodes.iter().copied().filter(|node| self[*node].role.serves_clients).collect()
    }

    /// Returns those whose states must agree: the nodes of the first role that votes.
    pub(crate) fn replicas(&self, nodes: &[ProcessId]) -> Vec<ProcessId> {
        let main = self.0.iter().filter(|node| node.role.votes).map(|node| node.role_index).min();
        nodes.iter().copied().filter(|node| Some(self[*node].role_index) == main).collect()
    }
}

impl Index<ProcessId> for Layout {
    type Output = Identity;

    fn index(&self, node: ProcessId) -> &Identity {
        &self.0[node.index()]
    }
}
