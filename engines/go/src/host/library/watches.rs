//! The calls that a program expects to return, such as those of its state machine.
//!
//! A call that takes longer than its limit ends the process. Only the time counts in which the node is not
//! paused, and waits for no stall and no write: a call with a limit of 1 s survives a pause of a minute.

use super::LibraryProcess;
use seaworthy_runner::adapter::program::{Fx, beyond_limit, die};
use seaworthy_server::Program;
use sim_core::program::{Death, Frame};
use sim_core::{DeathKind, Span, VirtualTime};

/// The most calls at a time.
const WATCHES_MAX: usize = 1_024;

/// The most characters of a name.
const NAME_MAX: usize = 100;

/// A call that has not returned.
#[derive(Clone, Debug)]
pub(super) struct Watch {
    number: u64,
    name: String,
    /// The line that makes it.
    at: Option<Frame>,
    began: VirtualTime,
    limit: u64,
    /// The nanoseconds that it has taken without an excuse.
    taken: u64,
}

impl LibraryProcess {
    /// Begins to watch a call, or ends that if `limit` is 0.
    pub(super) fn watch(&mut self, number: u64, name: &str, limit: u64, fx: Fx<'_, '_>) {
        if limit == 0 {
            self.watches.retain(|watch| watch.number != number);
        } else if self.watches.len() == WATCHES_MAX {
            beyond_limit(&format!("more than {WATCHES_MAX} calls of `sim.Watch` have not ended"), fx);
        } else {
            let name = name.chars().take(NAME_MAX).collect();
            self.watches.push(Watch {
                number,
                name,
                at: self.program.machine.files.at.take(),
                began: fx.now(),
                limit,
                taken: 0,
            });
        }
    }

    /// Returns whether a call may be waiting for the simulator, also through a lock.
    pub(super) fn is_delayed(&self) -> bool {
        self.program.has_stalled_threads() || self.is_writing()
    }

    /// Returns the name of the oldest call that has not returned, and when it began.
    pub(super) fn oldest_watch(&self) -> Option<(&str, VirtualTime)> {
        self.watches.first().map(|watch| (watch.name.as_str(), watch.began))
    }

    /// Returns when the calls are checked again, even if the program has no timer left.
    pub(super) fn next_watch_check(&self) -> Option<u64> {
        if self.watches.is_empty() && !self.is_stopping() {
            return None;
        }
        Some(self.undelayed_since?.saturating_add(self.config.election_timeout_max()))
    }

    /// Counts the time since the last step, and ends the process if a call has reached its limit.
    pub(super) fn check_watches(&mut self, now: u64, fx: Fx<'_, '_>) {
        let Some(since) = self.undelayed_since else { return };
        let due = since.saturating_add(self.config.election_timeout_max());
        // A node that wakes later than it asked for was paused, or its clock has jumped.
        let elapsed = now.min(due).min(self.program.timer().unwrap_or(due)).saturating_sub(since);
        self.stopping_for = self.stopping_for.map(|taken| taken.saturating_add(elapsed));
        for watch in &mut self.watches {
            watch.taken = watch.taken.saturating_add(elapsed);
        }

        let Some(watch) = self.watches.iter().find(|watch| watch.taken > watch.limit) else { return };
        let mut stacks = self.program.threads().into_iter().map(|thread| thread.frames);
        let stack = watch.at.as_ref().and_then(|at| stacks.find(|frames| frames.contains(at)));
        let message = format!("{} has not returned after {}", watch.name, Span::from_nanos(watch.limit));
        self.program.show_threads(fx);
        die(Death { kind: DeathKind::Fatal, message, stack: stack.unwrap_or_default() }, fx);
    }
}
