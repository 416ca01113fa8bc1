//! Syncs for a part of a file or only for its data, and the errors of syncs.

use super::*;

const PAGE: usize = 4_096;

/// Returns a tree with a durable file of three pages.
fn with_pages() -> (TestTree, Inode) {
    let mut fixture = TestTree::new();
    let file = fixture.stored("a", &".".repeat(3 * PAGE));
    (fixture, file)
}

/// Returns the text of a file with the length of each run of bytes, as `4096. 1n`.
fn runs(fixture: &TestTree, file: Inode) -> String {
    let text = fixture.list(file);
    let runs = text.as_bytes()[1..].chunk_by(|a, b| a == b);
    Vec::from_iter(runs.map(|run| format!("{}{}", run.len(), char::from(run[0])))).join(" ")
}

fn write_through(fixture: &mut TestTree, file: Inode, offset: u64, outcome: SyncOutcome) {
    fixture.write(file, offset, "!");
    fixture.sync_part(Coverage { start: offset, end: offset + 1, ..data_of(file) }, outcome);
}

#[test]
fn a_synchronous_write_stores_only_its_pages() {
    let (mut fixture, file) = with_pages();
    fixture.write(file, 0, &"n".repeat(3 * PAGE));
    write_through(&mut fixture, file, 5_000, SyncOutcome::Honest);
    assert_eq!(runs(&fixture.crashed(0, CrashMode::default()), file), "4096. 904n 1! 3191n 4096.");

    fixture.sync(file);
    assert_eq!(runs(&fixture.crashed(0, CrashMode::default()), file), "5000n 1! 7287n");
}

#[test]
fn a_synchronous_write_stores_an_earlier_truncation_for_good() {
    let (mut fixture, file) = with_pages();
    fixture.write(file, 0, &"n".repeat(2 * PAGE));
    fixture.change(file, Change::Resize(100));
    write_through(&mut fixture, file, 9_000, SyncOutcome::Honest);

    let left = BTreeSet::from_iter((0..50).map(|seed| runs(&fixture.crashed(seed, ANY), file)));
    assert_eq!(Vec::from_iter(left), ["100. 8900_ 1!", "100n 8900_ 1!"]);
}

#[test]
fn a_failed_synchronous_write_drops_only_its_pages() {
    let (mut fixture, file) = with_pages();
    fixture.write(file, 0, &"n".repeat(2 * PAGE));
    write_through(&mut fixture, file, 0, SyncOutcome::Failure(Unsynced::Gone));
    fixture.sync(file);
    assert_eq!(runs(&fixture.crashed(0, CrashMode::default()), file), "4096. 4096n 4096.");
}

#[test]
fn fdatasync_stores_a_new_file_but_a_rename_only_with_a_new_size() {
    let mut fixture = TestTree::new();
    let file = fixture.create(Inode::ROOT, "a", false);
    fixture.write(file, 0, "1");
    fixture.sync_part(data_of(file), SyncOutcome::Honest);
    assert_eq!(fixture.durable(), "a=1");

    fixture.rename(file, "a", Some("b"));
    for (offset, durable) in [(0, "a=2"), (1, "b=22")] {
        fixture.write(file, offset, "2");
        fixture.sync_part(data_of(file), SyncOutcome::Honest);
        assert_eq!(fixture.durable(), durable);
    }

    fixture.rename(file, "b", Some("c"));
    fixture.sync_part(data_of(Inode::ROOT), SyncOutcome::Honest);
    assert_eq!(fixture.durable(), "c=22");
}

#[test]
fn each_description_that_was_open_reports_a_failed_sync_once() {
    let mut fixture = TestTree::new();
    let [file, other] = ["a", "b"].map(|name| fixture.stored(name, "1"));
    let mut cursors = [file, file, Inode::ALL, other].map(|inode| fixture.0.error_cursor(inode)).to_vec();
    fixture.write(file, 0, "2");
    fixture.sync_with(file, false, SyncOutcome::Failure(Unsynced::Gone));
    cursors.push(fixture.0.error_cursor(file));

    for expected in [[true, true, true, false, false], [false; 5]] {
        let reported = Vec::from_iter(cursors.iter_mut().map(|cursor| fixture.0.errors.take(cursor)));
        assert_eq!(reported, expected);
    }
}

#[test]
fn a_later_description_reports_a_failure_that_none_has_seen_unless_the_machine_crashed() {
    let mut fixture = TestTree::new();
    let file = fixture.stored("a", "1");
    fixture.write(file, 0, "2");
    fixture.sync_with(Inode::ALL, false, SyncOutcome::Failure(Unsynced::Gone));

    let reports = |fixture: &mut TestTree| {
        let mut cursor = fixture.0.error_cursor(file);
        fixture.0.errors.take(&mut cursor)
    };
    assert!(!reports(&mut fixture.crashed(0, ANY)));
    assert_eq!([reports(&mut fixture), reports(&mut fixture)], [true, false]);
}
