//! The argument with which the simulator starts a node.

use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use std::collections::BTreeMap;
use std::net::Ipv4Addr;

const PREFIX: &str = "seaworthy_node=";

/// The argument of a node.
pub(super) const TEMPLATE: &str = "seaworthy_node={{ {\
    'number': index, 'ips': ips, 'hosts': hosts, 'members': members, 'joining': joining, \
    'heartbeat_ms': heartbeat_ms, 'election_timeout_ms': election_timeout_ms, \
    'settings': settings, 'bugs': bugs} | tojson }}";

/// The variables of that template, which the server reference explains.
#[derive(Deserialize)]
pub struct Launch {
    /// The number of this node, from 0.
    pub number: usize,
    /// The addresses of all nodes, whether they are members or not.
    pub ips: Vec<Ipv4Addr>,
    /// Whether this node joins a running cluster.
    pub joining: bool,
    /// The configured interval of heartbeats.
    pub heartbeat_ms: u64,
    /// The configured shortest election timeout.
    pub election_timeout_ms: u64,
    hosts: Vec<String>,
    members: Vec<String>,
    settings: BTreeMap<String, Value>,
    bugs: BTreeMap<String, bool>,
}

impl Launch {
    pub(super) fn of_this_process() -> Option<Self> {
        let last = std::env::args_os().next_back()?;
        let json = last.to_str()?.strip_prefix(PREFIX)?;
        Some(serde_json::from_str(json).expect("the template gives these fields"))
    }

    /// Returns the numbers of the initial members. A node that joins gets the current ones and itself.
    #[must_use]
    pub fn members(&self) -> Vec<usize> {
        (0..self.hosts.len()).filter(|number| self.members.contains(&self.hosts[*number])).collect()
    }

    /// Returns the value of a setting in this run.
    ///
    /// # Panics
    ///
    /// If the server has no such setting, or its value has another type.
    #[must_use]
    #[track_caller]
    pub fn setting<T: DeserializeOwned>(&self, name: &str) -> T {
        let Some(value) = self.settings.get(name) else {
            panic!("the server has no setting `{name}`: add it with `Server::settings`")
        };
        match T::deserialize(value) {
            Ok(value) => value,
            Err(error) => panic!("the setting `{name}` has another type: {error}"),
        }
    }

    /// Returns whether an injected bug is switched on.
    #[must_use]
    pub fn has_bug(&self, name: &str) -> bool {
        self.bugs.get(name) == Some(&true)
    }
}
