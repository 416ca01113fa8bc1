//! Stretches or compresses all times of a drawn scenario.
//!
//! The strategies are tuned for election timeouts of a few hundred milliseconds. With the same proportions,
//! other timeouts get the same races in the same number of events.

use crate::duration::{proportion, scaled};
use crate::walk::for_each_step;
use seaworthy_scenario::{
    End, Fate, LinkRule, NetworkOptions, Periodic, Pin, Scenario, Sleep, Step, StorageOptions,
};
use sim_core::{Bandwidth, Latency, Span};

/// The factor that turns `from` into `to`.
#[derive(Clone, Copy)]
pub(crate) struct Scale {
    pub(crate) from: Span,
    pub(crate) to: Span,
}

/// A value that contains times.
pub(crate) trait Timed {
    /// Multiplies the times by a factor.
    fn scale(&mut self, by: Scale);
}

impl Timed for Span {
    fn scale(&mut self, by: Scale) {
        // Most steps reject a time of zero.
        if *self > Self::ZERO {
            *self = scaled(*self, by.to, by.from).max(Self::from_nanos(1));
        }
    }
}

impl Timed for Bandwidth {
    fn scale(&mut self, by: Scale) {
        if !self.is_unlimited() {
            let bytes = proportion(self.bytes(), by.from.nanos(), by.to.nanos());
            *self = Self::per_second(bytes.max(1));
        }
    }
}

impl<T: Timed> Timed for Option<T> {
    fn scale(&mut self, by: Scale) {
        if let Some(value) = self {
            value.scale(by);
        }
    }
}

impl<T: Timed> Timed for [T] {
    fn scale(&mut self, by: Scale) {
        for value in self {
            value.scale(by);
        }
    }
}

impl Timed for (Span, Span) {
    fn scale(&mut self, by: Scale) {
        self.0.scale(by);
        self.1.scale(by);
    }
}

impl Timed for Latency {
    fn scale(&mut self, by: Scale) {
        match self {
            Self::Constant(span) => span.scale(by),
            Self::Uniform(min, max) => {
                min.scale(by);
                max.scale(by);
            }
            Self::HeavyTail { min, typical, max } => {
                min.scale(by);
                typical.scale(by);
                max.scale(by);
            }
            Self::Bimodal { fast, slow, .. } => {
                fast.scale(by);
                slow.scale(by);
            }
        }
    }
}

impl Timed for Periodic {
    fn scale(&mut self, by: Scale) {
        self.period.scale(by);
    }
}

impl Timed for LinkRule {
    fn scale(&mut self, by: Scale) {
        self.latency.scale(by);
        self.reorder_by.scale(by);
        self.bandwidth.scale(by);
    }
}

impl Timed for NetworkOptions {
    fn scale(&mut self, by: Scale) {
        self.latency.scale(by);
        self.reorder_by.scale(by);
        self.bandwidth.scale(by);
        self.links.scale(by);
    }
}

impl Timed for StorageOptions {
    fn scale(&mut self, by: Scale) {
        self.write.scale(by);
        self.notice.scale(by);
        self.bandwidth.scale(by);

        for disk in self.nodes.values_mut() {
            disk.write.scale(by);
            disk.notice.scale(by);
            disk.bandwidth.scale(by);
        }
    }
}

impl Timed for Pin {
    fn scale(&mut self, by: Scale) {
        match self {
            Self::ElectionTimeout(pin) => pin.delays.scale(by),
            Self::Message(pin) => {
                if let Fate::Latency(span) = &mut pin.fate {
                    span.scale(by);
                }
            }
        }
    }
}

/// Scales all times except those of the Raft options. Clock offsets and jumps stay: no timer depends on them.
pub(crate) fn scale(scenario: &mut Scenario, by: Scale) {
    scenario.network.scale(by);
    scenario.storage.scale(by);
    scenario.pins.scale(by);
    scenario.program.call_timeout.scale(by);
    for_each_step(&mut scenario.steps, |step| scale_step(step, by));

    for clock in scenario.clocks.values_mut() {
        clock.periodic.scale(by);
    }

    if let Some(workload) = &mut scenario.workload {
        workload.start.scale(by);
        workload.think.scale(by);
        workload.timeout.scale(by);
        workload.give_up.scale(by);
    }

    if let End::Live(live) = &mut scenario.end {
        live.within.scale(by);
        live.stable_for.scale(by);
    }
}

fn scale_step(step: &mut Step, by: Scale) {
    match step {
        Step::Sleep(Sleep::For(span)) => span.scale(by),
        Step::Read(read) => read.within.scale(by),
        Step::Clog(clog) => clog.span.scale(by),
        Step::SetLink(rule) => rule.scale(by),
        Step::Pin(pin) => pin.scale(by),
        Step::StallRandomly(stall) => stall.longest.scale(by),
        Step::SetClock(clock) => clock.periodic.scale(by),
        Step::Replace(replace) => replace.within.scale(by),
        Step::Provoke(chain) => chain.stop_after.scale(by),
        Step::SlowDisk(disk) => {
            disk.write.scale(by);
            disk.notice.scale(by);
            disk.bandwidth.scale(by);
        }
        _ => {}
    }
}
