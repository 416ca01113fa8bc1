//! Runs a user's state machine on every node, and compares each replica with the others and with the model.
//!
//! Replicas are compared only if they have executed the same commands.
//! So a bug in Raft is never blamed on the machine.

use super::machine::{Machine, Model, from_json, sorted_json};
use crate::adapter::{AppliedAt, Handle, Replicas};
use crate::execute::Evaluator;
use crate::record::Outcome;
use crate::violation::Facts;
use core::any::Any;
use core::fmt::Debug;
use sim_core::{Digest, ProcessId};
use std::collections::BTreeMap;
use std::sync::Arc;

/// The most states that are kept for replicas that lag.
/// One that lags further is compared again once it is within this range.
const RECENT_MAX: usize = 1_024;

/// The most characters of a state or an answer in a violation.
const SHOWN_MAX: usize = 300;

/// A [`Model`] of any type.
pub(super) trait AnyModel<M: Machine>: Send + Sync {
    /// Returns the model after a command, and its answer.
    fn after(&self, command: &M::Command) -> (Box<dyn AnyModel<M>>, M::Answer);

    fn answer(&self, query: &M::Query) -> M::Answer;
}

impl<M: Machine, T: Model<M>> AnyModel<M> for T {
    fn after(&self, command: &M::Command) -> (Box<dyn AnyModel<M>>, M::Answer) {
        let mut model = self.clone();
        let answer = model.apply(command);
        (Box::new(model), answer)
    }

    fn answer(&self, query: &M::Query) -> M::Answer {
        self.query(query)
    }
}

type NewModel<M> = fn() -> Option<Box<dyn AnyModel<M>>>;

/// Identifies a sequence of commands.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
struct History {
    length: u64,
    hash: u64,
}

impl History {
    fn then(self, command: &[u8]) -> Self {
        let mut digest = Digest::new();
        digest.word(self.hash);
        digest.bytes(command);
        Self { length: self.length + 1, hash: digest.value() }
    }
}

/// The result of a sequence of commands on the first node that executed it, and in the model.
struct Reference<M: Machine> {
    history: History,
    node: ProcessId,
    machine: M,
    model: Option<Box<dyn AnyModel<M>>>,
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
    /// Creates the model. It runs inside a node, so that a panic is reported.
    model: NewModel<M>,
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
            model,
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
            self.report(other_answer(at, call, &answer, first.node, &first.answer));
        } else {
            let commands = self.replica(at.node).reference.history.length;
            self.answers.insert(handle, FirstAnswer { node: at.node, commands, answer });
        }
    }

    fn report(&mut self, failure: Option<Facts>) {
        self.failure = self.failure.take().or(failure);
    }

    /// Checks the first replica that has executed a command against the model, and keeps it for the others.
    fn add_reference(
        &mut self,
        at: AppliedAt,
        history: History,
        command: &M::Command,
        answer: &M::Answer,
    ) -> Arc<Reference<M>> {
        let Replica { machine, reference: before } = self.replica(at.node).clone();
        let (model, expected) = before.model.as_ref().map(|model| model.after(command)).unzip();
        self.report(before.wrong_answer(at, command, answer, expected));

        // A node can take a snapshot at any time, so every state must survive one.
        self.restored(at, &machine.snapshot(), &machine);

        let reference = Arc::new(Reference { history, node: at.node, machine, model });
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
    /// Compares the answer to a call in this state with that of the model, if there is one.
    fn wrong_answer(
        &self,
        at: AppliedAt,
        call: &dyn Debug,
        answer: &M::Answer,
        expected: Option<M::Answer>,
    ) -> Option<Facts> {
        let expected = expected.filter(|expected| expected != answer)?;
        let [answer, expected] = contrasted(answer, &expected);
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
        let [state, other_state] = (*machine != self.machine).then(|| contrasted(machine, &self.machine))?;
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
        let history = History::default();
        let initial = || Reference { history, node, machine: M::default(), model: (self.model)() };
        let reference = Arc::clone(self.recent.entry(history).or_insert_with(|| Arc::new(initial())));
        self.replicas.insert(node, Replica { machine: M::default(), reference });
    }

    fn execute(&mut self, at: AppliedAt, json: &[u8]) -> Handle {
        let command = from_json(json);
        let replica = self.replica(at.node);
        let answer = replica.machine.apply(&command);
        let history = replica.reference.history.then(json);

        let reference = match self.recent.get(&history).cloned() {
            Some(first) => {
                self.report(first.other_state(at, &command, &self.replicas[&at.node].machine));
                first
            }
            None => self.add_reference(at, history, &command, &answer),
        };

        self.replica(at.node).reference = reference;

        let handle = Handle(history.hash);
        self.keep_answer(at, handle, &command, answer);
        handle
    }

    fn query(&mut self, at: AppliedAt, json: &[u8]) -> Handle {
        let query = from_json(json);
        let replica = self.replica(at.node);
        let answer = replica.machine.query(&query);
        let reference = Arc::clone(&replica.reference);

        let expected = reference.model.as_ref().map(|model| model.answer(&query));
        self.report(reference.wrong_answer(at, &query, &answer, expected));
        self.report(other_answer(at, &query, &answer, reference.node, &reference.machine.query(&query)));

        // The complement keeps a query apart from a command with the same JSON.
        let handle = Handle(!reference.history.then(json).hash);
        self.keep_answer(at, handle, &query, answer);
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
        let handle = Handle(reference.history.hash);
        self.snapshots.entry(handle).or_insert_with(|| (machine.snapshot(), Arc::clone(reference)));
        handle
    }

    fn restore(&mut self, at: AppliedAt, snapshot: Handle) {
        let (bytes, reference) = self.snapshots[&snapshot].clone();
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

/// Compares the answer of a replica with that of the node `other`.
fn other_answer<A: Debug + PartialEq>(
    at: AppliedAt,
    call: &dyn Debug,
    answer: &A,
    other: ProcessId,
    expected: &A,
) -> Option<Facts> {
    let [answer, other_answer] = (answer != expected).then(|| contrasted(answer, expected))?;
    Some(Facts::AnswersDiffer { index: at.index, call: shown(call), answer, other, other_answer })
}

fn shown(value: &dyn Debug) -> String {
    excerpt(&format!("{value:?}"), 0)
}

/// Returns two values as texts. Of long ones, it returns the part around their first difference.
fn contrasted(one: &dyn Debug, other: &dyn Debug) -> [String; 2] {
    let texts = [format!("{one:?}"), format!("{other:?}")];
    if texts[0] == texts[1] {
        return [
            shown(one),
            format!("{} (prints the same, but `==` is false, as it is for NaN)", shown(other)),
        ];
    }

    let common = texts[0].chars().zip(texts[1].chars()).take_while(|(one, other)| one == other).count();
    let is_long = texts.iter().any(|text| text.chars().count() > SHOWN_MAX);
    let start = if is_long { common.saturating_sub(SHOWN_MAX / 2) } else { 0 };
    texts.map(|text| excerpt(&text, start))
}

/// Returns at most [`SHOWN_MAX`] characters from `start` on, in one line.
fn excerpt(text: &str, start: usize) -> String {
    let mut rest = text.chars().skip(start);
    let middle: String = rest.by_ref().take(SHOWN_MAX).collect();
    let ellipsis = |is_cut: bool| if is_cut { "…" } else { "" };
    format!("{}{}{}", ellipsis(start > 0), middle.replace('\n', " "), ellipsis(rest.next().is_some()))
}

#[cfg(test)]
mod tests {
    use super::{AppliedAt, Facts, Machine, ProcessId, Replicas, ReplicasOf, SHOWN_MAX, contrasted};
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

    #[test]
    fn long_states_are_shown_where_they_differ() {
        let one = vec!["é"; 1_000];
        let mut other = one.clone();
        other[700] = "odd";

        let [one, other] = contrasted(&one, &other);
        assert!(other.contains("odd") && !one.contains("odd"));
        assert_eq!(other.chars().count(), SHOWN_MAX + 2);
        assert!(contrasted(&1, &1)[1].contains("NaN"));
        assert_eq!(contrasted(&[1, 2], &[1, 3]), ["[1, 2]", "[1, 3]"]);
    }
}
