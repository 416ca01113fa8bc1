//! What a whole program lacks: it keeps its timers, its format on disk and its state machine to itself. One that is half
//! done lacks more.

use super::steps::predicate_of;
use seaworthy_checker::violation::Property;
use seaworthy_node::Program;
use seaworthy_scenario::{File, MisdirectWrite, Pin, Predicate, RaftChange, Rot, Scenario, Step, Which};
use sim_core::Span;

const TIMERS: &str = "runs its own timers";
const FILES: &str = "has no files that a scenario can fill, damage or inspect";
const FORMAT: &str = "has its own format on disk";
const COMMANDS: &str = "does not replicate commands yet";
const APPLIES: &str = "applies entries at its own pace";

/// Returns why a program cannot do a step.
pub(super) fn against_step(step: &Step, program: &Program) -> Option<&'static str> {
    match step {
        Step::HoldTimers(_) | Step::ReleaseTimers(_) | Step::Tick(_) => Some(TIMERS),
        Step::Pin(Pin::ElectionTimeout(_)) => Some(TIMERS),
        Step::HoldApplies(_) | Step::CompleteApply(_) | Step::ReleaseApplies(_) => Some(APPLIES),
        Step::Compact(_) => Some("compacts its log by itself"),
        Step::Backup(_) | Step::Restore(_) | Step::LoseFile(_) | Step::ForceNewCluster(_) => Some(FORMAT),
        Step::Redirect(_) => Some("takes an answer for that of the node that it has called"),
        Step::Rot(_) | Step::MisdirectWrite(_) | Step::LieAboutFsync(_) | Step::FailRead(_)
            if !program.has_files =>
        {
            Some(FILES)
        }
        Step::Rot(Rot { file, .. }) | Step::MisdirectWrite(MisdirectWrite { file, .. }) => {
            (*file != File::Log).then_some("has all its files under the name `log`")
        }
        Step::Propose(_) | Step::Call(_) | Step::Read(_) if program.lacks_commands => Some(COMMANDS),
        Step::Crash(_)
        | Step::CrashAt(_)
        | Step::Reboot(_)
        | Step::RestartWith(_)
        | Step::Shutdown(_)
        | Step::FailWrite(_)
        | Step::FillDisk(_)
            if program.lacks_persistence =>
        {
            Some("does not persist its state yet")
        }
        _ => against_predicate(predicate_of(step)?, program),
    }
}

fn against_predicate(predicate: &Predicate, program: &Program) -> Option<&'static str> {
    // Only its writes show what a program removes from its log.
    let compacted =
        || (!program.checks(Property::NoTruncationBelowCommit)).then_some("does not show what it compacts");
    match predicate {
        Predicate::DiskBytes(_) | Predicate::StorageOperations(_) => Some(FORMAT),
        Predicate::LogLength(_) => compacted(),
        Predicate::Index(index) if index.which == Which::Base => compacted(),
        Predicate::Entries(entries)
            if entries.which == Which::Last && !program.checks(Property::LogMatching) =>
        {
            Some("does not show its log")
        }
        Predicate::BuiltinOnly(_) => None,
        _ => predicate.parts().iter().find_map(|part| against_predicate(part, program)),
    }
}

/// A change to the settings of a scenario that a program needs.
pub(super) struct Change {
    /// What the program does.
    pub(super) why: &'static str,
    /// Whether a scenario with such settings is usually about something else.
    pub(super) is_tuning: bool,
    pub(super) apply: fn(&mut Scenario, &Program),
}

/// Every such change.
pub(super) const CHANGES: [Change; 6] = [
    Change {
        why: FORMAT,
        is_tuning: false,
        apply: |scenario, _| (scenario.initial, scenario.past) = Default::default(),
    },
    Change { why: FILES, is_tuning: false, apply: remove_capacities },
    Change {
        why: COMMANDS,
        is_tuning: false,
        apply: |scenario, program| _ = scenario.workload.take_if(|_| program.lacks_commands),
    },
    Change {
        why: TIMERS,
        is_tuning: false,
        apply: |scenario, _| scenario.pins.retain(|pin| !matches!(pin, Pin::ElectionTimeout(_))),
    },
    Change { why: APPLIES, is_tuning: true, apply: |scenario, _| remove_apply_delay(scenario) },
    Change { why: "has fixed timeouts", is_tuning: true, apply: set_timing },
];

/// A number of bytes means nothing for storage whose format is the simulator's.
fn remove_capacities(Scenario { storage, .. }: &mut Scenario, program: &Program) {
    if program.has_files {
        return;
    }
    storage.capacity = None;
    storage.nodes.retain(|_, disk| disk.capacity.take().is_none() || *disk != Default::default());
}

fn remove_apply_delay(scenario: &mut Scenario) {
    scenario.raft.apply_delay = None;
    scenario.node_options.retain(|_, own| own.apply_delay.take().is_none() || *own != RaftChange::default());
}

fn set_timing(scenario: &mut Scenario, program: &Program) {
    let Some((heartbeat, timeout)) = program.timing else { return };
    scenario.raft.heartbeat = Span::from_nanos(heartbeat);
    scenario.raft.election_timeout = (Span::from_nanos(timeout.min_ns), Span::from_nanos(timeout.max_ns));
    scenario.node_options.retain(|_, own| {
        let was_set = own.heartbeat.take().is_some() | own.election_timeout.take().is_some();
        !was_set || *own != RaftChange::default()
    });
}
