//! Pins the decisions about leases.

use super::*;
use crate::fixtures::{found, refused, server, shown, values};
use crate::workload::fixtures::Client;
use ClientOperation::{Renew, Revoke};

const NEW_GRANT: &str = "Lease lease2";

/// Returns a client's memory after the grant of `lease0`, and the knowledge after another client's grant.
fn after_grant(reply: &Reply) -> (Holder, KnownLeases) {
    let mut known = KnownLeases::default();
    let mut holder = Holder::default();
    let grant = Client::of(&[]).turn(&[], |turn| holder.draw(turn, &mut known));
    holder.learn(&grant, reply);
    known.new_key();
    (holder, known)
}

/// Returns the operation and the first field of the next call.
fn next(client: &Client, drawn: u64, holder: &mut Holder, known: &mut KnownLeases) -> String {
    let job = client.turn(&[(Draw::First, drawn)], |turn| holder.draw(turn, known));
    Vec::from_iter(shown(&job).split(' ').take(2)).join(" ")
}

#[test]
fn the_number_of_a_client_decides_how_it_treats_its_lease() {
    let both: &[_] = &[Renew, Revoke];
    for (number, detaches, operations, drawn, expected) in [
        (0, false, both, 3, "Get lease1"),
        (0, false, both, 4, "Renew name"),
        (0, false, both, 9, "Renew name"),
        (0, false, both, 10, "Revoke name"),
        (0, false, both, 11, NEW_GRANT),
        (0, false, &[], 4, NEW_GRANT),
        (0, false, &[], 10, NEW_GRANT),
        (0, true, both, 11, NEW_GRANT),
        (1, false, both, 11, "Renew name"),
        (1, true, both, 4, "Renew name"),
        (1, true, &[], 4, "Lease lease0"),
        (2, false, both, 4, "Renew name"),
        (2, true, both, 3, "Get lease0"),
        (2, true, both, 6, "Lease lease0"),
        (2, true, both, 7, "Renew name"),
    ] {
        let mut client = Client { number, ..Client::of(operations) };
        client.server.detaches = detaches;
        let (mut holder, mut known) = after_grant(&found("name"));
        assert_eq!(next(&client, drawn, &mut holder, &mut known), expected, "client {number} drew {drawn}");
    }
}

#[test]
fn a_key_gets_no_further_lease_after_an_unknown_outcome() {
    let mut client = Client { number: 2, ..Client::of(&[]) };
    client.server.detaches = true;
    let revocation = without_name(bytes("lease0"), LeaseAction::Revoke);

    for (reply, expected) in
        [(found("name"), "Lease lease0"), (refused(), "Lease lease0"), (Reply::timeout(), NEW_GRANT)]
    {
        let (mut holder, mut known) = after_grant(&reply);
        assert_eq!(next(&client, 11, &mut holder, &mut known), expected);
        assert_eq!(format!("Lease {}", known.checked_keys()[0]), expected);

        let (mut holder, mut known) = after_grant(&found("name"));
        holder.learn(&revocation, &reply);
        assert_eq!(next(&client, 11, &mut holder, &mut known), expected);
    }
}

#[test]
fn a_client_renews_its_lease_until_the_server_says_that_it_has_expired() {
    for (reply, expected) in
        [(found("true"), "Renew name"), (Reply::timeout(), "Renew name"), (found("false"), NEW_GRANT)]
    {
        let (mut holder, mut known) = after_grant(&found("name"));
        holder.learn(&without_name(bytes("lease0"), LeaseAction::Renew), &reply);
        assert_eq!(next(&Client::of(&[Renew]), 4, &mut holder, &mut known), expected);
    }
}

#[test]
fn clients_and_the_final_reads_prefer_the_newest_leases() {
    let mut known = KnownLeases::default();
    for _ in 0..100 {
        known.new_key();
    }
    let checked = known.checked_keys();
    assert_eq!([checked.first(), checked.last()], [Some(&bytes("lease99")), Some(&bytes("lease36"))]);
    let oldest = Client::of(&[]).turn(&[(Draw::Second, 0)], |turn| known.draw_recent_key(turn));
    assert_eq!(oldest, Some(bytes("lease94")));
}

#[test]
fn a_lease_lasts_two_election_timeouts_in_whole_seconds_and_at_least_three() {
    for (timeout_ms, seconds) in [(100, 3), (2_000, 4), (2_001, 5)] {
        let mut server = server(&[]);
        server.server.timing.1.max_ns = Span::from_millis(timeout_ms).nanos();
        assert_eq!(lifetime(&server), Span::from_secs(seconds));
    }
}

#[test]
fn the_admin_client_renews_the_lease_that_it_has_just_got() {
    let mut jobs = KnownLeases::default().demand(bytes("v"), Some(LeaseAction::Renew), &server(&[]));
    complete(&mut jobs[1], &values(&["name"]));
    assert_eq!(shown(&jobs[1]), "Renew name");
}

#[test]
fn the_answer_shows_whether_a_lease_is_alive() {
    let key = bytes("lease0");
    let with = |pairs| Answer::Found(Found { pairs, revision: None });
    for (action, value, expected) in [
        (LeaseAction::Read, "v", with(vec![(key.clone(), bytes("v"))])),
        (LeaseAction::Read, "", with(Vec::new())),
        (LeaseAction::Renew, "true", Answer::Done),
        (LeaseAction::Renew, "false", Answer::Expired),
        (LeaseAction::Revoke, "", Answer::Done),
    ] {
        assert_eq!(answer(&key, &action, &values(&[value])), expected);
    }
}
