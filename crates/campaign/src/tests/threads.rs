//! Tests of threads that share the trials of a campaign.

use super::engine::Fake;
use super::front_ends::Listener;
use super::stops::stop_after;
use super::{Search, runs_in};
use crate::chunks::{self, ChunkWork, Collector, Made, Piece, Worker};
use crate::parallel::{Flow, Next, Queue, Report, Series, Unwanted};
use crate::results::{CampaignResults, Chunk, FailedRun};
use crate::trial_runner::TrialRunner;
use crate::{Accepted, StopFlag, Watch};
use core::cell::Cell;
use std::collections::BTreeMap;

/// Returns a campaign with trials, on a server with file sites.
fn with_trials(name: &str, runs: u64) -> (Fake, Search) {
    let fake = Fake::register(name);
    fake.switches().has_files = true;
    let mut search = Search { failures_max: u64::MAX, ..Search::of_node(format!("{name}@1"), runs) };
    search.campaign.has_trials = true;
    (fake, search)
}

#[test]
#[ignore = "slow"]
fn neither_threads_nor_resuming_change_the_results_file() {
    // Repeated failures make the planner drop trials that it has forecast.
    for (name, forgets) in [("shared-passes", false), ("shared-failures", true)] {
        let (fake, search) = with_trials(name, 24);
        fake.switches().forgets = forgets;
        let whole = search.run().unwrap().results;
        assert!(whole.trials() > 24);
        let finds_loss = |run: &FailedRun| {
            run.trial.is_some()
                && run.signature.as_ref().is_some_and(|it| it.as_str().starts_with("linearizability"))
        };
        assert_eq!(whole.failed().any(finds_loss), forgets);

        for threads in [2, 8] {
            let ended = Search { threads, ..search.clone() }.run().unwrap();
            assert_eq!(ended.results.text(), whole.text(), "{threads} threads");
            let is_reported = |seed: &u64| whole.failed().any(|run| run.seed.0 == *seed);
            assert!(ended.provisional.iter().all(is_reported));
        }

        // Each command is interrupted after some runs, and the next goes on with other threads.
        let mut stored = CampaignResults::new(search.campaign.clone(), search.bound());
        for (threads, runs) in [(8, 3), (1, 9), (8, 20), (2, 7), (8, 12)] {
            let stopped = Search { threads, stop: StopFlag::default(), ..search.clone() };
            let _watching = stop_after(runs, &stopped.stop);
            stored = CampaignResults::parse(&stopped.resume(stored).unwrap().results.text()).unwrap();
        }
        assert!(stored.runs() > 0 && stored.trials() < whole.trials());
        assert_eq!(Search { threads: 8, ..search }.resume(stored).unwrap().results.text(), whole.text());
    }
}

/// The milliseconds that a random run takes, as on etcd.
const RUN: u64 = 3_000;

/// The same for a trial after another one of its seed, and for one without a bookmark.
const NEAR_TRIAL: u64 = 1_000;
const FAR_TRIAL: u64 = 1_500;

/// The same for the planner's forecast.
const FORECAST: u64 = 50;

/// The length of a default campaign.
const CAMPAIGN: u64 = 120_000;

const THREADS: u8 = 8;

/// The milliseconds of all threads together.
#[derive(Clone, Copy, Debug, Default)]
struct Spent {
    /// On any task.
    all: u64,
    /// On the trials that count for the results, and on their replays.
    trials: u64,
    /// On the random runs that do, and on their replays.
    runs: u64,
}

/// The real worker, whose runs take simulated time.
struct Timed<'a> {
    worker: Worker<'a, 'a, Listener>,
    has_forecasts: bool,
    spent: Cell<Spent>,
}

impl Timed<'_> {
    fn spend(&self, change: impl FnOnce(&mut Spent)) {
        let mut spent = self.spent.get();
        change(&mut spent);
        self.spent.set(spent);
    }
}

impl Series for Timed<'_> {
    type State = ChunkWork;
    type Piece = Piece;
    /// With the time that it took.
    type Made = (Made, u64);
    /// With the seed of the last trial.
    type Tools = (TrialRunner, Option<u64>);

    fn begin(&self, index: u64) -> Option<ChunkWork> {
        self.worker.begin(index)
    }

    fn needs(&self, index: u64) -> u64 {
        self.worker.needs(index)
    }

    fn next(&self, work: &mut ChunkWork, is_ready: bool) -> Next<Piece> {
        self.worker.next(work, is_ready)
    }

    fn forecast(&self, work: &ChunkWork) -> Vec<Piece> {
        if !self.has_forecasts {
            return Vec::new();
        }
        self.spend(|spent| spent.all += FORECAST);
        self.worker.forecast(work)
    }

    fn make(&self, piece: &Piece, tools: &mut Self::Tools, unwanted: &Unwanted) -> Self::Made {
        let (runner, last) = tools;
        let (took, seed) = match piece {
            Piece::Run(_) => (RUN, None),
            Piece::Trial(next) => {
                let seed = Some(next.scenario.seed.0);
                (if *last == seed && next.trial.shared_steps() > 0 { NEAR_TRIAL } else { FAR_TRIAL }, seed)
            }
        };
        *last = seed;
        self.spend(|spent| spent.all += took);
        (self.worker.make(piece, runner, unwanted), took)
    }

    fn add(&self, work: &mut ChunkWork, piece: &Piece, timed: Self::Made) {
        let (made, took) = timed;
        let ((), replays) = runs_in(|| self.worker.add(work, piece, made));
        let is_run = matches!(piece, Piece::Run(_));
        let replaying = replays.len() as u64 * if is_run { RUN } else { FAR_TRIAL };
        self.spend(|spent| {
            spent.all += replaying;
            *if is_run { &mut spent.runs } else { &mut spent.trials } += took + replaying;
        });
    }
}

/// Simulates the threads of a default campaign. Each task is performed at once, and reported when its time is
/// over, also if it is unwanted by then.
fn simulate(search: &Search, name: &str, has_forecasts: bool) -> Spent {
    let accepted = Accepted::default();
    let scope = seaworthy_fuzz::Scope::default();
    let node = seaworthy_node::find(name).expect("it is registered");
    let plan = search.plan(node.declaration(), &scope, &accepted);
    let mut results = CampaignResults::new(search.campaign.clone(), search.bound());
    let mut show_nothing = |_| {};
    let shared = chunks::Search::new(&plan, &results, Watch::start(), &mut show_nothing);
    let mut save_nothing = |_: &Chunk, _: &CampaignResults| Flow::Continue;
    let mut collector = Collector::new(&shared, &mut results, &mut save_nothing);

    let worker = Worker { search: &shared, front_end: &Listener::of(name) };
    let timed = Timed { worker, has_forecasts, spent: Cell::default() };
    let mut queue = Queue::new(&timed, shared.chunk_count(), THREADS.into());
    let mut idle = Vec::from_iter((0..THREADS).map(|thread| (thread, Default::default())));
    let mut busy: BTreeMap<(u64, u8), (Report<Timed<'_>>, _)> = BTreeMap::new();
    let mut ended = BTreeMap::new();
    let mut taken = 0;

    let mut now = 0;
    while now < CAMPAIGN {
        while !idle.is_empty()
            && let Some(task) = queue.take_task()
        {
            let (thread, mut tools) = idle.pop().expect("a thread is idle");
            let before = timed.spent.get().all;
            let report = task.perform(&timed, &mut tools);
            busy.insert((now + timed.spent.get().all - before, thread), (report, tools));
        }

        let ((end, thread), (report, tools)) = busy.pop_first().expect("the campaign goes on");
        now = end;
        idle.push((thread, tools));
        ended.extend(queue.add(report));
        while let Some(ending) = ended.remove(&taken) {
            let work = ending.expect("no task panics").expect("the campaign has no time limit");
            assert_eq!(collector.add(work), Flow::Continue);
            queue.note_taken();
            taken += 1;
        }
    }
    timed.spent.get()
}

#[test]
#[ignore = "slow"]
fn forecasts_give_trials_two_fifths_of_eight_threads_and_waste_little() {
    let (_, search) = with_trials("simulated", 4_000);
    let with = simulate(&search, "simulated", true);
    let without = simulate(&search, "simulated", false);

    // Random runs pay for the trials, so these cannot get much more than two thirds of the time.
    let all = u64::from(THREADS) * CAMPAIGN;
    assert!(with.trials + with.runs >= all * 7 / 8, "{with:?}");
    assert!(
        with.trials >= all * 2 / 5 && without.trials < all / 4,
        "{with:?}, and without forecasts {without:?}"
    );
}
