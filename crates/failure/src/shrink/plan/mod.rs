//! The scenario that is being shrunk, as events with times, in one of three forms.
//!
//! The forms differ in what is left to the seed. [`Form::ByHand`] leaves nothing, so one event can go while
//! all others stay. [`Form::Timed`] leaves the messages and timers. [`Form::Written`] keeps the steps of the
//! file, with their waits and conditions. Shrinking uses the first form that still fails in the same way.

mod stalls;

pub(super) use stalls::RecordedStall;

use seaworthy_fuzz::Timeline;
use seaworthy_record::record::{Frame, MessageFacts, Note, ProgramNote, Record};
use seaworthy_record::violation::{Property, Violation};
use seaworthy_runner::adapter::{ELECTION, HEARTBEAT};
use seaworthy_runner::build::abilities;
use seaworthy_runner::build::clients::Clients;
use seaworthy_runner::{Done, How};
use seaworthy_scenario::{
    Answer, ClientSet, DeliverOne, End, Expect, Family, Held, Hold, LieAboutFsync, MessageKind,
    NetworkOptions, Nodes, ReadAnswer, SPAN_MAX, Scenario, Step, Target, Tick, TimerKind,
};
use sim_core::order::sort_by_key;
use sim_core::{Fault, Interest, MessageId, Observer, RandomStream, RecordKind, Span, Stamp, VirtualTime};
use std::collections::BTreeMap;

/// The form of a plan.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Form {
    /// Every delivery and timer is a step. No other message arrives. Timers that a node owns run freely.
    ByHand,
    /// Messages and timers depend on the seed. Steps have times and name nodes by number.
    Timed,
    /// The steps are those of the file.
    Written,
}

/// A step and when it is due.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct TimedStep {
    pub(super) at: Span,
    pub(super) step: Step,
}

impl TimedStep {
    /// Returns whether the step does more than pass time.
    pub(super) const fn is_action(&self) -> bool {
        !matches!(self.step, Step::Sleep(_))
    }
}

/// A candidate scenario.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Plan {
    pub(super) form: Form,
    /// Everything except the steps.
    pub(super) header: Scenario,
    pub(super) events: Vec<TimedStep>,
    /// When the run ends.
    pub(super) over: Span,
}

impl Plan {
    /// Returns the plan as a scenario.
    pub(super) fn scenario(&self) -> Scenario {
        let mut scenario = self.header.clone();
        if self.form == Form::Written {
            scenario.steps = self.events.iter().map(|event| event.step.clone()).collect();
            return scenario;
        }

        let mut timeline = Timeline::default();
        if self.form == Form::ByHand {
            let links = Held::Of(Target::All);
            timeline.at(Span::ZERO, Step::Hold(Hold { links, capture: false }));
            if !abilities(&scenario).owns_timers {
                timeline.at(Span::ZERO, Step::HoldTimers(Nodes { nodes: Target::All }));
            }
        }

        for event in &self.events {
            timeline.at(event.at, event.step.clone());
        }
        scenario.steps = timeline.steps(self.over);
        scenario
    }

    /// Returns the plan with the steps that really ran, up to the violation.
    pub(super) fn as_done(&self, done: Vec<Done>, broke: Stamp, ending: Option<Stamp>) -> Self {
        if self.form == Form::Written {
            return self.clone();
        }
        // The liveness check adds its own steps.
        let last = ending.map_or(broke.number, |ending| ending.number.min(broke.number));
        let prepares = |step: &Step| self.form == Form::ByHand && is_set_up(step);
        let done = done.into_iter().filter(|done| done.how != How::Skipped && done.after.number < last);
        let events = done
            .filter(|done| !prepares(&done.step))
            .map(|done| TimedStep { at: since_begin(done.after.at), step: done.step })
            .collect();
        Self { events, over: self.over_at(broke.at), ..self.clone() }
    }

    /// Keeps each event with a probability of `quarters` in four.
    pub(super) fn keep_quarters(&mut self, quarters: u64, draws: &mut RandomStream) {
        for event in core::mem::take(&mut self.events) {
            if draws.below(4) < quarters {
                self.events.push(event);
            }
        }
    }

    /// Returns the number of steps that do more than pass time.
    pub(super) fn actions(&self) -> usize {
        self.events.iter().filter(|event| event.is_action()).count()
    }

    /// Returns whether steps contain other steps. These are removed together, not one by one.
    pub(super) fn has_blocks(&self) -> bool {
        self.events.iter().any(|event| event.step.blocks().iter().any(|steps| !steps.is_empty()))
    }

    /// A plan with a liveness check keeps its end. Others end with the violation.
    fn over_at(&self, broke: VirtualTime) -> Span {
        match self.header.end {
            End::Live(_) => self.over,
            End::Stop(_) => since_begin(broke),
        }
    }
}

/// The time that a reproduction runs on after a wrong step. It allows for a write.
const TIME_TO_EXPLAIN: Span = Span::from_millis(5);

/// Returns the last record that a reproduction needs, and the time at which it may end.
pub(super) fn cut_after(violation: &Violation) -> Stamp {
    // A step counts as wrong only once the node has had time to explain it.
    let rest = if violation.property == Property::Conformance { TIME_TO_EXPLAIN } else { Span::ZERO };
    Stamp { number: violation.record, at: violation.at.after(rest) }
}

/// Returns whether a step only prepares a plan in which every delivery is a step.
pub(crate) const fn is_set_up(step: &Step) -> bool {
    matches!(step, Step::Hold(_) | Step::HoldTimers(_))
}

pub(super) const fn since_begin(at: VirtualTime) -> Span {
    Span::from_nanos(at.nanos())
}

/// Returns twice the time since the beginning, or the maximum.
pub(super) fn twice(at: VirtualTime) -> Span {
    Span::from_nanos(at.nanos().saturating_mul(2)).min(SPAN_MAX)
}

/// Records deliveries, Raft timers, faults and stalls.
#[derive(Debug, Default)]
pub(super) struct Recorder {
    seen: Vec<(u64, RecordedEvent)>,
    /// Deliveries and timers that were counted but not kept.
    beyond: Counts,
    /// The number of the first record that was not kept.
    cut_at: Option<u64>,
    /// Whether to look for stalls. Notes are most of the records of other nodes.
    can_stall: bool,
    /// The lines and functions that the file sites of the scenario name, and that no operation has had yet.
    site_names: Vec<String>,
    /// A frame for each of the others.
    pub(super) site_frames: Vec<Frame>,
    pub(super) stalls: Vec<RecordedStall>,
}

/// The deliveries and Raft timers of a run, or of a part of it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Counts {
    pub(super) deliveries: u64,
    pub(super) timers: u64,
}

/// The most events that are kept, to bound memory. Longer runs are never written out.
const SEEN_MAX: usize = 400_000;

#[derive(Clone, Debug)]
struct RecordedEvent {
    at: VirtualTime,
    what: RecordedKind,
}

#[derive(Clone, Debug)]
enum RecordedKind {
    Message(MessageId),
    Timer(u16, TimerKind),
    Fault(Box<Fault>),
}

impl Observer<MessageFacts, Note> for Recorder {
    fn interest(&self) -> Interest {
        let kinds = [RecordKind::Delivered, RecordKind::TimerFired, RecordKind::Injected, RecordKind::Noted];
        Interest::of(if self.can_stall { &kinds } else { &kinds[..3] })
    }

    fn observe(&mut self, stamp: Stamp, record: &Record) {
        let what = match record {
            Record::Delivered { id, .. } => RecordedKind::Message(*id),
            Record::TimerFired { process, timer } if *timer == ELECTION => {
                RecordedKind::Timer(process.0, TimerKind::Election)
            }
            Record::TimerFired { process, timer } if *timer == HEARTBEAT => {
                RecordedKind::Timer(process.0, TimerKind::Heartbeat)
            }
            Record::Injected { fault } => RecordedKind::Fault(Box::new(fault.clone())),
            Record::Noted { process, note: Note::Program(note) } => {
                if let ProgramNote::Stalled(stall) = &**note {
                    self.stalls.push(RecordedStall { stamp, node: process.0, stall: stall.clone() });
                }
                if let ProgramNote::File(operation) = &**note
                    && let Some(frame) = &operation.at
                    && self.site_names.iter().any(|name| frame.is(name))
                {
                    self.site_names.retain(|name| !frame.is(name));
                    self.site_frames.push(frame.clone());
                }
                return;
            }
            _ => return,
        };

        if self.seen.len() < SEEN_MAX {
            self.seen.push((stamp.number, RecordedEvent { at: stamp.at, what }));
        } else {
            self.cut_at.get_or_insert(stamp.number);
            self.beyond.deliveries += u64::from(matches!(what, RecordedKind::Message(_)));
            self.beyond.timers += u64::from(matches!(what, RecordedKind::Timer(..)));
        }
    }
}

/// What is known about a failed run.
#[derive(Clone, Copy, Debug)]
pub(super) struct FailedRun<'a> {
    pub(super) done: &'a [Done],
    pub(super) recorder: &'a Recorder,
    pub(super) property: Property,
    pub(super) broke: Stamp,
    /// When the liveness check began.
    pub(super) ending: Option<Stamp>,
}

impl FailedRun<'_> {
    /// Returns whether the run is too long to be written out. Events of the liveness check do not matter.
    pub(super) fn is_cut(&self) -> bool {
        let asked = if self.property.needs_live_end() { self.ending } else { None };
        self.recorder.is_cut(asked.unwrap_or(self.broke).number)
    }
}

/// Writes a run out up to the violation, with every delivery and timer as a step. This already includes the
/// effects of the file's network settings and network faults.
pub(super) fn by_hand(scenario: &Scenario, failed: &FailedRun<'_>) -> Plan {
    let FailedRun { done, recorder, property, broke, ending } = *failed;
    let header = header_by_hand(scenario, property);
    // A liveness check runs again in the candidate: write out only what came before it.
    let (broke, ending) = match (&header.end, ending) {
        (End::Live(_), Some(ending)) => (ending, None),
        _ => (broke, ending),
    };

    let mut last_copy: BTreeMap<MessageId, u64> = BTreeMap::new();
    for (number, seen) in &recorder.seen {
        if let RecordedKind::Message(id) = &seen.what {
            last_copy.insert(id.original(), *number);
        }
    }

    let clients = Clients::of(scenario);
    let mut events: Vec<(u64, TimedStep)> = Vec::new();
    for done in done.iter().filter(|done| done.how != How::Skipped && done.after.number < broke.number) {
        if let Some(step) = without_messages(&done.step) {
            events.push((done.after.number, TimedStep { at: since_begin(done.after.at), step }));
        }
    }

    let ends = ending.map_or(u64::MAX, |ending| ending.number);
    if scenario.workload.is_some()
        && let Some(ending) = ending
    {
        let stop = Step::StopClients(ClientSet { clients: None });
        events.push((ending.number, TimedStep { at: since_begin(ending.at), step: stop }));
    }

    for (number, seen) in recorder.seen.iter().filter(|(number, _)| *number <= broke.number) {
        let at = since_begin(seen.at);
        let step = match &seen.what {
            // Faults before the end come from steps that are already included.
            RecordedKind::Fault(fault) if *number > ends => {
                let heals = healing(fault, scenario.nodes);
                events.extend(heals.into_iter().map(|step| (number - 1, TimedStep { at, step })));
                continue;
            }
            RecordedKind::Fault(_) => continue,
            RecordedKind::Message(id) => {
                let copy = last_copy.get(&id.original()) != Some(number);
                Step::DeliverOne(DeliverOne { copy, ..delivery_of(&clients, id) })
            }
            RecordedKind::Timer(node, timer) => {
                Step::Tick(Tick { nodes: Target::Node(*node), timer: *timer })
            }
        };
        // An event writes its first record when it begins, so it comes before steps that follow that record.
        events.push((number - 1, TimedStep { at, step }));
    }

    sort_by_key(&mut events, |(number, _)| *number);
    let mut events = events.into_iter().map(|(_, event)| event).collect();
    stalls::write_out(&mut events, &recorder.stalls, broke.number, ending);
    Plan { form: Form::ByHand, header, events, over: since_begin(broke.at) }
}

/// Returns the delivery step of a message, with its full identity.
pub(super) fn delivery_of(clients: &Clients, id: &MessageId) -> DeliverOne {
    let kind = MessageKind::from_index(id.kind);
    let one = DeliverOne::of(clients.name(id.from), clients.name(id.to), kind);
    DeliverOne { term: Some(id.epoch), nth: Some(id.ordinal), ..one }
}

/// Returns the settings for a scenario whose deliveries and timers are steps. A liveness check keeps the
/// network of the file.
pub(super) fn header_by_hand(scenario: &Scenario, property: Property) -> Scenario {
    let steps = Vec::new();
    let pins = Vec::new();
    let expect = Expect::Pass;
    let header = Scenario { steps, pins, expect, check_steps: false, ..scenario.clone() };
    match header.end {
        End::Live(_) if property.needs_live_end() => header,
        _ => Scenario { network: NetworkOptions::default(), end: over(), ..header },
    }
}

/// Returns an end without a liveness check.
pub(super) fn over() -> End {
    End::Stop("everything that matters has happened".to_string())
}

/// Returns the steps for a fault at the end of a run. Steps cannot heal clients.
fn healing(fault: &Fault, nodes: u16) -> Vec<Step> {
    match fault {
        Fault::Restart { process }
        | Fault::Resume { process }
        | Fault::Crash { process }
        | Fault::SetDisk { process, .. }
        | Fault::SetClock { process, .. }
            if process.0 >= nodes =>
        {
            Vec::new()
        }

        Fault::HealDisk { process } => {
            let nodes = || Nodes { nodes: Target::Node(process.0) };
            let honest = LieAboutFsync { nodes: Target::Node(process.0), on: false };
            let heals = [Step::FreeDisk(nodes()), Step::LieAboutFsync(honest), Step::Disarm(nodes())];
            heals.into_iter().chain([Step::ReleaseWrites(nodes())]).collect()
        }

        Fault::Restart { .. }
        | Fault::Resume { .. }
        | Fault::Crash { .. }
        | Fault::SetDisk { .. }
        | Fault::SetClock { .. } => seaworthy_fuzz::step_of(fault).into_iter().collect(),
        _ => Vec::new(),
    }
}

/// Returns the plan whose steps have times, while the seed decides the rest.
pub(super) fn timed(scenario: &Scenario, failed: &FailedRun<'_>) -> Plan {
    let FailedRun { done, broke, ending, .. } = *failed;
    let mut header = Scenario { steps: Vec::new(), ..scenario.clone() };
    // A run that did not reach its end does not need the liveness check.
    if ending.is_none() && failed.property != Property::Convergence {
        header.end = over();
    }
    let over = since_begin(ending.map_or(broke.at, |ending| ending.at));
    let plan = Plan { form: Form::Timed, header, events: Vec::new(), over };
    let done = done.iter().map(|done| Done { step: without_expectations(done.step.clone()), ..done.clone() });
    let mut plan = plan.as_done(done.collect(), broke, ending);
    stalls::write_out(&mut plan.events, &failed.recorder.stalls, broke.number, None);
    plan
}

/// Returns the plan with the steps of the file.
pub(super) fn written(scenario: &Scenario) -> Plan {
    let header = Scenario { steps: Vec::new(), ..scenario.clone() };
    let events = scenario.steps.iter().map(|step| TimedStep { at: Span::ZERO, step: step.clone() }).collect();
    Plan { form: Form::Written, header, events, over: Span::ZERO }
}

/// Returns what remains of a step when all deliveries and timers are steps.
fn without_messages(step: &Step) -> Option<Step> {
    let is_in_them = matches!(step.family(), Family::Links | Family::Messages)
        || matches!(step, Step::HoldTimers(_) | Step::ReleaseTimers(_) | Step::Tick(_));
    (!is_in_them).then(|| without_expectations(step.clone()))
}

/// Returns the step without its waits, expectations and names, which are not the failure.
fn without_expectations(mut step: Step) -> Step {
    match &mut step {
        Step::Propose(propose) => {
            propose.expect = Answer::Any;
            propose.bind = None;
        }
        Step::Change(change) => change.expect = Answer::Any,
        Step::LeaveJoint(leave) => leave.expect = Answer::Any,
        Step::Transfer(transfer) => transfer.expect = Answer::Any,

        Step::Read(read) => {
            read.expect = ReadAnswer::Any;
            read.at_least_index = None;
            read.bind = None;
            // Deliveries are steps of their own, so this step must not wait for them.
            read.within = Span::ZERO;
        }
        Step::Call(call) => {
            call.expect = None;
            call.wait = false;
            call.bind = None;
        }
        _ => {}
    }
    step
}

impl Recorder {
    pub(super) fn of(scenario: &Scenario) -> Self {
        let mut recorder = Self { can_stall: abilities(scenario).can_stall, ..Self::default() };
        recorder.add_sites(&scenario.steps);
        recorder
    }

    fn add_sites(&mut self, steps: &[Step]) {
        for step in steps {
            self.site_names.extend(step.site().and_then(|site| site.at.clone()));
            step.for_each_block(|steps| self.add_sites(steps));
        }
    }

    /// Counts the deliveries and timers up to a record.
    pub(super) fn counts(&self, last: u64) -> Counts {
        let until = || self.seen.iter().filter(move |(number, _)| *number <= last);
        let count = |is: fn(&RecordedKind) -> bool| until().filter(|(_, seen)| is(&seen.what)).count() as u64;
        let deliveries = count(|what| matches!(what, RecordedKind::Message(_)));
        let timers = count(|what| matches!(what, RecordedKind::Timer(..)));
        if self.is_cut(last) {
            Counts { deliveries: deliveries + self.beyond.deliveries, timers: timers + self.beyond.timers }
        } else {
            Counts { deliveries, timers }
        }
    }

    /// Returns whether events up to this record were not kept.
    pub(super) fn is_cut(&self, last: u64) -> bool {
        self.cut_at.is_some_and(|number| number <= last)
    }
}

#[cfg(test)]
mod tests {
    use super::{Counts, Recorder, SEEN_MAX};
    use seaworthy_record::record::Record;
    use seaworthy_runner::adapter::ELECTION;
    use sim_core::{Observer, ProcessId, Stamp, VirtualTime};

    /// A run can be written out if everything up to the violation was kept.
    #[test]
    fn a_recorder_knows_where_it_stopped_keeping_events() {
        let mut recorder = Recorder::default();
        let last = SEEN_MAX as u64 + 5;
        for number in 1..=last {
            let record = Record::TimerFired { process: ProcessId(0), timer: ELECTION };
            recorder.observe(Stamp { number, at: VirtualTime::from_nanos(number) }, &record);
        }
        assert!(!recorder.is_cut(SEEN_MAX as u64) && recorder.is_cut(SEEN_MAX as u64 + 1));
        assert_eq!(recorder.counts(7), Counts { deliveries: 0, timers: 7 });
        assert_eq!(recorder.counts(last), Counts { deliveries: 0, timers: last });
    }
}
