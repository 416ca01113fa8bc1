//! The result of a run: its verdict, its statistics, and what a pass does not show.
//!
//! `seaworthy-runner` fills these types and re-exports them. They are data and sentences that are made once
//! for each run, so this crate is not optimised. It must not know the simulation or a node.
//!
//! | module | contents |
//! |---|---|
//! | `outcome/` | [`Outcome`] and its [`Verdict`] |
//! | `caveat/` | what a pass does not show, and its sentences |
//! | `sum/` | the warnings of many runs |
//! | `idle/` | steps that did not do what they say, and those that the file alone shows |
//! | `stats/` | what happened in a run; the runner's `observers/stats/` counts it |
//! | `stats/server/` | the faults, calls and steps of server runs |
//! | `audit/` | the system calls and the binaries of native programs |
//!
//! To add a kind of warning, add its row in `caveat/kind.rs`, its class in `caveat/class.rs`, its key in
//! `sum/mod.rs` and its sentence in `caveat/print.rs`. Then add an example in `tests/it/caveats/forms.rs`,
//! and its row in `docs/checks.md`.

mod audit;
mod caveat;
mod idle;
mod outcome;
mod stats;
mod sum;

pub use audit::{CallDifference, CallLog, LoadedFile, LoadedFiles, SystemCall};
pub use caveat::{
    Caveat, CaveatFacts, CaveatKind, CaveatLine, Class, ServerWarning, Severity, Tolerance, WarningKind,
    gather, some_names,
};
pub use idle::{IdleReason, IdleStep, refusal_reason};
pub use outcome::{Outcome, Verdict};
pub use stats::{Activity, AssertionCounts, CallCounts, LogExcerpt, PowerLosses, ServerObserver, ServerRun};
pub use stats::{DISK_FAULTS, Estimate, Latencies, RunStats, ServiceFigures, Situations, add_counts};
pub use sum::{AlwaysIdle, Caveats, ExampleRun, IdleRuns, KindCounts, StepEffects};
