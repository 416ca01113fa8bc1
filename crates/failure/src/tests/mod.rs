//! Tests of what native servers need: replays that confirm, shared starts, and capsules that know binaries.

mod binaries;
mod engine;
mod replays;
mod shrinks;
mod starts;

use crate::campaign_results::{Campaign, CampaignResults};
use crate::replay::Subject;
use crate::report::Replay;
use crate::search::{Accepted, Plan, Seeds, Shard, StopFlag, Sweep, Watch};
use core::num::NonZeroU8;
use core::ops::Range;
use seaworthy_fuzz::Strategy;
use seaworthy_runner::{Limits, Outcome, Run, Unavailable};
use seaworthy_scenario::Scenario;

const IDLE: &str = r#"{ "sleep": "200ms" }"#;

/// Steps after which a server that forgets has lost a write.
const RESTART: &str = r#"{ "sleep": "100ms" }, { "pause": 2 }, { "resume": 2 },
    { "sleep": "100ms" }, { "reboot": 0 }, { "sleep": "100ms" }"#;

/// Returns a scenario for the server with this name.
fn scenario(name: &str, steps: &str) -> Scenario {
    let text = format!(
        r#"{{ "name": "test", "nodes": 3, "steps": [{steps}],
            "workload": {{ "clients": 2, "operations": 12, "keys": 9, "think": ["10ms", "20ms"] }} }}"#
    );
    let mut scenario =
        Scenario::parse("test.json", &text).unwrap_or_else(|it| panic!("{}", it.render(false, 99)));
    seaworthy_runner::adapt(
        &mut scenario,
        seaworthy_node::find(name).expect("it is registered").declaration(),
    );
    scenario
}

fn run(scenario: &Scenario, seed: u64) -> Outcome {
    Run::new(scenario).seed(seed).run().expect("the run has a verdict")
}

/// Returns the outcomes that `run --seeds` reports.
fn sweep(scenario: &Scenario, seeds: Range<u64>, jobs: usize) -> Result<Vec<Outcome>, Unavailable> {
    let limits = Limits::of(scenario);
    let subject =
        Subject { scenario: scenario.clone(), seed: 0, limits, replay: Replay::default(), capsule: None };
    let accepted = Accepted::default();

    let mut outcomes = Vec::new();
    Sweep::new(&subject, &accepted).run(seeds, jobs, |outcome| outcomes.push(outcome.clone()), |_, _| {})?;
    Ok(outcomes)
}

/// The numbers of runs and of failures that a campaign has shown.
type Progress = Vec<(u64, u64)>;

/// Returns the results of eight drawn runs, and their progress.
fn campaign(name: &str, threads: usize) -> Result<(CampaignResults, Progress), Unavailable> {
    let campaign = Campaign {
        implementation: Some(format!("{name}@1")),
        within_model: true,
        chunk_runs: NonZeroU8::new(4),
        ..Campaign::new("0x1".into(), Strategy::Portfolio.to_string(), None, None)
    };
    let plan = Plan {
        campaign: &campaign,
        strategy: Strategy::Portfolio,
        seeds: Seeds::DerivedFrom(1),
        shard: Shard { index: 0, count: 1 },
        bound: Some(8),
        time_limit: None,
        failures_max: 1,
        counts_kinds: false,
        accepted: &Accepted::default(),
        counts_states: false,
        threads,
        program: None,
        stop: &StopFlag::default(),
    };

    let mut results = CampaignResults::new(campaign.clone(), plan.bound);
    let mut progress = Vec::new();
    plan.run(&mut results, None, &Watch::start(), |runs, failed| progress.push((runs, failed)))?;
    progress.dedup();
    Ok((results, progress))
}
