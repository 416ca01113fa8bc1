//! Finds out whether a node can start at all. If it cannot, a search would only repeat one error.

use crate::results::Campaign;
use seaworthy_node::Declaration;
use seaworthy_runner::{Run, adapt};
use seaworthy_scenario::{End, Scenario, Seed};
use std::sync::OnceLock;

/// Why a search ends if its node cannot start.
pub const CANNOT_START: &str = "the search ended early, because even a start without steps has no verdict";

/// The seeds that are tried. They use different cluster checkpoints.
const SEEDS: [u64; 2] = [0, 1 << 32];

/// The size of the cluster, if the node has no usual one.
const NODES: u16 = 3;

/// Starts without steps, which are tried when they are first asked for.
pub(crate) struct StartCheck {
    scenarios: Vec<Scenario>,
    fails: OnceLock<bool>,
}

impl StartCheck {
    /// Returns the starts of a written scenario.
    pub(crate) fn of_scenario(written: &Scenario) -> Self {
        Self { scenarios: SEEDS.map(|seed| start_of(written, seed)).into(), fails: OnceLock::new() }
    }

    /// Returns the starts of a campaign. If it draws scenarios, each size and each setting has one.
    pub(crate) fn of_campaign(campaign: &Campaign) -> Self {
        let mut scenarios = match (&campaign.scenario, seaworthy_node::find(campaign.node())) {
            (Some(written), _) => Self::of_scenario(written).scenarios,
            (None, Some(node)) => starts_of_node(node.declaration()),
            (None, None) => Vec::new(),
        };
        if campaign.mutation.is_some() {
            for scenario in &mut scenarios {
                scenario.mutation.clone_from(&campaign.mutation);
            }
        }
        Self { scenarios, fails: OnceLock::new() }
    }

    /// Returns whether none of the starts has a verdict.
    pub(crate) fn fails(&self) -> bool {
        *self.fails.get_or_init(|| self.scenarios.iter().all(|start| Run::unchecked(start).run().is_err()))
    }
}

fn start_of(whole: &Scenario, seed: u64) -> Scenario {
    let end = End::Stop("the cluster has started".into());
    let mut start = Scenario { seed: Seed(seed), steps: Vec::new(), workload: None, end, ..whole.clone() };
    start.program.while_forming = false;
    start
}

/// Returns the usual start with each seed, and then the starts that differ in their size or in one setting.
fn starts_of_node(node: &Declaration) -> Vec<Scenario> {
    let of_size = |size: &u16| {
        let mut scenario = Scenario::new("start", *size);
        adapt(&mut scenario, node);
        start_of(&scenario, SEEDS[0])
    };
    let sizes = node.server().map_or(&[NODES][..], |offer| &offer.sizes);
    let usual = of_size(&sizes[0]);

    let mut starts = StartCheck::of_scenario(&usual).scenarios;
    starts.extend(sizes[1..].iter().map(of_size));
    for setting in node.settings() {
        for value in setting.values.iter().skip(1) {
            let mut start = usual.clone();
            start.program.settings.insert(setting.name.clone(), value.clone());
            starts.push(start);
        }
    }
    starts
}

#[cfg(all(test, feature = "cli"))]
mod tests {
    use super::*;
    use crate::tests::engine::Fake;

    fn campaign(scenario: Option<Scenario>, bug: Option<&str>) -> Campaign {
        Campaign::new("0x1".into(), "portfolio".into(), scenario, bug.map(String::from))
    }

    #[test]
    fn a_drawn_campaign_tries_each_seed_size_and_setting_with_its_bug() {
        Fake::register("all-starts");
        let drawn = Campaign { implementation: Some("all-starts@1".into()), ..campaign(None, Some("bug")) };
        let starts = StartCheck::of_campaign(&drawn).scenarios;

        let is_off =
            |start: &Scenario| start.program.settings.get("sync").is_some_and(|value| value == "off");
        let found = Vec::from_iter(starts.iter().map(|start| (start.seed.0, start.nodes, is_off(start))));
        assert_eq!(found, [(0, 3, false), (1 << 32, 3, false), (0, 5, false), (0, 3, true)]);
        assert!(starts.iter().all(|start| start.mutation == drawn.mutation));
    }

    #[test]
    fn the_start_of_a_written_scenario_keeps_its_bug_and_has_no_steps_calls_or_checks() {
        let text = r#"{ "name": "written", "nodes": 5, "workload": {}, "steps": [{ "crash": 0 }] }"#;
        let mut written = Scenario::parse("written.json", text).unwrap();
        written.mutation = Some("bug".into());
        written.program.while_forming = true;

        let starts = StartCheck::of_campaign(&campaign(Some(written), None)).scenarios;
        assert_eq!(starts.len(), 2);
        for start in starts {
            assert!(start.nodes == 5 && start.mutation.is_some() && !start.program.while_forming);
            assert!(start.steps.is_empty() && start.workload.is_none() && matches!(start.end, End::Stop(_)));
        }
    }

    #[test]
    fn a_node_cannot_start_only_if_no_start_has_a_verdict() {
        let good = start_of(&Scenario::new("start", 1), 0);
        let bad = Scenario { mutation: Some("no_such_bug".into()), ..good.clone() };
        for (scenarios, expected) in [([&bad, &bad], true), ([&bad, &good], false), ([&good, &bad], false)] {
            let check =
                StartCheck { scenarios: scenarios.map(Scenario::clone).into(), fails: OnceLock::new() };
            assert_eq!(check.fails(), expected);
        }
    }
}
