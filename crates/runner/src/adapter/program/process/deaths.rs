//! How a program ends, and whether that is a failure.

use super::{Fx, ProgramProcess};
use crate::adapter::program::Notebook;
use crate::adapter::program::server::knowledge;
use seaworthy_checker::record::{Note, ProgramNote};
use seaworthy_program::{Death, DeathKind};
use seaworthy_text::escaped;
use sim_core::PanicReport;

/// Ends the process with a panic in the program's code.
pub(super) fn die(Death { kind, message, stack }: Death, fx: Fx<'_, '_>) -> ! {
    let place = stack.first().map_or_else(|| "unknown location".to_string(), ToString::to_string);
    let id = fx.id();
    // The death of a server's client says nothing about the server.
    let is_client = (1..=id.index()).contains(&knowledge(fx).standings.len());
    if kind == DeathKind::Unsupported || is_client {
        let what = if stack.is_empty() { message.clone() } else { format!("{message} (at {place})") };
        fx.notebook::<Notebook>().unsupported.get_or_insert((id, what));
    }

    if !stack.is_empty() {
        fx.note(ProgramNote::Stack(stack).into());
    }
    fx.keep_machine_running();
    std::panic::resume_unwind(Box::new(PanicReport { message, place, kind: Some(kind) }))
}

/// Ends the process because the program has done what its package `sim` never does.
pub(super) fn invalid(what: &str, fx: Fx<'_, '_>) -> ! {
    let message = format!("invalid action: {what}");
    die(Death { kind: DeathKind::InvalidAction, message, stack: Vec::new() }, fx)
}

/// Ends the run without a verdict, because the program needs more than the simulator offers.
pub(super) fn beyond_limit(what: &str, fx: Fx<'_, '_>) -> ! {
    die(Death { kind: DeathKind::Unsupported, message: what.into(), stack: Vec::new() }, fx)
}

impl ProgramProcess {
    pub(super) fn on_death(&self, death: Death, fx: Fx<'_, '_>) {
        let Death { kind, message, .. } = &death;
        if *kind == DeathKind::Unsupported || self.caller.is_some() {
            die(death, fx);
        }

        if self.may_end(*kind, fx) {
            if *kind != DeathKind::Exit {
                let warning =
                    format!("node {}, which may be no member, ended: {}", fx.id(), escaped(message));
                knowledge(fx).warnings.insert(warning);
            }
            fx.note(ProgramNote::Exited(message.as_str().into()).into());
        } else if fx.tree().is_damaged() || (self.files.excuses_exit() && kind.is_on_purpose()) {
            // That is the right answer to a disk that fails.
            let why = if self.files.excuses_exit() { "an error of its disk" } else { "damage to its files" };
            fx.note(Note::StorageFailed { what: format!("the program ended after {why}: {message}").into() });
        } else {
            die(death, fx);
        }
        fx.keep_machine_running();
        fx.stop();
    }
}
