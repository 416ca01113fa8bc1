//! The contents that are too large for records: packets, whole printed lines, and files.
//!
//! Only an observer with [`Interest::CAPTURES`](crate::Interest::CAPTURES) gets them. They do not enter the
//! digest, so a replay can capture what its run did not.

use crate::ProcessId;
use crate::disk::tree::Tree;
use crate::tcp::{SegmentKind, SocketId};

/// Contents that no record has. See [`Observer::capture`](crate::Observer::capture).
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub enum Capture<'a> {
    /// A machine sends a packet. If that is for another machine, the next record sends its message.
    Packet(&'a Packet),
    /// A process prints a line.
    Line(ProcessId, &'a [u8]),
    /// A process is about to go down, and has these files.
    BeforeCrash(ProcessId, &'a Tree),
    /// The crash or the kill has left these files.
    AfterCrash(ProcessId, &'a Tree),
}

/// A segment of TCP or a datagram of UDP, as it leaves its sender.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Packet {
    /// The sender.
    pub from: ProcessId,
    /// The receiver.
    pub to: ProcessId,
    /// The ports of the sender and the receiver, unless the sender has no socket for the packet.
    pub ports: Option<[u16; 2]>,
    /// Its position in its connection, or `None` for a datagram.
    pub tcp: Option<Sequence>,
    /// Its data.
    pub bytes: Vec<u8>,
}

/// The position of a segment in its connection. It counts segments, not bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Sequence {
    /// The socket that sends it.
    pub socket: SocketId,
    /// What it does.
    pub kind: SegmentKind,
    /// The number of earlier segments of the socket, if that exists. A retransmission repeats the number.
    pub position: Option<u64>,
    /// The number of segments that the socket has received in order, if it exists.
    pub received: Option<u64>,
}
