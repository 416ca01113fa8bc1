//! Tells kills and exits from crashes. All end with the same record, and differ in those before it.

use seaworthy_record::record::{Note, ProgramNote, Record, Site, StallKind};
use sim_core::small_map::SmallSet;
use sim_core::{Fault, ProcessId, Stamp};

/// The kills among the records of a run.
#[derive(Default)]
pub(crate) struct Kills {
    /// Whether the nodes are servers. A server exits on a disk error, whereas a library's host may crash.
    is_opaque: bool,
    /// The processes whose next end is a kill.
    announced: SmallSet<ProcessId>,
    /// The numbers of the records at which a process is killed.
    records: SmallSet<u64>,
    /// The stalls in progress that end with a kill.
    stalls: Vec<(ProcessId, Site)>,
    /// The processes that have noted an exit, and the records at which they end.
    exiting: SmallSet<ProcessId>,
    exits: SmallSet<u64>,
}

impl Kills {
    pub(crate) fn among(lines: &[(Stamp, Record)], is_opaque: bool) -> Self {
        let mut kills = Self { is_opaque, ..Self::default() };
        for (stamp, record) in lines {
            kills.learn(*stamp, record);
        }
        kills
    }

    fn learn(&mut self, stamp: Stamp, record: &Record) {
        match ProgramNote::of(record) {
            Some((node, ProgramNote::Stalled(stall))) if stall.kind == StallKind::Kill => {
                self.stalls.push((node, stall.site.clone()))
            }
            Some((node, ProgramNote::Continued(site))) => {
                self.stalls.retain(|(its, at)| (*its, at) != (node, site))
            }
            Some((node, ProgramNote::Exited(_))) => {
                self.exiting.insert(node);
            }
            _ => {}
        }

        match record {
            Record::Noted { process, note: Note::StorageFailed { .. } } if self.is_opaque => {
                self.exiting.insert(*process);
            }
            Record::Injected { fault: Fault::Kill { process } } => {
                self.announced.insert(*process);
            }
            Record::Injected { fault: Fault::Crash { process } } | Record::Booted { process, .. } => {
                self.announced.remove(process);
                self.stalls.retain(|(node, _)| node != process);
            }

            Record::Crashed { process, .. } if self.exiting.remove(process) => {
                self.exits.insert(stamp.number);
            }
            Record::Crashed { process, operation: None, .. }
                if self.stalls.iter().any(|(node, _)| node == process) =>
            {
                self.records.insert(stamp.number);
            }
            Record::Crashed { process, .. } if self.announced.contains(process) => {
                self.records.insert(stamp.number);
            }
            _ => {}
        }
    }

    pub(crate) fn count(&self) -> u64 {
        self.records.len() as u64
    }

    pub(crate) fn is_exit(&self, stamp: Stamp) -> bool {
        self.exits.contains(&stamp.number)
    }

    pub(crate) fn has(&self, stamp: Stamp) -> bool {
        self.records.contains(&stamp.number)
    }

    /// Returns what happens to a process at the record of its end.
    pub(crate) fn verb(&self, stamp: Stamp) -> &'static str {
        if self.has(stamp) {
            "is killed"
        } else if self.is_exit(stamp) {
            "exits"
        } else {
            "crashes"
        }
    }
}
