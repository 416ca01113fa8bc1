//! Ranges and transactions: their revisions, their watches, and their order.

use super::*;
use seaworthy_record::record::{Found, Transaction};

/// Reads `a=1 b=2`.
pub(super) fn pairs(text: &str) -> Vec<(Bytes, Bytes)> {
    let each = text.split_whitespace().filter_map(|pair| pair.split_once('='));
    each.map(|(key, value)| (bytes(key), bytes(value))).collect()
}

pub(super) fn found(text: &str, revision: Option<u64>) -> Answer {
    Answer::Found(Found { pairs: pairs(text), revision })
}

pub(super) fn range(prefix: &str, revision: Option<u64>) -> Request {
    Request::Range { prefix: bytes(prefix), revision }
}

pub(super) fn writes(text: &str) -> Request {
    Request::Transaction(Box::new(Transaction { writes: pairs(text), ..Transaction::default() }))
}

#[test]
fn a_range_has_no_key_without_its_prefix() {
    for revision in [None, Some(2)] {
        let run = servers().puts("a", 2).requests(1, range("k1", revision), found("k0=a", None));
        assert_eq!(signature(&run), "key_outside_range");
    }
}

#[test]
fn an_old_revision_has_the_last_change_up_to_it() {
    let history = || servers().puts("a", 2).puts("b", 4);
    let read =
        |run: Run, revision, text| signature(&run.requests(1, range("k", Some(revision)), found(text, None)));
    for (revision, text) in [(1, ""), (2, "k0=a"), (3, "k0=a kernel=own"), (4, "k0=b")] {
        assert_eq!(read(history(), revision, text), "");
    }
    for (revision, text) in [(1, "k0=a"), (2, ""), (3, "k0=b"), (4, "k0=a")] {
        assert_eq!(read(history(), revision, text), "revision_differs");
    }
    assert_eq!(read(history(), 3, "k0=z"), "value_invented");

    let after_unknown = |action| history().calls(action, Outcome::Unknown, None);
    assert_eq!(read(after_unknown(Action::Put(bytes("z"))), 5, "k0=z"), "");
    assert_eq!(read(after_unknown(Action::Delete), 5, ""), "");
}

#[test]
fn a_current_range_names_a_current_revision() {
    let read = |revision| {
        signature(&servers().puts("a", 2).puts("b", 4).requests(
            1,
            range("k", None),
            found("k0=b", Some(revision)),
        ))
    };
    assert_eq!([4, 3].map(read), ["", "position_went_back keys stale_read"]);
}

#[test]
fn a_watch_has_all_of_a_transaction_at_one_revision() {
    let watch = |from, entries: &[(u64, &str, &str)]| {
        let run = servers().requests(0, writes("t0=a t1=a"), found("", Some(2))).puts("b", 3);
        let entries = entries.iter().map(|(position, key, value)| entry(*position, key, value));
        signature(&entries.fold(run.watches(Stream::Keys, from, false), Run::sees))
    };
    assert_eq!(watch(Some(2), &[(2, "t1", "a"), (2, "t0", "a"), (3, "k0", "b")]), "");
    assert_eq!(watch(None, &[(2, "t1", "a"), (3, "k0", "b")]), "");

    assert_eq!(watch(Some(2), &[(2, "t1", "a"), (3, "k0", "b")]), "watch_gap keys");
    assert_eq!(watch(None, &[(1, "t1", "a")]), "write_repeated");
}

#[test]
fn a_transaction_whose_condition_fails_has_no_effect() {
    let seen = |text| {
        let conditional = Transaction {
            reads: vec![bytes("t0")],
            expected: vec![(bytes("t0"), None)],
            writes: pairs("t1=b"),
        };
        let run = servers().requests(0, writes("t0=a"), Answer::Unknown);
        let run = run.requests(0, Request::Transaction(Box::new(conditional)), found(text, None));
        signature(&run.watches(Stream::Keys, None, false).sees(entry(2, "t1", "b")))
    };
    assert_eq!(["", "t0=a"].map(seen), ["", "entry_invented keys"]);
}

#[test]
fn a_range_never_shows_half_a_transaction_even_of_one_with_an_unknown_outcome() {
    let read = |text| {
        servers().requests(0, writes("t0=a t1=a"), Answer::Unknown).requests(
            1,
            range("t", None),
            found(text, None),
        )
    };
    assert_eq!(
        ["", "t0=a t1=a", "t1=a"].map(|text| signature(&read(text))),
        ["", "", "not_linearizable broken_range"]
    );

    let what = read("t1=a").verdict().unwrap().what;
    assert!(
        what.lines()
            .next()
            .unwrap()
            .ends_with(r#"begin with "t" finds "t1" = "a", but the best order has no "t1" there"#),
        "{what}"
    );
}

#[test]
fn a_value_is_beyond_doubt_if_its_write_came_last_and_no_read_has_missed_it() {
    let history = || servers().puts("a", 2).puts("b", 4);
    let put = |outcome| history().calls(Action::Put(bytes("c")), outcome, None);
    let get = |value| history().calls(Action::Get, Outcome::Read(Some(bytes(value))), None);
    let ranged = |revision, text| history().requests(1, range("k", revision), found(text, None));

    for (index, (run, expected)) in [
        (servers().requests(1, range("k", None), found("", None)), "-"),
        (history(), "b"),
        (history().calls(Action::Delete, Outcome::Done, None), "-"),
        (put(Outcome::Refused), "b"),
        (put(Outcome::Unknown), ""),
        // The write with the unknown outcome may still come last.
        (put(Outcome::Unknown).puts("a", 6), ""),
        (get("b"), "b"),
        (get("a"), ""),
        (get("a").puts("c", 6), "c"),
        (ranged(None, "k0=b"), "b"),
        (ranged(None, ""), ""),
        (ranged(Some(2), "k0=a"), "b"),
    ]
    .into_iter()
    .enumerate()
    {
        let judge = run.judge();
        let state = |value: &str| (bytes("k0"), (value != "-").then(|| bytes(value)));
        let values = ["-", "a", "b", "c"].into_iter().filter(|value| judge.is_beyond_doubt(&state(value)));
        assert_eq!(String::from_iter(values), expected, "case {index}");
    }
}
