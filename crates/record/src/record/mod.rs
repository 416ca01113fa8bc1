//! What a Raft node reports about itself, in terms that fit any implementation.
//!
//! Oracles and views read only these records. So they work for our own node, for another node in the same
//! simulator, and for a trace from elsewhere.
//!
//! To add a kind of report, add its variant to [`Note`] or [`ProgramNote`], with a new number in its
//! `encode`. In `seaworthy-view`, give it a class and levels in `selection/`, and its text in `words/`. The
//! kinds of record that every simulation has are in `sim_core::Record`.

mod assertion;
mod client;
mod directive;
mod facts;
mod kind_name;
mod log_line;
pub mod migrate;
mod note;
mod outside;
mod program;
mod responses;
mod server_events;
mod step_result;
pub mod timers;
pub mod wording;

pub use crate::raft::{Effect, Hash64, Members, ReadKind, Refusal, Role, SnapshotFacts, Stream};
pub use assertion::{Assertion, AssertionKind};
pub use client::{Action, Bytes, Call, Outcome, Return};
pub use directive::{Cause, Damage, Directive, InitialDisk, Intervention, NodeRules};
pub use facts::{MESSAGE_KINDS, MessageFacts, Reply, STANDARD_KINDS};
pub use kind_name::KindName;
pub use log_line::{LogLine, Severity};
pub use note::Note;
pub use outside::{Answer, ClientNote, Found, LeaseAction, Pair, Request, StreamEntry, Transaction};
pub use program::{
    FileAction, FileOperation, Frame, Lookup, Observation, ProgramNote, Recognition, Safeguard, Site, Stall,
    StallKind, StateTexts, Thread, Unsynced, UnsyncedOperation, WantedFile,
};
pub use responses::{Response, ResponseTracker};
pub use server_events::DeclaredEvents;
pub use sim_core::DeathKind;
pub use step_result::{StepRefusal, StepResult};

use sim_core::{ProcessId, RecordKind};

/// One record of a Raft run.
pub type Record = sim_core::Record<MessageFacts, Note>;

/// Parses a line of a trace that holds a record.
///
/// # Errors
///
/// If the text is no such line.
#[cfg(feature = "readers")]
pub fn parse_line(text: &[u8]) -> serde_json::Result<sim_core::trace::Line<Record>> {
    serde_json::from_slice(text)
}

/// The kinds of record that begin an event which was not caused from outside.
pub const BEGINNINGS: [RecordKind; 3] =
    [RecordKind::Delivered, RecordKind::TimerFired, RecordKind::WriteDurable];

impl Directive {
    /// Returns the directive in a record, if it has one.
    #[inline]
    #[must_use]
    pub fn of(record: &Record) -> Option<&Self> {
        match record {
            Record::Declared { note: Note::Directive(directive) } => Some(directive),
            _ => None,
        }
    }
}

impl ProgramNote {
    /// Returns the note in a record, with its process.
    #[inline]
    #[must_use]
    pub fn of(record: &Record) -> Option<(ProcessId, &Self)> {
        let Record::Noted { process, note: Note::Program(note) } = record else { return None };
        Some((*process, note))
    }
}

impl ClientNote {
    /// Returns the note in a record, with its process.
    #[inline]
    #[must_use]
    pub fn of(record: &Record) -> Option<(ProcessId, &Self)> {
        let (process, ProgramNote::Client(note)) = ProgramNote::of(record)? else { return None };
        Some((process, note))
    }
}
