//! Converts the events of any Raft implementation into the records that oracles and views read.
//!
//! [`seaworthy_record::inference`] supplies the terms, votes, entries and commits that a file leaves out.
//! This module adds what the simulator would record around a node:
//!
//! - If the file does not record `persist`, everything is on disk at once.
//! - A node that boots while it runs has crashed. If the file does not record boots, all nodes boot at the
//!   beginning.
//!
//! Must not check anything: events that no correct Raft would produce are converted as they are.

mod applying;
mod batches;
mod restarts;
mod snapshots;

use crate::cluster_state::{Differences, DiskState, LogState, NodeState};
use crate::oracles::Judge;
use core::ops::Range;
use seaworthy_record::events::initial_state::{InitialDisks, Prefixes, hash};
use seaworthy_record::events::message_matching::{MessageMatcher, Received};
use seaworthy_record::events::{Event, FoundOnDisk, Header, What, coverage, inert_name};
use seaworthy_record::inference::{Evidence, Inferred, Known, LogSource, Rules};
use seaworthy_record::raft::EventKind;
use seaworthy_record::record::{MessageFacts, Note, Record, SnapshotFacts};
use sim_core::order::map_of;
use sim_core::small_map::SmallSet;
use sim_core::{
    Digest, Encode, Fault, InFlight, Observer, PanicReport, ProcessId, Stamp, VirtualTime, WriteId,
};
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

/// Converts events into records, and shows them to the judge and to `watcher`.
#[derive(Clone, Debug)]
pub(crate) struct Converter<O> {
    header: Arc<Header>,
    rules: Rules,
    judge: Judge,
    watcher: O,
    mail: MessageMatcher,
    /// The hashes of logs, as they were first seen.
    prefixes: Prefixes,
    /// The ends of the last snapshots and compactions. A node may still install one of them.
    ends: SmallSet<(u64, u64)>,
    /// The number of hashes above which those that no log can need are forgotten.
    prefixes_max: usize,
    trackers: Vec<NodeTracker>,
    digest: Digest,
    last: Stamp,
}

/// See [`Converter::forget_prefixes`].
const PREFIXES_MAX: usize = 100_000;
/// The number of ends of snapshots and compactions whose hashes are always remembered.
const ENDS_MAX: usize = 10_000;

/// What the converter knows about a node besides its state.
#[derive(Clone, Debug, Default)]
struct NodeTracker {
    writes: u64,
    /// The pending writes, with the last index that each one holds.
    pending: VecDeque<(WriteId, u64)>,
    /// The snapshot that the node had before it crashed.
    snapshot: Option<Arc<SnapshotFacts>>,
    /// Whether it is known what the node began with.
    knows_disk: bool,
    /// How often the node restarted without reporting what it found.
    silent_boots: u64,
    /// The entries that the node began with and has not reported yet.
    begins_with: Range<u64>,
    /// Whether the node has appended or applied anything. The first entry must not follow a gap.
    has_log: bool,
    has_state: bool,
    /// The term in which the node campaigned last, unless it has reported that it won.
    open_election: Option<u64>,
    /// The configuration that the node has replaced as the leader since its last commit.
    replaced: Option<batches::Replaced>,
}

/// Describes the error of a file that begins after its nodes have filled their logs, but does not say so.
fn begins_in_the_middle(index: u64) -> String {
    format!(
        "`index`: found {index}, where 1 is next: if the node begins with entries, set `snapshot_index` in \
         `boot`"
    )
}

/// Returns a judge that checks what a file with this header can show.
fn judge_for(header: &Header) -> Judge {
    let mut judge = Judge::new(header.count());
    for property in Judge::SAFETY {
        if coverage::why_unchecked(property, header).is_some() {
            judge.disable(property);
        }
    }

    if !header.records(EventKind::Vote) {
        judge.count_no_votes();
    }
    if !header.records(EventKind::Commit) {
        judge.expect_inferred_commits();
    }
    if header.records(EventKind::Config) {
        judge.use_default_voters();
    }
    judge.expect_split_writes();

    judge.allow(Differences::of(|difference| header.differs(difference)));
    if !header.strict {
        judge.be_lenient();
    }
    judge
}

/// Returns the rules for the reports that a file leaves out.
fn rules(header: &Header) -> Rules {
    Rules {
        terms: !header.records(EventKind::Term),
        own_votes: header.records(EventKind::Vote),
        log: if header.records(EventKind::Append) { LogSource::Reports } else { LogSource::Applied },
        commits: !header.records(EventKind::Commit),
        snapshots: !header.records(EventKind::Snapshot),
    }
}

impl<O: Observer<MessageFacts, Note>> Converter<O> {
    pub(crate) fn new(header: Arc<Header>, watcher: O) -> Self {
        Self {
            rules: rules(&header),
            judge: judge_for(&header),
            watcher,
            mail: MessageMatcher::default(),
            prefixes: Prefixes::new(),
            ends: SmallSet::new(),
            prefixes_max: PREFIXES_MAX,
            trackers: vec![NodeTracker::default(); header.nodes.len()],
            digest: Digest::new(),
            last: Stamp { number: 0, at: VirtualTime::ZERO },
            header,
        }
    }

    /// Boots all nodes, if the file does not record boots.
    pub(crate) fn begin(&mut self, at: VirtualTime) {
        if !self.header.records(EventKind::Boot) {
            for node in ProcessId::all(self.header.count()) {
                self.trackers[node.index()].knows_disk = true;
                self.boot(at, node, &FoundOnDisk::default()).expect("nothing is claimed to be found");
            }
        }
    }

    /// Returns whether it is known what a node began with.
    pub(crate) fn knows_disk(&self, node: ProcessId) -> bool {
        self.trackers[node.index()].knows_disk
    }

    /// Sets the disk that a node has before its first event.
    pub(crate) fn begin_with(&mut self, node: ProcessId, disk: DiskState) {
        let tracker = &mut self.trackers[node.index()];
        tracker.knows_disk = true;
        tracker.begins_with = disk.log.base() + 1..disk.log.last_index() + 1;
        self.judge.begin_with(node, disk);
    }

    /// Sets the disks of several nodes.
    pub(crate) fn begin_with_all(&mut self, initial: InitialDisks) {
        for (key, hash) in initial.prefixes {
            self.prefixes.entry(key).or_insert(hash);
        }
        let length = |(_, disk): &&(ProcessId, DiskState)| (disk.log.last_term(), disk.log.last_index());
        let longest =
            initial.disks.iter().max_by_key(length).map(|(_, disk)| disk.clone()).unwrap_or_default();
        for (node, disk) in initial.disks {
            self.begin_with(node, disk);
        }
        // A node that is down has a log too, which may be why its entries are committed.
        // Its first boot reports that log.
        for node in ProcessId::all(self.header.count()) {
            if !self.knows_disk(node) && self.node(node).durable.log.last_index() == 0 {
                self.judge.begin_with(node, longest.clone());
            }
        }
    }

    /// Returns the hashes of logs that are known so far.
    pub(crate) const fn prefixes(&self) -> &Prefixes {
        &self.prefixes
    }

    /// Returns the logs of the nodes that have booted.
    pub(crate) fn logs(&self) -> BTreeMap<ProcessId, LogState> {
        let nodes = ProcessId::all(self.header.count()).filter(|node| self.knows_disk(*node));
        let log = |state: &NodeState| if state.up { state.log.clone() } else { state.durable.log.clone() };
        map_of(nodes.map(|node| (node, log(self.node(node)))))
    }

    pub(crate) const fn judge(&self) -> &Judge {
        &self.judge
    }

    /// Returns the number and time of the last record.
    pub(crate) const fn last(&self) -> Stamp {
        self.last
    }

    pub(crate) const fn digest(&self) -> u64 {
        self.digest.value()
    }

    /// Returns how often nodes restarted without reporting what they found.
    pub(crate) fn silent_boots(&self) -> u64 {
        self.trackers.iter().map(|tracker| tracker.silent_boots).sum()
    }

    fn node(&self, node: ProcessId) -> &NodeState {
        &self.judge.cluster().nodes[node.index()]
    }

    fn emit(&mut self, at: VirtualTime, record: &Record) {
        self.last = Stamp { number: self.last.number + 1, at };
        self.digest.word(at.nanos());
        record.encode(&mut self.digest);
        if Judge::INTEREST.has(record.kind()) {
            self.judge.observe(self.last, record);
        }
        self.watcher.observe(self.last, record);
    }

    fn note(&mut self, at: VirtualTime, process: ProcessId, note: Note) {
        self.emit(at, &Record::Noted { process, note });
    }

    /// Converts an event, or explains why it cannot have happened.
    pub(crate) fn convert(&mut self, event: &Event) -> Result<(), String> {
        let Event { at, node, ref what, .. } = *event;
        let needs_life = !matches!(what, What::Boot(_) | What::Isolate | What::Reconnect | What::Mark { .. });
        if needs_life && !self.node(node).up {
            let name = inert_name(self.header.name_of(node));
            return Err(format!("`event`: {name} does not run here, expected a `boot` of it first"));
        }

        let hard = (self.node(node).term, self.node(node).vote);
        match what {
            What::Boot(found) => return self.boot(at, node, found),
            What::Crash => self.crash(at, node),
            What::Panic { text } => {
                self.forget(node);
                let report = PanicReport {
                    message: text.to_string(),
                    place: "reported by the node".to_string(),
                    kind: None,
                };
                self.emit(at, &Record::Panicked { process: node, report: Box::new(report), synced_lost: 0 });
            }
            What::Role { role, term } => self.role(at, node, *role, *term)?,
            What::Term { term } if *term == hard.0 => {}
            What::Term { term } => self.note(at, node, Note::Term { term: *term }),
            What::Vote { term, candidate } => self.vote(at, node, *term, *candidate),
            What::Append { index, term, command } => self.append(at, node, *index, *term, command)?,
            What::Truncate { from } => self.truncate(at, node, *from),
            What::Delete { from, to } => self.delete(at, node, *from, *to)?,
            What::Persist { index } => self.persist(at, node, *index),
            What::Commit { index } => self.commit(at, node, *index),
            What::Apply { .. } => self.apply(at, node, what)?,
            What::Config { index, members } => self.config(at, node, *index, members),
            _ if what.covers_nothing() => {}
            What::Snapshot(covered) | What::Install(covered) => {
                self.snapshot(at, node, covered, matches!(what, What::Install(_)));
            }
            What::Compact { index } => self.compact(at, node, *index),
            What::Send { to, id, facts } => self.send(at, node, *to, *id, facts)?,
            What::Receive { from, id, facts } => self.receive(at, *from, node, *id, facts)?,
            What::ReadAsked { read, kind } => {
                self.note(at, node, Note::ReadAsked { read: *read, kind: *kind })
            }
            What::ReadReady { read, index } => {
                self.note(at, node, Note::ReadReady { read: *read, index: *index });
            }
            What::ReadRefused { read } => self.note(at, node, Note::ReadRefused { read: *read }),
            What::Isolate => {
                let fault = Fault::Isolate { process: node, in_flight: InFlight::Drop };
                self.emit(at, &Record::Injected { fault });
            }
            What::Reconnect => self.emit(at, &Record::Injected { fault: Fault::Reconnect { process: node } }),
            What::Mark { text } => self.emit(at, &Record::Marked { text: text.to_string() }),
        }

        self.write_hard(at, node, hard);
        Ok(())
    }

    /// Records what follows from `evidence`.
    /// `entry` is the term and command of the entry that the evidence is about.
    fn infer(
        &mut self,
        at: VirtualTime,
        node: ProcessId,
        evidence: Evidence,
        entry: Option<(u64, &str)>,
    ) -> Result<(), String> {
        for inferred in self.rules.infer(Known::from(self.node(node)), evidence) {
            match inferred {
                Inferred::Term(term) => self.note(at, node, Note::Term { term }),
                Inferred::Vote { term, candidate } => self.note(at, node, Note::Vote { term, candidate }),
                Inferred::Truncate { from } => self.truncate(at, node, from),
                Inferred::Append { from } => {
                    let (term, command) = entry.expect("only evidence about an entry implies an append");
                    self.append(at, node, from, term, command)?;
                }
                Inferred::Commit { index } => self.note(at, node, Note::Commit { index }),
                Inferred::Compact { base } => self.compact(at, node, base),
            }
        }
        Ok(())
    }

    fn append(
        &mut self,
        at: VirtualTime,
        node: ProcessId,
        index: u64,
        term: u64,
        command: &str,
    ) -> Result<(), String> {
        let rest = &mut self.trackers[node.index()].begins_with;
        if !rest.is_empty() && rest.start == index {
            rest.start += 1;
            return Ok(());
        }
        *rest = 0..0;

        let had_log = core::mem::replace(&mut self.trackers[node.index()].has_log, true);
        if !had_log && index > self.node(node).log.last_index() + 1 {
            return Err(begins_in_the_middle(index));
        }

        self.infer(at, node, Evidence::Term(term), None)?;
        self.note(at, node, Note::Append { index, term, command: hash(command) });

        let log = &self.node(node).log;
        if log.last_index() == index
            && let Some(cell) = log.get(index)
        {
            let term = cell.term;
            let prefix = cell.prefix;
            self.prefixes.entry((index, term)).or_insert(prefix);
            self.write(at, node, None, Some((index, 1)));
        }
        Ok(())
    }

    fn truncate(&mut self, at: VirtualTime, node: ProcessId, from: u64) {
        let last = self.node(node).log.last_index();
        self.note(at, node, Note::Truncate { from });
        if from <= last {
            self.write(at, node, None, Some((from, 0)));
        }
    }

    /// Removes a range at the beginning or the end of a log.
    fn delete(&mut self, at: VirtualTime, node: ProcessId, from: u64, to: u64) -> Result<(), String> {
        let known = self.node(node);
        let first = known.log.base() + 1;
        let last = known.log.last_index();
        if to < last && from > first && self.header.records(EventKind::Append) {
            let expected = format!("a range at the beginning or the end of the log, which ends at {last}");
            return Err(format!("`to`: found {to}, expected {expected}"));
        }
        self.infer(at, node, Evidence::Deleted { from, to }, None)
    }

    /// Forgets hashes below every log, once there are many.
    fn forget_prefixes(&mut self) {
        if self.prefixes.len() > self.prefixes_max {
            let floor = self.judge.cluster().floor();
            self.prefixes.retain(|end, _| end.0 >= floor || self.ends.contains(end));
            self.prefixes_max = PREFIXES_MAX.max(self.prefixes.len() * 2);
        }
    }

    fn send(
        &mut self,
        at: VirtualTime,
        from: ProcessId,
        to: ProcessId,
        number: Option<u64>,
        facts: &MessageFacts,
    ) -> Result<(), String> {
        let id = self.mail.send(from, to, number, facts)?;
        self.before_send(at, from, to, facts)?;
        self.emit(at, &Record::Sent { id, facts: *facts, bytes: 0 });
        Ok(())
    }

    fn receive(
        &mut self,
        at: VirtualTime,
        from: ProcessId,
        to: ProcessId,
        number: Option<u64>,
        facts: &MessageFacts,
    ) -> Result<(), String> {
        let Received { id, is_copy } = self.mail.receive(from, to, number, facts)?;
        if is_copy {
            self.emit(at, &Record::Duplicated { id });
        }
        self.emit(at, &Record::Delivered { id, facts: *facts });
        Ok(())
    }

    fn write_hard(&mut self, at: VirtualTime, node: ProcessId, before: (u64, Option<ProcessId>)) {
        let now = (self.node(node).term, self.node(node).vote);
        if self.node(node).up && now != before {
            self.write(at, node, Some(now), None);
        }
    }

    fn write(
        &mut self,
        at: VirtualTime,
        node: ProcessId,
        hard: Option<(u64, Option<ProcessId>)>,
        log: Option<(u64, u64)>,
    ) {
        self.write_with(at, node, hard, log, &|write| Note::Persist { write, hard, log });
    }

    /// Issues a write whose last note is `last`, and completes it unless the file records `persist`.
    fn write_with(
        &mut self,
        at: VirtualTime,
        node: ProcessId,
        hard: Option<(u64, Option<ProcessId>)>,
        log: Option<(u64, u64)>,
        last: &dyn Fn(WriteId) -> Note,
    ) {
        let tracker = &mut self.trackers[node.index()];
        tracker.writes += 1;
        let write = WriteId(tracker.writes);
        tracker.pending.push_back((write, log.map_or(0, |(first, _)| first)));

        let first = Note::Persist { write, hard, log };
        let last = last(write);
        if first != last {
            self.note(at, node, first);
        }
        self.note(at, node, last);

        if !self.header.records(EventKind::Persist) {
            self.persist(at, node, None);
        }
    }

    /// Completes the pending writes: all of them, or only those of log entries up to `index`.
    fn persist(&mut self, at: VirtualTime, node: ProcessId, index: Option<u64>) {
        let most = index.unwrap_or(u64::MAX);
        // A log is read back up to its first gap, so writes after the first missing one do not count.
        while let Some((write, index)) = self.trackers[node.index()].pending.front().copied()
            && index <= most
        {
            self.trackers[node.index()].pending.pop_front();
            self.emit(at, &Record::WriteDurable { process: node, write });
        }
    }
}
