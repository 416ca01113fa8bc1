//! Follows the calls that openraft makes to a node's stores, and fails the run if a rule is broken.
//!
//! A change is noted before the store gets it, and its end after the store has reported that. So a crash
//! in between can only make the checks more lenient.

mod contract;
pub(crate) mod events;
pub(crate) mod files;
mod report;

use crate::facts::{Entry, LogId, Names, Position, StoredLog, Vote, next_index};
use crate::sample::{Difference, Sample};
pub(crate) use contract::Removal;
use contract::{Breach, Contract, Step};
use events::Events;
use files::Listing;
use report::{report, warn};
use seaworthy_library::parts::ledger::Ledger;
use serde::{Deserialize, Serialize};
use std::ops::Range;
use std::sync::{Mutex, MutexGuard, PoisonError};

const ANSWERS: &str = "RaftStateMachine::apply: all replicas give the same answer for an entry";
const KEPT: &str = "RaftSnapshotBuilder::build_snapshot: get_current_snapshot then has it, or a later one";
const ADOPTED: &str = "RaftStateMachine::install_snapshot: get_current_snapshot then has it, or a later one";
const NOT_OLDER: &str = "RaftStateMachine::get_current_snapshot: it never goes back while the node runs";
const REPLACED: &str = "RaftStateMachine::install_snapshot: the state machine moves to the snapshot";

const SORT_OR_IGNORE: &str = ", so sort the items or use `.ignore_order()` if that has no meaning";

/// A value that is the same on all replicas.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
enum Subject {
    /// The answer for the entry at this index.
    Answer(u64),
    /// The state after this many entries.
    State(u64),
}

/// Why a replica's state is compared.
#[derive(Clone, Copy)]
pub(crate) enum Occasion {
    Apply,
    Install,
    Restart,
}

impl Occasion {
    const fn rule(self) -> &'static str {
        match self {
            Self::Apply => "RaftStateMachine::apply: the same entries give the same state",
            Self::Install => {
                "RaftStateMachine::install_snapshot: a snapshot gives the state at its last entry"
            }
            Self::Restart => "RaftStateMachine::applied_state: the reopened state is the state at this entry",
        }
    }

    /// Says what else can cause a wrong state here.
    const fn hint(self) -> &'static str {
        match self {
            Self::Install => "either this method or the snapshot from another node is wrong: ",
            Self::Apply | Self::Restart => "",
        }
    }
}

/// Which values must agree in their order. An entry whose type certainly has an order always must.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum ComparedOrder {
    Nothing,
    /// Answers and states. Any other entry gets a warning, because its type may hide a hash set.
    Replicas,
    Everything,
}

/// The checks of one node.
pub(crate) struct Monitor {
    pub(crate) names: Names,
    compared_order: ComparedOrder,
    records: Mutex<Records>,
}

/// The newest snapshot that the state machine has had since the start of this process.
#[derive(Clone, Copy)]
pub(crate) struct NewestSnapshot {
    last: LogId,
    /// The rule that an older current snapshot would break.
    rule: &'static str,
}

struct Records {
    ledger: Ledger<Subject, Sample>,
    contract: Contract,
    events: Events,
    newest_snapshot: Option<NewestSnapshot>,
}

impl Records {
    fn add(&mut self, step: Step) {
        self.ledger.add(&step);
        self.contract.take(step);
    }

    fn note_snapshot(&mut self, last: LogId, rule: &'static str) {
        if self.newest_snapshot.is_none_or(|newest| newest.last.index <= last.index) {
            self.newest_snapshot = Some(NewestSnapshot { last, rule });
        }
    }
}

impl Monitor {
    /// Recalls what the node's stores had been asked before this start.
    pub(crate) fn open(node: usize, names: Names, has_new_disk: bool, compared_order: ComparedOrder) -> Self {
        let (ledger, steps) = Ledger::open(node);
        let events = Events::new(node);
        let mut records = Records { ledger, contract: Contract::default(), events, newest_snapshot: None };
        steps.into_iter().for_each(|step| records.contract.take(step));
        if has_new_disk {
            records.add(Step::Emptied);
        }
        Self { names, compared_order, records: Mutex::new(records) }
    }

    fn records(&self) -> MutexGuard<'_, Records> {
        self.records.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Checks the stores that the application has just opened. `recovered` is the position from which
    /// openraft goes on: that of the state machine, or that of the snapshot which it installs first.
    pub(crate) fn reopened(
        &self,
        log: &StoredLog,
        machine: &Position,
        snapshot: &Position,
        recovered: &Position,
    ) {
        let mut records = self.records();
        let checks = |contract: &Contract| {
            contract.check_log(log)?;
            contract.check_position(machine, contract::APPLIED_STATE)?;
            contract.check_position(snapshot, contract::CURRENT_SNAPSHOT)?;
            contract.check_recovery(recovered.last, log)
        };
        report(checks(&records.contract));

        let replacement = records.contract.replacement(recovered.last, log);
        let corrections = match replacement {
            Some(_) => records.contract.corrections(&[], replacement),
            None => records.contract.corrections(&log.entries, log.last),
        };
        records.events.start(log, recovered, replacement, &corrections);

        let entries = log.entries.iter().map(|entry| entry.id).collect();
        records.add(Step::Reopened { purged: log.purged, entries });
    }

    /// Reports the role with which the node goes on after a restart.
    #[cfg(feature = "v0_9")]
    pub(crate) fn resumes(&self, vote: &Vote) {
        self.records().events.vote(vote);
    }

    pub(crate) fn voting(&self, vote: Vote) {
        let mut records = self.records();
        records.events.vote(&vote);
        records.add(Step::Voting(vote.sample));
    }

    pub(crate) fn voted(&self) {
        self.records().add(Step::Voted);
    }

    /// Returns the ids for [`Self::flushed`].
    pub(crate) fn appending(&self, entries: &[Entry]) -> Vec<LogId> {
        let mut records = self.records();
        records.add(Step::Appending(entries.iter().map(|entry| (entry.id, entry.sample.clone())).collect()));
        entries.iter().for_each(|entry| records.events.append(entry));
        entries.iter().map(|entry| entry.id).collect()
    }

    pub(crate) fn flushed(&self, ids: Vec<LogId>) {
        self.records().add(Step::Flushed(ids));
    }

    #[cfg(feature = "v0_10")]
    pub(crate) fn flushed_by_vote(&self) {
        self.records().add(Step::FlushedByVote);
    }

    pub(crate) fn truncating(&self, from: u64) {
        let mut records = self.records();
        records.events.truncate(from);
        records.add(Step::Truncating(from));
    }

    pub(crate) fn purging(&self, last: LogId) {
        let mut records = self.records();
        records.events.purge(last);
        records.add(Step::Purging(last));
    }

    /// Returns the indexes that the caller must read for [`Self::removed`], if any entry remains.
    pub(crate) fn next_to(&self, removal: Removal) -> Option<Range<u64>> {
        self.records().contract.next_to(removal).map(|id| id.index..id.index + 1)
    }

    pub(crate) fn removed(&self, removal: Removal, found: &[Entry]) {
        report(self.records().contract.check_removal(removal, found));
    }

    pub(crate) fn committed(&self, last: Option<LogId>) {
        self.records().events.commit(last);
    }

    pub(crate) fn applying(&self, entries: &[Entry]) {
        let ids = entries.iter().map(|entry| entry.id).collect();
        let configurations = entries.iter().filter_map(|entry| entry.configuration.clone()).collect();
        self.records().add(Step::Applying(ids, configurations));
    }

    pub(crate) fn installing(&self, snapshot: &Position) {
        let mut records = self.records();
        records.events.expect_purge(snapshot);
        let configurations = Vec::from_iter(snapshot.configuration.clone());
        records.add(Step::Applying(Vec::from_iter(snapshot.last), configurations));
    }

    /// Takes the end of an installation, and the position that the state machine reports then.
    pub(crate) fn installed(&self, snapshot: &Position, machine: &Position, before: &Listing) {
        let mut records = self.records();
        let Some(last) = snapshot.last else { return };
        records.add(Step::Installed(last, before.changes()));
        records.note_snapshot(last, ADOPTED);

        if machine.last != Some(last) {
            let details =
                format!("after a snapshot that ends at {last}, `applied_state` names another entry");
            return report(Err(Breach { rule: REPLACED, details }));
        }
        report(records.contract.check_position(machine, contract::APPLIED_STATE));
    }

    pub(crate) fn built(&self, snapshot: &Position, before: &Listing) {
        let mut records = self.records();
        report(records.contract.check_position(snapshot, contract::NEW_SNAPSHOT));
        if let Some(last) = snapshot.last {
            records.add(Step::Built(last, before.changes()));
            records.note_snapshot(last, KEPT);
        }
    }

    /// Returns what a call of `get_current_snapshot` must reach if it begins now.
    pub(crate) fn newest_snapshot(&self) -> Option<NewestSnapshot> {
        self.records().newest_snapshot
    }

    /// Checks the result of that call. A leader needs the snapshot for the entries that it has purged.
    pub(crate) fn has_snapshot(&self, current: &Position, due: Option<NewestSnapshot>) {
        if let Some(NewestSnapshot { last, rule }) = due
            && next_index(current.last) <= last.index
        {
            let found = current.last.map_or_else(|| "is missing".into(), |id| format!("ends at {id}"));
            let details = format!("a snapshot ends at {last}, but the current one {found}");
            return report(Err(Breach { rule, details }));
        }
        if let Some(last) = current.last {
            self.records().note_snapshot(last, NOT_OLDER);
        }
    }

    /// Compares the order within an entry that is read after a restart with the order that was appended.
    /// `keeps_order` says whether copies of that entry agree in their order.
    pub(crate) fn reread(&self, entry: &Entry, keeps_order: impl FnOnce() -> bool) {
        let Some(appended) = self.records().contract.appended(entry.id).cloned() else { return };
        // The contract checks the contents.
        let Some(difference) = entry.sample.difference(&appended).filter(|it| *it != Difference::Contents)
        else {
            return;
        };
        let is_certain = difference == Difference::Order && keeps_order();
        let breach = contract::changed_entry(entry, &appended);
        match self.compared_order {
            _ if is_certain => report(Err(reordered(breach, ""))),
            ComparedOrder::Everything => report(Err(reordered(breach, SORT_OR_IGNORE))),
            ComparedOrder::Replicas => {
                warn(&reordered(breach, ", so add `.compare_order()` before `.serve()` to make that fail"));
            }
            ComparedOrder::Nothing => {}
        }
    }

    /// Compares an answer with the first one for its entry, on any node and before any restart.
    pub(crate) fn answered(&self, index: u64, answer: &Sample) {
        let (node, first) = self.records().ledger.first(Subject::Answer(index), answer);
        if let Some(difference) = first.difference(answer) {
            let details =
                format!("entry {index} gives {} here, and gave {} on node {node}", answer.text, first.text);
            self.disagrees(Breach { rule: ANSWERS, details }, difference);
        }
    }

    /// Compares a state in the same way.
    pub(crate) fn has_state(&self, last: Option<LogId>, state: &Sample, occasion: Occasion) {
        let count = next_index(last);
        let (node, first) = self.records().ledger.first(Subject::State(count), state);
        if let Some(difference) = first.difference(state) {
            let hint = occasion.hint();
            let own = &state.text;
            let expected = &first.text;
            let details =
                format!("{hint}after {count} entries, the state is {own}, but node {node} had {expected}");
            self.disagrees(Breach { rule: occasion.rule(), details }, difference);
        }
    }

    /// Reports replicas that differ. Their order may come from a hash map that the application has listed.
    fn disagrees(&self, breach: Breach, difference: Difference) {
        match difference {
            Difference::Contents => report(Err(breach)),
            Difference::Order | Difference::DoubtfulOrder => {
                if self.compared_order != ComparedOrder::Nothing {
                    report(Err(reordered(breach, SORT_OR_IGNORE)));
                }
            }
        }
    }
}

/// Says that only the order differs. The advice comes first, because a report cuts off a long line.
fn reordered(Breach { rule, details }: Breach, advice: &str) -> Breach {
    Breach { rule, details: format!("values differ only in their order{advice}: {details}") }
}
