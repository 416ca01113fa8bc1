//! Finds the file operation at which a node has crashed. The record of a crash has only its number.

use seaworthy_record::record::{FileOperation, ProgramNote, Record};
use sim_core::ProcessId;
use sim_core::small_map::SmallMap;

/// The last file operation of each node.
#[derive(Debug, Default)]
pub struct LastOperations(SmallMap<ProcessId, FileOperation>);

impl LastOperations {
    /// Takes the next record. If that is a crash at a file operation, returns the node and the operation.
    pub fn crash_in(&mut self, record: &Record) -> Option<(ProcessId, FileOperation)> {
        if let Some((node, ProgramNote::File(operation))) = ProgramNote::of(record) {
            self.0.insert(node, operation.clone());
        }

        let Record::Crashed { process, operation: Some(number), .. } = record else { return None };
        let last = self.0.remove(process).filter(|last| last.number == *number)?;
        Some((*process, last))
    }
}
