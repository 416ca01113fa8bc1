//! The past of an old cluster, in a few numbers.

use crate::document::Scenario;
use crate::node_key::NodeKey;
use crate::steps::Checker;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The highest index and term: JSON represents numbers exactly up to here.
const NUMBER_MAX: u64 = 1 << 53;

/// What a cluster did before the run. Every initial member begins with a snapshot and the entries after it. A
/// run costs the same however high `term` and `index` are.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Past {
    /// The term of the nodes and of their entries, 1 to 2^53. Default 1.
    #[cfg_attr(test, schemars(range(min = 1, max = 9_007_199_254_740_992_u64)))]
    pub term: u64,
    /// The last index, 1 to 2^53. Default 1000.
    #[cfg_attr(test, schemars(range(min = 1, max = 9_007_199_254_740_992_u64)))]
    pub index: u64,
    /// How many of the last entries are in the log, at most `index` and 100000.
    /// The snapshot covers the others. Default 0.
    #[cfg_attr(test, schemars(range(max = 100_000)))]
    #[serde(skip_serializing_if = "is_zero")]
    pub entries: u32,
    /// The client sessions in the snapshot, at most `sessions_max`. Default 0.
    #[cfg_attr(test, schemars(range(max = 65_536)))]
    #[serde(skip_serializing_if = "is_zero")]
    pub sessions: u32,
    /// The size of a value in the snapshot, at most 16777216 bytes. No client uses its key. Default 0.
    #[cfg_attr(test, schemars(range(max = 16_777_216)))]
    #[serde(skip_serializing_if = "is_zero")]
    pub bytes: u32,
    /// How many of the last entries single nodes lack, by number: `{"2": 500}`. A node that lacks more than
    /// `entries` has an older snapshot, or an empty disk. Such nodes must be a minority of the voters.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub behind: BTreeMap<NodeKey, u64>,
}

const fn is_zero(number: &u32) -> bool {
    *number == 0
}

impl Default for Past {
    fn default() -> Self {
        Self { term: 1, index: 1_000, entries: 0, sessions: 0, bytes: 0, behind: BTreeMap::new() }
    }
}

impl Past {
    /// Returns the number of entries that made the sessions and the value. They are the first ones.
    #[must_use]
    pub const fn commands(&self) -> u64 {
        self.sessions as u64 + if self.bytes > 0 { 3 } else { 0 }
    }

    /// Returns the index of the snapshot of a node, which is 0 if it has none, and its last index.
    #[must_use]
    pub fn range_of(&self, node: u16) -> (u64, u64) {
        let last = self.index.saturating_sub(self.behind.get(&NodeKey(node)).copied().unwrap_or(0));
        let base = self.index.saturating_sub(self.entries.into()).min(last);
        if base < self.commands() { (0, 0) } else { (base, last) }
    }

    pub(crate) fn check(&self, c: &mut Checker, scenario: &Scenario) {
        let before = c.found();
        c.wrong_if(!scenario.initial.is_empty(), || {
            "both describe the disks: expected `past` or `initial`".to_owned()
        });
        c.under("term", |c| c.between(self.term, 1, NUMBER_MAX));
        c.under("index", |c| c.between(self.index, 1, NUMBER_MAX));
        c.under("entries", |c| match self.index {
            ..100_000 => c.up_to_field(self.entries.into(), 0, "past.index", self.index),
            _ => c.between(self.entries.into(), 0, 100_000),
        });
        c.under("sessions", |c| {
            c.up_to_field(self.sessions.into(), 0, "raft.sessions_max", scenario.raft.sessions_max.into())
        });
        c.under("bytes", |c| c.between(self.bytes.into(), 0, 1 << 24));
        c.under("behind", |c| {
            for key in self.behind.keys() {
                c.under(&key.to_string(), |c| c.node_key(*key));
            }
        });
        if c.found() > before {
            return;
        }

        c.count_past(self.bytes.into(), u64::from(self.entries) + u64::from(self.sessions));

        let least = self.commands() + u64::from(self.entries);
        c.wrong_if(self.index < least, || {
            format!(
                "too few entries for the sessions, the value and the log: expected an `index` of at least \
                 {least}"
            )
        });

        let voters =
            scenario.members.as_ref().map_or_else(|| (0..scenario.nodes).collect(), |it| it.voters.clone());
        let is_far =
            |node: &&u16| self.behind.get(&NodeKey(**node)).is_some_and(|lacks| *lacks > self.entries.into());
        let far = voters.iter().filter(is_far).count();
        let all = voters.len();
        c.under("behind", |c| {
            c.wrong_if(self.index > self.entries.into() && 2 * far >= all.max(1), || {
                format!(
                    "what the snapshot covers is committed, but {far} of {all} voters lack it: expected a \
                     minority"
                )
            });
        });
    }
}
