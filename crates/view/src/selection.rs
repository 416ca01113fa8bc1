//! Decides which records a table shows.

use crate::cluster::{Mark, Standing};
use crate::program::is_bookkeeping;
use crate::records::Records;
use crate::routine_messages::{self, Letter};
use seaworthy_checker::record::timers::ELECTION;
use seaworthy_checker::record::{MessageFacts, Note, Record};

/// A run with more events than this, apart from heartbeats, is long.
const EVENTS_MAX: usize = 100;

impl Records<'_> {
    /// Returns whether a folded table would fill several screens.
    #[must_use]
    pub fn is_long(self) -> bool {
        let mut is_counted = false;
        let mut events =
            self.lines.iter().zip(routine_messages::read(self.lines)).filter(|((_, record), letter)| {
                is_counted &= !is_cause(record);
                is_shown(record, *letter, Mark::default()) && !core::mem::replace(&mut is_counted, true)
            });
        events.nth(EVENTS_MAX).is_some()
    }
}

/// Returns whether a record makes its event worth showing. `before` is the mark of its node before the event.
pub(crate) fn is_shown(record: &Record, letter: Letter, before: Mark) -> bool {
    match record {
        Record::Booted { .. }
        | Record::Crashed { .. }
        | Record::Paused { .. }
        | Record::Resumed { .. }
        | Record::Panicked { .. }
        | Record::Injected { .. }
        | Record::Marked { .. }
        | Record::Captioned { .. }
        | Record::WriteFailed { .. }
        | Record::OperationFailed { .. } => true,
        Record::TimerFired { timer, .. } => *timer == ELECTION,
        Record::TimerSet { .. }
        | Record::WriteIssued { .. }
        | Record::WriteDurable { .. }
        | Record::Declared { .. } => false,
        Record::Dropped { .. }
        | Record::Duplicated { .. }
        | Record::Held { .. }
        | Record::Released { .. } => letter == Letter::Shown,
        Record::Sent { facts, .. } => match facts {
            MessageFacts::RequestVote { .. }
            | MessageFacts::RequestVoteResponse { .. }
            | MessageFacts::AppendEntriesRefused { .. }
            | MessageFacts::PreVote { .. }
            | MessageFacts::PreVoteResponse { .. }
            | MessageFacts::InstallSnapshot { .. }
            | MessageFacts::TimeoutNow { .. }
            | MessageFacts::ReadIndex { .. }
            | MessageFacts::ReadIndexResponse { .. } => true,
            MessageFacts::AppendEntries { .. } | MessageFacts::Other { .. } => letter == Letter::Shown,
            // Notes report the commits that follow from an acceptance.
            _ => false,
        },
        Record::Delivered { facts, .. } => match facts {
            MessageFacts::RequestVoteResponse { term, .. } => {
                before.standing == Standing::Candidate && before.term == *term
            }
            MessageFacts::PreVoteResponse { .. } => before.standing == Standing::PreCandidate,
            MessageFacts::AppendEntriesRefused { term, .. } => {
                before.standing == Standing::Leader && before.term == *term
            }
            _ => false,
        },
        Record::Noted { note, .. } => match note {
            // The initial configuration is no change.
            Note::Members { index, .. } => *index > 0,
            Note::Program(note) => !is_bookkeeping(note),
            Note::Recovered { .. }
            | Note::RecoveredBase { .. }
            | Note::Persist { .. }
            | Note::Accepted { .. }
            | Note::PersistSnapshot { .. }
            | Note::PersistCompacted { .. }
            | Note::AwaitsSession { .. }
            | Note::Submitted { .. } => false,
            _ => true,
        },
    }
}

/// Returns whether a record is background work of every node, which sentences leave out.
pub(crate) fn is_upkeep(record: &Record) -> bool {
    match record {
        Record::TimerSet { timer, .. } => *timer != ELECTION,
        Record::WriteIssued { .. } | Record::WriteDurable { .. } => true,
        Record::Sent { facts, .. } => matches!(
            facts,
            MessageFacts::AppendEntriesAccepted { .. }
                | MessageFacts::InstallSnapshotResponse { .. }
                | MessageFacts::Forward { .. }
                | MessageFacts::ClientRequest { .. }
                | MessageFacts::ClientReply { .. }
        ),
        _ => false,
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
