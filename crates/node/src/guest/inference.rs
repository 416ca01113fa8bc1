//! Passes the actions of a guest to the host, with the reports that follow from them and without repeated
//! ones.
//!
//! [`Host::report`] states what a node must report. [`seaworthy_record::inference`] derives the rest.

use super::contract::{Contract, invalid};
use super::metadata::Metadata;
use super::writes::Writes;
use crate::{
    Action, Configuration, Declaration, Difference, Entries, Entry, EntryKind, Envelope, HardState, Host,
    LogIndex, LogWrite, MessageFacts, NodeId, Report, Role, Snapshot, Start, Term, Write,
};
use seaworthy_record::inference::{Evidence, Inferred, Known, LogSource, ProcessId, Rules};
use sim_core::small_map::SmallMap;
use std::sync::Arc;

/// What the host knows about a guest.
#[derive(Clone, Debug)]
pub(super) struct Inference {
    pub(super) hard: HardState,
    pub(super) commit: LogIndex,
    pub(super) writes: Writes,
    /// The entries that the node has reported, and not written yet.
    pub(super) unwritten: SmallMap<LogIndex, Entry>,
    contract: Contract,
    role: (Role, Term),
    configuration: Option<(LogIndex, Arc<Configuration>)>,
    /// The configuration before the first entry, as far as this node is concerned.
    initial_members: Arc<Configuration>,
    metadata: Metadata,
    configuration_on_apply: bool,
    /// Whether the configuration follows from the log: until the node reports one.
    infers_configuration: bool,
    /// What is still inferred: the log and the commit index only until the node first reports them.
    rules: Rules,
    /// The commit index that the node itself reported last.
    reported_commit: Option<LogIndex>,
    /// Whether a leader may announce a commit before it applies it, because another task applies entries.
    applies_later: bool,
    /// The last term in which it has led. A task may send that term's messages after it has stepped down.
    led: Option<Term>,
    /// The commit index that was inferred last.
    inferred_commit: Option<LogIndex>,
}

impl Inference {
    pub(super) fn new(start: &Start, metadata: Metadata, nodes: u16, node: &Declaration) -> Self {
        let configuration_on_apply = node.differs(Difference::ConfigurationOnApply);
        let writes = Writes::new(start.durable.clone());
        let is_initial_member = start.configuration.contains(start.id);
        Self {
            hard: start.durable.hard,
            commit: writes.snapshot_index(),
            contract: Contract::new(start, nodes, writes.snapshot_index()),
            writes,
            unwritten: SmallMap::new(),
            role: (Role::Follower, start.durable.hard.term),
            configuration: None,
            initial_members: if is_initial_member {
                Arc::new(start.configuration.clone())
            } else {
                Arc::default()
            },
            metadata,
            configuration_on_apply,
            infers_configuration: !configuration_on_apply,
            rules: Rules { terms: true, log: LogSource::Store, commits: true, ..Rules::default() },
            reported_commit: None,
            applies_later: node.abilities().runs_on_tokio,
            led: None,
            inferred_commit: None,
        }
    }

    /// Returns an entry of the log that the node has reported or written.
    pub(super) fn entry(&self, index: LogIndex) -> Option<&Entry> {
        self.unwritten.get(&index).or_else(|| self.writes.entry(index))
    }

    /// Returns whether the commit index is inferred, and not reported.
    pub(super) fn is_commit_inferred(&self) -> bool {
        self.rules.commits || self.inferred_commit == Some(self.commit)
    }

    pub(super) fn leads(&self) -> bool {
        self.role == (Role::Leader, self.hard.term)
    }

    /// Reports the configuration that a node starts with, unless its first `actions` do.
    pub(super) fn begin(&mut self, actions: &[Action<Envelope>], host: &mut impl Host<Envelope>) {
        let reports = |action: &Action<Envelope>| matches!(action, Action::Report(Report::Membership { .. }));
        if self.configuration_on_apply {
            self.report(&self.configuration_before(LogIndex::ZERO), host);
        } else if !actions.iter().any(reports) {
            self.report(&self.configuration_before(self.writes.state.last_index().next()), host);
        }
    }

    /// Passes on all actions, and empties the list.
    ///
    /// # Panics
    ///
    /// If one breaks the contract.
    pub(super) fn perform(&mut self, actions: &mut Vec<Action<Envelope>>, host: &mut impl Host<Envelope>) {
        let mut actions = actions.drain(..);
        while let Some(action) = actions.next() {
            if let Err(what) = self.contract.check(&action, &self.writes) {
                invalid(&what);
            }

            match action {
                Action::Send(to, mut message) => {
                    fill_in_term(&mut message.facts, self.hard.term);
                    self.follow_announcement(&message.facts, host);
                    host.send(to, message);
                }
                Action::Report(report) => {
                    self.infers_configuration &= !matches!(report, Report::Membership { .. });
                    self.report(&report, host);
                }
                Action::Persist(write) => self.persist(write, host),
                Action::SetMetadata(bytes) => self.metadata.set_own(bytes),
                Action::SetEntryFields(index, bytes) => self.metadata.set_fields(index, bytes),
                Action::Install(snapshot) => self.install(&snapshot, host),
                Action::Apply(index, entry) => {
                    // Looking ahead for every entry of a batch would take quadratic time.
                    let is_new = self.rules.commits && index > self.commit;
                    let batch_end = if is_new { last_applied(actions.as_slice()) } else { index };
                    self.infer(Evidence::Applied { index: index.0, batch_end: batch_end.0 }, None, host);
                    host.apply(index, &entry);
                }
                other => other.perform(host),
            }
        }
    }

    /// Infers the commit index of a leader from its message, if it may apply those entries later.
    fn follow_announcement(&mut self, message: &MessageFacts, host: &mut impl Host<Envelope>) {
        if self.applies_later
            && self.rules.commits
            && let MessageFacts::AppendEntries { term, commit, .. } = *message
            && self.led == Some(Term(term))
            && commit > self.commit.0
        {
            self.commit = LogIndex(commit);
            self.inferred_commit = Some(self.commit);
            host.report(&Report::Committed(self.commit));
        }
    }

    fn report(&mut self, report: &Report, host: &mut impl Host<Envelope>) {
        let is_news = match *report {
            Report::Term(term) if term != self.hard.term => {
                self.hard = HardState { term, vote: None };
                true
            }
            Report::Vote { term, candidate } => {
                return self.infer(hard_state(term, Some(candidate)), None, host);
            }
            Report::Role { role, term } => {
                self.infer(Evidence::Term(term.0), None, host);
                if role == Role::Leader {
                    self.led = Some(term);
                }
                let before = core::mem::replace(&mut self.role, (role, term));
                role != before.0 || (term != before.1 && role != Role::Follower)
            }
            Report::Committed(index) => {
                self.rules.commits = false;
                // Reports may lag behind an inferred index. Only one below an earlier report is a decrease.
                let decreases = self.reported_commit.replace(index).is_some_and(|before| index < before);
                // A node may count from 0 again although its snapshot is committed.
                let is_news = index >= self.covered() && (decreases || index > self.commit);
                if is_news {
                    self.commit = index;
                }
                is_news
            }
            Report::Appended { first, ref entries } => {
                self.unwritten.extend((first.0..).map(LogIndex).zip(entries.as_slice().iter().cloned()));
                self.rules.log = LogSource::Reports;
                true
            }
            Report::Truncated { from } => {
                self.unwritten.retain(|index, _| *index < from);
                self.rules.log = LogSource::Reports;
                true
            }
            Report::Membership { index, ref membership } => {
                let covered = self.covered();
                let before = self.configuration.replace((index, Arc::clone(membership)));
                before
                    .is_none_or(|(at, before)| at.max(covered) != index.max(covered) || before != *membership)
            }
            Report::Term(_)
            | Report::SnapshotTaken { .. }
            | Report::SnapshotInstalled { .. }
            | Report::Compacted { .. } => false,
        };

        if is_news {
            host.report(report);
            self.follow_log(report, host);
        }
    }

    /// Reports the configuration that a log change implies.
    fn follow_log(&mut self, change: &Report, host: &mut impl Host<Envelope>) {
        let without = |from: LogIndex| {
            let is_removed = self.configuration.as_ref().is_some_and(|(index, _)| *index >= from);
            is_removed.then(|| self.configuration_before(from))
        };
        let implied = match change {
            _ if !self.infers_configuration => None,
            // An append in the middle of the log removes the old entries from there on.
            Report::Appended { first, entries } if !entries.is_empty() => {
                let indexed = (first.0..).map(LogIndex).zip(entries.as_slice());
                indexed
                    .filter_map(|(index, entry)| membership(index, entry))
                    .last()
                    .or_else(|| without(*first))
            }
            Report::Truncated { from } => without(*from),
            _ => None,
        };
        if let Some(report) = implied {
            self.report(&report, host);
        }
    }

    /// Returns the report of the latest configuration before an index.
    fn configuration_before(&self, end: LogIndex) -> Report {
        let snapshot = self.writes.state.snapshot.as_ref();
        let index = self.writes.snapshot_index();
        let mut later = (index.next().0..end.0).rev().map(LogIndex);
        later.find_map(|index| membership(index, self.entry(index)?)).unwrap_or_else(|| {
            let membership = snapshot.map_or(&self.initial_members, |snapshot| &snapshot.membership);
            Report::Membership { index, membership: Arc::clone(membership) }
        })
    }

    /// Returns the index of the latest snapshot.
    fn covered(&self) -> LogIndex {
        self.contract.installed.unwrap_or_else(|| self.writes.snapshot_index())
    }

    /// Reports what follows from `evidence`. `log` is the write that the evidence is about.
    fn infer(&mut self, evidence: Evidence, log: Option<&LogWrite>, host: &mut impl Host<Envelope>) {
        let stored = &self.writes.state;
        let known = Known {
            term: self.hard.term.0,
            vote: self.hard.vote.map(|vote| ProcessId(vote.0)),
            base: stored.base.0.0,
            last_index: stored.last_index().0,
            commit: self.commit.0,
            snapshot: stored.snapshot.as_ref().map(|snapshot| snapshot.index.0),
        };

        for inferred in self.rules.infer(known, evidence) {
            let report = match inferred {
                Inferred::Term(term) => {
                    self.hard = HardState { term: Term(term), vote: None };
                    Report::Term(Term(term))
                }
                Inferred::Vote { term, candidate } => {
                    let candidate = NodeId(candidate.0);
                    self.hard.vote = Some(candidate);
                    Report::Vote { term: Term(term), candidate }
                }
                Inferred::Truncate { from } => Report::Truncated { from: LogIndex(from) },
                Inferred::Append { from } => {
                    appended(log.expect("only evidence about a write implies an append"), LogIndex(from))
                }
                Inferred::Commit { index } => {
                    self.commit = LogIndex(index);
                    self.inferred_commit = Some(self.commit);
                    Report::Committed(self.commit)
                }
                Inferred::Compact { base } => Report::Compacted { base: LogIndex(base) },
            };

            host.report(&report);
            self.follow_log(&report, host);
        }
    }

    fn install(&mut self, snapshot: &Arc<Snapshot>, host: &mut impl Host<Envelope>) {
        host.install(snapshot);
        self.commit = self.commit.max(snapshot.index);
        let keeps_later = self.writes.holds(snapshot.index, snapshot.term)
            && self.configuration.as_ref().is_some_and(|(index, _)| *index > snapshot.index);
        if !keeps_later {
            self.configuration = None;
            let membership = Arc::clone(&snapshot.membership);
            self.report(&Report::Membership { index: snapshot.index, membership }, host);
        }
    }

    fn persist(&mut self, mut write: Write, host: &mut impl Host<Envelope>) {
        if let Some(HardState { term, vote }) = write.hard {
            self.infer(hard_state(term, vote), None, host);
        }

        // A snapshot may clear the log and move its base. Only the compaction then shortens the file.
        let old_base = self.writes.state.base.0;
        if let Some(snapshot) = &write.snapshot {
            if self.contract.installed.take_if(|index| *index == snapshot.index).is_none() {
                host.report(&Report::SnapshotTaken { index: snapshot.index, term: snapshot.term });
            }
            // The snapshot has a file of its own, so a crash can come between it and the log.
            if write.log.is_some() || write.compact != LogIndex::ZERO {
                let first =
                    Write { hard: write.hard.take(), snapshot: write.snapshot.take(), ..Write::default() };
                self.writes.issue(&first, false, host);
            }
        }

        if let Some(log) = &write.log {
            let indexed = (log.first.0..).map(LogIndex).zip(log.entries.as_slice());
            let same = indexed.take_while(|(index, entry)| self.writes.entry(*index) == Some(entry)).count();
            let from = log.first.advanced_by(same).0;
            let count = (log.entries.len() - same) as u64;
            self.infer(Evidence::Stored { from, count }, Some(log), host);
        }

        if let Some(bytes) = self.metadata.pack(&write) {
            host.set_metadata(&bytes);
        }

        if write.compact <= old_base {
            write.compact = LogIndex::ZERO;
        } else if write.compact > self.writes.state.base.0 {
            // The checks take the entries of a write from the log in memory, so they must still be there.
            if write.log.as_ref().is_some_and(|log| log.first <= write.compact) {
                let first = Write { hard: write.hard.take(), log: write.log.take(), ..Write::default() };
                self.writes.issue(&first, false, host);
            }
            host.report(&Report::Compacted { base: write.compact });
        }

        self.writes.issue(&write, true, host);
        let writes = &self.writes;
        self.unwritten
            .retain(|index, entry| *index > writes.state.base.0 && writes.entry(*index) != Some(entry));
    }
}

/// Returns the report of the configuration in an entry, if it holds one.
fn membership(index: LogIndex, entry: &Entry) -> Option<Report> {
    let EntryKind::Change(membership) = &entry.kind else { return None };
    Some(Report::Membership { index, membership: Arc::clone(membership) })
}

/// Gives the sender's term to a message without one, if the paper has a term in its kind.
fn fill_in_term(facts: &mut MessageFacts, current: Term) {
    if let MessageFacts::RequestVote { term: term @ 0, .. }
    | MessageFacts::RequestVoteResponse { term: term @ 0, .. }
    | MessageFacts::AppendEntries { term: term @ 0, .. }
    | MessageFacts::AppendEntriesAccepted { term: term @ 0, .. }
    | MessageFacts::AppendEntriesRefused { term: term @ 0, .. }
    | MessageFacts::InstallSnapshot { term: term @ 0, .. }
    | MessageFacts::InstallSnapshotResponse { term: term @ 0, .. }
    | MessageFacts::TimeoutNow { term: term @ 0 } = facts
    {
        *term = current.0;
    }
}

fn hard_state(term: Term, vote: Option<NodeId>) -> Evidence {
    Evidence::HardState { term: term.0, vote: vote.map(|vote| ProcessId(vote.0)) }
}

/// Returns the report of the entries of a write from `first` on.
fn appended(write: &LogWrite, first: LogIndex) -> Report {
    let entries = match usize::try_from(first.0 - write.first.0).expect("the index is within the write") {
        0 => write.entries.clone(),
        skipped => Entries::from_slice(&write.entries.as_slice()[skipped..]),
    };
    Report::Appended { first, entries }
}

/// Returns the last index that is applied before the log changes again; 0 if there is none.
fn last_applied(actions: &[Action<Envelope>]) -> LogIndex {
    let mut last = LogIndex::ZERO;
    for action in actions {
        match action {
            Action::Apply(index, _) => last = *index,
            Action::Persist(Write { log: Some(_), .. })
            | Action::Install(_)
            | Action::Report(Report::Appended { .. }) => break,
            _ => {}
        }
    }
    last
}
