//! Dispatches records to the oracles by kind. `mod.rs` dispatches notes.

use super::{Judge, Moment, Seen};
use seaworthy_record::record::{MessageFacts, Note, Record};
use sim_core::{Interest, Observer, Stamp};

impl Observer<MessageFacts, Note> for Judge {
    fn interest(&self) -> Interest {
        Self::INTEREST
    }

    #[inline]
    fn observe(&mut self, stamp: Stamp, record: &Record) {
        if let Record::Noted { process, note } = record {
            self.note(stamp, record, *process, note);
        } else if let Record::Sent { id, facts, bytes } = record {
            if let MessageFacts::AppendEntries { commit: index, .. }
            | MessageFacts::ReadIndexResponse { index: Some(index), .. } = *facts
            {
                self.imply_commit(id.from, index);
            }

            show!(self, stamp, record, Sent);
            if matches!(facts, MessageFacts::RequestVote { .. } | MessageFacts::RequestVoteResponse { .. }) {
                show!(self, stamp, record, VoteSent);
            }
            self.flow_control.observe(stamp, id, facts, *bytes, &self.cluster, &mut self.violations);
            if let Some(specification) = self.specification.as_deref_mut() {
                specification.sent(stamp, id, facts, &self.cluster, &mut self.violations);
            }
        } else if let Record::Delivered { id, facts } = record {
            if let Some(specification) = self.specification.as_deref_mut() {
                specification.delivered(stamp, id, facts, &self.cluster, &mut self.violations);
            }
        } else {
            if let Some(specification) = self.specification.as_deref_mut() {
                specification.observe(stamp, record, &self.cluster, &mut self.violations);
            }
            match record {
                Record::WriteDurable { process, .. } => self.durable(stamp, record, *process),
                Record::TimerSet { .. } | Record::TimerFired { .. } | Record::WriteIssued { .. } => {}
                _ => self.observe_rare(stamp, record),
            }
        }
    }
}

impl Judge {
    #[inline(never)]
    fn observe_rare(&mut self, stamp: Stamp, record: &Record) {
        match record {
            Record::Panicked { process, report, .. } => {
                if let Some(outside) = self.outside.as_deref_mut() {
                    outside.crashed(stamp, *process);
                    outside.died(stamp, *process, report, &mut self.violations);
                }
                self.crash_of_server(stamp, *process);
                self.note_stop(*process);
                show!(self, stamp, record, Panicked);
                self.cluster.apply(stamp, record);
            }
            Record::Booted { process, .. } => {
                if let Some(outside) = self.outside.as_deref_mut() {
                    outside.booted(*process);
                }
                self.boot_of_server(*process);
                show!(self, stamp, record, Booted);
                self.cluster.apply(stamp, record);
            }
            Record::Crashed { process, .. } => {
                if let Some(outside) = self.outside.as_deref_mut() {
                    outside.crashed(stamp, *process);
                }
                self.crash_of_server(stamp, *process);
                self.note_stop(*process);
                self.cluster.apply(stamp, record);
                show!(self, stamp, record, AfterCrash);
            }
            Record::Paused { .. } | Record::Resumed { .. } | Record::WriteFailed { .. } => {
                self.cluster.apply(stamp, record);
            }

            Record::Declared { note: Note::Directive(directive) } => self.follow(stamp, directive),
            Record::Declared { .. }
            | Record::OperationFailed { .. }
            | Record::Delivered { .. }
            | Record::Dropped { .. }
            | Record::Duplicated { .. }
            | Record::Held { .. }
            | Record::Released { .. }
            | Record::TimerSet { .. }
            | Record::TimerFired { .. }
            | Record::WriteIssued { .. }
            | Record::Injected { .. }
            | Record::Marked { .. }
            | Record::Captioned { .. }
            | Record::Sent { .. }
            | Record::Noted { .. }
            | Record::WriteDurable { .. } => {}
        }
    }
}
