//! What a step waits for before it has an effect.

use crate::adapter::ELECTION;
use crate::adapter::program::{Notebook, SiteFaultKind};
use crate::observers::Cluster;
use seaworthy_record::record::{MessageFacts, Note, ProgramNote, Record};
use sim_core::program::PlannedStall;
use sim_core::{DiskError, DropReason, Fault, MessagePin, ProcessId};

/// An effect of a step that is still to come.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Trigger {
    /// A fault that waits for an operation or a message.
    Fault(Fault),
    PinnedMessage(MessagePin),
    PinnedTimeout(ProcessId),
    Stall(ProcessId, PlannedStall),
    /// A fault that waits for a file site.
    Site(ProcessId, SiteFaultKind),
}

impl Trigger {
    /// Returns the trigger of a fault, unless it acts at once.
    pub(crate) fn of(fault: &Fault) -> Option<Self> {
        let waits = matches!(
            fault,
            Fault::CrashAt { .. }
                | Fault::CrashAtComing { .. }
                | Fault::FailOperation { nth: 1.., .. }
                | Fault::FailSync { nth: 1.., .. }
                | Fault::FailRead { nth: 1.., .. }
                | Fault::LimitDisk { bytes: Some(_), .. }
                | Fault::Misdirect { .. }
                | Fault::DropAfter { .. }
                | Fault::Redirect { .. }
        );
        waits.then(|| Self::Fault(fault.clone()))
    }

    /// Returns whether the state shows that the trigger has fired. Other triggers wait for a record.
    pub(crate) fn has_fired(&self, sim: &Cluster<'_>) -> bool {
        match self {
            // These have fired if there is nothing left to disarm.
            &Self::Fault(Fault::FailOperation { process, .. }) => {
                !sim.has_effect(&Fault::FailOperation { process, nth: 0 })
            }
            &Self::Fault(Fault::FailSync { process, unsynced, .. }) => {
                !sim.has_effect(&Fault::FailSync { process, nth: 0, unsynced })
            }
            Self::Fault(Fault::FailRead { process, .. }) => !sim.read_will_fail(*process),
            Self::Fault(Fault::Misdirect { process, file, .. }) => !sim.will_misdirect(*process, *file),
            Self::Stall(node, stall) => !is_missed(sim, *node, stall),
            Self::Site(node, kind) => {
                sim.notebook::<Notebook>().is_some_and(|notebook| !notebook.awaits_site(*node, *kind))
            }
            _ => false,
        }
    }

    pub(crate) fn is_fired_by(&self, record: &Record) -> bool {
        match (self, record) {
            (Self::Fault(fault), record) => shows(record, fault),
            (Self::PinnedMessage(pin), Record::Sent { id, facts, .. }) => {
                pin.matches(id)
                    && (!pin.only_data || matches!(facts, MessageFacts::AppendEntries { entries: 1.., .. }))
            }
            (Self::PinnedTimeout(node), Record::TimerSet { process, timer: ELECTION, .. }) => node == process,
            _ => false,
        }
    }

    /// Returns whether the trigger can no longer fire after a fault.
    pub(crate) fn is_ended_by(&self, fault: &Fault) -> bool {
        matches!(self, Self::Fault(armed) if cancels(fault, armed))
    }

    /// Returns the node that `unpin` must name to end the trigger, if it is a pin.
    pub(crate) const fn pinned_node(&self) -> Option<ProcessId> {
        match self {
            Self::PinnedMessage(MessagePin { from: node, .. }) | Self::PinnedTimeout(node) => Some(*node),
            _ => None,
        }
    }
}

/// Returns whether a record is the effect of an armed fault.
fn shows(record: &Record, armed: &Fault) -> bool {
    match (armed, record) {
        (Fault::CrashAt { .. } | Fault::CrashAtComing { .. }, Record::Crashed { operation: Some(_), .. })
        | (Fault::LimitDisk { .. }, Record::OperationFailed { error: DiskError::NoSpace, .. }) => {
            record.process() == disk_of(armed)
        }
        (Fault::LimitDisk { .. }, Record::Noted { process, note: Note::Program(note) }) => {
            matches!(**note, ProgramNote::FileFailed(_)) && Some(*process) == disk_of(armed)
        }

        (Fault::DropAfter { process, .. }, Record::Dropped { id, reason: DropReason::Ordered }) => {
            id.from == *process
        }
        (Fault::Redirect { from, to, kinds, receiver }, Record::Sent { id, .. }) => {
            id.from == *from && [*to, *receiver].contains(&id.to) && kinds >> id.kind & 1 == 1
        }
        _ => false,
    }
}

/// Returns whether a fault disarms or replaces an armed one.
fn cancels(fault: &Fault, armed: &Fault) -> bool {
    match (armed, fault) {
        (Fault::DropAfter { .. } | Fault::Redirect { .. }, Fault::Heal) => true,
        (
            Fault::DropAfter { process, .. },
            Fault::DropAfter { process: other, .. } | Fault::StopDropping { process: other },
        ) => process == other,
        _ if disk_of(armed).is_none() || disk_of(armed) != disk_of(fault) => false,

        (_, Fault::HealDisk { .. })
        | (
            Fault::CrashAt { .. } | Fault::CrashAtComing { .. },
            Fault::CrashAt { .. } | Fault::CrashAtComing { .. } | Fault::DisarmCrash { .. },
        ) => true,
        (Fault::Misdirect { file, .. }, Fault::Misdirect { file: other, .. }) => file == other,
        _ => core::mem::discriminant(armed) == core::mem::discriminant(fault),
    }
}

/// Returns the process whose disk a fault arms or disarms.
const fn disk_of(fault: &Fault) -> Option<ProcessId> {
    match *fault {
        Fault::CrashAt { process, .. }
        | Fault::CrashAtComing { process, .. }
        | Fault::DisarmCrash { process }
        | Fault::FailOperation { process, .. }
        | Fault::FailSync { process, .. }
        | Fault::FailRead { process, .. }
        | Fault::LimitDisk { process, .. }
        | Fault::Misdirect { process, .. }
        | Fault::HealDisk { process } => Some(process),
        _ => None,
    }
}

/// Returns whether no thread of a node has reached a stall yet.
fn is_missed(sim: &Cluster<'_>, node: ProcessId, stall: &PlannedStall) -> bool {
    // A planned stall counts its visits down.
    let is_same = |other: &PlannedStall| *other == PlannedStall { nth: other.nth, ..stall.clone() };
    let mut missed = sim.notebook::<Notebook>().into_iter().flat_map(Notebook::missed_stalls);
    missed.any(|(index, other)| index == node.index() && is_same(other))
}
