//! A recorded run, divided into events, with the state of all nodes after each event.

use core::ops::RangeInclusive;
use seaworthy_checker::cluster_state::ClusterState;
use seaworthy_node::Abilities;
use seaworthy_outcome::Outcome;
use seaworthy_record::record::Record;
use seaworthy_record::record::timers::WAKE;
use seaworthy_record::record::wording::named_processes;
use seaworthy_record::violation::Violation;
use seaworthy_runner::build::abilities;
use seaworthy_runner::build::disks::beginnings;
use seaworthy_runner::internals::require_verdict;
use seaworthy_runner::{Inspection, Inspector, Limits, Run, Unavailable};
use seaworthy_scenario::Scenario;
use seaworthy_view::diff::Side;
use seaworthy_view::{Cluster, Keeper, Kept, Narrator, Payloads, Records};
use sim_core::{ProcessId, Stamp, VirtualTime};
use std::collections::VecDeque;

/// The most records that are kept. Of a longer run they are the last ones, until `goto` records another part.
pub const RECORDS_MAX: usize = 1_000_000;

/// The most saved states of the nodes. The state after any event is computed from the nearest saved one.
const FRAMES_MAX: usize = 256;

/// The fewest records between two saved states.
const FRAME_LENGTH: usize = 256;

/// A step of the scenario during its execution.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct ActiveStep {
    /// The step's place in the file; empty before the first step and after the last.
    pub(super) place: Vec<String>,
    pub(super) began: VirtualTime,
    /// When the step was done, if it was.
    pub(super) ended: Option<VirtualTime>,
    /// Whether this is the liveness check.
    pub(super) is_ending: bool,
}

/// The part of a long run to keep.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Part {
    /// The last records.
    Last,
    /// The records around this one.
    Around(u64),
    /// The records from this one on.
    Since(u64),
}

impl Part {
    /// Returns the keeper for a scenario.
    fn keeper(self, scenario: &Scenario, most: usize) -> Keeper {
        let keeper = Keeper::new(scenario.nodes, &beginnings(scenario).collect::<Vec<_>>(), most)
            .with_roles(&scenario.roles);
        match self {
            Self::Last => keeper,
            Self::Around(record) => keeper.since(record.saturating_sub(most as u64 / 2).max(1)),
            Self::Since(first) => keeper.since(first),
        }
    }

    /// Returns the numbers of records at which an event may end that is kept, once there are `count` records.
    fn may_keep(self, count: u64, most: usize) -> RangeInclusive<u64> {
        let most = most as u64;
        let first = match self {
            Self::Last => return count.saturating_sub(most)..=u64::MAX,
            Self::Around(record) => record.saturating_sub(most / 2),
            Self::Since(first) => first.saturating_sub(1),
        };
        first..=first + most
    }
}

/// One event: a message arrives, a timer fires, or a step runs.
#[derive(Clone, Copy, Debug)]
struct RecordedEvent {
    /// The number of kept records before the event.
    begin: usize,
    /// The number of kept records up to the end of the event; while the run is recorded, that of all records.
    end: usize,
    /// The number of records at which the simulator can be inspected after the event.
    seen: u64,
    /// When the event happened.
    at: VirtualTime,
    /// The step that was running or had just ended.
    under: usize,
    /// Whether that step ended at the same time.
    is_done: bool,
}

/// The state of all nodes after an event.
#[derive(Clone, Debug)]
pub struct NodeStates {
    /// The state of each node, in memory and on disk.
    pub mirror: ClusterState,
    /// The role of each node, and which nodes it can reach.
    pub(crate) cluster: Cluster,
    /// See [`Records::shows_disks`].
    pub(crate) shows_disks: bool,
}

impl NodeStates {
    fn take(&mut self, lines: &[(Stamp, Record)]) {
        for (stamp, record) in lines {
            self.mirror.apply(*stamp, record);
            self.cluster.apply(record);
        }
    }
}

/// A recorded run.
pub struct Recording {
    pub(super) abilities: Abilities,
    pub(super) scenario: Scenario,
    pub(super) seed: u64,
    pub(super) limits: Limits,
    /// The outcome of the run.
    pub outcome: Outcome,
    pub(super) kept: Kept,
    events: Vec<RecordedEvent>,
    pub(super) active_steps: Vec<ActiveStep>,
    frames: Vec<NodeStates>,
    frame_length: usize,
    pub(super) narrator: Narrator,
}

/// Collects the ends of events and the steps they belong to.
struct EventCollector {
    part: Part,
    most: usize,
    events: VecDeque<RecordedEvent>,
    active_steps: Vec<ActiveStep>,
}

impl EventCollector {
    fn see(&mut self, inspection: &Inspection<'_>) -> u64 {
        let sim = inspection.asking.sim;
        let is_same = |under: &ActiveStep| {
            under.place == inspection.place
                && under.began == inspection.began
                && under.is_ending == inspection.is_ending
        };
        if !self.active_steps.last().is_some_and(is_same) {
            let place = inspection.place.to_vec();
            self.active_steps.push(ActiveStep {
                place,
                began: inspection.began,
                ended: None,
                is_ending: inspection.is_ending,
            });
        }
        let under = self.active_steps.len() - 1;
        if inspection.is_done {
            self.active_steps[under].ended = Some(sim.now());
        }

        let end = usize::try_from(sim.records()).unwrap_or(usize::MAX);
        let kept = self.part.may_keep(sim.records(), self.most);
        while self.events.front().is_some_and(|event| event.seen <= *kept.start()) && self.events.len() > 1 {
            self.events.pop_front();
        }

        let at = sim.now();
        let is_done = inspection.is_done;
        match self.events.back_mut() {
            Some(last) if last.end == end => last.is_done |= (last.under, last.at) == (under, at) && is_done,
            Some(last) if last.seen >= *kept.end() => {}
            _ => self.events.push_back(RecordedEvent {
                begin: 0,
                end,
                seen: sim.records(),
                at,
                under,
                is_done,
            }),
        }

        if sim.records() < *kept.end() { sim.records() + 1 } else { u64::MAX }
    }
}

impl Recording {
    /// Runs a scenario and records it.
    ///
    /// # Errors
    ///
    /// When the scenario names a node or an injected bug that this build does not have.
    pub fn of(scenario: Scenario, seed: u64, limits: Limits) -> Result<Self, Unavailable> {
        Self::part_of(scenario, seed, limits, Part::Last, RECORDS_MAX)?.with_verdict()
    }

    /// Fails if the run has no verdict. Such a run need not repeat, which most commands depend on.
    pub(super) fn with_verdict(self) -> Result<Self, Unavailable> {
        require_verdict(&self.scenario, &self.outcome)?;
        Ok(self)
    }

    /// Runs a scenario and records at most `most` of its records, even if it has no verdict.
    pub(super) fn part_of(
        scenario: Scenario,
        seed: u64,
        limits: Limits,
        part: Part,
        most: usize,
    ) -> Result<Self, Unavailable> {
        let mut keeper = part.keeper(&scenario, most);
        let mut course = EventCollector { part, most, events: VecDeque::new(), active_steps: Vec::new() };
        let inspector = Inspector::after(0, |inspection| Some(course.see(inspection)));
        let outcome = Run::unchecked(&scenario)
            .seed(seed)
            .limits(limits)
            .observer(&mut keeper)
            .inspector(inspector)
            .run_for_report()?;

        let kept = keeper.finish();
        let EventCollector { mut events, active_steps, .. } = course;
        let dropped = usize::try_from(kept.past.last().number).unwrap_or(usize::MAX);
        for event in &mut events {
            event.end = event.end.saturating_sub(dropped);
        }
        let events = whole(events.into(), &kept.lines, scenario.nodes);
        let narrator = Narrator::of_records(kept.records(), false);

        let (mirror, cluster) = kept.past.nodes();
        let mut picture = NodeStates { mirror, cluster, shows_disks: kept.records().shows_disks() };
        let frame_length = FRAME_LENGTH.max(kept.lines.len().div_ceil(FRAMES_MAX));
        let mut frames = vec![picture.clone()];
        for chunk in kept.lines.chunks(frame_length) {
            picture.take(chunk);
            frames.push(picture.clone());
        }

        Ok(Self {
            abilities: abilities(&scenario),
            scenario,
            seed,
            limits,
            outcome,
            kept,
            events,
            active_steps,
            frames,
            frame_length,
            narrator,
        })
    }

    /// Runs the scenario again and keeps the records around this one.
    pub(super) fn around(&self, record: u64) -> Self {
        Self::part_of(self.scenario.clone(), self.seed, self.limits, Part::Around(record), RECORDS_MAX)
            .expect("the same scenario ran before")
    }

    /// Returns the last record up to a time, or 0 if there is none. Runs the scenario again if that record is
    /// not kept.
    pub(super) fn record_at(&self, at: VirtualTime) -> u64 {
        let dropped = self.kept.past.last();
        let kept = self.lines();
        let last = kept.last().map_or(dropped, |(stamp, _)| *stamp);
        if at >= dropped.at && (at < last.at || self.is_end_kept()) {
            return dropped.number + kept.partition_point(|(stamp, _)| stamp.at <= at) as u64;
        }

        let mut found = 0;
        let look = |inspection: &Inspection<'_>| {
            let sim = inspection.asking.sim;
            if sim.now() > at {
                return None;
            }
            found = sim.records();
            Some(found + 1)
        };

        Run::unchecked(&self.scenario)
            .seed(self.seed)
            .limits(self.limits)
            .inspector(Inspector::after(0, look))
            .run()
            .expect("the same scenario ran before");
        found
    }

    /// Returns the kept records.
    pub(super) fn lines(&self) -> &[(Stamp, Record)] {
        &self.kept.lines
    }

    /// Returns the first bytes of the messages.
    pub(super) const fn payloads(&self) -> &Payloads {
        &self.kept.payloads
    }

    /// Returns the HTML report of the records that are kept.
    pub(super) fn report(&self) -> String {
        let about = seaworthy_failure::report::about(&self.scenario, &self.outcome, String::new(), None);
        let mut page = Vec::new();
        self.kept().page(&about, &mut page).expect("memory can be written");
        String::from_utf8(page).expect("a report is UTF-8")
    }

    /// Returns the kept records for views.
    pub(super) fn kept(&self) -> Records<'_> {
        self.kept.records()
    }

    /// Returns the run for comparisons.
    pub(super) fn side<'a>(&'a self, name: &'a str) -> Side<'a> {
        let length = usize::try_from(self.outcome.records).ok();
        let past = Some(&self.kept.past);
        Side { name, nodes: self.scenario.nodes, about: &[], lines: self.lines(), past, length }
    }

    /// Returns which records are not kept, in words, if any.
    pub(super) fn left_out(&self) -> Option<String> {
        self.kept.left_out()
    }

    /// Returns the numbers of the first and last record that are kept.
    pub(super) fn range(&self) -> RangeInclusive<u64> {
        let dropped = self.kept.past.last().number;
        dropped + 1..=dropped + self.lines().len() as u64
    }

    /// Returns the index of a record among those that are kept.
    pub(super) fn index_of(&self, record: u64) -> Option<usize> {
        let range = self.range();
        range.contains(&record).then(|| usize::try_from(record - range.start()).ok())?
    }

    /// Returns the number of events, at least one.
    #[must_use]
    pub fn count(&self) -> usize {
        self.events.len()
    }

    /// Returns the last event.
    #[must_use]
    pub fn last(&self) -> usize {
        self.events.len() - 1
    }

    /// Returns the number of kept records up to the end of an event.
    #[must_use]
    pub fn end(&self, event: usize) -> usize {
        self.events[event].end
    }

    /// Returns the number of records at which the simulator can be inspected after an event. Excludes the
    /// records that the last event writes when the run is over.
    pub(super) fn seen(&self, event: usize) -> u64 {
        self.events[event].seen
    }

    /// Returns the records of an event.
    #[must_use]
    pub fn records(&self, event: usize) -> &[(Stamp, Record)] {
        let RecordedEvent { begin, end, .. } = self.events[event];
        &self.lines()[begin..end]
    }

    /// Returns the record whose number names the event: the first one that is not just an order.
    #[must_use]
    pub fn head(&self, event: usize) -> Stamp {
        let records = self.records(event);
        let head = records.iter().find(|(_, record)| !is_order(record)).or_else(|| records.first());
        head.map_or(Stamp { number: 0, at: VirtualTime::ZERO }, |(stamp, _)| *stamp)
    }

    /// Returns the event that a record belongs to, or the nearest one that is kept.
    #[must_use]
    pub fn event_of(&self, record: u64) -> usize {
        let record = usize::try_from(record.saturating_sub(self.range().start() - 1)).unwrap_or(usize::MAX);
        self.events.partition_point(|event| event.end < record).min(self.last())
    }

    /// Returns the last event up to a time, or the first event if there is none.
    #[must_use]
    pub fn event_at(&self, at: VirtualTime) -> usize {
        let lines = self.lines().partition_point(|(stamp, _)| stamp.at <= at);
        self.events.partition_point(|event| event.end <= lines).saturating_sub(1)
    }

    /// Returns the state of all nodes after an event.
    #[must_use]
    pub fn picture(&self, event: usize) -> NodeStates {
        let end = self.events[event].end;
        let frame = end / self.frame_length;
        let mut picture = self.frames[frame].clone();
        picture.take(&self.lines()[frame * self.frame_length..end]);
        picture
    }

    /// Returns the step that was running after an event, and whether it was done.
    pub(super) fn under(&self, event: usize) -> (&ActiveStep, bool) {
        let RecordedEvent { under, is_done, .. } = self.events[event];
        (&self.active_steps[under], is_done)
    }

    /// Returns the violations that occur in an event.
    pub fn violations(&self, event: usize) -> impl Iterator<Item = &Violation> {
        // A violation may come after the last record, if a step failed.
        let is_kept = |record: u64| {
            self.index_of(record).is_some() || (record > self.outcome.records) && self.is_end_kept()
        };
        let is_here = move |record: u64| is_kept(record) && self.event_of(record) == event;
        self.outcome.violations.iter().filter(move |violation| is_here(violation.record))
    }

    /// Returns whether the last record of the run is kept.
    pub(super) fn is_end_kept(&self) -> bool {
        *self.range().end() >= self.outcome.records
    }

    /// Returns the name of a process.
    #[must_use]
    pub fn name(&self, process: ProcessId) -> String {
        named_processes(&[process], self.scenario.nodes)
    }
}

/// Returns whether a record is an order whose effect follows in the next records.
pub(super) fn is_order(record: &Record) -> bool {
    match record {
        Record::Captioned { kind, .. } => kind.is_bookkeeping(),
        Record::Injected { .. } => true,
        _ => false,
    }
}

/// Groups all records into events. An order belongs to the event that it causes, and the final records belong
/// to the last event. A program that wakes up and does nothing makes no event.
fn whole(events: Vec<RecordedEvent>, lines: &[(Stamp, Record)], nodes: u16) -> Vec<RecordedEvent> {
    let mut all: Vec<RecordedEvent> = Vec::with_capacity(events.len());
    let mut begin = 0;
    let mut events = events.into_iter().peekable();
    while let Some(mut event) = events.next() {
        event.end = event.end.min(lines.len());
        let records = &lines[begin..event.end];

        // A step releases a message that arrives at the same time.
        let is_heard = events.peek().is_some_and(|next| next.at == event.at);
        let is_order =
            |record: &Record| is_order(record) || is_heard && matches!(record, Record::Released { .. });
        if records.is_empty() || event.end < lines.len() && records.iter().all(|(_, record)| is_order(record))
        {
            continue;
        }

        let is_idle = |record: &Record| match record {
            Record::TimerFired { process, timer } | Record::TimerSet { process, timer, .. } => {
                *timer == WAKE && process.0 < nodes
            }
            _ => false,
        };
        event.begin = core::mem::replace(&mut begin, event.end);
        // A step or a violation can come right after the last one.
        if event.is_done || events.peek().is_none() || !records.iter().all(|(_, record)| is_idle(record)) {
            all.push(event);
        }
    }

    match all.last_mut() {
        Some(last) => last.end = lines.len(),
        None => all.push(RecordedEvent {
            begin: 0,
            end: lines.len(),
            seen: 0,
            at: VirtualTime::ZERO,
            under: 0,
            is_done: false,
        }),
    }
    all
}
