//! Runs a user's state machine on every node, and compares each replica with the others and with the model.
//!
//! Replicas are compared only if they have applied the same entries.
//! So a bug in Raft is never blamed on the machine.

mod clock;
mod fields;
mod history;
mod journal;
mod model;
mod replica;
mod sharing;
mod texts;

pub(super) use clock::ClockCheck;
pub(super) use journal::Journal;

use super::machine::{ApplyContext, Machine, from_json, sorted_json};
use core::any::Any;
use history::{Entry, History, Log};
use model::{AnyModel, Models, NewModel};
use replica::{Answered, FirstAnswer, Reference, Replica, checked_snapshot};
use seaworthy_record::record::Outcome;
use seaworthy_record::violation::Facts;
use seaworthy_runner::Evaluator;
use seaworthy_runner::adapter::{AppliedAt, ClientCommand, Handle, Occasion, Replicas};
use sharing::Bystander;
use sim_core::ProcessId;
use sim_core::small_map::SmallMap;
use std::collections::BTreeMap;
use std::sync::Arc;
use texts::Query;

/// The most states that are kept for replicas that lag.
/// One that lags further is compared again once it is within this range.
const RECENT_MAX: usize = 1_024;

/// The replicas of all nodes.
#[derive(Clone)]
pub(super) struct ReplicasOf<M: Machine> {
    replicas: SmallMap<ProcessId, Replica<M>>,
    log: Log<Entry>,
    models: Models<M>,
    bystander: Option<Arc<Bystander<M>>>,
    recent: SmallMap<History, Arc<Reference<M>>>,
    /// The first snapshot after each sequence of commands.
    /// Its reference has the model, which cannot be restored from bytes.
    snapshots: BTreeMap<Handle, (Vec<u8>, Arc<Reference<M>>)>,
    answers: BTreeMap<Handle, FirstAnswer<M::Answer>>,
    /// The answer that a client has received last.
    received: Option<Handle>,
    /// The length of the first snapshot that was checked.
    first_length: Option<usize>,
    growth_checked: u64,
    failure: Option<Facts>,
}

impl<M: Machine> ReplicasOf<M> {
    /// Returns the replicas of a cluster, if it runs the machine `M`.
    pub(super) fn of(cluster: Evaluator<'_>) -> Option<&Self> {
        (cluster.replicas()? as &dyn Any).downcast_ref()
    }

    pub(super) fn new(model: NewModel<M>) -> Self {
        Self {
            replicas: SmallMap::new(),
            log: Log::default(),
            models: Models::new(model),
            bystander: None,
            recent: SmallMap::new(),
            snapshots: BTreeMap::new(),
            answers: BTreeMap::new(),
            received: None,
            first_length: None,
            growth_checked: 0,
            failure: None,
        }
    }

    /// Returns the machine of a node, as it was when the node last ran.
    pub(super) fn machine(&self, node: ProcessId) -> Option<&M> {
        self.replicas.get(&node).map(|replica| &replica.machine)
    }

    /// Returns the answer that a client has received last. Its JSON in the record may say less.
    pub(super) fn last_answer(&self) -> Option<&M::Answer> {
        self.answers.get(&self.received?).map(|first| &first.answer)
    }

    fn replica(&mut self, node: ProcessId) -> &mut Replica<M> {
        self.replicas.get_mut(&node).expect("a node starts its replica before it uses it")
    }

    /// Keeps the first answer to a call, and compares each later one with it.
    fn keep_answer(&mut self, handle: Handle, given: &Answered<'_, M::Answer>) {
        let node = given.at.node;
        let replica = &self.replicas[&node];
        if let Some(first) = self.answers.get(&handle) {
            self.report(replica.other_answer(given, first));
        } else {
            let commands = replica.reference.history.length;
            self.answers.insert(handle, FirstAnswer { node, commands, answer: given.answer.clone() });
        }
    }

    fn report(&mut self, failure: Option<Facts>) {
        if self.failure.is_none() && failure.is_some() {
            self.failure = failure;
            journal::fail();
        }
    }

    /// Reports a mistake in the test's types that makes the checks meaningless.
    fn refuse(&mut self, message: Option<String>) {
        self.report(message.map(|message| Facts::TestFailed { message }));
    }

    /// Applies a command to a replica, and checks that its clone stays as it was.
    fn apply(&mut self, node: ProcessId, context: ApplyContext, command: &M::Command) -> M::Answer {
        let Replica { machine, reference } = self.replica(node);
        let clone = &reference.machine;
        let original = reference.restored.as_ref().filter(|state| reference.node == node && *state == clone);
        let answer = machine.apply_entry(context, command);

        let changed = original.filter(|state| *state != clone);
        let message = changed.map(|original| sharing::changed_clone(command, original, clone));
        self.refuse(message);
        answer
    }

    /// Gives a command to the model, and returns the model after it with its answer. `before` is the state
    /// before the last entry of `history`.
    fn advance_model(
        &mut self,
        before: &Reference<M>,
        history: History,
        context: ApplyContext,
        command: &M::Command,
        answer: &M::Answer,
    ) -> Option<(Arc<dyn AnyModel<M>>, M::Answer)> {
        let (model, expected) = before.model.as_ref()?.after(context, command);
        self.refuse(self.models.changed_answer());
        if history.length == 1 || expected != *answer {
            self.refuse(self.models.other_answer_to_command(&self.log, history, &expected));
        }
        Some((model, expected))
    }

    /// Compares a replica with the first one that has applied a sequence. If there is none, keeps this one
    /// for the others, with the `model` after that sequence.
    fn join(
        &mut self,
        at: AppliedAt,
        history: History,
        command: &M::Command,
        model: Option<Arc<dyn AnyModel<M>>>,
    ) {
        if let Some(first) = self.recent.get(&history).cloned() {
            self.replica(at.node).reference = first;
            return self.report(self.replicas[&at.node].other_state(at, command));
        }

        // A node can take a snapshot at any time, so every state must survive one.
        let machine = self.replica(at.node).machine.clone();
        let restored = if self.failure.is_none() { self.restored(at.index, &machine) } else { None };

        let reference = Arc::new(Reference { history, node: at.node, machine, restored, model });
        self.recent.insert(history, Arc::clone(&reference));
        if self.recent.len() > RECENT_MAX {
            self.recent.pop_first();
        }
        self.replica(at.node).reference = reference;
    }

    /// Returns a machine as its snapshot restores it, or reports why that fails.
    fn restored(&mut self, index: u64, machine: &M) -> Option<M> {
        let snapshot = machine.snapshot();
        let first_length = *self.first_length.get_or_insert(snapshot.len());
        self.growth_checked += snapshot.len().saturating_sub(first_length) as u64;
        self.accept(checked_snapshot(index, machine, None, M::restore(&snapshot)))
    }

    /// Returns the machine from a snapshot, or reports its failure.
    fn accept(&mut self, read: Result<M, Box<Facts>>) -> Option<M> {
        read.map_err(|failure| self.report(Some(*failure))).ok()
    }

    /// Adds an entry to the sequence of a replica. Returns the new sequence, and the entry.
    fn append(&mut self, at: AppliedAt, sent: ClientCommand<'_>, is_retry: bool) -> (History, Entry) {
        let context = ApplyContext::new(at.index, sent.client, sent.sequence);
        let entry = Entry { context, json: sent.json.into(), is_retry };
        let before = self.replica(at.node).reference.history;
        let history = before.then(&entry);
        self.log.set(before, history, entry.clone());
        (history, entry)
    }
}

impl<M: Machine> Replicas for ReplicasOf<M> {
    fn introduce(&mut self, session: u64, client: u16) {
        journal::session(session, client);
    }

    fn start(&mut self, node: ProcessId) {
        if self.replicas.is_empty() {
            self.bystander = Bystander::new().map(Arc::new);
        }

        let history = History::default();
        let create_model = self.models.create;
        let initial =
            || Reference { history, node, machine: M::default(), restored: None, model: create_model() };
        let reference = Arc::clone(self.recent.get_or_insert_with(history, || Arc::new(initial())));
        self.replicas.insert(node, Replica { machine: M::default(), reference });
    }

    fn execute(&mut self, at: AppliedAt, sent: ClientCommand<'_>) -> Handle {
        let command = from_json(sent.json);
        let (history, entry) = self.append(at, sent, false);
        let handle = Handle(history.hash);
        let replica = &self.replicas[&at.node];
        let _running = journal::command::<M>(at, replica.state(), &entry, &command);

        // The report of a wrong answer shows this state.
        let before = replica.reference.model.is_some().then(|| replica.clone());
        let answer = self.apply(at.node, entry.context, &command);
        journal::answer(&answer);
        let given = Answered { at, call: &command, answer: &answer };

        let is_first = !self.recent.contains_key(&history);
        if is_first {
            self.refuse(self.bystander.as_ref().and_then(|bystander| bystander.change(&command)));
        }

        // The first answer has been compared with the model, so an equal one is right too.
        let mut model = None;
        if let Some(before) = before
            && (is_first || self.answers[&handle].answer != answer)
            && let Some((after, expected)) =
                self.advance_model(&before.reference, history, entry.context, &command, &answer)
        {
            self.report(before.wrong_answer(&given, &expected));
            model = Some(after);
        }

        self.join(at, history, &command, model);
        self.keep_answer(handle, &given);
        handle
    }

    fn retry(&mut self, at: AppliedAt, sent: ClientCommand<'_>) {
        if !M::FILTERS_RETRIES {
            return;
        }

        let before = Arc::clone(&self.replica(at.node).reference);
        // After data loss, the machine may never have seen the command.
        let Some(original) = self.log.original_of(before.history, sent) else { return };
        let command = from_json(sent.json);
        let (history, entry) = self.append(at, sent, true);
        let _running = journal::command::<M>(at, self.replicas[&at.node].state(), &entry, &command);

        let answer = self.apply(at.node, entry.context, &command);
        journal::answer(&answer);
        if original.is_latest {
            let given = Answered { at, call: &command, answer: &answer };
            let first = &self.answers[&Handle(original.history.hash)];
            self.report(given.other_than_original(original.index, &first.answer));
        }
        self.join(at, history, &command, before.model.clone());
    }

    fn query(&mut self, at: AppliedAt, json: &[u8]) -> Handle {
        let query = from_json(json);
        let call = Query(&query);
        let replica = &self.replicas[&at.node];
        let reference = Arc::clone(&replica.reference);
        let _running = journal::query(at, replica.state(), &call);

        let answer = replica.machine.query(&query);
        journal::answer(&answer);
        let given = Answered { at, call: &call, answer: &answer };

        if let Some(model) = &reference.model {
            let expected = self.models.ask(model, json);
            if expected != answer {
                self.refuse(self.models.other_answer_to_query(&self.log, reference.history));
            }
            self.report(self.replicas[&at.node].wrong_answer(&given, &expected));
        } else {
            let commands = reference.history.length;
            let first =
                FirstAnswer { node: reference.node, commands, answer: reference.machine.query(&query) };
            self.report(self.replicas[&at.node].other_answer(&given, &first));
        }

        let handle = Handle(reference.history.hash_with(json));
        self.keep_answer(handle, &given);
        handle
    }

    fn receive(&mut self, handle: Handle) -> Option<Outcome> {
        let FirstAnswer { commands, answer, .. } = self.answers.get(&handle)?;
        let text = sorted_json(answer).unwrap_or_else(|_| format!("{answer:?}"));
        self.received = Some(handle);
        Some(Outcome::Answer { answer: text.into(), commands: *commands })
    }

    fn snapshot(&mut self, at: AppliedAt) -> Handle {
        let replica = &self.replicas[&at.node];
        let _running = journal::snapshot(at, replica.state());
        let bytes = replica.machine.snapshot();
        let read = checked_snapshot(at.index, &replica.machine, None, M::restore(&bytes));

        let handle = Handle(replica.reference.history.hash);
        self.snapshots.entry(handle).or_insert_with(|| (bytes, Arc::clone(&replica.reference)));
        self.accept(read);
        handle
    }

    fn restore(&mut self, at: AppliedAt, snapshot: Handle, occasion: Occasion) {
        let (bytes, reference) = self.snapshots[&snapshot].clone();
        let live = match occasion {
            Occasion::Start => None,
            Occasion::Transfer => self.replicas.get_mut(&at.node),
        };
        let _running = journal::restore(at, live.as_deref().map(Replica::state), reference.history);

        let (before, read) = match live {
            Some(Replica { machine, .. }) => {
                let before = machine.clone();
                (Some(before), machine.install(&bytes).map(|()| core::mem::take(machine)))
            }
            None => (None, M::restore(&bytes)),
        };
        let read = self.accept(checked_snapshot(at.index, &reference.machine, before.as_ref(), read));
        let machine = read.unwrap_or_else(|| reference.machine.clone());
        self.replicas.insert(at.node, Replica { machine, reference });
    }

    fn take_failure(&mut self) -> Option<Facts> {
        self.failure.take()
    }

    fn growth_checked(&self) -> u64 {
        self.growth_checked
    }

    fn duplicate(&self) -> Box<dyn Replicas> {
        Box::new(self.clone())
    }
}

#[cfg(test)]
mod tests {
    use super::{AppliedAt, Facts, Machine, ProcessId, Replicas, ReplicasOf};
    use core::sync::atomic::{AtomicU8, Ordering};

    static HOUR: AtomicU8 = AtomicU8::new(0);

    /// Answers a query from outside its state.
    #[derive(Clone, Debug, Default, PartialEq)]
    struct Clock;

    impl Machine for Clock {
        type Command = ();
        type Query = ();
        type Answer = u8;

        fn apply(&mut self, (): &()) -> u8 {
            0
        }

        fn query(&self, (): &()) -> u8 {
            HOUR.load(Ordering::Relaxed)
        }

        fn snapshot(&self) -> Vec<u8> {
            Vec::new()
        }

        fn restore(_: &[u8]) -> Result<Self, Box<dyn core::error::Error>> {
            Ok(Self)
        }
    }

    #[test]
    fn a_query_whose_answer_changes_without_a_command_fails() {
        let at = AppliedAt { node: ProcessId(0), index: 1 };
        let mut replicas = ReplicasOf::<Clock>::new(|| None);
        replicas.start(at.node);
        replicas.query(at, b"null");
        replicas.query(at, b"null");
        assert!(replicas.take_failure().is_none());

        HOUR.store(1, Ordering::Relaxed);
        replicas.query(at, b"null");
        assert!(matches!(replicas.take_failure(), Some(Facts::AnswersDiffer { .. })));
    }
}
