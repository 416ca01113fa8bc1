//! Finds the mistakes in the Raft events that a server prints.

use seaworthy_record::events::{Header, What};
use seaworthy_record::raft::EventKind;
use seaworthy_record::record::{DeclaredEvents, ProgramNote, Record};
use seaworthy_record::violation::{Hindrance, Violation};
use sim_core::Stamp;

/// Returns whether the events are to blame for a violation. These runs have no faults, so a Raft that breaks
/// its rules in them is less likely than a line that is printed at the wrong place.
pub(super) fn have_caused(violation: &Violation) -> bool {
    violation.hindrance() == Some(Hindrance::Events) || violation.property.is_inner()
}

/// Returns the declared kinds that no node has printed in a run.
pub(super) fn missing(declared: &DeclaredEvents, nodes: u16, records: &[(Stamp, Record)]) -> Vec<EventKind> {
    let header = Header::of_server(declared, nodes);
    let mut missing = declared.tells.clone();
    for (_, record) in records {
        if let Some((node, ProgramNote::Event(text))) = ProgramNote::of(record)
            && let Ok(what) = What::of_server(text, node, &header)
        {
            missing.retain(|kind| *kind != what.kind());
        }
    }
    missing
}

/// Returns whether a kind may need faults, many writes or reads to appear.
pub(super) const fn is_rare(kind: EventKind) -> bool {
    use EventKind::*;
    matches!(kind, Truncate | Snapshot | Install | Compact | ReadAsked | ReadReady | ReadRefused)
}

/// Returns the names of some kinds.
pub(super) fn names(kinds: &[EventKind]) -> String {
    Vec::from_iter(kinds.iter().map(|kind| format!("`{}`", kind.name()))).join(", ")
}
