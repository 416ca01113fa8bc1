//! The kind of the mark that each step leaves in the records.

use seaworthy_scenario::Step;
use sim_core::record::{FaultKind, MarkKind};

/// Returns the kind of a step's mark. Views show an `Action` with its caption, and the table adds each of its
/// faults.
pub(super) const fn mark_kind(step: &Step) -> MarkKind {
    match step {
        Step::Note(_) => MarkKind::Note,
        Step::Call(_) => MarkKind::Call,
        Step::Campaign(_) => MarkKind::Trigger,

        Step::HoldTimers(_) | Step::Tick(_) => MarkKind::Timers,
        Step::Deliver(_) | Step::DeliverOne(_) => MarkKind::Schedule(FaultKind::Deliver),
        Step::Hold(_) => MarkKind::Schedule(FaultKind::Hold),
        Step::HoldPending(_) => MarkKind::Schedule(FaultKind::HoldPending),

        Step::Crash(_) => MarkKind::Lifecycle(FaultKind::Crash),
        Step::Restart(_) => MarkKind::Lifecycle(FaultKind::Restart),
        Step::Pause(_) => MarkKind::Lifecycle(FaultKind::Pause),
        Step::Resume(_) => MarkKind::Lifecycle(FaultKind::Resume),
        Step::Reboot(_) => MarkKind::Reboot,
        Step::RestartWith(_) => MarkKind::RestartWithChanges,
        Step::Kill(_) => MarkKind::Lifecycle(FaultKind::Kill),
        Step::KillAt(_) => MarkKind::Fault(FaultKind::Kill),
        Step::CrashAt(_) => MarkKind::Fault(FaultKind::Crash),
        Step::SetCrashMode(_) => MarkKind::Fault(FaultKind::SetCrashMode),
        Step::SetClock(_) => MarkKind::Fault(FaultKind::SetClock),

        Step::Isolate(_) => MarkKind::Fault(FaultKind::Isolate),
        Step::Reconnect(_) => MarkKind::Fault(FaultKind::Reconnect),
        Step::Cut(_) => MarkKind::Fault(FaultKind::Cut),
        Step::Join(_) => MarkKind::Fault(FaultKind::Restore),
        Step::Partition(_) => MarkKind::Fault(FaultKind::Partition),
        Step::Heal => MarkKind::Fault(FaultKind::Heal),
        Step::Clog(_) => MarkKind::Fault(FaultKind::Clog),
        Step::ResetConnections(_) => MarkKind::Fault(FaultKind::ResetConnections),
        Step::SetLink(_) => MarkKind::Fault(FaultKind::SetQuality),
        Step::Redirect(_) => MarkKind::Fault(FaultKind::Redirect),
        Step::Release(_) => MarkKind::Fault(FaultKind::Release),
        Step::DropPending(_) => MarkKind::Fault(FaultKind::DropPending),
        Step::DuplicatePending(_) => MarkKind::Fault(FaultKind::DuplicatePending),
        Step::Shuffle(_) => MarkKind::Fault(FaultKind::Shuffle),
        Step::DropAfter(_) => MarkKind::Fault(FaultKind::DropAfter),
        Step::StopDropping(_) => MarkKind::Fault(FaultKind::StopDropping),

        Step::HoldWrites(_) => MarkKind::Fault(FaultKind::StallDisk),
        Step::CompleteWrite(_) => MarkKind::Fault(FaultKind::CompleteSync),
        Step::ReleaseWrites(_) => MarkKind::Fault(FaultKind::UnstallDisk),
        Step::FailWrite(_) => MarkKind::Fault(FaultKind::FailWrite),
        Step::FailRead(_) => MarkKind::Fault(FaultKind::FailRead),
        Step::LoseFile(_) => MarkKind::Fault(FaultKind::LoseFile),
        Step::Rot(_) => MarkKind::Fault(FaultKind::FlipBits),
        Step::MisdirectWrite(_) => MarkKind::Fault(FaultKind::Misdirect),
        Step::LieAboutFsync(_) => MarkKind::Fault(FaultKind::SetHonesty),
        Step::Wipe(_) => MarkKind::Fault(FaultKind::WipeDisk),

        _ => MarkKind::Action,
    }
}
