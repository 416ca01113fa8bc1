//! Follows the calls that openraft makes to a node's stores, and fails the run if a rule is broken.
//!
//! A change is noted before the store gets it, and its end after the store has reported that. So a crash
//! in between can only make the checks more lenient.

mod contract;
pub(crate) mod events;
pub(crate) mod files;
mod ledger;

use crate::facts::{Entry, LogId, Names, Position, Sample, StoredLog, Vote, next_index};
pub(crate) use contract::Removal;
use contract::{Breach, Contract, Step};
use events::Events;
use files::Listing;
use ledger::{Ledger, Subject};
use serde_json::json;
use std::ops::Range;
use std::sync::{Mutex, MutexGuard, PoisonError};

const ANSWERS: &str = "RaftStateMachine::apply: all replicas give the same answer for an entry";
const KEPT: &str = "RaftSnapshotBuilder::build_snapshot: get_current_snapshot then has it, or a later one";
const REPLACED: &str = "RaftStateMachine::install_snapshot: the state machine moves to the snapshot";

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
            Self::Restart => {
                "RaftStateMachine::applied_state: after a restart, the state is that at this entry"
            }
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

/// The checks of one node.
pub(crate) struct Monitor {
    pub(crate) names: Names,
    records: Mutex<Records>,
}

struct Records {
    ledger: Ledger,
    contract: Contract,
    events: Events,
}

impl Records {
    fn add(&mut self, step: Step) {
        self.ledger.add(&step);
        self.contract.take(step);
    }
}

/// Fails the run for a broken rule. No disk error excuses it, because a store may always return an error.
fn report(result: Result<(), Breach>) {
    let Err(Breach { rule, details }) = result else { return };
    // The report shows the details as JSON, which would escape each double quote.
    let assertion = json!({ "antithesis_assert": {
        "assert_type": "always", "hit": true, "must_hit": true, "condition": false, "strict": true,
        "message": rule, "details": details.replace('"', "'"),
    } });
    std::fs::write("/dev/assertions", assertion.to_string()).expect("the simulator takes assertions");
}

impl Monitor {
    /// Recalls what the node's stores had been asked before this start.
    pub(crate) fn open(node: usize, names: Names, has_new_disk: bool) -> Self {
        let (ledger, steps) = Ledger::open(node);
        let mut records = Records { ledger, contract: Contract::default(), events: Events::new(node) };
        steps.into_iter().for_each(|step| records.contract.take(step));
        if has_new_disk {
            records.add(Step::Emptied);
        }
        Self { names, records: Mutex::new(records) }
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
        }
    }

    /// Checks the current snapshot after a new one was built. openraft stops if it cannot send that.
    pub(crate) fn keeps(&self, built: &Position, current: &Position) {
        if let Some(last) = built.last.filter(|last| next_index(current.last) <= last.index) {
            let details = format!("the new snapshot ends at {last}, but the current one is older or missing");
            report(Err(Breach { rule: KEPT, details }));
        }
    }

    /// Compares an answer with the first one for its entry, on any node and before any restart.
    pub(crate) fn answered(&self, index: u64, answer: &Sample) {
        let (node, first) = self.records().ledger.first(Subject::Answer(index), answer);
        if first != *answer {
            let details =
                format!("entry {index} gives {} here, and gave {} on node {node}", answer.text, first.text);
            report(Err(Breach { rule: ANSWERS, details }));
        }
    }

    /// Compares a state in the same way.
    pub(crate) fn has_state(&self, last: Option<LogId>, state: &Sample, occasion: Occasion) {
        let count = next_index(last);
        let (node, first) = self.records().ledger.first(Subject::State(count), state);
        if first != *state {
            let hint = occasion.hint();
            let own = &state.text;
            let expected = &first.text;
            let details =
                format!("{hint}after {count} entries, the state is {own}, but node {node} had {expected}");
            report(Err(Breach { rule: occasion.rule(), details }));
        }
    }
}
