//! Finds the faults and the steps of a server's run in its records.
//!
//! The match on [`Fault`] has no wildcard, so a new fault needs its kind in `faults.rs`.

use super::faults::Kind;
use super::{Activity, AssertionCounts, PowerLosses, ServerRun};
use crate::stats::DISK_FAULTS;
use seaworthy_record::record::{
    ClientNote, Directive, FileAction, Note, Outcome, ProgramNote, Record, Response, ResponseTracker,
    Safeguard, StepResult, UnsyncedOperation,
};
use seaworthy_scenario::Scenario;
use sim_core::disk::tree::Survival;
use sim_core::order::map_of;
use sim_core::record::{FaultKind, MarkKind};
use sim_core::small_map::SmallSet;
use sim_core::{
    ClockChange, DiskError, Fault, FsyncMode, Interest, LinkQuality, PanicReport, ProcessId, Ratio,
    RecordKind, Stamp, VirtualTime,
};
use std::collections::BTreeMap;

/// The bytes that a disk writes at once.
const SECTOR: u64 = 512;

/// The bytes by which the bandwidths of two links are compared.
const PACKET: u64 = 1_500;

/// Collects a [`ServerRun`].
#[derive(Clone, Debug, Default)]
pub struct ServerObserver {
    nodes: u16,
    /// The quality of the links at the start, with which a step ends a fault.
    usual_link: Option<LinkQuality>,
    kinds: SmallSet<Kind>,
    /// The faults that were aimed at each node. One counts for its role if its kind has taken effect.
    targets: SmallSet<(ProcessId, Kind)>,
    run: ServerRun,
    assertions: AssertionCounts,
    responses: ResponseTracker,
    /// The nodes whose disks have an ordered journal now.
    journaled: SmallSet<ProcessId>,
    /// The node whose next `Crashed` record is a kill.
    killed: Option<ProcessId>,
    /// The kind of the last mark, if the step that left it may still end without an effect.
    mark: Option<MarkKind>,
    has_served: bool,
    /// Whether the liveness check has begun, whose changes heal the cluster.
    is_healing: bool,
    /// Whether that check has announced its next crash, as it does for a node whose disk has failed.
    is_crash_announced: bool,
    /// The deaths of processes that nothing has excused.
    pub deaths: Vec<(ProcessId, PanicReport)>,
}

impl ServerObserver {
    /// The records that it needs.
    pub const INTEREST: Interest = Interest::of(&[
        RecordKind::Injected,
        RecordKind::Crashed,
        RecordKind::Booted,
        RecordKind::Panicked,
        RecordKind::Paused,
        RecordKind::WriteFailed,
        RecordKind::OperationFailed,
        RecordKind::Noted,
        RecordKind::Marked,
        RecordKind::Declared,
    ])
    .union(ResponseTracker::INTEREST);

    /// Creates the observer for a run of this scenario.
    #[must_use]
    pub fn new(scenario: &Scenario) -> Self {
        let has_journal =
            |node: &ProcessId| scenario.storage.of(node.0).journal.is_some_and(|journal| !journal.is_none());
        let journaled = ProcessId::all(scenario.nodes).filter(has_journal).collect();

        let mut observer = Self {
            nodes: scenario.nodes,
            usual_link: Some(scenario.network.quality()),
            journaled,
            ..Self::default()
        };
        observer.kinds.extend(kinds_of_link(&scenario.network.quality(), None));
        observer
    }

    /// Notes that a node was asked to stop, which no record shows.
    pub fn note_shutdown(&mut self, node: ProcessId) {
        self.hit(node, Kind::Shutdown);
    }

    /// Notes that the time of day has jumped on a node, which no record shows either.
    pub fn note_wall_clock_jump(&mut self) {
        self.add(Kind::ClockJump);
    }

    /// Reads the next record.
    pub fn observe(&mut self, stamp: Stamp, record: &Record) {
        self.run.redirected.extend(self.responses.observe(stamp, record).filter(Response::is_redirected));

        let at = stamp.at;
        match record {
            Record::Injected { fault } => self.inject(at, fault),
            Record::Crashed { process, operation, .. } => self.crash(*process, operation.is_some()),
            Record::Paused { process } if process.0 < self.nodes => self.hit(*process, Kind::Pause),
            Record::Paused { .. } => self.add(Kind::PausedClient),
            Record::WriteFailed { process, .. } => self.aim(*process, Kind::FailedSync),
            Record::OperationFailed { process, error: DiskError::Device, .. } => {
                self.aim(*process, Kind::FailedWrite);
            }
            Record::OperationFailed { process, error: DiskError::NoSpace, .. } => {
                self.aim(*process, Kind::FullDisk);
            }

            Record::Captioned { kind, text } => self.caption(at, *kind, text),
            Record::Booted { process, .. } => drop(self.run.logs.remove(process)),
            Record::Panicked { process, report, .. } => self.deaths.push((*process, (**report).clone())),
            Record::Noted { process, note: Note::Program(note) } => self.note(*process, note),
            Record::Noted { note: Note::Return(back), .. } => {
                self.has_served |= !matches!(back.outcome, Outcome::Refused | Outcome::Unknown);
            }
            _ => {
                if let Some(Directive::StepEnded { result: StepResult::NoEffect, .. }) = Directive::of(record)
                {
                    self.forget_step();
                }
            }
        }
    }

    /// Returns the run. `calls` has what its clients did, and `disk_faults` the counts of [`DISK_FAULTS`].
    #[must_use]
    pub fn conclude(mut self, scenario: &Scenario, calls: Activity, disk_faults: &[u64]) -> ServerRun {
        let met = DISK_FAULTS.into_iter().zip(disk_faults).filter(|(_, count)| **count > 0);
        self.kinds.extend(met.filter_map(|(name, _)| Kind::of_disk_fault(name)));

        let calls = if self.kinds.is_empty() { calls.into_calm() } else { calls };
        let settings = scenario.program.settings.iter().map(|(name, value)| format!("{name}={value}"));
        let activity = Activity {
            runs: 1,
            faults: map_of(self.kinds.iter().map(|kind| (kind.name().to_string(), 1))),
            faults_by_role: self.faults_by_role(scenario),
            sizes: map_of([(self.nodes, 1)]),
            settings: map_of(settings.map(|setting| (setting, 1))),
            assertions: self.assertions,
            ..calls
        };
        let disk_faults =
            self.kinds.iter().filter(|kind| kind.is_of_disk()).map(|kind| kind.name()).collect();
        ServerRun { activity, disk_faults, roles: scenario.roles.clone(), ..self.run }
    }

    fn faults_by_role(&self, scenario: &Scenario) -> BTreeMap<String, BTreeMap<String, u64>> {
        let mut all = BTreeMap::new();
        for (role, nodes) in scenario.nodes_by_role() {
            let own =
                self.targets.iter().filter(|(node, kind)| nodes.contains(node) && self.kinds.contains(kind));
            all.insert(role.to_string(), map_of(own.map(|(_, kind)| (kind.name_for_role().to_string(), 1))));
        }
        all
    }

    /// Notes a fault of a node that may have no effect.
    fn aim(&mut self, node: ProcessId, kind: Kind) {
        if !self.is_healing {
            self.targets.insert((node, kind));
        }
    }

    /// Notes a fault of a node that has taken effect.
    fn hit(&mut self, node: ProcessId, kind: Kind) {
        self.aim(node, kind);
        self.add(kind);
    }

    fn add(&mut self, kind: Kind) {
        if self.is_healing {
            return;
        }
        self.kinds.insert(kind);
        if !self.has_served {
            self.kinds.insert(Kind::DuringBootstrap);
        }
    }

    fn caption(&mut self, at: VirtualTime, kind: MarkKind, text: &str) {
        use MarkKind::{Check, FailedExpectation, Failure, Liveness, Waiver};
        self.is_healing |= kind == Liveness;
        self.is_crash_announced = self.is_healing && kind == MarkKind::Fault(FaultKind::Crash);
        if self.is_healing || matches!(kind, MarkKind::Note | Check | Waiver | FailedExpectation | Failure) {
            return;
        }

        self.mark = Some(kind);
        self.run.step_count += 1;
        if self.run.steps.len() < ServerRun::STEPS_MAX {
            self.run.steps.push((at, text.to_string()));
        }
        if self.run.last_steps.len() == ServerRun::STEPS_MAX {
            self.run.last_steps.pop_front();
        }
        self.run.last_steps.push_back((at, text.to_string()));
    }

    fn forget_step(&mut self) {
        if self.mark.take().is_some() {
            self.run.step_count -= 1;
            self.run.last_steps.pop_back();
            self.run.steps.truncate(usize::try_from(self.run.step_count).unwrap_or(usize::MAX));
        }
    }

    fn note(&mut self, process: ProcessId, note: &ProgramNote) {
        match note {
            ProgramNote::Printed(line) => self.run.logs.get_or_default(process).add(line),
            ProgramNote::Client(ClientNote::Answer(answer)) => self.has_served |= answer.is_served(),
            ProgramNote::Assertion(it) => self.assertions.note(it.kind, &it.message, Some(it.holds)),
            ProgramNote::AssertionDeclared { kind, message } => self.assertions.note(*kind, message, None),
            ProgramNote::Stalled(_) => self.add(Kind::Stall),
            ProgramNote::Unsynced(all) => {
                for one in all {
                    self.note_loss(one);
                }
            }
            _ => {}
        }
    }

    /// Notes what a crash has done. The restart shows that, also if it is part of the liveness check.
    fn note_loss(&mut self, UnsyncedOperation { operation, survival, safeguard, .. }: &UnsyncedOperation) {
        self.kinds.extend(match survival {
            Survival::Kept => None,
            Survival::Lost => Some(Kind::LostWrite),
            Survival::Torn { .. } | Survival::Sectors { .. } => Some(Kind::TornWrite),
        });

        let losses = &mut self.run.power_losses;
        losses.leaves_zeros |= matches!(survival, Survival::Torn { is_padded: true, .. });
        if *safeguard == Some(Safeguard::DataBeforeSize) {
            losses.leaves_zeros = true;
        } else {
            losses.safeguard = losses.safeguard.into_iter().chain(*safeguard).min();
        }
        if let Survival::Torn { bytes: kept @ 1.., .. } = *survival
            && let FileAction::Write { offset, bytes } = operation.action
        {
            losses.tears_sector |= kept < bytes && !(offset + kept).is_multiple_of(SECTOR);
        }
    }

    fn crash(&mut self, node: ProcessId, is_in_write: bool) {
        if self.killed.take() == Some(node) {
            self.hit(node, if is_in_write { Kind::KillInWrite } else { Kind::Kill });
        } else if is_in_write {
            self.lose_power(node, Kind::PowerLossInWrite);
        }
    }

    fn lose_power(&mut self, node: ProcessId, kind: Kind) {
        // The liveness check may also crash a node that it leaves out. Nothing reads that disk again.
        if self.is_healing && !core::mem::take(&mut self.is_crash_announced) {
            return;
        }

        let PowerLosses { count, without_journal, in_last_check, .. } = &mut self.run.power_losses;
        *count += 1;
        *without_journal += u64::from(!self.journaled.contains(&node));
        *in_last_check |= self.is_healing;
        self.hit(node, kind);
    }

    fn inject(&mut self, at: VirtualTime, fault: &Fault) {
        use ClockChange::{Ahead, Back, Drift, Right, Wander};
        self.killed = None;
        // At time zero, faults set the cluster up. And `join` gives its node a new machine.
        let is_setup = at == VirtualTime::ZERO && self.mark.is_none();
        let is_replacement = !self.is_healing && self.mark == Some(MarkKind::Action);

        match fault {
            Fault::SetCrashMode { process, mode } if mode.journal.is_none() => {
                self.journaled.remove(process);
            }
            Fault::SetCrashMode { process, .. } => {
                self.journaled.insert(*process);
            }
            Fault::SetQuality { quality, .. } if is_setup => {
                self.kinds.extend(kinds_of_link(quality, self.usual_link.as_ref()));
            }
            Fault::SetClock { clock: Drift { ppm: 0 } | Right, .. } => {}
            Fault::SetClock { clock: Drift { .. } | Wander { .. }, .. } if is_setup => {
                self.kinds.insert(Kind::ClockDrift);
            }
            _ if is_setup => {}
            Fault::Crash { .. } | Fault::WipeDisk { .. } if is_replacement => {}

            Fault::Crash { process } => self.lose_power(*process, Kind::PowerLoss),
            Fault::Kill { process } => self.killed = Some(*process),
            Fault::Isolate { process, .. } => self.hit(*process, Kind::Isolation),
            Fault::Partition { groups, .. } => self.partition(groups),
            Fault::ResetConnections { .. } => self.add(Kind::Reset),
            Fault::Cut { .. } => self.add(Kind::Cut),
            Fault::Hold { .. } | Fault::HoldPending { .. } | Fault::Clog { .. } | Fault::Shuffle { .. } => {
                self.add(Kind::DelayedMessages);
            }
            Fault::DropPending { .. } | Fault::DropAfter { .. } => self.add(Kind::LostMessages),
            Fault::DuplicatePending { .. } => self.add(Kind::DuplicatedMessages),
            Fault::SetQuality { quality, .. } => self.change_link(quality),

            Fault::SetClock { clock: Ahead { .. } | Back { .. }, .. } => {
                self.add(Kind::ClockJump);
            }
            Fault::SetClock { .. } => self.add(Kind::ClockDrift),
            Fault::FailRead { process, nth: 1.. } => self.hit(*process, Kind::ReadError),
            Fault::LoseFile { process, .. } => self.hit(*process, Kind::LostFile),
            Fault::WipeDisk { process } => self.hit(*process, Kind::WipedDisk),

            // The counts of the disks show whether these take effect.
            Fault::SetDisk { process, .. } => self.aim(*process, Kind::SlowDisk),
            Fault::StallDisk { process } => self.aim(*process, Kind::StalledDisk),
            Fault::FlipBits { process, .. } | Fault::Misdirect { process, .. } => {
                self.aim(*process, Kind::DamagedFile);
            }
            Fault::SetHonesty { process, honesty } if *honesty != FsyncMode::Honest => {
                self.aim(*process, Kind::LyingSync);
            }

            // Other records show whether these take effect.
            Fault::Pause { .. }
            | Fault::CrashAt { .. }
            | Fault::CrashAtComing { .. }
            | Fault::KeepAtCrash { .. }
            | Fault::KillInstead { .. }
            | Fault::FailOperation { .. }
            | Fault::FailSync { .. }
            | Fault::LimitDisk { .. }
            // These end a fault.
            | Fault::SetHonesty { .. }
            | Fault::Restore { .. }
            | Fault::Reconnect { .. }
            | Fault::Heal
            | Fault::Release { .. }
            | Fault::DeliverOne { .. }
            | Fault::DeliverThis { .. }
            | Fault::DeliverAll { .. }
            | Fault::StopDropping { .. }
            | Fault::Restart { .. }
            | Fault::Resume { .. }
            | Fault::UnstallDisk { .. }
            | Fault::CompleteSync { .. }
            | Fault::DisarmCrash { .. }
            | Fault::HealDisk { .. }
            | Fault::FailRead { .. }
            // A server's messages have no kinds to redirect.
            | Fault::Redirect { .. } => {}
        }
    }

    fn partition(&mut self, groups: &[Vec<ProcessId>]) {
        let nodes_in = |group: &Vec<ProcessId>| group.iter().filter(|it| it.0 < self.nodes).count();
        let mut sizes: Vec<usize> = groups.iter().map(nodes_in).collect();
        // The nodes that are not named form another group.
        sizes.push(usize::from(self.nodes).saturating_sub(sizes.iter().sum()));
        sizes.retain(|size| *size > 0);

        let kind = match sizes[..] {
            // This ends a partition.
            [] | [_] => return,
            [1, _] | [_, 1] => Kind::PartitionOfOne,
            _ => Kind::OtherPartition,
        };
        self.add(kind);

        // A node that is alone on its side is isolated.
        let side_of = |node: ProcessId| groups.iter().position(|group| group.contains(&node));
        let sides = Vec::from_iter(ProcessId::all(self.nodes).map(side_of));
        for (node, own) in ProcessId::all(self.nodes).zip(&sides) {
            if sides.iter().filter(|side| *side == own).count() == 1 {
                self.aim(node, kind);
            }
        }
    }

    /// Notes a link change. One that neither loses nor duplicates messages changes their delay.
    fn change_link(&mut self, quality: &LinkQuality) {
        if self.usual_link.as_ref() == Some(quality) {
            return;
        }

        let mut kinds = kinds_of_link(quality, self.usual_link.as_ref());
        if kinds.is_empty() {
            kinds.push(Kind::DelayedMessages);
        }
        for kind in kinds {
            self.add(kind);
        }
    }
}

/// Returns the faults that a link of this quality has all the time. Being slower than `usual` is one.
fn kinds_of_link(quality: &LinkQuality, usual: Option<&LinkQuality>) -> Vec<Kind> {
    let is_slower = usual.is_some_and(|usual| {
        quality.latency.longest() > usual.latency.longest()
            || quality.bandwidth.time_for(PACKET) > usual.bandwidth.time_for(PACKET)
    });
    let rates = [
        (quality.loss, Kind::LostMessages),
        (quality.corrupt, Kind::LostMessages),
        (quality.duplicate, Kind::DuplicatedMessages),
        (quality.reorder, Kind::DelayedMessages),
    ];
    let kinds = rates.into_iter().filter(|(rate, _)| *rate != Ratio::ZERO).map(|(_, kind)| kind);
    kinds.chain(is_slower.then_some(Kind::DelayedMessages)).collect()
}
