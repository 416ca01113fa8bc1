//! Sums up what each step of the file has done, over all of its rounds.

use super::{IdleReason, IdleStep, Trigger};
use seaworthy_checker::record::{MessageFacts, Note, Record, StepRefusal, StepResult};
use seaworthy_scenario::{Drawn, Scenario, Step};
use sim_core::{Interest, Observer, ProcessId, RecordKind, Stamp, VirtualTime};
use std::collections::{BTreeMap, BTreeSet};

/// What a step of the file has done so far.
#[derive(Clone, Debug)]
struct Progress {
    verb: &'static str,
    /// Whether it has done something in any round.
    is_done: bool,
    /// The first reason why a round or a part did nothing. It counts unless the step is done.
    doubt: Option<IdleReason>,
    /// The first request that no node took. It counts even if other requests were taken.
    refusal: Option<IdleReason>,
}

/// The number of waiting triggers from which the requests of further rounds share one origin.
const SEPARATE_MAX: usize = 256;

/// What a trigger settles when it fires: one round of a request, or all rounds of another step.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Origin {
    path: String,
    round: Option<u64>,
}

/// The step that is being executed.
#[derive(Clone, Debug)]
struct CurrentStep {
    path: String,
    verb: &'static str,
    /// Whether it undoes a fault by setting a limit, which need not be reached.
    is_repair: bool,
    has_trigger: bool,
    /// Whether a node has answered as the step demands.
    is_as_expected: bool,
}

/// Tracks which steps have done nothing. The default tracks none.
#[derive(Clone, Debug, Default)]
pub struct IdleTracker {
    interest: Option<Interest>,
    /// By their paths in the file.
    steps: BTreeMap<String, Progress>,
    current: Option<CurrentStep>,
    /// The triggers that can still fire, each with its origin.
    waiting: Vec<(Origin, Trigger)>,
    /// The number of steps that have begun.
    rounds: u64,
    /// The commands of `not_committed` that no step has proposed yet.
    pub(crate) unproposed: BTreeSet<String>,
}

impl IdleTracker {
    /// Creates a tracker for the steps of a scenario, or with `is_open` for any steps.
    pub(crate) fn new(scenario: &Scenario, is_open: bool) -> Self {
        use RecordKind::{Crashed, Dropped, Injected, Noted, OperationFailed, Resumed};

        // No user has asked for a certain step of a drawn scenario.
        if scenario.attachments.get::<Drawn>().is_some() {
            return Self::default();
        }

        let mut interest = Interest::of(&[Crashed, Dropped, Injected, Noted, OperationFailed, Resumed]);
        if is_open || scenario.has_step(&|step| matches!(step, Step::Pin(_) | Step::Redirect(_))) {
            interest = interest.union(Interest::of(&[RecordKind::Sent, RecordKind::TimerSet]));
        }

        let mut unproposed = BTreeSet::new();
        super::written::denied_commands(&scenario.steps, &mut unproposed);
        for command in scenario.initial.values().flat_map(|state| &state.log).flat_map(|entry| &entry.command)
        {
            unproposed.remove(command);
        }
        Self { interest: Some(interest), unproposed, ..Self::default() }
    }

    pub(crate) const fn is_on(&self) -> bool {
        self.interest.is_some()
    }

    fn progress(&mut self, path: String, verb: &'static str) -> &mut Progress {
        self.steps.entry(path).or_insert(Progress { verb, is_done: false, doubt: None, refusal: None })
    }

    /// Adds a round of a step, and why it did nothing if it did.
    pub(crate) fn add(&mut self, path: String, verb: &'static str, reason: Option<IdleReason>) {
        if !self.is_on() {
            return;
        }

        let progress = self.progress(path, verb);
        match reason {
            None => progress.is_done = true,
            Some(reason @ (IdleReason::Refused { .. } | IdleReason::NotServed | IdleReason::Unfinished)) => {
                progress.refusal.get_or_insert(reason);
            }
            Some(reason) => {
                progress.doubt.get_or_insert(reason);
            }
        }
    }

    pub(crate) fn begin_step(&mut self, path: String, step: &Step) {
        let verb = step.verb();
        let is_repair = matches!(step, Step::FreeDisk(_));
        self.progress(path.clone(), verb);
        self.rounds += 1;
        self.current = Some(CurrentStep { path, verb, is_repair, has_trigger: false, is_as_expected: false });
    }

    /// Ends the current step. One that fails the run has no result.
    pub(crate) fn end_step(&mut self, result: Option<StepResult>) {
        let Some((step, result)) = self.current.take().zip(result) else { return };
        if step.is_as_expected {
            // One node has taken the request, so the others may refuse it.
            self.waiting.retain(|(origin, _)| origin.round != Some(self.rounds));
        }

        let reason = match result {
            _ if step.is_as_expected => None,
            StepResult::Done if step.has_trigger => return,
            StepResult::Done => None,
            StepResult::NoEffect => Some(IdleReason::NoEffect),
            StepResult::Unfinished => Some(IdleReason::Unfinished),
            StepResult::Refused { node, why } => Some(IdleReason::Refused { node, why }),
        };
        self.add(step.path, step.verb, reason);
    }

    /// Counts the current step as done, because a node has answered as it demands.
    pub(crate) fn meet_expectation(&mut self) {
        if let Some(step) = &mut self.current {
            step.is_as_expected = true;
        }
    }

    /// Adds a request of the current step that no node has taken.
    pub(crate) fn refuse(&mut self, node: ProcessId, why: StepRefusal) {
        if let Some(step) = &self.current {
            self.add(step.path.clone(), step.verb, Some(IdleReason::Refused { node, why }));
        }
    }

    /// Counts the current step as done only once this trigger, or another of its own, fires.
    pub(crate) fn wait_for(&mut self, trigger: Trigger) {
        let Some(step) = self.current.as_mut().filter(|step| !step.is_repair) else { return };
        step.has_trigger = true;

        // Rounds and commands repeat their triggers. The first effect settles a step, but any round can be
        // refused.
        let is_request = trigger.asked_node().is_some();
        let round = (is_request && self.waiting.len() < SEPARATE_MAX).then_some(self.rounds);
        let entry = (Origin { path: step.path.clone(), round }, trigger);
        if (is_request || !self.steps[&step.path].is_done) && !self.waiting.contains(&entry) {
            self.waiting.push(entry);
        }
    }

    pub(super) fn position(&self, matches: impl Fn(&Trigger) -> bool) -> Option<usize> {
        self.waiting.iter().position(|(_, trigger)| matches(trigger))
    }

    pub(super) fn fire(&mut self, index: usize) {
        let (origin, _) = self.waiting.remove(index);
        self.waiting.retain(|(other, _)| *other != origin);
        self.steps.get_mut(&origin.path).expect("a trigger has a step").is_done = true;
    }

    /// Gives up the triggers that match. Requests among them have failed for the reason `why`.
    fn give_up(&mut self, matches: impl Fn(&Trigger) -> bool, why: StepRefusal) {
        while let Some(index) = self.position(&matches) {
            let (origin, trigger) = self.waiting.remove(index);
            let reason = match trigger.asked_node() {
                // Another node may still take the request.
                Some(_) if self.waiting.iter().any(|(other, _)| *other == origin) => continue,
                Some(node) => IdleReason::Refused { node, why },
                None => IdleReason::NeverFired,
            };
            let verb = self.steps[&origin.path].verb;
            self.add(origin.path, verb, Some(reason));
        }
    }

    /// Gives up the pins of a node, or of all.
    pub(crate) fn unpin(&mut self, node: Option<ProcessId>) {
        let is_removed = |pinned| node.is_none_or(|node| node == pinned);
        self.give_up(|trigger| trigger.pinned_node().is_some_and(is_removed), StepRefusal::Unanswered);
    }

    /// Returns the idle steps. Unless the run `is_complete`, a trigger might still have fired.
    pub(super) fn finish(&mut self, is_complete: bool) -> impl Iterator<Item = IdleStep> {
        self.give_up(
            |trigger| is_complete && !matches!(trigger, Trigger::NoRefusal(..)),
            StepRefusal::Unanswered,
        );
        while !self.waiting.is_empty() {
            self.fire(0);
        }

        core::mem::take(&mut self.steps).into_iter().filter_map(|(step, progress)| {
            let reason = progress.refusal.or_else(|| progress.doubt.filter(|_| !progress.is_done))?;
            Some(IdleStep { step, verb: progress.verb.to_string(), reason })
        })
    }

    #[cold]
    fn follow(&mut self, record: &Record, now: VirtualTime) {
        while let Some(index) = self.position(|trigger| trigger.is_fired_by(record, now)) {
            self.fire(index);
        }
        self.give_up(|trigger| trigger.is_ended_by(record), StepRefusal::Unanswered);

        match record {
            Record::Noted { process, note: Note::Refused { why, .. } } => {
                self.give_up(|trigger| trigger.is_refused_by(*process, *why), StepRefusal::Answered(*why));
            }
            Record::Resumed { process } => {
                for (_, trigger) in &mut self.waiting {
                    if *trigger == Trigger::Transfer(*process) {
                        *trigger = Trigger::NoRefusal(*process, now);
                    }
                }
            }
            Record::Injected { fault } => {
                if let Some(trigger) = Trigger::of(fault) {
                    self.wait_for(trigger);
                }
            }
            _ => {}
        }
    }
}

impl Observer<MessageFacts, Note> for IdleTracker {
    fn interest(&self) -> Interest {
        self.interest.unwrap_or(Interest::NONE)
    }

    #[inline]
    fn observe(&mut self, stamp: Stamp, record: &Record) {
        if self.is_on() && (!self.waiting.is_empty() || matches!(record, Record::Injected { .. })) {
            self.follow(record, stamp.at);
        }
    }
}
