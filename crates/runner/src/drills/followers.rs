//! **Leader stability** and **catch-up**: trouble at followers neither deposes the leader nor lasts.

use super::calm::SPARE;
use super::{Abort, Calm, require};
use seaworthy_checker::violation::Facts;
use seaworthy_node::Feature;
use seaworthy_scenario::{Compact, ReadKind, Step, Target};
use sim_core::{Fault, InFlight};

impl Calm<'_, '_> {
    pub(super) fn slow_disks(&mut self) -> Result<(), Abort> {
        let followers = self.followers();
        require(!followers.is_empty(), "a follower")?;
        followers.iter().try_for_each(|node| self.on(*node, Step::HoldWrites))?;
        self.propose()?;
        self.pass(self.times.election.1.times(2))?;
        self.read(self.leader, ReadKind::ReadIndex, self.times.request())?;
        followers.iter().try_for_each(|node| self.on(*node, Step::ReleaseWrites))
    }

    pub(super) fn rejoin(&mut self) -> Result<(), Abort> {
        require(self.all_have(|raft| raft.pre_vote && raft.check_quorum), "`pre_vote` and `check_quorum`")?;
        let process = self.follower(Self::can_spare, SPARE)?;
        // Nothing is written meanwhile, so its log could win an election.
        self.run.inject(&Fault::Isolate { process, in_flight: InFlight::Drop })?;
        self.pass(self.times.election.1.times(2))?;
        self.on(process, Step::Reconnect)?;
        self.pass(self.times.election.1)?;
        self.write()
    }

    pub(super) fn catch_up(&mut self) -> Result<(), Abort> {
        let node = self.follower(Self::can_spare, SPARE)?;
        self.crash(node)?;
        self.load(3)?;
        if self.has(Feature::Snapshots) {
            self.on(self.leader, Step::Snapshot)?;
            self.run.step(&Step::Compact(Compact { nodes: Target::Node(self.leader.0), keep: 0 }))?;
            self.load(1)?;
        }
        self.restart(node)?;
        // Only now is the size of the snapshot known.
        let options = self.options(self.leader);
        if options.snapshot_after.is_some() && options.catch_up_keep.max(options.snapshot_keep) < self.lag() {
            self.settle()?;
            return require(false, "a `catch_up_keep` that covers the writes during a snapshot");
        }
        let within = self.catch_up_time();
        let deadline = self.run.sim.now().after(within);
        let lags = |calm: &Self| calm.state(node).log.last_index() < calm.state(calm.leader).commit;
        while lags(self) && self.run.sim.now() < deadline {
            self.load(1)?;
        }
        let pace = self.times.pace();
        self.demand(!lags(self), node, Facts::LagsUnderLoad { within, pace })
    }
}
