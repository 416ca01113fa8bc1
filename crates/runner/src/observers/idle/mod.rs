//! Sums up what each step of the file has done, over all of its rounds.
//!
//! `trigger` follows the effects that come later, `lasting` the faults that need time, `answers` the requests
//! to nodes, and `proposals` their commands.

mod answers;
mod lasting;
mod proposals;
mod trigger;

pub(crate) use lasting::{Impairment, Quality};
pub(crate) use proposals::EarlierEntries;
pub(crate) use trigger::Trigger;

use answers::Answers;
use lasting::NewImpairments;
use proposals::Proposals;
use seaworthy_outcome::{IdleReason, IdleStep};
use seaworthy_record::record::{MessageFacts, Note, Record, StepRefusal, StepResult};
use seaworthy_scenario::{Scenario, Step};
use sim_core::{Fault, Interest, Observer, ProcessId, RecordKind, Reply, Stamp, VirtualTime};
use std::collections::{BTreeMap, BTreeSet};

/// What a step of the file has done so far.
#[derive(Clone, Debug)]
struct Progress {
    verb: &'static str,
    /// Whether it has done something in any round.
    is_done: bool,
    /// The first reason why a round or a part did nothing. It counts unless the step is done.
    idle_reason: Option<IdleReason>,
    /// The first reason that counts even if other rounds are done, such as a request that no node took.
    refusal: Option<IdleReason>,
    /// How often it has done something, or may have. A call counts from its beginning.
    effects: u64,
    /// How many of its calls were not served, and have shown nothing by that.
    unserved: u64,
    /// Whether one of its calls had a running node to go to.
    had_receiver: bool,
}

impl Progress {
    const fn add_effect(&mut self) {
        self.is_done = true;
        self.effects += 1;
    }

    /// Keeps a reason that counts even if other rounds are done.
    fn add_refusal(&mut self, reason: IdleReason) {
        if matches!(reason, IdleReason::AmbiguousAnswer(_)) {
            self.effects += 1;
        }
        self.refusal.get_or_insert(reason);
    }
}

/// What the steps of a run have done.
#[derive(Default)]
pub(crate) struct StepResults {
    pub(crate) idle: Vec<IdleStep>,
    /// The paths of the steps that did something. One that did only a part is in both lists.
    pub(crate) effective: BTreeSet<String>,
}

/// A request of a step that no node has taken yet. A step has one for each command, each time it runs.
#[derive(Clone, Debug)]
struct Round {
    path: String,
    /// The number of nodes that may still take it.
    undecided: usize,
    /// Why it does nothing even if a node takes it.
    futility: Option<IdleReason>,
}

/// The step that is being executed.
#[derive(Clone, Debug)]
struct CurrentStep {
    path: String,
    verb: &'static str,
    /// Whether it undoes a fault by setting a limit, which need not be reached.
    is_repair: bool,
    /// Whether it does nothing but begin or end lasting faults.
    only_impairs: bool,
    /// Whether it has missed its purpose, whatever its result.
    has_missed: bool,
    has_trigger: bool,
    /// Whether a node has answered as the step demands.
    is_as_expected: bool,
    /// Why its request does nothing even if a node takes it.
    futility: Option<IdleReason>,
}

/// Tracks which steps have done nothing. The default tracks none.
#[derive(Clone, Debug, Default)]
pub struct IdleTracker {
    interest: Option<Interest>,
    /// By their paths in the file.
    steps: BTreeMap<String, Progress>,
    current: Option<CurrentStep>,
    /// The triggers that can still fire, each with the path of its step.
    waiting: Vec<(String, Trigger)>,
    impairments: NewImpairments,
    /// Whether a step has injected a fault.
    has_fault: bool,
    pub(crate) answers: Answers,
    /// By their numbers.
    open_rounds: BTreeMap<u64, Round>,
    /// The number of the current round.
    round: u64,
    /// Whether a node has answered in that round as the step demands, so that the others may refuse.
    is_round_taken: bool,
    pub(crate) proposals: Proposals,
}

impl IdleTracker {
    /// Creates a tracker for the steps of a scenario, or with `is_open` for any steps.
    pub(crate) fn new(scenario: &Scenario, is_open: bool) -> Self {
        use RecordKind::{Crashed, Dropped, Injected, Noted, OperationFailed, Panicked};

        let proposals = Proposals::new(scenario, is_open);

        // No user has asked for a certain step of a drawn scenario.
        if !scenario.reports_idle_steps() {
            return Self { proposals, ..Self::default() };
        }

        let mut interest = Interest::of(&[Crashed, Dropped, Injected, Noted, OperationFailed, Panicked]);
        if is_open || scenario.has_step(&|step| matches!(step, Step::Pin(_) | Step::Redirect(_))) {
            interest = interest.union(Interest::of(&[RecordKind::Sent, RecordKind::TimerSet]));
        }

        Self { interest: Some(interest), proposals, ..Self::default() }
    }

    pub(crate) const fn is_on(&self) -> bool {
        self.interest.is_some()
    }

    fn progress(&mut self, path: String, verb: &'static str) -> &mut Progress {
        let new = Progress {
            verb,
            is_done: false,
            idle_reason: None,
            refusal: None,
            effects: 0,
            unserved: 0,
            had_receiver: false,
        };
        self.steps.entry(path).or_insert(new)
    }

    /// Adds a round of a step, and why it did nothing if it did.
    pub(crate) fn add(&mut self, path: String, verb: &'static str, reason: Option<IdleReason>) {
        if !self.is_on() {
            return;
        }

        let progress = self.progress(path, verb);
        match reason {
            None => progress.add_effect(),
            Some(
                reason @ (IdleReason::Refused { .. }
                | IdleReason::AmbiguousAnswer(_)
                | IdleReason::LeadsAlready(_)
                | IdleReason::Unfinished
                | IdleReason::EarlierProposal(_)
                | IdleReason::HigherTerm { .. }
                | IdleReason::Unapplied(_)
                | IdleReason::NotEvaluated(_)
                | IdleReason::UncheckedIndex(_)),
            ) => progress.add_refusal(reason),
            Some(reason) => {
                progress.idle_reason.get_or_insert(reason);
            }
        }
    }

    /// Adds why a step that has ended did nothing.
    pub(crate) fn add_later(&mut self, path: String, reason: IdleReason) {
        if let Some(progress) = self.steps.get_mut(&path) {
            progress.add_refusal(reason);
        }
    }

    pub(crate) fn begin_step(&mut self, path: String, step: &Step) {
        let verb = step.verb();
        let is_repair = matches!(step, Step::FreeDisk(_));
        self.progress(path.clone(), verb);
        self.begin_round();
        self.current = Some(CurrentStep {
            path,
            verb,
            is_repair,
            only_impairs: lasting::only_impairs(step),
            has_missed: false,
            has_trigger: false,
            is_as_expected: false,
            futility: None,
        });
    }

    /// Begins a request that at least one node must take.
    pub(crate) fn begin_round(&mut self) {
        self.settle_rounds();
        self.round += 1;
        self.is_round_taken = false;
    }

    /// Ends the current step. One that fails the run has no result.
    pub(crate) fn end_step(&mut self, result: Option<StepResult>) {
        let Some((step, result)) = self.current.take().zip(result) else { return };
        let met = self.impairments.remove_met_by(&step.path);
        self.add_lasted(met);
        if step.has_missed {
            return;
        }

        let reason = match result {
            _ if step.is_as_expected => step.futility,
            StepResult::Done if step.has_trigger => return,
            StepResult::Done => step.futility,
            StepResult::NoEffect => Some(IdleReason::NoEffect),
            StepResult::Unfinished => Some(IdleReason::Unfinished),
            StepResult::Refused { node, why } => Some(IdleReason::Refused { node, why }),
        };
        self.add(step.path, step.verb, reason);
    }

    /// Notes that a node may have taken another proposal of a command that has these entries already.
    pub(crate) fn repeat_proposal(&mut self, earlier: EarlierEntries) {
        self.proposals.repeat(earlier);
    }

    /// Notes that the next request of the current step does nothing even if a node takes it.
    pub(crate) fn mark_futile(&mut self, reason: IdleReason) {
        if let Some(step) = &mut self.current {
            step.futility.get_or_insert(reason);
        }
    }

    /// Counts the current step as done, because a node has answered as it demands.
    pub(crate) fn meet_expectation(&mut self) {
        if let Some(step) = &mut self.current {
            step.is_as_expected = true;
            self.is_round_taken = true;
            self.open_rounds.remove(&self.round);
        }
    }

    /// Adds the latest request, which its node has not refused so far.
    pub(crate) fn await_answer(&mut self) {
        let Some(step) = &mut self.current else { return };
        if self.is_round_taken {
            return;
        }
        if !self.answers.await_latest(self.round) {
            return self.meet_expectation();
        }

        step.has_trigger = true;
        let new = || Round { path: step.path.clone(), undecided: 0, futility: step.futility.clone() };
        self.open_rounds.entry(self.round).or_insert_with(new).undecided += 1;
    }

    /// Passes the results of requests to their rounds. All nodes of the current round must have been asked.
    fn settle_rounds(&mut self) {
        for (number, reason) in core::mem::take(&mut self.answers.settled) {
            let Some(mut round) = self.open_rounds.remove(&number) else { continue };
            round.undecided -= 1;
            if reason.is_some() && round.undecided > 0 {
                self.open_rounds.insert(number, round);
            } else {
                let verb = self.steps[&round.path].verb;
                self.add(round.path, verb, reason.or(round.futility));
            }
        }
    }

    /// Adds a request of the current step that no node has certainly taken.
    pub(crate) fn refuse(&mut self, reason: IdleReason) {
        if let Some(step) = &self.current {
            self.add(step.path.clone(), step.verb, Some(reason));
        }
    }

    /// Notes that the current step has missed its purpose, even if a node answers as it demands.
    pub(crate) fn miss(&mut self, reason: IdleReason) {
        let Some(step) = &mut self.current else { return };
        step.has_missed = true;
        self.steps.get_mut(&step.path).expect("a step that has begun has progress").add_refusal(reason);
    }

    /// Notes that the call of the current step has a running node to go to.
    pub(crate) fn note_receiver(&mut self) {
        let Some(step) = &self.current else { return };
        self.steps.get_mut(&step.path).expect("a step that has begun has progress").had_receiver = true;
    }

    /// Adds a call that was not served, and expects no result. After a fault that may be its purpose: it has
    /// shown that a running node gives no wrong answer.
    pub(crate) fn add_unserved_call(&mut self, path: String) {
        let has_fault = self.has_fault;
        let Some(progress) = self.steps.get_mut(&path) else { return };
        progress.add_refusal(IdleReason::NotServed);
        if !(has_fault && progress.had_receiver) {
            progress.unserved += 1;
        }
    }

    /// Counts the faults that began earlier as done.
    pub(crate) fn advance_to(&mut self, now: VirtualTime) {
        let lasted = self.impairments.advance_to(now);
        self.add_lasted(lasted);
    }

    /// Counts the current step as done only once this impairment, or another of its own, has lasted. `before`
    /// is the quality that it has made worse.
    pub(crate) fn begin_impairment(&mut self, impairment: Impairment, before: Option<Quality>) {
        let Some(step) = self.current.as_mut().filter(|step| step.only_impairs) else { return };
        step.has_trigger = true;
        self.has_fault = true;
        self.impairments.add(impairment, step.path.clone(), before);
    }

    /// Ends an impairment, or with `None` all of them.
    pub(crate) fn end_impairment(&mut self, impairment: Option<Impairment>) {
        let ended = match impairment {
            Some(impairment) => self.impairments.remove(impairment),
            None => self.impairments.remove_all(),
        };
        self.add_without_time(ended);
    }

    /// Ends the impairments that a fault ends or replaces.
    pub(crate) fn end_impairments_by(&mut self, fault: &Fault) {
        let ended = self.impairments.remove_ended_by(fault);
        self.add_without_time(ended);
    }

    fn add_lasted(&mut self, paths: Vec<String>) {
        for path in paths {
            self.steps.get_mut(&path).expect("an impairment has a step").add_effect();
        }
    }

    fn add_without_time(&mut self, paths: Vec<String>) {
        for path in paths {
            let verb = self.steps[&path].verb;
            self.add(path, verb, Some(IdleReason::NoTime));
        }
    }

    /// Counts the current step as done only once this trigger, or another of its own, fires.
    pub(crate) fn wait_for(&mut self, trigger: Trigger) {
        let Some(step) = self.current.as_mut().filter(|step| !step.is_repair) else { return };
        step.has_trigger = true;
        self.has_fault = true;

        // A loop repeats its triggers, and the first effect settles a step.
        let entry = (step.path.clone(), trigger);
        if !self.steps[&step.path].is_done && !self.waiting.contains(&entry) {
            self.waiting.push(entry);
        }
    }

    pub(crate) fn position(&self, matches: impl Fn(&Trigger) -> bool) -> Option<usize> {
        self.waiting.iter().position(|(_, trigger)| matches(trigger))
    }

    pub(crate) fn fire(&mut self, index: usize) {
        let (path, _) = self.waiting.remove(index);
        self.waiting.retain(|(other, _)| *other != path);
        self.steps.get_mut(&path).expect("a trigger has a step").add_effect();
    }

    /// Gives up the triggers that match.
    pub(crate) fn give_up(&mut self, matches: impl Fn(&Trigger) -> bool) {
        while let Some(index) = self.position(&matches) {
            let (path, _) = self.waiting.remove(index);
            let verb = self.steps[&path].verb;
            self.add(path, verb, Some(IdleReason::NeverFired));
        }
    }

    /// Gives up the pins of a node, or of all.
    pub(crate) fn unpin(&mut self, node: Option<ProcessId>) {
        let is_removed = |pinned| node.is_none_or(|node| node == pinned);
        self.give_up(|trigger| trigger.pinned_node().is_some_and(is_removed));
    }

    /// Returns what the steps have done. Unless the run `is_complete`, a trigger might still have fired, and
    /// a fault might have lasted.
    pub(crate) fn finish(&mut self, is_complete: bool) -> StepResults {
        self.answers.give_up(None, !is_complete);
        self.settle_rounds();

        self.give_up(|_| is_complete);
        while !self.waiting.is_empty() {
            self.fire(0);
        }
        if is_complete {
            self.end_impairment(None);
        }
        let cut_short = self.impairments.remove_all();
        self.add_lasted(cut_short);

        let mut results = StepResults::default();
        for (step, progress) in core::mem::take(&mut self.steps) {
            let idle_reason = if progress.is_done { None } else { progress.idle_reason };
            let reason = progress.refusal.or(idle_reason);
            // An operation of a server whose outcome is unknown may have taken effect.
            let is_unknown = matches!(reason, Some(IdleReason::Refused { why: StepRefusal::Unanswered, .. }));
            let may_have_acted = is_unknown && progress.verb == "administer";
            if reason.is_none() || may_have_acted || progress.effects > progress.unserved {
                results.effective.insert(step.clone());
            }
            if let Some(reason) = reason {
                results.idle.push(IdleStep { step, verb: progress.verb.to_string(), reason });
            }
        }
        results
    }

    fn follow(&mut self, record: &Record) {
        while let Some(index) = self.position(|trigger| trigger.is_fired_by(record)) {
            self.fire(index);
        }

        match record {
            Record::Crashed { process, .. } | Record::Panicked { process, .. } => {
                self.answers.give_up(Some(*process), false);
            }
            Record::Injected { fault } => {
                self.has_fault |= self.current.is_some();
                self.give_up(|trigger| trigger.is_ended_by(fault));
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
    fn observe(&mut self, _: Stamp, record: &Record) {
        let is_fault =
            matches!(record, Record::Crashed { .. } | Record::Panicked { .. } | Record::Injected { .. });
        if self.is_on() && (is_fault || !self.waiting.is_empty()) {
            self.follow(record);
        }
    }

    fn observe_reply(&mut self, request: u64, reply: Reply<'_, Note>) {
        self.answers.observe_reply(request, reply);
    }
}
