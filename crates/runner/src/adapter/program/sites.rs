//! Faults that wait for a file operation at a site.
//!
//! They wait in the run state, which no crash or wipe changes. The disk learns of one only when its operation
//! begins, and from then on it is like a fault that has counted all operations.
//!
//! A fault at a site replaces the counted fault of the same kind, and the same faults disarm both. A
//! stall at a site counts the same operations, but waits among the other stalls of its node.

use super::{Fx, Notebook, page};
use seaworthy_scenario::FileSite;
use sim_core::program::{FileAction, FileOperation};
use sim_core::small_map::SmallMap;
use sim_core::{OperationFault, ProcessId};

/// The kinds of fault, of which a node has at most one each. A crash comes before an error.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum SiteFaultKind {
    Crash,
    FailChange,
    FailSync,
}

/// A fault that waits for its site.
#[derive(Clone, Debug)]
pub(crate) struct SiteFault {
    pub(crate) site: FileSite,
    /// The number of matching operations that still pass.
    pub(crate) after: u64,
    pub(crate) fault: OperationFault,
}

/// The extension of the run state that holds the faults that have not fired.
#[derive(Clone, Debug, Default)]
pub(crate) struct SiteFaults(pub(crate) SmallMap<(ProcessId, SiteFaultKind), SiteFault>);

impl Notebook {
    /// Returns whether a fault of this kind waits for its site on a node.
    pub(crate) fn awaits_site(&self, node: ProcessId, kind: SiteFaultKind) -> bool {
        self.page::<SiteFaults>().is_some_and(|faults| faults.0.contains_key(&(node, kind)))
    }
}

/// Counts a file operation that is about to begin, and fires the fault that is due at it.
pub fn visit_site(operation: &FileOperation, fx: Fx<'_, '_>) {
    if fx.has_stopped() {
        return;
    }

    let node = fx.id();
    fx.notebook::<Notebook>().count_for_stalls(node, operation);

    let is_sync = operation.action == FileAction::Sync;
    let failure = if is_sync { SiteFaultKind::FailSync } else { SiteFaultKind::FailChange };
    for kind in [SiteFaultKind::Crash, failure] {
        let key = (node, kind);
        let armed = page::<SiteFaults>(fx).0.get_mut(&key);
        let Some(armed) = armed.filter(|armed| armed.site.matches(operation)) else { continue };
        if armed.after > 0 {
            armed.after -= 1;
            continue;
        }

        let fault = armed.fault;
        if fx.hit_next_operation(fault) {
            page::<SiteFaults>(fx).0.remove(&key);
        }
    }
}
