//! Follows the lasting faults of steps until time has passed.
//!
//! A partition, a pause or a slowdown that ends at the instant at which it began has tested nothing, even if
//! it has dropped a message by chance. A hold serves to order events by hand, so any later step is enough for
//! it.

use seaworthy_scenario::Step;
use sim_core::{Bandwidth, ClockChange, DiskQuality, Fault, FsyncMode, LinkQuality, ProcessId, VirtualTime};
use std::collections::BTreeMap;

/// What a lasting fault impairs. A link is its sender and its receiver.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Impairment {
    Isolation(ProcessId),
    Cut(ProcessId, ProcessId),
    Partition,
    Clog,
    Pause(ProcessId),
    Link(ProcessId, ProcessId),
    Disk(ProcessId),
    Drift(ProcessId),
    Threads(ProcessId),

    HeldLink(ProcessId, ProcessId),
    HeldWrites(ProcessId),
    HeldTimers(ProcessId),
    HeldApplies(ProcessId),
    LyingDisk(ProcessId),
}

impl Impairment {
    /// Returns what a fault impairs in a cluster of this many nodes. A quality depends on the earlier one, so
    /// the caller compares those.
    pub(crate) fn of(fault: &Fault, nodes: u16) -> Option<Self> {
        Some(match *fault {
            Fault::Isolate { process, .. } => Self::Isolation(process),
            Fault::Cut { from, to, .. } => Self::Cut(from, to),
            Fault::Partition { ref groups, .. } if divides(groups, nodes) => Self::Partition,
            Fault::Clog { .. } => Self::Clog,
            Fault::Pause { process } => Self::Pause(process),
            Fault::SetClock { process, clock: ClockChange::Drift { ppm } } if ppm != 0 => {
                Self::Drift(process)
            }
            Fault::SetClock { process, clock: ClockChange::Wander { ppm: 1.., .. } } => Self::Drift(process),
            Fault::Hold { from, to, .. } => Self::HeldLink(from, to),
            Fault::StallDisk { process } => Self::HeldWrites(process),
            Fault::SetHonesty { process, honesty } if honesty != FsyncMode::Honest => {
                Self::LyingDisk(process)
            }
            _ => return None,
        })
    }

    /// Returns whether a later step can meet it without any time passing.
    const fn is_for_next_step(self) -> bool {
        matches!(
            self,
            Self::HeldLink(..)
                | Self::HeldWrites(_)
                | Self::HeldTimers(_)
                | Self::HeldApplies(_)
                | Self::LyingDisk(_)
        )
    }

    const fn is_ended_by_heal(self) -> bool {
        matches!(self, Self::Isolation(_) | Self::Cut(..) | Self::Partition | Self::Clog | Self::HeldLink(..))
    }
}

/// Returns whether a partition separates any processes. One group of all nodes ends a partition.
fn divides(groups: &[Vec<ProcessId>], nodes: u16) -> bool {
    match Vec::from_iter(groups.iter().filter(|group| !group.is_empty()))[..] {
        [] => false,
        [group] => !ProcessId::all(nodes).all(|node| group.contains(&node)),
        _ => true,
    }
}

/// Returns whether a step does nothing but begin or end lasting faults.
pub(super) const fn only_impairs(step: &Step) -> bool {
    match step {
        Step::SetClock(set) => set.step.is_none() && set.wall.is_none(),
        Step::Isolate(_)
        | Step::Cut(_)
        | Step::Partition(_)
        | Step::Clog(_)
        | Step::Pause(_)
        | Step::SetLink(_)
        | Step::SlowDisk(_)
        | Step::StallRandomly(_)
        | Step::Hold(_)
        | Step::HoldWrites(_)
        | Step::HoldTimers(_)
        | Step::HoldApplies(_)
        | Step::LieAboutFsync(_) => true,
        _ => false,
    }
}

/// The quality of a link or a disk.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Quality {
    Link(LinkQuality),
    Disk(DiskQuality),
}

impl Quality {
    /// Returns whether it is slower or less reliable in any respect.
    pub(crate) fn is_worse_than(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Link(one), Self::Link(other)) => {
                one.latency.longest() > other.latency.longest()
                    || one.loss > other.loss
                    || one.corrupt > other.corrupt
                    || one.duplicate > other.duplicate
                    || one.reorder > other.reorder
                    || is_narrower(one.bandwidth, other.bandwidth)
            }
            (Self::Disk(one), Self::Disk(other)) => {
                one.write.longest() > other.write.longest()
                    || one.notice.longest() > other.notice.longest()
                    || is_narrower(one.bandwidth, other.bandwidth)
            }
            _ => unreachable!("a link is not compared with a disk"),
        }
    }
}

const fn is_narrower(one: Bandwidth, other: Bandwidth) -> bool {
    !one.is_unlimited() && (other.is_unlimited() || one.bytes() < other.bytes())
}

/// A step that has begun an impairment.
#[derive(Clone, Debug)]
struct Cause {
    path: String,
    /// The quality that it has made worse.
    before: Option<Quality>,
}

/// The impairments that have begun at one instant. Each method returns the paths of the steps that it
/// removes.
#[derive(Clone, Debug, Default)]
pub(super) struct NewImpairments {
    at: Option<VirtualTime>,
    causes: BTreeMap<Impairment, Vec<Cause>>,
}

impl NewImpairments {
    pub(super) fn add(&mut self, impairment: Impairment, path: String, before: Option<Quality>) {
        self.causes.entry(impairment).or_default().push(Cause { path, before });
    }

    /// Removes all of them if time has passed.
    pub(super) fn advance_to(&mut self, now: VirtualTime) -> Vec<String> {
        let has_passed = self.at.replace(now) != Some(now);
        if has_passed { self.remove_all() } else { Vec::new() }
    }

    /// Removes the holds that another step has met.
    pub(super) fn remove_met_by(&mut self, path: &str) -> Vec<String> {
        let mut met = Vec::new();
        for (_, causes) in self.causes.iter_mut().filter(|(impairment, _)| impairment.is_for_next_step()) {
            met.extend(causes.extract_if(.., |cause| cause.path != path).map(|cause| cause.path));
        }
        met
    }

    /// Removes those that a fault ends or replaces.
    pub(super) fn remove_ended_by(&mut self, fault: &Fault) -> Vec<String> {
        match *fault {
            Fault::Heal => self.remove_where(Impairment::is_ended_by_heal),
            Fault::Reconnect { process } => self.remove_where(|impairment| match impairment {
                Impairment::Isolation(isolated) => isolated == process,
                Impairment::Cut(from, to) => from == process || to == process,
                _ => false,
            }),
            Fault::Restore { from, to } => self.remove(Impairment::Cut(from, to)),
            Fault::Partition { .. } => self.remove(Impairment::Partition),
            Fault::Resume { process } | Fault::Crash { process } | Fault::Kill { process } => {
                self.remove(Impairment::Pause(process))
            }
            Fault::SetQuality { from, to, quality } => {
                self.remove_undone(Impairment::Link(from, to), &Quality::Link(quality))
            }
            Fault::SetDisk { process, ref quality } => {
                self.remove_undone(Impairment::Disk(process), &Quality::Disk(**quality))
            }
            Fault::SetClock { process, clock: ClockChange::Drift { .. } | ClockChange::Wander { .. } } => {
                self.remove(Impairment::Drift(process))
            }
            Fault::Release { from, to } => self.remove(Impairment::HeldLink(from, to)),
            Fault::UnstallDisk { process } => self.remove(Impairment::HeldWrites(process)),
            Fault::SetHonesty { process, .. } => self.remove(Impairment::LyingDisk(process)),
            _ => Vec::new(),
        }
    }

    /// Removes the steps of whose slowdown a new quality leaves nothing.
    fn remove_undone(&mut self, impairment: Impairment, quality: &Quality) -> Vec<String> {
        let Some(causes) = self.causes.get_mut(&impairment) else { return Vec::new() };
        let is_undone = |cause: &mut Cause| cause.before.is_some_and(|it| !quality.is_worse_than(&it));
        causes.extract_if(.., is_undone).map(|cause| cause.path).collect()
    }

    pub(super) fn remove(&mut self, impairment: Impairment) -> Vec<String> {
        self.causes.remove(&impairment).into_iter().flatten().map(|cause| cause.path).collect()
    }

    pub(super) fn remove_all(&mut self) -> Vec<String> {
        core::mem::take(&mut self.causes).into_values().flatten().map(|cause| cause.path).collect()
    }

    fn remove_where(&mut self, matches: impl Fn(Impairment) -> bool) -> Vec<String> {
        let matching = Vec::from_iter(self.causes.keys().copied().filter(|it| matches(*it)));
        matching.into_iter().flat_map(|impairment| self.remove(impairment)).collect()
    }
}
