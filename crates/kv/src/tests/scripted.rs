//! Tests of a client with scripts, one input at a time.

use super::client::{PUTS, TIMEOUT, TestClient, command, opening, over, send, sent, timeout, timer, to};
use super::value;
use crate::{
    Answer, Asked, Body, Client, ClientTimer, Finished, Input, Key, Operation, Outcome, Output, ReadKind,
    RequestId, Response, Returned, Script, ScriptOptions, SessionId, Workload,
};
use sim_core::Span;

const OPTIONS: ScriptOptions = ScriptOptions { clients: 4, timeout: TIMEOUT, doubles: false };
const WITHIN: Span = Span::from_secs(5);
const EVERYWHERE: [ReadKind; 2] = [ReadKind::Follower, ReadKind::Local];

/// Creates client 3 of 4, for three servers.
fn idle() -> TestClient {
    TestClient { client: Client::scripted(3, 3, OPTIONS) }
}

/// Creates a client that has opened session 5 at server 0 and finished its first put.
fn ready(options: ScriptOptions) -> TestClient {
    let mut driven = TestClient { client: Client::scripted(3, 3, options) };
    driven.put(Some(0));
    driven.opened(1, 5);
    driven.done(2, Response::Written);
    driven
}

fn put() -> Operation {
    Operation::Put { key: Key(1), value: value("x") }
}

fn script(asked: Asked, to: Option<u16>) -> Script {
    Script { asked, to, within: WITHIN, key_name: None }
}

fn read(by: ReadKind) -> Asked {
    Asked::Read { key: Key(1), by }
}

impl TestClient {
    fn put(&mut self, to: Option<u16>) -> Vec<Output> {
        self.step(Input::Do(script(Asked::Write(put()), to)))
    }

    fn read(&mut self, by: ReadKind, to: Option<u16>) -> Vec<Output> {
        self.step(Input::Do(script(read(by), to)))
    }

    /// Returns the outcome of the last operation.
    fn outcome(&self) -> Outcome {
        self.client.last().expect("an operation has ended").outcome.clone()
    }
}

fn call(number: u64) -> Output {
    Output::Call { process: 3, number, asked: Asked::Write(put()) }
}

fn give_up(number: u64) -> Output {
    timer(ClientTimer::GiveUp, WITHIN, WITHIN, number)
}

fn refused(number: u64, leader: Option<u16>) -> Output {
    Output::Refused { process: 3, number, leader }
}

fn not_leader(hint: Option<u16>) -> Answer {
    Answer::NotLeader { hint }
}

fn written() -> Outcome {
    Outcome::Returned(Returned { response: Response::Written, served: None })
}

#[test]
fn scripts_are_called_at_once_and_run_one_after_the_other() {
    let mut driven = idle();
    assert_eq!(driven.step(Input::Start), []);
    assert!(!driven.client.is_pending());
    assert_eq!(driven.client.queued(), 0);
    assert_eq!(driven.client.last(), None);
    assert!(!driven.client.has_more_to_do());

    // The call comes before the session, so that the time limit includes opening it.
    let open = send(0, 1, 0, opening(3, 1));
    assert_eq!(driven.put(None), [call(1), give_up(1), open, timeout(1)]);
    assert!(driven.put(None).is_empty());
    assert!(driven.read(ReadKind::Lease, Some(2)).is_empty());
    assert!(driven.client.is_pending());
    assert_eq!(driven.client.queued(), 2);
    assert!(driven.client.has_more_to_do());
    assert_eq!(driven.opened(1, 5), [send(0, 2, 0, command(5, 1, put())), timeout(1)]);
    let [cancel_timeout, cancel_give_up] = over();
    let returned = Returned { response: Response::Written, served: None };
    let event = Output::Return { process: 3, number: 1, returned };
    let asks = send(0, 3, 0, command(5, 2, put()));
    let next = [event, cancel_timeout, cancel_give_up, call(2), give_up(2), asks, timeout(2)];
    assert_eq!(driven.done(2, Response::Written), next);
    assert_eq!(driven.client.last(), Some(&Finished { number: 1, outcome: written() }));

    // A lease read goes to the server that the script names.
    assert_eq!(to(&driven.done(3, Response::Written)), Some(2));
    let out = driven.reply(4, 0, Answer::Read { value: Some(value("x")), index: 9 });
    let returned = Returned { response: Response::Value(Some(value("x"))), served: Some(9) };
    assert_eq!(out[0], Output::Return { process: 3, number: 3, returned });
    assert_eq!(out.len(), 3);
    assert!(!driven.client.is_pending());
    assert!(!driven.client.is_done());
}

#[test]
fn a_script_without_a_server_is_sent_like_an_operation_of_a_workload() {
    let mut driven = ready(OPTIONS);
    driven.put(None);
    assert_eq!(to(&driven.reply(3, 0, not_leader(Some(2)))), Some(2));
    assert_eq!(to(&driven.fire(ClientTimer::Timeout)), Some(0));
    let [cancel_timeout, cancel_give_up] = over();
    let unknown = Output::Unknown { process: 3, number: 2 };
    assert_eq!(driven.fire(ClientTimer::GiveUp), [unknown, cancel_timeout, cancel_give_up]);
    // The process number grows by the number of clients, and the new process opens its own session.
    assert_eq!(driven.client.process(), 7);
    assert_eq!(driven.outcome(), Outcome::Unknown);
    assert_eq!(sent(&driven.put(None)).map(|(.., body)| body.clone()), Some(opening(7, 4)));
}

#[test]
fn a_script_that_names_a_server_asks_no_other() {
    let mut driven = idle();
    let open = opening(3, 1);
    assert_eq!(sent(&driven.put(Some(2))).map(|(server, _, body)| (server, body.clone())), Some((2, open)));
    assert_eq!(driven.fire(ClientTimer::Timeout)[0], send(2, 1, 1, opening(3, 1)));
    driven.opened(1, 5);
    for attempt in 1..4 {
        let again = send(2, 2, attempt, command(5, 1, put()));
        assert_eq!(driven.fire(ClientTimer::Timeout), [again, timeout(1)]);
    }
    // A server that was unavailable is asked again after a wait.
    let wait = timer(ClientTimer::Timeout, Span::from_millis(10), Span::from_millis(20), 1);
    assert_eq!(driven.reply(2, 3, Answer::Unavailable), [wait]);
    assert_eq!(to(&driven.fire(ClientTimer::Timeout)), Some(2));
    driven.reply(2, 1, Answer::Done(Response::Written));
    assert_eq!(driven.outcome(), written());
}

#[test]
fn a_refusal_of_the_only_attempt_is_certain_and_the_process_continues() {
    let mut driven = ready(OPTIONS);
    driven.put(Some(1));
    let [cancel_timeout, cancel_give_up] = over();
    let out = driven.reply(3, 0, not_leader(Some(2)));
    assert_eq!(out, [refused(2, Some(2)), cancel_timeout, cancel_give_up]);
    assert_eq!(
        driven.client.last(),
        Some(&Finished { number: 2, outcome: Outcome::Refused { leader: Some(2) } })
    );
    assert_eq!(driven.fire(ClientTimer::Timeout), []);
    // The next script uses the same session and the next number, and asks the hinted leader first.
    let asks = send(2, 4, 0, command(5, 3, put()));
    assert_eq!(driven.put(None), [call(3), give_up(3), asks, timeout(3)]);
    // A hint is reported unchanged, but followed only if it names another server that exists.
    driven.done(4, Response::Written);
    for hint in [None, Some(9), Some(1)] {
        driven.read(ReadKind::ReadIndex, Some(1));
        let request = driven.client.operation() + 1;
        let number = driven.client.operation();
        assert_eq!(driven.reply(request, 0, not_leader(hint))[0], refused(number, hint));
    }
    assert_eq!(to(&driven.put(None)), Some(2));
}

#[test]
fn a_refusal_after_a_retry_or_a_wait_is_not_certain() {
    let unknown = Output::Unknown { process: 3, number: 2 };
    // A refusal of the second attempt, a late refusal of the first, and a refusal after a wait.
    for (input, attempt) in [
        (Input::Fired(ClientTimer::Timeout), 1),
        (Input::Fired(ClientTimer::Timeout), 0),
        (Input::Reply { id: RequestId { request: 3, attempt: 0 }, answer: Answer::Unavailable }, 0),
    ] {
        let mut driven = ready(OPTIONS);
        driven.put(Some(1));
        driven.step(input);
        assert_eq!(driven.reply(3, attempt, not_leader(None))[0], unknown);
        assert_eq!(driven.client.process(), 7);
        assert_eq!(driven.outcome(), Outcome::Unknown);
    }
}

#[test]
fn no_refusal_of_a_write_is_certain_if_requests_may_arrive_twice() {
    let duplicating = ScriptOptions { doubles: true, ..OPTIONS };
    let mut driven = ready(duplicating);
    driven.put(Some(1));
    assert_eq!(driven.reply(3, 0, not_leader(Some(0)))[0], Output::Unknown { process: 3, number: 2 });
    // A read has no effect, however often it arrives.
    for by in [ReadKind::Log, ReadKind::ReadIndex] {
        let mut driven = ready(duplicating);
        driven.read(by, Some(1));
        assert_eq!(driven.reply(3, 0, not_leader(Some(0)))[0], refused(2, Some(0)));
    }
    // An operation that waits for a session was not sent.
    let mut driven = TestClient { client: Client::scripted(3, 3, duplicating) };
    driven.put(Some(1));
    assert_eq!(driven.reply(1, 0, not_leader(Some(0)))[0], refused(1, Some(0)));
}

#[test]
fn a_server_that_refuses_to_open_a_session_refuses_the_script() {
    let mut driven = idle();
    driven.put(Some(1));
    // The number of attempts does not matter: an unused session has no effect.
    driven.fire(ClientTimer::Timeout);
    driven.reply(1, 1, Answer::Unavailable);
    driven.fire(ClientTimer::Timeout);
    assert_eq!(driven.reply(1, 0, not_leader(None))[0], refused(1, None));
    assert_eq!(driven.opened(1, 5), [], "too late");
    assert_eq!(sent(&driven.put(Some(1))).map(|(.., body)| body.clone()), Some(opening(3, 2)));
}

#[test]
fn a_script_that_runs_out_of_time_before_its_session_opens_is_refused() {
    for to in [None, Some(1)] {
        let mut driven = idle();
        driven.put(to);
        driven.fire(ClientTimer::Timeout);
        let [cancel_timeout, cancel_give_up] = over();
        assert_eq!(driven.fire(ClientTimer::GiveUp), [refused(1, None), cancel_timeout, cancel_give_up]);
        assert_eq!(driven.client.process(), 3);
        assert!(!driven.client.is_pending());
        assert_eq!(driven.fire(ClientTimer::GiveUp), []);
    }
    // A read that was sent before its session expired counts as sent.
    let mut driven = ready(OPTIONS);
    driven.read(ReadKind::Log, None);
    driven.reply(3, 0, Answer::SessionExpired);
    assert_eq!(driven.fire(ClientTimer::GiveUp)[0], Output::Unknown { process: 3, number: 2 });
}

#[test]
fn follower_and_local_reads_go_to_any_server_and_do_not_show_the_leader() {
    for by in EVERYWHERE {
        // Server 2 is known to lead, but the server to ask is drawn anyway.
        let mut driven = ready(OPTIONS);
        driven.put(Some(2));
        driven.done(3, Response::Written);
        let out = driven.read(by, None);
        assert_eq!(out[2], send(0, 4, 0, Body::Read { key: Key(1), by }));
        driven.reply(4, 0, Answer::Read { value: None, index: 1 });
        assert_eq!(to(&driven.read(by, Some(1))), Some(1));
        driven.reply(5, 0, Answer::Read { value: None, index: 1 });
        assert_eq!(to(&driven.put(None)), Some(2));
    }
}

#[test]
fn a_stop_refuses_an_unsent_script_and_a_start_continues_with_the_queue() {
    // Without a script: the session is closed.
    let mut driven = ready(OPTIONS);
    let close = send(0, 3, 0, command(5, 2, Operation::CloseSession));
    assert_eq!(driven.step(Input::Stop), [close, Output::Done]);
    assert_eq!(driven.put(None), [], "the script waits");
    assert_eq!(driven.client.queued(), 1);
    assert!(driven.client.is_done());
    assert!(!driven.client.has_more_to_do(), "the client is stopped");

    // While opening a session: the script is refused at once, and waiting scripts stay in the queue.
    assert_eq!(driven.step(Input::Start)[0], call(2));
    driven.put(Some(1));
    let [cancel_timeout, cancel_give_up] = over();
    assert_eq!(driven.step(Input::Stop), [refused(2, None), cancel_timeout, cancel_give_up, Output::Done]);
    assert_eq!(driven.client.queued(), 1);

    // After sending: the operation is finished, and no other is started.
    assert_eq!(driven.step(Input::Start)[0], call(3));
    driven.opened(5, 9);
    driven.put(None);
    assert_eq!(driven.step(Input::Stop), []);
    assert_eq!(driven.done(6, Response::Written).last(), Some(&Output::Done));
    assert_eq!(driven.outcome(), written());
    assert_eq!(driven.client.queued(), 1);

    // Started with an empty queue, the client waits for scripts.
    driven.step(Input::Start);
    driven.fire(ClientTimer::GiveUp);
    driven.step(Input::Stop);
    assert!(driven.step(Input::Start).is_empty());
    assert!(!driven.client.is_done());
    assert!(matches!(driven.put(None)[0], Output::Call { number: 5, .. }));
}

#[test]
fn clients_of_scripts_and_of_workloads_never_share_a_process() {
    let workload = Workload { clients: 3, ..Workload::default() };
    let mut drawn = Client::new(0, 3, workload.clone()).among(4);
    let mut out = Vec::new();
    let mut processes = vec![drawn.process()];
    let mut request = 0;
    drawn.step(Input::Start, &mut super::channel::SeededDraws(1), &mut out);
    while processes.len() < 3 {
        let session = SessionId(processes.len() as u64);
        let mut step = |input| drawn.step(input, &mut super::channel::SeededDraws(1), &mut out);
        step(Input::Fired(ClientTimer::Think));
        request += 1;
        let id = RequestId { request, attempt: 0 };
        step(Input::Reply { id, answer: Answer::Done(Response::Opened { session }) });
        request += 1;
        step(Input::Fired(ClientTimer::GiveUp));
        processes.push(drawn.process());
    }
    assert_eq!(processes, [0, 4, 8]);
    assert_eq!(Client::scripted(3, 3, OPTIONS).process(), 3);
}

#[test]
#[should_panic(expected = "one of 3 servers")]
fn a_script_for_a_server_that_does_not_exist_panics() {
    idle().put(Some(3));
}

#[test]
#[should_panic(expected = "a script writes to a key")]
fn a_script_that_closes_a_session_panics() {
    idle().step(Input::Do(script(Asked::Write(Operation::CloseSession), None)));
}

#[test]
#[should_panic(expected = "client 1 has a workload")]
fn a_script_for_a_client_with_a_workload_panics() {
    TestClient::new(PUTS, ReadKind::Log, 1).put(None);
}
