//! A storage operation that a fault has prevented is shown as prevented.

use super::clues::started;
use super::trace::{Trace, p};
use crate::Records;
use seaworthy_record::record::{FileAction, FileOperation, Note, ProgramNote, Record};
use sim_core::{CrashPoint, DiskError, Fault, FileId, WriteId};

const NUMBER: u64 = 7;
const SYNC: WriteId = WriteId(1);
const WRITE: FileAction = FileAction::Write { offset: 5, bytes: 9 };

/// Returns a run in which node 0 is about to change or to sync `/a`, and then these records follow.
fn run(action: FileAction, crash: Option<CrashPoint>, then: &[Record]) -> Trace {
    let mut trace = started();
    trace.note(
        0,
        ProgramNote::File(FileOperation { crash, ..FileOperation::new(NUMBER, action, "/a") }).into(),
    );
    for record in then {
        trace.push(record.clone());
    }
    trace
}

/// Returns the words for each record after the start.
fn words(trace: &Trace) -> Vec<String> {
    let words = Records::whole(3, &trace.lines).words(true, true);
    let after_start = &trace.lines[started().lines.len()..];
    after_start.iter().map(|(stamp, record)| words.phrase(*stamp, record).spell(&words)).collect()
}

fn crashed(writes_lost: u32, operation: Option<u64>) -> Record {
    Record::Crashed { process: p(0), writes_lost, synced_lost: 0, operation }
}

#[test]
fn each_kind_of_operation_is_shown_as_prevented_by_a_crash_before_it() {
    for (action, expected) in [
        (FileAction::Create, "create /a"),
        (FileAction::MakeDirectory, "create the directory /a"),
        (WRITE, "write 9 bytes to /a at offset 5"),
        (FileAction::Resize(2), "resize /a to 2 bytes"),
        (FileAction::Rename("/b".into()), "rename /a to /b"),
        (FileAction::Link("/b".into()), "link /a to /b"),
        (FileAction::Remove, "remove /a"),
        (FileAction::Sync, "sync /a"),
        (FileAction::Allocate(2), "allocate 2 bytes for /a"),
    ] {
        let trace = run(action, Some(CrashPoint::Before), &[crashed(0, Some(NUMBER))]);
        let prevented = format!("was about to {expected}, but went down first");
        assert_eq!(words(&trace), [&prevented, "crashes before storage operation 7"]);
    }
}

#[test]
fn a_crash_in_a_write_interrupts_it_and_one_after_it_does_not() {
    for (action, point, expected) in [
        (WRITE, CrashPoint::Torn, "begins to write 9 bytes to /a at offset 5, but does not finish"),
        (WRITE, CrashPoint::After, "writes 9 bytes to /a at offset 5"),
        (FileAction::Remove, CrashPoint::Torn, "removes /a"),
    ] {
        let trace = run(action, Some(point), &[crashed(0, Some(NUMBER))]);
        assert_eq!(words(&trace), [expected, "crashes at storage operation 7"]);
    }
}

#[test]
fn a_change_that_gets_a_disk_error_is_shown_as_an_attempt() {
    let error = DiskError::NoSpace;
    let failure = Record::OperationFailed { process: p(0), file: FileId(0), operation: NUMBER, error };
    let mut trace = run(FileAction::Remove, None, &[failure]);
    trace.note(0, ProgramNote::FileFailed(FileOperation::new(NUMBER, FileAction::Remove, "/a")).into());

    let words = words(&trace);
    assert_eq!(
        [&words[0], &words[2]],
        ["tries to remove /a, but fails", "gets a disk error as it tries to remove /a"]
    );
}

#[test]
fn a_sync_is_shown_as_done_only_if_it_ends() {
    let issued = Record::WriteIssued { process: p(0), write: SYNC };
    for (end, expected) in [
        (Record::WriteDurable { process: p(0), write: SYNC }, "syncs /a"),
        // A kill loses no sync in progress.
        (crashed(0, None), "syncs /a"),
        (crashed(1, None), "begins to sync /a, but does not finish"),
        (
            Record::WriteFailed { process: p(0), write: SYNC, error: DiskError::Device },
            "tries to sync /a, but fails",
        ),
        (Record::Injected { fault: Fault::StallDisk { process: p(0) } }, "begins to sync /a"),
    ] {
        assert_eq!(words(&run(FileAction::Sync, None, &[issued.clone(), end]))[0], expected);
    }
}

#[test]
fn an_explanation_says_what_a_kill_has_prevented() {
    let kill = Record::Injected { fault: Fault::Kill { process: p(0) } };
    let trace =
        run(FileAction::Rename("/b".into()), Some(CrashPoint::Before), &[kill, crashed(0, Some(NUMBER))]);
    let text = Records::whole(3, &trace.lines).narrative(None);
    assert!(text.contains("node 0 is killed: it was about to rename /a to /b, and its files keep"), "{text}");
}

#[test]
fn a_raft_node_only_begins_a_write_if_it_crashes_before_the_sync() {
    let issued = Record::WriteIssued { process: p(0), write: SYNC };
    for (then, expected) in [(None, "begins to store in write 1"), (Some(issued), "stores in write 1")] {
        let mut trace = started();
        trace.note(0, Note::Persist { write: SYNC, hard: Some((2, None)), log: None });
        for record in then.into_iter().chain([crashed(0, Some(NUMBER))]) {
            trace.push(record);
        }
        assert!(words(&trace)[0].starts_with(expected), "{:?}", words(&trace));
    }
}
