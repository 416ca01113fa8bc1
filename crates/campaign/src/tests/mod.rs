//! Tests of searches on a fake native server, and of what they need from the crates below: replays that
//! confirm, cluster checkpoints, and capsules that know binaries.

mod accepted;
mod binaries;
mod bookmarks;
mod endings;
pub(crate) mod engine;
mod evidence;
mod examples;
mod fixes;
mod front_ends;
mod loose_ends;
mod origins;
mod repetitions;
mod replays;
mod shrinks;
mod starts;
mod stops;
mod stored;
mod sweeps;
mod threads;

use crate::results::{Campaign, CampaignResults};
use crate::{
    Accepted, Count, Ending, NewFailure, Overtime, Plan, Seeds, Shard, StopFlag, Summary, Sweep, Threaded,
    TimeLimit, Watch,
};
use core::cell::Cell;
use core::num::NonZeroU8;
use core::ops::Range;
use core::time::Duration;
use seaworthy_failure::replay::Subject;
use seaworthy_failure::report::Replay;
use seaworthy_fuzz::{Scope, Strategy};
use seaworthy_node::Declaration;
use seaworthy_outcome::Outcome;
use seaworthy_runner::{Limits, Run, Unavailable, Watcher};
use seaworthy_scenario::Scenario;
use std::sync::{Arc, Mutex};

const IDLE: &str = r#"{ "sleep": "200ms" }"#;

/// Steps after which a server that forgets has lost a write.
const RESTART: &str = r#"{ "sleep": "100ms" }, { "pause": 2 }, { "resume": 2 },
    { "sleep": "100ms" }, { "reboot": 0 }, { "sleep": "100ms" }"#;

/// Returns a scenario for the server with this name.
fn scenario(name: &str, steps: &str) -> Scenario {
    let text = format!(
        r#"{{ "name": "test", "nodes": 3, "steps": [{steps}], "may_do_nothing": ["pause"],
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
    let observe = |outcome: &Outcome| outcomes.push(outcome.clone());
    Sweep::new(&subject, &accepted).run(seeds, jobs, observe, |_, _| {}, &|_| {})?;
    Ok(outcomes)
}

/// The numbers of runs and of failures that a campaign has shown.
type Progress = Vec<(u64, u64)>;

/// Returns the results of eight drawn runs, and their progress.
fn campaign(name: &str, threads: usize) -> Result<(CampaignResults, Progress), Unavailable> {
    let ended = Search { threads, ..Search::of_node(format!("{name}@1"), 8) }.run()?;
    Ok((ended.results, ended.progress))
}

/// What tests vary in a campaign.
#[derive(Clone)]
struct Search {
    campaign: Campaign,
    seeds: Seeds,
    runs: u64,
    /// It takes the place of `runs`.
    time_limit: Option<Duration>,
    failures_max: u64,
    threads: usize,
    /// The index of the shard, and their number.
    shard: (u64, u64),
    stop: StopFlag,
}

/// A campaign that has ended.
struct Ended {
    results: CampaignResults,
    summary: Summary,
    ending: Ending,
    progress: Progress,
    /// The seeds of the failures that were announced before their replays.
    provisional: Vec<u64>,
}

impl Search {
    fn of_node(label: String, runs: u64) -> Self {
        let campaign = Campaign {
            implementation: Some(label),
            within_model: true,
            chunk_runs: NonZeroU8::new(4),
            ..Campaign::new("0x1".into(), Strategy::Portfolio.to_string(), None, None)
        };
        let seeds = Seeds::DerivedFrom(1);
        Self {
            campaign,
            seeds,
            runs,
            time_limit: None,
            failures_max: 1,
            threads: 1,
            shard: (0, 1),
            stop: StopFlag::default(),
        }
    }

    /// Returns the runs of a scenario with the seeds from 1 on.
    fn of_scenario(scenario: &Scenario, runs: u64) -> Self {
        let mut search = Self::of_node(scenario.implementation.clone().expect("it has a server"), runs);
        search.campaign.scenario = Some(Box::new(scenario.clone()));
        Self { seeds: Seeds::CountedFrom(1), ..search }
    }

    fn bound(&self) -> Option<u64> {
        self.time_limit.is_none().then_some(self.runs)
    }

    fn run(&self) -> Result<Ended, Unavailable> {
        self.resume(CampaignResults::new(self.campaign.clone(), self.bound()))
    }

    fn plan<'a>(&'a self, node: &'a Declaration, scope: &'a Scope, accepted: &'a Accepted) -> Plan<'a> {
        Plan {
            campaign: &self.campaign,
            node: Some(node),
            scope,
            seeds: self.seeds,
            shard: Shard { index: self.shard.0, count: self.shard.1 },
            bound: self.bound(),
            time_limit: self.time_limit.map(|time| TimeLimit { time, overtime: Overtime::Grace }),
            shrinks_in_time: false,
            failures_max: self.failures_max,
            counts_kinds: false,
            accepted,
            stop: &self.stop,
        }
    }

    fn resume(&self, mut results: CampaignResults) -> Result<Ended, Unavailable> {
        let scope = Scope::default();
        let accepted = Accepted::default();
        let node = seaworthy_node::find(self.campaign.node()).expect("it is registered");
        let plan = self.plan(node.declaration(), &scope, &accepted);

        let mut progress = Vec::new();
        let provisional = Mutex::new(Vec::new());
        let announce = |failure: NewFailure<'_>| {
            if failure.is_provisional {
                provisional.lock().expect(UNPOISONED).push(failure.outcome.seed);
            }
        };
        let on_progress = &mut |Count { runs, failed, .. }| progress.push((runs, failed));
        let threaded =
            Threaded { plan: &plan, strategy: Strategy::Portfolio, threads: self.threads, program: None };
        let summary = threaded.run(&mut results, None, None, Watch::start(), on_progress, &announce)?.summary;

        progress.dedup();
        let ending = plan.ending(&results, summary.chunks);
        Ok(Ended {
            results,
            summary,
            ending,
            progress,
            provisional: provisional.into_inner().expect(UNPOISONED),
        })
    }
}

const UNPOISONED: &str = "no test panics under this lock";

/// Returns the result of `work`, and the sorted seeds of the runs that it has made on any thread.
fn runs_in<T>(work: impl FnOnce() -> T) -> (T, Vec<u64>) {
    thread_local! {
        static SEED: Cell<Option<u64>> = const { Cell::new(None) };
    }

    let seeds = Arc::new(Mutex::new(Vec::new()));
    let ended = Arc::clone(&seeds);
    let _watching = Watcher::show_with(move |position| match position {
        Some(position) => SEED.set(Some(position.seed)),
        None => ended.lock().expect(UNPOISONED).extend(SEED.take()),
    });

    let result = work();
    let mut seeds = seeds.lock().expect(UNPOISONED).clone();
    seeds.sort_unstable();
    (result, seeds)
}
