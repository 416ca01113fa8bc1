//! Checks the Raft events that the nodes of a server print, while the run goes on.
//!
//! The events go through the same converter and the same oracles as those of a file. The simulator adds what
//! a server cannot print: the time, the node and the crashes.
//!
//! A server without `boot` and `persist` does not say what a crash has lost. Its node then counts as having
//! kept its log, until its first `append` shows where the log really ends.

use super::converter::Converter;
use crate::cluster_state::{Difference, DiskState};
use crate::oracles::Judge;
use seaworthy_record::Reports;
use seaworthy_record::events::initial_state::InitialDisks;
use seaworthy_record::events::{Event, FoundOnDisk, Header, What};
use seaworthy_record::raft::EventKind;
use seaworthy_record::record::{DeclaredEvents, Members};
use sim_core::{ProcessId, VirtualTime};
use std::sync::Arc;

/// The kinds that some node prints before the first commit, if they are declared.
const BEFORE_COMMIT: Reports = Reports::of(&[EventKind::Role, EventKind::Append, EventKind::Persist]);

const INSTALL: &str = "an `install` for each snapshot from another node";

/// Why the events of a run cannot be checked any further.
pub(super) enum Obstacle {
    /// An event is invalid or missing, as this sentence says.
    Mistake(String),
    /// The events do not show the state of a node, for this reason.
    Unknown(String),
}

/// The checks of the events that a server prints.
#[derive(Clone, Debug)]
pub(super) struct PrintedEvents {
    header: Arc<Header>,
    converter: Converter<()>,
    logs: Vec<UnreportedLog>,
    /// The kinds that have appeared so far.
    seen: Vec<EventKind>,
    /// Whether the events that may have a `state` have one.
    has_states: Option<bool>,
}

/// What is known about the log of a node that prints no `boot`.
#[derive(Clone, Copy, Debug, Default)]
struct UnreportedLog {
    /// The highest index from which the node has removed entries since its last start.
    removed_from: u64,
    /// Whether the node has restarted, and has appended nothing since.
    may_be_shorter: bool,
}

impl PrintedEvents {
    /// Prepares the checks of a cluster with this many nodes, members or not.
    pub(super) fn new(declared: &DeclaredEvents, nodes: u16, initial: &Members) -> Self {
        let mut header = Header::of_server(declared, nodes);
        if !declared.has(EventKind::Config) {
            header.voters = Some(initial.voters.clone());
        }

        let header = Arc::new(header);
        Self {
            converter: Converter::new(header.clone(), ()),
            header,
            logs: vec![UnreportedLog::default(); nodes.into()],
            seen: Vec::new(),
            has_states: None,
        }
    }

    /// Returns the judge that has seen the events.
    pub(super) const fn judge(&self) -> &Judge {
        self.converter.judge()
    }

    /// Takes the end of a node's process.
    pub(super) fn crash(&mut self, at: VirtualTime, node: ProcessId) {
        if self.judge().cluster().node(node).is_some_and(|state| state.up) {
            self.converter.crash(at, node);
        }
    }

    /// Takes a node for a new one with an empty disk.
    pub(super) fn replace(&mut self, at: VirtualTime, node: ProcessId) {
        self.crash(at, node);
        // A trace may name any process.
        if let Some(log) = self.logs.get_mut(node.index()) {
            *log = UnreportedLog::default();
            self.converter.replace(node);
        }
    }

    /// Takes the text that a node has printed after the prefix.
    pub(super) fn take(&mut self, at: VirtualTime, node: ProcessId, text: &str) -> Result<(), Obstacle> {
        if !text.starts_with('{') {
            return Err(Obstacle::Mistake("expected a JSON object after the prefix".into()));
        }
        let what = What::of_server(text, node, &self.header).map_err(Obstacle::Mistake)?;
        let kind = what.kind();
        if !self.seen.contains(&kind) {
            self.seen.push(kind);
        }
        if what.has_state().is_some_and(|has| *self.has_states.get_or_insert(has) != has) {
            return Err(Obstacle::Mistake("`state`: expected it in all such events, or in none".into()));
        }
        if !self.header.records(EventKind::Boot) {
            self.follow_restarts(at, node, &what)?;
        }

        let event = Event { at, node, line: None, what };
        self.find_first_disk(&event);
        self.require_earlier_events(&event).map_err(Obstacle::Mistake)?;
        self.converter.convert(&event).map_err(Obstacle::Mistake)
    }

    /// Boots a node at its first event after a start, and corrects its log at its first `append`.
    fn follow_restarts(&mut self, at: VirtualTime, node: ProcessId, what: &What) -> Result<(), Obstacle> {
        let unknown =
            || Obstacle::Unknown(format!("no `boot` shows the log that node {node} restarted with"));
        let judge = self.converter.judge();
        let state = &judge.cluster().nodes[node.index()];
        let log = &mut self.logs[node.index()];

        if !state.up {
            // The crash may have brought back the old entries, and no leader need replace them again.
            if log.removed_from > judge.committed_log().last_index() {
                return Err(unknown());
            }
            *log = UnreportedLog { removed_from: 0, may_be_shorter: state.life > 0 };
            self.converter.forget_term(node);
            self.converter.boot(at, node, &FoundOnDisk::default()).map_err(Obstacle::Mistake)?;
        }

        let own = &self.converter.judge().cluster().nodes[node.index()].log;
        let (What::Append { index: from, .. } | What::Truncate { from } | What::Delete { from, .. }) = *what
        else {
            return Ok(());
        };
        if from <= own.last_index() {
            log.removed_from = log.removed_from.max(from);
        }
        if log.may_be_shorter && from <= own.base() {
            return Err(unknown());
        }
        if matches!(what, What::Append { .. }) && core::mem::take(&mut log.may_be_shorter) {
            self.converter.cut_log(node, from);
        }
        Ok(())
    }

    /// Gives the converter the term, the vote and the snapshot of a first `boot`. Entries follow as events.
    fn find_first_disk(&mut self, event: &Event) {
        if matches!(event.what, What::Boot(_)) && !self.converter.knows_disk(event.node) {
            let logs = self.converter.logs();
            let first = core::iter::once(event);
            let mut initial = InitialDisks::of(&self.header, first, &logs, self.converter.prefixes());
            let disk = initial.disks.pop().map_or_else(DiskState::default, |(_, disk)| disk);
            self.converter.begin_with(event.node, disk);
        }
    }

    /// Fails if an event shows that the server has left out others. The oracles would blame its Raft.
    fn require_earlier_events(&self, event: &Event) -> Result<(), String> {
        let state = &self.judge().cluster().nodes[event.node.index()];
        let next = state.log.last_index() + 1;
        let is_due = |kind: &&EventKind| BEFORE_COMMIT.contains(**kind) && !self.seen.contains(kind);
        let unseen = self.header.tells.iter().find(is_due);
        let bootstraps = self.header.differs(Difference::Bootstraps);
        let may_have_snapshot = state.up && !state.leads() && !self.header.records(EventKind::Install);

        match (&event.what, unseen) {
            (&What::Append { index, .. }, _) if state.up && index > next => Err(format!(
                "`index`: found {index}, where {next} is next: print each `append`, and {INSTALL}"
            )),
            (What::Commit { index: 1.. }, Some(kind)) if !bootstraps => {
                Err(format!("no node has printed `{}` before this commit", kind.name()))
            }
            (&What::Commit { index }, _) if index >= next && may_have_snapshot => {
                Err(format!("`index`: found {index}, but the log ends before it: print {INSTALL}"))
            }
            _ => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{DeclaredEvents, EventKind, Members, Obstacle, PrintedEvents, ProcessId, VirtualTime};
    use seaworthy_record::violation::Property;

    /// Plays steps such as `0 append 2 1`, for the index 2 and the term 1. Returns the violated properties.
    fn check(steps: &str) -> Result<Vec<Property>, Obstacle> {
        let mut tells = Vec::from(DeclaredEvents::USUAL);
        tells.extend(steps.contains("install").then_some(EventKind::Install));
        let declared = DeclaredEvents { tells, differences: Vec::new() };
        let mut events = PrintedEvents::new(&declared, 3, &Members::voters(3));
        for step in steps.split(',') {
            let words = Vec::from_iter(step.split_whitespace());
            let node = ProcessId(words[0].parse().unwrap());
            let fields = match words[1..] {
                ["append", index, term] => format!(r#""append","index":{index},"term":{term},"command":"a""#),
                ["append", index, term, command] => {
                    format!(r#""append","index":{index},"term":{term},"command":"{command}""#)
                }
                ["install", index, term] => format!(r#""install","index":{index},"term":{term}"#),
                ["commit", index] => format!(r#""commit","index":{index}"#),
                [role, term] => format!(r#""role","role":"{role}","term":{term}"#),
                _ => {
                    events.crash(VirtualTime::ZERO, node);
                    continue;
                }
            };
            events.take(VirtualTime::ZERO, node, &format!(r#"{{"event":{fields}}}"#))?;
        }
        Ok(events.judge().violations().iter().map(|violation| violation.property).collect())
    }

    const TWO_ENTRIES: &str = "0 leader 1, 0 append 1 1, 1 append 1 1, 0 commit 1, 0 append 2 1";

    fn after_two_entries(steps: &str) -> Option<Vec<Property>> {
        check(&format!("{TWO_ENTRIES}, {steps}")).ok()
    }

    #[test]
    fn a_crash_may_take_the_end_of_a_log_and_a_term() {
        let steps = "0 candidate 5, 0 crash, 0 leader 2, 0 append 2 2, 1 append 2 2, 0 commit 2";
        assert_eq!(after_two_entries(steps), Some(vec![]));
    }

    #[test]
    fn a_snapshot_covers_the_committed_entry_and_not_one_that_its_leader_has_lost() {
        let steps =
            "0 crash, 0 leader 1, 0 append 2 1 b, 1 append 2 1 b, 0 commit 2, 2 follower 1, 2 install";
        assert_eq!(after_two_entries(&format!("{steps} 2 1")), Some(vec![]));
        assert!(after_two_entries(&format!("{steps} 2 2")).unwrap().contains(&Property::SnapshotConsistency));
    }

    #[test]
    fn only_the_first_append_after_a_restart_may_shorten_the_log_of_a_leader() {
        let steps = "0 crash, 0 leader 2, 0 append 3 2, 0 append 2 2";
        assert!(after_two_entries(steps).unwrap().contains(&Property::LeaderAppendOnly));
    }

    #[test]
    fn a_leader_that_has_lost_a_committed_entry_is_found_at_its_commit() {
        let steps = "1 crash, 1 leader 2, 1 append 1 2, 2 append 1 2, 1 commit 1";
        assert_eq!(after_two_entries(steps), Some(vec![Property::CommitLegality]));
    }

    #[test]
    fn a_follower_that_commits_beyond_its_log_may_have_received_a_snapshot() {
        let found = check(&format!("{TWO_ENTRIES}, 2 commit 1"));
        assert!(matches!(found, Err(Obstacle::Mistake(why)) if why.contains("print an `install`")));
        assert_eq!(after_two_entries("0 commit 3"), Some(vec![Property::CommitLegality]));
    }

    #[test]
    fn a_restart_may_undo_a_replacement_until_that_is_committed() {
        let replaced = format!("{TWO_ENTRIES}, 1 leader 2, 1 append 2 2, 0 follower 2, 0 append 2 2");
        assert!(matches!(check(&format!("{replaced}, 0 crash, 0 candidate 3")), Err(Obstacle::Unknown(_))));
        assert_eq!(check(&format!("{replaced}, 1 commit 2, 0 crash, 0 append 2 2")).ok(), Some(vec![]));
    }
}
