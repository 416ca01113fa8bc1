//! Faults that cut nodes off, and the faults that end them.

use sim_core::{Fault, ProcessId};

/// What a fault cuts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Cut {
    Partition,
    Isolated(ProcessId),
    Link(ProcessId, ProcessId),
}

impl Cut {
    /// Returns what a fault cuts, if it cuts anything.
    pub(crate) const fn by(fault: &Fault) -> Option<Self> {
        match fault {
            Fault::Partition { .. } => Some(Self::Partition),
            Fault::Isolate { process, .. } => Some(Self::Isolated(*process)),
            Fault::Cut { from, to, .. } => Some(Self::Link(*from, *to)),
            _ => None,
        }
    }

    /// Returns whether a fault ends this cut, or replaces it by a new one.
    pub(crate) fn is_ended_by(self, fault: &Fault) -> bool {
        match fault {
            Fault::Heal => true,
            Fault::Restore { from, to } => self == Self::Link(*from, *to),
            Fault::Reconnect { process } => match self {
                Self::Partition => false,
                Self::Isolated(isolated) => isolated == *process,
                Self::Link(from, to) => from == *process || to == *process,
            },
            fault => Self::by(fault) == Some(self),
        }
    }
}
