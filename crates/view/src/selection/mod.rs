//! Decides for the views of events what a record is and whether it counts. Reads no caption and no other
//! text.
//!
//! `class.rs` gives each record a [`Class`], and [`levels`] says how much of each class each view shows. A
//! view words what it gets, and drops only what its other rows or words already say. `diagram.rs` and
//! `table.rs` apply the levels that depend on nearby records.

mod class;
pub(crate) mod diagram;
pub(crate) mod routine_messages;
pub(crate) mod table;

pub(crate) use class::Class;

use class::Traffic;
use diagram::InDiagram;
use seaworthy_record::record::timers::HEARTBEAT;
use seaworthy_record::record::{Note, Record};
use table::InTable;

/// How much a row of the overview matters. Lower ranks are left out first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Rank {
    /// A step that only waits or checks.
    Check,
    /// Any other step that is no fault.
    Step,
    /// The start of an election, a truncation, a snapshot, most stalls.
    Minor,
    /// A new leader, a fault, a commit, or one of the last events before the violation.
    Major,
}

impl Rank {
    pub(crate) const ALL: [Self; 4] = [Self::Check, Self::Step, Self::Minor, Self::Major];
}

/// How much an event says about a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Weight {
    /// It only passes messages on.
    Slight,
    /// It changes a log, a role or a call.
    Medium,
    /// It is a step, a fault, a new leader or a loss of entries.
    Great,
    /// The violation is about it.
    Decisive,
}

/// How much each view shows of a record. `None` leaves it out.
pub(crate) struct Levels {
    pub(crate) overview: Option<Rank>,
    /// SVG, Mermaid, and the last events of the overview.
    diagram: InDiagram,
    /// The folded table.
    table: InTable,
    /// Explanations, in a terminal and in the HTML report, and the debugger.
    pub(crate) narration: Option<Weight>,
}

/// Returns how much each view shows of a record.
#[rustfmt::skip]
pub(crate) fn levels(record: &Record) -> Levels {
    use {Class::*, Traffic::*, Weight::*};
    use {InDiagram as D, InTable as T, Rank as R};

    let (overview, diagram, table, narration) = match Class::of(record) {
        Step                                   => (Some(R::Step),  D::Always,   T::Always,    Some(Great)),
        Check                                  => (Some(R::Check), D::Always,   T::Always,    Some(Medium)),
        Milestone                              => (Some(R::Major), D::Always,   T::Always,    Some(Great)),
        SchedulingStep                         => (None,           D::Never,    T::Always,    None),
        RefusedStep                            => (Some(R::Step),  D::Never,    T::Never,     None),
        Directive | Inspection                 => (None,           D::Never,    T::Never,     None),

        Fault | Repair                         => (Some(R::Major), D::Never,    T::Always,    None),
        SchedulingFault | Cleanup              => (None,           D::Never,    T::Always,    None),

        FirstStart                             => (Some(R::Major), D::Unseen,   T::Always,    Some(Great)),
        Lifecycle                              => (Some(R::Major), D::Always,   T::Always,    Some(Great)),
        ElectionTimerSet                       => (None,           D::Never,    T::Along,     None),
        TimerSet | WriteIssued                 => (None,           D::Never,    T::Never,     None),
        ElectionTimeout                        => (None,           D::Unseen,   T::Always,    Some(Slight)),
        TimerFired                             => (None,           D::Unseen,   T::Along,     Some(Slight)),
        WriteDurable                           => (None,           D::Unseen,   T::Never,     Some(Slight)),
        WriteFailed                            => (None,           D::Always,   T::Always,    Some(Great)),
        OperationFailed                        => (None,           D::Never,    T::Always,    None),

        Sent(Control | Answer)                 => (None,           D::Never,    T::Always,    Some(Slight)),
        Sent(SnapshotAnswer)                   => (None,           D::Never,    T::Always,    Some(Slight)),
        Sent(Heartbeat | Payload)              => (None,           D::Never,    T::IfNew,     Some(Slight)),
        Sent(Acknowledgement | Upkeep)         => (None,           D::Never,    T::Never,     Some(Slight)),
        Delivered(Answer)                      => (None,           D::Always,   T::IfAwaited, Some(Slight)),
        Delivered(Control | SnapshotAnswer)    => (None,           D::Always,   T::Always,    Some(Slight)),
        Delivered(Payload | Upkeep)            => (None,           D::Always,   T::Along,     Some(Slight)),
        Delivered(Heartbeat | Acknowledgement) => (None,           D::IfEffect, T::Along,     Some(Slight)),
        Lost                                   => (None,           D::Always,   T::IfNew,     None),
        Duplicated | HeldOrReleased            => (None,           D::Never,    T::IfNew,     None),

        BecomesLeader                          => (Some(R::Major), D::Effect,   T::Always,    Some(Great)),
        Campaigns                              => (Some(R::Minor), D::Effect,   T::Always,    Some(Medium)),
        BecomesFollower                        => (Some(R::Major), D::Never,    T::Always,    Some(Medium)),
        Progress                               => (None,           D::Effect,   T::Always,    Some(Slight)),
        Commit | NewConfiguration | Stop       => (Some(R::Major), D::Effect,   T::Always,    Some(Medium)),
        Truncation | SnapshotInstalled         => (Some(R::Minor), D::Effect,   T::Always,    Some(Great)),
        Recovery                               => (None,           D::Effect,   T::Along,     Some(Great)),
        InitialConfiguration | EmptyRecovery   => (None,           D::Never,    T::Never,     Some(Great)),
        ReadAsked | ReadServed | ReadRefused   => (None,           D::Effect,   T::Always,    Some(Medium)),
        CallReturned                           => (Some(R::Step),  D::Effect,   T::Always,    Some(Medium)),
        Receipt                                => (None,           D::Never,    T::Never,     Some(Medium)),
        EmptyWrite                             => (None,           D::Never,    T::Never,     None),
        Circumstance                           => (None,           D::Never,    T::Along,     Some(Medium)),
        Report                                 => (None,           D::Effect,   T::Always,    Some(Medium)),

        Stall                                  => (Some(R::Minor), D::Always,   T::Always,    Some(Medium)),
        Drag                                   => (None,           D::Never,    T::Along,     Some(Slight)),
        Resumption                             => (None,           D::Effect,   T::Always,    Some(Slight)),
        Printed | Stack                        => (None,           D::Never,    T::Always,    Some(Slight)),
        FileOperation | FileFailure            => (None,           D::Never,    T::Always,    Some(Slight)),
    };

    Levels { overview, diagram, table, narration }
}

impl Class {
    /// Returns whether it only carries out a step, or only serves the checks. The HTML report skips it.
    pub(crate) const fn is_bookkeeping(self) -> bool {
        matches!(
            self,
            Self::SchedulingStep
                | Self::SchedulingFault
                | Self::Repair
                | Self::HeldOrReleased
                | Self::WriteIssued
                | Self::Directive
                | Self::RefusedStep
                | Self::Inspection
        )
    }

    /// Returns whether ShiViz shows it: what a process does, but not the fate of its messages.
    pub(crate) const fn is_action(self) -> bool {
        !matches!(
            self,
            Self::Lost
                | Self::Duplicated
                | Self::HeldOrReleased
                | Self::ElectionTimerSet
                | Self::TimerSet
                | Self::WriteIssued
                | Self::Inspection
        )
    }

    /// Returns whether an explanation has it among its events.
    pub(crate) const fn is_explained(self, is_verbose: bool) -> bool {
        match self {
            Self::Printed | Self::FileOperation => is_verbose,
            // The finding has the stack.
            Self::Stack => false,
            _ => true,
        }
    }
}

/// Returns whether a record is the beginning of a stall.
pub(crate) fn is_stall(record: &Record) -> bool {
    Class::of(record) == Class::Stall
}

/// Returns whether a record is a heartbeat, its timer, or an acknowledgement.
pub(crate) fn is_routine(record: &Record) -> bool {
    match Class::of(record) {
        Class::Sent(traffic) | Class::Delivered(traffic) => {
            matches!(traffic, Traffic::Heartbeat | Traffic::Acknowledgement)
        }
        _ => matches!(record, Record::TimerFired { timer: HEARTBEAT, .. }),
    }
}

/// Returns whether a record is a timer of one of the first `nodes` processes. If nodes run their own timers,
/// most of these records have no effect.
pub(crate) const fn is_timer_of_node(record: &Record, nodes: u16) -> bool {
    match record {
        Record::TimerSet { process, .. } | Record::TimerFired { process, .. } => process.0 < nodes,
        _ => false,
    }
}

/// Returns the term of a new role or a vote. The same event need not report that term again.
pub(crate) const fn implied_term(note: &Note) -> Option<u64> {
    match note {
        Note::Role { term, .. } | Note::Vote { term, .. } => Some(*term),
        _ => None,
    }
}
