//! Runs the crate's timeouts on host timers, so the seed decides each timeout and scenarios can fire it.
//!
//! The crate counts ticks in the public field `election_elapsed`, and resets it to 0. The count is above 0
//! before each event, so the adapter restarts the timer if it finds 0 afterwards. The setting `timers` says
//! how the count rises:
//!
//! - `host`: the adapter sets the field. A leader checks its quorum when its election timer fires.
//! - `ticks`: only `tick` does. A leader gets the ticks of each heartbeat interval. Any other node gets those
//!   that have passed before each event, and the last one of its timeout when its timer fires.

use crate::store::Store;
use raft::eraftpb::Message;
use raft::{Config, Raft, RawNode, StateRole};
use seaworthy::node::{Host, LocalTime, Options, Start, TimeoutRange, Timer, ensure};

/// Returns a `Config` with the timeouts in ticks. Its range leaves `thread_rng` one value to draw.
pub fn config(options: &Options, counts_ticks: bool) -> Config {
    let (heartbeat_tick, election_tick) = if counts_ticks {
        let heartbeats = options.election_timeout_ns.0.div_ceil(options.heartbeat_ns).max(2);
        (2, 2 * heartbeats as usize)
    } else {
        // Counting never reaches this timeout, and single ticks rarely add up to this heartbeat interval.
        (32, 1 << 30)
    };
    // A counted lease ends one tick before the timeout.
    let min_election_tick = election_tick + usize::from(counts_ticks);
    let max_election_tick = min_election_tick + 1;
    Config { heartbeat_tick, election_tick, min_election_tick, max_election_tick, ..Config::default() }
}

pub struct Timers {
    election: TimeoutRange,
    heartbeat: TimeoutRange,
    counts_ticks: bool,
    /// When the crate last reset its count; `None` if the timer has fired since.
    reset_at: Option<LocalTime>,
    has_fired: bool,
    /// The role and term for which the timers were set.
    role: (StateRole, u64),
    /// The ticks that the current event has stood for at a leader.
    pub leader_ticks: u64,
}

impl Timers {
    pub fn start(start: &Start, counts_ticks: bool, host: &mut impl Host<Message>) -> Self {
        host.set_timer(Timer::Election, start.election_timeout());
        Self {
            election: start.election_timeout(),
            heartbeat: start.heartbeat(),
            counts_ticks,
            reset_at: Some(host.now()),
            has_fired: false,
            role: (StateRole::Follower, start.durable.hard.term.0),
            leader_ticks: 0,
        }
    }

    /// Tells the crate how much of the shortest election timeout has passed. Until it is over, CheckQuorum
    /// ignores vote requests.
    pub fn before_event(&mut self, raw: &mut RawNode<Store>, now: LocalTime) {
        self.leader_ticks = 0;
        let shortest = self.election.min_ns;
        let passed = self.reset_at.map_or(shortest, |at| now.0.saturating_sub(at.0).min(shortest));
        let leads = raw.raft.state == StateRole::Leader;
        let timeout = raw.raft.election_timeout();

        if !self.counts_ticks {
            raw.raft.election_elapsed = if passed < shortest || leads { 1 } else { timeout };
        } else if !leads {
            let share = u128::from(passed) * (timeout as u128 - 1) / u128::from(shortest);
            tick_until(raw, 1 + share as usize);
        }
    }

    /// Makes the next tick a timeout.
    pub fn expire(&mut self, raw: &mut RawNode<Store>) {
        self.reset_at = None;
        self.has_fired = true;
        let timeout = raw.raft.election_timeout();
        if !self.counts_ticks {
            raw.raft.election_elapsed = timeout;
            self.leader_ticks = timeout as u64;
        } else if raw.raft.state != StateRole::Leader {
            tick_until(raw, timeout);
        }
    }

    /// Gives a leader the ticks up to its next heartbeat, unless it steps down before.
    pub fn tick_until_heartbeat(&mut self, raw: &mut RawNode<Store>) {
        for _ in raw.raft.heartbeat_elapsed()..raw.raft.heartbeat_timeout() {
            if raw.raft.state == StateRole::Leader {
                raw.tick();
                self.leader_ticks += 1;
            }
        }
    }

    pub fn after_event(&mut self, raft: &Raft<Store>, host: &mut impl Host<Message>) {
        let was_reset = raft.election_elapsed == 0;
        let has_fired = std::mem::take(&mut self.has_fired);
        let before = std::mem::replace(&mut self.role, (raft.state, raft.term));
        if was_reset {
            self.reset_at = Some(host.now());
        }

        let leads = raft.state == StateRole::Leader;
        let has_led = before.0 == StateRole::Leader;
        match (has_led, leads) {
            (false, true) => host.set_timer(Timer::Heartbeat, self.heartbeat),
            (true, false) => host.cancel_timer(Timer::Heartbeat),
            _ => {}
        }

        if leads && self.counts_ticks {
            if !has_led {
                host.cancel_timer(Timer::Election);
            }
        } else if has_fired || (was_reset && before != self.role) {
            // A leader checks its quorum, and gives up a transfer, after the shortest timeout.
            let max_ns = if leads { self.election.min_ns } else { self.election.max_ns };
            host.set_timer(Timer::Election, TimeoutRange { max_ns, ..self.election });
        } else if was_reset {
            host.rearm_timer(Timer::Election);
        }
    }
}

/// Raises the count of a node that does not lead, but not to its timeout.
fn tick_until(raw: &mut RawNode<Store>, count: usize) {
    for _ in raw.raft.election_elapsed..count {
        let campaigns = raw.tick();
        ensure("tick", "start no election before the timeout", !campaigns);
    }
}
