//! The cause of an event: the sending of a delivered message, the setting of a timer, the start of a write.

use super::branch::message_of;
use super::recording::{Recording, is_order};
use seaworthy_record::record::{Note, ProgramNote, Record};
use sim_core::{ProcessId, WriteId};

/// Returns the write that stores what this note reports.
const fn holds(note: &Note) -> Option<WriteId> {
    match note {
        Note::Persist { write, .. }
        | Note::PersistSnapshot { write, .. }
        | Note::PersistCompacted { write, .. } => Some(*write),
        _ => None,
    }
}

/// Returns the note in a record of this program.
fn program_note(record: &Record, node: ProcessId) -> Option<&ProgramNote> {
    ProgramNote::of(record).filter(|(process, _)| *process == node).map(|(_, note)| note)
}

impl Recording {
    /// Returns what to say of an event without a [cause](Self::cause).
    pub(super) const fn without_cause(&self) -> &'static str {
        if self.abilities.has_inferred_records {
            "the records show no earlier cause"
        } else {
            "no earlier event caused this one"
        }
    }

    /// Returns the event that caused this one, or `None` if a step did, or nothing.
    #[must_use]
    pub fn cause(&self, event: usize) -> Option<usize> {
        let records = self.records(event);
        let before = &self.lines()[..self.end(event) - records.len()];
        let last = |is: &dyn Fn(&Record) -> bool| {
            let (stamp, _) = before.iter().rev().find(|(_, record)| is(record))?;
            Some(self.event_of(stamp.number))
        };

        // A step that releases a message is not the cause of the message.
        let is_order = |record: &Record| is_order(record) || matches!(record, Record::Released { .. });
        let begin = match records.iter().map(|(_, record)| record).find(|record| !is_order(record))? {
            record @ (Record::Delivered { .. } | Record::Dropped { .. }) => {
                let sent = message_of(record)?.original();
                last(&|record| matches!(record, Record::Sent { id, .. } if *id == sent))
            }
            // The records of a program do not show which goroutine has set its timer, except for a stall.
            Record::TimerFired { process, .. }
                if self.abilities.owns_timers && process.0 < self.scenario.nodes =>
            {
                let site = records.iter().find_map(|(_, record)| match program_note(record, *process)? {
                    ProgramNote::Continued(site) => Some(site),
                    _ => None,
                })?;
                last(&|record| match program_note(record, *process) {
                    Some(ProgramNote::Stalled(stall)) => stall.site == *site,
                    _ => false,
                })
            }
            Record::TimerFired { process, timer } => last(&|record| match record {
                Record::TimerSet { process: of, timer: which, .. } => (of, which) == (process, timer),
                _ => false,
            }),
            Record::WriteDurable { process, write } | Record::WriteFailed { process, write, .. } => {
                let is_decided = |record: &Record| match record {
                    Record::Noted { process: of, note } => of == process && holds(note) == Some(*write),
                    _ => false,
                };
                let is_issued = |record: &Record| match record {
                    Record::WriteIssued { process: of, write: which } => (of, which) == (process, write),
                    _ => false,
                };
                // A write can be queued behind another one, so prefer the event that decided on it.
                last(&is_decided).or_else(|| last(&is_issued))
            }
            _ => None,
        };

        begin.filter(|cause| *cause < event)
    }
}
