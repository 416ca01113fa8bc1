//! Sets up the disks of a scenario: their initial contents and how they behave.

use super::{first_membership, machine_options};
use crate::adapter::{
    self, Durable, Entry, EntryKind, HardState, LogIndex, Payload, Snapshot, Term, contents, node_id,
};
use crate::kind::NodeKind;
use crate::observers::Cluster;
use seaworthy_checker::cluster_state::DiskState;
use seaworthy_kv::Machine;
use seaworthy_record::record::{Directive, Hash64};
use seaworthy_scenario::{DiskOptions, InitialEntry, InitialSnapshot, InitialState, Journal, Keep, Scenario};
use sim_core::{CrashKeeps, CrashMode, DiskQuality, Fault, Latency, ProcessId, RandomStream, Span};
use std::sync::Arc;

const JUST_WRITTEN: &str = "the snapshot was just written";

pub(crate) fn set_up(
    sim: &mut Cluster<'_>,
    scenario: &Scenario,
    node: ProcessId,
    kind: &dyn NodeKind,
    initial: Option<&Durable>,
    seed: u64,
) {
    let disk = scenario.storage.of(node.0);
    sim.set_disk_quality(node, quality(&disk));
    let mode = crash_mode(&disk);
    if mode != CrashMode::default() {
        inject(sim, &Fault::SetCrashMode { process: node, mode });
    }
    if let Some(bytes) = disk.capacity {
        inject(sim, &Fault::LimitDisk { process: node, bytes: Some(bytes) });
    }

    if let Some(disk) = initial {
        sim.declare(Directive::InitialDisk { node, disk: contents(disk).expect(JUST_WRITTEN) }.into());
        put(sim, node, kind, disk, seed);
    }
}

/// Writes a state to the empty disk of a node that is down.
pub(crate) fn put(sim: &mut Cluster<'_>, node: ProcessId, kind: &dyn NodeKind, disk: &Durable, seed: u64) {
    let salt = RandomStream::new(seed, "salt", u64::from(node.0)).below(1 << 32);
    let salt = u32::try_from(salt).expect("it is below its bound");
    for (file, bytes) in kind.files_with(disk, salt) {
        sim.put_file(node, file, bytes);
    }
}

/// Returns the disks that are not empty at the beginning, by node.
pub(crate) fn initial(scenario: &Scenario) -> Vec<(ProcessId, Durable)> {
    let listed = scenario
        .initial
        .iter()
        .map(|(key, state)| (ProcessId(key.0), durable(scenario, ProcessId(key.0), state)));
    scenario.past.as_ref().map_or_else(|| listed.collect(), |past| super::past::disks(scenario, past))
}

/// Returns the initial contents of the disks that the scenario sets, by node.
pub fn beginnings(scenario: &Scenario) -> impl Iterator<Item = (ProcessId, DiskState)> {
    initial(scenario)
        .into_iter()
        .map(|(node, disk)| (node, DiskState::from(&contents(&disk).expect(JUST_WRITTEN))))
}

fn inject(sim: &mut Cluster<'_>, fault: &Fault) {
    sim.inject(fault).expect("every node has a disk");
}

/// Returns how long the disk of a node takes to write.
pub fn quality(disk: &DiskOptions) -> DiskQuality {
    let none = Latency::Constant(Span::ZERO);
    let usual = DiskQuality::default();
    DiskQuality {
        write: disk.write.unwrap_or(usual.write),
        sync: none,
        notice: disk.notice.unwrap_or(none),
        bandwidth: disk.bandwidth.unwrap_or_default(),
    }
}

/// Returns what a crash of a node keeps.
pub fn crash_mode(disk: &DiskOptions) -> CrashMode {
    CrashMode {
        kept: kept(disk.crash.unwrap_or_default()),
        torn: disk.torn.unwrap_or_default(),
        journal: journal(disk.journal.unwrap_or_default()),
    }
}

/// Converts a journal to the type of the simulator.
pub(crate) const fn journal(journal: Journal) -> sim_core::disk::Journal {
    match journal {
        Journal::None => sim_core::disk::Journal::None,
        Journal::Ordered => sim_core::disk::Journal::Ordered,
    }
}

/// Converts what a crash keeps to the type of the simulator.
pub(crate) const fn kept(keep: Keep) -> CrashKeeps {
    match keep {
        Keep::Lose => CrashKeeps::Nothing,
        Keep::Prefix => CrashKeeps::Prefix,
        Keep::Any => CrashKeeps::Any,
    }
}

fn durable(scenario: &Scenario, node: ProcessId, initial: &InitialState) -> Durable {
    let hard = HardState {
        term: Term(initial.current_term()),
        vote: initial.vote.map(|vote| node_id(ProcessId(vote))),
    };

    let snapshot = initial.snapshot.map(|snapshot| {
        let machine = Machine::new(machine_options(&scenario.options_of(node.0)));
        let (log, machine) = history(scenario, snapshot, machine);
        Arc::new(Snapshot {
            index: LogIndex(snapshot.index),
            term: Term(snapshot.term),
            // The node that took the snapshot was in the configuration, even if this one joins later.
            membership: Arc::new(first_membership(scenario)),
            data: adapter::snapshot_bytes(log, &machine),
        })
    });

    let base = initial
        .snapshot
        .map_or_else(Default::default, |snapshot| (LogIndex(snapshot.index), Term(snapshot.term)));
    Durable { hard, snapshot, base, log: initial.log.iter().map(entry).collect() }
}

fn entry(entry: &InitialEntry) -> Entry {
    let kind = match &entry.command {
        Some(command) => EntryKind::Command(Payload::from(command.as_str())),
        None => EntryKind::Noop,
    };
    Entry { term: Term(entry.term), kind }
}

/// Returns the log hash and the state machine at the end of a snapshot, computed from the logs in the
/// scenario. A log that reaches back to the beginning must agree with a snapshot in its middle. Entries that
/// no log of the scenario contains count as empty.
fn history(scenario: &Scenario, end: InitialSnapshot, mut machine: Machine) -> (Hash64, Machine) {
    let at = |state: &InitialState| {
        let offset = usize::try_from(end.index.checked_sub(state.base() + 1)?).ok()?;
        state.log.get(offset).map(|entry| entry.term)
    };
    let contents = scenario.initial.values().filter(|state| at(state) == Some(end.term));
    let Some(state) = contents.min_by_key(|state| state.base()) else {
        machine.apply(end.index, &[]);
        return (Hash64::default(), machine);
    };

    let (mut log, mut machine) = match state.snapshot {
        Some(snapshot) => history(scenario, snapshot, machine),
        None => (Hash64::default(), machine),
    };
    for (index, contents) in (state.base() + 1..=end.index).zip(&state.log) {
        let entry = entry(contents);
        log = log.then(entry.term.0, adapter::command_hash(&entry));
        machine.apply(index, entry.payload());
    }
    (log, machine)
}
