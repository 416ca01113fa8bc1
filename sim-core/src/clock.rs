//! Local clocks: drift, jumps, and what a process reads from its own clock.
//!
//! # The model
//!
//! A run has one true time, the [`VirtualTime`], which orders all events. Each process also has a clock,
//! which shows the true time until a [`ClockChange`] makes it wrong.
//!
//! The rate of a clock affects both what the process reads and how long its timers take. If a clock is 25 %
//! too fast, a timer of 100 ms fires after 80 ms of true time. A jump affects only what the process reads, as
//! on a machine whose timers use a monotonic clock.

use crate::{Digest, Encode, ProcessId, Span, VirtualTime};

/// The time that a process's own clock shows, in nanoseconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(transparent))]
pub struct LocalTime(pub u64);

/// A change to a process's clock ([`Fault::SetClock`](crate::Fault::SetClock)).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(
    feature = "serde",
    derive(serde::Serialize, serde::Deserialize),
    serde(rename_all = "snake_case", deny_unknown_fields)
)]
pub enum ClockChange {
    /// Makes the clock run at a constant rate: too fast by `ppm` parts per million, or too slow if `ppm` is
    /// negative. With 0 it runs at the right rate again, but keeps the error that has built up.
    Drift {
        /// The error of the rate, from -500,000 to 500,000.
        ppm: i32,
    },
    /// Makes the clock run too fast by `ppm` parts per million in the first half of each period, and too slow
    /// by the same amount in the second half.
    Wander {
        /// The error of the rate, at most 500,000.
        ppm: u32,
        /// The period, at least 2 ns.
        period: Span,
    },
    /// Moves the clock forward. Timers are not affected.
    Ahead {
        /// The distance.
        by: Span,
    },
    /// Moves the clock back, but not below zero. Timers are not affected.
    Back {
        /// The distance.
        by: Span,
    },
    /// Sets the clock to the true time and the right rate. Timers are not affected by the jump.
    Right,
}

impl ClockChange {
    /// The largest error of a clock's rate in parts per million.
    pub const PPM_MAX: u32 = 500_000;

    /// Returns whether the rate and the period are within their limits.
    #[must_use]
    pub const fn is_possible(&self) -> bool {
        match self {
            Self::Drift { ppm } => ppm.unsigned_abs() <= Self::PPM_MAX,
            Self::Wander { ppm, period } => *ppm <= Self::PPM_MAX && period.nanos() >= 2,
            Self::Ahead { .. } | Self::Back { .. } | Self::Right => true,
        }
    }
}

impl Encode for ClockChange {
    fn encode(&self, digest: &mut Digest) {
        match self {
            Self::Drift { ppm } => digest.pair(u64::from(*ppm < 0) << 8, u64::from(ppm.unsigned_abs())),
            Self::Wander { ppm, period } => digest.pair(1 | u64::from(*ppm) << 8, period.nanos()),
            Self::Ahead { by } => digest.pair(2, by.nanos()),
            Self::Back { by } => digest.pair(3, by.nanos()),
            Self::Right => digest.word(4),
        }
    }
}

const MILLION: u128 = 1_000_000;

/// Returns the quotient and the remainder. Five hours of ticks fit in 64 bits, where division is much faster.
#[inline]
fn divide(dividend: u128, divisor: u128) -> (u128, u128) {
    match (u64::try_from(dividend), u64::try_from(divisor)) {
        (Ok(dividend), Ok(divisor)) => ((dividend / divisor).into(), (dividend % divisor).into()),
        _ => (dividend / divisor, dividend % divisor),
    }
}

/// The rate of a clock in ticks per nanosecond of virtual time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Rate {
    Steady(u128),
    /// Two rates, each with the part of the period in nanoseconds for which it applies.
    Alternating([(u128, u128); 2]),
}

impl Rate {
    /// Returns the ticks in `elapsed` nanoseconds.
    fn ticks_in(&self, elapsed: u128) -> u128 {
        match *self {
            Self::Steady(rate) => elapsed * rate,
            Self::Alternating([(first, length), (second, rest)]) => {
                let (periods, within) = divide(elapsed, length + rest);
                let whole = periods * (length * first + rest * second);
                whole + within.min(length) * first + within.saturating_sub(length) * second
            }
        }
    }

    /// Returns the smallest number of nanoseconds that contains `ticks`.
    fn nanos_for(self, ticks: u128) -> u128 {
        match self {
            Self::Steady(rate) => {
                let (nanos, rest) = divide(ticks, rate);
                nanos + u128::from(rest > 0)
            }
            Self::Alternating([(first, length), (second, rest)]) => {
                let period = length * first + rest * second;
                let (periods, within) = divide(ticks, period);
                let part = if within <= length * first {
                    within.div_ceil(first)
                } else {
                    length + (within - length * first).div_ceil(second)
                };
                periods * (length + rest) + part
            }
        }
    }
}

/// The clock of one process.
///
/// It counts ticks of a millionth of a nanosecond, so that a rate in parts per million is exact. Ticks only
/// increase, and timers run by them. Jumps change the offset, which is added to the ticks to get the reading.
/// Only the reading is rounded, down to whole nanoseconds. A delay ends at the first nanosecond of virtual
/// time at which the clock has counted all its ticks.
#[derive(Clone, Debug)]
pub(crate) struct Clock {
    rate: Rate,
    /// When the rate was last changed, and the ticks at that time.
    since: VirtualTime,
    base: u128,
    /// The difference between the reading and the ticks, in ticks.
    offset: i128,
    /// The ticks at which each timer is due.
    targets: Vec<u128>,
    /// The reading at `since` plus later jumps, so that a reading needs no division. `None` if the rate is
    /// wrong or the value is out of range.
    shown: Option<u64>,
}

impl Clock {
    fn new(timers: usize) -> Self {
        let rate = Rate::Steady(MILLION);
        let since = VirtualTime::ZERO;
        Self { rate, since, base: 0, offset: 0, targets: vec![0; timers], shown: Some(0) }
    }

    #[inline]
    fn ticks(&self, now: VirtualTime) -> u128 {
        let elapsed = u128::from(now.since(self.since).nanos());
        self.base + if self.has_right_rate() { elapsed * MILLION } else { self.rate.ticks_in(elapsed) }
    }

    /// Returns whether the clock neither drifts nor wanders, as is usual.
    #[inline]
    fn has_right_rate(&self) -> bool {
        matches!(self.rate, Rate::Steady(MILLION))
    }

    #[inline]
    fn reading(&self, now: VirtualTime) -> LocalTime {
        match self.shown {
            Some(shown) => LocalTime(shown.saturating_add(now.since(self.since).nanos())),
            None => self.computed_reading(now),
        }
    }

    #[inline(never)]
    fn computed_reading(&self, now: VirtualTime) -> LocalTime {
        let shown = self.ticks(now).saturating_add_signed(self.offset);
        LocalTime(u64::try_from(divide(shown, MILLION).0).unwrap_or(u64::MAX))
    }

    fn time_of(&self, target: u128) -> VirtualTime {
        let nanos_for = self.rate.nanos_for(target.saturating_sub(self.base));
        self.since.after(Span::from_nanos(u64::try_from(nanos_for).unwrap_or(u64::MAX)))
    }

    #[inline(never)]
    fn arm(&mut self, timer: u8, now: VirtualTime, delay: Span) -> VirtualTime {
        let target = self.ticks(now) + u128::from(delay.nanos()) * MILLION;
        self.targets[usize::from(timer)] = target;
        if self.has_right_rate() { now.after(delay) } else { self.time_of(target) }
    }

    fn change(&mut self, change: ClockChange, now: VirtualTime) {
        self.change_ticks(change, now);
        let ticks = if self.has_right_rate() { self.base.checked_add_signed(self.offset) } else { None };
        self.shown = ticks.and_then(|ticks| u64::try_from(divide(ticks, MILLION).0).ok());
    }

    fn change_ticks(&mut self, change: ClockChange, now: VirtualTime) {
        let signed = |ticks: u128| i128::try_from(ticks).expect("292 years are fewer than 2^127 ticks");
        let rate = match change {
            ClockChange::Drift { ppm } => {
                let by = u128::from(ppm.unsigned_abs());
                Rate::Steady(if ppm < 0 { MILLION - by } else { MILLION + by })
            }
            ClockChange::Wander { ppm, period } => {
                let by = u128::from(ppm);
                let period = u128::from(period.nanos());
                Rate::Alternating([(MILLION + by, period / 2), (MILLION - by, period - period / 2)])
            }
            ClockChange::Ahead { by } => {
                self.offset += signed(u128::from(by.nanos()) * MILLION);
                return;
            }
            ClockChange::Back { by } => {
                let offset = self.offset - signed(u128::from(by.nanos()) * MILLION);
                self.offset = offset.max(-signed(self.ticks(now)));
                return;
            }
            ClockChange::Right => {
                self.offset = signed(u128::from(now.nanos()) * MILLION) - signed(self.ticks(now));
                Rate::Steady(MILLION)
            }
        };

        self.base = self.ticks(now);
        self.since = now;
        self.rate = rate;
    }
}

/// The clocks of all processes. Empty until one of them is changed.
#[derive(Clone, Debug, Default)]
pub(crate) struct Clocks {
    clocks: Vec<Clock>,
}

impl Clocks {
    /// Returns what the clock of a process shows.
    #[inline]
    pub(crate) fn reading(&self, process: ProcessId, now: VirtualTime) -> LocalTime {
        match self.clocks.get(process.index()) {
            None => LocalTime(now.nanos()),
            Some(clock) => clock.reading(now),
        }
    }

    /// Arms a timer of a process with a delay that begins now, and returns when it ends.
    #[inline(always)]
    pub(crate) fn arm(
        &mut self,
        process: ProcessId,
        timer: u8,
        now: VirtualTime,
        delay: Span,
    ) -> VirtualTime {
        match self.clocks.get_mut(process.index()) {
            None => now.after(delay),
            Some(clock) => clock.arm(timer, now, delay),
        }
    }

    /// Changes the clock of one of `count` processes. `deadlines` are those of all timers of all processes.
    pub(crate) fn change(
        &mut self,
        process: ProcessId,
        count: u16,
        change: ClockChange,
        now: VirtualTime,
        timers: usize,
        deadlines: impl Iterator<Item = VirtualTime>,
    ) {
        if self.clocks.is_empty() {
            self.clocks = vec![Clock::new(timers); usize::from(count)];
            // Until now every clock was right, so ticks and virtual time agree.
            let targets = self.clocks.iter_mut().flat_map(|clock| &mut clock.targets);
            for (target, deadline) in targets.zip(deadlines) {
                *target = u128::from(deadline.nanos()) * MILLION;
            }
        }
        self.clocks[process.index()].change(change, now);
    }

    /// Returns the rest of an armed timer's delay, measured by its process's clock.
    pub(crate) fn remaining(
        &self,
        process: ProcessId,
        timer: u8,
        deadline: VirtualTime,
        now: VirtualTime,
    ) -> Span {
        match self.clocks.get(process.index()) {
            None => deadline.since(now),
            Some(clock) => {
                let left = clock.targets[usize::from(timer)].saturating_sub(clock.ticks(now)) / MILLION;
                Span::from_nanos(u64::try_from(left).unwrap_or(u64::MAX))
            }
        }
    }

    /// Returns when an armed timer is due after a change to its clock.
    pub(crate) fn due(&self, process: ProcessId, timer: u8) -> VirtualTime {
        let clock = &self.clocks[process.index()];
        clock.time_of(clock.targets[usize::from(timer)])
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::RandomStream;

    fn at(nanos: u64) -> VirtualTime {
        VirtualTime::from_nanos(nanos)
    }

    /// A clock that is advanced one nanosecond at a time.
    struct SteppedClock {
        clock: Clock,
        ticks: u128,
        /// The position within the current period.
        within: u64,
        change: ClockChange,
        offset: i128,
    }

    impl SteppedClock {
        fn tick(&mut self) {
            self.ticks += match self.change {
                ClockChange::Drift { ppm } => u128::try_from(1_000_000 + ppm).unwrap(),
                ClockChange::Wander { ppm, period } => {
                    let is_fast = self.within % period.nanos() < period.nanos() / 2;
                    u128::from(if is_fast { 1_000_000 + ppm } else { 1_000_000 - ppm })
                }
                ClockChange::Ahead { .. } | ClockChange::Back { .. } | ClockChange::Right => 1_000_000,
            };
            self.within += 1;
        }

        fn reading(&self) -> u64 {
            u64::try_from((i128::try_from(self.ticks).unwrap() + self.offset) / 1_000_000).unwrap()
        }

        fn change(&mut self, change: ClockChange, now: u64) {
            let ticks = i128::try_from(self.ticks).unwrap();
            match change {
                ClockChange::Ahead { by } => self.offset += i128::from(by.nanos()) * 1_000_000,
                ClockChange::Back { by } => {
                    self.offset = (self.offset - i128::from(by.nanos()) * 1_000_000).max(-ticks);
                }
                ClockChange::Right => {
                    self.offset = i128::from(now) * 1_000_000 - ticks;
                    self.change = change;
                    self.within = 0;
                }
                ClockChange::Drift { .. } | ClockChange::Wander { .. } => {
                    self.change = change;
                    self.within = 0;
                }
            }
            self.clock.change(change, at(now));
        }
    }

    fn drawn(stream: &mut RandomStream) -> ClockChange {
        let ppm = u32::try_from(stream.below(500_001)).unwrap();
        let by = Span::from_nanos(stream.below(300));
        match stream.below(6) {
            0 => ClockChange::Drift { ppm: i32::try_from(ppm).unwrap() },
            1 => ClockChange::Drift { ppm: -i32::try_from(ppm).unwrap() },
            2 => ClockChange::Wander { ppm, period: Span::from_nanos(2 + stream.below(40)) },
            3 => ClockChange::Ahead { by },
            4 => ClockChange::Back { by },
            _ => ClockChange::Right,
        }
    }

    #[test]
    fn a_clock_and_its_timers_match_a_nanosecond_by_nanosecond_simulation() {
        for seed in 0..300 {
            let mut stream = RandomStream::new(seed, "clock", 0);
            let clock = Clock::new(1);
            let mut slow = SteppedClock { clock, ticks: 0, within: 0, change: ClockChange::Right, offset: 0 };
            // The ticks at which the current delay ends.
            let mut delay: Option<u128> = None;
            for now in 0..1_000 {
                if stream.one_in(50) {
                    slow.change(drawn(&mut stream), now);
                }
                assert_eq!(slow.clock.ticks(at(now)), slow.ticks, "seed {seed} at {now}");
                assert_eq!(slow.clock.reading(at(now)).0, slow.reading(), "seed {seed} at {now}");
                match delay {
                    Some(target) if slow.ticks >= target => {
                        assert_eq!(slow.clock.time_of(target).nanos().max(now), now, "seed {seed} at {now}");
                        delay = None;
                    }
                    Some(target) => assert!(slow.clock.time_of(target).nanos() > now, "seed {seed} at {now}"),
                    None => delay = Some(slow.ticks + u128::from(stream.below(90)) * 1_000_000),
                }
                slow.tick();
            }
        }
    }

    #[test]
    fn a_clock_stays_exact_over_a_century_and_saturates_at_the_end_of_time() {
        let mut clock = Clock::new(1);
        let century = 100 * 365 * 86_400 * 1_000_000_000;
        clock.change(ClockChange::Drift { ppm: 1 }, at(0));
        assert_eq!(clock.reading(at(century)).0, century + century / 1_000_000);
        for k in 0..1_000 {
            clock.change(ClockChange::Drift { ppm: 1 }, at(century / 1_000 * k));
        }
        assert_eq!(
            clock.reading(at(century)).0,
            century + century / 1_000_000,
            "no matter how often it is set"
        );
        clock.change(ClockChange::Drift { ppm: 500_000 }, VirtualTime::MAX);
        for _ in 0..4 {
            clock.change(ClockChange::Ahead { by: Span::MAX }, VirtualTime::MAX);
        }
        assert_eq!(clock.reading(VirtualTime::MAX).0, u64::MAX);
        assert_eq!(clock.time_of(u128::MAX >> 8), VirtualTime::MAX);
    }

    #[test]
    fn rates_and_periods_outside_their_limits_are_invalid() {
        let period = Span::from_nanos(2);
        for (change, is_possible) in [
            (ClockChange::Drift { ppm: 500_000 }, true),
            (ClockChange::Drift { ppm: -500_000 }, true),
            (ClockChange::Drift { ppm: 500_001 }, false),
            (ClockChange::Drift { ppm: i32::MIN }, false),
            (ClockChange::Wander { ppm: 500_000, period }, true),
            (ClockChange::Wander { ppm: 500_001, period }, false),
            (ClockChange::Wander { ppm: 1, period: Span::from_nanos(1) }, false),
            (ClockChange::Back { by: Span::MAX }, true),
        ] {
            assert_eq!(change.is_possible(), is_possible, "{change:?}");
        }
    }
}
