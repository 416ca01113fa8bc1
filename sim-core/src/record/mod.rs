//! The records of a run, and the observers that receive them.

mod capture;
mod mark;
pub(crate) mod observer;

pub use crate::network::DropReason;
pub use crate::panics::{DeathKind, PanicReport};
use crate::{Digest, DiskError, Encode, Fault, FileId, MessageId, ProcessId, TimerId, VirtualTime, WriteId};
pub use capture::{Capture, Command, CommandKind, Packet, Sequence};
pub use mark::{FaultKind, MarkKind, is_note};
pub use observer::{Interest, Observer, RecordKind, Stamp};

/// Something that happened in a run.
///
/// `F` is the type of message contents ([`Process::Facts`](crate::Process::Facts)), and `N` the type of notes
/// ([`Process::Note`](crate::Process::Note)).
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
#[cfg_attr(feature = "serde", serde(remote = "Self"))]
pub enum Record<F, N> {
    /// A process started.
    Booted {
        /// The process.
        process: ProcessId,
        /// How many times it has started, from 1.
        life: u32,
    },
    /// A process crashed or stopped, and lost its memory.
    Crashed {
        /// The process.
        process: ProcessId,
        /// The number of syncs in progress. Their data is lost unless the disk's
        /// [`CrashMode`](crate::CrashMode) keeps it.
        writes_lost: u32,
        /// The number of operations that are lost, in whole or in part, although the disk had reported them
        /// as durable.
        synced_lost: u32,
        /// The storage operation at which it crashed, if it was at a crash point ([`Fault::CrashAt`]).
        operation: Option<u64>,
    },
    /// A process was paused.
    Paused {
        /// The process.
        process: ProcessId,
    },
    /// A process was resumed.
    Resumed {
        /// The process.
        process: ProcessId,
    },
    /// A process panicked. It stays down until it is restarted.
    Panicked {
        /// The process.
        process: ProcessId,
        /// The message and location of the panic.
        report: Box<PanicReport>,
        /// As in [`Record::Crashed`].
        synced_lost: u32,
    },
    /// A process sent a message.
    Sent {
        /// The message's ID.
        id: MessageId,
        /// Its contents ([`Process::facts`](crate::Process::facts)).
        facts: F,
        /// Its size on the wire ([`Label::bytes`](crate::Label::bytes)).
        bytes: u32,
    },
    /// A message was delivered.
    Delivered {
        /// The message's ID.
        id: MessageId,
        /// Its contents ([`Process::facts`](crate::Process::facts)).
        facts: F,
    },
    /// A message was lost.
    Dropped {
        /// The message's ID.
        id: MessageId,
        /// The reason.
        reason: DropReason,
    },
    /// The link or a fault made a copy of a message.
    Duplicated {
        /// The ID of the copy.
        id: MessageId,
    },
    /// A message was held back on its link.
    Held {
        /// The message's ID.
        id: MessageId,
    },
    /// A held message was released.
    Released {
        /// The message's ID.
        id: MessageId,
    },
    /// A timer was set. Restarting a timer with its previous delay is not recorded.
    TimerSet {
        /// The process that the timer belongs to.
        process: ProcessId,
        /// The timer.
        timer: TimerId,
        /// When it will fire, unless it is set again or cancelled before.
        due: VirtualTime,
    },
    /// A timer fired.
    TimerFired {
        /// The process that the timer belongs to.
        process: ProcessId,
        /// The timer.
        timer: TimerId,
    },
    /// A process issued a sync.
    WriteIssued {
        /// The process.
        process: ProcessId,
        /// The sync.
        write: WriteId,
    },
    /// A disk reported that a sync is complete, so that its data is durable. It may lie
    /// ([`FsyncMode`](crate::FsyncMode)). The process may be notified later
    /// ([`DiskQuality::notice`](crate::DiskQuality::notice)).
    WriteDurable {
        /// The process.
        process: ProcessId,
        /// The sync.
        write: WriteId,
    },
    /// A process recorded a note ([`Effects::note`](crate::Effects::note)).
    Noted {
        /// The process.
        process: ProcessId,
        /// The note.
        note: N,
    },
    /// A fault was injected.
    Injected {
        /// The fault.
        fault: Fault,
    },
    /// The caller added a mark ([`Simulation::mark`](crate::Simulation::mark) or
    /// [`Simulation::caption`](crate::Simulation::caption)).
    #[cfg_attr(feature = "serde", serde(skip_deserializing))]
    Marked {
        /// The text of the mark.
        text: String,
    },
    /// A sync failed. [`Fault::FailSync`] decides what happens to its data.
    WriteFailed {
        /// The process.
        process: ProcessId,
        /// The sync.
        write: WriteId,
        /// The reason.
        error: DiskError,
    },
    /// An append or a replacement failed. The process learned of it at once.
    OperationFailed {
        /// The process.
        process: ProcessId,
        /// The file, which is unchanged.
        file: FileId,
        /// The number of the storage operation.
        operation: u64,
        /// The reason.
        error: DiskError,
    },
    /// The caller stated something that observers must know
    /// ([`Simulation::declare`](crate::Simulation::declare)).
    Declared {
        /// The statement.
        note: N,
    },
    /// The caller marked a step ([`Simulation::caption_as`](crate::Simulation::caption_as)). For an
    /// [`Interest`], this is a [`RecordKind::Marked`].
    #[cfg_attr(feature = "serde", serde(rename = "marked"))]
    Captioned {
        /// What the step does.
        #[cfg_attr(feature = "serde", serde(default))]
        kind: MarkKind,
        /// The caption, which is only for readers.
        text: String,
    },
}

impl<F: Encode, N: Encode> Record<F, N> {
    /// Returns whether dropping the record does nothing.
    #[inline(always)]
    pub(crate) fn owns_nothing(&self) -> bool {
        match self {
            Self::Panicked { .. }
            | Self::Injected { .. }
            | Self::Marked { .. }
            | Self::Captioned { .. }
            | Self::Declared { .. } => false,
            Self::Sent { facts, .. } | Self::Delivered { facts, .. } => facts.owns_nothing(),
            Self::Noted { note, .. } => note.owns_nothing(),
            Self::Booted { .. }
            | Self::Crashed { .. }
            | Self::Paused { .. }
            | Self::Resumed { .. }
            | Self::Dropped { .. }
            | Self::Duplicated { .. }
            | Self::Held { .. }
            | Self::Released { .. }
            | Self::TimerSet { .. }
            | Self::TimerFired { .. }
            | Self::WriteIssued { .. }
            | Self::WriteDurable { .. }
            | Self::WriteFailed { .. }
            | Self::OperationFailed { .. } => true,
        }
    }
}

impl<F, N> Record<F, N> {
    /// Returns the kind of this record.
    #[inline]
    #[must_use]
    pub const fn kind(&self) -> RecordKind {
        match self {
            Self::Booted { .. } => RecordKind::Booted,
            Self::Crashed { .. } => RecordKind::Crashed,
            Self::Paused { .. } => RecordKind::Paused,
            Self::Resumed { .. } => RecordKind::Resumed,
            Self::Panicked { .. } => RecordKind::Panicked,
            Self::Sent { .. } => RecordKind::Sent,
            Self::Delivered { .. } => RecordKind::Delivered,
            Self::Dropped { .. } => RecordKind::Dropped,
            Self::Duplicated { .. } => RecordKind::Duplicated,
            Self::Held { .. } => RecordKind::Held,
            Self::Released { .. } => RecordKind::Released,
            Self::TimerSet { .. } => RecordKind::TimerSet,
            Self::TimerFired { .. } => RecordKind::TimerFired,
            Self::WriteIssued { .. } => RecordKind::WriteIssued,
            Self::WriteDurable { .. } => RecordKind::WriteDurable,
            Self::Noted { .. } => RecordKind::Noted,
            Self::Injected { .. } => RecordKind::Injected,
            Self::Marked { .. } | Self::Captioned { .. } => RecordKind::Marked,
            Self::WriteFailed { .. } => RecordKind::WriteFailed,
            Self::OperationFailed { .. } => RecordKind::OperationFailed,
            Self::Declared { .. } => RecordKind::Declared,
        }
    }

    /// Returns the process that the record is about, if there is one. For messages this is the sender, except
    /// for a delivery, where it is the receiver.
    #[must_use]
    pub const fn process(&self) -> Option<ProcessId> {
        match self {
            Self::Booted { process, .. }
            | Self::Crashed { process, .. }
            | Self::Paused { process }
            | Self::Resumed { process }
            | Self::Panicked { process, .. }
            | Self::TimerSet { process, .. }
            | Self::TimerFired { process, .. }
            | Self::WriteIssued { process, .. }
            | Self::WriteDurable { process, .. }
            | Self::WriteFailed { process, .. }
            | Self::OperationFailed { process, .. }
            | Self::Noted { process, .. } => Some(*process),
            Self::Delivered { id, .. } => Some(id.to),
            Self::Sent { id, .. }
            | Self::Dropped { id, .. }
            | Self::Duplicated { id }
            | Self::Held { id }
            | Self::Released { id } => Some(id.from),
            Self::Injected { .. } | Self::Marked { .. } | Self::Captioned { .. } | Self::Declared { .. } => {
                None
            }
        }
    }
}

impl Encode for MessageId {
    #[inline]
    fn encode(&self, digest: &mut Digest) {
        let link = u64::from(self.from.0) << 16 | u64::from(self.to.0);
        let kind = u64::from(self.kind) << 8 | u64::from(self.copy);
        digest.pair(link << 32 | u64::from(self.ordinal), self.epoch ^ kind << 48);
    }
}

/// Hashes a record that has only the ID of a message.
#[inline]
pub(crate) fn encode_message_record(kind: RecordKind, id: &MessageId, digest: &mut Digest) {
    digest.before_pair(kind as u64, 0);
    id.encode(digest);
}

/// Hashes the record of a message that is sent.
#[inline(always)]
pub(crate) fn encode_sent(id: &MessageId, facts: &impl Encode, bytes: u32, digest: &mut Digest) {
    digest.before_pair(RecordKind::Sent as u64 | u64::from(bytes) << 8, 0);
    id.encode(digest);
    facts.encode(digest);
}

/// Hashes the record of a note.
#[inline(always)]
pub(crate) fn encode_noted(process: ProcessId, note: &impl Encode, digest: &mut Digest) {
    digest.word(of(RecordKind::Noted, process));
    note.encode(digest);
}

/// Returns a word for the kind of a record and its process.
#[inline(always)]
const fn of(kind: RecordKind, process: ProcessId) -> u64 {
    kind as u64 | (process.0 as u64) << 8
}

impl<F: Encode, N: Encode> Encode for Record<F, N> {
    #[inline(always)]
    fn encode(&self, digest: &mut Digest) {
        let kind = self.kind() as u64;
        let of = |process: &ProcessId| of(self.kind(), *process);

        match self {
            Self::Booted { process, life } => digest.pair(of(process), u64::from(*life)),
            Self::Crashed { process, writes_lost, synced_lost, operation } => {
                let lost = u64::from(*synced_lost) << 32 | u64::from(*writes_lost);
                digest.pair(of(process) | u64::from(operation.is_some()) << 24, lost);
                if let Some(operation) = operation {
                    digest.word(*operation);
                }
            }
            Self::Paused { process } | Self::Resumed { process } => digest.word(of(process)),
            Self::Panicked { process, report, synced_lost } => {
                digest.pair(of(process), u64::from(*synced_lost));
                // The location is left out, because line numbers change with every edit of the file.
                if report.kind.is_some() {
                    digest.text_without_addresses(&report.message);
                } else {
                    digest.text(&report.message);
                }
            }

            Self::Sent { id, facts, bytes } => encode_sent(id, facts, *bytes, digest),
            // The contents are the same as in the `Sent` record.
            Self::Delivered { id, .. }
            | Self::Duplicated { id }
            | Self::Held { id }
            | Self::Released { id } => encode_message_record(self.kind(), id, digest),
            Self::Dropped { id, reason } => {
                digest.word(kind | (*reason as u64) << 8);
                id.encode(digest);
            }

            Self::TimerSet { process, timer, due } => {
                digest.pair(of(process) | u64::from(timer.0) << 24, due.nanos());
            }
            Self::TimerFired { process, timer } => digest.word(of(process) | u64::from(timer.0) << 24),
            Self::WriteIssued { process, write } | Self::WriteDurable { process, write } => {
                digest.pair(of(process), write.0);
            }
            Self::WriteFailed { process, write, error } => {
                digest.pair(of(process) | (*error as u64) << 24, write.0);
            }
            Self::OperationFailed { process, file, operation, error } => {
                digest.pair(of(process) | (*error as u64) << 24 | u64::from(file.0) << 32, *operation);
            }

            Self::Noted { process, note } => encode_noted(*process, note, digest),
            Self::Injected { fault } => {
                digest.word(kind);
                fault.encode(digest);
            }
            Self::Declared { note } => {
                digest.word(kind);
                note.encode(digest);
            }
            Self::Marked { text } => {
                digest.word(kind);
                digest.text(text);
            }
            Self::Captioned { .. } => {
                digest.word(kind);
                digest.text("");
            }
        }
    }
}
