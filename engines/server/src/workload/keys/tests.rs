//! Pins the decisions about keys, ranges, transactions and permissions.

use super::transactions::Transactor;
use super::*;
use crate::fixtures::{all_shown, call, found, put, refused, server, shown, values};
use crate::workload::fixtures::Client;
use crate::workload::turn::Draw::{First, Second, Third};
use seaworthy_kv::{Mix, ServerWork};
use seaworthy_record::record::{Answer, Found};

fn swap(expected: &str, value: &str) -> Action {
    Action::Cas(Some(bytes(expected)), bytes(value))
}

fn with_pairs(pairs: &[(&str, &str)]) -> Served {
    let pairs = pairs.iter().map(|(key, value)| (bytes(key), bytes(value))).collect();
    Served { pairs, position: Some(9), ..Served::default() }
}

#[test]
fn a_reply_decides_the_outcome_of_a_call() {
    for (action, reply, outcome) in [
        (Action::Get, found("a"), Outcome::Read(Some(bytes("a")))),
        (Action::Get, found(""), Outcome::Read(None)),
        (put("a"), found(""), Outcome::Done),
        (put("a"), refused(), Outcome::Refused),
        (put("a"), Reply::Unconnected(String::new()), Outcome::Refused),
        (put("a"), Reply::timeout(), Outcome::Unknown),
        (swap("a", "b"), found("a"), Outcome::Done),
        (swap("a", "b"), found("c"), Outcome::Mismatch(Some(bytes("c")))),
        (swap("a", "b"), found(""), Outcome::Mismatch(None)),
        (Action::Query("1".into()), found("2"), Outcome::Answer { answer: "2".into(), commands: 0 }),
    ] {
        assert_eq!(returned(&call(0, action.clone()), &reply).outcome, outcome, "{action:?}, {reply:?}");
    }
    assert_eq!(returned(&call(0, put("a")), &Reply::Served(with_pairs(&[]))).index, Some(9));
}

#[test]
fn only_the_gets_of_a_server_with_stale_reads_may_be_stale() {
    for (has_stale_reads, action, read) in [
        (true, Action::Get, ReadKind::Local),
        (true, put("a"), ReadKind::Log),
        (true, Action::Query("1".into()), ReadKind::Log),
        (false, Action::Get, ReadKind::Log),
    ] {
        let server = ConnectedServer { has_stale_reads, ..server(&[]) };
        let asked = Call { read: ReadKind::Lease, ..call(0, action) };
        assert!(matches!(job_of(asked, &server), Job::Key(call) if call.read == read));
    }
}

#[test]
fn the_final_reads_cover_each_key_that_a_call_may_have_changed() {
    let mut known = KnownKeys::default();
    for (key, action) in [(4, put("a")), (1, Action::Get), (2, Action::Delete), (3, swap("a", "b"))] {
        known.note_call(&call(key, action));
    }
    assert_eq!(all_shown(&known.final_reads(ReadKind::Log)), "Get k2, Get k3, Get k4");
}

#[test]
fn a_named_key_must_take_a_put_at_the_end_only_if_it_took_one_before() {
    let named = |key, name: &str| Call { key_name: Some(name.into()), ..call(key, put("a")) };
    let mut known = KnownKeys::default();
    known.note_call(&named(8, "rejected"));
    assert_eq!(known.writable(), [Key::probe()]);

    known.note_call(&call(1, put("a")));
    known.note_call(&named(9, "taken"));
    known.note_success(&Job::Key(named(9, "taken")));
    known.note_success(&Job::Key(Call { action: Action::Get, ..named(8, "rejected") }));
    assert_eq!(Vec::from_iter(known.writable().iter().map(|key| key.number)), [1, 9]);
}

#[test]
fn a_purge_deletes_each_key_that_may_have_a_value() {
    for (earlier, reply, drawn, purged) in [
        (put("a"), found(""), Action::Get, "Delete k3"),
        (put("a"), Reply::timeout(), put("b"), "Delete k3"),
        (Action::Delete, Reply::timeout(), Action::Get, "Delete k3"),
        (Action::Delete, found(""), Action::Get, "Get k0"),
        (Action::Get, found("a"), put("b"), "Delete k0"),
    ] {
        let mut known = KnownKeys::default();
        known.note_for_purge(&Job::Key(call(3, earlier)), &reply);
        let mut drawn = call(0, drawn);
        known.purge(&mut drawn);
        assert_eq!(shown(&Job::Key(drawn)), purged);
    }
}

#[test]
fn a_swap_expects_the_value_that_its_client_has_last_seen() {
    let mut client = Client::of(&[]);
    client.workload.keys = 1;
    client.workload.mix = Mix { get: 0, put: 0, cas: 1, append: 0, delete: 0, put_empty: 0 };

    let mut seen = SeenValues::default();
    for (action, reply, expected) in [
        (put("a"), found(""), Some("a")),
        (put("b"), Reply::timeout(), Some("a")),
        (Action::Get, found("c"), Some("c")),
        (swap("x", "y"), found("d"), Some("d")),
        (swap("d", "e"), found("d"), Some("e")),
        (Action::Delete, found(""), None),
    ] {
        seen.learn(&Job::Key(call(0, action)), &reply);
        let Action::Cas(drawn, _) = client.turn(&[], |turn| seen.draw(turn)).action else { unreachable!() };
        assert_eq!(drawn, expected.map(bytes));
    }
}

#[test]
fn a_range_reads_only_prefixes_that_the_workload_writes() {
    for (transaction, lease, first, expected) in [
        (0, 0, 0, "Range k"),
        (0, 0, 9, "Range k4"),
        (1, 0, 9, "Range t"),
        (0, 1, 9, "Range lease"),
        (1, 1, 2, "Range t"),
        (1, 1, 3, "Range lease"),
    ] {
        let mut client = Client::of(&[]);
        client.workload.server = ServerWork { transaction, lease, ..ServerWork::default() };
        assert_eq!(shown(&client.turn(&[(First, first)], ranges::draw)), expected);
    }
}

#[test]
fn an_old_revision_is_between_1_and_the_highest_known_one() {
    // An even number draws a recent revision.
    for (highest, drawn, revision) in [(0, 5, 1), (100, 0, 100), (100, 14, 93), (100, 16, 100), (100, 199, 1)]
    {
        let job = Client::of(&[]).turn(&[(First, 0), (Third, drawn)], |turn| ranges::draw_old(turn, highest));
        assert_eq!(shown(&job), format!("RangeAt k {revision}"));
    }
}

#[test]
fn only_a_current_range_shows_a_revision() {
    let served = with_pairs(&[("k2", "b"), ("k3", ""), ("k1", "a")]);
    let pairs = vec![(bytes("k1"), bytes("a")), (bytes("k2"), bytes("b"))];
    for (asked, revision) in [(None, Some(9)), (Some(4), None)] {
        assert_eq!(ranges::answer(asked, &served), Answer::Found(Found { pairs: pairs.clone(), revision }));
    }
}

#[test]
fn a_transaction_has_at_most_two_conditions() {
    // The bits of the first two numbers choose the keys.
    for (writes, reads, style, expected) in [
        (0b0000, 0b0011, 2, "Transact [t0 t1 t2 t3] [] []"),
        (0b0001, 0b0011, 0, "Transact [t0 t1 t2 t3] [] []"),
        (0b0101, 0b0010, 1, "Transact [t1] [] [t0=1.7; t2=1.7;]"),
        (0b1000, 0b0111, 2, "Transact [t0 t1 t2] [t0=none t1=none] [t3=1.7;]"),
    ] {
        let choices = [(First, writes), (Second, reads), (Third, style)];
        assert_eq!(shown(&Client::of(&[]).turn(&choices, |turn| Transactor::default().draw(turn))), expected);
    }
}

#[test]
fn a_client_expects_its_own_write_only_after_its_transaction_has_committed() {
    let [_, conditional] = &transactions::demand(&bytes("old"), &bytes("new"))[..] else { unreachable!() };
    for (reply, condition) in [
        (Reply::Served(with_pairs(&[("t0", "old")])), "new"),
        (Reply::Served(with_pairs(&[("t0", "other")])), "other"),
        (Reply::timeout(), "none"),
    ] {
        let mut transactor = Transactor::default();
        transactor.learn(conditional, &reply);
        let next = Client::of(&[]).turn(&[(First, 1), (Second, 1)], |turn| transactor.draw(turn));
        assert_eq!(shown(&next), format!("Transact [t0] [t0={condition}] [t0=1.7;]"));
    }
}

#[test]
fn half_of_the_calls_on_permissions_use_one() {
    let draw = |first| Client::of(&[]).turn(&[(First, first)], permissions::draw);
    let expected = "Permit user1 true, Permit user1 false, Access user1, Access user1";
    assert_eq!(all_shown(&[0, 1, 2, 3].map(draw)), expected);
}

#[test]
fn an_access_is_recorded_as_a_read_of_the_permission() {
    let Job::Permission { call, .. } = permissions::access(0) else { unreachable!() };
    for (reply, outcome) in [
        (Reply::Served(values(&["true"])), Outcome::Read(Some(bytes("allowed")))),
        (Reply::Served(values(&["false"])), Outcome::Read(None)),
        (refused(), Outcome::Refused),
    ] {
        assert_eq!(permissions::returned(&call, &reply).outcome, outcome);
    }
}
