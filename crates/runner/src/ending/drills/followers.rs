//! **Leader stability** and **catch-up**: trouble at followers neither deposes the leader nor lasts.

use super::healthy::SPARE;
use super::{Abort, HealthyCluster, require};
use seaworthy_node::Feature;
use seaworthy_record::record::Directive;
use seaworthy_record::violation::Facts;
use seaworthy_scenario::{Compact, ReadKind, Step, Target};
use sim_core::{Fault, InFlight};

impl HealthyCluster<'_, '_> {
    pub(super) fn slow_disks(&mut self) -> Result<(), Abort> {
        let followers = self.followers();
        require(!followers.is_empty(), "a follower")?;
        for node in &followers {
            self.on(*node, Step::HoldWrites)?;
        }
        self.propose()?;
        self.pass(self.times.election_max.times(2))?;
        self.read(self.leader, ReadKind::ReadIndex, self.times.request())?;
        followers.iter().try_for_each(|node| self.on(*node, Step::ReleaseWrites))
    }

    pub(super) fn rejoin(&mut self) -> Result<(), Abort> {
        require(self.all_have(|raft| raft.pre_vote && raft.check_quorum), "`pre_vote` and `check_quorum`")?;
        let process = self.follower(Self::can_spare, SPARE)?;
        self.executor.driver.inject(&Fault::Isolate { process, in_flight: InFlight::Drop })?;
        self.pass(self.times.election_max.times(2))?;
        self.on(process, Step::Reconnect)?;
        self.pass(self.times.election_max.plus(self.link_recovery()))?;
        self.write()
    }

    pub(super) fn refill(&mut self) -> Result<(), Abort> {
        self.require_feature(Feature::Refill)?;
        let node = self.follower(Self::can_spare, SPARE)?;
        require(!self.executor.driver.kinds[node].abilities().owns_storage(), "files that can be copied")?;
        self.require_quiet_restarts()?;
        let is_wiped = self.executor.driver.draws_for(&"drill").coin();
        if !is_wiped {
            self.on(node, Step::Backup)?;
        }
        self.load(2)?;
        self.settle()?;
        self.crash(node)?;
        self.on(node, if is_wiped { Step::Wipe } else { Step::Restore })?;
        // A quorum of other nodes has every entry, and the drill fails if there is an election. So no promise
        // of it matters.
        self.executor.driver.declare_contents(node);
        self.executor.driver.damages.losses.remove(&node);
        self.executor.driver.direct(Directive::Replaced { node });
        self.restart(node)
    }

    pub(super) fn catch_up(&mut self) -> Result<(), Abort> {
        self.require_quiet_restarts()?;
        let node = self.follower(Self::can_spare, SPARE)?;
        self.crash(node)?;
        self.load(3)?;
        if self.has(Feature::Snapshots) {
            self.on(self.leader, Step::Snapshot)?;
            self.executor.step(&Step::Compact(Compact { nodes: Target::Node(self.leader.0), keep: 0 }))?;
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
        let deadline = self.sim().now().after(within);
        let lags =
            |cluster: &Self| cluster.state(node).log.last_index() < cluster.state(cluster.leader).commit;
        while lags(self) && self.sim().now() < deadline {
            self.load(1)?;
        }
        let pace = self.times.pace();
        self.demand(!lags(self), node, Facts::LagsUnderLoad { within, pace })
    }
}
