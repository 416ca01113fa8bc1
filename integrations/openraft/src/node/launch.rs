//! The arguments and the Raft options with which the simulator starts a node.

use serde::Deserialize;
use std::net::Ipv4Addr;

/// Faults and time limits scale with the election timeout. So few heartbeats in it make a run cheap.
pub(crate) const HEARTBEAT_MS: u64 = 400;
pub(crate) const ELECTION_TIMEOUT_MS: [u64; 2] = [600, 1_000];

/// How long a follower really waits. It adds the leader's lease, which is the longest election timeout, and
/// looks at its clock only after each one and a half heartbeats.
pub(crate) const SILENCE_MS: [u64; 2] =
    [ELECTION_TIMEOUT_MS[0] + ELECTION_TIMEOUT_MS[1], 2 * ELECTION_TIMEOUT_MS[1] + HEARTBEAT_MS * 3 / 2];

/// How much the heartbeats of consecutive nodes differ, and after how many nodes that repeats.
const HEARTBEAT_STEP_MS: u64 = 10;
const HEARTBEAT_STEPS: u64 = 8;

/// openraft's limit for sending and installing a snapshot. The transport has a shorter one.
pub(crate) const SNAPSHOT_TIMEOUT_MS: u64 = 10_000;

const PREFIX: &str = "seaworthy_openraft=";

/// The argument of a node.
pub(crate) const TEMPLATE: &str = "seaworthy_openraft={{ {\
    'number': index, 'ips': ips, 'hosts': hosts, 'members': members, 'joining': joining, \
    'snapshot_every': settings.snapshot_every, 'entries_kept': settings.entries_kept, \
    'threads': settings.threads} | tojson }}";

/// The variables of that template, which the server reference explains.
#[derive(Deserialize)]
pub(crate) struct Launch {
    pub(crate) number: usize,
    pub(crate) ips: Vec<Ipv4Addr>,
    hosts: Vec<String>,
    members: Vec<String>,
    joining: bool,
    /// The number of entries between two snapshots.
    pub(crate) snapshot_every: u64,
    /// The number of entries that a purge keeps although a snapshot covers them.
    pub(crate) entries_kept: u64,
    /// The number of tokio's workers. A second one lets blocking calls overlap, but slows a run down.
    pub(crate) threads: usize,
}

impl Launch {
    pub(crate) fn of_this_process() -> Option<Self> {
        let last = std::env::args_os().next_back()?;
        let json = last.to_str()?.strip_prefix(PREFIX)?;
        Some(serde_json::from_str(json).expect("the template gives these fields"))
    }

    /// Returns the heartbeat interval of this node. The ticks of openraft follow from it, and are coarser
    /// than the range of election timeouts. With equal ticks, nodes that start together split every vote.
    pub(crate) fn heartbeat_ms(&self) -> u64 {
        HEARTBEAT_MS - HEARTBEAT_STEP_MS * (self.number as u64 % HEARTBEAT_STEPS)
    }

    /// Returns the numbers of the initial members, unless this node joins a running cluster.
    pub(crate) fn initial_members(&self) -> Option<Vec<usize>> {
        let is_member = |number: &usize| self.members.contains(&self.hosts[*number]);
        (!self.joining).then(|| (0..self.hosts.len()).filter(is_member).collect())
    }
}
