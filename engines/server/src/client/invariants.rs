//! Lets the admin client check the user's invariants, once per election timeout.
//!
//! The client asks the voters, and reports a failed assertion if their answers break the invariant. The
//! checks run next to the admin client's open task, and have no records of their own.

use super::Caller;
use crate::state::{clients, state};
use crate::task::{Job, Reply, Task};
use seaworthy_runner::adapter::program::Fx;
use sim_core::small_map::SmallMap;

/// The admin client's invariant checks.
#[derive(Clone, Default)]
pub(super) struct Invariants {
    /// When the next ones begin.
    pub(super) due: Option<u64>,
    /// The name of each open one, by the number of its task.
    pub(super) open: SmallMap<u64, String>,
}

impl Invariants {
    /// Takes the result of a task. Returns whether that was a check.
    pub(super) fn end(&mut self, number: u64, reply: &Reply, fx: Fx<'_, '_>) -> bool {
        let Some(name) = self.open.remove(&number) else { return false };
        let unchecked = &mut clients(fx).unchecked_invariants;
        match (reply.error(), unchecked.get_mut(&name)) {
            (Some(error), Some(last)) => *last = error.into(),
            (Some(_), None) => {}
            (None, _) => drop(unchecked.remove(&name)),
        }
        true
    }
}

impl Caller {
    /// Begins a check of each invariant.
    pub(super) fn check_invariants(&mut self, now: u64, fx: Fx<'_, '_>) {
        let limit = self.server.election_timeout_min();
        self.invariants.due = Some(now.saturating_add(limit.nanos()));

        let cluster = state(fx);
        let nodes = cluster.layout.voters(&cluster.members());
        let Some(&node) = nodes.first() else { return };
        for name in self.server.invariants.clone() {
            let job = Job::Invariant { name: name.clone(), nodes: nodes.clone() };
            let number = self.send(&Task::new(job, node, limit));
            self.invariants.open.insert(number, name);
        }
    }
}
