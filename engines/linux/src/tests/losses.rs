//! What reports learn about a loss: whether ext4 prevents it, whether it is optional, and who notices it.

use super::{Call, FIRST, World, read_write, sockets};
use crate::{FileCall, FileRecord, Flags, Handle, Query, SocketCall, Update};
use sim_core::disk::tree::Survival;
use sim_core::program::{Lookup, Safeguard, UnsyncedOperation};
use sim_core::{CrashKeeps, CrashPoint, Fault, Span};

/// Returns a world with the durable file `state`.
fn with_state(mut world: World) -> World {
    let state = world.create("state");
    world.write(state, b"old").unwrap();
    world.sync(state).unwrap();
    world
}

fn rename(world: &mut World, from: &'static str, to: &'static str) {
    let rename =
        Update::Rename { from: from.as_bytes(), base: Handle::ROOT, to: to.as_bytes(), replaces: true };
    world.update(Handle::ROOT, rename).unwrap();
}

fn remove(world: &mut World, path: &'static str) {
    world.update(Handle::ROOT, Update::Remove { path: path.as_bytes(), is_directory: false }).unwrap();
}

/// Cuts the power, and returns the record of the losses.
fn losses(world: &mut World) -> Vec<UnsyncedOperation> {
    if world.sim.is_up(FIRST) {
        world.inject(Fault::Crash { process: FIRST });
    }
    world.inject(Fault::Restart { process: FIRST });
    match world.records().last() {
        Some(FileRecord::Unsynced(all)) => all.clone(),
        _ => Vec::new(),
    }
}

fn safeguards(mut world: World) -> Vec<Safeguard> {
    losses(&mut world).iter().filter_map(|loss| loss.safeguard).collect()
}

#[test]
fn ext4_keeps_the_data_of_a_file_whose_rename_replaces_another_and_survives() {
    for (to, is_synced, expected) in
        [("state", true, vec![Safeguard::FlushOnRename]), ("state", false, vec![]), ("other", true, vec![])]
    {
        let mut world = with_state(World::new());
        let new = world.create("new");
        world.write(new, b"new").unwrap();
        rename(&mut world, "new", to);
        if is_synced {
            world.sync(Handle::ROOT).unwrap();
        }
        assert_eq!(safeguards(world), expected, "{to} {is_synced}");
    }
}

#[test]
fn ext4_keeps_the_data_of_a_replacement_whose_size_was_set_first() {
    let mut world = with_state(World::new());
    let new = world.create("new");
    world.update(new, Update::Resize(3)).unwrap();
    world.write(new, b"new").unwrap();
    rename(&mut world, "new", "state");
    world.sync(Handle::ROOT).unwrap();
    assert_eq!(safeguards(world), [Safeguard::FlushOnRename]);
}

#[test]
fn ext4_keeps_nothing_for_a_rename_that_a_crash_prevents_or_for_a_later_write() {
    let mut world = with_state(World::new());
    let new = world.create("new");
    let mut later = world.clone();

    world.write(new, b"new").unwrap();
    world.inject(Fault::CrashAtComing { process: FIRST, coming: 1, when: CrashPoint::Before });
    let replace = Update::Rename { from: b"new", base: Handle::ROOT, to: b"state", replaces: true };
    world.sim.request(FIRST, Call::File(Handle::ROOT, FileCall::Update(replace, 0)));
    assert_eq!(safeguards(world), []);

    rename(&mut later, "new", "state");
    later.sync(Handle::ROOT).unwrap();
    later.write(new, b"new").unwrap();
    assert_eq!(safeguards(later), []);
}

#[test]
fn ext4_writes_back_a_truncated_file_when_it_is_closed() {
    for (is_closed, expected) in [(true, vec![Safeguard::FlushOnClose]), (false, vec![])] {
        let mut world = with_state(World::new());
        let state = world.open("state", Flags { truncates: true, ..read_write() }).unwrap();
        world.sync(state).unwrap();
        world.write(state, b"new").unwrap();
        if is_closed {
            world.call(state, FileCall::Close).unwrap();
        }
        assert_eq!(safeguards(world), expected);
    }
}

#[test]
fn ext4_commits_an_old_removal_even_after_many_lost_writes() {
    for (seconds, expected) in [(4, vec![]), (7, vec![Safeguard::PeriodicCommit])] {
        let mut world = with_state(World::new());
        world.sim.request(FIRST, Call::WriteBackAfter(Span::from_secs(40)));
        let log = world.create("log");
        world.sync(log).unwrap();
        for _ in 0..2 * UnsyncedOperation::LISTED_MAX {
            world.write(log, b"line").unwrap();
        }

        remove(&mut world, "state");
        for _ in 0..seconds {
            world.settle();
        }
        assert_eq!(safeguards(world), expected);
    }
}

#[test]
fn ext4_leaves_no_gap_before_an_append_that_survives() {
    let mut gaps = 0;
    for seed in 0..20 {
        let mut world = World::with(seed, CrashKeeps::Any, false);
        let log = world.create("log");
        world.sync(log).unwrap();
        world.write(log, &[1; 512]).unwrap();
        world.write(log, &[2; 512]).unwrap();

        let all = losses(&mut world);
        let has_gap = all.iter().map(|it| it.survival).eq([Survival::Lost, Survival::Kept]);
        assert_eq!(all.iter().any(|it| it.safeguard == Some(Safeguard::DataBeforeSize)), has_gap, "{all:?}");
        gaps += u32::from(has_gap);
    }
    assert!(gaps > 0);
}

#[test]
fn a_write_is_optional_only_if_it_directly_follows_a_commit() {
    let mut world = World::new();
    world.connect();
    let log = world.create("log");
    world.sync(log).unwrap();

    // Each round prints its events, in which `true` is a commit, may send a message, and writes.
    let rounds: [(&[bool], bool); 5] =
        [(&[], false), (&[true], false), (&[false], false), (&[false, true], false), (&[true], true)];
    for (events, sends) in rounds {
        for is_commit in events {
            world.sim.request(FIRST, Call::PrintEvent { is_commit: *is_commit });
        }
        if sends {
            world.socket(FIRST, sockets::CLIENT, SocketCall::Send(b"reply")).unwrap();
        }
        world.write(log, b"record").unwrap();
    }
    let optional = Vec::from_iter(losses(&mut world).iter().map(|loss| loss.is_optional));
    assert_eq!(optional, [false, true, false, false, false]);
}

#[test]
fn a_snapshot_after_a_commit_is_not_optional() {
    let mut world = World::new();
    let [commit, snapshot] = ["commit", "snapshot"].map(|path| world.create(path));
    world.sync(Handle::ROOT).unwrap();

    world.sim.request(FIRST, Call::PrintEvent { is_commit: true });
    world.write(commit, b"7").unwrap();
    world.write(snapshot, b"state").unwrap();
    world.sim.request(FIRST, Call::PrintEvent { is_commit: true });
    rename(&mut world, "snapshot", "done");
    assert_eq!(Vec::from_iter(losses(&mut world).iter().map(|loss| loss.is_optional)), [true, false, false]);
}

#[test]
fn a_program_notices_a_removed_file_that_is_back_in_a_listing_or_by_its_name() {
    for query in [Query::List(4_096), Query::Find(b"state")] {
        let mut world = with_state(World::new());
        remove(&mut world, "state");
        losses(&mut world);

        let root = world.open(".", Flags::default()).unwrap();
        world.query(root, query).unwrap();
        world.sim.request(FIRST, Call::TakeWanted);
        let wanted =
            Vec::from_iter(world.machine(FIRST).wanted.iter().map(|it| (it.path.as_str(), it.lookup)));
        assert_eq!(wanted, [("/state", Lookup::Leftover)]);
    }
}
