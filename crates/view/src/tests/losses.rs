//! When a report blames a lost file, and when it only lists the losses.

use super::clues::started;
use super::trace::{Trace, p};
use crate::Records;
use seaworthy_record::record::{
    FileAction, FileOperation, Hash64, Lookup, Observation, ProgramNote, Unsynced, UnsyncedOperation,
    WantedFile,
};
use seaworthy_record::violation::{Anomaly, Facts, Violation};
use sim_core::DeathKind;
use sim_core::disk::tree::Survival;

const APPEND: FileAction = FileAction::Write { offset: 100, bytes: 9 };
const FIRST_WRITE: FileAction = FileAction::Write { offset: 0, bytes: 9 };

fn rename(to: &str) -> FileAction {
    FileAction::Rename(to.into())
}

/// A loss, and how its node comes upon it after the restart.
type Loss = (UnsyncedOperation, Option<Lookup>);

fn lost(action: FileAction, path: &str, lookup: Option<Lookup>) -> Loss {
    (UnsyncedOperation::new(FileOperation::new(0, action, path), Survival::Lost, Unsynced::NoSync), lookup)
}

fn read(action: FileAction, path: &str) -> Loss {
    lost(action, path, Some(Lookup::Read))
}

/// Returns a run in which these nodes restart with the same losses.
fn after_crash(nodes: &[u16], losses: &[Loss]) -> Trace {
    let mut unsynced = Vec::new();
    let mut observed = Vec::new();
    for (number, (mut loss, lookup)) in (1..).zip(losses.iter().cloned()) {
        loss.operation.number = number;
        unsynced.push(loss.clone());
        let path = match &loss.operation.action {
            FileAction::Rename(to) if lookup != Some(Lookup::Leftover) => to.clone(),
            _ => loss.operation.path.clone(),
        };
        observed.extend(lookup.map(|lookup| Observation::Wants(WantedFile { path, lookup, loss })));
    }

    let mut trace = started();
    for node in nodes {
        for one in &unsynced {
            trace.note(*node, ProgramNote::File(one.operation.clone()).into());
        }
        trace.note(*node, ProgramNote::Unsynced(unsynced.clone()).into());
        let calls = ProgramNote::SystemCalls { count: 1, hash: Hash64(0), observed: observed.clone() };
        trace.note(*node, calls.into());
    }
    trace
}

fn exit(message: &str) -> Facts {
    Facts::Panicked { message: message.into(), location: String::new(), death: Some(DeathKind::Exit) }
}

fn assertion(message: &str) -> Facts {
    Facts::ServerAssertion { message: message.into(), location: String::new(), details: String::new() }
}

fn wrong_read(anomaly: Anomaly) -> Facts {
    Facts::NotLinearizable {
        operations: String::new(),
        calls: vec![1, 99],
        applied: None,
        anomaly: Some(anomaly),
    }
}

/// What the reports say about the losses, if node 0 fails at the end of a trace.
struct Report {
    gist: Vec<String>,
    evidence: String,
}

impl Report {
    fn of(trace: &Trace, facts: Facts) -> Self {
        let violation = Violation::of(facts, trace.lines.last().unwrap().0, Some(p(0)));
        let records = Records::whole(3, &trace.lines);
        let gist = records.gist(&violation, 0);
        assert_eq!(gist, records.gist(&violation, 0));
        Self { gist, evidence: records.evidence(&violation).join("\n") }
    }

    fn after(losses: &[Loss], facts: Facts) -> Self {
        Self::of(&after_crash(&[0], losses), facts)
    }

    /// Returns the operation that both reports blame, if any.
    fn guess(&self) -> Option<&str> {
        let guess = self.gist.first().and_then(|line| line.split_once(", and later crashes")).map(|it| it.0);
        let expected = format!("Before its crash, {}", guess.unwrap_or_default());
        assert_eq!(self.evidence.contains(&expected), guess.is_some(), "{}", self.evidence);
        guess
    }

    /// Asserts that the gist blames nothing, and lists these paths in this order.
    #[track_caller]
    fn only_lists(&self, paths: &[&str]) {
        assert_eq!(self.guess(), None);
        assert!(self.gist[0].contains("may be harmless"), "{:?}", self.gist);
        assert_eq!(self.gist.len(), paths.len() + 1, "{:?}", self.gist);
        for (line, path) in self.gist[1..].iter().zip(paths) {
            assert!(line.contains(path), "{path}: {:?}", self.gist);
        }
    }
}

#[test]
fn a_lost_rename_or_removal_in_a_listed_folder_ranks_above_the_lost_end_of_a_file() {
    for (loss, expected) in [
        (lost(rename("/s/done"), "/s/temp", Some(Lookup::Listing)), "node 0 renames /s/temp to /s/done"),
        (lost(rename("/t/done"), "/s/temp", Some(Lookup::Leftover)), "node 0 renames /s/temp to /t/done"),
        (lost(FileAction::Remove, "/s/old", Some(Lookup::Leftover)), "node 0 removes /s/old"),
    ] {
        let report = Report::after(&[read(APPEND, "/cache"), loss, lost(APPEND, "/LOG", None)], exit("no"));
        assert_eq!(report.guess(), Some(expected));
        assert_eq!(report.gist[1..], ["changes to /cache were lost too"]);
    }
}

#[test]
fn a_death_is_blamed_on_the_only_file_that_is_missing_or_corrupt() {
    let mut torn = read(APPEND, "/log");
    torn.0.survival = Survival::Torn { bytes: 2, is_padded: true };
    for loss in [torn, read(FIRST_WRITE, "/vote"), lost(FileAction::Create, "/id", Some(Lookup::Missing))] {
        let path = loss.0.operation.path.clone();
        let harmless = [
            lost(FileAction::Create, "/data/a.sock", Some(Lookup::Missing)),
            lost(FileAction::MakeDirectory, "/tmp/scratch", Some(Lookup::Missing)),
            lost(FileAction::MakeDirectory, "/data/empty", Some(Lookup::Missing)),
            lost(FileAction::Create, "/data/new", Some(Lookup::Listing)),
        ];
        let report = Report::after(&[&harmless[..], &[loss]].concat(), exit("no"));
        assert!(report.guess().unwrap().contains(&path), "{:?}", report.gist);
        assert!(!report.gist.concat().contains("a.sock"), "{:?}", report.gist);
    }
}

#[test]
fn a_death_is_not_blamed_on_a_lost_end_an_unread_file_or_one_of_two_causes() {
    let unread = lost(FIRST_WRITE, "/LOG", None);
    Report::after(&[unread, read(APPEND, "/wal")], exit("no")).only_lists(&["/wal", "/LOG"]);

    let two = [read(FIRST_WRITE, "/vote"), lost(rename("/b"), "/a", Some(Lookup::Listing))];
    Report::after(&two, exit("no")).only_lists(&["/a", "/vote"]);
}

#[test]
fn a_death_is_not_blamed_on_a_file_that_another_node_read_or_that_was_read_long_before() {
    let losses = [read(FIRST_WRITE, "/vote")];
    Report::of(&after_crash(&[1], &losses), exit("no")).only_lists(&["/vote"]);

    let mut trace = after_crash(&[0], &losses);
    trace.at(5_000_000).note(0, ProgramNote::Printed("bye".into()).into());
    Report::of(&trace, exit("no")).only_lists(&["/vote"]);
}

#[test]
fn the_segments_of_a_log_are_one_cause() {
    let leftover = |path| lost(FileAction::Remove, path, Some(Lookup::Leftover));
    let report = Report::after(&[leftover("/9.wal"), leftover("/10.wal")], exit("no"));
    assert_eq!(report.guess(), Some("node 0 removes /9.wal"));
}

#[test]
fn a_file_that_the_failure_names_is_blamed_unless_the_crash_kept_it() {
    let mut kept = lost(FileAction::Create, "/a.conf", None);
    kept.0.survival = Survival::Kept;
    let losses = [lost(FIRST_WRITE, "/MANIFEST-1", None), kept, lost(FileAction::Create, "/data/log", None)];

    for (message, expected) in [
        ("corrupted [file=MANIFEST-1]", Some("node 0 writes 9 bytes to /MANIFEST-1 at offset 0")),
        ("cannot open /data/log: no such file", Some("node 0 creates /data/log")),
        ("cannot start with a.conf", None),
        ("the log lacks an entry", None),
    ] {
        let report = Report::after(&losses, exit(message));
        assert_eq!(report.guess(), expected, "{message}");
        assert!(!report.gist.concat().contains("a.conf"), "{:?}", report.gist);
    }
}

#[test]
fn reserved_space_is_never_listed() {
    let reserve = [FileAction::Create, FileAction::Allocate(64)].map(|action| lost(action, "/0.tmp", None));
    let losses = [&reserve[..], &[lost(APPEND, "/debug.txt", None)]].concat();
    Report::after(&losses, exit("no")).only_lists(&["/debug.txt"]);
}

#[test]
fn a_lost_write_is_blamed_on_the_only_file_that_was_read_and_may_have_been_promised() {
    let mut syncing = read(APPEND, "/wal");
    syncing.0.why = Unsynced::DuringSync;
    let losses = [lost(APPEND, "/LOG", None), syncing.clone(), read(APPEND, "/index")];
    let report = Report::of(&after_crash(&[0, 1, 2], &losses), wrong_read(Anomaly::LostWrite));
    assert_eq!(report.guess(), Some("node 0 writes 9 bytes to /index at offset 100"));
    assert!(report.gist.len() == 1 && report.gist[0].ends_with("likewise on nodes 1 and 2"));

    assert_eq!(Report::after(&[syncing], wrong_read(Anomaly::LostWrite)).gist, [""; 0]);
    let two = [read(APPEND, "/wal"), read(APPEND, "/index")];
    Report::after(&two, wrong_read(Anomaly::LostWrite)).only_lists(&["/wal", "/index"]);
}

#[test]
fn a_failure_that_need_not_depend_on_a_crash_gets_no_guess() {
    let losses = [read(FIRST_WRITE, "/data/log")];
    for anomaly in [Anomaly::StaleRead, Anomaly::BrokenSwap, Anomaly::InventedValue] {
        Report::after(&losses, wrong_read(anomaly)).only_lists(&["/data/log"]);
    }

    let unrelated = Report::after(&losses, assertion("a new snapshot of /data/log is the current one"));
    assert_eq!(unrelated.gist, [""; 0]);
    let related = Report::after(&losses, assertion("a flushed entry survives a restart"));
    let guess = related.guess().unwrap();
    assert!(!unrelated.evidence.contains(guess), "{}", unrelated.evidence);
}

#[test]
fn an_optional_write_breaks_no_promise_but_can_keep_a_node_from_starting() {
    let mut optional = read(FIRST_WRITE, "/log");
    optional.0.is_optional = true;
    let forgotten = || assertion("the last saved vote survives a restart");

    assert_eq!(Report::after(&[optional.clone()], forgotten()).gist, [""; 0]);
    let report = Report::after(&[optional.clone(), lost(APPEND, "/log", None)], forgotten());
    assert_eq!(report.guess(), Some("node 0 writes 9 bytes to /log at offset 100"));
    assert!(Report::after(&[optional], exit("no")).guess().is_some());
}

#[test]
fn a_removed_file_that_comes_back_is_not_blamed_if_the_node_clears_it_again() {
    for (lookup, next, is_blamed) in [
        (None, FileAction::Resize(7), true),
        (Some(Lookup::Leftover), FileAction::Sync, true),
        (Some(Lookup::Leftover), FileAction::Resize(0), false),
        (Some(Lookup::Leftover), FileAction::Remove, false),
    ] {
        let mut trace =
            after_crash(&[0], &[lost(FileAction::Remove, "/2.blk", lookup), read(APPEND, "/index")]);
        trace.note(0, ProgramNote::File(FileOperation::new(3, next, "/2.blk")).into());

        let report = Report::of(&trace, exit("no"));
        if is_blamed {
            assert_eq!(report.guess(), Some("node 0 removes /2.blk"));
        } else {
            report.only_lists(&["/index"]);
        }
    }
}

#[test]
fn a_list_begins_with_the_loss_that_a_node_has_come_upon() {
    let mut trace = after_crash(&[1], &[lost(FileAction::Remove, "/2.blk", None)]);
    trace.note(1, ProgramNote::File(FileOperation::new(2, FileAction::Resize(7), "/2.blk")).into());
    trace.note(0, ProgramNote::Unsynced(vec![lost(rename("/b"), "/a", None).0]).into());
    Report::of(&trace, wrong_read(Anomaly::BrokenSwap)).only_lists(&["/2.blk", "/a"]);
}
