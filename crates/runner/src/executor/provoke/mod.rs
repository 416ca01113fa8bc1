//! Executes `provoke`: a chain of faults that react to the protocol instead of the clock.
//!
//! Each link of a chain has a trigger, a delay and up to two reactions. For example: start an election, wait
//! until a vote is in flight, let three events pass, and crash the voter. At its end the chain undoes its
//! faults in a random order.
//!
//! `triggers` brings about a state, `reactions` acts on it, and `traffic` sends the requests that show the
//! damage. None of them knows a bug. They see only what the checker sees, and act only through ordinary
//! steps. So they work with any node, and the log of a run has steps that the shrinker can remove one by one.

mod comeback;
mod messages;
mod nodes;
mod reactions;
mod traffic;
mod triggers;

use crate::driver::Halt;
use crate::executor::Executor;
use crate::observers::Cluster;
use seaworthy_scenario::{Administer, Name, Provoke, Reaction, Step, Target, Trigger};
use sim_core::{ProcessId, RandomStream, Span, Stats, VirtualTime};
use traffic::Traffic;

/// How often a trigger or an action is drawn again if it is not possible now.
const ATTEMPTS: usize = 4;

/// The number of reactions to one trigger, with its weight.
const REACTION_COUNTS: [(u32, u32); 3] = [(0, 1), (1, 4), (2, 2)];

/// How long a chain waits between a trigger and its reactions, and between repairs.
#[derive(Clone, Copy)]
enum Delay {
    None,
    /// Up to [`DELAY_EVENTS_MAX`] events.
    Events,
    /// Up to two round trips.
    RoundTrips,
    /// Up to two heartbeats.
    Heartbeats,
    /// An election timeout, after which operations in progress are given up.
    Timeout,
}

/// The delays with their weights. Most races need the reaction at once.
const DELAYS: [(Delay, u32); 5] = [
    (Delay::None, 20),
    (Delay::Events, 8),
    (Delay::RoundTrips, 5),
    (Delay::Heartbeats, 3),
    (Delay::Timeout, 2),
];

const DELAY_EVENTS_MAX: u64 = 6;

/// The nodes that take part in a trigger.
#[derive(Clone, Copy)]
struct InvolvedNodes {
    /// The node whose operation it is.
    node: ProcessId,
    /// The node that it talks to.
    peer: ProcessId,
}

/// A chain in progress.
struct Chain<'r, 's> {
    executor: &'r mut Executor<'s>,
    triggers: &'r [Trigger],
    reactions: &'r [Reaction],
    operations: &'r [Name],
    /// When to break off.
    stop: VirtualTime,
    is_broken_off: bool,
    /// Whether any link must keep the order of its messages.
    has_fifo: bool,
    draws: RandomStream,
    /// The seed of the draws.
    seed: u64,
    /// The steps that undo the faults so far.
    repairs: Vec<Step>,
    /// The node that is preferred wherever one is drawn. Most bugs need several things to happen to the same
    /// node.
    focus: ProcessId,
    traffic: Traffic,
    /// A usual time for a request and its answer, with a write at both ends.
    round_trip: Span,
    /// The longest election timeout.
    timeout: Span,
}

/// Executes a `provoke` step.
pub(crate) fn execute(executor: &mut Executor<'_>, provoke: &Provoke) -> Result<(), Halt> {
    let mut chain = Chain::new(executor, provoke);
    match chain.play(provoke.length) {
        Err(Halt::Stopped) if chain.is_broken_off => Ok(()),
        played => played,
    }
}

impl<'r, 's> Chain<'r, 's> {
    fn new(executor: &'r mut Executor<'s>, provoke: &'r Provoke) -> Self {
        // Keyed by the verb alone, so that `stop_after` leaves the chain as it is.
        let mut draws = executor.driver.draws_for(&"provoke");

        let scenario = &executor.driver.scenario;
        let timeout = scenario.raft.election_timeout.1;
        let one_way = scenario.network.latency.longest().plus(scenario.storage.write.longest());
        let round_trip = one_way.times(2).min(timeout).max(Span::from_nanos(timeout.nanos() / 100 + 1));

        let processes = || ProcessId::all(executor.driver.sim.count());
        Self {
            triggers: if provoke.on.is_empty() { Trigger::USUAL } else { &provoke.on },
            reactions: if provoke.with.is_empty() { Reaction::ALL } else { &provoke.with },
            operations: &provoke.administer,
            stop: provoke
                .stop_after
                .map_or(VirtualTime::from_nanos(u64::MAX), |span| executor.driver.sim.now().after(span)),
            is_broken_off: false,
            seed: executor.driver.seed,
            has_fifo: processes()
                .any(|from| processes().any(|to| executor.driver.sim.quality(from, to).fifo)),
            traffic: Traffic::new(&mut draws, &executor.driver.sim),
            repairs: Vec::new(),
            focus: ProcessId(0),
            executor,
            draws,
            round_trip,
            timeout,
        }
    }

    const fn sim(&self) -> &Cluster<'s> {
        &self.executor.driver.sim
    }

    fn play(&mut self, length: u32) -> Result<(), Halt> {
        self.begin()?;
        for _ in 0..length {
            let involved = self.any_trigger()?;
            self.delay()?;
            self.administer(involved)?;
            for _ in 0..self.choose(REACTION_COUNTS) {
                self.any_reaction(involved)?;
            }
            self.administer(involved)?;
        }
        // Most damage shows only under another leader.
        if self.triggers.contains(&Trigger::TwoLeaders) && !self.draws.one_in(4) {
            self.trigger(Trigger::TwoLeaders)?;
        }
        self.finish()
    }

    /// Draws the focus, in most cases after there is a leader.
    fn begin(&mut self) -> Result<(), Halt> {
        self.focus = self.any_node();
        if self.leader().is_none() && !self.draws.one_in(8) {
            self.elect()?;
            self.sleep(self.round_trip.times(2))?;
        }
        let awaited =
            self.sim().oldest_held(|id| id.to.0 < self.executor.driver.scenario.nodes).map(|id| id.to);
        let choices = [awaited.or_else(|| self.leader()), self.leader(), awaited];
        self.focus = self.draws.pick(&choices).unwrap_or_else(|| self.any_node());
        Ok(())
    }

    fn any_trigger(&mut self) -> Result<InvolvedNodes, Halt> {
        for _ in 0..ATTEMPTS {
            let trigger = *self.draws.pick(self.triggers);
            if let Some(involved) = self.trigger(trigger)? {
                return Ok(involved);
            }
        }
        Ok(InvolvedNodes { node: self.focus, peer: self.any_node() })
    }

    fn any_reaction(&mut self, involved: InvolvedNodes) -> Result<(), Halt> {
        let weights: Vec<u32> = self.reactions.iter().map(|reaction| reactions::weight(*reaction)).collect();
        for _ in 0..ATTEMPTS {
            let reaction = self.reactions[self.draws.weighted(&weights)];
            let node = *self.draws.pick(&[involved.node, involved.node, involved.peer, self.focus]);
            if self.react(reaction, node)? {
                if self.draws.one_in(3) {
                    self.focus = node;
                }
                break;
            }
        }
        Ok(())
    }

    /// Calls one of the node's own operations, half of the time.
    fn administer(&mut self, involved: InvolvedNodes) -> Result<(), Halt> {
        if self.operations.is_empty() || self.draws.coin() {
            return Ok(());
        }

        let name = self.draws.pick(self.operations).clone();
        let node = *self.draws.pick(&[involved.node, involved.peer, self.focus]);
        let call = Administer { wait: false, ..Administer::of(name, Target::Node(node.0)) };
        self.step(&Step::Administer(call)).map(drop)
    }

    /// Lets late messages arrive, and undoes the faults in a random order.
    fn finish(&mut self) -> Result<(), Halt> {
        self.delay()?;
        if self.reactions.contains(&Reaction::Deliver) {
            for node in self.outdated_leaders().into_iter().chain([self.focus]) {
                self.react(Reaction::Deliver, node)?;
            }
        }

        if self.draws.one_in(4) {
            // What follows begins before the cluster has recovered.
            while self.repair_one()? {}
            return Ok(());
        }

        while self.repair_one()? {
            self.delay()?;
        }
        let rest = self.draws.span(
            self.round_trip,
            self.round_trip.times(2).plus(self.executor.driver.scenario.raft.heartbeat),
        );
        self.sleep(rest)
    }

    /// Waits for a drawn [`Delay`].
    fn delay(&mut self) -> Result<(), Halt> {
        let heartbeats = self.executor.driver.scenario.raft.heartbeat.times(2);
        let span = match self.choose(DELAYS) {
            Delay::None => return Ok(()),
            Delay::Events => {
                let executed = |stats: &Stats| stats.events + stats.polls;
                let end = executed(self.sim().stats()) + self.draws.between(1, DELAY_EVENTS_MAX);
                return self.wait(self.round_trip, &|sim| executed(sim.stats()) >= end).map(drop);
            }
            Delay::RoundTrips => self.draws.span(Span::ZERO, self.round_trip.times(2)),
            Delay::Heartbeats => self.draws.span(Span::ZERO, heartbeats),
            Delay::Timeout => self
                .draws
                .span(self.executor.driver.scenario.raft.election_timeout.0, self.timeout.plus(heartbeats)),
        };
        self.sleep(span)
    }

    fn sleep(&mut self, span: Span) -> Result<(), Halt> {
        self.wait(span, &|_| false).map(drop)
    }

    /// Lets time pass, with traffic, until a condition holds. Returns whether it did within the limit.
    fn wait(&mut self, limit: Span, holds: &dyn Fn(&Cluster<'_>) -> bool) -> Result<bool, Halt> {
        let deadline = self.sim().now().after(limit);
        while !holds(self.sim()) {
            self.send_traffic()?;
            let traffic = &self.traffic;
            let focus = self.focus;
            let has_stopped = self
                .executor
                .driver
                .run_to(deadline.min(self.stop), |sim| traffic.is_due(sim, focus) || holds(sim))?;
            self.follow_seed();
            if !has_stopped {
                self.is_broken_off = self.stop < deadline;
                return if self.is_broken_off { Err(Halt::Stopped) } else { Ok(false) };
            }
        }
        Ok(true)
    }

    /// Executes a step. Returns false if a node lacks a feature for it.
    fn step(&mut self, step: &Step) -> Result<bool, Halt> {
        if self
            .executor
            .driver
            .kinds
            .declarations()
            .any(|node| !seaworthy_scenario::adapt::can_do(step, node))
        {
            return Ok(false);
        }
        self.executor.step(step)?;
        self.follow_seed();
        self.executor.driver.check().map(|()| true)
    }

    /// Executes a step, and remembers the one that undoes it.
    fn fault(&mut self, step: &Step, repair: Step) -> Result<bool, Halt> {
        self.repairs.push(repair);
        self.step(step)
    }

    fn repair(&mut self, step: &Step) -> Result<bool, Halt> {
        let Step::Disarm(nodes) = step else { return self.step(step) };
        self.step(step)?;
        self.step(&Step::Restart(nodes.clone()))
    }

    /// Undoes a random fault. Returns false if there is none.
    fn repair_one(&mut self) -> Result<bool, Halt> {
        if self.repairs.is_empty() {
            return Ok(false);
        }
        let repair = self.repairs.swap_remove(self.draws.index(self.repairs.len()));
        self.repair(&repair)?;
        self.read_at_outdated_leaders().map(|()| true)
    }

    /// Draws the rest of the chain again if the run has switched to another seed.
    fn follow_seed(&mut self) {
        if core::mem::replace(&mut self.seed, self.executor.driver.seed) != self.seed {
            self.draws = self.executor.driver.draws_for(&"provoke");
        }
    }

    /// Draws one of some choices, each with its weight.
    fn choose<T: Copy, const N: usize>(&mut self, choices: [(T, u32); N]) -> T {
        let weights = choices.map(|(_, weight)| weight);
        choices[self.draws.weighted(&weights)].0
    }
}
