//! Turns a trace of version 2 into one of today's version. Its marks have only texts, which imply their
//! kinds. No other code may decide by a caption.
//!
//! | case | file in `tests/promises/stored/traces` |
//! |---|---|
//! | a caption | `failed_step_v7.ndjson` |
//! | a note of the scenario, which stays one | `marks_v30.ndjson` |
//! | a trace without a scenario, whose marks stay as they are | `every_record_v7.ndjson` |
//! | a link with an arrow, a restart with changes, a call, a note that reads like a caption | `captions_v7.ndjson` |

use crate::record::{FaultKind, MarkKind, Record, is_note};
use crate::trace::Header;
use serde_json::Value;

/// The oldest version that is read. It has no [`Record::Captioned`].
pub(super) const OLDEST_VERSION: u32 = 2;

/// How old captions start. The longest match counts. This table stays as it is when a caption is reworded.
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

/// Gives the marks of one old trace their kinds.
#[derive(Clone, Debug, Default)]
pub struct OldMarks {
    /// The notes of the trace's scenario, which stay notes whatever they say.
    notes: Vec<String>,
}

impl OldMarks {
    /// Returns `None` if the marks of the trace have kinds, or if no scenario has made them.
    #[must_use]
    pub fn of(header: &Header) -> Option<Self> {
        if header.schema_version > OLDEST_VERSION {
            return None;
        }

        let mut marks = Self::default();
        marks.collect_notes(header.about.get("scenario")?);
        Some(marks)
    }

    fn collect_notes(&mut self, value: &Value) {
        if let Some(note) = value["note"].as_str() {
            self.notes.push(note.to_string());
        }

        let items = value.as_array().into_iter().flatten();
        let fields = value.as_object().into_iter().flat_map(|fields| fields.values());
        for child in items.chain(fields) {
            self.collect_notes(child);
        }
    }

    /// Gives a mark the kind that its text implies. Leaves notes and other records as they are.
    pub fn upgrade<F, N>(&self, record: &mut Record<F, N>) {
        if let Record::Marked { text } = record
            && let Some(kind) = kind_of(text)
            && !is_note(text, &self.notes)
        {
            let text = core::mem::take(text);
            *record = Record::Captioned { kind, text };
        }
    }
}

/// Returns the kind that an old caption implies, if any.
fn kind_of(text: &str) -> Option<MarkKind> {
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
