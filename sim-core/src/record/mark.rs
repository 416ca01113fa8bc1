//! The kinds of mark, which say what a step of a test does. They fit any protocol, and are not part of the
//! digest.

use crate::{Fault, Record};

/// What a mark stands for. Observers decide by this, so that any caption can be reworded.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
#[non_exhaustive]
pub enum MarkKind {
    /// A text of the user, as in every [`Record::Marked`].
    #[default]
    Note,
    /// A step that has no other kind.
    Action,
    /// A step that injects faults of this kind. Its caption describes them.
    Fault(FaultKind),
    /// A step that only crashes, restarts, pauses or resumes processes, with faults of this kind.
    Lifecycle(FaultKind),
    /// A step that crashes processes and restarts them at once.
    Reboot,
    /// A step that restarts processes with other options or another version, which only its caption shows.
    RestartWithChanges,
    /// A step that only holds or delivers messages, with faults of this kind.
    Schedule(FaultKind),
    /// A step that only holds or fires timers.
    Timers,
    /// A step that makes a process start what it would otherwise start after a timeout.
    Trigger,
    /// A step that makes a client call an operation.
    Call,
    /// A step that only waits for a condition or checks it.
    Check,
    /// A fault that the protocol need not survive, or a violation that such a fault excuses.
    Waiver,
    /// An action of the liveness check. The first one begins the check.
    Liveness,
    /// The end of a liveness check that has passed.
    LivenessPassed,
    /// An expectation of a step that was not met.
    FailedExpectation,
    /// Any other failure that ends the run.
    Failure,
}

impl MarkKind {
    /// Returns whether the step only holds messages or timers, or lets them go on, so that its effects
    /// describe it.
    #[must_use]
    pub const fn is_bookkeeping(self) -> bool {
        matches!(self, Self::Schedule(_) | Self::Timers)
    }

    /// Returns whether the caption of the step describes a fault that follows it.
    #[must_use]
    pub fn describes(self, fault: &Fault) -> bool {
        match self {
            Self::Fault(kind) | Self::Lifecycle(kind) | Self::Schedule(kind) => kind == fault.kind(),
            Self::RestartWithChanges => fault.kind() == FaultKind::Restart,
            _ => false,
        }
    }
}

impl<F, N> Record<F, N> {
    /// Returns the kind and the text of a mark, or `None` for any other record.
    #[must_use]
    pub fn mark(&self) -> Option<(MarkKind, &str)> {
        match self {
            Self::Marked { text } => Some((MarkKind::Note, text)),
            Self::Captioned { kind, text } => Some((*kind, text)),
            _ => None,
        }
    }

    /// Returns the kind of a mark, or `None` for any other record.
    #[must_use]
    pub fn mark_kind(&self) -> Option<MarkKind> {
        self.mark().map(|(kind, _)| kind)
    }
}

/// Writes every mark as `marked`, with a `kind` unless it is a note: scripts find all marks by that name.
#[cfg(feature = "serde")]
impl<F: serde::Serialize, N: serde::Serialize> serde::Serialize for Record<F, N> {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        // `remote = "Self"` derives this function, and the one below, without the trait.
        Self::serialize(self, serializer)
    }
}

#[cfg(feature = "serde")]
impl<'de, F: serde::Deserialize<'de>, N: serde::Deserialize<'de>> serde::Deserialize<'de> for Record<F, N> {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Ok(match Self::deserialize(deserializer)? {
            Self::Captioned { kind: MarkKind::Note, text } => Self::Marked { text },
            record => record,
        })
    }
}

/// The kinds of [`Fault`]. All deliveries share one kind, as do all crashes and all failed writes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
#[non_exhaustive]
#[expect(missing_docs, reason = "each variant is named after its faults")]
pub enum FaultKind {
    Cut,
    Restore,
    Isolate,
    Reconnect,
    Partition,
    Heal,
    Hold,
    Release,
    Deliver,
    DropPending,
    DuplicatePending,
    HoldPending,
    Shuffle,
    DropAfter,
    StopDropping,
    Clog,
    SetQuality,
    Crash,
    Restart,
    Pause,
    Resume,
    SetDisk,
    StallDisk,
    UnstallDisk,
    CompleteSync,
    FailWrite,
    LimitDisk,
    FlipBits,
    Misdirect,
    SetHonesty,
    WipeDisk,
    SetCrashMode,
    Redirect,
    FailRead,
    LoseFile,
    DisarmCrash,
    HealDisk,
    SetClock,
    Kill,
    ResetConnections,
}

impl Fault {
    /// Returns the kind of this fault.
    #[must_use]
    pub const fn kind(&self) -> FaultKind {
        match self {
            Self::Cut { .. } => FaultKind::Cut,
            Self::Restore { .. } => FaultKind::Restore,
            Self::Isolate { .. } => FaultKind::Isolate,
            Self::Reconnect { .. } => FaultKind::Reconnect,
            Self::Partition { .. } => FaultKind::Partition,
            Self::Heal => FaultKind::Heal,
            Self::Hold { .. } => FaultKind::Hold,
            Self::Release { .. } => FaultKind::Release,
            Self::DeliverOne { .. } | Self::DeliverThis { .. } | Self::DeliverAll { .. } => {
                FaultKind::Deliver
            }
            Self::DropPending { .. } => FaultKind::DropPending,
            Self::DuplicatePending { .. } => FaultKind::DuplicatePending,
            Self::HoldPending { .. } => FaultKind::HoldPending,
            Self::Shuffle { .. } => FaultKind::Shuffle,
            Self::DropAfter { .. } => FaultKind::DropAfter,
            Self::StopDropping { .. } => FaultKind::StopDropping,
            Self::Clog { .. } => FaultKind::Clog,
            Self::ResetConnections { .. } => FaultKind::ResetConnections,
            Self::SetQuality { .. } => FaultKind::SetQuality,
            Self::Crash { .. }
            | Self::CrashAt { .. }
            | Self::CrashAtComing { .. }
            | Self::KeepAtCrash { .. } => FaultKind::Crash,
            Self::Kill { .. } | Self::KillInstead { .. } => FaultKind::Kill,
            Self::Restart { .. } => FaultKind::Restart,
            Self::Pause { .. } => FaultKind::Pause,
            Self::Resume { .. } => FaultKind::Resume,
            Self::SetDisk { .. } => FaultKind::SetDisk,
            Self::StallDisk { .. } => FaultKind::StallDisk,
            Self::UnstallDisk { .. } => FaultKind::UnstallDisk,
            Self::CompleteSync { .. } => FaultKind::CompleteSync,
            Self::FailOperation { .. } | Self::FailSync { .. } => FaultKind::FailWrite,
            Self::LimitDisk { .. } => FaultKind::LimitDisk,
            Self::FlipBits { .. } => FaultKind::FlipBits,
            Self::Misdirect { .. } => FaultKind::Misdirect,
            Self::SetHonesty { .. } => FaultKind::SetHonesty,
            Self::WipeDisk { .. } => FaultKind::WipeDisk,
            Self::SetCrashMode { .. } => FaultKind::SetCrashMode,
            Self::Redirect { .. } => FaultKind::Redirect,
            Self::FailRead { .. } => FaultKind::FailRead,
            Self::LoseFile { .. } => FaultKind::LoseFile,
            Self::DisarmCrash { .. } => FaultKind::DisarmCrash,
            Self::HealDisk { .. } => FaultKind::HealDisk,
            Self::SetClock { .. } => FaultKind::SetClock,
        }
    }
}

/// Returns whether a text is one of the `notes` of a scenario, with any number for `{round}`.
#[must_use]
pub fn is_note(text: &str, notes: &[String]) -> bool {
    notes.iter().any(|note| {
        let Some((before, _)) = note.split_once("{round}") else { return note == text };
        let Some(rest) = text.strip_prefix(before) else { return false };
        let round = &rest[..rest.find(|c: char| !c.is_ascii_digit()).unwrap_or(rest.len())];
        !round.is_empty() && note.replace("{round}", round) == text
    })
}
