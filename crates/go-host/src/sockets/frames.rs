//! The calls that a program makes for its sockets, and their events. `go/internal/linux/socket_protocol.go`
//! is the other end.
//!
//! Each has a kind, the program's number for the socket, three more numbers, and bytes.

use crate::frames::ToProgram;
use crate::value::Value;
use core::net::{Ipv4Addr, SocketAddrV4};
use sim_core::Span;
use sim_core::tcp::{Failure, KeepAlive, WINDOW};

/// The errors of Linux.
const ECONNRESET: u64 = 104;
const ETIMEDOUT: u64 = 110;
const ECONNREFUSED: u64 = 111;
const EHOSTUNREACH: u64 = 113;

/// A call for a socket. None has an answer.
#[derive(Clone, Copy, Debug)]
pub(crate) enum SocketCall<'a> {
    Listen {
        address: SocketAddrV4,
        backlog: usize,
    },
    StopListening(SocketAddrV4),
    Accept,
    Connect {
        client: SocketAddrV4,
        server: SocketAddrV4,
    },
    Send(&'a [u8]),
    Consume(usize),
    ShutDown,
    Disconnect {
        is_abort: bool,
    },
    KeepAlive(Option<KeepAlive>),
    Patience(Option<Span>),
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

impl<'a> SocketCall<'a> {
    /// Reads a call, with the number of its socket.
    pub(crate) fn read(fields: &'a [Value<'a>]) -> Option<(u64, Self)> {
        let [kind, socket, first, second, third, bytes] = fields else { return None };
        let small = |value: &Value<'_>| u32::try_from(value.number()).ok();

        let call = match kind.number() {
            0 => Self::Listen { address: address_in(first)?, backlog: small(second)? as usize },
            1 => Self::StopListening(address_in(first)?),
            2 => Self::Accept,
            3 => Self::Connect { client: address_in(first)?, server: address_in(second)? },
            4 => Self::Send(bytes.bytes()),
            5 => Self::Consume(small(first)? as usize),
            6 => Self::ShutDown,
            7 => Self::Disconnect { is_abort: first.is_true() },
            8 if first.number() == 0 => Self::KeepAlive(None),
            8 => Self::KeepAlive(Some(KeepAlive {
                idle: Span::from_secs(small(first)?.into()),
                interval: Span::from_secs(small(second)?.into()),
                probes: small(third)?,
            })),
            9 if first.number() == 0 => Self::Patience(None),
            9 => Self::Patience(Some(Span::from_millis(small(first)?.into()))),
            10 => Self::Request { id: first.number(), method: second.number(), arguments: bytes.bytes() },
            11 => Self::Reply { id: first.number(), reply: bytes.bytes() },
            _ => return None,
        };
        Some((socket.number(), call))
    }
}

/// What a program learns about a socket.
#[derive(Clone, Copy, Debug)]
pub(crate) enum SocketEvent<'a> {
    Incoming {
        local: SocketAddrV4,
        remote: SocketAddrV4,
    },
    Connected,
    Data(&'a [u8]),
    Room(usize),
    Ended,
    Failed(Failure),
    /// No machine has the address of the server.
    Unreachable,
    /// The next bytes begin this request.
    Request {
        id: u64,
        method: usize,
    },
}

impl SocketEvent<'_> {
    pub(crate) fn write(self, socket: u64, out: &mut Vec<u8>) {
        let (kind, numbers) = match self {
            Self::Incoming { local, remote } => (0, [number_of(local), number_of(remote), WINDOW as u64]),
            Self::Connected => (1, [WINDOW as u64, 0, 0]),
            Self::Data(_) => (2, [0; 3]),
            Self::Room(bytes) => (3, [bytes as u64, 0, 0]),
            Self::Ended => (4, [0; 3]),
            Self::Failed(Failure::Refused) => (5, [ECONNREFUSED, 0, 0]),
            Self::Failed(Failure::Reset) => (5, [ECONNRESET, 0, 0]),
            Self::Failed(Failure::TimedOut) => (5, [ETIMEDOUT, 0, 0]),
            Self::Unreachable => (5, [EHOSTUNREACH, 0, 0]),
            Self::Request { id, method } => (6, [id, method as u64, 0]),
        };
        let bytes = if let Self::Data(bytes) = self { bytes.into() } else { Value::Nil };
        ToProgram::Socket
            .write(out, [kind, socket].into_iter().chain(numbers).map(Value::from).chain([bytes]));
    }
}

fn number_of(address: SocketAddrV4) -> u64 {
    u64::from(address.ip().to_bits()) << 16 | u64::from(address.port())
}

fn address_in(value: &Value<'_>) -> Option<SocketAddrV4> {
    let ip = Ipv4Addr::from_bits((value.number() >> 16).try_into().ok()?);
    Some(SocketAddrV4::new(ip, (value.number() & 0xffff) as u16))
}
