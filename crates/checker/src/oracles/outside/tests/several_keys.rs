//! Ranges and transactions: their revisions, their watches, and their order.

use super::*;
use crate::record::{Found, Transaction};
use sim_core::RandomStream;
use std::collections::BTreeMap;

/// Reads `a=1 b=2`.
fn pairs(text: &str) -> Vec<(Bytes, Bytes)> {
    let each = text.split_whitespace().filter_map(|pair| pair.split_once('='));
    each.map(|(key, value)| (bytes(key), bytes(value))).collect()
}

fn found(text: &str, revision: Option<u64>) -> Answer {
    Answer::Found(Found { pairs: pairs(text), revision })
}

fn range(prefix: &str, revision: Option<u64>) -> Request {
    Request::Range { prefix: bytes(prefix), revision }
}

fn writes(text: &str) -> Request {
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
    assert_eq!([4, 3].map(read), ["", "position_went_back keys"]);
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
    assert_eq!(["", "t0=a t1=a", "t1=a"].map(|text| signature(&read(text))), ["", "", "linearizability"]);

    let what = read("t1=a").verdict().unwrap().what;
    assert!(
        what.ends_with(r#"begin with "t" finds "t1" = "a", but the best order has no "t1" there"#),
        "{what}"
    );
}

type State = BTreeMap<Bytes, Bytes>;

/// A request with the steps in which it began and ended, and what it has found unless its outcome is unknown.
struct Exchange {
    request: Request,
    began: u64,
    answer: Option<(u64, Found)>,
}

fn execute(state: &mut State, request: &Request) -> Found {
    let Request::Transaction(transaction) = request else {
        return Found { pairs: state.clone().into_iter().collect(), revision: None };
    };
    let pairs = state.clone().into_iter().filter(|(key, _)| transaction.reads.contains(key)).collect();
    let found = Found { pairs, revision: None };
    if transaction.commits(&found) {
        state.extend(transaction.writes.iter().cloned());
    }
    found
}

/// Tries every order.
fn has_order(state: &State, left: &[&Exchange]) -> bool {
    let Some(first_end) = left.iter().filter_map(|it| Some(it.answer.as_ref()?.0)).min() else { return true };
    (0..left.len()).filter(|index| left[*index].began < first_end).any(|index| {
        let mut state = state.clone();
        let found = execute(&mut state, &left[index].request);
        left[index].answer.as_ref().is_none_or(|(_, own)| *own == found)
            && has_order(&state, &[&left[..index], &left[index + 1..]].concat())
    })
}

fn random_request(rng: &mut RandomStream, step: u64, state: &State) -> Request {
    let mut some_keys = || {
        let mut keys = Vec::from(["t0", "t1", "t2"].map(bytes));
        rng.shuffle(&mut keys);
        keys.truncate(rng.index(4));
        keys
    };
    let reads = some_keys();
    let writes = some_keys().into_iter().map(|key| (key, bytes(&step.to_string()))).collect();
    let expected =
        reads.iter().take(rng.index(2)).map(|key| (key.clone(), state.get(key).cloned())).collect();
    if rng.one_in(3) {
        range("t", None)
    } else {
        Request::Transaction(Box::new(Transaction { reads, expected, writes }))
    }
}

/// Returns a history of three clients. One of `stale` requests is executed on an older state.
fn history(seed: u64, steps: u64, stale: u64) -> (Run, Vec<Exchange>) {
    let rng = &mut RandomStream::new(seed, "transactions", 0);
    let mut run = servers();
    let mut states = vec![State::new()];
    let mut exchanges: Vec<Exchange> = Vec::new();
    let mut open: [Option<(usize, Option<Found>)>; 3] = Default::default();

    for step in 0..steps {
        let client = rng.index(open.len());
        let note = match open[client].take() {
            None => {
                let request = random_request(rng, step, &states[states.len() - 1]);
                open[client] = Some((exchanges.len(), None));
                exchanges.push(Exchange { request: request.clone(), began: step, answer: None });
                ClientNote::Request(request)
            }
            Some(_) if rng.one_in(8) => ClientNote::Answer(Answer::Unknown),
            Some((index, None)) => {
                let age = if rng.one_in(stale) { rng.index(states.len()) } else { 0 };
                let mut state = states[states.len() - 1 - age].clone();
                open[client] = Some((index, Some(execute(&mut state, &exchanges[index].request))));
                states.push(state);
                continue;
            }
            Some((index, Some(found))) => {
                exchanges[index].answer = Some((step, found.clone()));
                ClientNote::Answer(Answer::Found(found))
            }
        };
        run = run.note(3 + u16::try_from(client).unwrap(), note.into());
    }
    (run, exchanges)
}

#[test]
fn the_check_of_transactions_agrees_with_one_that_tries_every_order() {
    let mut violations = 0;
    for seed in 0..600 {
        let (run, exchanges) = history(seed, 24, 3);
        let is_right = has_order(&State::new(), &Vec::from_iter(&exchanges));
        assert_eq!(signature(&run), if is_right { "" } else { "linearizability" }, "{seed}");
        violations += u32::from(!is_right);
    }
    assert!((60..540).contains(&violations), "{violations}");
}

#[test]
fn long_histories_of_a_correct_store_are_decided() {
    for seed in 0..5 {
        let judge = history(seed, 1_500, u64::MAX).0.directed(Directive::End { failure: None }).judge();
        assert!(judge.verdict().is_empty() && !judge.has_unchecked_transactions(), "{seed}");
    }
}
