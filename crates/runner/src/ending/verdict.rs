//! Decides whether a run has a verdict, and which.
//!
//! A bug of ours comes first, and ends the program. Then comes a limit of the simulator, which no waiver
//! hides and which may have caused any violation, except for the wrong answers of a server. A violation
//! counts even if another check has given up.
//!
//! A run without a verdict reports `Facts::NoVerdict` as its violation. It passes through the reports like a
//! failure, but never counts as one. It need not replay exactly, so its seed and its signature identify it.

use crate::adapter::program::{Flood, NoVerdictReason, Notebook};
use crate::driver::{Driver, run_state};
use crate::unavailable::Unavailable;
use seaworthy_outcome::{Outcome, ServerWarning, Verdict};
use seaworthy_record::text::escaped;
use seaworthy_record::violation::{Facts, Hindrance, Property, Violation};
use seaworthy_scenario::{Expect, Origin, Scenario};
use sim_core::program::Death;
use sim_core::small_map::SmallMap;
use sim_core::{DeathKind, Stamp};

/// The warnings about each search that can give up.
pub(super) const UNDECIDED_KEYS: &str = "the search for an order of the calls gave up";
pub(super) const UNDECIDED_COMMANDS: &str = "the commands and queries were not checked, because the search \
    for an order gave up; draw fewer calls, or fewer different commands";

/// Panics if our own code has panicked in the process of a server or a client, where the simulation takes
/// that for the death of the process.
pub(super) fn raise_own_panic(driver: &Driver<'_>) {
    let Some(server) = &driver.sim.observer().stats.server else { return };
    let notebook = driver.sim.notebook::<Notebook>();

    for (_, report) in &server.deaths {
        assert!(
            notebook.is_some_and(|notebook| notebook.deaths.contains(&report.message)),
            "Seaworthy has panicked at {} in the run with seed {:#x}: {}",
            report.place,
            driver.seed,
            escaped(&report.message)
        );
    }
}

/// Returns the finding that the run has no verdict, if a node has met a limit or a client has ended.
pub(super) fn no_verdict(driver: &Driver<'_>) -> Option<Violation> {
    let of_program = driver.sim.notebook::<Notebook>().and_then(|notebook| notebook.no_verdict.clone());
    let NoVerdictReason { process, what, is_misconfigured } =
        of_program.or_else(|| limit_of_adapter(driver))?;
    let is_node = process.0 < driver.scenario.nodes;
    let hindrance = match (is_misconfigured, is_node) {
        _ if what.contains(Death::HOST_CHANGED) => Hindrance::Host,
        (true, _) => Hindrance::Config,
        (false, true) => Hindrance::Node,
        (false, false) => Hindrance::Client(process),
    };

    // Views find the stack of a death by its record.
    let mut found = driver.sim.observer().judge.violations().iter();
    let death = found.find(|it| it.node == Some(process) && it.death_kind().is_some());
    let stamp = death.map_or_else(|| driver.now(), |death| Stamp { number: death.record, at: death.at });
    Some(Violation::of(Facts::NoVerdict { hindrance, what }, stamp, is_node.then_some(process)))
}

/// Returns the limit of the simulator that has ended a node in this process, if any has.
fn limit_of_adapter(driver: &Driver<'_>) -> Option<NoVerdictReason> {
    driver.sim.observer().judge.violations().iter().find_map(|violation| {
        match violation.facts.as_deref()? {
            Facts::Panicked { message, death: Some(DeathKind::Unsupported), .. } => Some(NoVerdictReason {
                process: violation.node?,
                what: message.clone(),
                is_misconfigured: false,
            }),
            _ => None,
        }
    })
}

/// Returns the same finding if a flood has ended the run. Its limit is too low to prove a livelock.
pub(super) fn flood(driver: &Driver<'_>) -> Option<Violation> {
    let Flood { hindrance, node, what } = run_state::flood(&driver.sim, &driver.scenario)?.clone();
    Some(Violation::of(Facts::NoVerdict { hindrance, what }, driver.now(), node))
}

/// Returns the same finding if the `failure` of a trial is its event limit. That limit is too low to prove a
/// livelock.
pub(super) fn trial_limit(driver: &Driver<'_>, failure: &Violation) -> Option<Violation> {
    let Facts::EventLimit { events } = failure.facts.as_deref()? else { return None };
    if driver.scenario.origin.trial_limit() != Some(*events) {
        return None;
    }

    let what = format!("the trial was still running after {events} events, which suggests a livelock");
    Some(Violation::of(Facts::NoVerdict { hindrance: Hindrance::TrialLimit, what }, driver.now(), None))
}

/// Returns a violation for the first warning of each kind that the project has turned into a failure. A run
/// that has not reached its end has left much untested, so only its suspicious warnings count.
pub(super) fn failing_warnings(driver: &Driver<'_>, is_complete: bool) -> Vec<Violation> {
    let cluster = driver.cluster_kind();
    let mut violations = SmallMap::new();
    for warning in run_state::server_warnings(&driver.sim, &*cluster, &driver.scenario) {
        if let Some(ServerWarning { kind, node, .. }) = warning.server
            && cluster.fails_on(kind)
            && (is_complete || kind.is_suspicious())
        {
            let facts = Facts::ServerWarning { warning: kind.name().into(), what: warning.to_string() };
            violations.get_or_insert(kind, Violation::of(facts, driver.now(), node));
        }
    }
    violations.into_values().collect()
}

/// Compares the violations of a run with its expectation.
pub(super) fn of(expect: Expect, violations: &[Violation], has_given_up: bool) -> Verdict {
    if violations.iter().any(|found| found.hindrance().is_some()) {
        return Verdict::NoVerdict;
    }

    match expect {
        Expect::Violation(property) if violations.iter().any(|found| found.property == property) => {
            Verdict::FailedAsExpected(property)
        }
        _ if !violations.is_empty() => Verdict::Failed,
        Expect::Pass | Expect::Violation(Property::Linearizability) if has_given_up => Verdict::Undecided,
        Expect::Pass => Verdict::Passed,
        Expect::Violation(property) => Verdict::FailedToFail(property),
    }
}

/// Fails if a run has no verdict.
pub fn require_verdict(scenario: &Scenario, outcome: &Outcome) -> Result<(), Unavailable> {
    let Some(finding) = outcome.violation() else { return Ok(()) };
    let Some(Facts::NoVerdict { hindrance, what }) = finding.facts.as_deref() else { return Ok(()) };
    let name = scenario.implementation.clone().unwrap_or_default();

    // The error of a replay that the host has prevented is a whole message too.
    let error = Unavailable { name: name.clone(), message: what.clone() };
    if error.blames_host() {
        return Err(error);
    }

    let event = match (hindrance, finding.node) {
        // The comparison of the two runs is a whole message, with their seed.
        (Hindrance::Replay, _) => return Err(Unavailable { name, message: what.clone() }),
        (Hindrance::Host, _) => "a file of the host was not as before".into(),
        (Hindrance::TrialLimit, _) => "the event limit was reached".into(),
        (Hindrance::MessageFlood | Hindrance::EventFlood, _) => "there was a flood".into(),
        (_, None) => "the client ended".into(),
        (Hindrance::Config, Some(node)) => format!("the server configuration does not work on node {node}"),
        (Hindrance::Events, Some(node)) => format!("cannot check the events of node {node}"),
        (_, Some(node)) => format!("cannot simulate node {node}"),
    };
    let seed = outcome.seed;
    let run = match &*scenario.origin {
        Origin::Trial(name) => format!("the trial {}", escaped(name)),
        _ => "the run".to_string(),
    };
    let message = format!("{event} in {run} with seed {seed:#x}: {}\n{}", escaped(what), hindrance.excuse());
    Err(Unavailable { name, message })
}
