//! Stops a program that declares `Stop`, and checks that all its threads end.
//!
//! The limit counts only the time in which the node is not paused, and waits for no stall and no write.

use super::LibraryProcess;
use crate::host::frames::ToProgram;
use seaworthy_record::record::ProgramNote;
use seaworthy_record::violation::{BrokenRule, Facts};
use seaworthy_runner::adapter::program::Fx;
use seaworthy_server::Program;
use sim_core::Span;

/// The longest election timeouts that a stop may take.
const STOP_TIMEOUTS: u64 = 10;

/// The calls without a reply that a thread may wait for before it ends.
const LOST_CALLS: u64 = 4;

impl LibraryProcess {
    /// Returns whether the program was told to stop.
    pub(super) const fn is_stopping(&self) -> bool {
        self.stopping_for.is_some()
    }

    /// Lets the program stop. It exits once it has no thread in its own code.
    pub(super) fn stop(&mut self, fx: Fx<'_, '_>) {
        if !self.is_stopping() {
            self.stopping_for = Some(0);
            ToProgram::Stop.write(&mut self.program.frames, []);
            self.run(fx);
        }
    }

    /// Ends a program that stops, when its threads have ended or its time is up.
    pub(super) fn check_stop(&mut self, fx: Fx<'_, '_>) {
        let Some(taken) = self.stopping_for else { return };
        if fx.has_stopped() || self.is_delayed() {
            return;
        }
        let timeouts = self.config.election_timeout_max().saturating_mul(STOP_TIMEOUTS);
        let limit = timeouts.saturating_add(self.config.call_timeout().saturating_mul(LOST_CALLS));

        let threads = self.program.threads();
        if let Some(oldest) = threads.iter().find_map(|thread| thread.frames.first()) {
            if taken <= limit {
                return;
            }
            let function = oldest.function.clone();
            let facts = Facts::ThreadOutlivesStop { function, within: Span::from_nanos(limit) };
            self.program.show_threads(fx);
            fx.note(ProgramNote::Broke(BrokenRule::of(facts)).into());
        } else {
            fx.note(ProgramNote::Exited("all its goroutines have stopped".into()).into());
        }

        fx.keep_machine_running();
        fx.stop();
    }
}
