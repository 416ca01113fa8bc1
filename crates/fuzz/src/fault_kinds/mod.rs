//! The kinds of fault, and which of them each step, trigger, reaction, drill and strategy needs.

mod retain;
mod set;

pub use retain::within_model;
pub(crate) use retain::{retain, retain_within_model};
pub use set::FaultKinds;

use crate::Strategy;
use FaultKind::{Clocks, Crashes, DataLoss, Disks, Membership, Messages, Operations, Partitions, Pauses};
use seaworthy_scenario::{Drill, Pin, Reaction, Step, Trigger};

/// A kind of fault that a search may inject. A fault of several kinds occurs only if all of them are allowed.
///
/// Every search has commands, reads, snapshots, early elections and leadership transfers. Latencies always
/// vary a little, so a message may overtake another. Drills need `Messages`, and the kinds that they inject.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum FaultKind {
    /// Partitions, isolated nodes, and links that are cut or held, in one direction or both.
    Partitions,
    /// Lost, corrupted, duplicated, delayed and reordered messages, slow links and reset connections.
    Messages,
    /// Crashes, shutdowns and restarts. A crash may lose or tear writes that are not yet durable.
    Crashes,
    /// Paused nodes and clients, paused state machines and stalled threads.
    Pauses,
    /// Slow and hanging disks. With `Crashes`, also failed reads and writes, full disks and corruption, which
    /// stop a node.
    Disks,
    /// Clocks that differ, drift or jump, timers that fire early, and fixed election timeouts.
    Clocks,
    /// Configuration changes, learners and nodes that join later. The liveness check may stop nodes that are
    /// not members.
    Membership,
    /// Planned handovers, and requests that reach the wrong node. With `Crashes`, also restarts with other
    /// options or versions. With `Membership` and `DataLoss` too, replaced nodes. With `Messages` as well, a
    /// new cluster forced from one node.
    Operations,
    /// Faults outside Raft's model, which waive some checks: wiped disks, lost files, old backups and disks
    /// that ignore syncs. For a server, also corruption. Needs `Crashes`.
    DataLoss,
}

impl FaultKind {
    /// Every kind.
    pub const ALL: [Self; 9] =
        [Partitions, Messages, Crashes, Pauses, Disks, Clocks, Membership, Operations, DataLoss];

    /// Returns its name on the command line and in files.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Partitions => "partitions",
            Messages => "messages",
            Crashes => "crashes",
            Pauses => "pauses",
            Disks => "disks",
            Clocks => "clocks",
            Membership => "membership",
            Operations => "operations",
            DataLoss => "data_loss",
        }
    }

    /// Returns whether a step itself causes or undoes a fault.
    #[doc(hidden)]
    #[must_use]
    pub const fn is_in(step: &Step) -> bool {
        !of_step(step).is_empty()
    }
}

/// The kinds of an ending that heals only a quorum. It crashes or cuts off the others, and drops messages.
pub(crate) const OF_QUORUM_ENDING: &[FaultKind] = &[Partitions, Messages, Crashes];

/// Returns the kinds of fault that a step causes or undoes, without those of the steps that it runs.
pub(crate) const fn of_step(step: &Step) -> &'static [FaultKind] {
    match step {
        Step::Isolate(_)
        | Step::Reconnect(_)
        | Step::Cut(_)
        | Step::Join(_)
        | Step::Partition(_)
        | Step::Clog(_)
        | Step::Hold(_)
        | Step::Release(_) => &[Partitions],
        Step::SetLink(_)
        | Step::ResetConnections(_)
        | Step::DeliverOne(_)
        | Step::HoldPending(_)
        | Step::DropPending(_)
        | Step::DuplicatePending(_)
        | Step::Shuffle(_)
        | Step::DropAfter(_)
        | Step::StopDropping(_)
        | Step::Pin(Pin::Message(_)) => &[Messages],
        Step::Crash(_)
        | Step::Restart(_)
        | Step::Shutdown(_)
        | Step::Reboot(_)
        | Step::CrashAt(_)
        | Step::Kill(_)
        | Step::KillAt(_)
        | Step::Disarm(_)
        | Step::SetCrashMode(_) => &[Crashes],
        // It is drawn only before a restart, and goes with it.
        Step::AwaitService(_) => &[Crashes],
        Step::Pause(_)
        | Step::Resume(_)
        | Step::Stall(_)
        | Step::StallRandomly(_)
        | Step::ReleaseThreads(_)
        | Step::HoldApplies(_)
        | Step::CompleteApply(_)
        | Step::ReleaseApplies(_) => &[Pauses],
        Step::HoldWrites(_) | Step::CompleteWrite(_) | Step::ReleaseWrites(_) | Step::SlowDisk(_) => &[Disks],
        Step::FailWrite(_)
        | Step::FailRead(_)
        | Step::FillDisk(_)
        | Step::FreeDisk(_)
        | Step::Rot(_)
        | Step::MisdirectWrite(_) => &[Disks, Crashes],
        Step::HoldTimers(_)
        | Step::ReleaseTimers(_)
        | Step::Tick(_)
        | Step::SetClock(_)
        | Step::Elect(_)
        | Step::Pin(Pin::ElectionTimeout(_)) => &[Clocks],
        Step::Change(_) | Step::LeaveJoint(_) => &[Membership],
        Step::Redirect(_) | Step::HandOver(_) | Step::Administer(_) => &[Operations],
        Step::RestartWith(_) => &[Operations, Crashes],
        // Among other faults, the wiped node may return while the cluster still relies on its data.
        Step::Replace(_) => &[Operations, Membership, DataLoss, Crashes],
        Step::ForceNewCluster(_) => &[Operations, Membership, DataLoss, Crashes, Messages],
        Step::LieAboutFsync(_) | Step::Wipe(_) | Step::LoseFile(_) | Step::Backup(_) | Step::Restore(_) => {
            &[DataLoss, Crashes]
        }
        Step::Sleep(_)
        | Step::Until(_)
        | Step::TryUntil(_)
        | Step::Assert(_)
        | Step::Always(_)
        | Step::Bind(_)
        | Step::Pick(_)
        | Step::Mark(_)
        | Step::Note(_)
        | Step::Propose(_)
        | Step::Read(_)
        | Step::Call(_)
        | Step::StartClients(_)
        | Step::StopClients(_)
        | Step::AwaitClients(_)
        | Step::Heal
        | Step::Deliver(_)
        | Step::Unpin(_)
        | Step::Campaign(_)
        | Step::Transfer(_)
        | Step::ForgetLeader(_)
        | Step::ReportUnreachable(_)
        | Step::Snapshot(_)
        | Step::Compact(_)
        | Step::SendSnapshot(_)
        | Step::Repeat(_)
        | Step::Choose(_)
        | Step::Provoke(_)
        | Step::If(_)
        | Step::Stop(_) => &[],
    }
}

/// Returns the kinds of fault with which `provoke` brings about a trigger.
pub(crate) const fn of_trigger(trigger: Trigger) -> &'static [FaultKind] {
    match trigger {
        Trigger::TwoLeaders | Trigger::Snapshot => &[Partitions],
        Trigger::OldMessage => &[Messages],
        Trigger::Comeback => &[Partitions, Messages],
        Trigger::Restart => &[Crashes],
        Trigger::Change => &[Membership],
        Trigger::Election | Trigger::NewLeader | Trigger::Write | Trigger::Read | Trigger::Transfer => &[],
    }
}

/// Returns the kinds of fault that a reaction causes.
pub(crate) const fn of_reaction(reaction: Reaction) -> &'static [FaultKind] {
    match reaction {
        Reaction::Split => &[Partitions],
        Reaction::Delay | Reaction::Duplicate | Reaction::Drop | Reaction::Deliver => &[Messages],
        Reaction::Crash => &[Crashes],
        Reaction::Pause | Reaction::HoldApplies => &[Pauses],
        Reaction::HoldWrites => &[Disks],
        Reaction::Clock => &[Clocks],
        Reaction::Compact | Reaction::Suspect | Reaction::Heal => &[],
    }
}

/// Returns the kinds of fault that a drill causes. Every drill first drops the messages in flight.
pub(crate) const fn of_drill(drill: Drill) -> &'static [FaultKind] {
    match drill {
        Drill::All => &FaultKind::ALL,
        Drill::Requests | Drill::Idle | Drill::Growth | Drill::SteadyLoad | Drill::Transfer => &[Messages],
        Drill::SlowDisks | Drill::Overload => &[Messages, Disks],
        Drill::Rejoin => &[Messages, Partitions],
        Drill::CatchUp | Drill::Restarts | Drill::FailedTransfer | Drill::RollingRestart => {
            &[Messages, Crashes]
        }
        Drill::SlowStateMachine => &[Messages, Pauses],
        Drill::Outage => &[Messages, Crashes, Disks],
        Drill::Refill => &[Messages, Crashes, DataLoss],
        Drill::ChangeMembers => &[Messages, Membership],
        Drill::RoundTrips => &[Messages, Partitions, Disks, Pauses, Membership],
        Drill::RemoveLeader => &[Messages, Crashes, Membership],
        Drill::ReplaceNode => &[Messages, Crashes, Membership, Operations],
        Drill::RollingUpgrade => &[Messages, Crashes, Operations],
        Drill::StuckFollower => &[Messages, Crashes, Disks, Pauses],
    }
}

/// Returns the kinds of fault that a strategy needs, including those of its search after the draw.
pub(crate) const fn of_strategy(strategy: Strategy) -> &'static [FaultKind] {
    match strategy {
        Strategy::Priority | Strategy::Aimed => &[Messages],
        Strategy::Crashes => &[Crashes],
        Strategy::Explore => &[Partitions, Messages, Crashes, Disks, Clocks],
        Strategy::Portfolio
        | Strategy::Swarm
        | Strategy::Race
        | Strategy::Splice
        | Strategy::Reactive
        | Strategy::Sizes
        | Strategy::Operations
        | Strategy::Dense
        | Strategy::Backlog => &[],
    }
}
