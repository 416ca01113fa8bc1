//! Sorts records into the classes that views tell apart.

use seaworthy_record::record::timers::ELECTION;
use seaworthy_record::record::{
    ClientNote, Directive, MessageFacts, Note, ProgramNote, Record, Role, Stall, StallKind, StepResult,
};
use sim_core::record::MarkKind;
use sim_core::tcp::SegmentKind;
use sim_core::{ClockChange, Fault};

/// What a record is to a reader.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Class {
    /// A note of the user, or a step that has no other class.
    Step,
    /// A step that only waits or checks.
    Check,
    /// A part of the liveness check, a waiver, or a failed expectation.
    Milestone,
    /// A step that only holds or releases messages or timers. Its effects describe it.
    SchedulingStep,
    Directive,
    /// A node has refused the request of a step.
    RefusedStep,

    Fault,
    /// A fault that only decides when messages arrive or writes complete.
    SchedulingFault,
    /// The healing of a disk or a clock.
    Repair,
    /// The loss of all pending messages, which prepares the liveness check.
    Cleanup,

    FirstStart,
    /// A process crashes, dies, restarts, pauses or resumes.
    Lifecycle,
    ElectionTimerSet,
    TimerSet,
    ElectionTimeout,
    TimerFired,
    WriteIssued,
    WriteDurable,
    WriteFailed,
    OperationFailed,

    Sent(Traffic),
    Delivered(Traffic),
    Lost,
    Duplicated,
    HeldOrReleased,

    BecomesLeader,
    /// A node becomes candidate or pre-candidate.
    Campaigns,
    BecomesFollower,
    /// A new term, a vote, or an applied entry.
    Progress,
    Commit,
    Truncation,
    SnapshotInstalled,
    InitialConfiguration,
    NewConfiguration,
    Recovery,
    /// A node finds neither a term nor a log on its disk.
    EmptyRecovery,
    /// A node stops because of its disk or an invalid snapshot.
    Stop,
    ReadAsked,
    ReadServed,
    ReadRefused,
    CallReturned,
    /// The contents of a write, or the entry or command that a request has become.
    Receipt,
    /// A write without a term and entries. The next record says what it holds.
    EmptyWrite,
    /// A report that only adds to others: the base of a recovered log, the wait for a session, an
    /// assertion that is not broken, or a Raft event as a server has printed it.
    Circumstance,
    /// A report that has no other class.
    Report,

    Stall,
    /// One of the short stalls that come at every visit of a site.
    Drag,
    /// A node goes on after a stall, resets its state machine, or finds what a crash did to its files.
    Resumption,
    Printed,
    FileOperation,
    FileFailure,
    Stack,
    /// A report that says nothing about what its node does.
    Inspection,
}

/// What a message is to a reader.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Traffic {
    Heartbeat,
    /// An acknowledgement, or bytes of TCP: both matter only if they have an effect.
    Acknowledgement,
    /// Entries, or a message of an unknown kind.
    Payload,
    /// An answer to a request for votes, or a refusal of entries.
    Answer,
    /// A request for votes, a snapshot, a leadership transfer, or a message about a read index.
    Control,
    /// An answer to a snapshot, or to a part of one.
    SnapshotAnswer,
    /// A message whose effect a report states anyway.
    Upkeep,
}

impl Class {
    pub(crate) fn of(record: &Record) -> Self {
        match record {
            Record::Marked { .. } => Self::Step,
            Record::Captioned { kind, .. } => Self::of_mark(*kind),
            Record::Declared { .. } => match Directive::of(record) {
                Some(Directive::StepEnded { result: StepResult::Refused { .. }, .. }) => Self::RefusedStep,
                _ => Self::Directive,
            },
            Record::Injected { fault } => Self::of_fault(fault),
            Record::Noted { note, .. } => Self::of_note(note),

            Record::Booted { life: 1, .. } => Self::FirstStart,
            Record::Booted { .. }
            | Record::Crashed { .. }
            | Record::Panicked { .. }
            | Record::Paused { .. }
            | Record::Resumed { .. } => Self::Lifecycle,
            Record::TimerSet { timer: ELECTION, .. } => Self::ElectionTimerSet,
            Record::TimerSet { .. } => Self::TimerSet,
            Record::TimerFired { timer: ELECTION, .. } => Self::ElectionTimeout,
            Record::TimerFired { .. } => Self::TimerFired,
            Record::WriteIssued { .. } => Self::WriteIssued,
            Record::WriteDurable { .. } => Self::WriteDurable,
            Record::WriteFailed { .. } => Self::WriteFailed,
            Record::OperationFailed { .. } => Self::OperationFailed,

            Record::Sent { facts, .. } => Self::Sent(Traffic::of(facts)),
            Record::Delivered { facts, .. } => Self::Delivered(Traffic::of(facts)),
            Record::Dropped { .. } => Self::Lost,
            Record::Duplicated { .. } => Self::Duplicated,
            Record::Held { .. } | Record::Released { .. } => Self::HeldOrReleased,
        }
    }

    const fn of_mark(kind: MarkKind) -> Self {
        match kind {
            MarkKind::Check => Self::Check,
            MarkKind::Liveness
            | MarkKind::LivenessPassed
            | MarkKind::FailedExpectation
            | MarkKind::Waiver => Self::Milestone,
            _ if kind.is_bookkeeping() => Self::SchedulingStep,
            _ => Self::Step,
        }
    }

    pub(crate) const fn of_fault(fault: &Fault) -> Self {
        match fault {
            Fault::Hold { .. }
            | Fault::HoldPending { .. }
            | Fault::Release { .. }
            | Fault::DeliverOne { .. }
            | Fault::DeliverThis { .. }
            | Fault::DeliverAll { .. }
            | Fault::CompleteSync { .. } => Self::SchedulingFault,
            Fault::HealDisk { .. } | Fault::SetClock { clock: ClockChange::Drift { ppm: 0 }, .. } => {
                Self::Repair
            }
            Fault::DropPending { from: None, to: None, kind: None } => Self::Cleanup,
            _ => Self::Fault,
        }
    }

    fn of_note(note: &Note) -> Self {
        match note {
            Note::Role { role: Role::Leader, .. } => Self::BecomesLeader,
            Note::Role { role: Role::Candidate | Role::PreCandidate, .. } => Self::Campaigns,
            Note::Role { role: Role::Follower, .. } => Self::BecomesFollower,
            Note::Term { .. } | Note::Vote { .. } | Note::Apply { .. } => Self::Progress,
            Note::Commit { .. } => Self::Commit,
            Note::Truncate { .. } => Self::Truncation,
            Note::Installed(_) => Self::SnapshotInstalled,
            Note::Members { index: 0, .. } => Self::InitialConfiguration,
            Note::Members { .. } => Self::NewConfiguration,

            Note::Recovered { term: 0, last_index: 0, .. } => Self::EmptyRecovery,
            Note::Recovered { .. } => Self::Recovery,
            Note::StorageFailed { .. } | Note::StorageCorrupt { .. } | Note::InvalidSnapshot { .. } => {
                Self::Stop
            }

            Note::ReadAsked { .. } => Self::ReadAsked,
            Note::ReadReady { .. } => Self::ReadServed,
            Note::ReadRefused { .. } => Self::ReadRefused,
            Note::Return(_) => Self::CallReturned,

            Note::Persist { hard: None, log: None, .. } => Self::EmptyWrite,
            Note::Persist { .. }
            | Note::PersistSnapshot { .. }
            | Note::PersistCompacted { .. }
            | Note::Accepted { .. }
            | Note::Submitted { .. } => Self::Receipt,
            Note::RecoveredBase { .. } | Note::AwaitsSession { .. } => Self::Circumstance,
            Note::Program(note) => Self::of_program_note(note),
            _ => Self::Report,
        }
    }

    const fn of_program_note(note: &ProgramNote) -> Self {
        match note {
            ProgramNote::Stalled(Stall { kind: StallKind::Drag, .. }) => Self::Drag,
            ProgramNote::Stalled(_) => Self::Stall,
            ProgramNote::Continued(_) | ProgramNote::Rewound { .. } | ProgramNote::Unsynced(_) => {
                Self::Resumption
            }
            ProgramNote::Printed(_) => Self::Printed,
            ProgramNote::File(_) => Self::FileOperation,
            ProgramNote::FileFailed(_) => Self::FileFailure,
            ProgramNote::Stack(_) => Self::Stack,
            ProgramNote::Assertion(assertion) if assertion.is_broken() => Self::Report,
            ProgramNote::Assertion(_) | ProgramNote::Event(_) => Self::Circumstance,
            ProgramNote::Kept
            | ProgramNote::Threads(_)
            | ProgramNote::Origin(_)
            | ProgramNote::States(_)
            | ProgramNote::AssertionDeclared { .. }
            | ProgramNote::SystemCalls { .. } => Self::Inspection,
            ProgramNote::Client(ClientNote::Answer(_) | ClientNote::AssertionFailed { .. }) => {
                Self::CallReturned
            }
            ProgramNote::Client(_) | ProgramNote::Exited(_) | ProgramNote::Broke(_) => Self::Report,
        }
    }
}

impl Traffic {
    const fn of(facts: &MessageFacts) -> Self {
        match facts {
            MessageFacts::AppendEntries { entries: 0, .. } => Self::Heartbeat,
            MessageFacts::Tcp(SegmentKind::Reset) => Self::Upkeep,
            MessageFacts::AppendEntriesAccepted { .. } | MessageFacts::Tcp(_) => Self::Acknowledgement,
            MessageFacts::AppendEntries { .. } | MessageFacts::Other { .. } => Self::Payload,
            MessageFacts::RequestVoteResponse { .. }
            | MessageFacts::PreVoteResponse { .. }
            | MessageFacts::AppendEntriesRefused { .. } => Self::Answer,
            MessageFacts::RequestVote { .. }
            | MessageFacts::PreVote { .. }
            | MessageFacts::InstallSnapshot { .. }
            | MessageFacts::TimeoutNow { .. }
            | MessageFacts::ReadIndex { .. }
            | MessageFacts::ReadIndexResponse { .. } => Self::Control,
            MessageFacts::InstallSnapshotResponse { .. } => Self::SnapshotAnswer,
            MessageFacts::Forward { .. }
            | MessageFacts::ClientRequest { .. }
            | MessageFacts::ClientReply { .. } => Self::Upkeep,
        }
    }
}
