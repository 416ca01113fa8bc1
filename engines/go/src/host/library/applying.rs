//! Passes what a program applies and restores to its key-value store, and to the inference.

use super::{LibraryProcess, evidence, known};
use crate::host::frames::OwnState;
use crate::host::inference::ObservedApply;
use seaworthy_kv::Answer;
use seaworthy_record::record::{Effect, Hash64, ProgramNote};
use seaworthy_runner::adapter::program::{Fx, Notebook, invalid};

impl LibraryProcess {
    /// Applies an entry, which may have no command of ours.
    pub(super) fn apply(&mut self, index: u64, command: Option<Vec<u8>>, own: OwnState<'_>, fx: Fx<'_, '_>) {
        let before = self.machine.state();
        let leader_term = self.leader_term();
        let Some(command) = command else {
            let effect = Effect::Carried;
            let entry = ObservedApply { index, command: Hash64::NOOP, before, after: before, effect };
            return self.observe(fx, |node| node.applies(entry, leader_term));
        };
        if index == 0 {
            invalid("the node applies a command before the first index: set `Program.CountsFromZero`", fx);
        }

        let id = fx.id();
        let first = &mut evidence(fx).first_states;
        let (effect, response) = self.machine.apply(id, index, &command, own, first);
        self.note_difference(own, fx);

        let hash = Hash64::of_command(&command);
        let after = self.machine.state();
        let entry = ObservedApply { index, command: hash, before, after, effect };
        self.observe(fx, |node| node.applies(entry, leader_term));
        self.machine.answer(hash, &Answer::Done(response), index, fx);
    }

    /// Answers the request with this number with the state of the store.
    pub(super) fn take_snapshot(&mut self, number: u64, fx: Fx<'_, '_>) {
        self.program.done(number, &self.machine.store().snapshot());
        if !self.config.library.shows.stores {
            let applied = known(fx).applied;
            self.observe(fx, |node| node.took_snapshot(applied));
        }
    }

    pub(super) fn restore(&mut self, index: u64, snapshot: &[u8], own: OwnState<'_>, fx: Fx<'_, '_>) {
        if !self.machine.restore(snapshot, own, &evidence(fx).first_states) {
            invalid("the node restores a snapshot that no state machine wrote", fx);
        }
        self.note_difference(own, fx);

        let state = self.machine.state();
        let leader_term = self.leader_term();
        let own_term = known(fx).log.term_at(index);
        self.observe(fx, |node| node.restores(index, state, leader_term));

        let id = fx.id();
        let has_conflict = own_term.is_some() && own_term != known(fx).log.term_at(index);
        fx.notebook::<Notebook>().count_install(id, index, has_conflict);
    }

    /// Records both states if the program's own differs from that of another node.
    fn note_difference(&self, own: OwnState<'_>, fx: Fx<'_, '_>) {
        if let Some(texts) = evidence(fx).first_states.difference(self.machine.store().hash(), own) {
            fx.note(ProgramNote::States(texts).into());
        }
    }
}
