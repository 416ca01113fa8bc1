//! Random fault plans: all faults of a run, drawn in advance.

#[cfg(test)]
mod tests;

use crate::order::sort_by_key;
use crate::{
    ClockChange, CrashKeeps, CrashMode, CrashPoint, DiskQuality, Fault, InFlight, Latency, LinkQuality,
    ProcessId, RandomStream, Ratio, Settings, Span, VirtualTime,
};

/// Which faults a [`FaultPlan`] can contain, how many, and how often relative to each other.
///
/// A weight of 0 turns a kind of fault off. Runs that leave some kinds out find more bugs than runs that
/// always do everything (Groce et al., "Swarm Testing", ISSTA 2012).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FaultMix {
    /// The smallest and the largest number of faults.
    pub count: (u32, u32),
    /// The earliest time at which a fault begins.
    pub begin: VirtualTime,
    /// The latest time at which a fault begins. It can end later.
    pub end: VirtualTime,
    /// The shortest and the longest duration of a fault.
    pub lasting: (Span, Span),
    /// The largest number of processes that are crashed or paused at the same time.
    pub down_max: u16,
    /// Weight of partitions into two or three groups.
    pub partition: u32,
    /// Weight of isolating a process.
    pub isolate: u32,
    /// Weight of cutting a link in one direction.
    pub cut_one_way: u32,
    /// Weight of stalling a link.
    pub clog: u32,
    /// Weight of making a link slow, lossy or both.
    pub degrade: u32,
    /// Weight of crashing and restarting a process.
    pub crash: u32,
    /// Weight of pausing a process.
    pub pause: u32,
    /// Share of cuts that let messages already in flight arrive.
    pub keep_in_flight: Ratio,
    /// Weight of making a disk slow.
    pub slow_disk: u32,
    /// Weight of stalling a disk.
    pub stall_disk: u32,
    /// Weight of crashing a process at one of its next storage operations, and restarting it.
    pub crash_in_write: u32,
    /// Weight of changing what a crash keeps of data that is not durable.
    pub crash_mode: u32,
    /// Weight of making a clock run too fast or too slow. The accumulated error stays when the fault ends.
    pub clock: u32,
    /// The largest error of a clock's rate in parts per million.
    pub clock_ppm_max: u32,
}

impl FaultMix {
    /// Returns a mix of all network faults, crashes and pauses, equally likely: one to six faults of 20 to
    /// 800 ms that begin within two seconds of `begin`, with at most `down_max` processes down at a time.
    #[must_use]
    pub fn network_and_processes(begin: VirtualTime, down_max: u16) -> Self {
        Self {
            count: (1, 6),
            begin,
            end: begin.after(Span::from_secs(2)),
            lasting: (Span::from_millis(20), Span::from_millis(800)),
            down_max,
            partition: 1,
            isolate: 1,
            cut_one_way: 1,
            clog: 1,
            degrade: 1,
            crash: 1,
            pause: 1,
            keep_in_flight: Ratio::from_percent(50),
            slow_disk: 0,
            stall_disk: 0,
            crash_in_write: 0,
            crash_mode: 0,
            clock: 0,
            clock_ppm_max: 50_000,
        }
    }

    /// Adds disk and clock faults with a weight of 1 each.
    #[must_use]
    pub fn with_disks_and_clocks(self) -> Self {
        Self { slow_disk: 1, stall_disk: 1, crash_in_write: 1, crash_mode: 1, clock: 1, ..self }
    }
}

/// A fault and the time to inject it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PlannedFault {
    /// The time.
    pub at: VirtualTime,
    /// The fault.
    pub fault: Fault,
}

/// A list of faults in order of time.
///
/// [`Self::draw`] draws only faults that a crash-tolerant protocol must tolerate (see [`Fault`]), and each
/// fault is undone after its duration. To use a plan, run to the time of each fault and inject it:
///
/// ```
/// # fn run<P: sim_core::Process>(simulation: &mut sim_core::Simulation<P>, plan: &sim_core::FaultPlan) {
/// for planned in &plan.faults {
///     simulation.run_until(planned.at);
///     simulation.inject(&planned.fault).expect("a drawn fault is valid");
/// }
/// # }
/// ```
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FaultPlan {
    /// The faults, earliest first.
    pub faults: Vec<PlannedFault>,
}

/// A kind of fault that can be drawn.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum PlannedKind {
    Partition,
    Isolate,
    CutOneWay,
    Clog,
    Degrade,
    Crash,
    Pause,
    SlowDisk,
    StallDisk,
    CrashInWrite,
    CrashMode,
    Clock,
}

impl PlannedKind {
    /// Returns all kinds with their weights. A kind without weight takes no share of a draw, so it changes
    /// no plan of a mix that lacks it.
    fn weights(mix: &FaultMix) -> [(Self, u32); 12] {
        [
            (Self::Partition, mix.partition),
            (Self::Isolate, mix.isolate),
            (Self::CutOneWay, mix.cut_one_way),
            (Self::Clog, mix.clog),
            (Self::Degrade, mix.degrade),
            (Self::Crash, mix.crash),
            (Self::Pause, mix.pause),
            (Self::SlowDisk, mix.slow_disk),
            (Self::StallDisk, mix.stall_disk),
            (Self::CrashInWrite, mix.crash_in_write),
            (Self::CrashMode, mix.crash_mode),
            (Self::Clock, mix.clock),
        ]
    }

    fn takes_process_down(self) -> bool {
        matches!(self, Self::Crash | Self::Pause | Self::CrashInWrite)
    }

    fn affects_network(self) -> bool {
        matches!(self, Self::Partition | Self::Isolate | Self::CutOneWay | Self::Clog | Self::Degrade)
    }
}

/// A drawn fault, from its beginning to its end.
struct DrawnFault {
    kind: PlannedKind,
    /// For a fault of one process, that process. For a network fault, all processes in random order.
    processes: Vec<ProcessId>,
    at: VirtualTime,
    until: VirtualTime,
}

impl DrawnFault {
    fn overlaps(&self, other: &Self) -> bool {
        self.at <= other.until && other.at <= self.until
    }

    /// Returns the process or the two ends of the link that the fault affects.
    fn affected(&self) -> &[ProcessId] {
        let count = if let PlannedKind::CutOneWay | PlannedKind::Degrade = self.kind { 2 } else { 1 };
        &self.processes[..count]
    }

    /// Returns whether the end of one fault would also end the other, or both take the same process down.
    fn conflicts(&self, other: &Self) -> bool {
        let one = self.affected();
        let two = other.affected();
        let conflicts = match (self.kind, other.kind) {
            (PlannedKind::Partition, PlannedKind::Partition) => true,
            (PlannedKind::Clog, PlannedKind::Clog) => false,
            // Reconnecting an isolated process also restores its links.
            (
                PlannedKind::Isolate | PlannedKind::CutOneWay,
                PlannedKind::Isolate | PlannedKind::CutOneWay,
            ) => one.iter().any(|process| two.contains(process)),
            (kind, other) if kind.takes_process_down() && other.takes_process_down() => one == two,
            (kind, other) => kind == other && one == two,
        };
        conflicts && self.overlaps(other)
    }
}

impl FaultPlan {
    /// Draws a plan for `processes` processes whose links and disks have the given `settings` when no fault
    /// is active.
    ///
    /// `index` distinguishes several plans of one seed. Every fault has its own random stream, so two mixes
    /// that differ only in `count` begin with the same faults.
    #[must_use]
    pub fn draw(mix: &FaultMix, processes: u16, settings: &Settings, seed: u64, index: u64) -> Self {
        let kinds = PlannedKind::weights(mix);
        let weights = kinds.map(|(_, weight)| weight);
        let mut plan = Self::default();
        if weights.iter().all(|weight| *weight == 0) || processes == 0 {
            return plan;
        }

        let mut stream = RandomStream::new(seed, "faults", index << 32);
        let count = stream.between(u64::from(mix.count.0), u64::from(mix.count.1));
        let mut accepted: Vec<DrawnFault> = Vec::new();
        for number in 1..=count {
            let mut stream = RandomStream::new(seed, "faults", index << 32 | number);
            let at = mix.begin.after(stream.span(Span::ZERO, mix.end.since(mix.begin)));
            let until = at.after(stream.span(mix.lasting.0, mix.lasting.1));
            let (kind, _) = kinds[stream.weighted(&weights)];

            let mut affected: Vec<ProcessId> = ProcessId::all(processes).collect();
            if !kind.affects_network() {
                affected = vec![*stream.pick(&affected)];
            } else if processes > 1 {
                stream.shuffle(&mut affected);
            } else {
                continue;
            }

            let drawn = DrawnFault { kind, processes: affected, at, until };
            let is_down = |other: &&DrawnFault| other.kind.takes_process_down() && drawn.overlaps(other);
            let is_too_many = kind.takes_process_down()
                && accepted.iter().filter(is_down).count() >= usize::from(mix.down_max);
            if !is_too_many && !accepted.iter().any(|other| drawn.conflicts(other)) {
                plan.add(&drawn, &mut stream, mix, settings);
                accepted.push(drawn);
            }
        }

        // The sort is stable: faults at the same time stay in the order in which they were drawn.
        sort_by_key(&mut plan.faults, |planned| planned.at);
        plan
    }

    /// Adds a fault and the fault that undoes it.
    fn add(&mut self, drawn: &DrawnFault, stream: &mut RandomStream, mix: &FaultMix, settings: &Settings) {
        let process = drawn.processes[0];
        let from = process;
        let to = drawn.processes.get(1).copied().unwrap_or(process);
        let keeps_in_flight = drawn.kind.affects_network() && stream.happens(mix.keep_in_flight);
        let in_flight = if keeps_in_flight { InFlight::Keep } else { InFlight::Drop };

        let (fault, undo) = match drawn.kind {
            PlannedKind::Partition => (
                Fault::Partition { groups: groups(stream, &drawn.processes), in_flight },
                Fault::Partition { groups: Vec::new(), in_flight: InFlight::Keep },
            ),
            PlannedKind::Isolate => (Fault::Isolate { process, in_flight }, Fault::Reconnect { process }),
            PlannedKind::CutOneWay => (Fault::Cut { from, to, in_flight }, Fault::Restore { from, to }),
            // It ends by itself.
            PlannedKind::Clog => {
                return self.push(drawn.at, Fault::Clog { from, to, span: drawn.until.since(drawn.at) });
            }
            PlannedKind::Degrade => (
                Fault::SetQuality { from, to, quality: degraded_link(stream, &settings.link) },
                Fault::SetQuality { from, to, quality: settings.link },
            ),
            PlannedKind::Crash => (Fault::Crash { process }, Fault::Restart { process }),
            PlannedKind::Pause => (Fault::Pause { process }, Fault::Resume { process }),
            PlannedKind::CrashInWrite => {
                let coming = stream.between(1, 12);
                let when = *stream.pick(&[CrashPoint::Before, CrashPoint::Torn, CrashPoint::After]);
                (Fault::CrashAtComing { process, coming, when }, Fault::Restart { process })
            }
            PlannedKind::SlowDisk => (
                Fault::SetDisk { process, quality: Box::new(slow_disk(stream, &settings.disk)) },
                Fault::SetDisk { process, quality: Box::new(settings.disk) },
            ),
            PlannedKind::StallDisk => (Fault::StallDisk { process }, Fault::UnstallDisk { process }),
            PlannedKind::CrashMode => {
                let kept = *stream.pick(&[CrashKeeps::Nothing, CrashKeeps::Prefix, CrashKeeps::Any]);
                let mode = CrashMode { kept, torn: stream.coin(), ..settings.crash };
                (Fault::SetCrashMode { process, mode }, Fault::SetCrashMode { process, mode: settings.crash })
            }
            PlannedKind::Clock => (
                Fault::SetClock { process, clock: wrong_clock(stream, mix.clock_ppm_max) },
                Fault::SetClock { process, clock: ClockChange::Drift { ppm: 0 } },
            ),
        };

        self.push(drawn.at, fault);
        if drawn.kind == PlannedKind::CrashInWrite {
            // The process may not have reached that operation.
            self.push(drawn.until, Fault::DisarmCrash { process });
        }
        self.push(drawn.until, undo);
    }

    fn push(&mut self, at: VirtualTime, fault: Fault) {
        self.faults.push(PlannedFault { at, fault });
    }
}

/// Returns two groups, or three in some of the cases. None is empty.
fn groups(stream: &mut RandomStream, order: &[ProcessId]) -> Vec<Vec<ProcessId>> {
    let first = 1 + stream.index(order.len() - 1);
    let (left, right) = order.split_at(first);
    let mut groups = vec![left.to_vec(), right.to_vec()];
    if right.len() > 1 && stream.one_in(4) {
        let third = groups[1].split_off(1 + stream.index(right.len() - 1));
        groups.push(third);
    }
    groups
}

fn degraded_link(stream: &mut RandomStream, normal: &LinkQuality) -> LinkQuality {
    let mut quality = *normal;
    if stream.coin() {
        quality.latency = slower(stream, normal.latency, 20, 400);
    }
    if stream.coin() {
        quality.loss = Ratio::from_percent(u32::try_from(stream.between(5, 60)).unwrap_or(60));
    }
    if stream.coin() {
        quality.duplicate = Ratio::from_percent(30);
    }
    quality
}

fn slow_disk(stream: &mut RandomStream, normal: &DiskQuality) -> DiskQuality {
    let mut quality = *normal;
    if stream.coin() {
        quality.write = slower(stream, normal.write, 5, 200);
    }
    quality.sync = slower(stream, normal.sync, 5, 200);
    if stream.coin() {
        quality.notice = slower(stream, normal.notice, 5, 200);
    }
    quality
}

/// Returns a uniform latency from the shortest normal one to `min` to `max` milliseconds more.
fn slower(stream: &mut RandomStream, normal: Latency, min: u64, max: u64) -> Latency {
    let shortest = normal.sample(0);
    Latency::Uniform(shortest, shortest.plus(Span::from_millis(stream.between(min, max))))
}

/// Returns a clock that drifts, or one that alternates between too fast and too slow, by at most `ppm_max`.
fn wrong_clock(stream: &mut RandomStream, ppm_max: u32) -> ClockChange {
    let ppm_max = ppm_max.min(ClockChange::PPM_MAX);
    let ppm = u32::try_from(stream.between(1, u64::from(ppm_max.max(1)))).unwrap_or(ppm_max);
    if stream.one_in(4) {
        return ClockChange::Wander { ppm, period: Span::from_millis(stream.between(10, 500)) };
    }
    let ppm = i32::try_from(ppm).unwrap_or(0);
    ClockChange::Drift { ppm: if stream.coin() { ppm } else { -ppm } }
}
