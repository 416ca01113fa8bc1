//! The key-value store of a node that is a program, and the clients that wait for it.
//!
//! The program says what it applies, and the store is here. So clients and their checks work with any
//! program.

use super::states::FirstStates;
use crate::host::frames::OwnState;
use seaworthy_kv::{Answer, Config, Machine, RequestId, Response};
use seaworthy_record::record::{Effect, Hash64};
use seaworthy_runner::adapter::Answered;
use seaworthy_runner::adapter::program::{Fx, Reader, answer_to, effect};
use sim_core::ProcessId;

#[derive(Clone, Debug)]
pub(super) struct StateMachine {
    store: Machine,
    /// The hash of the program's own state machine, if it has one.
    own: u64,
    /// The clients that wait for a command.
    waiting: Vec<(ProcessId, RequestId, Hash64)>,
    /// The reads that wait for an index.
    ready: Vec<(u64, Reader)>,
}

impl StateMachine {
    pub(super) fn new(config: Config) -> Self {
        Self { store: Machine::new(config), own: 0, waiting: Vec::new(), ready: Vec::new() }
    }

    pub(super) const fn store(&self) -> &Machine {
        &self.store
    }

    pub(super) const fn state(&self) -> Hash64 {
        // A state machine that has applied no command has no hash of its own yet.
        Hash64(self.store.hash() ^ if self.store.applied() == 0 { 0 } else { self.own })
    }

    /// Applies a command on a node. `own` is the program's state after it.
    pub(super) fn apply(
        &mut self,
        node: ProcessId,
        index: u64,
        command: &[u8],
        own: OwnState<'_>,
        first: &mut FirstStates,
    ) -> (Effect, Response) {
        let applied = self.store.apply(index, command);
        if own.hash != Some(0) {
            first.add(self.store.hash(), node, own);
        }
        self.own = first.hash_to_record(self.store.hash(), own);

        (effect(applied.effect), applied.response)
    }

    /// Replaces the store by a snapshot. Returns false if no store wrote these bytes.
    pub(super) fn restore(&mut self, snapshot: &[u8], own: OwnState<'_>, first: &FirstStates) -> bool {
        let Ok(store) = Machine::restore(snapshot) else { return false };
        self.store = store;
        self.own = first.hash_to_record(self.store.hash(), own);
        true
    }

    pub(super) fn wait(&mut self, client: ProcessId, id: RequestId, command: Hash64) {
        self.waiting.push((client, id, command));
    }

    /// Forgets the earlier requests of a client.
    pub(super) fn forget(&mut self, client: ProcessId) {
        self.waiting.retain(|(other, ..)| *other != client);
        self.ready.retain(|(_, reader)| reader.client.is_none_or(|(other, _)| other != client));
    }

    /// Answers the clients that wait for a command.
    pub(super) fn answer(&mut self, command: Hash64, answer: &Answer, index: u64, fx: Fx<'_, '_>) {
        for (client, id, _) in self.waiting.extract_if(.., |(.., waited)| *waited == command) {
            answer_to(client, Answered { id, answer: answer.clone(), index }, fx);
        }
    }

    /// Serves a read once `index` is applied.
    pub(super) fn read_at(&mut self, index: u64, reader: Reader) {
        self.ready.push((index, reader));
    }

    /// Serves the reads that wait for at most this index.
    pub(super) fn serve(&mut self, index: u64, fx: Fx<'_, '_>) {
        for (_, reader) in self.ready.extract_if(.., |(due, _)| *due <= index) {
            if let Some(((client, id), key)) = reader.client.zip(reader.key) {
                let answer = Answer::Read { value: self.store.read(key).cloned(), index };
                answer_to(client, Answered { id, answer, index }, fx);
            }
        }
    }
}
