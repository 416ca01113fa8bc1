//! What a crash leaves on a file system with an ordered journal.

use super::*;

const fn ordered(mode: CrashMode) -> CrashMode {
    CrashMode { journal: Journal::Ordered, ..mode }
}

const LOSE: CrashMode = CrashMode { kept: CrashKeeps::Nothing, ..ANY };

/// Returns a tree with a durable `log`, and a file `old` whose removal is pending.
fn after_removal() -> (TestTree, Inode) {
    let mut fixture = TestTree::new();
    let [log, old] = ["log", "old"].map(|name| fixture.stored(name, "1"));
    fixture.rename(old, "old", None);
    (fixture, log)
}

#[test]
fn the_sync_of_an_append_stores_the_removal_of_another_file() {
    let (mut fixture, log) = after_removal();
    fixture.write(log, 1, "2");
    fixture.sync_part(data_of(log), SyncOutcome::Honest);

    assert_eq!(fixture.outcomes(ANY), ["log=12", "log=12 old=1"]);
    for mode in [LOSE, TORN, ANY] {
        assert_eq!(fixture.outcomes(ordered(mode)), ["log=12"]);
    }
}

#[test]
fn a_sync_commits_the_journal_only_if_its_file_has_changed_there() {
    let left = |change: Option<Change>, is_data_only| {
        let (mut fixture, log) = after_removal();
        if let Some(change) = change {
            fixture.change(log, change);
        }
        fixture.sync_part(Coverage { is_data_only, ..data_of(log) }, SyncOutcome::Honest);
        fixture.outcomes(ordered(LOSE))
    };
    let overwrite = || Some(Change::Write { offset: 0, bytes: "2".into() });

    assert_eq!(left(None, false), ["log=1 old=1"]);
    assert_eq!(left(overwrite(), true), ["log=2 old=1"]);
    assert_eq!(left(overwrite(), false), ["log=2"]);
    assert_eq!(left(Some(Change::Resize(0)), true), ["log="]);
}

#[test]
fn in_allocated_room_only_the_first_write_to_a_page_commits() {
    for (offset, is_committed) in [(4_095, false), (4_096, true)] {
        let mut fixture = TestTree::new();
        let [log, old] = ["log", "old"].map(|name| fixture.stored(name, "1"));
        fixture.change(log, Change::Allocate { end: 8_192, keeps_size: false });
        fixture.sync(log);

        fixture.write(log, offset, "2");
        fixture.rename(old, "old", None);
        fixture.sync_part(data_of(log), SyncOutcome::Honest);
        assert_eq!(!fixture.crashed(0, ordered(LOSE)).list(Inode::ROOT).contains("old"), is_committed);
    }
}

#[test]
fn a_sync_commits_nothing_that_came_after_its_start() {
    let (mut fixture, log) = after_removal();
    fixture.write(log, 1, "2");
    let sync = fixture.begin_sync(log, true);
    fixture.create(Inode::ROOT, "new", false);
    fixture.0.end_sync(sync, SyncOutcome::Honest);
    assert_eq!(fixture.outcomes(ordered(LOSE)), ["log=12"]);
}

#[test]
fn names_and_sizes_survive_in_order_and_before_later_appends() {
    let (mut fixture, log) = after_removal();
    fixture.create(Inode::ROOT, "new", false);
    fixture.write(log, 1, "2");
    assert_eq!(fixture.outcomes(ordered(ANY)), ["log=1", "log=1 new=", "log=1 old=1", "log=12 new="]);
}

#[test]
fn the_journal_orders_no_data() {
    let (mut fixture, log) = after_removal();
    fixture.write(log, 0, "2");
    assert!(fixture.outcomes(ordered(ANY)).contains(&"log=2 old=1".into()));

    let new = fixture.create(Inode::ROOT, "new", false);
    fixture.write(new, 0, "3");
    fixture.rename(new, "new", Some("log"));
    fixture.sync(Inode::ROOT);
    assert_eq!(fixture.outcomes(ordered(ANY)), ["log=", "log=3"]);
}

#[test]
fn an_append_tears_only_between_sectors() {
    let mut fixture = TestTree::new();
    let file = fixture.stored("a", "1");
    fixture.write(file, 1, &"n".repeat(1_100));
    let new =
        BTreeSet::from_iter(fixture.outcomes(ordered(TORN)).iter().map(|text| text.matches('n').count()));
    assert_eq!(new, BTreeSet::from([0, 511, 1_023, 1_100]));
}

#[test]
fn a_lie_about_a_commit_is_damage_and_a_failed_sync_commits_nothing() {
    let (mut fixture, log) = after_removal();
    fixture.write(log, 1, "2");
    let mut failed = fixture.clone();
    failed.sync_with(log, false, SyncOutcome::Failure(Unsynced::Gone));
    assert_eq!(failed.outcomes(ordered(LOSE)), ["log=1 old=1"]);

    fixture.sync_with(log, false, SyncOutcome::Lie);
    let had_sync = |mode| fixture.crashed(0, mode).0.last_crash()[0].had_sync;
    assert_eq!([had_sync(LOSE), had_sync(ordered(LOSE))], [false, true]);
}

/// The names after a crash are those of some moment since the last sync of a changed file.
#[test]
fn random_changes_leave_the_names_of_one_moment_and_the_same_twice() {
    let names_of = |fixture: &TestTree| fixture.0.contents(Inode::ROOT).clone();
    let mut harsher = 0;

    for seed in 0..300 {
        let stream = &mut RandomStream::new(seed, "journal", 0);
        let mut fixture = TestTree::new();
        let mut files: BTreeMap<&str, Inode> = BTreeMap::new();
        let mut moments = vec![names_of(&fixture)];
        for size in 0..20 {
            let name = *stream.pick(&["a", "b", "c", "d"]);
            match (files.get(name).copied(), stream.below(4)) {
                (None, _) => _ = files.insert(name, fixture.create(Inode::ROOT, name, false)),
                (Some(file), 0) => {
                    fixture.write(file, size, "x");
                    fixture.sync_part(data_of(file), SyncOutcome::Honest);
                    moments.clear();
                }
                (Some(file), 1) => fixture.write(file, size, "y"),
                (Some(file), _) => {
                    fixture.rename(file, name, None);
                    files.remove(name);
                }
            }
            moments.push(names_of(&fixture));
        }

        let twice = [(); 2].map(|()| fixture.crashed(seed, ordered(ANY)));
        assert!(moments.contains(&names_of(&twice[0])), "seed {seed}");
        assert_eq!(twice[0].list(Inode::ROOT), twice[1].list(Inode::ROOT));
        harsher += u32::from(!moments.contains(&names_of(&fixture.crashed(seed, ANY))));
    }
    assert!(harsher > 30, "only {harsher} crashes differ without a journal");
}
