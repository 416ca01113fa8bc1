//! The words for the death of a process.

use super::migrate;
use super::quotes::{FATAL_LINE, first_line};
use sim_core::DeathKind;

/// The tense of a verb.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Tense {
    /// "panics"
    Present,
    /// "panicked"
    Past,
}

/// Returns the label that begins the message of a death, and the words that replace it in each [`Tense`].
/// `None` if reports call such a death a panic.
const fn death_words(kind: DeathKind) -> Option<(&'static str, [&'static str; 2])> {
    Some(match kind {
        DeathKind::Fatal => ("fatal error: ", ["dies of a fatal error: ", "died of a fatal error: "]),
        DeathKind::Exit => ("exit with status ", ["exits with status ", "exited with status "]),
        DeathKind::Hang => (
            "endless or busy loop: ",
            ["hangs in an endless or busy loop: ", "hung in an endless or busy loop: "],
        ),
        DeathKind::OutOfMemory => ("out of memory: ", ["runs out of memory: ", "ran out of memory: "]),
        DeathKind::Unsupported => ("", ["cannot be simulated: ", "could not be simulated: "]),
        DeathKind::FailedTester => {
            ("panic: the tester ", ["fails the lab's tester, which ", "failed the lab's tester, which "])
        }
        DeathKind::Postcondition => {
            ("postcondition: ", ["breaks a postcondition: ", "broke a postcondition: "])
        }
        _ => return None,
    })
}

/// Returns whether reports call such a death a panic.
pub(super) const fn is_panic(kind: DeathKind) -> bool {
    death_words(kind).is_none()
}

/// Says how a process dies, after its name. `kind` is `None` for a death in an older file.
#[must_use]
pub fn death_phrase(kind: Option<DeathKind>, message: &str, tense: Tense) -> String {
    let kind = kind.unwrap_or_else(|| migrate::death_kind(message));
    let (label, verbs) = death_words(kind).unwrap_or(("panic: ", ["panics: ", "panicked: "]));
    let detail = message.strip_prefix(label).unwrap_or(message);
    let verb = verbs[tense as usize];

    match detail.split_once(FATAL_LINE) {
        // The other lines that the message quotes are no reason: a banner, or the end of a stack.
        Some((before, line)) if kind == DeathKind::Exit => {
            let status = before.split([':', ',']).next().unwrap_or_default();
            format!("{verb}{status}: {line}")
        }
        // A logger panics with its message, and logs the error too.
        Some((before, line)) if line.contains(first_line(before)) => [verb, line].concat(),
        _ => [verb, detail].concat(),
    }
}

impl From<&sim_core::PanicReport> for super::Facts {
    fn from(report: &sim_core::PanicReport) -> Self {
        Self::Panicked { message: report.message.clone(), location: report.place.clone(), death: report.kind }
    }
}
