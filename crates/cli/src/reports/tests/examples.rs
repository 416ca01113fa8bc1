//! The warnings that the built-in node never causes. A test in `src/testing/warnings.rs` uses them too.

use seaworthy_outcome::WarningFacts;
use seaworthy_record::violation::{Facts, Violation};
use sim_core::{ProcessId, Stamp, VirtualTime};

/// Returns a warning of each kind, and words that each of its sentences contains.
pub(super) fn examples() -> [(WarningFacts, &'static str); 9] {
    let node = ProcessId(1);
    let facts = Facts::StepImpossible { reason: "harmless".into() };
    let violation = Box::new(Violation::of(facts, Stamp { number: 1, at: VirtualTime::ZERO }, None));

    [
        (WarningFacts::Note { violation }, "(legal"),
        (WarningFacts::MissedStall { node, point: "before Lock".into() }, "its stall before Lock"),
        (WarningFacts::RulesOff { because: "it hides".into() }, "not checked: it hides"),
        (WarningFacts::OpaqueEntries, "log_matching and"),
        (WarningFacts::ServerProblem { what: "no Put succeeded".into() }, "no Put succeeded"),
        (WarningFacts::OpenCall { node, call: "Apply".into() }, "Apply had not returned on node 1"),
        (WarningFacts::ExcusedExit { what: "it panicked".into() }, "excused: it panicked"),
        (
            WarningFacts::UnsupportedCall { call: "io_uring_setup".into() },
            "unsupported system calls: io_uring_setup",
        ),
        (WarningFacts::NotChecked { because: "it hides its votes".into() }, "because it hides its votes"),
    ]
}
