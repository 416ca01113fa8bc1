//! A start state in which nothing happens by itself, and the scenario that leads through it to a violation.

use super::Bounds;
use super::state::{State, add_step, run_due_events, verdict};
use seaworthy_node::BUILTIN;
use seaworthy_outcome::Outcome;
use seaworthy_record::record::{Cause, Directive};
use seaworthy_record::violation::{Property, Violation};
use seaworthy_runner::internals::{BranchPoint, Driver, Executor, Halt, NEEDS_LEASES, OpenCalls, all_nodes};
use seaworthy_runner::{DynObserver, Limits, Run, Unavailable, build};
use seaworthy_scenario::{Held, Hold, Nodes, Partition, Scenario, SlowDisk, Step, Target};
use sim_core::{InFlight, Latency, ProcessId, Span};
use std::borrow::Cow;
use std::collections::BTreeMap;

/// A violation that a search found.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Finding {
    /// The index of the start state.
    pub start: usize,
    /// The events after it, in words.
    pub events: Vec<String>,
    /// The violation that the search saw.
    pub violation: Violation,
    /// The run until the start state, and then the events. It has the seed of the run.
    pub scenario: Scenario,
    /// The result of running that scenario.
    pub outcome: Outcome,
}

impl Finding {
    /// Whether the scenario has the violation too. It does not if a node is not deterministic, or if a check
    /// that the search leaves out ends the run earlier.
    #[must_use]
    pub fn is_reproduced(&self) -> bool {
        let Violation { property, record, .. } = self.violation;
        self.outcome.violations.iter().any(|found| (found.property, found.record) == (property, record))
    }
}

/// A start state in a form that threads can share.
pub(super) struct Origin {
    /// The scenario that ends in this state.
    pub(super) scenario: Scenario,
    pub(super) point: BranchPoint,
    /// A violation on the way to this state.
    pub(super) violation: Option<Violation>,
}

impl Origin {
    /// Runs a scenario to the end of its steps, and holds everything there.
    pub(super) fn at_end_of(mut scenario: Scenario) -> Result<Self, Unavailable> {
        let kinds = build::kinds(&scenario, &BTreeMap::new())?;
        let sim = build::cluster(
            &scenario,
            &kinds,
            scenario.seed.0,
            DynObserver::new(()),
            build::Purpose::Inspection,
        )?;
        let driver =
            Driver::new(Cow::Borrowed(&scenario), scenario.seed.0, Limits::of(&scenario), kinds, sim);
        let mut executor = Executor::new(driver);

        let mut steps = Vec::new();
        let played = executor.start(&scenario.steps);
        let played = played.and_then(|()| hold_everything(&mut executor, &mut steps));
        let violation = verdict(&mut executor, played, true).err();

        // The deadlines of these rules need time, which the search leaves out.
        executor.driver.sim.observer_mut().judge.disable(Property::Conformance);
        let point = BranchPoint::of(&executor);
        drop(executor);
        scenario.steps.extend(steps);
        Ok(Self { scenario, point, violation })
    }

    pub(super) fn waivers(&self) -> &[(Property, String)] {
        self.point.judge.waivers()
    }

    /// Returns the start state.
    pub(super) fn state(&self) -> State<'_> {
        State { branch: self.point.state(), interventions: 0 }
    }

    /// Returns an executor for the events of any state that comes from this one.
    pub(super) fn executor(&self) -> Executor<'_> {
        self.point.executor(&self.scenario)
    }

    /// Writes the path to a violation as a scenario, and runs that. A path has the index of each event among
    /// those of its state.
    pub(super) fn finding(
        &self,
        start: usize,
        path: &[u32],
        violation: Violation,
        bounds: &Bounds,
    ) -> Result<Finding, Unavailable> {
        let mut scenario = self.scenario.clone();
        let mut events = Vec::new();
        if !path.is_empty() {
            let mut state = self.state();
            let mut executor = self.executor();
            for choice in path {
                let Some(&event) = state.events(bounds).get(*choice as usize) else { break };
                events.push(event.describe(&state.branch, &executor));
                if state.advance(event, bounds, &mut executor, &mut scenario.steps).is_err() {
                    break;
                }
            }
        }

        let outcome = Run::unchecked(&scenario).run()?;
        let mut finding = Finding { start, events, violation, scenario, outcome };
        if !finding.is_reproduced() {
            // Only now, so that a finding keeps the expected results that still hold.
            drop_expectations(&mut finding.scenario.steps);
            finding.outcome = Run::unchecked(&finding.scenario).run()?;
        }
        Ok(finding)
    }
}

/// Lets calls that no step waits for return anything: their expected results belong to the original run.
fn drop_expectations(steps: &mut [Step]) {
    for step in steps {
        match step {
            Step::Call(call) if !call.wait => call.expect = None,
            Step::Repeat(repeat) => drop_expectations(&mut repeat.steps),
            Step::Choose(branches) => {
                for branch in branches {
                    drop_expectations(&mut branch.steps);
                }
            }
            Step::If(condition) => {
                drop_expectations(&mut condition.then);
                drop_expectations(&mut condition.otherwise);
            }
            _ => {}
        }
    }
}

/// Opens and holds all links, holds disks and Raft timers, and resumes paused nodes. Appends the steps to
/// `steps`.
fn hold_everything(executor: &mut Executor<'_>, steps: &mut Vec<Step>) -> Result<(), Halt> {
    end_checks_of_timing(executor);

    let sim = &executor.driver.sim;
    let all = || Nodes { nodes: Target::All };
    let mut wanted = vec![
        Step::Hold(Hold { links: Held::Of(Target::All), capture: true }),
        Step::HoldTimers(all()),
        Step::HoldWrites(all()),
    ];

    let is_cut = |from| {
        sim.messages_left(from).is_some() || ProcessId::all(sim.count()).any(|to| !sim.is_open(from, to))
    };
    if ProcessId::all(sim.count()).any(is_cut) {
        // `heal` would release the held messages.
        wanted.push(Step::Reconnect(all()));
        wanted.push(Step::Partition(Partition { groups: vec![Target::All], in_flight: InFlight::Drop }));
    }
    if executor.driver.memory.clients.all().any(|client| sim.messages_left(client).is_some()) {
        wanted.push(Step::StopDropping(Nodes { nodes: Target::Clients }));
    }

    let at_once = Latency::Constant(Span::ZERO);
    if all_nodes(sim).any(|node| sim.disk_quality(node).notice != at_once) {
        wanted.push(Step::SlowDisk(SlowDisk {
            nodes: Target::All,
            write: None,
            notice: Some(at_once),
            bandwidth: None,
        }));
    }
    if all_nodes(sim).any(|node| sim.is_paused(node)) {
        wanted.push(Step::Resume(all()));
    }

    for step in wanted {
        add_step(executor, step, steps)?;
    }
    run_due_events(executor, steps)
}

/// Ends the checks that a correct node can fail if its timers fire early or late. This adds no record:
/// the scenario of a finding keeps these checks, and its records must have the same numbers as those of
/// the search.
fn end_checks_of_timing(executor: &mut Executor<'_>) {
    executor.driver.open_calls = OpenCalls::default();
    // The built-in node measures its leases with its clock.
    let may_use_timers = |node: ProcessId| {
        executor.driver.kinds[node].declaration().name() != BUILTIN
            && executor.driver.options_of(node.0).lease_reads
    };
    let waives_leases = all_nodes(&executor.driver.sim).any(may_use_timers);
    let now = executor.driver.now();
    let judge = &mut executor.driver.sim.observer_mut().judge;
    judge.check_flow_control(Vec::new());
    if waives_leases {
        let because = "the node may measure its leases with timers".to_string();
        judge.follow(
            now,
            &Directive::Waiver { properties: NEEDS_LEASES.to_vec(), cause: Cause::Leases, because },
        );
    }
}
