//! Measures how well clients are served, from their calls and returns.

use seaworthy_outcome::ServiceFigures;
use seaworthy_record::record::{Note, Outcome};
use seaworthy_scenario::Name;
use sim_core::small_map::SmallMap;
use sim_core::{ProcessId, Span, VirtualTime};

/// Collects [`ServiceFigures`].
#[derive(Clone, Debug, Default)]
pub struct CallMeter {
    figures: ServiceFigures,
    /// By process: when its open call began.
    called: Vec<Option<VirtualTime>>,
    open: u32,
    /// A clock that runs only while a client waits, as it was at `updated`.
    clock: VirtualTime,
    updated: VirtualTime,
    /// That clock at the latest answer.
    answered: VirtualTime,
    /// By mark: that clock when it was set, and the longest gap that has ended since.
    marks: SmallMap<Name, (VirtualTime, Span)>,
}

impl CallMeter {
    fn clock_at(&self, now: VirtualTime) -> VirtualTime {
        if self.open > 0 { self.clock.after(now.since(self.updated)) } else { self.clock }
    }

    /// Takes a note of a process.
    #[inline]
    pub fn note(&mut self, now: VirtualTime, process: ProcessId, note: &Note) {
        match note {
            Note::Call(_) | Note::AwaitsSession { waits: true } => self.call(now, process),
            Note::AwaitsSession { waits: false } => self.end(now, process, false),
            Note::Return(back) => {
                self.end(now, process, !matches!(back.outcome, Outcome::Refused | Outcome::Unknown));
            }
            _ => {}
        }
    }

    pub(super) fn call(&mut self, now: VirtualTime, client: ProcessId) {
        self.clock = self.clock_at(now);
        self.updated = now;
        if client.index() >= self.called.len() {
            self.called.resize(client.index() + 1, None);
        }
        self.open += u32::from(self.called[client.index()].replace(now).is_none());
    }

    pub(super) fn end(&mut self, now: VirtualTime, client: ProcessId, is_answer: bool) {
        let Some(called) = self.called.get_mut(client.index()).and_then(Option::take) else { return };
        self.clock = self.clock_at(now);
        self.updated = now;
        self.open -= 1;
        if is_answer {
            self.figures.latencies.record(now.since(called));
            self.figures.add_gap(self.clock.since(self.answered));
            for (set, longest) in self.marks.values_mut() {
                *longest = self.clock.since(self.answered.max(*set)).max(*longest);
            }
            self.answered = self.clock;
        }
    }

    pub(crate) fn mark(&mut self, name: &Name, now: VirtualTime) {
        self.marks.insert(name.clone(), (self.clock_at(now), Span::ZERO));
    }

    /// Returns the longest gap since a mark or the beginning, including the one that still lasts.
    pub(crate) fn longest_gap(&self, since: Option<&Name>, now: VirtualTime) -> Span {
        let mark = since.and_then(|name| self.marks.get(name)).copied();
        let (set, longest) = mark.unwrap_or((VirtualTime::ZERO, self.figures.longest_gap));
        longest.max(self.clock_at(now).since(self.answered.max(set)))
    }

    /// Returns the figures up to `now`, and starts new ones. Open calls stay open.
    pub fn take(&mut self, now: VirtualTime) -> ServiceFigures {
        let clock = self.clock_at(now);
        self.figures.add_gap(clock.since(self.answered));
        self.answered = clock;
        core::mem::take(&mut self.figures)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const A: ProcessId = ProcessId(3);
    const B: ProcessId = ProcessId(4);

    fn at(millis: u64) -> VirtualTime {
        VirtualTime::ZERO.after(Span::from_millis(millis))
    }

    #[test]
    fn an_answer_to_any_client_ends_a_gap_and_short_gaps_are_no_outage() {
        let mut meter = CallMeter::default();
        meter.call(at(1_000), A);
        meter.call(at(1_050), B);
        meter.end(at(1_099), B, true);
        meter.end(at(1_199), A, true);
        let figures = meter.take(at(9_000));
        assert_eq!([figures.longest_gap, figures.outages], [Span::from_millis(100); 2]);
        assert_eq!(figures.latencies.percentile(99), Some(Span::from_millis(199)));
    }

    #[test]
    fn a_gap_outlasts_a_client_that_gives_up_and_counts_without_an_end() {
        let mut meter = CallMeter::default();
        meter.call(at(0), A);
        meter.end(at(200), A, false);
        meter.call(at(900), A);
        let figures = meter.take(at(950));
        assert_eq!(figures.outages, Span::from_millis(250));
        assert_eq!(figures.latencies.count(), 0);
        assert_eq!(meter.take(at(960)).longest_gap, Span::from_millis(10));
    }

    #[test]
    fn a_mark_cuts_a_gap() {
        let mut meter = CallMeter::default();
        let name = "m".parse().unwrap();
        meter.call(at(0), A);
        meter.mark(&name, at(300));
        assert_eq!(meter.longest_gap(Some(&name), at(310)), Span::from_millis(10));
        meter.end(at(320), A, true);
        assert_eq!(meter.longest_gap(Some(&name), at(999)), Span::from_millis(20));
        assert_eq!(meter.longest_gap(None, at(999)), Span::from_millis(320));
    }
}
