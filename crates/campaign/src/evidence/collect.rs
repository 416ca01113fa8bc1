//! Collects what led up to the first violation of a failed run.

use super::event::{Event, EventFinder};
use crate::results::{Evidence, EvidenceKind};
use seaworthy_checker::cluster_state::ClusterState;
use seaworthy_failure::determinism;
use seaworthy_failure::recordings::Recordings;
use seaworthy_node::{Program, Setting};
use seaworthy_outcome::Outcome;
use seaworthy_record::record::{Frame, MessageFacts, Note, ProgramNote, Record, Thread};
use seaworthy_record::violation::{RuleId, Violation};
use seaworthy_runner::internals::{is_flow, require_verdict};
use seaworthy_runner::{Done, Limits, Unavailable, build};
use seaworthy_scenario::{RaftOptions, Scenario, Step};
use sim_core::small_map::SmallMap;
use sim_core::{Interest, Observer, ProcessId, Stamp};

/// The options that an entry can demand. `mixed_` means on for some nodes and off for others.
pub const OPTIONS: [&str; 8] = [
    "mixed_pre_vote",
    "mixed_check_quorum",
    "pre_vote",
    "check_quorum",
    "lease_reads",
    "priority",
    "forward_proposals",
    "transfer_on_shutdown",
];

/// What precedes the name of an administrative operation in the evidence of a step.
pub const ADMINISTER: &str = "administer ";

/// The evidence of a step `set_clock` that makes a clock jump.
pub const CLOCK_JUMP: &str = "set_clock jump";

/// The most printed lines to keep, and the most characters of each. Results hold them for every failure.
const LINES_MAX: usize = 32;
const CHARACTERS_MAX: usize = 160;

/// Returns the evidence of a run with this violation. Replays the run unless `recordings` have it, and fails
/// if the replay of a native program differs.
pub fn collect(
    scenario: &Scenario,
    outcome: &Outcome,
    limits: Limits,
    violation: &Violation,
    recordings: &Recordings,
) -> Result<Evidence, Unavailable> {
    let mut cluster = ClusterState::new(scenario.nodes);
    for (node, disk) in build::disks::beginnings(scenario) {
        cluster.begin_with(node, disk);
    }

    let mut collector = Collector {
        violation,
        evidence: Evidence::new(),
        finder: EventFinder::new(cluster),
        events: SmallMap::new(),
        stalled: Vec::new(),
    };
    let mut log = Vec::new();
    let again = recordings.read(scenario, outcome.seed, limits, &mut collector, Some(&mut log))?;
    require_verdict(scenario, &again)?;
    determinism::compare(scenario, outcome, &again)?;

    for ((node, event), age) in core::mem::take(&mut collector.events) {
        collector.add(EvidenceKind::AfterAnywhere, event.name(), age);
        if violation.node.is_none_or(|own| own == node) {
            collector.add(EvidenceKind::After, event.name(), age);
        }
    }

    let mut options: Vec<RaftOptions> = (0..scenario.nodes).map(|node| scenario.options_of(node)).collect();
    let mut steps: Vec<&Step> = scenario.steps.iter().collect();
    while let Some(step) = steps.pop() {
        // The log lacks these, or has only what they consist of.
        if is_flow(step) || matches!(step, Step::Shutdown(_)) && !build::abilities(scenario).is_opaque {
            collector.add(EvidenceKind::Step, step.verb(), 0);
        }
        steps.extend(step.blocks().into_iter().flatten());
        if let Step::RestartWith(restart) = step {
            options.extend(restart.raft.iter().map(|change| scenario.raft.with(change)));
        }
    }
    // The log also has what the liveness check does.
    for done in log.iter().filter(|done| again.ending.is_none_or(|end| done.after.number <= end.number)) {
        collector.add_step(done);
    }

    for name in options_in_use(&options) {
        collector.add(EvidenceKind::Option, name, 0);
    }

    for setting in build::implementation(scenario)?.iter().flat_map(|node| node.declaration().settings()) {
        collector.add_setting(setting, scenario.program.settings.get(&setting.name));
    }

    // Never empty, unlike the evidence in older results.
    collector.evidence.get_or_default(EvidenceKind::After);
    Ok(collector.evidence)
}

fn options_in_use(all: &[RaftOptions]) -> impl Iterator<Item = &'static str> {
    let any = |is_on: fn(&RaftOptions) -> bool| all.iter().any(is_on);
    let is_mixed = |is_on| any(is_on) && !all.iter().all(is_on);
    let in_use: [bool; OPTIONS.len()] = [
        is_mixed(|raft| raft.pre_vote),
        is_mixed(|raft| raft.check_quorum),
        any(|raft| raft.pre_vote),
        any(|raft| raft.check_quorum),
        any(|raft| raft.lease_reads),
        any(|raft| raft.priority > 0),
        any(|raft| raft.forward_proposals),
        any(|raft| raft.transfer_on_shutdown),
    ];
    OPTIONS.into_iter().zip(in_use).filter_map(|(name, is_used)| is_used.then_some(name))
}

/// Returns the beginning of a printed line, with `#` for each number.
pub fn without_numbers(line: &str) -> String {
    let mut characters: Vec<char> = line.chars().map(|c| if c.is_ascii_digit() { '#' } else { c }).collect();
    characters.dedup_by(|one, other| *one == '#' && *other == '#');
    characters.into_iter().take(CHARACTERS_MAX).collect()
}

struct Collector<'a> {
    violation: &'a Violation,
    evidence: Evidence,
    finder: EventFinder,
    /// The age of the last event of each kind on each node.
    events: SmallMap<(ProcessId, Event), u64>,
    /// The node and the innermost frame of each stall that has not ended.
    stalled: Vec<(ProcessId, Frame)>,
}

impl Collector<'_> {
    /// Returns whether a thread of a cluster that makes no progress hangs. On a node that was not healed, it
    /// may only be stalled before its lock.
    fn is_stuck(&self, node: ProcessId, thread: &Thread) -> bool {
        matches!(thread.waits_in.as_str(), "Lock" | "RLock") && self.stall_at(node, &thread.frames).is_none()
    }

    fn stall_at(&self, node: ProcessId, frames: &[Frame]) -> Option<usize> {
        self.stalled.iter().position(|(its, frame)| *its == node && frames.first() == Some(frame))
    }

    fn add(&mut self, kind: EvidenceKind, name: &str, age: u64) {
        let names = self.evidence.get_or_default(kind);
        let least = names.entry(name.to_string()).or_insert(age);
        *least = age.min(*least);

        if kind == EvidenceKind::Printed && names.len() > LINES_MAX {
            let oldest = names.iter().max_by_key(|(_, age)| **age).map(|(line, _)| line.clone());
            names.remove(&oldest.expect("there are lines"));
        }
    }

    /// Adds a step, if it began before the violation.
    fn add_step(&mut self, Done { after, step, .. }: &Done) {
        let Some(age) = self.age(*after) else { return };
        self.add(EvidenceKind::Step, step.verb(), age);
        match step {
            Step::Administer(administer) => {
                self.add(EvidenceKind::Step, &format!("{ADMINISTER}{}", administer.operation), age);
            }
            Step::RestartWith(restart) => {
                for (name, value) in restart.settings.iter().flatten() {
                    self.add(EvidenceKind::Option, &format!("{name}={value}"), 0);
                }
            }
            Step::SetClock(set) if set.wall.is_some() || set.step.is_some() => {
                self.add(EvidenceKind::Step, CLOCK_JUMP, age);
            }
            _ => {}
        }
    }

    /// Adds the value with which a setting began, and marks each of its values in the run but the default.
    fn add_setting(&mut self, Setting { name, values, .. }: &Setting, chosen: Option<&String>) {
        let Some((default, others)) = values.split_first() else { return };
        self.add(EvidenceKind::Option, &format!("{name}={}", chosen.unwrap_or(default)), 0);

        // Shrinking keeps the real parts of a program even if the failure does not need them.
        for value in others.iter().filter(|value| (name.as_str(), value.as_str()) != Program::REAL_PARTS) {
            let option = format!("{name}={value}");
            if self.evidence[&EvidenceKind::Option].contains_key(&option) {
                self.add(EvidenceKind::ChangedSetting, &option, 0);
            }
        }
    }

    /// Returns the milliseconds from a record to the violation, unless the record is later.
    fn age(&self, stamp: Stamp) -> Option<u64> {
        Some(self.violation.at.nanos().checked_sub(stamp.at.nanos())?.div_ceil(1_000_000))
    }

    fn add_frames(&mut self, kind: EvidenceKind, frames: &[Frame], age: u64) {
        for frame in frames {
            self.add(kind, &frame.function, age);
        }
    }

    fn add_note(&mut self, node: ProcessId, note: &ProgramNote, age: u64) {
        match note {
            ProgramNote::Printed(line) => self.add(EvidenceKind::Printed, &without_numbers(line), age),
            ProgramNote::Stalled(stall) => {
                self.add_frames(EvidenceKind::Stall, &stall.site.frames, age);
                self.stalled.extend(stall.site.frames.first().map(|frame| (node, frame.clone())));
            }
            ProgramNote::Continued(site) => {
                self.add_frames(EvidenceKind::Stall, &site.frames, age);
                if let Some(position) = self.stall_at(node, &site.frames) {
                    self.stalled.remove(position);
                }
            }

            // An earlier panic was excused.
            ProgramNote::Stack(frames) if age == 0 && self.violation.node == Some(node) => {
                self.add_frames(EvidenceKind::Stack, frames, age);
            }
            ProgramNote::Threads(threads) => {
                let has_no_progress = self.violation.rule_id() == Some(RuleId::NoProgress);
                for thread in threads {
                    self.add_frames(EvidenceKind::Blocked, &thread.frames, age);
                    let hangs = has_no_progress && self.is_stuck(node, thread);
                    if hangs && let Some(frame) = thread.frames.first() {
                        self.add(EvidenceKind::Stuck, &frame.function, age);
                    }
                }
            }
            _ => {}
        }
    }
}

impl Observer<MessageFacts, Note> for Collector<'_> {
    fn interest(&self) -> Interest {
        Interest::ALL
    }

    fn observe(&mut self, stamp: Stamp, record: &Record) {
        // Stacks and inferred records follow the violation, at the same time.
        let Some(age) = self.age(stamp) else { return };

        match record {
            Record::Noted { process, note: Note::Program(note) } => self.add_note(*process, note, age),
            Record::Booted { process, .. } => self.stalled.retain(|(node, _)| node != process),
            // Only the last read can be the stale one.
            Record::Noted { process, note: Note::ReadReady { .. } }
                if stamp.number <= self.violation.record =>
            {
                self.events.remove(&(*process, Event::LeaseRead));
            }
            _ => {}
        }
        for event in self.finder.events(stamp, record) {
            self.events.extend(record.process().map(|node| ((node, event), age)));
        }
    }
}
