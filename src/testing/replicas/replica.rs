//! One replica, and its comparisons with the first replica and with the model.

use super::history::History;
use super::journal;
use super::model::AnyModel;
use super::texts::{contrasted, excerpt, shown};
use crate::testing::machine::Machine;
use core::error::Error;
use core::fmt::Debug;
use seaworthy_record::violation::Facts;
use seaworthy_runner::adapter::AppliedAt;
use sim_core::ProcessId;
use std::sync::Arc;

/// The result of a sequence of entries on the first node that applied it, and in the model.
pub(super) struct Reference<M: Machine> {
    pub(super) history: History,
    pub(super) node: ProcessId,
    pub(super) machine: M,
    /// The same state, restored from a snapshot. It shows whether `machine`, a clone, has changed.
    pub(super) restored: Option<M>,
    pub(super) model: Option<Arc<dyn AnyModel<M>>>,
}

/// The first answer to a call after a sequence of entries. Clients receive this one from every node.
#[derive(Clone)]
pub(super) struct FirstAnswer<A> {
    pub(super) node: ProcessId,
    /// The number of commands up to the answer.
    pub(super) commands: u64,
    pub(super) answer: A,
}

/// An answer that a replica has just given.
pub(super) struct Answered<'a, A> {
    pub(super) at: AppliedAt,
    pub(super) call: &'a dyn Debug,
    pub(super) answer: &'a A,
}

#[derive(Clone)]
pub(super) struct Replica<M: Machine> {
    pub(super) machine: M,
    pub(super) reference: Arc<Reference<M>>,
}

impl<M: Machine> Replica<M> {
    pub(super) fn state(&self) -> journal::State<'_> {
        journal::State { machine: &self.machine, history: self.reference.history }
    }

    /// Compares the answer that the replica has given in this state with that of the model.
    pub(super) fn wrong_answer(
        &self,
        given: &Answered<'_, M::Answer>,
        expected: &M::Answer,
    ) -> Option<Facts> {
        let Answered { at, call, answer } = *given;
        if answer == expected {
            return None;
        }

        journal::contrast([("the machine", answer), ("the model", expected)]);
        contrast_replicas(at, &self.machine, &self.reference.machine);
        let [answer, expected] = contrasted(answer, expected);
        let state = shown(&self.machine);
        Some(Facts::WrongAnswer { index: at.index, call: shown(call), answer, expected, state })
    }

    /// Compares an answer of the replica with the first one.
    pub(super) fn other_answer(
        &self,
        given: &Answered<'_, M::Answer>,
        first: &FirstAnswer<M::Answer>,
    ) -> Option<Facts> {
        let Answered { at, call, answer } = *given;
        if *answer == first.answer {
            return None;
        }

        // The cause is often a field that `==` leaves out.
        contrast_replicas(at, &self.machine, &self.reference.machine);
        contrast_replicas(at, answer, &first.answer);

        let [answer, other_answer] = contrasted(answer, &first.answer);
        let other = first.node;
        Some(Facts::AnswersDiffer { index: at.index, call: shown(call), answer, other, other_answer })
    }

    /// Compares the state of the replica with that of the first one.
    pub(super) fn other_state(&self, at: AppliedAt, command: &M::Command) -> Option<Facts> {
        let first = &self.reference;
        if self.machine == first.machine {
            return None;
        }

        contrast_replicas(at, &self.machine, &first.machine);
        let [state, other_state] = contrasted(&self.machine, &first.machine);
        let other = first.node;
        Some(Facts::ReplicasDiffer { index: at.index, command: shown(command), state, other, other_state })
    }
}

impl<A: Debug + PartialEq> Answered<'_, A> {
    /// Compares the answer to a retry with the answer that its command got at `first_index`.
    pub(super) fn other_than_original(&self, first_index: u64, original: &A) -> Option<Facts> {
        if self.answer == original {
            return None;
        }

        let [answer, first_answer] = contrasted(self.answer, original);
        let command = shown(self.call);
        Some(Facts::RetryAnswerDiffers { index: self.at.index, command, answer, first_index, first_answer })
    }
}

/// Returns the machine that has read a snapshot of `taken`, or the failure unless the two are equal.
/// A live replica had the state `before`.
pub(super) fn checked_snapshot<M: Machine>(
    index: u64,
    taken: &M,
    before: Option<&M>,
    read: Result<M, Box<dyn Error>>,
) -> Result<M, Box<Facts>> {
    let read = read.map_err(|error| Facts::RestoreFailed { index, error: excerpt(&error.to_string(), 0) })?;
    if read == *taken {
        return Ok(read);
    }

    let label = if before.is_some() { "installed" } else { "restored" };
    journal::contrast([("taken", taken), (label, &read)]);
    let [state, restored] = contrasted(taken, &read);
    Err(Facts::RestoredOtherState { index, state, restored, before: before.map(|state| shown(state)) }.into())
}

/// Notes the fields in which the state or the answer of a replica differs from an earlier one.
fn contrast_replicas(at: AppliedAt, own: &dyn Debug, earlier: &dyn Debug) {
    journal::contrast([(&format!("node {}", at.node), own), ("earlier", earlier)]);
}
