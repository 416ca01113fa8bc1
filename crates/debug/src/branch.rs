//! What-if branches: the same run up to an event, with one change from there on.
//!
//! A branch is an ordinary scenario. A pin that names a message loses or delays it, so that no other random
//! draw changes. If a step delivered the message, the branch leaves that step out. Other changes become steps
//! at their time. The saved file therefore shows the change in one line, and reproduces the branch exactly.

use super::edit;
use super::recording::{ActiveStep, Part, RECORDS_MAX, Recording};
use seaworthy_record::record::Record;
use seaworthy_record::violation::{Property, Violation};
use seaworthy_runner::build::clients::Clients;
use seaworthy_scenario::{Expect, Family, Fate, MessageKind, MessagePin, Pin, Scenario, Seed, Step};
use sim_core::{Fault, MessageId, Span, VirtualTime};

/// The most steps that a branch leaves out because they are no longer possible.
const LEFT_OUT_MAX: usize = 500;

/// A what-if run that was made from a recorded run.
pub struct Branch {
    /// The recorded run.
    pub tape: Recording,
    /// The steps that were no longer possible and were left out.
    pub left_out: Vec<SkippedStep>,
}

/// A step that was no longer possible.
pub struct SkippedStep {
    /// When the step was due.
    pub at: VirtualTime,
    /// The step as JSON.
    pub step: String,
    /// Why the step was not possible.
    pub why: String,
}

/// The first event in each of two runs that the other run does not have.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FirstDifference {
    /// The event in the first run.
    pub one: usize,
    /// The event in the second run.
    pub other: usize,
    /// The first record that differs in each run, as an index among those that are kept; `None` if the run
    /// has ended.
    pub records: [Option<usize>; 2],
}

impl Recording {
    /// Returns the message that a record is about.
    #[must_use]
    pub fn message(&self, record: u64) -> Option<MessageId> {
        message_of(&self.lines()[self.index_of(record)?].1)
    }

    /// Returns the event that delivers or drops a message, or `None` if it is in flight at the end.
    #[must_use]
    pub fn end_of(&self, message: &MessageId) -> Option<usize> {
        let ends = |record: &Record| match record {
            Record::Delivered { id, .. } | Record::Dropped { id, .. } => id == message,
            _ => false,
        };
        let (stamp, _) = self.lines().iter().find(|(_, record)| ends(record))?;
        Some(self.event_of(stamp.number))
    }

    /// Runs the scenario again without this message.
    ///
    /// # Errors
    ///
    /// If the loss would change nothing, or a scenario cannot express it.
    pub fn lose(&self, message: &MessageId) -> Result<Branch, String> {
        let is_held =
            self.lines().iter().any(|(_, record)| matches!(record, Record::Held { id } if id == message));
        if !is_held {
            return self.pinned(message, Fate::Drop);
        }

        let event = self
            .end_of(message)
            .ok_or("the message is held and never delivered: without it nothing changes")?;
        let (under, _) = self.under(event);
        let mut is_alone = false;
        let steps = edit::at(&self.scenario.steps, &under.place, &mut |step| {
            is_alone = matches!(step, Step::DeliverOne(_));
            Vec::new()
        });

        match steps {
            Some(steps) if is_alone => self.branch(Scenario { steps, ..self.scenario.clone() }),
            _ => Err("the message is held and released together with others: expected one that the \
                      network or `deliver_one` delivers"
                .to_string()),
        }
    }

    /// Runs the scenario again with another latency for this message.
    ///
    /// # Errors
    ///
    /// If a scenario cannot express the delay.
    pub fn delay(&self, message: &MessageId, latency: Span) -> Result<Branch, String> {
        if self.lines().iter().any(|(_, record)| matches!(record, Record::Held { id } if id == message)) {
            return Err(
                "a step holds and delivers the message, so the network cannot delay it: expected `lose`"
                    .into(),
            );
        }
        self.pinned(message, Fate::Latency(latency))
    }

    fn pinned(&self, message: &MessageId, fate: Fate) -> Result<Branch, String> {
        let clients = Clients::of(&self.scenario);
        let kind =
            MessageKind::from_index(message.kind).ok_or("scenarios have no name for this kind of message")?;
        let mut scenario = self.scenario.clone();
        scenario.pins.push(Pin::Message(MessagePin {
            from: clients.name(message.from),
            to: clients.name(message.to),
            kind,
            term: Some(message.epoch),
            nth: Some(message.ordinal),
            count: None,
            fate,
            with_entries: false,
        }));
        self.branch(scenario)
    }

    /// Runs the scenario again with extra steps after an event. Everything else that is due at that time
    /// happens first.
    ///
    /// # Errors
    ///
    /// If the steps are not possible there.
    pub fn with(&self, event: usize, done: &[Step]) -> Result<Branch, String> {
        let (under, is_done) = self.under(event);
        let steps = if is_over(under) {
            let last = self.head(self.last_step()).number;
            return Err(format!(
                "all steps are done here, and the liveness check has begun: expected an earlier event (`goto \
                 {last}`)"
            ));
        } else if under.place.is_empty() {
            Some([done, &self.scenario.steps].concat())
        } else {
            let now = self.lines()[self.end(event) - 1].0.at;
            let mut is_in_chain = false;
            let steps = edit::at(&self.scenario.steps, &under.place, &mut |step| {
                is_in_chain = !is_done && matches!(step, Step::Provoke(_));
                if is_done {
                    [core::slice::from_ref(step), done].concat()
                } else {
                    edit::parted(step, under, now, done)
                }
            });
            if is_in_chain {
                return Err("no step can be added in the middle of `provoke`: debug the minimal \
                            reproduction from `shrink`, in which each fault is a step"
                    .to_string());
            }
            steps
        };

        let steps = steps.ok_or("the current step is not in the scenario")?;
        self.branch(Scenario { steps, ..self.scenario.clone() })
    }

    /// Returns the last event before all steps are done.
    fn last_step(&self) -> usize {
        (0..self.count()).take_while(|event| !is_over(self.under(*event).0)).last().unwrap_or(0)
    }

    /// Runs a changed scenario. Leaves out steps that are no longer possible, such as the delivery of a
    /// message that is no longer sent.
    fn branch(&self, scenario: Scenario) -> Result<Branch, String> {
        let mut scenario = scenario.derived();
        // The positions in the file are left out: the user typed a command.
        let problems: Vec<String> = scenario.findings().into_iter().map(|finding| finding.message).collect();
        if !problems.is_empty() {
            return Err(problems.join("; ").replace('\n', " "));
        }

        let mut left_out = Vec::new();
        let mut records = 0;
        loop {
            // Both runs keep the same part, so that they can be compared.
            let part = Part::Since(*self.range().start());
            let recording = Self::part_of(scenario.clone(), self.seed, self.limits, part, RECORDS_MAX);
            let recording = recording.and_then(Self::with_verdict).map_err(|error| error.to_string())?;
            records += recording.lines().len();

            let may_go_on = left_out.len() < LEFT_OUT_MAX && records < RECORDS_MAX;
            // Stop if the original violation occurs again: leaving out more steps could hide it.
            let signature = |recording: &Self| recording.outcome.violation().map(Violation::signature);
            let may_go_on = may_go_on && signature(&recording) != signature(self);
            match recording.without_impossible(&mut left_out) {
                Some(steps) if may_go_on => scenario.steps = steps,
                _ => return Ok(Branch { tape: recording, left_out }),
            }
        }
    }

    /// Returns the steps without the impossible one, if the run ended there.
    fn without_impossible(&self, left_out: &mut Vec<SkippedStep>) -> Option<Vec<Step>> {
        let violation = self.outcome.violation().filter(|found| found.property == Property::Expectation)?;
        let under = self.active_steps.last().filter(|under| under.ended.is_none() && !under.is_ending)?;
        let mut skipped = None;
        let steps = edit::at(&self.scenario.steps, &under.place, &mut |step| {
            // Keep steps that check the cluster: the branch must pass the same checks.
            let is_asked = step.family() == Family::Flow
                || matches!(
                    step,
                    Step::AwaitClients(_) | Step::AwaitService(_) | Step::Call(_) | Step::Elect(_)
                );
            if is_asked {
                return vec![step.clone()];
            }
            let step = serde_json::to_string(step).unwrap_or_default();
            let why = violation.what_without_step().to_string();
            skipped = Some(SkippedStep { at: violation.at, step, why });
            Vec::new()
        })?;
        left_out.push(skipped?);
        Some(steps)
    }

    /// Returns where this run differs from another one, or `None` if the same happens in both.
    #[must_use]
    pub fn parting(&self, other: &Self) -> Option<FirstDifference> {
        // Marks of steps and directives are not events of the cluster.
        let happened = |recording: &Self| {
            let is_said = |index: &usize| {
                matches!(
                    recording.lines()[*index].1,
                    Record::Marked { .. } | Record::Captioned { .. } | Record::Declared { .. }
                )
            };
            (0..recording.lines().len()).filter(|index| !is_said(index)).collect::<Vec<_>>()
        };
        let ones = happened(self);
        let others = happened(other);

        let is_same = |(one, two): &(&usize, &usize)| {
            let (one, left) = &self.lines()[**one];
            let (two, right) = &other.lines()[**two];
            one.at == two.at && left == right
        };
        let common = ones.iter().zip(&others).take_while(is_same).count();
        if common == ones.len() && common == others.len() {
            return None;
        }

        let event = |recording: &Self, indexes: &[usize]| {
            indexes.get(common).map_or_else(
                || recording.last(),
                |index| recording.event_of(recording.lines()[*index].0.number),
            )
        };

        // The delivery of a held message says more than the order for it.
        let record = |recording: &Self, indexes: &[usize]| {
            let is_order = |index: &usize| match &recording.lines()[*index].1 {
                Record::Injected { fault } => {
                    matches!(fault, Fault::DeliverOne { .. } | Fault::DeliverThis { .. })
                }
                record => matches!(record, Record::Released { .. }),
            };
            indexes[common..].iter().copied().find(|index| !is_order(index))
        };

        let records = [record(self, &ones), record(other, &others)];
        Some(FirstDifference { one: event(self, &ones), other: event(other, &others), records })
    }

    /// Returns the run as a scenario that expects what happened in it.
    #[must_use]
    pub fn saved(&self) -> Scenario {
        let expect = self.outcome.violation().map_or(Expect::Pass, |found| Expect::Violation(found.property));
        let mut scenario = Scenario { expect, seed: Seed(self.seed), ..self.scenario.clone() };
        // With a limit of its own, a run that has ended as a flood would go on.
        if self.outcome.lacks_verdict() {
            scenario.events_max = seaworthy_runner::Limits::chosen_by(&self.scenario);
        } else if seaworthy_runner::Limits::of(&scenario) != self.limits {
            scenario.events_max = Some(self.limits.events_max);
        }
        scenario
    }
}

/// Returns whether all steps are done and the liveness check has begun.
fn is_over(under: &ActiveStep) -> bool {
    under.is_ending || under.place.first().is_some_and(|index| index == "end")
}

/// Returns the message that a record is about.
pub(super) fn message_of(record: &Record) -> Option<MessageId> {
    match record {
        Record::Sent { id, .. }
        | Record::Delivered { id, .. }
        | Record::Dropped { id, .. }
        | Record::Duplicated { id }
        | Record::Held { id }
        | Record::Released { id } => Some(*id),
        _ => None,
    }
}
