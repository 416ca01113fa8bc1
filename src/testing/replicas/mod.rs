//! Runs a user's state machine on every node, and compares each replica with the others and with the model.
//!
//! Replicas are compared only if they have executed the same commands.
//! So a bug in Raft is never blamed on the machine.

mod fields;
mod history;
mod journal;
mod model;
mod sharing;
mod texts;

pub(super) use journal::Journal;

use super::machine::{Machine, from_json, sorted_json};
use crate::adapter::{AppliedAt, Handle, Replicas};
use crate::execute::Evaluator;
use crate::record::Outcome;
use crate::violation::Facts;
use core::any::Any;
use core::fmt::Debug;
use history::History;
use model::{AnyModel, Models, NewModel};
use sharing::Bystander;
use sim_core::ProcessId;
use std::collections::BTreeMap;
use std::sync::Arc;
use texts::{Query, contrasted, excerpt, shown};

/// The most states that are kept for replicas that lag.
/// One that lags further is compared again once it is within this range.
const RECENT_MAX: usize = 1_024;

/// The result of a sequence of commands on the first node that executed it, and in the model.
struct Reference<M: Machine> {
    history: History,
    node: ProcessId,
    machine: M,
    /// The same state, restored from a snapshot. It shows whether `machine`, a clone, has changed.
    restored: Option<M>,
    model: Option<Arc<dyn AnyModel<M>>>,
}

/// The first answer to a call after a sequence of commands. Clients receive this one from every node.
#[derive(Clone)]
struct FirstAnswer<A> {
    node: ProcessId,
    /// The number of commands up to the answer.
    commands: u64,
    answer: A,
}

#[derive(Clone)]
struct Replica<M: Machine> {
    machine: M,
    reference: Arc<Reference<M>>,
}

/// The replicas of all nodes.
#[derive(Clone)]
pub(super) struct ReplicasOf<M: Machine> {
    replicas: BTreeMap<ProcessId, Replica<M>>,
    models: Models<M>,
    bystander: Option<Arc<Bystander<M>>>,
    recent: BTreeMap<History, Arc<Reference<M>>>,
    /// The first snapshot after each sequence of commands.
    /// Its reference has the model, which cannot be restored from bytes.
    snapshots: BTreeMap<Handle, (Vec<u8>, Arc<Reference<M>>)>,
    answers: BTreeMap<Handle, FirstAnswer<M::Answer>>,
    /// The answer that a client has received last.
    received: Option<Handle>,
    failure: Option<Facts>,
}

impl<M: Machine> ReplicasOf<M> {
    /// Returns the replicas of a cluster, if it runs the machine `M`.
    pub(super) fn of(cluster: Evaluator<'_>) -> Option<&Self> {
        (cluster.replicas()? as &dyn Any).downcast_ref()
    }

    pub(super) const fn new(model: NewModel<M>) -> Self {
        Self {
            replicas: BTreeMap::new(),
            models: Models::new(model),
            bystander: None,
            recent: BTreeMap::new(),
            snapshots: BTreeMap::new(),
            answers: BTreeMap::new(),
            received: None,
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
    fn keep_answer(&mut self, at: AppliedAt, handle: Handle, call: &dyn Debug, answer: M::Answer) {
        if let Some(first) = self.answers.get(&handle) {
            self.report(self.other_answer(at, call, &answer, first));
        } else {
            let commands = self.replica(at.node).reference.history.length;
            self.answers.insert(handle, FirstAnswer { node: at.node, commands, answer });
        }
    }

    /// Compares the answer of a replica with the first one.
    fn other_answer(
        &self,
        at: AppliedAt,
        call: &dyn Debug,
        answer: &M::Answer,
        first: &FirstAnswer<M::Answer>,
    ) -> Option<Facts> {
        if *answer == first.answer {
            return None;
        }

        // The cause is often a field that `==` leaves out.
        let Replica { machine, reference } = &self.replicas[&at.node];
        contrast_replicas(at, machine, &reference.machine);
        contrast_replicas(at, answer, &first.answer);

        let [answer, other_answer] = contrasted(answer, &first.answer);
        Some(Facts::AnswersDiffer {
            index: at.index,
            call: shown(call),
            answer,
            other: first.node,
            other_answer,
        })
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
    fn apply(&mut self, node: ProcessId, command: &M::Command) -> M::Answer {
        let Replica { machine, reference } = self.replica(node);
        let clone = &reference.machine;
        let original = reference.restored.as_ref().filter(|state| reference.node == node && *state == clone);
        let answer = machine.apply(command);

        let changed = original.filter(|state| *state != clone);
        let message = changed.map(|original| sharing::changed_clone(command, original, clone));
        self.refuse(message);
        answer
    }

    /// Checks the first replica that has executed a command against the model, and keeps it for the others.
    fn add_reference(
        &mut self,
        at: AppliedAt,
        json: &[u8],
        command: &M::Command,
        answer: &M::Answer,
    ) -> Arc<Reference<M>> {
        let Replica { machine, reference: before } = self.replica(at.node).clone();
        let history = before.history.then(json);
        self.refuse(self.bystander.as_ref().and_then(|bystander| bystander.change(command)));

        let (model, expected) = before.model.as_ref().map(|model| model.after(command)).unzip();
        if let Some(expected) = expected {
            self.models.add_command(before.history, json);
            self.refuse(self.models.changed_answer());
            if history.length == 1 || expected != *answer {
                self.refuse(self.models.other_answer_to_command(history, &expected));
            }
            self.report(before.wrong_answer(at, command, answer, &expected));
        }

        // A node can take a snapshot at any time, so every state must survive one.
        let restored = match self.failure {
            None => self.restored(at, &machine.snapshot(), &machine),
            Some(_) => None,
        };

        let reference = Arc::new(Reference { history, node: at.node, machine, restored, model });
        self.recent.insert(history, Arc::clone(&reference));
        if self.recent.len() > RECENT_MAX {
            self.recent.pop_first();
        }
        reference
    }

    /// Returns the machine in a snapshot of `taken`. Reports a failure unless the two are equal.
    fn restored(&mut self, AppliedAt { index, .. }: AppliedAt, snapshot: &[u8], taken: &M) -> Option<M> {
        let failure = match M::restore(snapshot) {
            Ok(restored) if restored == *taken => return Some(restored),
            Ok(restored) => {
                journal::contrast([("taken", taken), ("restored", &restored)]);
                let [state, restored] = contrasted(taken, &restored);
                Facts::RestoredOtherState { index, state, restored }
            }
            Err(error) => Facts::RestoreFailed { index, error: excerpt(&error.to_string(), 0) },
        };
        self.report(Some(failure));
        None
    }
}

impl<M: Machine> Reference<M> {
    /// Compares the answer to a call in this state with that of the model.
    fn wrong_answer(
        &self,
        at: AppliedAt,
        call: &dyn Debug,
        answer: &M::Answer,
        expected: &M::Answer,
    ) -> Option<Facts> {
        if answer == expected {
            return None;
        }

        journal::contrast([("the machine", answer), ("the model", expected)]);
        let [answer, expected] = contrasted(answer, expected);
        Some(Facts::WrongAnswer {
            index: at.index,
            call: shown(call),
            answer,
            expected,
            state: shown(&self.machine),
        })
    }

    /// Compares the state of another replica with this one.
    fn other_state(&self, at: AppliedAt, command: &M::Command, machine: &M) -> Option<Facts> {
        if *machine == self.machine {
            return None;
        }

        contrast_replicas(at, machine, &self.machine);
        let [state, other_state] = contrasted(machine, &self.machine);
        Some(Facts::ReplicasDiffer {
            index: at.index,
            command: shown(command),
            state,
            other: self.node,
            other_state,
        })
    }
}

impl<M: Machine> Replicas for ReplicasOf<M> {
    fn start(&mut self, node: ProcessId) {
        if self.replicas.is_empty() {
            self.bystander = Bystander::new().map(Arc::new);
        }

        let history = History::default();
        let create_model = self.models.create;
        let initial =
            || Reference { history, node, machine: M::default(), restored: None, model: create_model() };
        let reference = Arc::clone(self.recent.entry(history).or_insert_with(|| Arc::new(initial())));
        self.replicas.insert(node, Replica { machine: M::default(), reference });
    }

    fn execute(&mut self, at: AppliedAt, json: &[u8]) -> Handle {
        let command = from_json(json);
        let before = self.replica(at.node).reference.history;
        let history = before.then(json);
        let _running = journal::command(at, before, history, &command);

        let answer = self.apply(at.node, &command);
        journal::answer(history, &answer);

        let reference = match self.recent.get(&history).cloned() {
            Some(first) => {
                self.report(first.other_state(at, &command, &self.replicas[&at.node].machine));
                first
            }
            None => self.add_reference(at, json, &command, &answer),
        };

        self.replica(at.node).reference = reference;

        let handle = Handle(history.hash);
        self.keep_answer(at, handle, &command, answer);
        handle
    }

    fn query(&mut self, at: AppliedAt, json: &[u8]) -> Handle {
        let query = from_json(json);
        let reference = Arc::clone(&self.replica(at.node).reference);
        let _running = journal::query(reference.history, &query);
        let answer = self.replica(at.node).machine.query(&query);

        let call = Query(&query);
        if let Some(model) = &reference.model {
            let expected = self.models.ask(model, json);
            if expected != answer {
                self.refuse(self.models.other_answer_to_query(reference.history));
            }
            self.report(reference.wrong_answer(at, &call, &answer, &expected));
        }

        let commands = reference.history.length;
        let first = FirstAnswer { node: reference.node, commands, answer: reference.machine.query(&query) };
        self.report(self.other_answer(at, &call, &answer, &first));

        // The complement keeps a query apart from a command with the same JSON.
        let handle = Handle(!reference.history.then(json).hash);
        self.keep_answer(at, handle, &call, answer);
        handle
    }

    fn receive(&mut self, handle: Handle) -> Option<Outcome> {
        let FirstAnswer { commands, answer, .. } = self.answers.get(&handle)?;
        let text = sorted_json(answer).unwrap_or_else(|_| format!("{answer:?}"));
        self.received = Some(handle);
        Some(Outcome::Answer { answer: text.into(), commands: *commands })
    }

    fn snapshot(&mut self, at: AppliedAt) -> Handle {
        let Replica { machine, reference } = &self.replicas[&at.node];
        let _running = journal::snapshot(reference.history);
        let handle = Handle(reference.history.hash);
        self.snapshots.entry(handle).or_insert_with(|| (machine.snapshot(), Arc::clone(reference)));
        handle
    }

    fn restore(&mut self, at: AppliedAt, snapshot: Handle) {
        let (bytes, reference) = self.snapshots[&snapshot].clone();
        let _running = journal::restore(at, reference.history);
        let machine =
            self.restored(at, &bytes, &reference.machine).unwrap_or_else(|| reference.machine.clone());
        self.replicas.insert(at.node, Replica { machine, reference });
    }

    fn take_failure(&mut self) -> Option<Facts> {
        self.failure.take()
    }

    fn duplicate(&self) -> Box<dyn Replicas> {
        Box::new(self.clone())
    }
}

/// Notes the fields in which the state or the answer of a replica differs from an earlier one.
fn contrast_replicas(at: AppliedAt, own: &dyn Debug, earlier: &dyn Debug) {
    journal::contrast([(&format!("node {}", at.node), own), ("earlier", earlier)]);
}

#[cfg(test)]
mod tests {
    use super::{AppliedAt, Facts, Machine, ProcessId, Replicas, ReplicasOf};
    use core::cell::Cell;

    thread_local! {
        static HOUR: Cell<u8> = const { Cell::new(0) };
    }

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
            HOUR.get()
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

        HOUR.set(1);
        replicas.query(at, b"null");
        assert!(matches!(replicas.take_failure(), Some(Facts::AnswersDiffer { .. })));
    }
}
