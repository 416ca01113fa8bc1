//! The sockets of all machines, and the segments between them.

use crate::small_map::{SmallMap, SmallSet};
use crate::tcp::{
    Event, Header, KeepAlive, RECEIVE_BUFFER, RETRANSMISSION, SegmentKind, SocketId, Undelivered, WINDOW,
};
use crate::{MessageId, ProcessId, Span, VirtualTime};
use core::net::{Ipv4Addr, SocketAddrV4};
use std::collections::{BTreeMap, BTreeSet, VecDeque};

/// The number of connections after which their epochs repeat. A link can number only 1,024 epochs.
const EPOCHS: u64 = 256;

#[derive(Clone, Debug)]
pub(crate) struct Tcp<M> {
    /// The machines by process, up to the last one that has needed any state.
    pub(super) machines: Vec<Machine<M>>,
    /// The segments on links. The first copy of a message that arrives takes its segment, so none arrives
    /// twice.
    pub(super) in_flight: BTreeMap<MessageId, Segment<M>>,
    /// The last time that lost segments were sent again, by receiver.
    pub(super) retransmitted_to: SmallMap<ProcessId, VirtualTime>,
}

impl<M> Tcp<M> {
    pub(crate) const fn new() -> Self {
        Self { machines: Vec::new(), in_flight: BTreeMap::new(), retransmitted_to: SmallMap::new() }
    }

    pub(super) fn machine(&mut self, process: ProcessId) -> &mut Machine<M> {
        if self.machines.len() <= process.index() {
            self.machines.resize_with(process.index() + 1, Machine::new);
        }
        &mut self.machines[process.index()]
    }

    pub(super) fn socket(&self, id: SocketId) -> Option<&Socket<M>> {
        self.machines.get(id.owner.index())?.sockets.get(&id)
    }

    pub(super) fn socket_mut(&mut self, id: SocketId) -> Option<&mut Socket<M>> {
        self.machines.get_mut(id.owner.index())?.sockets.get_mut(&id)
    }
}

#[derive(Clone, Debug)]
pub(super) struct Machine<M> {
    /// Whether it has kept its power when its process last ended.
    pub(super) has_kept_power: bool,
    /// The addresses at which it listens, each with the size of its backlog.
    pub(super) listeners: SmallMap<SocketAddrV4, usize>,
    pub(super) sockets: BTreeMap<SocketId, Socket<M>>,
    /// The sockets in the backlog of each listener.
    pub(super) queued: SmallSet<(SocketAddrV4, SocketId)>,
    /// All sockets, by their local and their remote address.
    by_addresses: BTreeSet<([SocketAddrV4; 2], SocketId)>,
    /// The number of connections that it has opened to each process, in all of its lives.
    pub(super) opened: SmallMap<ProcessId, u64>,
    /// The events that its process has yet to get.
    pub(super) events: VecDeque<(SocketId, Event<M>)>,
    /// The segments that it sends to itself, with their times of arrival.
    pub(super) loopback: VecDeque<(VirtualTime, Segment<M>)>,
    /// The [`Socket::deadline`] of each socket that has one.
    pub(super) deadlines: BTreeSet<(VirtualTime, SocketId)>,
    /// The times of its events in the queue of the simulation.
    pub(super) alarms: SmallSet<VirtualTime>,
}

impl<M> Machine<M> {
    const fn new() -> Self {
        Self {
            has_kept_power: false,
            listeners: SmallMap::new(),
            sockets: BTreeMap::new(),
            queued: SmallSet::new(),
            by_addresses: BTreeSet::new(),
            opened: SmallMap::new(),
            events: VecDeque::new(),
            loopback: VecDeque::new(),
            deadlines: BTreeSet::new(),
            alarms: SmallSet::new(),
        }
    }

    /// Returns the address of the listener that takes connections to `address`.
    pub(super) fn listener_for(&self, address: SocketAddrV4) -> Option<SocketAddrV4> {
        let any = SocketAddrV4::new(Ipv4Addr::UNSPECIFIED, address.port());
        [address, any].into_iter().find(|listener| self.listeners.contains_key(listener))
    }

    /// Returns the sockets of a listener that the process has not accepted.
    pub(super) fn backlog(&self, listener: SocketAddrV4) -> impl Iterator<Item = SocketId> {
        self.queued.iter().filter(move |(address, _)| *address == listener).map(|(_, id)| *id)
    }

    /// Returns the sockets with this local and this remote address.
    pub(super) fn with_addresses(&self, addresses: [SocketAddrV4; 2]) -> impl Iterator<Item = SocketId> {
        const FIRST: SocketId =
            SocketId { owner: ProcessId(0), peer: ProcessId(0), number: 0, is_client: false };

        let later = self.by_addresses.range((addresses, FIRST)..);
        later.take_while(move |(other, _)| *other == addresses).map(|(_, id)| *id)
    }

    pub(super) fn add(&mut self, id: SocketId, socket: Socket<M>) {
        if let Phase::Queued(listener) = socket.phase {
            self.queued.insert((listener, id));
        }
        self.by_addresses.insert(([socket.local, socket.remote], id));
        self.sockets.insert(id, socket);
    }

    pub(super) fn remove(&mut self, id: SocketId) -> Option<Socket<M>> {
        let socket = self.sockets.remove(&id)?;
        if let Phase::Queued(listener) = socket.phase {
            self.queued.remove(&(listener, id));
        }
        self.by_addresses.remove(&([socket.local, socket.remote], id));
        if let Some(deadline) = socket.deadline {
            self.deadlines.remove(&(deadline, id));
        }
        Some(socket)
    }

    pub(super) fn next_deadline(&self) -> Option<VirtualTime> {
        let arrival = self.loopback.front().map(|(due, _)| *due);
        self.deadlines.first().map(|(due, _)| *due).into_iter().chain(arrival).min()
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Phase {
    Connecting,
    /// In the backlog of the listener at this address.
    Queued(SocketAddrV4),
    Open,
    /// The process has closed it. It remains until its segments have arrived.
    Closed,
}

#[derive(Clone, Debug)]
pub(super) struct Socket<M> {
    pub(super) phase: Phase,
    pub(super) local: SocketAddrV4,
    pub(super) remote: SocketAddrV4,
    /// Whether the process that used it has ended.
    pub(super) is_orphan: bool,

    /// The number of segments that it has made.
    pub(super) sent: u64,
    /// How many of them have not arrived.
    pub(super) outstanding: usize,
    /// Those that it must send again.
    pub(super) lost: Vec<Segment<M>>,
    /// The number of bytes that it may still send before the other end must make room.
    pub(super) room: usize,
    /// The writes that wait for room, each with its tag.
    pub(super) queue: VecDeque<(Vec<u8>, Option<M>)>,
    pub(super) undelivered: Undelivered,
    /// While writes wait, the time at which its bytes have last moved.
    pub(super) blocked_since: Option<VirtualTime>,
    /// Whether the process has ended its bytes. The segment that says so waits behind the queue.
    pub(super) is_shut_down: bool,

    /// The number of segments that it has taken in order.
    pub(super) received: u64,
    /// The segments that wait for an earlier one, by position.
    pub(super) early: BTreeMap<u64, Arrival<M>>,
    /// The bytes that the process has not consumed.
    pub(super) unread: usize,
    /// The consumed bytes that the other end does not know of.
    pub(super) freed: usize,
    pub(super) has_received_close: bool,

    pub(super) keep_alive: Option<KeepAlive>,
    /// How long it retransmits or waits for room (`TCP_USER_TIMEOUT`). `None` means Linux's default.
    pub(super) user_timeout: Option<Span>,
    /// When it last had a sign of the other end.
    pub(super) heard_at: VirtualTime,
    /// The number of probes since then.
    pub(super) probes: u32,
    /// The time of the first loss since a segment of it was last taken in order.
    pub(super) stuck_since: Option<VirtualTime>,
    pub(super) retransmits_at: Option<VirtualTime>,
    /// How long it waits before its next retransmission.
    pub(super) back_off: Span,
    /// When it is looked at next. That may be earlier than needed.
    pub(super) deadline: Option<VirtualTime>,
}

impl<M> Socket<M> {
    pub(super) const fn new(
        phase: Phase,
        local: SocketAddrV4,
        remote: SocketAddrV4,
        now: VirtualTime,
    ) -> Self {
        Self {
            phase,
            local,
            remote,
            is_orphan: false,
            sent: 0,
            outstanding: 0,
            lost: Vec::new(),
            room: RECEIVE_BUFFER,
            queue: VecDeque::new(),
            undelivered: Undelivered { queued: 0, sent: 0 },
            blocked_since: None,
            is_shut_down: false,
            received: 0,
            early: BTreeMap::new(),
            unread: 0,
            freed: 0,
            has_received_close: false,
            keep_alive: None,
            user_timeout: None,
            heard_at: now,
            probes: 0,
            stuck_since: None,
            retransmits_at: None,
            back_off: RETRANSMISSION,
            deadline: None,
        }
    }

    /// Returns the number of bytes that the process may still write.
    pub(super) const fn window(&self) -> usize {
        self.room + (WINDOW - RECEIVE_BUFFER) - self.undelivered.queued
    }

    /// Returns whether it has bytes or segments that have not arrived.
    pub(super) fn is_sending(&self) -> bool {
        self.outstanding > 0 || !self.queue.is_empty()
    }

    /// Returns whether the process has consumed enough to open the window of the other end again.
    pub(super) const fn has_freed_window(&self) -> bool {
        self.freed >= WINDOW / 4
    }

    /// Notes a sign of the other end.
    pub(super) const fn hear(&mut self, now: VirtualTime) {
        self.heard_at = now;
        self.probes = 0;
    }
}

#[derive(Clone, Debug)]
pub(super) struct Segment<M> {
    pub(super) from: SocketId,
    /// Its position among the segments of that socket. A reset from a machine without the socket has none.
    pub(super) position: Option<u64>,
    pub(super) body: Body<M>,
}

/// The contents of each [`SegmentKind`].
#[derive(Clone, Debug)]
pub(super) enum Body<M> {
    Connect { client: SocketAddrV4, server: SocketAddrV4 },
    Accept,
    Data { bytes: Vec<u8>, tag: Option<M> },
    Window(usize),
    Close,
    Reset,
}

impl<M> Segment<M> {
    pub(super) fn header(&self) -> Header {
        let (kind, bytes) = match &self.body {
            Body::Connect { .. } => (SegmentKind::Connect, 0),
            Body::Accept => (SegmentKind::Accept, 0),
            Body::Data { bytes, .. } => (SegmentKind::Data, bytes.len()),
            Body::Window(_) => (SegmentKind::Window, 0),
            Body::Close => (SegmentKind::Close, 0),
            Body::Reset => (SegmentKind::Reset, 0),
        };
        let epoch = self.from.number % EPOCHS * 2 + u64::from(self.from.is_client);
        Header { kind, epoch, bytes: bytes.try_into().expect("a segment fits into the window") }
    }
}

/// A segment at the machine of its receiver.
#[derive(Clone, Debug)]
pub(super) struct Arrival<M> {
    pub(super) segment: Segment<M>,
    /// The message that carried it, whose end is not recorded yet. Loopback has none.
    pub(super) carrier: Option<(MessageId, M)>,
}
