//! A cluster without faults, the time limits that follow from its options, and what all drills do with it.
//!
//! The limits follow from [`Times`]. A round trip R, including its writes, gets an eighth of the shortest
//! election timeout. An entry may also wait for a time W, for its batch and for the state machine. A request
//! gets 4 R + 3 W, and a membership change gets twice that. The load writes every P = 2 (R + W).
//!
//! A follower that lacks N entries and snapshot chunks gets (N + 4) P, four heartbeat intervals, and the time
//! that its link needs to recover. Each chunk that a drill may drop adds the longest election timeout and two
//! heartbeat intervals.

use super::{Abort, require};
use crate::driver::liveness::{fast_enough, healed_disk, healed_link, snapshot_parts};
use crate::driver::{Driver, Halt};
use crate::executor::Executor;
use crate::observers::{Cluster, all_nodes, state_of};
use seaworthy_checker::cluster_state::NodeState;
use seaworthy_node::Feature;
use seaworthy_record::record::Directive;
use seaworthy_record::violation::Facts;
use seaworthy_scenario::{Nodes, RaftOptions, Step, Target};
use sim_core::{DiskQuality, Fault, LinkQuality, ProcessId, Span};

/// What a drill needs that takes a node away.
pub(super) const SPARE: &str = "a quorum that survives the loss of one node";

/// The times of a healthy cluster. Of options that differ between nodes, each is the least favourable.
#[derive(Clone, Copy, Debug)]
pub(super) struct Times {
    /// The shortest election timeout.
    pub(super) election_min: Span,
    /// The longest election timeout.
    pub(super) election_max: Span,
    pub(super) heartbeat: Span,
    /// Two messages and four syncs.
    pub(super) round_trip: Span,
    pub(super) batch: Span,
    /// What an entry may wait for besides round trips: a batch, the state machine, and the heartbeat that
    /// ends back pressure.
    pub(super) waiting: Span,
}

impl Times {
    fn of(options: &[RaftOptions]) -> Self {
        let longest = |span: fn(&RaftOptions) -> Span| options.iter().map(span).max().unwrap_or_default();
        let shortest = options.iter().map(|raft| raft.election_timeout.0).min().unwrap_or_default();
        let heartbeat = longest(|raft| raft.heartbeat);
        let batch = longest(|raft| raft.batch_delay);
        let apply = longest(|raft| raft.apply_delay.map_or(Span::ZERO, |delay| delay.longest()));
        let stalls = apply > Span::ZERO && options.iter().any(|raft| raft.unapplied_entries.is_some());
        Self {
            election_min: shortest,
            election_max: longest(|raft| raft.election_timeout.1),
            heartbeat,
            round_trip: Span::from_nanos(shortest.nanos().div_ceil(8)),
            batch,
            waiting: batch.plus(apply).plus(heartbeat.times(stalls.into())),
        }
    }

    /// Returns this part of the shortest election timeout.
    const fn part(self, divisor: u64) -> Span {
        Span::from_nanos(self.election_min.nanos() / divisor)
    }

    /// Returns a link that is fast enough for these times.
    pub(super) fn link(self, healed: LinkQuality) -> LinkQuality {
        LinkQuality { latency: fast_enough(healed.latency, self.part(30)), ..healed }
    }

    /// Returns a disk that is fast enough for these times.
    pub(super) fn disk(self, healed: DiskQuality) -> DiskQuality {
        let [write, notice] = [healed.write, healed.notice].map(|usual| fast_enough(usual, self.part(150)));
        DiskQuality { write, notice, ..healed }
    }

    /// Returns the time for a request at the leader: one round trip, and three for a probe and for messages
    /// that are overtaken.
    pub(super) fn request(self) -> Span {
        self.round_trip.times(4).plus(self.waiting.times(3))
    }

    /// Returns the time between the writes of a load. Even with one entry per round trip, a follower takes
    /// them twice as fast.
    pub(super) fn pace(self) -> Span {
        self.round_trip.plus(self.waiting).times(2)
    }
}

/// Takes a node down. A machine with TCP runs on and refuses connections. After a silence, the leader would
/// reach the node only with a retransmission or a probe, which can take longer than an election timeout.
fn stop(driver: &mut Driver<'_>, process: ProcessId) -> Result<(), Halt> {
    let has_tcp = driver.sim.is_listening(process);
    driver.inject(&if has_tcp { Fault::Kill { process } } else { Fault::Crash { process } })
}

/// A cluster in which only the current drill causes trouble.
pub(super) struct HealthyCluster<'r, 's> {
    pub(super) executor: &'r mut Executor<'s>,
    /// The members that run, with the leader.
    pub(super) members: Vec<ProcessId>,
    pub(super) leader: ProcessId,
    pub(super) term: u64,
    pub(super) times: Times,
    /// The number of commands that drills have proposed.
    pub(super) commands: u64,
}

impl<'r, 's> HealthyCluster<'r, 's> {
    /// Stops all nodes except the members among `nodes`, speeds up links and disks, and clears old messages.
    pub(super) fn begin(executor: &'r mut Executor<'s>, nodes: &[ProcessId]) -> Result<Self, Abort> {
        let running = nodes.iter().copied().filter(|node| executor.driver.sim.is_up(*node));
        let leaders = running.clone().filter(|node| state_of(&executor.driver.sim, *node).leads());
        // A request that was still open may have deposed it.
        let leader = leaders.max_by_key(|node| state_of(&executor.driver.sim, *node).term);
        let leader = leader.ok_or_else(|| Abort::lacks("a leader"))?;
        let NodeState { members: configuration, term, .. } = state_of(&executor.driver.sim, leader);
        require(configuration.is_voter(leader), "a leader that is a voter")?;

        let members: Vec<ProcessId> = running.filter(|node| configuration.contains(*node)).collect();
        let options: Vec<RaftOptions> =
            members.iter().map(|node| executor.driver.options_of(node.0)).collect();
        let times = Times::of(&options);
        let term = *term;
        require(
            times.heartbeat <= times.part(2),
            "two heartbeats in the shortest election timeout of any node",
        )?;
        require(
            times.batch <= times.part(4),
            "a `batch_delay` of at most a quarter of the shortest election timeout",
        )?;

        let mut cluster = Self { executor, members, leader, term, times, commands: 0 };
        cluster.remove_faults()?;
        cluster.await_old_writes()?;
        Ok(cluster)
    }

    fn remove_faults(&mut self) -> Result<(), Abort> {
        let Self { executor, members, times, .. } = self;
        let driver = &mut executor.driver;
        let link = healed_link(driver);
        let quality = times.link(link);

        for process in all_nodes(&driver.sim) {
            if !members.contains(&process) {
                stop(driver, process)?;
                continue;
            }
            for to in members.iter().copied().filter(|to| *to != process && quality != link) {
                driver.inject(&Fault::SetQuality { from: process, to, quality })?;
            }
            driver.sim.timer(process, crate::adapter::ELECTION).lengthen_pinned(times.election_min);

            let disk = healed_disk(driver, process);
            let quality = Box::new(times.disk(disk));
            if *quality != disk {
                driver.inject(&Fault::SetDisk { process, quality })?;
            }
        }

        // A dropped segment or call would hold up the next heartbeats.
        let recovery = self.link_recovery();
        if recovery > Span::ZERO {
            let end = self.sim().now().after(recovery.plus(self.times.round_trip.times(2)));
            self.await_end_of_disruptions()?;
            return self.pass(end.since(self.sim().now()));
        }

        let driver = &mut self.executor.driver;
        driver.inject(&Fault::DropPending { from: None, to: None, kind: None })?;
        // In place of heartbeats that were just dropped.
        driver.sim.timer(self.leader, crate::adapter::HEARTBEAT).fire();
        self.pass(self.times.round_trip.times(2))
    }

    /// Waits for the writes that have queued up on a slow disk. Nodes can agree and be quiet while they still
    /// store old snapshots, and a drill's entry would wait behind those.
    fn await_old_writes(&mut self) -> Result<(), Abort> {
        for node in self.members.clone() {
            let count = self.state(node).pending_writes();
            // A wait would add a record even if nothing is pending.
            if count > 0 {
                // A round trip is enough for a snapshot and for the compaction that follows it.
                let within = self.sim().disk_busy_for(node).plus(self.times.round_trip.times(count as u64));
                self.wait(within, |sim| state_of(sim, node).pending_writes() == 0)?;
            }
        }
        Ok(())
    }

    /// Returns the time for which a lost message may hold up the later ones: until TCP sends it again, or
    /// until its call fails.
    pub(super) fn link_recovery(&self) -> Span {
        self.sim().socket_recovery().plus(self.call_recovery())
    }

    /// Returns the time for which a lost call may hold up others: its timeout, and that of the next.
    pub(super) fn call_recovery(&self) -> Span {
        self.executor.driver.call_timeout(self.leader).times(2 * u64::from(self.makes_calls()))
    }

    fn makes_calls(&self) -> bool {
        self.executor.driver.kinds[self.leader].abilities().makes_calls
    }

    pub(super) const fn sim(&self) -> &Cluster<'s> {
        &self.executor.driver.sim
    }

    pub(super) fn state(&self, node: ProcessId) -> &NodeState {
        state_of(self.sim(), node)
    }

    pub(super) fn options(&self, node: ProcessId) -> RaftOptions {
        self.executor.driver.options_of(node.0)
    }

    pub(super) fn all_have(&self, option: impl Fn(&RaftOptions) -> bool) -> bool {
        self.members.iter().all(|node| option(&self.options(*node)))
    }

    pub(super) fn has(&self, feature: Feature) -> bool {
        self.executor.driver.kinds.all_have(feature)
    }

    pub(super) fn require_feature(&self, feature: Feature) -> Result<(), Abort> {
        require(self.has(feature), &format!("a node with the feature `{}`", feature.name()))
    }

    pub(super) fn is_voter(&self, node: ProcessId) -> bool {
        self.state(self.leader).members.is_voter(node)
    }

    pub(super) fn followers(&self) -> Vec<ProcessId> {
        self.members.iter().copied().filter(|node| *node != self.leader).collect()
    }

    /// Whether the other members are a quorum.
    pub(super) fn can_spare(&self, spared: ProcessId) -> bool {
        self.state(self.leader).members.is_quorum(|node| node != spared && self.members.contains(&node))
    }

    /// Draws a follower that suits the drill, or skips the drill.
    pub(super) fn follower(
        &mut self,
        suits: impl Fn(&Self, ProcessId) -> bool,
        need: &str,
    ) -> Result<ProcessId, Abort> {
        self.any_follower(suits).ok_or_else(|| Abort::lacks(need))
    }

    /// Draws a follower that suits, if there is one.
    pub(super) fn any_follower(&mut self, suits: impl Fn(&Self, ProcessId) -> bool) -> Option<ProcessId> {
        let mut followers = self.followers();
        followers.retain(|node| suits(self, *node));
        (!followers.is_empty()).then(|| *self.executor.driver.draws_for(&"drill").pick(&followers))
    }

    /// Executes a step on one node.
    pub(super) fn on(&mut self, node: ProcessId, step: fn(Nodes) -> Step) -> Result<(), Abort> {
        Ok(self.executor.step(&step(Nodes { nodes: Target::Node(node.0) }))?)
    }

    pub(super) fn crash(&mut self, process: ProcessId) -> Result<(), Abort> {
        self.members.retain(|node| *node != process);
        Ok(stop(&mut self.executor.driver, process)?)
    }

    /// Skips a drill with a restart, if the node could then campaign while the leader still waits for the
    /// reply to a lost call. Call it before the node is stopped, or later drills would lack that node.
    pub(super) fn require_quiet_restarts(&self) -> Result<(), Abort> {
        require(!self.makes_calls() || self.all_have(|raft| raft.pre_vote), "`pre_vote`")
    }

    /// Restarts a member. Damage from before the drills may show only now.
    pub(super) fn restart(&mut self, process: ProcessId) -> Result<(), Abort> {
        self.executor.driver.check()?;
        self.executor.driver.inject(&Fault::Restart { process })?;
        self.executor.driver.check()?;
        require(self.sim().is_up(process), "a node that can start from its disk")?;
        self.members.push(process);
        Ok(())
    }

    /// Counts a check of the property of `facts`, and fails the run with them unless it `holds`.
    pub(super) fn demand(&mut self, holds: bool, node: ProcessId, facts: Facts) -> Result<(), Abort> {
        self.executor.driver.direct(Directive::Checked(facts.rule_id().property()));
        if holds { Ok(()) } else { Err(self.executor.driver.failed(Some(node), facts).into()) }
    }

    /// Waits for a goal, and returns whether it was reached in time. The leader must stay meanwhile.
    pub(super) fn wait(&mut self, within: Span, goal: impl Fn(&Cluster<'_>) -> bool) -> Result<bool, Abort> {
        let Self { leader, term, .. } = *self;
        let leads = |sim: &Cluster<'_>| state_of(sim, leader).leads() && state_of(sim, leader).term == term;
        if !goal(self.sim()) {
            self.executor.driver.run_to(self.sim().now().after(within), |sim| goal(sim) || !leads(sim))?;
        }
        self.demand(leads(self.sim()), leader, Facts::LeaderDeposed { term })?;
        Ok(goal(self.sim()))
    }

    /// Lets time pass, in which the leader must stay.
    pub(super) fn pass(&mut self, span: Span) -> Result<(), Abort> {
        self.wait(span, |_| false).map(drop)
    }

    /// Returns the number of messages that a member may need to catch up, one after the other: an entry or a
    /// snapshot chunk each.
    pub(super) fn lag(&self) -> u64 {
        let applied = self.members.iter().map(|node| self.state(*node).applied).min().unwrap_or(0);
        let log = &self.state(self.leader).log;
        log.last_index().saturating_sub(applied.max(log.base().saturating_sub(1)))
            + snapshot_parts(&self.executor.driver)
    }

    /// Returns the time in which a member must catch up, even under load.
    pub(super) fn catch_up_time(&self) -> Span {
        let contact = self.times.heartbeat.times(4).plus(self.link_recovery());
        self.times.pace().times(self.lag() + 4).plus(contact)
    }

    /// Returns the time in which a member with an empty disk must catch up.
    pub(super) fn refill_time(&self) -> Span {
        let log = &self.state(self.leader).log;
        self.catch_up_time().plus(self.times.pace().times(log.last_index() - log.base()))
    }

    /// Waits until all members have stored and applied the leader's log, and the leader knows it.
    pub(super) fn settle(&mut self) -> Result<(), Abort> {
        let before = self.state(self.leader).log.last_index();
        self.await_replication(before)?;

        // A leader may append a proposal some time after it has got it.
        let after = self.state(self.leader).log.last_index();
        if after > before { self.await_replication(after) } else { Ok(()) }
    }

    /// Waits until all members have stored and applied the entries up to `last`, and then for a round trip.
    fn await_replication(&mut self, last: u64) -> Result<(), Abort> {
        let term = self.term;
        let within = self.catch_up_time();
        for node in self.members.clone() {
            let has_all = self.wait(within, |sim| {
                let NodeState { applied, durable, .. } = state_of(sim, node);
                *applied >= last && durable.log.last_index() >= last && durable.term == term
            })?;
            self.demand(has_all, node, Facts::LagsWithoutLoad { within })?;
        }
        self.pass(self.times.round_trip)
    }
}
