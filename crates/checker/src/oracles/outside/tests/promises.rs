//! Claims of watches, appends without positions, and leases.

use super::*;
use seaworthy_record::record::{Found, LeaseAction};
use sim_core::{Span, VirtualTime};

#[test]
fn a_watch_that_claims_a_position_has_delivered_all_up_to_it() {
    let begun = || {
        servers().puts("a", 2).puts("b", 4).watches(Stream::Keys, Some(2), false).sees(entry(2, "k0", "a"))
    };
    let claims = |position| begun().note(WATCHER, ClientNote::WatchReaches(position).into());
    assert_eq!([1, 3, 4].map(|position| signature(&claims(position))), ["", "", "watch_gap keys"]);

    assert_eq!(signature(&claims(3).sees(entry(4, "k0", "b"))), "");
    assert_eq!(signature(&claims(3).sees(entry(3, "other", "x"))), "watch_went_back keys");
}

#[test]
fn each_watch_of_a_client_has_its_own_position() {
    let select = |run: Run, number| run.note(WATCHER, ClientNote::SelectsWatch(number).into());
    let first =
        servers().puts("a", 2).puts("b", 3).watches(Stream::Keys, None, false).sees(entry(3, "k0", "b"));
    let both = select(first, 1).watches(Stream::Keys, Some(2), false).sees(entry(2, "k0", "a"));

    assert_eq!(signature(&both.clone().sees(entry(3, "k0", "b"))), "");
    assert_eq!(signature(&select(both, 0).sees(entry(3, "k0", "b"))), "watch_went_back keys");
}

#[test]
fn a_watch_that_may_repeat_entries_still_has_right_ones() {
    let begins =
        ClientNote::WatchBegins { stream: Stream::Log, from: None, is_dense: true, may_repeat: true };
    let run = three_appends().note(WATCHER, begins.into()).sees(entry(4, "", "c")).sees(entry(1, "", "a"));
    assert_eq!(signature(&run.clone().sees(entry(4, "", "c"))), "");
    assert_eq!(signature(&run.sees(entry(4, "", "a"))), "position_reused log");
}

#[test]
fn the_final_read_has_each_append_without_a_position_in_its_order() {
    let append = |value| Request::Append(bytes(value));
    let overlapping = servers().note(WATCHER, ClientNote::Request(append("b")).into());
    let run = overlapping
        .requests(0, append("a"), Answer::Done)
        .note(WATCHER, ClientNote::Answer(Answer::Done).into());
    let run = run.requests(0, append("c"), Answer::Done).requests(0, append("d"), Answer::Unknown);
    let read = |is_complete, values: &str| {
        signature(&run.clone().reads_log(is_complete, &Vec::from_iter((1..).zip(values.split(' ')))))
    };

    assert_eq!(["a b c", "b a c d"].map(|values| read(true, values)), ["", ""]);
    assert_eq!(read(false, "a"), "");
    assert_eq!(read(true, "a c"), "append_lost");
    assert_eq!(["a c b", "a b d c"].map(|values| read(true, values)), ["appends_reordered"; 2]);
}

/// Returns the signature of calls about a lease of 5 s, each with its beginning and its end in milliseconds.
fn lease(calls: &[(u64, u64, LeaseAction, Answer)]) -> String {
    let grant = LeaseAction::Grant { value: bytes("a"), lifetime: Span::from_secs(5) };
    let mut run = servers();
    for (began, ended, action, answer) in [(1_000, 3_000, grant, Answer::Done)].iter().chain(calls) {
        run =
            run.requests(0, Request::Lease { key: bytes("lease0"), action: action.clone() }, answer.clone());
        for ((stamp, _), millis) in run.history.iter_mut().rev().zip([ended, began, began]) {
            stamp.at = VirtualTime::ZERO.after(Span::from_millis(*millis));
        }
    }
    signature(&run)
}

fn read(began: u64, ended: u64, exists: bool) -> (u64, u64, LeaseAction, Answer) {
    let pairs = Vec::from_iter(exists.then(|| (bytes("lease0"), bytes("a"))));
    (began, ended, LeaseAction::Read, Answer::Found(Found { pairs, revision: None }))
}

#[test]
fn a_lease_lasts_from_the_beginning_of_its_last_renewal_less_a_second() {
    assert_eq!(lease(&[read(3_000, 5_000, false)]), "");
    assert_eq!(lease(&[read(3_000, 4_999, false)]), "lease_ended_early");
    assert_eq!(lease(&[(3_000, 5_000, LeaseAction::Renew, Answer::Expired)]), "");
    assert_eq!(lease(&[(3_000, 4_999, LeaseAction::Renew, Answer::Expired)]), "lease_ended_early");

    let renewed = |answer| lease(&[(4_000, 4_500, LeaseAction::Renew, answer), read(7_000, 7_999, false)]);
    assert_eq!([Answer::Unknown, Answer::Done].map(renewed), ["", "lease_ended_early"]);
    assert_eq!(lease(&[(4_000, 4_500, LeaseAction::Renew, Answer::Done), read(7_000, 8_000, false)]), "");
    assert_eq!(lease(&[(3_000, 3_100, LeaseAction::Revoke, Answer::Unknown), read(3_200, 3_300, false)]), "");
}

#[test]
fn the_key_of_a_lease_has_its_value() {
    let other = Found { pairs: vec![(bytes("lease0"), bytes("z"))], revision: None };
    assert_eq!(lease(&[read(3_000, 3_100, true)]), "");
    assert_eq!(lease(&[(3_000, 3_100, LeaseAction::Read, Answer::Found(other))]), "value_invented");
}

#[test]
fn a_further_lease_keeps_its_key_for_its_own_lifetime() {
    let grant = LeaseAction::Grant { value: bytes("b"), lifetime: Span::from_secs(5) };
    let again = |answer, then| lease(&[(4_000, 4_500, grant.clone(), answer), then]);
    assert_eq!(again(Answer::Done, read(7_000, 8_000, false)), "");
    assert_eq!(again(Answer::Unknown, read(7_000, 7_999, false)), "");
    assert_eq!(again(Answer::Done, read(7_000, 7_999, false)), "lease_ended_early");

    let newer = Answer::Found(Found { pairs: vec![(bytes("lease0"), bytes("b"))], revision: None });
    assert_eq!(again(Answer::Unknown, (5_000, 5_100, LeaseAction::Read, newer)), "");
    assert_eq!(again(Answer::Unknown, read(5_000, 5_100, true)), "");
    assert_eq!(again(Answer::Done, read(5_000, 5_100, true)), "not_linearizable stale_read");
}

#[test]
fn a_lease_that_has_ended_stays_away() {
    let revoked = |answer| lease(&[(3_000, 3_100, LeaseAction::Revoke, answer), read(3_200, 3_300, true)]);
    assert_eq!([Answer::Unknown, Answer::Done].map(revoked), ["", "lease_came_back"]);

    let expired = |then| lease(&[read(9_000, 9_100, false), then]);
    assert_eq!(expired((9_200, 9_300, LeaseAction::Renew, Answer::Expired)), "");
    assert_eq!(expired((9_200, 9_300, LeaseAction::Renew, Answer::Done)), "lease_came_back");
    assert_eq!(expired(read(9_200, 9_300, true)), "lease_came_back");
}
