//! Ends a program that has failed, and decides whether its run still has a verdict.
//!
//! A panic of a node is a violation. A limit of the simulator is not: the run then has no verdict.
//!
//! A program dies only through [`die`]. Any other panic in a server or client process is our bug, and
//! `ending/verdict.rs` raises it again.

use super::{Fx, Notebook};
use seaworthy_record::record::ProgramNote;
use seaworthy_record::violation::{CALLED_FROM, UNKNOWN_LOCATION, Violation};
use sim_core::program::Death;
use sim_core::{DeathKind, PanicReport};

/// Ends the process with a panic in the program's code.
pub fn die(death: Death, fx: Fx<'_, '_>) -> ! {
    if death.kind == DeathKind::Unsupported {
        leave_without_verdict(&death, fx);
    }

    let report = panic_report(&death);
    if !death.stack.is_empty() {
        fx.note(ProgramNote::Stack(death.stack).into());
    }
    fx.notebook::<Notebook>().deaths.insert(report.message.clone());
    fx.keep_machine_running();
    std::panic::resume_unwind(Box::new(report))
}

/// Returns what the records say about a death.
#[must_use]
pub fn panic_report(Death { kind, message, stack }: &Death) -> PanicReport {
    let place = match &stack[..] {
        [] => UNKNOWN_LOCATION.to_string(),
        [callee, caller, ..] if *kind != DeathKind::Exit && callee.is_stripped() && !caller.is_stripped() => {
            format!("{callee}{CALLED_FROM}{caller}")
        }
        [first, ..] => first.to_string(),
    };
    PanicReport { message: message.clone(), place, kind: Some(*kind) }
}

/// Lets the run end without a verdict, because of this death of the current process.
pub fn leave_without_verdict(Death { message, stack, .. }: &Death, fx: Fx<'_, '_>) {
    let what = stack.first().map_or_else(|| message.clone(), |place| format!("{message} (at {place})"));
    let id = fx.id();
    fx.notebook::<Notebook>().leave_without_verdict(id, what);
}

/// Returns the death of a program that has broken the protocol of its engine.
#[must_use]
pub fn invalid_action(what: &str) -> Death {
    let message = format!("invalid action: {what}");
    Death { kind: DeathKind::InvalidAction, message, stack: Vec::new() }
}

/// Ends the process because the program has broken the protocol of its engine.
pub fn invalid(what: &str, fx: Fx<'_, '_>) -> ! {
    die(invalid_action(what), fx)
}

/// Ends the run without a verdict, because the program needs more than the simulator offers.
pub fn beyond_limit(what: &str, fx: Fx<'_, '_>) -> ! {
    die(Death { kind: DeathKind::Unsupported, message: what.into(), stack: Vec::new() }, fx)
}

/// Returns whether a program has run until it reached its limit of time or memory, which takes long.
#[must_use]
pub fn has_run_away(violation: &Violation) -> bool {
    matches!(violation.death_kind(), Some(DeathKind::Hang | DeathKind::OutOfMemory))
}
