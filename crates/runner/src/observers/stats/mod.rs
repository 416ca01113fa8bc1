//! Statistics of a run, counted from its records. They show whether a campaign exercised what it was meant
//! to.
//!
//! Owns the counts, and the check that a cluster is quiet. Must not depend on the simulation, nor check
//! properties.

mod calls;
mod disks;
mod disruptions;
mod floods;
mod lines;
mod links;
mod repeats;

pub use calls::CallMeter;
pub(crate) use disruptions::Disruptions;
pub(crate) use floods::MessageMeter;
pub(crate) use lines::PrintedLines;
pub(crate) use links::{LinkTraffic, MessageGroup};

use disks::Disks;
use repeats::Repeats;
use seaworthy_checker::oracles::Judge;
use seaworthy_outcome::{RunStats, ServerObserver, Situations};
use seaworthy_record::record::{
    ClientNote, Members, MessageFacts, Note, Observation, Outcome, ProgramNote, Record, Role,
};
use seaworthy_record::violation::Property;
use sim_core::small_map::{SmallMap, SmallSet};
use sim_core::{
    CrashMode, CrashPoint, DiskQuality, Interest, Observer, ProcessId, RecordKind, Stamp, VirtualTime,
};

/// The most records in [`RunStats::evidence`].
const EVIDENCE_MAX: usize = 256;

/// Collects the statistics during a run.
#[derive(Clone, Debug, Default)]
pub struct StatsCollector {
    stats: RunStats,
    disks: Disks,
    pub(crate) calls: CallMeter,
    pub(crate) situations: Situations,
    /// Traffic by link. It is counted only if a predicate can ask for it.
    pub(crate) links: Option<LinkTraffic>,
    pub(crate) lines: PrintedLines,
    /// Lost and late messages. They are kept only for programs, where one holds up the next.
    pub(crate) disruptions: Option<Disruptions>,
    /// By node: the indexes of configurations in its log that are not known to be committed.
    pending: SmallMap<ProcessId, Vec<u64>>,
    /// The latest configuration and its index, if nodes use one only once it is applied.
    applied: Option<(u64, Members)>,
    /// Whether the entry at index 1 is the initial configuration, and no change.
    pub(crate) bootstraps: bool,
    /// The admin client of a server. Its calls are not part of the scenario.
    pub(crate) admin_client: Option<ProcessId>,
    /// The faults and steps of opaque servers.
    pub(crate) server: Option<Box<ServerObserver>>,
    /// Finds a flood among the messages of such servers.
    pub(crate) messages: Option<Box<MessageMeter>>,
    /// The record with the stack of the first process of such a server that has crashed.
    pub first_stack: Option<Stamp>,
    /// How often a node has become a candidate.
    pub candidacies: u64,
    /// By node: the paths that its last lossy crash may have brought back, until it changes them again.
    removed: SmallMap<ProcessId, SmallSet<String>>,
    /// The highest index that any node knows to be committed.
    committed: u64,
    /// Whether the steps are done. From then on, injected changes heal the cluster and do not count as
    /// faults.
    steps_are_done: bool,
    listener: Option<Listener>,
}

/// What the liveness check wants to know about the messages.
#[derive(Clone, Debug)]
enum Listener {
    /// The nodes that should be quiet, and the number of messages between them.
    Noise(Vec<ProcessId>, u64),
    Repeats(Box<Repeats>),
}

impl StatsCollector {
    const INTEREST: Interest = Interest::of(&[RecordKind::Noted, RecordKind::Crashed]).union(Disks::INTEREST);

    /// Creates a collector for nodes whose disks begin with these settings.
    pub(crate) fn new(disks: impl Iterator<Item = (DiskQuality, CrashMode)>) -> Self {
        Self { disks: Disks::new(disks), ..Self::default() }
    }

    /// Counts a configuration change when the first node applies it.
    pub(crate) fn expect_configurations_on_apply(&mut self) {
        self.applied = Some((0, Members::default()));
    }

    /// Notes that the steps are done, with the highest committed index.
    pub(crate) fn steps_done(&mut self, committed: u64) {
        self.stats.committed = committed;
        self.steps_are_done = true;
    }

    /// Notes a crash point at a file site, which no record shows.
    pub(crate) fn note_crash_point(&mut self, node: ProcessId, when: CrashPoint) {
        self.disks.note_crash_point(node, when);
    }

    /// Notes that the healed cluster serves.
    pub(crate) fn recovered(&mut self, at: VirtualTime) {
        self.stats.recovered_at.get_or_insert(at);
    }

    /// Returns the number of leaders elected so far.
    pub(crate) const fn elections(&self) -> u64 {
        self.stats.elections
    }

    /// Starts to count the messages among `nodes`, except heartbeats and their responses.
    pub(crate) fn listen(&mut self, nodes: Vec<ProcessId>) {
        self.listener = Some(Listener::Noise(nodes, 0));
    }

    /// Returns the number of messages since [`listen`](Self::listen), and stops counting.
    pub(crate) fn heard(&mut self) -> u64 {
        if let Some(Listener::Noise(_, heard)) = self.listener.take() { heard } else { 0 }
    }

    /// Starts to compare the messages of `nodes` with their earlier ones, unless it already does.
    pub(crate) fn listen_for_repeats(
        &mut self,
        nodes: &[ProcessId],
        has_timeout_range: bool,
        now: VirtualTime,
    ) {
        if self.repeats().is_none() {
            let repeats = Repeats::new(nodes.to_vec(), has_timeout_range, now);
            self.listener = Some(Listener::Repeats(Box::new(repeats)));
        }
    }

    /// Returns the result of that comparison.
    pub(crate) fn repeats(&self) -> Option<&Repeats> {
        if let Some(Listener::Repeats(repeats)) = &self.listener { Some(repeats) } else { None }
    }

    /// Returns the statistics. `misdirected` is the number of misdirected writes that reached a disk.
    pub(crate) fn conclude(mut self, judge: &Judge, misdirected: u64, now: VirtualTime) -> RunStats {
        let mut stats = self.stats;
        stats.service = self.calls.take(now);
        stats.situations = self.situations;
        stats.committed_at_end = self.committed;
        stats.disk_faults = self.disks.counts(misdirected);
        stats.steps_judged = judge.conformance_count();
        for (total, (_, count)) in stats.judged.iter_mut().zip(judge.counts()) {
            *total = count;
        }
        if !judge.is_waived(Property::Linearizability) {
            stats.operations_judged = judge.clients().calls();
        }
        stats
    }

    fn keep_as_evidence(&mut self, stamp: Stamp, record: &Record) {
        let evidence = &mut self.stats.evidence;
        if evidence.len() == EVIDENCE_MAX {
            evidence.drain(..EVIDENCE_MAX / 2);
        }
        evidence.push((stamp, record.clone()));
    }

    fn note(&mut self, now: VirtualTime, process: ProcessId, note: &Note) {
        match note {
            Note::Role { role: Role::Leader, .. } => self.stats.elections += 1,
            Note::Role { role: Role::Candidate, .. } => {
                self.candidacies += 1;
                if let Some(Listener::Repeats(repeats)) = &mut self.listener {
                    repeats.note_campaign(now, process);
                }
            }
            Note::Vote { candidate, .. } if *candidate != process => {
                if let Some(Listener::Repeats(repeats)) = &mut self.listener {
                    repeats.note_vote(now, process);
                }
            }
            Note::Installed(_) => self.stats.installed += 1,

            Note::Members { index: 1, .. } if self.bootstraps && self.applied.is_none() => {}
            Note::Members { index, members } => {
                if let Some((at, latest)) = &mut self.applied {
                    // A snapshot repeats a configuration at a later index, and a node that joins begins
                    // without one.
                    if *index >= *at && **members != *latest && !members.voters.is_empty() {
                        self.stats.changes += u64::from(!latest.voters.is_empty());
                        *at = *index;
                        *latest = Members::clone(members);
                    }
                    return;
                }

                let pending = self.pending.get_or_default(process);
                // A node that returns to an earlier configuration has truncated the later ones.
                pending.retain(|other| other < index);
                pending.push(*index);
            }
            Note::Commit { index } if *index > self.committed => {
                if let Some(pending) = self.pending.get_mut(&process) {
                    let new =
                        pending.iter().filter(|one| (self.committed + 1..=*index).contains(one)).count();
                    self.stats.changes += new as u64;
                    pending.retain(|one| one > index);
                }
                self.committed = *index;
            }

            Note::AwaitsSession { .. } => self.calls.note(now, process, note),
            Note::Call(_) | Note::Return(_) if self.admin_client == Some(process) => {}
            Note::Call(_) => {
                self.stats.calls += 1;
                self.calls.note(now, process, note);
            }
            Note::Return(back) => {
                let is_answer = !matches!(back.outcome, Outcome::Refused | Outcome::Unknown);
                self.stats.answers += u64::from(is_answer);
                self.calls.note(now, process, note);
            }

            Note::Role { .. }
            | Note::Commit { .. }
            | Note::Recovered { .. }
            | Note::Term { .. }
            | Note::Vote { .. }
            | Note::Append { .. }
            | Note::Truncate { .. }
            | Note::Persist { .. }
            | Note::Apply { .. }
            | Note::Proposed { .. }
            | Note::Accepted { .. }
            | Note::Refused { .. }
            | Note::Forwarded { .. }
            | Note::Snapshot(_)
            | Note::PersistSnapshot { .. }
            | Note::Compacted { .. }
            | Note::PersistCompacted { .. }
            | Note::ReadAsked { .. }
            | Note::ReadReady { .. }
            | Note::ReadRefused { .. }
            | Note::StorageFailed { .. }
            | Note::InvalidSnapshot { .. }
            | Note::DiffersFromModel { .. }
            | Note::MachineFailed(_)
            | Note::Directive(_)
            | Note::Program(_)
            | Note::StorageCorrupt { .. }
            | Note::Mending { .. }
            | Note::RecoveredBase { .. }
            | Note::Submitted { .. } => {}
        }
    }

    /// Counts the requests to the log of a server as calls.
    #[cold]
    fn note_of_client(&mut self, now: VirtualTime, process: ProcessId, note: &ClientNote) {
        match note {
            _ if self.admin_client == Some(process) => {}
            ClientNote::Request(_) => {
                self.stats.calls += 1;
                self.calls.call(now, process);
            }
            ClientNote::Answer(answer) => {
                let is_answer = answer.is_served();
                self.stats.answers += u64::from(is_answer);
                self.calls.end(now, process, is_answer);
            }
            _ => {}
        }
    }
}

/// Whether a message is a heartbeat or the response to one.
const fn may_be_heartbeat(facts: &MessageFacts) -> bool {
    matches!(
        facts,
        MessageFacts::AppendEntries { entries: 0, .. }
            | MessageFacts::AppendEntriesAccepted { .. }
            | MessageFacts::Tcp(_)
    )
}

impl Observer<MessageFacts, Note> for StatsCollector {
    fn interest(&self) -> Interest {
        let own = if self.server.is_some() {
            Self::INTEREST.union(ServerObserver::INTEREST).union(MessageMeter::INTEREST)
        } else {
            Self::INTEREST
        };
        if self.disruptions.is_some() {
            own.union(Disruptions::INTEREST)
        } else if self.listener.is_some() || self.links.is_some() {
            own.union(Interest::of(&[RecordKind::Sent]))
        } else {
            own
        }
    }

    #[inline]
    fn observe(&mut self, stamp: Stamp, record: &Record) {
        if !self.steps_are_done {
            self.disks.observe(stamp.at, record);
        }
        if let Some(disruptions) = &mut self.disruptions {
            disruptions.observe(stamp.at, record);
        }
        if let Some(server) = &mut self.server {
            server.observe(stamp, record);
            if let Some(messages) = &mut self.messages {
                messages.observe(stamp.at, record);
            }
            if let Record::Noted { note: Note::Program(note), .. } = record
                && let ProgramNote::Stack(_) = **note
            {
                self.first_stack.get_or_insert(stamp);
            }
        }

        match record {
            Record::Noted { process, note: Note::Program(note) } => {
                if let ProgramNote::Client(note) = &**note {
                    return self.note_of_client(stamp.at, *process, note);
                }
                if let ProgramNote::Printed(line) = &**note {
                    self.lines.add(*process, line);
                }
                self.stats.stalls += u64::from(matches!(**note, ProgramNote::Stalled(_)));
                if let ProgramNote::Unsynced(all) = &**note {
                    let removals = all.iter().filter(|it| it.operation.takes_name_away());
                    self.removed.insert(*process, removals.map(|it| it.operation.path.clone()).collect());
                }

                let is_evidence = match &**note {
                    ProgramNote::Kept
                    | ProgramNote::Rewound { .. }
                    | ProgramNote::Printed(_)
                    | ProgramNote::Event(_)
                    | ProgramNote::Origin(_)
                    | ProgramNote::Assertion(_)
                    | ProgramNote::AssertionDeclared { .. }
                    | ProgramNote::States(_) => false,
                    ProgramNote::File(operation) => {
                        self.removed.get_mut(process).is_some_and(|paths| paths.remove(&operation.path))
                    }
                    ProgramNote::SystemCalls { observed, .. } => {
                        observed.iter().any(|it| matches!(it, Observation::Wants(_)))
                    }
                    _ => true,
                };
                if is_evidence {
                    self.keep_as_evidence(stamp, record);
                }
            }
            Record::Noted { process, note } => self.note(stamp.at, *process, note),
            Record::Crashed { operation, .. } => {
                self.stats.operation_crashes += u64::from(operation.is_some());
                if self.stats.stalls > 0 {
                    self.keep_as_evidence(stamp, record);
                }
            }
            Record::Sent { id, facts, bytes } => {
                if let Some(links) = &mut self.links {
                    links.count(id, facts, *bytes);
                }
                match &mut self.listener {
                    Some(Listener::Noise(nodes, heard)) => {
                        let is_among = nodes.contains(&id.from) && nodes.contains(&id.to);
                        *heard += u64::from(is_among && !may_be_heartbeat(facts));
                    }
                    Some(Listener::Repeats(repeats)) => repeats.note_message(stamp.at, id, facts),
                    None => {}
                }
            }
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use sim_core::MessageId;

    const STAMP: Stamp = Stamp { number: 1, at: VirtualTime::ZERO };

    /// Returns a collector that has observed these notes, each of the node with that number.
    fn watch(notes: &[(u16, Note)]) -> StatsCollector {
        let mut collector = StatsCollector::default();
        for (node, note) in notes {
            collector.observe(STAMP, &Record::Noted { process: ProcessId(*node), note: note.clone() });
        }
        collector
    }

    /// Returns the record of a message from node 0.
    fn sent(to: ProcessId, facts: MessageFacts) -> Record {
        let kind = facts.kind();
        let id = MessageId { from: ProcessId(0), to, kind, copy: 0, ordinal: 0, epoch: facts.term() };
        Record::Sent { id, facts, bytes: 100 }
    }

    #[test]
    fn a_configuration_change_counts_once_when_first_committed_and_not_if_truncated() {
        let members = |index| Note::Members { index, members: Box::new(Members::voters(2)) };
        let commit = |index| Note::Commit { index };
        let leads = Note::Role { role: Role::Leader, term: 1 };
        let mut notes = vec![(0, leads), (0, members(0)), (0, members(2)), (1, members(2)), (0, commit(1))];
        assert_eq!(watch(&notes).stats.changes, 0);

        let mut truncated = notes.clone();
        truncated.extend([(0, members(0)), (0, commit(3))]);
        assert_eq!(watch(&truncated).stats.changes, 0);

        notes.extend([(0, commit(2)), (1, commit(3))]);
        let collector = watch(&notes);
        assert_eq!(collector.stats.changes, 1);
        assert_eq!(collector.stats.elections, 1);
    }

    #[test]
    fn an_applied_configuration_counts_once_and_not_again_with_a_snapshot_or_a_restart() {
        let mut collector = StatsCollector::default();
        collector.expect_configurations_on_apply();
        for (index, voters) in [(0, 2), (0, 0), (0, 2), (3, 3), (3, 3), (5, 3), (0, 2), (3, 3), (6, 2)] {
            collector.note(
                VirtualTime::ZERO,
                ProcessId(0),
                &Note::Members { index, members: Box::new(Members::voters(voters)) },
            );
        }
        assert_eq!(collector.stats.changes, 2);
    }

    #[test]
    fn all_messages_among_quiet_nodes_count_except_heartbeats() {
        let beat =
            MessageFacts::AppendEntries { term: 1, prev_index: 0, prev_term: 0, entries: 0, commit: 0 };
        let entry =
            MessageFacts::AppendEntries { term: 1, prev_index: 0, prev_term: 0, entries: 1, commit: 0 };
        let mut collector = StatsCollector::default();
        assert!(!collector.interest().has(RecordKind::Sent));
        collector.listen(vec![ProcessId(0), ProcessId(1)]);
        assert!(collector.interest().has(RecordKind::Sent));
        for (to, facts) in [(1, beat), (1, entry), (2, entry)] {
            collector.observe(STAMP, &sent(ProcessId(to), facts));
        }
        assert_eq!(collector.heard(), 1);
        assert!(!collector.interest().has(RecordKind::Sent));
    }
}
