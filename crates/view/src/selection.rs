//! Decides which records a table shows.

use crate::cluster::{Mark, Standing};
use crate::narration::needs_no_caption;
use crate::records::Records;
use crate::routine_messages::{self, Letter};
use seaworthy_checker::record::timers::ELECTION;
use seaworthy_checker::record::{MessageFacts, Note, Record, Role};
use sim_core::Stamp;

/// A run with more events than this, apart from heartbeats, is long.
const EVENTS_MAX: usize = 100;

/// How many essential records are shown, from the start of a run and from its end.
const ESSENTIALS_MAX: usize = 25;

/// How many records before a violation are all essential.
const BEFORE_VIOLATION: u64 = 40;

impl Records<'_> {
    /// Returns whether a folded table would fill several screens, so that [`Detail::Essentials`](crate::Detail) is better.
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

/// The records of a long run that a table shows.
pub(crate) struct Essentials {
    violation: Option<u64>,
    /// The numbers of the essential records in the middle of the run, for which there is no room.
    pub(crate) left_out: Vec<u64>,
}

impl Essentials {
    pub(crate) fn of(lines: &[(Stamp, Record)], violation: Option<u64>) -> Self {
        let end = violation.map_or(u64::MAX, |violation| violation.saturating_sub(BEFORE_VIOLATION));
        let essential = lines.iter().filter(|(stamp, record)| stamp.number < end && is_essential(record));
        let mut left_out: Vec<u64> = essential.map(|(stamp, _)| stamp.number).skip(ESSENTIALS_MAX).collect();
        left_out.truncate(left_out.len().saturating_sub(ESSENTIALS_MAX));
        Self { violation, left_out }
    }

    pub(crate) fn has(&self, (stamp, record): &(Stamp, Record)) -> bool {
        let until_violation = self.violation.and_then(|violation| violation.checked_sub(stamp.number));
        until_violation.is_some_and(|records| records <= BEFORE_VIOLATION)
            || (is_essential(record) && self.left_out.binary_search(&stamp.number).is_err())
    }
}

/// Returns whether a record is a step, a new leader, a change of the configuration, or the failure or return of a node.
fn is_essential(record: &Record) -> bool {
    match record {
        Record::Marked { text } => !needs_no_caption(text),
        Record::Booted { life, .. } => *life > 1,
        Record::Crashed { .. } | Record::Panicked { .. } | Record::WriteFailed { .. } => true,
        Record::Noted { note, .. } => matches!(
            note,
            Note::Role { role: Role::Leader, .. }
                | Note::Members { index: 1.., .. }
                | Note::Installed(_)
                | Note::StorageFailed { .. }
                | Note::InvalidSnapshot { .. }
                | Note::StorageCorrupt { .. }
        ),
        _ => false,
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
            MessageFacts::AppendEntries { .. } => letter == Letter::Shown,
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
        | Record::Marked { .. } => true,
        Record::Noted { note, .. } => matches!(note, Note::Proposed { .. }),
        _ => false,
    }
}
