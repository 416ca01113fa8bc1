//! Sockets: TCP and UDP, Unix sockets within a machine, and netlink for the list of interfaces.
//!
//! Machine i has the address 10.0.0.(i+1). No packet leaves the simulation: any other address is unreachable.
//! Its only address of IPv6 is ::1, so a socket of IPv6 reaches other machines only through mapped addresses
//! such as ::ffff:10.0.0.2. The kernel keeps those as addresses of IPv4, and maps them for the program.
//!
//! | module | job |
//! |---|---|
//! | `calls` | the calls that open, name, connect and end a socket |
//! | `sending`, `receiving`, `headers` | the calls that move bytes, with their flags and control messages |
//! | `address`, `inbox`, `options` | the parts of a [`Socket`] |
//! | `listing` | the tables in `/proc/net` |
//! | `ports` | which socket has which port |
//! | `stand_ins` | the addresses by which the world knows ::1 |
//! | `tcp`, `udp`, `unix`, `interfaces` | the rules of each protocol |

mod address;
mod calls;
mod headers;
mod inbox;
mod interfaces;
mod listing;
mod options;
mod ports;
mod receiving;
mod sending;
mod stand_ins;
mod tcp;
mod udp;
mod unix;

use super::{DescriptionId, Descriptors, Events, READABLE, Resource, WRITABLE, events_if};
use crate::call::{Result, fail_if};
use crate::calls::system_calls;
use crate::identity::Account;
use crate::{Current, TaskId};
use address::{Address, NO_ADDRESS, NO_IPV6_ADDRESS};
use core::net::{IpAddr, SocketAddr};
use inbox::Inbox;
use options::{BUFFER_SIZE, IPV6_ONLY, Options};
use ports::Ports;
use seaworthy_linux::SocketCall;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use syscalls::Errno;
use unix::Name;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Protocol {
    Tcp,
    Udp,
    Unix,
    /// `NETLINK_ROUTE`.
    Route,
}

/// How far a socket is with its connection. One for datagrams stays unconnected, even if it has a peer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Phase {
    Unconnected,
    Listening,
    Connecting,
    Connected,
    Broken,
}

#[derive(Clone, Debug)]
struct Socket {
    protocol: Protocol,
    /// Its family, such as `AF_INET6`.
    family: i32,
    /// Its type, such as `SOCK_STREAM`.
    kind: i32,
    phase: Phase,
    local: Address,
    remote: Option<Address>,
    options: Options,
    inbox: Inbox,
    /// The error that the next call returns, once.
    error: Option<Errno>,
    /// The datagrams that have met a closed port, each with its destination, for `MSG_ERRQUEUE`.
    returned: Inbox,
    is_read_shut: bool,
    is_write_shut: bool,
    /// The connections that wait for `accept`. It has a reference to each.
    backlog: VecDeque<DescriptionId>,
    backlog_max: usize,

    /// What the program has given to `bind`. The kernel has chosen the rest of [`Self::local`].
    bound: SocketAddr,
    /// The number of its connection of TCP in the world.
    connection: Option<u64>,
    /// The bytes that it may still send there.
    send_window: usize,
    /// Whether the other end of that connection sends no more.
    has_peer_ended: bool,
    /// Whether `connect` has yet to return its result.
    is_connect_pending: bool,

    /// The Unix socket to which it sends. That may be closed.
    peer: Option<DescriptionId>,
    /// The name to which a Unix socket is bound.
    name: Option<Name>,
    /// The process that `SO_PEERCRED` names. A listener has its own.
    peer_process: Option<(TaskId, Account)>,
}

impl Socket {
    fn new(protocol: Protocol, family: i32, kind: i32) -> Self {
        let bound = if family == libc::AF_INET6 { NO_IPV6_ADDRESS } else { NO_ADDRESS };
        let local = match protocol {
            Protocol::Tcp | Protocol::Udp => Address::Internet(bound),
            Protocol::Unix => Address::Unix(Vec::new()),
            Protocol::Route => Address::Route(0),
        };
        Self {
            protocol,
            family,
            kind,
            phase: Phase::Unconnected,
            local,
            remote: None,
            options: Options::new(protocol),
            inbox: Inbox::default(),
            error: None,
            returned: Inbox::default(),
            is_read_shut: false,
            is_write_shut: false,
            backlog: VecDeque::new(),
            backlog_max: 0,
            bound,
            connection: None,
            send_window: 0,
            has_peer_ended: false,
            is_connect_pending: false,
            peer: None,
            name: None,
            peer_process: None,
        }
    }

    const fn is_ipv6(&self) -> bool {
        self.family == libc::AF_INET6
    }

    fn is_ipv6_only(&self) -> bool {
        self.options.is_on(IPV6_ONLY)
    }

    const fn is_stream(&self) -> bool {
        self.kind == libc::SOCK_STREAM
    }

    const fn needs_connection(&self) -> bool {
        matches!(self.kind, libc::SOCK_STREAM | libc::SOCK_SEQPACKET)
    }

    /// Returns whether a read no longer waits for more.
    fn has_input_ended(&self) -> bool {
        self.is_read_shut || self.has_peer_ended || self.phase == Phase::Broken
    }

    fn has_output_ended(&self) -> bool {
        self.is_write_shut || self.phase == Phase::Broken
    }

    const fn shut_down(&mut self, ends_input: bool, ends_output: bool) {
        self.is_read_shut |= ends_input;
        self.is_write_shut |= ends_output;
    }

    /// Returns whether its inbox takes no more. That of TCP is bounded by the window instead.
    fn is_full(&self) -> bool {
        let load = if self.is_stream() { self.inbox.length() } else { self.inbox.datagram_load() };
        load >= self.capacity()
    }

    fn capacity(&self) -> usize {
        if self.protocol == Protocol::Unix { BUFFER_SIZE } else { self.options.receive_buffer() }
    }

    /// Fails with the error that is pending, and forgets it.
    fn take_error(&mut self) -> Result<()> {
        self.error.take().map_or(Ok(()), |error| Err(error.into()))
    }
}

/// What a call says about the bytes that it sends.
#[derive(Clone, Debug, Default)]
struct Envelope {
    flags: i32,
    /// The `sockaddr` of the receiver, or nothing.
    to: Vec<u8>,
    /// The address of the sender, from `IP_PKTINFO` or `IPV6_PKTINFO`.
    from: Option<IpAddr>,
    /// The descriptions of `SCM_RIGHTS`. It has no reference to them.
    rights: Vec<DescriptionId>,
}

/// Returns the bytes of a structure that consists of `int`s.
fn ints(values: &[i32]) -> Vec<u8> {
    values.iter().flat_map(|value| value.to_le_bytes()).collect()
}

/// The sockets of a machine.
#[derive(Clone, Debug, Default)]
pub(super) struct Sockets {
    // A tree, because a socket is large, and a program may close thousands, the oldest first.
    all: BTreeMap<DescriptionId, Socket>,
    ports: Ports,
    /// The sockets of TCP, by the numbers of their connections.
    connections: BTreeMap<u64, DescriptionId>,
    /// The number of connections that the machine has begun.
    opened: u64,
    /// The calls with which it answers events of connections. They wait for the next run, which has a world.
    deferred: Vec<(u64, SocketCall<'static>)>,
    /// The Unix sockets that have a name.
    names: BTreeMap<Name, DescriptionId>,
    /// The peer of each Unix socket that has one, and that socket.
    senders: BTreeSet<(DescriptionId, DescriptionId)>,
}

impl Sockets {
    fn get(&mut self, id: DescriptionId) -> &mut Socket {
        self.all.get_mut(&id).expect("the description is a socket")
    }

    pub(super) fn readiness(&self, id: DescriptionId) -> Events {
        let socket = &self.all[&id];
        let is_writable = match (socket.protocol, socket.phase) {
            (_, Phase::Listening | Phase::Connecting) => false,
            _ if socket.is_write_shut => true,
            (Protocol::Tcp, Phase::Connected) => socket.send_window > 0,
            _ => socket.peer.and_then(|peer| self.all.get(&peer)).is_none_or(|peer| !peer.is_full()),
        };
        let is_unconnected = socket.needs_connection() && socket.phase == Phase::Unconnected;

        events_if(&[
            (!socket.inbox.is_empty() || !socket.backlog.is_empty(), READABLE),
            (socket.has_input_ended(), READABLE | libc::EPOLLRDHUP),
            (is_writable, WRITABLE),
            (is_unconnected || (socket.has_input_ended() && socket.has_output_ended()), libc::EPOLLHUP),
            (socket.error.is_some() || !socket.returned.is_empty(), libc::EPOLLERR),
        ])
    }

    /// Returns how long a call may wait to read or to write. Only a socket can have a limit.
    pub(super) fn timeout(&self, id: DescriptionId, events: Events) -> Option<u64> {
        let options = &self.all.get(&id)?.options;
        if events == READABLE { options.receive_timeout } else { options.send_timeout }
    }
}

impl Descriptors {
    /// Adds a socket. The caller has its only reference.
    fn open_socket(&mut self, socket: Socket, flags: i32) -> DescriptionId {
        let id = self.open(Resource::Socket, libc::O_RDWR | flags & libc::SOCK_NONBLOCK);
        self.sockets.all.insert(id, socket);
        id
    }
}

system_calls! {
    include calls, options, receiving, sending;
}

impl Current<'_> {
    const fn sockets(&mut self) -> &mut Sockets {
        &mut self.kernel.descriptors.sockets
    }

    fn socket(&mut self, id: DescriptionId) -> &mut Socket {
        self.sockets().get(id)
    }

    fn find_socket(&mut self, descriptor: i32) -> Result<DescriptionId> {
        let id = self.held_description(descriptor)?;
        fail_if(self.description(id).resource != Resource::Socket, Errno::ENOTSOCK)?;
        Ok(id)
    }

    /// Does what [`Self::or_wait`] does, unless the flags of the call have `MSG_DONTWAIT`.
    fn or_wait_with<T>(
        &mut self,
        result: Result<T>,
        id: DescriptionId,
        events: Events,
        flags: i32,
    ) -> Result<T> {
        if flags & libc::MSG_DONTWAIT == 0 { self.or_wait(result, id, events) } else { result }
    }

    /// Closes a socket. Returns the references that it had.
    pub(super) fn close_socket(&mut self, id: DescriptionId) -> Vec<DescriptionId> {
        match self.socket(id).protocol {
            Protocol::Tcp => self.close_tcp(id),
            Protocol::Unix => self.close_unix(id),
            Protocol::Udp | Protocol::Route => {}
        }
        self.sockets().set_local(id, NO_ADDRESS);

        let socket = self.sockets().all.remove(&id).expect("the description is a socket");
        socket.inbox.into_rights().chain(socket.backlog).collect()
    }
}
