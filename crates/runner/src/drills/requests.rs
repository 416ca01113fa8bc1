//! **Availability**: writes and reads of every kind are served in time.

use super::{Abort, Calm};
use crate::liveness::Probe;
use crate::request_tracker::ReadResult;
use crate::{Cluster, state_of};
use seaworthy_checker::violation::Facts;
use seaworthy_node::Feature;
use seaworthy_scenario::{Propose, Read, ReadAnswer, ReadKind, Step, Target};
use sim_core::{ProcessId, Span, VirtualTime};

impl Calm<'_, '_> {
    /// Makes one request of each kind. A read comes first, because a new leader must serve it without the help of a write.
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
        let lease = Span::from_nanos(times.election.0.nanos() / 1_000_000 * (1_000_000 - 2 * drift));
        if renewal < lease && self.all_have(|raft| raft.lease_reads) {
            self.pass(renewal)?;
            self.read(self.leader, ReadKind::Lease, Span::from_micros(1))
        } else {
            self.read(self.leader, ReadKind::Lease, times.request())
        }
    }

    pub(super) fn read(&mut self, node: ProcessId, kind: ReadKind, within: Span) -> Result<(), Abort> {
        if !self.has(Feature::Reads) {
            return Ok(());
        }
        let (at, expect) = (Target::Node(node.0), ReadAnswer::Any);
        self.run.step(&Step::Read(Read {
            at,
            kind,
            key: None,
            expect,
            at_least_index: None,
            within,
            bind: None,
        }))?;
        let reads = self.run.sim.observer().requests.tracked_reads();
        let is_served = reads.iter().any(|read| matches!(read.end, Some(ReadResult::Served(_))));
        let kind = crate::steps::read_kind(kind);
        self.demand(is_served, node, Facts::ReadNotServed { kind, within })
    }

    /// Proposes a command to the leader.
    pub(super) fn propose(&mut self) -> Result<Probe, Abort> {
        self.commands += 1;
        let command = format!("seaworthy drill {}", self.commands);
        let probe = Probe::new(&self.run.sim, self.leader, &command);
        self.run.step(&Step::Propose(Propose {
            to: Target::Node(self.leader.0),
            ..Propose::to_leader(command)
        }))?;
        Ok(probe)
    }

    /// Writes, and waits until the leader has applied the command.
    pub(super) fn write(&mut self) -> Result<(), Abort> {
        let (leader, within) = (self.leader, self.times.request());
        let deadline = self.run.sim.now().after(within);
        let mut probes = vec![self.propose()?];
        let appended = |probes: &[Probe], sim: &Cluster<'_>| probes.iter().find_map(|probe| probe.index(sim));
        // A leader may append later, or refuse for a moment: it is new, or applies back pressure.
        while appended(&probes, &self.run.sim).is_none() && self.run.sim.now() < deadline {
            self.pass(Span::from_nanos(within.nanos().div_ceil(16)))?;
            probes.push(self.propose()?);
        }
        let index = appended(&probes, &self.run.sim);
        let is_applied =
            |sim: &Cluster<'_>| index.is_some_and(|index| state_of(sim, leader).applied >= index);
        let is_served = self.wait(self.time_until(deadline), is_applied)?;
        self.demand(is_served, leader, Facts::WriteNotServed { within })
    }

    fn time_until(&self, then: VirtualTime) -> Span {
        let now = self.run.sim.now();
        then.max(now).since(now)
    }

    /// Writes `count` times at a pace that every follower can keep.
    pub(super) fn load(&mut self, count: u64) -> Result<(), Abort> {
        for _ in 0..count {
            let next = self.run.sim.now().after(self.times.pace());
            self.write()?;
            self.pass(self.time_until(next))?;
        }
        Ok(())
    }
}
