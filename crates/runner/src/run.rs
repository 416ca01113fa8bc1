//! Configures and starts a run.

use crate::adapter::program::Repeater;
use crate::branch::{Bookmark, start_or_copy};
use crate::build::{self, Purpose};
use crate::driver::advance::Reseed;
use crate::driver::inspector::Inspector;
use crate::driver::log::{Done, Log, Manner};
use crate::driver::{Driver, Kinds};
use crate::ending;
use crate::executor::Executor;
use crate::limits::Limits;
use crate::observers::caller::DynObserver;
use crate::unavailable::Unavailable;
use crate::watcher::{self, WatchedRun};
use seaworthy_node::{Implementation, watchdog};
use seaworthy_outcome::Outcome;
use seaworthy_record::record::{MessageFacts, Note};
use seaworthy_record::violation::Facts;
use seaworthy_scenario::{InvalidScenario, Scenario, Validator};
use sim_core::Observer;
use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::Arc;

/// A run of a scenario: set what differs from the defaults, then call [`run`](Self::run).
///
/// ```
/// # use seaworthy_runner::{Limits, Run};
/// # use seaworthy_scenario::Scenario;
/// let scenario = Scenario::new("idle", 3);
/// let mut records = Vec::new();
/// let outcome = Run::new(&scenario)
///     .seed(7)
///     .limits(Limits { events_max: 100_000 })
///     .observer(&mut records)
///     .run()
///     .expect("the scenario names no injected bug");
/// assert_eq!(outcome.records, records.len() as u64);
/// ```
#[must_use = "nothing runs before `run` is called"]
pub struct Run<'a> {
    scenario: &'a Scenario,
    seed: u64,
    limits: Limits,
    implementations: BTreeMap<u16, Implementation>,
    observer: DynObserver<'a>,
    manner: Manner,
    steps: Option<&'a mut Vec<Done>>,
    reseed: Option<Reseed>,
    inspector: Option<Inspector<'a>>,
    bookmark: Option<&'a mut Bookmark>,
    /// Whether it must not begin with a copy, because it repeats another run with a prepared run state.
    is_repetition: bool,
    failure: Option<Facts>,
    invalid: Option<InvalidScenario>,
}

impl<'a> Run<'a> {
    /// Creates a run with the seed and the limits of the scenario.
    #[track_caller]
    pub fn new(scenario: &'a Scenario) -> Self {
        Self { invalid: Validator::of(scenario).err(), ..Self::unchecked(scenario) }
    }

    /// Creates a run without validating the scenario: it was read from a file, or Seaworthy has made it.
    #[doc(hidden)]
    pub fn unchecked(scenario: &'a Scenario) -> Self {
        Self {
            scenario,
            seed: scenario.seed.0,
            limits: Limits::of(scenario),
            implementations: BTreeMap::new(),
            observer: DynObserver::new(()),
            manner: Manner::default(),
            steps: None,
            reseed: None,
            inspector: None,
            bookmark: None,
            is_repetition: false,
            failure: None,
            invalid: None,
        }
    }

    /// Sets the seed of all random draws.
    pub fn seed(mut self, seed: u64) -> Self {
        self.seed = seed;
        self
    }

    /// Sets the limits. A lower limit in the scenario still applies.
    pub fn limits(mut self, limits: Limits) -> Self {
        self.limits = limits;
        self
    }

    /// Runs another implementation on one node, such as another version. Each node is checked by its own
    /// declaration.
    ///
    /// All nodes must have the same type of message. Fit the scenario to each implementation with
    /// [`adapt`](crate::adapt).
    pub fn implementation(mut self, node: u16, implementation: Implementation) -> Self {
        self.implementations.insert(node, implementation);
        self
    }

    /// Shows every record to `observer`. Pass `&mut observer` to use it after the run.
    pub fn observer(mut self, observer: impl Observer<MessageFacts, Note> + 'a) -> Self {
        self.observer = DynObserver::new(observer);
        self
    }

    /// Sets what happens to steps that cannot be executed. By default they fail the run.
    pub fn manner(mut self, manner: Manner) -> Self {
        self.manner = manner;
        self
    }

    /// Appends every executed step to `steps`, except steps that only wait, check, remember or choose. This
    /// does not change the run.
    pub fn log(mut self, steps: &'a mut Vec<Done>) -> Self {
        self.steps = Some(steps);
        self
    }

    /// Switches to another seed during the run, to get a branch with the same past. The steps stay the same.
    pub fn reseed(mut self, reseed: Reseed) -> Self {
        self.reseed = Some(reseed);
        self
    }

    /// Shows the cluster to `inspector` between events.
    #[doc(hidden)]
    pub fn inspector(mut self, inspector: Inspector<'a>) -> Self {
        self.inspector = Some(inspector);
        self
    }

    /// Begins the steps at the copy of `bookmark` if that fits, and moves it.
    #[doc(hidden)]
    pub fn bookmark(mut self, bookmark: &'a mut Bookmark) -> Self {
        bookmark.step_starts.clear();
        self.bookmark = Some(bookmark);
        self
    }

    /// Fails the run with `facts` after its last step, instead of running its end. Has no effect if the run
    /// ends earlier.
    #[doc(hidden)]
    pub fn failing_with(mut self, facts: Facts) -> Self {
        self.failure = Some(facts);
        self
    }

    /// Runs the scenario to its end, to the first violation or to the limit of events.
    ///
    /// # Errors
    ///
    /// If the scenario would be refused as a file; the error names the line of [`Run::new`].
    ///
    /// If the scenario names a node or an injected bug that this build does not have, if the node's program
    /// does not start, or if an [`implementation`](Self::implementation) does not fit the cluster.
    ///
    /// If a program needs more than the simulator or this machine offers.
    pub fn run(self) -> Result<Outcome, Unavailable> {
        let scenario = self.scenario;
        let outcome = self.run_for_report()?;
        ending::require_verdict(scenario, &outcome)?;
        Ok(outcome)
    }

    /// Does the same as [`run`](Self::run), but also returns the outcome of a run without a verdict.
    #[doc(hidden)]
    pub fn run_for_report(self) -> Result<Outcome, Unavailable> {
        if let Some(error) = self.invalid {
            return Err(Unavailable { name: self.scenario.name.clone(), message: error.to_string() });
        }

        let kinds = build::kinds(self.scenario, &self.implementations)?;
        let repeater = self.repeater(&kinds);
        let name = &self.scenario.name;
        let _seed = watchdog::Context::with_seed(self.seed);
        let is_opaque = kinds.nodes.iter().any(|kind| kind.abilities().is_opaque);
        let watched = (is_opaque || kinds.are_in_child_process()).then(|| WatchedRun::begin(is_opaque));
        let outcome = self.play(&kinds, &|driver| driver.set_repeater(repeater.clone()));
        if watched.is_some() && watcher::is_abandoned() {
            return Err(Unavailable::abandoned(name));
        }
        outcome
    }

    /// Returns what makes this run again, if a node may need that.
    fn repeater(&self, kinds: &Kinds) -> Option<Repeater> {
        if !kinds.nodes.iter().any(|kind| kind.abilities().may_diverge) {
            return None;
        }

        let Self { seed, limits, manner, reseed, .. } = *self;
        let scenario = self.scenario.clone();
        let kinds = kinds.clone();
        Some(Arc::new(move |prepare| {
            let run = Run { seed, limits, manner, reseed, is_repetition: true, ..Run::unchecked(&scenario) };
            // The engine notices if the run has not given it what it needs.
            run.play(&kinds, &|driver| prepare(driver.sim.notebook_mut())).ok();
        }))
    }

    /// Makes the run on these nodes. `prepare` gets the cluster before its first event.
    fn play(self, kinds: &Kinds, prepare: &dyn Fn(&mut Driver<'_>)) -> Result<Outcome, Unavailable> {
        let Self { scenario, seed, limits, observer, manner, steps, reseed, inspector, .. } = self;
        let purpose = if inspector.is_some() { Purpose::Inspection } else { Purpose::Run };
        let sim = build::cluster(scenario, kinds, seed, observer, purpose)?;
        let log = (steps.is_some() || manner != Manner::default()).then(|| Log::new(manner));

        let mut driver = Driver::new(Cow::Borrowed(scenario), seed, limits, kinds.clone(), sim);
        driver.log = log;
        driver.reseed = reseed;
        driver.inspector = inspector;
        prepare(&mut driver);

        let mut executor = Executor::new(driver);
        let started = if self.is_repetition {
            executor.start_cluster(&scenario.steps)
        } else {
            start_or_copy(&mut executor, &scenario.steps, purpose)
        };
        let mut played = started.and_then(|()| match self.bookmark {
            Some(bookmark) => bookmark.play(&mut executor, scenario),
            None => executor.go_on_from_start(&scenario.steps),
        });
        if played.is_ok()
            && let Some(facts) = self.failure
        {
            played = Err(executor.driver.failed(None, facts));
        }

        let (outcome, done) = ending::conclude(executor, scenario, played);

        kinds.check_available()?;
        if let Some(steps) = steps {
            steps.extend(done);
        }
        Ok(outcome)
    }
}

/// Lets the nodes of a driver [repeat](Repeater) their run. `scenario` must give that run, up to the end of
/// what the driver does next.
pub fn allow_repetition(driver: &mut Driver<'_>, scenario: &Scenario) {
    let repeater = Run::unchecked(scenario).repeater(&driver.kinds);
    driver.set_repeater(repeater);
}

#[cfg(test)]
mod tests {
    use super::*;
    use seaworthy_outcome::Verdict;

    /// Returns the scenario in the first program of a page.
    fn example(page: &str) -> Scenario {
        let text = page.replace("//!", "");
        let (_, rest) = text.split_once("r#\"").unwrap();
        let (json, _) = rest.split_once("\"#").unwrap();
        Scenario::parse("example.json", json).unwrap_or_else(|error| panic!("{}", error.render(false, 100)))
    }

    #[test]
    fn the_programs_in_the_documentation_do_what_they_say() {
        let readme = example(include_str!("../README.md"));
        assert_eq!(Run::new(&readme).seed(7).run().unwrap().verdict, Verdict::Passed);
        let scenario = example(include_str!("lib.rs"));
        let outcome = Run::new(&scenario).seed(7).run().unwrap();
        assert!(outcome.verdict.as_expected(), "{:?}", outcome.violation());
        assert!(outcome.run_stats.elections >= 2);
    }

    #[test]
    fn observing_and_logging_a_run_does_not_change_it() {
        let scenario = example(include_str!("lib.rs"));
        let mut records = Vec::new();
        let mut steps = Vec::new();
        let outcome = Run::new(&scenario).observer(&mut records).log(&mut steps).run().unwrap();
        assert_eq!(outcome.records, records.len() as u64);
        assert_eq!(outcome, Run::new(&scenario).run().unwrap());
        let verbs: Vec<&str> = steps.iter().map(|done| done.step.verb()).collect();
        assert_eq!(verbs.first(), Some(&"isolate"));
    }

    #[test]
    fn a_run_uses_the_seed_of_its_scenario_by_default() {
        let mut scenario = example(include_str!("lib.rs"));
        let seven = Run::new(&scenario).seed(7).run().unwrap();
        assert_ne!(Run::new(&scenario).run().unwrap().digest, seven.digest);
        scenario.seed.0 = 7;
        assert_eq!(Run::new(&scenario).run().unwrap(), seven);
    }

    #[test]
    fn a_reseeded_run_keeps_its_past() {
        let scenario = example(include_str!("lib.rs"));
        let records = |reseed: Option<Reseed>| {
            let mut records = Vec::new();
            let run = Run::new(&scenario).observer(&mut records);
            let run = if let Some(reseed) = reseed { run.reseed(reseed) } else { run };
            run.run().unwrap();
            records
        };
        let plain = records(None);
        let branch = records(Some(Reseed { after: 40, next: 8 }));
        assert_eq!(plain[..40], branch[..40]);
        assert_ne!(plain, branch);
    }
}
