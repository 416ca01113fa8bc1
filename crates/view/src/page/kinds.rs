//! The kinds of record that the script tells apart: those of the simulator, and a few more.

use crate::program::is_bookkeeping;
use seaworthy_checker::record::{Note, ProgramNote, Record};
use sim_core::{Fault, RecordKind};

/// The further kinds, in the order of `KINDS` in `run.js`.
#[derive(Clone, Copy)]
enum Kind {
    /// What the simulator does to carry out a step, and what only the checks need.
    Bookkeeping = RecordKind::Declared as isize,
    Stalled,
    Printed,
    Committed,
    Truncated,
    ReadAsked,
    ReadServed,
    ReadRefused,
    Stopped,
}

/// Returns the kind of a record, as `run.js` names it.
pub(super) fn kind(record: &Record, is_of_program: bool) -> i64 {
    let further = match record {
        Record::TimerSet { .. } | Record::TimerFired { .. } if is_of_program => Some(Kind::Bookkeeping),
        Record::Held { .. } | Record::Released { .. } | Record::WriteIssued { .. } => Some(Kind::Bookkeeping),
        Record::Captioned { kind, .. } if kind.is_bookkeeping() => Some(Kind::Bookkeeping),
        Record::Injected { fault } if is_scheduling(fault) => Some(Kind::Bookkeeping),
        Record::Noted { note, .. } => of_note(note),
        _ => None,
    };
    further.map_or_else(|| record.kind() as i64, |kind| kind as i64)
}

fn of_note(note: &Note) -> Option<Kind> {
    Some(match note {
        Note::Commit { .. } => Kind::Committed,
        Note::Truncate { .. } => Kind::Truncated,
        Note::ReadAsked { .. } => Kind::ReadAsked,
        Note::ReadReady { .. } => Kind::ReadServed,
        Note::ReadRefused { .. } => Kind::ReadRefused,
        Note::StorageFailed { .. } | Note::StorageCorrupt { .. } | Note::InvalidSnapshot { .. } => {
            Kind::Stopped
        }
        Note::Program(note) => match &**note {
            note if is_bookkeeping(note) => Kind::Bookkeeping,
            ProgramNote::Stalled(_) => Kind::Stalled,
            ProgramNote::Printed(_) => Kind::Printed,
            _ => return None,
        },
        _ => return None,
    })
}

/// Returns whether a fault only decides when something happens, or is a repair by the liveness check.
const fn is_scheduling(fault: &Fault) -> bool {
    matches!(
        fault,
        Fault::Hold { .. }
            | Fault::HoldPending { .. }
            | Fault::Release { .. }
            | Fault::DeliverOne { .. }
            | Fault::DeliverThis { .. }
            | Fault::DeliverAll { .. }
            | Fault::CompleteSync { .. }
            | Fault::HealDisk { .. }
            | Fault::SetClock { clock: sim_core::ClockChange::Drift { ppm: 0 }, .. }
    )
}
