//! Lets virtual time pass.

use super::Cluster;
use crate::scenario::{Sleep, Step};
use crate::testing::View;
use sim_core::Span;

impl<M> Cluster<M> {
    /// Sets how long waits and calls may take from now on, in virtual time. The default is 5 s.
    pub const fn set_timeout(&mut self, timeout: Span) {
        self.timeout = timeout;
    }

    /// Advances virtual time.
    #[track_caller]
    pub fn advance(&mut self, span: Span) {
        if span > Span::ZERO {
            self.step(Step::Sleep(Sleep::For(span)));
        }
    }

    /// Waits until a leader can reach a quorum, and all voters that it can reach are in its term.
    /// Returns that leader.
    ///
    /// So a leader that is paused, isolated or in a minority does not count.
    #[track_caller]
    pub fn wait_for_leader(&mut self) -> u16 {
        if !self.advance_until(self.timeout, &mut |view| view.established_leader().is_some()) {
            self.fail(format!("no leader has reached a quorum within {}", self.timeout));
        }
        self.view().established_leader().expect("the wait has just found it")
    }

    /// Waits until a condition holds.
    /// It is evaluated now, and then whenever all events of an instant have run.
    #[track_caller]
    pub fn wait_until(&mut self, mut holds: impl FnMut(&View<'_, M>) -> bool) {
        if !self.advance_until(self.timeout, &mut holds) {
            self.fail(format!("the condition of `wait_until` is still false after {}", self.timeout));
        }
    }

    /// Advances virtual time, and checks that a condition holds now and after the last event of each instant.
    #[track_caller]
    pub fn assert_during(&mut self, span: Span, mut holds: impl FnMut(&View<'_, M>) -> bool) {
        if self.advance_until(span, &mut |view| !holds(view)) {
            self.fail("the condition of `assert_during` is false");
        }
    }

    /// Returns whether the condition came to hold within the span.
    #[track_caller]
    fn advance_until(&mut self, within: Span, holds: &mut dyn FnMut(&View<'_, M>) -> bool) -> bool {
        if within > Span::ZERO {
            let validated = self.validator.step(&Step::Sleep(Sleep::For(within)));
            self.accept(validated);
        }

        match self.recorder_mut().advance_until(within, &mut |cluster| holds(&View::new(*cluster))) {
            Ok(has_held) => has_held,
            Err(_) => {
                self.conclude();
                panic!("the violation that the scenario expects has ended the run during this wait");
            }
        }
    }
}
