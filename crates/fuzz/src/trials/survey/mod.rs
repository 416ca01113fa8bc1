//! Finds the injection points in the records of a run, and where a trial can return to each.
//!
//! A *cost* is a number of system calls. Unlike time, it is the same on every machine.

mod holds;
mod shapes;
mod stages;

use super::crashes::LastOperations;
use super::discovery::{Discovery, Phase};
use super::points::{InjectionPoint, InjectionPoints, Kind, Sighting};
use super::{INJECTIONS_MAX, Place, Trial, templates};
use crate::servers::victims::Victims;
use crate::stream_for;
use seaworthy_outcome::Outcome;
use seaworthy_record::record::{FileOperation, ProgramNote, Record};
use seaworthy_runner::build::node_of;
use seaworthy_scenario::{FileSite, Scenario, Seed, SiteAction, Sleep, Step};
use sim_core::small_map::SmallMap;
use sim_core::{ProcessId, Span, Stamp};
use std::collections::BTreeMap;

/// The cost of starting or copying a process. It is a rough equivalent in system calls, without which
/// restarts and short trials would look almost free.
pub(super) const PROCESS_COST: u64 = 500;

/// The text before the path in the name of a stage that is a sync.
const BEFORE_PATH: &str = ", on ";

/// A finished run, with the data that reveals its injection points.
#[derive(Clone, Copy)]
pub struct ObservedRun<'a> {
    /// Its scenario.
    pub scenario: &'a Scenario,
    /// Its result.
    pub outcome: &'a Outcome,
    /// All its records, or none if they were too many.
    pub records: &'a [(Stamp, Record)],
    /// The last record before each step, and that before the end, each with the time then.
    pub step_starts: &'a [Stamp],
}

/// One visit of a node to an injection point.
#[derive(Clone, Copy)]
struct Visit {
    /// The index of its record.
    index: usize,
    node: u16,
    /// Whether a fault must hit the file operation of that record, and not the end of its instant.
    is_at_file: bool,
}

struct Survey<'a> {
    run: ObservedRun<'a>,
    trial: &'a Trial,
    victims: Victims,
    /// The cost from the first step up to each record.
    costs: Vec<u64>,
    found: BTreeMap<String, (InjectionPoint, Vec<Visit>)>,
}

/// Returns the injection points of a run, and its cost. Only a run that `may_be_parent` gets sightings.
pub(super) fn survey(
    run: ObservedRun<'_>,
    trial: &Trial,
    phases: &[Phase],
    may_be_parent: bool,
) -> (InjectionPoints, u64) {
    let server = node_of(run.scenario).and_then(|node| node.declaration().server().cloned());
    let victims = Victims::of(run.scenario, &server.unwrap_or_default());
    let mut survey = Survey { run, trial, victims, costs: costs(run), found: BTreeMap::new() };
    survey.find_sites_and_assertions();
    survey.find_lines();
    survey.find_stages(phases);

    let mut points = InjectionPoints::default();
    if may_be_parent {
        points.pieces = survey.find_pieces(phases);
    }
    for (name, (mut point, visits)) in core::mem::take(&mut survey.found) {
        point.visits = visits.len() as u64;
        if may_be_parent && trial.injections.len() < INJECTIONS_MAX {
            point.sightings.extend(survey.sighting(&name, visits));
        }
        points.all.insert(name, point);
    }

    let copy = PROCESS_COST * u64::from(run.scenario.nodes);
    (points, copy + survey.costs.last().copied().unwrap_or(run.outcome.records))
}

/// Joins each site with one that has a `*` in place of one of its words, here or among the `known` injection
/// points. Some random names look like words, and would otherwise be new and rare sites for ever.
///
/// The syncs of a stage follow the sites of their path. They have no source line, so their names alone cannot
/// tell a random name from another file.
///
/// Joins the lines with random words too.
pub(super) fn join_random_names(points: &mut InjectionPoints, known: &InjectionPoints) {
    points.join_lines(known);

    let mut joined_paths = SmallMap::new();
    for name in points.names_of(&[Kind::Site]) {
        let Some((action, rest)) = name.split_once(" of ") else { continue };
        let (path, at) = rest.split_at(rest.rfind(" at ").unwrap_or(rest.len()));
        let site = |path: &str| format!("{action} of {path}{at}");
        let exists = |name: String| points.all.contains_key(&name) || known.all.contains_key(&name);

        let Some(wider) = shapes::wider_shapes(path).find(|it| exists(site(it))) else { continue };
        points.rename(&name, site(&wider));
        joined_paths.insert(path.to_string(), wider);
    }

    for name in points.names_of(&[Kind::Promise, Kind::Stage]) {
        if let Some((sync, path)) = name.split_once(BEFORE_PATH)
            && let Some(wider) = joined_paths.get(path)
        {
            points.rename(&name, format!("{sync}{BEFORE_PATH}{wider}"));
        }
    }
}

fn costs(run: ObservedRun<'_>) -> Vec<u64> {
    let first = run.step_starts.first().map_or(0, |stamp| stamp.number);
    let mut sum = 0;
    let mut costs = Vec::with_capacity(run.records.len());
    for (stamp, record) in run.records {
        sum += match (record, ProgramNote::of(record)) {
            _ if stamp.number <= first => 0,
            (Record::Booted { .. }, _) => PROCESS_COST,
            (_, Some((_, ProgramNote::SystemCalls { count, .. }))) => *count,
            _ => 0,
        };
        costs.push(sum);
    }
    costs
}

fn site_of(operation: &FileOperation) -> FileSite {
    FileSite {
        action: Some(SiteAction::of(&operation.action)),
        path: Some(shapes::masked(&operation.path)).filter(|path| !path.is_empty()),
        at: operation.at.as_ref().map(ToString::to_string),
    }
}

impl<'a> Survey<'a> {
    /// Returns the records with their indexes, except those that the parent has had too.
    fn own_records(&self) -> impl Iterator<Item = (usize, &'a (Stamp, Record))> + use<'a> {
        let first =
            if self.trial.injections.is_empty() { 0 } else { self.index_of_step(self.trial.shared_steps()) };
        self.run.records.iter().enumerate().skip(first)
    }

    /// Returns the index of the first record after the beginning of a step.
    fn index_of_step(&self, step: usize) -> usize {
        let start = self.run.step_starts.get(step).map_or(u64::MAX, |stamp| stamp.number);
        self.run.records.partition_point(|(stamp, _)| stamp.number <= start)
    }

    /// Returns an injection point of a node. Each role has its own, even if two roles run the same code.
    fn entry(&mut self, mut name: String, kind: Kind, node: u16) -> &mut (InjectionPoint, Vec<Visit>) {
        if let Some(role) = self.run.scenario.role_of(node) {
            name = format!("{role}: {name}");
        }
        self.found
            .entry(name)
            .or_insert_with(|| (InjectionPoint { kind, ..InjectionPoint::default() }, Vec::new()))
    }

    fn add(&mut self, name: String, kind: Kind, visit: Visit) {
        if self.victims.all.contains(&visit.node) {
            self.entry(name, kind, visit.node).1.push(visit);
        }
    }

    fn site(&mut self, operation: &FileOperation, node: u16) -> &mut InjectionPoint {
        &mut self.entry(site_of(operation).to_string(), Kind::Site, node).0
    }

    fn find_sites_and_assertions(&mut self) {
        let mut last_operations = LastOperations::default();
        for (index, (_, record)) in self.own_records() {
            if let Some((ProcessId(node), operation)) = last_operations.crash_in(record)
                && self.victims.all.contains(&node)
            {
                self.site(&operation, node).has_crash = true;
            }

            let Some((ProcessId(node), note)) = ProgramNote::of(record) else { continue };
            match note {
                _ if !self.victims.all.contains(&node) => {}
                ProgramNote::File(operation) => {
                    self.add(
                        site_of(operation).to_string(),
                        Kind::Site,
                        Visit { index, node, is_at_file: true },
                    );
                }
                ProgramNote::FileFailed(operation) => self.site(operation, node).has_error = true,
                ProgramNote::Assertion(assertion) => {
                    let name = format!("the assertion `{}`", assertion.message);
                    self.add(name, Kind::Assertion, Visit { index, node, is_at_file: false });
                }
                _ => {}
            }
        }
    }

    /// Finds the printed lines. No fault can come between those of one instant, so the rarest stands for all.
    fn find_lines(&mut self) {
        let mut lines = Vec::new();
        for (index, (stamp, record)) in self.own_records() {
            if let Some((ProcessId(node), ProgramNote::Printed(line))) = ProgramNote::of(record)
                && node < self.run.scenario.nodes
                && let Some(shape) = shapes::of_line(line)
            {
                lines.push(((stamp.at, node), shape, Visit { index, node, is_at_file: false }));
            }
        }

        // A line with a random word would otherwise be the rarest of each instant.
        let learned = templates::learn(lines.iter().map(|(_, shape, _)| shape.as_str()));
        let mut counts: BTreeMap<String, u64> = BTreeMap::new();
        for (_, shape, _) in &mut lines {
            if let Some(template) = learned.get(shape) {
                shape.clone_from(template);
            }
            *counts.entry(shape.clone()).or_default() += 1;
        }

        for instant in lines.chunk_by(|one, other| one.0 == other.0) {
            if let Some((_, template, visit)) = instant.iter().min_by_key(|(_, template, _)| counts[template])
            {
                self.add(format!("the line `{template}`"), Kind::Line, *visit);
            }
        }
    }

    /// Chooses a visit that a trial can return to. A discovery run is short, so any of its visits will do.
    fn sighting(&self, name: &str, mut visits: Vec<Visit>) -> Option<Sighting> {
        if self.trial.discovery.is_some() {
            stream_for(self.run.outcome.seed, name).shuffle(&mut visits);
        }
        visits.into_iter().find_map(|visit| self.sighting_of(visit))
    }

    fn sighting_of(&self, visit: Visit) -> Option<Sighting> {
        let seed = Seed(self.run.outcome.seed);
        let place = self.place(visit)?;
        Some(Sighting { seed, parent: self.trial.clone(), place, cost: self.costs[visit.index] })
    }

    /// Returns the place of a visit, unless it lies outside the steps or within one that cannot be cut.
    fn place(&self, Visit { index, node, is_at_file }: Visit) -> Option<Place> {
        let ObservedRun { scenario, records, step_starts, .. } = self.run;
        let (stamp, record) = &records[index];
        let step = step_starts.partition_point(|start| start.number < stamp.number).checked_sub(1)?;
        let is_sleep = matches!(scenario.steps.get(step)?, Step::Sleep(Sleep::For(_)));
        let elapsed = stamp.at.since(step_starts[step].at).nanos();
        // After a fault in that step, it would wait in vain.
        let awaits_service = matches!(scenario.steps[step], Step::AwaitService(_));
        if awaits_service || !self.allows_fault(step, node) {
            return None;
        }

        if is_at_file && let Some((_, ProgramNote::File(operation))) = ProgramNote::of(record) {
            // The fault is armed just before the instant of the operation.
            let offset = if is_sleep { elapsed.saturating_sub(1) } else { 0 };
            let site = site_of(operation);
            let earlier = records[self.index_of_step(step)..index].iter().rev();
            let since_armed = earlier.take_while(|(other, _)| offset == 0 || other.at == stamp.at);
            let is_match = |(_, record): &&(Stamp, Record)| match ProgramNote::of(record) {
                Some((of, ProgramNote::File(other))) => of.0 == node && site.matches(other),
                _ => false,
            };
            let nth = since_armed.filter(is_match).count() as u64 + 1;
            return Some(Place { step, offset: Span::from_nanos(offset), node, visit: Some((site, nth)) });
        }

        if is_sleep {
            return Some(Place { step, offset: Span::from_nanos(elapsed.max(1)), node, visit: None });
        }
        let ends_step = step_starts.get(step + 1)?.at == stamp.at;
        ends_step.then_some(Place { step: step + 1, offset: Span::ZERO, node, visit: None })
    }

    /// Returns whether a node may get a fault in a step. During bootstrap, faults hit only one node, so that
    /// the others show whether the simulator can run the server.
    fn allows_fault(&self, step: usize, node: u16) -> bool {
        let Scenario { program, steps, .. } = self.run.scenario;
        let waits = |step: &Step| matches!(step, Step::StartClients(_) | Step::Call(_));
        if !program.while_forming || steps[..step].iter().any(waits) {
            return true;
        }
        self.trial.discovery == Some(Discovery::Bootstrap)
            && self.trial.injections.iter().all(|injection| injection.place.node == node)
    }
}
