//! What syncs and crashes leave of a tree.

mod journal;
mod limits;
mod syncs;
mod truncations;

use super::{Change, Contents, Coverage, Entry, Inode, Scope, Survival, Tree};
use crate::chance::Chance;
use crate::disk::{Crash, CrashKeeps, CrashMode, FsyncMode, Journal, SyncOutcome, Unsynced};
use crate::{FileId, ProcessId, RandomStream, Span, VirtualTime};
use std::collections::{BTreeMap, BTreeSet};

const ANY: CrashMode = CrashMode { kept: CrashKeeps::Any, torn: false, journal: Journal::None };
const TORN: CrashMode = CrashMode { kept: CrashKeeps::Prefix, torn: true, ..ANY };

/// A tree that counts its operations.
#[derive(Clone)]
struct TestTree(Tree, u64);

fn entry(directory: Inode, name: &str) -> Entry {
    Entry { directory, name: name.into() }
}

/// Returns what `fdatasync` covers.
fn data_of(inode: Inode) -> Coverage {
    Coverage { is_data_only: true, ..Scope { inode, is_strict: false }.into() }
}

impl TestTree {
    fn new() -> Self {
        Self(Tree::new(FileId(0), &[]), 0)
    }

    fn change(&mut self, inode: Inode, change: Change) {
        self.1 += 1;
        self.0.change(self.1, inode, change, None);
    }

    fn create(&mut self, directory: Inode, name: &str, is_directory: bool) -> Inode {
        let inode = self.0.next_inode();
        self.change(inode, Change::Create { entry: entry(directory, name), is_directory });
        inode
    }

    fn write(&mut self, inode: Inode, offset: u64, text: &str) {
        self.change(inode, Change::Write { offset, bytes: text.into() });
    }

    /// Creates a durable file in the root.
    fn stored(&mut self, name: &str, text: &str) -> Inode {
        let inode = self.create(Inode::ROOT, name, false);
        self.write(inode, 0, text);
        self.sync(inode);
        inode
    }

    fn rename(&mut self, inode: Inode, from: &str, to: Option<&str>) {
        let at = |name| entry(Inode::ROOT, name);
        self.change(inode, Change::Move { from: Some(at(from)), to: to.map(at) });
    }

    fn begin_sync(&mut self, inode: Inode, is_strict: bool) -> u64 {
        self.1 += 1;
        self.0.syncs.insert(self.1, Scope { inode, is_strict }.into());
        self.1
    }

    fn sync_with(&mut self, inode: Inode, is_strict: bool, outcome: SyncOutcome) {
        let number = self.begin_sync(inode, is_strict);
        assert!(self.0.end_sync(number, outcome));
    }

    fn sync_part(&mut self, coverage: Coverage, outcome: SyncOutcome) {
        self.1 += 1;
        self.0.syncs.insert(self.1, coverage);
        assert!(self.0.end_sync(self.1, outcome));
    }

    fn sync(&mut self, inode: Inode) {
        self.sync_with(inode, false, SyncOutcome::Honest);
    }

    fn crashed(&self, seed: u64, mode: CrashMode) -> Self {
        let mut copy = self.clone();
        let chance = Chance::new(seed);
        copy.0
            .crash(&Crash { chance: &chance, process: ProcessId(0), life: 1, torn: None, kept: None }, mode);
        copy.0.reload();
        copy
    }

    /// Returns all that is below a directory, as `a=text d/(b=)`.
    fn list(&self, inode: Inode) -> String {
        match self.0.contents(inode) {
            Contents::File(bytes) => {
                format!("={}", String::from_utf8_lossy(&bytes.read(0, u64::MAX)).replace('\0', "_"))
            }
            Contents::Directory(names) => {
                let each = names
                    .iter()
                    .map(|(name, inode)| format!("{}{}", String::from_utf8_lossy(name), self.list(*inode)));
                let all = each.collect::<Vec<_>>().join(" ");
                if inode == Inode::ROOT { all } else { format!("/({all})") }
            }
        }
    }

    /// Returns what a crash can leave.
    fn outcomes(&self, mode: CrashMode) -> Vec<String> {
        let all: BTreeSet<String> = (0..400).map(|seed| self.crashed(seed, mode).list(Inode::ROOT)).collect();
        Vec::from_iter(all)
    }

    fn durable(&self) -> String {
        self.crashed(0, CrashMode::default()).list(Inode::ROOT)
    }
}

#[test]
fn a_sync_covers_only_its_file_and_only_what_came_before_it() {
    let mut fixture = TestTree::new();
    let [a, b] = ["a", "b"].map(|name| fixture.stored(name, "1"));
    for inode in [a, b] {
        fixture.write(inode, 1, "2");
    }
    let sync = fixture.begin_sync(a, false);
    fixture.write(a, 2, "3");
    let had_sync =
        fixture.crashed(0, ANY).0.last_crash().iter().map(|fate| fate.had_sync).collect::<Vec<_>>();
    assert_eq!(had_sync, [true, false, false]);
    fixture.0.end_sync(sync, SyncOutcome::Honest);
    assert_eq!(fixture.list(Inode::ROOT), "a=123 b=12");
    assert_eq!(fixture.durable(), "a=12 b=1");
}

#[test]
fn a_new_file_needs_a_sync_of_its_directory_only_if_syncs_are_strict() {
    let mut fixture = TestTree::new();
    let directory = fixture.create(Inode::ROOT, "d", true);
    let [file, _] = ["a", "b"].map(|name| fixture.create(directory, name, false));
    fixture.write(file, 0, "1");
    let mut common = fixture.clone();
    common.sync(file);
    assert_eq!(common.durable(), "d/(a=1)");
    for (inode, durable) in [(file, ""), (directory, ""), (Inode::ROOT, "d/(a=1 b=)")] {
        fixture.sync_with(inode, true, SyncOutcome::Honest);
        assert_eq!(fixture.durable(), durable);
    }
}

#[test]
fn a_rename_is_atomic_and_needs_both_syncs_if_they_are_strict() {
    let mut fixture = TestTree::new();
    fixture.stored("log", "old");
    let new = fixture.create(Inode::ROOT, "new", false);
    fixture.write(new, 0, "new");
    fixture.rename(new, "new", Some("log"));
    assert_eq!(fixture.outcomes(ANY), ["log=", "log=new", "log=old", "log=old new=", "log=old new=new"]);

    let mut common = fixture.clone();
    common.sync(new);
    assert_eq!(common.outcomes(ANY), ["log=new"]);

    fixture.sync_with(new, true, SyncOutcome::Honest);
    assert_eq!(fixture.outcomes(ANY), ["log=new", "log=old", "log=old new=new"]);
    fixture.sync(Inode::ROOT);
    assert_eq!(fixture.outcomes(ANY), ["log=new"]);
}

#[test]
fn a_rotated_file_is_not_lost_under_its_successor() {
    let mut fixture = TestTree::new();
    let old = fixture.stored("log", "1");
    fixture.rename(old, "log", Some("old"));
    let new = fixture.create(Inode::ROOT, "log", false);
    assert_eq!(fixture.outcomes(ANY), ["log= old=1", "log=1", "old=1"]);
    fixture.sync(new);
    assert_eq!(fixture.outcomes(ANY), ["log= old=1"]);
}

#[test]
fn a_file_that_moves_to_another_directory_always_has_a_name() {
    let mut fixture = TestTree::new();
    let old = fixture.create(Inode::ROOT, "old", true);
    let file = fixture.create(old, "a", false);
    fixture.sync(file);
    let outer = fixture.create(Inode::ROOT, "new", true);
    let inner = fixture.create(outer, "in", true);
    fixture.change(file, Change::Move { from: Some(entry(old, "a")), to: Some(entry(inner, "a")) });
    fixture.rename(old, "old", None);
    assert!(
        fixture.outcomes(ANY).iter().all(|outcome| outcome.matches("a=").count() == 1),
        "{:?}",
        fixture.outcomes(ANY)
    );
    for (directory, durable) in [(old, "new/(in/(a=)) old/()"), (Inode::ROOT, "new/(in/(a=))")] {
        let mut fixture = fixture.clone();
        fixture.sync_with(directory, true, SyncOutcome::Honest);
        assert_eq!(fixture.durable(), durable);
    }
}

#[test]
fn an_append_tears_anywhere_and_an_overwrite_between_sectors() {
    let mut fixture = TestTree::new();
    let file = fixture.stored("a", "1");
    fixture.write(file, 1, "23");
    assert_eq!(fixture.outcomes(TORN), ["a=1", "a=12", "a=123", "a=12_", "a=1__"]);
    let mut fixture = TestTree::new();
    let file = fixture.stored("a", &"o".repeat(1_100));
    fixture.write(file, 100, &"n".repeat(1_000));
    let new: BTreeSet<usize> = fixture.outcomes(TORN).iter().map(|text| text.matches('n').count()).collect();
    assert_eq!(new, BTreeSet::from([0, 412, 924, 1_000]));
}

#[test]
fn a_sector_keeps_its_writes_in_order_and_two_sectors_need_not() {
    let mut fixture = TestTree::new();
    let file = fixture.stored("a", &".".repeat(1_024));
    fixture.write(file, 510, "AAAA");
    fixture.write(file, 514, "BB");
    fixture.write(file, 1_024, "C");

    let left =
        |mode| BTreeSet::from_iter(fixture.outcomes(mode).iter().map(|text| text[2..].replace('.', "")));
    assert_eq!(Vec::from_iter(left(ANY)), ["", "AAAA", "AAAABB", "AAAABBC", "AAAAC", "C"]);

    let torn = left(CrashMode { torn: true, ..ANY });
    assert!(torn.contains("AABB") && !torn.iter().any(|text| text.starts_with('B')), "{torn:?}");
}

#[test]
fn a_sparse_file_reads_like_a_dense_one_and_takes_the_room_that_it_announces() {
    let stream = &mut RandomStream::new(1, "sparse", 0);
    let mut sparse = super::Bytes::default();
    let mut dense = Vec::new();

    for round in 1..=u8::MAX {
        let [offset, count, room] = [400_000, 100_000, 100_000].map(|bound| stream.below(bound));
        let [start, length] = [offset, count].map(super::contents::position);
        let fitting = sparse.fitting(offset, length, room);
        let growth = sparse.growth(offset, fitting as u64);
        assert!(growth <= room && (fitting == length || sparse.growth(offset, fitting as u64 + 1) > room));

        let before = sparse.room_used();
        sparse.write(offset, &vec![round; fitting]);
        assert_eq!(sparse.room_used(), before + growth);
        if fitting > 0 {
            dense.resize(dense.len().max(start + fitting), 0);
            dense[start..start + fitting].fill(round);
        }

        if round % 4 == 0 {
            sparse.resize(2 * count);
            sparse.allocate(room, true);
            dense.resize(2 * length, 0);
        }
        assert!(sparse.read(0, u64::MAX) == dense, "round {round}");
    }
}

#[test]
fn data_whose_sync_failed_stays_lost_and_a_lie_is_damage() {
    let mut fixture = TestTree::new();
    let file = fixture.stored("a", "1");
    fixture.write(file, 1, "2");
    fixture.sync_with(file, false, SyncOutcome::Failure(Unsynced::Gone));
    fixture.write(file, 2, "3");
    fixture.sync(file);
    assert_eq!(fixture.list(Inode::ROOT), "a=123");
    assert_eq!(fixture.durable(), "a=1_3");
    fixture.write(file, 3, "4");
    assert!(!fixture.crashed(0, CrashMode::default()).0.is_damaged());
    fixture.sync_with(file, false, SyncOutcome::Lie);
    let after = fixture.crashed(0, CrashMode::default());
    assert!(after.0.is_damaged() && after.0.last_crash()[0].survival == Survival::Lost);
}

#[test]
fn data_whose_sync_failed_outlasts_a_kill_but_no_crash() {
    let mut fixture = TestTree::new();
    let file = fixture.stored("a", "1");
    fixture.write(file, 1, "22");
    fixture.sync_with(file, false, SyncOutcome::Failure(Unsynced::Cached));
    fixture.write(file, 2, "3");
    fixture.sync(file);
    fixture.write(file, 3, "4");

    let kill = Crash { chance: &Chance::new(0), process: ProcessId(0), life: 1, torn: None, kept: None };
    fixture.0.kill(&kill, fixture.1, FsyncMode::Honest);
    fixture.0.reload();
    assert_eq!(fixture.list(Inode::ROOT), "a=1234");

    let after_crash =
        |tree: &TestTree| (tree.durable(), tree.crashed(0, CrashMode::default()).0.is_damaged());
    assert_eq!(after_crash(&fixture), ("a=1_3".into(), false));
    fixture.sync(file);
    assert_eq!(after_crash(&fixture), ("a=1_34".into(), true));

    fixture.write(file, 1, "2");
    fixture.sync(file);
    assert_eq!(after_crash(&fixture), ("a=1234".into(), false));
}

#[test]
fn damage_shows_after_the_next_crash() {
    let mut fixture = TestTree::new();
    let [_, file] = [("a", "11"), ("b", "222")].map(|(name, text)| fixture.stored(name, text));
    fixture.0.flip(2, 1);
    fixture.0.change(99, file, Change::Write { offset: 3, bytes: "4".into() }, Some(1));
    fixture.1 = 99;
    fixture.sync(file);
    assert_eq!(fixture.list(Inode::ROOT), "a=11 b=2224");
    assert_eq!(fixture.durable(), "a=11 b=342_");
    assert_eq!(fixture.0.misdirected, 1);
    assert!(fixture.0.is_damaged());
}

#[test]
#[ignore = "slow"]
fn memory_stays_bounded() {
    let mut fixture = TestTree::new();
    let open = fixture.stored("open", "1");
    fixture.rename(open, "open", None);
    fixture.change(open, Change::Resize(1 << 40));
    for _ in 0..3_000 {
        let file = fixture.create(Inode::ROOT, "a", false);
        fixture.rename(file, "a", None);
    }
    fixture.0.keep_only([open]);
    assert!(fixture.0.current.0.len() <= 515 && fixture.0.bytes_used() == 0);
    fixture.sync(Inode::ROOT);
    fixture.0.keep_only([open]);
    assert_eq!(fixture.0.current.0.len(), 2);
}

/// Whatever else is pending, a crash keeps what was synced, and one that keeps all leaves what was read.
#[test]
fn random_changes_survive_as_promised_and_in_the_same_way_twice() {
    for seed in 0..300 {
        let mut fixture = TestTree::new();
        let stream = &mut RandomStream::new(seed, "tree", 0);
        let mut files: BTreeMap<&str, Inode> = BTreeMap::new();
        for _ in 0..30 {
            let name = *stream.pick(&["a", "b", "c"]);
            let other = *stream.pick(&["a", "b", "c"]);
            match (files.get(name).copied(), stream.below(6)) {
                (None, _) => _ = files.insert(name, fixture.create(Inode::ROOT, name, false)),
                (Some(file), 0 | 1) => fixture.write(file, stream.below(4), other),
                (Some(file), 2) => fixture.change(file, Change::Resize(stream.below(4))),
                (Some(file), 3) => fixture.sync(*stream.pick(&[file, Inode::ROOT])),
                (Some(file), _) => {
                    fixture.rename(file, name, (other != name).then_some(other));
                    files.insert(other, file);
                    files.remove(name);
                }
            }
            fixture.0.keep_only([]);
        }

        let twice = [(); 2].map(|()| fixture.crashed(seed, CrashMode { torn: true, ..ANY }));
        assert_eq!(twice[0].list(Inode::ROOT), twice[1].list(Inode::ROOT));
        let Contents::Directory(names) = twice[0].0.contents(Inode::ROOT) else { panic!("it is the root") };
        assert_eq!(
            names.values().collect::<BTreeSet<_>>().len(),
            names.len(),
            "seed {seed}: a file has two names"
        );

        for inode in files.values().chain([&Inode::ROOT]) {
            fixture.sync(*inode);
        }
        assert_eq!(fixture.crashed(seed, ANY).list(Inode::ROOT), fixture.list(Inode::ROOT), "seed {seed}");
    }
}

#[test]
fn an_old_change_becomes_durable_by_itself_only_where_that_is_asked_for() {
    let at = |seconds| VirtualTime::ZERO.after(Span::from_secs(seconds));
    for (age_max, expected) in
        [(None, ["a=", "a=", "a="]), (Some(Span::from_secs(30)), ["a=", "a=1", "a=12"])]
    {
        let mut fixture = TestTree::new();
        let file = fixture.stored("a", "");
        fixture.0.age_max = age_max;
        for (offset, text) in [(0, "1"), (1, "2")] {
            fixture.0.advance(at(10 * offset));
            fixture.write(file, offset, text);
        }

        for (seconds, expected) in [29, 30, 40].into_iter().zip(expected) {
            fixture.0.advance(at(seconds));
            assert_eq!(fixture.durable(), expected);
        }
    }
}
