//! Finds the faults that have nothing to act on.

use super::matching;
use crate::simulation::Simulation;
use crate::simulation::world::{Scheduled, Stage, World};
use crate::{Fault, FileId, Observer, Process, ProcessId};

impl<P: Process, O: Observer<P::Facts, P::Note>> Simulation<P, O> {
    /// Returns whether a [`Fault::Misdirect`] still waits for an append to a file.
    pub fn will_misdirect(&self, process: ProcessId, file: FileId) -> bool {
        self.world.disks[process.index()].faults.misdirect.iter().any(|(other, _)| *other == file)
    }

    /// Returns whether a message that a process sends, or one of its timers, is pinned.
    pub fn has_pins(&self, process: ProcessId) -> bool {
        let mut timers = self.world.timers.iter().enumerate();
        self.world.network.pins.has_sender(process)
            || timers.any(|(index, timer)| !timer.pins.is_empty() && World::<P>::timer_at(index).0 == process)
    }

    /// Returns whether a fault would have an effect now. An invalid one has none.
    ///
    /// A kill of a process that is down has none, nor has a drop of messages if none is pending, or a
    /// quality that a link has already. A fault that changes a clock, damages a disk or waits for an
    /// operation always has one.
    pub fn has_effect(&self, fault: &Fault) -> bool {
        if self.check(fault).is_err() {
            return false;
        }

        let network = &self.world.network;
        let armed = |process: ProcessId| &self.world.disks[process.index()].faults;
        let finds = |stages: &[Stage], from, to, kind| {
            let fits = matching(from, to, kind);
            self.world.slab.iter().any(|pending| {
                matches!(pending, Scheduled::Message { id, stage, .. } if fits(id) && stages.contains(stage))
            })
        };

        match *fault {
            Fault::Crash { process } => self.is_up(process) || self.is_killed(process),
            Fault::Kill { process } => self.is_up(process),
            Fault::Restart { process } => !self.is_up(process),
            Fault::Pause { process } => self.is_up(process) && !self.is_paused(process),
            Fault::Resume { process } => self.is_paused(process),
            Fault::StallDisk { process } => !self.is_stalled(process),
            Fault::UnstallDisk { process } => self.is_stalled(process),
            Fault::LimitDisk { process, bytes } => armed(process).capacity != bytes,
            Fault::SetDisk { process, ref quality } => self.disk_quality(process) != **quality,
            Fault::SetHonesty { process, honesty } => self.world.disks[process.index()].fsync != honesty,
            Fault::DisarmCrash { process } => armed(process).crash.is_some(),
            Fault::FailOperation { process, nth: 0 } => armed(process).fail_in > 0,
            Fault::FailSync { process, nth: 0, .. } => armed(process).fail_sync.is_some(),
            Fault::FailRead { process, nth: 0 } => self.read_will_fail(process),

            Fault::SetQuality { from, to, quality } => self.quality(from, to) != quality,
            Fault::Cut { from, to, .. } => !network.is_cut(from, to),
            Fault::Restore { from, to } => network.is_cut(from, to),
            Fault::ResetConnections { from, to } => !self.world.connections(from, to).is_empty(),
            Fault::Isolate { process, .. } => !network.is_isolated(process),
            Fault::Reconnect { process } => network.is_disconnected(process),
            Fault::Partition { ref groups, .. } => network.differs_from_partition(groups),
            Fault::Heal => network.is_impaired(self.now()),
            Fault::StopDropping { process } => network.send_limit(process).is_some(),
            Fault::Release { from, to } => network.link(from, to).holds_messages(),
            Fault::Hold { from, to, capture } => {
                !self.is_held(from, to) || capture && finds(&[Stage::InFlight], Some(from), Some(to), None)
            }

            Fault::HoldPending { from, to, kind } => finds(&[Stage::InFlight], from, to, kind),
            Fault::DeliverAll { from, to, kind } => finds(&[Stage::Held], from, to, kind),
            Fault::DropPending { from, to, kind }
            | Fault::DuplicatePending { from, to, kind }
            | Fault::Shuffle { from, to, kind } => finds(&[Stage::InFlight, Stage::Held], from, to, kind),

            _ => true,
        }
    }
}
