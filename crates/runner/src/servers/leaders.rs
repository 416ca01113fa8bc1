//! Asks servers whether they lead, when a step needs to know.

use super::knowledge;
use crate::adapter::program::{Job, Reply, Task};
use crate::fit::predicate_of;
use crate::{Driver, Evaluator, Halt};
use seaworthy_scenario::{Predicate, SingleLeader, Step, Target};
use sim_core::{ProcessId, Span, VirtualTime};
use std::collections::BTreeMap;

/// Returns the targets that a step or its predicate names, with lists and complements taken apart.
pub(crate) fn targets_in(step: &Step) -> Vec<Target> {
    let mut found = Vec::new();
    for target in step.clone().targets_mut() {
        take_apart(target, &mut found);
    }
    if let Some(predicate) = predicate_of(step) {
        add_targets_of(predicate, &mut found);
    }
    found
}

/// Covers the predicates that servers have. One about leaders counts as the target `leader`.
fn add_targets_of(predicate: &Predicate, found: &mut Vec<Target>) {
    let leader = Some(&Target::Leader);
    let targets = match predicate {
        Predicate::SingleLeader(SingleLeader { not, is, among, .. }) => {
            vec![leader, not.as_ref(), is.as_ref(), among.as_ref()]
        }
        Predicate::NoLeader(asked) => vec![leader, asked.among.as_ref()],
        Predicate::LeaderIs(target) => vec![leader, Some(target)],
        Predicate::Count(asked) => vec![Some(&asked.of)],
        Predicate::Halted(asked) => vec![Some(&asked.of)],
        Predicate::BuiltinOnly(_) => return,
        _ => Vec::new(),
    };

    for target in targets.into_iter().flatten() {
        take_apart(target, found);
    }
    for part in predicate.parts() {
        add_targets_of(part, found);
    }
}

fn take_apart(target: &Target, found: &mut Vec<Target>) {
    match target {
        Target::List(items) => {
            for item in items {
                take_apart(item, found);
            }
        }
        Target::AllBut(other) => take_apart(other, found),
        target => found.push(target.clone()),
    }
}

/// Returns whether one of these targets depends on who leads.
pub(crate) fn needs_leader(targets: &[Target]) -> bool {
    targets.iter().any(|target| match target {
        Target::Leader | Target::Follower(_) | Target::Followers => true,
        Target::Minority { with_leader } | Target::Majority { with_leader } => *with_leader,
        _ => false,
    })
}

impl Driver<'_> {
    /// Asks nodes at the same time whether they lead. Returns the replies that come within `limit`.
    pub(super) fn poll(
        &mut self,
        nodes: &[ProcessId],
        limit: Span,
    ) -> Result<BTreeMap<ProcessId, Reply>, Halt> {
        self.knowledge().claims.clear();
        for node in nodes.iter().copied() {
            self.assign(Task { job: Job::Leader, node, limit });
        }
        self.await_state(limit, |sim| {
            knowledge(sim).is_some_and(|known| nodes.iter().all(|node| known.claims.contains_key(node)))
        })?;
        Ok(core::mem::take(&mut self.knowledge().claims))
    }

    /// Finds the leaders among the reachable nodes. All steps of one instant share an answer.
    pub(crate) fn find_leaders(&mut self) -> Result<(), Halt> {
        if Some(self.sim.now()) == self.knowledge().polled_at {
            return Ok(());
        }

        let mut nodes = self.reachable();
        let replies = self.poll(&nodes, Span::from_nanos(self.server().server.timing.1.min_ns))?;
        nodes.retain(|node| match replies.get(node) {
            Some(Reply::Served(served)) => served.value().is_some_and(|value| *value.0 == *b"true"),
            _ => false,
        });

        let now = self.sim.now();
        let known = self.knowledge();
        nodes.sort_by_key(|node| known.leaders.iter().position(|old| old == node));
        known.leaders = nodes;
        known.polled_at = Some(now);
        Ok(())
    }

    /// Returns whether the result of a predicate depends on who leads, which only polls of servers show.
    pub(crate) fn needs_polling(&self, predicate: &Predicate) -> bool {
        if !self.memory.is_opaque {
            return false;
        }

        let mut targets = Vec::new();
        add_targets_of(predicate, &mut targets);
        needs_leader(&targets)
    }

    /// Asks the nodes at each heartbeat whether they lead, until `is_over` or until `deadline`.
    pub(crate) fn poll_until(
        &mut self,
        deadline: VirtualTime,
        is_over: &mut dyn FnMut(&Evaluator<'_>) -> bool,
    ) -> Result<(), Halt> {
        let interval = Span::from_nanos(self.server().server.timing.0.max(1));
        while !is_over(&self.evaluator()) && self.sim.now() < deadline {
            self.advance(interval.min(deadline.since(self.sim.now())))?;
            self.find_leaders()?;
        }
        Ok(())
    }
}
