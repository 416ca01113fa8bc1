//! Replaces the crate's ticks by host timers, so the seed decides each timeout and scenarios can fire it.
//!
//! The crate counts ticks in the public field `election_elapsed`. It only asks whether the count has reached
//! the timeout, and resets it to 0. So the adapter sets the field before each event, and restarts the timer
//! if it finds 0 afterwards.

use crate::store::Store;
use raft::eraftpb::Message;
use raft::{Raft, StateRole};
use seaworthy::node::{Host, LocalTime, Start, TimeoutRange, Timer};

/// The election timeout in ticks. It is so long that counting never reaches it.
pub const ELECTION_TICKS: usize = 1 << 30;

/// The heartbeat interval in ticks. The single ticks of a leader's election timer rarely add up to it.
pub const HEARTBEAT_TICKS: usize = 32;

pub struct Timers {
    election: TimeoutRange,
    heartbeat: TimeoutRange,
    /// When the crate last reset its count; `None` if the timer has fired since.
    reset_at: Option<LocalTime>,
    has_fired: bool,
    /// The role and term for which the timers were set.
    role: (StateRole, u64),
}

impl Timers {
    pub fn start(start: &Start, host: &mut impl Host<Message>) -> Self {
        host.set_timer(Timer::Election, start.election_timeout());
        Self {
            election: start.election_timeout(),
            heartbeat: start.heartbeat(),
            reset_at: Some(host.now()),
            has_fired: false,
            role: (StateRole::Follower, start.durable.hard.term.0),
        }
    }

    /// Tells the crate whether the shortest election timeout has passed. Until then, CheckQuorum ignores vote
    /// requests.
    pub fn before_event(&self, raft: &mut Raft<Store>, now: LocalTime) {
        let is_recent = self.reset_at.is_some_and(|at| now.0.saturating_sub(at.0) < self.election.min_ns);
        raft.election_elapsed = if is_recent || raft.state == StateRole::Leader { 1 } else { ELECTION_TICKS };
    }

    /// Makes the next tick a timeout.
    pub fn expire(&mut self, raft: &mut Raft<Store>) {
        self.reset_at = None;
        self.has_fired = true;
        raft.election_elapsed = ELECTION_TICKS;
    }

    pub fn after_event(&mut self, raft: &Raft<Store>, host: &mut impl Host<Message>) {
        let was_reset = raft.election_elapsed == 0;
        let has_fired = std::mem::take(&mut self.has_fired);
        let before = std::mem::replace(&mut self.role, (raft.state, raft.term));
        if was_reset {
            self.reset_at = Some(host.now());
        }

        let leads = raft.state == StateRole::Leader;
        match (before.0 == StateRole::Leader, leads) {
            (false, true) => host.set_timer(Timer::Heartbeat, self.heartbeat),
            (true, false) => host.cancel_timer(Timer::Heartbeat),
            _ => {}
        }

        if has_fired || (was_reset && before != self.role) {
            // A leader checks its quorum, and gives up a transfer, after the shortest timeout.
            let max_ns = if leads { self.election.min_ns } else { self.election.max_ns };
            host.set_timer(Timer::Election, TimeoutRange { max_ns, ..self.election });
        } else if was_reset {
            host.rearm_timer(Timer::Election);
        }
    }
}
