//! Decides which records a table shows.

use super::routine_messages::Novelty;
use super::{implied_term, levels};
use crate::cluster::{Mark, Standing};
use seaworthy_record::record::timers::WAKE;
use seaworthy_record::record::{MessageFacts, Note, Record, Role};
use sim_core::Stamp;

/// When the folded table shows a record.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum InTable {
    Never,
    /// Only along with another record of its event.
    Along,
    /// Also alone, unless it belongs to a heartbeat or a retransmission.
    IfNew,
    /// Also alone, if its receiver still waits for this answer.
    IfAwaited,
    Always,
}

/// Returns whether a record makes its event worth showing. `before` is the mark of its node before the event.
pub(crate) fn is_shown(record: &Record, novelty: Novelty, before: Mark) -> bool {
    match levels(record).table {
        InTable::Never | InTable::Along => false,
        InTable::IfNew => novelty == Novelty::New,
        InTable::IfAwaited => is_awaited(record, before),
        InTable::Always => true,
    }
}

fn is_awaited(record: &Record, receiver: Mark) -> bool {
    let Record::Delivered { facts, .. } = record else { return false };
    match (facts, receiver.standing) {
        (MessageFacts::RequestVoteResponse { term, .. }, Standing::Candidate)
        | (MessageFacts::AppendEntriesRefused { term, .. }, Standing::Leader) => receiver.term == Some(*term),
        (MessageFacts::PreVoteResponse { .. }, Standing::PreCandidate) => true,
        _ => false,
    }
}

/// Returns whether a record of a shown `event` needs no words of its own.
pub(crate) fn is_implied(record: &Record, event: &[(Stamp, Record)], is_of_node: bool) -> bool {
    let mut notes = event.iter().filter_map(|(_, record)| match record {
        Record::Noted { note, .. } => Some(note),
        _ => None,
    });

    match record {
        Record::Noted { note: Note::Term { term }, .. } => {
            notes.any(|note| implied_term(note) == Some(*term))
        }
        // What a node does says more than the one timer that wakes it.
        Record::TimerFired { timer: WAKE, .. } if is_of_node => true,
        // Every candidate has timed out, and votes for itself.
        Record::TimerFired { .. } | Record::Noted { note: Note::Vote { .. }, .. } => {
            notes.any(|note| matches!(note, Note::Role { role: Role::Candidate, .. }))
        }
        _ => levels(record).table == InTable::Never,
    }
}

/// Returns whether a record starts an event of its process.
pub(crate) fn is_cause(record: &Record) -> bool {
    match record {
        Record::Booted { .. }
        | Record::Crashed { .. }
        | Record::Paused { .. }
        | Record::Resumed { .. }
        | Record::Delivered { .. }
        | Record::TimerFired { .. }
        | Record::WriteDurable { .. }
        | Record::WriteFailed { .. }
        | Record::Injected { .. }
        | Record::Marked { .. }
        | Record::Captioned { .. } => true,
        Record::Noted { note, .. } => matches!(note, Note::Proposed { .. }),
        _ => false,
    }
}
