//! Random uses of TCP under all faults, against a model in which a connection is two queues of bytes.

use crate::common::{inject, ms};
use crate::tcp::{KEEP_ALIVE, LISTENER};
use core::net::SocketAddrV4;
use sim_core::tcp::{Event, Header, KeepAlive, SocketId, WINDOW, address_of};
use sim_core::{
    Bandwidth, DiskView, Effects, Fault, InFlight, Label, LinkQuality, Process, ProcessId, RandomStream,
    Ratio, Record, Settings, Simulation, Stamp, Step,
};
use std::collections::{BTreeMap, BTreeSet};

const PROCESSES: u16 = 3;

/// The bytes from one socket to its other end.
#[derive(Clone, Debug, Default)]
struct Direction {
    written: Vec<u8>,
    arrived: usize,
    consumed: usize,
    is_shut: bool,
    has_ended: bool,
    /// Whether the socket is closed, so that the other end may fail.
    is_closed: bool,
}

#[derive(Clone, Debug, Default)]
struct Model {
    directions: BTreeMap<SocketId, Direction>,
    /// The processes that were ever down.
    stopped: BTreeSet<ProcessId>,
}

fn direction<'a>(from: SocketId, fx: &'a mut Effects<'_, User>) -> &'a mut Direction {
    fx.notebook::<Model>().directions.entry(from).or_default()
}

#[derive(Clone, Debug, Default)]
struct User {
    sockets: BTreeSet<SocketId>,
}

#[derive(Clone, Debug)]
enum Order {
    Random(u64),
    ConsumeAll,
    CloseAll,
}

impl User {
    fn add(&mut self, socket: SocketId, fx: &mut Effects<'_, Self>) {
        assert!(self.sockets.insert(socket));
        direction(socket, fx);
        fx.set_keep_alive(socket, Some(KeepAlive { probes: 100, ..KEEP_ALIVE }));
    }

    fn remove(&mut self, socket: SocketId, fx: &mut Effects<'_, Self>) {
        self.sockets.remove(&socket);
        direction(socket, fx).is_closed = true;
    }

    fn act(&mut self, stream: &mut RandomStream, fx: &mut Effects<'_, Self>) {
        if self.sockets.is_empty() || stream.one_in(12) {
            let server = SocketAddrV4::new(address_of(any_process(stream)), LISTENER.port());
            let socket = fx.connect(LISTENER, server).expect("the machine exists");
            return self.add(socket, fx);
        }

        let socket = **stream.pick(&Vec::from_iter(&self.sockets));
        match stream.below(30) {
            0 => {
                fx.abort(socket);
                self.remove(socket, fx);
            }
            1 | 2 => {
                fx.close(socket);
                self.remove(socket, fx);
            }
            3 if !direction(socket, fx).written.is_empty() => {
                fx.shut_down(socket);
                direction(socket, fx).is_shut = true;
            }
            3..15 => {
                let incoming = direction(socket.other_end(), fx);
                let count = (incoming.arrived - incoming.consumed).min(stream.index(WINDOW));
                incoming.consumed += count;
                fx.consume(socket, count);
            }
            _ => {
                let bytes = stream.bits().to_le_bytes()[..7].repeat(*stream.pick(&[1, 9, 500, 20_000]));
                let count = fx.write(socket, &bytes, None);
                let outgoing = direction(socket, fx);
                outgoing.written.extend_from_slice(&bytes[..count]);
                assert!(outgoing.written.len() - outgoing.consumed <= WINDOW);
            }
        }
    }
}

impl Process for User {
    type Config = ();
    type Message = Header;
    type Facts = ();
    type Note = ();
    type Request = Order;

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
        fx.listen(LISTENER, 2);
        Self::default()
    }

    fn on_message(&mut self, _: ProcessId, _: Header, _: &mut Effects<'_, Self>) {
        panic!("a segment has reached the process as a message");
    }

    fn on_socket(&mut self, socket: SocketId, event: Event<Header>, fx: &mut Effects<'_, Self>) {
        assert_ne!(self.sockets.contains(&socket), matches!(event, Event::Incoming { .. }));
        let stopped = &fx.notebook::<Model>().stopped;
        let was_down = stopped.contains(&socket.peer());
        let may_have_refused = stopped.contains(&socket.other_end().peer());
        let incoming = direction(socket.other_end(), fx);

        match event {
            Event::Incoming { .. } => {
                fx.accept(socket);
                self.add(socket, fx);
            }
            Event::Connected | Event::Room(_) => {}
            Event::Data { bytes, .. } => {
                assert!(!incoming.has_ended && incoming.written[incoming.arrived..].starts_with(&bytes));
                incoming.arrived += bytes.len();
            }
            Event::Ended => {
                assert!(!incoming.has_ended && (incoming.is_shut || incoming.is_closed || was_down));
                assert_eq!(incoming.arrived, incoming.written.len());
                incoming.has_ended = true;
            }
            Event::Failed(failure) => {
                assert!(incoming.is_closed || was_down || may_have_refused, "{failure:?} without a cause");
                self.remove(socket, fx);
            }
        }
    }

    fn on_request(&mut self, order: Order, fx: &mut Effects<'_, Self>) {
        match order {
            Order::Random(seed) => self.act(&mut RandomStream::new(seed, "user", 0), fx),
            Order::ConsumeAll => {
                for socket in &self.sockets {
                    let incoming = direction(socket.other_end(), fx);
                    let count = incoming.arrived - incoming.consumed;
                    incoming.consumed += count;
                    fx.consume(*socket, count);
                }
            }
            Order::CloseAll => {
                for socket in self.sockets.clone() {
                    fx.close(socket);
                    self.remove(socket, fx);
                }
            }
        }
    }
}

type Sim = Simulation<User, Vec<(Stamp, Record<(), ()>)>>;

fn any_process(stream: &mut RandomStream) -> ProcessId {
    *stream.pick(&Vec::from_iter(ProcessId::all(PROCESSES)))
}

fn any_fault(stream: &mut RandomStream, may_stop: bool) -> Fault {
    let mut processes = [0, 1, 2].map(ProcessId);
    stream.shuffle(&mut processes);
    let [from, to, process] = processes;
    let in_flight = *stream.pick(&[InFlight::Drop, InFlight::Keep]);
    let often = Ratio::from_percent(20);
    let quality = LinkQuality {
        loss: often,
        corrupt: often,
        duplicate: often,
        reorder: often,
        reorder_by: ms(500),
        fifo: stream.coin(),
        bandwidth: *stream.pick(&[Bandwidth::UNLIMITED, Bandwidth::per_second(1 << 20)]),
        ..LinkQuality::default()
    };

    match stream.below(26) {
        0 => Fault::Cut { from, to, in_flight },
        1 => Fault::Isolate { process, in_flight },
        2 => Fault::Hold { from, to, capture: true },
        3 => Fault::DeliverAll { from: None, to: None, kind: None },
        4 => Fault::DropPending { from: None, to: None, kind: None },
        5 => Fault::DuplicatePending { from: None, to: None, kind: None },
        6 => Fault::Shuffle { from: None, to: None, kind: None },
        7 => Fault::DropAfter { process, count: 2 },
        8 => Fault::Clog { from, to, span: ms(300) },
        9 => Fault::SetQuality { from, to, quality },
        10 => Fault::Redirect { from, to, kinds: 1, receiver: process },
        11 => Fault::Pause { process },
        12 if may_stop => Fault::Crash { process },
        13 if may_stop => Fault::Kill { process },
        12..19 => Fault::Restart { process },
        19..23 => Fault::Resume { process },
        _ => Fault::Heal,
    }
}

fn disturb(sim: &mut Sim, seed: u64, round: u64) {
    let mut stream = RandomStream::new(seed, "tcp", round);
    for _ in 0..150 {
        sim.request(any_process(&mut stream), Order::Random(stream.bits()));
        if stream.one_in(4) {
            let fault = any_fault(&mut stream, seed & 1 == 0);
            if let Fault::Crash { process } | Fault::Kill { process } = fault {
                sim.notebook_mut::<Model>().stopped.insert(process);
            }
            inject(sim, fault);
        }
        sim.run_until(sim.now().after(ms(*stream.pick(&[0, 1, 5, 60]))));
    }
}

fn disturbed(seed: u64) -> Sim {
    let mut sim = Sim::new(&Settings::default(), vec![(); PROCESSES.into()], seed, Vec::new());
    sim.boot_all();
    disturb(&mut sim, seed, 0);
    sim
}

fn heal(sim: &mut Sim) {
    for process in ProcessId::all(PROCESSES) {
        for to in ProcessId::all(PROCESSES).filter(|to| *to != process) {
            inject(sim, Fault::SetQuality { from: process, to, quality: LinkQuality::default() });
        }
        inject(sim, Fault::Restart { process });
        inject(sim, Fault::Resume { process });
    }
    inject(sim, Fault::Heal);
}

/// Checks that each open socket has an open other end, and has all of its bytes. Returns their number.
fn check_open_sockets(sim: &Sim, seed: u64) -> usize {
    let users = ProcessId::all(PROCESSES).filter_map(|process| sim.process(process));
    let open: BTreeSet<SocketId> = users.flat_map(|user| user.sockets.clone()).collect();
    for socket in &open {
        let outgoing = &sim.notebook::<Model>().expect("there were sockets").directions[socket];
        assert!(open.contains(&socket.other_end()), "seed {seed}: {socket:?} stays half-open");
        assert_eq!(outgoing.arrived, outgoing.written.len(), "{seed}");
        assert_eq!(outgoing.has_ended, outgoing.is_shut, "{seed}");
    }
    open.len()
}

#[test]
#[ignore = "slow"]
fn bytes_arrive_once_and_in_order_and_nothing_remains_after_the_last_close() {
    let mut survivors = 0;
    for seed in 0..300 {
        let mut sim = disturbed(seed);
        disturb(&mut sim, seed, 1);
        heal(&mut sim);
        sim.run_until(sim.now().after(sim.socket_recovery()).after(ms(10_000)));
        // The send queues hold half a window, and a reader announces room in quarters of it.
        for _ in 0..2 {
            for process in ProcessId::all(PROCESSES) {
                sim.request(process, Order::ConsumeAll);
            }
            sim.run_until(sim.now().after(ms(10_000)));
        }
        survivors += check_open_sockets(&sim, seed);

        for process in ProcessId::all(PROCESSES) {
            sim.request(process, Order::CloseAll);
        }
        sim.run_until(sim.now().after(ms(10_000)));
        let panic = sim.observer().iter().find(|(_, record)| matches!(record, Record::Panicked { .. }));
        assert!(panic.is_none(), "seed {seed}: {panic:?}");
        assert_eq!(sim.socket_recovery(), ms(0), "seed {seed}");
        // The alarm of a socket that is gone stays in the queue until its time.
        sim.run_until(sim.now().after(ms(300_000)));
        assert_eq!(sim.step(), Step::Idle, "seed {seed}");

        let count =
            |is_it: fn(&Record<(), ()>) -> bool| sim.observer().iter().filter(|it| is_it(&it.1)).count();
        let begun = count(|record| matches!(record, Record::Sent { .. } | Record::Duplicated { .. }));
        let ended = count(|record| matches!(record, Record::Delivered { .. } | Record::Dropped { .. }));
        assert_eq!(begun, ended, "seed {seed}");
    }
    assert!(survivors > 1_000, "only {survivors} sockets were checked");
}

#[test]
fn a_second_run_and_a_clone_have_the_same_digest() {
    for seed in 0..10 {
        let first = disturbed(seed);
        let digests = [first.clone(), first, disturbed(seed)].map(|mut sim| {
            disturb(&mut sim, seed, 1);
            sim.digest()
        });
        assert_eq!(digests, [digests[0]; 3]);
    }
}
