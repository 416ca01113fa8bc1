//! The limit on the data that the nodes of a scenario store. Each simulated disk is in memory.

use super::Checker;
use crate::steps::Step;

const MIB: u64 = 1 << 20;

/// The bytes that all nodes together may store. A run needs up to five times as much memory. Until its next
/// write, a node with the built-in storage holds three copies of a large write: in the log, in the tail file,
/// and in the writer's copy of that file.
const CLUSTER_MAX: u64 = 384 * MIB;

/// The bytes that a node may store in a cluster of any size. Drawn scenarios stay below it.
const NODE_MIN: u64 = 4 * MIB;

/// The bytes of an entry besides its command.
const PER_ENTRY: u64 = 64;

/// An estimate of what one node stores, in bytes. It assumes that commands are accepted and snapshots
/// succeed.
#[derive(Default)]
pub(crate) struct StoredData {
    /// False if the scenario chooses the size of its disks, or the excess is reported already.
    is_checked: bool,
    past: u64,
    /// The commands since the last `snapshot` step, and the most that they have been.
    log: u64,
    log_peak: u64,
    snapshots: u64,
    largest_entry: u64,
    largest_step: u64,
}

impl StoredData {
    pub(crate) fn new(disk_capacity: Option<u64>) -> Self {
        Self { is_checked: disk_capacity.is_none(), ..Self::default() }
    }

    fn add(&mut self, steps: &[Step]) {
        for step in steps {
            match step {
                Step::Propose(propose) => {
                    let entry = propose.bytes.map_or(propose.command.len() as u64, u64::from) + PER_ENTRY;
                    let all = entry.saturating_mul(propose.count.unwrap_or(1).into());
                    self.largest_entry = self.largest_entry.max(entry);
                    self.largest_step = self.largest_step.max(all);
                    self.log = self.log.saturating_add(all);
                }
                Step::Snapshot(_) => {
                    self.log = 0;
                    self.snapshots += 1;
                }

                Step::Repeat(repeat) => {
                    let Self { log, snapshots, .. } = *self;
                    self.add(&repeat.steps);
                    if self.snapshots == snapshots {
                        self.log = log.saturating_add((self.log - log).saturating_mul(repeat.times.into()));
                    }
                }
                Step::Choose(branches) => self.add_largest(branches.iter().map(|branch| &branch.steps[..])),
                Step::If(condition) => self.add_largest([&condition.then[..], &condition.otherwise[..]]),
                _ => {}
            }
            self.log_peak = self.log_peak.max(self.log);
        }
    }

    fn add_largest<'a>(&mut self, branches: impl IntoIterator<Item = &'a [Step]>) {
        let before = self.log;
        let mut largest = None;
        for steps in branches {
            self.log = before;
            self.add(steps);
            largest = largest.max(Some(self.log));
        }
        self.log = largest.unwrap_or(before);
    }

    /// Returns the most bytes at any time, if compaction leaves at most `entries`.
    fn peak(&self, entries: u64) -> u64 {
        let compacted = entries.saturating_mul(self.largest_entry).saturating_add(self.largest_step);
        self.past.saturating_add(self.log_peak.min(compacted))
    }
}

impl Checker {
    /// Counts what a node stores before the run: a value of `bytes`, and `items` entries and sessions.
    pub(crate) fn count_past(&mut self, bytes: u64, items: u64) {
        self.data.past = bytes + PER_ENTRY * items;
        self.room_for_data();
    }

    pub(crate) fn count_commands(&mut self, steps: &[Step]) {
        self.data.add(steps);
        self.room_for_data();
    }

    fn room_for_data(&mut self) {
        let kept = self.options.iter().map(|raft| {
            raft.snapshot_after.map_or(u64::MAX, |after| after.saturating_add(raft.snapshot_keep))
        });
        let bytes = self.data.peak(kept.max().unwrap_or(u64::MAX));
        let nodes = self.nodes;
        let max = (CLUSTER_MAX / u64::from(nodes.max(1))).max(NODE_MIN);

        // A number that is out of range has its own finding.
        if self.data.is_checked && bytes > max && self.found() == 0 {
            self.data.is_checked = false;
            self.wrong(format!(
                "each node would store {} MiB: expected at most {} MiB, because `nodes` is {nodes}\n\
                 every disk is in memory, and a run needs up to five times what its nodes store\n\
                 store less, or compact logs with `snapshot_after` and `snapshot_keep`\n\
                 a `storage.capacity` lifts this limit; the run may then need {} MiB of memory",
                bytes.div_ceil(MIB),
                max / MIB,
                bytes.div_ceil(MIB).saturating_mul(5 * u64::from(nodes)),
            ));
        }
    }
}
