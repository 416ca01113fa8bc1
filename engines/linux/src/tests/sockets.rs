//! Connections between two machines.

use super::{FIRST, SECOND, World};
use crate::{Errno, SocketAnswer, SocketCall, SocketEvent};
use core::net::SocketAddrV4;
use sim_core::ProcessId;
use sim_core::tcp::{RECEIVE_BUFFER, WINDOW, address_of};

/// The numbers of the two ends of the first connection.
pub(super) const CLIENT: u64 = 1;
const SERVER: u64 = 2;

const LOCAL: SocketAddrV4 = SocketAddrV4::new(address_of(FIRST), 40_000);
const REMOTE: SocketAddrV4 = SocketAddrV4::new(address_of(SECOND), 80);

impl World {
    /// Connects the first machine to the second.
    pub(super) fn connect(&mut self) {
        self.socket(SECOND, 0, SocketCall::Listen { address: REMOTE, backlog: 1 }).unwrap();
        self.socket(FIRST, CLIENT, SocketCall::Connect { client: LOCAL, server: REMOTE }).unwrap();
        self.socket(SECOND, SERVER, SocketCall::Accept).unwrap();
    }

    fn last_event(&self, process: ProcessId) -> SocketEvent<'static> {
        self.machine(process).events.last().unwrap().1
    }
}

fn connected() -> World {
    let mut world = World::new();
    world.connect();
    world
}

#[test]
fn both_ends_learn_of_a_connection_under_their_own_numbers() {
    let world = connected();
    assert_eq!(world.machine(FIRST).events, [(CLIENT, SocketEvent::Connected)]);
    assert_eq!(
        world.machine(SECOND).events,
        [(SERVER, SocketEvent::Incoming { local: REMOTE, remote: LOCAL })]
    );
    assert_eq!(world.machine(FIRST).sockets.peer(CLIENT), Some(SECOND));
}

#[test]
fn bytes_arrive_in_order_and_an_end_that_is_shut_down_still_receives() {
    let mut world = connected();
    assert_eq!(world.socket(FIRST, CLIENT, SocketCall::Send(b"pi")), Ok(SocketAnswer::Sent(2)));
    world.socket(FIRST, CLIENT, SocketCall::Send(b"ng")).unwrap();
    world.socket(FIRST, CLIENT, SocketCall::ShutDown).unwrap();
    assert_eq!(world.machine(SECOND).received, b"ping");
    assert_eq!(world.last_event(SECOND), SocketEvent::Ended);

    world.socket(SECOND, SERVER, SocketCall::Send(b"pong")).unwrap();
    assert_eq!(world.machine(FIRST).received, b"pong");
}

#[test]
fn a_full_window_takes_no_bytes_until_the_other_end_consumes_them() {
    static TOO_MANY: [u8; WINDOW + 1] = [0; WINDOW + 1];

    let mut world = connected();
    assert_eq!(world.socket(FIRST, CLIENT, SocketCall::Send(&TOO_MANY)), Ok(SocketAnswer::Sent(WINDOW)));
    assert_eq!(world.socket(FIRST, CLIENT, SocketCall::Send(b"x")), Ok(SocketAnswer::Sent(0)));
    world.socket(SECOND, SERVER, SocketCall::Consume(RECEIVE_BUFFER)).unwrap();
    assert_eq!(world.last_event(FIRST), SocketEvent::WindowUpdate(RECEIVE_BUFFER));
}

#[test]
fn a_connection_needs_a_machine_and_a_listener() {
    let mut world = World::new();
    let nowhere = SocketAddrV4::new(address_of(ProcessId(9)), 80);
    let connect = |server| SocketCall::Connect { client: LOCAL, server };
    assert_eq!(world.socket(FIRST, CLIENT, connect(nowhere)), Err(Errno::HostUnreachable));

    assert_eq!(world.socket(FIRST, CLIENT, connect(REMOTE)), Ok(SocketAnswer::Done));
    assert_eq!(world.last_event(FIRST), SocketEvent::Failed(Errno::ConnectionRefused));
}

#[test]
fn an_abort_resets_the_other_end_and_frees_the_number() {
    let mut world = connected();
    world.socket(FIRST, CLIENT, SocketCall::Disconnect { is_abort: true }).unwrap();
    assert_eq!(world.last_event(SECOND), SocketEvent::Failed(Errno::ConnectionReset));
    assert_eq!(world.socket(FIRST, CLIENT, SocketCall::Send(b"x")), Err(Errno::BadDescriptor));
}
