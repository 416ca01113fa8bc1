//! The crate's `Ready` loop, with asynchronous writes and an asynchronous state machine.

use crate::convert::{self, node_id, optional_node_id};
use crate::node::RaftRs;
use raft::eraftpb::{Message, MessageType};
use raft::{Ready, SnapshotStatus, StateRole};
use seaworthy::node::{HardState, Host, LogIndex, PersistId, Report, Role, Term, Write};

/// A write in progress, and what waits for it.
pub struct Unsynced {
    write: PersistId,
    /// The number of the last `Ready` that is persisted with it.
    ready: u64,
    messages: Vec<Message>,
    /// Whether it changes the term or the vote.
    pub has_hard_state: bool,
}

impl RaftRs {
    /// Carries out everything that the crate asks for.
    pub fn process_ready(&mut self, host: &mut impl Host<Message>) {
        while self.raw.has_ready() {
            let mut ready = self.raw.ready();
            let number = ready.number();
            self.report_role(host);
            self.persist(&mut ready, host);

            for entry in ready.take_committed_entries() {
                host.apply(LogIndex(entry.index), &self.raw.store().convert(&entry));
            }
            for state in ready.take_read_states() {
                self.finish_read(&state, host);
            }

            let mut now = ready.take_messages();
            let mut later = ready.take_persisted_messages();
            self.raw.advance_append_async(ready);
            if self.must_wait_for_term() {
                later.append(&mut now);
            }
            self.send(now, host);

            // A `Ready` without a write of its own still waits for the earlier ones.
            if let Some(last) = self.unsynced.back_mut() {
                last.ready = number;
                last.messages.append(&mut later);
            } else {
                self.raw.on_persist_ready(number);
                self.send(later, host);
            }
        }

        if self.raw.store().needs_snapshot.take() {
            host.request_snapshot();
        }
    }

    fn report_role(&mut self, host: &mut impl Host<Message>) {
        let raft = &self.raw.raft;
        let before = std::mem::replace(&mut self.role, (raft.state, raft.term));
        if before == self.role {
            return;
        }

        let term = Term(raft.term);
        let role = match raft.state {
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

    /// Begins the write of a `Ready`, if it needs one, and reports its commit index.
    fn persist(&mut self, ready: &mut Ready, host: &mut impl Host<Message>) {
        let state = self.raw.raft.hard_state();
        let hard = HardState { term: Term(state.term), vote: optional_node_id(state.vote) };
        let hard = (std::mem::replace(&mut self.hard, hard) != hard).then_some(hard);

        let store = self.raw.mut_store();
        let snapshot = (!ready.snapshot().is_empty()).then(|| convert::snapshot(ready.snapshot()));
        if let Some(snapshot) = &snapshot {
            store.install(snapshot);
            host.install(snapshot);
            self.applied = snapshot.index.0;
        }
        let log = store.append(ready.take_entries());

        let before = std::mem::replace(&mut self.commit, state.commit);
        // The commit index goes with the next write. It gets one of its own only if it decides the
        // configuration.
        if before != state.commit {
            host.set_metadata(&state.commit.to_le_bytes());
        }

        // A crash can follow the write at once, so the report comes first, unless it covers entries of this
        // write.
        let report = Report::Committed(LogIndex(state.commit));
        let is_written = log.as_ref().is_none_or(|log| state.commit < log.first.0);
        if before != state.commit && is_written {
            host.report(&report);
        }
        if ready.must_sync() || (ready.hs().is_some() && store.next_change(before, state.commit).is_some()) {
            self.unsynced.push_back(Unsynced {
                write: host.persist(&Write { hard, snapshot, log, ..Write::default() }),
                ready: ready.number(),
                messages: Vec::new(),
                has_hard_state: hard.is_some(),
            });
        }
        if !is_written {
            host.report(&report);
        }
    }

    fn send(&mut self, messages: Vec<Message>, host: &mut impl Host<Message>) {
        for message in messages {
            // The transport has done its part. If the snapshot is lost, the follower refuses the next
            // entries.
            if message.msg_type() == MessageType::MsgSnapshot {
                self.raw.report_snapshot(message.to, SnapshotStatus::Finish);
            }
            host.send(node_id(message.to), message);
        }
    }

    pub fn on_durable(&mut self, write: PersistId, host: &mut impl Host<Message>) {
        // The crate does not wait for the node's own snapshots and compactions.
        if self.unsynced.front().is_some_and(|first| first.write == write)
            && let Some(Unsynced { ready, messages, .. }) = self.unsynced.pop_front()
        {
            self.raw.on_persist_ready(ready);
            self.send(messages, host);
            self.advance_applied();
        }
    }

    pub fn on_applied(&mut self, applied: u64, host: &mut impl Host<Message>) {
        while let Some(entry) = self.raw.store().next_change(self.applied, applied) {
            self.applied = entry.index;
            let change = convert::change_in(entry);
            let state = self.raw.apply_conf_change(&change).expect("the leader has validated the change");
            let membership = convert::configuration(&state);
            assert_eq!(
                &membership,
                self.raw.store().configuration_at(self.applied),
                "the crate agrees on the result"
            );
            host.report(&Report::Membership { index: LogIndex(self.applied), membership });
            self.guard_new_configuration();
            self.process_ready(host);
        }
        self.applied = applied;
        self.advance_applied();
    }

    /// Tells the crate what is applied. It accepts the index of a snapshot only once the snapshot is durable.
    fn advance_applied(&mut self) {
        let log = &self.raw.raft.raft_log;
        if log.applied < self.applied && self.applied <= log.persisted {
            self.raw.advance_apply_to(self.applied);
        }
    }
}
