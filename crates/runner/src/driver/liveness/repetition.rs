//! Ends the wait for a healed cluster early if that cluster only repeats itself.
//!
//! Most of the time limit is for unlucky elections. A cluster repeats itself while luck plays no part and
//! nothing new happens:
//!
//! - no log, commit index, state machine or configuration changes, and no node is elected;
//! - each message equals an earlier one, and all elections, if any, follow one fixed timeout;
//! - no client waits, and no timer, write or message is due later than in two election timeouts.
//!
//! A node may still count towards a retry, which no record shows. So the repetition must last for an eighth
//! of the election rounds, and as long as the faults, during which a backoff may have grown. For the same
//! reason, only nodes in a child process get this shortcut: all others reach the full limit soon enough.

use super::core::Core;
use super::{Liveness, waits};
use crate::driver::Halt;
use crate::observers::{Cluster, all_nodes, state_of};
use seaworthy_record::violation::{Facts, Goal, duration};
use sim_core::{Due, ProcessId, Span, VirtualTime};

/// The election rounds for which a cluster must repeat itself.
const ROUNDS: u64 = 50;

/// A cluster that floods itself with this many old messages gets only [`FLOOD_ROUNDS`]. It would reach the
/// limit of events before the time limit.
const FLOOD_MESSAGES: u64 = 25_000;
const FLOOD_ROUNDS: u64 = 4;

/// Looks at a healed cluster once in each election timeout.
#[derive(Debug)]
pub(super) struct Repetition {
    /// The core, and the nodes that can send to it.
    nodes: Vec<ProcessId>,
    clients: Vec<ProcessId>,
    has_timeout_range: bool,
    timeout: Span,
    began: VirtualTime,
    next_look: VirtualTime,
    state: Vec<[u64; 5]>,
    /// The last look that has found news.
    changed: VirtualTime,
    /// Since when the cluster repeats itself, once that has lasted long enough.
    found: Option<VirtualTime>,
}

impl Repetition {
    /// Returns whether the cluster has repeated itself for long enough.
    fn is_found(&mut self, sim: &Cluster<'_>) -> bool {
        let now = sim.now();
        if now < self.next_look {
            return false;
        }
        self.next_look = now.after(self.timeout);

        let state = self.state_of(sim);
        if state != self.state || self.expects_news(sim) {
            self.state = state;
            self.changed = now;
        }

        let repeats = sim.observer().stats.repeats().expect("a wait listens for repeated messages");
        let since = self.changed.max(repeats.since);
        let patience = if repeats.messages >= FLOOD_MESSAGES {
            self.timeout.times(FLOOD_ROUNDS)
        } else {
            let round = repeats.campaign_interval().unwrap_or(self.timeout).min(self.timeout);
            round.times(ROUNDS).max(self.began.since(VirtualTime::ZERO))
        };
        self.found = (now.since(since) >= patience).then_some(since);
        self.found.is_some()
    }

    fn state_of(&self, sim: &Cluster<'_>) -> Vec<[u64; 5]> {
        let elections = sim.observer().stats.elections();
        let state = |node: &ProcessId| {
            let node = state_of(sim, *node);
            [node.log.last_index(), node.durable.log.last_index(), node.commit, node.applied, elections]
        };
        self.nodes.iter().map(state).collect()
    }

    fn expects_news(&self, sim: &Cluster<'_>) -> bool {
        let soon = sim.now().after(self.timeout.times(2));
        self.clients.iter().any(|client| waits(sim, *client))
            || sim.pending_events().iter().any(|event| matches!(event.when, Due::At(at) if at > soon))
    }
}

impl Liveness<'_, '_> {
    /// Begins to look for a repetition of the core, unless the scenario has a time limit of its own.
    pub(super) fn look_for_repetition(&mut self, core: &Core) {
        let driver = &*self.driver;
        // If heartbeats may come too late, a follower may yet time out.
        if !driver.kinds.are_in_child_process() || self.live.within.is_some() || !self.heartbeats_suffice() {
            return;
        }

        let reaches_core =
            |from: &ProcessId| core.nodes.iter().any(|to| from == to || driver.sim.is_open(*from, *to));
        let nodes = Vec::from_iter(all_nodes(&driver.sim).filter(reaches_core));
        let timeouts = || all_nodes(&driver.sim).map(|node| driver.options_of(node.0).election_timeout);
        let now = driver.sim.now();
        self.repetition = Some(Repetition {
            nodes,
            clients: driver.memory.clients.all().collect(),
            has_timeout_range: timeouts().all(|(min, max)| min < max),
            timeout: timeouts().map(|(_, max)| max).max().unwrap_or_default(),
            began: now,
            next_look: now,
            state: Vec::new(),
            changed: now,
            found: None,
        });
    }

    /// Runs until `until`, until `is_done`, or until the cluster [repeats itself](Self::repeats_itself).
    pub(super) fn await_progress(
        &mut self,
        until: VirtualTime,
        mut is_done: impl FnMut(&Cluster<'_>) -> bool,
    ) -> Result<(), Halt> {
        let Some(repetition) = &mut self.repetition else {
            return self.driver.run_to(until, is_done).map(drop);
        };

        let now = self.driver.sim.now();
        let Repetition { nodes, has_timeout_range, .. } = repetition;
        self.driver.sim.observer_mut().stats.listen_for_repeats(nodes, *has_timeout_range, now);
        repetition.found = None;
        self.driver.run_to(until, |sim| is_done(sim) || repetition.is_found(sim)).map(drop)
    }

    /// Returns whether the last wait has ended because the cluster repeats itself.
    pub(super) fn repeats_itself(&self) -> bool {
        self.repetition.as_ref().is_some_and(|repetition| repetition.found.is_some())
    }

    /// Returns the facts of a wait that has failed, with the repetition if that has ended it.
    pub(super) fn with_repetition(&self, goal: Goal, within: Span, obstacle: String) -> Facts {
        match self.describe_repetition() {
            Some((within, words)) => {
                Facts::NoProgress { goal, within, obstacle: format!("{obstacle}; {words}") }
            }
            None => Facts::NoProgress { goal, within, obstacle },
        }
    }

    /// Returns how long the check has waited, and the words for the repetition.
    fn describe_repetition(&self) -> Option<(Span, String)> {
        let Repetition { began, found, .. } = self.repetition.as_ref()?;
        let now = self.driver.sim.now();
        let mut words =
            format!("the cluster has only repeated itself for {}", duration(now.since((*found)?)));
        if let Some(interval) = self.driver.sim.observer().stats.repeats()?.campaign_interval() {
            words += &format!(", and all nodes use the fixed election timeout {}", duration(interval));
        }
        Some((now.since(*began), words))
    }
}
