//! The warnings that the built-in node never causes. A test in `src/testing/warnings.rs` uses them too.

use seaworthy_outcome::CaveatFacts;
use seaworthy_record::violation::{Facts, Violation};
use sim_core::{ProcessId, Stamp, VirtualTime};

/// Returns a warning of each kind, and words that each of its sentences contains.
pub(super) fn examples() -> [(CaveatFacts, &'static str); 9] {
    let node = ProcessId(1);
    let facts = Facts::StepImpossible { reason: "harmless".into() };
    let violation = Box::new(Violation::of(facts, Stamp { number: 1, at: VirtualTime::ZERO }, None));

    [
        (CaveatFacts::Note { violation }, "(legal"),
        (CaveatFacts::MissedStall { node, point: "before Lock".into() }, "its stall before Lock"),
        (CaveatFacts::RulesOff { because: "it hides".into() }, "not checked: it hides"),
        (CaveatFacts::OpaqueEntries, "log_matching and"),
        (CaveatFacts::ServerProblem { what: "no Put succeeded".into() }, "no Put succeeded"),
        (CaveatFacts::OpenCall { node, call: "Apply".into() }, "Apply had not returned on node 1"),
        (CaveatFacts::ExcusedExit { what: "it panicked".into() }, "excused: it panicked"),
        (
            CaveatFacts::UnsupportedCall { call: "io_uring_setup".into() },
            "unsupported system calls: io_uring_setup",
        ),
        (CaveatFacts::NotChecked { because: "it hides its votes".into() }, "because it hides its votes"),
    ]
}
