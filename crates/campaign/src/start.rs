//! Finds out whether a node can start at all. If it cannot, a search would only repeat one error.

use seaworthy_failure::campaign_results::Campaign;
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
