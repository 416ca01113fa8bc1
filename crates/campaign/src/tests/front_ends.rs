//! Tests of a campaign in the calling thread, whose front end is not `Sync`.

use super::Search;
use super::engine::Fake;
use crate::parallel::Flow;
use crate::results::{Campaign, CampaignResults};
use crate::{
    Accepted, DrawnRun, EndedRun, FrontEnd, NewFailure, Overtime, Plan, Seeds, Shard, StopFlag, TimeLimit,
    scenario_of, shape_chunks,
};
use core::cell::Cell;
use core::time::Duration;
use seaworthy_fuzz::{Scope, Strategy};
use seaworthy_node::Abilities;
use seaworthy_runner::{Limits, Unavailable};
use seaworthy_scenario::{Scenario, Seed};

/// A list that is not `Sync`, like the state of a Rust test.
#[derive(Default)]
struct List<T>(Cell<Vec<T>>);

impl<T> List<T> {
    /// Appends an item, and returns the new length.
    fn push(&self, item: T) -> usize {
        let mut items = self.take();
        items.push(item);
        let length = items.len();
        self.0.set(items);
        length
    }

    fn take(&self) -> Vec<T> {
        self.0.take()
    }
}

/// A front end that draws what the command line draws.
pub(super) struct Listener {
    pub(super) campaign: Campaign,
    allows_trials: bool,
    failures_max: u64,
    /// The number of runs and trials after which it ends the campaign.
    patience: usize,
    /// Whether each inspected run was a trial.
    inspected: List<bool>,
    /// Whether each announced failure was provisional.
    announced: List<bool>,
    /// The seeds of the runs that could not be made.
    refused: List<u64>,
}

impl FrontEnd for Listener {
    fn draw(&self, seed: u64) -> (Scenario, Limits) {
        let (scenario, limits) = scenario_of(&self.campaign, Strategy::Portfolio, seed);
        (scenario.seeded(Seed(seed)), limits)
    }

    fn prepare(&self, _: u64, drawn: Scenario) -> Result<Scenario, Unavailable> {
        Ok(drawn)
    }

    fn allows_trials(&self) -> bool {
        self.allows_trials
    }

    fn announce(&self, failure: NewFailure<'_>) {
        self.announced.push(failure.is_provisional);
    }

    fn inspect(&self, run: EndedRun<'_>) -> Flow {
        let count = self.inspected.push(run.drawn.trial.is_some());
        if count < self.patience { Flow::Continue } else { Flow::Stop }
    }

    fn note_error(&self, run: DrawnRun<'_>, _: &Unavailable) {
        self.refused.push(run.seed);
    }
}

impl Listener {
    /// Returns the front end for a registered server.
    pub(super) fn of(name: &str) -> Self {
        let campaign = Campaign { has_trials: true, ..Search::of_node(format!("{name}@1"), 0).campaign };
        Self {
            campaign,
            allows_trials: true,
            failures_max: u64::MAX,
            patience: usize::MAX,
            inspected: List::default(),
            announced: List::default(),
            refused: List::default(),
        }
    }

    fn run(&self, bound: Option<u64>, time_limit: Option<TimeLimit>) -> CampaignResults {
        self.try_run(bound, time_limit).expect("the runs can be made")
    }

    fn try_run(
        &self,
        bound: Option<u64>,
        time_limit: Option<TimeLimit>,
    ) -> Result<CampaignResults, Unavailable> {
        let node = seaworthy_node::find(self.campaign.node()).expect("it is registered");
        let plan = Plan {
            campaign: &self.campaign,
            node: Some(node.declaration()),
            scope: &Scope::default(),
            seeds: Seeds::DerivedFrom(1),
            shard: Shard::WHOLE,
            bound,
            time_limit,
            shrinks_in_time: false,
            failures_max: self.failures_max,
            counts_kinds: false,
            accepted: &Accepted::default(),
            stop: &StopFlag::default(),
        };
        let mut results = CampaignResults::new(self.campaign.clone(), bound);
        plan.run(&mut results, self)?;
        Ok(results)
    }
}

#[test]
#[ignore = "slow"]
fn one_thread_gives_the_runs_and_trials_of_the_command_line() {
    Fake::register("in-thread");
    let listener = Listener::of("in-thread");
    let results = listener.run(Some(5), None);
    let threaded = Search {
        campaign: listener.campaign.clone(),
        threads: 2,
        failures_max: u64::MAX,
        ..Search::of_node(String::new(), 5)
    };
    assert_eq!(results, threaded.run().unwrap().results);

    // Only the first chunk is full, so only it has trials.
    let trials = usize::try_from(results.trials()).unwrap();
    assert!(trials > 0);
    assert_eq!(listener.inspected.take(), [vec![false; 4], vec![true; trials], vec![false]].concat());
}

#[test]
#[ignore = "slow"]
fn a_front_end_can_end_the_campaign_at_a_run_or_at_a_trial() {
    Fake::register("rejected");
    for (patience, made) in [(1, (1, 0)), (4, (4, 0)), (5, (4, 1))] {
        let results = Listener { patience, ..Listener::of("rejected") }.run(Some(8), None);
        assert_eq!((results.runs(), results.trials()), made);
    }
}

#[test]
fn a_front_end_that_allows_no_trials_gets_all_its_runs() {
    Fake::register("untried");
    let results = Listener { allows_trials: false, ..Listener::of("untried") }.run(Some(5), None);
    assert_eq!((results.runs(), results.trials()), (5, 0));
}

#[test]
fn a_search_without_time_makes_a_run_only_if_its_overtime_is_for_that() {
    Fake::register("hurried");
    for (overtime, runs) in [(Overtime::FirstRun, 1), (Overtime::Grace, 0)] {
        let results = Listener::of("hurried").run(None, Some(TimeLimit { time: Duration::ZERO, overtime }));
        assert_eq!(results.runs(), runs);
    }
}

#[test]
fn a_failure_is_announced_before_and_after_its_replay_and_ends_the_campaign() {
    Fake::register("announced").switches().forgets = true;
    let listener = Listener { failures_max: 1, ..Listener::of("announced") };
    let results = listener.run(Some(400), None);
    assert_eq!(results.failed().count(), 1);
    assert_eq!(listener.announced.take(), [true, false]);
    assert_eq!(listener.inspected.take().len() as u64, results.runs_and_trials());
}

#[test]
fn a_front_end_learns_which_run_cannot_be_made() {
    Fake::register("refusing");
    let mut listener = Listener::of("refusing");
    listener.campaign.mutation = Some("no_such_bug".into());
    assert!(listener.try_run(Some(8), None).unwrap_err().message.contains("no_such_bug"));
    assert_eq!((listener.refused.take().len(), listener.inspected.take().len()), (1, 0));
}

#[test]
fn only_a_server_with_checkpoints_and_drawn_runs_gets_trials() {
    let shape = |seeds, scenario, is_opaque, shares_starts, wants_trials| {
        let mut campaign = Campaign::new(String::new(), String::new(), scenario, None);
        let mut abilities = Abilities::default();
        abilities.is_opaque = is_opaque;
        abilities.shares_starts = shares_starts;
        shape_chunks(&mut campaign, seeds, abilities, wants_trials);
        (campaign.runs_per_chunk(), campaign.has_trials)
    };
    let derived = Seeds::DerivedFrom(1);
    assert_eq!(shape(derived, None, true, true, true), (4, true));
    assert_eq!(shape(derived, None, true, true, false), (4, false));
    assert_eq!(shape(derived, None, true, false, true), (4, false));
    assert_eq!(shape(Seeds::CountedFrom(1), None, true, true, true), (4, false));
    assert_eq!(shape(derived, Some(Scenario::new("written", 3)), true, true, true), (4, false));
    assert_eq!(shape(derived, None, false, true, true), (256, false));
}
