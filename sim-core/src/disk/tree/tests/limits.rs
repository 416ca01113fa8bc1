//! What the limits of pending changes make durable.

use super::*;

/// Returns a tree with an unsynced vote, and a log file that is durable.
fn with_vote() -> (TestTree, Inode) {
    let mut fixture = TestTree::new();
    let [vote, log] = ["vote", "log"].map(|name| fixture.stored(name, ""));
    fixture.write(vote, 0, "1");
    (fixture, log)
}

fn append(fixture: &mut TestTree, inode: Inode, count: usize) {
    for _ in 0..count {
        let size = fixture.0.contents(inode).file().unwrap().size();
        fixture.write(inode, size, "x");
    }
}

#[test]
fn many_writes_to_one_file_store_only_its_own_oldest_ones() {
    let (mut fixture, log) = with_vote();
    fixture.create(Inode::ROOT, "new", false);
    append(&mut fixture, log, 1_024);
    assert_eq!((fixture.durable().as_str(), fixture.0.write_backs()), ("log= vote=", 0));

    append(&mut fixture, log, 3);
    assert_eq!((fixture.durable().as_str(), fixture.0.write_backs()), ("log=xxx vote=", 3));
}

#[test]
fn large_writes_to_one_file_store_only_its_own_oldest_ones() {
    let (mut fixture, log) = with_vote();
    fixture.write(log, 0, "x");
    for _ in 0..64 {
        fixture.change(log, Change::Write { offset: 1, bytes: vec![0; 1 << 20] });
    }
    assert_eq!(fixture.durable(), "log=x vote=");
}

#[test]
fn changes_that_a_sync_has_stored_do_not_count() {
    let (mut fixture, log) = with_vote();
    for _ in 0..20 {
        append(&mut fixture, log, 1_000);
        fixture.sync(log);
    }
    assert_eq!(fixture.0.write_backs(), 0);
}

#[test]
fn many_names_in_one_directory_store_only_its_own_oldest_ones() {
    let (mut fixture, _) = with_vote();
    let directory = fixture.create(Inode::ROOT, "many", true);
    fixture.sync(directory);
    fixture.create(Inode::ROOT, "new", false);
    for number in 0..1_025 {
        fixture.create(directory, &number.to_string(), false);
    }
    assert_eq!(fixture.durable(), "log= many/(0=) vote=");
}

#[test]
fn beyond_the_limit_of_the_whole_tree_each_file_pays_for_its_own_changes() {
    let (mut fixture, log) = with_vote();
    let others = Vec::from_iter((0..16).map(|number| fixture.stored(&number.to_string(), "")));
    for other in others {
        append(&mut fixture, other, 1_024);
    }
    append(&mut fixture, log, 2);

    assert_eq!(fixture.0.pending.len(), 16_385);
    assert!(fixture.durable().ends_with(" 9= log=x vote="), "{}", fixture.durable());
}

#[test]
fn an_ordered_journal_has_all_that_came_before_an_append_that_a_limit_has_stored() {
    let (mut fixture, log) = with_vote();
    fixture.create(Inode::ROOT, "new", false);
    append(&mut fixture, log, 1_025);

    let ordered = CrashMode { journal: Journal::Ordered, ..CrashMode::default() };
    assert_eq!(fixture.crashed(0, ordered).list(Inode::ROOT), "log=x new= vote=");
}

#[test]
fn freeing_removed_files_stores_no_write_to_another_file() {
    let (mut fixture, log) = with_vote();
    append(&mut fixture, log, 1);
    fixture.rename(log, "log", None);
    fixture.0.store_removals();
    fixture.0.keep_only([]);

    assert!(!fixture.0.current.0.contains_key(&log));
    assert_eq!((fixture.durable().as_str(), fixture.0.write_backs()), ("vote=", 1));
}
