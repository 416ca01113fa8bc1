//! The ports of TCP and UDP.
//!
//! A port is free as soon as its socket is closed: there is no `TIME_WAIT`. A socket from `accept` holds
//! the port of its listener while its connection lasts. IPv4 and IPv6 share their ports.

use super::address::{Address, is_shared, parse_internet};
use super::options::{FREE_BIND, IPV6_ONLY, REUSE_ADDRESS, REUSE_PORT};
use super::stand_ins::to_world;
use super::{Phase, Protocol, Socket, Sockets};
use crate::Current;
use crate::call::{Result, fail_if, size};
use crate::descriptors::DescriptionId;
use core::net::{IpAddr, SocketAddr};
use core::ops::Range;
use std::collections::BTreeSet;
use syscalls::Errno;

/// The ports that Linux chooses from.
const FREE_PORTS: Range<u16> = 32_768..61_000;

#[derive(Clone, Debug, Default)]
pub(super) struct Ports {
    holders: BTreeSet<(u16, DescriptionId)>,
    /// The sockets that listeners have made. They are separate, so that a new connection does not scan them.
    incoming: BTreeSet<(u16, DescriptionId)>,
    /// The last port that the kernel has chosen. The seed decides the first.
    last: Option<u16>,
}

impl Socket {
    /// Returns whether it gets the packets for `ip` if it is bound to `bound`.
    pub(super) fn covers(&self, bound: IpAddr, ip: IpAddr) -> bool {
        let has_family = if ip.is_ipv4() { !self.is_ipv6_only() } else { bound.is_ipv6() };
        bound == ip || (bound.is_unspecified() && has_family)
    }
}

impl Sockets {
    /// Lets a new connection hold the port of its listener.
    pub(super) fn inherit_port(&mut self, id: DescriptionId, port: u16) {
        self.ports.incoming.insert((port, id));
    }

    /// Returns all sockets of a protocol that hold a port, including those that listeners have made.
    fn all_at_port(&self, protocol: Protocol, port: u16) -> impl Iterator<Item = (DescriptionId, &Socket)> {
        let incoming = self.ports.incoming.range((port, DescriptionId(0))..=(port, DescriptionId(u64::MAX)));
        let incoming = incoming.map(|(_, id)| (*id, &self.all[id]));
        let open =
            incoming.filter(move |(_, socket)| socket.protocol == protocol && socket.can_carry_bytes());
        self.at_port(protocol, port).chain(open)
    }

    /// Gives a socket its address, and frees the port that it had. The port 0 is none.
    pub(super) fn set_local(&mut self, id: DescriptionId, address: SocketAddr) {
        let old = core::mem::replace(&mut self.get(id).local, Address::Internet(address));
        self.ports.holders.remove(&(old.internet().port(), id));
        self.ports.incoming.remove(&(old.internet().port(), id));
        if address.port() != 0 {
            self.ports.holders.insert((address.port(), id));
        }
    }

    /// Returns the sockets of a protocol that are bound to a port.
    pub(super) fn at_port(
        &self,
        protocol: Protocol,
        port: u16,
    ) -> impl Iterator<Item = (DescriptionId, &Socket)> {
        let holders = self.ports.holders.range((port, DescriptionId(0))..=(port, DescriptionId(u64::MAX)));
        holders.map(|(_, id)| (*id, &self.all[id])).filter(move |(_, socket)| socket.protocol == protocol)
    }

    /// Returns the socket that gets a new connection or a datagram: the one with the most specific binding.
    /// Among equal ones, as with `SO_REUSEPORT`, the address of the sender decides.
    pub(super) fn receiver(
        &self,
        protocol: Protocol,
        from: SocketAddr,
        to: SocketAddr,
    ) -> Option<DescriptionId> {
        let rank = |socket: &Socket| {
            let ip = socket.local.internet().ip();
            let is_open = protocol == Protocol::Udp || socket.phase == Phase::Listening;
            let takes_sender = socket.remote.as_ref().is_none_or(|remote| remote.internet() == from);
            let takes_it = is_open && takes_sender && socket.covers(ip, to.ip());
            takes_it.then_some((socket.remote.is_some(), !ip.is_unspecified(), !socket.is_ipv6()))
        };

        let best = self.at_port(protocol, to.port()).filter_map(|(_, socket)| rank(socket)).max()?;
        let equals = self.at_port(protocol, to.port()).filter(|(_, socket)| rank(socket) == Some(best));
        let equals: Vec<DescriptionId> = equals.map(|(id, _)| id).collect();
        let from = to_world(from);
        let sender = u64::from(from.ip().to_bits()) + u64::from(from.port());
        Some(equals[size(sender) % equals.len()])
    }

    /// Fails if another socket keeps this one from an address.
    pub(super) fn check_address(&self, id: DescriptionId, address: SocketAddr) -> Result<()> {
        let socket = &self.all[&id];
        let conflicts = |other: &Socket| {
            let taken = other.local.internet().ip();
            let overlaps = other.covers(taken, address.ip()) || socket.covers(address.ip(), taken);
            let both_have = |option| socket.options.is_on(option) && other.options.is_on(option);
            let may_share =
                both_have(REUSE_PORT) || (both_have(REUSE_ADDRESS) && other.phase != Phase::Listening);
            overlaps && !may_share
        };

        let mut others = self.all_at_port(socket.protocol, address.port()).filter(|(other, _)| *other != id);
        fail_if(others.any(|(_, other)| conflicts(other)), Errno::EADDRINUSE)
    }
}

impl Current<'_> {
    pub(super) fn bind_port(&mut self, id: DescriptionId, bytes: &[u8]) -> Result<()> {
        let socket = self.socket(id);
        let mut address = parse_internet(bytes, socket.family)?;
        let ip = address.ip();
        fail_if(ip.is_ipv4() && socket.is_ipv6_only(), Errno::EINVAL)?;
        fail_if(ip.is_ipv6() && ip.is_multicast() && socket.is_stream(), Errno::EINVAL)?;
        let is_available = socket.options.is_on(FREE_BIND) || is_shared(ip) || self.kernel.is_own_ip(ip);
        fail_if(!is_available, Errno::EADDRNOTAVAIL)?;
        fail_if(self.socket(id).local.internet().port() != 0, Errno::EINVAL)?;

        let bound = address;
        if address.port() == 0 {
            address.set_port(self.free_port(id).ok_or(Errno::EADDRINUSE)?);
        }
        self.sockets().check_address(id, address)?;
        self.sockets().set_local(id, address);
        self.socket(id).bound = bound;
        self.kernel.files.has_server_started |= bound.port() != 0 && !self.socket(id).is_stream();
        if ip.is_ipv6() && !ip.is_unspecified() {
            self.socket(id).options.set_value(IPV6_ONLY, 1)?;
        }
        Ok(())
    }

    /// Gives a socket a port if it has none, and returns its address.
    pub(super) fn ensure_port(&mut self, id: DescriptionId) -> Result<SocketAddr> {
        let mut local = self.socket(id).local.internet();
        if local.port() == 0 {
            local.set_port(self.free_port(id).ok_or(Errno::EADDRNOTAVAIL)?);
            self.sockets().set_local(id, local);
        }
        Ok(local)
    }

    /// Returns the address from which a socket reaches another, with a port.
    pub(super) fn source_address(&mut self, id: DescriptionId, to: SocketAddr) -> Result<SocketAddr> {
        let local = self.ensure_port(id)?;
        Ok(SocketAddr::new(self.kernel.source_ip(local.ip(), to.ip())?, local.port()))
    }

    /// Forgets the other end of a socket, and what the kernel has chosen of its own address.
    pub(super) fn forget_remote(&mut self, id: DescriptionId) {
        let socket = self.socket(id);
        let bound = socket.bound;
        socket.remote = None;
        self.sockets().set_local(id, bound);
    }

    /// Returns the next port that no socket of the same protocol has.
    fn free_port(&mut self, id: DescriptionId) -> Option<u16> {
        let protocol = self.socket(id).protocol;
        let sockets = &mut self.kernel.descriptors.sockets;
        let mut ports = FREE_PORTS;
        let last = sockets.ports.last.or_else(|| ports.nth(self.kernel.random.index(FREE_PORTS.len())))?;

        let mut in_turn = (last + 1..FREE_PORTS.end).chain(FREE_PORTS.start..=last);
        let port = in_turn.find(|port| sockets.all_at_port(protocol, *port).next().is_none())?;
        sockets.ports.last = Some(port);
        Some(port)
    }
}
