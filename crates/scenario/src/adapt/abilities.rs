//! The steps and settings that the abilities of a node rule out, such as holding a timer that it runs itself.

use crate::adapt::options::Weight;
use crate::{File, MisdirectWrite, Pin, Predicate, RaftChange, Rot, Scenario, Step, Which};
use seaworthy_node::{Declaration, Difference, Storage};
use seaworthy_record::violation::Property;
use sim_core::Span;
use sim_core::order::retain_values;

const TIMERS: &str = "runs its own timers";
const FILES: &str = "has no files that a scenario can fill, damage or inspect";
const FORMAT: &str = "has its own format on disk";
const ONE_NAME: &str = "has all its files under the name `log`";
const COMMANDS: &str = "does not replicate commands yet";
const APPLIES: &str = "applies entries at its own pace";

/// Returns why a node cannot do a step.
pub(crate) fn against_step(step: &Step, node: &Declaration) -> Option<&'static str> {
    let abilities = node.abilities();
    match step {
        Step::HoldTimers(_) | Step::ReleaseTimers(_) | Step::Tick(_) | Step::Pin(Pin::ElectionTimeout(_)) => {
            abilities.owns_timers.then_some(TIMERS)
        }
        Step::HoldApplies(_) | Step::CompleteApply(_) | Step::ReleaseApplies(_) => {
            abilities.owns_state_machine.then_some(APPLIES)
        }
        Step::Compact(_) => abilities.owns_storage().then_some("compacts its log by itself"),
        Step::LoseFile(lose) if node.server().is_some() => (lose.file != File::Log).then_some(ONE_NAME),
        Step::Backup(_) | Step::Restore(_) | Step::LoseFile(_) | Step::ForceNewCluster(_) => {
            abilities.owns_storage().then_some(FORMAT)
        }
        Step::Redirect(_) => {
            abilities.makes_calls.then_some("takes an answer for that of the node that it has called")
        }
        Step::Rot(_) | Step::MisdirectWrite(_) | Step::LieAboutFsync(_) | Step::FailRead(_)
            if abilities.storage == Storage::OwnKeys =>
        {
            Some(FILES)
        }
        Step::Rot(Rot { file, .. }) | Step::MisdirectWrite(MisdirectWrite { file, .. })
            if abilities.storage == Storage::OwnFiles =>
        {
            (*file != File::Log).then_some(ONE_NAME)
        }
        Step::Propose(_) | Step::Call(_) | Step::Read(_) if node.lacks_commands() => Some(COMMANDS),
        Step::Crash(_)
        | Step::CrashAt(_)
        | Step::Kill(_)
        | Step::KillAt(_)
        | Step::Reboot(_)
        | Step::RestartWith(_)
        | Step::Shutdown(_)
        | Step::FailWrite(_)
        | Step::FillDisk(_)
            if node.lacks_persistence() =>
        {
            Some("does not persist its state yet")
        }
        _ => against_predicate(step.predicate()?, node),
    }
}

fn against_predicate(predicate: &Predicate, node: &Declaration) -> Option<&'static str> {
    // Only its writes show what a node removes from its log.
    let compacted =
        || (!node.checks(Property::NoTruncationBelowCommit)).then_some("does not show what it compacts");
    match predicate {
        Predicate::DiskBytes(_) | Predicate::StorageOperations(_) => {
            node.abilities().owns_storage().then_some(FORMAT)
        }
        Predicate::LogLength(_) => compacted(),
        Predicate::Index(index) if index.which == Which::Base => compacted(),
        Predicate::Entries(entries) if entries.which == Which::Base => compacted(),
        Predicate::Entries(entries)
            if entries.which == Which::Last && !node.checks(Property::LogMatching) =>
        {
            Some("does not show its log")
        }
        Predicate::Members(members) if members.at.is_some() && node.abilities().has_inferred_records => {
            Some("does not show the configurations in its log")
        }
        Predicate::BuiltinOnly(_) => None,
        _ => predicate.parts().iter().find_map(|part| against_predicate(part, node)),
    }
}

/// A change to the settings of a scenario that a node needs.
pub(crate) struct Change {
    /// What the node does.
    pub(crate) why: &'static str,
    pub(crate) weight: Weight,
    is_needed: fn(&Declaration) -> bool,
    pub(crate) apply: fn(&mut Scenario, &Declaration),
}

/// Returns the changes that a node needs.
pub(crate) fn changes(node: &Declaration) -> impl Iterator<Item = &'static Change> {
    CHANGES.iter().filter(|change| (change.is_needed)(node))
}

const CHANGES: &[Change] = &[
    Change {
        why: FORMAT,
        weight: Weight::Essential,
        is_needed: |node| node.abilities().owns_storage(),
        apply: |scenario, _| remove_initial_state(scenario),
    },
    Change {
        why: FILES,
        weight: Weight::Essential,
        is_needed: |node| node.abilities().storage == Storage::OwnKeys,
        apply: |scenario, _| remove_capacities(scenario),
    },
    Change {
        why: COMMANDS,
        weight: Weight::Essential,
        is_needed: Declaration::lacks_commands,
        apply: |scenario, _| scenario.workload = None,
    },
    Change {
        why: "is not a server, which `workload.server` needs",
        weight: Weight::Essential,
        is_needed: |node| node.server().is_none(),
        apply: |scenario, _| {
            if let Some(workload) = &mut scenario.workload {
                workload.server = Default::default();
            }
        },
    },
    Change {
        why: TIMERS,
        weight: Weight::Essential,
        is_needed: |node| node.abilities().owns_timers,
        apply: |scenario, _| scenario.pins.retain(|pin| !matches!(pin, Pin::ElectionTimeout(_))),
    },
    Change {
        why: APPLIES,
        weight: Weight::Tuning,
        is_needed: |node| node.abilities().owns_state_machine,
        apply: |scenario, _| remove_apply_delay(scenario),
    },
    Change {
        why: "has no empty entries",
        weight: Weight::Tuning,
        is_needed: |node| node.differs(Difference::NoEmptyEntries),
        apply: |scenario, _| fill_empty_entries(scenario),
    },
    Change {
        why: "has fixed timeouts",
        weight: Weight::Tuning,
        is_needed: |node| node.fixed_timing().is_some(),
        apply: set_timing,
    },
];

fn remove_initial_state(scenario: &mut Scenario) {
    scenario.initial.clear();
    scenario.past = None;
}

/// Gives a command to each empty entry on the initial disks.
fn fill_empty_entries(scenario: &mut Scenario) {
    for entry in scenario.initial.values_mut().flat_map(|disk| &mut disk.log) {
        entry.command.get_or_insert_with(|| "empty".to_owned());
    }
}

/// A number of bytes means nothing for storage whose format is the simulator's.
fn remove_capacities(Scenario { storage, .. }: &mut Scenario) {
    storage.capacity = None;
    retain_values(&mut storage.nodes, &|disk| {
        let was_set = disk.capacity.take().is_some();
        !was_set || *disk != Default::default()
    });
}

fn remove_apply_delay(scenario: &mut Scenario) {
    scenario.raft.apply_delay = None;
    retain_values(&mut scenario.node_options, &|own| {
        let was_set = own.apply_delay.take().is_some();
        !was_set || *own != RaftChange::default()
    });
}

fn set_timing(scenario: &mut Scenario, node: &Declaration) {
    let Some((heartbeat, timeout)) = node.fixed_timing() else { return };
    scenario.raft.heartbeat = Span::from_nanos(heartbeat);
    scenario.raft.election_timeout = (Span::from_nanos(timeout.min_ns), Span::from_nanos(timeout.max_ns));
    retain_values(&mut scenario.node_options, &|own| {
        let was_set = own.heartbeat.is_some() || own.election_timeout.is_some();
        own.heartbeat = None;
        own.election_timeout = None;
        !was_set || *own != RaftChange::default()
    });
}
