//! A running cluster that a test drives.
//! Each action becomes a step of a scenario, and runs as it would from a file.
//!
//! Owns the start and the end of the run.
//! `faults.rs`, `waits.rs` and `calls.rs` have the short forms of the usual steps.

mod calls;
mod faults;
pub(crate) mod report;
#[cfg(feature = "servers")]
mod service;
mod waits;

pub use calls::CallError;

use super::arguments::{IntoNodes, IntoStep};
use super::case::TestCase;
use super::machine::Store;
use super::used_seeds::Registration;
use super::view::{NodeView, View};
use super::warnings;
use crate::testing::runaway;
use core::fmt;
use core::marker::PhantomData;
use core::ops::Range;
use core::panic::Location;
use report::{Cause, DrivenRun, fail_with};
use seaworthy_failure::recordings::Recordings;
use seaworthy_fuzz::stepwise::Recorder;
use seaworthy_outcome::Outcome;
use seaworthy_runner::{build, step_skip_reason};
use seaworthy_scenario::{Scenario, Target, Validator, WITHIN_DEFAULT};
use sim_core::{RandomStream, Span};

/// A simulated cluster that a test drives. Virtual time passes only while the test waits for something.
///
/// ```
/// use seaworthy::prelude::*;
///
/// let mut cluster = Cluster::new(5);
/// let old = cluster.wait_for_leader();
/// cluster.isolate(old);
/// let new = cluster.wait_for_leader();
/// assert!(cluster.node(new).term() > cluster.node(old).term());
/// ```
///
/// All safety properties are checked after every event. When the cluster is dropped or
/// [finished](Self::finish), it is healed and must make progress, and the calls of its clients must be
/// linearizable.
///
/// # Panics
///
/// A method panics at the line of its caller if a check fails, if a wait times out, or if an argument is
/// invalid. If the test itself panics, the cluster prints the events that led there. Once the run has
/// started, each message ends with a line that replays it.
pub struct Cluster<M = Store> {
    /// `None` once the run is over.
    recorder: Option<Recorder>,
    /// The result of a run that is over and has not failed.
    finished: Option<Finished>,
    case: TestCase,
    validator: Validator,
    draws: RandomStream,
    timeout: Span,
    started_at: &'static Location<'static>,
    registration: Registration,
    machine: PhantomData<fn() -> M>,
}

/// A run that has passed.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Finished {
    /// All that the test did. [`Run`](crate::Run) gives the same events for it, and [`Scenario::to_text`] a
    /// file.
    pub scenario: Scenario,
    /// The statistics, the waived properties and the digest of the run.
    pub outcome: Outcome,
}

/// The client of the calls that name none.
pub(super) const CALLER: &str = "caller";

/// A server's time limit for a wait or a call, as a multiple of its longest election timeout.
const SERVER_TIMEOUTS: u64 = 15;

const IS_OVER: &str = "the run of this cluster is over: it has failed, or a step has ended it";

impl<M> Cluster<M> {
    #[track_caller]
    pub(super) fn start(scenario: Scenario, case: TestCase, validator: Validator) -> Self {
        // From now on, a panic of the test is remembered for the report.
        sim_core::take_last_panic();

        let registration = Registration::new(Location::caller(), scenario.seed.0);
        let draws = RandomStream::new(scenario.seed.0, "test", 0);
        let _watched = runaway::watch(&case, registration.source(), &scenario);
        let recorder = match Recorder::start(scenario) {
            Ok(recorder) => recorder,
            Err(error) => panic!("{error}"),
        };

        let timeout = match recorder.evaluator().server() {
            Some(_) => recorder.scenario().raft.election_timeout.1.times(SERVER_TIMEOUTS).max(WITHIN_DEFAULT),
            None => WITHIN_DEFAULT,
        };

        let mut cluster = Self {
            recorder: Some(recorder),
            finished: None,
            case,
            validator,
            draws,
            timeout,
            started_at: Location::caller(),
            registration,
            machine: PhantomData,
        };
        if cluster.recorder().has_ended() {
            cluster.conclude();
        }
        cluster
    }

    /// Executes any step of the scenario reference.
    ///
    /// ```
    /// # use seaworthy::prelude::*;
    /// # let mut cluster = Cluster::new(3);
    /// let leader = cluster.wait_for_leader();
    /// cluster.step(json!({ "slow_disk": { "nodes": leader, "write": { "constant": "50ms" } } }));
    /// ```
    #[track_caller]
    pub fn step(&mut self, step: impl IntoStep) {
        let step = self.accept(step.into_step());
        let validated = self.validator.step(&step);
        self.accept(validated);

        let node = build::node_of(self.recorder().scenario());
        if let Some(reason) = step_skip_reason(&step, node.as_ref()) {
            self.refuse(format_args!("`{}` cannot run: {reason}", step.verb()));
        }

        let _watched = self.watch();
        if self.recorder_mut().step(step).is_err() {
            self.conclude();
        }
    }

    /// Heals the cluster, checks liveness and linearizability, and returns the recorded run.
    /// Dropping it runs the same checks.
    #[track_caller]
    pub fn finish(mut self) -> Finished {
        self.conclude();
        self.finished.take().expect(IS_OVER)
    }

    /// Returns the state of all nodes.
    #[must_use]
    #[track_caller]
    pub fn view(&self) -> View<'_, M> {
        View::new(self.recorder().evaluator())
    }

    /// Returns the role, term, log and state machine of a node.
    #[must_use]
    #[track_caller]
    pub fn node(&self, id: u16) -> NodeView<'_, M> {
        self.view().node(id)
    }

    /// Returns the leader of the highest term, even if it is cut off. For servers, that is the leader at the
    /// end of the last wait, if any: see [`View::leader`].
    #[must_use]
    #[track_caller]
    pub fn leader(&self) -> Option<u16> {
        self.view().leader()
    }

    /// Returns the nodes that a target means now, such as `"followers"`.
    /// The seed decides `"random"` and `"minority"`.
    #[track_caller]
    pub fn select(&mut self, nodes: impl IntoNodes) -> Vec<u16> {
        let target = self.target(nodes);
        self.ask_who_leads();
        let cluster = self.recorder.as_ref().expect(IS_OVER).evaluator();
        let resolved = cluster.resolve(&target, Some(&mut self.draws));
        let nodes: Vec<u16> = self.accept(resolved).into_iter().map(|node| node.0).collect();

        let count = self.recorder().scenario().nodes;
        if let Some(node) = nodes.iter().find(|node| **node >= count) {
            self.refuse(format_args!("there is no node {node}: expected less than {count}"));
        }
        nodes
    }

    /// Draws a number from the seed, so that a replay gets the same one.
    #[track_caller]
    pub fn random(&mut self, range: Range<u64>) -> u64 {
        if range.is_empty() {
            self.refuse(format_args!("the range {range:?} is empty"));
        }
        self.draws.between(range.start, range.end - 1)
    }

    #[track_caller]
    const fn recorder(&self) -> &Recorder {
        self.recorder.as_ref().expect(IS_OVER)
    }

    #[track_caller]
    const fn recorder_mut(&mut self) -> &mut Recorder {
        self.recorder.as_mut().expect(IS_OVER)
    }

    /// Tells the watchdog how to replay this cluster, while the result lives.
    #[track_caller]
    fn watch(&self) -> impl Sized + use<M> {
        runaway::watch(&self.case, self.registration.source(), self.recorder().scenario())
    }

    #[track_caller]
    fn target(&mut self, nodes: impl IntoNodes) -> Target {
        self.accept(nodes.into_target())
    }

    /// Returns a valid argument, and refuses an invalid one.
    #[track_caller]
    fn accept<T>(&mut self, argument: Result<T, impl fmt::Display>) -> T {
        match argument {
            Ok(argument) => argument,
            Err(error) => self.refuse(error),
        }
    }

    /// Ends the test for a mistake in it. No event explains that, but it may depend on the seed.
    #[track_caller]
    fn refuse(&mut self, mistake: impl fmt::Display) -> ! {
        let recorder = self.recorder.take().expect(IS_OVER);
        let replay = self.ended(recorder.scenario().clone()).failure().line_without_file();
        fail_with(&format!("{mistake}\nreplay: {replay}"))
    }

    /// Ends the test for a condition that only the test can evaluate.
    #[track_caller]
    fn fail(&mut self, reason: impl fmt::Display) -> ! {
        let recorder = self.recorder.take().expect(IS_OVER);
        let mut reason = reason.to_string();
        reason.insert_str(reason.find('\n').unwrap_or(reason.len()), &format!(" ({})", Location::caller()));
        self.ended(recorder.scenario().clone()).fail(Cause::Condition(reason))
    }

    /// Runs the final checks, unless the run is over. Panics if the run has failed.
    #[track_caller]
    fn conclude(&mut self) {
        if let Some(reason) = self.recorder.as_ref().and_then(Recorder::refusal) {
            self.refuse(reason);
        }

        let Some(recorder) = self.recorder.take() else { return };
        let _watched = runaway::watch(&self.case, self.registration.source(), recorder.scenario());
        let has_ended = recorder.has_ended();
        let (scenario, outcome) = recorder.try_finish();
        let run = self.ended(scenario);
        let failure = run.failure();
        let confirmed = |outcome| failure.confirm(&outcome).map(|()| outcome);
        let outcome = match outcome.and_then(confirmed) {
            Ok(outcome) => outcome,
            Err(no_verdict) => fail_with(&failure.of_no_verdict(&no_verdict)),
        };
        if !outcome.verdict.as_expected() {
            let heading = if has_ended {
                String::new()
            } else {
                format!("in the final checks of the cluster from {}:\n", self.started_at)
            };
            run.fail(Cause::Check { heading, outcome: Box::new(outcome) });
        }
        if let Err(message) = failure.check_determinism(&outcome) {
            fail_with(&message);
        }
        if let Err(message) = failure.check_nearby(&outcome, self.registration.number.expected()) {
            fail_with(&message);
        }

        let scenario = run.scenario;
        // The test has seen the results of its calls.
        warnings::print(format_args!("seed {}", scenario.seed), &scenario, &outcome, |warning| {
            warning.idle_step().is_some_and(|idle| idle.reason == seaworthy_outcome::IdleReason::NotServed)
        });
        self.finished = Some(Finished { scenario, outcome });
    }

    fn ended(&self, scenario: Scenario) -> DrivenRun {
        DrivenRun {
            scenario,
            case: self.case.clone(),
            recordings: Recordings::default(),
            source: self.registration.source(),
            number: self.registration.number,
            started_at: self.started_at,
        }
    }
}

impl<M> Drop for Cluster<M> {
    fn drop(&mut self) {
        if !std::thread::panicking() {
            self.conclude();
        } else if let Some(recorder) = &self.recorder {
            let reason = match sim_core::take_last_panic() {
                Some(panic) => format!("it panicked at {}: {}", panic.place, panic.message),
                None => "it panicked".to_string(),
            };
            self.ended(recorder.scenario().clone()).report_panic(reason);
        }
    }
}

impl<M> fmt::Debug for Cluster<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.recorder {
            Some(_) => self.view().fmt(f),
            None => f.write_str(IS_OVER),
        }
    }
}
