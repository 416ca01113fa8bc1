//! What a crash leaves of a file whose size has changed.

use super::*;

const ANY_TORN: CrashMode = CrashMode { torn: true, ..ANY };

/// Returns a tree with a durable file `a`, after some changes of that file.
fn after(text: &str, changes: &[Change]) -> (TestTree, Inode) {
    let mut fixture = TestTree::new();
    let file = fixture.stored("a", text);
    for change in changes {
        fixture.change(file, change.clone());
    }
    (fixture, file)
}

fn write(offset: u64, text: &str) -> Change {
    Change::Write { offset, bytes: text.into() }
}

#[test]
fn a_write_never_survives_without_the_size_change_before_it() {
    let allocate = Change::Allocate { end: 6, keeps_size: false };
    let cases: [(&[Change], &[&str]); 7] = [
        (&[Change::Resize(0), write(0, "B")], &["a=", "a=AAAA", "a=B"]),
        (&[Change::Resize(2), write(2, "B")], &["a=AA", "a=AAAA", "a=AAB"]),
        (&[Change::Resize(2), write(0, "B")], &["a=AA", "a=AAAA", "a=BA"]),
        (&[Change::Resize(1), write(5, "B")], &["a=A", "a=AAAA", "a=A____B"]),
        (&[Change::Resize(1), Change::Resize(3)], &["a=A", "a=AAAA", "a=A__"]),
        (&[Change::Resize(6), write(4, "B")], &["a=AAAA", "a=AAAAB_", "a=AAAA__"]),
        (&[allocate, write(4, "B")], &["a=AAAA", "a=AAAAB_", "a=AAAA__"]),
    ];
    for (changes, expected) in cases {
        assert_eq!(after("AAAA", changes).0.outcomes(ANY), expected, "{changes:?}");
    }
}

#[test]
fn a_torn_write_has_its_truncation_too() {
    let (fixture, _) = after("AAAA", &[Change::Resize(0), write(0, "BB")]);
    assert_eq!(fixture.outcomes(ANY_TORN), ["a=", "a=AAAA", "a=B", "a=BB", "a=B_", "a=__"]);
}

#[test]
fn a_write_that_a_later_one_takes_along_has_its_truncation_too() {
    let changes = [Change::Resize(600), write(500, &"B".repeat(20)), write(0, "C")];
    let outcomes = after(&"A".repeat(700), &changes).0.outcomes(ANY);
    let mut written = outcomes.iter().filter(|text| text.contains('B'));
    assert!(written.clone().count() == 2 && written.all(|text| text.len() == 602), "{outcomes:?}");
}

#[test]
fn a_write_before_the_last_sector_needs_no_truncation() {
    let (fixture, _) = after(&"A".repeat(700), &[Change::Resize(600), write(0, "B")]);
    assert!(fixture.outcomes(ANY).contains(&format!("a=B{}", "A".repeat(699))));
}

#[test]
fn a_failed_sync_drops_no_truncation() {
    for fate in [Unsynced::Gone, Unsynced::Cached] {
        let (mut fixture, file) = after("AAAA", &[Change::Resize(0), write(0, "B")]);
        fixture.sync_with(file, false, SyncOutcome::Failure(fate));
        fixture.write(file, 1, "C");
        fixture.sync(file);
        assert_eq!(fixture.durable(), "a=_C");

        fixture.0.reload();
        assert_eq!(fixture.list(Inode::ROOT), "a=BC");
    }
}

/// A file within one sector has one state on the disk, so it must be one that the process has seen.
#[test]
fn a_small_file_survives_only_with_bytes_that_were_together() {
    for seed in 0..500 {
        let stream = &mut RandomStream::new(seed, "sizes", 0);
        let (mut fixture, file) = after("AAAAAAAA", &[]);
        let mut states = vec![fixture.list(file)];
        for letter in ["bb", "c", "ddd", "e", "ff"] {
            let offset = stream.below(9);
            fixture.change(file, if stream.coin() { Change::Resize(offset) } else { write(offset, letter) });
            states.push(fixture.list(file));
        }

        // Its size may be newer than its bytes.
        let left = fixture.crashed(seed, ANY).list(file);
        let fits = |state: &String| {
            let mut pairs = left.bytes().zip(state.bytes().chain(core::iter::repeat(b'_')));
            pairs.all(|(found, seen)| found == seen || found == b'_')
        };
        assert!(states.iter().any(fits), "seed {seed}: {left} is none of {states:?}");
    }
}
