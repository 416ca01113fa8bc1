//! What the peers of a node have acknowledged. A server chooses the successor of a leader by it, if the node
//! cannot.

use seaworthy_record::record::MessageFacts;
use sim_core::ProcessId;

/// Each sender with the highest term and index that it has acknowledged. The latest sender comes last.
#[derive(Clone, Debug, Default, Hash)]
pub struct Acknowledgements(Vec<(ProcessId, (u64, u64))>);

impl Acknowledgements {
    /// Notes a message that has arrived.
    pub fn note(&mut self, from: ProcessId, facts: MessageFacts) {
        let before = match self.0.iter().position(|(node, _)| *node == from) {
            Some(position) => self.0.remove(position).1,
            None => (0, 0),
        };
        let acknowledged = match facts {
            MessageFacts::AppendEntriesAccepted { term, match_index } => (term, match_index),
            _ => (0, 0),
        };
        self.0.push((from, acknowledged.max(before)));
    }

    /// Returns the node that has acknowledged the most, and of several the latest sender.
    pub(crate) fn best(&self, among: &[ProcessId]) -> Option<ProcessId> {
        let known = self.0.iter().filter(|(node, _)| among.contains(node));
        known.max_by_key(|(_, acknowledged)| *acknowledged).map(|(node, _)| *node)
    }
}
