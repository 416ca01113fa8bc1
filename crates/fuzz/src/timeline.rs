//! Steps and their times.

use seaworthy_scenario::{Sleep, Step};
use sim_core::Span;

/// Collects steps in any order, and turns them into a list with sleeps between them.
#[derive(Clone, Debug, Default)]
pub struct Timeline {
    steps: Vec<(Span, Step)>,
}

impl Timeline {
    /// Adds a step that runs `at` after the beginning.
    pub fn at(&mut self, at: Span, step: Step) {
        self.steps.push((at, step));
    }

    fn sort(&mut self) {
        // The sort is stable: steps with equal times stay in the order in which they were added. It moves
        // each step only once.
        self.steps.sort_by_cached_key(|(at, _)| *at);
    }

    /// Returns the steps so far with their times, in order.
    pub(crate) fn in_order(&mut self) -> Vec<(Span, Step)> {
        self.sort();
        self.steps.clone()
    }

    /// Returns the steps in order, with sleeps between them and up to `horizon`.
    #[must_use]
    pub fn steps(mut self, horizon: Span) -> Vec<Step> {
        self.sort();
        let mut steps = Vec::with_capacity(2 * self.steps.len() + 1);
        let mut now = Span::ZERO;
        for (at, step) in self.steps {
            sleep_until(&mut steps, &mut now, at);
            steps.push(step);
        }
        sleep_until(&mut steps, &mut now, horizon);
        steps
    }
}

fn sleep_until(steps: &mut Vec<Step>, now: &mut Span, until: Span) {
    if until > *now {
        steps.push(Step::Sleep(Sleep::For(Span::from_nanos(until.nanos() - now.nanos()))));
        *now = until;
    }
}
