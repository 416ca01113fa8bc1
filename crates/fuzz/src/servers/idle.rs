//! Makes the idle time of most runs cheap, on an engine that pays for each system call.
//!
//! Most calls of a server come from threads that look for work, and from clients between two faults. Each
//! saving can hide a bug, so one of the four cluster checkpoints in each block of seeds uses none of them.

use super::Drawing;
use crate::shares::Percent;
use seaworthy_scenario::Step;
use sim_core::Span;

/// The least timeout of a thread that only polls, as a share of the election timeout and at most. A longer
/// interval would save more system calls, but distort the server's timing.
const POLL_INTERVAL: Percent = Percent(1);
const POLL_INTERVAL_MAX: Span = Span::from_millis(10);

/// The clients work for this long after the end of a fault, and before the next step. Recoveries and new
/// faults then still happen under load. Longer periods would leave little to save.
const AFTER_REPAIR: Percent = Percent(125);
const BEFORE_STEP: Percent = Percent(40);

/// The shortest rest. A shorter one would add two steps and save few calls.
const REST_MIN: Percent = Percent(30);

/// What the runs from one cluster checkpoint save.
#[derive(Clone, Copy, PartialEq, Eq)]
enum IdleOptions {
    Nothing,
    /// Pollers wake less often, and clients rest.
    IdleTime,
    /// The server also has only one core.
    Threads,
}

impl IdleOptions {
    /// Half of the checkpoints get the cheapest kind.
    const CARDS: [Self; 4] = [Self::Nothing, Self::IdleTime, Self::Threads, Self::Threads];
}

impl Drawing<'_> {
    /// Draws the options with which the servers save calls.
    pub(super) fn idle_options(&mut self) {
        let idle_options = self.dealer.deal_to_start("thrift", IdleOptions::CARDS);
        let interval = self.of_timeout(POLL_INTERVAL).min(POLL_INTERVAL_MAX);

        let program = &mut self.scenario.program;
        program.poll_interval = (idle_options != IdleOptions::Nothing).then_some(interval);
        program.one_core = idle_options == IdleOptions::Threads;
    }

    /// Lets the clients of a usual run rest between the repair of one fault and the next step, from `first`
    /// on.
    pub(super) fn rests(&mut self, first: Span) {
        if self.scenario.program.poll_interval.is_none() || self.stretch > 1 {
            return;
        }

        let steps = self.timeline.in_order();
        let ends = steps.iter().skip(1).map(|(at, _)| *at).chain([self.horizon]);
        let mut rests = Vec::new();
        let mut is_stopped = false;
        for ((at, step), next) in steps.iter().zip(ends) {
            match step {
                Step::StopClients(_) => is_stopped = true,
                Step::StartClients(_) => is_stopped = false,
                _ => {}
            }

            let begin = at.plus(self.of_timeout(AFTER_REPAIR));
            let end = Span::from_nanos(next.nanos().saturating_sub(self.of_timeout(BEFORE_STEP).nanos()));
            let is_long = end >= begin.plus(self.of_timeout(REST_MIN));
            if is_repair(step) && is_long && !is_stopped && *at >= first {
                rests.push((begin, end));
            }
        }

        for (begin, end) in rests {
            self.lull(begin, end);
        }
    }
}

const fn is_repair(step: &Step) -> bool {
    matches!(step, Step::Restart(_) | Step::Resume(_) | Step::Heal | Step::Reconnect(_))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::servers::dealer::Dealer;
    use seaworthy_node::{Abilities, ServerOffer};
    use seaworthy_scenario::{ClientSet, Scenario};
    use sim_core::RandomStream;

    #[test]
    fn working_clients_rest_after_a_repair_if_the_next_step_is_far_enough() {
        let stop = || Step::StopClients(ClientSet::default());
        let start = || Step::StartClients(ClientSet::default());

        // The times are shares of the election timeout. Rests may begin after a repair at 100 or later.
        for (steps, horizon, rests) in [
            (vec![(100, Step::Heal)], 295, 1),
            (vec![(100, Step::Heal)], 294, 0),
            (vec![(99, Step::Heal)], 900, 0),
            (vec![(100, Step::Kill(crate::one(0)))], 900, 0),
            (vec![(0, stop()), (100, Step::Heal)], 900, 0),
            (vec![(0, stop()), (50, start()), (100, Step::Heal)], 900, 1),
        ] {
            let server = ServerOffer::default();
            let dealer = Dealer { seed: 0, abilities: Abilities::default() };
            let stream = RandomStream::new(0, "rests", 0);
            let mut drawing = Drawing::new(&server, dealer, stream, Scenario::new("rests", 3));
            drawing.scenario.program.poll_interval = Some(POLL_INTERVAL_MAX);
            drawing.horizon = drawing.of_timeout(Percent(horizon));
            for (at, step) in &steps {
                drawing.timeline.at(drawing.of_timeout(Percent(*at)), step.clone());
            }

            drawing.rests(drawing.of_timeout(Percent(100)));
            assert_eq!(drawing.timeline.in_order().len(), steps.len() + 2 * rests, "{steps:?} {horizon}");
        }
    }
}
