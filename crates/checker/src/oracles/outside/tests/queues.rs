//! The rules of a queue, on written histories and on those of a model with faults.

use super::{CALLER, bytes, signature};
use crate::oracles::testing::{Run, run};
use seaworthy_record::record::{
    Answer, Bytes, Cause, ClientNote, Directive, NodeRules, Recognition, Request,
};
use seaworthy_record::violation::Property;
use sim_core::RandomStream;
use std::collections::{BTreeSet, VecDeque};

const ACKNOWLEDGES: &str = Recognition::QUEUE_ACKNOWLEDGES;
const CUMULATIVE: &str = Recognition::QUEUE_CUMULATIVE;
const ORDERED: &str = Recognition::QUEUE_ORDERED;
const REDELIVERS: &str = Recognition::QUEUE_REDELIVERS;
const DEQUEUE: Request = Request::Dequeue { is_final: false };

fn queue(declarations: &[&str]) -> Run {
    let client = Recognition::opaque(declarations.iter().map(ToString::to_string).collect());
    let rules = NodeRules { program: Some(client), ..NodeRules::default() };
    run(3).directed(Directive::Rules(vec![rules; 3]))
}

/// Reads calls such as `put:a get:a ack:a`. A `?` makes the outcome unknown, and a `!` refuses the call.
/// `open` and `close:a` are the dequeue of another client, and `final:a` is one of the drain.
fn history(declarations: &[&str], calls: &str) -> Run {
    let mut run = queue(declarations);
    for call in calls.split(' ') {
        let plain = call.trim_end_matches(['?', '!']);
        let (verb, value) = plain.split_once(':').unwrap_or((plain, ""));
        let answer = match (call.chars().next_back(), verb) {
            (Some('?'), _) => Answer::Unknown,
            (Some('!'), _) => Answer::Refused,
            (_, "put" | "ack") => Answer::Done,
            _ => Answer::Message((!value.is_empty()).then(|| bytes(value))),
        };

        run = match verb {
            "put" => run.requests(0, Request::Enqueue(bytes(value)), answer),
            "get" | "final" => run.requests(1, Request::Dequeue { is_final: verb == "final" }, answer),
            "ack" => run.requests(1, Request::Acknowledge(bytes(value)), answer),
            "open" => run.note(CALLER + 1, ClientNote::Request(DEQUEUE).into()),
            "close" => run.note(CALLER + 1, ClientNote::Answer(answer).into()),
            "drained" => drained(run),
            _ => panic!("there is no call `{call}`"),
        };
    }
    run
}

fn drained(run: Run) -> Run {
    run.requests(1, DEQUEUE, Answer::Message(None)).directed(Directive::QueueDrained)
}

#[track_caller]
fn expect(declarations: &[&str], expected: &str, histories: &[&str]) {
    for calls in histories {
        assert_eq!(signature(&history(declarations, calls)), expected, "{calls}");
    }
}

#[test]
fn only_a_call_that_may_have_removed_a_message_excuses_its_loss() {
    expect(&[], "", &["put:a get", "put:a? drained", "put:a get:a drained", "get? put:a drained"]);
    expect(&[], "message_lost", &["put:a drained", "put:a get! drained", "put:a put:b get? drained"]);

    expect(&[ACKNOWLEDGES], "", &["put:a get:a ack:a? drained", "put:a final:a ack:a! drained"]);
    expect(&[ACKNOWLEDGES], "message_lost", &["put:a get? drained", "put:a put:b get:a drained"]);
    expect(
        &[ACKNOWLEDGES],
        "message_lost unacknowledged",
        &["put:a get:a drained", "put:a get:a ack:a! drained"],
    );
}

#[test]
fn a_cumulative_acknowledgement_excuses_only_earlier_messages_that_a_consumer_may_have_taken() {
    let declared = [ACKNOWLEDGES, CUMULATIVE];
    let covered = [
        "put:a put:b get:a get:b ack:b drained",
        "put:a put:b get:a get:b ack:b? drained",
        "put:a put:b get? get:b ack:b drained",
        "put:a put:b open get:b ack:b close:a drained",
    ];
    expect(&declared, "", &covered);
    expect(&[ACKNOWLEDGES], "message_lost unacknowledged", &covered[..2]);

    let unseen = [
        "put:a put:b get:b ack:b drained",
        "put:a put:b get:b get? ack:b drained",
        "put:a put:b get? final:b drained",
        "put:a put:b get? get:a ack:a drained",
        "put:a put:b put:c get? get:c ack:c drained",
    ];
    expect(&declared, "message_lost", &unseen);

    let uncovered =
        ["put:a put:b get:a get:b ack:b! final:b drained", "put:a put:b get:a get:b get:a ack:a drained"];
    expect(&declared, "message_lost unacknowledged", &uncovered);
    expect(&[ACKNOWLEDGES, CUMULATIVE, REDELIVERS], "message_lost unacknowledged", &uncovered);
    expect(&declared, "message_duplicated", &["put:a get:a ack:a get:a"]);
}

#[test]
fn a_waiver_or_a_recovery_excuses_a_lost_message_but_no_earlier_disorder() {
    let properties = Property::OUTSIDE.to_vec();
    let waiver = Directive::Waiver { properties, cause: Cause::WipedDisk, because: String::new() };
    let swapped = history(&[ORDERED], "put:a put:b get:b get:a");
    assert_eq!(signature(&swapped.directed(waiver.clone())), "messages_reordered");

    for directive in [waiver, Directive::NewHistory { values: Vec::new() }] {
        assert_eq!(signature(&drained(history(&[], "put:a").directed(directive))), "");
    }
}

#[test]
fn a_message_needs_an_enqueue_that_was_not_refused() {
    expect(&[], "", &["put:a? get get:a", "put:a! put:a get:a"]);
    expect(&[], "message_invented", &["put:a get:b"]);
    expect(&[], "message_invented refused", &["put:a! get:a"]);

    let found = history(&[], "put:a! get:a").verdict().unwrap();
    assert!(found.what.starts_with(r#"node 1 delivered "a", which comes from enqueue "a""#), "{found}");
}

#[test]
fn a_removed_message_comes_again_only_if_that_is_declared() {
    expect(&[], "", &["put:a put:a get:a get:a", "put:a get? get:a"]);
    expect(&[], "message_duplicated", &["put:a get:a get:a", "put:a open get:a close:a"]);

    expect(&[ACKNOWLEDGES], "", &["put:a get:a get:a ack:a? get:a", "put:a get:a open ack:a close:a"]);
    expect(&[ACKNOWLEDGES], "message_duplicated", &["put:a get:a ack:a get:a"]);
    expect(&[ACKNOWLEDGES, REDELIVERS], "", &["put:a get:a ack:a get:a"]);
}

#[test]
fn a_message_is_overtaken_only_if_no_dequeue_can_have_held_it() {
    let allowed = [
        "put:a? put:b get:b get:a",
        "put:a put:b get:a get:b get:a",
        "put:a put:b open get:b get:a close:a",
        "get? put:a put:b put:c get:b get:c get:a",
    ];
    let wrong = [
        "put:a put:b? get:b get:a",
        "put:a put:b get:b get? get:a",
        "put:a put:b put:c get? get:c get:a get:b",
    ];
    expect(&[ACKNOWLEDGES, ORDERED], "", &allowed);
    expect(&[ACKNOWLEDGES, ORDERED], "messages_reordered", &wrong);
    expect(&[ACKNOWLEDGES], "", &wrong);
}

/// A queue that keeps its order, except for the messages that it takes back from consumers.
#[derive(Default)]
struct Broker {
    acknowledges: bool,
    is_cumulative: bool,
    redelivers: bool,
    /// All messages, in the order of the queue.
    log: Vec<Bytes>,
    ready: VecDeque<Bytes>,
    held: Vec<Bytes>,
}

impl Broker {
    fn serve(&mut self, request: &Request) -> Answer {
        match request {
            Request::Enqueue(message) => {
                self.log.push(message.clone());
                self.ready.push_back(message.clone());
            }
            Request::Acknowledge(message) if self.is_cumulative => {
                let end = self.log.iter().position(|other| other == message).map_or(0, |index| index + 1);
                self.held.retain(|other| !self.log[..end].contains(other));
                self.ready.retain(|other| !self.log[..end].contains(other));
            }
            Request::Acknowledge(message) if self.redelivers || self.held.contains(message) => {
                self.held.retain(|other| other != message);
            }
            Request::Dequeue { .. } => {
                let message = self.ready.pop_front();
                if self.acknowledges || self.redelivers {
                    self.held.extend(message.clone());
                }
                return Answer::Message(message);
            }
            _ => return Answer::Refused,
        }
        Answer::Done
    }

    fn take_back(&mut self, rng: &mut RandomStream) {
        for message in self.held.drain(..) {
            if rng.coin() {
                self.ready.push_front(message);
            } else {
                self.ready.push_back(message);
            }
        }
    }

    fn damage(&mut self, rng: &mut RandomStream) {
        match rng.below(5) {
            0 => self.ready.clear(),
            1 => self.held.clear(),
            2 => self.ready.push_back(bytes("forged")),
            3 => self.ready.extend(self.ready.clone()),
            _ => self.ready.make_contiguous().reverse(),
        }
    }
}

#[derive(Default)]
enum Consumer {
    #[default]
    Idle,
    Holding(Bytes),
    Sent(Request),
    Served(Answer),
}

/// Returns the history of three clients, with refused, lost and late requests, and with lost answers.
fn random_history(seed: u64, is_damaged: bool) -> Run {
    let rng = &mut RandomStream::new(seed, "queue", 0);
    let mut broker = Broker { acknowledges: rng.coin(), redelivers: rng.coin(), ..Broker::default() };
    broker.is_cumulative = broker.acknowledges && rng.coin();
    let mut declarations = vec![ORDERED];
    declarations.extend(broker.is_cumulative.then_some(CUMULATIVE));
    declarations.extend(broker.acknowledges.then_some(ACKNOWLEDGES));
    declarations.extend(broker.redelivers.then_some(REDELIVERS));

    let mut run = queue(&declarations);
    let mut clients: [Consumer; 3] = Default::default();
    let mut late: Vec<Request> = Vec::new();
    let odds = rng.between(4, 30);
    for step in 0..150 {
        if rng.one_in(odds) {
            broker.take_back(rng);
        }
        if rng.one_in(odds)
            && let Some(request) = late.pop()
        {
            broker.serve(&request);
        }
        if is_damaged && step == 100 {
            broker.damage(rng);
        }

        let number = u16::try_from(rng.below(3)).unwrap();
        let client = &mut clients[usize::from(number)];
        let note = match core::mem::take(client) {
            Consumer::Sent(_) if rng.one_in(odds) => ClientNote::Answer(Answer::Refused),
            Consumer::Sent(request) if rng.one_in(odds) => {
                late.push(request);
                ClientNote::Answer(Answer::Unknown)
            }
            Consumer::Sent(request) => {
                *client = Consumer::Served(broker.serve(&request));
                continue;
            }
            Consumer::Served(_) if rng.one_in(odds) => ClientNote::Answer(Answer::Unknown),
            Consumer::Served(answer) => ClientNote::Answer(answer),
            Consumer::Holding(message) if !rng.one_in(4) => {
                ClientNote::Request(Request::Acknowledge(message))
            }
            _ if rng.one_in(3) => ClientNote::Request(DEQUEUE),
            _ => ClientNote::Request(Request::Enqueue(bytes(&step.to_string()))),
        };
        match &note {
            ClientNote::Request(request) => *client = Consumer::Sent(request.clone()),
            ClientNote::Answer(Answer::Message(Some(message))) if broker.acknowledges => {
                *client = Consumer::Holding(message.clone());
            }
            _ => {}
        }
        run = run.note(CALLER + 1 + number, note.into());
    }

    broker.take_back(rng);
    for message in broker.ready {
        run = run.requests(1, Request::Dequeue { is_final: true }, Answer::Message(Some(message)));
    }
    drained(run)
}

#[test]
fn a_correct_queue_passes_under_faults_and_a_damaged_one_breaks_each_rule() {
    let mut found = BTreeSet::new();
    for seed in 0..300 {
        assert_eq!(signature(&random_history(seed, false)), "", "{seed}");
        found.insert(signature(&random_history(seed, true)));
    }

    let lost = ["message_lost", "message_lost unacknowledged"];
    for expected in lost.into_iter().chain(["message_invented", "message_duplicated", "messages_reordered"]) {
        assert!(found.contains(expected), "{expected}: {found:?}");
    }
}
