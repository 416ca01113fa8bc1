//! Short runs for tests, written as chains of calls.
//!
//! A run tracks the state of its nodes, so a test names only what matters to it. It does not stop a test from
//! breaking the rules of Raft.

mod checks;
mod cover;

pub(crate) use cover::compacted;

use super::Judge;
use crate::cluster_state::{ClusterState, NodeState};
use seaworthy_record::record::{Effect, Hash64, Members, MessageFacts, Note, Record, Role, SnapshotFacts};
use seaworthy_record::violation::Property;
use sim_core::{MessageId, PanicReport, ProcessId, Stamp, VirtualTime, WriteId};
use std::collections::VecDeque;

/// The properties that have an oracle.
pub(crate) const SAFETY: [Property; Judge::SAFETY.len()] = Judge::SAFETY;

/// A run in the making, with one record per millisecond.
#[derive(Clone, Debug)]
pub(crate) struct Run {
    pub(crate) history: Vec<(Stamp, Record)>,
    pub(crate) mirror: ClusterState,
    writes_issued: u64,
    /// The initial configuration, if the cluster reports configurations.
    initial: Option<Members>,
    /// The configurations in entries: index, hash of the log up to there, and the configuration.
    configurations: Vec<(u64, Hash64, Members)>,
    /// By node: its pending writes.
    writes: Vec<VecDeque<WriteId>>,
}

/// Creates a run of `nodes` nodes that have not started.
pub(crate) fn run(nodes: u16) -> Run {
    Run {
        history: Vec::new(),
        mirror: ClusterState::new(nodes),
        writes_issued: 0,
        initial: None,
        configurations: Vec::new(),
        writes: vec![VecDeque::new(); usize::from(nodes)],
    }
}

/// Returns the hash of a command, made from its name.
pub(crate) fn command(name: &str) -> Hash64 {
    Hash64::of_command(name.as_bytes())
}

/// Returns how a violation describes the entry with this term and command.
pub(crate) fn entry(term: u64, name: &str) -> String {
    format!("an entry of term {term} with hash {}", command(name))
}

/// Returns a configuration of these voters.
pub(crate) fn voters(ids: &[u16]) -> Members {
    Members { voters: ids.iter().copied().map(ProcessId).collect(), ..Members::default() }
}

/// Returns a joint configuration that replaces the voters `outgoing` by `ids`.
pub(crate) fn joint(ids: &[u16], outgoing: &[u16]) -> Members {
    Members { outgoing: voters(outgoing).voters, ..voters(ids) }
}

/// Messages in the short form that tests use.
pub(crate) const fn request_vote(term: u64, last_index: u64, last_term: u64) -> MessageFacts {
    MessageFacts::RequestVote { term, last_index, last_term, transfer: false }
}

pub(crate) const fn grant(term: u64) -> MessageFacts {
    MessageFacts::RequestVoteResponse { term, granted: true }
}

pub(crate) const fn heartbeat(term: u64, commit: u64) -> MessageFacts {
    MessageFacts::AppendEntries { term, prev_index: 0, prev_term: 0, entries: 0, commit }
}

pub(crate) const fn accepted(term: u64, match_index: u64) -> MessageFacts {
    MessageFacts::AppendEntriesAccepted { term, match_index }
}

/// Single records.
impl Run {
    pub(crate) fn nodes(&self) -> u16 {
        u16::try_from(self.mirror.nodes.len()).unwrap()
    }

    pub(crate) fn node(&self, node: u16) -> &NodeState {
        &self.mirror.nodes[usize::from(node)]
    }

    pub(crate) fn record(mut self, record: Record) -> Self {
        let number = self.history.len() as u64 + 1;
        let stamp = Stamp { number, at: VirtualTime::from_nanos(number * 1_000_000) };
        self.mirror.apply(stamp, &record);
        self.history.push((stamp, record));
        self
    }

    pub(crate) fn note(self, node: u16, note: Note) -> Self {
        self.record(Record::Noted { process: ProcessId(node), note })
    }

    pub(crate) fn send(self, from: u16, to: u16, facts: MessageFacts) -> Self {
        let kind = facts.kind();
        let from = ProcessId(from);
        let to = ProcessId(to);
        let id = MessageId { from, to, kind, copy: 0, ordinal: 0, epoch: facts.term() };
        self.record(Record::Sent { id, facts, bytes: 100 })
    }

    pub(crate) fn boot_all(self) -> Self {
        (0..self.nodes()).fold(self, Self::boot)
    }

    /// Starts a node with the state on its disk.
    pub(crate) fn boot(self, node: u16) -> Self {
        self.boot_keeping(node, 0)
    }

    /// Starts a node whose disk kept the oldest `kept` pending writes.
    pub(crate) fn boot_keeping(self, node: u16, kept: usize) -> Self {
        let life = self.node(node).life + 1;
        self.record(Record::Booted { process: ProcessId(node), life }).find_keeping(node, kept)
    }

    /// Does the same, but the node must repair what it found by a write, which is pending.
    pub(crate) fn boot_mending(mut self, node: u16, kept: usize) -> Self {
        let life = self.node(node).life + 1;
        self.writes_issued += 1;
        let write = WriteId(self.writes_issued);
        self.writes[usize::from(node)].push_back(write);
        self.record(Record::Booted { process: ProcessId(node), life })
            .note(node, Note::Mending { write, cut_bytes: 0, repaired_frames: 0 })
            .find_keeping(node, kept)
    }

    fn find_keeping(self, node: u16, kept: usize) -> Self {
        let disk = self.node(node).disk_after(kept);
        let last = disk.log.last_index();
        let hash = disk.log.last_prefix();
        let snapshot = disk.snapshot.as_deref().cloned();
        let base = disk.log.base();
        let run = if base > 0 { self.note(node, Note::RecoveredBase { base }) } else { self };
        run.find(node, disk.term, disk.vote, last, hash, snapshot).tell_members(node)
    }

    pub(crate) fn boot_with(self, node: u16, last_index: u64, last_hash: Hash64) -> Self {
        let disk = self.node(node).durable.clone();
        let snapshot = disk.snapshot.as_deref().cloned();
        self.boot_finding(node, disk.term, disk.vote, last_index, last_hash, snapshot)
    }

    /// Starts a node that reports this state.
    pub(crate) fn boot_finding(
        self,
        node: u16,
        term: u64,
        vote: Option<ProcessId>,
        last_index: u64,
        last_hash: Hash64,
        snapshot: Option<SnapshotFacts>,
    ) -> Self {
        let life = self.node(node).life + 1;
        let run = self.record(Record::Booted { process: ProcessId(node), life });
        run.find(node, term, vote, last_index, last_hash, snapshot)
    }

    fn find(
        self,
        node: u16,
        term: u64,
        vote: Option<ProcessId>,
        last_index: u64,
        last_hash: Hash64,
        snapshot: Option<SnapshotFacts>,
    ) -> Self {
        let snapshot = snapshot.map(Box::new);
        self.note(node, Note::Recovered { term, vote, last_index, last_hash, snapshot })
    }

    /// Completes all pending writes of a node.
    pub(crate) fn settle(self, node: u16) -> Self {
        (0..self.pending(node)).fold(self, |run, _| run.durable(node))
    }

    pub(crate) fn crash(mut self, node: u16) -> Self {
        let lost = std::mem::take(&mut self.writes[usize::from(node)]);
        let writes_lost = u32::try_from(lost.len()).unwrap();
        self.record(Record::Crashed {
            process: ProcessId(node),
            writes_lost,
            synced_lost: 0,
            operation: None,
        })
    }

    pub(crate) fn restart(self, node: u16) -> Self {
        self.crash(node).boot(node)
    }

    pub(crate) fn panic(mut self, node: u16) -> Self {
        self.writes[usize::from(node)].clear();
        let report = PanicReport {
            message: "no progress for 3".to_string(),
            place: "leader.rs:7:1".to_string(),
            kind: None,
        };
        self.record(Record::Panicked { process: ProcessId(node), report: Box::new(report), synced_lost: 0 })
    }

    pub(crate) fn term(self, node: u16, term: u64) -> Self {
        self.note(node, Note::Term { term })
    }

    pub(crate) fn role(self, node: u16, role: Role, term: u64) -> Self {
        self.note(node, Note::Role { role, term })
    }

    pub(crate) fn vote(self, node: u16, term: u64, candidate: u16) -> Self {
        self.note(node, Note::Vote { term, candidate: ProcessId(candidate) })
    }

    pub(crate) fn append_at(self, node: u16, index: u64, term: u64, name: &str) -> Self {
        self.note(node, Note::Append { index, term, command: command(name) })
    }

    /// Appends an entry after the last one.
    pub(crate) fn append(self, node: u16, term: u64, name: &str) -> Self {
        let index = self.node(node).log.last_index() + 1;
        self.append_at(node, index, term, name)
    }

    pub(crate) fn truncate(self, node: u16, from: u64) -> Self {
        self.note(node, Note::Truncate { from })
    }

    pub(crate) fn persist(
        mut self,
        node: u16,
        hard: Option<(u64, Option<ProcessId>)>,
        log: Option<(u64, u64)>,
    ) -> Self {
        self.writes_issued += 1;
        let write = WriteId(self.writes_issued);
        self.writes[usize::from(node)].push_back(write);
        self.note(node, Note::Persist { write, hard, log })
    }

    /// Issues a write of the term and vote in memory.
    pub(crate) fn persist_hard(self, node: u16) -> Self {
        let hard = (self.node(node).term, self.node(node).vote);
        self.persist(node, Some(hard), None)
    }

    /// Issues a write of the log in memory from `first` on.
    pub(crate) fn persist_log(self, node: u16, first: u64) -> Self {
        let count = (self.node(node).log.last_index() + 1).saturating_sub(first);
        self.persist(node, None, Some((first, count)))
    }

    /// Returns the number of pending writes of a node.
    pub(crate) fn pending(&self, node: u16) -> usize {
        self.writes[usize::from(node)].len()
    }

    /// Completes the oldest pending write of a node, if there is one.
    pub(crate) fn durable(mut self, node: u16) -> Self {
        match self.writes[usize::from(node)].pop_front() {
            Some(write) => self.record(Record::WriteDurable { process: ProcessId(node), write }),
            None => self,
        }
    }

    /// Makes the oldest pending write of a node fail.
    pub(crate) fn write_fails(mut self, node: u16) -> Self {
        let write = self.writes[usize::from(node)].pop_front().unwrap();
        let error = sim_core::DiskError::Device;
        self.record(Record::WriteFailed { process: ProcessId(node), write, error })
    }

    /// Completes the youngest pending write of a node, before all the others.
    pub(crate) fn durable_youngest(mut self, node: u16) -> Self {
        let write = self.writes[usize::from(node)].pop_back().unwrap();
        self.record(Record::WriteDurable { process: ProcessId(node), write })
    }

    pub(crate) fn commit(self, node: u16, index: u64) -> Self {
        self.note(node, Note::Commit { index })
    }

    pub(crate) fn apply_with(self, node: u16, index: u64, term: u64, name: &str, state: u64) -> Self {
        self.note(
            node,
            Note::Apply {
                index,
                term,
                command: command(name),
                state: Hash64(state),
                effect: Effect::Carried,
            },
        )
    }

    /// Applies the next entry of the node's log. The state after it is the hash of the log.
    pub(crate) fn apply(self, node: u16) -> Self {
        self.apply_doing(node, [Effect::Carried])
    }

    /// Applies the next entries of the node's log, with these effects.
    pub(crate) fn apply_doing<const N: usize>(self, node: u16, effects: [Effect; N]) -> Self {
        effects.into_iter().fold(self, |run, effect| run.apply_next(node, effect))
    }

    fn apply_next(self, node: u16, effect: Effect) -> Self {
        let index = self.node(node).applied + 1;
        let cell = *self.node(node).log.get(index).unwrap();
        let term = cell.term;
        let command = cell.command;
        let state = cell.prefix;
        self.note(node, Note::Apply { index, term, command, state, effect })
    }
}

/// Steps of Raft that consist of several records.
impl Run {
    /// Makes a node ask all others for their votes.
    pub(crate) fn candidate(self, node: u16, term: u64) -> Self {
        let run = self.candidacy(node, term).vote(node, term, node).persist_hard(node).durable(node);
        let log = &run.node(node).log;
        let facts = request_vote(term, log.last_index(), log.last_term());
        (0..run.nodes()).filter(|to| *to != node).fold(run, |run, to| run.send(node, to, facts))
    }

    /// Makes a node a candidate, without sending anything.
    pub(crate) fn candidacy(self, node: u16, term: u64) -> Self {
        self.term(node, term).role(node, Role::Candidate, term)
    }

    /// Makes a voter enter the term if necessary, and send its vote.
    pub(crate) fn votes(self, voter: u16, term: u64, candidate: u16) -> Self {
        self.decides(voter, term, candidate).persist_hard(voter).durable(voter).send(
            voter,
            candidate,
            grant(term),
        )
    }

    /// Makes a voter decide in memory, without writing or sending anything.
    pub(crate) fn decides(self, voter: u16, term: u64, candidate: u16) -> Self {
        let run = self.follows(voter, term);
        run.vote(voter, term, candidate)
    }

    pub(crate) fn follows(self, node: u16, term: u64) -> Self {
        let run = if self.node(node).term < term { self.term(node, term) } else { self };
        if run.node(node).role == Role::Follower { run } else { run.role(node, Role::Follower, term) }
    }

    /// Makes a node leader by the votes of `voters`.
    pub(crate) fn elect(self, node: u16, term: u64, voters: &[u16]) -> Self {
        let run = self.candidate(node, term);
        voters.iter().fold(run, |run, voter| run.votes(*voter, term, node)).role(node, Role::Leader, term)
    }

    /// Makes a leader append an entry of its term, durably.
    pub(crate) fn lead(self, node: u16, name: &str) -> Self {
        let term = self.node(node).term;
        let run = self.append(node, term, name);
        let last = run.node(node).log.last_index();
        run.persist_log(node, last).durable(node)
    }

    /// Makes a follower copy the leader's log up to `upto`, durably, and confirm it.
    pub(crate) fn replicate(self, leader: u16, follower: u16, upto: u64) -> Self {
        let run = self.receive(leader, follower, upto).durable(follower).durable(follower);
        let term = run.node(leader).term;
        let last = upto;
        run.send(follower, leader, accepted(term, last))
    }

    /// Does the same in memory, without sending a confirmation.
    pub(crate) fn receive(self, leader: u16, follower: u16, upto: u64) -> Self {
        let term = self.node(leader).term;
        let leaders = self.node(leader).log.clone();
        let commit = self.node(leader).commit;
        let mut run = self.send(leader, follower, heartbeat(term, commit)).follows(follower, term);
        if run.node(follower).durable.term < term {
            run = run.persist_hard(follower);
        }

        let same = {
            let log = &run.node(follower).log;
            let both = |i: u64| leaders.prefix_at(i).is_some() && leaders.prefix_at(i) == log.prefix_at(i);
            // If one of them has compacted entries that the other has, continue from the other's base.
            (0..=upto).rfind(|i| both(*i)).unwrap_or_else(|| leaders.base().max(log.base()).min(upto))
        };
        if same == upto {
            return run;
        }

        if run.node(follower).log.last_index() > same {
            let held = run.node(follower).members_index;
            run = run.truncate(follower, same + 1);
            run = if held > same { run.tell_members(follower) } else { run };
        }
        for (index, cell) in (same + 1..).zip(leaders.run(same + 1, upto - same)) {
            run = run.note(follower, Note::Append { index, term: cell.term, command: cell.command });
            let here = (index, cell.prefix);
            let holds = run.configurations.iter().any(|(index, prefix, _)| (*index, *prefix) == here);
            run = if holds { run.tell_members(follower) } else { run };
        }
        run.persist_log(follower, same + 1)
    }
}
