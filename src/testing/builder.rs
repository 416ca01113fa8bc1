//! Describes what a test runs: the cluster, and the code of the user in it.

use super::case::{CallTypes, TestCase};
use super::cluster::{CALLER, Cluster};
use super::machine::{Machine, Model, Store};
use super::replicas::{ClockCheck, ReplicasOf};
use super::view::View;
use super::warnings::HeldWarnings;
use super::{environment, folder, inspection, replay, used_seeds};
use core::fmt;
use core::marker::PhantomData;
use seaworthy_failure::fingerprint::FURTHER_SEEDS;
use seaworthy_fuzz::OptionsChange;
use seaworthy_fuzz::stepwise::Recorder;
use seaworthy_node::{Implementation, ServerOffer};
use seaworthy_runner::{Invariant, fit};
use seaworthy_scenario::adapt::assign_roles;
use seaworthy_scenario::{RaftOptions, Scenario, Seed, Validator};
use std::path::Path;
use std::sync::Arc;

type ScenarioChange = Arc<dyn Fn(&mut Scenario) + Send + Sync>;

/// What a test runs. Create it with [`Cluster::builder`].
///
/// ```
/// # use seaworthy::prelude::*;
/// let builder = Cluster::builder()
///     .nodes(5)
///     .options(|raft| raft.pre_vote = true)
///     .invariant("terms stay low", |view| view.nodes().all(|node| node.term() < 10));
/// builder.run_seeds(0..3, |cluster| cluster.commit("x", 5));
/// ```
///
/// | end with | to |
/// |---|---|
/// | [`start`](Self::start) | drive one cluster |
/// | [`run_seeds`](Self::run_seeds) | drive a cluster for each of many seeds |
/// | `search` | let proptest draw the faults; needs the feature `strategy` |
/// | [`check_folder`](Self::check_folder) | run scenario files and capsules |
#[derive(Clone)]
#[must_use = "a builder runs nothing by itself"]
pub struct Builder<M = Store> {
    pub(crate) settings: Settings,
    machine: PhantomData<fn() -> M>,
}

/// The content of a builder, without the type of its state machine.
#[derive(Clone, Default)]
pub(crate) struct Settings {
    pub(crate) nodes: Option<u16>,
    pub(crate) options: Option<OptionsChange>,
    /// What all cases of the test have in common.
    pub(crate) case: TestCase,
    seed: u64,
    bug: Option<String>,
    changes: Vec<ScenarioChange>,
}

impl Settings {
    /// Gives a scenario the injected bug and the changes of the test, and attaches its case.
    pub(crate) fn complete(&self, scenario: &mut Scenario, case: TestCase) {
        scenario.mutation.clone_from(&self.bug);
        for change in &self.changes {
            change(scenario);
        }
        scenario.test_code = case.code.names();
        case.attach_to(scenario);
    }

    /// Returns what the client offers, if the nodes are servers.
    pub(crate) fn server(&self) -> Option<&ServerOffer> {
        self.case.code.node.as_ref()?.declaration().server()
    }
}

impl Cluster {
    /// Starts a cluster of built-in nodes with the default options and seed 0.
    #[must_use]
    #[track_caller]
    pub fn new(nodes: u16) -> Self {
        Self::builder().nodes(nodes).start()
    }

    /// Returns a builder for options, seeds, and code of yours.
    pub fn builder() -> Builder {
        Builder::new()
    }
}

impl Builder {
    fn new() -> Self {
        Self { settings: Settings::default(), machine: PhantomData }
    }

    /// Replicates your state machine on every node.
    pub fn machine<M: Machine>(mut self) -> Builder<M> {
        self.settings.case.code.machine = Some(|| Box::new(ReplicasOf::<M>::new(|| None)));
        self.settings.case.call_types = Some(CallTypes::of::<M::Command, M::Query>());
        self.settings.case.clock_check = Some(ClockCheck::of::<M>());
        self.of_type()
    }

    /// Returns the builder with the type of a state machine or of a service.
    pub(super) fn of_type<M>(self) -> Builder<M> {
        Builder { settings: self.settings, machine: PhantomData }
    }
}

impl<M: Machine> Builder<M> {
    /// Checks that the answers of your state machine are linearizable for this model.
    /// Without one, replicas need only agree.
    pub fn model<T: Model<M>>(mut self) -> Self {
        self.settings.case.code.machine =
            Some(|| Box::new(ReplicasOf::<M>::new(|| Some(Arc::new(T::default())))));
        self.settings.case.code.has_model = true;
        self
    }
}

impl<M> Builder<M> {
    /// Sets the number of nodes, 1 to 255. By default a cluster has three, or the first size of its server,
    /// and a search draws the number. If the server has roles, this counts only the voters.
    pub const fn nodes(mut self, count: u16) -> Self {
        self.settings.nodes = Some(count);
        self
    }

    /// Sets the seed of [`start`](Self::start), which is 0 by default. `SEAWORTHY_SEED` replaces it, unless
    /// the test draws from `seeds()` or a search.
    pub const fn seed(mut self, seed: u64) -> Self {
        self.settings.seed = seed;
        self
    }

    /// Sets whether a failure is shrunk before it is reported, as it is by default. For a server that can
    /// take minutes. `SEAWORTHY_SHRINK` replaces the choice.
    pub const fn shrink(mut self, shrinks: bool) -> Self {
        self.settings.case.skips_shrinking = !shrinks;
        self
    }

    /// Changes the Raft options of all nodes.
    /// An option that you leave has its default, except in a search, which draws it.
    ///
    /// ```
    /// # use seaworthy::prelude::*;
    /// let one = Cluster::builder().options(|raft| raft.pre_vote = true);
    /// let all = Cluster::builder().options(|raft| *raft = RaftOptions::production());
    /// ```
    pub fn options(mut self, change: impl Fn(&mut RaftOptions) + Send + Sync + 'static) -> Self {
        let earlier = self.settings.options.take();
        self.settings.options = Some(Arc::new(move |options| {
            if let Some(earlier) = &earlier {
                earlier(options);
            }
            change(options);
        }));
        self
    }

    /// Changes any other field that a scenario file has, such as its network, its workload or its end.
    pub fn configure(mut self, change: impl Fn(&mut Scenario) + Send + Sync + 'static) -> Self {
        self.settings.changes.push(Arc::new(change));
        self
    }

    /// Runs your Raft on every node, in place of the built-in one. See [`node`](seaworthy_node).
    pub fn raft(mut self, implementation: Implementation) -> Self {
        self.settings.case.code.node = Some(implementation);
        self
    }

    /// Injects a bug from the list of `seaworthy mutations`. That needs the feature `mutations`. A server's
    /// bugs come from its configuration instead.
    pub fn bug(mut self, name: &str) -> Self {
        self.settings.bug = Some(name.to_string());
        self
    }

    /// Injects the bug that an environment variable names, if it is set. The replay line then sets it too.
    pub fn bug_from_env(mut self, variable: &str) -> Self {
        let Some(name) = environment::variable(variable) else { return self };
        self.settings.case.command.set(variable, &name);
        self.bug(&name)
    }

    /// Adds a condition that must hold after every event, also during the liveness check.
    /// It may return false or panic.
    ///
    /// Shrinking calls it for other runs too, so it must depend only on its argument. For a condition that
    /// holds only for a while, use [`Cluster::assert_during`]. A server shows its state only to its client,
    /// so check its invariants in the client.
    pub fn invariant(
        mut self,
        name: &str,
        holds: impl Fn(&View<'_, M>) -> bool + Send + Sync + 'static,
    ) -> Self {
        self.settings.case.code.invariants.push(Invariant {
            name: name.to_string(),
            holds: Arc::new(move |cluster| holds(&View::new(cluster))),
        });
        self
    }

    /// Starts a cluster.
    ///
    /// # Panics
    ///
    /// If a scenario file with these settings would be refused.
    #[must_use]
    #[track_caller]
    pub fn start(&self) -> Cluster<M> {
        self.start_with(used_seeds::replacement().unwrap_or(self.settings.seed))
    }

    /// Runs a test on a new cluster for each seed.
    /// `SEAWORTHY_SEED` replaces them as it does [`seed`](Self::seed). If the run of a replay line
    /// passes, up to 20 of the other seeds follow, because an edit may have moved the failure to one of them.
    ///
    /// # Panics
    ///
    /// At the first seed that fails, and if there is no seed.
    #[track_caller]
    pub fn run_seeds(&self, seeds: impl IntoIterator<Item = u64>, mut test: impl FnMut(&mut Cluster<M>)) {
        let warnings = HeldWarnings::default();
        warnings.hold();

        let had_compared = replay::has_compared();
        let chosen = used_seeds::replacement();
        let mut others = seeds.into_iter().filter(|seed| Some(*seed) != chosen);
        let first = chosen.or_else(|| others.next()).expect("there is no seed, so the test would not run");
        self.run_seed(first, &mut test);

        let has_lost_failure = environment::named_run().is_some() && !had_compared && replay::has_compared();
        let count = match chosen {
            None => u64::MAX,
            Some(_) if has_lost_failure => FURTHER_SEEDS,
            Some(_) => 0,
        };
        for (_, seed) in (0..count).zip(others) {
            self.run_seed(seed, &mut test);
        }
    }

    #[track_caller]
    fn run_seed(&self, seed: u64, test: &mut impl FnMut(&mut Cluster<M>)) {
        let mut cluster = self.start_with(seed);
        test(&mut cluster);
        cluster.finish();
    }

    /// Runs every scenario file and capsule in a folder and below it, or only `SEAWORTHY_FILE`.
    ///
    /// A scenario must meet its expectation, and gets your Raft, state machine, invariants and injected bug.
    /// The failure of a capsule must be gone, unless it has an injected bug. The files decide all else, such
    /// as the size and the options.
    ///
    /// If an edit has changed the run of a capsule, a few similar runs look for its failure.
    /// `SEAWORTHY_NEARBY` sets their number.
    ///
    /// # Panics
    ///
    /// After all files have run, if one is invalid or fails, or if none could run.
    #[track_caller]
    pub fn check_folder(&self, folder: impl AsRef<Path>) {
        let case = &self.settings.case;
        let mutation = self.settings.bug.clone();
        let test = Scenario { mutation, test_code: case.code.names(), ..Scenario::new("folder", 1) };
        inspection::open_file(&test, case);

        let path = environment::file().unwrap_or_else(|| folder.as_ref().to_path_buf());
        if let Some(message) = folder::failures(&path, &test, case) {
            panic!("{message}");
        }
    }

    #[track_caller]
    fn start_with(&self, seed: u64) -> Cluster<M> {
        let case = &self.settings.case;
        let server = self.settings.server();
        let nodes = self.settings.nodes.or_else(|| server?.sizes.first().copied()).unwrap_or(3);
        let mut scenario = Scenario::new(environment::scenario_name(), nodes);
        if server.is_some_and(|offer| offer.stores_values() || case.code.service.is_some()) {
            // A client that comes later would change the start of the servers.
            scenario.steps.push(Recorder::declaration(&CALLER.parse().expect("this is a name"), server));
        }
        if let Some(change) = &self.settings.options {
            change(&mut scenario.raft);
        }
        self.settings.complete(&mut scenario, case.clone());
        if let Some(node) = &case.code.node {
            assign_roles(&mut scenario, node.declaration(), &seaworthy_node::NodeRole::usual_count);
        }
        scenario.seed = Seed(seed);
        inspection::open_file(&scenario, case);

        let validator = match Validator::of(&scenario) {
            Ok(validator) => validator,
            Err(error) => panic!("{error}"),
        };
        if let Some(node) = &case.code.node {
            scenario = match fit(&scenario, node.declaration()) {
                Ok(fitted) => fitted,
                Err(reason) => panic!("this cluster cannot run: {reason}"),
            };
        }
        Cluster::start(scenario.with_valid_labels(), case.clone(), validator)
    }
}

impl<M> fmt::Debug for Builder<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Settings { nodes, seed, bug, .. } = &self.settings;
        f.debug_struct("Builder")
            .field("nodes", nodes)
            .field("seed", seed)
            .field("bug", bug)
            .finish_non_exhaustive()
    }
}
