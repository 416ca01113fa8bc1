//! The result of a run: its verdict, its statistics, and what a pass does not show.
//!
//! `seaworthy-runner` fills these types. They are data and sentences that are made once
//! for each run, so this crate is not optimised. It must not know the simulation or a node.
//!
//! | module | contents |
//! |---|---|
//! | `outcome/` | [`Outcome`] and its [`Verdict`] |
//! | `warning/` | what a pass does not show, and its sentences |
//! | `sum/` | the warnings of many runs |
//! | `idle/` | steps that did not do what they say, and those that the file alone shows |
//! | `stats/` | what happened in a run; the runner's `observers/stats/` counts it |
//! | `stats/server/` | the faults, calls and steps of server runs |
//! | `audit/` | the system calls and the binaries of native programs |
//!
//! To add a kind of warning, add its row in `warning/kind.rs`, its class in `warning/class.rs`, its key in
//! `sum/mod.rs` and its sentence in `warning/print.rs`. Then add an example in `tests/it/warnings/forms.rs`,
//! and its row in `docs/checks.md`.

mod audit;
mod idle;
mod outcome;
mod stats;
mod sum;
mod warning;

pub use audit::{CallDifference, CallLog, LoadedFile, LoadedFiles, SystemCall};
pub use idle::{IdleReason, IdleStep, refusal_reason};
pub use outcome::{Outcome, Verdict};
pub use stats::{Activity, AssertionCounts, CallCounts, LogExcerpt, PowerLosses, ServerObserver, ServerRun};
pub use stats::{DISK_FAULTS, Estimate, Latencies, RunStats, ServiceFigures, Situations, add_counts};
pub use sum::{AlwaysIdle, ExampleRun, IdleRuns, KindCounts, StepEffects, WarningSum};
pub use warning::{
    Class, RunWarning, RunWarningKind, ServerWarning, Severity, Tolerance, WarningFacts, WarningKind,
    WarningLine, gather, some_names,
};
