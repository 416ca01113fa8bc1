//! Puts openraft's election and heartbeat deadlines on the host's timers, where scenarios and the shrinker
//! can control them.
//!
//! The delays are those of `RaftCore::handle_tick_election`. With `Config::enable_tick`, openraft keeps these
//! deadlines itself.

use crate::server::Server;
use crate::settings::NANOS_PER_MILLI;
use crate::types::LogId;
use openraft::Config;
use seaworthy::node::{Host, Role, Start, TimeoutRange, Timer};

pub(crate) struct Timers {
    heartbeat: TimeoutRange,
    election: TimeoutRange,
    /// How long a follower refuses to vote after a message from its leader.
    lease_ns: u64,
    /// The end of the most up-to-date log that a voter has reported since the last election timeout.
    pub(crate) best_log: Option<LogId>,
    /// What the host's last election timeout was drawn for: the term, and the extra delay.
    drawn: Option<(u64, u64)>,
    heartbeat_runs: bool,
}

impl Timers {
    pub(crate) fn new(start: &Start, config: &Config) -> Self {
        Self {
            heartbeat: start.heartbeat(),
            election: start.election_timeout(),
            lease_ns: config.election_timeout_max * NANOS_PER_MILLI,
            best_log: None,
            drawn: None,
            heartbeat_runs: false,
        }
    }
}

impl Server {
    /// Restarts the timer of the current role. `has_lease` says that the node has just heard from its leader.
    pub(crate) fn restart_timer(&mut self, has_lease: bool) {
        if self.config.enable_tick {
            return;
        }

        let leads = self.role == Role::Leader;
        if std::mem::replace(&mut self.timers.heartbeat_runs, leads) != leads {
            self.host.cancel_timer(if leads { Timer::Election } else { Timer::Heartbeat });
        }
        if leads {
            return self.host.set_timer(Timer::Heartbeat, self.timers.heartbeat);
        }

        let is_behind = self.timers.best_log > Some(self.last_log_id());
        let extra = self.timers.lease_ns * (u64::from(has_lease) + 2 * u64::from(is_behind));
        let purpose = (self.disk.hard.term.0, extra);
        if self.timers.drawn.replace(purpose) == Some(purpose) && has_lease {
            return self.host.rearm_timer(Timer::Election);
        }

        let TimeoutRange { min_ns, max_ns } = self.timers.election;
        self.host.set_timer(Timer::Election, TimeoutRange { min_ns: min_ns + extra, max_ns: max_ns + extra });
    }

    /// Delays the next election if a voter has a better log, so that the voter can campaign first.
    pub(crate) fn on_vote_refused(&mut self, voter_log: Option<LogId>) {
        let campaigns = matches!(self.role, Role::Candidate | Role::PreCandidate);
        if campaigns && voter_log > self.timers.best_log.max(Some(self.last_log_id())) {
            self.timers.best_log = voter_log;
            self.restart_timer(false);
        }
    }

    /// Notes a message from the leader of a term. If the term is new, `save_vote` starts the timer.
    pub(crate) fn on_leader_contact(&mut self, term: u64) {
        if term >= self.disk.hard.term.0 {
            self.guards.leader_contact = Some(self.now);
        }
        if term == self.disk.hard.term.0 && self.role != Role::Leader {
            if self.role == Role::PreCandidate {
                self.report_role(Role::Follower);
            }
            self.restart_timer(true);
        }
    }
}
