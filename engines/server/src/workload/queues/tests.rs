//! Pins the decisions about queues.

use super::drain::Missing;
use super::*;
use crate::fixtures::{found, put, refused, shown};
use crate::task::bytes;
use crate::workload::fixtures::Client;
use ClientOperation::{Acknowledge, Enqueue};
use sim_core::VirtualTime;

const NODE: ProcessId = ProcessId(2);

fn holding(message: &str) -> Consumer {
    let mut consumer = Consumer::default();
    consumer.note_result(&DEQUEUE, NODE, &found(message));
    consumer
}

/// Returns a backlog in which these messages were enqueued one after the other.
fn enqueued(messages: &[&str]) -> Backlog {
    let mut backlog = Backlog::default();
    for (time, message) in (0..).step_by(2).zip(messages) {
        backlog.begin(&write(bytes(message)), VirtualTime::from_nanos(time));
        backlog.end(&write(bytes(message)), &found(""), VirtualTime::from_nanos(time + 1));
    }
    backlog
}

#[test]
fn the_calls_of_a_workload_become_those_of_a_queue() {
    for (action, expected) in
        [(put("a"), "Enqueue a"), (Action::Get, "Dequeue"), (Action::Delete, "Acknowledge")]
    {
        assert_eq!(shown(&job_of(action)), expected);
    }
}

#[test]
fn a_client_acknowledges_a_message_at_its_node_unless_it_abandons_it() {
    for (operation, message, is_holding, drawn, acknowledges) in [
        (Acknowledge, "a", false, 1, true),
        (Acknowledge, "a", false, 0, false),
        (Acknowledge, "a", true, 0, true),
        (Acknowledge, "", false, 1, false),
        (Enqueue, "a", false, 1, false),
    ] {
        let mut consumer = Consumer { is_holding, ..holding(message) };
        let next = Client::of(&[operation]).turn(&[(Draw::IsAbandoned, drawn)], |turn| {
            consumer.draw_acknowledgement(turn, &mut Backlog::default())
        });
        let expected = acknowledges.then(|| ("Acknowledge a".to_string(), NODE));
        assert_eq!(next.map(|(job, node)| (shown(&job), node)), expected);
        assert_eq!(consumer.held, None);
    }
}

#[test]
fn slow_consumers_abandon_more_messages_unless_acknowledgements_are_cumulative() {
    for (hold, is_cumulative, one_in) in [(0, false, 8), (1, false, 2), (0, true, 16), (1, true, 16)] {
        let mut client = Client::of(&[]);
        client.workload.server.hold = Span::from_secs(hold);
        client.server.is_cumulative = is_cumulative;
        assert_eq!(client.turn(&[], abandon_one_in), one_in);
    }
}

#[test]
fn no_client_acknowledges_past_a_message_that_must_still_come() {
    let client = Client::of(&[Acknowledge]);
    let mut backlog = enqueued(&["a", "b"]);
    let deliver = |backlog: &mut Backlog, message, drawn| {
        backlog.end(&DEQUEUE, &found(message), VirtualTime::from_nanos(50));
        let choices = [(Draw::IsAbandoned, drawn)];
        client.turn(&choices, |turn| holding(message).draw_acknowledgement(turn, backlog)).is_some()
    };

    assert!(!deliver(&mut backlog, "b", 1), "`a` has not come yet");
    assert!(!deliver(&mut backlog, "a", 0));
    assert!(!deliver(&mut backlog, "b", 1), "`a` was abandoned");
    assert!(deliver(&mut backlog, "a", 1));
    assert!(deliver(&mut backlog, "b", 1));
}

#[test]
fn the_admin_client_notices_when_a_withheld_message_comes_again() {
    let mut backlog = Backlog::default();
    assert_eq!(
        ["a", "b", "a", "b"].map(|message| backlog.withhold(bytes(message))),
        [true, true, false, true]
    );
}

#[test]
fn only_a_delivered_message_is_held_and_never_by_client_0() {
    for (number, reply, drawn, hold) in [
        (1, found("a"), 0, 900),
        (1, found("a"), 1, 0),
        (0, found("a"), 0, 0),
        (1, found(""), 0, 0),
        (1, refused(), 0, 0),
    ] {
        let mut client = Client { number, ..Client::of(&[]) };
        client.workload.server.hold = Span::from_nanos(900);
        let mut consumer = Consumer { held: None, is_holding: true };
        assert_eq!(
            client.turn(&[(Draw::IsHeld, drawn)], |turn| consumer.draw_hold(turn, &DEQUEUE, &reply)),
            hold
        );
        assert_eq!(consumer.is_holding, hold > 0);
    }
}

#[test]
fn a_step_acknowledges_the_message_of_the_last_dequeue() {
    for (later, reply, has_message) in [
        (write(bytes("b")), found(""), true),
        (DEQUEUE, found(""), false),
        (DEQUEUE, Reply::timeout(), false),
    ] {
        let mut consumer = holding("a");
        consumer.note_result(&later, ProcessId(0), &reply);
        assert_eq!(consumer.complete(&mut write(bytes("c"))), None);

        let mut job = job_of(Action::Delete);
        assert_eq!(consumer.complete(&mut job), has_message.then_some(NODE));
        assert_eq!(immediate_reply(&job).is_none(), has_message);
        assert!(needs_its_node(&job) && !needs_its_node(&later));
    }
}

#[test]
fn each_unknown_outcome_excuses_one_missing_message() {
    for (count, excused, is_unexplained, is_excused) in [
        (0, 0, false, false),
        (0, 1, false, false),
        (1, 0, true, false),
        (2, 2, false, true),
        (3, 2, true, false),
    ] {
        let missing = Missing { count, excused };
        assert_eq!(
            (missing.is_unexplained(), missing.is_excused()),
            (is_unexplained, is_excused),
            "{missing:?}"
        );
    }
}
