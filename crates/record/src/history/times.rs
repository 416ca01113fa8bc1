//! Compares the times of a history with the order of its events. A check uses only the order.

use crate::history::{History, Moment};

/// Calls and returns whose times contradict their order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Disorder {
    /// The number of returns with an earlier time than a call before them, and of calls with an earlier time
    /// than a return.
    pub events: usize,
    /// The event from which time goes back furthest.
    pub from: Moment,
    /// The later event to which it goes back.
    pub to: Moment,
}

impl History {
    /// Returns where the times contradict the order of a call and a return.
    /// Events without a time are left out.
    #[must_use]
    pub fn disorder(&self) -> Option<Disorder> {
        let mut moments: Vec<(Moment, bool)> =
            self.moments().filter(|(moment, _)| self.is_timed(*moment)).collect();
        moments.sort_unstable_by_key(|(moment, _)| moment.number);

        // The latest call and the latest return so far.
        let mut latest: [Option<Moment>; 2] = [None; 2];
        let mut disorder: Option<Disorder> = None;
        for (to, is_return) in moments {
            if let Some(from) = latest[usize::from(!is_return)].filter(|from| from.at > to.at) {
                let worst = disorder.get_or_insert(Disorder { events: 0, from, to });
                worst.events += 1;
                if from.at.since(to.at) > worst.from.at.since(worst.to.at) {
                    worst.from = from;
                    worst.to = to;
                }
            }

            let own = &mut latest[usize::from(is_return)];
            *own = own.filter(|own| own.at >= to.at).or(Some(to));
        }
        disorder
    }

    /// Returns the history in the order of its times, with calls before returns of the same time, and with
    /// new event numbers. Returns `None` if an event has no time, or if a call returns before it begins.
    #[must_use]
    pub fn sorted_by_time(&self) -> Option<Self> {
        let goes_back = self.operations().iter().any(|one| one.end.is_some_and(|end| end.at < one.call.at));
        if goes_back || !self.moments().all(|(moment, _)| self.is_timed(moment)) {
            return None;
        }
        let key = |moment: Moment, is_return: bool| (moment.at, is_return, moment.number);
        let mut order: Vec<_> = self.moments().map(|(moment, is_return)| key(moment, is_return)).collect();
        order.sort_unstable();
        Some(self.renumbered(|moment, is_return| {
            let earlier = order.partition_point(|other| *other < key(moment, is_return));
            u64::try_from(earlier).expect("a length fits in 64 bits") + 1
        }))
    }

    /// Returns every call and return, and whether it is a return.
    fn moments(&self) -> impl Iterator<Item = (Moment, bool)> {
        self.operations()
            .iter()
            .flat_map(|one| [(one.call, false)].into_iter().chain(one.end.map(|end| (end, true))))
    }
}
