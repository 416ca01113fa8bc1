//! The addresses of sockets, and their form in the memory of a program.

use super::{Protocol, Socket};
use crate::call::{Result, fail_if, int, size, word};
use crate::descriptors::field;
use crate::{Current, Kernel};
use core::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use sim_core::ProcessId;
use sim_core::tcp::address_of;
use syscalls::Errno;

/// The address of a socket that is not bound.
pub(super) const NO_ADDRESS: SocketAddr = SocketAddr::new(IpAddr::V4(Ipv4Addr::UNSPECIFIED), 0);
pub(super) const NO_IPV6_ADDRESS: SocketAddr = SocketAddr::new(IpAddr::V6(Ipv6Addr::UNSPECIFIED), 0);

/// The addresses that `eth0` reaches directly: 10.0.0.0/16.
pub(super) const NETWORK_MASK: Ipv4Addr = Ipv4Addr::new(255, 255, 0, 0);
const NETWORK_BROADCAST: Ipv4Addr = Ipv4Addr::new(10, 0, 255, 255);

/// The sizes of a `sockaddr_in`, a `sockaddr_un` and a `sockaddr_storage`.
const INTERNET_SIZE: usize = 16;
const UNIX_SIZE: usize = 110;
const SIZE_MAX: u64 = 128;

/// The size of a `sockaddr_in6` without its scope, which a program may leave out.
const IPV6_SIZE_MIN: usize = 24;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Address {
    Internet(SocketAddr),
    /// A path, an abstract name that begins with a zero, or nothing.
    Unix(Vec<u8>),
    /// A port of netlink. That of the kernel is 0.
    Route(i32),
}

impl Address {
    /// Returns its IP address and port, which are [`NO_ADDRESS`] in another family.
    pub(super) const fn internet(&self) -> SocketAddr {
        if let Self::Internet(address) = self { *address } else { NO_ADDRESS }
    }

    const fn family(&self) -> i32 {
        match self {
            Self::Internet(SocketAddr::V4(_)) => libc::AF_INET,
            Self::Internet(SocketAddr::V6(_)) => libc::AF_INET6,
            Self::Unix(_) => libc::AF_UNIX,
            Self::Route(_) => libc::AF_NETLINK,
        }
    }

    pub(super) const fn is_unnamed(&self) -> bool {
        matches!(self, Self::Unix(name) if name.is_empty())
    }

    /// Returns its `sockaddr`.
    pub(super) fn to_bytes(&self) -> Vec<u8> {
        let family = &self.family().to_le_bytes()[..2];
        match self {
            Self::Internet(SocketAddr::V6(address)) => {
                [family, &address.port().to_be_bytes(), &[0; 4], &address.ip().octets(), &[0; 4]].concat()
            }
            Self::Internet(SocketAddr::V4(address)) => {
                [family, &address.port().to_be_bytes(), &address.ip().octets(), &[0; 8]].concat()
            }
            Self::Unix(name) if name.first().is_some_and(|byte| *byte != 0) => [family, name, &[0]].concat(),
            Self::Unix(name) => [family, name].concat(),
            Self::Route(port) => [family, &[0; 2], &port.to_le_bytes(), &[0; 4]].concat(),
        }
    }
}

/// Returns the family of a `sockaddr`.
pub(super) fn family_of(bytes: &[u8]) -> Result<i32> {
    fail_if(bytes.len() < 2, Errno::EINVAL)?;
    Ok(u16::from_le_bytes(field(bytes, 0)).into())
}

/// Reads a `sockaddr_in` or a `sockaddr_in6`, as `family` says. A mapped address becomes one of IPv4.
pub(super) fn parse_internet(bytes: &[u8], family: i32) -> Result<SocketAddr> {
    let (size_min, ip) = match family {
        libc::AF_INET6 => (IPV6_SIZE_MIN, IpAddr::from(field::<16>(bytes, 8))),
        _ => (INTERNET_SIZE, IpAddr::from(field::<4>(bytes, 4))),
    };
    fail_if(bytes.len() < size_min, Errno::EINVAL)?;
    fail_if(family_of(bytes)? != family, Errno::EAFNOSUPPORT)?;
    Ok(SocketAddr::new(ip.to_canonical(), u16::from_be_bytes(field(bytes, 2))))
}

/// Returns an address as a socket of IPv6 shows it.
pub(super) const fn mapped(ip: IpAddr) -> Ipv6Addr {
    match ip {
        IpAddr::V4(ip) => ip.to_ipv6_mapped(),
        IpAddr::V6(ip) => ip,
    }
}

impl Socket {
    /// Reads the `sockaddr` of a destination, in which 0.0.0.0 and :: mean this machine.
    pub(super) fn parse_destination(&self, bytes: &[u8]) -> Result<SocketAddr> {
        // UDP takes a `sockaddr_in` also on a socket of IPv6. `getaddrinfo` relies on that.
        let is_plain = self.protocol == Protocol::Udp && family_of(bytes)? == libc::AF_INET;
        let mut address = parse_internet(bytes, if is_plain { libc::AF_INET } else { self.family })?;
        if address.ip().is_unspecified() {
            let is_ipv4 = address.is_ipv4() || self.local.internet().is_ipv4();
            address.set_ip(if is_ipv4 { Ipv4Addr::LOCALHOST.into() } else { Ipv6Addr::LOCALHOST.into() });
        }

        let has_route = if address.is_ipv4() { !self.is_ipv6_only() } else { address.ip().is_loopback() };
        fail_if(!has_route, Errno::ENETUNREACH)?;
        Ok(address)
    }

    /// Returns an address in the form that the program of this socket gets.
    pub(super) fn for_program(&self, address: &Address) -> Address {
        match address {
            Address::Internet(plain) if self.is_ipv6() => {
                Address::Internet(SocketAddr::new(mapped(plain.ip()).into(), plain.port()))
            }
            _ => address.clone(),
        }
    }
}

/// Returns the name in a `sockaddr_un`.
pub(super) fn parse_unix(bytes: &[u8]) -> Result<&[u8]> {
    fail_if(family_of(bytes)? != libc::AF_UNIX || bytes.len() > UNIX_SIZE, Errno::EINVAL)?;
    let name = &bytes[2..];
    let end = name.iter().position(|byte| *byte == 0).filter(|end| *end > 0);
    Ok(&name[..end.unwrap_or(name.len())])
}

impl Kernel {
    /// Returns the address of `eth0`.
    pub(super) fn own_ip(&self) -> Ipv4Addr {
        address_of(ProcessId(self.setup.machine))
    }

    pub(super) fn is_own_ip(&self, ip: IpAddr) -> bool {
        ip.is_loopback() || ip == self.own_ip()
    }

    /// Returns the address from which a socket that is bound to `local` reaches another.
    pub(super) fn source_ip(&self, local: IpAddr, to: IpAddr) -> Result<IpAddr> {
        fail_if(local.is_ipv4() && to.is_ipv6(), Errno::EAFNOSUPPORT)?;
        if is_shared(local) || local.is_ipv6() != to.is_ipv6() {
            return Ok(match to {
                IpAddr::V6(_) => Ipv6Addr::LOCALHOST.into(),
                IpAddr::V4(_) if to.is_loopback() => Ipv4Addr::LOCALHOST.into(),
                IpAddr::V4(_) => self.own_ip().into(),
            });
        }

        // With `IP_FREEBIND`, a socket can be bound to the address of another machine.
        fail_if(!self.is_own_ip(local), Errno::ENETUNREACH)?;
        fail_if(local.is_loopback() && !self.is_own_ip(to), Errno::EINVAL)?;
        Ok(local)
    }
}

/// Returns whether any machine can bind a socket to an address.
pub(super) fn is_shared(ip: IpAddr) -> bool {
    ip.is_unspecified() || ip.is_multicast() || is_broadcast(ip)
}

pub(super) fn is_broadcast(ip: IpAddr) -> bool {
    ip == Ipv4Addr::BROADCAST || ip == NETWORK_BROADCAST
}

impl Current<'_> {
    /// Reads a `sockaddr` of any family.
    pub(super) fn read_address(&mut self, address: u64, length: i32) -> Result<Vec<u8>> {
        fail_if(word(length) > SIZE_MAX, Errno::EINVAL)?;
        self.read_bytes(address, word(length))
    }

    /// Writes as much of a `sockaddr` as fits into `capacity` bytes, and returns its full length.
    pub(super) fn write_address(
        &mut self,
        value: Option<&Address>,
        address: u64,
        capacity: i32,
    ) -> Result<i32> {
        fail_if(capacity < 0, Errno::EINVAL)?;
        let bytes = value.map(Address::to_bytes).unwrap_or_default();
        self.write_bytes(address, &bytes[..bytes.len().min(size(word(capacity)))])?;
        Ok(int(bytes.len() as u64))
    }

    /// Writes a `sockaddr` unless `address` is null. The `int` at `length` has the size of the buffer, and
    /// gets the length of the address.
    pub(super) fn offer_address(&mut self, value: Option<&Address>, address: u64, length: u64) -> Result<()> {
        if address == 0 {
            return Ok(());
        }
        let capacity = self.read::<i32>(length)?;
        let full = self.write_address(value, address, capacity)?;
        self.write::<i32>(length, full)
    }
}
