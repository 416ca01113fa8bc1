//! Keys, transactions, ranges, leases and watches are checked against each other.

use super::several_keys::{found, range, writes};
use super::*;
use seaworthy_record::record::LeaseAction;

impl Run {
    fn on_lease(self, action: LeaseAction, answer: Answer) -> Self {
        self.requests(0, Request::Lease { key: bytes("lease0"), action }, answer)
    }

    /// Returns the signature after a further watch from the beginning has delivered these events.
    fn after_watch(&self, events: &[(u64, &str, &str)]) -> String {
        let entries = events.iter().map(|(position, key, value)| entry(*position, key, value));
        signature(&entries.fold(self.clone().watches(Stream::Keys, Some(1), false), Self::sees))
    }
}

/// Writes a key at revision 1, and grants a lease. One of a second may end at once.
fn leased(seconds: u64, answer: Answer) -> Run {
    let grant = LeaseAction::Grant { value: bytes("l"), lifetime: Span::from_secs(seconds) };
    servers().puts("a", 1).on_lease(grant, answer)
}

const FIRST: (u64, &str, &str) = (1, "k0", "a");
const GRANT: (u64, &str, &str) = (2, "lease0", "l");
const EXPIRY: (u64, &str, &str) = (3, "lease0", "");
const LAST: (u64, &str, &str) = (5, "k0", "b");

#[test]
fn a_watch_has_each_deletion_of_a_key_that_exists() {
    for revision in [Some(2), None] {
        let deleted = servers().puts("a", 1).calls(Action::Delete, Outcome::Done, revision);
        let run = deleted.calls(Action::Delete, Outcome::Done, revision).puts("b", 5);
        assert_eq!(run.after_watch(&[FIRST, (2, "k0", ""), LAST]), "");
        assert_eq!(run.after_watch(&[FIRST]), "");

        assert_eq!(run.after_watch(&[FIRST, LAST]), "watch_gap keys");
        assert_eq!(run.after_watch(&[FIRST, (2, "k0", ""), LAST, (6, "k0", "")]), "entry_invented keys");
    }
}

#[test]
fn a_watch_has_the_grant_and_the_end_of_a_lease() {
    for (action, answer) in [(LeaseAction::Read, found("", None)), (LeaseAction::Revoke, Answer::Done)] {
        let run = leased(1, Answer::Done).on_lease(action, answer).puts("b", 5);
        assert_eq!(run.after_watch(&[FIRST, GRANT, EXPIRY, LAST]), "");

        assert_eq!(run.after_watch(&[FIRST, GRANT, LAST]), "watch_gap keys");
        assert_eq!(run.after_watch(&[FIRST, EXPIRY, LAST]), "watch_gap keys");
        assert_eq!(run.after_watch(&[FIRST, (2, "lease0", "z")]), "entry_invented keys");
        assert_eq!(run.after_watch(&[FIRST, GRANT, (3, "lease0", "l")]), "write_repeated");
    }
    assert_eq!(leased(1, Answer::Refused).after_watch(&[FIRST, GRANT]), "entry_invented keys");
}

#[test]
fn a_late_watch_may_show_the_end_of_an_earlier_lease_only_before_the_next_grant() {
    let grant = |value| LeaseAction::Grant { value: bytes(value), lifetime: Span::from_secs(5) };
    let run =
        leased(1, Answer::Done).on_lease(grant("x"), Answer::Refused).on_lease(grant("m"), Answer::Done);
    assert_eq!(run.after_watch(&[FIRST, GRANT, EXPIRY, (4, "lease0", "m")]), "");
    assert_eq!(run.after_watch(&[FIRST, GRANT, (3, "lease0", "m"), (4, "lease0", "")]), "lease_ended_early");
}

#[test]
fn a_watch_has_the_expiry_that_another_watch_has() {
    let run = leased(1, Answer::Done).puts("b", 5);
    assert_eq!(run.after_watch(&[FIRST, GRANT, LAST]), "");

    let seen = run.watches(Stream::Keys, None, false).sees(entry(3, "lease0", ""));
    assert_eq!(seen.after_watch(&[FIRST, GRANT, LAST]), "watch_gap keys");
}

#[test]
fn a_range_has_the_key_of_a_lease_until_its_end() {
    let ranges = |run: Run, text| run.requests(0, range("lease", None), found(text, None));
    assert_eq!(signature(&ranges(leased(5, Answer::Done), "lease0=l")), "");
    assert_eq!(signature(&ranges(leased(5, Answer::Unknown), "")), "");
    assert_eq!(signature(&ranges(leased(5, Answer::Done), "")), "lease_ended_early");

    let revoked = || leased(5, Answer::Done).on_lease(LeaseAction::Revoke, Answer::Done);
    assert_eq!(signature(&ranges(revoked(), "")), "");
    assert_eq!(signature(&ranges(revoked(), "lease0=l")), "not_linearizable broken_range");

    let kept = leased(1, Answer::Done).puts("b", 5).requests(0, range("l", Some(4)), found("lease0=l", None));
    assert_eq!(kept.after_watch(&[FIRST, GRANT, EXPIRY, LAST]), "revision_differs");
}

#[test]
fn an_old_revision_has_no_deleted_key_and_no_half_of_a_transaction() {
    let deleted = || servers().puts("a", 1).calls(Action::Delete, Outcome::Done, Some(2));
    let read = |run: Run, at, text| signature(&run.requests(0, range("", Some(at)), found(text, None)));
    assert_eq!([read(deleted(), 1, "k0=a"), read(deleted(), 2, "")], ["", ""]);
    assert_eq!([read(deleted(), 2, "k0=a"), read(deleted(), 1, "")], ["revision_differs"; 2]);

    let unknown = || servers().requests(0, writes("t0=a t1=a"), Answer::Unknown);
    assert_eq!(["", "t0=a t1=a", "t1=a"].map(|text| read(unknown(), 2, text)), ["", "", "revision_differs"]);
}

#[test]
fn a_deletion_with_an_unknown_outcome_takes_effect_once() {
    let absent = |run: Run| run.calls(Action::Get, Outcome::Read(None), None);
    let once = absent(servers().calls(Action::Delete, Outcome::Unknown, None).puts("a", 1));
    assert_eq!(signature(&once), "");
    assert_eq!(signature(&absent(once.puts("b", 3))), "not_linearizable stale_read");
}
