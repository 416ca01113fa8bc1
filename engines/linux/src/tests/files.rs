//! What file calls return while the disk works.

use super::{TIME, World, bytes, read_write};
use crate::{
    Access, DirectoryEntry, Errno, FileAnswer, FileCall, FileKind, FileRecord, Flags, Handle, Query, Status,
    Update, Whence,
};
use sim_core::CrashKeeps;
use sim_core::disk::tree::Inode;
use sim_core::program::FileAction;
use std::collections::BTreeSet;

fn status(world: &mut World, path: &'static str, follows: bool) -> Result<Status, Errno> {
    match world.query(Handle::ROOT, Query::Status { path: path.as_bytes(), follows })? {
        FileAnswer::Status(status) => Ok(status),
        other => panic!("`Status` returns {other:?}"),
    }
}

fn list(world: &mut World, directory: Handle, count: u64) -> Vec<String> {
    let Ok(FileAnswer::Entries(entries)) = world.query(directory, Query::List(count)) else {
        panic!("the directory cannot be listed")
    };
    entries.into_iter().map(|entry| String::from_utf8(entry.name).unwrap()).collect()
}

const fn rename(from: &'static str, to: &'static str, replaces: bool) -> Update<'static> {
    Update::Rename { from: from.as_bytes(), base: Handle::ROOT, to: to.as_bytes(), replaces }
}

#[test]
fn only_a_call_without_an_offset_moves_the_position() {
    let mut world = World::new();
    let file = world.create("file");
    assert_eq!(world.write(file, b"abc"), Ok(FileAnswer::Written { offset: 0, count: 3 }));
    world.update(file, Update::Write { offset: Some(0), flags: read_write(), bytes: b"A" }).unwrap();
    assert_eq!(world.query(file, Query::Read { offset: Some(1), count: 1 }), Ok(bytes("b")));

    assert_eq!(world.write(file, b"d"), Ok(FileAnswer::Written { offset: 3, count: 1 }));
    assert_eq!(world.contents("file"), Ok(bytes("Abcd")));
}

#[test]
fn an_append_ignores_its_offset() {
    let mut world = World::new();
    let file = world.create("file");
    world.write(file, b"abc").unwrap();
    let flags = Flags { appends: true, ..read_write() };
    let written = world.update(file, Update::Write { offset: Some(0), flags, bytes: b"d" });
    assert_eq!(written, Ok(FileAnswer::Written { offset: 3, count: 1 }));
}

#[test]
fn a_seek_counts_from_where_it_says() {
    let mut world = World::new();
    let file = world.create("file");
    world.write(file, b"abcdef").unwrap();
    let mut seek = |by, whence| world.query(file, Query::Seek { by, whence: Whence::from_number(whence) });

    assert_eq!(seek(2, 0), Ok(FileAnswer::Position(2)));
    assert_eq!(seek(1, 1), Ok(FileAnswer::Position(3)));
    assert_eq!(seek(-1, 2), Ok(FileAnswer::Position(5)));
    assert_eq!(seek(1, 3), Ok(FileAnswer::Position(1)));
    assert_eq!(seek(1, 4), Ok(FileAnswer::Position(6)));
    assert_eq!(seek(6, 3), Err(Errno::BeyondEnd));
    assert_eq!(seek(-7, 2), Err(Errno::Invalid));
    assert_eq!(seek(0, 5), Err(Errno::Invalid));
}

#[test]
fn open_refuses_what_linux_refuses() {
    let mut world = World::new();
    world.create("file");
    world.update(Handle::ROOT, Update::SymbolicLink { path: b"link", target: b"file" }).unwrap();
    let plain = Flags::default();

    assert_eq!(world.open("missing", plain), Err(Errno::NotFound));
    assert_eq!(world.open("file/below", plain), Err(Errno::NotDirectory));
    assert_eq!(world.open("file", Flags { needs_directory: true, ..plain }), Err(Errno::NotDirectory));
    assert_eq!(world.open("file", Flags { creates: true, is_exclusive: true, ..plain }), Err(Errno::Exists));
    assert_eq!(world.open("tmp", read_write()), Err(Errno::IsDirectory));
    assert_eq!(world.open("link", Flags { refuses_link: true, ..plain }), Err(Errno::TooManyLinks));
}

#[test]
fn a_handle_does_only_what_it_was_opened_for() {
    let mut world = World::new();
    let writer =
        world.open("file", Flags { access: Access::Write, creates: true, ..Flags::default() }).unwrap();
    let reader = world.open("file", Flags::default()).unwrap();

    assert_eq!(world.query(writer, Query::Read { offset: None, count: 1 }), Err(Errno::BadDescriptor));
    assert_eq!(world.update(reader, Update::Resize(0)), Err(Errno::Invalid));
    assert_eq!(world.update(writer, Update::Resize(-1)), Err(Errno::Invalid));
    world.call(reader, FileCall::Close).unwrap();
    assert_eq!(world.sync(reader), Err(Errno::BadDescriptor));
}

#[test]
fn a_status_shows_a_link_or_its_target() {
    let mut world = World::new();
    let file = world.create("file");
    world.write(file, b"abc").unwrap();
    world.update(Handle::ROOT, Update::SymbolicLink { path: b"link", target: b"file" }).unwrap();
    world.update(Handle::ROOT, Update::SymbolicLink { path: b"loop", target: b"loop" }).unwrap();

    let target = status(&mut world, "link", true).unwrap();
    assert_eq!(target.mode(), 0o100_644);
    assert_eq!(target.size, 3);
    assert_eq!(target.modified, TIME);
    assert_eq!(status(&mut world, "link", false).unwrap().kind, FileKind::SymbolicLink);
    assert_eq!(status(&mut world, "loop", true), Err(Errno::TooManyLinks));
    assert_eq!(world.query(Handle::ROOT, Query::ReadLink(b"link")), Ok(bytes("file")));
}

#[test]
fn a_replaced_file_stays_readable_while_it_is_open() {
    let mut world = World::new();
    let old = world.create("state");
    world.write(old, b"old").unwrap();
    let new = world.create("tmp/state");
    world.write(new, b"new").unwrap();

    assert_eq!(world.update(Handle::ROOT, rename("tmp/state", "state", false)), Err(Errno::Exists));
    assert_eq!(world.update(Handle::ROOT, rename("tmp/state", "state", true)), Ok(FileAnswer::Done));
    assert_eq!(world.contents("state"), Ok(bytes("new")));
    assert_eq!(world.query(new, Query::Path), Ok(bytes("/state")));
    assert_eq!(world.query(old, Query::Read { offset: Some(0), count: 9 }), Ok(bytes("old")));
    assert_eq!(world.query(old, Query::Path), Err(Errno::NotFound));
}

#[test]
fn a_directory_with_files_is_not_removed_or_moved_into_itself() {
    let mut world = World::new();
    world.create("tmp/file");
    let remove = |is_directory| Update::Remove { path: b"tmp", is_directory };
    assert_eq!(world.update(Handle::ROOT, remove(true)), Err(Errno::NotEmpty));
    assert_eq!(world.update(Handle::ROOT, remove(false)), Err(Errno::IsDirectory));
    assert_eq!(world.update(Handle::ROOT, rename("tmp", "tmp/inner", true)), Err(Errno::Invalid));
}

#[test]
fn a_directory_lists_each_name_once_in_an_order_of_the_seed() {
    let mut orders = BTreeSet::new();
    for seed in 0..5 {
        let mut world = World::with(seed, CrashKeeps::Nothing, false);
        world.create("a");
        world.create("b");
        assert_eq!(world.query(Handle::ROOT, Query::List(23)), Err(Errno::Invalid));

        // Each of these entries takes 24 bytes.
        let mut names = list(&mut world, Handle::ROOT, 48);
        assert_eq!(names.len(), 2);
        names.extend(list(&mut world, Handle::ROOT, 4_096));
        assert!(list(&mut world, Handle::ROOT, 4_096).is_empty());

        orders.insert(names.clone());
        names.sort();
        assert_eq!(names, [".", "..", "a", "b", "tmp"]);
    }
    assert!(orders.len() > 1);
}

#[test]
fn an_entry_has_the_layout_of_linux() {
    let entry = DirectoryEntry { name: b"state".into(), inode: Inode(3), kind: FileKind::Regular, next: 2 };
    let mut written = Vec::new();
    entry.write(&mut written);
    assert_eq!(written, b"\x03\0\0\0\0\0\0\0\x02\0\0\0\0\0\0\0\x20\0\x08state\0\0\0\0\0\0\0\0");
}

#[test]
fn changes_and_syncs_are_recorded_and_queries_are_not() {
    let mut world = World::new();
    let file = world.create("tmp/file");
    world.write(file, b"abc").unwrap();
    world.contents("tmp/file").unwrap();
    world.sync(file).unwrap();

    let mut actions = Vec::new();
    for record in world.records() {
        let FileRecord::Began(operation) = record else { panic!("the disk works: {record:?}") };
        assert_eq!(operation.path, "/tmp/file");
        actions.push(operation.action.clone());
    }
    assert_eq!(actions, [FileAction::Create, FileAction::Write { offset: 0, bytes: 3 }, FileAction::Sync]);
}
