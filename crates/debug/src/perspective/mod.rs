//! What the debugger can show of a node.
//!
//! A cluster is seen from inside, or only through its clients. The first kind has roles, terms, votes and
//! logs. For a server, only its state, its links and its output are known: `log 0` prints the lines that node
//! 0 has printed. [`of`] chooses the kind, and the screens ask the [`Perspective`] that it returns.

mod inside;
mod outside;

use super::cell::Cell;
use super::recording::{NodeStates, Recording};
use super::snapshots::World;
use sim_core::ProcessId;

/// A name and a value.
pub(super) type Fact = (&'static str, String);

/// The answer to the command `log`.
pub(super) struct Listing {
    pub(super) rows: Vec<Vec<Cell>>,
    /// A line below the rows.
    pub(super) remark: Option<String>,
}

impl Listing {
    /// Returns a listing that only says why it has no rows.
    const fn empty(remark: String) -> Self {
        Self { rows: Vec::new(), remark: Some(remark) }
    }
}

/// The parts of the screens that depend on the kind of cluster.
pub(super) trait Perspective {
    /// Returns the lines about the cluster with which a session begins.
    fn introduction(&self, recording: &Recording) -> Vec<String>;

    /// Returns the lines of headings for the table of nodes.
    fn headings(&self) -> &'static [&'static [&'static str]];

    /// Returns the columns of that table between a node's standing and its links.
    fn columns(&self, picture: &NodeStates, node: ProcessId) -> Vec<String>;

    /// Returns what the standing of a node is called.
    fn standing_label(&self) -> &'static str;

    /// Returns the Raft state of a node.
    fn raft_facts(&self, picture: &NodeStates, node: ProcessId) -> Vec<Fact>;

    /// Returns the last `count` items in the log of a node after an event.
    fn log(&self, recording: &Recording, event: usize, node: ProcessId, count: u64) -> Listing;

    /// Returns what the disk of a node holds.
    fn stored(
        &self,
        recording: &Recording,
        picture: &NodeStates,
        world: &World,
        node: ProcessId,
    ) -> Vec<Fact>;
}

/// Returns the perspective on a cluster.
pub(super) fn of(picture: &NodeStates) -> &'static dyn Perspective {
    if picture.mirror.is_opaque() { &outside::Outside } else { &inside::Inside }
}
