//! TCP, one behaviour at a time. `tcp_model.rs` mixes all faults.

use crate::common::{at, inject, ms, steady};
use core::net::{Ipv4Addr, SocketAddrV4};
use sim_core::tcp::{Event, Header, KeepAlive, RECEIVE_BUFFER, SocketId, WINDOW, address_of};
use sim_core::{DiskView, Effects, Fault, InFlight, Label, Process, ProcessId, Settings, Simulation, Span};

pub(crate) const LISTENER: SocketAddrV4 = SocketAddrV4::new(Ipv4Addr::UNSPECIFIED, 80);
pub(crate) const KEEP_ALIVE: KeepAlive = KeepAlive { idle: ms(5_000), interval: ms(1_000), probes: 3 };

const CLIENT: ProcessId = ProcessId(0);
const SERVER: ProcessId = ProcessId(1);

/// Does what it is asked to with its latest socket, and lists its events.
#[derive(Clone, Debug, Default)]
struct Puppet {
    socket: Option<SocketId>,
    events: Vec<String>,
}

#[derive(Clone, Copy, Debug)]
enum Call {
    Connect,
    ConnectFrom(u16),
    ShutDown,
    Accept,
    Write(usize),
    Consume(usize),
    Close,
    Abort,
    Undelivered,
    KeepAlive,
    UserTimeout(Span),
}

impl Process for Puppet {
    type Config = ();
    type Message = Header;
    type Facts = ();
    type Note = ();
    type Request = Call;

    const KINDS: &'static [&'static str] = &["Segment"];

    fn label(header: &Header) -> Label {
        Label { kind: 0, epoch: header.epoch, bytes: header.bytes }
    }

    fn facts(_: &Header) {}

    fn segment(header: Header, _: Option<&Header>) -> Header {
        header
    }

    fn is_segment(_: &Header) -> bool {
        true
    }

    fn boot(_: ProcessId, _: u32, (): &(), _: &DiskView<'_>, fx: &mut Effects<'_, Self>) -> Self {
        fx.listen(LISTENER, 1);
        Self::default()
    }

    fn on_message(&mut self, _: ProcessId, _: Header, _: &mut Effects<'_, Self>) {}

    fn on_socket(&mut self, socket: SocketId, event: Event<Header>, fx: &mut Effects<'_, Self>) {
        self.socket = Some(socket);
        let what = match event {
            Event::Incoming { .. } => "Incoming".to_string(),
            Event::Data { bytes, .. } => format!("{} bytes", bytes.len()),
            other => format!("{other:?}"),
        };
        self.events.push(format!("{what} at {}", fx.now().nanos() / 1_000_000));
    }

    fn on_request(&mut self, call: Call, fx: &mut Effects<'_, Self>) {
        let socket = || self.socket.expect("the test has connected");
        match call {
            Call::Connect => self.socket = fx.connect(LISTENER, SocketAddrV4::new(address_of(SERVER), 80)),
            Call::ConnectFrom(port) => {
                let client = SocketAddrV4::new(address_of(CLIENT), port);
                self.socket = fx.connect(client, SocketAddrV4::new(address_of(SERVER), 80));
            }
            Call::ShutDown => fx.shut_down(socket()),
            Call::Accept => fx.accept(socket()),
            Call::Write(length) => {
                let written = fx.write(socket(), &vec![0; length], None);
                self.events.extend((written < length).then(|| format!("wrote {written}")));
            }
            Call::Consume(count) => fx.consume(socket(), count),
            Call::Close => fx.close(socket()),
            Call::Abort => fx.abort(socket()),
            Call::Undelivered => self.events.push(format!("{:?}", fx.undelivered(socket()))),
            Call::KeepAlive => fx.set_keep_alive(socket(), Some(KEEP_ALIVE)),
            Call::UserTimeout(span) => fx.set_patience(socket(), Some(span)),
        }
    }
}

type Sim = Simulation<Puppet>;

/// Returns a client and a server that are connected, at 100 ms.
fn connected_with(settings: &Settings, seed: u64) -> Sim {
    let mut sim = Sim::new(settings, vec![(); 2], seed, ());
    sim.boot_all();
    sim.request(CLIENT, Call::Connect);
    wait(&mut sim, 100);
    sim.request(SERVER, Call::Accept);
    sim
}

fn connected() -> Sim {
    connected_with(&steady(1), 1)
}

fn wait(sim: &mut Sim, millis: u64) {
    sim.run_until(sim.now().after(ms(millis)));
}

/// Waits for an hour, and returns the events of a process after its first connection.
fn events(sim: &mut Sim, process: ProcessId) -> Vec<String> {
    wait(sim, 3_600_000);
    sim.process(process).expect("it is up").events[1..].to_vec()
}

/// Returns the number of bytes among events, and the other events without their times.
fn summary(events: &[String]) -> (usize, Vec<&str>) {
    let mut bytes = 0;
    let mut others = Vec::new();
    for event in events {
        match event.split_once(" bytes") {
            Some((count, _)) => bytes += count.parse::<usize>().expect("it is a number"),
            None => others.push(event.split(" at ").next().expect("a text has a first part")),
        }
    }
    (bytes, others)
}

fn cut(sim: &mut Sim) {
    inject(sim, Fault::Isolate { process: SERVER, in_flight: InFlight::Drop });
}

#[test]
fn a_request_and_its_reply_take_two_events() {
    let mut sim = connected();
    wait(&mut sim, 1_000);
    let before = sim.stats().events;
    sim.request(CLIENT, Call::Write(100));
    sim.request(SERVER, Call::Write(10));
    assert_eq!(events(&mut sim, CLIENT), ["10 bytes at 1101"]);
    assert_eq!(sim.stats().events - before, 2);
}

#[test]
fn bytes_follow_a_long_cut_with_the_next_retransmission_and_without_records_in_between() {
    let mut sim = connected();
    cut(&mut sim);
    sim.request(CLIENT, Call::Write(1));
    let records = sim.records();
    wait(&mut sim, 60_000);
    assert_eq!(sim.records(), records);

    inject(&mut sim, Fault::Heal);
    sim.request(CLIENT, Call::Write(2));
    sim.request(CLIENT, Call::Close);
    // The ninth attempt comes after 200 ms * (2^9 - 1).
    assert_eq!(events(&mut sim, SERVER), ["1 bytes at 102301", "2 bytes at 102301", "Ended at 102301"]);
}

#[test]
fn retransmissions_back_off_up_to_two_minutes_and_begin_again_after_a_success() {
    let mut sim = connected();
    for (outage, delay) in [(100, 200), (700, 1_400), (500_000, 564_600), (100, 200)] {
        cut(&mut sim);
        let start = sim.now().nanos() / 1_000_000;
        sim.request(CLIENT, Call::Write(1));
        wait(&mut sim, outage);

        inject(&mut sim, Fault::Heal);
        assert_eq!(sim.has_backed_off(CLIENT, SERVER), outage > 200);
        assert_eq!(sim.socket_recovery(), ms(200.max(delay - outage)));
        assert_eq!(events(&mut sim, SERVER).pop(), Some(format!("1 bytes at {}", start + delay + 1)));
        assert!(!sim.has_backed_off(CLIENT, SERVER));
    }
}

#[test]
fn a_reset_discards_the_send_queue_and_a_close_sends_it() {
    for (ending, has_unread, expected) in [
        (Call::Close, false, (WINDOW, "Ended")),
        (Call::ShutDown, true, (WINDOW, "Ended")),
        (Call::Close, true, (RECEIVE_BUFFER, "Failed(Reset)")),
        (Call::Abort, false, (RECEIVE_BUFFER, "Failed(Reset)")),
    ] {
        let mut sim = connected();
        sim.request(CLIENT, Call::Write(has_unread.into()));
        sim.request(SERVER, Call::Write(WINDOW));
        wait(&mut sim, 100);

        sim.request(SERVER, ending);
        wait(&mut sim, 5_000);
        sim.request(CLIENT, Call::Consume(WINDOW));
        assert_eq!(summary(&events(&mut sim, CLIENT)), (expected.0, vec![expected.1]), "{ending:?}");
    }
}

#[test]
fn the_machine_of_a_killed_process_sends_its_queue() {
    let mut sim = connected();
    sim.request(SERVER, Call::Write(WINDOW));
    inject(&mut sim, Fault::Kill { process: SERVER });
    wait(&mut sim, 100);
    assert!(sim.has_outstanding_segments(SERVER));

    sim.request(CLIENT, Call::Consume(WINDOW));
    assert_eq!(summary(&events(&mut sim, CLIENT)), (WINDOW, vec!["Ended"]));
    assert!(!sim.has_outstanding_segments(SERVER));
}

#[test]
fn a_closed_socket_gives_up_its_queue_if_the_other_end_does_not_read() {
    let mut sim = connected();
    sim.request(SERVER, Call::Write(WINDOW));
    sim.request(SERVER, Call::Close);
    wait(&mut sim, 301_000);
    assert!(!sim.has_outstanding_segments(SERVER));

    sim.request(CLIENT, Call::Consume(WINDOW));
    assert_eq!(summary(&events(&mut sim, CLIENT)), (RECEIVE_BUFFER, vec!["Failed(Reset)"]));
}

#[test]
fn a_reset_cuts_off_a_drawn_part_of_a_burst_but_never_its_first_ten_packets() {
    let arrived = |seed, length| {
        let mut sim = connected_with(&steady(1), seed);
        sim.request(SERVER, Call::Write(length));
        sim.request(SERVER, Call::Abort);
        let events = events(&mut sim, CLIENT);
        let (bytes, others) = summary(&events);
        assert_eq!(others, ["Failed(Reset)"]);
        assert!(
            events.iter().all(|event| event.ends_with(" at 101")),
            "the reset waits for a gap: {events:?}"
        );
        bytes
    };

    let lengths = Vec::from_iter((0..40).map(|seed| arrived(seed, 100_000)));
    assert!(lengths.iter().all(|length| (14_480..=100_000).contains(length)), "{lengths:?}");
    assert!(lengths.iter().any(|length| *length < 30_000) && lengths.iter().any(|length| *length > 85_000));
    assert_eq!(arrived(0, 100_000), lengths[0]);
    assert!((0..10).all(|seed| arrived(seed, 14_480) == 14_480));
}

#[test]
fn a_socket_counts_the_bytes_that_have_not_arrived() {
    let mut sim = connected();
    cut(&mut sim);
    sim.request(CLIENT, Call::Write(RECEIVE_BUFFER + 7));
    sim.request(CLIENT, Call::Undelivered);

    inject(&mut sim, Fault::Heal);
    wait(&mut sim, 1_000);
    sim.request(CLIENT, Call::Undelivered);

    sim.request(SERVER, Call::Consume(WINDOW));
    wait(&mut sim, 1_000);
    sim.request(CLIENT, Call::Undelivered);
    let expected = [
        "Undelivered { queued: 7, sent: 131072 }",
        "Undelivered { queued: 7, sent: 0 }",
        "Room(131072) at 1101",
        "Undelivered { queued: 0, sent: 0 }",
    ];
    assert_eq!(events(&mut sim, CLIENT), expected);
}

#[test]
fn a_writer_waits_for_its_reader() {
    let mut sim = connected();
    sim.request(CLIENT, Call::Write(WINDOW + 1));
    wait(&mut sim, 100);
    sim.request(CLIENT, Call::Write(1));
    sim.request(SERVER, Call::Consume(100_000));
    assert_eq!(events(&mut sim, CLIENT), ["wrote 262144", "wrote 0", "Room(100000) at 201"]);
    assert!(events(&mut sim, SERVER).len() > 4, "a large write arrives in parts");
}

#[test]
fn a_paused_server_answers_until_its_backlog_is_full() {
    let mut sim = connected();
    inject(&mut sim, Fault::Pause { process: SERVER });
    sim.request(CLIENT, Call::Connect);
    sim.request(CLIENT, Call::Connect);
    wait(&mut sim, 900);

    inject(&mut sim, Fault::Resume { process: SERVER });
    wait(&mut sim, 0);
    sim.request(SERVER, Call::Accept);
    assert_eq!(events(&mut sim, CLIENT), ["Connected at 102", "Connected at 1505"]);
    assert_eq!(events(&mut sim, SERVER), ["Incoming at 1000", "Incoming at 1504"]);
}

#[test]
fn the_machine_of_a_killed_process_sends_its_bytes_and_refuses_until_it_crashes() {
    let mut sim = connected();
    cut(&mut sim);
    sim.request(SERVER, Call::Write(3));
    inject(&mut sim, Fault::Kill { process: SERVER });
    inject(&mut sim, Fault::Heal);
    sim.request(CLIENT, Call::Connect);
    wait(&mut sim, 900);

    inject(&mut sim, Fault::Crash { process: SERVER });
    sim.request(CLIENT, Call::Connect);
    let expected = ["Failed(Refused) at 102", "3 bytes at 301", "Ended at 301", "Failed(TimedOut) at 128001"];
    assert_eq!(events(&mut sim, CLIENT), expected);
}

#[test]
fn a_kill_with_unread_bytes_resets() {
    let mut sim = connected();
    sim.request(CLIENT, Call::Write(3));
    wait(&mut sim, 100);
    inject(&mut sim, Fault::Kill { process: SERVER });
    assert_eq!(events(&mut sim, CLIENT), ["Failed(Reset) at 201"]);
}

#[test]
fn a_reset_does_not_wait_for_bytes_that_are_lost_for_good() {
    let mut sim = connected();
    sim.request(CLIENT, Call::Write(3));
    wait(&mut sim, 100);
    cut(&mut sim);
    sim.request(SERVER, Call::Write(1));

    inject(&mut sim, Fault::Heal);
    sim.request(SERVER, Call::Close);
    assert_eq!(events(&mut sim, CLIENT), ["Failed(Reset) at 1202"]);
}

#[test]
fn a_half_open_connection_is_found_only_by_a_write_or_a_probe() {
    for (calls, restarts, expected) in [
        (&[][..], true, None),
        (&[Call::Write(1)], true, Some("Failed(Reset) at 1503")),
        (&[Call::KeepAlive], true, Some("Failed(Reset) at 5003")),
        (&[Call::KeepAlive], false, Some("Failed(TimedOut) at 8002")),
        (&[Call::UserTimeout(ms(6_000)), Call::KeepAlive], false, Some("Failed(TimedOut) at 6002")),
        (&[Call::Write(1)], false, Some("Failed(TimedOut) at 925101")),
        (&[Call::UserTimeout(ms(2_000)), Call::Write(1)], false, Some("Failed(TimedOut) at 2101")),
    ] {
        let mut sim = connected();
        inject(&mut sim, Fault::Crash { process: SERVER });
        for call in calls {
            sim.request(CLIENT, *call);
        }

        wait(&mut sim, 900);
        if restarts {
            inject(&mut sim, Fault::Restart { process: SERVER });
        }
        assert_eq!(events(&mut sim, CLIENT), Vec::from_iter(expected), "{calls:?}");
    }
}

#[test]
fn a_full_window_ends_a_connection_only_with_a_user_timeout() {
    let user_timeout = Call::UserTimeout(ms(2_000));
    let fill = Call::Write(WINDOW);
    for (calls, is_paused, expected) in [
        (&[fill][..], false, None),
        (&[user_timeout, Call::Write(1)], true, None),
        (&[user_timeout, fill], false, Some("Failed(TimedOut) at 2101")),
        (&[user_timeout, fill], true, Some("Failed(TimedOut) at 2100")),
        (&[fill, user_timeout], true, Some("Failed(TimedOut) at 2100")),
        (&[user_timeout, fill, Call::ShutDown], false, Some("Failed(TimedOut) at 2101")),
    ] {
        let mut sim = connected();
        if is_paused {
            inject(&mut sim, Fault::Pause { process: SERVER });
        }
        for call in calls {
            sim.request(CLIENT, *call);
        }
        assert_eq!(events(&mut sim, CLIENT), Vec::from_iter(expected), "{calls:?}");
    }
}

#[test]
fn a_reader_that_makes_room_in_time_keeps_its_connection() {
    for (has_ended, is_paused) in [(false, false), (true, false), (false, true)] {
        let mut sim = connected();
        sim.request(CLIENT, Call::UserTimeout(ms(2_000)));
        sim.request(CLIENT, Call::Write(WINDOW));
        if has_ended {
            sim.request(CLIENT, Call::ShutDown);
        }
        if is_paused {
            inject(&mut sim, Fault::Pause { process: CLIENT });
        }

        wait(&mut sim, 1_900);
        sim.request(SERVER, Call::Consume(WINDOW));
        wait(&mut sim, 5_000);
        inject(&mut sim, Fault::Resume { process: CLIENT });
        let events = events(&mut sim, CLIENT);
        assert!(events.iter().all(|event| event.starts_with("Room")), "{has_ended} {is_paused}: {events:?}");
    }
}

#[test]
fn a_new_connection_resets_a_forgotten_one_with_the_same_addresses() {
    for (port, expected) in [(7, &["Failed(Reset) at 201", "Incoming at 201"][..]), (8, &["Incoming at 201"])]
    {
        let mut sim = connected();
        sim.request(CLIENT, Call::ConnectFrom(7));
        wait(&mut sim, 100);
        sim.request(SERVER, Call::Accept);

        inject(&mut sim, Fault::Crash { process: CLIENT });
        inject(&mut sim, Fault::Restart { process: CLIENT });
        sim.request(CLIENT, Call::ConnectFrom(port));
        assert_eq!(events(&mut sim, SERVER)[1..], *expected);
    }
}

#[test]
fn a_new_connection_waits_for_the_last_bytes_of_one_with_the_same_addresses() {
    let mut sim = connected();
    sim.request(CLIENT, Call::ConnectFrom(7));
    wait(&mut sim, 100);
    sim.request(SERVER, Call::Accept);
    cut(&mut sim);
    sim.request(CLIENT, Call::Write(3));

    inject(&mut sim, Fault::Kill { process: CLIENT });
    inject(&mut sim, Fault::Restart { process: CLIENT });
    inject(&mut sim, Fault::Heal);
    sim.request(CLIENT, Call::ConnectFrom(7));
    let events = events(&mut sim, SERVER);
    let position = |text| events.iter().rposition(|event| event.starts_with(text)).expect(text);
    assert!(
        position("3 bytes") < position("Failed(Reset)") && position("Failed(Reset)") < position("Incoming")
    );
}

#[test]
fn the_time_for_recovery_covers_the_probe_of_a_half_open_connection() {
    assert_eq!(Sim::new(&steady(1), vec![(); 2], 1, ()).socket_recovery(), Span::ZERO);
    let mut sim = connected();
    sim.request(CLIENT, Call::KeepAlive);
    assert!(events(&mut sim, CLIENT).is_empty());
    assert_eq!(sim.socket_recovery(), ms(200));
    assert!(!sim.has_half_open_connection(CLIENT));

    inject(&mut sim, Fault::Crash { process: SERVER });
    assert_eq!(sim.socket_recovery(), ms(5_102));
    assert!(sim.has_half_open_connection(CLIENT));
}

#[test]
fn the_last_retransmission_is_known_from_the_end_of_a_cut_on() {
    let mut sim = connected();
    cut(&mut sim);
    sim.request(CLIENT, Call::Write(1));
    wait(&mut sim, 500);
    assert_eq!(sim.last_retransmission_to(SERVER), None);

    inject(&mut sim, Fault::Heal);
    for _ in 0..2 {
        assert_eq!(sim.last_retransmission_to(SERVER), Some(at(700)));
        assert_eq!(sim.last_retransmission_to(CLIENT), None);
        wait(&mut sim, 1_000);
    }
}

#[test]
fn traffic_on_one_connection_leaves_the_draws_of_another_alone() {
    let run = |earlier_writes: usize| {
        let mut sim = connected_with(&Settings::default(), 1);
        for _ in 0..earlier_writes {
            sim.request(CLIENT, Call::Write(1));
        }
        wait(&mut sim, 100);

        sim.request(CLIENT, Call::Connect);
        wait(&mut sim, 100);
        sim.request(CLIENT, Call::Write(WINDOW));
        events(&mut sim, SERVER).split_off(earlier_writes)
    };
    assert_eq!(run(0), run(7));
}
