//! openraft's data in a form that is the same for all versions and type configurations.
//!
//! Node ids and leader ids are the application's types, so they are read from their JSON.

use crate::sample::Sample;
use seaworthy_library::parts::wire::to_json;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::collections::BTreeSet;
use std::fmt::{self, Display};

/// A term, with its leader if a term can have several.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Leadership {
    pub(crate) term: u64,
    /// The number of the leader, from 0.
    pub(crate) leader: Option<usize>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct LogId {
    pub(crate) index: u64,
    pub(crate) leadership: Leadership,
}

impl Display for LogId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "entry {} of term {}", self.index, self.leadership.term)?;
        self.leadership.leader.map_or(Ok(()), |number| write!(f, " (from node {number})"))
    }
}

/// Returns the index that follows an entry, or the first index.
pub(crate) fn next_index(id: Option<LogId>) -> u64 {
    id.map_or(0, |id| id.index + 1)
}

#[derive(Clone, Debug)]
pub(crate) struct Vote {
    pub(crate) sample: Sample,
    pub(crate) leadership: Leadership,
    pub(crate) candidate: Option<usize>,
    /// Whether a quorum has granted it.
    pub(crate) is_committed: bool,
}

#[derive(Clone, Debug)]
pub(crate) struct Entry {
    pub(crate) id: LogId,
    pub(crate) sample: Sample,
    pub(crate) configuration: Option<Configuration>,
}

/// A membership, by the numbers of its nodes.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Configuration {
    /// The index of its entry.
    pub(crate) index: u64,
    pub(crate) voters: Vec<usize>,
    /// The old voters of a joint configuration.
    pub(crate) outgoing: Vec<usize>,
    pub(crate) learners: Vec<usize>,
}

/// How far a state machine or a snapshot has come.
#[derive(Clone, Debug, Default)]
pub(crate) struct Position {
    pub(crate) last: Option<LogId>,
    pub(crate) configuration: Option<Configuration>,
}

/// What a log store holds.
#[derive(Clone, Debug, Default)]
pub(crate) struct StoredLog {
    pub(crate) vote: Option<Vote>,
    pub(crate) purged: Option<LogId>,
    pub(crate) last: Option<LogId>,
    /// The entries that it returns for the indexes after `purged`, up to `last`.
    pub(crate) entries: Vec<Entry>,
}

/// The JSON of each node's id, by the number of the node.
#[derive(Debug)]
pub(crate) struct Names(pub(crate) Vec<Value>);

impl Names {
    pub(crate) fn number(&self, id: &impl Serialize) -> Option<usize> {
        let id = to_value(id);
        self.0.iter().position(|other| *other == id)
    }

    /// Reads a term, a `{ term }` or a `{ term, node_id }`.
    pub(crate) fn leadership(&self, leader_id: &impl Serialize) -> Leadership {
        let json = to_value(leader_id);
        let Some(term) = json.as_u64().or_else(|| json["term"].as_u64()) else {
            panic!("the leader id is {json}: expected a number, or a struct with a numeric `term`")
        };
        Leadership { term, leader: json.get("node_id").and_then(|id| self.number(id)) }
    }

    pub(crate) fn log_id(&self, leader_id: &impl Serialize, index: u64) -> LogId {
        LogId { index, leadership: self.leadership(leader_id) }
    }

    /// Reads a membership. `joint` has the old voters first.
    pub(crate) fn configuration<'a, Id: Ord + Serialize + 'a>(
        &self,
        index: u64,
        joint: &[BTreeSet<Id>],
        nodes: impl Iterator<Item = &'a Id>,
    ) -> Configuration {
        let learners = nodes.filter(|id| !joint.iter().any(|voters| voters.contains(id)));
        let numbers = |ids: &BTreeSet<Id>| Vec::from_iter(ids.iter().filter_map(|id| self.number(id)));
        Configuration {
            index,
            voters: joint.last().map(numbers).unwrap_or_default(),
            outgoing: if let [old, _] = joint { numbers(old) } else { Vec::new() },
            learners: learners.filter_map(|id| self.number(id)).collect(),
        }
    }
}

pub(crate) fn to_value(id: &impl Serialize) -> Value {
    serde_json::from_str(&to_json(id)).expect("an id is not nested deeply")
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn each_kind_of_leader_id_has_its_term() {
        let names = Names(vec![json!("a"), json!("b")]);
        let read = |id| names.leadership(&id);
        assert_eq!(read(json!({ "term": 3, "node_id": "b" })), Leadership { term: 3, leader: Some(1) });
        for id in [json!(3), json!({ "term": 3 }), json!({ "term": 3, "voted_for": "b" })] {
            assert_eq!(read(id), Leadership { term: 3, leader: None });
        }
    }
}
