//! Tests of a campaign in the calling thread, whose front end is not `Sync`.

use super::Search;
use super::engine::Fake;
use crate::{
    Accepted, EndedRun, FrontEnd, NewFailure, Overtime, Plan, Seeds, Shard, StopFlag, TimeLimit, scenario_of,
    shape_chunks,
};
use core::cell::RefCell;
use core::time::Duration;
use seaworthy_failure::campaign_results::{Campaign, CampaignResults};
use seaworthy_failure::parallel::Flow;
use seaworthy_fuzz::{Scope, Strategy};
use seaworthy_node::Abilities;
use seaworthy_runner::Limits;
use seaworthy_scenario::Scenario;

/// A front end that draws what the command line draws.
struct Listener {
    campaign: Campaign,
    allows_trials: bool,
    /// The number of runs and trials after which it ends the campaign.
    patience: usize,
    /// Whether each inspected run was a trial.
    inspected: RefCell<Vec<bool>>,
    /// Whether each announced failure was provisional.
    announced: RefCell<Vec<bool>>,
}

impl FrontEnd for Listener {
    fn draw(&self, seed: u64) -> (Scenario, Limits) {
        scenario_of(&self.campaign, Strategy::Portfolio, seed)
    }

    fn allows_trials(&self) -> bool {
        self.allows_trials
    }

    fn announce(&self, failure: NewFailure<'_>) {
        self.announced.borrow_mut().push(failure.is_provisional);
    }

    fn inspect(&self, run: EndedRun<'_>) -> Flow {
        let mut inspected = self.inspected.borrow_mut();
        inspected.push(run.trial.is_some());
        if inspected.len() < self.patience { Flow::Continue } else { Flow::Stop }
    }
}

impl Listener {
    /// Returns the front end for a registered server.
    fn of(name: &str) -> Self {
        let campaign = Campaign { has_trials: true, ..Search::of_node(format!("{name}@1"), 0).campaign };
        Self {
            campaign,
            allows_trials: true,
            patience: usize::MAX,
            inspected: RefCell::default(),
            announced: RefCell::default(),
        }
    }

    fn run(&self, bound: Option<u64>, time_limit: Option<TimeLimit>) -> CampaignResults {
        let node = seaworthy_node::find(self.campaign.node()).unwrap();
        let plan = Plan {
            campaign: &self.campaign,
            node: Some(node.declaration()),
            scope: &Scope::default(),
            seeds: Seeds::DerivedFrom(1),
            shard: Shard::WHOLE,
            bound,
            time_limit,
            shrinks_in_time: false,
            failures_max: 1,
            counts_kinds: false,
            accepted: &Accepted::default(),
            counts_states: false,
            stop: &StopFlag::default(),
        };
        let mut results = CampaignResults::new(self.campaign.clone(), bound);
        plan.run(&mut results, self).unwrap();
        results
    }
}

#[test]
fn one_thread_gives_the_runs_and_trials_of_the_command_line() {
    Fake::register("in-thread");
    let listener = Listener::of("in-thread");
    let results = listener.run(Some(5), None);
    let threaded =
        Search { campaign: listener.campaign.clone(), threads: 2, ..Search::of_node(String::new(), 5) };
    assert_eq!(results, threaded.run().unwrap().results);

    // Only the first chunk is full, so only it has trials.
    let trials = usize::try_from(results.trials()).unwrap();
    assert!(trials > 0);
    assert_eq!(listener.inspected.take(), [vec![false; 4], vec![true; trials], vec![false]].concat());
}

#[test]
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
    let listener = Listener::of("announced");
    let results = listener.run(Some(400), None);
    assert_eq!(results.failed().count(), 1);
    assert_eq!(listener.announced.take(), [true, false]);
    assert_eq!(listener.inspected.take().len() as u64, results.runs_and_trials());
}

#[test]
fn only_a_server_with_checkpoints_and_drawn_runs_gets_trials() {
    let shape = |seeds: &str, scenario, is_opaque, shares_starts, wants_trials| {
        let mut campaign = Campaign::new(seeds.into(), String::new(), scenario, None);
        let mut abilities = Abilities::default();
        abilities.is_opaque = is_opaque;
        abilities.shares_starts = shares_starts;
        shape_chunks(&mut campaign, abilities, wants_trials);
        (campaign.runs_per_chunk(), campaign.has_trials)
    };
    assert_eq!(shape("0x1", None, true, true, true), (4, true));
    assert_eq!(shape("0x1", None, true, true, false), (4, false));
    assert_eq!(shape("0x1", None, true, false, true), (4, false));
    assert_eq!(shape("0x1..0x9", None, true, true, true), (4, false));
    assert_eq!(shape("0x1", Some(Scenario::new("written", 3)), true, true, true), (4, false));
    assert_eq!(shape("0x1", None, false, true, true), (256, false));
}
