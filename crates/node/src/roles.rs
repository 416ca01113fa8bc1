//! The roles of a server's nodes, such as workers, a proxy, or a database that the others depend on.

/// What the nodes of one role are for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeRole {
    /// Its name in scenarios. It is empty for the nodes of a server without roles.
    pub name: String,
    /// The numbers of its nodes that the search uses. The first is the default.
    pub counts: Vec<u16>,
    /// Whether its nodes count for a quorum.
    pub votes: bool,
    /// Whether they take the calls of clients.
    pub serves_clients: bool,
    /// Whether the search targets them with faults.
    pub suffers_faults: bool,
    /// Whether they may exit at any time, because a supervisor starts them again.
    pub may_exit: bool,
    /// The administrative operations that they can be asked for.
    pub administration: Vec<String>,
}

impl Default for NodeRole {
    /// Returns what every node of a server without roles does.
    fn default() -> Self {
        Self {
            name: String::new(),
            counts: vec![1],
            votes: true,
            serves_clients: true,
            suffers_faults: true,
            may_exit: false,
            administration: Vec::new(),
        }
    }
}

impl NodeRole {
    /// Returns the usual number of its nodes.
    #[must_use]
    pub fn usual_count(&self) -> u16 {
        self.counts[0]
    }

    /// Returns whether its nodes can be asked for an administrative operation.
    #[must_use]
    pub fn administers(&self, name: &str) -> bool {
        self.administration.iter().any(|own| own == name)
    }

    /// Returns the name of the role of each node, with the voters first.
    ///
    /// The first role that votes gets as many nodes as the cluster needs to have `voters`, and at least one.
    /// `count_of` gives the number of nodes of each role that does not vote.
    pub fn assign<'a>(roles: &'a [Self], voters: u16, count_of: &dyn Fn(&Self) -> u16) -> Vec<&'a str> {
        let mut voting = roles.iter().filter(|role| role.votes);
        let Some(main) = voting.next() else { return Vec::new() };
        let further: u16 = voting.clone().map(Self::usual_count).sum();

        let mut names = vec![main.name.as_str(); voters.saturating_sub(further).max(1).into()];
        for role in voting.chain(roles.iter().filter(|role| !role.votes)) {
            let count = if role.votes { role.usual_count() } else { count_of(role) };
            names.resize(names.len() + usize::from(count), &role.name);
        }
        names
    }
}
