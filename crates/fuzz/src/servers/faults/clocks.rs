//! Clocks that are wrong in the ways of real machines.
//!
//! The time of day can jump either way. The monotonic clock only drifts, and so little that a lease with any
//! sensible margin holds.

use crate::servers::Drawing;
use crate::shares::Percent;
use seaworthy_scenario::{Drift, Jump, SetClock, Step};
use sim_core::Span;

/// The rates of drift, in millionths. A larger drift could break the lease of a correct server.
const DRIFTS: [i32; 4] = [-10_000, -500, 500, 10_000];

/// The longest jumps. A server that waits for its clock to catch up must still pass the liveness check.
const JUMPS: [Percent; 3] = [Percent(20), Percent(200), Percent(1_000)];

impl Drawing<'_> {
    pub(super) fn wrong_clock(&mut self, at: Span) {
        let nodes = self.one_or_all(5);
        let mut wrong = SetClock { nodes, drift: None, periodic: None, step: None, wall: None };
        let mut right = wrong.clone();

        if self.stream.one_in(4) {
            wrong.drift = Some(Drift::from_ppm(*self.stream.pick(&DRIFTS)));
            right.drift = Some(Drift::from_ppm(0));
        } else {
            let longest = *self.stream.pick(&JUMPS);
            let by = self.share_of_timeout(Percent(1)..=longest);
            wrong.wall = Some(if self.stream.coin() { Jump::ahead(by) } else { Jump::back(by) });
            right.wall = Some(Jump::default());
        }

        let end = self.end_of(at, Percent(100)..=Percent(600));
        self.timeline.at(at, Step::SetClock(wrong));
        self.timeline.at(end, Step::SetClock(right));
    }
}
