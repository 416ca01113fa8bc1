//! Tells kills from crashes. Both end with the same record, and differ in the fault before it.

use seaworthy_checker::record::Record;
use sim_core::{Fault, ProcessId, Stamp};
use std::collections::BTreeSet;

/// The kills among the records of a run.
#[derive(Default)]
pub(crate) struct Kills {
    /// The processes whose next end is a kill.
    announced: BTreeSet<ProcessId>,
    /// The numbers of the records at which a process is killed.
    records: BTreeSet<u64>,
}

impl Kills {
    pub(crate) fn among(lines: &[(Stamp, Record)]) -> Self {
        let mut kills = Self::default();
        for (stamp, record) in lines {
            kills.learn(*stamp, record);
        }
        kills
    }

    fn learn(&mut self, stamp: Stamp, record: &Record) {
        match record {
            Record::Injected { fault: Fault::Kill { process } } => {
                self.announced.insert(*process);
            }
            Record::Injected { fault: Fault::Crash { process } } | Record::Booted { process, .. } => {
                self.announced.remove(process);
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

    pub(crate) fn has(&self, stamp: Stamp) -> bool {
        self.records.contains(&stamp.number)
    }

    /// Returns what happens to a process at the record of its end.
    pub(crate) fn verb(&self, stamp: Stamp) -> &'static str {
        if self.has(stamp) { "is killed" } else { "crashes" }
    }
}
