//! What files keep after a crash, and what calls return when the disk fails.

use super::{Call, FIRST, TIME, World, bytes, read_write, sockets};
use crate::{
    Errno, FileAnswer, FileCall, FileRecord, Flags, Handle, Query, SocketCall, SyncCall, Update, WriteSync,
};
use sim_core::disk::tree::Attributes;
use sim_core::program::Unsynced;
use sim_core::{CrashKeeps, CrashPoint, Fault};

/// Returns a world whose file `log` holds a durable `a` and a pending `b`.
fn with_pending_write() -> (World, Handle) {
    let mut world = World::new();
    let log = world.create("log");
    world.write(log, b"a").unwrap();
    world.sync(log).unwrap();
    world.write(log, b"b").unwrap();
    (world, log)
}

/// Crashes the machine, and returns why it lost its only pending write.
fn reason_of_loss(mut world: World) -> Unsynced {
    world.crash_and_restart();
    let Some(FileRecord::Unsynced(lost)) = world.records().last() else { panic!("no loss is recorded") };
    assert_eq!(lost.len(), 1);
    lost[0].why
}

#[test]
fn a_crash_keeps_only_what_a_sync_has_covered() {
    let (mut world, _) = with_pending_write();
    assert_eq!(world.contents("log"), Ok(bytes("ab")));
    world.crash_and_restart();
    assert_eq!(world.contents("log"), Ok(bytes("a")));
}

#[test]
fn a_kill_keeps_a_write_but_not_durably() {
    let (mut world, _) = with_pending_write();
    world.inject(Fault::Kill { process: FIRST });
    world.inject(Fault::Restart { process: FIRST });
    assert_eq!(world.contents("log"), Ok(bytes("ab")));
    assert_eq!(reason_of_loss(world), Unsynced::AfterKill);
}

#[test]
fn a_loss_is_suspect_only_after_a_message() {
    let (world, log) = with_pending_write();
    assert_eq!(reason_of_loss(world.clone()), Unsynced::BeforeSync);

    let mut syncing = world.clone();
    assert_eq!(syncing.begin(log, FileCall::Sync(SyncCall::File)), None);
    assert!(syncing.machine(FIRST).files.is_syncing());
    assert_eq!(reason_of_loss(syncing), Unsynced::DuringSync);

    let mut sending = world;
    sending.connect();
    sending.socket(FIRST, sockets::CLIENT, SocketCall::Send(b"stored")).unwrap();
    assert_eq!(reason_of_loss(sending.clone()), Unsynced::NoSync);

    assert_eq!(sending.begin(log, FileCall::Sync(SyncCall::File)), None);
    assert_eq!(reason_of_loss(sending), Unsynced::LateSync);
}

#[test]
fn strict_files_need_a_sync_of_their_directory() {
    for syncs_directory in [false, true] {
        let mut world = World::with(1, CrashKeeps::Nothing, true);
        let log = world.create("log");
        world.sync(log).unwrap();
        if syncs_directory {
            world.sync(Handle::ROOT).unwrap();
        }

        world.crash_and_restart();
        assert_eq!(world.contents("log").is_ok(), syncs_directory);
    }
}

#[test]
fn a_synchronous_write_waits_and_is_durable() {
    let (mut world, log) = with_pending_write();
    let flags = Flags { sync: Some(WriteSync::Data), ..read_write() };
    let write = |bytes| FileCall::Update(Update::Write { offset: None, flags, bytes }, TIME);
    assert_eq!(world.begin(log, write(b"")), Some(Ok(FileAnswer::Written { offset: 2, count: 0 })));

    assert_eq!(world.begin(log, write(b"c")), None);
    world.settle();
    assert_eq!(world.machine(FIRST).file_result, Some(Ok(FileAnswer::Written { offset: 2, count: 1 })));
    world.crash_and_restart();
    assert_eq!(world.contents("log"), Ok(bytes("abc")));
}

#[test]
fn each_open_handle_reports_a_failed_sync_once() {
    let (mut world, log) = with_pending_write();
    let other = world.open("log", read_write()).unwrap();
    world.inject(Fault::FailSync { process: FIRST, nth: 1, unsynced: sim_core::Unsynced::Gone });

    assert_eq!(world.sync(log), Err(Errno::Device));
    assert!(matches!(world.records().last(), Some(FileRecord::Failed(_))));
    assert_eq!(world.sync(other), Err(Errno::Device));
    assert_eq!(world.sync(other), Ok(FileAnswer::Done));
    assert_eq!(world.sync(log), Ok(FileAnswer::Done));
}

#[test]
fn a_failed_read_excuses_an_exit() {
    let (mut world, _) = with_pending_write();
    assert!(!world.machine(FIRST).files.excuses_exit());
    world.inject(Fault::FailRead { process: FIRST, nth: 1 });
    assert_eq!(world.contents("log"), Err(Errno::Device));
    assert!(world.machine(FIRST).files.excuses_exit());
}

#[test]
fn asking_for_the_free_space_excuses_an_exit_only_if_little_is_left() {
    for (bytes, is_little) in [(None, false), (Some(16 << 20), false), (Some((16 << 20) - 1), true)] {
        let mut world = World::new();
        let log = world.create("log");
        world.inject(Fault::LimitDisk { process: FIRST, bytes });
        assert!(world.query(log, Query::Space(b"")).is_ok());
        assert_eq!(world.machine(FIRST).files.excuses_exit(), is_little, "{bytes:?}");
    }
}

#[test]
fn a_nearly_full_disk_takes_a_part_of_a_write_and_then_none() {
    const PAGE: u64 = 4_096;

    let mut world = World::new();
    let log = world.create("log");
    world.inject(Fault::LimitDisk { process: FIRST, bytes: Some(PAGE) });
    assert_eq!(world.query(log, Query::Space(b"")), Ok(FileAnswer::Space { size: PAGE, free: PAGE }));
    assert!(!world.machine(FIRST).files.has_failed());

    assert_eq!(world.write(log, &[1; 8_192]), Ok(FileAnswer::Written { offset: 0, count: PAGE }));
    assert!(world.machine(FIRST).files.has_failed());
    assert_eq!(world.write(log, b"more"), Err(Errno::NoSpace));
}

#[test]
fn a_crash_or_an_error_that_is_due_at_a_store_hits_the_next_call() {
    let store = Update::Store { offset: 0, bytes: b"s" };
    let (mut world, log) = with_pending_write();
    world.inject(Fault::FailOperation { process: FIRST, nth: 1 });
    assert_eq!(world.update(log, store), Ok(FileAnswer::Written { offset: 0, count: 1 }));
    assert_eq!(world.write(log, b"c"), Err(Errno::Device));

    world.inject(Fault::CrashAtComing { process: FIRST, coming: 1, when: CrashPoint::Before });
    world.update(log, store).unwrap();
    assert_eq!(world.contents("log"), Ok(bytes("sb")));
    world.sim.request(FIRST, Call::File(log, FileCall::Sync(SyncCall::File)));
    assert!(!world.sim.is_up(FIRST));
}

#[test]
fn a_provided_directory_is_durable_and_has_no_record() {
    let mut world = World::new();
    assert_eq!(world.update(Handle::ROOT, Update::ProvideDirectory(b"etc")), Ok(FileAnswer::Done));
    world.crash_and_restart();
    assert_eq!(world.update(Handle::ROOT, Update::ProvideDirectory(b"etc")), Err(Errno::Exists));
    assert_eq!(world.records(), []);
}

#[test]
fn a_provided_file_is_durable_and_makes_no_other_change_durable() {
    static ATTRIBUTES: Attributes = Attributes::new(0o644, 0);
    let (mut world, _) = with_pending_write();
    let provide = Update::Provide { path: b"copy", attributes: &ATTRIBUTES, size: Some(2) };
    assert_eq!(world.update(Handle::ROOT, provide), Ok(FileAnswer::Done));
    world.crash_and_restart();
    assert_eq!(world.contents("copy"), Ok(bytes("\0\0")));
    assert_eq!(world.contents("log"), Ok(bytes("a")));
}

#[test]
fn a_machine_sets_how_much_data_its_disk_can_hold() {
    let (mut world, log) = with_pending_write();
    world.sim.request(FIRST, Call::SetLimit(3));
    assert_eq!(world.write(log, b"cd"), Err(Errno::BeyondLimit));
    world.sim.request(FIRST, Call::SetLimit(4));
    assert_eq!(world.write(log, b"cd"), Ok(FileAnswer::Written { offset: 2, count: 2 }));
}
