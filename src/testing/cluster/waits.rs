//! Lets virtual time pass.

use super::Cluster;
use crate::testing::View;
use seaworthy_fuzz::stepwise::Recorder;
use seaworthy_scenario::{Sleep, Step};
use sim_core::Span;

/// How often a wait asks servers whether they lead, in their shortest election timeout.
const POLLS_PER_TIMEOUT: u64 = 4;

impl<M> Cluster<M> {
    /// Sets how long waits and calls may take from now on, in virtual time. The default is 5 s. For servers,
    /// it is 15 of their longest election timeouts if that is more.
    pub fn set_timeout(&mut self, timeout: impl Into<Span>) {
        self.timeout = timeout.into();
    }

    /// Advances virtual time.
    #[track_caller]
    pub fn advance(&mut self, span: impl Into<Span>) {
        let span = span.into();
        if span > Span::ZERO {
            self.step(Step::Sleep(Sleep::For(span)));
        }
    }

    /// Waits until a leader can reach a quorum, and all voters that it can reach are in its term.
    /// Returns that leader.
    ///
    /// So a leader that is paused, isolated or in a minority does not count. Servers show no terms, so their
    /// client must have `leader`, and their leader is one that says so and can reach a majority.
    #[track_caller]
    pub fn wait_for_leader(&mut self) -> u16 {
        if self.recorder().evaluator().server().is_some() && !self.can_ask_who_leads() {
            self.refuse("`wait_for_leader` needs a client with `leader`");
        }
        if !self.advance_until(self.timeout, &mut |view| view.established_leader().is_some()) {
            self.fail(format!("no leader has reached a quorum within {}", self.timeout));
        }
        self.view().established_leader().expect("the wait has just found it")
    }

    /// Waits until a condition holds.
    /// It is evaluated now, and then whenever all events of an instant have run.
    ///
    /// Servers are asked repeatedly whether they lead, if their client has `leader`. The condition is not
    /// evaluated during such a question, which can last an election timeout.
    #[track_caller]
    pub fn wait_until(&mut self, mut holds: impl FnMut(&View<'_, M>) -> bool) {
        if !self.advance_until(self.timeout, &mut holds) {
            let hint = self.hint_at_uncommitted_entries().unwrap_or_default();
            self.fail(format!("the condition of `wait_until` is still false after {}{hint}", self.timeout));
        }
    }

    fn hint_at_uncommitted_entries(&self) -> Option<String> {
        let cluster = self.recorder().evaluator();
        let leader = cluster.leader_without_own_entry()?;
        let has_option = cluster.has_optional_noop(leader);
        let option = if has_option { ", or set the Raft option `noop_on_election`" } else { "" };
        Some(format!(
            "\nnode {leader} leads, but commits entries of earlier terms only with one of its own: make \
             another call{option}"
        ))
    }

    /// Advances virtual time, and checks that a condition holds now and after the last event of each instant.
    /// For servers it has the gaps of [`wait_until`](Self::wait_until).
    #[track_caller]
    pub fn assert_during(&mut self, span: impl Into<Span>, mut holds: impl FnMut(&View<'_, M>) -> bool) {
        if self.advance_until(span.into(), &mut |view| !holds(view)) {
            self.fail("the condition of `assert_during` is false");
        }
    }

    #[track_caller]
    fn can_ask_who_leads(&self) -> bool {
        self.recorder().evaluator().server().is_some_and(|offer| offer.names_leader())
    }

    /// Asks servers whether they lead, which takes virtual time. Does nothing for other nodes.
    #[track_caller]
    pub(super) fn ask_who_leads(&mut self) {
        if self.can_ask_who_leads() {
            self.step(Recorder::leader_question());
        }
    }

    /// Returns whether the condition came to hold within the span.
    #[track_caller]
    fn advance_until(&mut self, within: Span, holds: &mut dyn FnMut(&View<'_, M>) -> bool) -> bool {
        if !self.can_ask_who_leads() {
            return self.sleep_until(within, holds);
        }

        let deadline = self.view().now().plus(within).nanos();
        let interval = self.recorder().scenario().raft.election_timeout.0.nanos().div_ceil(POLLS_PER_TIMEOUT);
        loop {
            self.ask_who_leads();
            let left = deadline.saturating_sub(self.view().now().nanos());
            let has_held = self.sleep_until(Span::from_nanos(left.min(interval)), holds);
            if has_held || left == 0 {
                return has_held;
            }
        }
    }

    /// Does the same in one step, and asks no server.
    #[track_caller]
    fn sleep_until(&mut self, within: Span, holds: &mut dyn FnMut(&View<'_, M>) -> bool) -> bool {
        if within > Span::ZERO {
            let validated = self.validator.step(&Step::Sleep(Sleep::For(within)));
            self.accept(validated);
        }

        let _watched = self.watch();
        match self.recorder_mut().advance_until(within, &mut |cluster| holds(&View::new(*cluster))) {
            Ok(has_held) => has_held,
            Err(_) => {
                self.conclude();
                panic!("the violation that the scenario expects has ended the run during this wait");
            }
        }
    }
}
