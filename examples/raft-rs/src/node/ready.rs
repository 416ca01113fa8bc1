//! The crate's `Ready` loop, with an asynchronous state machine.

use crate::choices::Applied;
use crate::convert::{self, node_id};
use crate::node::RaftRs;
use raft::eraftpb::{ConfChange, ConfChangeV2, Entry, EntryType, Message};
use raft::{Ready, StateRole};
use seaworthy::node::{EntryKind, Host, LogIndex, Report, Role, Term, ensure};

impl RaftRs {
    /// Reports the stored commit index, and brings the host's state machine to where the crate assumes it.
    pub fn report_recovery(&mut self, host: &mut impl Host<Message>) {
        let store = self.raw.store();
        self.commit = self.raw.raft.raft_log.committed;
        if self.commit > store.snapshot_index() {
            host.report(&Report::Committed(LogIndex(self.commit)));
        }

        for index in store.snapshot_index() + 1..=self.applied {
            let entry = store.convert(store.entry(index));
            host.apply(LogIndex(index), &entry);
            if let EntryKind::Change(membership) = entry.kind {
                host.report(&Report::Membership { index: LogIndex(index), membership });
            }
        }
    }

    /// Carries out everything that the crate asks for.
    pub fn process_ready(&mut self, host: &mut impl Host<Message>) {
        while self.raw.has_ready() {
            self.check_messages();
            self.check_log();
            let mut ready = self.raw.ready();
            self.report_role(&ready, host);
            self.persist(&mut ready, host);

            self.apply(ready.take_committed_entries(), host);
            for state in ready.take_read_states() {
                self.finish_read(&state, host);
            }

            if self.blocks || (self.choices.advances_synchronously && self.unsynced.is_empty()) {
                self.advance_synchronously(ready, host);
            } else {
                self.advance_asynchronously(ready, host);
            }
        }

        if self.raw.store().needs_snapshot.take() {
            host.request_snapshot();
        }
    }

    fn advance_asynchronously(&mut self, mut ready: Ready, host: &mut impl Host<Message>) {
        let number = ready.number();
        let mut now = ready.take_messages();
        let mut later = ready.take_persisted_messages();
        self.raw.advance_append_async(ready);
        if self.must_wait_for_term() {
            later.append(&mut now);
        }
        self.send(now, host);
        self.finish_after_writes(number, later, host);
    }

    /// Finishes a `Ready` whose write is durable, and the `LightReady` that follows from it.
    fn advance_synchronously(&mut self, mut ready: Ready, host: &mut impl Host<Message>) {
        let number = ready.number();
        let mut messages = ready.take_messages();
        messages.append(&mut ready.take_persisted_messages());
        let is_applied = self.applied == self.handed_out;
        let committed = self.raw.raft.raft_log.committed;
        let mut light = if is_applied { self.raw.advance(ready) } else { self.raw.advance_append(ready) };
        self.send(messages, host);

        let commit = Some(self.raw.raft.raft_log.committed).filter(|commit| *commit > committed);
        ensure("advance", "return the commit index only if it has grown", light.commit_index() == commit);
        if let Some(commit) = light.commit_index() {
            self.persist_commit(commit, number, host);
        }
        self.apply(light.take_committed_entries(), host);
        self.send(light.take_messages(), host);
    }

    fn apply(&mut self, entries: Vec<Entry>, host: &mut impl Host<Message>) {
        self.check_committed_size(&entries);
        let store = self.raw.store();
        for entry in entries {
            self.handed_out = entry.index;
            if self.choices.applied != Applied::Unset || entry.index > store.snapshot_index() {
                host.apply(LogIndex(entry.index), &store.convert(&entry));
            }
        }
    }

    fn report_role(&mut self, ready: &Ready, host: &mut impl Host<Message>) {
        let raft = &self.raw.raft;
        let state = ready.ss().map_or(self.role.0, |soft| soft.raft_state);
        let before = std::mem::replace(&mut self.role, (state, raft.term));
        if before == self.role {
            return;
        }

        let term = Term(raft.term);
        let role = match state {
            StateRole::Follower => Role::Follower,
            StateRole::PreCandidate => Role::PreCandidate,
            StateRole::Candidate => Role::Candidate,
            StateRole::Leader => Role::Leader,
        };

        // A sole voter campaigns and wins in one call.
        if role == Role::Leader && before.1 != raft.term {
            host.report(&Report::Role { role: Role::Candidate, term });
            host.report(&Report::Vote { term, candidate: node_id(raft.vote) });
        }
        host.report(&Report::Role { role, term });
    }

    pub fn on_applied(&mut self, applied: u64, host: &mut impl Host<Message>) {
        while let Some(entry) = self.raw.store().next_change(self.applied, applied) {
            self.applied = entry.index;
            let result = if entry.entry_type() == EntryType::EntryConfChange {
                let change: ConfChange = convert::decode_change(entry);
                self.raw.apply_conf_change(&change)
            } else {
                let change: ConfChangeV2 = convert::decode_change(entry);
                self.raw.apply_conf_change(&change)
            };
            let state = result.expect("the leader has validated the change");
            let membership = convert::configuration(&state);
            assert_eq!(
                &membership,
                self.raw.store().configuration_at(self.applied),
                "the crate agrees on the result"
            );
            host.report(&Report::Membership { index: LogIndex(self.applied), membership });
            self.guard_new_configuration();
            self.renew_limits();
            self.process_ready(host);
        }
        // A deferred `Ready` may just have installed a later snapshot.
        self.applied = self.applied.max(applied);
        self.advance_applied();
    }

    /// Tells the crate what is applied. It accepts the index of a snapshot only once the snapshot is durable.
    pub fn advance_applied(&mut self) {
        let log = &self.raw.raft.raft_log;
        if log.applied < self.applied && self.applied <= log.persisted {
            if self.applied == self.handed_out {
                self.raw.advance_apply();
            } else {
                self.raw.advance_apply_to(self.applied);
            }
            ensure(
                "advance_apply",
                "record the applied index",
                self.raw.raft.raft_log.applied == self.applied,
            );
        }
    }
}
