//! Compares the state machines of a run with one independent model.
//!
//! The model follows whichever node applies a command first. The oracles compare the other nodes with that
//! one.

use super::replicas::{AppliedAt, Replicas};
use super::{AnyProcess, notes};
use seaworthy_kv::{Applied, Machine, Mismatch, Model};
use seaworthy_record::record::Note;
use seaworthy_record::violation::BrokenRule;
use sim_core::Effects;

/// The run state if the nodes are state machines.
#[derive(Clone, Debug, Default)]
pub(crate) struct SharedModel {
    /// `None` before the first command.
    model: Option<Model>,
    /// The index of the last command. After a mismatch it is the highest one, which ends the comparison.
    index: u64,
    /// The replicas of a test's state machine, if the run has one.
    pub(crate) replicas: Option<Box<dyn Replicas>>,
}

impl SharedModel {
    /// Returns a copy without the replicas, which start again from the disks of their nodes.
    pub(crate) fn saved(&self) -> Self {
        Self { model: self.model.clone(), index: self.index, replicas: None }
    }

    /// Returns to a [saved](Self::saved) state.
    pub(crate) fn restore(&mut self, saved: &Self) {
        self.model.clone_from(&saved.model);
        self.index = saved.index;
    }

    /// Returns a model that begins with the next command.
    pub(crate) fn with(replicas: Option<Box<dyn Replicas>>) -> Self {
        Self { replicas, ..Self::default() }
    }
}

/// Calls `action` with the replicas, and reports a rule that they break. Does nothing if the run has none, or
/// the node has stopped.
#[cold]
pub(super) fn with_replicas<T>(
    index: u64,
    fx: &mut Effects<'_, AnyProcess>,
    action: impl FnOnce(&mut dyn Replicas, AppliedAt) -> T,
) -> Option<T> {
    if fx.has_stopped() {
        return None;
    }
    let at = AppliedAt { node: fx.id(), index };
    let replicas = fx.notebook::<SharedModel>().replicas.as_deref_mut()?;
    let result = action(replicas, at);
    if let Some(facts) = replicas.take_failure() {
        notes::rare(fx, Note::MachineFailed(BrokenRule::of(facts)));
    }
    Some(result)
}

/// Applies a command to a machine, and to the model unless another node has applied it before.
pub(super) fn apply(
    machine: &mut Machine,
    index: u64,
    bytes: &[u8],
    fx: &mut Effects<'_, AnyProcess>,
) -> (Applied, Option<Mismatch>) {
    if fx.has_stopped() {
        return (machine.apply(index, bytes), None);
    }
    let shared = fx.notebook::<SharedModel>();
    let is_first = index > shared.index;
    if is_first {
        shared.model.get_or_insert_with(|| Model::like(machine));
        shared.index = index;
    }

    let applied = match shared.replicas {
        Some(_) => with_replicas(index, fx, |replicas, at| replicas.apply(at, machine, bytes))
            .expect("the node is running"),
        None => machine.apply(index, bytes),
    };
    if !is_first {
        return (applied, None);
    }

    let model = fx.notebook::<SharedModel>().model.as_mut().expect("it was created above");
    let mismatch = model.follow(bytes, &applied, machine).err();
    (applied, mismatch)
}

/// Compares all keys and sessions of a machine with the model, if it has applied the same commands.
pub(super) fn compare(machine: &Machine, fx: &mut Effects<'_, AnyProcess>) {
    let shared = fx.notebook::<SharedModel>();
    if let Some(model) = &shared.model
        && machine.applied() >= shared.index
        && let Err(mismatch) = model.compare(machine)
    {
        report(mismatch, machine.applied(), fx);
    }
}

#[cold]
pub(super) fn report(
    Mismatch { is_of_sessions, what }: Mismatch,
    index: u64,
    fx: &mut Effects<'_, AnyProcess>,
) {
    fx.notebook::<SharedModel>().index = u64::MAX;
    notes::rare(fx, Note::DiffersFromModel { index, is_of_sessions, how: what.into() });
}
