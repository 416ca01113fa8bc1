//! Checks of targets: that their nodes and names exist.

use super::{Binding, Checker, Lack};
use crate::NODES_MAX;
use crate::name::{Name, RESERVED};
use crate::target::Target;
use sim_core::small_map::SmallSet;

impl Checker {
    pub(crate) fn no_such_node(&self, number: u16) -> String {
        match self.nodes {
            // The number of nodes is wrong, and was reported.
            0 => format!("there is no node {number}: the cluster has no nodes"),
            1 => format!("there is no node {number}: the cluster has only node 0"),
            nodes => format!(
                "there is no node {number}: the cluster has nodes 0 to {}\nnodes are numbered from 0",
                nodes - 1
            ),
        }
    }

    pub(crate) fn node(&mut self, number: u16) {
        if number >= self.nodes {
            let message = self.no_such_node(number);
            self.lacks(Lack::Node, message);
        }
    }

    /// Checks a node that a step adds to the configuration.
    pub(crate) fn new_member(&mut self, number: u16) {
        if self.nodes == 0 || !(self.nodes..NODES_MAX).contains(&number) {
            return self.node(number);
        }

        let mut fields = format!(r#""nodes": {}"#, number + 1);
        if !self.has_members {
            fields += &format!(r#", "members": {{ "voters": {:?} }}"#, Vec::from_iter(0..self.nodes));
        }
        let problem = self.no_such_node(number);
        let help = format!("a node that joins later counts from the start, so write {fields}");
        self.lacks(Lack::Node, format!("{problem}\n{help}"));
    }

    /// Checks a target that must be nodes.
    pub(crate) fn target(&mut self, target: &Target) {
        match target {
            Target::Clients | Target::Client(_) => self.wrong(format!(
                "`{target}` is not a node: expected nodes\nclients are allowed only for links, calls and \
                 client steps"
            )),
            Target::List(items) => {
                self.not_empty(items);
                self.each(items, Self::target);
            }
            Target::AllBut(other) => self.target(other),
            other => self.link_target(other),
        }
    }

    /// The same, but an empty list is allowed.
    pub(crate) fn target_or_empty(&mut self, target: &Target) {
        match target {
            Target::List(items) if items.is_empty() => {}
            target => self.target(target),
        }
    }

    fn not_empty(&mut self, items: &[Target]) {
        self.wrong_if(items.is_empty(), || "an empty list names no node: expected at least one".to_owned());
    }

    /// Checks a target at an end of links: nodes, clients, or both.
    pub(crate) fn link_target(&mut self, target: &Target) {
        match target {
            Target::Node(number) => self.node(*number),
            Target::List(items) => {
                self.not_empty(items);
                self.each(items, Self::link_target);
            }
            Target::Clients => self.any_clients(),
            Target::Client(client) => self.client(client),
            Target::LeaderOfTerm(term) => {
                self.wrong_if(*term == 0, || {
                    "there is no leader of term 0: expected a term from 1".to_owned()
                });
            }
            Target::Follower(position) => {
                let nodes = self.nodes;
                self.wrong_if(*position >= nodes, || {
                    let most = nodes.saturating_sub(1);
                    format!(
                        "there is no follower {position}: the cluster has {nodes} nodes, so expected at most \
                         follower {most}"
                    )
                });
            }
            Target::AllBut(other) => self.target(other),
            Target::Named(name) => self.bound(name),
            Target::Role { name, ordinal } => self.role(name, *ordinal),

            Target::Leader
            | Target::Followers
            | Target::Candidates
            | Target::All
            | Target::Up
            | Target::Crashed
            | Target::Connected
            | Target::Isolated
            | Target::Voters
            | Target::Learners
            | Target::Members
            | Target::Halted
            | Target::Minority { .. }
            | Target::Majority { .. }
            | Target::Random => {}
        }
    }

    /// Checks the target under `key`.
    pub(crate) fn target_at(&mut self, key: &str, target: &Target) {
        self.under(key, |c| c.target(target));
    }

    pub(crate) fn link_target_at(&mut self, key: &str, target: &Target) {
        self.under(key, |c| c.link_target(target));
    }

    pub(crate) fn some_target(&mut self, key: &str, target: Option<&Target>) {
        if let Some(target) = target {
            self.target_at(key, target);
        }
    }

    pub(crate) fn some_link_target(&mut self, key: &str, target: Option<&Target>) {
        if let Some(target) = target {
            self.link_target_at(key, target);
        }
    }

    /// Checks a role. Without `roles`, only the server configuration can tell.
    fn role(&mut self, name: &Name, ordinal: Option<u16>) {
        let count = self.roles.iter().filter(|role| *role == name).count();
        if self.roles.is_empty() || usize::from(ordinal.unwrap_or(0)) < count {
            return;
        }

        let message = match count.checked_sub(1) {
            Some(last) => format!("this role has no such node: expected at most `role {name} {last}`"),
            None => {
                let all = Vec::from_iter(SmallSet::from_iter(self.roles.iter().map(Name::as_str)));
                format!("no node has the role `{name}`: expected one of {}", all.join(", "))
            }
        };
        self.wrong(message);
    }

    fn bound(&mut self, name: &Name) {
        if self.names_nodes(name) {
            return;
        }
        let bound = self.known.iter().filter_map(|known| match known {
            Binding::Nodes(name) => Some(name.as_str()),
            Binding::Moment(_) => None,
        });
        let hint = match self.nearest(name.as_str(), bound.chain(RESERVED.iter().copied())) {
            _ if ["rest", "others", "remaining"].contains(&name.as_str()) => {
                r#"name the other nodes as in "all but [leader, 2]"; in a partition, leave them out"#
                    .to_owned()
            }
            Some(word) => format!("did you mean `{word}`?"),
            None => "bind it before with `bind`, `pick`, or the `bind` of `until`, `assert` or `propose`"
                .to_owned(),
        };
        let why =
            if self.names_moment(name) { "is a mark, which names no node" } else { "is not bound here" };
        self.undefined(format!(
            "`{name}` {why}: expected a target or a name that is bound on every path to this step\n{hint}"
        ));
    }

    /// Checks a name that remembers a term: of a node or of a moment.
    pub(crate) fn remembers_term(&mut self, name: &Name) {
        if self.names_nodes(name) || self.names_moment(name) {
            return;
        }
        let known = self.known.iter().map(|known| known.name().as_str());
        let hint = self.nearest(name.as_str(), known);
        let hint = hint.map_or_else(String::new, |word| format!("\ndid you mean `{word}`?"));
        self.undefined(format!(
            "`{name}` remembers no term: expected a name that is bound or marked on every path to here{hint}"
        ));
    }

    pub(crate) fn mark(&mut self, name: &Name) {
        if self.names_moment(name) {
            return;
        }
        let marks = self.known.iter().filter_map(|known| match known {
            Binding::Moment(name) => Some(name.as_str()),
            Binding::Nodes(_) => None,
        });
        let hint = match self.nearest(name.as_str(), marks) {
            Some(word) => format!("did you mean `{word}`?"),
            None => format!("{{\"mark\": \"{name}\"}} sets it"),
        };
        self.undefined(format!(
            "`{name}` is not marked: expected a mark that is set on every path to here\n{hint}"
        ));
    }

    /// Checks the two ends of links: existing nodes or clients, and not the same one.
    pub(crate) fn two_ends(&mut self, one: &Target, one_key: &str, other: &Target, other_key: &str) {
        self.link_target_at(one_key, one);
        self.link_target_at(other_key, other);
        let sets = one.literal().zip(other.literal());
        let sets = sets.map(|(one, other)| (SmallSet::from_iter(one), SmallSet::from_iter(other)));
        if let Some((one, other)) = sets
            && one.len() == 1
            && one == other
        {
            let node = one.first().copied().unwrap_or(0);
            self.wrong(format!("node {node} has no link to itself: expected two different nodes"));
        }
    }
}
