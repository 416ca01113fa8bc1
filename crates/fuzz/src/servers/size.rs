//! The size of a run: its length and its number of calls.
//!
//! The cost of a run grows with both. A busy or a long run costs as much as four or five usual ones,
//! so few are drawn, and short runs pay for a part of them.

use super::Drawing;
use crate::shares::{Percent, weighted};
use sim_core::Span;

/// The mean length of a usual run, in election timeouts.
const USUAL_TIMEOUTS: u64 = 9;

/// The seconds of a long run: each passes timers of one, two or five minutes. The longest is the rarest,
/// because it costs the most.
const LONG_SECONDS: [u64; 5] = [70, 70, 130, 130, 310];

/// The shortest long run, in election timeouts. It must outlast a usual run even if timeouts are long.
const LONG_TIMEOUTS_MIN: u64 = 30;

/// The longest long run, in election timeouts, because heartbeats cost time.
const LONG_TIMEOUTS_MAX: u64 = 400;

/// The calls of all clients in a long run. That run tests timers, so more calls would mostly add cost.
const LONG_CALLS: u64 = 200;

/// The range of calls in a busy run on up to three nodes. More calls would reach higher snapshot and segment
/// thresholds, but leave time for fewer runs.
const BUSY_CALLS_MIN: u64 = 1_000;
const BUSY_CALLS_MAX: u64 = 3_000;

#[derive(Clone, Copy)]
enum Length {
    /// One or two faults, which nothing else hides.
    Short,
    Usual,
    /// Enough calls to fill a buffer or a segment, or to reach a threshold for snapshots.
    Busy,
    /// Enough time for slow timers, back-offs and the timeouts of TCP.
    Long,
}

impl Length {
    /// The shares in percent. Busy and long runs are rare because of their cost, which short runs partly
    /// offset.
    const WEIGHTS: [(Self, u32); 4] =
        [(Self::Short, 26), (Self::Usual, 66), (Self::Busy, 4), (Self::Long, 4)];
}

impl Drawing<'_> {
    /// Draws the length of the run, and fits the pace of its workload to that. The pace takes effect only
    /// after bootstrap, so busy and long runs can use the same cluster checkpoint.
    pub(super) fn length(&mut self) {
        let timeout = self.of_timeout(Percent(100));
        match weighted(&mut self.stream, Length::WEIGHTS) {
            Length::Short => self.horizon = timeout.times(self.stream.between(2, 4)),
            Length::Usual => self.horizon = timeout.times(self.stream.between(6, 12)),
            Length::Busy => {
                self.horizon = timeout.times(self.stream.between(12, 18));
                // Clients make few calls while a cluster recovers.
                self.stretch = 3;
                let calls = self.stream.between(BUSY_CALLS_MIN, BUSY_CALLS_MAX);
                let calls = calls * 3 / u64::from(self.scenario.nodes.max(3));
                // They spend most of their time waiting for answers.
                self.pace(calls, Percent(25));
            }
            Length::Long => {
                let wanted = Span::from_secs(*self.stream.pick(&LONG_SECONDS));
                self.horizon =
                    wanted.clamp(timeout.times(LONG_TIMEOUTS_MIN), timeout.times(LONG_TIMEOUTS_MAX));
                self.stretch = self.horizon.nanos() / timeout.times(USUAL_TIMEOUTS).nanos();
                self.pace(LONG_CALLS, Percent(125));
            }
        }
    }

    /// Lets the clients make at most this many calls, whose pauses add up to this share of the run.
    pub(super) fn pace(&mut self, calls: u64, pauses: Percent) {
        let Some(workload) = &mut self.scenario.workload else { return };
        let each = calls.div_ceil(workload.clients.into());
        let mean_pause = self.horizon.nanos() / 100 * pauses.0 / each;

        workload.operations = u32::try_from(each).unwrap_or(u32::MAX);
        workload.think = (Span::ZERO, Span::from_nanos(2 * mean_pause));
    }
}
