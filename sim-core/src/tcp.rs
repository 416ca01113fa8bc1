//! TCP between processes: ordered bytes over links that lose, repeat and reorder messages.
//!
//! A process opens and uses sockets through [`Effects`](crate::Effects), and gets each [`Event`] in
//! [`Process::on_socket`](crate::Process::on_socket). A segment travels as an ordinary message
//! ([`Process::segment`](crate::Process::segment)), so all faults, pins and records apply to it.
//!
//! There are no acknowledgements. The simulator knows which messages it drops, and sends their segments again
//! after [`RETRANSMISSION`]. That wait doubles with each failed attempt. So a request and its reply take two
//! events and no timer.
//!
//! Bytes that do not fit into the [buffer of the receiver](RECEIVE_BUFFER) wait in the *send queue* of their
//! socket. A socket that resets its connection discards that queue, and may take back the end of a large
//! burst that is still on its way. For example, a process writes 200 KiB and closes a socket that has unread
//! bytes. The other end then gets at most 128 KiB, and a reset.
//!
//! Sockets belong to the machine. It accepts connections while its process is paused, and closes and refuses
//! them after the process was killed. A machine without power is silent, and forgets its connections.
//! If it later connects with the addresses of one of them, the other end resets that one first.

use crate::{ProcessId, Span};
use core::net::{Ipv4Addr, SocketAddrV4};

/// The most bytes that one end can have written and the other has not read.
pub const WINDOW: usize = 256 << 10;

/// The part of the [`WINDOW`] that can be on its way or at the receiver. The rest waits in the send queue.
pub const RECEIVE_BUFFER: usize = WINDOW / 2;

/// The time after which a lost segment is first sent again: the minimum of Linux. It doubles with each
/// attempt, until a segment of the socket arrives in order.
pub const RETRANSMISSION: Span = Span::from_millis(200);

/// The longest time between two attempts.
pub const RETRANSMISSION_MAX: Span = Span::from_secs(120);

/// The address of process 0.
pub(crate) const FIRST_ADDRESS: u32 = Ipv4Addr::new(10, 0, 0, 1).to_bits();

/// Returns the address of a process's machine: 10.0.0.1 for process 0, and so on.
#[must_use]
pub const fn address_of(process: ProcessId) -> Ipv4Addr {
    Ipv4Addr::from_bits(FIRST_ADDRESS + process.0 as u32)
}

/// One end of a connection. No other socket of the run has the same ID.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct SocketId {
    pub(crate) owner: ProcessId,
    pub(crate) peer: ProcessId,
    /// The number of connections that the client has opened to the server before.
    pub(crate) number: u64,
    pub(crate) is_client: bool,
}

impl SocketId {
    /// Returns the process at the other end.
    #[must_use]
    pub const fn peer(self) -> ProcessId {
        self.peer
    }

    /// Returns the socket at the other end.
    #[must_use]
    pub const fn other_end(self) -> Self {
        Self { owner: self.peer, peer: self.owner, number: self.number, is_client: !self.is_client }
    }
}

/// What has happened to a socket. `M` is the message of the process.
#[derive(Clone, Debug)]
pub enum Event<M> {
    /// A listener has this new socket in its backlog.
    Incoming {
        /// The address that the client has connected to.
        local: SocketAddrV4,
        /// The address of the client.
        remote: SocketAddrV4,
    },
    /// The server has answered, so the socket can be written to.
    Connected,
    /// Bytes have arrived. They fill the window until the process has
    /// [consumed](crate::Effects::consume) them.
    Data {
        /// A write of the other end, or a part of one.
        bytes: Vec<u8>,
        /// The tag of the write that begins with them.
        tag: Option<M>,
    },
    /// The window has room for this many more bytes.
    Room(usize),
    /// The other end writes no more.
    Ended,
    /// The connection is broken, and the socket is gone.
    Failed(Failure),
}

/// Why a connection is broken.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Failure {
    /// Nothing listens at the address.
    Refused,
    /// The other end has aborted the connection, or does not know it.
    Reset,
    /// The other machine was silent for too long.
    TimedOut,
}

/// How a socket finds out that the other end is gone while it has nothing to send.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct KeepAlive {
    /// The silence before the first probe.
    pub idle: Span,
    /// The time between two probes.
    pub interval: Span,
    /// The number of unanswered probes after which the connection fails.
    pub probes: u32,
}

/// The bytes that a process has written to a socket, and that the other end has not received.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Undelivered {
    /// Those in the send queue.
    pub queued: usize,
    /// Those that are on their way, lost, or behind a lost segment.
    pub sent: usize,
}

/// What a message must show of its segment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Header {
    /// What the segment does.
    pub kind: SegmentKind,
    /// An [epoch](crate::Label::epoch) that keeps the draws of its connection apart from those of others.
    pub epoch: u64,
    /// The length of its data.
    pub bytes: u32,
}

/// What a segment does.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
pub enum SegmentKind {
    /// It asks for a connection (SYN).
    Connect,
    /// It grants one (SYN-ACK).
    Accept,
    /// It carries bytes.
    Data,
    /// It makes room in the window.
    Window,
    /// It ends the bytes of its sender (FIN).
    Close,
    /// It breaks or refuses a connection (RST).
    Reset,
}
