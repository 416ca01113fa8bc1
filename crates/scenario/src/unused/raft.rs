//! The Raft options that a scenario sets, and what each of them needs.

use super::{UnusedKeys, changed_fields};
use crate::{RaftOptions, ReadKind, RestartWith, Scenario, Step};
use serde_json::Value;

/// A Raft option that a scenario sets.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RaftKey {
    /// What has the option: `raft`, `node_options.2` or `restart_with.raft`.
    pub parent: String,
    /// The name of the option.
    pub option: String,
    /// Its value.
    pub value: Value,
}

impl RaftKey {
    /// Returns the whole key, such as `raft.pre_vote`.
    #[must_use]
    pub fn path(&self) -> String {
        format!("{}.{}", self.parent, self.option)
    }
}

impl Scenario {
    /// Returns the Raft options that the scenario sets. In `raft`, a default counts as absent.
    #[doc(hidden)]
    #[must_use]
    pub fn raft_keys(&self) -> Vec<RaftKey> {
        let mut parents = vec![("raft".to_owned(), changed_fields(&self.raft))];
        for (node, change) in &self.node_options {
            parents.push((format!("node_options.{node}"), changed_fields(change)));
        }
        for step in self.all_steps() {
            if let Step::RestartWith(RestartWith { raft: Some(change), .. }) = step {
                parents.push(("restart_with.raft".to_owned(), changed_fields(change)));
            }
        }

        let mut keys = Vec::new();
        for (parent, fields) in parents {
            for (option, value) in fields {
                keys.push(RaftKey { parent: parent.clone(), option, value });
            }
        }
        keys
    }
}

pub(super) fn find(scenario: &Scenario, unused: &mut UnusedKeys) {
    let keys = scenario.raft_keys();
    let uses = Uses::of(scenario, &keys);

    for key in keys.iter().filter(|key| !is_of_preset(key, &scenario.raft)) {
        if let Some(why) = uses.lack_of(&key.option) {
            unused.add(key.path(), why);
        }
        if key.parent == "raft" {
            let replaces =
                |other: &&RaftKey| other.option == key.option && other.parent.starts_with("node_options");
            // The time limits of a run follow from the common intervals.
            let is_interval = matches!(key.option.as_str(), "heartbeat" | "election_timeout");
            if keys.iter().filter(replaces).count() == usize::from(scenario.nodes) && !is_interval {
                unused.add(key.path(), "when `node_options` replaces it for every node");
            }
        }
    }
}

/// Returns whether an option may come from `"preset": "production"`, of which few scenarios need all.
fn is_of_preset(key: &RaftKey, raft: &RaftOptions) -> bool {
    let preset = RaftOptions::production();
    let has_preset = raft.unapplied_entries == preset.unapplied_entries
        || raft.uncommitted_bytes == preset.uncommitted_bytes;
    has_preset && changed_fields(&preset).get(&key.option) == Some(&key.value)
}

/// Says what a scenario may do that some option is about.
struct Uses<'a> {
    scenario: &'a Scenario,
    keys: &'a [RaftKey],
    steps: Vec<&'a Step>,
}

impl<'a> Uses<'a> {
    fn of(scenario: &'a Scenario, keys: &'a [RaftKey]) -> Self {
        Self { scenario, keys, steps: scenario.all_steps() }
    }

    /// Returns what an option lacks, as words that follow "has no effect".
    fn lack_of(&self, option: &str) -> Option<&'static str> {
        let (is_used, why) = match option {
            "clock_drift_max" => (self.sets("lease_reads"), "without `lease_reads`"),
            "priority" => (self.has_priorities(), "when all nodes have the same: set it in `node_options`"),
            "apply_window" => (
                self.sets("apply_delay") || self.has(&["hold_applies"]),
                "without `apply_delay` or `hold_applies`",
            ),
            _ if self.scenario.improvises() => return None,
            "snapshot_keep" | "snapshot_chunk" | "catch_up_keep" => {
                (self.has_snapshots(), "without `snapshot_after` or a step that takes a snapshot")
            }
            "transfer_on_shutdown" => (self.has(&["shutdown", "replace"]), "without a `shutdown`"),
            "step_down_on_removal" => (self.has(&["change", "replace"]), "without a membership change"),
            "lease_reads" => (self.has_lease_reads(), "on reads unless one has the kind `lease`"),
            "sessions_max" => {
                (self.scenario.has_clients() || self.scenario.past.is_some(), "without clients")
            }
            _ => return None,
        };
        (!is_used).then_some(why)
    }

    fn sets(&self, option: &str) -> bool {
        self.keys.iter().any(|key| key.option == option && key.value != false)
    }

    fn has(&self, verbs: &[&str]) -> bool {
        self.steps.iter().any(|step| verbs.contains(&step.verb()))
    }

    fn has_priorities(&self) -> bool {
        let priority = |node| self.scenario.options_of(node).priority;
        (1..self.scenario.nodes).any(|node| priority(node) != priority(0)) || self.has(&["restart_with"])
    }

    fn has_snapshots(&self) -> bool {
        let Scenario { implementation, past, initial, .. } = self.scenario;
        // Another Raft may take snapshots by itself.
        implementation.is_some()
            || past.is_some()
            || initial.values().any(|disk| disk.snapshot.is_some())
            || self.sets("snapshot_after")
            || self.has(&["snapshot", "compact", "send_snapshot", "force_new_cluster"])
    }

    fn has_lease_reads(&self) -> bool {
        let is_lease_read = |step: &&Step| match step {
            Step::Read(read) => read.kind == ReadKind::Lease,
            Step::Call(call) => call.kind == Some(ReadKind::Lease),
            _ => false,
        };
        let Scenario { implementation, workload, .. } = self.scenario;
        // Another Raft may serve all its reads by the lease.
        implementation.is_some()
            || workload.as_ref().is_some_and(|workload| workload.reads.lease > 0)
            || self.steps.iter().any(is_lease_read)
    }
}
