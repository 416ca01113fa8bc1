//! Finds the kinds of the marks in an old trace, which has only their texts. No other code may decide by a caption.

use crate::marks::scenario_note;
use seaworthy_checker::record::Record;
use sim_core::record::{FaultKind, MarkKind};

/// How the captions of old traces start. The longest match counts. This table stays as it is when a caption is reworded.
const PREFIXES: &[(&str, MarkKind)] = &[
    ("end: ", MarkKind::Liveness),
    ("live: ", MarkKind::LivenessPassed),
    ("expectation: ", MarkKind::FailedExpectation),
    ("waited until ", MarkKind::Check),
    ("checked that ", MarkKind::Check),
    ("check for ", MarkKind::Check),
    ("outside the fault model: ", MarkKind::Waiver),
    ("waived: ", MarkKind::Waiver),
    ("start an election ", MarkKind::Trigger),
    ("reboot ", MarkKind::Reboot),
    ("tick ", MarkKind::Timers),
    ("hold timers ", MarkKind::Timers),
    ("deliver ", MarkKind::Schedule(FaultKind::Deliver)),
    ("hold the link", MarkKind::Schedule(FaultKind::Hold)),
    ("hold pending ", MarkKind::Schedule(FaultKind::HoldPending)),
    ("crash node", MarkKind::Lifecycle(FaultKind::Crash)),
    ("restart node", MarkKind::Lifecycle(FaultKind::Restart)),
    ("pause node", MarkKind::Lifecycle(FaultKind::Pause)),
    ("resume node", MarkKind::Lifecycle(FaultKind::Resume)),
    ("cut", MarkKind::Fault(FaultKind::Cut)),
    ("join", MarkKind::Fault(FaultKind::Restore)),
    ("isolate", MarkKind::Fault(FaultKind::Isolate)),
    ("reconnect", MarkKind::Fault(FaultKind::Reconnect)),
    ("partition", MarkKind::Fault(FaultKind::Partition)),
    ("heal", MarkKind::Fault(FaultKind::Heal)),
    ("hold", MarkKind::Fault(FaultKind::Hold)),
    ("release", MarkKind::Fault(FaultKind::Release)),
    ("deliver", MarkKind::Fault(FaultKind::Deliver)),
    ("drop pending", MarkKind::Fault(FaultKind::DropPending)),
    ("duplicate pending", MarkKind::Fault(FaultKind::DuplicatePending)),
    ("hold pending", MarkKind::Fault(FaultKind::HoldPending)),
    ("shuffle", MarkKind::Fault(FaultKind::Shuffle)),
    ("drop the messages", MarkKind::Fault(FaultKind::DropAfter)),
    ("stop dropping", MarkKind::Fault(FaultKind::StopDropping)),
    ("clog", MarkKind::Fault(FaultKind::Clog)),
    ("set the quality of", MarkKind::Fault(FaultKind::SetQuality)),
    ("crash", MarkKind::Fault(FaultKind::Crash)),
    ("restart", MarkKind::Fault(FaultKind::Restart)),
    ("pause", MarkKind::Fault(FaultKind::Pause)),
    ("resume", MarkKind::Fault(FaultKind::Resume)),
    ("set the speed of the disk", MarkKind::Fault(FaultKind::SetDisk)),
    ("hold writes", MarkKind::Fault(FaultKind::StallDisk)),
    ("release writes", MarkKind::Fault(FaultKind::UnstallDisk)),
    ("complete write", MarkKind::Fault(FaultKind::CompleteSync)),
    ("fail write", MarkKind::Fault(FaultKind::FailWrite)),
    ("limit the disk", MarkKind::Fault(FaultKind::LimitDisk)),
    ("rot a byte", MarkKind::Fault(FaultKind::FlipBits)),
    ("misdirect write", MarkKind::Fault(FaultKind::Misdirect)),
    ("lie about fsync", MarkKind::Fault(FaultKind::SetHonesty)),
    ("wipe the disk", MarkKind::Fault(FaultKind::WipeDisk)),
    ("set crash mode", MarkKind::Fault(FaultKind::SetCrashMode)),
    ("redirect", MarkKind::Fault(FaultKind::Redirect)),
    ("fail read", MarkKind::Fault(FaultKind::FailRead)),
    ("lose file", MarkKind::Fault(FaultKind::LoseFile)),
    ("disarm crash", MarkKind::Fault(FaultKind::DisarmCrash)),
    ("heal the disk", MarkKind::Fault(FaultKind::HealDisk)),
    ("set clock", MarkKind::Fault(FaultKind::SetClock)),
];

/// Gives a mark from a trace of schema version 2 the kind that its text implies.
///
/// Leaves other records as they are, and also the `notes` of the trace's scenario.
pub fn upgrade_old_mark(record: &mut Record, notes: &[String]) {
    if scenario_note(record, notes).is_some() {
        return;
    }

    if let Record::Marked { text } = record
        && let Some(kind) = kind_of(text)
    {
        let text = core::mem::take(text);
        *record = Record::Captioned { kind, text };
    }
}

/// Returns the kind that an old caption implies, if any.
pub(crate) fn kind_of(text: &str) -> Option<MarkKind> {
    if text.starts_with("restart ") && text.contains(" with ") {
        return Some(MarkKind::RestartWithChanges);
    }

    let matches = PREFIXES.iter().filter(|(prefix, _)| text.starts_with(prefix));
    match matches.max_by_key(|(prefix, _)| prefix.len()) {
        // The oldest traces have arrows for links.
        Some(("hold", _)) if text.contains('→') => Some(MarkKind::Schedule(FaultKind::Hold)),
        Some((_, kind)) => Some(*kind),
        None => text.contains(" calls ").then_some(MarkKind::Call),
    }
}
