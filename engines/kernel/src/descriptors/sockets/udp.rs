//! UDP. The world carries a datagram to another machine, and the kernel delivers one to this machine at once.
//!
//! A datagram for a closed port is dropped. Only a sender on the same machine learns of that, as if a
//! firewall dropped ICMP.

use super::address::{Address, family_of, is_broadcast};
use super::inbox::Packet;
use super::options::{BROADCAST, RECEIVE_ERRORS, RECEIVE_IPV6_ERRORS};
use super::{Envelope, Protocol, Socket, ints};
use crate::call::{Result, fail_if};
use crate::descriptors::buffers::Source;
use crate::descriptors::{DescriptionId, READABLE};
use crate::{Current, Kernel};
use core::net::{IpAddr, SocketAddr};
use seaworthy_linux::Datagram;
use syscalls::Errno;

/// The most bytes in a datagram of IPv6.
const IPV6_BYTES_MAX: usize = 65_527;

/// The most bytes of a datagram that come back with an error of ICMP, for IPv4 and for IPv6.
const RETURNED_MAX: usize = 520;
const IPV6_RETURNED_MAX: usize = 1_184;

/// Returns the `sock_extended_err` for a closed port, followed by the address that has reported it.
pub(super) fn closed_port_error(socket: &Socket, reporter: IpAddr) -> Vec<u8> {
    // These are the origin, the type and the code of "port unreachable".
    let icmp = if reporter.is_ipv6() {
        [libc::SO_EE_ORIGIN_ICMP6, 1, 4, 0]
    } else {
        [libc::SO_EE_ORIGIN_ICMP, 3, 3, 0]
    };
    let address = socket.for_program(&Address::Internet(SocketAddr::new(reporter, 0)));
    [ints(&[libc::ECONNREFUSED, i32::from_le_bytes(icmp), 0, 0]), address.to_bytes()].concat()
}

impl Kernel {
    /// Takes a datagram from another machine.
    pub fn on_datagram(&mut self, datagram: &Datagram) {
        self.deliver_datagram(datagram.from.into(), datagram.to.into(), datagram.bytes.clone());
    }

    /// Gives a datagram to its socket, unless that is full.
    fn deliver_datagram(&mut self, from: SocketAddr, to: SocketAddr, bytes: Vec<u8>) {
        let Some(id) = self.descriptors.sockets.receiver(Protocol::Udp, from, to) else { return };

        let socket = self.descriptors.sockets.get(id);
        if !socket.is_full() {
            let from = Some(socket.for_program(&Address::Internet(from)));
            socket.inbox.push(Packet { bytes, from, to: Some(to.ip()), rights: Vec::new() });
            self.wake(id, READABLE);
        }
    }
}

impl Current<'_> {
    /// Sets the peer. Any address of IPv4 will do, because programs connect to a public one to learn their
    /// own.
    pub(super) fn connect_udp(&mut self, id: DescriptionId, address: &[u8]) -> Result<()> {
        if family_of(address)? == libc::AF_UNSPEC {
            self.forget_remote(id);
            return Ok(());
        }

        let socket = self.socket(id);
        fail_if(socket.is_ipv6_only() && family_of(address)? == libc::AF_INET, Errno::EAFNOSUPPORT)?;
        let remote = socket.parse_destination(address)?;
        let local = self.source_address(id, remote)?;
        self.sockets().set_local(id, local);
        self.socket(id).remote = Some(Address::Internet(remote));
        Ok(())
    }

    pub(super) fn send_udp(&mut self, id: DescriptionId, source: Source<'_>, envelope: &Envelope) -> Result {
        fail_if(source.length() > u16::MAX.into(), Errno::EMSGSIZE)?;
        if envelope.flags & libc::MSG_MORE != 0 {
            return Err(self.refuse("MSG_MORE for UDP", Errno::EOPNOTSUPP));
        }
        let to = self.datagram_destination(id, &envelope.to)?;
        let bytes_max = if to.is_ipv6() { IPV6_BYTES_MAX } else { Datagram::BYTES_MAX };
        fail_if(source.length() > bytes_max, Errno::EMSGSIZE)?;
        let mut from = self.source_address(id, to)?;
        if let Some(ip) = envelope.from {
            let is_valid = ip.is_ipv6() == to.is_ipv6() && (ip.is_ipv4() || ip.is_loopback());
            fail_if(!is_valid, Errno::EINVAL)?;
            fail_if(!self.kernel.is_own_ip(ip), Errno::ENETUNREACH)?;
            from.set_ip(self.kernel.source_ip(ip, to.ip())?);
        }
        self.socket(id).take_error()?;
        fail_if(self.socket(id).is_write_shut, Errno::EPIPE)?;

        let bytes = self.fetch(source, usize::MAX)?;
        if !self.kernel.is_own_ip(to.ip())
            && let (SocketAddr::V4(from), SocketAddr::V4(to)) = (from, to)
        {
            self.world.send_datagram(Datagram { from, to, bytes }).or(Err(Errno::EHOSTUNREACH))?;
        } else if self.sockets().receiver(Protocol::Udp, from, to).is_some() {
            self.kernel.deliver_datagram(from, to, bytes);
        } else {
            self.report_closed_port(id, to, bytes);
        }
        Ok(source.length() as u64)
    }

    /// Returns the address that a call names, or else that of the peer.
    fn datagram_destination(&mut self, id: DescriptionId, named: &[u8]) -> Result<SocketAddr> {
        let socket = self.socket(id);
        let to = if named.is_empty() {
            socket.remote.as_ref().ok_or(Errno::EDESTADDRREQ)?.internet()
        } else {
            socket.parse_destination(named)?
        };
        fail_if(to.port() == 0, Errno::EINVAL)?;

        let is_broadcast = is_broadcast(to.ip());
        fail_if(is_broadcast && !socket.options.is_on(BROADCAST), Errno::EACCES)?;
        if is_broadcast || to.ip().is_multicast() {
            return Err(self.refuse("sending a broadcast or a multicast", Errno::ENETUNREACH));
        }
        Ok(to)
    }

    fn report_closed_port(&mut self, id: DescriptionId, to: SocketAddr, mut bytes: Vec<u8>) {
        let socket = self.socket(id);
        let option = if to.is_ipv6() { RECEIVE_IPV6_ERRORS } else { RECEIVE_ERRORS };
        if socket.options.is_on(option) && socket.returned.datagram_load() < socket.capacity() {
            bytes.truncate(if to.is_ipv6() { IPV6_RETURNED_MAX } else { RETURNED_MAX });
            let from = Some(socket.for_program(&Address::Internet(to)));
            socket.returned.push(Packet { bytes, from, to: Some(to.ip()), rights: Vec::new() });
        }
        if socket.remote == Some(Address::Internet(to)) || socket.options.is_on(option) {
            socket.error = Some(Errno::ECONNREFUSED);
            self.kernel.wake(id, libc::EPOLLERR);
        }
    }
}
