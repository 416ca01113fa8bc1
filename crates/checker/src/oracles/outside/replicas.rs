//! **Replica consistency**: the replicas of a quiet cluster are equal.
//!
//! Not asserted: anything before the runner asks for the comparison, because a replica may lag until then.
//!
//! Cost: the last state of each node.

use crate::oracles::Violations;
use seaworthy_record::record::{Answer, Bytes};
use seaworthy_record::violation::{Facts, Property};
use sim_core::ProcessId;
use sim_core::small_map::SmallMap;

/// The most bytes that a violation quotes on each side of the first difference.
const CONTEXT: usize = 60;

/// The last state of each node, with the record that asked for it.
#[derive(Clone, Debug, Default, Hash)]
pub(in crate::oracles) struct Replicas(SmallMap<ProcessId, (u64, Bytes)>);

impl Replicas {
    pub(super) fn answered(&mut self, node: Option<ProcessId>, record: u64, answer: &Answer) {
        let Some(node) = node else { return };
        match answer {
            Answer::State(state) => self.0.insert(node, (record, state.clone())),
            _ => self.0.remove(&node),
        };
    }

    fn state(&self, node: ProcessId) -> Option<&Bytes> {
        self.0.get(&node).map(|(_, state)| state)
    }

    pub(in crate::oracles) fn agree(&self, nodes: &[ProcessId]) -> bool {
        nodes.iter().all(|node| self.state(*node).is_some() && self.state(*node) == self.state(nodes[0]))
    }

    /// Compares those of the nodes that have answered, and returns one whose state is not the most common.
    pub(super) fn compare(
        &self,
        nodes: &[ProcessId],
        violations: &mut Violations,
    ) -> Option<(ProcessId, Facts)> {
        let all = Vec::from_iter(self.0.iter().filter(|(node, _)| nodes.contains(node)));
        if all.len() < 2 {
            return None;
        }
        violations.count_check(Property::ReplicaConsistency);

        let copies = |state: &Bytes| all.iter().filter(|(_, (_, other))| other == state).count();
        let &(other, (other_call, other_state)) =
            all.iter().rev().max_by_key(|(_, (_, state))| copies(state))?;
        let &(node, (call, state)) = all.iter().find(|(_, (_, state))| state != other_state)?;

        let equal = state.0.iter().zip(&other_state.0).take_while(|(own, other)| own == other).count();
        let facts = Facts::QuietReplicasDiffer {
            state: line_at(&state.0, equal),
            other: *other,
            other_state: line_at(&other_state.0, equal),
            calls: vec![*other_call, *call],
        };
        Some((*node, facts))
    }
}

/// Returns the line with the byte at `offset`. If that byte ends the line, the next one follows.
fn line_at(state: &[u8], offset: usize) -> String {
    let is_in_line = |byte: &&u8| **byte != b'\n';
    let next = state.len().min(offset + 1);
    let start = offset - state[..offset].iter().rev().take(CONTEXT).take_while(is_in_line).count();
    let end = next + state[next..].iter().take(CONTEXT).take_while(is_in_line).count();

    // Cut between characters of UTF-8, which have at most three more bytes after their first.
    let is_inside = |at: &usize| state.get(*at).is_some_and(|byte| byte & 0xc0 == 0x80);
    let start = start - (1..=start).rev().take(3).take_while(is_inside).count();
    let end = end + (end..).take(3).take_while(is_inside).count();
    Bytes(state[start..end].into()).to_string()
}
