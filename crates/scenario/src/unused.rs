//! Finds options that have no effect, because what they apply to never happens in the scenario.

use crate::{NetworkOptions, RaftOptions, Scenario, Step};
use seaworthy_kv::Workload;
use sim_core::Ratio;

impl Scenario {
    /// Returns a sentence for each option that has no effect in this scenario.
    #[must_use]
    pub fn unused(&self) -> Vec<String> {
        let mut unused = Vec::new();
        let mut add = |is_unused: bool, what: &str| {
            if is_unused {
                unused.push(what.to_owned());
            }
        };

        let raft = &self.raft;
        let usual = RaftOptions::default();
        let of_nodes: Vec<RaftOptions> = (0..self.nodes).map(|node| self.options_of(node)).collect();
        add(
            raft.clock_drift_max != usual.clock_drift_max && !of_nodes.iter().any(|node| node.lease_reads),
            "`raft.clock_drift_max` has no effect without `lease_reads`",
        );
        add(
            raft.priority != usual.priority && of_nodes.iter().all(|node| node.priority == raft.priority),
            "`raft.priority` has no effect when all nodes have the same: set it in `node_options`",
        );
        let delays = |node: &RaftOptions| node.apply_delay.is_some();
        add(
            raft.apply_window.is_some()
                && !of_nodes.iter().any(delays)
                && !self.has_step(&|step| matches!(step, Step::HoldApplies(_))),
            "`raft.apply_window` has no effect without `apply_delay` or `hold_applies`",
        );

        let NetworkOptions { reorder, reorder_by, links, .. } = &self.network;
        let reorders = |share: Option<Ratio>| share.is_some_and(|share| share > Ratio::ZERO);
        add(
            *reorder_by != NetworkOptions::default().reorder_by
                && *reorder == Ratio::ZERO
                && !links.iter().any(|rule| reorders(rule.reorder))
                && !self.has_step(&|step| matches!(step, Step::SetLink(rule) if reorders(rule.reorder))),
            "`network.reorder_by` has no effect without `reorder`",
        );

        let reads = self
            .workload
            .as_ref()
            .is_some_and(|workload| workload.mix.get == 0 && workload.reads != Workload::default().reads);
        add(reads, "`workload.reads` has no effect without `get` in `mix`");
        unused
    }

    /// Returns whether any step, also one inside another, is like this.
    #[doc(hidden)]
    pub fn has_step(&self, is_like: &dyn Fn(&Step) -> bool) -> bool {
        fn any(steps: &[Step], is_like: &dyn Fn(&Step) -> bool) -> bool {
            steps
                .iter()
                .any(|step| is_like(step) || step.blocks().into_iter().any(|steps| any(steps, is_like)))
        }
        any(&self.steps, is_like)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn unused(fields: &str) -> Vec<String> {
        let text = format!("{{ \"name\": \"x\", \"nodes\": 3, {fields} }}");
        Scenario::parse("unused.json", &text).unwrap_or_else(|error| panic!("{error}")).unused()
    }

    #[test]
    fn options_that_apply_to_nothing_are_named() {
        for (fields, named) in [
            ("\"raft\": { \"clock_drift_max\": \"5%\" }", "clock_drift_max"),
            ("\"raft\": { \"priority\": 5 }", "priority"),
            ("\"raft\": { \"apply_window\": 5 }", "apply_window"),
            ("\"network\": { \"reorder_by\": \"5ms\" }", "reorder_by"),
            ("\"workload\": { \"mix\": { \"put\": 1 }, \"reads\": { \"lease\": 1 } }", "reads"),
        ] {
            let found = unused(fields);
            assert!(found.len() == 1 && found[0].contains(named), "{fields}: {found:?}");
        }
    }

    #[test]
    fn options_that_apply_to_something_are_not_named() {
        for fields in [
            "\"seed\": 1",
            "\"raft\": { \"clock_drift_max\": \"5%\", \"lease_reads\": true, \"check_quorum\": true }",
            "\"raft\": { \"priority\": 5 }, \"node_options\": { \"1\": { \"priority\": 0 } }",
            "\"raft\": { \"apply_window\": 5 }, \"steps\": [{ \"hold_applies\": 0 }]",
            "\"network\": { \"reorder\": \"1%\", \"reorder_by\": \"5ms\" }",
        ] {
            assert_eq!(unused(fields), Vec::<String>::new(), "{fields}");
        }
    }
}
