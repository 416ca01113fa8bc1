//! Sending snapshots, and installing those of a leader (Raft §7).
//!
//! A snapshot travels in chunks, and the follower answers each with the number of bytes that it has. All
//! chunks must come from one leader. With the last one, the snapshot replaces the follower's log, state
//! machine and configuration. A follower that has the snapshot's last entry, or has committed its index,
//! installs nothing.

use std::sync::Arc;

use super::RaftNode;
use crate::membership::{Configuration, ConfigurationHistory};
use crate::message::{FlaggedRound, Message, NO_ROUND};
use crate::payload::Payload;
use crate::step::{Event, Output, Outputs, ReadRefusal, Refusal};
use crate::storage::{Snapshot, SnapshotMeta};
use crate::types::{LogIndex, NodeId, Term};

/// A part of a snapshot that a leader sends.
#[derive(Clone)]
pub(crate) struct Chunk {
    pub(crate) meta: Arc<SnapshotMeta>,
    pub(crate) offset: u64,
    /// The size of the whole snapshot in bytes.
    pub(crate) total: u64,
    pub(crate) bytes: Payload,
}

/// How much of a snapshot a member has.
#[derive(Clone, Copy)]
pub(crate) struct Receipt {
    /// The last index that the snapshot covers.
    pub(crate) index: LogIndex,
    /// The number of bytes that have arrived.
    pub(crate) received: u64,
    /// Whether the member needs no more of it.
    pub(crate) done: bool,
}

/// A snapshot of which some chunks have arrived, all from one leader: another leader's snapshot of the same
/// index may have other bytes.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct IncomingSnapshot {
    from: NodeId,
    term: Term,
    pub(crate) meta: Arc<SnapshotMeta>,
    pub(crate) total: u64,
    pub(crate) bytes: Vec<u8>,
}

impl IncomingSnapshot {
    pub(super) fn index(&self) -> LogIndex {
        self.meta.index
    }

    pub(crate) fn continues_with(&self, from: NodeId, term: Term, chunk: &Chunk) -> bool {
        (self.from, self.term, &self.meta, self.total) == (from, term, &chunk.meta, chunk.total)
    }
}

impl RaftNode {
    pub(crate) fn on_send_snapshot(&mut self, to: NodeId, out: &mut Outputs) {
        let reason = match (self.leading(), self.members.position(to)) {
            (Err(reason), _) => reason,
            (Ok(_), Some(position)) if to != self.id => {
                let has_snapshot = self.snapshot.is_some();
                let Some((sender, followers)) = self.replication() else { return };
                if has_snapshot {
                    return sender.begin_snapshot(position, &mut followers[position], out);
                }
                Refusal::NoSnapshot
            }
            (Ok(_), _) => Refusal::NotAMember(to),
        };
        out.push(Output::Refused { reason });
    }

    pub(super) fn on_install_snapshot(
        &mut self,
        from: NodeId,
        term: Term,
        mut round: FlaggedRound,
        chunk: Chunk,
        out: &mut Outputs,
    ) {
        let index = chunk.meta.index;
        let is_stale = term < self.hard_state.term;
        let (received, done) = if is_stale {
            (0, false)
        } else if !self.follow(from, &mut round, out) {
            return;
        } else if self.is_backlogged() {
            return self.stall(from, round, out);
        } else if self.has_contents_of(&chunk.meta) {
            // Keep the chunks of a newer snapshot (etcd `snapshot_succeed_via_app_resp.txt`).
            self.incoming_snapshot.take_if(|incoming| incoming.meta.index <= index);
            self.commit_to(index.min(self.log.last_index()), out);
            (chunk.total, true)
        } else {
            self.receive(from, chunk, out)
        };

        let term = self.hard_state.term;
        let round = if is_stale { NO_ROUND } else { round.bits() };
        let response = Message::InstallSnapshotResponse { term, round, index, received, done };
        if done {
            self.send_when_durable(from, response, out);
        } else {
            self.send_in_term(from, response, out);
        }
    }

    /// Returns whether the node already has everything that a snapshot holds: it has the last entry, or has
    /// committed that index.
    fn has_contents_of(&self, snapshot: &SnapshotMeta) -> bool {
        bug_hook!(self.has_contents_of(snapshot));
        snapshot.index <= self.commit_index || self.log.term_at(snapshot.index) == Some(snapshot.term)
    }

    /// Adds a chunk if it is the next one, and installs the snapshot with the last one. Returns how many
    /// bytes have arrived, and whether that is all.
    pub(crate) fn receive(&mut self, from: NodeId, chunk: Chunk, out: &mut Outputs) -> (u64, bool) {
        bug_hook!(self.receive(from, &chunk, out));
        let term = self.hard_state.term;
        let incoming = self.incoming_snapshot.take();
        let mut incoming =
            incoming.filter(|incoming| incoming.continues_with(from, term, &chunk)).unwrap_or_else(|| {
                let meta = Arc::clone(&chunk.meta);
                let total = chunk.total;
                IncomingSnapshot { from, term, meta, total, bytes: Vec::new() }
            });

        let received = incoming.bytes.len() as u64;
        if received == chunk.offset && chunk.bytes.len() as u64 <= chunk.total - received {
            incoming.bytes.extend_from_slice(chunk.bytes.as_slice());
        }

        let received = incoming.bytes.len() as u64;
        if received < chunk.total {
            self.incoming_snapshot = Some(incoming);
            self.refuse_forwarded_reads(ReadRefusal::Behind, out);
            return (received, false);
        }

        self.install(&incoming.meta, incoming.bytes, out);
        (chunk.total, true)
    }

    /// Replaces the log by a snapshot. The log lacks the snapshot's last entry, so its uncommitted entries
    /// may conflict with it.
    fn install(&mut self, meta: &SnapshotMeta, bytes: Vec<u8>, out: &mut Outputs) {
        bug_hook!(self.install());
        let SnapshotMeta { index, term, membership } = meta.clone();
        let committed = self.commit_index.min(self.log.last_index());
        if committed < self.log.last_index() {
            out.push(Output::Event(Event::Truncated { from: committed.next() }));
        }

        let snapshot = Arc::new(Snapshot { index, term, membership, data: Arc::from(bytes) });
        self.log.reset(index, term);
        self.durability.log_replaced(Arc::clone(&snapshot), committed);
        self.pending_compactions.clear();
        // Frees the old log on the disk. A node that keeps getting snapshots takes none of its own.
        self.pending_compactions.push_back((self.durability.latest_write(), index));

        self.commit_index = index;
        self.applied_index = index;
        self.host_applied_index = index;
        out.push(Output::Event(Event::SnapshotInstalled { index, term }));
        self.snapshot = Some(Arc::clone(&snapshot));
        let configuration = Arc::clone(&snapshot.membership);
        // The state machine comes first, because what follows refers to it.
        out.push(Output::Install { snapshot });
        self.install_configuration(index, configuration, out);
    }

    /// Puts a snapshot's configuration in force, whatever the log said.
    fn install_configuration(
        &mut self,
        index: LogIndex,
        configuration: Arc<Configuration>,
        out: &mut Outputs,
    ) {
        bug_hook!(self.install_configuration(out));
        self.configurations = ConfigurationHistory::new(index, configuration);
        self.configuration_changed(out);
    }

    /// A member reports how much of a snapshot it has.
    pub(crate) fn on_install_snapshot_response(
        &mut self,
        from: NodeId,
        term: Term,
        round: u64,
        receipt: Receipt,
        out: &mut Outputs,
    ) {
        let Receipt { index, received, done } = receipt;
        self.time_chunk(from, received, done);
        let Some(position) = self.note_response(from, term, round) else { return };

        if done {
            self.on_accepted(from, position, index, out);
            bug_hook!(self.on_snapshot_done(from, out));
        } else if let Some((sender, followers)) = self.replication() {
            let progress = &mut followers[position];
            if let Some(transfer) = &mut progress.snapshot
                && transfer.meta.index == index
                && received <= transfer.snapshot.data.len() as u64
            {
                let advanced = received > transfer.offset;
                // A lower count is late if it is from a round before the current chunk. If not, the follower
                // may have lost its chunks, and gets them again with the next heartbeat.
                if advanced || (received < transfer.offset && round + 1 >= progress.retry_round) {
                    transfer.offset = received;
                    transfer.is_overdue = true;
                }
                if advanced {
                    sender.send_chunk(position, progress, out);
                }
            }
        }

        self.on_round_progress(out);
    }
}
