//! Ends a run after its steps: checks liveness, runs the drills, waits for open calls and makes the outcome.

mod drills;
mod requests;
mod undeclared;
mod verdict;

pub use verdict::require_verdict;

use crate::adapter::program::Notebook;
use crate::driver::liveness::{Core, Deviations, Liveness};
use crate::driver::log::Done;
use crate::driver::step_path::StepPath;
use crate::driver::{Driver, Halt};
use crate::executor::Executor;
use crate::kind::running;
use crate::observers::idle::StepResults;
use crate::observers::{Cluster, Observers, all_nodes};
use crate::unavailable::Unavailable;
use drills::Drills;
use requests::Requests;
use seaworthy_outcome::{Outcome, RunWarning, ServerRun, WarningFacts, WarningKind, gather};
use seaworthy_record::record::Directive;
use seaworthy_record::text::escaped;
use seaworthy_record::violation::{Hindrance, Property, RuleId, Violation};
use seaworthy_scenario::{End, Live, Scenario};
use sim_core::record::MarkKind;
use sim_core::{ProcessId, Span, Stamp, VirtualTime};

/// The longest time for which a run goes on for calls that must return.
const WATCH_MAX: Span = Span::from_secs(60);

/// Ends a run whose steps had the result `played`. Returns the outcome, and the log of steps if there is one.
///
/// # Errors
///
/// If a node has met a limit of the simulator, so that the run has no verdict.
pub fn finish(
    executor: Executor<'_>,
    scenario: &Scenario,
    played: Result<(), Halt>,
) -> Result<(Outcome, Vec<Done>), Unavailable> {
    let (outcome, done) = conclude(executor, scenario, played);
    require_verdict(scenario, &outcome)?;
    Ok((outcome, done))
}

/// Does the same as [`finish`], but also returns the outcome of a run without a verdict.
pub(crate) fn conclude(
    mut executor: Executor<'_>,
    scenario: &Scenario,
    played: Result<(), Halt>,
) -> (Outcome, Vec<Done>) {
    let mut ending = Ending::default();
    let ended = ending.run(&mut executor, &scenario.end, played);
    ending.stopped_at = executor.stopped_at.take();

    let driver = &mut executor.driver;
    let ended = driver.tolerate(ended);
    ending.steps = driver.step_results(scenario, ended.is_ok());

    let is_complete = ended.is_ok();
    let failure = match ended {
        // This happened before any waiver.
        Ok(()) => {
            driver.sim.observer().judge.invalid_snapshot().or_else(|| driver.idle_failure(&ending.steps.idle))
        }
        Err(Halt::Failed(violation)) => Some(*violation),
        Err(Halt::Found | Halt::Stopped) => None,
    };
    if let Some(violation) = &failure {
        let kind = match violation.property {
            Property::Expectation => MarkKind::FailedExpectation,
            _ => MarkKind::Failure,
        };
        driver.annotate(kind, format_args!("{}: {}", violation.property, violation.what));
    }
    if failure.is_some() || driver.sim.observer().judge.violations().iter().any(is_broken_promise) {
        driver.show_threads();
    }

    for violation in driver.cluster_kind().deferred_violations(driver) {
        if failure.as_ref().is_none_or(|failure| failure.signature() != violation.signature()) {
            driver.direct(Directive::Found(violation));
        }
    }

    verdict::raise_own_panic(driver);
    driver.waive_for_missing_entries();
    let has_given_up = driver.check_service_calls();
    if has_given_up {
        ending.undecided.push(verdict::UNDECIDED_COMMANDS);
    }

    for what in driver.sim.observer().judge.suspicious_answers() {
        driver.warn(RunWarning::of_server(WarningKind::SuspiciousAnswer, None, what));
    }
    let no_verdict = verdict::no_verdict(driver)
        .or_else(|| verdict::flood(driver))
        .or_else(|| verdict::trial_limit(driver, failure.as_ref()?));
    if no_verdict.as_ref().is_none_or(|finding| finding.hindrance().is_some_and(Hindrance::is_count)) {
        for violation in verdict::failing_warnings(driver, is_complete) {
            driver.direct(Directive::Found(violation));
        }
    }

    let mut remarks = driver.evaluator().remarks();
    remarks.causes.extend(undeclared::cause(driver, failure.as_ref()));
    driver.direct(Directive::End { failure: no_verdict.or(failure), remarks });
    if driver.sim.observer().judge.has_unchecked_transactions()
        && !driver.is_waived(Property::Linearizability)
    {
        ending.undecided.push(verdict::UNDECIDED_KEYS);
    }

    let done = driver.log.take().map(|log| log.done).unwrap_or_default();
    (ending.outcome(executor.driver, scenario), done)
}

/// What the end of a run adds to its outcome.
#[derive(Default)]
struct Ending {
    /// When the steps were done and the liveness check began.
    began: Option<Stamp>,
    liveness: Deviations,
    skipped_requests: Vec<&'static str>,
    drills: Drills,
    steps: StepResults,
    stopped_at: Option<String>,
    /// A warning for each node with a call that has neither returned nor reached its limit.
    open_calls: Vec<RunWarning>,
    /// A sentence for each check that has given up.
    undecided: Vec<&'static str>,
}

impl Ending {
    fn run(&mut self, executor: &mut Executor<'_>, end: &End, played: Result<(), Halt>) -> Result<(), Halt> {
        let is_stopped = played.is_err();
        match (played, end) {
            (Ok(()), End::Live(live)) => {
                self.begin(executor)?;
                let checked = self.check_liveness_and_service(executor, live);
                executor.driver.tolerate(checked)?;
            }
            (Ok(()), End::Stop(_)) => note_steps_done(&mut executor.driver),
            (Err(Halt::Stopped), _) => {}
            (Err(halt), _) => return Err(halt),
        }

        let driver = &mut executor.driver;
        if let End::Live(live) = end {
            let why = driver.kinds.cluster.why_drills_are_skipped();
            self.drills.skip_rest(driver, &live.drills, why);
        }

        driver.path = StepPath::named("end");
        driver.finish_calls()?;
        self.await_watched_calls(driver, if is_stopped { Span::ZERO } else { WATCH_MAX })?;
        driver.cluster_kind().check_last(driver)
    }

    /// Runs on until the open calls that must return have done so, or have failed the run at their limits.
    fn await_watched_calls(&mut self, driver: &mut Driver<'_>, within: Span) -> Result<(), Halt> {
        let end = driver.sim.now();
        let is_waiting = |sim: &Cluster<'_>| {
            let mut nodes = all_nodes(sim).filter(|node| watched_call(sim, *node, end).is_some());
            nodes.any(|node| !sim.is_paused(node) && !sim.is_stalled(node))
        };
        if within > Span::ZERO && is_waiting(&driver.sim) {
            driver.annotate(MarkKind::Action, "end: wait for the calls that must return");
            // This wait is ours, so it must not count as a livelock.
            let events_max = driver.limits.events_max;
            driver.run_to(end.after(within), |sim| !is_waiting(sim) || sim.stats().events >= events_max)?;
        }

        for node in all_nodes(&driver.sim) {
            if let Some(call) = watched_call(&driver.sim, node, end).map(escaped) {
                self.open_calls.push(RunWarning::new(WarningFacts::OpenCall { node, call }, &[]));
            }
        }
        Ok(())
    }

    /// Notes that the liveness check begins, and releases the state machines that steps hold.
    fn begin(&mut self, executor: &mut Executor<'_>) -> Result<(), Halt> {
        self.began = Some(executor.driver.now());
        if let Some(inspector) = &mut executor.driver.inspector {
            inspector.is_ending = true;
        }

        executor.driver.track_healing();
        executor.release_applies()?;
        note_steps_done(&mut executor.driver);
        Ok(())
    }

    fn check_liveness_and_service(&mut self, executor: &mut Executor<'_>, live: &Live) -> Result<(), Halt> {
        let mut liveness = Liveness::new(&mut executor.driver, live);
        let checked = liveness.check();
        self.liveness = liveness.deviations;

        let Some(core) = checked? else { return Ok(()) };
        if live.each_request {
            self.skipped_requests = check_requests(executor, live, &core)?;
        }
        self.drills.run(executor, &live.drills, &core)
    }

    /// Takes the warnings of the steps and of what followed them.
    fn take_warnings(&mut self) -> Vec<RunWarning> {
        let mut warnings =
            gather::of_steps(core::mem::take(&mut self.steps.idle), self.stopped_at.as_deref());
        let skipped = self.liveness.excused.take().map(|why| WarningFacts::LivenessSkipped { why });
        let healed = self.liveness.healed_instead.take().map(|what| WarningFacts::HealedInstead { what });
        for facts in skipped.into_iter().chain(healed) {
            warnings.push(RunWarning::new(facts, &[Property::Convergence]));
        }
        for what in &self.skipped_requests {
            warnings.push(RunWarning::new(WarningFacts::SkippedRequest { what: what.to_string() }, &[]));
        }
        for what in &self.undecided {
            let facts = WarningFacts::Undecided { what: what.to_string() };
            warnings.push(RunWarning::new(facts, &[Property::Linearizability]));
        }
        warnings.append(&mut self.drills.skipped);
        warnings
    }

    /// Makes the outcome. `whole` has all steps, also if a test has added them during the run.
    fn outcome(mut self, driver: Driver<'_>, whole: &Scenario) -> Outcome {
        let mut violations = driver.sim.observer().judge.verdict();
        let growth_checked = driver.evaluator().replicas().map_or(0, |replicas| replicas.growth_checked());
        let Driver { scenario, seed, kinds, sim, .. } = driver;
        let records = sim.records();
        let at = sim.now();
        let digest = sim.digest();
        let program_warnings = crate::driver::run_state::program_warnings(&sim, &*kinds.cluster, whole);
        let calls = kinds.cluster.calls(&sim);
        let untested = kinds.cluster.untested(&sim).iter().map(ToString::to_string).collect();
        let notebook = sim.notebook::<Notebook>();
        let system_calls = notebook.map(|it| it.system_calls.clone()).unwrap_or_default();
        let loaded = notebook.map(|it| it.files.clone()).unwrap_or_default();
        let checkpoints = sim.checkpoints().to_vec();
        let stats = sim.stats().clone();
        let files =
            all_nodes(&sim).flat_map(|node| kinds[node].files().iter().map(move |file| (node, *file)));
        let misdirected = files.map(|(node, file)| sim.misdirected_appends(node, file)).sum();
        let recognition = all_nodes(&sim).find_map(|node| kinds[node].declaration().recognition());

        let Observers { judge, stats: mut collector, .. } = sim.into_observer();
        if let Some(index) = violations.iter().position(|it| it.rule_id() == Some(RuleId::Undecided)) {
            violations.remove(index);
            self.undecided.push(verdict::UNDECIDED_KEYS);
        }
        let verdict = verdict::of(scenario.expect, &violations, !self.undecided.is_empty());

        let server = collector.server.take();
        let mut run_stats = collector.conclude(&judge, misdirected, at);
        run_stats.growth_checked = growth_checked;
        let server = server.map(|server| server.conclude(whole, calls, &run_stats.disk_faults));
        run_stats.server = server.map(|run| Box::new(ServerRun { untested, ..run }));

        let mut warnings = gather::of_checks(&judge, recognition);
        warnings.extend(self.take_warnings());
        warnings.extend(program_warnings);
        warnings.append(&mut self.open_calls);
        warnings.extend(gather::of_recognition(recognition));
        warnings.extend(gather::of_conformance(&judge));
        // A violation ends a run before the clients and the options have had their turn.
        if violations.is_empty() {
            warnings.extend(gather::of_clients(whole, &run_stats, &judge));
            let kind = &kinds[ProcessId(0)];
            let unused = || {
                seaworthy_scenario::adapt::unused(whole, kind.declaration(), |keys| {
                    kind.find_unused(whole, keys)
                })
            };
            warnings.extend(gather::of_options(whole, unused));
        }

        Outcome {
            seed,
            verdict,
            violations,
            caveats: warnings,
            recognition: recognition.cloned(),
            effective_steps: self.steps.effective,
            stopped_at: self.stopped_at,
            service_checks: judge.service_counts(),
            outside_checks: judge.outside_counts(),
            run_stats,
            ending: self.began,
            at,
            records,
            digest,
            checkpoints,
            stats,
            system_calls,
            files: loaded,
        }
    }
}

/// Checks that a core which has made progress serves each kind of request, and then makes progress again.
/// Returns what it has left out.
fn check_requests(executor: &mut Executor<'_>, live: &Live, core: &Core) -> Result<Vec<&'static str>, Halt> {
    let liveness = Liveness::new(&mut executor.driver, live);
    let down = liveness.down_in(core);
    let Some(within) = liveness.limit_for_requests() else {
        return Ok(vec![
            "no request was made: that needs heartbeats in time, and disks that kept their data",
        ]);
    };

    executor.driver.annotate(MarkKind::Liveness, "end: make each kind of request");
    let skipped = Requests::new(executor, core, within).check()?;
    Liveness::new(&mut executor.driver, live).check_progress(core, &down, within)?;
    Ok(skipped)
}

/// Returns whether a node has not done in time what it declares. Its threads then show what it waits for.
fn is_broken_promise(violation: &Violation) -> bool {
    matches!(
        violation.rule_id(),
        Some(RuleId::LeadsWithoutQuorum | RuleId::VoterNeverCampaigns | RuleId::NeedlessHeartbeats)
    )
}

/// Returns the name of a call that a node has begun by the time `end`, and that must still return.
fn watched_call<'a>(sim: &'a Cluster<'_>, node: ProcessId, end: VirtualTime) -> Option<&'a str> {
    let (name, began) = running(sim, node)?.watched_call()?;
    (began <= end).then_some(name)
}

/// Separates the statistics of the steps from those of the end.
fn note_steps_done(driver: &mut Driver<'_>) {
    let committed = driver.sim.observer().judge.committed_log().last_index();
    driver.sim.observer_mut().stats.steps_done(committed);
}
