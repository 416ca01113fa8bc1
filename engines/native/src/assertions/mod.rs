//! Records the assertions that a server makes with an SDK of Antithesis.
//!
//! The SDKs write JSON to a file or pass it to a library, and the kernel leads both to a device.
//! `reader.rs` finds the assertions in its bytes. The checker decides from their records whether the run
//! fails.
//!
//! A failed assertion is treated like a panic. After a disk fault on the node, it causes only a warning,
//! unless it is strict or the node goes on to serve a write. After an unsupported system call that the node
//! did not work around, the run has no verdict.

mod reader;
#[cfg(test)]
mod tests;

use reader::{Event, Reader};
use seaworthy_kernel::{ASSERTION_VARIABLES, Setup};
use seaworthy_outcome::{RunWarning, WarningKind};
use seaworthy_record::record::{Assertion, ProgramNote};
use seaworthy_record::text::escaped;
use seaworthy_runner::adapter::program::{Fx, Notebook};
use seaworthy_server::{Machine, ServerNode};
use sim_core::{Digest, Encode};
use std::collections::BTreeSet;

/// The most results that are recorded for one start of a node, apart from violations.
const EVENTS_MAX: usize = 20_000;

/// Sends a server's assertions to the device, unless the server configuration names another file.
pub(crate) fn set_output(server: &mut Setup, fx: Fx<'_, '_>) {
    let [(variable, device), _] = ASSERTION_VARIABLES;
    let named = server.environment.iter().find(|(name, _)| name == variable);
    let path = named.map_or(device, |(_, path)| path);
    server.takes_assertions = path == device;
    if ![device, "/dev/null"].contains(&path) {
        let what =
            format!("the server's assertions were not checked, because its environment sets {variable}");
        warn(&what, fx);
    }
}

/// The assertions of a server since its start.
#[derive(Clone, Debug, Default)]
pub(crate) struct Assertions {
    reader: Reader,
    /// The hashes of the results that have a record.
    recorded: BTreeSet<u64>,
    /// The number of further records that repeat one of those. The targeted search uses them as injection
    /// points too.
    repeats: usize,
    /// The message of the first violation in this step.
    violation: Option<Box<str>>,
}

impl Assertions {
    /// Takes bytes that a process has written to the device.
    pub(crate) fn add(&mut self, process: i32, bytes: &[u8], machine: &Machine, fx: Fx<'_, '_>) {
        for event in self.reader.read(process, bytes) {
            let is_strict = matches!(event, Event::ReachedStrict(_));
            match event {
                Event::Reached(assertion) | Event::ReachedStrict(assertion) if assertion.is_broken() => {
                    let is_excused = ServerNode::excuses_assertion(&assertion, is_strict, machine, fx);
                    self.add_broken(assertion, is_excused, fx);
                }
                Event::Reached(assertion) | Event::ReachedStrict(assertion) => {
                    self.record(ProgramNote::Assertion(assertion), fx);
                }
                Event::Warning(assertion) => warn_of(&assertion, fx),
                Event::Declared { kind, message } => {
                    self.record(ProgramNote::AssertionDeclared { kind, message }, fx);
                }
                Event::Unreadable => warn("the server has written an assertion that cannot be read", fx),
            }
        }
    }

    /// Records a result, unless it is beyond the limit. New results and repeats each have their own.
    fn record(&mut self, note: ProgramNote, fx: Fx<'_, '_>) {
        // The digest of a note has neither its source line nor its details.
        let mut digest = Digest::new();
        note.encode(&mut digest);
        if self.recorded.contains(&digest.value()) {
            self.repeats += 1;
            if self.repeats <= EVENTS_MAX {
                fx.note(note.into());
            }
            return;
        }

        if self.recorded.len() == EVENTS_MAX {
            return warn(
                &format!("after {EVENTS_MAX} assertions of a node, only violations were recorded"),
                fx,
            );
        }
        self.recorded.insert(digest.value());
        fx.note(note.into());
    }

    fn add_broken(&mut self, assertion: Assertion, is_excused: bool, fx: Fx<'_, '_>) {
        if !is_excused && self.violation.is_none() {
            self.violation = Some(assertion.message.clone());
            return fx.note(ProgramNote::Assertion(assertion).into());
        }
        self.record(ProgramNote::Assertion(Assertion { is_excused, ..assertion }), fx);
    }

    /// Reports the violation of this step, now that the step's unsupported system calls are known.
    pub(crate) fn end_step(&mut self, fx: Fx<'_, '_>) {
        if let Some(message) = self.violation.take() {
            ServerNode::on_failed_assertion(&message, fx);
        }
    }
}

fn warn(warning: &str, fx: Fx<'_, '_>) {
    let warning = RunWarning::of_server(WarningKind::UncheckedAssertions, None, escaped(warning));
    fx.notebook::<Notebook>().warn(warning);
}

/// Warns of a false assertion that must not fail the run.
fn warn_of(Assertion { message, details, .. }: &Assertion, fx: Fx<'_, '_>) {
    let node = fx.id();
    let separator = if details.is_empty() { "" } else { ": " };
    let what = format!("the assertion `{message}` warns on node {node}{separator}{details}");
    let warning = RunWarning::of_server(WarningKind::AssertionWarning, node, escaped(&what));
    fx.notebook::<Notebook>().warn(warning.with_subject(message.to_string()));
}
