//! **Availability**: writes and reads of every kind are served in time.
//!
//! A lease read must be served at once if a lease outlasts a heartbeat interval plus a round trip. Once a
//! leadership transfer may have begun, this applies only to nodes with the feature `drills`.

use super::{Abort, HealthyCluster};
use crate::adapter::{Reading, Request};
use crate::driver::liveness::Probe;
use crate::ending::requests::serves_read;
use crate::kind::running;
use crate::observers::{Cluster, all_nodes, state_of};
use seaworthy_node::Feature;
use seaworthy_record::record;
use seaworthy_record::violation::{Facts, Kept};
use seaworthy_scenario::{Propose, ReadKind, Step, Target};
use sim_core::record::MarkKind;
use sim_core::{ProcessId, Span, VirtualTime};

impl HealthyCluster<'_, '_> {
    /// Makes one request of each kind. A read comes first, because a new leader must serve it without the
    /// help of a write.
    pub(super) fn all_requests(&mut self) -> Result<(), Abort> {
        let times = self.times;
        self.read(self.leader, ReadKind::ReadIndex, times.request())?;
        self.write()?;
        self.settle()?;
        if self.has(Feature::FollowerReads) {
            for follower in self.followers() {
                self.read(follower, ReadKind::Follower, times.request())?;
            }
        }

        // A lease must last from one heartbeat until the answers to the next. Drift shortens it at both ends.
        let renewal = times.heartbeat.plus(times.round_trip);
        let drift = u64::from(self.options(self.leader).clock_drift_max.ppm());
        let lease = Span::from_nanos(times.election_min.nanos() / 1_000_000 * (1_000_000 - 2 * drift));
        // Another Raft may give up its lease for the rest of the term after a failed transfer.
        let keeps_lease = self.has(Feature::Drills) || !self.executor.driver.operated.may_have_begun_transfer;
        if keeps_lease && renewal < lease && self.all_have(|raft| raft.lease_reads) {
            self.pass(renewal)?;
            self.read(self.leader, ReadKind::Lease, Span::from_micros(1))
        } else {
            self.read(self.leader, ReadKind::Lease, times.request())
        }
    }

    pub(super) fn steady_load(&mut self) -> Result<(), Abort> {
        self.require_feature(Feature::Operations)?;
        self.settle()?;

        let leader = self.leader;
        let within = self.times.request();
        // Shorter than a batch, unless that would need very many requests.
        let gap = match self.options(leader).batch_delay.nanos() {
            0 => within.nanos() / 64,
            batch => (batch / 2).clamp(within.nanos() / 256, within.nanos() / 64),
        };

        let deadline = self.sim().now().after(within);
        let first = self.propose()?;
        let index = first.index(self.sim()).unwrap_or(0);
        self.executor.driver.sim.observer_mut().requests.track_reads(true);
        self.traffic(false)?;
        self.executor.driver.sim.observer_mut().requests.track_reads(false);

        let waits = |cluster: &Self| {
            let reads = cluster.sim().observer().requests.tracked_reads();
            reads.iter().find(|read| read.end.is_none()).map(|read| read.node)
        };
        while (self.state(leader).applied < index || waits(self).is_some()) && self.sim().now() < deadline {
            self.pass(Span::from_nanos(gap.max(1)))?;
            self.propose()?;
            self.traffic(false)?;
        }

        self.demand(self.state(leader).applied >= index, leader, Facts::WriteNotServed { within })?;
        let node = waits(self).unwrap_or(leader);
        let kind = if node == leader { record::ReadKind::ReadIndex } else { record::ReadKind::Follower };
        self.demand(waits(self).is_none(), node, Facts::ReadNotServed { kind, within })
    }

    pub(super) fn read(&mut self, node: ProcessId, kind: ReadKind, within: Span) -> Result<(), Abort> {
        if !self.has(Feature::Reads) {
            return Ok(());
        }
        let is_served = serves_read(self.executor, node, kind, within)?;
        let kind = crate::driver::predicates::read_kind(kind);
        self.demand(is_served, node, Facts::ReadNotServed { kind, within })
    }

    /// Starts a read at every member, and a write unless writes are slow. They go on during what follows.
    pub(super) fn traffic(&mut self, writes: bool) -> Result<(), Abort> {
        if writes && self.times.waiting <= self.times.round_trip.times(2) {
            self.propose()?;
        }
        if self.has(Feature::Reads) {
            let followers = if self.has(Feature::FollowerReads) { self.followers() } else { Vec::new() };
            self.executor.driver.annotate(
                MarkKind::Action,
                if followers.is_empty() { "read at the leader" } else { "read at every member" },
            );
            let reads = followers.into_iter().map(|node| (node, record::ReadKind::Follower));
            for (node, kind) in [(self.leader, record::ReadKind::ReadIndex)].into_iter().chain(reads) {
                self.executor.driver.request(node, Request::Read(Reading { key: None, kind }));
            }
        }
        Ok(self.executor.driver.check()?)
    }

    /// Waits until every read is served or refused. Other nodes may drop a read when the leader changes.
    pub(super) fn await_reads(&mut self) -> Result<(), Abort> {
        if !self.has(Feature::Operations) {
            return Ok(());
        }

        for node in self.members.clone() {
            let waiting = |sim: &Cluster<'_>| running(sim, node).map_or(0, |it| it.waiting_reads() as u64);
            let are_answered = self.wait(self.times.election_max.times(2), |sim| waiting(sim) == 0)?;
            self.demand(
                are_answered,
                node,
                Facts::KeepsTooMuch { kept: Kept::Reads, count: waiting(self.sim()), max: 0 },
            )?;
            // A client waits for one command at a time.
            let count = running(self.sim(), node).map_or(0, |it| it.waiting_writes() as u64);
            let max = u64::from(self.sim().count()) - all_nodes(self.sim()).count() as u64;
            self.demand(count <= max, node, Facts::KeepsTooMuch { kept: Kept::Requests, count, max })?;
        }
        Ok(())
    }

    /// Proposes a command to the leader.
    pub(super) fn propose(&mut self) -> Result<Probe, Abort> {
        self.propose_padded(None)
    }

    /// Proposes a command of this size. Its probe finds it only if it is not padded.
    pub(super) fn propose_padded(&mut self, bytes: Option<u32>) -> Result<Probe, Abort> {
        self.propose_at(self.leader, bytes)
    }

    /// Proposes a command to a member, which may forward it.
    pub(super) fn propose_at(&mut self, node: ProcessId, bytes: Option<u32>) -> Result<Probe, Abort> {
        self.commands += 1;
        let command = format!("seaworthy drill {}", self.commands);
        let probe = Probe::new(self.sim(), self.leader, &command);
        self.executor.step(&Step::Propose(Propose {
            to: Target::Node(node.0),
            bytes,
            ..Propose::to_leader(command)
        }))?;
        Ok(probe)
    }

    /// Writes, and waits until the leader has applied the command.
    pub(super) fn write(&mut self) -> Result<(), Abort> {
        let leader = self.leader;
        let within = self.times.request();
        let deadline = self.sim().now().after(within);
        let mut probes = vec![self.propose()?];
        let appended = |probes: &[Probe], sim: &Cluster<'_>| probes.iter().find_map(|probe| probe.index(sim));
        // A leader may append later, or refuse for a moment: it is new, or applies back pressure.
        while appended(&probes, self.sim()).is_none() && self.sim().now() < deadline {
            self.pass(Span::from_nanos(within.nanos().div_ceil(16)))?;
            probes.push(self.propose()?);
        }
        let index = appended(&probes, self.sim());
        let is_applied =
            |sim: &Cluster<'_>| index.is_some_and(|index| state_of(sim, leader).applied >= index);
        let is_served = self.wait(self.time_until(deadline), is_applied)?;
        self.demand(is_served, leader, Facts::WriteNotServed { within })
    }

    pub(super) fn time_until(&self, then: VirtualTime) -> Span {
        let now = self.sim().now();
        then.max(now).since(now)
    }

    /// Reads and writes `count` times, at a pace that every follower can keep.
    pub(super) fn load(&mut self, count: u64) -> Result<(), Abort> {
        for _ in 0..count {
            let next = self.sim().now().after(self.times.pace());
            self.traffic(false)?;
            self.write()?;
            self.pass(self.time_until(next))?;
        }
        Ok(())
    }
}
