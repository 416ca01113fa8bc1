//! Tests of runs that begin with a copy of a cluster.

use super::engine::{Fake, server};
use super::{IDLE, RESTART, campaign, run, scenario, sweep};
use core::time::Duration;
use seaworthy_failure::recordings::Recordings;
use seaworthy_failure::shrink::shrink;
use seaworthy_fuzz::{Strategy, draw_for};
use seaworthy_outcome::Outcome;
use seaworthy_record::record::Record;
use seaworthy_runner::adapter::program::{Footprint, ForeignProcess, Fx, KeptStarts};
use seaworthy_runner::adapter::{Message, Request, RunningNode};
use seaworthy_runner::{Limits, Reseed, Run};
use seaworthy_scenario::{Scenario, Seed};
use seaworthy_server::{Caller, ClientDescription, Engine, NoDescription, ServerNode};
use sim_core::program::Thread;
use sim_core::tcp::{Event, SocketId};
use sim_core::{DiskError, Stamp, WriteId};
use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, Ordering::SeqCst};
use std::sync::{Arc, Mutex, mpsc};

/// What each node takes.
const NODE: Footprint = Footprint { bytes: 1 << 30, processes: 1 };

const NO_LIMIT: Footprint = Footprint { bytes: u64::MAX, processes: u64::MAX };

/// The fake engine with cluster checkpoints.
struct Keeping {
    fake: Fake,
    kept: KeptStarts,
    /// Whether it keeps nothing.
    is_off: AtomicBool,
    /// Whether the next copy of a node fails.
    loses_copy: Arc<AtomicBool>,
    /// What the next start of a node does first.
    on_start: Mutex<Option<Box<dyn FnOnce() + Send>>>,
}

impl Keeping {
    /// Registers a server. Each test needs its own name.
    fn register(name: &str, limit: Footprint) -> Arc<Self> {
        let engine = Arc::new(Self {
            fake: Fake::default(),
            kept: KeptStarts::new(limit),
            is_off: AtomicBool::default(),
            loses_copy: Arc::default(),
            on_start: Mutex::default(),
        });
        let node = seaworthy_server::implementation(server(name), engine.clone());
        seaworthy_node::register(node.expect("the server is valid"));
        engine
    }

    /// Returns the number of clusters that `work` bootstraps, and checks that it has the same result without
    /// copies.
    #[track_caller]
    fn clusters_of<T: PartialEq + core::fmt::Debug>(&self, work: impl Fn() -> T) -> i64 {
        let with_copies = work();
        let clusters = self.fake.take_clusters();

        self.is_off.store(true, SeqCst);
        assert_eq!(with_copies, work());
        self.is_off.store(false, SeqCst);
        self.fake.take_clusters();
        clusters
    }
}

impl Engine for Keeping {
    fn describe_client(&self) -> Result<ClientDescription, NoDescription> {
        self.fake.describe_client()
    }

    fn start_node(&self, node: ServerNode, life: u32, fx: Fx<'_, '_>) -> Box<dyn ForeignProcess> {
        let on_start = self.on_start.lock().expect("no test panics under this lock").take();
        if let Some(on_start) = on_start {
            on_start();
        }
        let can_copy = self.fake.start_node(node, life, fx).can_copy();
        Box::new(Node { can_copy, is_lost: false, loses_copy: self.loses_copy.clone() })
    }

    fn start_client(&self, caller: Caller, life: u32, fx: Fx<'_, '_>) -> Box<dyn ForeignProcess> {
        self.fake.start_client(caller, life, fx)
    }

    fn may_diverge(&self) -> bool {
        true
    }

    fn shares_starts(&self) -> bool {
        true
    }

    fn kept_starts(&self) -> Option<&KeptStarts> {
        (!self.is_off.load(SeqCst)).then_some(&self.kept)
    }
}

/// A node that only takes room.
#[derive(Clone, Debug)]
struct Node {
    can_copy: bool,
    is_lost: bool,
    loses_copy: Arc<AtomicBool>,
}

impl ForeignProcess for Node {
    fn copy(&self) -> Box<dyn ForeignProcess> {
        assert!(self.can_copy);
        Box::new(Self { is_lost: self.is_lost || self.loses_copy.swap(false, SeqCst), ..self.clone() })
    }

    fn can_copy(&self) -> bool {
        self.can_copy
    }

    fn footprint(&self) -> Option<Footprint> {
        (!self.is_lost).then_some(NODE)
    }

    fn node(&self) -> Option<&dyn RunningNode> {
        Some(self)
    }

    fn threads(&self) -> Vec<Thread> {
        Vec::new()
    }

    fn on_socket(&mut self, _: SocketId, _: &Event<Message>, _: Fx<'_, '_>) {}

    fn on_wake(&mut self, _: Fx<'_, '_>) {}

    fn on_sync(&mut self, _: WriteId, _: Result<(), DiskError>, _: Fx<'_, '_>) -> bool {
        true
    }

    fn on_request(&mut self, _: Request, _: Fx<'_, '_>) {}
}

impl RunningNode for Node {}

fn observed(scenario: &Scenario, seed: u64) -> (Outcome, Vec<(Stamp, Record)>) {
    let mut records = Vec::new();
    let outcome = Run::new(scenario).seed(seed).observer(&mut records).run().expect("it has a verdict");
    (outcome, records)
}

#[test]
fn a_run_has_the_same_outcome_and_records_with_and_without_a_copy() {
    let engine = Keeping::register("copied", NO_LIMIT);
    let call = r#"{ "call": { "op": { "get": "k" } } }"#;
    let runs = [(IDLE, 5), (RESTART, 7), (r#"{ "restart": 0 }"#, 7), (call, 7), (call, 8), (IDLE, 52)];

    // The observers get the records of a checkpoint that was made without an observer.
    assert_eq!(engine.clusters_of(|| run(&scenario("copied", IDLE), 4)), 1);
    let clusters =
        runs.map(|(steps, seed)| engine.clusters_of(|| observed(&scenario("copied", steps), seed)));

    // A `call` needs one more client, and seed 8 has another start.
    assert_eq!(clusters, [0, 0, 0, 1, 1, 0]);
}

#[test]
fn runs_with_another_name_or_pace_share_a_checkpoint_but_not_those_of_another_server() {
    let engine = Keeping::register("paced", NO_LIMIT);
    let usual = scenario("paced", IDLE);
    let mut slow = Scenario { name: "slow".into(), ..usual.clone() };
    slow.workload.as_mut().unwrap().operations = 1;

    assert_eq!(engine.clusters_of(|| [run(&usual, 1), run(&slow, 1)]), 1);
    assert!(run(&slow, 1).records < run(&usual, 1).records);

    let other = Keeping::register("paced", NO_LIMIT);
    assert_eq!(other.clusters_of(|| run(&usual, 1)), 1);
}

#[test]
fn a_replay_begins_with_a_cluster_that_was_bootstrapped_separately() {
    let engine = Keeping::register("replayed", NO_LIMIT);
    engine.fake.switches().diverges = true;
    let scenario = scenario("replayed", IDLE);

    for seed in [0, 1, 2, 0] {
        let error = Recordings::default()
            .confirm_always(&scenario, Limits::of(&scenario), &run(&scenario, seed))
            .unwrap_err();
        assert!(error.message.contains("gives two different runs"), "{error}");
    }
    assert_eq!(engine.fake.take_clusters(), 2);
}

#[test]
fn a_run_bootstraps_its_own_cluster_if_it_changes_its_seed_or_meets_its_limit_during_bootstrap() {
    let engine = Keeping::register("early", NO_LIMIT);
    let scenario = scenario("early", IDLE);
    let reseeded = |seed, after| Run::new(&scenario).seed(seed).reseed(Reseed { after, next: 99 }).run();
    let limited = |seed| Run::new(&scenario).seed(seed).limits(Limits { events_max: 2 }).run();

    // Neither saves a checkpoint, and neither uses one.
    assert_eq!(engine.clusters_of(|| (reseeded(0, 5), limited(1), run(&scenario, 2))), 3);
    assert_eq!(engine.clusters_of(|| (reseeded(3, 5), limited(16))), 2);

    let late = run(&scenario, 17).records - 20;
    assert_eq!(engine.clusters_of(|| reseeded(18, late)), 0);
}

#[test]
fn a_run_bootstraps_its_own_cluster_if_no_copy_can_be_made() {
    let engine = Keeping::register("uncopied", NO_LIMIT);
    let scenario = scenario("uncopied", IDLE);
    let clusters_of = |seed| engine.clusters_of(|| observed(&scenario, seed));

    engine.fake.switches().refuses_copies = true;
    assert_eq!([0, 1].map(clusters_of), [1, 1]);

    // The first failed copy is the kept one, and the second is that of a run.
    engine.fake.switches().refuses_copies = false;
    engine.loses_copy.store(true, SeqCst);
    assert_eq!([4, 5, 6].map(clusters_of), [1, 1, 0]);
    engine.loses_copy.store(true, SeqCst);
    assert_eq!([7, 20, 21].map(clusters_of), [1, 1, 0]);
}

#[test]
#[ignore = "slow"]
fn checkpoints_that_take_turns_are_found_again_although_only_some_fit() {
    // Each has room for two clusters of three nodes.
    let limits = [
        ("memory", Footprint { bytes: 7 * NODE.bytes, ..NO_LIMIT }),
        ("processes", Footprint { processes: 7, ..NO_LIMIT }),
    ];
    for (name, limit) in limits {
        let engine = Keeping::register(name, limit);
        let scenario = scenario(name, IDLE);
        let clusters = [0, 4, 8, 1, 5, 9, 2, 6].map(|seed| engine.clusters_of(|| run(&scenario, seed)));
        assert_eq!(clusters, [1, 1, 1, 0, 1, 0, 1, 0], "{name}");

        // Two other checkpoints take turns until they displace the earlier ones.
        let seeds = (0..16).flat_map(|run| [64, 68].map(|start| start + run / 4 * 16 + run % 4));
        let clusters = Vec::from_iter(seeds.map(|seed| engine.clusters_of(|| run(&scenario, seed))));
        assert_eq!(clusters[28..], [0; 4], "{name}");
    }
}

#[test]
fn few_checkpoints_are_kept_but_always_the_one_in_use() {
    let engine = Keeping::register("many", NO_LIMIT);
    let many = scenario("many", IDLE);
    let clusters_of = |seed| engine.clusters_of(|| run(&many, seed));
    for block in 0..=KeptStarts::COUNT_MAX as u64 {
        assert_eq!(clusters_of(block * 64), 1);
    }
    assert_eq!([65, 1].map(clusters_of), [0, 1]);

    let engine = Keeping::register("large", Footprint::default());
    let large = scenario("large", IDLE);
    assert_eq!([0, 1, 4, 2].map(|seed| engine.clusters_of(|| run(&large, seed))), [1, 0, 1, 1]);
}

#[test]
fn a_job_waits_only_for_the_cluster_that_it_needs() {
    let engine = Keeping::register("jobs", NO_LIMIT);
    let scenario = scenario("jobs", IDLE);
    let (forms, is_bootstrapping) = mpsc::channel();
    let (finish, may_finish) = mpsc::channel();
    *engine.on_start.lock().unwrap() = Some(Box::new(move || {
        forms.send(()).unwrap();
        may_finish.recv_timeout(Duration::from_secs(60)).expect("the run of another start has ended");
    }));

    std::thread::scope(|scope| {
        scope.spawn(|| run(&scenario, 0));
        is_bootstrapping.recv().unwrap();
        scope.spawn(|| run(&scenario, 1));
        run(&scenario, 4);
        finish.send(()).unwrap();
    });
    assert_eq!(engine.fake.take_clusters(), 2);
}

#[test]
#[ignore = "slow"]
fn the_drawn_runs_of_a_block_have_four_starts_with_one_cluster_for_chains_and_one_for_the_others() {
    let engine = Keeping::register("drawn", NO_LIMIT);
    let node = seaworthy_node::find("drawn").unwrap();
    let abilities = node.declaration().abilities();
    let drawn = |seed| draw_for(Strategy::Portfolio, seed, node.declaration());

    let seeds = Vec::from_iter((0..64).map(|run| abilities.seed_in_block(1_000, run)));
    assert_eq!(seeds, Vec::from_iter(960..1_024));
    let starts = BTreeSet::from_iter(seeds[..16].iter().map(|seed| abilities.start_seed(*seed)));
    assert_eq!(starts, BTreeSet::from([960, 964, 968, 972]));

    // A busy or a long run has a pace of its own, with fewer operations.
    assert!(seeds.iter().any(|seed| drawn(*seed).workload.unwrap().operations < 10_000));
    assert!(seeds.iter().all(|seed| drawn(*seed).steps != drawn(seed + 1).steps));
    assert_eq!(engine.clusters_of(|| Vec::from_iter(seeds.iter().map(|seed| run(&drawn(*seed), *seed)))), 8);

    let options = |seed| Scenario { steps: Vec::new(), seed: Seed(0), ..drawn(seed) }.to_json();
    assert!((0..16).map(options).collect::<BTreeSet<_>>().len() >= 4);
}

#[test]
fn the_progress_of_a_campaign_counts_a_failure_with_its_run() {
    Fake::register("progress").switches().forgets = true;
    let (results, progress) = campaign("progress", 1).unwrap();

    let last = results.runs();
    assert_eq!(progress, Vec::from_iter((1..=last).map(|runs| (runs, u64::from(runs == last)))));
}

#[test]
#[ignore = "slow"]
fn a_campaign_has_the_same_results_with_any_number_of_threads_and_copies() {
    let engine = Keeping::register("campaign", NO_LIMIT);
    let (results, progress) = campaign("campaign", 1).unwrap();
    assert_eq!(results.runs(), 8);
    assert_eq!(progress, [1, 2, 3, 4, 5, 6, 7, 8].map(|runs| (runs, 0)));

    // Each of two starts has a further checkpoint for its chains. Each checkpoint may be bootstrapped once
    // more, for replays.
    assert!((4..=8).contains(&engine.fake.take_clusters()));
    engine.clusters_of(|| assert_eq!(campaign("campaign", 2).unwrap().0, results));
}

#[test]
fn a_range_of_seeds_may_begin_and_end_within_a_checkpoint() {
    Keeping::register("range", NO_LIMIT);
    let scenario = scenario("range", IDLE);
    for seeds in [3..10, 50..55, u64::MAX - 5..u64::MAX] {
        let alone = Vec::from_iter(seeds.clone().map(|seed| run(&scenario, seed).digest));
        let swept = sweep(&scenario, seeds, 2).unwrap();
        assert_eq!(Vec::from_iter(swept.iter().map(|outcome| outcome.digest)), alone);
    }
}

#[test]
fn most_candidates_of_a_shrink_begin_with_a_copy_and_give_the_same_result() {
    let engine = Keeping::register("shrunk", NO_LIMIT);
    engine.fake.switches().forgets = true;
    let scenario = scenario("shrunk", RESTART);

    let shrunk = shrink(&scenario, 1, Limits::of(&scenario)).unwrap().unwrap();
    let starts = engine.fake.take_clusters();
    assert!(shrunk.scenario.steps.len() < scenario.steps.len());

    engine.is_off.store(true, SeqCst);
    assert_eq!(shrink(&scenario, 1, Limits::of(&scenario)).unwrap().unwrap(), shrunk);
    let without_copies = engine.fake.take_clusters();
    assert!(starts * 2 < without_copies, "{starts} and {without_copies} starts");
}
