//! The calls that a program makes for its sockets, and their events. `go/internal/linux/socket_protocol.go`
//! is the other end.
//!
//! Each has a kind, the program's number for the socket, three more numbers, and bytes.

use super::ToProgram;
use crate::host::value::Value;
use core::net::{Ipv4Addr, SocketAddrV4};
use seaworthy_linux::{SocketCall, SocketEvent};
use sim_core::Span;
use sim_core::tcp::{KeepAlive, WINDOW};

/// The bits of an address that hold its port. The IP address is above them.
const PORT_BITS: u32 = 16;

/// The kind of event that announces a reported request.
const REQUEST: u64 = 6;

/// What a program says about a socket. It gets no answer.
#[derive(Clone, Copy, Debug)]
pub(crate) enum SocketFrame<'a> {
    Call(SocketCall<'a>),
    /// The next write begins this request.
    Request {
        id: u64,
        method: u64,
        arguments: &'a [u8],
    },
    /// The next write begins this reply. An error has no bytes.
    Reply {
        id: u64,
        reply: &'a [u8],
    },
}

impl<'a> SocketFrame<'a> {
    /// Reads a frame, with the number of its socket.
    pub(super) fn read(fields: &'a [Value<'a>]) -> Option<(u64, Self)> {
        let [kind, socket, first, second, third, bytes] = fields else { return None };
        let frame = match kind.number() {
            10 => Self::Request { id: first.number(), method: second.number(), arguments: bytes.bytes() },
            11 => Self::Reply { id: first.number(), reply: bytes.bytes() },
            kind => Self::Call(read_call(kind, [first, second, third], bytes.bytes())?),
        };
        Some((socket.number(), frame))
    }
}

fn read_call<'a>(kind: u64, numbers: [&Value<'_>; 3], bytes: &'a [u8]) -> Option<SocketCall<'a>> {
    let [first, second, third] = numbers;
    let small = |value: &Value<'_>| u32::try_from(value.number()).ok();

    Some(match kind {
        0 => SocketCall::Listen { address: address_in(first)?, backlog: small(second)? as usize },
        1 => SocketCall::StopListening(address_in(first)?),
        2 => SocketCall::Accept,
        3 => SocketCall::Connect { client: address_in(first)?, server: address_in(second)? },
        4 => SocketCall::Send(bytes),
        5 => SocketCall::Consume(small(first)? as usize),
        6 => SocketCall::ShutDown,
        7 => SocketCall::Disconnect { is_abort: first.is_true() },
        8 if first.number() == 0 => SocketCall::KeepAlive(None),
        8 => SocketCall::KeepAlive(Some(KeepAlive {
            idle: Span::from_secs(small(first)?.into()),
            interval: Span::from_secs(small(second)?.into()),
            probes: small(third)?,
        })),
        9 if first.number() == 0 => SocketCall::Patience(None),
        9 => SocketCall::Patience(Some(Span::from_millis(small(first)?.into()))),
        _ => return None,
    })
}

/// Writes the frame for an event of a socket.
pub(crate) fn write_socket_event(socket: u64, event: SocketEvent<'_>, out: &mut Vec<u8>) {
    let (kind, numbers) = match event {
        SocketEvent::Incoming { local, remote } => (0, [number_of(local), number_of(remote), WINDOW as u64]),
        SocketEvent::Connected => (1, [WINDOW as u64, 0, 0]),
        SocketEvent::Data(_) => (2, [0; 3]),
        SocketEvent::WindowUpdate(bytes) => (3, [bytes as u64, 0, 0]),
        SocketEvent::Ended => (4, [0; 3]),
        SocketEvent::Failed(errno) => (5, [errno.number(), 0, 0]),
    };
    let bytes = if let SocketEvent::Data(bytes) = event { bytes.into() } else { Value::Nil };
    write(kind, socket, numbers, bytes, out);
}

/// Writes the frame which says that the next bytes of a socket begin this request.
pub(crate) fn write_reported_request(socket: u64, id: u64, method: usize, out: &mut Vec<u8>) {
    write(REQUEST, socket, [id, method as u64, 0], Value::Nil, out);
}

fn write(kind: u64, socket: u64, numbers: [u64; 3], bytes: Value<'_>, out: &mut Vec<u8>) {
    ToProgram::Socket.write(out, [kind, socket].into_iter().chain(numbers).map(Value::from).chain([bytes]));
}

fn number_of(address: SocketAddrV4) -> u64 {
    u64::from(address.ip().to_bits()) << PORT_BITS | u64::from(address.port())
}

fn address_in(value: &Value<'_>) -> Option<SocketAddrV4> {
    let ip = Ipv4Addr::from_bits((value.number() >> PORT_BITS).try_into().ok()?);
    Some(SocketAddrV4::new(ip, (value.number() & 0xffff) as u16))
}
